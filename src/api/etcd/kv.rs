//! `etcdserverpb.KV`.

use super::authenticate::Door;
use super::range_body;
use crate::api::grpc::unary::{Asker, Keys};
use crate::error::{self, Error};
use crate::mvcc::{Instance, Ranged, apart, may_take_long};
use crate::pb::etcdserverpb::*;
use futures_util::future::Either;
use futures_util::{StreamExt, TryFutureExt};
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, async_trait};

/// Whether what a transaction reads may take long.
fn is_long_txn(request: &TxnRequest) -> bool {
    let mut compares = request.compare.iter();
    let compares_range = compares.any(|compare| !compare.range_end.is_empty());
    let mut operations = request.success.iter().chain(&request.failure);
    compares_range
        || operations.any(|operation| match &operation.request {
            Some(request_op::Request::RequestRange(range)) => may_take_long(range),
            Some(request_op::Request::RequestTxn(_)) => true,
            _ => false,
        })
}

/// Does a transaction, apart if it may take long.
async fn txn(instance: Instance, request: TxnRequest) -> error::Result<TxnResponse> {
    match is_long_txn(&request) {
        true => apart(async move { instance.txn(request).await }).await,
        false => instance.txn(request).await,
    }
}

/// Keys and values.
pub struct Kv {
    door: Door,
}

impl Kv {
    /// The service behind `door`.
    pub fn new(door: Door) -> Self {
        Self { door }
    }
}

// While nobody is asked who he is, a request goes on at once, and its head need not wait with it.
impl Keys for Kv {
    fn range(
        &self,
        asker: Asker,
        request: RangeRequest,
    ) -> impl Future<Output = Result<Ranged, Status>> + Send {
        match self.door.unasked() {
            Some(instance) if !may_take_long(&request) && !instance.is_learner() => {
                let ranged = instance.range(request);
                Either::Left(ranged.map_ok(Ranged::Whole).map_err(Status::from))
            }
            _ => Either::Right(Box::pin(self.door.read_for(asker, move |instance| {
                let request = request.clone();
                async move {
                    if !request.serializable && instance.is_learner() {
                        return Err(Error::NotSupportedForLearner);
                    }
                    match may_take_long(&request) {
                        true => apart(async move { instance.list(request).await }).await,
                        false => instance.range(request).await.map(Ranged::Whole),
                    }
                }
            }))),
        }
    }

    fn put(
        &self,
        asker: Asker,
        request: PutRequest,
    ) -> impl Future<Output = Result<PutResponse, Status>> + Send {
        match self.door.unasked() {
            Some(instance) => Either::Left(instance.put(request).map_err(Status::from)),
            None => Either::Right(Box::pin(async move {
                Ok(self.door.open_to(asker).await?.put(request).await?)
            })),
        }
    }

    fn delete_range(
        &self,
        asker: Asker,
        request: DeleteRangeRequest,
    ) -> impl Future<Output = Result<DeleteRangeResponse, Status>> + Send {
        match self.door.unasked() {
            Some(instance) => Either::Left(instance.delete_range(request).map_err(Status::from)),
            None => Either::Right(Box::pin(async move {
                Ok(self
                    .door
                    .open_to(asker)
                    .await?
                    .delete_range(request)
                    .await?)
            })),
        }
    }

    fn txn(
        &self,
        asker: Asker,
        request: TxnRequest,
    ) -> impl Future<Output = Result<TxnResponse, Status>> + Send {
        match self.door.unasked() {
            Some(instance) if !is_long_txn(&request) => {
                Either::Left(instance.txn(request).map_err(Status::from))
            }
            _ => Either::Right(Box::pin(async move {
                if Instance::is_read_only(&request) {
                    let read = move |instance| txn(instance, request.clone());
                    return self.door.read_for(asker, read).await;
                }
                Ok(txn(self.door.open_to(asker).await?, request).await?)
            })),
        }
    }
}

/// The same, where tonic has read the message.
#[async_trait]
impl kv_server::Kv for Kv {
    async fn range(
        &self,
        request: Request<RangeRequest>,
    ) -> Result<Response<RangeResponse>, Status> {
        let (asker, request) = Asker::of(request);
        let answer = Keys::range(self, asker, request).await?;
        Ok(range_body::response(answer))
    }

    type RangeStreamStream = BoxStream<RangeStreamResponse>;

    async fn range_stream(
        &self,
        request: Request<RangeRequest>,
    ) -> Result<Response<Self::RangeStreamStream>, Status> {
        let (asker, request) = Asker::of(request);
        let pieces = self.door.read_for(asker, move |instance| {
            let request = request.clone();
            async move { instance.range_stream(request).await.map(StreamExt::boxed) }
        });
        Ok(Response::new(Box::pin(pieces.await?.map(|piece| {
            Ok(RangeStreamResponse {
                range_response: Some(piece?),
            })
        }))))
    }

    async fn put(&self, request: Request<PutRequest>) -> Result<Response<PutResponse>, Status> {
        let (asker, request) = Asker::of(request);
        let answer = Keys::put(self, asker, request).await?;
        Ok(Response::new(answer))
    }

    async fn delete_range(
        &self,
        request: Request<DeleteRangeRequest>,
    ) -> Result<Response<DeleteRangeResponse>, Status> {
        let (asker, request) = Asker::of(request);
        let answer = Keys::delete_range(self, asker, request).await?;
        Ok(Response::new(answer))
    }

    async fn txn(&self, request: Request<TxnRequest>) -> Result<Response<TxnResponse>, Status> {
        let (asker, request) = Asker::of(request);
        let answer = Keys::txn(self, asker, request).await?;
        Ok(Response::new(answer))
    }

    async fn compact(
        &self,
        request: Request<CompactionRequest>,
    ) -> Result<Response<CompactionResponse>, Status> {
        let instance = self.door.open(&request).await?;
        let answer = instance.compact(request.into_inner()).await?;
        Ok(Response::new(answer))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_may_take_long_to_compare() {
        let comparing = |range_end: &'static str| TxnRequest {
            compare: vec![Compare {
                key: "a".into(),
                range_end: range_end.into(),
                ..Compare::default()
            }],
            ..TxnRequest::default()
        };
        assert!(!is_long_txn(&comparing("")));
        assert!(is_long_txn(&comparing("b")));
    }
}
