//! The storage interface: an ordered byte map with snapshot reads and atomic, conditional writes.
//!
//! A [`View`] is a consistent snapshot. A [`Batch`] is applied atomically, and only if its guard
//! key still holds the expected value. The layers above this module read and write keys through
//! these two types, on every backend.
//!
//! Those layers do depend on the backend in other ways. They mostly ask for a capability, such as
//! [`Store::is_shared`], but some of their code serves one backend: membership calls reach Raft
//! through [`Store::member`], and code for FoundationDB matches on [`Store::Fdb`].
//!
//! ### Guarantees of every backend
//! - A `Linearizable` view sees every batch acknowledged before the call.
//! - `apply` returns `Ok` only when the batch is durable.
//! - Batches are atomic: a view sees all of a batch or none of it.
//! - `Conflict` means that the batch was not applied and never will be.
//! - `Unknown` means that the batch may have been applied, or may be later. The caller must read to
//!   find out.
//! - After a failed write or fsync of its log, a store returns `Fatal` for every later call.
//! - Keys are ordered as unsigned bytes.

mod apply;
mod batch;
mod call;
pub(crate) mod capabilities;
#[cfg_attr(not(feature = "foundationdb"), allow(dead_code))]
mod contact;
pub(crate) mod directory;
pub mod disk;
// Only the FoundationDB backend reads and fills the disk cache.
#[cfg_attr(not(feature = "foundationdb"), allow(dead_code))]
pub(crate) mod disk_cache;
mod erased;
#[cfg_attr(not(feature = "foundationdb"), path = "fdb/disabled.rs")]
pub mod fdb;
pub mod local;
pub mod memory;
mod notifier;
#[cfg(any(test, feature = "foundationdb"))]
mod packs;
pub mod raft;
#[cfg_attr(not(feature = "foundationdb"), allow(dead_code))]
pub(crate) mod space;
#[cfg(test)]
pub(crate) mod testing;
mod view;

use crate::advice::Explanation;
use crate::stats::Distribution;
pub use batch::{ApplyError, Batch, BatchId, Guard, Limits, Op};
use bytes::Bytes;
pub use directory::{APPENDED_KEY_BYTES, APPENDED_SUBSPACE, STATE_KEY, check_name, is_bulk};
use futures_util::future::BoxFuture;
use notifier::ChangeNotifier;
use std::sync::Arc;
use std::time::{Duration, Instant};
#[cfg(test)]
use testing::faulty;
use tokio::sync::watch;
pub use view::{Consistency, Direction, Page, PageLimit, View};
pub(crate) use view::{RemoteView, Replica};
use view::{collect, page};

/// An error from a read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// The view is too old to read from. The caller should open a new view and resume.
    #[error("the view has expired")]
    ViewExpired,
    /// The store is temporarily unreachable, or a single disk read failed.
    #[error("the store is unavailable: {0}")]
    Unavailable(Explanation),
    /// The store has failed permanently or cannot be opened.
    #[error("{0}")]
    Fatal(Explanation),
    /// The stored data is corrupt or has a newer format.
    #[error("{0}")]
    Unreadable(Explanation),
    /// The Raft member with this ID has stopped, because it was removed from the cluster. The
    /// message begins as etcd's does, because scripts wait for it.
    #[error(
        "the member has been permanently removed from the cluster: to join again, {0:x} needs an \
         empty data directory and a new id, which `kvtool member add` gives"
    )]
    Removed(u64),
}

impl StoreError {
    /// Returns the error of all later calls to a store that this error has stopped.
    fn into_fatal(self) -> Self {
        match self {
            Self::Fatal(_) | Self::Removed(_) => self,
            cause => Self::Fatal(cause.explanation()),
        }
    }

    /// Returns the text, with any advice that it has.
    pub(crate) fn explanation(&self) -> Explanation {
        match self {
            Self::Fatal(explanation) | Self::Unreadable(explanation) => explanation.clone(),
            Self::Unavailable(cause) => Explanation::new(self.to_string(), cause.advice()),
            error => error.to_string().into(),
        }
    }

    /// Makes the error name the `original` directory instead of its temporary `copy`.
    pub(crate) fn with_original_path(self, copy: &str, original: &str) -> Self {
        match self {
            Self::Fatal(text) => Self::Fatal(text.with_original_path(copy, original)),
            Self::Unreadable(text) => Self::Unreadable(text.with_original_path(copy, original)),
            error => error,
        }
    }
}

/// The state of leader election, for jobs that must run on only one server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leadership {
    /// Whether this server is the leader.
    pub is_leader: bool,
    /// The member ID of the leader, if another server is known to be the leader.
    pub leader: Option<u64>,
    /// Whether the leader has shown activity since this server started observing it. In a copied
    /// store, the record names the leader of the original.
    pub is_heard: bool,
    /// The election term, which increases each time leadership is acquired.
    pub term: u64,
    /// The time at which this server's leadership expires unless renewed. `None` means never.
    pub until: Option<Instant>,
}

impl Leadership {
    /// Returns the permanent leadership of a store that only one server can open.
    fn alone(term: u64) -> Self {
        Self {
            is_leader: true,
            leader: None,
            is_heard: true,
            term,
            until: None,
        }
    }

    /// Returns whether the leader is known.
    pub fn is_known(&self) -> bool {
        self.is_leader || self.leader.is_some()
    }

    /// Returns whether this server is the leader right now. This checks the expiry time, so it is
    /// false after a long process pause even before the election task has noticed.
    pub fn leads(&self) -> bool {
        self.is_leader && self.until.is_none_or(|until| Instant::now() < until)
    }
}

/// A cluster member's position in the Raft log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Progress {
    /// The highest log index that the member knows to be committed.
    pub committed: u64,
    /// The highest log index applied to its state.
    pub applied: u64,
    /// Whether the member is a learner (a non-voting member).
    pub is_learner: bool,
    /// The log index since which no other member can acknowledge writes. It is set only while that
    /// holds, and only after all writes acknowledged earlier have been applied locally.
    pub alone_since: Option<u64>,
}

/// The space that a store uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Usage {
    /// Bytes allocated on disk or in memory.
    pub allocated_bytes: u64,
    /// An estimate of the allocated bytes that hold live data.
    pub live_bytes: u64,
}

/// The first bucket bound and the bucket count of the disk write latency histogram, as in etcd.
const DISK_LATENCY_BUCKETS: (Duration, usize) = (Duration::from_millis(1), 14);

/// The end of every text that [`Store::corruption`] returns.
pub(crate) const IS_CORRUPT: &str =
    "in the data directory is corrupt; the server's log says how to recover";
/// The error in a server's status while it rejects puts because FoundationDB is nearly full.
pub(crate) const FDB_IS_FULL: &str = "FoundationDB is out of space, so puts fail";
/// The error in a server's status while it rejects puts because its disk is nearly full, or those of
/// too many members.
pub(crate) const DISK_IS_FULL: &str = "there is too little free disk space, so puts fail: grow the \
    disk, or ask `kvtool doctor` what takes the space";

const READ_ONLY: &str = "the store is open only for reading";

/// Returns the error message for calls on a closed store.
fn closed() -> Explanation {
    "the store is closed".into()
}

/// How the appended keys of a batch are stored, in a store that [packs](Store::packs).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Packing {
    /// One record for each key.
    Plain,
    /// Several keys in one record. Only for guarded batches.
    Packed,
}

/// A storage backend for keyspaces. Clones are cheap and share the same store.
#[derive(Clone)]
pub enum Store {
    /// Process memory. The data is lost on exit.
    Memory(memory::Memory),
    /// The state in a directory, which can only be read.
    Local(local::Local),
    /// A directory on a local disk, without a cluster.
    Standalone(raft::Standalone),
    /// The disks of a Raft cluster.
    Raft(raft::Raft),
    /// A FoundationDB cluster.
    Fdb(fdb::Fdb),
    /// A store that injects faults.
    #[cfg(test)]
    Faulty(faulty::Faulty),
}

impl Store {
    /// Returns a handle whose views show `replica`. A new store shows [`Replica::Current`].
    pub(crate) fn reading(&self, replica: Replica) -> Self {
        match self {
            Store::Raft(store) => Store::Raft(store.reading(replica)),
            store => store.clone(),
        }
    }

    /// Returns a consistent snapshot.
    ///
    /// # Errors
    ///
    /// Fails if the store is unavailable, closed or has failed.
    pub async fn view(&self, consistency: Consistency) -> Result<View, StoreError> {
        match self {
            // With a single copy of the data, every view is linearizable.
            Store::Memory(store) => Ok(View::Memory(store.view()?)),
            Store::Local(store) => Ok(View::Local(store.view()?)),
            Store::Standalone(store) => Ok(View::Local(store.state().view()?)),
            // The view may show another member's state, if this member's disk lags.
            Store::Raft(store) => Ok(View::Local(store.any_view(consistency).await?)),
            Store::Fdb(store) => Ok(View::Fdb(store.view(consistency).await?)),
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.view(consistency)).await,
        }
    }

    /// Returns a view and the value of `key` in it, in one round trip if the store is remote.
    ///
    /// A serializable view includes at least the changes that
    /// [`changed_elsewhere`](Self::changed_elsewhere) has reported. If the store has no
    /// [`member`](Self::member), the view is always linearizable.
    ///
    /// # Errors
    ///
    /// Fails if the view cannot be opened or the key cannot be read.
    pub async fn view_and_get(
        &self,
        key: &[u8],
        consistency: Consistency,
    ) -> Result<(View, Option<Bytes>), StoreError> {
        if let Store::Fdb(store) = self {
            let (view, value) = store.view_and_get(key).await?;
            return Ok((View::Fdb(view), value));
        }

        let consistency = match self.member() {
            Some(_) => consistency,
            None => Consistency::Linearizable,
        };
        let view = self.view(consistency).await?;
        let value = view.get(key).await?;
        Ok((view, value))
    }

    /// Returns a version that includes everything this process has read or written, or `None` if
    /// views never lag behind what another process has seen.
    pub fn newest_version(&self) -> Option<i64> {
        match self {
            Store::Fdb(store) => store.newest_version(),
            _ => None,
        }
    }

    /// Records the [`newest_version`](Self::newest_version) of another process, so that later views
    /// do not lag behind it.
    pub fn note_version(&self, version: i64) {
        if let Store::Fdb(store) = self {
            store.note_version(version);
        }
    }

    /// Serves the values of instances that are opened from now on through `cache`, if the store is
    /// remote.
    pub(crate) fn use_disk_cache(&self, cache: &Arc<disk_cache::DiskCache>) {
        if let Store::Fdb(store) = self {
            store.use_disk_cache(cache);
        }
    }

    /// Prepares the store for the reads and writes of the instance with `prefix`. Only FoundationDB
    /// needs this, to register the prefix and to open the instance in its disk cache.
    /// [`instance_prefix`](Self::instance_prefix) does the same, so this matters only for an
    /// instance that is opened without it.
    pub(crate) fn begin_use(&self, prefix: &Bytes) {
        if let Store::Fdb(store) = self {
            store.begin_use(prefix);
        }
    }

    /// Applies a batch. `Ok` means that the batch is durable.
    ///
    /// # Errors
    ///
    /// Returns an [`ApplyError`], whose variant says whether the batch may have been applied.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.apply_with(batch, Packing::Plain).await
    }

    /// Like [`apply`](Self::apply), with a choice of how appended keys are stored.
    ///
    /// # Errors
    ///
    /// Fails as [`apply`](Self::apply) does.
    pub async fn apply_with(&self, batch: Batch, packing: Packing) -> Result<(), ApplyError> {
        match self {
            Store::Memory(store) => store.apply(batch),
            Store::Local(_) => Err(ApplyError::Fatal(READ_ONLY.into())),
            Store::Standalone(store) => store.raft.apply(batch).await,
            Store::Raft(store) => store.any_apply(batch).await,
            Store::Fdb(store) => store.apply_with(batch, packing).await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.apply_with(batch, packing)).await,
        }
    }

    /// Completes when `key` may have changed since this call (not since the first poll), so call it
    /// before reading the key. Spurious wake-ups are possible.
    pub fn changed(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        match self {
            Store::Memory(store) => store.changed(),
            Store::Local(store) => store.changed_key(key),
            Store::Standalone(store) => store.state().changed_key(key),
            Store::Raft(store) => store.state().changed_key(key),
            Store::Fdb(store) => store.changed(key),
            #[cfg(test)]
            Store::Faulty(store) => store.changed(key),
        }
    }

    /// Like [`changed`](Self::changed), but ignores this process's own writes if the store can
    /// identify them.
    pub fn changed_elsewhere(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        match (self, self.member()) {
            #[cfg(test)]
            (Store::Faulty(store), _) => store.changed_elsewhere(key),
            (_, Some(member)) => member.key_changed_elsewhere(key),
            (Store::Fdb(store), _) => store.changed_elsewhere(key),
            _ => self.changed(key),
        }
    }

    /// Joins the election among the servers that use the same `key` as `candidate`, if the store
    /// can be shared. Returns a receiver of the current leadership and its changes.
    pub fn leadership(&self, key: &Bytes, candidate: u64) -> watch::Receiver<Leadership> {
        match self {
            Store::Memory(store) => store.leadership(),
            Store::Local(_) => watch::Sender::new(Leadership::alone(0)).subscribe(),
            Store::Standalone(store) => store.leadership(),
            Store::Raft(store) => store.leadership(),
            Store::Fdb(store) => store.leadership(key, candidate),
            #[cfg(test)]
            Store::Faulty(store) => store.leadership(key, candidate),
        }
    }

    /// Returns whether other servers may write the same keys. [`changed`](Self::changed) also
    /// reports their writes.
    pub fn is_shared(&self) -> bool {
        match self {
            Store::Memory(store) => store.is_shared(),
            Store::Local(_) | Store::Standalone(_) => false,
            Store::Raft(_) | Store::Fdb(_) => true,
            #[cfg(test)]
            Store::Faulty(store) => store.is_shared(),
        }
    }

    /// Returns this server's Raft member, if the store is replicated by Raft. In that case
    /// [`leadership`](Self::leadership) reports member IDs.
    pub fn member(&self) -> Option<&raft::Raft> {
        match self {
            Store::Raft(store) => Some(store),
            Store::Memory(_) | Store::Local(_) | Store::Standalone(_) | Store::Fdb(_) => None,
            #[cfg(test)]
            Store::Faulty(store) => store.member(),
        }
    }

    /// Returns this server's position in the Raft log, if the store has one.
    pub fn progress(&self) -> Option<Progress> {
        match self {
            Store::Raft(store) => Some(store.progress()),
            _ => None,
        }
    }

    /// Returns the size limits of a batch.
    pub fn limits(&self) -> Limits {
        match self {
            Store::Memory(store) => store.limits(),
            Store::Local(store) => store.limits(),
            Store::Standalone(store) => store.raft.limits(),
            Store::Raft(store) => store.limits(),
            Store::Fdb(store) => store.limits(),
            #[cfg(test)]
            Store::Faulty(store) => store.limits(),
        }
    }

    /// Returns whether no data should be added because the local disk, the disks of too many
    /// members, or FoundationDB are nearly full.
    pub fn is_full(&self) -> bool {
        match self {
            Store::Standalone(store) => store.state().is_full(),
            Store::Raft(store) => store.is_full(),
            _ => self.is_remote_full(),
        }
    }

    /// Like [`is_full`](Self::is_full), but only for a store on other machines. Such a store also
    /// holds the data of others, and stops serving all of them if it runs out of space.
    pub(crate) fn is_remote_full(&self) -> bool {
        match self {
            Store::Fdb(store) => store.space().is_full(),
            #[cfg(test)]
            Store::Faulty(store) => store.space.is_full(),
            _ => false,
        }
    }

    /// Returns how much more data a store on other machines takes, if it has reported that.
    pub(crate) fn remote_room_bytes(&self) -> Option<u64> {
        match self {
            Store::Fdb(store) => store.space().room_bytes(),
            _ => None,
        }
    }

    /// Describes the corruption that this server has found in its own files, if any. The text is fit
    /// for clients.
    pub(crate) fn corruption(&self) -> Option<String> {
        self.local()?.shared().corruption()
    }

    /// Returns the latencies of disk writes, including fsync, in nanoseconds, or `None` if the
    /// store has no local disk.
    pub fn disk_times(&self) -> Option<Distribution> {
        self.raft().map(raft::Raft::disk_times)
    }

    /// Returns the latencies of commits to the store's data files in nanoseconds, or `None` if the
    /// store has no such files.
    pub fn commit_times(&self) -> Option<Distribution> {
        self.raft()?.commit_times()
    }

    /// Returns the space used by the keys with `prefix`, or by all keys if the store cannot measure
    /// a prefix.
    ///
    /// # Errors
    ///
    /// Fails if the store is unavailable, closed or has failed.
    pub async fn usage(&self, prefix: &Bytes) -> Result<Usage, StoreError> {
        match self {
            Store::Memory(store) => store.usage(),
            Store::Local(store) => store.usage(),
            Store::Standalone(store) => store.state().usage(),
            Store::Raft(store) => store.recent_usage().await,
            Store::Fdb(store) => store.usage(prefix).await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.usage(prefix)).await,
        }
    }

    /// Returns the total size of the keys with `prefix` and their values. This reads all of them.
    ///
    /// # Errors
    ///
    /// Fails if a read fails or the view expires during the scan.
    pub async fn size(&self, prefix: &Bytes) -> Result<u64, StoreError> {
        directory::size(self, prefix).await
    }

    /// Returns an estimate of [`size`](Self::size), if the store can provide one without reading
    /// the keys.
    ///
    /// # Errors
    ///
    /// Fails if the store is unavailable or closed.
    pub async fn estimated_size(&self, prefix: &Bytes) -> Result<Option<u64>, StoreError> {
        match self {
            Store::Fdb(store) => Ok(Some(store.usage(prefix).await?.live_bytes)),
            #[cfg(test)]
            Store::Faulty(store) => Ok(store.estimated_size()),
            _ => Ok(None),
        }
    }

    /// Reclaims the space of deleted keys without blocking reads and writes.
    ///
    /// # Errors
    ///
    /// Fails if the store is closed or its files cannot be compacted.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        match self {
            // FoundationDB reclaims space automatically.
            Store::Memory(_) | Store::Fdb(_) => Ok(()),
            Store::Local(_) => Err(StoreError::Fatal(READ_ONLY.into())),
            Store::Standalone(store) => store.raft.reclaim().await,
            Store::Raft(store) => store.reclaim().await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.reclaim()).await,
        }
    }

    /// Returns whether the data has the layout of an earlier release.
    pub(crate) fn has_old_layout(&self) -> bool {
        self.raft().is_some_and(raft::Raft::has_old_layout)
    }

    /// Gives the data the present layout, if it has that of an earlier release.
    pub(crate) async fn convert(&self) -> Result<(), StoreError> {
        match self.raft() {
            Some(raft) => raft.convert().await,
            None => Ok(()),
        }
    }

    /// Returns whether [`usage`](Self::usage) may count deleted data as live.
    pub(crate) fn is_usage_outdated(&self) -> bool {
        self.local().is_some_and(local::Local::is_usage_outdated)
    }

    /// Returns the part of the store that is on a local disk, if there is one.
    fn local(&self) -> Option<&local::Local> {
        match self {
            Store::Local(store) => Some(store),
            store => store.raft().map(raft::Raft::state),
        }
    }

    /// Returns the member that writes the store's directory, even if that is not part of a cluster.
    fn raft(&self) -> Option<&raft::Raft> {
        match self {
            Store::Standalone(store) => Some(&store.raft),
            Store::Raft(store) => Some(store),
            _ => None,
        }
    }

    /// Returns a faster way to fill an empty instance, if the store was opened for a restore.
    pub(crate) fn table_loader(&self) -> Option<local::TableLoader> {
        match self {
            Store::Standalone(store) => store.table_loader(),
            _ => None,
        }
    }

    /// Announces that data has been deleted, so that a local disk gets its space back soon.
    pub(crate) fn announce_deletion(&self) {
        if let Some(raft) = self.member() {
            raft.announce_deletion();
        } else if let Some(store) = self.local() {
            store.announce_deletion();
        }
    }

    /// Waits until [`usage`](Self::usage) leaves out the data whose deletion was announced.
    pub(crate) async fn measure(&self) {
        if let Some(store) = self.local() {
            store.measure().await;
        }
    }

    /// Completes with the reason when the store fails permanently. Never completes for stores that
    /// do not detect failure in the background.
    pub async fn failed(&self) -> Explanation {
        match self.raft() {
            Some(raft) => raft.failed().await,
            None => std::future::pending().await,
        }
    }

    /// Flushes and closes the store. Later calls return `Fatal`. Acknowledged data is durable even
    /// without this call.
    ///
    /// # Errors
    ///
    /// Fails if the flush fails. Some backends also fail if they are already closed.
    pub async fn close(&self) -> Result<(), StoreError> {
        match self {
            Store::Memory(store) => {
                store.close();
                Ok(())
            }
            Store::Local(_) => Ok(()),
            Store::Standalone(store) => store.close().await,
            Store::Raft(store) => store.close().await,
            Store::Fdb(store) => store.close().await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.close()).await,
        }
    }

    /// Returns the name and prefix of every instance, sorted by name.
    ///
    /// # Errors
    ///
    /// Fails if the instance directory cannot be read or is corrupt.
    pub async fn instances(&self) -> Result<Vec<(String, Bytes)>, StoreError> {
        match self {
            Store::Fdb(store) => store.instances().await,
            store => directory::instances(&store.view(Consistency::Linearizable).await?).await,
        }
    }

    /// Like [`instances`](Self::instances), but a Raft member without a leader lists those of its copy.
    pub(crate) async fn known_instances(&self) -> Result<Vec<(String, Bytes)>, StoreError> {
        let is_leaderless = self
            .member()
            .is_some_and(|raft| !raft.leadership().borrow().is_known());
        if !is_leaderless {
            return self.instances().await;
        }

        let available = self.reading(Replica::Available);
        directory::instances(&available.view(Consistency::Serializable).await?).await
    }

    /// Returns whether this is a Raft member whose cluster has other members. The views of such a
    /// member read the disk on separate threads, so that a hung read does not block its caller.
    pub(crate) fn has_other_members(&self) -> bool {
        self.member().is_some_and(raft::Raft::has_other_members)
    }

    /// Returns a read-only handle to the state of a Raft member that knows no leader. Its views need no
    /// quorum, so they may lack the latest writes.
    pub(crate) fn leaderless_copy(&self) -> Option<Self> {
        let raft = self.member()?;
        if raft.leadership().borrow().is_known() {
            return None;
        }
        Some(Store::Local(raft.state().clone()))
    }

    /// Returns whether this server has lost contact with the rest of the store, for longer than a
    /// failover takes.
    pub(crate) fn is_cut_off(&self) -> bool {
        self.member().is_some_and(raft::Raft::is_cut_off) || self.is_out_of_reach()
    }

    /// Returns whether this server is [cut off](Self::is_cut_off) and has no copy of the data, so
    /// that it cannot even open a serializable view.
    pub(crate) fn is_out_of_reach(&self) -> bool {
        self.contact().is_some_and(contact::Contact::is_cut_off)
    }

    /// Returns the contact with a store on other machines.
    fn contact(&self) -> Option<&contact::Contact> {
        match self {
            Store::Fdb(store) => Some(store.contact()),
            #[cfg(test)]
            Store::Faulty(store) => Some(&store.contact),
            _ => None,
        }
    }

    /// Subscribes to whether this server is [cut off](Self::is_cut_off). The channel is closed if that
    /// never changes.
    pub(crate) fn cut_off_changes(&self) -> watch::Receiver<bool> {
        match (self.member(), self.contact()) {
            (Some(raft), _) => raft.cut_off_changes(),
            (None, Some(contact)) => contact.changes(),
            (None, None) => watch::Sender::new(false).subscribe(),
        }
    }

    /// Completes once this server's own copy lags, and never if the store keeps no copy on each server.
    pub(crate) async fn wait_until_lagging(&self) {
        match self.member() {
            Some(raft) => raft.wait_until_lagging().await,
            None => std::future::pending().await,
        }
    }

    /// Returns whether this is a Raft member whose own copy lacks what it has read from others.
    pub(crate) fn is_own_copy_behind(&self) -> bool {
        self.member().is_some_and(raft::Raft::is_own_copy_behind)
    }

    /// Returns the key prefix of the instance `name`, creating the instance on first use.
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or the instance directory cannot be read or written.
    pub async fn instance_prefix(&self, name: &str) -> Result<Bytes, StoreError> {
        check_name(name)?;
        match self {
            Store::Fdb(store) => store.instance_prefix(name).await,
            store => directory::prefix(store, name).await,
        }
    }

    /// Removes the instance `name`. Returns `false` if it does not exist.
    ///
    /// Servers that have the instance open can no longer write to it, because the record that
    /// guards their writes is deleted. Its other keys may be left for [`sweep`](Self::sweep).
    ///
    /// # Errors
    ///
    /// Fails if the instance directory cannot be read or written.
    pub async fn remove_instance(&self, name: &str) -> Result<bool, StoreError> {
        match self {
            Store::Fdb(store) => store.remove_instance(name).await,
            store => directory::remove(store, name).await,
        }
    }

    /// Deletes the remaining keys of removed instances.
    ///
    /// # Errors
    ///
    /// Fails if a read or a write fails. The next call resumes the work.
    pub async fn sweep(&self) -> Result<(), StoreError> {
        match self {
            // FoundationDB deletes a whole instance in one transaction.
            Store::Fdb(_) => Ok(()),
            store => directory::sweep(store).await,
        }
    }
}
