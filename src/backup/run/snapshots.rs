//! Takes a snapshot of the source and stores it as a base.

use super::Backup;
use super::changes::fingerprint;
use crate::backup::encryption::Recipients;
use crate::backup::segment::{Base, Header};
use crate::backup::{Time, base};
use crate::error::Error;
use crate::mvcc::snapshot::extension::Auth;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::pb::mvccpb::KeyValue;
use crate::upstream::Upstream;
use crate::upstream::snapshot::database;
use anyhow::{Result, ensure};
use rustix::fs::fstatvfs;
use std::fs::File;
use std::path::PathBuf;

/// What the first header of a timeline says about its base.
pub(super) struct Contents {
    revision: i64,
    pub(super) fingerprint: Option<String>,
    pub(super) auth: (bool, u64),
}

/// Returns the directory for large temporary files: `TMPDIR`, or else the usual place that has the
/// most free space. `/tmp` is often small or read-only in a container.
pub(super) fn roomiest_directory() -> PathBuf {
    let free_bytes = |directory: &PathBuf| {
        let disk = fstatvfs(tempfile::tempfile_in(directory).ok()?).ok()?;
        Some(disk.f_bavail.saturating_mul(disk.f_frsize) >> 24)
    };
    // Free space is compared in units of 16 MiB, and a tie goes to the later directory.
    let usual = [".", "/var/tmp", "/tmp"].map(PathBuf::from).into_iter();
    let usual = usual.filter(|_| std::env::var_os("TMPDIR").is_none());
    usual
        .max_by_key(free_bytes)
        .unwrap_or_else(std::env::temp_dir)
}

/// Uploads a base of `revision` or a later one, for the segments after `last`.
pub(super) async fn store(
    backup: &Backup,
    source: &Upstream<'_>,
    revision: i64,
    last: &Header,
) -> Result<(Base, Contents)> {
    let directory = roomiest_directory();
    let (database, bytes) = match source.download(&directory).await? {
        Some(snapshot) => snapshot,
        None => source.list(&directory, revision).await?,
    };
    let time = Time::now();
    let (file, recipients) = (database.file.try_clone()?, backup.recipients.clone());
    let read = move || read_contents(&database.file, &recipients);
    let contents = tokio::task::spawn_blocking(read).await??;
    ensure!(
        contents.revision >= revision,
        "the snapshot came from a member that lags behind"
    );
    let first_segment = last.number + 1;
    let upload = base::upload(
        &backup.archive,
        backup.recipients.clone(),
        file,
        first_segment,
    );
    let (object, sha256) = upload.await?;
    let base = Base {
        object,
        sha256,
        bytes,
        revision: contents.revision,
        time,
        first_segment,
        previous: last.hash.clone(),
        logged_bytes: last.logged_bytes,
        auth: Some(contents.auth),
        announced_in: 0,
    };
    Ok((base, contents))
}

/// The revision comes from the file, because the source may have moved on since any request.
fn read_contents(file: &File, recipients: &Recipients) -> Result<Contents> {
    let reader = SnapshotReader::new(database(file)?.0)?;
    let (mut revision, mut last) = (reader.compacted.max(1), Vec::new());
    reader.changes::<Error>(|change| {
        let change = change?;
        let mod_revision = change.at.main;
        if mod_revision > revision {
            revision = mod_revision;
            last.clear();
        }
        if mod_revision == revision {
            last.push(KeyValue {
                mod_revision,
                ..change.kv
            });
        }
        Ok(())
    })?;
    let auth = Auth::read(&reader.database)?;
    Ok(Contents {
        revision,
        // A file that is compacted at its last revision may lack some of its changes.
        fingerprint: fingerprint(recipients, &last).filter(|_| revision > reader.compacted),
        auth: (auth.enabled, auth.revision),
    })
}
