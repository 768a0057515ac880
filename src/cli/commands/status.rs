//! `kvtool status`: reports the status of each endpoint.

use super::tenant_load::alarm_texts;
use crate::cli::exit::is_unavailable;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::{error_message, status_message};
use crate::client::survey::{self, Identity, Problem};
use crate::client::{Client, ConnectError, Dialer, foundationdb, kine};
use crate::output::{OutputArgs, bytes, or_dash, progress, round, table};
use crate::pb::etcdserverpb::{AlarmRequest, AlarmType, Member, MemberListResponse};
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::pb::kvtool::admin::v1::{GetCompressionRequest, GetFoundationDbRequest};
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
        let found = backend.get_compression(request).await.ok()?.into_inner();
        Some(Self {
            enabled: found.is_enabled,
            value_bytes: found.value_bytes,
            stored_bytes: found.stored_bytes,
        })
    }

    fn text(&self) -> Option<String> {
        if !self.enabled {
            return Some(
                "values are not compressed: see `kvtool enable-compression --help`".into(),
            );
        }
        (self.stored_bytes < self.value_bytes).then(|| {
            let saved = 100 - 100 * self.stored_bytes / self.value_bytes;
            let sample = bytes(self.value_bytes);
            format!(
                "compression saves {saved}% of the last {sample} of values; etcd would need a \
                 larger quota, which `kvtool snapshot save` prints"
            )
        })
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
        let known = [
            self.fault_tolerance
                .map(|faults| format!("fault tolerance {faults}")),
            self.commit_seconds
                .map(|seconds| format!("commit latency {:.1} ms", seconds * 1e3)),
            self.free_bytes.map(|free| format!("{} free", bytes(free))),
            self.limited_by.as_ref().map(throttling),
        ];
        match Vec::from_iter(known.into_iter().flatten()).join(", ") {
            known if known.is_empty() => "FoundationDB has not reported its status".to_owned(),
            known => format!("FoundationDB last reported {known}"),
        }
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

pub(crate) async fn run(args: StatusArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let (started, spinner) = (Instant::now(), args.wait.map(|_| progress::status()));
    let rows = loop {
        let may_wait = || args.wait.is_some_and(|limit| started.elapsed() < limit);
        let problem = match query_rows(&dialer, &args).await {
            Ok(rows) => match verdict(&rows, true) {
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
    // A script may check several clusters at once, so this does not fail --check.
    if let count @ 2.. = HashSet::<_>::from_iter(statuses.map(|status| &status.cluster_id)).len() {
        progress::warn(format_args!(
            "the endpoints belong to {count} separate clusters, whose IDs -o json shows"
        ));
    }

    // A closed pipe counts as success, so it must not hide the verdict.
    verdict(&rows, args.check || args.wait.is_some()).and(printed)
}

async fn query_rows(dialer: &Dialer, args: &StatusArgs) -> Result<Vec<Row>> {
    let mut endpoints = Vec::new();
    let mut unusable = Vec::new();
    let mut list = MemberListResponse::default();
    let mut lister = None;
    if args.cluster {
        list = survey::list(lister.insert(dialer.connect().await?)).await?;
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
    // A URL that several members advertise leads to only one of them.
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
    // The responses may come from before and after a change of leader.
    if rows.iter().any(|row| contradiction(row, &rows).is_some()) {
        rows = query().await;
    }
    let contradictions = Vec::from_iter(rows.iter().map(|row| contradiction(row, &rows)));
    for (row, error) in rows.iter_mut().zip(contradictions) {
        (row.status.iter_mut()).for_each(|it| it.errors.extend(error.clone()));
    }
    // Servers on FoundationDB form no quorum, and one that was killed stays listed for a while.
    if let Some(client) = lister.filter(|_| !hidden.is_empty())
        && foundationdb::State::ask(client.transport).await.is_some()
    {
        hidden.clear();
    }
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
    rows.extend(unusable);
    Ok(rows)
}

fn verdict(rows: &[Row], needs_health: bool) -> Result<()> {
    let unreachable = rows.iter().filter(|row| row.status.is_none()).count();
    if unreachable > 0 {
        let all = rows.len();
        return Err(ConnectError::new(format!(
            "{unreachable} of {all} endpoints returned no status"
        ))
        .into());
    }

    let is_healthy = |row: &&Row| {
        row.status
            .as_ref()
            .is_some_and(|status| status.errors.is_empty())
    };
    let unhealthy = rows.len() - rows.iter().filter(is_healthy).count();
    if needs_health && unhealthy > 0 {
        let all = rows.len();
        return Err(
            ConnectError::new(format!("{unhealthy} of {all} endpoints are unhealthy")).into(),
        );
    }
    Ok(())
}

/// Describes another endpoint of the same cluster that has another history than `row`.
fn contradiction(row: &Row, rows: &[Row]) -> Option<String> {
    let own = row.status.as_ref()?;
    rows.iter().find_map(|other| {
        let (theirs, endpoint) = (other.status.as_ref()?, &other.endpoint);
        let members = own.member.as_ref().zip(theirs.member.as_ref());
        let is_same_site =
            members.is_some_and(|(own, theirs)| own.site != 0 && own.site == theirs.site);
        if own.cluster_id != theirs.cluster_id && !is_same_site {
            return None;
        }

        let problem = if members.is_some_and(|(own, theirs)| own.generation != theirs.generation) {
            "belongs to another generation of the cluster"
        } else if own.leader && theirs.leader && own.member_id != theirs.member_id {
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
    let meant = survey::advertisers(list, client.url());
    let is_meant = meant.is_empty() || meant.contains(&Identity::of(status.header));
    ensure!(is_meant, Problem::OtherServer(client.url().to_owned()));
    kine::correct_status(&mut client, &mut status).await?;
    let header = status.header.unwrap_or_default();
    let alarms = match status.is_learner || status.leader == 0 {
        // A learner cannot list alarms, and without a leader the request would be slow to fail.
        true => Vec::new(),
        false => {
            let request = client.request(AlarmRequest::default());
            match client.maintenance.alarm(request).await {
                Ok(response) => response.into_inner().alarms,
                // The status itself is still valid.
                Err(error) => {
                    let error = format!("cannot list alarms: {}", status_message(&error));
                    status.errors.push(error);
                    Vec::new()
                }
            }
        }
    };
    let standby = client.standby_status().await.ok().flatten();
    // Only kvtool reports on standbys, so no other server gets a further request.
    *foundationdb = match standby {
        Some(_) => FoundationDb::fetch(&client).await,
        None => None,
    };
    if foundationdb.as_ref().is_some_and(|it| !it.available) {
        status.errors.push("FoundationDB is unavailable".to_owned());
    }
    for Library { path, error, .. } in foundationdb.iter().flat_map(|it| &it.libraries) {
        let text = |error| format!("the client library {path} is unusable: {error}");
        status.errors.extend(error.as_ref().map(text));
    }
    let is_readable = status.leader != 0 && foundationdb.as_ref().is_none_or(|it| it.available);
    let compression = match standby {
        Some(_) if is_readable => Compression::fetch(&client).await,
        _ => None,
    };
    let standby = standby.and_then(|standby| {
        status.errors.extend(standby.errors);
        let record = standby.record.filter(|it| !it.is_promoted())?;
        Some(Standby {
            stopped: Some(standby.stopped).filter(|it| !it.is_empty()),
            lag_revisions: standby.lag_revisions,
            lag_seconds: standby.lag_ms as f64 / 1e3,
            proxy: standby.proxy,
            switching: record.is_switching(),
        })
    });
    Ok(EndpointStatus {
        tenant_warnings: match status.is_learner || status.leader == 0 {
            true => None,
            false => tenant_warnings(&client).await,
        },
        member: summary.map(|it| RaftMember {
            generation: format!("{:x}", it.generation.id),
            warnings: it.warnings,
            site: it.site,
        }),
        standby,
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
        alarms: alarms
            .iter()
            // An alarm for member 0 may apply to any member.
            .filter(|alarm| [0, header.member_id].contains(&alarm.member_id))
            .map(|alarm| alarm_name(alarm.alarm))
            .collect(),
        errors: status.errors,
        latency_ms: round(latency.as_secs_f64() * 1e3, 3),
    })
}

/// Describes the tenants that cannot work. Returns `None` unless the client is an operator of tenants.
async fn tenant_warnings(client: &Client) -> Option<Vec<String>> {
    client.selection().await.ok()?.filter(|it| it.is_operator)?;
    let listed = timeout(TENANTS_TIMEOUT, list_with_reserved(client)).await;
    Some(
        match listed.context("cannot list the instances").flatten() {
            Ok((listed, reserved)) => {
                let alarms = listed.tenants.iter().flat_map(alarm_texts);
                let waits = |name| format!("the tenant {} waits for a restore", some_of(&[name]));
                alarms.chain(reserved.iter().map(waits)).collect()
            }
            Err(error) => vec![error_message(&error)],
        },
    )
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
        let of = |cell: fn(&EndpointStatus) -> String| or_dash(row.status.as_ref().map(cell));
        table.add_row([
            row.endpoint.clone(),
            of(|status| status.member_id.clone()),
            of(|status| status.version.clone()),
            of(|status| bytes(status.db_size_bytes)),
            of(|status| bytes(status.db_size_in_use_bytes)),
            of(|status| role(status).to_owned()),
            of(|status| status.raft_term.to_string()),
            of(|status| status.revision.to_string()),
            of(|status| status.raft_index.to_string()),
            of(|status| join_or_dash(&status.alarms)),
            of(|status| format!("{:.1} ms", status.latency_ms)),
        ]);
        if let Some(standby) = row.status.as_ref().and_then(|it| it.standby.as_ref()) {
            notes += &format!(
                "\n{}: {} standby, {} revisions and {:.1} s behind its source{}",
                row.endpoint,
                if standby.proxy {
                    "proxy and"
                } else {
                    "read-only"
                },
                standby.lag_revisions,
                standby.lag_seconds,
                if standby.switching {
                    "; a switch is in progress"
                } else {
                    ""
                },
            );
        }
        if let Some(store) = &row.foundationdb {
            notes += &format!("\n{}: {}", row.endpoint, store.text());
            for (index, library) in store
                .libraries
                .iter()
                .enumerate()
                .filter(|it| it.1.error.is_none())
            {
                let role = if index == 0 { "main" } else { "external" };
                let version = library.version.as_deref().unwrap_or("?").escape_debug();
                let path = library.path.escape_debug();
                notes += &format!(
                    "\n{}: {role} client library {version} ({path})",
                    row.endpoint
                );
            }
        }
        if let Some(text) = (row.status.as_ref()).and_then(|it| it.compression.as_ref()?.text()) {
            notes += &format!("\n{}: {text}", row.endpoint);
        }
        let member = row.status.as_ref().and_then(|it| it.member.as_ref());
        let of_tenants = row
            .status
            .iter()
            .flat_map(|it| it.tenant_warnings.iter().flatten());
        for warning in member.iter().flat_map(|it| &it.warnings).chain(of_tenants) {
            notes += &format!("\n{}: warning: {warning}", row.endpoint);
        }
        // Error messages are too long for a column, so they follow the table.
        let own = row.status.iter().flat_map(|response| &response.errors);
        for error in row.error.iter().chain(own) {
            notes += &match error.contains(&row.endpoint) {
                true => format!("\n{error}"),
                false => format!("\n{}: {error}", row.endpoint),
            };
        }
    }
    format!("{}\n{notes}", table.draw().trim_end())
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
