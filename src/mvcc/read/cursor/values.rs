//! Reads the blobs of a cursor's items. A cursor's pages hold only their headers.

use super::{Cursor, Source, view_of};
use crate::error::{Error, Result};
use crate::mvcc::cache::Fill;
use crate::mvcc::keyspace::lookup::{self, Item};
use crate::mvcc::keyspace::{Current, Value, blob};
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;

impl Cursor<'_> {
    /// Lets a cursor over the cache read missing blobs from `store` and pass them to `fill`.
    pub fn loading_from(mut self, store: Store, fill: Fill) -> Self {
        (self.store, self.fill) = (Some(store), Some(fill));
        self
    }

    /// Returns the value bytes of an item from this cursor.
    pub async fn value(&self, item: &Current) -> Result<Bytes> {
        if let Some(bytes) = item.value.bytes() {
            return Ok(bytes.clone());
        }
        Box::pin(self.stored_value(&item.value)).await
    }

    async fn stored_value(&self, of: &Value) -> Result<Bytes> {
        let read = async { lookup::value(self.view()?, &self.layout, of).await };
        match (read.await, &self.store) {
            (Err(Error::Store(StoreError::ViewExpired)), Some(store)) => {
                let view = view_of(store, &self.layout, self.revision()).await?;
                lookup::value(&view, &self.layout, of).await
            }
            (result, _) => result,
        }
    }

    /// If the first of `items` has an unloaded short blob, loads it and the next few together.
    /// Calling this before each [`value`](Self::value) saves a round trip for nearly every item.
    pub async fn load_ahead(&self, items: &mut [Item]) -> Result<()> {
        match items.first().and_then(|(_, it)| it.value.unloaded()) {
            Some(_) => Box::pin(self.load(items)).await,
            None => Ok(()),
        }
    }

    async fn load(&self, items: &mut [Item]) -> Result<()> {
        let count = blob::loaded_at_once(items.iter().map(|(_, it)| Some(&it.value)));
        let items = &mut items[..count];
        let loaded = match (&self.source, &self.store) {
            (Source::View(view), _) => self.load_in(view, items).await,
            // Any view will do, because a blob never changes. If the view lacks a blob, `value`
            // finds out whether it was compacted.
            (Source::Cached(_) | Source::Released, Some(store)) => {
                let view = store.view(Consistency::Serializable).await?;
                self.load_in(&view, items).await
            }
            (Source::Cached(_) | Source::Released, None) => Err(StoreError::ViewExpired.into()),
        };
        match (loaded, &self.store) {
            (Err(Error::Store(StoreError::ViewExpired)), Some(store)) => {
                let view = view_of(store, &self.layout, self.revision()).await?;
                self.load_in(&view, items).await?;
            }
            (loaded, _) => loaded?,
        }
        if let Some(fill) = &self.fill {
            fill.add_blobs(items);
        }
        Ok(())
    }

    async fn load_in(&self, view: &View, items: &mut [Item]) -> Result<()> {
        let values = items.iter_mut().map(|(_, it)| &mut it.value);
        let loading = blob::load(view, &self.layout, values);
        loading.await
    }

    /// Returns a view that has all blobs of this cursor's items, if the store is on a local disk.
    pub async fn local_view(&self) -> Result<Option<View>> {
        let view = match (&self.source, &self.store) {
            (Source::View(view), _) => view.clone(),
            (_, Some(store)) if store.is_on_disk() => {
                let (view, state) =
                    lookup::open_view(store, &self.layout, Consistency::Serializable).await?;
                if self.revision() < state.compacted {
                    return Err(Error::Compacted);
                }
                view
            }
            _ => return Ok(None),
        };
        Ok(matches!(view, View::Local(_)).then_some(view))
    }
}
