//! Writes a keyspace into a file.

use super::*;
use crate::bolt::Writer;
use crate::error::Result;
use crate::mvcc::keyspace::{Change, Layout, Revision, State, successor};
use crate::mvcc::maintenance::alarm;
use crate::mvcc::read::pinned::Views;
use crate::mvcc::{lease, read};
use crate::pb::mvccpb::KeyValue;
use crate::store::disk::check_room;
use crate::store::{Consistency, Direction, PageLimit, Store, View};
use bytes::Bytes;
use prost::Message;
use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::{self, BufWriter, Seek, SeekFrom, Write};
use std::path::Path;

/// Records read at a time. In tests of this crate few, so that a view ends in between.
const PAGE: PageLimit = PageLimit {
    items: if cfg!(test) { 10 } else { 1000 },
    bytes: 1 << 20,
};
/// What of the file is gathered before it is written.
const BUFFER_BYTES: usize = 1 << 20;

/// What the file says beside the keyspace.
#[derive(Debug, Clone)]
pub struct About {
    /// etcd's storage version, such as `3.7.0`.
    pub version: String,
    /// How far the server is in its log.
    pub index: u64,
    /// The term.
    pub term: u64,
    /// The server.
    pub member_id: u64,
}

/// A key of the file and its value.
type Record = (Vec<u8>, Vec<u8>);

/// Writes the keyspace as it is now, with its history, into a file that no directory names; it is
/// made in `scratch`. A member of a group that has no quorum writes what it has itself.
///
/// A view may end before the file is full, or its store be out of reach for a while. Then it goes on in a new one, and
/// is of the state that the last one shows.
pub async fn save(store: &Store, layout: &Layout, about: &About, scratch: &Path) -> Result<File> {
    let saved = make(store, layout, about, scratch).await;
    if let Err(Error::SnapshotUnwritten(reason)) = &saved {
        let directory = scratch.display();
        tracing::warn!(%reason, %directory, "a snapshot cannot be written to a file");
    }
    saved
}

async fn make(store: &Store, layout: &Layout, about: &About, scratch: &Path) -> Result<File> {
    let view = match store.view(Consistency::Linearizable).await {
        // A group that has lost too many is founded anew with what one of them has.
        Err(StoreError::Unavailable(_)) if store.member().is_some() => {
            store.view(Consistency::Serializable).await?
        }
        view => view?,
    };
    let mut views = Views::begin(store, layout, view).await?;
    let begin = || Changes::begin(scratch, layout.history(Revision::first_of(0)));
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

/// A file that takes no more of its disk than it may.
pub struct Modest(pub File);

impl Write for Modest {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        check_room(&fstatvfs(&self.0)?, bytes.len() as u64)?;
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Seek for Modest {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.0.seek(position)
    }
}

/// A file with changes, in their order.
struct Changes {
    out: Writer<BufWriter<Modest>>,
    /// The first that is not copied yet.
    from: Bytes,
}

/// What each bucket but that of the changes has.
type Others = Vec<(&'static str, Vec<Record>)>;

/// Copies what is not copied yet of the state that the last view shows.
async fn copy(
    changes: &mut Changes,
    Views { view, state, .. }: &Views<'_>,
    layout: &Layout,
    about: &About,
) -> Result<Others> {
    let end = layout.history(Revision::first_of(state.revision + 1));
    changes.copy(view, layout, &end).await?;
    others(view, layout, state, about).await
}

impl Changes {
    fn begin(scratch: &Path, from: Bytes) -> Result<Self> {
        let file = tempfile::tempfile_in(scratch).map_err(|error| unwritten(&error))?;
        let file = BufWriter::with_capacity(BUFFER_BYTES, Modest(file));
        let mut out = Writer::new(file).map_err(|error| unwritten(&error))?;
        out.bucket(bucket::KEY).map_err(|error| unwritten(&error))?;
        Ok(Self { out, from })
    }

    /// Copies what a view has up to a store key. It may end before that.
    async fn copy(&mut self, view: &View, layout: &Layout, end: &Bytes) -> Result<()> {
        while self.from < *end {
            let page = view.scan(&self.from, end, PAGE, Direction::Forward).await?;
            for (store_key, record) in &page.items {
                let at = layout.history_revision(store_key)?;
                let change = Change::decode(at, record.clone())?;
                let is_put = change.put.is_some();
                let stored = match change.put {
                    Some(put) => {
                        if put.value.blob().is_some() {
                            // Other work on this thread comes first: a page may name a gigabyte of these.
                            tokio::task::yield_now().await;
                        }
                        let value = read::value(view, layout, &put.value).await?;
                        put.to_key_value(change.key, value)
                    }
                    None => KeyValue {
                        key: change.key,
                        ..KeyValue::default()
                    },
                };
                let key = revision_key(at.main, at.sub, !is_put);
                let put = self.out.put(key, stored.encode_to_vec());
                put.map_err(|error| unwritten(&error))?;
                self.from = successor(store_key);
            }
            if !page.more {
                self.from = end.clone();
            }
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

/// All buckets but that of the changes.
async fn others(view: &View, layout: &Layout, state: &State, about: &About) -> Result<Others> {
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
            // By any other number an etcd would renew it for ever, unless it keeps such notes itself.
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
        (bucket::AUTH_ROLES, named(view, &layout.role("")).await?),
        (bucket::AUTH_USERS, named(view, &layout.user("")).await?),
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

/// The records whose keys begin like this, under what follows in their keys.
async fn named(view: &View, first: &Bytes) -> Result<Vec<Record>> {
    let mut end = first.to_vec();
    if let Some(last) = end.last_mut() {
        *last += 1;
    }
    let mut from = first.clone();
    let mut records = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        let found = page.items.iter();
        records.extend(found.map(|(key, value)| (key[first.len()..].to_vec(), value.to_vec())));
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(records),
        }
    }
}

/// One file of all that was copied.
fn finish(mut changes: Changes, others: Others) -> Result<File> {
    let out = &mut changes.out;
    for (name, records) in others {
        out.bucket(name).map_err(|error| unwritten(&error))?;
        for (key, value) in records {
            out.put(key, value).map_err(|error| unwritten(&error))?;
        }
    }
    let file = changes.out.finish().map_err(|error| unwritten(&error))?;
    let file = file.into_inner();
    Ok(file.map_err(|error| unwritten(error.error()))?.0)
}

/// Of the file. The store has not failed: it may be on another disk.
fn unwritten(error: &io::Error) -> Error {
    Error::SnapshotUnwritten(error.to_string().into())
}

/// A revision as etcd writes it.
fn revision_key(main: i64, sub: u32, is_deletion: bool) -> Vec<u8> {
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
