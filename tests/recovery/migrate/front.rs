//! A server that forwards only the KV and Watch services, and so offers no snapshots.

use crate::support::client::Client;
use futures_util::stream::{BoxStream, StreamExt, TryStreamExt};
use kvtool::pb::etcdserverpb::kv_server::{Kv, KvServer};
use kvtool::pb::etcdserverpb::watch_server::{Watch, WatchServer};
use kvtool::pb::etcdserverpb::*;
use tokio::net::TcpListener;
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::{Request, Response, Status, Streaming};

type Reply<T> = Result<Response<T>, Status>;

#[derive(Clone)]
struct Front {
    client: Client,
    /// Whether to behave like an old kine: no cluster ID, no versions, and only keys under `/`.
    is_kine: bool,
}

/// Serves until the test ends, and returns the URL.
pub async fn start(client: Client, is_kine: bool) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    let front = Front { client, is_kine };
    let server = tonic::transport::Server::builder()
        .add_service(KvServer::new(front.clone()))
        .add_service(WatchServer::new(front));
    tokio::spawn(server.serve_with_incoming(TcpListenerStream::new(listener)));
    url
}

#[tonic::async_trait]
impl Kv for Front {
    type RangeStreamStream = BoxStream<'static, Result<RangeStreamResponse, Status>>;

    async fn range(&self, request: Request<RangeRequest>) -> Reply<RangeResponse> {
        let mut kv = self.client.kv.clone();
        let request = request.into_inner();
        if self.is_kine && !request.key.starts_with(b"/") {
            return Ok(Response::new(RangeResponse::default()));
        }
        if self.is_kine && request.range_end.is_empty() && request.key.ends_with(b"/") {
            let problem = "an old kine would read every key in this directory";
            return Err(Status::invalid_argument(problem));
        }
        let mut response = kv.range(request).await?.into_inner();
        if self.is_kine {
            response.header.get_or_insert_default().cluster_id = 0;
            response.kvs.iter_mut().for_each(|kv| kv.version = 0);
        }
        Ok(Response::new(response))
    }

    async fn range_stream(&self, _: Request<RangeRequest>) -> Reply<Self::RangeStreamStream> {
        Err(Status::unimplemented("RangeStream"))
    }

    async fn put(&self, _: Request<PutRequest>) -> Reply<PutResponse> {
        Err(Status::unimplemented("Put"))
    }

    async fn delete_range(&self, _: Request<DeleteRangeRequest>) -> Reply<DeleteRangeResponse> {
        Err(Status::unimplemented("DeleteRange"))
    }

    async fn txn(&self, _: Request<TxnRequest>) -> Reply<TxnResponse> {
        Err(Status::unimplemented("Txn"))
    }

    async fn compact(&self, _: Request<CompactionRequest>) -> Reply<CompactionResponse> {
        Err(Status::unimplemented("Compact"))
    }
}

#[tonic::async_trait]
impl Watch for Front {
    type WatchStream = BoxStream<'static, Result<WatchResponse, Status>>;

    async fn watch(&self, request: Request<Streaming<WatchRequest>>) -> Reply<Self::WatchStream> {
        let mut incoming = request.into_inner();
        let (mut watch, is_kine) = (self.client.watch.clone(), self.is_kine);
        let (sender, receiver) = tokio::sync::mpsc::channel(1);
        tokio::spawn(async move {
            while let Ok(Some(request)) = incoming.message().await
                && sender.send(request).await.is_ok()
            {}
        });
        let requests = ReceiverStream::new(receiver);
        let responses = watch.watch(requests).await?.into_inner();
        let responses = responses.map_ok(move |mut response| {
            if is_kine {
                // An old kine sends no event for its compaction record.
                let events = &mut response.events;
                events.retain(|it| it.kv.as_ref().is_some_and(|kv| kv.key != "compact_rev_key"));
                let changed = events.iter_mut().filter_map(|event| event.kv.as_mut());
                changed.for_each(|kv| kv.version = 0);
            }
            response
        });
        Ok(Response::new(responses.boxed()))
    }
}
