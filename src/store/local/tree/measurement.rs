//! Measures how much of a tree is live.
//!
//! The engine learns that an entry is dead only when a compaction meets the entry that replaces it.
//! A measurement reads the tables in the order of a major compaction, but writes nothing and reads
//! no blob.
//!
//! It merges the memtables and tables by key. The first entry of each key is the newest, and is
//! live unless it is a tombstone. All other entries of that key are dead.

use super::shutdown::ShutdownSignal;
use fjall::{AbstractTree, AnyTree};
use lsm_tree::{InternalValue, Slice, Table, ValueType};
use prost::encoding::decode_varint;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The approximate size of an entry beyond its key and value.
const ENTRY_BYTES: u64 = 8;

/// Entries in key order. The versions of a key are ordered from the newest to the oldest.
pub(super) type Entries<'a> = Box<dyn Iterator<Item = InternalValue> + 'a>;

/// The live bytes of one tree, as they are stored.
#[derive(Debug, Clone, Copy, Default)]
pub(in super::super) struct Measurement {
    pub(super) memtable_bytes: u64,
    pub(super) table_bytes: u64,
    pub(super) blob_bytes: u64,
    /// The bytes of the tables and blob files that are not live.
    pub(super) dead_bytes: u64,
}

/// Returns the size of an entry before compression.
pub(in super::super) fn entry_bytes(key: &[u8], value: &[u8]) -> u64 {
    (key.len() + value.len()) as u64 + ENTRY_BYTES
}

/// Returns the stored size of the blob that an entry refers to, or 0 if it refers to none.
fn blob_bytes(entry: &InternalValue) -> u64 {
    if entry.key.value_type != ValueType::Indirection {
        return 0;
    }
    // A reference starts with the offset, the file number and the stored size.
    let mut reference = entry.value.as_ref();
    let mut numbers = std::iter::from_fn(|| decode_varint(&mut reference).ok());
    numbers.nth(2).unwrap_or(0)
}

/// The uncompressed size of all entries of a table or a memtable, and that of the live ones.
#[derive(Clone, Copy, Default)]
struct Sizes {
    all: u64,
    live: u64,
}

/// A memtable, or a run of tables that do not overlap.
struct Source<'a> {
    /// The entries, each with the position of its table in the run.
    entries: Box<dyn Iterator<Item = lsm_tree::Result<(usize, InternalValue)>> + 'a>,
    /// The tables, of which a memtable has none.
    tables: &'a [Table],
    /// The sizes of each table, or those of the memtable.
    sizes: Vec<Sizes>,
}

impl<'a> Source<'a> {
    fn of_memtable(entries: Entries<'a>) -> Self {
        Self {
            entries: Box::new(entries.map(|entry| Ok((0, entry)))),
            tables: &[],
            sizes: vec![Sizes::default()],
        }
    }

    fn of_run(tables: &'a [Table]) -> Self {
        let entries = tables.iter().enumerate().flat_map(|(position, table)| {
            // A table that cannot be scanned yields its error as its only item.
            let scanned = table.scan();
            let (entries, failure) = match scanned {
                Ok(entries) => (Some(entries), None),
                Err(error) => (None, Some(Err(error))),
            };
            let entries = entries.into_iter().flatten().chain(failure);
            entries.map(move |entry| Ok((position, entry?)))
        });
        Self {
            entries: Box::new(entries),
            tables,
            sizes: vec![Sizes::default(); tables.len()],
        }
    }

    /// Estimates the live bytes in the table files. The files are compressed, so the size of each
    /// is scaled by the fraction of its uncompressed bytes that is live.
    fn live_table_bytes(&self) -> u64 {
        let share = |(table, &Sizes { all, live }): (&Table, &Sizes)| {
            (table.metadata.file_size as f64 * live as f64 / all.max(1) as f64) as u64
        };
        self.tables.iter().zip(&self.sizes).map(share).sum()
    }
}

impl Measurement {
    /// Measures `tree` under its `memtables`, which are ordered from the newest to the oldest and
    /// were captured before this call. Returns `None` if the tree begins to shut down.
    pub(super) fn take(
        tree: &AnyTree,
        memtables: Vec<Entries<'_>>,
        shutdown: &ShutdownSignal,
    ) -> fjall::Result<Option<Self>> {
        let version = tree.current_version();
        let runs = version.iter_levels().flat_map(|level| level.iter());
        let mut sources = Vec::new();
        for entries in memtables {
            sources.push(Source::of_memtable(entries));
        }
        sources.extend(runs.map(|run| Source::of_run(run)));

        // `heads` holds the next entry of each source, and `order` yields the source with the
        // lowest key. The sources are listed from the newest to the oldest. Among equal keys,
        // `order` yields the lowest source index first, and so the newest version.
        let mut heads = Vec::with_capacity(sources.len());
        let mut order = BinaryHeap::new();
        for (source_index, source) in sources.iter_mut().enumerate() {
            let head = source.entries.next().transpose()?;
            if let Some((_, entry)) = &head {
                order.push(Reverse((entry.key.user_key.clone(), source_index)));
            }
            heads.push(head);
        }

        let mut measurement = Self::default();
        let mut previous_key = None::<Slice>;
        while let Some(Reverse((key, source_index))) = order.pop() {
            if shutdown.has_begun() {
                return Ok(None);
            }

            let source = &mut sources[source_index];
            let next = source.entries.next().transpose()?;
            if let Some((_, entry)) = &next {
                order.push(Reverse((entry.key.user_key.clone(), source_index)));
            }

            if let Some((position, entry)) = std::mem::replace(&mut heads[source_index], next) {
                let sizes = &mut source.sizes[position];
                let bytes = entry_bytes(&key, &entry.value);
                sizes.all += bytes;
                let is_newest = previous_key.as_ref() != Some(&key);
                if is_newest && !entry.is_tombstone() {
                    sizes.live += bytes;
                    measurement.blob_bytes += blob_bytes(&entry);
                }
            }
            previous_key = Some(key);
        }

        measurement.add_sizes(&sources, version.blob_files.on_disk_size());
        Ok(Some(measurement))
    }

    /// Adds the live bytes of `sources` that have been read to their end, and counts the rest of
    /// the files as dead. `blob_file_bytes` is the size of all blob files.
    fn add_sizes(&mut self, sources: &[Source<'_>], blob_file_bytes: u64) {
        let mut file_bytes = blob_file_bytes;
        for source in sources {
            match source.tables {
                // A source without tables is a memtable.
                [] => self.memtable_bytes += source.sizes[0].live,
                _ => self.table_bytes += source.live_table_bytes(),
            }
            let sizes = source.tables.iter().map(|table| table.metadata.file_size);
            file_bytes += sizes.sum::<u64>();
        }
        self.dead_bytes = file_bytes.saturating_sub(self.table_bytes + self.blob_bytes);
    }

    /// Returns the measurement of a tree whose `bytes` all count as live.
    pub(in super::super) fn of_live(bytes: u64) -> Self {
        Self {
            table_bytes: bytes,
            ..Self::default()
        }
    }

    /// Returns the size of the live data.
    pub(in super::super) fn live_bytes(&self) -> u64 {
        self.memtable_bytes + self.table_bytes + self.blob_bytes
    }
}
