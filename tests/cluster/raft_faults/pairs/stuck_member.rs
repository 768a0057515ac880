//! A member that hears its leader, but gets new data neither into its own log nor from a peer.
//!
//! The scenarios do not reach this state, because it needs many writes between the two faults.
#![allow(clippy::unwrap_used)]

use super::faults::Condition;
use super::select;
use super::site::Site;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::random::Random;
use crate::support::wait::{TIMEOUT, retry};
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::{Request, Status, Streaming};

/// More entries than a leader sends without a response. It then sends only heartbeats, which are small.
const ENTRIES: usize = 400;

async fn watch_with_leader(client: &mut Client) -> Result<Streaming<WatchResponse>, Status> {
    let create = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: "large".into(),
            ..WatchCreateRequest::default()
        })),
    };
    let mut request = Request::new(stream::iter([create]).chain(stream::pending()));
    let metadata = request.metadata_mut();
    metadata.insert("hasleader", "true".parse().unwrap());

    let mut responses = client.watch.watch(request).await?.into_inner();
    assert!(responses.message().await?.unwrap().created);
    Ok(responses)
}

/// Returns the next response of a watch, while `writer` puts values that need large packets.
async fn next_response(
    responses: &mut Streaming<WatchResponse>,
    writer: &mut Client,
) -> Result<Option<WatchResponse>, Status> {
    let mut random = Random::new(1);
    let writing = async {
        loop {
            let value = Vec::from_iter((0..500).flat_map(|_| random.next().to_le_bytes()));
            retry(async || writer.kv.put(put_request("large", value.clone())).await).await;
            sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::select! {
        response = timeout(TIMEOUT, responses.message()) => response.expect("an event or an error"),
        never = writing => never,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn watch_ends_while_its_member_gets_no_data() {
    let scenario = select("3:LargePacketLoss@1+StalledSyncs@1").remove(0);
    let only_stalled = Condition::of(3, &scenario.faults[1..]);
    let Some(mut site) = Site::start(&scenario).await else {
        return;
    };
    let mut writer = site.client(0).await;
    let mut client = site.client(1).await;
    let mut responses = watch_with_leader(&mut client).await.unwrap();

    if site.impose(only_stalled.clone()).await.is_none() {
        return;
    }
    for _ in 0..ENTRIES {
        retry(async || writer.kv.put(put_request("small", "")).await).await;
    }
    site.impose(scenario.condition()).await.unwrap();
    let end = next_response(&mut responses, &mut writer).await;
    assert_eq!(end.unwrap_err().message(), "etcdserver: no leader");
    let refused = watch_with_leader(&mut client).await;
    assert_eq!(refused.unwrap_err().message(), "etcdserver: no leader");

    // The member serves again from a peer's state, although its disk is still stalled.
    site.impose(only_stalled).await.unwrap();
    let mut responses = retry(async || watch_with_leader(&mut client).await).await;
    let response = next_response(&mut responses, &mut writer).await;
    assert!(!response.unwrap().unwrap().events.is_empty());
}
