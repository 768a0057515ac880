//! The store contract: an ordered map of bytes with consistent views and one way to write.
//!
//! A [`View`] is a consistent snapshot. A [`Batch`] is applied atomically, and only if its
//! guard key still holds the expected value. Everything above this module is written against
//! these two and never knows which store it stands on.
//!
//! ### What a store must keep, for every caller
//! - A `Linearizable` view sees every batch acknowledged before the call.
//! - `apply` answers `Ok` only when the batch is durable.
//! - Batches are atomic: a view sees all of a batch or nothing.
//! - `Conflict`: the batch has not been applied and never will be.
//! - `Unknown`: the batch may have been applied, or may still be; the caller finds out by looking.
//! - After a failed write or fsync of its log a store answers `Fatal` to everything, for ever.
//! - Keys are ordered as unsigned bytes.

mod apply;
mod batch;
mod directory;
pub mod disk;
pub mod fdb;
pub mod local;
pub mod memory;
pub mod raft;
#[cfg(test)]
pub(crate) mod testing;
mod view;

use crate::stats::Distribution;
pub use batch::{ApplyError, Batch, BatchId, Guard, Limits, Op};
use bytes::Bytes;
pub use directory::{APPENDED_KEY_BYTES, APPENDED_SUBSPACE, STATE_KEY, check_name, is_bulk};
use futures_util::future::BoxFuture;
use std::sync::Arc;
use std::time::{Duration, Instant};
#[cfg(test)]
use testing::faulty;
use tokio::sync::watch;
pub use view::{Consistency, Direction, Page, PageLimit, View};
use view::{collect, page};

/// Why a read failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// The view is too old to read from: open a new one and go on from there.
    #[error("the view has expired")]
    ViewExpired,
    /// The store cannot be reached now, or one read of its disk has failed.
    #[error("the store is unavailable: {0}")]
    Unavailable(Arc<str>),
    /// The store has failed and refuses all further work, or cannot be opened at all.
    #[error("{0}")]
    Fatal(Arc<str>),
    /// The data itself is damaged, or of a newer format.
    #[error("{0}")]
    Unreadable(Arc<str>),
}

/// Who leads, for the jobs that only one server must do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leadership {
    /// This server leads.
    pub is_leader: bool,
    /// The leader's member id, when another server leads and is known.
    pub leader: Option<u64>,
    /// The leader was heard of since this server listens. A store that is a copy names who leads the original.
    pub is_heard: bool,
    /// Rises whenever leadership is taken anew.
    pub term: u64,
    /// When this server's leadership ends unless it is renewed; `None` is never.
    pub until: Option<Instant>,
}

impl Leadership {
    /// Of a store that only one server can have open.
    fn alone(term: u64) -> Self {
        Self {
            is_leader: true,
            leader: None,
            is_heard: true,
            term,
            until: None,
        }
    }

    /// Whether this server knows who leads.
    pub fn is_known(&self) -> bool {
        self.is_leader || self.leader.is_some()
    }

    /// Whether this server leads at this moment. A server that was frozen does not, though
    /// nobody could tell it yet.
    pub fn leads(&self) -> bool {
        self.is_leader && self.until.is_none_or(|until| Instant::now() < until)
    }
}

/// How far a member of a group is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Progress {
    /// The last entry of the log that it knows to be committed.
    pub committed: u64,
    /// The last one that its state holds.
    pub applied: u64,
    /// It has no vote.
    pub is_learner: bool,
    /// Since this entry there is nobody else who could acknowledge anything; set only while that
    /// is so, and after all that was acknowledged before is in the state here.
    pub alone_since: Option<u64>,
}

/// What the store occupies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Usage {
    /// Bytes taken from the disk (or from memory).
    pub allocated_bytes: u64,
    /// Bytes of that which hold live data, as far as the store can tell.
    pub live_bytes: u64,
}

/// The first bound and the number of bounds of the times of writes to a disk; etcd's.
const DISK_TIMES: (Duration, usize) = (Duration::from_millis(1), 14);

/// The answer of a store that was closed.
fn closed() -> Arc<str> {
    "the store is closed".into()
}

/// Tells waiters that a batch was applied.
struct Changes(watch::Sender<()>);

impl Changes {
    fn new() -> Self {
        Self(watch::Sender::new(()))
    }

    fn announce(&self) {
        self.0.send_replace(());
    }

    /// Completes at the first announcement after this call, or when the store is gone.
    fn next(&self) -> BoxFuture<'static, ()> {
        let mut receiver = self.0.subscribe();
        Box::pin(async move {
            // An error is the end of the store, which waiters must notice as well.
            let _ = receiver.changed().await;
        })
    }
}

/// How the appended keys of a batch are stored, in a store that [packs](Store::packs).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Packing {
    /// One record for each key.
    Plain,
    /// Several keys in one record. Only for guarded batches.
    Packed,
}

/// A home for keyspaces. Cheap to clone; clones are the same store.
#[derive(Clone)]
pub enum Store {
    /// In this process's memory, gone with it.
    Memory(memory::Memory),
    /// In one directory of one disk.
    Local(local::Local),
    /// On the disks of a group of servers.
    Raft(raft::Raft),
    /// In a FoundationDB cluster.
    Fdb(fdb::Fdb),
    /// A store that fails on purpose.
    #[cfg(test)]
    Faulty(faulty::Faulty),
}

impl Store {
    /// A consistent snapshot.
    pub async fn view(&self, consistency: Consistency) -> Result<View, StoreError> {
        match (self, consistency) {
            // With one copy of the data every view is linearizable.
            (Store::Memory(store), _) => Ok(View::Memory(store.view()?)),
            (Store::Local(store), _) => Ok(View::Local(store.view()?)),
            (Store::Raft(store), consistency) => Ok(View::Local(store.view(consistency).await?)),
            (Store::Fdb(store), consistency) => Ok(View::Fdb(store.view(consistency).await?)),
            #[cfg(test)]
            (Store::Faulty(store), _) => Box::pin(store.view(consistency)).await,
        }
    }

    /// A view and what a key holds in it: one wait where the data is elsewhere. One that is
    /// serializable has at least what [`changed_elsewhere`](Self::changed_elsewhere) has told of, and is linearizable
    /// where the store has no [`member`](Self::member).
    pub async fn look(
        &self,
        key: &[u8],
        consistency: Consistency,
    ) -> Result<(View, Option<Bytes>), StoreError> {
        if let Store::Fdb(store) = self {
            let (view, value) = store.look(key).await?;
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

    /// A version that has all that this process has seen and written; `None` where no view lags behind
    /// what another process has seen.
    pub fn newest_version(&self) -> Option<i64> {
        match self {
            Store::Fdb(store) => store.newest_version(),
            _ => None,
        }
    }

    /// No view from now on lags behind a [`newest_version`](Self::newest_version) of another process.
    pub fn note_version(&self, version: i64) {
        if let Store::Fdb(store) = self {
            store.note_version(version);
        }
    }

    /// Whether appended keys of [`Packing::Packed`] batches are stored several in one record.
    pub fn packs(&self) -> bool {
        match self {
            Store::Fdb(_) => true,
            Store::Memory(_) | Store::Local(_) | Store::Raft(_) => false,
            // So that what is done for stores that do is tested without them.
            #[cfg(test)]
            Store::Faulty(_) => true,
        }
    }

    /// Applies a batch; `Ok` means that it is durable.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.apply_with(batch, Packing::Plain).await
    }

    /// Like [`apply`](Self::apply), with a choice of how appended keys are stored.
    pub async fn apply_with(&self, batch: Batch, packing: Packing) -> Result<(), ApplyError> {
        match self {
            Store::Memory(store) => store.apply(batch),
            Store::Local(store) => store.apply(batch).await,
            Store::Raft(store) => store.apply(batch).await,
            Store::Fdb(store) => store.apply_with(batch, packing).await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.apply_with(batch, packing)).await,
        }
    }

    /// Completes when `key` may have changed since this call (not since the first poll), so call
    /// it before looking; wakes too often rather than too seldom.
    pub fn changed(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        match (self, key) {
            // One channel for all keys: with the few instances of one store it costs little.
            (Store::Memory(store), _) => store.changed(),
            (Store::Local(store), _) => store.changed(),
            (Store::Raft(store), _) => store.changed(),
            (Store::Fdb(store), key) => store.changed(key),
            #[cfg(test)]
            (Store::Faulty(store), key) => store.changed(key),
        }
    }

    /// The same, but for changes that this process has made itself, where the store can tell.
    pub fn changed_elsewhere(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        match (self, self.member()) {
            #[cfg(test)]
            (Store::Faulty(store), _) => store.changed_elsewhere(key),
            (_, Some(member)) => member.changed_elsewhere(),
            (Store::Fdb(store), _) => store.changed_elsewhere(key),
            _ => self.changed(key),
        }
    }

    /// Stands for election as `candidate` among the servers that name the same key, where there
    /// can be several; who leads, now and as it changes.
    pub fn leadership(&self, key: &Bytes, candidate: u64) -> watch::Receiver<Leadership> {
        match (self, key) {
            (Store::Memory(store), _) => store.leadership(),
            (Store::Local(store), _) => store.leadership(),
            (Store::Raft(store), _) => store.leadership(),
            (Store::Fdb(store), key) => store.leadership(key, candidate),
            #[cfg(test)]
            (Store::Faulty(store), key) => store.leadership(key, candidate),
        }
    }

    /// Whether other servers may write to the same keys, and be told of by [`changed`](Self::changed).
    pub fn is_shared(&self) -> bool {
        match self {
            Store::Memory(store) => store.is_shared(),
            Store::Local(_) => false,
            Store::Raft(_) | Store::Fdb(_) => true,
            #[cfg(test)]
            Store::Faulty(store) => store.is_shared(),
        }
    }

    /// The member that this server is, where the store has members:
    /// [`leadership`](Self::leadership) names their ids.
    pub fn member(&self) -> Option<&raft::Raft> {
        match self {
            Store::Raft(store) => Some(store),
            Store::Memory(_) | Store::Local(_) | Store::Fdb(_) => None,
            #[cfg(test)]
            Store::Faulty(store) => store.member(),
        }
    }

    /// How far this server is in the log, where the store has one that servers share.
    pub fn progress(&self) -> Option<Progress> {
        match self {
            Store::Raft(store) => Some(store.progress()),
            _ => None,
        }
    }

    /// What a batch may hold.
    pub fn limits(&self) -> Limits {
        match self {
            Store::Memory(store) => store.limits(),
            Store::Local(store) => store.limits(),
            Store::Raft(store) => store.limits(),
            Store::Fdb(store) => store.limits(),
            #[cfg(test)]
            Store::Faulty(store) => store.limits(),
        }
    }

    /// Whether nothing should be added, for want of room on the disk, or on those of too many members of the group.
    pub fn is_full(&self) -> bool {
        match self {
            Store::Local(store) => store.is_full(),
            Store::Raft(store) => store.is_full(),
            _ => false,
        }
    }

    /// Whether it is on a disk of this machine.
    pub fn is_on_disk(&self) -> bool {
        matches!(self, Store::Local(_) | Store::Raft(_))
    }

    /// How long its writes to its disk took, each with its fsync, in nanoseconds; `None` where it
    /// has no disk of its own.
    pub fn disk_times(&self) -> Option<Distribution> {
        match self {
            Store::Local(store) => store.disk_times(),
            Store::Raft(store) => Some(store.disk_times()),
            Store::Memory(_) | Store::Fdb(_) => None,
            #[cfg(test)]
            Store::Faulty(_) => None,
        }
    }

    /// How long it took to put changes into its own files, behind a log or with an fsync, in
    /// nanoseconds; `None` where it has none.
    pub fn commit_times(&self) -> Option<Distribution> {
        match self {
            Store::Local(store) => store.disk_times(),
            Store::Raft(store) => store.commit_times(),
            Store::Memory(_) | Store::Fdb(_) => None,
            #[cfg(test)]
            Store::Faulty(_) => None,
        }
    }

    /// What the keys with a prefix occupy; where the store cannot tell, all keys.
    pub async fn usage(&self, prefix: &Bytes) -> Result<Usage, StoreError> {
        match (self, prefix) {
            (Store::Memory(store), _) => store.usage(),
            (Store::Local(store), _) => store.usage(),
            (Store::Raft(store), _) => store.usage(),
            (Store::Fdb(store), prefix) => store.usage(prefix).await,
            #[cfg(test)]
            (Store::Faulty(store), prefix) => Box::pin(store.usage(prefix)).await,
        }
    }

    /// What the keys with a prefix, and their values, take. Reads all of them.
    pub async fn size(&self, prefix: &Bytes) -> Result<u64, StoreError> {
        directory::size(self, prefix).await
    }

    /// About what they take, where the store can tell without reading them.
    pub async fn estimated_size(&self, prefix: &Bytes) -> Result<Option<u64>, StoreError> {
        match self {
            Store::Fdb(store) => Ok(Some(store.usage(prefix).await?.live_bytes)),
            #[cfg(test)]
            Store::Faulty(store) => Ok(store.estimated_size()),
            _ => Ok(None),
        }
    }

    /// Gives space freed by clears back, while reads and writes go on.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        match self {
            // FoundationDB gives space back by itself.
            Store::Memory(_) | Store::Fdb(_) => Ok(()),
            Store::Local(store) => store.reclaim().await,
            Store::Raft(store) => store.reclaim().await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.reclaim()).await,
        }
    }

    /// Completes with the reason when the store can serve no more, where it notices by itself.
    pub async fn failed(&self) -> Arc<str> {
        match self {
            Store::Raft(store) => store.failed().await,
            _ => std::future::pending().await,
        }
    }

    /// Flushes and closes; further calls answer `Fatal`. Data acknowledged before is safe without it.
    pub async fn close(&self) -> Result<(), StoreError> {
        match self {
            Store::Memory(store) => {
                store.close();
                Ok(())
            }
            Store::Local(store) => store.close().await,
            Store::Raft(store) => store.close().await,
            Store::Fdb(store) => store.close().await,
            #[cfg(test)]
            Store::Faulty(store) => Box::pin(store.close()).await,
        }
    }

    /// Every instance with its prefix, by name; makes none.
    pub async fn instances(&self) -> Result<Vec<(String, Bytes)>, StoreError> {
        match self {
            Store::Fdb(store) => store.instances().await,
            store => directory::instances(&store.view(Consistency::Linearizable).await?).await,
        }
    }

    /// The key prefix that belongs to the instance `name` alone, made on first use.
    pub async fn instance_prefix(&self, name: &str) -> Result<Bytes, StoreError> {
        check_name(name)?;
        match self {
            Store::Fdb(store) => store.instance_prefix(name).await,
            store => directory::prefix(store, name).await,
        }
    }

    /// Takes the instance `name` away; false: there is none. What has it open can write there no more, for the record
    /// is gone that its writes are guarded by. What else it holds may be left to [`sweep`](Self::sweep).
    pub async fn remove_instance(&self, name: &str) -> Result<bool, StoreError> {
        match self {
            Store::Fdb(store) => store.remove_instance(name).await,
            store => directory::remove(store, name).await,
        }
    }

    /// Deletes what instances have left that were removed.
    pub async fn sweep(&self) -> Result<(), StoreError> {
        match self {
            // There all of an instance goes at once.
            Store::Fdb(_) => Ok(()),
            store => directory::sweep(store).await,
        }
    }
}
