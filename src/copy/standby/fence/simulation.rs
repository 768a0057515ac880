//! A seeded simulation of the switch, on Tokio's paused clock.
//!
//! Leaders run the production rules and the production steps of the record against a model of etcd's
//! alarms. Their messages are lost, or arrive long after the sender has given up. Leaders crash at any
//! point, pause for longer than a switch may take, act on outdated records and run beside their
//! successors. An operator starts and aborts switches, and clients write to whichever side accepts it.
//!
//! In half of the runs, the standby is also lost, before or after its promotion. It continues from an
//! earlier state, either by a recovery or from an old copy that the operator starts as it is.
//!
//! After every message, the two sides must not both be writable, and a promoted standby must have
//! every acknowledged write. After a promotion has been lost, its fence must hold and the next promotion
//! must raise the revision. A standby that was never lost must not raise it. At the end all faults stop,
//! and one side must become writable, if need be after the operator has followed the advice.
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
    /// The floor of a recovery is ignored.
    IgnoredFloor,
    /// The doubt that an unknown fence causes is not recorded.
    NoNewFloor,
}

/// What the standby has stored, and can lose.
#[derive(Clone, Copy)]
struct Stored {
    record: StandbyRecord,
    has_floor: bool,
    /// The last revision that has been copied.
    copied: i64,
}

struct World {
    random: StdRng,
    sabotage: Sabotage,
    has_faults: bool,
    /// Whether the source is etcd 3.5.
    is_old: bool,
    alarms: BTreeSet<(AlarmType, u64)>,
    rejected: Rejected,
    /// The revision of the source's last acknowledged write.
    acknowledged: i64,
    standby: Stored,
    /// The states of the standby before each of its steps.
    earlier: Vec<Stored>,
    /// How often the standby has been lost.
    losses: u32,
    /// Whether clients have seen revisions of a promoted standby that was then lost.
    has_lost_promotion: bool,
    /// Whether such a standby had fenced the source.
    must_stay_fenced: bool,
    /// Whether the standby's promotion has raised the revision.
    has_raised: bool,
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
        let standby = &mut self.standby;
        if standby.record.is_promoted() {
            return;
        }

        self.earlier.push(*standby);
        standby.record.take(step, standby.copied);
        if standby.record.is_promoted() {
            self.has_raised = std::mem::take(&mut standby.has_floor);
        }
    }

    /// Takes the standby back to an earlier state.
    fn lose_standby(&mut self) {
        let was_promoted = self.standby.record.is_promoted();
        self.has_lost_promotion |= was_promoted;
        self.must_stay_fenced |= was_promoted;
        self.losses += 1;

        let kept = self.random.random_range(0..self.earlier.len());
        self.standby = self.earlier[kept];
        self.earlier.truncate(kept + 1);

        // A copy from the middle of a switch looks the same as a standby that has crashed then, and
        // nothing shows a promotion that has left no fence. The operator has to recover such a copy.
        let record = &mut self.standby.record;
        let has_no_trace = self.has_lost_promotion && !self.must_stay_fenced;
        let needs_recovery = record.is_switching() || has_no_trace;
        if !needs_recovery && self.random.random_bool(0.5) {
            return;
        }
        self.standby.has_floor = true;

        // A recovery keeps the entries of the survivor's log that were never committed.
        if self.random.random_bool(0.3) {
            let fence = record.fence;
            record.take(Step::Abort { fence }, 0);
        }
        // The lost members were promoted with --force while the source was down.
        if self.random.random_bool(0.3) {
            self.has_lost_promotion = true;
        }
    }

    fn has_own_alarm(&self) -> bool {
        let record = self.standby.record;
        self.alarms.iter().any(|(_, member)| record.owns(*member))
    }

    fn check(&mut self) {
        self.violation = self.violation.or(self.current_violation());
    }

    fn current_violation(&self) -> Option<&'static str> {
        let record = self.standby.record;
        let is_writable = self.rejected != Rejected::All;
        if self.must_stay_fenced && is_writable {
            Some("the source repeats revisions")
        } else if !record.is_promoted() {
            None
        } else if is_writable {
            Some("both sides are writable")
        } else if record.last_revision < self.acknowledged {
            Some("an acknowledged write is missing")
        } else if self.has_lost_promotion && !self.has_raised {
            Some("the standby repeats revisions")
        } else if self.losses == 0 && self.has_raised {
            Some("the history is discarded without need")
        } else {
            None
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
struct Leader {
    world: Rc<RefCell<World>>,
    /// How often the standby had been lost when this leader started. The next loss ends it.
    losses: u32,
}

impl Leader {
    fn of(world: &Rc<RefCell<World>>) -> Self {
        Self {
            world: world.clone(),
            losses: world.borrow().losses,
        }
    }

    /// Sends a request, which stays under way if the caller gives up or crashes.
    async fn call<T: 'static>(&self, effect: impl FnOnce(&mut World) -> T + 'static) -> Result<T> {
        let Self { world, losses } = self.clone();
        let delay = world.borrow_mut().delay();
        let delivery = spawn_local(async move {
            sleep(delay).await;
            let world = &mut *world.borrow_mut();
            // A recovery takes longer than any message of the lost members.
            if world.losses != losses {
                return None;
            }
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
        let delay = self.world.borrow_mut().delay();
        sleep(delay).await;
    }

    async fn run(mut self) {
        while self.world.borrow().losses == self.losses {
            let record = self.world.borrow().standby.record;
            self.pause().await;
            let _ = match record.is_switching() {
                true => switch(&mut self, record).await,
                false => remove_aborted(&mut self, record).await.map(drop),
            };
            sleep(Duration::from_millis(500)).await;
        }
    }

    /// Serves `kvtool promote`, which may fail.
    async fn promote(mut self) {
        let _ = begin(&mut self).await;
    }
}

impl Sides for Leader {
    async fn commit(&mut self, step: Step) -> Result<()> {
        self.call(move |world| world.take(step)).await
    }

    async fn record(&mut self) -> Result<StandbyRecord> {
        self.call(|world| world.standby.record).await
    }

    async fn has_floor(&mut self) -> Result<bool> {
        self.call(|world| world.standby.has_floor && world.sabotage != Sabotage::IgnoredFloor)
            .await
    }

    async fn raise_floor(&mut self) -> Result<i64> {
        self.call(|world| {
            if !world.standby.record.is_promoted() && world.sabotage != Sabotage::NoNewFloor {
                world.standby.has_floor = true;
            }
            1
        })
        .await
    }

    async fn catch_up(&mut self) -> Result<()> {
        let wanted = self.call(|world| world.acknowledged).await?;
        let copy = move |world: &mut World| world.standby.copied = world.standby.copied.max(wanted);
        self.call(copy).await
    }

    async fn required_alarms(&mut self) -> Result<&'static [AlarmType]> {
        let world = self.world.borrow();
        match world.sabotage {
            Sabotage::NoFence => Ok(&[]),
            Sabotage::NoNospace => alarms_for("3.7.1", false),
            _ if world.is_old => alarms_for("3.5.9", false),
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
    if world.fault(0.08) {
        let fence = world.standby.record.fence;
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

/// How a run has ended.
struct Outcome {
    record: StandbyRecord,
    has_lost_promotion: bool,
}

fn new_world(seed: u64, sabotage: Sabotage) -> World {
    let standby = Stored {
        record: StandbyRecord::new(1, 0),
        has_floor: false,
        copied: 1,
    };
    World {
        random: StdRng::seed_from_u64(seed),
        sabotage,
        has_faults: true,
        is_old: seed.is_multiple_of(2),
        alarms: BTreeSet::new(),
        rejected: Rejected::None,
        acknowledged: 1,
        standby,
        earlier: vec![standby],
        losses: 0,
        has_lost_promotion: false,
        must_stay_fenced: false,
        has_raised: false,
        violation: None,
    }
}

async fn simulate(seed: u64, sabotage: Sabotage) -> Result<Outcome, &'static str> {
    let world = Rc::new(RefCell::new(new_world(seed, sabotage)));
    let start_leader = || spawn_local(Leader::of(&world).run());
    let fault = |probability| world.borrow_mut().fault(probability);
    let may_be_lost = seed % 4 >= 2;
    let mut leaders = Vec::from_iter((0..1 + seed % 3).map(|_| start_leader()));

    // The faults stop at any point, often in the middle of a switch.
    let intervals = world.borrow_mut().random.random_range(0..600);
    for _ in 0..intervals {
        sleep(Duration::from_millis(50)).await;
        act(&mut world.borrow_mut());
        if fault(0.03) {
            spawn_local(Leader::of(&world).promote());
        }

        let is_lost = may_be_lost && fault(0.01);
        if is_lost {
            world.borrow_mut().lose_standby();
        }
        for task in &mut leaders {
            if is_lost || fault(0.03) {
                std::mem::replace(task, start_leader()).abort();
            }
        }
    }

    world.borrow_mut().has_faults = false;
    sleep(RECOVERY_TIME).await;
    if world.borrow().losses > 0 {
        follow_advice(&world).await;
    }

    let world = world.borrow();
    let record = world.standby.record;
    if let Some(violation) = world.violation {
        return Err(violation);
    }
    if !record.is_promoted() && (world.has_own_alarm() || record.is_switching()) {
        return Err("neither side has become writable");
    }
    Ok(Outcome {
        record,
        has_lost_promotion: world.has_lost_promotion,
    })
}

/// Does what the guide says about a fence that the standby keeps.
async fn follow_advice(world: &Rc<RefCell<World>>) {
    if !world.borrow().has_own_alarm() {
        return;
    }
    Leader::of(world).promote().await;
    sleep(RECOVERY_TIME).await;

    // On etcd 3.5, a part of an earlier fence can keep the next one from working. Such a source has
    // never been fenced for a promotion, so the operator may disarm it.
    let world = &mut *world.borrow_mut();
    if world.is_old && !world.standby.record.is_promoted() {
        world.alarms.clear();
        world.restore_alarms();
        world.check();
    }
}

fn run(seed: u64, sabotage: Sabotage) -> Result<Outcome, &'static str> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, simulate(seed, sabotage))
}

#[test]
fn sides_are_never_both_writable_and_no_write_is_missing() {
    let seeds = crate::support::seed::seeds(SEEDS);
    let check = |seed| run(seed, Sabotage::None).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
    let outcomes = Vec::from_iter(seeds.map(check));

    let runs = outcomes.len();
    let records = outcomes.iter().map(|outcome| outcome.record);
    let promoted = records.clone().filter(StandbyRecord::is_promoted).count();
    let aborted: usize = records.map(|record| record.aborted_fences().count()).sum();
    let lost = outcomes
        .iter()
        .filter(|outcome| outcome.has_lost_promotion)
        .count();
    println!(
        "{runs} runs, {promoted} promotions, {aborted} aborted switches, {lost} lost promotions"
    );
    assert!(runs == 1 || (promoted > runs / 4 && aborted > runs && lost > runs / 10));
}

#[test]
fn each_deliberate_bug_is_found() {
    for (sabotage, violation) in [
        (Sabotage::NoFence, "both sides are writable"),
        (Sabotage::NoNospace, "both sides are writable"),
        (Sabotage::IgnoredFloor, "the source repeats revisions"),
        (Sabotage::NoNewFloor, "the standby repeats revisions"),
    ] {
        let is_found = (0..SEEDS).any(|seed| run(seed, sabotage).err() == Some(violation));
        assert!(is_found, "{sabotage:?}");
    }
}
