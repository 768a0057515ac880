//! Standing faults on real processes: alone, in pairs, and with an operator's commands.
//!
//! The faults of a scenario begin one after the other, and end in the same order. The [`rules`] are
//! checked while all of them stand and after each end, and finally the history is checked for
//! safety. `KVTOOL_FAULT_PAIRS` selects the scenarios, as `tests/README.md` describes.

pub mod clients;
mod faults;
mod operator;
mod router;
pub mod rules;
mod scenario;
pub mod servers;
mod site;
mod stuck_member;

use crate::support::random::Random;
use crate::support::wait::TIMEOUT;
use crate::support::{needs, note, permits, skip};
use clients::Clients;
use faults::{Condition, Fault, KINDS, Kind};
use parking_lot::Mutex;
use scenario::{Operation, Scenario};
use servers::Servers;
use site::Site;
use std::thread;
use std::time::{Duration, Instant};
use tokio::time::sleep;

const TEST: &str = "pairs of faults";

/// The scenarios that CI runs. They have every kind of fault and of operation.
const SAMPLE: [&str; 9] = [
    "3:StalledSyncs@1+Recover@1",
    "3:CutLink@0-1+StalledSyncs@0",
    "5:Isolation@0+Freeze@1",
    "3:Distance@1+HungReads@0",
    "3:SlowSyncs@1+Alone@1",
    "3:LargePacketLoss@1+Kill@1",
    "3:OneWayLink@1-2+Restart@0",
    "3:FullDisk@0+Defrag@1",
    "3:Stop@1+MoveLeader@1",
];

/// A scenario has three members or five, and mostly waits.
const PERMITS_PER_SCENARIO: usize = 4;

const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a fault stands before the next step.
pub const HEAD_START: Duration = elections(5);

const fn elections(count: u32) -> Duration {
    ELECTION_TIMEOUT.saturating_mul(count)
}

#[test]
fn the_rules_hold_while_faults_stand() {
    needs("standing faults");
    let Ok(selection) = std::env::var("KVTOOL_FAULT_PAIRS") else {
        return skip(TEST, "they take minutes; set KVTOOL_FAULT_PAIRS=sample");
    };
    let seed = crate::support::seed::or(1);
    let scenarios = select(&selection);
    note(
        TEST,
        &format!(
            "{} of {} scenarios, seed {seed}",
            scenarios.len(),
            Scenario::all().len()
        ),
    );
    let queue = Mutex::new(scenarios.into_iter());
    let next = || queue.lock().next();
    let failed = Mutex::new(Vec::new());
    let test = thread::current().name().unwrap_or(TEST).to_owned();
    let work = || {
        while let Some(scenario) = next() {
            let name = scenario.to_string();
            let began = Instant::now();
            // The thread contains a panic and owns the ports. Its name attributes a skip to the test.
            let thread = thread::Builder::new().name(test.clone());
            let thread = thread
                .spawn(move || run(&scenario, seed))
                .expect("a thread");
            match thread.join() {
                Ok(Some(())) => note(&name, &format!("passed in {:.0?}", began.elapsed())),
                Ok(None) => return,
                Err(_) => {
                    note(&name, &format!("failed in {:.0?}", began.elapsed()));
                    failed.lock().push(name);
                }
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..permits::total().div_ceil(PERMITS_PER_SCENARIO) {
            scope.spawn(work);
        }
    });
    let failed = failed.into_inner().join(",");
    assert!(failed.is_empty(), "repeat with KVTOOL_FAULT_PAIRS={failed}");
}

#[test]
fn the_sample_has_every_kind_of_fault() {
    let sample = select("sample");
    for kind in KINDS {
        assert!(sample.iter().any(|scenario| scenario.has(kind)), "{kind:?}");
    }
}

#[test]
fn the_faults_decide_who_must_serve() {
    for (name, expected) in [
        ("3:CutLink@0-1", &[0, 1, 2][..]),
        ("3:CutLink@0-1+StalledSyncs@0", &[1, 2]),
        ("3:OneWayLink@0-1+Kill@2", &[]),
        ("3:Distance@0+FullDisk@1", &[0, 2]),
        ("5:LargePacketLoss@0+Freeze@1", &[2, 3, 4]),
        ("5:Alone@0", &[]),
    ] {
        let condition = select(name)[0].condition();
        let members = condition.all().filter(|one| condition.is_in_quorum(*one));
        assert_eq!(Vec::from_iter(members), expected, "{name}");
    }
}

fn select(selection: &str) -> Vec<Scenario> {
    let all = Scenario::all();
    if let Some((part, parts)) = selection.split_once('/') {
        let [part, parts] = [part, parts].map(|text| text.parse::<usize>().unwrap_or(0));
        assert!(
            (1..=parts.min(all.len())).contains(&part),
            "{selection} is no part such as 1/8"
        );
        return all.into_iter().skip(part - 1).step_by(parts).collect();
    }
    let named = |name: &str| {
        let found = all.iter().find(|scenario| scenario.to_string() == name);
        found.cloned().unwrap_or_else(|| {
            let names = Vec::from_iter(all.iter().map(Scenario::to_string));
            panic!("{}\n'{name}' is none of these scenarios", names.join("\n"))
        })
    };
    match selection {
        "all" => all,
        "sample" => SAMPLE.map(named).into(),
        names => names.split(',').map(named).collect(),
    }
}

/// Runs a scenario, and panics if it fails. Returns `None` if it was skipped.
#[tokio::main(flavor = "multi_thread", worker_threads = 1)]
async fn run(scenario: &Scenario, seed: u64) -> Option<()> {
    let mut run = Run {
        scenario,
        site: Site::start(scenario).await?,
        clients: Clients::default(),
        violations: 0,
    };
    let mut random = Random::new(seed);
    if scenario.has(Kind::HungReads) {
        run.clients.write_old_keys(&run.site, &mut random).await;
    }
    run.clients.start(&run.site, &mut random).await;
    if scenario.has(Kind::HungReads) {
        // The watchers have read the old keys by now, and would otherwise have warmed the caches.
        run.clients.flush().await;
    }
    if let Some((Operation::Recover, survivor)) = scenario.operation {
        run.lose_quorum(survivor).await?;
        let recovered = operator::recover(&run.site, &run.clients, survivor).await;
        recovered.unwrap_or_else(|error| panic!("{scenario}: the recovery fails: {error}"));
    } else {
        run.begin_faults().await?;
        run.operate().await;
        run.check("under all faults", &[]).await;
        run.end_faults().await?;
        run.clients.assert_safety().await;
    }
    // The servers print their logs if they are dropped in a panic.
    assert!(run.violations == 0, "{scenario} violates the rules");
    Some(())
}

struct Run<'a> {
    scenario: &'a Scenario,
    clients: Clients,
    site: Site,
    violations: usize,
}

impl Run<'_> {
    async fn impose(&mut self, faults: &[Fault]) -> Option<()> {
        self.site
            .impose(Condition::of(self.scenario.size, faults))
            .await
    }

    async fn begin_faults(&mut self) -> Option<()> {
        let faults = &self.scenario.faults;
        self.impose(&faults[..1]).await?;
        sleep(HEAD_START).await;
        self.impose(faults).await
    }

    async fn end_faults(&mut self) -> Option<()> {
        let mut standing = &self.scenario.faults[..];
        while let [ending, rest @ ..] = standing {
            let served = rules::serving(&self.site, &self.clients);
            self.impose(rest).await?;
            self.check(&format!("after {:?}", ending.kind), &served)
                .await;
            standing = rest;
        }
        Some(())
    }

    /// Carries out the operation. A command may refuse, because only its effects are judged.
    async fn operate(&mut self) {
        let site = &mut self.site;
        let ended = match self.scenario.operation {
            Some((Operation::MoveLeader, member)) => {
                let running = site.condition.all().filter(|one| site.condition.runs(*one));
                let id = format!("{:x}", site.id(member));
                operator::ask(&site.endpoints(running), &["move-leader", &id], TIMEOUT).await
            }
            Some((Operation::Defrag, member)) => {
                // A defragmentation has no timeout, so it may wait for a disk that hangs.
                let may_wait = [Kind::StalledSyncs, Kind::HungReads]
                    .into_iter()
                    .any(|kind| self.scenario.has(kind));
                let limit = if may_wait { 4 * HEAD_START } else { TIMEOUT };
                let ended =
                    operator::ask(&site.endpoint(member), &["defrag", "--min-gain=0"], limit).await;
                if may_wait {
                    return;
                }
                ended
            }
            Some((Operation::Restart, member)) => return site.restart(member),
            Some((Operation::Recover, _)) | None => return,
        };
        ended.expect("the command ends");
    }

    /// Backs another member up during the fault, kills all but `survivor`, and ends the fault.
    async fn lose_quorum(&mut self, survivor: usize) -> Option<()> {
        let backup = operator::start_backup(&self.site, self.scenario.size - 1).await;
        self.begin_faults().await?;
        self.check("under all faults", &[]).await;
        let alone = [Fault {
            kind: Kind::Alone,
            member: survivor,
            peer: None,
        }];
        self.impose(&[&self.scenario.faults[..], &alone].concat())
            .await?;
        drop(backup);
        self.impose(&alone).await?;
        self.check("alone", &[]).await;
        Some(())
    }

    async fn check(&mut self, phase: &str, served: &[usize]) {
        for violation in rules::check(&self.site, &self.clients, served).await {
            self.violations += 1;
            note(&self.scenario.to_string(), &violation.text(phase));
        }
    }
}
