//! `kvtool shard demo`.

use crate::support;
use crate::support::long;
use serde_json::Value;
use std::net::TcpStream;

#[test]
fn the_demo_verifies_its_appends_and_cleans_up() {
    let directory = tempfile::tempdir().unwrap();
    let rounds: u64 = if long() { 6 } else { 1 };
    let mut demo = support::kvtool();
    demo.args(["shard", "demo", "--keys", "60", "-o", "json"]);
    demo.arg(format!("--rounds={rounds}"));
    // The servers must ignore settings that are meant for others.
    demo.env("KVTOOL_STORE", "fdb");
    let output = demo.env("TMPDIR", directory.path()).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["keys_intact"], 60);
    assert!(report["balancer_steps"].as_u64().unwrap() >= 1);
    assert!(report["appends_acknowledged"].as_u64().unwrap() >= 200);
    let servers = report["servers"].as_array().unwrap();
    let kills: u64 = servers.iter().map(|it| it["kills"].as_u64().unwrap()).sum();
    assert_eq!((servers.len(), kills), (10, rounds));
    for server in servers {
        let address = server["url"].as_str().unwrap().replace("http://", "");
        assert!(TcpStream::connect(address).is_err(), "{server}");
    }
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);
}
