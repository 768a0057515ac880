//! Tests that neither a migration nor a standby takes one cluster for a whole sharded service.
#![allow(clippy::unwrap_used)]

use super::follow::follow;
use super::{migrate, migrated};
use crate::recovery::snapshots::{run, text};
use crate::support::KVTOOL;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::block_until;

#[test]
fn cluster_of_a_sharded_service_is_copied_only_on_request() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let [master, group] = ["m", "g"].map(|name| Server::start(&Program::Kvtool, &path(name), &[]));
    let [master, group] = [&master, &group].map(Server::endpoint);

    // Both copies begin before the first group arrives.
    let mut follower = follow(&master, &path("followed"), &[]);
    let standby = Server::start(&Program::Kvtool, &path("standby"), &["--follow", &master]);
    let join = ["shard", "join", "a", &group, "--endpoints", &master];
    let (is_joined, output) = run(KVTOOL, &join);
    assert!(is_joined, "{output}");

    let copy = path("copy");
    let target = ["--data-dir", text(&copy)];
    for endpoint in [&master, &group] {
        for flags in [&[][..], &["--dry-run"]] {
            let (done, output) = migrate(endpoint, &[&target[..], flags].concat());
            assert!(!done && output.contains("snapshot save"), "{output}");
            assert!(!copy.exists());
        }
    }
    migrated(&master, &[&target[..], &["--own-keyspace"]].concat());

    assert_eq!(follower.wait_exit().code(), Some(2));
    assert!(follower.log().contains("master of a sharded service"));
    block_until("the standby's error", || {
        let status = ["status", "--check", "--endpoints", &standby.endpoint()];
        let (is_healthy, output) = run(KVTOOL, &status);
        !is_healthy && output.contains("--follow-own-keyspace")
    });

    let flags = ["--follow", &master, "--follow-own-keyspace"];
    let mut refused = Server::spawn(&Program::Kvtool, &path("new"), free_port(), &flags[..2]);
    assert!(!refused.wait_exit().success());
    assert!(refused.log().contains("master of a sharded service"));
    Server::start(&Program::Kvtool, &path("new"), &flags);
}
