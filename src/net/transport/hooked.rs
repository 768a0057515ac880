//! A byte stream with hooks, on which the wrappers of a connection are built.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// An operation on the sending side of a stream.
pub(crate) enum Output<'a> {
    /// A write of these slices, with the number of bytes that the stream took.
    Write(&'a [IoSlice<'a>], usize),
    Flush,
    Shutdown,
}

/// What a wrapper does beyond passing bytes through.
pub(crate) trait Hooks: Unpin {
    /// Reads from `stream`.
    fn poll_read(
        &mut self,
        stream: Pin<&mut impl AsyncRead>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        stream.poll_read(context, buffer)
    }

    /// Runs after each attempt at an operation. An error takes the place of the attempt's result.
    fn after(&mut self, _: Output<'_>, _is_blocked: bool, _: &mut Context<'_>) -> io::Result<()> {
        Ok(())
    }
}

/// A stream whose reads and writes call `hooks`.
pub(crate) struct Hooked<S, H> {
    pub(super) stream: S,
    pub(super) hooks: H,
}

impl<S: AsyncRead + Unpin, H: Hooks> AsyncRead for Hooked<S, H> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Self { stream, hooks } = self.get_mut();
        hooks.poll_read(Pin::new(stream), context, buffer)
    }
}

impl<S: AsyncWrite + Unpin, H: Hooks> AsyncWrite for Hooked<S, H> {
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
        let Self { stream, hooks } = self.get_mut();
        let result = match slices {
            [only] => Pin::new(stream).poll_write(context, only),
            _ => Pin::new(stream).poll_write_vectored(context, slices),
        };

        let written = match result {
            Poll::Ready(Ok(written)) => written,
            _ => 0,
        };
        hooks.after(Output::Write(slices, written), result.is_pending(), context)?;
        result
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { stream, hooks } = self.get_mut();
        let result = Pin::new(stream).poll_flush(context);
        hooks.after(Output::Flush, result.is_pending(), context)?;
        result
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { stream, hooks } = self.get_mut();
        let result = Pin::new(stream).poll_shutdown(context);
        hooks.after(Output::Shutdown, result.is_pending(), context)?;
        result
    }
}
