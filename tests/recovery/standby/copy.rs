//! What a standby copies, and when it stops copying.

use super::{Node, compact, grant, put, put_of, ttl};
use crate::support::client::{Client, get};
use crate::support::keyspace::{everything, history, revision};
use crate::support::relay::Relay;
use crate::support::repeat_on;
use crate::support::server::{Program, Server, free_port, test_store};
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::request_op::Request;
use kvtool::pb::etcdserverpb::*;
use tonic::Code;

async fn read(client: &Client, revision: i64, serializable: bool) -> Result<i64, Code> {
    let request = RangeRequest {
        key: "a".into(),
        revision,
        serializable,
        ..RangeRequest::default()
    };
    let response = client.kv.clone().range(request).await;
    response
        .map(|it| it.get_ref().count)
        .map_err(|it| it.code())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_leases_and_compactions_are_copied_across_restarts() {
    repeat_on(&["fdb"]);
    let mut source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = Node::standby(&source.url(), &[]).await;
    let refusal = put(&standby.client, "a", 0).await.unwrap_err();
    assert!(refusal.message().contains("read-only standby"), "{refusal}");

    let (used, unused) = (
        grant(&source.client, 3600).await,
        grant(&source.client, 77).await,
    );
    put(&source.client, "leased", used).await.unwrap();
    assert_eq!(revision(&standby.client).await, 3);
    assert_eq!(ttl(&standby.client, used).await, 3600);
    eventually("the lease", async || {
        ttl(&standby.client, unused).await == 77
    })
    .await;

    standby.server.kill();
    let revoke = LeaseRevokeRequest { id: used };
    source.client.lease.lease_revoke(revoke).await.unwrap();
    source.server.terminate();
    standby.restart().await;
    assert_eq!(read(&standby.client, 0, true).await, Ok(1));
    assert_eq!(
        read(&standby.client, 0, false).await,
        Err(Code::FailedPrecondition)
    );
    let status = standby.status();
    assert!(
        status["standby"]["lag_seconds"].as_f64() > Some(3.0),
        "{status}"
    );
    assert!(
        status["errors"]
            .to_string()
            .contains("cannot follow the source"),
        "{status}"
    );
    assert!(
        get(standby.server.port(), "/readyz")
            .await
            .contains("200 OK")
    );
    assert!(
        get(standby.server.port(), "/metrics")
            .await
            .contains("\nkvtool_standby 1\n")
    );

    source.restart().await;
    let last = put(&source.client, "a", 0).await.unwrap();
    eventually("the revocation", async || {
        ttl(&standby.client, used).await == 0
    })
    .await;
    assert_eq!(
        history(&standby.client, 2, last).await,
        history(&source.client, 2, last).await
    );
    compact(&source.client, 4).await;
    eventually("the compaction", async || {
        read(&standby.client, 3, true).await.is_err()
    })
    .await;
    assert_eq!(read(&standby.client, 4, true).await, Ok(1));
}

/// The deletion exceeds a batch of FoundationDB, so it is written in steps there.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_deletion_is_copied_as_one_revision() {
    repeat_on(&["fdb"]);
    let mut source = Node::source().await;
    let standby = Node::standby(&source.url(), &[]).await;
    for batch in 0..16 {
        let put = |number| Request::RequestPut(put_of(&format!("k{batch}/{number:3000}"), 0));
        let success = (0..100)
            .map(|it| RequestOp {
                request: Some(put(it)),
            })
            .collect();
        source
            .client
            .kv
            .txn(TxnRequest {
                success,
                ..TxnRequest::default()
            })
            .await
            .unwrap();
    }
    let all = DeleteRangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        prev_kv: false,
    };
    source.client.kv.delete_range(all).await.unwrap();
    put(&source.client, "a", 0).await.unwrap();
    eventually("the last put", async || {
        read(&standby.client, 0, true).await == Ok(1)
    })
    .await;
    assert_eq!(everything(&standby.client, 17).await.len(), 1600);
    assert_eq!(everything(&standby.client, 18).await, []);
    assert_eq!(standby.promote(&["--dry-run"])["comparison"], "hashes");
    assert_eq!(
        standby.server.logged("large transaction") > 0,
        test_store() == "fdb"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn flag_cannot_turn_a_standby_into_a_server_or_back() {
    let source = Node::start(Program::Kvtool, &[]).await;
    source.refuses(&[], "not a standby");
    let standby = Node::standby(&source.url(), &[]).await;
    let follow = ["--follow", &source.url()];
    for (mut node, flags, text) in [
        (standby, &[][..], "this keyspace is a standby"),
        (source, &follow, "--follow needs a new keyspace"),
    ] {
        node.server.terminate();
        let data = node.directory.path().join("data");
        let mut server = Server::spawn(&Program::Kvtool, &data, free_port(), flags);
        assert!(server.wait_for_log(text));
        assert_eq!(server.wait_exit().code(), Some(2));
        assert_eq!(server.logged("ready to serve"), 0);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn frozen_endpoint_is_left_before_a_request_to_it_times_out() {
    let source = Node::start(Program::Kvtool, &[]).await;
    let relay = Relay::to(source.server.port()).await;
    let urls = format!("127.0.0.1:{},{}", relay.port, source.url());
    let standby = Node::standby(&urls, &["--follow-proxy"]).await;
    assert_eq!(revision(&standby.client).await, 1);
    relay.delay.send_replace(None);
    put(&source.client, "a", 0).await.unwrap();
    assert_eq!(revision(&standby.client).await, 2);
    assert!(
        standby
            .server
            .wait_for_log(&format!("{} does not respond", relay.port))
    );
}

#[tokio::test]
async fn standby_reports_the_remaining_time_of_a_lease() {
    let mut source = Node::source().await;
    let id = grant(&source.client, 600).await;
    let standby = Node::standby(&source.url(), &[]).await;
    let left = async || {
        let request = LeaseTimeToLiveRequest { id, keys: false };
        let response = standby
            .client
            .lease
            .clone()
            .lease_time_to_live(request)
            .await;
        response.unwrap().get_ref().ttl
    };
    let has_less = async || (1..600).contains(&left().await);
    eventually("the lease counts down", has_less).await;
    source.server.kill();
    assert_eq!(left().await, 600);
}
