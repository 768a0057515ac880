//! The driver's part in the repair of a corrupt state: it asks for a snapshot, and installs it.
//! A state that was converted to the present layout is installed in the same way.

use super::Driver;
use super::apply::Stall;
use crate::store::StoreError;
use crate::store::apply::ChangeSet;
use crate::store::local::{POINT_KEY, Staged, TERM_KEY};
use crate::store::raft::directory::data_dir::load_history;
use crate::store::raft::directory::position;
use crate::store::raft::protocol::history::HISTORY_KEY;
use crate::store::raft::protocol::members::MEMBERS_KEY;
use crate::store::raft::protocol::repair::replay;
use crate::store::raft::running::conversion::Converted;
use crate::store::raft::running::failure::Failure;
use crate::store::raft::running::wal::encode_point;
use crate::store::raft::{Incoming, Point};
use bytes::Bytes;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// What the driver publishes about repairs.
#[derive(Default)]
pub(in crate::store::raft) struct RepairStatus {
    /// Whether the member would ask for a snapshot if it found corruption.
    pub(in crate::store::raft) is_possible: AtomicBool,
    pub(in crate::store::raft) completed: AtomicU64,
}

impl Driver {
    /// Starts, continues or gives up a repair. Fails if it gives up without a state.
    pub(super) fn watch_corruption(&mut self) -> Result<(), StoreError> {
        let Some(attempts) = &mut self.attempts else {
            return Ok(());
        };

        let is_corrupt = self.shared.corruption().is_some();
        let was_repairing = self.node.wants_state();
        if !is_corrupt {
            attempts.record_intact_time(self.tick);
        } else if was_repairing
            && self.node.status().leader.is_some()
            // The lock is held while a snapshot arrives.
            && self.snapshots.staged.try_lock().is_ok()
        {
            attempts.record_wait(self.tick);
        }

        let voters = &self.node.point().members.voters;
        let is_possible = attempts.are_left() && voters.iter().any(|id| *id != self.id);
        let published = &self.publisher.status.repairs.is_possible;
        published.store(is_possible, Ordering::Relaxed);
        self.node.want_state(is_corrupt && is_possible);

        if is_corrupt && is_possible && !was_repairing {
            tracing::warn!("asking the leader for a snapshot to repair the state");
        } else if is_corrupt && !is_possible && was_repairing {
            tracing::error!("giving up the repair of the state");
        }

        if is_possible || !self.shared.has_placeholder() {
            return Ok(());
        }
        let message = format!(
            "the data in {} is corrupt, and no other member has sent a snapshot to repair it: \
             check the logs of the other members and restart kvtool, or see \"Recover from corrupt \
             data\" in docs/guides/recovery.md",
            self.path.display()
        );
        Err(StoreError::Unreadable(message.into()))
    }

    /// Repairs the state with a snapshot that the node did not need. The log stays as it is.
    pub(super) fn repair(&mut self) -> Result<(), Failure> {
        if !self.node.wants_state() || self.snapshots.arrived.is_none() {
            return Ok(());
        }

        self.apply_committed(Stall::Wait)?;
        let Some(mut snapshot) = self.snapshots.arrived.take() else {
            return Ok(());
        };

        let applied = self.node.point().clone();
        let records: ChangeSet = [
            (POINT_KEY, encode_point(&applied).into()),
            (MEMBERS_KEY, self.members().encode()),
        ]
        .map(|(key, record)| (Bytes::from_static(key), Some(record)))
        .into();

        match self.bring_up_to_date(&mut snapshot, records)? {
            Ok(()) => self.replace_state(snapshot.into_staged(), &applied),
            Err(error) => {
                tracing::warn!(error, "cannot repair the state with the leader's snapshot");
                self.end_attempt();
                self.snapshots.arrived = Some(snapshot);
                Ok(())
            }
        }
    }

    /// Replaces the state with a copy of itself.
    pub(super) fn install_converted(&mut self, converted: Converted) -> Result<(), Failure> {
        let Converted { mut state, reply } = converted;
        self.apply_committed(Stall::Wait)?;

        let mut records = ChangeSet::new();
        for key in [POINT_KEY, MEMBERS_KEY, HISTORY_KEY, TERM_KEY] {
            let engine = self.shared.engine()?;
            let failed = |error| Failure::of_state(engine.store_error("converting", &error));
            records.insert(Bytes::from_static(key), engine.record(key).map_err(failed)?);
        }

        let unused = match self.bring_up_to_date(&mut state, records)? {
            Ok(()) => {
                let applied = self.node.point().clone();
                self.replace_state(state.into_staged(), &applied)?;
                tracing::info!("converted the data to the present layout");
                None
            }
            Err(reason) => Some((state, reason)),
        };
        let _ = reply.send(unused);
        Ok(())
    }

    /// Brings a snapshot up to the applied index by replaying this member's log, and then gives it
    /// the `records` that describe that position. The inner error says why the snapshot is unusable.
    fn bring_up_to_date(
        &self,
        snapshot: &mut Incoming,
        records: ChangeSet,
    ) -> Result<Result<(), String>, Failure> {
        let log = self.node.log();
        let (from, staged) = snapshot.parts();
        let replayed = replay(staged, from, self.node.point().index, log, Staged::write);
        log.check_reads()?;

        let replayed = replayed.map_err(|error| error.to_string());
        Ok(replayed.and_then(|()| staged.write(records).map_err(|error| error.to_string())))
    }

    /// Durably replaces the state with one at `point`, which repairs it if it was corrupt.
    pub(super) fn replace_state(&mut self, staged: Staged, point: &Point) -> Result<(), Failure> {
        let was_corrupt = self.shared.corruption().is_some();
        self.shared.replace(staged).map_err(Failure::of_state)?;

        let engine = self.shared.engine()?;
        let cluster_id = self.members().cluster_id;
        self.history = load_history(&engine, cluster_id, point)?;
        self.publish_generation();
        self.publisher.status.remote_changes.notify();
        self.publisher.status.remote.report(None);
        self.flushes.forget_sealed();

        if was_corrupt {
            self.end_attempt();
            self.node.want_state(false);
            self.publisher
                .status
                .repairs
                .completed
                .fetch_add(1, Ordering::Relaxed);
            tracing::warn!("repaired the state with a snapshot from the leader; check the disk");
        }
        Ok(())
    }

    fn end_attempt(&mut self) {
        if let Some(attempts) = &mut self.attempts {
            attempts.end();
        }
    }

    /// Saves the applied position, from which the member can start without its state.
    pub(super) fn save_position(&self) {
        let path = self.path.clone();
        let point = self.node.point().clone();
        let members = self.members().clone();
        self.writer.run(move |_| {
            position::save(&path, &point, &members);
            Ok(())
        });
    }
}
