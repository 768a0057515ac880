//! Reads a running etcd or kvtool through its API.

use super::records::{Head, Query, Sink, Values};
use super::snapshot::Snapshot;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::kine::{self, Kine};
use crate::client::scan::{Scan, ScanRequest};
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, Dialer, LEASES_AT_ONCE, ServerKind};
use crate::error::retry::{Backoff, may_succeed_later};
use crate::output::progress;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use anyhow::{Context, Result, bail};
use futures_util::future::try_join_all;
use std::time::Duration;
use tokio::sync::{Mutex, OnceCell};

/// How long a lookup of leases waits without progress.
const RETRY_TIMEOUT: Duration = Duration::from_secs(3);

/// The history of an etcd with a larger database is read from a snapshot instead of a watch. See
/// `Server::history_snapshot`.
const WATCHED_BYTES_MAX: i64 = 4 << 20;

/// A cluster that is reached through its endpoints.
pub(crate) struct Server {
    pub(crate) dialer: Dialer,
    pub(crate) args: ClientArgs,
    /// The connection for looking up leases.
    client: Mutex<Option<Client>>,
    known_kind: OnceCell<Option<ServerKind>>,
    /// Set once the server has refused a snapshot, so that it is not asked again.
    denies_snapshots: OnceCell<()>,
    /// The URL of the endpoint that responded last.
    pub(super) url: parking_lot::Mutex<String>,
}

/// Where the history of a range ends.
struct HistoryEnd {
    /// The revision up to which the history is read.
    revision: i64,
    /// The revision of the latest change to a key that is live at `revision`. A server may report
    /// that a watch has reached `revision` before it has sent all events, which would cut the
    /// history short. So such a report counts only once this change has arrived.
    newest_change: i64,
}

/// Returns whether the history of a server is read from a snapshot.
pub(super) async fn is_large_etcd(client: &mut Client) -> Result<bool> {
    // Detecting kine includes a linearizable read. After that, the member's snapshot has every
    // acknowledged write.
    let kine = Kine::detect(client).await?;
    let size = client
        .status()
        .await
        .map(|(status, _)| status.db_size_in_use);
    let is_small = size.is_ok_and(|bytes| bytes <= WATCHED_BYTES_MAX);
    Ok(kine.is_none() && !is_small && client.lacks_kvtool_services().await)
}

fn scan_request(query: &Query) -> ScanRequest {
    ScanRequest {
        range: query.range.clone(),
        revision: query.revision,
        keys_only: query.values == Values::Omitted,
        limit: query.limit,
        page_keys: query.page_keys,
    }
}

impl Server {
    pub(super) fn new(args: &ClientArgs) -> Result<Self> {
        Ok(Self {
            dialer: Dialer::new(args)?,
            args: args.clone(),
            client: Mutex::default(),
            known_kind: OnceCell::new(),
            denies_snapshots: OnceCell::new(),
            url: parking_lot::Mutex::default(),
        })
    }

    /// Opens a new connection, because an earlier one may have outlasted its login or its endpoint.
    pub(crate) async fn connect(&self) -> Result<Client> {
        let client = self.dialer.connect().await?;
        *self.url.lock() = client.url().to_owned();
        Ok(client)
    }

    /// Recognizes kine. Returns `None` for etcd and kvtool.
    pub(super) async fn known_kind(&self) -> Result<Option<ServerKind>> {
        let detect = async || {
            // A server that is unavailable is reported by the request that needs it.
            let detected = Kine::detect(&mut self.dialer.connect().await?).await;
            anyhow::Ok(detected.ok().flatten().map(|_| ServerKind::Kine))
        };
        self.known_kind.get_or_try_init(detect).await.copied()
    }

    pub(super) async fn keys(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        let mut scan = Scan::open(&self.dialer, scan_request(query)).await?;
        *self.url.lock() = scan.url().to_owned();
        // An earlier request may have set the cell already.
        let _ = self.known_kind.set(scan.known_kind());
        if scan.may_omit_keys() {
            progress::warn(kine::ONLY_SLASH_KEYS);
        }

        let count = if query.wants_count {
            scan.count().await.ok()
        } else {
            None
        };
        sink.start(&Head {
            revision: scan.revision(),
            compacted: 0,
            count,
        });

        while let Some(batch) = scan.next().await? {
            sink.send(batch).await?;
        }
        *self.url.lock() = scan.url().to_owned();
        Ok(())
    }

    /// Downloads a snapshot from which to read the history, or returns `None` if a watch is to be
    /// used instead.
    ///
    /// A watch from the first revision harms a large etcd: for every 1,000 revisions that it sends,
    /// it loads the remaining history of all keys, and blocks writes meanwhile. So a watch is used
    /// only for kvtool, for a small etcd, or if the user may not take snapshots.
    pub(super) async fn history_snapshot(&self) -> Result<Option<Snapshot>> {
        if self.denies_snapshots.initialized() {
            return Ok(None);
        }

        let mut client = self.connect().await?;
        if !is_large_etcd(&mut client).await? {
            return Ok(None);
        }

        let error = match Snapshot::download(&client).await {
            Ok(snapshot) => return Ok(Some(snapshot)),
            Err(error) => error,
        };
        let is_denied = error
            .downcast_ref()
            .is_some_and(|status| !may_succeed_later(status));
        if !is_denied {
            return Err(error);
        }

        progress::warn(format_args!(
            "{}; reading the history through a watch instead, which can multiply etcd's \
             memory and delay its writes: use a user with the root role to avoid that",
            error_message(&error)
        ));
        // A concurrent read may have set the cell already.
        let _ = self.denies_snapshots.set(());
        Ok(None)
    }

    /// Reads the history through a watch from revision 1. If the server has compacted that, the
    /// watch starts later, and the keys at the compacted revision are read first.
    pub(super) async fn history(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        if self.known_kind().await? == Some(ServerKind::Kine) {
            bail!(kine::no_history());
        }
        let HistoryEnd {
            revision,
            newest_change,
        } = self.history_end(query).await?;
        let client = self.connect().await?;

        let mut head = Head {
            revision,
            ..Head::default()
        };
        let mut watch = RangeWatch::open(&client, query.range.clone(), 1, false).await?;
        // The revision up to which the history has been read.
        let mut read_up_to = 0;
        while read_up_to <= revision {
            match watch.next().await? {
                Step::StartsAt(start) if read_up_to > 0 || start > revision => {
                    bail!("the history was compacted while it was read: run the command again")
                }
                Step::StartsAt(start) => {
                    // The history begins with the keys that were live at the compacted revision.
                    head.compacted = start;
                    read_up_to = start;
                    sink.start(&head);
                    let at_compaction = Query {
                        revision: start,
                        wants_count: false,
                        ..query.clone()
                    };
                    self.keys(&at_compaction, sink).await?;
                }
                Step::Events(events) => {
                    sink.start(&head);
                    let mut batch: Vec<KeyValue> = events.into_iter().filter_map(record).collect();
                    read_up_to = batch.last().map_or(read_up_to, |kv| kv.mod_revision);
                    batch.retain(|kv| (head.compacted + 1..=revision).contains(&kv.mod_revision));
                    sink.send(batch).await?;
                }
                Step::Reached(reached) if reached >= revision && read_up_to >= newest_change => {
                    break;
                }
                Step::Reached(_) => {}
            }
        }
        // An empty history has not started the stream yet.
        sink.start(&head);
        Ok(())
    }

    /// Scans the live keys of the range to find out where its history ends.
    async fn history_end(&self, query: &Query) -> Result<HistoryEnd> {
        let request = ScanRequest {
            keys_only: true,
            limit: 0,
            ..scan_request(query)
        };
        let mut scan = Scan::open(&self.dialer, request).await?;
        let mut newest = 0;
        while let Some(batch) = scan.next().await? {
            newest = batch
                .iter()
                .map(|kv| kv.mod_revision)
                .fold(newest, i64::max);
        }
        Ok(HistoryEnd {
            revision: scan.revision(),
            newest_change: newest,
        })
    }

    /// Returns the granted TTL of each lease, or `None` if the server rejects the lookups for good.
    pub(super) async fn lease_ttls(&self, ids: &[i64]) -> Result<Option<Vec<i64>>> {
        if self.known_kind().await? == Some(ServerKind::Kine) {
            return Ok(Some(ids.iter().copied().map(kine::ttl_of).collect()));
        }

        let mut cached_client = self.client.lock().await;
        let mut ttls = Vec::with_capacity(ids.len());
        let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
        while ttls.len() < ids.len() {
            let client = match cached_client.take() {
                Some(client) => client,
                None => self.dialer.connect().await?,
            };

            let next_ids = &ids[ttls.len()..ids.len().min(ttls.len() + LEASES_AT_ONCE)];
            let mut lookups = Vec::new();
            for id in next_ids {
                lookups.push(client.look_up_lease(*id, false));
            }
            match try_join_all(lookups).await {
                Ok(leases) => {
                    ttls.extend(leases.iter().map(|lease| lease.granted_ttl));
                    *cached_client = Some(client);
                    backoff = Backoff::for_command(RETRY_TIMEOUT);
                }
                Err(status) if !may_succeed_later(&status) => return Ok(None),
                Err(_) if backoff.may_retry() => backoff.pause().await,
                Err(status) => return Err(status).context("cannot read the TTL of a lease"),
            }
        }
        Ok(Some(ttls))
    }
}

/// Converts an event to a record of the history, in which only a deletion has the version 0.
fn record(event: Event) -> Option<KeyValue> {
    let is_put = event.r#type() == EventType::Put;
    let mut kv = event.kv?;
    kv.version = if is_put { kv.version.max(1) } else { 0 };
    Some(kv)
}
