//! The services of `kvtool.admin.v1`, which authenticate their callers as etcd's services do.

use super::authenticate::Authenticator;
use crate::api::grpc::call_metrics::Calls;
use crate::mvcc::Instance;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::pb::kvtool::admin::v1::backend_server::{self, BackendServer};
use crate::pb::kvtool::admin::v1::clients_server::{self, ClientsServer};
use crate::pb::kvtool::admin::v1::standby_server::{self, StandbyServer};
use crate::pb::kvtool::admin::v1::{
    BumpRevisionRequest, BumpRevisionResponse, Compression, EnableCompressionRequest,
    EnableCompressionResponse, GetCompressionRequest, GetFoundationDbRequest,
    GetFoundationDbResponse, GetStandbyRequest, ListClientsRequest, ListClientsResponse,
    PromoteRequest, PromoteResponse, ResyncRequest, ResyncResponse, StandbyStatus,
};
use crate::store::Store;
use std::sync::Arc;
use tonic::{Request, Response, Status, async_trait};

/// The service that lists the clients of a server.
pub(crate) struct Clients {
    authenticator: Authenticator,
    calls: Arc<Calls>,
}

/// Returns the service that shows the clients in `calls` to the administrators of `instance`.
pub(crate) fn service(instance: &Instance, calls: Arc<Calls>) -> ClientsServer<Clients> {
    let authenticator = Authenticator::new(instance.clone());
    ClientsServer::new(Clients {
        authenticator,
        calls,
    })
}

#[async_trait]
impl clients_server::Clients for Clients {
    async fn list_clients(
        &self,
        request: Request<ListClientsRequest>,
    ) -> Result<Response<ListClientsResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        instance.check_operator().await?;
        let clients = self.calls.clients.list();
        Ok(Response::new(ListClientsResponse { clients }))
    }
}

/// The service for the store behind a server.
pub(crate) struct Backend(Authenticator);

pub(crate) fn backend(instance: &Instance) -> BackendServer<Backend> {
    BackendServer::new(Backend(Authenticator::new(instance.clone())))
}

#[async_trait]
impl backend_server::Backend for Backend {
    async fn get_foundation_db(
        &self,
        request: Request<GetFoundationDbRequest>,
    ) -> Result<Response<GetFoundationDbResponse>, Status> {
        let instance = self.0.open_even_without_leader(&request).await?;
        let mut status = None;
        if let Store::Fdb(store) = instance.store() {
            instance.check_operator().await?;
            status = Some(store.status().await);
        }
        Ok(Response::new(GetFoundationDbResponse { status }))
    }

    async fn bump_revision(
        &self,
        request: Request<BumpRevisionRequest>,
    ) -> Result<Response<BumpRevisionResponse>, Status> {
        let instance = self.0.open(&request).await?;
        let revisions = request.get_ref().revisions;
        if !(1..=BUMP_MAX).contains(&revisions) {
            let message = format!("the revision can be raised by 1 to {BUMP_MAX}");
            return Err(Status::invalid_argument(message));
        }

        let audit_entry = serde_json::json!({"action": "bump-revision", "revisions": revisions});
        let revision = instance
            .audited(audit_entry, instance.bump_revision(revisions))
            .await?;
        Ok(Response::new(BumpRevisionResponse { revision }))
    }

    async fn get_compression(
        &self,
        request: Request<GetCompressionRequest>,
    ) -> Result<Response<Compression>, Status> {
        let instance = self.0.open(&request).await?;
        Ok(Response::new(instance.compression().await?))
    }

    async fn enable_compression(
        &self,
        request: Request<EnableCompressionRequest>,
    ) -> Result<Response<EnableCompressionResponse>, Status> {
        let instance = self.0.open(&request).await?;
        let dry_run = request.get_ref().dry_run;
        let audit_entry = serde_json::json!({"action": "enable-compression", "dry_run": dry_run});
        let operation = instance.enable_compression();
        instance.audited(audit_entry, operation).await?;
        Ok(Response::new(EnableCompressionResponse {
            was_enabled: true,
        }))
    }
}

/// The service that shows, promotes and replaces a standby.
pub(crate) struct Standby(Authenticator);

pub(crate) fn standby(instance: &Instance) -> StandbyServer<Standby> {
    StandbyServer::new(Standby(Authenticator::new(instance.clone())))
}

#[async_trait]
impl standby_server::Standby for Standby {
    async fn get_standby(
        &self,
        request: Request<GetStandbyRequest>,
    ) -> Result<Response<StandbyStatus>, Status> {
        let instance = self.0.open_even_without_leader(&request).await?;
        Ok(Response::new(instance.standby_status().await?))
    }

    async fn promote(
        &self,
        request: Request<PromoteRequest>,
    ) -> Result<Response<PromoteResponse>, Status> {
        let instance = self.0.open(&request).await?;
        Ok(Response::new(instance.promote(request.into_inner()).await?))
    }

    async fn resync(
        &self,
        request: Request<ResyncRequest>,
    ) -> Result<Response<ResyncResponse>, Status> {
        let instance = self.0.open(&request).await?;
        Ok(Response::new(instance.resync(request.into_inner()).await?))
    }
}
