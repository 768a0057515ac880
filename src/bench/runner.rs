//! Executes one run against one server: prepares it, starts the workers together and merges their
//! records.

use super::area::Area;
use super::args::Target;
use super::claim::Claim;
use super::fdb_baseline::Cluster;
use super::plan::{Limit, Plan, Workload};
use super::prefill;
use super::process::Usage;
use super::record::Record;
use super::stop::Stop;
use super::target::{BenchServer, BenchServers, Noop};
use super::timeouts::Timeouts;
use super::watch::Fanout;
use super::worker::{Destination, Event, Worker};
use super::workload::Versions;
use crate::client::{Client, Dialer};
use crate::shard::client::ShardClient;
use anyhow::{Context, Result};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::{Duration, Instant},
};
use tokio::sync::{mpsc, watch};

/// The start is announced this far in advance, so that all workers begin together.
const START_DELAY: Duration = Duration::from_millis(2);
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);

/// The record of a run and the resource use of its processes.
#[derive(Debug)]
pub struct Measured {
    /// The client-side measurements.
    pub record: Record,
    /// The server's usage at the start and end of the run, if its process is known.
    pub usage: Option<(Usage, Usage)>,
    /// The name and the start and end usage of the load generator and each `--watch-pid` process.
    pub others: Vec<(String, Usage, Usage)>,
    /// An error if a process had exited by the end of the run. No usage is reported then.
    pub usage_result: Result<()>,
}

/// A server that is connected and ready for runs.
pub struct Prepared {
    kind: Kind,
    /// The server's local processes, whose usage is summed.
    pids: Vec<u32>,
    /// The load generator and the `--watch-pid` processes.
    others: Vec<(String, u32)>,
    timeouts: Timeouts,
}

/// What receives the requests, with the connection that prepares it and cleans it up.
enum Kind {
    /// A server with etcd's API, which may be the no-op or bare server.
    Server {
        dialer: Arc<Dialer>,
        client: Box<Client>,
        // Dropping this stops the no-op server.
        noop: Option<Box<Noop>>,
        /// The claim whose keys are deleted afterwards, with `--cleanup`.
        cleanup: Option<Claim>,
    },
    /// FoundationDB directly, without a server.
    Raw(Arc<Cluster>),
    /// The sharded service.
    Shard {
        dialer: Arc<Dialer>,
        client: ShardClient,
        /// Whether each put has a request ID.
        is_numbered: bool,
    },
}

impl Prepared {
    /// Starts the no-op server if needed, connects, and writes or checks the keys.
    pub async fn new(
        plan: &Plan,
        servers: &BenchServers,
        server: &BenchServer,
        stop: &Stop,
    ) -> Result<Self> {
        let is_bare = server.target == Some(Target::Bare);
        let noop = match server.target {
            Some(Target::Noop | Target::Bare) => Some(Box::new(Noop::start(plan, is_bare).await?)),
            _ => None,
        };
        let pids = match &noop {
            Some(noop) => Vec::from_iter(noop.pid()),
            None => server.pids.clone(),
        };

        let writes = plan.least_written_bytes().is_some();
        let area = Area::numbered(&plan.data.keys);
        let kind = if server.is_fdb_baseline() {
            let is_first_in_batch = server.target == Some(Target::FdbFirstInBatch);
            let cluster = Cluster::open(&servers.fdb, is_first_in_batch).await?;
            Kind::Raw(Arc::new(cluster))
        } else if server.is_shard() {
            let client = ShardClient::with_args(server.client.clone(), None)?;
            if writes {
                super::shard::claim(&client, &area).await?;
            }
            Kind::Shard {
                dialer: Arc::new(Dialer::new(&server.client)?),
                client,
                is_numbered: server.target == Some(Target::ShardNumbered),
            }
        } else {
            let dialer = match &noop {
                Some(noop) => Dialer::new(&noop.client(&server.client)),
                None => Dialer::new(&server.client),
            };
            let dialer = Arc::new(dialer?);
            let client = Box::new(dialer.connect().await?);
            let cleanup = if writes && noop.is_none() {
                let claim = Claim::take(&dialer, &client, area).await?;
                servers.cleanup.then_some(claim)
            } else {
                None
            };
            Kind::Server {
                dialer,
                client,
                noop,
                cleanup,
            }
        };

        let prepared = Self {
            kind,
            pids,
            others: servers.other_processes(),
            timeouts: Timeouts::new(server.client.command_timeout),
        };
        if let Err(error) = prepared.fill(plan, stop).await {
            prepared.close().await?;
            return Err(error);
        }
        Ok(prepared)
    }

    /// Prefills the keys if requested, and checks that a read workload's keys exist.
    async fn fill(&self, plan: &Plan, stop: &Stop) -> Result<()> {
        if plan.data.prefill {
            self.write(plan, plan.data.keys.count(), stop).await?;
        }
        match &self.kind {
            Kind::Server { client, .. } if plan.workload.reads() => {
                prefill::check(client, &plan.data).await
            }
            _ => Ok(()),
        }
    }

    /// Writes `puts` values over the keys of `plan`. Does nothing for the no-op and bare servers.
    pub async fn write(&self, plan: &Plan, puts: u64, stop: &Stop) -> Result<()> {
        match &self.kind {
            Kind::Server { noop: Some(_), .. } => Ok(()),
            Kind::Server { client, .. } => prefill::write(client, &plan.data, puts, stop).await,
            Kind::Raw(cluster) => cluster.fill(&plan.data, puts, stop).await,
            Kind::Shard { client, .. } => {
                super::shard::prefill(client, &plan.data, puts, stop).await
            }
        }
    }

    /// Deletes the written keys if requested, or the FoundationDB baseline's directory.
    pub async fn close(self) -> Result<()> {
        match self.kind {
            Kind::Server {
                client,
                cleanup: Some(cleanup),
                ..
            } => {
                let deleted = cleanup.clean_up(&client).await;
                deleted.context("cannot delete the benchmark's keys")
            }
            Kind::Server { .. } | Kind::Shard { .. } => Ok(()),
            Kind::Raw(cluster) => cluster.clear().await,
        }
    }

    /// Returns the key revisions that a run of `plan` starts from.
    async fn versions(&self, plan: &Plan) -> Result<Versions> {
        match (&plan.workload, &self.kind) {
            (Workload::TxnPut { .. }, Kind::Server { client, .. }) => {
                Versions::load(client, &plan.data.keys).await
            }
            (Workload::TxnPut { .. }, Kind::Raw(cluster)) => {
                cluster.versions(&plan.data.keys).await
            }
            _ => Ok(Versions::default()),
        }
    }

    fn destination(&self) -> Destination {
        match &self.kind {
            Kind::Server { dialer, .. } => Destination::Server(dialer.clone()),
            Kind::Raw(cluster) => Destination::Raw(cluster.clone()),
            Kind::Shard {
                dialer,
                is_numbered,
                ..
            } => Destination::Shard {
                dialer: dialer.clone(),
                is_numbered: *is_numbered,
            },
        }
    }

    /// Runs `plan` once.
    pub async fn run(&self, plan: &Arc<Plan>, label: &str, stop: &Arc<Stop>) -> Result<Measured> {
        let versions = self.versions(plan).await?;

        let workers = plan.load.threads;
        let (events, inbox) = mpsc::channel(2 * workers);
        let (start_sender, start) = watch::channel(None);
        let progress: Vec<Arc<AtomicU64>> = (0..workers).map(|_| Arc::default()).collect();
        let versions = Arc::new(versions);
        let fanout = Arc::new(Fanout::new(plan));

        for (number, progress) in progress.iter().enumerate() {
            let worker = Worker {
                plan: plan.clone(),
                destination: self.destination(),
                number,
                workers,
                versions: versions.clone(),
                fanout: fanout.clone(),
                stop: stop.clone(),
                timeouts: self.timeouts,
                progress: progress.clone(),
                events: events.clone(),
                start: start.clone(),
            };
            thread::Builder::new()
                .name(format!("lane-{number}"))
                .spawn(move || worker.run())
                .context("cannot start a generator thread")?;
        }
        drop(events);

        let bar = Bar::new(plan, label, progress);
        self.coordinate(plan, inbox, start_sender, bar).await
    }

    /// Starts the workers once all are ready, and merges their records as they finish.
    async fn coordinate(
        &self,
        plan: &Plan,
        mut inbox: mpsc::Receiver<Event>,
        start_sender: watch::Sender<Option<Instant>>,
        bar: Bar,
    ) -> Result<Measured> {
        let workers = plan.load.threads;
        let mut ready = 0;
        let mut finished = 0;
        let mut before = None;
        let mut merged: Option<Record> = None;
        let mut tick = tokio::time::interval(PROGRESS_INTERVAL);
        // The requests of the warm-up are not counted, so their CPU time must not be either. The
        // initial usage is therefore read when the warm-up ends. That time is unknown until all
        // workers are ready, so the timer starts out as never and is reset then.
        let mut warmup_end = pin!(tokio::time::sleep(Duration::MAX));

        while finished < workers {
            let event = tokio::select! {
                event = inbox.recv() => event.context("a generator thread failed")?,
                () = &mut warmup_end, if before.is_none() => {
                    before = Some(self.usages()?);
                    continue;
                }
                _ = tick.tick() => {
                    bar.show();
                    continue;
                }
            };

            match event {
                Event::Ready => {
                    ready += 1;
                    if ready == workers {
                        let start = Instant::now() + START_DELAY;
                        warmup_end.as_mut().reset((start + plan.load.warmup).into());
                        start_sender.send_replace(Some(start));
                    }
                }
                Event::Finished(record) => {
                    finished += 1;
                    match &mut merged {
                        Some(merged) => merged.merge(record),
                        None => merged = Some(record),
                    }
                }
                Event::Failed(error) => return Err(error),
            }
        }

        // If a process has exited during the run, its usage cannot be read. The latencies are still
        // worth reporting, so the error is returned next to them instead of in their place.
        let mut usage_result = Ok(());
        let after = match self.usages() {
            Ok(usages) => usages,
            Err(error) => {
                usage_result = Err(error);
                Usages::default()
            }
        };

        // A run that ends during the warm-up has no initial usage.
        let before = before.unwrap_or_default();
        Ok(Measured {
            record: merged.context("no generator thread ran")?,
            usage: before.server.zip(after.server),
            others: self.pair_other_usages(before.others, after.others),
            usage_result,
        })
    }

    /// Returns the name, the initial usage and the final usage of each process in `self.others`.
    /// Both lists are in that order. If either was not measured, it is empty, and so is the result.
    fn pair_other_usages(
        &self,
        before: Vec<Usage>,
        after: Vec<Usage>,
    ) -> Vec<(String, Usage, Usage)> {
        let mut before = before.into_iter();
        let mut after = after.into_iter();
        let mut paired = Vec::new();
        for (name, _pid) in &self.others {
            if let Some(at_start) = before.next()
                && let Some(at_end) = after.next()
            {
                paired.push((name.clone(), at_start, at_end));
            }
        }
        paired
    }

    fn usages(&self) -> Result<Usages> {
        let server = Usage::of_all(&self.pids)?;
        let others = self.others.iter().map(|(_, pid)| Usage::of(*pid));
        Ok(Usages {
            server,
            others: others.collect::<Result<_>>()?,
        })
    }
}

/// The resource use of all processes of a run at one moment.
#[derive(Default)]
struct Usages {
    /// The server's usage, if its process is known.
    server: Option<Usage>,
    /// The usage of the load generator and of each `--watch-pid` process.
    others: Vec<Usage>,
}

/// A progress bar, shown if stderr is a terminal.
struct Bar {
    bar: ProgressBar,
    workers: Vec<Arc<AtomicU64>>,
    started: Instant,
    limit: Limit,
}

impl Bar {
    fn new(plan: &Plan, label: &str, workers: Vec<Arc<AtomicU64>>) -> Self {
        // indicatif draws nothing if stderr is not a terminal.
        let target = ProgressDrawTarget::stderr();
        let length = match plan.load.limit {
            Limit::Total(total) => total,
            Limit::Time(time) => (time + plan.load.warmup).as_millis() as u64,
        };

        let bar = ProgressBar::with_draw_target(Some(length), target);
        if let Ok(style) = ProgressStyle::with_template("{prefix} {wide_bar} {msg}") {
            bar.set_style(style);
        }
        bar.set_prefix(format!("{} {label}", plan.workload.name()));

        Self {
            bar,
            workers,
            started: Instant::now(),
            limit: plan.load.limit,
        }
    }

    fn show(&self) {
        let done: u64 = self
            .workers
            .iter()
            .map(|worker| worker.load(Ordering::Relaxed))
            .sum();
        let elapsed = self.started.elapsed();

        self.bar.set_position(match self.limit {
            Limit::Total(_) => done,
            Limit::Time(_) => elapsed.as_millis() as u64,
        });
        let rate = done as f64 / elapsed.as_secs_f64();
        self.bar.set_message(format!("{done} done, {rate:.0}/s"));
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
