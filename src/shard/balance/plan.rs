//! Chooses the next step, as a plain function of the facts.
//!
//! In this order, a step
//!
//! 1. moves bytes from a group above the mean size to one below it, until the largest and the
//!    smallest differ by at most a tenth of the mean,
//! 2. moves writes away from a group that takes most of them,
//! 3. merges partitions that balancing has split, and that are in one group again or have become
//!    tiny.
//!
//! For example, groups of 90, 20 and 10 GB have a mean of 40. The first gives 30 GB to the third and
//! 20 GB to the second, each in several steps.

mod ranges;
mod relief;

use super::facts::{Facts, GAP_BYTES_MIN, Weight};
use super::journal::Reason;
use super::span::Span;
use super::step::{Move, Step, missing_splits};
use crate::shard::config::Partition;
use serde::Serialize;
use std::cmp::Reverse;
use std::fmt;

/// Two groups are even if they differ by at most the mean size divided by this number.
const TOLERANCE: u64 = 10;
/// A partition is tiny if it has at most a group's mean size and the service's writes, divided by
/// this number.
const TINY: u64 = 100;

/// What the steps are for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Goal {
    /// An operator wants the groups even now.
    Even,
    /// The groups are kept even, and none takes most of the writes.
    Follow,
    /// This group leaves.
    Drain(String),
}

#[derive(Debug, Clone)]
pub(super) struct Rules {
    pub(super) goal: Goal,
    /// The size of one move, unless its partition must stay whole.
    pub(super) move_bytes_max: u64,
    /// Groups that differ by at most this much are even, whatever their mean.
    pub(super) gap_bytes_min: u64,
}

/// What keeps ranges from moving. To explain a plan, these are lifted in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Limit {
    Nothing,
    /// A range does not soon return to a group, or make its new group take most of the writes.
    Earlier,
    /// A group keeps a reserve below its quota.
    Reserve,
    Quota,
    Undeclared,
    Declared,
}

/// Why the groups stay uneven, or a group cannot leave.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "cause", rename_all = "snake_case")]
pub(crate) enum Obstacle {
    /// The move would undo an earlier one, or overload its target.
    Held {
        from: String,
        to: String,
    },
    Quota {
        group: String,
    },
    /// A partition may have been declared by a release that did not record it.
    Undeclared {
        partition: u64,
    },
    Declared {
        partition: u64,
    },
    /// The groups are as even as the sizes of single keys allow.
    FewKeys,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held { from, to } => write!(
                f,
                "the keys that {from} could give to {to} have recently come from there, or would \
                 overload it with writes: wait, or move them now with `kvtool shard balance`"
            ),
            Self::Quota { group } => write!(
                f,
                "group {group} has too little room below its quota or in its store, where the keys \
                 may take twice their size: compact it, give it more space, or add a group. If you \
                 know that a partition fits, use `kvtool shard move`"
            ),
            Self::Undeclared { partition } => write!(
                f,
                "partition {partition} would have to be split, but release 0.8.0 did not record \
                 which partitions must stay whole for atomic writes: repeat `kvtool shard \
                 add-partition` for each of those, and then run `kvtool shard balance --force \
                 <connection flags>` once"
            ),
            Self::Declared { partition } => write!(
                f,
                "partition {partition} would have to be split, but is declared for atomic writes: \
                 divide it with `kvtool shard split`, or end the declaration with `kvtool shard \
                 remove-partition {partition}`"
            ),
            Self::FewKeys => write!(f, "there are too few keys to divide them more evenly"),
        }
    }
}

/// Returns the next step, or `None` if nothing more can be done.
pub(super) fn next_step(facts: &Facts, rules: &Rules) -> Option<Step> {
    let planner = Planner::new(facts, rules, Limit::Nothing);

    // Another process may have made up to two splits for the move that it is about to start. More
    // splits than that are left over from earlier moves.
    let merges = planner.merges();
    if merges.len() > 2 {
        return merges.into_iter().next();
    }

    let insisting = || Planner::new(facts, rules, Limit::Earlier);
    let first_choice = match &rules.goal {
        Goal::Even => planner.even_out().or_else(|| insisting().even_out()),
        Goal::Follow => planner.even_out().or_else(|| planner.relieve()),
        Goal::Drain(name) => insisting().drain(name).or_else(|| {
            let tight = Planner::new(facts, rules, Limit::Reserve);
            tight.drain(name).filter(|_| tight.others_can_hold(name))
        }),
    };
    if let Some(step) = first_choice.map(Step::Move).or(merges.into_iter().next()) {
        return Some(step);
    }

    let tidying = match rules.goal {
        Goal::Even => planner.fold_tiny().or_else(|| planner.spread_empty()),
        Goal::Follow => planner.fold_tiny(),
        Goal::Drain(_) => None,
    };
    tidying.map(Step::Move)
}

/// Returns why the goal is not reached, for facts that have no [`next_step`].
pub(super) fn obstacle(facts: &Facts, rules: &Rules) -> Option<Obstacle> {
    if let Goal::Drain(name) = &rules.goal {
        let step = Planner::new(facts, rules, Limit::Quota).drain(name)?;
        return Some(Obstacle::Quota { group: step.to });
    }
    if Planner::new(facts, rules, Limit::Nothing).is_even() {
        return None;
    }

    let without = |limit| Planner::new(facts, rules, limit).even_out();
    let partition_of = |step: Move| Some(facts.known.partition_of(&step.span.start)?.id);
    if let Some(Move { from, to, .. }) = without(Limit::Earlier) {
        return Some(Obstacle::Held { from, to });
    }
    if let Some(step) = without(Limit::Quota) {
        return Some(Obstacle::Quota { group: step.to });
    }
    if let Some(partition) = without(Limit::Undeclared).and_then(partition_of) {
        return Some(Obstacle::Undeclared { partition });
    }
    if let Some(partition) = without(Limit::Declared).and_then(partition_of) {
        return Some(Obstacle::Declared { partition });
    }
    Some(Obstacle::FewKeys)
}

#[derive(Clone, Copy)]
struct Group<'a> {
    name: &'a str,
    weight: Weight,
}

struct Planner<'a> {
    facts: &'a Facts,
    rules: &'a Rules,
    /// The last of the limits that do not apply.
    lifted: Limit,
    /// The smallest group comes first.
    groups: Vec<Group<'a>>,
    total: Weight,
}

impl<'a> Planner<'a> {
    fn new(facts: &'a Facts, rules: &'a Rules, lifted: Limit) -> Self {
        let weights = facts.group_weights().into_iter();
        let mut groups = Vec::from_iter(weights.map(|(name, weight)| Group { name, weight }));
        groups.sort_by_key(|group| (group.weight.bytes, facts.known.load(group.name)));
        Self {
            facts,
            rules,
            lifted,
            groups,
            total: Weight::of(&facts.points),
        }
    }

    fn mean_bytes(&self) -> u64 {
        self.total.bytes / self.groups.len().max(1) as u64
    }

    fn gap_bytes_max(&self) -> u64 {
        self.rules.gap_bytes_min.max(self.mean_bytes() / TOLERANCE)
    }

    fn is_even(&self) -> bool {
        let sizes = self.groups.iter().map(|group| group.weight.bytes);
        gap(sizes) <= self.gap_bytes_max()
    }

    fn step(&self, span: Span, from: &str, to: &str, reason: Reason) -> Move {
        Move {
            bytes: self.facts.weight_of(&span).bytes,
            splits: missing_splits(&self.facts.known, &span).len(),
            span,
            from: from.to_owned(),
            to: to.to_owned(),
            reason,
        }
    }

    /// Returns a move that brings two groups closer in size. If the largest group has nothing to
    /// give, the others are evened out among themselves.
    fn even_out(&self) -> Option<Move> {
        let mean = self.mean_bytes();
        for source in self.groups.iter().rev() {
            for target in self.targets(source, &self.groups, mean) {
                let gap = source.weight.bytes.saturating_sub(target.weight.bytes);
                if gap <= self.gap_bytes_max() {
                    continue;
                }

                // This amount brings one of the two to the mean, without taking the other past it.
                let surplus = source.weight.bytes.saturating_sub(mean);
                let deficit = mean.saturating_sub(target.weight.bytes);
                let wanted = match surplus.min(deficit) {
                    0 => gap / 2,
                    bytes => bytes,
                };

                // A range that is nearly as large as the gap would only swap the two groups' roles.
                let slack = (mean / (2 * TOLERANCE)).min(wanted / 4);
                let helps = |weight: &Weight| weight.bytes > 0 && 4 * weight.bytes <= 3 * gap;
                if let Some(span) = self.best_range(source, target, wanted, slack, helps) {
                    return Some(self.step(span, source.name, target.name, Reason::Size));
                }
            }
        }
        None
    }

    /// Returns `groups` in the order in which they should get ranges of `source`. One that already
    /// has a neighboring range is filled up to `level` first, so that its ranges can be merged.
    fn targets<'b>(
        &self,
        source: &Group,
        groups: &'b [Group<'a>],
        level: u64,
    ) -> Vec<&'b Group<'a>> {
        let is_begun = |target: &Group| {
            let mut pairs = self.facts.known.partitions.windows(2);
            let has_border = pairs.any(|pair| {
                let owners = [pair[0].group.as_str(), pair[1].group.as_str()];
                owners.contains(&source.name) && owners.contains(&target.name)
            });
            has_border && target.weight.bytes + level / (4 * TOLERANCE) < level
        };
        let mut targets = Vec::from_iter(groups);
        targets.sort_by_cached_key(|target| !is_begun(target));
        targets
    }

    /// Returns the groups that may get the keys of the group `name`.
    fn others(&self, name: &str) -> Vec<Group<'a>> {
        let mut others = self.groups.clone();
        others.retain(|group| group.name != name && !self.facts.leaving.contains(group.name));
        others
    }

    /// Returns whether all keys of the group `name` fit into the others together. If they do not,
    /// using up the reserves of those groups would gain nothing.
    fn others_can_hold(&self, name: &str) -> bool {
        let room = |group: &Group| self.facts.room.get(group.name).map(|room| room.tight_bytes);
        let total: Option<u64> = self.others(name).iter().map(room).sum();
        let source = self.groups.iter().find(|group| group.name == name);
        let needed = source.map_or(0, |source| source.weight.needed_room());
        total.is_none_or(|total| needed <= total)
    }

    /// Returns a move that takes a range off the group `name`, and leaves the others even.
    fn drain(&self, name: &str) -> Option<Move> {
        let source = self.groups.iter().find(|group| group.name == name)?;
        let others = self.others(name);

        // Whole partitions go first and the largest of them first, because the others can then be
        // divided to make up for them.
        let mut whole = Vec::new();
        for (partition, span) in self.partitions_of(name) {
            let weight = self.facts.weight_of(&span);
            if !self.may_split(partition) || weight.bytes <= GAP_BYTES_MIN {
                whole.push((span, weight));
            }
        }
        if let Some((span, weight)) = whole.into_iter().max_by_key(|(_, weight)| weight.bytes) {
            let target = others.iter().find(|group| self.fits(&weight, group.name))?;
            return Some(self.step(span, name, target.name, Reason::Leave));
        }

        // The smallest groups are filled to one level, like a basin.
        let mut level = u64::MAX;
        let mut bytes = source.weight.bytes;
        for (count, group) in (1..).zip(&others) {
            bytes += group.weight.bytes;
            level = level.min(bytes.div_ceil(count));
        }

        self.targets(source, &others, level)
            .into_iter()
            .find_map(|target| {
                let wanted = match level.saturating_sub(target.weight.bytes) {
                    0 => source.weight.bytes,
                    deficit => deficit,
                };
                let slack = level / (4 * TOLERANCE);
                let span = self.best_range(source, target, wanted, slack, |_| true)?;
                Some(self.step(span, name, target.name, Reason::Leave))
            })
    }

    /// Returns whether balancing has split `second` off, and may undo that.
    fn may_merge(&self, first: &Partition, second: &Partition) -> bool {
        let is_plain = first.is_atomic == Some(false) && second.is_atomic == Some(false);
        is_plain && self.facts.journal.splits.contains(&second.id)
    }

    fn merges(&self) -> Vec<Step> {
        let mut merges = Vec::new();
        for pair in self.facts.known.partitions.windows(2) {
            if pair[0].group == pair[1].group && self.may_merge(&pair[0], &pair[1]) {
                merges.push(Step::Merge {
                    partition: pair[0].id,
                    next: pair[1].id,
                });
            }
        }
        merges
    }

    /// Returns the move of a tiny partition to the group of a neighbor with which it may be merged.
    fn fold_tiny(&self) -> Option<Move> {
        for pair in self.facts.known.ranges().windows(2) {
            if !self.may_merge(pair[0].0, pair[1].0) {
                continue;
            }
            for (tiny, neighbor) in [(pair[1], pair[0].0), (pair[0], pair[1].0)] {
                let (from, to) = (&tiny.0.group, &neighbor.group);
                let span = Span::of(tiny);
                if self.may_fold(&span, from, to) {
                    return Some(self.step(span, from, to, Reason::Tiny));
                }
            }
        }
        None
    }

    fn may_fold(&self, span: &Span, from: &str, to: &str) -> bool {
        let weight = self.facts.weight_of(span);
        let is_tiny = weight.bytes <= self.mean_bytes() / TINY
            && weight.all_writes() <= self.total.all_writes() / TINY as f64;
        if !is_tiny || !self.fits(&weight, to) {
            return false;
        }

        // A range that was divided for its writes may only be quiet for the night, so neither the
        // part that has moved nor its neighbors are merged away.
        let is_placed = self.facts.journal.departures.iter().any(|earlier| {
            let is_near = earlier.span.overlaps(span) || earlier.span.joined(span).is_some();
            let matters = weight.bytes > 0 || earlier.is_held(self.facts.now);
            earlier.reason.is_placement() && is_near && matters
        });
        if is_placed || (self.rules.goal == Goal::Follow && self.is_held(span, to)) {
            return false;
        }

        let sizes_after = self.groups.iter().map(|group| match group.name {
            name if name == from => group.weight.bytes - weight.bytes,
            name if name == to => group.weight.bytes + weight.bytes,
            _ => group.weight.bytes,
        });
        weight.bytes == 0 || gap(sizes_after) <= self.mean_bytes() / TOLERANCE
    }

    /// Returns the move of an empty partition that an operator has made, for a service whose keys
    /// are too few to go by.
    fn spread_empty(&self) -> Option<Move> {
        let has_few_keys = obstacle(self.facts, self.rules) == Some(Obstacle::FewKeys);
        if self.total.bytes > 0 && !has_few_keys {
            return None;
        }

        let known = &self.facts.known;
        let target = known.groups.keys().min_by_key(|name| known.load(name))?;
        let is_split_off = |key: &[u8]| {
            let partition = known.partition_of(key);
            partition.is_some_and(|partition| self.facts.journal.splits.contains(&partition.id))
        };

        let mut empty = Vec::new();
        for (partition, end) in known.ranges() {
            let span = Span::of((partition, end));
            let is_operators =
                !is_split_off(&span.start) && !span.bound().is_some_and(is_split_off);
            if is_operators && self.facts.weight_of(&span).bytes == 0 {
                empty.push((partition.group.as_str(), span));
            }
        }

        let (from, span) = empty
            .into_iter()
            .min_by_key(|(from, _)| Reverse(known.load(from)))?;
        let helps = known.load(from) > known.load(target) + 1;
        helps.then(|| self.step(span, from, target, Reason::Count))
    }
}

/// Returns the difference between the largest and the smallest size.
fn gap(sizes: impl Iterator<Item = u64> + Clone) -> u64 {
    sizes.clone().max().unwrap_or(0) - sizes.min().unwrap_or(0)
}
