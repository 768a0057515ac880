//! Tests `--cache-dir`: its usage errors, and a server on FoundationDB whose cache is filled,
//! corrupted and shared by mistake.
#![allow(clippy::unwrap_used)]

use crate::server::metrics::Page;
use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::server::{Server, free_port};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::RangeRequest;
use std::fs::File;
use std::net::SocketAddr;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// The size of a value with two chunks, and of those chunks in the cache.
const VALUE_BYTES: usize = 100_000;
const STORED_BYTES: f64 = (26 * 4096) as f64;

fn serve(arguments: &[&str]) -> Command {
    let mut command = support::kvtool();
    command.arg("serve").args(arguments);
    command
}

/// Returns the exit code and the error message of a server that must not start.
fn refusal(mut command: Command) -> (Option<i32>, String) {
    let output = command.output().unwrap();
    let message = String::from_utf8_lossy(&output.stderr).into_owned();
    (output.status.code(), message)
}

#[test]
fn invalid_settings_are_usage_errors() {
    for (arguments, expected) in [
        (
            &["--cache-dir=d"][..],
            "--cache-dir d: requires --store fdb",
        ),
        (&["--cache-dir=d", "--store=local"], "local is not remote"),
        (
            &["--store=fdb", "--cache-dir-bytes=1GiB"],
            "requires --cache-dir",
        ),
        (
            &["--store=fdb", "--cache-dir=d", "--cache-dir-bytes=1MiB"],
            "must be 128MiB or more",
        ),
    ] {
        let (code, message) = refusal(serve(&[arguments, &["--print-config"]].concat()));
        assert_eq!(code, Some(2), "{message}");
        assert!(message.contains(expected), "{message}");
    }
}

#[cfg(feature = "foundationdb")]
#[test]
fn failed_start_gives_the_loaders_reason_and_leaves_no_cache_file() {
    let directory = tempfile::tempdir().unwrap();
    let [cache, library] = ["cache", "damaged.so"].map(|name| directory.path().join(name));
    std::fs::write(&library, [b'0'; 200]).unwrap();
    let mut command = serve(&[
        "--endpoint=fdb://t:t@127.0.0.1:1",
        "--cache-dir-bytes=128MiB",
    ]);
    command.arg("--listen-client-urls=http://127.0.0.1:0");
    command.arg("--cache-dir").arg(&cache);
    let output = command.arg("--fdb-client-library").arg(library).output();
    let message = String::from_utf8(output.unwrap().stderr).unwrap();
    assert!(message.contains("invalid ELF header"), "{message}");
    assert_eq!(std::fs::read_dir(cache).unwrap().count(), 0);
}

/// Returns the command of a server without a key cache, so that every read reaches the store.
fn serve_on(cluster: &Cluster, directory: &Path) -> (Command, SocketAddr) {
    let address = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let mut command = serve(&["--store=fdb", "--instance=disk-cache", "--cache-bytes=0"]);
    command.arg(format!("--listen-client-urls=http://{address}"));
    command.arg("--fdb-cluster-file").arg(cluster.file());
    command.arg("--cache-dir").arg(directory);
    command.env("KVTOOL_CACHE_DIR_BYTES", "128MiB");
    (command, address)
}

/// Waits until the server has cached the value `times` times.
async fn wait_written(address: SocketAddr, times: f64) {
    let begin = Instant::now();
    let name = "kvtool_disk_cache_written_bytes_total";
    while Page::of(address).sample(name) < times * STORED_BYTES {
        assert!(begin.elapsed() < TIMEOUT, "the value is not cached");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Checks the value and returns the hits and misses of the cache so far.
async fn read(server: &Server, address: SocketAddr, expected: &[u8]) -> [f64; 2] {
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let request = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let response = client.kv.range(request).await.unwrap().into_inner();
    assert!(response.kvs[0].value == expected);
    let page = Page::of(address);
    ["hits", "misses"].map(|name| page.sample(&format!("kvtool_disk_cache_{name}_total")))
}

#[tokio::test]
async fn values_come_from_the_cache_or_else_from_the_cluster() {
    let Some(cluster) = Cluster::get("the disk cache") else {
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let (command, address) = serve_on(cluster, directory.path());
    let mut server = Server::launch(command, address);
    let value = Vec::from_iter((0..VALUE_BYTES).map(|place| (place % 251) as u8));
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let put = put_request("key", value.clone());
    client.kv.put(put).await.unwrap();
    wait_written(address, 1.0).await;
    assert_eq!(read(&server, address, &value).await, [2.0, 0.0]);

    let (code, message) = refusal(serve_on(cluster, directory.path()).0);
    assert_eq!(code, Some(1), "{message}");
    assert!(message.contains("another server is using it"), "{message}");

    let path = directory.path().join("kvtool-values.cache");
    let file = File::options().write(true).open(path).unwrap();
    file.write_all_at(&vec![0xff; 1 << 20], 0).unwrap();
    assert_eq!(read(&server, address, &value).await, [2.0, 2.0]);
    wait_written(address, 2.0).await;
    assert_eq!(read(&server, address, &value).await, [4.0, 2.0]);

    let is_of_cache = |name: &&str| name.starts_with("kvtool_disk_cache");
    let rows = include_str!("../../docs/reference/metrics.md").lines();
    let documented = rows.filter_map(|row| row.strip_prefix("| `")?.split('`').next());
    let mut documented = Vec::from_iter(documented.filter(is_of_cache));
    documented.sort_unstable();
    let page = Page::of(address);
    let served = page.types.keys().map(String::as_str).filter(is_of_cache);
    assert_eq!(documented, Vec::from_iter(served));

    drop(client);
    assert!(server.terminate().success());
    let (command, address) = serve_on(cluster, directory.path());
    let server = Server::launch(command, address);
    assert_eq!(read(&server, address, &value).await, [0.0, 2.0]);
}
