//! Opens everything that the source of a dump stands for.

use crate::cli::commands::all_tenants;
use crate::cli::commands::scope::ScopeArgs;
use crate::client::endpoint::ClientArgs;
use crate::client::tenant;
use crate::error::{Error, UsageError};
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::tenant::replace::original_of;
use crate::source::store::Stored;
use crate::source::{HashCheck, Location, Source};
use crate::upstream::scope::Scope;
use crate::upstream::tenants::some_of;
use anyhow::{Context, Result, bail};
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
    _store: Option<Source>,
}

impl Parts {
    pub(super) async fn open(
        location: &Location,
        flags: ScopeArgs,
        hash: HashCheck,
    ) -> Result<Self> {
        let scope = match location {
            Location::Server(client) => Some(flags.resolve(client).await?.refuse_group()?),
            _ => flags.requested()?,
        };

        let source = match (scope, location) {
            (Some(Scope::Service), _) => Source::open_groups(location).await?,
            (Some(Scope::Tenants), Location::Server(client)) => {
                return Self::of_tenants(client, location).await;
            }
            (Some(Scope::Tenants), Location::Store(_, None)) => {
                return Self::of_instances(Source::open(location, hash).await?).await;
            }
            (Some(Scope::Tenants), _) => bail!(UsageError::new(
                "--all-tenants reads a server, or a store without --instance"
            )),
            // The instances in FoundationDB may belong to any number of clusters.
            (None, Location::Store(backend, None)) if backend.directory().is_some() => {
                let mut parts = Self::of_instances(Source::open(location, hash).await?).await?;
                if let [only] = &mut parts.all[..] {
                    only.tenant = None;
                }
                return Ok(parts);
            }
            _ => Source::open(location, hash).await?,
        };

        Ok(Self::of_one(source))
    }

    fn of_one(source: Source) -> Self {
        let tenant = None;
        Self {
            all: vec![Part { tenant, source }],
            _store: None,
        }
    }

    async fn of_tenants(client: &ClientArgs, location: &Location) -> Result<Self> {
        let manifest = all_tenants::list(client).await?;
        manifest.check_complete()?;

        let mut all = Vec::new();
        for name in manifest.tenants.into_keys() {
            tenant::select(Some(&name));
            all.push(Part {
                tenant: Some(name),
                source: Source::open(location, HashCheck::Verify).await?,
            });
        }
        Ok(Self { all, _store: None })
    }

    /// Opens each instance of the store that `source` reads.
    async fn of_instances(source: Source) -> Result<Self> {
        let Source::Store { stored, .. } = &source else {
            return Ok(Self::of_one(source));
        };
        let store = &stored.reader.store;
        let mut instances = store.instances().await.map_err(Error::from)?;
        // An instance that has an original is the unfinished replacement of that one.
        instances.retain(|(name, _)| original_of(name).is_none());

        let mut all = Vec::new();
        for (name, prefix) in instances {
            let reader = KeyspaceReader::open(store.clone(), prefix).await;
            let cannot_read = || format!("cannot read the instance {}", some_of(&[&name]));
            let instance = Stored {
                name: stored.name.clone(),
                reader: reader.with_context(cannot_read)?,
                others: Vec::new(),
                bytes: 0,
                paths: stored.paths.clone(),
            };
            all.push(Part {
                tenant: Some(name),
                source: Source::Store {
                    stored: Arc::new(instance),
                    _scratch: None,
                },
            });
        }
        Ok(Self {
            all,
            _store: Some(source),
        })
    }
}
