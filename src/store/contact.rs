//! Notices that a remote store has stopped responding to this server.
//!
//! The server reads from the store at short intervals anyway, for its election. It is *cut off* once
//! none of those reads has succeeded for longer than FoundationDB takes to replace a lost process.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The pause between two checks for a response.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// After how many checks without a response a server is cut off.
///
/// The checks are counted, and not the time. A process that was frozen has had no chance to get a
/// response, and must not refuse its clients when it continues.
const SILENT_CHECKS_MAX: u32 = 10;

/// Whether a remote store responds.
#[derive(Default)]
pub(crate) struct Contact {
    responses: AtomicU64,
    is_cut_off: watch::Sender<bool>,
}

impl Contact {
    pub(super) fn is_cut_off(&self) -> bool {
        *self.is_cut_off.borrow()
    }

    pub(super) fn changes(&self) -> watch::Receiver<bool> {
        self.is_cut_off.subscribe()
    }

    /// Records that a read has succeeded.
    pub(super) fn note_response(&self) {
        self.responses.fetch_add(1, Ordering::Relaxed);
        if self.is_cut_off() {
            self.is_cut_off.send_replace(false);
            tracing::info!("FoundationDB responds again");
        }
    }

    /// Marks the server as cut off whenever the responses stop. Run it only while some task reads
    /// from the store regularly.
    pub(super) async fn expect_responses(&self) -> ! {
        let mut silent_checks = 0_u32;
        loop {
            let responses_before = self.responses.load(Ordering::Relaxed);
            sleep(CHECK_INTERVAL).await;

            if self.responses.load(Ordering::Relaxed) == responses_before {
                silent_checks = silent_checks.saturating_add(1);
            } else {
                silent_checks = 0;
            }

            if silent_checks >= SILENT_CHECKS_MAX && !self.is_cut_off() {
                self.is_cut_off.send_replace(true);
                tracing::warn!(
                    "FoundationDB does not respond; refusing requests that need it, so that \
                     clients try another server"
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::pin::pin;
    use tokio::time::{advance, timeout};

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn only_a_long_silence_cuts_a_server_off() {
        let contact = Contact::default();
        let mut checks = pin!(contact.expect_responses());

        // Short silences do not add up.
        for _ in 0..5 {
            assert!(timeout(4 * SECOND, &mut checks).await.is_err());
            assert!(!contact.is_cut_off());
            contact.note_response();
        }

        assert!(timeout(6 * SECOND, &mut checks).await.is_err());
        assert!(contact.is_cut_off());
        contact.note_response();
        assert!(!contact.is_cut_off());
    }

    #[tokio::test(start_paused = true)]
    async fn a_frozen_process_is_not_cut_off_when_it_continues() {
        let contact = Contact::default();
        let mut checks = pin!(contact.expect_responses());
        assert!(timeout(SECOND, &mut checks).await.is_err());

        advance(60 * SECOND).await;
        assert!(timeout(SECOND, &mut checks).await.is_err());
        assert!(!contact.is_cut_off());
    }
}
