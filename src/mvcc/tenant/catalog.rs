//! The instances of a store: which there are, and what each is allowed.

use super::limits::Overrides;
use super::usage;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::Layout;
use crate::mvcc::read;
use crate::store::{Consistency, Store};
use futures_util::future::try_join_all;

/// So many are looked at together.
const TOGETHER: usize = 64;

/// One of them, as the store has it.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Its name.
    pub name: String,
    /// What is said of it alone.
    pub overrides: Overrides,
    /// Its newest revision; `None`: nobody has opened it yet.
    pub revision: Option<i64>,
    /// The bytes it takes, where the store can tell; else those it took when a server last closed it.
    pub size_bytes: Option<u64>,
    /// Whether it is what the store has told now.
    pub is_size_told: bool,
}

/// All of them, by name.
pub async fn list(store: &Store) -> Result<Vec<Entry>> {
    let mut found = store.instances().await?;
    found.sort_unstable();
    let mut entries = Vec::with_capacity(found.len());
    for some in found.chunks(TOGETHER) {
        let some = some
            .iter()
            .map(|(name, prefix)| entry(store, name, Layout::new(prefix.clone())));
        entries.extend(try_join_all(some).await?);
    }
    Ok(entries)
}

/// The one of a name.
pub async fn find(store: &Store, name: &str) -> Result<Entry> {
    entry(store, name, layout(store, name).await?).await
}

/// Makes one, of which this is said.
pub async fn create(store: &Store, name: &str, said: Overrides) -> Result<Entry> {
    match layout(store, name).await {
        Err(Error::InstanceNotFound) => {}
        Ok(_) => return Err(Error::InstanceExists),
        Err(error) => return Err(error),
    }
    let layout = Layout::new(store.instance_prefix(name).await?);
    if said != Overrides::default() {
        said.save(store, &layout).await?;
    }
    entry(store, name, layout).await
}

/// Deletes one; its keys are left to [`Store::sweep`].
pub async fn delete(store: &Store, name: &str) -> Result<()> {
    match store.remove_instance(name).await? {
        true => Ok(()),
        false => Err(Error::InstanceNotFound),
    }
}

/// Changes what is said of one.
pub async fn allow(
    store: &Store,
    name: &str,
    change: impl FnOnce(Overrides) -> Overrides,
) -> Result<Entry> {
    let layout = layout(store, name).await?;
    let view = store.view(Consistency::Linearizable).await?;
    let before = Overrides::load(&view, &layout).await?;
    let said = change(before);
    if said != before {
        said.save(store, &layout).await?;
    }
    entry(store, name, layout).await
}

async fn layout(store: &Store, name: &str) -> Result<Layout> {
    let prefix = store.find_instance(name).await?;
    Ok(Layout::new(prefix.ok_or(Error::InstanceNotFound)?))
}

async fn entry(store: &Store, name: &str, layout: Layout) -> Result<Entry> {
    let view = store.view(Consistency::Linearizable).await?;
    let estimated = store.estimated_size(layout.prefix()).await?;
    let is_opened = view.get(&layout.state()).await?.is_some();
    let revision = match is_opened {
        true => Some(read::state(&view, &layout).await?.revision),
        false => None,
    };
    Ok(Entry {
        name: name.to_owned(),
        overrides: Overrides::load(&view, &layout).await?,
        revision,
        is_size_told: estimated.is_some(),
        size_bytes: match estimated {
            Some(bytes) => Some(bytes),
            None => usage::recorded(&view, &layout).await?,
        },
    })
}
