//! What the clients and the log of a member show while it cannot serve.
#![allow(clippy::unwrap_used)]

use crate::support::client::Client;
use crate::support::json::post;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::{TIMEOUT, eventually, retry};
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::*;
use std::fmt::Debug;
use std::time::{Duration, Instant};
use tonic::{Code, Request, Status};

const NO_LEADER: &str = "etcdserver: no leader";
const NO_CONNECTION: &str = "there is no connection available";
/// The Go client makes 100 attempts, which must outlast an outage of a minute.
const GO_ATTEMPT: Duration = Duration::from_millis(600);
const GO_CLIENT: (&str, &str) = ("client-api-version", "3.7");

fn with_headers<T>(message: T, headers: &[(&'static str, &str)]) -> Request<T> {
    let mut request = Request::new(message);
    for (name, value) in headers {
        request.metadata_mut().insert(*name, value.parse().unwrap());
    }
    request
}

fn signal_peers(cluster: &mut RaftCluster, signal: &str) {
    for other in [1, 2] {
        cluster.server(other).signal(signal);
    }
}

/// Freezes the peers of member 0, and waits until it refuses the Go client.
async fn cut_off(cluster: &mut RaftCluster) {
    signal_peers(cluster, "STOP");
    let client = cluster.client(0).await;
    eventually("the member is cut off", async || {
        let request = with_headers(LeaseLeasesRequest {}, &[GO_CLIENT]);
        let response = client.lease.clone().lease_leases(request).await;
        response.is_err_and(|status| status.message() == NO_CONNECTION)
    })
    .await;
}

#[tokio::test]
async fn member_lets_its_clients_go_and_applies_no_refused_write() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let mut client = Client::as_kvtool(&cluster.endpoint(0)).await;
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

    signal_peers(&mut cluster, "STOP");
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
        (&[GO_CLIENT], NO_CONNECTION),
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

    signal_peers(&mut cluster, "CONT");
    retry(async || client.kv.put(put_request("later", "1")).await).await;
    let found = retry(async || client.kv.range(range(false)).await).await;
    assert_eq!(found.into_inner().count, 0);
}

/// Returns the text with which a call is refused, and asserts that it takes a whole [`GO_ATTEMPT`].
async fn slow_refusal<T: Debug>(call: impl Future<Output = Result<T, Status>>) -> String {
    let begun = Instant::now();
    let status = call.await.unwrap_err();
    assert_eq!(status.code(), Code::Unavailable);
    assert!(begun.elapsed() >= GO_ATTEMPT, "{status:?}");
    status.message().to_owned()
}

fn go_range() -> Request<RangeRequest> {
    let range = RangeRequest {
        key: "k".into(),
        ..RangeRequest::default()
    };
    with_headers(range, &[GO_CLIENT])
}

fn go_put() -> Request<PutRequest> {
    with_headers(put_request("k", "1"), &[GO_CLIENT])
}

#[tokio::test]
async fn attempts_of_go_client_outlast_a_minute_without_a_quorum() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    cluster.leader(&[0, 1, 2]).await;
    cut_off(&mut cluster).await;
    let mut client = cluster.client(0).await;

    assert_eq!(slow_refusal(client.kv.range(go_range())).await, NO_LEADER);
    let grant = with_headers(LeaseGrantRequest { id: 0, ttl: 60 }, &[GO_CLIENT]);
    let refusal = slow_refusal(client.lease.lease_grant(grant)).await;
    assert_eq!(refusal, NO_CONNECTION);

    // The client makes only one attempt for a streamed range, so that must wait as in etcd.
    let streamed = client.kv.range_stream(go_range());
    let response = tokio::time::timeout(2 * GO_ATTEMPT, streamed).await;
    assert!(response.is_err(), "{response:?}");
}

/// Asserts that member 0 sends the Go client elsewhere, and that a put which the client repeats
/// meanwhile succeeds once the other members have started.
async fn assert_put_outlasts_start(cluster: &mut RaftCluster) {
    let mut client = cluster.client(0).await;
    assert_eq!(slow_refusal(client.kv.put(go_put())).await, NO_CONNECTION);
    let reason = slow_refusal(client.kv.range(go_range())).await;
    assert!(![NO_CONNECTION, NO_LEADER].contains(&&*reason), "{reason}");

    cluster.start(1);
    cluster.start(2);
    eventually("the put succeeds", async || {
        let Err(status) = client.kv.put(go_put()).await else {
            return true;
        };
        // The end of the start must not break the call that the server is delaying.
        assert_eq!(status.message(), NO_CONNECTION);
        false
    })
    .await;
}

#[tokio::test]
async fn server_without_data_sends_go_client_elsewhere() {
    let mut cluster = RaftCluster::new(3, &["--cluster-size=3"]);
    cluster.start(0);
    assert_put_outlasts_start(&mut cluster).await;
}

#[tokio::test]
async fn member_that_restarts_alone_sends_go_client_elsewhere() {
    let mut cluster = RaftCluster::new(3, &["--cluster-size=3"]);
    cluster.start_all();
    for member in 0..3 {
        assert!(cluster.server(member).wait_for_log("ready to serve"));
    }
    for member in 0..3 {
        cluster.kill(member);
    }

    cluster.start(0);
    let server = cluster.server(0);
    assert!(server.wait_for_log("no leader is known: serving"));
    assert_put_outlasts_start(&mut cluster).await;
}

#[tokio::test]
async fn go_client_can_resume_its_renewals_before_its_watches_end() {
    // The member is then cut off well before it has known no leader for three seconds.
    let mut cluster = RaftCluster::new(3, &["--election-timeout=500"]);
    cluster.start_all();
    cluster.leader(&[0, 1, 2]).await;
    let mut client = cluster.client(0).await;
    let headers = [GO_CLIENT, ("hasleader", "true")];
    let renewals = retry(async || {
        client
            .lease
            .lease_keep_alive(with_headers(stream::pending(), &headers))
            .await
    });
    let mut renewals = renewals.await.into_inner();
    let events = retry(async || {
        client
            .watch
            .watch(with_headers(stream::pending(), &headers))
            .await
    });
    let mut events = events.await.into_inner();

    signal_peers(&mut cluster, "STOP");
    let end = tokio::time::timeout(TIMEOUT, renewals.message()).await;
    assert_eq!(end.unwrap().unwrap_err().message(), NO_CONNECTION);
    let end = tokio::time::timeout(TIMEOUT, events.message()).await;
    assert_eq!(end.unwrap().unwrap_err().message(), NO_LEADER);
}

#[tokio::test]
async fn unknown_clients_outlast_a_loss_of_the_quorum() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let mut client = cluster.client(0).await;
    let grant = LeaseGrantRequest { id: 0, ttl: 3600 };
    let granted = retry(async || client.lease.lease_grant(grant).await).await;
    let id = granted.into_inner().id;
    let (renew, asked) = tokio::sync::oneshot::channel();
    let requests = stream::once(async { asked.await.unwrap() });
    let renewals = client.lease.lease_keep_alive(requests).await.unwrap();
    cut_off(&mut cluster).await;
    let mut put = Box::pin(client.kv.put(put_request("held", "1")));
    let response = tokio::time::timeout(Duration::from_millis(500), &mut put).await;
    assert!(response.is_err(), "{response:?}");

    signal_peers(&mut cluster, "CONT");
    let mut kv = cluster.client(0).await.kv;
    retry(async || kv.put(put_request("later", "1")).await).await;
    renew.send(LeaseKeepAliveRequest { id }).unwrap();
    let renewed = renewals.into_inner().message().await.unwrap();
    assert_eq!(renewed.unwrap().ttl, 3600);
}

/// etcd's Go client would take an outdated token to a healthy member, and lose its watch there.
#[tokio::test]
async fn only_kvtool_logs_in_without_a_leader() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let mut client = cluster.client(0).await;
    client.enable_auth().await;
    client.as_root(()).await;
    cut_off(&mut cluster).await;
    let login = AuthenticateRequest {
        name: "root".to_owned(),
        password: "secret".to_owned(),
    };
    let refused = client.auth.authenticate(with_headers(login, &[GO_CLIENT]));
    assert_eq!(refused.await.unwrap_err().message(), NO_CONNECTION);
    Client::as_kvtool(&cluster.endpoint(0))
        .await
        .as_root(())
        .await;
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
