//! Queues the requests that other servers forward to this one.

use super::pending::Outcome;
use super::{Handle, QueueSlots, Submission};
use crate::error::{Error, Result};
use crate::mvcc::publish::LastStep;
use crate::mvcc::write::duplicates::RequestId;
use crate::mvcc::write::request::{Call, Response};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, Sleep, sleep_until, timeout_at};

/// A request forwarded by another server. It resolves to the response, or to `None` if the request
/// was not applied and never will be.
pub(crate) enum Taken {
    /// The request is queued. The sequencer usually responds in queue order.
    Queued(Queued),
    /// The request is not queued yet, or was rejected.
    Later(BoxFuture<'static, Option<Result<Response>>>),
}

/// A forwarded request that is waiting for the sequencer.
pub(crate) struct Queued {
    outcome: oneshot::Receiver<Outcome>,
    deadline: Pin<Box<Sleep>>,
    timeout: Duration,
    last_step: LastStep,
}

impl Queued {
    fn new(handle: &Handle, outcome: oneshot::Receiver<Outcome>, deadline: Instant) -> Self {
        Self {
            outcome,
            deadline: Box::pin(sleep_until(deadline)),
            timeout: handle.timeout,
            last_step: handle.last_step.clone(),
        }
    }
}

impl Future for Queued {
    type Output = Option<Result<Response>>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        // One task polls thousands of these. Opt out of tokio's cooperative budget: once it is
        // spent, a ready response would appear to be pending.
        match unconstrained(&mut self.outcome).poll_unpin(context) {
            Poll::Ready(Ok(Outcome::Completed(response))) => Poll::Ready(Some(response)),
            Poll::Ready(Ok(Outcome::Redirected(..))) => Poll::Ready(None),
            // The sequencer has dropped the request without a reply.
            Poll::Ready(Err(_)) => Poll::Ready(Some(Err(Error::Stopped))),
            Poll::Pending => {
                // The deadline is extended for as long as a large transaction makes progress.
                while unconstrained(&mut self.deadline)
                    .poll_unpin(context)
                    .is_ready()
                {
                    match self.last_step.later_deadline(self.timeout) {
                        Some(later) => self.deadline.as_mut().reset(later),
                        None => return Poll::Ready(Some(Err(Error::Timeout))),
                    }
                }
                Poll::Pending
            }
        }
    }
}

impl Handle {
    /// Accepts a request forwarded by another server, over the connection that owns `slots`.
    pub fn accept_forwarded(&self, call: Call, id: Option<RequestId>, slots: &QueueSlots) -> Taken {
        match self.try_enqueue(call, id, slots) {
            Submission::Queued(outcome) => {
                self.stats.taken.add(1);
                Taken::Queued(Queued::new(self, outcome, Instant::now() + self.timeout))
            }
            Submission::Refused(error) => Taken::Later(ready(refused(error)).boxed()),
            Submission::Waiting(call) => {
                let taken = self
                    .clone()
                    .accept_forwarded_slowly(*call, id, slots.clone());
                Taken::Later(taken.boxed())
            }
        }
    }

    /// Waits for capacity and stages large values, then queues the request and awaits its response.
    async fn accept_forwarded_slowly(
        self,
        call: Call,
        id: Option<RequestId>,
        slots: QueueSlots,
    ) -> Option<Result<Response>> {
        let deadline = Instant::now() + self.timeout;
        let queued = pin!(async {
            let permit = self.permit(&call).await?;
            let slot = slots.take(&call).await?;
            let staged = self.stage_if_large(&call).await?;
            self.enqueue(slot, call, id, staged, permit)
        });

        match timeout_at(deadline, queued).await {
            Ok(Ok(outcome)) => {
                self.stats.taken.add(1);
                Queued::new(&self, outcome, deadline).await
            }
            Ok(Err(error)) => refused(error),
            // The queue has stayed full until the deadline. Report a timeout instead of refusing
            // the request. After a refusal the sender would reconnect, and the new connection's
            // slots would let it queue even more.
            Err(_) => Some(Err(Error::Timeout)),
        }
    }
}

/// Returns the outcome of a forwarded request that could not be queued. If this server is stopping,
/// that is `None`, so that the sender can execute the request elsewhere.
fn refused(error: Error) -> Option<Result<Response>> {
    match error {
        Error::Stopped => None,
        error => Some(Err(error)),
    }
}
