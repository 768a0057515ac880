//! `kvtool shard`: one space of plain keys over many groups.

mod gateway;

use super::member::Common;
use crate::cli::interruptible;
use crate::cli::output::encoding::printable;
use crate::cli::output::{or_dash, table};
use crate::cli::settings::{HostUrl, Log, Output};
use crate::client::endpoint::ClientArgs;
use crate::client::shard::Remote;
use crate::error::Error;
use crate::server::logging;
use crate::shard::{Change, Configuration, Operator, Router, Write};
use anyhow::{Context, Result};
use bytes::Bytes;
use clap::{Args, Subcommand};
use std::io::{self, Read, Write as _};
use tracing::Level;

/// A table shows so much of a key.
const KEY_CHARS_MAX: usize = 40;

/// Spread plain keys over many groups of servers, each a kvtool or an etcd of its own
///
/// The keys are cut into partitions, and each partition is in one group. Which one, the master knows: a keyspace of any
/// kvtool or etcd, named by --endpoints, which may be one of the groups. More groups take more writes. A partition that
/// moves is served meanwhile, but for the moment at its end.
///
/// A write is done once, however often kvtool has to send it; a command that is repeated is another write. With exit
/// code 3 it was not done, or nobody knows: the message says which.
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

Fields of JSON and YAML:
  plane (its name), number, groups (their URLs by name), partitions (each with id, start_base64, group, since), change (what is
  being done; absent: nothing)")]
pub struct ShardArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    #[command(flatten)]
    Short(Short),
    /// Read and write keys over HTTP: GET, PUT, POST (append) and DELETE /v1/kv/KEY, PUT /v1/kv with a JSON object of
    /// keys and values, all in one partition (Content-Type: application/json), GET /v1/shards and /health
    Serve {
        /// Where to listen. Whoever reaches it may read and write everything, if he calls it by an address or by localhost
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

/// What ends by itself.
#[derive(Debug, Subcommand)]
enum Short {
    /// Show which group has what
    List {
        /// As it was in the configuration of this number
        #[arg(long, value_name = "NUMBER")]
        number: Option<u64>,
        #[command(flatten)]
        common: Common,
    },
    /// Add a group, or say where one is now; the first one gets all keys. Also after its keyspace was put back from a backup
    Join {
        /// Its name
        #[arg(value_name = "GROUP")]
        group: String,
        /// Its servers, written as in --endpoints. User and certificates are the same for all groups
        #[arg(value_name = "URL,...", value_delimiter = ',', required = true)]
        urls: Vec<String>,
        /// Also where its keyspace is lost and these have another one, empty or from a backup: its keys are what is there. The
        /// lost one must not come back
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        common: Common,
    },
    /// Move all partitions of a group to the others, and remove it
    Leave {
        /// Its name
        #[arg(value_name = "GROUP")]
        group: String,
        #[command(flatten)]
        common: Common,
    },
    /// Move a partition to another group
    Move {
        /// Its number
        #[arg(value_name = "PARTITION")]
        partition: u64,
        /// Where to
        #[arg(value_name = "GROUP")]
        group: String,
        #[command(flatten)]
        common: Common,
    },
    /// Move partitions until all groups have as many as each other, or one more
    Balance {
        #[command(flatten)]
        common: Common,
    },
    /// Cut a partition in two
    Split {
        /// The first key of the new one
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        common: Common,
    },
    /// Take the partition behind one into it; both are in one group
    Merge {
        /// Its number
        #[arg(value_name = "PARTITION")]
        partition: u64,
        #[command(flatten)]
        common: Common,
    },
    /// Finish a change whose process has gone; `kvtool shard serve` does it by itself after half a minute
    Resume {
        #[command(flatten)]
        common: Common,
    },
    /// Give up the change under way, such as one whose group does not answer any more; all partitions are where they were.
    /// If a group cannot even do its part of that, do this again, and join the group again when it is back
    Cancel {
        #[command(flatten)]
        common: Common,
    },
    /// Print the value of a key, and nothing if there is none
    Get {
        /// The key
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        client: ClientArgs,
    },
    /// Write a key
    Put {
        #[command(flatten)]
        pair: Pair,
        #[command(flatten)]
        client: ClientArgs,
    },
    /// Write behind what a key has
    Append {
        #[command(flatten)]
        pair: Pair,
        #[command(flatten)]
        client: ClientArgs,
    },
    /// Delete a key, if it is there
    Remove {
        /// The key
        #[arg(value_name = "KEY")]
        name: String,
        #[command(flatten)]
        client: ClientArgs,
    },
}

#[derive(Debug, Args)]
struct Pair {
    /// The key
    #[arg(value_name = "KEY")]
    name: String,
    /// The value (default: what comes on the standard input)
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

async fn act(action: Short) -> Result<()> {
    match action {
        Short::List { number, common } => {
            let operator = Operator::new(connect(common.client).await?);
            let known = operator.configuration(number).await.map_err(Error::from)?;
            common.output.print(&known, draw)
        }
        Short::Join {
            group,
            urls,
            force,
            common,
        } => {
            let joined = async |it: &Operator<_>| it.join(&group, urls.clone(), force).await;
            common.change(joined).await
        }
        Short::Leave { group, common } => common.change(async |it| it.leave(&group).await).await,
        Short::Move {
            partition,
            group,
            common,
        } => {
            common
                .change(async |it| it.relocate(partition, &group).await)
                .await
        }
        Short::Balance { common } => common.change(async |it| it.balance().await.map(drop)).await,
        Short::Split { name, common } => {
            common
                .change(async |it| it.split(name.as_bytes()).await)
                .await
        }
        Short::Merge { partition, common } => {
            common.change(async |it| it.merge(partition).await).await
        }
        Short::Resume { common } => common.change(async |it| it.resume().await.map(drop)).await,
        Short::Cancel { common } => common.change(async |it| it.cancel().await).await,
        Short::Get { name, client } => {
            let router = connect(client).await?;
            let value = router.get(name.as_bytes()).await.map_err(Error::from)?;
            let mut out = io::stdout().lock();
            if let Some(value) = value {
                out.write_all(&value)?;
                out.write_all(b"\n")?;
            }
            Ok(out.flush()?)
        }
        Short::Put { pair, client } => {
            let pair = pair.read()?;
            write(client, Write::Put([pair].into())).await
        }
        Short::Append { pair, client } => {
            let (key, value) = pair.read()?;
            write(client, Write::Append(key, value)).await
        }
        Short::Remove { name, client } => write(client, Write::Remove(name.into())).await,
    }
}

/// A router by the configuration of the master, which answers.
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
    /// Changes who has what, and shows what came of it.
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
        Some(Change { task, .. }) => format!("\nunder way: {task}\n"),
        None => String::new(),
    };
    format!(
        "configuration {}\n\n{}\n\n{}\n{under_way}",
        known.number,
        partitions.draw().trim_end(),
        groups.draw().trim_end()
    )
}
