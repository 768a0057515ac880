//! Keeps the records of a dump by key, with their values in a temporary file.

use super::{Record, invalid};
use crate::files::input::TemporaryFile;
use anyhow::{Context, Result};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// The maximum number of records. Each takes about 300 bytes of memory besides its key.
const RECORDS_MAX: usize = 10_000_000;

/// Records by key. The caller can attach a note of the type `T` to each.
pub(crate) struct Spool<T> {
    pub(crate) index: BTreeMap<Bytes, Kept<T>>,
    /// The path of the dump.
    path: PathBuf,
    /// The file of the values, which is created for the first record.
    values: Option<TemporaryFile>,
}

/// A record without its value.
pub(crate) struct Kept<T> {
    pub(crate) note: T,
    record: Record,
    /// The offset of the value in the temporary file.
    position: u64,
    value_bytes: usize,
}

impl<T> Spool<T> {
    pub(crate) fn new(path: &Path) -> Self {
        Self {
            index: BTreeMap::new(),
            path: path.to_owned(),
            values: None,
        }
    }

    /// Adds a record, which replaces an earlier one with the same key.
    pub(crate) fn insert(&mut self, mut record: Record, note: T) -> Result<()> {
        if self.index.len() == RECORDS_MAX {
            let problem = format!("the dump has more than {RECORDS_MAX} keys: dump it in parts");
            return Err(invalid(record.line, problem));
        }

        let values = match &mut self.values {
            Some(values) => values,
            none => none.insert(TemporaryFile::new(&self.path)?),
        };
        let position = values.bytes;
        let value = std::mem::take(&mut record.kv.value);
        let written = values.write_all(&value);
        written.context("cannot write a temporary file")?;

        let kept = Kept {
            note,
            record,
            position,
            value_bytes: value.len(),
        };
        self.index.insert(kept.record.kv.key.clone(), kept);
        Ok(())
    }

    /// Returns a record of the index with its value.
    pub(crate) fn record(&self, kept: &Kept<T>) -> Result<Record> {
        let mut record = kept.record.clone();
        let mut value = vec![0; kept.value_bytes];
        if let Some(values) = &self.values {
            let read = values.file.read_exact_at(&mut value, kept.position);
            read.context("cannot read a temporary file")?;
        }
        record.kv.value = value.into();
        Ok(record)
    }
}
