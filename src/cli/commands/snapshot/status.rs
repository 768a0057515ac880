//! `kvtool snapshot status`.

use super::remote::RemoteArgs;
use super::{etcd_quota, note_quota};
use crate::bolt::BoltError;
use crate::copy::upstream::snapshot::{corrupt, has_odd_end, open};
use crate::error::{Error, UsageError};
use crate::mvcc::snapshot::is_compaction;
use crate::output::OutputArgs;
use crate::pb::mvccpb::KeyValue;
use crate::store::local::ETCD_DATABASE;
use anyhow::{Result, bail, ensure};
use clap::Args;
use prost::Message;
use serde::Serialize;
use std::collections::HashSet;
use std::path::PathBuf;

const ETCD_DEFAULT_QUOTA_BYTES: u64 = 2 << 30;

/// Show the hash, revision and size of a snapshot
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot status backup.db -o json
  kvtool snapshot status s3://backups/prod/monday.db.zst

The exit code is 5 if the file does not match its hash, or was cut off before it. The database of a
stopped etcd has no hash. `kvtool check --snapshot` also verifies the records.

JSON and YAML fields:
  hash (of all records, as etcdutl computes it), revision, total_keys (live keys),
  total_size (bytes), version (storage version), etcd_quota_bytes (the least
  --quota-backend-bytes to give an etcd that is restored from it)")]
pub(super) struct StatusArgs {
    /// Snapshot file, URL of an object, or - for stdin, plain or in gzip, zstd or zip
    pub(super) file: PathBuf,
    #[command(flatten)]
    pub(super) remote: RemoteArgs,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Serialize)]
struct Status {
    hash: u32,
    revision: i64,
    total_keys: usize,
    total_size: u64,
    version: String,
    etcd_quota_bytes: u64,
}

pub(super) fn status(args: &StatusArgs) -> Result<()> {
    ensure!(
        !args.file.is_dir(),
        UsageError::new(format!(
            "{} is a directory: name one snapshot, or verify all its data with `kvtool check`",
            args.file.display()
        ))
    );
    let (database, bytes, file) = open(&args.file, true)?;
    let has_odd_end = has_odd_end(file.metadata()?.len());
    let mut status = Status {
        hash: 0,
        revision: 0,
        total_keys: 0,
        total_size: bytes,
        etcd_quota_bytes: etcd_quota(bytes),
        version: String::new(),
    };

    // The bucket `key` is the history, sorted by revision, so replaying it leaves the live keys. Its
    // last record has the snapshot's revision, unless a compaction has removed a later deletion.
    let mut live = HashSet::new();
    for name in database.buckets().map_err(Error::from)? {
        status.hash = crc32c::crc32c_append(status.hash, name.as_bytes());
        let Some(bucket) = database.bucket(&name).map_err(Error::from)? else {
            continue;
        };

        let walked = bucket.walk(|key, value, _| {
            status.hash = crc32c::crc32c_append(status.hash, key);
            status.hash = crc32c::crc32c_append(status.hash, value);
            if name == "meta" && key == b"storageVersion" {
                status.version = String::from_utf8_lossy(value).into_owned();
            }
            if name == "meta" && is_compaction(key) {
                status.revision = status.revision.max(main_revision(value)?);
            }
            if name == "key" {
                status.revision = status.revision.max(main_revision(key)?);

                let stored = KeyValue::decode(value);
                let stored = stored.map_err(|_| BoltError::Damaged("a key and its value"))?;
                // etcd marks a deletion with a `t` after the 17 bytes of its revision.
                let is_tombstone = key.ends_with(b"t") && key.len() == 18;
                if is_tombstone {
                    live.remove(&stored.key);
                } else if !stored.key.is_empty() {
                    // A record without a key only marks a raised revision.
                    live.insert(stored.key);
                }
            }
            Ok::<_, BoltError>(())
        });
        walked.map_err(Error::from)?;
    }
    status.total_keys = live.len();

    // A member's own database looks like a snapshot without a hash just after the leader has sent it.
    let is_cut_off =
        !args.file.ends_with(ETCD_DATABASE) && database.is_bare_snapshot().map_err(Error::from)?;

    let printed = args.output.print(&status, |status| {
        if status.etcd_quota_bytes > ETCD_DEFAULT_QUOTA_BYTES {
            note_quota(status.etcd_quota_bytes);
        }
        format!(
            "hash {:08x}, revision {}, {} keys, {} bytes, storage version {}",
            status.hash, status.revision, status.total_keys, status.total_size, status.version,
        )
    });
    if is_cut_off {
        bail!(corrupt(
            "the snapshot was cut off before its hash, so a restore refuses it: save it again"
        ));
    }
    if has_odd_end {
        bail!(corrupt(
            "the file ends inside its hash, or has other bytes after it, so a restore refuses it: \
             save it again"
        ));
    }
    printed
}

fn main_revision(encoded: &[u8]) -> Result<i64, BoltError> {
    let main = encoded
        .first_chunk()
        .ok_or(BoltError::Damaged("a revision"))?;
    Ok(i64::from_be_bytes(*main))
}
