//! Lets a server outlast the operations on FoundationDB: a restore, a failover and new coordinators.
//!
//! Each of them ends the server's connection. The server then waits, unready, until it finds its
//! instance again. It creates no instance from then on, because a missing one may belong to a restore.

use super::settings::Settings;
use super::storage::open_store;
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::instance::open::is_stored;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::snapshot::revision_after_state;
use crate::mvcc::tenant::catalog;
use crate::store::directory::FLOOR_KEY;
use crate::store::fdb::{Heartbeat, Probed};
use crate::store::{ApplyError, Batch, BatchId, Consistency, Op, Store, StoreError};
use anyhow::Result;
use bytes::Bytes;
use parking_lot::Mutex;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The pause between two reads of the election record, or two attempts to connect.
const PAUSE: Duration = Duration::from_millis(500);

/// Why a server has stopped serving, and must connect again.
#[derive(Debug, thiserror::Error)]
pub(super) enum Interruption {
    #[error("the instance was deleted, or FoundationDB has an older state of it")]
    Vanished,
    #[error("the FoundationDB database is locked")]
    Locked,
    #[error("FoundationDB does not respond, and the cluster file has changed")]
    Moved,
}

/// What a server remembers from one connection to the next.
#[derive(Default)]
pub(super) struct Witness {
    /// The newest heartbeat in the server's own instance.
    seen: Mutex<Option<Heartbeat>>,
    /// Why the server waits.
    pub(super) problem: Arc<Mutex<Option<String>>>,
}

/// Returns whether a server on FoundationDB connects again after `error`, instead of exiting.
pub(super) fn is_interruption(error: &anyhow::Error, creates_instances: bool) -> bool {
    // The database can be cleared or locked again while the instance is being opened.
    error.is::<Interruption>() || !creates_instances && is_worth_waiting(error)
}

fn is_worth_waiting(error: &anyhow::Error) -> bool {
    use StoreError::{Unavailable, ViewExpired};
    matches!(
        error.downcast_ref(),
        Some(
            Error::InstanceNotFound
                | Error::InstanceDeleted
                | Error::InstanceRestored
                | Error::Timeout
                | Error::Store(Unavailable(_) | ViewExpired)
        )
    )
}

impl Witness {
    /// Forgets an instance that the server itself has replaced.
    pub(super) fn forget(&self) {
        self.seen.lock().take();
    }

    /// Completes when the server must stop serving `own`.
    pub(super) async fn interrupted(&self, own: &Instance) -> Interruption {
        let Store::Fdb(fdb) = own.store() else {
            return pending().await;
        };
        loop {
            let before = *self.seen.lock();
            match fdb.probe(&own.layout().leader()).await {
                // The instance itself notices that it was deleted or replaced.
                Probed::Read(None) | Probed::Unavailable => {}
                Probed::Read(heartbeat) if heartbeat < before => return Interruption::Vanished,
                Probed::Read(heartbeat) => *self.seen.lock() = heartbeat,
                Probed::Locked => return Interruption::Locked,
                Probed::Moved => return Interruption::Moved,
            }
            sleep(PAUSE).await;
        }
    }

    /// Connects once FoundationDB is unlocked and has the server's instance. Each attempt reads the
    /// cluster file again.
    pub(super) async fn wait_for_instance(&self, settings: &Settings) -> Result<Store> {
        loop {
            let name = &settings.instance;
            let problem = match self.connect(settings).await {
                Ok(Some(store)) => {
                    self.problem.lock().take();
                    return Ok(store);
                }
                Ok(None) => format!(
                    "FoundationDB has no instance {name}: restore it, or create an empty one with \
                     `kvtool instance create {name} --store fdb`"
                ),
                Err(error) if is_worth_waiting(&error) => error.root_cause().to_string(),
                Err(error) => return Err(error),
            };
            if self.problem.lock().replace(problem.clone()).as_ref() != Some(&problem) {
                tracing::warn!("this server waits, because {problem}");
            }
            sleep(2 * PAUSE).await;
        }
    }

    async fn connect(&self, settings: &Settings) -> Result<Option<Store>> {
        let store = open_store(settings.home.clone(), settings.blocks).await?;
        if !is_stored(&store, &settings.instance).await? {
            return Ok(None);
        }
        let (own, seen) = (
            catalog::layout(&store, &settings.instance).await?,
            *self.seen.lock(),
        );
        if let (Store::Fdb(fdb), Some(_)) = (&store, seen) {
            let Probed::Read(heartbeat) = fdb.probe(&own.leader()).await else {
                return Err(Error::Timeout.into());
            };
            if heartbeat < seen {
                tracing::warn!("FoundationDB has an older state than this server has served");
                let mut layouts = vec![own];
                if settings.tenants.is_some() {
                    let all = store.instances().await.map_err(Error::from)?;
                    layouts = Vec::from_iter(all.into_iter().map(|it| Layout::new(it.1)));
                }
                for layout in layouts {
                    set_floor(&store, &layout).await?;
                }
            }
            *self.seen.lock() = heartbeat;
        }
        Ok(Some(store))
    }
}

/// Makes the next open of an instance continue above all revisions that clients may have seen.
async fn set_floor(store: &Store, layout: &Layout) -> Result<(), Error> {
    let (_, state) = store
        .view_and_get(&layout.state(), Consistency::Linearizable)
        .await?;
    let floor = revision_after_state(state.unwrap_or_default()).to_be_bytes();
    let key = [layout.prefix(), FLOOR_KEY].concat();
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Set(key.into(), Bytes::copy_from_slice(&floor))],
    };
    store.apply(batch).await.map_err(|error| match error {
        ApplyError::Conflict | ApplyError::Unknown => Error::Timeout,
        error => error.into(),
    })
}
