//! Starts tokio's tasks in boxes.
//!
//! The compiler generates all of tokio's code for a task again for each type of future or closure.
//! Boxed tasks share that code, for the price of an allocation. Only a task that is started for
//! every request should call tokio directly.

use futures_util::FutureExt;
use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll};
use tokio::sync::Semaphore;
use tokio::task::{JoinError, JoinHandle, JoinSet};

type AnyOutput = Box<dyn Any + Send>;

/// Like [`tokio::spawn`].
pub(crate) fn spawn<T: Send + 'static>(
    task: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    tokio::spawn(task.boxed())
}

/// Like [`tokio::task::spawn_blocking`]. Few callers have the same type of output, so that is boxed
/// too.
pub(crate) fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> BlockingHandle<T> {
    let work: Box<dyn FnOnce() -> AnyOutput + Send> = Box::new(|| Box::new(work()));
    BlockingHandle(tokio::task::spawn_blocking(work), PhantomData)
}

tokio::task_local! {
    /// Limits the threads that read the disk for one kind of work, so that it cannot delay the others.
    pub(crate) static READERS: Arc<Semaphore>;
}

/// The limit for all tasks without [`READERS`].
static OTHER_READERS: LazyLock<Arc<Semaphore>> = LazyLock::new(|| Arc::new(Semaphore::new(32)));

/// Runs `read` on a blocking thread once it has a permit of [`READERS`]. Returns `None` if it
/// panics or the runtime shuts down.
pub(crate) async fn read_blocking<T: Send + 'static>(
    read: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let readers = READERS.try_with(Arc::clone);
    let readers = readers.unwrap_or_else(|_| OTHER_READERS.clone());
    let start = |permit| {
        spawn_blocking(move || {
            let _permit = permit;
            read()
        })
    };
    if let Ok(permit) = readers.clone().try_acquire_owned() {
        return start(permit).await.ok();
    }

    // The caller may not be polled for a while. If it waited for the permit itself, it would hold
    // that permit unused meanwhile, so a task of its own waits instead.
    let mut waiting = JoinSet::new();
    waiting.spawn(async move { start(readers.acquire_owned().await.ok()?).await.ok() }.boxed());
    waiting.join_next().await?.ok()?
}

/// Yields the output of a blocking task. The task goes on if this is dropped.
pub(crate) struct BlockingHandle<T>(JoinHandle<AnyOutput>, PhantomData<fn() -> T>);

impl<T: 'static> Future for BlockingHandle<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let polled = self.0.poll_unpin(context);
        polled.map_ok(|output| *output.downcast().expect("the task returns this type"))
    }
}
