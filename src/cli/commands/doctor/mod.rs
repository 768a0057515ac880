//! `kvtool doctor`: says why a cluster is full or slow.
//!
//! `members` observes a running cluster with `probe`, `measures` and `agreement`, and `space` reads
//! what fills a database. `findings` judges those facts: the space with `usage`, and the members
//! with `health`, which combines `causes`, `symptoms` and `risks`. `shards` checks the groups of a
//! sharded service, `tenants` those of a server, and `text` draws the report.

mod agreement;
mod causes;
mod findings;
mod health;
mod measures;
mod members;
mod probe;
mod risks;
mod shards;
mod space;
mod symptoms;
mod tenants;
mod text;
mod usage;

use super::top;
use crate::advice::{Explanation, OWN_FLAGS};
use crate::cli::habits;
use crate::client::errors::error_message;
use crate::client::split::Split;
use crate::client::{Client, ConnectError, Dialer};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::snapshot::matches_hash;
use crate::kubernetes::key::DEFAULT_PREFIX;
use crate::output::OutputArgs;
use crate::source::{HashCheck, OperandArgs, Source};
use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;
use std::collections::BTreeSet;
use std::time::Duration;

/// Find out why a cluster is full or slow
///
/// Shows the live, history and free bytes, the resources and keys behind them, and who writes those.
/// It reports slow and failing requests, members that are down, restart, differ or cannot reach each
/// other, alarms and expiring certificates. It names a disk, the network, expensive lists or
/// FoundationDB as the cause only with evidence. Each finding has the next command. It changes
/// nothing. The keys of a running etcd are read from a snapshot in TMPDIR. On the master of a
/// sharded service, it also reports groups that are unhealthy or far from even, and a change that
/// is stuck. For an operator, it reports each tenant that has an alarm or is nearly full.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool doctor --endpoints http://10.0.0.1:2379
  kvtool doctor --no-keys --interval 1m
  kvtool doctor backup.db.gz
  kvtool doctor -o json | jq -r '.findings[].kind'

The exit code is 0 without findings, 1 with findings, and 3 if no member responds. If anything
could not be checked, the last line begins with \"incomplete\".

JSON and YAML fields (null if unknown):
  source, findings, not_checked, alarms, members, certificates, database, space
  findings: kind, evidence, advice, command
  members: name, endpoint, role, errors, lag_revisions, read_ms, sync and round_trip (each with
    period, p50_ms and p99_ms), leader_changes, uptime_seconds
  certificates: name, expires_in_seconds
  database (of the fullest member): size_bytes, free_bytes, quota_bytes
  space: revision, live_bytes, history_bytes, resources and keys (each with name,
    live_bytes, history_bytes and writer)")]
pub struct DoctorArgs {
    /// How long to observe a running cluster
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = top::interval)]
    interval: Duration,
    /// Do not read or hash the keys and their history
    #[arg(long, conflicts_with_all = ["snapshot", "data_dir", "store"])]
    no_keys: bool,
    /// Number of resources and of keys to show
    #[arg(long, value_name = "ROWS", default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=100))]
    top: u8,
    /// Ignore the writes after this revision
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// The --etcd-prefix of kube-apiserver
    #[arg(long, value_name = "TEXT", default_value = DEFAULT_PREFIX)]
    etcd_prefix: String,
    /// Where to fetch /metrics, one URL per endpoint [default: the endpoints]
    #[arg(long, value_name = "URL,...", value_delimiter = ',')]
    metrics_urls: Vec<String>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    source: OperandArgs,
}

#[derive(Default, Serialize)]
struct Report {
    source: String,
    findings: Vec<findings::Finding>,
    not_checked: Vec<String>,
    alarms: BTreeSet<String>,
    members: Vec<members::Member>,
    certificates: Vec<members::Certificate>,
    database: Option<Database>,
    space: Option<space::Space>,
    #[serde(skip)]
    difference: Option<agreement::Difference>,
    #[serde(skip)]
    splits: Vec<Split>,
    #[serde(skip)]
    service: shards::ServiceFacts,
    #[serde(skip)]
    tenant_problems: Vec<String>,
    /// Whether `database` includes tenants, whose keys `space` leaves out.
    #[serde(skip)]
    has_tenants: bool,
    /// Whether the source is a snapshot that does not match the hash at its end.
    #[serde(skip)]
    fails_hash: bool,
}

#[derive(Clone, Copy, Default, Serialize)]
struct Database {
    size_bytes: u64,
    free_bytes: u64,
    quota_bytes: Option<u64>,
    /// Whether `size_bytes` is only what is in use, because the quota does not count free space.
    #[serde(skip)]
    is_size_in_use: bool,
}

impl Database {
    /// Returns the column under which `kvtool status` shows the same size.
    fn size_column(self) -> &'static str {
        if self.is_size_in_use {
            "IN USE"
        } else {
            "DB SIZE"
        }
    }

    fn quota_percent(&self) -> Option<u64> {
        self.size_bytes
            .saturating_mul(100)
            .checked_div(self.quota_bytes?)
    }
}

pub(crate) async fn run(mut args: DoctorArgs, connection_flags: Vec<String>) -> Result<()> {
    let (location, revision) = args.source.state(args.rev)?;
    args.rev = revision;
    let source = Source::open(&location, HashCheck::Skip).await?;
    let mut report = Report {
        source: location.to_string(),
        ..Report::default()
    };

    let is_running = matches!(source, Source::Server(_));
    let mut client = None;
    let mut scope = Scope::Keyspace;
    if let Source::Server(server) = &source {
        // This comes first, so that the reading of the keys does not affect the measurements.
        client = Box::pin(members::observe(server, &args, &mut report)).await?;
        let doubts = report.members.iter().flat_map(causes::doubts);
        report.not_checked.extend(doubts);

        if let Some(client) = &client {
            match Box::pin(observe_scope(&server.dialer, client, &args, &mut report)).await {
                Ok(found) => scope = found,
                Err(error) => {
                    let reason = error_message(&error);
                    let unchecked = format!("the tenants or groups: {reason}");
                    report.not_checked.push(unchecked);
                }
            }
        }
    } else if let Source::Snapshot(snapshot) = &source {
        report.fails_hash = matches_hash(&snapshot.file, &|_| ())? == Some(false);
        let alarms = snapshot.reader.alarms()?;
        for member in &alarms {
            let name = member.alarm().as_str_name();
            report.alarms.insert(name.to_owned());
        }
    }

    if !args.no_keys && is_running && client.is_none() {
        report
            .not_checked
            .push("the keys: no member can serve them".to_owned());
    } else if !args.no_keys {
        match space::read(&source, client.as_ref(), &args).await {
            Ok(space) => report.space = Some(space),
            Err(error) if client.is_none() => return Err(error),
            Err(error) => report
                .not_checked
                .push(format!("the keys: {}", error_message(&error))),
        }
    }

    // etcd updates its size in use only when it writes, so a full one does not show what a
    // compaction has freed. The pages of its snapshot do.
    if let Some((size_bytes, used)) = report.space.as_ref().and_then(|space| space.page_bytes) {
        let database = report.database.get_or_insert_default();
        database.size_bytes = database.size_bytes.max(size_bytes);
        database.free_bytes = database.size_bytes.saturating_sub(used);
    }

    report.findings = findings::judge(&report);
    // A pasted command must not compact whichever server has the default endpoint. A file does not
    // say where its cluster is, so its commands get a placeholder that a shell rejects.
    let flags = if is_running {
        habits::with_endpoints(connection_flags, args.source.flags.name())
    } else {
        vec![OWN_FLAGS.to_owned()]
    };
    for finding in &mut report.findings {
        if scope != Scope::Keyspace {
            finding.limit_to_own_keyspace();
        }
        finding.add_flags(&flags);
    }

    // If no server has accepted this client, its flags may be wrong, and the cluster healthy.
    let is_unreached = |member: &members::Member| member.state == members::State::Unreachable;
    let printed = if is_running && report.members.iter().all(is_unreached) {
        Ok(())
    } else {
        args.output
            .print(&report, |report| text::draw(report, &flags))
    };

    if is_running {
        ensure_any_responds(&report.members)?;
    }

    let mut kinds = Vec::from_iter(
        report
            .findings
            .iter()
            .map(|finding| finding.kind.to_string()),
    );
    kinds.dedup();
    ensure!(kinds.is_empty(), "found: {}", kinds.join(", "));
    printed
}

/// Checks the groups or tenants that the address stands for, and returns its scope.
async fn observe_scope(
    dialer: &Dialer,
    client: &Client,
    args: &DoctorArgs,
    report: &mut Report,
) -> Result<Scope> {
    let scope = Scope::of(dialer, client).await?;
    match scope {
        Scope::Service => report.service = shards::observe(dialer, args).await?,
        Scope::Tenants => {
            report.has_tenants = true;
            report.tenant_problems = tenants::observe(client).await?;
            if !args.no_keys {
                let unchecked = "the keys of the tenants: choose one with --tenant";
                report.not_checked.push(unchecked.to_owned());
            }
        }
        Scope::Keyspace | Scope::Group(_) => {}
    }
    Ok(scope)
}

/// Fails unless a member has reported its own status, or the state of FoundationDB.
fn ensure_any_responds(members: &[members::Member]) -> Result<(), ConnectError> {
    let is_up = |member: &members::Member| match member.state {
        members::State::Up(_) => true,
        members::State::Unresponsive => member.probes.foundationdb.is_some(),
        _ => false,
    };
    if members.iter().any(is_up) {
        return Ok(());
    }

    // The report has already shown the steps of any advice.
    let without_steps = |error: Explanation| match error.advice() {
        Some(advice) => advice.situation.clone(),
        None => error.to_string(),
    };
    let errors = members.iter().map(|member| {
        let errors = Vec::from_iter(member.explanations().map(without_steps));
        format!("{}: {}", member.name, errors.join("; "))
    });
    Err(ConnectError::new(Vec::from_iter(errors).join("; ")))
}
