//! Calls the thread that owns a store, through its queue.

use tokio::sync::{mpsc, oneshot};

/// Queues `request`, which holds the sender of `response`, and waits for the response. Returns
/// `None` if the thread exits without responding.
pub(super) async fn call<R, T>(
    queue: &mpsc::Sender<R>,
    request: R,
    response: oneshot::Receiver<T>,
) -> Option<T> {
    queue.send(request).await.ok()?;
    wait_for_response(queue, response).await
}

async fn wait_for_response<R, T>(
    queue: &mpsc::Sender<R>,
    mut response: oneshot::Receiver<T>,
) -> Option<T> {
    tokio::select! {
        biased;
        received = &mut response => received.ok(),
        // A request that arrives while the thread drops its end of the queue stays in the queue, so
        // the sender of its response is never dropped.
        () = queue.closed() => response.try_recv().ok(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::FutureExt;

    #[test]
    fn request_that_arrives_while_the_thread_exits_does_not_hang() {
        let (queue, requests) = mpsc::channel(1);
        let (reply, response) = oneshot::channel::<()>();
        let slot = queue.try_reserve().unwrap();
        drop(requests);
        slot.send(reply);
        let outcome = wait_for_response(&queue, response).now_or_never();
        assert_eq!(outcome, Some(None));
    }
}
