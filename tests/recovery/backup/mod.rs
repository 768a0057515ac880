//! Tests `kvtool backup`, and archives as a source of the toolkit.
#![allow(clippy::unwrap_used)]

mod archive;
mod damage;
mod faults;
mod kine;
mod mock_s3;
mod pruning;
mod s3;
mod stores;
mod timelines;

pub use archive::{Archive, start_from};

use crate::recovery::snapshots::{WRITES, assert_same, describe_keyspace, fill, text, write};
use crate::support::client::Client;
use crate::support::keyspace::{everything, revision};
use crate::support::random::Random;
use crate::support::relay::Relay;
use crate::support::server::{Etcd, Program, Server};
use archive::Source;
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::time::{Duration, SystemTime};

/// Keys that protect only test data.
pub const PUBLIC_KEY: &str = "age1wqkdxvxp4495xxejkgklp2gyvecjgehcrjh0n5qfdhzu49px8qpq7utmsk";
pub const SECRET_KEY: &str =
    "AGE-SECRET-KEY-1WTJ7AQ9KWUSEU8M8TNNPXU2R9K3HMM4CLQEAKFUNQHPVVDRLL9GQ905YSR";
pub const OTHER_SECRET_KEY: &str =
    "AGE-SECRET-KEY-1RDQ55744324NDKGSXDHDXDQURXR7SCTSMJ58JGMNQLLYMXMGU6ZQTK77U4";

fn now() -> String {
    humantime::format_rfc3339_nanos(SystemTime::now()).to_string()
}

/// Returns kvtool, and etcd if it is installed.
fn programs(test: &str) -> Vec<Program> {
    let etcd = Etcd::reference(test).map(|etcd| {
        Program::Etcd(Etcd {
            durable: true,
            ..etcd
        })
    });
    etcd.into_iter().chain([Program::Kvtool]).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restored_history_has_the_hashes_of_the_source() {
    let programs = programs("backup of etcd");
    let (mut source, archive) = (Source::start(&programs[0]).await, Archive::new());
    fill(&source.server.endpoint()).await;
    let mut backup = archive.run(&source.server, &[]);
    let mut random = Random::new(1);
    for number in WRITES..WRITES + 30 {
        write(&mut source.client, &mut random, number).await;
    }
    assert!(backup.terminate().success());
    let expected = describe_keyspace(&source.server.endpoint()).await;
    let (file, _) = archive.restore(&[]);
    for program in &programs {
        let restored = start_from(program, &file, &[]);
        assert_same(
            &describe_keyspace(&restored.endpoint()).await,
            &expected,
            "restored",
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn toolkit_reads_an_archive_at_a_time_or_revision() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let too_early = now();
    let mut backup = archive.run(&source.server, &[]);
    source.put("a", "first").await;
    archive.wait_until_now();
    let between = now();
    source.put("a", "second").await;
    assert!(backup.terminate().success());
    let read =
        |arguments: &[&str]| archive.kvtool(&[arguments, &["--backup", &archive.url]].concat());
    let at = format!("@{between}");
    for (arguments, code, expected) in [
        (&["dump"][..], 0, "second"),
        (&["dump", "--at", &between], 0, "first"),
        (&["dump", "--at=2"], 0, "first"),
        (&["dump", "--rev=2"], 0, "first"),
        (&["diff", &at], 1, "second"),
        (
            &["diff", &at, &format!("{}@2", archive.url)],
            0,
            "revision 2",
        ),
        (
            &["inspect-keyspace", "--at", &between, "-o=json"],
            0,
            "\"revision\": 2",
        ),
        (&["check", "-o=json"], 0, "\"revision\": 3"),
        (&["dump", "--at", &too_early], 4, "before the earliest"),
        (&["dump", "--at=2999-01-01"], 4, "after the latest"),
        (&["dump", "--rev=4"], 4, "after the latest"),
        (&["dump", "--at=noon"], 2, "expected a time"),
    ] {
        let (found, output, errors) = read(arguments);
        let text = output + &errors;
        assert!(
            found == code && text.contains(expected),
            "{arguments:?}: {found} {text}"
        );
    }
    archive.refuses(&["--to-time", &too_early], 4, "before the earliest");
    assert_eq!(
        archive.restore(&["--to-time", &between]).1["bump_revision"],
        1_000_000_001
    );
}

/// A response that is held up on its way describes an older state than the time of its arrival.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_response_does_not_date_a_state_too_late() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let relay = Relay::to(source.server.port()).await;
    let mut backup = archive.spawn_at(&relay.endpoint(), &[]);
    assert!(backup.wait_for_log("backing up"));
    tokio::time::sleep(Duration::from_millis(500)).await;

    // The backup polls the revision in this time, and the response waits until after the write.
    relay.response_delay.send_replace(None);
    tokio::time::sleep(Duration::from_millis(500)).await;
    source.put("a", "first").await;
    let written_at = SystemTime::now();
    tokio::time::sleep(Duration::from_millis(10)).await;
    let wanted = now();
    tokio::time::sleep(Duration::from_millis(10)).await;
    relay.response_delay.send_replace(Some(Duration::ZERO));
    assert!(backup.terminate().success());

    let (_, report) = archive.restore(&["--to-time", &wanted]);
    assert_eq!(report["revision"], 1);
    let current_at = humantime::parse_rfc3339(report["time"].as_str().unwrap()).unwrap();
    assert!(current_at <= written_at, "{report}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leases_and_users_are_restored_as_they_were() {
    for program in programs("backup of etcd's leases and users") {
        let (mut source, archive) = (Source::start(&program).await, Archive::new());
        let client = &mut source.client;
        client
            .lease
            .lease_grant(LeaseGrantRequest { id: 1, ttl: 3000 })
            .await
            .unwrap();
        let mut backup = archive.run(&source.server, &["--user=root:secret"]);
        let before = now();
        client
            .lease
            .lease_revoke(LeaseRevokeRequest { id: 1 })
            .await
            .unwrap();
        client
            .lease
            .lease_grant(LeaseGrantRequest { id: 2, ttl: 4000 })
            .await
            .unwrap();
        client.enable_auth().await;
        archive.wait_until_now();
        assert!(backup.terminate().success());

        for (flags, ttls, has_auth) in [
            (&["--to-time", &before][..], [3000, 0], false),
            (&[], [0, 4000], true),
        ] {
            let restored = start_from(&program, &archive.restore(flags).0, &[]);
            let mut client = Client::connect(&restored.endpoint()).await.unwrap();
            let anonymous = client.auth.user_list(AuthUserListRequest {}).await;
            assert_eq!(anonymous.is_err(), has_auth);
            for (id, ttl) in (1..).zip(ttls) {
                let request = LeaseTimeToLiveRequest { id, keys: false };
                let request = match has_auth {
                    true => client.as_root(request).await,
                    false => tonic::Request::new(request),
                };
                let lease = client.lease.lease_time_to_live(request).await.unwrap();
                assert_eq!(lease.into_inner().granted_ttl, ttl, "lease {id}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_stored_in_clear_by_mistake() {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let endpoint = source.server.endpoint();
    let refuses = |flags: &[&str]| {
        let run = ["backup", "run", &archive.url, "--endpoints", &endpoint];
        let (code, _, errors) = archive.kvtool(&[&run, flags].concat());
        assert!(
            code == 2 && !errors.contains(SECRET_KEY),
            "{flags:?}: {errors}"
        );
    };
    for key in ["", &PUBLIC_KEY[..50], SECRET_KEY] {
        refuses(&["--recipient", PUBLIC_KEY, "--recipient", key]);
        refuses(&["--recipients-file", &archive.save(key)]);
    }
    assert!(!fs::exists(&archive.url).unwrap());

    let from_windows = |key| archive.save(&format!("\u{feff}# a comment\r\n{key} \r\n"));
    let mut backup = archive.run(
        &source.server,
        &["--recipients-file", &from_windows(PUBLIC_KEY)],
    );
    source.put("hidden", "hidden").await;
    assert!(backup.terminate().success());
    refuses(&[]);
    for file in [archive.files("bases"), archive.files("log")].concat() {
        let text = String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned();
        assert!(text.contains("age-encryption.org/v1") && !text.contains("hidden"));
    }
    archive.refuses(&[], 2, "give the secret key");
    archive.refuses(
        &["--identity", &archive.save(OTHER_SECRET_KEY)],
        2,
        "no key of --identity",
    );
    assert_eq!(
        archive
            .restore(&["--identity", &from_windows(SECRET_KEY)])
            .1["revision"],
        2
    );
    assert!(archive.json("verify", &[])["not_verified"][0].is_string());
}

/// Returns the stored sample of a format, and the flag with its secret key.
fn sample(format: u32) -> (Archive, String) {
    let mut archive = Archive::new();
    let root = env!("CARGO_MANIFEST_DIR");
    archive.url = format!("{root}/tests/released/formats/backup-{format}");
    let key = format!("--identity={}", archive.save(SECRET_KEY));
    (archive, key)
}

#[test]
fn archive_of_format_2_is_read() {
    let (archive, key) = sample(2);
    assert_eq!(archive.json("verify", &[&key])["rebuilt_bases"], 2);
    // Revision 3 is in a merged object, and revision 12 in a single segment.
    for revision in [3, 12] {
        let (at, number) = (format!("--at={revision}"), revision - 1);
        let (_, output, _) = archive.kvtool(&["dump", "--backup", &archive.url, &key, &at]);
        let expected = format!(
            r#"{{"key":"a","value":"{number}","create_revision":2,"mod_revision":{revision},"version":{number}}}"#
        );
        assert_eq!(output.trim_end(), expected);
    }
}

#[test]
fn archive_of_format_1_is_read() {
    let (archive, key) = sample(1);
    assert_eq!(archive.json("verify", &[&key])["rebuilt_bases"], 1);
    let dump = |at| {
        archive
            .kvtool(&["dump", "--backup", &archive.url, &key, at])
            .1
    };
    let a = r#"{"key":"a","value":"1","create_revision":2,"mod_revision":2,"version":1}"#;
    let b = r#"{"key":"b","value":"2","create_revision":3,"mod_revision":3,"version":1,"lease":"7","lease_ttl":3600}"#;
    assert_eq!(dump("--at=3"), format!("{a}\n{b}\n"));
    assert_eq!(dump("--at=latest"), format!("{b}\n"));
    let snapshot = fs::read(archive.restore(&[&key]).0).unwrap();
    assert!(String::from_utf8_lossy(&snapshot).contains("sample-role"));
}
