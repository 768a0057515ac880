//! Closes an HTTP/1.1 or WebSocket connection whose client has stopped reading while other clients
//! need the memory of its response. HTTP/2 resets single streams instead.

use super::hooked::{Hooked, Hooks, Output};
use super::response_writer::STALL_TIMEOUT;
use crate::memory::Memory;
use futures_util::FutureExt;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Context;
use tokio::time::{Sleep, sleep};

/// Fails a connection's writes if they stay blocked while the server is short of memory.
pub(super) struct StallGuard {
    memory: Arc<Memory>,
    client: Option<SocketAddr>,
    /// The timer of a blocked write.
    timer: Option<Pin<Box<Sleep>>>,
}

impl StallGuard {
    pub(super) fn wrap<S>(
        stream: S,
        memory: &Arc<Memory>,
        client: Option<SocketAddr>,
    ) -> Hooked<S, Self> {
        let hooks = Self {
            memory: memory.clone(),
            client,
            timer: None,
        };
        Hooked { stream, hooks }
    }
}

impl Hooks for StallGuard {
    fn after(
        &mut self,
        output: Output<'_>,
        is_blocked: bool,
        context: &mut Context<'_>,
    ) -> io::Result<()> {
        match (output, is_blocked) {
            (Output::Write(..), false) => self.timer = None,
            // A flush that succeeds at once says nothing about a blocked write.
            (Output::Flush, false) | (Output::Shutdown, _) => {}
            (_, true) => {
                // If the timer expires while no other client needs the memory, it starts again.
                let start = || Box::pin(sleep(STALL_TIMEOUT));
                while self
                    .timer
                    .get_or_insert_with(start)
                    .poll_unpin(context)
                    .is_ready()
                {
                    self.timer = None;
                    if self.memory.is_contended() {
                        self.memory.record_abort(self.client);
                        return Err(io::ErrorKind::TimedOut.into());
                    }
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::io::{AsyncWriteExt, duplex};
    use tokio::time::timeout;

    #[tokio::test(start_paused = true)]
    async fn blocked_write_fails_only_while_memory_is_short() {
        let (memory, (server, _client)) = (Memory::new(1 << 20), duplex(1));
        let mut guard = StallGuard::wrap(server, &memory, None);
        let mut writing = Box::pin(guard.write_all(b"unread"));
        assert!(timeout(10 * STALL_TIMEOUT, &mut writing).await.is_err());
        let _queued = memory.queue(1 << 20);
        let written = timeout(2 * STALL_TIMEOUT, writing).await.unwrap();
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
