//! Reads the blobs of a large range response from the local disk while the response is sent, so
//! that the response is never in memory as a whole.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Layout, Value, lookup};
use crate::store::{Consistency, Store, View};
use bytes::Bytes;
use futures_util::FutureExt;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

/// A response with more bytes of unread blobs than this is worth deferring. A smaller one is read at
/// once, which also caches its blobs. The limit is small in unit tests so that they reach it.
const DEFERRED_BYTES_MIN: u64 = if cfg!(test) { 8 << 10 } else { 16 << 20 };
/// How long a response keeps its view, which stops the store from freeing disk space. Afterwards,
/// the response fails if a compaction deletes a value that it has not sent yet.
const VIEW_AGE_MAX: Duration = Duration::from_secs(60);

/// Returns whether the blobs of `items` should be read while the response is sent.
pub fn is_worthwhile(items: &[Item]) -> bool {
    let values = items.iter().map(|(_, current)| &current.value);
    let unread = values.filter(|value| value.bytes().is_none());
    unread.map(Value::len_bytes).sum::<u64>() > DEFERRED_BYTES_MIN
}

/// The source of the blobs of one response.
#[derive(Clone)]
pub struct DeferredBlobs {
    store: Store,
    layout: Layout,
    /// A view that has all the blobs, until it is [`VIEW_AGE_MAX`] old.
    view: Arc<Mutex<Option<View>>>,
}

impl DeferredBlobs {
    /// Creates a source that reads from `view`. The store must be on a local disk, whose reads
    /// never suspend.
    pub fn new(store: Store, layout: Layout, view: View) -> Self {
        let view = Arc::new(Mutex::new(Some(view)));
        let held = Arc::downgrade(&view);
        tokio::spawn(async move {
            tokio::time::sleep(VIEW_AGE_MAX).await;
            if let Some(view) = held.upgrade() {
                *view.lock() = None;
            }
        });
        Self {
            store,
            layout,
            view,
        }
    }

    /// Returns the bytes of a value.
    pub fn read(&self, value: &Value) -> Result<Bytes> {
        let held = self.view.lock().clone();
        let read = async {
            if let Some(view) = held {
                return lookup::value(&view, &self.layout, value).await;
            }
            let view = self.store.view(Consistency::Serializable).await?;
            match lookup::value(&view, &self.layout, value).await {
                Err(Error::CorruptRecord { .. }) => Err(Error::Compacted),
                read => read,
            }
        };
        read.now_or_never().unwrap_or(Err(Error::Stopped))
    }
}
