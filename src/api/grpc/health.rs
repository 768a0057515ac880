//! `grpc.health.v1.Health`. As in etcd, the only known service is the server itself, which always
//! reports `SERVING`.

use crate::error::Error;
use crate::net::shutdown::Stopping;
use crate::pb::health::health_check_response::ServingStatus;
use crate::pb::health::*;
use futures_util::{StreamExt, stream};
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, async_trait};

/// The service name that stands for the whole server.
const SERVER: &str = "";

/// The gRPC health service.
pub struct Health {
    stopping: Stopping,
}

impl Health {
    /// Creates the service. Its streams end when the server shuts down.
    pub fn new(stopping: Stopping) -> Self {
        Self { stopping }
    }
}

fn response(status: ServingStatus) -> HealthCheckResponse {
    HealthCheckResponse {
        status: status.into(),
    }
}

#[async_trait]
impl health_server::Health for Health {
    async fn check(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<HealthCheckResponse>, Status> {
        match request.get_ref().service.as_str() {
            SERVER => Ok(Response::new(response(ServingStatus::Serving))),
            _ => Err(Status::not_found("unknown service")),
        }
    }

    async fn list(
        &self,
        _: Request<HealthListRequest>,
    ) -> Result<Response<HealthListResponse>, Status> {
        let server = (SERVER.to_owned(), response(ServingStatus::Serving));
        Ok(Response::new(HealthListResponse {
            statuses: [server].into(),
        }))
    }

    type WatchStream = BoxStream<HealthCheckResponse>;

    async fn watch(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<Self::WatchStream>, Status> {
        let status = match request.get_ref().service.as_str() {
            SERVER => ServingStatus::Serving,
            _ => ServingStatus::ServiceUnknown,
        };

        let stopping = self.stopping.clone();
        let end = stream::once(async move {
            stopping.wait().await;
            Err(Status::from(Error::Stopped))
        });
        let statuses = stream::iter([Ok(response(status))]).chain(end);
        Ok(Response::new(Box::pin(statuses)))
    }
}
