//! Finds the group of a key, and reads and writes there.

use super::backend::{
    Fault, Group, Keyspace, PATIENCE, PAUSE, delete, found_keys, get, holds, is_below, is_of, put,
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

/// How long the master may take to say where a group is that does not answer.
const REFRESH_TIME: Duration = Duration::from_secs(1);

/// Reads and writes keys, wherever they are. Clones are the same one, with the same session.
pub struct Router<K>(Arc<Inner<K>>);

impl<K> Clone for Router<K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

struct Inner<K> {
    master: Master<K>,
    known: Mutex<Known>,
    loading: tokio::sync::Mutex<()>,
    /// How to reach groups, by their URLs.
    keyspaces: Mutex<HashMap<Vec<String>, K>>,
    sessions: Sessions,
}

#[derive(Clone)]
struct Known {
    stored: Arc<Stored>,
    at: Option<Instant>,
}

/// What to write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Keys of one partition with their values, all at once.
    Put(BTreeMap<Bytes, Bytes>),
    /// Puts a value behind what a key has.
    Append(Bytes, Bytes),
    /// Deletes a key, if it is there.
    Remove(Bytes),
}

/// The group that has a partition, and what it must know of that.
struct Place<K> {
    group: Group<K>,
    fence: Bytes,
    own: String,
}

impl<K> Place<K> {
    fn holds(&self) -> Compare {
        holds(&self.fence, self.own.clone())
    }
}

/// One request on its way, by configurations that may be old.
struct Trip {
    until: Instant,
    /// The configuration that was wrong, and when that was noticed.
    stale: Option<(i64, Instant)>,
    /// Who was asked last without an answer, and why.
    silent: Option<(String, Arc<str>)>,
    /// The group that may have done a write, and the lease of the session there, under which it has a note of that.
    noted: Option<(String, i64)>,
}

impl Trip {
    fn new() -> Self {
        Self {
            until: Instant::now() + PATIENCE,
            stale: None,
            silent: None,
            noted: None,
        }
    }

    /// The configuration of this revision was wrong. Whether one has been before.
    fn was_stale(&mut self, revision: i64) -> bool {
        let now = Instant::now();
        self.stale.replace((revision, now)).is_some()
    }

    /// Waits a moment before the next try, unless there is none.
    async fn pause(&self) -> Result<()> {
        self.check()?;
        tokio::time::sleep(PAUSE).await;
        // It may have been much longer: a process can be frozen.
        self.check()
    }

    /// Fails if there is no time for another try.
    fn check(&self) -> Result<()> {
        if Instant::now() < self.until {
            return Ok(());
        }
        let (group, reason) = self.silent.clone().unwrap_or_else(|| {
            let moving = "its partition is moving, or `kvtool shard resume` is needed";
            ("the group".to_owned(), moving.into())
        });
        Err(Error::Unavailable { group, reason })
    }

    /// Nobody there has answered; a refusal is the answer.
    fn failed(&mut self, group: &str, fault: Fault) -> Result<()> {
        let Fault::Unsettled(reason) = fault else {
            return Err(fault.of(group));
        };
        self.silent = Some((group.to_owned(), reason));
        Ok(())
    }
}

impl<K: Keyspace> Router<K> {
    /// By the configuration in a keyspace.
    pub fn new(master: K) -> Self {
        let master = Group {
            name: "the master".to_owned(),
            keyspace: master,
        };
        Self(Arc::new(Inner {
            master: Master(master),
            known: Mutex::new(Known {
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

    /// A group of a configuration.
    pub(super) fn group(&self, configuration: &Configuration, name: &str) -> Result<Group<K>> {
        let endpoints = configuration.endpoints(name)?;
        self.reach(name, endpoints)
    }

    /// A group with these URLs.
    pub(super) fn reach(&self, name: &str, endpoints: &[String]) -> Result<Group<K>> {
        let mut keyspaces = self.0.keyspaces.lock();
        let keyspace = match keyspaces.get(endpoints) {
            Some(keyspace) => keyspace.clone(),
            None => {
                let opened = self.0.master.0.keyspace.beside(endpoints);
                let opened = opened.map_err(|fault| fault.of(name))?;
                keyspaces.insert(endpoints.to_vec(), opened.clone());
                opened
            }
        };
        Ok(Group {
            name: name.to_owned(),
            keyspace,
        })
    }

    /// The value of a key.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        let mut trip = Trip::new();
        let at = data_key(key);
        loop {
            let (place, revision) = self.place(&trip, std::iter::once(key)).await?;
            let request = TxnRequest {
                compare: vec![place.holds()],
                success: vec![get(&at)],
                failure: Vec::new(),
            };
            match place.group.keyspace.txn(request).await {
                Ok(answer) if answer.succeeded => {
                    let found = found_keys(answer).next().flatten();
                    return Ok(found.map(|found| found.value));
                }
                // The first time a newer configuration may be all that is missing.
                Ok(_) if !trip.was_stale(revision) => {
                    trip.check()?;
                    continue;
                }
                Ok(_) => {}
                Err(fault) => trip.failed(&place.group.name, fault)?,
            }
            trip.pause().await?;
        }
    }

    /// Writes once, however often it must be tried. After [`Error::Unknown`] it may have happened.
    pub async fn write(&self, write: Write) -> Result<()> {
        let ticket = self.0.sessions.ticket();
        let session = ticket.session.clone();
        let written = self.settle(&ticket, &write).await;
        drop(ticket);
        if let Some(floor) = session.to_forget() {
            tokio::spawn(self.clone().forget(session, floor));
        }
        written
    }

    async fn settle(&self, ticket: &Ticket, write: &Write) -> Result<()> {
        let noted = self.settle_noted(ticket, write).await;
        match (noted, write) {
            (Err(error), Write::Remove(key)) if error.is_full() => self.free(key).await,
            (noted, _) => noted,
        }
    }

    /// Deletes a key of a group that is full, which takes no note of a write. So it is the version found that goes, however
    /// often that is tried.
    async fn free(&self, key: &Bytes) -> Result<()> {
        let mut trip = Trip::new();
        let mut found = Found::default();
        let freed = self.free_found(key, &mut trip, &mut found).await;
        match (freed, trip.silent) {
            (Err(_), Some((group, reason))) if found.may_be_gone => {
                Err(Error::Unknown { group, reason })
            }
            (freed, _) => freed,
        }
    }

    async fn free_found(&self, key: &Bytes, trip: &mut Trip, found: &mut Found) -> Result<()> {
        let at = data_key(key);
        loop {
            let (place, revision) = self.place(trip, std::iter::once(key.as_ref())).await?;
            if found.own != place.own {
                if found.may_be_gone {
                    // In another group its revision says nothing.
                    return Err(Error::Overtaken);
                }
                found.own = place.own.clone();
                found.revision = 0;
            }
            let request = TxnRequest {
                compare: vec![place.holds(), is_of(&at, found.revision)],
                success: vec![delete(&at, &Bytes::new())],
                failure: vec![get(&place.fence), get(&at)],
            };
            let answer = match place.group.keyspace.txn(request).await {
                Ok(answer) if answer.succeeded => return Ok(()),
                Ok(answer) => answer,
                Err(fault) => {
                    trip.failed(&place.group.name, fault)?;
                    found.may_be_gone = found.revision > 0;
                    trip.pause().await?;
                    continue;
                }
            };
            let mut keys = found_keys(answer);
            let (fence, data) = (keys.next().flatten(), keys.next().flatten());
            if fence.is_none_or(|fence| fence.value != place.own) {
                if trip.was_stale(revision) {
                    trip.pause().await?;
                }
            } else if found.may_be_gone {
                // It was deleted, or is another one by now.
                return Ok(());
            } else {
                found.revision = data.map_or(0, |data| data.mod_revision);
            }
            trip.check()?;
        }
    }

    async fn settle_noted(&self, ticket: &Ticket, write: &Write) -> Result<()> {
        let mut trip = Trip::new();
        // A try that may have been done, or may yet.
        let mut unknown = None;
        let mut before = None;
        loop {
            let tried = self.attempt(ticket, write, &mut trip, &mut before).await;
            let paused = match tried {
                Ok(Tried::Done) => return Ok(()),
                Ok(Tried::Again) => trip.check(),
                Ok(Tried::Later) => trip.pause().await,
                Ok(Tried::Forgotten) => match unknown {
                    None => trip.check(),
                    // With the session the note of that try may be gone.
                    Some((group, reason)) => return Err(Error::Unknown { group, reason }),
                },
                Ok(Tried::Silent) => {
                    unknown.clone_from(&trip.silent);
                    trip.pause().await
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

    /// One try. `before` is what the key of an append was seen to have, and where: revisions of another group say nothing.
    async fn attempt(
        &self,
        ticket: &Ticket,
        write: &Write,
        trip: &mut Trip,
        before: &mut Option<Seen>,
    ) -> Result<Tried> {
        let (place, revision) = self.place(trip, write.keys()).await?;
        let (session, group) = (&ticket.session, &place.group);
        let seen = before.take().filter(|seen| seen.own == place.own);
        let known = session.lease(&group.name);
        let Ok(mut held) = timeout_at(trip.until, known.lock()).await else {
            return Ok(Tried::Later);
        };
        let lease = match *held {
            Some(lease) => lease,
            None => match introduce(session, group).await {
                Ok(granted) => *held.insert(granted),
                Err(fault) => {
                    trip.failed(&group.name, fault)?;
                    return Ok(Tried::Later);
                }
            },
        };
        drop(held);
        // The lease has ended since, and the note with it: a process can be frozen for longer than it lasts.
        let is_noted = |(name, noted): &(String, i64)| *name != group.name || *noted == lease;
        if !trip.noted.as_ref().is_none_or(is_noted) {
            return Ok(Tried::Forgotten);
        }
        let lost = async || {
            let mut known = known.lock().await;
            *known = known.filter(|known| *known != lease);
            Ok(Tried::Forgotten)
        };
        let floor = floor_key(session.id);
        let done = done_key(session.id, ticket.number);
        let mut compare = vec![
            place.holds(),
            is_below(&floor, number_text(ticket.number + 1)),
            is_of(&done, 0),
        ];
        let mut failure = vec![get(&place.fence), get(&floor), get(&done)];
        let mut success = write.operations(seen.as_ref());
        success.push(put(&done, Bytes::new(), lease));
        if let Write::Append(key, _) = write {
            let key = data_key(key);
            compare.push(is_of(&key, seen.map_or(0, |seen| seen.revision)));
            failure.push(get(&key));
        }
        let request = TxnRequest {
            compare,
            success,
            failure,
        };
        let answer = match group.keyspace.txn(request).await {
            Ok(answer) if answer.succeeded => return Ok(Tried::Done),
            Ok(answer) => answer,
            // Somebody has ended it.
            Err(Fault::Refused(error::Error::LeaseNotFound)) => return lost().await,
            Err(fault) => {
                trip.failed(&group.name, fault)?;
                trip.noted = Some((group.name.clone(), lease));
                return Ok(Tried::Silent);
            }
        };
        let mut found = found_keys(answer);
        let (fence, floor, done) = (found.next(), found.next(), found.next());
        if done.flatten().is_some() {
            return Ok(Tried::Done);
        }
        if fence.flatten().is_none_or(|fence| fence.value != place.own) {
            return Ok(match trip.was_stale(revision) {
                true => Tried::Later,
                false => Tried::Again,
            });
        }
        if floor.flatten().is_none() {
            return lost().await;
        }
        let data = found.next().flatten();
        *before = data.map(|data| Seen {
            value: data.value,
            revision: data.mod_revision,
            own: place.own,
        });
        Ok(Tried::Again)
    }

    /// Lets the groups forget what is over below a number. If one is not reached, the next time does.
    async fn forget(self, session: Arc<Session>, floor: u64) {
        let stored = self.0.known.lock().stored.clone();
        for (name, lease) in session.leases() {
            let Ok(group) = self.group(&stored.configuration, &name) else {
                continue;
            };
            let key = floor_key(session.id);
            let request = TxnRequest {
                compare: vec![is_below(&key, number_text(floor))],
                success: vec![
                    put(&key, number_text(floor), lease),
                    delete(&done_key(session.id, 0), &done_key(session.id, floor)),
                ],
                failure: Vec::new(),
            };
            if let Err(fault) = group.keyspace.txn(request).await {
                tracing::debug!(?fault, name, "a session is cleaned up later");
            }
        }
    }

    /// Ends the session, so that the groups keep nothing of it. While a write is under way somewhere they do, for an hour.
    pub async fn close(&self) {
        let session = self.0.sessions.end();
        let Some(session) = session.filter(|session| session.is_idle()) else {
            return;
        };
        let stored = self.0.known.lock().stored.clone();
        for (name, lease) in session.leases() {
            if let Ok(group) = self.group(&stored.configuration, &name) {
                // Else it ends by itself.
                let _ = group.keyspace.revoke(lease).await;
            }
        }
    }

    /// Who has the partition of these keys, by the configuration of which revision.
    async fn place<'a>(
        &self,
        trip: &Trip,
        mut keys: impl Iterator<Item = &'a [u8]> + Send,
    ) -> Result<(Place<K>, i64)> {
        if trip.silent.is_some() {
            self.refresh().await;
        }
        let in_time = async |reading| {
            let read = timeout_at(trip.until, reading).await;
            read.unwrap_or_else(|_| {
                Err(Error::Unavailable {
                    group: self.0.master.0.name.clone(),
                    reason: "no answer in time".into(),
                })
            })
        };
        let first = keys.next().unwrap_or_default();
        let keys: Vec<_> = keys.collect();
        let mut stored = in_time(self.configuration(trip.stale).boxed()).await?;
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
        let place = Place {
            group: self.group(configuration, group)?,
            fence: fence_key(*id),
            own: configuration.claim(*since),
        };
        Ok((place, stored.revision))
    }

    /// The configuration as far as it is known, or one read since another was found to be wrong.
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
        // Who was first has read it for all who came meanwhile.
        if let Some(stored) = known() {
            return Ok(stored);
        }
        self.load().await
    }

    /// Fails where no key can be served.
    pub async fn check(&self) -> Result<()> {
        self.load().await.map(drop)
    }

    /// Reads the newest configuration.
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
        // Another one may have begun later.
        if !stored.configuration.is_behind(&known.stored.configuration) {
            *known = Known {
                stored: stored.clone(),
                at,
            };
        }
        drop(known);
        Ok(stored)
    }

    /// Looks whether a group that does not answer is elsewhere now, or has nothing any more. Where the master does not answer
    /// either, what is known stays.
    async fn refresh(&self) {
        if let Ok(_one) = self.0.loading.try_lock() {
            let _ = timeout(REFRESH_TIME, self.load()).await;
        }
    }
}

/// Tells a group of a session, and answers with the lease that it has there.
async fn introduce<K: Keyspace>(session: &Session, group: &Group<K>) -> Result<i64, Fault> {
    let lease = group.keyspace.grant(LEASE_SECONDS).await?;
    let floor = floor_key(session.id);
    let request = TxnRequest {
        compare: vec![is_of(&floor, 0)],
        success: vec![put(&floor, number_text(session.floor()), lease)],
        failure: Vec::new(),
    };
    group.keyspace.txn(request).await?;
    Ok(lease)
}

/// The version of a key that is to be deleted.
#[derive(Default)]
struct Found {
    revision: i64,
    /// In which group that was its revision.
    own: String,
    /// A try may have been done.
    may_be_gone: bool,
}

/// What a key had while a group had its partition.
struct Seen {
    value: Bytes,
    revision: i64,
    own: String,
}

/// What became of a try.
enum Tried {
    /// It is done, by this one or one before.
    Done,
    /// It was not, for what was assumed is not so, and is known better now.
    Again,
    /// It was not, and a moment may help.
    Later,
    /// It was not, and the group knows nothing of the session any more.
    Forgotten,
    /// Nobody said.
    Silent,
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
