//! Relieves a group that takes most of the writes.
//!
//! A range moves only if that would have helped in each of the latest samples. So nothing moves for
//! a short burst, for a single busy key, or for sequential keys, whose writes never stay in one
//! range.

use super::ranges::Segment;
use super::{Group, Limit, Planner};
use crate::shard::balance::facts::{SAMPLES, Weight};
use crate::shard::balance::journal::Reason;
use crate::shard::balance::span::Span;
use crate::shard::balance::step::Move;

/// Below this many writes per second in the whole service, it does not matter where they go.
const WRITES_MIN: f64 = 50.0;
/// A group is overloaded if it takes more than this share of the writes.
const OVERLOADED_SHARE: f64 = 0.6;
/// The share of the writes by which a move must lower the higher load of its two groups.
const GAIN_MIN: f64 = 0.1;

/// A range whose move would help.
struct Relief {
    segment: Segment,
    bytes: u64,
    gain: f64,
}

impl Planner<'_> {
    pub(super) fn relieve(&self) -> Option<Move> {
        let source = self.groups.iter().find(|group| self.is_overloaded(group))?;
        let mut targets =
            Vec::from_iter(self.groups.iter().filter(|group| group.name != source.name));
        targets.sort_by(|one, other| {
            one.weight
                .all_writes()
                .total_cmp(&other.weight.all_writes())
        });

        targets.into_iter().find_map(|target| {
            let span = self.best_relief(source, target)?;
            Some(self.step(span, source.name, target.name, Reason::Writes))
        })
    }

    fn is_overloaded(&self, group: &Group) -> bool {
        let mut samples = group.weight.writes.into_iter().zip(self.total.writes);
        samples.all(|(own, all)| all >= WRITES_MIN && own > OVERLOADED_SHARE * all)
    }

    /// Returns whether a move for the sake of sizes would call for another that spreads the writes.
    pub(super) fn would_overload(&self, moved: &Weight, source: &Group, target: &Group) -> bool {
        let is_idle = self.total.writes.iter().all(|rate| *rate < WRITES_MIN);
        if is_idle || self.lifted >= Limit::Earlier {
            return false;
        }

        let all = self.total.all_writes();
        let after = target.weight.all_writes() + moved.all_writes();
        let is_worse = after > source.weight.all_writes().max(OVERLOADED_SHARE * all);
        is_worse && moved.all_writes() > GAIN_MIN / 2.0 * all
    }

    /// Returns the share of the writes by which a move lowers the higher load of its two groups, in
    /// the sample in which it helps least.
    fn gain(&self, moved: &Weight, source: &Group, target: &Group) -> f64 {
        let gains = (0..SAMPLES).map(|sample| {
            let gap = source.weight.writes[sample] - target.weight.writes[sample];
            let moved = moved.writes[sample];
            moved.min(gap - moved) / self.total.writes[sample]
        });
        gains.fold(f64::INFINITY, f64::min)
    }

    /// Returns the smallest of the ranges that help most, or its first part if it is too large.
    fn best_relief(&self, source: &Group, target: &Group) -> Option<Span> {
        let wanted = (source.weight.all_writes() - target.weight.all_writes()) / 2.0;
        let mut reliefs = Vec::new();
        for segment in self.segments(source.name, target.name) {
            for (span, weight) in self.runs(&segment, wanted) {
                reliefs.push(Relief {
                    segment: Segment { span, ..segment },
                    bytes: weight.bytes,
                    gain: self.gain(&weight, source, target),
                });
            }
        }

        let best_gain = reliefs.iter().map(|relief| relief.gain).fold(0.0, f64::max);
        reliefs.retain(|relief| relief.gain >= GAIN_MIN.max(0.8 * best_gain));
        let best = reliefs.into_iter().min_by_key(|relief| relief.bytes)?;

        let Segment { span, may_split } = best.segment;
        if may_split {
            return self.head(&span, self.rules.move_bytes_max, target.name);
        }
        self.fits(&self.facts.weight_of(&span), target.name)
            .then_some(span)
    }

    /// Returns the ranges that start at a written key and have just under or over `wanted` writes.
    fn runs(&self, segment: &Segment, wanted: f64) -> Vec<(Span, Weight)> {
        let span = &segment.span;
        if !segment.may_split {
            return vec![(span.clone(), self.facts.weight_of(span))];
        }

        // `before[index]` is the weight of the points before that index.
        let points = self.facts.points_in(span);
        let mut before = vec![Weight::default()];
        for (index, point) in points.iter().enumerate() {
            before.push(before[index] + point.weight);
        }

        let mut runs = Vec::new();
        for (first, point) in points.iter().enumerate() {
            if point.weight.all_writes() == 0.0 {
                continue;
            }
            let rest = if first == 0 {
                span.clone()
            } else {
                span.starting_at(&point.key)
            };

            // A run ends right after a written key, so that it has no bytes to spare.
            let end_at = |writes: f64| before.partition_point(|sum| sum.all_writes() < writes);
            let over = end_at(before[first].all_writes() + wanted).min(points.len());
            for last in [over.saturating_sub(1), over] {
                let end = end_at(before[last].all_writes());
                if end > first {
                    let run = points
                        .get(end)
                        .map_or(rest.clone(), |next| rest.before(&next.key));
                    runs.push((run, before[end] - before[first]));
                }
            }
        }
        runs
    }
}
