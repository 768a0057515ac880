//! The thread that writes a member's log, so that the driver does not wait for the disk.
//!
//! The driver adds writes and tasks to a queue. The thread takes all of them at once, so the writes
//! that arrive during a sync become one write. The driver limits their size. Writes that need a
//! sync are numbered, and the thread publishes the number of the last durable one in
//! [`WriterStatus`].

use super::LogFiles;
use crate::store::StoreError;
use crate::store::raft::Write;
use parking_lot::{Condvar, Mutex};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

type Task = Box<dyn FnOnce(&mut LogFiles) -> Result<(), StoreError> + Send>;

/// The work that waits for the disk, in the order in which it is done.
#[derive(Default)]
struct Work {
    /// The index to record in `ACKNOWLEDGED`.
    acknowledged: Option<u64>,
    tasks: Vec<Task>,
    write: Write,
    /// The number of the last write that the node waits for.
    number: Option<u64>,
}

#[derive(Default)]
struct Queue {
    work: Work,
    /// Whether the thread has been asked to do `work`.
    is_due: bool,
    is_closed: bool,
}

/// What the driver, the thread and the member's handles share.
#[derive(Default)]
pub(in crate::store::raft) struct WriterStatus {
    durable: AtomicU64,
    failure: OnceLock<StoreError>,
    finished: Notify,
    busy_since: Mutex<Option<Instant>>,
    /// Holding this lock stalls the disk.
    #[cfg(test)]
    pub(in crate::store::raft) stall: tokio::sync::Mutex<()>,
}

impl WriterStatus {
    /// Returns how long the write in progress has taken so far.
    pub(in crate::store::raft) fn busy_for(&self) -> Duration {
        (self.busy_since.lock()).map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Records that a write begins or has ended, for a simulated disk.
    #[cfg(test)]
    pub(in crate::store::raft) fn set_busy(&self, is_busy: bool) {
        *self.busy_since.lock() = is_busy.then(Instant::now);
    }

    /// Returns the number of the last durable write, or the error after which nothing is written.
    pub(in crate::store::raft) fn durable(&self) -> Result<u64, StoreError> {
        match self.failure.get() {
            Some(error) => Err(error.clone()),
            None => Ok(self.durable.load(Ordering::Acquire)),
        }
    }

    /// Completes when the result of [`durable`](Self::durable) may have changed.
    pub(in crate::store::raft) async fn finished(&self) {
        self.finished.notified().await;
    }
}

struct Shared {
    queue: Mutex<Queue>,
    due: Condvar,
    /// Both the thread and the driver can do the queued work. Each locks the files before it takes
    /// work from the queue, so that later work cannot overtake earlier work.
    files: Mutex<LogFiles>,
    status: Arc<WriterStatus>,
}

/// Dropping the writer finishes its work and ends its thread.
pub(in crate::store::raft) struct LogWriter {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
    /// Whether the caller does the work itself. The only member of a cluster has nothing else to do
    /// meanwhile, and saves two switches between threads.
    pub(in crate::store::raft) is_inline: bool,
}

impl LogWriter {
    pub(in crate::store::raft) fn start(
        files: LogFiles,
        status: Arc<WriterStatus>,
    ) -> Result<Self, StoreError> {
        let shared = Arc::new(Shared {
            queue: Mutex::default(),
            due: Condvar::new(),
            files: Mutex::new(files),
            status,
        });
        let for_thread = shared.clone();
        let builder = std::thread::Builder::new().name("kvtool-wal".into());
        let thread = builder.spawn(move || for_thread.run()).map_err(|error| {
            StoreError::Fatal(format!("cannot start the Raft log's thread: {error}").into())
        })?;
        Ok(Self {
            shared,
            thread: Some(thread),
            is_inline: false,
        })
    }

    /// Queues a write. A write without a `number` needs no sync and nothing waits for it, so it
    /// stays in the queue until there is other work.
    pub(in crate::store::raft) fn write(&self, number: Option<u64>, write: Write) {
        {
            let work = &mut self.shared.queue.lock().work;
            work.write.merge(write);
            work.number = number.or(work.number);
        }
        if number.is_some() {
            self.start_work();
        }
    }

    /// Records in `ACKNOWLEDGED` that the entry `index` is committed and durable.
    pub(in crate::store::raft) fn acknowledge(&self, index: u64) -> Result<(), StoreError> {
        if self.is_inline {
            return self.shared.files.lock().acknowledge(index);
        }
        self.shared.queue.lock().work.acknowledged = Some(index);
        self.start_work();
        Ok(())
    }

    /// Runs `task` before any later write. It must depend only on writes that are durable already.
    pub(in crate::store::raft) fn run(
        &self,
        task: impl FnOnce(&mut LogFiles) -> Result<(), StoreError> + Send + 'static,
    ) {
        self.shared.queue.lock().work.tasks.push(Box::new(task));
        self.start_work();
    }

    /// Blocks until all work is done.
    pub(in crate::store::raft) fn wait(&self) -> Result<(), StoreError> {
        self.shared.do_queued_work();
        self.shared.status.durable().map(drop)
    }

    fn start_work(&self) {
        if self.is_inline {
            self.shared.do_queued_work();
        } else {
            self.shared.queue.lock().is_due = true;
            self.shared.due.notify_one();
        }
    }
}

impl Drop for LogWriter {
    fn drop(&mut self) {
        self.shared.queue.lock().is_closed = true;
        self.shared.due.notify_one();
        // The thread catches its panics.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

impl Shared {
    fn run(&self) {
        let mut is_closed = false;
        while !is_closed {
            {
                let mut queue = self.queue.lock();
                self.due
                    .wait_while(&mut queue, |queue| !queue.is_due && !queue.is_closed);
                queue.is_due = false;
                is_closed = queue.is_closed;
            }
            let must_wake_driver = self.do_queued_work();
            if must_wake_driver {
                self.status.finished.notify_one();
            }
        }
    }

    /// Does all queued work, or discards it if an earlier write has failed. Returns whether there
    /// is news for the driver: a numbered write has become durable, or this work has failed.
    fn do_queued_work(&self) -> bool {
        let status = &self.status;
        let mut files = self.files.lock();
        let work = std::mem::take(&mut self.queue.lock().work);
        if status.failure.get().is_some() {
            return false;
        }

        let number = work.number;
        *status.busy_since.lock() = Some(Instant::now());
        #[cfg(test)]
        while status.stall.try_lock().is_err() {
            std::thread::sleep(Duration::from_millis(1));
        }

        assert!(
            status.failure.get().is_none(),
            "durability rule 7: the log must not be written after a failed write"
        );
        // The log library panics if a sync fails.
        let result = catch_unwind(AssertUnwindSafe(|| {
            if let Some(index) = work.acknowledged {
                files.acknowledge(index)?;
            }
            for task in work.tasks {
                task(&mut files)?;
            }
            files.write(&work.write)
        }));
        *status.busy_since.lock() = None;

        let message = "the Raft log could not be written: repair the disk and restart kvtool";
        if let Err(error) = result.unwrap_or_else(|_| Err(StoreError::Fatal(message.into()))) {
            status.failure.get_or_init(|| error);
            return true;
        }
        if let Some(number) = number {
            status.durable.store(number, Ordering::Release);
        }
        number.is_some()
    }
}
