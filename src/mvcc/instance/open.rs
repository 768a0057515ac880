//! Prepares a keyspace when a server opens it: writes its first records, checks its format and
//! determines its cluster and member IDs. The IDs come from Raft, or are generated on first use.

use crate::error::{Error, Result};
use crate::mvcc::Resources;
use crate::mvcc::keyspace::identity::{
    MAX_ATTEMPTS, META_FORMAT, RESTORED, UNFINISHED, first_records, fixed, get_or_create, number,
    random_id,
};
use crate::mvcc::keyspace::{Layout, State, check_format, retention};
use crate::mvcc::snapshot::initialize_restored;
use crate::mvcc::tenant::catalog;
use crate::store::{Consistency, Op, Store, StoreError, View};
use bytes::Bytes;
use futures_util::future::BoxFuture;

/// Maximum length of a member name.
const NAME_BYTES_MAX: usize = 255;
/// Attempts to open an instance that is being deleted concurrently.
const OPEN_ATTEMPTS: u32 = 10;

/// The IDs of an instance and of this server.
pub struct Identity {
    /// The ID of the instance, or of the Raft cluster that hosts it.
    pub cluster_id: u64,
    /// The ID of this server.
    pub member_id: u64,
}

/// An instance whose name has been looked up, with the records that an open needs first.
pub(crate) struct Found {
    pub(super) layout: Layout,
    format: Option<Bytes>,
    cluster_id: Option<Bytes>,
}

impl Found {
    pub(crate) async fn in_view(view: &View, layout: &Layout) -> Result<Self> {
        let keys = [layout.meta(META_FORMAT), layout.meta("cluster")];
        let mut records = view.get_many(&keys).await?.into_iter();
        Ok(Self {
            layout: layout.clone(),
            format: records.next().flatten(),
            cluster_id: records.next().flatten(),
        })
    }

    /// Looks up the instance `name`. Fails for a missing one unless `may_create`.
    pub(super) async fn by_name(store: &Store, name: &str, may_create: bool) -> Result<Self> {
        let layout = if may_create {
            Layout::new(store.instance_prefix(name).await?)
        } else {
            catalog::layout(store, name).await?
        };
        Self::read(store, &layout).await
    }

    async fn read(store: &Store, layout: &Layout) -> Result<Self> {
        Self::in_view(&store.view(Consistency::Linearizable).await?, layout).await
    }

    fn format(&self) -> Result<u32> {
        number(self.format.clone().ok_or(Error::InstanceDeleted)?)
    }
}

/// Runs `open` again if its instance is deleted meanwhile, because another may now have the name.
pub(crate) async fn repeat_if_deleted<'a, T>(
    open: impl Fn() -> BoxFuture<'a, Result<T>>,
) -> Result<T> {
    for _ in 0..OPEN_ATTEMPTS {
        match open().await {
            Err(Error::InstanceDeleted) => {}
            opened => return opened,
        }
    }
    Err(Error::InstanceDeleted)
}

/// Returns the identity of the server `member_name` in an instance. Creates the first
/// records of both, if necessary.
pub(super) async fn establish(
    store: &Store,
    mut found: Found,
    member_name: &str,
    resources: &Resources,
) -> Result<Identity> {
    if !(1..=NAME_BYTES_MAX).contains(&member_name.len()) {
        let length = member_name.len();
        let message = format!(
            "the member name (--name) must be 1 to {NAME_BYTES_MAX} bytes long, but is \
                 {length}"
        );
        return Err(StoreError::Fatal(message.into()).into());
    }

    let layout = &found.layout.clone();
    if found.format.is_none() {
        create(store, layout).await?;
        found = Found::read(store, layout).await?;
    }

    // Another server may be doing the same, so the format is read again to see whether it is done.
    for _ in 0..MAX_ATTEMPTS {
        if found.format()? != RESTORED {
            break;
        }
        initialize_restored(store, layout).await?;
        found = Found::read(store, layout).await?;
    }

    if found.format()? == UNFINISHED {
        let message = "a restore into this keyspace is in progress or was interrupted; wait for it to \
             finish or run it again";
        return Err(StoreError::Unreadable(message.into()).into());
    }
    check_format(found.format()?)?;

    if let Some(raft) = store.member() {
        return Ok(Identity {
            cluster_id: raft.cluster_id(),
            member_id: raft.id(),
        });
    }
    let cluster_id = found.cluster_id.unwrap_or_default();
    Ok(Identity {
        cluster_id: fixed(cluster_id, "cluster id").map(u64::from_be_bytes)?,
        member_id: match &resources.host {
            Some(host) => host.member_id,
            None => get_or_create_member_id(store, layout, member_name).await?,
        },
    })
}

/// Returns the stored ID of the server `member`, which is generated on first use.
async fn get_or_create_member_id(store: &Store, layout: &Layout, member: &str) -> Result<u64> {
    let key = layout.member(member);
    let first_record = || vec![Op::Set(key.clone(), random_id())];
    let (_, id) = get_or_create(store, &key, first_record).await?;
    fixed(id, "member id").map(u64::from_be_bytes)
}

/// Writes the first records of an instance, unless it has any.
pub(crate) async fn create(store: &Store, layout: &Layout) -> Result<()> {
    let key = layout.meta(META_FORMAT);
    let initial_records = || {
        let mut records = first_records(layout, &State::initial());
        records.push(retention::initial_progress(layout));
        records
    };
    get_or_create(store, &key, initial_records).await.map(drop)
}

/// Returns whether the instance `name` has all its records, so that an open would not create them.
pub(crate) async fn is_stored(store: &Store, name: &str) -> Result<bool> {
    let Some(prefix) = store.find_instance(name).await? else {
        return Ok(false);
    };

    let key = Layout::new(prefix).meta(META_FORMAT);
    let (_, record) = store.view_and_get(&key, Consistency::Linearizable).await?;
    let stored_format = record.map(number).transpose()?;
    Ok(stored_format.is_some_and(|stored| stored != UNFINISHED))
}
