//! Opens everything that the source of a dump stands for.

use crate::cli::commands::all_tenants;
use crate::cli::commands::scope::ScopeArgs;
use crate::client::endpoint::ClientArgs;
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::{Manifest, snapshot_of, some_of};
use crate::error::{Error, UsageError};
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::tenant::replace::original_of;
use crate::source::store::{OpenStore, Stored};
use crate::source::{HashCheck, Location, Source};
use crate::store::StoreError;
use anyhow::{Context, Result, bail};
use std::path::Path;
use std::sync::Arc;

/// One keyspace or service.
pub(super) struct Part {
    /// The name of the instance, if the dump covers all tenants.
    pub(super) tenant: Option<String>,
    pub(super) source: Source,
}

/// The parts of a dump, in the order in which they are printed.
pub(super) struct Parts {
    pub(super) all: Vec<Part>,
    /// The store that the parts share, which must outlive their reads.
    _store: Option<OpenStore>,
}

impl Parts {
    pub(super) async fn open(
        location: &Location,
        flags: ScopeArgs,
        hash: HashCheck,
    ) -> Result<Self> {
        let scope = match location {
            Location::Server(client) => Some(flags.resolve(client).await?.refuse_group()?),
            _ => flags.requested(),
        };

        let source = match (scope, location) {
            (Some(Scope::Service), _) => Source::open_groups(location).await?,
            (Some(Scope::Tenants), Location::Server(client)) => {
                return Self::of_tenants(client).await;
            }
            (Some(Scope::Tenants), Location::Store(backend, None)) => {
                return Self::of_instances(OpenStore::open(backend).await?, location).await;
            }
            (None | Some(Scope::Tenants), Location::TenantSnapshots(directory)) => {
                return Self::of_snapshots(directory, hash).await;
            }
            (Some(Scope::Tenants), _) => bail!(UsageError::new(
                "--all-tenants reads a server, or a store without --instance"
            )),
            // The instances in FoundationDB may belong to any number of clusters.
            (None, Location::Store(backend, None)) if backend.directory().is_some() => {
                let opened = OpenStore::open(backend).await?;
                let mut parts = Self::of_instances(opened, location).await?;
                if let [only] = &mut parts.all[..] {
                    only.tenant = None;
                }
                return Ok(parts);
            }
            _ => Source::open(location, hash).await?,
        };

        let tenant = None;
        Ok(Self {
            all: vec![Part { tenant, source }],
            _store: None,
        })
    }

    async fn of_tenants(client: &ClientArgs) -> Result<Self> {
        let manifest = all_tenants::list(client).await?;
        manifest.check_complete()?;

        let mut all = Vec::new();
        for name in manifest.tenants.into_keys() {
            let location = Location::Server(Box::new(client.for_tenant(&name)));
            all.push(Part {
                tenant: Some(name),
                source: Source::open(&location, HashCheck::Verify).await?,
            });
        }
        Ok(Self { all, _store: None })
    }

    async fn of_snapshots(directory: &Path, hash: HashCheck) -> Result<Self> {
        let mut all = Vec::new();
        for name in Manifest::read(directory)?.tenants.into_keys() {
            let location = Location::Snapshot(snapshot_of(directory, &name));
            all.push(Part {
                tenant: Some(name),
                source: Source::open(&location, hash).await?,
            });
        }
        Ok(Self { all, _store: None })
    }

    /// Opens each instance of a store that has data.
    async fn of_instances(opened: OpenStore, location: &Location) -> Result<Self> {
        let store = &opened.store;
        let mut instances = store.instances().await.map_err(Error::from)?;
        // An instance that has an original is the unfinished replacement of that one.
        instances.retain(|(name, _)| original_of(name).is_none());
        let copy = opened.copy();
        let paths = copy.map(|copy| (copy.display().to_string(), location.to_string()));

        let mut all = Vec::new();
        for (name, prefix) in instances {
            let has_data = KeyspaceReader::has_data(store, &prefix).await?;
            let reader = match KeyspaceReader::open(store.clone(), prefix).await {
                // This tenant has never connected. An unfinished restore gives another error.
                Err(Error::Store(StoreError::Fatal(_))) if !has_data => continue,
                reader => reader,
            };

            let cannot_read = || format!("cannot read {} in {location}", some_of(&[&name]));
            let instance = Stored {
                name: location.to_string(),
                reader: reader.with_context(cannot_read)?,
                others: Vec::new(),
                bytes: 0,
                paths: paths.clone(),
            };
            all.push(Part {
                tenant: Some(name),
                source: Source::Store {
                    stored: Arc::new(instance),
                    _scratch: None,
                },
            });
        }

        if all.is_empty() {
            bail!(UsageError::new(format!(
                "{location} has no instance with data: it is empty"
            )));
        }
        Ok(Self {
            all,
            _store: Some(opened),
        })
    }
}
