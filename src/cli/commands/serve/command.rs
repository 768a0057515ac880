//! `kvtool serve -- COMMAND`: runs a command against a temporary server.
//!
//! The server runs in this process, so it cannot outlive it. A signal does not stop the server,
//! but goes to the command, which may need the server to clean up.

use super::Inherited;
use crate::cli::commands::child::{EndSignals, exit_code, report_not_started};
use crate::error::Interrupted;
use crate::output::progress;
use crate::server::process::signals::ctrl_c;
use crate::server::settings::Layers;
use crate::server::temporary;
use anyhow::{Context, Result, bail};
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::{OsStr, OsString};
use std::pin::pin;
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::sync::{oneshot, watch};

/// The user gets a hint if the server is not ready after this time, because its log is hidden.
const SLOW_START: Duration = Duration::from_secs(30);

/// The server's client URL once it is ready. The channel closes when the server has stopped.
type Endpoint = watch::Receiver<Option<String>>;

/// Starts a server, runs `program`, stops the server, and returns the program's exit code.
pub(super) async fn run(
    layers: &Layers,
    program: &OsStr,
    arguments: &[OsString],
    inherited: Inherited,
) -> Result<i32> {
    // The handlers come first, so that no signal can leave a data directory behind.
    let mut signals = EndSignals::listen()?;
    let (announce, mut endpoint) = watch::channel(None);
    let (stop, stopped) = oneshot::channel();

    let run_then_stop = async {
        let outcome =
            run_when_ready(program, arguments, inherited, &mut endpoint, &mut signals).await;
        drop(stop);
        outcome
    };
    let (served, exit_code) =
        tokio::join!(temporary::serve(layers, announce, stopped), run_then_stop);

    // If the server has failed, that is also the cause of whatever happened to the command.
    served?;
    exit_code
}

async fn run_when_ready(
    program: &OsStr,
    arguments: &[OsString],
    inherited: Inherited,
    endpoint: &mut Endpoint,
    signals: &mut EndSignals,
) -> Result<i32> {
    let url = tokio::select! {
        biased;
        _ = signals.next() => return Err(Interrupted.into()),
        url = wait_until_ready(endpoint) => url.context("the server stopped before it was ready")?,
    };

    let mut command = Command::new(program);
    inherited.pass_on(&mut command);
    let started = command
        .args(arguments)
        .env("KVTOOL_ENDPOINTS", &url)
        .env("ETCDCTL_ENDPOINTS", &url)
        .spawn();
    match started {
        Ok(child) => supervise(child, endpoint, signals).await,
        Err(error) => Ok(report_not_started(program, &error)),
    }
}

/// Returns the server's client URL, or `None` if it stops before it is ready.
async fn wait_until_ready(endpoint: &mut Endpoint) -> Option<String> {
    let mut ready = pin!(async { endpoint.wait_for(Option::is_some).await.ok()?.clone() });
    if let Ok(url) = tokio::time::timeout(SLOW_START, &mut ready).await {
        return url;
    }

    progress::note("still waiting for the server: --log-outputs stderr shows its log");
    ready.await
}

/// Passes signals on to the command until it ends, and returns its exit code. If the server stops
/// first, the command is terminated, because it might otherwise wait for the server forever.
async fn supervise(
    mut child: Child,
    endpoint: &mut Endpoint,
    signals: &mut EndSignals,
) -> Result<i32> {
    let mut is_serving = true;
    let status = loop {
        tokio::select! {
            biased;
            signal = signals.next() => {
                // The terminal has sent its signal to the command too, and many programs take a
                // second Ctrl-C as the order to skip their cleanup.
                let is_ctrl_c = signal == Signal::INT && ctrl_c::was_typed();
                if !is_ctrl_c {
                    send(&child, signal);
                }
            }
            status = child.wait() => break status.context("cannot wait for the command")?,
            changed = endpoint.changed(), if is_serving => {
                if changed.is_err() {
                    is_serving = false;
                    send(&child, Signal::TERM);
                }
            }
        }
    };

    if !is_serving {
        bail!("the server stopped before the command had ended");
    }
    exit_code(status)
}

fn send(child: &Child, signal: Signal) {
    if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
        // This fails if the command has changed its user. It then runs until it ends by itself.
        let _ = kill_process(pid, signal);
    }
}
