//! Sends requests to one member, and records how it responds.

use crate::advice::Advice;
use crate::cli::commands::top::member::{Late, STEP_TIMEOUT, in_time, milliseconds};
use crate::client::errors::status_message;
use crate::client::foundationdb::State;
use crate::client::kine::HEALTH_KEY;
use crate::client::metrics::{self, Metrics};
use crate::client::survey::{Reached, Role, Target};
use crate::client::{Client, Dialer, ServerKind, header, is_learner};
use crate::pb::etcdserverpb::AlarmRequest;
use anyhow::Result;
use hyper::StatusCode;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};

/// The number of rounds of requests during the interval.
const ROUNDS: u32 = 5;
/// The fewest rounds that give a median.
const ROUNDS_MIN: usize = 3;
/// This limit is long, because a sick member is slow to serve the metrics that show what is wrong.
const METRICS_TIMEOUT: Duration = Duration::from_secs(5);

/// What a member reports at the start or the end of the interval.
pub struct Sample {
    pub server: Result<Reached>,
    /// The metrics, which an etcd whose disk has stalled may serve although it reports no status.
    pub metrics: Option<Metrics>,
    /// When the request for the metrics ended.
    pub at: Instant,
}

impl Sample {
    pub async fn take(dialer: &Dialer, target: &mut Target) -> Self {
        let url = target.metrics_url.clone();
        let id = target.id.map(|id| id.member);
        let metrics = async {
            let request = Metrics::of_member(&url, id.unwrap_or_default());
            let page = timeout(METRICS_TIMEOUT, request).await;
            (page.ok().and_then(Result::ok), Instant::now())
        };

        let (server, (metrics, at)) = tokio::join!(in_time(target.reach(dialer)), metrics);
        Self {
            server,
            metrics,
            at,
        }
    }

    pub fn role(&self) -> Option<Role> {
        self.server.as_ref().ok().map(role)
    }

    pub fn revision(&self) -> Option<i64> {
        Some(self.server.as_ref().ok()?.status.header?.revision)
    }
}

/// Returns the role of a server. kine serves without electing a leader, so it counts as one.
pub fn role(server: &Reached) -> Role {
    if ServerKind::from_cluster_id(server.id.cluster) == Some(ServerKind::Kine) {
        Role::Leader
    } else {
        server.role()
    }
}

/// The outcomes of one kind of request.
#[derive(Default)]
pub struct Requests {
    /// The times of the responses, fastest first.
    pub ms: Vec<f64>,
    pub failures: Vec<String>,
}

impl Requests {
    /// Sends rounds of `burst` requests for `interval`, and records their times and failures. A
    /// request that is [denied](is_denial) counts as a response.
    async fn repeat<T>(
        interval: Duration,
        burst: usize,
        send: impl AsyncFn() -> Result<T, Status>,
    ) -> Self {
        let mut outcomes = Self::default();
        let deadline = Instant::now() + interval;
        while Instant::now() < deadline || outcomes.needs_more_rounds(burst) {
            for _ in 0..burst {
                let sent_at = Instant::now();
                match timeout(STEP_TIMEOUT, send()).await {
                    Ok(Err(status)) if !is_denial(&status) => {
                        outcomes.failures.push(status_message(&status))
                    }
                    Ok(_) => outcomes
                        .ms
                        .push(milliseconds(sent_at.elapsed().as_secs_f64())),
                    Err(_timed_out) => outcomes.failures.push(Late.to_string()),
                }
            }
            sleep(interval / ROUNDS).await;
        }

        outcomes.ms.sort_by(f64::total_cmp);
        outcomes
    }

    /// Returns whether a slow member has completed too few rounds for a median. After a failure,
    /// there is already something to report.
    fn needs_more_rounds(&self, burst: usize) -> bool {
        self.failures.is_empty() && self.ms.len() < ROUNDS_MIN * burst
    }

    /// Returns whether there were requests, and none of them has failed.
    pub fn succeed(&self) -> bool {
        self.failures.is_empty() && !self.ms.is_empty()
    }
}

/// Returns whether an error concerns the request or its user, and not the server's health.
pub fn is_denial(status: &Status) -> bool {
    use Code::{InvalidArgument, PermissionDenied, Unauthenticated, Unimplemented};
    let is_rejected = matches!(
        status.code(),
        InvalidArgument | PermissionDenied | Unauthenticated | Unimplemented
    );
    is_learner(status) || is_rejected
}

/// What the requests to one member have shown during the interval.
#[derive(Default)]
pub struct Probes {
    /// Requests for the status, which involve no peer.
    pub pings: Requests,
    /// Linearizable reads. Their times exclude the round trip from this command.
    pub reads: Requests,
    /// Requests that pass through the log, which only etcd gets. They exclude that round trip too.
    pub writes: Requests,
    /// The failing checks of `/readyz`.
    pub unready: Option<String>,
    /// The likely kind of the server, or `None` if there is no connection to it.
    pub server_kind: Option<ServerKind>,
    pub standby_errors: Vec<String>,
    pub standby_advice: Vec<Advice>,
    pub warnings: Vec<String>,
    pub foundationdb: Option<State>,
}

impl Probes {
    /// Probes a member for `interval`. `first` is its sample from the start of that time.
    pub async fn send(target: &Target, first: &Sample, interval: Duration) -> Self {
        let mut probes = Self::default();
        let Some(client) = &target.client else {
            return probes;
        };

        let standby = timeout(STEP_TIMEOUT, client.standby_status()).await;
        // `Ok(Ok(None))` is a timely response that the server has no standby service.
        let lacks_standby_service = matches!(standby, Ok(Ok(None)));
        let recognized = match &first.metrics {
            Some(page) => ServerKind::from_metrics(page),
            None if lacks_standby_service => None,
            // Without metrics, a server counts as kvtool unless it says that it lacks the service.
            None => Some(ServerKind::Kvtool),
        };
        let server_kind = recognized
            .or_else(|| ServerKind::from_cluster_id(target.id?.cluster))
            .unwrap_or(ServerKind::Etcd);
        probes.server_kind = Some(server_kind);

        if let Ok(Ok(Some(standby))) = standby {
            probes.standby_errors = standby.errors;
            probes.standby_advice = standby.advice;
        }

        let requests = async {
            if let Some(Role::Learner | Role::Leaderless) = first.role() {
                return sleep(interval).await;
            }
            (probes.pings, probes.reads, probes.unready, probes.writes) = tokio::join!(
                send_pings(client, interval),
                send_reads(client, interval),
                unready(target),
                send_writes(client, server_kind, interval),
            );
        };
        let store = State::ask(client.transport.clone());
        (probes.foundationdb, probes.warnings, ()) =
            tokio::join!(store, warnings(client), requests);

        // The fastest ping shows how much of each time is due to the distance from this command.
        let round_trip = probes.pings.ms.first().copied().unwrap_or_default();
        for ms in probes.reads.ms.iter_mut().chain(&mut probes.writes.ms) {
            *ms = (*ms - round_trip).max(0.0);
        }
        probes
    }
}

/// Sends pings in pairs. A process that runs only now and then delays the first of the two, whereas
/// a long link delays both.
async fn send_pings(client: &Client, interval: Duration) -> Requests {
    Requests::repeat(interval, 2, async || client.status().await).await
}

async fn send_reads(client: &Client, interval: Duration) -> Requests {
    let read = async || header(&mut client.clone(), HEALTH_KEY).await;
    Requests::repeat(interval, 1, read).await
}

/// Makes etcd write to its log, so that even an idle cluster has syncs to measure. Listing the
/// alarms does that, and changes nothing. Other servers get no such requests.
async fn send_writes(client: &Client, server_kind: ServerKind, interval: Duration) -> Requests {
    if server_kind != ServerKind::Etcd {
        return Requests::default();
    }

    let list_alarms = async || {
        client
            .maintenance
            .clone()
            .alarm(AlarmRequest::default())
            .await
    };
    Requests::repeat(interval, 1, list_alarms).await
}

async fn warnings(client: &Client) -> Vec<String> {
    match timeout(STEP_TIMEOUT, client.status()).await {
        Ok(Ok((_, metadata))) => metadata.summary.unwrap_or_default().warnings,
        _ => Vec::new(),
    }
}

/// Returns the first failing checks of `/readyz`, if the member says that it is not ready. The line
/// of a check that passes begins with `[+]`.
async fn unready(target: &Target) -> Option<String> {
    let (code, page) = in_time(metrics::get(&target.metrics_url, "/readyz"))
        .await
        .ok()?;
    if code != StatusCode::SERVICE_UNAVAILABLE {
        return None;
    }

    let failing = page
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with("[+]"));
    Some(Vec::from_iter(failing.take(5)).join("; "))
}
