//! Checks whether the master and the groups can do their work, and names the fix if they cannot.

use super::backend::{Keyspace, with_values};
use super::config::Configuration;
use super::layout::{fence_key, fence_range};
use super::lock::Record;
use super::master::Stored;
use super::router::{REFRESH_TIMEOUT, Router};
use super::{Error, Result};
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::Code;

/// How often a group with a problem is checked again, and the delay before each check. A change
/// removes a fence for a few commits, which must not count as a problem.
const RECHECKS: usize = 4;
const RECHECK_DELAY: Duration = Duration::from_millis(250);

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

    /// Returns the error of each group that cannot serve linearizable reads of all its partitions.
    pub(crate) async fn problems(&self, known: &Configuration) -> BTreeMap<String, String> {
        let mut checks = Vec::new();
        for name in known.groups.keys() {
            checks.push(self.check_group(known.clone(), name));
        }

        let results = join_all(checks).await;
        let mut problems = BTreeMap::new();
        for (name, result) in known.groups.keys().zip(results) {
            if let Err(error) = result {
                problems.insert(name.clone(), error.to_string());
            }
        }
        problems
    }

    async fn check_group(&self, mut known: Configuration, name: &str) -> Result<()> {
        self.group(&known, name)?.probe().await?;

        let mut rechecks = 0;
        while let Some(problem) = self.find_problem(&known, name).await? {
            if rechecks == RECHECKS {
                // If it is the master that is outdated, no command for the group would help.
                if known.change.is_none()
                    && let Ok(Err(error @ (Error::Ahead(_) | Error::PutBack))) =
                        timeout(REFRESH_TIMEOUT, self.fail_if_ahead(&known, name)).await
                {
                    return Err(error);
                }
                return Err(unavailable(name, problem));
            }
            rechecks += 1;
            sleep(RECHECK_DELAY).await;
            if let Ok(Ok(newest)) = timeout(REFRESH_TIMEOUT, self.load()).await {
                known = newest.configuration.clone();
            }
        }
        Ok(())
    }

    /// Compares the records of a group with the configuration.
    async fn find_problem(&self, known: &Configuration, name: &str) -> Result<Option<String>> {
        if self.is_lost(known, name).await? {
            return Ok(Some(describe_loss(known, name)));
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
            format!("it does not serve partition {}: {fix}", partition.id)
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
