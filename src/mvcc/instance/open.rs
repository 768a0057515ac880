//! Prepares a keyspace when a server opens it: writes its first records, upgrades its format and
//! determines its cluster and member IDs. The IDs come from Raft, or are generated on first use.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::identity::{
    MAX_ATTEMPTS, META_DENSE_UNTIL, META_FORMAT, RESTORED, UNFINISHED, first_records, fixed,
    format, format_guard, get_or_create, newest_format, number, random_id, starts_compressed,
};
use crate::mvcc::keyspace::{DENSE_FORMAT, Layout, State, check_format, lookup, retention};
use crate::mvcc::snapshot::initialize_restored;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Op, Store, StoreError, View};
use bytes::Bytes;

/// Maximum length of a member name.
const NAME_BYTES_MAX: usize = 255;

/// The IDs of an instance and of this server.
pub struct Identity {
    /// The ID of the instance, or of the Raft cluster that hosts it.
    pub cluster_id: u64,
    /// The ID of this server.
    pub member_id: u64,
}

/// Returns the identity of the server `name`, creating its record and upgrading the format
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
    let (mut view, mut found) = read_format(store, layout).await?;
    for _ in 0..MAX_ATTEMPTS {
        match found {
            RESTORED => initialize_restored(store, layout).await?,
            older if older < newest_format(store) => upgrade(store, layout, &view, older).await?,
            _ => break,
        }
        (view, found) = read_format(store, layout).await?;
    }
    if found == UNFINISHED {
        let message = "a restore into this keyspace is in progress or was interrupted; wait for it to \
             finish or run it again";
        return Err(StoreError::Unreadable(message.into()).into());
    }
    check_format(found)?;
    if let Some(member) = store.member() {
        return Ok(Identity {
            cluster_id: member.cluster_id(),
            member_id: member.id(),
        });
    }
    let cluster_id = view.get(&layout.meta("cluster")).await?.unwrap_or_default();
    let member_key = layout.member(name);
    let first_record = || vec![Op::Set(member_key.clone(), random_id())];
    let (_, member_id) = get_or_create(store, &member_key, first_record).await?;
    Ok(Identity {
        cluster_id: fixed(cluster_id, "cluster id").map(u64::from_be_bytes)?,
        member_id: fixed(member_id, "member id").map(u64::from_be_bytes)?,
    })
}

/// Writes the first records of the instance `name`, unless it has any. If `compresses` is `None`, the
/// other instances of the store decide whether it has compressed values.
pub(crate) async fn create(
    store: &Store,
    name: &str,
    layout: &Layout,
    compresses: Option<bool>,
) -> Result<()> {
    let key = layout.meta(META_FORMAT);
    if store
        .view_and_get(&key, Consistency::Linearizable)
        .await?
        .1
        .is_some()
    {
        return Ok(());
    }
    let state = State::initial(match compresses {
        Some(compresses) => compresses,
        None => starts_compressed(store, name).await?,
    });
    let first = || {
        let mut records = first_records(store, layout, &state);
        records.push(retention::initial_progress(layout));
        records
    };
    get_or_create(store, &key, first).await.map(drop)
}

/// Returns a view and the format in it.
async fn read_format(store: &Store, layout: &Layout) -> Result<(View, u32)> {
    let key = layout.meta(META_FORMAT);
    let (view, record) = store.view_and_get(&key, Consistency::Linearizable).await?;
    Ok((view, number(record.ok_or(Error::InstanceDeleted)?)?))
}

/// Returns whether the instance `name` has all its records, so that an open would not make it up.
pub(crate) async fn is_stored(store: &Store, name: &str) -> Result<bool> {
    let Some(prefix) = store.find_instance(name).await? else {
        return Ok(false);
    };
    let key = Layout::new(prefix).meta(META_FORMAT);
    let (_, record) = store.view_and_get(&key, Consistency::Linearizable).await?;
    Ok(record
        .map(number)
        .transpose()?
        .is_some_and(|it| it != UNFINISHED))
}

/// Marks a keyspace from before the first release as having the format of a new one, because older
/// builds would not find the versions written from now on. Later formats are set by `write::format`.
async fn upgrade(store: &Store, layout: &Layout, view: &View, older: u32) -> Result<()> {
    let mut ops = vec![format(layout, newest_format(store))];
    if older == DENSE_FORMAT {
        let revision = lookup::state(view, layout).await?.revision;
        let until = Bytes::copy_from_slice(&revision.to_be_bytes());
        ops.push(Op::Set(layout.meta(META_DENSE_UNTIL), until));
    }
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: Some(format_guard(layout, older)),
        ops,
    };
    match store.apply(batch).await {
        // The caller reads the format again.
        Ok(()) | Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
