//! How `force-new-cluster --online` asks the server that uses a data directory.
//!
//! A member without a quorum cannot authenticate anyone, so the request is the file `RELEASE`. The
//! command writes one line of JSON and keeps the file locked, and the server appends its response.
//! A server that takes such requests locks the data directory itself.

use super::decide::recovery::{Choice, Keep};
use crate::store::local::{RELEASE, RELEASE_NEW};
use crate::store::raft::ForcedCluster;
use serde::{Deserialize, Serialize};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// The most that is read of the file, which is far more than any response.
const FILE_BYTES_MAX: usize = 1 << 20;

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) keep: Keep,
    pub(crate) dry_run: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Response {
    /// The error says why nothing was changed.
    pub(crate) outcome: Result<Recovered, String>,
    pub(crate) choices: Vec<Choice>,
}

/// The member that the cluster continues with, or that has been set aside.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Recovered {
    pub(crate) kept: Keep,
    pub(crate) cluster_id: String,
    pub(crate) member_id: String,
    pub(crate) name: String,
    pub(crate) removed: Vec<String>,
    pub(crate) last_term: u64,
    pub(crate) last_index: u64,
    pub(crate) uncertain: u64,
}

impl From<ForcedCluster> for Recovered {
    fn from(forced: ForcedCluster) -> Self {
        let removed = forced.removed.iter();
        Self {
            kept: Keep::Own,
            cluster_id: format!("{:x}", forced.cluster_id),
            member_id: format!("{:x}", forced.member.id),
            removed: removed.map(|member| format!("{:x}", member.id)).collect(),
            name: forced.member.name,
            last_term: forced.last_term,
            last_index: forced.last_index,
            uncertain: forced.uncertain,
        }
    }
}

/// A request whose command is waiting.
pub(crate) struct Pending {
    pub(crate) request: Request,
    file: File,
}

impl Pending {
    /// Sends a request to the server in `path`. It stands until the result is dropped.
    pub(crate) fn send(path: &Path, request: Request) -> io::Result<Self> {
        let new = path.join(RELEASE_NEW);
        let mut options = OpenOptions::new();
        let mut file = options.read(true).append(true).create(true).open(&new)?;
        if is_locked(&path.join(RELEASE)) || file.try_lock().is_err() {
            return Err(io::Error::other("another such command is running"));
        }
        file.set_len(0)?;
        writeln!(file, "{}", serde_json::to_string(&request)?)?;
        fs::rename(new, path.join(RELEASE))?;
        Ok(Self { request, file })
    }

    /// Returns the server's response, once it is complete.
    pub(crate) fn response(&self) -> io::Result<Option<Response>> {
        let mut text = vec![0; FILE_BYTES_MAX];
        let length = self.file.read_at(&mut text, 0)?;
        let line = text[..length].split(|byte| *byte == b'\n').nth(1);
        Ok(line.and_then(|line| serde_json::from_slice(line).ok()))
    }

    /// Returns the request that waits for the server in `path`.
    pub(super) fn receive(path: &Path) -> Option<Self> {
        let mut options = OpenOptions::new();
        let file = options
            .read(true)
            .append(true)
            .open(path.join(RELEASE))
            .ok()?;
        let text = io::read_to_string((&file).take(FILE_BYTES_MAX as u64)).ok()?;
        // A file that also has a response does not parse.
        let request = serde_json::from_str(&text).ok()?;
        is_held(&file).then_some(Self { request, file })
    }

    /// Returns whether the command still waits.
    pub(super) fn is_awaited(&self) -> bool {
        is_held(&self.file)
    }

    pub(super) fn respond(mut self, response: &Response) {
        let line = serde_json::to_string(response).unwrap_or_default() + "\n";
        if let Err(error) = self.file.write_all(line.as_bytes()) {
            tracing::warn!(%error, "cannot respond to force-new-cluster");
        }
    }
}

/// Returns the lock of a server that takes requests, unless the directory is locked already.
pub(super) fn lock_directory(path: &Path) -> Option<File> {
    File::open(path).ok().filter(|it| it.try_lock().is_ok())
}

/// Asks a server of 0.3.0 to leave `path`, and keeps any server out until the result is dropped.
pub(crate) fn borrow(path: &Path) -> io::Result<File> {
    File::create(path.join(RELEASE)).and_then(|file| file.lock().map(|()| file))
}

/// Returns whether a command has the result of [`borrow`].
pub(super) fn is_borrowed(path: &Path) -> bool {
    let release = path.join(RELEASE);
    release.metadata().is_ok_and(|it| it.len() == 0) && is_locked(&release)
}

/// Returns why a server of 0.3.0 has refused [`borrow`].
pub(crate) fn refusal(path: &Path) -> Option<String> {
    (fs::read_to_string(path.join(RELEASE)).ok()).filter(|it| !it.is_empty())
}

/// Returns whether a process has locked this file or directory.
pub(crate) fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|it| is_held(&it))
}

fn is_held(file: &File) -> bool {
    matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock))
}
