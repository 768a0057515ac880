//! Key statistics, grouped by prefix.
//!
//! A keyspace can have as many prefixes as keys, so not all groups fit in memory. Whenever there
//! are twice as many as the report shows, those of the lowest rank are *evicted*: their sums move to
//! a single group, `other`. The totals thus stay exact, and so do the sums of every group that
//! remains.
//!
//! That needs a group's final rank. Versions and watch events come in any order after the live keys,
//! so a report with those evicts nothing before its end.

use super::Sort;
use crate::error::UsageError;
use crate::pb::mvccpb::{Event, KeyValue, event::EventType};
use serde::Serialize;
use std::{
    cmp::{Ordering, Reverse},
    collections::{BTreeMap, BinaryHeap},
};

/// The number of groups that a report can count at once. They take about 300 MB.
pub const COUNTED_MAX: usize = 1_000_000;

/// The statistics of one prefix group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Group {
    /// The number of live keys.
    pub keys: u64,
    /// The total size of the keys.
    pub key_bytes: u64,
    /// The total size of the values.
    pub value_bytes: u64,
    /// The number of writes to the live keys since their creation, if the server counts them.
    pub writes: Option<u64>,
    /// The number of keys attached to a lease.
    pub leased_keys: u64,
    /// Retained versions and deletions, with `--versions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<u64>,
    /// The size of the retained versions and deletions, including the live versions.
    #[serde(skip)]
    pub retained_bytes: u64,
    /// The part of that size which is not live, with `--versions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub history_bytes: Option<u64>,
    /// Observed changes, with `--growth`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub growth: Option<Growth>,
}

/// The changes to one group during the watch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Growth {
    /// The number of puts.
    pub puts: u64,
    /// The number of deletions.
    pub deletes: u64,
    /// Bytes of keys and values written.
    pub written_bytes: u64,
    /// The net change in the number of keys.
    pub keys: i64,
    /// The net change in the size of keys and values.
    pub bytes: i64,
}

impl Group {
    /// Returns the total size of keys and values.
    pub fn bytes(&self) -> u64 {
        self.key_bytes + self.value_bytes
    }

    /// Returns the size of the live keys, and of their history if it was read.
    pub fn total_bytes(&self) -> u64 {
        self.bytes().max(self.retained_bytes)
    }

    fn add_key(&mut self, kv: &KeyValue) {
        self.keys += 1;
        self.key_bytes += kv.key.len() as u64;
        self.value_bytes += kv.value.len() as u64;
        *self.writes.get_or_insert_default() += kv.version.max(0) as u64;
        self.leased_keys += u64::from(kv.lease != 0);
    }

    fn add_change(&mut self, event: &Event) {
        let growth = self.growth.get_or_insert_default();
        let before = event.prev_kv.as_ref().map_or(0, size);
        let after = match (event.r#type(), &event.kv) {
            (EventType::Put, Some(kv)) => {
                growth.puts += 1;
                size(kv)
            }
            _ => {
                growth.deletes += 1;
                0
            }
        };

        growth.written_bytes += after;
        growth.bytes += after as i64 - before as i64;
        growth.keys += i64::from(after > 0) - i64::from(before > 0);
    }

    fn merge(&mut self, other: &Self) {
        self.keys += other.keys;
        self.key_bytes += other.key_bytes;
        self.value_bytes += other.value_bytes;
        self.leased_keys += other.leased_keys;
        self.retained_bytes += other.retained_bytes;

        if let Some(writes) = other.writes {
            *self.writes.get_or_insert_default() += writes;
        }
        if let Some(versions) = other.versions {
            *self.versions.get_or_insert_default() += versions;
        }
        if let Some(other_growth) = &other.growth {
            let growth = self.growth.get_or_insert_default();
            growth.puts += other_growth.puts;
            growth.deletes += other_growth.deletes;
            growth.written_bytes += other_growth.written_bytes;
            growth.keys += other_growth.keys;
            growth.bytes += other_growth.bytes;
        }
    }
}

/// Returns the size of a key and its value. Keys are never empty, so 0 can stand for a missing key.
pub fn size(kv: &KeyValue) -> u64 {
    (kv.key.len() + kv.value.len()) as u64
}

/// The rule that maps a key to its group.
#[derive(Debug, Clone)]
pub struct Naming {
    /// The length of the prefix common to all groups.
    pub prefix_len: usize,
    /// The number of path segments after the prefix.
    pub depth: usize,
    /// The path segment separator.
    pub separator: u8,
}

impl Naming {
    /// Returns the prefix of `key` that names its group: up to `depth` segments, each with its
    /// separator. A final segment without a separator is never included.
    pub fn group<'k>(&self, key: &'k [u8]) -> &'k [u8] {
        let mut end = self.prefix_len.min(key.len());
        // A leading separator does not end a segment.
        if key.get(end) == Some(&self.separator) {
            end += 1;
        }
        for _ in 0..self.depth {
            match key[end..].iter().position(|byte| *byte == self.separator) {
                Some(part_len) => end += part_len + 1,
                None => break,
            }
        }
        &key[..end]
    }
}

/// How the groups of a report are ordered.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rank {
    pub sort: Sort,
    /// Whether versions follow the live keys.
    pub has_history: bool,
    /// Whether watch events follow the live keys.
    pub has_growth: bool,
}

impl Rank {
    /// Returns the measure of a group, of which the highest comes first. Ties are ordered by name.
    fn of(self, group: &Group) -> u64 {
        match self.sort {
            Sort::Prefix => 0,
            Sort::Total => group.total_bytes(),
            Sort::Bytes => group.bytes(),
            Sort::Keys => group.keys,
            Sort::Writes if self.has_growth => {
                let growth = group.growth.as_ref();
                growth.map_or(0, |growth| growth.puts + growth.deletes)
            }
            Sort::Writes => group.writes.unwrap_or_default(),
            Sort::Versions => group.versions.unwrap_or_default(),
        }
    }
}

/// The groups that a report shows, in its order, and the number and the sum of the others.
pub(super) type Ranked = (Vec<(Vec<u8>, Group)>, u64, Group);

/// All groups, in bounded memory.
#[derive(Debug)]
pub(super) struct Groups {
    naming: Naming,
    groups: BTreeMap<Vec<u8>, Group>,
    groups_max: usize,
    rank: Rank,
    /// Whether there were more than [`COUNTED_MAX`] groups, so that the ranking is unknown.
    has_overflowed: bool,
    /// The sum of the evicted groups.
    other: Group,
    /// The number of evicted groups.
    evicted: u64,
}

impl Groups {
    /// Creates a collection that keeps the first `groups_max` groups by `rank`.
    pub fn new(naming: Naming, groups_max: usize, rank: Rank) -> Self {
        Self {
            naming,
            groups: BTreeMap::new(),
            groups_max,
            rank,
            has_overflowed: false,
            other: Group::default(),
            evicted: 0,
        }
    }

    /// Counts a live key. Live keys must be added first, in key order.
    pub fn add_key(&mut self, kv: &KeyValue) {
        let is_rank_final = !self.rank.has_history && !self.rank.has_growth;
        let is_full = self.groups.len() >= 2 * self.groups_max;
        if is_rank_final && is_full && !self.groups.contains_key(self.naming.group(&kv.key)) {
            self.evict_lowest(Some(&kv.key));
        }
        self.group_of(&kv.key).add_key(kv);
    }

    /// Counts a retained version or deletion.
    pub fn add_version(&mut self, kv: &KeyValue) {
        let group = self.group_of(&kv.key);
        *group.versions.get_or_insert_default() += 1;
        group.retained_bytes += size(kv);
    }

    /// Counts a watch event.
    pub fn add_change(&mut self, event: &Event) {
        if let Some(kv) = &event.kv {
            self.group_of(&kv.key).add_change(event);
        }
    }

    /// Returns the sum of all groups.
    pub fn total(&self) -> Group {
        let mut total = self.other.clone();
        for group in self.groups.values() {
            total.merge(group);
        }
        total
    }

    /// Fails if there were too many groups to rank them.
    pub fn finish(mut self) -> Result<Ranked, UsageError> {
        if self.has_overflowed {
            return Err(too_many_groups());
        }

        self.evict_lowest(None);
        let mut shown = Vec::from_iter(self.groups);
        shown.sort_by_key(|(_, group)| Reverse(self.rank.of(group)));
        Ok((shown, self.evicted, self.other))
    }

    fn group_of(&mut self, key: &[u8]) -> &mut Group {
        let name = self.naming.group(key);
        if self.groups.len() >= COUNTED_MAX && !self.groups.contains_key(name) {
            self.has_overflowed = true;
            return &mut self.other;
        }
        self.groups.entry(name.to_vec()).or_default()
    }

    /// Merges all but the first groups into `other`. A group that may still grow is kept too.
    ///
    /// For example, the keys `p/1`, `p/a/1` and `p/z` arrive in this order, and the first and the
    /// last belong to the group `p/`. If that were evicted at `p/a/1`, it would return with only
    /// `p/z`. Because keys arrive in order, a group is complete unless its name is a prefix of
    /// `next_key`.
    fn evict_lowest(&mut self, next_key: Option<&[u8]>) {
        if self.groups.len() <= self.groups_max {
            return;
        }

        // Find the measure of the last group to keep. Several groups may have exactly that measure,
        // and only as many of them stay as the larger ones leave places for.
        let rank = self.rank;
        let mut sizes = Vec::from_iter(self.groups.values().map(|group| rank.of(group)));
        sizes.sort_unstable_by_key(|size| Reverse(*size));
        let smallest_kept = sizes[self.groups_max - 1];
        let larger = sizes.iter().filter(|size| **size > smallest_kept).count();
        let mut ties_to_keep = self.groups_max - larger;

        self.groups.retain(|name, group| {
            let is_kept = match rank.of(group).cmp(&smallest_kept) {
                Ordering::Equal if ties_to_keep > 0 => {
                    ties_to_keep -= 1;
                    true
                }
                order => order == Ordering::Greater,
            };
            if is_kept {
                return true;
            }
            let is_growing = next_key.is_some_and(|key| key.starts_with(name));
            if !is_growing {
                self.other.merge(group);
                self.evicted += 1;
            }
            is_growing
        });
    }
}

pub(super) fn too_many_groups() -> UsageError {
    UsageError::new(format!(
        "there are more than {COUNTED_MAX} groups, which is too many to rank: select fewer with \
         --prefix or --depth"
    ))
}

/// The largest keys seen.
#[derive(Debug)]
pub struct Largest {
    keys_max: usize,
    heap: BinaryHeap<Reverse<(u64, Vec<u8>)>>,
}

impl Largest {
    /// Creates a collection that keeps the `keys_max` largest keys.
    pub fn new(keys_max: usize) -> Self {
        Self {
            keys_max,
            heap: BinaryHeap::new(),
        }
    }

    /// Adds a key if it is among the largest.
    pub fn add(&mut self, kv: &KeyValue) {
        self.rank(&kv.key, size(kv));
    }

    /// Like [`add`](Self::add), with any measure in place of the size.
    pub fn rank(&mut self, key: &[u8], measure: u64) {
        let smallest = self.heap.peek().map_or(0, |Reverse((measure, _))| *measure);
        if self.heap.len() < self.keys_max || measure > smallest {
            self.heap.push(Reverse((measure, key.to_vec())));
        }
        if self.heap.len() > self.keys_max {
            self.heap.pop();
        }
    }

    /// Returns the keys with their sizes, including values, largest first.
    pub fn finish(self) -> Vec<(u64, Vec<u8>)> {
        let sorted = self.heap.into_sorted_vec();
        sorted.into_iter().map(|Reverse(key)| key).collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn kv(key: &str, value_len: usize, version: i64, lease: i64) -> KeyValue {
        KeyValue {
            key: key.to_owned().into(),
            value: vec![b'v'; value_len].into(),
            version,
            lease,
            ..Default::default()
        }
    }

    fn by_size(has_history: bool) -> Rank {
        Rank {
            sort: Sort::Total,
            has_history,
            has_growth: false,
        }
    }

    fn naming(prefix: &str, depth: usize) -> Naming {
        Naming {
            prefix_len: prefix.len(),
            depth,
            separator: b'/',
        }
    }

    #[test]
    fn groups_are_named_by_whole_segments_after_the_prefix() {
        for (prefix, depth, key, group) in [
            ("", 1, "/registry/pods/a", "/registry/"),
            ("", 2, "/registry/pods/a", "/registry/pods/"),
            ("", 9, "/registry/pods/a", "/registry/pods/"),
            ("", 1, "plain", ""),
            ("", 1, "a/b", "a/"),
            ("/registry/", 1, "/registry/pods/a", "/registry/pods/"),
            ("/registry", 1, "/registry/pods/a", "/registry/pods/"),
            ("/registry/", 1, "/registry/health", "/registry/"),
            ("/registry/p", 1, "/registry/pods/a", "/registry/pods/"),
        ] {
            let named = naming(prefix, depth).group(key.as_bytes()).to_vec();
            assert_eq!(
                String::from_utf8(named).unwrap(),
                group,
                "{prefix} {depth} {key}"
            );
        }
    }

    #[test]
    fn sums_add_up() {
        let mut groups = Groups::new(naming("", 1), 10, by_size(true));
        for (key, value_len, version, lease) in
            [("/a/1", 10, 1, 0), ("/a/2", 20, 5, 7), ("/b/1", 1, 1, 0)]
        {
            groups.add_key(&kv(key, value_len, version, lease));
        }
        groups.add_version(&kv("/b/1", 1, 1, 0));
        let total = groups.total();
        assert_eq!((total.keys, total.bytes(), total.writes), (3, 43, Some(7)));
        let (list, folded, _) = groups.finish().unwrap();
        assert_eq!(folded, 0);
        let (name, a) = &list[0];
        assert_eq!(name, b"/a/");
        assert_eq!(
            (a.keys, a.key_bytes, a.value_bytes, a.leased_keys),
            (2, 8, 30, 1)
        );
        assert_eq!((a.versions, list[1].1.versions), (None, Some(1)));
    }

    #[test]
    fn memory_is_bounded_and_the_largest_groups_stay() {
        let mut groups = Groups::new(naming("", 1), 3, by_size(false));
        for n in 0..100 {
            groups.add_key(&kv(&format!("/{n:03}/x"), n, 1, 0));
            assert!(groups.groups.len() <= 6);
        }
        let total = groups.total();
        let (list, folded, other) = groups.finish().unwrap();
        let names: Vec<&[u8]> = list.iter().map(|(name, _)| &name[..]).collect();
        assert_eq!(names, [b"/099/", b"/098/", b"/097/"]);
        assert_eq!((folded, other.keys, total.keys), (97, 97, 100));
    }

    #[test]
    fn groups_are_either_complete_or_evicted_once() {
        // The keys directly under `p/` sort both before and after its subgroups.
        let keys = ["p/1", "p/a/1", "p/b/1", "p/c/1", "p/z"];
        let mut groups = Groups::new(naming("", 2), 1, by_size(false));
        for (value_len, key) in keys.iter().enumerate() {
            groups.add_key(&kv(key, value_len, 1, 0));
        }
        let (list, folded, other) = groups.finish().unwrap();
        let shown: Vec<_> = list
            .iter()
            .map(|(name, group)| (&name[..], group.keys))
            .collect();
        assert_eq!(shown, [(&b"p/"[..], 2)]);
        assert_eq!((folded, other.keys), (3, 3));
    }

    #[test]
    fn changes_count_creates_overwrites_and_deletes() {
        let mut groups = Groups::new(naming("", 1), 3, by_size(false));
        let event = |kind: EventType, now: KeyValue, prev_kv: Option<KeyValue>| Event {
            r#type: kind.into(),
            kv: Some(now),
            prev_kv,
        };
        groups.add_change(&event(EventType::Put, kv("/a/1", 10, 1, 0), None));
        groups.add_change(&event(
            EventType::Put,
            kv("/a/1", 4, 2, 0),
            Some(kv("/a/1", 10, 1, 0)),
        ));
        groups.add_change(&event(
            EventType::Delete,
            kv("/a/2", 0, 0, 0),
            Some(kv("/a/2", 6, 1, 0)),
        ));
        let growth = groups.total().growth.unwrap();
        let expected = Growth {
            puts: 2,
            deletes: 1,
            written_bytes: 22,
            keys: 0,
            bytes: 14 - 6 - 10,
        };
        assert_eq!(growth, expected);
    }

    #[test]
    fn the_largest_keys_come_first() {
        let mut largest = Largest::new(2);
        for (key, value_len) in [("a", 5), ("b", 9), ("c", 1), ("d", 7)] {
            largest.add(&kv(key, value_len, 1, 0));
        }
        assert_eq!(largest.finish(), [(10, b"b".to_vec()), (8, b"d".to_vec())]);
        let mut none = Largest::new(0);
        none.add(&kv("a", 5, 1, 0));
        assert!(none.finish().is_empty());
    }
}
