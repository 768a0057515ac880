//! Delays or fails the syncs of a server with strace, stalls its reads, or refuses it threads.
#![allow(clippy::unwrap_used)]

use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tokio::time::sleep;

/// Delays or fails the syncs of a process until it is dropped.
pub struct SyncFault(Child);

impl SyncFault {
    /// Lets no sync begin for longer than any test runs.
    pub async fn stall(pid: u32) -> Option<Self> {
        Self::delay(pid, Duration::from_secs(1800)).await
    }

    /// Delays the start of every sync.
    pub async fn delay(pid: u32, delay: Duration) -> Option<Self> {
        Self::inject(pid, &format!("delay_enter={}ms", delay.as_millis())).await
    }

    /// Takes a `fault` in strace's syntax. Returns `None` if strace cannot attach.
    pub async fn inject(pid: u32, fault: &str) -> Option<Self> {
        Self::inject_into(pid, "fsync,fdatasync", fault).await
    }

    /// Lets every read of a table or of the log hang, as if the page cache had none of them.
    pub async fn stall_reads(pid: u32) -> Option<Self> {
        Self::inject_into(pid, "pread64", "delay_enter=1800s").await
    }

    /// Lets no thread start, as on a machine that has run out of process IDs.
    pub async fn refuse_threads(pid: u32) -> Option<Self> {
        Self::inject_into(pid, "clone,clone3", "error=EAGAIN").await
    }

    async fn inject_into(pid: u32, calls: &str, fault: &str) -> Option<Self> {
        let inject = format!("inject={calls}:{fault}");
        let mut command = Command::new("strace");
        command.args(["-f", "-qq", "-o", "/dev/null", "-p", &pid.to_string()]);
        command.args(["-e", &format!("trace={calls}"), "-e", &inject]);
        let mut tracer = Self(command.stderr(Stdio::null()).spawn().ok()?);

        // The fault is in effect only when strace has attached to every thread.
        let is_traced = |task: std::fs::DirEntry| {
            let status = std::fs::read_to_string(task.path().join("status"));
            !status.is_ok_and(|status| status.contains("TracerPid:\t0\n"))
        };
        let tasks = || std::fs::read_dir(format!("/proc/{pid}/task")).unwrap();
        while !tasks().flatten().all(is_traced) {
            let is_running = matches!(tracer.0.try_wait(), Ok(None));
            if !is_running {
                return None;
            }
            sleep(Duration::from_millis(20)).await;
        }
        Some(tracer)
    }
}

impl Drop for SyncFault {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
