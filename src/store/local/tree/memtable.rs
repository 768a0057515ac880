//! The memtable: a sorted in-memory buffer of writes that have not been flushed.
//!
//! Each key has one entry, however often it is written. An older version is kept only if an open
//! view can see it. Such a view keeps reading the memtable even after the flush, so tables need
//! only the newest versions.

use super::major_compaction::fits_copy_of_tables;
use super::measurement::Entries;
use super::run::NewFiles;
use super::split::{Placement, Range};
use crate::store::Direction;
use crate::store::apply::ChangeSet;
use bytes::Bytes;
use fjall::{AnyTree, SeqNo};
use lsm_tree::{InternalValue, ValueType};
use parking_lot::RwLock;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Number of items that a range read copies per lock acquisition, during which writes wait.
const SCAN_CHUNK_ITEMS: usize = 128;
/// Maximum number of entries in a flushed table while the disk has no room for a major compaction.
/// Each such table overlaps little of the tree, so merging it needs little space. Smaller in tests.
const SMALL_TABLE_ENTRIES: usize = if cfg!(test) { 512 } else { 8192 };

/// A memtable. It has one writer at a time, and none once it is sealed.
#[derive(Default)]
pub(super) struct Memtable {
    keys: RwLock<Keys>,
    /// Total bytes written, including overwritten values, because those may be slices of larger
    /// buffers that are still alive.
    bytes: AtomicU64,
}

/// The entries of a memtable. Each key is in exactly one of the three collections.
///
/// Appended keys are those of an instance's history, which are written in ascending order. Pushing
/// them onto a vector is cheaper than inserting them into a map.
#[derive(Default)]
struct Keys {
    /// Appended keys that arrived in ascending order, which is nearly all of them.
    in_order: Vec<(Bytes, Versions)>,
    /// Appended keys that arrived out of order, which are deletions of earlier ones.
    out_of_order: BTreeMap<Bytes, Versions>,
    /// All keys that are not appended keys. They belong in the main tree.
    main: BTreeMap<Bytes, Versions>,
}

/// The value of a key as of one write. `None` is a tombstone.
struct Version {
    seqno: SeqNo,
    value: Option<Bytes>,
}

struct Versions {
    newest: Version,
    /// Older versions that an open view may see, oldest first.
    replaced: Vec<Version>,
}

impl Versions {
    fn new(newest: Version) -> Self {
        Self {
            newest,
            replaced: Vec::new(),
        }
    }

    /// Adds a newer version, and keeps the replaced one if an open view may see it.
    ///
    /// A view sees the writes below its own number. If the newest open view has the number 10, a
    /// replaced version from write 7 is kept. One from write 12 is dropped: no open view sees it,
    /// and every later view sees the new version.
    fn add(&mut self, version: Version, newest_view: Option<SeqNo>) {
        let replaced = std::mem::replace(&mut self.newest, version);
        if newest_view.is_some_and(|view| replaced.seqno < view) {
            self.replaced.push(replaced);
        }
    }

    /// Returns the newest version below `seqno`, if there is one.
    fn before(&self, seqno: SeqNo) -> Option<&Option<Bytes>> {
        let mut versions = self.replaced.iter().chain([&self.newest]);
        let version = versions.rfind(|version| version.seqno < seqno)?;
        Some(&version.value)
    }
}

/// Returns a version of a key as the engine represents it.
pub(super) fn entry(key: Bytes, value: Option<Bytes>, seqno: SeqNo) -> InternalValue {
    match value {
        Some(value) => InternalValue::from_components(key, value, seqno, ValueType::Value),
        None => InternalValue::new_tombstone(key, seqno),
    }
}

/// An iterator over entries in key order.
type Ordered<'a> = Box<dyn DoubleEndedIterator<Item = (&'a Bytes, &'a Versions)> + 'a>;

impl Keys {
    fn write(&mut self, key: Bytes, version: Version, newest_view: Option<SeqNo>) {
        let map = match Placement::of_key(&key) {
            Placement::Appended if self.in_order.last().is_none_or(|(last, _)| *last < key) => {
                self.in_order.push((key, Versions::new(version)));
                return;
            }
            Placement::Appended => match self.search_in_order(&key) {
                Ok(index) => {
                    let (_, versions) = &mut self.in_order[index];
                    versions.add(version, newest_view);
                    return;
                }
                Err(_) => &mut self.out_of_order,
            },
            _ => &mut self.main,
        };

        match map.entry(key) {
            Entry::Vacant(entry) => {
                entry.insert(Versions::new(version));
            }
            Entry::Occupied(mut entry) => entry.get_mut().add(version, newest_view),
        }
    }

    fn get(&self, key: &[u8]) -> Option<&Versions> {
        if Placement::of_key(key) != Placement::Appended {
            return self.main.get(key);
        }
        match self.search_in_order(key) {
            Ok(index) => Some(&self.in_order[index].1),
            Err(_) => self.out_of_order.get(key),
        }
    }

    /// Returns the index of an appended key in `in_order`, or its insertion point.
    fn search_in_order(&self, key: &[u8]) -> Result<usize, usize> {
        self.in_order
            .binary_search_by(|(other, _)| other.as_ref().cmp(key))
    }

    /// Returns the entries in a range as three sorted iterators.
    fn range<'a>(&'a self, (start, end): Range<'a>) -> [Ordered<'a>; 3] {
        let is_before = |(key, _): &(Bytes, _)| match start {
            Bound::Included(start) => key < start,
            Bound::Excluded(start) => key <= start,
            Bound::Unbounded => false,
        };
        let is_within = |(key, _): &&(Bytes, _)| match end {
            Bound::Included(end) => *key <= end,
            Bound::Excluded(end) => *key < end,
            Bound::Unbounded => true,
        };

        let in_order = &self.in_order[self.in_order.partition_point(is_before)..];
        let in_order = &in_order[..in_order.partition_point(|item| is_within(&item))];
        [
            Box::new(in_order.iter().map(|(key, versions)| (key, versions))),
            Box::new(self.out_of_order.range::<[u8], _>((start, end))),
            Box::new(self.main.range::<[u8], _>((start, end))),
        ]
    }

    /// Returns all entries with this placement, in key order.
    fn sorted_entries(&self, placement: Placement) -> Ordered<'_> {
        let main = self.main.iter();
        if placement == Placement::Main {
            return Box::new(main);
        }

        let in_order = self.in_order.iter().map(|(key, versions)| (key, versions));
        let mut items: Vec<_> = in_order.chain(&self.out_of_order).collect();
        if placement == Placement::Either {
            items.extend(main);
        }
        items.sort_by_key(|(key, _)| *key);
        Box::new(items.into_iter())
    }
}

impl Memtable {
    /// Applies the write numbered `seqno`. `newest_view` is the number of the newest open view, for
    /// which replaced versions are kept. The caller must let no view open during the write.
    pub(super) fn write(&self, changes: ChangeSet, seqno: SeqNo, newest_view: Option<SeqNo>) {
        let mut bytes = 0;
        let mut keys = self.keys.write();
        for (key, value) in changes {
            bytes +=
                size_of::<(Bytes, Versions)>() + key.len() + value.as_ref().map_or(0, Bytes::len);
            keys.write(key, Version { seqno, value }, newest_view);
        }
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Returns the newest version of a key below `seqno`. `Some(None)` means that the key is
    /// deleted. `None` means that this memtable has no such version, so older data must be read.
    pub(super) fn get(&self, key: &[u8], seqno: SeqNo) -> Option<Option<Bytes>> {
        self.keys.read().get(key)?.before(seqno).cloned()
    }

    /// Returns the newest versions below `seqno` of the keys in a range, in order.
    pub(super) fn range(
        self: &Arc<Self>,
        (start, end): Range<'_>,
        direction: Direction,
        seqno: SeqNo,
    ) -> impl Iterator<Item = (Bytes, Option<Bytes>)> + use<> {
        let memtable = self.clone();
        let mut start = start.map(Bytes::copy_from_slice);
        let mut end = end.map(Bytes::copy_from_slice);

        // Each call copies one chunk, and then narrows the range to the keys beyond that chunk.
        let next_chunk = move || {
            let range = (
                start.as_ref().map(AsRef::as_ref),
                end.as_ref().map(AsRef::as_ref),
            );
            let chunk = memtable.first_chunk(range, direction, seqno);
            let (last, _) = chunk.last()?;
            let last = Bound::Excluded(last.clone());
            match direction {
                Direction::Forward => start = last,
                Direction::Backward => end = last,
            }
            Some(chunk)
        };
        std::iter::from_fn(next_chunk).flatten()
    }

    /// Returns the newest versions of the keys with this placement, without blocking writes for
    /// long.
    pub(super) fn entries(self: &Arc<Self>, placement: Placement) -> Entries<'static> {
        let all = (Bound::Unbounded, Bound::Unbounded);
        let items = self.range(all, Direction::Forward, SeqNo::MAX);
        let items = items.filter(move |(key, _)| {
            placement == Placement::Either || placement == Placement::of_key(key)
        });
        Box::new(items.map(|(key, value)| entry(key, value, 0)))
    }

    /// Returns the first chunk of items in a range.
    fn first_chunk(
        &self,
        range: Range<'_>,
        direction: Direction,
        seqno: SeqNo,
    ) -> Vec<(Bytes, Option<Bytes>)> {
        let keys = self.keys.read();
        // The first items of the range may be in any of the three collections. So take a whole
        // chunk from each, and keep the first items of them all.
        let mut chunk = Vec::new();
        for part in keys.range(range) {
            let mut items = part
                .filter_map(|(key, versions)| Some((key.clone(), versions.before(seqno)?.clone())));
            match direction {
                Direction::Forward => chunk.extend(items.take(SCAN_CHUNK_ITEMS)),
                Direction::Backward => {
                    let backward = std::iter::from_fn(|| items.next_back());
                    chunk.extend(backward.take(SCAN_CHUNK_ITEMS));
                }
            }
        }

        chunk.sort_by(|(one, _), (other, _)| match direction {
            Direction::Forward => one.cmp(other),
            Direction::Backward => other.cmp(one),
        });
        chunk.truncate(SCAN_CHUNK_ITEMS);
        chunk
    }

    /// Flushes the newest versions of the keys with this placement to tables of `tree`.
    /// `oldest_view` is the sequence number of the oldest open view.
    pub(super) fn make_tables(
        &self,
        tree: &AnyTree,
        placement: Placement,
        oldest_view: SeqNo,
    ) -> fjall::Result<()> {
        let keys = self.keys.read();
        let items = keys.sorted_entries(placement).map(|(key, versions)| {
            let Version { seqno, value } = &versions.newest;
            entry(key.clone(), value.clone(), *seqno)
        });

        let entries_max = if fits_copy_of_tables(tree) {
            usize::MAX
        } else {
            SMALL_TABLE_ENTRIES
        };

        let mut items = items.peekable();
        let mut files = NewFiles::default();
        while items.peek().is_some() {
            files.append(NewFiles::write(tree, items.by_ref().take(entries_max))?);
        }
        files.register(tree, oldest_view)
    }

    /// Returns the size that counts toward the memtable limit.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}
