//! The services `Tenants` and `Selection` of `kvtool.admin.v1`.

use super::{Control, requested_overrides};
use crate::bolt::Database;
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::mvcc::snapshot::tenant_restore::{Restore, Settings};
use crate::mvcc::tenant::catalog::{self, Details, Entry};
use crate::mvcc::tenant::owner;
use crate::mvcc::tenant::replace::original_of;
use crate::mvcc::tenant::suspension::Suspension;
use crate::net::origin::Origin;
use crate::pb::kvtool::admin::v1::selection_server::{self, SelectionServer};
use crate::pb::kvtool::admin::v1::{
    GetSelectionRequest, GetSelectionResponse, ListTenantsRequest, ListTenantsResponse,
    RestoreTenantRequest, RestoreTenantResponse, SuspendTenantRequest, Tenant, TenantSettings,
    tenants_server,
};
use crate::pb::kvtool::control::v1::Allowance;
use crate::store::disk::check_room;
use crate::store::{Consistency, Store, check_name};
use rustix::fs::fstatvfs;
use std::collections::HashMap;
use std::fs::File;
use std::io;
use std::sync::Arc;
use tokio::io::AsyncWriteExt;
use tokio::sync::oneshot;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// The service that reports which instance a connection uses.
pub(crate) struct Selection(Instance);

pub(crate) fn selection(instance: &Instance) -> SelectionServer<Selection> {
    SelectionServer::new(Selection(instance.clone()))
}

#[async_trait]
impl selection_server::Selection for Selection {
    async fn get_selection(
        &self,
        request: Request<GetSelectionRequest>,
    ) -> Result<Response<GetSelectionResponse>, Status> {
        let instance = &self.0;
        let mut response = GetSelectionResponse {
            instance: instance.name().to_owned(),
            is_operator: instance.is_for_operators(),
            ..GetSelectionResponse::default()
        };

        // Only an operator may learn the names of the other instances.
        if response.is_operator && request.into_inner().wants_others {
            let all = instance.store().known_instances().await;
            let all = all.map_err(Error::from)?;
            let names = all.into_iter().map(|(name, _)| name);
            response.others = names.filter(|name| *name != response.instance).collect();
            response.revision = instance.state().revision;
        }
        Ok(Response::new(response))
    }
}

impl From<TenantSettings> for Settings {
    fn from(settings: TenantSettings) -> Self {
        Self {
            overrides: requested_overrides(settings.overrides),
            is_suspended: settings.is_suspended,
            owner: owner::decode(&settings.owner),
        }
    }
}

impl Control {
    /// Describes a tenant. Its counters are 0 unless it is among the `open` instances.
    fn describe_tenant(&self, details: Details, open: &HashMap<String, Instance>) -> Tenant {
        let Details {
            entry,
            suspension,
            owner,
            version,
            alarms,
            ..
        } = details;
        let stats = open.get(&entry.name).map(Instance::stats);
        let overrides = Allowance {
            size_bytes: entry.overrides.size_bytes,
            requests_per_second: entry.overrides.requests_per_second,
            write_bytes_per_second: entry.overrides.write_bytes_per_second,
        };

        Tenant {
            settings: Some(TenantSettings {
                overrides: Some(overrides),
                is_suspended: suspension.is_some(),
                owner: owner::encode(&owner),
            }),
            is_own: entry.name == self.own.name(),
            version,
            alarms,
            obstacle: open.get(&entry.name).and_then(Instance::obstacle),
            requests: stats.map_or(0, |stats| stats.asked.get()),
            written_bytes: stats.map_or(0, |stats| stats.write_bytes.get()),
            refusals: stats.map_or(0, |stats| {
                stats.refused_rate.get() + stats.refused_space.get()
            }),
            instance: Some(self.describe_with(entry, open)),
        }
    }

    /// Checks that `name` can be a tenant's. The server's own instance is not a tenant, and neither
    /// is a new copy that is being built to replace an instance.
    pub(super) fn check_tenant(&self, name: &str) -> Result<(), Status> {
        check_name(name).map_err(|error| Status::invalid_argument(error.to_string()))?;
        if name == self.own.name() || original_of(name).is_some() {
            return Err(Error::InstanceInUse.into());
        }
        Ok(())
    }

    /// Fails if a restore would take the tenant `name` from its CA, and give it to a `recorded` one
    /// that the server does not trust. No client could use it afterwards.
    async fn check_new_owner(
        &self,
        origin: &Origin,
        name: &str,
        recorded: &[u8],
    ) -> Result<(), Status> {
        if recorded.is_empty() || self.tenancy.trusts(origin, recorded) {
            return Ok(());
        }

        let store = self.own.store();
        let present = match catalog::layout(store, name).await {
            Err(Error::InstanceNotFound) => Vec::new(),
            layout => catalog::details(store, name, layout?).await?.owner,
        };
        let keeps_a_ca = owner::decode(recorded)
            .iter()
            .any(|key| present.contains(key));
        if present.is_empty() || keeps_a_ca {
            return Ok(());
        }
        Err(Status::invalid_argument(
            "the keys belong to a CA that is not in the server's --trusted-ca-file, so the \
             tenant's clients would be locked out: to keep the tenant's present CA, restore its \
             own snapshot file, which is under tenants/ in a directory with all tenants",
        ))
    }

    /// Returns the stored record of how the server selects instances, if there is one.
    async fn stored_tenancy(&self, store: &Store) -> Result<Option<String>> {
        let key = self.own.layout().meta(catalog::META_TENANCY);
        let (_, value) = store.view_and_get(&key, Consistency::Linearizable).await?;
        Ok(value.map(|value| String::from_utf8_lossy(&value).into_owned()))
    }

    /// Creates an unnamed file for a snapshot of `total_bytes`.
    ///
    /// A full disk would stop the other tenants, so there must be space for the snapshot and, if
    /// the store is on disk, for a keyspace of about the same size.
    fn create_upload_file(&self, total_bytes: u64) -> Result<File, Status> {
        let file = tempfile::tempfile_in(&self.own.options().scratch).map_err(upload_failed)?;

        let copies = if self.own.store().is_on_disk() { 2 } else { 1 };
        let disk = fstatvfs(&file).map_err(|error| upload_failed(error.into()))?;
        check_room(&disk, total_bytes.saturating_mul(copies)).map_err(upload_failed)?;
        Ok(file)
    }

    /// Writes an uploaded snapshot to an unnamed file, and opens it. The upload must have exactly
    /// `total_bytes`, which is the size that the disk was checked for.
    async fn receive_snapshot(
        &self,
        mut messages: Streaming<RestoreTenantRequest>,
        total_bytes: u64,
    ) -> Result<Database, Status> {
        let mut file = tokio::fs::File::from_std(self.create_upload_file(total_bytes)?);

        let mut bytes = 0;
        while bytes <= total_bytes
            && let Some(message) = messages.message().await?
        {
            file.write_all(&message.blob).await.map_err(upload_failed)?;
            bytes += message.blob.len() as u64;
        }
        if bytes != total_bytes {
            let message = format!("received {bytes} bytes of a snapshot that has {total_bytes}");
            return Err(Status::invalid_argument(message));
        }

        file.flush().await.map_err(upload_failed)?;
        Ok(Database::open(file.into_std().await, bytes).map_err(Error::from)?)
    }

    /// Runs a restore. If it succeeds, this closes the replaced instance, so that its clients open
    /// the new one. Whatever the outcome, it then starts to delete the keys that are left over.
    ///
    /// All of that runs in a separate task, because the client may cancel. The task then cleans up,
    /// or finishes the replacement if that has begun.
    async fn run_restore(
        &self,
        restore: Restore,
        database: Arc<Database>,
    ) -> Result<RestoreTenantResponse> {
        let control = self.clone();
        let (mut reply, outcome) = oneshot::channel();
        crate::runtime::task::spawn(async move {
            let restored = restore.run(database, reply.closed()).await;
            if let Ok(restored) = &restored {
                let name = &restore.name;
                tracing::info!(name, revision = restored.revision, "restored instance");
                control.tenancy.release(name).await;
            }
            control.sweep();
            let _ = reply.send(restored);
        });

        let restored = outcome.await.unwrap_or(Err(Error::Stopped))?;
        Ok(RestoreTenantResponse {
            revision: restored.revision,
            keys: restored.keys as u64,
            leases: restored.leases as u64,
        })
    }
}

fn upload_failed(error: io::Error) -> Status {
    Status::failed_precondition(format!("cannot receive the snapshot: {error}"))
}

/// Describes an open instance from memory, without reading the store.
fn details_from_memory(instance: &Instance) -> Details {
    let entry = Entry {
        name: instance.name().to_owned(),
        overrides: Default::default(),
        revision: None,
        size_bytes: None,
        is_size_told: false,
    };
    Details {
        is_written: false,
        alarms: catalog::alarms_of(&instance.state()),
        entry,
        suspension: None,
        owner: Vec::new(),
        version: String::new(),
    }
}

#[async_trait]
impl tenants_server::Tenants for Control {
    async fn list_tenants(
        &self,
        request: Request<ListTenantsRequest>,
    ) -> Result<Response<ListTenantsResponse>, Status> {
        // A member without a leader lists from its own state, which may lack the latest writes, but
        // only if the client accepts that.
        let accepts_stale = request.metadata().contains_key(catalog::STALE_LIST_HEADER);
        let leaderless_copy = if accepts_stale {
            self.own.store().leaderless_copy()
        } else {
            None
        };
        let store = leaderless_copy.as_ref().unwrap_or(self.own.store());

        let mut tenancy = None;
        let mut all_details = if request.into_inner().only_open {
            Vec::from_iter(
                self.open_instances()
                    .await
                    .values()
                    .map(details_from_memory),
            )
        } else {
            tenancy = self.stored_tenancy(store).await?;
            catalog::list_details(store).await?
        };

        all_details.sort_by(|a, b| a.entry.name.cmp(&b.entry.name));
        let open = self.open_instances().await;
        Ok(Response::new(ListTenantsResponse {
            tenants: all_details
                .into_iter()
                .map(|details| self.describe_tenant(details, &open))
                .collect(),
            cluster_id: self.own.cluster_id(),
            tenancy,
        }))
    }

    async fn suspend_tenant(
        &self,
        request: Request<SuspendTenantRequest>,
    ) -> Result<Response<Tenant>, Status> {
        let SuspendTenantRequest { name, is_suspended } = request.into_inner();
        self.check_tenant(&name)?;

        let store = self.own.store();
        let layout = catalog::layout(store, &name).await?;
        let suspension = is_suspended.then_some(Suspension::ByOperator);
        Suspension::save(suspension, store, &layout).await?;

        let details = catalog::details(store, &name, layout).await?;
        let open = self.open_instances().await;
        Ok(Response::new(self.describe_tenant(details, &open)))
    }

    /// Replaces or creates a tenant from an uploaded snapshot, in three steps:
    ///
    /// 1. The first message describes the restore. It is checked before the snapshot is received,
    ///    so that a refusal does not wait for the upload.
    /// 2. The whole snapshot is written to a file. An incomplete upload changes nothing.
    /// 3. The snapshot is restored beside the instance, and then replaces it in one step.
    async fn restore_tenant(
        &self,
        request: Request<Streaming<RestoreTenantRequest>>,
    ) -> Result<Response<RestoreTenantResponse>, Status> {
        let origin = request.extensions().get::<Arc<Origin>>().cloned();
        let mut messages = request.into_inner();
        let first = messages.message().await?.unwrap_or_default();
        self.check_tenant(&first.name)?;
        if let (Some(origin), Some(settings)) = (&origin, &first.settings) {
            self.check_new_owner(origin, &first.name, &settings.owner)
                .await?;
        }

        let restore = Restore {
            store: self.own.store().clone(),
            name: first.name,
            may_replace: first.may_replace,
            bump: first.bump.clamp(0, BUMP_MAX),
            is_default_bump: first.is_default_bump,
            settings: first.settings.map(Settings::from),
        };
        restore.check().await?;

        let database = Arc::new(self.receive_snapshot(messages, first.total_bytes).await?);
        Ok(Response::new(self.run_restore(restore, database).await?))
    }
}
