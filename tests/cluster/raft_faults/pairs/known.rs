//! The rules that kvtool is known to break. To work on one, remove it here.
//!
//! Nothing excuses a violation of safety, a recovery that loses data, or any violation after the
//! last fault has ended.

use super::faults::Kind::{self, *};
use super::rules::Rule::{self, *};
use super::scenario::{Operation, Scenario};

/// The rules that may fail in a scenario with that kind of fault.
const KNOWN_FAILURES: &[(Kind, &[Rule])] = &[
    (CutLink, &[Serves, Refuses]),
    (Isolation, &[Refuses]),
    (LargePacketLoss, &[Diagnoses, Watches]),
    (StalledSyncs, &[Unready]),
    (HungReads, &[Serves, Unready, Diagnoses, Watches, Responds]),
];

/// A member that starts without reaching a leader responds to no client.
const AFTER_START_WITHOUT_LEADER: [Rule; 4] = [Diagnoses, Watches, Responds, GivesCopy];

pub fn failures(scenario: &Scenario) -> Vec<Rule> {
    let rows = KNOWN_FAILURES
        .iter()
        .filter(|(kind, _)| scenario.has(*kind));
    let mut rules = Vec::from_iter(rows.flat_map(|(_, rules)| rules.iter().copied()));
    let has_any = |kinds: [Kind; 3]| kinds.into_iter().any(|kind| scenario.has(kind));
    let may_start_without_leader = match scenario.operation {
        Some((Operation::Restart, member)) => {
            scenario.has(CutLink) || !scenario.condition().is_in_quorum(member)
        }
        _ => scenario.has(Alone) && has_any([FullDisk, Kill, Stop]),
    };
    if may_start_without_leader {
        rules.extend(AFTER_START_WITHOUT_LEADER);
    }
    rules
}
