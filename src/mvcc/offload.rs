//! Work that the other calls of a connection need not wait for.

use crate::error::{Error, Result};
use tokio::task::JoinSet;

/// Does what may take long in a task of the runtime; given up with whoever waits for it.
pub async fn apart<T: Send + 'static>(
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
    async fn what_goes_apart_is_given_up_with_its_call() {
        assert_eq!(apart(async { Ok(1) }).await, Ok(1));
        let (sender, told) = oneshot::channel::<()>();
        let work = apart(async move {
            pending::<()>().await;
            drop(sender);
            Ok(())
        });
        {
            let mut work = pin!(work);
            assert!(poll!(&mut work).is_pending());
        }
        assert!(told.await.is_err());
    }
}
