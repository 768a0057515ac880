//! Write coalescing for connections.
//!
//! The HTTP/2 library writes each piece of data separately on every poll, which costs nearly one
//! system call per response. So a connection is split into two halves that share a buffer:
//!
//! - The library writes to a `CoalescingIo`, which only appends to the buffer, and reports a flush
//!   as done without sending anything.
//! - A `Driver` polls the library's future, and sends the buffer after each poll. If calls are
//!   still being handled, it first lets the other ready tasks run once, so that their responses
//!   share the system call.
//!
//! Data that does not fit in the buffer is not copied, but follows the buffer in one vectored
//! write.

use parking_lot::Mutex;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::task::coop::unconstrained;

/// Maximum number of buffered bytes. Together with one more HTTP/2 frame of 16 KiB, they still fit in
/// the kernel's largest packet, which has slightly less than 64 KiB.
const WAITING_BYTES_MAX: usize = 46 * 1024;
/// Buffer capacity that a connection retains between flushes.
const KEPT_BYTES_MAX: usize = 16 * 1024;

/// Wraps a connection in a write buffer, and returns it with the driver that flushes it.
pub(crate) fn coalesce<T>(io: T) -> (CoalescingIo<T>, Driver<T>) {
    let state = Arc::new(Mutex::new(State {
        io,
        waiting: Vec::new(),
        written_bytes: 0,
        is_flushing: false,
        is_driven: true,
        failure: None,
    }));
    (CoalescingIo(state.clone()), Driver(state))
}

/// A connection with buffered writes. Flushed data is sent when its [`Driver`] is next polled.
pub(crate) struct CoalescingIo<T>(Arc<Mutex<State<T>>>);

/// Writes a connection's buffered data to the socket.
pub(crate) struct Driver<T>(Arc<Mutex<State<T>>>);

struct State<T> {
    io: T,
    /// The buffered bytes.
    waiting: Vec<u8>,
    /// The number of bytes at the start of `waiting` that have already been written to `io`.
    written_bytes: usize,
    /// Whether the inner stream still holds bytes that the socket has not accepted, as TLS can.
    is_flushing: bool,
    /// Whether the driver still runs. Once it has ended, a flush has to write the buffer itself.
    is_driven: bool,
    /// The error of the driver's last write. The library took that data for sent when it was
    /// buffered, so it gets the error from its next read, write or flush.
    failure: Option<io::Error>,
}

impl<T: AsyncWrite + Unpin> State<T> {
    /// Returns the error of the driver's last write, if it has not been reported yet.
    fn take_failure(&mut self) -> io::Result<()> {
        match self.failure.take() {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    /// Writes the buffer and at least one byte of `slices`. Returns the bytes taken from `slices`.
    fn poll_write_through(
        &mut self,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.is_flushing = true;
        loop {
            let buffered = &self.waiting[self.written_bytes..];
            let all_slices = [&[IoSlice::new(buffered)], slices].concat();
            match ready!(Pin::new(&mut self.io).poll_write_vectored(context, &all_slices))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written if written <= buffered.len() => self.written_bytes += written,
                written => {
                    let taken = written - buffered.len();
                    self.written_bytes = 0;
                    self.waiting.clear();
                    return Poll::Ready(Ok(taken));
                }
            }
        }
    }

    /// Writes the buffer to the inner stream and flushes it.
    fn poll_write_buffer(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.written_bytes < self.waiting.len() {
            let io = Pin::new(&mut self.io);
            match ready!(io.poll_write(context, &self.waiting[self.written_bytes..]))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written => self.written_bytes += written,
            }
        }

        self.written_bytes = 0;
        self.waiting.clear();
        self.waiting.shrink_to(KEPT_BYTES_MAX);

        self.is_flushing = true;
        let flushed = ready!(Pin::new(&mut self.io).poll_flush(context));
        self.is_flushing = false;
        Poll::Ready(flushed)
    }
}

impl<T: AsyncWrite + Unpin> Driver<T> {
    /// Runs `serving` and writes its buffered output after each poll, or one poll later if
    /// `has_pending_calls` returns true. After this returns, users of the connection must flush it
    /// themselves.
    pub(crate) async fn drive<F: Future>(
        self,
        serving: F,
        has_pending_calls: impl Fn() -> bool,
    ) -> F::Output {
        let mut serving = pin!(serving);
        let mut has_waited = false;
        poll_fn(|context| {
            let polled = serving.as_mut().poll(context);
            let state = &mut *self.0.lock();
            if polled.is_ready() {
                // The driver ends with this poll, so it writes what it can one last time.
                state.is_driven = false;
            } else if state.waiting.is_empty() && !state.is_flushing {
                return polled;
            } else if !has_waited && has_pending_calls() {
                // More responses may be about to be written, so the buffer is held back for one
                // poll. A task that wakes itself is scheduled after the tasks that are already
                // ready, which gives the handlers of those calls a chance to finish.
                has_waited = true;
                context.waker().wake_by_ref();
                return polled;
            }
            has_waited = false;

            // Tokio makes I/O return `Pending` once a task has done much work in one poll.
            // `serving` may have used up that budget, which must not delay the responses it has
            // buffered.
            let writing = pin!(unconstrained(poll_fn(
                |context| state.poll_write_buffer(context)
            )));
            if let Poll::Ready(Err(error)) = writing.poll(context) {
                // The next poll of `serving` gets the error from its next read or write.
                state.failure = Some(error);
                context.waker().wake_by_ref();
            }
            polled
        })
        .await
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin> AsyncRead for CoalescingIo<T> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let state = &mut *self.0.lock();
        state.take_failure()?;
        Pin::new(&mut state.io).poll_read(context, buffer)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for CoalescingIo<T> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let state = &mut *self.0.lock();
        state.take_failure()?;
        let bytes: usize = slices.iter().map(|slice| slice.len()).sum();
        if state.waiting.len() + bytes > WAITING_BYTES_MAX {
            return state.poll_write_through(context, slices);
        }

        for slice in slices {
            state.waiting.extend_from_slice(slice);
        }
        Poll::Ready(Ok(bytes))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let state = &mut *self.0.lock();
        state.take_failure()?;
        if state.is_driven {
            return Poll::Ready(Ok(()));
        }
        state.poll_write_buffer(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let state = &mut *self.0.lock();
        state.take_failure()?;
        ready!(state.poll_write_buffer(context))?;
        Pin::new(&mut state.io).poll_shutdown(context)
    }
}

/// Counts the calls on a connection whose responses have not started.
#[derive(Clone, Default)]
pub(crate) struct PendingCalls(Arc<AtomicUsize>);

impl PendingCalls {
    /// Counts one call until the returned guard is dropped.
    pub(crate) fn begin(&self) -> Call {
        self.0.fetch_add(1, Ordering::Relaxed);
        Call(self.clone())
    }

    pub(crate) fn count(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }
}

/// Guard for one pending call.
pub(crate) struct Call(PendingCalls);

impl Drop for Call {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::poll;
    use std::future::pending;
    use std::time::Duration;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, BufWriter, DuplexStream, duplex};
    use tokio::task::yield_now;
    use tokio::time::timeout;

    /// Reads the available bytes without waiting.
    async fn arrived(other: &mut DuplexStream) -> Vec<u8> {
        let mut bytes = vec![0; 2 * WAITING_BYTES_MAX];
        let length = match poll!(pin!(other.read(&mut bytes))) {
            Poll::Ready(length) => length.unwrap(),
            Poll::Pending => 0,
        };
        bytes.truncate(length);
        bytes
    }

    /// Flushed data is written in one piece when the poll ends.
    #[tokio::test]
    async fn writes_in_one_poll_are_coalesced() {
        let (io, mut other) = duplex(1024);
        let (mut io, driver) = coalesce(io);
        let serving = async {
            for piece in ["a", "b", "c"] {
                io.write_all(piece.as_bytes()).await.unwrap();
                io.flush().await.unwrap();
                assert_eq!(arrived(&mut other).await, b"");
            }
            yield_now().await;
            arrived(&mut other).await
        };
        assert_eq!(driver.drive(serving, || false).await, b"abc");
    }

    /// If more responses are pending, the writes of two consecutive polls are combined.
    #[tokio::test]
    async fn write_is_deferred_while_calls_are_pending() {
        let (io, mut other) = duplex(1024);
        let (mut io, driver) = coalesce(io);
        let underway = PendingCalls::default();
        let call = underway.begin();
        let serving = async {
            io.write_all(b"first ").await.unwrap();
            yield_now().await;
            io.write_all(b"second").await.unwrap();
            pending::<()>().await
        };
        let mut driving = pin!(driver.drive(serving, || underway.count() > 0));
        assert!(poll!(&mut driving).is_pending());
        assert_eq!(arrived(&mut other).await, b"");
        assert!(poll!(&mut driving).is_pending());
        assert_eq!(arrived(&mut other).await, b"first second");
        drop(call);
        assert_eq!(underway.count(), 0);
    }

    /// A slow call does not hold back buffered data.
    #[tokio::test]
    async fn deferred_write_is_sent_without_further_output() {
        let (io, mut other) = duplex(1024);
        let (mut io, driver) = coalesce(io);
        let serving = async move {
            io.write_all(b"a").await.unwrap();
            pending::<()>().await
        };
        let driven = crate::runtime::task::spawn(driver.drive(serving, || true));
        assert_eq!(other.read_u8().await.unwrap(), b'a');
        driven.abort();
    }

    /// A writer that fills the buffer waits for the reader, and no data is lost.
    #[tokio::test]
    async fn full_buffer_applies_backpressure() {
        const BYTES: usize = 5 * WAITING_BYTES_MAX + 1;
        let (io, mut other) = duplex(1000);
        let (mut io, driver) = coalesce(io);
        let bytes: Vec<u8> = (0..BYTES).map(|index| index as u8).collect();
        let expected = bytes.clone();
        let serving = async move {
            for frame in bytes.chunks(10_000) {
                io.write_all(frame).await.unwrap();
            }
            io.shutdown().await.unwrap();
        };
        let mut driving = pin!(driver.drive(serving, || true));
        assert!(poll!(&mut driving).is_pending());
        let mut read = Vec::new();
        tokio::join!(driving, async {
            other.read_to_end(&mut read).await.unwrap()
        });
        assert!(read == expected);
    }

    #[tokio::test]
    async fn large_write_bypasses_the_buffer_and_is_flushed() {
        let (io, mut other) = duplex(2 * WAITING_BYTES_MAX);
        let (mut io, driver) = coalesce(BufWriter::with_capacity(2 * WAITING_BYTES_MAX, io));
        let large = vec![7; WAITING_BYTES_MAX];
        let serving = async {
            io.write_all(b"small").await.unwrap();
            io.write_all(&large).await.unwrap();
            assert!(io.0.lock().waiting.capacity() < KEPT_BYTES_MAX);
            yield_now().await;
            arrived(&mut other).await
        };
        assert!(driver.drive(serving, || false).await == [b"small", &large[..]].concat());
    }

    /// Data held by the inner stream is sent when capacity frees up, even without further writes.
    #[tokio::test(start_paused = true)]
    async fn inner_stream_is_flushed_completely() {
        const BYTES: usize = 10_000;
        let (io, mut other) = duplex(1000);
        // `BufWriter` accepts all the bytes at once, as TLS does.
        let (mut io, driver) = coalesce(BufWriter::with_capacity(2 * BYTES, io));
        let serving = async move {
            io.write_all(&[7; BYTES]).await.unwrap();
            pending::<()>().await
        };
        let driven = crate::runtime::task::spawn(driver.drive(serving, || false));
        let mut read = [0; BYTES];
        let reading = timeout(Duration::from_secs(1), other.read_exact(&mut read));
        reading.await.unwrap().unwrap();
        assert_eq!(read, [7; BYTES]);
        driven.abort();
    }

    /// After the driver has finished, a flush writes directly.
    #[tokio::test]
    async fn flush_writes_directly_after_driver_ends() {
        let (io, mut other) = duplex(1024);
        let (mut io, driver) = coalesce(io);
        let serving = async {
            io.write_all(b"switching").await.unwrap();
            io
        };
        let mut io = driver.drive(serving, || true).await;
        assert_eq!(arrived(&mut other).await, b"switching");
        io.write_all(b"frame").await.unwrap();
        io.flush().await.unwrap();
        assert_eq!(arrived(&mut other).await, b"frame");
    }

    /// A write error is reported to the reader.
    #[tokio::test]
    async fn write_error_is_reported_on_read() {
        let (io, other) = duplex(1024);
        drop(other);
        let (mut io, driver) = coalesce(tokio::io::join(Silent, io));
        let serving = async {
            io.write_all(b"lost").await.unwrap();
            io.read_u8().await
        };
        let error = driver.drive(serving, || false).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::BrokenPipe);
    }

    /// A reader that never returns data.
    struct Silent;

    impl AsyncRead for Silent {
        fn poll_read(
            self: Pin<&mut Self>,
            _: &mut Context<'_>,
            _: &mut ReadBuf<'_>,
        ) -> Poll<io::Result<()>> {
            Poll::Pending
        }
    }
}
