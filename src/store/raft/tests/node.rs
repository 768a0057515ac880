//! Tests of cases that the simulator reaches too rarely.
#![allow(clippy::unwrap_used)]

mod fork;
mod unsynced;

use crate::store::raft::protocol::apply::evaluate;
use crate::store::raft::protocol::node::{Node, Settings};
use crate::store::raft::sim::disk::{Disk, Shared};
use crate::store::raft::{Point, Refusal, Role, encode};
use crate::store::{Batch, BatchId, Op};
use bytes::Bytes;
use raft::eraftpb::{ConfState, Entry, HardState, Message, MessageType};

struct Member {
    core: Node<Shared>,
    disk: Disk,
}

fn member(voters: &[u64], point_index: u64) -> Member {
    let members = ConfState {
        voters: voters.to_vec(),
        ..ConfState::default()
    };
    let point = Point {
        index: point_index,
        term: 1,
        members,
    };
    member_at(point)
}

fn member_at(point: Point) -> Member {
    let disk = Disk::new(point.clone());
    let settings = Settings {
        id: 1,
        opening: 7,
        election_ticks: 10,
        heartbeat_ticks: 1,
    };
    let core = Node::new(&settings, disk.log.clone(), HardState::default(), point);
    Member { core, disk }
}

/// Creates a sole voter whose cluster also has learner 2.
fn voter_with_learner(point_index: u64) -> Member {
    let members = ConfState {
        voters: vec![1],
        learners: vec![2],
        ..ConfState::default()
    };
    member_at(Point {
        index: point_index,
        term: 1,
        members,
    })
}

fn data() -> Bytes {
    data_of(Vec::new())
}

fn data_of(ops: Vec<Op>) -> Bytes {
    let id = BatchId {
        writer: 1,
        sequence: 1,
    };
    encode(&Batch {
        id,
        guard: None,
        ops,
    })
}

impl Member {
    /// Processes every pending `Ready` and returns the messages that were sent.
    fn settle(&mut self) -> Vec<Message> {
        let mut sent = Vec::new();
        while let Some(mut turn) = self.core.begin() {
            sent.append(&mut turn.send);
            self.disk.write(&turn.write);
            self.disk.log.borrow_mut().sync();
            let effects = self.core.end(turn);
            sent.extend(effects.send);
            let (point, map) = self.disk.state();
            let outcome = evaluate(map, point, effects.committed).ok().unwrap();
            self.disk.apply(outcome.point.clone(), outcome.changes);
            self.core.record_guards(&outcome.guards);
            self.core.applied(outcome.point);
        }
        sent
    }
}

/// A member that stores an entry proposed after a commit must remember that commit after a crash.
/// Otherwise it could forget an applied membership change and be elected by the old configuration.
#[test]
fn commit_index_is_written_with_the_next_entries() {
    let mut member = member(&[1], 1);
    member.core.campaign();
    member.settle();
    assert_eq!(member.core.status().role, Role::Leader);
    member.core.propose(data(), 1).unwrap();
    member.settle();
    let committed = member.core.point().index;
    member.core.propose(data(), 2).unwrap();
    let turn = member.core.begin().unwrap();
    assert_eq!(turn.write.entries.len(), 1);
    assert_eq!(turn.write.hard_state.unwrap().commit, committed);
}

fn message(kind: MessageType, change: impl FnOnce(&mut Message)) -> Message {
    let mut message = Message {
        to: 1,
        from: 2,
        term: 5,
        ..Message::default()
    };
    message.set_msg_type(kind);
    change(&mut message);
    message
}

fn entries(positions: &[(u64, u64)]) -> Vec<Entry> {
    let entry = |(index, term): &(u64, u64)| Entry {
        index: *index,
        term: *term,
        ..Entry::default()
    };
    positions.iter().map(entry).collect()
}

/// The leader drops the first request, and the retry after a timeout would take half a second.
#[test]
fn follower_asks_again_for_read_index_when_new_leader_has_committed() {
    let mut member = member(&[1, 2, 3], 1);
    member.core.read(1);
    let mut requests_after_append = |index, log_term, commit| {
        let append = message(MessageType::MsgAppend, |append| {
            append.index = index;
            append.log_term = log_term;
            append.commit = commit;
            append.set_entries(entries(&[(index + 1, append.term)]).into());
        });
        member.core.step(append).unwrap();
        let sent = member.settle();
        let is_request = |message: &&Message| message.get_msg_type() == MessageType::MsgReadIndex;
        sent.iter().filter(is_request).count()
    };

    assert!(requests_after_append(1, 1, 1) > 0, "the leader is known");
    assert_eq!(requests_after_append(2, 5, 2), 1, "its first commit");
    assert_eq!(requests_after_append(3, 5, 3), 0, "a later commit");
}

/// raft-rs would panic on these messages or wrongly trust them.
#[test]
fn malformed_messages_are_rejected() {
    use MessageType::*;
    use Refusal::*;
    let append = |positions: &'static [(u64, u64)]| {
        message(MsgAppend, |message| {
            message.index = 1;
            message.log_term = 1;
            message.set_entries(entries(positions).into());
        })
    };
    let refused = [
        (message(MsgHeartbeat, |message| message.to = 3), Misdirected),
        (
            message(MsgHeartbeat, |message| message.from = 1),
            Misdirected,
        ),
        (
            message(MsgHeartbeat, |message| message.from = 0),
            Misdirected,
        ),
        (message(MsgPropose, |_| {}), Senseless),
        (message(MsgHup, |_| {}), Misdirected),
        (message(MsgCheckQuorum, |_| {}), Misdirected),
        (message(MsgTransferLeader, |_| {}), Misdirected),
        (append(&[(3, 1)]), Senseless),
        (append(&[(2, 1), (2, 1)]), Senseless),
        (append(&[(2, 3), (3, 2)]), Senseless),
        (append(&[(2, 6)]), Senseless),
        (message(MsgReadIndex, |_| {}), Senseless),
        (message(MsgReadIndexResp, |_| {}), Senseless),
        (message(MsgSnapshot, |_| {}), Senseless),
        // This member acknowledged entries that it no longer has.
        (message(MsgHeartbeat, |message| message.commit = 9), LogLost),
    ];
    for (message, refusal) in refused {
        let case = format!("{message:?}");
        let mut member = member(&[1, 2, 3], 1);
        assert_eq!(member.core.step(message), Err(refusal), "{case}");
        assert!(member.core.begin().is_none(), "{case}");
    }
    let mut member = member(&[1, 2, 3], 1);
    assert_eq!(member.core.step(append(&[(2, 2), (3, 5)])), Ok(()));
    member.settle();
    assert_eq!(crate::store::raft::Log::last_index(member.core.log()), 3);
}

/// This happens when the cluster continued after a quorum lost its log.
#[test]
fn follower_ahead_of_leader_is_rejected() {
    let mut member = member(&[1], 1);
    member.core.campaign();
    member.settle();
    let ahead = message(MessageType::MsgAppendResponse, |message| {
        message.term = 2;
        message.index = 9;
    });
    assert_eq!(member.core.step(ahead), Err(Refusal::Ahead));
}

/// A sole voter becomes leader immediately. If a crash lost its term, it would reuse that term for
/// different entries.
#[test]
fn sole_voter_sends_nothing_before_its_term_is_durable() {
    let mut member = voter_with_learner(1);
    member.core.campaign();
    member.core.propose(data(), 1).unwrap();
    let turn = member.core.begin().unwrap();
    assert!(turn.write.hard_state.is_some() && turn.write.must_sync);
    assert!(turn.send.is_empty(), "{:?}", turn.send);
    member.disk.write(&turn.write);
    member.disk.log.borrow_mut().sync();
    let sent = member.core.end(turn).send;
    let terms: Vec<u64> = sent.iter().map(|message| message.term).collect();
    assert!(
        !terms.is_empty() && terms.iter().all(|term| *term == 2),
        "{sent:?}"
    );
    // Once the term is durable, new entries are sent before the local write.
    member.settle();
    let heard = message(MessageType::MsgAppendResponse, |message| {
        message.term = 2;
        message.index = 3;
    });
    member.core.step(heard).unwrap();
    member.settle();
    member.core.propose(data(), 2).unwrap();
    assert!(!member.core.begin().unwrap().send.is_empty());
}

/// Keepalives maintain leadership while a large entry is in transit, and their responses do not
/// cause a resend.
#[test]
fn keepalives_maintain_leadership_without_resending_entries() {
    let mut leader = member(&[1, 2], 5);
    leader.core.campaign();
    leader.settle();
    for kind in [
        MessageType::MsgRequestPreVoteResponse,
        MessageType::MsgRequestVoteResponse,
    ] {
        let vote = message(kind, |message| message.term = 2);
        leader.core.step(vote).unwrap();
        leader.settle();
    }
    leader.core.tick();
    let is_keepalive =
        |message: &Message| message.get_msg_type() == MessageType::MsgAppend && message.index == 0;
    let mut keepalive = leader.settle().into_iter().find(is_keepalive).unwrap();
    // Both nodes have ID 1, so rewrite the addresses.
    (keepalive.from, keepalive.to) = (2, 1);
    let mut follower = member(&[1, 2], 5);
    follower.core.step(keepalive).unwrap();
    let mut response = follower.settle().remove(0);
    assert_eq!(follower.core.status().leader, Some(2));
    (response.from, response.to) = (2, 1);
    // Run for longer than the quorum check allows without responses.
    for _ in 0..30 {
        leader.core.step(response.clone()).unwrap();
        let sent = leader.settle();
        assert!(sent.is_empty(), "{sent:?}");
        leader.core.tick();
        leader.settle();
    }
    assert_eq!(leader.core.status().role, Role::Leader);
}

/// Entries for a member that is far behind are read into memory to be sent, so its window is small.
/// The limit does not apply to a member that has caught up.
#[test]
fn lagging_member_has_small_inflight_window() {
    const ENTRIES: u64 = 20;
    let mut member = voter_with_learner(1);
    member.core.campaign();
    member.settle();
    let acknowledge = |member: &mut Member, index| {
        let heard = message(MessageType::MsgAppendResponse, |message| {
            message.term = 2;
            message.index = index;
        });
        member.core.step(heard).unwrap();
    };
    let settle = |member: &mut Member| {
        let sent = member.settle().into_iter();
        sent.filter(|message| !message.entries.is_empty()).count()
    };
    // Each of these entries needs its own message.
    let large = data_of(vec![Op::Set("a".into(), vec![0; 600 << 10].into())]);
    for token in 0..ENTRIES {
        member.core.propose(large.clone(), token).unwrap();
    }
    assert_eq!(settle(&mut member), 0, "the learner has not responded yet");
    acknowledge(&mut member, 2);
    assert_eq!(
        settle(&mut member),
        2,
        "one step reads little from the disk"
    );
    let mut in_flight = 2;
    for index in 3..12 {
        acknowledge(&mut member, index);
        in_flight = in_flight - 1 + settle(&mut member);
    }
    assert_eq!(in_flight, 8);
    let last = crate::store::raft::Log::last_index(member.core.log());
    acknowledge(&mut member, last);
    for token in 0..ENTRIES {
        member.core.propose(data(), ENTRIES + token).unwrap();
    }
    assert_eq!(settle(&mut member), ENTRIES as usize);
}

/// The member needs only the entries after the snapshot, and may be silent while it waits for its
/// disk. The number of entries kept is limited by memory.
#[test]
fn log_after_snapshot_is_kept_until_member_catches_up() {
    const BEGIN: u64 = 1 << 40;
    let mut member = voter_with_learner(BEGIN);
    member.core.campaign();
    member.settle();
    let response = |member: &mut Member, index, reject| {
        let heard = message(MessageType::MsgAppendResponse, |message| {
            message.term = 2;
            message.index = index;
            message.reject = reject;
        });
        member.core.step(heard).unwrap();
        member.settle();
    };
    response(&mut member, BEGIN, true);
    member.core.tick();
    let state = member.core.point().index;
    for token in 0..10 {
        member.core.propose(data(), token).unwrap();
        member.settle();
    }
    response(&mut member, state, false);
    // Any other silent member would count as inactive by now.
    (0..20).for_each(|_| member.core.tick());
    assert!(member.core.keeps_log(state));
    assert!(!member.core.keeps_log(1));
    assert_eq!(member.core.spare_index(), state);
    let last = crate::store::raft::Log::last_index(member.core.log());
    response(&mut member, last, false);
    member.core.tick();
    assert!(!member.core.keeps_log(state));
}

/// The log was kept for lagging members, which may reconnect shortly after the restart.
#[test]
fn log_is_kept_at_startup_until_peers_can_connect() {
    let alone = member(&[1], 5);
    assert_eq!(alone.core.spare_index(), u64::MAX);
    let mut member = voter_with_learner(5);
    assert_eq!(member.core.spare_index(), 0);
    member.core.campaign();
    member.settle();
    assert_eq!(member.core.spare_index(), 0);
    // The log is no longer kept for a peer that stays away.
    (0..100).for_each(|_| member.core.tick());
    assert_eq!(member.core.spare_index(), u64::MAX);
}

/// A stale report must not mark the current term's snapshot as failed.
#[test]
fn snapshot_report_from_earlier_term_is_ignored() {
    let mut member = voter_with_learner(5);
    member.core.campaign();
    member.settle();
    let lags = message(MessageType::MsgAppendResponse, |message| {
        message.term = 2;
        message.index = 5;
        message.reject = true;
    });
    member.core.step(lags).unwrap();
    let sent = member.settle();
    let is_state = |message: &Message| message.get_msg_type() == MessageType::MsgSnapshot;
    assert!(sent.iter().any(is_state), "{sent:?}");
    let kept_behind = member.core.point().index;
    member.core.snapshot_sent(2, 1, false);
    assert_eq!(member.core.spare_index(), kept_behind);
    member.core.snapshot_sent(2, 2, false);
    assert_eq!(member.core.spare_index(), 0);
}

/// Returns an append after `index`, with or without one entry.
fn append_after(index: u64, commit: u64, has_entry: bool) -> Message {
    let entry = raft::eraftpb::Entry {
        index: index + 1,
        term: 1,
        data: data(),
        ..Default::default()
    };
    message(MessageType::MsgAppend, |it| {
        (it.index, it.log_term, it.commit) = (index, 1, commit);
        it.set_entries(has_entry.then_some(entry).into_iter().collect());
    })
}

#[test]
fn announced_commit_gets_a_response_only_if_it_is_repeated() {
    let mut member = member(&[1, 2, 3], 1);
    for (index, has_entry, responses) in [(1, true, 1), (2, false, 0), (2, false, 1)] {
        member
            .core
            .step(append_after(index, index, has_entry))
            .unwrap();
        assert_eq!(member.settle().len(), responses);
        assert_eq!(member.core.point().index, index);
    }
}

#[test]
fn follower_responds_to_heartbeats_and_applies_durable_entries_during_a_sync() {
    let mut member = member(&[1, 2, 3], 1);
    let kinds = |sent: Vec<Message>| Vec::from_iter(sent.iter().map(Message::get_msg_type));
    let step = |member: &mut Member, append| {
        member.core.step(append).unwrap();
        let heartbeat = message(MessageType::MsgHeartbeat, |it| {
            it.term = member.core.status().term
        });
        member.core.step(heartbeat).unwrap();
        let mut batch = member.core.begin().unwrap();
        let (_, sent) = member.core.submit(&mut batch);
        member.disk.write(&batch.write);
        let committed = member.core.end_unsynced(batch, None);
        (
            kinds(sent),
            Vec::from_iter(committed.iter().map(|it| it.index)),
        )
    };
    let (appended, alive) = (
        MessageType::MsgAppendResponse,
        MessageType::MsgHeartbeatResponse,
    );
    // The first write also has the new term.
    assert_eq!(
        step(&mut member, append_after(1, 1, true)),
        (vec![], vec![])
    );
    assert_eq!(kinds(member.core.persisted(1)), [appended, alive]);
    assert_eq!(
        step(&mut member, append_after(2, 3, true)),
        (vec![alive], vec![2])
    );
    assert_eq!(kinds(member.core.persisted(2)), [appended]);
}

#[test]
fn forwarded_proposal_is_lost_as_soon_as_the_leader_is_unreachable() {
    let mut node = member(&[1, 2, 3], 1).core;
    let mut heartbeat = Message {
        from: 2,
        to: 1,
        term: 2,
        ..Message::default()
    };
    heartbeat.set_msg_type(MessageType::MsgHeartbeat);
    node.step(heartbeat).unwrap();
    node.propose(data(), 7).unwrap();
    node.unreachable(3);
    assert!(node.lost().is_empty());
    node.unreachable(2);
    assert_eq!(node.lost(), [7]);
}

/// A link that loses large packets passes heartbeats until it breaks. A slow one rarely breaks.
#[test]
fn heartbeats_without_the_missing_entries_are_contact_only_if_they_are_steady() {
    for (name, period, elects, reads_from_peer, expected) in [
        ("no gap", 1000, false, false, false),
        ("rare gaps", 70, false, false, false),
        ("frequent gaps", 29, false, false, true),
        ("an election in each gap", 29, true, false, true),
        ("data from a peer", 29, false, true, false),
    ] {
        let mut member = member_at(Point {
            index: 1,
            term: 1,
            members: ConfState {
                voters: vec![1, 2, 3],
                ..ConfState::default()
            },
        });
        for tick in 0..200 {
            if tick % period < period - 15 {
                let heartbeat = message(MessageType::MsgHeartbeat, |message| {
                    message.term = 1 + u64::from(elects) * (tick / period);
                    message.index = 900;
                });
                member.core.step(heartbeat).unwrap();
            }
            if reads_from_peer {
                member.core.note_read_from_peer(tick);
            }
            member.settle();
            if tick > 40 {
                assert_eq!(member.core.is_cut_off(), expected, "{name}: {tick}");
            }
            member.core.tick();
        }
    }
}
