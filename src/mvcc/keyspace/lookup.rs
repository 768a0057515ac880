//! Point reads of the records of a keyspace through a view.

use super::{Current, Layout, State, Value, blob, compression};
use crate::error::{Error, Result};
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;

/// A live key and its version.
pub type Item = (Bytes, Current);

/// Returns the keyspace state in `view`.
pub async fn state(view: &View, layout: &Layout) -> Result<State> {
    decode_state(view.get(&layout.state()).await?)
}

/// Decodes the state record. A missing record means that the instance was deleted.
pub fn decode_state(record: Option<Bytes>) -> Result<State> {
    State::decode(record.ok_or(Error::InstanceDeleted)?)
}

/// Opens a view and returns it with its keyspace state. If the node that holds the data lags behind
/// the view, waits for it.
pub async fn open_view(
    store: &Store,
    layout: &Layout,
    consistency: Consistency,
) -> Result<(View, State)> {
    let key = layout.state();
    let view = store.view(consistency).await?;
    let (view, record) = match view.get(&key).await {
        Err(StoreError::ViewExpired) => store.view_and_get(&key, consistency).await?,
        record => (view, record?),
    };
    Ok((view, decode_state(record)?))
}

/// Returns the live version of a key.
pub async fn current(view: &View, layout: &Layout, key: &[u8]) -> Result<Option<Current>> {
    let record = view.get(&layout.current(key)).await?;
    record.map(Current::decode).transpose()
}

/// Returns the live versions of keys, with their short blobs loaded.
pub async fn currents(
    view: &View,
    layout: &Layout,
    keys: &[Bytes],
) -> Result<Vec<Option<Current>>> {
    let keys = Vec::from_iter(keys.iter().map(|key| layout.current(key)));
    let mut versions = Vec::with_capacity(keys.len());
    for record in view.get_many(&keys).await? {
        versions.push(record.map(Current::decode).transpose()?);
    }

    let values = versions
        .iter_mut()
        .flatten()
        .map(|current| &mut current.value);
    let loading = blob::load(view, layout, values);
    loading.await?;
    Ok(versions)
}

/// Returns the bytes of a value, reading its blob if it is not inline.
pub async fn value(view: &View, layout: &Layout, value: &Value) -> Result<Bytes> {
    match value {
        Value::Inline(bytes) => Ok(bytes.clone()),
        Value::Fresh(fresh) => {
            let (blob, stored) = &**fresh;
            compression::expand(stored.clone(), blob.len_bytes as usize)
        }
        Value::Blob(blob) => blob::read(view, layout, blob).await,
    }
}

pub(crate) fn missing_change() -> Error {
    Error::CorruptRecord {
        subspace: 'h',
        detail: "the index refers to a missing change record",
    }
}

/// Rejects compacted and future revisions.
pub fn check_revision(revision: i64, state: &State) -> Result<()> {
    if revision > state.revision {
        return Err(Error::FutureRevision);
    }
    if revision > 0 && revision < state.compacted {
        return Err(Error::Compacted);
    }
    Ok(())
}
