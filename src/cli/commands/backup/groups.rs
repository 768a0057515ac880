//! `--all-groups` of the commands that read the archive of a sharded service.

use crate::backup::service::{Overview, restore_service};
use crate::backup::{Archive, IdentityArgs, Time};
use crate::cli::commands::all_groups::describe;
use crate::cli::commands::each::{Named, Repetition, Reported};
use crate::output::OutputArgs;
use crate::output::encoding::shell_word;
use crate::upstream::snapshot::corrupt;
use anyhow::{Context, Result, ensure};
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;

#[derive(Serialize)]
struct Reports<'a, R> {
    complete_to: Time,
    problems: &'a BTreeSet<String>,
    groups: Vec<Named<R>>,
}

/// Calls `run` with the name of each group, and prints all reports at the end. A failure does not
/// keep the command from the other groups.
pub(super) async fn each<R: Serialize>(
    overview: &Overview,
    output: &OutputArgs,
    draw: impl Fn(&R) -> String,
    mut run: impl AsyncFnMut(&str) -> Result<Reported<R>>,
) -> Result<()> {
    let mut repetition = Repetition::new(overview.groups.len());
    let mut groups = Vec::new();
    for name in &overview.groups {
        groups.push(repetition.run(name, Box::pin(run(name))).await?);
    }

    let reports = Reports {
        complete_to: overview.complete_to(),
        problems: &overview.problems,
        groups,
    };
    let printed = output.print(&reports, |reports| {
        let mut text = String::from_iter(reports.groups.iter().map(|group| group.draw(&draw)));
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
