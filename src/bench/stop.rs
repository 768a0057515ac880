//! The cancellation flag that ends a run early.

use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;

/// A flag that a signal sets. Clients check it before every request, and sleeping tasks await it.
#[derive(Debug)]
pub struct Stop {
    flag: AtomicBool,
    signal: watch::Sender<bool>,
}

impl Default for Stop {
    fn default() -> Self {
        Self {
            flag: AtomicBool::new(false),
            signal: watch::Sender::new(false),
        }
    }
}

impl Stop {
    /// Stops the run.
    pub fn set(&self) {
        self.flag.store(true, Ordering::Relaxed);
        self.signal.send_replace(true);
    }

    /// Returns whether the run was stopped.
    pub fn is_set(&self) -> bool {
        self.flag.load(Ordering::Relaxed)
    }

    /// Waits until the run is stopped.
    pub async fn wait(&self) {
        // The sender lives in `self`, so the channel cannot close during the wait.
        let _ = self.signal.subscribe().wait_for(|set| *set).await;
    }
}
