//! Turns the records of a dump into batches, and holds back its Kubernetes objects, because their
//! order depends on each other.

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
            is_on_server: false,
        }
    }
}

/// How records become batches.
pub(super) struct Rules {
    pub(super) rewrites: Vec<Rewrite>,
    /// Whether to load a dump in which no key matches the `rewrites`.
    pub(super) is_forced: bool,
    pub(super) has_leases: bool,
    pub(super) batch_keys: usize,
    pub(super) decryption: Decryption,
}

impl Rules {
    fn rewritten(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.rewrites.iter().find_map(|rewrite| rewrite.apply(key))
    }
}

/// Returns the Kubernetes objects of a dump, and sends its other records in batches. This blocks.
pub(super) fn read(
    file: &DumpFile,
    rules: &Rules,
    out: &mpsc::Sender<Vec<Entry>>,
) -> Result<Objects> {
    if file.records == 0 {
        progress::warn("the dump has no records, so nothing is loaded");
    } else if !rules.rewrites.is_empty() {
        check_rewrites(file, rules)?;
    }

    let bar = progress::counted("loading", "keys");
    bar.set_length(file.records);
    let mut objects = Objects::new(&file.path);
    let mut batch: Vec<Entry> = Vec::new();
    let mut batch_bytes = 0;
    file.read(|mut record| {
        bar.inc(1);
        let mut old_key = None;
        if let Some(key) = rules.rewritten(&record.kv.key) {
            let replaced = std::mem::replace(&mut record.kv.key, key.into());
            old_key = (replaced != record.kv.key).then_some(replaced);
        }
        if !rules.has_leases {
            record.kv.lease = 0;
            record.lease_ttl = None;
        }

        let Some(record) = objects.hold_if_object(record, old_key, &rules.decryption)? else {
            return Ok(());
        };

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

/// Fails if `--rewrite-prefix` empties a key or matches none. With a mistyped prefix, the whole dump
/// would be written under its original keys.
fn check_rewrites(file: &DumpFile, rules: &Rules) -> Result<()> {
    let mut has_match = false;
    file.read(|record| {
        let Some(key) = rules.rewritten(&record.kv.key) else {
            return Ok(());
        };
        if key.is_empty() {
            let problem = "the key is empty after --rewrite-prefix";
            return Err(invalid(record.line, problem));
        }
        has_match = true;
        Ok(())
    })?;

    if has_match {
        return Ok(());
    }
    if !rules.is_forced {
        bail!(UsageError::new(
            "no key begins with a prefix of --rewrite-prefix: correct it, or add --force to load \
             the keys under their own names"
        ));
    }
    progress::warn("no key begins with a prefix of --rewrite-prefix, so no key is renamed");
    Ok(())
}
