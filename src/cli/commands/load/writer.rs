//! Writes a batch in one transaction.
//!
//! The transaction puts the keys if none of them exists, and otherwise reads them. The keys that
//! remain to be written are then tried again. An attempt with an unknown outcome is safe to repeat,
//! because the next one finds its keys unchanged.

use super::input::Entry;
use crate::cli::commands::refusal;
use crate::client::kine::{self, Kine};
use crate::client::{Client, ConnectError, Dialer, ServerKind, header};
use crate::error::Error;
use crate::error::retry::{Backoff, is_oversized, may_succeed_later, timed_out};
use crate::mvcc::check::quoted;
use crate::output::encoding::Name;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{
    Compare, LeaseGrantRequest, PutRequest, RangeRequest, RequestOp, TxnRequest,
};
use crate::pb::mvccpb::KeyValue;
use crate::upstream::tenants::warn_of_own_only;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use futures_util::future::try_join_all;
use serde::Serialize;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::RwLock;
use tonic::Status;

/// How long a batch waits without progress. This allows for a leader election or a restart.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a batch is sent again because the server's keys or leases were not as expected.
const CONFLICTS_MAX: usize = 30;
/// The number of writes that a dry run lists.
const LISTED_MAX: usize = 100_000;

/// What to do with a key that exists with another value or lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Existing {
    Refuse,
    Overwrite,
    Skip,
}

/// The numbers of keys, by what happened to them.
#[derive(Debug, Default, Serialize)]
pub(super) struct Counts {
    pub(super) dry_run: bool,
    pub(super) created: u64,
    pub(super) overwritten: u64,
    pub(super) unchanged: u64,
    pub(super) skipped: u64,
    pub(super) conflicts: u64,
    pub(super) expired: u64,
    /// What a dry run would write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) writes: Option<Vec<Write>>,
}

/// A key that a dry run would write.
#[derive(Debug, Serialize)]
pub(super) struct Write {
    pub(super) action: &'static str,
    #[serde(flatten)]
    pub(super) key: Name,
    #[serde(skip)]
    line: u64,
}

/// The state that concurrent batches share.
pub(super) struct Writer {
    pub(super) dialer: Dialer,
    client: RefCell<Client>,
    pub(super) existing: Existing,
    pub(super) is_dry_run: bool,
    /// Only kine is recognized, for which each batch must have one key.
    pub(super) known_kind: Option<ServerKind>,
    counts: RefCell<Counts>,
    /// The number of listed writes that are in their final order.
    sorted: Cell<usize>,
    /// The line and the description of the earliest conflict.
    conflict: RefCell<Option<(u64, String)>>,
    /// Attempts share this lock. A batch that has timed out takes it alone, because on a slow link
    /// concurrent batches all miss their deadlines.
    link: RwLock<()>,
}

/// The server's version of each key of a batch.
type Found = Vec<Option<KeyValue>>;

fn unknown_lease(entry: &Entry) -> anyhow::Error {
    refusal(&format!(
        "line {}: lease {:x} does not exist, and the dump lacks its TTL: make a new dump, or use \
         --no-leases",
        entry.line, entry.lease
    ))
}

fn is_error(status: &Status, error: &Error) -> bool {
    Error::relayed(status.code(), status.message()) == *error
}

/// Returns whether a transaction with fewer keys may succeed.
fn is_too_large(status: &Status) -> bool {
    let error = Error::relayed(status.code(), status.message());
    matches!(error, Error::TooManyOps | Error::DuplicateKey) || is_oversized(&error)
}

fn put(entry: &Entry) -> PutRequest {
    PutRequest {
        key: entry.key.clone(),
        value: entry.value.clone(),
        lease: entry.lease,
        ..PutRequest::default()
    }
}

fn get(key: &Bytes) -> RangeRequest {
    RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    }
}

/// Returns the condition that a key is absent, unless the key is known to exist.
fn is_absent(entry: &Entry) -> Option<Compare> {
    (!entry.replaces).then(|| Compare {
        result: CompareResult::Equal.into(),
        target: CompareTarget::Mod.into(),
        key: entry.key.clone(),
        target_union: Some(TargetUnion::ModRevision(0)),
        ..Compare::default()
    })
}

impl Writer {
    pub(super) async fn connect(
        dialer: Dialer,
        existing: Existing,
        is_dry_run: bool,
    ) -> Result<Self> {
        let counts = Counts {
            dry_run: is_dry_run,
            writes: is_dry_run.then(Vec::new),
            ..Counts::default()
        };
        let mut client = dialer.connect().await?;
        warn_of_own_only(&dialer, &client).await;
        Ok(Self {
            // A server that is unavailable is retried with the first batch.
            known_kind: match Kine::detect(&mut client).await {
                Ok(Some(_)) => Some(ServerKind::Kine),
                Ok(None) | Err(_) => None,
            },
            sorted: Cell::new(0),
            client: RefCell::new(client),
            dialer,
            existing,
            is_dry_run,
            counts: RefCell::new(counts),
            conflict: RefCell::default(),
            link: RwLock::default(),
        })
    }

    /// Takes the final counts.
    pub(super) fn counts(&self) -> Counts {
        self.counts.take()
    }

    pub(super) fn written(&self) -> u64 {
        let counts = self.counts.borrow();
        counts.created + counts.overwritten
    }

    /// Puts the writes that were listed since the last call in the order of the dump.
    pub(super) fn sort_listed(&self) {
        if let Some(listed) = &mut self.counts.borrow_mut().writes {
            let start = self.sorted.replace(listed.len());
            listed[start..].sort_by_key(|write| write.line);
        }
    }

    /// Returns the server's version of a key.
    pub(super) async fn read(&self, key: &Bytes) -> Result<Option<KeyValue>> {
        let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
        loop {
            match self.read_once(key).await {
                Err(status) if may_succeed_later(&status) && backoff.may_retry() => {}
                read => return read.with_context(|| format!("cannot read {}", quoted(key))),
            }
            backoff.pause().await;
            self.reconnect().await?;
        }
    }

    pub(super) async fn read_once(&self, key: &Bytes) -> Result<Option<KeyValue>, Status> {
        let mut client = self.client();
        let request = client.request(get(key));
        match client.kv.range(request).await?.into_inner().kvs.pop() {
            // An old kine takes a key as an SQL pattern, and would not create this one.
            Some(other) if other.key != key => Err(Status::failed_precondition(format!(
                "the server confuses the key {} with {}",
                quoted(key),
                quoted(&other.key)
            ))),
            found => Ok(found),
        }
    }

    /// Returns the error for the first key that exists and may not be replaced.
    pub(super) fn first_conflict(&self) -> Option<anyhow::Error> {
        let conflict = self.conflict.borrow().clone();
        conflict.map(|(line, key)| {
            refusal(&format!(
                "line {line}: key {key} exists with another value or lease: use --skip-existing, or \
                 save a snapshot and discard that value with --overwrite"
            ))
        })
    }

    /// Returns the server's current revision. The user must have the right to read the key.
    pub(super) async fn revision(&self, key: &Bytes) -> Result<i64> {
        Ok(header(&mut self.client(), key.clone()).await?.revision)
    }

    pub(super) fn client(&self) -> Client {
        self.client.borrow().clone()
    }

    /// Writes a batch, and counts what happens to each key. An attempt ends in one of these ways:
    ///
    /// - It removes the entries that are done. Any others are tried again, up to `CONFLICTS_MAX`
    ///   times.
    /// - The request is too large, and is split in half.
    /// - It times out. The batch then gets the link to itself, and is split after each further
    ///   timeout.
    /// - It fails for another transient reason, and is repeated over a new connection.
    /// - It fails permanently, which ends the write.
    pub(super) async fn write(&self, mut batch: Vec<Entry>) -> Result<()> {
        let count = batch.len();
        batch.retain(|entry| entry.lease_ttl != Some(0));
        self.counts.borrow_mut().expired += (count - batch.len()) as u64;
        if self.known_kind == Some(ServerKind::Kine) {
            self.adapt_to_kine(&mut batch)?;
        }

        let mut parts = vec![batch];
        let fresh_limits = || (Backoff::for_command(RETRY_TIMEOUT), 0);
        let (mut backoff, mut conflicts) = fresh_limits();
        let mut exclusive = None;
        while let Some(mut part) = parts.pop() {
            let Some(line) = part.first().map(|entry| entry.line) else {
                // This part is done, so the next one starts with its own retries.
                (backoff, conflicts) = fresh_limits();
                continue;
            };

            let shared = if exclusive.is_none() {
                Some(self.link.read().await)
            } else {
                None
            };
            let attempt = self.attempt(&mut part).await;
            drop(shared);

            // `Err(Ok(_))` is a gRPC status, and `Err(Err(_))` is any other error.
            match attempt.map_err(|error| error.downcast::<Status>()) {
                Ok(()) if part.is_empty() || conflicts < CONFLICTS_MAX => conflicts += 1,
                Ok(()) => bail!("line {line}: other clients keep changing the keys from here on"),
                Err(Ok(status)) if is_too_large(&status) && part.len() > 1 => {
                    parts.push(part.split_off(part.len() / 2));
                    (backoff, conflicts) = fresh_limits();
                }
                Err(Ok(status)) if may_succeed_later(&status) && backoff.may_retry() => {
                    let is_late = timed_out(&status);
                    if is_late && exclusive.is_none() {
                        exclusive = Some(self.link.write().await);
                    } else if is_late && part.len() > 1 {
                        parts.push(part.split_off(part.len() / 2));
                    }
                    backoff.pause().await;
                    self.reconnect().await?;
                }
                Err(Ok(status)) => return Err(status).context(format!("line {line}")),
                Err(Err(error)) => return Err(error),
            }
            parts.push(part);
        }
        Ok(())
    }

    /// Skips the key that kine uses for its own compaction, and replaces lease IDs with TTLs.
    fn adapt_to_kine(&self, batch: &mut Vec<Entry>) -> Result<()> {
        let internal = batch.extract_if(.., |entry| entry.key == kine::COMPACTION_KEY);
        self.counts.borrow_mut().skipped += internal.count() as u64;
        for entry in batch.iter_mut().filter(|entry| entry.lease != 0) {
            entry.lease = entry.lease_ttl.ok_or_else(|| unknown_lease(entry))?;
        }
        Ok(())
    }

    async fn reconnect(&self) -> Result<()> {
        let failed = self.client();
        match self.dialer.connect_behind(&failed).await {
            Ok(client) => *self.client.borrow_mut() = client,
            // The next attempt will fail and count as a retry.
            Err(error) if error.is::<ConnectError>() => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Tries to write the entries, and removes those that are done.
    async fn attempt(&self, entries: &mut Vec<Entry>) -> Result<()> {
        let sent = match &entries[..] {
            [entry] if self.known_kind == Some(ServerKind::Kine) => self.read_and_put(entry).await,
            entries => match self.transaction(entries).await {
                Err(status) if is_too_large(&status) && entries.len() == 1 => {
                    self.read_and_put(&entries[0]).await
                }
                sent => sent,
            },
        };

        match sent {
            Err(status) if is_error(&status, &Error::LeaseNotFound) => {
                return self.grant(entries).await;
            }
            Err(status) => return Err(status.into()),
            // The entries were written.
            Ok(None) => {}
            // Nothing was written, because a key exists or because this is a dry run.
            Ok(Some(found)) => {
                self.keep_unwritten(entries, found);
                if !self.is_dry_run {
                    return self.first_conflict().map_or(Ok(()), Err);
                }
                self.grant(entries).await?;
            }
        }

        self.count_written(entries);
        Ok(())
    }

    /// Removes and counts the entries, which have been written, or would be in a dry run.
    fn count_written(&self, entries: &mut Vec<Entry>) {
        let mut counts = self.counts.borrow_mut();
        for entry in entries.drain(..) {
            let action = if entry.replaces {
                counts.overwritten += 1;
                "overwrite"
            } else {
                counts.created += 1;
                "create"
            };
            if let Some(listed) = &mut counts.writes
                && listed.len() < LISTED_MAX
            {
                listed.push(Write {
                    action,
                    key: Name::new("key", entry.key.to_vec()),
                    line: entry.line,
                });
            }
        }
    }

    /// Returns `None` if the entries were written. A dry run only reads.
    async fn transaction(&self, entries: &[Entry]) -> Result<Option<Found>, Status> {
        let operations = |request: fn(&Entry) -> Request| -> Vec<RequestOp> {
            let requests = entries.iter().map(request).map(Some);
            requests.map(|request| RequestOp { request }).collect()
        };
        let reads = operations(|entry| Request::RequestRange(get(&entry.key)));
        let transaction = if self.is_dry_run {
            TxnRequest {
                success: reads,
                ..TxnRequest::default()
            }
        } else {
            TxnRequest {
                compare: entries.iter().filter_map(is_absent).collect(),
                success: operations(|entry| Request::RequestPut(put(entry))),
                failure: reads,
            }
        };

        let mut client = self.client();
        let request = client.request(transaction);
        let response = client.kv.txn(request).await?.into_inner();
        if response.succeeded && !self.is_dry_run {
            return Ok(None);
        }

        let found = response
            .responses
            .into_iter()
            .map(|operation| match operation.response {
                Some(Response::ResponseRange(mut range)) => range.kvs.pop(),
                _ => None,
            });
        Ok(Some(found.collect()))
    }

    /// Like [`transaction`](Self::transaction), but with a separate request for the read. That is
    /// for kine, and for a value so close to the server's limit that only a put can carry it.
    async fn read_and_put(&self, entry: &Entry) -> Result<Option<Found>, Status> {
        let found = self.read_once(&entry.key).await?;
        if self.is_dry_run || (found.is_some() && !entry.replaces) {
            return Ok(Some(vec![found]));
        }

        let mut client = self.client();
        if self.known_kind == Some(ServerKind::Kine) {
            let modified = found.as_ref().map_or(0, |kv| kv.mod_revision);
            let is_written = kine::put_if(&mut client, put(entry), modified).await?;
            return Ok(if is_written { None } else { Some(vec![found]) });
        }
        let request = client.request(put(entry));
        client.kv.put(request).await.map(|_| None)
    }

    /// Removes and counts the entries that are not to be written, given what the server has.
    fn keep_unwritten(&self, entries: &mut Vec<Entry>, found: Found) {
        let mut counts = self.counts.borrow_mut();
        let mut found = found.into_iter();
        entries.retain_mut(|entry| {
            let kv = found.next().flatten();
            entry.replaces = kv.is_some();
            let Some(kv) = kv else {
                return true;
            };
            match self.existing {
                _ if kv.value == entry.value && kv.lease == entry.lease => counts.unchanged += 1,
                Existing::Overwrite => return true,
                Existing::Skip => counts.skipped += 1,
                Existing::Refuse => {
                    counts.conflicts += 1;
                    let mut first = self.conflict.borrow_mut();
                    if first.as_ref().is_none_or(|(line, _)| entry.line < *line) {
                        *first = Some((entry.line, quoted(&entry.key)));
                    }
                }
            }
            false
        });
    }

    /// Makes sure that the leases of the entries exist, or in a dry run that they could.
    async fn grant(&self, entries: &[Entry]) -> Result<()> {
        // The order is reversed so that the map keeps the first entry of each lease.
        let leased = entries.iter().rev().filter(|entry| entry.lease != 0);
        let leases: BTreeMap<i64, &Entry> = leased.map(|entry| (entry.lease, entry)).collect();
        let grants = leases.into_values().map(|entry| self.grant_one(entry));
        try_join_all(grants).await.map(drop)
    }

    async fn grant_one(&self, entry: &Entry) -> Result<()> {
        let mut client = self.client();
        let id = entry.lease;
        match entry.lease_ttl {
            Some(_) if self.is_dry_run => Ok(()),
            Some(ttl) => {
                let request = client.request(LeaseGrantRequest { ttl, id });
                match client.lease.lease_grant(request).await {
                    Err(status) if !is_error(&status, &Error::LeaseExists) => Err(status.into()),
                    _ => Ok(()),
                }
            }
            None => match client.look_up_lease(id, false).await?.granted_ttl {
                0 => Err(unknown_lease(entry)),
                _ => Ok(()),
            },
        }
    }
}
