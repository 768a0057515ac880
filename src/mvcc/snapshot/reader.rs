//! Reads the keys and the history of a snapshot file in place.
//!
//! The file is ordered by revision, so a read in key order first builds an [`Index`] of the live
//! keys. Values stay in the file.

use super::restore::revision;
use super::{StoredLease, bucket, corrupt_file, is_compaction};
use crate::bolt::{BoltError, Database};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{KeyRange, Revision};
use crate::pb::authpb::User;
use crate::pb::etcdserverpb::AlarmMember;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use prost::Message;
use std::collections::HashMap;

/// Replaced versions stay in an index until it has this many entries, and after that until it has
/// grown by half. Unit tests use a low number.
const UNSORTED_ENTRIES: usize = if cfg!(test) { 8 } else { 1 << 18 };

/// A database in etcd's format.
pub(crate) struct SnapshotReader {
    pub(crate) database: Database,
    /// The compacted revision, or 0 if there is none.
    pub(crate) compacted: i64,
}

/// A change in the file.
pub(crate) struct StoredChange<'a> {
    pub(crate) at: Revision,
    pub(crate) is_deletion: bool,
    /// The new version. A deletion has only a key. The key is empty in the record that marks a
    /// revision bump.
    pub(crate) kv: KeyValue,
    record: &'a [u8],
    position: Option<u64>,
}

/// The live keys of a range.
pub(crate) struct Index {
    /// The revision at which the keys are live.
    pub(crate) revision: i64,
    /// The keys in order.
    pub(crate) entries: Vec<Entry>,
    /// The records of a tiny database, which have no position of their own in the file.
    inline: Vec<u8>,
}

/// A version of a key. There is one for every live key, so it is kept small.
pub(crate) struct Entry {
    pub(crate) key: Box<[u8]>,
    /// The version number, or 0 for a deletion.
    pub(crate) version: i64,
    pub(crate) lease: i64,
    pub(crate) value_bytes: u32,
    record_bytes: u32,
    /// Where the record starts: in [`Index::inline`] for a tiny database, and otherwise in the
    /// file.
    position: u64,
}

impl SnapshotReader {
    /// Fails if the database is not etcd's.
    pub(crate) fn new(database: Database) -> Result<Self> {
        let keys = database.bucket(bucket::KEY)?;
        let meta = database.bucket(bucket::META)?;
        let (Some(_), Some(meta)) = (keys, meta) else {
            return Err(corrupt_file("the key or meta bucket is missing"));
        };

        let mut compacted = 0;
        meta.walk::<Error>(|key, value, _| {
            if is_compaction(key) {
                let (at, _) = revision(value).ok_or(corrupt_file("invalid compaction revision"))?;
                compacted = at.main.max(compacted);
            }
            Ok(())
        })?;
        Ok(Self {
            database,
            compacted,
        })
    }

    /// Calls `visit` with every change in revision order, or with the error for a malformed one.
    pub(crate) fn changes<E: From<BoltError>>(
        &self,
        mut visit: impl FnMut(Result<StoredChange<'_>>) -> Result<(), E>,
    ) -> Result<(), E> {
        let Some(changes) = self.database.bucket(bucket::KEY)? else {
            return Ok(());
        };
        changes.walk_with_positions(|key, record, _, position| {
            visit(match (revision(key), KeyValue::decode(record)) {
                (Some((at, is_deletion)), Ok(kv)) => Ok(StoredChange {
                    at,
                    is_deletion,
                    kv,
                    record,
                    position,
                }),
                (Some(_), Err(_)) => Err(corrupt_file("invalid key-value record")),
                (None, _) => Err(corrupt_file("invalid revision")),
            })
        })
    }

    /// Returns the revision that a read at `revision` sees, where 0 is the latest one.
    pub(crate) fn resolve(&self, revision: i64) -> Result<i64> {
        // An index of an empty range checks the revision and finds the latest one, but holds no
        // keys.
        let nothing = KeyRange::Span(Bytes::new(), Some(Bytes::new()));
        Ok(self.index(&nothing, revision)?.revision)
    }

    /// Lists the keys in `range` at `revision`, where 0 is the latest one.
    pub(crate) fn index(&self, range: &KeyRange, revision: i64) -> Result<Index> {
        if revision > 0 && revision < self.compacted {
            return Err(Error::Compacted);
        }

        let mut entries = Vec::new();
        let mut inline = Vec::new();
        let mut newest = self.compacted.max(1);
        let mut entries_max = UNSORTED_ENTRIES;
        self.changes::<Error>(|change| {
            let change = change?;
            newest = newest.max(change.at.main);
            if (revision > 0 && change.at.main > revision) || !range.contains(&change.kv.key) {
                return Ok(());
            }

            let position = change.position.unwrap_or_else(|| {
                inline.extend_from_slice(change.record);
                (inline.len() - change.record.len()) as u64
            });
            entries.push(Entry {
                key: Box::from(&change.kv.key[..]),
                version: if change.is_deletion {
                    0
                } else {
                    change.kv.version.max(1)
                },
                lease: change.kv.lease,
                value_bytes: change.kv.value.len() as u32,
                record_bytes: change.record.len() as u32,
                position,
            });
            if entries.len() >= entries_max {
                keep_live(&mut entries);
                entries_max = UNSORTED_ENTRIES.max(entries.len() / 2 * 3);
            }
            Ok(())
        })?;

        if revision > newest {
            return Err(Error::FutureRevision);
        }
        keep_live(&mut entries);
        Ok(Index {
            revision: if revision > 0 { revision } else { newest },
            entries,
            inline,
        })
    }

    /// Reads the version that an entry of `index` refers to.
    pub(crate) fn read(&self, index: &Index, entry: &Entry) -> Result<KeyValue> {
        let position = entry.position;
        let length = entry.record_bytes as usize;
        let record = match index
            .inline
            .get(position as usize..position as usize + length)
        {
            Some(record) => record.to_vec(),
            None => self.database.read_at(position, length)?,
        };
        let kv = KeyValue::decode(Bytes::from(record));
        kv.map_err(|_| corrupt_file("invalid key-value record"))
    }

    /// Returns the granted TTL of every lease.
    pub(crate) fn leases(&self) -> Result<HashMap<i64, i64>> {
        let leases = self.stored_leases()?.into_iter();
        Ok(leases.map(|lease| (lease.id, lease.ttl)).collect())
    }

    pub(crate) fn stored_leases(&self) -> Result<Vec<StoredLease>> {
        let mut stored = Vec::new();
        if let Some(leases) = self.database.bucket(bucket::LEASE)? {
            leases.walk::<Error>(|_, record, _| {
                let lease = StoredLease::decode(record);
                stored.push(lease.map_err(|_| corrupt_file("invalid lease record"))?);
                Ok(())
            })?;
        }
        Ok(stored)
    }

    /// Returns the hash of a user's password, which is empty if there is no such user or password.
    pub(crate) fn password_hash(&self, name: &str) -> Result<Bytes> {
        let mut hash = Bytes::new();
        if let Some(users) = self.database.bucket(bucket::AUTH_USERS)? {
            users.walk::<Error>(|key, record, _| {
                if key == name.as_bytes() {
                    let user = User::decode(record);
                    hash = user
                        .map_err(|_| corrupt_file("invalid user record"))?
                        .password;
                }
                Ok(())
            })?;
        }
        Ok(hash)
    }

    /// Returns the active alarms.
    pub(crate) fn alarms(&self) -> Result<Vec<AlarmMember>> {
        let mut raised = Vec::new();
        if let Some(alarms) = self.database.bucket(bucket::ALARM)? {
            alarms.walk::<Error>(|record, _, _| {
                let alarm = AlarmMember::decode(record);
                raised.push(alarm.map_err(|_| corrupt_file("invalid alarm record"))?);
                Ok(())
            })?;
        }
        Ok(raised)
    }
}

/// Sorts entries by key, and keeps the last of each key unless it is a deletion.
fn keep_live(entries: &mut Vec<Entry>) {
    entries.sort_by(|a, b| a.key.cmp(&b.key));
    // The sort is stable, so the versions of a key stay in revision order. `dedup_by` keeps the
    // earlier of two entries, so the later one is swapped into its place.
    entries.dedup_by(|later, earlier| {
        let is_same = later.key == earlier.key;
        if is_same {
            std::mem::swap(later, earlier);
        }
        is_same
    });
    entries.retain(|entry| entry.version != 0);
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bolt::Writer;
    use std::collections::BTreeMap;

    /// The index drops replaced versions several times while it is built.
    #[test]
    fn index_has_the_live_version_of_each_key_at_every_revision() {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        writer.bucket(bucket::KEY).unwrap();
        let mut live: BTreeMap<Bytes, KeyValue> = BTreeMap::new();
        let mut states = Vec::new();
        for main in 2..200_i64 {
            let kv = KeyValue {
                key: (main * main % 37).to_string().into(),
                value: main.to_string().into(),
                mod_revision: main,
                version: 1,
                ..KeyValue::default()
            };
            let mut name = [&main.to_be_bytes()[..], &b"_"[..], &[0; 8][..]].concat();
            if main % 3 == 0 {
                name.push(b't');
                live.remove(&kv.key);
            } else {
                live.insert(kv.key.clone(), kv.clone());
            }
            writer.put(name, kv.encode_to_vec()).unwrap();
            states.push((main, Vec::from_iter(live.values().cloned())));
        }
        writer.bucket(bucket::META).unwrap();
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        let reader = SnapshotReader::new(Database::open(file, bytes).unwrap()).unwrap();
        for (main, expected) in states {
            let index = reader
                .index(&KeyRange::Span(Bytes::new(), None), main)
                .unwrap();
            let found = index
                .entries
                .iter()
                .map(|it| reader.read(&index, it).unwrap());
            assert_eq!(Vec::from_iter(found), expected, "revision {main}");
        }
    }
}
