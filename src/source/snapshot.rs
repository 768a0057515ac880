//! Reads a snapshot, or the database of a stopped etcd.

use super::HashCheck;
use super::records::{Head, Query, Sink, Values};
use crate::bolt::{BoltError, Database, snapshot_file};
use crate::client::Client;
use crate::copy::upstream::snapshot::{corrupt, database, fetch, matches_hash};
use crate::error::{Error, UsageError};
use crate::files::input::{self, Input, TemporaryFile};
use crate::mvcc::snapshot::reader::{Index, SnapshotReader};
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use crate::server::takeover::unapplied_entries;
use crate::store::disk::check_room;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use std::collections::HashMap;
use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// An open snapshot.
pub(crate) struct Snapshot {
    pub(crate) name: String,
    pub(crate) path: PathBuf,
    pub(crate) reader: SnapshotReader,
    /// The unpacked file.
    pub(crate) file: File,
    /// Whether the file was built from an archive, and so has never had a hash.
    pub(crate) is_from_archive: bool,
    /// Whether this stands for a data directory whose WAL may have newer writes.
    is_behind_log: bool,
    leases: OnceLock<Result<HashMap<i64, i64>, Error>>,
}

/// Gives the error of opening a file the exit code that fits its kind.
pub(super) fn unreadable(error: io::Error) -> anyhow::Error {
    match error.kind() {
        io::ErrorKind::InvalidData => corrupt(&error.to_string()).into(),
        io::ErrorKind::Unsupported | io::ErrorKind::NotFound => {
            UsageError::new(error.to_string()).into()
        }
        _ => error.into(),
    }
}

impl Snapshot {
    /// Reads the input that was opened at `path`. This blocks.
    pub(super) fn open(input: Input, path: &Path, hash: HashCheck) -> Result<Self> {
        let snapshot = Self::open_file(input, path, hash)?;
        snapshot.compare_with_log();
        Ok(snapshot)
    }

    /// Like [`open`](Self::open), for the database in a data directory of etcd.
    pub(super) fn open_directory(input: Input, path: &Path, hash: HashCheck) -> Result<Self> {
        let mut snapshot = Self::open_file(input, path, hash)?;
        snapshot.is_behind_log = snapshot.compare_with_log() && snapshot.records_every_entry()?;
        Ok(snapshot)
    }

    fn open_file(input: Input, path: &Path, hash: HashCheck) -> Result<Self> {
        let name = input::name(path);
        let open = || -> Result<_> {
            let file = snapshot_file(input, path).map_err(unreadable)?;
            // etcd locks its database. The shared lock also keeps it from starting during the read.
            if let Err(TryLockError::WouldBlock) = file.try_lock_shared() {
                bail!("an etcd is using it: stop that etcd, or read it with --endpoints");
            }

            let database = Database::open(file.try_clone()?, file.metadata()?.len());
            let reader = SnapshotReader::new(database.map_err(Error::from)?)?;
            if hash == HashCheck::Verify && matches_hash(&file, &|_| ())? == Some(false) {
                let message = "the snapshot does not match its hash: to read the damaged data, \
                               add --skip-hash-check";
                bail!(corrupt(message));
            }
            Ok((reader, file))
        };
        let (reader, file) = open().with_context(|| format!("cannot read {name}"))?;
        Ok(Self::new(path, reader, file))
    }

    /// Prints a note and returns `true` if a WAL next to the database may have newer writes.
    fn compare_with_log(&self) -> bool {
        let name = &self.name;
        match unapplied_entries(&self.path, &self.reader.database) {
            Ok(0) => return false,
            Ok(count) => progress::note(format!(
                "the last {count} entries of etcd's WAL are not in {name}, so the newest writes may \
                 be missing: start and stop etcd to apply them"
            )),
            Err(error) => progress::note(format!("{name} may lack the newest writes: {error:#}")),
        }
        true
    }

    /// Returns whether the database is from etcd 3.5 or later, which also stores its term. An older
    /// etcd records only the entries that change a key, so even a complete database may seem behind.
    fn records_every_entry(&self) -> Result<bool, Error> {
        let mut has_term = false;
        if let Some(meta) = self.reader.database.bucket("meta")? {
            meta.walk::<Error>(|key, _, _| {
                has_term |= key == b"term";
                Ok(())
            })?;
        }
        Ok(has_term)
    }

    /// Fails if the latest revision of the source may not be in the database.
    pub(super) fn require_newest(&self) -> Result<(), UsageError> {
        if self.is_behind_log {
            return Err(UsageError::new(format!(
                "the result could lack writes: to read the database without its WAL, use \
                 --snapshot {}",
                self.name
            )));
        }
        Ok(())
    }

    /// Downloads a member's database to an unnamed file. This needs no quorum.
    pub(crate) async fn download(client: &Client) -> Result<Self> {
        let file = TemporaryFile::new(Path::new(""))?.file;
        let url = client.url();
        let fetched = fetch(client, &file, check_room).await;
        fetched.with_context(|| format!("cannot copy the database of {url} to TMPDIR"))?;
        let reader = SnapshotReader::new(database(&file)?.0)?;
        Ok(Self::new(Path::new(url), reader, file))
    }

    pub(super) fn new(path: &Path, reader: SnapshotReader, file: File) -> Self {
        Self {
            name: input::name(path),
            path: path.to_owned(),
            is_from_archive: false,
            reader,
            file,
            is_behind_log: false,
            leases: OnceLock::new(),
        }
    }

    pub(super) fn keys(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        let index = self.reader.index(&query.span(), query.revision)?;
        sink.start(&Head {
            revision: index.revision,
            compacted: 0,
            count: Some(index.entries.len() as u64),
        });
        self.send(index, query.values, sink)
    }

    fn send(&self, mut index: Index, values: Values, sink: &mut Sink) -> Result<()> {
        // If only the sizes are needed, all values are slices of this buffer and none is read.
        let mut zeros = Bytes::new();
        for entry in std::mem::take(&mut index.entries) {
            let length = entry.value_bytes as usize;
            let kv = match values {
                Values::Whole | Values::Omitted => self.reader.read(&index, &entry)?,
                Values::Sizes => {
                    if zeros.len() < length {
                        zeros = vec![0; length.next_power_of_two()].into();
                    }
                    KeyValue {
                        key: entry.key.into(),
                        value: zeros.slice(..length),
                        version: entry.version,
                        lease: entry.lease,
                        ..KeyValue::default()
                    }
                }
            };
            if sink.add(kv) {
                sink.blocking_flush()?;
            }
        }
        sink.blocking_flush()
    }

    pub(super) fn history(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        let range = query.span();
        let compacted = self.reader.compacted;
        let revision = self.reader.resolve(query.revision)?;
        sink.start(&Head {
            revision,
            compacted,
            count: None,
        });

        if compacted > 0 {
            self.send(self.reader.index(&range, compacted)?, query.values, sink)?;
        }

        let walked = self.reader.changes::<anyhow::Error>(|change| {
            let change = change?;
            let mut kv = change.kv;
            let change_revision = change.at.main;
            let is_wanted = change_revision > compacted && change_revision <= revision;
            if is_wanted && range.contains(&kv.key) {
                kv.mod_revision = change_revision;
                // In a history, the version 0 marks a deletion, so a put must never have it.
                kv.version = if change.is_deletion {
                    0
                } else {
                    kv.version.max(1)
                };
                if sink.add(kv) {
                    sink.blocking_flush()?;
                }
            }
            Ok(())
        });

        // `changes` passes on the errors of the closure as they are. An error in the file's
        // structure becomes a domain error, as it does in the other reads.
        match walked.map_err(|error| error.downcast::<BoltError>()) {
            Ok(()) => sink.blocking_flush(),
            Err(Ok(error)) => Err(Error::from(error).into()),
            Err(Err(error)) => Err(error),
        }
    }

    pub(super) fn lease_ttls(&self, ids: &[i64]) -> Result<Vec<i64>> {
        let leases = self.leases.get_or_init(|| self.reader.leases());
        let leases = leases.as_ref().map_err(Error::clone)?;
        let ttl = |id: &i64| leases.get(id).copied().unwrap_or_default();
        Ok(ids.iter().map(ttl).collect())
    }
}
