//! Sends the mix at a fixed rate for one step, and measures requests and watch delivery.

use super::KubernetesArgs;
use super::cluster::{AT_ONCE, Cluster, Clusters};
use super::mix::{Kind, MIX, PAGE_KEYS, Resource, Size, Verb};
use super::objects::SCATTER;
use crate::bench::compactor::compact_forever;
use crate::bench::h2_client::Connection;
use crate::bench::pacing::{Gate, Ticket};
use crate::bench::plan::Limit;
use crate::bench::record::Record;
use crate::bench::stop::Stop;
use crate::bench::watch::{self, WatchStream};
use crate::bench::worker::RESPONSE_GRACE;
use crate::bench::workload::{put_if_with_lease, revision_after};
use crate::client::Client;
use crate::client::errors::status_message;
use crate::client::scan::KeyRange;
use crate::mvcc::keyspace::successor;
use crate::output::progress;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, LeaseGrantRequest, RangeRequest, RequestOp, TxnRequest,
};
use anyhow::Result;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tonic::Status;

/// The index of watch delivery in a record. The kinds of [`MIX`] come before it.
pub const WATCH: usize = MIX.len();
/// The requests that one API server has in flight at most, as kube-apiserver does by default.
const IN_FLIGHT: u64 = 600;
/// kube-apiserver shares a lease among this many events, for at most this long and for at most this
/// part of the TTL.
const LEASE_EVENTS: u64 = 1000;
const LEASE_REUSE: Duration = Duration::from_secs(60);
const LEASE_REUSE_PART: u32 = 20;
/// The multiples of the golden ratio spread evenly, so that they interleave the kinds.
const GOLDEN_RATIO: f64 = 1.618_033_988_749_895;
const POLL: Duration = Duration::from_millis(50);

/// The measurements of one step.
pub struct Outcome {
    /// The latencies and errors. Requests and watch events that never arrived count as unfinished.
    pub record: Record,
    /// The total size of the values that were put.
    pub value_bytes: u64,
    /// The number of compactions.
    pub compactions: u64,
    /// The planned duration, or the elapsed time if a signal ended the step earlier.
    pub seconds: f64,
}

/// A lease that events share.
struct SharedLease {
    id: i64,
    granted: Instant,
    events: u64,
}

/// The state of one cluster during a step.
struct Running {
    cluster: Rc<Cluster>,
    /// Like kube-apiserver, each API server has one connection per resource.
    connections: Vec<Connection>,
    /// The unused clones of each connection. Cloning for each request would cost too much.
    spare: Vec<RefCell<Vec<Connection>>>,
    /// The position of each kind in its round of the objects.
    cursors: [Cell<u64>; MIX.len()],
    lease: Mutex<Option<SharedLease>>,
}

/// The state that the clients and watchers of one step share.
struct Step {
    clusters: Vec<Running>,
    size: Size,
    gate: Gate,
    record: RefCell<Record>,
    event_ttl: i64,
    api_servers: u64,
    /// The number of requests and watch events that have yet to complete.
    pending: Cell<i64>,
    value_bytes: Cell<u64>,
    compactions: Cell<u64>,
}

/// Opens the connections and the watch streams of a cluster, and a client for its compactions.
async fn connect(
    args: &KubernetesArgs,
    cluster: Rc<Cluster>,
) -> Result<(Running, Vec<WatchStream>, Client)> {
    let dialer = &cluster.dialer;
    let compactor = dialer.connect().await?;
    let numbers = 0..args.api_servers * Resource::COUNT as u64;
    let connections = Connection::open_many(dialer, dialer.endpoints(), numbers).await?;
    let mut streams = Vec::new();
    for connections in connections.chunks(Resource::COUNT) {
        for (number, connection) in (0..args.watches as usize).zip(connections.iter().cycle()) {
            let directory = match Resource::WATCHED.get(number) {
                Some(resource) => cluster.objects.directory(*resource),
                None => format!("{}resource-{number}/", args.prefix()),
            };
            let range = KeyRange::prefix(directory.as_bytes());
            let create = watch::create_request(range.start, range.end, true);
            streams.push(watch::open(&connection.watch, vec![create]).await?);
        }
    }
    let running = Running {
        cluster,
        spare: vec![RefCell::default(); connections.len()],
        connections,
        cursors: std::array::from_fn(|_| Cell::new(rand::random::<u32>().into())),
        lease: Mutex::new(None),
    };
    Ok((running, streams, compactor))
}

/// The clusters, each with its watch streams and its client for compactions.
pub struct Connected(Vec<Running>, Vec<Vec<WatchStream>>, Vec<Client>);

/// Opens all connections of a step on the current [`LocalSet`](tokio::task::LocalSet).
pub async fn connect_all(args: &KubernetesArgs, clusters: &Clusters) -> Result<Connected> {
    let bar = progress::counted("connecting", "clusters");
    let connecting = stream::iter((0..).zip(&clusters.0)).map(|(number, cluster)| {
        progress::advance(&bar, number, clusters.0.len() as u64);
        connect(args, cluster.clone())
    });
    let (clusters, streams, compactors) = connecting.buffered(AT_ONCE).try_collect().await?;
    Ok(Connected(clusters, streams, compactors))
}

/// Runs one step.
pub async fn run(
    args: &KubernetesArgs,
    connected: Connected,
    size: Size,
    stop: &Arc<Stop>,
) -> Outcome {
    let Connected(clusters, streams, compactors) = connected;
    let rate = size.total_rate();
    let requests = (rate * args.duration.as_secs_f64()).ceil() as u64;
    let (start, limit) = (Instant::now(), Limit::Total(requests));
    let step = Rc::new(Step {
        clusters,
        size,
        gate: Gate::new(start, Duration::ZERO, limit, Some(rate), stop.clone()),
        record: RefCell::new(Record::new(start, WATCH + 1, &[])),
        event_ttl: args.event_ttl,
        api_servers: args.api_servers,
        pending: Cell::new(requests as i64),
        value_bytes: Cell::new(0),
        compactions: Cell::new(0),
    });
    // Dropping the set ends the watches and abandons the requests in flight.
    let mut tasks = JoinSet::new();
    for (number, (streams, compactor)) in streams.into_iter().zip(compactors).enumerate() {
        for stream in streams {
            tasks.spawn_local(step.clone().watch(number, stream));
        }
        if !args.compact_interval.is_zero() {
            let (prefix, interval) = (args.prefix(), args.compact_interval);
            tasks.spawn_local(step.clone().compact(number, compactor, prefix, interval));
        }
    }
    for _ in 0..IN_FLIGHT * args.api_servers {
        tasks.spawn_local(step.clone().send_all());
    }
    let unfinished = step
        .wait(requests, args.duration + RESPONSE_GRACE, stop)
        .await;
    let mut record = step.record.borrow().clone();
    record.abandoned(unfinished, 0);
    let elapsed = match stop.is_set() {
        true => start.elapsed().min(args.duration),
        false => args.duration,
    };
    Outcome {
        record,
        value_bytes: step.value_bytes.get(),
        compactions: step.compactions.get(),
        seconds: elapsed.as_secs_f64(),
    }
}

impl Step {
    /// Waits until all `requests` and their watch events are complete, or until a stop. Returns how
    /// many operations were still pending after `limit`.
    async fn wait(&self, requests: u64, limit: Duration, stop: &Stop) -> u64 {
        let bar = progress::counted("measuring", "requests");
        while self.pending.get() > 0 && !stop.is_set() {
            let pending = self.pending.get() as u64;
            if self.gate.measured_from().elapsed() > limit {
                return pending;
            }
            progress::advance(&bar, requests.saturating_sub(pending), requests);
            tokio::time::sleep(POLL).await;
        }
        0
    }

    /// Compacts one cluster. The first compactions of the clusters are spread over an interval.
    async fn compact(
        self: Rc<Self>,
        number: usize,
        client: Client,
        prefix: String,
        interval: Duration,
    ) {
        let first = interval.mul_f64((number + 1) as f64 / self.size.clusters as f64);
        let compacting = compact_forever(client, prefix.into(), first, interval, &self.compactions);
        let Err(status) = compacting.await;
        let (now, reason) = (Instant::now(), status_message(&status));
        let mut record = self.record.borrow_mut();
        record.failed(now, now, format!("cannot compact: {reason}"));
    }

    async fn send_all(self: Rc<Self>) {
        while let Some(ticket) = self.gate.ticket(Instant::now()).await {
            let running = &self.clusters[rand::random_range(0..self.clusters.len())];
            let number = self.kind_of(ticket);
            let kind = &MIX[number];
            let objects = self.size.objects(kind.resource);
            let count = objects.div_ceil(kind.objects_each());
            let cursor = &running.cursors[number];
            let index = cursor.replace(cursor.get() + 1) % count * SCATTER % count;
            let api_server = (ticket.index % self.api_servers) as usize;
            let at = api_server * Resource::COUNT + kind.resource as usize;
            let spare = running.spare[at].borrow_mut().pop();
            let mut connection = spare.unwrap_or_else(|| running.connections[at].clone());
            let sent = self
                .send(running, &mut connection, kind, index, ticket.due)
                .await;
            running.spare[at].borrow_mut().push(connection);
            self.finish(number, ticket.due, sent);
        }
    }

    /// Returns the index in [`MIX`] of a request's kind.
    fn kind_of(&self, ticket: Ticket) -> usize {
        let mut point = (ticket.index as f64 * GOLDEN_RATIO).fract() * self.size.total_rate();
        let found = MIX.iter().position(|kind| {
            point -= self.size.rate(kind);
            point < 0.0
        });
        found.unwrap_or_default()
    }

    fn finish(&self, kind: usize, due: Instant, result: Result<(), Status>) {
        self.pending.set(self.pending.get() - 1);
        let (mut record, now) = (self.record.borrow_mut(), Instant::now());
        match result {
            Ok(()) => _ = record.done(kind, due, now),
            Err(status) => record.failed(due, now, status_message(&status)),
        }
    }

    /// Sends one request for object `index` or, in a list, for namespace `index`.
    async fn send(
        &self,
        running: &Running,
        connection: &mut Connection,
        kind: &Kind,
        index: u64,
        due: Instant,
    ) -> Result<(), Status> {
        let (objects, resource) = (&running.cluster.objects, kind.resource);
        let (lease, watchers) = match kind.verb {
            Verb::Get => return running.get(connection, resource, index).await,
            Verb::List => return running.list(connection, resource, index).await,
            Verb::Update | Verb::Replace => (0, self.api_servers),
            Verb::Create => (running.lease(connection, self.event_ttl).await?, 0),
        };
        let (mut key, mut revision) = match kind.verb {
            Verb::Replace => (objects.successor(index), 0),
            _ => (
                objects.key(resource, index),
                objects.revision(resource, index),
            ),
        };
        let value = objects.value(resource, due);
        // The watch events are counted first, because they may arrive before the response.
        self.pending.set(self.pending.get() + watchers as i64);
        // Like kube-apiserver, retry a conflict with the revision that the response carries.
        loop {
            let txn = put_if_with_lease(key.clone(), value.clone(), revision, lease);
            let response = connection.kv.txn(txn).await;
            let expect_no_events =
                |_: &Status| self.pending.set(self.pending.get() - watchers as i64);
            let response = response.inspect_err(expect_no_events)?;
            revision = revision_after(&response);
            if response.succeeded {
                break;
            }
            if kind.verb == Verb::Update {
                // The pod may have been replaced.
                key = objects.key(resource, index);
            }
        }
        objects.set_revision(resource, index, revision);
        self.value_bytes
            .set(self.value_bytes.get() + value.len() as u64);
        if kind.verb == Verb::Replace
            && let Some(key) = objects.replace(index, &key)
        {
            let delete = DeleteRangeRequest {
                key,
                ..DeleteRangeRequest::default()
            };
            let delete = RequestOp {
                request: Some(Request::RequestDeleteRange(delete)),
            };
            let txn = TxnRequest {
                success: vec![delete],
                ..TxnRequest::default()
            };
            connection.kv.txn(txn).await?;
        }
        Ok(())
    }

    async fn watch(self: Rc<Self>, number: usize, mut stream: WatchStream) {
        let objects = &self.clusters[number].cluster.objects;
        let broken = loop {
            let response = match stream.next().await {
                Ok(response) => response,
                Err(broken) => break broken,
            };
            let written = response.events.iter().filter_map(|event| event.kv.as_ref());
            for due in written.filter_map(|kv| objects.due(&kv.value)) {
                // A write that an earlier step abandoned may still be applied.
                if due >= self.gate.measured_from() {
                    self.finish(WATCH, due, Ok(()));
                }
            }
        };
        let now = Instant::now();
        self.record.borrow_mut().failed(now, now, broken);
    }
}

impl Running {
    async fn get(
        &self,
        connection: &mut Connection,
        resource: Resource,
        index: u64,
    ) -> Result<(), Status> {
        let request = RangeRequest {
            key: self.cluster.objects.key(resource, index),
            limit: 1,
            ..RangeRequest::default()
        };
        let is_missing = connection.kv.range(&request).await?.kvs.is_empty();
        // A pod that was replaced in the meantime has another key.
        if is_missing && request.key == self.cluster.objects.key(resource, index) {
            return Err(Status::not_found(
                "key not found: is another client deleting keys?",
            ));
        }
        Ok(())
    }

    /// Reads all pages of a namespace at the revision of the first.
    async fn list(
        &self,
        connection: &mut Connection,
        resource: Resource,
        namespace: u64,
    ) -> Result<(), Status> {
        let range = KeyRange::prefix(
            self.cluster
                .objects
                .namespace(resource, namespace)
                .as_bytes(),
        );
        let mut request = RangeRequest {
            key: range.start,
            range_end: range.end,
            limit: PAGE_KEYS,
            ..RangeRequest::default()
        };
        loop {
            let page = connection.kv.range(&request).await?;
            let Some(last) = page.kvs.last().filter(|_| page.more) else {
                return Ok(());
            };
            request.key = successor(&last.key);
            if request.revision == 0 {
                request.revision = page.header.unwrap_or_default().revision;
            }
        }
    }

    /// Returns the lease for the next event, and grants a new one if the current one is used up.
    async fn lease(&self, connection: &mut Connection, ttl: i64) -> Result<i64, Status> {
        let reuse = LEASE_REUSE.min(Duration::from_secs(ttl as u64) / LEASE_REUSE_PART);
        let mut current = self.lease.lock().await;
        if let Some(lease) = current.as_mut()
            && lease.events < LEASE_EVENTS
            && lease.granted.elapsed() < reuse
        {
            lease.events += 1;
            return Ok(lease.id);
        }
        let request = LeaseGrantRequest { ttl, id: 0 };
        let id = connection.lease.lease_grant(request).await?.into_inner().id;
        *current = Some(SharedLease {
            id,
            granted: Instant::now(),
            events: 1,
        });
        Ok(id)
    }
}
