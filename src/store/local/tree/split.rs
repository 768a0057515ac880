//! Routes keys to the main tree or to an optional second tree for appended keys.
//!
//! Tables of ascending keys never overlap, so in their own tree they are written only once. Mixed
//! with other keys, they would be rewritten by every compaction.

use super::blobs;
use super::corruption::Suspicion;
use crate::store::Direction;
use crate::store::directory::appended;
use bytes::Bytes;
use fjall::{AbstractTree, AnyTree, SeqNo};
use lsm_tree::{Guard, IterGuardImpl};
use std::ops::Bound;

/// A range of keys.
pub(super) type Range<'a> = (Bound<&'a [u8]>, Bound<&'a [u8]>);

type Item = fjall::Result<(Bytes, Bytes)>;

/// A function that extracts what a scan needs from each item, given the tree and the sequence number
/// of the scan.
pub(super) type Read = fn(&AnyTree, SeqNo, IterGuardImpl) -> Item;

/// Reads the key and the value.
pub(super) fn key_and_value(tree: &AnyTree, seqno: SeqNo, item: IterGuardImpl) -> Item {
    let (key, value) = item.into_inner()?;
    blobs::check_length(tree, seqno, &key, &value)?;
    Ok((key.into(), value.into()))
}

/// Reads only the key and returns an empty value, without accessing blob files.
pub(super) fn key_only(_: &AnyTree, _: SeqNo, item: IterGuardImpl) -> Item {
    Ok((item.key()?.into(), Bytes::new()))
}

/// The tree or trees that a key or range belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Rest,
    Appended,
    Either,
}

impl Side {
    pub(super) fn of_key(key: &[u8]) -> Self {
        let at =
            |(start, end): ([u8; _], [u8; _])| (start.as_slice()..end.as_slice()).contains(&key);
        match appended(key).is_some_and(at) {
            true => Self::Appended,
            false => Self::Rest,
        }
    }

    fn of((start, end): Range<'_>) -> Self {
        let (Bound::Included(start) | Bound::Excluded(start), Bound::Excluded(end)) = (start, end)
        else {
            return Self::Either;
        };
        match appended(start) {
            Some((first, after)) if start >= &first[..] && end <= &after[..] => Self::Appended,
            Some((first, _)) if end <= &first[..] => Self::Rest,
            // The range ends before the next instance's keys.
            Some((_, after)) if start >= &after[..] && end.get(..4) == start.get(..4) => Self::Rest,
            _ => Self::Either,
        }
    }
}

/// The one or two trees of a store. Clones are cheap and share the same trees.
#[derive(Clone)]
pub(in super::super) struct Trees {
    /// The main tree, which holds all keys that are not in `appended`.
    pub(super) rest: AnyTree,
    /// The tree of [`appended`] keys.
    pub(super) appended: Option<AnyTree>,
    pub(in super::super) suspicion: Suspicion,
}

impl Trees {
    /// Returns the tree that holds `key`.
    pub(super) fn of(&self, key: &[u8]) -> &AnyTree {
        match &self.appended {
            Some(appended) if Side::of_key(key) == Side::Appended => appended,
            _ => &self.rest,
        }
    }

    /// Iterates over the trees with the side that each holds, appended keys first.
    pub(super) fn each_with_side(&self) -> impl Iterator<Item = (&AnyTree, Side)> {
        let appended = self.appended.iter().map(|tree| (tree, Side::Appended));
        let rest = match self.appended {
            Some(_) => Side::Rest,
            None => Side::Either,
        };
        appended.chain([(&self.rest, rest)])
    }

    /// Iterates over the trees.
    pub(in super::super) fn each(&self) -> impl Iterator<Item = &AnyTree> {
        self.appended.iter().chain([&self.rest])
    }

    /// Returns the sum of `number` over the trees.
    pub(super) fn sum(&self, number: impl Fn(&AnyTree) -> u64) -> u64 {
        self.each().map(number).sum()
    }

    /// Returns the number of level 0 runs in the tree that has the most.
    pub(super) fn l0_runs(&self) -> usize {
        let unmerged = self.each().map(AbstractTree::l0_run_count);
        unmerged.max().unwrap_or_default()
    }

    /// Releases the tables and blob files that no view at or after `oldest` needs.
    pub(super) fn release_before(&self, oldest: SeqNo) {
        for tree in self.each() {
            let path = &tree.tree_config().path;
            let mut versions = tree.get_version_history_lock();
            if let Err(error) = versions.maintenance(path, oldest) {
                // The next call tries again.
                tracing::warn!(%error, "cannot remove an old version of the table list");
            }
        }
    }

    /// Returns the value of a key.
    pub(super) fn get(&self, key: &[u8], seqno: SeqNo) -> fjall::Result<Option<Bytes>> {
        let tree = self.of(key);
        let Some(value) = tree.get(key, seqno)? else {
            return Ok(None);
        };
        blobs::check_length(tree, seqno, key, &value)?;
        Ok(Some(value.into()))
    }

    /// Returns one sorted iterator for each tree that overlaps the range.
    pub(super) fn range(
        &self,
        range: Range<'_>,
        direction: Direction,
        seqno: SeqNo,
        read: Read,
    ) -> Vec<Box<dyn Iterator<Item = Item>>> {
        let items = |tree: &AnyTree| {
            let items = tree.range::<&[u8], _>(range, seqno, None);
            let tree = tree.clone();
            let read = move |item| read(&tree, seqno, item);
            match direction {
                Direction::Forward => Box::new(items.map(read)) as Box<dyn Iterator<Item = Item>>,
                Direction::Backward => Box::new(items.rev().map(read)),
            }
        };
        match (&self.appended, Side::of(range)) {
            (None, _) | (_, Side::Rest) => vec![items(&self.rest)],
            (Some(appended), Side::Appended) => vec![items(appended)],
            (Some(appended), Side::Either) => vec![items(appended), items(&self.rest)],
        }
    }
}
