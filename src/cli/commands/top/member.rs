//! Polls the status and metrics of one endpoint.
//!
//! Servers report totals since their start, and `kvtool top` shows rates. So a `Poller` keeps the
//! totals of its previous poll, and the first poll has no rates. A step that fails does not fail
//! the poll: it leaves its fields empty, and may add a line to the problems.

use super::TenantRow;
use super::clients::Totals;
use crate::cli::commands::tenant_load::{Load, alarm_texts};
use crate::client::endpoint::Endpoint;
use crate::client::errors::error_message;
use crate::client::foundationdb::State;
use crate::client::metrics::Metrics;
use crate::client::survey::{self, Identity, Problem, Reached, Survey, Target};
use crate::client::{Client, Dialer, ServerKind, header};
use crate::output::round;
use crate::pb::kvtool::admin::v1::{ListClientsRequest, Tenant};
use anyhow::Result;
use serde::Serialize;
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tonic::Code;

/// How long each step of a poll may take. An endpoint that hangs delays the whole view.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(2);

/// The state of one endpoint. The command's help describes the fields.
#[derive(Debug, Default, Serialize)]
pub struct Member {
    pub endpoint: String,
    pub role: &'static str,
    pub version: Option<String>,
    pub revision: Option<i64>,
    pub lag: Option<i64>,
    pub db_size_bytes: Option<u64>,
    pub db_size_in_use_bytes: Option<u64>,
    pub quota_bytes: Option<u64>,
    pub read_ms: Option<f64>,
    pub fsync_p99_ms: Option<f64>,
    pub watchers: Option<u64>,
    pub slow_watchers: Option<u64>,
    pub resident_bytes: Option<u64>,
    pub cpu_percent: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standby_lag_revisions: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standby_lag_seconds: Option<f64>,
    #[serde(skip)]
    cluster: u64,
    /// The size that counts against the quota. kvtool does not count free space.
    #[serde(skip)]
    pub counted_bytes: Option<u64>,
}

/// The result of one poll.
#[derive(Default)]
pub struct Poll {
    pub member: Member,
    /// The growth of the metrics since the previous poll, if both have fetched them.
    pub growth: Option<Metrics>,
    /// Whether the poll's own read has completed, and so is part of the metrics.
    pub has_read: bool,
    /// What the clients have asked for since the previous poll.
    pub clients: Totals,
    pub(super) tenants: Vec<TenantRow>,
    pub problems: Vec<String>,
}

impl Poll {
    /// Measures how long one linearizable read takes.
    async fn time_read(&mut self, client: &mut Client, url: &str) {
        let started = Instant::now();
        let read = timeout(STEP_TIMEOUT, header(client, "/".into())).await;
        self.has_read = read.is_ok();
        match read {
            Ok(Ok(_)) => self.member.read_ms = Some(milliseconds(started.elapsed().as_secs_f64())),
            // The user need not be allowed to read that key.
            Ok(Err(_)) => {}
            Err(_timed_out) => self.problems.push(format!("{url}: a read timed out")),
        }
    }
}

/// Polls one endpoint, reconnecting after a failure.
pub struct Poller<'a> {
    dialer: &'a Dialer,
    target: Target,
    /// The metrics of the previous poll, and when they were fetched.
    previous_metrics: Option<(Metrics, Instant)>,
    previous_clients: Option<Totals>,
    previous_tenants: Option<(Vec<Tenant>, Instant)>,
    /// Whether the server has said that it does not list tenants for this client.
    lacks_tenants: bool,
    /// Whether the server has not reported on FoundationDB when it was asked during this outage.
    lacks_foundationdb: bool,
    /// The server that has responded last.
    last: Option<Identity>,
}

/// Surveys the cluster of `client`. A server that cannot list its members has none.
pub async fn discover(dialer: &Dialer, client: &Client) -> Survey {
    let list = in_time(survey::list(client)).await.unwrap_or_default();
    Survey::take(dialer, list, STEP_TIMEOUT).await
}

impl<'a> Poller<'a> {
    /// Returns pollers for the given endpoints, and then for the other members in `survey`.
    pub fn all(dialer: &'a Dialer, survey: &Survey, metrics_urls: Vec<Endpoint>) -> Vec<Self> {
        let new = |target| Self {
            dialer,
            target,
            previous_metrics: None,
            previous_clients: None,
            previous_tenants: None,
            lacks_tenants: false,
            lacks_foundationdb: false,
            last: None,
        };
        survey
            .targets(dialer, metrics_urls)
            .into_iter()
            .map(new)
            .collect()
    }

    /// Polls the server, and FoundationDB too if that may explain a problem.
    pub async fn poll(&mut self) -> Poll {
        let mut poll = self.poll_server().await;

        let page = self.previous_metrics.as_ref().map(|(page, _)| page);
        let measured = page.and_then(State::from_metrics);
        let has_store_problem = measured.is_some_and(|state| state != State::Healthy);
        // FoundationDB may also be the reason for a failed read. A server that has no report on it,
        // such as etcd, is asked only once until it is healthy again.
        if poll.member.read_ms.is_some() && !has_store_problem {
            self.lacks_foundationdb = false;
        } else if !self.lacks_foundationdb
            && let Some(client) = &self.target.client
        {
            let state = State::ask(client.transport.clone()).await;
            let state = state.map(|state| state.or_from_metrics(page));
            self.lacks_foundationdb = state.is_none();
            if let Some(problem) = state.and_then(|state| state.problem(false)) {
                poll.problems
                    .insert(0, format!("{}: {problem}", client.url()));
            }
        }

        // A connection on which a request hangs may be dead, so the next poll reconnects if this
        // one got no status.
        if poll.member.revision.is_none() {
            self.target.client = None;
        }
        poll
    }

    /// Requests the status, times a read and fetches the metrics.
    async fn poll_server(&mut self) -> Poll {
        let url = &self.target.endpoint.url().to_owned();
        let mut poll = Poll::default();
        poll.member.endpoint = url.to_owned();
        poll.member.role = "unreachable";

        // The totals are taken out, so that a step that fails leaves none for the next poll, whose
        // growth would otherwise span two intervals.
        let mut previous_metrics = self.previous_metrics.take();
        let mut previous_clients = self.previous_clients.take();
        let server = match in_time(self.target.reach(self.dialer)).await {
            Ok(server) => server,
            Err(error) => {
                let message = error_message(&error);
                if message.contains(url) {
                    poll.problems.push(message);
                } else {
                    poll.problems.push(format!("{url}: {message}"));
                }
                return poll;
            }
        };
        poll.member.set_status(&server);
        let Reached { id, status, .. } = server;
        let mut client = server.client;

        // If another server has responded, its totals cannot be compared with the earlier ones.
        let is_other_server = self.last.is_some_and(|last| last != id);
        self.last = Some(id);
        if is_other_server {
            previous_metrics = None;
            previous_clients = None;
            self.previous_tenants = None;
            poll.problems
                .push(Problem::Balanced(url.clone()).to_string());
        }
        let errors = status.errors.iter();
        poll.problems
            .extend(errors.map(|error| format!("{url}: {error}")));

        // A learner rejects the read, and without a leader it would only time out.
        if status.leader != 0 && !status.is_learner {
            poll.time_read(&mut client, url).await;
        }

        poll.tenants = self.poll_tenants(&client).await;
        // `poll_tenants` has just stored this poll's list in `previous_tenants`.
        let listed = self
            .previous_tenants
            .iter()
            .flat_map(|(tenants, _)| tenants);
        poll.problems.extend(
            listed
                .flat_map(alarm_texts)
                .map(|alarm| format!("{url}: {alarm}")),
        );

        let mut server_kind = None;
        let mut metrics_problem = None;
        match in_time(Metrics::of_member(&self.target.metrics_url, id.member)).await {
            Ok(metrics) => {
                poll.member.set_gauges(&metrics);
                server_kind = ServerKind::from_metrics(&metrics);
                if let Some((before, at)) = previous_metrics {
                    let growth = metrics.since(&before);
                    poll.member.set_rates(&growth, at.elapsed());
                    poll.growth = Some(growth);
                }
                self.previous_metrics = Some((metrics, Instant::now()));
            }
            Err(error) => {
                let url = self.target.metrics_url.url();
                let problem = format!("cannot fetch {url}/metrics ({error}): see --metrics-urls");
                metrics_problem = Some(problem);
            }
        }

        // Only kvtool lists its clients, and other servers would count the request as an error. The
        // metrics show the kind of server. If they could not be fetched, the request is just tried.
        let has_metrics = self.previous_metrics.is_some();
        if server_kind == Some(ServerKind::Kvtool) || !has_metrics {
            let is_denied = self
                .poll_clients(&mut client, previous_clients, &mut poll)
                .await;
            if is_denied {
                let reason = if is_tenant(&client).await {
                    // This reason also explains why there are no metrics on the same port.
                    if self.target.metrics_url.url() == url {
                        metrics_problem = None;
                    }
                    "a tenant cannot see the server's clients, nor its metrics on this port"
                } else {
                    "only a user with the root role sees the clients"
                };
                poll.problems.push(format!("{url}: {reason}"));
            }
        }
        poll.problems.extend(metrics_problem);
        poll
    }

    /// Sets what the clients have asked for since `previous`. Returns whether the server has denied
    /// the permission to list them.
    async fn poll_clients(
        &mut self,
        client: &mut Client,
        previous: Option<Totals>,
        poll: &mut Poll,
    ) -> bool {
        let request = client.clients.list_clients(ListClientsRequest {});
        match timeout(STEP_TIMEOUT, request).await {
            Ok(Ok(response)) => {
                let totals = Totals::of(response.into_inner().clients);
                poll.clients = previous
                    .map(|before| totals.since(&before))
                    .unwrap_or_default();
                self.previous_clients = Some(totals);
                false
            }
            // Other errors are ignored, because an older kvtool has no such table.
            Ok(Err(status)) => status.code() == Code::PermissionDenied,
            Err(_timed_out) => false,
        }
    }

    /// Returns the load of the open instances since the previous poll.
    async fn poll_tenants(&mut self, client: &Client) -> Vec<TenantRow> {
        let previous = self.previous_tenants.take();
        if self.lacks_tenants || !client.may_have_tenants() {
            return Vec::new();
        }

        let listed = timeout(STEP_TIMEOUT, client.tenants(true)).await;
        self.lacks_tenants =
            matches!(&listed, Ok(Err(status)) if status.code() == Code::Unimplemented);
        let Ok(Ok(listed)) = listed else {
            return Vec::new();
        };

        let (now, _) = self
            .previous_tenants
            .insert((listed.tenants, Instant::now()));
        let loads =
            previous.map(|(before, at)| Load::between(&before, now, at.elapsed().as_secs_f64()));
        let loads = loads.unwrap_or_default();
        let row = |tenant: &Tenant| TenantRow {
            name: tenant.name().to_owned(),
            size_bytes: tenant
                .instance
                .as_ref()
                .and_then(|instance| instance.size_bytes),
            load: loads.get(tenant.name()).copied().unwrap_or_default(),
        };
        now.iter()
            .filter(|tenant| !tenant.is_own)
            .map(row)
            .collect()
    }
}

/// Returns whether the server has tenants, and the client is not one of its operators.
async fn is_tenant(client: &Client) -> bool {
    let selection = timeout(STEP_TIMEOUT, client.selection()).await;
    matches!(selection, Ok(Ok(Some(selection))) if !selection.is_operator)
}

#[derive(Debug, thiserror::Error)]
#[error("no response within {} s", STEP_TIMEOUT.as_secs())]
pub struct Late;

/// Waits for one step of a poll.
pub async fn in_time<T>(step: impl Future<Output = Result<T>>) -> Result<T> {
    timeout(STEP_TIMEOUT, step).await.map_err(|_| Late)?
}

/// Converts seconds to milliseconds.
pub fn milliseconds(seconds: f64) -> f64 {
    round(seconds * 1e3, 3)
}

impl Member {
    fn set_status(&mut self, server: &Reached) {
        let status = &server.status;
        let header = status.header.unwrap_or_default();
        self.role = server.role().name();
        self.cluster = header.cluster_id;
        self.version = Some(status.version.clone());
        self.revision = Some(header.revision);
        self.db_size_bytes = u64::try_from(status.db_size).ok();
        self.db_size_in_use_bytes = u64::try_from(status.db_size_in_use).ok();
        self.counted_bytes = match server.details.release {
            Some(_) => self.db_size_in_use_bytes,
            None => self.db_size_bytes,
        };
        self.quota_bytes = u64::try_from(status.db_size_quota)
            .ok()
            .filter(|quota| *quota > 0);
    }

    fn set_gauges(&mut self, metrics: &Metrics) {
        let gauge = |name| metrics.sum(name).map(|value| value as u64);
        self.quota_bytes = self.quota_bytes.or(metrics.quota_bytes());
        self.watchers = gauge("etcd_debugging_mvcc_watcher_total");
        self.slow_watchers = gauge("etcd_debugging_mvcc_slow_watcher_total");
        self.resident_bytes = gauge("process_resident_memory_bytes");
        if gauge("kvtool_standby") == Some(1) {
            self.standby_lag_revisions = gauge("kvtool_standby_lag_revisions");
            self.standby_lag_seconds = metrics.sum("kvtool_standby_lag_seconds");
        }
    }

    fn set_rates(&mut self, growth: &Metrics, elapsed: Duration) {
        let fsync = growth.quantile("etcd_disk_wal_fsync_duration_seconds", 0.99, |_| true);
        self.fsync_p99_ms = fsync.map(milliseconds);
        let cpu = growth.sum("process_cpu_seconds_total");
        self.cpu_percent = cpu.map(|seconds| round(100.0 * seconds / elapsed.as_secs_f64(), 1));
    }
}

/// Sets each member's distance from the highest revision in its cluster.
pub fn set_lag(members: &mut [Member]) {
    let revisions: Vec<_> = members
        .iter()
        .map(|member| (member.cluster, member.revision))
        .collect();
    for member in members {
        let peers = revisions
            .iter()
            .filter(|(cluster, _)| *cluster == member.cluster);
        let highest = peers.filter_map(|(_, revision)| *revision).max();
        member.lag = highest
            .zip(member.revision)
            .map(|(highest, revision)| highest - revision);
    }
}
