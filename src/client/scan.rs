//! Scans a key range at one revision in constant memory, reconnecting as needed.
//!
//! A scan first *pins* a revision, at which it makes all of its reads. It then asks for the whole
//! range in one `RangeStream` call. If the server lacks that call, it reads *pages*: `Range` calls
//! with a limit, which adapts to the size of the values, and with an end that [`Windows`] chooses.
//! After a failure, the scan continues behind the last key that it has received. Any member can
//! serve that, because the revision is the same.
//!
//! kine cannot read every range, so a scan of kine requests a wider one and filters the responses.

use super::ServerKind;
use super::errors::status_message;
use super::kine::{self, Kine};
use super::windows::Windows;
use super::{Client, ConnectError, Dialer, header};
use crate::error::Error;
use crate::error::retry::{Backoff, COMMAND_PAUSE, is_transient, needs_reauthentication};
use crate::mvcc::keyspace::{prefix_end, successor};
use crate::pb::etcdserverpb::{RangeRequest, RangeStreamResponse};
use crate::pb::mvccpb::KeyValue;
use anyhow::{Context, Result};
use bytes::Bytes;
use std::io::{self, Write};
use std::time::Duration;
use tonic::{Code, Status, Streaming};

/// The response size that the page size adapts to.
const PAGE_TARGET_BYTES: usize = 8 << 20;
/// The size of the first page, and of the first after a failure. It is small because value sizes
/// are unknown.
const FIRST_PAGE_KEYS: usize = 16;
/// The default maximum number of keys per page. Large values may follow small ones, and a server
/// holds a whole page in memory.
pub const PAGE_KEYS_MAX: u32 = 2000;
/// How long the scan waits without progress. This allows time for a leader election.
const RETRY_TIMEOUT: Duration = Duration::from_secs(3);

/// Repeats a request while a rate limit rejects it, as that of a tenant may in a series of requests.
pub(crate) async fn within_rate<T, F>(send: impl Fn() -> F) -> Result<T, Status>
where
    F: Future<Output = Result<T, Status>>,
{
    let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
    loop {
        match send().await {
            Err(status) if super::is_too_many(&status) && backoff.may_retry() => {}
            response => return response,
        }
        backoff.pause().await;
    }
}

/// A half-open key range in etcd's encoding: an `end` of one zero byte means no upper bound.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyRange {
    /// The first key.
    pub start: Bytes,
    /// The first key after the range.
    pub end: Bytes,
}

impl KeyRange {
    /// Returns the range of keys that begin with `prefix`, or of all keys if it is empty.
    pub fn prefix(prefix: &[u8]) -> Self {
        Self::between(prefix, &prefix_end(prefix).unwrap_or_default())
    }

    /// Returns the range `[start, end)`. An empty bound leaves that side open.
    pub fn between(start: &[u8], end: &[u8]) -> Self {
        let or_zero = |key: &[u8]| match key {
            [] => Bytes::from_static(&[0]),
            key => Bytes::copy_from_slice(key),
        };
        Self {
            start: or_zero(start),
            end: or_zero(end),
        }
    }

    fn is_endless(&self) -> bool {
        self.end[..] == [0]
    }

    pub(crate) fn contains(&self, key: &[u8]) -> bool {
        key >= &self.start[..] && (self.is_endless() || key < &self.end[..])
    }

    /// Returns whether every key of `other` is in this range.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        let ends_within = self.is_endless() || (!other.is_endless() && other.end <= self.end);
        self.start <= other.start && ends_within
    }
}

/// The parameters of a scan.
#[derive(Debug, Clone)]
pub struct ScanRequest {
    /// The key range.
    pub range: KeyRange,
    /// The revision to read at; `0` is the current one.
    pub revision: i64,
    /// Whether to omit values.
    pub keys_only: bool,
    /// The maximum number of keys; `0` means no limit.
    pub limit: u64,
    /// The maximum number of keys per page, if the server does not support `RangeStream`.
    pub page_keys: usize,
}

/// A scan in progress. It is pinned to one revision, so its batches form a consistent snapshot.
pub struct Scan<'a> {
    dialer: &'a Dialer,
    client: Client,
    source: Source,
    request: ScanRequest,
    /// The first key that has not been read, at which the scan resumes after a reconnect.
    next_key: Bytes,
    windows: Windows,
    /// The number of keys that have been returned to the caller.
    seen: u64,
    /// Whether a member may respond without asking the others.
    is_serializable: bool,
    kine: Option<Kine>,
    /// The caller's range. For kine, the range of `request` may be wider.
    wanted: KeyRange,
}

/// Where the next batch comes from.
enum Source {
    /// A `RangeStream` call, opened on the first read and again after a broken connection.
    Stream(Option<Box<Streaming<RangeStreamResponse>>>),
    /// Paged `Range` calls of this many keys, for servers without `RangeStream`.
    Pages(usize),
    Finished,
}

impl<'a> Scan<'a> {
    /// Connects and pins the revision, by default the current one of the first endpoint that
    /// reports it.
    ///
    /// # Errors
    ///
    /// Fails if no endpoint is reachable or reports its revision.
    pub async fn open(dialer: &'a Dialer, request: ScanRequest) -> Result<Scan<'a>> {
        Self::over(dialer, dialer.connect().await?, request).await
    }

    /// Like [`open`](Self::open), over a connection that `dialer` has opened.
    pub(crate) async fn over(
        dialer: &'a Dialer,
        mut client: Client,
        mut request: ScanRequest,
    ) -> Result<Scan<'a>> {
        // A scan of the current revision makes about one attempt at each endpoint: three endpoints
        // get the time for two pauses. A scan of a given revision waits as long as it would between
        // two batches, which is enough for a leader election.
        let mut backoff = Backoff::for_command(match request.revision {
            0 => COMMAND_PAUSE * (dialer.endpoints().len() as u32 - 1),
            _ => RETRY_TIMEOUT,
        });
        let kine = loop {
            match detect_kine_and_pin_revision(&mut client, &mut request).await {
                Err(status) if is_transient(&status) && backoff.may_retry() => {
                    backoff.pause().await;
                    client = dialer.connect_behind(&client).await?;
                }
                prepared => break prepared?,
            }
        };
        Self::pinned(dialer, client, request, kine)
    }

    /// Starts a scan that needs no quorum. The request must have a revision that the server of
    /// `client` has reported, and that server must not be kine.
    pub(crate) fn serializable(
        dialer: &'a Dialer,
        client: Client,
        request: ScanRequest,
    ) -> Result<Scan<'a>> {
        Ok(Self {
            is_serializable: true,
            ..Self::pinned(dialer, client, request, None)?
        })
    }

    fn pinned(
        dialer: &'a Dialer,
        client: Client,
        mut request: ScanRequest,
        kine: Option<Kine>,
    ) -> Result<Scan<'a>> {
        let wanted = request.range.clone();
        let mut windows = Windows::new(wanted.end.clone(), request.page_keys);
        if let Some(kine) = &kine {
            request.range = kine.enclosing(&wanted)?;
            // kine lists two records under the name `kine::COMPACTION_KEY`. With pages of one key,
            // the scan might never get past them.
            request.page_keys = request.page_keys.max(2);
            // kine cannot read a part of that range, so it stays one window.
            windows = Windows::new(request.range.end.clone(), usize::MAX);
        }

        Ok(Self {
            dialer,
            client,
            source: Source::Stream(None),
            next_key: request.range.start.clone(),
            windows,
            request,
            seen: 0,
            is_serializable: false,
            kine,
            wanted,
        })
    }

    /// Recognizes kine. Returns `None` for etcd and kvtool, which a scan does not tell apart.
    pub(crate) fn known_kind(&self) -> Option<ServerKind> {
        self.kine.as_ref().map(|_| ServerKind::Kine)
    }

    /// Returns whether the server is a kine that cannot list some keys of the range.
    pub(crate) fn may_omit_keys(&self) -> bool {
        let kine = self.kine.as_ref();
        kine.is_some_and(|kine| !kine.can_list(&self.wanted))
    }

    /// Returns the revision at which all keys are read.
    pub fn revision(&self) -> i64 {
        self.request.revision
    }

    /// Returns the URL of the current connection.
    pub(crate) fn url(&self) -> &str {
        self.client.url()
    }

    /// Returns the number of keys that the scan will yield. On etcd this walks the index. On kine
    /// the result may be too high.
    ///
    /// # Errors
    ///
    /// Fails if the range request fails.
    pub async fn count(&mut self) -> Result<u64> {
        let mut request = self.range_request();
        request.count_only = true;
        let request = self.client.request(request);
        let response = self.client.kv.range(request).await?.into_inner();

        let count = response.count.max(0) as u64;
        Ok(match self.request.limit {
            0 => count,
            limit => count.min(limit),
        })
    }

    /// Returns the next non-empty batch of keys in order, or `None` at the end.
    ///
    /// # Errors
    ///
    /// Fails on a permanent error or too many reconnects. The scan is then over, and the batches
    /// returned so far are incomplete.
    pub async fn next(&mut self) -> Result<Option<Vec<KeyValue>>> {
        let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
        loop {
            match self.read().await {
                Ok(None) => return Ok(None),
                Ok(Some(mut batch)) => {
                    if self.kine.is_some() {
                        self.correct_kine_batch(&mut batch);
                    }
                    if !batch.is_empty() {
                        self.seen += batch.len() as u64;
                        return Ok(Some(batch));
                    }
                }
                Err(status) if self.streams() && status.code() == Code::Unimplemented => {
                    // The server lacks `RangeStream`, so continue with pages.
                    self.source = self.first_page();
                }
                Err(status) if self.can_resume(&status) && backoff.may_retry() => {
                    let message = status_message(&status);
                    // Ignore write errors: the terminal may be gone.
                    let _ = writeln!(io::stderr(), "kvtool: {message}; trying again");
                    backoff.pause().await;
                    self.reconnect().await?;
                }
                Err(status) => {
                    let seen = self.seen;
                    let revision = self.revision();
                    let context = if seen == 0 {
                        format!("cannot read at revision {revision}")
                    } else {
                        format!("scan incomplete: stopped after {seen} keys at revision {revision}")
                    };
                    return Err(status).context(context);
                }
            }
        }
    }

    /// Applies the caller's range, limit and `keys_only` to a batch from kine, which was asked for
    /// a wider range and for neither option.
    fn correct_kine_batch(&self, batch: &mut Vec<KeyValue>) {
        kine::correct_keys(batch, &self.wanted);
        if self.request.limit > 0 {
            batch.truncate((self.request.limit - self.seen) as usize);
        }
        if self.request.keys_only {
            for kv in batch {
                kv.value.clear();
            }
        }
    }

    fn streams(&self) -> bool {
        matches!(self.source, Source::Stream(_))
    }

    fn first_page(&self) -> Source {
        Source::Pages(FIRST_PAGE_KEYS.min(self.request.page_keys))
    }

    /// Returns whether the scan may resume on another connection or with smaller pages.
    fn can_resume(&self, status: &Status) -> bool {
        let page_too_large = !self.streams() && status.code() == Code::ResourceExhausted;

        // If a result is empty, an old kine checks the requested revision against a current
        // revision that may lag. It can thus report revision 100, and then reject a read at 100 as
        // one in the future. A revision that kine has reported does exist, so the read is repeated.
        let is_future = Error::relayed(status.code(), status.message()) == Error::FutureRevision;
        let kine = self.kine.as_ref();
        let kine_lags = is_future && kine.is_some_and(|kine| self.revision() <= kine.revision);

        page_too_large || kine_lags || is_transient(status) || needs_reauthentication(status)
    }

    /// Reconnects to the next responsive endpoint, to resume at the first unread key.
    async fn reconnect(&mut self) -> Result<()> {
        match self.dialer.connect_behind(&self.client).await {
            Ok(client) => self.client = client,
            // The next read will fail and count as another attempt.
            Err(error) if error.is::<ConnectError>() => {}
            Err(error) => return Err(error),
        }

        self.source = if self.streams() {
            Source::Stream(None)
        } else {
            // The last page may have timed out because it was too large.
            self.first_page()
        };
        Ok(())
    }

    /// Makes one attempt to read the next batch, which may be empty. Returns `None` at the end.
    async fn read(&mut self) -> Result<Option<Vec<KeyValue>>, Status> {
        if self.request.limit > 0 && self.seen >= self.request.limit {
            self.source = Source::Finished;
        }

        let mut request = self.range_request();
        match &mut self.source {
            Source::Finished => Ok(None),
            Source::Stream(opened) => {
                let stream = match opened {
                    Some(stream) => stream,
                    // No deadline: a scan may take long, and keepalive pings detect a dead
                    // connection.
                    None => opened.insert(Box::new(
                        self.client.kv.range_stream(request).await?.into_inner(),
                    )),
                };
                let chunk = stream.message().await?;
                let batch = chunk.map(|chunk| chunk.range_response.unwrap_or_default().kvs);
                if let Some(last) = batch.as_ref().and_then(|batch| batch.last()) {
                    self.next_key = successor(&last.key);
                }
                Ok(batch)
            }
            Source::Pages(keys) => {
                let Some(range) = self.windows.range_from(&self.next_key) else {
                    return Ok(None);
                };
                request.range_end = range.end.clone();
                let page = *keys as i64;
                request.limit = match request.limit {
                    0 => page,
                    remaining => remaining.min(page),
                };
                let request = self.client.request(request);
                let response = self.client.kv.range(request).await?.into_inner();

                let bytes = response
                    .kvs
                    .iter()
                    .map(|kv| kv.key.len() + kv.value.len())
                    .sum();
                *keys = next_page_keys(*keys, response.kvs.len(), bytes, self.request.page_keys);
                self.next_key = self.windows.advance(range, &response);
                Ok(Some(response.kvs))
            }
        }
    }

    /// Returns a request for the rest of the scan.
    fn range_request(&self) -> RangeRequest {
        let mut request = RangeRequest {
            key: self.next_key.clone(),
            range_end: self.request.range.end.clone(),
            revision: self.request.revision,
            keys_only: self.request.keys_only,
            limit: self.request.limit.saturating_sub(self.seen) as i64,
            serializable: self.is_serializable,
            ..Default::default()
        };
        // kine's range may be wider than the caller's, so a limit would also count unwanted keys.
        // `correct_kine_batch` applies both options to the response instead.
        if self.kine.is_some() {
            request.keys_only = false;
            request.limit = 0;
        }
        request
    }
}

/// Finds out whether the server is kine, and pins the current revision unless the request has one.
async fn detect_kine_and_pin_revision(
    client: &mut Client,
    request: &mut ScanRequest,
) -> Result<Option<Kine>, Status> {
    let kine = Kine::detect(client).await?;
    if request.revision == 0 {
        request.revision = match &kine {
            Some(kine) => kine.revision,
            None => header(client, request.range.start.clone()).await?.revision,
        };
    }
    Ok(kine)
}

/// Returns the size of the next page, after a request for `asked` keys has yielded `keys` keys with
/// `bytes` bytes.
///
/// The size aims at `PAGE_TARGET_BYTES`, but grows to at most eight times `keys`, because a small
/// page says little about the values that follow. If 16 keys had 16 KiB, then 8,192 keys would fit,
/// and the next page has 128.
fn next_page_keys(asked: usize, keys: usize, bytes: usize, max: usize) -> usize {
    const GROWTH_MAX: usize = 8;
    let fitting = keys.saturating_mul(PAGE_TARGET_BYTES).checked_div(bytes);
    let allowed = asked.max(keys * GROWTH_MAX).min(max);
    fitting.map_or(allowed, |fitting| fitting.clamp(1, allowed))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::testing::{AuthServer, web_tokens};
    use crate::mvcc::auth::TokenOptions;

    /// Returns a request for all keys.
    fn everything(page_keys: usize) -> ScanRequest {
        ScanRequest {
            range: KeyRange::prefix(b""),
            revision: 0,
            keys_only: false,
            limit: 0,
            page_keys,
        }
    }

    #[tokio::test]
    async fn paged_scan_survives_token_invalidation() {
        for tokens in [TokenOptions::default(), web_tokens()] {
            let server = AuthServer::open(tokens).await;
            server.put("a", "1").await;
            server.put("b", "2").await;
            let dialer = Dialer::new(&server.client).unwrap();
            let mut scan = Scan::open(&dialer, everything(1)).await.unwrap();
            // Simulate a server without `RangeStream`.
            scan.source = Source::Pages(1);
            assert_eq!(scan.next().await.unwrap().unwrap()[0].key, "a");
            server.invalidate_tokens().await;
            assert_eq!(scan.next().await.unwrap().unwrap()[0].key, "b");
        }
    }

    #[tokio::test]
    async fn page_size_resets_after_a_failure() {
        let server = AuthServer::open(TokenOptions::default()).await;
        for key in 0..=FIRST_PAGE_KEYS {
            server.put(&format!("{key:03}"), "").await;
        }
        let dialer = Dialer::new(&server.client).unwrap();
        let mut scan = Scan::open(&dialer, everything(1000)).await.unwrap();
        let too_large = Status::resource_exhausted("larger than max");
        assert!(!scan.can_resume(&too_large));
        // Simulate a server without `RangeStream` that has sent only small values so far.
        scan.source = Source::Pages(1000);
        assert!(scan.can_resume(&too_large));
        scan.reconnect().await.unwrap();
        let page = scan.next().await.unwrap().unwrap();
        assert_eq!(page.len(), FIRST_PAGE_KEYS);
    }

    #[tokio::test]
    async fn pages_keep_to_windows_and_miss_no_key() {
        let server = AuthServer::open(TokenOptions::default()).await;
        let keys = Vec::from_iter((0..60).map(|n| format!("/{}/{n:02}", n / 25)));
        for key in &keys {
            server.put(key, "").await;
        }
        let dialer = Dialer::new(&server.client).unwrap();
        let mut scan = Scan::open(&dialer, everything(3)).await.unwrap();
        // Simulate a server without `RangeStream`.
        scan.source = scan.first_page();
        let mut pages = Vec::new();
        while let Some(page) = scan.next().await.unwrap() {
            pages.push(page);
        }
        // Only the end of a window cuts a page short.
        assert!(pages.iter().any(|page| page.len() < 3));
        let received = Vec::from_iter(pages.concat().into_iter().map(|kv| kv.key));
        assert_eq!(received, keys);
    }

    #[test]
    fn prefix_range_ends_after_the_last_matching_key() {
        for (prefix, end) in [
            (&b"a"[..], &b"b"[..]),
            (b"a/", b"a0"),
            (b"a\xff", b"b"),
            (b"\xff\xff", b"\0"),
            (b"", b"\0"),
        ] {
            assert_eq!(&KeyRange::prefix(prefix).end[..], end, "{prefix:?}");
        }
        assert_eq!(&KeyRange::prefix(b"").start[..], b"\0");
    }

    #[test]
    fn pages_grow_and_shrink_towards_the_target() {
        assert_eq!(next_page_keys(16, 16, 16 * 100, 10_000), 128);
        assert_eq!(next_page_keys(128, 128, 128 * 100, 500), 500);
        assert_eq!(next_page_keys(16, 16, 4 * PAGE_TARGET_BYTES, 500), 4);
        assert_eq!(next_page_keys(1, 1, 64 * PAGE_TARGET_BYTES, 500), 1);
        // A window may end after a few keys, or have none.
        assert_eq!(next_page_keys(128, 2, 200, 500), 128);
        assert_eq!(next_page_keys(128, 2, PAGE_TARGET_BYTES, 500), 2);
        assert_eq!(next_page_keys(128, 0, 0, 500), 128);
    }
}
