//! Verifies an archive without its source.
//!
//! First, every segment is compared with its hash and with the chain of hashes. That shows that the
//! log is as it was written, but not that it has all of the source's changes. So each base is then
//! rebuilt from the base before it and the log, and compared with the stored one. Without the
//! secret key of an encrypted timeline, its bases are only compared with their hashes.

use super::catalog::{Catalog, Period};
use super::encryption::Identities;
use super::error::{BackupError, Result};
use super::log::follow_chain;
use super::point::{Point, select};
use super::restore::rebuild;
use super::segment::{Base, Cause, Segment};
use super::{Archive, ArchiveError, Target, base};
use crate::client::ServerKind;
use crate::copy::upstream::snapshot::database;
use crate::error::UsageError;
use crate::files::input::TemporaryFile;
use crate::mvcc::check::quoted;
use crate::mvcc::keyspace::KeyRange;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::output::progress;
use futures_util::StreamExt;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;
use std::pin::pin;
use tokio::runtime::Handle;

const PROBLEMS_MAX: usize = 1000;

#[derive(Debug, Default, Serialize)]
pub(crate) struct Verified {
    /// The numbers of objects that match their hashes.
    pub(crate) segments: u64,
    pub(crate) bases: u64,
    /// The number of bases whose keys equal those that the base before them and the log give.
    pub(crate) rebuilt_bases: u64,
    pub(crate) problems: BTreeSet<String>,
    pub(crate) not_verified: Vec<String>,
    /// The objects that were not found. A prune may have deleted them during the verification, so
    /// they become `problems` only at the end, and only if the archive still needs them.
    #[serde(skip)]
    missing: BTreeSet<String>,
    /// Why a restore of the latest state would fail, although the archive may be intact.
    #[serde(skip)]
    pub(crate) open_choice: Option<UsageError>,
}

/// Verifies all timelines. With `chosen`, which must be one of them, a rollback is no failure.
pub(crate) async fn verify(
    archive: Archive,
    identities: Identities,
    chosen: Option<u64>,
) -> Result<Verified> {
    let catalog = Catalog::read_existing(&archive).await?;
    let mut verified = Verified::default();
    if chosen.is_some() {
        select(&catalog, chosen, Target::Latest)?;
    } else {
        verified.open_choice = catalog.refuse_rollback(&archive).err();
    }

    let problems = catalog.problems.iter().map(ToString::to_string);
    verified.problems.extend(problems);
    verified.check_log(&archive, &catalog).await?;

    let check_bases = move || {
        for period in &catalog.periods {
            let timeline = &period.end.timeline;
            if timeline.recipients.is_some() && identities.is_empty() {
                verified.check_hashes(&archive, period)?;
            } else if let Err(error) = verified.check_contents(&archive, &identities, period) {
                return Err(error.context(format!("cannot verify timeline {}", timeline.number)));
            }
        }

        // A prune may have run meanwhile, so a new catalog decides which missing objects are lost.
        if !verified.missing.is_empty() {
            let later = Handle::current().block_on(Catalog::read(&archive))?;
            verified.add_lost(&later);
        }
        Ok(verified)
    };
    crate::runtime::task::spawn_blocking(check_bases).await?
}

impl Verified {
    /// Returns the value of a success. A loss of data is recorded and gives `Ok(None)`, so that the
    /// verification goes on. Any other error is passed on.
    fn record<T>(&mut self, result: Result<T, impl Into<BackupError>>) -> Result<Option<T>> {
        let error = match result {
            Ok(value) => return Ok(Some(value)),
            Err(error) => error.into(),
        };
        let Some(problem) = error.data_loss() else {
            return Err(error);
        };
        if let ArchiveError::Missing(object) = problem {
            self.missing.insert(object.clone());
        } else if self.problems.len() < PROBLEMS_MAX {
            self.problems.insert(problem.to_string());
        }
        Ok(None)
    }

    /// Records the missing objects as problems, if the `later` catalog still needs them.
    fn add_lost(&mut self, later: &Catalog) {
        let missing = std::mem::take(&mut self.missing).into_iter();
        let lost = missing.map(ArchiveError::Missing);
        let lost = lost.filter(|problem| !later.has_pruned(problem));
        let lost = later.problems.iter().cloned().chain(lost);
        let lost = lost.take(PROBLEMS_MAX.saturating_sub(self.problems.len()));
        self.problems
            .extend(lost.map(|problem| problem.to_string()));
    }

    /// Compares each segment with its hash, and checks that it follows the one before it.
    async fn check_log(&mut self, archive: &Archive, catalog: &Catalog) -> Result<()> {
        let numbers = catalog.first_segment()..=catalog.last_segment;
        let bar = progress::counted("verifying", "segments");
        bar.set_length(numbers.clone().count() as u64);

        let mut previous_hash = catalog.bases().next().map(|base| base.previous.clone());
        let mut segments = pin!(archive.segments(numbers));
        while let Some(segment) = segments.next().await {
            bar.inc(1);
            let Some(Segment { header, .. }) = self.record(segment)? else {
                // The hash of this segment is unknown, so the link from the next cannot be checked.
                previous_hash = None;
                continue;
            };

            // A timeline that was started because of a loss need not continue the chain of hashes.
            let follows_loss = header.timeline.cause == Cause::DataLoss
                && header.timeline.first_segment == header.number;
            if !follows_loss && let Some(previous_hash) = &mut previous_hash {
                self.record(follow_chain(previous_hash, &header))?;
            }
            previous_hash = Some(header.hash);
            self.segments += 1;
        }
        Ok(())
    }

    /// Compares the bases with their hashes, which is all that can be done without their key.
    fn check_hashes(&mut self, archive: &Archive, period: &Period) -> Result<()> {
        for base in &period.bases {
            if self.record(base::check(archive, base))?.is_some() {
                self.bases += 1;
            }
        }
        self.not_verified.push(format!(
            "the contents of timeline {}, which is encrypted: add --identity",
            period.end.timeline.number
        ));
        Ok(())
    }

    /// Rebuilds each base from the one before it, and the latest state from the last one.
    fn check_contents(
        &mut self,
        archive: &Archive,
        identities: &Identities,
        period: &Period,
    ) -> Result<()> {
        let build = |(base, snapshot): (&Base, SnapshotReader), point: &Point| {
            let file = TemporaryFile::new(Path::new(""))?.file;
            let output = file.try_clone()?;
            rebuild(archive, identities, (base, &snapshot), point, output)?;
            Result::<_>::Ok(SnapshotReader::new(database(&file)?.0)?)
        };

        let mut previous_base: Option<(&Base, SnapshotReader)> = None;
        for base in &period.bases {
            let Some(snapshot) = self.record(base::open(archive, identities, base))? else {
                continue;
            };
            self.bases += 1;

            if let Some((older_base, older_snapshot)) = previous_base {
                // With only the older base to choose from, the point is built from that one and the
                // log, and not from the base that it is to be compared with.
                let mut period = period.clone();
                period.bases = vec![older_base.clone()];
                let point = Point::find(archive, &period, Target::Revision(base.revision));
                let point = Handle::current().block_on(point);
                let rebuilt = point.and_then(|point| build((older_base, older_snapshot), &point));

                let source_kind = ServerKind::from_cluster_id(period.end.timeline.cluster);
                let compared =
                    rebuilt.and_then(|copy| compare(base, &snapshot, &copy, source_kind));
                if self.record(compared)?.is_some() {
                    self.rebuilt_bases += 1;
                }
            }
            previous_base = Some((base, snapshot));
        }

        // The latest state has no base to compare with, but building it shows that it is
        // restorable.
        if let Some(last) = previous_base {
            self.record(build(last, &Point::end_of(period)))?;
        }
        Ok(())
    }
}

/// Fails unless a stored base and its rebuilt copy have the same live keys.
fn compare(
    base: &Base,
    stored: &SnapshotReader,
    rebuilt: &SnapshotReader,
    source_kind: Option<ServerKind>,
) -> Result<()> {
    let all_keys = KeyRange::Span("\0".into(), None);
    let indexed = |reader| SnapshotReader::index(reader, &all_keys, 0).map(|index| (reader, index));
    let snapshots = [indexed(stored)?, indexed(rebuilt)?];

    // Walk through the keys of both snapshots in step, until both have ended.
    for position in 0.. {
        let [stored_kv, rebuilt_kv] = snapshots.each_ref().map(|(reader, index)| {
            let entry = index.entries.get(position);
            entry.map(|entry| reader.read(index, entry)).transpose()
        });
        let mut pair = [stored_kv?, rebuilt_kv?];
        // A listing of kine has no versions.
        if source_kind == Some(ServerKind::Kine) {
            for kv in pair.iter_mut().flatten() {
                kv.version = 0;
            }
        }

        let Some(key) = pair.iter().flatten().map(|kv| &kv.key).min() else {
            break;
        };
        if pair[0] != pair[1] {
            let log = format!("the log before revision {}", base.revision);
            let object = &base.object;
            let key = quoted(key);
            let reason = format!("it disagrees with {object} about the key {key}");
            return Err(ArchiveError::corrupt(log, reason).into());
        }
    }
    Ok(())
}
