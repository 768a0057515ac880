//! Changes the membership and the leadership, and handles what peers report about this member.

use super::driver::DriverRequest;
use super::failure::{already_started, bootstrapped_again};
use crate::store::raft::directory::marker::{self, ALREADY_STARTED};
use crate::store::raft::protocol::transfer::Reason;
use crate::store::raft::{Change, NotChanged, Raft, Refused};
use crate::store::{Leadership, StoreError};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// How long a member that is shutting down waits for its leadership transfer. While all members
/// are connected, it adds an election timeout for their syncs.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(1);
/// The delay before retrying a membership change that was blocked by another one.
const CHANGE_PAUSE: Duration = Duration::from_millis(100);

impl Raft {
    /// Changes the membership through the leader. Returns once the change is visible in
    /// [`members`](Self::members).
    ///
    /// # Errors
    ///
    /// Fails if the change is rejected, there is no leader, the outcome is unknown or the store has
    /// stopped.
    pub async fn change(&self, change: Change) -> Result<(), NotChanged> {
        let deadline = Instant::now() + self.quorum_timeout();
        let mut members = self.members();
        loop {
            members.mark_unchanged();
            let (reply, response) = oneshot::channel();
            let received = self
                .call_driver(DriverRequest::Change(change.clone(), reply), response)
                .await;

            match received.map_err(NotChanged::Fatal)? {
                Err(NotChanged::Refused(Refused::Busy) | NotChanged::NoLeader)
                    if Instant::now() < deadline =>
                {
                    // The usual cause is another change, so retry as soon as the membership
                    // changes.
                    let _ = tokio::time::timeout(CHANGE_PAUSE, members.changed()).await;
                }
                response => return response,
            }
        }
    }

    /// Stops the member because peers report that it was removed. A member that has applied its own
    /// removal is left running: it stops by itself after a grace period in which it still votes.
    pub async fn expel(&self) {
        if !self.driver.members.borrow().was_removed(self.id) {
            self.stop(DriverRequest::StopRemoved).await;
        }
    }

    /// Handles a peer's report that this member has started before.
    ///
    /// A member with no record of that has lost its disk, including its acknowledged entries and
    /// its vote, so it is stopped. That is the case if it has bootstrapped a cluster of its own
    /// that never had another member, or if it has applied nothing since it created its log.
    ///
    /// # Errors
    ///
    /// Returns the reason if the member was stopped or cannot decide yet.
    pub(crate) async fn handle_started_before(&self) -> Result<(), String> {
        // Read the progress before the membership: a member added in between can only connect
        // later.
        let progress = self.progress();
        let is_new = |log_start: u64| progress.applied <= log_start;
        let reason = if self.has_never_had_peers() {
            if progress.alone_since.is_none() {
                return Err(
                    "the Raft log may contain member additions that are not applied yet".to_owned(),
                );
            }
            bootstrapped_again(self.id)
        } else if self.empty_log_start.is_some_and(is_new) {
            already_started(self.id)
        } else {
            return Ok(());
        };

        marker::write(&self.path, ALREADY_STARTED, &reason);
        self.stop(DriverRequest::Stop(reason.clone())).await;
        Err(reason.to_string())
    }

    /// Returns whether this member bootstrapped alone and never added a member, so that no peer can
    /// know it. After force-new-cluster a member may have missed additions, but it has removed
    /// members.
    fn has_never_had_peers(&self) -> bool {
        let members = self.driver.members.borrow();
        members.members.keys().eq([&self.id]) && members.removed.is_empty()
    }

    async fn stop(&self, request: DriverRequest) {
        // A send fails only if the member has already stopped.
        let _ = self.driver.requests.send(request).await;
    }

    /// Transfers leadership to `to`, if this member is the leader. Returns `false` if `to` does not
    /// become the leader in time.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped.
    pub async fn transfer(&self, to: u64) -> Result<bool, StoreError> {
        self.transfer_for(to, Reason::Requested).await
    }

    async fn transfer_for(&self, to: u64, reason: Reason) -> Result<bool, StoreError> {
        let mut leadership = self.leadership();
        let (reply, response) = oneshot::channel();
        self.call_driver(DriverRequest::Transfer(to, reason, reply), response)
            .await?;

        let is_leading = |leadership: &Leadership| {
            if to == self.id {
                leadership.is_leader
            } else {
                leadership.leader == Some(to)
            }
        };
        // The wait outlasts the driver's attempt. Otherwise the leadership could still move after
        // this function has reported that the transfer failed.
        let limit = self.quorum_timeout().max(5 * self.election_timeout);
        let outcome = tokio::time::timeout(limit, leadership.wait_for(is_leading)).await;
        Ok(matches!(outcome, Ok(Ok(_))))
    }

    /// Like [`transfer`](Self::transfer), but chooses a healthy member if `preferred` is not one.
    pub(crate) async fn transfer_to_healthy(&self, preferred: u64) -> Result<bool, StoreError> {
        let (reply, response) = oneshot::channel();
        let request = DriverRequest::Successor(preferred, reply);
        let successor = self.call_driver(request, response).await?;
        self.transfer_for(successor, Reason::Leaving).await
    }

    /// Records the last round trip to a member, or that it is unknown.
    pub(crate) fn note_round_trip(&self, id: u64, time: Option<Duration>) {
        self.driver.status.round_trips.lock().insert(id, time);
    }

    /// Sets the value of `--leader-priority`, or `None` while the server serves no clients.
    pub(crate) fn set_leader_priority(&self, priority: Option<i64>) {
        *self.driver.status.leader_priority.lock() = priority;
    }

    /// Transfers leadership to the best candidate, if this member is the leader. Call this before
    /// a shutdown or a long pause, so that the cluster does not wait for an election timeout.
    pub async fn step_down(&self) {
        let (reply, response) = oneshot::channel();
        let transfer = async {
            if let Ok(Some(_)) = self
                .call_driver(DriverRequest::StepDown(reply), response)
                .await
            {
                let _ = self
                    .leadership()
                    .wait_for(|leadership| {
                        leadership.leader.is_some_and(|leader| leader != self.id)
                    })
                    .await;
            }
        };

        let overdue = async {
            tokio::time::sleep(STEP_DOWN_TIMEOUT).await;
            let deadline = Instant::now() + self.election_timeout;
            // The extra wait ends as soon as any member is disconnected. That member may be the
            // successor, and writes are blocked for as long as the transfer is pending.
            while Instant::now() < deadline && self.is_connected_to_all() {
                tokio::time::sleep(STEP_DOWN_TIMEOUT / 10).await;
            }
        };

        // If the transfer fails, the other members fall back to an election.
        tokio::select! {
            () = transfer => {}
            () = overdue => {}
        }
    }

    /// Returns whether this member has a connection to every other one.
    fn is_connected_to_all(&self) -> bool {
        let Some(transport) = self.transport.upgrade() else {
            return false;
        };

        // The transport takes locks of its own, so the IDs are copied instead of borrowed.
        let ids = Vec::from_iter(self.driver.members.borrow().members.keys().copied());
        let mut others = ids.into_iter().filter(|id| *id != self.id);
        others.all(|id| !transport.connected_for(id).is_zero())
    }
}
