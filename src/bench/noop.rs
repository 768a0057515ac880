//! The no-op server: the upper bound for any gRPC server on this machine with this load generator.
//!
//! It decodes every request and sends a response of realistic size from preallocated data, but
//! stores nothing. The bare variant also stores writes in a hash table and a log.

use super::keys::{Keys, Values};
use super::log::Log;
use super::plan::CONNECTIONS_MAX;
use crate::api::dispatch::router::Services;
use crate::api::grpc::key_service::KeyService;
use crate::api::grpc::reply::Reply;
use crate::api::grpc::unary::{KvHandler, RequestContext};
use crate::net::transport::Transport;
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::listener::Listener;
use crate::pb::etcdserverpb::kv_server::Kv;
use crate::pb::etcdserverpb::lease_server::{Lease, LeaseServer};
use crate::pb::etcdserverpb::response_op::Response as Op;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::watch_server::{Watch, WatchServer};
use crate::pb::etcdserverpb::{
    CompactionRequest, CompactionResponse, DeleteRangeRequest, DeleteRangeResponse,
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
    LeaseLeasesRequest, LeaseLeasesResponse, LeaseRevokeRequest, LeaseRevokeResponse,
    LeaseTimeToLiveRequest, LeaseTimeToLiveResponse, PutRequest, PutResponse, RangeRequest,
    RangeResponse, RangeStreamResponse, ResponseHeader, ResponseOp, TxnRequest, TxnResponse,
    WatchCreateRequest, WatchRequest, WatchResponse, request_op,
};
use crate::pb::mvccpb::{Event, KeyValue};
use crate::server::settings::{Layers, RawSettings, Settings};
use anyhow::{Context, Result};
use bytes::Bytes;
use clap::Args;
use futures_util::future::{Either, ready};
use futures_util::{FutureExt, TryFutureExt};
use parking_lot::{Mutex, RwLock};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use std::collections::HashMap;
use std::io::Write;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};
use tokio::io::AsyncReadExt;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_stream::{Stream, StreamExt};
use tonic::service::Routes;
use tonic::{Request, Response, Result as GrpcResult, Status, Streaming};

/// The number of events queued per watch stream before puts block.
const STREAM_QUEUE: usize = 1024;
/// The TTL that every keep-alive response reports.
const FULL_TTL_SECONDS: i64 = 60;
/// The request size limit, equal to tonic's default.
const REQUEST_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Flags of the hidden `noop-server` subcommand.
#[derive(Debug, Clone, Args)]
pub struct NoopArgs {
    /// Prefix of all keys
    #[arg(long)]
    pub prefix: String,
    /// Key size in bytes
    #[arg(long)]
    pub key_size: usize,
    /// Number of simulated keys
    #[arg(long)]
    pub key_space: u64,
    /// Value size in bytes
    #[arg(long)]
    pub value_size: usize,
    /// Store keys and sync each write before responding
    #[arg(long)]
    pub bare: bool,
}

/// Serves on a free loopback port, which it prints. Exits when stdin closes, so it cannot outlive
/// the benchmark that started it.
pub async fn serve(args: NoopArgs) -> Result<()> {
    let listener = Listener::bind("127.0.0.1", 0, None)
        .await
        .context("cannot listen")?;
    let port = listener.address().map_or(0, |address| address.port());
    let noop = Noop::new(&args)?;

    let mut stdout = std::io::stdout();
    writeln!(stdout, "{port}").and_then(|()| stdout.flush())?;

    let defaults = Layers::merge(&RawSettings::default(), |_| None, None)?;
    let limits = Settings::validate(&defaults)?.limits(CONNECTIONS_MAX);
    let keys = KeyService::new(noop.clone(), REQUEST_BYTES_MAX);
    let routes = Routes::new(WatchServer::new(noop.clone())).add_service(LeaseServer::new(noop));
    let connections = Acceptor::new(vec![listener]).connections(CONNECTIONS_MAX);
    Transport::new(&limits)
        .serve(Services::new(keys, routes), connections, input_closed())
        .await;
    Ok(())
}

async fn input_closed() {
    let mut input = tokio::io::stdin();
    let mut byte = [0];
    while matches!(input.read(&mut byte).await, Ok(1..)) {}
}

#[derive(Clone)]
struct Noop(Arc<State>);

struct State {
    /// All simulated key-value pairs, in key order.
    kvs: Vec<KeyValue>,
    value: Bytes,
    revision: AtomicI64,
    next_lease_id: AtomicI64,
    watchers: Mutex<Vec<Watcher>>,
    /// The number of watchers, which puts read without taking the lock.
    watching: AtomicUsize,
    /// The storage of the bare server. The no-op server has none.
    storage: Option<BareStorage>,
}

/// The bare server's minimal durable storage.
struct BareStorage {
    table: RwLock<HashMap<Bytes, KeyValue>>,
    log: Log,
}

struct Watcher {
    id: i64,
    key: Bytes,
    range_end: Bytes,
    stream: mpsc::Sender<GrpcResult<WatchResponse>>,
}

impl Noop {
    fn new(args: &NoopArgs) -> Result<Self> {
        let keys = Keys::new(&args.prefix, args.key_size, args.key_space);
        let value = Values::new(args.value_size, 1).pick(&mut SmallRng::seed_from_u64(1));
        let storage = if args.bare {
            Some(BareStorage::new(&keys, &value)?)
        } else {
            None
        };

        let kv = |index| KeyValue {
            value: value.clone(),
            ..key_value(keys.key(index))
        };
        Ok(Self(Arc::new(State {
            kvs: (0..keys.count()).map(kv).collect(),
            value: value.clone(),
            revision: AtomicI64::new(1),
            next_lease_id: AtomicI64::new(1),
            watchers: Mutex::default(),
            watching: AtomicUsize::new(0),
            storage,
        })))
    }

    fn header(&self) -> Option<ResponseHeader> {
        Some(ResponseHeader {
            cluster_id: 1,
            member_id: 1,
            revision: self.0.revision.load(Ordering::Relaxed),
            raft_term: 1,
        })
    }

    /// Responds to a range request. Only the bare server's reads of single keys see earlier writes.
    /// On the no-op server, every single key appears to exist. A list returns the simulated keys.
    fn read(&self, request: &RangeRequest) -> RangeResponse {
        let mut response = RangeResponse {
            header: self.header(),
            ..RangeResponse::default()
        };

        if let Some(storage) = &self.0.storage
            && request.range_end.is_empty()
        {
            response
                .kvs
                .extend(storage.table.read().get(&request.key).cloned());
            response.count = response.kvs.len() as i64;
            return response;
        }

        if request.range_end.is_empty() {
            response.count = 1;
            response.kvs.push(KeyValue {
                value: self.0.value.clone(),
                ..key_value(request.key.clone())
            });
            return response;
        }

        // The end of the range is ignored, because the benchmark always lists up to the last key.
        let first_index = self.0.kvs.partition_point(|kv| kv.key < request.key);
        let in_range = &self.0.kvs[first_index..];
        response.count = in_range.len() as i64;
        if request.count_only {
            return response;
        }

        let limit = match request.limit {
            0 => in_range.len(),
            limit => in_range.len().min(limit as usize),
        };
        response.more = limit < in_range.len();
        response.kvs = in_range[..limit].to_vec();
        if request.keys_only {
            for kv in &mut response.kvs {
                kv.value = Bytes::new();
            }
        }
        response
    }

    async fn write(&self, request: PutRequest) -> GrpcResult<PutResponse> {
        if let Some(storage) = &self.0.storage {
            let written = storage.write(&request);
            let failed = |_| Status::unavailable("the bare server's log has failed");
            written.await.map_err(failed)?;
        }

        let revision = self.0.revision.fetch_add(1, Ordering::Relaxed) + 1;
        if self.0.watching.load(Ordering::Relaxed) > 0 {
            self.notify_watchers(request, revision).await;
        }
        Ok(PutResponse {
            header: self.header(),
            prev_kv: None,
        })
    }

    /// Runs the success branch of a transaction, without evaluating its comparisons.
    async fn run_txn(&self, request: TxnRequest) -> GrpcResult<TxnResponse> {
        let mut responses = Vec::new();
        for op in request.success {
            let response = match op.request {
                Some(request_op::Request::RequestPut(put)) => {
                    Op::ResponsePut(self.write(put).await?)
                }
                Some(request_op::Request::RequestRange(range)) => {
                    Op::ResponseRange(self.read(&range))
                }
                _ => return unsupported(),
            };
            responses.push(ResponseOp {
                response: Some(response),
            });
        }

        Ok(TxnResponse {
            header: self.header(),
            succeeded: true,
            responses,
        })
    }

    /// Completes `work` inline if it cannot block, and boxes it otherwise.
    ///
    /// A write waits only for the bare server's log or for a watcher's queue. Returning its future
    /// directly would make the future of every call large, and always boxing it would add an
    /// allocation to every call. Either would lower the upper bound that this server measures.
    fn inline_or_boxed<'a, T: Send + 'a>(
        &self,
        work: impl Future<Output = GrpcResult<T>> + Send + 'a,
    ) -> impl Future<Output = GrpcResult<T>> + Send + 'a {
        let may_wait = self.0.storage.is_some() || self.0.watching.load(Ordering::Relaxed) > 0;
        if may_wait {
            return Either::Right(work.boxed());
        }

        // The write can block after all if the first watcher has appeared since the check above.
        let result = work.now_or_never().unwrap_or_else(|| {
            Err(Status::unavailable(
                "a watcher was created during the request",
            ))
        });
        Either::Left(ready(result))
    }

    async fn notify_watchers(&self, request: PutRequest, revision: i64) {
        let kv = KeyValue {
            value: request.value,
            mod_revision: revision,
            ..key_value(request.key)
        };
        let interested: Vec<_> = self
            .0
            .watchers
            .lock()
            .iter()
            .filter(|watcher| watcher.wants(&kv.key))
            .map(|watcher| (watcher.id, watcher.stream.clone()))
            .collect();

        for (watch_id, stream) in interested {
            let response = WatchResponse {
                header: self.header(),
                watch_id,
                events: vec![Event {
                    kv: Some(kv.clone()),
                    ..Event::default()
                }],
                ..WatchResponse::default()
            };
            // A closed stream is removed when its task ends.
            let _ = stream.send(Ok(response)).await;
        }
    }

    fn add_watcher(&self, watcher: Watcher) {
        self.0.watchers.lock().push(watcher);
        self.0.watching.fetch_add(1, Ordering::Relaxed);
    }

    fn forget_stream(&self, stream: &mpsc::Sender<GrpcResult<WatchResponse>>) {
        let mut watchers = self.0.watchers.lock();
        watchers.retain(|watcher| !watcher.stream.same_channel(stream));
        self.0.watching.store(watchers.len(), Ordering::Relaxed);
    }
}

impl BareStorage {
    /// Creates the table, with a separate copy of `value` for each key.
    fn new(keys: &Keys, value: &Bytes) -> Result<Self> {
        let keys = (0..keys.count()).map(|index| keys.key(index));
        let entries = keys.map(|key| {
            let kv = KeyValue {
                value: Bytes::copy_from_slice(value),
                ..key_value(key.clone())
            };
            (key, kv)
        });
        Ok(Self {
            table: RwLock::new(entries.collect()),
            log: Log::open()?,
        })
    }

    async fn write(&self, request: &PutRequest) -> Result<()> {
        let PutRequest { key, value, .. } = request;
        self.log.write(key.clone(), value.clone()).await?;

        // Copy the bytes, because slices of a request would keep its whole buffer alive.
        let key = Bytes::copy_from_slice(key);
        let value = Bytes::copy_from_slice(value);
        let kv = KeyValue {
            value,
            ..key_value(key.clone())
        };
        self.table.write().insert(key, kv);
        Ok(())
    }
}

impl Watcher {
    fn wants(&self, key: &Bytes) -> bool {
        if self.range_end.is_empty() {
            return self.key == *key;
        }
        self.key <= *key && *key < self.range_end
    }
}

fn key_value(key: Bytes) -> KeyValue {
    KeyValue {
        key,
        create_revision: 1,
        mod_revision: 1,
        version: 1,
        ..KeyValue::default()
    }
}

fn unsupported<T>() -> GrpcResult<T> {
    Err(Status::unimplemented(
        "the no-op server does not support this request",
    ))
}

type ResponseStream<T> = Pin<Box<dyn Stream<Item = GrpcResult<T>> + Send>>;

impl KvHandler for Noop {
    fn range(
        &self,
        _: RequestContext,
        request: RangeRequest,
    ) -> impl Future<Output = GrpcResult<Reply<RangeResponse>>> + Send {
        ready(Ok(Reply::Whole(self.read(&request))))
    }

    fn put(
        &self,
        _: RequestContext,
        request: PutRequest,
    ) -> impl Future<Output = GrpcResult<PutResponse>> + Send {
        self.inline_or_boxed(self.write(request))
    }

    async fn delete_range(
        &self,
        _: RequestContext,
        _: DeleteRangeRequest,
    ) -> GrpcResult<Reply<DeleteRangeResponse>> {
        unsupported()
    }

    fn txn(
        &self,
        _: RequestContext,
        request: TxnRequest,
    ) -> impl Future<Output = GrpcResult<Reply<TxnResponse>>> + Send {
        self.inline_or_boxed(self.run_txn(request))
            .map_ok(Reply::Whole)
    }
}

#[tonic::async_trait]
impl Kv for Noop {
    async fn range(&self, request: Request<RangeRequest>) -> GrpcResult<Response<RangeResponse>> {
        Ok(Response::new(self.read(request.get_ref())))
    }

    type RangeStreamStream = ResponseStream<RangeStreamResponse>;

    async fn range_stream(
        &self,
        request: Request<RangeRequest>,
    ) -> GrpcResult<Response<Self::RangeStreamStream>> {
        let response = RangeStreamResponse {
            range_response: Some(self.read(request.get_ref())),
        };
        Ok(Response::new(Box::pin(tokio_stream::once(Ok(response)))))
    }

    async fn put(&self, request: Request<PutRequest>) -> GrpcResult<Response<PutResponse>> {
        Ok(Response::new(self.write(request.into_inner()).await?))
    }

    async fn delete_range(
        &self,
        _: Request<DeleteRangeRequest>,
    ) -> GrpcResult<Response<DeleteRangeResponse>> {
        unsupported()
    }

    async fn txn(&self, request: Request<TxnRequest>) -> GrpcResult<Response<TxnResponse>> {
        Ok(Response::new(self.run_txn(request.into_inner()).await?))
    }

    async fn compact(
        &self,
        _: Request<CompactionRequest>,
    ) -> GrpcResult<Response<CompactionResponse>> {
        unsupported()
    }
}

#[tonic::async_trait]
impl Watch for Noop {
    type WatchStream = ResponseStream<WatchResponse>;

    async fn watch(
        &self,
        request: Request<Streaming<WatchRequest>>,
    ) -> GrpcResult<Response<Self::WatchStream>> {
        let mut requests = request.into_inner();
        let (stream, responses) = mpsc::channel(STREAM_QUEUE);
        let noop = self.clone();
        crate::runtime::task::spawn(async move {
            let mut id = 0;
            while let Ok(Some(request)) = requests.message().await {
                let Some(RequestUnion::CreateRequest(create)) = request.request_union else {
                    continue;
                };
                noop.create_watch(create, id, &stream).await;
                id += 1;
            }
            noop.forget_stream(&stream);
        });

        Ok(Response::new(Box::pin(ReceiverStream::new(responses))))
    }
}

impl Noop {
    async fn create_watch(
        &self,
        create: WatchCreateRequest,
        id: i64,
        stream: &mpsc::Sender<GrpcResult<WatchResponse>>,
    ) {
        let created = WatchResponse {
            header: self.header(),
            watch_id: id,
            created: true,
            ..WatchResponse::default()
        };
        if stream.send(Ok(created)).await.is_ok() {
            self.add_watcher(Watcher {
                id,
                key: create.key,
                range_end: create.range_end,
                stream: stream.clone(),
            });
        }
    }
}

#[tonic::async_trait]
impl Lease for Noop {
    async fn lease_grant(
        &self,
        request: Request<LeaseGrantRequest>,
    ) -> GrpcResult<Response<LeaseGrantResponse>> {
        Ok(Response::new(LeaseGrantResponse {
            header: self.header(),
            id: self.0.next_lease_id.fetch_add(1, Ordering::Relaxed),
            ttl: request.get_ref().ttl,
            ..LeaseGrantResponse::default()
        }))
    }

    async fn lease_revoke(
        &self,
        _: Request<LeaseRevokeRequest>,
    ) -> GrpcResult<Response<LeaseRevokeResponse>> {
        Ok(Response::new(LeaseRevokeResponse {
            header: self.header(),
        }))
    }

    type LeaseKeepAliveStream = ResponseStream<LeaseKeepAliveResponse>;

    async fn lease_keep_alive(
        &self,
        request: Request<Streaming<LeaseKeepAliveRequest>>,
    ) -> GrpcResult<Response<Self::LeaseKeepAliveStream>> {
        let noop = self.clone();
        let responses = request.into_inner().map(move |request| {
            request.map(|request| LeaseKeepAliveResponse {
                header: noop.header(),
                id: request.id,
                ttl: FULL_TTL_SECONDS,
            })
        });
        Ok(Response::new(Box::pin(responses)))
    }

    async fn lease_time_to_live(
        &self,
        _: Request<LeaseTimeToLiveRequest>,
    ) -> GrpcResult<Response<LeaseTimeToLiveResponse>> {
        unsupported()
    }

    async fn lease_leases(
        &self,
        _: Request<LeaseLeasesRequest>,
    ) -> GrpcResult<Response<LeaseLeasesResponse>> {
        unsupported()
    }
}
