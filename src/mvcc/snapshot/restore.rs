//! Restores a keyspace from an etcd snapshot file.

use super::loader::{KeyspaceLoader, blob_chunks};
use super::*;
use crate::bolt::Database;
use crate::error::Result;
use crate::mvcc::auth::Rules;
use crate::mvcc::keyspace::identity::{META_FORMAT, META_PENDING_BUMP, UNFINISHED};
use crate::mvcc::keyspace::{AuthState, Layout, Revision, State};
use crate::mvcc::lease;
use crate::mvcc::tenant::{limits, owner};
use crate::mvcc::write::apply::alarm;
use crate::pb::etcdserverpb::AlarmMember;
use crate::pb::mvccpb::KeyValue;
use crate::store::local::memory_limit_bytes;
use crate::store::{Consistency, Direction, Op, PageLimit, Store};
use bytes::{BufMut, Bytes, BytesMut};
use futures_util::StreamExt;
use prost::Message;
use std::convert::identity;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

/// Bytes of records read from the file at a time. The next chunk is read while one is being stored.
const CHUNK_BYTES: usize = 1 << 20;
/// How many of those chunks are decoded and compressed at the same time.
const CHUNKS_AT_ONCE: usize = 4;
/// The maximum revision bump: a thousand years at a million writes per second, and still a small
/// part of the revision range.
pub(crate) const BUMP_MAX: i64 = i64::MAX >> 8;
/// How much of an oversized key is shown in the error.
const KEY_SHOWN_BYTES: usize = 60;

/// A revision bump. It forces clients that have seen a newer revision to list again, by continuing
/// at a later revision and marking all earlier ones as compacted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Bump {
    /// The amount added to the latest revision. With `mark_compacted`, the first open then takes
    /// the revision from the clock, as every recovery does.
    pub by: i64,
    /// Whether to mark all revisions up to the new latest one as compacted.
    pub mark_compacted: bool,
}

impl Bump {
    /// Adds nothing, but marks all revisions as compacted.
    pub(crate) const COMPACTED: Self = Self {
        by: 0,
        mark_compacted: true,
    };
}

/// A summary of a restored keyspace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The latest revision.
    pub revision: i64,
    /// The compacted revision, or -1 if there is none.
    pub compacted: i64,
    /// Number of live keys.
    pub keys: usize,
    /// Number of key changes.
    pub changes: usize,
    /// Number of leases.
    pub leases: usize,
}

/// A key and value read from the file.
type Record = (Bytes, Bytes);

/// Restores a snapshot file into the instance `name`, which must be empty.
///
/// A partially restored keyspace cannot be opened. The same file always produces a byte-identical
/// keyspace; see [`initialize_restored`](super::initialize_restored).
///
/// # Errors
///
/// Fails if the instance is not empty, the file is corrupt or exceeds the store's limits, or the
/// store fails.
pub async fn restore(
    store: &Store,
    name: &str,
    database: Arc<Database>,
    bump: Bump,
) -> Result<Restored> {
    restore_with_progress(store, name, database, bump, identity, |_, _| {}).await
}

/// Like [`restore`], with more control:
///
/// - `raise` maps the file's revision to the one at which to continue, before `bump` is added. If
///   the file ends at 700, `raise` returns 900 and the bump is 50, the result is at revision 950.
/// - `progress` is called with the bytes of changes restored so far, and their total.
pub(crate) async fn restore_with_progress(
    store: &Store,
    name: &str,
    database: Arc<Database>,
    bump: Bump,
    raise: impl FnOnce(i64) -> i64,
    progress: impl Fn(u64, u64),
) -> Result<Restored> {
    for required in [bucket::KEY, bucket::META] {
        if database.bucket(required)?.is_none() {
            return Err(corrupt_file("the key or meta bucket is missing"));
        }
    }

    let layout = Layout::new(store.instance_prefix(name).await?);
    if !is_empty(store, &layout).await? {
        return Err(not_empty(name));
    }

    let total_bytes = check_limits(store, &layout, &database).await?;

    let mut loader = KeyspaceLoader::new(store, &layout, None);
    // Mark the keyspace as incomplete at once, so that no server opens it as a new, empty one.
    loader.commit_incomplete().await?;
    load_changes(&mut loader, &layout, &database, move |done_bytes| {
        progress(done_bytes, total_bytes)
    })
    .await?;
    let leases = load_leases(&mut loader, &layout, &database).await?;
    let alarms = load_alarms(&mut loader, &layout, &database).await?;
    let auth = rules(&mut loader, &layout, &database).await?;
    let mut compacted = compacted_revision(&database).await?;

    // A compaction may have deleted the file's last changes, if they were deletions. The compacted
    // revision is then the only trace of the latest revision.
    let newest = raise(loader.newest.max(compacted));
    let revision = newest
        .checked_add(bump.by)
        .ok_or(corrupt_file("the bumped revision overflows"))?;
    if bump.mark_compacted {
        compacted = revision;
    }
    // A restore must give the same result on every member, so it cannot read the clock. Record the
    // bump instead, and the first open will raise the revision by the clock.
    if bump.mark_compacted && bump.by > 0 {
        let by = Bytes::copy_from_slice(&bump.by.to_be_bytes());
        loader.set(layout.meta(META_PENDING_BUMP), by).await?;
    }

    let mut state = State {
        revision,
        compacted,
        auth,
        ..State::initial()
    };
    alarm::set_flags(&mut state, &alarms);
    let restored = Restored {
        revision,
        compacted,
        keys: loader.keys.unsigned_abs(),
        changes: loader.changes,
        leases,
    };
    loader.commit_complete(&state).await?;
    Ok(restored)
}

/// Rejects a file that exceeds the store's limits. Returns the size of all its changes.
async fn check_limits(store: &Store, layout: &Layout, database: &Arc<Database>) -> Result<u64> {
    let database = database.clone();
    let layout = layout.clone();
    let limits = store.limits();
    // Use a blocking thread, because the checks read from disk.
    let task = crate::runtime::task::spawn_blocking(move || {
        check_roles(&database, limits.value_bytes)?;
        check_keys(&database, &layout, limits.key_bytes)
    });
    task.await.unwrap_or(Err(Error::Stopped))
}

/// A change of the file that is ready to be loaded.
struct Decoded {
    at: Revision,
    is_deletion: bool,
    stored: KeyValue,
    blob_chunks: Vec<Op>,
    record_bytes: usize,
}

impl Decoded {
    fn of(layout: &Layout, (key, record): Record) -> Result<Self> {
        let record_bytes = record.len();
        let (at, is_deletion) = revision(&key).ok_or(corrupt_file("invalid revision"))?;
        let stored =
            KeyValue::decode(record).map_err(|_| corrupt_file("invalid key-value record"))?;
        Ok(Self {
            at,
            is_deletion,
            blob_chunks: blob_chunks(layout, at, &stored.value),
            stored,
            record_bytes,
        })
    }
}

/// Decodes records on a blocking thread.
async fn decode(layout: Layout, records: Result<Vec<Record>>) -> Result<Vec<Decoded>> {
    let records = records?.into_iter();
    let decode_all = move || -> Result<Vec<Decoded>> {
        records.map(|record| Decoded::of(&layout, record)).collect()
    };
    let task = crate::runtime::task::spawn_blocking(decode_all);
    task.await.unwrap_or(Err(Error::Stopped))
}

/// Loads the changes of a file, and calls `progress` with the bytes read so far.
async fn load_changes(
    loader: &mut KeyspaceLoader<'_>,
    layout: &Layout,
    database: &Arc<Database>,
    progress: impl Fn(u64),
) -> Result<()> {
    let layout = layout.clone();
    let mut chunks = ReceiverStream::new(read(database, bucket::KEY).chunks)
        .map(move |records| decode(layout.clone(), records))
        .buffered(CHUNKS_AT_ONCE)
        .boxed();
    let mut done_bytes = 0;
    // Unit tests use a low limit, so that they reach it.
    let live_bytes_max = if cfg!(test) {
        400
    } else {
        memory_limit_bytes() / 8
    };

    while let Some(changes) = chunks.next().await {
        for change in changes? {
            let Decoded {
                at,
                is_deletion,
                stored,
                blob_chunks,
                record_bytes,
            } = change;
            loader.prepare(&stored, live_bytes_max).await?;
            loader
                .change_with_chunks(at, stored, is_deletion, blob_chunks)
                .await?;
            done_bytes += record_bytes as u64;
        }
        progress(done_bytes);
    }
    Ok(())
}

/// Loads the leases of a file and returns their number.
async fn load_leases(
    loader: &mut KeyspaceLoader<'_>,
    layout: &Layout,
    database: &Arc<Database>,
) -> Result<usize> {
    let mut count = 0;
    let mut leases = read(database, bucket::LEASE);
    while let Some((_, lease)) = leases.next().await? {
        let stored =
            StoredLease::decode(lease).map_err(|_| corrupt_file("invalid lease record"))?;
        let left_seconds = match stored.remaining_ttl {
            0 => stored.ttl,
            left_seconds => left_seconds,
        };
        let lease = lease::undated(stored.ttl, left_seconds);
        loader.set(layout.lease(stored.id), lease.encode()).await?;
        count += 1;
    }
    Ok(count)
}

/// Loads the active alarms of a file and returns them.
async fn load_alarms(
    loader: &mut KeyspaceLoader<'_>,
    layout: &Layout,
    database: &Arc<Database>,
) -> Result<Vec<AlarmMember>> {
    let mut raised = Vec::new();
    let mut alarms = read(database, bucket::ALARM);
    while let Some((alarm, _)) = alarms.next().await? {
        raised.push(AlarmMember::decode(alarm).map_err(|_| corrupt_file("invalid alarm record"))?);
    }
    loader
        .set(layout.meta(alarm::META), alarm::encode(&raised))
        .await?;
    Ok(raised)
}

/// Returns the compacted revision of a file, or -1 if there is none.
async fn compacted_revision(database: &Arc<Database>) -> Result<i64> {
    let mut compacted = -1;
    let mut meta = read(database, bucket::META);
    while let Some((key, value)) = meta.next().await? {
        if is_compaction(&key) {
            let (at, _) = revision(&value).ok_or(corrupt_file("invalid compaction revision"))?;
            compacted = compacted.max(at.main);
        }
    }
    Ok(compacted)
}

/// Loads the users and roles of a file and returns its auth state.
pub async fn rules(
    loader: &mut KeyspaceLoader<'_>,
    layout: &Layout,
    database: &Arc<Database>,
) -> Result<AuthState> {
    for (bucket, prefix) in [
        (bucket::AUTH_ROLES, layout.role("")),
        (bucket::AUTH_USERS, layout.user("")),
    ] {
        let mut rules = read(database, bucket);
        while let Some((name, value)) = rules.next().await? {
            let mut key = BytesMut::from(&prefix[..]);
            key.put_slice(&name);
            loader.set(key.freeze(), value).await?;
        }
    }
    auth_state(database).await
}

/// Returns the users and roles of a file, for a store whose values may have `value_bytes_max`.
pub(crate) async fn read_rules(database: &Arc<Database>, value_bytes_max: usize) -> Result<Rules> {
    check_roles(database, value_bytes_max)?;
    let mut rules = Rules::default();
    rules.state = auth_state(database).await?;
    for (bucket, kind) in [(bucket::AUTH_ROLES, b"r"), (bucket::AUTH_USERS, b"u")] {
        let mut records = read(database, bucket);
        while let Some((name, record)) = records.next().await? {
            rules.add_record(&[kind, &name[..]].concat(), &record)?;
        }
    }
    rules.rebuild_access();
    Ok(rules)
}

async fn auth_state(database: &Arc<Database>) -> Result<AuthState> {
    let mut auth = AuthState::default();
    let mut settings = read(database, bucket::AUTH);
    while let Some((key, value)) = settings.next().await? {
        if key == AUTH_ENABLED {
            auth.enabled = value == [1].as_slice();
        } else if key == AUTH_REVISION {
            let revision = value
                .first_chunk()
                .ok_or(corrupt_file("invalid auth revision"))?;
            auth.revision = u64::from_be_bytes(*revision);
        }
    }
    Ok(auth)
}

/// Rejects a file with a role that exceeds the store's value size limit.
pub fn check_roles(database: &Database, max: usize) -> Result<()> {
    let Some(roles) = database.bucket(bucket::AUTH_ROLES)? else {
        return Ok(());
    };
    roles.walk(|name, role, _| {
        if role.len() > max {
            return Err(Error::RoleTooLarge {
                role: String::from_utf8_lossy(name).into_owned(),
                max,
            });
        }
        Ok(())
    })
}

/// Rejects a file with a key, even a deleted one, that is too long for the store to write and
/// delete. Returns the size of all changes.
fn check_keys(database: &Database, layout: &Layout, key_bytes_max: usize) -> Result<u64> {
    let Some(changes) = database.bucket(bucket::KEY)? else {
        return Ok(0);
    };
    // A record of this length has no key that is too long, even if each byte counts twice.
    let safe_bytes = key_bytes_max.saturating_sub(layout.longest_bytes(&[])) / 2;
    let mut bytes = 0;
    changes.walk::<Error>(|_, value, _| {
        bytes += value.len() as u64;
        if value.len() <= safe_bytes {
            return Ok(());
        }
        let KeyValue { key, .. } =
            KeyValue::decode(value).map_err(|_| corrupt_file("invalid key-value record"))?;
        check_key(&key, layout, key_bytes_max)
    })?;
    Ok(bytes)
}

/// Rejects a key that is too long for the store.
pub fn check_key(key: &[u8], layout: &Layout, key_bytes_max: usize) -> Result<()> {
    if layout.longest_bytes(key) <= key_bytes_max {
        return Ok(());
    }
    let message = format!(
        "key \"{}...\" has {} bytes, but this store does not allow more than {} (a zero byte \
         counts twice): in the source cluster, save a snapshot, delete the key, put any other key, \
         discard the history up to that revision (`etcdctl compaction --physical REVISION`), and \
         try again",
        key[..KEY_SHOWN_BYTES.min(key.len())].escape_ascii(),
        key.len(),
        key_bytes_max - layout.longest_bytes(&[]),
    );
    Err(StoreError::Fatal(message.into()).into())
}

/// Fails if `name` is a complete keyspace, which no restore replaces. This changes nothing.
pub(crate) async fn check_restorable(store: &Store, name: &str) -> Result<()> {
    match super::mirror::complete_keyspace(store, name).await? {
        Some(_) => Err(not_empty(name)),
        None => Ok(()),
    }
}

fn not_empty(name: &str) -> Error {
    let message = format!(
        "cannot restore into keyspace {name}: it is not empty. Use a new data directory or \
         another --instance. To discard all its data instead, save a snapshot of it, and then \
         use `kvtool instance delete` through a server that runs another instance"
    );
    StoreError::Fatal(message.into()).into()
}

/// Returns whether the instance has no records, apart from its limits and a reservation.
async fn is_empty(store: &Store, layout: &Layout) -> Result<bool> {
    let view = store.view(Consistency::Linearizable).await?;
    // Four records are enough, because only three are allowed.
    let limit = PageLimit {
        items: 4,
        bytes: usize::MAX,
    };
    let mut end = layout.prefix().to_vec();
    end.push(0xff);
    let page = view
        .scan(layout.prefix(), &end, limit, Direction::Forward)
        .await?;
    // The tenant's limits and owner may have been set before the restore.
    let settings_keys = [limits::META, owner::META].map(|name| layout.meta(name));
    let format_key = layout.meta(META_FORMAT);
    Ok(page.items.iter().all(|(key, value)| {
        let is_reservation = *key == format_key && value[..] == UNFINISHED.to_be_bytes();
        settings_keys.contains(key) || is_reservation
    }))
}

/// A stream of a bucket's records.
struct Records {
    chunks: mpsc::Receiver<Result<Vec<Record>>>,
    chunk: std::vec::IntoIter<Record>,
}

impl Records {
    async fn next(&mut self) -> Result<Option<Record>> {
        loop {
            if let Some(record) = self.chunk.next() {
                return Ok(Some(record));
            }
            match self.chunks.recv().await {
                Some(chunk) => self.chunk = chunk?.into_iter(),
                None => return Ok(None),
            }
        }
    }
}

/// Reads a bucket on a blocking thread. A missing bucket is treated as empty, because older etcd
/// versions have fewer buckets.
fn read(database: &Arc<Database>, bucket: &'static str) -> Records {
    let (chunks, receiver) = mpsc::channel(1);
    let database = database.clone();
    crate::runtime::task::spawn_blocking(move || {
        let mut chunk = Vec::new();
        let mut bytes = 0;
        let walked = database.bucket(bucket).and_then(|opened| match opened {
            None => Ok(()),
            Some(opened) => opened.walk(|key, value, _| {
                chunk.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
                bytes += key.len() + value.len();
                if bytes < CHUNK_BYTES {
                    return Ok(());
                }
                bytes = 0;
                let sent = chunks.blocking_send(Ok(std::mem::take(&mut chunk)));
                sent.map_err(|_| BoltError::Damaged("the restore was cancelled"))
            }),
        });
        // The receiver may have been dropped.
        let _ = chunks.blocking_send(walked.map(|()| chunk).map_err(Error::from));
    });

    Records {
        chunks: receiver,
        chunk: Vec::new().into_iter(),
    }
}

/// Parses an etcd revision key, and returns the revision and whether it marks a deletion.
pub(super) fn revision(bytes: &[u8]) -> Option<(Revision, bool)> {
    let (main, rest) = bytes.split_first_chunk()?;
    let (sub, rest) = rest.strip_prefix(b"_")?.split_first_chunk()?;
    let main = i64::from_be_bytes(*main);
    let sub = u32::try_from(i64::from_be_bytes(*sub)).ok()?;
    let is_deletion = match rest {
        [] => false,
        [b't'] => true,
        _ => return None,
    };
    if main < 0 {
        return None;
    }
    Some((Revision { main, sub }, is_deletion))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bolt::Writer;
    use crate::mvcc::snapshot::loader::BATCH_OPS_MAX;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Fault, Faulty, Rates};
    use std::fs::File;

    fn database(writer: Writer<File>) -> Arc<Database> {
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        Arc::new(Database::open(file, bytes).unwrap())
    }

    /// Builds a snapshot with `count` versions of one key.
    fn versions(key: &Bytes, count: usize) -> Arc<Database> {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        writer.bucket(bucket::KEY).unwrap();
        for version in 1..=count as i64 {
            let at = version + 1;
            let name = [&at.to_be_bytes()[..], b"_", &0_i64.to_be_bytes()].concat();
            let stored = KeyValue {
                key: key.clone(),
                create_revision: 2,
                mod_revision: at,
                version,
                ..KeyValue::default()
            };
            writer.put(name, stored.encode_to_vec()).unwrap();
        }
        writer.bucket(bucket::META).unwrap();
        database(writer)
    }

    #[tokio::test]
    async fn restore_is_identical_despite_store_faults() {
        // Enough versions for several batches.
        let database = versions(&Bytes::from_static(b"a"), 3 * BATCH_OPS_MAX);
        let faults = [
            Fault::UnknownApplied,
            Fault::Zombie,
            Fault::Zombie,
            Fault::Conflict,
            Fault::UnknownLost,
            Fault::Zombie,
        ];
        let mut kept = Vec::new();
        for faults in [&faults[..0], &faults] {
            let memory = Store::Memory(Memory::new());
            let faulty = Faulty::new(memory.clone(), 1, Rates::default());
            let store = Store::Faulty(faulty.clone());
            store.instance_prefix("restored").await.unwrap();
            faulty.script(faults.iter().copied().map(Some));
            let restored = restore(&store, "restored", database.clone(), Bump::default()).await;
            restored.unwrap();
            let view = memory.view(Consistency::Linearizable).await.unwrap();
            let all = PageLimit {
                items: usize::MAX,
                bytes: usize::MAX,
            };
            let page = view.scan(b"\0", b"\xff", all, Direction::Forward).await;
            kept.push(page.unwrap().items);
        }
        assert!(kept[0] == kept[1]);
    }

    #[tokio::test]
    async fn oversized_key_is_rejected_before_any_write() {
        let store = Store::Memory(Memory::shared());
        let layout = Layout::new(store.instance_prefix("restored").await.unwrap());
        let longest = store.limits().key_bytes - layout.longest_bytes(&[]);
        let restore = async |key_bytes: usize| {
            let database = versions(&vec![b'a'; key_bytes].into(), 1);
            restore(&store, "restored", database, Bump::default()).await
        };
        let refusal = restore(longest + 1).await.unwrap_err().to_string();
        assert!(
            refusal.contains(&format!("more than {longest} ")),
            "{refusal}"
        );
        restore(longest).await.unwrap();
    }

    #[tokio::test]
    async fn oversized_role_is_rejected_before_any_write() {
        let store = Store::Memory(Memory::shared());
        let max = store.limits().value_bytes;
        let restore = async |role_bytes: usize| {
            let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
            writer.bucket(bucket::AUTH_ROLES).unwrap();
            writer.put(b"r".to_vec(), vec![0; role_bytes]).unwrap();
            writer.bucket(bucket::KEY).unwrap();
            writer.bucket(bucket::META).unwrap();
            restore(&store, "restored", database(writer), Bump::default()).await
        };
        let role = "r".to_owned();
        let refused = restore(max + 1).await;
        assert_eq!(refused, Err(Error::RoleTooLarge { role, max }));
        restore(max).await.unwrap();
    }

    #[tokio::test]
    async fn live_key_map_does_not_retain_records() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(store.instance_prefix("restored").await.unwrap());
        let mut loader = KeyspaceLoader::new(&store, &layout, None);
        let stored = KeyValue {
            key: "a".into(),
            value: "v".into(),
            create_revision: 2,
            mod_revision: 2,
            version: 1,
            ..KeyValue::default()
        };
        let record = Bytes::from(stored.encode_to_vec());
        let stored = KeyValue::decode(record.clone()).unwrap();
        loader
            .change(Revision::first_of(2), stored, false)
            .await
            .unwrap();
        assert_eq!(loader.live.len(), 1);
        assert!(record.is_unique());
    }

    #[tokio::test]
    async fn read_ahead_is_limited_in_bytes() {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        writer.bucket(bucket::KEY).unwrap();
        for name in 0..5 {
            let half = vec![0; CHUNK_BYTES / 2];
            writer.put(vec![name], half).unwrap();
        }
        let mut records = read(&database(writer), bucket::KEY);
        let mut counts = Vec::new();
        while let Some(chunk) = records.chunks.recv().await {
            counts.push(chunk.unwrap().len());
        }
        assert_eq!(counts, [2, 2, 1]);
    }

    #[tokio::test]
    async fn non_etcd_bolt_file_is_rejected() {
        let store = Store::Memory(Memory::new());
        for (buckets, is_etcds) in [
            (&["jobs"][..], false),
            (&["key"][..], false),
            (&["key", "meta"][..], true),
        ] {
            let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
            for name in buckets {
                writer.bucket(name).unwrap();
            }
            let restored = restore(&store, "restored", database(writer), Bump::default()).await;
            assert_eq!(restored.is_ok(), is_etcds, "{buckets:?}");
        }
    }
}
