//! Sends the mix at a fixed rate for one step, and measures requests and watch delivery.

use super::KubernetesArgs;
use super::mix::{Kind, MIX, PAGE_KEYS, Resource, Size, Verb};
use super::objects::{Objects, SCATTER};
use crate::bench::compactor::compact_during;
use crate::bench::h2_client::Connection;
use crate::bench::pacing::{Gate, Ticket};
use crate::bench::plan::Limit;
use crate::bench::record::Record;
use crate::bench::stop::Stop;
use crate::bench::watch::{self, WatchStream};
use crate::bench::worker::RESPONSE_GRACE;
use crate::bench::workload::{put_if_with_lease, revision_after};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::status_message;
use crate::client::scan::KeyRange;
use crate::mvcc::keyspace::successor;
use crate::output::progress;
use crate::pb::etcdserverpb::{LeaseGrantRequest, RangeRequest};
use anyhow::Result;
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
const IN_FLIGHT: usize = 600;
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

/// The state that the clients and watchers of one step share.
struct Step {
    objects: Rc<Objects>,
    size: Size,
    gate: Gate,
    record: RefCell<Record>,
    /// The position of each kind in its round of the objects.
    cursors: [Cell<u64>; MIX.len()],
    lease: Mutex<Option<SharedLease>>,
    event_ttl: i64,
    api_servers: u64,
    /// The number of requests and watch events that have yet to complete.
    pending: Cell<i64>,
    value_bytes: Cell<u64>,
}

/// Runs one step on the current [`LocalSet`](tokio::task::LocalSet). Fails if it cannot connect or
/// watch.
pub async fn run(
    args: &KubernetesArgs,
    client: &ClientArgs,
    objects: &Rc<Objects>,
    size: Size,
    stop: &Arc<Stop>,
) -> Result<Outcome> {
    let dialer = &Arc::new(Dialer::new(client)?);
    let compactor = dialer.connect().await?;
    // Like kube-apiserver, each API server has one connection per resource.
    let numbers = 0..args.api_servers * Resource::COUNT as u64;
    let connections = Connection::open_many(dialer, dialer.endpoints(), numbers).await?;
    let mut streams = Vec::new();
    for connections in connections.chunks(Resource::COUNT) {
        for resource in Resource::WATCHED {
            let range = KeyRange::prefix(objects.directory(resource).as_bytes());
            let create = watch::create_request(range.start, range.end, true);
            streams.push(watch::open(&connections[resource as usize].watch, vec![create]).await?);
        }
    }
    let clients = (0..IN_FLIGHT).flat_map(|_| connections.chunks(Resource::COUNT));
    let clients: Vec<_> = clients.map(<[_]>::to_vec).collect();
    let rate = size.total_rate();
    let requests = (rate * args.duration.as_secs_f64()).ceil() as u64;
    let (start, limit) = (Instant::now(), Limit::Total(requests));
    let step = Rc::new(Step {
        objects: objects.clone(),
        size,
        gate: Gate::new(start, Duration::ZERO, limit, Some(rate), stop.clone()),
        record: RefCell::new(Record::new(start, WATCH + 1, &[])),
        cursors: std::array::from_fn(|_| Cell::new(rand::random::<u32>().into())),
        lease: Mutex::new(None),
        event_ttl: args.event_ttl,
        api_servers: args.api_servers,
        pending: Cell::new(requests as i64),
        value_bytes: Cell::new(0),
    });
    // Dropping the set ends the watches and abandons the requests in flight.
    let mut tasks = JoinSet::new();
    for stream in streams {
        tasks.spawn_local(step.clone().watch(stream));
    }
    for connections in clients {
        tasks.spawn_local(step.clone().send_all(connections));
    }
    let waiting = step.wait(requests, args.duration + RESPONSE_GRACE, stop);
    let (key, interval) = (args.prefix().into(), args.compact_interval);
    let (unfinished, compactions) = compact_during(compactor, key, interval, waiting).await;
    let (mut record, now) = (step.record.borrow().clone(), Instant::now());
    record.abandoned(unfinished, 0);
    if let Err(status) = &compactions {
        record.failed(
            now,
            now,
            format!("cannot compact: {}", status_message(status)),
        );
    }
    let elapsed = if stop.is_set() {
        now - start
    } else {
        args.duration
    };
    Ok(Outcome {
        record,
        value_bytes: step.value_bytes.get(),
        compactions: compactions.unwrap_or(0),
        seconds: elapsed.min(args.duration).as_secs_f64(),
    })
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

    async fn send_all(self: Rc<Self>, mut connections: Vec<Connection>) {
        while let Some(ticket) = self.gate.ticket(Instant::now()).await {
            let number = self.kind_of(ticket);
            let kind = &MIX[number];
            let objects = self.size.objects(kind.resource);
            let count = objects.div_ceil(kind.objects_each());
            let cursor = &self.cursors[number];
            let index = cursor.replace(cursor.get() + 1) % count * SCATTER % count;
            let connection = &mut connections[kind.resource as usize];
            let sent = self.send(connection, kind, index, ticket.due).await;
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
        connection: &mut Connection,
        kind: &Kind,
        index: u64,
        due: Instant,
    ) -> Result<(), Status> {
        let (objects, resource) = (&self.objects, kind.resource);
        let (lease, watchers) = match kind.verb {
            Verb::Get => return self.get(connection, resource, index).await,
            Verb::List => return self.list(connection, resource, index).await,
            Verb::Update => (0, self.api_servers),
            Verb::Create => (self.lease(connection).await?, 0),
        };
        let (key, value) = (objects.key(resource, index), objects.value(resource, due));
        // The watch events are counted first, because they may arrive before the response.
        self.pending.set(self.pending.get() + watchers as i64);
        let mut revision = objects.revision(resource, index);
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
        }
        objects.set_revision(resource, index, revision);
        self.value_bytes
            .set(self.value_bytes.get() + value.len() as u64);
        Ok(())
    }

    async fn get(
        &self,
        connection: &mut Connection,
        resource: Resource,
        index: u64,
    ) -> Result<(), Status> {
        let request = RangeRequest {
            key: self.objects.key(resource, index),
            limit: 1,
            ..RangeRequest::default()
        };
        if connection.kv.range(&request).await?.kvs.is_empty() {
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
        let range = KeyRange::prefix(self.objects.namespace(resource, namespace).as_bytes());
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
    async fn lease(&self, connection: &mut Connection) -> Result<i64, Status> {
        let reuse = LEASE_REUSE.min(Duration::from_secs(self.event_ttl as u64) / LEASE_REUSE_PART);
        let mut current = self.lease.lock().await;
        if let Some(lease) = current.as_mut()
            && lease.events < LEASE_EVENTS
            && lease.granted.elapsed() < reuse
        {
            lease.events += 1;
            return Ok(lease.id);
        }
        let request = LeaseGrantRequest {
            ttl: self.event_ttl,
            id: 0,
        };
        let id = connection.lease.lease_grant(request).await?.into_inner().id;
        *current = Some(SharedLease {
            id,
            granted: Instant::now(),
            events: 1,
        });
        Ok(id)
    }

    async fn watch(self: Rc<Self>, mut stream: WatchStream) {
        let broken = loop {
            let response = match stream.next().await {
                Ok(response) => response,
                Err(broken) => break broken,
            };
            let written = response.events.iter().filter_map(|event| event.kv.as_ref());
            for due in written.filter_map(|kv| self.objects.due(&kv.value)) {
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
