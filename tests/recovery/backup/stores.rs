//! Backups and restores on stores that misbehave, or that are configured as people do it.

use super::archive::{catch_up, metric};
use super::mock_s3::{CUT_BYTES, MockS3};
use super::s3::archive_at;
use super::*;
use crate::support::keyspace::put_request;
use crate::support::wait::block_until;

async fn assert_restores(archive: &Archive, source: &Source) {
    let restored = start_from(&Program::Kvtool, &archive.restore(&[]).0, &[]);
    let client = Client::connect(&restored.endpoint()).await.unwrap();
    assert_eq!(
        everything(&client, 0).await,
        everything(&source.client, 0).await
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn archive_survives_conflicts_object_lock_throttling_and_cut_downloads() {
    let (store, mut source) = (MockS3::start().await, Source::start(&Program::Kvtool).await);
    let archive = archive_at(store.port);
    store.bucket().needs_checksums = true;
    store.bucket().conflicted = Some(Default::default());
    // The base needs more attempts than the store's client library makes by itself.
    let put = put_request(
        "large",
        Vec::from_iter((0..8 * CUT_BYTES).map(|_| rand::random::<u8>())),
    );
    source.client.kv.put(put).await.unwrap();
    let mut backup = archive.run(&source.server, &[]);
    source.put("later", "1").await;
    assert!(backup.terminate().success());
    store.bucket().cuts = true;
    store.bucket().throttled = 12;
    assert_restores(&archive, &source).await;
    assert_eq!(store.bucket().throttled, 0);

    let plan = archive.json("restore", &["unwritten.db", "--dry-run"]);
    let bucket = store.bucket();
    let size_of = |needed: &serde_json::Value| {
        bucket.objects[&format!("a/path/{}", needed["object"].as_str().unwrap())].len()
    };
    let sizes = Vec::from_iter(plan["objects"].as_array().unwrap().iter().map(size_of));
    assert!(sizes.len() >= 3 && sizes[0] > 8 * CUT_BYTES, "{plan}");
    assert_eq!(plan["total_size"], sizes.iter().sum::<usize>());
    assert!(!fs::exists("unwritten.db").unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cold_objects_matter_only_to_the_states_that_need_them() {
    let (store, mut source) = (MockS3::start().await, Source::start(&Program::Kvtool).await);
    let archive = archive_at(store.port);
    assert!(archive.run(&source.server, &[]).terminate().success());
    let old = store.bucket().objects.keys().cloned().collect();
    let mut backup = archive.run(&source.server, &["--base-interval=200ms"]);
    block_until("two more bases", || backup.logged("stored a base") >= 2);
    source.put("later", "1").await;
    assert!(backup.terminate().success());
    store.bucket().cold = old;
    assert_restores(&archive, &source).await;
    let backup = archive.run(&source.server, &[]);
    assert_eq!(metric(&backup, "timeline"), 1.0);
    drop(backup);
    let all = store.bucket().objects.keys().cloned().collect();
    store.bucket().cold = all;
    archive.refuses(&[], 5, "is in a cold storage class");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn expired_token_is_replaced_from_a_file_and_ends_a_backup_that_has_it_in_a_variable() {
    let (store, mut source) = (MockS3::start().await, Source::start(&Program::Kvtool).await);
    let mut archive = archive_at(store.port);
    archive.variables.push(("AWS_SESSION_TOKEN", "one".into()));
    let mut backup = archive.run(&source.server, &[]);
    store.bucket().expired = Some("one");
    source.put("key", "1").await;
    assert!(!backup.wait_exit().success());
    assert!(backup.log().contains("credentials have expired"));

    let profile = |token| {
        format!("[backup]\naws_access_key_id=a\naws_secret_access_key=b\naws_session_token={token}")
    };
    let file = archive.save(&profile("two"));
    archive
        .variables
        .retain(|(name, _)| *name == "AWS_ENDPOINT_URL");
    archive
        .variables
        .push(("AWS_SHARED_CREDENTIALS_FILE", file.clone()));
    archive.refuses(&[], 2, "the profile [default]");
    archive.variables.push(("AWS_PROFILE", "backup".into()));
    let backup = archive.run(&source.server, &[]);
    store.bucket().expired = Some("two");
    source.put("key", "2").await;
    assert!(backup.wait_for_log("credentials have expired"));
    fs::write(file, profile("three")).unwrap();
    catch_up(&backup, &source).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn external_account_exchanges_its_rotating_token() {
    let (store, mut source) = (MockS3::start().await, Source::start(&Program::Kvtool).await);
    let (mut archive, url) = (Archive::new(), format!("http://127.0.0.1:{}", store.port));
    archive.url = "gs://bucket/path".into();
    let token = archive.save("one\n");
    let mut account = serde_json::json!({
        "type": "external_account",
        "audience": "//iam.googleapis.com/pool",
        "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "token_url": format!("{url}/token"),
        "credential_source": {"file": token},
    });
    let file = archive.save(&account.to_string());
    archive.variables = vec![
        ("GOOGLE_BASE_URL", url.clone()),
        ("GOOGLE_APPLICATION_CREDENTIALS", file.clone()),
    ];
    store.bucket().subject = Some("one");
    let mut backup = archive.run(&source.server, &[]);
    fs::write(&token, "two").unwrap();
    store.bucket().subject = Some("two");
    source.put("key", "1").await;
    catch_up(&backup, &source).await;
    backup.kill();

    account["service_account_impersonation_url"] = format!("{url}/impersonate").into();
    fs::write(&file, account.to_string()).unwrap();
    assert_restores(&archive, &source).await;
    account["credential_source"] = serde_json::json!({"url": url});
    fs::write(&file, account.to_string()).unwrap();
    archive.refuses(&[], 2, "does not read its token from a file");
}

#[test]
fn local_time_is_refused_if_the_zone_is_unknown() {
    let mut archive = Archive::new();
    for (zone, time, is_refused) in [
        ("Europe/Berln", "2026-12-26 14:03", true),
        ("CEST", "14:03", true),
        ("CEST", "2026-12-26 14:03 +02:00", false),
        ("CEST", "2 weeks ago", false),
        ("CET-1CEST,M3.5.0,M10.5.0/3", "2026-12-26 14:03", false),
    ] {
        archive.variables = vec![("TZ", zone.to_owned())];
        let (_, _, errors) = archive.kvtool(&[
            "backup",
            "restore",
            &archive.url,
            "new.db",
            "--to-time",
            time,
        ]);
        assert_eq!(
            errors.contains("time zone in TZ"),
            is_refused,
            "{zone} {time}: {errors}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_starts_on_a_store_that_limits_the_writes_to_one_name() {
    let store = MockS3::start().await;
    let source = Source::start(&Program::Kvtool).await;
    let archive = archive_at(store.port);
    // The store's client library gives up after five attempts.
    store.bucket().early_probes = 5;

    assert!(archive.run(&source.server, &[]).terminate().success());
    assert_eq!(store.bucket().early_probes, 0);
}
