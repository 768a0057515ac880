//! Calls about the keyspace as a whole: alarms, downgrades, hashes, snapshots, status.

use super::{Inner, Instance, mismatched};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::Layout;
use crate::mvcc::maintenance::corruption_check;
use crate::mvcc::maintenance::corruption_check::{Comparison, Told};
use crate::mvcc::maintenance::hash;
use crate::mvcc::maintenance::hash::Hashing;
use crate::mvcc::maintenance::{alarm, compaction, downgrade};
use crate::mvcc::read::pinned::Views;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::mvcc::{read, snapshot};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::downgrade_request::DowngradeAction;
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, Leadership, Progress, Usage, View};
use std::fs::File;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

/// How long a defragmentation waits for what was compacted to be deleted: etcd's client waits for five
/// seconds in all.
const DELETION_TIMEOUT: Duration = Duration::from_secs(3);

/// What `Maintenance.Status` and the health endpoints ask of an instance.
#[derive(Debug, Clone)]
pub struct InstanceStatus {
    /// Cluster and member id, current revision and term.
    pub header: ResponseHeader,
    /// Who leads.
    pub leadership: Leadership,
    /// How far this server is in the log that the servers share; where there is none, in the
    /// running numbers of durable batches.
    pub progress: Progress,
    /// Space taken.
    pub usage: Usage,
    /// Most bytes that the keyspace may take.
    pub quota_bytes: Option<u64>,
    /// Raised alarms.
    pub alarms: Vec<AlarmMember>,
    /// Whether a downgrade is under way, and to which version.
    pub downgrade: DowngradeInfo,
}

/// A keyspace and its history as a file of etcd's, which no directory names.
pub struct SnapshotFile {
    /// The file.
    pub file: File,
    /// Given back when it is gone.
    _places: [OwnedSemaphorePermit; 2],
}

impl Instance {
    /// Reads, raises and clears alarms.
    pub async fn alarm(&self, request: AlarmRequest) -> Result<AlarmResponse> {
        if request.action == AlarmAction::Get as i32 {
            self.check_rate(0)?;
            self.check_known().await?;
            let (view, state) = self.view(false).await?;
            let alarms = self.alarms(&view).await?;
            return Ok(AlarmResponse {
                header: Some(self.header_at(state.revision)),
                alarms: alarm::matching(alarms, &request),
            });
        }
        match self.submit(Request::Alarm(request)).await? {
            Response::Alarm(mut response) => {
                response.header = Some(self.header());
                Ok(response)
            }
            other => mismatched(&other),
        }
    }

    /// The alarms that are raised, as far as this server has heard: it asks nobody.
    pub async fn raised(&self) -> Result<Vec<AlarmMember>> {
        let (view, _) = self.view(true).await?;
        self.alarms(&view).await
    }

    async fn alarms(&self, view: &View) -> Result<Vec<AlarmMember>> {
        alarm::decode(view.get(&self.inner.layout.meta(alarm::META)).await?)
    }

    /// Begins or cancels a downgrade, or says whether one could begin. What is wrong with the request
    /// is only told to those who may make it.
    pub async fn change_downgrade(
        &self,
        action: Result<DowngradeAction>,
        target: Result<String>,
    ) -> Result<()> {
        self.check_operator().await?;
        let request = DowngradeRequest {
            action: action?.into(),
            version: target?,
        };
        match self.submit(Request::Downgrade(request)).await? {
            Response::Downgrade(_) => Ok(()),
            other => mismatched(&other),
        }
    }

    /// Whether a downgrade is under way, and to which version.
    pub async fn downgrade(&self) -> Result<DowngradeInfo> {
        let view = self.inner.store.view(Consistency::Serializable).await?;
        self.downgrade_at(&view).await
    }

    async fn downgrade_at(&self, view: &View) -> Result<DowngradeInfo> {
        downgrade::decode(view.get(&self.inner.layout.meta(downgrade::META)).await?)
    }

    /// A hash of the keyspace at its newest revision, as [`hash_kv`](Self::hash_kv) tells it, and of the leases.
    /// These have no revisions: they are hashed as they are once the keyspace is read.
    pub async fn hash(&self) -> Result<HashResponse> {
        self.check_rate(0)?;
        self.check_admin().await?;
        let (view, _) = self.view(true).await?;
        let told = self.hash_at(0, view, true).await?;
        Ok(HashResponse {
            header: Some(self.header_at(told.revision)),
            hash: told.hash,
        })
    }

    /// etcd's hash of the keyspace at a revision; 0 is the newest. What was told of a revision before it was
    /// compacted is told of it afterwards, too.
    pub async fn hash_kv(&self, request: HashKvRequest) -> Result<HashKvResponse> {
        self.check_rate(0)?;
        self.check_admin().await?;
        let (view, state) = self.view(true).await?;
        let remembered = &self.inner.hashes;
        let known = match request.revision <= state.compacted {
            true => remembered.lock().of(request.revision),
            false => None,
        };
        let told = match known {
            Some(told) => told,
            None => {
                let told = self.hash_at(request.revision, view, false).await?;
                if told.revision > state.compacted {
                    remembered.lock().keep(told);
                }
                told
            }
        };
        Ok(HashKvResponse {
            header: Some(self.header_at(state.revision)),
            hash: told.hash,
            compact_revision: told.compacted,
            hash_revision: told.revision,
        })
    }

    async fn hash_at(&self, revision: i64, view: View, with_leases: bool) -> Result<Told> {
        let Inner { store, layout, .. } = &*self.inner;
        let mut views = Views::begin(store, layout, view).await?;
        let mut begun = None;
        let told = loop {
            let hashing = async {
                let hashing = match &mut begun {
                    Some(hashing) => hashing,
                    None => begun.insert(begin_hash(&views, layout, revision).await?),
                };
                let mut told = hashing.go_on(&views.view, layout).await?;
                if with_leases {
                    told.hash = hash::with_leases(told.hash, &views.view, layout).await?;
                }
                Ok::<_, Error>(told)
            };
            match hashing.await {
                Err(error) => match views.renew(error).await {
                    Ok(true) => {}
                    Ok(false) => begun = None,
                    Err(error) => break Err(error),
                },
                told => break told,
            }
        };
        views.end().await;
        told
    }

    /// What this server has at a revision, 0 being the newest, for one that has all up to there. It is read,
    /// not remembered: a disk may have changed it since.
    pub async fn tell(&self, revision: i64) -> Result<Told> {
        // What the other has seen committed is here after this.
        self.inner.store.view(Consistency::Linearizable).await?;
        let (view, _) = self.view(true).await?;
        self.hash_at(revision, view, false).await
    }

    /// Compares this server's keyspace with those of others.
    pub async fn compare(&self, others: &dyn corruption_check::Others) -> Result<Comparison> {
        let own = self.tell(0).await?;
        let told = others.ask(own.revision).await;
        Ok(Comparison::new(self.inner.member_id, own, &told))
    }

    /// Raises the alarm CORRUPT for a member.
    pub async fn raise_corrupt(&self, member_id: u64) -> Result<()> {
        self.raise(AlarmType::Corrupt, member_id).await
    }

    pub(super) async fn raise(&self, alarm: AlarmType, member_id: u64) -> Result<()> {
        let raised = AlarmRequest {
            action: AlarmAction::Activate.into(),
            member_id,
            alarm: alarm.into(),
        };
        let call = Call::of_server(Request::Alarm(raised));
        self.inner.sequencer.submit(call).await.map(drop)
    }

    /// The keyspace and its history as a file; `version` is the storage version it is marked with. While
    /// there are too many such files, it waits for one to go.
    pub async fn snapshot(&self, version: String) -> Result<SnapshotFile> {
        self.check_rate(0)?;
        self.check_admin().await?;
        let Inner {
            store,
            layout,
            options,
            ..
        } = &*self.inner;
        let places = timeout(options.request_timeout, self.snapshot_places()).await;
        let places = places.unwrap_or(Err(Error::TooManySnapshots))?;
        let about = snapshot::About {
            version,
            index: self.progress().applied,
            term: self.inner.leadership.borrow().term,
            member_id: self.inner.member_id,
        };
        Ok(SnapshotFile {
            file: snapshot::save(store, layout, &about, &options.scratch).await?,
            _places: places,
        })
    }

    async fn snapshot_places(&self) -> Result<[OwnedSemaphorePermit; 2]> {
        let own = self.inner.snapshots.clone().acquire_owned().await;
        let shared = self.inner.options.snapshots.clone().acquire_owned().await;
        Ok([
            own.map_err(|_| Error::Stopped)?,
            shared.map_err(|_| Error::Stopped)?,
        ])
    }

    /// Gives freed space back to the disk, with that of the last compaction.
    pub async fn defragment(&self) -> Result<DefragmentResponse> {
        self.check_operator().await?;
        let deleted = compaction::wait(self.inner.deletion.clone(), self.state().compacted);
        // What cannot be deleted soon is left for the next time.
        let _ = timeout(DELETION_TIMEOUT, deleted).await;
        self.inner.store.reclaim().await?;
        Ok(DefragmentResponse::default())
    }

    /// Bytes that the keyspace may take; `None`: any number.
    pub(super) fn quota_bytes(&self) -> Option<u64> {
        let allowed = self.allowance().size_bytes;
        let quotas = [allowed, self.inner.options.quota_bytes];
        quotas.into_iter().flatten().min()
    }

    /// How far the log has come, as this server knows it.
    pub fn progress(&self) -> Progress {
        self.progress_at(0)
    }

    /// The same, where a view is of this batch, which may be older or newer than what this server has
    /// said already.
    fn progress_at(&self, batch: u64) -> Progress {
        let batches = batch.max(self.state().batch.sequence);
        // The log is of all tenants together.
        let log = self.inner.store.progress();
        log.filter(|_| !self.inner.options.is_tenant)
            .unwrap_or(Progress {
                committed: batches,
                applied: batches,
                is_learner: self.is_learner(),
                ..Progress::default()
            })
    }

    /// State for status and health.
    pub async fn status(&self) -> Result<InstanceStatus> {
        self.check_rate(0)?;
        self.check_known().await?;
        let (view, state) = self.view(true).await?;
        let leadership = *self.inner.leadership.borrow();
        // A tenant is told of itself: most stores' sizes are of all together.
        let usage = match self.inner.options.is_tenant {
            true => self.own_usage().await?,
            false => self.inner.store.usage(self.inner.layout.prefix()).await?,
        };
        Ok(InstanceStatus {
            header: self.header_at(state.revision),
            leadership,
            progress: self.progress_at(state.batch.sequence),
            usage,
            quota_bytes: self.bound(usage.allocated_bytes),
            alarms: self.alarms(&view).await?,
            downgrade: self.downgrade_at(&view).await?,
        })
    }
}

/// The hash at a revision, 0 being the newest.
async fn begin_hash(views: &Views<'_>, layout: &Layout, revision: i64) -> Result<Hashing> {
    let state = read::state(&views.view, layout).await?;
    let revision = match revision {
        0 => state.revision,
        revision => revision,
    };
    if revision > 0 && revision < state.compacted {
        return Err(Error::Compacted);
    }
    if revision > state.revision {
        return Err(Error::FutureRevision);
    }
    Ok(Hashing::new(layout, revision, state.compacted, views.next))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bolt::Database;
    use crate::mvcc::Options;
    use crate::mvcc::keyspace::BLOB_THRESHOLD_BYTES;
    use crate::mvcc::tests::servers::{LEADS, Server};
    use crate::store::raft::tests::alone;
    use crate::store::testing::faulty::{Faulty, Rates};
    use crate::store::{Store, StoreError, memory::Memory};
    use std::sync::Arc;
    use tokio::sync::Semaphore;
    use tokio::time::sleep;

    #[tokio::test]
    async fn no_more_snapshots_are_there_than_may_be() {
        let options = Options {
            request_timeout: Duration::from_millis(100),
            snapshots: Arc::new(Semaphore::new(3)),
            ..Options::default()
        };
        let store = Store::Memory(Memory::new());
        let open = async |name| {
            let opened = Instance::open(store.clone(), name, options.clone()).await;
            opened.unwrap()
        };
        let (one, other) = (open("one").await, open("other").await);
        let take = async |instance: &Instance| instance.snapshot("3.7.0".to_owned()).await;
        let first = take(&one).await.unwrap();
        let _second = take(&one).await.unwrap();
        assert_eq!(take(&one).await.err(), Some(Error::TooManySnapshots));
        let _third = take(&other).await.expect("one leaves places to others");
        assert_eq!(take(&other).await.err(), Some(Error::TooManySnapshots));
        drop(first);
        take(&other).await.expect("a file is gone");
        one.close().await;
        other.close().await;
    }

    /// That of all together would say how much the others write.
    #[tokio::test]
    async fn a_tenants_snapshot_has_an_index_of_his_own() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::Raft(alone(root.path()));
        let options = Options {
            is_tenant: true,
            ..Options::default()
        };
        let opened = Instance::open(store.clone(), "tenant", options).await;
        let tenant = opened.unwrap();
        let log = store.progress().unwrap().applied;
        let file = tenant.snapshot("3.7.0".to_owned()).await.unwrap().file;
        let bytes = file.metadata().unwrap().len();
        let database = Database::open(file, bytes).unwrap();
        let mut index = None;
        let meta = database.bucket("meta").unwrap().unwrap();
        meta.walk::<Error>(|key, value, _| {
            if key == b"consistent_index" {
                index = Some(u64::from_be_bytes(value.try_into().unwrap()));
            }
            Ok(())
        })
        .unwrap();
        assert!(index.unwrap() < log, "{index:?} of {log}");
        tenant.close().await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_defragmentation_comes_after_the_deletion_of_what_was_compacted() {
        let server = Server::open(&Memory::shared(), "one", LEADS).await;
        server.put("key", "1", 0).await;
        let newest = server.put("key", "2", 0).await;
        let revision = newest.header.unwrap().revision;
        let request = CompactionRequest {
            revision,
            physical: false,
        };
        server.instance.compact(request).await.unwrap();
        server.instance.defragment().await.unwrap();
        let complete = server.instance.inner.deletion.borrow().complete;
        assert_eq!(complete, revision);
        server.instance.close().await;
    }

    /// How often a hash is asked for whose view may expire before anything is read in it.
    const ATTEMPTS: usize = 100;

    #[tokio::test]
    async fn a_hash_is_the_same_when_its_view_expires() {
        let store = Faulty::new(Store::Memory(Memory::new()), 1, Rates::default());
        let opened = Instance::open(Store::Faulty(store.clone()), "hashed", Options::default());
        let instance = opened.await.unwrap();
        // Each value takes a read, and a view that expires lasts for fewer.
        for number in 0..64u8 {
            let put = PutRequest {
                key: vec![number].into(),
                value: vec![number; BLOB_THRESHOLD_BYTES + 1].into(),
                ..PutRequest::default()
            };
            instance.put(put).await.unwrap();
        }
        let of_keys = instance.hash().await.unwrap();
        let lease = LeaseGrantRequest { ttl: 1000, id: 1 };
        instance.lease_grant(lease).await.unwrap();
        let expected = instance.hash().await.unwrap();
        assert_ne!(expected.hash, of_keys.hash);
        store.set_rates(Rates {
            view_expired: 1.0,
            ..Rates::default()
        });
        let mut told = instance.hash().await;
        for _ in 1..ATTEMPTS {
            if told != Err(Error::Store(StoreError::ViewExpired)) {
                break;
            }
            told = instance.hash().await;
        }
        assert_eq!(told, Ok(expected));
        store.set_rates(Rates::default());
        instance.close().await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_hash_goes_on_when_its_store_is_back() {
        let server = Server::open(&Memory::new(), "one", LEADS).await;
        server.put("key", "value", 0).await;
        let expected = server.instance.hash().await.unwrap();
        server.store.slow_down(Duration::from_secs(1));
        // It begins while the first page is read.
        let outage = async {
            sleep(Duration::from_millis(500)).await;
            server.store.set_rates(Rates {
                unavailable: 1.0,
                ..Rates::default()
            });
            sleep(Duration::from_secs(10)).await;
            server.store.set_rates(Rates::default());
        };
        let (told, ()) = tokio::join!(server.instance.hash(), outage);
        assert_eq!(told, Ok(expected));
        server.instance.close().await;
    }
}
