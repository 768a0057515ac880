//! Watches that start at a past revision.

use super::{ClientSlot, Session};
use crate::bench::h2_client::H2Channel;
use crate::bench::unary::Kv;
use crate::bench::watch::held_open;
use crate::pb::etcdserverpb::watch_client::WatchClient;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{RangeRequest, WatchCreateRequest, WatchRequest};
use tonic::Status;

/// The smallest key. As a range end, it means no upper bound.
const ZERO: &[u8] = b"\0";

/// A client that repeatedly watches all keys from a past revision until it reaches the current one.
pub struct CatchUpSession {
    kv: Kv,
    watch: WatchClient<H2Channel>,
    revisions: i64,
}

impl CatchUpSession {
    /// Creates a client that replays `revisions` revisions per request.
    pub fn new(slot: ClientSlot, revisions: u64) -> Self {
        Self {
            kv: slot.client.kv,
            watch: slot.client.watch,
            revisions: revisions.try_into().unwrap_or(i64::MAX),
        }
    }

    /// Returns the server's current revision.
    async fn newest(&mut self) -> Result<i64, Status> {
        let request = RangeRequest {
            key: ZERO.into(),
            count_only: true,
            ..RangeRequest::default()
        };
        let response = self.kv.range(&request).await?;
        Ok(response.header.unwrap_or_default().revision)
    }
}

impl Session for CatchUpSession {
    async fn send(&mut self, _index: u64) -> Result<usize, Status> {
        let newest = self.newest().await?;
        let start = newest.saturating_sub(self.revisions - 1);
        // Revision 1 is the empty store and has no events.
        if start < 2 {
            let message =
                "the server has too few revisions: lower --revisions, or write more first";
            return Err(Status::out_of_range(message));
        }

        let create = WatchCreateRequest {
            key: ZERO.into(),
            range_end: ZERO.into(),
            start_revision: start,
            ..WatchCreateRequest::default()
        };
        let request = WatchRequest {
            request_union: Some(RequestUnion::CreateRequest(create)),
        };
        // The request stream stays open for as long as its sender exists.
        let (_sender, requests) = held_open(vec![request]);
        let mut responses = self.watch.watch(requests).await?.into_inner();

        while let Some(response) = responses.message().await? {
            if response.canceled {
                return Err(Status::out_of_range(response.cancel_reason));
            }
            let last = response.events.last().and_then(|event| event.kv.as_ref());
            if last.is_some_and(|kv| kv.mod_revision >= newest) {
                return Ok(0);
            }
        }
        Err(Status::unavailable("the server closed the watch stream"))
    }
}
