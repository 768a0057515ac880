//! Receives a Raft snapshot next to the state, and delivers it to the driver once it is complete.

use super::snapshot::Arrived;
use crate::store::StoreError;
use crate::store::call::call;
use crate::store::raft::{Incoming, Point, Raft};
use raft::eraftpb::Message;
use tokio::sync::{OwnedMutexGuard, oneshot};

/// Exclusive access to an incoming snapshot. When this is dropped, the received data is kept so
/// that the transfer can resume.
pub struct Stage {
    slot: OwnedMutexGuard<Option<Incoming>>,
    state: Option<Incoming>,
}

impl Stage {
    /// Wraps the snapshot `state`, which was taken out of the locked `slot`.
    pub(in crate::store::raft) fn new(
        slot: OwnedMutexGuard<Option<Incoming>>,
        state: Incoming,
    ) -> Self {
        let state = Some(state);
        Self { slot, state }
    }

    /// Returns the incoming snapshot, so that data can be added.
    pub fn state(&mut self) -> Option<&mut Incoming> {
        self.state.as_mut()
    }

    /// Deletes the received data after a failure. The next transfer starts from the beginning.
    pub fn discard(mut self) {
        if let Some(state) = self.state.take() {
            state.into_staged().discard();
        }
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        *self.slot = self.state.take();
    }
}

impl Raft {
    /// Returns whether this member has already applied everything in the message's snapshot, and
    /// does not need the snapshot for a repair.
    pub fn has_state(&self, message: &Message) -> bool {
        let is_repairing = self.can_repair() && self.corruption().is_some();
        !is_repairing && Point::of(message.get_snapshot()).index <= self.progress().applied
    }

    /// Starts or resumes receiving the message's snapshot. Returns `None` if another snapshot is
    /// being received or the sender is no longer the leader.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped or the staging area cannot be created.
    pub fn stage(&self, message: &Message) -> Result<Option<Stage>, StoreError> {
        // The message comes from a former leader, so the node would ignore it. Receiving its
        // snapshot would only discard the data that the current leader may have sent so far.
        if message.term < self.driver.leadership.borrow().term {
            return Ok(None);
        }
        let Ok(mut slot) = self.driver.staged.clone().try_lock_owned() else {
            return Ok(None);
        };

        let point = Point::of(message.get_snapshot());
        let state = match slot.take() {
            Some(state) if state.is_at(&point) => state,
            other => {
                // Drop the old snapshot first, because both use the same location on disk.
                drop(other);
                let staged = self.local.shared().engine()?.stage()?;
                Incoming::new(point, staged)
            }
        };
        Ok(Some(Stage::new(slot, state)))
    }

    /// Delivers a snapshot message with its data, which must be complete and durable.
    ///
    /// # Errors
    ///
    /// Fails if the member stops before it has processed the snapshot.
    pub async fn install(&self, message: Message, mut stage: Stage) -> Result<(), StoreError> {
        let not_installed = || StoreError::Unavailable("the snapshot was not installed".into());
        let (taken, response) = oneshot::channel();
        let arrived = Arrived {
            message,
            state: stage.state.take().ok_or_else(not_installed)?,
            taken,
        };

        let returned = call(&self.driver.snapshots, arrived, response).await;
        stage.state = returned.ok_or_else(not_installed)?;

        // A stale snapshot would only waste disk space. Anything left after an error is removed at
        // the next start.
        let _ = crate::runtime::task::spawn_blocking(move || stage.discard()).await;
        Ok(())
    }
}
