//! Lets an HTTP/1.1 client close its sending side and still get its response, as `nc -N` does.
//!
//! hyper either takes the end of the input for a disconnect, or never notices a disconnect during a
//! request. A watch needs the first and a short request the second, so this hides the end of the
//! input until a short request has its response.

use super::hooked::{Hooked, Hooks, Output};
use futures_util::FutureExt;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

/// How long a request may run after the end of the input. It may be waiting for the rest of its
/// body.
const RUNS_FOR: Duration = Duration::from_secs(10);
/// How long a call that can stay open for hours counts as a short request. That is enough for a
/// free lock or for a keep-alive, and then a client that has left must end the call.
const LONG_RUNS_FOR: Duration = Duration::from_millis(500);
/// How often a hidden end is checked again.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the reference that a request holds until it has its response. For a call that can stay
/// open for hours, a timer holds the reference for [`LONG_RUNS_FOR`] instead.
pub(super) fn begin(running: &Weak<()>, is_long: bool) -> Option<Arc<()>> {
    let running = running.upgrade();
    if !is_long {
        return running;
    }
    crate::runtime::task::spawn(sleep(LONG_RUNS_FOR).map(|()| drop(running)));
    None
}

/// Makes a connection report the end of its input only after the pending response.
pub(super) struct HalfClose {
    /// Each running short request holds a reference.
    running: Arc<()>,
    is_write_blocked: bool,
    /// When the input ended, and the timer of the next check.
    ended: Option<(Instant, Pin<Box<Sleep>>)>,
}

impl HalfClose {
    /// Returns the connection, and the reference that a short request holds while it runs.
    pub(super) fn wrap<S>(stream: S) -> (Hooked<S, Self>, Weak<()>) {
        let running = Arc::new(());
        let weak = Arc::downgrade(&running);
        let hooks = Self {
            running,
            is_write_blocked: false,
            ended: None,
        };
        (Hooked { stream, hooks }, weak)
    }

    fn is_running(&self) -> bool {
        Arc::strong_count(&self.running) > 1
    }
}

impl Hooks for HalfClose {
    fn poll_read(
        &mut self,
        stream: Pin<&mut impl AsyncRead>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let capacity = buffer.remaining();
        ready!(stream.poll_read(context, buffer))?;

        // A read that could have returned bytes and returns none is the end of the input.
        if capacity > 0 && buffer.remaining() == capacity {
            let is_running = self.is_running();
            let start = || (Instant::now(), Box::pin(sleep(CHECK_INTERVAL)));
            let (since, timer) = self.ended.get_or_insert_with(start);
            while self.is_write_blocked || (is_running && since.elapsed() < RUNS_FOR) {
                ready!(timer.poll_unpin(context));
                timer.as_mut().reset(Instant::now() + CHECK_INTERVAL);
            }
            self.ended = None;
        }
        Poll::Ready(Ok(()))
    }

    fn after(
        &mut self,
        output: Output<'_>,
        is_blocked: bool,
        context: &mut Context<'_>,
    ) -> io::Result<()> {
        self.is_write_blocked = is_blocked;
        let is_flushed = matches!(output, Output::Flush) && !is_blocked;
        if is_flushed && !self.is_running() && self.ended.take().is_some() {
            // The reader must now learn of the end.
            context.waker().wake_by_ref();
        }
        Ok(())
    }
}
