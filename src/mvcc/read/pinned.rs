//! History reads that outlive a single store view.
//!
//! A view of FoundationDB expires after five seconds, but a snapshot or a hash can take much
//! longer. Such a read continues in a new view. That is correct only if no compaction has deleted
//! history in between, so the read compares compaction's progress in the two views, and starts
//! again if it has moved. To make that rare, the read stores a *hold*, a record that makes
//! compaction pause.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Layout, Revision, State, lookup, retention};
use crate::store::{Consistency, Store, StoreError, View};
use std::time::Duration;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::time::Instant;

/// How many times a read may start. From the second attempt on, compaction is on hold unless this
/// server stalls.
const ATTEMPTS_MAX: usize = 10;
/// How many new views may expire in a row before their first read completes.
const EXPIRED_MAX: usize = 100;
/// Maximum number of views per read, about 14 hours on FoundationDB. The limit is needed because
/// the final part of a read must fit into one view, and compaction must not wait forever.
const VIEWS_MAX: usize = 10_000;
/// How long a read keeps retrying an unavailable store.
const OUTAGE_MAX: Duration = Duration::from_secs(600);
/// Delay between retries while the store is unavailable.
const OUTAGE_PAUSE: Duration = Duration::from_millis(500);

/// Returns how long a deletion batch that began before a hold may take to commit.
fn settle_time() -> Duration {
    // A test on several threads cannot pause its clock, and must keep up with a writer that compacts
    // without a pause. The simulations run on one thread, and get the shipped value.
    if cfg!(test) && Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread {
        return Duration::from_millis(20);
    }
    Duration::from_secs(1)
}

/// A sequence of views with no history lost between them.
///
/// A compaction between two views could remove records that the read needs, including key
/// deletions. Compaction is therefore [on hold](retention::hold) from the second view on.
pub struct Views<'a> {
    store: &'a Store,
    layout: &'a Layout,
    /// The current view.
    pub view: View,
    /// The keyspace state in the current view.
    pub state: State,
    /// How far compaction has got in the current view: the first change whose predecessor may
    /// still have to be deleted.
    pub next: Revision,
    /// How many times the read has started.
    attempts: usize,
    /// How many views have been opened. From the second one on, this read has a hold.
    views: usize,
    /// When the current outage began. Reset when a view lasts until it expires.
    outage: Option<Instant>,
    /// Identifies this read among the holders of compaction holds.
    holder: u64,
}

impl<'a> Views<'a> {
    /// Starts the sequence with `view`.
    pub async fn begin(store: &'a Store, layout: &'a Layout, view: View) -> Result<Self> {
        let (view, state, next) = read_progress(store, layout, view).await?;
        Ok(Self {
            store,
            layout,
            view,
            state,
            next,
            attempts: 1,
            views: 1,
            outage: None,
            holder: crate::runtime::random::random(),
        })
    }

    /// Puts compaction on hold at once if the store's views expire, for a read that cannot restart.
    pub(crate) async fn hold(&mut self) -> Result<()> {
        // A view of a local disk does not expire with age and keeps its data, so it needs no hold.
        if self.store.is_on_disk() {
            self.view.outlast_hung_reads();
            return Ok(());
        }

        // Renewing the view, as if it had expired, is what stores the hold.
        let expired = || Error::Store(StoreError::ViewExpired);
        self.renew(expired()).await?;

        // A compaction that has not finished deleting notices the hold only at its next batch, so
        // one more batch may commit. Wait until two views in a row show the same progress.
        while self.next < Revision::first_of(self.state.compacted.max(0)) {
            tokio::time::sleep(settle_time()).await;
            if self.renew(expired()).await? {
                break;
            }
        }
        Ok(())
    }

    /// Keeps an existing hold from expiring while the caller does not read.
    pub(crate) async fn keep_hold(&self) -> ! {
        loop {
            tokio::time::sleep(retention::HOLD_RENEWAL_INTERVAL).await;
            if self.has_hold() {
                // A failure is ignored here, because the next view checks for a compaction.
                let _ = retention::hold(self.store, self.layout, self.holder).await;
            }
        }
    }

    /// Opens a new view after a read failed because the view expired or the store was unavailable.
    /// Returns `false` if a compaction got ahead, in which case the caller must restart its read.
    ///
    /// # Errors
    ///
    /// Returns any other `error` unchanged, and fails if the store was restored to an older state.
    pub async fn renew(&mut self, error: Error) -> Result<bool> {
        match error {
            Error::Store(StoreError::ViewExpired) => self.outage = None,
            error => self.back_off(error).await?,
        }

        if self.views == VIEWS_MAX {
            return Err(StoreError::ViewExpired.into());
        }
        self.views += 1;
        let (view, state, next) = loop {
            match self.open().await {
                Ok(opened) => break opened,
                Err(error) => self.back_off(error).await?,
            }
        };
        if state.lacks(&self.state) {
            return Err(Error::InstanceRestored);
        }
        self.view = view;
        self.state = state;

        if next == self.next {
            return Ok(true);
        }

        // A compaction has deleted history since the last view, so the read must start again.
        if self.attempts == ATTEMPTS_MAX {
            let message = "compaction repeatedly deleted history while it was being read";
            return Err(StoreError::Unavailable(message.into()).into());
        }
        self.next = next;
        self.attempts += 1;
        Ok(false)
    }

    /// Returns whether this read has asked for a hold, which it does with every view but the first.
    fn has_hold(&self) -> bool {
        self.views > 1
    }

    /// Puts compaction on hold and returns a new view with its state and compaction progress.
    async fn open(&self) -> Result<(View, State, Revision)> {
        retention::hold(self.store, self.layout, self.holder).await?;
        let view = self.store.view(Consistency::Linearizable).await?;
        read_progress(self.store, self.layout, view).await
    }

    /// Backs off if the store is unavailable. A Raft member returns the error instead, because it
    /// may have lost quorum permanently.
    async fn back_off(&mut self, error: Error) -> Result<()> {
        let is_outage = matches!(error, Error::Store(StoreError::Unavailable(_)));
        let since = *self.outage.get_or_insert_with(Instant::now);
        if !is_outage || self.store.member().is_some() || since.elapsed() >= OUTAGE_MAX {
            return Err(error);
        }
        tokio::time::sleep(OUTAGE_PAUSE).await;
        Ok(())
    }

    /// Releases the compaction hold.
    pub async fn end(self) {
        if self.has_hold()
            && let Err(error) = retention::release(self.store, self.layout, self.holder).await
        {
            tracing::debug!(%error, "failed to release the compaction hold; compaction resumes when it expires");
        }
    }
}

/// Reads the keyspace state and compaction progress from `view`, or from a new view if it has
/// expired.
async fn read_progress(
    store: &Store,
    layout: &Layout,
    mut view: View,
) -> Result<(View, State, Revision)> {
    for _ in 0..EXPIRED_MAX {
        let result = tokio::try_join!(lookup::state(&view, layout), retention::next(&view, layout));
        match result {
            Err(Error::Store(StoreError::ViewExpired)) => {
                view = store.view(Consistency::Linearizable).await?;
            }
            result => {
                let (state, next) = result?;
                return Ok((view, state, next));
            }
        }
    }
    Err(StoreError::ViewExpired.into())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::memory::Memory;
    use crate::store::{Batch, BatchId, Op};
    use bytes::Bytes;

    async fn write(store: &Store, layout: &Layout, writer: u64, sequence: u64) {
        let state = State::new(BatchId { writer, sequence });
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: None,
            ops: vec![Op::Set(layout.state(), state.encode())],
        };
        store.apply(batch).await.unwrap();
    }

    /// The limit is a duration, not a retry count, because stores differ in how quickly they report
    /// an outage.
    #[tokio::test(start_paused = true)]
    async fn read_retries_unavailable_store_until_timeout() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(Bytes::from_static(b"i"));
        write(&store, &layout, 1, 1).await;
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let mut views = Views::begin(&store, &layout, view).await.unwrap();
        let outage = Error::Store(StoreError::Unavailable("injected".into()));
        for _ in 0..2 {
            let begin = Instant::now();
            while views.renew(outage.clone()).await == Ok(true) {}
            assert!(begin.elapsed() >= OUTAGE_MAX);
            // A view that lasted until it expired resets the outage timer.
            assert_eq!(views.renew(StoreError::ViewExpired.into()).await, Ok(true));
        }
    }

    /// Otherwise a snapshot file would mix data from before and after the restore.
    #[tokio::test]
    async fn read_fails_after_store_is_restored() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(Bytes::from_static(b"i"));
        for (writer, sequence) in [(1, 1), (2, 2)] {
            write(&store, &layout, 1, 2).await;
            let view = store.view(Consistency::Linearizable).await.unwrap();
            let mut views = Views::begin(&store, &layout, view).await.unwrap();
            assert_eq!(views.renew(StoreError::ViewExpired.into()).await, Ok(true));
            write(&store, &layout, writer, sequence).await;
            let renewed = views.renew(StoreError::ViewExpired.into()).await;
            assert_eq!(renewed, Err(Error::InstanceRestored));
        }
    }
}
