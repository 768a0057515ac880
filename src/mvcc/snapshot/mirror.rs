//! A restored keyspace that goes on taking in what is written where it is from.
//!
//! It stays as it was restored, with nothing that depends on time or chance, until a server opens it. That one takes it
//! away from here, whatever is under way: see [`settle`](super::first_open).

use super::damaged;
use super::loader::Filling;
use super::restore::{check_key, check_roles, rules};
use crate::bolt::Database;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::identity;
use crate::mvcc::keyspace::{Current, Layout, Revision, State};
use crate::mvcc::maintenance::alarm;
use crate::mvcc::maintenance::hash::Hashing;
use crate::mvcc::tenant::limits::Overrides;
use crate::mvcc::{lease, read};
use crate::pb::etcdserverpb::AlarmMember;
use crate::pb::mvccpb::{Event, event::EventType};
use crate::store::{Consistency, Op, Store, StoreError};
use bytes::Bytes;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

/// Keys whose last versions are read at once: each may have a value of 64 KiB.
const KEYS_AT_ONCE: usize = 256;

/// Seconds that a lease gets until its server is asked for it.
const UNKNOWN_LEASE_SECONDS: i64 = 60;

/// Whoever restores a keyspace writes more often than that.
const AT_WORK_WITHIN: Duration = Duration::from_secs(10);

/// A lease, as its server tells of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lease {
    /// Its id.
    pub id: i64,
    /// Seconds that it was granted for.
    pub ttl_seconds: i64,
    /// Seconds that it has left.
    pub left_seconds: i64,
}

/// Whether there is a keyspace of this name. A part of one, of a restore that was cut off, is of no use to anybody, and
/// is deleted, but for what the instance is allowed; refused while another process is at work on it.
pub async fn has_copy(store: &Store, name: &str) -> Result<bool> {
    let Some(prefix) = store.find_instance(name).await? else {
        return Ok(false);
    };
    let (layout, view) = (
        Layout::new(prefix),
        store.view(Consistency::Linearizable).await?,
    );
    if identity::is_unfinished(&view, &layout).await? {
        if store.is_shared() {
            let before = view.get(&layout.state()).await?;
            tokio::time::sleep(AT_WORK_WITHIN).await;
            let view = store.view(Consistency::Linearizable).await?;
            if view.get(&layout.state()).await? != before {
                return Err(refused(
                    "another process copies into this keyspace: wait for its end",
                ));
            }
        }
        let said = Overrides::load(&view, &layout).await?;
        store.remove_instance(name).await?;
        if said != Overrides::default() {
            let anew = Layout::new(store.instance_prefix(name).await?);
            said.save(store, &anew).await?;
        }
        // The next copy may need the room.
        store.sweep().await?;
        let _ = store.reclaim().await;
        return Ok(false);
    }
    Ok(view.get(&layout.state()).await?.is_some())
}

/// A keyspace that nobody has opened since it was restored.
pub struct Mirror<'a> {
    store: &'a Store,
    layout: &'a Layout,
    filling: Filling<'a>,
    state: State,
    /// The leases that it has.
    leases: HashSet<i64>,
}

impl<'a> Mirror<'a> {
    /// Goes on with what was restored from the cluster `source`, or copied since; refuses what is from elsewhere, and
    /// what a server has opened.
    pub async fn open(store: &'a Store, layout: &'a Layout, source: u64) -> Result<Self> {
        let (view, state) = read::look(store, layout, Consistency::Linearizable).await?;
        if !identity::is_unsettled(&view, layout).await? {
            return Err(refused(
                "a server has opened this keyspace, and nothing is copied over what it may have written: take a new \
                 directory or another --instance",
            ));
        }
        let key = layout.meta(identity::META_SOURCE);
        let known = view.get(&key).await?;
        let source = Bytes::copy_from_slice(&source.to_be_bytes());
        if known.as_ref().is_some_and(|known| *known != source) {
            return Err(refused(
                "this keyspace is a copy of another cluster's: take a new directory or another --instance",
            ));
        }
        let leases = lease::all(&view, layout).await?;
        let mut mirror = Self {
            store,
            layout,
            filling: Filling::new(store, layout, Some(&state)),
            state,
            leases: leases.into_iter().map(|(id, _)| id).collect(),
        };
        mirror.filling.set(key, source).await?;
        mirror.end(state.revision).await?;
        Ok(mirror)
    }

    /// Gives it up: no server can open it any more, and the next copy takes its place.
    pub async fn abandon(&mut self) -> Result<()> {
        self.filling.commit().await
    }

    /// The newest revision that it has.
    pub fn revision(&self) -> i64 {
        self.state.revision
    }

    /// The revision up to which the source was compacted when this was restored; -1: none.
    pub fn compacted(&self) -> i64 {
        self.state.compacted
    }

    /// Whether its source has the same hash of the same keys.
    pub async fn has_sources_hash(&self) -> Result<bool> {
        let key = self.layout.meta(identity::META_BUMPED);
        let (_, bumped) = self.store.look(&key, Consistency::Linearizable).await?;
        Ok(bumped.is_none())
    }

    /// How many changes were taken in.
    pub fn changes(&self) -> usize {
        self.filling.changes
    }

    /// Whether it has these rules of who may do what.
    pub fn has_rules(&self, enabled: bool, revision: u64) -> bool {
        let auth = self.state.auth;
        auth.enabled == enabled && auth.revision == revision
    }

    /// Refuses what its last revision made of a key as its server tells it, if that is something else: then so is its history.
    pub async fn check(&self, Event { r#type, kv, .. }: Event) -> Result<()> {
        let kv = kv.ok_or(damaged("an event"))?;
        let (view, _) = read::look(self.store, self.layout, Consistency::Linearizable).await?;
        let found = match view.get(&self.layout.current(&kv.key)).await? {
            Some(record) => {
                let current = Current::decode(record)?;
                let value = read::value(&view, self.layout, &current.value).await?;
                Some(current.to_key_value(kv.key.clone(), value))
            }
            None => None,
        };
        let told = (r#type != EventType::Delete as i32).then_some(kv);
        match found == told {
            true => Ok(()),
            false => Err(refused(
                "the copy has another history than its server, which may be another one, or was put back: begin again with a \
                 new directory or another --instance",
            )),
        }
    }

    /// Takes in all changes of the next revisions, in their order.
    pub async fn take(&mut self, events: Vec<Event>) -> Result<()> {
        self.know(&events).await?;
        let key_bytes_max = self.store.limits().key_bytes;
        let mut at = Revision::first_of(self.state.revision);
        for Event { r#type, kv, .. } in events {
            let kv = kv.ok_or(damaged("an event"))?;
            if kv.mod_revision > at.main + 1 {
                return Err(refused(
                    "the server has left out changes, as older etcds do where history is compacted meanwhile: begin again with a \
                     new directory or another --instance",
                ));
            }
            if kv.mod_revision > at.main {
                if self.filling.is_full() {
                    self.end(at.main).await?;
                }
                at = Revision::first_of(kv.mod_revision);
            } else if kv.mod_revision == at.main && at.main > self.state.revision {
                at = at.next();
            } else {
                return Err(damaged("the order of events"));
            }
            check_key(&kv.key, self.layout, key_bytes_max)?;
            if kv.lease != 0 && !self.leases.contains(&kv.lease) {
                // Without one its keys would stay for ever.
                self.set_lease(Lease {
                    id: kv.lease,
                    ttl_seconds: UNKNOWN_LEASE_SECONDS,
                    left_seconds: UNKNOWN_LEASE_SECONDS,
                })
                .await?;
            }
            let is_deletion = r#type == EventType::Delete as i32;
            self.filling.change(at, kv, is_deletion).await?;
        }
        self.end(at.main).await
    }

    /// Reads which versions these events replace.
    async fn know(&mut self, events: &[Event]) -> Result<()> {
        let keys = events
            .iter()
            .filter_map(|event| Some(&event.kv.as_ref()?.key));
        let keys: Vec<_> = keys.collect::<HashSet<_>>().into_iter().collect();
        self.filling.live.clear();
        for keys in keys.chunks(KEYS_AT_ONCE) {
            let (view, _) = read::look(self.store, self.layout, Consistency::Linearizable).await?;
            let records: Vec<_> = keys.iter().map(|key| self.layout.current(key)).collect();
            for (key, record) in keys.iter().zip(view.get_many(&records).await?) {
                if let Some(record) = record {
                    let current = Current::decode(record)?;
                    let known = (current.as_replaced(), current.lease);
                    self.filling.live.insert(Box::from(&key[..]), known);
                }
            }
        }
        Ok(())
    }

    /// Has these leases and alarms from now on, and no others: no revision tells of them.
    pub async fn set_present(&mut self, leases: &[Lease], alarms: &[AlarmMember]) -> Result<()> {
        let ids: HashSet<_> = leases.iter().map(|lease| lease.id).collect();
        let before = std::mem::take(&mut self.leases);
        for id in before.difference(&ids) {
            self.filling.add(Op::Clear(self.layout.lease(*id))).await?;
            self.end_if_full().await?;
        }
        for lease in leases {
            self.set_lease(*lease).await?;
            self.end_if_full().await?;
        }
        let alarm = self.layout.meta(alarm::META);
        self.filling.set(alarm, alarm::encode(alarms)).await?;
        alarm::note(&mut self.state, alarms);
        self.end(self.state.revision).await
    }

    async fn set_lease(&mut self, lease: Lease) -> Result<()> {
        self.leases.insert(lease.id);
        let record = lease::undated(lease.ttl_seconds, lease.left_seconds).encode();
        self.filling.set(self.layout.lease(lease.id), record).await
    }

    /// Has the users and roles of a file from now on, and no others.
    pub async fn set_rules(&mut self, database: &Arc<Database>) -> Result<()> {
        check_roles(database, self.store.limits().value_bytes)?;
        let (start, end) = self.layout.subspace(b'u');
        self.filling.add(Op::ClearRange(start, end)).await?;
        self.state.auth = rules(&mut self.filling, self.layout, database).await?;
        self.end(self.state.revision).await
    }

    /// etcd's hash of it, where the source is compacted up to a revision.
    pub async fn hash(&self, compacted: i64) -> Result<u32> {
        let beginning = Revision::first_of(0);
        let mut hashing = Hashing::new(self.layout, self.state.revision, compacted, beginning);
        loop {
            let (view, _) = read::look(self.store, self.layout, Consistency::Linearizable).await?;
            match hashing.go_on(&view, self.layout).await {
                // It goes on from where it is.
                Err(Error::Store(StoreError::ViewExpired)) => {}
                told => return told.map(|told| told.hash),
            }
        }
    }

    async fn end_if_full(&mut self) -> Result<()> {
        match self.filling.is_full() {
            true => self.end(self.state.revision).await,
            false => Ok(()),
        }
    }

    /// Writes what there is so far: all changes up to a revision.
    async fn end(&mut self, revision: i64) -> Result<()> {
        self.state.revision = revision;
        self.state.batch = self.filling.next_batch();
        self.filling.end(&self.state).await
    }
}

fn refused(sentence: &'static str) -> Error {
    StoreError::Fatal(sentence.into()).into()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{Bump, bucket, restore};
    use super::*;
    use crate::bolt::Writer;
    use crate::mvcc::tenant::catalog;
    use crate::mvcc::{Instance, Options};
    use crate::pb::etcdserverpb::{LeaseTimeToLiveRequest, RangeRequest};
    use crate::pb::mvccpb::KeyValue;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Fault, Faulty, Rates};

    const NAME: &str = "copy";
    const SOURCE: u64 = 1;
    const LEASE: i64 = 7;

    /// What an etcd without keys has.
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

    /// The change of a key that was put in each revision.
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

    /// Its bounds are said before there is anything, and are not part of what is given up.
    #[tokio::test]
    async fn a_copy_that_is_given_up_leaves_what_the_instance_is_allowed() {
        let store = Store::Memory(Memory::shared());
        let said = Overrides {
            size_bytes: Some(7),
            ..Overrides::default()
        };
        catalog::create(&store, NAME, said).await.unwrap();
        let layout = restored(&store).await;
        assert!(has_copy(&store, NAME).await.unwrap());
        let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
        mirror.abandon().await.unwrap();
        let opened = Instance::open(store.clone(), NAME, Options::default()).await;
        assert!(opened.is_err());
        assert!(!has_copy(&store, NAME).await.unwrap());
        let layout = restored(&store).await;
        let view = store.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(Overrides::load(&view, &layout).await, Ok(said));
    }

    #[tokio::test]
    async fn the_first_server_that_opens_a_copy_has_it() {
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
        // Nobody was asked for its lease yet.
        let lease = LeaseTimeToLiveRequest {
            id: LEASE,
            keys: true,
        };
        let lease = instance.lease_time_to_live(lease).await.unwrap();
        assert!(lease.ttl > 0 && lease.keys == ["a"], "{lease:?}");
    }

    #[tokio::test]
    async fn a_copy_goes_on_whatever_becomes_of_single_attempts() {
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
            // Each is a run of its own.
            let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
            assert_eq!(mirror.revision(), revision - 1);
            mirror.take(vec![put(revision)]).await.unwrap();
        }
        let opened = Instance::open(store.clone(), NAME, Options::default()).await;
        assert_eq!(versions(&opened.unwrap()).await, [6]);
    }

    #[tokio::test]
    async fn a_restore_that_was_cut_off_is_begun_anew() {
        let store = Store::Memory(Memory::new());
        assert_eq!(has_copy(&store, NAME).await, Ok(false));
        let layout = restored(&store).await;
        assert_eq!(has_copy(&store, NAME).await, Ok(true));
        let (_, state) = read::look(&store, &layout, Consistency::Linearizable)
            .await
            .unwrap();
        let mut filling = Filling::new(&store, &layout, Some(&state));
        filling.commit().await.unwrap();
        assert_eq!(has_copy(&store, NAME).await, Ok(false));
        restored(&store).await;
    }

    #[tokio::test]
    async fn changes_that_do_not_follow_are_refused() {
        let store = Store::Memory(Memory::new());
        let layout = restored(&store).await;
        let mut mirror = Mirror::open(&store, &layout, SOURCE).await.unwrap();
        mirror.take(vec![put(2)]).await.unwrap();
        assert!(mirror.take(vec![put(2)]).await.is_err());
        assert!(mirror.take(vec![put(4)]).await.is_err());
        mirror.check(put(2)).await.unwrap();
        let mut other = put(2);
        other.kv.as_mut().unwrap().value = "other".into();
        let deletion = Event {
            r#type: EventType::Delete.into(),
            ..put(2)
        };
        for other in [other, deletion] {
            let refused = mirror.check(other).await.unwrap_err().to_string();
            assert!(refused.contains("another history"), "{refused}");
        }
        assert!(Mirror::open(&store, &layout, SOURCE + 1).await.is_err());
    }
}
