//! Builds the snapshot of a point from a base and the segments after it.
//!
//! A *point* is the state that the user has asked for, and a *base* is a stored snapshot. A restore
//! copies the newest intact base that is not after the point, and appends the changes from the log
//! to that copy. No server takes part, so every change keeps its revision and no lease expires.

use super::archive::{BASES, LOG, path};
use super::catalog::{Catalog, Period};
use super::encryption::Identities;
use super::error::{BackupError, Result};
use super::log::{follow_chain, gaps, missing};
use super::point::{Point, intact_until, select};
use super::segment::{Base, Record};
use super::{Archive, ArchiveError, Rollback, Target, Time, base};
use crate::client::ServerKind;
use crate::copy::upstream::origin::Origin;
use crate::copy::upstream::snapshot::hash_of;
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, revision_after};
use crate::mvcc::snapshot::UNKNOWN_LEASE_SECONDS;
use crate::mvcc::snapshot::extension::Extension;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::output::progress;
use anyhow::Context;
use futures_util::StreamExt;
use serde::Serialize;
use std::collections::HashMap;
use std::fmt;
use std::fs::File;
use std::io::BufReader;
use std::os::unix::fs::FileExt;
use std::pin::pin;
use tokio::runtime::Handle;

/// The state that was restored.
#[derive(Debug, Serialize)]
pub(crate) struct Restored {
    timeline: u64,
    pub(crate) revision: i64,
    pub(crate) time: Time,
    /// What to add to the revision, so that it exceeds every one that a client can have seen.
    pub(crate) bump_revision: i64,
}

impl Restored {
    /// Returns whether a restore that follows the clock exceeds all revisions of the archive.
    pub(crate) fn is_covered_by_clock(&self) -> bool {
        let highest = self.revision + self.bump_revision - BUMP_MARGIN;
        revision_after(self.revision, BUMP_MARGIN, Time::now().millis()) > highest
    }
}

impl fmt::Display for Restored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "revision {} of timeline {}, as of {}",
            self.revision, self.timeline, self.time
        )
    }
}

/// An object that a restore reads.
#[derive(Debug, Serialize)]
pub(crate) struct Needed {
    pub(crate) object: String,
    pub(crate) bytes: u64,
}

/// The end of an archive.
pub(crate) struct Latest {
    pub(crate) cluster: u64,
    pub(crate) origin: Option<Origin>,
    pub(crate) revision: i64,
    pub(crate) time: Time,
    pub(crate) auth: AuthState,
    /// An index that the source's Raft log has reached, or 0.
    pub(crate) raft_index: u64,
    /// Why this may not be the state that the operator wants.
    pub(crate) rollback: Option<Rollback>,
    /// The number of the last segment.
    segment: u64,
}

impl Latest {
    /// Fails unless `identities` can decrypt the last segment.
    pub(crate) async fn check_keys(
        &self,
        archive: &Archive,
        identities: &Identities,
    ) -> Result<()> {
        let mut segments = pin!(archive.segments(self.segment..=self.segment));
        while let Some(segment) = segments.next().await {
            let segment = segment?;
            let is_encrypted = segment.header.timeline.recipients.is_some();
            identities.decode(&segment.records[..], is_encrypted)?;
        }
        Ok(())
    }
}

/// Returns the end of the latest state, or `None` if no backup has ever written to the archive.
pub(crate) async fn latest(archive: &Archive) -> Result<Option<Latest>> {
    let catalog = Catalog::read(archive).await?;
    let has_no_log = catalog.last_segment == 0 && catalog.problems.is_empty();
    if has_no_log {
        // Bases without a log mean that the log was lost, and not that the archive is new.
        if !archive.numbers(BASES, 0).await?.is_empty() {
            return Err(ArchiveError::Missing(format!("{LOG}/")).into());
        }
        return Ok(None);
    }

    let rollback = catalog.rollbacks(archive).first().copied();
    let mut periods = catalog.periods;
    if periods.is_empty() {
        // The archive has a log but no restorable state. This read fails with the reason.
        periods = Catalog::read_existing(archive).await?.periods;
    }
    let Some(Period { end, .. }) = periods.pop() else {
        return Ok(None);
    };

    Ok(Some(Latest {
        cluster: end.timeline.cluster,
        origin: end.origin,
        revision: end.revision,
        time: end.time,
        auth: AuthState {
            enabled: end.auth.0,
            revision: end.auth.1,
        },
        raft_index: end.raft_index,
        rollback,
        segment: end.number,
    }))
}

/// Returns the state at `target` and the objects that hold it, without reading their contents.
pub(crate) async fn plan(
    archive: &Archive,
    timeline: Option<u64>,
    target: Target,
) -> Result<(Restored, Vec<Needed>)> {
    let (restored, point) = find(archive, timeline, target).await?;
    let base = point.bases.last().context("the timeline has no base")?;
    let mut needed = vec![Needed {
        object: base.object.clone(),
        bytes: archive.size_of(&base.object.as_str().into()).await?,
    }];

    let numbers = base.first_segment..=point.last_segment;
    let spans = archive.spans(base.first_segment).await?;
    if let Some(gap) = gaps(&spans, numbers.clone()).first() {
        return Err(missing(gap).into());
    }

    let sizes: HashMap<_, _> = spans.into_iter().collect();
    needed.extend(archive.locate(numbers).map(|(span, _)| Needed {
        object: span.path().into(),
        bytes: sizes.get(&span).copied().unwrap_or_default(),
    }));
    Ok((restored, needed))
}

/// Finds the state at `target`. Fails if the user has to choose a timeline.
async fn find(
    archive: &Archive,
    timeline: Option<u64>,
    target: Target,
) -> Result<(Restored, Point)> {
    let mut catalog = Catalog::read_existing(archive).await?;
    let is_default = matches!(target, Target::Unspecified) && timeline.is_none();
    if is_default {
        catalog.refuse_rollback(archive)?;
    }

    // The backup of an idle tenant stops, so its log may end at noon although the state was still
    // the same at six. Other objects record that, and are read only if the log alone falls short.
    if matches!(target, Target::Time(_)) && select(&catalog, timeline, target).is_err() {
        archive.add_idle_times(&mut catalog).await?;
    }
    let period = select(&catalog, timeline, target)?;
    let point = Point::find(archive, period, target).await?;

    if is_default && catalog.periods.len() > 1 {
        progress::note(format_args!(
            "the newest timeline began at {} because {}; --timeline selects an older one",
            period.start().time,
            point.timeline.cause
        ));
    }

    // Clients can have seen the revisions of any timeline, so the bump starts from the highest. If
    // revision 700 is restored and some timeline has reached 1,000, it is 300 plus the margin.
    let highest_revision = catalog
        .periods
        .iter()
        .map(|period| period.end.revision)
        .max();
    let restored = Restored {
        timeline: point.timeline.number,
        revision: point.revision,
        time: point.time,
        bump_revision: highest_revision.unwrap_or_default() - point.revision + BUMP_MARGIN,
    };
    Ok((restored, point))
}

/// Writes the state at `target` to the empty `file`, as an etcd snapshot.
pub(crate) async fn restore(
    archive: Archive,
    identities: Identities,
    timeline: Option<u64>,
    target: Target,
    file: File,
) -> Result<Restored> {
    let (restored, point) = find(&archive, timeline, target).await?;

    let source = archive.clone();
    let write = move || {
        let (base, snapshot) = newest_intact(&archive, &identities, &point.bases)?;
        let output = file.try_clone()?;
        let unknown_ttls = rebuild(&archive, &identities, (base, &snapshot), &point, output)?;
        if unknown_ttls > 0 {
            progress::warn(format_args!(
                "{unknown_ttls} leases had ended before the backup could read their TTLs, and get \
                 {UNKNOWN_LEASE_SECONDS} seconds"
            ));
        }
        drop(snapshot);
        Result::<()>::Ok(append_hash(&file).context("cannot write the snapshot")?)
    };

    let Err(error) = crate::runtime::task::spawn_blocking(write).await? else {
        return Ok(restored);
    };

    if was_pruned(&source, &error, restored.time).await {
        let reason = "that state was pruned during the restore";
        return Err(ArchiveError::NotCovered(reason.into()).into());
    }
    Err(error)
}

/// Returns whether the restore of the state of `time` has failed only because a prune has deleted
/// that state meanwhile. Then the missing object is one that the archive no longer needs, and all
/// remaining bases are newer than the state.
async fn was_pruned(archive: &Archive, error: &BackupError, time: Time) -> bool {
    let Some(missing @ ArchiveError::Missing(_)) = error.data_loss() else {
        return false;
    };
    let Ok(current_catalog) = Catalog::read(archive).await else {
        return false;
    };
    current_catalog.has_pruned(missing) && current_catalog.bases().all(|base| base.time > time)
}

/// Appends the SHA-256 of the file's contents, with which an etcd snapshot ends.
fn append_hash(file: &File) -> std::io::Result<()> {
    let bar = progress::sized("hashing");
    let bytes = file.metadata()?.len();
    bar.set_length(bytes);
    let hash = hash_of(file, bytes, &|count| bar.inc(count))?;
    file.write_all_at(hash.as_ref(), bytes)
}

/// Opens the newest of `bases` that is not lost. An older one gives the same keys from a longer
/// log. Any other failure, such as a wrong key, ends the search.
fn newest_intact<'a>(
    archive: &Archive,
    identities: &Identities,
    mut bases: &'a [Base],
) -> Result<(&'a Base, SnapshotReader)> {
    loop {
        let base = bases.split_off_last().context("the timeline has no base")?;
        let opened = base::open(archive, identities, base);
        match opened.as_ref().err().and_then(|error| error.data_loss()) {
            Some(loss) if !bases.is_empty() => {
                progress::warn(format_args!("{loss}; the base before it is used instead"));
            }
            _ => return Ok((base, opened?)),
        }
    }
}

/// Writes `point` to `file` without a hash, and returns the number of leases with an unknown TTL.
/// This blocks.
pub(super) fn rebuild(
    archive: &Archive,
    identities: &Identities,
    (base, snapshot): (&Base, &SnapshotReader),
    point: &Point,
    file: File,
) -> Result<usize> {
    let bar = progress::sized("copying the base");
    bar.set_length(base.bytes);
    let source_kind = ServerKind::from_cluster_id(point.timeline.cluster);
    let has_sparse_history = source_kind == Some(ServerKind::Kine);
    let advance = move |bytes: u64| bar.inc(bytes);
    let mut output = Extension::new(snapshot, file, has_sparse_history, advance)?;

    let bar = progress::counted("applying", "segments");
    bar.set_length((point.last_segment + 1).saturating_sub(base.first_segment));
    let mut previous_hash = base.previous.clone();
    let mut reached_revision = base.revision;
    let mut segments = pin!(archive.segments(base.first_segment..=point.last_segment));
    while let Some(segment) = Handle::current().block_on(segments.next()) {
        let broken = |error| intact_until(error, reached_revision);
        let segment = segment.map_err(broken)?;
        follow_chain(&mut previous_hash, &segment.header).map_err(broken)?;

        let header = segment.header;
        let is_encrypted = point.timeline.recipients.is_some();
        let records = identities.decode(&segment.records[..], is_encrypted)?;
        let mut records = BufReader::new(records);
        let corrupt = |error| ArchiveError::corrupt(path(LOG, header.number), error);
        while let Some(record) = Record::read(&mut records).map_err(corrupt)? {
            apply(&mut output, record, base, point)?;
        }

        reached_revision = reached_revision.max(header.revision);
        bar.inc(1);
    }
    Ok(output.finish(point.revision)?)
}

/// Applies the part of a record that is between `base` and `point`.
fn apply(output: &mut Extension<'_>, record: Record, base: &Base, point: &Point) -> Result<()> {
    // A record with changes is placed by their revisions. One without is an observation of leases
    // or users. Those have no revisions, so it is placed by when the backup made the observation.
    let time = Time::from_millis(record.millis);
    let is_included = match record.changes.first() {
        Some(first) => first.mod_revision <= point.revision,
        None => point.target.includes(record.revision, time),
    };
    if !is_included {
        // Changes and observations are read separately, so the log does not have them in order. A
        // change that belongs to the point can follow this record, and use a lease whose TTL only
        // this record has. So the TTLs are kept, without replacing any that are already known.
        for (id, ttl) in record.ttls {
            output.ttls.entry(id).or_insert(ttl);
        }
        return Ok(());
    }

    output.ttls.extend(record.ttls);
    if record.has_all_leases {
        output.leases.clear();
    }
    output.leases.extend(record.granted);
    for id in record.ended {
        output.leases.remove(&id);
    }

    // The log goes on while a base is downloaded, so the first records after `first_segment` can be
    // older than the base. Neither their users and roles nor their changes may be applied again.
    if let Some(auth) = record.auth
        && auth.revision >= output.auth.revision
    {
        output.auth = auth;
    }

    for change in record.changes {
        if (base.revision + 1..=point.revision).contains(&change.mod_revision) {
            output.change(change)?;
        }
    }
    Ok(())
}
