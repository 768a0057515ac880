//! Standing faults of three servers and their FoundationDB, alone and in pairs.
//!
//! The clients and the rules are those of `raft_faults::pairs`. `KVTOOL_FDB_FAULT_PAIRS` selects the
//! scenarios, as `tests/README.md` describes.

mod faults;
mod network;
mod site;

use crate::cluster::raft_faults::pairs::clients::Clients;
use crate::cluster::raft_faults::pairs::{HEAD_START, rules};
use crate::support::random::Random;
use crate::support::{cluster, note, permits, seed, skip};
use faults::{Fault, Scenario};
use site::Site;
use std::thread;
use tokio::time::sleep;

const TEST: &str = "pairs of faults on FoundationDB";

/// Scenarios that have every kind of fault.
const SAMPLE: [&str; 4] = [
    "NoStore@0+NoPeers@1",
    "Freeze@0+Full",
    "Kill@1+Locked",
    "NewCoordinators+Paused",
];

#[test]
fn the_rules_hold_while_faults_stand() {
    if cluster::programs(TEST).is_none() {
        return;
    }
    let Ok(selection) = std::env::var("KVTOOL_FDB_FAULT_PAIRS") else {
        return skip(TEST, "they take minutes; set KVTOOL_FDB_FAULT_PAIRS=sample");
    };

    let test = thread::current().name().unwrap_or(TEST).to_owned();
    let mut failed = Vec::new();
    for scenario in select(&selection) {
        let name = scenario.to_string();
        // The thread contains a panic and owns the ports. Its name attributes a skip to the test.
        let thread = thread::Builder::new().name(test.clone());
        let thread = thread.spawn(move || run(&scenario)).expect("a thread");
        match thread.join() {
            Ok(Some(())) => note(&name, "passed"),
            Ok(None) => return,
            Err(_) => failed.push(name),
        }
    }

    let failed = failed.join(",");
    assert!(
        failed.is_empty(),
        "repeat with KVTOOL_FDB_FAULT_PAIRS={failed}"
    );
}

#[test]
fn the_sample_has_every_kind_of_fault() {
    let sample = select("sample");
    let kinds = sample.iter().flat_map(|scenario| &scenario.faults);
    let kinds = Vec::from_iter(kinds.map(std::mem::discriminant));
    for fault in Fault::all() {
        assert!(kinds.contains(&std::mem::discriminant(&fault)), "{fault}");
    }
}

fn select(selection: &str) -> Vec<Scenario> {
    let all = Scenario::all();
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
async fn run(scenario: &Scenario) -> Option<()> {
    permits::take(faults::SERVERS + 1);
    let mut site = Site::start()?;
    let mut clients = Clients::default();
    clients.start(&site, &mut Random::new(seed::or(1))).await;

    let mut violations = 0;
    let mut check = async |site: &Site, phase: &str, served: &[usize]| {
        for violation in rules::check(site, &clients, served).await {
            violations += 1;
            note(&scenario.to_string(), &violation.text(phase));
        }
    };

    for fault in &scenario.faults {
        site.begin(*fault);
        sleep(HEAD_START).await;
    }
    check(&site, "under all faults", &[]).await;

    for fault in &scenario.faults {
        let served = rules::serving(&site, &clients);
        site.end(*fault);
        check(&site, &format!("after {fault}"), &served).await;
    }

    // The servers print their logs if they are dropped in a panic.
    assert!(violations == 0, "{scenario} violates the rules");
    clients.assert_safety().await;
    Some(())
}
