//! Turns the records of a dump into batches, and holds back its Kubernetes objects, because their
//! order depends on each other.

use super::backlog::Backlog;
use super::leases::Dumped;
use super::objects::Objects;
use super::rewrite::Rewrite;
use crate::cli::commands::decryption::Decryption;
use crate::error::UsageError;
use crate::output::progress;
use crate::shard::{Configuration, check_size};
use crate::source::dump::{DumpFile, Record, invalid};
use anyhow::{Result, bail};
use bytes::Bytes;
use tokio::sync::mpsc;

/// The size of a batch. With the overhead of a transaction, it stays below etcd's default limit.
const BATCH_BYTES: usize = 512 << 10;

/// A key to load. It has an encoding so that it can wait in a temporary file.
#[derive(prost::Message)]
pub(super) struct Entry {
    #[prost(uint64, tag = "1")]
    pub(super) line: u64,
    #[prost(bytes = "bytes", tag = "2")]
    pub(super) key: Bytes,
    #[prost(bytes = "bytes", tag = "3")]
    pub(super) value: Bytes,
    #[prost(int64, tag = "4")]
    pub(super) lease: i64,
    /// The granted TTL of the lease, if the dump has it. It is 0 if the lease had expired.
    #[prost(int64, optional, tag = "5")]
    pub(super) lease_ttl: Option<i64>,
    /// Whether `lease` stands in for the one in the dump.
    #[prost(bool, tag = "6")]
    pub(super) has_substitute: bool,
    /// The revision of the key's last change, or 0 if the dump lacks it.
    #[prost(int64, tag = "7")]
    pub(super) mod_revision: i64,
    /// Whether the previous attempt to write the entry has found its key on the server.
    #[prost(bool, tag = "8")]
    pub(super) is_on_server: bool,
}

impl From<Record> for Entry {
    fn from(record: Record) -> Self {
        Self {
            line: record.line,
            key: record.kv.key,
            value: record.kv.value,
            lease: record.kv.lease,
            lease_ttl: record.lease_ttl,
            has_substitute: false,
            mod_revision: record.kv.mod_revision,
            is_on_server: false,
        }
    }
}

/// How records become batches.
pub(super) struct Rules {
    pub(super) rewrites: Vec<Rewrite>,
    pub(super) has_leases: bool,
    /// The partitions of a sharded service, each of whose groups gets its own batches.
    pub(super) service: Option<Configuration>,
    pub(super) batch_keys: usize,
    pub(super) decryption: Decryption,
}

impl Rules {
    /// Applies the flags to a record. Returns its old key if a rewrite matches.
    pub(super) fn apply(&self, record: &mut Record) -> Option<Bytes> {
        if !self.has_leases {
            record.kv.lease = 0;
            record.lease_ttl = None;
        }

        let mut rewrites = self.rewrites.iter();
        let key = rewrites.find_map(|rewrite| rewrite.apply(&record.kv.key))?;
        Some(std::mem::replace(&mut record.kv.key, key.into()))
    }
}

/// Returns the leases of a dump. Fails if the dump has no key, or if `--rewrite-prefix` empties a key
/// or matches none. With a mistyped prefix, all keys would keep their names. This blocks.
pub(super) fn preview(file: &DumpFile, rules: &Rules) -> Result<Dumped> {
    if file.records == 0 {
        bail!(UsageError::new(
            "it has no records: check the source and the selection of the dump"
        ));
    }
    let mut leases = Dumped::default();
    if rules.rewrites.is_empty() && !file.has_leases {
        return Ok(leases);
    }

    let mut has_match = false;
    file.read(|mut record| {
        let old_key = rules.apply(&mut record);
        if record.kv.key.is_empty() {
            let problem = "the key is empty after --rewrite-prefix";
            return Err(invalid(record.line, problem));
        }
        has_match |= old_key.is_some();
        leases.add(&record, old_key.is_some_and(|key| key != record.kv.key))
    })?;

    if !rules.rewrites.is_empty() && !has_match {
        bail!(UsageError::new(
            "no key begins with a prefix of --rewrite-prefix: correct it, or omit it to load the \
             keys under their own names"
        ));
    }
    Ok(leases)
}

/// Returns the Kubernetes objects of a dump, and sends its other records in batches. This blocks.
pub(super) fn read(
    file: &DumpFile,
    rules: &Rules,
    out: &mpsc::Sender<Vec<Entry>>,
) -> Result<Objects> {
    let bar = progress::counted("loading", "keys");
    bar.set_length(file.records);
    let mut objects = Objects::new(&file.path);
    let service = rules.service.as_ref();
    let groups = Vec::from_iter(
        service
            .iter()
            .flat_map(|known| known.assignments().into_keys()),
    );
    let index_of_group = |key: &[u8]| {
        let owner = service?.partition_of(key)?;
        groups.binary_search(&owner.group).ok()
    };
    let mut batches = Vec::from_iter((0..groups.len().max(1)).map(|_| OpenBatch::default()));
    let mut backlog = Backlog::new(batches.len(), &file.path, out, &bar);

    file.read(|mut record| {
        let old_key = rules.apply(&mut record);
        let old_key = old_key.filter(|key| *key != record.kv.key);
        if service.is_some() {
            // A dry run must find this too.
            let checked = check_size(&record.kv.key, &record.kv.value);
            checked.map_err(|error| invalid(record.line, error))?;
        } else {
            let Some(other) = objects.hold_if_object(record, old_key, &rules.decryption)? else {
                bar.inc(1);
                return Ok(());
            };
            record = other;
        }

        let group = index_of_group(&record.kv.key).unwrap_or_default();
        match batches[group].add(record.into(), rules.batch_keys) {
            Some(full) => backlog.push(group, full),
            None => Ok(()),
        }
    })?;

    for (group, batch) in batches.into_iter().enumerate() {
        if !batch.entries.is_empty() {
            backlog.push(group, batch.entries)?;
        }
    }
    backlog.send_all()?;
    bar.finish_and_clear();
    Ok(objects)
}

/// A batch that may get more entries.
#[derive(Default)]
struct OpenBatch {
    entries: Vec<Entry>,
    bytes: usize,
}

impl OpenBatch {
    /// Adds an entry. If that does not fit, it starts a new batch, and the full one is returned.
    fn add(&mut self, entry: Entry, keys_max: usize) -> Option<Vec<Entry>> {
        // A transaction names each key three times: in a comparison, in a put and in a read.
        let size = 3 * entry.key.len() + entry.value.len();
        let is_too_large = !self.entries.is_empty() && self.bytes + size > BATCH_BYTES;
        let is_full = self.entries.len() == keys_max || is_too_large;
        let full = is_full.then(|| std::mem::take(self).entries);

        self.entries.push(entry);
        self.bytes += size;
        full
    }
}
