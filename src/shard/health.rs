//! Checks whether the master and the groups can do their work, and names the fix if they cannot.
//!
//! Every command, route and metric that reports on the service takes its verdict from here.

use super::backend::{Keyspace, with_values};
use super::config::{Configuration, Task};
use super::group::Group;
use super::layout::{change_key, fence_key, fence_range};
use super::lock::Record;
use super::master::Stored;
use super::router::{REFRESH_TIMEOUT, Router};
use super::unfinished_restore::Unfinished;
use super::{Error, Result};
use futures_util::FutureExt;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;

/// How long a group may take to respond to a check.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a check waits for the master's list of restores.
const RESTORES_TIMEOUT: Duration = Duration::from_secs(2);
/// A change is stuck if it has written nothing for this long. A move writes about every second.
const STUCK_AFTER: Duration = Duration::from_secs(5);
/// How often a group with a problem is checked again, and the delay before each check. A change
/// removes a fence for a few commits, which must not count as a problem.
const RECHECKS: usize = 4;
const RECHECK_DELAY: Duration = Duration::from_millis(250);

/// Why a group cannot serve its partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProblemKind {
    /// No server responds.
    Down,
    /// A server responds, but cannot serve linearizable reads.
    NoQuorum,
    /// The group is out of space.
    Full,
    /// The group lacks the fence of a partition, or rejects all writes although it has space.
    Fenced,
    /// The keyspace has lost the group's data, or is a copy.
    Lost,
    /// Anything else, such as a rejected password.
    Other,
}

impl ProblemKind {
    pub(crate) const ALL: [Self; 6] = [
        Self::Down,
        Self::NoQuorum,
        Self::Full,
        Self::Fenced,
        Self::Lost,
        Self::Other,
    ];

    /// Returns the name that metrics and JSON use.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Down => "down",
            Self::NoQuorum => "no-quorum",
            Self::Full => "full",
            Self::Fenced => "fenced",
            Self::Lost => "lost",
            Self::Other => "other",
        }
    }
}

/// What is wrong with a group.
#[derive(Debug)]
pub(crate) struct Problem {
    pub(crate) kind: ProblemKind,
    /// Names the group, the cause and the fix.
    pub(crate) message: String,
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let kind = match &error {
            Error::Unavailable { .. } => ProblemKind::Down,
            error if error.is_copy() => ProblemKind::Lost,
            _ => ProblemKind::Other,
        };
        let message = error.to_string();
        Self { kind, message }
    }
}

impl Problem {
    fn new(kind: ProblemKind, name: &str, reason: String) -> Self {
        let message = unavailable(name, reason).to_string();
        Self { kind, message }
    }
}

/// The result of checking a service.
#[derive(Debug, Default)]
pub(crate) struct ServiceHealth {
    /// The names of the groups that were checked.
    pub(crate) groups: Vec<String>,
    /// The problem of each unhealthy group, by its name.
    pub(crate) problems: BTreeMap<String, Problem>,
    /// The task of the change in progress, if that is stuck.
    pub(crate) stuck_change: Option<Task>,
    /// The restores that are running or were interrupted, unless the master was not read.
    pub(crate) restores: Option<Vec<Unfinished>>,
}

impl ServiceHealth {
    /// Returns the message of each problem, by the name of its group.
    pub(crate) fn messages(&self) -> BTreeMap<String, String> {
        let problems = self.problems.iter();
        problems
            .map(|(name, problem)| (name.clone(), problem.message.clone()))
            .collect()
    }
}

/// Fails unless a group serves linearizable reads.
async fn check_reads<K: Keyspace>(group: &Group<K>) -> Result<(), Problem> {
    let reason = match timeout(RESPONSE_TIMEOUT, group.probe()).await {
        Ok(Err(Error::Unavailable { reason, .. })) => reason.to_string(),
        Ok(result) => return result.map_err(Problem::from),
        Err(_elapsed) => "timed out".to_owned(),
    };

    if !group.responds_within(REFRESH_TIMEOUT).await {
        return Err(Problem::new(ProblemKind::Down, &group.name, reason));
    }
    let reason = format!(
        "a server responds, but has no quorum ({reason}): start the other members, and check the \
         network between them"
    );
    Err(Problem::new(ProblemKind::NoQuorum, &group.name, reason))
}

/// Fails if a group rejects writes.
async fn check_writes<K: Keyspace>(group: &Group<K>) -> Result<(), Problem> {
    let (kind, reason) = match timeout(RESPONSE_TIMEOUT, group.probe_writes()).await {
        Ok(Ok(())) => return Ok(()),
        Ok(Err(error)) if error.is_full() => {
            let reason = "it is out of space, and accepts only deletes: run `kvtool doctor` with \
                          its URLs to see what fills it";
            (ProblemKind::Full, reason.to_owned())
        }
        // A user who may only read cannot find out.
        Ok(Err(Error::Keyspace { error, .. })) if error.code() == Code::PermissionDenied => {
            return Ok(());
        }
        Ok(Err(error)) => (ProblemKind::Fenced, format!("it rejects writes ({error})")),
        Err(_elapsed) => {
            let reason =
                "it serves reads, but completes no writes: run `kvtool doctor` with its URLs";
            (ProblemKind::Other, reason.to_owned())
        }
    };
    Err(Problem::new(kind, &group.name, reason))
}

/// Returns the command that registers a group again.
fn join_command(known: &Configuration, name: &str) -> String {
    let urls = known.endpoints(name).unwrap_or_default().join(",");
    format!("kvtool shard join {name} {urls}")
}

/// Describes a group whose keyspace does not match the configuration.
fn describe_loss(known: &Configuration, name: &str) -> String {
    let join = join_command(known, name);
    if known.load(name) == 0 {
        return format!(
            "it has lost its data, but owns no partitions: run `{join} <connection flags>`"
        );
    }
    format!(
        "it has lost its data, or its URLs lead to another cluster: check the URLs. If the data is \
         lost, restore it from a backup or leave it empty, and then run `{join} --force \
         <connection flags>`, which gives up the keys that it lacks"
    )
}

fn unavailable(name: &str, reason: String) -> Error {
    Error::Unavailable {
        group: format!("group {name}"),
        reason: reason.into(),
    }
}

impl<K: Keyspace> Router<K> {
    /// Fails quickly unless the master responds. Returns whether any group has joined.
    pub(crate) async fn check_master(&self) -> Result<bool> {
        self.master().0.probe().await?;

        match self.check().await {
            Err(Error::NoGroups) => Ok(false),
            checked => checked.map(|()| true),
        }
    }

    /// Checks all groups of `known` and its change in progress, and lists the unfinished restores.
    pub(crate) async fn health(&self, known: &Configuration) -> ServiceHealth {
        let groups = known.groups.keys().cloned().collect();
        let (health, restores) = tokio::join!(
            self.health_of(known, groups).boxed(),
            timeout(RESTORES_TIMEOUT, self.unfinished_restores())
        );
        ServiceHealth {
            restores: restores.ok().and_then(Result::ok),
            ..health
        }
    }

    /// Like [`health`](Self::health) for the cached configuration, but without the restores, and a
    /// shard node checks only its own group. It is meant to be repeated.
    pub(crate) async fn monitored_health(&self) -> ServiceHealth {
        let stored = self.cached();
        let groups = self.monitored_groups(&stored.configuration);
        self.health_of(&stored.configuration, groups).boxed().await
    }

    /// Returns the groups that the metrics cover: a shard node's own, or else all.
    pub(super) fn monitored_groups(&self, known: &Configuration) -> Vec<String> {
        let mut groups = Vec::from_iter(known.groups.keys().cloned());
        if let Some(home) = self.home() {
            groups.retain(|name| name == home);
        }
        groups
    }

    async fn health_of(&self, known: &Configuration, groups: Vec<String>) -> ServiceHealth {
        let (problems, is_stuck) =
            tokio::join!(self.check_groups(known, &groups), self.is_stuck(known));
        let stuck_change = if is_stuck { known.task() } else { None };
        ServiceHealth {
            groups,
            problems,
            stuck_change: stuck_change.cloned(),
            restores: None,
        }
    }

    /// Returns the error of each group that cannot serve reads and writes of all its partitions.
    pub(crate) async fn problems(&self, known: &Configuration) -> BTreeMap<String, String> {
        let groups = Vec::from_iter(known.groups.keys().cloned());
        let problems = self.check_groups(known, &groups).await.into_iter();
        problems
            .map(|(name, problem)| (name, problem.message))
            .collect()
    }

    async fn check_groups(
        &self,
        known: &Configuration,
        names: &[String],
    ) -> BTreeMap<String, Problem> {
        let mut checks = Vec::new();
        for name in names {
            checks.push(self.check_group(known.clone(), name));
        }

        let results = join_all(checks).await;
        let mut problems = BTreeMap::new();
        for (name, result) in names.iter().zip(results) {
            if let Err(problem) = result {
                problems.insert(name.clone(), problem);
            }
        }
        problems
    }

    async fn check_group(&self, mut known: Configuration, name: &str) -> Result<(), Problem> {
        let group = self.group(&known, name)?;
        check_reads(&group).await?;

        let mut rechecks = 0;
        while let Some(problem) = self.find_problem(&known, name).await? {
            if rechecks == RECHECKS {
                // If it is the master that is outdated, no command for the group would help.
                if known.change.is_none()
                    && let Ok(Err(error @ (Error::Ahead(_) | Error::PutBack))) =
                        timeout(REFRESH_TIMEOUT, self.fail_if_ahead(&known, name)).await
                {
                    return Err(error.into());
                }
                return Err(problem);
            }
            rechecks += 1;
            sleep(RECHECK_DELAY).await;
            if let Ok(Ok(newest)) = timeout(REFRESH_TIMEOUT, self.load()).await {
                known = newest.configuration.clone();
            }
        }
        check_writes(&group).await
    }

    /// Watches the change of `known` until it makes progress or counts as stuck. The stored records
    /// have no times, and the clocks of other processes could not be trusted anyway.
    pub(super) async fn is_stuck(&self, known: &Configuration) -> bool {
        let working_group = match known.task() {
            None => return false,
            Some(Task::Move { to, .. }) => Ok(to.as_str()),
            Some(_) => known.owner_of_change(),
        };
        let Ok(group) = working_group.and_then(|name| self.group(known, name)) else {
            return false;
        };

        // Every write of a change replaces the change record.
        let deadline = Instant::now() + STUCK_AFTER;
        let mut first_revision = None;
        while Instant::now() < deadline {
            if let Ok(Ok(record)) = timeout(STUCK_AFTER, group.read_key(&change_key())).await {
                let revision = record.map_or(0, |record| record.mod_revision);
                if *first_revision.get_or_insert(revision) != revision {
                    return false;
                }
            }

            let _ = timeout(REFRESH_TIMEOUT, self.load()).await;
            if self.cached().configuration.number > known.number {
                return false;
            }
            sleep(RECHECK_DELAY).await;
        }
        true
    }

    /// Compares the records of a group with the configuration.
    async fn find_problem(&self, known: &Configuration, name: &str) -> Result<Option<Problem>> {
        if self.is_lost(known, name).await? {
            let reason = describe_loss(known, name);
            return Ok(Some(Problem::new(ProblemKind::Lost, name, reason)));
        }

        let (start, end) = fence_range();
        let group = self.group(known, name)?;
        let fences = group.read(with_values(&start, &end, 0)).await?.kvs;
        let fences = BTreeMap::from_iter(fences.into_iter().map(|fence| (fence.key, fence.value)));

        let unserved = known.owned_by(name).find(|partition| {
            let fence = fences.get(&fence_key(partition.id));
            fence.is_none_or(|fence| *fence != known.fence_value(partition.since))
        });
        Ok(unserved.map(|partition| {
            let fix = match &known.change {
                Some(_) => "finish the change in progress with `kvtool shard resume`".to_owned(),
                None => format!("run `{}`", join_command(known, name)),
            };
            let reason = format!("it does not serve partition {}: {fix}", partition.id);
            Problem::new(ProblemKind::Fenced, name, reason)
        }))
    }

    /// Returns whether a group's keyspace has lost its data, or is that of another cluster.
    async fn is_lost(&self, known: &Configuration, name: &str) -> Result<bool> {
        let record = Record::find(known, &self.group(known, name)?).await?;
        Ok(record.is_none())
    }

    /// Fails if a group has lost its data, so that it can take no part in a change.
    pub(super) async fn require_data(&self, known: &Configuration, name: &str) -> Result<()> {
        if !self.is_lost(known, name).await? {
            return Ok(());
        }
        let subject = format!("group {name}");
        let problem = describe_loss(known, name);
        Err(Error::rejected(subject, Code::FailedPrecondition, problem))
    }

    /// Fails if a request found no fence because the group has lost its data, in which case waiting
    /// would not help.
    pub(super) async fn fail_if_lost(&self, stored: &Stored, name: &str) -> Result<()> {
        let known = &stored.configuration;
        // A group that has just left looks the same, so the configuration must still be the newest.
        let is_lost = async {
            known.change.is_none()
                && self.is_lost(known, name).await == Ok(true)
                && self.load().await.is_ok_and(|newest| *newest == *stored)
        };
        match timeout(REFRESH_TIMEOUT, is_lost).await {
            Ok(true) => Err(unavailable(name, describe_loss(known, name))),
            _ => Ok(()),
        }
    }
}
