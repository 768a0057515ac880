//! A store that is replicated across several servers with Raft.
//!
//! - `protocol`: the rules of a member, without I/O.
//! - `running`: the log on disk, the driver's thread and the interface to the network.
//! - `directory`: the data directory of a member that does not run.
//! - `standalone`: a store without a cluster, which a sole member writes.
//! - `sim`: deterministic, single-threaded simulations of a cluster.
//!
//! ADR 13 explains why the order of writes, sends and applies is safe.

pub(crate) mod directory;
mod protocol;
pub(crate) mod running;
#[cfg(test)]
mod sim;
mod standalone;
#[cfg(test)]
pub(crate) mod tests;

pub use self::protocol::entry::{Malformed, decode, encode};
pub use self::protocol::log::{Log, Point};
pub use self::protocol::members::{Member, Members, cluster_id, member_id};
pub use self::protocol::proposals::NotProposed;
pub use self::protocol::queue::{MessageReceiver, MessageSender, message_queue};
pub use ::raft::eraftpb;
pub(crate) use directory::bootstrap::{bootstrap_in_term, record_generation};
pub use directory::force_new_cluster::ForcedCluster;
pub(crate) use directory::marker::HAS_FORKED;
pub(crate) use directory::stopped::{Facts, Stopped};
pub(crate) use protocol::conf_change::quorum;
pub use protocol::conf_change::{Change, NotChanged, Policy, Refused};
pub(crate) use protocol::history::{Abandoned, Generation, History, Relation};
pub(crate) use protocol::node::LeaderDown;
pub use protocol::node::{Node, Role};
pub use protocol::ready::{Committed, Payload, Write};
pub use protocol::validate::Refusal;
#[cfg(test)]
pub use protocol::{
    log::{Fit, LogError},
    node::NodeStatus,
};
pub use running::failure::already_started;
pub(crate) use running::management::{Management, Summary};
pub(crate) use running::open::Contents;
pub use running::open::Options;
pub(crate) use running::remote::{AtIndex, RemoteStore};
pub use running::snapshot::{Incoming, Outgoing};
pub use running::stage::Stage;
pub use running::transport::{NullTransport, RaftTransport};
pub use standalone::{Purpose, Standalone};

use super::call::call;
use super::local::{Local, LocalView};
use super::{
    ApplyError, Batch, Consistency, Leadership, Limits, Progress, Replica, StoreError, Usage,
    closed,
};
use crate::advice::Explanation;
use crate::runtime::timers;
use crate::stats::{Distribution, Histogram};
use ::raft::eraftpb::Message;
use futures_util::future::BoxFuture;
use running::driver::{DriverHandle, DriverRequest};
use running::failure::Failure;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{oneshot, watch};

/// Identifies a pending request. The caller chooses the value, and the node returns it with the
/// result.
pub type Token = u64;

/// The ID of the Raft group in the WAL. A process has only one group for now.
const GROUP: u64 = 1;
/// The log's subdirectory in the data directory.
const LOG: &str = "log";
/// A marker file that exists until the data directory is fully initialized, in case the first start
/// is interrupted.
const BEGINNING: &str = "BEGINNING";
/// The initial index and term of a new cluster.
const FIRST: u64 = 1;
/// How long a read waits for the entries that it needs.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a measurement of the disk usage is waited for.
const USAGE_TIMEOUT: Duration = Duration::from_secs(1);

/// A handle to a cluster member. Clones are cheap and refer to the same member.
#[derive(Clone)]
pub struct Raft {
    id: u64,
    /// The data directory.
    path: Arc<Path>,
    local: Local,
    /// Weak, so that a handle does not keep connections open after the member has stopped.
    transport: Weak<dyn RaftTransport>,
    driver: DriverHandle,
    /// The initial index of the log, if the log had no entries when it was opened.
    empty_log_start: Option<u64>,
    write_times: Arc<Histogram>,
    /// The data that [`any_view`](Self::any_view) shows.
    replica: Replica,
    election_timeout: Duration,
}

/// Returns how long a read or a proposal waits for a leader and a quorum. This covers an election,
/// and ends before the request times out.
fn quorum_timeout(election_timeout: Duration) -> Duration {
    READ_TIMEOUT.max(Duration::from_secs(3) + 2 * election_timeout)
}

impl Raft {
    /// Returns the member ID.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Returns the cluster ID.
    pub fn cluster_id(&self) -> u64 {
        self.driver.members.borrow().cluster_id
    }

    /// Returns a receiver for the current membership and its changes.
    pub fn members(&self) -> watch::Receiver<Members> {
        self.driver.members.clone()
    }

    /// Queues a message from a peer. The message is dropped if the queue's count or byte limit is
    /// reached.
    pub fn receive(&self, message: Message) {
        let is_declined = message.get_msg_type() == eraftpb::MessageType::MsgTimeoutNow
            && self
                .driver
                .status
                .declines_transfers
                .load(Ordering::Relaxed);
        if !is_declined {
            self.driver.messages.send(message);
        }
    }

    /// Ignores transfers of the leadership from now on. If this member began an election and then
    /// exited, the others would wait for a whole election timeout.
    pub(crate) fn decline_transfers(&self) {
        self.driver
            .status
            .declines_transfers
            .store(true, Ordering::Relaxed);
    }

    /// Reports that the leader's process has ended. The report is dropped if the driver is busy.
    pub(crate) fn report_leader_down(&self, report: LeaderDown) {
        let _ = self
            .driver
            .requests
            .try_send(DriverRequest::LeaderDown(report));
    }

    /// Returns whether too few voters have free disk space to form a quorum.
    pub fn is_full(&self) -> bool {
        self.driver.status.is_full.load(Ordering::Relaxed)
    }

    /// Returns whether this member's disk is nearly full.
    pub fn is_disk_full(&self) -> bool {
        self.local.shared().was_nearly_full()
    }

    /// Returns whether the disk has made no progress for so long that no one can count on this member.
    pub(crate) fn is_disk_hung(&self) -> bool {
        let driver_step = self.remote().busy_since.lock().map(|since| since.elapsed());
        let write = self.driver.status.writer.busy_for();
        let read = self.local.shared().longest_read();
        driver_step.unwrap_or_default().max(write).max(read) >= timers::DISK_HUNG_AFTER.get()
    }

    /// Returns whether this member has had no working leader for longer than an election takes.
    pub(crate) fn is_cut_off(&self) -> bool {
        *self.driver.status.is_cut_off.borrow()
    }

    /// Subscribes to whether this member is [cut off](Self::is_cut_off).
    pub(crate) fn cut_off_changes(&self) -> watch::Receiver<bool> {
        self.driver.status.is_cut_off.subscribe()
    }

    pub(crate) fn election_timeout(&self) -> Duration {
        self.election_timeout
    }

    fn quorum_timeout(&self) -> Duration {
        quorum_timeout(self.election_timeout)
    }

    /// Returns whether the disk is much slower than those of a quorum, or hangs.
    pub(crate) fn is_disk_slow(&self) -> bool {
        self.driver.status.is_disk_slow.load(Ordering::Relaxed) || self.is_disk_hung()
    }

    /// Runs `during` while the log's disk completes no write.
    #[cfg(test)]
    pub(crate) async fn stall_log<T>(&self, during: impl Future<Output = T>) -> T {
        let _stall = self.driver.status.writer.stall.lock().await;
        during.await
    }

    /// Describes the corruption that this member has found in its state, if any.
    pub(super) fn corruption(&self) -> Option<String> {
        self.local.shared().corruption()
    }

    /// Returns how many reads have failed because the files of the state are corrupt. The count
    /// continues after a repair, so a caller can compare it before and after a failed operation.
    pub(crate) fn corrupt_reads(&self) -> u64 {
        self.local.shared().corrupt_reads()
    }

    /// Returns whether this member replaces its state if that is corrupt.
    pub(crate) fn can_repair(&self) -> bool {
        self.driver
            .status
            .repairs
            .is_possible
            .load(Ordering::Relaxed)
    }

    /// Returns the number of heartbeats that this member has sent late since it started.
    pub(crate) fn late_heartbeats(&self) -> u64 {
        self.driver.status.late_heartbeats.load(Ordering::Relaxed)
    }

    /// Returns how often this member has replaced a corrupt state since it started.
    pub(crate) fn repairs(&self) -> u64 {
        self.driver.status.repairs.completed.load(Ordering::Relaxed)
    }

    /// Returns a point-in-time view of the state with the given consistency.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped, or if a linearizable read does not reach a quorum in time.
    pub async fn view(&self, consistency: Consistency) -> Result<LocalView, StoreError> {
        // The only member of a cluster has applied every acknowledged write, so it can skip
        // ReadIndex.
        if consistency == Consistency::Linearizable && self.progress().alone_since.is_none() {
            let (reply, response) = oneshot::channel();
            match tokio::time::timeout(
                self.quorum_timeout(),
                self.call_driver(DriverRequest::Read(reply), response),
            )
            .await
            {
                Ok(confirmed) => confirmed?,
                Err(_) => {
                    let reason = "the linearizable read timed out waiting for a quorum";
                    return Err(StoreError::Unavailable(reason.into()));
                }
            }
        }

        self.wait_until_applied(self.remote().seen()).await?;
        self.own_view()
    }

    /// Proposes a batch through the leader and waits until it is applied.
    ///
    /// # Errors
    ///
    /// Fails if the batch is too large, its guard fails, there is no leader, the outcome is unknown
    /// or the store has stopped.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.limits().check(&batch)?;
        let (reply, response) = oneshot::channel();
        let response = self
            .call_driver(DriverRequest::Apply(batch, reply), response)
            .await;
        response.map_err(ApplyError::stopped)?
    }

    /// Returns whether the member has stopped because it was removed.
    pub fn was_removed(&self) -> bool {
        matches!(self.failure(), Some(Failure::Removed(_)))
    }

    /// Returns the error message if the member has stopped because its history has forked from the
    /// cluster's.
    pub(crate) fn fork(&self) -> Option<Explanation> {
        match self.failure()? {
            Failure::Forked(message) => Some(message.clone()),
            _ => None,
        }
    }

    /// Returns why the driver has failed, once the store has shut down.
    fn failure(&self) -> Option<&Failure> {
        let failure = self.driver.status.failure.get()?;
        let has_shut_down = self.local.shared().engine().is_err();
        has_shut_down.then_some(failure)
    }

    /// Sends a request to the driver thread and waits for the response. The error is the reason the
    /// thread exited.
    async fn call_driver<T>(
        &self,
        request: DriverRequest,
        response: oneshot::Receiver<T>,
    ) -> Result<T, StoreError> {
        if let Some(response) = call(&self.driver.requests, request, response).await {
            return Ok(response);
        }
        self.local.shared().engine()?;
        if self.driver.members.borrow().was_removed(self.id) {
            return Err(StoreError::Removed(self.id));
        }
        let message = "the Raft thread has exited unexpectedly: restart kvtool";
        Err(StoreError::Fatal(message.into()))
    }

    /// Waits until the member stops serving, and returns the reason. This includes a removed member
    /// that is still running only to vote.
    pub async fn failed(&self) -> Explanation {
        let mut members = self.members();
        let is_gone = |members: &Members| members.was_removed(self.id);
        if members.wait_for(is_gone).await.is_ok() {
            return StoreError::Removed(self.id).explanation();
        }
        match self.local.shared().engine() {
            Ok(_) => closed(),
            Err(reason) => reason.explanation(),
        }
    }

    /// Completes after the next batch is applied on this member, regardless of its keys and origin.
    #[cfg(test)]
    pub fn changed(&self) -> BoxFuture<'static, ()> {
        self.local.changed()
    }

    /// Completes after this member next applies a batch that another member proposed.
    #[cfg(test)]
    pub fn changed_elsewhere(&self) -> BoxFuture<'static, ()> {
        self.driver.status.remote_changes.next()
    }

    pub(super) fn key_changed_elsewhere(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.driver.status.remote_changes.next_of(key)
    }

    /// Returns a receiver for the current leadership and its changes.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.driver.leadership.clone()
    }

    /// Returns the size limits of a batch.
    pub fn limits(&self) -> Limits {
        self.local.limits()
    }

    /// Reads the disk usage of the state on another thread. If the disk does not respond, this
    /// returns the previous result, so that the member's status and metrics can still report it.
    pub(super) async fn recent_usage(&self) -> Result<Usage, StoreError> {
        self.announce_applied_deletion();
        let status = &self.driver.status;
        let local = self.local.clone();
        let measurement = async {
            // The task holds the lock until it ends, so a hung disk ties up only one thread.
            let guard = status.measuring.clone().lock_owned().await;
            let task = crate::runtime::task::spawn_blocking(move || (local.usage(), guard));
            task.await.ok().map(|(usage, _)| usage)
        };

        if let Ok(Some(usage)) = tokio::time::timeout(USAGE_TIMEOUT, measurement).await {
            *status.usage.lock() = usage?;
        }
        Ok(*status.usage.lock())
    }

    /// Returns the member's commit and apply progress.
    pub fn progress(&self) -> Progress {
        **self.driver.status.progress.load()
    }

    /// Returns the latencies of synced log writes, in nanoseconds.
    pub fn disk_times(&self) -> Distribution {
        self.write_times.get()
    }

    /// Returns the latencies of state writes in nanoseconds, or `None` if the store has stopped.
    pub fn commit_times(&self) -> Option<Distribution> {
        self.local.disk_times()
    }

    /// Returns the store of the state.
    pub(super) fn state(&self) -> &Local {
        &self.local
    }

    /// Rewrites the state to reclaim the space of deleted data.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped or the rewrite fails.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        self.local.reclaim().await
    }

    /// Finishes pending requests and releases the data directory. A removed member first waits for
    /// its grace period to end.
    ///
    /// # Errors
    ///
    /// Fails if the store has already stopped.
    pub async fn close(&self) -> Result<(), StoreError> {
        // Stop table compactions first, because the driver thread may be waiting for them.
        self.local.shared().cancel_compactions();
        let (reply, response) = oneshot::channel();
        self.call_driver(DriverRequest::Close(reply), response)
            .await
    }
}
