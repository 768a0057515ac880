//! Tests of the exit code of `kvtool bench`, which is all that a CI job looks at.

use super::{SMALL, bench, dumped, json, text};
use crate::support::server::{Program, Server};
use crate::support::{self, wait::block_until};
use serde_json::Value;
use std::io::{self, Read};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::thread;

/// A proxy passes on this many bytes in each direction of a connection.
const PASSED_BYTES: u64 = 10 << 10;

/// Starts a proxy whose connections fall silent after [`PASSED_BYTES`], and returns its address.
/// Unlike a signal to the server, that does not depend on how fast the machine is.
fn start_freezing_proxy(server: &Server) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let port = server.port();

    let pass_on = |from: &TcpStream, to: &TcpStream| {
        let mut from = from.try_clone().unwrap();
        let mut to = to.try_clone().unwrap();
        thread::spawn(move || {
            io::copy(&mut from.by_ref().take(PASSED_BYTES), &mut to)?;
            io::copy(&mut from, &mut io::sink())
        });
    };
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let server = TcpStream::connect(("127.0.0.1", port)).unwrap();
            pass_on(&client, &server);
            pass_on(&server, &client);
        }
    });
    address
}

#[test]
fn run_fails_if_responses_or_events_never_arrive() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let direct = server.endpoint();
    let proxy = start_freezing_proxy(&server);

    let assert_unfinished = |workload: String| {
        let output = bench(&format!(
            "{workload} --duration 2s --command-timeout 5s --keepalive-time 1h -o json"
        ));
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{workload}: {error}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_ne!(report["unfinished"], 0, "{workload}: {error}");
    };
    thread::scope(|scope| {
        // Two puts get through, and the other two do not.
        let put = format!("put --clients 4 --conns 1 --value-size 4KiB --endpoints {proxy}");
        scope.spawn(move || assert_unfinished(put));
        // All puts succeed, but their events do not get through.
        assert_unfinished(format!(
            "watch --apart --watchers 1 --streams 1 --rate 10 --value-size 16KiB --prefix watched/ \
             --endpoints {direct},{proxy}"
        ));
    });
}

#[test]
fn thresholds_decide_the_exit_code_of_every_kind_of_run() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let workloads = [
        format!("put {SMALL}"),
        format!("watch --watchers 2 --streams 2 {SMALL} --compare noop --rounds 1"),
        "all --only large-fill --large-keys 64 --settle 0".to_owned(),
        "kubernetes --nodes 2 --pods-per-node 5 --rate 20 --duration 200ms --settle 0".to_owned(),
    ];

    for workload in workloads {
        let flags = format!("{workload} --endpoints {}", server.endpoint());
        json(&format!(
            "{flags} --fail-below-rate 0.001 --fail-above-p99 1h"
        ));

        for missed in ["--fail-below-rate 1000000000", "--fail-above-p99 1us"] {
            let output = bench(&format!("{flags} {missed}"));
            let error = text(&output.stderr);
            assert_eq!(output.status.code(), Some(1), "{workload}: {error}");
            assert!(error.contains(missed), "{workload}: {error}");
            assert!(!output.stdout.is_empty(), "the report is printed first");
        }
    }
}

/// `timeout` sends its signal to the process, and again to the process group.
#[test]
fn repeated_signal_costs_neither_the_report_nor_the_cleanup() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let endpoint = format!("--endpoints={}", server.endpoint());
    let mut command = support::kvtool();
    command.args(["bench", "put", "--rate=50", "--duration=3m", "--cleanup"]);
    let run = command
        .arg(&endpoint)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    block_until("the first put", || !dumped("bench/0", &endpoint).is_empty());

    // The run cannot clean up while the server is stopped, so it gets all the signals.
    server.signal("STOP");
    for _ in 0..5 {
        let sent = Command::new("kill").arg(run.id().to_string()).status();
        assert!(sent.unwrap().success());
    }
    server.signal("CONT");

    let output = run.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    assert!(text(&output.stdout).contains("interrupted"));
    assert_eq!(dumped("bench/", &endpoint), "");
}
