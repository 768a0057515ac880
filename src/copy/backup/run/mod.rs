//! Keeps an archive up to date with its source.
//!
//! An archive holds *bases*, which are snapshots of the source, and a log of numbered *segments*
//! with the changes between them. A *timeline* is a part of the log without a break, and begins
//! with a base. The history breaks if, for example, the source is restored, or compacts revisions
//! that the backup has not read.
//!
//! `Backup::run` makes one attempt after another. Each connects to the source, checks that it may
//! write to the archive, and then alternates between two `Step`s: it records the newest timeline
//! until that breaks, and starts a new one. If another backup writes the next segment first, this
//! one has been *overtaken*, and its next attempt waits until the other one stops.
//!
//! - `ownership`, `decisions`: decide who may write to the archive, and when to do what.
//! - `recorder`: continues a timeline over one connection, by running the tasks in the next line.
//! - `reader`, `writer`, `upkeep`: read the source, write segments, and look after the archive.
//! - `changes`, `unversioned`: compare the last revision, and read the leases, users and roles.
//! - `snapshots`: stores bases.
//! - `other`: waits for another backup of the same archive.
//! - `pending`: what waits for the next segment.
//! - `scope`: chooses between one keyspace, all tenants and a sharded service.
//! - `tenants`: runs a backup for each instance of the source.
//! - `groups`: runs a backup for each group of a sharded service.
//! - `status`: the metrics and the reports of errors.

mod changes;
mod decisions;
mod groups;
mod other;
mod ownership;
mod pending;
mod reader;
mod recorder;
mod scope;
mod snapshots;
mod status;
mod tenants;
#[cfg(test)]
mod tests;
mod unversioned;
mod upkeep;
mod writer;

pub(crate) use scope::Stored;
pub(crate) use status::Status;

use super::archive::BASES;
use super::catalog::Catalog;
use super::encryption::Recipients;
use super::error::{Kind, Result};
use super::segment::{Base, Cause, Header, Timeline};
use super::{Archive, Time};
use crate::client::kine::ONLY_SLASH_KEYS;
use crate::client::scan::KeyRange;
use crate::client::{Client, Dialer, is_unsupported};
use crate::copy::upstream::tenants::list;
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::retry::Backoff;
use crate::error::{Interrupted, UsageError};
use crate::output::progress;
use crate::pb::etcdserverpb::AuthUserListRequest;
use crate::shard::clusters::ShardGroup;
use anyhow::{Context, anyhow};
use bytes::Bytes;
use object_store::PutPayload;
use ownership::{Candidate, Source};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::SetOnce;
use tonic::Code;

/// An idle backup writes a segment this often, to record that the source has not changed.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);

const EMPTIED: &str = "the source has come back empty, so the archive keeps its latest state until \
    the source gets a write: if it has lost its data, stop it and restore the archive";

pub(crate) struct Backup {
    pub(crate) archive: Archive,
    pub(crate) dialer: Dialer,
    pub(crate) recipients: Arc<Recipients>,
    /// The time between segments while the source changes.
    pub(crate) interval: Duration,
    /// The time between bases.
    pub(crate) base_interval: Duration,
    /// How far back restores must reach, if the archive is pruned and merged.
    pub(crate) keep: Option<Duration>,
    /// The ID of a cluster that may take over the archive of another one.
    pub(crate) new_cluster: Option<u64>,
    /// The ID of a generation that may take over the archive of another one.
    pub(crate) take_over: Option<u64>,
    /// The group that the source must be, if this is a part of a service's backup.
    pub(crate) group: Option<ShardGroup>,
    pub(crate) status: Arc<Status>,
    /// Asks the backup to store the source's current revision and to return.
    pub(crate) stop: SetOnce<()>,
}

/// What a backup does next on its connection to the source.
#[derive(Debug)]
enum Step {
    /// Continues the timeline whose newest base this is.
    Record(Base),
    StartTimeline(Cause),
    End(End),
}

/// Why a backup has ceased to write, if nothing has failed.
#[derive(Debug, PartialEq, Eq)]
enum End {
    Stopped,
    /// Another backup has written the next segment.
    Overtaken,
}

/// Fails if the archive's directory is missing and the source does not serve.
///
/// The directory may be missing only because its volume is not mounted yet, and a source without
/// data may be waiting to restore from it. If the backup created the directory, the source would
/// find an empty archive and start an empty cluster. A source that serves is past that decision.
pub(crate) async fn check_creation(url: &str, dialer: &Dialer, is_all_tenants: bool) -> Result<()> {
    if !Archive::is_missing(url) {
        return Ok(());
    }
    if is_all_tenants {
        let client = dialer.connect().await.map_err(SourceError::from)?;
        list(&client).await.map_err(SourceError::from)?;
    } else {
        Upstream::connect(dialer).await?;
    }
    Ok(())
}

impl Backup {
    /// Runs until it is stopped, or until an error [is fatal](decisions::is_fatal).
    async fn run(&self) -> Result<()> {
        let mut backoff = Backoff::endless();
        let mut is_overtaken = false;
        loop {
            let error = match self.attempt(is_overtaken).await {
                Ok(End::Stopped) => return Ok(()),
                Ok(End::Overtaken) => {
                    is_overtaken = true;
                    self.status.set_active(false);
                    progress::note(other::OVERTAKEN);
                    continue;
                }
                Err(error) => error,
            };

            is_overtaken = false;
            self.status.set_active(false);
            if decisions::is_fatal(&error, self.status.has_started(), self.stop.initialized()) {
                return Err(error);
            }
            self.status.report(error);
            backoff.pause().await;
        }
    }

    /// Like [`run`](Self::run), for a backup that stops with the larger one that it is a part of.
    async fn run_until(&self, stop: &SetOnce<()>) -> Result<()> {
        let pass_on_stop = async {
            stop.wait().await;
            let _ = self.stop.set(());
            std::future::pending::<!>().await
        };
        tokio::select! {
            result = Box::pin(self.run()) => result,
            never = pass_on_stop => never,
        }
    }

    fn candidate<'a>(&'a self, source: &'a Source) -> Candidate<'a> {
        Candidate {
            source,
            take_over: self.take_over,
            recipients: &self.recipients.id,
            new_cluster: self.new_cluster,
            has_started: self.status.has_started(),
            is_part: self.status.is_part(),
        }
    }

    /// Connects to the source and records it, until the backup is stopped, is overtaken or fails.
    /// If the previous attempt was overtaken, this first waits for the other backup to stop.
    async fn attempt(&self, is_overtaken: bool) -> Result<End> {
        check_creation(&self.archive.url, &self.dialer, false).await?;
        self.archive.check_writable().await?;

        let mut source = Upstream::connect(&self.dialer).await?;
        check_root_role(&mut source).await?;

        if let Some(name) = self.instance_name(&source.client).await {
            self.archive.reserve_for(&name).await?;
        }
        if !self.status.has_started() && source.range == KeyRange::prefix(b"/") {
            progress::warn(ONLY_SLASH_KEYS);
        }

        let identity = identify(&source.client, source.cluster).await?;
        if is_overtaken {
            let revision = async || Ok(source.revision().await?);
            tokio::select! {
                waited = self.wait_for_other(&identity, revision) => waited?,
                _ = self.stop.wait() => return Ok(End::Stopped),
            }
        }

        let (mut step, mut last) = self.inspect_archive(&identity).await?;
        loop {
            step = match step {
                Step::Record(base) => {
                    match recorder::record(self, source.clone(), &mut last, base).await {
                        Ok(step) => step,
                        Err(error) => match error.kind {
                            Kind::Break(cause) => Step::StartTimeline(cause),
                            _ => return Err(error),
                        },
                    }
                }
                Step::StartTimeline(cause) => tokio::select! {
                    step = self.start_timeline(&mut source, &mut last, cause) => step?,
                    _ = self.stop.wait() => return Err(anyhow!(Interrupted).into()),
                },
                Step::End(end) => return Ok(end),
            };
        }
    }

    /// Fails if this is the archive of a sharded service. Its complete points would cease to advance.
    async fn refuse_archive_of_service(&self) -> Result<()> {
        if !self.archive.has_service().await? {
            return Ok(());
        }
        let url = &self.archive.url;
        let fix = "back up all of that service, or use another URL";
        Err(UsageError::new(format!(
            "{url} holds the archives of a sharded service: {fix}"
        ))
        .into())
    }

    /// Returns the name of the instance that the backup reads: the tenant that the user has chosen,
    /// or else the instance that the source has selected for this client, if it reports one.
    async fn instance_name(&self, client: &Client) -> Option<String> {
        if let Some(name) = self.dialer.tenant() {
            return Some(name.to_owned());
        }
        match client.selection().await {
            Ok(selection) => selection.map(|selection| selection.instance),
            // Only kvtool knows this request, and a proxy in front of etcd may refuse it.
            Err(_) => None,
        }
    }

    /// Returns the first step of a backup of `source`, and the header that it must follow. Fails if
    /// the backup may not write to this archive.
    async fn inspect_archive(&self, source: &Source) -> Result<(Step, Header)> {
        let catalog = Catalog::read(&self.archive).await?;
        let candidate = self.candidate(source);

        // Plain data must not be added to an encrypted archive.
        let is_encrypted =
            |base: object_store::ObjectMeta| base.location.extension() == Some("age");
        let bases = self.archive.list(BASES, 0, is_encrypted).await?;
        candidate.check_keys(bases.iter().any(|(_, is_encrypted)| *is_encrypted))?;

        // The source must be the cluster and the generation that own the archive. The cluster of a
        // tenant is not checked, because on FoundationDB each restore gives it another cluster ID.
        let period = catalog.periods.last();
        if !self.status.is_part()
            && let Some(period) = period
        {
            candidate.check_cluster(period.end.timeline.cluster)?;
        }
        let mut last = period.map(|period| period.end.clone()).unwrap_or_default();
        candidate.check_generation(last.timeline.cluster, last.origin.as_ref(), last.time)?;

        // A timeline is continued only if its latest state can still be restored.
        let step = match candidate.first_step(&catalog) {
            Step::Record(base) if !self.archive.has_all_from(&base, last.number).await? => {
                Step::StartTimeline(Cause::DataLoss)
            }
            step => step,
        };

        // The next segment follows the highest number in the log, even if that segment is unusable.
        last.number = catalog.last_segment;
        if matches!(step, Step::Record(_)) {
            last.origin = source.origin().or(last.origin);
        }
        Ok((step, last))
    }

    /// Stores a base and the first segment of a timeline, which then replaces `last`.
    async fn start_timeline<'a>(
        &'a self,
        source: &mut Upstream<'a>,
        last: &mut Header,
        cause: Cause,
    ) -> Result<Step> {
        // The archive's previous backup may still be running, and then it keeps the archive. This
        // may wait about a minute for its next segment. The length of the wait does not depend on
        // the source's identity, so an empty one stands in for it.
        let wait = self
            .candidate(&Source::default())
            .takeover_wait(cause, last, Time::now());
        if !self.is_abandoned(last, wait).await? {
            return Ok(Step::End(End::Overtaken));
        }

        // The server behind the endpoint may have been replaced since the connection was made, so
        // its generation is checked again.
        *source = Upstream::connect(&self.dialer).await?;
        let identity = identify(&source.client, source.cluster).await?;
        self.candidate(&identity).check_generation(
            last.timeline.cluster,
            last.origin.as_ref(),
            last.time,
        )?;

        // A source that has lost its data must not replace the archive's latest state.
        source.check_log().await?;
        if let Some(group) = &self.group {
            group.confirm().await?;
        }
        let revision = source.revision().await?;
        if self.candidate(&identity).is_emptied(cause, last, revision) {
            return Err(anyhow!(EMPTIED).into());
        }

        let number = last.timeline.number.max(self.status.newest().timeline) + 1;
        if cause != Cause::First {
            progress::warn(format_args!("starting timeline {number}, because {cause}"));
        }
        let (base, fingerprint) = snapshots::store(self, source, revision, last).await?;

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
            fingerprint,
            auth: base.auth.unwrap_or_default(),
            raft_index: source.seen.raft_index,
            origin: identity.origin(),
            logged_bytes: base.logged_bytes,
            base: Some(base.clone()),
            ..Header::default()
        };

        // Storing the base may have taken long, and another backup may have written this segment's
        // number meanwhile. Usually the append then fails. But if the other backup's segment has
        // already been merged, its number is free again, so that is checked too.
        let segment = self.encode(&mut header, Vec::new()).await?;
        if !self.archive.append(&header, segment).await?
            || self.archive.is_merged_up_to(header.number).await?
        {
            return Ok(Step::End(End::Overtaken));
        }

        self.status.record(&header, Some(&base));
        *last = header;
        source.reconnect().await?;
        Ok(Step::Record(base))
    }

    /// Encodes `records`, sets the hashes in `header`, and returns the bytes of the whole segment.
    async fn encode(&self, header: &mut Header, records: Vec<u8>) -> anyhow::Result<PutPayload> {
        let recipients = self.recipients.clone();
        // Encryption makes incompressible records a little longer.
        let mut encoded = Vec::with_capacity(records.len() + records.len() / 16);
        let encode = move || {
            let result = recipients.encode(&records[..], &mut encoded);
            result.map(|()| (encoded, records))
        };

        // The records are passed back so that they are freed here, and not on the blocking thread.
        let (encoded, _records) = crate::runtime::task::spawn_blocking(encode).await??;
        let lines = Bytes::from(header.seal(&encoded)?);
        Ok(PutPayload::from_iter([lines, encoded.into()]))
    }
}

/// Asks the server of the cluster with the ID `cluster` for its generation.
async fn identify(client: &Client, cluster: u64) -> Result<Source> {
    let summary = match client.status().await {
        Err(status) if is_unsupported(&status) => None,
        status => status.map_err(SourceError::from)?.1.summary,
    };
    Ok(Source { cluster, summary })
}

/// Fails if the backup's user lacks the root role.
///
/// A user without that role may be able to watch the keys, but cannot download a snapshot. A
/// resumed backup would seem to work until its next base is due. Listing the users needs the same
/// role and is cheap, so it reveals the problem at the start.
async fn check_root_role(source: &mut Upstream<'_>) -> anyhow::Result<()> {
    let request = source.client.request(AuthUserListRequest {});
    match source.client.auth.user_list(request).await {
        Err(status) if status.code() == Code::PermissionDenied => {
            Err(status).context("the user of a backup needs the root role")
        }
        _ => Ok(()),
    }
}
