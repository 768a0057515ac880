//! Fault injection for a three-member Raft cluster under load. Whichever member is killed, frozen
//! or partitioned, no acknowledged write is lost or applied twice, no watcher misses an event, and
//! service resumes without intervention.
//!
//! - `KVTOOL_FAULT_SECONDS`: how long each kind of fault is injected. By default, it is done twice.
//! - `KVTOOL_TEST_SEED`: the random seed. It reproduces the choices but not their timing.

pub mod network;
pub mod pairs;
mod testbed;

use crate::support::drill::Drill;
use crate::support::keyspace::put_request;
use crate::support::skip;
use crate::support::sync_fault::SyncFault;
use crate::support::timers::Timers;
use crate::support::wait::TIMEOUT;
use std::time::{Duration, Instant};
use testbed::{SERVERS, Testbed};
use tonic::Code;

/// Downtimes used in rotation, from none to longer than an election.
const AWAY: [Duration; 3] = [
    Duration::ZERO,
    Duration::from_secs(4),
    Duration::from_millis(500),
];

/// Alternating durations of a freeze or partition.
const CUTS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(5)];

/// Picks the member for the next fault: usually the leader, otherwise any member.
async fn victim(drill: &mut Drill<Testbed>) -> usize {
    let leader = drill.site.leader().await;
    match drill.random.one_in(3) {
        true => drill.random.below(SERVERS as u64) as usize,
        false => leader,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_killed_and_comes_back() {
    Timers::Real.choose();
    let drill = Drill::begin("raft kill", async { Some(Testbed::new()) }).await;
    let mut drill = drill.expect("it can always be made");
    let mut times = AWAY.iter().cycle();
    while drill.should_continue().await {
        let victim = victim(&mut drill).await;
        // Sometimes kill all members, which loses anything that none of them had persisted.
        let victims = match drill.random.one_in(4) {
            true => (0..SERVERS).collect(),
            false => vec![victim],
        };
        for victim in &victims {
            drill.site.group.kill(*victim);
        }
        tokio::time::sleep(*times.next().expect("a cycle never ends")).await;
        for victim in victims {
            drill.site.group.start(victim);
        }
        drill.resume().await;
    }
    drill.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_frozen_and_thawed() {
    let drill = Drill::begin("raft frozen", async { Some(Testbed::new()) }).await;
    let mut drill = drill.expect("it can always be made");
    let mut times = CUTS.iter().cycle();
    while drill.should_continue().await {
        let victim = victim(&mut drill).await;
        let since = Instant::now();
        drill.site.group.server(victim).signal("STOP");
        tokio::time::sleep(*times.next().expect("a cycle never ends")).await;
        drill.site.group.server(victim).signal("CONT");
        drill.was_frozen(since);
        drill.resume().await;
    }
    drill.end().await;
}

/// The member keeps serving its clients. Sometimes it crashes during the fault, and sometimes the
/// leader does, whose state it was using.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_disk_of_a_member_stalls_or_is_slow() {
    const TEST: &str = "raft slow disk";
    Timers::Real.choose();
    let drill = Drill::begin(TEST, async { Some(Testbed::new()) }).await;
    let mut drill = drill.expect("it can always be made");
    let mut stalls = false;
    while drill.should_continue().await {
        let victim = victim(&mut drill).await;
        let pid = drill.site.group.server(victim).pid();
        stalls = !stalls;
        let fault = match stalls {
            true => SyncFault::stall(pid).await,
            false => SyncFault::delay(pid, Duration::from_millis(300)).await,
        };
        let Some(fault) = fault else {
            return skip(TEST, "strace is missing or cannot attach");
        };
        tokio::time::sleep(CUTS[1]).await;
        drill.resume().await;
        let leader = drill.site.leader().await;
        let crashed = drill.random.pick(&[None, Some(victim), Some(leader)]);
        if let Some(number) = crashed {
            drill.site.group.server(number).signal("KILL");
            tokio::time::sleep(CUTS[0]).await;
        }
        drop(fault);
        if let Some(number) = crashed {
            drill.site.group.kill(number);
            drill.site.group.start(number);
        }
        drill.resume().await;
    }
    drill.end().await;
}

/// Simulates a lost disk: the member is removed and added again with an empty directory.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_wiped_and_added_again() {
    let drill = Drill::begin("raft wiped", async { Some(Testbed::new()) }).await;
    let mut drill = drill.expect("it can always be made");
    while drill.should_continue().await {
        let victim = victim(&mut drill).await;
        drill.site.group.wipe(victim);
        drill.site.replace(victim).await;
        drill.resume().await;
    }
    drill.end().await;
}

/// The partitioned member stays reachable for its clients.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_cut_off_from_the_others() {
    const TEST: &str = "raft network";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::with_network(TEST) }).await else {
        return;
    };
    let mut times = CUTS.iter().cycle();
    while drill.should_continue().await {
        let victim = victim(&mut drill).await;
        drill.site.cut(victim, true);
        tokio::time::sleep(*times.next().expect("a cycle never ends")).await;
        drill.site.cut(victim, false);
        drill.resume().await;
    }
    drill.end().await;
}

/// Leadership moves to a member with free space before the leader's disk is full.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_with_a_nearly_full_disk_steps_down() {
    let Some(site) = Testbed::with_disks("raft disk nearly full") else {
        return;
    };
    let full = site.leader().await;
    site.fill_disk(full, 48 << 20);
    let put = async |number: usize| {
        let request = put_request("key", "");
        site.group.client(number).await.kv.put(request).await
    };
    let moved = async {
        while site.leader().await == full {
            // Some of these puts may be rejected.
            let _ = put(full).await;
        }
        for number in 0..SERVERS {
            while put(number).await.is_err() {}
        }
    };
    let moved = tokio::time::timeout(TIMEOUT, moved).await;
    moved.expect("a member with free space becomes the leader");
    assert_ne!(site.leader().await, full);
    let status = crate::storage::compression::kvtool(&site.group.endpoint(full), &["status"], 0);
    assert!(
        status.contains("warning: the disk is nearly full"),
        "{status}"
    );
    // With a second full disk, no quorum has free space.
    let second = site.leader().await;
    let filler = site.fill_disk(second, 48 << 20);
    let refused = async {
        for number in 0..SERVERS {
            while put(number).await.is_ok() {}
            let refusal = put(number).await.expect_err("no member takes it");
            assert_eq!(refusal.code(), Code::ResourceExhausted, "{refusal}");
        }
    };
    let refused = tokio::time::timeout(TIMEOUT, refused).await;
    refused.expect("nothing is added");
    std::fs::remove_file(filler).expect("removes");
    let taken = async {
        for number in 0..SERVERS {
            while put(number).await.is_err() {}
        }
    };
    let taken = tokio::time::timeout(TIMEOUT, taken).await;
    taken.expect("writes succeed once space is freed");
}

/// The member exits rather than acknowledge a write that it cannot persist.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_with_a_full_disk_exits_and_recovers() {
    const TEST: &str = "raft disk full";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::with_disks(TEST) }).await else {
        return;
    };
    while drill.should_continue().await {
        let victim = victim(&mut drill).await;
        let filler = drill.site.fill_disk(victim, 0);
        let server = drill.site.group.server(victim);
        // The load must first use up what the log has preallocated, which takes long on a busy machine.
        assert!((0..5).any(|_| server.wait_for_log("is full")));
        let status = server.wait_exit();
        let log = server.log();
        assert!(!status.success() && log.contains("is full"), "{log}");
        std::fs::remove_file(filler).expect("it was made");
        drill.site.group.start(victim);
        drill.resume().await;
    }
    drill.end().await;
}
