//! Raft snapshots, for members that need entries already compacted from the log.
//!
//! The leader sends a view of its state in pages, in key order. An interrupted transfer resumes
//! after the last key, which is safe because members that applied the same entries have the same
//! state. The receiver first stores the snapshot durably next to its own state. Only then does the
//! node get the snapshot message, and the snapshot replaces the state unless it is stale.

use crate::store::local::{LocalView, Staged};
use crate::store::raft::Point;
use crate::store::{PageLimit, StoreError, closed};
use bytes::Bytes;
use raft::eraftpb::Message;
use tokio::sync::{mpsc, oneshot};

/// The size limit of one snapshot page.
const PAGE: PageLimit = PageLimit {
    items: 10_000,
    bytes: 1 << 20,
};

/// A snapshot that is being sent to a member.
pub struct Outgoing {
    message: Message,
    view: LocalView,
    request: SnapshotRequest,
}

/// A pending request to send a snapshot. Dropping it reports the result to the leader, which sends
/// another snapshot if this one was not delivered.
pub struct SnapshotRequest {
    member: u64,
    term: u64,
    reports: mpsc::UnboundedSender<Report>,
    has_arrived: bool,
}

/// Reports whether a snapshot was delivered to a member.
pub(in crate::store::raft) struct Report {
    pub(in crate::store::raft) member: u64,
    /// The term in which the snapshot was sent.
    pub(in crate::store::raft) term: u64,
    pub(in crate::store::raft) has_arrived: bool,
}

pub(super) fn page_after(view: &LocalView, key: &[u8]) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
    if let Some(corruption) = view.corruption() {
        return Err(StoreError::Unreadable(corruption.into()));
    }
    Ok(view.after(key, PAGE)?.items)
}

impl Outgoing {
    /// Creates a snapshot from a view whose applied position matches `message`.
    pub(in crate::store::raft) fn new(
        message: Message,
        view: LocalView,
        reports: mpsc::UnboundedSender<Report>,
    ) -> Self {
        let request = SnapshotRequest {
            member: message.to,
            term: message.term,
            reports,
            has_arrived: false,
        };
        Self {
            message,
            view,
            request,
        }
    }

    /// Returns the snapshot's Raft message.
    pub fn message(&self) -> &Message {
        &self.message
    }

    /// Returns the next page of key-value pairs after `key`. The page is empty at the end of the
    /// snapshot.
    ///
    /// # Errors
    ///
    /// Fails if the state cannot be read, or if this member has found corruption anywhere in it.
    pub(crate) async fn read_after(&self, key: Bytes) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
        let view = self.view.clone();
        let page = crate::runtime::task::spawn_blocking(move || page_after(&view, &key)).await;
        page.unwrap_or_else(|_| Err(StoreError::Fatal(closed())))
    }

    #[cfg(test)]
    pub fn after(&self, key: &[u8]) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
        page_after(&self.view, key)
    }

    /// Returns whether the local disk has space for further writes during the transfer. The view
    /// pins every table that has existed since it was opened.
    pub fn has_room(&self) -> bool {
        self.view.has_disk_space()
    }

    /// Reports that the peer received the snapshot and installed it, unless it was stale.
    pub fn arrived(mut self) {
        self.request.has_arrived = true;
    }

    /// Releases the view and the tables that it pins. The leader sends another snapshot after the
    /// returned request is dropped.
    pub fn put_off(self) -> SnapshotRequest {
        self.request
    }
}

impl Drop for SnapshotRequest {
    fn drop(&mut self) {
        // A send fails only if the store has stopped.
        let _ = self.reports.send(Report {
            member: self.member,
            term: self.term,
            has_arrived: self.has_arrived,
        });
    }
}

/// A snapshot that this member is receiving.
pub struct Incoming {
    point: Point,
    staged: Staged,
}

impl Incoming {
    pub(in crate::store::raft) fn new(point: Point, staged: Staged) -> Self {
        Self { point, staged }
    }

    /// Returns whether this is the snapshot at `point`.
    pub(in crate::store::raft) fn is_at(&self, point: &Point) -> bool {
        (self.point.index, self.point.term) == (point.index, point.term)
    }

    /// Returns whether the snapshot is ahead of the applied position.
    pub(in crate::store::raft) fn is_newer_than(&self, applied: &Point) -> bool {
        applied.index < self.point.index
    }

    /// Returns the last key received, or an empty key if there is none.
    pub fn last_key(&self) -> &Bytes {
        self.staged.last_key()
    }

    /// Appends key-value pairs. Returns `false` if they do not follow the last key in order.
    ///
    /// # Errors
    ///
    /// Fails if the write fails, with [`StoreError::Unavailable`] if the disk has no space.
    pub fn add(&mut self, items: Vec<(Bytes, Bytes)>) -> Result<bool, StoreError> {
        self.staged.add(items)
    }

    /// Makes the received data durable.
    ///
    /// # Errors
    ///
    /// Fails if the data cannot be synced.
    pub fn sync(&mut self) -> Result<(), StoreError> {
        self.staged.sync()
    }

    /// Returns the position of the snapshot, and its data.
    pub(in crate::store::raft) fn parts(&mut self) -> (&Point, &mut Staged) {
        (&self.point, &mut self.staged)
    }

    pub(in crate::store::raft) fn into_staged(self) -> Staged {
        self.staged
    }
}

/// A complete, durable snapshot and its message, for the driver thread.
pub(in crate::store::raft) struct Arrived {
    pub(in crate::store::raft) message: Message,
    pub(in crate::store::raft) state: Incoming,
    /// Returns the snapshot to the sender if it was stale.
    pub(in crate::store::raft) taken: oneshot::Sender<Option<Incoming>>,
}
