//! `kvtool shard`: one key-value space, sharded across several groups.

mod balance;
mod demo;
mod keys;
mod list;
mod rebuild;
mod serve;
mod snapshot;

use super::member::Common;
use crate::cli::interruptible;
use crate::client::endpoint::ClientArgs;
use crate::error::Error;
use crate::output::progress;
use crate::shard::remote::Remote;
use crate::shard::{Operator, Router, Write};
use anyhow::Result;
use clap::{Args, Subcommand};
use keys::{Pair, write};

/// Shard keys across several kvtool or etcd clusters
///
/// The key space is divided into partitions, and each partition belongs to one group (a cluster).
/// The master stores this assignment. It is any kvtool or etcd keyspace, selected by --endpoints,
/// and may also be one of the groups. Adding groups increases write throughput. A partition stays
/// available while it moves, except briefly at the end.
///
/// Each write is applied once, however often kvtool retries it. Running a command again is a new
/// write. Exit code 3 means that the write failed or that its outcome is unknown; the message says
/// which.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard demo
  export KVTOOL_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
  kvtool shard join a 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
  kvtool shard join b 10.0.1.1:2379,10.0.1.2:2379,10.0.1.3:2379
  kvtool shard balance --follow &
  kvtool shard put greeting hello
  kvtool shard get greeting
  kvtool shard list -o json | jq -r '.partitions[] | select(.group == \"b\").id'
  kvtool shard serve --listen-url http://127.0.0.1:2390
  curl -X PUT -d hello http://127.0.0.1:2390/v1/kv/greeting

JSON and YAML fields:
  plane (name of the sharded key space), number, groups (URLs by group name), partitions (each with
  id, start_base64, group, since, atomic and, in `list`, keys, bytes, bytes_estimated), change (the
  change in progress, if any), restores (the unfinished ones, if any, each with id, file, partition,
  start_base64, end_base64), problems (in `list`, the errors of unhealthy groups by name, if any),
  change_stuck (in `list`, true if the change has made no progress for 5 seconds)")]
pub struct ShardArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    #[command(flatten)]
    Short(Box<OneShot>),
    Balance(Box<balance::BalanceArgs>),
    Serve(Box<serve::ServeArgs>),
    Demo(demo::DemoArgs),
}

/// The subcommands that run to completion.
#[derive(Debug, Subcommand)]
enum OneShot {
    /// List the partitions and groups
    ///
    /// Counts the keys of each partition and reads them to sum their size. Beyond 256 MiB, it reads
    /// a sample of the values, and marks the size with ~. It also reports a group that is down, full,
    /// fenced, without a quorum or without its data, a change that is stuck, and unfinished restores.
    #[command(after_help = "Examples:\n  kvtool shard list -o json")]
    List {
        /// Show the configuration with this number
        #[arg(long, value_name = "NUMBER")]
        number: Option<u64>,
        /// Read all values instead of estimating sizes
        #[arg(long, conflicts_with = "number")]
        exact: bool,
        #[command(flatten)]
        common: Common,
    },
    /// Add a group or update its URLs
    ///
    /// The first group receives all keys. Also run this after restoring a group's keyspace from a
    /// backup. The URLs of a copy are refused while the group still serves its partitions.
    #[command(after_help = "\
Examples:
  kvtool shard join b 10.0.1.1:2379,10.0.1.2:2379,10.0.1.3:2379")]
    Join {
        /// Group name
        #[arg(value_name = "GROUP")]
        group: String,
        /// Endpoints of the group, in the form of --endpoints
        ///
        /// All groups use the same user and certificates.
        #[arg(value_name = "URL,...", value_delimiter = ',', required = true)]
        urls: Vec<String>,
        /// Replace a group whose keyspace is lost
        ///
        /// Accepts a different keyspace, empty or restored from a backup, whose contents become the
        /// group's keys. The lost keyspace must never come back.
        #[arg(long)]
        force: bool,
        /// Then spread the data evenly, as `balance` does
        #[arg(long)]
        rebalance: bool,
        #[command(flatten)]
        common: Common,
    },
    /// Move all partitions off a group and remove it
    ///
    /// Its keys go to the smallest groups, and partitions are split as needed to leave those even.
    /// The group stays out, also if its shard nodes restart, until `kvtool shard join` adds it
    /// again.
    #[command(after_help = "Examples:\n  kvtool shard leave b")]
    Leave {
        /// Group name
        #[arg(value_name = "GROUP")]
        group: String,
        #[command(flatten)]
        common: Common,
    },
    /// Move a partition to another group
    ///
    /// Gateways and shard nodes then delete the old group's copy in the background. If none is
    /// running, use `kvtool shard resume`. If a group is full or stops responding, the move is
    /// rolled back. `balance --follow` does not move the keys back for a day.
    #[command(after_help = "Examples:\n  kvtool shard move 2 b")]
    Move {
        /// Partition ID
        #[arg(value_name = "PARTITION")]
        partition: u64,
        /// Destination group
        #[arg(value_name = "GROUP")]
        group: String,
        #[command(flatten)]
        common: Common,
    },
    /// Split a partition in two
    #[command(after_help = "Examples:\n  kvtool shard split m")]
    Split {
        /// First key of the new partition
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        common: Common,
    },
    /// Merge a partition with the next one
    ///
    /// Both must be in the same group.
    #[command(after_help = "Examples:\n  kvtool shard merge 1")]
    Merge {
        /// ID of the first of the two partitions
        #[arg(value_name = "PARTITION")]
        partition: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Make a key range a partition of its own
    ///
    /// The range must lie within one partition. Its keys stay where they are, and can be written
    /// together atomically, because `balance` never splits this partition.
    #[command(after_help = "\
Examples:
  kvtool shard add-partition users/ users0 --id 100")]
    AddPartition {
        /// First key of the range
        #[arg(value_name = "START")]
        start: String,
        /// First key after the range [default: no upper bound]
        #[arg(value_name = "END")]
        end: Option<String>,
        /// ID of the new partition [default: chosen automatically]
        #[arg(long, value_name = "ID")]
        id: Option<u64>,
        #[command(flatten)]
        common: Common,
    },
    /// Give a partition's range and keys to an adjacent partition
    ///
    /// No key is deleted. The partition moves first if no adjacent one is in its group.
    #[command(after_help = "Examples:\n  kvtool shard remove-partition 100")]
    RemovePartition {
        /// Partition ID
        #[arg(value_name = "PARTITION")]
        partition: u64,
        #[command(flatten)]
        common: Common,
    },
    Snapshot(snapshot::SnapshotArgs),
    Restore(snapshot::RestoreArgs),
    Rebuild(rebuild::RebuildArgs),
    /// Finish an interrupted change, and clean up after moves
    ///
    /// Gateways and shard nodes do both automatically: they take over a change after 30 seconds.
    #[command(after_help = "Examples:\n  kvtool shard resume")]
    Resume {
        #[command(flatten)]
        common: Common,
    },
    /// Cancel the change in progress, or else the unfinished restores
    ///
    /// Use this when a group stops responding, for example. All partitions stay where they were. If
    /// their group is down, it serves them again when it is back and a gateway, a shard node or
    /// `kvtool shard resume` has reached it. A move needs one of its two groups to respond, and is
    /// completed instead if it has already taken effect.
    ///
    /// Canceling a restore stops it and leaves its range partly restored.
    #[command(after_help = "Examples:\n  kvtool shard cancel")]
    Cancel {
        #[command(flatten)]
        common: Common,
    },
    /// Print the value of a key, or nothing if it is missing
    #[command(
        after_help = "Examples:\n  kvtool shard get greeting\n\nJSON and YAML fields:\n  key, found, value_base64"
    )]
    Get {
        /// Key to read
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        common: Common,
    },
    /// Set the value of a key
    #[command(after_help = "Examples:\n  kvtool shard put greeting hello")]
    Put {
        #[command(flatten)]
        pair: Pair,
        #[command(flatten)]
        client: ClientArgs,
    },
    /// Append to the value of a key
    #[command(after_help = "Examples:\n  kvtool shard append greeting ', world'")]
    Append {
        #[command(flatten)]
        pair: Pair,
        #[command(flatten)]
        client: ClientArgs,
    },
    /// Delete a key if it exists
    #[command(after_help = "Examples:\n  kvtool shard remove greeting")]
    Remove {
        /// Key to delete
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        client: ClientArgs,
    },
}

pub(crate) async fn run(args: ShardArgs) -> Result<()> {
    match args.action {
        Action::Serve(args) => serve::run(*args).await,
        Action::Balance(args) => balance::run(*args).await,
        Action::Demo(args) => demo::run(args).await,
        Action::Short(action) => interruptible(act(*action)).await,
    }
}

async fn act(action: OneShot) -> Result<()> {
    match action {
        OneShot::List {
            number,
            exact,
            common,
        } => show_list(number, exact, common).await,
        OneShot::Join {
            group,
            urls,
            force,
            rebalance,
            common,
        } => {
            let join = async |operator: &Operator<_>| {
                operator.join(&group, urls.clone(), force).await?;
                if rebalance {
                    operator.balance().await?;
                }
                Ok(())
            };
            common.change(join).await
        }
        OneShot::Leave { group, common } => {
            common
                .change(async |operator| operator.leave(&group).await)
                .await
        }
        OneShot::Move {
            partition,
            group,
            common,
        } => {
            common
                .change(async |operator| operator.place(partition, &group).await)
                .await
        }
        OneShot::AddPartition {
            start,
            end,
            id,
            common,
        } => {
            let end = end.as_deref().filter(|end| !end.is_empty());
            let end = end.map(str::as_bytes);
            let add = async |operator: &Operator<_>| {
                operator
                    .add_partition(id, start.as_bytes(), end)
                    .await
                    .map(drop)
            };
            common.change(add).await
        }
        OneShot::RemovePartition { partition, common } => {
            let remove = async |operator: &Operator<_>| operator.remove_partition(partition).await;
            common.change(remove).await
        }
        OneShot::Snapshot(args) => snapshot::save(args).await,
        OneShot::Restore(args) => snapshot::restore(args).await,
        OneShot::Rebuild(args) => rebuild::run(args).await,
        OneShot::Split { name, common } => {
            common
                .change(async |operator| operator.split(name.as_bytes()).await)
                .await
        }
        OneShot::Merge { partition, common } => {
            common
                .change(async |operator| operator.merge(partition).await)
                .await
        }
        OneShot::Resume { common } => common.change(resume).await,
        OneShot::Cancel { common } => common.change(cancel).await,
        OneShot::Get { name, common } => keys::get(name, common).await,
        OneShot::Put { pair, client } => {
            let pair = pair.read()?;
            write(client, Write::Put([pair].into())).await
        }
        OneShot::Append { pair, client } => {
            let (key, value) = pair.read()?;
            write(client, Write::Append(key, value)).await
        }
        OneShot::Remove { name, client } => write(client, Write::Remove(name.into())).await,
    }
}

/// Prints the configuration with this `number`, or else the latest one with its current state.
async fn show_list(number: Option<u64>, is_exact: bool, common: Common) -> Result<()> {
    let router = connect(common.client).await?;
    let operator = Operator::new(router.clone());
    let configuration = operator.configuration(number).await.map_err(Error::from)?;

    let spinner = progress::status().with_message("measuring the partitions");
    let mut state = list::State::default();
    if number.is_none() {
        let checked = router.fail_if_master_is_only_a_group(&configuration).await;
        checked.map_err(Error::from)?;
        state.restores = router.unfinished_restores().await.map_err(Error::from)?;
        let (usages, health) = tokio::join!(
            operator.usages(&configuration, is_exact),
            router.health(&configuration)
        );
        state.usages = usages;
        state.problems = health.messages();
        state.is_change_stuck = health.stuck_change.is_some();
    }
    spinner.finish_and_clear();

    list::print(&common.output, &configuration, &state)
}

async fn resume(operator: &Operator<Remote>) -> crate::shard::Result<()> {
    operator.resume().await?;
    operator.clean().await.map_err(|error| match error {
        crate::shard::Error::Unavailable { group, reason } => {
            let reason =
                format!("{reason}; no change is in progress, but the cleanup is unfinished");
            let reason = reason.into();
            crate::shard::Error::Unavailable { group, reason }
        }
        other => other,
    })
}

async fn cancel(operator: &Operator<Remote>) -> crate::shard::Result<()> {
    let before = operator.unfinished_restores().await?;
    operator.cancel().await?;
    let after = operator.unfinished_restores().await?;

    for restore in before.iter().filter(|restore| !after.contains(restore)) {
        progress::note(format!(
            "canceled {restore}: its range stays partly restored"
        ));
    }
    Ok(())
}

/// Connects to the master and returns a router that uses its configuration.
async fn connect(client: ClientArgs) -> Result<Router<Remote>> {
    let master = Remote::new(client)?;
    master.client().await?;
    Ok(Router::new(master))
}

impl Common {
    /// Applies a configuration change and prints the resulting configuration.
    async fn change(
        self,
        change: impl AsyncFn(&Operator<Remote>) -> crate::shard::Result<()>,
    ) -> Result<()> {
        let operator = Operator::new(connect(self.client).await?);
        let spinner = progress::status().with_message("changing the configuration");
        let mut changed = change(&operator).await;
        // A balancer may be moving a range, and gives way after that.
        while let Err(crate::shard::Error::Busy(_)) = changed
            && operator.wait_until_free().await.is_ok()
        {
            changed = change(&operator).await;
        }
        spinner.finish_and_clear();
        changed.map_err(Error::from)?;

        let configuration = operator.configuration(None).await.map_err(Error::from)?;
        // Without a service, `resume` finds nothing to do.
        if configuration.groups.is_empty() {
            return Err(Error::from(crate::shard::Error::NoGroups).into());
        }
        let state = list::State {
            restores: operator.unfinished_restores().await.map_err(Error::from)?,
            ..list::State::default()
        };
        list::print(&self.output, &configuration, &state)
    }
}
