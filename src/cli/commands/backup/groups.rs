//! The parts of the commands that read the archive of a sharded service.

use crate::cli::commands::all_groups::describe;
use crate::cli::commands::each::{Named, Repetition, Reported};
use crate::copy::backup::service::{Overview, restore_service};
use crate::copy::backup::{Archive, IdentityArgs, Time};
use crate::copy::upstream::snapshot::corrupt;
use crate::output::OutputArgs;
use crate::output::encoding::shell_word;
use anyhow::{Context, Result, ensure};
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;

#[derive(Serialize)]
struct Reports<'a, R> {
    complete_to: Time,
    problems: &'a BTreeSet<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    master: Option<Named<R>>,
    groups: Vec<Named<R>>,
}

/// Calls `run` with the name and the archive of each group, and prints all reports at the end. The
/// master's own keyspace comes first, if `root` has it. A failure does not keep the command from the
/// other groups.
pub(super) async fn each<R: Serialize>(
    root: &Archive,
    overview: &Overview,
    output: &OutputArgs,
    draw: impl Fn(&R) -> String,
    mut run: impl AsyncFnMut(Option<&str>, Archive) -> Result<Reported<R>>,
) -> Result<()> {
    let has_master = root.has_log().await?;
    let mut repetition = Repetition::new(usize::from(has_master) + overview.groups.len());
    let mut master = None;
    if has_master {
        let command = Box::pin(run(None, root.clone()));
        master = Some(repetition.run("the master", command).await?);
    }

    let mut groups = Vec::new();
    for name in &overview.groups {
        let command = Box::pin(run(Some(name), root.of_group(name)));
        groups.push(repetition.run(name, command).await?);
    }

    let reports = Reports {
        complete_to: overview.complete_to(),
        problems: &overview.problems,
        master,
        groups,
    };
    let printed = output.print(&reports, |reports| {
        let clusters = reports.master.iter().chain(&reports.groups);
        let mut text = String::from_iter(clusters.map(|cluster| cluster.draw(&draw)));
        for problem in reports.problems {
            text += &format!("problem: {problem}\n");
        }
        text + &format!("last complete point: {}", reports.complete_to)
    });

    // Problems decide the exit code even if the reports could not be printed.
    repetition.finish()?;
    ensure!(
        overview.problems.is_empty(),
        corrupt("parts of the archive are corrupt")
    );
    printed
}

/// Writes the state of the service at `time`, or else its last complete point, to `directory`.
pub(super) async fn restore(
    archive: &Archive,
    identities: &IdentityArgs,
    time: Option<Time>,
    directory: &Path,
    output: &OutputArgs,
) -> Result<()> {
    let restored = restore_service(archive, identities, time, directory).await;
    let restored = restored.map_err(anyhow::Error::from);
    let restored = restored.context("nothing was restored")?;

    output.print(&restored, |restored| {
        let directory = shell_word(&restored.contents.directory);
        format!(
            "wrote {directory} with {}, as of {}\nto load it into a running service, run `kvtool \
             shard restore {directory} --all-groups` with the master in --endpoints",
            describe(&restored.contents),
            restored.time
        )
    })
}
