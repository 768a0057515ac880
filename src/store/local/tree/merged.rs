//! A merged view of a tree's memtables and tables at one sequence number.

use super::memtable::Memtable;
use super::split::{Item, Pinned, Range, Read, Trees};
use crate::store::Direction;
use bytes::Bytes;
use fjall::SeqNo;
use std::cmp::Ordering;
use std::sync::{Arc, Weak};

/// The contents of a tree at one sequence number.
pub(in super::super) struct Contents {
    /// The memtables, newest first. Their data may also be in tables.
    pub(super) memtables: Vec<Arc<Memtable>>,
    pub(super) trees: Trees,
    /// The tables that go with the memtables, for as long as they are the newest. A view must not own
    /// them: obsolete tables delete their files when they are dropped, and a view can outlive its
    /// tree, whose successor uses the same file names.
    pub(super) pinned: Weak<Pinned>,
    /// The sequence number of the first write that is not visible.
    pub(super) seqno: SeqNo,
}

impl Contents {
    /// Returns the value of a key.
    pub(in super::super) fn get(&self, key: &[u8]) -> fjall::Result<Option<Bytes>> {
        match self.get_unflushed(key) {
            Some(value) => Ok(value),
            None => self
                .trees
                .get(self.pinned.upgrade().as_deref(), key, self.seqno),
        }
    }

    /// Looks a key up in the memtables only. Returns `None` if they do not have it, and
    /// `Some(None)` if they have a tombstone for it.
    pub(super) fn get_unflushed(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let look_up = |memtable: &Arc<Memtable>| memtable.get(key, self.seqno);
        self.memtables.iter().find_map(look_up)
    }

    /// Returns the keys and values in a range, in order.
    pub(super) fn range(
        &self,
        range: Range<'_>,
        direction: Direction,
    ) -> impl Iterator<Item = fjall::Result<(Bytes, Bytes)>> + use<> {
        self.items(range, direction, Read::KeyAndValue)
    }

    /// Returns the keys in a range, in order. Blobs are not read, so that keys with corrupt values
    /// can be deleted.
    pub(in super::super) fn keys(
        &self,
        range: Range<'_>,
    ) -> impl Iterator<Item = fjall::Result<Bytes>> + use<> {
        let items = self.items(range, Direction::Forward, Read::KeyOnly);
        items.map(|item| Ok(item?.0))
    }

    fn items(&self, range: Range<'_>, direction: Direction, read: Read) -> Merged {
        let mut sources = Vec::new();
        for memtable in &self.memtables {
            let items = memtable.range(range, direction, self.seqno);
            sources.push(Source::new(items.map(Ok)));
        }

        let pinned = self.pinned.upgrade();
        let tables = self
            .trees
            .range(pinned.as_deref(), range, direction, self.seqno, read);
        sources.extend(tables.into_iter().map(Source::new));
        Merged { sources, direction }
    }
}

/// A sorted iterator with its first item peeked.
struct Source {
    first: Option<Item>,
    others: Box<dyn Iterator<Item = Item>>,
}

impl Source {
    fn new(items: impl Iterator<Item = Item> + 'static) -> Self {
        let mut others = Box::new(items);
        Self {
            first: others.next(),
            others,
        }
    }

    /// Returns the key of the first item, unless that is an error.
    fn key(&self) -> Option<&Bytes> {
        let (key, _) = self.first.as_ref()?.as_ref().ok()?;
        Some(key)
    }

    fn next(&mut self) -> Option<Item> {
        std::mem::replace(&mut self.first, self.others.next())
    }
}

/// Merges sorted sources. For duplicate keys, the earliest source wins.
struct Merged {
    sources: Vec<Source>,
    direction: Direction,
}

impl Merged {
    /// Returns the source with the next item, and skips the items that it shadows in other sources.
    fn next_source(&mut self) -> Option<&mut Source> {
        let mut best: Option<&mut Source> = None;
        for source in &mut self.sources {
            let key = match &source.first {
                None => continue,
                // Return errors before any further items.
                Some(Err(_)) => return Some(source),
                Some(Ok((key, _))) => key,
            };

            let best_key = best.as_ref().and_then(|best| best.key());
            let order = best_key.map(|best_key| match self.direction {
                Direction::Forward => key.cmp(best_key),
                Direction::Backward => best_key.cmp(key),
            });
            match order {
                None | Some(Ordering::Less) => best = Some(source),
                // An earlier source has a newer version of this key, so skip this one.
                Some(Ordering::Equal) => drop(source.next()),
                Some(Ordering::Greater) => {}
            }
        }
        best
    }
}

impl Iterator for Merged {
    type Item = fjall::Result<(Bytes, Bytes)>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            match self.next_source()?.next()? {
                Ok((key, Some(value))) => return Some(Ok((key, value))),
                // A tombstone hides its key.
                Ok((_, None)) => {}
                Err(error) => return Some(Err(error)),
            }
        }
    }
}
