//! Reads the blobs of a cursor's items.
//!
//! A *blob* is a large value that is stored apart from its key, so a page may hold only a reference
//! to it. Blobs are read from the cursor's own view if possible. That view may have expired or been
//! released, and a cursor over the cache has none, so a separate view is opened when needed.

use super::{Cursor, view_of};
use crate::error::{Error, Result};
use crate::mvcc::cache::Fill;
use crate::mvcc::keyspace::lookup::{self, Item};
use crate::mvcc::keyspace::{Current, Value, blob};
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;

impl Cursor<'_> {
    /// Lets a cursor over the cache read missing blobs from `store` and pass them to `fill`.
    pub fn loading_from(mut self, store: Store, fill: Fill) -> Self {
        self.store = Some(store);
        self.sharing_blobs(fill)
    }

    /// Takes blobs from the cache of `fill` if it has them, and passes it the others.
    pub fn sharing_blobs(mut self, fill: Fill) -> Self {
        self.blob_cache = Some(fill);
        self
    }

    /// Returns the value bytes of an item from this cursor.
    pub async fn value(&self, item: &Current) -> Result<Bytes> {
        if let Some(bytes) = item.value.expanded() {
            return bytes;
        }
        Box::pin(self.stored_value(&item.value)).await
    }

    async fn stored_value(&self, value: &Value) -> Result<Bytes> {
        let read = async { lookup::value(&self.view_of_blobs().await?, &self.layout, value).await };
        match read.await {
            Err(Error::Store(StoreError::ViewExpired)) => {
                lookup::value(&self.renew_blob_view().await?, &self.layout, value).await
            }
            result => result,
        }
    }

    /// Returns a view that has all blobs of this cursor's items, unless it has expired.
    fn blob_view(&self) -> Result<View> {
        let renewed = self.blob_view.lock().clone();
        renewed.map_or_else(|| self.view().cloned(), Ok)
    }

    /// Opens the view from which all further blobs are read.
    async fn renew_blob_view(&self) -> Result<View> {
        let store = self.store.as_ref().ok_or(StoreError::ViewExpired)?;
        let view = view_of(store, &self.layout, self.revision()).await?;
        Ok(self.blob_view.lock().insert(view).clone())
    }

    /// If the first of `items` has an unloaded short blob, loads it and the next few together.
    /// Calling this before each [`value`](Self::value) saves a round trip for nearly every item.
    pub async fn load_ahead(&self, items: &mut [Item]) -> Result<()> {
        match items.first().and_then(|(_, item)| item.value.unloaded()) {
            Some(_) => Box::pin(self.load(items)).await,
            None => Ok(()),
        }
    }

    async fn load(&self, items: &mut [Item]) -> Result<()> {
        let values = items.iter().map(|(_, item)| Some(&item.value));
        let count = blob::loaded_at_once(values, blob::LOAD_BYTES);
        let items = &mut items[..count];
        // Items from the store lack their blobs even if the cache has them, so try it first.
        if let Some(cache) = &self.blob_cache
            && !self.is_cached()
        {
            cache.take_blobs(items);
            if items
                .iter()
                .all(|(_, item)| item.value.unloaded().is_none())
            {
                return Ok(());
            }
        }

        let view = match (self.blob_view(), &self.store) {
            // Any view will do, because a blob never changes. If the view lacks a blob, `value`
            // finds out whether it was compacted.
            (Err(_), Some(store)) => store.view(Consistency::Serializable).await?,
            (view, _) => view?,
        };
        match self.load_in(&view, items).await {
            Err(Error::Store(StoreError::ViewExpired)) => {
                self.load_in(&self.renew_blob_view().await?, items).await?;
            }
            loaded => loaded?,
        }

        if let Some(fill) = self.blob_cache.as_ref().or(self.fill.as_ref()) {
            fill.add_blobs(items);
        }
        Ok(())
    }

    async fn load_in(&self, view: &View, items: &mut [Item]) -> Result<()> {
        let values = items.iter_mut().map(|(_, item)| &mut item.value);
        blob::load(view, &self.layout, values).await
    }

    /// Returns a view that has all blobs of this cursor's items.
    pub async fn view_of_blobs(&self) -> Result<View> {
        if let Ok(view) = self.blob_view() {
            return Ok(view);
        }

        // A store on a local disk normally has everything that is cached, so a serializable view is
        // enough, and also works on a Raft member without a quorum.
        if let Some(store) = self.store.as_ref().filter(|store| store.is_on_disk()) {
            let (view, state) =
                lookup::open_view(store, &self.layout, Consistency::Serializable).await?;
            if self.revision() < state.compacted {
                return Err(Error::Compacted);
            }
            if self.revision() <= state.revision {
                return Ok(self.blob_view.lock().insert(view).clone());
            }
        }
        self.renew_blob_view().await
    }
}
