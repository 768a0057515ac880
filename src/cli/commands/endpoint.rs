//! `kvtool endpoint`: etcdctl's three questions to each endpoint, with its lines and JSON fields.

use super::alarm;
use super::keys::print::{header, without_defaults};
use super::reply::{Reply, Style};
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::error_message;
use crate::client::{self, Client, ConnectError, Dialer, kine, survey};
use crate::error::Error;
use crate::output::encoding::printable_key;
use crate::output::{bytes, progress, table};
use crate::pb::etcdserverpb::HashKvRequest;
use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand};
use futures_util::future::join_all;
use serde_json::{Value, json};
use std::time::Instant;

/// Ask each endpoint for its health, status or hash, as etcdctl does
///
/// These commands are for scripts that parse etcdctl's output. `kvtool status` and `kvtool check` say
/// more, and cover tenants and sharded services.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool endpoint health --cluster
  kvtool endpoint status -o json | jq '.[0].Status.header.revision'")]
pub(crate) struct EndpointArgs {
    /// Ask every member of the cluster
    #[arg(long, global = true)]
    cluster: bool,
    #[command(subcommand)]
    question: Question,
}

#[derive(Debug, Subcommand)]
enum Question {
    /// Check that each endpoint has a quorum, and that there is no alarm
    ///
    /// The exit code is 3 if an endpoint is unhealthy.
    #[command(after_help = "\
Examples:
  kvtool endpoint health --cluster

JSON and YAML fields:
  One record per endpoint: endpoint, health (true or false), took, and error if there is one")]
    Health {
        #[command(flatten)]
        common: Common,
    },
    /// Show what each endpoint reports about itself
    ///
    /// A line has the columns of etcdctl 3.7, which `-o table` names.
    #[command(after_help = "\
Examples:
  kvtool endpoint status --cluster -o table

JSON and YAML fields:
  One record per endpoint that has responded: Endpoint, and Status with header, version, dbSize,
  dbSizeInUse, dbSizeQuota, leader, raftIndex, raftTerm, raftAppliedIndex, errors, isLearner,
  storageVersion and downgradeInfo. A field that is zero or empty is absent.")]
    Status {
        #[command(flatten)]
        common: Common,
    },
    /// Show the hash of the history at each endpoint
    ///
    /// Hashes can be compared only if their revisions and their compacted revisions are equal.
    /// A hash covers one keyspace. For all tenants or a sharded service, use `kvtool check`.
    #[command(after_help = "\
Examples:
  kvtool endpoint hashkv --cluster --rev 4711

JSON and YAML fields:
  One record per endpoint that has responded: Endpoint, and HashKV with header, hash,
  compact_revision and hash_revision")]
    Hashkv {
        /// Hash the history up to this revision [default: the latest]
        #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(0..))]
        rev: Option<i64>,
        #[command(flatten)]
        common: Common,
    },
}

#[derive(Debug, Args)]
struct Common {
    /// Output format
    #[arg(short, long, value_name = "FORMAT", value_enum, default_value_t = Style::Simple)]
    output: Style,
    #[command(flatten)]
    client: ClientArgs,
}

const HEALTH_COLUMNS: &[&str] = &["ENDPOINT", "HEALTH", "TOOK", "ERROR"];
const HASH_COLUMNS: &[&str] = &["ENDPOINT", "HASH", "HASH REVISION"];
const STATUS_COLUMNS: &[&str] = &[
    "ENDPOINT",
    "ID",
    "VERSION",
    "STORAGE VERSION",
    "DB SIZE",
    "IN USE",
    "NOT IN USE",
    "QUOTA",
    "IS LEADER",
    "IS LEARNER",
    "TERM",
    "INDEX",
    "APPLIED INDEX",
    "ERRORS",
    "DOWNGRADE TARGET",
    "DOWNGRADE ENABLED",
];

/// What is printed about one endpoint.
struct Row {
    line: String,
    cells: Vec<String>,
    json: Value,
}

impl Row {
    fn new(cells: Vec<String>, json: Value) -> Self {
        let line = cells.join(", ");
        Self { line, cells, json }
    }
}

pub(crate) async fn run(EndpointArgs { cluster, question }: EndpointArgs) -> Result<()> {
    let (Question::Health { common }
    | Question::Status { common }
    | Question::Hashkv { common, .. }) = &question;
    let dialer = Dialer::new(&common.client)?;
    let endpoints = if cluster {
        members(&dialer).await?
    } else {
        dialer.endpoints().to_vec()
    };

    let asked = endpoints.iter().map(|endpoint| {
        // As in etcdctl, a given endpoint keeps its spelling.
        let url = if cluster {
            endpoint.url()
        } else {
            dialer.args.spelling_of(endpoint)
        };
        question.ask(&dialer, endpoint, url)
    });
    let mut rows = Vec::new();
    let mut failures = 0;
    for (row, problem) in join_all(asked).await {
        rows.extend(row);
        if let Some(problem) = problem {
            progress::note(problem);
            failures += 1;
        }
    }

    let printed = print(&rows, question.columns(), common.output);
    let count = endpoints.len();
    ensure!(
        failures == 0,
        ConnectError::new(format!("{failures} of {count} endpoints have failed"))
    );
    printed
}

/// Returns the endpoints that the members advertise.
async fn members(dialer: &Dialer) -> Result<Vec<Endpoint>> {
    let mut endpoints = Vec::new();
    for member in survey::list(&dialer.connect().await?).await?.members {
        endpoints.extend(survey::advertised(dialer, &member.client_ur_ls)?);
    }
    ensure!(
        !endpoints.is_empty(),
        "no member advertises a client URL: leave out --cluster"
    );
    Ok(endpoints)
}

impl Question {
    fn columns(&self) -> &'static [&'static str] {
        match self {
            Self::Health { .. } => HEALTH_COLUMNS,
            Self::Status { .. } => STATUS_COLUMNS,
            Self::Hashkv { .. } => HASH_COLUMNS,
        }
    }

    /// Returns what to print about an endpoint, and why it has failed if it has.
    async fn ask(
        &self,
        dialer: &Dialer,
        endpoint: &Endpoint,
        url: &str,
    ) -> (Option<Row>, Option<String>) {
        let started = Instant::now();
        let connected = dialer.connect_to(endpoint);

        let row = match self {
            Self::Health { .. } => {
                let checked = async { check_health(connected.await?).await }.await;
                let error = checked.err().map(|error| error_message(&error));
                let problem = error
                    .as_ref()
                    .map(|error| format!("{url} is unhealthy: {error}"));
                return (Some(health(url, started, error)), problem);
            }
            Self::Status { .. } => async { status(url, connected.await?).await }.await,
            Self::Hashkv { rev, .. } => async { hash(url, connected.await?, *rev).await }.await,
        };
        match row {
            Ok(row) => (Some(row), None),
            Err(error) => (None, Some(format!("{url}: {}", error_message(&error)))),
        }
    }
}

async fn check_health(mut client: Client) -> Result<()> {
    // A server checks the permission only after it has confirmed its quorum.
    if let Err(status) = client::header(&mut client, kine::HEALTH_KEY).await
        && Error::relayed(status.code(), status.message()) != Error::PermissionDenied
    {
        bail!(status);
    }

    if let Some(raised) = alarm::list(&client).await?.first() {
        bail!("the alarm {} is active", raised.alarm().as_str_name());
    }
    Ok(())
}

fn health(url: &str, started: Instant, error: Option<String>) -> Row {
    let took = format!("{:.3}ms", started.elapsed().as_secs_f64() * 1e3);
    let is_healthy = error.is_none();
    let mut json = json!({"endpoint": url, "health": is_healthy, "took": took});
    let mut line = String::new();
    match &error {
        Some(error) => json["error"] = json!(error),
        None => line = format!("{url} is healthy: successfully committed proposal: took = {took}"),
    }

    let error = error.unwrap_or_default();
    let cells = vec![url.to_owned(), is_healthy.to_string(), took, error];
    Row { line, cells, json }
}

async fn status(url: &str, client: Client) -> Result<Row> {
    let (status, _) = client.status().await?;
    let id = status.header.unwrap_or_default().member_id;
    let downgrade = status.downgrade_info.clone().unwrap_or_default();
    let size = |count: i64| bytes(count.max(0).cast_unsigned());
    let used_percent = (100 * status.db_size_in_use).checked_div(status.db_size);

    let cells = [
        url.to_owned(),
        format!("{id:x}"),
        status.version.clone(),
        status.storage_version.clone(),
        size(status.db_size),
        size(status.db_size_in_use),
        format!("{}%", 100 - used_percent.unwrap_or(100)),
        size(status.db_size_quota),
        (status.leader == id).to_string(),
        status.is_learner.to_string(),
        status.raft_term.to_string(),
        status.raft_index.to_string(),
        status.raft_applied_index.to_string(),
        status.errors.join(", "),
        downgrade.target_version.clone(),
        downgrade.enabled.to_string(),
    ];
    let cells = cells.map(|cell| printable_key(cell.as_bytes()));

    let downgrade = status.downgrade_info.map(|info| {
        without_defaults(json!({"enabled": info.enabled, "targetVersion": info.target_version}))
    });
    let fields = without_defaults(json!({
        "header": header(status.header), "version": status.version, "dbSize": status.db_size,
        "leader": status.leader, "raftIndex": status.raft_index, "raftTerm": status.raft_term,
        "raftAppliedIndex": status.raft_applied_index, "errors": status.errors,
        "dbSizeInUse": status.db_size_in_use, "isLearner": status.is_learner,
        "storageVersion": status.storage_version, "dbSizeQuota": status.db_size_quota,
        "downgradeInfo": downgrade,
    }));
    let json = json!({"Endpoint": url, "Status": fields});
    Ok(Row::new(cells.into(), json))
}

async fn hash(url: &str, mut client: Client, revision: Option<i64>) -> Result<Row> {
    // The server reads its whole history, so the request has no timeout.
    let revision = revision.unwrap_or_default();
    let response = client.maintenance.hash_kv(HashKvRequest { revision }).await;
    let hashed = response?.into_inner();

    let cells = vec![
        url.to_owned(),
        hashed.hash.to_string(),
        hashed.hash_revision.to_string(),
    ];
    let fields = without_defaults(json!({
        "header": header(hashed.header), "hash": hashed.hash,
        "compact_revision": hashed.compact_revision, "hash_revision": hashed.hash_revision,
    }));
    let json = json!({"Endpoint": url, "HashKV": fields});
    Ok(Row::new(cells, json))
}

fn print(rows: &[Row], columns: &[&str], style: Style) -> Result<()> {
    let text = if style == Style::Table {
        let mut table = table(columns, &[]);
        for row in rows {
            table.add_row(&row.cells);
        }
        table.draw()
    } else {
        let lines = rows.iter().map(|row| row.line.as_str());
        Vec::from_iter(lines.filter(|line| !line.is_empty())).join("\n")
    };
    let json = rows.iter().map(|row| row.json.clone()).collect();
    Reply { text, json }.print(&style.output())
}
