//! Helpers that write a key, and that read a server's revision, keys and event history.

use super::client::Client;
use super::history::mod_revision;
use super::wait::TIMEOUT;
use bytes::Bytes;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::{Event, KeyValue};
use tokio::sync::mpsc::Sender;
use tonic::Streaming;

/// Returns a request to write a key.
pub fn put_request(key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> PutRequest {
    PutRequest {
        key: Bytes::copy_from_slice(key.as_ref()),
        value: value.into(),
        ..PutRequest::default()
    }
}

/// Returns a request to write a key with a lease.
pub fn leased_put(key: impl AsRef<[u8]>, value: impl Into<Bytes>, lease: i64) -> PutRequest {
    PutRequest {
        lease,
        ..put_request(key, value)
    }
}

/// Writes a key, and returns the revision.
pub async fn put(client: &Client, key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> i64 {
    let response = client.kv.clone().put(put_request(key, value)).await;
    let header = response.expect("puts").into_inner().header;
    header.expect("a header").revision
}

/// Returns the current revision, using a linearizable read.
pub async fn revision(client: &Client) -> i64 {
    let request = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let response = client.clone().kv.range(request).await.expect("reads");
    response.into_inner().header.expect("a header").revision
}

/// Returns the header of a linearizable read, once the server serves one.
pub async fn header(client: &Client) -> ResponseHeader {
    let request = RangeRequest {
        key: "none".into(),
        ..RangeRequest::default()
    };
    let response =
        super::wait::retry(async || client.kv.clone().range(request.clone()).await).await;
    response.into_inner().header.expect("a header")
}

/// Returns all keys at a revision.
pub async fn everything(client: &Client, revision: i64) -> Vec<KeyValue> {
    let request = RangeRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        revision,
        ..RangeRequest::default()
    };
    let response = client.clone().kv.range(request).await.expect("reads");
    response.into_inner().kvs
}

/// Returns all events from `start` to `revision`, read with a new watcher.
pub async fn history(client: &Client, start: i64, revision: i64) -> Vec<Event> {
    let mut events = Vec::new();
    if start > revision {
        return events;
    }

    let create = WatchCreateRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        start_revision: start,
        prev_kv: true,
        ..WatchCreateRequest::default()
    };
    let (_requests, mut responses) = watch(client, create).await;

    while events.last().map_or(0, mod_revision) < revision {
        let response = tokio::time::timeout(TIMEOUT, responses.message()).await;
        let response = response.unwrap_or_else(|_| panic!("no events from {start} to {revision}"));
        let response = response.expect("watches").expect("watches");
        assert!(!response.canceled, "{response:?}");
        events.extend(response.events);
    }

    // Concurrent writers may have added later events.
    events.retain(|event| mod_revision(event) <= revision);
    events
}

/// Opens a stream with one watcher. The stream ends when the sender is dropped.
pub async fn watch(
    client: &Client,
    create: WatchCreateRequest,
) -> (Sender<WatchRequest>, Streaming<WatchResponse>) {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(create)),
    };
    let (requests, receiver) = tokio::sync::mpsc::channel(1);
    requests.send(request).await.expect("the receiver is alive");

    let receiver = tokio_stream::wrappers::ReceiverStream::new(receiver);
    let responses = client.watch.clone().watch(receiver).await;
    (requests, responses.expect("watches").into_inner())
}
