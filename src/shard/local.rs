//! Calls the keyspace that a shard node serves, without going through the network.

use super::backend::{Fault, Received, WatchStream};
use super::page::receive_page;
use crate::error::Error;
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::{LeaseTimeToLiveRequest, RangeRequest, WatchRequest};
use futures_util::{Stream, StreamExt};
use tonic::Code;

/// Classifies an error of the keyspace.
pub(super) fn fault(error: Error) -> Fault {
    match error.code() {
        Code::Unavailable | Code::DeadlineExceeded => Fault::Unsettled(error.to_string().into()),
        _ if error == Error::TooManyRequests => Fault::Unsettled(error.to_string().into()),
        _ => Fault::Refused(error),
    }
}

/// Reads a page of a range, and abandons it if it is too large.
pub(super) async fn range_page(
    instance: &Instance,
    request: RangeRequest,
) -> Result<Received, Fault> {
    let chunks = instance.range_stream(request).await.map_err(fault)?;
    receive_page(chunks.boxed()).await.map_err(fault)
}

/// Returns the whole seconds that a lease has left, or -1 if it has expired.
pub(super) async fn time_to_live(instance: &Instance, id: i64) -> Result<i64, Fault> {
    let request = LeaseTimeToLiveRequest { id, keys: false };
    let response = instance.lease_time_to_live(request).await;
    Ok(response.map_err(fault)?.ttl)
}

/// Opens a watch.
pub(super) fn watch(
    instance: &Instance,
    requests: impl Stream<Item = WatchRequest> + Send + 'static,
) -> WatchStream {
    let responses = instance.watch(None, requests).map(|output| {
        let response = output.map_err(fault)?.into_response();
        response.map_err(|error| Fault::Unsettled(error.to_string().into()))
    });
    responses.boxed()
}
