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
mod tests {
    use super::*;
    use crate::bolt::Database;
    use crate::mvcc::snapshot::{Bump, restore};
    use crate::mvcc::{Instance, Options};
    use crate::pb::etcdserverpb::*;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Faulty, Rates};
    use futures_util::FutureExt;
    use rustix::io::Errno;
    use std::sync::Arc;
    use std::time::Duration;
    use tokio::sync::Mutex;

    /// What lives at a time, and what stays readable behind a compaction.
    const LIVE_KEYS: u64 = 300;
    const KEPT_REVISIONS: i64 = 1000;

    /// Puts each key once, and deletes it once, while it has the pen.
    async fn write(instance: Instance, pen: Arc<Mutex<()>>) {
        for number in LIVE_KEYS.. {
            let _writing = pen.lock().await;
            let key = |number: u64| Bytes::copy_from_slice(&number.to_be_bytes());
            let put = PutRequest {
                key: key(number),
                ..Default::default()
            };
            instance.put(put).await.unwrap();
            let delete = DeleteRangeRequest {
                key: key(number - LIVE_KEYS),
                ..Default::default()
            };
            instance.delete_range(delete).await.unwrap();
            let revision = instance.state().revision - KEPT_REVISIONS;
            if number % 10 == 0 && revision > 0 {
                let compaction = CompactionRequest {
                    revision,
                    physical: false,
                };
                instance.compact(compaction).await.unwrap();
            }
        }
    }

    async fn live(instance: &Instance, revision: i64) -> Vec<crate::pb::mvccpb::KeyValue> {
        let everything = RangeRequest {
            key: vec![0].into(),
            range_end: vec![0].into(),
            revision,
            ..Default::default()
        };
        instance.range(everything).await.unwrap().kvs
    }

    fn about() -> About {
        About {
            version: "3.7.0".to_owned(),
            index: 1,
            term: 1,
            member_id: 1,
        }
    }

    /// An etcd would give it no more than that at each renewal.
    #[tokio::test]
    async fn nothing_is_said_of_what_a_lease_has_left() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
        let opened = Instance::open(store.clone(), "saved", Options::default()).await;
        let instance = opened.unwrap();
        let lease = LeaseGrantRequest { ttl: 600, id: 7 };
        instance.lease_grant(lease).await.unwrap();
        let file = save(&store, &layout, &about(), &std::env::temp_dir()).await;
        let file = file.unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Database::open(file, bytes).unwrap();
        let mut leases = Vec::new();
        let saved = database.bucket(bucket::LEASE).unwrap().unwrap();
        saved
            .walk::<Error>(|_, lease, _| {
                leases.push(StoredLease::decode(lease).unwrap());
                Ok(())
            })
            .unwrap();
        let expected = StoredLease {
            id: 7,
            ttl: 600,
            remaining_ttl: 0,
        };
        assert_eq!(leases, [expected]);
        instance.close().await;
    }

    #[tokio::test]
    async fn a_file_that_cannot_be_written_is_no_failure_of_the_store() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
        let opened = Instance::open(store.clone(), "saved", Options::default()).await;
        let saved = save(&store, &layout, &about(), Path::new("/nowhere")).await;
        assert!(matches!(saved, Err(Error::SnapshotUnwritten(_))));
        opened.unwrap().close().await;
    }

    /// A view of this store is read without waiting for anything.
    #[tokio::test]
    async fn other_work_goes_on_while_a_keyspace_is_copied() {
        let store = Store::Memory(Memory::new());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let layout = Layout::new(Bytes::from_static(b"i"));
        let [from, end] = [0, 1].map(|main| layout.history(Revision::first_of(main)));
        let mut changes = Changes::begin(&std::env::temp_dir(), from).unwrap();
        let copied = changes.copy(&view, &layout, &end).now_or_never();
        assert!(copied.is_none());
    }

    /// All that was copied before would have to be copied again.
    #[tokio::test(start_paused = true)]
    async fn a_snapshot_goes_on_when_its_store_is_back() {
        const KEYS: u64 = 2 * PAGE.items as u64;
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
        let opened = Instance::open(store.clone(), "saved", Options::default()).await;
        let instance = opened.unwrap();
        for number in 0..KEYS {
            let put = PutRequest {
                key: Bytes::copy_from_slice(&number.to_be_bytes()),
                ..Default::default()
            };
            instance.put(put).await.unwrap();
        }
        let faulty = Faulty::new(store, 1, Rates::default());
        faulty.slow_down(Duration::from_secs(1));
        // It begins while the first page is read.
        let outage = async {
            tokio::time::sleep(Duration::from_millis(500)).await;
            faulty.set_rates(Rates {
                unavailable: 1.0,
                ..Rates::default()
            });
            tokio::time::sleep(Duration::from_secs(10)).await;
            faulty.set_rates(Rates::default());
        };
        let (store, about) = (Store::Faulty(faulty.clone()), about());
        let scratch = std::env::temp_dir();
        let (file, ()) = tokio::join!(save(&store, &layout, &about, &scratch), outage);
        let file = file.unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Database::open(file, bytes).unwrap();
        let mut copied = 0;
        let changes = database.bucket(bucket::KEY).unwrap().unwrap();
        changes
            .walk::<Error>(|_, _, _| {
                copied += 1;
                Ok(())
            })
            .unwrap();
        assert_eq!(copied, KEYS);
        instance.close().await;
    }

    /// Such as a tmpfs without a bound.
    #[test]
    fn a_disk_that_reports_no_size_is_not_taken_for_a_full_one() {
        // That of /proc reports none. The file is open to be read alone, which only a write notices.
        let mut file = Modest(File::open("/proc/version").unwrap());
        let reason = file.write(b"page").unwrap_err();
        assert_eq!(reason.raw_os_error(), Some(Errno::BADF.raw_os_error()));
    }

    /// Views end all the time, and compactions delete what is being copied.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn what_is_compacted_meanwhile_does_not_come_back() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
        let open = |store: &Store, name| Instance::open(store.clone(), name, Options::default());
        let instance = open(&store, "saved").await.unwrap();
        let rates = Rates {
            view_expired: 0.9,
            ..Rates::default()
        };
        let brief = Store::Faulty(Faulty::new(store.clone(), 1, rates));
        let pen = Arc::new(Mutex::new(()));
        let writing = tokio::spawn(write(instance.clone(), pen.clone()));
        while instance.state().revision < 3 * KEPT_REVISIONS {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        for round in 0..20 {
            let file = save(&brief, &layout, &about(), &std::env::temp_dir()).await;
            let _reading = pen.lock().await;
            let file = file.unwrap();
            let bytes = file.metadata().unwrap().len();
            let database = Arc::new(Database::open(file, bytes).unwrap());
            let other = Store::Memory(Memory::new());
            let restored = restore(&other, "restored", database, Bump::default());
            let restored = restored.await.unwrap();
            let again = open(&other, "restored").await.unwrap();
            let found = live(&again, 0).await;
            assert!(!found.is_empty());
            assert_eq!(found, live(&instance, restored.revision).await, "{round}");
        }
        writing.abort();
    }
}
