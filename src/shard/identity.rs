//! Tells a group from its copies, and a current master from an outdated one.
//!
//! A keyspace that was restored from a backup has the name and the fences of its group, and may
//! even have the same cluster ID. So only one fact can identify the group: its URLs in the
//! configuration lead there. If the group does not respond at them, it may have moved, or be
//! restarting, or be behind a firewall. Only an operator knows which, so only a command gives the
//! group another keyspace in a master that others use.

use super::backend::{Keyspace, delete, get, get_results, put, when};
use super::config::Configuration;
use super::group::Group;
use super::layout::{
    change_key, copy_key, fence_range, name_key, parse_name, probe_key, saved_configuration_key,
};
use super::lock::Record;
use super::master::Stored;
use super::router::Router;
use super::saved;
use super::{Error, Result};
use crate::mvcc::keyspace::bump::BUMP_MARGIN;
use bytes::Bytes;
use futures_util::future::join_all;
use std::slice;
use std::time::Duration;
use tokio::time::timeout;
use tonic::Code;

/// How long the URLs of a group must stay silent before an operator may replace them.
pub(super) const ABSENCE: Duration = Duration::from_secs(5);
/// How long a check waits for a group that it can do without.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Where the URLs that the configuration lists for a group lead, as seen from some keyspace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Listed {
    /// To that same keyspace.
    Same,
    /// To another keyspace, which serves as the group.
    Other,
    /// To no server, to a keyspace without the group's data, or to its fenced source.
    Gone,
}

/// What a keyspace has recorded about its place in a sharded service.
pub(super) struct Identity {
    pub(super) plane: String,
    pub(super) group: String,
    /// Whether a shard node has found the keyspace to be a copy of its group.
    pub(super) is_copy: bool,
    /// The number of the latest change that touched the group.
    pub(super) last_change: u64,
    /// The group's copy of the configuration, which is empty if there is none.
    pub(super) saved: Configuration,
}

impl Identity {
    /// Reads the records of a keyspace. Returns `None` if it is not a group of any service.
    pub(super) async fn read<K: Keyspace>(keyspace: &Group<K>) -> Result<Option<Self>> {
        let keys = [
            name_key(),
            copy_key(),
            change_key(),
            saved_configuration_key(),
        ];
        let request = when(Vec::new(), keys.iter().map(get).collect());
        let mut results = get_results(keyspace.txn(request).await?);
        let [name, copy, record, saved] = keys.map(|_| results.next().flatten());
        let Some(name) = name else {
            return Ok(None);
        };

        let (plane, group) = parse_name(&name.value);
        let last_change = match record {
            Some(record) => Record::read(&record.value)?.number,
            None => 0,
        };
        let mut saved = Stored::read(saved)?.configuration;
        if saved.plane != plane {
            saved = Configuration::default();
        }
        Ok(Some(Self {
            plane,
            group,
            is_copy: copy.is_some(),
            last_change,
            saved,
        }))
    }

    /// Returns whether the keyspace has seen a later configuration of its service than `known`.
    pub(super) fn is_ahead_of(&self, known: &Configuration) -> bool {
        self.plane == known.plane && self.last_change.max(self.saved.number) > known.number
    }
}

/// Returns whether two handles lead to one keyspace. It writes a random key through the first, and
/// looks for it through the second.
pub(super) async fn are_same_keyspace<K: Keyspace>(
    first: &Group<K>,
    second: &Group<K>,
) -> Result<bool> {
    let key = probe_key(rand::random());
    let write = put(&key, Bytes::new(), 0);
    first.txn(when(Vec::new(), vec![write])).await?;

    let found = second.read_key(&key).await;
    let removal = delete(&key, &Bytes::new());
    first.txn(when(Vec::new(), vec![removal])).await?;
    Ok(found?.is_some())
}

/// Returns whether a keyspace has the CORRUPT alarm, with which a standby fences its source.
pub(super) async fn is_fenced<K: Keyspace>(keyspace: &Group<K>) -> bool {
    let probed = keyspace.probe_writes().await;
    matches!(probed, Err(Error::Keyspace { error, .. }) if error == crate::error::Error::Corrupt)
}

/// A promoted standby has all revisions of its fenced source. A restored backup lacks some, or has a
/// raised revision.
async fn compare_with_fenced<K: Keyspace>(
    candidate: &Group<K>,
    fenced: &Group<K>,
) -> Result<Listed> {
    // This fails if both are the same keyspace.
    candidate.probe_writes().await?;

    let lead = candidate.revision().await? - fenced.revision().await?;
    if (0..BUMP_MARGIN / 2).contains(&lead) {
        return Ok(Listed::Gone);
    }
    Ok(Listed::Other)
}

/// Records that a keyspace is a copy of the group that serves at `urls`. Without its fences, it
/// serves no request from then on, through whichever node or gateway.
pub(super) async fn mark_as_copy<K: Keyspace>(keyspace: &Group<K>, urls: &[String]) -> Result<()> {
    let (start, end) = fence_range();
    let operations = vec![put(&copy_key(), urls.join(","), 0), delete(&start, &end)];
    keyspace.txn(when(Vec::new(), operations)).await.map(drop)
}

fn too_full_to_compare(group: &str) -> Error {
    let problem = format!(
        "it is out of space, so a copy at the new URLs cannot be ruled out: free some space \
         or, if they are the group's own, run `kvtool shard join {group} <URLs> --force \
         <connection flags>`"
    );
    Error::rejected(format!("group {group}"), Code::ResourceExhausted, problem)
}

impl<K: Keyspace> Router<K> {
    /// Finds out where the listed URLs of the group that `candidate` claims to be lead. They count
    /// as gone if no server responds within `patience`.
    ///
    /// Fails if a server responds but cannot tell, as when its cluster has no quorum.
    pub(super) async fn compare_with_listed(
        &self,
        known: &Configuration,
        candidate: &Group<K>,
        patience: Duration,
    ) -> Result<Listed> {
        let listed = self.group_at(&candidate.name, known.endpoints(&candidate.name)?)?;
        if !listed.responds_within(patience).await {
            return Ok(Listed::Gone);
        }

        match Record::find(known, &listed).await {
            Ok(Some(_)) => {}
            Ok(None) => return Ok(Listed::Gone),
            Err(error) if error.is_copy() => return Ok(Listed::Gone),
            Err(error) => return Err(error),
        }

        if is_fenced(&listed).await {
            return compare_with_fenced(candidate, &listed).await;
        }
        match are_same_keyspace(candidate, &listed).await {
            Ok(true) => Ok(Listed::Same),
            Ok(false) => Ok(Listed::Other),
            Err(error) if error.is_full() => Err(too_full_to_compare(&candidate.name)),
            Err(error) => Err(error),
        }
    }

    /// Fails if the `urls` of the group `name` lead to different keyspaces. URLs that cannot serve a
    /// read now are left out, because a group may join while some of its members are down.
    pub(super) async fn fail_if_clusters_differ(&self, name: &str, urls: &[String]) -> Result<()> {
        if urls.len() < 2 {
            return Ok(());
        }

        let probes = urls.iter().map(|url| async move {
            let server = self.group_at(name, slice::from_ref(url)).ok()?;
            timeout(PROBE_TIMEOUT, server.revision()).await.ok()?.ok()?;
            Some((url, server))
        });
        let mut serving = join_all(probes).await.into_iter().flatten();
        let Some((first_url, first)) = serving.next() else {
            return Ok(());
        };

        for (url, server) in serving {
            if let Ok(false) = are_same_keyspace(&first, &server).await {
                let problem = format!(
                    "{first_url} and {url} lead to different clusters: give only the URLs of the \
                     group's own servers"
                );
                let subject = format!("group {name}");
                return Err(Error::rejected(subject, Code::FailedPrecondition, problem));
            }
        }
        Ok(())
    }

    /// Fails if the master has no configuration, `known`, because its URLs are those of a group. It
    /// then only looks like an empty master, and a command would make it a second one.
    pub(crate) async fn fail_if_master_is_only_a_group(&self, known: &Configuration) -> Result<()> {
        if !known.plane.is_empty() {
            return Ok(());
        }
        let Some(identity) = Identity::read(&self.master().0).await? else {
            return Ok(());
        };
        let problem = format!(
            "it is group {} of a sharded service, and not its master: give the URLs of the master, \
             or of an empty cluster. If it was the master too, run `kvtool shard rebuild --force \
             <connection flags>`",
            identity.group.escape_debug()
        );
        let subject = "the cluster that was given as the master";
        Err(Error::rejected(subject, Code::FailedPrecondition, problem))
    }

    /// Gives every group that responds a copy of the master's configuration, so that a rebuild finds
    /// all groups from any one of them.
    pub(super) async fn tell_all_groups(&self) {
        let Ok(known) = self.configuration(None).await else {
            return;
        };
        let names = known.groups.keys();
        let groups = Vec::from_iter(names.filter_map(|name| self.group(&known, name).ok()));

        let mut offers = Vec::new();
        for group in &groups {
            offers.push(saved::offer(group, &known));
        }
        join_all(offers).await;
    }

    /// Fails if a group that responds has seen a later configuration than the master's, `known`.
    /// The master was then restored from a backup, and a change would give partitions two owners.
    pub(super) async fn fail_if_master_is_behind(&self, known: &Configuration) -> Result<()> {
        let mut checks = Vec::new();
        for name in known.groups.keys() {
            checks.push(self.fail_if_ahead(known, name));
        }
        join_all(checks).await.into_iter().collect()
    }

    /// Like [`fail_if_master_is_behind`](Self::fail_if_master_is_behind), for one group.
    pub(super) async fn fail_if_ahead(&self, known: &Configuration, name: &str) -> Result<()> {
        let Ok(group) = self.group(known, name) else {
            return Ok(());
        };
        let Ok(Ok(Some(identity))) = timeout(PROBE_TIMEOUT, Identity::read(&group)).await else {
            return Ok(());
        };

        // The master is read again, because a change that has started in the meantime also has a
        // later number.
        if identity.is_ahead_of(known) && self.configuration(None).await? == *known {
            return Err(Error::Ahead(name.to_owned()));
        }
        Ok(())
    }
}
