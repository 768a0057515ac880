//! Loads the records of a restore straight into tables and blob files, past the log and the
//! memtable.
//!
//! Each subspace of the instance has a buffer. The history and the blobs arrive in key order, so
//! their buffers are written whenever they fill a table. The others are kept until the end, and
//! sorted once. So each record is written once, and no tables overlap.
//!
//! If the buffers outgrow their memory, all of them are written early. Later tables then overlap
//! those, and compactions merge them as usual.

use super::Shared;
use super::tree::unjournaled::memtable_bytes;
use super::tree::{Run, Tree, memory_limit_bytes};
use crate::store::StoreError;
use bytes::Bytes;
use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

/// The most memory of all buffers, unless 1/[`MEMORY_DIVISOR`] of the memory limit is less. Smaller
/// in tests.
const BUFFERED_BYTES_MAX: usize = if cfg!(test) { 4 << 20 } else { 256 << 20 };
const MEMORY_DIVISOR: usize = 8;
/// The length of an instance's prefix together with the byte of a subspace.
const SUBSPACE_BYTES: usize = 5;

/// A key and its value. `None` deletes the key.
type Entry = (Bytes, Option<Bytes>);

/// Returns the approximate memory of an entry.
fn entry_bytes((key, value): &Entry) -> usize {
    size_of::<Entry>() + key.len() + value.as_ref().map_or(0, Bytes::len)
}

/// The entries of one subspace, in the order of their arrival.
#[derive(Default)]
struct Buffer {
    entries: Vec<Entry>,
    bytes: usize,
    is_unordered: bool,
}

impl Buffer {
    fn push(&mut self, entry: Entry) {
        self.is_unordered |= self.entries.last().is_some_and(|last| last.0 >= entry.0);
        self.bytes += entry_bytes(&entry);
        self.entries.push(entry);
    }

    /// Writes the last entry of each key, in tables of the size of a memtable.
    fn write(mut self, tree: &Tree, run: &mut Run) -> fjall::Result<()> {
        if self.is_unordered {
            // The sort is stable, and `dedup_by` keeps the first of equal keys.
            self.entries.reverse();
            self.entries.sort_by(|one, other| one.0.cmp(&other.0));
            self.entries.dedup_by(|one, other| one.0 == other.0);
        }

        let mut table = Vec::new();
        let mut table_bytes = 0;
        for entry in self.entries {
            table_bytes += entry_bytes(&entry) as u64;
            table.push(entry);
            if table_bytes >= memtable_bytes() {
                run.write(tree, mem::take(&mut table))?;
                table_bytes = 0;
            }
        }
        run.write(tree, table)
    }
}

/// Writes keys of an instance without atomicity. Until [`finish`](Self::finish) returns, readers and
/// a crash may see any of them, so the caller must have marked the instance as incomplete. No batch
/// may have written the same keys.
pub(crate) struct TableLoader {
    shared: Arc<Shared>,
    buffers: BTreeMap<[u8; SUBSPACE_BYTES], Buffer>,
    buffered_bytes: usize,
    run: Run,
    /// Whether anything was added since the last call of [`finish`](Self::finish).
    is_pending: bool,
}

impl TableLoader {
    pub(in crate::store) fn new(shared: Arc<Shared>) -> Self {
        Self {
            shared,
            buffers: BTreeMap::new(),
            buffered_bytes: 0,
            run: Run::default(),
            is_pending: false,
        }
    }

    /// Sets or deletes a key, which must be within the store's limits.
    pub(crate) async fn add(&mut self, key: Bytes, value: Option<Bytes>) -> Result<(), StoreError> {
        let subspace = key.first_chunk().copied().unwrap_or_default();
        let entry = (key, value);
        self.is_pending = true;
        self.buffered_bytes += entry_bytes(&entry);
        let buffer = self.buffers.entry(subspace).or_default();
        buffer.push(entry);

        if !buffer.is_unordered && buffer.bytes as u64 >= memtable_bytes() {
            let full = mem::take(buffer);
            self.buffered_bytes -= full.bytes;
            self.write(move |tree, run| full.write(tree, run)).await?;
        }
        if self.buffered_bytes >= BUFFERED_BYTES_MAX.min(memory_limit_bytes() / MEMORY_DIVISOR) {
            self.finish().await?;
        }
        Ok(())
    }

    /// Makes all keys that were added visible and durable. More may be added afterwards.
    pub(crate) async fn finish(&mut self) -> Result<(), StoreError> {
        if !mem::take(&mut self.is_pending) {
            return Ok(());
        }

        let buffers = mem::take(&mut self.buffers);
        self.buffered_bytes = 0;
        let write_all = move |tree: &Tree, run: &mut Run| {
            for buffer in buffers.into_values() {
                buffer.write(tree, run)?;
            }
            run.add_to(tree)
        };
        self.write(write_all).await?;

        // The last measurement of the size in use lacks these keys.
        self.shared.engine()?.ledger.forget();
        Ok(())
    }

    /// Runs `write` on a blocking thread.
    async fn write(
        &mut self,
        write: impl FnOnce(&Tree, &mut Run) -> fjall::Result<()> + Send + 'static,
    ) -> Result<(), StoreError> {
        let shared = self.shared.clone();
        let mut run = mem::take(&mut self.run);
        self.run = super::on_disk(move || {
            // Closing the store waits for this lock, even if the caller has been cancelled.
            let _reclaiming = shared.reclaiming.lock();
            let engine = shared.engine()?;
            let written = write(&engine.tree, &mut run);
            written.map_err(|error| engine.store_error("writing tables", &error))?;
            Ok(run)
        })
        .await?;
        Ok(())
    }
}
