//! Reads a running etcd or kvtool through its API.

use super::history;
use super::records::{Head, Query, Sink, Values};
use super::snapshot::Snapshot;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::kine::{self, Kine};
use crate::client::scan::{Scan, ScanRequest};
use crate::client::{Client, Dialer, LEASES_AT_ONCE, ServerKind};
use crate::copy::upstream::proxy::has_same_keys;
use crate::error::retry::{Backoff, may_succeed_later};
use crate::output::progress;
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
    /// Set once the server has refused a snapshot or sent one of other keys, so that
    /// it is not asked again.
    lacks_snapshots: OnceCell<()>,
    /// The URL of the endpoint that responded last.
    pub(super) url: parking_lot::Mutex<String>,
}

/// Returns whether a watch of its whole history would harm a server.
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

/// Warns that a large etcd must be watched, if it has refused a snapshot. Returns any other error.
fn warn_if_denied(error: anyhow::Error) -> Result<()> {
    let is_denied = error
        .downcast_ref()
        .is_some_and(|status| !may_succeed_later(status));
    if !is_denied {
        return Err(error);
    }

    progress::warn(format_args!(
        "{}; reading the history through a watch instead, which can multiply etcd's memory and \
         delay its writes: use a user with the root role to avoid that",
        error_message(&error)
    ));
    Ok(())
}

pub(super) fn scan_request(query: &Query) -> ScanRequest {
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
            lacks_snapshots: OnceCell::new(),
            url: parking_lot::Mutex::default(),
        })
    }

    /// Opens a new connection, because an earlier one may have outlasted its endpoint.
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
    /// it loads the remaining history of all keys, and blocks writes meanwhile. And a watch without
    /// progress reports costs a request for each revision. So a watch is used only for kvtool, for a
    /// small etcd with those reports, for a namespace of a proxy, or if there is no snapshot.
    pub(super) async fn history_snapshot(&self) -> Result<Option<Snapshot>> {
        if self.lacks_snapshots.initialized() || self.known_kind().await? == Some(ServerKind::Kine)
        {
            return Ok(None);
        }

        let mut client = self.connect().await?;
        let is_large = is_large_etcd(&mut client).await?;
        if !is_large && history::reports_progress(&client).await? {
            return Ok(None);
        }

        match Snapshot::download(&client).await {
            Ok(snapshot) => {
                if has_same_keys(&client, &snapshot.reader).await? {
                    return Ok(Some(snapshot));
                }
            }
            Err(error) if is_large => warn_if_denied(error)?,
            // A watch is slow here, but does no harm.
            Err(_) => {}
        }
        // A concurrent read may have set the cell already.
        let _ = self.lacks_snapshots.set(());
        Ok(None)
    }

    /// Reads the history through a watch.
    pub(super) async fn history(&self, query: &Query, sink: &mut Sink) -> Result<()> {
        if self.known_kind().await? == Some(ServerKind::Kine) {
            bail!(kine::no_history());
        }
        history::read(self, query, sink).await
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
