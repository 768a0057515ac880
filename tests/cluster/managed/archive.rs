//! Starts empty clusters from a backup archive.

use super::site::{Site, copy, kvtool};
use crate::cluster::slow_disk::leave_behind;
use crate::recovery::backup::{Archive, OTHER_SECRET_KEY, PUBLIC_KEY, SECRET_KEY};
use crate::support::client::get;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::{AuthRoleAddRequest, AuthRoleListRequest, RangeRequest};
use std::fs;
use tonic::Code;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn empty_servers_restore_the_archive_and_its_backup_continues() {
    let (archive, key) = (Archive::new(), tempfile::NamedTempFile::new().unwrap());
    let flags = [
        format!("--restore-from={}", archive.url),
        format!("--restore-identity={}", key.path().display()),
    ];
    fs::write(key.path(), SECRET_KEY).unwrap();
    let mut site = Site::start(3, 1, &flags.each_ref().map(String::as_str));
    // A missing directory may be a volume that is not mounted.
    assert!(site.status(0).contains("cannot restore --restore-from"));
    fs::create_dir(&archive.url).unwrap();
    site.group.kill(0);
    site.group.start(0);

    for (key_name, size, expected) in [("a", 1, "a"), ("b", 3, "a b")] {
        let before = site.put(key_name).await;
        let mut backup = archive.run(site.group.server(0), &["--recipient", PUBLIC_KEY]);
        assert!(backup.terminate().success(), "{}", backup.log());
        let lost = site.put("lost").await;
        (0..3).for_each(|number| site.group.wipe(number));
        site.resize(size);
        if size == 1 {
            fs::write(key.path(), OTHER_SECRET_KEY).unwrap();
            site.group.start(0);
            eventually("the restore fails", async || {
                site.status(0).contains("can decrypt")
            })
            .await;
            site.group.kill(0);
            fs::write(key.path(), SECRET_KEY).unwrap();
        }
        site.group.start_all();
        site.settle().await;
        assert_eq!(site.keys(size - 1).await, expected);
        let after = site.put(key_name).await;
        assert!(after.revision > lost.revision + 1 && after.cluster_id == before.cluster_id);
        let old = RangeRequest {
            key: "a".into(),
            revision: before.revision,
            ..RangeRequest::default()
        };
        let refused = site.group.client(0).await.kv.range(old).await.unwrap_err();
        assert_eq!(refused.code(), Code::OutOfRange);
        let page = get(site.group.server(0).port(), "/metrics").await;
        assert!(
            page.contains("\nkvtool_archive_restores_total 1\n"),
            "{page}"
        );
    }
}

#[tokio::test]
async fn a_server_without_the_setting_bootstraps_no_empty_cluster() {
    let mut site = Site::with(2, |size| RaftCluster::new(2, &[size]));
    let mut command = site.group.command(1);
    command.arg("--restore-from").arg(site.file("archive"));
    site.group.start_as(1, command);
    site.group.start(0);
    assert!(
        site.group
            .server(0)
            .wait_for_log("--restore-from is different on m1")
    );
}

#[tokio::test]
async fn a_timeline_that_went_back_is_restored_only_by_choice() {
    let (mut site, archive) = (Site::start(1, 1, &[]), Archive::new());
    site.put("a").await;
    site.put("b").await;
    let mut backup = archive.run(site.group.server(0), &[]);
    let start_empty = |site: &mut Site, flags: &[&str]| {
        site.group.wipe(0);
        let mut command = site.group.command(0);
        command.args(flags);
        site.group.start_as(0, command);
    };
    start_empty(&mut site, &[]);
    site.put("stray").await;
    assert!(backup.wait_for_log("of timeline 2") && backup.terminate().success());

    start_empty(&mut site, &["--restore-from", &archive.url]);
    site.wait_for_status(0, "after timeline 1").await;
    assert!(site.group.server(0).wait_for_log("--restore-at '") && !site.is_healthy());
    let log = site.group.server(0).log();
    let (_, advice) = log.split_once("--restore-at '").unwrap();
    for (at, keys) in [
        (advice.split('\'').next().unwrap(), "a b"),
        ("latest", "stray"),
    ] {
        start_empty(
            &mut site,
            &["--restore-from", &archive.url, "--restore-at", at],
        );
        assert_eq!(site.keys(0).await, keys);
    }
}

/// Starts a cluster with an archive, and stores the key `a` in both.
pub async fn backed_up(size: usize) -> (Site, Archive) {
    let archive = Archive::new();
    fs::create_dir(&archive.url).unwrap();
    let mut site = Site::start(size, size, &["--restore-from", &archive.url]);
    site.settle().await;
    site.put("a").await;
    site.wait_for_status(0, "holds no backup").await;
    back_up(&mut site, &archive);
    (site, archive)
}

pub fn back_up(site: &mut Site, archive: &Archive) {
    let mut backup = archive.run(site.group.server(0), &[]);
    assert!(backup.terminate().success(), "{}", backup.log());
}

#[tokio::test]
async fn a_volume_that_appears_late_is_served_instead_of_the_archive() {
    let (mut site, archive) = backed_up(1).await;
    site.put("b").await;
    let (directory, volume) = (site.group.directory(0).to_owned(), site.file("volume"));
    site.group.kill(0);
    copy(&directory, &volume);
    site.group.wipe(0);
    fs::rename(&archive.url, site.file("archive")).unwrap();
    site.group.start(0);
    site.wait_for_status(0, "cannot restore").await;
    let endpoint = site.group.endpoint(0);
    let (is_done, text) = kvtool(&["backup", "run", &archive.url, "--endpoints", &endpoint]);
    assert!(!is_done && !fs::exists(&archive.url).unwrap(), "{text}");
    fs::rename(volume, directory).unwrap();
    fs::rename(site.file("archive"), &archive.url).unwrap();
    assert_eq!(site.keys(0).await, "a b");
}

#[tokio::test]
async fn the_command_restores_an_archive_that_is_newer_than_the_survivor() {
    let (mut site, archive) = backed_up(3).await;
    site.keys(2).await;
    site.group.kill(2);
    site.put("b").await;
    back_up(&mut site, &archive);
    (0..2).for_each(|number| site.group.wipe(number));
    site.group.start_all();
    site.wait_for_status(2, "force-new-cluster").await;
    let (is_done, text) = site.force(2, &[]);
    assert!(
        is_done && text.contains("writes that the archive has"),
        "{text}"
    );
    site.settle().await;
    assert_eq!(site.keys(0).await, "a b");
    back_up(&mut site, &archive);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_command_restores_an_archive_whose_writes_the_survivor_has_read_from_a_peer() {
    let (mut site, archive) = backed_up(3).await;
    site.keys(2).await;
    let mut backup = archive.run(site.group.server(0), &[]);
    let finish = async || assert!(backup.terminate().success(), "{}", backup.log());
    if !leave_behind(&mut site.group, 2, "", finish).await {
        return;
    }
    let (is_done, text) = site.force(2, &["--even-if-alive"]);
    assert!(
        is_done && text.contains("writes that the archive has"),
        "{text}"
    );
    assert_eq!(site.keys(2).await, "a missed");
}

#[tokio::test]
async fn the_command_restores_an_archive_whose_only_news_is_a_role() {
    let (mut site, archive) = backed_up(3).await;
    site.keys(2).await;
    site.group.kill(2);
    let role = AuthRoleAddRequest { name: "r".into() };
    let has_role = async |site: &Site| {
        let mut auth = site.group.client(0).await.auth;
        let listed = auth.role_list(AuthRoleListRequest {}).await;
        listed.is_ok_and(|it| it.into_inner().roles == ["r"])
    };
    eventually("the role exists", async || {
        let _ = site.group.client(0).await.auth.role_add(role.clone()).await;
        has_role(&site).await
    })
    .await;
    back_up(&mut site, &archive);
    (0..2).for_each(|number| site.group.wipe(number));
    site.group.start_all();
    site.wait_for_status(2, "force-new-cluster").await;
    let (is_done, text) = site.force(2, &[]);
    assert!(is_done, "{text}");
    site.settle().await;
    eventually("the role is back", async || has_role(&site).await).await;
}

#[tokio::test]
async fn a_recovery_soon_after_a_restore_repeats_no_revision() {
    let (mut site, _archive) = backed_up(2).await;
    (0..2).for_each(|number| site.group.wipe(number));
    site.group.start_all();
    site.settle().await;
    let restored = site.put("b").await;
    site.keys(1).await;
    site.group.wipe(0);
    site.group.start(0);
    site.wait_for_status(1, "force-new-cluster").await;
    let (is_done, text) = site.force(1, &[]);
    assert!(is_done, "{text}");
    site.settle().await;
    assert_eq!(site.keys(0).await, "a b");
    assert!(site.put("c").await.revision > restored.revision + 100_000);
}

#[tokio::test]
async fn an_old_copy_of_a_single_member_waits_if_the_archive_is_ahead() {
    let (mut site, archive) = backed_up(1).await;
    let (directory, old) = (site.group.directory(0).to_owned(), site.file("old"));
    site.group.kill(0);
    copy(&directory, &old);
    site.group.start(0);
    site.put("b").await;
    back_up(&mut site, &archive);
    site.group.wipe(0);
    fs::rename(old, directory).unwrap();
    site.group.start(0);
    site.wait_for_status(0, "force-new-cluster").await;
    let (is_done, text) = site.force(0, &[]);
    assert!(is_done, "{text}");
    assert_eq!(site.keys(0).await, "a b");
}

#[tokio::test]
async fn a_copy_starts_from_an_archive_a_moment_or_a_snapshot_and_does_not_write_to_it() {
    let (mut site, archive) = backed_up(1).await;
    site.put("b").await;
    back_up(&mut site, &archive);
    let (snapshot, _) = archive.restore(&[]);
    for (flags, expected) in [
        (&["--restore-from", snapshot.to_str().unwrap()][..], "a b"),
        (&["--restore-from", &archive.url, "--restore-at=2"], "a"),
        (&["--restore-from", &archive.url], "a b"),
    ] {
        let mut copy = Site::start(1, 1, flags);
        assert_eq!(copy.keys(0).await, expected);
        let endpoint = copy.group.endpoint(0);
        let (is_done, text) = kvtool(&["backup", "run", &archive.url, "--endpoints", &endpoint]);
        assert!(
            !is_done && text.contains("the archive belongs to"),
            "{text}"
        );
        if flags == ["--restore-from", &archive.url] {
            let flag = format!("--take-over={}", copy.generation(0));
            let mut backup = archive.run(copy.group.server(0), &[&flag]);
            assert!(backup.terminate().success());
        }
    }
    site.group.kill(0);
    site.group.start(0);
    site.wait_for_status(0, "holds a backup of a later generation")
        .await;
    let page = get(site.group.server(0).port(), "/metrics").await;
    assert!(page.contains("\nkvtool_restore_from_failing 1\n"), "{page}");
}

#[tokio::test]
async fn a_running_server_reports_a_key_that_cannot_read_the_archive() {
    let (archive, key) = (Archive::new(), tempfile::NamedTempFile::new().unwrap());
    fs::create_dir(&archive.url).unwrap();
    fs::write(key.path(), OTHER_SECRET_KEY).unwrap();
    let identity = format!("--restore-identity={}", key.path().display());
    let mut site = Site::start(1, 1, &["--restore-from", &archive.url, &identity]);
    site.put("a").await;
    let mut backup = archive.run(site.group.server(0), &["--recipient", PUBLIC_KEY]);
    assert!(backup.terminate().success());
    site.wait_for_status(0, "no key of --restore-identity can decrypt")
        .await;
}

#[tokio::test]
async fn an_old_volume_of_a_single_member_waits_if_the_archive_has_a_later_generation() {
    let (mut site, archive) = backed_up(1).await;
    let (directory, old) = (site.group.directory(0).to_owned(), site.file("old"));
    site.group.kill(0);
    fs::rename(&directory, &old).unwrap();
    site.group.start(0);
    site.put("b").await;
    back_up(&mut site, &archive);
    site.group.wipe(0);
    fs::rename(old, directory).unwrap();
    site.group.start(0);
    site.wait_for_status(0, "force-new-cluster").await;
    let (is_done, text) = site.force(0, &["--keep=archive"]);
    assert!(is_done, "{text}");
    assert_eq!(site.keys(0).await, "a b");
}
