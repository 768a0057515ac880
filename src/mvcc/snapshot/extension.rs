//! Writes a snapshot that consists of an older snapshot and later changes.
//!
//! [`Extension::new`] copies the history of the older snapshot, the *base*. The caller then appends
//! changes and updates the leases, users and roles, which [`Extension::finish`] writes.
//!
//! Data that comes from kine has a *sparse history*: its changes carry no versions, and some
//! revisions have no change. The versions are then counted here, and the result is marked as
//! compacted at its last revision, so that the gaps are never read.

use super::listing::{buffered, put_leases, unbuffered};
use super::reader::SnapshotReader;
use super::restore::revision;
use super::space::SpaceCheckedFile;
use super::{
    AUTH_ENABLED, AUTH_REVISION, SCHEDULED_COMPACTION, UNKNOWN_LEASE_SECONDS, bucket, corrupt_file,
    failed,
};
use crate::bolt::{Database, Writer};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::Revision;
use crate::mvcc::read::etcd_record::revision_key;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use prost::Message;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fs::File;
use std::io::BufWriter;

/// The buckets that etcd expects, apart from those for keys and leases.
const OTHER_BUCKETS: [&str; 8] = [
    bucket::ALARM,
    bucket::AUTH,
    bucket::AUTH_ROLES,
    bucket::AUTH_USERS,
    bucket::CLUSTER,
    bucket::MEMBERS,
    bucket::MEMBERS_REMOVED,
    bucket::META,
];

type Records = BTreeMap<Vec<u8>, Vec<u8>>;

/// The users and roles of a snapshot, each by name and in etcd's encoding.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Auth {
    #[prost(bool, tag = "1")]
    pub(crate) enabled: bool,
    #[prost(uint64, tag = "2")]
    pub(crate) revision: u64,
    #[prost(btree_map = "string, bytes", tag = "3")]
    users: BTreeMap<String, Vec<u8>>,
    #[prost(btree_map = "string, bytes", tag = "4")]
    roles: BTreeMap<String, Vec<u8>>,
}

impl Auth {
    pub(crate) fn read(database: &Database) -> Result<Self> {
        let named = |name| -> Result<_> {
            let records = records(database, name)?.into_iter();
            let text = |name: Vec<u8>| String::from_utf8_lossy(&name).into_owned();
            Ok(records.map(|(name, value)| (text(name), value)).collect())
        };

        let settings = records(database, bucket::AUTH)?;
        let revision = settings
            .get(AUTH_REVISION)
            .and_then(|record| record.first_chunk());
        Ok(Self {
            enabled: settings
                .get(AUTH_ENABLED)
                .is_some_and(|record| record == &[1]),
            revision: revision.map_or(0, |bytes| u64::from_be_bytes(*bytes)),
            users: named(bucket::AUTH_USERS)?,
            roles: named(bucket::AUTH_ROLES)?,
        })
    }

    /// Returns the records of the bucket `name`, if it is one of the three for auth.
    fn bucket(&self, name: &str) -> Option<Records> {
        let named = match name {
            bucket::AUTH_USERS => self.users.clone(),
            bucket::AUTH_ROLES => self.roles.clone(),
            bucket::AUTH => {
                return Some(Records::from([
                    (AUTH_ENABLED.into(), vec![self.enabled.into()]),
                    (AUTH_REVISION.into(), self.revision.to_be_bytes().into()),
                ]));
            }
            _ => return None,
        };
        Some(Records::from_iter(
            named.into_iter().map(|(name, value)| (name.into(), value)),
        ))
    }
}

fn records(database: &Database, name: &str) -> Result<Records> {
    let mut records = Records::new();
    if let Some(bucket) = database.bucket(name)? {
        bucket.walk::<Error>(|key, value, _| {
            records.insert(key.into(), value.into());
            Ok(())
        })?;
    }
    Ok(records)
}

/// What an [`Extension`] remembers of a key's latest change.
struct LiveKey {
    /// The ID of the key's lease, or 0 if it has none.
    lease: i64,
    version: i64,
}

/// A snapshot that is being written. It omits the alarms, which describe the old cluster.
pub(crate) struct Extension<'a> {
    base: &'a Database,
    out: Writer<BufWriter<SpaceCheckedFile>>,
    /// Whether the changes have no versions and the revisions have gaps, as with kine (ADR 36).
    has_sparse_history: bool,
    /// The position of the last change that was written.
    last: Revision,
    /// The live keys that have a lease, because each such lease must be written. With a sparse
    /// history it has all live keys, so that their versions can be counted.
    keys: HashMap<Box<[u8]>, LiveKey>,
    /// The TTLs of all known leases, including ended ones.
    pub(crate) ttls: HashMap<i64, i64>,
    /// The leases to write in addition to those of the live keys.
    pub(crate) leases: HashSet<i64>,
    pub(crate) auth: Auth,
}

impl<'a> Extension<'a> {
    /// Copies the changes of `base` to `file`. `progress` receives the numbers of bytes copied.
    pub(crate) fn new(
        base: &'a SnapshotReader,
        file: File,
        has_sparse_history: bool,
        progress: impl Fn(u64),
    ) -> Result<Self> {
        let mut out = Writer::new(buffered(file)).map_err(|error| failed(&error))?;
        out.bucket(bucket::KEY).map_err(|error| failed(&error))?;
        let ttls = base.leases()?;
        let mut extension = Self {
            base: &base.database,
            out,
            has_sparse_history,
            last: Revision::first_of(0),
            keys: HashMap::new(),
            leases: ttls.keys().copied().collect(),
            ttls,
            auth: Auth::read(&base.database)?,
        };

        let changes = base.database.bucket(bucket::KEY)?;
        let changes = changes.ok_or(corrupt_file("the key bucket is missing"))?;
        changes.walk(|key, record, _| {
            progress(record.len() as u64);
            let (at, is_deletion) = revision(key).ok_or(corrupt_file("invalid revision"))?;
            let record = Bytes::copy_from_slice(record);
            let kv = KeyValue::decode(record.clone());
            let kv = kv.map_err(|_| corrupt_file("invalid key-value record"))?;

            // A base with a sparse history may end with an empty key, whose only purpose is to
            // record the snapshot's revision. Drop it, because `finish` records the new revision.
            if has_sparse_history && kv.key.is_empty() {
                return Ok(());
            }
            extension.track(&kv, is_deletion);
            // With the last slice of `record` gone, its conversion to a vector need not copy it.
            drop(kv);
            extension.write(at, is_deletion, record.into())
        })?;
        Ok(extension)
    }

    /// Adds the next change. A deletion has the version 0.
    pub(crate) fn change(&mut self, mut kv: KeyValue) -> Result<()> {
        let at = self.next(kv.mod_revision)?;
        let is_deletion = kv.version == 0;
        if self.has_sparse_history {
            match self.keys.get(&kv.key[..]) {
                Some(live) => kv.version = live.version + 1,
                // kine fills a gap in its revisions with the deletion of a key that never existed.
                None if is_deletion => return Ok(()),
                None => {}
            }
        }
        if is_deletion {
            kv = KeyValue {
                key: kv.key,
                ..KeyValue::default()
            };
        }

        self.track(&kv, is_deletion);
        self.write(at, is_deletion, kv.encode_to_vec())
    }

    /// Returns the position of the next change, which belongs to the revision `main`.
    fn next(&self, main: i64) -> Result<Revision> {
        match main.cmp(&self.last.main) {
            Ordering::Less => Err(corrupt_file("changes are out of order")),
            Ordering::Equal => Ok(self.last.next()),
            Ordering::Greater => Ok(Revision::first_of(main)),
        }
    }

    /// Updates `keys` for a change.
    fn track(&mut self, kv: &KeyValue, is_deletion: bool) {
        let is_tracked = !is_deletion && (self.has_sparse_history || kv.lease != 0);
        if is_tracked {
            let live = LiveKey {
                lease: kv.lease,
                version: kv.version,
            };
            self.keys.insert(kv.key[..].into(), live);
        } else {
            self.keys.remove(&kv.key[..]);
        }
    }

    fn write(&mut self, at: Revision, is_deletion: bool, record: Vec<u8>) -> Result<()> {
        self.last = at;
        let key = revision_key(at.main, at.sub, is_deletion);
        self.out.put(key, record).map_err(|error| failed(&error))
    }

    /// Completes the snapshot at `revision`, without a hash at its end. Returns the number of
    /// leases that got a placeholder, because their TTL is unknown.
    pub(crate) fn finish(mut self, revision: i64) -> Result<usize> {
        // A snapshot's revision is that of its last record. If no change has `revision`, add a
        // record with an empty key there.
        if self.has_sparse_history && self.last.main < revision {
            self.write(Revision::first_of(revision), false, Vec::new())?;
        }

        let mut names = BTreeSet::from(OTHER_BUCKETS.map(String::from));
        names.extend(self.base.buckets()?);
        let mut buckets = Vec::new();
        for name in names {
            let mut records = match (name.as_str(), self.auth.bucket(&name)) {
                (bucket::KEY | bucket::LEASE, _) => continue,
                (bucket::ALARM, _) => Records::new(),
                (_, Some(records)) => records,
                (_, None) => records(self.base, &name)?,
            };
            // Every retained revision of a kvtool keyspace must have a change (ADR 4). A sparse
            // history has gaps, so mark all of it as compacted.
            if self.has_sparse_history && name == bucket::META {
                records.insert(
                    SCHEDULED_COMPACTION.into(),
                    revision_key(revision, 0, false),
                );
            }
            buckets.push((name, records));
        }

        self.leases
            .extend(self.keys.values().map(|live| live.lease));
        self.leases.remove(&0);
        let unknown = self
            .leases
            .iter()
            .filter(|id| !self.ttls.contains_key(id))
            .count();

        let write = move || {
            let ttl_of = |id| *self.ttls.get(&id).unwrap_or(&UNKNOWN_LEASE_SECONDS);
            let mut out = self.out;
            put_leases(&mut out, self.leases, ttl_of)?;
            for (name, records) in buckets {
                out.bucket(&name)?;
                for (key, value) in records {
                    out.put(key, value)?;
                }
            }
            unbuffered(out.finish()?)
        };
        write().map_err(|error| failed(&error))?;
        Ok(unknown)
    }
}
