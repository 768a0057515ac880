//! Reads every change to the sharded plane's keys in one group, in order.

use super::backend::{Fault, Keyspace, RETRY_TIMEOUT, WatchStream};
use super::group::Group;
use super::layout::whole_range;
use super::{Error, Result};
use crate::error;
use crate::error::retry::Backoff;
use crate::pb::etcdserverpb::WatchCreateRequest;
use crate::pb::mvccpb::{KeyValue, event::EventType};
use futures_util::StreamExt;
use tokio::time::Instant;
use tonic::Code;

/// A put or a deletion.
pub(super) struct Event {
    /// The key, its new value and, as the mod revision, the revision of the event.
    pub(super) kv: KeyValue,
    pub(super) is_deletion: bool,
}

/// A watch that reconnects. It covers data, fences and markers alike, because separate watches
/// would not be ordered relative to each other.
pub(super) struct History<K> {
    group: Group<K>,
    /// All events up to this revision have been returned.
    pub(super) revision: i64,
    responses: Option<WatchStream>,
}

impl<K: Keyspace> History<K> {
    /// Prepares to read the events after `revision`.
    pub(super) fn after(group: Group<K>, revision: i64) -> Self {
        Self {
            group,
            revision,
            responses: None,
        }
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
        let responses = match &mut self.responses {
            Some(responses) => responses,
            unopened => {
                let (key, range_end) = whole_range();
                let request = WatchCreateRequest {
                    key,
                    range_end,
                    start_revision: self.revision + 1,
                    progress_notify: true,
                    ..WatchCreateRequest::default()
                };
                unopened.insert(self.group.watch(request).await?)
            }
        };

        let response = responses.next().await;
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
        let events: Vec<_> = events.collect();
        let reached_revision = match events.last() {
            Some(last) => last.kv.mod_revision,
            // The response that confirms the watch has the group's current revision, but the events
            // up to that revision are still to come. It must not advance the position.
            None if response.created => 0,
            // This is a progress notification: there are no further events up to its revision.
            None => response.header.unwrap_or_default().revision,
        };
        self.revision = self.revision.max(reached_revision);
        Ok(events)
    }
}

/// Returns whether `error` means that the group cannot supply the requested history, because it
/// does not have those revisions (`OutOfRange`) or does not support watches (`Unimplemented`).
pub(super) fn is_missing(error: &Error) -> bool {
    let is_missing = |code| matches!(code, Code::OutOfRange | Code::Unimplemented);
    matches!(error, Error::Keyspace { error, .. } if is_missing(error.code()))
}
