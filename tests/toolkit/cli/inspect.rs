//! Tests of `kvtool inspect-keyspace`: key statistics, growth and raw storage usage.

use super::{Keyspace, command, failed, piped, programs, succeeded};
use crate::support::keyspace::put_request;
use crate::support::{cluster::Cluster, server::Program};
use kvtool::pb::etcdserverpb::DeleteRangeRequest;
use kvtool::server::EmbeddedServer;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt, copy},
    net::{TcpListener, TcpStream},
};

#[tokio::test(flavor = "multi_thread")]
async fn inspect_counts_keys_bytes_and_kept_versions() {
    for program in programs("inspect") {
        let mut keyspace = Keyspace::new(&program).await;
        for n in 0..4 {
            keyspace.put("/r/pods/a", vec![b'x'; n]).await;
        }
        keyspace.put("/r/pods/b", "12345").await;
        keyspace.put("/r/nodes/c", "1").await;
        keyspace.put("/r/gone/d", "1").await;
        let request = DeleteRangeRequest {
            key: "/r/gone/d".into(),
            ..Default::default()
        };
        keyspace.client.kv.delete_range(request).await.unwrap();
        let inspect = |args: &[&str]| {
            let base = [
                "inspect-keyspace",
                "--prefix",
                "/r/",
                "--versions",
                "-o",
                "json",
            ];
            keyspace.json(&[&base, args].concat())
        };
        let report = inspect(&["--sort", "prefix", "--top", "1"]);
        assert_eq!(report["revision"], 9);
        let versions = |report: &Value| {
            let group = |group: &Value| {
                let number = |field: &str| group[field].as_u64().unwrap();
                (
                    group["prefix"].as_str().unwrap().to_owned(),
                    number("keys"),
                    number("versions"),
                )
            };
            report["groups"]
                .as_array()
                .unwrap()
                .iter()
                .map(group)
                .collect::<Vec<_>>()
        };
        let expected = [("/r/gone/", 0, 2), ("/r/nodes/", 1, 1), ("/r/pods/", 2, 5)];
        assert_eq!(
            versions(&report),
            expected.map(|(p, k, v)| (p.to_owned(), k, v))
        );
        assert_eq!(
            report["groups"][2],
            json!({"prefix": "/r/pods/", "keys": 2, "key_bytes": 18, "value_bytes": 8,
                   "writes": 5, "leased_keys": 0, "versions": 5, "history_bytes": 30})
        );
        assert_eq!(report["total"]["keys"], 3);
        assert_eq!(
            report["largest"],
            json!([{"key": "/r/pods/b", "bytes": 14}])
        );

        succeeded(keyspace.command(&["compact", "--revision", "4"]));
        let report = inspect(&["--sort", "prefix"]);
        assert_eq!(report["history_from"], 4);
        let expected = [("/r/gone/", 0, 2), ("/r/nodes/", 1, 1), ("/r/pods/", 2, 3)];
        assert_eq!(
            versions(&report),
            expected.map(|(p, k, v)| (p.to_owned(), k, v))
        );

        let report = inspect(&["--groups", "1"]);
        assert_eq!(
            (&report["groups"][0]["prefix"], &report["other"]["keys"]),
            (&json!("/r/pods/"), &json!(1))
        );
        let table = keyspace.run(&["inspect-keyspace", "--depth", "2"]);
        assert!(table.starts_with("PREFIX"), "{table}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn inspect_growth_counts_concurrent_writes() {
    for program in programs("growth") {
        let mut keyspace = Keyspace::new(&program).await;
        let args = ["inspect-keyspace", "--growth", "1s", "-o", "json"];
        let mut inspect = piped(keyspace.command(&args));
        let mut puts = 0;
        while inspect.try_wait().unwrap().is_none() {
            keyspace.put(&format!("/g/{puts}"), "12345").await;
            puts += 1;
        }
        let output = inspect.wait_with_output().unwrap();
        assert!(output.status.success());
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let growth = &report["total"]["growth"];
        let seen = growth["puts"].as_i64().unwrap();
        assert!(0 < seen && seen <= puts, "{report}");
        assert_eq!(growth["keys"], seen);
        assert_eq!(growth["bytes"], growth["written_bytes"]);
        assert_eq!(report["seconds_watched"], 1.0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn inspect_fails_over_when_its_endpoint_is_lost() {
    const VALUE_BYTES: usize = 32 << 10;
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", vec![b'x'; VALUE_BYTES]).await;
    let (port, second) = (keyspace.server.port(), keyspace.server.endpoint());
    // Lose the endpoint after the key scan, and then in the middle of the only value.
    let cases = [
        (u64::MAX, &["--versions", "--growth=1ms"][..], json!(1)),
        (VALUE_BYTES as u64 / 2, &[], Value::Null),
    ];
    for (response_bytes, flags, versions) in cases {
        let lost = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let first = lost.local_addr().unwrap();
        tokio::spawn(async move {
            // Proxy only the connection that scans the keys, and close all later ones.
            let (mut near, _) = lost.accept().await.unwrap();
            let mut far = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
            tokio::spawn(async move {
                let (mut requests, mut client) = near.split();
                let (responses, mut server) = far.split();
                let mut responses = responses.take(response_bytes);
                tokio::select! {
                    _ = copy(&mut requests, &mut server) => {}
                    _ = copy(&mut responses, &mut client) => {}
                }
            });
            while lost.accept().await.is_ok() {}
        });
        let endpoints = format!("--endpoints={first},{second}");
        let args = ["inspect-keyspace", "--output=json", &endpoints];
        let inspect = command("kvtool", &[&args[..], flags].concat()).output();
        let output = inspect.unwrap();
        assert!(output.status.success(), "{output:?}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(report["total"]["keys"], 1);
        assert_eq!(report["total"]["versions"], versions);
        // With `--growth`, the report shows zero puts.
        let puts = versions.as_u64().map(|_| 0);
        assert_eq!(report["total"]["growth"]["puts"], json!(puts));
        assert_eq!(report["endpoint"], second);
    }
}

/// Returns each instance that `--raw` lists, with its key counts in the subspaces `c` and `h`.
fn raw(args: &[&str]) -> Vec<(String, u64, u64)> {
    let base = ["inspect-keyspace", "--raw", "-o", "json"];
    let report: Value =
        serde_json::from_str(&succeeded(command("kvtool", &[&base, args].concat()))).unwrap();
    let instance = |instance: &Value| {
        let subspaces = instance["subspaces"].as_array().unwrap();
        let letters: String = subspaces
            .iter()
            .map(|it| it["letter"].as_str().unwrap())
            .collect();
        assert_eq!(letters, "mchkbldawsun");
        let bytes = subspaces.iter().map(|it| it["bytes"].as_u64().unwrap());
        assert_eq!(instance["total_bytes"], bytes.sum::<u64>());
        let name = instance["instance"].as_str().unwrap().to_owned();
        let keys = |index: usize| subspaces[index]["keys"].as_u64().unwrap();
        (name, keys(1), keys(2))
    };
    report["instances"]
        .as_array()
        .unwrap()
        .iter()
        .map(instance)
        .collect()
}

/// Serves an instance in this process, and writes one key twice and another once.
async fn write_instance(store: &[&str], name: &str) -> EmbeddedServer {
    let server = EmbeddedServer::with_flags([store, &["--instance", name]].concat()).unwrap();
    let mut kv = server.client().await.unwrap().kv;
    for key in ["a", "a", "b"] {
        kv.put(put_request(key, "1")).await.unwrap();
    }
    server
}

#[tokio::test(flavor = "multi_thread")]
async fn raw_shows_a_directory_that_no_server_has_open() {
    let data = TempDir::new().unwrap();
    let path = data.path().join("store");
    let directory = path.to_str().unwrap();
    let (code, _, error) = failed(command(
        "kvtool",
        &["inspect-keyspace", "--raw", "--data-dir", directory],
    ));
    assert_eq!(code, 1);
    assert!(error.contains("does not contain a kvtool store"), "{error}");
    assert!(!path.exists());

    let store = ["--store", "local", "--data-dir", directory];
    drop(write_instance(&store, "one").await);
    let server = write_instance(&store, "two").await;
    let (_, _, error) = failed(command(
        "kvtool",
        &["inspect-keyspace", "--raw", "--data-dir", directory],
    ));
    assert!(error.contains("another kvtool process is using"), "{error}");
    drop(server);

    let all = [("one".to_owned(), 2, 3), ("two".to_owned(), 2, 3)];
    assert_eq!(raw(&["--data-dir", directory]), all);
    assert_eq!(raw(&["--data-dir", directory, "--all-instances"]), all);
    assert_eq!(
        raw(&["--data-dir", directory, "--instance", "two"]),
        all[1..]
    );
    let missing = [
        "inspect-keyspace",
        "--raw",
        "--data-dir",
        directory,
        "--instance",
        "three",
    ];
    let (_, _, error) = failed(command("kvtool", &missing));
    assert!(error.contains("no instance three"), "{error}");
    assert_eq!(
        raw(&["--data-dir", directory]),
        all,
        "inspecting must not create an instance"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn raw_shows_the_instances_of_a_cluster() {
    let Some(cluster) = Cluster::own("raw inspection of FoundationDB") else {
        return;
    };
    let file = cluster.file();
    let file = file.to_str().unwrap();
    let args = ["--store", "fdb", "--fdb-cluster-file", file];
    assert_eq!(raw(&args), []);
    drop(write_instance(&args, "one").await);
    assert_eq!(raw(&args), [("one".to_owned(), 2, 3)]);
    let missing = ["inspect-keyspace", "--raw", "--instance", "two"];
    let (_, _, error) = failed(command("kvtool", &[&missing[..], &args].concat()));
    assert!(error.contains("no instance two"), "{error}");
    assert_eq!(
        raw(&args).len(),
        1,
        "inspecting must not create an instance"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_are_ranked_before_they_are_cut() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for prefix in 'a'..='k' {
        keyspace.put(&format!("/{prefix}/big"), vec![0; 5000]).await;
    }
    for number in 0..20 {
        keyspace.put("/hot/state", vec![0; 1000]).await;
        keyspace.put(&format!("/many/{}", number % 10), "").await;
    }
    keyspace.put("/hot/state", "").await;
    keyspace.put("/zone/deleted", vec![0; 50_000]).await;
    keyspace.delete("/zone/deleted").await;

    for (flags, expected) in [
        (&["--versions"][..], "/zone/"),
        (&["--sort=versions"], "/hot/"),
        (&["--sort=writes"], "/hot/"),
        (&["--sort=keys"], "/many/"),
        (&["--sort=prefix"], "/a/"),
    ] {
        let args = ["inspect-keyspace", "--groups=2", "-ojson"];
        let report = keyspace.json(&[&args, flags].concat());
        assert_eq!(report["groups"][0]["prefix"], expected, "{flags:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_finds_the_largest_prefix_after_many_small_ones() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let records = (0..10_010).map(|number| json!({"key": format!("/a{number}/k"), "value": ""}));
    let dump = keyspace.data.path().join("dump");
    std::fs::write(
        &dump,
        String::from_iter(records.map(|record| format!("{record}\n"))),
    )
    .unwrap();
    keyspace.run(&["load", dump.to_str().unwrap()]);
    for _ in 0..2 {
        keyspace.put("/large/k", vec![0; 1000]).await;
    }

    // A busy machine may cause findings, and so any exit code.
    let output = keyspace.command(&["doctor", "-ojson"]).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let largest = &report["space"]["resources"][0];
    assert_eq!(largest["name"], "/large/");
    assert_eq!(largest["live_bytes"], 1008);
    assert_eq!(largest["history_bytes"], 1008);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_report_on_a_selection_without_keys_fails() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("/app/a", "1").await;
    for (args, cause) in [
        (
            &["diff", "@2", "--prefix=/none"][..],
            "neither side has a key",
        ),
        (&["inspect-keyspace", "--kubernetes"], "--etcd-prefix"),
    ] {
        let (code, _, error) = keyspace.fail(args);
        assert!(code == 2 && error.contains(cause), "{args:?}: {error}");
    }
}
