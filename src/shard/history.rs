//! Reads every change to a range of the sharded plane's keys in one group, in order.

use super::backend::{Fault, Keyspace, RETRY_TIMEOUT, WatchStream};
use super::group::Group;
use super::layout::{Range, whole_range};
use super::{Error, Result};
use crate::error;
use crate::error::retry::Backoff;
use crate::pb::etcdserverpb::WatchCreateRequest;
use crate::pb::mvccpb::{KeyValue, event::EventType};
use futures_util::StreamExt;
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::Code;

/// How long a watch that asks for progress may stay silent. After that, a proxy in front of the
/// group is taken to be dropping those requests.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(10);

/// A put or a deletion.
pub(super) struct Event {
    /// The key, its new value and, as the mod revision, the revision of the event.
    pub(super) kv: KeyValue,
    pub(super) is_deletion: bool,
}

/// What advances the revision of a [`History`] while nothing in its range changes.
#[derive(Clone, Copy, PartialEq)]
enum Pace {
    /// Only the group's periodic progress notifications.
    Periodic,
    /// Frequent progress requests.
    ProgressRequests,
    /// The events of the whole group, which are received and dropped.
    WholeGroup,
}

/// A watch that reconnects.
pub(super) struct History<K> {
    group: Group<K>,
    range: Range,
    pace: Pace,
    /// Whether the group has confirmed the open watch.
    is_created: bool,
    /// All events up to this revision have been returned.
    pub(super) revision: i64,
    responses: Option<WatchStream>,
}

impl<K: Keyspace> History<K> {
    /// Prepares to read the events after `revision` of data, fences and markers alike. Separate
    /// watches would not be ordered relative to each other.
    pub(super) fn after(group: Group<K>, revision: i64) -> Self {
        Self::of_range(group, revision, whole_range())
    }

    /// Prepares to read the events of `range` after `revision`.
    pub(super) fn of_range(group: Group<K>, revision: i64, range: Range) -> Self {
        Self {
            group,
            range,
            pace: Pace::Periodic,
            is_created: false,
            revision,
            responses: None,
        }
    }

    /// Makes the revision follow the group's writes also if they lie outside the range.
    pub(super) fn keeping_up(self) -> Self {
        Self {
            pace: Pace::ProgressRequests,
            ..self
        }
    }

    /// Closes the watch and drops its unread responses. The next read opens it again.
    pub(super) fn close(&mut self) {
        self.responses = None;
    }

    /// Waits for the next response and returns its events, which make up whole revisions.
    pub(super) async fn next(&mut self) -> Result<Vec<Event>> {
        let mut backoff = None;
        loop {
            match self.receive().await {
                Ok(events) => return Ok(events),
                Err(fault) => {
                    self.responses = None;
                    let deadline = Instant::now() + RETRY_TIMEOUT;
                    let backoff = backoff.get_or_insert(Backoff::for_request(deadline));
                    self.group.back_off(fault, backoff).await?;
                }
            }
        }
    }

    /// Receives one response, and first opens the watch if it is not open.
    async fn receive(&mut self) -> Result<Vec<Event>, Fault> {
        let responses = match self.responses.take() {
            Some(responses) => responses,
            None => self.open().await?,
        };
        let responses = self.responses.insert(responses);

        let response = if self.pace == Pace::ProgressRequests {
            let Ok(response) = timeout(PROGRESS_TIMEOUT, responses.next()).await else {
                self.pace = Pace::WholeGroup;
                return Err(Fault::Unsettled("the watch reports no progress".into()));
            };
            response
        } else {
            responses.next().await
        };
        let response = response.ok_or_else(|| Fault::Unsettled("the watch ended".into()))??;
        if response.compact_revision > 0 {
            return Err(Fault::Refused(error::Error::Compacted));
        }
        if response.canceled {
            let reason = format!("the watch was canceled: {}", response.cancel_reason);
            return Err(Fault::Unsettled(reason.into()));
        }

        let events = response.events.into_iter().map(|event| Event {
            is_deletion: event.r#type() == EventType::Delete,
            kv: event.kv.unwrap_or_default(),
        });
        let mut events: Vec<_> = events.collect();
        let reached_revision = match events.last() {
            Some(last) => last.kv.mod_revision,
            // The response that confirms the watch has the group's current revision, but the events
            // up to that revision are still to come. It must not advance the position.
            None if response.created || !self.is_created => 0,
            // This is a progress notification: there are no further events up to its revision.
            None => response.header.unwrap_or_default().revision,
        };
        self.revision = self.revision.max(reached_revision);
        self.is_created |= response.created;

        let (start, end) = &self.range;
        events.retain(|event| (start..end).contains(&&event.kv.key));
        Ok(events)
    }

    async fn open(&mut self) -> Result<WatchStream, Fault> {
        self.is_created = false;
        let start_revision = self.revision + 1;
        let request = |(key, range_end): Range| WatchCreateRequest {
            key,
            range_end,
            start_revision,
            progress_notify: true,
            ..WatchCreateRequest::default()
        };

        if self.pace == Pace::ProgressRequests {
            let opening = self.group.watch_with_progress(request(self.range.clone()));
            if let Some(responses) = opening.await? {
                return Ok(responses);
            }
            self.pace = Pace::WholeGroup;
        }

        let range = match self.pace {
            Pace::WholeGroup => whole_range(),
            Pace::Periodic | Pace::ProgressRequests => self.range.clone(),
        };
        self.group.watch(request(range)).await
    }
}

/// Returns whether `error` means that the group cannot supply the requested history, because it
/// does not have those revisions (`OutOfRange`) or does not support watches (`Unimplemented`).
pub(super) fn is_missing(error: &Error) -> bool {
    let is_missing = |code| matches!(code, Code::OutOfRange | Code::Unimplemented);
    matches!(error, Error::Keyspace { error, .. } if is_missing(error.code()))
}
