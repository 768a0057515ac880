//! Plants faults in real etcd clusters. `kvtool doctor` must name each and nothing else, and the
//! other commands must work or name the cause.

use super::{Keyspace, failed, kvtool, path_in, piped, programs, succeeded};
use crate::support::advice;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Etcd, Server, free_port};
use crate::support::wait::retry;
use crate::support::{needs, skip};
use serde_json::{Value, json};
use std::process::Command;
use tempfile::TempDir;

pub(super) const TEST: &str = "doctor";

/// Returns the report of `doctor`, and checks that the exit code agrees with it.
pub(super) fn report(args: &[&str]) -> Result<Value, String> {
    let mut command = kvtool(&["doctor", "-o=json", "--interval=1s"]);
    let output = command.args(args).output().unwrap();
    let report: Value =
        serde_json::from_slice(&output.stdout).map_err(|_| format!("{output:?}"))?;
    if output.status.code() == Some(3) {
        return Err(report.to_string());
    }
    assert_eq!(
        output.status.code(),
        Some(i32::from(report["findings"] != json!([])))
    );
    Ok(report)
}

/// Waits until `doctor` finds exactly `kinds`, and returns the findings as text.
async fn finds(args: &[&str], kinds: &[&str]) -> String {
    retry(async || {
        let report = report(args)?;
        let found = report["findings"].as_array().unwrap().iter();
        match Vec::from_iter(found.map(|it| it["kind"].as_str().unwrap())) == kinds {
            true => Ok(report["findings"].to_string()),
            false => Err(report.to_string()),
        }
    })
    .await
}

/// Starts members in memory, because the disk of a busy machine would be a finding of its own.
fn start(etcd: &Etcd, count: usize, scheme: &str, flags: &[&str]) -> (RaftCluster, TempDir) {
    let (mut cluster, data) = (
        RaftCluster::new(count, &[]),
        TempDir::new_in("/dev/shm").unwrap(),
    );
    for number in 0..count {
        let mut command = etcd_member(etcd, &cluster, &data, number, scheme);
        command.args(flags);
        cluster.start_as(number, command);
    }
    (cluster, data)
}

pub(super) fn etcd_member(
    etcd: &Etcd,
    cluster: &RaftCluster,
    data: &TempDir,
    number: usize,
    scheme: &str,
) -> Command {
    let (name, peer) = (format!("m{number}"), cluster.peer_url(number));
    let client = cluster.endpoint(number).replace("http", scheme);
    let mut command = Command::new(&etcd.path);
    command.args(["--name", &name, "--data-dir", &path_in(data, &name)]);
    command.args([
        "--listen-client-urls",
        &client,
        "--advertise-client-urls",
        &client,
    ]);
    command.args([
        "--listen-peer-urls",
        peer,
        "--initial-advertise-peer-urls",
        peer,
    ]);
    command.args(["--initial-cluster", &cluster.initial_cluster()]);
    command
}

/// Like [`Etcd::reference`], but also needs memory for the logs, which etcd allocates in advance.
pub(super) fn reference() -> Option<Etcd> {
    if !rustix::fs::statvfs("/dev/shm").is_ok_and(|it| it.f_blocks * it.f_frsize >= 2 << 30) {
        skip(TEST, "/dev/shm is smaller than 2 GiB");
        return None;
    }
    Etcd::reference(TEST)
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_work_or_name_the_cause_without_a_quorum() {
    let Some(etcd) = reference() else { return };
    let (mut cluster, _data) = start(&etcd, 3, "http", &[]);
    let leader = cluster.leader(&[0, 1, 2]).await;
    let (victim, endpoint) = ((leader + 1) % 3, cluster.endpoint(leader));
    let at = ["--endpoints", &endpoint];
    finds(&at, &[]).await;
    cluster.kill(victim);
    cluster.kill((leader + 2) % 3);
    finds(&at, &["no-quorum"]).await;
    assert_eq!(report(&at).unwrap()["space"]["revision"], 1);

    let command = |args: &[&str]| kvtool(&[args, &at, &["--command-timeout=2s"]].concat());
    let (code, _, error) = failed(command(&["dump"]));
    assert!(code == 3 && error.contains("has no quorum"), "{error}");
    let listed = command(&["member", "list"]).output().unwrap();
    assert!(
        String::from_utf8_lossy(&listed.stdout).contains("m2"),
        "{listed:?}"
    );
    assert_eq!(failed(command(&["status", "--wait=200ms"])).0, 3);
    let (_, closed) = std::io::pipe().unwrap();
    let checked = command(&["status", "--check"]).stdout(closed).output();
    assert_eq!(checked.unwrap().status.code(), Some(3));
}

#[tokio::test(flavor = "multi_thread")]
async fn advice_of_a_server_is_passed_on_whole() {
    let mut cluster = RaftCluster::new(3, &["--cluster-size=3", "--unsafe-no-fsync"]);
    cluster.start_all();
    let all = [0, 1, 2].map(|number| cluster.endpoint(number)).join(",");
    succeeded(kvtool(&["status", "--wait=3m", "--endpoints", &all]));
    let at = ["--endpoints", &cluster.endpoint(0)];
    retry(async || {
        let text = report(&at)?.to_string();
        text.contains("m2 warns: --unsafe-no-fsync")
            .then_some(())
            .ok_or(text)
    })
    .await;
    (1..3).for_each(|number| cluster.kill(number));
    for args in [["doctor", "--no-keys"], ["top", "--no-watch"]] {
        retry(async || {
            let output = kvtool(&[args, at].concat()).output().unwrap();
            let text = String::from_utf8(output.stdout).unwrap();
            let is_whole = |line: &str| {
                line.contains("force-new-cluster --online") && line.contains("Step 2 discards")
            };
            text.lines().any(is_whole).then_some(()).ok_or(text)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_quota_is_named_and_does_not_keep_the_alarm() {
    needs("slow build");
    let Some(etcd) = Etcd::at("etcd35".as_ref()) else {
        return skip(TEST, "etcd35 is not installed");
    };
    let http = format!("--listen-client-http-urls=http://127.0.0.1:{}", free_port());
    let (cluster, _data) = start(&etcd, 1, "http", &["--quota-backend-bytes=4194304", &http]);
    let mut client = cluster.client(cluster.leader(&[0]).await).await;
    let at = ["--endpoints", &cluster.endpoint(0)];
    let mut put = async || client.kv.put(put_request("hot", vec![7; 20_000])).await;
    while put().await.is_ok() {}
    let unchecked = retry(async || report(&at)).await["not_checked"].to_string();
    assert!(unchecked.contains("the quota of m0"), "{unchecked}");
    for args in [["compact", "--keep-last=0"], ["defrag", "-o=json"]] {
        let output = kvtool(&[args, at].concat()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    put().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn history_free_pages_and_nospace_are_named() {
    let Some(etcd) = reference() else { return };
    let (cluster, data) = start(&etcd, 1, "http", &["--quota-backend-bytes=8388608"]);
    let mut client = cluster.client(cluster.leader(&[0]).await).await;
    let at = ["--endpoints", &cluster.endpoint(0)];
    let command = |args: &[&str]| kvtool(&[args, &at].concat());
    let mut put = async || client.kv.put(put_request("/a/hot", vec![7; 20_000])).await;
    for _ in 0..150 {
        put().await.unwrap();
    }
    let found = finds(&at, &["history"]).await;
    assert!(
        found.contains("/a/hot") && !found.contains("kvtool compact"),
        "{found}"
    );
    succeeded(command(&["compact", "--revision=151", "--no-wait"]));
    finds(&at, &["fragmentation"]).await;
    while put().await.is_ok() {}
    assert!(finds(&at, &["nospace"]).await.contains("kvtool compact"));

    let (snapshot, dump) = (path_in(&data, "full.db"), path_in(&data, "dump"));
    succeeded(command(&["snapshot", "save", &snapshot]));
    let found = finds(&["--snapshot", &snapshot], &["nospace"]).await;
    assert!(found.contains("defrag <connection flags>"), "{found}");
    std::fs::write(&dump, r#"{"key":"a","value":"b"}"#).unwrap();
    let (_, _, error) = failed(command(&["load", &dump]));
    assert!(error.contains("NOSPACE"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn next_commands_reach_the_examined_cluster() {
    let Some(etcd) = reference() else { return };
    let (cluster, data) = start(&etcd, 1, "http", &["--quota-backend-bytes=8388608"]);
    let mut client = cluster.client(cluster.leader(&[0]).await).await;
    let mut put = async || client.kv.put(put_request("/a/hot", vec![7; 20_000])).await;
    while put().await.is_ok() {}
    let endpoint = cluster.endpoint(0);
    let mut doctor = kvtool(&["doctor", "--interval=1s", "--user=the admin:secret"]);
    doctor.env("KVTOOL_ENDPOINTS", &endpoint);
    let (_, text, warnings) = failed(doctor);
    let next = text.rsplit_once("next: ").expect(&warnings).1.trim();
    let flags = format!(" --endpoints={endpoint} --user='the admin'");
    assert!(next.split(" && ").all(|it| it.ends_with(&flags)), "{next}");

    let mut shell = advice::shell(next, data.path());
    let output = shell.env("KVTOOL_PASSWORD", "secret").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    put().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn advised_compaction_keeps_deleted_keys_in_a_snapshot() {
    let Some(etcd) = reference() else { return };
    let (cluster, data) = start(&etcd, 1, "http", &["--quota-backend-bytes=8388608"]);
    let mut client = cluster.client(cluster.leader(&[0]).await).await;
    let at = ["--endpoints", &cluster.endpoint(0)];
    client
        .kv
        .put(put_request("gone", "precious"))
        .await
        .unwrap();
    succeeded(kvtool(&[&["del", "gone"][..], &at].concat()));
    let mut put = async || client.kv.put(put_request("hot", vec![b'x'; 20_000])).await;
    while put().await.is_ok() {}
    let found: Value = serde_json::from_str(&finds(&at, &["nospace"]).await).unwrap();
    let next = found[0]["command"].as_str().unwrap();

    // No snapshot can be saved in a directory that has been removed.
    let line = format!("mkdir removed; cd removed; rmdir ../removed; {next}");
    failed(advice::shell(&line, data.path()));
    let [first, second] = [(); 2].map(|()| advice::paste(next, data.path()));
    assert!(advice::history(&first).contains("precious"));
    assert!(!advice::history(&second).contains("precious"));
    assert!(found[0]["advice"].to_string().contains("cannot be undone"));
}

#[tokio::test(flavor = "multi_thread")]
async fn expiring_and_foreign_certificates_are_named() {
    let Some(etcd) = reference() else { return };
    let (ca, directories) = (
        CertificateAuthority::new(),
        [(); 3].map(|()| TempDir::new().unwrap()),
    );
    let [server, client, foreign] = &directories;
    ca.write_files(server.path(), ca.issue_for_days("127.0.0.1", 3));
    ca.issue_files(client.path());
    CertificateAuthority::new().issue_files(foreign.path());
    let trusted = path_in(server, "authority.pem");
    let [server, client, foreign] = [server, client, foreign]
        .map(|it| ["certificate.pem", "key.pem"].map(|name| path_in(it, name)));
    let flags = [
        "--cert-file",
        &server[0],
        "--key-file",
        &server[1],
        "--trusted-ca-file",
        &trusted,
    ];
    let (cluster, _data) = start(&etcd, 1, "https", &flags);
    let url = cluster.endpoint(0).replace("http", "https");
    let [client, foreign] = [&client, &foreign].map(|[cert, key]| {
        [
            "--endpoints",
            &url,
            "--cacert",
            &trusted,
            "--cert",
            cert,
            "--key",
            key,
        ]
    });
    assert!(
        finds(&client, &["certificate"])
            .await
            .contains(&format!("{url} has 3.0 days"))
    );
    retry(async || {
        let (code, _, error) = failed(kvtool(&[&["dump"][..], &foreign].concat()));
        (code == 3 && error.contains("--trusted-ca-file"))
            .then_some(())
            .ok_or(error)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sizes_and_writers_are_the_same_in_a_server_and_its_snapshot() {
    const KEY: &str = "/registry/configmaps/shop/state";
    let fields = json!([
        {"manager": "syncer\u{1b}", "time": "2026-02-01T00:00:00Z"},
        {"manager": "helm", "time": "2026-01-01T00:00:00Z"},
    ]);
    let object =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"managedFields": fields}})
            .to_string();
    let size = KEY.len() + object.len();
    for program in programs(TEST) {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("/a/gone", vec![0; 1000]).await;
        keyspace.delete("/a/gone").await;
        for _ in 0..20 {
            keyspace.put(KEY, object.clone()).await;
        }
        let path = path_in(&keyspace.data, "backup.db");
        keyspace.run(&["snapshot", "save", &path]);
        let rows = |name| json!([{"name": name, "live_bytes": size, "history_bytes": 19 * size, "writer": r"syncer\u{1b}"}]);
        let expected = json!({
            "revision": 23, "live_bytes": size, "history_bytes": 19 * size + 1014,
            "resources": rows("configmaps"), "keys": rows(KEY),
        });
        for [flag, source] in [
            ["--endpoints", &keyspace.server.endpoint()],
            ["--snapshot", &path],
        ] {
            assert_eq!(
                retry(async || report(&[flag, source, "--top=1"])).await["space"],
                expected
            );
        }
        let text = succeeded(kvtool(&["doctor", "--snapshot", &path]));
        assert!(
            text.contains(KEY) && text.ends_with("no findings\n"),
            "{text}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn status_waits_for_a_server_that_starts_later() {
    for program in programs("status --wait") {
        let (port, data) = (free_port(), TempDir::new().unwrap());
        let url = format!("http://127.0.0.1:{port}");
        let waiting = piped(kvtool(&["status", "--wait", "--endpoints", &url]));
        assert_eq!(
            failed(kvtool(&[
                "status",
                "--wait=300ms",
                "--cluster",
                "--endpoints",
                &url
            ]))
            .0,
            3
        );
        let _server = Server::spawn(&program, data.path(), port, &[]);
        let output = waiting.wait_with_output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let mut client = Client::connect(&url).await.unwrap();
        client.kv.put(put_request("a", "b")).await.unwrap();
    }
}
