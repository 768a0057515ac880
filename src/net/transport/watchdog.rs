//! Closes an outgoing HTTP/2 connection whose server has stopped responding.
//!
//! hyper sends keep-alive pings, and would close the connection if one is not acknowledged in time.
//! But on a slow link a ping can wait behind a large request or response, although the server is
//! healthy. So hyper's timeout is set to [`NEVER`], and the watchdog takes over that job.
//!
//! hyper does not say when a ping is outstanding, so the watchdog finds the pings and their
//! acknowledgements in the bytes that pass. While the server owes an acknowledgement or a write is
//! blocked, a `StallTimer` runs, which expires only if no data moves.

use super::hooked::{Hooked, Hooks, Output};
use super::progress::{Meter, StallTimer};
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, ReadBuf};

/// The ping timeout to give to hyper.
pub(crate) const NEVER: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// The length of the preface that a client sends before its first frame.
const PREFACE_BYTES: usize = 24;
const HEADER_BYTES: usize = 9;
/// The frame type of pings.
const PING: u8 = 6;
/// The flag that marks a ping frame as the acknowledgement of a ping.
const ACK: u8 = 1;

/// The client's side of an HTTP/2 connection. It fails if a ping is unanswered or a write is blocked,
/// and the connection makes no progress for `timeout`.
pub(crate) struct Watchdog {
    meter: Meter,
    timeout: Duration,
    sent: FrameScanner,
    received: FrameScanner,
    is_ping_pending: bool,
    is_write_blocked: bool,
    timer: Option<StallTimer>,
}

impl Watchdog {
    /// Wraps a new connection. `meter` belongs to the socket below `stream`.
    pub(crate) fn wrap<S>(stream: S, meter: Meter, timeout: Duration) -> Hooked<S, Self> {
        let hooks = Self {
            meter,
            timeout,
            sent: FrameScanner::after(PREFACE_BYTES),
            received: FrameScanner::after(0),
            is_ping_pending: false,
            is_write_blocked: false,
            timer: None,
        };
        Hooked { stream, hooks }
    }

    /// Runs the timer while a ping is unacknowledged or a write is blocked, and fails if it
    /// expires.
    fn check(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if !self.is_ping_pending && !self.is_write_blocked {
            self.timer = None;
            return Ok(());
        }

        let start = || StallTimer::start(self.meter, self.timeout);
        match self.timer.get_or_insert_with(start).poll(context) {
            Poll::Ready(()) => Err(io::Error::new(
                io::ErrorKind::TimedOut,
                "keep-alive timed out",
            )),
            Poll::Pending => Ok(()),
        }
    }
}

impl Hooks for Watchdog {
    fn poll_read(
        &mut self,
        stream: Pin<&mut impl AsyncRead>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let filled_before = buffer.filled().len();
        if stream.poll_read(context, buffer)?.is_pending() {
            self.check(context)?;
            return Poll::Pending;
        }

        let new_bytes = &buffer.filled()[filled_before..];
        if self.received.scan_for_ping(new_bytes, ACK) {
            self.is_ping_pending = false;
        }

        // The server has sent something, so any wait for it starts again.
        self.timer = None;
        Poll::Ready(Ok(()))
    }

    fn after(
        &mut self,
        output: Output<'_>,
        is_blocked: bool,
        context: &mut Context<'_>,
    ) -> io::Result<()> {
        if let Output::Write(slices, mut unscanned_bytes) = output {
            // The write may have been partial. Only the bytes that it took have been sent.
            for slice in slices {
                let written = &slice[..unscanned_bytes.min(slice.len())];
                unscanned_bytes -= written.len();
                if self.sent.scan_for_ping(written, 0) {
                    self.is_ping_pending = true;
                }
            }
        }

        self.is_write_blocked = is_blocked;
        self.check(context)
    }
}

/// Follows the frame boundaries in one direction of a connection.
struct FrameScanner {
    /// The number of bytes that are still to pass before the next frame's header.
    bytes_to_skip: usize,
    /// The part of the next header that has passed. A header can be split across reads or writes.
    header: Vec<u8>,
}

impl FrameScanner {
    /// Creates a scanner for a stream whose first frame follows `bytes_to_skip` other bytes.
    fn after(bytes_to_skip: usize) -> Self {
        let header = Vec::with_capacity(HEADER_BYTES);
        Self {
            bytes_to_skip,
            header,
        }
    }

    /// Advances over `bytes`, and returns whether they complete the header of a ping frame. `ack`
    /// is `ACK` to look for an acknowledgement, or 0 to look for a ping itself.
    ///
    /// Every byte of the stream must be passed exactly once, or the frame boundaries are lost.
    fn scan_for_ping(&mut self, mut bytes: &[u8], ack: u8) -> bool {
        let mut is_found = false;
        while !bytes.is_empty() {
            // Skip the rest of the current frame, and then collect the header of the next one.
            let skipped = self.bytes_to_skip.min(bytes.len());
            self.bytes_to_skip -= skipped;
            let wanted = (HEADER_BYTES - self.header.len()).min(bytes.len() - skipped);
            self.header.extend(&bytes[skipped..skipped + wanted]);
            bytes = &bytes[skipped + wanted..];

            // The pattern matches once the header is complete. It has three bytes for the length of
            // the payload, the frame type, the flags, and four bytes for the stream ID.
            if let [high, middle, low, kind, flags, _, _, _, _] = self.header[..] {
                if kind == PING && flags & ACK == ack {
                    is_found = true;
                }
                self.bytes_to_skip = u32::from_be_bytes([0, high, middle, low]) as usize;
                self.header.clear();
            }
        }
        is_found
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
    use tokio::time::{sleep, timeout};

    const TIMEOUT: Duration = Duration::from_secs(2);
    const CAPACITY: usize = 1024;

    fn frame(kind: u8, flags: u8, payload: &[u8]) -> Vec<u8> {
        [
            &[0, 0, payload.len() as u8, kind, flags, 0, 0, 0, 0],
            payload,
        ]
        .concat()
    }

    fn ping(flags: u8) -> Vec<u8> {
        frame(PING, flags, &[0; 8])
    }

    async fn connect() -> (Hooked<DuplexStream, Watchdog>, DuplexStream) {
        let (client, server) = duplex(CAPACITY);
        let mut client = Watchdog::wrap(client, Meter::default(), TIMEOUT);
        client.write_all(&[PING; PREFACE_BYTES]).await.unwrap();
        (client, server)
    }

    /// Returns whether the connection fails although the server keeps it open.
    async fn fails(client: &mut Hooked<DuplexStream, Watchdog>) -> bool {
        let read = timeout(3 * TIMEOUT, client.read_to_end(&mut Vec::new())).await;
        read.is_ok_and(|read| read.unwrap_err().kind() == io::ErrorKind::TimedOut)
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_unanswered_ping_closes_a_silent_connection() {
        let (mut client, mut server) = connect().await;
        // Neither data that looks like a ping nor an acknowledgement expects a response.
        let sent = [frame(0, 0, &ping(0)), ping(ACK)].concat();
        client.write_all(&sent).await.unwrap();
        assert!(!fails(&mut client).await);
        client.write_all(&ping(0)).await.unwrap();
        server.write_all(&ping(ACK)).await.unwrap();
        assert!(!fails(&mut client).await);
        for byte in ping(0) {
            client.write_u8(byte).await.unwrap();
        }
        server.write_all(&frame(0, 0, &ping(ACK))).await.unwrap();
        assert!(fails(&mut client).await);
    }

    #[tokio::test(start_paused = true)]
    async fn acknowledgement_may_wait_behind_data_that_keeps_arriving() {
        let (mut client, mut server) = connect().await;
        client.write_all(&ping(0)).await.unwrap();
        let trickle = async move {
            for byte in [frame(0, 0, b"slow"), ping(ACK)].concat() {
                sleep(TIMEOUT / 2).await;
                server.write_u8(byte).await.unwrap();
            }
        };
        let mut received = Vec::new();
        let (read, ()) = tokio::join!(client.read_to_end(&mut received), trickle);
        read.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn write_that_stays_blocked_closes_the_connection() {
        let (mut client, _server) = connect().await;
        let error = client.write_all(&[0; CAPACITY]).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
