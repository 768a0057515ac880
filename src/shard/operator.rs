//! Runs changes to the partition assignment.
//!
//! One configuration starts a change, idempotent steps carry it out, and the next configuration
//! records the result. Any process can therefore resume a change whose process has died.
//!
//! For example, configuration 7 names the task of moving a partition, which still belongs to its
//! old group. A process copies the keys and writes the new group's fence, marked with the number 7.
//! It then stores configuration 8, which has no task and names the new owner, first in the old
//! group and then in the master. `outcome` explains why.
//!
//! If the move is canceled instead, the old group may already have lost its fence. Configuration 8
//! then starts a [`Task::Keep`], which gives that group new fences, and 9 records the result.

use super::backend::{Keyspace, delete, keys_only, raise};
use super::config::{Change, Configuration, FIRST_PARTITION, Task};
use super::layout::{change_key, clock_key, fence_key, fence_range};
use super::lock::ChangeLock;
use super::master::Stored;
use super::outcome::{Outcome, stored_outcome};
use super::router::Router;
use super::transfer::{assign, move_partition};
use super::unfinished_restore::Unfinished;
use super::{Error, Result};
use crate::pb::etcdserverpb::RequestOp;
use bytes::Bytes;
use futures_util::FutureExt;
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::Code;

/// How often the configuration is polled.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long another process's change may go without a heartbeat before this process takes it over.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a finished change may spend on deleting old configurations.
const PRUNING_TIMEOUT: Duration = Duration::from_secs(5);

/// Revisions that show whether a process is working on the current change. If they stay the same
/// for [`TAKEOVER_TIMEOUT`], that process is taken to have died.
#[derive(PartialEq)]
struct Progress {
    /// The master's revision of the configuration that names the change.
    configuration_revision: i64,
    /// The mod revision of the change record that the process keeps rewriting. It is `None` for
    /// tasks that take only a few writes, and if the group has no record.
    record_revision: Option<i64>,
}

/// How a change has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Completed,
    Canceled,
}

impl Ending {
    fn of(outcome: &Outcome, known: &Configuration) -> Self {
        if outcome.completes(known) {
            return Self::Completed;
        }
        Self::Canceled
    }
}

/// What a split or merge does within its group: one partition passes keys to another.
struct Regrouping {
    from: u64,
    to: u64,
    /// The operations that renew the fence of `from`, or delete it if `from` ceases to exist.
    fences: Vec<RequestOp>,
}

/// Changes the partition assignment. Several operators may run at once; their changes are
/// serialized.
#[derive(Clone)]
pub(crate) struct Operator<K>(pub(super) Router<K>);

impl<K: Keyspace> Operator<K> {
    /// Creates an operator for the router's plane.
    pub fn new(router: Router<K>) -> Self {
        Self(router)
    }

    /// Returns the configuration with the given number, or the latest one.
    ///
    /// # Errors
    ///
    /// Fails if the master is unavailable or the configuration does not exist.
    pub async fn configuration(&self, number: Option<u64>) -> Result<Configuration> {
        self.0.configuration(number).await
    }

    /// Moves a partition to a group. The old group keeps its copy until [`clean`](Self::clean) or
    /// [`attend`](Self::attend) deletes it.
    ///
    /// # Errors
    ///
    /// Fails if the move is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn relocate(&self, id: u64, to: &str) -> Result<()> {
        let known = self.configuration(None).await?;
        known.moved(id, to)?;
        self.check_move(&known, &known.find(id)?.0.group, to)
            .await?;
        self.run_change(|known| known.moved(id, to)).await
    }

    /// Fails unless both groups of a move are up and have their data. A move that cannot start
    /// must not block other changes.
    pub(super) async fn check_move(
        &self,
        known: &Configuration,
        from: &str,
        to: &str,
    ) -> Result<()> {
        for group in [to, from] {
            self.probe(known, group).await?;
            self.0.require_data(known, group).await?;
        }
        Ok(())
    }

    /// Returns the latest configuration, as soon as it has no change in progress.
    ///
    /// # Errors
    ///
    /// Fails if the master is unavailable or the change is stuck.
    pub async fn wait_until_free(&self) -> Result<Configuration> {
        loop {
            let known = self.configuration(None).await?;
            let Some(task) = known.task() else {
                return Ok(known);
            };
            // A change can only be watched in groups whose URLs this process accepts.
            for name in known.groups.keys() {
                self.0.group(&known, name)?;
            }
            if self.0.is_stuck(&known).boxed().await {
                return Err(Error::Busy(task.to_string()));
            }
        }
    }

    /// Splits the partition that contains `at`, so that a new one starts there.
    ///
    /// # Errors
    ///
    /// Fails if the split is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn split(&self, at: &[u8]) -> Result<()> {
        self.run_change(|known| known.split(at)).await
    }

    /// Merges a partition with its successor.
    ///
    /// # Errors
    ///
    /// Fails if the merge is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn merge(&self, id: u64) -> Result<()> {
        self.run_change(|known| known.merged(id)).await
    }

    /// Cancels the current change and leaves all partitions where they were. If there is none,
    /// cancels the unfinished restores and leaves their keys as they are.
    ///
    /// If the owning group is down, it takes its partitions back later, in [`clean`](Self::clean)
    /// or [`attend`](Self::attend).
    ///
    /// # Errors
    ///
    /// Fails if there is nothing to cancel, the change has already taken effect, another change has
    /// started, or the master or both groups of a move are unavailable.
    pub async fn cancel(&self) -> Result<()> {
        self.0.fail_if_master_is_copy().await?;
        let stored = self.0.read_master().await?;
        if stored.configuration.change.is_none() {
            let restores = self.0.unfinished_restores().await?;
            for restore in &restores {
                restore.remove(&self.0).await?;
            }
            if !restores.is_empty() {
                return Ok(());
            }
        }

        // Both endings of a `Clear` lead to the same configuration.
        let is_clear = matches!(stored.configuration.task(), Some(Task::Clear { .. }));
        if self.cancel_change(stored).await? == Ending::Completed && !is_clear {
            return Err(Error::Refused(
                "the change had already taken effect, so it was completed: see `kvtool shard list`",
            ));
        }
        Ok(())
    }

    /// Returns the restores that are running or were interrupted.
    pub(crate) async fn unfinished_restores(&self) -> Result<Vec<Unfinished>> {
        self.0.unfinished_restores().await
    }

    /// Cancels the change of `stored`, and no later one. A change that has already taken effect is
    /// completed instead.
    async fn cancel_change(&self, mut stored: Stored) -> Result<Ending> {
        if !matches!(stored.configuration.task(), Some(Task::Keep { .. })) {
            let outcome = self.0.decide_to_cancel(&stored.configuration).await?;
            let ending = Ending::of(&outcome, &stored.configuration);
            let recorded = self.0.record(&stored, &outcome).await?;
            stored = recorded.ok_or(Error::Overtaken)?;
            if ending == Ending::Completed {
                return Ok(ending);
            }
        }

        // Canceling a split, merge or move starts a task that gives the owner its fences back. If
        // the owner cannot carry that out now, the task is canceled too, and cleanup catches up.
        let known = &stored.configuration;
        let Some(Task::Keep { group, .. }) = known.task() else {
            return Ok(Ending::Canceled);
        };

        let keep_result = match self.probe(known, group).await {
            Ok(()) => self.finish(stored.clone()).await.map(drop),
            failed => failed,
        };
        match keep_result {
            Err(
                Error::Unavailable { .. }
                | Error::Keyspace { .. }
                | Error::Refused(_)
                | Error::Ahead(_),
            ) => drop(self.store_cancellation(&stored).await?),
            result => result?,
        }
        Ok(Ending::Canceled)
    }

    /// Stores the configuration that cancels the change of `stored`.
    async fn store_cancellation(&self, stored: &Stored) -> Result<Stored> {
        let next = stored.configuration.cancelled()?;
        let next = self.0.master().store(stored, next).await?;
        next.ok_or(Error::Overtaken)
    }

    /// Fails quickly if a group is down.
    pub(super) async fn probe(&self, known: &Configuration, group: &str) -> Result<()> {
        self.0.group(known, group)?.probe().await
    }

    /// Finishes a change that another process started. Returns its task, if there was one.
    ///
    /// # Errors
    ///
    /// Fails if a keyspace is unavailable, or another process cancels or takes over the change.
    pub async fn resume(&self) -> Result<Option<Task>> {
        self.0.fail_if_master_is_copy().await?;
        let stored = self.0.read_master().await?;
        let task = stored.configuration.task().cloned();
        self.finish_or_roll_back(stored).await?;
        Ok(task)
    }

    /// Polls the current change, and takes it over when it has stopped making progress.
    pub(super) async fn resume_forever(&self) {
        let mut last_progress = None;
        let mut waiting_since = Instant::now();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let progress = match self.reload_and_read_progress().await {
                Ok(progress) => progress,
                Err(error) => {
                    tracing::warn!(%error, "cannot check for abandoned partition changes");
                    continue;
                }
            };

            if progress != last_progress {
                last_progress = progress;
                waiting_since = Instant::now();
            } else if progress.is_some() && waiting_since.elapsed() > TAKEOVER_TIMEOUT {
                match self.take_over().await {
                    Ok(task) => tracing::info!(?task, "finished an abandoned partition change"),
                    Err(error) => {
                        tracing::warn!(%error, "cannot finish an abandoned partition change")
                    }
                }
                waiting_since = Instant::now();
            }
        }
    }

    /// Resumes the current change in the keyspaces at the listed URLs. A node's own keyspace may be
    /// a copy that nobody has recognized, because the group is down.
    async fn take_over(&self) -> Result<Option<Task>> {
        Self(self.0.without_home()).resume().await
    }

    /// Reloads the router's configuration, and returns the progress of the current change, or
    /// `None` if there is no change.
    async fn reload_and_read_progress(&self) -> Result<Option<Progress>> {
        // The load goes through the router, to keep its cache current. If a group was replaced and
        // its old cluster comes back, that cluster still has its old fences. No request would fail
        // there, so no request would cause a reload.
        let stored = match self.0.load().await {
            Err(Error::NoGroups) => return Ok(None),
            stored => stored?,
        };

        // A shard node saves each new configuration in its group when it loads it. That attempt may
        // have failed, so every poll repeats it.
        self.0.save().await;

        let Some(change) = &stored.configuration.change else {
            return Ok(None);
        };

        // If the master was down when the change ended, its process may have given up. There is no
        // reason to wait for that process, because only the master's record is missing.
        let known = &stored.configuration;
        if let Some(home) = self.0.home_group() {
            self.0.ask_group(&home).await;
        }
        let cached = self.0.cached();
        if !cached.is_from_master() && known.completed()? == cached.configuration {
            self.0.master().store(&stored, known.completed()?).await?;
            return Ok(None);
        }

        let record_revision = match &change.task {
            Task::Move { to: group, .. } | Task::Clear { group, .. } => {
                let group = self.0.group(&stored.configuration, group)?;
                let record = group.read_key(&change_key()).await?;
                record.map(|record| record.mod_revision)
            }
            Task::Found { .. } | Task::Split { .. } | Task::Merge { .. } | Task::Keep { .. } => {
                None
            }
        };
        Ok(Some(Progress {
            configuration_revision: stored.revision,
            record_revision,
        }))
    }

    /// Stores the configuration that `derive_next` makes of the latest one, and runs its change.
    pub(super) async fn run_change(
        &self,
        derive_next: impl Fn(&Configuration) -> Result<Configuration>,
    ) -> Result<()> {
        self.run_change_with(derive_next, Vec::new()).await
    }

    /// Like [`run_change`](Self::run_change), but applies `operations` to the master together with
    /// the configuration.
    pub(super) async fn run_change_with(
        &self,
        derive_next: impl Fn(&Configuration) -> Result<Configuration>,
        operations: Vec<RequestOp>,
    ) -> Result<()> {
        loop {
            let known = self.0.read_master().await?;
            let current = &known.configuration;
            let next = derive_next(current)?;
            self.0.confirm_master().boxed().await?;
            self.0.fail_if_master_is_behind(current).await?;

            let storing = self.0.master().store_with(&known, next, operations.clone());
            if let Some(stored) = storing.await? {
                if self.finish_or_roll_back(stored).await? == Ending::Canceled {
                    return Err(Error::Overtaken);
                }
                self.prune(current).await;
                return Ok(());
            }
        }
    }

    /// Deletes old configurations. What is left after a failure is deleted after a later change.
    async fn prune(&self, known: &Configuration) {
        let pruning = self.0.master().prune(known).boxed();
        if let Ok(Err(error)) = timeout(PRUNING_TIMEOUT, pruning).await {
            tracing::debug!(%error, "cannot delete old configurations");
        }
    }

    /// Runs a configuration's change. A move, split or merge that a group cannot carry out is
    /// canceled, because it would block all later changes.
    pub(super) async fn finish_or_roll_back(&self, stored: Stored) -> Result<Ending> {
        let error = match self.finish(stored.clone()).await {
            Ok(ending) => return Ok(ending),
            Err(error) => error,
        };

        let task = stored.configuration.task();
        let Some(task @ (Task::Move { .. } | Task::Split { .. } | Task::Merge { .. })) = task
        else {
            return Err(error);
        };

        let Some(rolled_back) = self.rollback_error(task, &error) else {
            return Err(error);
        };

        match self.cancel_change(stored).await {
            Ok(Ending::Completed) => Ok(Ending::Completed),
            Ok(Ending::Canceled) => Err(rolled_back),
            Err(_) => Err(error),
        }
    }

    /// Returns the error to report after `task` has failed with `error` and has been rolled back.
    /// Returns `None` if the change must stay in place, because the error is not a group's failure:
    /// for example, the master is down or another process has taken over.
    fn rollback_error(&self, task: &Task, error: &Error) -> Option<Error> {
        let note = format!("{task} failed and was rolled back");
        let master = &self.0.master().0.name;
        let rolled_back = match error.clone() {
            Error::Keyspace { group, error } if group != *master => Error::Keyspace {
                group: format!("{note}: {group}"),
                error,
            },
            Error::Unavailable { group, reason } if group != *master => Error::Unavailable {
                group,
                reason: format!("{reason}; {note}").into(),
            },
            Error::Refused(problem) => Error::rejected(note, Code::FailedPrecondition, problem),
            _ => return None,
        };
        Some(rolled_back)
    }

    /// Runs a configuration's change and any follow-up task.
    pub(super) async fn finish(&self, mut stored: Stored) -> Result<Ending> {
        let mut ending = Ending::Completed;
        while let Some(change) = stored.configuration.change.clone() {
            let result = self.reach_outcome(&stored.configuration, &change).await;
            if let Ok(outcome) = &result
                && let Some(next) = self.0.record(&stored, outcome).await?
            {
                if Ending::of(outcome, &stored.configuration) == Ending::Canceled {
                    ending = Ending::Canceled;
                }
                stored = next;
                continue;
            }

            // The change has failed here, or another process has stored a configuration first. That
            // process may be running the same change, and may be further along.
            let newest = self.0.read_master().await?;
            let newest_change = newest.configuration.change.as_ref();
            if newest_change.is_none_or(|newest_change| newest_change.task != change.task) {
                self.fail_if_canceled(&stored.configuration, &change.task)
                    .await?;
                return Ok(ending);
            }

            // The task is still pending. If no configuration has been stored in the meantime, this
            // process's error is final. Otherwise the task is tried again under the newest one.
            if newest == stored {
                result?;
            }
            stored = newest;
        }
        Ok(ending)
    }

    /// Carries out a change and completes it, unless one of its groups already has an outcome.
    async fn reach_outcome(&self, known: &Configuration, change: &Change) -> Result<Outcome> {
        match self.perform(known, change).await {
            Ok(()) => self.0.decide_to_complete(known).await,
            Err(Error::Ahead(name)) => stored_outcome(&self.0.group(known, &name)?, known).await,
            Err(error) => Err(error),
        }
    }

    /// Fails if another process has ended `task` by canceling it instead of completing it.
    ///
    /// No record says which of the two happened. So this finds the first configuration after
    /// `started` that no longer has the task, and checks whether its partitions have changed.
    async fn fail_if_canceled(&self, started: &Configuration, task: &Task) -> Result<()> {
        let mut number = started.number;
        loop {
            number += 1;
            let next = self.configuration(Some(number)).await?;
            if next.change.is_some_and(|change| change.task == *task) {
                continue;
            }

            let is_undone = next.partitions == started.partitions;
            // Of all tasks, only a `Clear` leaves the partitions as they were when it succeeds.
            if is_undone && !matches!(task, Task::Clear { .. }) {
                return Err(Error::Overtaken);
            }
            return Ok(());
        }
    }

    /// Carries out a change in the groups. It is safe to repeat.
    async fn perform(&self, known: &Configuration, change: &Change) -> Result<()> {
        let number = change.number;
        let start_serving = |partition| assign(known, partition, number);
        let stop_serving = |partition| delete(&fence_key(partition), &Bytes::new());

        let regrouping = match &change.task {
            Task::Move { partition, to } => {
                return move_partition(&self.0, known, number, (*partition, to.as_str())).await;
            }
            Task::Found { group } => {
                let mut lock = self.lock(known, group, number).await?;
                return lock.write(start_serving(FIRST_PARTITION)).await.map(drop);
            }
            Task::Keep { group, .. } => return self.keep(known, group, number).await,
            Task::Clear { partition, group } => {
                let mut lock = self.lock(known, group, number).await?;
                return lock.write(vec![stop_serving(*partition)]).await.map(drop);
            }
            // A split at the first key replaces the partition with the new one.
            Task::Split { partition, at, new } if known.find(*partition)?.0.start == at => {
                Regrouping {
                    from: *partition,
                    to: *new,
                    fences: vec![stop_serving(*partition)],
                }
            }
            Task::Split { partition, new, .. } => Regrouping {
                from: *partition,
                to: *new,
                fences: start_serving(*partition),
            },
            Task::Merge { partition, next } => Regrouping {
                from: *next,
                to: *partition,
                fences: vec![stop_serving(*next)],
            },
        };
        self.regroup(known, number, regrouping).await
    }

    /// Carries out the split or merge with this `number`. The keys stay where they are, so only the
    /// fences and a clock change.
    async fn regroup(
        &self,
        known: &Configuration,
        number: u64,
        regrouping: Regrouping,
    ) -> Result<()> {
        let Regrouping {
            from,
            to,
            mut fences,
        } = regrouping;
        fences.extend(assign(known, to, number));
        let mut lock = self.lock(known, &known.find(from)?.0.group, number).await?;
        lock.write(fences).await?;

        // Each partition has a clock, from which its writes get increasing timestamps. If `from`
        // has reached 900 and `to` only 500, the next write to a key that changes partitions could
        // get a lower timestamp than its last one. So the clock of `to` is raised to 900. The clock
        // of `from` cannot advance meanwhile: no write passes the new fences until the next
        // configuration names them.
        if let Some(clock) = lock.group.read_key(&clock_key(from)).await? {
            lock.write(vec![raise(&clock_key(to), clock.value)]).await?;
        }
        Ok(())
    }

    /// Gives a group new fences for its partitions, and deletes all its other fences.
    async fn keep(&self, known: &Configuration, group: &str, number: u64) -> Result<()> {
        let mut lock = self.lock(known, group, number).await?;
        let (start, end) = fence_range();
        let mut other_fences = lock.group.read(keys_only(&start, &end, 0)).await?.kvs;

        let mut operations = Vec::new();
        for partition in known.owned_by(group) {
            other_fences.retain(|fence| fence.key != fence_key(partition.id));
            operations.extend(assign(known, partition.id, number));
        }

        operations.extend(
            other_fences
                .iter()
                .map(|fence| delete(&fence.key, &Bytes::new())),
        );
        lock.write_all(operations).await
    }

    async fn lock(&self, known: &Configuration, group: &str, number: u64) -> Result<ChangeLock<K>> {
        ChangeLock::take(known, self.0.group(known, group)?, number).await
    }
}
