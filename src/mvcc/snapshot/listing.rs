//! Builds a snapshot file from the live keys of a server that cannot send a snapshot.

use super::space::SpaceCheckedFile;
use super::{SCHEDULED_COMPACTION, StoredLease, bucket};
use crate::bolt::Writer;
use crate::mvcc::read::etcd_record::revision_key;
use crate::pb::mvccpb::KeyValue;
use prost::Message;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufWriter, IntoInnerError, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// The size of each file's write buffer.
const BUFFER_BYTES: usize = 1 << 20;

/// The keys of one revision. They arrive in key order, but a snapshot is in revision order, so they
/// wait in a temporary file. Each key takes 24 bytes of memory.
pub(crate) struct Listing {
    spool: BufWriter<SpaceCheckedFile>,
    spool_bytes: u64,
    snapshot: File,
    locations: Vec<Location>,
    leases: BTreeSet<i64>,
}

/// Where a key's record is in the spool. The fields are in the order by which keys are sorted.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Location {
    mod_revision: i64,
    offset: u64,
    length: usize,
}

impl Listing {
    /// Creates unnamed temporary files in `directory`.
    pub(crate) fn new(directory: &Path) -> io::Result<Self> {
        Ok(Self {
            spool: buffered(tempfile::tempfile_in(directory)?),
            spool_bytes: 0,
            snapshot: tempfile::tempfile_in(directory)?,
            locations: Vec::new(),
            leases: BTreeSet::new(),
        })
    }

    /// Adds a live key.
    pub(crate) fn add(&mut self, kv: &KeyValue) -> io::Result<()> {
        let record = kv.encode_to_vec();
        self.spool.write_all(&record)?;
        self.locations.push(Location {
            mod_revision: kv.mod_revision,
            offset: self.spool_bytes,
            length: record.len(),
        });
        self.spool_bytes += record.len() as u64;
        if kv.lease != 0 {
            self.leases.insert(kv.lease);
        }
        Ok(())
    }

    /// Returns a snapshot without a trailing hash, which is at `revision` and compacted up to it.
    /// `ttl_of` gives the TTL for a lease ID.
    pub(crate) fn finish(mut self, revision: i64, ttl_of: impl Fn(i64) -> i64) -> io::Result<File> {
        let spool = unbuffered(self.spool)?;
        let mut out = Writer::new(buffered(self.snapshot))?;

        out.bucket(bucket::KEY)?;
        self.locations.sort_unstable();
        // The source's order within a transaction is unknown, so its hash is not comparable. An
        // empty record says so, as it does after a revision bump.
        self.locations.push(Location {
            mod_revision: revision,
            ..Location::default()
        });
        for changes in self
            .locations
            .chunk_by(|a, b| a.mod_revision == b.mod_revision)
        {
            for (sub, location) in (0..).zip(changes) {
                let mut record = vec![0; location.length];
                spool.read_exact_at(&mut record, location.offset)?;
                out.put(revision_key(location.mod_revision, sub, false), record)?;
            }
        }

        put_leases(&mut out, self.leases, ttl_of)?;
        out.bucket(bucket::META)?;
        let compacted = revision_key(revision, 0, false);
        out.put(SCHEDULED_COMPACTION.to_vec(), compacted)?;
        unbuffered(out.finish()?)
    }
}

/// Writes the bucket of leases.
pub(super) fn put_leases(
    out: &mut Writer<BufWriter<SpaceCheckedFile>>,
    ids: impl IntoIterator<Item = i64>,
    ttl_of: impl Fn(i64) -> i64,
) -> io::Result<()> {
    out.bucket(bucket::LEASE)?;
    let mut leases: Vec<_> = ids.into_iter().collect();
    leases.sort_unstable_by_key(|id| id.to_be_bytes());
    for id in leases {
        let stored = StoredLease {
            id,
            ttl: ttl_of(id),
            remaining_ttl: 0,
        };
        out.put(id.to_be_bytes().to_vec(), stored.encode_to_vec())?;
    }
    Ok(())
}

pub(super) fn buffered(file: File) -> BufWriter<SpaceCheckedFile> {
    BufWriter::with_capacity(BUFFER_BYTES, SpaceCheckedFile(file))
}

pub(super) fn unbuffered(file: BufWriter<SpaceCheckedFile>) -> io::Result<File> {
    Ok(file.into_inner().map_err(IntoInnerError::into_error)?.0)
}
