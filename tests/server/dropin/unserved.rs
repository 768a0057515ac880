//! Tests that kvtool does not start beside data that it would leave unserved.

use super::takeover::{Node, refusal};
use super::{Server as DropIn, etcd};
use crate::recovery::snapshots::{run, text};
use crate::support::json::Http;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::{KVTOOL, skip};
use std::fs;
use std::path::Path;
use std::process::Command;

async fn request(server: &Server, method: &str, path: &str) {
    let connection = Http::connect(server.port()).await;
    let path = format!("/v2/keys/{path}");
    let response = connection.request(method, &path, &[], "").await.unwrap();
    assert!(matches!(response.status, 200 | 201), "{method} {path}");
}

fn kvtool_in(directory: &Path) -> Command {
    let [clients, peers] = [(); 2].map(|()| format!("http://127.0.0.1:{}", free_port()));
    let mut command = etcd(directory);
    command.args(["--data-dir=data", "--listen-peer-urls", &peers]);
    command.args(["--listen-client-urls", &clients]);
    command.args(["--advertise-client-urls", &clients]);
    command
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn v2_keys_are_refused_until_they_are_deleted() {
    let names = ["etcd35", "etcd34", "etcd"].into_iter();
    let mut programs = names.filter_map(|name| Etcd::at(Path::new(name)));
    let Some(program) = programs.find(|etcd| etcd.version < (3, 6)) else {
        return skip("keys of the v2 API", "no etcd before 3.6");
    };
    let program = Program::Etcd(program);

    // The key is only in the WAL, or else in a Raft snapshot too.
    for snapshot_count in ["--snapshot-count=100000", "--snapshot-count=2"] {
        let directory = tempfile::tempdir().unwrap();
        let [data, copy] = ["data", "copy"].map(|name| directory.path().join(name));
        let start = || Server::start(&program, &data, &["--enable-v2", snapshot_count]);
        let migrate = |source: &Server| {
            let source = format!("--endpoints={}", source.endpoint());
            run(KVTOOL, &["migrate", "--data-dir", text(&copy), &source])
        };

        let mut theirs = start();
        request(&theirs, "PUT", "service/config?value=precious").await;
        for _ in 0..8 {
            request(&theirs, "PUT", "other?value=1").await;
            request(&theirs, "DELETE", "other").await;
        }
        let (done, output) = migrate(&theirs);
        assert!(!done && output.contains("v2 API"), "{output}");
        assert!(!copy.exists());
        theirs.terminate();

        let error = refusal(kvtool_in(directory.path()));
        assert!(error.contains("/service/config"), "{error}");
        assert!(!error.contains("/other"), "{error}");
        assert_eq!(data.read_dir().unwrap().count(), 1);

        let mut theirs = start();
        request(&theirs, "DELETE", "service/config").await;
        let (done, output) = migrate(&theirs);
        assert!(done, "{output}");
        theirs.terminate();
        DropIn::start(kvtool_in(directory.path()));
    }
}

#[test]
fn second_store_in_a_data_directory_is_refused() {
    let node = Node::new();
    let data = node.path().join("data");
    // Beside an unrelated file, the store goes in a subdirectory.
    fs::create_dir(&data).unwrap();
    fs::write(data.join("notes"), "").unwrap();
    node.start_kvtool().stop();

    fs::copy(data.join("kvtool/FORMAT"), data.join("FORMAT")).unwrap();
    let error = node.refusal();
    assert!(error.contains("holds two stores"), "{error}");
}
