//! Tests of `lease list` and `lease keep-alive`.

use super::{Keyspace, failed, kvtool, path_in, piped, programs, succeeded};
use crate::support::server::{Program, Server};
use kvtool::pb::etcdserverpb::LeaseGrantRequest;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader};

/// Returns the report without the remaining times, which depend on the clock and the source.
fn without_remaining(report: &str) -> Value {
    let mut report: Value = serde_json::from_str(report).unwrap();
    let mut leases = report["leases"].take();
    for lease in leases.as_array_mut().unwrap() {
        lease.as_object_mut().unwrap().remove("remaining_seconds");
    }
    leases
}

#[tokio::test(flavor = "multi_thread")]
async fn every_source_lists_each_lease_with_its_keys() {
    for program in programs("lease list") {
        let mut keyspace = Keyspace::new(&program).await;
        for (id, ttl) in [(1, 9000), (0xb, 3000), (0xc, 6000)] {
            let grant = LeaseGrantRequest { id, ttl };
            keyspace.client.lease.lease_grant(grant).await.unwrap();
        }
        for key in ["/a/1", "/b/1", "/b/2", "flat", "/moved/1"] {
            keyspace.put_leased(key, "", 0xb).await;
        }
        keyspace.put("/moved/1", "has no lease now").await;
        for number in 10..22 {
            keyspace
                .put_leased(&format!("/c/{number}/k"), "", 0xc)
                .await;
        }

        let live = keyspace.run(&["lease", "list", "-o", "json"]);
        let remaining = &serde_json::from_str::<Value>(&live).unwrap()["leases"][0];
        assert!((1..=3000).contains(&remaining["remaining_seconds"].as_i64().unwrap()));
        let live = without_remaining(&live);
        let expected = json!({
            "id": 11, "lease": "000000000000000b", "ttl_seconds": 3000, "keys": 4, "more_prefixes": 0,
            "prefixes": [
                {"prefix": "/b/", "keys": 2}, {"prefix": "/a/", "keys": 1}, {"prefix": "flat", "keys": 1},
            ],
        });
        assert_eq!(live[0], expected);
        assert_eq!(live[1]["more_prefixes"], 2);
        assert_eq!((&live[2]["id"], &live[2]["keys"]), (&json!(1), &json!(0)));

        let table = keyspace.run(&["lease", "list", "--prefix", "/c/2"]);
        assert_eq!(table.lines().count(), 2, "{table}");
        assert!(table.ends_with("/c/12/ and 9 more\n"), "{table}");

        let snapshot = path_in(&keyspace.data, "saved.db");
        keyspace.warned(&["snapshot", "save", &snapshot]);
        let restored = path_in(&keyspace.data, "restored");
        let restore = kvtool(&["snapshot", "restore", &snapshot, "--data-dir", &restored]).output();
        assert!(restore.unwrap().status.success());
        for source in [&snapshot, &restored] {
            let stored = succeeded(kvtool(&["lease", "list", source, "-o", "json"]));
            assert_eq!(without_remaining(&stored), live, "{source}");
        }

        let (code, _, error) = failed(kvtool(&["lease", "list", &format!("{snapshot}@2")]));
        assert!(code == 2 && error.contains("no revisions"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn keep_alive_outlasts_a_restart_and_ends_with_its_lease() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let granted = keyspace.run(&["lease", "grant", "15s"]);
    let id = granted.split(' ').nth(1).unwrap();
    let mut child = piped(keyspace.command(&["lease", "keep-alive", id]));
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let renewed = format!("lease {id} keepalived with TTL(15)");
    assert_eq!(lines.next().unwrap().unwrap(), renewed);

    let port = keyspace.server.port();
    keyspace.server.terminate();
    keyspace.server = Server::start_at(&Program::Kvtool, keyspace.data.path(), port, &[]);
    assert_eq!(lines.next().unwrap().unwrap(), renewed);

    keyspace.run(&["lease", "revoke", id]);
    let last = lines.map(Result::unwrap).last().unwrap();
    assert_eq!(last, format!("lease {id} expired or revoked."));
    assert!(child.wait().unwrap().success());
}

#[tokio::test(flavor = "multi_thread")]
async fn keep_alive_fails_once_no_server_has_responded_for_a_ttl() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let granted = keyspace.run(&["lease", "grant", "6"]);
    let id = granted.split(' ').nth(1).unwrap();
    let mut child = piped(keyspace.command(&["lease", "keep-alive", id]));
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    lines.next().unwrap().unwrap();

    keyspace.server.kill();
    assert_eq!(child.wait().unwrap().code(), Some(3));
}
