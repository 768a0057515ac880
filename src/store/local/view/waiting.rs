//! Reads for async callers. A member of a cluster reads its tables on other threads, so that a read
//! that hangs holds up only its caller, and only until another member can serve it.

use super::{LocalView, Source};
use crate::store::{Direction, Page, PageLimit, StoreError};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use std::ops::Bound;
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::timeout;

/// Reads move to another member once one of them has made no progress for this long.
const HUNG_AFTER: Duration = Duration::from_secs(1);
/// How often a waiting caller checks that.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// How a caller waits for the disk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum Waiting {
    /// On its own thread, which costs the least.
    Blocks,
    /// The read runs on another thread, and the caller awaits it for as long as it takes.
    Suspends,
    /// Like `Suspends`, but if the disk hangs while another member can serve reads, the read fails
    /// with [`StoreError::ViewExpired`]. The caller then opens a new view, which reads from there.
    Expires,
}

impl LocalView {
    pub(in crate::store) fn waiting(self, waiting: Waiting) -> Self {
        Self { waiting, ..self }
    }

    /// Keeps this view from expiring when a disk read hangs.
    pub(in crate::store) fn outlast_hung_reads(&mut self) {
        if let Some(remote) = self.remote() {
            remote.outlast_hung_reads();
        } else if self.waiting == Waiting::Expires {
            self.waiting = Waiting::Suspends;
        }
    }

    /// Reads one key. A key that the memtables have needs no disk access, and so no other thread.
    pub(in crate::store) async fn read_one(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        if self.waiting == Waiting::Blocks {
            return self.get(key);
        }
        if let Some(value) = self.read(|_, snapshot| Ok(snapshot.get_unflushed(key)))? {
            return Ok(value);
        }

        let key = key.to_vec();
        self.on_thread(move |view| view.get(&key)).await
    }

    pub(in crate::store) async fn read_many(
        &self,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        if keys.is_empty() {
            return Ok(Vec::new());
        }
        if self.waiting == Waiting::Blocks {
            return self.get_many(keys);
        }

        // Take values from the memtables up to the first key that needs the tables.
        let mut values: Vec<_> = self.read(|_, snapshot| {
            Ok(keys
                .iter()
                .map_while(|key| snapshot.get_unflushed(key))
                .collect())
        })?;

        let unread_keys = keys[values.len()..].to_vec();
        if !unread_keys.is_empty() {
            values.extend(
                self.on_thread(move |view| view.get_many(&unread_keys))
                    .await?,
            );
        }
        Ok(values)
    }

    pub(in crate::store) async fn read_page(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        let range = (Bound::Included(start), Bound::Excluded(end));
        if self.waiting == Waiting::Blocks
            || self.read(|_, snapshot| Ok(snapshot.is_unflushed(range)))?
        {
            return self.scan(start, end, limit, direction);
        }

        let start = start.to_vec();
        let end = end.to_vec();
        self.on_thread(move |view| view.scan(&start, &end, limit, direction))
            .await
    }

    /// If this is a view of another member, tries to read the keys from this member's own store.
    /// Returns `None` if that fails or takes too long.
    pub(in crate::store) async fn read_own(&self, keys: &[Bytes]) -> Option<Vec<Option<Bytes>>> {
        match self.source {
            Source::Remote { wait_max, .. } if !wait_max.is_zero() && self.shared.reads_well() => {
                let own_view = Self::of(&self.shared).ok()?.waiting(Waiting::Suspends);
                timeout(wait_max, own_view.read_many(keys)).await.ok()?.ok()
            }
            _ => None,
        }
    }

    /// Runs `read` on a thread that may block. The future is boxed, which keeps the futures of all
    /// other reads small.
    fn on_thread<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Self) -> Result<T, StoreError> + Send + 'static,
    ) -> BoxFuture<'_, Result<T, StoreError>> {
        let view = self.clone();
        Box::pin(async move {
            let mut reading = pin!(crate::runtime::task::read_blocking(move || read(&view)));
            loop {
                match timeout(CHECK_INTERVAL, &mut reading).await {
                    Ok(Some(result)) => return result,
                    Ok(None) => {
                        return Err(StoreError::Unavailable(
                            "the thread that reads the disk has stopped".into(),
                        ));
                    }
                    // The read is still in progress after another interval.
                    Err(_) if self.should_expire() => return Err(StoreError::ViewExpired),
                    Err(_) => {}
                }
            }
        })
    }

    /// Returns whether to give up a read in progress, as [`Waiting::Expires`] describes.
    fn should_expire(&self) -> bool {
        self.shared.longest_read() >= HUNG_AFTER
            && self.waiting == Waiting::Expires
            && self.shared.uses_remote.load(Ordering::Relaxed)
    }
}
