//! `kvtool status`: reports the status of each endpoint.
//!
//! Each endpoint gives one `Row`. A row without a status is unreachable, which always fails the
//! command. A row whose status has errors is unhealthy, which fails only `--check` and `--wait`.
//!
//! - `row`: the fields of a row.
//! - `endpoint`: queries one endpoint.
//! - `cluster`: chooses the endpoints, and adds the errors that only a comparison of them shows.
//! - `groups`: repeats the query for each cluster of a sharded service.
//! - `text`: draws the rows.

mod cluster;
mod endpoint;
mod groups;
mod row;
mod text;

use super::scope::ScopeArgs;
use crate::cli::exit::is_unavailable;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::{ConnectError, Dialer};
use crate::copy::upstream::scope::Scope;
use crate::output::{OutputArgs, progress};
use anyhow::Result;
use clap::Args;
use cluster::query_rows;
use row::Row;
use std::collections::HashSet;
use std::time::{Duration, Instant};
use text::draw;
use tokio::time::sleep;

/// The pause between two attempts of `--wait`.
const WAIT_PAUSE: Duration = Duration::from_millis(100);

/// Show the status of each endpoint
///
/// Queries all endpoints concurrently for their version, size, leader, revision and alarms. If an
/// endpoint does not respond, its row shows the error and the exit code is 3. At the master of a
/// sharded service, the command also queries each group.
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
  Only for kvtool: release (version is that of the etcd which it reports to clients)
  Only for a Raft member of kvtool: generation (a hexadecimal string) and warnings
  Only for an operator of tenants: tenant_warnings (why tenants cannot work; errors with --check)
  Only for a standby: standby, with lag_revisions, lag_seconds, proxy, switching and stopped
  (null, or why it copies nothing: cluster, compacted, fenced, history, restored or users)
  Only for administrators of kvtool: compression, with enabled, and the value_bytes and stored_bytes
  of the values that were written last
  Only on FoundationDB, for administrators, also after an error: foundationdb, with available,
  libraries (path, version and error of each client library, the main one first),
  fault_tolerance, limited_by, commit_seconds and free_bytes (the last four are null if unknown)
  For a sharded service: master and groups (each with name, error, problem and endpoints, the records)")]
pub struct StatusArgs {
    /// Exit with code 3 if an endpoint is unhealthy
    ///
    /// An endpoint is unhealthy if it reports an error, such as an alarm, a missing leader, or
    /// fewer voters than --cluster-size for longer than a join takes. The check also fails if the
    /// endpoints look like one cluster but have separate histories, as members do that were
    /// restored without --initial-cluster.
    ///
    /// At a master, it fails if a group cannot serve all its partitions. For an operator, it fails
    /// if a tenant has an alarm, waits for a restore, or has lost its trusted CA. Add
    /// --own-keyspace to check only the server.
    #[arg(long)]
    check: bool,
    /// Wait until all endpoints are healthy, for at most this long [default: 1m]
    ///
    /// With --check, they must also not be separate clusters that look like one, and no tenant may
    /// wait for a restore.
    /// Prints only the last status. The exit code is 3 if the time runs out. An attempt that has
    /// begun by then may finish. If a server rejects the credentials, the command fails at once.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, default_missing_value = "1m", value_parser = crate::units::duration::parse)]
    wait: Option<Duration>,
    /// Query every member of the cluster
    ///
    /// Uses the client URLs in the member list. A voter that has never started fails --check. If
    /// --endpoints uses TLS, URLs without TLS are not used.
    #[arg(long)]
    cluster: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

impl StatusArgs {
    fn requirement(&self) -> Requirement {
        if self.check || self.wait.is_some() {
            Requirement::Healthy
        } else {
            Requirement::Reachable
        }
    }
}

pub(crate) async fn run(args: StatusArgs, connection_flags: Vec<String>) -> Result<()> {
    let started = Instant::now();
    let requested = args.scope.requested();
    if requested == Some(Scope::Service) {
        return Box::pin(groups::run(&args, started)).await;
    }

    let dialer = Dialer::new(&args.client)?;
    let spinner = args.wait.map(|_| progress::status());
    let rows = loop {
        let may_wait = || args.wait.is_some_and(|limit| started.elapsed() < limit);
        let problem = match query_rows(&dialer, &args).await {
            Ok(mut rows) => {
                let scope = match requested.clone() {
                    Some(scope) => scope,
                    None => scope_of(&dialer, &mut rows).await,
                };
                match scope {
                    Scope::Service => {
                        drop(spinner);
                        return Box::pin(groups::run(&args, started)).await;
                    }
                    Scope::Tenants => require_healthy_tenants(&mut rows, &args),
                    Scope::Keyspace | Scope::Group(_) => {}
                }
                match verdict(&rows, Requirement::Healthy) {
                    Err(problem) if may_wait() && first_denial(&rows).is_none() => problem,
                    _ => break rows,
                }
            }
            Err(error) if is_unavailable(&error) && may_wait() => error,
            Err(error) => return Err(error),
        };
        if let Some(spinner) = &spinner {
            spinner.set_message(format!("waiting: {problem}"));
        }
        sleep(WAIT_PAUSE).await;
    };
    drop(spinner);

    let printed = args
        .output
        .print(&rows, |rows| draw(rows, Some(&connection_flags)));
    let statuses = rows.iter().flat_map(|row| &row.status);
    let count = HashSet::<_>::from_iter(statuses.map(|status| &status.cluster_id)).len();
    // A script may check several clusters at once, so this does not fail --check.
    if count > 1 {
        progress::warn(format_args!(
            "the endpoints belong to {count} separate clusters, whose IDs -o json shows"
        ));
    }

    // In `kvtool status --check | head -1`, printing may fail with a closed pipe, which ends the
    // command with exit code 0. So the verdict takes precedence over an error from printing.
    verdict(&rows, args.requirement()).and(printed)
}

/// Asks a member that has a leader what the endpoints stand for. If there is none or the request
/// fails, the rows have an error, so a check cannot pass for only a part.
async fn scope_of(dialer: &Dialer, rows: &mut [Row]) -> Scope {
    let statuses = rows.iter_mut().flat_map(|row| &mut row.status);
    let with_leader = statuses.filter(|status| status.server.status.leader != 0);
    let Some(status) = with_leader.min_by_key(|status| status.learner) else {
        return Scope::Keyspace;
    };

    match Scope::of(dialer, &status.server.client).await {
        Ok(scope) => scope,
        Err(error) => {
            if status.errors.is_empty() {
                status.errors.push(error_message(&error));
            }
            Scope::Keyspace
        }
    }
}

/// Turns the problems of tenants into errors. --wait alone accepts a tenant that waits for a
/// restore, because a script runs that restore next.
fn require_healthy_tenants(rows: &mut [Row], args: &StatusArgs) {
    if args.requirement() != Requirement::Healthy {
        return;
    }
    for status in rows.iter_mut().flat_map(|row| &mut row.status) {
        if let Some(warnings) = &mut status.tenant_warnings {
            let errors = warnings.extract_if(.., |warning| args.check || !warning.awaits_restore);
            status.errors.extend(errors.map(|warning| warning.text));
        }
    }
}

/// What every endpoint must be for the command to succeed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Requirement {
    Reachable,
    Healthy,
}

/// Returns why a server has rejected the credentials, which waiting does not change.
fn first_denial(rows: &[Row]) -> Option<&str> {
    rows.iter().find_map(|row| row.denial.as_deref())
}

fn verdict(rows: &[Row], requirement: Requirement) -> Result<()> {
    // A script may discard the table, so the error repeats a cause that is in its own flags.
    let failure = |count: usize, problem: &str| {
        let mut message = format!("{count} of {} endpoints {problem}", rows.len());
        if let Some(denial) = first_denial(rows) {
            message += &format!(": {denial}");
        }
        ConnectError::new(message)
    };

    let unreachable = rows.iter().filter(|row| row.status.is_none()).count();
    if unreachable > 0 {
        return Err(failure(unreachable, "returned no status").into());
    }

    let is_healthy = |row: &&Row| {
        row.status
            .as_ref()
            .is_some_and(|status| status.errors.is_empty())
    };
    let unhealthy = rows.len() - rows.iter().filter(is_healthy).count();
    if requirement == Requirement::Healthy && unhealthy > 0 {
        return Err(failure(unhealthy, "are unhealthy").into());
    }
    Ok(())
}
