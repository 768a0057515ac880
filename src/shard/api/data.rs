//! The gRPC services `kvtool.data.v1.Data` and `kvtool.data.v1.Conditional`, which translate calls
//! for the data plane of the sharded service.
//!
//! `Get` and `Put` have two entry points: tonic's service, and a faster one that bypasses tonic
//! (`InlineMethod`). Both call the same code.

use super::{REQUEST_BYTES_MAX, ranges};
use crate::api::grpc::unary;
use crate::error::Error;
use crate::net::shutdown::Stopping;
use crate::net::transport::framing::grpc_response;
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use crate::pb::kvtool::data::v1::compare_and_swap_request::{Action, Expected};
use crate::pb::kvtool::data::v1::{self as pb, conditional_server, data_server};
use crate::shard::{
    Batch, CLIENT_TTL, ClientId, Condition, DataError, DataPlane, Identity, Keyspace, RequestId,
    Version, Write, WriteRequest,
};
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, stream};
use prost::Message;
use std::sync::Arc;
use tonic::codegen::{BoxStream, http};
use tonic::{Request, Response, Status, async_trait};

/// The start of the paths of both services.
pub(super) const PACKAGE_PREFIX: &str = "/kvtool.data.v1.";
/// The start of the paths of the methods of `Data`.
pub(super) const PATH_PREFIX: &str = "/kvtool.data.v1.Data/";

/// The methods that bypass tonic, for the same reason as the calls in `api/grpc/unary.rs`.
#[derive(Clone, Copy)]
pub(super) enum InlineMethod {
    Get,
    Put,
}

impl InlineMethod {
    /// Returns the method of a call that can bypass tonic. One that names an encoding cannot.
    pub(super) fn of<B>(request: &http::Request<B>) -> Option<Self> {
        let method = match request.uri().path().strip_prefix(PATH_PREFIX)? {
            "Get" => Self::Get,
            "Put" => Self::Put,
            _ => return None,
        };
        if request.headers().contains_key("grpc-encoding") {
            return None;
        }
        Some(method)
    }
}

/// Handles a call of an [`InlineMethod`].
pub(super) type Inline = Box<
    dyn Fn(InlineMethod, RequestBody) -> BoxFuture<'static, http::Response<UnaryBody>>
        + Send
        + Sync,
>;

/// The gRPC service of the data plane.
pub(super) struct Data<K> {
    plane: DataPlane<K>,
    stopping: Stopping,
}

impl<K: Keyspace> Data<K> {
    pub(super) fn new(plane: DataPlane<K>, stopping: Stopping) -> Self {
        Self { plane, stopping }
    }

    /// Returns the handler of the calls that bypass tonic.
    pub(super) fn inline(self: Arc<Self>) -> Inline {
        Box::new(move |method, body| {
            let data = self.clone();
            match method {
                InlineMethod::Get => {
                    let call = async move { unary::encode(&data.read(decode(body).await?).await?) };
                    call.map(respond).boxed()
                }
                InlineMethod::Put => {
                    let call = async move { unary::encode(&data.set(decode(body).await?).await?) };
                    call.map(respond).boxed()
                }
            }
        })
    }

    async fn read(&self, request: pb::GetRequest) -> Result<pb::GetResponse, Status> {
        let value = self.plane.router.read(&request.key, request.stale).await?;
        Ok(pb::GetResponse {
            found: value.is_some(),
            value: value.unwrap_or_default(),
        })
    }

    async fn set(&self, request: pb::PutRequest) -> Result<pb::WriteResponse, Status> {
        let write = Write::Put([(request.key, request.value)].into());
        self.write(write.into(), request.id).await
    }

    async fn write(
        &self,
        batch: Batch,
        id: Option<pb::RequestId>,
    ) -> Result<pb::WriteResponse, Status> {
        Ok(self.write_if(batch, id, None).await?)
    }

    async fn write_if(
        &self,
        batch: Batch,
        id: Option<pb::RequestId>,
        condition: Option<Condition>,
    ) -> Result<pb::WriteResponse, DataError> {
        let has_id = id.is_some();
        let identity = self.identity_of(id)?;

        let mut request = WriteRequest::new(batch, identity);
        request.condition = condition;
        let outcome = self.plane.write(request).await?;
        Ok(pb::WriteResponse {
            duplicate: has_id && outcome.is_duplicate,
            timestamp: outcome.timestamp,
            filtered: outcome.filtered as u32,
        })
    }

    /// Decides how a repeated attempt at a write is recognized, given the client's ID for it.
    fn identity_of(&self, id: Option<pb::RequestId>) -> Result<Identity, DataError> {
        if let Some(id) = id {
            return Ok(Identity::Numbered(RequestId {
                client: id.client.parse::<ClientId>()?,
                number: id.number,
                acknowledged: id.acknowledged,
            }));
        }

        // If the connection to a group breaks during a write, the router cannot know whether the
        // write was applied. To make a retry safe, it normally stores a marker with every write.
        // A shard node runs in the same process as its group, so it has no such connection and an
        // unknown outcome is rare. It stores no markers, and reports that outcome, as etcd does.
        let is_shard_node = self.plane.router.home().is_some();
        if is_shard_node {
            return Ok(Identity::Unrecorded);
        }
        Ok(Identity::Automatic)
    }
}

async fn decode<M: Message + Default>(body: RequestBody) -> Result<M, Status> {
    let message = unary::read(body, REQUEST_BYTES_MAX).await?;
    M::decode(message).map_err(|error| Status::internal(error.to_string()))
}

fn respond(result: Result<UnaryBody, Status>) -> http::Response<UnaryBody> {
    result.map_or_else(Status::into_http, grpc_response)
}

#[async_trait]
impl<K: Keyspace> data_server::Data for Data<K> {
    type ScanStream = BoxStream<pb::ScanResponse>;
    type ChangesStream = BoxStream<pb::ChangesResponse>;

    async fn get(
        &self,
        request: Request<pb::GetRequest>,
    ) -> Result<Response<pb::GetResponse>, Status> {
        self.read(request.into_inner()).await.map(Response::new)
    }

    async fn put(
        &self,
        request: Request<pb::PutRequest>,
    ) -> Result<Response<pb::WriteResponse>, Status> {
        self.set(request.into_inner()).await.map(Response::new)
    }

    async fn append(
        &self,
        request: Request<pb::AppendRequest>,
    ) -> Result<Response<pb::WriteResponse>, Status> {
        let pb::AppendRequest { key, value, id } = request.into_inner();
        let batch = Write::Append(key, value).into();
        self.write(batch, id).await.map(Response::new)
    }

    async fn remove(
        &self,
        request: Request<pb::RemoveRequest>,
    ) -> Result<Response<pb::WriteResponse>, Status> {
        let pb::RemoveRequest { key, id } = request.into_inner();
        let batch = Write::Remove(key).into();
        self.write(batch, id).await.map(Response::new)
    }

    async fn upsert(
        &self,
        request: Request<pb::UpsertRequest>,
    ) -> Result<Response<pb::WriteResponse>, Status> {
        let pb::UpsertRequest { pairs, id } = request.into_inner();
        let pairs = pairs.into_iter().map(|pair| (pair.key, pair.value));
        let batch = Batch::from(Write::Put(pairs.collect()));
        if batch.pairs.is_empty() {
            return Ok(Response::new(pb::WriteResponse::default()));
        }
        batch.check_upsert().map_err(Status::invalid_argument)?;
        self.write(batch, id).await.map(Response::new)
    }

    async fn scan(
        &self,
        request: Request<pb::ScanRequest>,
    ) -> Result<Response<Self::ScanStream>, Status> {
        let request = request.into_inner();
        let limit = request.limit;
        let scanner = ranges::scanner(&self.plane.router, request)?;
        Ok(Response::new(ranges::responses(scanner, limit)))
    }

    async fn changes(
        &self,
        request: Request<pb::ChangesRequest>,
    ) -> Result<Response<Self::ChangesStream>, Status> {
        let missing = || Status::invalid_argument("set `after.partition` to a partition ID");
        let after = request.into_inner().after.ok_or_else(missing)?;
        let reader = self.plane.router.changes(after).await?;

        let state = (reader, self.stopping.clone());
        let responses = stream::try_unfold(state, |(mut reader, stopping)| async move {
            let response = tokio::select! {
                response = reader.next() => response?,
                () = stopping.wait() => return Err(Status::from(Error::Stopped)),
            };
            Ok(response.map(|response| (response, (reader, stopping))))
        });
        Ok(Response::new(responses.boxed()))
    }

    async fn register(
        &self,
        _: Request<pb::RegisterRequest>,
    ) -> Result<Response<pb::RegisterResponse>, Status> {
        Ok(Response::new(pb::RegisterResponse {
            client: ClientId::register().to_string(),
            ttl_seconds: CLIENT_TTL.as_secs(),
        }))
    }

    async fn acknowledge(
        &self,
        request: Request<pb::AcknowledgeRequest>,
    ) -> Result<Response<pb::AcknowledgeResponse>, Status> {
        let request = request.into_inner();
        let client: ClientId = request.client.parse()?;
        let router = &self.plane.router;
        router.acknowledge(client, request.acknowledged).await?;
        Ok(Response::new(pb::AcknowledgeResponse {}))
    }

    async fn locate(
        &self,
        _: Request<pb::LocateRequest>,
    ) -> Result<Response<pb::LocateResponse>, Status> {
        let known = self.plane.router.newest_known().await?;
        Ok(Response::new(pb::LocateResponse {
            configuration: Some((&known).into()),
            group: self.plane.router.home().unwrap_or_default().to_owned(),
        }))
    }
}

#[async_trait]
impl<K: Keyspace> conditional_server::Conditional for Data<K> {
    async fn compare_and_swap(
        &self,
        request: Request<pb::CompareAndSwapRequest>,
    ) -> Result<Response<pb::CompareAndSwapResponse>, Status> {
        let request = request.into_inner();
        let expected = match request.expected {
            Some(Expected::ExpectedValue(value)) => Some(Version::of(&value)),
            Some(Expected::ExpectMissing(true)) => None,
            _ => {
                let problem = "the request has no condition: set `expected_value`, or set \
                               `expect_missing` to true";
                return Err(Status::invalid_argument(problem));
            }
        };

        let write = match request.action {
            Some(Action::Value(value)) => Write::Put([(request.key, value)].into()),
            Some(Action::Remove(true)) => Write::Remove(request.key),
            _ => {
                let problem = "the request has no action: set `value`, or set `remove` to true";
                return Err(Status::invalid_argument(problem));
            }
        };

        let condition = Condition::has_version(expected);
        let attempt = self.write_if(write.into(), request.id, Some(condition));
        let write = match attempt.await {
            Err(DataError::ConditionFailed) => None,
            written => Some(written?),
        };
        Ok(Response::new(pb::CompareAndSwapResponse {
            succeeded: write.is_some(),
            write,
        }))
    }
}
