//! Closes an HTTP/1.1 or WebSocket connection whose client has stopped reading while other clients
//! need the memory of its response. HTTP/2 resets single streams instead.

use super::response_writer::STALL_TIMEOUT;
use crate::memory::Memory;
use futures_util::FutureExt;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

/// A connection whose writes fail if they stay blocked while the server is short of memory.
pub(super) struct StallGuard<S> {
    stream: S,
    memory: Arc<Memory>,
    client: Option<SocketAddr>,
    /// The timer of a blocked write.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<S> StallGuard<S> {
    pub(super) fn new(stream: S, memory: &Arc<Memory>, client: Option<SocketAddr>) -> Self {
        Self {
            stream,
            memory: memory.clone(),
            client,
            timer: None,
        }
    }

    fn after_write<T>(
        &mut self,
        context: &mut Context<'_>,
        result: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if result.is_ready() {
            self.timer = None;
            return result;
        }
        loop {
            let start = || Box::pin(sleep(STALL_TIMEOUT));
            ready!(self.timer.get_or_insert_with(start).poll_unpin(context));
            self.timer = None;
            if self.memory.is_contended() {
                self.memory.record_abort(self.client);
                return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
            }
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for StallGuard<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for StallGuard<S> {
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
        self.after_write(context, result)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        // A flush that succeeds at once says nothing about a blocked write.
        match Pin::new(&mut self.stream).poll_flush(context) {
            Poll::Pending => self.after_write(context, Poll::Pending),
            flushed => flushed,
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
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
        let mut guard = StallGuard::new(server, &memory, None);
        let mut writing = Box::pin(guard.write_all(b"unread"));
        assert!(timeout(10 * STALL_TIMEOUT, &mut writing).await.is_err());
        let _queued = memory.queue(1 << 20);
        let written = timeout(2 * STALL_TIMEOUT, writing).await.unwrap();
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
