//! Speeds up key lookups within a segment.
//!
//! Neighbouring keys share a prefix, and the next few bytes distinguish most of them. Stored as an
//! array of integers, those bytes occupy a few CPU cache lines, whereas each full key comparison
//! touches two.

use crate::mvcc::keyspace::lookup::Item;

/// The length of a head: the first bytes of a key after the common prefix. For `/pods/a1` and
/// `/pods/b2`, the heads are `a1` and `b2`, padded with zeros.
const HEAD_BYTES: usize = size_of::<u64>();

/// The common prefix of a sorted list of items, and the head of each key.
pub(super) struct PrefixIndex {
    common: Box<[u8]>,
    heads: Vec<u64>,
}

impl PrefixIndex {
    pub(super) fn of(items: &[Item]) -> Self {
        let common = match items {
            // A single key needs no prefix and does not predict the prefix of later keys.
            [] | [_] => &[],
            // Every key between two keys shares their common prefix.
            [(first, _), .., (last, _)] => {
                let is_same = |(one, other): &(&u8, &u8)| one == other;
                let common_bytes = first.iter().zip(last.iter()).take_while(is_same).count();
                &first[..common_bytes]
            }
        };
        Self {
            heads: items
                .iter()
                .map(|(key, _)| head(&key[common.len()..]))
                .collect(),
            common: common.into(),
        }
    }

    /// Returns the index of `key`, or its insertion point as the error.
    pub(super) fn find(&self, items: &[Item], key: &[u8]) -> Result<usize, usize> {
        let Some(suffix) = key.strip_prefix(&*self.common) else {
            // Without the common prefix, the key sorts before or after all items.
            return Err(if key < &*self.common { 0 } else { items.len() });
        };

        let head = head(suffix);
        // Only the keys with an equal head need a full comparison.
        let from = self.heads.partition_point(|other| *other < head);
        let equal_heads = self.heads[from..]
            .iter()
            .take_while(|other| **other == head);
        let to = from + equal_heads.count();
        let position = items[from..to].binary_search_by(|(other, _)| other.as_ref().cmp(key));
        position
            .map(|index| from + index)
            .map_err(|index| from + index)
    }

    /// Updates the index after a key was inserted into `items` at `index`.
    pub(super) fn insert(&mut self, index: usize, items: &[Item]) {
        match items[index].0.strip_prefix(&*self.common) {
            Some(suffix) if self.heads.len() > 1 => self.heads.insert(index, head(suffix)),
            _ => *self = Self::of(items),
        }
    }

    /// Removes the entry at `index`.
    pub(super) fn remove(&mut self, index: usize) {
        self.heads.remove(index);
    }
}

/// Returns the first bytes of `key` as an order-preserving integer.
fn head(key: &[u8]) -> u64 {
    let mut bytes = [0; HEAD_BYTES];
    let taken = key.len().min(HEAD_BYTES);
    bytes[..taken].copy_from_slice(&key[..taken]);
    u64::from_be_bytes(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::{Current, Value};
    use bytes::Bytes;
    use proptest::prelude::*;

    fn item(key: Vec<u8>) -> Item {
        let current = Current {
            create_revision: 1,
            mod_revision: 1,
            sub: 0,
            version: 1,
            lease: 0,
            value: Value::Inline(Bytes::new()),
        };
        (key.into(), current)
    }

    /// Generates keys that share prefixes, are prefixes of each other, or differ only in trailing
    /// zeros.
    fn key() -> impl Strategy<Value = Vec<u8>> {
        let begin = prop::sample::select(vec!["", "registry/", "registry/pods/"]);
        let end = prop::collection::vec(prop::sample::select(vec![0, 1, b'a', 255]), 0..12);
        (begin, end).prop_map(|(begin, end)| [begin.as_bytes(), &end].concat())
    }

    proptest! {
        #[test]
        fn find_matches_binary_search(
            at_first in prop::collection::btree_set(key(), 0..20),
            toggled in prop::collection::vec(key(), 0..40),
            asked in prop::collection::vec(key(), 20),
        ) {
            let mut items: Vec<Item> = at_first.into_iter().map(item).collect();
            let mut heads = PrefixIndex::of(&items);
            for toggle in toggled {
                match items.binary_search_by(|(at, _)| at.as_ref().cmp(toggle.as_slice())) {
                    Ok(index) => {
                        items.remove(index);
                        heads.remove(index);
                    }
                    Err(index) => {
                        items.insert(index, item(toggle));
                        heads.insert(index, &items);
                    }
                }
                for key in asked.iter().map(Vec::as_slice).chain(items.iter().map(|(key, _)| key.as_ref())) {
                    let expected = items.binary_search_by(|(at, _)| at.as_ref().cmp(key));
                    prop_assert_eq!(heads.find(&items, key), expected, "{:?}", key);
                }
            }
        }
    }
}
