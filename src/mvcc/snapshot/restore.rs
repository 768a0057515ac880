//! Makes a keyspace out of a file.

use super::loader::Filling;
use super::*;
use crate::bolt::Database;
use crate::error::Result;
use crate::mvcc::keyspace::{AuthState, Layout, Revision, State};
use crate::mvcc::lease;
use crate::mvcc::maintenance::alarm;
use crate::mvcc::tenant::limits;
use crate::pb::etcdserverpb::AlarmMember;
use crate::pb::mvccpb::KeyValue;
use crate::store::{BatchId, Consistency, Direction, PageLimit, Store};
use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;
use std::sync::Arc;
use tokio::sync::mpsc;

/// Of the records of a file, so much is read at once, and as much again while that is stored.
const CHUNK_BYTES: usize = 1 << 20;
/// What is shown of a key that is too long.
const KEY_SHOWN_BYTES: usize = 60;

/// Makes clients that remember a newer revision read anew: the keyspace goes on at a later
/// revision, and all before is compacted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Bump {
    /// Added to the newest revision.
    pub by: i64,
    /// All up to the newest revision is compacted.
    pub mark_compacted: bool,
}

/// What was restored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The newest revision.
    pub revision: i64,
    /// The compacted revision; -1: none.
    pub compacted: i64,
    /// Live keys.
    pub keys: usize,
    /// Changes of keys.
    pub changes: usize,
    /// Leases.
    pub leases: usize,
}

/// A record on its way out of a file.
type Record = (Bytes, Bytes);

/// Restores a file into the instance `name` of a store, which must have nothing in it.
///
/// What is half restored is refused by whoever opens it. The same file makes the same keyspace, to
/// the byte; see [`settle`].
pub async fn restore(
    store: &Store,
    name: &str,
    database: Arc<Database>,
    bump: Bump,
) -> Result<Restored> {
    for required in [bucket::KEY, bucket::META] {
        if database.bucket(required)?.is_none() {
            return Err(damaged("there is no keyspace in it"));
        }
    }
    let layout = Layout::new(store.instance_prefix(name).await?);
    if !is_empty(store, &layout).await? {
        let sentence = format!(
            "the keyspace {name} is not empty, and nothing is restored over it: take a new directory or \
             another --instance, or let a server that works in another one delete it \
             (`kvtool instance delete {name}`)"
        );
        return Err(StoreError::Fatal(sentence.into()).into());
    }
    let (file, within) = (database.clone(), layout.clone());
    let limits = store.limits();
    // On a thread of its own, as reading waits for the disk.
    let checking = tokio::task::spawn_blocking(move || {
        check_roles(&file, limits.value_bytes)?;
        check_keys(&file, &within, limits.key_bytes)
    });
    checking.await.unwrap_or(Err(Error::Stopped))?;
    let mut into = Filling::new(store, &layout, None);
    into.commit().await?;
    let records = |bucket| read(&database, bucket);

    let mut changes = records(bucket::KEY);
    while let Some((at, value)) = changes.next().await? {
        let (at, is_deletion) = revision(&at).ok_or(damaged("a revision"))?;
        let stored = KeyValue::decode(value).map_err(|_| damaged("a key and its value"))?;
        into.change(at, stored, is_deletion).await?;
    }
    let mut count = 0;
    let mut leases = records(bucket::LEASE);
    while let Some((_, lease)) = leases.next().await? {
        let stored = StoredLease::decode(lease).map_err(|_| damaged("a lease"))?;
        let left = match stored.remaining_ttl {
            0 => stored.ttl,
            left => left,
        };
        let lease = lease::undated(stored.ttl, left);
        into.set(layout.lease(stored.id), lease.encode()).await?;
        count += 1;
    }
    let mut raised = Vec::new();
    let mut alarms = records(bucket::ALARM);
    while let Some((alarm, _)) = alarms.next().await? {
        raised.push(AlarmMember::decode(alarm).map_err(|_| damaged("an alarm"))?);
    }
    into.set(layout.meta(alarm::META), alarm::encode(&raised))
        .await?;
    let auth = rules(&mut into, &layout, &database).await?;
    let mut compacted = -1;
    let mut meta = records(bucket::META);
    while let Some((key, value)) = meta.next().await? {
        if key == SCHEDULED_COMPACTION || key == FINISHED_COMPACTION {
            compacted = compacted.max(revision(&value).ok_or(damaged("a compaction"))?.0.main);
        }
    }
    let newest = into.newest.max(compacted);
    let revision = newest
        .checked_add(bump.by)
        .ok_or(damaged("the newest revision"))?;
    if bump.mark_compacted {
        compacted = revision;
    }
    let mut state = State {
        revision,
        compacted,
        auth,
        ..State::new(BatchId::NOBODY)
    };
    alarm::note(&mut state, &raised);
    let restored = Restored {
        revision,
        compacted,
        keys: into.live.len(),
        changes: into.changes,
        leases: count,
    };
    into.end(&state).await?;
    Ok(restored)
}

/// Takes in the users and roles of a file, and whether they matter.
pub async fn rules(
    into: &mut Filling<'_>,
    layout: &Layout,
    database: &Arc<Database>,
) -> Result<AuthState> {
    let mut auth = AuthState::default();
    let mut settings = read(database, bucket::AUTH);
    while let Some((key, value)) = settings.next().await? {
        if key == AUTH_ENABLED {
            auth.enabled = value == [1].as_slice();
        } else if key == AUTH_REVISION {
            let revision = value
                .first_chunk()
                .ok_or(damaged("the revision of users"))?;
            auth.revision = u64::from_be_bytes(*revision);
        }
    }
    for (bucket, first) in [
        (bucket::AUTH_ROLES, layout.role("")),
        (bucket::AUTH_USERS, layout.user("")),
    ] {
        let mut rules = read(database, bucket);
        while let Some((name, value)) = rules.next().await? {
            let mut key = BytesMut::from(&first[..]);
            key.put_slice(&name);
            into.set(key.freeze(), value).await?;
        }
    }
    Ok(auth)
}

/// Refuses a role that is longer than what the store takes as one record.
pub fn check_roles(database: &Database, max: usize) -> Result<()> {
    let Some(roles) = database.bucket(bucket::AUTH_ROLES)? else {
        return Ok(());
    };
    roles.walk(|name, role, _| match role.len() > max {
        true => Err(Error::RoleTooLarge {
            role: String::from_utf8_lossy(name).into_owned(),
            max,
        }),
        false => Ok(()),
    })
}

/// Refuses a key that is longer than what the store can keep, and delete again, also where it was deleted.
fn check_keys(database: &Database, layout: &Layout, key_bytes_max: usize) -> Result<()> {
    let Some(changes) = database.bucket(bucket::KEY)? else {
        return Ok(());
    };
    changes.walk::<Error>(|_, value, _| {
        let KeyValue { key, .. } =
            KeyValue::decode(value).map_err(|_| damaged("a key and its value"))?;
        check_key(&key, layout, key_bytes_max)
    })
}

/// Refuses one key that is too long.
pub fn check_key(key: &[u8], layout: &Layout, key_bytes_max: usize) -> Result<()> {
    if layout.longest_bytes(key) <= key_bytes_max {
        return Ok(());
    }
    let sentence = format!(
        "the key \"{}...\" has {} bytes, and here none may have more than {} (a zero counts twice): \
         where this keyspace is from, delete the key, put another, compact up to that one \
         (`etcdctl compaction --physical REVISION`), and try again with what is left",
        key[..KEY_SHOWN_BYTES.min(key.len())].escape_ascii(),
        key.len(),
        key_bytes_max - layout.longest_bytes(&[]),
    );
    Err(StoreError::Fatal(sentence.into()).into())
}

async fn is_empty(store: &Store, layout: &Layout) -> Result<bool> {
    let view = store.view(Consistency::Linearizable).await?;
    let two = PageLimit {
        items: 2,
        bytes: usize::MAX,
    };
    let mut end = layout.prefix().to_vec();
    end.push(0xff);
    let found = view
        .scan(layout.prefix(), &end, two, Direction::Forward)
        .await?;
    // What it is allowed may have been said before.
    let allowed = layout.meta(limits::META);
    Ok(found.items.iter().all(|(key, _)| *key == allowed))
}

/// The records of a bucket, as they are read.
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

/// Reads a bucket on a thread of its own, as reading waits for the disk. One that is not there is
/// empty: older etcds have fewer.
fn read(database: &Arc<Database>, bucket: &'static str) -> Records {
    let (chunks, read) = mpsc::channel(1);
    let database = database.clone();
    tokio::task::spawn_blocking(move || {
        let (mut chunk, mut bytes) = (Vec::new(), 0);
        let walked = database.bucket(bucket).and_then(|found| match found {
            None => Ok(()),
            Some(found) => found.walk(|key, value, _| {
                chunk.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
                bytes += key.len() + value.len();
                if bytes < CHUNK_BYTES {
                    return Ok(());
                }
                bytes = 0;
                let sent = chunks.blocking_send(Ok(std::mem::take(&mut chunk)));
                sent.map_err(|_| BoltError::Damaged("nobody reads it any more"))
            }),
        });
        // Nobody hears it who has given up before.
        let _ = chunks.blocking_send(walked.map(|()| chunk).map_err(Error::from));
    });
    Records {
        chunks: read,
        chunk: Vec::new().into_iter(),
    }
}

/// A revision that etcd has written, and whether it is that of a deletion.
fn revision(bytes: &[u8]) -> Option<(Revision, bool)> {
    let (main, rest) = bytes.split_first_chunk()?;
    let (sub, rest) = rest.strip_prefix(b"_")?.split_first_chunk()?;
    let main = i64::from_be_bytes(*main);
    let sub = u32::try_from(i64::from_be_bytes(*sub)).ok()?;
    let is_deletion = match rest {
        [] => false,
        [b't'] => true,
        _ => return None,
    };
    (main >= 0).then_some((Revision { main, sub }, is_deletion))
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

    /// So many versions of one key.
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
    async fn what_becomes_of_single_attempts_changes_nothing() {
        // They fill several batches.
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
    async fn a_key_that_is_too_long_is_named_before_anything_is_written() {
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
    async fn a_role_that_is_too_large_is_named_before_anything_is_written() {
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
    async fn what_is_known_of_live_keys_keeps_no_record_in_memory() {
        let store = Store::Memory(Memory::new());
        let layout = Layout::new(store.instance_prefix("restored").await.unwrap());
        let mut into = Filling::new(&store, &layout, None);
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
        into.change(Revision::first_of(2), stored, false)
            .await
            .unwrap();
        assert_eq!(into.live.len(), 1);
        assert!(record.is_unique());
    }

    #[tokio::test]
    async fn what_is_read_ahead_is_bounded_in_bytes() {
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
    async fn a_file_of_another_program_is_refused() {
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
