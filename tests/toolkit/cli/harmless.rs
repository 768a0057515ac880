//! Checks that commands do not harm the etcd that they read or measure.

use super::{Keyspace, failed, kvtool, lines, path_in, succeeded};
use crate::support::client::{Client, get};
use crate::support::keyspace::put_request;
use crate::support::server::{Etcd, Program, Server};
use kvtool::pb::authpb::Permission;
use kvtool::pb::etcdserverpb::*;
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread")]
async fn history_is_sized_without_a_watch_unless_snapshots_are_denied() {
    const KEY: &str = "/registry/configmaps/shop/state";
    let Some(etcd) = Etcd::reference("history") else {
        return;
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(etcd)).await;
    keyspace
        .put("/registry/secrets/shop/large", vec![1; 200_000])
        .await;
    for _ in 0..50 {
        keyspace.put(KEY, vec![1; 100_000]).await;
    }
    // This commits the puts, so that etcd's size includes them.
    keyspace.compact(2).await;
    let page = path_in(&keyspace.data, "page.html");
    let objects = keyspace.json(&[
        "inspect-keyspace",
        "--kubernetes",
        "--html",
        &page,
        "-o=json",
    ]);
    let prefixes = keyspace.json(&["inspect-keyspace", "--versions", "--depth=2", "-o=json"]);
    for first in [&objects["resources"][0], &prefixes["groups"][0]] {
        assert_eq!(first["history_bytes"], 49 * (100_000 + KEY.len()));
    }
    assert!(
        std::fs::read_to_string(page)
            .unwrap()
            .contains("4.7 MiB of history")
    );
    keyspace.run(&["check"]);
    let history = keyspace.run(&["dump", "--history", "--keys-only", KEY]);
    assert_eq!(lines(&history).len(), 50);
    let metrics = get(keyspace.server.port(), "/metrics").await;
    assert!(metrics.contains("\netcd_debugging_mvcc_events_total 0\n"));

    let (auth, name) = (&mut keyspace.client.auth, || "reader".to_owned());
    let user = AuthUserAddRequest {
        name: name(),
        password: name(),
        ..Default::default()
    };
    auth.user_add(user).await.unwrap();
    auth.role_add(AuthRoleAddRequest { name: name() })
        .await
        .unwrap();
    let perm = Some(Permission {
        key: "/".into(),
        range_end: "0".into(),
        ..Default::default()
    });
    auth.role_grant_permission(AuthRoleGrantPermissionRequest { name: name(), perm })
        .await
        .unwrap();
    auth.user_grant_role(AuthUserGrantRoleRequest {
        user: name(),
        role: name(),
    })
    .await
    .unwrap();
    keyspace.client.enable_auth().await;
    let (watched, warning) = keyspace.warned(&[
        "dump",
        "--history",
        "--keys-only",
        KEY,
        "--user=reader:reader",
    ]);
    assert_eq!(watched, history);
    assert!(warning.contains("through a watch"), "{warning}");

    // etcd would need minutes of CPU time to split this revision into fragments.
    let fill = "bench put --user=root:secret --prefix=/e/ --key-size=64 --value-size=1 \
                --key-space=40000 --prefill --total=1";
    keyspace.run(&Vec::from_iter(fill.split(' ')));
    let delete = DeleteRangeRequest {
        key: "/e/".into(),
        range_end: "/e0".into(),
        prev_kv: false,
    };
    let delete = keyspace.client.as_root(delete).await;
    keyspace.client.kv.delete_range(delete).await.unwrap();
    keyspace.warned(&[
        "inspect-keyspace",
        "--versions",
        "--prefix=/e/",
        "--user=reader:reader",
    ]);
    let metrics = get(keyspace.server.port(), "/metrics").await;
    let cpu = metrics
        .lines()
        .find_map(|it| it.strip_prefix("process_cpu_seconds_total "));
    assert!(cpu.unwrap().parse::<f64>().unwrap() < 15.0, "{cpu:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn bench_leaves_room_for_other_data() {
    let Some(etcd) = Etcd::reference("bench") else {
        return;
    };
    let data = TempDir::new().unwrap();
    let server = Server::start(
        &Program::Etcd(etcd),
        data.path(),
        &["--quota-backend-bytes=16777216"],
    );
    let bench = |args: &str| {
        let mut command = kvtool(&["bench"]);
        command
            .args(args.split(' '))
            .args(["--endpoints", &server.endpoint()]);
        command
    };
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let mut put = async || {
        client
            .kv
            .put(put_request("other", "x"))
            .await
            .unwrap()
            .into_inner()
    };
    put().await;
    for args in [
        "put --total=100000",
        "kubernetes --nodes=150",
        "get --prefill --pods",
        "all",
    ] {
        let (code, _, error) = failed(bench(args));
        assert!(
            code == 4 && error.contains("--ignore-quota"),
            "{args}: {error}"
        );
    }
    assert_eq!(put().await.header.unwrap().revision, 3);
    // The guard expects the last growth again, so this load must fit twice if it is quick.
    let load = "put --total=50 --value-size=100000 --clients=1";
    succeeded(bench(load));
    succeeded(bench(&format!("{load} --ignore-quota")));
    // The size of this load is not known in advance.
    assert_eq!(
        failed(bench("put --duration=2m --value-size=1000 --clients=2")).0,
        4
    );
    put().await;
    assert_eq!(failed(bench("put --total=20 --value-size=100000")).0, 4);
    bench("put --total=20 --value-size=100000 --ignore-quota")
        .output()
        .unwrap();
    let written = succeeded(kvtool(&[
        "dump",
        "--keys-only",
        "-o=json",
        "other",
        "--endpoints",
        &server.endpoint(),
    ]));
    let written: serde_json::Value = serde_json::from_str(&written).unwrap();
    assert!(written["revision"].as_i64() > written["records"][0]["mod_revision"].as_i64());
}
