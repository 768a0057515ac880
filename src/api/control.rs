//! The `kvtool.control.v1` service, which lists, creates and deletes instances and sets their
//! limits.
//!
//! Any client that can reach the service has full access. So it has its own listeners, and on the
//! client ports it is only among the services of operators.

mod kamaji;
mod tenants;

pub(crate) use kamaji::{ControlPlane, ControlPlanes};
pub(crate) use tenants::selection;

use super::tenant::Tenancy;
use crate::error::{Error, Result};
use crate::mvcc::tenant::catalog;
use crate::mvcc::tenant::catalog::Entry;
use crate::mvcc::{Instance, Overrides, TenantLimits};
use crate::pb::kvtool::admin::v1::tenants_server::TenantsServer;
use crate::pb::kvtool::control::v1::instances_server::{self, InstancesServer};
use crate::pb::kvtool::control::v1::{
    self, AllowRequest, CreateRequest, DeleteRequest, DeleteResponse, ListRequest, ListResponse,
};
use crate::store::check_name;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::task::JoinSet;
use tonic::service::Routes;
use tonic::{Request, Response, Status, async_trait};

/// Returns the control service of a server that uses the instance `own` and opens others through
/// `tenancy`.
pub fn routes(own: &Instance, tenancy: &Arc<dyn Tenancy>) -> Routes {
    Control::new(own, tenancy).add_to(Routes::default())
}

#[derive(Clone)]
pub(crate) struct Control {
    /// The server's own instance, which is not a tenant. Its store holds all instances.
    own: Instance,
    tenancy: Arc<dyn Tenancy>,
    /// The task that deletes the keys of deleted instances.
    sweeping: Arc<Mutex<JoinSet<()>>>,
}

impl Control {
    pub(crate) fn new(own: &Instance, tenancy: &Arc<dyn Tenancy>) -> Self {
        Self {
            own: own.clone(),
            tenancy: tenancy.clone(),
            sweeping: Arc::default(),
        }
    }

    pub(crate) fn add_to(&self, routes: Routes) -> Routes {
        let routes = routes.add_service(InstancesServer::new(self.clone()));
        routes.add_service(TenantsServer::new(self.clone()))
    }

    /// Returns the instances that are open on this server, by name.
    async fn open_instances(&self) -> HashMap<String, Instance> {
        let mut instances = self.tenancy.open_instances().await;
        instances.push(self.own.clone());
        let named = |instance: Instance| (instance.name().to_owned(), instance);
        instances.into_iter().map(named).collect()
    }

    async fn describe(&self, entry: Entry) -> v1::Instance {
        self.describe_with(entry, &self.open_instances().await)
    }

    /// Describes a catalog entry. If the instance is open, its live values complete the entry.
    fn describe_with(
        &self,
        entry: Entry,
        open_instances: &HashMap<String, Instance>,
    ) -> v1::Instance {
        let open = open_instances.get(&entry.name);
        let current_revision = |instance: &Instance| instance.state().revision;
        // The open instance's estimate only grows until the instance is measured again, so a
        // current estimate from the store takes precedence.
        let instance_estimate = open.and_then(Instance::size_estimate);
        let size_bytes = if entry.is_size_told {
            entry.size_bytes
        } else {
            instance_estimate.or(entry.size_bytes)
        };
        let limits = entry.overrides.over(self.default_limits(&entry.name));

        v1::Instance {
            allowance: Some(v1::Allowance {
                size_bytes: limits.size_bytes,
                requests_per_second: limits.requests_per_second,
                write_bytes_per_second: limits.write_bytes_per_second,
            }),
            revision: open.map(current_revision).or(entry.revision),
            size_bytes,
            keys: open.and_then(Instance::keys).map(|keys| keys as u64),
            open: open.is_some(),
            name: entry.name,
        }
    }

    /// Returns the limits that apply to the named instance unless they are overridden.
    fn default_limits(&self, name: &str) -> TenantLimits {
        if name == self.own.name() {
            return TenantLimits::default();
        }
        self.tenancy.allowance()
    }

    /// Deletes an instance and disconnects its clients from it.
    async fn remove(&self, name: String) -> Result<()> {
        let control = self.clone();
        // Run in a separate task because the client may cancel. A half-deleted instance would stay
        // open without its name.
        let task =
            crate::runtime::task::spawn(async move { control.close_and_delete(&name).await });
        task.await.unwrap_or(Err(Error::Stopped))
    }

    async fn close_and_delete(&self, name: &str) -> Result<()> {
        // Close the instance first so that its writes are not interrupted midway.
        self.tenancy.release(name).await;
        let removed = catalog::delete(self.own.store(), name).await;
        // A client may have reopened the instance. Close it again without waiting for the keys to
        // be deleted.
        self.tenancy.release(name).await;
        // Sweep even if the instance did not exist, since an earlier deletion may have been
        // interrupted.
        self.sweep();
        removed
    }

    /// Deletes the keys of deleted instances in the background, since that can outlast any client
    /// timeout.
    fn sweep(&self) {
        let store = self.own.store().clone();
        let mut sweeping = JoinSet::new();
        sweeping.spawn(async move {
            if let Err(error) = store.sweep().await {
                tracing::warn!(%error, "failed to delete the keys of deleted keyspaces; will retry later");
            }
        });
        // Replacing the set aborts any previous sweep. The new task finishes its work.
        *self.sweeping.lock() = sweeping;
    }
}

/// Returns the limit overrides that a request specifies.
fn requested_overrides(request: Option<v1::Allowance>) -> Overrides {
    let request = request.unwrap_or_default();
    Overrides {
        size_bytes: request.size_bytes,
        requests_per_second: request.requests_per_second,
        write_bytes_per_second: request.write_bytes_per_second,
    }
}

#[async_trait]
impl instances_server::Instances for Control {
    async fn list(&self, _: Request<ListRequest>) -> Result<Response<ListResponse>, Status> {
        let entries = catalog::list(self.own.store()).await?;
        let open = self.open_instances().await;
        let describe = |entry| self.describe_with(entry, &open);
        let instances = entries.into_iter().map(describe);
        Ok(Response::new(ListResponse {
            instances: instances.collect(),
        }))
    }

    async fn create(
        &self,
        request: Request<CreateRequest>,
    ) -> Result<Response<v1::Instance>, Status> {
        let CreateRequest { name, allowance } = request.into_inner();
        check_name(&name).map_err(|error| Status::invalid_argument(error.to_string()))?;
        let entry =
            catalog::create(self.own.store(), &name, requested_overrides(allowance)).await?;
        Ok(Response::new(self.describe(entry).await))
    }

    async fn delete(
        &self,
        request: Request<DeleteRequest>,
    ) -> Result<Response<DeleteResponse>, Status> {
        let DeleteRequest { name } = request.into_inner();
        if name == self.own.name() {
            return Err(Error::InstanceInUse.into());
        }
        self.remove(name).await?;
        Ok(Response::new(DeleteResponse {}))
    }

    async fn allow(
        &self,
        request: Request<AllowRequest>,
    ) -> Result<Response<v1::Instance>, Status> {
        let request = request.into_inner();
        // A limit keeps its override unless the request sets it or asks for its default.
        let change = |mut kept: Overrides| {
            if request.default_size_bytes {
                kept.size_bytes = None;
            }
            if request.default_requests_per_second {
                kept.requests_per_second = None;
            }
            if request.default_write_bytes_per_second {
                kept.write_bytes_per_second = None;
            }
            requested_overrides(request.allowance).or(kept)
        };
        let entry = catalog::allow(self.own.store(), &request.name, change).await?;
        Ok(Response::new(self.describe(entry).await))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
