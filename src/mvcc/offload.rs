//! Moves slow work off a connection's task, so that it does not delay the connection's other
//! requests.

use crate::error::{Error, Result};
use tokio::task::JoinSet;

/// Runs `work` in a task of its own. Dropping the returned future aborts the task.
///
/// # Errors
///
/// Returns the error of `work`, or [`Error::Stopped`] if the task panicked or was aborted.
pub async fn offload<T: Send + 'static>(
    work: impl Future<Output = Result<T>> + Send + 'static,
) -> Result<T> {
    let mut tasks = JoinSet::new();
    tasks.spawn(work);
    match tasks.join_next().await {
        Some(Ok(done)) => done,
        _ => Err(Error::Stopped),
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
        assert_eq!(offload(async { Ok(1) }).await, Ok(1));
        let (sender, receiver) = oneshot::channel::<()>();
        let work = offload(async move {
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
