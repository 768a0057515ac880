//! Tests clusters that manage their own membership, with `--cluster-size`.
#![allow(clippy::unwrap_used)]

#[cfg(feature = "backup")]
mod archive;
#[cfg(feature = "backup")]
mod comparison;
#[cfg(feature = "backup")]
mod disasters;
mod drill;
mod liveness;
mod recovery;
mod site;
mod steps;

use crate::support;
use crate::support::advice;
use crate::support::ca::CertificateAuthority;
use crate::support::cluster::Tls;
use crate::support::raft_cluster::{Host, RaftCluster};
use crate::support::wait::eventually;
use site::Site;
use std::fs;
use std::process::Command;

#[tokio::test]
async fn member_with_a_backup_copied_over_it_replaces_itself() {
    let mut site = Site::start(3, 3, &[]);
    let before = site.settle().await;
    site.put("a").await;
    site.move_leader(before[0]).await;
    let directory = site.group.directory(1).to_owned();
    let backup = site.file("backup");

    // Each stop writes further table lists, which the backup does not overwrite.
    for key in ["b", "c", "d"] {
        assert!(site.group.server(1).terminate().success());
        if !backup.exists() {
            site::copy(&directory, &backup);
        }
        site.group.start(1);
        site.settle().await;
        site.put_through(1, key).await;
    }
    assert!(site.group.server(1).terminate().success());
    site::copy(&backup.join("."), &directory);

    site.group.start(1);
    assert!(site.group.server(1).wait_for_log("an outdated copy"));
    assert_ne!(site.settle().await[1], before[1]);
    assert_eq!(site.keys(1).await, "a b c d");
    assert!(directory.join("replaced/data.corrupt").exists());
}

#[tokio::test]
async fn lost_and_outdated_disks_are_replaced_but_a_stopped_member_stays() {
    let mut site = Site::start(3, 3, &[]);
    let first = site.settle().await;
    site.put("a").await;
    let (directory, copy) = (site.group.directory(1).to_owned(), site.file("copy"));

    // The first server bootstraps empty clusters, and must not do that now.
    site.group.wipe(0);
    site.group.start(0);
    let second = site.settle().await;
    assert!(second[0] != first[0] && second[1..] == first[1..]);

    assert!(site.group.server(1).terminate().success());
    assert!(
        Command::new("cp")
            .arg("-a")
            .args([&directory, &copy])
            .status()
            .unwrap()
            .success()
    );
    site.put("b").await;
    site.group.start(1);
    assert_eq!(site.settle().await, second);
    site.put("c").await;

    // The copy is outdated at first, and then belongs to a removed member.
    let mut before = second;
    for reason in ["an outdated copy", "was removed"] {
        site.group.wipe(1);
        assert!(
            Command::new("cp")
                .arg("-a")
                .args([&copy, &directory])
                .status()
                .unwrap()
                .success()
        );
        site.group.start(1);
        assert!(site.group.server(1).wait_for_log(reason));
        let after = site.settle().await;
        assert!(after[1] != before[1] && [after[0], after[2]] == [before[0], before[2]]);
        assert_eq!(site.keys(1).await, "a b c");
        let kept = support::kvtool()
            .args(["dump", "--data-dir"])
            .arg(directory.join("replaced"))
            .output()
            .unwrap();
        assert!(kept.status.success() && !kept.stdout.is_empty(), "{kept:?}");
        before = after;
    }
}

#[tokio::test]
async fn a_new_size_adds_and_removes_members() {
    let mut site = Site::start(3, 1, &[]);
    let mut force = support::kvtool();
    force
        .args(["force-new-cluster", "--online", "--data-dir"])
        .arg(site.group.directory(0));
    site.settle().await;
    let refused = force.output().unwrap();
    assert!(
        String::from_utf8_lossy(&refused.stderr).contains("has a quorum"),
        "{refused:?}"
    );
    site.put("a").await;
    assert!(
        site.status(2)
            .contains("not needed while --cluster-size is 1")
    );
    site.resize(3);
    let members = site.settle().await;
    for invalid in ["", "0", "4", "three"] {
        fs::write(site.file("size"), invalid).unwrap();
        site.put("a").await;
    }
    assert!(
        site.group
            .server(0)
            .wait_for_log("keeping the previous cluster size")
    );

    // The leader alone has a lower size, which does not suffice. It also wants itself removed.
    fs::write(site.file("size"), "\u{feff}3\r\n").unwrap();
    site.restart_with_own_size(2, 1);
    site.move_leader(members[2]).await;
    assert!(site.group.server(2).wait_for_log("are in effect on m0"));
    assert_eq!(site.settle().await, members);

    // The one server that would stay cannot remove the others by itself either.
    site.group.kill(2);
    site.group.start(2);
    site.settle().await;
    site.restart_with_own_size(0, 1);
    site.settle().await;
    site.move_leader(members[0]).await;
    assert!(site.group.server(0).wait_for_log("are in effect on m1, m2"));
    assert_eq!(site.settle().await, members);

    site.resize(1);
    assert_eq!(site.settle().await, members[..1]);
    assert!(site.group.server(2).wait_for_log("moving the data aside"));
    assert_eq!(site.keys(0).await, "a");
}

#[tokio::test]
async fn server_that_was_removed_before_it_joined_is_added_later() {
    let mut site = Site::start(2, 1, &[]);
    site.restart_with_own_size(1, 1);
    site.settle().await;
    // The second server misses a growth that is soon taken back.
    site.resize(2);
    assert!(site.group.server(0).wait_for_log("added an empty server"));
    site.resize(1);
    assert!(site.group.server(0).wait_for_log("removed a member"));

    site.resize(2);
    fs::write(site.file("own"), "2").unwrap();
    site.settle().await;
}

#[tokio::test]
async fn a_lost_quorum_waits_for_the_command_that_status_names() {
    let mut site = Site::start(3, 3, &[]);
    site.settle().await;
    site.put("a").await;
    site.keys(2).await;
    site.group.kill(2);
    for number in 0..2 {
        site.group.wipe(number);
    }
    (0..2).for_each(|number| site.group.start(number));
    eventually("the first server waits", async || {
        site.status(0).contains("m2, which may hold")
    })
    .await;

    site.group.start(2);
    let directory = site.group.directory(2).display().to_string();
    let advice = format!("&& kvtool force-new-cluster --online --data-dir '{directory}'`");
    for number in 0..3 {
        eventually("status has the advice", async || {
            site.status(number).contains(&advice)
        })
        .await;
        assert!(
            site.group
                .server(number)
                .wait_for_log("the data is gone on m0, m1")
        );
        assert_eq!(site.group.server(number).logged("ready to serve"), 0);
    }
    let status = site.status(0);
    let saved = advice::paste(advice::proposed(&status, "--online"), &site.file(""));
    assert!(advice::history(&saved).contains(r#""key":"a""#));
    site.settle().await;
    assert_eq!(site.keys(0).await, "a");

    // A member that still serves reports the loss too.
    for number in 0..2 {
        site.group.kill(number);
    }
    eventually("status has the advice", async || {
        site.status(2).contains("Bring those members back")
    })
    .await;
    let status = site.status(2);
    let saved = advice::paste(advice::proposed(&status, "--online"), &site.file(""));
    // This is a copy instead of a snapshot if the member has had its quorum for only a moment.
    assert!(advice::history(&saved).contains(r#""key":"a""#));
}

#[tokio::test]
async fn only_a_server_with_a_trusted_certificate_joins() {
    let files = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let trusted = CertificateAuthority::new().issue_files(files[0].path());
    let foreign = CertificateAuthority::new().issue_files(files[1].path());
    let hosts = || (0..2).map(|_| Host::here()).collect();
    let mut site = Site::with(1, |size| RaftCluster::at(hosts(), "https", &[size]));
    let start = |site: &mut Site, number, own: &Tls| {
        site.group.kill(number);
        let mut command = site.group.command(number);
        command.arg("--peer-cert-file").arg(&own.certificate);
        command.arg("--peer-key-file").arg(&own.key);
        command
            .arg("--peer-trusted-ca-file")
            .arg(&trusted.authority);
        site.group.start_as(number, command);
    };
    start(&mut site, 0, &trusted);
    site.settle().await;
    start(&mut site, 1, &foreign);
    site.resize(2);
    assert!(
        site.group
            .server(0)
            .wait_for_log("m1 is not a voting member")
    );
    assert_eq!(site.members(0).await.unwrap().len(), 1);
    start(&mut site, 1, &trusted);
    site.settle().await;
}

#[tokio::test]
async fn an_existing_cluster_gets_the_setting_member_by_member() {
    let mut group = RaftCluster::new(3, &[]);
    group.start_all();
    let mut site = Site::with(3, |_| group);
    let members = site.settle().await;
    site.put("a").await;
    for number in 0..3 {
        assert!(site.group.server(number).terminate().success());
        if number == 2 {
            site.group.wipe(number);
        }
        let mut command = site.group.command(number);
        command.arg("--cluster-size=3");
        site.group.start_as(number, command);
        assert_eq!(site.settle().await == members, number < 2);
    }
    assert_eq!(site.keys(2).await, "a");
}

#[tokio::test]
async fn a_dead_member_blocks_no_growth_and_a_stale_survivor_is_refused() {
    let mut site = Site::start(5, 3, &[]);
    site.settle().await;
    site.group.kill(1);
    site.put("a").await;
    site.resize(5);
    for number in 3..5 {
        assert!(site.group.server(number).wait_for_log("ready to serve"));
    }
    for number in 2..5 {
        site.group.kill(number);
    }

    // A server does not run with the directory of another one.
    let [own, other] = [2, 3].map(|number| site.group.directory(number).to_owned());
    fs::remove_dir_all(&own).unwrap();
    fs::rename(other, own).unwrap();
    let refused = site.group.command(2).output().unwrap();
    assert!(
        String::from_utf8_lossy(&refused.stderr).contains("data of the server m3"),
        "{refused:?}"
    );

    eventually("the leader steps down", async || {
        site.status(0).contains("no quorum")
    })
    .await;
    site.group.start(1);
    assert!(site.group.server(1).wait_for_log("on m0: (1)"));
    let mut force = support::kvtool();
    force.args(["force-new-cluster", "--online", "--data-dir"]);
    let refused = force.arg(site.group.directory(1)).output().unwrap();
    assert!(
        String::from_utf8_lossy(&refused.stderr).contains("on m0: (1)"),
        "{refused:?}"
    );
}

#[tokio::test]
async fn a_learner_does_not_hide_a_lost_quorum() {
    let mut site = Site::start(3, 2, &[]);
    let members = site.settle().await;
    site.move_leader(members[0]).await;
    site.resize(3);
    // Without its peer, the leader cannot promote the learner.
    assert!(site.group.server(2).wait_for_log("established TCP"));
    site.group.kill(1);
    eventually("status has the advice", async || {
        let members = site.members(0).await.unwrap_or_default();
        let is_promoted = members.len() == 3 && members.iter().all(|it| !it.is_learner);
        is_promoted || site.status(0).contains("no response from m1")
    })
    .await;
}

#[tokio::test]
async fn server_exits_only_once_the_cluster_can_spare_it() {
    const WAITS: &str = "keeps running until";
    let mut site = Site::start(3, 3, &["--shutdown-wait=10m"]);
    site.settle().await;
    site.group.kill(1);
    site.group.server(2).signal("TERM");
    assert!(site.group.server(2).wait_for_log(WAITS));
    site.put("a").await;
    site.group.start(1);
    assert!(site.group.server(2).wait_exit().success());
    site.group.start(2);
    let members = site.settle().await;

    // A pod that is being deleted never sees the new size.
    for number in [1, 2] {
        site.restart_with_own_size(number, 3);
        site.settle().await;
    }
    site.move_leader(members[1]).await;
    site.group.server(2).signal("TERM");
    assert!(site.group.server(2).wait_exit().success());
    site.group.server(1).signal("TERM");
    assert!(site.group.server(1).wait_for_log(WAITS));
    site.put("b").await;
    site.resize(1);
    assert!(site.group.server(1).wait_exit().success());
    assert_eq!(site.settle().await, members[..1]);
    assert_eq!(site.keys(0).await, "a b");
    assert!(site.group.server(0).terminate().success());
}

#[tokio::test]
async fn root_password_file_applies_before_the_first_client_is_served() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("password");
    fs::write(&file, "\u{feff}first\r\n").unwrap();
    let flag = format!("--root-password-file={}", file.display());
    let mut site = Site::start(3, 3, &[&flag, "--bcrypt-cost=4"]);
    let endpoint = format!("--endpoints={}", site.group.endpoint(2));
    let dump = |user: &[&str]| site::kvtool(&[&["dump", &endpoint], user].concat());
    eventually("root can log in", async || {
        assert!(!dump(&[]).0);
        dump(&["--user=root:first"]).0
    })
    .await;
    fs::write(&file, "second").unwrap();
    site.group.kill(2);
    site.group.start(2);
    eventually("the new password", async || dump(&["--user=root:second"]).0).await;
    assert!(!dump(&["--user=root:first"]).0);
}
