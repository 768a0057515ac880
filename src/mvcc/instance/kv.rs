//! The KV API: range, put, delete, transaction and compact.
//!
//! Writes pass admission control and go to the sequencer. A range read takes these steps:
//!
//! 1. It is *admitted*: validated, rate-limited, and assigned to the cache or the store.
//! 2. It gets a cursor, once the caller is authorized. If the cache lacks the range, the cursor
//!    reads from the store after all.
//! 3. The response is built from the cursor. The read starts again with a new cursor if it has to
//!    wait for memory, and in some cases if its revision is compacted or its view expires.

use super::{Inner, Instance, unexpected_response};
use crate::error::{Error, Result};
use crate::memory::{Held, ReadSlots, Reservation};
use crate::mvcc::auth::Need;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::{AuthState, KeyRange, State, lookup};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::overlay::Overlay;
use crate::mvcc::overlay::base::Base;
use crate::mvcc::read::Cursor;
use crate::mvcc::read::deferred;
use crate::mvcc::read::encoded_range::{EncodedRange, RangeOutput};
use crate::mvcc::read::range_stream::{RangeChunks, STREAM_BYTES, decode_chunk};
use crate::mvcc::write::authorize;
use crate::mvcc::write::request::{Request, Response};
use crate::mvcc::{read, txn};
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, Replica, StoreError};
use bytes::Bytes;
use futures_util::future::{Either, ready};
use futures_util::{FutureExt, Stream, TryFutureExt, TryStreamExt};
use std::time::Duration;

/// Attempts to serve a read-only transaction from the cache while concurrent writes advance it.
const CACHED_ATTEMPTS: usize = 3;
/// Maximum restarts of a read that outlived its view and whose revision has since been compacted.
const RESTARTS_MAX: usize = 3;
/// How long a physical compaction waits for the size in use to be measured.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(2);

/// Where an admitted read may be served from.
enum Admitted {
    /// The cache, which is known to be recent enough at this state.
    Cached(State),
    /// The cache, once it has caught up with the state that the read requires.
    CachedAfterCatchUp,
    /// The store.
    Stored,
    /// Either, once the standby has caught up with its source.
    Standby,
}

/// The state of a read across its attempts.
struct Attempts {
    memory: Reservation,
    /// The number of attempts whose revision was compacted.
    compacted: usize,
    /// How often the read may still start again because its view has expired. On a Raft member,
    /// that happens when the store gives up on the disk or the peer that served the view.
    view_restarts_left: usize,
}

impl Attempts {
    /// Prepares another attempt after `error`, which may wait for memory, or returns that error.
    ///
    /// `has_revision` says whether the client has named a revision. If it has not, the read uses
    /// the current one, which a compaction can overtake during a long read. etcd reads from one
    /// snapshot and never fails such a read, so it starts again at the new current revision.
    async fn prepare_retry(&mut self, error: Error, has_revision: bool) -> Result<()> {
        match error {
            Error::MemoryLimit => self.memory.wait().await,
            Error::Compacted if !has_revision && self.compacted < RESTARTS_MAX => {
                self.compacted += 1;
                self.memory.restart();
                Ok(())
            }
            Error::Store(StoreError::ViewExpired) if self.view_restarts_left > 0 => {
                self.view_restarts_left -= 1;
                self.memory.restart();
                Ok(())
            }
            error => Err(error),
        }
    }
}

impl Instance {
    /// Reads a key or a range. A cached key is read immediately, before the future is first polled.
    ///
    /// # Errors
    ///
    /// Fails if the request is invalid or not permitted, its revision is unavailable or the store
    /// cannot be read.
    pub fn range(
        &self,
        request: RangeRequest,
    ) -> impl Future<Output = Result<RangeResponse>> + Send + use<'_> {
        self.held_range(request).map_ok(|(response, _)| response)
    }

    /// Like [`range`](Self::range), for a caller that sends the response to a client.
    pub(crate) fn held_range(
        &self,
        request: RangeRequest,
    ) -> impl Future<Output = Result<Held<RangeResponse>>> + Send + use<'_> {
        let admitted = self.admit_read(&request);
        let cached_result = admitted.as_ref().ok().and_then(|admitted| match admitted {
            Admitted::Cached(state) => self.cached_get(&request, state.auth),
            Admitted::CachedAfterCatchUp | Admitted::Stored | Admitted::Standby => None,
        });

        match cached_result {
            Some(result) => Either::Left(ready(result.map(|response| (response, None)))),
            // Box the slow path, or its state would enlarge the future of every read.
            None => Either::Right(Box::pin(async move {
                let (cursor, newest) = self.admitted_cursor(admitted?, &request).await?;
                let is_cached = cursor.cached_snapshot().is_some_and(Snapshot::has_values);
                let may_read_from_disk = !is_cached && self.inner.store.is_on_disk();
                if !may_read_from_disk {
                    return self.read_range(cursor, &request, newest).await;
                }

                if self.inner.store.has_other_members() {
                    let read = self.read_range(cursor, &request, newest);
                    return self.inner.resources.disk.reading(read).await;
                }

                // Disk reads block, and would stall the other requests of this thread.
                let instance = self.clone();
                let read = async move { instance.read_range(cursor, &request, newest).await };
                self.inner.resources.disk.run(read).await
            })),
        }
    }

    /// Reads a range that may be large, on the threads for long work, for the connection with
    /// `slots`. A large result is returned in a form that can be encoded incrementally. The caller
    /// must call [`EncodedRange::poll_ready`] before it encodes a chunk.
    ///
    /// # Errors
    ///
    /// Fails for the same reasons as [`range`](Self::range).
    pub(crate) async fn list(self, request: RangeRequest, slots: ReadSlots) -> Result<RangeOutput> {
        let threads = self.inner.resources.long.clone();
        let list = async move { self.read_list(request, slots).await };
        threads.run(list).await
    }

    async fn read_list(&self, request: RangeRequest, slots: ReadSlots) -> Result<RangeOutput> {
        let mut attempts = self.attempts(Some(slots));
        let mut admitted = self.admit_read(&request)?;
        loop {
            let (cursor, newest) = self.admitted_cursor(admitted, &request).await?;
            let memory = &mut attempts.memory;
            let attempt = self.list_from(cursor, &request, newest, memory);
            match attempt.await {
                Ok(RangeOutput::Listing(range)) => {
                    return Ok(RangeOutput::Listing(range.holding(attempts.memory)));
                }
                Err(error) => attempts.prepare_retry(error, request.revision > 0).await?,
                whole => return whole,
            }
            admitted = self.choose_cache_or_store(&request);
        }
    }

    /// Builds a range response from a cursor, and defers the reading of its blobs if they are
    /// large.
    async fn list_from(
        &self,
        mut cursor: Cursor<'_>,
        request: &RangeRequest,
        newest: i64,
        memory: &mut Reservation,
    ) -> Result<RangeOutput> {
        let Inner {
            store,
            layout,
            resources,
            ..
        } = &*self.inner;
        let cache = &self.inner.publisher.cache;

        // The cheapest case: the response can be encoded directly from the cache.
        let header = self.header_at(newest);
        let snapshot = cursor.cached_snapshot();
        if let Some(encoded) =
            snapshot.and_then(|snapshot| EncodedRange::new(request, header, snapshot))
        {
            memory.add_cached(encoded.held_bytes())?;
            let encoded = encoded.expanding_on(&resources.long, cache, memory)?;
            return Ok(RangeOutput::Listing(encoded));
        }

        let mut selection = read::select(&mut cursor, request, newest, memory).await?;
        self.complete(&mut selection.response.header);

        // If the blobs are large, they are read only while the response is encoded.
        let loaded_at_once_bytes_max = resources.memory.pool_bytes() / 24;
        let deferred = deferred::memory_if_worthwhile(&selection.items, loaded_at_once_bytes_max);
        if let Some(bytes) = deferred {
            memory.add(bytes)?;
            let revision = cursor.revision();
            let view = cursor.view_of_blobs().await?;
            let fill = cache.fill_counts();
            let source = deferred::Source::new(store.clone(), layout.clone(), revision, view, fill);
            let encoded =
                EncodedRange::of(selection)?.deferring(Some(source), cache, &resources.long);
            return Ok(RangeOutput::Listing(encoded));
        }

        // Otherwise all values are loaded now.
        let unread_bytes = deferred::unread_sizes(&selection.items).sum();
        if unread_bytes > deferred::AHEAD_BYTES {
            memory.add(unread_bytes)?;
            read::load_stored(&cursor, &mut selection.items).await?;
            let encoded =
                EncodedRange::of(selection)?.expanding_on(&resources.long, cache, memory)?;
            return Ok(RangeOutput::Listing(encoded));
        }

        read::load_values(&cursor, &mut selection.items, memory).await?;
        if memory.is_large() {
            return EncodedRange::of(selection).map(RangeOutput::Listing);
        }
        Ok(RangeOutput::Whole(selection.into_response()))
    }

    /// Builds a range response from a cursor, or from further ones if the read must start again.
    async fn read_range<'a>(
        &'a self,
        mut cursor: Cursor<'a>,
        request: &RangeRequest,
        mut newest: i64,
    ) -> Result<Held<RangeResponse>> {
        let mut attempts = self.attempts(None);
        let mut response = loop {
            match read::range(cursor, request, newest, &mut attempts.memory).await {
                Ok(response) => break response,
                Err(error) => Box::pin(attempts.prepare_retry(error, request.revision > 0)).await?,
            }
            let next_cursor = self.admitted_cursor(self.choose_cache_or_store(request), request);
            (cursor, newest) = Box::pin(next_cursor).await?;
        };

        self.complete(&mut response.header);
        Ok(attempts.memory.hold(response))
    }

    fn attempts(&self, slots: Option<ReadSlots>) -> Attempts {
        let is_raft_member = self.inner.store.member().is_some();
        Attempts {
            memory: Reservation::new(&self.inner.resources.memory, slots),
            compacted: 0,
            view_restarts_left: if is_raft_member { RESTARTS_MAX } else { 0 },
        }
    }

    /// Validates and rate-limits a read, and decides where to serve it from.
    fn admit_read(&self, request: &RangeRequest) -> Result<Admitted> {
        txn::check_range(request)?;
        self.inner.stats.ranges.add(1);
        self.check_token()?;
        self.check_rate(0)?;
        Ok(match self.standby() {
            Some(_) => Admitted::Standby,
            None => self.choose_cache_or_store(request),
        })
    }

    /// Decides whether the cache or the store serves a read.
    fn choose_cache_or_store(&self, request: &RangeRequest) -> Admitted {
        // Counts are kept even if the cache holds no items.
        let cache = &self.inner.publisher.cache;
        let is_cached = cache.is_enabled() || read::items_wanted(request) == 0;
        if !is_cached || !self.is_newest(request) {
            return Admitted::Stored;
        }

        match self.known_state(consistency_of(request)) {
            Some(state) => Admitted::Cached(state),
            None => Admitted::CachedAfterCatchUp,
        }
    }

    /// Authorizes an admitted read. Returns its cursor, and the current revision of its source.
    async fn admitted_cursor(
        &self,
        mut admitted: Admitted,
        request: &RangeRequest,
    ) -> Result<(Cursor<'static>, i64)> {
        if let Admitted::Standby = admitted {
            self.wait_for_source(consistency_of(request)).await?;
            admitted = self.choose_cache_or_store(request);
        }
        let auth_state = self.authorize_cached_read(admitted, request).await?;
        self.cursor(request, auth_state).await
    }

    /// Waits until the cache is recent enough for the read and authorizes the caller. Returns the
    /// auth state that was used, or `None` if the cache must be bypassed.
    async fn authorize_cached_read(
        &self,
        admitted: Admitted,
        request: &RangeRequest,
    ) -> Result<Option<AuthState>> {
        let state = match admitted {
            Admitted::Cached(state) => state,
            Admitted::CachedAfterCatchUp if request.serializable => self.catch_up().await?,
            Admitted::CachedAfterCatchUp => match self.catch_up_to_newest().await? {
                Some(state) => state,
                None => return Ok(None),
            },
            Admitted::Stored | Admitted::Standby => return Ok(None),
        };
        let auth_state = state.auth;
        Ok(self.may_read(auth_state, request)?.then_some(auth_state))
    }

    /// Brings the cache up to the newest state and returns it. Returns `None` if catching up takes
    /// too long, since the store may still be able to serve the read.
    async fn catch_up_to_newest(&self) -> Result<Option<State>> {
        match self.inner.read_index.newest().await {
            Err(Error::Store(StoreError::ViewExpired)) => Ok(None),
            newest => newest.map(Some),
        }
    }

    /// Returns whether the request reads at the newest published revision.
    fn is_newest(&self, request: &RangeRequest) -> bool {
        request.revision <= 0 || request.revision == self.inner.publisher.state().revision
    }

    /// Returns whether `auth_state` applies to the cache at `revision`.
    ///
    /// The cache receives a batch before the batch's state is published. If that batch revokes a
    /// permission and writes a key, a caller that was authorized under the old rules could read the
    /// new value. So cached data is used only once its revision is published with the same rules.
    fn rules_apply_at(&self, auth_state: AuthState, revision: i64) -> bool {
        let published = self.inner.publisher.state();
        published.auth == auth_state && published.revision >= revision
    }

    /// Serves a single-key read from the cache. Returns `None` if the read needs the slow path.
    fn cached_get(
        &self,
        request: &RangeRequest,
        auth_state: AuthState,
    ) -> Option<Result<RangeResponse>> {
        let Inner { publisher, .. } = &*self.inner;
        if !read::is_get(request) {
            return None;
        }
        match self.may_read(auth_state, request) {
            Ok(true) => {}
            // The rules are not cached, so the slow path has to load them.
            Ok(false) => return None,
            Err(error) => return Some(Err(error)),
        }

        let (revision, version) = publisher.cache.newest(&request.key)?;
        if !self.rules_apply_at(auth_state, revision) {
            return None;
        }

        let mut kvs = Vec::new();
        if let Some(current) = version {
            // If the value cannot be decompressed, the slow path is left to report the error.
            let value = current.value.expanded()?.ok()?;
            kvs.push(current.to_key_value(request.key.clone(), value));
        }
        Some(Ok(RangeResponse {
            header: Some(self.header_at(revision)),
            count: kvs.len() as i64,
            kvs,
            more: false,
        }))
    }

    /// Returns a cursor for the range, and the current revision of its source. The cache is tried
    /// only with the `auth_state` under which the caller has been authorized.
    async fn cursor(
        &self,
        request: &RangeRequest,
        auth_state: Option<AuthState>,
    ) -> Result<(Cursor<'static>, i64)> {
        let Inner {
            layout, publisher, ..
        } = &*self.inner;
        let range = KeyRange::new(request.key.clone(), request.range_end.clone());
        let wanted = read::items_wanted(request);

        if let Some(auth_state) = auth_state {
            let snapshot = match request.revision {
                ..=0 => publisher.cache.snapshot(&range, wanted),
                // This fails if the cache has advanced.
                revision => {
                    let snapshot = publisher.cache.snapshot_at(&range, wanted, revision);
                    snapshot.ok().flatten()
                }
            };
            // Use the cache only if the caller was authorized under the rules of the same state.
            if let Some(snapshot) =
                snapshot.filter(|snapshot| self.rules_apply_at(auth_state, snapshot.revision))
            {
                let revision = snapshot.revision;
                let store = self.inner.store.clone();
                let fill = publisher.cache.fill_counts();
                let cursor = Cursor::cached(layout.clone(), snapshot, None, range);
                return Ok((cursor.loading_from(store, fill), revision));
            }
        }

        // Box the slow path, or its state would enlarge the future of every read.
        Box::pin(self.stored_cursor(request, range, wanted)).await
    }

    /// Returns a cursor that reads the range from the store.
    async fn stored_cursor(
        &self,
        request: &RangeRequest,
        range: KeyRange,
        wanted: usize,
    ) -> Result<(Cursor<'static>, i64)> {
        let Inner {
            layout, publisher, ..
        } = &*self.inner;
        // Only a read of the newest revision adds to the cache. Its fill must exist before the view
        // is opened, or it could miss changes.
        let mut fill = self
            .is_newest(request)
            .then(|| publisher.cache.fill(&range));
        if let Some(fill) = &mut fill
            && (request.keys_only || request.count_only)
        {
            fill.limit_values();
        }
        // A list at an older revision can start from the cached keys, and then reads only the
        // history of those that have changed. The snapshot is taken first, because it must not be
        // newer than the view.
        let is_older_list = fill.is_none() && !request.range_end.is_empty() && wanted > 0;
        let cached_keys = if is_older_list && publisher.cache.is_enabled() {
            publisher.cache.snapshot(&range, wanted)
        } else {
            None
        };

        let (view, state) = if request.range_end.is_empty() {
            self.view(consistency_of(request)).await?
        } else {
            let near = self.inner.store.reading(Replica::Near);
            self.view_in(&near, consistency_of(request)).await?
        };
        if let Some(rules) = self.rules_at(&view, &state).await? {
            rules.check(&self.caller, Need::Read, &request.key, &request.range_end)?;
        }
        lookup::check_revision(request.revision, &state)?;

        let store = self.inner.store.clone();
        let cursor = Cursor::open(store, layout.clone(), view, &state, range, request.revision);
        let count_loader = self.inner.count_loader.clone();
        let cursor = cursor.starting_from(cached_keys);
        let cursor = cursor.sharing_blobs(publisher.cache.fill_counts());
        Ok((
            cursor.filling(fill).counted_by(count_loader, wanted),
            state.revision,
        ))
    }

    /// Streams a range in chunks, all at one revision.
    ///
    /// # Errors
    ///
    /// Fails like [`range`](Self::range), and if the request has a custom sort order or a revision
    /// filter.
    pub async fn range_stream(
        &self,
        request: RangeRequest,
    ) -> Result<impl Stream<Item = Result<RangeResponse>> + Send + 'static> {
        let chunks = self.range_stream_for(request, None).await?;
        Ok(chunks.map_ok(decode_chunk))
    }

    /// Like [`range_stream`](Self::range_stream), with encoded chunks, for the connection with
    /// `slots`.
    pub(crate) async fn range_stream_for(
        &self,
        request: RangeRequest,
        slots: Option<ReadSlots>,
    ) -> Result<impl Stream<Item = Result<Bytes>> + Send + use<>> {
        self.admit_read(&request)?;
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

        let resources = &self.inner.resources;
        let mut memory = Reservation::new(&resources.memory, slots);
        self.wait_for_source(consistency_of(&request)).await?;
        memory.wait_for(STREAM_BYTES).await?;

        let admitted = self.choose_cache_or_store(&request);
        let (mut cursor, newest) = self.admitted_cursor(admitted, &request).await?;
        cursor.outlast_hung_reads();
        let chunks = RangeChunks::new(cursor, request, self.header_at(newest));
        Ok(chunks.into_stream(&resources.long, memory))
    }

    /// Writes a key. Like all writes, it is queued before the future is first polled.
    ///
    /// # Errors
    ///
    /// Fails if the request is invalid, not permitted or over a limit, or the commit fails. After a
    /// timeout, the write may still be applied.
    pub fn put(
        &self,
        request: PutRequest,
    ) -> impl Future<Output = Result<PutResponse>> + Send + use<'_> {
        let submitted = self.submit(Request::Put(request));
        submitted.map(|result| match result? {
            Response::Put(mut response) => {
                self.complete(&mut response.header);
                Ok(response)
            }
            other => unexpected_response(&other),
        })
    }

    /// Deletes a key or a range.
    ///
    /// # Errors
    ///
    /// Fails for the same reasons as [`put`](Self::put).
    pub fn delete_range(
        &self,
        request: DeleteRangeRequest,
    ) -> impl Future<Output = Result<DeleteRangeResponse>> + Send + use<'_> {
        let submitted = self.submit(Request::Delete(request));
        submitted.map(|result| match result? {
            Response::Delete(mut response) => {
                self.complete(&mut response.header);
                Ok(response)
            }
            other => unexpected_response(&other),
        })
    }

    /// Returns whether a transaction is read-only.
    pub fn is_read_only(request: &TxnRequest) -> bool {
        txn::is_read_only(request)
    }

    /// Executes a transaction atomically.
    ///
    /// # Errors
    ///
    /// Fails for the same reasons as [`range`](Self::range) and [`put`](Self::put).
    pub fn txn(
        &self,
        request: TxnRequest,
    ) -> impl Future<Output = Result<TxnResponse>> + Send + use<'_> {
        self.held_txn(request, None)
            .map_ok(|(response, _)| response)
    }

    /// Like [`txn`](Self::txn), for a caller that sends the response on the connection with
    /// `slots`.
    pub(crate) fn held_txn(
        &self,
        request: TxnRequest,
        slots: Option<ReadSlots>,
    ) -> impl Future<Output = Result<Held<TxnResponse>>> + Send + use<'_> {
        let outcome = if Self::is_read_only(&request) {
            Either::Left(Box::pin(self.read_txn(request, slots)))
        } else {
            let submitted = self.submit(Request::Txn(request));
            Either::Right(submitted.map(|result| match result? {
                Response::Txn(response) => Ok((response, None)),
                other => unexpected_response(&other),
            }))
        };
        outcome.map_ok(|(mut response, memory)| {
            self.complete(&mut response.header);
            (response, memory)
        })
    }

    /// Executes a read-only transaction. It is tried on the cache a few times, and then on views of
    /// the store.
    async fn read_txn(
        &self,
        request: TxnRequest,
        slots: Option<ReadSlots>,
    ) -> Result<Held<TxnResponse>> {
        let Inner {
            store,
            layout,
            publisher,
            ..
        } = &*self.inner;
        txn::check_txn(&request, &self.request_limits())?;
        self.check_token()?;
        self.check_rate(0)?;

        let is_serializable = txn::is_serializable(&request);
        let consistency = if is_serializable {
            Consistency::Serializable
        } else {
            Consistency::Linearizable
        };
        self.wait_for_source(consistency).await?;
        let has_revision = txn::max_read_revision(&request) > 0;
        let mut may_use_cache = publisher.cache.is_enabled();
        if is_serializable {
            self.catch_up().await?;
        } else if may_use_cache {
            may_use_cache = self.catch_up_to_newest().await?.is_some();
        }

        let mut attempts = self.attempts(slots);
        for _ in 0..CACHED_ATTEMPTS {
            if !may_use_cache {
                break;
            }

            let state = publisher.state();
            let mut base = Base::cached(store.clone(), publisher.clone(), layout.clone(), state);
            if is_serializable {
                base.consistency = Consistency::Serializable;
            }
            let overlay = Overlay::new(base, state);
            match self.run_read_txn(overlay, &request, &mut attempts).await {
                // The cache advanced during the transaction.
                Err(Error::Store(StoreError::ViewExpired)) => {}
                Err(Error::Compacted) if !has_revision => {}
                Err(Error::MemoryLimit) => attempts.memory.wait().await?,
                outcome => return Ok(attempts.memory.hold(outcome?)),
            }
        }

        loop {
            let (view, state) = self.view(consistency).await?;
            let base = Base::from_view(view, publisher.clone(), layout.clone(), state);
            let overlay = Overlay::new(base, state);
            match self.run_read_txn(overlay, &request, &mut attempts).await {
                Err(error) => attempts.prepare_retry(error, has_revision).await?,
                Ok(response) => return Ok(attempts.memory.hold(response)),
            }
        }
    }

    /// Makes one attempt at a read-only transaction.
    async fn run_read_txn(
        &self,
        mut overlay: Overlay,
        request: &TxnRequest,
        attempts: &mut Attempts,
    ) -> Result<TxnResponse> {
        overlay.options.resume_from = Some(self.inner.store.clone());
        overlay.options.count_loader = Some(self.inner.count_loader.clone());
        authorize::check_reads(&mut overlay, &self.caller, request).await?;

        // The overlay owns the reservation while the transaction runs, and an empty one stands in.
        attempts.memory.restart();
        let memory = std::mem::replace(&mut attempts.memory, Reservation::up_to(0));
        overlay.memory = Some(memory);
        let result = txn::txn(&mut overlay, request).await;
        if let Some(memory) = overlay.memory.take() {
            attempts.memory = memory;
        }

        let result = result.and_then(|response| overlay.check_response_size().map(|()| response));
        // An attempt that may be repeated is not counted, or its operations would count twice.
        let may_be_repeated = matches!(
            result,
            Err(Error::Store(StoreError::ViewExpired) | Error::Compacted | Error::MemoryLimit)
        );
        if !may_be_repeated {
            self.inner.stats.count(&overlay.tally);
        }
        result
    }

    /// Compacts the history before a revision. With `physical`, waits until it has been deleted.
    ///
    /// # Errors
    ///
    /// Fails if the revision is already compacted or in the future, the caller lacks permission, or
    /// the commit or deletion fails.
    pub async fn compact(&self, request: CompactionRequest) -> Result<CompactionResponse> {
        let newest = match self.submit(Request::Compact(request.revision)).await? {
            Response::Compact(newest) => newest,
            other => return unexpected_response(&other),
        };

        if request.physical {
            compaction::wait(self.inner.deletion.clone(), request.revision).await?;
            // The caller may ask for the size next. A tenant's size is measured in another way.
            if self.inner.policy.shows_store {
                let measurement = self.inner.store.measure();
                let _ = tokio::time::timeout(MEASURE_TIMEOUT, measurement).await;
            }
        }
        Ok(CompactionResponse {
            header: Some(self.header_at(newest)),
        })
    }
}

fn consistency_of(request: &RangeRequest) -> Consistency {
    if request.serializable {
        Consistency::Serializable
    } else {
        Consistency::Linearizable
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
