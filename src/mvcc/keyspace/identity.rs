//! The metadata records that hold an instance's format version and IDs. `instance::open` creates
//! them when a server opens the keyspace.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::{FORMAT, Layout, State};
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store, StoreError, View};
use bytes::Bytes;

/// Attempts to create a record.
pub(crate) const MAX_ATTEMPTS: u32 = 10;
/// The metadata record that holds the format version.
pub(crate) const META_FORMAT: &str = "format";
/// The metadata record that names the cluster a keyspace is being copied from. It exists until the
/// keyspace is first opened.
pub const META_SOURCE: &str = "source";
/// A metadata record that exists while etcd's hash of a restored keyspace includes a record that
/// belongs to no key.
pub const META_BUMPED: &str = "bumped";
/// The metadata record with the bump of a restore, which exists until the keyspace is first opened.
pub(crate) const META_PENDING_BUMP: &str = "pending bump";
/// The metadata record at [`FLOOR_KEY`](crate::store::directory::FLOOR_KEY).
pub(crate) const META_FLOOR: &str = "floor";
/// The format version while a restore is in progress. Builds that do not know it reject it as a
/// newer format.
pub(crate) const UNFINISHED: u32 = u32::MAX;
/// The format version of a restored keyspace that is complete except for the records added on first
/// open. Also looks like a newer format to older builds.
pub(crate) const RESTORED: u32 = u32::MAX - 1;

/// Returns the ops that create a keyspace's format, cluster ID and `state` records.
pub fn first_records(layout: &Layout, state: &State) -> Vec<Op> {
    vec![
        format(layout, FORMAT),
        Op::Set(layout.meta("cluster"), random_id()),
        Op::Set(layout.state(), state.encode()),
    ]
}

/// Returns the op that marks a keyspace as restored and awaiting its first open.
pub fn restored(layout: &Layout) -> Op {
    format(layout, RESTORED)
}

/// Returns the op that marks a keyspace as incomplete.
pub fn unfinished(layout: &Layout) -> Op {
    format(layout, UNFINISHED)
}

/// Returns the op that sets the format record to `number`.
pub(crate) fn format(layout: &Layout, number: u32) -> Op {
    let record = Bytes::copy_from_slice(&number.to_be_bytes());
    Op::Set(layout.meta(META_FORMAT), record)
}

/// Returns whether the keyspace was restored and has not been opened since.
pub async fn awaits_first_open(view: &View, layout: &Layout) -> Result<bool> {
    has_format(view, layout, RESTORED).await
}

/// Returns whether a restore of the keyspace is in progress or was interrupted.
pub async fn is_unfinished(view: &View, layout: &Layout) -> Result<bool> {
    has_format(view, layout, UNFINISHED).await
}

async fn has_format(view: &View, layout: &Layout, wanted: u32) -> Result<bool> {
    let record = view.get(&layout.meta(META_FORMAT)).await?;
    Ok(record.map(number).transpose()? == Some(wanted))
}

/// Decodes the format record.
pub(crate) fn number(format: Bytes) -> Result<u32> {
    fixed(format, META_FORMAT).map(u32::from_be_bytes)
}

pub(crate) fn random_id() -> Bytes {
    Bytes::copy_from_slice(&crate::runtime::random::random::<u64>().to_be_bytes())
}

/// Returns the record at `key` and a view that contains it, applying the ops from `make` if it is
/// missing. If several servers race, one wins and all read its record.
pub async fn get_or_create(
    store: &Store,
    key: &Bytes,
    make: impl Fn() -> Vec<Op>,
) -> Result<(View, Bytes)> {
    for _ in 0..MAX_ATTEMPTS {
        let view = store.view(Consistency::Linearizable).await?;
        if let Some(record) = view.get(key).await? {
            return Ok((view, record));
        }
        // The next iteration reads the record of whichever server won.
        try_create(store, key, make()).await?;
    }
    Err(Error::Store(StoreError::Unavailable(
        "could not write the instance's initial records".into(),
    )))
}

/// Applies `ops` if the record at `key` is missing. Returns whether they are known to be applied.
pub(crate) async fn try_create(store: &Store, key: &Bytes, ops: Vec<Op>) -> Result<bool> {
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: Some(Guard {
            key: key.clone(),
            expected: None,
        }),
        ops,
    };
    match store.apply(batch).await {
        Ok(()) => Ok(true),
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Returns the revision in a [`META_FLOOR`] record, or 0 without one.
pub(crate) fn floor(record: Option<Bytes>) -> Result<i64> {
    record.map_or(Ok(0), |record| {
        fixed(record, META_FLOOR).map(i64::from_be_bytes)
    })
}

/// Returns the bytes of the metadata record `name`, which is corrupt unless it has `N` of them.
pub(crate) fn fixed<const N: usize>(record: Bytes, name: &'static str) -> Result<[u8; N]> {
    record
        .as_ref()
        .try_into()
        .map_err(|_| Error::CorruptRecord {
            subspace: 'm',
            detail: name,
        })
}
