//! The health of a proxy is that of the whole path to its source.

use super::{Node, put, put_of};
use crate::support::client::get;
use crate::support::server::{Etcd, Program};
use crate::support::wait::{TIMEOUT, eventually};
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use std::time::Duration;
use tokio::time::timeout;
use tonic::{Request, Streaming};

/// Opens a watch that requires a leader, as those of etcdctl and Kubernetes do.
async fn watch(node: &Node) -> Streaming<WatchResponse> {
    let create = RequestUnion::CreateRequest(WatchCreateRequest {
        key: "a".into(),
        ..WatchCreateRequest::default()
    });
    let request_union = Some(create);
    let mut request =
        Request::new(stream::iter([WatchRequest { request_union }]).chain(stream::pending()));
    request
        .metadata_mut()
        .insert("hasleader", "true".parse().unwrap());
    let mut responses = node
        .client
        .watch
        .clone()
        .watch(request)
        .await
        .unwrap()
        .into_inner();
    assert!(responses.message().await.unwrap().unwrap().created);
    responses
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_ends_when_the_proxy_is_cut_off() {
    let source = Node::source().await;
    let (proxy, relay) = Node::behind_relay(&source, &["--follow-proxy"]).await;
    let (read_only, other_relay) = Node::behind_relay(&source, &[]).await;
    let idle = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let (mut ended, kept) = (
        watch(&proxy).await,
        [watch(&read_only).await, watch(&idle).await],
    );
    for relay in [&relay, &other_relay] {
        relay.delay.send_replace(None);
    }
    let end = timeout(TIMEOUT, ended.message()).await.unwrap();
    assert_eq!(end.unwrap_err().message(), "etcdserver: no leader");
    other_relay.delay.send_replace(Some(Duration::ZERO));
    put(&source.client, "a", 0).await.unwrap();
    for mut watch in kept {
        assert_eq!(watch.message().await.unwrap().unwrap().events.len(), 1);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_source_makes_the_proxy_unhealthy_but_can_be_left() {
    let etcd = Etcd::reference("a full etcd").map_or(Program::Kvtool, Program::Etcd);
    let source = Node::start(etcd, &["--quota-backend-bytes=1000000"]).await;
    let mut proxy = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let large = PutRequest {
        value: vec![0; 1_200_000].into(),
        ..put_of("large", 0)
    };
    proxy.client.kv.put(large).await.unwrap_err();
    let is_unhealthy = async || {
        get(proxy.server.port(), "/health")
            .await
            .contains("ALARM NOSPACE")
    };
    eventually("/health", is_unhealthy).await;
    assert!(proxy.status()["errors"].to_string().contains("NOSPACE"));
    proxy.promote(&[]);
    put(&proxy.client, "a", 0).await.unwrap();
    assert!(get(proxy.server.port(), "/health").await.contains("200 OK"));
}
