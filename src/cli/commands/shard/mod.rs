//! `kvtool shard`: one key-value space, sharded across several groups.

mod gateway;

use super::member::Common;
use crate::cli::interruptible;
use crate::client::endpoint::ClientArgs;
use crate::client::shard::Remote;
use crate::error::Error;
use crate::output::encoding::printable;
use crate::output::{or_dash, table};
use crate::server::logging;
use crate::server::settings::{HostUrl, Log, Output};
use crate::shard::{Change, Configuration, Operator, Router, Write};
use anyhow::{Context, Result};
use bytes::Bytes;
use clap::{Args, Subcommand};
use std::io::{self, Read, Write as _};
use tracing::Level;

/// The maximum length of a key in a table.
const KEY_CHARS_MAX: usize = 40;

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
  export KVTOOL_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
  kvtool shard join a 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
  kvtool shard join b 10.0.1.1:2379,10.0.1.2:2379,10.0.1.3:2379
  kvtool shard split m
  kvtool shard balance
  kvtool shard put greeting hello
  kvtool shard get greeting
  kvtool shard list -o json | jq -r '.partitions[] | select(.group == \"b\").id'
  kvtool shard serve --listen-url http://127.0.0.1:2390
  curl -X PUT -d hello http://127.0.0.1:2390/v1/kv/greeting

JSON and YAML fields:
  plane (name of the sharded key space), number, groups (URLs by group name), partitions (each with
  id, start_base64, group, since), change (the change in progress, if any)")]
pub struct ShardArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    #[command(flatten)]
    Short(OneShot),
    /// Serve the sharded keys over HTTP
    ///
    /// /v1/kv/KEY supports GET, PUT, POST (append) and DELETE. PUT /v1/kv writes a JSON object of
    /// keys and values (Content-Type: application/json), which must all be in one partition. GET
    /// /v1/shards returns the configuration, and GET /health checks the master.
    #[command(after_help = "Examples:\n  kvtool shard serve --listen-url http://127.0.0.1:2390")]
    Serve {
        /// URL to listen on
        ///
        /// There is no authentication: any client that connects by IP address or localhost can read
        /// and write all keys.
        #[arg(
            long,
            env = "KVTOOL_SHARD_LISTEN_URL",
            hide_env_values = true,
            value_name = "URL",
            default_value = "http://127.0.0.1:2390"
        )]
        listen_url: HostUrl,
        #[command(flatten)]
        client: ClientArgs,
    },
}

/// The subcommands that run to completion.
#[derive(Debug, Subcommand)]
enum OneShot {
    /// List the partitions and groups
    #[command(after_help = "Examples:\n  kvtool shard list -o json")]
    List {
        /// Show the configuration with this number
        #[arg(long, value_name = "NUMBER")]
        number: Option<u64>,
        #[command(flatten)]
        common: Common,
    },
    /// Add a group or update its URLs
    ///
    /// The first group receives all keys. Also run this after restoring a group's keyspace from a
    /// backup.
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
        #[command(flatten)]
        common: Common,
    },
    /// Move all partitions off a group and remove it
    #[command(after_help = "Examples:\n  kvtool shard leave b")]
    Leave {
        /// Group name
        #[arg(value_name = "GROUP")]
        group: String,
        #[command(flatten)]
        common: Common,
    },
    /// Move a partition to another group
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
    /// Spread the partitions evenly across the groups
    #[command(after_help = "Examples:\n  kvtool shard balance")]
    Balance {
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
    /// Finish an interrupted change
    ///
    /// `kvtool shard serve` does this automatically after 30 seconds.
    #[command(after_help = "Examples:\n  kvtool shard resume")]
    Resume {
        #[command(flatten)]
        common: Common,
    },
    /// Cancel the change in progress
    ///
    /// Use this when a group stops responding, for example. All partitions stay where they were. If
    /// a group cannot take part in the cancellation, run this again, and rejoin the group when it
    /// is back.
    #[command(after_help = "Examples:\n  kvtool shard cancel")]
    Cancel {
        #[command(flatten)]
        common: Common,
    },
    /// Print the value of a key, or nothing if it is missing
    #[command(after_help = "Examples:\n  kvtool shard get greeting")]
    Get {
        /// Key to read
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        client: ClientArgs,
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

#[derive(Debug, Args)]
struct Pair {
    /// Key to write
    #[arg(value_name = "KEY")]
    name: String,
    /// Value to write [default: read from standard input]
    #[arg(value_name = "VALUE")]
    value: Option<String>,
}

impl Pair {
    fn read(self) -> Result<(Bytes, Bytes)> {
        let value = match self.value {
            Some(value) => value.into(),
            None => {
                let mut value = Vec::new();
                let read = io::stdin().lock().read_to_end(&mut value);
                read.context("cannot read the value")?;
                value.into()
            }
        };
        Ok((self.name.into(), value))
    }
}

pub(crate) async fn run(args: ShardArgs) -> Result<()> {
    match args.action {
        Action::Serve { listen_url, client } => {
            logging::start(&Log {
                level: Level::INFO,
                json: false,
                outputs: [Output::Stderr].into(),
            })?;
            gateway::serve(connect(client).await?, &listen_url).await
        }
        Action::Short(action) => interruptible(act(action)).await,
    }
}

async fn act(action: OneShot) -> Result<()> {
    match action {
        OneShot::List { number, common } => {
            let operator = Operator::new(connect(common.client).await?);
            let known = operator.configuration(number).await.map_err(Error::from)?;
            common.output.print(&known, draw)
        }
        OneShot::Join {
            group,
            urls,
            force,
            common,
        } => {
            let joined = async |it: &Operator<_>| it.join(&group, urls.clone(), force).await;
            common.change(joined).await
        }
        OneShot::Leave { group, common } => common.change(async |it| it.leave(&group).await).await,
        OneShot::Move {
            partition,
            group,
            common,
        } => {
            common
                .change(async |it| it.relocate(partition, &group).await)
                .await
        }
        OneShot::Balance { common } => common.change(async |it| it.balance().await.map(drop)).await,
        OneShot::Split { name, common } => {
            common
                .change(async |it| it.split(name.as_bytes()).await)
                .await
        }
        OneShot::Merge { partition, common } => {
            common.change(async |it| it.merge(partition).await).await
        }
        OneShot::Resume { common } => common.change(async |it| it.resume().await.map(drop)).await,
        OneShot::Cancel { common } => common.change(async |it| it.cancel().await).await,
        OneShot::Get { name, client } => {
            let router = connect(client).await?;
            let value = router.get(name.as_bytes()).await.map_err(Error::from)?;
            let mut out = io::stdout().lock();
            if let Some(value) = value {
                out.write_all(&value)?;
                out.write_all(b"\n")?;
            }
            Ok(out.flush()?)
        }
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

/// Connects to the master and returns a router that uses its configuration.
async fn connect(client: ClientArgs) -> Result<Router<Remote>> {
    let master = Remote::new(client)?;
    master.client().await?;
    Ok(Router::new(master))
}

async fn write(client: ClientArgs, write: Write) -> Result<()> {
    let router = connect(client).await?;
    let written = router.write(write).await;
    router.close().await;
    Ok(written.map_err(Error::from)?)
}

impl Common {
    /// Applies a configuration change and prints the resulting configuration.
    async fn change(
        self,
        change: impl AsyncFnOnce(&Operator<Remote>) -> crate::shard::Result<()>,
    ) -> Result<()> {
        let operator = Operator::new(connect(self.client).await?);
        change(&operator).await.map_err(Error::from)?;
        let known = operator.configuration(None).await.map_err(Error::from)?;
        self.output.print(&known, draw)
    }
}

fn draw(known: &Configuration) -> String {
    let mut partitions = table(
        &["PARTITION", "FROM", "GROUP", "SINCE"],
        &["PARTITION", "SINCE"],
    );
    for partition in &known.partitions {
        partitions.add_row([
            partition.id.to_string(),
            or_dash(
                (!partition.start.is_empty()).then(|| printable(&partition.start, KEY_CHARS_MAX)),
            ),
            partition.group.clone(),
            partition.since.to_string(),
        ]);
    }
    let mut groups = table(&["GROUP", "PARTITIONS", "SERVERS"], &["PARTITIONS"]);
    for (name, urls) in &known.groups {
        groups.add_row([name.clone(), known.load(name).to_string(), urls.join(",")]);
    }
    let under_way = match &known.change {
        Some(Change { task, .. }) => format!("\nin progress: {task}\n"),
        None => String::new(),
    };
    format!(
        "configuration {}\n\n{}\n\n{}\n{under_way}",
        known.number,
        partitions.draw().trim_end(),
        groups.draw().trim_end()
    )
}
