//! Encodes a keyspace as an etcd snapshot, without a temporary file (ADR 17).
//!
//! A snapshot starts with its size and its root page, which are known only at its end. The history
//! is therefore encoded twice: once without its values to learn those, and once to be sent.

use super::*;
use crate::bolt::Writer;
use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::blob::LOAD_BYTES;
use crate::mvcc::keyspace::{Change, Layout, Revision, State, changes, prefix_end, successor};
use crate::mvcc::lease;
use crate::mvcc::read::etcd_record::{self, revision_key};
use crate::mvcc::read::pinned::Views;
use crate::mvcc::write::apply::alarm;
use crate::pb::mvccpb::KeyValue;
use crate::store::{Consistency, Direction, PageLimit, Replica, Store, View};
use bytes::{Bytes, BytesMut};
use prost::Message;
use std::io::{self, Seek, SeekFrom, Write};
use std::time::Duration;
use tokio::sync::mpsc;

/// The size of one store read. It is small in unit tests so that views expire between pages.
const PAGE: PageLimit = PageLimit {
    items: if cfg!(test) { 10 } else { 1000 },
    bytes: 1 << 20,
};
/// The size of one part. Each costs a hand-over between threads, so it is 16 times etcd's. It is
/// smaller in unit tests, whose snapshots must have several parts.
const PART_BYTES: usize = if cfg!(test) { 128 << 10 } else { 512 << 10 };
/// The number of parts that may wait for their receiver.
pub(crate) const UNSENT_PARTS_MAX: usize = 2;
/// How long a snapshot waits for a stalled receiver. It keeps old data from being freed meanwhile.
const SEND_TIMEOUT: Duration = Duration::from_secs(300);

/// The response header that says why a snapshot may lack acknowledged writes.
pub(crate) const WARNING_HEADER: &str = "kvtool-snapshot-warning";
/// The request header of a client that knows that a snapshot has only one keyspace.
pub(crate) const OWN_KEYSPACE_HEADER: &str = "kvtool-own-keyspace";
/// The key that only the master of a sharded service has, whose snapshot lacks the service's keys.
pub(crate) const MASTER_KEY: &str = "kvtool/shard/configuration";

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
/// The records of every bucket except `key`.
type OtherBuckets = Vec<(&'static str, Vec<Record>)>;

/// A part of a snapshot.
#[derive(Debug)]
pub(crate) struct Part {
    pub(crate) bytes: Bytes,
    /// The total size of the parts after this one. It is 0 only at the end of a complete snapshot.
    pub(crate) remaining_bytes: u64,
}

/// Opens the view for a snapshot, with a warning if it may lack acknowledged writes.
pub(crate) async fn newest_view(store: &Store) -> Result<(View, Option<String>)> {
    let near = store.reading(Replica::Near);
    let raft = match (near.view(Consistency::Linearizable).await, store.member()) {
        // A cluster that has lost quorum is recovered from one member's local state.
        (Err(StoreError::Unavailable(_)), Some(raft)) => raft,
        (view, _) => return Ok((view?, None)),
    };

    let missing = raft.missing_entries();
    let available = store.reading(Replica::Available);
    let view = available.view(Consistency::Serializable).await?;
    let problem = if missing > 0 && view.remote().is_none() {
        format!("is behind the cluster by at least {missing} committed log entries")
    } else {
        "may lack the latest writes, because no quorum has confirmed it".to_owned()
    };
    let warning = format!("the snapshot {problem}: another member or a backup may have newer data");
    tracing::warn!("{warning}");
    Ok((view, Some(warning)))
}

/// Like [`save`], but sends a snapshot of `view` to `parts`, and holds the leases in `memory`.
///
/// If a view expires or the store is temporarily unavailable, the copy continues in a new view. The
/// snapshot has the state of the view in which the first pass ends.
pub(crate) async fn send(
    store: &Store,
    layout: &Layout,
    view: View,
    about: &SnapshotMeta,
    parts: &mpsc::Sender<Result<Part>>,
    mut memory: Reservation,
) -> Result<()> {
    let mut views = Views::begin(store, layout, view).await?;
    let both_passes = async {
        views.hold().await?;
        let (outline, others) = measure(&mut views, layout, about, &mut memory).await?;
        memory.trim();
        let outlet = Outlet {
            outline,
            parts,
            load_bytes: load_bytes(&views.view, &memory),
        };
        send_measured(&mut views, layout, outlet, others).await
    };
    let sent = tokio::select! {
        sent = both_passes => sent,
        () = parts.closed() => Err(Error::Stopped),
    };
    views.end().await;
    sent
}

/// Returns the size of the values to read at a time. A distant store is asked for up to four times
/// the usual amount, if memory allows.
fn load_bytes(view: &View, memory: &Reservation) -> usize {
    if !view.is_distant() {
        return LOAD_BYTES;
    }
    (memory.bytes_max() / 32).clamp(LOAD_BYTES, 4 * LOAD_BYTES)
}

/// What the first pass finds out.
struct Outline {
    /// The revision of the snapshot.
    revision: i64,
    /// The size of the whole file.
    bytes: u64,
    /// bbolt's meta pages, with which the file starts.
    meta_pages: Vec<u8>,
}

/// Makes the first pass, which encodes the snapshot only to learn its size and its meta pages.
async fn measure(
    views: &mut Views<'_>,
    layout: &Layout,
    about: &SnapshotMeta,
    memory: &mut Reservation,
) -> Result<(Outline, OtherBuckets)> {
    let mut changes = Changes::begin()?;
    loop {
        let Views { view, state, .. } = &*views;
        let attempt = async {
            changes.copy(view, layout, state.revision, None).await?;
            other_buckets(view, layout, state, about, memory).await
        };
        match attempt.await {
            Ok(others) => {
                let pages = changes.finish(state.revision, others.clone())?;
                let outline = Outline {
                    revision: state.revision,
                    bytes: pages.bytes,
                    meta_pages: pages.meta,
                };
                return Ok((outline, others));
            }
            Err(Error::MemoryLimit) => memory.wait().await?,
            Err(error) => {
                // Continue in a new view. If a compaction has deleted history since the last one,
                // the changes measured so far no longer match the store, so start again.
                let is_history_intact = views.renew(error).await?;
                if !is_history_intact {
                    changes = Changes::begin()?;
                }
            }
        }
    }
}

/// Makes the second pass, which encodes the snapshot again and sends it.
async fn send_measured(
    views: &mut Views<'_>,
    layout: &Layout,
    outlet: Outlet<'_>,
    others: OtherBuckets,
) -> Result<()> {
    let Outline {
        revision,
        bytes,
        meta_pages,
    } = &outlet.outline;
    let mut changes = Changes::begin()?;
    // The writer fills in the meta pages last, but they must be sent first.
    changes.out.file_mut().unsent[..meta_pages.len()].copy_from_slice(meta_pages);

    loop {
        let copied = tokio::select! {
            copied = changes.copy(&views.view, layout, *revision, Some(&outlet)) => copied,
            never = views.keep_hold() => never,
        };
        match copied {
            Ok(()) => break,
            Err(error @ Error::SnapshotUnwritten(_)) => return Err(error),
            // Continue in a new view, unless a compaction has deleted history in the meantime.
            Err(error) if views.renew(error.clone()).await? => {}
            Err(_) => return Err(overtaken()),
        }
    }

    let mut pages = changes.finish(*revision, others)?;
    if pages.bytes != *bytes || pages.meta != *meta_pages {
        return Err(overtaken());
    }
    outlet.send(&mut pages, 0).await
}

/// Returns the error for a history that differs between the two passes. The size has already been
/// announced to the receiver by then, so the snapshot cannot start again.
fn overtaken() -> Error {
    let message = "compaction deleted history while the snapshot was being sent: try again";
    StoreError::Unavailable(message.into()).into()
}

/// The receiver of the second pass.
struct Outlet<'a> {
    outline: Outline,
    parts: &'a mpsc::Sender<Result<Part>>,
    /// The size of the values that are read at a time.
    load_bytes: usize,
}

impl Outlet<'_> {
    /// Sends parts until at most `kept_bytes` are unsent.
    async fn send(&self, pages: &mut Pages, kept_bytes: usize) -> Result<()> {
        let unwritten = (self.outline.bytes.checked_sub(pages.bytes)).ok_or_else(overtaken)?;
        while pages.unsent.len() > kept_bytes {
            let bytes = pages.unsent.split_to(PART_BYTES.min(pages.unsent.len()));
            let part = Part {
                bytes: bytes.freeze(),
                remaining_bytes: unwritten + pages.unsent.len() as u64,
            };
            let sent = self.parts.send_timeout(Ok(part), SEND_TIMEOUT).await;
            sent.map_err(|_| Error::SnapshotUnwritten("the client stopped reading".into()))?;
        }
        Ok(())
    }
}

/// The output of the bbolt writer, which seeks only to fill in the meta pages at the end.
#[derive(Default)]
struct Pages {
    /// The bytes that have been encoded but not sent.
    unsent: BytesMut,
    /// The size of all pages so far.
    bytes: u64,
    /// The meta pages, once the writer has filled them in.
    meta: Vec<u8>,
    /// Whether the writer has gone back to the start of the file, to write the meta pages.
    is_at_start: bool,
}

impl Write for Pages {
    fn write(&mut self, page: &[u8]) -> io::Result<usize> {
        if self.is_at_start {
            self.meta.extend_from_slice(page);
        } else {
            self.unsent.extend_from_slice(page);
            self.bytes += page.len() as u64;
        }
        Ok(page.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for Pages {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.is_at_start = position == SeekFrom::Start(0);
        Ok(if self.is_at_start { 0 } else { self.bytes })
    }
}

/// A snapshot whose `key` bucket is being written in revision order.
struct Changes {
    out: Writer<Pages>,
    /// The next change to copy.
    next: Revision,
    /// The revision of the last change that was copied, or that of an empty keyspace.
    newest: i64,
}

impl Changes {
    fn begin() -> Result<Self> {
        let mut out = Writer::new(Pages::default()).map_err(write_error)?;
        out.bucket(bucket::KEY).map_err(write_error)?;
        Ok(Self {
            out,
            next: Revision::first_of(0),
            newest: 1,
        })
    }

    /// Copies the changes through revision `until`. If the view expires, a later call resumes the
    /// copy.
    ///
    /// The second pass sends the pages to `outlet`. The first pass has none, and drops them. It
    /// needs only their sizes, so it reads no blobs and encodes zeros in place of each record.
    async fn copy(
        &mut self,
        view: &View,
        layout: &Layout,
        until: i64,
        outlet: Option<&Outlet<'_>>,
    ) -> Result<()> {
        let end = Revision::first_of(until + 1);
        while self.next < end {
            let start = layout.history(self.next);
            let (mut page, next) = match outlet {
                Some(_) => changes::page_to_load(view, layout, &start, until).await?,
                None => changes::page(view, layout, &start, until).await?,
            };

            while !page.is_empty() {
                let part = match outlet {
                    Some(outlet) => {
                        changes::take_loaded(view, layout, &mut page, outlet.load_bytes).await?
                    }
                    None => std::mem::take(&mut page),
                };
                self.put_all(view, layout, part, outlet).await?;
            }
            if next.is_none() {
                self.next = end;
            }
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Encodes `changes`, and sends or drops the pages that they fill.
    async fn put_all(
        &mut self,
        view: &View,
        layout: &Layout,
        changes: Vec<(Revision, Change)>,
        outlet: Option<&Outlet<'_>>,
    ) -> Result<()> {
        for (at, mut change) in changes {
            let record_bytes = etcd_record::len(&change);
            let record = if outlet.is_some() {
                etcd_record::load(view, layout, &mut change).await?;
                let mut record = BytesMut::with_capacity(record_bytes);
                etcd_record::encode(&change, &mut record)?;
                record.into()
            } else {
                vec![0; record_bytes]
            };

            let key = revision_key(at.main, at.sub, change.put.is_none());
            self.out.put(key, record).map_err(write_error)?;
            self.next = at.next();
            self.newest = at.main;
            match outlet {
                Some(outlet) => outlet.send(self.out.file_mut(), PART_BYTES).await?,
                None => self.out.file_mut().unsent.clear(),
            }
            // One page of the store can refer to a gigabyte of blobs, so yielding only between
            // pages would keep other tasks off this thread for too long.
            tokio::task::consume_budget().await;
        }
        Ok(())
    }

    /// Ends the history at `revision`, and writes the remaining buckets and the meta pages.
    fn finish(mut self, revision: i64, others: OtherBuckets) -> Result<Pages> {
        // A revision that was raised has no change. But etcdutl takes the revision of a snapshot
        // from its last record, and would add a bump to that lower one. So a record without a key
        // marks the revision. It is not empty, because an empty one stands for a bump of etcdutl,
        // after which a takeover raises the revision again.
        if self.newest < revision {
            let marker = KeyValue {
                mod_revision: revision,
                ..KeyValue::default()
            };
            self.out
                .put(revision_key(revision, 0, false), marker.encode_to_vec())
                .map_err(write_error)?;
        }

        for (name, records) in others {
            self.out.bucket(name).map_err(write_error)?;
            for (key, value) in records {
                self.out.put(key, value).map_err(write_error)?;
            }
        }
        self.out.finish().map_err(write_error)
    }
}

/// Returns the records of every bucket except `key`.
async fn other_buckets(
    view: &View,
    layout: &Layout,
    state: &State,
    about: &SnapshotMeta,
    memory: &mut Reservation,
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

    memory.restart();
    let leases = lease::all_within(view, layout, memory).await?;
    memory.add(leases.len() * size_of::<Record>())?;
    let leases = leases.into_iter().map(|(id, lease)| {
        let stored = StoredLease {
            id,
            ttl: lease.ttl_seconds,
            // The time that is left is not saved. Unless lease checkpointing is on, etcd never
            // clears this field, and would renew a 60-second lease that was saved with 5 seconds
            // left for only 5 seconds each time.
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
        let items = page.items.iter();
        records.extend(items.map(|(key, value)| (key[prefix.len()..].to_vec(), value.to_vec())));
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(records),
        }
    }
}

/// Wraps a file error. It is not a store failure, because the store may be on another disk.
fn write_error(error: io::Error) -> Error {
    Error::SnapshotUnwritten(error.to_string().into())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
