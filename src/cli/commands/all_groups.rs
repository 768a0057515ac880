//! Repeats a command for the master and each group of a sharded service.

use super::each::{Named, Repetition, Reported};
use crate::client::endpoint::ClientArgs;
use crate::output::OutputArgs;
use crate::shard::clusters::Service;
use crate::shard::snapshot::Contents;
use anyhow::Result;
use serde::Serialize;

/// One cluster of a sharded service.
pub(super) struct Cluster {
    /// The name of the group, or `None` for the master.
    pub(super) group: Option<String>,
    pub(super) client: ClientArgs,
}

/// The reports of a command for all clusters.
#[derive(Serialize)]
pub(super) struct Reports<R> {
    master: Named<R>,
    groups: Vec<Named<R>>,
}

impl<R: Serialize> Reports<R> {
    pub(super) fn print(&self, output: &OutputArgs, draw: impl Fn(&R) -> String) -> Result<()> {
        output.print(self, |reports| {
            let clusters = std::iter::once(&reports.master).chain(&reports.groups);
            clusters.map(|cluster| cluster.draw(&draw)).collect()
        })
    }
}

/// Calls `run` for the master, and then for each group. A failure does not keep the command from
/// the other clusters.
pub(super) async fn each<R>(
    service: &Service,
    mut run: impl AsyncFnMut(Cluster) -> Result<Reported<R>>,
) -> Result<Reported<Reports<R>>> {
    let listed = &service.configuration.groups;
    let mut repetition = Repetition::new(1 + listed.len());

    let master = Cluster {
        group: None,
        client: service.master.args().clone(),
    };
    let master = repetition.run("the master", Box::pin(run(master))).await?;

    let mut groups = Vec::new();
    for (name, urls) in listed {
        let command = async {
            let group = Cluster {
                group: Some(name.clone()),
                client: service.master.args_beside(urls)?,
            };
            run(group).await
        };
        groups.push(repetition.run(name, Box::pin(command)).await?);
    }
    Ok((Reports { master, groups }, repetition.finish()))
}

/// Describes what the snapshot of a service holds, as in "12 keys in 3 partitions".
pub(super) fn describe(contents: &Contents) -> String {
    let partitions = contents.partitions.len();
    format!("{} keys in {partitions} partitions", contents.keys)
}
