//! Tests that a history is complete behind etcd's gRPC proxy, and on an etcd that reports its
//! progress too early. The same holds for the keys in a directory of etcd.

use super::{Keyspace, failed, kvtool, lines, path_in, piped, programs, succeeded};
use crate::support;
use crate::support::client::{Client, get};
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::wait::block_until;
use kvtool::pb::authpb::{Permission, permission};
use kvtool::pb::etcdserverpb as pb;
use std::path::Path;

pub(super) fn start_proxy(etcd: &Etcd, keyspace: &Keyspace, namespace: &str) -> Server {
    let port = free_port();
    let mut command = support::clean(&etcd.path);
    command.current_dir(keyspace.data.path());
    command.args(["grpc-proxy", "start", "--namespace", namespace]);
    command.args(["--endpoints", &keyspace.server.endpoint()]);
    command.args(["--listen-addr", &format!("127.0.0.1:{port}")]);
    Server::launch(command, ([127, 0, 0, 1], port).into())
}

/// Runs a command that must end and succeed, and returns its output. That must fit into a pipe.
fn run_at(server: &Server, args: &[&str]) -> String {
    let mut child = piped(kvtool(
        &[args, &["--endpoints", &server.endpoint()]].concat(),
    ));
    block_until("the command ends", || child.try_wait().unwrap().is_some());
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{args:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the values in the history of a key. A deletion has an empty one.
fn values(server: &Server, args: &[&str]) -> Vec<String> {
    let records = lines(&run_at(server, &[&["dump", "--history"], args].concat()));
    let values = records.iter().map(|record| record["value"].as_str());
    Vec::from_iter(values.map(|value| value.unwrap_or_default().to_owned()))
}

#[tokio::test(flavor = "multi_thread")]
async fn history_behind_a_proxy_ends_and_is_complete() {
    let Some(etcd) = Etcd::reference("history behind a proxy") else {
        return;
    };
    for program in programs("history behind a proxy") {
        let mut keyspace = Keyspace::new(&program).await;
        // With a namespace, the history is read through a watch.
        let proxy = start_proxy(&etcd, &keyspace, "/team");
        assert_eq!(run_at(&proxy, &["dump", "--history"]), "");

        // etcd sends 1,000 revisions at a time.
        for number in 0..1100 {
            keyspace.put("/team/busy/key", number.to_string()).await;
        }
        let red = keyspace.put("/team/app/color", "red").await;
        keyspace.put("/team/app/color", "green").await;
        keyspace.delete("/team/app/color").await;
        keyspace.put("/team/other", "").await;

        assert_eq!(values(&proxy, &["/app/color"]), ["red", "green", ""]);
        let inspected = run_at(&proxy, &["inspect-keyspace", "--versions", "-ojson"]);
        let inspected: serde_json::Value = serde_json::from_str(&inspected).unwrap();
        assert_eq!(inspected["total"]["versions"], 1104);

        keyspace.compact(red).await;
        assert_eq!(values(&proxy, &["/app/color"]), ["red", "green", ""]);
        assert_eq!(values(&proxy, &["/busy/key"]), ["1099"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn history_without_progress_reports_needs_no_request_for_each_revision() {
    const LATER_WRITES: u64 = 100;
    let Some(etcd) = Etcd::reference("requests for a history") else {
        return;
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(etcd.clone())).await;
    keyspace.put("/app/color", "red").await;
    for _ in 0..LATER_WRITES {
        keyspace.put("/other", "").await;
    }

    let proxy = start_proxy(&etcd, &keyspace, "");
    assert_eq!(values(&proxy, &["/app/color"]), ["red"]);
    let metrics = get(keyspace.server.port(), "/metrics").await;
    let (_, rest) = metrics.split_once("\netcd_mvcc_range_total ").unwrap();
    let reads: u64 = rest.lines().next().unwrap().parse().unwrap();
    assert!(reads < LATER_WRITES, "{reads}");
}

#[tokio::test(flavor = "multi_thread")]
async fn history_behind_a_proxy_is_that_of_its_namespace() {
    let Some(etcd) = Etcd::reference("history in a namespace") else {
        return;
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(etcd.clone())).await;
    // The history of a database of this size is read from a snapshot.
    for number in 0..6 {
        keyspace
            .put(&format!("/bulk/{number}"), vec![b'v'; 1 << 20])
            .await;
    }
    keyspace.put("/app/color", "theirs").await;
    keyspace.put("/team/app/color", "ours").await;
    keyspace.put("/app/color", "still theirs").await;
    keyspace.compact(2).await;

    let team = start_proxy(&etcd, &keyspace, "/team");
    assert_eq!(values(&team, &["/app/color"]), ["ours"]);
    let doctor = kvtool(&["doctor", "--endpoints", &team.endpoint()]).output();
    let report = String::from_utf8(doctor.unwrap().stdout).unwrap();
    assert!(!report.contains("/bulk/"), "{report}");

    let plain = start_proxy(&etcd, &keyspace, "");
    assert_eq!(values(&plain, &["/app/color"]), ["theirs", "still theirs"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn copy_through_a_proxy_is_refused_if_it_has_a_namespace() {
    let Some(etcd) = Etcd::reference("copies of a namespace") else {
        return;
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(etcd.clone())).await;
    keyspace.put("/app/color", "theirs").await;
    keyspace.put("/team/app/color", "ours").await;
    let file = path_in(&keyspace.data, "saved.db");
    let directory = path_in(&keyspace.data, "copy");

    let team = start_proxy(&etcd, &keyspace, "/team");
    let url = team.endpoint();
    for args in [
        &["snapshot", "save", &file, "--endpoints", &url][..],
        &["migrate", "--endpoints", &url, "--data-dir", &directory],
    ] {
        let (_, _, error) = failed(kvtool(args));
        assert!(error.contains("connect to a member"), "{args:?}: {error}");
    }
    assert!(!Path::new(&file).exists());

    let plain = start_proxy(&etcd, &keyspace, "");
    run_at(&plain, &["snapshot", "save", &file]);
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_etcd_is_copied_through_a_proxy_unless_that_hides_its_history() {
    let Some(etcd) = Etcd::reference("copies of an empty etcd") else {
        return;
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(etcd.clone())).await;
    let [new, emptied, hidden] =
        ["new", "emptied", "hidden"].map(|name| path_in(&keyspace.data, name));
    let plain = start_proxy(&etcd, &keyspace, "");
    run_at(&plain, &["snapshot", "save", &new]);

    keyspace.put("/app/color", "theirs").await;
    keyspace.delete("/app/color").await;
    run_at(&plain, &["snapshot", "save", &emptied]);

    let team = start_proxy(&etcd, &keyspace, "/team");
    let (_, _, error) = failed(kvtool(&[
        "snapshot",
        "save",
        &hidden,
        "--endpoints",
        &team.endpoint(),
    ]));
    assert!(error.contains("connect to a member"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn user_without_the_root_role_gets_the_history_of_a_deleted_key() {
    let names = ["etcd359", "etcd34", "etcd"].into_iter();
    let older = names.filter_map(|name| Etcd::at(Path::new(name)));
    for program in older.map(Program::Etcd).chain(programs("a user's history")) {
        let mut keyspace = Keyspace::new(&program).await;
        // An old etcd needs longer to read this history than to report its progress.
        if matches!(&program, Program::Etcd(etcd) if etcd.version < (3, 6)) {
            let record = |number| format!("{{\"key\":\"/other/{number}\",\"value\":\"v\"}}\n");
            let dump = path_in(&keyspace.data, "dump");
            std::fs::write(&dump, String::from_iter((0..150_000).map(record))).unwrap();
            keyspace.run(&["load", &dump]);
        }
        keyspace.put("/app/color", "red").await;
        keyspace.delete("/app/color").await;
        keyspace.put("/other/last", "").await;
        enable_auth_with_reader(&mut keyspace.client).await;

        for _ in 0..5 {
            let read = values(&keyspace.server, &["/app/color", "--user=reader:secret"]);
            assert_eq!(read, ["red", ""], "{program:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn directory_of_etcd_is_refused_while_its_log_has_newer_writes() {
    let Some(etcd) = Etcd::reference("writes that are only in the WAL") else {
        return;
    };
    let program = Program::Etcd(etcd);
    let mut keyspace = Keyspace::new(&program).await;
    keyspace.put("a", "old").await;
    keyspace.server.terminate();

    // The old database beside the new WAL is what a crash before etcd's next commit leaves.
    let directory = keyspace.data.path();
    let database = directory.join("member/snap/db");
    let old = std::fs::read(&database).unwrap();
    let mut server = Server::start(&program, directory, &[]);
    run_at(&server, &["put", "a", "new"]);
    server.terminate();
    let of_directory = ["dump", "--data-dir", directory.to_str().unwrap()];
    assert!(succeeded(kvtool(&of_directory)).contains("new"));
    std::fs::write(&database, old).unwrap();

    let (code, output, error) = failed(kvtool(&of_directory));
    assert_eq!((code, output.as_str()), (2, ""), "{error}");
    assert!(error.contains("--snapshot"), "{error}");
    let of_file = kvtool(&["dump", "--snapshot", database.to_str().unwrap()]).output();
    assert!(String::from_utf8_lossy(&of_file.unwrap().stdout).contains("old"));
}

/// Adds a user who may read `/app/`.
pub(super) async fn enable_auth_with_reader(client: &mut Client) {
    let name = || "reader".to_owned();
    let user = pb::AuthUserAddRequest {
        name: name(),
        password: "secret".to_owned(),
        ..Default::default()
    };
    client.auth.user_add(user).await.unwrap();

    let role = pb::AuthRoleAddRequest { name: name() };
    client.auth.role_add(role).await.unwrap();
    let permission = pb::AuthRoleGrantPermissionRequest {
        name: name(),
        perm: Some(Permission {
            perm_type: permission::Type::Read.into(),
            key: "/app/".into(),
            range_end: "/app0".into(),
        }),
    };
    client.auth.role_grant_permission(permission).await.unwrap();

    let grant = pb::AuthUserGrantRoleRequest {
        user: name(),
        role: name(),
    };
    client.auth.user_grant_role(grant).await.unwrap();
    client.enable_auth().await;
}
