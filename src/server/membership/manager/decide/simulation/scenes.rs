//! Fixed orders of events after a recovery, and the side that must win.

use super::super::advice::{choices, diagnose};
use super::super::recovery::{Archived, Keep};
use super::store::Content;
use super::{Disk, Process, World};

impl World {
    /// Lets the running servers work on these networks.
    fn pass(&mut self, seconds: usize, networks: [u8; 3]) {
        (0..3).for_each(|it| self.hosts[it].network = networks[it]);
        let running = Vec::from_iter((0..3).filter(|it| !self.is_down(*it)));
        for _ in 0..seconds {
            running.iter().for_each(|it| self.run_raft(*it, false));
            self.tick();
            running.iter().for_each(|it| self.manage(*it));
        }
    }

    /// Returns a cluster in which m0 was forced, as it advised on these networks.
    fn forced(networks: [u8; 3]) -> Self {
        let mut world = Self::formed(3, 3);
        world.pass(3, [0; 3]);
        world.pass(20, networks);
        world.follow_advice(0, false);
        world.pass(3, networks);
        assert!(world.events.contains("is forced") && world.leads(0));
        world
    }
}

#[test]
fn quorum_that_returns_after_the_command_wins_only_if_it_has_lasted() {
    for (seconds, does_forced_win) in [(2, true), (20, false)] {
        let mut world = World::forced([0, 1, 2]);
        world.pass(seconds, [0, 1, 1]);
        assert!(world.has_leader(1));
        world.pass(5, [0; 3]);
        assert_eq!(world.leads(0), does_forced_win, "{seconds}");
        assert_eq!(world.has_leader(1), !does_forced_win, "{seconds}");
    }
}

#[test]
fn advice_does_not_return_to_a_forced_member_that_has_lost() {
    let mut world = World::forced([0, 1, 1]);
    world.pass(5, [0; 3]);
    world.hosts[2].process = Process::Down;
    world.pass(20, [0; 3]);
    let advice = diagnose(&world.survey(&world.ask(1))).unwrap();
    assert!(
        advice.contains("no response from m2") && !advice.contains("on m0: (1)"),
        "{advice}"
    );
}

#[test]
fn old_member_whose_quorum_has_joined_the_forced_one_does_not_stop_it() {
    let mut world = World::forced([0, 1, 1]);
    (world.hosts[2].process, world.hosts[2].disk) = (Process::Down, Disk::default());
    world.hosts[2].network = 0;
    world.manage(2);
    world.pass(10, [0, 1, 0]);
    world.pass(5, [0; 3]);
    assert!(world.has_leader(0) && world.store(1).facts.is_forked);
}

/// The longer that cluster goes on, the further m2 gets: to a learner, to a state and to a vote.
#[test]
fn cluster_that_was_given_up_gains_no_claim_through_a_new_member() {
    for (seconds, restarts_chosen) in (0..6).flat_map(|it| [(it, false), (it, true)]) {
        let mut world = World::forced([0, 1, 2]);
        world.pass(2, [0, 1, 1]);
        world.pass(5, [0; 3]);
        assert!(world.leads(0) && (1..3).all(|it| world.store(it).facts.is_forked));
        let plan = world.plan(1, Keep::Own).unwrap();
        world.carry_out(1, plan, Keep::Own);
        let chosen = world.store(1).generation().cloned();
        world.manage(2);
        assert!(world.hosts[2].disk.store.is_none());
        world.pass(seconds, [0, 1, 0]);
        if restarts_chosen {
            (world.hosts[1].process, world.hosts[1].network) = (Process::Down, 0);
            world.manage(1);
        }
        world.pass(15, [0; 3]);
        assert!(world.is_healthy(3), "{seconds} {restarts_chosen}");
        assert_eq!(world.store(0).generation(), chosen.as_ref());
    }
}

/// Returns five servers of which m0 and m1 survive, and have continued their logs with these entries.
/// A digit begins a term that is so much later than the last shared one, a letter is a write, and a
/// bar commits the entries before it.
fn survivors(logs: [&str; 2]) -> World {
    let mut world = World::formed(5, 5);
    (0..5).for_each(|it| world.hosts[it].process = Process::Down);
    for (number, entries) in logs.into_iter().enumerate() {
        let store = world.store_mut(number);
        let shared = store.term;
        store.commit(store.log.len());
        for entry in entries.chars() {
            if let Some(later) = entry.to_digit(10) {
                store.term = shared + u64::from(later);
                store.append(Content::Nothing);
            } else if entry == '|' {
                store.commit(store.log.len());
            } else {
                store.append(Content::Write(entry.into()));
            }
        }
    }
    for _ in 0..20 {
        (0..2).for_each(|it| world.manage(it));
        world.tick();
    }
    world
}

/// Old copies can elect a leader that lacks committed entries, even in a term that was used before.
#[test]
fn later_log_that_old_copies_may_have_begun_is_not_kept_without_a_choice() {
    for logs in [
        ["1xy", "a|"],
        ["a1xy", "ab|"],
        ["1xy", "1a|"],
        ["2xy", "1a|"],
        ["1|xy", "1a|"],
    ] {
        let mut world = survivors(logs);
        let refusal = world.plan(0, Keep::Newest).unwrap_err();
        assert!(refusal.contains("writes that m1 has"), "{logs:?} {refusal}");
        let asked = world.ask(0);
        let choices = choices(&world.survey(&asked), &Archived::Nothing);
        assert!(choices[0].loses.contains("m1") && choices[1].loses.contains("m0"));
    }
}

#[test]
fn later_log_that_must_have_the_committed_entries_is_kept() {
    for logs in [["ab", "a|"], ["1a|bc", "1ab|"], ["a|1b", "a|"]] {
        let mut world = survivors(logs);
        let plan = world.plan(0, Keep::Newest).unwrap();
        world.carry_out(0, plan, Keep::Newest);
        assert!(world.events.contains("is forced"), "{logs:?}");
    }
}
