//! The `watch` workload, which measures the delay from a put to its events.
//!
//! Every value starts with a random run ID, the put's number and its scheduled time. A watcher can
//! thus compute the latency from the event alone, even if it arrives before the put's response, and
//! can ignore events from other writers. These three numbers are the value's *stamp*.
//!
//! One writer sends the puts, and the watchers are spread over all workers. A put is *in flight*
//! until its last watcher has received it. The *window* limits how many are: the writer takes a
//! permit for each put, and the last watcher returns it. Without `--rate`, there is one permit, so
//! each put is delivered completely before the next is sent.

use super::h2_client::Connection;
use super::plan::{Plan, Workload};
use super::record::Record;
use super::stop::Stop;
use super::unary::Kv;
use super::worker::{Run, Worker};
use super::workload::{ClientSlot, Picker};
use crate::pb::etcdserverpb::{
    PutRequest, WatchCreateRequest, WatchRequest, WatchResponse, watch_client::WatchClient,
    watch_request::RequestUnion,
};
use anyhow::{Context, Result, ensure};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures_util::{Stream, StreamExt, stream};
use std::{
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::{
    sync::{Semaphore, mpsc},
    task::spawn_local,
    time::timeout,
};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{
    Status, Streaming,
    body::Body,
    client::GrpcService,
    codegen::{Body as HttpBody, StdError},
};

/// The size of the stamp at the start of a value: run ID, put number and scheduled time.
pub const STAMP_BYTES: usize = 24;

/// With `--rate`, the maximum number of puts that some watcher has not yet received.
const WINDOW_PUTS: usize = 1024;
/// The timeout for creating all watchers of a stream.
const CREATE_TIMEOUT: Duration = Duration::from_secs(60);

// The indexes of this workload's kinds of operation, as in `Workload::kinds`.
const PUT: usize = 0;
const EACH_WATCHER: usize = 1;
const LAST_WATCHER: usize = 2;

/// The puts in flight, shared by the writer and all watchers.
pub struct Fanout {
    /// A random ID that distinguishes this run's puts from others.
    run: u64,
    /// The time from which the scheduled times in stamps count.
    epoch: Instant,
    /// The number of watchers that receive each put.
    expected: u64,
    /// One permit per put that may be in flight.
    window: Semaphore,
    /// The total number of permits in `window`.
    permits: usize,
    /// The number of puts that have been sent, and have neither failed nor reached all watchers.
    in_flight: AtomicU64,
    /// Delivery counts, indexed by put number modulo the window size.
    slots: Vec<Slot>,
    /// Set when the run has ended, which tells the workers that only watch.
    over: Stop,
}

/// The number of watchers that have received one put.
#[derive(Default)]
struct Slot {
    /// The number of the put that uses this slot now.
    number: AtomicU64,
    seen: AtomicU64,
    is_in_flight: AtomicBool,
}

impl Fanout {
    /// Creates the state of a run. Without a rate, only one put is in flight at a time.
    pub fn new(plan: &Plan) -> Self {
        let expected = match plan.workload {
            Workload::Watch {
                watchers,
                distinct: false,
                ..
            } => watchers,
            _ => 1,
        };
        let permits = if plan.load.rate.is_some() {
            WINDOW_PUTS
        } else {
            1
        };
        Self::with(expected, permits)
    }

    fn with(expected: u64, permits: usize) -> Self {
        Self {
            run: rand::random(),
            epoch: Instant::now(),
            expected,
            window: Semaphore::new(permits),
            permits,
            in_flight: AtomicU64::new(0),
            slots: std::iter::repeat_with(Slot::default)
                .take(permits)
                .collect(),
            over: Stop::default(),
        }
    }

    fn slot(&self, number: u64) -> &Slot {
        &self.slots[number as usize % self.slots.len()]
    }

    /// Waits for a permit. Returns `false` if a watch has failed.
    async fn admit_put(&self) -> bool {
        let Ok(permit) = self.window.acquire().await else {
            return false;
        };
        permit.forget();
        true
    }

    /// Records that put `number` is about to be sent.
    fn begin_put(&self, number: u64) {
        self.in_flight.fetch_add(1, Ordering::Relaxed);
        let slot = self.slot(number);
        slot.seen.store(0, Ordering::Relaxed);
        slot.is_in_flight.store(true, Ordering::Relaxed);
        slot.number.store(number, Ordering::Release);
    }

    /// Records that put `number` has failed or has reached all watchers, and releases its permit. A
    /// put can do both, so only the first call has an effect.
    fn end_put(&self, number: u64) {
        if self
            .slot(number)
            .is_in_flight
            .swap(false, Ordering::Relaxed)
        {
            self.in_flight.fetch_sub(1, Ordering::Relaxed);
            self.release_permit();
        }
    }

    fn puts_in_flight(&self) -> u64 {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Records that a watcher received put `number`. If it was the last watcher, this releases the
    /// put's permit and returns `true`.
    fn count_delivery(&self, number: u64) -> bool {
        let slot = self.slot(number);
        // A put that returned an error may have been applied anyway. If its events arrive after a
        // later put has taken over the slot, they must not count as deliveries of that put.
        if slot.number.load(Ordering::Acquire) != number {
            return false;
        }

        let is_last = slot.seen.fetch_add(1, Ordering::Relaxed) + 1 == self.expected;
        if is_last {
            self.end_put(number);
        }
        is_last
    }

    fn release_permit(&self) {
        self.window.add_permits(1);
    }

    /// Waits for the outstanding events, then ends the run for the watchers.
    async fn finish(&self) {
        // All permits are free once every put has reached all of its watchers. The wait fails if a
        // watch has failed, and that error is already in the record.
        let _ = self.window.acquire_many(self.permits as u32).await;
        self.over.set();
    }

    /// Returns `filler` with its start replaced by the stamp of the put `number`.
    fn stamp(&self, number: u64, due: Instant, filler: &Bytes) -> Bytes {
        let mut value = BytesMut::with_capacity(filler.len());
        value.put_u64(self.run);
        value.put_u64(number);
        value.put_u64(due.duration_since(self.epoch).as_nanos() as u64);
        value.put_slice(&filler[STAMP_BYTES..]);
        value.freeze()
    }

    /// Returns the put's number and scheduled time, or `None` if another writer wrote the value.
    fn read_stamp(&self, mut value: &[u8]) -> Option<(u64, Instant)> {
        if value.len() < STAMP_BYTES || value.get_u64() != self.run {
            return None;
        }

        let number = value.get_u64();
        let due = self
            .epoch
            .checked_add(Duration::from_nanos(value.get_u64()))?;
        Some((number, due))
    }
}

/// Opens this worker's streams on `connections` and runs its share. All workers watch, and the
/// first also writes.
pub async fn run(
    worker: Worker,
    writer: Option<Connection>,
    connections: Vec<Connection>,
) -> Result<Option<Record>> {
    let plan = worker.plan.clone();
    let fanout = worker.fanout.clone();

    let mut streams = Vec::new();
    if let Workload::Watch { streams: total, .. } = plan.workload {
        for (number, client) in worker.share(total).zip(connections.iter().cycle()) {
            streams.push(open(&client.watch, create_requests(&plan, number)).await?);
        }
    }
    let writer = match (worker.number, writer) {
        (0, Some(client)) => Some(Writer::new(&worker, &client)),
        _ => None,
    };

    let Some(run) = worker.wait_for_start().await else {
        return Ok(None);
    };

    for stream in streams {
        spawn_local(receive_events(stream, run.clone(), fanout.clone()));
    }
    let record = match writer {
        Some(writer) => {
            // A put may have reached its watchers, and still wait for its response.
            let outstanding = || fanout.puts_in_flight().max(run.in_flight());
            run.complete(writer.run(&run, &fanout), outstanding).await
        }
        // The writer counts the missing events of all workers.
        None => run.complete(fanout.over.wait(), || 0).await,
    };
    fanout.over.set();
    Ok(Some(record))
}

/// Returns the create requests of stream `number`. The streams take the watchers in turn: with
/// three streams, stream 1 has the watchers 1, 4, 7 and so on.
fn create_requests(plan: &Plan, number: u64) -> Vec<WatchRequest> {
    let Workload::Watch {
        watchers,
        streams,
        distinct,
        prev_kv,
        ..
    } = plan.workload
    else {
        return Vec::new();
    };

    let keys = &plan.data.keys;
    let create = |watcher| {
        let (key, range_end) = if distinct {
            (keys.key(watcher), Bytes::new())
        } else {
            (keys.prefix(), keys.prefix_end())
        };
        create_request(key, range_end, prev_kv)
    };
    (number..watchers)
        .step_by(streams as usize)
        .map(create)
        .collect()
}

/// Returns a request that watches from the next revision.
pub fn create_request(key: Bytes, range_end: Bytes, prev_kv: bool) -> WatchRequest {
    WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key,
            range_end,
            prev_kv,
            ..WatchCreateRequest::default()
        })),
    }
}

/// A watch stream that stays open until it is dropped.
pub struct WatchStream {
    responses: Streaming<WatchResponse>,
    /// Sends further requests. A clone also keeps the stream open.
    pub(crate) requests: mpsc::UnboundedSender<WatchRequest>,
}

/// Returns a request stream that sends `creates` and stays open until the sender is dropped.
///
/// A request stream that never ended would keep the call, and so its watches, alive on the server
/// even after the client had dropped the responses.
pub fn held_open(
    creates: Vec<WatchRequest>,
) -> (
    mpsc::UnboundedSender<WatchRequest>,
    impl Stream<Item = WatchRequest>,
) {
    let (sender, later_requests) = mpsc::unbounded_channel();
    let later_requests = UnboundedReceiverStream::new(later_requests);
    (sender, stream::iter(creates).chain(later_requests))
}

/// Opens a stream and waits until the server has created all its watches.
pub async fn open<T>(client: &WatchClient<T>, creates: Vec<WatchRequest>) -> Result<WatchStream>
where
    T: GrpcService<Body, ResponseBody: HttpBody<Data = Bytes, Error: Into<StdError> + Send> + Send>
        + Clone,
    T::ResponseBody: 'static,
{
    let expected = creates.len();
    let (sender, requests) = held_open(creates);

    let create_watches = async {
        let mut responses = client.clone().watch(requests).await?.into_inner();
        let mut created = 0;
        while created < expected {
            let response = responses
                .message()
                .await?
                .context("the server closed the stream")?;
            ensure!(
                !response.canceled,
                "the server canceled the watch: {}",
                response.cancel_reason
            );
            if response.created {
                created += 1;
            }
        }

        Ok(WatchStream {
            responses,
            requests: sender,
        })
    };

    match timeout(CREATE_TIMEOUT, create_watches).await {
        Ok(stream) => stream.context("cannot watch"),
        Err(_) => {
            anyhow::bail!("the server did not create {expected} watches within {CREATE_TIMEOUT:?}")
        }
    }
}

impl WatchStream {
    /// Returns the next response, or a message that says why the stream has ended.
    pub async fn next(&mut self) -> Result<WatchResponse, String> {
        match self.responses.message().await {
            Ok(Some(response)) if !response.canceled => Ok(response),
            Ok(Some(response)) => Err(format!(
                "the server canceled a watch: {}",
                response.cancel_reason
            )),
            Ok(None) => Err("the server closed a watch stream".to_owned()),
            Err(status) => Err(format!("a watch stream failed: {}", status.message())),
        }
    }
}

/// Records the events of `stream` until it fails.
async fn receive_events(mut stream: WatchStream, run: Rc<Run>, fanout: Arc<Fanout>) {
    let reason = loop {
        match stream.next().await {
            Ok(response) => record_events(&response, &run, &fanout),
            Err(reason) => break reason,
        }
    };

    // This stream's watchers will miss all later puts, so end the run.
    run.broke_down(reason);
    fanout.window.close();
}

/// Records the latency of each event in `response` that a put of this run has caused.
fn record_events(response: &WatchResponse, run: &Run, fanout: &Fanout) {
    let now = Instant::now();
    let values = response.events.iter().filter_map(|event| event.kv.as_ref());
    for (number, due) in values.filter_map(|kv| fanout.read_stamp(&kv.value)) {
        run.done(EACH_WATCHER, due, now);
        if fanout.count_delivery(number) {
            run.done(LAST_WATCHER, due, now);
        }
    }
}

/// The client that puts the watched keys.
struct Writer {
    kv: Kv,
    picker: Picker,
    filler: Bytes,
    /// The number of keys to choose from.
    keys: u64,
}

impl Writer {
    fn new(worker: &Worker, client: &Connection) -> Self {
        let mut slot = ClientSlot::new(worker, 0, client);
        let keys = match worker.plan.workload {
            Workload::Watch {
                watchers,
                distinct: true,
                ..
            } => watchers,
            _ => slot.picker.keys().count(),
        };
        Self {
            filler: slot.values.pick(slot.picker.rng()),
            kv: slot.client.kv,
            picker: slot.picker,
            keys,
        }
    }

    /// Sends puts until the run ends, and then waits for their last events.
    async fn run(mut self, run: &Run, fanout: &Fanout) {
        let mut number = 0;
        while fanout.admit_put().await {
            let Some(ticket) = run.gate.ticket(Instant::now()).await else {
                fanout.release_permit();
                break;
            };

            let index = self.picker.index(ticket.index, self.keys);
            let request = PutRequest {
                key: self.picker.keys().key(index),
                value: fanout.stamp(number, ticket.due, &self.filler),
                ..PutRequest::default()
            };
            run.measure(ticket, self.put(number, request, fanout)).await;
            number += 1;
        }

        fanout.finish().await;
    }

    async fn put(
        &mut self,
        number: u64,
        request: PutRequest,
        fanout: &Fanout,
    ) -> Result<usize, Status> {
        fanout.begin_put(number);
        let response = self.kv.put(request).await;
        if response.is_err() {
            fanout.end_put(number);
        }
        response.map(|_| PUT)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::pb::etcdserverpb::watch_server::{Watch, WatchServer};
    use tokio::sync::Notify;
    use tonic::{Request, Response};

    /// A server that sends nothing and signals when a request stream ends.
    struct Silent(Arc<Notify>);

    #[tonic::async_trait]
    impl Watch for Silent {
        type WatchStream = stream::Pending<Result<WatchResponse, Status>>;

        async fn watch(
            &self,
            request: Request<Streaming<WatchRequest>>,
        ) -> Result<Response<Self::WatchStream>, Status> {
            let mut requests = request.into_inner();
            let ended = self.0.clone();
            crate::runtime::task::spawn(async move {
                while let Ok(Some(_)) = requests.message().await {}
                ended.notify_one();
            });
            Ok(Response::new(stream::pending()))
        }
    }

    #[tokio::test]
    async fn a_stream_that_is_dropped_ends_on_the_server() {
        let ended = Arc::new(Notify::new());
        let client = WatchClient::new(WatchServer::new(Silent(ended.clone())));
        let stream = open(&client, Vec::new()).await.unwrap();
        drop(stream);
        let notified = timeout(Duration::from_secs(10), ended.notified()).await;
        assert!(notified.is_ok());
    }

    #[test]
    fn stamp_round_trips_within_its_run() {
        let fanout = Fanout::with(1, 1);
        let due = fanout.epoch + Duration::from_nanos(12_345);
        let value = fanout.stamp(7, due, &Bytes::from(vec![9; 30]));
        assert_eq!(value.len(), 30);
        assert_eq!(fanout.read_stamp(&value), Some((7, due)));
        assert_eq!(fanout.read_stamp(b"short"), None);
        let other_run = Fanout::with(1, 1);
        assert_eq!(other_run.read_stamp(&value), None);
    }

    #[tokio::test]
    async fn last_watcher_admits_the_next_put() {
        let fanout = Fanout::with(3, 1);
        assert!(fanout.admit_put().await);
        fanout.begin_put(0);
        assert_eq!(fanout.puts_in_flight(), 1);
        assert_eq!(
            [0; 3].map(|number| fanout.count_delivery(number)),
            [false, false, true]
        );
        assert!(fanout.admit_put().await);
        fanout.begin_put(1);
        assert!(
            !fanout.count_delivery(0),
            "a finished put is not counted again"
        );
    }

    #[tokio::test]
    async fn put_that_fails_and_is_delivered_ends_once() {
        let fanout = Fanout::with(1, 1);
        assert!(fanout.admit_put().await);
        fanout.begin_put(0);
        fanout.end_put(0);
        fanout.count_delivery(0);
        assert_eq!(fanout.puts_in_flight(), 0);
        assert_eq!(fanout.window.available_permits(), 1);
    }

    #[tokio::test]
    async fn a_broken_watch_ends_the_run() {
        let fanout = Fanout::with(1, 1);
        fanout.window.close();
        assert!(!fanout.admit_put().await);
        fanout.finish().await;
        assert!(fanout.over.is_set());
    }
}
