//! `etcdserverpb.KV`.

use super::authenticate::Authenticator;
use crate::api::control::{ControlPlane, ControlPlanes};
use crate::api::grpc::unary::{KvHandler, RequestContext};
use crate::api::transport::{range_body, range_stream_body};
use crate::error::{self, Error};
use crate::mvcc::{Instance, RangeOutput, may_take_long};
use crate::pb::etcdserverpb::*;
use futures_util::future::Either;
use futures_util::{StreamExt, TryFutureExt};
use std::sync::Arc;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, async_trait};

/// Returns whether the reads of a transaction may be slow.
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

/// Runs a read-only transaction, on the threads for long work if it may be slow.
async fn txn(instance: Instance, request: TxnRequest) -> error::Result<TxnResponse> {
    match is_long_txn(&request) {
        true => {
            let threads = instance.resources().long.clone();
            threads
                .run(async move { instance.txn(request).await })
                .await
        }
        false => instance.txn(request).await,
    }
}

/// The key-value service.
pub struct Kv {
    authenticator: Authenticator,
    planes: Option<Arc<ControlPlanes>>,
}

impl Kv {
    /// Creates the service.
    pub fn new(authenticator: Authenticator) -> Self {
        Self {
            authenticator,
            planes: None,
        }
    }

    pub(super) fn with_planes(self, planes: Option<Arc<ControlPlanes>>) -> Self {
        Self { planes, ..self }
    }

    /// Returns the control plane whose prefix holds a range, if the request is Kamaji's.
    fn plane_of(
        &self,
        context: &RequestContext,
        key: &[u8],
        end: &[u8],
    ) -> Option<ControlPlane<'_>> {
        let planes = self
            .planes
            .as_ref()
            .filter(|_| context.origin.selected().is_none());
        planes?.of(key, end)
    }
}

// With authentication disabled, a request starts immediately and its headers can be dropped before
// it waits.
impl KvHandler for Kv {
    fn range(
        &self,
        context: RequestContext,
        request: RangeRequest,
    ) -> impl Future<Output = Result<RangeOutput, Status>> + Send {
        let plane = self.plane_of(&context, &request.key, &request.range_end);
        match self.authenticator.anonymous().filter(|_| plane.is_none()) {
            Some(instance) if !may_take_long(&request) && !instance.is_learner() => {
                let ranged = instance.range(request);
                Either::Left(ranged.map_ok(RangeOutput::Whole).map_err(Status::from))
            }
            _ => {
                let origin = context.origin.clone();
                let read = move |instance: Instance| {
                    let (request, slots) = (request.clone(), origin.read_slots());
                    async move {
                        if !request.serializable && instance.is_learner() {
                            return Err(Error::NotSupportedForLearner);
                        }
                        match may_take_long(&request) {
                            true => instance.list_for(request, slots).await,
                            false => instance.range(request).await.map(RangeOutput::Whole),
                        }
                    }
                };
                Either::Right(Box::pin(async move {
                    let Some(plane) = plane else {
                        return self.authenticator.read_for(context, read).await;
                    };
                    let (instance, _held) = Box::pin(plane.open_to_read()).await?;
                    Box::pin(Authenticator::new(instance).read_for(context, read)).await
                }))
            }
        }
    }

    fn put(
        &self,
        context: RequestContext,
        request: PutRequest,
    ) -> impl Future<Output = Result<PutResponse, Status>> + Send {
        let plane = self.plane_of(&context, &request.key, &[]);
        match self
            .authenticator
            .anonymous_writer()
            .filter(|_| plane.is_none())
        {
            Some(instance) => Either::Left(instance.put(request).map_err(Status::from)),
            None => Either::Right(Box::pin(async move {
                let Some(plane) = plane else {
                    let instance = self.authenticator.open_in(context).await?;
                    return Ok(instance.put(request).await?);
                };
                Box::pin(plane.put(request)).await
            })),
        }
    }

    fn delete_range(
        &self,
        context: RequestContext,
        request: DeleteRangeRequest,
    ) -> impl Future<Output = Result<DeleteRangeResponse, Status>> + Send {
        let plane = self.plane_of(&context, &request.key, &request.range_end);
        match self
            .authenticator
            .anonymous_writer()
            .filter(|_| plane.is_none())
        {
            Some(instance) => Either::Left(instance.delete_range(request).map_err(Status::from)),
            None => Either::Right(Box::pin(async move {
                let Some(plane) = plane else {
                    let instance = self.authenticator.open_in(context).await?;
                    return Ok(instance.delete_range(request).await?);
                };
                Box::pin(plane.delete(request)).await
            })),
        }
    }

    fn txn(
        &self,
        context: RequestContext,
        request: TxnRequest,
    ) -> impl Future<Output = Result<TxnResponse, Status>> + Send {
        match self.authenticator.anonymous_writer() {
            Some(instance) if !is_long_txn(&request) => {
                Either::Left(instance.txn(request).map_err(Status::from))
            }
            _ => Either::Right(Box::pin(async move {
                if Instance::is_read_only(&request) {
                    let read = move |instance| txn(instance, request.clone());
                    return self.authenticator.read_for(context, read).await;
                }
                // The sequencer evaluates a write, however long its reads are.
                let instance = self.authenticator.open_in(context).await?;
                Ok(instance.txn(request).await?)
            })),
        }
    }
}

/// The same methods for requests that tonic has decoded.
#[async_trait]
impl kv_server::Kv for Kv {
    async fn range(
        &self,
        request: Request<RangeRequest>,
    ) -> Result<Response<RangeResponse>, Status> {
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::range(self, context, request).await?;
        Ok(range_body::response(response))
    }

    type RangeStreamStream = BoxStream<RangeStreamResponse>;

    async fn range_stream(
        &self,
        request: Request<RangeRequest>,
    ) -> Result<Response<Self::RangeStreamStream>, Status> {
        let (context, request) = RequestContext::of(request);
        let slots = context.origin.read_slots();
        let chunks = self.authenticator.read_for(context, move |instance| {
            let (request, slots) = (request.clone(), Some(slots.clone()));
            async move { Ok(instance.range_stream_for(request, slots).await?.boxed()) }
        });
        Ok(range_stream_body::response(chunks.await?))
    }

    async fn put(&self, request: Request<PutRequest>) -> Result<Response<PutResponse>, Status> {
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::put(self, context, request).await?;
        Ok(Response::new(response))
    }

    async fn delete_range(
        &self,
        request: Request<DeleteRangeRequest>,
    ) -> Result<Response<DeleteRangeResponse>, Status> {
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::delete_range(self, context, request).await?;
        Ok(Response::new(response))
    }

    async fn txn(&self, request: Request<TxnRequest>) -> Result<Response<TxnResponse>, Status> {
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::txn(self, context, request).await?;
        Ok(Response::new(response))
    }

    async fn compact(
        &self,
        request: Request<CompactionRequest>,
    ) -> Result<Response<CompactionResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.compact(request.into_inner()).await?;
        Ok(Response::new(response))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn txn_with_range_compare_is_long() {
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
