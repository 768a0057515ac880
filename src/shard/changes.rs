//! The change log of a partition.
//!
//! The log is the owning group's own history between two changes of the partition's fence. Each
//! assignment (`since`) thus has its own part of the log, which ends by naming its successors.

use super::backend::{Keyspace, WRITE_BYTES};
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
    fence_value: String,
    received: VecDeque<Event>,
    /// When the last response was returned.
    last_response_at: Option<Instant>,
    state: State,
}

#[derive(PartialEq)]
enum State {
    Reading,
    /// The fence has changed, so only the successors remain to be reported.
    Ended,
    Done,
}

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
        let mut retry = Retry::new(false);
        loop {
            let stored = self.load().await?;
            let newest = &stored.configuration;
            let known = match after.since {
                0 => newest.clone(),
                since if since >= newest.number => {
                    return Err(Error::NoSuchConfiguration(since).into());
                }
                // The configuration after a change is the first with its assignments.
                since => self.configuration(Some(since + 1)).await?,
            };
            let (partition, end) = known.find(after.partition)?;
            let matches_assignment = after.since == 0 || after.since == partition.since;
            if !matches_assignment || after.revision < 0 {
                let problem = "it was not returned by Changes";
                return Err(Error::rejected("the position", Code::InvalidArgument, problem).into());
            }

            // The group may have new URLs, or may have left.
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
                retry.fenced(stored.revision).await?;
                continue;
            };

            return Ok(ChangeReader {
                router: self.clone(),
                history: History::after(group, revision),
                position: Position {
                    partition: partition.id,
                    since: partition.since,
                    revision,
                },
                keys: data_range(&partition.start, end.map(AsRef::as_ref)),
                fence_value,
                received: VecDeque::new(),
                last_response_at: None,
                state: State::Reading,
            });
        }
    }
}

/// Returns the revision that `after` stands for, if the group had the fence at that revision.
async fn first_revision<K: Keyspace>(
    group: &Group<K>,
    after: Position,
    fence_value: &str,
) -> Result<Option<i64>> {
    let revision = match (after.since, after.revision) {
        (0, _) => group.revision().await?,
        (since, 0) => match group.read_key(&origin_key(after.partition, since)).await? {
            Some(origin) => origin.create_revision,
            // Release 6bc1a0a does not record where an assignment starts.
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

    /// Takes whole revisions from the received events, until they fill a response.
    fn take_revisions(&mut self) -> Vec<Change> {
        let fence = fence_key(self.position.partition);
        let mut changes = Vec::new();
        let mut bytes = 0;
        while let Some(next) = self.received.front() {
            let revision = next.kv.mod_revision;
            if next.kv.key == fence && (next.is_deletion || next.kv.value != self.fence_value) {
                // The last valid position is one at which the fence was still in place.
                self.position.revision = revision - 1;
                self.state = State::Ended;
                return changes;
            }
            if revision > self.position.revision && bytes >= WRITE_BYTES {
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

        self.position.revision = self.history.revision;
        changes
    }

    /// Waits for the first configuration without this assignment, and returns the start of each
    /// partition that has a part of its keys.
    async fn successors(&mut self) -> Result<Vec<Continuation>> {
        let Position {
            partition, since, ..
        } = self.position;
        let has_assignment = |known: &Configuration| {
            known
                .find(partition)
                .is_ok_and(|(current, _)| current.since == since)
        };

        let mut number = since + 1;
        loop {
            match self.router.configuration(Some(number)).await {
                Ok(known) if has_assignment(&known) => number += 1,
                Ok(known) => return Ok(overlapping(&known, &self.keys)),
                Err(Error::NoSuchConfiguration(_)) => tokio::time::sleep(REQUEST_PAUSE).await,
                Err(error) => return Err(error),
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
