//! The cancellation flag that ends a run early, and the signals that set it.

use crate::server::process::signals::{Signals, exit_interrupted, hangup};
use anyhow::Result;
use futures_util::future::OptionFuture;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

/// A SIGINT that comes this soon after the first signal counts as a copy of it.
const REPEAT_WINDOW: Duration = Duration::from_secs(1);

/// Returns a flag that SIGINT, SIGTERM or SIGHUP sets. A later SIGINT exits immediately.
///
/// One request to stop often arrives twice. `timeout` signals both the process and its group, and
/// both the kernel and the shell may send SIGHUP. Such a copy must not cost the report and the
/// cleanup, so only someone who presses Ctrl-C again can force the exit.
pub(super) fn stop_on_signals() -> Result<Arc<Stop>> {
    let mut signals = Signals::listen()?;
    let mut hangup = hangup()?;
    let stop: Arc<Stop> = Arc::default();
    let on_signal = stop.clone();

    crate::runtime::task::spawn(async move {
        tokio::select! {
            () = signals.next() => {}
            Some(_) = OptionFuture::from(hangup.as_mut().map(Signal::recv)) => {}
        }
        on_signal.set();

        tokio::time::sleep(REPEAT_WINDOW).await;
        if let Ok(mut interrupt) = signal(SignalKind::interrupt()) {
            interrupt.recv().await;
            exit_interrupted();
        }
    });

    Ok(stop)
}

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
