//! Lets an HTTP/1.1 client close its sending side and still get its response, as `nc -N` does.
//!
//! To the server, such a half-close looks the same as a disconnect: the input ends. hyper can be
//! set to drop the running request then, or to ignore the end until it has responded. The first
//! would lose the response to a short request. The second would keep a watch open after its client
//! has left. So hyper drops requests, and this wrapper hides the end of the input from it until a
//! short request has its response.
//!
//! Short requests are counted by an `Arc<()>`, of which each holds a clone while it runs.

use super::hooked::{Hooked, Hooks, Output};
use futures_util::FutureExt;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

/// How long the end of the input is hidden for a running request. Without this limit, a request
/// whose body was cut short would wait for the rest forever.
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
    /// Whether output waits for the client to read. The end of the input stays hidden meanwhile.
    is_write_blocked: bool,
    hidden_end: Option<HiddenEnd>,
}

/// An end of the input that has not been reported yet.
struct HiddenEnd {
    since: Instant,
    next_check: Pin<Box<Sleep>>,
}

impl HalfClose {
    /// Returns the connection, and the reference that a short request holds while it runs.
    pub(super) fn wrap<S>(stream: S) -> (Hooked<S, Self>, Weak<()>) {
        let running = Arc::new(());
        let weak = Arc::downgrade(&running);
        let hooks = Self {
            running,
            is_write_blocked: false,
            hidden_end: None,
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
            let end = self.hidden_end.get_or_insert_with(|| HiddenEnd {
                since: Instant::now(),
                next_check: Box::pin(sleep(CHECK_INTERVAL)),
            });
            while self.is_write_blocked || (is_running && end.since.elapsed() < RUNS_FOR) {
                ready!(end.next_check.poll_unpin(context));
                end.next_check
                    .as_mut()
                    .reset(Instant::now() + CHECK_INTERVAL);
            }
            self.hidden_end = None;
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
        if is_flushed && !self.is_running() && self.hidden_end.take().is_some() {
            // The response is out. Have the input read again now, and not only at the next check.
            context.waker().wake_by_ref();
        }
        Ok(())
    }
}
