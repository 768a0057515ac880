//! The catalog of a store's instances and their limits.

use super::limits::Overrides;
use super::owner::{self, CaKey};
use super::suspension::Suspension;
use super::usage;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Layout, State, identity, lookup};
use crate::store::{Consistency, Store};
use futures_util::future::try_join_all;

/// The metadata record, in a server's own instance, of how its cluster selects tenants.
pub(crate) const META_TENANCY: &str = "tenancy";
/// The request header with which a client accepts the list of a member that knows no leader. A
/// backup must not send it, because it would treat a missing instance as deleted.
pub(crate) const STALE_LIST_HEADER: &str = "kvtool-accept-stale-list";
/// Number of instances that are read concurrently.
const CONCURRENT_READS: usize = 64;

/// The stored description of an instance.
#[derive(Debug, Clone)]
pub struct Entry {
    /// The instance's name.
    pub name: String,
    /// Its overrides of the default limits.
    pub overrides: Overrides,
    /// Its current revision, or `None` if it has never been opened.
    pub revision: Option<i64>,
    /// Its size: the store's estimate if available, and otherwise the size when a server last
    /// closed it.
    pub size_bytes: Option<u64>,
    /// Whether `size_bytes` is a current estimate from the store.
    pub is_size_told: bool,
}

/// An [`Entry`] with what only kvtool's own commands need.
#[derive(Debug, Clone)]
pub(crate) struct Details {
    pub(crate) entry: Entry,
    pub(crate) suspension: Option<Suspension>,
    pub(crate) owner: Vec<CaKey>,
    /// Whether a client has changed the keys or the users.
    pub(crate) is_written: bool,
    /// The names of the active alarms.
    pub(crate) alarms: Vec<String>,
    /// Changes whenever the keys or the users change, or the instance is replaced. It is empty
    /// while the instance only reserves its name for a restore or a migration, so that no backup
    /// mistakes it for the tenant.
    pub(crate) version: String,
}

/// Returns all instances, sorted by name.
///
/// # Errors
///
/// Fails if the store cannot be read.
pub async fn list(store: &Store) -> Result<Vec<Entry>> {
    let all = list_details(store).await?.into_iter();
    Ok(all.map(|details| details.entry).collect())
}

pub(crate) async fn list_details(store: &Store) -> Result<Vec<Details>> {
    let mut instances = store.instances().await?;
    instances.sort_unstable();

    let mut entries = Vec::with_capacity(instances.len());
    for chunk in instances.chunks(CONCURRENT_READS) {
        let reads = chunk
            .iter()
            .map(|(name, prefix)| details(store, name, Layout::new(prefix.clone())));
        entries.extend(try_join_all(reads).await?);
    }
    Ok(entries)
}

/// Returns the instance with the given name.
///
/// # Errors
///
/// Fails if it does not exist or the store cannot be read.
pub async fn find(store: &Store, name: &str) -> Result<Entry> {
    entry(store, name, layout(store, name).await?).await
}

/// Creates an instance with the given overrides.
///
/// # Errors
///
/// Fails if it already exists or the store cannot be written.
pub async fn create(store: &Store, name: &str, overrides: Overrides) -> Result<Entry> {
    match layout(store, name).await {
        Err(Error::InstanceNotFound) => {}
        Ok(_) => return Err(Error::InstanceExists),
        Err(error) => return Err(error),
    }

    let layout = Layout::new(store.instance_prefix(name).await?);
    if overrides != Overrides::default() {
        overrides.save(store, &layout).await?;
    }
    entry(store, name, layout).await
}

/// Deletes an instance. Its keys are removed later by [`Store::sweep`].
///
/// # Errors
///
/// Fails if it does not exist or the store cannot be written.
pub async fn delete(store: &Store, name: &str) -> Result<()> {
    if !store.remove_instance(name).await? {
        return Err(Error::InstanceNotFound);
    }
    Ok(())
}

/// Updates an instance's overrides.
///
/// # Errors
///
/// Fails if it does not exist or the store cannot be written.
pub async fn allow(
    store: &Store,
    name: &str,
    change: impl FnOnce(Overrides) -> Overrides,
) -> Result<Entry> {
    let layout = layout(store, name).await?;
    let view = store.view(Consistency::Linearizable).await?;
    let before = Overrides::load(&view, &layout).await?;

    let overrides = change(before);
    if overrides != before {
        overrides.save(store, &layout).await?;
    }
    entry(store, name, layout).await
}

/// Returns the layout of the instance `name`, or fails with [`Error::InstanceNotFound`].
pub(crate) async fn layout(store: &Store, name: &str) -> Result<Layout> {
    let prefix = store.find_instance(name).await?;
    Ok(Layout::new(prefix.ok_or(Error::InstanceNotFound)?))
}

/// Fails with [`Error::InstanceDeleted`] unless `name` still is the instance with `layout`.
pub(crate) async fn check_not_deleted(store: &Store, name: &str, layout: &Layout) -> Result<()> {
    if store.find_instance(name).await?.as_ref() != Some(layout.prefix()) {
        return Err(Error::InstanceDeleted);
    }
    Ok(())
}

async fn entry(store: &Store, name: &str, layout: Layout) -> Result<Entry> {
    Ok(details(store, name, layout).await?.entry)
}

/// Reads the description of an instance from the store, without opening it.
pub(crate) async fn details(store: &Store, name: &str, layout: Layout) -> Result<Details> {
    let view = store.view(Consistency::Linearizable).await?;
    let estimated = store.estimated_size(layout.prefix()).await?;
    let is_opened = view.get(&layout.state()).await?.is_some();
    let state = if is_opened {
        Some(lookup::state(&view, &layout).await?)
    } else {
        None
    };

    let entry = Entry {
        name: name.to_owned(),
        overrides: Overrides::load(&view, &layout).await?,
        revision: state.map(|state| state.revision),
        is_size_told: estimated.is_some(),
        size_bytes: match estimated {
            Some(bytes) => Some(bytes),
            None => usage::recorded(&view, &layout).await?,
        },
    };

    // The first open changes nothing that a client can see, so an instance that was never opened
    // gets the same version as a new one.
    let (revision, auth_revision) =
        state.map_or((1, 0), |state| (state.revision, state.auth.revision));
    let suspension = Suspension::load(&view, &layout).await?;
    let is_reserved = suspension == Some(Suspension::ByRestore)
        || (!is_opened && identity::is_unfinished(&view, &layout).await?);
    Ok(Details {
        alarms: state.iter().flat_map(alarms_of).collect(),
        entry,
        suspension,
        owner: owner::load(&view, &layout).await?,
        is_written: revision > 1 || auth_revision > 1,
        version: if is_reserved {
            String::new()
        } else {
            format!("{:x}-{revision}-{}", layout.prefix(), auth_revision.max(1))
        },
    })
}

/// Returns the names of the alarms that are active in `state`.
pub(crate) fn alarms_of(state: &State) -> Vec<String> {
    let alarms = [(state.no_space, "NOSPACE"), (state.corrupt, "CORRUPT")];
    let active = alarms.into_iter().filter(|(is_active, _)| *is_active);
    active.map(|(_, name)| name.to_owned()).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::snapshot::has_copy_or_reserve;
    use crate::store::memory::Memory;

    #[tokio::test]
    async fn instance_that_a_migration_has_reserved_has_no_version_to_back_up() {
        let store = Store::Memory(Memory::new());
        create(&store, "new", Overrides::default()).await.unwrap();
        has_copy_or_reserve(&store, "reserved").await.unwrap();

        let listed = list_details(&store).await.unwrap();
        let lack_version = Vec::from_iter(listed.iter().map(|it| it.version.is_empty()));
        assert_eq!(lack_version, [false, true]);
    }
}
