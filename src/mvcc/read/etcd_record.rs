//! A change in the form in which etcd stores it. Snapshots and keyspace hashes consist of these.

use super::encoding::{encode_key_value, key_value_len};
use crate::error::Result;
use crate::mvcc::keyspace::{Change, Current, Layout, Value, lookup};
use crate::store::View;
use bytes::{Bytes, BytesMut};

/// etcd stores a deletion as a `KeyValue` that has only a key.
static DELETED: Current = Current {
    create_revision: 0,
    mod_revision: 0,
    sub: 0,
    version: 0,
    lease: 0,
    value: Value::Inline(Bytes::new()),
};

/// Returns the key of a change: `<main>_<sub>`, followed by `t` for a deletion.
pub(crate) fn revision_key(main: i64, sub: u32, is_deletion: bool) -> Vec<u8> {
    let mut key = Vec::with_capacity(18);
    key.extend(main.to_be_bytes());
    key.push(b'_');
    key.extend(i64::from(sub).to_be_bytes());
    if is_deletion {
        key.push(b't');
    }
    key
}

/// Returns the length of a change's record. Its value need not be in memory.
pub(crate) fn len(change: &Change) -> usize {
    key_value_len(&change.key, change.put.as_ref().unwrap_or(&DELETED))
}

/// Reads the value of a change unless it is in memory.
pub(crate) async fn load(view: &View, layout: &Layout, change: &mut Change) -> Result<()> {
    if let Some(value) = change.value_mut()
        && value.held().is_none()
    {
        // One page of the history can refer to gigabytes of blobs, so yielding only between pages
        // would keep other tasks off this thread for too long.
        tokio::task::yield_now().await;
        *value = Value::Inline(lookup::value(view, layout, value).await?);
    }
    Ok(())
}

/// Appends the record of a change that has gone through [`load`].
pub(crate) fn encode(change: &Change, out: &mut BytesMut) -> Result<()> {
    encode_key_value(&change.key, change.put.as_ref().unwrap_or(&DELETED), out)
}
