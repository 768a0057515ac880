//! Gives the state of an earlier release the present layout, while the member runs.
//!
//! The member stages a snapshot of its own state, as if it came from the leader. The driver then
//! applies the entries that have arrived meanwhile, and installs it. It sends no heartbeats during
//! that step, so a leader hands over first. A crash leaves either the old state or the new one.

use super::driver::DriverRequest;
use super::snapshot::page_after;
use super::wal::decode_point;
use crate::store::local::{POINT_KEY, on_disk};
use crate::store::raft::directory::data_dir::unreadable;
use crate::store::raft::{Incoming, Raft};
use crate::store::{StoreError, closed};
use std::sync::atomic::Ordering;
use tokio::runtime::Handle;
use tokio::sync::oneshot;

/// A complete copy of the state, for the driver's thread.
pub(in crate::store::raft) struct Converted {
    pub(super) state: Incoming,
    /// Returns the copy with the reason, if it was not installed.
    pub(super) reply: oneshot::Sender<Option<(Incoming, String)>>,
}

impl Raft {
    /// Converts the state if it has an old layout. This goes on if the caller is cancelled.
    pub(in crate::store) async fn convert(&self) -> Result<(), StoreError> {
        if !self.has_old_layout() {
            return Ok(());
        }
        // This lock keeps out other conversions and the leader's snapshots.
        let mut slot = self.driver.staged.clone().lock_owned().await;
        if !self.has_old_layout() {
            return Ok(());
        }

        let raft = self.clone();
        let runtime = Handle::current();
        on_disk(move || {
            // A partly received snapshot has the same place on disk.
            *slot = None;
            let is_converting = &raft.local.shared().is_converting;
            is_converting.store(true, Ordering::SeqCst);
            let converted = raft.copy_state().and_then(|copy| {
                runtime.block_on(raft.step_down());
                raft.install_copy(copy)
            });
            is_converting.store(false, Ordering::SeqCst);
            converted
        })
        .await
    }

    pub(in crate::store) fn has_old_layout(&self) -> bool {
        let engine = self.local.shared().engine();
        engine.is_ok_and(|engine| engine.has_old_layout())
    }

    /// Stages a durable copy of the state.
    fn copy_state(&self) -> Result<Incoming, StoreError> {
        self.local.shared().engine()?.check_space_for_copy()?;
        let view = self.local.view()?;
        let point = view.get(POINT_KEY)?.as_deref().and_then(decode_point);
        let point = point.ok_or_else(|| unreadable("the applied index record is corrupt"))?;

        let mut copy = Incoming::new(point, self.local.shared().engine()?.stage()?);
        let mut fill = || -> Result<(), StoreError> {
            loop {
                let page = page_after(&view, copy.last_key())?;
                if page.is_empty() {
                    return copy.sync();
                }
                if !copy.add(page)? {
                    return Err(unreadable("the keys of the state are out of order"));
                }
            }
        };

        match fill() {
            Ok(()) => Ok(copy),
            Err(error) => {
                copy.into_staged().discard();
                Err(error)
            }
        }
    }

    fn install_copy(&self, state: Incoming) -> Result<(), StoreError> {
        let (reply, response) = oneshot::channel();
        let request = DriverRequest::Convert(Box::new(Converted { state, reply }));
        // A driver that has stopped drops the request, and with it the reply.
        let _ = self.driver.requests.blocking_send(request);

        match response.blocking_recv() {
            Ok(None) => Ok(()),
            Ok(Some((copy, reason))) => {
                copy.into_staged().discard();
                Err(StoreError::Unavailable(reason.into()))
            }
            Err(_) => Err(StoreError::Fatal(closed())),
        }
    }
}
