//! Turns the records of a dump into batches, and holds back its Kubernetes objects.

use super::objects::Objects;
use super::rewrite::Rewrite;
use crate::cli::commands::decryption::Decryption;
use crate::input::Input;
use crate::output::progress;
use crate::source::dump::{self, Record, invalid};
use anyhow::Result;
use bytes::Bytes;
use std::path::PathBuf;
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
    /// Whether the server is known to have the key.
    pub(super) replaces: bool,
}

impl From<Record> for Entry {
    fn from(record: Record) -> Self {
        Self {
            line: record.line,
            key: record.kv.key,
            value: record.kv.value,
            lease: record.kv.lease,
            lease_ttl: record.lease_ttl,
            replaces: false,
        }
    }
}

/// How records become batches.
pub(super) struct Rules {
    /// The path of the dump.
    pub(super) path: PathBuf,
    pub(super) rewrites: Vec<Rewrite>,
    pub(super) has_leases: bool,
    pub(super) batch_keys: usize,
    pub(super) decryption: Decryption,
}

/// Returns the Kubernetes objects of a dump. Its other records are sent in batches, including all
/// of those before an error. This blocks.
pub(super) fn read(
    input: Input,
    mut rules: Rules,
    out: &mpsc::Sender<Vec<Entry>>,
) -> Result<Objects> {
    let mut objects = Objects::new(&rules.path);
    let (mut batch, mut bytes) = (Vec::new(), 0);
    let (mut is_empty, mut is_rewritten) = (true, false);
    let parsed = dump::read(input, |mut record| {
        is_empty = false;
        if let Some(key) = rules
            .rewrites
            .iter()
            .find_map(|it| it.apply(&record.kv.key))
        {
            (record.kv.key, is_rewritten) = (key.into(), true);
        }
        if record.kv.key.is_empty() {
            return Err(invalid(record.line, "the key is empty"));
        }
        if !rules.has_leases {
            (record.kv.lease, record.lease_ttl) = (0, None);
        }
        let Some(record) = objects.hold(record, &mut rules.decryption)? else {
            return Ok(());
        };
        // A transaction names each key three times.
        let size = 3 * record.kv.key.len() + record.kv.value.len();
        if batch.len() == rules.batch_keys || (!batch.is_empty() && bytes + size > BATCH_BYTES) {
            out.blocking_send(std::mem::take(&mut batch))?;
            bytes = 0;
        }
        batch.push(record.into());
        bytes += size;
        Ok(())
    });
    if !batch.is_empty() {
        out.blocking_send(batch)?;
    }
    parsed?;
    rules.decryption.finish();
    if is_empty {
        progress::warn("the dump has no records, so nothing is loaded");
    } else if !is_rewritten && !rules.rewrites.is_empty() {
        progress::warn("no key begins with a prefix of --rewrite-prefix, so no key is renamed");
    }
    Ok(objects)
}
