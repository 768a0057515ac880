//! Responds to progress requests, and sends extra notifications to clients that are likely to wait.
//!
//! For a consistent read, Kubernetes' API server gets the current revision, and waits until its
//! watch has reached that. It requests progress at once, but at most every 100 ms, so the reads in
//! between would wait for its timer. A request therefore starts a period in which the stream's
//! watchers with `progress_notify` learn of each new revision without asking. By the end of that
//! period, the API server can ask again. It does not matter which member serves the reads.

use super::{Dispatcher, NO_WATCHER, Phase, StreamId, Watcher};
use crate::pb::etcdserverpb::WatchResponse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// How long a stream gets extra notifications after a request. This outlasts the API server's timer.
const PERIOD: Duration = Duration::from_millis(120);
/// A stream with more watchers than this gets no extra notifications. That does not affect the API
/// server, which has only one watcher on each stream.
const WATCHERS_MAX: usize = 16;

/// The progress requests of one stream.
#[derive(Default)]
pub(super) struct Requests {
    /// Whether the last request waits for a watcher that is catching up.
    is_pending: bool,
}

/// The streams that may be owed a notification.
#[derive(Default)]
pub(super) struct Progress {
    /// The streams with a pending request whose watchers have changed.
    to_check: BTreeSet<StreamId>,
    periods: BTreeMap<StreamId, Period>,
    /// When extra notifications may be sent again.
    next_round: Option<Instant>,
}

/// The time in which a stream gets extra notifications.
struct Period {
    until: Instant,
    /// The last revision that the stream was notified of.
    revision: i64,
}

impl Progress {
    pub(super) fn forget(&mut self, stream: StreamId) {
        self.periods.remove(&stream);
    }

    /// Records that a watcher of `stream` has caught up or was canceled.
    pub(super) fn watchers_changed(&mut self, stream: StreamId, requests: &Requests) {
        if requests.is_pending {
            self.to_check.insert(stream);
        }
    }
}

impl Dispatcher {
    /// Handles a client's progress request.
    pub(super) fn request_progress(&mut self, stream: StreamId) {
        if !self.streams.contains_key(&stream) {
            return;
        }

        let until = Instant::now() + PERIOD;
        let revision = self.state.revision;
        if !self.resources.extra_progress_interval.is_zero() {
            self.progress
                .periods
                .insert(stream, Period { until, revision });
        }

        self.progress.to_check.remove(&stream);
        self.respond_to_progress(stream);
    }

    /// Responds to a progress request, or leaves it pending while a watcher is catching up. As in
    /// etcd, there is no response if a watcher is compacted or waits for a future revision.
    fn respond_to_progress(&mut self, stream: StreamId) {
        let Some(entry) = self.streams.get_mut(&stream) else {
            return;
        };
        let revision = self.state.revision;
        let watchers = &entry.watchers;
        let is_behind = |watcher: &Watcher| matches!(watcher.phase, Phase::Behind(_));
        entry.requests.is_pending = watchers.values().any(is_behind);

        if !watchers.is_empty() && watchers.values().all(|watcher| watcher.is_at(revision)) {
            let response = WatchResponse {
                watch_id: NO_WATCHER,
                ..WatchResponse::default()
            };
            entry.outbox.push_control(revision, response);
        }
    }

    /// Sends the responses and extra notifications that are due. Returns when the next ones are due,
    /// if that does not depend on another message.
    pub(super) fn send_progress(&mut self) -> Option<Instant> {
        for stream in std::mem::take(&mut self.progress.to_check) {
            self.respond_to_progress(stream);
        }

        let revision = self.state.revision;
        let progress = &mut self.progress;
        if progress
            .periods
            .values()
            .all(|period| period.revision == revision)
        {
            return None;
        }

        // Some stream has not been notified of `revision`. Notifications go out in rounds, at most
        // one per interval, so that a busy writer does not cause one for every revision.
        let now = Instant::now();
        if progress.next_round > Some(now) {
            return progress.next_round;
        }
        progress.next_round = Some(now + self.resources.extra_progress_interval);
        progress.periods.retain(|_, period| now <= period.until);

        // An event of the newest revision has already shown that revision to its watcher.
        let newest = self.recent.last(1).and_then(Iterator::last);
        let newest = newest.map_or(&[][..], |commit| &commit.events);
        let is_owed = |watcher: &Watcher| {
            let has_event = || newest.iter().any(|event| watcher.selector.matches(event));
            watcher.progress_notify && watcher.is_at(revision) && !has_event()
        };

        for (stream, period) in &mut progress.periods {
            if period.revision == revision {
                continue;
            }
            period.revision = revision;

            if let Some(entry) = self.streams.get(stream)
                && entry.watchers.len() <= WATCHERS_MAX
            {
                let owed = entry
                    .watchers
                    .iter()
                    .filter(|(_, watcher)| is_owed(watcher));
                let watch_ids = owed.map(|(id, _)| *id).collect();
                entry.outbox.push_progress(revision, watch_ids);
            }
        }
        None
    }
}
