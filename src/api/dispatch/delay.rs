//! Delays the failures of a server that cannot serve, as the rule in `grpc/outage.rs` decides.

use crate::api::grpc::outage::{self, CallFacts, Outage, OutageTimer};
use crate::mvcc::Instance;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, pending};
use std::convert::Infallible;
use tokio::time::{Instant, timeout_at};
use tonic::codegen::http::Response;
use tonic::{Code, Status};

/// The time for which one call may not fail as unavailable.
pub(super) struct FailureDelay {
    until: Instant,
    /// Ends the delay early, because the client's next attempt would succeed here.
    end_of_outage: BoxFuture<'static, ()>,
}

impl FailureDelay {
    /// Starts the delay of a call that has just arrived. Returns `None` if `instance` can serve.
    pub(super) fn start(
        instance: &Instance,
        timer: &OutageTimer,
        call: impl FnOnce() -> CallFacts,
    ) -> Option<Self> {
        let outage = Outage::of(instance)?;
        let call = timer.record(call());
        let decision = outage::decide(outage, call, instance.options().request_timeout);
        let end_of_outage = match outage {
            Outage::CutOff => instance.reconnected(),
            // This instance never serves. Another one replaces it.
            Outage::NotOpen => pending().boxed(),
        };

        Some(Self {
            until: Instant::now() + decision.delay,
            end_of_outage,
        })
    }

    /// Yields the response, and first waits for the rest of the delay if its code is UNAVAILABLE.
    pub(super) async fn apply<B>(
        self,
        responding: impl Future<Output = Result<Response<B>, Infallible>>,
    ) -> Result<Response<B>, Infallible> {
        let response = responding.await?;
        let code = Status::from_header_map(response.headers()).map(|status| status.code());
        if code == Some(Code::Unavailable) {
            let _ = timeout_at(self.until, self.end_of_outage).await;
        }
        Ok(response)
    }
}
