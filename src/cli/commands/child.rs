//! The signals and exit codes of a command that `serve` or `lock` runs for the user.

use crate::error::{EXIT_FAILURE, Interrupted};
use crate::output::encoding::shell_word;
use crate::output::progress;
use crate::server::process::signals::{ctrl_c, hangup};
use anyhow::{Context, Result};
use futures_util::future::OptionFuture;
use rustix::process::Signal;
use std::ffi::OsStr;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use tokio::signal::unix::{self, SignalKind};

// These exit codes are those of a shell.
const EXIT_NOT_EXECUTABLE: i32 = 126;
const EXIT_NOT_FOUND: i32 = 127;
const EXIT_SIGNAL_BASE: i32 = 128;

/// Says why `program` has not started, and returns the exit code for that.
pub(super) fn report_not_started(program: &OsStr, error: &io::Error) -> i32 {
    let name = program.to_string_lossy();
    progress::note(format!("cannot run {}: {error}", shell_word(&name)));
    match error.kind() {
        io::ErrorKind::NotFound => EXIT_NOT_FOUND,
        _ => EXIT_NOT_EXECUTABLE,
    }
}

/// Returns the exit code that stands for the command's `status`.
pub(super) fn exit_code(status: ExitStatus) -> Result<i32> {
    // If Ctrl-C has killed the command, the shell's loop around this process must stop too.
    if ctrl_c::was_typed() && status.signal() == Some(Signal::INT.as_raw()) {
        return Err(Interrupted.into());
    }

    Ok(match status.signal() {
        Some(signal) => EXIT_SIGNAL_BASE + signal,
        None => status.code().unwrap_or(EXIT_FAILURE.into()),
    })
}

/// Listeners for the signals that ask a process to end.
pub(super) struct EndSignals {
    interrupt: unix::Signal,
    quit: unix::Signal,
    terminate: unix::Signal,
    hangup: Option<unix::Signal>,
}

impl EndSignals {
    pub(super) fn listen() -> Result<Self> {
        let listen = |kind| unix::signal(kind).context("cannot listen for signals");
        ctrl_c::record_sender();
        Ok(Self {
            interrupt: listen(SignalKind::interrupt())?,
            quit: listen(SignalKind::quit())?,
            terminate: listen(SignalKind::terminate())?,
            hangup: hangup()?,
        })
    }

    pub(super) async fn next(&mut self) -> Signal {
        let hangup = OptionFuture::from(self.hangup.as_mut().map(unix::Signal::recv));
        tokio::select! {
            _ = self.interrupt.recv() => Signal::INT,
            _ = self.quit.recv() => Signal::QUIT,
            _ = self.terminate.recv() => Signal::TERM,
            Some(_) = hangup => Signal::HUP,
        }
    }
}
