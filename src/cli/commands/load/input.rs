//! Turns the records of a dump into batches, and holds back its Kubernetes objects.
//!
//! Records wait for two separate reasons:
//!
//! - Kubernetes objects wait until the dump has ended, because their order depends on each other.
//! - With `--rewrite-prefix`, other records wait until one key has matched. If the prefix is
//!   mistyped, no key matches, and the whole dump would be written under its original keys. The
//!   load fails instead, unless `--force` is set or too much has piled up.

use super::objects::Objects;
use super::rewrite::Rewrite;
use crate::cli::commands::decryption::Decryption;
use crate::error::UsageError;
use crate::files::input::Input;
use crate::output::progress;
use crate::source::dump::{self, Record, invalid};
use anyhow::{Result, bail};
use bytes::Bytes;
use std::path::PathBuf;
use tokio::sync::mpsc;

/// The size of a batch. With the overhead of a transaction, it stays below etcd's default limit.
const BATCH_BYTES: usize = 512 << 10;
/// How much is held back until `--rewrite-prefix` has matched a key, so that a mistyped prefix
/// writes nothing.
const UNMATCHED_BYTES_MAX: usize = 64 << 20;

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
    /// The path of the dump.
    pub(super) path: PathBuf,
    pub(super) rewrites: Vec<Rewrite>,
    /// Whether to load a dump in which no key matches the `rewrites`.
    pub(super) is_forced: bool,
    pub(super) has_leases: bool,
    pub(super) batch_keys: usize,
    pub(super) decryption: Decryption,
}

/// Returns the Kubernetes objects of a dump. Its other records are sent in batches, including all
/// of those before an error. This blocks.
pub(super) fn read(input: Input, rules: Rules, out: &mpsc::Sender<Vec<Entry>>) -> Result<Objects> {
    let mut objects = Objects::new(&rules.path);
    let mut batch = Vec::new();
    let mut batch_bytes = 0;
    let mut is_empty = true;

    // Full batches are held back until a key has matched `--rewrite-prefix`.
    let mut is_rewritten = false;
    let mut must_match = !rules.rewrites.is_empty() && !rules.is_forced;
    let mut held = Vec::new();
    let mut held_bytes = 0;

    let parsed = dump::read(input, |mut record| {
        is_empty = false;
        let mut old_key = None;
        if let Some(key) = rules
            .rewrites
            .iter()
            .find_map(|rewrite| rewrite.apply(&record.kv.key))
        {
            let replaced = std::mem::replace(&mut record.kv.key, key.into());
            old_key = (replaced != record.kv.key).then_some(replaced);
            is_rewritten = true;
        }
        if record.kv.key.is_empty() {
            return Err(invalid(record.line, "the key is empty"));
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
            held_bytes += batch_bytes + batch.len() * size_of::<Entry>();
            held.push(std::mem::take(&mut batch));
            if held_bytes > UNMATCHED_BYTES_MAX {
                // No more can be held back, so the load goes on even if no key ever matches.
                must_match = false;
            }
            if is_rewritten || !must_match {
                for batch in held.drain(..) {
                    out.blocking_send(batch)?;
                }
            }
            batch_bytes = 0;
        }
        batch.push(record.into());
        batch_bytes += size;
        Ok(())
    });

    if must_match && !is_rewritten && !is_empty {
        // If the dump is malformed, a matching key may be in the part that was not read. So that
        // error is reported in preference to this one.
        parsed?;
        bail!(UsageError::new(
            "no key begins with a prefix of --rewrite-prefix: correct it, or add --force to load \
             the keys under their own names"
        ));
    }

    // The records before a malformed line are still loaded, so its error is returned after them.
    if !batch.is_empty() {
        held.push(batch);
    }
    for batch in held {
        out.blocking_send(batch)?;
    }
    parsed?;

    if is_empty {
        progress::warn("the dump has no records, so nothing is loaded");
    } else if !is_rewritten && !rules.rewrites.is_empty() {
        progress::warn("no key begins with a prefix of --rewrite-prefix, so no key is renamed");
    }
    Ok(objects)
}
