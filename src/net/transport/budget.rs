//! Limits the memory that the calls of one connection use.
//!
//! HTTP/2 flow control does not: a client can open any number of streams, leave a request
//! unfinished on each, and read none of the responses. A connection therefore has three budgets.
//!
//! | Budget | Holds | When it is used up |
//! |---|---|---|
//! | Calls | Open calls, their headers and requests, and watchers | New ones are rejected |
//! | Responses | The first chunk of each response, which is all of a unary one | Large responses use the budget for calls, and are then rejected |
//! | Streams | The later chunks of responses | Streams pause until the client has read more |
//!
//! All three also count against the memory of the whole server (`crate::memory`).

use crate::memory::{Account, Memory, Queued, Refusal, Reserved, Share};
use crate::net::limits::Limits;
use bytes::{Buf, Bytes};
use futures_util::task::AtomicWaker;
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};
use tonic::Status;
use tonic::codegen::http::Request;

/// The default budget for calls. It fits about 28,000 watch streams.
const CALLS_BYTES: usize = 512 << 20;
/// The budget for the first chunks of responses. One response may exceed it, so that it does not
/// limit the size of a response.
const RESPONSES_BYTES: usize = 256 << 20;
/// The budget for the later chunks of responses.
const STREAMS_BYTES: usize = 128 << 20;

/// The memory use of an open call. A watch stream with one watcher takes about 11 KiB.
const CALL_BYTES: usize = 16 << 10;
/// Requests and responses up to this size are included in [`CALL_BYTES`].
const INCLUDED_BYTES: usize = 4 << 10;
/// The memory use of a header field and of a queued chunk, excluding their contents.
const FIELD_BYTES: usize = 128;
const CHUNK_BYTES: usize = 512;

/// The methods whose calls can stay open for hours. They are compared with the last segment of a
/// path, ignoring case, so that `Watch` also matches the JSON gateway's `/v3/watch`.
const LONG_METHODS: [&str; 6] = [
    "Watch",
    "LeaseKeepAlive",
    "keepalive",
    "Observe",
    "Campaign",
    "Lock",
];

/// How often a paused stream checks whether it may continue.
const PAUSE: Duration = Duration::from_millis(100);
/// How long streams stay paused, without the client reading anything, before it is disconnected.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);

/// The memory budgets of one connection.
pub(crate) struct ConnectionBudget {
    pub(super) client: Option<SocketAddr>,
    /// The budget for calls, which watchers count against too.
    pub(super) account: Arc<Account>,
    calls_bytes_max: usize,
    response_bytes: AtomicUsize,
    stream_bytes: AtomicUsize,
    /// Changes whenever part of a stream is written to the connection.
    stream_writes: AtomicUsize,
    stalled: Notify,
    has_warned: AtomicBool,
}

impl ConnectionBudget {
    /// Creates the budgets of a connection. The budget for calls grows to fit the number of streams
    /// and the request size that the operator allows.
    pub(crate) fn new(
        limits: &Limits,
        memory: &Arc<Memory>,
        client: Option<SocketAddr>,
    ) -> Arc<Self> {
        let streams = match limits.max_concurrent_streams {
            // This value means that the operator has set no limit.
            u32::MAX => 0,
            streams => streams as usize,
        };
        let calls_bytes_max = CALLS_BYTES
            .max(streams.saturating_mul(2 * CALL_BYTES))
            .max(limits.message_bytes_max().saturating_mul(8))
            .min(usize::MAX >> 3);

        Arc::new(Self {
            client,
            account: Account::open(memory, calls_bytes_max),
            calls_bytes_max,
            response_bytes: AtomicUsize::new(0),
            stream_bytes: AtomicUsize::new(0),
            stream_writes: AtomicUsize::new(0),
            stalled: Notify::new(),
            has_warned: AtomicBool::new(false),
        })
    }

    /// Returns the limit on concurrent streams to announce to the client.
    ///
    /// A client at that limit silently waits before it opens another stream. So the limit is twice
    /// the number of calls that fit the budget, and the client gets an error that explains the
    /// problem first. Some limit is still needed, since each unread rejection uses memory.
    pub(super) fn streams_max(&self) -> u32 {
        u32::try_from(self.calls_bytes_max / CALL_BYTES * 2).unwrap_or(u32::MAX)
    }

    /// Returns the memory of the whole server.
    pub(super) fn memory(&self) -> &Arc<Memory> {
        self.account.memory()
    }

    /// Reserves the memory for a new call.
    pub(super) fn admit<B>(
        self: &Arc<Self>,
        request: &Request<B>,
    ) -> Result<Arc<CallBudget>, Status> {
        let uri = request.uri();
        let target = uri
            .path_and_query()
            .map_or(0, |target| target.as_str().len());
        let authority = uri
            .authority()
            .map_or(0, |authority| authority.as_str().len());
        let fields = request.headers().iter();
        let fields = fields.map(|(name, value)| FIELD_BYTES + name.as_str().len() + value.len());
        let bytes = CALL_BYTES + target + authority + fields.sum::<usize>();

        let reserved = self.reserve(share_of(uri.path()), bytes)?;
        Ok(Arc::new(CallBudget {
            connection: self.clone(),
            _reserved: reserved,
            request: Mutex::default(),
            request_bytes: AtomicUsize::new(INCLUDED_BYTES),
            unanswered_bytes: AtomicUsize::new(0),
            unsent_bytes: AtomicUsize::new(0),
            writes: AtomicUsize::new(0),
            sent: AtomicWaker::new(),
        }))
    }

    fn reserve(&self, share: Share, bytes: usize) -> Result<Reserved, Status> {
        self.account
            .reserve(share, bytes)
            .map_err(|refusal| self.reject(refusal))
    }

    /// Records a refused reservation and returns the error for the client. The warning about a
    /// connection's own limit is logged only once.
    fn reject(&self, refusal: Refusal) -> Status {
        if let Refusal::Server(share) = refusal {
            return self.memory().reject(share).into();
        }

        if !self.has_warned.swap(true, Relaxed) {
            tracing::warn!(
                remote = self.client.map(|client| client.to_string()),
                limit = self.calls_bytes_max,
                "rejecting calls because their connection has reached its memory limit; the \
                 client may be leaking streams. If it needs this many, set \
                 --max-concurrent-streams to their number"
            );
        }
        Status::resource_exhausted(format!(
            "the calls on this connection have reached their memory limit of {} MiB: close \
             unused streams, read pending responses or use more connections",
            self.calls_bytes_max >> 20
        ))
    }

    /// Returns whether streams must pause.
    pub(super) fn is_backlogged(&self) -> bool {
        self.stream_bytes.load(Relaxed) >= STREAMS_BYTES
    }

    /// Completes when paused streams may continue.
    ///
    /// The streams of a connection share one budget, so a stream that the client never reads can
    /// keep all others paused forever. If nothing of any stream is written for `STALL_TIMEOUT`,
    /// this therefore completes `Self::stalled`, which has the connection closed.
    pub(super) async fn drained(self: Arc<Self>) {
        let mut writes = self.stream_writes.load(Relaxed);
        let mut last_write_at = Instant::now();
        while self.is_backlogged() {
            if writes != self.stream_writes.load(Relaxed) {
                writes = self.stream_writes.load(Relaxed);
                last_write_at = Instant::now();
            } else if last_write_at.elapsed() >= STALL_TIMEOUT {
                self.stalled.notify_one();
            }
            sleep(PAUSE).await;
        }
    }

    /// Completes when streams that the client does not read have blocked its others for too long.
    pub(super) async fn stalled(&self) {
        self.stalled.notified().await;
        tracing::warn!(
            remote = self.client.map(|client| client.to_string()),
            limit = STREAMS_BYTES,
            "closing a connection whose client has stopped reading its streams"
        );
    }
}

/// Returns the share of the server's memory that a call counts against. Calls that stay open for
/// hours have their own share, so that idle watches cannot take the memory that a write needs.
fn share_of(path: &str) -> Share {
    if is_long(path) {
        Share::Calls
    } else {
        Share::Requests
    }
}

/// Returns whether a call can stay open for hours.
pub(super) fn is_long(path: &str) -> bool {
    let method = path.rsplit('/').next().unwrap_or_default();
    LONG_METHODS
        .iter()
        .any(|long| long.eq_ignore_ascii_case(method))
}

/// The memory of one call. It stays reserved until the call's last chunk has been written.
pub(super) struct CallBudget {
    pub(super) connection: Arc<ConnectionBudget>,
    _reserved: Reserved,
    /// The memory for the request bytes beyond those that every call reserves.
    request: Mutex<Option<Reserved>>,
    /// The size of the largest request so far. A stream keeps a buffer of this size.
    request_bytes: AtomicUsize,
    /// The number of bytes received since the last response chunk.
    unanswered_bytes: AtomicUsize,
    /// The size of the chunks that have not been written completely.
    unsent_bytes: AtomicUsize,
    /// Changes whenever part of a chunk is written to the connection.
    writes: AtomicUsize,
    /// Is woken when the last chunk has been written.
    sent: AtomicWaker,
}

impl CallBudget {
    /// Reserves the memory for a request message of this size. A stream reuses its buffer, so only
    /// growth counts: after messages of 10 KiB and 6 KiB, one of 12 KiB reserves 2 KiB more.
    pub(super) fn hold_request(&self, bytes: usize) -> Result<(), Status> {
        let additional = bytes.saturating_sub(self.request_bytes.load(Relaxed));
        if additional > 0 {
            match &mut *self.request.lock() {
                Some(held) => held
                    .grow(additional)
                    .map_err(|refusal| self.connection.reject(refusal))?,
                none => *none = Some(self.connection.reserve(Share::Requests, additional)?),
            }
            self.request_bytes.store(bytes, Relaxed);
        }
        Ok(())
    }

    /// Counts received bytes, and returns how many have arrived since the last response chunk.
    pub(super) fn count_unanswered(&self, bytes: usize) -> usize {
        self.unanswered_bytes.fetch_add(bytes, Relaxed) + bytes
    }

    /// Returns the size of the chunks that wait for the client, and a number that changes whenever
    /// the client takes a part of them.
    pub(super) fn backlog(&self) -> (usize, usize) {
        (self.unsent_bytes.load(Relaxed), self.writes.load(Relaxed))
    }

    /// Waits until all chunks have been written.
    pub(super) fn poll_sent(&self, context: &Context<'_>) -> Poll<()> {
        self.sent.register(context.waker());
        match self.unsent_bytes.load(Relaxed) {
            0 => Poll::Ready(()),
            _ => Poll::Pending,
        }
    }

    /// Reserves the memory for the first chunk of the response.
    ///
    /// If the chunk is the whole response (`is_all`), the server's memory limit may reject it. The
    /// first chunk of a stream skips that check, because a stream limits its memory before it
    /// produces a chunk.
    pub(super) fn first_chunk(
        self: &Arc<Self>,
        data: Bytes,
        is_all: bool,
    ) -> Result<Chunk, Status> {
        let connection = &self.connection;
        if is_all {
            connection.memory().admit_response(data.len())?;
        }

        let charge = if data.len() <= INCLUDED_BYTES {
            Charge::Included
        } else if connection.response_bytes.load(Relaxed) < RESPONSES_BYTES {
            // The size of this response is not part of the check, so it may exceed the budget.
            connection.response_bytes.fetch_add(data.len(), Relaxed);
            Charge::Responses(data.len())
        } else {
            let _reserved = connection.reserve(Share::Requests, data.len())?;
            Charge::Calls { _reserved }
        };
        Ok(self.chunk(data, charge))
    }

    /// Counts a later chunk of the response.
    pub(super) fn later_chunk(self: &Arc<Self>, data: Bytes) -> Chunk {
        let bytes = CHUNK_BYTES + data.len();
        self.connection.stream_bytes.fetch_add(bytes, Relaxed);
        self.chunk(data, Charge::Streams(bytes))
    }

    fn chunk(self: &Arc<Self>, data: Bytes, charge: Charge) -> Chunk {
        self.unanswered_bytes.store(0, Relaxed);
        let bytes = data.len();
        self.unsent_bytes.fetch_add(bytes, Relaxed);
        Chunk {
            data,
            bytes,
            charge,
            call: self.clone(),
            _queued: (bytes > INCLUDED_BYTES).then(|| self.connection.memory().queue(bytes)),
        }
    }
}

/// Response data that counts against a budget until the HTTP/2 library has written and dropped it.
pub(super) struct Chunk {
    data: Bytes,
    /// The initial length of `data`.
    bytes: usize,
    charge: Charge,
    call: Arc<CallBudget>,
    _queued: Option<Queued>,
}

/// The budget that a chunk counts against.
enum Charge {
    /// The chunk is small enough to be part of `CALL_BYTES`.
    Included,
    Calls {
        _reserved: Reserved,
    },
    Responses(usize),
    Streams(usize),
}

impl Buf for Chunk {
    fn remaining(&self) -> usize {
        self.data.len()
    }

    fn chunk(&self) -> &[u8] {
        &self.data
    }

    fn advance(&mut self, bytes: usize) {
        self.data.advance(bytes);
        self.call.writes.fetch_add(1, Relaxed);
        if matches!(self.charge, Charge::Streams(_)) {
            self.call.connection.stream_writes.fetch_add(1, Relaxed);
        }
    }
}

impl Drop for Chunk {
    fn drop(&mut self) {
        let connection = &self.call.connection;
        match self.charge {
            Charge::Responses(bytes) => connection.response_bytes.fetch_sub(bytes, Relaxed),
            Charge::Streams(bytes) => connection.stream_bytes.fetch_sub(bytes, Relaxed),
            Charge::Included | Charge::Calls { .. } => 0,
        };

        // `fetch_sub` returns the previous value, so equality means that this was the last chunk.
        if self.call.unsent_bytes.fetch_sub(self.bytes, Relaxed) == self.bytes {
            self.call.sent.wake();
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Returns how many calls with a header of this size fit on one connection.
    fn calls(max_concurrent_streams: u32, header_bytes: usize) -> usize {
        let limits = Limits {
            max_request_bytes: 1 << 20,
            max_concurrent_streams,
            max_connections: 1,
            keepalive_interval: None,
            keepalive_timeout: Duration::MAX,
        };
        let budget = ConnectionBudget::new(&limits, &Memory::unlimited(), None);
        let request = Request::post("/").header("token", "t".repeat(header_bytes));
        let request = request.body(()).unwrap();
        let admitted = std::iter::from_fn(|| budget.admit(&request).ok());
        admitted.take(1 << 20).collect::<Vec<_>>().len()
    }

    #[test]
    fn headers_count_and_the_stream_limit_raises_the_budget() {
        assert!((28_000..33_000).contains(&calls(u32::MAX, 1000)));
        assert!((2000..2100).contains(&calls(u32::MAX, 240 << 10)));
        assert!(calls(50_000, 1000) >= 50_000);
    }
}
