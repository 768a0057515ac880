//! Tests of `kvtool dump`: output formats, and consistency under concurrent changes.

use super::{Keyspace, LARGE_VALUE_BYTES, MANY_KEYS, keys, lines, piped, programs};
use crate::support::keyspace::leased_put;
use crate::support::server::{Program, Server};
use kvtool::pb::etcdserverpb::LeaseGrantRequest;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read};

#[tokio::test(flavor = "multi_thread")]
async fn dump_prints_the_same_records_in_every_format() {
    for program in programs("dump formats") {
        let mut keyspace = Keyspace::new(&program).await;
        let request = LeaseGrantRequest {
            ttl: 600,
            id: 0x694d,
        };
        keyspace.client.lease.lease_grant(request).await.unwrap();
        keyspace.put("/a/1", "old").await;
        keyspace.put("/a/1", "text").await;
        let request = leased_put("/a/2", vec![0xff, 0], 0x694d);
        keyspace.client.kv.put(request).await.unwrap();
        keyspace.put("/b", "").await;
        let records = json!([
            {"key": "/a/1", "value": "text", "create_revision": 2, "mod_revision": 3, "version": 2},
            {"key": "/a/2", "value_base64": "/wA=", "create_revision": 4, "mod_revision": 4,
             "version": 1, "lease": "694d", "lease_ttl": 600},
            {"key": "/b", "value": "", "create_revision": 5, "mod_revision": 5, "version": 1},
        ]);
        assert_eq!(Value::from(lines(&keyspace.run(&["dump"]))), records);
        let document = json!({"revision": 5, "records": records});
        assert_eq!(keyspace.json(&["dump", "-o", "json"]), document);
        let yaml = keyspace.run(&["dump", "--format", "yaml"]);
        assert_eq!(serde_yaml::from_str::<Value>(&yaml).unwrap(), document);
        assert_eq!(keyspace.run(&["dump", "-o", "table"]).lines().count(), 4);

        assert_eq!(
            keys(&keyspace.run(&["dump", "--prefix", "/a"])),
            ["/a/1", "/a/2"]
        );
        assert_eq!(
            keys(&keyspace.run(&["dump", "--from", "/a/2"])),
            ["/a/2", "/b"]
        );
        assert_eq!(keys(&keyspace.run(&["dump", "--to", "/a/2"])), ["/a/1"]);
        assert_eq!(
            keys(&keyspace.run(&["dump", "--limit", "2"])),
            ["/a/1", "/a/2"]
        );
        let old = lines(&keyspace.run(&["dump", "--rev", "2", "--encoding", "hex"]));
        assert_eq!(old[0]["key_hex"], "2f612f31");
        assert_eq!(old[0]["value_hex"], "6f6c64");
        let names = lines(&keyspace.run(&["dump", "--keys-only"]));
        assert!(
            names.iter().all(|record| record.get("value").is_none()),
            "{names:?}"
        );
        let table = keyspace.run(&["dump", "--keys-only", "-o", "table"]);
        let columns = Vec::from_iter(table.split_whitespace().take(3));
        assert_eq!(columns, ["MODIFIED", "VERSION", "KEY"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_dump_is_a_valid_document() {
    for program in programs("dump of nothing") {
        let keyspace = Keyspace::new(&program).await;
        assert_eq!(keyspace.run(&["dump"]), "");
        let empty = json!({"revision": 1, "records": []});
        assert_eq!(keyspace.json(&["dump", "-o", "json"]), empty);
        let yaml = keyspace.run(&["dump", "-o", "yaml"]);
        assert_eq!(serde_yaml::from_str::<Value>(&yaml).unwrap(), empty);
    }
}

/// Overwrites every key during a dump, which must still show a single revision.
#[tokio::test(flavor = "multi_thread")]
async fn dump_shows_one_revision_despite_concurrent_writes() {
    for program in programs("pinned dump") {
        let mut keyspace = Keyspace::new(&program).await;
        for n in 0..MANY_KEYS {
            keyspace
                .put(&format!("{n:03}"), vec![b'o'; LARGE_VALUE_BYTES])
                .await;
        }
        let mut dump = piped(keyspace.command(&["dump", "--page-size", "3"]));
        let mut out = BufReader::new(dump.stdout.take().unwrap());
        let mut text = String::new();
        out.read_line(&mut text).unwrap();
        for n in 0..MANY_KEYS {
            keyspace.put(&format!("{n:03}"), "new").await;
        }
        out.read_to_string(&mut text).unwrap();
        assert!(dump.wait().unwrap().success());
        let records = lines(&text);
        assert_eq!(records.len(), MANY_KEYS);
        for record in records {
            assert_eq!(record["value"].as_str().unwrap().len(), LARGE_VALUE_BYTES);
            assert_eq!(record["version"], 1);
        }
    }
}

/// A server may or may not retain the revision being dumped. The exit code must reflect that.
#[tokio::test(flavor = "multi_thread")]
async fn dump_of_a_compacted_revision_completes_or_fails() {
    for program in programs("dump and compaction") {
        let mut keyspace = Keyspace::new(&program).await;
        for n in 0..MANY_KEYS {
            let value = vec![b'o'; LARGE_VALUE_BYTES];
            keyspace.put(&format!("{n:03}"), value).await;
        }
        let mut dump = piped(keyspace.command(&["dump"]));
        let mut out = BufReader::new(dump.stdout.take().unwrap());
        let mut text = String::new();
        out.read_line(&mut text).unwrap();
        let revision = keyspace.put("other", "1").await;
        keyspace.compact(revision).await;
        out.read_to_string(&mut text).unwrap();
        let output = dump.wait_with_output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        match output.status.code() {
            Some(0) => assert_eq!(keys(&text).len(), MANY_KEYS),
            code => {
                assert_eq!(code, Some(4), "{error}");
                assert!(error.contains("incomplete: stopped after"), "{error}");
                assert!(error.contains("has been compacted"), "{error}");
            }
        }
    }
}

/// Restarts the server during a dump, which must resume at the same key and revision.
#[tokio::test(flavor = "multi_thread")]
async fn a_dump_survives_a_restart_of_the_server() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for n in 0..MANY_KEYS {
        let value = vec![b'o'; LARGE_VALUE_BYTES];
        keyspace.put(&format!("{n:03}"), value).await;
    }
    let mut dump = piped(keyspace.command(&["dump"]));
    let mut out = BufReader::new(dump.stdout.take().unwrap());
    let mut text = String::new();
    out.read_line(&mut text).unwrap();
    keyspace.server.kill();
    let (data, port) = (keyspace.data.path(), keyspace.server.port());
    keyspace.server = Server::start_at(&Program::Kvtool, data, port, &[]);
    out.read_to_string(&mut text).unwrap();
    let output = dump.wait_with_output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{error}");
    assert!(error.contains("the connection broke"), "{error}");
    let names: Vec<String> = (0..MANY_KEYS).map(|n| format!("{n:03}")).collect();
    assert_eq!(keys(&text), names);
}

#[tokio::test(flavor = "multi_thread")]
async fn closed_stdout_is_not_an_error() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for n in 0..MANY_KEYS {
        keyspace
            .put(&format!("{n:03}"), vec![b'v'; LARGE_VALUE_BYTES / 10])
            .await;
    }
    for format in ["jsonl", "json", "yaml"] {
        let mut dump = piped(keyspace.command(&["dump", "-o", format]));
        let mut first = [0];
        dump.stdout.take().unwrap().read_exact(&mut first).unwrap();
        let output = dump.wait_with_output().unwrap();
        assert_eq!(output.status.code(), Some(0), "{format}");
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{format}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_prefix_may_be_given_as_to_get_and_may_be_any_bytes() {
    use crate::support::keyspace::put;
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    let keyspace = Keyspace::new(&crate::support::server::Program::Kvtool).await;
    for key in [&b"/app/a"[..], b"/app/b", b"/other", b"\xffa"] {
        put(&keyspace.client, key, "v").await;
    }

    let dump = keyspace.run(&["dump", "/app/", "--prefix"]);
    assert_eq!(keys(&dump), ["/app/a", "/app/b"]);
    // An unset shell variable must not select all keys.
    assert_eq!(keyspace.fail(&["dump", "--prefix"]).0, 2);
    assert_eq!(keyspace.fail(&["dump", "a", "--prefix", "b"]).0, 2);

    for selection in [&b"--prefix=\xff"[..], b"--from=\xff", b"\xffa"] {
        let mut dump = keyspace.command(&["dump", "--encoding=hex"]);
        dump.arg(OsStr::from_bytes(selection));
        let record: serde_json::Value = serde_json::from_str(&super::succeeded(dump)).unwrap();
        assert_eq!(record["key_hex"], "ff61");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_namespace_is_found_under_every_prefix_of_its_cluster() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let expected = [
        "/kubernetes.io/example.com/carts/shop/a",
        "/kubernetes.io/namespaces/shop",
        "/kubernetes.io/services/specs/shop/web",
        "/openshift.io/routes/shop/web",
    ];
    let others = [
        "/app/config/shop/color",
        "/kubernetes.io/configmaps/namespaces/shop",
        "/kubernetes.io/example.com/shop/of-the-cluster",
        "/openshift.io/routes/other/shop",
    ];
    for key in expected.into_iter().chain(others) {
        keyspace.put(key, "").await;
    }

    let of_cluster = ["dump", "--namespace=shop", "--etcd-prefix=/kubernetes.io"];
    assert_eq!(keys(&keyspace.run(&of_cluster[..2])), expected);
    assert_eq!(keys(&keyspace.run(&of_cluster)), expected);
    let (code, _, error) = keyspace.fail(&["dump", "--namespace=shopp"]);
    assert!(code == 4 && error.contains("names are shop"), "{error}");
    let (code, _, error) = keyspace.fail(&["dump", "--namespace=shop", "--etcd-prefix=/k8s"]);
    assert!(code == 4 && error.contains(" /kubernetes.io"), "{error}");

    // Only the user knows which of two clusters is meant.
    keyspace.put("/second/namespaces/shop", "").await;
    let (code, _, error) = keyspace.fail(&of_cluster[..2]);
    assert!(code == 2 && error.contains(" /second"), "{error}");
    assert_eq!(keys(&keyspace.run(&of_cluster)), expected);

    // The key of an unknown kind does not show that it is one of Kubernetes.
    keyspace.put("/second/namespaces/new", "").await;
    keyspace.put("/second/novelties/new/a", "").await;
    assert_eq!(keyspace.fail(&["dump", "--namespace=new"]).0, 2);
    let dump = keyspace.run(&["dump", "--namespace=new", "--etcd-prefix=/second"]);
    assert_eq!(keys(&dump).len(), 2);
}
