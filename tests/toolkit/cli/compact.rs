//! Tests of `kvtool compact`, by revision and by age.

use super::{Keyspace, command, failed, path_in, programs, succeeded};
use crate::support::server::{Etcd, Program};
use kvtool::pb::etcdserverpb::RangeRequest;
use kvtool::pb::etcdserverpb::kv_client::KvClient;
use kvtool::pb::etcdserverpb::{
    AlarmRequest, AlarmType, LeaseGrantRequest, LeaseLeasesRequest, StatusRequest,
    alarm_request::AlarmAction,
};
use serde_json::{Value, json};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tonic::transport::Channel;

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
    }
}

/// Passes on the HTTP/2 frames of a client, up to its first request after revision 1 is compacted.
async fn relay_until_compacted(
    mut client: impl AsyncRead + Unpin,
    mut server: impl AsyncWrite + Unpin,
    mut kv: KvClient<Channel>,
) -> std::io::Result<()> {
    const HEADERS: u8 = 1;
    let mut preface = [0; 24];
    client.read_exact(&mut preface).await?;
    server.write_all(&preface).await?;

    let oldest = RangeRequest {
        key: "a".into(),
        revision: 1,
        ..RangeRequest::default()
    };
    loop {
        let mut header = [0; 9];
        client.read_exact(&mut header).await?;
        if header[3] == HEADERS && kv.range(oldest.clone()).await.is_err() {
            return Ok(());
        }

        let length = u32::from_be_bytes([0, header[0], header[1], header[2]]);
        let mut payload = vec![0; length as usize];
        client.read_exact(&mut payload).await?;
        server.write_all(&[&header[..], &payload].concat()).await?;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn compact_reports_its_outcome_when_the_server_is_lost_afterwards() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let once = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = once.local_addr().unwrap().to_string();
    let port = keyspace.server.port();
    let kv = KvClient::connect(keyspace.server.endpoint()).await.unwrap();
    tokio::spawn(async move {
        let (mut near, _) = once.accept().await.unwrap();
        drop(once);
        let mut far = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let ((requests, mut to_client), (mut responses, to_server)) = (near.split(), far.split());
        tokio::select! {
            _ = relay_until_compacted(requests, to_server, kv) => {}
            _ = tokio::io::copy(&mut responses, &mut to_client) => {}
        }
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

/// The lease ID of a sample of revision 0, as `docs/reference/layout.md` gives it.
const FIRST_SAMPLE: i64 = 0x6b76_0000_0000_0000;

impl Keyspace {
    /// Records a sample as a run would have done `hours` ago.
    async fn add_sample(&mut self, revision: i64, hours: i64) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let grant = LeaseGrantRequest {
            id: FIRST_SAMPLE + revision,
            ttl: now.as_secs() as i64 - hours * 3600,
        };
        self.client.lease.lease_grant(grant).await.unwrap();
    }

    async fn sampled_revisions(&mut self) -> Vec<i64> {
        let listed = self.client.lease.lease_leases(LeaseLeasesRequest {}).await;
        let leases = listed.unwrap().into_inner().leases;
        let mut revisions = Vec::from_iter(leases.iter().map(|lease| lease.id - FIRST_SAMPLE));
        revisions.sort_unstable();
        revisions
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn compact_older_than_works_from_a_new_home_at_each_run() {
    for program in programs("compact --older-than in a container") {
        let mut keyspace = Keyspace::new(&program).await;
        let compact = |keyspace: &Keyspace| {
            let home = tempfile::tempdir().unwrap();
            let mut command = keyspace.command(&["compact", "--older-than=1s", "-ojson"]);
            command
                .env("HOME", home.path())
                .env_remove("XDG_STATE_HOME");
            let report: Value = serde_json::from_str(&succeeded(command)).unwrap();
            report["compact_revision"].clone()
        };

        keyspace.put("a", "1").await;
        let sampled = keyspace.put("a", "2").await;
        assert_eq!(compact(&keyspace), Value::Null);
        let next = keyspace.put("a", "3").await;
        assert_eq!(next, sampled + 1, "a run writes no key");

        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(compact(&keyspace), sampled);
        assert_eq!(keyspace.fail(&["dump", "--rev=2"]).0, 4);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn compact_older_than_takes_the_newest_sample_of_that_age() {
    for program in programs("compact --older-than") {
        let mut keyspace = Keyspace::new(&program).await;
        // This lease of another client only has the ID of a sample.
        keyspace.put_leased("leased", "", FIRST_SAMPLE + 2).await;
        for n in 1..9 {
            keyspace.put("a", n.to_string()).await;
        }
        for (revision, hours) in [(3, 5), (4, 4), (7, 1)] {
            keyspace.add_sample(revision, hours).await;
        }
        let compact = |keyspace: &Keyspace, extra: &[&str]| {
            let args = ["compact", "--older-than=3h", "-ojson"];
            keyspace.json(&[&args, extra].concat())["outcome"].clone()
        };

        assert_eq!(compact(&keyspace, &["--dry-run"]), "dry-run");
        assert_eq!(keyspace.sampled_revisions().await, [2, 3, 4, 7]);
        assert_eq!(compact(&keyspace, &[]), "compacted");
        assert_eq!(keyspace.json(&["dump", "a", "--rev=4"])["value"], "2");
        assert_eq!(keyspace.fail(&["dump", "--rev=3"]).0, 4);

        // A run so soon after the last one adds no sample.
        keyspace.put("a", "9").await;
        assert_eq!(compact(&keyspace, &["--state=unused"]), "already-compacted");
        assert_eq!(keyspace.sampled_revisions().await, [2, 4, 7, 10]);
    }
}

/// A full keyspace grants no lease, so the sample after its last write is in a file.
#[tokio::test(flavor = "multi_thread")]
async fn compact_older_than_gets_a_full_keyspace_out_of_nospace() {
    for program in programs("compact --older-than in a full keyspace") {
        let mut keyspace = Keyspace::new(&program).await;
        let sampled = keyspace.put("a", "1").await;
        keyspace.add_sample(sampled, 2).await;
        let last = keyspace.put("a", "2").await;

        let members = keyspace.client.maintenance.status(StatusRequest {}).await;
        let alarm = AlarmRequest {
            action: AlarmAction::Activate.into(),
            alarm: AlarmType::Nospace.into(),
            member_id: members.unwrap().into_inner().header.unwrap().member_id,
        };
        keyspace.client.maintenance.alarm(alarm).await.unwrap();

        let state = tempfile::tempdir().unwrap();
        let compact = |flags: &[&str]| {
            let mut command = keyspace.command(&[&["compact", "-ojson"], flags].concat());
            command.env("XDG_STATE_HOME", state.path());
            command
        };
        let target = |report: &str| {
            serde_json::from_str::<Value>(report).unwrap()["compact_revision"].clone()
        };

        // The file is too new for both runs.
        for _ in 0..2 {
            let (code, report, error) = failed(compact(&["--older-than=1h"]));
            assert!(code == 4 && error.contains("NOSPACE stays"), "{error}");
            assert_eq!(target(&report), sampled);
        }

        tokio::time::sleep(Duration::from_secs(2)).await;
        let report = succeeded(compact(&["--older-than=1s", "--defrag"]));
        assert_eq!(target(&report), last);

        succeeded(compact(&["--older-than=1s"]));
        assert_eq!(state.path().join("kvtool").read_dir().unwrap().count(), 0);
        keyspace.put("a", "3").await;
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

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_keeps_its_revision_when_the_last_deletion_is_compacted() {
    // Unlike later versions, Debian's etcd 3.4 removes a deletion at the compacted revision.
    let installed = Etcd::at("/usr/bin/etcd".as_ref()).map(Program::Etcd);
    for program in installed.into_iter().chain([Program::Kvtool]) {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("kept", "").await;
        let deleted = keyspace.put("deleted", "").await + 1;
        keyspace.delete("deleted").await;
        keyspace.compact(deleted).await;

        let file = path_in(&keyspace.data, "backup.db");
        keyspace.run(&["snapshot", "save", &file]);
        let status = succeeded(super::kvtool(&["snapshot", "status", &file, "-o=json"]));
        let status: Value = serde_json::from_str(&status).unwrap();
        assert_eq!(status["revision"], deleted);
    }
}
