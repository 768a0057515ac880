//! Sends Raft snapshots to peers, and installs those that this member has received.

use super::Driver;
use super::apply::decode_members;
use crate::store::local::LocalView;
use crate::store::raft::protocol::members::MEMBERS_KEY;
use crate::store::raft::running::failure::Failure;
use crate::store::raft::running::snapshot::Report;
use crate::store::raft::{History, Incoming, Outgoing, Point, Stage};
use crate::store::{ApplyError, StoreError};
use raft::eraftpb::Message;
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc};

/// The snapshots that are on their way to or from this member.
pub(super) struct Snapshots {
    /// Cloned into each outgoing snapshot to report whether it was delivered.
    reporting: mpsc::UnboundedSender<Report>,
    /// A partly received snapshot.
    pub(super) staged: Arc<Mutex<Option<Incoming>>>,
    /// The snapshot that belongs to the message being processed.
    pub(super) arrived: Option<Incoming>,
}

impl Snapshots {
    /// Also returns the queue of reports about outgoing snapshots.
    pub(super) fn new() -> (Self, mpsc::UnboundedReceiver<Report>) {
        let (reporting, reports) = mpsc::unbounded_channel();
        let snapshots = Self {
            reporting,
            staged: Arc::new(Mutex::new(None)),
            arrived: None,
        };
        (snapshots, reports)
    }
}

impl Driver {
    /// Sends a view of the state with a snapshot message.
    pub(super) fn send_snapshot(&self, mut message: Message) -> Result<(), Failure> {
        let view = LocalView::of(&self.shared).map_err(Failure::of_state)?;
        // Use the position of this view. The state may have advanced since the message was created.
        message.set_snapshot(self.node.point().snapshot());
        let history = self.history.as_ref().map(History::record);
        message.mut_snapshot().data = history.unwrap_or_default();

        let reporting = self.snapshots.reporting.clone();
        self.transport
            .send_state(Outgoing::new(message, view, reporting));
        Ok(())
    }

    /// Durably replaces the state with the received snapshot.
    pub(super) fn install_snapshot(&mut self, point: &Point) -> Result<(), Failure> {
        let Some(state) = self.snapshots.arrived.take_if(|state| state.is_at(point)) else {
            let message = "cannot install a snapshot that was not received";
            return Err(StoreError::Fatal(message.into()).into());
        };

        self.replace_state(state.into_staged(), point)?;
        self.flushes.restart_at(point);

        // The snapshot includes these entries, but not their individual results.
        for token in self.unapplied.take_all().filter_map(|entry| entry.token) {
            self.waiters.respond(token, Err(ApplyError::Unknown));
        }

        let engine = self.shared.engine()?;
        let record = engine.record(MEMBERS_KEY);
        let record = record
            .map_err(|error| engine.store_error("reading the membership", &error))
            .map_err(Failure::of_state)?;
        self.publish_members(decode_members(record.unwrap_or_default())?);
        tracing::info!(index = point.index, "installed a snapshot from the leader");
        Ok(())
    }

    /// Discards a partly received snapshot once the state has caught up without it. This happens
    /// when a new leader has the missing entries, so the rest of the snapshot is never sent.
    pub(super) fn discard_stale_snapshot(&self) {
        let applied = self.node.point();
        if !self.node.wants_state()
            && let Ok(mut slot) = self.snapshots.staged.clone().try_lock_owned()
            && let Some(state) = slot.take_if(|state| !state.is_newer_than(applied))
        {
            let stage = Stage::new(slot, state);
            // Discarding blocks on the disk. The lock prevents another snapshot from starting until
            // it is done.
            crate::runtime::task::spawn_blocking(move || stage.discard());
        }
    }
}
