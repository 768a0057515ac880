//! Writes a batch in one transaction.
//!
//! The transaction puts the keys if none of them exists, and otherwise reads them. The keys that
//! remain to be written are then tried again. An attempt with an unknown outcome is safe to repeat,
//! because the next one finds its keys unchanged.
//!
//! For example, a batch has the keys `a`, `b` and `c`, and the server has `a` with the same value
//! and `b` with another one. The first attempt writes nothing, and reads all three keys. `a` is
//! counted as unchanged. With `--overwrite`, the second attempt puts `b` and `c`, on the condition
//! that `c` is still absent.

use super::input::Entry;
use super::leases::Leases;
use super::service;
use crate::cli::commands::keys::service::Service;
use crate::cli::commands::refusal;
use crate::client::endpoint::ClientArgs;
use crate::client::kine::{self, Kine};
use crate::client::{Client, ConnectError, Dialer, ServerKind, header, is_denied};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::some_of;
use crate::error::retry::{Backoff, is_oversized, may_succeed_later, timed_out};
use crate::error::{Error, UsageError};
use crate::mvcc::check::quoted;
use crate::output::encoding::Name;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{
    Compare, LeaseGrantRequest, PutRequest, RangeRequest, RequestOp, TxnRequest,
};
use crate::pb::mvccpb::KeyValue;
use crate::shard::{Configuration, Version};
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use clap::Args;
use futures_util::future::try_join_all;
use serde::Serialize;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;
use tokio::sync::RwLock;
use tonic::Status;

/// How long a batch waits without progress. This allows for a leader election or a restart.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a batch is sent again because the server's keys or leases were not as expected.
const CONFLICTS_MAX: usize = 30;
/// The number of writes that a dry run lists.
const LISTED_MAX: usize = 100_000;

/// Where the keys go if the address stands for more than one keyspace.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct TargetArgs {
    /// Write to the server's own keyspace
    ///
    /// Without this flag, a master stands for its sharded service, and the command fails at one of
    /// its groups, or with an operator's certificate and no --tenant.
    #[arg(long)]
    pub(super) own_keyspace: bool,
}

/// What to do with a key that exists with another value or lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Existing {
    Refuse,
    Overwrite,
    Skip,
}

/// What `--sync` has compared the input with. A key that has changed since is not overwritten.
pub(super) enum Compared {
    /// The keys at this revision.
    At(i64),
    /// The values that are to be replaced in a sharded service, which has no revisions.
    Values(HashMap<Bytes, Version>),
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
    /// The written keys that got another lease than in the dump.
    pub(super) new_lease: u64,
    /// The keys that `--sync` or `--move` has deleted.
    pub(super) deleted: u64,
    /// What a dry run would write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) writes: Option<Vec<Write>>,
}

impl Counts {
    fn list(&mut self, action: &'static str, key: &[u8], line: u64) {
        if let Some(listed) = &mut self.writes
            && listed.len() < LISTED_MAX
        {
            let key = Name::new("key", key.to_vec());
            listed.push(Write { action, key, line });
        }
    }
}

/// A key that a dry run would write or delete.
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
    /// The sharded service that gets the keys in place of its master.
    pub(super) service: Option<Service>,
    pub(super) leases: Leases,
    pub(super) existing: Existing,
    pub(super) compared: Option<Compared>,
    pub(super) is_dry_run: bool,
    /// Only kine is recognized, for which each batch must have one key.
    pub(super) known_kind: Option<ServerKind>,
    counts: RefCell<Counts>,
    /// How many of the first entries of `Counts::writes` are in their final order.
    sorted: Cell<usize>,
    /// The conflict with the lowest line number so far.
    conflict: RefCell<Option<Conflict>>,
    /// Stands for the network link to the server. On a slow link, concurrent batches divide the
    /// bandwidth, and may all time out although each would succeed alone. So attempts normally hold
    /// this lock for reading, and a batch that has timed out holds it for writing until it is done.
    link: RwLock<()>,
}

/// A key that exists with another value or lease, and may not be replaced.
#[derive(Clone)]
struct Conflict {
    line: u64,
    /// The key, quoted for a message.
    key: String,
}

/// The server's version of each key of a batch.
pub(super) type Found = Vec<Option<KeyValue>>;

/// The result of sending a batch once.
pub(super) enum Sent {
    /// All entries were written.
    Written,
    /// Nothing was written, because a key was not as expected or because this is a dry run.
    OnlyRead(Found),
}

/// A lease that the server has.
pub(super) struct Lease {
    pub(super) ttl: i64,
    /// Its keys, or `None` if the user may not read all of them.
    pub(super) keys: Option<Vec<Bytes>>,
}

fn is_error(status: &Status, error: &Error) -> bool {
    Error::relayed(status.code(), status.message()) == *error
}

/// Returns whether a transaction with fewer keys may succeed.
pub(super) fn is_too_large(status: &Status) -> bool {
    let error = Error::relayed(status.code(), status.message());
    matches!(error, Error::TooManyOps | Error::DuplicateKey) || is_oversized(&error)
}

pub(super) fn put(entry: &Entry) -> PutRequest {
    PutRequest {
        key: entry.key.clone(),
        value: entry.value.clone(),
        lease: entry.lease,
        ..PutRequest::default()
    }
}

pub(super) fn get(key: &Bytes) -> RangeRequest {
    RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    }
}

/// Returns a condition on the revision of a key's last change, which is 0 for an absent key.
pub(super) fn mod_revision_is(result: CompareResult, key: &Bytes, revision: i64) -> Compare {
    Compare {
        result: result.into(),
        target: CompareTarget::Mod.into(),
        key: key.clone(),
        target_union: Some(TargetUnion::ModRevision(revision)),
        ..Compare::default()
    }
}

impl Writer {
    pub(super) async fn connect(
        dialer: Dialer,
        target: TargetArgs,
        existing: Existing,
        is_dry_run: bool,
    ) -> Result<Self> {
        let counts = Counts {
            dry_run: is_dry_run,
            writes: is_dry_run.then(Vec::new),
            ..Counts::default()
        };
        let mut client = dialer.connect().await?;
        let scope = if target.own_keyspace {
            Scope::Keyspace
        } else {
            Scope::of(&dialer, &client).await?
        };
        let service = match scope {
            Scope::Keyspace => None,
            Scope::Service => {
                let service = Service::behind(&dialer, client.clone())?;
                let checked = service.router.fail_if_master_is_copy().await;
                checked.map_err(Error::from)?;
                Some(service)
            }
            Scope::Tenants => bail!(UsageError::new(
                "the server has tenants: choose one with --tenant, or add --own-keyspace for the \
                 operators' instance"
            )),
            Scope::Group(name) => bail!(UsageError::new(format!(
                "this is the group {} of a sharded service, whose clients would not see the keys: \
                 give the master in --endpoints, or add --own-keyspace",
                some_of(&[name])
            ))),
        };

        Ok(Self {
            // A server that is unavailable is retried with the first batch.
            known_kind: match Kine::detect(&mut client).await {
                Ok(Some(_)) => Some(ServerKind::Kine),
                Ok(None) | Err(_) => None,
            },
            sorted: Cell::new(0),
            client: RefCell::new(client),
            service,
            leases: Leases::default(),
            dialer,
            existing,
            compared: None,
            is_dry_run,
            counts: RefCell::new(counts),
            conflict: RefCell::default(),
            link: RwLock::default(),
        })
    }

    /// Connects for a command that writes an earlier version of one key.
    pub(super) async fn for_one_key(
        client: &ClientArgs,
        target: TargetArgs,
        existing: Existing,
        is_dry_run: bool,
    ) -> Result<Self> {
        let writer = Self::connect(Dialer::new(client)?, target, existing, is_dry_run).await?;
        if writer.is_service() {
            bail!(UsageError::new(
                "a sharded service has no history of its own to search: write the key with `kvtool \
                 load` from a dump, or add --own-keyspace for a key of the master itself"
            ));
        }
        Ok(writer)
    }

    pub(super) fn is_service(&self) -> bool {
        self.service.is_some()
    }

    /// Returns the partitions and groups of a sharded service.
    pub(super) async fn configuration(&self) -> Result<Option<Configuration>, Error> {
        let Some(service) = &self.service else {
            return Ok(None);
        };
        Ok(Some(service.router.newest_known().await?))
    }

    /// Returns the revision at which `--sync` has compared the keys.
    pub(super) fn compared_at(&self) -> Option<i64> {
        match self.compared {
            Some(Compared::At(revision)) => Some(revision),
            _ => None,
        }
    }

    /// Ends the load, and returns the final counts.
    pub(super) fn finish(&self) -> Counts {
        self.counts.take()
    }

    pub(super) fn written(&self) -> u64 {
        let counts = self.counts.borrow();
        counts.created + counts.overwritten
    }

    /// Puts the writes that a dry run has listed since the last call in the order of the dump.
    ///
    /// Concurrent batches finish in any order. Earlier writes keep their positions, because the
    /// stages of Kubernetes objects are deliberately not written in the order of the dump.
    pub(super) fn sort_listed(&self) {
        if let Some(listed) = &mut self.counts.borrow_mut().writes {
            let start = self.sorted.replace(listed.len());
            listed[start..].sort_by_key(|write| write.line);
        }
    }

    /// Repeats a request after transient failures. It must be safe to repeat.
    pub(super) async fn retry<T>(&self, send: impl AsyncFn() -> Result<T, Status>) -> Result<T> {
        let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
        loop {
            match send().await {
                Err(status) if may_succeed_later(&status) && backoff.may_retry() => {}
                result => return Ok(result?),
            }
            backoff.pause().await;
            self.reconnect().await?;
        }
    }

    /// Returns the server's version of a key.
    pub(super) async fn read(&self, key: &Bytes) -> Result<Option<KeyValue>> {
        self.read_at(key, 0).await
    }

    /// Returns a key as it was at a revision, or `None` if the server lacks that revision.
    pub(super) async fn read_at(&self, key: &Bytes, revision: i64) -> Result<Option<KeyValue>> {
        let read = self.retry(async || match self.read_once(key, revision).await {
            Err(status) if is_error(&status, &Error::Compacted) => Ok(None),
            Err(status) if is_error(&status, &Error::FutureRevision) => Ok(None),
            read => read,
        });
        read.await
            .with_context(|| format!("cannot read {}", quoted(key)))
    }

    /// Returns the server's lease with this ID, if there is one.
    pub(super) async fn lease(&self, id: i64) -> Result<Option<Lease>> {
        let read = self.retry(async || {
            let client = self.client();
            match client.look_up_lease(id, true).await {
                Err(status) if is_denied(&status) => Ok(Lease {
                    ttl: client.look_up_lease(id, false).await?.granted_ttl,
                    keys: None,
                }),
                found => found.map(|found| Lease {
                    ttl: found.granted_ttl,
                    keys: Some(found.keys),
                }),
            }
        });
        let lease = read
            .await
            .with_context(|| format!("cannot read lease {id:x}"))?;
        Ok((lease.ttl > 0).then_some(lease))
    }

    /// Reads a key at a revision, or at the current one if that is 0.
    pub(super) async fn read_once(
        &self,
        key: &Bytes,
        revision: i64,
    ) -> Result<Option<KeyValue>, Status> {
        let mut client = self.client();
        let request = client.request(RangeRequest {
            revision,
            ..get(key)
        });
        match client.kv.range(request).await?.into_inner().kvs.pop() {
            // An old kine takes the key as an SQL pattern, so a read of `a_c` may return `abc`. It
            // would then also consider `a_c` to exist, and refuse to create it.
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
        conflict.map(|Conflict { line, key }| {
            if self.compared.is_some() {
                return refusal(&format!(
                    "another client has changed {key} since the comparison: run the command again"
                ));
            }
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
            // kine uses this key for its own compaction.
            let internal = batch.extract_if(.., |entry| entry.key == kine::COMPACTION_KEY);
            self.counts.borrow_mut().skipped += internal.count() as u64;
        }
        for entry in &mut batch {
            self.leases.assign(entry, self).await?;
        }

        // This is a stack. A part that is split leaves its first half on top, so that the entries
        // are written in order.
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

            if let Some(service) = &self.service {
                parts.extend(service::split_off_other_groups(service, &mut part));
            }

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
        let sent = self.send(entries).await;
        match sent {
            // Leases are granted only when the server misses one. The entries stay, so the next
            // attempt writes them.
            Err(status) if is_error(&status, &Error::LeaseNotFound) => {
                return self.grant_leases(entries).await;
            }
            Err(status) => return Err(status.into()),
            Ok(Sent::Written) => {}
            Ok(Sent::OnlyRead(found)) => {
                self.retain_entries_to_write(entries, found);
                if !self.is_dry_run {
                    return self.first_conflict().map_or(Ok(()), Err);
                }
            }
        }

        self.count_written(entries);
        Ok(())
    }

    async fn send(&self, entries: &[Entry]) -> Result<Sent, Status> {
        match (&self.service, entries) {
            (Some(service), _) if self.is_dry_run => service::read(service, entries).await,
            (Some(service), _) => service::write(service, entries, self.compared.as_ref()).await,
            (None, [entry]) if self.known_kind == Some(ServerKind::Kine) => {
                self.read_and_put(entry).await
            }
            (None, _) => match self.transaction(entries).await {
                Err(status) if is_too_large(&status) && entries.len() == 1 => {
                    self.read_and_put(&entries[0]).await
                }
                sent => sent,
            },
        }
    }

    /// Removes and counts the entries, which have been written, or would be in a dry run.
    fn count_written(&self, entries: &mut Vec<Entry>) {
        let mut counts = self.counts.borrow_mut();
        for entry in entries.drain(..) {
            counts.new_lease += u64::from(entry.has_substitute);
            let action = if entry.is_on_server {
                counts.overwritten += 1;
                "overwrite"
            } else {
                counts.created += 1;
                "create"
            };
            counts.list(action, &entry.key, entry.line);
        }
    }

    /// Counts a key that has been deleted, or would be in a dry run.
    pub(super) fn count_deleted(&self, key: &[u8]) {
        let mut counts = self.counts.borrow_mut();
        counts.deleted += 1;
        counts.list("delete", key, 0);
    }

    /// Returns whether the server's version of a key has the value and the lease of an entry.
    pub(super) fn has_same(&self, stored: &KeyValue, entry: &Entry) -> bool {
        stored.value == entry.value && self.leases.is_same(stored.lease, entry)
    }

    fn is_newer_than_comparison(&self, stored: &KeyValue) -> bool {
        match &self.compared {
            Some(Compared::At(revision)) => stored.mod_revision > *revision,
            Some(Compared::Values(versions)) => {
                versions.get(&stored.key) != Some(&Version::of(&stored.value))
            }
            None => false,
        }
    }

    /// Returns the condition that a key is absent or, if it is known to exist, that it has not
    /// changed since a comparison.
    fn condition(&self, entry: &Entry) -> Option<Compare> {
        if !entry.is_on_server {
            return Some(mod_revision_is(CompareResult::Equal, &entry.key, 0));
        }
        let first_newer = self.compared_at()? + 1;
        Some(mod_revision_is(
            CompareResult::Less,
            &entry.key,
            first_newer,
        ))
    }

    /// Puts all entries if the keys that are expected to be absent are absent, and otherwise reads
    /// all keys. A dry run only reads.
    async fn transaction(&self, entries: &[Entry]) -> Result<Sent, Status> {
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
                compare: entries
                    .iter()
                    .filter_map(|entry| self.condition(entry))
                    .collect(),
                success: operations(|entry| Request::RequestPut(put(entry))),
                failure: reads,
            }
        };

        let mut client = self.client();
        let request = client.request(transaction);
        let response = client.kv.txn(request).await?.into_inner();
        if response.succeeded && !self.is_dry_run {
            return Ok(Sent::Written);
        }

        let found = response
            .responses
            .into_iter()
            .map(|operation| match operation.response {
                Some(Response::ResponseRange(mut range)) => range.kvs.pop(),
                _ => None,
            });
        Ok(Sent::OnlyRead(found.collect()))
    }

    /// Like [`transaction`](Self::transaction), but with a separate request for the read. That is
    /// for kine, and for a value so close to the server's limit that only a put can carry it.
    async fn read_and_put(&self, entry: &Entry) -> Result<Sent, Status> {
        let found = self.read_once(&entry.key, 0).await?;
        let is_unexpected =
            |kv: &KeyValue| !entry.is_on_server || self.is_newer_than_comparison(kv);
        if self.is_dry_run || found.as_ref().is_some_and(is_unexpected) {
            return Ok(Sent::OnlyRead(vec![found]));
        }

        let mut client = self.client();
        if self.known_kind == Some(ServerKind::Kine) {
            let modified = found.as_ref().map_or(0, |kv| kv.mod_revision);
            let is_written = kine::put_if(&mut client, put(entry), modified).await?;
            if !is_written {
                return Ok(Sent::OnlyRead(vec![found]));
            }
            return Ok(Sent::Written);
        }
        let request = client.request(put(entry));
        client.kv.put(request).await?;
        Ok(Sent::Written)
    }

    /// Removes and counts the entries that are not to be written, given what the server has.
    fn retain_entries_to_write(&self, entries: &mut Vec<Entry>, found: Found) {
        let mut counts = self.counts.borrow_mut();
        let mut found = found.into_iter();
        entries.retain_mut(|entry| {
            let kv = found.next().flatten();
            entry.is_on_server = kv.is_some();
            let Some(kv) = kv else {
                return true;
            };
            match self.existing {
                _ if self.has_same(&kv, entry) => counts.unchanged += 1,
                Existing::Overwrite if !self.is_newer_than_comparison(&kv) => return true,
                Existing::Skip => counts.skipped += 1,
                Existing::Refuse | Existing::Overwrite => {
                    counts.conflicts += 1;
                    let mut first = self.conflict.borrow_mut();
                    if first.as_ref().is_none_or(|first| entry.line < first.line) {
                        *first = Some(Conflict {
                            line: entry.line,
                            key: quoted(&entry.key),
                        });
                    }
                }
            }
            false
        });
    }

    /// Grants those leases of the entries that the server lacks.
    async fn grant_leases(&self, entries: &[Entry]) -> Result<()> {
        let ttls = entries
            .iter()
            .filter_map(|entry| Some((entry.lease, entry.lease_ttl?)));
        let grants = BTreeMap::from_iter(ttls)
            .into_iter()
            .map(|(id, ttl)| async move {
                let mut client = self.client();
                let request = client.request(LeaseGrantRequest { ttl, id });
                match client.lease.lease_grant(request).await {
                    Err(status) if !is_error(&status, &Error::LeaseExists) => Err(status),
                    _ => Ok(()),
                }
            });
        try_join_all(grants).await?;
        Ok(())
    }
}
