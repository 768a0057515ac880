//! Calls the keyspace that a shard node serves, without going through the network.

use super::backend::{Fault, WatchStream};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{RangeRequest, WatchCreateRequest, WatchRequest};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use tonic::Code;

/// Classifies an error of the keyspace.
pub(super) fn fault(error: Error) -> Fault {
    match error.code() {
        Code::Unavailable | Code::DeadlineExceeded => Fault::Unsettled(error.to_string().into()),
        _ if error == Error::TooManyRequests => Fault::Unsettled(error.to_string().into()),
        _ => Fault::Refused(error),
    }
}

/// Opens a watch.
pub(super) fn watch(instance: &Instance, request: WatchCreateRequest) -> WatchStream {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(request)),
    };
    let requests = stream::iter([request]).chain(stream::pending());
    let responses = instance.watch(None, requests).map(|output| {
        let response = output.map_err(fault)?.into_response();
        response.map_err(|error| Fault::Unsettled(error.to_string().into()))
    });
    responses.boxed()
}

/// Reads `key` and then the fence, which is much cheaper than one transaction. Returns `None`
/// unless the fence provably had the value `expected` when the key was read.
pub(super) async fn get_fenced(
    instance: &Instance,
    (fence, expected): (&Bytes, &Bytes),
    key: &Bytes,
    is_stale: bool,
) -> Result<Option<Option<Bytes>>, Error> {
    let request = |key: &Bytes, serializable| RangeRequest {
        key: key.clone(),
        serializable,
        ..RangeRequest::default()
    };
    let mut found = instance.range(request(key, is_stale)).await?;
    let fences = instance.range(request(fence, true)).await?;
    let read_at = found.header.map_or(0, |header| header.revision);
    let checked_at = fences.header.map_or(0, |header| header.revision);
    // The fence was unchanged from before the read until after it.
    let was_owner = fences.kvs.first().is_some_and(|fence| {
        fence.value == expected && (fence.mod_revision..=checked_at).contains(&read_at)
    });
    Ok(was_owner.then(|| found.kvs.pop().map(|found| found.value)))
}
