//! Turns disk and engine errors into messages that say what to do.

use crate::advice::Advice;
use crate::advice::procedures::replace_member;
use crate::store::StoreError;
use fjall::LsmError;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

/// How much the probe writes, which is as much as a memtable flush.
const PROBE_BYTES: usize = 32 << 20;
const PROBE_CHUNK_BYTES: usize = 1 << 20;

/// The error of a server that finds that files are being copied over its own.
pub(in crate::store) const OVERWRITTEN: &str = "another process has overwritten files in the data \
    directory: if a backup is being copied there, start the server again once the copy is complete";

/// Converts an I/O error that occurred while `doing` something in a data directory.
pub(super) fn io(directory: &Path, doing: &str, error: &io::Error) -> StoreError {
    if is_corruption(error) {
        return corrupted(directory, error);
    }

    let directory = directory.display();
    let message = match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => format!(
            "the disk of {directory} is full (while {doing}): free some space and restart \
             kvtool; no acknowledged write is lost"
        ),
        ErrorKind::ReadOnlyFilesystem => format!(
            "{directory} is on a read-only file system (while {doing}): remount it \
             read-write and restart kvtool; no acknowledged write is lost"
        ),
        ErrorKind::PermissionDenied => format!(
            "permission denied for {directory} (while {doing}): give the user that runs \
             kvtool read and write access to all of its files, for example with `chown -R`"
        ),
        ErrorKind::NotADirectory | ErrorKind::AlreadyExists => {
            format!(
                "{directory} is not a directory (while {doing}): specify another data \
                 directory"
            )
        }
        _ => format!(
            "the disk of {directory} failed while {doing} ({error}): repair it and restart \
             kvtool"
        ),
    };
    StoreError::Fatal(message.into())
}

/// Returns the error for a data directory that was deleted while its store was open.
pub(super) fn deleted(directory: &Path) -> StoreError {
    let message = format!(
        "the data directory {} was deleted while the server was running: replace this member if \
         its cluster has a quorum, or else restore a backup",
        directory.display()
    );
    StoreError::Fatal(message.into())
}

/// Returns the error for a data directory whose path now leads to another directory.
pub(super) fn hidden(directory: &Path) -> StoreError {
    let message = format!(
        "{} is no longer the directory that the server has opened, because a volume was mounted or \
         unmounted there: start the server again, and only after its volume is mounted",
        directory.display()
    );
    StoreError::Fatal(message.into())
}

/// Returns whether an error results from reading a truncated, malformed or missing file.
pub(super) fn is_corruption(error: &io::Error) -> bool {
    use ErrorKind::{InvalidData, InvalidInput, NotFound, UnexpectedEof};
    [UnexpectedEof, InvalidData, InvalidInput, NotFound].contains(&error.kind())
}

/// Converts an engine error.
pub(super) fn engine(directory: &Path, doing: &str, error: &fjall::Error) -> StoreError {
    match error {
        fjall::Error::Io(error) | fjall::Error::Storage(LsmError::Io(error)) => {
            io(directory, doing, error)
        }
        fjall::Error::Locked => in_use(directory),
        fjall::Error::Poisoned => background(directory),
        error => {
            tracing::debug!(%error, "the storage engine has rejected a file");
            corrupted(
                directory,
                "a file is malformed; `kvtool check --data-dir` names it",
            )
        }
    }
}

/// Converts an error from reading an open store. Resource exhaustion is reported as transient.
pub(super) fn reading(directory: &Path, error: &fjall::Error) -> StoreError {
    let converted = engine(directory, "reading", error);
    let (fjall::Error::Io(error) | fjall::Error::Storage(LsmError::Io(error))) = error else {
        return converted;
    };

    match error.raw_os_error() {
        Some(libc::EMFILE | libc::ENFILE | libc::ENOMEM | libc::EINTR | libc::EAGAIN) => {
            tracing::warn!("{converted}");
            // Clients see this message, so it must not contain local paths.
            let message = "cannot read a data file; see the server log";
            StoreError::Unavailable(message.into())
        }
        _ => converted,
    }
}

/// Returns the error for a directory that another process has open.
pub(super) fn in_use(directory: &Path) -> StoreError {
    let directory = directory.display();
    StoreError::Fatal(
        format!(
            "another kvtool process is using {directory}: stop it, or specify another data \
             directory"
        )
        .into(),
    )
}

/// Returns the error for a directory that cannot be created.
pub(super) fn create_failed(directory: &Path, error: &io::Error) -> StoreError {
    if error.kind() == ErrorKind::NotFound {
        let directory = directory.display();
        let message = format!("{directory} cannot be created: specify another data directory");
        return StoreError::Fatal(message.into());
    }
    io(directory, "creating the directory", error)
}

/// Returns the error for corrupt data, with the ways to recover.
pub(super) fn corrupted(directory: &Path, cause: impl std::fmt::Display) -> StoreError {
    let advice = Advice::new(format!(
        "the data in {} is corrupt ({cause})",
        directory.display()
    ))
    .note("If other members of the cluster are available, wait for this member to repair itself")
    .offer(replace_member("If they are, but it does not", None))
    .note(
        "Without other members, restore a backup to a new directory, or see \"Recover from \
             corrupt data\" in docs/guides/recovery.md",
    );
    StoreError::Unreadable(advice.into())
}

/// Diagnoses a failure of the engine's background thread, which does not report its cause, by
/// repeating a write of the same size to reproduce the error.
fn background(directory: &Path) -> StoreError {
    let doing = "writing tables";
    match probe(directory) {
        Err(error) => io(directory, doing, &error),
        Ok(()) => io(directory, doing, &io::Error::other("cause unknown")),
    }
}

fn probe(directory: &Path) -> io::Result<()> {
    let path = directory.join("PROBE");
    let chunk = vec![0; PROBE_CHUNK_BYTES];
    let written = File::create(&path).and_then(|mut file| {
        for _ in 0..PROBE_BYTES / PROBE_CHUNK_BYTES {
            file.write_all(&chunk)?;
        }
        file.sync_all()
    });
    let removed = fs::remove_file(&path);
    written.and(removed)
}
