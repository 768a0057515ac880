//! Takes a snapshot of the source and stores it as a base.
//!
//! A *fingerprint* is a hash of the changes of one revision. A backup that resumes reads its last
//! revision again and compares the two, to notice a source with another history. The log of a new
//! timeline has no changes yet, so its first fingerprint has to come from the snapshot.

use super::Backup;
use super::changes::{fingerprint, revision_bytes_max};
use crate::copy::backup::encryption::Recipients;
use crate::copy::backup::error::Result;
use crate::copy::backup::segment::{Base, Header};
use crate::copy::backup::{Time, base};
use crate::copy::upstream::Upstream;
use crate::copy::upstream::changes::held_bytes;
use crate::copy::upstream::snapshot::database;
use crate::error::Error;
use crate::mvcc::snapshot::extension::Auth;
use crate::mvcc::snapshot::reader::SnapshotReader;
use anyhow::anyhow;
use std::fs::File;

/// Uploads a base of `revision` or a later one, for the segments after `last`. Also returns the
/// fingerprint of its revision.
pub(super) async fn store(
    backup: &Backup,
    source: &Upstream<'_>,
    revision: i64,
    last: &Header,
) -> Result<(Base, Option<String>)> {
    let directory = crate::files::input::temp_dir();
    // If the source offers no snapshot, one is built from a list of its keys.
    let (database, bytes) = match source.download(&directory).await? {
        Some(snapshot) => snapshot,
        None => source.list(&directory, revision).await?,
    };
    let time = Time::now();

    let file = database.file.try_clone()?;
    let recipients = backup.recipients.clone();
    let read = move || read_contents(&database.file, &recipients);
    let (base, fingerprint) = crate::runtime::task::spawn_blocking(read).await??;
    if base.revision < revision {
        return Err(anyhow!("the snapshot came from a member that lags behind").into());
    }

    let first_segment = last.number + 1;
    let recipients = backup.recipients.clone();
    let (object, sha256) = base::upload(&backup.archive, recipients, file, first_segment).await?;
    let base = Base {
        object,
        sha256,
        bytes,
        time,
        first_segment,
        previous: last.hash.clone(),
        logged_bytes: last.logged_bytes,
        ..base
    };
    Ok((base, fingerprint))
}

/// Reads the revision, the auth state and the fingerprint of a base from its file.
///
/// Asking the source would not do. It keeps taking writes, so the response to another request can
/// describe an earlier or a later state than the snapshot has.
fn read_contents(file: &File, recipients: &Recipients) -> Result<(Base, Option<String>)> {
    let reader = SnapshotReader::new(database(file)?.0)?;
    // Find the highest revision in the file, and collect its changes for the fingerprint.
    let mut revision = reader.compacted.max(1);
    let mut last_changes = Vec::new();
    let mut last_bytes = 0;
    reader.changes::<Error>(|change| {
        let mut change = change?;
        change.kv.mod_revision = change.at.main;
        if change.at.main > revision {
            revision = change.at.main;
            last_bytes = 0;
            last_changes.clear();
        }
        if change.at.main == revision {
            last_bytes += held_bytes(&change.kv);
            last_changes.push(change.kv);
        }
        // A resumed backup could not hold so large a revision in memory to compare it, so the
        // revision gets no fingerprint.
        if last_bytes > revision_bytes_max() {
            last_changes.clear();
        }
        Ok(())
    })?;

    let auth = Auth::read(&reader.database)?;
    let base = Base {
        revision,
        auth: Some((auth.enabled, auth.revision)),
        ..Base::default()
    };

    // If the file is compacted at its last revision, some changes of that revision may be gone. A
    // fingerprint of the rest would not match, and would suggest another history.
    if revision <= reader.compacted {
        return Ok((base, None));
    }
    Ok((base, fingerprint(recipients, &last_changes)))
}
