//! Snapshots, implemented as read-only transactions.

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

/// A view of this age may expire at any moment, so its reader must be prepared to open another.
const EXPIRY_AGE: Duration = Duration::from_secs(3);
/// Attempts of a read whose version a storage server lacks, although the view is young.
const ATTEMPTS_MAX: u8 = 4;
/// Maximum number of nearby appended keys, and maximum bytes, fetched by one range read.
const GROUP_KEYS_MAX: usize = 32;
const GROUP_BYTES: usize = 64 << 10;

/// A snapshot of an [`Fdb`](super::Fdb). It expires after FoundationDB's five seconds.
#[derive(Clone)]
pub struct FdbView {
    shared: Arc<Shared>,
    transaction: Arc<Transaction>,
    version: i64,
    begun: Instant,
}

impl FdbView {
    /// Wraps a transaction that started at `begun`, which may be long before it got its read
    /// version.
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

    /// Decides what follows a failed read that started when the view had this age. Returns `Ok` if
    /// the read is worth another attempt, which is so if another storage server may have the version.
    ///
    /// A transaction times out even while idle, and even if its version is still readable, so a
    /// timeout of an old view does not mean that the cluster is unavailable.
    fn check_retry(
        &self,
        age: Duration,
        attempts: &mut u8,
        error: FdbError,
    ) -> Result<(), StoreError> {
        *attempts += 1;
        match errors::read(error) {
            StoreError::ViewExpired
                if *attempts < ATTEMPTS_MAX && self.begun.elapsed() < EXPIRY_AGE =>
            {
                Ok(())
            }
            _ if error.code() == errors::TIMED_OUT && age >= EXPIRY_AGE => {
                Err(StoreError::ViewExpired)
            }
            error => Err(error),
        }
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired, the cluster is unavailable or a record is corrupt.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.shared.check_open()?;
        if let Some(cache) = self.shared.disk_cache.get()
            && let Some(entry) = cache.key_of(key)
        {
            // Boxing keeps the futures of all other reads small.
            return Box::pin(cache.get_or_read(entry, self.get_from_cluster(key))).await;
        }
        self.get_from_cluster(key).await
    }

    async fn get_from_cluster(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        #[cfg(test)]
        self.shared
            .costs
            .note(|| super::call_counter::Call::Get(Bytes::copy_from_slice(key)));
        if let Some(appended) = self.shared.appended(key).filter(|it| it.has(key)) {
            return self.get_appended(&appended, key).await;
        }
        let (age, mut attempts) = (self.begun.elapsed(), 0);
        let value = loop {
            match self.transaction.get(key, true).await {
                Ok(value) => break value,
                Err(error) => self.check_retry(age, &mut attempts, error)?,
            }
        };
        let value = value.map(|value| Bytes::copy_from_slice(&value));
        self.shared.guards.seen(key, &value, self.version);
        Ok(value)
    }

    /// Returns the values of `keys`, which are read concurrently.
    ///
    /// # Errors
    ///
    /// Fails as [`get`](Self::get) does.
    pub async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        let appended = keys.first().and_then(|key| self.shared.appended(key));
        match appended.filter(|appended| keys.iter().all(|key| appended.has(key))) {
            Some(appended) => self.get_many_appended(&appended, keys).await,
            None => try_join_all(keys.iter().map(|key| self.get(key))).await,
        }
    }

    /// Returns the values of appended keys. Nearby keys share a record or a range read.
    async fn get_many_appended(
        &self,
        appended: &Appended,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        self.shared.check_open()?;
        let mut indexes = Vec::from_iter(0..keys.len());
        indexes.sort_unstable_by_key(|index| &keys[*index]);
        let groups = indexes
            .chunk_by(|one, next| appended.are_near(&keys[*one], &keys[*next]))
            .flat_map(|near| near.chunks(GROUP_KEYS_MAX))
            .map(|indexes| self.get_group(appended, keys, indexes));
        let found = try_join_all(groups).await?;
        let mut values = vec![None; keys.len()];
        for (index, value) in indexes.into_iter().zip(found.into_iter().flatten()) {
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
        while let (Some(first), Some(last)) = (indexes.get(values.len()), indexes.last()) {
            let mut span = Span::new(&keys[*first], &keys[*last]);
            span.includes_next = true;
            let records = self.read(&span, usize::MAX, GROUP_BYTES, Direction::Forward);
            let records = records.await?;
            for record in records.iter() {
                let missing = indexes[values.len()..].iter().map(|index| &keys[*index]);
                for key in missing.take_while(|key| key.as_ref() <= record.key()) {
                    values.push(appended.value(key, record.key(), record.value())?);
                }
            }
            if records.is_empty() || !records.more() {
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
        match records.first() {
            Some(record) => appended.value(key, record.key(), record.value()),
            None => Ok(None),
        }
    }

    /// Returns the first keys in `[start, end)` with one range read. The range must not contain
    /// appended keys.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired or the cluster is unavailable.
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

    /// Returns one page of the keys in `[start, end)`.
    ///
    /// This takes one range read per 80,000 bytes, FoundationDB's reply limit. A page that ends at
    /// its byte limit occasionally needs one more read to determine whether more items follow.
    ///
    /// # Errors
    ///
    /// Fails as [`get`](Self::get) does.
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
        // Keys before `end` may be in a pack whose own key is at or after `end`.
        span.includes_next = appended
            .as_ref()
            .is_some_and(|appended| appended.surround(end));
        let (mut items, mut bytes) = (Vec::new(), 0);
        loop {
            // Read one extra item to find out whether more follow.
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
            let is_past_limit = items.len() > 1 && bytes - last_bytes >= limit.bytes;
            match records.last().filter(|_| records.more()) {
                Some(last) if !is_past_limit && items.len() <= limit.items.max(1) => {
                    span.advance(last.key(), direction);
                }
                _ => break,
            }
        }
        collect(items.into_iter().map(Ok), limit)
    }

    /// Returns the operations that delete appended keys. Only keys in `[start, end)` may still be
    /// packed.
    ///
    /// # Errors
    ///
    /// Fails as [`get`](Self::get) does.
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
        span.includes_next = true;
        let mut packs = Vec::new();
        loop {
            let forward = Direction::Forward;
            let records = self.read(&span, usize::MAX, usize::MAX, forward).await?;
            let found = records
                .iter()
                .filter(|record| appended.is_pack(record.key()));
            packs.extend(found.map(copied));
            match records.last().filter(|_| records.more()) {
                Some(last) => span.advance(last.key(), forward),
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
                1 + i32::from(span.includes_next),
            ),
            limit: Some(limit.min(i32::MAX as usize)),
            target_bytes: target_bytes.min(i32::MAX as usize),
            mode: StreamingMode::Exact,
            reverse: direction == Direction::Backward,
            ..RangeOption::default()
        };
        let (age, mut attempts) = (self.begun.elapsed(), 0);
        loop {
            match self.transaction.get_range(&options, 1, true).await {
                Ok(records) => return Ok(records),
                Err(error) => self.check_retry(age, &mut attempts, error)?,
            }
        }
    }
}

fn copied(record: &FdbKeyValue) -> (Bytes, Bytes) {
    let (key, value) = (record.key(), record.value());
    (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value))
}

fn size((key, value): &(Bytes, Bytes)) -> usize {
    key.len() + value.len()
}

/// The range of records that remains to be read.
struct Span {
    start: Vec<u8>,
    end: Vec<u8>,
    /// Whether to include the first record at or after `end`.
    includes_next: bool,
}

impl Span {
    fn new(start: &[u8], end: &[u8]) -> Self {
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
