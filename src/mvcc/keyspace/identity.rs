//! An instance's format version, cluster ID and member IDs. The IDs come from Raft, or are
//! generated on first use.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::{DENSE_FORMAT, FORMAT, Layout, PACKED_FORMAT, State};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::read;
use crate::mvcc::snapshot::settle;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store, StoreError, View};
use bytes::Bytes;

/// Attempts to create a record.
const MAX_ATTEMPTS: u32 = 10;
/// The metadata record that holds the format version.
const META_FORMAT: &str = "format";
/// The metadata record behind [`dense_until`].
const META_DENSE_UNTIL: &str = "dense index";
/// The metadata record that names the cluster a keyspace is being copied from. It exists until the
/// keyspace is first opened.
pub const META_SOURCE: &str = "source";
/// A metadata record that exists while etcd's hash of a restored keyspace includes a record that
/// belongs to no key.
pub const META_BUMPED: &str = "bumped";
/// The format version while a restore is in progress. Builds that do not know it reject it as a
/// newer format.
const UNFINISHED: u32 = u32::MAX;
/// The format version of a restored keyspace that is complete except for the records added on first
/// open. Also looks like a newer format to older builds.
const RESTORED: u32 = u32::MAX - 1;
/// Maximum length of a member name.
const NAME_BYTES_MAX: usize = 255;

/// The IDs of an instance and of this server.
pub struct Identity {
    /// The ID of the instance, or of the Raft cluster that hosts it.
    pub cluster_id: u64,
    /// The ID of this server.
    pub member_id: u64,
}

/// Returns the identity of the server `name`, creating any missing records and upgrading the format
/// if necessary.
pub async fn establish(store: &Store, layout: &Layout, name: &str) -> Result<Identity> {
    if !(1..=NAME_BYTES_MAX).contains(&name.len()) {
        let length = name.len();
        let message = format!(
            "the member name (--name) must be 1 to {NAME_BYTES_MAX} bytes long, but is \
                 {length}"
        );
        return Err(StoreError::Fatal(message.into()).into());
    }
    let first = || {
        let mut records = first_records(store, layout);
        records.push(Op::Set(
            layout.state(),
            State::new(BatchId::NOBODY).encode(),
        ));
        records.push(compaction::none(layout));
        records
    };
    let key = layout.meta(META_FORMAT);
    let (mut view, record) = made_once(store, &key, first).await?;
    let mut found = number(record)?;
    for _ in 0..MAX_ATTEMPTS {
        match found {
            RESTORED => settle(store, layout).await?,
            older if older < newest(store) => upgrade(store, layout, &view, older).await?,
            _ => break,
        }
        let (newer, record) = made_once(store, &key, first).await?;
        (view, found) = (newer, number(record)?);
    }
    if found == UNFINISHED {
        let message = "a restore into this keyspace is in progress or was interrupted; wait for it to \
             finish or run it again";
        return Err(StoreError::Unreadable(message.into()).into());
    }
    let supported = newest(store);
    if found > supported {
        return Err(Error::NewerFormat { found, supported });
    }
    if let Some(member) = store.member() {
        return Ok(Identity {
            cluster_id: member.cluster_id(),
            member_id: member.id(),
        });
    }
    let cluster_id = view.get(&layout.meta("cluster")).await?.unwrap_or_default();
    let member_key = layout.member(name);
    let first_record = || vec![Op::Set(member_key.clone(), random_id())];
    let (_, member_id) = made_once(store, &member_key, first_record).await?;
    Ok(Identity {
        cluster_id: fixed(cluster_id, "cluster id").map(u64::from_be_bytes)?,
        member_id: fixed(member_id, "member id").map(u64::from_be_bytes)?,
    })
}

/// Returns the revision up to which every version may have an index record, as in [`DENSE_FORMAT`].
/// Returns 0 for a keyspace created in a later format.
pub async fn dense_until(view: &View, layout: &Layout) -> Result<i64> {
    match view.get(&layout.meta(META_DENSE_UNTIL)).await? {
        None => Ok(0),
        Some(record) => fixed(record, META_DENSE_UNTIL).map(i64::from_be_bytes),
    }
}

/// Returns the format in which new data is written to `store`.
fn newest(store: &Store) -> u32 {
    match store.packs() {
        true => PACKED_FORMAT,
        false => FORMAT,
    }
}

/// Marks a keyspace as having the newest format, because older builds would not find the versions
/// written from now on.
async fn upgrade(store: &Store, layout: &Layout, view: &View, older: u32) -> Result<()> {
    let mut ops = vec![format(layout, newest(store))];
    if older == DENSE_FORMAT {
        let revision = read::state(view, layout).await?.revision;
        let until = Bytes::copy_from_slice(&revision.to_be_bytes());
        ops.push(Op::Set(layout.meta(META_DENSE_UNTIL), until));
    }
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: Some(of_format(layout, older)),
        ops,
    };
    match store.apply(batch).await {
        // The caller reads the format again.
        Ok(()) | Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Returns the ops that create a keyspace's format and cluster ID records.
pub fn first_records(store: &Store, layout: &Layout) -> Vec<Op> {
    vec![
        format(layout, newest(store)),
        Op::Set(layout.meta("cluster"), random_id()),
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

fn format(layout: &Layout, number: u32) -> Op {
    let record = Bytes::copy_from_slice(&number.to_be_bytes());
    Op::Set(layout.meta(META_FORMAT), record)
}

/// Returns whether the keyspace was restored and has not been opened since.
pub async fn is_unsettled(view: &View, layout: &Layout) -> Result<bool> {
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

fn of_format(layout: &Layout, number: u32) -> Guard {
    Guard {
        key: layout.meta(META_FORMAT),
        expected: Some(Bytes::copy_from_slice(&number.to_be_bytes())),
    }
}

fn number(format: Bytes) -> Result<u32> {
    fixed(format, META_FORMAT).map(u32::from_be_bytes)
}

fn random_id() -> Bytes {
    Bytes::copy_from_slice(&rand::random::<u64>().to_be_bytes())
}

/// Returns the record at `key` and a view that contains it, applying the ops from `make` if it is
/// missing. If several servers race, one wins and all read its record.
pub async fn made_once(
    store: &Store,
    key: &Bytes,
    make: impl Fn() -> Vec<Op>,
) -> Result<(View, Bytes)> {
    for _ in 0..MAX_ATTEMPTS {
        let view = store.view(Consistency::Linearizable).await?;
        if let Some(record) = view.get(key).await? {
            return Ok((view, record));
        }
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: Some(Guard {
                key: key.clone(),
                expected: None,
            }),
            ops: make(),
        };
        match store.apply(batch).await {
            // The next iteration reads the record of whichever server won.
            Ok(()) | Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Error::Store(StoreError::Unavailable(
        "could not write the instance's initial records".into(),
    )))
}

fn fixed<const N: usize>(record: Bytes, name: &'static str) -> Result<[u8; N]> {
    record
        .as_ref()
        .try_into()
        .map_err(|_| Error::CorruptRecord {
            subspace: 'm',
            detail: name,
        })
}
