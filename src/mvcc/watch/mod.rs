//! Watches. Every watcher receives each matching event exactly once, in revision order.
//!
//! - `hub` accepts commits and client requests through a single queue.
//! - `dispatch` drains that queue and tracks every watcher's position.
//! - `previous` completes the previous versions in the events, if a watcher wants them.
//! - `selector` and `interval` find the watchers of a key.
//! - `outbox` is a stream's bounded response queue, and `reader_speed` rates its client.
//! - `catchup` and `history` serve unsynced watchers.
//! - `stream` reads a client's requests and sends it the messages defined in `response`.
//!
//! A watcher is *live* (synced, in etcd's terms) or *unsynced*. Live watchers receive each commit
//! as it is published. When a stream's outbox fills up, its watchers become unsynced and only their
//! cursors are kept. Once the client reads again, they receive the missed events page by page, from
//! memory or the store, and become live as soon as they have caught up. A slow watcher never blocks
//! writers or other streams.

mod catchup;
mod dispatch;
mod history;
mod hub;
mod interval;
mod outbox;
mod previous;
mod reader_speed;
mod response;
mod selector;
mod stream;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub use hub::{Hub, WatcherCounts};
pub(crate) use previous::{MissingValues, Previous};
pub use response::WatchOutput;
pub(crate) use response::{WatchPiece, join};
pub(crate) use stream::serve;

use crate::mvcc::keyspace::Layout;
use crate::mvcc::stats::Stats;
use crate::pb::etcdserverpb::ResponseHeader;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Leadership, Store};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A jump over this many compacted revisions counts as a revision bump, which cancels all watchers.
pub(crate) const JUMP_MIN: i64 = 100_000;

/// The events of one revision.
#[derive(Debug, Clone, PartialEq)]
pub struct Commit {
    /// The revision that was committed.
    pub revision: i64,
    /// The events in operation order. `prev_kv` is set whenever the key existed before. The `kv` of
    /// a deletion has only a key and a mod revision.
    pub events: Vec<Event>,
}

impl Commit {
    /// Returns the approximate memory use.
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.events.iter().map(event_bytes).sum::<usize>()
    }
}

/// Returns the approximate memory use of an event.
pub(super) fn event_bytes(event: &Event) -> usize {
    let size = |kv: &Option<KeyValue>| kv.as_ref().map_or(0, |kv| kv.key.len() + kv.value.len());
    size_of::<Event>() + size(&event.kv) + size(&event.prev_kv)
}

/// The parts of an instance that a watch stream needs.
#[derive(Clone)]
pub struct WatchContext {
    /// The hub to which commits are published.
    pub hub: Arc<Hub>,
    /// The store that holds the history.
    pub store: Store,
    /// The instance's key layout in the store.
    pub layout: Layout,
    /// The cluster ID for response headers.
    pub cluster_id: u64,
    /// The member ID for response headers.
    pub member_id: u64,
    /// Provides the Raft term for response headers.
    pub leadership: tokio::sync::watch::Receiver<Leadership>,
    /// Counts the events sent.
    pub stats: Arc<Stats>,
    /// The remaining memory budget for streams and watchers, in bytes. A stream or watcher that
    /// does not fit is rejected.
    pub room: Arc<Semaphore>,
    /// The interval between progress notifications to idle watchers that requested them. Up to 10%
    /// jitter is added, so that streams opened together are not notified together.
    pub progress_interval: Duration,
    /// The fragment size limit for watchers that accept fragments.
    pub max_response_bytes: usize,
}

impl WatchContext {
    /// Reserves `bytes` of the memory budget, if available, until the permit is dropped.
    fn reserve(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        let bytes = u32::try_from(bytes).ok()?;
        self.room.clone().try_acquire_many_owned(bytes).ok()
    }

    fn header(&self, revision: i64) -> ResponseHeader {
        ResponseHeader {
            cluster_id: self.cluster_id,
            member_id: self.member_id,
            revision,
            raft_term: self.leadership.borrow().term,
        }
    }
}
