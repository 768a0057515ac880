//! The snapshot of a whole service, which `docs/reference/layout.md` describes. All I/O blocks.
//!
//! It is a directory with the configuration, and an ordinary snapshot file for each partition. The
//! configuration is written last, so a directory that has it is complete.

use super::file::{Header, Reader, Writer};
use super::file_error;
use crate::error;
use crate::files::output::sync_name;
use crate::files::text;
use crate::mvcc::keyspace::KeyRange;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::pb::mvccpb::KeyValue;
use crate::shard::config::Configuration;
use crate::shard::layout::{data_range, fence_range, user_key};
use crate::shard::{Error, Result};
use serde::{Deserialize, Serialize};
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use tonic::Code;

const MANIFEST: &str = "configuration.json";
/// The name of the manifest until the snapshot is complete.
const PARTIAL_MANIFEST: &str = "configuration.json.partial";
const PARTITIONS: &str = "partitions";
const FORMAT: u32 = 1;
/// The limit on the manifest, far above the size of a configuration that a master can store.
const MANIFEST_BYTES_MAX: u64 = 64 << 20;

#[derive(Serialize, Deserialize)]
struct Manifest<T> {
    format: u32,
    configuration: T,
}

/// What the snapshot of a service holds.
#[derive(Debug, Serialize)]
pub(crate) struct Contents {
    pub(crate) directory: String,
    pub(crate) keys: u64,
    pub(crate) partitions: Vec<SavedPartition>,
}

#[derive(Debug, Serialize)]
pub(crate) struct SavedPartition {
    pub(crate) partition: u64,
    /// The group from which the keys were read.
    pub(crate) group: String,
    /// The revision of that group.
    pub(crate) revision: i64,
    pub(crate) keys: u64,
}

impl Contents {
    fn new(path: &Path) -> Self {
        Self {
            directory: path.display().to_string(),
            keys: 0,
            partitions: Vec::new(),
        }
    }

    fn add(&mut self, header: &Header, group: &str) {
        self.keys += header.keys;
        self.partitions.push(SavedPartition {
            partition: header.partition,
            group: group.to_owned(),
            revision: header.revision,
            keys: header.keys,
        });
    }
}

fn file_name(partition: u64) -> String {
    format!("{partition}.snapshot")
}

/// Returns the path of a partition's file in the snapshot `directory`.
pub(super) fn partition_path(directory: &Path, partition: u64) -> PathBuf {
    directory.join(PARTITIONS).join(file_name(partition))
}

/// Returns the header of a partition's file, without its revision and its number of keys.
fn header_of(configuration: &Configuration, id: u64) -> Result<Header> {
    let (partition, end) = configuration.find(id)?;
    Ok(Header {
        plane: configuration.plane.clone(),
        partition: id,
        start: partition.start.clone(),
        end: end.cloned().unwrap_or_default(),
        ..Header::default()
    })
}

/// A directory whose manifest still has its temporary name. By that name, the next run recognizes
/// what a killed one has left, and starts over.
struct PartialDirectory {
    path: PathBuf,
    /// The manifest, whose lock keeps other runs out.
    manifest: File,
}

impl PartialDirectory {
    /// Returns `None` if `path` has other files, or another process is writing to it.
    fn begin(path: &Path) -> io::Result<Option<Self>> {
        let partial = path.join(PARTIAL_MANIFEST);
        let is_empty = path
            .read_dir()
            .is_ok_and(|mut entries| entries.next().is_none());
        if path.exists() && !is_empty && !partial.is_file() {
            return Ok(None);
        }

        let mut builder = DirBuilder::new();
        builder.recursive(true).mode(0o700).create(path)?;
        let mut options = File::options();
        let manifest = options
            .create(true)
            .append(true)
            .mode(0o600)
            .open(partial)?;
        // Another run may also have finished since the first check.
        let is_in_use = matches!(manifest.try_lock(), Err(TryLockError::WouldBlock));
        if is_in_use || path.join(MANIFEST).exists() {
            return Ok(None);
        }

        let partitions = path.join(PARTITIONS);
        if partitions.exists() {
            fs::remove_dir_all(&partitions)?;
        }
        builder.create(partitions)?;
        Ok(Some(Self {
            path: path.to_owned(),
            manifest,
        }))
    }

    /// Writes the manifest, and so makes the directory available to readers.
    fn finish(&self, text: &str) -> io::Result<()> {
        let mut file = &self.manifest;
        file.set_len(0)?;
        writeln!(file, "{text}")?;
        file.sync_all()?;

        let manifest = self.path.join(MANIFEST);
        fs::rename(self.path.join(PARTIAL_MANIFEST), &manifest)?;
        sync_name(&manifest)?;
        sync_name(&self.path)
    }
}

impl Drop for PartialDirectory {
    fn drop(&mut self) {
        // The error that has ended the snapshot is more useful than one of the removal.
        let partial = self.path.join(PARTIAL_MANIFEST);
        let is_unfinished = !self.path.join(MANIFEST).exists() && partial.exists();
        if is_unfinished && fs::remove_dir_all(self.path.join(PARTITIONS)).is_ok() {
            let _ = fs::remove_file(partial);
        }
    }
}

/// Writes the snapshot of a service. If it is dropped unfinished, the directory is left empty.
pub(crate) struct DirectoryWriter {
    partial: PartialDirectory,
    configuration: Configuration,
    contents: Contents,
}

/// Writes the file of one partition.
pub(crate) struct PartitionWriter {
    writer: Writer,
    header: Header,
    /// The name of the directory, for errors.
    name: String,
    written_keys: u64,
}

impl PartitionWriter {
    /// Adds the next key, which is a user key.
    pub(crate) fn append(&mut self, kv: KeyValue) -> Result<()> {
        self.written_keys += 1;
        let appended = self.writer.append(&[(kv.key, kv.value)]);
        appended.map_err(|error| file_error(&self.name, error))
    }
}

impl DirectoryWriter {
    /// Starts a snapshot in a new or empty directory, so that two snapshots never get mixed.
    pub(crate) fn create(path: &Path, configuration: Configuration) -> Result<Self> {
        let contents = Contents::new(path);
        let begun = if path == Path::new("-") {
            None
        } else {
            PartialDirectory::begin(path).map_err(|error| file_error(&contents.directory, error))?
        };
        let Some(partial) = begun else {
            let problem = "it is not a new or empty directory: choose another one";
            return Err(Error::rejected(
                contents.directory,
                Code::InvalidArgument,
                problem,
            ));
        };

        Ok(Self {
            partial,
            configuration,
            contents,
        })
    }

    /// Starts the file of a partition that had this number of `keys` at its group's `revision`.
    pub(crate) fn start(
        &self,
        partition: u64,
        revision: i64,
        keys: u64,
    ) -> Result<PartitionWriter> {
        let header = Header {
            revision,
            keys,
            ..header_of(&self.configuration, partition)?
        };
        let name = self.contents.directory.clone();
        let path = partition_path(&self.partial.path, partition);
        Ok(PartitionWriter {
            writer: Writer::create(&path, &header).map_err(|error| file_error(&name, error))?,
            header,
            name,
            written_keys: 0,
        })
    }

    /// Completes the file of a partition.
    pub(crate) fn add(&mut self, file: PartitionWriter) -> Result<()> {
        let header = &file.header;
        let group = &self.configuration.find(header.partition)?.0.group;
        if file.written_keys != header.keys {
            let problem = format!(
                "it counted {} keys in partition {}, but returned {}",
                header.keys, header.partition, file.written_keys
            );
            return Err(Error::rejected(group, Code::DataLoss, problem));
        }

        let finished = file.writer.finish();
        finished.map_err(|error| file_error(&file.name, error))?;
        self.contents.add(header, group);
        Ok(())
    }

    /// Writes all partitions of `group` from an etcd snapshot of its cluster. Fails unless the
    /// group owned them at the revision of that snapshot.
    pub(crate) fn add_group(&mut self, group: &str, snapshot: &SnapshotReader) -> Result<()> {
        let unreadable = |error: error::Error| Error::Keyspace {
            group: group.to_owned(),
            error,
        };
        let fences = read_fences(snapshot).map_err(unreadable)?;
        if let Some(partition) = self.configuration.first_unfenced(group, fences) {
            let problem = format!("it did not own partition {partition} at the restored revision");
            return Err(Error::rejected(group, Code::DataLoss, problem));
        }

        // Building an index reads the whole snapshot, so one index serves all partitions.
        let (start, end) = data_range(b"", None);
        let index = snapshot.index(&KeyRange::Span(start, Some(end)), 0);
        let index = index.map_err(unreadable)?;
        let position = |key: &[u8]| index.entries.partition_point(|entry| *entry.key < *key);

        let configuration = self.configuration.clone();
        for (partition, end) in configuration.ranges() {
            if partition.group != group {
                continue;
            }
            let (start, end) = data_range(&partition.start, end.map(AsRef::as_ref));
            let entries = &index.entries[position(&start)..position(&end)];

            let mut file = self.start(partition.id, index.revision, entries.len() as u64)?;
            for entry in entries {
                let mut kv = snapshot.read(&index, entry).map_err(unreadable)?;
                kv.key = user_key(&kv.key);
                file.append(kv)?;
            }
            self.add(file)?;
        }
        Ok(())
    }

    /// Makes the snapshot complete and durable. All partitions must have been added.
    pub(crate) fn finish(self) -> Result<Contents> {
        let published = self.publish();
        published.map_err(|error| file_error(&self.contents.directory, error))?;
        Ok(self.contents)
    }

    fn publish(&self) -> io::Result<()> {
        let manifest = Manifest {
            format: FORMAT,
            configuration: &self.configuration,
        };
        self.partial
            .finish(&serde_json::to_string_pretty(&manifest)?)
    }
}

fn read_fences(snapshot: &SnapshotReader) -> error::Result<Vec<KeyValue>> {
    let (start, end) = fence_range();
    let index = snapshot.index(&KeyRange::Span(start, Some(end)), 0)?;
    let entries = index.entries.iter();
    entries.map(|entry| snapshot.read(&index, entry)).collect()
}

/// Reads all files of a snapshot, and fails unless together they hold the whole key space.
pub(super) fn verify(directory: &Path) -> Result<(Configuration, Contents)> {
    let configuration = read_manifest(directory)?;

    let mut contents = Contents::new(directory);
    for partition in &configuration.partitions {
        let header = open_partition(directory, &configuration, partition.id)?.header;
        contents.add(&header, &partition.group);
    }
    Ok((configuration, contents))
}

/// Opens the file of a partition, and checks it against its hash and the configuration.
pub(super) fn open_partition(
    directory: &Path,
    configuration: &Configuration,
    partition: u64,
) -> Result<Reader> {
    let path = partition_path(directory, partition);
    let name = path.display().to_string();
    let reader = Reader::open(&path).map_err(|error| file_error(&name, error))?;

    let expected = Header {
        revision: reader.header.revision,
        keys: reader.header.keys,
        ..header_of(configuration, partition)?
    };
    if reader.header != expected {
        let problem = format!("it has another range or service than {MANIFEST} lists");
        return Err(Error::rejected(name, Code::DataLoss, problem));
    }
    Ok(reader)
}

/// Returns whether a directory has a snapshot, which may be unfinished.
pub(super) fn is_snapshot_directory(path: &Path) -> bool {
    path.join(MANIFEST).is_file() || path.join(PARTIAL_MANIFEST).is_file()
}

pub(super) fn read_manifest(directory: &Path) -> Result<Configuration> {
    let path = directory.join(MANIFEST);
    if !path.is_file() {
        let problem = format!(
            "it has no {MANIFEST}: give a directory that `kvtool snapshot save` or `kvtool backup \
             restore` has written for a sharded service"
        );
        return Err(Error::rejected(
            directory.display(),
            Code::InvalidArgument,
            problem,
        ));
    }

    let read = File::open(&path).and_then(|file| text::read(file, MANIFEST_BYTES_MAX));
    read.and_then(|text| decode_manifest(&text))
        .map_err(|error| file_error(&path.display().to_string(), error))
}

fn decode_manifest(text: &str) -> io::Result<Configuration> {
    let invalid = |problem: String| io::Error::new(ErrorKind::InvalidData, problem);
    let malformed = |error: serde_json::Error| invalid(format!("it is malformed: {error}"));

    // A later format may not parse as a configuration, so the number is checked first.
    let manifest: Manifest<serde_json::Value> = serde_json::from_str(text).map_err(malformed)?;
    if manifest.format != FORMAT {
        let format = manifest.format;
        return Err(invalid(format!(
            "it has format {format}: use a newer kvtool"
        )));
    }

    let configuration: Configuration =
        serde_json::from_value(manifest.configuration).map_err(malformed)?;
    let partitions = &configuration.partitions;
    let starts_at_first_key = partitions
        .first()
        .is_some_and(|first| first.start.is_empty());
    let is_ascending = partitions.is_sorted_by(|one, next| one.start < next.start);
    if !starts_at_first_key || !is_ascending {
        return Err(invalid("its partitions do not cover all keys".to_owned()));
    }
    Ok(configuration)
}
