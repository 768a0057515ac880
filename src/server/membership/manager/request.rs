//! How `force-new-cluster --online` asks the server that uses a data directory.
//!
//! A member without a quorum cannot authenticate anyone, so the request is the file `RELEASE`. The
//! command writes one line of JSON and keeps the file locked, and the server appends its response.
//! Until then, the server updates the time of the file to show that it is at work.
//! A server that takes such requests locks the data directory itself.

use super::decide::{recovery::Plan, survey::Peer};
use super::{Choice, Keep, Request};
use crate::advice::Explanation;
use crate::store::local::{RELEASE, RELEASE_NEW};
use crate::store::raft::ForcedCluster;
use anyhow::{Result, ensure};
use prost::Message;
use serde::{Deserialize, Serialize};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// The most that is read of the file, which is far more than any response.
const FILE_BYTES_MAX: usize = 1 << 20;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Response {
    /// The error says why nothing was changed.
    pub(crate) outcome: Result<Recovered, String>,
    /// The encoded `Advice` with which the error ends, or nothing.
    #[serde(default)]
    pub(crate) advice: Vec<u8>,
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

impl Recovered {
    /// Returns what `plan` would do with the member `own`.
    pub(super) fn expected(own: Peer<'_>, plan: &Plan) -> Self {
        let other_ids = own
            .cluster
            .members
            .keys()
            .filter(|id| **id != own.report.id);
        let other_ids = other_ids.map(|id| format!("{id:x}")).collect();
        let uncertain = own.report.last_index.saturating_sub(own.committed().1);
        let (kept, removed, uncertain) = match plan {
            Plan::Force(_) => (Keep::Own, other_ids, uncertain),
            Plan::Restore(_) => (Keep::Archive, Vec::new(), 0),
            Plan::Join => (Keep::Cluster, Vec::new(), 0),
        };

        Self {
            kept,
            cluster_id: format!("{:x}", own.cluster.cluster_id),
            member_id: format!("{:x}", own.report.id),
            name: own.server.name.clone(),
            removed,
            last_term: own.report.last_term,
            last_index: own.report.last_index,
            uncertain,
        }
    }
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
        // Write and lock the file under another name first, so that the server never finds it
        // incomplete or unlocked.
        let new_path = path.join(RELEASE_NEW);
        let mut options = OpenOptions::new();
        let mut file = options
            .read(true)
            .append(true)
            .create(true)
            .open(&new_path)?;
        if is_locked(&path.join(RELEASE)) || file.try_lock().is_err() {
            return Err(io::Error::other("another such command is running"));
        }

        file.set_len(0)?;
        writeln!(file, "{}", serde_json::to_string(&request)?)?;
        fs::rename(new_path, path.join(RELEASE))?;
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
        // The whole file is parsed as one JSON value. That fails once a response has been appended,
        // so a request is never carried out again.
        let request = serde_json::from_str(&text).ok()?;
        is_held(&file).then_some(Self { request, file })
    }

    /// Returns how long the server has not worked on the request.
    pub(crate) fn idle_time(&self) -> io::Result<Duration> {
        let modified = self.file.metadata()?.modified()?;
        Ok(modified.elapsed().unwrap_or_default())
    }

    /// Updates the time of the file, which shows the command that the server is still at work.
    /// Fails if the command no longer waits, so that an interrupted one changes nothing more.
    pub(super) fn keep_alive(&self) -> Result<()> {
        ensure!(is_held(&self.file), "the command was interrupted");
        Ok(self.file.set_modified(SystemTime::now())?)
    }

    pub(super) fn respond(mut self, outcome: Result<Recovered>, choices: Vec<Choice>) {
        let refusal = outcome
            .as_ref()
            .err()
            .and_then(|error| error.downcast_ref());
        let advice = refusal.and_then(Explanation::advice);
        let response = Response {
            advice: advice.map(Message::encode_to_vec).unwrap_or_default(),
            outcome: outcome.map_err(|error| format!("{error:#}")),
            choices,
        };
        let line = serde_json::to_string(&response).unwrap_or_default() + "\n";
        if let Err(error) = self.file.write_all(line.as_bytes()) {
            tracing::warn!(%error, "cannot respond to force-new-cluster");
        }
    }
}

/// Locks the directory, to show that its server takes requests. The lock lasts until the file is
/// dropped. Returns `None` if the directory cannot be opened, or is locked already.
pub(super) fn lock_directory(path: &Path) -> Option<File> {
    File::open(path)
        .ok()
        .filter(|directory| directory.try_lock().is_ok())
}

/// Runs `work`, but fails as soon as the command that it serves, if any, is interrupted.
#[cfg(feature = "backup")]
pub(super) async fn while_awaited<T>(
    pending: Option<&Pending>,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    let mut work = Box::pin(work);
    loop {
        if let Some(pending) = pending {
            pending.keep_alive()?;
        }
        if let Ok(result) = tokio::time::timeout(super::POLL_INTERVAL, &mut work).await {
            return result;
        }
    }
}

/// Returns whether a process has locked this file or directory.
pub(crate) fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| is_held(&file))
}

fn is_held(file: &File) -> bool {
    matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock))
}
