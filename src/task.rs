//! Starts tokio's tasks in boxes.
//!
//! The compiler generates all of tokio's code for a task again for each type of future or closure.
//! Boxed tasks share that code, for the price of an allocation. Only a task that is started for
//! every request should call tokio directly.

use futures_util::FutureExt;
use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::task::{JoinError, JoinHandle};

type AnyOutput = Box<dyn Any + Send>;

/// Like [`tokio::spawn`].
pub(crate) fn spawn<T: Send + 'static>(
    task: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    tokio::spawn(task.boxed())
}

/// Like [`tokio::task::spawn_blocking`]. Few callers have the same type of output, so that is boxed too.
pub(crate) fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> BlockingHandle<T> {
    let work: Box<dyn FnOnce() -> AnyOutput + Send> = Box::new(|| Box::new(work()));
    BlockingHandle(tokio::task::spawn_blocking(work), PhantomData)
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
