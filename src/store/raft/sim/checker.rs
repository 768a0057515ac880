//! The invariants that are checked after every step.

use super::disk::{Disk, Map};
use crate::store::apply::ApplyResult;
use crate::store::raft::protocol::members::{MEMBERS_KEY, Member, Members};
use crate::store::raft::{Committed, NodeStatus, Payload, Point, Role, Token, decode};
use crate::store::{ApplyError, Op};
use bytes::Bytes;
use prost::Message as _;
use raft::eraftpb::{ConfState, Entry, Message, MessageType};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// Records the committed history and checks each member's behavior against it.
pub struct Checker {
    /// The committed entries since bootstrap, and the state after each.
    history: Vec<HistoryEntry>,
    /// The leader of each term.
    leaders: BTreeMap<u64, u64>,
    /// Each written entry and the term of its predecessor, by index and term.
    entries: HashMap<(u64, u64), (u64, Entry)>,
    /// The index of each committed proposal.
    committed: HashMap<Token, u64>,
    /// Proposals that were rejected and must never be committed.
    refused: HashSet<Token>,
    /// The highest index that any client has observed.
    pub floor: u64,
}

struct HistoryEntry {
    term: u64,
    payload: Payload,
    map: Map,
    members: ConfState,
    response: ApplyResult,
}

const FIRST: u64 = 1;

/// Applies a batch with a simple reference implementation.
fn apply(map: &mut Map, payload: &Payload) -> (ApplyResult, Option<Token>) {
    let Payload::Data(data) = payload else {
        return (Ok(()), None);
    };
    let batch = decode(data.clone(), usize::MAX).expect("proposed by this simulator");
    let token = Some(batch.id.sequence);
    if let Some(guard) = &batch.guard
        && map.get(&guard.key) != guard.expected.as_ref()
    {
        return (Err(ApplyError::Conflict), token);
    }
    for op in batch.ops {
        match op {
            Op::Set(key, value) => {
                map.insert(key, value);
            }
            Op::Clear(key) => {
                map.remove(&key);
            }
            Op::ClearRange(start, end) => {
                let outside = |(key, _): &(Bytes, Bytes)| *key < start || *key >= end;
                *map = map.clone().into_iter().filter(outside).collect();
            }
        }
    }
    (Ok(()), token)
}

/// Updates the membership record and checks that removed members do not return.
fn change_members(map: &mut Map, roles: &ConfState, context: &Bytes) {
    let key = Bytes::from_static(MEMBERS_KEY);
    let record = map.get(&key).cloned().unwrap_or_default();
    let before = Members::decode(record).expect("written by a member");
    let mut members = before.clone();
    members.change(
        roles,
        Member::decode(context.clone()).expect("proposed here"),
    );
    let all = roles.voters.iter().chain(&roles.voters_outgoing);
    let all = all.chain(&roles.learners).chain(&roles.learners_next);
    let all: BTreeSet<u64> = all.copied().collect();
    assert!(members.members.keys().eq(&all), "{members:?} in {roles:?}");
    assert!(all.iter().all(|id| !members.was_removed(*id)));
    let gone = before.members.into_keys().filter(|id| !all.contains(id));
    assert!(gone.chain(before.removed).all(|id| members.was_removed(id)));
    map.insert(key, members.encode());
}

fn is_majority(voters: &[u64], has: impl Fn(u64) -> bool) -> bool {
    let count = voters.iter().filter(|id| has(**id)).count();
    voters.is_empty() || count > voters.len() / 2
}

fn is_quorum(members: &ConfState, has: impl Fn(u64) -> bool) -> bool {
    is_majority(&members.voters, &has) && is_majority(&members.voters_outgoing, &has)
}

/// Checks that the sender's disk already holds the term and the vote that a message states.
pub fn check_sent(message: &Message, disk: &Disk) {
    use MessageType::*;
    let vote = match message.get_msg_type() {
        MsgPropose | MsgReadIndex | MsgRequestPreVote | MsgRequestPreVoteResponse => return,
        MsgRequestVote => Some(message.from),
        MsgRequestVoteResponse if !message.reject => Some(message.to),
        _ => None,
    };
    let durable = &disk.log.borrow().durable.hard_state;
    let term = durable.term.max(disk.flushed().term);
    assert!(
        term > message.term || term == message.term && vote.is_none_or(|it| it == durable.vote),
        "a message has left before its write is durable: {message:?}"
    );
}

impl Checker {
    pub fn new(initial: &Point) -> Self {
        assert_eq!(initial.index, FIRST);
        Self {
            history: vec![HistoryEntry {
                term: initial.term,
                payload: Payload::Nothing,
                map: Map::new(),
                members: initial.members.clone(),
                response: Ok(()),
            }],
            leaders: BTreeMap::new(),
            entries: HashMap::new(),
            committed: HashMap::new(),
            refused: HashSet::new(),
            floor: FIRST,
        }
    }

    /// Returns the highest index that any member has applied.
    pub fn last(&self) -> u64 {
        FIRST + self.history.len() as u64 - 1
    }

    fn at(&self, index: u64) -> &HistoryEntry {
        &self.history[(index - FIRST) as usize]
    }

    /// Returns the state that every member must have at `index`.
    pub fn map_at(&self, index: u64) -> Map {
        self.at(index).map.clone()
    }

    /// Returns the latest configuration.
    pub fn members(&self) -> &ConfState {
        &self.at(self.last()).members
    }

    /// Checks log matching: entries with the same index and term have the same content and
    /// predecessor.
    pub fn written(&mut self, before: Option<u64>, entries: &[Entry]) {
        let mut before = before;
        for entry in entries {
            if let Some(term) = before {
                let first = self.entries.entry((entry.index, entry.term));
                let (known_before, known) = first.or_insert_with(|| (term, entry.clone()));
                assert_eq!(
                    *known_before, term,
                    "logs differ before entry {}",
                    entry.index
                );
                assert_eq!(known, entry, "logs differ in entry {}", entry.index);
            }
            before = Some(entry.term);
        }
    }

    /// Checks election safety and leader completeness.
    pub fn check_leader(&mut self, id: u64, status: NodeStatus, disk: &Disk) {
        // A term is not visible to other members until it is on the leader's disk.
        let written = disk.log.borrow().durable.hard_state.term;
        if status.role != Role::Leader || written < status.term {
            return;
        }
        let leader = *self.leaders.entry(status.term).or_insert_with(|| {
            let log = disk.log.borrow();
            for index in FIRST..=FIRST + self.history.len() as u64 - 1 {
                let moment = &self.history[(index - FIRST) as usize];
                let has = log.current.holds(index, moment.term);
                assert!(has, "member {id} leads without committed entry {index}");
            }
            id
        });
        assert_eq!(leader, id, "two leaders in term {}", status.term);
    }

    /// Checks state machine safety and durability: when an entry is first applied, it must be
    /// durable on a quorum.
    pub fn applies<'a>(
        &mut self,
        entry: &Committed,
        disks: impl Fn(u64) -> Option<&'a Disk> + Copy,
    ) {
        let index = entry.index;
        if index <= self.last() {
            let moment = self.at(index);
            assert_eq!(entry.term, moment.term, "entry {index} has two terms");
            assert_eq!(entry.payload, moment.payload, "entry {index}");
            return;
        }
        assert_eq!(index, self.last() + 1, "entry {index} is applied too early");
        let is_durable = |id: u64| {
            disks(id).is_some_and(|disk| {
                let log = disk.log.borrow();
                log.durable.holds(index, entry.term) || disk.flushed().index >= index
            })
        };
        // The leader that committed the entry may not have applied the latest membership change
        // yet.
        let now = &self.at(index - 1).members;
        let mut earlier = self.history.iter().rev().map(|moment| &moment.members);
        let before = earlier.find(|members| *members != now).unwrap_or(now);
        let is_durable = is_quorum(now, is_durable) || is_quorum(before, is_durable);
        assert!(
            is_durable,
            "entry {index} is committed but not durable on a quorum"
        );
        let mut map = self.at(index - 1).map.clone();
        let (response, token) = apply(&mut map, &entry.payload);
        if let Payload::Members(Some(roles), said) = &entry.payload {
            change_members(&mut map, roles, said);
        }
        if let Some(token) = token {
            assert!(
                !self.refused.contains(&token),
                "{token} was refused and is committed"
            );
            let twice = self.committed.insert(token, index);
            assert_eq!(twice, None, "{token} is committed twice");
        }
        let members = match &entry.payload {
            Payload::Members(Some(members), _) => members.clone(),
            _ => self.members().clone(),
        };
        let payload = match &entry.payload {
            Payload::Nothing => Payload::Nothing,
            Payload::Data(data) => Payload::Data(data.clone()),
            Payload::Members(members, context) => {
                Payload::Members(members.clone(), context.clone())
            }
        };
        self.history.push(HistoryEntry {
            term: entry.term,
            payload,
            map,
            members,
            response,
        });
    }

    /// Checks that all members have the same state at the same index.
    pub fn state(&self, id: u64, point: &Point, map: &Map) {
        if point.index < FIRST {
            assert!(map.is_empty());
            return;
        }
        let moment = self.at(point.index);
        assert_eq!(
            point.members, moment.members,
            "member {id} at {}",
            point.index
        );
        assert_eq!(point.term, moment.term, "member {id} at {}", point.index);
        assert!(
            *map == moment.map,
            "member {id} has a different state at {}",
            point.index
        );
    }

    /// Checks the response to a write. `floor` is the highest index observed when the write was
    /// sent.
    pub fn check_write(&mut self, token: Token, response: &ApplyResult, floor: u64) {
        let index = self.committed.get(&token);
        let index = *index.unwrap_or_else(|| panic!("{token} got a response but is not committed"));
        assert!(index > floor, "{token} took effect before it was sent");
        assert_eq!(*response, self.at(index).response, "{token} at {index}");
        self.floor = self.floor.max(index);
    }

    /// Records that a write was rejected.
    pub fn refused(&mut self, token: Token) {
        assert!(
            !self.committed.contains_key(&token),
            "{token} is refused and committed"
        );
        self.refused.insert(token);
    }

    /// Checks a read that was served from the state at `index`.
    pub fn read(&mut self, token: Token, index: u64, floor: u64) {
        assert!(
            index >= floor,
            "read {token} at {index} is stale: index {floor} was already observed"
        );
        assert!(
            index <= self.last(),
            "read {token} observed an uncommitted entry"
        );
        self.floor = self.floor.max(index);
    }
}
