//! What a restored keyspace gets from the first who opens it.
//!
//! A restored keyspace holds nothing that differs from one restore of its file to the next, so that
//! members of a group who each restore the file begin with the same state. What depends on time or
//! chance comes with the first opening, through the store like any write: the time leases have left
//! begins to run, and tokens get a secret.
//!
//! Its state record is the guard of all that, as it is of what a [`Mirror`](super::Mirror) writes. So nobody writes
//! who has not seen what the other wrote last.

use crate::error::Result;
use crate::mvcc::auth::new_secret;
use crate::mvcc::keyspace::identity;
use crate::mvcc::keyspace::{Layout, LeaseRecord, State, successor};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::{lease, read};
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store,
};

/// Leases that one batch dates.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// In the place of the batch that wrote the state of a keyspace, once it is settled.
const SETTLED: BatchId = BatchId {
    writer: 0,
    sequence: 1,
};

/// Settles a keyspace. Several may do so at once: the first to end it has done it, and nothing is
/// written after that.
pub async fn settle(store: &Store, layout: &Layout) -> Result<()> {
    let (view, state) = read::look(store, layout, Consistency::Linearizable).await?;
    if !identity::is_unsettled(&view, layout).await? {
        return Ok(());
    }
    let begun = State {
        batch: BatchId::NOBODY,
        ..state
    };
    if state != begun {
        // A mirror wrote last. From now on its guard fails.
        let take = vec![Op::Set(layout.state(), begun.encode())];
        if !write(store, layout, &state, take).await? {
            return Ok(());
        }
    }
    let (mut from, end) = layout.subspace(b'l');
    loop {
        let view = store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        let mut dated = Vec::new();
        for (key, record) in &page.items {
            let stored = LeaseRecord::decode(record.clone())?;
            let id = layout.lease_id(key)?;
            if let Some((lease, due)) = lease::dated(id, stored) {
                dated.push(Op::Set(key.clone(), lease.encode()));
                dated.push(Op::Set(layout.due(due), Default::default()));
            }
        }
        if !dated.is_empty() && !write(store, layout, &begun, dated).await? {
            return Ok(());
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => break,
        }
    }
    let mut last = identity::first_records(store, layout);
    last.push(compaction::none(layout));
    // The tokens of those who logged in where the file was made are worth nothing here.
    last.push(Op::Set(layout.secret(), new_secret()));
    last.push(Op::Clear(layout.meta(identity::META_SOURCE)));
    last.push(Op::Clear(layout.meta(identity::META_BUMPED)));
    let settled = State {
        batch: SETTLED,
        ..state
    };
    last.push(Op::Set(layout.state(), settled.encode()));
    write(store, layout, &begun, last).await.map(drop)
}

/// Writes, unless somebody else has changed this state, or may have.
async fn write(store: &Store, layout: &Layout, state: &State, ops: Vec<Op>) -> Result<bool> {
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
        // Whoever asked looks again.
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(false),
        Err(error) => Err(error.into()),
    }
}
