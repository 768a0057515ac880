//! One generator thread, with its own runtime, connections, clients and record.
//!
//! Threads share nothing on the request path, so that on a small machine the generator takes as
//! little CPU time from the server as possible.
//!
//! A worker connects, reports that it is ready, and waits for the start time that `runner`
//! announces to all workers. Each of its clients then sends one request at a time until the gate in
//! `pacing` closes, and the worker returns its record.

use super::h2_client::Connection;
use super::pacing::{Gate, Ticket};
use super::plan::{Limit, Plan, Workload};
use super::record::Record;
use super::shard::{ShardGetSession, ShardPutSession};
use super::stop::Stop;
use super::timeouts::{Activity, Timeouts};
use super::workload::{
    CatchUpSession, ClientSlot, GetSession, LeaseSession, MixedSession, PageSession, PutSession,
    RangeSession, Session, TxnPutSession, Versions,
};
use super::{fdb_baseline, watch};
use crate::client::Dialer;
use crate::client::errors::status_message;
use anyhow::{Result, bail};
use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch as signal};
use tokio::task::{LocalSet, spawn_local};
use tonic::Status;

/// The delay after an error, which keeps clients from busy-looping while a server is down.
const ERROR_PAUSE: Duration = Duration::from_millis(10);

/// A message from a worker to the main thread.
pub enum Event {
    /// The worker is connected and prepared.
    Ready,
    /// The run is over.
    Finished(Record),
    /// The worker failed to start.
    Failed(anyhow::Error),
}

/// The destination of the requests.
#[derive(Clone)]
pub enum Destination {
    /// A server, reached through this dialer.
    Server(Arc<Dialer>),
    /// FoundationDB directly.
    Raw(Arc<fdb_baseline::Cluster>),
    /// The data plane of the sharded service.
    Shard {
        dialer: Arc<Dialer>,
        /// Whether each put has a request ID.
        is_numbered: bool,
    },
}

/// The inputs of one generator thread.
pub struct Worker {
    /// The plan of the run.
    pub plan: Arc<Plan>,
    /// The destination of the requests.
    pub destination: Destination,
    /// The index of this worker, from 0.
    pub number: usize,
    /// The number of workers.
    pub workers: usize,
    /// The key revisions that `txn-put` starts from.
    pub versions: Arc<Versions>,
    /// The state shared by the workers of a watch run.
    pub fanout: Arc<watch::Fanout>,
    /// Ends the run early.
    pub stop: Arc<Stop>,
    /// Limits the wait for responses.
    pub(super) timeouts: Timeouts,
    /// The number of completed operations, for the progress bar.
    pub progress: Arc<AtomicU64>,
    /// The channel to the main thread.
    pub events: mpsc::Sender<Event>,
    /// The start time, sent once every worker is ready. The channel closes if one fails.
    pub start: signal::Receiver<Option<Instant>>,
}

impl Worker {
    /// Runs this worker's share on the calling thread.
    pub fn run(self) {
        let events = self.events.clone();
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        let outcome = match runtime {
            Ok(runtime) => runtime.block_on(LocalSet::new().run_until(self.work())),
            Err(error) => Err(error.into()),
        };

        let event = match outcome {
            Ok(Some(record)) => Event::Finished(record),
            Ok(None) => return,
            Err(error) => Event::Failed(error),
        };
        // The main thread may already have given up and dropped the receiver.
        let _ = events.blocking_send(event);
    }

    /// Returns this worker's share of `0..total`. The first workers take the remainder.
    pub fn share(&self, total: u64) -> Range<u64> {
        share(total, self.number as u64, self.workers as u64)
    }

    /// Connects and runs the workload. Returns `None` if the run never started.
    async fn work(self) -> Result<Option<Record>> {
        match self.destination.clone() {
            Destination::Server(dialer) => self.work_with_server(&dialer).await,
            Destination::Raw(cluster) => self.work_with_cluster(cluster).await,
            Destination::Shard {
                dialer,
                is_numbered,
            } => self.work_with_shard(&dialer, is_numbered).await,
        }
    }

    async fn work_with_shard(
        self,
        dialer: &Arc<Dialer>,
        is_numbered: bool,
    ) -> Result<Option<Record>> {
        let connection_numbers = self.share(self.plan.load.connections as u64);
        let clients = Connection::open_many(dialer, dialer.endpoints(), connection_numbers).await?;
        match self.plan.workload {
            Workload::Put => {
                let open = |slot: ClientSlot| ShardPutSession::new(slot, is_numbered);
                self.drive(&clients, open).await
            }
            Workload::Get { serializable } => {
                let open = |slot: ClientSlot| ShardGetSession::new(slot, serializable);
                self.drive(&clients, open).await
            }
            _ => bail!("the sharded service supports only put and get"),
        }
    }

    async fn work_with_cluster(
        self,
        cluster: Arc<fdb_baseline::Cluster>,
    ) -> Result<Option<Record>> {
        match self.plan.workload {
            Workload::Put => self.drive(&[cluster], PutSession::new).await,
            Workload::TxnPut { create_percent } => {
                let versions = self.versions.clone();
                let open =
                    |slot: ClientSlot<_>| TxnPutSession::new(slot, &versions, create_percent);
                self.drive(&[cluster], open).await
            }
            _ => bail!("the FoundationDB baselines support only put and txn-put"),
        }
    }

    async fn work_with_server(self, dialer: &Arc<Dialer>) -> Result<Option<Record>> {
        let connection_numbers = self.share(self.plan.load.connections as u64);
        if let Workload::Watch { apart: true, .. } = self.plan.workload {
            return self.watch_apart(dialer, connection_numbers).await;
        }

        let clients = Connection::open_many(dialer, dialer.endpoints(), connection_numbers).await?;
        match self.plan.workload {
            Workload::Put => self.drive(&clients, PutSession::new).await,
            Workload::TxnPut { create_percent } => {
                let versions = self.versions.clone();
                let open = |slot: ClientSlot| TxnPutSession::new(slot, &versions, create_percent);
                self.drive(&clients, open).await
            }
            Workload::Get { serializable } => {
                let open = |slot: ClientSlot| GetSession::new(slot, serializable);
                self.drive(&clients, open).await
            }
            Workload::Range { .. } => {
                let workload = self.plan.workload.clone();
                self.drive(&clients, |slot| RangeSession::new(slot, &workload))
                    .await
            }
            Workload::Page { limit, walk } => {
                let open = |slot: ClientSlot| PageSession::new(slot, limit, walk);
                self.drive(&clients, open).await
            }
            Workload::Mixed {
                reads_per_write,
                serializable,
            } => {
                let open =
                    |slot: ClientSlot| MixedSession::new(slot, reads_per_write, serializable);
                self.drive(&clients, open).await
            }
            Workload::Lease { ttl_seconds } => {
                let open = |slot: ClientSlot| LeaseSession::new(slot, ttl_seconds);
                self.drive(&clients, open).await
            }
            Workload::CatchUp { revisions } => {
                let open = |slot: ClientSlot| CatchUpSession::new(slot, revisions);
                self.drive(&clients, open).await
            }
            Workload::Watch { .. } => {
                let writer = clients.first().cloned();
                watch::run(self, writer, clients).await
            }
        }
    }

    /// Writes to the first endpoint and watches on the others.
    async fn watch_apart(
        self,
        dialer: &Arc<Dialer>,
        connection_numbers: Range<u64>,
    ) -> Result<Option<Record>> {
        let Some((first, others)) = dialer.endpoints().split_first() else {
            return Ok(None);
        };
        let first = std::slice::from_ref(first);
        let mut writer = Connection::open_many(dialer, first, 0..1).await?;
        let watchers = Connection::open_many(dialer, others, connection_numbers).await?;
        watch::run(self, writer.pop(), watchers).await
    }

    /// Runs this worker's share of the clients. `open` creates the session of each, and they take
    /// the `connections` in turn.
    async fn drive<C: Clone, S: Session + 'static>(
        self,
        connections: &[C],
        open: impl Fn(ClientSlot<C>) -> S,
    ) -> Result<Option<Record>> {
        let sessions: Vec<S> = self
            .share(self.plan.load.clients)
            .zip(connections.iter().cycle())
            .map(|(number, client)| open(ClientSlot::new(&self, number, client)))
            .collect();

        let Some(run) = self.wait_for_start().await else {
            return Ok(None);
        };

        let mut clients = Vec::new();
        for session in sessions {
            clients.push(spawn_local(drive_client(session, run.clone())));
        }
        let all_clients = async {
            for client in clients {
                // A panic aborts the process in release builds; in debug builds it is printed.
                let _ = client.await;
            }
        };
        Ok(Some(run.complete(all_clients, || run.in_flight()).await))
    }

    /// Reports that this worker is ready and waits for the start. Returns `None` if another worker
    /// failed.
    pub async fn wait_for_start(mut self) -> Option<Rc<Run>> {
        self.events.send(Event::Ready).await.ok()?;
        let announced_start = *self.start.wait_for(|start| start.is_some()).await.ok()?;
        let start = announced_start?;

        // The workers that send requests divide the total and the rate among themselves. In a watch
        // run, only the first sends, so it keeps both whole and the others need no schedule.
        let load = &self.plan.load;
        let senders = self.plan.workload.senders(self.workers);
        let limit = match load.limit {
            Limit::Total(total) if senders == 1 => Limit::Total(total),
            Limit::Total(total) => {
                let share = self.share(total);
                Limit::Total(share.end - share.start)
            }
            time_limit => time_limit,
        };

        let rate = if self.number < senders {
            load.rate.map(|rate| rate / senders as f64)
        } else {
            None
        };
        let gate = Gate::new(start, load.warmup, limit, rate, self.stop.clone());

        let workload = &self.plan.workload;
        let record = Record::new(
            gate.measured_from(),
            workload.kinds().len(),
            workload.headline(),
        );

        gate.opened().await;
        Some(Rc::new(Run {
            gate,
            record: RefCell::new(record),
            timeouts: self.timeouts,
            in_flight: Cell::new(0),
            last_success: Cell::new(start),
            last_failure: Cell::new(start),
            progress: self.progress.clone(),
        }))
    }
}

/// The state of a running worker.
pub struct Run {
    /// Admits requests.
    pub gate: Gate,
    record: RefCell<Record>,
    timeouts: Timeouts,
    in_flight: Cell<u64>,
    /// When the latest operation of any kind succeeded, or else the start of the run.
    last_success: Cell<Instant>,
    /// When the latest request failed, or else the start of the run.
    last_failure: Cell<Instant>,
    progress: Arc<AtomicU64>,
}

impl Run {
    /// Runs `work`, and returns the final record. The work is abandoned if it stalls, or if responses
    /// are still missing after the grace period. `outstanding` counts those responses.
    pub async fn complete(
        &self,
        work: impl Future<Output = ()>,
        outstanding: impl Fn() -> u64,
    ) -> Record {
        let observe = || Activity {
            outstanding: outstanding(),
            last_success: self.last_success.get(),
        };
        tokio::select! {
            () = work => {}
            () = self.gate.overdue(self.timeouts.grace) => {}
            // A run with a duration waits to its end, so that it can measure a long outage.
            () = self.timeouts.stalled(observe), if !self.gate.has_deadline() => {}
        }

        let mut record = self.record.borrow().clone();
        record.abandoned(outstanding(), self.gate.unsent());

        // The requests to a frozen server fail once a ping has timed out, so none may be outstanding.
        let outage = self
            .last_failure
            .get()
            .duration_since(self.last_success.get());
        if outage > self.timeouts.grace {
            let seconds = outage.as_secs();
            record.broke_down(format!(
                "requests only failed in the last {seconds} seconds"
            ));
        }
        record
    }

    /// Returns the number of requests that wait for their response.
    pub fn in_flight(&self) -> u64 {
        self.in_flight.get()
    }

    /// Sends one request and records its result, which on success is the index of its kind. After
    /// an error, it pauses briefly. Returns the current time, which saves the caller from reading
    /// the clock again for its next ticket.
    pub async fn measure(
        &self,
        ticket: Ticket,
        request: impl Future<Output = Result<usize, Status>>,
    ) -> Instant {
        self.in_flight.set(self.in_flight.get() + 1);
        let result = request.await;
        self.in_flight.set(self.in_flight.get() - 1);

        let now = Instant::now();
        match result {
            Ok(kind) => {
                self.done(kind, ticket.due, now);
                now
            }
            Err(status) => {
                self.last_failure.set(now);
                self.record
                    .borrow_mut()
                    .failed(ticket.due, now, status_message(&status));
                tokio::time::sleep(ERROR_PAUSE).await;
                Instant::now()
            }
        }
    }

    /// Records one completed operation.
    pub fn done(&self, kind: usize, due: Instant, ended: Instant) {
        self.last_success.set(ended);
        if self.record.borrow_mut().done(kind, due, ended) {
            self.progress.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Records an error after which the run cannot go on.
    pub fn broke_down(&self, reason: String) {
        let now = Instant::now();
        let mut record = self.record.borrow_mut();
        record.failed(now, now, reason.clone());
        record.broke_down(reason);
    }
}

async fn drive_client<S: Session>(mut session: S, run: Rc<Run>) {
    let mut now = Instant::now();
    while let Some(ticket) = run.gate.ticket(now).await {
        now = run.measure(ticket, session.send(ticket.index)).await;
    }
}

/// Divides `0..total` into `parts` nearly equal ranges, and returns the one at index `number`. For
/// example, 10 in 3 parts gives `0..4`, `4..7` and `7..10`.
fn share(total: u64, number: u64, parts: u64) -> Range<u64> {
    let start = |number: u64| total / parts * number + number.min(total % parts);
    start(number)..start(number + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_even_and_leave_nothing_out() {
        for (total, parts) in [(0, 3), (2, 3), (10, 3), (1000, 7)] {
            let mut next = 0;
            for number in 0..parts {
                let part = share(total, number, parts);
                assert_eq!(part.start, next);
                assert!((total / parts..=total / parts + 1).contains(&(part.end - part.start)));
                next = part.end;
            }
            assert_eq!(next, total);
        }
    }
}
