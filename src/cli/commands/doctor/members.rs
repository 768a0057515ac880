//! Gathers the facts about the members of a running cluster.
//!
//! Each endpoint is sampled for its status and metrics, gets requests for the *interval* of
//! `--interval`, and is sampled again. Together, these make an `Observation`, which becomes a
//! `Member` of the report. This module only records facts. `health` draws the conclusions.

use super::measures::{HEARTBEAT_MS, Measures, active_peers, now};
use super::probe::{Probes, Sample, is_denial, role};
use super::{Database, DoctorArgs, Report, agreement};
use crate::advice::{Details, Explanation};
use crate::cli::commands::top::member::{Late, STEP_TIMEOUT, discover, milliseconds};
use crate::cli::commands::top::metrics_endpoints;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::advice_of;
use crate::client::errors::error_message;
use crate::client::metrics::Metrics;
use crate::client::split::{self, Split};
use crate::client::survey::{Problem, Reached, Role, Survey, Target, alarm_in};
use crate::client::{Client, Dialer, ServerKind};
use crate::error::UsageError;
use crate::error::retry::broken_connection;
use crate::files::pem;
use crate::net::tls;
use crate::output::{progress, round};
use crate::source::server::Server;
use crate::store::DISK_IS_FULL;
use anyhow::{Result, ensure};
use futures_util::future::join_all;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::timeout;

/// etcd's default quota, which the status of kvtool also has if there is no quota.
const DEFAULT_QUOTA_BYTES: u64 = 2 << 30;
pub(crate) const LEADERLESS: State = State::Up(Role::Leaderless);

#[derive(Default, Serialize)]
pub struct Member {
    #[serde(skip)]
    pub id: Option<u64>,
    pub name: String,
    pub endpoint: String,
    #[serde(rename = "role")]
    pub(crate) state: State,
    pub errors: Vec<String>,
    /// What the member has sent beside the texts of `errors`.
    #[serde(skip)]
    pub details: Details,
    /// How far its revision at the end of the interval is behind the highest one at the start.
    pub lag_revisions: Option<i64>,
    /// The fastest linearizable read, or the timeout if none has succeeded.
    pub read_ms: Option<f64>,
    #[serde(flatten)]
    pub measures: Measures,
    #[serde(skip)]
    pub probes: Probes,
    /// Whether it has led at the start and at the end of the interval.
    #[serde(skip)]
    pub kept_leading: bool,
    /// Whether another server responds at the URL that it advertises.
    #[serde(skip)]
    pub is_displaced: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Serialize)]
#[serde(into = "&'static str")]
pub(crate) enum State {
    Up(Role),
    /// It accepts connections, but reports no status.
    Unresponsive,
    /// Clients reject its certificate, which has expired.
    Expired,
    #[default]
    Unreachable,
}

impl From<State> for &'static str {
    fn from(state: State) -> Self {
        match state {
            State::Up(role) => role.name(),
            _ => "unreachable",
        }
    }
}

#[derive(Serialize)]
pub struct Certificate {
    pub name: String,
    pub expires_in_seconds: i64,
}

/// Adds the facts to a report, and returns a connection to the member that can best serve the keys.
pub async fn observe(
    server: &Server,
    args: &DoctorArgs,
    report: &mut Report,
) -> Result<Option<Client>> {
    let _spinner = progress::status().with_message("observing the members");
    let dialer = &server.dialer;
    let urls = metrics_endpoints(&server.args, &args.metrics_urls)?;
    let survey = discover(dialer, &dialer.connect().await?).await;
    let mut targets = survey.targets(dialer, urls);

    let first = sample_all(dialer, &mut targets).await;
    report.splits = find_splits(&first).await?;
    let observations = observe_targets(server, &mut targets, first, args.interval).await;
    let mut readers = add_members(observations, &survey, dialer, report);
    report.members.sort_by(|a, b| a.name.cmp(&b.name));
    add_own_certificates(&server.args, report);

    // The servers of kine, and those on FoundationDB, share one copy of the data, so there is
    // nothing to compare.
    readers.usable.dedup_by_key(|(_, server)| server.id);
    let has_own_data = |member: &Member| member.probes.foundationdb.is_none();
    let is_one_cluster = report.splits.is_empty();
    if is_one_cluster && readers.usable.len() > 1 && report.members.iter().all(has_own_data) {
        let hash_time = (!args.no_keys).then_some(server.args.command_timeout);
        agreement::compare(&readers.usable, hash_time, report).await;
    }
    Ok(readers.best())
}

/// What one endpoint has shown at the start of the interval, during it, and at its end.
struct Observation<'a> {
    target: &'a Target,
    first: Sample,
    probes: Probes,
    last: Sample,
    state: State,
    certificate_expiry: Option<i64>,
}

/// The members from which the keys could be read.
#[derive(Default)]
struct Readers {
    /// The members whose linearizable reads have succeeded, with their names.
    usable: Vec<(String, Reached)>,
    /// The first other member that responds, has its own copy of the data, and has not stalled.
    fallback: Option<Reached>,
}

impl Readers {
    fn add(&mut self, member: &Member, server: &Reached) {
        if member.probes.reads.succeed() {
            self.usable.push((member.name.clone(), server.clone()));
        } else if member.probes.foundationdb.is_none() && !member.has_stalled() {
            self.fallback.get_or_insert_with(|| server.clone());
        }
    }

    fn best(&self) -> Option<Client> {
        let usable = self.usable.first().map(|(_, server)| server);
        Some(usable.or(self.fallback.as_ref())?.client.clone())
    }
}

/// Returns the servers that only seem to be one cluster. Fails if they do not even seem to.
async fn find_splits(samples: &[Sample]) -> Result<Vec<Split>> {
    let servers = Vec::from_iter(samples.iter().flat_map(|sample| &sample.server).cloned());
    let splits = split::find(&servers).await;

    let clusters = BTreeSet::from_iter(servers.iter().map(|server| server.id.cluster));
    ensure!(
        clusters.len() < 2 || !splits.is_empty(),
        UsageError::new(
            "the endpoints belong to separate clusters: give those of one, or compare the \
             --initial-cluster of their members if they were meant to be one"
        )
    );
    Ok(splits)
}

/// Sends requests to the targets for `interval`, after their `first` samples, and samples them again.
async fn observe_targets<'a>(
    server: &Server,
    targets: &'a mut [Target],
    first: Vec<Sample>,
    interval: Duration,
) -> Vec<Observation<'a>> {
    let send = |(target, first)| Probes::send(target, first, interval);
    let probes = join_all(targets.iter().zip(&first).map(send)).await;

    let last = sample_all(&server.dialer, targets).await;
    let states = targets
        .iter()
        .zip(&last)
        .map(|(target, last)| probe_state(&server.args, &target.endpoint, last));
    let states = join_all(states).await;

    let mut observations = Vec::new();
    let samples = first.into_iter().zip(last);
    let results = samples.zip(probes.into_iter().zip(states));
    for (target, ((first, last), (probes, (state, expiry)))) in targets.iter().zip(results) {
        observations.push(Observation {
            target,
            first,
            probes,
            last,
            state,
            certificate_expiry: expiry,
        });
    }
    observations
}

async fn sample_all(dialer: &Dialer, targets: &mut [Target]) -> Vec<Sample> {
    let samples = targets
        .iter_mut()
        .map(|target| Sample::take(dialer, target));
    join_all(samples).await
}

/// Adds a member to the report for each observation.
///
/// - A member is not reported as down only because this command cannot reach its advertised URL. If
///   it has shown that it runs, that observation is skipped.
/// - A member that the cluster lists, but that no observation covers, is reported as never started
///   or as not checked.
fn add_members(
    mut observations: Vec<Observation<'_>>,
    survey: &Survey,
    dialer: &Dialer,
    report: &mut Report,
) -> Readers {
    let first_revisions = observations
        .iter()
        .filter_map(|observation| observation.first.revision());
    let highest_revision = first_revisions.max().unwrap_or_default();

    let mut uncovered = Vec::from_iter(survey.members.iter().map(|member| &member.listed));
    let mut readers = Readers::default();
    for index in 0..observations.len() {
        let target = observations[index].target;
        let url = target.endpoint.url();
        let id = target.id.map(|id| id.member);
        if observations[index].state == State::Unreachable
            && !dialer.is_given(url)
            && id.is_some_and(|id| is_running(id, &observations))
        {
            continue;
        }

        let name = match uncovered.iter().position(|member| Some(member.id) == id) {
            Some(position) => uncovered.remove(position).name.as_str(),
            None => url,
        };
        let observation = &mut observations[index];
        let mut member = Member {
            id,
            name: name.to_owned(),
            endpoint: url.to_owned(),
            state: observation.state,
            lag_revisions: observation
                .last
                .revision()
                .map(|revision| (highest_revision - revision).max(0)),
            probes: std::mem::take(&mut observation.probes),
            ..Member::default()
        };
        add_certificate(url.to_owned(), observation.certificate_expiry, report);
        member.add_samples(&observation.first, &observation.last, report);

        if let Ok(server) = &observation.last.server {
            readers.add(&member, server);
        }
        report.members.push(member);
    }

    if survey.members.is_empty() {
        let unchecked = "any other members, because the server did not list them";
        report.not_checked.push(unchecked.to_owned());
    }
    for member in uncovered {
        report.add_unreached(member.id, &member.client_ur_ls);
    }
    readers
}

/// Returns whether a member has responded at any URL, or has a connection to one of its peers.
fn is_running(id: u64, observations: &[Observation<'_>]) -> bool {
    observations.iter().any(|Observation { last, .. }| {
        let mut peers = last.metrics.iter().flat_map(active_peers);
        peers.any(|peer| *peer == format!("{id:x}"))
            || last.server.iter().any(|server| server.id.member == id)
    })
}

/// Returns the state of the member at `endpoint`, and when its certificate expires.
///
/// A member that reports no status is unresponsive if the request was late or failed on the server,
/// and a new connection succeeds. Otherwise it is unreachable, unless its certificate has expired.
async fn probe_state(
    args: &ClientArgs,
    endpoint: &Endpoint,
    last: &Sample,
) -> (State, Option<i64>) {
    let expiry = async |endpoint: &Endpoint| {
        timeout(STEP_TIMEOUT, endpoint.certificate_expiry())
            .await
            .ok()?
    };
    let error = match &last.server {
        Ok(server) => return (State::Up(role(server)), expiry(endpoint).await),
        Err(error) if error.is::<Problem>() => return (State::Unreachable, None),
        Err(error) => error,
    };

    let is_failure = |status| !broken_connection(status) && !is_denial(status);
    let may_be_running = error.is::<Late>() || error.downcast_ref().is_some_and(is_failure);
    if may_be_running && let Ok(Ok(_)) = timeout(STEP_TIMEOUT, endpoint.stream()).await {
        return (State::Unresponsive, None);
    }

    // An expired certificate fails the handshake, which makes a running member look unreachable. To
    // read the date, connect once more without verifying the certificate. That connection ends
    // after its handshake, so the unverified server gets no secret.
    let mut unverified_args = args.clone();
    unverified_args.insecure_skip_tls_verify = true;
    if let Ok(endpoint) = unverified_args.endpoint(endpoint.url())
        && let Some(expires_at) = expiry(&endpoint)
            .await
            .filter(|expires_at| *expires_at < now())
    {
        return (State::Expired, Some(expires_at));
    }
    (State::Unreachable, None)
}

impl Member {
    /// Returns whether the requests to an etcd fail while it waits for a sync.
    pub fn has_stalled(&self) -> bool {
        self.measures.recent.is_log_stuck
            && (self.state == State::Unresponsive || !self.probes.writes.failures.is_empty())
    }

    /// Returns whether it has responded to all pings in about the same time. A member that lacks
    /// CPU time lengthens the round trips as a slow network does, but it also delays some pings.
    pub fn has_steady_pings(&self) -> bool {
        let pings = &self.probes.pings;
        let upper_quartile = pings.ms.get(pings.ms.len() * 3 / 4);
        pings.failures.is_empty()
            && upper_quartile.is_none_or(|ms| ms - pings.ms[0] < HEARTBEAT_MS / 2.0)
    }

    /// Returns the errors, each with its advice.
    pub fn explanations(&self) -> impl Iterator<Item = Explanation> {
        let errors = self.errors.iter();
        errors.map(|error| Explanation::new(error, &self.details.advice))
    }

    /// Adds what the samples show to this member and to the report.
    fn add_samples(&mut self, first: &Sample, last: &Sample, report: &mut Report) {
        self.kept_leading = [first.role(), last.role()] == [Some(Role::Leader); 2];
        self.add_read_time(report);
        self.add_measures(first, last, report);

        match &last.server {
            Ok(server) => {
                self.add_errors_and_alarms(server, report);
                report.add_database(self, server, last.metrics.as_ref());
            }
            Err(error) => {
                let problem = error.downcast_ref::<Problem>();
                self.is_displaced = matches!(problem, Some(Problem::OtherServer(_)));
                self.errors.push(error_message(error));
                self.details
                    .advice
                    .extend(error.chain().find_map(advice_of));
            }
        }
    }

    fn add_read_time(&mut self, report: &mut Report) {
        let reads = &self.probes.reads;
        if let Some(fastest) = reads.ms.first() {
            self.read_ms = Some(round(*fastest, 3));
        } else if !reads.failures.is_empty() {
            self.read_ms = Some(milliseconds(STEP_TIMEOUT.as_secs_f64()));
        } else if matches!(self.state, State::Up(Role::Leader | Role::Follower)) {
            let name = &self.name;
            report.not_checked.push(format!(
                "the requests to {name}, which has only just begun to serve"
            ));
        }
    }

    fn add_measures(&mut self, first: &Sample, last: &Sample, report: &mut Report) {
        let name = &self.name;
        let Some(all) = &last.metrics else {
            if last.server.is_ok() {
                report.not_checked.push(format!(
                    "the syncs, peers, elections and load of {name}: see --metrics-urls"
                ));
            }
            return;
        };

        // A member in a crash loop may have been down at first, and its totals still show that.
        let before = first.metrics.as_ref().unwrap_or(all);
        if first.metrics.is_none() {
            report.not_checked.push(format!(
                "the load of {name}, which served no metrics at the start of the interval"
            ));
        }
        self.measures = Measures::new(before, all, last.at - first.at);

        let expiry = all
            .series("kvtool_certificate_expiry_timestamp_seconds")
            .filter(|(labels, _)| labels.get("port").is_some_and(|port| port == "peer"))
            .map(|(_, end)| end as i64)
            .min();
        add_certificate(format!("the peer port of {name}"), expiry, report);
    }

    /// Without a quorum, the alarms cannot be listed. They still appear among the errors of the
    /// status, in the form `memberID:1 alarm:NOSPACE`.
    fn add_errors_and_alarms(&mut self, server: &Reached, report: &mut Report) {
        self.details = server.details.clone();
        self.details.advice.append(&mut self.probes.standby_advice);

        let errors = &server.status.errors;
        for error in errors.iter().chain(&self.probes.standby_errors) {
            match alarm_in(error) {
                Some(alarm @ ("NOSPACE" | "CORRUPT")) => {
                    report.alarms.insert(alarm.to_owned());
                }
                _ => self.errors.push(error.clone()),
            }
        }

        // A full disk has an error in place of the alarm that the server lists for it.
        if self.reports_full_disk() {
            report.alarms.insert("NOSPACE".to_owned());
        }
    }

    pub(super) fn reports_full_disk(&self) -> bool {
        self.errors.iter().any(|error| error == DISK_IS_FULL)
    }
}

impl Report {
    fn add_unreached(&mut self, id: u64, urls: &[String]) {
        if urls.is_empty() {
            self.members.push(Member {
                name: format!("{id:x}"),
                errors: vec!["it was added, but has never started".to_owned()],
                ..Member::default()
            });
        } else {
            let urls = urls.join(",");
            self.not_checked.push(format!(
                "member {id:x}, which was not reached at {urls}: add it to --endpoints"
            ));
        }
    }

    /// Keeps the size of the member that is closest to its quota.
    fn add_database(&mut self, member: &Member, server: &Reached, metrics: Option<&Metrics>) {
        let status = &server.status;
        let used = status.db_size_in_use.max(0) as u64;
        let reported = u64::try_from(status.db_size_quota)
            .ok()
            .filter(|quota| *quota > 0);
        let measured = metrics.and_then(Metrics::quota_bytes);

        let mut database = Database::default();
        let is_quota_unknown = if member.probes.server_kind == Some(ServerKind::Kvtool) {
            // kvtool returns free space by itself, and does not count it against its quota.
            database.size_bytes = used;
            database.is_size_in_use = true;
            // Only the status has the quota of a tenant. But it also shows the default if there is
            // no quota, so the metrics or an alarm must confirm that value.
            let is_confirmed = reported != Some(DEFAULT_QUOTA_BYTES)
                || reported == measured
                || self.alarms.contains("NOSPACE");
            database.quota_bytes = if is_confirmed { reported } else { None };
            // The doubt is worth a note only if the default quota would cause a finding, from 80%.
            // A database that has outgrown the default without an alarm cannot have that quota.
            let is_near_default =
                (DEFAULT_QUOTA_BYTES / 5 * 4..DEFAULT_QUOTA_BYTES).contains(&used);
            !is_confirmed && is_near_default
        } else {
            database.size_bytes = status.db_size.max(0) as u64;
            database.quota_bytes = measured.or(reported);
            metrics.is_none()
                && status.db_size_quota == 0
                && ServerKind::from_cluster_id(server.id.cluster) != Some(ServerKind::Kine)
        };

        if is_quota_unknown {
            let name = &member.name;
            let size = database.size_column();
            self.not_checked.push(format!(
                "the quota of {name}: compare {size} with its --quota-backend-bytes"
            ));
        }

        // A size in use of 0 means that the server does not report it, and not that all is free.
        if used > 0 {
            database.free_bytes = database.size_bytes.saturating_sub(used);
        }
        let candidates = self.database.into_iter().chain([database]);
        self.database =
            candidates.max_by_key(|database| (database.quota_percent(), database.size_bytes));
    }
}

fn add_own_certificates(args: &ClientArgs, report: &mut Report) {
    let expiries = |path: &Option<PathBuf>| {
        // The path may name a pipe, which the client has already emptied. Read only regular files.
        let file = path
            .as_ref()
            .filter(|path| path.is_file())
            .and_then(|path| std::fs::read(path).ok());
        let all = pem::certificates(&file.unwrap_or_default()).unwrap_or_default();
        all.into_iter()
            .filter_map(|certificate| tls::expiry(&certificate))
    };
    add_certificate("--cert".to_owned(), expiries(&args.cert).min(), report);
    // During a rotation, the bundle has both the old and the new CA. The expiry of the old one is
    // then harmless, so the latest date counts.
    add_certificate("--cacert".to_owned(), expiries(&args.cacert).max(), report);
}

fn add_certificate(name: String, expiry: Option<i64>, report: &mut Report) {
    if let Some(expiry) = expiry {
        report.certificates.push(Certificate {
            name,
            expires_in_seconds: expiry.saturating_sub(now()),
        });
    }
}
