//! Gathers the facts about the members of a running cluster.

use super::measures::{Measures, active_peers, now};
use super::probe::{Probes, Sample, is_denial, role};
use super::{Database, DoctorArgs, Report, agreement};
use crate::api::tls;
use crate::cli::commands::top::member::{Late, STEP_TIMEOUT, discover, milliseconds};
use crate::cli::commands::top::metrics_endpoints;
use crate::client::Client;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::error_message;
use crate::client::metrics::Metrics;
use crate::client::survey::{Problem, Reached, Role};
use crate::error::UsageError;
use crate::output::{progress, round};
use crate::pem;
use crate::retry::broken_connection;
use crate::source::server::Server;
use anyhow::{Result, ensure};
use futures_util::future::join_all;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::PathBuf;
use tokio::time::timeout;

/// etcd's default quota, which the status of kvtool also has if there is no quota.
const DEFAULT_QUOTA_BYTES: u64 = 2 << 30;

#[derive(Default, Serialize)]
pub struct Member {
    #[serde(skip)]
    pub id: Option<u64>,
    pub name: String,
    pub endpoint: String,
    #[serde(rename = "role")]
    pub(crate) state: State,
    pub errors: Vec<String>,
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
    let first = join_all(
        targets
            .iter_mut()
            .map(|target| Sample::take(dialer, target)),
    )
    .await;
    let clusters = first
        .iter()
        .flat_map(|sample| &sample.server)
        .map(|server| server.id.cluster);
    ensure!(
        BTreeSet::from_iter(clusters).len() < 2,
        UsageError::new("--endpoints has members of separate clusters: give those of one")
    );
    let probes = targets
        .iter()
        .zip(&first)
        .map(|(target, first)| Probes::send(target, first, args.interval));
    let probes = join_all(probes).await;
    let last = join_all(
        targets
            .iter_mut()
            .map(|target| Sample::take(dialer, target)),
    )
    .await;
    let states = targets
        .iter()
        .zip(&last)
        .map(|(target, last)| state(&server.args, &target.endpoint, last));
    let states = join_all(states).await;

    let revision = first
        .iter()
        .filter_map(Sample::revision)
        .max()
        .unwrap_or_default();
    let mut listed = Vec::from_iter(survey.members.iter().map(|member| &member.listed));
    let mut usable = Vec::new();
    let mut fallback = None;
    for (index, (target, probes)) in targets.iter().zip(probes).enumerate() {
        let (state, expiry) = states[index];
        let url = target.endpoint.url();
        let id = target.id.map(|id| id.member);
        if state == State::Unreachable
            && !dialer.is_given(url)
            && id.is_some_and(|id| is_seen(id, &last))
        {
            continue;
        }
        let place = listed.iter().position(|member| Some(member.id) == id);
        let mut member = Member {
            id,
            name: place
                .map_or(url, |place| &listed.remove(place).name)
                .to_owned(),
            endpoint: url.to_owned(),
            state,
            lag_revisions: last[index].revision().map(|own| (revision - own).max(0)),
            probes,
            ..Member::default()
        };
        add_certificate(url.to_owned(), expiry, report);
        member.fill(&first[index], &last[index], report);
        match &last[index].server {
            Ok(server) if member.probes.reads.succeed() => {
                usable.push((member.name.clone(), server.clone()))
            }
            Ok(server) if member.probes.foundationdb.is_none() && !member.has_stalled() => {
                fallback = fallback.or(Some(server));
            }
            _ => {}
        }
        report.members.push(member);
    }
    if survey.members.is_empty() {
        report
            .not_checked
            .push("any other members, because the server did not list them".to_owned());
    }
    for member in listed {
        report.add_unreached(member.id, &member.client_ur_ls);
    }
    report.members.sort_by(|a, b| a.name.cmp(&b.name));
    add_own_certificates(&server.args, report);
    // The servers of kine, and those on FoundationDB, share one copy of the data.
    usable.dedup_by_key(|(_, server)| server.id);
    if usable.len() > 1
        && report
            .members
            .iter()
            .all(|member| member.probes.foundationdb.is_none())
    {
        let hash_time = (!args.no_keys).then_some(server.args.command_timeout);
        agreement::compare(&usable, hash_time, report).await;
    }
    let best = usable.first().map(|(_, server)| server).or(fallback);
    Ok(best.map(|server| server.client.clone()))
}

/// Returns whether a member has responded at any URL, or has a connection to one of its peers.
fn is_seen(id: u64, samples: &[Sample]) -> bool {
    samples.iter().any(|sample| {
        let mut peers = sample.metrics.iter().flat_map(active_peers);
        peers.any(|peer| *peer == format!("{id:x}"))
            || sample.server.iter().any(|server| server.id.member == id)
    })
}

/// Returns the state of the member at `endpoint`, and when its certificate expires.
async fn state(args: &ClientArgs, endpoint: &Endpoint, last: &Sample) -> (State, Option<i64>) {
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
    if (error.is::<Late>() || error.downcast_ref().is_some_and(is_failure))
        && let Ok(Ok(_)) = timeout(STEP_TIMEOUT, endpoint.stream()).await
    {
        return (State::Unresponsive, None);
    }

    // This connection ends after its handshake, so the unverified server gets no secret.
    let mut trusting = args.clone();
    trusting.insecure_skip_tls_verify = true;
    if let Ok(endpoint) = trusting.endpoint(endpoint.url())
        && let Some(end) = expiry(&endpoint).await.filter(|end| *end < now())
    {
        return (State::Expired, Some(end));
    }
    (State::Unreachable, None)
}

impl Member {
    /// Returns whether the requests to an etcd fail while it waits for a sync.
    pub fn has_stalled(&self) -> bool {
        self.measures.recent.is_log_stuck
            && (self.state == State::Unresponsive || !self.probes.writes.failures.is_empty())
    }

    fn fill(&mut self, first: &Sample, last: &Sample, report: &mut Report) {
        let name = &self.name;
        let reads = &self.probes.reads;
        let late = reads
            .failures
            .first()
            .map(|_| milliseconds(STEP_TIMEOUT.as_secs_f64()));
        self.read_ms = reads.ms.first().map(|ms| round(*ms, 3)).or(late);
        if let (None, State::Up(Role::Leader | Role::Follower)) = (self.read_ms, self.state) {
            report.not_checked.push(format!(
                "the requests to {name}, which has only just begun to serve"
            ));
        }

        self.kept_leading = [first.role(), last.role()] == [Some(Role::Leader); 2];
        if let Some((before, all)) = first.metrics.as_ref().zip(last.metrics.as_ref()) {
            self.measures = Measures::new(before, all, last.at - first.at);
            let own = all.series("kvtool_certificate_expiry_timestamp_seconds");
            let own =
                own.filter(|(labels, _)| labels.get("port").is_some_and(|port| port == "peer"));
            let expiry = own.map(|(_, end)| end as i64).min();
            add_certificate(format!("the peer port of {name}"), expiry, report);
        } else if last.server.is_ok() {
            report.not_checked.push(format!(
                "the syncs, round trips, elections and load of {name}: see --metrics-urls"
            ));
        }

        let server = match &last.server {
            Ok(server) => server,
            Err(error) => return self.errors.push(error_message(error)),
        };

        // Without a quorum, the alarms cannot be listed. They still appear among the errors of the
        // status, in the form `memberID:1 alarm:NOSPACE`.
        for error in server
            .status
            .errors
            .iter()
            .chain(&self.probes.standby_errors)
        {
            match error.rsplit_once("alarm:").map(|(_, alarm)| alarm.trim()) {
                Some(alarm @ ("NOSPACE" | "CORRUPT")) => report.alarms.extend([alarm.to_owned()]),
                _ => self.errors.push(error.clone()),
            }
        }

        report.add_database(self, server, last.metrics.as_ref());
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
        let is_quota_unknown = if member.probes.is_kvtool {
            // kvtool returns free space by itself, and does not count it against its quota.
            database.size_bytes = used;
            // Only the status has the quota of a tenant.
            let is_real = reported != Some(DEFAULT_QUOTA_BYTES)
                || reported == measured
                || self.alarms.contains("NOSPACE");
            database.quota_bytes = reported.filter(|_| is_real);
            !is_real && (DEFAULT_QUOTA_BYTES / 5 * 4..DEFAULT_QUOTA_BYTES).contains(&used)
        } else {
            database.size_bytes = status.db_size.max(0) as u64;
            database.quota_bytes = measured.or(reported);
            metrics.is_none() && status.db_size_quota == 0 && server.id.cluster != 0
        };

        if is_quota_unknown {
            let name = &member.name;
            self.not_checked.push(format!(
                "the quota of {name}: compare DB SIZE with its --quota-backend-bytes"
            ));
        }

        if used > 0 {
            database.free_bytes = database.size_bytes.saturating_sub(used);
        }
        let known = self.database.into_iter().chain([database]);
        self.database = known.max_by_key(|known| (known.quota_percent(), known.size_bytes));
    }
}

fn add_own_certificates(args: &ClientArgs, report: &mut Report) {
    let expiries = |path: &Option<PathBuf>| {
        // A pipe cannot be read again.
        let file = path
            .as_ref()
            .filter(|path| path.is_file())
            .and_then(|path| std::fs::read(path).ok());
        let all = pem::certificates(&file.unwrap_or_default()).unwrap_or_default();
        all.into_iter()
            .filter_map(|certificate| tls::expiry(&certificate))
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
