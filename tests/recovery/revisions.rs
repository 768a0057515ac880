//! Takes clients through every way in which they can meet another history. They must get a revision
//! above all that they have seen, and find those compacted.
//!
//! [`WAYS`] has the ways that need nothing but kvtool, and `kubernetes::revisions` repeats them under
//! an API server. These tests cover the others:
//!
//! | Way | Test |
//! |---|---|
//! | `instance restore`, and a recovery with tenants | `tenants::generations` |
//! | `--force-new-cluster` on etcd's own directory | `dropin::takeover` |
//! | A restore or failover of FoundationDB | `faults::rollback`, `faults::operations` |
//! | `resync` of the side that a forced promotion has replaced | `standby::resync` |
#![allow(clippy::unwrap_used)]

use crate::cluster::fdb_faults::clock::Clock;
use crate::recovery::backup::Archive;
use crate::recovery::snapshots::etcdutl;
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::{everything, header, revision, watch};
use crate::support::server::{Server, free_port};
use crate::support::skip;
use crate::support::wait::block_until;
use kvtool::pb::etcdserverpb::{PutRequest, WatchCreateRequest};
use std::collections::HashMap;
use std::fs;
use std::process::{Command, Output};
use tempfile::TempDir;

/// The number in the manual.
const BUMP: &str = "--bump-revision=1000000000";
const NO_BUMP: &str = "--bump-revision=0";
/// This bump does not pass the clock, even just after another one.
const SMALL_BUMP: &str = "--bump-revision=1";
/// This bump gives an instance the revision that a recovery of 0.4.0 gives it.
const LONG_BUMP: &str = "--bump-revision=1000000000000000";

#[derive(Debug, Clone, Copy)]
pub enum Way {
    ForceNewCluster,
    SnapshotRestore,
    ForceNewClusterOnline,
    SnapshotRestoreOnEachMember,
    PlainRestoreOnEachMember,
    EtcdForceNewCluster,
    /// The operator's step after any rollback that no server can notice.
    CompactOldCopy,
    BackupRestore,
    RestoreFromSnapshot,
    RestoreFromArchive,
    PromoteWithBump,
    Promote,
}

pub const WAYS: [Way; 12] = [
    Way::ForceNewCluster,
    Way::SnapshotRestore,
    Way::ForceNewClusterOnline,
    Way::SnapshotRestoreOnEachMember,
    Way::EtcdForceNewCluster,
    Way::CompactOldCopy,
    Way::PlainRestoreOnEachMember,
    Way::BackupRestore,
    Way::RestoreFromSnapshot,
    Way::RestoreFromArchive,
    Way::PromoteWithBump,
    Way::Promote,
];

/// Up to two servers, which can go back to one saved state. Clients use the first one.
pub struct Site {
    servers: [Option<Server>; 2],
    ports: [u16; 2],
    peer_urls: [String; 2],
    archive: Archive,
    bump: &'static str,
    clock: Option<Clock>,
    directory: TempDir,
}

impl Site {
    pub fn start() -> Self {
        let mut site = Self {
            servers: [None, None],
            ports: [free_port(), free_port()],
            peer_urls: [(); 2].map(|()| format!("http://127.0.0.1:{}", free_port())),
            archive: Archive::new(),
            bump: BUMP,
            clock: None,
            directory: tempfile::tempdir().unwrap(),
        };
        std::os::unix::fs::symlink(support::KVTOOL, site.directory.path().join("etcd")).unwrap();
        site.serve(0, "");
        site.wait_until_healthy(0);
        site
    }

    pub fn endpoint(&self, number: usize) -> String {
        format!("http://127.0.0.1:{}", self.ports[number])
    }

    pub async fn client(&self) -> Client {
        Client::connect(&self.endpoint(0)).await.unwrap()
    }

    fn command(&self, line: &str) -> Command {
        let (program, line) = match line.strip_prefix("etcd ") {
            Some(flags) => (self.directory.path().join("etcd"), flags),
            None => (support::KVTOOL.into(), line),
        };
        let mut command = support::clean(program);
        command.current_dir(&self.directory);
        if let Some(clock) = &self.clock {
            clock.apply_to(&mut command);
        }
        command.args(line.split_whitespace());
        command
    }

    fn output(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    fn run(&self, line: &str) {
        let output = self.output(line);
        assert!(output.status.success(), "{line}: {output:?}");
    }

    /// Adds the flags with which a command reaches a server.
    fn at(&self, number: usize, line: &str) -> String {
        let url = self.endpoint(number);
        format!("{line} --endpoints={url} --dial-timeout=60s --command-timeout=60s")
    }

    fn wait_until_healthy(&self, number: usize) {
        let dump = self.at(number, "dump --prefix=none");
        block_until("a read", || self.output(&dump).status.success());
    }

    fn member(&self, number: usize) -> String {
        let url = &self.peer_urls[number];
        format!("--name=m{number} --data-dir=m{number} --initial-advertise-peer-urls={url}")
    }

    fn launch(&mut self, number: usize, line: &str) {
        let (member, url, peer) = (
            self.member(number),
            self.endpoint(number),
            &self.peer_urls[number],
        );
        let command = self.command(&format!(
            "{line} {member} --listen-client-urls={url} --advertise-client-urls={url} \
             --listen-peer-urls={peer}"
        ));
        let address = ([127, 0, 0, 1], self.ports[number]).into();
        self.servers[number] = Some(Server::launch(command, address));
    }

    fn serve(&mut self, number: usize, flags: &str) {
        self.launch(number, &format!("serve {flags}"));
    }

    /// Without a bump, the result stands for a disk that lacks the later writes.
    fn restore(&self, number: usize, flags: &str) {
        let [first, second] = &self.peer_urls;
        let member = self.member(number);
        self.run(&format!(
            "snapshot restore saved.db {member} --initial-cluster=m0={first},m1={second} {flags}"
        ));
    }

    pub fn save(&self) {
        self.run(&self.at(0, "snapshot save saved.db"));
        let mut backup = self.archive.run(self.servers[0].as_ref().unwrap(), &[]);
        assert!(backup.terminate().success(), "{}", backup.log());
    }

    fn wipe(&mut self) {
        self.servers = [None, None];
        for name in ["m0", "m1"] {
            let _ = fs::remove_dir_all(self.directory.path().join(name));
        }
    }

    /// Makes the first server a standby of the second one, which has the saved state.
    fn follow(&mut self) {
        self.run(&format!(
            "snapshot restore saved.db --data-dir=m1 {NO_BUMP}"
        ));
        self.serve(1, "");
        self.serve(0, &format!("--follow={}", self.endpoint(1)));
        self.wait_until_healthy(0);
    }

    fn promote(&mut self, flags: &str) {
        self.servers[1] = None;
        self.run(&self.at(0, &format!("promote --force {flags}")));
    }

    /// Loses all that has happened since [`save`](Self::save), including earlier recoveries.
    pub fn go_back(&mut self, way: Way) {
        self.wipe();
        let alone = format!("--initial-cluster=m0={}", self.peer_urls[0]);
        let both = format!("{alone},m1={}", self.peer_urls[1]);
        let bumped = format!("{} --mark-compacted", self.bump);
        match way {
            Way::ForceNewCluster => {
                self.restore(0, NO_BUMP);
                self.run("force-new-cluster --data-dir=m0");
                self.serve(0, "");
            }
            Way::SnapshotRestore => {
                self.run(&format!("snapshot restore saved.db --data-dir=m0 {bumped}"));
                self.serve(0, "");
            }
            Way::ForceNewClusterOnline => {
                self.restore(0, NO_BUMP);
                (0..2).for_each(|it| self.serve(it, &format!("{both} --cluster-size=2")));
                let force = "force-new-cluster --online --data-dir=m0";
                block_until(force, || self.output(force).status.success());
            }
            Way::SnapshotRestoreOnEachMember => {
                (0..2).for_each(|it| self.restore(it, &bumped));
                (0..2).for_each(|it| self.serve(it, &both));
                self.wait_until_healthy(1);
            }
            Way::PlainRestoreOnEachMember => {
                // The token keeps the cluster ID apart from that of the other restores.
                (0..2).for_each(|it| self.restore(it, "--initial-cluster-token=plain"));
                (0..2).for_each(|it| self.serve(it, &both));
                self.wait_until_healthy(1);
            }
            Way::EtcdForceNewCluster => {
                self.restore(0, NO_BUMP);
                self.launch(0, &format!("etcd --force-new-cluster {both}"));
            }
            Way::CompactOldCopy => {
                self.run(&format!(
                    "snapshot restore saved.db --data-dir=m0 {NO_BUMP}"
                ));
                self.serve(0, "");
                self.wait_until_healthy(0);
                self.run(&self.at(0, &format!("compact {}", self.bump)));
            }
            Way::BackupRestore => {
                let (file, report) = self.archive.restore(&[]);
                assert_eq!(format!("--bump-revision={}", report["bump_revision"]), BUMP);
                let file = file.display();
                self.run(&format!("snapshot restore {file} --data-dir=m0 {bumped}"));
                self.serve(0, "");
            }
            Way::RestoreFromSnapshot => {
                self.serve(
                    0,
                    &format!("{alone} --cluster-size=1 --restore-from=saved.db"),
                );
            }
            Way::RestoreFromArchive => {
                let url = &self.archive.url;
                self.serve(0, &format!("{alone} --cluster-size=1 --restore-from={url}"));
            }
            Way::PromoteWithBump => {
                self.follow();
                self.promote(self.bump);
            }
            Way::Promote => {
                self.follow();
                self.promote("");
            }
        }
        self.wait_until_healthy(0);
    }

    /// Writes a key that the saved state lacks, and returns its revision.
    async fn diverge(&self) -> i64 {
        let request = PutRequest {
            key: "lost".into(),
            ..PutRequest::default()
        };
        let response = self.client().await.kv.put(request).await.unwrap();
        response.into_inner().header.unwrap().revision
    }
}

/// Returns what a client sends for a revision if it prints 14 digits, as Lua's cjson does.
pub fn with_14_digits(revision: i64) -> i64 {
    format!("{:.13e}", revision as f64).parse::<f64>().unwrap() as i64
}

fn watch_from(start_revision: i64) -> WatchCreateRequest {
    WatchCreateRequest {
        key: "lost".into(),
        start_revision,
        ..WatchCreateRequest::default()
    }
}

/// `send` converts a revision as the client does.
async fn take_all_ways(mut site: Site, send: fn(i64) -> i64) {
    site.save();
    let mut seen = site.diverge().await;
    let first = header(&site.client().await).await;
    let mut terms = HashMap::from([(first.cluster_id, first.raft_term)]);
    // The first way is repeated, so that each one both follows and precedes another.
    for way in WAYS.into_iter().chain([WAYS[0]]) {
        site.go_back(way);
        let client = site.client().await;
        let now = header(&client).await;
        let before = terms.insert(now.cluster_id, now.raft_term);
        // A standby is bootstrapped as a new cluster, and needs a token of its own.
        let is_standby = matches!(way, Way::Promote | Way::PromoteWithBump);
        assert!(
            is_standby || before < Some(now.raft_term),
            "{way:?} goes from the term {before:?} to {}",
            now.raft_term
        );
        let raised = now.revision;
        assert!(raised > seen, "{way:?} goes from {seen} to {raised}");
        assert_eq!(send(raised + 1), raised + 1, "{way:?}");
        assert_eq!(everything(&client, 0).await, [], "{way:?}");
        let old = watch(&client, watch_from(send(seen + 1))).await;
        let new = watch(&client, watch_from(send(raised + 1))).await;
        seen = site.diverge().await;
        for ((_requests, mut responses), expected) in [(old, (raised, 0)), (new, (0, 1))] {
            assert!(responses.message().await.unwrap().unwrap().created);
            let next = responses.message().await.unwrap().unwrap();
            assert_eq!(
                (next.compact_revision, next.events.len()),
                expected,
                "{way:?}"
            );
        }
    }
}

#[tokio::test]
async fn every_way_continues_above_all_others_within_14_digits() {
    take_all_ways(Site::start(), with_14_digits).await;
}

#[tokio::test]
async fn no_way_goes_back_from_a_revision_with_16_digits() {
    let mut site = Site::start();
    site.bump = SMALL_BUMP;
    site.run(&site.at(0, &format!("compact {LONG_BUMP}")));
    take_all_ways(site, |revision| revision).await;
}

#[tokio::test]
async fn standby_exceeds_a_revision_that_it_has_seen_but_not_copied() {
    let mut site = Site::start();
    site.diverge().await;
    site.save();
    site.wipe();
    site.follow();
    site.run(&site.at(1, &format!("compact {LONG_BUMP}")));
    let seen = revision(&Client::connect(&site.endpoint(1)).await.unwrap()).await;
    block_until("the standby sees the revision", || {
        let status = site.output(&site.at(0, "status -ojson")).stdout;
        let status: serde_json::Value = serde_json::from_slice(&status).unwrap();
        status[0]["standby"]["lag_revisions"].as_i64() > Some(seen / 2)
    });
    site.promote(BUMP);
    assert!(site.diverge().await > seen);
}

#[tokio::test]
async fn bumps_in_a_row_cancel_watchers_and_stay_below_the_next_restore() {
    let mut site = Site::start();
    site.save();
    let (client, mut seen) = (site.client().await, 0);
    for _ in 0..3 {
        let (_requests, mut responses) = watch(&client, watch_from(0)).await;
        assert!(responses.message().await.unwrap().unwrap().created);
        site.run(&site.at(0, &format!("compact {SMALL_BUMP}")));
        seen = site.diverge().await;
        let next = responses.message().await.unwrap().unwrap();
        assert_eq!(next.compact_revision, seen - 1);
    }
    site.go_back(Way::RestoreFromSnapshot);
    assert!(site.diverge().await > seen);
}

#[tokio::test]
async fn given_bump_is_the_least_increase_just_after_a_raise() {
    let mut site = Site::start();
    site.run(&site.at(0, &format!("compact {BUMP}")));
    let saved = site.diverge().await;
    site.save();
    let mut seen = saved + 1_000_000_000;
    for way in [
        Way::SnapshotRestore,
        Way::CompactOldCopy,
        Way::PromoteWithBump,
    ] {
        site.go_back(way);
        let raised = site.diverge().await;
        assert!(raised > seen, "{way:?} goes from {saved} to {raised}");
        seen = raised;
    }
    // The status names a bump that is safe while the revision is ahead of the clock.
    let status = site.output(&site.at(0, "status -ojson")).stdout;
    let status = String::from_utf8(status).unwrap();
    let advice = format!("--bump-revision {}", seen + 1_000_000_000);
    assert!(status.contains(&advice), "{status}");
    site.bump = advice.leak();
    site.go_back(Way::SnapshotRestore);
    assert!(site.diverge().await > seen);
}

#[tokio::test]
async fn restore_by_etcdutl_reads_the_clock_only_if_it_has_a_bump() {
    let Some(etcdutl) = etcdutl() else {
        return skip("a bump by etcdutl", "etcdutl is not installed");
    };
    let mut site = Site::start();
    let saved = site.diverge().await;
    site.save();
    site.go_back(Way::EtcdForceNewCluster);
    let mut seen = site.diverge().await;
    let bumped = format!("{BUMP} --mark-compacted");
    for (size, flags) in [(1, &*bumped), (2, &bumped), (2, "")] {
        site.wipe();
        let members = Vec::from_iter((0..size).map(|it| format!("m{it}={}", site.peer_urls[it])));
        let cluster = format!("--initial-cluster={}", members.join(","));
        for number in 0..size {
            let line = format!(
                "snapshot restore saved.db {} {cluster} {flags}",
                site.member(number)
            );
            let mut restore = Command::new(etcdutl);
            restore
                .current_dir(&site.directory)
                .args(line.split_whitespace());
            assert!(restore.output().unwrap().status.success());
            site.launch(number, &format!("etcd {cluster}"));
        }
        (0..size).for_each(|it| site.wait_until_healthy(it));
        let next = site.diverge().await;
        match flags {
            "" => assert_eq!(next, saved + 1),
            _ => assert!(next > seen, "{size} members go from {seen} to {next}"),
        }
        seen = next;
    }
}

#[tokio::test]
async fn plainly_wrong_clock_is_named_and_not_used() {
    for years in [-50, 40] {
        let Some(clock) = Clock::new("a restore with a wrong clock") else {
            return;
        };
        clock.set_offset(years * 365 * 24 * 3600);
        let mut site = Site::start();
        site.save();
        site.clock = Some(clock);
        for way in [Way::SnapshotRestore, Way::RestoreFromSnapshot] {
            site.go_back(way);
            assert_eq!(site.diverge().await, 1_000_000_002);
            assert!(
                site.servers[0]
                    .as_ref()
                    .unwrap()
                    .wait_for_log("set the clock")
            );
            let status = site.output(&site.at(0, "status"));
            assert!(format!("{status:?}").contains("set the clock"));
        }
    }
}
