//! Lets reads from an archive outlast throttling, outages and broken connections.

use super::ArchiveError;
use super::http::{Refusal, with_refusal};
use crate::error::retry::Backoff;
use crate::output::progress;
use crate::stats::Throttle;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use object_store::{GetOptions, GetResult, GetResultPayload, ObjectStore, ObjectStoreExt, Result};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::time::Instant;

/// How long a read keeps trying without any progress.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(600);

/// The retries of one archive.
#[derive(Debug, Default)]
pub(super) struct Retries {
    wait_max: Duration,
    /// Until the store has responded once, a failure probably means a wrong address.
    has_responded: AtomicBool,
    warning: Throttle,
}

impl Retries {
    pub(super) fn new(wait_max: Duration) -> Arc<Self> {
        Arc::new(Self {
            wait_max,
            ..Self::default()
        })
    }

    /// Repeats `request` while the store is unavailable.
    pub(super) async fn retry<T, F>(&self, request: impl Fn() -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let since = Instant::now();
        let mut backoff = Backoff::endless();
        loop {
            match with_refusal(request()).await {
                Ok(response) => {
                    self.has_responded.store(true, Relaxed);
                    return Ok(response);
                }
                Err(error) => self.fail_unless_transient(error, since)?,
            }
            backoff.pause().await;
        }
    }

    /// Fails with `error` unless the read should try again, in which case it may log a warning. The
    /// read's first attempt began at `since`.
    fn fail_unless_transient(&self, error: object_store::Error, since: Instant) -> Result<()> {
        // A store that throttles (429 or 503) is there, and is worth waiting for. A timeout,
        // another server error or no response is transient only if the store has worked before.
        let is_transient = match Refusal::of(&error) {
            Some(Refusal::Status(429 | 503)) => true,
            Some(Refusal::Status(408 | 500..)) | None => self.has_responded.load(Relaxed),
            Some(_) => false,
        };
        if !is_transient || since.elapsed() >= self.wait_max {
            return Err(error);
        }

        if self.warning.is_due() {
            let cause = ArchiveError::from(error);
            progress::warn(format_args!("{cause}; trying again"));
        }
        Ok(())
    }

    /// Requests an object. If its download is cut off, it goes on from that byte.
    pub(super) async fn get(
        self: &Arc<Self>,
        store: &Arc<dyn ObjectStore>,
        path: &Path,
    ) -> Result<GetResult> {
        let mut response = self.retry(|| store.get(path)).await?;
        if let GetResultPayload::Stream(chunks) = &mut response.payload {
            let download = Download {
                retries: self.clone(),
                store: store.clone(),
                path: path.clone(),
                remaining: 0..response.meta.size,
                chunks: std::mem::replace(chunks, stream::empty().boxed()),
            };
            *chunks = stream::try_unfold(download, Download::next).boxed();
        }
        Ok(response)
    }
}

/// A download that resumes after a broken connection. Joining the bytes of several responses is
/// safe because segments and bases never change, and the caller verifies their hashes.
struct Download {
    retries: Arc<Retries>,
    store: Arc<dyn ObjectStore>,
    path: Path,
    /// The range of the object's bytes that have not been received yet.
    remaining: std::ops::Range<u64>,
    chunks: stream::BoxStream<'static, Result<bytes::Bytes>>,
}

impl Download {
    /// Returns the next chunk, or `None` at the end. After a broken connection, it requests the
    /// remaining bytes again.
    async fn next(mut self) -> Result<Option<(bytes::Bytes, Self)>> {
        let since = Instant::now();
        let mut backoff = Backoff::endless();
        loop {
            match with_refusal(self.chunks.try_next()).await {
                Ok(Some(chunk)) => {
                    self.remaining.start += chunk.len() as u64;
                    return Ok(Some((chunk, self)));
                }
                Err(error) if !self.remaining.is_empty() => {
                    self.retries.fail_unless_transient(error, since)?
                }
                // The stream has ended, or has failed only after its last byte.
                _ => return Ok(None),
            }

            backoff.pause().await;
            let options = GetOptions::new().with_range(Some(self.remaining.clone()));
            let response = self
                .retries
                .retry(|| self.store.get_opts(&self.path, options.clone()));
            self.chunks = response.await?.into_stream();
        }
    }
}
