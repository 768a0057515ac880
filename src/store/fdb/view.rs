//! Snapshots, implemented as read-only transactions.

use super::{Shared, errors};
use crate::store::packs::Appended;
use crate::store::packs::read::{ReadRecords, Records, Span, copied};
use crate::store::{Direction, Op, Page, PageLimit, StoreError};
use bytes::Bytes;
use foundationdb::future::FdbValues;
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
/// A range read asks for at most this many bytes for each wanted item. Its limit on the number of
/// records is not enough, because a pack is one record with many items.
const ITEM_BYTES: usize = 128;
/// The size that a range read may have however few items are wanted. It is FoundationDB's default.
const SMALL_READ_BYTES: usize = 80_000;

/// A snapshot of an [`Fdb`](super::Fdb). It expires after FoundationDB's five seconds.
#[derive(Clone)]
pub struct FdbView {
    shared: Arc<Shared>,
    transaction: Arc<Transaction>,
    version: i64,
    started_at: Instant,
}

impl FdbView {
    /// Wraps a transaction that started at `started_at`, which may be long before it got its read
    /// version.
    pub(super) fn new(
        shared: Arc<Shared>,
        transaction: Transaction,
        version: i64,
        started_at: Instant,
    ) -> Self {
        Self {
            shared,
            transaction: Arc::new(transaction),
            version,
            started_at,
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
                if *attempts < ATTEMPTS_MAX && self.started_at.elapsed() < EXPIRY_AGE =>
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
        if let Some(appended) = self.appended(key).filter(|appended| appended.has(key)) {
            return self.get_appended(&appended, key).await;
        }

        let age = self.started_at.elapsed();
        let mut attempts = 0;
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
        self.shared.check_open()?;
        let appended = keys.first().and_then(|key| self.appended(key));
        match appended.filter(|appended| keys.iter().all(|key| appended.has(key))) {
            Some(appended) => self.get_many_appended(&appended, keys).await,
            None => try_join_all(keys.iter().map(|key| self.get(key))).await,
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
            items: records.pairs().map(copied).collect(),
            more: records.more(),
        })
    }

    /// Returns one page of the keys in `[start, end)`.
    ///
    /// This takes one range read if the limit allows many items for its bytes, and several if the
    /// items are large.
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
        self.scan_packed(self.appended(start), start, end, limit, direction)
            .await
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
        let Some(appended) = self.appended(start) else {
            return Ok(keys.into_iter().map(Op::Clear).collect());
        };
        self.prune_packed(&appended, start, end, keys).await
    }

    /// Returns the appended keys of the instance that contains `key`, if the instance is known.
    fn appended(&self, key: &[u8]) -> Option<Appended> {
        self.shared.prefixes.of(key).as_deref().map(Appended::new)
    }
}

impl Records for FdbValues {
    fn pairs(&self) -> impl DoubleEndedIterator<Item = (&[u8], &[u8])> {
        self.iter().map(|record| (record.key(), record.value()))
    }

    fn has_more(&self) -> bool {
        self.more()
    }
}

impl ReadRecords for FdbView {
    type Records = FdbValues;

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
        let bytes_max = limit.saturating_mul(ITEM_BYTES).max(SMALL_READ_BYTES);
        let options = RangeOption {
            begin: KeySelector::first_greater_or_equal(&span.start),
            end: KeySelector::new(
                Cow::Borrowed(&span.end),
                false,
                1 + i32::from(span.includes_next),
            ),
            limit: Some(limit.min(i32::MAX as usize)),
            target_bytes: target_bytes.min(bytes_max).min(i32::MAX as usize),
            mode: StreamingMode::Exact,
            reverse: direction == Direction::Backward,
            ..RangeOption::default()
        };

        let age = self.started_at.elapsed();
        let mut attempts = 0;
        loop {
            match self.transaction.get_range(&options, 1, true).await {
                Ok(records) => return Ok(records),
                Err(error) => self.check_retry(age, &mut attempts, error)?,
            }
        }
    }
}
