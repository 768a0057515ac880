//! Adds and removes groups.
//!
//! A keyspace stores its group name and plane ID, so it cannot serve as two groups or in two
//! planes. Its change record shows how current it is: a different keyspace with the same name has
//! not seen the group's latest assignments, or else it is a copy, which `identity` recognizes.

use super::backend::{Keyspace, delete, mod_revision_equals, put, when};
use super::config::Configuration;
use super::group::Group;
use super::identity::{ABSENCE, Identity, Listed, PROBE_TIMEOUT, are_same_keyspace, mark_as_copy};
use super::layout::{
    change_key, copy_key, data_range, name_key, name_text, number_text, parse_name,
    saved_configuration_key,
};
use super::lock::{IS_COPY, Record, WRONG_KEYSPACE};
use super::master::record_registered;
use super::operator::{Operator, POLL_INTERVAL};
use super::router::not_listed;
use super::{Error, Result, saved};
use crate::pb::etcdserverpb::{RequestOp, TxnRequest};
use bytes::Bytes;
use std::time::Duration;
use tokio::time::sleep;
use tonic::Code;

/// How long a node that is its own master waits before it founds a service. Every running gateway
/// and node polls the master within this time.
const FOUNDING_DELAY: Duration = POLL_INTERVAL.saturating_add(Duration::from_secs(1));

const CHANGED_CONCURRENTLY: Error = Error::Refused("the group was changed concurrently: try again");
const STILL_SERVES: Error = Error::Refused(
    "the group still serves at its listed URLs, so the keyspace at these URLs is a copy: stop the \
     group first, or pass --force, which gives up the writes that the copy lacks",
);

/// How a configuration lists a group, which determines what its keyspace must prove to join.
#[derive(PartialEq)]
struct Membership {
    is_listed: bool,
    owns_partitions: bool,
}

impl Membership {
    fn of(known: &Configuration, name: &str) -> Self {
        Self {
            is_listed: known.groups.contains_key(name),
            owns_partitions: known.load(name) > 0,
        }
    }
}

/// Rejects a group name that would be awkward in messages and records.
pub(crate) fn check_group_name(name: &str) -> Result<(), &'static str> {
    if !(1..=255).contains(&name.len()) || name.contains(char::is_control) {
        return Err("a group name must have 1 to 255 bytes and no control characters");
    }
    Ok(())
}

impl<K: Keyspace> Operator<K> {
    /// Adds a group or updates its URLs. The first group is assigned all keys. With `force`, the
    /// keyspace replaces a lost one and serves whatever data it holds.
    ///
    /// # Errors
    ///
    /// Fails if the keyspace is unavailable, outdated, a copy or belongs to another group, if the
    /// URLs lead to different keyspaces, or if a change is in progress.
    pub async fn join(&self, name: &str, endpoints: Vec<String>, force: bool) -> Result<()> {
        let known = self.configuration(None).await?;
        self.0.fail_if_clusters_differ(name, &endpoints).await?;

        let redirects_keys = known.load(name) > 0 && known.endpoints(name)? != endpoints;
        if redirects_keys && !force {
            let candidate = self.0.group_at(name, &endpoints)?;
            candidate.probe().await?;
            // A keyspace without the group's data is refused below, with the reason.
            if Record::find(&known, &candidate).await?.is_some() {
                let comparing = self.0.compare_with_listed(&known, &candidate, ABSENCE);
                if comparing.await? == Listed::Other {
                    return Err(STILL_SERVES);
                }
            }
        }

        self.join_with(&known, name, endpoints, force, Vec::new())
            .await
    }

    /// Like [`join`](Self::join), for a caller that has made sure that the group's URLs in `before`
    /// may be replaced. Applies `operations` to the master together with the change.
    async fn join_with(
        &self,
        before: &Configuration,
        name: &str,
        endpoints: Vec<String>,
        force: bool,
        operations: Vec<RequestOp>,
    ) -> Result<()> {
        let known = self.configuration(None).await?;
        self.0.fail_if_master_is_only_a_group(&known).await?;
        self.0.fail_if_master_is_copy().await?;

        // A keyspace that rejects writes, such as a standby, would stop the group once it is listed.
        let group = self.0.group_at(name, &endpoints)?;
        group.probe().await?;
        if let Err(error) = group.probe_writes().await
            && !error.is_full()
        {
            return Err(error);
        }

        // The first join gives the plane its random ID, which the keyspace is about to store.
        if known.plane.is_empty() {
            let plane = number_text(rand::random());
            self.run_change(|known| known.named(&plane)).await?;
        }

        // A keyspace may be claimed without `force` if its group owns no partitions. If the group
        // received one before the new URLs are stored, they would lead to a keyspace without its
        // keys. So the join fails if the membership has changed since the check.
        let checked = Membership::of(&self.verify_or_claim(&group, force).await?, name);
        let joined = |known: &Configuration| {
            let has_other_urls = known.groups.get(name) != before.groups.get(name);
            if has_other_urls || Membership::of(known, name) != checked {
                return Err(CHANGED_CONCURRENTLY);
            }
            known.joined(name, endpoints.clone())
        };
        self.run_change_with(joined, operations).await?;

        // New URLs are not spread. This may be the master of a rehearsal, which still lists the
        // live URLs of the other groups.
        if !checked.is_listed {
            self.0.tell_all_groups().await;
        } else if let Ok(known) = self.configuration(None).await {
            saved::offer(&group, &known).await;
        }
        Ok(())
    }

    /// Adds this shard node's group, or updates its URLs if `own_urls` are new. Returns whether
    /// there was nothing to change.
    ///
    /// `own_urls` are those of this node. If none of them is known yet, the group joins with them
    /// and `urls`.
    ///
    /// A node does this whenever it starts, and must not undo what an operator has done since. So
    /// URLs that were replaced stay out, and for a group that has left, this fails with
    /// [`Error::NoSuchGroup`]. If the keyspace is a copy of a group that still serves, this stops it
    /// from serving, and fails with an error that [`is_copy`](Error::is_copy). New URLs are stored
    /// only if the listed ones lead to this keyspace too, or if they are silent and this keyspace is
    /// the master.
    pub(crate) async fn register(
        &self,
        own_urls: &[String],
        mut urls: Vec<String>,
    ) -> Result<bool> {
        let name = self.0.home().unwrap_or_default();
        let master = self.0.master();
        let stored = self.0.read_master().await?;
        let known = &stored.configuration;
        if let Some(listed) = known.groups.get(name) {
            // Another cluster that was given the same group name must not take the group over.
            // A suspended node has passed this check before.
            if !self.0.is_home_suspended() {
                self.0.require_data(known, name).await?;
            }
            let includes_this_node =
                |urls: &[String]| own_urls.iter().any(|url| urls.contains(url));

            let has_registered = includes_this_node(&master.registered(name).await?);
            let is_newcomer = !has_registered && !includes_this_node(listed);
            self.stop_if_copy(known, own_urls, is_newcomer).await?;
            self.0.resume_home();

            // If the configuration lacks the URLs that this node has registered, an operator has
            // replaced them.
            if has_registered {
                return Ok(true);
            }

            // The node is listed without having registered, as when an operator joined the group.
            // The URLs are recorded, so that the check above notices if they are replaced later.
            if includes_this_node(listed) {
                let record = record_registered(name, listed);
                master.apply_if_newest(&stored, record).await?;
                return Ok(true);
            }
        } else if master.has_listed(name, known.number).await? {
            return Err(Error::NoSuchGroup(name.to_owned()));
        } else if known.groups.is_empty() {
            self.prepare_founding(known, own_urls).await?;
        }

        urls.extend_from_slice(own_urls);
        urls.sort();
        urls.dedup();
        let record = record_registered(name, &urls);
        self.join_with(known, name, urls, false, vec![record])
            .await?;
        Ok(false)
    }

    /// Stops this node's keyspace from serving, and fails, if the listed URLs of its group lead to
    /// another keyspace that is the group.
    ///
    /// `is_newcomer` says that the node is about to replace those URLs. It then fails unless it is
    /// sure, and does not serve while the group is absent from them. Any other node passes if it
    /// cannot tell, since it changes nothing.
    async fn stop_if_copy(
        &self,
        known: &Configuration,
        own_urls: &[String],
        is_newcomer: bool,
    ) -> Result<()> {
        let Some(home) = self.0.home_group() else {
            return Ok(());
        };
        let urls = known.endpoints(&home.name)?;
        let patience = if is_newcomer { ABSENCE } else { PROBE_TIMEOUT };
        match self.0.compare_with_listed(known, &home, patience).await {
            Ok(Listed::Other) => {}
            // A master that has moved with its group replaces the URLs only in its own records.
            Ok(Listed::Gone) if is_newcomer && !self.is_own_master().await? => {
                self.0.suspend_home(own_urls);
                return Err(not_listed(&home.name, urls, own_urls));
            }
            Err(error) if is_newcomer => return Err(error),
            Ok(Listed::Same | Listed::Gone) | Err(_) => return Ok(()),
        }

        // An operator may have just given the group this keyspace.
        if self.configuration(None).await?.endpoints(&home.name)? != urls {
            return Err(CHANGED_CONCURRENTLY);
        }
        mark_as_copy(&home, urls).await?;
        // The mark now stops the requests, and gives the better reason.
        self.0.resume_home();
        Err(IS_COPY)
    }

    /// Returns once this node may found a service.
    ///
    /// A node does not by itself make a master of another cluster that is in use, because the
    /// toolkit would take that address for the service from then on.
    ///
    /// If a node that is its own master loses its disk, nothing there remembers the service. The
    /// other nodes and the gateways do, and need a moment to record the loss in the master.
    async fn prepare_founding(&self, known: &Configuration, own_urls: &[String]) -> Result<()> {
        if self.is_own_master().await? {
            sleep(FOUNDING_DELAY).await;
        } else if known.plane.is_empty() && self.0.master().has_foreign_keys().await? {
            let problem = format!(
                "it has other keys, and no sharded service: correct --shard-master. To share that \
                 cluster on purpose, run `kvtool shard join {} {} <connection flags>` there once",
                self.0.home().unwrap_or_default(),
                own_urls.join(",")
            );
            let subject = "the cluster that was given as the master";
            return Err(Error::rejected(subject, Code::FailedPrecondition, problem));
        }
        Ok(())
    }

    /// Returns whether this node's keyspace is also the master.
    async fn is_own_master(&self) -> Result<bool> {
        match self.0.home_group() {
            Some(home) => are_same_keyspace(&home, &self.0.master().0).await,
            None => Ok(false),
        }
    }

    /// Verifies that a keyspace belongs to its group, or claims it for the group. Claiming needs
    /// `force` if the group owns partitions.
    ///
    /// Returns the configuration that was checked against. Fails if a change is in progress.
    async fn verify_or_claim(&self, group: &Group<K>, force: bool) -> Result<Configuration> {
        loop {
            // The transaction below detects any change made after these reads.
            let record = group.read_key(&change_key()).await?;
            let record_revision = record.as_ref().map_or(0, |record| record.mod_revision);
            let stored_name = group.read_key(&name_key()).await?;
            let identity = Identity::read(group).await?;
            let known = self.configuration(None).await?;
            // This fails if a change is in progress.
            known.next()?;

            let expected_name = name_text(&known.plane, &group.name);
            if let Some(stored_name) = &stored_name
                && stored_name.value != expected_name
            {
                return Err(already_a_group(&known, &stored_name.value));
            }

            let is_copy = identity.as_ref().is_some_and(|identity| identity.is_copy);
            if is_copy && !force {
                return Err(IS_COPY);
            }
            if identity.is_some_and(|identity| identity.is_ahead_of(&known)) {
                return Err(Error::Ahead(group.name.clone()));
            }

            // The change record counts only if the keyspace already has the group's name.
            let record = record
                .map(|record| Record::read(&record.value))
                .transpose()?;
            let last_seen_change = match record {
                Some(record) if stored_name.is_some() => record.number,
                _ => 0,
            };

            // A keyspace that has seen the change behind the group's latest assignment holds the
            // group's data. One that has not is empty, or was restored from an older backup.
            let owned = known.owned_by(&group.name);
            let last_assignment = owned.map(|partition| partition.since).max();
            match last_assignment {
                Some(since) if last_seen_change >= since && !is_copy => return Ok(known),
                Some(_) if !force => return Err(WRONG_KEYSPACE),
                // The group owns no partitions, or `force` accepts the loss of their keys.
                _ => {}
            }

            // Claim the keyspace. The new record makes the writes of all earlier changes fail, in
            // case a process is still running one.
            let newest = Record {
                number: last_seen_change.max(known.number),
                process: rand::random(),
                revision: 0,
            };
            let request = TxnRequest {
                compare: vec![
                    mod_revision_equals(
                        &name_key(),
                        stored_name.map_or(0, |stored_name| stored_name.mod_revision),
                    ),
                    mod_revision_equals(&change_key(), record_revision),
                ],
                success: vec![
                    put(&name_key(), expected_name, 0),
                    put(&change_key(), newest.text()?, 0),
                    delete(&copy_key(), &Bytes::new()),
                ],
                failure: Vec::new(),
            };
            if group.txn(request).await?.succeeded {
                return Ok(known);
            }
        }
    }

    /// Removes a group that owns no partitions, and frees its keyspace for other uses.
    pub(super) async fn remove_and_release(&self, known: &Configuration, name: &str) -> Result<()> {
        // The name is read before the group leaves. If the keyspace joins again right afterwards,
        // the name gets a later mod revision, which stops the release.
        let group = self.0.group(known, name)?;
        let stored_name = group.read_key(&name_key()).await;
        self.run_change(|known| known.left(name)).await?;
        self.0.tell_all_groups().await;

        // The listed URLs may have passed to another group, whose keys must stay.
        let own_name = name_text(&known.plane, name);
        match stored_name {
            Ok(Some(stored)) if stored.value == own_name => {
                release(&group, stored.mod_revision).await
            }
            Ok(_) => Ok(()),
            // The keyspace may be lost, and it is no longer a group anyway.
            Err(error) => {
                tracing::debug!(%error, name, "removed an unreachable group without cleaning up its keyspace");
                Ok(())
            }
        }
    }
}

/// Returns the error for joining with a keyspace whose name record is `text`.
fn already_a_group(known: &Configuration, text: &[u8]) -> Error {
    let (plane, group) = parse_name(text);
    let name = group.escape_debug();
    let problem = if plane != known.plane {
        format!(
            "it is group {name} of another sharded service ({}): remove it there with `kvtool \
             shard leave`",
            plane.escape_debug()
        )
    } else if known.groups.contains_key(&group) {
        format!(
            "it is already group {name}: give the URLs of another cluster, or first run `kvtool \
             shard leave {name} <connection flags>`"
        )
    } else {
        format!("it was group {name}, which has left: join it under that name")
    };
    Error::rejected(
        "the keyspace at these URLs",
        Code::FailedPrecondition,
        problem,
    )
}

/// Deletes the keys of former partitions from a keyspace, then its group name. Stops if the
/// keyspace has rejoined, which it notices because the name no longer has the mod revision
/// `name_revision`.
async fn release<K: Keyspace>(group: &Group<K>, name_revision: i64) -> Result<()> {
    let guard = vec![mod_revision_equals(&name_key(), name_revision)];
    if group.clear(&data_range(b"", None), &guard).await? {
        let keys = [name_key(), saved_configuration_key()];
        let deletes = keys.iter().map(|key| delete(key, &Bytes::new())).collect();
        group.txn(when(guard, deletes)).await?;
    }
    Ok(())
}
