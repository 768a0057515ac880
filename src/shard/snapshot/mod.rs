//! Saves one partition to a file, and restores a key range from such a file.
//!
//! Each job is prepared first, which rejects bad input before anything is written, and then run.
//!
//! A save reads all keys at one revision, so the file is consistent. A restore is not atomic. It
//! takes the file in chunks of consecutive keys, and makes the range up to each chunk's last key
//! match that chunk. If the first chunk ends at `f` and the second at `m`, the second step deletes
//! every key after `f` and up to `m` that the file lacks, and writes those that differ.
//!
//! The snapshot of a whole service is a `directory` of such files, which `service` restores.
//! `pinned` finds the revisions at which the groups are read for it, and `saved_keys` reads it
//! for the toolkit.

mod directory;
mod file;
mod pinned;
mod saved_keys;
mod service;

pub(crate) use directory::{Contents, DirectoryWriter};
pub(crate) use file::Header;
pub(crate) use pinned::{Assignments, Piece, Pinned};
pub(crate) use saved_keys::SavedKeys;
pub(crate) use service::ServiceRestore;

use super::backend::{Keyspace, WRITE_BYTES, WRITE_KEYS, batches};
use super::operator::Operator;
use super::read::Scanner;
use super::request::{Batch, Identity, Operation, WriteRequest};
use super::router::Router;
use super::unfinished_restore::Unfinished;
use super::usage::PartitionReader;
use super::{Error, Result};
use crate::mvcc::keyspace::successor;
use bytes::Bytes;
use file::{Reader, Writer};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use tonic::Code;

/// Runs file I/O on a blocking thread. `name` identifies the file in errors.
async fn blocking<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T> {
    let result = crate::runtime::task::spawn_blocking(work).await;
    let result = result.unwrap_or_else(|error| Err(io::Error::other(error)));
    result.map_err(|error| file_error(name, error))
}

/// Converts an I/O error of the file that is called `name`.
fn file_error(name: &str, error: io::Error) -> Error {
    match error.kind() {
        ErrorKind::AlreadyExists => {
            let problem = "the file already exists: choose another name";
            Error::rejected(name, Code::AlreadyExists, problem)
        }
        ErrorKind::NotFound => Error::rejected(name, Code::NotFound, error),
        ErrorKind::InvalidData => Error::rejected(name, Code::DataLoss, error),
        _ => Error::rejected(name, Code::Internal, error),
    }
}

/// A snapshot whose revision is fixed and whose file is started.
pub(crate) struct Save<K> {
    pub(crate) header: Header,
    name: String,
    reader: PartitionReader<K>,
    writer: Writer,
}

impl<K: Keyspace> Save<K> {
    /// Prepares to save a partition to the new file `path`, which errors call `name`.
    pub(crate) async fn prepare(
        operator: &Operator<K>,
        partition: u64,
        path: &Path,
        name: String,
    ) -> Result<Self> {
        let reader = operator.read_partition(partition).await?;
        let (assignment, end) = reader.known.find(partition)?;
        let header = Header {
            plane: reader.known.plane.clone(),
            partition,
            start: assignment.start.clone(),
            end: end.cloned().unwrap_or_default(),
            revision: reader.revision,
            keys: reader.keys,
        };
        Unfinished::check_none_in(&operator.0, header.range()).await?;

        let path = path.to_owned();
        let file_header = header.clone();
        let writer = blocking(&name, move || Writer::create(&path, &file_header)).await?;
        Ok(Self {
            header,
            name,
            reader,
            writer,
        })
    }

    /// Writes the file. It appears under its name only when it is complete. `progress` receives the
    /// number of keys so far.
    pub(crate) async fn run(mut self, progress: impl Fn(u64)) -> Result<()> {
        let mut writer = self.writer;
        let mut saved_keys = 0;
        loop {
            let pairs = self.reader.next().await?;
            if pairs.is_empty() {
                return blocking(&self.name, move || writer.finish()).await;
            }

            saved_keys += pairs.len() as u64;
            // The blocking thread must own the writer, so it hands it back afterwards.
            let append = move || writer.append(&pairs).map(|()| writer);
            writer = blocking(&self.name, append).await?;
            progress(saved_keys);
        }
    }
}

/// A restore whose file is verified.
pub(crate) struct Restore<K> {
    pub(crate) header: Header,
    name: String,
    router: Router<K>,
    reader: Reader,
}

impl<K: Keyspace> Restore<K> {
    /// Verifies the file `path`, which errors call `name`. With `force`, it may come from another
    /// sharded service.
    pub(crate) async fn prepare(
        operator: &Operator<K>,
        path: PathBuf,
        name: String,
        force: bool,
    ) -> Result<Self> {
        let restore = Self::open(&operator.0, path, name.clone()).await?;
        operator.0.fail_if_master_is_copy().await?;
        let stored = operator.0.load().await?;
        if restore.header.plane != stored.configuration.plane && !force {
            let problem = "it is a snapshot of another sharded service: to discard this service's \
                           keys in its range and restore it here, save a snapshot, and then use \
                           --force, or `force` in the request";
            return Err(Error::rejected(name, Code::FailedPrecondition, problem));
        }
        Ok(restore)
    }

    async fn open(router: &Router<K>, path: PathBuf, name: String) -> Result<Self> {
        let reader = blocking(&name, move || Reader::open(&path)).await?;
        Ok(Self {
            header: reader.header.clone(),
            name,
            router: router.clone(),
            reader,
        })
    }

    /// Makes the snapshot's range hold exactly the snapshot's keys. This takes ordinary writes, so
    /// it works however the range is partitioned now, and can be repeated after a failure. The
    /// master keeps a record of the restore until it has finished.
    pub(crate) async fn run(self, progress: impl Fn(u64)) -> Result<()> {
        let file = self.name.trim_matches('"');
        let router = self.router.clone();
        let record =
            Unfinished::begin(&router, self.header.partition, self.header.range(), file).await?;
        self.write_keys(&record, progress).await?;
        record.remove(&router).await
    }

    /// Replaces the keys of the range, for as long as the master has the `record` of the restore.
    async fn write_keys(self, record: &Unfinished, progress: impl Fn(u64)) -> Result<()> {
        let mut reader = self.reader;
        let mut restored_keys = 0;
        let mut start = self.header.start.clone();
        loop {
            let wanted;
            (reader, wanted) = blocking(&self.name, move || read_chunk(reader)).await?;
            let Some((last, _)) = wanted.last_key_value() else {
                // The file has ended, so the rest of the range must be empty.
                let end = Some(self.header.end).filter(|end| !end.is_empty());
                return replace(&self.router, record, start, end, wanted).await;
            };

            let end = successor(last);
            restored_keys += wanted.len() as u64;
            replace(&self.router, record, start, Some(end.clone()), wanted).await?;
            start = end;
            progress(restored_keys);
        }
    }
}

/// Reads about as many keys as fit in one write, or none at the end of the file. The reader is
/// handed back, because the blocking thread that runs this must own it.
fn read_chunk(mut reader: Reader) -> io::Result<(Reader, BTreeMap<Bytes, Bytes>)> {
    let mut pairs = BTreeMap::new();
    let mut bytes = 0;
    while pairs.len() < WRITE_KEYS
        && bytes < WRITE_BYTES
        && let Some((key, value)) = reader.next()?
    {
        bytes += key.len() + value.len();
        pairs.insert(key, value);
    }
    Ok((reader, pairs))
}

/// Makes `[start, end)` hold exactly `wanted`, writing only what differs. Stops with an error if
/// the restore's `record` has been deleted, which is how a restore is canceled.
async fn replace<K: Keyspace>(
    router: &Router<K>,
    record: &Unfinished,
    start: Bytes,
    end: Option<Bytes>,
    mut wanted: BTreeMap<Bytes, Bytes>,
) -> Result<()> {
    let mut scanner = Scanner::new(router.clone(), start, end, false);
    loop {
        let pairs = scanner.next(WRITE_KEYS).await?;
        record.check(router).await?;
        if pairs.is_empty() {
            return write_all(router, Operation::Put, Vec::from_iter(wanted)).await;
        }

        let mut to_remove = Vec::new();
        for (key, value) in pairs {
            match wanted.get(&key) {
                None => to_remove.push((key, Bytes::new())),
                Some(wanted_value) if *wanted_value == value => {
                    wanted.remove(&key);
                }
                // The key has another value, so it stays in `wanted` and is written at the end.
                Some(_) => {}
            }
        }
        write_all(router, Operation::Remove, to_remove).await?;
    }
}

/// Writes keys of any partitions. A batch that spans several partitions is halved until it fits.
async fn write_all<K: Keyspace>(
    router: &Router<K>,
    operation: Operation,
    pairs: Vec<(Bytes, Bytes)>,
) -> Result<()> {
    let mut parts = batches(pairs, WRITE_KEYS, |(key, value)| key.len() + value.len());
    while let Some(mut part) = parts.pop() {
        let batch = Batch::new(operation, BTreeMap::from_iter(part.clone()));
        let mut request = WriteRequest::new(batch, Identity::Automatic);
        request.is_limited = false;
        let mut pending = router.begin(request)?;
        // A shard node rejects a client's write to another group, but a restore must reach any.
        pending.retry.is_local_only = false;

        match router.commit(&mut pending).await.map_err(Error::from) {
            Ok(_) => {}
            Err(Error::SeveralPartitions) => {
                parts.push(part.split_off(part.len() / 2));
                parts.push(part);
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
