//! Decides on which thread the driver runs.
//!
//! A member with peers runs it as a task on the server's workers. A message then passes from its
//! socket to the node, and the result to the watchers, without waking another thread. Only the
//! log's writes go elsewhere. Every other step that can wait for the disk must be wrapped in
//! [`blocking`](crate::runtime::task::blocking).
//!
//! The only member of a cluster has nothing to do during a sync, so it runs the driver and writes
//! the log on one thread. That thread also closes the store, whichever member it is.

use super::handle::Inbox;
use super::{Driver, Exit};
use crate::runtime::task::workers;
use crate::store::StoreError;
use std::sync::Arc;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::Mutex;

impl Driver {
    /// Starts the driver. It ends when the store is closed, fails or has no handles left.
    ///
    /// If the caller's runtime has no workers, the driver always stays on its own thread.
    pub(in crate::store::raft) fn spawn(self, inbox: Inbox) -> Result<(), StoreError> {
        let spawn_error = |error: std::io::Error| {
            StoreError::Fatal(format!("cannot start the Raft thread: {error}").into())
        };
        let own = Builder::new_current_thread().enable_time().build();
        let own = own.map_err(spawn_error)?;
        let workers = workers();

        let thread = std::thread::Builder::new().name("kvtool-raft".into());
        let run = move || self.run_to_end(inbox, &own, workers);
        thread.spawn(run).map(drop).map_err(spawn_error)
    }

    fn run_to_end(self, inbox: Inbox, own: &Runtime, mut workers: Option<Handle>) {
        // A task only borrows the driver, which therefore outlasts its panic or its runtime.
        let state = Arc::new(Mutex::new((self, inbox)));
        let outcome = loop {
            let mut lent = own.block_on(state.clone().lock_owned());
            let runtime = match &workers {
                Some(workers) if !lent.0.is_alone() => workers,
                _ => own.handle(),
            };
            let task = runtime.spawn(async move {
                let (driver, inbox) = &mut *lent;
                driver.run(inbox).await
            });

            match own.block_on(task) {
                Ok(Ok(Exit::PeersChanged)) => {}
                Ok(Ok(Exit::Closed(reply))) => break Ok(reply),
                Ok(Err(failure)) => break Err(failure),
                Err(error) if error.is_cancelled() => workers = None,
                // The Raft and log libraries panic when they cannot uphold their guarantees.
                Err(_) => break Err(state.blocking_lock().0.cause_of_panic().into()),
            }
        };

        let state = Arc::into_inner(state).expect("the task has ended and dropped its guard");
        // The driver and the inbox hold the replies of waiting callers. After a failure they must
        // be dropped after the store has shut down, so that those callers find the reason. The
        // inbox is dropped last, because a caller may reopen the directory once its queue is closed.
        let (driver, _inbox) = state.into_inner();
        match outcome {
            Ok(reply) => driver.close(reply),
            Err(failure) => driver.fail(failure),
        }
    }

    fn cause_of_panic(&self) -> StoreError {
        // raft-rs panics after some failed reads, and their error has the cause.
        self.node.log().check_reads().err().unwrap_or_else(|| {
            let message = "the Raft log or state could not be maintained: restart kvtool";
            StoreError::Fatal(message.into())
        })
    }
}
