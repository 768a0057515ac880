//! Initializes a restored keyspace when it is first opened.
//!
//! Restoring is deterministic, so Raft members that each restore the same file start with the same
//! state. Anything that depends on time or randomness is added at the first open, as ordinary store
//! writes: lease TTLs start counting down, a token secret is generated, and a bump reads the clock.
//!
//! The state record guards these writes and those of a [`Mirror`](super::Mirror), so neither can
//! write without having seen the other's last write.

use crate::error::Result;
use crate::mvcc::auth::new_secret;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::bump::{log_clock_warning, revision_at_least};
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::keyspace::{
    Layout, LeaseRecord, State, clock, identity, lookup, retention, successor,
};
use crate::mvcc::lease;
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store,
};

/// The leases given a deadline per batch.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Initializes a restored keyspace. Several servers may do so concurrently: the first to finish
/// wins, and the others write nothing more.
///
/// # Errors
///
/// Fails if the store cannot be read or written, or a record is corrupt.
pub async fn initialize_restored(store: &Store, layout: &Layout) -> Result<()> {
    let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
    if !identity::awaits_first_open(&view, layout).await? {
        return Ok(());
    }

    let is_standby = StandbyRecord::load(&view, layout).await?.is_some();
    let bump = view.get(&layout.meta(identity::META_PENDING_BUMP)).await?;

    // Claim the keyspace by resetting the batch ID in its state record. A mirror that is still
    // running expects its own ID there, so its next commit fails. All servers compute the same
    // claimed state, so they do not lock each other out.
    let claimed = State {
        batch: State::initial().batch,
        ..state
    };
    if state != claimed {
        let claim = vec![Op::Set(layout.state(), claimed.encode())];
        if !try_write(store, layout, &state, claim).await? {
            return Ok(());
        }
    }

    let mut initialized = claimed;
    initialized.batch.sequence += 1;

    let sequence = initialized.batch.sequence;
    let start = writer_record::start_clock(store, layout, sequence, clock::now_ms());
    let now_ms = start.await?;
    // The leases of a standby start at its promotion.
    if !is_standby && !start_leases(store, layout, &claimed, now_ms).await? {
        return Ok(());
    }

    if let Some(record) = bump {
        // The restore has already added the bump. Subtract it to get the snapshot's own revision,
        // and bump that again, this time with the clock.
        let added = i64::from_be_bytes(identity::fixed(record, "bump")?);
        let revision = revision_at_least(state.revision - added, added, clock::now_ms());
        log_clock_warning(revision);
        initialized.revision = revision;
        initialized.compacted = revision;
    }

    let mut final_ops = identity::first_records(layout, &initialized);
    final_ops.push(retention::initial_progress(layout));
    // Tokens issued by the source cluster must not be valid here.
    final_ops.push(Op::Set(layout.secret(), new_secret()));
    final_ops.push(Op::Clear(layout.meta(identity::META_SOURCE)));
    final_ops.push(Op::Clear(layout.meta(identity::META_BUMPED)));
    final_ops.push(Op::Clear(layout.meta(identity::META_PENDING_BUMP)));
    try_write(store, layout, &claimed, final_ops)
        .await
        .map(drop)
}

/// Gives each lease its deadline. Returns `false` if the state record no longer equals `state`.
async fn start_leases(store: &Store, layout: &Layout, state: &State, now_ms: i64) -> Result<bool> {
    let (mut from, end) = layout.subspace(b'l');
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        let mut ops = Vec::new();
        for (key, record) in &page.items {
            let stored = LeaseRecord::decode(record.clone())?;
            let id = layout.lease_id(key)?;
            if let Some((lease, due)) = lease::dated(id, stored, now_ms) {
                ops.push(Op::Set(key.clone(), lease.encode()));
                ops.push(Op::Set(layout.due(due), Default::default()));
            }
        }

        if !ops.is_empty() && !try_write(store, layout, state, ops).await? {
            return Ok(false);
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(true),
        }
    }
}

/// Applies `ops` if the state record equals `state`. Returns `false` on a conflict or an unknown
/// outcome.
async fn try_write(store: &Store, layout: &Layout, state: &State, ops: Vec<Op>) -> Result<bool> {
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: Some(Guard {
            key: layout.state(),
            expected: Some(state.encode()),
        }),
        ops,
    };
    match store.apply(batch).await {
        Ok(()) => Ok(true),
        // The caller checks the state again.
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(false),
        Err(error) => Err(error.into()),
    }
}
