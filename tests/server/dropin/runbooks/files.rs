//! What operators and their programs do with the files of a data directory.

use super::*;

/// Leaves `backup` with the key `a`, and the first member with `a` and `b` after `stops` clean stops.
async fn with_backup(site: &Site, stops: usize) {
    let all = Vec::from_iter(0..site.urls.len());
    let mut servers = site.start(&all);
    site.put("a").await;
    drop(servers.remove(0));
    site.shell("cp -r m0 backup");
    for _ in 0..stops {
        let server = Server::start(site.command(0));
        site.put("b").await;
        server.stop();
    }
}

fn assert_refused(site: &Site, reason: &str) {
    let before = site.files();
    let said = Server::spawn(site.command(0))
        .until(|line| line["level"] == "fatal" || line["msg"] == READY)
        .to_string();
    for part in [reason, "nothing was changed", "cp -a <source>/. m0"] {
        assert!(said.contains(part), "{said}");
    }
    assert_eq!(site.files(), before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_habit_leaves_one_state_or_changes_nothing() {
    const COPIED: &str = "a backup was copied";
    const REMOVED: &str = "member directory was removed";
    const OPENED: &str = "opened the keyspace";
    let site = Site::new(1);
    with_backup(&site, 2).await;
    site.shell("mv m0 latest");
    for (habit, keys, message) in [
        ("rm -r m0/member; cp -r backup/. m0", Some("a"), COPIED),
        ("tar -cC backup . | tar -xmC m0", Some("a"), COPIED),
        ("tar -cC backup . | tar -xC m0", None, "To go back"),
        ("rm -r m0/*; cp -a backup/. m0", Some("a"), OPENED),
        (
            "tar -cC backup . | tar -xC m0 --skip-old-files",
            Some("ab"),
            OPENED,
        ),
        ("cp -r backup m0", Some("ab"), OPENED),
        ("mv m0/member m0/member.old", Some("ab"), REMOVED),
        ("rm -r m0/member/*", Some("ab"), REMOVED),
        ("cp -r backup/data m0", None, "To keep the newer"),
        (
            "cp -r backup/data backup/ACKNOWLEDGED m0",
            None,
            "To keep the newer",
        ),
        (
            "tar -cC backup --exclude appended . | tar -xC m0",
            None,
            "To keep the newer",
        ),
    ] {
        println!("{habit}");
        site.shell(&format!("rm -rf m0; cp -a latest m0; {habit}"));
        let Some(keys) = keys else {
            assert_refused(&site, message);
            continue;
        };
        let server = Server::start(site.command(0));
        assert!(
            server
                .log
                .iter()
                .any(|line| line.to_string().contains(message))
        );
        assert_eq!(site.keys(0).await.concat(), keys.as_bytes());
        if message == COPIED {
            assert!(header(&site.client(0).await).await.revision > 4);
            assert!(
                site.shell("$K dump --data-dir m0/replaced")
                    .contains(r#""b""#)
            );
        }
        site.put("c").await;
        server.stop();
        site.shell("$K check --data-dir m0");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_stops_when_a_backup_is_copied_over_its_files() {
    let site = Site::new(1);
    with_backup(&site, 1).await;
    let mut server = Server::start(site.command(0));
    let pid = server.child.id();
    site.shell(&format!(
        "$K put b 1; kill -STOP {pid}; cp -r backup/. m0; kill -CONT {pid}; ! $K put c 1"
    ));
    server.until(|line| line.to_string().contains("has overwritten"));
    drop(server);
    let _server = Server::start(site.command(0));
    assert_eq!(site.keys(0).await, ["a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_of_three_members_does_not_go_back() {
    let site = Site::new(3);
    with_backup(&site, 2).await;
    site.shell("cp -r backup/. m0");
    assert_refused(&site, "add it again");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_of_a_killed_member_has_the_writes_of_its_log() {
    let site = Site::new(1);
    let server = site.start(&[0]);
    site.shell("head -c 1000000 /dev/zero | $K put a; ! $K snapshot save no.db --data-dir m0");
    drop(server);
    let before = site.files();
    let said = site.shell("$K snapshot save last.db.gz --data-dir m0; test ! -e no.db");
    assert!(
        said.contains("--quota-backend-bytes") && !said.contains("may lack"),
        "{said}"
    );
    assert_eq!(site.files(), before);
    // Scripts read the only line of the standard output.
    assert_eq!(
        site.shell("$K snapshot save x --data-dir m0 2>notes"),
        "saved x\n"
    );
    let said = site
        .shell("rm -r m0/member; mkdir -p m0/member/snap; cp x m0/member/snap/db; ! $K snapshot save y --data-dir m0 && test -s y");
    assert!(said.contains("may lack"), "{said}");
    assert!(
        site.shell("$K snapshot status last.db.gz -o json")
            .contains("etcd_quota_bytes")
    );
    site.shell("rm -r m0; $K snapshot restore last.db.gz --data-dir m0");
    let _server = site.start(&[0]);
    assert_eq!(site.keys(0).await, ["a"]);
}
