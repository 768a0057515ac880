//! `kvtool shard demo`: runs a sharded service on this machine under moves and kills.

mod load;
mod servers;

use crate::cli::interrupted;
use crate::client::default_args;
use crate::output::{OutputArgs, or_dash, progress, table};
use crate::shard::client::ShardClient;
use crate::shard::remote::Remote;
use crate::shard::{BalanceEvent, Configuration, Operator, Pace, Router};
use anyhow::{Context, Result, ensure};
use clap::{Args, value_parser};
use futures_util::FutureExt;
use futures_util::future::{join, join_all, try_join_all};
use indicatif::{ProgressBar, ProgressStyle};
use load::{Load, Verdict};
use parking_lot::Mutex;
use serde::Serialize;
use servers::{GROUPS, MEMBERS, Row, Server, Servers};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

/// The number of concurrent writers.
const WRITERS: usize = 4;
/// The number of appends that the demo waits for between two steps.
const APPENDS_PER_STEP: usize = 100;
/// The interval at which the table is updated and a failed step is retried.
const INTERVAL: Duration = Duration::from_millis(400);
/// How long after the start of a move its leader is killed, at most.
const KILL_DELAY_MS: u64 = 100;
/// The difference between groups that the balancer ignores. It is small because the data is.
const GAP_BYTES_MIN: u64 = 4 << 10;
/// How long a step is retried.
const STEP_TIMEOUT: Duration = Duration::from_secs(120);
/// How long the demo may take after a signal to kill its servers and delete their files.
const CLEANUP_GRACE: Duration = Duration::from_secs(60);

/// Run a local service under moves and kills, and verify its data
///
/// Starts a master and three groups of three servers on 127.0.0.1, in a temporary directory, and
/// loads keys into one group. While clients append to keys, the balancer of `kvtool shard balance
/// --follow` spreads them, and keeps running. Each round then moves a partition, kills the leader of
/// the source or destination group with SIGKILL, and restarts it. The demo finally checks that every
/// acknowledged append is stored exactly once, and exits with 1 if not.
///
/// The servers and their files are removed at the end, and after Ctrl-C.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard demo
  kvtool shard demo --rounds 20 --keys 100000 -o json

JSON and YAML fields:
  servers (each with name, group, url, state, revision, kills), configuration, balancer_steps,
  moves, keys, keys_intact, appends_acknowledged, appends_lost, appends_duplicated")]
pub(super) struct DemoArgs {
    /// Number of moves, each with a kill
    #[arg(long, value_name = "COUNT", default_value_t = 6, value_parser = value_parser!(u32).range(1..=100))]
    rounds: u32,
    /// Number of keys to load
    #[arg(long, value_name = "COUNT", default_value_t = 6000, value_parser = value_parser!(u32).range(..=1_000_000))]
    keys: u32,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Serialize)]
struct Report {
    servers: Vec<Row>,
    configuration: Configuration,
    balancer_steps: u32,
    moves: u32,
    keys: usize,
    #[serde(flatten)]
    verdict: Verdict,
}

struct Demo {
    servers: Servers,
    operator: Operator<Remote>,
    client: ShardClient,
    load: Load,
    /// The live table, which is hidden unless stderr is a terminal.
    view: ProgressBar,
    step: Mutex<String>,
    balancer: Mutex<Balancer>,
}

/// What the balancer has done so far.
#[derive(Default)]
struct Balancer {
    steps: u32,
    /// Whether it has once found nothing more to do.
    has_rested: bool,
}

pub(super) async fn run(args: DemoArgs) -> Result<()> {
    tokio::select! {
        // The signal handlers must be installed before the first server starts.
        biased;
        result = interrupted(CLEANUP_GRACE) => result,
        result = run_to_end(args) => result,
    }
}

async fn run_to_end(args: DemoArgs) -> Result<()> {
    let servers = Servers::start()?;
    let mut nodes: Vec<String> = servers.rows().into_iter().map(|row| row.url).collect();
    let master = Remote::new(default_args(vec![nodes.remove(0)]))?;
    let demo = Demo {
        servers,
        operator: Operator::new(Router::new(master)),
        client: ShardClient::new(nodes)?,
        load: Load::default(),
        view: ProgressBar::no_length().with_style(ProgressStyle::with_template("{msg}")?),
        step: Mutex::default(),
        balancer: Mutex::default(),
    };

    let report = tokio::select! {
        report = Box::pin(demo.play(args.rounds, args.keys as usize)) => report?,
        // `show` ends only with an error, so there is no value to match.
        failed = Box::pin(demo.show()) => failed?,
    };
    demo.view.finish_and_clear();
    // This kills the servers and deletes their files.
    drop(demo);

    args.output.print(&report, Report::draw)?;
    let verdict = &report.verdict;
    let has_all_keys = verdict.keys_intact == report.keys;
    let has_each_append_once = verdict.appends_lost + verdict.appends_duplicated == 0;
    ensure!(
        has_all_keys && has_each_append_once,
        "the stored data differs from the acknowledged writes"
    );
    Ok(())
}

impl Demo {
    fn announce(&self, step: String) {
        if self.view.is_hidden() {
            progress::note(&step);
        }
        *self.step.lock() = step;
    }

    /// Updates the live table until a server exits by itself.
    async fn show(&self) -> Result<!> {
        let mut configuration = Configuration::default();
        loop {
            try_join_all(self.servers.all.iter().map(Server::refresh)).await?;
            let newest = tokio::time::timeout(INTERVAL, self.operator.configuration(None)).await;
            if let Ok(Ok(newest)) = newest {
                configuration = newest;
            }

            let step = self.step.lock().clone();
            self.view.set_message(format!(
                "{}\n\nconfiguration {}, {} appends acknowledged\n{step}",
                draw(&self.servers.rows(), &configuration),
                configuration.number,
                self.load.acknowledged(),
            ));
            sleep(INTERVAL).await;
        }
    }

    async fn play(&self, rounds: u32, keys: usize) -> Result<Report> {
        self.announce("starting a master and three groups of three servers".to_owned());
        retry(async || {
            let configuration = self.operator.configuration(None).await?;
            let nodes: usize = configuration.groups.values().map(Vec::len).sum();
            let is_complete = nodes == GROUPS.len() * MEMBERS && configuration.change.is_none();
            ensure!(is_complete, "only {nodes} servers have registered");
            Ok(())
        })
        .await?;

        self.announce(format!("loading {keys} keys"));
        load::fill(&self.client, keys).await?;

        self.announce("appending to keys, while the balancer spreads them".to_owned());
        let writers = join_all((0..WRITERS).map(|writer| self.load.write(&self.client, writer)));
        let (stop, stopped) = oneshot::channel::<()>();
        let balancing = Box::pin(self.balance(stopped.map(drop)));
        let faults = async {
            self.wait_for_balancer().await?;
            for round in 1..=rounds {
                self.round(round, rounds).await?;
            }
            self.load.stop();
            drop(stop);
            anyhow::Ok(())
        };
        tokio::try_join!(faults, join(writers, balancing).map(anyhow::Ok))?;

        // A kill may have interrupted the balancer's last change.
        retry(async || Ok(self.operator.resume().await?)).await?;

        self.announce("verifying every key and append".to_owned());
        let verdict = self.load.verify(&self.client, keys).await?;
        let configuration = self.operator.configuration(None).await?;
        Ok(Report {
            configuration,
            balancer_steps: self.balancer.lock().steps,
            servers: self.servers.rows(),
            moves: rounds,
            keys,
            verdict,
        })
    }

    /// Runs the balancer until `stop` ends.
    async fn balance(&self, stop: impl Future<Output = ()>) {
        let pace = Pace {
            interval: INTERVAL,
            gap_bytes_min: GAP_BYTES_MIN,
            ..Pace::default()
        };
        let report = |event: BalanceEvent| {
            self.announce(format!("balancer: {event}"));
            let mut balancer = self.balancer.lock();
            match event {
                BalanceEvent::Step(_) => balancer.steps += 1,
                BalanceEvent::Even | BalanceEvent::Uneven(_) => balancer.has_rested = true,
                _ => {}
            }
        };
        self.operator.follow(&pace, stop, report).await;
    }

    /// Moves a partition to the next group, and kills and restarts the leader of one of the two.
    async fn round(&self, round: u32, rounds: u32) -> Result<()> {
        let configuration = self.operator.configuration(None).await?;
        let index = (round as usize - 1) % configuration.partitions.len();
        let id = configuration.partitions[index].id;
        let start = &configuration.partitions[index].start;
        let from = &configuration.partitions[index].group;
        let position = GROUPS.iter().position(|group| *group == from.as_str());
        let to = GROUPS[(position.unwrap_or_default() + 1) % GROUPS.len()];
        // The rounds alternate between killing the leader of the source and of the destination.
        let group = if round % 2 == 1 { from.as_str() } else { to };

        self.wait_for_appends().await?;
        let victim = retry(async || self.servers.leader(group).context("no leader")).await?;
        let name = victim.row.lock().name.clone();

        let title = format!("round {round} of {rounds}");
        self.announce(format!(
            "{title}: moving partition {id} from {from} to {to}, and killing leader {name}"
        ));
        // The kill may interrupt the move. The next attempt then resumes it, and starts a new move
        // only if the partition is still not in its new group. The balancer may have merged it
        // meanwhile, so it is found by its first key.
        let moving = retry(async || {
            self.operator.resume().await?;
            let configuration = self.operator.configuration(None).await?;
            let partition = configuration.partition_of(start).context("no partitions")?;
            if partition.group != to {
                self.operator.place(partition.id, to).await?;
            }
            Ok(())
        });
        let killing = async {
            sleep(Duration::from_millis(rand::random_range(0..KILL_DELAY_MS))).await;
            victim.kill();
        };
        let (moved, ()) = tokio::join!(moving, killing);
        moved?;

        self.wait_for_appends().await?;
        self.announce(format!("{title}: restarting {name}"));
        victim.start()?;
        retry(async || {
            let state = victim.row.lock().state;
            ensure!(state != "starting", "server {name} has not started");
            Ok(())
        })
        .await
    }

    /// Waits until the balancer has rested. Each of its steps has its own time limit.
    async fn wait_for_balancer(&self) -> Result<()> {
        while !self.balancer.lock().has_rested {
            let steps = self.balancer.lock().steps;
            retry(async || {
                let balancer = self.balancer.lock();
                let has_advanced = balancer.has_rested || balancer.steps > steps;
                ensure!(has_advanced, "the balancer makes no progress");
                Ok(())
            })
            .await?;
        }
        Ok(())
    }

    async fn wait_for_appends(&self) -> Result<()> {
        let wanted = self.load.acknowledged() + APPENDS_PER_STEP;
        retry(async || {
            ensure!(
                self.load.acknowledged() >= wanted,
                "the appends are failing"
            );
            Ok(())
        })
        .await
    }
}

/// Repeats a step until it succeeds, because elections make steps fail.
async fn retry<T>(step: impl AsyncFn() -> Result<T>) -> Result<T> {
    let deadline = Instant::now() + STEP_TIMEOUT;
    loop {
        match step().await {
            Err(_) if Instant::now() < deadline => sleep(INTERVAL).await,
            result => return result,
        }
    }
}

fn draw(rows: &[Row], configuration: &Configuration) -> String {
    let columns = ["SERVER", "URL", "STATE", "REVISION", "KILLS", "PARTITIONS"];
    let mut servers = table(&columns, &["REVISION", "KILLS"]);
    for row in rows {
        let owned = configuration.partitions.iter();
        let owned = owned.filter(|partition| row.group == Some(partition.group.as_str()));
        let ids: Vec<String> = owned.map(|partition| partition.id.to_string()).collect();
        servers.add_row([
            row.name.clone(),
            row.url.clone(),
            row.state.to_owned(),
            row.revision.to_string(),
            row.kills.to_string(),
            or_dash((!ids.is_empty()).then(|| ids.join(","))),
        ]);
    }
    servers.draw().trim_end().to_owned()
}

impl Report {
    fn draw(&self) -> String {
        let verdict = &self.verdict;
        format!(
            "{}\n\nbalancer  {} steps\nmoves     {}, each with a killed leader\n\
             keys      {} of {} intact\nappends   {} acknowledged, {} lost, {} duplicated\n",
            draw(&self.servers, &self.configuration),
            self.balancer_steps,
            self.moves,
            verdict.keys_intact,
            self.keys,
            verdict.appends_acknowledged,
            verdict.appends_lost,
            verdict.appends_duplicated,
        )
    }
}
