//! Routes reads and writes to the group that owns the key.

use super::backend::{
    Fault, Group, Keyspace, RETRY_DELAY, RETRY_TIMEOUT, delete, get, get_results,
    mod_revision_equals, put, value_equals, value_less_than,
};
use super::config::{Configuration, Partition};
use super::layout::{data_key, done_key, fence_key, floor_key, number_text};
use super::master::{Master, Stored};
use super::session::{LEASE_SECONDS, Session, Sessions, Ticket};
use super::{Error, Result};
use crate::error;
use crate::pb::etcdserverpb::{Compare, RequestOp, TxnRequest};
use bytes::Bytes;
use futures_util::FutureExt;
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// The timeout for reloading the configuration when a group does not respond.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(1);

/// Reads and writes keys in any group. Clones share their state and session.
pub struct Router<K>(Arc<Inner<K>>);

impl<K> Clone for Router<K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

struct Inner<K> {
    master: Master<K>,
    known: Mutex<CachedConfiguration>,
    loading: tokio::sync::Mutex<()>,
    /// Keyspace handles, by server URLs.
    keyspaces: Mutex<HashMap<Vec<String>, K>>,
    sessions: Sessions,
}

#[derive(Clone)]
struct CachedConfiguration {
    stored: Arc<Stored>,
    at: Option<Instant>,
}

/// A write operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Atomically puts keys of one partition.
    Put(BTreeMap<Bytes, Bytes>),
    /// Appends to a key's value.
    Append(Bytes, Bytes),
    /// Deletes a key if it exists.
    Remove(Bytes),
}

/// The group that owns a partition, and the fence that proves it.
struct Route<K> {
    group: Group<K>,
    fence: Bytes,
    fence_value: String,
}

impl<K> Route<K> {
    fn fence_compare(&self) -> Compare {
        value_equals(&self.fence, self.fence_value.clone())
    }
}

/// The retry state of one request.
struct Retry {
    deadline: Instant,
    /// The revision of the configuration that proved stale, and when that was detected.
    stale: Option<(i64, Instant)>,
    /// The last group that failed to respond, and the reason.
    unresponsive: Option<(String, Arc<str>)>,
    /// The group that may have applied the write, and the session lease that its completion marker
    /// would be attached to.
    marker_lease: Option<(String, i64)>,
}

impl Retry {
    fn new() -> Self {
        Self {
            deadline: Instant::now() + RETRY_TIMEOUT,
            stale: None,
            unresponsive: None,
            marker_lease: None,
        }
    }

    /// Records that the configuration at `revision` is stale. Returns whether an earlier one was
    /// stale too.
    fn was_stale(&mut self, revision: i64) -> bool {
        let now = Instant::now();
        self.stale.replace((revision, now)).is_some()
    }

    /// Sleeps before a retry. Fails if the deadline has passed.
    async fn pause(&self) -> Result<()> {
        self.check()?;
        tokio::time::sleep(RETRY_DELAY).await;
        // Check again: a suspended process may have slept much longer.
        self.check()
    }

    /// Fails if the deadline has passed.
    fn check(&self) -> Result<()> {
        if Instant::now() < self.deadline {
            return Ok(());
        }
        let (group, reason) = self.unresponsive.clone().unwrap_or_else(|| {
            let moving = "its partition is moving, or `kvtool shard resume` is needed";
            ("the group".to_owned(), moving.into())
        });
        Err(Error::Unavailable { group, reason })
    }

    /// Records that a group did not respond. A rejection is final and is returned as an error.
    fn failed(&mut self, group: &str, fault: Fault) -> Result<()> {
        let Fault::Unsettled(reason) = fault else {
            return Err(fault.into_error(group));
        };
        self.unresponsive = Some((group.to_owned(), reason));
        Ok(())
    }
}

impl<K: Keyspace> Router<K> {
    /// Creates a router that reads its configuration from `master`.
    pub fn new(master: K) -> Self {
        let master = Group {
            name: "the master".to_owned(),
            keyspace: master,
        };
        Self(Arc::new(Inner {
            master: Master(master),
            known: Mutex::new(CachedConfiguration {
                stored: Arc::default(),
                at: None,
            }),
            loading: tokio::sync::Mutex::default(),
            keyspaces: Mutex::default(),
            sessions: Sessions::default(),
        }))
    }

    pub(super) fn master(&self) -> &Master<K> {
        &self.0.master
    }

    /// Returns a handle to a group of `configuration`.
    pub(super) fn group(&self, configuration: &Configuration, name: &str) -> Result<Group<K>> {
        let endpoints = configuration.endpoints(name)?;
        self.group_at(name, endpoints)
    }

    /// Returns a handle to the group at `endpoints`.
    pub(super) fn group_at(&self, name: &str, endpoints: &[String]) -> Result<Group<K>> {
        let mut keyspaces = self.0.keyspaces.lock();
        let keyspace = match keyspaces.get(endpoints) {
            Some(keyspace) => keyspace.clone(),
            None => {
                let opened = self.0.master.0.keyspace.beside(endpoints);
                let opened = opened.map_err(|fault| fault.into_error(name))?;
                keyspaces.insert(endpoints.to_vec(), opened.clone());
                opened
            }
        };
        Ok(Group {
            name: name.to_owned(),
            keyspace,
        })
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Fails if there are no groups, or the master or owning group is unavailable or rejects the
    /// read.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        let mut retry = Retry::new();
        let at = data_key(key);
        loop {
            let (route, revision) = self.route(&retry, std::iter::once(key)).await?;
            let request = TxnRequest {
                compare: vec![route.fence_compare()],
                success: vec![get(&at)],
                failure: Vec::new(),
            };
            match route.group.keyspace.txn(request).await {
                Ok(response) if response.succeeded => {
                    let found = get_results(response).next().flatten();
                    return Ok(found.map(|found| found.value));
                }
                // Retry the first fence failure at once: reloading the configuration may be enough.
                Ok(_) if !retry.was_stale(revision) => {
                    retry.check()?;
                    continue;
                }
                Ok(_) => {}
                Err(fault) => retry.failed(&route.group.name, fault)?,
            }
            retry.pause().await?;
        }
    }

    /// Applies a write at most once, however often it is retried.
    ///
    /// # Errors
    ///
    /// After [`Error::Unknown`] the write may have taken effect. After any other error it has not.
    pub async fn write(&self, write: Write) -> Result<()> {
        let ticket = self.0.sessions.ticket();
        let session = ticket.session.clone();
        let written = self.apply(&ticket, &write).await;
        drop(ticket);
        if let Some(floor) = session.take_prune_floor() {
            tokio::spawn(self.clone().prune_markers(session, floor));
        }
        written
    }

    async fn apply(&self, ticket: &Ticket, write: &Write) -> Result<()> {
        let noted = self.apply_with_marker(ticket, write).await;
        match (noted, write) {
            (Err(error), Write::Remove(key)) if error.is_full() => self.delete_when_full(key).await,
            (noted, _) => noted,
        }
    }

    /// Deletes a key from a full group, which cannot store a completion marker. The delete is
    /// conditional on the key's mod revision, so retrying it is safe.
    async fn delete_when_full(&self, key: &Bytes) -> Result<()> {
        let mut retry = Retry::new();
        let mut found = DeleteTarget::default();
        let freed = self.delete_version(key, &mut retry, &mut found).await;
        match (freed, retry.unresponsive) {
            (Err(_), Some((group, reason))) if found.may_be_gone => {
                Err(Error::Unknown { group, reason })
            }
            (freed, _) => freed,
        }
    }

    async fn delete_version(
        &self,
        key: &Bytes,
        retry: &mut Retry,
        found: &mut DeleteTarget,
    ) -> Result<()> {
        let at = data_key(key);
        loop {
            let (route, revision) = self.route(retry, std::iter::once(key.as_ref())).await?;
            if found.fence_value != route.fence_value {
                if found.may_be_gone {
                    // The partition has moved, and revisions are not comparable between groups.
                    return Err(Error::Overtaken);
                }
                found.fence_value = route.fence_value.clone();
                found.revision = 0;
            }
            let request = TxnRequest {
                compare: vec![
                    route.fence_compare(),
                    mod_revision_equals(&at, found.revision),
                ],
                success: vec![delete(&at, &Bytes::new())],
                failure: vec![get(&route.fence), get(&at)],
            };
            let response = match route.group.keyspace.txn(request).await {
                Ok(response) if response.succeeded => return Ok(()),
                Ok(response) => response,
                Err(fault) => {
                    retry.failed(&route.group.name, fault)?;
                    found.may_be_gone = found.revision > 0;
                    retry.pause().await?;
                    continue;
                }
            };
            let mut keys = get_results(response);
            let (fence, data) = (keys.next().flatten(), keys.next().flatten());
            if fence.is_none_or(|fence| fence.value != route.fence_value) {
                if retry.was_stale(revision) {
                    retry.pause().await?;
                }
            } else if found.may_be_gone {
                // The key was deleted, or has been overwritten since.
                return Ok(());
            } else {
                found.revision = data.map_or(0, |data| data.mod_revision);
            }
            retry.check()?;
        }
    }

    async fn apply_with_marker(&self, ticket: &Ticket, write: &Write) -> Result<()> {
        let mut retry = Retry::new();
        // Set once an attempt may have been applied, or may still be.
        let mut unknown = None;
        let mut before = None;
        loop {
            let outcome = self.attempt(ticket, write, &mut retry, &mut before).await;
            let paused = match outcome {
                Ok(Attempt::Done) => return Ok(()),
                Ok(Attempt::Again) => retry.check(),
                Ok(Attempt::Later) => retry.pause().await,
                Ok(Attempt::SessionLost) => match unknown {
                    None => retry.check(),
                    // That attempt's completion marker may have expired with the session.
                    Some((group, reason)) => return Err(Error::Unknown { group, reason }),
                },
                Ok(Attempt::NoResponse) => {
                    unknown.clone_from(&retry.unresponsive);
                    retry.pause().await
                }
                Err(error) => Err(error),
            };
            if let Err(error) = paused {
                return Err(match unknown {
                    Some((group, reason)) => Error::Unknown { group, reason },
                    None => error,
                });
            }
        }
    }

    /// Makes one attempt. For an append, `before` holds the last observed value and its fence,
    /// because revisions are not comparable between groups.
    async fn attempt(
        &self,
        ticket: &Ticket,
        write: &Write,
        retry: &mut Retry,
        before: &mut Option<Seen>,
    ) -> Result<Attempt> {
        let (route, revision) = self.route(retry, write.keys()).await?;
        let (session, group) = (&ticket.session, &route.group);
        let seen = before
            .take()
            .filter(|seen| seen.fence_value == route.fence_value);
        let known = session.lease(&group.name);
        let Ok(mut held) = timeout_at(retry.deadline, known.lock()).await else {
            return Ok(Attempt::Later);
        };
        let lease = match *held {
            Some(lease) => lease,
            None => match register_session(session, group).await {
                Ok(granted) => *held.insert(granted),
                Err(fault) => {
                    retry.failed(&group.name, fault)?;
                    return Ok(Attempt::Later);
                }
            },
        };
        drop(held);
        // A different lease means the old one expired and took the marker with it. A process can be
        // suspended for longer than the lease TTL.
        let is_noted = |(name, noted): &(String, i64)| *name != group.name || *noted == lease;
        if !retry.marker_lease.as_ref().is_none_or(is_noted) {
            return Ok(Attempt::SessionLost);
        }
        let lost = async || {
            let mut known = known.lock().await;
            *known = known.filter(|known| *known != lease);
            Ok(Attempt::SessionLost)
        };
        let floor = floor_key(session.id);
        let done = done_key(session.id, ticket.number);
        let mut compare = vec![
            route.fence_compare(),
            value_less_than(&floor, number_text(ticket.number + 1)),
            mod_revision_equals(&done, 0),
        ];
        let mut failure = vec![get(&route.fence), get(&floor), get(&done)];
        let mut success = write.operations(seen.as_ref());
        success.push(put(&done, Bytes::new(), lease));
        if let Write::Append(key, _) = write {
            let key = data_key(key);
            compare.push(mod_revision_equals(
                &key,
                seen.map_or(0, |seen| seen.revision),
            ));
            failure.push(get(&key));
        }
        let request = TxnRequest {
            compare,
            success,
            failure,
        };
        let response = match group.keyspace.txn(request).await {
            Ok(response) if response.succeeded => return Ok(Attempt::Done),
            Ok(response) => response,
            // The lease was revoked or has expired.
            Err(Fault::Refused(error::Error::LeaseNotFound)) => return lost().await,
            Err(fault) => {
                retry.failed(&group.name, fault)?;
                retry.marker_lease = Some((group.name.clone(), lease));
                return Ok(Attempt::NoResponse);
            }
        };
        let mut found = get_results(response);
        let (fence, floor, done) = (found.next(), found.next(), found.next());
        if done.flatten().is_some() {
            return Ok(Attempt::Done);
        }
        if fence
            .flatten()
            .is_none_or(|fence| fence.value != route.fence_value)
        {
            return Ok(match retry.was_stale(revision) {
                true => Attempt::Later,
                false => Attempt::Again,
            });
        }
        if floor.flatten().is_none() {
            return lost().await;
        }
        let data = found.next().flatten();
        *before = data.map(|data| Seen {
            value: data.value,
            revision: data.mod_revision,
            fence_value: route.fence_value,
        });
        Ok(Attempt::Again)
    }

    /// Deletes the session's completion markers below `floor` in every group. An unreachable group
    /// is cleaned up next time.
    async fn prune_markers(self, session: Arc<Session>, floor: u64) {
        let stored = self.0.known.lock().stored.clone();
        for (name, lease) in session.leases() {
            let Ok(group) = self.group(&stored.configuration, &name) else {
                continue;
            };
            let key = floor_key(session.id);
            let request = TxnRequest {
                compare: vec![value_less_than(&key, number_text(floor))],
                success: vec![
                    put(&key, number_text(floor), lease),
                    delete(&done_key(session.id, 0), &done_key(session.id, floor)),
                ],
                failure: Vec::new(),
            };
            if let Err(fault) = group.keyspace.txn(request).await {
                tracing::debug!(?fault, name, "session cleanup failed; retrying later");
            }
        }
    }

    /// Ends the session and revokes its leases. If a write is still in flight, they are left to
    /// expire within an hour.
    pub async fn close(&self) {
        let session = self.0.sessions.end();
        let Some(session) = session.filter(|session| session.is_idle()) else {
            return;
        };
        let stored = self.0.known.lock().stored.clone();
        for (name, lease) in session.leases() {
            if let Ok(group) = self.group(&stored.configuration, &name) {
                // If this fails, the lease expires by itself.
                let _ = group.keyspace.revoke(lease).await;
            }
        }
    }

    /// Returns the route to the partition of `keys`, and the revision of the configuration used.
    async fn route<'a>(
        &self,
        retry: &Retry,
        mut keys: impl Iterator<Item = &'a [u8]> + Send,
    ) -> Result<(Route<K>, i64)> {
        if retry.unresponsive.is_some() {
            self.refresh().await;
        }
        let in_time = async |reading| {
            let read = timeout_at(retry.deadline, reading).await;
            read.unwrap_or_else(|_| {
                Err(Error::Unavailable {
                    group: self.0.master.0.name.clone(),
                    reason: "timed out".into(),
                })
            })
        };
        let first = keys.next().unwrap_or_default();
        let keys: Vec<_> = keys.collect();
        let mut stored = in_time(self.configuration(retry.stale).boxed()).await?;
        if !stored.configuration.are_together(first, &keys) {
            // Their partitions may have been merged.
            stored = in_time(self.load().boxed()).await?;
            if !stored.configuration.are_together(first, &keys) {
                return Err(Error::SeveralPartitions);
            }
        }
        let configuration = &stored.configuration;
        let partition = configuration.partition_of(first).ok_or(Error::NoGroups)?;
        let Partition {
            id, group, since, ..
        } = partition;
        let route = Route {
            group: self.group(configuration, group)?,
            fence: fence_key(*id),
            fence_value: configuration.fence_value(*since),
        };
        Ok((route, stored.revision))
    }

    /// Returns the cached configuration, reloading it if it is missing or no newer than the `stale`
    /// one.
    async fn configuration(&self, stale: Option<(i64, Instant)>) -> Result<Arc<Stored>> {
        let known = || {
            let known = self.0.known.lock().clone();
            let is_good = |read_at: Instant| {
                stale.is_none_or(|(revision, at)| known.stored.revision > revision || read_at > at)
            };
            known.at.is_some_and(is_good).then_some(known.stored)
        };
        if let Some(stored) = known() {
            return Ok(stored);
        }
        let _one = self.0.loading.lock().await;
        // Another task may have reloaded it while this one waited for the lock.
        if let Some(stored) = known() {
            return Ok(stored);
        }
        self.load().await
    }

    /// Checks that the plane can serve requests.
    ///
    /// # Errors
    ///
    /// Fails if the master is unavailable or was restored from a backup, or there are no groups.
    pub async fn check(&self) -> Result<()> {
        self.load().await.map(drop)
    }

    /// Loads and caches the latest configuration.
    pub(super) async fn load(&self) -> Result<Arc<Stored>> {
        let before = self.0.known.lock().stored.clone();
        let at = Some(Instant::now());
        let stored = Arc::new(self.0.master.load(None).await?);
        if stored.configuration.partitions.is_empty() {
            return Err(Error::NoGroups);
        }
        if stored.configuration.is_behind(&before.configuration) {
            return Err(Error::PutBack);
        }
        let mut known = self.0.known.lock();
        // A concurrent load may have cached a newer one.
        if !stored.configuration.is_behind(&known.stored.configuration) {
            *known = CachedConfiguration {
                stored: stored.clone(),
                at,
            };
        }
        drop(known);
        Ok(stored)
    }

    /// Reloads the configuration, in case an unresponsive group has new URLs or has lost its
    /// partitions. Keeps the cached one if the master does not respond either.
    async fn refresh(&self) {
        if let Ok(_one) = self.0.loading.try_lock() {
            let _ = timeout(REFRESH_TIMEOUT, self.load()).await;
        }
    }
}

/// Registers a session with a group and returns its lease there.
async fn register_session<K: Keyspace>(session: &Session, group: &Group<K>) -> Result<i64, Fault> {
    let lease = group.keyspace.grant(LEASE_SECONDS).await?;
    let floor = floor_key(session.id);
    let request = TxnRequest {
        compare: vec![mod_revision_equals(&floor, 0)],
        success: vec![put(&floor, number_text(session.floor()), lease)],
        failure: Vec::new(),
    };
    group.keyspace.txn(request).await?;
    Ok(lease)
}

/// The version of a key to delete.
#[derive(Default)]
struct DeleteTarget {
    revision: i64,
    /// The fence value under which `revision` was read.
    fence_value: String,
    /// Whether an earlier attempt may have deleted the key.
    may_be_gone: bool,
}

/// A key's value and revision, and the fence value under which they were read.
struct Seen {
    value: Bytes,
    revision: i64,
    fence_value: String,
}

/// The outcome of one write attempt.
enum Attempt {
    /// This attempt or an earlier one applied the write.
    Done,
    /// Not applied because of outdated information; retry immediately.
    Again,
    /// Not applied; retry after a delay.
    Later,
    /// Not applied, and the group no longer knows the session.
    SessionLost,
    /// No response arrived, so the outcome is unknown.
    NoResponse,
}

impl Write {
    fn keys(&self) -> Box<dyn Iterator<Item = &[u8]> + Send + '_> {
        match self {
            Self::Put(pairs) => Box::new(pairs.keys().map(AsRef::as_ref)),
            Self::Append(key, _) | Self::Remove(key) => Box::new(std::iter::once(key.as_ref())),
        }
    }

    fn operations(&self, before: Option<&Seen>) -> Vec<RequestOp> {
        match self {
            Self::Put(pairs) => {
                let pairs = pairs.iter();
                pairs
                    .map(|(key, value)| put(&data_key(key), value.clone(), 0))
                    .collect()
            }
            Self::Append(key, value) => {
                let before = before.map_or(&b""[..], |before| &before.value);
                vec![put(&data_key(key), [before, value].concat(), 0)]
            }
            Self::Remove(key) => vec![delete(&data_key(key), &Bytes::new())],
        }
    }
}
