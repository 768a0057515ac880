//! Keeps an archive up to date with its source.
//!
//! - `recorder`: continues a timeline over one connection, by running the tasks in the next line.
//! - `reader`, `writer`, `upkeep`: read the source, write segments, and look after the archive.
//! - `changes`, `unversioned`: read the revisions, and the leases, users and roles.
//! - `snapshots`: stores bases.
//! - `other`: waits for another backup of the same archive.
//! - `pending`: what waits for the next segment.
//! - `tenants`: runs a backup for each instance of the source.
//! - `status`: the metrics and the reports of errors.

mod changes;
mod other;
mod pending;
mod reader;
mod recorder;
mod snapshots;
mod status;
mod tenants;
mod unversioned;
mod upkeep;
mod writer;

pub(crate) use status::Status;

use super::archive::BASES;
use super::catalog::Catalog;
use super::encryption::Recipients;
use super::segment::{Base, Cause, Header, Timeline};
use super::{Archive, ArchiveError};
use crate::client::Dialer;
use crate::client::kine::ONLY_SLASH_KEYS;
use crate::client::scan::KeyRange;
use crate::error::{Interrupted, UsageError};
use crate::output::progress;
use crate::pb::etcdserverpb::AuthUserListRequest;
use crate::retry::Backoff;
use crate::upstream::Upstream;
use crate::upstream::tenants::warn_of_others;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use object_store::PutPayload;
use other::Overtaken;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::SetOnce;
use tonic::Code;

/// An idle backup writes a segment this often, to record that the source has not changed.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);
/// The pause after a snapshot has failed. The source pays for each attempt.
const SNAPSHOT_PAUSE: Duration = Duration::from_secs(10);

pub(crate) struct Backup {
    pub(crate) archive: Archive,
    pub(crate) dialer: Dialer,
    pub(crate) recipients: Arc<Recipients>,
    /// The times between segments and between bases.
    pub(crate) interval: Duration,
    pub(crate) base_interval: Duration,
    /// How far back restores must reach, if the archive is pruned and merged.
    pub(crate) keep: Option<Duration>,
    /// The ID of a cluster that may take over the archive of another one.
    pub(crate) new_cluster: Option<u64>,
    pub(crate) status: Arc<Status>,
    /// Asks the backup to store the source's current revision and to return.
    pub(crate) stop: SetOnce<()>,
}

impl Backup {
    /// Runs until it is stopped. Once it has reached both the source and the store, it retries
    /// after every error except wrong usage and expired credentials in its variables.
    pub(crate) async fn run(&self) -> Result<()> {
        let mut backoff = Backoff::endless();
        let mut is_overtaken = false;
        loop {
            let Err(error) = self.attempt(is_overtaken).await else {
                return Ok(());
            };
            is_overtaken = error.is::<Overtaken>();
            self.status.set_active(false);
            if is_overtaken {
                progress::note(format_args!(
                    "{error}, so this one waits until that one stops"
                ));
            } else if error.is::<UsageError>()
                || error
                    .downcast_ref()
                    .is_some_and(ArchiveError::needs_restart)
                || !self.status.has_started()
                || self.stop.initialized()
            {
                return Err(error);
            } else {
                self.status.report(&error);
                backoff.pause().await;
            }
        }
    }

    /// Connects to the source and records it, until the backup is stopped or something fails.
    async fn attempt(&self, is_overtaken: bool) -> Result<()> {
        self.archive.check_writable().await?;
        let mut source = Upstream::connect(&self.dialer).await?;
        check_root_role(&mut source).await?;
        if !self.status.has_started() {
            warn_of_others(&self.dialer, &source.client, true).await?;
        }
        let instance = match &self.dialer.tenant {
            Some(name) => Some(name.clone()),
            // A proxy in front of etcd may refuse the unknown request.
            None => (source.client.selection().await.ok().flatten()).map(|it| it.instance),
        };
        if let Some(name) = instance {
            self.archive.reserve_for(&name).await?;
        }
        if !self.status.has_started() && source.range == KeyRange::prefix(b"/") {
            progress::warn(ONLY_SLASH_KEYS);
        }
        if is_overtaken {
            tokio::select! {
                waited = self.wait_for_other(&mut source) => waited?,
                _ = self.stop.wait() => return Ok(()),
            }
        }
        let catalog = Catalog::read(&self.archive).await?;
        self.refuse_clear_text().await?;
        let period = catalog.periods.last();
        // On FoundationDB, each restore of a tenant gives it another cluster ID.
        if let Some(period) = period.filter(|_| !self.status.is_part()) {
            self.refuse_other_cluster(period.end.timeline.cluster, source.cluster)?;
        }
        let mut last = period.map(|it| it.end.clone()).unwrap_or_default();
        last.number = catalog.last_segment;
        let mut resumed = self.base_to_resume(&catalog, &source).await;
        loop {
            let base = match resumed.map_err(anyhow::Error::downcast::<Cause>) {
                Ok(base) => base,
                Err(Err(error)) => return Err(error),
                Err(Ok(cause)) => tokio::select! {
                    base = self.start_timeline(&mut source, &mut last, cause) => base?,
                    _ = self.stop.wait() => bail!(Interrupted),
                },
            };
            resumed = match recorder::record(self, source.clone(), &mut last, base).await {
                Ok(()) => return Ok(()),
                Err(error) => Err(error),
            };
        }
    }

    /// Fails if this backup has no keys, but the archive has encrypted data.
    async fn refuse_clear_text(&self) -> Result<()> {
        let is_encrypted = |it: object_store::ObjectMeta| it.location.extension() == Some("age");
        let bases = self.archive.list(BASES, 0, is_encrypted).await?;
        if self.recipients.id.is_none() && bases.iter().any(|(_, is_encrypted)| *is_encrypted) {
            bail!(UsageError::new(
                "the archive is encrypted: give its public key with --recipient, or use another URL"
            ));
        }
        Ok(())
    }

    /// Fails if this backup starts with another cluster than the archive's. It would replace the
    /// latest state of that cluster, and later prune all of its states.
    fn refuse_other_cluster(&self, old: u64, new: u64) -> Result<()> {
        if old != new && self.new_cluster != Some(new) && !self.status.has_started() {
            bail!(UsageError::new(format!(
                "the archive belongs to the cluster {old:x}, but the source is the cluster {new:x}: \
                 check --endpoints and the URL, or add --new-cluster-id {new:x} if the source \
                 replaces that cluster"
            )));
        }
        Ok(())
    }

    /// Returns the newest base, or fails with the [`Cause`] for a new timeline.
    async fn base_to_resume(&self, catalog: &Catalog, source: &Upstream<'_>) -> Result<Base> {
        let period = match catalog.periods.last() {
            Some(period) if period.lost_end.is_none() => period,
            None if catalog.last_segment == 0 && !self.status.has_started() => bail!(Cause::First),
            _ => bail!(Cause::DataLoss),
        };
        let (timeline, base) = (&period.end.timeline, period.newest_base());
        if timeline.cluster != source.cluster {
            bail!(Cause::OtherCluster);
        }
        if timeline.recipients != self.recipients.id {
            bail!(Cause::OtherKeys);
        }
        match self.archive.has_all_from(base, period.end.number).await? {
            true => Ok(base.clone()),
            false => bail!(Cause::DataLoss),
        }
    }

    /// Stores a base and the first segment of a timeline, which then replaces `last`.
    async fn start_timeline<'a>(
        &'a self,
        source: &mut Upstream<'a>,
        last: &mut Header,
        cause: Cause,
    ) -> Result<Base> {
        let is_other = matches!(
            cause,
            Cause::OtherCluster | Cause::OtherHistory | Cause::OtherKeys
        );
        if is_other && !last.is_final && !self.status.has_started() {
            self.check_abandoned(last).await?;
        }
        let number = last.timeline.number.max(self.status.newest().timeline) + 1;
        if cause != Cause::First {
            progress::warn(format_args!("starting timeline {number}, because {cause}"));
        }
        // The server behind the endpoint may have been replaced since the connection was made.
        *source = Upstream::connect(&self.dialer).await?;
        source.check_log().await?;
        let revision = source.revision().await?;
        let (base, contents) = snapshots::store(self, source, revision, last).await?;
        let mut header = Header {
            number: base.first_segment,
            previous: base.previous.clone(),
            timeline: Timeline {
                number,
                first_segment: base.first_segment,
                cause,
                cluster: source.cluster,
                recipients: self.recipients.id.clone(),
            },
            revision: base.revision,
            time: base.time,
            fingerprint: contents.fingerprint,
            auth: contents.auth,
            raft_index: source.seen.raft_index,
            logged_bytes: base.logged_bytes,
            base: Some(base.clone()),
            ..Header::default()
        };
        let segment = self.encode(&mut header, Vec::new()).await?;
        if !self.archive.append(&header, segment).await?
            || self.archive.is_merged_up_to(header.number).await?
        {
            bail!(Overtaken);
        }
        self.status.record(&header, Some(&base));
        *last = header;
        source.reconnect().await?;
        Ok(base)
    }

    /// Completes `header` and returns its segment.
    async fn encode(&self, header: &mut Header, records: Vec<u8>) -> Result<PutPayload> {
        let recipients = self.recipients.clone();
        // Encryption makes incompressible records a little longer.
        let mut encoded = Vec::with_capacity(records.len() + records.len() / 16);
        let encode = move || {
            (
                recipients.encode(&records[..], &mut encoded),
                encoded,
                records,
            )
        };
        let (result, encoded, _records) = tokio::task::spawn_blocking(encode).await?;
        result?;
        let lines = Bytes::from(header.seal(&encoded)?);
        Ok(PutPayload::from_iter([lines, encoded.into()]))
    }
}

/// Fails now if the user could watch the keys, but not download the next base.
async fn check_root_role(source: &mut Upstream<'_>) -> Result<()> {
    let request = source.client.request(AuthUserListRequest {});
    match source.client.auth.user_list(request).await {
        Err(status) if status.code() == Code::PermissionDenied => {
            Err(status).context("the user of a backup needs the root role")
        }
        _ => Ok(()),
    }
}
