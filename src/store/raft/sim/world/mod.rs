//! The simulator's event loop, which runs members, clients and faults one event at a time.

mod dead_leaders;
mod faults;
mod leadership;
mod own_work;
mod priorities;
mod slow_disks;
mod standing_faults;

use super::checker::Checker;
use super::disk::Map;
use super::load::Client;
use super::member::{Died, Envelope, Input, Member, Odds, Output, Sabotage, Scene};
use super::network::{Conditions, Network};
use crate::store::ApplyError;
use crate::store::raft::{Point, Role, Token};
use crate::support::random::Random;
use faults::Plan;
use raft::eraftpb::{ConfState, MessageType};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::time::Duration;

/// The milliseconds between two ticks.
pub(super) const TICK: u64 = 100;
const CLIENTS: usize = 4;
/// The first token used for membership changes. Clients use lower tokens.
const CHANGE_TOKENS: Token = 1 << 60;
/// The time allowed for a cluster to converge after faults stop.
const CALM_TIME_MAX: u64 = 2_000 * TICK;

enum Event {
    Tick(u64, u64),
    Deliver(Envelope),
    Synced(u64, u64),
    DiskCheck(u64),
    Client(usize),
    Fault,
    Start(u64),
    /// A report from the transport of a member.
    Report(u64, Input),
}

/// One simulation run.
pub struct World {
    now: u64,
    random: Random,
    plan: Plan,
    odds: Odds,
    queue: BinaryHeap<Reverse<(u64, u64)>>,
    events: BTreeMap<u64, Event>,
    next_event: u64,
    members: BTreeMap<u64, Member>,
    checker: Checker,
    network: Network,
    clients: Vec<Client>,
    next_token: Token,
    changes: Token,
    next_member: u64,
    paused: BTreeMap<u64, u64>,
    slow: BTreeMap<u64, u64>,
    /// The least time of a sync on those disks.
    slow_sync: u64,
    /// The members for which another time applies.
    slower_syncs: BTreeMap<u64, u64>,
    /// The time until which each disk completes no sync.
    stalled: BTreeMap<u64, u64>,
    /// How long a snapshot is on its way, and whether its receiver then rejects it.
    snapshot_time: u64,
    rejects_snapshots: bool,
    /// The members that have an [`Event::DiskCheck`] in the queue.
    checking: BTreeSet<u64>,
    /// The members that have a leader priority.
    priorities: BTreeMap<u64, i64>,
    /// When each member has last served a write, and a read.
    last_write: BTreeMap<u64, u64>,
    last_read: BTreeMap<u64, u64>,
    sabotage: Sabotage,
    is_calm: bool,
    /// Whether to print every event.
    pub is_verbose: bool,
    pub counts: Counts,
}

/// Event counts, used to verify that a run exercised each code path.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Counts {
    pub events: u64,
    pub responses: u64,
    pub conflicts: u64,
    pub unknown: u64,
    pub reads: u64,
    pub crashes: u64,
    pub installs: u64,
    pub changes: u64,
    /// Forwarded proposals that were delivered.
    pub forwarded: u64,
    /// Delivered heartbeats with an entry ID and a guard's outcome, which are checked for a fork.
    pub compared: u64,
    /// Corrupt states that were repaired without a change to the log.
    pub repairs: u64,
}

impl World {
    pub fn new(seed: u64, initial_members: u64, sabotage: Sabotage) -> Self {
        let mut random = Random::new(seed);
        let plan = Plan::of(&mut random, initial_members);
        let members: ConfState = ConfState {
            voters: (1..=plan.initial_members).collect(),
            ..ConfState::default()
        };
        let point = Point {
            index: 1,
            term: 1,
            members,
        };
        let mut world = Self {
            now: 0,
            odds: Odds {
                crash: plan.odds_crash,
                flush: plan.odds_flush,
                stall: plan.odds_stall,
            },
            queue: BinaryHeap::new(),
            events: BTreeMap::new(),
            next_event: 0,
            members: BTreeMap::new(),
            checker: Checker::new(&point),
            network: Network::new(plan.conditions),
            clients: (0..CLIENTS).map(|_| Client::new()).collect(),
            next_token: 1,
            changes: 0,
            next_member: plan.initial_members + 1,
            paused: BTreeMap::new(),
            slow: BTreeMap::new(),
            slow_sync: 2 * TICK,
            slower_syncs: BTreeMap::new(),
            stalled: BTreeMap::new(),
            snapshot_time: 0,
            rejects_snapshots: false,
            checking: BTreeSet::new(),
            sabotage,
            priorities: BTreeMap::new(),
            last_write: BTreeMap::new(),
            last_read: BTreeMap::new(),
            is_calm: false,
            is_verbose: false,
            counts: Counts::default(),
            random,
            plan,
        };
        for id in 1..=world.plan.initial_members {
            let member = Member::new(id, point.clone(), sabotage);
            world.members.insert(id, member);
            world.start(id);
        }
        for client in 0..CLIENTS {
            world.later(client as u64, Event::Client(client));
        }
        world.later(TICK, Event::Fault);
        world
    }

    fn print(&self, what: impl FnOnce() -> String) {
        if self.is_verbose {
            println!("{:>6} {}", self.now, what());
        }
    }

    fn later(&mut self, delay: u64, event: Event) {
        self.next_event += 1;
        self.events.insert(self.next_event, event);
        self.queue
            .push(Reverse((self.now + delay, self.next_event)));
    }

    /// Runs with faults, then without faults until the members converge.
    pub fn run(&mut self) {
        while self.now < self.plan.end {
            self.step();
        }
        self.stop_faults();
        let end = self.now + CALM_TIME_MAX;
        let before = self.counts.responses;
        while self.counts.responses < before + 5 || !self.agree() {
            assert!(
                self.now < end,
                "the cluster did not converge after faults stopped: {:?}",
                self.plan
            );
            self.step();
        }
    }

    fn step(&mut self) {
        let Reverse((at, number)) = self.queue.pop().expect("ticks never end");
        let event = self.events.remove(&number).expect("queued once");
        self.counts.events += 1;
        self.now = at;
        match event {
            Event::Tick(id, start) => self.tick(id, start),
            Event::Deliver(envelope) => {
                self.deliver(envelope.message.to, Input::Message(envelope));
            }
            Event::DiskCheck(id) => {
                self.checking.remove(&id);
                self.resume(id);
            }
            Event::Synced(id, _) if self.stalled.get(&id).is_some_and(|until| at < *until) => {
                self.later(TICK / 4, event);
            }
            Event::Synced(id, start) => {
                if self.members[&id].starts == start && self.members[&id].is_up() {
                    self.play(id, |scene| scene.synced(id));
                }
            }
            Event::Client(client) if client >= self.clients.len() => {}
            Event::Client(client) => self.client(client),
            Event::Fault if self.is_calm => {}
            Event::Fault => {
                let fault = self.random.pick(&self.plan.faults);
                self.inject(fault);
                let pause = self.random.between(1, self.plan.fault_interval);
                self.later(pause as u64, Event::Fault);
            }
            Event::Start(id) => self.start(id),
            Event::Report(at, report) => self.deliver(at, report),
        }
    }

    fn start(&mut self, id: u64) {
        let member = self.members.get_mut(&id).expect("a member");
        if member.is_up() {
            return;
        }
        member.start(&mut self.random);
        let start = member.starts;
        let delay = self.random.below(TICK);
        self.later(delay, Event::Tick(id, start));
    }

    fn tick(&mut self, id: u64, start: u64) {
        if self.members[&id].starts != start || !self.members[&id].is_up() {
            return;
        }
        self.restore_if_needed(id);
        self.update_connections(id);
        self.deliver(id, Input::Tick);
        // Add jitter, because real clocks drift.
        let next = TICK - TICK / 10 + self.random.below(TICK / 5);
        self.later(next, Event::Tick(id, start));
    }

    /// Delivers an input to a member and runs the member unless it is paused.
    fn deliver(&mut self, id: u64, input: Input) {
        let Some(member) = self.members.get_mut(&id) else {
            return;
        };
        member.take(input);
        self.resume(id);
    }

    fn resume(&mut self, id: u64) {
        let is_paused = self.paused.get(&id).is_some_and(|until| self.now < *until);
        if self.members[&id].is_up() && !is_paused {
            self.play(id, |scene| scene.run_until_blocked(id));
        }
    }

    fn play(&mut self, id: u64, act: impl FnOnce(&mut Scene<'_>) -> Result<(), Died>) {
        let mut out = Vec::new();
        let mut scene = Scene {
            now: Duration::from_millis(self.now),
            members: &mut self.members,
            checker: &mut self.checker,
            random: &mut self.random,
            odds: &self.odds,
            out: &mut out,
        };
        let played = act(&mut scene);
        let status = self.members[&id].status();
        self.print(|| format!("{id}: {status:?}"));
        // Outputs produced before a crash still take effect.
        for output in out {
            self.output(id, output);
        }
        if let Err(Died) = played {
            self.crash(id);
        }
        if let Some(delay) = self.members[&id].next_disk_check()
            && self.checking.insert(id)
        {
            self.later(delay.as_millis() as u64, Event::DiskCheck(id));
        }
    }

    /// Schedules the completion of a member's disk sync.
    fn sync(&mut self, id: u64) {
        let (low, high) = self.plan.sync;
        let mut took = self.random.between(low, high) as u64;
        if self.slow.get(&id).is_some_and(|until| self.now < *until) {
            took = (20 * took).max(*self.slower_syncs.get(&id).unwrap_or(&self.slow_sync));
        }
        let start = self.members[&id].starts;
        self.later(took, Event::Synced(id, start));
    }

    fn crash(&mut self, id: u64) {
        let member = self.members.get_mut(&id).expect("a member");
        if !member.is_up() {
            return;
        }
        member.crash(&mut self.random);
        let log = format!("{:?}", self.members[&id].disk);
        self.print(|| format!("{id} crashes: {log}"));
        self.counts.crashes += 1;
        let away = if self.is_calm { 1 } else { 30 * TICK };
        let away = self.random.below(away);
        self.later(away, Event::Start(id));
    }

    fn output(&mut self, from: u64, output: Output) {
        match output {
            Output::Send(envelope) => self.send(from, envelope),
            Output::Sync => self.sync(from),
            Output::Repaired => self.counts.repairs += 1,
            Output::Response(token, response) if token >= CHANGE_TOKENS => {
                self.counts.changes += u64::from(response.is_ok());
            }
            Output::Response(token, response) => {
                let client = self.client_of(token);
                let floor = client.map(|client| self.clients[client].asked.take());
                let floor = floor.flatten().map_or(0, |asked| asked.floor);
                match &response {
                    Err(ApplyError::NoLeader) => {
                        self.checker.refused(token);
                        if let Some(client) = client {
                            self.clients[client].target = None;
                        }
                    }
                    Err(ApplyError::Unknown) => self.counts.unknown += 1,
                    response => {
                        self.checker.check_write(token, response, floor);
                        self.counts.responses += 1;
                        self.last_write.insert(from, self.now);
                        self.counts.conflicts += u64::from(response.is_err());
                    }
                }
            }
            Output::State(token, point) => {
                let Some(client) = self.client_of(token) else {
                    return;
                };
                let client = &mut self.clients[client];
                let asked = client.asked.take().expect("it asked with this token");
                assert!(asked.is_read);
                self.checker.read(token, point.index, asked.floor);
                let map: &Map = &self.members[&from].disk.state().1;
                let all = map
                    .iter()
                    .map(|(key, value)| (key.clone(), Some(value.clone())));
                client.seen = all.collect();
                self.counts.reads += 1;
                self.last_read.insert(from, self.now);
            }
        }
    }

    fn client_of(&self, token: Token) -> Option<usize> {
        let has = |client: &Client| {
            client
                .asked
                .as_ref()
                .is_some_and(|asked| asked.token == token)
        };
        self.clients.iter().position(has)
    }

    fn send(&mut self, from: u64, envelope: Envelope) {
        let to = envelope.message.to;
        let mut copies = self.network.delivery_delays(from, to, &mut self.random);
        self.print(|| format!("{from} in {copies:?}: {:?}", envelope.message));
        if envelope.state.is_some() {
            self.counts.installs += 1;
            if self.rejects_snapshots {
                copies.clear();
            }
            for delay in &mut copies {
                *delay += self.snapshot_time;
            }

            // The sender always gets a delivery report, but it may be a false failure.
            let has_arrived = !copies.is_empty() && !self.random.one_in(10);
            let report = Input::SnapshotSent {
                to,
                term: envelope.message.term,
                has_arrived,
            };
            self.later(self.snapshot_time + 2 * TICK, Event::Report(from, report));
        }
        if envelope.message.get_msg_type() == MessageType::MsgPropose {
            self.counts.forwarded += copies.len() as u64;
        }
        let message = &envelope.message;
        let is_heartbeat = message.get_msg_type() == MessageType::MsgHeartbeat;
        if is_heartbeat && message.reject_hint > 0 && message.index > 0 {
            self.counts.compared += copies.len() as u64;
        }
        for delay in copies {
            self.later(delay, Event::Deliver(envelope.clone()));
        }
    }

    fn client(&mut self, number: usize) {
        if !self.clients[number].is_waiting(self.now) {
            let ids: Vec<u64> = self.members.keys().copied().collect();
            let target = self.clients[number].target.take();
            let target = target.unwrap_or_else(|| self.random.pick(&ids));
            let token = self.next_token;
            self.next_token += 1;
            let floor = self.checker.floor;
            let client = &mut self.clients[number];
            let input = client.next_request(token, floor, self.now, &mut self.random);
            let is_read = matches!(input, Input::Read(_));
            if !is_read {
                // A client keeps using the same member until a write is rejected.
                client.target = Some(target);
            }
            self.deliver(target, input);
        }
        let pause = self.random.below(TICK) + 1;
        self.later(pause, Event::Client(number));
    }

    fn leader(&self) -> Option<u64> {
        let leads = |member: &&Member| {
            member
                .status()
                .is_some_and(|status| status.role == Role::Leader)
        };
        self.members
            .values()
            .rev()
            .find(leads)
            .map(|member| member.id)
    }

    /// Stops all faults and restarts the members that are down.
    fn stop_faults(&mut self) {
        self.is_calm = true;
        self.network.heal();
        self.network.conditions = Conditions::CALM;
        self.odds.crash = 0;
        self.odds.stall = 0;
        self.paused.clear();
        self.slow.clear();
        self.stalled.clear();
        self.plan.sync = (1, 5);
        let ids: Vec<u64> = self.members.keys().copied().collect();
        for id in ids {
            self.start(id);
        }
    }

    /// Returns whether all members have caught up with the committed history.
    fn agree(&self) -> bool {
        let members = self.checker.members();
        let is_simple = members.voters_outgoing.is_empty();
        let all = members.voters.iter().chain(&members.learners);
        let last = self.checker.last();
        let has_all = |id: &u64| {
            let member = &self.members[id];
            !member.is_corrupt && member.disk.state().0.index + 1 >= last
        };
        is_simple && self.leader().is_some() && all.copied().all(|id| has_all(&id))
    }
}

impl Counts {
    pub fn add(&mut self, other: Counts) {
        self.events += other.events;
        self.responses += other.responses;
        self.conflicts += other.conflicts;
        self.unknown += other.unknown;
        self.reads += other.reads;
        self.crashes += other.crashes;
        self.installs += other.installs;
        self.changes += other.changes;
        self.forwarded += other.forwarded;
        self.compared += other.compared;
        self.repairs += other.repairs;
    }

    /// Asserts that every kind of event occurred often enough.
    pub fn check_busy(&self) {
        let rare = [
            self.conflicts,
            self.unknown,
            self.reads,
            self.crashes,
            self.installs,
            self.changes,
            self.forwarded,
            self.compared,
        ];
        assert!(rare.iter().all(|count| *count > 20), "{self:?}");
    }
}
