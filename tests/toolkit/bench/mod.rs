//! Black-box tests of `kvtool bench`: every workload, comparison reports and invalid flags.
//! Performance is not asserted.
#![allow(clippy::unwrap_used)]

mod other_keys;
mod traffic;
mod verdicts;

use crate::support::{
    self,
    client::Client,
    cluster::Cluster,
    server::{Etcd, Program, Server},
    skip,
};
use serde_json::Value;
use std::{
    io::{Read, Write},
    process::{Child, Command, Output, Stdio},
    time::{Duration, Instant},
};

/// Every workload, with flags that keep it small.
const WORKLOADS: &[&str] = &[
    "put",
    "put --rate 5000 --sequential",
    "txn-put --create-percent 30",
    "get",
    "get --serializable",
    "range",
    "range --keys-only",
    "range --count-only",
    "range --stream",
    "page --limit 7",
    "page --limit 7 --walk",
    "watch --watchers 20 --streams 4",
    "watch --watchers 20 --streams 4 --distinct --prev-kv --rate 2000",
    "mixed --reads-per-write 1",
    "lease",
];
const SMALL: &str = "--total 60 --clients 6 --conns 2 --threads 2 --key-space 50";

fn bench(flags: &str) -> Output {
    support::kvtool()
        .arg("bench")
        .args(flags.split_whitespace())
        .output()
        .unwrap()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

fn json(flags: &str) -> Value {
    let output = bench(&format!("{flags} -o json"));
    assert!(output.status.success(), "{flags}: {}", text(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn sum(list: &Value, field: &str) -> u64 {
    let counts = list.as_array().unwrap().iter();
    counts.map(|it| it[field].as_u64().unwrap()).sum()
}

/// Runs a workload and checks that its numbers add up.
fn check(workload: &str, server: &str) {
    let report = json(&format!("{workload} {SMALL} {server}"));
    let operations = report["operations"].as_u64().unwrap();
    assert_eq!(operations, 60, "{workload}");
    assert_eq!(report["error_count"], 0, "{workload}: {}", report["errors"]);
    assert_eq!(report["unfinished"], 0, "{workload}");
    assert_eq!(report["interrupted"], false, "{workload}");
    assert_eq!(
        sum(&report["histogram"], "operations"),
        operations,
        "{workload}"
    );
    assert_eq!(
        sum(&report["series"], "operations"),
        operations,
        "{workload}"
    );
    let name = workload.split(' ').next().unwrap();
    assert_eq!(report["workload"]["name"], name);
    let latency = |field: &str| report["latency"][field].as_f64().unwrap();
    assert!(latency("min_us") > 0.0, "{workload}");
    assert!(latency("p50_us") <= latency("p99_us"), "{workload}");
    assert!(latency("p99_us") <= latency("max_us"), "{workload}");
}

fn check_workloads(server: &str) {
    WORKLOADS
        .iter()
        .for_each(|workload| check(workload, server));
}

/// Runs all workloads, including those that need revision history.
fn check_all_workloads(server: &str) {
    check_workloads(server);
    check("catch-up --revisions 40", server);
}

#[test]
fn every_workload_runs_against_the_noop_server() {
    check_workloads("--target noop");
}

#[test]
fn every_workload_runs_against_the_bare_server() {
    check_workloads("--target bare");
}

#[test]
fn large_response_is_read_in_chunks() {
    let report = json(&format!("range {SMALL} --value-size 20000 --target noop"));
    assert_eq!(report["error_count"], 0);
}

#[test]
fn watchers_can_use_a_different_endpoint_than_the_writer() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let endpoint = format!("127.0.0.1:{}", server.port());
    let report = json(&format!(
        "watch --apart --watchers 4 --streams 2 {SMALL} --endpoints {endpoint},{endpoint}"
    ));
    assert_eq!(
        (&report["operations"], &report["error_count"]),
        (&60.into(), &0.into())
    );
}

#[test]
fn every_workload_runs_against_kvtool() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let endpoint = format!("--endpoints 127.0.0.1:{}", server.port());
    // Unrelated keys under the prefix must not count as prefilled.
    json(&format!(
        "put {SMALL} --prefix bench/more/ --prefill {endpoint}"
    ));
    let unfilled = bench(&format!("get {SMALL} {endpoint}"));
    assert_eq!(unfilled.status.code(), Some(2));
    assert!(text(&unfilled.stderr).contains("holds 0 of the 50 keys"));
    check_all_workloads(&format!("{endpoint} --prefill"));
}

#[test]
fn catch_up_accepts_responses_of_any_size() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(
        &Program::Kvtool,
        data.path(),
        &["--max-request-bytes=8388608"],
    );
    let one = format!(
        "--total 1 --clients 1 --endpoints 127.0.0.1:{}",
        server.port()
    );
    // Larger than the default message limit of gRPC clients.
    json(&format!("put --value-size 5000000 {one}"));
    let report = json(&format!("catch-up --revisions 1 {one}"));
    assert_eq!(report["error_count"], 0, "{}", report["errors"]);
}

#[tokio::test]
async fn all_workloads_send_the_auth_token() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &["--bcrypt-cost=4"]);
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.enable_auth().await;
    check_all_workloads(&format!(
        "--endpoints 127.0.0.1:{} --prefill --user root:secret",
        server.port()
    ));
}

/// The JWTs expire during a run, and also while the other target is being measured.
#[tokio::test]
async fn run_continues_after_its_tokens_expire() {
    let directory = tempfile::tempdir().unwrap();
    let key = directory.path().join("key");
    std::fs::write(&key, "secret").unwrap();
    let tokens = format!(
        "--auth-token=jwt,sign-method=HS256,ttl=3s,priv-key={}",
        key.display()
    );
    let data = directory.path().join("data");
    let server = Server::start(&Program::Kvtool, &data, &[&tokens, "--bcrypt-cost=4"]);
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.enable_auth().await;
    let endpoint = format!("127.0.0.1:{}", server.port());
    let comparison = json(&format!(
        "txn-put --clients 1 --rate 50 --duration 4s --endpoints {endpoint} \
         --compare {endpoint},again --rounds 1 --user root:secret --max-error-rate 50"
    ));
    let runs = comparison["runs"].as_array().unwrap();
    assert_eq!(runs.len(), 2);
    for run in runs {
        let last = &run["series"][3];
        assert!(last["operations"].as_u64().unwrap() > 0, "{run}");
    }
}

/// Signals keep their default action until the password has been entered.
#[test]
fn ctrl_c_ends_a_run_that_asks_for_a_password() {
    // The test runner's parent may ignore SIGINT, which children inherit.
    let run = format!(
        "env --default-signal=INT {} bench put --user root --endpoints 127.0.0.1:9",
        support::KVTOOL
    );
    // `script` provides a terminal.
    let script = Command::new("script")
        .args(["-qec", &run, "/dev/null"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn();
    let Ok(mut script) = script else {
        return crate::support::skip("a password prompt", "script is not installed");
    };
    let mut question = [0; "Password for root: ".len()];
    let mut shown = script.stdout.take().unwrap();
    shown.read_exact(&mut question).unwrap();
    assert_eq!(text(&question), "Password for root: ");
    // Send Ctrl-C, then EOF, which on its own would mean an empty password.
    script.stdin.take().unwrap().write_all(b"\x03").unwrap();
    assert_eq!(script.wait().unwrap().code(), Some(130));
}

#[test]
fn every_workload_runs_against_etcd() {
    let Some(etcd) = Etcd::find() else {
        return skip("every_workload_runs_against_etcd", "no etcd here");
    };
    // RangeStream was added in etcd 3.7.
    if etcd.version < (3, 7) {
        return skip(
            "every_workload_runs_against_etcd",
            "this etcd is older than 3.7",
        );
    }
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Etcd(etcd), data.path(), &[]);
    check_all_workloads(&format!(
        "--endpoints 127.0.0.1:{} --prefill",
        server.port()
    ));
}

#[test]
fn catch_up_reports_insufficient_history() {
    let output = bench(&format!("catch-up {SMALL} --target noop -o json"));
    assert_eq!(output.status.code(), Some(1), "nothing has succeeded");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["error_count"], 60);
    let error = report["errors"].to_string();
    assert!(error.contains("lower --revisions"), "{error}");
}

#[test]
fn server_process_is_measured() {
    let report = json(&format!("put {SMALL} --target noop"));
    assert!(report["process"]["resident_bytes"].as_u64().unwrap() > 0);
}

#[test]
fn other_processes_are_measured_beside_the_server() {
    let this = std::process::id();
    let report = json(&format!(
        "put {SMALL} --target noop --watch-pid test={this}"
    ));
    let others = report["others"].as_array().unwrap();
    let names: Vec<_> = others
        .iter()
        .map(|it| it["name"].as_str().unwrap())
        .collect();
    assert_eq!(names, ["bench", "test"]);
    assert!(
        others
            .iter()
            .all(|it| it["resident_bytes"].as_u64().unwrap() > 0)
    );
}

/// Compares two direct FoundationDB targets, and checks that their keys are removed afterwards.
#[test]
fn fdb_baseline_is_measured_and_cleans_up() {
    let Some(cluster) = Cluster::own("bench of FoundationDB itself") else {
        return;
    };
    let file = cluster.file();
    let file = file.to_str().unwrap();
    for workload in ["put", "txn-put --create-percent 30", "txn-put"] {
        let comparison = json(&format!(
            "{workload} {SMALL} --prefill --target fdb-per-put --compare fdb-first-in-batch \
             --rounds 2 --fdb-cluster-file {file}"
        ));
        let runs = comparison["runs"].as_array().unwrap();
        assert_eq!(runs.len(), 4);
        for run in runs {
            assert_eq!(run["operations"], 60, "{workload}");
            assert_eq!(run["error_count"], 0, "{workload}: {}", run["errors"]);
            let kinds = run["kinds"].as_array().unwrap();
            let conflicts = kinds.iter().find(|kind| kind["name"] == "conflict");
            assert_eq!(
                conflicts.map_or(0, |kind| kind["operations"].as_u64().unwrap()),
                0
            );
        }
        assert!(comparison["ratios"][0]["throughput"].as_f64().unwrap() > 0.0);
    }
    // A run that fails during prefill also cleans up. These values exceed FoundationDB's limit.
    let output = bench(&format!(
        "put {SMALL} --prefill --value-size 200000 --target fdb-per-put --fdb-cluster-file {file}"
    ));
    let error = text(&output.stderr);
    assert!(error.contains("cannot write the keys"), "{error}");
    let keys = Command::new("fdbcli")
        .args(["-C", file, "--exec", r#"getrangekeys "" \xff 1000"#])
        .output()
        .unwrap();
    let keys = text(&keys.stdout);
    assert!(keys.contains("Range limited"), "{keys}");
    assert!(!keys.contains("kvtool-bench"), "{keys}");

    let output = bench(&format!(
        "get {SMALL} --target fdb-per-put --fdb-cluster-file {file}"
    ));
    assert_eq!(output.status.code(), Some(2));
    assert!(text(&output.stderr).contains("fdb-per-put supports only put and txn-put"));
}

#[test]
fn unreachable_rate_is_reported() {
    let report = json(
        "put --clients 1 --rate 1000000 --duration 1s --threads 1 --key-space 50 --target noop",
    );
    let sent = report["operations"].as_u64().unwrap() + report["unfinished"].as_u64().unwrap();
    assert_eq!(sent + report["unsent"].as_u64().unwrap(), 1_000_000);
    assert!(sent > 0 && sent < 1_000_000);
}

#[test]
fn operations_are_counted_by_kind() {
    let report = json(&format!("lease {SMALL} --target noop"));
    assert_eq!(sum(&report["kinds"], "operations"), 60);
    let report = json(&format!(
        "watch --watchers 20 --streams 4 {SMALL} --target noop"
    ));
    let counts: Vec<_> = report["kinds"].as_array().unwrap().iter().collect();
    let count = |kind: usize| counts[kind]["operations"].as_u64().unwrap();
    // Each of the 60 puts reached all 20 watchers.
    assert_eq!((count(0), count(1), count(2)), (60, 1200, 60));
}

#[test]
fn several_servers_form_one_comparison_target() {
    let data = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let servers = (data.each_ref()).map(|data| Server::start(&Program::Kvtool, data.path(), &[]));
    let [a, b] = (servers.each_ref()).map(|server| format!("127.0.0.1:{}", server.port()));
    let [a_pid, b_pid] = servers.each_ref().map(Server::pid);
    let comparison = json(&format!(
        "put {SMALL} --rounds 6 --target noop --compare {a}+{b},two --pid two={a_pid} \
         --pid two={b_pid} --watch-pid a={a_pid} --watch-pid b={b_pid}"
    ));
    for endpoint in [a, b] {
        let keys = dumped("bench/", &format!("--endpoints={endpoint}"));
        assert_ne!(keys, "", "{endpoint} has had no clients");
    }
    let number = |of: &Value| of.as_f64().unwrap();
    let runs = comparison["runs"].as_array().unwrap();
    let memory = |process: &Value| number(&process["resident_bytes"]);
    let each = memory(&runs[1]["others"][1]) + memory(&runs[1]["others"][2]);
    assert!((memory(&runs[1]["process"]) / each - 1.0).abs() < 0.2);
    let rate = |run: &Value| number(&run["operations_per_second"]);
    let rates = |name: &'static str| {
        runs.iter()
            .filter(move |run| run["server"] == name)
            .map(rate)
    };
    let ratios = rates("noop")
        .zip(rates("two"))
        .map(|(noop, two)| noop / two);
    assert!(runs.chunks(2).any(|round| round[0]["server"] == "two"));
    let interval = &comparison["ratios"][0]["throughput_by_round"];
    assert!((number(&interval["high"]) - ratios.fold(0.0, f64::max)).abs() < 0.001);
}

#[test]
fn comparison_alternates_targets_and_honors_fail_below() {
    let flags = format!("put {SMALL} --target noop --name first --compare noop,second --rounds 2");
    let comparison = json(&flags);
    let runs = comparison["runs"].as_array().unwrap();
    let order: Vec<_> = runs
        .iter()
        .map(|run| run["server"].as_str().unwrap())
        .collect();
    assert!(matches!(
        order[..],
        ["first", "second", "first", "second"] | ["first", "second", "second", "first"]
    ));
    let ratio = &comparison["ratios"][0];
    assert_eq!(
        (&ratio["server"], &ratio["against"]),
        (&"first".into(), &"second".into())
    );
    assert!(ratio["throughput"].as_f64().unwrap() > 0.0);

    let output = bench(&format!("{flags} --fail-below 1000"));
    assert_eq!(output.status.code(), Some(1));
    assert!(
        text(&output.stdout).contains("first / second"),
        "the ratios are printed all the same"
    );
    assert!(text(&output.stderr).contains("--fail-below"));
    assert!(
        bench(&format!("{flags} --fail-below 0.0001"))
            .status
            .success()
    );
}

#[test]
fn table_and_yaml_outputs_agree() {
    let table = bench(&format!("put {SMALL} --target noop --name ours"));
    assert!(text(&table.stdout).starts_with("put on ours: 60 operations in"));
    let yaml = bench(&format!("put {SMALL} --target noop --name ours -o yaml"));
    let report: Value = serde_yaml::from_slice(&yaml.stdout).unwrap();
    assert_eq!(
        (&report["server"], &report["operations"]),
        (&"ours".into(), &60.into())
    );
}

#[test]
fn suite_checks_the_goals_of_every_row_it_ran() {
    let report = json(
        "all --target noop --name ours --compare noop --compare bare --duration 2s --rounds 1 \
         --only put-64,list-fresh",
    );
    let rows = report["rows"].as_array().unwrap();
    let names: Vec<_> = rows
        .iter()
        .map(|row| row["row"].as_str().unwrap())
        .collect();
    assert_eq!(names, ["list-fresh", "put-64"]);
    let goal = &rows[1]["goals"][0];
    assert_eq!(
        (&goal["against"], &goal["goal"]),
        (&"noop".into(), &">= 0.75x".into())
    );
    assert_eq!(goal["met"], goal["ratio"].as_f64().unwrap() >= 0.75);
    // The baseline server has a ratio but no goal.
    assert_eq!(rows[1]["ratios"].as_array().unwrap().len(), 2);
    assert_eq!(rows[1]["goals"].as_array().unwrap().len(), 1);
    // The list's other goal is relative to etcd, which did not run.
    assert_eq!(rows[0]["goals"].as_array().unwrap().len(), 0);
}

#[test]
fn run_fails_above_the_error_rate() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &["--max-request-bytes=32Ki"]);
    let flags = format!("{SMALL} --endpoints {}", server.endpoint());
    json(&format!("put --prefill {flags}"));
    // The reads succeed, and the writes are too large.
    let mixed = format!("mixed --reads-per-write 1 --value-size 64KiB {flags}");
    let output = bench(&mixed);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{error}");
    assert!(error.contains("exceeds --max-error-rate 1: "), "{error}");
    assert!(error.contains("request is too large"), "{error}");
    assert!(text(&output.stdout).contains("LATENCY"));
    let report = json(&format!("{mixed} --max-error-rate 95%"));
    assert!(report["error_count"].as_u64().unwrap() > 0);
}

#[test]
fn cleanup_deletes_only_the_keys_that_were_written() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let endpoint = format!("--endpoints={}", server.endpoint());
    // These keys are in the same range as those of the later runs.
    json(&format!("put {SMALL} --key-size 20 {endpoint}"));
    json(&format!("put {SMALL} --prefix bench/7/ {endpoint}"));
    let before = dumped("", &endpoint);
    assert!(!before.is_empty());
    for workload in [
        "txn-put --create-percent 50 --total 200",
        "get --prefill --key-space 10100 --value-size 0 --total 1",
    ] {
        json(&format!("{workload} --clients 2 --cleanup {endpoint}"));
        assert_eq!(dumped("", &endpoint), before, "{workload}");
    }
}

#[test]
fn suite_fails_when_no_operation_succeeds() {
    let data = tempfile::tempdir().unwrap();
    // Every put is too large.
    let server = Server::start(&Program::Kvtool, data.path(), &["--max-request-bytes=100"]);
    let output = bench(&format!(
        "all --endpoints 127.0.0.1:{} --compare noop --duration 100ms --rounds 1 --only watch-1000 \
         -o json",
        server.port()
    ));
    let error = text(&output.stderr);
    assert!(error.contains("no operation succeeded"), "{error}");
    assert_eq!(output.status.code(), Some(1));
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["rows"][0]["row"], "watch-1000");
}

#[test]
fn the_suite_shows_the_rows_before_one_that_fails() {
    let data = tempfile::tempdir().unwrap();
    // The watch row needs no transactions, but the other row's prefill does.
    let server = Server::start(&Program::Kvtool, data.path(), &["--max-txn-ops=1"]);
    let output = bench(&format!(
        "all --endpoints 127.0.0.1:{} --compare noop --duration 500ms --rounds 1 \
         --only watch-1000,page-few -o json",
        server.port()
    ));
    let error = text(&output.stderr);
    assert!(error.contains("cannot write the keys"), "{error}");
    assert_eq!(output.status.code(), Some(2));
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let rows = report["rows"].as_array().unwrap();
    assert_eq!(rows.len(), 1);
    assert_eq!(rows[0]["row"], "watch-1000");
}

/// Starts a server and returns it with the flags that name its address, process and directory.
fn metered(program: &Program, data: &std::path::Path) -> (Server, String) {
    let server = Server::start(program, data, &[]);
    let flags = format!(
        "--endpoints={} --name=a --pid=a={} --data-dir=a={} --settle=0",
        server.endpoint(),
        server.pid(),
        data.display()
    );
    (server, flags)
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

/// Returns the number of keys under `prefix` at `revision`, or `None` if that is compacted.
async fn count(server: &Server, prefix: &str, revision: i64) -> Option<i64> {
    let request = kvtool::pb::etcdserverpb::RangeRequest {
        key: prefix.max("\0").to_owned().into(),
        range_end: [prefix.as_bytes(), &[0xff]].concat().into(),
        revision,
        count_only: true,
        ..Default::default()
    };
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    match client.kv.range(request).await {
        Ok(response) => Some(response.into_inner().count),
        Err(status) if status.message().ends_with("has been compacted") => None,
        Err(status) => panic!("{status}"),
    }
}

#[tokio::test]
async fn large_rows_share_one_fill_and_report_storage() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    let report = json(&format!(
        "all --only large --large-keys 301 --list-keys 50 --steady-keys 100 --duration 500ms \
         --steady-duration 1s --compact-interval 100ms --compare noop --rounds 1 {flags} \
         --watch-pid same={}",
        server.pid()
    ));
    let [start, fill, get, list, steady] = &report["rows"].as_array().unwrap()[..] else {
        panic!("{report}");
    };
    for (row, keys) in [
        (start, 50),
        (fill, 301),
        (get, 301),
        (list, 50),
        (steady, 100),
    ] {
        assert_eq!(row["keys"], keys, "{row}");
        assert_eq!(row["sides"].as_array().unwrap().len(), 1, "{row}");
        assert_eq!(row["sides"][0]["error_count"], 0, "{row}");
        assert!(number(&row["storage"][0]["anonymous_bytes"]) > 0.0, "{row}");
    }
    assert_eq!(start["storage"][0]["value_bytes"], 50 * 4096);
    let storage = &fill["storage"][0];
    assert_eq!(storage["value_bytes"], 301 * 4096);
    assert!(
        number(&storage["disk_bytes"]) >= 301.0 * 4096.0,
        "{storage}"
    );
    // A temporary directory in memory has no written bytes.
    for field in ["written_per_value_byte", "watched_written_per_value_byte"] {
        assert!(
            storage[field] == 0.0 || number(&storage[field]) >= 1.0,
            "{storage}"
        );
    }
    assert_eq!(count(&server, "bench/large/0", 0).await, Some(301));
    assert_eq!(count(&server, "bench/large/", 2).await, None);
}

#[tokio::test]
async fn large_read_row_writes_its_keys_and_cleans_up() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    let output = bench(&format!(
        "all --only large-list --list-keys 60 --cleanup {flags}"
    ));
    assert!(output.status.success(), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains("anonymous memory"));
    assert_eq!(count(&server, "bench/large/0", 3).await, Some(60));
    assert_eq!(count(&server, "bench/large/", 0).await, Some(0));
}

async fn check_kubernetes(program: &Program) {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(program, data.path());
    let report = json(&format!(
        "kubernetes --nodes 300 --pods-per-node 2 --api-servers 2 --duration 2s \
         --compact-interval 500ms {flags}"
    ));
    let step = &report["servers"][0]["steps"][0];
    let operations = |name: &str| {
        let mut kinds = step["kinds"].as_array().unwrap().iter();
        number(&kinds.find(|kind| kind["name"] == name).unwrap()["operations"])
    };
    // In two seconds, 300 nodes renew 60 leases and create 30 events.
    assert!(
        (58.0..=62.0).contains(&operations("lease-renewal")),
        "{step}"
    );
    assert!((28.0..=32.0).contains(&operations("event")), "{step}");
    let updates = ["lease-renewal", "node-status", "pod-update"].map(operations);
    assert_eq!(operations("watch"), 2.0 * updates.iter().sum::<f64>());
    assert!(
        operations("pod-get") > 0.0 && number(&step["compactions"]) > 0.0,
        "{step}"
    );
    assert!(number(&step["storage"]["disk_bytes"]) > 0.0, "{step}");
    // One more key is the marker.
    let keys = Some(1 + 300 * 4 + operations("event") as i64);
    assert_eq!(count(&server, "bench/kubernetes/", 0).await, keys);
    assert_eq!(count(&server, "", 0).await, keys);
    assert_eq!(count(&server, "", 2).await, None);
}

#[tokio::test]
async fn kubernetes_mix_runs_against_kvtool() {
    check_kubernetes(&Program::Kvtool).await;
}

#[tokio::test]
async fn kubernetes_mix_runs_against_etcd() {
    match Etcd::find() {
        Some(etcd) => check_kubernetes(&Program::Etcd(etcd)).await,
        None => skip("kubernetes_mix_runs_against_etcd", "no etcd here"),
    }
}

#[tokio::test]
async fn kubernetes_search_grows_or_shrinks_and_cleans_up() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    json(&format!(
        "put {SMALL} --prefill --endpoints={}",
        server.endpoint()
    ));
    let search = |limit: &str, exit_code: i32| {
        let output = bench(&format!(
            "kubernetes --nodes 4 --max-nodes 8 --pods-per-node 1 --duration 100ms --cleanup \
             --compact-interval 0 --max-p99 {limit} {flags} -o json"
        ));
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(exit_code), "{error}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let server = &report["servers"][0];
        let steps = server["steps"].as_array().unwrap().iter();
        let sizes: Vec<_> = steps.map(|step| number(&step["nodes"]) as u64).collect();
        (sizes, server["largest_held"].as_u64())
    };
    assert_eq!(search("1m", 0), (vec![4, 6, 8], Some(8)));
    assert_eq!(search("1ns", 1), (vec![4, 2, 1], None));
    assert_eq!(count(&server, "", 0).await, Some(51));
    assert_eq!(count(&server, "", 3).await, Some(51));
}

const RESOURCES: [&str; 8] = [
    "connection",
    "stream",
    "watcher-own-key",
    "watcher-prefix",
    "lease",
    "lease-with-key",
    "key-written",
    "key-read",
];
const FEW: &str = "--keys 3000 --watchers 2500 --streams 150 --conns 20 --leases 200 --steady 80ms";

fn fields(object: &Value) -> Vec<&str> {
    let object = object.as_object().unwrap();
    object.keys().map(String::as_str).collect()
}

/// Returns the dump of all keys under `prefix`.
fn dumped(prefix: &str, endpoint: &str) -> String {
    let dump = support::kvtool()
        .args(["dump", "--prefix", prefix, endpoint])
        .output()
        .unwrap();
    assert!(dump.status.success(), "{}", text(&dump.stderr));
    text(&dump.stdout)
}

#[test]
fn memory_measures_every_resource_and_cleans_up() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let endpoint = format!("--endpoints=127.0.0.1:{}", server.port());
    let flags = format!(
        "memory {FEW} {endpoint} --name ours --pid ours={}",
        server.pid()
    );
    let report = json(&flags);
    assert_eq!(
        fields(&report),
        [
            "interrupted",
            "key_bytes",
            "machine",
            "servers",
            "value_bytes"
        ]
    );
    assert_eq!(report["interrupted"], false);
    let ours = &report["servers"][0];
    assert_eq!(
        fields(ours),
        [
            "costs",
            "full_bytes",
            "idle_bytes",
            "is_steady",
            "left_bytes",
            "server"
        ]
    );
    let costs = ours["costs"].as_array().unwrap();
    let things: Vec<_> = costs
        .iter()
        .map(|it| it["thing"].as_str().unwrap())
        .collect();
    assert_eq!(things, RESOURCES);
    let counts: Vec<_> = costs
        .iter()
        .map(|it| it["count"].as_u64().unwrap())
        .collect();
    assert_eq!(counts, [20, 150, 2500, 2500, 200, 200, 3000, 3000]);
    let number = |of: &Value| of.as_i64().unwrap();
    for cost in costs {
        assert_eq!(
            fields(cost),
            [
                "bytes_each",
                "count",
                "grown_bytes",
                "is_steady",
                "thing",
                "title"
            ]
        );
        let each = number(&cost["grown_bytes"]) as f64 / number(&cost["count"]) as f64;
        assert_eq!(number(&cost["bytes_each"]), each.round() as i64);
    }
    let grown: i64 = costs.iter().map(|it| number(&it["grown_bytes"])).sum();
    assert_eq!(
        number(&ours["full_bytes"]) - number(&ours["idle_bytes"]),
        grown
    );
    // 5,000 watchers and 6,000 keys (1.5 MB of data) must use at least this much memory.
    assert!(grown > 1 << 20, "{ours}");
    assert_eq!(dumped("bench/memory/", &endpoint), "");
}

#[test]
fn memory_prints_a_markdown_table_without_disabled_rows() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, data.path(), &[]);
    let (port, pid) = (server.port(), server.pid());
    let output = bench(&format!(
        "memory --keys 0 --watchers 0 --streams 0 --leases 50 --conns 5 --steady 80ms \
         --endpoints 127.0.0.1:{port} --name a --pid a={pid} \
         --compare 127.0.0.1:{port},b --pid b={pid}"
    ));
    assert!(output.status.success(), "{}", text(&output.stderr));
    let table = text(&output.stdout);
    let cells = |line: &str| -> Vec<String> {
        line.split('|').map(|cell| cell.trim().to_owned()).collect()
    };
    let lines: Vec<_> = table.lines().map(cells).collect();
    assert_eq!(lines[0], ["", "object", "count", "a", "b", ""]);
    let titles: Vec<_> = lines[2..8].iter().map(|line| &line[1][..]).collect();
    assert_eq!(
        titles,
        [
            "connection, asked once",
            "lease without keys",
            "lease with one key",
            "total when idle",
            "total with all objects",
            "total after cleanup"
        ]
    );
    let made: Vec<_> = lines[2..8].iter().map(|line| &line[2][..]).collect();
    assert_eq!(made, ["5", "50", "50", "", "", ""]);
}

#[test]
fn invalid_flags_print_an_error_and_exit_with_2() {
    for (flags, part) in [
        ("put --clients 0", "--clients must be from 1"),
        ("put --total 0", "--total must be at least 1"),
        ("put --duration 0s", "--duration must be more than 0"),
        ("put --duration soon", "is not a duration"),
        ("put --total 1 --duration 1s", "cannot be used with"),
        ("put --rate 0", "--rate must be more than 0"),
        ("put --rate nan", "--rate must be more than 0"),
        ("put --threads 0", "--threads must be at least 1"),
        ("put --clients 2 --conns 3", "--conns 3 exceeds the 2"),
        ("put --key-size 8", "--key-size 8 is too small"),
        ("put --key-space 0", "--key-space must be at least 1"),
        (
            "put --key-space 99999999999 --key-size 40",
            "lower --key-space",
        ),
        (
            "put --value-size 67108865",
            "--value-size must be from 0 to 67108864",
        ),
        ("put --max-error-rate 101", "from 0 to 100"),
        ("put --fail-below-rate NaN", "a number above 0"),
        ("put --fail-above-p99 0s", "a duration above 0"),
        ("put --fail-below 1", "--compare"),
        (
            "txn-put --clients 100 --key-space 10",
            "raise --key-space to at least 100",
        ),
        ("txn-put --create-percent 101", "101 is not in 0..=100"),
        ("page --limit 0", "--limit must be at least 1"),
        ("catch-up --revisions 0", "--revisions must be at least 1"),
        ("watch --watchers 0", "--watchers must be from 1"),
        (
            "watch --watchers 5 --streams 6",
            "--streams must be from 1 to 5",
        ),
        ("watch --value-size 23", "--value-size must be at least 24"),
        (
            "watch --distinct --watchers 100 --key-space 10",
            "raise --key-space to at least 100",
        ),
        ("watch --apart", "needs at least two --endpoints"),
        (
            "all --target fdb-per-put",
            "bench all measures only servers",
        ),
        ("mixed --reads-per-write -1", "unexpected argument"),
        ("lease --ttl 0", "--ttl must be at least 1"),
        ("all --only fly", "unknown row fly"),
        (
            "all --only large --target noop",
            "need the address of a server",
        ),
        (
            "all --only large --large-keys 9",
            "--list-keys must be less",
        ),
        ("all --only put-1 --data-dir b=.", "no server in this run"),
        ("kubernetes --nodes 1 --rate 0", "--rate must be from 1"),
        ("kubernetes --nodes 1 --clients 10001", "from 1 to 10000"),
        ("kubernetes --nodes 1 --whole-lists 0", "from 1 to 1000"),
        ("kubernetes --nodes 1 --list-interval 25h", "at most 24h"),
        ("kubernetes --nodes 1 --only pods", "pod-update"),
        (
            "kubernetes --nodes 1 --kubernetes-version 1.39",
            "from 1.30 to 1.38",
        ),
        (
            "kubernetes --nodes 1 --rate 1 --clients 1",
            "cannot be used with",
        ),
        (
            "kubernetes --nodes 1 --whole-lists 1 --duration 1s",
            "cannot be used with",
        ),
        ("kubernetes --nodes 0", "--nodes must be from 1"),
        ("kubernetes --nodes 1 --max-p99 0", "--max-p99 must be more"),
        ("kubernetes --nodes 1 --compare noop", "built-in baseline"),
        ("kubernetes --nodes 1 --data-dir data", "expected NAME=PATH"),
        ("memory", "give exactly one --pid 127.0.0.1:2379=PID"),
        (
            "memory --name a --pid a=1 --compare noop --pid noop=1",
            "noop is a built-in baseline",
        ),
        ("memory --pid b=1", "no server in this run has that name"),
        (
            "memory --name a --pid a=4294967295",
            "--pid a=4294967295: cannot inspect process",
        ),
        ("memory --steady 0s", "--steady must be more than 0"),
        ("memory --conns 10001", "--conns must be from 1 to 10000"),
        ("memory --key-size 20", "--key-size 20 is too small"),
        ("fly", "unrecognized subcommand"),
    ] {
        let output = bench(flags);
        let stderr = text(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{flags}: {stderr}");
        assert!(stderr.contains(part), "{flags}: {stderr}");
    }
}

#[test]
fn unreachable_server_exits_with_3() {
    // Port 9 is the discard service, which normally does not run.
    let output = bench("put --total 1 --endpoints 127.0.0.1:9");
    assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
    assert!(text(&output.stderr).contains("cannot reach http://127.0.0.1:9"));
}

#[test]
fn signal_stops_a_run_and_prints_partial_results() {
    for signal in ["-INT", "-TERM", "-HUP"] {
        let output = interrupted(signal, start_run("--duration 1h"));
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(130), "{signal}: {error}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(report["interrupted"], true);
        assert!(report["operations"].as_u64().unwrap() > 0);
    }
}

#[test]
fn run_stopped_during_warmup_reports_no_target_summary() {
    let output = interrupted("-INT", start_run("--warmup 1h --name a --compare noop,b"));
    assert_eq!(output.status.code(), Some(130));
    let comparison: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(comparison["runs"].as_array().unwrap().len(), 1);
    assert!(comparison["sides"].as_array().unwrap().is_empty());
}

#[test]
fn results_are_printed_when_a_monitored_process_exits() {
    let mut other = Command::new("sleep").arg("1h").spawn().unwrap();
    let run = start_run(&format!("--duration 1h --watch-pid other={}", other.id()));
    other.kill().unwrap();
    other.wait().unwrap();
    let output = interrupted("-INT", run);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{error}");
    assert!(error.contains("is it still running?"), "{error}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(report["operations"].as_u64().unwrap() > 0);
}

#[test]
fn results_are_printed_when_a_compared_server_is_lost() {
    let data = tempfile::tempdir().unwrap();
    let mut server = Server::start(&Program::Kvtool, data.path(), &[]);
    let run = start_run(&format!(
        "--duration 2s --compare 127.0.0.1:{},lost",
        server.port()
    ));
    server.kill();
    let output = run.wait_with_output().unwrap();
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{error}");
    let comparison: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(comparison["sides"][0]["server"], "noop");
}

/// Sends `signal` to a run and returns its output.
fn interrupted(signal: &str, run: Child) -> Output {
    let sent = Command::new("kill")
        .args([signal, &run.id().to_string()])
        .status();
    assert!(sent.unwrap().success());
    run.wait_with_output().unwrap()
}

/// Starts a put benchmark against the no-op server and waits until it is sending requests.
fn start_run(flags: &str) -> Child {
    // The test runner's parent may ignore SIGHUP, which children inherit.
    let child = Command::new("env")
        .args(["--default-signal=HUP", support::KVTOOL])
        .args(["bench", "put", "--target", "noop", "-o", "json"])
        .args(flags.split_whitespace())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // The no-op server is the run's first child. Once it has used more CPU time than its startup
    // takes, the benchmark is running.
    let children = format!("/proc/{0}/task/{0}/children", child.id());
    let busy = || {
        let pid: u32 = std::fs::read_to_string(&children)
            .ok()?
            .split_whitespace()
            .next()?
            .parse()
            .ok()?;
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"));
        let user_ticks = stat.ok()?.split_whitespace().nth(13)?.parse::<u64>().ok()?;
        (user_ticks > 20).then_some(())
    };
    let give_up = Instant::now() + Duration::from_secs(60);
    while busy().is_none() {
        assert!(Instant::now() < give_up, "the run never started");
        std::thread::sleep(Duration::from_millis(20));
    }
    child
}

#[test]
fn keys_are_prefilled_on_kine() {
    for program in crate::support::kine::programs("bench on kine")
        .iter()
        .take(1)
    {
        let directory = tempfile::tempdir().unwrap();
        let kine = crate::support::kine::start(program, directory.path());
        let report = json(&format!(
            "get --prefill --prefix /b/ {SMALL} --endpoints {}",
            kine.endpoint()
        ));
        assert_eq!(report["operations"], 60);
    }
}
