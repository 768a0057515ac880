//! Runs the command of a lock, and makes sure that none of its processes outlasts the lock.
//!
//! The command leads a session of its own, in which its children stay even if they start process
//! groups. Signals for kvtool's group, such as Ctrl-C, do not reach the session, so kvtool passes
//! them on.

#![allow(unsafe_code)]

use super::session::{KILL_SCRIPT, Session};
use crate::cli::commands::child::EndSignals;
use rustix::process::{Pid, Signal, setsid};
use std::io::{self, Cursor, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{Instant, sleep, timeout_at};

/// How long the children of a command may outlive it after a signal.
const CHILDREN_GRACE: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A process that kills the command if kvtool dies, even by SIGKILL. It reads the command's session
/// from a pipe, and then waits until the end of kvtool closes that pipe.
pub(super) struct Guard(Child);

impl Guard {
    const WAIT_SCRIPT: &str = "trap '' HUP INT QUIT TERM; read -r session || exit; read -r _";

    pub(super) fn start() -> io::Result<Self> {
        // Ctrl-Z would stop the renewals but not the command. A handler, which stays installed after
        // the listener is dropped, keeps it from stopping kvtool.
        drop(signal(SignalKind::from_raw(libc::SIGTSTP))?);

        let script = [Self::WAIT_SCRIPT, KILL_SCRIPT].join("\n");
        let mut shell = Command::new("/bin/sh");
        shell.arg("-c").arg(script).stdin(Stdio::piped());
        shell.stdout(Stdio::null()).stderr(Stdio::null());
        // It must survive a SIGKILL for kvtool's group, or for its session, as from an outer lock.
        start_new_session(&mut shell);
        shell.spawn().map(Self)
    }

    /// Makes a command name its session before it runs, so that it is guarded from its first moment.
    fn watch(&self, command: &mut Command) -> io::Result<()> {
        let pipe = self.0.stdin.as_ref().ok_or(io::ErrorKind::BrokenPipe)?;
        let pipe = pipe.as_fd().try_clone_to_owned()?;
        // SAFETY: The function formats a number on the stack, and neither allocates nor takes a lock.
        unsafe { command.pre_exec(move || write_process_id(&pipe)) };
        Ok(())
    }

    /// Ends the guard without letting it kill anything.
    async fn dismiss(&mut self) {
        // This fails only if the guard has ended already.
        let _ = self.0.kill().await;
    }
}

pub(super) struct Job {
    child: Child,
    session: Session,
    guard: Guard,
}

impl Job {
    pub(super) async fn start(mut command: Command, mut guard: Guard) -> io::Result<Self> {
        start_new_session(&mut command);
        guard.watch(&mut command)?;
        let child = match command.spawn() {
            Ok(child) => child,
            Err(error) => {
                guard.dismiss().await;
                return Err(error);
            }
        };

        let leader = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        let session = Session(leader.ok_or_else(|| io::Error::other("it has no process ID"))?);
        Ok(Self {
            child,
            session,
            guard,
        })
    }

    /// Passes signals on until the command ends. One that ends by itself may leave processes behind,
    /// such as a server that it has started. One that got a signal may not.
    pub(super) async fn wait(&mut self, signals: &mut EndSignals) -> io::Result<ExitStatus> {
        let mut was_signalled = false;
        let status = loop {
            tokio::select! {
                biased;
                signal = signals.next() => {
                    was_signalled = true;
                    self.session.send(signal);
                }
                status = self.child.wait() => break status?,
            }
        };

        if was_signalled {
            self.kill_remains(Instant::now() + CHILDREN_GRACE).await;
        }
        self.guard.dismiss().await;
        Ok(status)
    }

    /// Asks all processes to end, and kills those that are left at `kill_at`.
    pub(super) async fn stop(&mut self, kill_at: Instant) {
        self.session.send(Signal::TERM);
        self.kill_remains(kill_at).await;
        // Whatever the status is, the caller reports why it has stopped the command.
        let _ = self.child.wait().await;
        self.guard.dismiss().await;
    }

    async fn kill_remains(&mut self, kill_at: Instant) {
        let all_ended = async {
            // The command stays in its session until it has been waited for.
            let _ = self.child.wait().await;
            while self.session.has_processes() {
                sleep(POLL_INTERVAL).await;
            }
        };
        if timeout_at(kill_at, all_ended).await.is_err() {
            self.session.send(Signal::KILL);
        }
    }
}

fn start_new_session(command: &mut Command) {
    // SAFETY: The closure makes one system call, and neither allocates nor takes a lock.
    unsafe { command.pre_exec(|| setsid().map(drop).map_err(io::Error::from)) };
}

fn write_process_id(pipe: &OwnedFd) -> io::Result<()> {
    let mut line = Cursor::new([0; 16]);
    writeln!(line, "{}", std::process::id())?;
    rustix::io::write(pipe, &line.get_ref()[..line.position() as usize])?;
    Ok(())
}
