//! `kvtool status`: reports the status of each endpoint.
//!
//! Each endpoint gives one `Row`. A row without a status is unreachable, which always fails the
//! command. A row whose status has errors is unhealthy, which fails only `--check` and `--wait`.
//! Besides the errors that the server reports, a status gets those that only a comparison shows:
//! two leaders in one cluster, or a listed member that no endpoint leads to.

use super::tenant_load::alarm_texts;
use crate::cli::exit::is_unavailable;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::{error_message, status_message};
use crate::client::survey::{self, Identity, Problem};
use crate::client::{Client, ConnectError, Dialer, ServerKind, foundationdb, kine};
use crate::output::{OutputArgs, bytes, or_dash, progress, round, table};
use crate::pb::etcdserverpb::{AlarmRequest, AlarmType, Member, MemberListResponse};
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::pb::kvtool::admin::v1::{GetCompressionRequest, GetFoundationDbRequest, StandbyStatus};
use crate::upstream::tenants::{list_with_reserved, some_of};
use anyhow::{Context, Result, ensure};
use clap::Args;
use futures_util::future::join_all;
use serde::Serialize;
use std::collections::HashSet;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};

/// How long the list of tenants may take, which reads the store for each.
const TENANTS_TIMEOUT: Duration = Duration::from_secs(5);
/// The pause between two attempts of `--wait`.
const WAIT_PAUSE: Duration = Duration::from_millis(100);

/// Show the status of each endpoint
///
/// Queries all endpoints concurrently for their version, size, leader, revision and alarms. If an
/// endpoint does not respond, its row shows the error and the exit code is 3.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool status
  kvtool status --cluster
  kvtool status --check >/dev/null && echo healthy
  kvtool status --wait 30s
  kvtool status --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379 -o json
  kvtool status -o json | jq -r '.[] | select(.leader) | .endpoint'

JSON and YAML fields:
  One record per endpoint:
  endpoint, error (null on success), and on success: member_id and
  cluster_id (hexadecimal strings), version, db_size_bytes, db_size_in_use_bytes, leader,
  learner, raft_term, raft_index, raft_applied_index, revision, alarms, errors, latency_ms
  Only for a Raft member of kvtool: generation (a hexadecimal string) and warnings
  Only for an operator of tenants: tenant_warnings (alarms and missing restores, which --check ignores)
  Only for a standby: standby, with lag_revisions, lag_seconds, proxy, switching and stopped
  (null, or why it copies nothing: cluster, compacted, fenced, history, restored or users)
  Only for administrators of kvtool: compression, with enabled, and the value_bytes and stored_bytes
  of the values that were written last
  Only on FoundationDB, for administrators, also after an error: foundationdb, with available,
  libraries (path, version and error of each client library, the main one first),
  fault_tolerance, limited_by, commit_seconds and free_bytes (the last four are null if unknown)")]
pub struct StatusArgs {
    /// Exit with code 3 if an endpoint is unhealthy
    ///
    /// An endpoint is unhealthy if it reports an error, such as an alarm, a missing leader, or
    /// fewer voters than --cluster-size for longer than a join takes. The check also fails if the
    /// endpoints of one cluster have two leaders or two generations.
    #[arg(long)]
    check: bool,
    /// Wait until --check passes, for at most this long [default: 1m]
    ///
    /// Prints only the last status. The exit code is 3 if the time runs out. An attempt that has
    /// begun by then may finish.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, default_missing_value = "1m", value_parser = crate::units::duration::parse)]
    wait: Option<Duration>,
    /// Query every member of the cluster
    ///
    /// Uses the client URLs in the member list. A voter that has never started fails --check. If
    /// --endpoints uses TLS, URLs without TLS are not used.
    #[arg(long)]
    cluster: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Debug, Serialize)]
struct Row {
    endpoint: String,
    error: Option<String>,
    #[serde(flatten)]
    status: Option<EndpointStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    foundationdb: Option<FoundationDb>,
}

#[derive(Debug, Serialize)]
struct EndpointStatus {
    member_id: String,
    cluster_id: String,
    version: String,
    db_size_bytes: u64,
    db_size_in_use_bytes: u64,
    leader: bool,
    learner: bool,
    raft_term: u64,
    raft_index: u64,
    raft_applied_index: u64,
    revision: i64,
    alarms: Vec<String>,
    errors: Vec<String>,
    latency_ms: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    tenant_warnings: Option<Vec<String>>,
    #[serde(flatten)]
    member: Option<RaftMember>,
    #[serde(skip_serializing_if = "Option::is_none")]
    standby: Option<Standby>,
    #[serde(skip_serializing_if = "Option::is_none")]
    compression: Option<Compression>,
}

#[derive(Debug, Serialize)]
struct Compression {
    enabled: bool,
    value_bytes: u64,
    stored_bytes: u64,
}

impl Compression {
    /// Returns `None` for older servers, and for callers without the permission.
    async fn fetch(client: &Client) -> Option<Self> {
        let mut backend = BackendClient::new(client.transport.clone());
        let request = client.request(GetCompressionRequest {});
        let response = backend.get_compression(request).await.ok()?.into_inner();
        Some(Self {
            enabled: response.is_enabled,
            value_bytes: response.value_bytes,
            stored_bytes: response.stored_bytes,
        })
    }

    fn text(&self) -> Option<String> {
        if !self.enabled {
            return Some(
                "values are not compressed: see `kvtool enable-compression --help`".into(),
            );
        }
        if self.stored_bytes >= self.value_bytes {
            return None;
        }

        let saved = 100 - 100 * self.stored_bytes / self.value_bytes;
        let sample = bytes(self.value_bytes);
        Some(format!(
            "compression saves {saved}% of the last {sample} of values; etcd would need a \
             larger quota, which `kvtool snapshot save` prints"
        ))
    }
}

#[derive(Debug, Serialize)]
struct RaftMember {
    generation: String,
    warnings: Vec<String>,
    /// Equal for the servers that have --cluster-size and the same first server.
    #[serde(skip)]
    site: u64,
}

#[derive(Debug, Serialize)]
struct FoundationDb {
    available: bool,
    fault_tolerance: Option<i64>,
    limited_by: Option<String>,
    commit_seconds: Option<f64>,
    free_bytes: Option<u64>,
    libraries: Vec<Library>,
}

#[derive(Debug, Serialize)]
struct Library {
    path: String,
    version: Option<String>,
    error: Option<String>,
}

impl FoundationDb {
    /// Returns `None` for other stores and servers, and for callers without the permission.
    async fn fetch(client: &Client) -> Option<Self> {
        let mut backend = BackendClient::new(client.transport.clone());
        let request = client.request(GetFoundationDbRequest {});
        let status = backend
            .get_foundation_db(request)
            .await
            .ok()?
            .into_inner()
            .status?;
        Some(Self {
            available: status.is_available,
            fault_tolerance: status.fault_tolerance,
            limited_by: status.limited_by,
            commit_seconds: status.commit_seconds,
            free_bytes: status.free_bytes,
            libraries: Vec::from_iter(status.libraries.into_iter().map(|library| Library {
                path: library.path,
                version: library.version,
                error: library.error,
            })),
        })
    }

    fn text(&self) -> String {
        let throttling = |reason: &String| match reason.as_str() {
            "workload" => "no throttling".to_owned(),
            reason => format!("a limit because of {}", reason.escape_debug()),
        };
        let facts = [
            self.fault_tolerance
                .map(|faults| format!("fault tolerance {faults}")),
            self.commit_seconds
                .map(|seconds| format!("commit latency {:.1} ms", seconds * 1e3)),
            self.free_bytes.map(|free| format!("{} free", bytes(free))),
            self.limited_by.as_ref().map(throttling),
        ];

        let facts = Vec::from_iter(facts.into_iter().flatten()).join(", ");
        if facts.is_empty() {
            return "FoundationDB has not reported its status".to_owned();
        }
        format!("FoundationDB last reported {facts}")
    }

    /// Returns the problems that make the endpoint unhealthy.
    fn errors(&self) -> Vec<String> {
        let mut errors = Vec::new();
        if !self.available {
            errors.push("FoundationDB is unavailable".to_owned());
        }
        for Library { path, error, .. } in &self.libraries {
            if let Some(error) = error {
                errors.push(format!("the client library {path} is unusable: {error}"));
            }
        }
        errors
    }
}

#[derive(Debug, Serialize)]
struct Standby {
    lag_revisions: i64,
    lag_seconds: f64,
    proxy: bool,
    switching: bool,
    stopped: Option<String>,
}

impl Standby {
    /// Returns `None` if the server is not a standby, or has been promoted.
    fn of(status: StandbyStatus) -> Option<Self> {
        let record = status.record.filter(|record| !record.is_promoted())?;
        Some(Self {
            stopped: Some(status.stopped).filter(|reason| !reason.is_empty()),
            lag_revisions: status.lag_revisions,
            lag_seconds: status.lag_ms as f64 / 1e3,
            proxy: status.proxy,
            switching: record.is_switching(),
        })
    }

    fn text(&self) -> String {
        let kind = if self.proxy { "proxy and" } else { "read-only" };
        let switch = if self.switching {
            "; a switch is in progress"
        } else {
            ""
        };
        format!(
            "{kind} standby, {} revisions and {:.1} s behind its source{switch}",
            self.lag_revisions, self.lag_seconds
        )
    }
}

pub(crate) async fn run(args: StatusArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let started = Instant::now();
    let spinner = args.wait.map(|_| progress::status());
    let rows = loop {
        let may_wait = || args.wait.is_some_and(|limit| started.elapsed() < limit);
        let problem = match query_rows(&dialer, &args).await {
            Ok(rows) => match verdict(&rows, Requirement::Healthy) {
                Err(problem) if may_wait() => problem,
                _ => break rows,
            },
            Err(error) if is_unavailable(&error) && may_wait() => error,
            Err(error) => return Err(error),
        };
        if let Some(spinner) = &spinner {
            spinner.set_message(format!("waiting: {problem}"));
        }
        sleep(WAIT_PAUSE).await;
    };
    drop(spinner);

    let printed = args.output.print(&rows, |rows| draw(rows));
    let statuses = rows.iter().flat_map(|row| &row.status);
    let count = HashSet::<_>::from_iter(statuses.map(|status| &status.cluster_id)).len();
    // A script may check several clusters at once, so this does not fail --check.
    if count > 1 {
        progress::warn(format_args!(
            "the endpoints belong to {count} separate clusters, whose IDs -o json shows"
        ));
    }

    let requirement = if args.check || args.wait.is_some() {
        Requirement::Healthy
    } else {
        Requirement::Reachable
    };
    // In `kvtool status --check | head -1`, printing may fail with a closed pipe, which ends the
    // command with exit code 0. So the verdict takes precedence over an error from printing.
    verdict(&rows, requirement).and(printed)
}

/// Queries the given endpoints, or with `--cluster` those of the member list.
async fn query_rows(dialer: &Dialer, args: &StatusArgs) -> Result<Vec<Row>> {
    let mut endpoints = Vec::new();
    let mut unusable = Vec::new();
    let mut list = MemberListResponse::default();
    let mut listing_client = None;
    if args.cluster {
        list = survey::list(listing_client.insert(dialer.connect().await?)).await?;
    }

    // kine and etcd's gRPC proxy list only themselves, and without an ID.
    list.members.retain(|member| member.id != 0);
    for urls in list.members.iter().map(|member| &member.client_ur_ls) {
        match survey::advertised(dialer, urls) {
            Ok(usable) => endpoints.extend(usable),
            Err(problem) => unusable.push(row_of(&urls[0], Err(problem.into()), None)),
        }
    }
    if endpoints.is_empty() && unusable.is_empty() {
        endpoints = dialer.endpoints().to_vec();
    }

    // Several members may advertise the same URL, such as that of a load balancer, but a query of
    // it reaches only one of them. A member without a URL of its own is called hidden, which
    // includes one that has never started. --endpoints may name hidden members directly, so it is
    // queried too.
    let is_shared = |url: &str| survey::advertisers(&list, url).len() > 1;
    let lacks_own_url = |member: &&Member| member.client_ur_ls.iter().all(|url| is_shared(url));
    let mut hidden = Vec::from_iter(list.members.iter().filter(lacks_own_url));
    if hidden.iter().any(|member| !member.client_ur_ls.is_empty()) {
        for given in dialer.endpoints() {
            if endpoints.iter().all(|listed| listed.url() != given.url()) {
                endpoints.push(given.clone());
            }
        }
    }

    let query = || join_all(endpoints.iter().map(|url| query_row(dialer, url, &list)));
    let mut rows = query().await;
    // If the leader changes during the query, the old and the new one may both respond as leaders.
    // So a contradiction is reported only if a second query shows one too.
    if rows.iter().any(|row| contradiction(row, &rows).is_some()) {
        rows = query().await;
    }

    report_contradictions(&mut rows);

    // Servers on FoundationDB form no quorum, and one that was killed stays listed for a while. So
    // a hidden member is no error there.
    if !hidden.is_empty()
        && let Some(client) = listing_client
        && foundationdb::State::ask(client.transport).await.is_some()
    {
        hidden.clear();
    }
    report_hidden(&hidden, &mut rows);

    rows.extend(unusable);
    Ok(rows)
}

/// Adds an error to each status that another endpoint contradicts.
fn report_contradictions(rows: &mut [Row]) {
    let contradictions = Vec::from_iter(rows.iter().map(|row| contradiction(row, rows)));
    for (row, error) in rows.iter_mut().zip(contradictions) {
        if let Some(status) = &mut row.status {
            status.errors.extend(error);
        }
    }
}

/// Adds an error to every status for each member that has no URL of its own and has not responded.
/// A learner that has never started is no error.
fn report_hidden(hidden: &[&Member], rows: &mut [Row]) {
    for member in hidden {
        let id = format!("{:x}", member.id);
        let mut statuses = rows.iter().flat_map(|row| &row.status);
        let error = match member.client_ur_ls.first() {
            None if member.is_learner => continue,
            None => format!("the voter {id} has never started: start it, or remove it"),
            Some(_) if statuses.any(|status| status.member_id == id) => continue,
            Some(url) => format!(
                "the member {id} shares {url} with others, and has not responded: give its own \
                 address in --endpoints"
            ),
        };

        for status in rows.iter_mut().flat_map(|row| &mut row.status) {
            status.errors.push(error.clone());
        }
    }
}

/// What every endpoint must be for the command to succeed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Requirement {
    Reachable,
    Healthy,
}

fn verdict(rows: &[Row], requirement: Requirement) -> Result<()> {
    let unreachable = rows.iter().filter(|row| row.status.is_none()).count();
    if unreachable > 0 {
        let total = rows.len();
        return Err(ConnectError::new(format!(
            "{unreachable} of {total} endpoints returned no status"
        ))
        .into());
    }

    let is_healthy = |row: &&Row| {
        row.status
            .as_ref()
            .is_some_and(|status| status.errors.is_empty())
    };
    let unhealthy = rows.len() - rows.iter().filter(is_healthy).count();
    if requirement == Requirement::Healthy && unhealthy > 0 {
        let total = rows.len();
        return Err(
            ConnectError::new(format!("{unhealthy} of {total} endpoints are unhealthy")).into(),
        );
    }
    Ok(())
}

/// Describes another endpoint of the same cluster that has another history than `row`.
fn contradiction(row: &Row, rows: &[Row]) -> Option<String> {
    let status = row.status.as_ref()?;
    rows.iter().find_map(|other| {
        let other_status = other.status.as_ref()?;
        let endpoint = &other.endpoint;
        let members = status.member.as_ref().zip(other_status.member.as_ref());
        // Servers that were set up as one site are compared even if their cluster IDs differ,
        // because they were meant to form a single cluster.
        let is_same_site =
            members.is_some_and(|(one, other)| one.site != 0 && one.site == other.site);
        if status.cluster_id != other_status.cluster_id && !is_same_site {
            return None;
        }

        let are_two_leaders =
            status.leader && other_status.leader && status.member_id != other_status.member_id;
        let problem = if members.is_some_and(|(one, other)| one.generation != other.generation) {
            "belongs to another generation of the cluster"
        } else if are_two_leaders {
            "is a leader too"
        } else {
            return None;
        };
        Some(format!(
            "{endpoint} {problem}, so clients see two histories: stop one side"
        ))
    })
}

async fn query_row(dialer: &Dialer, endpoint: &Endpoint, list: &MemberListResponse) -> Row {
    let mut foundationdb = None;
    let fetched = match dialer.connect_to(endpoint).await {
        Ok(client) => fetch_status(client, list, &mut foundationdb).await,
        Err(error) => Err(error),
    };
    row_of(endpoint.url(), fetched, foundationdb)
}

fn row_of(url: &str, fetched: Result<EndpointStatus>, foundationdb: Option<FoundationDb>) -> Row {
    let message = |error: &anyhow::Error| match error.downcast_ref::<Status>() {
        Some(status) => status_message(status),
        None => error.to_string(),
    };
    Row {
        endpoint: url.to_owned(),
        error: fetched.as_ref().err().map(message),
        status: fetched.ok(),
        foundationdb,
    }
}

/// Sets `foundationdb` even if the endpoint has no status, because those figures may show why.
async fn fetch_status(
    mut client: Client,
    list: &MemberListResponse,
    foundationdb: &mut Option<FoundationDb>,
) -> Result<EndpointStatus> {
    let started = Instant::now();
    let response = client.status().await;
    if matches!(&response, Err(error) if error.code() == Code::Unavailable) {
        *foundationdb = FoundationDb::fetch(&client).await;
    }
    let (mut status, summary) = response?;
    let latency = started.elapsed();

    // If the member list has this URL, the response must come from a member that advertises it.
    let advertisers = survey::advertisers(list, client.url());
    let is_expected = advertisers.is_empty() || advertisers.contains(&Identity::of(status.header));
    ensure!(is_expected, Problem::OtherServer(client.url().to_owned()));
    kine::correct_status(&mut client, &mut status).await?;
    let header = status.header.unwrap_or_default();

    // A learner cannot list alarms or tenants, and without a leader the requests would be slow to
    // fail.
    let can_list = !status.is_learner && status.leader != 0;
    let mut alarms = Vec::new();
    if can_list {
        match alarms_of(&mut client, header.member_id).await {
            Ok(names) => alarms = names,
            // The status itself is still valid.
            Err(error) => {
                let error = format!("cannot list alarms: {}", status_message(&error));
                status.errors.push(error);
            }
        }
    }

    // Only kvtool responds to this request, so it also shows the kind of server. Other servers are
    // spared the requests for FoundationDB and compression.
    let mut standby = client.standby_status().await.ok().flatten();
    let server_kind = ServerKind::from_standby_status(standby.as_ref());
    *foundationdb = if server_kind == Some(ServerKind::Kvtool) {
        FoundationDb::fetch(&client).await
    } else {
        None
    };
    if let Some(store) = foundationdb.as_ref() {
        status.errors.extend(store.errors());
    }
    if let Some(standby) = &mut standby {
        status.errors.append(&mut standby.errors);
    }

    let is_readable =
        status.leader != 0 && foundationdb.as_ref().is_none_or(|store| store.available);
    let compression = if server_kind == Some(ServerKind::Kvtool) && is_readable {
        Compression::fetch(&client).await
    } else {
        None
    };
    let tenant_warnings = if can_list {
        tenant_warnings(&client).await
    } else {
        None
    };

    Ok(EndpointStatus {
        tenant_warnings,
        member: summary.map(|summary| RaftMember {
            generation: format!("{:x}", summary.generation.id),
            warnings: summary.warnings,
            site: summary.site,
        }),
        standby: standby.and_then(Standby::of),
        compression,
        member_id: format!("{:x}", header.member_id),
        cluster_id: format!("{:x}", header.cluster_id),
        version: status.version,
        db_size_bytes: status.db_size.max(0) as u64,
        db_size_in_use_bytes: status.db_size_in_use.max(0) as u64,
        leader: status.leader != 0 && status.leader == header.member_id,
        learner: status.is_learner,
        raft_term: status.raft_term,
        raft_index: status.raft_index,
        raft_applied_index: status.raft_applied_index,
        revision: header.revision,
        alarms,
        errors: status.errors,
        latency_ms: round(latency.as_secs_f64() * 1e3, 3),
    })
}

/// Returns the names of the alarms that apply to a member.
async fn alarms_of(client: &mut Client, member_id: u64) -> Result<Vec<String>, Status> {
    let request = client.request(AlarmRequest::default());
    let alarms = client.maintenance.alarm(request).await?.into_inner().alarms;

    // An alarm for member 0 may apply to any member.
    let applicable = alarms
        .iter()
        .filter(|alarm| [0, member_id].contains(&alarm.member_id));
    Ok(applicable.map(|alarm| alarm_name(alarm.alarm)).collect())
}

/// Describes the tenants that cannot work. Returns `None` unless the client is an operator of tenants.
async fn tenant_warnings(client: &Client) -> Option<Vec<String>> {
    let selection = client.selection().await.ok()??;
    if !selection.is_operator {
        return None;
    }

    let listed = timeout(TENANTS_TIMEOUT, list_with_reserved(client)).await;
    let (listed, reserved) = match listed.context("cannot list the instances").flatten() {
        Ok(lists) => lists,
        Err(error) => return Some(vec![error_message(&error)]),
    };

    let alarms = listed.tenants.iter().flat_map(alarm_texts);
    let waits = |name| format!("the tenant {} waits for a restore", some_of(&[name]));
    Some(alarms.chain(reserved.iter().map(waits)).collect())
}

fn alarm_name(alarm: i32) -> String {
    AlarmType::try_from(alarm).map_or_else(
        |_| alarm.to_string(),
        |alarm| alarm.as_str_name().to_owned(),
    )
}

fn draw(rows: &[Row]) -> String {
    let mut table = table(
        &[
            "ENDPOINT", "ID", "VERSION", "DB SIZE", "IN USE", "LEADER", "TERM", "REVISION",
            "INDEX", "ALARMS", "LATENCY",
        ],
        &["DB SIZE", "IN USE", "TERM", "REVISION", "INDEX", "LATENCY"],
    );

    let mut notes = String::new();
    for row in rows {
        let column = |cell: fn(&EndpointStatus) -> String| or_dash(row.status.as_ref().map(cell));
        table.add_row([
            row.endpoint.clone(),
            column(|status| status.member_id.clone()),
            column(|status| status.version.clone()),
            column(|status| bytes(status.db_size_bytes)),
            column(|status| bytes(status.db_size_in_use_bytes)),
            column(|status| role(status).to_owned()),
            column(|status| status.raft_term.to_string()),
            column(|status| status.revision.to_string()),
            column(|status| status.raft_index.to_string()),
            column(|status| join_or_dash(&status.alarms)),
            column(|status| format!("{:.1} ms", status.latency_ms)),
        ]);
        notes += &notes_of(row);
    }
    format!("{}\n{notes}", table.draw().trim_end())
}

/// Returns the lines about an endpoint that are too long for a column, and so follow the table.
/// Each begins with a line break.
fn notes_of(row: &Row) -> String {
    let endpoint = &row.endpoint;
    let status = row.status.as_ref();
    let mut notes = String::new();

    if let Some(standby) = status.and_then(|status| status.standby.as_ref()) {
        notes += &format!("\n{endpoint}: {}", standby.text());
    }

    if let Some(store) = &row.foundationdb {
        notes += &format!("\n{endpoint}: {}", store.text());
        for (index, library) in store.libraries.iter().enumerate() {
            if library.error.is_some() {
                continue;
            }
            let role = if index == 0 { "main" } else { "external" };
            let version = library.version.as_deref().unwrap_or("?").escape_debug();
            let path = library.path.escape_debug();
            notes += &format!("\n{endpoint}: {role} client library {version} ({path})");
        }
    }

    if let Some(status) = status {
        if let Some(text) = status.compression.as_ref().and_then(Compression::text) {
            notes += &format!("\n{endpoint}: {text}");
        }

        let of_member = status.member.iter().flat_map(|member| &member.warnings);
        let of_tenants = status.tenant_warnings.iter().flatten();
        for warning in of_member.chain(of_tenants) {
            notes += &format!("\n{endpoint}: warning: {warning}");
        }
    }

    let reported = row.status.iter().flat_map(|status| &status.errors);
    for error in row.error.iter().chain(reported) {
        if error.contains(endpoint) {
            notes += &format!("\n{error}");
        } else {
            notes += &format!("\n{endpoint}: {error}");
        }
    }
    notes
}

fn role(status: &EndpointStatus) -> &'static str {
    match (status.leader, status.learner) {
        (true, _) => "yes",
        (false, true) => "learner",
        (false, false) => "no",
    }
}

fn join_or_dash(list: &[String]) -> String {
    if list.is_empty() {
        "-".to_owned()
    } else {
        list.join(", ")
    }
}
