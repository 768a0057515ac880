//! Observes the members of a running cluster with the pollers of `top`.

use super::{Database, DoctorArgs, Report};
use crate::api::tls;
use crate::cli::commands::top::member::{self, Poll, Poller, STEP_TIMEOUT, in_time, milliseconds};
use crate::cli::commands::top::metrics_endpoints;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::kine::HEALTH_KEY;
use crate::client::metrics::Metrics;
use crate::client::{Client, ConnectError, header};
use crate::error::UsageError;
use crate::output::progress;
use crate::pb::etcdserverpb::{AlarmRequest, StatusResponse};
use crate::pem;
use crate::source::server::Server;
use anyhow::{Result, ensure};
use futures_util::future::join_all;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, Instant, UNIX_EPOCH};
use tokio::time::{sleep, timeout};

/// The number of probes of each member during the interval.
const PROBES: u32 = 5;
/// The fewest observations from which a median and a 99th percentile are taken.
const MEDIAN_COUNT_MIN: f64 = 3.0;
const P99_COUNT_MIN: f64 = 500.0;
/// One observation above this is enough, because an interval has time for only a few.
const STALL_MS: f64 = 256.0;
/// The roles that `top` gives to a member that does not respond, and to one without a leader.
pub const DOWN: &str = "unreachable";
pub const LEADERLESS: &str = "no leader";

#[derive(Default, Serialize)]
pub struct Member {
    #[serde(skip)]
    pub id: Option<u64>,
    pub name: String,
    pub endpoint: String,
    pub role: &'static str,
    pub errors: Vec<String>,
    /// How much it lacks at the end of the interval of what another member had at the start.
    pub lag_revisions: Option<i64>,
    /// The fastest linearizable read, without the round trip from this command, or the timeout if
    /// the last read did not end.
    pub read_ms: Option<f64>,
    pub sync: Option<Latency>,
    /// Whether a member of kvtool finds its own disk slow. A stalled disk has no syncs to judge.
    #[serde(skip)]
    pub reports_slow_disk: bool,
    /// The round trip to its nearest peer, so that one distant member does not implicate the others.
    pub round_trip: Option<Latency>,
    pub leader_changes: Option<u64>,
    pub uptime_seconds: Option<u64>,
    /// The number of leader changes during the interval.
    #[serde(skip)]
    pub new_leaders: u64,
}

#[derive(Clone, Copy, Default, Serialize)]
pub struct Latency {
    /// The period of the median. The 99th percentile is always that since the start.
    pub period: &'static str,
    pub p50_ms: f64,
    pub p99_ms: Option<f64>,
}

#[derive(Serialize)]
pub struct Certificate {
    pub name: String,
    pub expires_in_seconds: i64,
}

/// Adds the members, alarms, certificates and size to a report, and returns a connection to the
/// first member that responds. Fails if none does.
pub async fn observe(server: &Server, args: &DoctorArgs, report: &mut Report) -> Result<Client> {
    let _spinner = progress::status().with_message("observing the members");
    let urls = metrics_endpoints(&server.args, &args.metrics_urls)?;
    let survey = member::discover(&server.dialer, &server.dialer.connect().await?).await;
    let mut pollers = Poller::all(&server.dialer, &survey, urls);
    let mut listed = Vec::from_iter(survey.members.into_iter().map(|member| member.listed));

    let first = join_all(pollers.iter_mut().map(Poller::poll)).await;
    let headers = || first.iter().filter_map(|it| it.status.as_ref()?.header);
    ensure!(
        BTreeSet::from_iter(headers().map(|it| it.cluster_id)).len() < 2,
        UsageError::new("--endpoints has members of separate clusters: give those of one")
    );
    let revision = headers().map(|it| it.revision).max().unwrap_or_default();
    let reads = join_all(pollers.iter().map(|it| probe(it.client(), args.interval))).await;
    let polls = join_all(pollers.iter_mut().map(Poller::poll)).await;
    let clients = Vec::from_iter(pollers.iter().filter_map(Poller::client));
    let problems = Vec::from_iter(polls.iter().flat_map(|it| it.problems.clone()));
    let client = clients
        .first()
        .ok_or(ConnectError::new(problems.join("; ")))?;
    let metrics = Vec::from_iter(pollers.into_iter().map(Poller::into_metrics));
    let peers = || {
        metrics
            .iter()
            .flatten()
            .flat_map(|it| it.series("etcd_network_active_peers"))
    };
    let is_active =
        |id: u64| peers().any(|(it, up)| up > 0.0 && it.get("Remote") == Some(&format!("{id:x}")));

    for ((poll, metrics), read_ms) in polls.iter().zip(&metrics).zip(reads) {
        let url = &poll.member.endpoint;
        let id = poll.id;
        let has_responded = |other: &Poll| other.id == id && other.status.is_some();
        if poll.status.is_none() && (id.is_some_and(is_active) || polls.iter().any(has_responded)) {
            continue;
        }
        let place = listed
            .iter()
            .position(|it| id.map_or(it.client_ur_ls.contains(url), |id| id == it.id));
        let mut member = Member {
            id,
            name: place.map_or(url.clone(), |it| listed.remove(it).name),
            endpoint: url.clone(),
            role: poll.member.role,
            lag_revisions: poll.member.revision.map(|it| (revision - it).max(0)),
            read_ms,
            ..Member::default()
        };
        match &poll.status {
            Some(status) => member.fill(poll, status, metrics.as_ref(), report),
            None => member.errors.clone_from(&poll.problems),
        }
        report.members.push(member);
    }
    for member in listed {
        let (name, endpoint) = (format!("{:x}", member.id), member.client_ur_ls.join(","));
        if endpoint.is_empty() {
            let errors = vec!["it was added, but has never started".to_owned()];
            report.members.push(Member {
                name,
                role: DOWN,
                errors,
                ..Member::default()
            });
        } else {
            let text = format!(
                "member {name}, which was not reached at {endpoint}: add it to --endpoints"
            );
            report.not_checked.push(text);
        }
    }
    report.members.sort_by(|a, b| a.name.cmp(&b.name));
    add_certificates(&server.args, clients.iter().map(Client::endpoint), report).await;
    Ok(client.clone())
}

/// Probes a member for `interval`, and returns its [`Member::read_ms`].
async fn probe(client: Option<Client>, interval: Duration) -> Option<f64> {
    let (mut client, mut fastest) = (client?, None::<f64>);
    let probes = async {
        loop {
            let started = Instant::now();
            let (status, sent) = (client.status().await, Instant::now());
            if status.is_ok() && header(&mut client, HEALTH_KEY).await.is_ok() {
                let ms = milliseconds(sent.elapsed().saturating_sub(sent - started).as_secs_f64());
                fastest = Some(fastest.map_or(ms, |it| it.min(ms)));
            }
            // etcd lists its alarms through its log, so that even an idle cluster has syncs to judge.
            let _ = client.maintenance.alarm(AlarmRequest::default()).await;
            sleep(interval / PROBES).await;
        }
    };
    let _: Result<(), _> = timeout(interval, probes).await;
    fastest
}

impl Member {
    fn fill(
        &mut self,
        poll: &Poll,
        status: &StatusResponse,
        metrics: Option<&Metrics>,
        report: &mut Report,
    ) {
        // Without a quorum, only this list has the alarms, as `memberID:1 alarm:NOSPACE`.
        for error in &status.errors {
            match error.rsplit_once("alarm:").map(|(_, alarm)| alarm.trim()) {
                Some(alarm @ ("NOSPACE" | "CORRUPT")) => report.alarms.extend([alarm.to_owned()]),
                _ => self.errors.push(error.clone()),
            }
        }
        if !poll.has_read && status.leader != 0 && !status.is_learner {
            self.read_ms = Some(milliseconds(STEP_TIMEOUT.as_secs_f64()));
        }
        let used = status.db_size_in_use.max(0) as u64;
        // kvtool returns free space by itself, and does not count it against its quota.
        let is_kvtool = metrics.is_some_and(|it| it.sum("kvtool_build_info").is_some());
        let size_bytes = if is_kvtool {
            used
        } else {
            status.db_size.max(0) as u64
        };
        let database = Database {
            size_bytes,
            free_bytes: if used == 0 {
                0
            } else {
                size_bytes.saturating_sub(used)
            },
            quota_bytes: metrics.map_or(poll.member.quota_bytes, Metrics::quota_bytes),
        };
        let known = report.database.into_iter().chain([database]);
        report.database = known.max_by_key(|it| (it.quota_percent(), it.size_bytes));

        let Some((all, recent)) = metrics.zip(poll.growth.as_ref()) else {
            let text = format!(
                "the syncs, round trips and elections of {}: see --metrics-urls",
                self.name
            );
            return report.not_checked.push(text);
        };
        self.reports_slow_disk = all.sum("kvtool_disk_slow") == Some(1.0);
        self.sync = latency("etcd_disk_wal_fsync_duration_seconds", None, all, recent);
        let peers = all
            .series("etcd_network_active_peers")
            .filter(|it| it.1 > 0.0);
        let trip = |to| latency("etcd_network_peer_round_trip_time_seconds", to, all, recent);
        let trips = peers.filter_map(|(labels, _)| trip(labels.get("Remote")));
        self.round_trip = trips.min_by(|a, b| a.p50_ms.total_cmp(&b.p50_ms));
        let changes = |it: &Metrics| {
            it.sum("etcd_server_leader_changes_seen_total")
                .map(|it| it as u64)
        };
        // The counter includes the first leader.
        self.leader_changes = changes(all).map(|it| it.saturating_sub(1));
        self.new_leaders = changes(recent).min(self.leader_changes).unwrap_or_default();
        self.uptime_seconds = all
            .sum("process_start_time_seconds")
            .map(|it| (now() as f64 - it) as u64);
        let own = all.series("kvtool_certificate_expiry_timestamp_seconds");
        let own = own.filter(|(labels, _)| labels.get("port").is_some_and(|it| it == "peer"));
        add_certificate(
            format!("the peer port of {}", self.name),
            own.map(|it| it.1 as i64).min(),
            report,
        );
    }
}

/// Summarizes the series of a histogram for the peer `to`, or the one that is for no peer.
fn latency(name: &str, to: Option<&String>, all: &Metrics, recent: &Metrics) -> Option<Latency> {
    let counter = format!("{name}_count");
    let quantile = |metrics: &Metrics, quantile, least| {
        metrics
            .series(&counter)
            .find(|(it, count)| it.get("To") == to && *count >= least)?;
        metrics
            .quantile(name, quantile, |it| it.get("To") == to)
            .map(milliseconds)
    };
    let periods = [("during the interval", recent), ("since its start", all)];
    periods.into_iter().find_map(|(period, metrics)| {
        let stall = quantile(metrics, 0.5, 1.0).filter(|ms| *ms > STALL_MS);
        Some(Latency {
            period,
            p50_ms: quantile(metrics, 0.5, MEDIAN_COUNT_MIN).or(stall)?,
            p99_ms: quantile(all, 0.99, P99_COUNT_MIN),
        })
    })
}

async fn add_certificates(
    args: &ClientArgs,
    endpoints: impl Iterator<Item = &Endpoint>,
    report: &mut Report,
) {
    for endpoint in endpoints {
        let expiry = in_time(async { Ok(endpoint.certificate_expiry().await) }).await;
        add_certificate(endpoint.url().to_owned(), expiry.ok().flatten(), report);
    }
    let expiries = |path: &Option<PathBuf>| {
        // A pipe cannot be read again.
        let file = path
            .as_ref()
            .filter(|it| it.is_file())
            .and_then(|it| std::fs::read(it).ok());
        let all = pem::certificates(&file.unwrap_or_default()).unwrap_or_default();
        all.into_iter().filter_map(|it| tls::expiry(&it))
    };
    add_certificate("--cert".to_owned(), expiries(&args.cert).min(), report);
    // During a rotation, the bundle still has the old CA.
    add_certificate("--cacert".to_owned(), expiries(&args.cacert).max(), report);
}

fn add_certificate(name: String, expiry: Option<i64>, report: &mut Report) {
    let left = expiry.map(|it| it.saturating_sub(now()));
    report
        .certificates
        .extend(left.map(|expires_in_seconds| Certificate {
            name,
            expires_in_seconds,
        }));
}

fn now() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as i64
}
