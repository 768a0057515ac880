//! The status of the master and of each group of a sharded service.

use super::cluster::query_rows;
use super::row::Row;
use super::{Requirement, StatusArgs, WAIT_PAUSE, first_denial, text, verdict};
use crate::cli::commands::all_groups::{self, Cluster, Reports};
use crate::cli::commands::each::Reported;
use crate::cli::exit::is_unavailable;
use crate::client::endpoint::ClientArgs;
use crate::client::{ConnectError, Dialer};
use crate::error::Error;
use crate::shard::clusters::Service;
use crate::shard::remote::Remote;
use anyhow::Result;
use serde::Serialize;
use std::time::Instant;
use tokio::time::sleep;

#[derive(Serialize)]
struct ClusterStatus {
    endpoints: Vec<Row>,
    /// Why the group cannot serve its partitions. Its servers may look healthy, for example if they
    /// have lost their data. The problem of the master is a restore that is unfinished.
    problem: Option<String>,
}

/// The result of querying all clusters once.
struct Survey {
    reports: Reports<ClusterStatus>,
    outcome: Result<()>,
    /// Whether a server has rejected the credentials, which waiting does not change.
    is_denied: bool,
}

pub(super) async fn run(args: &StatusArgs, started: Instant) -> Result<()> {
    // This asks for a missing password, so that the attempts do not.
    let master = Remote::new(args.client.clone())?;
    let may_wait = |error: &anyhow::Error| {
        is_unavailable(error) && args.wait.is_some_and(|limit| started.elapsed() < limit)
    };

    loop {
        match survey(master.args(), args).await {
            Err(error) if may_wait(&error) => {}
            Err(error) => return Err(error),
            Ok(survey) if !survey.is_denied && survey.outcome.as_ref().is_err_and(may_wait) => {}
            Ok(survey) => {
                let printed = survey.reports.print(&args.output, draw);
                return survey.outcome.and(printed);
            }
        }
        sleep(WAIT_PAUSE).await;
    }
}

async fn survey(master: &ClientArgs, args: &StatusArgs) -> Result<Survey> {
    let service = Service::connect(master).await?;
    let mut problems = service.router.problems(&service.configuration).await;
    let restores = service.router.unfinished_restores().await;
    let restore_problem = restores.map_err(Error::from)?.first().map(|restore| {
        format!(
            "old and restored keys are mixed, because {restore} is unfinished: if it was \
             interrupted, run it again"
        )
    });

    let mut is_denied = false;
    let query = async |cluster: Cluster| {
        let endpoints = query_rows(&Dialer::new(&cluster.client)?, args).await?;
        is_denied |= first_denial(&endpoints).is_some();
        let problem = match cluster.group {
            Some(name) => problems.remove(&name),
            None => restore_problem.clone(),
        };
        Ok(judge(
            ClusterStatus { endpoints, problem },
            args.requirement(),
        ))
    };
    let (reports, outcome) = all_groups::each(&service, query).await?;
    Ok(Survey {
        reports,
        outcome,
        is_denied,
    })
}

fn judge(status: ClusterStatus, requirement: Requirement) -> Reported<ClusterStatus> {
    let outcome = match &status.problem {
        Some(problem) if requirement == Requirement::Healthy => {
            Err(ConnectError::new(problem.clone()).into())
        }
        _ => verdict(&status.endpoints, requirement),
    };
    (status, outcome)
}

fn draw(status: &ClusterStatus) -> String {
    // The flags of the command are those of the master, and may not be valid for a group.
    let table = text::draw(&status.endpoints, None);
    match &status.problem {
        Some(problem) => format!("{}\nproblem: {problem}", table.trim_end()),
        None if status.endpoints.iter().any(|row| row.error.is_some()) => format!(
            "{}\nIf a server has left its group, give the remaining URLs to `kvtool shard join`.",
            table.trim_end()
        ),
        None => table,
    }
}
