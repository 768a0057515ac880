//! Moves slow work off a connection's task, so that it does not delay the connection's other
//! requests, and long work off the threads that serve short requests (ADR 59).

use crate::error::{Error, Result};
use crate::runtime::task::READERS;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::task::{JoinHandle, JoinSet};

/// The threads of one runtime, with a semaphore that lets as many further threads read the disk for
/// its tasks. The default, `None`, stands for the runtime of the caller.
#[derive(Debug, Clone, Default)]
pub(crate) struct Threads(Option<(Handle, Arc<Semaphore>)>);

impl Threads {
    /// Returns the threads of `runtime`.
    pub(crate) fn of(runtime: &Handle) -> Self {
        let readers = Semaphore::new(runtime.metrics().num_workers());
        Self(Some((runtime.clone(), Arc::new(readers))))
    }

    /// Makes `work` share the [`READERS`] of these threads, wherever it runs.
    pub(crate) fn reading<'a, T>(
        &self,
        work: impl Future<Output = T> + Send + 'a,
    ) -> BoxFuture<'a, T> {
        match &self.0 {
            Some((_, readers)) => READERS.scope(readers.clone(), work).boxed(),
            None => work.boxed(),
        }
    }

    /// Starts a task on these threads.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
        match &self.0 {
            Some((runtime, _)) => runtime.spawn(self.reading(task)),
            None => crate::runtime::task::spawn(task),
        }
    }

    /// Runs `work` in a task of its own, which starts before the returned future is first polled.
    /// Dropping that future aborts the task.
    ///
    /// # Errors
    ///
    /// Returns the error of `work`, or [`Error::Stopped`] if the task panicked or was aborted.
    pub(crate) fn run<T, W>(&self, work: W) -> impl Future<Output = Result<T>> + Send + use<T, W>
    where
        T: Send + 'static,
        W: Future<Output = Result<T>> + Send + 'static,
    {
        let mut tasks = JoinSet::new();
        let work = self.reading(work);
        match &self.0 {
            Some((runtime, _)) => tasks.spawn_on(work, runtime),
            None => tasks.spawn(work),
        };

        async move {
            match tasks.join_next().await {
                Some(Ok(result)) => result,
                _ => Err(Error::Stopped),
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::poll;
    use std::future::pending;
    use std::pin::pin;
    use tokio::sync::oneshot;

    #[tokio::test]
    async fn dropping_the_future_aborts_the_task() {
        assert_eq!(Threads::default().run(async { Ok(1) }).await, Ok(1));
        let (sender, receiver) = oneshot::channel::<()>();
        let work = Threads::default().run(async move {
            pending::<()>().await;
            drop(sender);
            Ok(())
        });
        {
            let mut work = pin!(work);
            assert!(poll!(&mut work).is_pending());
        }
        assert!(receiver.await.is_err());
    }
}
