//! Finds appended keys in the records that a store returns, some of which are packs.
//!
//! A *record* is a key and value as the store has them. A *pack* is a record that holds several
//! appended keys, and its own key is not before any of them. The record with a given key's value is
//! therefore the first one at or after that key. For the same reason, a read of a range must also
//! fetch the first record after the range, which may be a pack with the range's last keys.

use super::{Appended, prune};
use crate::store::{Direction, Op, Page, PageLimit, StoreError, collect};
use bytes::Bytes;
use futures_util::future::try_join_all;

/// Maximum number of nearby appended keys, and maximum bytes, fetched by one range read.
const GROUP_KEYS_MAX: usize = 32;
const GROUP_BYTES: usize = 64 << 10;

/// The result of one range read.
pub(in crate::store) trait Records {
    fn pairs(&self) -> impl DoubleEndedIterator<Item = (&[u8], &[u8])>;

    /// Returns whether the range may have further records.
    fn has_more(&self) -> bool;
}

/// A snapshot of a store with packs.
pub(in crate::store) trait ReadRecords {
    type Records: Records;

    /// Reads the first records of `span` as they are stored. It may stop before either limit.
    async fn read(
        &self,
        span: &Span,
        limit: usize,
        target_bytes: usize,
        direction: Direction,
    ) -> Result<Self::Records, StoreError>;

    /// Returns the values of appended keys. Nearby keys share a record or a range read.
    async fn get_many_appended(
        &self,
        appended: &Appended,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        let mut indexes = Vec::from_iter(0..keys.len());
        indexes.sort_unstable_by_key(|index| &keys[*index]);
        let groups = indexes
            .chunk_by(|one, next| appended.are_near(&keys[*one], &keys[*next]))
            .flat_map(|near| near.chunks(GROUP_KEYS_MAX))
            .map(|indexes| self.get_group(appended, keys, indexes));
        let values_by_group = try_join_all(groups).await?;

        let mut values = vec![None; keys.len()];
        for (index, value) in indexes
            .into_iter()
            .zip(values_by_group.into_iter().flatten())
        {
            values[index] = value;
        }
        Ok(values)
    }

    /// Returns the values of the appended keys at `indexes`, in that order.
    async fn get_group(
        &self,
        appended: &Appended,
        keys: &[Bytes],
        indexes: &[usize],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        let mut values = Vec::with_capacity(indexes.len());
        // Each round reads from the first key without a result to the last key of the group.
        while let (Some(first), Some(last)) = (indexes.get(values.len()), indexes.last()) {
            let mut span = Span::new(&keys[*first], &keys[*last]);
            span.includes_next = true;
            let records = self.read(&span, usize::MAX, GROUP_BYTES, Direction::Forward);
            let records = records.await?;

            for (record_key, body) in records.pairs() {
                let missing = indexes[values.len()..].iter().map(|index| &keys[*index]);
                for key in missing.take_while(|key| key.as_ref() <= record_key) {
                    values.push(appended.value(key, record_key, body)?);
                }
            }
            // No records remain, so the keys without a result do not exist.
            if records.pairs().next().is_none() || !records.has_more() {
                values.resize(indexes.len(), None);
            }
        }
        Ok(values)
    }

    /// Returns the value of an appended key. The first record at or after the key is either the key
    /// itself or the pack that contains it.
    async fn get_appended(
        &self,
        appended: &Appended,
        key: &[u8],
    ) -> Result<Option<Bytes>, StoreError> {
        let span = Span::new(key, &appended.end());
        let records = self.read(&span, 1, usize::MAX, Direction::Forward).await?;
        match records.pairs().next() {
            Some((record_key, body)) => appended.value(key, record_key, body),
            None => Ok(None),
        }
    }

    /// Returns one page of the keys in `[start, end)`, which belong to the instance of `appended`.
    async fn scan_packed(
        &self,
        appended: Option<Appended>,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        if start >= end {
            return Ok(Page::default());
        }

        let mut span = Span::new(start, end);
        // Keys before `end` may be in a pack whose own key is at or after `end`.
        span.includes_next = appended
            .as_ref()
            .is_some_and(|appended| appended.surrounds(end));

        let mut items = Vec::new();
        let mut bytes = 0;
        loop {
            // Read a little beyond each limit to find out whether more items follow.
            let missing = limit.items.max(1).saturating_sub(items.len());
            let wanted = missing.saturating_add(1);
            let missing_bytes = limit.bytes.saturating_sub(bytes).max(1);
            let target_bytes = missing_bytes.saturating_add(missing_bytes / 4);
            let records = self.read(&span, wanted, target_bytes, direction).await?;

            for record in records.pairs() {
                let (key, value) = record;
                let first_new = items.len();
                match appended.as_ref().filter(|appended| appended.is_pack(key)) {
                    Some(appended) => {
                        let unpacked = appended.unpack(value)?.into_iter();
                        items.extend(unpacked.filter(|(key, _)| start <= key && key < end));
                        if direction == Direction::Backward {
                            items[first_new..].reverse();
                        }
                    }
                    None if key < end => items.push(copied(record)),
                    None => {}
                }
                bytes += items[first_new..].iter().map(size).sum::<usize>();
            }

            // Stop once the range ends, or once there is an item beyond the page, which shows that
            // more follow. By size, the last item is beyond the page if those before it have
            // already reached the limit.
            let last_bytes = items.last().map_or(0, size);
            let is_past_bytes = items.len() > 1 && bytes - last_bytes >= limit.bytes;
            let is_past_items = items.len() > limit.items.max(1);
            if is_past_bytes || is_past_items || !records.has_more() {
                break;
            }
            let Some((last, _)) = records.pairs().next_back() else {
                break;
            };
            span.advance(last, direction);
        }

        collect(items.into_iter().map(Ok), limit)
    }

    /// Returns the operations that delete appended keys, of which those in `[start, end)` may be
    /// packed.
    async fn prune_packed(
        &self,
        appended: &Appended,
        start: &[u8],
        end: &[u8],
        keys: Vec<Bytes>,
    ) -> Result<Vec<Op>, StoreError> {
        let mut span = Span::new(start, end);
        span.includes_next = true;
        let mut packs = Vec::new();
        loop {
            let forward = Direction::Forward;
            let records = self.read(&span, usize::MAX, usize::MAX, forward).await?;
            let new_packs = records.pairs().filter(|(key, _)| appended.is_pack(key));
            packs.extend(new_packs.map(copied));
            match records.pairs().next_back() {
                Some((last, _)) if records.has_more() => span.advance(last, forward),
                _ => return prune(appended, packs, end, keys),
            }
        }
    }
}

pub(in crate::store) fn copied((key, value): (&[u8], &[u8])) -> (Bytes, Bytes) {
    (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value))
}

fn size((key, value): &(Bytes, Bytes)) -> usize {
    key.len() + value.len()
}

/// The range of records that remains to be read.
pub(in crate::store) struct Span {
    pub(in crate::store) start: Vec<u8>,
    pub(in crate::store) end: Vec<u8>,
    /// Whether to include the first record at or after `end`.
    pub(in crate::store) includes_next: bool,
}

impl Span {
    pub(in crate::store) fn new(start: &[u8], end: &[u8]) -> Self {
        Self {
            start: start.to_vec(),
            end: end.to_vec(),
            includes_next: false,
        }
    }

    /// Shrinks the range to exclude all records up to and including `last` in scan order.
    fn advance(&mut self, last: &[u8], direction: Direction) {
        match direction {
            Direction::Forward => self.start = [last, b"\0".as_slice()].concat(),
            Direction::Backward => {
                self.end = last.to_vec();
                self.includes_next = false;
            }
        }
    }
}
