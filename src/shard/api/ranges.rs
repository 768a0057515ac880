//! The gRPC service `kvtool.data.v1.Ranges`, and the scans that it shares with `Data`.

use crate::mvcc::keyspace::prefix_end;
use crate::pb::kvtool::data::v1::{self as pb, ranges_server};
use crate::shard::{DataPlane, Error, Keyspace, Removal, Router, Scanner, batches};
use futures_util::{StreamExt, TryStreamExt, stream};
use prost::Message;
use tonic::codegen::BoxStream;
use tonic::{Code, Request, Response, Status, async_trait};

/// The path of the only method of `Ranges` that does not write.
pub(super) const SCAN_KEYS_PATH: &str = "/kvtool.data.v1.Ranges/ScanKeys";

pub(super) struct Ranges<K>(pub(super) DataPlane<K>);

/// Returns a scan of the keys that are both in the range of a request and under its prefix.
pub(super) fn scanner<K: Keyspace>(
    router: &Router<K>,
    request: pb::ScanRequest,
) -> Result<Scanner<K>, Error> {
    if !request.end.is_empty() && request.end < request.start {
        let problem = "it ends before it starts";
        return Err(Error::rejected("the range", Code::InvalidArgument, problem));
    }

    // An empty end means that there is no limit.
    let ends = [request.end, prefix_end(&request.prefix).unwrap_or_default()];
    let end = ends.into_iter().filter(|end| !end.is_empty()).min();
    let start = request.start.max(request.prefix);
    Ok(Scanner::new(router.clone(), start, end, request.stale))
}

/// Converts the `limit` of a request, in which 0 means none.
fn keys_max(limit: u64) -> usize {
    match limit {
        0 => usize::MAX,
        limit => usize::try_from(limit).unwrap_or(usize::MAX),
    }
}

/// Returns the responses of a scan, each of which stays below the size limit of gRPC clients.
pub(super) fn responses<K: Keyspace>(
    scanner: Scanner<K>,
    limit: u64,
) -> BoxStream<pb::ScanResponse> {
    let state = (scanner, keys_max(limit));
    let pages = stream::try_unfold(state, |(mut scanner, keys_left)| async move {
        let pairs = scanner.next(keys_left).await?;
        if pairs.is_empty() {
            return Ok::<_, Status>(None);
        }

        let keys_left = keys_left - pairs.len();
        let pairs = Vec::from_iter(
            pairs
                .into_iter()
                .map(|(key, value)| pb::Pair { key, value }),
        );
        let parts = batches(pairs, usize::MAX, pb::Pair::encoded_len).into_iter();
        let page = Vec::from_iter(parts.map(|pairs| Ok::<_, Status>(pb::ScanResponse { pairs })));
        Ok(Some((stream::iter(page), (scanner, keys_left))))
    });
    pages.try_flatten().boxed()
}

#[async_trait]
impl<K: Keyspace> ranges_server::Ranges for Ranges<K> {
    type ScanKeysStream = BoxStream<pb::ScanResponse>;

    async fn scan_keys(
        &self,
        request: Request<pb::ScanRequest>,
    ) -> Result<Response<Self::ScanKeysStream>, Status> {
        let request = request.into_inner();
        let limit = request.limit;
        let keys = scanner(&self.0.router, request)?.keys_only(true);
        Ok(Response::new(responses(keys, limit)))
    }

    async fn remove_prefix(
        &self,
        request: Request<pb::RemovePrefixRequest>,
    ) -> Result<Response<pb::RemovePrefixResponse>, Status> {
        let request = request.into_inner();
        let mut removal = Removal::of_prefix(self.0.clone(), request.prefix, request.start)?;
        removal.advance(keys_max(request.limit)).await?;
        Ok(Response::new(pb::RemovePrefixResponse {
            removed: removal.removed,
            next: removal.next_key().unwrap_or_default(),
        }))
    }
}
