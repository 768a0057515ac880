//! `etcdserverpb.KV`.
//!
//! A request normally goes to the instance of its connection. The exception is Kamaji, which hosts
//! many Kubernetes control planes and gives each a key prefix. A request of Kamaji's for keys under
//! such a prefix goes to the instance of that control plane, called a plane below.

use super::authenticate::Authenticator;
use crate::api::control::{ControlPlane, ControlPlanes};
use crate::api::grpc::outage::{CallFacts, RANGE, RANGE_STREAM, TXN};
use crate::api::grpc::range_stream_body;
use crate::api::grpc::reply::Reply;
use crate::api::grpc::unary::{KvHandler, RequestContext};
use crate::error::{self, Error};
use crate::memory::ReadSlots;
use crate::mvcc::{Instance, is_serializable, may_take_long};
use crate::pb::etcdserverpb::*;
use futures_util::future::Either;
use futures_util::{FutureExt, StreamExt, TryFutureExt};
use std::sync::Arc;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, async_trait};

/// Returns whether the reads of a transaction may be slow, because it compares a range of keys or
/// has a slow range. A nested transaction counts as slow without being inspected.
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

/// Reads a key or a short range.
fn range(
    instance: &Instance,
    request: RangeRequest,
) -> impl Future<Output = error::Result<Reply<RangeResponse>>> + Send {
    let held = instance.held_range(request);
    held.map(|held| Reply::new(held?, &instance.resources().memory))
}

fn delete(
    instance: &Instance,
    request: DeleteRangeRequest,
) -> impl Future<Output = error::Result<Reply<DeleteRangeResponse>>> + Send {
    let deleted = instance.delete_range(request);
    deleted.map(|response| Reply::new((response?, None), &instance.resources().memory))
}

fn txn(
    instance: &Instance,
    request: TxnRequest,
    slots: Option<ReadSlots>,
) -> impl Future<Output = error::Result<Reply<TxnResponse>>> + Send {
    let held = instance.held_txn(request, slots);
    held.map(|held| Reply::new(held?, &instance.resources().memory))
}

/// Runs a read-only transaction, on the threads for long work if it may be slow.
async fn read_txn(
    instance: Instance,
    request: TxnRequest,
    slots: ReadSlots,
) -> error::Result<Reply<TxnResponse>> {
    if !is_long_txn(&request) {
        return txn(&instance, request, None).await;
    }
    let threads = instance.resources().long.clone();
    let read = async move { txn(&instance, request, Some(slots)).await };
    threads.run(read).await
}

/// The key-value service.
pub struct Kv {
    authenticator: Authenticator,
    /// Present if the callers are Kamaji, whose keys are in the instances of its control planes.
    planes: Option<Arc<ControlPlanes>>,
}

impl Kv {
    /// Returns the error for a call that the outage rule refuses, or `None` if it may run.
    ///
    /// A server that is cut off still serves serializable reads. The middleware sees only the
    /// headers, so it has to assume that a range or a transaction may be one. They are checked
    /// again here, where the decoded message shows whether they are serializable.
    fn outage_refusal(
        &self,
        path: &str,
        context: &RequestContext,
        is_serializable: bool,
    ) -> Option<Error> {
        if is_serializable {
            return None;
        }
        let call = || CallFacts::of(path, &context.headers).linearizable();
        self.authenticator.check_outage(call).err()
    }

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
        let planes = self.planes.as_ref()?;
        // A connection that has named an instance gets that one, whatever its keys are.
        if context.origin.selected().is_some() {
            return None;
        }
        planes.of(key, end)
    }
}

// Each method has two paths. The fast one (`Either::Left`) serves ordinary requests while
// authentication is disabled: the request starts immediately, and its headers can be dropped before
// it waits. The boxed one (`Either::Right`) authenticates the caller and covers all other cases.
impl KvHandler for Kv {
    fn range(
        &self,
        context: RequestContext,
        request: RangeRequest,
    ) -> impl Future<Output = Result<Reply<RangeResponse>, Status>> + Send {
        let plane = self.plane_of(&context, &request.key, &request.range_end);
        let refusal = self.outage_refusal(RANGE, &context, request.serializable);
        let is_ordinary = plane.is_none() && refusal.is_none();

        match self.authenticator.anonymous() {
            Some(instance) if is_ordinary && !may_take_long(&request) && !instance.is_learner() => {
                Either::Left(range(instance, request).map_err(Status::from))
            }
            _ => {
                let origin = context.origin.clone();
                // This runs again if the auth rules change meanwhile, so it clones the request.
                let read = move |instance: Instance| {
                    let request = request.clone();
                    let slots = origin.read_slots.clone();
                    async move {
                        if !request.serializable && instance.is_learner() {
                            return Err(Error::NotSupportedForLearner);
                        }
                        if may_take_long(&request) {
                            instance.list(request, slots).await.map(Reply::from)
                        } else {
                            range(&instance, request).await
                        }
                    }
                };
                Either::Right(Box::pin(async move {
                    if let Some(error) = refusal {
                        return Err(error.into());
                    }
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
        match self.authenticator.anonymous_writer() {
            Some(instance) if plane.is_none() => {
                Either::Left(instance.put(request).map_err(Status::from))
            }
            _ => Either::Right(Box::pin(async move {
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
    ) -> impl Future<Output = Result<Reply<DeleteRangeResponse>, Status>> + Send {
        let plane = self.plane_of(&context, &request.key, &request.range_end);
        match self.authenticator.anonymous_writer() {
            Some(instance) if plane.is_none() => {
                Either::Left(delete(instance, request).map_err(Status::from))
            }
            _ => Either::Right(Box::pin(async move {
                let Some(plane) = plane else {
                    let instance = self.authenticator.open_in(context).await?;
                    return Ok(delete(&instance, request).await?);
                };
                Box::pin(plane.delete(request)).await.map(Reply::Whole)
            })),
        }
    }

    fn txn(
        &self,
        context: RequestContext,
        request: TxnRequest,
    ) -> impl Future<Output = Result<Reply<TxnResponse>, Status>> + Send {
        let refusal = self.outage_refusal(TXN, &context, is_serializable(&request));

        match self.authenticator.anonymous_writer() {
            Some(instance) if refusal.is_none() && !is_long_txn(&request) => {
                Either::Left(txn(instance, request, None).map_err(Status::from))
            }
            _ => Either::Right(Box::pin(async move {
                if let Some(error) = refusal {
                    return Err(error.into());
                }

                if Instance::is_read_only(&request) {
                    let slots = context.origin.read_slots.clone();
                    let read = move |instance| read_txn(instance, request.clone(), slots.clone());
                    return self.authenticator.read_for(context, read).await;
                }

                // A transaction that writes is evaluated by the sequencer, so it does not use the
                // threads for long work even if its reads are slow.
                let instance = self.authenticator.open_in(context).await?;
                Ok(txn(&instance, request, None).await?)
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
        let unfolds = request.extensions().get().copied();
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::range(self, context, request).await?;
        response.into_tonic(unfolds)
    }

    type RangeStreamStream = BoxStream<RangeStreamResponse>;

    async fn range_stream(
        &self,
        request: Request<RangeRequest>,
    ) -> Result<Response<Self::RangeStreamStream>, Status> {
        let (context, request) = RequestContext::of(request);
        if let Some(error) = self.outage_refusal(RANGE_STREAM, &context, request.serializable) {
            return Err(error.into());
        }

        let slots = context.origin.read_slots.clone();
        let chunks = self.authenticator.read_for(context, move |instance| {
            let request = request.clone();
            let slots = Some(slots.clone());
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
        let unfolds = request.extensions().get().copied();
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::delete_range(self, context, request).await?;
        response.into_tonic(unfolds)
    }

    async fn txn(&self, request: Request<TxnRequest>) -> Result<Response<TxnResponse>, Status> {
        let unfolds = request.extensions().get().copied();
        let (context, request) = RequestContext::of(request);
        let response = KvHandler::txn(self, context, request).await?;
        response.into_tonic(unfolds)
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
