//! A recovery does not overrule members that are alive, and changes nothing if it refuses.

use super::site::{Site, kvtool};
use crate::support;
use crate::support::advice;
use crate::support::ca::CertificateAuthority;
use crate::support::cluster::Tls;
use crate::support::mount::Mount;
use crate::support::raft_cluster::{Host, RaftCluster};
use crate::support::server::{Server, free_port};
use crate::support::wait::eventually;
use std::fs;
use std::net::TcpListener;

#[track_caller]
pub fn assert_refused((is_done, text): (bool, String), reason: &str) {
    assert!(!is_done && text.contains(reason), "{text}");
}

#[track_caller]
pub fn assert_done((is_done, text): (bool, String)) {
    assert!(is_done, "{text}");
}

#[tokio::test]
async fn a_member_with_an_expired_certificate_neither_recovers_nor_stops_the_majority() {
    let (authority, files) = (
        CertificateAuthority::new(),
        [(); 2].map(|()| tempfile::tempdir().unwrap()),
    );
    let valid = authority.issue_files(files[0].path());
    let expired = authority.issue_expired_files(files[1].path());
    let hosts = || (0..3).map(|_| Host::here()).collect();
    let mut site = Site::with(3, |size| RaftCluster::at(hosts(), "https", &[size]));
    let start = |site: &mut Site, number, own: &Tls| {
        site.group.kill(number);
        let mut command = site.group.command(number);
        command.arg("--peer-cert-file").arg(&own.certificate);
        command.arg("--peer-key-file").arg(&own.key);
        command.arg("--peer-trusted-ca-file").arg(&own.authority);
        site.group.start_as(number, command);
    };
    (0..3).for_each(|number| start(&mut site, number, &valid));
    site.settle().await;
    start(&mut site, 0, &expired);
    site.wait_for_status(0, "no quorum").await;
    assert!(!site.status(0).contains("force-new-cluster"));
    for keep in ["--keep=newest", "--keep=own"] {
        assert_refused(site.force(0, &[keep]), "m1 accepts connections");
    }

    assert_done(site.force(0, &["--even-if-alive"]));
    let seen = site.put("forced").await.revision;
    site.put_through(1, "majority").await;
    authority.issue_files(files[1].path());
    site.wait_for_status(0, "--keep cluster").await;
    assert_refused(site.force(0, &["--keep=cluster"]), "--bump-revision");
    let status = site.status(0);
    let bump = advice::proposed(&status, "--bump-revision");
    let parsed = std::process::Command::new("sh")
        .args(["-nc", bump])
        .output();
    assert!(!parsed.unwrap().status.success(), "a shell accepts: {bump}");
    let flags = format!("--endpoints={}", site.group.endpoint(1));
    let saved = advice::paste(
        &bump.replace("<flags of the cluster>", &flags),
        &site.file(""),
    );
    assert!(advice::history(&saved).contains("majority"));
    assert_done(site.force(0, &["--keep=cluster"]));
    site.settle().await;
    assert_eq!(site.keys(0).await, "majority");
    assert!(site.replaced(0).contains("forced"));
    assert!(site.put("later").await.revision > seen);
    for number in 1..3 {
        assert_eq!(site.group.server(number).logged("stopping the member"), 0);
    }
}

#[tokio::test]
async fn a_majority_that_has_served_since_the_command_wins_after_its_restart() {
    let mut site = Site::start(3, 3, &[]);
    site.settle().await;
    site.group.kill(0);
    let directory = site.group.directory(0).to_str().unwrap();
    assert_done(kvtool(&["force-new-cluster", "--data-dir", directory]));
    site.put_through(1, "majority").await;
    // The first change of the file may record a read from before the command.
    let served = site.group.directory(1).join("log/SERVED");
    for _ in 0..2 {
        let before = fs::read(&served).ok();
        eventually("m1 records its quorum", async || {
            fs::read(&served).ok() != before
        })
        .await;
    }
    (1..3).for_each(|number| site.group.kill(number));
    site.group.start(0);
    site.put("forced").await;
    site.group.start(1);
    assert!(site.group.server(0).wait_for_log("stopping the member"));
    site.group.start(2);
    assert_eq!(site.keys(1).await, "majority");
    site.wait_for_status(0, "--bump-revision").await;
}

#[tokio::test]
async fn the_requests_and_the_client_port_of_a_silent_server_prevent_a_recovery() {
    let mut site = Site::start(2, 2, &[]);
    site.settle().await;
    site.put_through(1, "a").await;
    site.keys(0).await;
    let port = site.group.server(1).port();
    site.group.wipe(1);
    // The server listens on other ports, so it can call but cannot be called.
    let (common, peer_url) = (site.group.command(1), site.group.peer_url(1).to_owned());
    let hide = |it: &str| match it.starts_with("http://") {
        true => format!("http://127.0.0.1:{}", free_port()),
        false => it.to_owned(),
    };
    let mut command = support::kvtool();
    command.args(common.get_args().map(|it| hide(it.to_str().unwrap())));
    command.args(["--initial-advertise-peer-urls", &peer_url]);
    let hidden = Server::run(command, ([127, 0, 0, 1], port).into());
    assert!(hidden.wait_for_log("no quorum"));
    assert_refused(site.force(0, &[]), "in both directions");

    let _client_port = TcpListener::bind(("127.0.0.1", port)).unwrap();
    site.wait_for_status(0, "m1 accepts connections").await;
}

#[tokio::test]
async fn the_online_command_refuses_a_stopped_server() {
    let mut site = Site::start(2, 2, &[]);
    let members = site.settle().await;
    site.group.kill(1);
    assert_refused(site.force(1, &[]), "no server with --cluster-size runs");
    site.group.start(1);
    assert_eq!(site.settle().await, members);
}

#[tokio::test]
async fn a_full_disk_and_a_dry_run_leave_the_member_running() {
    let Some(disk) = Mount::new("a recovery on a full disk", "size=256m") else {
        return;
    };
    let mut site = Site::with(2, |size| RaftCluster::new(2, &[size]));
    site.group.move_to(0, disk.data());
    site.group.start_all();
    site.settle().await;
    site.put("a").await;
    site.group.wipe(1);
    site.group.start(1);
    site.wait_for_status(0, "force-new-cluster").await;
    for spare in [0, 8192] {
        let filler = disk.fill(spare);
        assert_refused(site.force(0, &[]), "MiB must be free");
        fs::remove_file(filler).unwrap();
    }
    assert_done(site.force(0, &["--dry-run"]));
    assert_eq!(site.group.server(0).logged("stopping the member"), 0);
    assert_done(site.force(0, &[]));
    assert_eq!(site.keys(0).await, "a");
}
