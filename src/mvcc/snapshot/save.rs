//! Writes a keyspace to an etcd snapshot file.

use super::*;
use crate::bolt::Writer;
use crate::error::Result;
use crate::mvcc::keyspace::{Layout, Revision, State, changes, lookup, prefix_end, successor};
use crate::mvcc::lease;
use crate::mvcc::read::pinned::Views;
use crate::mvcc::write::apply::alarm;
use crate::pb::mvccpb::KeyValue;
use crate::store::disk::check_room;
use crate::store::{Consistency, Direction, PageLimit, Store, View};
use bytes::Bytes;
use prost::Message;
use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::{self, BufWriter, Seek, SeekFrom, Write};
use std::path::Path;

/// The size of one store read. It is small in unit tests so that views expire between pages.
const PAGE: PageLimit = PageLimit {
    items: if cfg!(test) { 10 } else { 1000 },
    bytes: 1 << 20,
};
/// The size of the file's write buffer.
const BUFFER_BYTES: usize = 1 << 20;

/// The metadata stored in a snapshot alongside the keyspace.
#[derive(Debug, Clone)]
pub struct SnapshotMeta {
    /// etcd's storage version, such as `3.7.0`.
    pub version: String,
    /// The server's log index, stored as `consistent_index`.
    pub index: u64,
    /// The Raft term.
    pub term: u64,
    /// The server's member ID.
    pub member_id: u64,
}

/// A key and value in the file.
type Record = (Vec<u8>, Vec<u8>);

/// Writes the current keyspace and its history to an unlinked temporary file in `temp_dir`. A Raft
/// member without quorum saves its local state.
///
/// If a view expires or the store is temporarily unavailable, the copy continues in a new view. The
/// snapshot has the state of the last view.
///
/// # Errors
///
/// Returns `SnapshotUnwritten` if the file cannot be written, or the error of a failed store read.
pub async fn save(
    store: &Store,
    layout: &Layout,
    about: &SnapshotMeta,
    temp_dir: &Path,
) -> Result<File> {
    let saved = make(store, layout, about, temp_dir).await;
    if let Err(Error::SnapshotUnwritten(reason)) = &saved {
        let directory = temp_dir.display();
        tracing::warn!(%reason, %directory, "failed to write the snapshot file");
    }
    saved
}

async fn make(
    store: &Store,
    layout: &Layout,
    about: &SnapshotMeta,
    temp_dir: &Path,
) -> Result<File> {
    let view = match store.view(Consistency::Linearizable).await {
        // A cluster that has lost quorum is recovered from one member's local state.
        Err(StoreError::Unavailable(_)) if store.member().is_some() => {
            store.view(Consistency::Serializable).await?
        }
        view => view?,
    };
    let mut views = Views::begin(store, layout, view).await?;
    let begin = || Changes::begin(temp_dir, layout.history(Revision::first_of(0)));
    let mut changes = begin()?;
    let others = loop {
        match copy(&mut changes, &views, layout, about).await {
            Err(error) => match views.renew(error).await {
                Ok(true) => {}
                Ok(false) => changes = begin()?,
                Err(error) => break Err(error),
            },
            copied => break copied,
        }
    };
    views.end().await;
    let others = others?;
    let finished = tokio::task::spawn_blocking(|| finish(changes, others));
    finished.await.unwrap_or(Err(Error::Stopped))
}

/// A file that checks for enough free disk space before each write.
pub struct SpaceCheckedFile(pub File);

impl Write for SpaceCheckedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        check_room(&fstatvfs(&self.0)?, bytes.len() as u64)?;
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Seek for SpaceCheckedFile {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.0.seek(position)
    }
}

/// A snapshot file whose `key` bucket is being written in revision order.
struct Changes {
    out: Writer<BufWriter<SpaceCheckedFile>>,
    /// The history key of the next change to copy.
    from: Bytes,
}

/// The records of every bucket except `key`.
type OtherBuckets = Vec<(&'static str, Vec<Record>)>;

/// Copies the remaining changes of the current view and reads the other buckets.
async fn copy(
    changes: &mut Changes,
    Views { view, state, .. }: &Views<'_>,
    layout: &Layout,
    about: &SnapshotMeta,
) -> Result<OtherBuckets> {
    changes.copy(view, layout, state.revision).await?;
    other_buckets(view, layout, state, about).await
}

impl Changes {
    fn begin(temp_dir: &Path, from: Bytes) -> Result<Self> {
        let file = tempfile::tempfile_in(temp_dir).map_err(|error| write_error(&error))?;
        let file = BufWriter::with_capacity(BUFFER_BYTES, SpaceCheckedFile(file));
        let mut out = Writer::new(file).map_err(|error| write_error(&error))?;
        out.bucket(bucket::KEY)
            .map_err(|error| write_error(&error))?;
        Ok(Self { out, from })
    }

    /// Copies the changes through revision `until`. If the view expires, a later call resumes the
    /// copy.
    async fn copy(&mut self, view: &View, layout: &Layout, until: i64) -> Result<()> {
        let end = changes::after(layout, until);
        while self.from < end {
            let (page, next) = changes::page_with_values(view, layout, &self.from, until).await?;
            for (at, change) in page {
                let is_put = change.put.is_some();
                let stored = match change.put {
                    Some(put) => {
                        if put.value.bytes().is_none() {
                            // Yield to other tasks, because one page can refer to a gigabyte of
                            // blobs.
                            tokio::task::yield_now().await;
                        }
                        let value = lookup::value(view, layout, &put.value).await?;
                        put.to_key_value(change.key, value)
                    }
                    None => KeyValue {
                        key: change.key,
                        ..KeyValue::default()
                    },
                };
                let key = revision_key(at.main, at.sub, !is_put);
                let put = self.out.put(key, stored.encode_to_vec());
                put.map_err(|error| write_error(&error))?;
                self.from = layout.history(at.next());
            }
            self.from = next.unwrap_or_else(|| end.clone());
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

/// Returns the records of every bucket except `key`.
async fn other_buckets(
    view: &View,
    layout: &Layout,
    state: &State,
    about: &SnapshotMeta,
) -> Result<OtherBuckets> {
    let record = |key: &str, value: &[u8]| (key.into(), value.to_vec());
    let raised = alarm::decode(view.get(&layout.meta(alarm::META)).await?)?;
    let mut alarms: Vec<Record> = raised
        .iter()
        .map(|alarm| (alarm.encode_to_vec(), Vec::new()))
        .collect();
    alarms.sort();
    let auth = [
        (AUTH_ENABLED, vec![u8::from(state.auth.enabled)]),
        (AUTH_REVISION, state.auth.revision.to_be_bytes().to_vec()),
    ];
    let leases = lease::all(view, layout).await?;
    let leases = leases.into_iter().map(|(id, lease)| {
        let stored = StoredLease {
            id,
            ttl: lease.ttl_seconds,
            // Without lease checkpointing, etcd would use any other value as the TTL of every
            // renewal.
            remaining_ttl: 0,
        };
        (id.to_be_bytes().to_vec(), stored.encode_to_vec())
    });
    let members = format!(r#"{{"voters":[{}],"auto_leave":false}}"#, about.member_id);
    let mut meta = vec![
        record("confState", members.as_bytes()),
        record("consistent_index", &about.index.to_be_bytes()),
    ];
    if state.compacted >= 0 {
        let compacted = revision_key(state.compacted, 0, false);
        meta.push((SCHEDULED_COMPACTION.to_vec(), compacted));
    }
    meta.push(record("storageVersion", about.version.as_bytes()));
    meta.push(record("term", &about.term.to_be_bytes()));
    Ok(vec![
        (bucket::ALARM, alarms),
        (
            bucket::AUTH,
            auth.map(|(name, value)| (name.to_vec(), value)).into(),
        ),
        (
            bucket::AUTH_ROLES,
            scan_prefix(view, &layout.role("")).await?,
        ),
        (
            bucket::AUTH_USERS,
            scan_prefix(view, &layout.user("")).await?,
        ),
        (
            bucket::CLUSTER,
            vec![record("clusterVersion", about.version.as_bytes())],
        ),
        (bucket::LEASE, leases.collect()),
        (bucket::MEMBERS, Vec::new()),
        (bucket::MEMBERS_REMOVED, Vec::new()),
        (bucket::META, meta),
    ])
}

/// Returns the records whose keys start with `prefix`, with the prefix removed.
async fn scan_prefix(view: &View, prefix: &Bytes) -> Result<Vec<Record>> {
    let end = prefix_end(prefix).unwrap_or_default();
    let mut from = prefix.clone();
    let mut records = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        let found = page.items.iter();
        records.extend(found.map(|(key, value)| (key[prefix.len()..].to_vec(), value.to_vec())));
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(records),
        }
    }
}

/// Writes the remaining buckets and finishes the file.
fn finish(mut changes: Changes, others: OtherBuckets) -> Result<File> {
    let out = &mut changes.out;
    for (name, records) in others {
        out.bucket(name).map_err(|error| write_error(&error))?;
        for (key, value) in records {
            out.put(key, value).map_err(|error| write_error(&error))?;
        }
    }
    let file = changes.out.finish().map_err(|error| write_error(&error))?;
    let file = file.into_inner();
    Ok(file.map_err(|error| write_error(error.error()))?.0)
}

/// Wraps a file error. It is not a store failure, because the store may be on another disk.
fn write_error(error: &io::Error) -> Error {
    Error::SnapshotUnwritten(error.to_string().into())
}

/// Encodes a revision as an etcd revision key.
pub(super) fn revision_key(main: i64, sub: u32, is_deletion: bool) -> Vec<u8> {
    let mut key = main.to_be_bytes().to_vec();
    key.push(b'_');
    key.extend(i64::from(sub).to_be_bytes());
    if is_deletion {
        key.push(b't');
    }
    key
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
