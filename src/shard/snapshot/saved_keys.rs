//! Reads the snapshot of a service, or of one partition, without restoring it. All I/O blocks.

use super::directory::{is_snapshot_directory, open_partition, read_manifest};
use super::file::{Reader, has_magic};
use super::file_error;
use crate::shard::Result;
use crate::shard::config::Configuration;
use bytes::Bytes;
use std::path::{Path, PathBuf};

/// An open snapshot. Each of its files is verified before its first key is read.
pub(crate) struct SavedKeys {
    path: PathBuf,
    /// The partitions of a directory, or `None` for the file of one partition.
    configuration: Option<Configuration>,
}

/// The verified file of one partition.
pub(crate) struct PartitionKeys {
    reader: Reader,
    name: String,
}

impl PartitionKeys {
    pub(crate) fn count(&self) -> u64 {
        self.reader.header.keys
    }

    /// Returns the next key and its value.
    pub(crate) fn next_pair(&mut self) -> Result<Option<(Bytes, Bytes)>> {
        let next = self.reader.next();
        next.map_err(|error| file_error(&self.name, error))
    }
}

impl SavedKeys {
    /// Returns whether `path` looks like such a snapshot, even a damaged one.
    pub(crate) fn is_at(path: &Path) -> bool {
        is_snapshot_directory(path) || has_magic(path)
    }

    pub(crate) fn open(path: &Path) -> Result<Self> {
        Ok(Self {
            path: path.to_owned(),
            configuration: path.is_dir().then(|| read_manifest(path)).transpose()?,
        })
    }

    pub(crate) fn name(&self) -> String {
        self.path.display().to_string()
    }

    /// Opens the partitions that may have keys of `[start, end)`, one at a time and in key order.
    /// `None` means no upper bound.
    pub(crate) fn partitions<'a>(
        &'a self,
        start: &[u8],
        end: Option<&[u8]>,
    ) -> Box<dyn Iterator<Item = Result<PartitionKeys>> + 'a> {
        let named = move |reader| PartitionKeys {
            reader,
            name: self.name(),
        };
        let Some(configuration) = &self.configuration else {
            let opened = Reader::open(&self.path).map_err(|error| file_error(&self.name(), error));
            return Box::new(std::iter::once(opened.map(named)));
        };

        let mut selected = configuration.ranges();
        selected.retain(|(partition, partition_end)| {
            end.is_none_or(|end| partition.start[..] < *end)
                && partition_end.is_none_or(|partition_end| *start < partition_end[..])
        });
        Box::new(selected.into_iter().map(move |(partition, _)| {
            open_partition(&self.path, configuration, partition.id).map(named)
        }))
    }
}
