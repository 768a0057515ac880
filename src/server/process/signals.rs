//! The signals that stop a server or a subcommand.

pub(crate) mod ctrl_c;

use crate::error::EXIT_INTERRUPTED;
use anyhow::{Context, Result};
use std::fs;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// Listeners for SIGTERM and SIGINT.
pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    /// Installs the signal handlers.
    pub(crate) fn listen() -> Result<Self> {
        let listen = |kind| signal(kind).context("cannot listen for signals");
        let terminate = listen(SignalKind::terminate())?;
        ctrl_c::record_sender();
        Ok(Self {
            terminate,
            interrupt: listen(SignalKind::interrupt())?,
        })
    }

    /// Waits for the next signal.
    pub(crate) async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }

    /// Waits for the first signal. A second signal exits the process immediately.
    pub(crate) async fn first(mut self) {
        self.next().await;
        tracing::info!("shutting down; send a second signal to exit immediately");
        crate::runtime::task::spawn(async move {
            self.next().await;
            exit_interrupted();
        });
    }
}

/// Ends the process at once, as one that a signal has interrupted.
pub(crate) fn exit_interrupted() -> ! {
    ctrl_c::pass_on();
    std::process::exit(i32::from(EXIT_INTERRUPTED))
}

/// Listens for SIGHUP. Returns `None` if the signal is ignored, as under `nohup`.
pub(crate) fn hangup() -> Result<Option<Signal>> {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status
        .lines()
        .find_map(|line| line.strip_prefix("SigIgn:"))
        .and_then(|signals| u64::from_str_radix(signals.trim(), 16).ok());
    // SIGHUP is signal 1, so it has the lowest bit.
    let is_handled = ignored.is_some_and(|signals| signals & 1 == 0);
    if !is_handled {
        return Ok(None);
    }

    let listener = signal(SignalKind::hangup()).context("cannot listen for signals")?;
    Ok(Some(listener))
}
