//! The change log of a partition.
//!
//! No separate log is stored: a reader watches the history of the group that owns the partition.
//! Revisions have a meaning only within that group, so the log has one part for each *assignment*.
//! An assignment is the time during which the partition's fence keeps one value, and it is named by
//! `since`, the number of the configuration that started the change which wrote that fence.
//!
//! A move, split or merge changes the fence and so ends the assignment. The reader's last response
//! then names the *successors*: the assignments that hold the same keys from then on. The client
//! opens a new reader for each of them.

use super::backend::{Keyspace, WRITE_BYTES, get, when};
use super::config::Configuration;
use super::group::Group;
use super::history::{self, Event, History};
use super::layout::{Range, data_range, fence_key, origin_key, user_key};
use super::request::DataError;
use super::retry::Retry;
use super::router::{Router, bad_node, describe_group};
use super::{Error, Result};
use crate::error::retry::REQUEST_PAUSE;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::kvtool::data::v1::{Change, ChangesResponse, Continuation, Position};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;
use tonic::Code;

/// How often a reader gets its position while the partition is idle. Otherwise compaction would
/// overtake the last position that the reader knows.
const POSITION_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the changes of one assignment of a partition.
pub(crate) struct ChangeReader<K> {
    router: Router<K>,
    history: History<K>,
    /// The position after the events that have been taken from `received`.
    position: Position,
    /// The storage range of the partition.
    keys: Range,
    /// The value of the partition's fence during this assignment.
    fence_value: String,
    /// Events of the whole group that have not been examined yet.
    received: VecDeque<Event>,
    /// When the last response was returned.
    last_response_at: Option<Instant>,
    state: State,
}

#[derive(PartialEq)]
enum State {
    /// The fence is in place as of `position`.
    Reading,
    /// The fence has changed, so only the successors remain to be reported.
    Ended,
    /// The successors have been reported.
    Done,
}

/// Returns the error for a position after which the group cannot supply the changes.
fn unavailable(position: Position) -> Error {
    let problem = format!(
        "its changes after revision {} are not available, usually because its group has \
         compacted them: start again without `since`, and use Scan to read the current keys",
        position.revision
    );
    let subject = format!("partition {}", position.partition);
    Error::rejected(subject, Code::OutOfRange, problem)
}

impl<K: Keyspace> Router<K> {
    /// Starts reading the changes after a position.
    ///
    /// - If its `since` is 0, the reader starts at the present.
    /// - Otherwise, if its `revision` is 0, the reader starts where that assignment began.
    /// - Otherwise the reader continues after that revision.
    pub(crate) async fn changes(&self, after: Position) -> Result<ChangeReader<K>, DataError> {
        let starts_now = after.since == 0 && after.revision >= 0;
        if starts_now && let Some(reader) = self.changes_by_cache(after.partition).await {
            return Ok(reader);
        }

        let mut retry = Retry::new(false);
        loop {
            let stored = self.load().await?;
            let newest = &stored.configuration;
            let known = match after.since {
                0 => newest.clone(),
                since if since >= newest.number => {
                    return Err(Error::NoSuchConfiguration(since).into());
                }
                _ => self.configuration_of_assignment(after).await?,
            };
            let (partition, _) = known.find(after.partition)?;
            let matches_assignment = after.since == 0 || after.since == partition.since;
            if !matches_assignment || after.revision < 0 {
                let problem = "it was not returned by Changes";
                return Err(Error::rejected("the position", Code::InvalidArgument, problem).into());
            }

            // The group may have new URLs since that assignment, so the newest ones are used. If it
            // has left, only the old configuration still lists it.
            let has_group = newest.groups.contains_key(&partition.group);
            let addresses = if has_group { newest } else { &known };
            let group = self.group(addresses, &partition.group)?;
            if self.home().is_some() && group.local.is_none() {
                return Err(bad_node(addresses, partition.id, &partition.group));
            }

            let fence_value = known.fence_value(partition.since);
            let Some(revision) = first_revision(&group, after, &fence_value).await? else {
                if after.since != 0 {
                    return Err(unavailable(after).into());
                }
                // The group does not have the fence that this configuration names. Unless it has
                // lost its data, a change is under way or the configuration is outdated.
                self.fail_if_lost(&stored, &group.name).await?;
                retry.fenced(stored.configuration.number).await?;
                continue;
            };

            return Ok(ChangeReader::new(
                self,
                &known,
                partition.id,
                group,
                revision,
            )?);
        }
    }

    /// Starts reading at the present with one request, if the cached configuration proves right.
    async fn changes_by_cache(&self, id: u64) -> Option<ChangeReader<K>> {
        let stored = self.cached();
        let known = &stored.configuration;
        let start = &known.find(id).ok()?.0.start[..];
        let route = self.route(&self.retry(), (start, start)).await.ok()?;
        if route.configuration != known.number {
            return None;
        }

        // Without a read, the transaction would not be linearizable.
        let request = when(vec![route.fence_compare()], vec![get(&route.fence)]);
        let response = route.group.attempt(request).await.ok()?;
        if !response.succeeded {
            return None;
        }
        let revision = response.header?.revision;
        ChangeReader::new(self, known, id, route.group.clone(), revision).ok()
    }

    /// Returns the first configuration after the one that started the assignment of `position`.
    async fn configuration_of_assignment(&self, position: Position) -> Result<Configuration> {
        // Configuration `since` starts the change and still has the old assignment. The next one
        // records the result. If the master no longer has it, a later one may show the same.
        let number = position.since + 1;
        match self.master().first_from(number).await? {
            Some(known) if known.number == number || has_assignment(&known, position) => Ok(known),
            _ => Err(unavailable(position)),
        }
    }
}

/// Returns whether a configuration has the assignment to which `position` belongs.
fn has_assignment(known: &Configuration, position: Position) -> bool {
    let found = known.find(position.partition);
    found.is_ok_and(|(partition, _)| partition.since == position.since)
}

/// Returns the group's revision after which to read for the position `after`. Returns `None` if the
/// fence did not have `fence_value` at that revision, or if that can no longer be determined.
async fn first_revision<K: Keyspace>(
    group: &Group<K>,
    after: Position,
    fence_value: &str,
) -> Result<Option<i64>> {
    let revision = match (after.since, after.revision) {
        (0, _) => group.revision().await?,
        (since, 0) => match group.read_key(&origin_key(after.partition, since)).await? {
            Some(origin) => origin.create_revision,
            // Release 0.1.0 (6bc1a0a) wrote no origin key, so the start of an assignment that it
            // made is unknown.
            None => return Ok(None),
        },
        (_, revision) => revision,
    };

    let request = RangeRequest {
        key: fence_key(after.partition),
        revision,
        ..RangeRequest::default()
    };
    match group.read(request).await {
        Ok(response) => {
            let fence = response.kvs.first();
            let had_fence = fence.is_some_and(|fence| fence.value == fence_value);
            Ok(had_fence.then_some(revision))
        }
        Err(error) if history::is_missing(&error) => Ok(None),
        Err(error) => Err(error),
    }
}

impl<K: Keyspace> ChangeReader<K> {
    /// Creates a reader for the assignment that partition `id` has in `known`, which starts after
    /// the `revision` of its group.
    fn new(
        router: &Router<K>,
        known: &Configuration,
        id: u64,
        group: Group<K>,
        revision: i64,
    ) -> Result<Self> {
        let (partition, end) = known.find(id)?;
        Ok(Self {
            router: router.clone(),
            history: History::after(group, revision),
            position: Position {
                partition: id,
                since: partition.since,
                revision,
            },
            keys: data_range(&partition.start, end.map(AsRef::as_ref)),
            fence_value: known.fence_value(partition.since),
            received: VecDeque::new(),
            last_response_at: None,
            state: State::Reading,
        })
    }

    pub(super) fn position(&self) -> Position {
        self.position
    }

    /// Returns the storage range of the partition.
    pub(super) fn keys(&self) -> &Range {
        &self.keys
    }

    /// Waits for the next response. Returns `None` after the one that names the successors.
    pub(crate) async fn next(&mut self) -> Result<Option<ChangesResponse>> {
        let mut response = ChangesResponse::default();
        match self.state {
            State::Done => return Ok(None),
            // The first response only reports the starting position.
            State::Reading if self.last_response_at.is_none() => {}
            State::Reading => response.changes = self.read().await?,
            State::Ended => {}
        }

        if self.state == State::Ended && response.changes.is_empty() {
            response.next = self.successors().await?;
            self.state = State::Done;
        }

        response.position = Some(self.position);
        self.last_response_at = Some(Instant::now());
        Ok(Some(response))
    }

    /// Waits until there are changes, the position is due, or the assignment has ended.
    async fn read(&mut self) -> Result<Vec<Change>> {
        loop {
            if self.received.is_empty() {
                self.received = match self.history.next().await {
                    Err(error) if history::is_missing(&error) => {
                        return Err(unavailable(self.position));
                    }
                    events => events?.into(),
                };
            }

            let changes = self.take_revisions();
            let is_due = self
                .last_response_at
                .is_none_or(|at| at.elapsed() > POSITION_INTERVAL);
            if is_due || !changes.is_empty() || self.state != State::Reading {
                return Ok(changes);
            }
        }
    }

    /// Takes events from `received` until they fill a response, and returns those that change the
    /// partition's keys. Advances the position past them, and notices the end of the assignment.
    fn take_revisions(&mut self) -> Vec<Change> {
        let fence = fence_key(self.position.partition);
        let mut changes = Vec::new();
        let mut bytes = 0;
        while let Some(next) = self.received.front() {
            let revision = next.kv.mod_revision;
            let ends_assignment =
                next.kv.key == fence && (next.is_deletion || next.kv.value != self.fence_value);
            if ends_assignment {
                // A client may resume from this position, which is accepted only if the fence was
                // still in place at its revision.
                self.position.revision = revision - 1;
                self.state = State::Ended;
                return changes;
            }

            // A position cannot point into the middle of a revision. So a response that is full
            // still takes the remaining events of its last revision.
            let starts_new_revision = revision > self.position.revision;
            if starts_new_revision && bytes >= WRITE_BYTES {
                return changes;
            }

            self.position.revision = revision;
            let (keys_start, keys_end) = &self.keys;
            if let Some(Event { kv, is_deletion }) = self.received.pop_front()
                && (keys_start..keys_end).contains(&&kv.key)
            {
                bytes += kv.key.len() + kv.value.len();
                changes.push(Change {
                    key: user_key(&kv.key),
                    value: kv.value,
                    removed: is_deletion,
                });
            }
        }

        // All events are taken, and a progress notification may have advanced the watch further.
        self.position.revision = self.history.revision;
        changes
    }

    /// Waits for the first configuration without this assignment, and returns the start of each
    /// partition that has a part of its keys.
    async fn successors(&mut self) -> Result<Vec<Continuation>> {
        let mut number = self.position.since + 1;
        loop {
            match self.router.master().first_from(number).await? {
                Some(known) if has_assignment(&known, self.position) => number = known.number + 1,
                Some(known) if known.number == number => {
                    return Ok(overlapping(&known, &self.keys));
                }
                // The successors were in a configuration that the master no longer has.
                Some(_) => return Err(unavailable(self.position)),
                // The fence changes before the master stores the configuration with the result.
                None => tokio::time::sleep(REQUEST_PAUSE).await,
            }
        }
    }
}

/// Returns where the log of each partition starts whose storage range overlaps the given one.
fn overlapping(known: &Configuration, (keys_start, keys_end): &Range) -> Vec<Continuation> {
    let mut next = Vec::new();
    for (partition, end) in known.ranges() {
        let (start, end) = data_range(&partition.start, end.map(AsRef::as_ref));
        if start < *keys_end && *keys_start < end {
            next.push(Continuation {
                position: Some(Position {
                    partition: partition.id,
                    since: partition.since,
                    revision: 0,
                }),
                group: Some(describe_group(known, &partition.group)),
            });
        }
    }
    next
}
