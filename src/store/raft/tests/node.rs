//! What the simulator meets too seldom to rely on.
#![allow(clippy::unwrap_used)]

use crate::store::raft::apply::evaluate;
use crate::store::raft::node::{Core, Settings};
use crate::store::raft::sim::disk::{Disk, Shared};
use crate::store::raft::{Point, Refusal, Role, encode};
use crate::store::{Batch, BatchId, Op};
use bytes::Bytes;
use raft::eraftpb::{ConfState, Entry, HardState, Message, MessageType};

struct Member {
    core: Core<Shared>,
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
    let core = Core::new(&settings, disk.log.clone(), HardState::default(), point);
    Member { core, disk }
}

/// One that votes alone, beside a learner, 2.
fn beside_a_learner(point_index: u64) -> Member {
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
    /// Does all there is to do; what was sent.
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
            self.core.applied(outcome.point);
        }
        sent
    }
}

/// Who has an entry that was proposed behind a commit knows of that commit after a crash. Else
/// it could forget a change of members that it has applied, and be elected by the members before.
#[test]
fn the_commit_index_is_written_no_later_than_what_follows() {
    let mut member = member(&[1], 1);
    member.core.campaign();
    member.settle();
    assert_eq!(member.core.standing().role, Role::Leader);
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

fn entries(places: &[(u64, u64)]) -> Vec<Entry> {
    let entry = |(index, term): &(u64, u64)| Entry {
        index: *index,
        term: *term,
        ..Entry::default()
    };
    places.iter().map(entry).collect()
}

/// What the protocol library would end the process for, or take for true.
#[test]
fn senseless_messages_are_refused() {
    use MessageType::*;
    use Refusal::*;
    let append = |places: &'static [(u64, u64)]| {
        message(MsgAppend, |message| {
            message.index = 1;
            message.log_term = 1;
            message.set_entries(entries(places).into());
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
        // The leader has heard from this member of entries that it does not have.
        (message(MsgHeartbeat, |message| message.commit = 9), LogLost),
    ];
    for (message, refusal) in refused {
        let words = format!("{message:?}");
        let mut member = member(&[1, 2, 3], 1);
        assert_eq!(member.core.step(message), Err(refusal), "{words}");
        assert!(member.core.begin().is_none(), "{words}");
    }
    let mut member = member(&[1, 2, 3], 1);
    assert_eq!(member.core.step(append(&[(2, 2), (3, 5)])), Ok(()));
    member.settle();
    assert_eq!(crate::store::raft::Log::last_index(member.core.log()), 3);
}

/// The group has gone on without a quorum that had its log.
#[test]
fn a_follower_that_has_committed_more_than_its_leader_is_refused() {
    let mut member = member(&[1], 1);
    member.core.campaign();
    member.settle();
    let ahead = message(MessageType::MsgAppendResponse, |message| {
        message.term = 2;
        message.index = 9;
    });
    assert_eq!(member.core.step(ahead), Err(Refusal::Ahead));
}

/// Who votes alone leads at once. Its term is the next one of whoever forgets it, with other entries.
#[test]
fn who_votes_alone_says_nothing_of_its_term_before_that_is_written() {
    let mut member = beside_a_learner(1);
    member.core.campaign();
    member.core.propose(data(), 1).unwrap();
    let turn = member.core.begin().unwrap();
    assert!(turn.write.hard_state.is_some() && turn.write.must_sync);
    assert!(turn.send.is_empty(), "{:?}", turn.send);
    member.disk.write(&turn.write);
    member.disk.log.borrow_mut().sync();
    let said = member.core.end(turn).send;
    let terms: Vec<u64> = said.iter().map(|message| message.term).collect();
    assert!(
        !terms.is_empty() && terms.iter().all(|term| *term == 2),
        "{said:?}"
    );
    // From then on what is new goes off before it is written here.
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

/// It is heard while a large entry is on its way, and goes on leading. Who answers is not sent that again.
#[test]
fn a_leader_shows_life_beside_its_entries() {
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
    let is_sign =
        |message: &Message| message.get_msg_type() == MessageType::MsgAppend && message.index == 0;
    let mut sign = leader.settle().into_iter().find(is_sign).unwrap();
    // Each of the two is member 1 to itself.
    (sign.from, sign.to) = (2, 1);
    let mut follower = member(&[1, 2], 5);
    follower.core.step(sign).unwrap();
    let mut answer = follower.settle().remove(0);
    assert_eq!(follower.core.standing().leader, Some(2));
    (answer.from, answer.to) = (2, 1);
    // For longer than it leads without news of a quorum.
    for _ in 0..30 {
        leader.core.step(answer.clone()).unwrap();
        let sent = leader.settle();
        assert!(sent.is_empty(), "{sent:?}");
        leader.core.tick();
        leader.settle();
    }
    assert_eq!(leader.core.standing().role, Role::Leader);
}

/// What a member lacks that is far behind is read into memory to be sent. Small messages to one that is not are
/// held up by none of that.
#[test]
fn a_member_that_is_far_behind_gets_little_of_the_log_at_a_time() {
    const ENTRIES: u64 = 20;
    let mut member = beside_a_learner(1);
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
    // No two of them go into one message.
    let large = data_of(vec![Op::Set("a".into(), vec![0; 600 << 10].into())]);
    for token in 0..ENTRIES {
        member.core.propose(large.clone(), token).unwrap();
    }
    assert_eq!(settle(&mut member), 0, "nothing was heard of the learner");
    acknowledge(&mut member, 2);
    assert_eq!(settle(&mut member), 8);
    let last = crate::store::raft::Log::last_index(member.core.log());
    acknowledge(&mut member, last);
    for token in 0..ENTRIES {
        member.core.propose(data(), ENTRIES + token).unwrap();
    }
    assert_eq!(settle(&mut member), ENTRIES as usize);
}

/// That is all it lacks. It may wait for its disk meanwhile, and say nothing. What memory has no room for is not kept.
#[test]
fn the_log_behind_a_whole_state_is_kept_until_its_member_has_caught_up() {
    const BEGIN: u64 = 1 << 40;
    let mut member = beside_a_learner(BEGIN);
    member.core.campaign();
    member.settle();
    let answer = |member: &mut Member, index, reject| {
        let heard = message(MessageType::MsgAppendResponse, |message| {
            message.term = 2;
            message.index = index;
            message.reject = reject;
        });
        member.core.step(heard).unwrap();
        member.settle();
    };
    answer(&mut member, BEGIN, true);
    member.core.tick();
    let state = member.core.point().index;
    for token in 0..10 {
        member.core.propose(data(), token).unwrap();
        member.settle();
    }
    answer(&mut member, state, false);
    // Others are given up by then.
    (0..20).for_each(|_| member.core.tick());
    assert!(member.core.keeps_log(state));
    assert!(!member.core.keeps_log(1));
    assert_eq!(member.core.spare_index(), state);
    let last = crate::store::raft::Log::last_index(member.core.log());
    answer(&mut member, last, false);
    member.core.tick();
    assert!(!member.core.keeps_log(state));
}

/// It was kept for members that lag, and these may be heard a moment later.
#[test]
fn a_member_that_starts_keeps_its_log_until_others_can_be_heard() {
    let alone = member(&[1], 5);
    assert_eq!(alone.core.spare_index(), u64::MAX);
    let mut member = beside_a_learner(5);
    assert_eq!(member.core.spare_index(), 0);
    member.core.campaign();
    member.settle();
    assert_eq!(member.core.spare_index(), 0);
    // Who stays away is given up.
    (0..100).for_each(|_| member.core.tick());
    assert_eq!(member.core.spare_index(), u64::MAX);
}

/// By then the member may be sent another one, which must not be taken for lost.
#[test]
fn what_became_of_a_state_of_an_earlier_term_says_nothing() {
    let mut member = beside_a_learner(5);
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
