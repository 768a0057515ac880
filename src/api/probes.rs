//! Health, version and metrics over plain HTTP, with etcd's paths, statuses and bodies.

use super::metrics::{self, CONTENT_TYPE, Metrics, descriptors_max};
use super::tenant::Tenancy;
use super::version::EtcdVersion;
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::mvcc::reader::stored_alarms;
use crate::net::pages::{TEXT, not_found, text};
use crate::pb::etcdserverpb::{AlarmType, RangeRequest};
use crate::runtime::timers;
use crate::store::raft::Raft;
use crate::store::{Consistency, Store, StoreError};
use axum::Router;
use axum::extract::{FromRef, Query, Request, State};
use axum::http::{Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, any, get};
use bytes::Bytes;
use std::sync::Arc;
use tokio::time::timeout;
use tonic::Status;

/// The pairs of a query string, in order and with repeats.
type Pairs = Query<Vec<(String, String)>>;

/// State shared by the endpoint handlers.
#[derive(Clone)]
struct ProbeState {
    instance: Instance,
    metrics: Arc<Metrics>,
    /// The tenancy whose instances are also included in the metrics.
    tenancy: Option<Arc<dyn Tenancy>>,
}

/// Returns the HTTP endpoints of a client port, with the fallback for unknown paths. Tenants do not
/// get the server-wide metrics.
pub fn router(
    instance: Instance,
    version: EtcdVersion,
    metrics: Arc<Metrics>,
    is_tenant: bool,
) -> Router {
    let version_instance = instance.clone();
    let anonymous = instance.anonymous();
    let version = get(move || version_body(version, version_instance.clone()));
    let router = endpoints(instance, metrics, None, !is_tenant);
    let router = router.route("/version", only_get(version));

    if is_tenant {
        router.route_layer(from_fn_with_state(anonymous, limit_rate))
    } else {
        router
    }
}

/// Counts a request against the tenant's rate limit, since the endpoints read the tenant's
/// keyspace.
async fn limit_rate(State(tenant): State<Instance>, request: Request, next: Next) -> Response {
    match tenant.check_rate(0) {
        Ok(()) => next.run(request).await,
        Err(error) => refusal(error),
    }
}

/// Returns the endpoints of a monitoring port.
pub fn monitoring_router(
    instance: Instance,
    tenancy: Arc<dyn Tenancy>,
    metrics: Arc<Metrics>,
) -> Router {
    endpoints(instance, metrics, Some(tenancy), true)
}

/// The probes of a server whose keyspace is not open yet. The default is a server without a store.
///
/// Liveness probes succeed, because restarting a member that waits for a quorum would keep the
/// cluster from forming.
#[derive(Clone, Default)]
pub(crate) struct Starting {
    /// Present if the server is a Raft member that has opened its store.
    member: Option<StartingMember>,
}

/// What a Raft member can check before it has a quorum.
#[derive(Clone)]
struct StartingMember {
    /// The member's store, which can be read without a quorum.
    store: Store,
    instance_name: Arc<str>,
}

impl Starting {
    pub(crate) fn of(store: &Store, instance: &str) -> Self {
        Self {
            member: store.member().map(|_| StartingMember {
                store: store.clone(),
                instance_name: instance.into(),
            }),
        }
    }

    fn raft(&self) -> Option<&Raft> {
        self.member.as_ref()?.store.member()
    }

    fn has_leader(&self) -> bool {
        self.raft()
            .is_some_and(|raft| raft.leadership().borrow().is_known())
    }

    pub(crate) fn router(self) -> Router {
        let starting = self.clone();
        let metrics = move || {
            let page = match &starting.member {
                Some(StartingMember { store, .. }) => metrics::without_keyspace(
                    starting.has_leader(),
                    Some(store.corruption().is_some()),
                ),
                None => metrics::without_keyspace(false, None),
            };
            async { ([(header::CONTENT_TYPE, CONTENT_TYPE)], page) }
        };

        let health = async |State(subject): State<Subject>, Query(query): Pairs| {
            health_response(healthy(&subject, &query).await)
        };

        checks_router()
            .route("/health", only_get(get(health)))
            .route("/metrics", any(metrics))
            .fallback(not_found)
            .with_state(Subject::Starting(self))
    }
}

fn endpoints(
    instance: Instance,
    metrics: Arc<Metrics>,
    tenancy: Option<Arc<dyn Tenancy>>,
    shows_metrics: bool,
) -> Router {
    let mut router = checks_router::<ProbeState>()
        .route("/debug/vars", only_get(get(variables)))
        .route("/health", only_get(get(health)))
        .fallback(not_found);
    if shows_metrics {
        // Like etcd, accept any method.
        router = router.route("/metrics", any(metrics_page));
    }
    router.with_state(ProbeState {
        instance,
        metrics,
        tenancy,
    })
}

/// Returns `/livez`, `/readyz` and a path below them for each check.
fn checks_router<S: Clone + Send + Sync + 'static>() -> Router<S>
where
    Subject: FromRef<S>,
{
    let mut router = Router::new();
    for (path, checks) in [("/livez", LIVE), ("/readyz", READY)] {
        let run_all = async move |State(subject): State<Subject>, Query(query): Pairs| {
            let is_kept = |check: &Check| !has_pair(&query, "exclude", check.name());
            let kept = Vec::from_iter(checks.iter().copied().filter(is_kept));
            report(&subject, &kept, &query).await
        };
        router = router.route(path, only_get(get(run_all)));
        for &check in checks {
            // As in etcd, `exclude` has no effect here.
            let run_one = async move |State(subject): State<Subject>, Query(query): Pairs| {
                report(&subject, &[check], &query).await
            };
            router = router.route(&format!("{path}/{}", check.name()), only_get(get(run_one)));
        }
    }
    router
}

fn has_pair(query: &[(String, String)], name: &str, value: &str) -> bool {
    query.iter().any(|(key, text)| key == name && text == value)
}

async fn metrics_page(State(state): State<ProbeState>) -> Response {
    let tenants = match &state.tenancy {
        Some(tenancy) => tenancy.open_instances().await,
        None => Vec::new(),
    };
    let page = state.metrics.page(&state.instance, tenants).await;
    ([(header::CONTENT_TYPE, CONTENT_TYPE)], page).into_response()
}

pub(super) fn only_get<S: Clone + Send + Sync + 'static>(
    route: MethodRouter<S>,
) -> MethodRouter<S> {
    // Without an explicit HEAD handler, axum would route HEAD to the GET handler.
    route.head(method_not_allowed).fallback(method_not_allowed)
}

async fn method_not_allowed() -> Response {
    let allow = [(header::ALLOW, Method::GET.as_str())];
    let body = text(StatusCode::METHOD_NOT_ALLOWED, "Method Not Allowed\n");
    (allow, body).into_response()
}

/// Converts an error to a plain HTTP response.
pub(super) fn refusal(error: Error) -> Response {
    let status = StatusCode::from_u16(error.http_status());
    let status = status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    text(status, format!("{}\n", Status::from(error).message()))
}

/// Serves the parts of etcd's `/debug/vars` that are not specific to Go.
async fn variables(State(probe): State<ProbeState>) -> Response {
    let instance = &probe.instance;
    let leadership = *instance.leadership().borrow();
    let progress = instance.progress();
    let member_id = instance.member_id();
    let (state, leader) = if leadership.leads() {
        ("StateLeader", member_id)
    } else {
        ("StateFollower", leadership.leader.unwrap_or(0))
    };

    let body = serde_json::json!({
        "file_descriptor_limit": descriptors_max(),
        "raft.status": {
            "id": format!("{member_id:x}"),
            "term": leadership.term,
            "commit": progress.committed,
            "lead": format!("{leader:x}"),
            "raftState": state,
            "applied": progress.applied,
        },
    });
    let json = "application/json; charset=utf-8";
    ([(header::CONTENT_TYPE, json)], body.to_string()).into_response()
}

async fn version_body(version: EtcdVersion, instance: Instance) -> Response {
    let cluster = version.cluster_during(&instance.downgrade_or_default().await);

    // Some clients of older releases fail on a field that they do not know.
    let storage = if version.reports_storage() {
        format!(r#","storage":"{cluster}""#)
    } else {
        String::new()
    };

    let body = format!(r#"{{"etcdserver":"{version}","etcdcluster":"{cluster}"{storage}}}"#);
    ([(header::CONTENT_TYPE, "application/json")], body).into_response()
}

async fn health(State(state): State<ProbeState>, Query(query): Pairs) -> Response {
    let outcome = healthy(&Subject::from_ref(&state), &query).await;
    match outcome {
        Ok(()) => state.metrics.healthy.add(1),
        Err(_) => state.metrics.unhealthy.add(1),
    }
    health_response(outcome)
}

fn health_response(outcome: Result<(), String>) -> Response {
    match outcome {
        Ok(()) => ([TEXT], health_body(true, "")).into_response(),
        Err(reason) => {
            tracing::warn!(reason, "/health is false");
            unhealthy(&reason)
        }
    }
}

/// Returns the response of `/health` on a server that is not usable.
pub(super) fn unhealthy(reason: &str) -> Response {
    let body = health_body(false, reason) + "\n";
    text(StatusCode::SERVICE_UNAVAILABLE, body)
}

fn health_body(health: bool, reason: &str) -> String {
    serde_json::json!({ "health": health.to_string(), "reason": reason }).to_string()
}

/// Checks whether this server is usable, and returns the reason if it is not.
async fn healthy(subject: &Subject, query: &[(String, String)]) -> Result<(), String> {
    let failed = |error: Error| format!("RANGE ERROR:{error}");
    for alarm in subject.alarms().await.map_err(failed)? {
        if !has_pair(query, "exclude", alarm.as_str_name()) {
            return Err(format!("ALARM {}", alarm.as_str_name()));
        }
    }

    let is_serializable = has_pair(query, "serializable", "true");
    // Liveness probes ask for a serializable read, and a restart would not repair the data.
    let ignores_corruption = is_serializable || has_pair(query, "exclude", "CORRUPT");
    if let Some(corruption) = subject.corruption()
        && !ignores_corruption
    {
        return Err(corruption);
    }

    // Without a leader, the read would only fail after its timeout.
    if !is_serializable && subject.lacks_leader() {
        return Err("RAFT NO LEADER".to_owned());
    }

    let consistency = if is_serializable {
        Consistency::Serializable
    } else {
        Consistency::Linearizable
    };
    match subject.read(consistency).await {
        Err(Error::NoLeader) => Err("RAFT NO LEADER".to_owned()),
        outcome => outcome.map_err(failed),
    }
}

/// The server that is probed.
#[derive(Clone)]
enum Subject {
    Serving(Instance),
    Starting(Starting),
}

impl FromRef<ProbeState> for Subject {
    fn from_ref(state: &ProbeState) -> Self {
        Self::Serving(state.instance.clone())
    }
}

impl Subject {
    /// Returns the description of a corrupt file that the server has found.
    fn corruption(&self) -> Option<String> {
        match self {
            Self::Serving(instance) => instance.store().corruption(),
            Self::Starting(starting) => starting.member.as_ref()?.store.corruption(),
        }
    }

    /// Returns whether the server is a Raft member that knows no leader.
    fn lacks_leader(&self) -> bool {
        match self {
            Self::Serving(instance) => {
                instance.store().member().is_some() && !instance.leadership().borrow().is_known()
            }
            Self::Starting(starting) => starting.member.is_some() && !starting.has_leader(),
        }
    }

    /// Gives a read up after the request timeout, because a read from a member's disk has no timeout
    /// of its own.
    async fn within_timeout<T>(&self, read: impl Future<Output = Result<T>>) -> Result<T> {
        let limit = match self {
            Self::Serving(instance) if instance.store().member().is_none() => return read.await,
            Self::Serving(instance) => instance.options().request_timeout,
            Self::Starting(_) => timers::request_timeout_min(),
        };
        timeout(limit, read).await.unwrap_or(Err(Error::Timeout))
    }

    /// Returns the raised alarms. A full store or source counts as the alarm NOSPACE.
    async fn alarms(&self) -> Result<Vec<AlarmType>> {
        let raised = match self {
            // The read would wait and then fail, so the last known state has to do.
            Self::Serving(instance) if instance.store().is_out_of_reach() => {
                let state = instance.state();
                let mut alarms = Vec::from_iter(state.no_space.then_some(AlarmType::Nospace));
                alarms.extend(state.corrupt.then_some(AlarmType::Corrupt));
                return Ok(alarms);
            }
            Self::Serving(instance) => self.within_timeout(instance.raised()).await?,
            Self::Starting(starting) => match &starting.member {
                // A corrupt store may be unreadable. A failed read would fail the liveness probe,
                // and restart the member during its repair, so such a store is not read.
                Some(member) if member.store.corruption().is_none() => {
                    let alarms = stored_alarms(&member.store, &member.instance_name);
                    self.within_timeout(alarms).await?
                }
                _ => Vec::new(),
            },
        };

        let is_full = matches!(self, Self::Serving(instance) if instance.store().is_full() || instance.is_source_full());
        let alarms = raised.iter().map(|member| member.alarm());
        Ok(alarms
            .chain(is_full.then_some(AlarmType::Nospace))
            .collect())
    }

    /// Reads one key, which need not exist. Liveness asks for a serializable read, and a failure
    /// gets the server restarted. Only readiness and `/health` ask for a linearizable one.
    async fn read(&self, consistency: Consistency) -> Result<()> {
        let serializable = consistency == Consistency::Serializable;
        let request = RangeRequest {
            key: Bytes::from_static(b"health"),
            keys_only: true,
            limit: 1,
            serializable,
            ..RangeRequest::default()
        };

        let is_hung = |instance: &Instance| {
            instance
                .store()
                .member()
                .is_some_and(|raft| raft.is_disk_hung())
        };
        match self {
            // The read could succeed without the disk. But a ready member signals that another one
            // may be stopped, which is not safe while this one's disk hangs.
            Self::Serving(instance) if !serializable && is_hung(instance) => Err(
                StoreError::Unavailable("the disk does not complete a read or a write".into())
                    .into(),
            ),
            Self::Serving(instance) if !serializable && instance.is_cut_off() => {
                Err(Error::NoLeader)
            }
            // A restart would not bring the store back, and would lose the cache and the watchers.
            Self::Serving(instance) if instance.store().is_out_of_reach() => Ok(()),
            // This member's copy lags, so the read could fail. The liveness probe reads only the
            // alarms, because a restart would not help, and would keep the operator from that copy.
            Self::Serving(instance) if serializable && instance.store().is_own_copy_behind() => {
                self.alarms().await.map(drop)
            }
            Self::Serving(instance) => self.within_timeout(instance.range(request)).await.map(drop),
            Self::Starting(_) if serializable => self.alarms().await.map(drop),
            Self::Starting(_) if self.lacks_leader() => Err(Error::NoLeader),
            Self::Starting(_) => {
                Err(StoreError::Unavailable("the keyspace is not open yet".into()).into())
            }
        }
    }

    fn is_learner(&self) -> bool {
        match self {
            Self::Serving(instance) => instance.is_learner(),
            Self::Starting(starting) => starting.raft().is_some_and(|raft| {
                let members = raft.members();
                let member = members.borrow().members.get(&raft.id()).cloned();
                member.is_some_and(|member| member.is_learner)
            }),
        }
    }
}

/// One line of `/livez` or `/readyz`.
#[derive(Debug, Clone, Copy)]
enum Check {
    DataCorruption,
    SerializableRead,
    LinearizableRead,
    NonLearner,
}

/// The liveness checks.
const LIVE: &[Check] = &[Check::SerializableRead];
/// The readiness checks.
const READY: &[Check] = &[
    Check::DataCorruption,
    Check::SerializableRead,
    Check::LinearizableRead,
    Check::NonLearner,
];

impl Check {
    fn name(self) -> &'static str {
        match self {
            Self::DataCorruption => "data_corruption",
            Self::SerializableRead => "serializable_read",
            Self::LinearizableRead => "linearizable_read",
            Self::NonLearner => "non_learner",
        }
    }

    async fn run(self, subject: &Subject) -> Result<(), String> {
        let failed = |error: Error| format!("range error: {error}");
        if let (Self::DataCorruption, Some(corruption)) = (self, subject.corruption()) {
            return Err(corruption);
        }

        match self {
            Self::DataCorruption => match subject.alarms().await {
                Ok(raised) if raised.contains(&AlarmType::Corrupt) => {
                    Err("alarm activated: CORRUPT".to_owned())
                }
                outcome => outcome.map(drop).map_err(|error| error.to_string()),
            },
            Self::SerializableRead => subject
                .read(Consistency::Serializable)
                .await
                .map_err(failed),
            Self::LinearizableRead => subject
                .read(Consistency::Linearizable)
                .await
                .map_err(failed),
            Self::NonLearner if subject.is_learner() => Err("not supported for learner".to_owned()),
            Self::NonLearner => Ok(()),
        }
    }
}

/// Runs checks. Individual results are listed on failure or with `verbose`.
async fn report(subject: &Subject, checks: &[Check], query: &[(String, String)]) -> Response {
    let mut lines = String::new();
    let mut status = StatusCode::OK;
    for check in checks {
        let name = check.name();
        lines += &match check.run(subject).await {
            Ok(()) => format!("[+]{name} ok\n"),
            Err(reason) => {
                tracing::warn!(check = name, reason, "health check failed");
                status = StatusCode::SERVICE_UNAVAILABLE;
                format!("[-]{name} failed: {reason}\n")
            }
        };
    }

    let verbose = query.iter().any(|(name, _)| name == "verbose");
    let body = match status {
        StatusCode::OK if verbose => lines + "ok\n",
        StatusCode::OK => "ok\n".to_owned(),
        _ => lines + "\n",
    };
    text(status, body)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::api::grpc::outage::{self, CallFacts};
    use crate::mvcc::{Options, TenantLimits};
    use crate::store::{Store, memory::Memory};
    use axum::body::Body;
    use std::time::Duration;
    use tokio::time::sleep;
    use tonic::codegen::Service;

    /// More requests than the rate limit admits during the test.
    const PAGES: usize = 10;

    #[tokio::test(start_paused = true)]
    async fn server_that_is_cut_off_from_its_store_is_alive_but_refuses_clients() {
        use crate::api::grpc::conventions::CLIENT_API_VERSION;
        use crate::mvcc::tests::servers::{FOLLOWS, FOREVER, LEADS, Server};

        let memory = Memory::shared();
        let mut servers = Vec::new();
        for (name, leadership) in [("a", LEADS), ("b", FOLLOWS), ("c", FOLLOWS)] {
            let server = Server::open(&memory, name, leadership).await;
            server.store.follow_contact();
            servers.push(server);
        }
        let mut go_client = header::HeaderMap::new();
        go_client.insert(&CLIENT_API_VERSION, "3.7".parse().unwrap());
        let put = CallFacts::of("/etcdserverpb.KV/Put", &go_client);

        // The last round cuts off no server.
        for victim in 0..=servers.len() {
            for (number, server) in servers.iter().enumerate() {
                server.store.set_disconnected(number == victim);
            }
            sleep(FOREVER).await;

            for (number, server) in servers.iter().enumerate() {
                let serves = number != victim;
                let subject = Subject::Serving(server.instance.clone());
                assert_eq!(report(&subject, LIVE, &[]).await.status(), StatusCode::OK);
                let readiness = report(&subject, READY, &[]).await.status();
                assert_eq!(readiness == StatusCode::OK, serves);
                assert_eq!(outage::check(&server.instance, || put).is_ok(), serves);

                let end_of_watches = server.instance.cut_off(Duration::ZERO);
                assert_eq!(timeout(FOREVER, end_of_watches).await.is_err(), serves);
                if serves {
                    server.put("key", "value", 0).await;
                }
            }
        }
    }

    #[tokio::test]
    async fn tenant_http_requests_are_rate_limited() {
        let options = Options {
            allowance: TenantLimits {
                requests_per_second: Some(1),
                ..TenantLimits::default()
            },
            ..Options::default()
        };
        let opened = Instance::open(Store::Memory(Memory::new()), "test", options).await;
        let instance = opened.unwrap();
        let version = "3.7.1".parse().unwrap();
        let metrics = Arc::new(Metrics::new(version, Duration::MAX, Arc::default()));
        for is_tenant in [true, false] {
            let mut pages = router(instance.clone(), version, metrics.clone(), is_tenant);
            let mut statuses = Vec::new();
            for _ in 0..PAGES {
                let request = Request::get("/health").body(Body::empty()).unwrap();
                statuses.push(pages.call(request).await.unwrap().status());
            }
            let refused = statuses.contains(&StatusCode::TOO_MANY_REQUESTS);
            assert_eq!(refused, is_tenant, "{statuses:?}");
        }
        instance.close().await;
    }
}
