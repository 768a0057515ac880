//! Notifies the services that the server is shutting down.

use std::time::Duration;
use tokio::sync::watch;

/// How long in-flight requests may run after shutdown begins.
pub const SHUTDOWN_GRACE: Duration = Duration::from_secs(5);

/// Shutdown signal for streams that would otherwise never end.
#[derive(Clone)]
pub struct Stopping(watch::Receiver<bool>);

impl Stopping {
    /// Returns the signal together with the sender that triggers it.
    pub(crate) fn new() -> (watch::Sender<bool>, Self) {
        let (stop, stopping) = watch::channel(false);
        (stop, Self(stopping))
    }

    /// Returns whether the server is shutting down.
    pub fn is_stopping(&self) -> bool {
        *self.0.borrow()
    }

    /// Completes when shutdown begins.
    pub async fn wait(&self) {
        // An error means that the sender is gone, so the server has stopped.
        let _ = self.0.clone().wait_for(|stopping| *stopping).await;
    }
}
