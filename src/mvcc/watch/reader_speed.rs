//! Distinguishes clients that keep up with their events from those that do not (ADR 59).

use std::time::Duration;
use tokio::time::Instant;

/// A client has stalled if it takes this long for one response.
const STALL: Duration = Duration::from_secs(1);
/// A client has stopped reading if it takes this long.
const STOP: Duration = Duration::from_secs(3);
/// How long a client counts as slow after a stall, unless it proves to be fast.
const SLOW_FOR: Duration = Duration::from_secs(60);
/// A client is fast once it has taken this many responses and bytes without a stall. Less proves
/// nothing, because buffers can absorb it on behalf of a slow client.
const FAST_RESPONSES: usize = 8;
const FAST_BYTES: usize = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Speed {
    Slow,
    Unknown,
    Fast,
}

/// How promptly the reader of one stream has come back for more.
///
/// The reader takes a response from the outbox, sends it, and returns for the next one. Sending
/// waits for the client, so the time from `took` to `returned` shows how fast the client reads.
#[derive(Debug, Default)]
pub(super) struct ReaderSpeed {
    /// When the reader took the response that it is still sending.
    busy_since: Option<Instant>,
    stalled_at: Option<Instant>,
    /// What the reader has taken since its last stall.
    responses: usize,
    bytes: usize,
}

impl ReaderSpeed {
    /// Notes that the reader has taken a response of `bytes`.
    pub(super) fn took(&mut self, bytes: usize) {
        self.busy_since = Some(Instant::now());
        self.responses = self.responses.saturating_add(1);
        self.bytes = self.bytes.saturating_add(bytes);
    }

    /// Notes that the reader asks for the next response.
    pub(super) fn returned(&mut self) {
        if self.is_stalled() {
            self.stalled_at = Some(Instant::now());
            self.responses = 0;
            self.bytes = 0;
        }
        self.busy_since = None;
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.busy_since.is_some_and(|since| since.elapsed() >= STOP)
    }

    fn is_stalled(&self) -> bool {
        self.busy_since
            .is_some_and(|since| since.elapsed() >= STALL)
    }

    pub(super) fn get(&self) -> Speed {
        if self.is_stalled() {
            return Speed::Slow;
        }
        if self.responses >= FAST_RESPONSES && self.bytes >= FAST_BYTES {
            return Speed::Fast;
        }

        match self.stalled_at {
            Some(at) if at.elapsed() < SLOW_FOR => Speed::Slow,
            _ => Speed::Unknown,
        }
    }
}
