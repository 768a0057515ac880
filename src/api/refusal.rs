//! The responses of a server that has no keyspace to serve, and tells its clients why.

use super::grpc::outage::{self, CallFacts, Outage, OutageTimer};
use super::metrics::{self, CONTENT_TYPE};
use super::probes::{only_get, unhealthy};
use crate::advice::Explanation;
use crate::error::Error;
use crate::net::pages::text;
use crate::net::transport::framing::is_grpc;
use crate::runtime::timers;
use crate::store::raft::HAS_FORKED;
use axum::Router;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::Response;
use axum::routing::{any, get};
use std::sync::Arc;
use tokio::time::sleep;
use tonic::{Code, Status};

/// Returns what the server currently waits for.
pub(crate) type Reason = Arc<dyn Fn() -> Explanation + Send + Sync>;

/// Why a server refuses requests.
#[derive(Clone)]
pub(crate) enum Refusal {
    /// The server waits for its cluster. Only its monitoring ports have probes and metrics.
    NoCluster(Reason),
    /// The server waits for its store. The liveness probe succeeds, because a restart would not
    /// help.
    NoStore(Reason),
    /// The member's history has forked. Every probe fails.
    Forked,
}

impl Refusal {
    pub(crate) fn router(&self) -> Router {
        let metrics = any(async || {
            let page = metrics::without_keyspace(false, None);
            ([(header::CONTENT_TYPE, CONTENT_TYPE)], page)
        });
        let pages = match self {
            Self::NoCluster(_) => Router::new(),
            Self::NoStore(_) => {
                let alive = get(async || text(StatusCode::OK, "ok\n"));
                Router::new()
                    .route("/livez", only_get(alive))
                    .route("/metrics", metrics)
            }
            Self::Forked => {
                let corrupt = get(async || unhealthy("ALARM CORRUPT"));
                Router::new()
                    .route("/health", only_get(corrupt))
                    .route("/metrics", metrics)
            }
        };

        let refusal = self.clone();
        let timer = Arc::new(OutageTimer::default());
        pages.fallback(move |request: Request| refusal.respond(request, timer))
    }

    async fn respond(self, request: Request, timer: Arc<OutageTimer>) -> Response {
        if !is_grpc(request.headers()) {
            return text(
                StatusCode::SERVICE_UNAVAILABLE,
                format!("{}\n", self.reason()),
            );
        }

        // Without a keyspace, even the calls that the rule would let through must fail.
        let call = timer.record(CallFacts::of(request.uri().path(), request.headers()));
        let decision = outage::decide(Outage::NotOpen, call, timers::request_timeout_min());
        sleep(decision.delay).await;

        let error = decision.error(Error::Relayed {
            code: Code::Unavailable,
            text: self.reason(),
        });
        Status::from(error).into_http()
    }

    fn reason(&self) -> Explanation {
        match self {
            Self::NoCluster(reason) | Self::NoStore(reason) => reason(),
            Self::Forked => format!("{}: {HAS_FORKED}", Error::Corrupt).into(),
        }
    }
}
