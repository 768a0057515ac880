//! Turns the records of a dump into batches, and holds back its Kubernetes objects, because their
//! order depends on each other.

use super::leases::Dumped;
use super::objects::Objects;
use super::rewrite::Rewrite;
use crate::cli::commands::decryption::Decryption;
use crate::error::UsageError;
use crate::output::progress;
use crate::source::dump::{DumpFile, Record, invalid};
use anyhow::{Result, bail};
use bytes::Bytes;
use tokio::sync::mpsc;

/// The size of a batch. With the overhead of a transaction, it stays below etcd's default limit.
const BATCH_BYTES: usize = 512 << 10;

/// A key to load.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) line: u64,
    pub(super) key: Bytes,
    pub(super) value: Bytes,
    pub(super) lease: i64,
    /// The granted TTL of the lease, if the dump has it. It is 0 if the lease had expired.
    pub(super) lease_ttl: Option<i64>,
    /// Whether `lease` stands in for the one in the dump.
    pub(super) has_substitute: bool,
    /// The revision of the key's last change, or 0 if the dump lacks it.
    pub(super) mod_revision: i64,
    /// Whether the previous attempt to write the entry has found its key on the server.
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
    /// Whether the server can be that of a Kubernetes cluster.
    pub(super) may_have_objects: bool,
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
    let mut batch: Vec<Entry> = Vec::new();
    let mut batch_bytes = 0;
    file.read(|mut record| {
        bar.inc(1);
        let old_key = rules.apply(&mut record);
        let old_key = old_key.filter(|key| *key != record.kv.key);
        if rules.may_have_objects {
            match objects.hold_if_object(record, old_key, &rules.decryption)? {
                Some(other) => record = other,
                None => return Ok(()),
            }
        }

        // A transaction names each key three times: in a comparison, in a put and in a read.
        let size = 3 * record.kv.key.len() + record.kv.value.len();
        let is_too_large = !batch.is_empty() && batch_bytes + size > BATCH_BYTES;
        if batch.len() == rules.batch_keys || is_too_large {
            out.blocking_send(std::mem::take(&mut batch))?;
            batch_bytes = 0;
        }
        batch.push(record.into());
        batch_bytes += size;
        Ok(())
    })?;

    if !batch.is_empty() {
        out.blocking_send(batch)?;
    }
    bar.finish_and_clear();
    Ok(objects)
}
