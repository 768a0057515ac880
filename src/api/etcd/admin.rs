//! `kvtool.admin.v1.Clients`, which authenticates its callers as etcd's services do.

use super::authenticate::Authenticator;
use crate::api::grpc::call_metrics::Calls;
use crate::mvcc::Instance;
use crate::pb::kvtool::admin::v1::clients_server::{self, ClientsServer};
use crate::pb::kvtool::admin::v1::{ListClientsRequest, ListClientsResponse};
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
