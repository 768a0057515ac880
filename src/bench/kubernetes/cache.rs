//! The revision of an API server's watch cache, for which consistent reads wait.

use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{WatchProgressRequest, WatchRequest, WatchResponse};
use std::cell::Cell;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout_at};

/// kube-apiserver leaves at least this time between two progress requests for one resource.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// The watch cache of one resource. It keeps no objects.
pub(crate) struct WatchCache {
    revision: watch::Sender<i64>,
    stream: mpsc::UnboundedSender<WatchRequest>,
    /// The earliest time for the next progress request.
    next_request: Cell<Instant>,
}

impl WatchCache {
    /// Creates a cache that requests progress on `stream`.
    pub(crate) fn new(stream: mpsc::UnboundedSender<WatchRequest>) -> Self {
        Self {
            revision: watch::Sender::new(0),
            stream,
            next_request: Cell::new(Instant::now()),
        }
    }

    /// Advances to the last event of `response`, or to the revision of a progress notification.
    pub(crate) fn advance(&self, response: &WatchResponse) {
        let revision = match response.events.last() {
            Some(event) => event.kv.as_ref().map(|kv| kv.mod_revision),
            None => response.header.as_ref().map(|header| header.revision),
        };
        if let Some(revision) = revision {
            self.revision.send_replace(revision);
        }
    }

    /// Waits until the watch has reached `revision`, and adds its progress requests to `requests`.
    pub(crate) async fn wait_for(&self, revision: i64, requests: &Cell<u64>) {
        let mut reached = self.revision.subscribe();
        while *reached.borrow_and_update() < revision {
            let now = Instant::now();
            if now >= self.next_request.get() {
                self.next_request.set(now + PROGRESS_INTERVAL);
                requests.set(requests.get() + 1);
                let request_union = Some(RequestUnion::ProgressRequest(WatchProgressRequest {}));
                // The task that reads the stream reports its failure.
                let _ = self.stream.send(WatchRequest { request_union });
            }
            let _ = timeout_at(self.next_request.get(), reached.changed()).await;
        }
    }
}
