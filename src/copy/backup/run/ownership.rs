//! Decides who may write to an archive, and which timeline that backup writes. This does no I/O.
//!
//! A backup of the wrong source would make that source's data the archive's latest state, and
//! pruning would later delete the right data. So an archive has an *owner*, which has two parts:
//!
//! - The *cluster* is known by its ID. Another one takes over with `--new-cluster-id`.
//! - The *generation* distinguishes the histories of a kvtool Raft cluster, which keeps its ID when
//!   it is restored or recovered. The archive records the generation in an `Origin`. One that may
//!   not continue the owner's history takes over with `--take-over`.
//!
//! A *timeline* is a part of the log without a break in the history. A backup that may write, but
//! cannot continue the newest timeline, starts another one with a new base.

use super::{IDLE_INTERVAL, Step};
use crate::copy::backup::Time;
use crate::copy::backup::catalog::Catalog;
use crate::copy::backup::segment::{Cause, Header};
use crate::copy::upstream::origin::Origin;
use crate::error::UsageError;
use crate::store::raft::Summary;
use std::time::Duration;

/// How late the other backup's next segment may be before a waiting backup takes over.
pub(super) const TAKEOVER_DELAY: Duration = Duration::from_secs(4);

/// The identity of the source.
#[derive(Debug, Clone, Default)]
pub(super) struct Source {
    pub(super) cluster: u64,
    /// `None` unless the source is a Raft member of kvtool.
    pub(super) summary: Option<Summary>,
}

impl Source {
    pub(super) fn origin(&self) -> Option<Origin> {
        self.summary.as_ref().map(Origin::of)
    }
}

/// A backup that wants to write to an archive.
pub(super) struct Candidate<'a> {
    pub(super) source: &'a Source,
    /// The ID of the public keys.
    pub(super) recipients: &'a Option<String>,
    /// The ID of a cluster that may take over the archive of another one.
    pub(super) new_cluster: Option<u64>,
    /// The ID of a generation that may take over the archive of another one.
    pub(super) take_over: Option<u64>,
    /// Whether this process has written to the archive, or has waited for another backup of it.
    pub(super) has_started: bool,
    /// Whether this is one instance of `--all-tenants`. `take_over` is then the manifest's generation.
    pub(super) is_part: bool,
}

impl Candidate<'_> {
    /// Fails if the candidate has no keys, but the archive has encrypted data.
    pub(super) fn check_keys(&self, is_encrypted: bool) -> Result<(), UsageError> {
        if is_encrypted && self.recipients.is_none() {
            let fix = "give its public key with --recipient, or use another URL";
            return Err(UsageError::new(format!("the archive is encrypted: {fix}")));
        }
        Ok(())
    }

    /// Fails if the candidate starts with another cluster than `old`, which owns the archive. It
    /// would replace the latest state of that cluster, and later prune all of its states.
    ///
    /// A backup that has already started is exempt. Its endpoints have led to the owner before, so
    /// a new ID means that the cluster was restored or replaced, and not that they were mistyped.
    pub(super) fn check_cluster(&self, old: u64) -> Result<(), UsageError> {
        let new = self.source.cluster;
        let is_allowed = old == new || self.new_cluster == Some(new) || self.has_started;
        if !is_allowed {
            return Err(UsageError::new(format!(
                "the archive belongs to the cluster {old:x}, but the source is the cluster {new:x}: \
                 check --endpoints and the URL, or add --new-cluster-id {new:x} if the source \
                 replaces that cluster"
            )));
        }
        Ok(())
    }

    /// Fails unless the source's generation owns the archive, or may continue the one that does.
    ///
    /// Suppose that an operator restores a copy of a cluster for a test, with the same backup
    /// settings. The copy has the cluster's ID, so only its generation shows that it must not
    /// replace the cluster's states.
    ///
    /// `cluster` and `origin` are the owner that the archive records, and `time` is its last write.
    pub(super) fn check_generation(
        &self,
        cluster: u64,
        origin: Option<&Origin>,
        time: Time,
    ) -> Result<(), UsageError> {
        // Only a Raft member of kvtool has a generation.
        let Some(Summary { generation, .. }) = &self.source.summary else {
            return Ok(());
        };
        let id = generation.id;

        // A recovery learns from the manifest which generation's writes the archive has. So the
        // backup of an instance must not write for a new generation before the manifest names it.
        let is_unlisted = self.is_part && self.take_over.is_some_and(|listed| listed != id);
        if is_unlisted {
            let text =
                "the source has a new generation: waiting for the next list of its instances";
            return Err(UsageError::new(text));
        }

        // Generations are compared only within one cluster.
        if cluster != self.source.cluster {
            return Ok(());
        }

        let (owner, time_ms) = match origin {
            Some(origin) => (origin.generation, time.millis()),
            // An earlier release records no origin, and may have written the states of this very
            // generation. So the time of the last write is not held against the source.
            None => (cluster, 0),
        };
        if generation.may_continue(owner, time_ms) || self.take_over == Some(id) {
            return Ok(());
        }
        Err(UsageError::new(format!(
            "the archive belongs to the generation {owner:x} of the cluster, but the source is the \
             generation {id:x}, which is a copy or has forked from it: use another URL, or add \
             --take-over {id:x} if the source replaces that generation"
        )))
    }

    /// Returns whether the source has another generation than an archive of its cluster.
    pub(super) fn has_other_generation(&self, origin: Option<&Origin>) -> bool {
        let owner = origin.map_or(self.source.cluster, |origin| origin.generation);
        let summary = self.source.summary.as_ref();
        summary.is_some_and(|summary| summary.generation.id != owner)
    }

    /// Returns why the candidate cannot continue after `last`, if its source or its keys differ.
    pub(super) fn difference(&self, last: &Header) -> Option<Cause> {
        let timeline = &last.timeline;
        if timeline.cluster != self.source.cluster {
            return Some(Cause::OtherCluster);
        }
        if self.has_other_generation(last.origin.as_ref()) {
            return Some(Cause::OtherHistory);
        }
        if timeline.recipients != *self.recipients {
            return Some(Cause::OtherKeys);
        }
        None
    }

    /// Returns whether the candidate continues the newest timeline, or starts one.
    pub(super) fn first_step(&self, catalog: &Catalog) -> Step {
        let Some(period) = catalog.periods.last() else {
            // An archive without a period is new only if it has no log, and if this process has
            // seen no timeline in it. Otherwise it has lost its objects.
            let is_first = catalog.last_segment == 0 && !self.has_started;
            let cause = if is_first {
                Cause::First
            } else {
                Cause::DataLoss
            };
            return Step::StartTimeline(cause);
        };
        if period.lost_end.is_some() {
            return Step::StartTimeline(Cause::DataLoss);
        }

        match self.difference(&period.end) {
            Some(cause) => Step::StartTimeline(cause),
            None => Step::Record(period.newest_base().clone()),
        }
    }

    /// Returns whether the source of a running backup has come back empty: it is now at `revision`
    /// 1, that of a new cluster, although the segment `last` has later ones.
    ///
    /// Such a source has probably lost its disks. A new timeline would make the empty keyspace the
    /// latest state, just when the operator needs to restore the previous one. A tenant is exempt,
    /// because it is rightly empty after it was deleted and created again. So is a shard group,
    /// whose master decides whether an empty cluster replaces it.
    pub(super) fn is_emptied(&self, cause: Cause, last: &Header, revision: i64) -> bool {
        let is_replaced = matches!(cause, Cause::OtherCluster | Cause::OtherHistory);
        let has_lost_all_writes = revision <= 1 && last.revision > 1;
        is_replaced && has_lost_all_writes && self.has_started && !self.is_part
    }

    /// Returns how long the archive must get no segment after `last` before the candidate may start
    /// a timeline. A mistyped command thus cannot take the archive from a backup that still runs.
    pub(super) fn takeover_wait(&self, cause: Cause, last: &Header, now: Time) -> Duration {
        let has_other_source_or_keys = match cause {
            Cause::OtherCluster | Cause::OtherHistory | Cause::OtherKeys => true,
            Cause::First | Cause::Compacted | Cause::DataLoss | Cause::LargeRevision => false,
        };

        // After a final segment, the archive's backup has stopped or has lost its source. And a
        // process that has started is the archive's backup itself, or has waited for it.
        let other_may_run = !last.is_final && !self.has_started;
        let must_wait = has_other_source_or_keys && other_may_run;
        if !must_wait {
            return Duration::ZERO;
        }
        // Even an idle backup writes a segment every 60 seconds, and may be 4 seconds late. If
        // `last` is 20 seconds old, 44 more seconds without a segment show that its backup is gone.
        (IDLE_INTERVAL + TAKEOVER_DELAY).saturating_sub(now.since(last.time))
    }
}
