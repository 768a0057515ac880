//! Selects the instance of an operator's connections, and asks a server about its tenants.

use super::{Client, MESSAGE_LIMIT_BYTES, Transport};
use crate::error::UsageError;
use crate::pb::kvtool::admin::v1::selection_client::SelectionClient;
use crate::pb::kvtool::admin::v1::tenants_client::TenantsClient;
use crate::pb::kvtool::admin::v1::{
    GetSelectionRequest, GetSelectionResponse, ListTenantsRequest, ListTenantsResponse, Tenant,
};
use anyhow::Result;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use std::time::Duration;
use tonic::metadata::{Ascii, MetadataValue};
use tonic::{Code, Request, Status};

/// The shortest timeout of a list, which reads the store for each instance.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns a tenant's name as a header value. It is percent-encoded, because headers are ASCII.
pub(super) fn header_value(name: &str) -> Result<MetadataValue<Ascii>> {
    let encoded = String::from_iter(utf8_percent_encode(name, NON_ALPHANUMERIC));
    Ok(encoded.parse()?)
}

/// Fails unless the server honors the selection. Other servers would ignore the header, and the
/// command would then read or change the wrong keyspace.
pub(super) async fn check_selection(transport: Transport, timeout: Duration) -> Result<()> {
    let mut request = Request::new(GetSelectionRequest::default());
    request.set_timeout(timeout);
    let response = SelectionClient::new(transport).get_selection(request).await;
    response.map(drop).map_err(explain)
}

/// Names the fix for the error of a server that offers no management of tenants to this client.
pub(crate) fn explain(status: Status) -> anyhow::Error {
    let fix = "the server must be kvtool with --instance-from, and a connection to its \
               client port needs a certificate that is in its --instances-operators";
    match status.code() {
        Code::Unimplemented => UsageError::new(fix).into(),
        _ => status.into(),
    }
}

pub(crate) fn tenants_client(transport: Transport) -> TenantsClient<Transport> {
    TenantsClient::new(transport).max_decoding_message_size(MESSAGE_LIMIT_BYTES)
}

impl Tenant {
    pub(crate) fn name(&self) -> &str {
        self.instance.as_ref().map_or("", |instance| &instance.name)
    }
}

impl Client {
    /// Returns whether the server can have tenants, which are selected by certificate and so need
    /// TLS. Other servers are spared a request that they would count as an error.
    pub(crate) fn may_have_tenants(&self) -> bool {
        self.endpoint.is_encrypted()
    }

    /// Returns the connection's instance, or `None` if the server has no tenants.
    pub(crate) async fn selection(&self) -> Result<Option<GetSelectionResponse>, Status> {
        if !self.may_have_tenants() {
            return Ok(None);
        }

        let request = self.request(GetSelectionRequest { wants_others: true });
        let service = SelectionClient::new(self.transport.clone());
        let mut service = service.max_decoding_message_size(MESSAGE_LIMIT_BYTES);
        match service.get_selection(request).await {
            Err(status) if status.code() == Code::Unimplemented => Ok(None),
            response => Ok(Some(response?.into_inner())),
        }
    }

    pub(crate) async fn tenants(&self, only_open: bool) -> Result<ListTenantsResponse, Status> {
        self.list_tenants(Request::new(ListTenantsRequest { only_open }))
            .await
    }

    pub(crate) async fn list_tenants(
        &self,
        mut request: Request<ListTenantsRequest>,
    ) -> Result<ListTenantsResponse, Status> {
        request.set_timeout(self.command_timeout.max(LIST_TIMEOUT));
        let mut service = tenants_client(self.transport.clone());
        Ok(service.list_tenants(request).await?.into_inner())
    }
}
