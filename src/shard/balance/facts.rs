//! What a plan is made from.

use super::journal::Journal;
use super::span::Span;
use crate::client::space::Space;
use crate::shard::config::Configuration;
use crate::shard::survey::Slice;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::{Add, Sub};

/// The number of samples of the writes that are kept.
pub(super) const SAMPLES: usize = 6;
/// A difference in size below this is not worth an automatic change.
pub(super) const GAP_BYTES_MIN: u64 = 1 << 20;

/// The share of its quota up to which moves fill a group.
const FILL_PERCENT_MAX: u64 = 80;
/// The same for the keys of a leaving group that fit nowhere else.
const TIGHT_FILL_PERCENT_MAX: u64 = 95;

/// The writes per second to some keys, during a short time.
pub(super) type WriteSample = Vec<(Bytes, f64)>;

/// Returns whether groups with these sizes are so uneven that an operator should know: the largest
/// and the smallest differ by more than half their mean.
pub(crate) fn is_far_from_even(group_bytes: &[u64]) -> bool {
    let (Some(smallest), Some(largest)) = (group_bytes.iter().min(), group_bytes.iter().max())
    else {
        return false;
    };
    let mean = group_bytes.iter().sum::<u64>() / group_bytes.len() as u64;
    largest - smallest > GAP_BYTES_MIN.max(mean / 2)
}

/// What some keys cost their group.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Weight {
    pub(super) keys: u64,
    pub(super) bytes: u64,
    /// The writes per second in each sample.
    pub(super) writes: [f64; SAMPLES],
}

impl Weight {
    pub(super) fn of(points: &[Point]) -> Self {
        let weights = points.iter().map(|point| point.weight);
        weights.fold(Self::default(), Add::add)
    }

    /// Returns the sum of the samples.
    pub(super) fn all_writes(&self) -> f64 {
        self.writes.iter().sum()
    }

    /// Returns roughly how much of a group's quota the keys take.
    pub(super) fn stored_bytes(&self) -> u64 {
        self.bytes + 64 * self.keys
    }

    /// Returns the room that a move of the keys needs. etcd stores values of about 2 KiB in pages
    /// that are half empty, and a move also stores the writes that it replays.
    pub(super) fn needed_room(&self) -> u64 {
        2 * self.stored_bytes()
    }
}

impl Add for Weight {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            keys: self.keys + other.keys,
            bytes: self.bytes + other.bytes,
            writes: std::array::from_fn(|index| self.writes[index] + other.writes[index]),
        }
    }
}

impl Sub for Weight {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            keys: self.keys - other.keys,
            bytes: self.bytes - other.bytes,
            writes: std::array::from_fn(|index| self.writes[index] - other.writes[index]),
        }
    }
}

/// A key at which a partition may be split, with the weight of the keys up to the next such point.
#[derive(Debug, Clone)]
pub(super) struct Point {
    pub(super) key: Bytes,
    pub(super) weight: Weight,
}

/// The sizes and the writes of all keys. They name no groups, so they stay valid when a range moves.
#[derive(Default)]
pub(super) struct Measurements {
    pub(super) slices: Vec<Slice>,
    /// The latest samples of the writes, newest first.
    pub(super) samples: VecDeque<WriteSample>,
}

impl Measurements {
    pub(super) fn add_sample(&mut self, sample: WriteSample) {
        self.samples.push_front(sample);
        self.samples.truncate(SAMPLES);
    }

    /// Returns a point for each slice and for each key that was written, in key order.
    pub(super) fn points(&self) -> Vec<Point> {
        let mut weights: BTreeMap<Bytes, Weight> = BTreeMap::new();
        for slice in &self.slices {
            let weight = weights.entry(slice.start.clone()).or_default();
            weight.keys += slice.keys;
            weight.bytes += slice.bytes;
        }
        for (index, sample) in self.samples.iter().enumerate() {
            for (key, rate) in sample {
                weights.entry(key.clone()).or_default().writes[index] += rate;
            }
        }

        let points = weights.into_iter();
        points.map(|(key, weight)| Point { key, weight }).collect()
    }
}

/// The bytes that moves may still store in a group.
#[derive(Debug, Clone, Copy)]
pub(super) struct Room {
    /// What leaves the group a reserve for its clients.
    pub(super) bytes: u64,
    /// What leaves it only enough to go on taking writes.
    pub(super) tight_bytes: u64,
}

impl Room {
    pub(super) fn of(space: &Space) -> Self {
        let below = |percent: u64| (space.quota / 100 * percent).saturating_sub(space.used);
        Self {
            bytes: below(FILL_PERCENT_MAX),
            tight_bytes: below(TIGHT_FILL_PERCENT_MAX),
        }
    }

    pub(super) fn take(&mut self, bytes: u64) {
        self.bytes = self.bytes.saturating_sub(bytes);
        self.tight_bytes = self.tight_bytes.saturating_sub(bytes);
    }
}

/// The state of a service at one time.
#[derive(Debug, Clone, Default)]
pub(super) struct Facts {
    pub(super) known: Configuration,
    pub(super) journal: Journal,
    /// The groups that `shard leave` is emptying.
    pub(super) leaving: BTreeSet<String>,
    /// The time in seconds since 1970.
    pub(super) now: u64,
    /// The weights of all keys, in key order.
    pub(super) points: Vec<Point>,
    /// The room of each group whose space is limited.
    pub(super) room: BTreeMap<String, Room>,
}

impl Facts {
    pub(super) fn points_in(&self, span: &Span) -> &[Point] {
        let first = self.points.partition_point(|point| point.key < span.start);
        let rest = &self.points[first..];
        &rest[..rest.partition_point(|point| span.ends_after(&point.key))]
    }

    pub(super) fn weight_of(&self, span: &Span) -> Weight {
        Weight::of(self.points_in(span))
    }

    /// Returns the weight of each group.
    pub(super) fn group_weights(&self) -> BTreeMap<&str, Weight> {
        let names = self.known.groups.keys();
        let mut groups = BTreeMap::from_iter(names.map(|name| (name.as_str(), Weight::default())));
        for (partition, end) in self.known.ranges() {
            let weight = groups.entry(partition.group.as_str()).or_default();
            *weight = *weight + self.weight_of(&Span::of((partition, end)));
        }
        groups
    }
}
