//! A seeded simulation of the switch, on Tokio's paused clock.
//!
//! Leaders run the production rules and the production steps of the record against a model of etcd's
//! alarms. Their messages are lost, or arrive long after the sender has given up. Leaders crash at any
//! point, pause for longer than a switch may take, act on outdated records and run beside their
//! successors. An operator starts and aborts switches, and clients write to whichever side accepts it.
//!
//! After every message, the two sides must not both be writable, and a promoted standby must have
//! every acknowledged write. At the end all faults stop, and one side must become writable.
//!
//! `KVTOOL_TEST_SEEDS=100000` runs more seeds, and `KVTOOL_TEST_SEED=17` runs one.
#![allow(clippy::unwrap_used)]

use super::*;
use anyhow::bail;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::{LocalSet, spawn_local};
use tokio::time::{sleep, timeout};

const SEEDS: u64 = 200;
/// The time without faults at the end of a run. It covers the longest delay, and then a switch.
const RECOVERY_TIME: Duration = Duration::from_secs(70);

/// Which writes the source rejects.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Rejected {
    None,
    Puts,
    All,
}

/// A deliberate bug, which the checks must find.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Sabotage {
    None,
    /// No alarm is raised, and the fence is taken to work.
    NoFence,
    /// etcd 3.5 is fenced like later versions.
    NoNospace,
}

struct World {
    random: StdRng,
    sabotage: Sabotage,
    has_faults: bool,
    /// Whether the source is etcd 3.5.
    is_old: bool,
    alarms: BTreeSet<(AlarmType, u64)>,
    rejected: Rejected,
    /// The revision of the source's last acknowledged write, and that of the copy.
    acknowledged: i64,
    copied: i64,
    record: StandbyRecord,
    violation: Option<&'static str>,
}

impl World {
    fn has(&self, kind: AlarmType) -> bool {
        self.alarms.iter().any(|alarm| alarm.0 == kind)
    }

    /// Does what etcd does at its start, and from 3.6 on after each change of its alarms.
    fn restore_alarms(&mut self) {
        self.rejected = match (self.has(AlarmType::Corrupt), self.has(AlarmType::Nospace)) {
            (true, _) => Rejected::All,
            (_, true) => Rejected::Puts,
            _ => Rejected::None,
        };
    }

    fn set_alarm(&mut self, action: AlarmAction, kind: AlarmType, member: u64) {
        let had = self.has(kind);
        match action {
            AlarmAction::Activate => self.alarms.insert((kind, member)),
            _ => self.alarms.remove(&(kind, member)),
        };
        match (had, self.has(kind), kind) {
            _ if !self.is_old => self.restore_alarms(),
            (false, true, AlarmType::Corrupt) => self.rejected = Rejected::All,
            (false, true, _) => self.rejected = Rejected::Puts,
            (true, false, _) => self.rejected = Rejected::None,
            _ => {}
        }
    }

    fn take(&mut self, step: Step) {
        if !self.record.is_promoted() {
            self.record.take(step, self.copied);
        }
    }

    fn check(&mut self) {
        if self.record.is_promoted() && self.rejected != Rejected::All {
            self.violation.get_or_insert("both sides are writable");
        }
        if self.record.is_promoted() && self.record.last_revision < self.acknowledged {
            self.violation
                .get_or_insert("an acknowledged write is missing");
        }
    }

    fn fault(&mut self, probability: f64) -> bool {
        self.has_faults && self.random.random_bool(probability)
    }

    /// Returns a network delay or, rarely, a long pause.
    fn delay(&mut self) -> Duration {
        let longest_ms = if self.fault(0.04) { 40_000 } else { 30 };
        Duration::from_millis(self.random.random_range(0..longest_ms))
    }
}

/// A leader's view of the world.
#[derive(Clone)]
struct Leader(Rc<RefCell<World>>);

impl Leader {
    /// Sends a request, which stays under way if the caller gives up or crashes.
    async fn call<T: 'static>(&self, effect: impl FnOnce(&mut World) -> T + 'static) -> Result<T> {
        let (world, delay) = (self.0.clone(), self.0.borrow_mut().delay());
        let delivery = spawn_local(async move {
            sleep(delay).await;
            let world = &mut *world.borrow_mut();
            let response = (!world.fault(0.03)).then(|| effect(world));
            world.check();
            response.filter(|_| !world.fault(0.03))
        });
        let Ok(Ok(Some(response))) = timeout(Duration::from_secs(5), delivery).await else {
            bail!("the request or its response was lost");
        };
        self.pause().await;
        Ok(response)
    }

    async fn pause(&self) {
        let delay = self.0.borrow_mut().delay();
        sleep(delay).await;
    }

    async fn run(mut self) {
        loop {
            let record = self.0.borrow().record;
            self.pause().await;
            let _ = match record.is_switching() {
                true => switch(&mut self, record).await,
                false => remove_aborted(&mut self, record).await.map(drop),
            };
            sleep(Duration::from_millis(500)).await;
        }
    }
}

impl Sides for Leader {
    async fn commit(&mut self, step: Step) -> Result<()> {
        self.call(move |world| world.take(step)).await
    }

    async fn catch_up(&mut self) -> Result<()> {
        let wanted = self.call(|world| world.acknowledged).await?;
        let copy = move |world: &mut World| world.copied = world.copied.max(wanted);
        self.call(copy).await
    }

    async fn fence(&mut self) -> Result<&'static [AlarmType]> {
        let world = self.0.borrow();
        match world.sabotage {
            Sabotage::NoFence => Ok(&[]),
            Sabotage::None if world.is_old => alarms_for("3.5.9", false),
            _ => alarms_for("3.7.1", false),
        }
    }

    async fn alarms(&mut self) -> Result<Vec<AlarmMember>> {
        let listed = |&(kind, member_id): &(AlarmType, u64)| AlarmMember {
            member_id,
            alarm: kind.into(),
        };
        self.call(move |world| world.alarms.iter().map(listed).collect())
            .await
    }

    async fn set_alarm(&mut self, action: AlarmAction, alarm: AlarmMember) -> Result<()> {
        self.call(move |world| world.set_alarm(action, alarm.alarm(), alarm.member_id))
            .await
    }

    async fn is_fenced(&mut self) -> Result<bool> {
        self.call(|world| world.rejected == Rejected::All || world.sabotage == Sabotage::NoFence)
            .await
    }
}

/// Runs clients, an operator and faults for one interval.
fn act(world: &mut World) {
    // A deletion needs no space.
    if world.rejected != Rejected::All && world.random.random_bool(0.5) {
        world.acknowledged += 1;
    }
    if world.fault(0.02) {
        world.take(Step::Switch);
    }
    if world.fault(0.08) {
        let fence = world.record.fence;
        world.take(Step::Abort { fence });
    }
    // A client sends a put that exceeds the quota.
    if world.rejected == Rejected::All && world.fault(0.01) {
        world.set_alarm(AlarmAction::Activate, AlarmType::Nospace, 1);
    }
    if world.fault(0.001) {
        world.restore_alarms();
    }
    world.check();
}

async fn simulate(seed: u64, sabotage: Sabotage) -> Result<StandbyRecord, &'static str> {
    let leader = Leader(Rc::new(RefCell::new(World {
        random: StdRng::seed_from_u64(seed),
        sabotage,
        has_faults: true,
        is_old: seed.is_multiple_of(2),
        alarms: BTreeSet::new(),
        rejected: Rejected::None,
        acknowledged: 1,
        copied: 1,
        record: StandbyRecord::new(1, 0),
        violation: None,
    })));
    let mut leaders = Vec::from_iter((0..1 + seed % 3).map(|_| spawn_local(leader.clone().run())));
    let interval = Duration::from_millis(50);
    // The faults stop at any point, often in the middle of a switch.
    let intervals = leader.0.borrow_mut().random.random_range(0..600);
    for _ in 0..intervals {
        sleep(interval).await;
        let world = &mut *leader.0.borrow_mut();
        act(world);
        for task in leaders.iter_mut().filter(|_| world.fault(0.03)) {
            std::mem::replace(task, spawn_local(leader.clone().run())).abort();
        }
    }
    leader.0.borrow_mut().has_faults = false;
    sleep(RECOVERY_TIME).await;
    let world = leader.0.borrow();
    let has_own_alarm = world.alarms.iter().any(|it| world.record.owns(it.1));
    match world.violation {
        Some(violation) => Err(violation),
        None if !world.record.is_promoted() && (has_own_alarm || world.record.is_switching()) => {
            Err("neither side has become writable")
        }
        None => Ok(world.record),
    }
}

fn run(seed: u64, sabotage: Sabotage) -> Result<StandbyRecord, &'static str> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, simulate(seed, sabotage))
}

#[test]
fn sides_are_never_both_writable_and_no_write_is_missing() {
    let seeds = crate::test_seed::seeds(SEEDS);
    let check = |seed| run(seed, Sabotage::None).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
    let records = Vec::from_iter(seeds.map(check));
    let promoted = records.iter().filter(|it| it.is_promoted()).count();
    let aborted = records.iter().map(|it| it.aborted_fences().count());
    let (runs, aborted) = (records.len(), aborted.sum::<usize>());
    println!("{runs} runs, {promoted} promotions, {aborted} aborted switches");
    assert!(runs == 1 || (promoted > runs / 4 && aborted > runs));
}

#[test]
fn missing_or_displaced_fence_is_found() {
    for sabotage in [Sabotage::NoFence, Sabotage::NoNospace] {
        let found = (0..SEEDS).find_map(|seed| run(seed, sabotage).err());
        assert_eq!(found, Some("both sides are writable"), "{sabotage:?}");
    }
}
