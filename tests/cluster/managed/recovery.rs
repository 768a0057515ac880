//! Recovers clusters whose servers have different histories, and starts none by mistake.

use super::liveness::assert_done;
use super::site::{Site, copy, kvtool};
use crate::support;
use crate::support::advice;
use crate::support::client::get;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::eventually;
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::time::Duration;

#[tokio::test]
async fn a_reply_from_another_server_starts_no_empty_cluster() {
    let mut site = Site::with(3, |size| RaftCluster::new(3, &[size]));
    // The name of m2 leads to m1.
    let [own, other] = [1, 2].map(|number| site.group.peer_url(number).to_owned());
    let common = site.group.command(1);
    let arguments = common.get_args().map(|it| it.to_str().unwrap().to_owned());
    let both = |it: String| {
        if it == own {
            format!("{own},{other}")
        } else {
            it
        }
    };
    let mut command = support::kvtool();
    command.args(arguments.map(both));
    command.args(["--initial-advertise-peer-urls", &own]);
    site.group.start_as(1, command);
    site.group.start(0);
    let first = site.group.server(0);
    assert!(first.wait_for_log("its name leads to the server"));
    assert_eq!(first.logged("bootstrapping"), 0);
}

#[tokio::test]
async fn one_survivor_agrees_to_the_command_and_the_revision_rises() {
    let mut site = Site::start(4, 4, &[]);
    site.settle().await;
    site.put("a").await;
    for number in 2..4 {
        site.keys(number).await;
    }
    site.group.kill(3);
    let lost = site.put("b").await;
    site.keys(2).await;
    site.group.kill(2);
    (0..2).for_each(|number| site.group.wipe(number));
    site.group.start_all();
    site.wait_for_status(3, "on m2: (1)").await;

    let (is_done, text) = site.force(2, &["--dry-run"]);
    assert!(
        is_done && text.contains("entries that m2 committed"),
        "{text}"
    );
    assert_eq!(site.force_everywhere(&[]), [2]);
    site.settle().await;
    assert!(site.force_everywhere(&[]).is_empty());
    assert_eq!(site.keys(3).await, "a b");
    assert!(site.put("c").await.revision > lost.revision + 1_000_000_000);
    assert!(!site.status(3).contains("replaced"));
}

/// Returns a cluster in which m0 was forced, while m1 and m2 went on with the key `majority`.
async fn split() -> Site {
    let mut site = Site::start(3, 3, &[]);
    site.settle().await;
    site.put("a").await;
    site.group.kill(0);
    site.put_through(1, "majority").await;
    (1..3).for_each(|number| assert!(site.group.server(number).terminate().success()));
    let directory = site.group.directory(0).to_str().unwrap();
    assert!(kvtool(&["force-new-cluster", "--data-dir", directory]).0);
    site.group.start(0);
    site.put("forced").await;
    for number in 1..3 {
        site.group.start(number);
        site.wait_for_status(number, "--keep cluster").await;
        assert_eq!(site.group.server(number).logged("ready to serve"), 0);
    }
    site
}

#[tokio::test]
async fn a_majority_with_other_writes_waits_and_keeps_them_when_it_joins() {
    let mut site = split().await;
    site.wait_for_status(0, "the data on m1, m2 has another history")
        .await;
    // The others must not go on as a second cluster while the forced server is away.
    site.group.kill(0);
    site.wait_for_status(1, "no quorum").await;
    site.group.start(0);
    site.put("forced").await;
    // The command outlasts a pause of the cluster that is longer than two surveys.
    let pid = Pid::from_raw(site.group.server(0).pid() as i32).unwrap();
    kill_process(pid, Signal::STOP).unwrap();
    std::thread::spawn(move || {
        std::thread::sleep(Duration::from_secs(8));
        kill_process(pid, Signal::CONT)
    });
    for number in 1..3 {
        assert_done(site.force(number, &["--keep=cluster"]));
    }
    site.settle().await;
    assert_eq!(site.keys(1).await, "a forced");
    assert!(site.replaced(1).contains("majority"));
    site.wait_for_status(1, "may have writes that the cluster lacks")
        .await;
    let page = get(site.group.server(1).port(), "/metrics").await;
    assert!(page.contains("\nkvtool_replaced_stores 1\n"), "{page}");
    fs::remove_dir_all(site.group.directory(1).join("replaced")).unwrap();
    eventually("the warning ends", async || {
        !site.status(1).contains("warning")
    })
    .await;
}

#[tokio::test]
async fn the_operator_can_keep_the_history_of_a_waiting_server() {
    let site = split().await;
    let (is_done, refusal) = site.force(1, &[]);
    assert!(!is_done);
    let saved = advice::paste(advice::proposed(&refusal, "--keep own"), &site.file(""));
    assert!(advice::history(&saved).contains("majority"));
    site.settle().await;
    assert_eq!(site.keys(0).await, "a majority");
    assert!(site.replaced(0).contains("forced"));
}

#[tokio::test]
async fn a_copy_from_the_time_of_one_member_takes_no_writes() {
    let mut site = Site::start(3, 1, &[]);
    site.put("a").await;
    assert!(site.group.server(0).terminate().success());
    copy(site.group.directory(0), &site.file("copy"));
    site.resize(3);
    site.group.start(0);
    site.settle().await;
    site.put("b").await;
    site.keys(1).await;
    site.group.wipe(0);
    copy(&site.file("copy"), site.group.directory(0));

    let common = site.group.command(0);
    let arguments = common.get_args().map(|it| it.to_str().unwrap());
    let unmanaged = Vec::from_iter(arguments.filter(|it| !it.starts_with("--cluster-size")));
    let (is_done, text) = kvtool(&unmanaged);
    assert!(!is_done && text.contains("is an outdated copy"), "{text}");

    site.group.start(0);
    assert_eq!(site.keys(0).await, "a b");
    assert_eq!(site.group.server(0).logged("an outdated copy"), 1);
    site.settle().await;
}

#[tokio::test]
async fn status_fails_for_two_generations_that_cannot_reach_each_other() {
    let mut group = RaftCluster::new(2, &[]);
    group.start_all();
    let mut site = Site::with(2, |_| group);
    site.settle().await;
    site.put("a").await;
    (0..2).for_each(|number| site.group.kill(number));
    for number in 0..2 {
        let directory = site.group.directory(number).to_str().unwrap();
        assert!(kvtool(&["force-new-cluster", "--data-dir", directory]).0);
    }
    site.group.start_all();
    for number in 0..2 {
        site.put_through(number, "b").await;
    }
    let endpoints = [0, 1].map(|number| site.group.endpoint(number)).join(",");
    let (is_healthy, text) = kvtool(&["status", "--check", "--endpoints", &endpoints]);
    assert!(!is_healthy && text.contains("another generation"), "{text}");
}

#[tokio::test]
async fn a_running_server_exits_if_another_directory_takes_the_place_of_its_own() {
    let mut site = Site::start(1, 1, &[]);
    site.put("a").await;
    let (directory, volume) = (site.group.directory(0).to_owned(), site.file("volume"));
    fs::create_dir(&volume).unwrap();
    site.group.server(0).signal("STOP");
    fs::rename(&directory, site.file("hidden")).unwrap();
    fs::rename(volume, &directory).unwrap();
    let server = site.group.server(0);
    server.signal("CONT");
    assert!(!server.wait_exit().success() && server.logged("a volume was mounted") > 0);
}
