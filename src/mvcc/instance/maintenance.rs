//! The Maintenance API: alarms, downgrades, hashes, snapshots and status.

use super::corruption_check::{Comparison, KvHash};
use super::{Inner, Instance, corruption_check, unexpected_response};
use crate::error::{Error, Result};
use crate::memory::Reservation;
use crate::mvcc::auth::{Caller, Credentials};
use crate::mvcc::keyspace::bump::{log_clock_warning, revision_at_least};
use crate::mvcc::keyspace::{Layout, State, clock, identity, lookup};
use crate::mvcc::maintenance::hash::KvHasher;
use crate::mvcc::maintenance::{compaction, hash};
use crate::mvcc::read::pinned::Views;
use crate::mvcc::snapshot;
use crate::mvcc::watch::JUMP_MIN;
use crate::mvcc::write::apply::standby::Update;
use crate::mvcc::write::apply::{alarm, downgrade};
use crate::mvcc::write::request::{Call, Request, Response};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::downgrade_request::DowngradeAction;
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, Leadership, Progress, Replica, StoreError, Usage, View};
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;

/// How long defragmentation waits for compaction to finish deleting. etcd's client times out after
/// five seconds in total.
const DELETION_TIMEOUT: Duration = Duration::from_secs(3);

/// A snapshot that waits in line for this long is logged.
const SNAPSHOT_WAIT_WARNING: Duration = Duration::from_secs(10);

/// The data behind `Maintenance.Status` and the health endpoints.
#[derive(Debug, Clone)]
pub struct InstanceStatus {
    /// Cluster ID, member ID, current revision and term.
    pub header: ResponseHeader,
    /// The current leader and term.
    pub leadership: Leadership,
    /// This server's position in the Raft log or, without one, in the sequence of committed
    /// batches.
    pub progress: Progress,
    /// Storage in use.
    pub usage: Usage,
    /// Maximum size of the keyspace in bytes.
    pub quota_bytes: Option<u64>,
    /// Active alarms.
    pub alarms: Vec<AlarmMember>,
    /// Whether a downgrade is enabled, and its target version.
    pub downgrade: DowngradeInfo,
}

/// What a hash covers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum HashScope {
    Keys,
    KeysAndLeases,
}

impl Instance {
    /// Lists, raises or clears alarms. The list has NOSPACE for as long as the store is full.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission or the store cannot be read or written.
    pub async fn alarm(&self, request: AlarmRequest) -> Result<AlarmResponse> {
        if request.action == AlarmAction::Get as i32 {
            self.check_rate(0)?;
            self.check_known().await?;
            let (view, state) = self.view(Consistency::Linearizable).await?;
            let mut alarms = self.alarms(&view).await?;
            // Health checks look for alarms. This one is not stored, so it ends once there is space.
            if self.inner.store.is_full() && !state.no_space {
                alarms.push(AlarmMember {
                    member_id: self.member_id(),
                    alarm: AlarmType::Nospace.into(),
                });
            }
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
            other => unexpected_response(&other),
        }
    }

    /// Returns the active alarms, using a serializable read.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read.
    pub async fn raised(&self) -> Result<Vec<AlarmMember>> {
        let (view, _) = self.view_of(Replica::Available).await?;
        self.alarms(&view).await
    }

    async fn alarms(&self, view: &View) -> Result<Vec<AlarmMember>> {
        alarm::decode(view.get(&self.inner.layout.meta(alarm::META)).await?)
    }

    /// Validates, enables or cancels a downgrade. Errors in `action` and `target` are reported only
    /// to authorized callers.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, the request is invalid in the current state or the
    /// commit fails.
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
            other => unexpected_response(&other),
        }
    }

    /// Returns whether a downgrade is enabled, and its target version.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read.
    pub async fn downgrade(&self) -> Result<DowngradeInfo> {
        let available = self.inner.store.reading(Replica::Available);
        let view = available.view(Consistency::Serializable).await?;
        self.downgrade_at(&view).await
    }

    async fn downgrade_at(&self, view: &View) -> Result<DowngradeInfo> {
        downgrade::decode(view.get(&self.inner.layout.meta(downgrade::META)).await?)
    }

    /// Returns a hash of the keyspace at the current revision, as in [`hash_kv`](Self::hash_kv),
    /// combined with the leases. Leases have no revisions, so they are hashed as they are after the
    /// keys have been read.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks the root role or the store cannot be read.
    pub async fn hash(&self) -> Result<HashResponse> {
        self.check_rate(0)?;
        self.check_admin().await?;
        let (view, _) = self.view_of(Replica::Own).await?;
        let digest = self.hash_at(0, view, HashScope::KeysAndLeases).await?;
        Ok(HashResponse {
            header: Some(self.header_at(digest.revision)),
            hash: digest.hash,
        })
    }

    /// Returns etcd's hash of the keyspace at a revision, or at the current one for 0. A hash that
    /// was computed before its revision was compacted remains available.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks the root role, the revision is unavailable or the store cannot be
    /// read.
    pub async fn hash_kv(&self, request: HashKvRequest) -> Result<HashKvResponse> {
        self.check_rate(0)?;
        self.check_admin().await?;

        let (mut view, mut state) = self.view_of(Replica::Own).await?;
        // A member whose own copy lags serves reads from a peer. A client may thus have seen
        // revision 100 here while the copy is at 90. That is not a future revision, so wait for the
        // copy.
        let is_served_but_not_copied =
            (state.revision + 1..=self.state().revision).contains(&request.revision);
        if is_served_but_not_copied {
            (view, state) = self.newest_own_view().await?;
        }

        let hash_cache = &self.inner.hashes;
        let cached = if request.revision <= state.compacted {
            hash_cache.lock().get(request.revision)
        } else {
            None
        };
        let digest = match cached {
            Some(digest) => digest,
            None => {
                let digest = self
                    .hash_at(request.revision, view, HashScope::Keys)
                    .await?;
                if digest.revision > state.compacted {
                    hash_cache.lock().insert(digest);
                }
                digest
            }
        };

        Ok(HashKvResponse {
            header: Some(self.header_at(state.revision)),
            hash: digest.hash,
            compact_revision: digest.compacted,
            hash_revision: digest.revision,
        })
    }

    /// Waits until this server's own copy has every acknowledged write.
    async fn newest_own_view(&self) -> Result<(View, State)> {
        let store = self.inner.store.reading(Replica::Own);
        self.view_in(&store, Consistency::Linearizable).await
    }

    /// Computes a hash on the threads for long work.
    async fn hash_at(&self, revision: i64, view: View, scope: HashScope) -> Result<KvHash> {
        let instance = self.clone();
        let task = async move { instance.read_hash(revision, view, scope).await };
        self.inner.resources.long.run(task).await
    }

    /// Computes a hash, starting in `view`.
    ///
    /// Hashing a large keyspace can outlast a view. The hasher is therefore kept between attempts,
    /// and continues in a new view where possible. If memory runs out, the hasher is dropped, and
    /// the hash starts over once more memory has been reserved.
    async fn read_hash(&self, revision: i64, view: View, scope: HashScope) -> Result<KvHash> {
        // The hash of another member's copy would hide a corruption of this one.
        let store = &self.inner.store.reading(Replica::Own);
        let layout = &self.inner.layout;
        debug_assert!(view.remote().is_none());

        let mut views = Views::begin(store, layout, view).await?;
        let mut in_progress = None;
        let mut memory = Reservation::new(&self.inner.resources.memory, None);
        let digest = loop {
            let attempt = async {
                let hasher = match &mut in_progress {
                    Some(hasher) => hasher,
                    None => in_progress.insert(begin_hash(&views, layout, revision).await?),
                };
                let mut digest = hasher
                    .resume_within(&views.view, layout, &mut memory)
                    .await?;
                if scope == HashScope::KeysAndLeases {
                    digest.hash = hash::with_leases(digest.hash, &views.view, layout).await?;
                }
                Ok::<_, Error>(digest)
            };

            match attempt.await {
                Err(Error::MemoryLimit) => {
                    in_progress = None;
                    if let Err(error) = memory.wait().await {
                        break Err(error);
                    }
                }
                Err(error) => match views.renew(error).await {
                    // The hash can continue in the new view.
                    Ok(true) => {}
                    Ok(false) => {
                        // The hash must start over.
                        in_progress = None;
                        memory.restart();
                    }
                    Err(error) => break Err(error),
                },
                digest => break digest,
            }
        };

        views.end().await;
        digest
    }

    /// Hashes this server's data at a revision (0 for the current one) for a corruption check. The
    /// hash is never cached, because the data on disk may have become corrupt since.
    ///
    /// # Errors
    ///
    /// Fails if the revision is unavailable or the store cannot be read.
    pub async fn compute_hash(&self, revision: i64) -> Result<KvHash> {
        // A linearizable read ensures that this server has everything the requesting member saw
        // committed.
        let (view, _) = self.newest_own_view().await?;
        self.hash_at(revision, view, HashScope::Keys).await
    }

    /// Compares this server's hash with those of the other members.
    ///
    /// # Errors
    ///
    /// Fails if this server's own hash cannot be computed.
    pub async fn compare(&self, others: &dyn corruption_check::PeerHashes) -> Result<Comparison> {
        let own = self.compute_hash(0).await?;
        let others_hashes = others.ask(own.revision).await;
        Ok(Comparison::new(self.inner.member_id, own, &others_hashes))
    }

    /// Raises the CORRUPT alarm for a member.
    ///
    /// # Errors
    ///
    /// Fails if the alarm cannot be committed.
    pub async fn raise_corrupt(&self, member_id: u64) -> Result<()> {
        self.raise(AlarmType::Corrupt, member_id).await
    }

    pub(super) async fn raise(&self, alarm: AlarmType, member_id: u64) -> Result<()> {
        let request = AlarmRequest {
            action: AlarmAction::Activate.into(),
            member_id,
            alarm: alarm.into(),
        };
        let call = Call::internal(Request::Alarm(request));
        self.inner.sequencer.submit(call).await.map(drop)
    }

    /// Streams a snapshot of the keyspace and its history, marked with the storage version `version`.
    /// It waits if too many snapshots are open, and returns once the first part is ready, with a
    /// warning if the snapshot may lack acknowledged writes.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks the root role, or if the store cannot be read.
    pub(crate) async fn stream_snapshot(
        &self,
        version: String,
        credentials: &Credentials,
    ) -> Result<(
        impl Stream<Item = Result<snapshot::Part>> + Send + use<>,
        Option<String>,
    )> {
        self.check_rate(0)?;
        self.check_admin().await?;

        let mut acquisition = std::pin::pin!(self.acquire_snapshot_permits());
        let permits = match timeout(SNAPSHOT_WAIT_WARNING, &mut acquisition).await {
            Ok(permits) => permits?,
            Err(_elapsed) => {
                tracing::warn!(
                    "a snapshot is waiting for others to finish; their clients may be slow"
                );
                acquisition.await?
            }
        };

        let store = self.inner.store.clone();
        let layout = self.inner.layout.clone();
        let meta = self.snapshot_meta(version);
        let (view, warning) = snapshot::newest_view(&store).await?;
        self.check_unconfirmed_login_at(&view, credentials).await?;

        let (sender, mut receiver) = mpsc::channel(snapshot::UNSENT_PARTS_MAX);
        let memory = Reservation::new(&self.inner.resources.memory, None);
        self.inner.resources.long.spawn(async move {
            let sent = snapshot::send(&store, &layout, view, &meta, &sender, memory).await;
            drop((permits, store));
            if let Err(error) = sent
                && !sender.is_closed()
            {
                tracing::warn!(%error, "failed to send the complete snapshot");
                // A stalled client receives the error when it resumes reading.
                let _ = sender.send(Err(error)).await;
            }
        });

        let first = receiver.recv().await.unwrap_or(Err(Error::Stopped))?;
        let parts = stream::iter([Ok(first)]).chain(ReceiverStream::new(receiver));
        Ok((parts, warning))
    }

    /// Collects the parts of a snapshot in a temporary file.
    #[cfg(test)]
    pub(crate) async fn snapshot_file(&self) -> Result<std::fs::File> {
        let (version, credentials) = ("3.7.0".to_owned(), Credentials::default());
        let (parts, _) = self.stream_snapshot(version, &credentials).await?;
        snapshot::testing::collect(parts, &self.inner.options.scratch).await
    }

    fn snapshot_meta(&self, version: String) -> snapshot::SnapshotMeta {
        snapshot::SnapshotMeta {
            version,
            index: self.progress().applied,
            term: self.inner.leadership.borrow().term,
            member_id: self.inner.member_id,
        }
    }

    async fn acquire_snapshot_permits(&self) -> Result<Vec<OwnedSemaphorePermit>> {
        let Inner {
            resources,
            snapshots,
            options,
            ..
        } = &*self.inner;
        let semaphores = match &resources.host {
            // Operators have permits of their own, so that no tenant can hold up a backup.
            Some(host) if self.caller == Caller::Server => vec![&host.snapshots],
            _ => vec![snapshots, &options.snapshots],
        };

        let mut permits = Vec::new();
        for semaphore in semaphores {
            let permit = semaphore.clone().acquire_owned().await;
            permits.push(permit.map_err(|_| Error::Stopped)?);
        }
        Ok(permits)
    }

    /// Returns free space to the file system, including that of the last compaction. Data with the
    /// layout of an earlier release gets the present one.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, or the store cannot reclaim the space or convert the
    /// data.
    pub async fn defragment(&self) -> Result<DefragmentResponse> {
        self.check_operator().await?;
        let deleted = compaction::wait(self.inner.deletion.clone(), self.state().compacted);
        // Whatever is not deleted in time is left for the next defragmentation.
        let _ = timeout(DELETION_TIMEOUT, deleted).await;

        let store = &self.inner.store;
        let converted = store.convert().await;
        // A disk that is too full for the conversion needs its space back most of all.
        let reclaimed = store.reclaim().await;
        if converted.is_err() && store.has_old_layout() {
            // There may be enough space now.
            store.convert().await.map_err(not_converted)?;
        } else {
            reclaimed?;
        }
        // The caller asks for a tenant's size next, to see whether its NOSPACE alarm can end.
        self.inner.publisher.size.allow_measurement();
        Ok(DefragmentResponse::default())
    }

    /// Raises the revision and compacts the history before it, so that every watcher is cancelled
    /// and no revision is used twice after a restore of the store. Returns the new revision.
    pub(crate) async fn bump_revision(&self, revisions: i64) -> Result<i64> {
        self.check_operator().await?;
        let record = self.standby_status().await?.record;
        if record.is_some_and(|record| !record.is_promoted()) {
            return Err(Error::Standby);
        }

        loop {
            let current = self.newest_state().await?.revision;
            let floor = revision_at_least(current, revisions, clock::now_ms());
            if floor >= current.saturating_add(JUMP_MIN) {
                log_clock_warning(floor);
                return self.skip_revisions(JUMP_MIN, floor).await;
            }
            // In the second after another bump, the jump would be too small to cancel the watchers.
            sleep(Duration::from_millis(100)).await;
        }
    }

    /// Raises the revision to the *floor* in `record`, if it is below that.
    ///
    /// `force-new-cluster` and a restore of FoundationDB can lose the latest revisions, which
    /// clients may already have seen. Using those numbers again for other changes would mislead the
    /// clients, so the instance skips to a floor above them when it is next opened. A standby must
    /// keep the revisions of its source, so it leaves this to its promotion.
    pub(super) async fn pass_revision_floor(&self, record: Option<Bytes>) -> Result<()> {
        let inner = &self.inner;
        let is_standby =
            (self.standby_record()).is_some_and(|standby| !standby.borrow().is_promoted());
        let has_floor = inner.store.is_shared() && !is_standby;
        let floor = identity::floor(if has_floor { record } else { None })?;

        if self.state().revision < floor {
            let revision = self.skip_revisions(0, floor).await?;
            tracing::warn!(
                instance = self.name(),
                revision,
                "raised the revision above those that were lost"
            );
        }
        Ok(())
    }

    /// Raises the revision as [`Update::Bump`] describes, and returns the new compacted revision.
    async fn skip_revisions(&self, by: i64, floor: i64) -> Result<i64> {
        let bump = vec![Update::Bump { by, floor }];
        self.inner.sequencer.update(bump).await?;
        Ok(self.newest_state().await?.compacted)
    }

    /// Returns whether the instance is a tenant's, whose clients learn nothing about the server.
    pub(crate) fn is_tenant(&self) -> bool {
        self.inner.options.is_tenant
    }

    /// Returns the keyspace's quota in bytes, or `None` if it is unlimited.
    pub(super) fn quota_bytes(&self) -> Option<u64> {
        let allowed = self.allowance().size_bytes;
        let quotas = [allowed, self.inner.options.quota_bytes];
        quotas.into_iter().flatten().min()
    }

    /// Returns this server's commit and applied indexes.
    pub fn progress(&self) -> Progress {
        self.progress_at(0)
    }

    /// Like [`progress`](Self::progress), given a view at sequence number `batch`, which may be
    /// older or newer than what this server has already reported.
    fn progress_at(&self, batch: u64) -> Progress {
        let batches = batch.max(self.state().batch_number());

        // All tenants share the Raft log, so its indexes are not shown to them.
        if self.inner.policy.shows_store
            && let Some(log) = self.inner.store.progress()
        {
            return log;
        }
        Progress {
            committed: batches,
            applied: batches,
            is_learner: self.is_learner(),
            ..Progress::default()
        }
    }

    /// Returns the data for status and health responses.
    ///
    /// # Errors
    ///
    /// Fails if the caller is not authenticated, the rate limit is exceeded or the store cannot be
    /// read.
    pub async fn status(&self) -> Result<InstanceStatus> {
        self.check_rate(0)?;
        self.check_known().await?;

        let (view, state) = self.view_of(Replica::Available).await?;
        let leadership = *self.inner.leadership.borrow();
        // Most stores report the size of all instances together, but a tenant sees only its own.
        let usage = if self.inner.policy.shows_store {
            self.inner.store.usage(self.inner.layout.prefix()).await?
        } else {
            self.own_usage().await?
        };

        Ok(InstanceStatus {
            header: self.header_at(state.revision),
            leadership,
            progress: self.progress_at(state.batch_number()),
            usage,
            quota_bytes: self.effective_quota(usage.allocated_bytes),
            alarms: self.alarms(&view).await?,
            downgrade: self.downgrade_at(&view).await?,
        })
    }
}

/// Logs why a conversion has failed, and returns an error that etcd's clients do not retry.
fn not_converted(error: StoreError) -> Error {
    let cause = match error {
        StoreError::Unavailable(cause) => cause,
        error => error.explanation(),
    };
    let error = Error::NotConverted(cause.to_string().into());
    tracing::warn!("{error}");
    error
}

/// Starts a hash at a revision, or at the current one for 0.
async fn begin_hash(views: &Views<'_>, layout: &Layout, revision: i64) -> Result<KvHasher> {
    let state = lookup::state(&views.view, layout).await?;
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
    Ok(KvHasher::new(layout, revision, state.compacted, views.next))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bolt::Database;
    use crate::mvcc::Options;
    use crate::mvcc::keyspace::BLOB_CHUNK_BYTES;
    use crate::mvcc::tests::servers::{LEADS, Server};
    use crate::store::raft::tests::alone;
    use crate::store::testing::faulty::{Faulty, Rates};
    use crate::store::{Store, StoreError, memory::Memory};
    use std::sync::Arc;
    use tokio::sync::Semaphore;
    use tokio::time::sleep;

    #[tokio::test]
    async fn open_snapshots_are_limited() {
        let options = Options {
            snapshots: Arc::new(Semaphore::new(5)),
            ..Options::default()
        };
        let store = Store::Memory(Memory::new());
        let open = async |name| {
            let opened = Instance::open(store.clone(), name, options.clone()).await;
            opened.unwrap()
        };
        let (one, other) = (open("one").await, open("other").await);
        let take = async |instance: &Instance| {
            let permits = instance.acquire_snapshot_permits();
            timeout(Duration::from_millis(100), permits).await
        };
        let first = take(&one).await.unwrap();
        let _more = tokio::try_join!(take(&one), take(&one), take(&one)).unwrap();
        assert!(take(&one).await.is_err());
        let _last = take(&other)
            .await
            .expect("one instance should not use up all permits");
        assert!(take(&other).await.is_err());
        drop(first);
        let _next = take(&other)
            .await
            .expect("dropping a snapshot should release its permit");
        one.close().await;
        other.close().await;
    }

    #[tokio::test]
    async fn hashes_and_snapshots_reserve_what_they_hold() {
        let opened = Instance::open(Store::Memory(Memory::new()), "one", Options::default()).await;
        let instance = opened.unwrap();
        for id in 1..=40 {
            let key = (id % 20).to_string().into();
            instance
                .put(PutRequest {
                    key,
                    ..PutRequest::default()
                })
                .await
                .unwrap();
            instance
                .lease_grant(LeaseGrantRequest { id, ttl: 600 })
                .await
                .unwrap();
        }
        instance
            .compact(CompactionRequest {
                revision: 21,
                physical: true,
            })
            .await
            .unwrap();
        for (pool_bytes, error) in [
            (1000, Some(Error::ReadTooLarge { max: 1000 })),
            (1 << 20, None),
        ] {
            instance.inner.resources.memory.resize(pool_bytes);
            assert_eq!(instance.hash().await.err(), error);
            let credentials = Credentials::default();
            let started = instance.stream_snapshot("3.7.0".into(), &credentials).await;
            assert_eq!(started.err(), error);
        }
        instance.close().await;
    }

    /// The shared Raft index would reveal how much other tenants write.
    #[tokio::test]
    async fn tenant_snapshot_does_not_expose_raft_index() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::Raft(alone(root.path()));
        let options = Options {
            is_tenant: true,
            ..Options::default()
        };
        let opened = Instance::open(store.clone(), "tenant", options).await;
        let tenant = opened.unwrap();
        let log = store.progress().unwrap().applied;
        let file = tenant.snapshot_file().await.unwrap();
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
    async fn defragment_waits_for_physical_compaction() {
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

    /// Attempts to compute a hash, since a view may expire before its first read.
    const ATTEMPTS: usize = 100;

    #[tokio::test]
    async fn hash_is_unchanged_by_view_expiry() {
        let store = Faulty::new(Store::Memory(Memory::new()), 1, Rates::default());
        let opened = Instance::open(Store::Faulty(store.clone()), "hashed", Options::default());
        let instance = opened.await.unwrap();
        // Each value needs its own read, and a view expires after fewer reads than there are
        // values.
        for number in 0..64u8 {
            let put = PutRequest {
                key: vec![number].into(),
                value: vec![number; BLOB_CHUNK_BYTES + 1].into(),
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
        let mut digest = instance.hash().await;
        for _ in 1..ATTEMPTS {
            if digest != Err(Error::Store(StoreError::ViewExpired)) {
                break;
            }
            digest = instance.hash().await;
        }
        assert_eq!(digest, Ok(expected));
        store.set_rates(Rates::default());
        instance.close().await;
    }

    #[tokio::test(start_paused = true)]
    async fn hash_resumes_after_store_outage() {
        let server = Server::open(&Memory::new(), "one", LEADS).await;
        server.put("key", "value", 0).await;
        let expected = server.instance.hash().await.unwrap();
        server.store.slow_down(Duration::from_secs(1));
        // The outage starts while the first page is being read.
        let outage = async {
            sleep(Duration::from_millis(500)).await;
            server.store.set_rates(Rates {
                unavailable: 1.0,
                ..Rates::default()
            });
            sleep(Duration::from_secs(10)).await;
            server.store.set_rates(Rates::default());
        };
        let (digest, ()) = tokio::join!(server.instance.hash(), outage);
        assert_eq!(digest, Ok(expected));
        server.instance.close().await;
    }
}
