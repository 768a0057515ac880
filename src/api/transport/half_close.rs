//! Lets an HTTP/1.1 client close its sending side and still get its response, as `nc -N` does.
//!
//! hyper either takes the end of the input for a disconnect, or never notices a disconnect during a
//! request. A watch needs the first and a short request the second, so this hides the end of the
//! input until a short request has its response.

use futures_util::FutureExt;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

/// How long a request may run after the end of the input. It may be waiting for the rest of its
/// body.
const RUNS_FOR: Duration = Duration::from_secs(10);
/// How long a call that can stay open for hours counts as a short request. That is enough for a
/// free lock or for a keep-alive, and then a client that has left must end the call.
const LONG_RUNS_FOR: Duration = Duration::from_millis(500);
/// How often a hidden end is checked again.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Returns what a request holds until it has its response.
pub(super) fn begin(running: &Weak<()>, is_long: bool) -> Option<Arc<()>> {
    let running = running.upgrade();
    if !is_long {
        return running;
    }
    tokio::spawn(sleep(LONG_RUNS_FOR).map(|()| drop(running)));
    None
}

/// A connection that reports the end of its input only after the pending response.
pub(super) struct HalfClose<S> {
    stream: S,
    /// Each running short request holds a reference.
    running: Arc<()>,
    is_write_blocked: bool,
    /// When the input ended, and the timer of the next check.
    ended: Option<(Instant, Pin<Box<Sleep>>)>,
}

impl<S> HalfClose<S> {
    /// Returns the connection, and the reference that a short request holds while it runs.
    pub(super) fn new(stream: S) -> (Self, Weak<()>) {
        let running = Arc::new(());
        let weak = Arc::downgrade(&running);
        let connection = Self {
            stream,
            running,
            is_write_blocked: false,
            ended: None,
        };
        (connection, weak)
    }

    fn is_running(&self) -> bool {
        Arc::strong_count(&self.running) > 1
    }

    fn after_write<T>(&mut self, result: Poll<T>) -> Poll<T> {
        self.is_write_blocked = result.is_pending();
        result
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for HalfClose<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let room = buffer.remaining();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        if room > 0 && buffer.remaining() == room {
            let (is_running, is_write_blocked) = (self.is_running(), self.is_write_blocked);
            let start = || (Instant::now(), Box::pin(sleep(CHECK_INTERVAL)));
            let (since, timer) = self.ended.get_or_insert_with(start);
            while is_write_blocked || (is_running && since.elapsed() < RUNS_FOR) {
                ready!(timer.poll_unpin(context));
                timer.as_mut().reset(Instant::now() + CHECK_INTERVAL);
            }
            self.ended = None;
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for HalfClose<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.stream).poll_write_vectored(context, slices);
        self.after_write(result)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_flush(context);
        if result.is_ready() && !self.is_running() && self.ended.take().is_some() {
            // The reader must now learn of the end.
            context.waker().wake_by_ref();
        }
        self.after_write(result)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
