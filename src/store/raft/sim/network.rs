//! The simulated network, which loses, duplicates and delays messages.

use crate::support::random::Random;
use std::collections::{BTreeMap, BTreeSet};

/// The fault rates and delays of a network.
#[derive(Debug, Clone, Copy)]
pub struct Conditions {
    /// The number of messages per thousand that are lost.
    pub lost: u64,
    /// The number of messages per thousand that are duplicated.
    pub doubled: u64,
    /// The minimum and maximum delay of a message.
    pub delay: (i64, i64),
}

impl Conditions {
    pub const CALM: Conditions = Conditions {
        lost: 0,
        doubled: 0,
        delay: (1, 10),
    };
}

/// The links between members.
pub struct Network {
    pub conditions: Conditions,
    /// The links that are cut, as `(from, to)`.
    cut: BTreeSet<(u64, u64)>,
    /// The further delay of the messages from and to a member at another site.
    pub distances: BTreeMap<u64, u64>,
}

impl Network {
    pub fn new(conditions: Conditions) -> Self {
        Self {
            conditions,
            cut: BTreeSet::new(),
            distances: BTreeMap::new(),
        }
    }

    /// Returns the delivery delay of each copy of a message. The result is empty if the message is
    /// lost.
    pub fn delivery_delays(&self, from: u64, to: u64, random: &mut Random) -> Vec<u64> {
        let Conditions {
            lost,
            doubled,
            delay,
        } = self.conditions;
        if self.cut.contains(&(from, to)) || random.below(1000) < lost {
            return Vec::new();
        }
        let copies = 1 + u64::from(random.below(1000) < doubled);
        let distance = self.distance(from, to);
        (0..copies)
            .map(|_| distance + random.between(delay.0, delay.1) as u64)
            .collect()
    }

    /// Partitions the two sides. With `is_one_way`, only messages from the first side to the second
    /// are dropped.
    pub fn split(&mut self, sides: (&[u64], &[u64]), is_one_way: bool) {
        for one in sides.0 {
            for other in sides.1 {
                self.cut.insert((*one, *other));
                if !is_one_way {
                    self.cut.insert((*other, *one));
                }
            }
        }
    }

    pub fn distance(&self, one: u64, other: u64) -> u64 {
        [one, other]
            .iter()
            .filter_map(|id| self.distances.get(id))
            .sum()
    }

    pub fn connects(&self, one: u64, other: u64) -> bool {
        !self.cut.contains(&(one, other)) && !self.cut.contains(&(other, one))
    }

    pub fn heal(&mut self) {
        self.cut.clear();
    }
}
