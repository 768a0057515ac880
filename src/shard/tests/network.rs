//! Keyspaces for tests.

use crate::client::any_stale_read;
use crate::client::space::Space;
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, RangeRequest, RangeResponse, RequestOp, TxnRequest, TxnResponse,
    WatchCreateRequest,
};
use crate::shard::backend::{
    Received, WatchStream, create_watch, create_watch_with_progress, put, range, range_responses,
    when, with_values,
};
use crate::shard::layout::whole_range;
use crate::shard::local::{self, fault};
use crate::shard::{Fault, Keyspace, Operator, Router};
use crate::store::Store;
use crate::store::memory::Memory;
use bytes::Bytes;
use futures_util::StreamExt;
use parking_lot::Mutex;
use prost::Message;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::Notify;

/// In-process keyspaces behind an unreliable network.
#[derive(Clone)]
pub(super) struct Network {
    /// The URL of the keyspace that this handle addresses.
    url: String,
    /// The keyspace behind each URL. A URL without one rejects all requests.
    pub(super) all: Arc<Mutex<HashMap<String, Instance>>>,
    /// The fault injection settings.
    pub(super) faults: Arc<Mutex<Faults>>,
    /// The URLs of keyspaces that are out of space.
    pub(super) full: Arc<Mutex<HashSet<String>>>,
    /// The number of watches that will fail because the history is compacted.
    pub(super) compactions: Arc<Mutex<usize>>,
    /// Every transaction that was sent, if this is set.
    pub(super) log: Arc<Mutex<Option<Vec<TxnRequest>>>>,
    /// The URLs at which no server responds.
    pub(super) silent: Arc<Mutex<HashSet<String>>>,
    /// How many transactions are still sent before `interrupted` is notified.
    countdown: Arc<Mutex<Option<usize>>>,
    interrupted: Arc<Notify>,
    /// Whether the keyspaces are too old for progress requests.
    pub(super) lacks_progress: Arc<AtomicBool>,
    /// The size of all events that watches have delivered.
    pub(super) watched_bytes: Arc<AtomicUsize>,
}

pub(super) async fn empty_keyspace() -> Instance {
    let store = Store::Memory(Memory::new());
    let opened = Instance::open(store, "new", Options::default()).await;
    opened.unwrap()
}

/// The random generator, the fault rate as one in N requests (0 disables faults), and the range of
/// fault kinds.
type Faults = (StdRng, u32, Range<u32>);

impl Network {
    pub(super) async fn new(seed: u64) -> Self {
        let mut all = HashMap::new();
        for name in ["master", "a", "b", "c"] {
            let store = Store::Memory(Memory::new());
            let opened = Instance::open(store, name, Options::default()).await;
            all.insert(name.to_owned(), opened.unwrap());
        }
        Self {
            url: "master".to_owned(),
            all: Arc::new(Mutex::new(all)),
            faults: Arc::new(Mutex::new((StdRng::seed_from_u64(seed), 0, 1..4))),
            full: Arc::default(),
            compactions: Arc::default(),
            log: Arc::default(),
            silent: Arc::default(),
            countdown: Arc::default(),
            interrupted: Arc::default(),
            lacks_progress: Arc::default(),
            watched_bytes: Arc::default(),
        }
    }

    pub(super) fn router(&self) -> Router<Self> {
        Router::new(self.clone())
    }

    pub(super) fn operator(&self) -> Operator<Self> {
        Operator::new(self.router())
    }

    /// Returns the router of a shard node of `group` that has just started at `url`.
    pub(super) fn node(&self, group: &str, url: &str) -> Router<Self> {
        let instance = self.all.lock()[url].clone();
        Router::with_home(self.clone(), Some((group.to_owned(), instance)))
    }

    /// Returns a new keyspace with the keys that the one at `url` has now, as a restore would.
    pub(super) async fn back_up(&self, url: &str) -> Instance {
        let original = self.all.lock()[url].clone();
        let (start, end) = whole_range();
        let all = original.range(with_values(&start, &end, 0)).await.unwrap();

        let copy = empty_keyspace().await;
        for kv in all.kvs {
            let request = when(Vec::new(), vec![put(&kv.key, kv.value, 0)]);
            copy.txn(request).await.unwrap();
        }
        copy
    }

    /// Polls `work` until it is about to send one more than `count` transactions. Returns `false`
    /// if it ends before that.
    pub(super) async fn run_for(&self, count: usize, work: impl Future) -> bool {
        *self.countdown.lock() = Some(count);
        let is_interrupted = tokio::select! {
            biased;
            () = self.interrupted.notified() => true,
            _ = work => false,
        };
        *self.countdown.lock() = None;
        is_interrupted
    }

    /// Returns whether this transaction is the one at which `run_for` stops.
    fn count_down(&self) -> bool {
        let mut countdown = self.countdown.lock();
        let is_due = *countdown == Some(0);
        *countdown = countdown.and_then(|count| count.checked_sub(1));
        is_due
    }

    /// Adds faults to the responses of a watch, and counts their events.
    fn deliver(&self, responses: WatchStream) -> Result<WatchStream, Fault> {
        let mut compactions = self.compactions.lock();
        if *compactions > 0 {
            *compactions -= 1;
            return Err(Fault::Refused(crate::error::Error::Compacted));
        }

        let network = self.clone();
        let responses = responses.map(move |response| {
            if network.draw() != 0 {
                return Err(Fault::Unsettled("a fault".into()));
            }
            let response = response?;
            let bytes: usize = response.events.iter().map(Message::encoded_len).sum();
            network.watched_bytes.fetch_add(bytes, Ordering::Relaxed);
            Ok(response)
        });
        Ok(responses.boxed())
    }

    pub(super) fn set_faults(&self, one_in: u32) {
        self.faults.lock().1 = one_in;
    }

    fn draw(&self) -> u32 {
        let (random, one_in, kinds) = &mut *self.faults.lock();
        match *one_in > 0 && random.random_ratio(1, *one_in) {
            true => random.random_range(kinds.clone()),
            false => 0,
        }
    }

    pub(super) async fn names(&self, group: &str, (key, range_end): (Bytes, Bytes)) -> Vec<Bytes> {
        let request = RangeRequest {
            key,
            range_end,
            keys_only: true,
            ..RangeRequest::default()
        };
        let instance = self.all.lock()[group].clone();
        let found = instance.range(request).await.unwrap();
        found.kvs.into_iter().map(|kv| kv.key).collect()
    }

    /// Makes the keyspace at `url` reject all requests, and returns it.
    pub(super) fn close(&self, url: &str) -> Instance {
        self.all.lock().remove(url).unwrap()
    }

    pub(super) fn open(&self, url: &str, instance: Instance) {
        self.all.lock().insert(url.to_owned(), instance);
    }

    fn check_space(&self) -> Result<(), Fault> {
        match self.full.lock().contains(&self.url) {
            true => Err(Fault::Refused(crate::error::Error::NoSpace)),
            false => Ok(()),
        }
    }

    fn instance(&self) -> Result<Instance, Fault> {
        let found = self.all.lock().get(&self.url).cloned();
        found.ok_or(Fault::Refused(crate::error::Error::NoSpace))
    }
}

impl Keyspace for Network {
    fn beside(&self, endpoints: &[String]) -> Result<Self, Fault> {
        Ok(Self {
            url: endpoints[0].clone(),
            ..self.clone()
        })
    }

    fn urls(&self) -> Vec<String> {
        vec![self.url.clone()]
    }

    async fn txn(&self, request: TxnRequest) -> Result<TxnResponse, Fault> {
        if self.count_down() {
            self.interrupted.notify_one();
            tokio::task::yield_now().await;
        }
        let is_silent = self.silent.lock().contains(&self.url);
        if is_silent {
            return Err(Fault::Unsettled("no response".into()));
        }

        if let Some(log) = &mut *self.log.lock() {
            log.push(request.clone());
        }
        let is_put = |it: &RequestOp| matches!(it.request, Some(Request::RequestPut(_)));
        if request.success.iter().any(is_put) {
            self.check_space()?;
        }
        let lost = || Fault::Unsettled("a fault".into());
        match self.draw() {
            1 => return Err(lost()),
            2 => {
                // The request arrives after the caller has given up.
                let instance = self.instance()?;
                crate::runtime::task::spawn(async move {
                    tokio::time::sleep(Duration::from_millis(20)).await;
                    let _ = instance.txn(request).await;
                });
                return Err(lost());
            }
            3 => {
                self.instance()?.txn(request).await.map_err(fault)?;
                return Err(lost());
            }
            _ => {}
        }
        self.instance()?.txn(request).await.map_err(fault)
    }

    /// Reads in a transaction, so that it meets the same faults.
    async fn range(&self, request: RangeRequest) -> Result<RangeResponse, Fault> {
        let response = self.txn(when(Vec::new(), vec![range(request)])).await?;
        let header = response.header;
        let result = range_responses(response).next().unwrap_or_default();
        Ok(RangeResponse { header, ..result })
    }

    async fn responds(&self) -> bool {
        !matches!(self.range(any_stale_read()).await, Err(Fault::Unsettled(_)))
    }

    async fn range_page(&self, request: RangeRequest) -> Result<Received, Fault> {
        self.range(request).await.map(Received::Complete)
    }

    async fn watch(&self, request: WatchCreateRequest) -> Result<WatchStream, Fault> {
        self.deliver(local::watch(&self.instance()?, create_watch(request)))
    }

    async fn watch_with_progress(
        &self,
        request: WatchCreateRequest,
    ) -> Result<Option<WatchStream>, Fault> {
        if self.lacks_progress.load(Ordering::Relaxed) {
            return Ok(None);
        }
        let requests = create_watch_with_progress(request);
        let responses = local::watch(&self.instance()?, requests);
        self.deliver(responses).map(Some)
    }

    async fn space(&self) -> Option<Space> {
        None
    }

    async fn time_to_live(&self, lease: i64) -> Result<i64, Fault> {
        local::time_to_live(&self.instance()?, lease).await
    }

    async fn grant(&self, ttl: i64) -> Result<i64, Fault> {
        self.check_space()?;
        let request = LeaseGrantRequest { ttl, id: 0 };
        Ok(self
            .instance()?
            .lease_grant(request)
            .await
            .map_err(fault)?
            .id)
    }
}
