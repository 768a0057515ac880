//! What the clients and the log of a member show after it has lost its peers.
#![allow(clippy::unwrap_used)]

use crate::support::json::post;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::{TIMEOUT, eventually, retry};
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::*;
use std::time::{Duration, Instant};
use tonic::{Code, Request};

const NO_LEADER: &str = "etcdserver: no leader";
const GO_CLIENT: (&str, &str) = ("client-api-version", "3.7");

fn with_headers<T>(message: T, headers: &[(&'static str, &str)]) -> Request<T> {
    let mut request = Request::new(message);
    for (name, value) in headers {
        request.metadata_mut().insert(*name, value.parse().unwrap());
    }
    request
}

#[tokio::test]
async fn member_lets_its_clients_go_and_applies_no_refused_write() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let mut client = cluster.client(0).await;
    let grant = LeaseGrantRequest { id: 0, ttl: 3600 };
    let granted = retry(async || client.lease.lease_grant(grant).await).await;
    let id = granted.into_inner().id;
    let requests = stream::iter([LeaseKeepAliveRequest { id }]).chain(stream::pending());
    let mut renewals = client
        .lease
        .lease_keep_alive(requests)
        .await
        .unwrap()
        .into_inner();
    renewals.message().await.unwrap();

    for other in [1, 2] {
        cluster.server(other).signal("STOP");
    }
    let end = tokio::time::timeout(TIMEOUT, renewals.message()).await;
    assert_eq!(end.unwrap().unwrap_err().message(), NO_LEADER);
    let put = put_request("refused", "1");
    let txn = TxnRequest {
        success: vec![RequestOp {
            request: Some(request_op::Request::RequestPut(put.clone())),
        }],
        ..TxnRequest::default()
    };
    for (headers, expected) in [
        (&[][..], NO_LEADER),
        (&[GO_CLIENT], "there is no connection available"),
        (&[GO_CLIENT, ("hasleader", "true")], NO_LEADER),
    ] {
        for status in [
            client
                .kv
                .put(with_headers(put.clone(), headers))
                .await
                .unwrap_err(),
            client
                .kv
                .txn(with_headers(txn.clone(), headers))
                .await
                .unwrap_err(),
        ] {
            assert_eq!(
                (status.code(), status.message()),
                (Code::Unavailable, expected)
            );
        }
    }
    let range = |serializable| RangeRequest {
        key: put.key.clone(),
        serializable,
        ..RangeRequest::default()
    };
    assert_eq!(
        client.kv.range(range(false)).await.unwrap_err().message(),
        NO_LEADER
    );
    client.kv.range(range(true)).await.unwrap();

    // The Go client must not use up its attempts before an election can end.
    let read = client.kv.range(with_headers(range(false), &[GO_CLIENT]));
    let begun = Instant::now();
    assert_eq!(read.await.unwrap_err().message(), NO_LEADER);
    assert!(begun.elapsed() >= Duration::from_millis(100));

    // The gateway's clients go elsewhere only after a timeout.
    let port = cluster.server(0).port();
    let renewal = format!(r#"{{"ID":"{id}"}}"#);
    for (path, body) in [
        ("/v3/kv/put", r#"{"key":"aw=="}"#),
        ("/v3/kv/range", r#"{"key":"aw=="}"#),
        (
            "/v3/kv/txn",
            r#"{"success":[{"request_put":{"key":"aw=="}}]}"#,
        ),
        ("/v3/lease/keepalive", &renewal),
    ] {
        let call = async { post(port, path, &[], body).await.text().await };
        let response = tokio::time::timeout(Duration::from_millis(500), call).await;
        assert!(response.is_err(), "{path}: {response:?}");
    }

    for other in [1, 2] {
        cluster.server(other).signal("CONT");
    }
    retry(async || client.kv.put(put_request("later", "1")).await).await;
    let found = retry(async || client.kv.range(range(false)).await).await;
    assert_eq!(found.into_inner().count, 0);
}

#[tokio::test]
async fn each_member_logs_why_the_leader_has_changed() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let leader = cluster.leader(&[0, 1, 2]).await;
    let mut target = cluster.client((leader + 1) % 3).await;
    let status = target.maintenance.status(StatusRequest {}).await.unwrap();
    let target_id = status.into_inner().header.unwrap().member_id;
    let mut client = cluster.client(leader).await;
    client
        .maintenance
        .move_leader(MoveLeaderRequest { target_id })
        .await
        .unwrap();
    for member in 0..3 {
        let reason = if member == leader {
            "an operator"
        } else {
            "has handed over"
        };
        let is_change =
            |line: &&str| line.contains("has elected a leader") && line.contains(reason);
        eventually("one line in the log", async || {
            cluster
                .server(member)
                .log()
                .lines()
                .filter(is_change)
                .count()
                == 1
        })
        .await;
    }
}
