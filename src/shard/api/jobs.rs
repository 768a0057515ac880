//! The snapshots and restores that the control plane runs in the background, and their files.

use crate::pb::kvtool::master::v1::{Job, job::State};
use crate::shard;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tonic::Status;

/// The maximum number of jobs that run at once.
const RUNNING_MAX: usize = 4;
/// The number of jobs whose state is kept.
const KEPT_MAX: usize = 1000;

/// The jobs of one server.
pub(super) struct Jobs {
    /// The canonical path of the snapshot directory, if there is one.
    directory: Option<PathBuf>,
    permits: Arc<Semaphore>,
    /// The oldest job comes first.
    kept: Mutex<VecDeque<Arc<Mutex<Job>>>>,
}

/// Reports the progress of a running job.
pub(super) struct Running {
    job: Arc<Mutex<Job>>,
    _permit: OwnedSemaphorePermit,
}

impl Drop for Running {
    /// A job that ends without a result, as after a panic, must not stay in the list forever.
    fn drop(&mut self) {
        let mut job = self.job.lock();
        if job.state() == State::Running {
            job.set_state(State::Failed);
            "the job was interrupted".clone_into(&mut job.error);
        }
    }
}

impl Running {
    pub(super) fn advance(&self, keys_done: u64) {
        self.job.lock().keys_done = keys_done;
    }

    pub(super) fn finish(self, result: shard::Result<()>) {
        let mut job = self.job.lock();
        job.set_state(State::Succeeded);
        if let Err(error) = result {
            tracing::warn!(%error, job = job.id, "a snapshot or restore failed");
            job.set_state(State::Failed);
            job.error = error.to_string();
        }
    }
}

impl Jobs {
    pub(super) fn new(directory: Option<PathBuf>) -> Self {
        Self {
            directory,
            permits: Arc::new(Semaphore::new(RUNNING_MAX)),
            kept: Mutex::default(),
        }
    }

    /// Returns the file that a client's `name` stands for. It is below the snapshot directory, also
    /// after symbolic links are followed.
    pub(super) fn resolve(&self, name: &str) -> Result<PathBuf, Status> {
        let directory = self.directory.as_ref().ok_or_else(|| {
            Status::failed_precondition(
                "this server has no snapshot directory: start it with --snapshot-dir, or \
                 --shard-snapshot-dir on a shard node",
            )
        })?;
        let outside = || {
            Status::invalid_argument(format!(
                "the path {name:?} is not a file below the snapshot directory: give a relative \
                 path without `..`"
            ))
        };

        let mut components = Path::new(name).components();
        let is_plain = components.all(|component| matches!(component, Component::Normal(_)));
        let path = directory.join(name);
        let (Some(parent), Some(file)) = (path.parent(), path.file_name()) else {
            return Err(outside());
        };
        if name.is_empty() || name.contains('\0') || !is_plain {
            return Err(outside());
        }

        // A new snapshot's file does not exist yet, so only its directory can be resolved.
        let resolved = path.canonicalize();
        let resolved = resolved.or_else(|_| parent.canonicalize().map(|parent| parent.join(file)));
        let resolved = resolved.map_err(|error| {
            Status::not_found(format!("cannot use the directory of {name:?}: {error}"))
        })?;
        if !resolved.starts_with(directory) {
            return Err(outside());
        }
        Ok(resolved)
    }

    /// Reserves the capacity for one job.
    pub(super) fn reserve(&self) -> Result<OwnedSemaphorePermit, Status> {
        self.permits.clone().try_acquire_owned().map_err(|_| {
            Status::resource_exhausted(format!(
                "{RUNNING_MAX} snapshots or restores are running: retry when one has finished"
            ))
        })
    }

    /// Records a new job, and returns its first state.
    pub(super) fn start(&self, permit: OwnedSemaphorePermit, keys_total: u64) -> (Job, Running) {
        let started = Job {
            id: format!("{:016x}", rand::random::<u64>()),
            state: State::Running.into(),
            keys_total,
            ..Job::default()
        };
        let job = Arc::new(Mutex::new(started.clone()));

        let mut kept = self.kept.lock();
        // A long job may be the oldest, and its client still needs its state.
        let has_finished = |job: &Arc<Mutex<Job>>| job.lock().state() != State::Running;
        if kept.len() >= KEPT_MAX
            && let Some(oldest) = kept.iter().position(has_finished)
        {
            kept.remove(oldest);
        }
        kept.push_back(job.clone());

        let running = Running {
            job,
            _permit: permit,
        };
        (started, running)
    }

    pub(super) fn get(&self, id: &str) -> Result<Job, Status> {
        let kept = self.kept.lock();
        let found = kept.iter().find(|job| job.lock().id == id);
        found.map(|job| job.lock().clone()).ok_or_else(|| {
            Status::not_found(format!(
                "job {id:?} not found: a server knows only its last {KEPT_MAX} jobs since it started"
            ))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_job_outlasts_later_ones() {
        let jobs = Jobs::new(None);
        let start = || jobs.start(jobs.reserve().unwrap(), 0);
        let (long, _running) = start();
        let (short, running) = start();
        running.finish(Ok(()));
        for _ in 0..KEPT_MAX {
            start().1.finish(Ok(()));
        }

        assert_eq!(jobs.get(&long.id).unwrap().state(), State::Running);
        assert!(jobs.get(&short.id).is_err());
    }
}
