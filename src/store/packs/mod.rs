//! Stores several appended keys in one record.
//!
//! FoundationDB's cost per batch depends more on the number of records than on their size. So
//! consecutive appended keys of one batch are stored as one record, called a pack. The pack's key
//! is its last key plus a zero byte, so the first record at or after any of its keys is the pack.
//! For example, the keys 5, 6 and 7 are stored under `7\0`, and a read from 6 finds that record.
//!
//! Keys that survive a compaction are rewritten as individual records ([`prune`]), so that each can
//! be deleted separately later.

pub(super) mod read;

use crate::store::{APPENDED_KEY_BYTES, APPENDED_SUBSPACE, Op, StoreError};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::collections::BTreeSet;

/// Maximum size of a pack. Larger values get their own record. Reading one key fetches its whole
/// pack.
const PACK_BYTES: usize = 4 * 1024;
/// Size of the header before each value in a pack: the key after the subspace byte, and the value's
/// length.
const HEADER_BYTES: usize = APPENDED_KEY_BYTES + size_of::<u32>();
/// Keys whose first eight bytes differ by at most this much are usually in the same or a nearby
/// pack.
const NEAR: u64 = 64;

/// The appended keys of one instance.
pub(super) struct Appended {
    /// The common prefix of the keys.
    prefix: Bytes,
}

impl Appended {
    pub(super) fn new(prefix: &[u8]) -> Self {
        let prefix = [prefix, &[APPENDED_SUBSPACE]].concat().into();
        Self { prefix }
    }

    /// Returns the exclusive end of the appended keys.
    pub(super) fn end(&self) -> Vec<u8> {
        let mut end = self.prefix.to_vec();
        end.push(u8::MAX);
        end
    }

    /// Returns whether `key` is an appended key of this instance.
    pub(super) fn has(&self, key: &[u8]) -> bool {
        self.has_suffix_len(key, APPENDED_KEY_BYTES)
    }

    /// Returns whether appended keys can exist both before and after `key`.
    pub(super) fn surrounds(&self, key: &[u8]) -> bool {
        key.len() > self.prefix.len() && key.starts_with(&self.prefix)
    }

    /// Returns whether `key` is the key of a pack.
    pub(super) fn is_pack(&self, key: &[u8]) -> bool {
        self.has_suffix_len(key, APPENDED_KEY_BYTES + 1)
    }

    fn has_suffix_len(&self, key: &[u8], bytes: usize) -> bool {
        key.len() == self.prefix.len() + bytes && key.starts_with(&self.prefix)
    }

    /// Returns whether one range read from `key` to the later key `other` is cheaper than separate
    /// reads.
    pub(super) fn are_near(&self, key: &[u8], other: &[u8]) -> bool {
        let number = |key: &[u8]| {
            key[self.prefix.len()..]
                .first_chunk()
                .copied()
                .map(u64::from_be_bytes)
        };
        let numbers = number(key).zip(number(other));
        numbers.is_some_and(|(one, other)| other.saturating_sub(one) <= NEAR)
    }

    /// Converts the operations of a batch into operations on records.
    pub(super) fn pack(&self, ops: &[Op]) -> Vec<Op> {
        let mut records = Vec::with_capacity(ops.len());
        let mut pack = Pack::default();
        for op in ops {
            match op {
                Op::Set(key, value) if self.has(key) => {
                    if !pack.accepts(key, value) {
                        records.extend(pack.finish());
                    }
                    pack.add(self, key, value);
                }
                op => records.push(op.clone()),
            }
        }
        records.extend(pack.finish());
        records
    }

    /// Returns the keys and values in a pack.
    pub(super) fn unpack(&self, pack: &[u8]) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
        let owned = |(key, value)| {
            let key = [&self.prefix[..], key].concat();
            (key.into(), Bytes::copy_from_slice(value))
        };
        entries(pack).map(|entry| entry.map(owned)).collect()
    }

    /// Returns the value of `key`, given the key and body of the first record at or after it.
    pub(super) fn value(
        &self,
        key: &[u8],
        record_key: &[u8],
        body: &[u8],
    ) -> Result<Option<Bytes>, StoreError> {
        if !self.is_pack(record_key) {
            return Ok((record_key == key).then(|| Bytes::copy_from_slice(body)));
        }

        for entry in entries(body) {
            let (suffix, value) = entry?;
            if key.ends_with(suffix) {
                return Ok(Some(Bytes::copy_from_slice(value)));
            }
        }
        Ok(None)
    }
}

/// Iterates over the entries of a pack: each key without the common prefix, and its value.
fn entries(mut pack: &[u8]) -> impl Iterator<Item = Result<(&[u8], &[u8]), StoreError>> {
    let split = |pack| {
        let (key, mut rest) = <[u8]>::split_at_checked(pack, APPENDED_KEY_BYTES)?;
        let length = rest.try_get_u32().ok()?;
        let (value, rest) = rest.split_at_checked(length as usize)?;
        Some(((key, value), rest))
    };

    std::iter::from_fn(move || {
        if pack.is_empty() {
            return None;
        }
        // A malformed entry empties `pack`, so its error is the last item.
        let (entry, rest) = split(pack).unzip();
        pack = rest.unwrap_or_default();
        let corrupt = || StoreError::Unreadable("a packed history record is corrupt".into());
        Some(entry.ok_or_else(corrupt))
    })
}

/// Returns the operations that delete `keys`, some of which are in `packs`, and rewrite the other
/// packed keys before `end` as individual records.
pub(super) fn prune(
    appended: &Appended,
    packs: Vec<(Bytes, Bytes)>,
    end: &[u8],
    keys: Vec<Bytes>,
) -> Result<Vec<Op>, StoreError> {
    let mut to_delete = BTreeSet::from_iter(keys);
    let mut ops = Vec::new();
    for (record_key, body) in packs {
        let entries = appended.unpack(&body)?;
        // The caller also reads the first record after the range, which may be a pack whose keys
        // are all beyond the range. Such a pack is left alone: another writer may have deleted it
        // in the meantime, and rewriting it would bring it back.
        if entries.first().is_some_and(|(key, _)| key.as_ref() >= end) {
            continue;
        }

        ops.push(Op::Clear(record_key));
        let mut beyond_end = Pack::default();
        for (key, value) in entries {
            if key.as_ref() >= end {
                beyond_end.add(appended, &key, &value);
            } else if !to_delete.remove(&key) {
                ops.push(Op::Set(key, value));
            }
        }
        ops.extend(beyond_end.finish());
    }

    ops.extend(to_delete.into_iter().map(Op::Clear));
    Ok(ops)
}

/// A pack under construction.
#[derive(Default)]
struct Pack {
    /// The number of keys in `body`.
    keys: usize,
    /// The last key that was added, with its value.
    last: Option<(Bytes, Bytes)>,
    body: BytesMut,
}

impl Pack {
    fn accepts(&self, key: &Bytes, value: &Bytes) -> bool {
        self.body.len() + HEADER_BYTES + value.len() <= PACK_BYTES
            && self.last.as_ref().is_none_or(|(last, _)| last < key)
    }

    fn add(&mut self, appended: &Appended, key: &Bytes, value: &Bytes) {
        self.keys += 1;
        self.body.put_slice(&key[appended.prefix.len()..]);
        self.body.put_u32(value.len() as u32);
        self.body.put_slice(value);
        self.last = Some((key.clone(), value.clone()));
    }

    /// Returns the finished record, or `None` if the pack is empty. A single key is stored
    /// unpacked.
    fn finish(&mut self) -> Option<Op> {
        let (key, value) = self.last.take()?;
        let body = self.body.split().freeze();
        Some(match std::mem::take(&mut self.keys) {
            1 => Op::Set(key, value),
            _ => Op::Set([&key, b"\0".as_slice()].concat().into(), body),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn appended() -> Appended {
        Appended::new(b"\x15\x01")
    }

    fn key(number: u32) -> Bytes {
        [b"\x15\x01h".as_slice(), &[0; 8], &number.to_be_bytes()]
            .concat()
            .into()
    }

    #[test]
    fn packs_are_keyed_after_their_last_key() {
        let value = |length: usize| Bytes::from(vec![b'v'; length]);
        let other = Op::Set(Bytes::from_static(b"\x15\x01ca"), value(9));
        let set = |number: u32, length: usize| Op::Set(key(number), value(length));
        // Two values fit in a pack. A large value and an out-of-order key each get their own
        // record.
        let half = PACK_BYTES / 2 - HEADER_BYTES;
        let ops = [
            set(1, half),
            other.clone(),
            set(2, half),
            set(3, 1),
            set(4, PACK_BYTES),
            set(6, 0),
            set(7, 2),
            set(5, 3),
        ];
        let records = appended().pack(&ops);
        let names = records.iter().map(|op| match op {
            Op::Set(key, _) => key.clone(),
            op => panic!("{op:?}"),
        });
        let pack = |last: u32| [&key(last), b"\0".as_slice()].concat();
        let want = [
            &b"\x15\x01ca"[..],
            &pack(2),
            &key(3),
            &key(4),
            &pack(7),
            &key(5),
        ];
        assert_eq!(names.collect::<Vec<_>>(), want);
    }

    /// The pack may belong to a large transaction that is being undone.
    #[test]
    fn pack_beyond_the_pruned_range_is_not_rewritten() {
        let ops = [5, 6].map(|number| Op::Set(key(number), Bytes::new()));
        let [Op::Set(record, body)] = &appended().pack(&ops)[..] else {
            panic!("the keys should share one pack");
        };
        let packs = vec![(record.clone(), body.clone())];
        let pruned = prune(&appended(), packs, &key(5), vec![key(4)]);
        assert_eq!(pruned.unwrap(), [Op::Clear(key(4))]);
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_round_trip_or_are_rejected(bytes in prop::collection::vec(any::<u8>(), 0..64)) {
            let Ok(items) = appended().unpack(&bytes) else {
                return Ok(());
            };
            let mut pack = Pack::default();
            items.iter().for_each(|(key, value)| pack.add(&appended(), key, value));
            prop_assert_eq!(&pack.body, &bytes);
        }
    }
}
