//! Reads and writes of keys.

use super::{Inner, Instance, mismatched};
use crate::error::{Error, Result};
use crate::mvcc::auth::{Need, check};
use crate::mvcc::keyspace::{AuthState, KeyRange, State};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::offload::apart;
use crate::mvcc::read::encoded_range::{Listing, Ranged};
use crate::mvcc::read::range_stream::RangeChunks;
use crate::mvcc::read::{self, Cursor};
use crate::mvcc::txn;
use crate::mvcc::write::base::Base;
use crate::mvcc::write::overlay::Scratch;
use crate::mvcc::write::request::{Request, Response};
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, StoreError};
use futures_util::future::{Either, ready};
use futures_util::{FutureExt, Stream, TryFutureExt};

/// Tries to answer a transaction that only reads from the cache, while others write.
const CACHED_ATTEMPTS: usize = 3;
/// How often a read begins again that has outlasted its view, when its revision was compacted meanwhile.
const RESTARTS_MAX: usize = 3;

/// Where a read that was let in may be answered from.
enum Admitted {
    /// From the cache, once it is at this state; `None`: at one that must be asked for.
    Cached(Option<State>),
    /// From the store.
    Stored,
}

impl Instance {
    /// Reads keys. A key that the cache knows is read at once, and not when it is first asked for.
    pub fn range(
        &self,
        request: RangeRequest,
    ) -> impl Future<Output = Result<RangeResponse>> + Send + use<'_> {
        let admitted = self.admit_read(&request);
        let known = admitted.as_ref().ok().and_then(|admitted| match admitted {
            Admitted::Cached(state) => self.known(&request, state.as_ref()?.auth),
            Admitted::Stored => None,
        });
        match known {
            Some(answer) => Either::Left(ready(answer)),
            // In a box, or every read would be as large.
            None => Either::Right(Box::pin(async move {
                let rules = self.rules_of(admitted?, &request).await?;
                let (cursor, newest) = self.cursor(&request, rules).await?;
                if cursor.known().is_some() || !self.inner.store.is_on_disk() {
                    return self.answer(cursor, &request, newest).await;
                }
                // It waits for the disk, and holds up whatever else its task does.
                let instance = self.clone();
                apart(async move { instance.answer(cursor, &request, newest).await }).await
            })),
        }
    }

    /// Reads keys, of which there may be many.
    pub async fn list(&self, request: RangeRequest) -> Result<Ranged> {
        let rules = self.rules_of(self.admit_read(&request)?, &request).await?;
        let (cursor, newest) = self.cursor(&request, rules).await?;
        let header = self.header_at(newest);
        let known = cursor.known();
        match known.and_then(|known| Listing::new(&request, header, known)) {
            Some(listing) => Ok(Ranged::Listing(listing)),
            None => self
                .answer(cursor, &request, newest)
                .await
                .map(Ranged::Whole),
        }
    }

    /// Answers from a cursor. Who names no revision is told of no compaction, as in etcd, which answers from one
    /// snapshot.
    async fn answer<'a>(
        &'a self,
        mut cursor: Cursor<'a>,
        request: &RangeRequest,
        mut newest: i64,
    ) -> Result<RangeResponse> {
        let mut restarts = 0;
        let mut response = loop {
            match read::range(cursor, request, newest).await {
                Err(Error::Compacted) if request.revision <= 0 && restarts < RESTARTS_MAX => {
                    restarts += 1;
                    (cursor, newest) = Box::pin(self.cursor(request, None)).await?;
                }
                answer => break answer?,
            }
        };
        self.complete(&mut response.header);
        Ok(response)
    }

    /// Admits a read.
    fn admit_read(&self, request: &RangeRequest) -> Result<Admitted> {
        txn::check_range(request)?;
        let Inner { feed, .. } = &*self.inner;
        self.inner.stats.ranges.add(1);
        self.check_token()?;
        self.check_rate(0)?;
        // What is counted is known without any items.
        let is_cached = feed.cache.is_enabled() || read::items_wanted(request) == 0;
        Ok(match is_cached && self.is_newest(request) {
            true => Admitted::Cached(self.known_state(request.serializable)),
            false => Admitted::Stored,
        })
    }

    /// The rules by which the caller may read what the cache knows, which is then as new as it must be;
    /// `None` where the cache is not to be asked.
    async fn rules_of(
        &self,
        admitted: Admitted,
        request: &RangeRequest,
    ) -> Result<Option<AuthState>> {
        let state = match admitted {
            Admitted::Cached(Some(state)) => state,
            Admitted::Cached(None) if request.serializable => self.catch_up().await?,
            Admitted::Cached(None) => match self.newest().await? {
                Some(state) => state,
                None => return Ok(None),
            },
            Admitted::Stored => return Ok(None),
        };
        let rules = state.auth;
        Ok(self.may_read(rules, request)?.then_some(rules))
    }

    /// The newest state, which the cache then has; `None` where what it lacks cannot be read in time: the store may
    /// still have an answer.
    async fn newest(&self) -> Result<Option<State>> {
        match self.inner.read_index.newest().await {
            Err(Error::Store(StoreError::ViewExpired)) => Ok(None),
            newest => newest.map(Some),
        }
    }

    fn is_newest(&self, request: &RangeRequest) -> bool {
        request.revision <= 0 || request.revision == self.inner.feed.state().revision
    }

    /// Whether what the cache has at a revision is to be judged by these rules. It hears of a batch before the
    /// feed tells the state, and that may have other rules.
    fn is_judged_by(&self, rules: AuthState, revision: i64) -> bool {
        let told = self.inner.feed.state();
        told.auth == rules && told.revision >= revision
    }

    /// The answer to a get of a key that the cache knows.
    fn known(&self, request: &RangeRequest, rules: AuthState) -> Option<Result<RangeResponse>> {
        let Inner { feed, .. } = &*self.inner;
        if !read::is_get(request) {
            return None;
        }
        match self.may_read(rules, request) {
            Ok(true) => {}
            Ok(false) => return None,
            Err(error) => return Some(Err(error)),
        }
        let (revision, found) = feed.cache.newest(&request.key)?;
        if !self.is_judged_by(rules, revision) {
            return None;
        }
        let mut kvs = Vec::new();
        if let Some(current) = found {
            let value = current.value.inline()?.clone();
            kvs.push(current.to_key_value(request.key.clone(), value));
        }
        Some(Ok(RangeResponse {
            header: Some(self.header_at(revision)),
            count: kvs.len() as i64,
            kvs,
            more: false,
        }))
    }

    /// Where to read a range from, and the newest revision there.
    async fn cursor(
        &self,
        request: &RangeRequest,
        rules: Option<AuthState>,
    ) -> Result<(Cursor<'static>, i64)> {
        let Inner { layout, feed, .. } = &*self.inner;
        let range = KeyRange::new(request.key.clone(), request.range_end.clone());
        let wanted = read::items_wanted(request);
        if let Some(rules) = rules {
            let snapshot = match request.revision {
                ..=0 => feed.cache.snapshot(&range, wanted),
                // Unless the cache has moved on.
                revision => {
                    let snapshot = feed.cache.snapshot_at(&range, wanted, revision);
                    snapshot.ok().flatten()
                }
            };
            // The rules are those of the keys, or neither is used.
            if let Some(snapshot) = snapshot.filter(|it| self.is_judged_by(rules, it.revision)) {
                let revision = snapshot.revision;
                return Ok((
                    Cursor::cached(layout.clone(), snapshot, None, range),
                    revision,
                ));
            }
        }
        // In a box, or every read would be as large.
        Box::pin(self.stored_cursor(request, range, wanted)).await
    }

    /// Where to read a range from that the cache does not know.
    async fn stored_cursor(
        &self,
        request: &RangeRequest,
        range: KeyRange,
        wanted: usize,
    ) -> Result<(Cursor<'static>, i64)> {
        let Inner { layout, feed, .. } = &*self.inner;
        let fill = self.is_newest(request).then(|| feed.cache.fill(&range));
        let (view, state) = self.view(request.serializable).await?;
        if let Some(rules) = self.rules_at(&view, &state).await? {
            rules.check(&self.caller, Need::Read, &request.key, &request.range_end)?;
        }
        read::check_revision(request.revision, &state)?;
        let store = self.inner.store.clone();
        let cursor = Cursor::open(store, layout.clone(), view, &state, range, request.revision);
        let census = self.inner.census.clone();
        Ok((
            cursor.filling(fill).counted_by(census, wanted),
            state.revision,
        ))
    }

    /// Reads keys in pieces, pinned at one revision.
    pub async fn range_stream(
        &self,
        request: RangeRequest,
    ) -> Result<impl Stream<Item = Result<RangeResponse>> + Send + 'static> {
        let admitted = self.admit_read(&request)?;
        if read::has_custom_order(&request) {
            return Err(Error::Unsupported(
                "RangeStream does not support custom sort orders",
            ));
        }
        if read::has_filter(&request) {
            return Err(Error::Unsupported(
                "RangeStream does not support revision filters",
            ));
        }
        let rules = self.rules_of(admitted, &request).await?;
        let (cursor, newest) = self.cursor(&request, rules).await?;
        let chunks = RangeChunks::new(cursor, request, self.header_at(newest));
        Ok(chunks.into_stream())
    }

    /// Writes a key. It is queued at once, as what follows is, and not when its outcome is first asked for.
    pub fn put(
        &self,
        request: PutRequest,
    ) -> impl Future<Output = Result<PutResponse>> + Send + use<'_> {
        let submitted = self.submit(Request::Put(request));
        submitted.map(|answer| match answer? {
            Response::Put(mut response) => {
                self.complete(&mut response.header);
                Ok(response)
            }
            other => mismatched(&other),
        })
    }

    /// Deletes keys.
    pub fn delete_range(
        &self,
        request: DeleteRangeRequest,
    ) -> impl Future<Output = Result<DeleteRangeResponse>> + Send + use<'_> {
        let submitted = self.submit(Request::Delete(request));
        submitted.map(|answer| match answer? {
            Response::Delete(mut response) => {
                self.complete(&mut response.header);
                Ok(response)
            }
            other => mismatched(&other),
        })
    }

    /// Whether a transaction only reads.
    pub fn is_read_only(request: &TxnRequest) -> bool {
        txn::is_read_only(request)
    }

    /// Compares, then reads and writes, atomically.
    pub fn txn(
        &self,
        request: TxnRequest,
    ) -> impl Future<Output = Result<TxnResponse>> + Send + use<'_> {
        let answered = match Self::is_read_only(&request) {
            true => Either::Left(Box::pin(self.read_txn(request))),
            false => Either::Right(self.submit(Request::Txn(request)).map(
                |answer| match answer? {
                    Response::Txn(response) => Ok(response),
                    other => mismatched(&other),
                },
            )),
        };
        answered.map_ok(|mut response| {
            self.complete(&mut response.header);
            response
        })
    }

    async fn read_txn(&self, request: TxnRequest) -> Result<TxnResponse> {
        let Inner {
            store,
            layout,
            feed,
            ..
        } = &*self.inner;
        txn::check_txn(&request, &self.bounds())?;
        self.check_token()?;
        self.check_rate(0)?;
        let is_serializable = txn::is_serializable(&request);
        let names_revision = txn::newest_old_revision(&request) > 0;
        let mut is_cached = feed.cache.is_enabled();
        if is_serializable {
            self.catch_up().await?;
        } else if is_cached {
            is_cached = self.newest().await?.is_some();
        }
        for _ in 0..CACHED_ATTEMPTS {
            if !is_cached {
                break;
            }
            let state = feed.state();
            let mut base = Base::cached(store.clone(), feed.clone(), layout.clone(), state);
            if is_serializable {
                base.consistency = Consistency::Serializable;
            }
            let mut scratch = Scratch::new(base, state);
            match self.judged_txn(&mut scratch, &request).await {
                // The cache has moved on meanwhile.
                Err(Error::Store(StoreError::ViewExpired)) => {}
                Err(Error::Compacted) if !names_revision => {}
                outcome => {
                    self.inner.stats.count(&scratch.tally);
                    return outcome;
                }
            }
        }
        let mut restarts = 0;
        loop {
            let (view, state) = self.view(is_serializable).await?;
            let base = Base::of_view(view, feed.clone(), layout.clone(), state);
            let mut scratch = Scratch::new(base, state);
            match self.judged_txn(&mut scratch, &request).await {
                Err(Error::Compacted) if !names_revision && restarts < RESTARTS_MAX => {
                    restarts += 1;
                }
                outcome => {
                    self.inner.stats.count(&scratch.tally);
                    return outcome;
                }
            }
        }
    }

    async fn judged_txn(&self, scratch: &mut Scratch, request: &TxnRequest) -> Result<TxnResponse> {
        scratch.lasting = Some(self.inner.store.clone());
        check::check_reads(scratch, &self.caller, request).await?;
        let answer = txn::txn(scratch, request).await?;
        scratch.check_answers()?;
        Ok(answer)
    }

    /// Forgets what happened before a revision; `physical` waits until it is deleted.
    pub async fn compact(&self, request: CompactionRequest) -> Result<CompactionResponse> {
        let newest = match self.submit(Request::Compact(request.revision)).await? {
            Response::Compact(newest) => newest,
            other => return mismatched(&other),
        };
        if request.physical {
            compaction::wait(self.inner.deletion.clone(), request.revision).await?;
        }
        Ok(CompactionResponse {
            header: Some(self.header_at(newest)),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::Options;
    use crate::mvcc::cache::Intake;
    use crate::mvcc::keyspace::{BLOB_THRESHOLD_BYTES, Value};
    use crate::mvcc::tests::servers::{FOLLOWS, LEADS, Server, without_cache};
    use crate::store::raft::tests::Trio;
    use crate::store::testing::faulty::{Faulty, Rates};
    use crate::store::{Leadership, Store, memory::Memory};
    use bytes::Bytes;
    use futures_util::future::join_all;
    use std::time::Duration;

    /// A batch may bring new rules and new keys together, and the cache hears of it first.
    #[tokio::test]
    async fn what_the_cache_knows_too_early_is_not_read_by_the_old_rules() {
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", Options::default());
        let instance = instance.await.unwrap();
        let put = PutRequest {
            key: "key".into(),
            value: "old".into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
        let get = RangeRequest {
            key: "key".into(),
            ..RangeRequest::default()
        };
        let list = RangeRequest {
            range_end: "kez".into(),
            ..get.clone()
        };
        let reader = instance.unasked();
        for request in [&get, &list] {
            reader.range(request.clone()).await.unwrap();
        }
        let Inner { feed, .. } = &*instance.inner;
        let (revision, known) = feed.cache.newest(b"key").unwrap();
        let mut secret = known.unwrap();
        secret.value = Value::Inline("secret".into());
        let changes = vec![(get.key.clone(), Some(secret))];
        let cache = &feed.cache;
        cache.apply(revision, revision + 1, changes, Vec::new(), Intake::All);
        assert_eq!(feed.state().revision, revision);
        for request in [get, list] {
            let found = reader.range(request).await.unwrap();
            assert_eq!(found.kvs[0].value, "old");
        }
        instance.close().await;
    }

    /// On FoundationDB they may be on different servers, one of which lags.
    #[tokio::test]
    async fn keys_are_read_while_the_history_cannot_be() {
        let memory = Memory::shared();
        let one = Server::open(&memory, "one", LEADS).await;
        let two = Server::open(&memory, "two", FOLLOWS).await;
        // Enough for the state and a key, but not for what the cache lacks.
        two.store.expire_after(2);
        one.put("key", "value", 0).await;
        let found = two.get("key").await.unwrap();
        assert_eq!(found.unwrap().value, "value");
        two.store.expire_after(u32::MAX);
        for server in [one, two] {
            server.instance.close().await;
        }
    }

    /// Whoever is still connected keeps it.
    #[tokio::test]
    async fn an_instance_that_is_closed_has_no_keys_in_memory() {
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", Options::default());
        let instance = instance.await.unwrap();
        let put = PutRequest {
            key: "key".into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
        let get = RangeRequest {
            key: "key".into(),
            ..RangeRequest::default()
        };
        instance.range(get).await.unwrap();
        let kept = || instance.inner.feed.cache.coverage().items;
        assert_eq!(kept(), 1);
        instance.close().await;
        assert_eq!(kept(), 0);
    }

    /// A range may take longer than a view lasts.
    #[tokio::test]
    async fn a_transaction_that_only_reads_outlasts_its_view() {
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let store = Store::Faulty(faulty.clone());
        let instance = Instance::open(store.clone(), "test", Options::default());
        let instance = instance.await.unwrap();
        let put = PutRequest {
            key: "key".into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
        faulty.set_rates(Rates {
            view_expired: 1.0,
            ..Rates::default()
        });
        let view = store.view(Consistency::Linearizable).await.unwrap();
        faulty.set_rates(Rates::default());
        let Inner { layout, feed, .. } = &*instance.inner;
        while view.get(&layout.state()).await.is_ok() {}
        let state = feed.state();
        let base = Base::of_view(view, feed.clone(), layout.clone(), state);
        let list = request_op::Request::RequestRange(RangeRequest {
            key: "key".into(),
            range_end: "kez".into(),
            ..RangeRequest::default()
        });
        let request = TxnRequest {
            success: vec![RequestOp {
                request: Some(list),
            }],
            ..TxnRequest::default()
        };
        let mut scratch = Scratch::new(base, state);
        let answer = instance.judged_txn(&mut scratch, &request).await.unwrap();
        let Some(response_op::Response::ResponseRange(found)) = &answer.responses[0].response
        else {
            panic!("{answer:?}");
        };
        assert_eq!(found.kvs[0].key, "key");
        instance.close().await;
    }

    /// Its view expires behind the first page, and what it has seen is compacted by then.
    #[tokio::test(start_paused = true)]
    async fn a_long_read_of_no_revision_is_not_told_of_a_compaction() {
        const KEYS: usize = 1500;
        const PAGE_TIME: Duration = Duration::from_secs(1);
        let Server { store, instance } = without_cache(&Memory::new()).await;
        let put = |number: usize| {
            instance.put(PutRequest {
                key: format!("key {number:05}").into(),
                ..PutRequest::default()
            })
        };
        for put in join_all((0..KEYS).map(put)).await {
            put.unwrap();
        }
        let list = RangeRequest {
            key: "key".into(),
            range_end: "kez".into(),
            ..RangeRequest::default()
        };
        let txn = TxnRequest {
            success: vec![RequestOp {
                request: Some(request_op::Request::RequestRange(list.clone())),
            }],
            ..TxnRequest::default()
        };
        store.slow_down(PAGE_TIME);
        for is_txn in [false, true] {
            // The state and one page.
            store.expire_after(2);
            let read = async {
                match is_txn {
                    true => instance.txn(txn.clone()).await.unwrap().header,
                    false => instance.range(list.clone()).await.unwrap().header,
                }
            };
            let compact = async {
                tokio::time::sleep(PAGE_TIME / 2).await;
                store.expire_after(u32::MAX);
                let revision = put(0).await.unwrap().header.unwrap().revision;
                let request = CompactionRequest {
                    revision,
                    physical: false,
                };
                instance.compact(request).await.unwrap();
                revision
            };
            let (header, compacted) = tokio::join!(read, compact);
            assert_eq!(header.unwrap().revision, compacted);
        }
        instance.close().await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_member_without_a_quorum_serves_what_it_has() {
        let root = tempfile::tempdir().unwrap();
        let trio = Trio::new(root.path().to_owned());
        let (id, raft) = trio.leader().await;
        let instance = Instance::open(Store::Raft(raft), "test", Options::default());
        let instance = instance.await.unwrap();
        let put = PutRequest {
            key: "key".into(),
            // The cache knows no values of this size.
            value: vec![b'v'; BLOB_THRESHOLD_BYTES + 1].into(),
            ..PutRequest::default()
        };
        instance.put(put.clone()).await.unwrap();
        for other in (1..=3).filter(|other| *other != id) {
            trio.stop(other).await;
        }
        let mut leadership = instance.leadership();
        let is_unknown = |now: &Leadership| !now.is_known();
        leadership.wait_for(is_unknown).await.unwrap();
        // The leader had answered with a state that never came here.
        let Inner {
            feed,
            sequencer,
            census,
            ..
        } = &*instance.inner;
        let mut ahead = feed.state();
        ahead.batch.sequence += 1;
        sequencer.see(ahead);

        let get = RangeRequest {
            key: put.key.clone(),
            serializable: true,
            ..RangeRequest::default()
        };
        // An election may be over in a moment, and bring it.
        assert_eq!(instance.known_state(true), None);
        let found = instance.range(get.clone()).await.unwrap();
        assert_eq!(found.kvs[0].value, put.value);
        assert_eq!(instance.known_state(true), Some(feed.state()));
        instance.status().await.unwrap();
        let request = TxnRequest {
            success: vec![RequestOp {
                request: Some(request_op::Request::RequestRange(get)),
            }],
            ..TxnRequest::default()
        };
        let answer = instance.txn(request).await.unwrap();
        let Some(response_op::Response::ResponseRange(found)) = &answer.responses[0].response
        else {
            panic!("{answer:?}");
        };
        assert_eq!(found.kvs[0].value, put.value);

        // It still knows how many keys there are, but not which.
        let revision = feed.state().revision;
        let cache = &feed.cache;
        cache.apply(revision, revision, Vec::new(), Vec::new(), Intake::Untold);
        let end = Bytes::from_static(b"kez");
        let count = census.count(revision, &Bytes::new(), Some(&end)).await;
        assert_eq!(count, Ok(Some(1)));
    }
}
