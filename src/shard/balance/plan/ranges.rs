//! Chooses which range of a group moves.

use super::{Group, Limit, Planner};
use crate::shard::balance::facts::{Point, Weight};
use crate::shard::balance::span::Span;
use crate::shard::balance::step::missing_splits;
use crate::shard::config::Partition;
use std::collections::BTreeSet;

/// A range that is limited by its target's quota moves only if it has the wanted bytes, divided by
/// this number.
const SMALLEST_PART: u64 = 8;
/// A range is busy if its share of the writes exceeds that of its group's bytes by this much.
const BUSY_MARGIN: f64 = 0.1;

/// Keys of one partition that may move to a certain group.
pub(super) struct Segment {
    pub(super) span: Span,
    /// Whether a part of it may move.
    pub(super) may_split: bool,
}

/// What speaks against moving a range. The first field counts most.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Drawbacks {
    /// It was in the target before, or was put where it is on purpose.
    undoes_a_move: bool,
    /// Its size cannot be chosen, and an operator may care where it is.
    is_whole: bool,
    /// It has more than its share of the writes. The end of sequential keys is such a range, and
    /// would make its new group grow in turn.
    is_busy: bool,
    /// It cannot be merged with a neighbor in the target.
    is_apart: bool,
    splits: usize,
    /// The difference to the wanted size.
    miss_bytes: u64,
}

impl Planner<'_> {
    pub(super) fn partitions_of(&self, name: &str) -> Vec<(&Partition, Span)> {
        let ranges = self.facts.known.ranges().into_iter();
        let owned = ranges.filter(|(partition, _)| partition.group == name);
        owned.map(|range| (range.0, Span::of(range))).collect()
    }

    pub(super) fn may_split(&self, partition: &Partition) -> bool {
        match partition.is_atomic {
            Some(false) => true,
            Some(true) => self.lifted >= Limit::Declared,
            // The only partition of a service cannot have been declared.
            None => self.lifted >= Limit::Undeclared || self.facts.known.partitions.len() == 1,
        }
    }

    /// Returns whether a group has room for this weight.
    pub(super) fn fits(&self, weight: &Weight, group: &str) -> bool {
        let bytes = weight.needed_room();
        self.facts
            .room
            .get(group)
            .is_none_or(|room| match self.lifted {
                Limit::Nothing | Limit::Earlier => bytes <= room.bytes,
                Limit::Reserve => bytes <= room.tight_bytes,
                Limit::Quota | Limit::Undeclared | Limit::Declared => true,
            })
    }

    /// Returns whether some keys of `span` must not return to a group yet.
    pub(super) fn is_held(&self, span: &Span, group: &str) -> bool {
        let mut departures = self.facts.journal.departures_in(span);
        self.lifted < Limit::Earlier
            && departures.any(|earlier| earlier.from == group && earlier.is_held(self.facts.now))
    }

    /// Returns whether a group owns the keys right before or after `span`.
    fn borders(&self, span: &Span, group: &str) -> bool {
        let known = &self.facts.known;
        let earlier = known
            .partitions
            .partition_point(|partition| partition.start < span.start);
        let before = known.partitions[..earlier].last();
        let after = span.bound().and_then(|end| known.partition_of(end));
        [before, after]
            .into_iter()
            .flatten()
            .any(|partition| partition.group == group)
    }

    /// Returns the ranges whose earlier moves speak against moving keys of `span` to a group.
    fn earlier_moves(&self, span: &Span, to: &str) -> Vec<Span> {
        let departures = self.facts.journal.departures_in(span);
        let against =
            departures.filter(|earlier| earlier.from == to || earlier.reason.is_placement());
        against.map(|earlier| earlier.span.clone()).collect()
    }

    /// Returns what one group may give to another. Its partitions are divided at the bounds of
    /// earlier moves.
    pub(super) fn segments(&self, from: &str, to: &str) -> Vec<Segment> {
        let mut segments = Vec::new();
        for (partition, mut span) in self.partitions_of(from) {
            let may_split = self.may_split(partition);
            let earlier = self.earlier_moves(&span, to).into_iter();
            let bounds = BTreeSet::from_iter(earlier.flat_map(|moved| [moved.start, moved.end]));
            for bound in bounds {
                if may_split && span.start < bound && span.ends_after(&bound) {
                    let first = span.before(&bound);
                    span = span.starting_at(&bound);
                    segments.push(Segment {
                        span: first,
                        may_split,
                    });
                }
            }
            segments.push(Segment { span, may_split });
        }
        segments.retain(|segment| !self.is_held(&segment.span, to));
        segments
    }

    /// Returns the best range of about `wanted` bytes whose weight `helps`. To avoid a split, it
    /// may have `slack` more.
    pub(super) fn best_range(
        &self,
        source: &Group,
        target: &Group,
        wanted: u64,
        slack: u64,
        helps: impl Fn(&Weight) -> bool,
    ) -> Option<Span> {
        let whole_bytes_max = self.rules.move_bytes_max.min(wanted + slack);
        let wanted = self.rules.move_bytes_max.min(wanted);

        let mut candidates = Vec::new();
        for Segment { span, may_split } in self.segments(source.name, target.name) {
            let weight = self.facts.weight_of(&span);
            let is_small = weight.bytes <= whole_bytes_max && self.fits(&weight, target.name);
            let parts = if is_small || !may_split {
                vec![span]
            } else {
                self.parts(&span, wanted, target.name)
            };

            for part in parts {
                let weight = self.facts.weight_of(&part);
                if !helps(&weight)
                    || !self.fits(&weight, target.name)
                    || self.would_overload(&weight, source, target)
                {
                    continue;
                }

                let fair_share = weight.bytes as f64 / source.weight.bytes.max(1) as f64;
                let mut samples = weight.writes.into_iter().zip(self.total.writes);
                let drawbacks = Drawbacks {
                    undoes_a_move: !self.earlier_moves(&part, target.name).is_empty(),
                    is_whole: !may_split,
                    is_busy: samples.any(|(own, all)| own > (fair_share + BUSY_MARGIN) * all),
                    is_apart: !self.borders(&part, target.name),
                    splits: missing_splits(&self.facts.known, &part).len(),
                    miss_bytes: weight.bytes.abs_diff(wanted),
                };
                candidates.push((drawbacks, part));
            }
        }

        let best = candidates
            .into_iter()
            .min_by(|one, other| one.0.cmp(&other.0));
        best.map(|(_, span)| span)
    }

    /// Returns parts of `span` with about `wanted` bytes: at its end, at its start and in its middle.
    fn parts(&self, span: &Span, wanted: u64, to: &str) -> Vec<Span> {
        let points = self.facts.points_in(span);
        let mut parts = Vec::from_iter(self.tail(span, wanted, to));
        parts.extend(self.head(span, wanted, to));

        let margin = Weight::of(points).bytes.saturating_sub(wanted) / 2;
        let mut skipped = 0;
        let middle = points.iter().find(|point| {
            skipped += point.weight.bytes;
            skipped > margin
        });
        if let Some(middle) = middle {
            parts.extend(self.head(&span.starting_at(&middle.key), wanted, to));
        }
        parts
    }

    /// Returns the first keys of `span`, with about `wanted` bytes.
    pub(super) fn head(&self, span: &Span, wanted: u64, to: &str) -> Option<Span> {
        let points = self.facts.points_in(span);
        let count = self.count_to_take(points.iter(), wanted, to)?;
        Some(match points.get(count) {
            Some(next) => span.before(&next.key),
            None => span.clone(),
        })
    }

    /// Returns the last keys of `span`, with about `wanted` bytes.
    fn tail(&self, span: &Span, wanted: u64, to: &str) -> Option<Span> {
        let points = self.facts.points_in(span);
        let count = self.count_to_take(points.iter().rev(), wanted, to)?;
        Some(match points.len() - count {
            0 => span.clone(),
            first => span.starting_at(&points[first].key),
        })
    }

    /// Returns how many of `points` come closest to `wanted` bytes, and fit into the group `to`.
    /// Returns `None` if there are no points, or that group has too little room.
    fn count_to_take<'p>(
        &self,
        points: impl Iterator<Item = &'p Point>,
        wanted: u64,
        to: &str,
    ) -> Option<usize> {
        let mut taken = Weight::default();
        let mut count = 0;
        for point in points {
            if taken.bytes > 0 && taken.bytes + point.weight.bytes / 2 >= wanted {
                break;
            }
            if !self.fits(&(taken + point.weight), to) {
                return (taken.bytes > wanted / SMALLEST_PART).then_some(count);
            }
            taken = taken + point.weight;
            count += 1;
        }
        (count > 0).then_some(count)
    }
}
