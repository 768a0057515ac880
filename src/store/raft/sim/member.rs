//! A simulated member process: it drives a node against a simulated disk and can crash between any
//! two effects.

use super::checker::Checker;
use super::disk::{Disk, Map, Shared, change};
use crate::store::apply::ApplyResult;
use crate::store::raft::protocol::apply::evaluate;
use crate::store::raft::protocol::members::{MEMBERS_KEY, Members};
use crate::store::raft::protocol::node::{Connection, DiskHealth, Node, Observed, Settings};
use crate::store::raft::protocol::pipeline::{self, Host};
use crate::store::raft::protocol::ready::{Committed, Payload, Write};
use crate::store::raft::protocol::repair::{replay, skip_batches};
use crate::store::raft::protocol::transfer::Reason;
use crate::store::raft::{LeaderDown, Log, NodeStatus, NotProposed, Point, Refused, Token, encode};
use crate::store::{ApplyError, Batch};
use crate::support::random::Random;
use bytes::Bytes;
use prost::Message as _;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeV2, Message, MessageType};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

pub const ELECTION_TICKS: usize = 10;
/// The limit on the entries that wait for the disk, low enough to be reached often.
const UNSYNCED_BYTES_MAX: usize = 4 << 10;

/// A message, with its data if it is a snapshot message.
#[derive(Clone)]
pub struct Envelope {
    pub message: Message,
    pub state: Option<(Point, Map)>,
}

/// An input to a member.
pub enum Input {
    Message(Envelope),
    Tick,
    SnapshotSent {
        to: u64,
        term: u64,
        has_arrived: bool,
    },
    Apply(Token, Batch),
    Read(Token),
    Change(Token, Bytes),
    Transfer(u64),
    /// The transfer that precedes a shutdown.
    StepDown(u64),
    LeaderDown(LeaderDown),
}

/// An output of a member.
pub enum Output {
    Send(Envelope),
    /// The member has started a disk sync.
    Sync,
    /// The response to a write.
    Response(Token, ApplyResult),
    /// The response to a read: the position of the state that serves it.
    State(Token, Point),
    /// The member has repaired its state and kept its log.
    Repaired,
}

/// A deliberate bug, used to verify that the checker detects it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sabotage {
    /// No bug.
    None,
    /// Acknowledgements are sent before the write is durable.
    SendsBeforeSync,
    /// Writes are never synced.
    NeverSyncs,
    /// Reads are served from the local state without ReadIndex.
    ReadsAtOnce,
    /// The log is compacted beyond the durable state.
    CutsTooFar,
    /// Every write reports success, regardless of its result.
    AlwaysOk,
    /// Proposals with an unknown outcome are reported as rejected.
    LostIsRefused,
}

/// The probabilities of random events, in thousandths.
pub struct Odds {
    pub crash: u64,
    pub flush: u64,
    /// The probability of a write stall when committed entries are to be applied.
    pub stall: u64,
}

/// A member.
pub struct Member {
    pub id: u64,
    pub disk: Disk,
    pub sabotage: Sabotage,
    /// `None` while the member is down.
    pub process: Option<Process>,
    /// The number of times the member has started.
    pub starts: u64,
    /// Whether the state is a placeholder for a corrupt one.
    pub is_corrupt: bool,
    /// Whether the disk is nearly full.
    pub is_full: bool,
    /// Whether a write stall keeps committed entries from being applied.
    pub is_state_stalled: bool,
    pub read_hangs_since: Option<Duration>,
    /// The bytes that the member reads from its disk in each tick, and their total.
    pub disk_read_rate: u64,
    disk_read_bytes: u64,
    pub unsynced_bytes_max: usize,
    pub priority: Option<i64>,
    /// Since when each peer has been connected, and the round trip to it.
    pub connections: BTreeMap<u64, (Duration, Duration)>,
}

/// The volatile state that a crash loses.
pub struct Process {
    core: Node<Shared>,
    inbox: VecDeque<Input>,
    /// The numbers of the last write, of the one that is being synced and of the last durable one.
    submitted: u64,
    syncing: Option<u64>,
    durable: u64,
    /// The snapshots that arrived with the messages of this `Ready`.
    staged: Vec<(Point, Map)>,
    /// Committed entries queued during a write stall.
    unapplied: Vec<Committed>,
    /// The first tick that has found those entries waiting.
    stall_start: Option<Duration>,
}

/// The process crashed.
pub struct Died;

impl Member {
    pub fn new(id: u64, point: Point, sabotage: Sabotage) -> Self {
        Self {
            id,
            disk: Disk::new(point),
            sabotage,
            process: None,
            starts: 0,
            is_corrupt: false,
            is_full: false,
            is_state_stalled: false,
            read_hangs_since: None,
            disk_read_rate: 0,
            disk_read_bytes: 0,
            unsynced_bytes_max: UNSYNCED_BYTES_MAX,
            priority: None,
            connections: BTreeMap::new(),
        }
    }

    pub fn start(&mut self, random: &mut Random) {
        self.starts += 1;
        self.disk.recover();
        let settings = Settings {
            id: self.id,
            opening: random.next(),
            election_ticks: ELECTION_TICKS,
            heartbeat_ticks: 1,
        };
        let hard_state = self.disk.log.borrow().current.hard_state.clone();
        let point = self.disk.state().0.clone();
        self.process = Some(Process {
            core: Node::new(&settings, self.disk.log.clone(), hard_state, point),
            inbox: VecDeque::new(),
            submitted: 0,
            syncing: None,
            durable: 0,
            staged: Vec::new(),
            unapplied: Vec::new(),
            stall_start: None,
        });
    }

    pub fn crash(&mut self, random: &mut Random) {
        self.process = None;
        self.disk.crash(random);
    }

    /// Replaces the state with a placeholder.
    pub fn corrupt(&mut self) {
        let (point, map) = self.disk.state().clone();
        let members = map.into_iter().filter(|(key, _)| key == MEMBERS_KEY);
        self.disk.install(point, members.collect());
        self.is_corrupt = true;
    }

    pub fn is_up(&self) -> bool {
        self.process.is_some()
    }

    /// Returns whether the member leads, and is not transferring its leadership.
    pub fn accepts_proposals(&self) -> bool {
        let core = &self.process.as_ref().unwrap().core;
        core.status().leader == Some(self.id) && !core.is_changing()
    }

    pub fn is_cut_off(&self) -> bool {
        self.process
            .as_ref()
            .is_some_and(|process| process.core.is_cut_off())
    }

    pub fn disk_health(&self) -> Option<DiskHealth> {
        Some(self.process.as_ref()?.core.disk_health())
    }

    pub fn next_disk_check(&self) -> Option<Duration> {
        self.process.as_ref()?.core.next_disk_check()
    }

    pub fn status(&self) -> Option<NodeStatus> {
        Some(self.process.as_ref()?.core.status())
    }

    pub fn take(&mut self, input: Input) {
        if let Some(process) = &mut self.process {
            process.inbox.push_back(input);
        }
    }
}

/// Returns whether a change refers to a removed member. The leader rejects such changes.
fn brings_back(map: &Map, change: &Bytes) -> bool {
    let record = map.get(MEMBERS_KEY).cloned().unwrap_or_default();
    let members = Members::decode(record).expect("written by a member");
    let change = ConfChangeV2::parse_from_bytes(change).expect("proposed by this simulator");
    let mut changes = change.changes.iter();
    changes.any(|single| members.was_removed(single.node_id))
}

/// All members, and the context needed to run one of them.
pub struct Scene<'a> {
    pub now: Duration,
    pub members: &'a mut BTreeMap<u64, Member>,
    pub checker: &'a mut Checker,
    pub random: &'a mut Random,
    pub odds: &'a Odds,
    pub out: &'a mut Vec<Output>,
}

impl Scene<'_> {
    fn member(&mut self, id: u64) -> &mut Member {
        self.members.get_mut(&id).expect("a member of the scene")
    }

    fn process(&mut self, id: u64) -> &mut Process {
        self.member(id).process.as_mut().expect("it is up")
    }

    /// Marks a point at which the process may crash.
    fn boundary(&mut self) -> Result<(), Died> {
        match self.random.below(1000) < self.odds.crash {
            true => Err(Died),
            false => Ok(()),
        }
    }

    /// Runs the member until it waits for more input.
    pub fn run_until_blocked(&mut self, id: u64) -> Result<(), Died> {
        loop {
            while let Some(input) = self.process(id).inbox.pop_front() {
                self.handle_input(id, input);
            }
            let is_corrupt = self.member(id).is_corrupt;
            self.process(id).core.want_state(is_corrupt);
            let had_ready = pipeline::advance(&mut Running { scene: self, id })?;
            let unsynced_bytes_max = self.member(id).unsynced_bytes_max;
            let core = &mut self.process(id).core;
            core.set_congested(core.unsynced_bytes() >= unsynced_bytes_max);
            self.check_leader(id);
            self.respond_to_lost(id);
            self.respond_to_reads(id);
            if !had_ready {
                self.repair(id);
                return Ok(());
            }
        }
    }

    /// Drops the snapshots that the node did not need, after using one for a repair if necessary.
    fn repair(&mut self, id: u64) {
        let member = self.members.get_mut(&id).expect("a member of the scene");
        let process = member.process.as_mut().expect("it is up");
        for (from, mut map) in std::mem::take(&mut process.staged) {
            let (point, own) = member.disk.state().clone();
            let write = |map: &mut Map, changes| {
                change(map, changes);
                Ok(())
            };
            if !member.is_corrupt
                || replay(&mut map, &from, point.index, &member.disk.log, write).is_err()
            {
                continue;
            }
            change(
                &mut map,
                [(MEMBERS_KEY.into(), own.get(MEMBERS_KEY).cloned())].into(),
            );
            self.checker.state(id, &point, &map);
            member.disk.install(point, map);
            member.is_corrupt = false;
            self.out.push(Output::Repaired);
        }
    }

    fn check_leader(&mut self, id: u64) {
        let member = self.members.get(&id).expect("a member of the scene");
        if let Some(status) = member.status() {
            self.checker.check_leader(id, status, &member.disk);
        }
    }

    /// Reports the member's condition, as the driver does at each tick.
    fn tick(&mut self, id: u64) {
        let member = self.members.get_mut(&id).expect("a member of the scene");
        let process = member.process.as_mut().expect("it is up");
        if process.unapplied.is_empty() {
            process.stall_start = None;
        }
        let connection = |(id, (since, round_trip)): (&u64, &(Duration, Duration))| Connection {
            member: *id,
            age: self.now - *since,
            round_trip: Some(*round_trip),
        };
        member.disk_read_bytes += member.disk_read_rate;
        process.core.tick();
        process.core.observe(&Observed {
            tick: Duration::from_millis(super::world::TICK),
            priority: member.priority,
            is_corrupt: member.is_corrupt,
            is_full: member.is_full,
            apply_wait: self.now - *process.stall_start.get_or_insert(self.now),
            read_wait: self.now - member.read_hangs_since.unwrap_or(self.now),
            disk_read_bytes: member.disk_read_bytes,
            connections: member.connections.iter().map(connection).collect(),
        });
    }

    fn handle_input(&mut self, id: u64, input: Input) {
        let is_hasty = self.member(id).sabotage == Sabotage::ReadsAtOnce;
        let member = self.members.get_mut(&id).expect("a member of the scene");
        let map = &member.disk.state().1;
        let process = member.process.as_mut().expect("it is up");
        let core = &mut process.core;
        let (token, proposed) = match input {
            Input::Tick => return self.tick(id),
            Input::SnapshotSent {
                to,
                term,
                has_arrived,
            } => return core.snapshot_sent(to, term, has_arrived),
            Input::LeaderDown(report) => return core.leader_is_down(report),
            Input::Transfer(to) => return core.request_transfer(to, Reason::Requested),
            Input::StepDown(to) => return core.request_transfer(to, Reason::Stopping),
            Input::Read(token) if is_hasty => {
                let point = self.member(id).disk.state().0.clone();
                return self.out.push(Output::State(token, point));
            }
            Input::Read(token) => return core.read(token),
            Input::Message(envelope) => {
                process.staged.extend(envelope.state);
                let sent = format!("{:?}", envelope.message);
                if let Err(refusal) = core.step(envelope.message) {
                    let fork = core.fork();
                    panic!("member {id} rejected a peer's message: {refusal}: {fork:?}: {sent}");
                }
                for (from, entry) in core.take_forwarded_changes() {
                    let name = entry.context.clone();
                    if brings_back(map, &entry.data) || core.grant(entry).is_err() {
                        core.refuse(from, name, Refused::Busy as u64);
                    }
                }
                return;
            }
            Input::Apply(token, batch) => (token, core.propose(encode(&batch), token)),
            Input::Change(token, change) if brings_back(map, &change) => {
                return self
                    .out
                    .push(Output::Response(token, Err(ApplyError::NoLeader)));
            }
            Input::Change(token, change) => (token, core.propose_change(change, token)),
        };
        let response = match proposed {
            Ok(()) => return,
            Err(NotProposed::NoLeader | NotProposed::Busy) => Err(ApplyError::NoLeader),
        };
        self.out.push(Output::Response(token, response));
    }

    fn send(&mut self, id: u64, messages: Vec<Message>) {
        for mut message in messages {
            super::checker::check_sent(&message, &self.member(id).disk);
            let is_snapshot = message.get_msg_type() == MessageType::MsgSnapshot;
            if is_snapshot && self.member(id).is_corrupt {
                self.member(id).take(Input::SnapshotSent {
                    to: message.to,
                    term: message.term,
                    has_arrived: false,
                });
                continue;
            }
            let state = is_snapshot.then(|| self.member(id).disk.state().clone());
            if let Some((point, _)) = &state {
                message.set_snapshot(point.snapshot());
            }
            self.out.push(Output::Send(Envelope { message, state }));
        }
    }

    /// Starts a sync if a write needs one and none is in progress.
    fn start_sync(&mut self, id: u64) {
        let never_syncs = self.member(id).sabotage == Sabotage::NeverSyncs;
        let process = self.process(id);
        if process.syncing.is_none() && process.submitted > process.durable && !never_syncs {
            process.syncing = Some(process.submitted);
            self.member(id).disk.log.borrow_mut().start_sync();
            self.out.push(Output::Sync);
        }
    }

    /// Completes a disk sync and resumes the member.
    pub fn synced(&mut self, id: u64) -> Result<(), Died> {
        self.member(id).disk.log.borrow_mut().finish_sync();
        let process = self.process(id);
        process.durable = process.durable.max(process.syncing.take().unwrap());
        self.start_sync(id);
        self.boundary()?;
        self.run_until_blocked(id)
    }

    fn take_committed(&mut self, id: u64, committed: Vec<Committed>) -> Result<(), Died> {
        let is_change = |entry: &Committed| matches!(entry.payload, Payload::Members(..));
        let is_urgent = committed.iter().any(is_change);
        let has_room =
            self.random.below(1000) >= self.odds.stall && !self.member(id).is_state_stalled;
        let unapplied = &mut self.process(id).unapplied;
        unapplied.extend(committed);
        if (has_room || is_urgent) && !unapplied.is_empty() {
            let committed = std::mem::take(unapplied);
            self.process(id).stall_start = None;
            self.apply(id, committed)?;
        }
        Ok(())
    }

    fn respond_to_lost(&mut self, id: u64) {
        let response = match self.member(id).sabotage {
            Sabotage::LostIsRefused => ApplyError::NoLeader,
            _ => ApplyError::Unknown,
        };
        let lost = self.process(id).core.lost().into_iter();
        let lost = lost.map(|token| Output::Response(token, Err(response.clone())));
        self.out.extend(lost);
        for (token, _) in self.process(id).core.refused() {
            let refused = Output::Response(token, Err(ApplyError::NoLeader));
            self.out.push(refused);
        }
    }

    fn apply(&mut self, id: u64, mut committed: Vec<Committed>) -> Result<(), Died> {
        for entry in &committed {
            let disks = |id| Some(&self.members.get(&id)?.disk);
            self.checker.applies(entry, disks);
        }
        let member = self.members.get_mut(&id).expect("a member of the scene");
        if member.is_corrupt {
            let unknown = |token| Output::Response(token, Err(ApplyError::Unknown));
            self.out
                .extend(skip_batches(&mut committed).into_iter().map(unknown));
        }
        let (point, map) = member.disk.state();
        let outcome = evaluate(map, point, committed);
        let outcome = outcome.unwrap_or_else(|_| panic!("member {id} cannot apply"));
        member.disk.apply(outcome.point.clone(), outcome.changes);
        let (point, map) = member.disk.state();
        if !member.is_corrupt {
            self.checker.state(id, point, map);
        }
        self.boundary()?;
        let always_ok = self.member(id).sabotage == Sabotage::AlwaysOk;
        for (token, response) in outcome.responses {
            let response = if always_ok { Ok(()) } else { response };
            self.out.push(Output::Response(token, response));
        }
        self.process(id).core.record_guards(&outcome.guards);
        self.process(id).core.applied(outcome.point);
        if self.random.below(1000) < self.odds.flush {
            self.flush_and_cut(id);
        }
        self.boundary()
    }

    /// Makes the state durable and compacts the log to a random index below it.
    fn flush_and_cut(&mut self, id: u64) {
        let keep = self.random.below(8);
        let member = self.members.get_mut(&id).expect("a member of the scene");
        match member.sabotage {
            Sabotage::CutsTooFar => {}
            _ => member.disk.flush(),
        }
        let upto = member.disk.state().0.index.saturating_sub(keep);
        if upto > member.disk.log.cut().0 {
            member.disk.cut(upto);
        }
    }

    fn respond_to_reads(&mut self, id: u64) {
        let member = self.members.get_mut(&id).expect("a member of the scene");
        let point = member.disk.state().0.clone();
        let Some(process) = &mut member.process else {
            return;
        };
        for token in process.core.safe_reads() {
            if !member.is_corrupt {
                self.out.push(Output::State(token, point.clone()));
            }
        }
    }
}

/// The member of a scene that runs the pipeline.
struct Running<'a, 'b> {
    scene: &'a mut Scene<'b>,
    id: u64,
}

impl Host for Running<'_, '_> {
    type Log = Shared;
    type Error = Died;

    fn node(&mut self) -> &mut Node<Shared> {
        &mut self.scene.process(self.id).core
    }

    fn now(&self) -> Duration {
        self.scene.now
    }

    fn send(&mut self, messages: Vec<Message>) -> Result<(), Died> {
        if messages.is_empty() {
            return Ok(());
        }
        self.scene.send(self.id, messages);
        self.scene.boundary()
    }

    fn write(&mut self, number: u64, write: Write) -> Result<(), Died> {
        let disk = &mut self.scene.member(self.id).disk;
        disk.write(&write);
        if let Some(first) = write.entries.first() {
            let before = disk.log.borrow().current.term_at(first.index - 1);
            self.scene.checker.written(before, &write.entries);
        }
        self.scene.process(self.id).submitted = number;
        self.scene.start_sync(self.id);
        self.scene.boundary()
    }

    fn durable(&mut self) -> Result<u64, Died> {
        let sabotage = self.scene.member(self.id).sabotage;
        let process = self.scene.process(self.id);
        Ok(match sabotage {
            Sabotage::SendsBeforeSync | Sabotage::NeverSyncs => process.submitted,
            _ => process.durable,
        })
    }

    fn wait_for_log(&mut self) -> Result<(), Died> {
        self.scene.member(self.id).disk.log.borrow_mut().sync();
        let process = self.scene.process(self.id);
        process.durable = process.submitted;
        self.scene.boundary()
    }

    fn install(&mut self, point: &Point) -> Result<(), Died> {
        let process = self.scene.process(self.id);
        let staged = process.staged.iter().find(|(staged, _)| staged == point);
        let (point, map) = staged.expect("it came with a message").clone();
        process.unapplied.clear();
        let member = self.scene.member(self.id);
        member.disk.install(point, map);
        member.is_corrupt = false;
        self.scene.boundary()
    }

    fn take_committed(&mut self, committed: Vec<Committed>) -> Result<(), Died> {
        self.scene.take_committed(self.id, committed)
    }
}
