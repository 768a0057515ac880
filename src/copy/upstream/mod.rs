//! The running etcd, kine or kvtool that a migration, a backup or a standby reads from.
//!
//! - `snapshot` downloads the base of a copy, and `changes` reads the revisions after it.
//! - `feed` applies those to a `replica`, with the help of `kine`.
//! - `unversioned` reads leases, users and roles.
//! - `origin` is the generation of a source.
//! - `scope` says whether an address stands for a keyspace, for tenants or for a sharded service.
//! - `coverage` finds data of the source that a copy of its keyspace would leave out.
//! - `proxy` checks a snapshot from etcd's gRPC proxy, which can have other keys.
//! - `tenants` records the instances of a source.
//! - `continuity` checks that the source is still the same, and `verify` compares the keys.
//! - `error` has the type of their errors.

pub(crate) mod changes;
pub(crate) mod continuity;
mod coverage;
mod error;
pub(crate) mod feed;
mod kine;
pub(crate) mod origin;
pub(crate) mod proxy;
pub(crate) mod replica;
pub(crate) mod scope;
pub(crate) mod snapshot;
pub(crate) mod tenants;
pub(crate) mod unversioned;
pub(crate) mod verify;

pub(crate) use error::{Result, SourceError};

use crate::bolt::Database;
use crate::client::kine::{HEALTH_KEY, Kine, least_version};
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::client::{Client, Dialer, ServerKind, header, is_compacted, is_unsupported};
use crate::mvcc::snapshot::Listing;
use crate::output::progress;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, RangeRequest, ResponseHeader};
use crate::pb::mvccpb::KeyValue;
use anyhow::Context;
use continuity::{Checkpoint, Mismatch};
use indicatif::ProgressBar;
use snapshot::{database, download};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;
use tonic::{Response, Status};

/// A snapshot in an unnamed temporary file, and its size.
pub type Snapshot = (Arc<Database>, u64);

/// A connection to the source.
#[derive(Clone)]
pub struct Upstream<'a> {
    dialer: &'a Dialer,
    /// The current connection.
    pub client: Client,
    /// The cluster ID.
    pub cluster: u64,
    /// The keys to copy.
    pub range: KeyRange,
    /// How far the source is known to have come.
    pub seen: Checkpoint,
    /// When the TTLs of all leases were last read.
    pub ttls_read_at: Option<Instant>,
    /// The memory that the changes of one revision may take.
    pub revision_bytes_max: usize,
}

impl<'a> Upstream<'a> {
    /// Connects to the source. This fails if the endpoint is a learner, because a learner does not
    /// serve the read that identifies the cluster.
    pub async fn connect(dialer: &'a Dialer) -> Result<Self> {
        Self::over(dialer, dialer.connect().await?).await
    }

    /// Like [`connect`](Self::connect), over a connection that `dialer` has opened.
    pub async fn over(dialer: &'a Dialer, mut client: Client) -> Result<Self> {
        let mut source = Self {
            dialer,
            cluster: newest(&mut client).await?.cluster_id,
            client,
            range: KeyRange::prefix(b""),
            seen: Checkpoint::default(),
            ttls_read_at: None,
            revision_bytes_max: usize::MAX,
        };
        if let Some(kine) = Kine::detect(&mut source.client).await? {
            source.range = kine.widest;
        }
        Ok(source)
    }

    /// Returns the kind of server if the cluster ID reveals it, as it does for kine. Returns `None`
    /// for etcd and kvtool, which only a further request would tell apart.
    pub(crate) fn known_kind(&self) -> Option<ServerKind> {
        ServerKind::from_cluster_id(self.cluster)
    }

    pub(crate) fn is_known_as(&self, kind: ServerKind) -> bool {
        self.known_kind() == Some(kind)
    }

    /// Opens a new connection to the same endpoint.
    pub async fn reconnect(&mut self) -> Result<()> {
        self.client = self.dialer.connect_again(&self.client).await?;
        Ok(())
    }

    /// Connects to the next endpoint that responds.
    pub async fn fail_over(&mut self) -> Result<()> {
        self.client = self.dialer.connect_behind(&self.client).await?;
        Ok(())
    }

    /// Returns the current revision.
    pub async fn revision(&mut self) -> Result<i64> {
        let header = newest(&mut self.client).await?;
        if header.cluster_id != self.cluster {
            return Err(Mismatch::Cluster.because(self.client.url()));
        }
        Ok(header.revision)
    }

    /// Reads one key at `revision`, which fails if the source has compacted that revision.
    async fn read_at(&self, revision: i64) -> Result<(), Status> {
        let request = self.client.request(RangeRequest {
            key: HEALTH_KEY,
            revision,
            ..RangeRequest::default()
        });
        self.client.kv.clone().range(request).await.map(drop)
    }

    /// Returns whether the source has compacted `revision`.
    pub async fn has_compacted(&self, revision: i64) -> Result<bool> {
        match self.read_at(revision).await {
            Ok(()) => Ok(false),
            Err(status) if is_compacted(&status) => Ok(true),
            Err(status) => Err(status.into()),
        }
    }

    /// Starts to read the keys at `revision`.
    pub async fn scan(&self, revision: i64) -> Result<Scan<'a>> {
        let request = ScanRequest {
            range: self.range.clone(),
            revision,
            keys_only: false,
            limit: 0,
            page_keys: PAGE_KEYS_MAX as usize,
        };
        let client = self.dialer.connect_again(&self.client).await?;
        Ok(Scan::over(self.dialer, client, request).await?)
    }

    /// Returns the next keys of `scan`, and advances `bar`.
    pub async fn read(
        &self,
        scan: &mut Scan<'_>,
        bar: &ProgressBar,
    ) -> Result<Option<Vec<KeyValue>>> {
        // Only the progress bar needs the count.
        if !bar.is_hidden() && bar.length().is_none() {
            progress::advance(bar, 0, scan.count().await.unwrap_or_default());
        }

        let batch = scan.next().await?;
        bar.inc(batch.as_ref().map_or(0, Vec::len) as u64);
        Ok(batch)
    }

    /// Downloads a snapshot to `directory`. Returns `None` if the source does not offer snapshots.
    pub async fn download(&self, directory: &Path) -> Result<Option<Snapshot>> {
        let file = tempfile::tempfile_in(directory)
            .with_context(|| format!("cannot write in {}", directory.display()))?;
        let file_to_write = file.try_clone().map_err(anyhow::Error::from)?;

        // Leave free space, because the server may use the same disk.
        let saved = download(&self.client, file_to_write, crate::store::disk::check_room).await;
        match saved.map_err(SourceError::from) {
            Err(error) if error.status().is_some_and(is_unsupported) => return Ok(None),
            saved => saved.map_err(|error| error.context(cannot_save(directory)))?,
        };

        let (database, bytes) = database(&file)?;
        Ok(Some((Arc::new(database), bytes)))
    }

    /// Downloads a snapshot or, failing that, builds one from the live keys.
    pub async fn snapshot(&mut self, directory: &Path) -> Result<Snapshot> {
        if let Some(snapshot) = self.download(directory).await? {
            return Ok(snapshot);
        }
        let revision = self.revision().await?;
        self.list(directory, revision).await
    }

    /// Builds a snapshot in `directory` from the keys that are live at `revision`.
    pub async fn list(&self, directory: &Path, revision: i64) -> Result<Snapshot> {
        let mut listing = Listing::new(directory).with_context(|| cannot_save(directory))?;
        let mut scan = self.scan(revision).await?;
        let bar = progress::counted("listing", "keys");
        while let Some(batch) = self.read(&mut scan, &bar).await? {
            for mut kv in batch {
                kv.version = kv.version.max(least_version(&kv));
                listing.add(&kv).with_context(|| cannot_save(directory))?;
            }
        }

        let ttl_of = self.assumed_ttl();
        let task = crate::runtime::task::spawn_blocking(move || listing.finish(revision, ttl_of));
        let file = task.await.map_err(anyhow::Error::from)?;
        let (database, bytes) = database(&file.with_context(|| cannot_save(directory))?)?;
        Ok((Arc::new(database), bytes))
    }

    /// Returns the active alarms.
    pub async fn alarms(&mut self) -> Result<Vec<AlarmMember>> {
        let request = self.client.request(AlarmRequest::default());
        let listed = if_supported(self.client.maintenance.alarm(request).await)?;
        Ok(listed.unwrap_or_default().alarms)
    }
}

/// Returns a header with the source's current revision and cluster ID.
async fn newest(client: &mut Client) -> Result<ResponseHeader> {
    Ok(header(client, HEALTH_KEY).await?)
}

fn cannot_save(directory: &Path) -> String {
    format!("cannot save a snapshot in {}", directory.display())
}

/// Returns the message of a response, or `None` if the source lacks the method.
pub fn if_supported<T>(response: Result<Response<T>, Status>) -> Result<Option<T>> {
    match response {
        Ok(response) => Ok(Some(response.into_inner())),
        Err(status) if is_unsupported(&status) => Ok(None),
        Err(status) => Err(status.into()),
    }
}
