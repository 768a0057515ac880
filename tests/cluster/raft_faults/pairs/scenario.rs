//! Combines the faults with each other and with an operator's commands.

use super::faults::{Condition, Fault, KINDS, Kind};
use std::fmt;

/// What an operator does to a member while a fault stands.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Operation {
    /// Makes it the leader.
    MoveLeader,
    /// Defragments the cluster through it.
    Defrag,
    /// Stops it cleanly and starts it again.
    Restart,
    /// Recovers the cluster on it, after the fault has ended and all others were lost for good.
    Recover,
}

/// One run of a new cluster. Its name is, for example, `3:CutLink@0-1+StalledSyncs@0`.
#[derive(Clone)]
pub struct Scenario {
    pub size: usize,
    pub faults: Vec<Fault>,
    pub operation: Option<(Operation, usize)>,
}

impl Scenario {
    /// Returns all scenarios. Five members get each single fault, and the pairs that they
    /// tolerate although three members do not.
    pub fn all() -> Vec<Self> {
        let faults = faults();
        let mut all = Vec::new();
        for (index, first) in faults.iter().enumerate() {
            let single = Self::new(3, &[*first]);
            all.extend([single.clone(), Self::new(5, &single.faults)]);
            all.extend(single.with_operations());
            for second in &faults[index + 1..] {
                let [three, five] = [3, 5].map(|size| Self::new(size, &[*first, *second]));
                if three.condition() == single.condition() {
                    continue;
                }
                if five.condition().has_quorum() && !three.condition().has_quorum() {
                    all.push(five);
                }
                all.push(three);
            }
        }
        all.retain(Self::names_followers_in_order);
        all
    }

    fn new(size: usize, faults: &[Fault]) -> Self {
        Self {
            size,
            faults: faults.to_vec(),
            operation: None,
        }
    }

    fn with_operations(&self) -> Vec<Self> {
        use Operation::*;
        let condition = self.condition();
        let applies = |(operation, member): &(Operation, usize)| match operation {
            MoveLeader => true,
            Defrag => condition.all().find(|one| condition.is_sound(*one)) == Some(*member),
            Restart => condition.is_sound(*member),
            Recover => *member == self.faults[0].member,
        };
        let on = |member| [MoveLeader, Defrag, Restart, Recover].map(|one| (one, member));
        let operations = condition.all().flat_map(on).filter(applies);
        Vec::from_iter(operations.map(|one| Self {
            operation: Some(one),
            ..self.clone()
        }))
    }

    /// The followers are alike, so a scenario that names follower 2 first repeats another one.
    fn names_followers_in_order(&self) -> bool {
        let named = self
            .faults
            .iter()
            .flat_map(|fault| [Some(fault.member), fault.peer]);
        let named = named.chain([self.operation.map(|(_, member)| member)]);
        named.flatten().find(|member| *member != 0) != Some(2)
    }

    /// Returns the condition while all faults stand.
    pub fn condition(&self) -> Condition {
        Condition::of(self.size, &self.faults)
    }

    pub fn has(&self, kind: Kind) -> bool {
        self.faults.iter().any(|fault| fault.kind == kind)
    }

    pub fn recovers(&self) -> bool {
        matches!(self.operation, Some((Operation::Recover, _)))
    }
}

/// Returns every fault of the leader and two followers.
fn faults() -> Vec<Fault> {
    let mut faults = Vec::new();
    for kind in KINDS {
        for member in 0..3 {
            let peers = match kind {
                Kind::CutLink => Vec::from_iter((member + 1..3).map(Some)),
                Kind::OneWayLink => Vec::from_iter((0..3).filter(|peer| *peer != member).map(Some)),
                _ => vec![None],
            };
            faults.extend(peers.into_iter().map(|peer| Fault { kind, member, peer }));
        }
    }
    faults
}

impl fmt::Display for Scenario {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let faults = self
            .faults
            .iter()
            .map(|Fault { kind, member, peer }| match peer {
                Some(peer) => format!("{kind:?}@{member}-{peer}"),
                None => format!("{kind:?}@{member}"),
            });
        let operation = self
            .operation
            .map(|(operation, member)| format!("{operation:?}@{member}"));
        let steps = Vec::from_iter(faults.chain(operation));
        write!(formatter, "{}:{}", self.size, steps.join("+"))
    }
}
