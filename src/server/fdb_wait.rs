//! Lets a server outlast the operations on FoundationDB: a restore, a failover and new coordinators.
//!
//! Each of them ends the server's connection. The server then waits, unready, until it finds its
//! instance again. It never creates that instance again, because a restore may be about to bring
//! it back.
//!
//! A restore or a failover can lose writes that clients have seen. To notice that, the server keeps
//! raising a count in its instance, and remembers how far the instance has come (a [`Mark`]). While
//! it serves, [`Witness::interrupted`] decides when it must stop. Afterwards, [`Witness::connect`]
//! decides whether it may serve again.

use super::settings::Settings;
use super::storage::open_store;
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::instance::open::is_stored;
use crate::mvcc::keyspace::{Layout, lookup};
use crate::mvcc::snapshot::set_floor;
use crate::mvcc::tenant::catalog;
use crate::store::fdb::Probed;
use crate::store::{Batch, BatchId, Consistency, Guard, Op, Store, StoreError};
use anyhow::Result;
use bytes::{Buf, Bytes};
use parking_lot::Mutex;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The pause between two probes of FoundationDB.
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

/// How far an instance has come. It only goes back if FoundationDB is restored, or fails over.
#[derive(Debug, Clone, Copy, Default)]
struct Mark {
    cluster: u64,
    revision: i64,
    /// A number that this server keeps raising. The revision alone would miss lost writes of
    /// tenants, which have revisions of their own. Each server has its own count, so the writes of
    /// other servers cannot hide that it has gone back.
    count: u64,
}

/// What a server has found after it has connected again.
#[derive(Debug, PartialEq, Eq)]
enum Finding {
    /// The instance has come at least as far as the server has seen.
    Continued,
    /// The instance has lost writes that the server has seen.
    Older,
    /// An instance with another cluster ID has the same name.
    OtherCluster,
}

fn compare(seen: Mark, stored: Mark) -> Finding {
    if stored.cluster != seen.cluster {
        return Finding::OtherCluster;
    }
    match stored.count < seen.count || stored.revision < seen.revision {
        true => Finding::Older,
        false => Finding::Continued,
    }
}

/// What a server remembers from one connection to the next.
#[derive(Default)]
pub(super) struct Witness {
    /// The server's own instance when it was last served.
    seen: Mutex<Option<Mark>>,
    /// The highest term that the server's clients can have seen.
    term: AtomicU64,
    has_found_older: AtomicBool,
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

    /// Returns whether a restore may have left tenants out, which must then not start empty.
    pub(super) fn has_found_older(&self) -> bool {
        self.has_found_older.load(Ordering::Relaxed)
    }

    /// Notes how far `own` has come, and returns the highest count.
    pub(super) fn note(&self, own: &Instance, count: u64) -> u64 {
        let term = own.leadership().borrow().term;
        self.term.fetch_max(term, Ordering::Relaxed);

        let mut seen = self.seen.lock();
        let count = count.max(seen.unwrap_or_default().count);
        let (cluster, revision) = (own.cluster_id(), own.state().revision);
        seen.insert(Mark {
            cluster,
            revision,
            count,
        })
        .count
    }

    /// Completes when the server must stop serving `own`.
    pub(super) async fn interrupted(&self, own: &Instance, name: &str) -> Interruption {
        let Store::Fdb(fdb) = own.store() else {
            return pending().await;
        };
        let key = count_key(own.layout(), name);
        loop {
            match fdb.probe(&key).await {
                Probed::Read(record) => {
                    let count = decode(&record);
                    // The instance itself notices that it was deleted or replaced.
                    if count < self.note(own, count) && record.is_some() {
                        return Interruption::Vanished;
                    }
                    let batch = Batch {
                        id: BatchId::NOBODY,
                        guard: Some(Guard {
                            key: key.clone(),
                            expected: record,
                        }),
                        ops: vec![Op::Set(
                            key.clone(),
                            Bytes::copy_from_slice(&(count + 1).to_be_bytes()),
                        )],
                    };
                    if let Ok(Ok(())) = timeout(2 * PAUSE, own.store().apply(batch)).await {
                        self.note(own, count + 1);
                    }
                }
                Probed::Locked => return Interruption::Locked,
                Probed::Moved => return Interruption::Moved,
                Probed::Unavailable => {}
            }
            sleep(PAUSE).await;
        }
    }

    /// Connects once FoundationDB is unlocked and has the server's instance. Each attempt reads the
    /// cluster file again.
    pub(super) async fn wait_for_instance(&self, settings: &Settings) -> Result<Store> {
        loop {
            let problem = match self.connect(settings).await {
                Ok(Ok(store)) => {
                    self.problem.lock().take();
                    return Ok(store);
                }
                Ok(Err(problem)) => problem,
                // After an exit, the server would no longer know what it has served.
                Err(error) if is_worth_waiting(&error) || self.seen.lock().is_some() => {
                    error.root_cause().to_string()
                }
                Err(error) => return Err(error),
            };
            if self.problem.lock().replace(problem.clone()).as_ref() != Some(&problem) {
                tracing::warn!("this server waits, because {problem}");
            }
            sleep(2 * PAUSE).await;
        }
    }

    /// Returns the store, or why it must not be served.
    async fn connect(&self, settings: &Settings) -> Result<Result<Store, String>> {
        let (store, name) = (
            open_store(settings.home.clone(), settings.blocks).await?,
            &settings.instance,
        );
        if !is_stored(&store, name).await? {
            return Ok(Err(format!(
                "FoundationDB has no instance {name}: restore it, or create an empty one with \
                 `kvtool instance create {name} --store fdb`"
            )));
        }
        let Some(seen) = *self.seen.lock() else {
            return Ok(Ok(store));
        };
        let own = catalog::layout(&store, name).await?;
        let stored = read_mark(&store, &own, &settings.options.name).await?;
        match compare(seen, stored) {
            Finding::Continued => {}
            Finding::OtherCluster => {
                return Ok(Err(format!(
                    "the instance {name} no longer has the cluster ID {:x}: check the cluster file, \
                     or restart this server to serve the other instance",
                    seen.cluster
                )));
            }
            Finding::Older => {
                if let Store::Fdb(fdb) = &store {
                    let term = self.term.load(Ordering::Relaxed);
                    fdb.raise_term(&own.leader(), term)
                        .await
                        .map_err(Error::from)?;
                }
                tracing::warn!(
                    "FoundationDB has an older state than this server has served, so the server raises \
                     the revisions, and creates no tenant until it is restarted"
                );
                self.has_found_older.store(true, Ordering::Relaxed);
                let mut layouts = vec![own];
                if settings.tenants.is_some() {
                    let all = store.instances().await.map_err(Error::from)?;
                    layouts = Vec::from_iter(all.into_iter().map(|it| Layout::new(it.1)));
                }
                for layout in layouts {
                    set_floor(&store, &layout, seen.revision).await?;
                }
                *self.seen.lock() = Some(stored);
            }
        }
        Ok(Ok(store))
    }
}

fn count_key(layout: &Layout, server: &str) -> Bytes {
    layout.meta(&format!("count {server}"))
}

/// Returns the number in a record, or 0.
fn decode(record: &Option<Bytes>) -> u64 {
    record
        .clone()
        .and_then(|mut bytes| bytes.try_get_u64().ok())
        .unwrap_or_default()
}

async fn read_mark(store: &Store, layout: &Layout, server: &str) -> Result<Mark, Error> {
    let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
    Ok(Mark {
        cluster: decode(&view.get(&layout.meta("cluster")).await?),
        revision: state.revision,
        count: decode(&view.get(&count_key(layout, server)).await?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_older_state_of_the_same_cluster_has_its_revisions_raised() {
        let mark = |cluster, revision, count| Mark {
            cluster,
            revision,
            count,
        };
        for (stored, finding) in [
            (mark(1, 5, 9), Finding::Continued),
            (mark(1, 8, 10), Finding::Continued),
            (mark(1, 4, 9), Finding::Older),
            // Another server has already written to the restored instance.
            (mark(1, 8, 8), Finding::Older),
            (mark(2, 4, 0), Finding::OtherCluster),
        ] {
            assert_eq!(compare(mark(1, 5, 9), stored), finding, "{stored:?}");
        }
    }
}
