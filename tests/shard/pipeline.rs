//! The built-in pipeline stages, and invalid settings.

use super::nodes::pair;
use super::{Plane, call};
use crate::support;
use crate::support::server::{Program, Server, free_port};
use kvtool::client::sharded::ShardClient;
use std::fs;
use tonic::Code;

const PIPELINE: &str = "\
stages:
  - filter: {key-prefix: tmp/}
  - filter: {fields: {level: debug}, action: reject}
  - enrich: {fields: {region: eu, password: added}}
  - sanitize: {fields: [password]}
  - timestamp: {field: at}
  - rate-limit: {writes-per-second: 1000, bytes-per-second: 1000}
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stages_apply_to_grpc_and_rest_in_the_order_of_the_file() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    let plane = Plane(master.endpoint());
    plane.changed(&["join", "a", &plane.0]);
    plane.changed(&["split", "x"]);
    let file = directory.path().join("pipeline.yaml");
    fs::write(&file, PIPELINE).unwrap();
    let gateway = plane.serve_with("http", &["--pipeline", file.to_str().unwrap()]);
    let client = ShardClient::new([gateway.endpoint()]).unwrap();

    let user = r#"{"login": {"password": "p", "name":"n"}}"#;
    let pairs = vec![
        pair("user", user),
        pair("tmp/a", "1"),
        pair("text", "password"),
    ];
    let written = client.upsert(pairs).await.unwrap();
    let at = written.timestamp;
    let expected = format!(r#"{{"at":{at},"login":{{"name":"n"}},"region":"eu"}}"#);
    assert_eq!(client.get("user").await.unwrap().unwrap(), expected);
    assert_eq!(client.get("text").await.unwrap().unwrap(), "password");
    assert_eq!(
        (written.filtered, client.get("tmp/a").await.unwrap()),
        (1, None)
    );
    assert!(client.remove("text").await.unwrap().timestamp > at);

    let debug = r#"{"level": "debug"}"#;
    let rejected = client.put("log", debug).await.unwrap_err();
    assert_eq!(rejected.code(), Code::InvalidArgument);
    assert_eq!(call(&gateway, "PUT", "/v1/kv/log", debug).await.0, 422);

    let marked = format!("\u{feff}{debug}");
    assert_eq!(call(&gateway, "PUT", "/v1/kv/log", &marked).await.0, 422);
    let lax = "\u{feff}{\"password\":\"p\",\"n\":NaN}";
    client.put("lax", lax).await.unwrap();
    let stored = client.get("lax").await.unwrap().unwrap();
    assert_eq!(stored, "\u{feff}{\"n\":NaN}");
    let cut_off = r#"{"password": "p"#;
    assert_eq!(call(&gateway, "PUT", "/v1/kv/log", cut_off).await.0, 422);

    // This write uses up the bytes of its partition for minutes.
    client.put("large", vec![b'x'; 500_000]).await.unwrap();
    let limited = client.put("log", "1").await.unwrap_err();
    assert_eq!(limited.code(), Code::ResourceExhausted);
    assert_eq!(call(&gateway, "PUT", "/v1/kv/log", "1").await.0, 429);
    client.put("z", "1").await.unwrap();
    assert_eq!(client.get("log").await.unwrap(), None);
}

#[test]
fn invalid_settings_are_named_before_anything_starts() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file.yaml");
    let url = format!("http://127.0.0.1:{}", free_port());
    let plane = Plane(url.clone());
    for (flag, text, problem) in [
        (
            "--pipeline",
            "stages: [timestamp, sanitise]",
            "stage 2: unknown stage",
        ),
        (
            "--pipeline",
            "stages: [sanitize: {field: a}]",
            "unknown field `field`",
        ),
        ("--pipeline", "stages: [filter]", "would match every write"),
        (
            "--auth-file",
            "clients: [{role: read}]",
            "either token or common-name",
        ),
        (
            "--auth-file",
            "clients: [{common-name: a, role: read}]",
            "--trusted-ca-file",
        ),
        ("--snapshot-dir", "", "add --control-url"),
    ] {
        fs::write(&file, text).unwrap();
        let args = [
            "serve",
            "--listen-url",
            url.as_str(),
            flag,
            file.to_str().unwrap(),
        ];
        let (done, output) = plane.run(&args);
        assert!(!done && output.contains(problem), "{output}");
    }
    let (done, output) = plane.run(&["serve", "--listen-url", &url, "--control-url", &url]);
    assert!(!done && output.contains("role: admin"), "{output}");
    for (flag, problem) in [
        ("--shard-group=a", "needs --shard-master"),
        ("--shard-pipeline=a", "set --shard-group"),
    ] {
        let args = ["serve", "--print-config", flag];
        let (done, output) = crate::recovery::snapshots::run(support::KVTOOL, &args);
        assert!(!done && output.contains(problem), "{output}");
    }
}
