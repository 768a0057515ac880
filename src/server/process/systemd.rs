//! Readiness notifications for systemd.

use sd_notify::NotifyState;
use std::pin::pin;
use std::time::Duration;

/// How far each notification extends systemd's start timeout during a slow start.
const START_EXTENSION_USEC: u32 = 60_000_000;

/// The pause between two such notifications.
const START_EXTENSION_PAUSE: Duration = Duration::from_secs(20);

/// Awaits a slow startup step while extending systemd's start timeout.
pub(crate) async fn extend_start<T>(work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    loop {
        notify(NotifyState::ExtendTimeoutUsec(START_EXTENSION_USEC));
        if let Ok(done) = tokio::time::timeout(START_EXTENSION_PAUSE, &mut work).await {
            return done;
        }
    }
}

/// Tells systemd that the server has started.
pub(crate) fn notify_ready() {
    notify(NotifyState::Ready);
}

/// Does nothing unless systemd has started this server as a `Type=notify` service.
fn notify(state: NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(std::slice::from_ref(&state)) {
        tracing::warn!(%error, %state, "failed to notify the init system");
    }
}
