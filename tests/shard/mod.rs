//! Tests `kvtool shard` through its subcommands and over HTTP: one keyspace across several groups,
//! one of which is a real etcd if one is installed.
#![allow(clippy::unwrap_used)]

mod access;
#[cfg(feature = "backup")]
mod backup;
mod balance;
mod control;
mod demo;
mod dumps;
mod health;
mod keys;
mod limits;
mod model;
mod moving;
mod nodes;
mod pipeline;
mod ranges;
mod recovery;
mod reports;
mod rest;
mod safeguards;
mod toolkit;

use crate::recovery::snapshots::run;
use crate::support;
use crate::support::json::Http;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use serde_json::Value;

/// A sharded keyspace, identified by the URL of its master.
struct Plane(String);

impl Plane {
    fn run(&self, args: &[&str]) -> (bool, String) {
        let master = ["--endpoints", &self.0];
        run(support::KVTOOL, &[&["shard"], args, &master].concat())
    }

    /// Runs a subcommand that must succeed and returns its output.
    fn done(&self, args: &[&str]) -> String {
        let (done, output) = self.run(args);
        assert!(done, "{args:?}: {output}");
        output
    }

    /// Runs a configuration change and returns the new configuration.
    fn changed(&self, args: &[&str]) -> Value {
        let output = self.done(&[args, &["-o", "json"]].concat());
        serde_json::from_str(&output).expect("JSON")
    }

    /// Starts the HTTP server for the sharded keyspace.
    fn serve(&self) -> Server {
        self.serve_with("http", &[])
    }

    /// Starts a gateway with this URL scheme and further flags.
    fn serve_with(&self, scheme: &str, flags: &[&str]) -> Server {
        let port = free_port();
        let url = format!("{scheme}://127.0.0.1:{port}");
        let mut command = support::kvtool();
        command.args(["shard", "serve", "--listen-url", &url]);
        command.args(["--endpoints", &self.0]).args(flags);
        Server::launch(command, ([127, 0, 0, 1], port).into())
    }
}

async fn call(server: &Server, method: &str, path: &str, body: &str) -> (u16, String) {
    let headers = [("Content-Type", "application/json")];
    let connection = Http::connect(server.port()).await;
    let response = connection.request(method, path, &headers, body).await;
    let response = response.expect("a response");
    (response.status, response.text().await)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_move_between_groups_while_they_are_written() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let start = |program: &Program, name: &str| {
        let data_dir = directory.path().join(name);
        Server::start(program, &data_dir, &[])
    };
    let mut groups = vec![start(&Program::Kvtool, "a"), start(&Program::Kvtool, "b")];
    match Etcd::find() {
        Some(etcd) => groups.push(start(&Program::Etcd(etcd), "c")),
        None => skip("keys_move_between_groups", "no etcd to be a group"),
    }
    let plane = Plane(groups[0].endpoint());
    let (done, output) = plane.run(&["get", "k"]);
    assert!(!done && output.contains("no groups yet"), "{output}");
    for (name, group) in ["a", "b", "c"].iter().zip(&groups) {
        plane.changed(&["join", name, &group.endpoint()]);
    }

    let server = plane.serve();
    for number in 0..40 {
        let path = format!("/v1/kv/key/{number:02}");
        assert_eq!(call(&server, "PUT", &path, "value").await.0, 204);
    }
    let writing = async {
        for number in 0..200 {
            let path = format!("/v1/kv/key/{:02}", number % 40);
            let word = format!(" {number}");
            assert_eq!(call(&server, "POST", &path, &word).await.0, 204);
        }
    };
    let changing = tokio::task::spawn_blocking({
        let plane = Plane(plane.0.clone());
        move || {
            plane.changed(&["split", "key/20"]);
            plane.changed(&["split", "key/30"]);
            plane.changed(&["balance"]);
            let left = plane.changed(&["leave", "a"]);
            let partitions = left["partitions"].as_array().expect("a list");
            assert!(partitions.iter().all(|it| it["group"] != "a"), "{left}");
            let (done, output) = plane.run(&["move", "1", "nobody"]);
            assert!(
                !done && output.contains("group nobody not found"),
                "{output}"
            );
            let (done, output) = plane.run(&["cancel"]);
            assert!(
                !done && output.contains("no change is in progress"),
                "{output}"
            );
        }
    });
    let ((), changed) = tokio::join!(writing, changing);
    changed.expect("it ends");

    for number in 0..40 {
        let path = format!("/v1/kv/key/{number:02}");
        let words = (0..5).map(|round| format!(" {}", number + 40 * round));
        let expected = format!("value{}", words.collect::<String>());
        assert_eq!(call(&server, "GET", &path, "").await, (200, expected));
    }
    assert_eq!(plane.done(&["get", "key/07"]), "value 7 47 87 127 167\n");
    plane.done(&["remove", "key/07"]);
    plane.done(&["append", "key/07", "anew"]);
    assert_eq!(plane.done(&["get", "key/07"]), "anew\n");

    let apart = r#"{"key/01": "", "key/39": ""}"#;
    assert_eq!(call(&server, "PUT", "/v1/kv", apart).await.0, 400);
    let together = r#"{"key/01": "x", "key/02": "y"}"#;
    assert_eq!(call(&server, "PUT", "/v1/kv", together).await.0, 204);
    assert_eq!(call(&server, "DELETE", "/v1/kv/key/01", "").await.0, 204);
    assert_eq!(call(&server, "GET", "/v1/kv/key/01", "").await.0, 404);
    assert_eq!(plane.done(&["get", "key/02"]), "y\n");
    let page = Http::connect(server.port()).await;
    let headers = [("Origin", "http://page.example")];
    let response = page.request("GET", "/v1/kv/key/02", &headers, "").await;
    assert_eq!(response.expect("a response").status, 403);
}
