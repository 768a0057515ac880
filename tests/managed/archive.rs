//! Starts empty clusters from a backup archive.

use super::site::{Site, eventually};
use crate::backup::{Archive, OTHER_SECRET_KEY, PUBLIC_KEY, SECRET_KEY};
use crate::support::client::get;
use crate::support::raft_cluster::RaftCluster;
use kvtool::pb::etcdserverpb::RangeRequest;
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
