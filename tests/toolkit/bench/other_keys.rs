//! No benchmark overwrites, deletes or compacts keys that it has not written.

use super::{SMALL, bench, count, dumped, json, metered, text};
use crate::support;
use crate::support::server::{Program, Server};
use crate::support::wait::block_until;
use std::process::Stdio;

const KUBERNETES: &str = "kubernetes --nodes 2 --pods-per-node 1 --duration 200ms";
const MEMORY: &str = "memory --keys 10 --watchers 0 --streams 0 --conns 0 --leases 2 --steady 50ms";
const STEADY: &str = "all --only large-steady --steady-keys 64 --steady-duration 500ms";

fn put(server: &Server, key: &str) {
    let mut command = support::kvtool();
    command.args(["put", key, "mine", "--endpoints", &server.endpoint()]);
    assert!(command.output().unwrap().status.success());
}

#[track_caller]
fn assert_refused(flags: &str, reason: &str) {
    let output = bench(flags);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{flags}: {error}");
    assert!(error.contains(reason), "{flags}: {error}");
}

#[test]
fn runs_leave_the_other_keys_under_their_prefix() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    for name in ["42", "config", "keys/a", "kubernetes/notes", "warm-up"] {
        put(&server, &format!("/app/{name}"));
    }

    let endpoint = format!("--endpoints={}", server.endpoint());
    let before = dumped("", &endpoint);
    for run in [
        format!("put {SMALL} --cleanup"),
        format!("{KUBERNETES} --compact-interval 0 --settle 0 --cleanup"),
        format!("{MEMORY} --name a --pid a={}", server.pid()),
    ] {
        json(&format!("{run} --prefix /app/ {endpoint}"));
        assert_eq!(dumped("", &endpoint), before, "{run}");
    }
}

#[test]
fn run_that_could_overwrite_a_key_is_refused() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    for name in ["0000007", "keys/0001", "kubernetes/minions/node-00000000"] {
        put(&server, &format!("/app/{name}"));
    }

    let endpoint = format!("--endpoints={}", server.endpoint());
    let before = dumped("", &endpoint);
    for run in [
        format!("put {SMALL} --key-size 12"),
        format!("get {SMALL} --key-size 12 --prefill"),
        format!("{KUBERNETES} --compact-interval 0 --cleanup"),
        format!(
            "memory --keys 10 --key-size 14 --watchers 0 --streams 0 --leases 0 --name a --pid a={}",
            server.pid()
        ),
    ] {
        assert_refused(
            &format!("{run} --prefix /app/ {endpoint}"),
            "could overwrite",
        );
        assert_eq!(dumped("", &endpoint), before, "{run}");
    }
}

#[tokio::test]
async fn store_with_another_key_is_not_compacted() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    put(&server, "bench/notes");
    for run in [KUBERNETES, STEADY] {
        let run = format!("{run} --compact-interval 50ms {flags}");
        assert_refused(&run, "--compact-interval 0");
    }
    assert_eq!(count(&server, "", 0).await, Some(1));
    assert_eq!(count(&server, "", 1).await, Some(0));
}

#[tokio::test]
async fn compactions_end_when_another_key_appears() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    let endpoint = format!("--endpoints={}", server.endpoint());
    // The keys of an earlier benchmark are no obstacle.
    json(&format!("put {SMALL} {endpoint}"));

    let mut command = support::kvtool();
    command.args([
        "bench",
        "kubernetes",
        "--nodes=20",
        "--pods-per-node=1",
        "--duration=5m",
    ]);
    command
        .arg("--compact-interval=100ms")
        .args(flags.split(' '));
    let mut run = command.stdout(Stdio::null()).spawn().unwrap();
    let events = || {
        dumped("bench/kubernetes/events/", &endpoint)
            .lines()
            .count()
    };
    block_until("the first event", || events() > 0);

    put(&server, "late");
    let late: serde_json::Value = serde_json::from_str(&dumped("late", &endpoint)).unwrap();
    // Four events take two seconds, which is time for many compactions.
    let wanted = events() + 4;
    block_until("further events", || events() >= wanted);
    run.kill().unwrap();
    run.wait().unwrap();

    let revision = late["mod_revision"].as_i64().unwrap();
    assert_eq!(count(&server, "late", revision).await, Some(1));
    assert_eq!(count(&server, "", 2).await, None);
}
