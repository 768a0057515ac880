//! Rebuilds a master that is empty, or was restored from an older backup, from the groups.
//!
//! A change stores its configuration in a group before it touches that group. So the latest copy
//! that any group has describes all partitions, and names the change that was in progress. The
//! master gets that copy, and the change is then resumed like any other.

use super::backend::Keyspace;
use super::config::Configuration;
use super::identity::{ABSENCE, Identity, Listed};
use super::lock::{IS_COPY, Record};
use super::master::{Stored, forget_loss};
use super::operator::Operator;
use super::{Error, Result};
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::timeout;
use tonic::Code;

/// How many configuration numbers a rebuild skips. The lost master may have had configurations
/// that reached a running gateway but no group, and a gateway never accepts a lower number.
const NUMBERS_SKIPPED: u64 = 100;

/// What a rebuild will do.
pub(crate) struct RebuildPlan {
    /// The latest configuration that was found, with the groups' current URLs.
    pub(crate) configuration: Configuration,
    /// What is wrong with each group that has not contributed, by group name.
    pub(crate) problems: BTreeMap<String, String>,
    /// The groups whose listed URLs lead nowhere, and which get the given ones instead.
    replaced: BTreeSet<String>,
    /// What the master holds now.
    master: Stored,
}

/// The responses of the keyspaces that have been asked, by their URLs.
type Responses = BTreeMap<Vec<String>, Result<Option<Identity>>>;

fn refusal(subject: impl ToString, problem: impl ToString) -> Error {
    Error::rejected(subject, Code::FailedPrecondition, problem)
}

/// Replaces `newest` with a group's copy if that is later.
///
/// Two copies have the same number if one group holds the cancellation of a change that was
/// completed without it. The completion counts, and it has the later assignment.
fn keep_later(newest: &mut Configuration, copy: &Configuration) {
    let age = |known: &Configuration| {
        let assignments = known.partitions.iter().map(|partition| partition.since);
        (known.number, assignments.max())
    };
    if copy.plane == newest.plane && age(copy) > age(newest) {
        newest.clone_from(copy);
    }
}

/// Returns the problems of the groups of `newest`, or fails if one of them may know a later
/// configuration. With `force`, a group that does not respond is only a problem.
fn check_groups(
    newest: &Configuration,
    responses: &Responses,
    force: bool,
) -> Result<BTreeMap<String, String>> {
    let mut problems = BTreeMap::new();
    for (name, urls) in &newest.groups {
        let subject = format!("group {name}");
        let problem = match responses.get(urls) {
            Some(Ok(Some(identity))) if identity.is_ahead_of(newest) => {
                let problem = format!(
                    "it has seen configuration {}, but the latest copy is number {}: give the URLs \
                     of more groups, or restore a later backup of the master",
                    identity.last_change, newest.number
                );
                return Err(refusal(subject, problem));
            }
            Some(Ok(Some(identity)))
                if identity.plane == newest.plane && identity.group == *name =>
            {
                continue;
            }
            Some(Err(error)) if force => error.to_string(),
            Some(Err(error)) => {
                let problem = format!(
                    "it may know a later configuration, but cannot be asked ({error}): start it, \
                     give its new URLs, or pass --force if it is lost for good"
                );
                return Err(refusal(subject, problem));
            }
            Some(Ok(_)) | None => format!(
                "{subject} has lost its data, or its URLs lead to another cluster: after the \
                 rebuild, `kvtool shard list` says how to replace it"
            ),
        };
        problems.insert(name.clone(), problem);
    }
    Ok(problems)
}

impl<K: Keyspace> Operator<K> {
    /// Finds the latest configuration, and changes nothing. The search starts from what the master
    /// still knows, and from `given`, which has the URLs of some of the groups.
    ///
    /// Fails if the master needs no rebuild, or if it is not certain that the configuration is the
    /// latest. With `force`, groups that do not respond are left out of the search.
    pub(crate) async fn plan_rebuild(
        &self,
        given: &[Vec<String>],
        force: bool,
    ) -> Result<RebuildPlan> {
        self.0.fail_if_master_is_copy().await?;
        let master = self.0.master().load(None).await?;
        let mut newest = master.configuration.clone();
        if !force {
            self.0.fail_if_master_is_only_a_group(&newest).await?;
        }
        if newest.partitions.is_empty() {
            let lost = self.0.master().lost_configuration().await?;
            newest = lost.unwrap_or_default();
        }

        let given = self.identify_given_groups(given, &mut newest).await?;
        let mut responses = Responses::new();
        let mut replaced = BTreeSet::new();
        // A later copy may list further groups or other URLs, which are then asked as well.
        loop {
            replaced.extend(self.replace_dead_urls(&mut newest, &given).await?);
            let mut unasked = newest.groups.clone();
            unasked.retain(|_, urls| !responses.contains_key(urls));

            let before = newest.clone();
            let mut requests = Vec::new();
            for (name, urls) in &unasked {
                requests.push(self.identify(name, urls));
            }
            let results = join_all(requests).await;
            for (urls, response) in unasked.values().zip(results) {
                if let Ok(Some(identity)) = &response {
                    keep_later(&mut newest, &identity.saved);
                }
                responses.insert(urls.clone(), response);
            }
            if newest == before {
                break;
            }
        }

        if newest.partitions.is_empty() {
            return Err(Error::Refused(
                "no copy of the configuration was found: give the URLs of a group, as in `kvtool \
                 shard rebuild 10.0.1.1:2379`",
            ));
        }
        let problems = check_groups(&newest, &responses, force)?;
        if newest == master.configuration {
            return Err(Error::Refused(
                "there is nothing to rebuild: no group knows a later configuration than the master",
            ));
        }
        Ok(RebuildPlan {
            configuration: newest,
            problems,
            replaced,
            master,
        })
    }

    /// Stores the configuration of `plan` in the master, and ends its change, if it has one.
    pub(crate) async fn rebuild(&self, plan: &RebuildPlan) -> Result<()> {
        let found = plan.configuration.clone();
        let master = self.0.master();
        let storing = master.store_with(&plan.master, found, vec![forget_loss()]);
        let stored = storing.await?.ok_or(Error::Refused(
            "the master was changed during the rebuild: try again",
        ))?;

        // A change that fails and is rolled back has ended too.
        if let Err(error) = self.finish_or_roll_back(stored).await
            && self.configuration(None).await?.change.is_some()
        {
            return Err(error);
        }

        let skip_numbers = |known: &Configuration| {
            let mut next = known.next()?;
            next.number += NUMBERS_SKIPPED;
            Ok(next)
        };
        self.run_change(skip_numbers).await?;
        for name in &plan.replaced {
            self.renew_fences(name).await?;
        }

        // A later copy in its groups stops a process that still runs a change of the lost master.
        self.0.tell_all_groups().await;
        Ok(())
    }

    /// Gives a group new fences, as a join does. If its previous keyspace comes back, the old fences
    /// there no longer match, so its partitions do not get two owners.
    async fn renew_fences(&self, name: &str) -> Result<()> {
        let known = self.configuration(None).await?;
        if known.load(name) == 0 {
            return Ok(());
        }

        // An outdated keyspace needs `join --force`, which renews the fences too.
        let group = self.0.group(&known, name)?;
        if Record::find(&known, &group).await?.is_none() {
            return Ok(());
        }
        self.run_change(|known| known.joined(name, known.endpoints(name)?.to_vec()))
            .await
    }

    /// Reads the records of the keyspace at `urls`. `name` stands for it in errors.
    async fn identify(&self, name: &str, urls: &[String]) -> Result<Option<Identity>> {
        let keyspace = self.0.group_at(name, urls)?;
        let result = timeout(ABSENCE, Identity::read(&keyspace)).await;
        result.unwrap_or_else(|_| {
            Err(Error::Unavailable {
                group: name.to_owned(),
                reason: format!("no response from {}", urls.join(",")).into(),
            })
        })
    }

    /// Returns the `given` URLs by group name, and lets those groups update `newest`. Fails unless
    /// they are distinct groups of one service.
    async fn identify_given_groups(
        &self,
        given: &[Vec<String>],
        newest: &mut Configuration,
    ) -> Result<BTreeMap<String, Vec<String>>> {
        let mut named = BTreeMap::new();
        for urls in given {
            let subject = format!("the keyspace at {}", urls.join(","));
            let Some(identity) = self.identify(&subject, urls).await? else {
                let problem = "it is not a group of a sharded service: check the URLs";
                return Err(refusal(subject, problem));
            };
            if identity.is_copy {
                return Err(refusal(subject, IS_COPY));
            }

            if newest.plane.is_empty() {
                newest.plane.clone_from(&identity.plane);
            }
            if identity.plane != newest.plane {
                let problem = format!(
                    "it belongs to service {}, but the master or another given group belongs to \
                     service {}: check the URLs, or rebuild into an empty master",
                    identity.plane.escape_debug(),
                    newest.plane.escape_debug()
                );
                return Err(refusal(subject, problem));
            }

            keep_later(newest, &identity.saved);
            if named.insert(identity.group, urls.clone()).is_some() {
                let problem = "its group is given twice: separate the URLs of one group by commas";
                return Err(refusal(subject, problem));
            }
        }
        Ok(named)
    }

    /// Gives each of the `given` groups its given URLs in `newest`, if the listed ones lead nowhere.
    /// Returns the names of those groups.
    async fn replace_dead_urls(
        &self,
        newest: &mut Configuration,
        given: &BTreeMap<String, Vec<String>>,
    ) -> Result<Vec<String>> {
        let mut replaced = Vec::new();
        for (name, urls) in given {
            let Some(listed) = newest.groups.get(name).cloned() else {
                continue;
            };
            if urls.iter().any(|url| listed.contains(url)) {
                continue;
            }

            let candidate = self.0.group_at(name, urls)?;
            let comparing = self.0.compare_with_listed(newest, &candidate, ABSENCE);
            let listed_keyspace = comparing.await?;
            match listed_keyspace {
                Listed::Same => {}
                Listed::Gone => {
                    newest.groups.insert(name.clone(), urls.clone());
                    replaced.push(name.clone());
                }
                Listed::Other => {
                    let problem = format!(
                        "it still serves at {}, so the keyspace at {} is a copy: give the URLs of \
                         the group itself",
                        listed.join(","),
                        urls.join(",")
                    );
                    return Err(refusal(format!("group {name}"), problem));
                }
            }
        }
        Ok(replaced)
    }
}
