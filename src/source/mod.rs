//! The sources that the toolkit reads: a server, a snapshot, a data directory, an instance in
//! FoundationDB, a backup archive or a dump. All yield the same [`Records`], and none is modified.
//!
//! - `args`: the flags that name a source, `operand` its name in one word, and `login` its own
//!   credentials.
//! - `records`: the stream of records.
//! - `history`: reads the history of a server through a watch.
//! - `server`, `service`, `snapshot`, `store`, `backup`, `dump`: the ways of reading.

mod args;
#[cfg(feature = "backup")]
mod backup;
pub(crate) mod dump;
pub(crate) mod history;
mod login;
mod operand;
mod records;
pub(crate) mod server;
pub(crate) mod service;
pub(crate) mod snapshot;
pub(crate) mod store;

pub(crate) use args::{EndpointsFlag, Location, OperandArgs, SourceArgs};
pub(crate) use login::LoginArgs;
pub(crate) use operand::Operand;
pub(crate) use records::{Head, Query, Records, Values};

use crate::client::ServerKind;
use crate::error::{Error, UsageError};
use crate::files::input::{self, Input, forms};
use crate::pb::mvccpb::KeyValue;
use crate::shard::snapshot::SavedKeys;
use crate::store::local::scratch::Scratch;
use anyhow::{Context, Result, bail};
use dump::{Dump, Format};
use records::Sink;
use server::Server;
use service::Groups;
use snapshot::Snapshot;
use std::path::Path;
use std::sync::Arc;
use store::Stored;

/// Whether the hash at the end of a snapshot is verified, which reads the file once more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HashCheck {
    Verify,
    Skip,
}

impl HashCheck {
    pub(crate) fn unless(is_skipped: bool) -> Self {
        if is_skipped { Self::Skip } else { Self::Verify }
    }
}

/// Which versions of the keys a read yields.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Versions {
    Live,
    History,
}

/// An open source.
pub(crate) enum Source {
    Server(Arc<Server>),
    /// All groups of a sharded service.
    Groups(Arc<Groups>),
    Snapshot(Arc<Snapshot>),
    ServiceSnapshot(Arc<SavedKeys>),
    Dump(Arc<Dump>),
    Store {
        stored: Arc<Stored>,
        /// The temporary copy of a data directory, which is deleted on drop. It is not part of
        /// `stored`, because a background task may still hold that when the command is interrupted,
        /// and the copy would then stay on the disk.
        _scratch: Option<Scratch>,
    },
}

/// Opens the file of a snapshot or a dump. This blocks.
fn open_input(path: &Path) -> Result<Input> {
    let name = input::name(path);
    if path.is_dir() {
        bail!(UsageError::new(format!(
            "{name} is a directory: use --data-dir"
        )));
    }

    Input::open(path)
        .map_err(snapshot::unreadable)
        .with_context(|| format!("cannot read {name}"))
}

impl Source {
    /// Opens a source. A server is not contacted before the first read.
    pub(crate) async fn open(location: &Location, hash: HashCheck) -> Result<Self> {
        Ok(match location {
            Location::Server(client) => Self::Server(Arc::new(Server::new(client)?)),
            Location::Snapshot(path) => {
                let path = path.clone();
                let open = move || Self::open_snapshot(open_input(&path)?, &path, hash);
                tokio::task::spawn_blocking(open).await??
            }
            Location::EtcdDirectory(path) => {
                let path = path.clone();
                let open = move || Snapshot::open_directory(open_input(&path)?, &path, hash);
                Self::Snapshot(Arc::new(tokio::task::spawn_blocking(open).await??))
            }
            Location::ServiceSnapshot(path) => {
                Self::ServiceSnapshot(Arc::new(SavedKeys::open(path).map_err(Error::from)?))
            }
            Location::TenantSnapshots(_) => bail!(UsageError::new(format!(
                "{location} has the snapshots of all tenants: choose one with --tenant"
            ))),
            Location::File {
                path,
                format,
                tenant,
            } => {
                let path = path.clone();
                let format = *format;
                let tenant = tenant.clone();
                let open = move || Self::open_dump_or_snapshot(&path, format, tenant, hash);
                tokio::task::spawn_blocking(open).await??
            }
            #[cfg(feature = "backup")]
            Location::Backup(archived) => Self::Snapshot(Arc::new(archived.open(hash).await?)),
            Location::Store(backend, instance) => {
                let (stored, _scratch) = Stored::open(backend, instance.as_deref()).await?;
                let stored = Arc::new(stored);
                Self::Store { stored, _scratch }
            }
        })
    }

    /// Opens all groups of the sharded service whose master is at `location`.
    pub(crate) async fn open_groups(location: &Location) -> Result<Self> {
        let Location::Server(master) = location else {
            bail!(UsageError::new(
                "--all-groups reads a running service: give its master in --endpoints"
            ));
        };
        Ok(Self::Groups(Arc::new(Groups::open(master).await?)))
    }

    /// This blocks.
    fn open_dump_or_snapshot(
        path: &Path,
        format: Option<Format>,
        tenant: Option<String>,
        hash: HashCheck,
    ) -> Result<Self> {
        let input = open_input(path)?;
        if !forms::is_text(input.head()) {
            return Self::open_snapshot(input, path, hash);
        }

        let dump = Dump::open(input, path, format, tenant)
            .with_context(|| format!("cannot read {}", input::name(path)))?;
        Ok(Self::Dump(Arc::new(dump)))
    }

    /// This blocks.
    fn open_snapshot(input: Input, path: &Path, hash: HashCheck) -> Result<Self> {
        Ok(Self::Snapshot(Arc::new(Snapshot::open(input, path, hash)?)))
    }

    /// Recognizes a kine server. Returns `None` for every other source.
    pub(crate) async fn known_kind(&self) -> Result<Option<ServerKind>> {
        match self {
            Self::Server(server) => server.known_kind().await,
            _ => Ok(None),
        }
    }

    /// Returns the name of an offline source, or the URL of the endpoint that responded last.
    pub(crate) fn name(&self) -> String {
        match self {
            Self::Server(server) => server.url.lock().clone(),
            Self::Groups(groups) => groups.name(),
            Self::Snapshot(snapshot) => snapshot.name.clone(),
            Self::ServiceSnapshot(saved) => saved.name(),
            Self::Dump(dump) => dump.name.clone(),
            Self::Store { stored, .. } => stored.name.clone(),
        }
    }

    /// Reads the keys that are live at the query's revision, in key order.
    pub(crate) async fn keys(&self, query: Query) -> Result<Records> {
        self.read(query, Versions::Live).await
    }

    /// Returns one key as it is at a revision or else at the latest, and that revision.
    pub(crate) async fn get(
        &self,
        key: &[u8],
        revision: Option<i64>,
    ) -> Result<(Option<KeyValue>, i64)> {
        let mut records = self.keys(Query::of_key(key, revision)).await?;
        let found = records.next().await?.and_then(|mut batch| batch.pop());
        Ok((found, records.head.revision))
    }

    /// Reads every retained version up to the query's revision: first the keys that were live at
    /// the compacted revision, in key order, and then all later changes in revision order. A
    /// deletion has the version 0.
    pub(crate) async fn history(&self, query: Query) -> Result<Records> {
        let snapshot = self.for_history().await?;
        let source = snapshot.as_ref().unwrap_or(self);
        source.read(query, Versions::History).await
    }

    /// Returns whether [`history`](Self::history) would download a large database.
    pub(crate) async fn is_history_costly(&self) -> Result<bool> {
        match self {
            Self::Server(running) => server::is_large_etcd(&mut running.connect().await?).await,
            _ => Ok(false),
        }
    }

    /// Returns the snapshot through which [`history`](Self::history) would read a running etcd, so
    /// that several reads can share one download.
    pub(crate) async fn for_history(&self) -> Result<Option<Self>> {
        let Self::Server(server) = self else {
            return Ok(None);
        };
        let snapshot = server.history_snapshot().await?;
        Ok(snapshot.map(|snapshot| Self::Snapshot(Arc::new(snapshot))))
    }

    async fn read(&self, query: Query, versions: Versions) -> Result<Records> {
        match self {
            Self::Store { stored, .. } => stored.require_choice()?,
            Self::Snapshot(snapshot) if query.revision == 0 => snapshot.require_newest()?,
            _ => {}
        }

        let (mut sink, pending) = Sink::new(&query);
        let task = match self {
            Self::Server(server) => {
                let server = server.clone();
                crate::runtime::task::spawn(async move {
                    match versions {
                        Versions::History => server.history(&query, &mut sink).await,
                        Versions::Live => server.keys(&query, &mut sink).await,
                    }
                })
            }
            Self::Groups(_) if versions == Versions::History || query.revision != 0 => {
                bail!(UsageError::new(
                    "each group of a sharded service has its own revisions: give one group in \
                     --endpoints, with --own-keyspace"
                ))
            }
            Self::Groups(groups) => {
                let groups = groups.clone();
                crate::runtime::task::spawn(async move { groups.keys(&query, &mut sink).await })
            }
            Self::Snapshot(snapshot) => {
                let snapshot = snapshot.clone();
                tokio::task::spawn_blocking(move || {
                    let read = match versions {
                        Versions::History => snapshot.history(&query, &mut sink),
                        Versions::Live => snapshot.keys(&query, &mut sink),
                    };
                    read.with_context(|| format!("cannot read {}", snapshot.name))
                })
            }
            Self::ServiceSnapshot(_) if versions == Versions::History || query.revision != 0 => {
                bail!(UsageError::new(
                    "the snapshot of a sharded service has one state, and no revisions"
                ))
            }
            Self::ServiceSnapshot(saved) => {
                let saved = saved.clone();
                tokio::task::spawn_blocking(move || service::saved_keys(&saved, &query, &mut sink))
            }
            Self::Dump(_) if versions == Versions::History => {
                bail!(UsageError::new("a dump has no history"))
            }
            Self::Dump(dump) => {
                let dump = dump.clone();
                tokio::task::spawn_blocking(move || {
                    let read = dump.keys(&query, &mut sink);
                    read.with_context(|| format!("cannot read {}", dump.name))
                })
            }
            Self::Store { stored, .. } => {
                let stored = stored.clone();
                crate::runtime::task::spawn(async move {
                    let read = match versions {
                        Versions::History => stored.history(&query, &mut sink).await,
                        Versions::Live => stored.keys(&query, &mut sink).await,
                    };
                    read.map_err(|error| stored.explain(error))
                })
            }
        };
        pending.started(task).await
    }

    /// Returns the granted TTL of each lease, or 0 if it no longer exists. Returns `None` for
    /// a dump, or if a server rejects the request.
    pub(crate) async fn lease_ttls(&self, ids: &[i64]) -> Result<Option<Vec<i64>>> {
        match self {
            Self::Server(server) => server.lease_ttls(ids).await,
            Self::Snapshot(snapshot) => snapshot.lease_ttls(ids).map(Some),
            Self::Dump(_) | Self::Groups(_) | Self::ServiceSnapshot(_) => Ok(None),
            Self::Store { stored, .. } => Ok(Some(stored.reader.lease_ttls(ids).await?)),
        }
    }
}
