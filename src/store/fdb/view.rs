//! A snapshot: a transaction that only reads.

use super::packs::{self, Appended};
use super::{Shared, errors};
use crate::store::{Direction, Op, Page, PageLimit, StoreError, collect};
use bytes::Bytes;
use foundationdb::future::{FdbKeyValue, FdbValues};
use foundationdb::options::StreamingMode;
use foundationdb::{FdbError, KeySelector, RangeOption, Transaction};
use futures_util::future::try_join_all;
use std::borrow::Cow;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A view this old may be refused any moment: who reads from it then must be ready to open another.
const OLD: Duration = Duration::from_secs(3);
/// Appended keys that are near each other are read so many at a time, and so many bytes.
const TOGETHER_MAX: usize = 32;
const TOGETHER_BYTES: usize = 64 << 10;

/// A snapshot of an [`Fdb`](super::Fdb). It expires after FoundationDB's five seconds.
#[derive(Clone)]
pub struct FdbView {
    shared: Arc<Shared>,
    transaction: Arc<Transaction>,
    version: i64,
    begun: Instant,
}

impl FdbView {
    /// Of a transaction that was begun at this time, which may be long before it had its version.
    pub(super) fn new(
        shared: Arc<Shared>,
        transaction: Transaction,
        version: i64,
        begun: Instant,
    ) -> Self {
        Self {
            shared,
            transaction: Arc::new(transaction),
            version,
            begun,
        }
    }

    /// What a read came to that began when the view had this age. A transaction ends for good when
    /// its time is over, also while nothing is asked of it: that a busy cluster's versions grow old
    /// more slowly does not help, and says nothing of the cluster.
    fn failed(&self, age: Duration, error: FdbError) -> StoreError {
        match error.code() {
            errors::TIMED_OUT if age >= OLD => StoreError::ViewExpired,
            _ => errors::read(error),
        }
    }

    /// The value of a key.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.shared.check_open()?;
        #[cfg(test)]
        self.shared
            .costs
            .note(|| super::call_counter::Call::Get(Bytes::copy_from_slice(key)));
        if let Some(appended) = self.shared.appended(key).filter(|it| it.has(key)) {
            return self.get_appended(&appended, key).await;
        }
        let age = self.begun.elapsed();
        let value = self.transaction.get(key, true).await;
        let value = value.map_err(|error| self.failed(age, error))?;
        let value = value.map(|value| Bytes::copy_from_slice(&value));
        self.shared.guards.seen(key, &value, self.version);
        Ok(value)
    }

    /// The values of many keys, asked for all at once.
    pub async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        let appended = keys.first().and_then(|key| self.shared.appended(key));
        match appended.filter(|appended| keys.iter().all(|key| appended.has(key))) {
            Some(appended) => self.get_many_appended(&appended, keys).await,
            None => try_join_all(keys.iter().map(|key| self.get(key))).await,
        }
    }

    /// The same of appended keys. Those that are near each other are in the same record, or in records that
    /// are read together.
    async fn get_many_appended(
        &self,
        appended: &Appended,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        self.shared.check_open()?;
        let mut places = Vec::from_iter(0..keys.len());
        places.sort_unstable_by_key(|place| &keys[*place]);
        let groups = places
            .chunk_by(|one, next| appended.are_near(&keys[*one], &keys[*next]))
            .flat_map(|near| near.chunks(TOGETHER_MAX))
            .map(|places| self.get_together(appended, keys, places));
        let found = try_join_all(groups).await?;
        let mut values = vec![None; keys.len()];
        for (place, value) in places.into_iter().zip(found.into_iter().flatten()) {
            values[place] = value;
        }
        Ok(values)
    }

    /// The same of the keys at these places, in their order.
    async fn get_together(
        &self,
        appended: &Appended,
        keys: &[Bytes],
        places: &[usize],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        let mut values = Vec::with_capacity(places.len());
        while let (Some(first), Some(last)) = (places.get(values.len()), places.last()) {
            let mut span = Span::new(&keys[*first], &keys[*last]);
            span.reaches_over = true;
            let records = self.read(&span, usize::MAX, TOGETHER_BYTES, Direction::Forward);
            let records = records.await?;
            for record in records.iter() {
                let missing = places[values.len()..].iter().map(|place| &keys[*place]);
                for key in missing.take_while(|key| key.as_ref() <= record.key()) {
                    values.push(appended.value(key, record.key(), record.value())?);
                }
            }
            if records.is_empty() || !records.more() {
                values.resize(places.len(), None);
            }
        }
        Ok(values)
    }

    /// The value of an appended key: the first record from there on is its own, or the pack that it is in.
    async fn get_appended(
        &self,
        appended: &Appended,
        key: &[u8],
    ) -> Result<Option<Bytes>, StoreError> {
        let span = Span::new(key, &appended.end());
        let records = self.read(&span, 1, usize::MAX, Direction::Forward).await?;
        match records.first() {
            Some(record) => appended.value(key, record.key(), record.value()),
            None => Ok(None),
        }
    }

    /// The first keys in `[start, end)`, none of them appended, by one range read.
    pub async fn scan_once(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
    ) -> Result<Page, StoreError> {
        self.shared.check_open()?;
        let span = Span::new(start, end);
        let records = self.read(&span, limit.items, limit.bytes, Direction::Forward);
        let records = records.await?;
        Ok(Page {
            items: records.iter().map(copied).collect(),
            more: records.more(),
        })
    }

    /// One page of the keys in `[start, end)`: one range read for each 80,000 bytes, which is
    /// the most that FoundationDB answers at once, and rarely one more for what a page that ends
    /// by its bytes leaves open.
    pub async fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        self.shared.check_open()?;
        if start >= end {
            return Ok(Page::default());
        }
        let appended = self.shared.appended(start);
        let mut span = Span::new(start, end);
        // Keys before the end may be in a pack whose own key is not.
        span.reaches_over = appended
            .as_ref()
            .is_some_and(|appended| appended.surround(end));
        let (mut items, mut bytes) = (Vec::new(), 0);
        loop {
            // One more than the page holds, to know whether there is more.
            let missing = limit.items.max(1).saturating_sub(items.len());
            let wanted = missing.saturating_add(1);
            let target_bytes = limit.bytes.saturating_sub(bytes).max(1);
            let records = self.read(&span, wanted, target_bytes, direction).await?;
            for record in records.iter() {
                let (key, value) = (record.key(), record.value());
                let first = items.len();
                match appended.as_ref().filter(|appended| appended.is_pack(key)) {
                    Some(appended) => {
                        let unpacked = appended.unpack(value)?.into_iter();
                        items.extend(unpacked.filter(|(key, _)| start <= key && key < end));
                        if direction == Direction::Backward {
                            items[first..].reverse();
                        }
                    }
                    None if key < end => items.push(copied(record)),
                    None => {}
                }
                bytes += items[first..].iter().map(size).sum::<usize>();
            }
            let last_bytes = items.last().map_or(0, size);
            let is_behind = items.len() > 1 && bytes - last_bytes >= limit.bytes;
            match records.last().filter(|_| records.more()) {
                Some(last) if !is_behind && items.len() <= limit.items.max(1) => {
                    span.pass(last.key(), direction);
                }
                _ => break,
            }
        }
        collect(items.into_iter().map(Ok), limit)
    }

    /// The changes that clear appended keys, of which those in `[start, end)` may be in packs and no others.
    pub async fn prune(
        &self,
        start: &[u8],
        end: &[u8],
        keys: Vec<Bytes>,
    ) -> Result<Vec<Op>, StoreError> {
        let Some(appended) = self.shared.appended(start) else {
            return Ok(keys.into_iter().map(Op::Clear).collect());
        };
        let mut span = Span::new(start, end);
        span.reaches_over = true;
        let mut packs = Vec::new();
        loop {
            let forward = Direction::Forward;
            let records = self.read(&span, usize::MAX, usize::MAX, forward).await?;
            let found = records
                .iter()
                .filter(|record| appended.is_pack(record.key()));
            packs.extend(found.map(copied));
            match records.last().filter(|_| records.more()) {
                Some(last) => span.pass(last.key(), forward),
                None => return packs::prune(&appended, packs, end, keys),
            }
        }
    }

    async fn read(
        &self,
        span: &Span,
        limit: usize,
        target_bytes: usize,
        direction: Direction,
    ) -> Result<FdbValues, StoreError> {
        #[cfg(test)]
        self.shared
            .costs
            .note(|| super::call_counter::Call::RangeRead(Bytes::copy_from_slice(&span.start)));
        let options = RangeOption {
            begin: KeySelector::first_greater_or_equal(&span.start),
            end: KeySelector::new(
                Cow::Borrowed(&span.end),
                false,
                1 + i32::from(span.reaches_over),
            ),
            limit: Some(limit.min(i32::MAX as usize)),
            target_bytes: target_bytes.min(i32::MAX as usize),
            mode: StreamingMode::Exact,
            reverse: direction == Direction::Backward,
            ..RangeOption::default()
        };
        let age = self.begun.elapsed();
        let records = self.transaction.get_range(&options, 1, true).await;
        records.map_err(|error| self.failed(age, error))
    }
}

fn copied(record: &FdbKeyValue) -> (Bytes, Bytes) {
    let (key, value) = (record.key(), record.value());
    (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value))
}

fn size((key, value): &(Bytes, Bytes)) -> usize {
    key.len() + value.len()
}

/// Records that are still to be read.
struct Span {
    start: Vec<u8>,
    end: Vec<u8>,
    /// With the first one from `end` on.
    reaches_over: bool,
}

impl Span {
    fn new(start: &[u8], end: &[u8]) -> Self {
        Self {
            start: start.to_vec(),
            end: end.to_vec(),
            reaches_over: false,
        }
    }

    /// All up to a record, in the direction of reading, have been read.
    fn pass(&mut self, last: &[u8], direction: Direction) {
        match direction {
            Direction::Forward => self.start = [last, b"\0".as_slice()].concat(),
            Direction::Backward => {
                self.end = last.to_vec();
                self.reaches_over = false;
            }
        }
    }
}
