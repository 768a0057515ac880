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

mod namesake;

use super::phase::{Phase, Phases};
use super::settings::Settings;
use super::storage::open_store;
use crate::api::refusal::{Reason, Refusal};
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
use namesake::Namesake;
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

    if stored.count < seen.count || stored.revision < seen.revision {
        Finding::Older
    } else {
        Finding::Continued
    }
}

/// The outcome of an attempt to connect.
enum Attempt {
    Serve(Store),
    /// The store must not be served, for this reason.
    Wait(String),
}

/// What a server remembers from one connection to the next.
#[derive(Default)]
pub(super) struct Witness {
    /// The server's own instance when it was last served.
    seen: Mutex<Option<Mark>>,
    /// The highest term that the server's clients can have seen.
    term: AtomicU64,
    has_found_older: AtomicBool,
}

/// Returns whether a server on FoundationDB connects again after `error`, instead of exiting.
pub(super) fn is_interruption(error: &anyhow::Error, creates_instances: bool) -> bool {
    if error.is::<Interruption>() {
        return true;
    }

    // `creates_instances` is turned off after the first interruption. The database can be cleared
    // or locked once more while the server opens its instance again. That shows up as an ordinary
    // error, after which a server that creates no instances goes back to waiting.
    !creates_instances && is_worth_waiting(error)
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

    /// Returns whether this server has ever found FoundationDB in an older state than it had
    /// served. The restore that caused this may have left tenants out, which must then not start
    /// empty.
    pub(super) fn has_found_older(&self) -> bool {
        self.has_found_older.load(Ordering::Relaxed)
    }

    /// Notes how far `instance` has come, and returns the highest count that the server has seen.
    pub(super) fn note(&self, instance: &Instance, count: u64) -> u64 {
        let term = instance.leadership().borrow().term;
        self.term.fetch_max(term, Ordering::Relaxed);

        let mut seen = self.seen.lock();
        let count = count.max(seen.unwrap_or_default().count);
        *seen = Some(Mark {
            cluster: instance.cluster_id(),
            revision: instance.state().revision,
            count,
        });
        count
    }

    /// Completes when the server must stop serving `instance`, which is when:
    ///
    /// - the stored count is lower than one that this server has seen,
    /// - the database is locked, or
    /// - FoundationDB does not respond, and the cluster file has changed.
    ///
    /// An outage alone is no reason, because the client library connects again by itself.
    pub(super) async fn interrupted(&self, instance: &Instance, name: &str) -> Interruption {
        let Store::Fdb(fdb) = instance.store() else {
            return pending().await;
        };

        let key = count_key(instance.layout(), name);
        let mut namesake = Namesake::default();
        loop {
            match fdb.probe(&key).await {
                Probed::Read(record) => {
                    let count = decode_number(&record);
                    let highest_count = self.note(instance, count);
                    // A missing record is no reason to stop here, because the instance itself
                    // notices that it was deleted or replaced.
                    if record.is_some() && count < highest_count {
                        // The instance must know too, or its watchers would be told to resume.
                        instance.fail(Error::InstanceRestored);
                        return Interruption::Vanished;
                    }
                    instance.set_shares_name(namesake.observe(count));
                    self.raise_count(instance, &key, record).await;
                }
                Probed::Locked => return Interruption::Locked,
                Probed::Moved => return Interruption::Moved,
                Probed::Unavailable => {}
            }
            sleep(PAUSE).await;
        }
    }

    /// Adds one to the count under `key`, if that still has `record`. The new count is noted only
    /// once it is known to be stored, because a failed write would otherwise look like a lost one.
    async fn raise_count(&self, instance: &Instance, key: &Bytes, record: Option<Bytes>) {
        let raised = decode_number(&record) + 1;
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: Some(Guard {
                key: key.clone(),
                expected: record,
            }),
            ops: vec![Op::Set(
                key.clone(),
                Bytes::copy_from_slice(&raised.to_be_bytes()),
            )],
        };

        if let Ok(Ok(())) = timeout(2 * PAUSE, instance.store().apply(batch)).await {
            self.note(instance, raised);
        }
    }

    /// Connects once FoundationDB is unlocked and has the server's instance. Each attempt reads the
    /// cluster file again.
    ///
    /// A server that remembers its instance waits after any error, because an exit would lose what
    /// it remembers. Any other server waits only after an error that can end by itself or through
    /// a restore.
    pub(super) async fn wait_for_instance(
        &self,
        settings: &Settings,
        phases: &Phases,
    ) -> Result<Store> {
        let reason = Arc::new(Mutex::new(None::<String>));
        loop {
            let problem = match self.connect(settings).await {
                Ok(Attempt::Serve(store)) => return Ok(store),
                Ok(Attempt::Wait(problem)) => problem,
                Err(error) if is_worth_waiting(&error) || self.remembers_instance() => {
                    error.root_cause().to_string()
                }
                Err(error) => return Err(error),
            };

            let previous = reason.lock().replace(problem.clone());
            if previous.as_ref() != Some(&problem) {
                tracing::warn!("this server waits, because {problem}");
            }
            // An ordinary start finds the instance at once, and then serves the clients that have
            // connected meanwhile. So the server refuses them only once it knows a problem.
            if previous.is_none() {
                let reason = reason.clone();
                let reason: Reason =
                    Arc::new(move || reason.lock().clone().unwrap_or_default().into());
                phases
                    .enter(Phase::Refusing(Refusal::NoStore(reason)))
                    .await;
            }
            sleep(2 * PAUSE).await;
        }
    }

    fn remembers_instance(&self) -> bool {
        self.seen.lock().is_some()
    }

    /// Opens the store, and decides whether the server may serve it. The first rule that fits
    /// applies:
    ///
    /// 1. If the instance is missing, the server waits.
    /// 2. If the server remembers no instance, it serves the one that it finds.
    /// 3. If the instance has another cluster ID, the server waits.
    /// 4. If the instance has gone back, the server raises the term and the revisions, and serves.
    /// 5. Otherwise the server serves the instance as it is.
    async fn connect(&self, settings: &Settings) -> Result<Attempt> {
        let store = open_store(settings.backend.clone(), settings.block_cache).await?;
        let name = &settings.instance;
        if !is_stored(&store, name).await? {
            return Ok(Attempt::Wait(format!(
                "FoundationDB has no instance {name}: restore it, or create an empty one with \
                 `kvtool instance create {name} --store fdb`"
            )));
        }

        let Some(seen) = *self.seen.lock() else {
            return Ok(Attempt::Serve(store));
        };

        let layout = catalog::layout(&store, name).await?;
        let stored = read_mark(&store, &layout, &settings.options.name).await?;
        match compare(seen, stored) {
            Finding::Continued => Ok(Attempt::Serve(store)),
            Finding::OtherCluster => Ok(Attempt::Wait(format!(
                "the instance {name} no longer has the cluster ID {:x}: check the cluster file, \
                 or restart this server to serve the other instance",
                seen.cluster
            ))),
            Finding::Older => {
                self.raise_term(&store, &layout).await?;
                tracing::warn!(
                    "FoundationDB has an older state than this server has served, so the server raises \
                     the revisions, and creates no tenant until it is restarted"
                );
                self.has_found_older.store(true, Ordering::Relaxed);
                raise_revisions(&store, layout, settings, seen.revision).await?;

                // This comes last, so that the next attempt repeats the steps if one of them fails.
                *self.seen.lock() = Some(stored);
                Ok(Attempt::Serve(store))
            }
        }
    }

    /// Raises the stored term to the highest one that this server's clients can have seen.
    async fn raise_term(&self, store: &Store, layout: &Layout) -> Result<(), Error> {
        if let Store::Fdb(fdb) = store {
            let term = self.term.load(Ordering::Relaxed);
            fdb.raise_term(&layout.leader(), term).await?;
        }
        Ok(())
    }
}

/// Makes the instance at `layout` continue above all revisions that its clients may have seen. A
/// server with tenants does so for every instance of the store.
async fn raise_revisions(
    store: &Store,
    layout: Layout,
    settings: &Settings,
    seen_revision: i64,
) -> Result<(), Error> {
    if settings.tenants.is_none() {
        return set_floor(store, &layout, seen_revision).await;
    }

    for (_, prefix) in store.instances().await? {
        set_floor(store, &Layout::new(prefix), seen_revision).await?;
    }
    Ok(())
}

fn count_key(layout: &Layout, server: &str) -> Bytes {
    layout.meta(&format!("count {server}"))
}

/// Returns the number in a record, or 0.
fn decode_number(record: &Option<Bytes>) -> u64 {
    record
        .clone()
        .and_then(|mut bytes| bytes.try_get_u64().ok())
        .unwrap_or_default()
}

async fn read_mark(store: &Store, layout: &Layout, server: &str) -> Result<Mark, Error> {
    let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
    Ok(Mark {
        cluster: decode_number(&view.get(&layout.meta("cluster")).await?),
        revision: state.revision,
        count: decode_number(&view.get(&count_key(layout, server)).await?),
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
