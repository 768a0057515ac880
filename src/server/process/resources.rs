//! Creates and ends the resources that the instances of a server share.

use super::{allocator, memory_balance};
use crate::logs::audit_log;
use crate::mvcc::Resources;
use crate::mvcc::offload::Threads;
use crate::server::settings::Settings;
use anyhow::{Context, Result};
use rustix::process::{getpriority_process, setpriority_process};
use std::time::Duration;
use tokio::runtime::{Builder, Handle, Runtime};

/// How much lower the priority of long work is. Such a thread gets about a tenth of a busy CPU.
const LONG_NICENESS: i32 = 10;
/// The least number of threads for reads from a local disk, each of which blocks its thread.
const DISK_THREADS_MIN: usize = 8;
/// Tokio ends a blocking thread that has been idle for ten seconds.
const KEEP_THREAD_INTERVAL: Duration = Duration::from_secs(4);

/// Keeps a blocking thread in each runtime. If the system refuses a new thread, Tokio then queues the
/// work, whereas it panics without one.
async fn keep_blocking_threads(runtimes: Vec<Handle>) {
    loop {
        for runtime in &runtimes {
            runtime.spawn_blocking(|| ());
        }
        tokio::time::sleep(KEEP_THREAD_INTERVAL).await;
    }
}

/// The owner of a server's resources.
pub(in crate::server) struct OwnedResources {
    pub(in crate::server) shared: Resources,
    runtimes: Vec<Runtime>,
}

impl OwnedResources {
    /// Starts the threads, divides the memory and opens the audit log.
    pub(in crate::server) fn start(settings: &Settings) -> Result<Self> {
        let mut owned = Self {
            shared: Resources::default(),
            runtimes: Vec::new(),
        };
        owned.shared.compresses = settings.compresses;
        owned.shared.extra_progress_interval = settings.extra_progress_interval;

        let cpus = Handle::current().metrics().num_workers();
        let nice = getpriority_process(None).unwrap_or(0) + LONG_NICENESS;
        let mut long_builder = Builder::new_multi_thread();
        // Only Linux sets the priority of a single thread. If that fails, only the isolation suffers.
        if cfg!(target_os = "linux") {
            long_builder.on_thread_start(move || _ = setpriority_process(None, nice));
        }
        owned.shared.long = owned.start_threads(long_builder.thread_name("kvtool-long"), cpus)?;

        let mut disk_builder = Builder::new_multi_thread();
        let count = cpus.max(DISK_THREADS_MIN);
        owned.shared.disk = owned.start_threads(disk_builder.thread_name("kvtool-disk"), count)?;

        let started = owned
            .runtimes
            .iter()
            .map(|runtime| runtime.handle().clone());
        let runtimes = Vec::from_iter(started.chain([Handle::current()]));
        let release_task = allocator::release_while_quiet(runtimes.clone());
        owned.shared.disk.spawn(release_task);
        owned.shared.disk.spawn(keep_blocking_threads(runtimes));

        if let Some(plan) = settings.memory_plan {
            memory_balance::balance(&plan, &owned.shared);
            let balance_task = memory_balance::follow(plan, owned.shared.clone());
            owned.shared.disk.spawn(balance_task);
        }
        if let Some(path) = &settings.audit_log {
            let context = format!("cannot open --audit-log {}", path.display());
            owned.shared.audit_log = Some(audit_log::start(path).context(context)?);
        }
        Ok(owned)
    }

    fn start_threads(&mut self, builder: &mut Builder, count: usize) -> Result<Threads> {
        let runtime = builder.worker_threads(count).enable_all().build();
        let runtime = runtime.context("cannot start the server's threads")?;
        let threads = Threads::of(runtime.handle());
        self.runtimes.push(runtime);
        Ok(threads)
    }

    /// Waits until the threads have dropped their tasks and the audit log has its last lines.
    pub(in crate::server) async fn stop(mut self) {
        // Dropping a runtime blocks until its threads have ended.
        let runtimes = std::mem::take(&mut self.runtimes);
        let stopping = crate::runtime::task::spawn_blocking(move || drop((runtimes, self)));
        // The task fails only if it panics, which has then been reported.
        let _ = stopping.await;
    }
}

impl Drop for OwnedResources {
    fn drop(&mut self) {
        for runtime in self.runtimes.drain(..) {
            runtime.shutdown_background();
        }
        if let Some(log) = &self.shared.audit_log {
            log.close();
        }
    }
}
