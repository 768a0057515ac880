//! Records how far compaction has deleted the history, and lets long reads pause that deletion.
//!
//! A compaction first commits the compacted revision, and deletes the older history later, in
//! batches. Each batch updates the [`Progress`] record.
//!
//! A reader that needs the history for longer than one view lasts writes a *hold* record, and
//! renews it until it is done. Deletion pauses while any hold is active. A hold that is not renewed
//! expires, so a reader that crashes cannot stop compaction for good.

use super::clock::now_ms;
use super::{Layout, Revision};
use crate::error::{Error, Result};
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store, StoreError,
    View,
};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// The metadata record with the deletion progress.
pub(crate) const META_PROGRESS: &str = "compaction progress";

/// The metadata record with the target revision of the last deletion batch.
pub(crate) const META_TARGET: &str = "compaction target";

/// The prefix of hold records. Each has the time of the hold's last renewal, in Unix milliseconds.
const META_HELD: &str = "compaction held/";

/// The changes examined for one deletion batch.
pub(crate) const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// How long deletion waits after it sees a new or renewed [hold].
const HOLD_DURATION: Duration = Duration::from_secs(15);

/// How often a holder renews its [hold].
pub(crate) const HOLD_RENEWAL_INTERVAL: Duration = Duration::from_secs(5);

/// Attempts to write a hold while deletion keeps changing the progress record.
const HOLD_ATTEMPTS: usize = 100;

/// The progress of deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Progress {
    /// Compaction is complete up to this revision.
    pub(crate) complete: i64,
    /// The next change to examine. When a compaction to revision 500 finishes, this moves back to
    /// the first change of 500. That compaction has kept the tombstones of revision 500, and the
    /// next one must find them.
    pub(crate) next: Revision,
}

impl Progress {
    /// The progress before the first compaction.
    pub(crate) const START: Self = Self {
        complete: -1,
        next: Revision { main: 0, sub: 0 },
    };

    pub(crate) async fn load(view: &View, layout: &Layout) -> Result<Option<Self>> {
        let Some(mut record) = view.get(&layout.meta(META_PROGRESS)).await? else {
            return Ok(None);
        };
        if record.len() != 20 {
            return Err(Error::CorruptRecord {
                subspace: 'm',
                detail: "the compaction progress record has an invalid length",
            });
        }
        Ok(Some(Self {
            complete: record.get_i64(),
            next: Revision {
                main: record.get_i64(),
                sub: record.get_u32(),
            },
        }))
    }

    fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(20);
        out.put_i64(self.complete);
        out.put_i64(self.next.main);
        out.put_u32(self.next.sub);
        out.freeze()
    }

    pub(crate) fn write(&self, layout: &Layout) -> Op {
        Op::Set(layout.meta(META_PROGRESS), self.encode())
    }

    /// Returns a guard that holds only while the progress record equals `stored`.
    pub(crate) fn guard(stored: Option<Self>, layout: &Layout) -> Guard {
        Guard {
            key: layout.meta(META_PROGRESS),
            expected: stored.map(|progress| progress.encode()),
        }
    }
}

/// Returns the write of the initial progress record. If the record could be absent, a deletion
/// batch would still pass its guard after the instance is removed.
pub fn initial_progress(layout: &Layout) -> Op {
    Progress::START.write(layout)
}

/// Returns the revision up to which superseded versions have been deleted.
pub async fn complete(view: &View, layout: &Layout) -> Result<i64> {
    let progress = Progress::load(view, layout).await?;
    Ok(progress.unwrap_or(Progress::START).complete)
}

/// Returns the first change whose predecessor may still have to be deleted.
pub async fn next(view: &View, layout: &Layout) -> Result<Revision> {
    let progress = Progress::load(view, layout).await?;
    Ok(progress.unwrap_or(Progress::START).next)
}

/// Returns the target revision of the last deletion batch.
pub(crate) async fn target(view: &View, layout: &Layout) -> Result<Option<i64>> {
    let record = view.get(&layout.meta(META_TARGET)).await?;
    Ok(record.and_then(|mut record| record.try_get_i64().ok()))
}

/// Returns whether deletion may have removed a change from `revision` on, or a version that such a
/// change has replaced. The target counts as well as the progress, because a batch can look ahead
/// and delete a version before it reaches the change that replaces it.
pub(crate) async fn may_have_reached(view: &View, layout: &Layout, revision: i64) -> Result<bool> {
    let (next, target) = tokio::try_join!(next(view, layout), target(view, layout))?;
    Ok(next.main >= revision || target >= Some(revision))
}

/// Pauses deletion for a while, so that the history can be read across several views. `holder` is
/// an ID chosen by the caller. Compaction requests are still accepted.
pub async fn hold(store: &Store, layout: &Layout, holder: u64) -> Result<()> {
    for _ in 0..HOLD_ATTEMPTS {
        let now = Bytes::copy_from_slice(&now_ms().to_be_bytes());
        let view = store.view(Consistency::Linearizable).await?;
        let before = match Progress::load(&view, layout).await {
            Ok(Some(before)) => before,
            Ok(None) => return Ok(()),
            Err(Error::Store(StoreError::ViewExpired)) => continue,
            Err(error) => return Err(error),
        };

        let batch = Batch {
            id: BatchId::NOBODY,
            guard: Some(Progress::guard(Some(before), layout)),
            ops: vec![Op::Set(hold_key(layout, holder), now)],
        };
        match store.apply(batch).await {
            Ok(()) => return Ok(()),
            Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }

    let message = "cannot pause compaction: its progress keeps changing";
    Err(StoreError::Unavailable(message.into()).into())
}

/// Releases a [hold].
pub async fn release(store: &Store, layout: &Layout, holder: u64) -> Result<()> {
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Clear(hold_key(layout, holder))],
    };
    Ok(store.apply(batch).await?)
}

fn hold_key(layout: &Layout, holder: u64) -> Bytes {
    layout.meta(&format!("{META_HELD}{holder:016x}"))
}

/// The hold records, as pairs of key and value, each with the time this server first saw that pair.
/// A renewal changes the value, and so counts as a new hold. The timestamps in the values are not
/// used as times, because they come from other servers' clocks.
pub(crate) type Holders = HashMap<(Bytes, Bytes), Instant>;

/// Whether holds prevent the deletion of history.
pub(crate) enum HoldStatus {
    /// At least one hold is active.
    Held,
    /// No hold is active. `clear_expired` removes the records of those that have expired.
    Released { clear_expired: Vec<Op> },
}

/// Reads the hold records into `holders`, which the caller keeps between calls, and returns whether
/// any hold is active.
pub(crate) async fn check_holds(
    view: &View,
    layout: &Layout,
    holders: &mut Holders,
) -> Result<HoldStatus> {
    let start = hold_key(layout, 0);
    let end = hold_key(layout, u64::MAX);
    let page = view.scan(&start, &end, PAGE, Direction::Forward).await?;
    let previous_holders = std::mem::take(holders);
    holders.extend(page.items.into_iter().map(|record| {
        let first_seen = previous_holders.get(&record).copied();
        (record, first_seen.unwrap_or_else(Instant::now))
    }));

    let is_held = holders
        .values()
        .any(|first_seen| first_seen.elapsed() < HOLD_DURATION);
    if is_held {
        return Ok(HoldStatus::Held);
    }

    let clears = holders.keys().map(|(key, _)| Op::Clear(key.clone()));
    Ok(HoldStatus::Released {
        clear_expired: clears.collect(),
    })
}

/// Returns whether the history from `revision` on is still complete.
pub async fn is_complete_from(view: &View, layout: &Layout, revision: i64) -> Result<bool> {
    Ok(next(view, layout).await? <= Revision::first_of(revision))
}
