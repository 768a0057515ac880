//! Routes keys to the main tree or to an optional second tree for appended keys.
//!
//! Appended keys hold an instance's history: they are written once, in ascending order, and deleted
//! later. Tables of ascending keys never overlap, so in their own tree they are written only once.
//! Mixed with other keys, they would be rewritten by every compaction.
//!
//! Tables can be read in two ways. *Pinned* tables are those of one version of a tree, and are read
//! without the engine's lock, but they hold only a reference to each value in a blob file. Such
//! values, and everything for a caller without pinned tables, are read through the engine.

use super::blobs;
use super::corruption::Suspicion;
use super::pinned::PinnedTables;
use crate::store::Direction;
use crate::store::directory::appended;
use bytes::Bytes;
use fjall::{AbstractTree, AnyTree, SeqNo};
use lsm_tree::{Guard, InternalValue, ValueType};
use std::ops::Bound;

/// A range of keys.
pub(super) type Range<'a> = (Bound<&'a [u8]>, Bound<&'a [u8]>);

/// A version of a key. `None` is a tombstone.
pub(super) type Item = fjall::Result<(Bytes, Option<Bytes>)>;

/// What a scan needs of each item.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Read {
    KeyAndValue,
    /// The value is left empty, and blob files are not accessed.
    KeyOnly,
}

/// The pinned tables of the main tree, and of the tree of appended keys.
pub(super) struct Pinned {
    main: PinnedTables,
    appended: Option<PinnedTables>,
}

impl Pinned {
    /// Returns the tables of the tree that holds `key`.
    fn for_key(&self, key: &[u8]) -> &PinnedTables {
        match &self.appended {
            Some(appended) if Placement::of_key(key) == Placement::Appended => appended,
            _ => &self.main,
        }
    }
}

/// Reads a value through the engine, which alone can read blob files.
fn get(tree: &AnyTree, key: &[u8], seqno: SeqNo) -> fjall::Result<Option<Bytes>> {
    let Some(value) = tree.get(key, seqno)? else {
        return Ok(None);
    };
    blobs::check_length(tree, seqno, key, &value)?;
    Ok(Some(value.into()))
}

/// Returns the key and the value of an item of pinned tables.
fn resolve(tree: &AnyTree, item: InternalValue, seqno: SeqNo) -> Item {
    let value = match item.key.value_type {
        ValueType::Indirection => get(tree, &item.key.user_key, seqno)?,
        _ => Some(item.value.into()),
    };
    Ok((item.key.user_key.into(), value))
}

/// Returns whether a key is in the subspace of large values: `b`, after the four bytes of an
/// instance's prefix. Only the engine can read those values, so pinned tables would add a lookup.
fn is_blob(key: &[u8]) -> bool {
    matches!(key, [1, _, _, _, b'b', ..])
}

/// Returns whether a range has only appended keys, all of which are too new to be in a table.
pub(super) fn is_unflushed(pinned: &Pinned, range: Range<'_>) -> bool {
    let has_none = |tables: &PinnedTables| !(tables.overlaps)(range);
    Placement::of_range(range) == Placement::Appended
        && pinned.appended.as_ref().is_some_and(has_none)
}

fn directed(
    items: impl DoubleEndedIterator<Item = Item> + 'static,
    direction: Direction,
) -> Box<dyn Iterator<Item = Item>> {
    match direction {
        Direction::Forward => Box::new(items),
        Direction::Backward => Box::new(items.rev()),
    }
}

/// The tree or trees that a key or range belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Placement {
    /// The main tree, which holds every key that is not an appended key.
    Main,
    /// The tree of appended keys.
    Appended,
    /// Keys of both kinds: a range that may span both trees, or the contents of an only tree.
    Either,
}

impl Placement {
    pub(super) fn of_key(key: &[u8]) -> Self {
        let contains_key =
            |(start, end): ([u8; _], [u8; _])| (start.as_slice()..end.as_slice()).contains(&key);
        if appended(key).is_some_and(contains_key) {
            Self::Appended
        } else {
            Self::Main
        }
    }

    /// Returns the trees that a range may have keys in. `Either` is always correct, and only costs
    /// a scan of both trees, so it is the result for every range of an unusual kind.
    fn of_range((start, end): Range<'_>) -> Self {
        let (Bound::Included(start) | Bound::Excluded(start), Bound::Excluded(end)) = (start, end)
        else {
            return Self::Either;
        };
        match appended(start) {
            // The range lies within the instance's appended keys.
            Some((first, after)) if start >= &first[..] && end <= &after[..] => Self::Appended,
            // The range ends before them.
            Some((first, _)) if end <= &first[..] => Self::Main,
            // The range starts after them, and ends within the same instance's prefix.
            Some((_, after)) if start >= &after[..] && end.get(..4) == start.get(..4) => Self::Main,
            _ => Self::Either,
        }
    }
}

/// The one or two trees of a store. Clones are cheap and share the same trees.
#[derive(Clone)]
pub(in super::super) struct Trees {
    /// The main tree, which holds all keys that are not in `appended`.
    pub(super) main: AnyTree,
    /// The tree of [`appended`] keys.
    pub(super) appended: Option<AnyTree>,
    pub(in super::super) suspicion: Suspicion,
}

impl Trees {
    /// Returns the tree that holds `key`.
    pub(super) fn for_key(&self, key: &[u8]) -> &AnyTree {
        match &self.appended {
            Some(appended) if Placement::of_key(key) == Placement::Appended => appended,
            _ => &self.main,
        }
    }

    /// Iterates over the trees with the placement of the keys in each, appended keys first.
    pub(super) fn each_with_placement(&self) -> impl Iterator<Item = (&AnyTree, Placement)> {
        let appended = self.appended.iter().map(|tree| (tree, Placement::Appended));
        let main = match self.appended {
            Some(_) => Placement::Main,
            None => Placement::Either,
        };
        appended.chain([(&self.main, main)])
    }

    /// Iterates over the trees.
    pub(in super::super) fn each(&self) -> impl Iterator<Item = &AnyTree> {
        self.appended.iter().chain([&self.main])
    }

    /// Returns the sum of `number` over the trees.
    pub(super) fn sum(&self, number: impl Fn(&AnyTree) -> u64) -> u64 {
        self.each().map(number).sum()
    }

    /// Returns the number of level 0 runs in the tree that has the most.
    pub(super) fn l0_runs(&self) -> usize {
        let run_counts = self.each().map(AbstractTree::l0_run_count);
        run_counts.max().unwrap_or_default()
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

    pub(super) fn pin(&self) -> Pinned {
        Pinned {
            main: PinnedTables::of(&self.main),
            appended: self.appended.as_ref().map(PinnedTables::of),
        }
    }

    /// Returns the value of a key.
    pub(super) fn get(
        &self,
        pinned: Option<&Pinned>,
        key: &[u8],
        seqno: SeqNo,
    ) -> fjall::Result<Option<Bytes>> {
        let tree = self.for_key(key);
        let tables = match pinned {
            Some(pinned) if !is_blob(key) => pinned.for_key(key),
            _ => return get(tree, key, seqno),
        };

        match (tables.get)(key, seqno)? {
            Some(item) => resolve(tree, item, seqno).map(|(_, value)| value),
            None => Ok(None),
        }
    }

    /// Returns one sorted iterator for each tree that overlaps the range.
    pub(super) fn range(
        &self,
        pinned: Option<&Pinned>,
        range: Range<'_>,
        direction: Direction,
        seqno: SeqNo,
        read: Read,
    ) -> Vec<Box<dyn Iterator<Item = Item>>> {
        let has_blobs =
            matches!(range.0, Bound::Included(key) | Bound::Excluded(key) if is_blob(key));
        let reads_blobs = has_blobs && read == Read::KeyAndValue;
        let pinned = if reads_blobs { None } else { pinned };

        let items = |tree: &AnyTree, tables: Option<&PinnedTables>| {
            let tree = tree.clone();
            // Pinned tables can be read without the engine's lock.
            if let Some(tables) = tables {
                let items = (tables.range)(range, seqno).map(move |item| match read {
                    Read::KeyAndValue => resolve(&tree, item?, seqno),
                    Read::KeyOnly => Ok((item?.key.user_key.into(), Some(Bytes::new()))),
                });
                return directed(items, direction);
            }

            let items = tree.range::<&[u8], _>(range, seqno, None).map(move |item| {
                if read == Read::KeyOnly {
                    return Ok((item.key()?.into(), Some(Bytes::new())));
                }
                let (key, value) = item.into_inner()?;
                blobs::check_length(&tree, seqno, &key, &value)?;
                Ok((key.into(), Some(value.into())))
            });
            directed(items, direction)
        };

        let main = || items(&self.main, pinned.map(|pinned| &pinned.main));
        let appended = |tree| items(tree, pinned.and_then(|pinned| pinned.appended.as_ref()));
        match (&self.appended, Placement::of_range(range)) {
            (None, _) | (_, Placement::Main) => vec![main()],
            (Some(tree), Placement::Appended) => vec![appended(tree)],
            (Some(tree), Placement::Either) => vec![appended(tree), main()],
        }
    }
}
