//! Keeps a restored keyspace up to date with the changes of its source cluster.
//!
//! The restored keyspace is called the *copy*. A [`Mirror`] writes the source's watch events into
//! it, with their original revisions. Leases, users and roles do not appear in watch events, so the
//! caller fetches them separately.
//!
//! A copy has no alarms. They describe the source's own storage, or are a *fence* that stops writes
//! to the source on purpose. Neither should stop writes to the copy.
//!
//! A copy is *complete* if it ends with a whole revision. The mirror commits between revisions, so
//! that an interrupted run can resume. If a revision is too large for one batch, the copy is marked
//! as incomplete until the rest is written. No server opens an incomplete copy.
//!
//! The copy stays in its restored form, with nothing that depends on time or randomness, until a
//! server opens it. That server takes it over even if a mirror is still running, whose next commit
//! then fails; see [`initialize_restored`](super::initialize_restored).

mod contents;

use super::corrupt_file;
use super::loader::KeyspaceLoader;
use super::restore::{check_key, check_roles, rules};
use crate::bolt::Database;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::standby::{self, StandbyRecord};
use crate::mvcc::keyspace::{AuthState, Current, Layout, Revision, State, identity, lookup};
use crate::mvcc::lease::{self, UNKNOWN_LEASE_SECONDS};
use crate::mvcc::maintenance::hash::KvHasher;
use crate::mvcc::tenant::limits::Overrides;
use crate::mvcc::write::apply::alarm;
use crate::pb::mvccpb::Event;
use crate::pb::mvccpb::event::EventType;
use crate::store::{Consistency, Op, Store, StoreError, View};
use bytes::Bytes;
use prost::Message;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

/// Number of keys whose live versions are read at once. Each value may be 64 KiB.
const KEYS_AT_ONCE: usize = 256;

/// A running restore writes at least this often.
const RESTORE_ACTIVITY_WINDOW: Duration = Duration::from_secs(10);

/// A lease as reported by the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lease {
    /// The lease ID.
    pub id: i64,
    /// The granted TTL.
    pub ttl_seconds: i64,
    /// The remaining TTL.
    pub left_seconds: i64,
}

/// Returns whether a complete keyspace named `name` exists, and **deletes** an incomplete one.
///
/// An interrupted restore leaves an incomplete keyspace, which has to make way for the next
/// attempt. Only the instance's limits are kept. On a shared store, this function first waits ten
/// seconds to see whether the restore is still running in another process.
///
/// # Errors
///
/// Fails if another process is still restoring the keyspace, or if the store fails.
pub async fn has_copy(store: &Store, name: &str) -> Result<bool> {
    let found = delete_if_incomplete(store, name).await?;
    if found == Found::Incomplete {
        free_space(store).await?;
    }
    Ok(found == Found::Complete)
}

/// Like [`has_copy`], but also *reserves* the name if there is no complete keyspace.
///
/// A download can take long. If the command were killed meanwhile, a server would create an empty
/// keyspace in the place of the copy. So the instance gets the mark of an incomplete copy at once.
/// Without a state record, that mark counts as empty for a restore.
pub(crate) async fn has_copy_or_reserve(store: &Store, name: &str) -> Result<bool> {
    let found = delete_if_incomplete(store, name).await?;
    if found == Found::Complete {
        return Ok(true);
    }

    let layout = Layout::new(store.instance_prefix(name).await?);
    let format_key = layout.meta(identity::META_FORMAT);
    identity::get_or_create(store, &format_key, || vec![identity::unfinished(&layout)]).await?;

    if found == Found::Incomplete {
        free_space(store).await?;
    }
    Ok(false)
}

/// What [`delete_if_incomplete`] has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Found {
    Nothing,
    Incomplete,
    Complete,
}

async fn delete_if_incomplete(store: &Store, name: &str) -> Result<Found> {
    let Some(prefix) = store.find_instance(name).await? else {
        return Ok(Found::Nothing);
    };
    let layout = Layout::new(prefix);
    let view = store.view(Consistency::Linearizable).await?;
    if view.get(&layout.state()).await?.is_none() {
        return Ok(Found::Nothing);
    }
    if !identity::is_unfinished(&view, &layout).await? {
        return Ok(Found::Complete);
    }

    if store.is_shared() {
        wait_to_rule_out_running_restore(store, &view, &layout).await?;
    }
    delete_copy(store, name, &layout).await?;
    Ok(Found::Incomplete)
}

/// Sleeps for [`RESTORE_ACTIVITY_WINDOW`], and fails if the keyspace has been written since `view`.
///
/// A restore that is still running looks the same as one that was interrupted, except that each of
/// its batches changes the state record.
async fn wait_to_rule_out_running_restore(
    store: &Store,
    view: &View,
    layout: &Layout,
) -> Result<()> {
    let before = view.get(&layout.state()).await?;
    tokio::time::sleep(RESTORE_ACTIVITY_WINDOW).await;

    let later_view = store.view(Consistency::Linearizable).await?;
    if later_view.get(&layout.state()).await? != before {
        return Err(refused(
            "another process is copying into this keyspace: wait for it to finish",
        ));
    }
    Ok(())
}

/// Deletes the instance `name`. Its limits were set by an operator and are not part of the copy, so
/// they move to a new, empty instance of the same name.
async fn delete_copy(store: &Store, name: &str, layout: &Layout) -> Result<()> {
    let view = store.view(Consistency::Linearizable).await?;
    let overrides = Overrides::load(&view, layout).await?;
    store.remove_instance(name).await?;
    if overrides != Overrides::default() {
        let new_layout = Layout::new(store.instance_prefix(name).await?);
        overrides.save(store, &new_layout).await?;
    }
    Ok(())
}

/// Frees the disk space of a deleted copy, which the next one may need.
async fn free_space(store: &Store) -> Result<()> {
    store.sweep().await?;
    let _ = store.reclaim().await;
    Ok(())
}

/// A restored keyspace that no server has opened yet.
pub struct Mirror<'a> {
    store: &'a Store,
    layout: &'a Layout,
    loader: KeyspaceLoader<'a>,
    state: State,
    /// The IDs of the leases in the copy.
    leases: HashSet<i64>,
}

impl<'a> Mirror<'a> {
    /// Resumes mirroring into a keyspace that was restored or copied from the cluster `source`.
    ///
    /// # Errors
    ///
    /// Fails if the keyspace is a copy of another cluster, a server has opened it, or the store
    /// fails.
    pub async fn open(store: &'a Store, layout: &'a Layout, source: u64) -> Result<Self> {
        let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
        check_resumable(&view, layout, source).await?;

        let key = layout.meta(identity::META_SOURCE);
        let source = Bytes::copy_from_slice(&source.to_be_bytes());
        let leases = lease::all(&view, layout).await?;
        let mut mirror = Self {
            store,
            layout,
            loader: KeyspaceLoader::new(store, layout, Some(&state)),
            state,
            leases: leases.into_iter().map(|(id, _)| id).collect(),
        };

        // Record the source, so that a later run cannot add the changes of another cluster.
        mirror.loader.set(key, source).await?;
        // Clear the alarms that came with the snapshot.
        mirror
            .loader
            .set(layout.meta(alarm::META), alarm::encode(&[]))
            .await?;
        alarm::set_flags(&mut mirror.state, &[]);
        mirror.commit_through(mirror.state.revision).await?;
        Ok(mirror)
    }

    /// Marks the copy as incomplete, so that no server can open it and the next copy replaces it.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be written or another process has taken over the keyspace.
    pub async fn abandon(&mut self) -> Result<()> {
        // Even without pending operations, this commit writes the mark.
        self.loader.commit_incomplete().await
    }

    /// Deletes the copy `name` of the cluster `source`, and reserves its name. This needs no free
    /// space. Fails if [`open`](Self::open) would refuse the copy.
    pub(crate) async fn discard(store: &Store, name: &str, source: u64) -> Result<()> {
        if copied_revision(store, name, source).await?.is_some() {
            let layout = Layout::new(store.instance_prefix(name).await?);
            delete_copy(store, name, &layout).await?;
        }
        has_copy_or_reserve(store, name).await?;
        free_space(store).await
    }

    /// Returns the latest revision in the copy.
    pub fn revision(&self) -> i64 {
        self.state.revision
    }

    /// Returns the source's compacted revision at the time of the restore, or -1 if there was none.
    pub fn compacted(&self) -> i64 {
        self.state.compacted
    }

    /// Returns whether the copy's hash is comparable to the source's. It is not after a revision
    /// bump.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read.
    pub async fn has_sources_hash(&self) -> Result<bool> {
        let key = self.layout.meta(identity::META_BUMPED);
        let (_, bumped) = self
            .store
            .view_and_get(&key, Consistency::Linearizable)
            .await?;
        Ok(bumped.is_none())
    }

    /// Returns the number of changes applied.
    pub fn changes(&self) -> usize {
        self.loader.changes
    }

    pub(crate) fn auth(&self) -> AuthState {
        self.state.auth
    }

    /// Applies and commits the events of the next revisions. `events` must be in order, start right
    /// after the copy's revision, and hold every event of each revision.
    ///
    /// # Errors
    ///
    /// Fails if events are missing or out of order, a key is too long, or the keyspace cannot be
    /// written.
    pub async fn take(&mut self, events: Vec<Event>) -> Result<()> {
        self.load_live_versions(&events).await?;
        let key_bytes_max = self.store.limits().key_bytes;
        let mut at = Revision::first_of(self.state.revision);
        for Event { r#type, kv, .. } in events {
            let kv = kv.ok_or(corrupt_file("event without a key"))?;

            // Watch events carry no sub-revision, so number them here: events at revisions 8, 8
            // and 9 become 8.0, 8.1 and 9.0. Each event must start the next revision, or continue
            // one that is not committed yet.
            if kv.mod_revision > at.main + 1 {
                return Err(refused(
                    "the source skipped changes, as older etcd versions do during a \
                     concurrent compaction: start again with a new data directory or another \
                     --instance",
                ));
            }
            if kv.mod_revision > at.main {
                if self.loader.is_full() {
                    self.commit_through(at.main).await?;
                }
                at = Revision::first_of(kv.mod_revision);
            } else if kv.mod_revision == at.main && at.main > self.state.revision {
                at = at.next();
            } else {
                return Err(corrupt_file("events are out of order"));
            }

            check_key(&kv.key, self.layout, key_bytes_max)?;
            if kv.lease != 0 && !self.leases.contains(&kv.lease) {
                // The event names a lease that the copy does not have. Without a lease record, the
                // key would never expire, so add one with a placeholder TTL.
                self.set_lease(Lease {
                    id: kv.lease,
                    ttl_seconds: UNKNOWN_LEASE_SECONDS,
                    left_seconds: UNKNOWN_LEASE_SECONDS,
                })
                .await?;
            }
            let is_deletion = r#type == EventType::Delete as i32;
            self.loader.change(at, kv, is_deletion).await?;
        }
        self.commit_through(at.main).await
    }

    /// Advances to `revision` without changes. The history up to it counts as compacted, because
    /// every retained revision must have a change.
    pub(crate) async fn skip_to(&mut self, revision: i64) -> Result<()> {
        self.state.compacted = revision;
        self.commit_through(revision).await
    }

    /// Gives the loader the live version of each key in `events`. It needs them to link each change
    /// to the version that it replaces, and to detach the key from its former lease.
    async fn load_live_versions(&mut self, events: &[Event]) -> Result<()> {
        let keys = events
            .iter()
            .filter_map(|event| Some(&event.kv.as_ref()?.key));
        let keys: Vec<_> = keys.collect::<HashSet<_>>().into_iter().collect();

        self.loader.live.clear();
        for chunk in keys.chunks(KEYS_AT_ONCE) {
            let (view, _) =
                lookup::open_view(self.store, self.layout, Consistency::Linearizable).await?;
            let store_keys: Vec<_> = chunk.iter().map(|key| self.layout.current(key)).collect();
            for (key, record) in chunk.iter().zip(view.get_many(&store_keys).await?) {
                if let Some(record) = record {
                    let current = Current::decode(record)?;
                    let known = (current.as_replaced(), current.lease);
                    self.loader.live.insert(Box::from(&key[..]), known);
                }
            }
        }
        Ok(())
    }

    /// Replaces all leases with the source's current ones, and commits them.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be written or another process has taken over the keyspace.
    pub async fn replace_leases(&mut self, leases: &[Lease]) -> Result<()> {
        let ids: HashSet<_> = leases.iter().map(|lease| lease.id).collect();
        let old_ids = std::mem::take(&mut self.leases);
        for id in old_ids.difference(&ids) {
            self.loader.add(Op::Clear(self.layout.lease(*id))).await?;
            self.commit_if_full().await?;
        }
        self.set_leases(leases).await?;
        self.commit_through(self.state.revision).await
    }

    /// Turns the copy into a standby, which a server can open without ending the copying.
    pub(crate) async fn make_standby(mut self, record: StandbyRecord) -> Result<()> {
        let key = self.layout.meta(standby::META);
        self.loader.set(key, record.encode_to_vec().into()).await?;
        self.commit_through(self.state.revision).await
    }

    /// Adds leases, which are committed with the next changes at the latest.
    pub(crate) async fn set_leases(&mut self, leases: &[Lease]) -> Result<()> {
        for lease in leases {
            self.set_lease(*lease).await?;
            self.commit_if_full().await?;
        }
        Ok(())
    }

    async fn set_lease(&mut self, lease: Lease) -> Result<()> {
        self.leases.insert(lease.id);
        let record = lease::undated(lease.ttl_seconds, lease.left_seconds).encode();
        self.loader.set(self.layout.lease(lease.id), record).await
    }

    /// Replaces all users and roles with those of a snapshot file.
    ///
    /// # Errors
    ///
    /// Fails if the file is corrupt, a role is too large, or the keyspace cannot be written.
    pub async fn set_rules(&mut self, database: &Arc<Database>) -> Result<()> {
        check_roles(database, self.store.limits().value_bytes)?;

        // Subspace `u` holds the users and roles.
        let (start, end) = self.layout.subspace(b'u');
        self.loader.add(Op::ClearRange(start, end)).await?;
        self.state.auth = rules(&mut self.loader, self.layout, database).await?;
        self.commit_through(self.state.revision).await
    }

    /// Returns etcd's hash of the copy, given the source's compacted revision.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read or a record is corrupt.
    pub async fn hash(&self, compacted: i64) -> Result<u32> {
        let beginning = Revision::first_of(0);
        let mut hasher = KvHasher::new(self.layout, self.state.revision, compacted, beginning);
        loop {
            let (view, _) =
                lookup::open_view(self.store, self.layout, Consistency::Linearizable).await?;
            match hasher.resume(&view, self.layout).await {
                // The hasher keeps its position, so the next iteration continues in a new view.
                Err(Error::Store(StoreError::ViewExpired)) => {}
                result => return result.map(|result| result.hash),
            }
        }
    }

    /// Commits the pending operations if they fill a batch. Call it only between revisions.
    async fn commit_if_full(&mut self) -> Result<()> {
        if self.loader.is_full() {
            self.commit_through(self.state.revision).await?;
        }
        Ok(())
    }

    /// Commits the pending operations, and marks the copy as complete at `revision`. They must
    /// include every remaining change up to that revision.
    async fn commit_through(&mut self, revision: i64) -> Result<()> {
        self.state.revision = revision;
        self.state.batch = self.loader.next_batch();
        self.loader.commit_complete(&self.state).await
    }
}

/// Returns the revision of the copy named `name`, or `None` if there is no complete copy. It writes
/// nothing, and fails if [`Mirror::open`] would refuse the copy.
pub(crate) async fn copied_revision(store: &Store, name: &str, source: u64) -> Result<Option<i64>> {
    let Some((view, layout)) = complete_keyspace(store, name).await? else {
        return Ok(None);
    };
    check_resumable(&view, &layout, source).await?;
    let state = view.get(&layout.state()).await?;
    Ok(Some(lookup::decode_state(state)?.revision))
}

/// Returns a view of the keyspace `name` and its layout, unless it is missing or incomplete.
pub(super) async fn complete_keyspace(store: &Store, name: &str) -> Result<Option<(View, Layout)>> {
    let Some(prefix) = store.find_instance(name).await? else {
        return Ok(None);
    };
    let layout = Layout::new(prefix);
    let view = store.view(Consistency::Linearizable).await?;
    let has_state = view.get(&layout.state()).await?.is_some();
    let is_complete = has_state && !identity::is_unfinished(&view, &layout).await?;
    Ok(is_complete.then_some((view, layout)))
}

/// Fails unless the keyspace may receive more changes from the cluster `source`.
async fn check_resumable(view: &View, layout: &Layout, source: u64) -> Result<()> {
    if !identity::awaits_first_open(view, layout).await? {
        return Err(refused(
            "a server has opened this keyspace and may have written to it, so it cannot \
             be copied into: use a new data directory or another --instance",
        ));
    }
    let stored_source = view.get(&layout.meta(identity::META_SOURCE)).await?;
    if stored_source.is_some_and(|stored_source| stored_source[..] != source.to_be_bytes()) {
        return Err(refused(
            "this keyspace is a copy of another cluster: use a new data directory or \
             another --instance",
        ));
    }
    Ok(())
}

fn refused(message: &'static str) -> Error {
    StoreError::Fatal(message.into()).into()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{Bump, bucket, restore};
    use super::*;
    use crate::bolt::Writer;
    use crate::mvcc::keyspace::standby::Step;
    use crate::mvcc::tenant::catalog;
    use crate::mvcc::write::apply::standby::Update;
    use crate::mvcc::{Instance, Options};
    use crate::pb::etcdserverpb::{LeaseTimeToLiveRequest, RangeRequest};
    use crate::pb::mvccpb::KeyValue;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Fault, Faulty, Rates};

    const NAME: &str = "copy";
    const SOURCE: u64 = 1;
    const LEASE: i64 = 7;

    /// Restores the snapshot of an empty etcd.
    async fn restored(store: &Store) -> Layout {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        writer.bucket(bucket::KEY).unwrap();
        writer.bucket(bucket::META).unwrap();
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Arc::new(Database::open(file, bytes).unwrap());
        restore(store, NAME, database, Bump::default())
            .await
            .unwrap();
        Layout::new(store.instance_prefix(NAME).await.unwrap())
    }

    /// Returns the event at `revision` for a key that is put in every revision.
    fn put(revision: i64) -> Event {
        Event {
            kv: Some(KeyValue {
                key: "a".into(),
                create_revision: 2,
                mod_revision: revision,
                version: revision - 1,
                lease: LEASE,
                ..KeyValue::default()
            }),
            ..Event::default()
        }
    }

    async fn versions(instance: &Instance) -> Vec<i64> {
        let range = RangeRequest {
            key: "a".into(),
            ..RangeRequest::default()
        };
        let found = instance.range(range).await.unwrap();
        found.kvs.iter().map(|kv| kv.version).collect()
    }

    /// An instance's limits are set before the copy starts and are not part of it.
    #[tokio::test(start_paused = true)]
    async fn abandoned_copy_keeps_the_instance_limits() {
        let faulty = Faulty::new(Store::Memory(Memory::shared()), 0, Rates::default());
        faulty.expire_with_age();
        let store = Store::Faulty(faulty);
        let overrides = Overrides {
            size_bytes: Some(7),
            ..Overrides::default()
        };
        catalog::create(&store, NAME, overrides).await.unwrap();
        let layout = restored(&store).await;
        assert!(has_copy(&store, NAME).await.unwrap());
        let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
        mirror.abandon().await.unwrap();
        let opened = Instance::open(store.clone(), NAME, Options::default()).await;
        assert!(opened.is_err());
        assert!(!has_copy(&store, NAME).await.unwrap());
        let layout = restored(&store).await;
        let view = store.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(Overrides::load(&view, &layout).await, Ok(overrides));
    }

    #[tokio::test]
    async fn first_server_to_open_a_copy_takes_it_over() {
        let store = Store::Memory(Memory::shared());
        let layout = restored(&store).await;
        let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
        mirror.take(vec![put(2), put(3)]).await.unwrap();
        let opened = Instance::open(store.clone(), NAME, Options::default()).await;
        let instance = opened.unwrap();
        let refused = mirror.take(vec![put(4)]).await.unwrap_err().to_string();
        assert!(refused.contains("a server has opened it"), "{refused}");
        assert!(Mirror::open(&store, &layout, SOURCE).await.is_err());
        assert_eq!(versions(&instance).await, [2]);
        // The lease was never fetched from the source, so it has the placeholder TTL.
        let lease = LeaseTimeToLiveRequest {
            id: LEASE,
            keys: true,
        };
        let lease = instance.lease_time_to_live(lease).await.unwrap();
        assert!(lease.ttl > 0 && lease.keys == ["a"], "{lease:?}");
    }

    #[tokio::test]
    async fn late_updates_of_a_standbys_former_leader_have_no_effect() {
        let store = Store::Memory(Memory::shared());
        let layout = restored(&store).await;
        let record = StandbyRecord::new(SOURCE, 0);
        let mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
        mirror.make_standby(record).await.unwrap();
        let open = || Instance::open(store.clone(), NAME, Options::default());
        let (former, leader) = (open().await.unwrap(), open().await.unwrap());
        let revision = |number| Update::Revision(Vec::from_iter(put(number).kv));
        let fence = record.fence;
        let restart = vec![
            revision(2),
            Update::Step(Step::Switch),
            Update::Step(Step::Abort { fence }),
            Update::Step(Step::Switch),
        ];
        leader.update(restart).await.unwrap();
        let late = vec![
            revision(2),
            Update::EndLease(LEASE),
            Update::Step(Step::Promote { fence }),
        ];
        former.update(late).await.unwrap();
        assert!(leader.read_standby_record().await.unwrap().is_switching());
        assert_eq!(leader.copied_leases().await, Ok([(LEASE, 0)].into()));

        let fence = fence + 1;
        leader
            .update(vec![Update::Step(Step::Promote { fence })])
            .await
            .unwrap();
        for late in [revision(3), Update::Step(Step::Abort { fence })] {
            assert_eq!(former.update(vec![late]).await, Err(Error::NotStandby));
        }
        assert_eq!(versions(&former).await, [1]);
    }

    #[tokio::test]
    async fn mirror_continues_despite_store_faults() {
        let faulty = Faulty::new(Store::Memory(Memory::shared()), 1, Rates::default());
        let store = Store::Faulty(faulty.clone());
        let layout = restored(&store).await;
        let faults = [
            Fault::Zombie,
            Fault::UnknownApplied,
            Fault::Conflict,
            Fault::UnknownLost,
            Fault::Zombie,
        ];
        for revision in 2..8 {
            faulty.script(faults.iter().copied().map(Some));
            // Each revision is copied by a separate run.
            let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
            assert_eq!(mirror.revision(), revision - 1);
            mirror.take(vec![put(revision)]).await.unwrap();
        }
        let opened = Instance::open(store.clone(), NAME, Options::default()).await;
        assert_eq!(versions(&opened.unwrap()).await, [6]);
    }

    #[tokio::test]
    async fn interrupted_restore_starts_over() {
        let store = Store::Memory(Memory::new());
        assert_eq!(has_copy(&store, NAME).await, Ok(false));
        let layout = restored(&store).await;
        assert_eq!(has_copy(&store, NAME).await, Ok(true));
        let (_, state) = lookup::open_view(&store, &layout, Consistency::Linearizable)
            .await
            .unwrap();
        let mut loader = KeyspaceLoader::new(&store, &layout, Some(&state));
        loader.commit_incomplete().await.unwrap();
        assert_eq!(has_copy(&store, NAME).await, Ok(false));
        restored(&store).await;
    }

    #[tokio::test]
    async fn non_consecutive_changes_are_rejected() {
        let store = Store::Memory(Memory::new());
        let layout = restored(&store).await;
        let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
        mirror.take(vec![put(2)]).await.unwrap();
        assert!(mirror.take(vec![put(2)]).await.is_err());
        assert!(mirror.take(vec![put(4)]).await.is_err());
        assert!(Mirror::open(&store, &layout, SOURCE + 1).await.is_err());
    }
}
