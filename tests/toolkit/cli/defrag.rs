//! Tests of `defrag` and `alarm`.

use super::{Keyspace, failed, kvtool, programs};
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use crate::support::three_members::Trio;
use crate::support::wait::{block_until, eventually};
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, alarm_request::AlarmAction};
use serde_json::Value;

#[tokio::test(flavor = "multi_thread")]
async fn a_full_etcd_cluster_accepts_writes_after_compact_and_defrag() {
    let Some(etcd) = Etcd::find().map(Program::Etcd) else {
        return skip("defrag", "against a real etcd: there is none");
    };
    let data = tempfile::tempdir().unwrap();
    let trio = Trio::at(data.path());
    let mut servers = [0, 1, 2].map(|number| {
        let mut flags = trio.flags(number);
        flags.push(flags[2].replace("--listen-", "--initial-advertise-"));
        flags.push("--quota-backend-bytes=4000000".to_owned());
        let flags = Vec::from_iter(flags.iter().map(String::as_str));
        Server::spawn(&etcd, data.path(), free_port(), &flags)
    });
    let url = servers[0].endpoint();
    let command = |args: &[&str]| kvtool(&[args, &["--endpoints", &url]].concat());
    let works = |args: &[&str]| command(args).output().unwrap().status.success();
    let run = |args: &[&str]| {
        let output = command(args).output().unwrap();
        assert!(output.status.success(), "{args:?}: {output:?}");
        [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap())
    };
    block_until("all members", || works(&["defrag", "--dry-run"]));
    assert_eq!(run(&["defrag"])[0].matches("little-to-gain").count(), 3);
    let mut client = Client::connect(&url).await.unwrap();
    for _ in 0..20 {
        client
            .kv
            .put(put_request("k", vec![7; 100_000]))
            .await
            .unwrap();
    }
    let [plan, _] = run(&["compact", "--keep-last=0", "--defrag", "--dry-run"]);
    assert_eq!(plan.matches("planned").count(), 3, "{plan}");
    run(&["compact", "--keep-last=0"]);
    assert_eq!(run(&["defrag"])[0].matches("defragmented").count(), 3);

    let urls = servers.each_ref().map(Server::endpoint).join(",");
    let json = |args: &[&str], urls: &str| {
        let output = kvtool(args)
            .args(["-o=json", "--endpoints", urls])
            .output()
            .unwrap();
        assert!(output.status.success(), "{args:?}: {output:?}");
        serde_json::from_slice::<Value>(&output.stdout).unwrap()
    };
    let leader = || {
        let status = json(&["status", "--wait=1m"], &urls);
        let mut rows = status.as_array().unwrap().iter();
        let row = rows.find(|row| row["leader"] == true).unwrap();
        row["endpoint"].as_str().unwrap().to_owned()
    };
    let compact = ["compact", "--keep-last=0", "--defrag"];
    assert_eq!(run(&compact)[0].matches("little-to-gain").count(), 3);
    let old_leader = leader();
    let report = json(&[&compact[..], &["--min-gain=0"]].concat(), &url);
    let done = report["defragmented"].as_array().unwrap();
    assert_eq!(done.len(), 3);
    assert_eq!(done[2]["endpoint"], old_leader, "the leader comes last");
    assert_ne!(leader(), old_leader, "the leader paused");

    // At first, a defragmentation alone may free enough.
    eventually("an alarm that stays", async || {
        while client
            .kv
            .put(put_request("k", vec![7; 100_000]))
            .await
            .is_ok()
        {}
        run(&["alarm", "list"])[0].contains("alarm:NOSPACE") && !works(&["defrag"])
    })
    .await;

    let (code, _, error) = failed(command(&["defrag"]));
    assert!(code == 4 && error.contains("kvtool doctor"), "{error}");
    assert!(!error.contains("kvtool compact"), "{error}");
    let [_, notes] = run(&["compact", "--keep-last=0"]);
    assert!(notes.contains("NOSPACE"), "{notes}");
    assert_eq!(
        run(&["defrag", "--dry-run"])[0].matches("planned").count(),
        3
    );
    assert!(!works(&["put", "a", "1"]));
    let report = json(&compact, &url)["defrag"].take();
    assert_eq!(report["nospace"], "cleared");
    assert!(report["leader_moved_to"].is_string(), "{report}");
    for member in report["members"].as_array().unwrap() {
        assert!(
            member["after_bytes"].as_u64().unwrap() < 1 << 20,
            "{report}"
        );
    }
    run(&["put", "a", "1"]);

    servers[2].terminate();
    block_until("a leader", || works(&["put", "a", "2"]));
    let (code, _, error) = failed(command(&["defrag", "--min-gain=0"]));
    assert!(code == 4 && error.contains("m2 is unhealthy"), "{error}");
    let [table, _] = run(&["defrag", "--min-gain=0", "--force"]);
    assert_eq!(table.matches("defragmented").count(), 2);
    run(&["put", "a", "3"]);
    let (code, out, error) = failed(command(&compact));
    assert!(code == 4 && error.contains("m2 is unhealthy"), "{error}");
    assert!(out.starts_with("compacted to"), "{out}");
    assert!(!works(&[&compact[..], &["--dry-run"]].concat()));
    run(&[&compact[..], &["--force"]].concat());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_fence_of_a_standby_is_cleared_only_by_force() {
    for program in programs("alarm") {
        let mut keyspace = Keyspace::new(&program).await;
        assert!(
            keyspace
                .run(&["defrag", "--min-gain=0"])
                .contains("defragmented")
        );
        let fence = AlarmRequest {
            action: AlarmAction::Activate.into(),
            member_id: 17,
            alarm: AlarmType::Corrupt.into(),
        };
        keyspace.client.maintenance.alarm(fence).await.unwrap();
        for args in [["defrag", "--force"], ["alarm", "disarm"]] {
            let (code, _, error) = keyspace.fail(&args);
            assert!(code == 4 && error.contains("CORRUPT"), "{error}");
        }
        let cleared = keyspace.run(&["alarm", "disarm", "--force"]);
        assert_eq!(cleared, "memberID:17 alarm:CORRUPT\n");
        assert_eq!(keyspace.run(&["alarm", "list"]), "");
    }
}
