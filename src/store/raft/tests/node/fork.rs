//! Tests of fork detection. A follower takes the messages of one leader, and then those of the same
//! leader after it was rolled back.

use super::{Member, entries, member, message};
use crate::store::raft::protocol::fork::Fork;
use crate::store::raft::protocol::node::{Node, Settings};
use crate::store::raft::{Log, Refusal, encode};
use crate::store::{Batch, BatchId, Guard, Op};
use raft::eraftpb::MessageType::*;
use raft::eraftpb::{HardState, Message};

/// Returns the leader of term 2. `opening` distinguishes its starts from the same directory.
fn leader(opening: u64) -> Member {
    let mut leader = member(&[1, 2], 1);
    let settings = Settings {
        id: 2,
        opening,
        election_ticks: 10,
        heartbeat_ticks: 1,
    };
    let (log, point) = (leader.disk.log.clone(), leader.core.point().clone());
    leader.core = Node::new(&settings, log, HardState::default(), point);
    leader.core.campaign();
    for kind in [MsgRequestPreVoteResponse, MsgRequestVoteResponse] {
        leader.settle();
        let vote = message(kind, |vote| (vote.from, vote.to, vote.term) = (1, 2, 2));
        leader.core.step(vote).unwrap();
    }
    leader
}

/// Proposes batches whose guard holds while the key `guard` is absent.
fn propose(leader: &mut Member, count: u64) {
    for token in 0..count {
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: Some(Guard {
                key: "guard".into(),
                expected: None,
            }),
            ops: vec![Op::Set("key".into(), "value".into())],
        };
        leader.core.propose(encode(&batch), token).unwrap();
    }
}

/// Ticks the leader, and exchanges messages until none is left or the follower rejects one.
fn exchange(leader: &mut Member, follower: &mut Member) -> Option<Fork> {
    leader.core.tick();
    loop {
        let sent = leader.settle();
        if sent.is_empty() {
            return None;
        }
        for message in sent {
            if follower.core.step(message).is_err() {
                return follower.core.fork();
            }
        }
        for response in follower.settle() {
            leader.core.step(response).unwrap();
        }
    }
}

/// Returns a follower that has committed the entries 2 to 5 in term 2.
fn follower() -> Member {
    let (mut leader, mut follower) = (leader(1 << 32), member(&[1, 2], 1));
    propose(&mut leader, 3);
    assert_eq!(exchange(&mut leader, &mut follower), None);
    assert_eq!(follower.core.point().index, 5);
    follower
}

/// The follower's commit index makes the leader skip the entries that differ.
#[test]
fn other_entries_in_the_same_term_are_a_fork() {
    // With three entries the logs are equally long, so only the heartbeat can reveal the fork.
    for (count, kind) in [(3, MsgHeartbeat), (3, MsgReadIndexResp), (10, MsgAppend)] {
        let (mut leader, mut follower) = (leader(2 << 32), follower());
        propose(&mut leader, count);
        leader.settle();
        let from_follower = |kind, change: &dyn Fn(&mut Message)| {
            message(kind, |message| {
                (message.from, message.to, message.term) = (1, 2, 2);
                change(message);
            })
        };
        let ahead = from_follower(MsgAppendResponse, &|it| it.index = 5);
        leader.core.step(ahead).unwrap();
        let mut round = entries(&[(0, 0)]);
        round[0].data = "round".into();
        let read = from_follower(MsgReadIndex, &|it| it.set_entries(round.clone().into()));
        leader.core.step(read).unwrap();
        let confirmed = from_follower(MsgHeartbeatResponse, &|it| it.context = "round".into());
        leader.core.step(confirmed).unwrap();
        leader.core.tick();
        let is_wanted = |it: &Message| it.get_msg_type() == kind && it.reject_hint > 0;
        let sent = leader.settle().into_iter().find(is_wanted);
        let sent = sent.unwrap_or_else(|| panic!("no {kind:?} was sent"));
        assert_eq!(follower.core.step(sent), Err(Refusal::Ahead), "{kind:?}");
        assert_eq!(
            follower.core.fork(),
            Some(Fork::Entry { index: 5, term: 2 })
        );
        assert_eq!(follower.core.log().last_index(), 5);
    }
}

fn overwriting_append(from: u64, term: u64) -> Message {
    message(MsgAppend, |append| {
        (append.from, append.term) = (from, term);
        (append.index, append.log_term) = (1, 1);
        append.set_entries(entries(&[(2, term)]).into());
    })
}

#[test]
fn another_term_for_a_committed_entry_is_a_fork() {
    let mut follower = follower();
    // A deposed leader may have entries that were never committed.
    follower.core.step(overwriting_append(2, 1)).unwrap();
    // A leader that is not a member is refused, but proves nothing.
    assert!(follower.core.step(overwriting_append(9, 3)).is_err());
    assert_eq!(follower.core.fork(), None);
    assert!(follower.core.step(overwriting_append(2, 3)).is_err());
    let (index, own, leader) = (2, 2, 3);
    assert_eq!(
        follower.core.fork(),
        Some(Fork::Term { index, own, leader })
    );
}

#[test]
fn second_leader_of_a_term_is_ignored() {
    let mut follower = follower();
    let heartbeat = message(MsgHeartbeat, |it| (it.from, it.term) = (3, 2));
    follower.core.step(heartbeat).unwrap();
    assert!(follower.settle().is_empty());
    assert_eq!(follower.core.status().leader, Some(2));
}

#[test]
fn read_index_below_the_commit_index_is_a_fork() {
    let mut follower = follower();
    follower.core.read(1);
    let request = follower.settle().remove(0);
    let response = message(MsgReadIndexResp, |response| {
        (response.term, response.index) = (2, 4);
        response.entries = request.entries;
    });
    assert!(follower.core.step(response).is_err());
    assert_eq!(
        follower.core.fork(),
        Some(Fork::ReadIndex { own: 5, leader: 4 })
    );
    follower.settle();
    assert!(follower.core.safe_reads().is_empty());
}

/// The logs agree, as they do after a fork that an older version did not notice.
#[test]
fn guard_that_held_only_on_the_leader_is_a_fork() {
    let (mut leader, mut follower) = (leader(1), member(&[1, 2], 1));
    let point = follower.core.point().clone();
    let changes = [("guard".into(), Some("differs".into()))];
    follower.disk.apply(point, changes.into());
    propose(&mut leader, 1);
    assert_eq!(exchange(&mut leader, &mut follower), None);
    assert_eq!(
        exchange(&mut leader, &mut follower),
        Some(Fork::Guard { index: 3 })
    );
}
