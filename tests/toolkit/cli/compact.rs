//! Tests of `kvtool compact`, by revision and by age.

use super::{Keyspace, command, failed, programs, succeeded};
use crate::support::server::{Program, free_port};
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, alarm_request::AlarmAction};
use serde_json::{Value, json};
use std::{fs, path::Path};
use tokio::net::{TcpListener, TcpStream};

#[tokio::test(flavor = "multi_thread")]
async fn compact_is_idempotent_and_reports_its_outcome() {
    for program in programs("compact") {
        let mut keyspace = Keyspace::new(&program).await;
        for n in 0..9 {
            keyspace.put("a", n.to_string()).await;
        }
        let compact = |args: &[&str]| {
            let report = keyspace.json(&[&["compact", "-o", "json"], args].concat());
            assert!(report["after"]["db_size_bytes"].is_u64(), "{report}");
            // The duration never uses exponent notation, even if there was nothing to do.
            assert!(!report["seconds"].to_string().contains('e'), "{report}");
            (
                report["outcome"].clone(),
                report["compact_revision"].clone(),
            )
        };
        let outcome = |outcome: &str, revision: i64| (json!(outcome), json!(revision));
        assert_eq!(
            compact(&["--keep-last", "99"]),
            (json!("nothing-to-do"), Value::Null)
        );
        assert_eq!(
            compact(&["--keep-last", "4", "--dry-run"]),
            outcome("dry-run", 6)
        );
        assert_eq!(keyspace.json(&["dump", "--rev", "5"])["value"], "3");
        assert_eq!(compact(&["--keep-last", "4"]), outcome("compacted", 6));
        assert_eq!(keyspace.json(&["dump", "--rev", "6"])["value"], "4");
        assert_eq!(keyspace.fail(&["dump", "--rev", "5"]).0, 4);
        assert_eq!(
            compact(&["--revision", "6"]),
            outcome("already-compacted", 6)
        );
        assert_eq!(
            compact(&["--revision", "7", "--no-wait"]),
            outcome("compacted", 7)
        );
        assert_eq!(
            compact(&["--keep-last", "0", "--defrag"]),
            outcome("compacted", 10)
        );
        assert!(
            keyspace
                .run(&["compact", "--revision", "1"])
                .starts_with("already compacted")
        );
        let table = keyspace.run(&["compact", "--revision", "1"]);
        assert!(table.contains("\ncompact "), "{table}");
        let down = format!("http://127.0.0.1:{}", free_port());
        let list = format!("{down},{}", keyspace.server.endpoint());
        let args = ["compact", "--revision=1", "--defrag", "--output=json"];
        let args = [&args[..], &["--endpoints", &list]].concat();
        let (code, out, error) = failed(command("kvtool", &args));
        assert_eq!(code, 3);
        // The remaining endpoint is not defragmented, because the cluster may depend on it.
        assert!(error.contains("2 of 2 endpoints were not"), "{error}");
        let report: Value = serde_json::from_str(&out).unwrap();
        assert!(report["defragmented"].as_array().unwrap().is_empty());
    }
}

/// The final size is requested over a separate connection, which fails here.
#[tokio::test(flavor = "multi_thread")]
async fn compact_reports_its_outcome_when_the_server_is_lost_afterwards() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let once = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = once.local_addr().unwrap().to_string();
    let port = keyspace.server.port();
    tokio::spawn(async move {
        let (mut near, _) = once.accept().await.unwrap();
        drop(once);
        let mut far = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        // The copy ends when the subcommand exits.
        let _ = tokio::io::copy_bidirectional(&mut near, &mut far).await;
    });
    let endpoint = format!("--endpoints={endpoint}");
    let args = ["compact", "--revision=2", "--output=json", &endpoint];
    let (code, out, error) = failed(command("kvtool", &args));
    assert_eq!(code, 3, "{error}");
    assert!(error.contains("the size afterwards"), "{error}");
    let report: Value = serde_json::from_str(&out).unwrap();
    assert_eq!(
        (&report["outcome"], &report["after"]),
        (&json!("compacted"), &Value::Null)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn compact_older_than_needs_a_sample_of_that_age() {
    for program in programs("compact --older-than") {
        let mut keyspace = Keyspace::new(&program).await;
        for n in 0..9 {
            keyspace.put("a", n.to_string()).await;
        }
        let state = keyspace.data.path().join("notes.json");
        let state = state.to_str().unwrap();
        let compact = |extra: &[&str]| {
            let args = [
                "compact",
                "--older-than",
                "1h",
                "--state",
                state,
                "-o",
                "json",
            ];
            keyspace.json(&[&args, extra].concat())["outcome"].clone()
        };
        assert_eq!(compact(&["--dry-run"]), "nothing-to-do");
        assert!(!Path::new(state).exists(), "a dry run changes nothing");
        assert_eq!(compact(&[]), "nothing-to-do");
        // Simulate a sample saved two hours ago.
        let mut notes: Value = serde_json::from_str(&fs::read_to_string(state).unwrap()).unwrap();
        let now = notes["samples"][0]["time"].as_u64().unwrap();
        let old = json!({"time": now - 7200, "revision": 4});
        notes["samples"].as_array_mut().unwrap().insert(0, old);
        fs::write(state, notes.to_string()).unwrap();
        assert_eq!(compact(&["--dry-run"]), "dry-run");
        assert_eq!(compact(&[]), "compacted");
        assert_eq!(compact(&[]), "already-compacted");
        assert_eq!(keyspace.json(&["dump", "--rev", "4"])["value"], "2");
        assert_eq!(keyspace.fail(&["dump", "--rev", "3"]).0, 4);
        // Simulate a state file from another keyspace with the same cluster id.
        let mut notes: Value = serde_json::from_str(&fs::read_to_string(state).unwrap()).unwrap();
        notes["mark"] = json!(1);
        fs::write(state, notes.to_string()).unwrap();
        assert_eq!(compact(&["--dry-run"]), "nothing-to-do");
        assert_eq!(compact(&[]), "nothing-to-do");
        fs::write(state, r#"{"cluster_id":"1","samples":[]}"#).unwrap();
        let (code, _, error) = keyspace.fail(&["compact", "--older-than", "1h", "--state", state]);
        assert_eq!(code, 2);
        assert!(error.contains("belongs to cluster 1"), "{error}");

        let state_dir = keyspace.data.path().join("home");
        let endpoint = keyspace.server.endpoint();
        let two = format!("{endpoint},http://127.0.0.1:1");
        // The certificate files need not exist, because they are not read without TLS.
        let callers: [(&str, &[&str]); 4] = [
            (&endpoint, &[]),
            (&two, &[]),
            (&endpoint, &["--cert=a.pem", "--key=a.key"]),
            (&endpoint, &["--cert=b.pem", "--key=b.key"]),
        ];
        for (endpoints, cert) in callers {
            let args = ["compact", "--older-than", "1h", "--endpoints", endpoints];
            let mut compact = command("kvtool", &[&args[..], cert].concat());
            compact.env("XDG_STATE_HOME", &state_dir);
            succeeded(compact);
        }
        let files = fs::read_dir(state_dir.join("kvtool")).unwrap();
        assert_eq!(
            files.count(),
            4,
            "each combination of endpoints and certificate has its own state file"
        );
    }
}

/// A full keyspace grants no lease, so a new state file cannot get its marker.
#[tokio::test(flavor = "multi_thread")]
async fn compact_older_than_in_a_full_keyspace_needs_existing_state() {
    for program in programs("compact --older-than in a full keyspace") {
        let mut keyspace = Keyspace::new(&program).await;
        let directory = keyspace.data.path().to_owned();
        let state = |name: &str| format!("--state={}", directory.join(name).display());
        let (known, new) = (state("known.json"), state("new.json"));
        keyspace.run(&["compact", "--older-than=1h", &known]);
        let alarm = AlarmRequest {
            action: AlarmAction::Activate.into(),
            alarm: AlarmType::Nospace.into(),
            ..AlarmRequest::default()
        };
        keyspace.client.maintenance.alarm(alarm).await.unwrap();
        let (_, warning) = keyspace.warned(&["compact", "--older-than=1h", &known]);
        assert!(warning.contains("kvtool defrag"), "{warning}");
        let (code, _, error) = keyspace.fail(&["compact", "--older-than=1h", &new]);
        assert_eq!(code, 4, "{error}");
        assert!(error.contains("--keep-last"), "{error}");
        assert!(error.contains("database space exceeded"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_run_estimates_the_share_of_superseded_versions() {
    for program in programs("compact --dry-run") {
        let mut keyspace = Keyspace::new(&program).await;
        // Ten versions of each of ten keys, at revisions 2 to 101.
        for n in 0..100u8 {
            keyspace.put(&format!("key{}", n % 10), vec![n; 4000]).await;
        }
        let percent = |keyspace: &Keyspace, revision: &str| {
            let report = keyspace.json(&["compact", "--dry-run", "-ojson", "--revision", revision]);
            let bytes = |field: &str| report["estimate"][field].as_u64().unwrap();
            let before = bytes("freed_bytes") + bytes("db_size_in_use_bytes");
            assert_eq!(report["before"]["db_size_in_use_bytes"], before);
            report["estimate"]["freed_percent"].as_f64().unwrap()
        };
        let all = ["11", "61", "101"];
        assert_eq!(all.map(|at| percent(&keyspace, at)), [0.0, 50.0, 90.0]);
        keyspace.compact(61).await;
        assert_eq!(all.map(|at| percent(&keyspace, at)), [0.0, 0.0, 80.0]);
        let text = keyspace.run(&["compact", "--dry-run", "--keep-last=0"]);
        assert!(text.contains("80.0%"), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_run_counts_large_values_that_follow_small_ones() {
    let mut keyspace = Keyspace::new(&Program::subject()).await;
    for n in 0..40u8 {
        keyspace.put("small", vec![n]).await;
    }
    // Half of the 40 MB are superseded.
    for n in 0..40u8 {
        let key = format!("large{}", n % 20);
        keyspace.put(&key, vec![n; 1_000_000]).await;
    }

    let report = keyspace.json(&["compact", "--dry-run", "-ojson", "--keep-last=0"]);
    assert_eq!(report["estimate"]["freed_percent"], 50.0, "{report}");
}
