//! Decides who may write to an archive, and which timeline that backup writes. This does no I/O.

use super::{IDLE_INTERVAL, Step};
use crate::backup::Time;
use crate::backup::catalog::Catalog;
use crate::backup::segment::{Cause, Header, Timeline};
use crate::error::UsageError;
use std::time::Duration;

/// How late the other backup's next segment may be before a waiting backup takes over.
pub(super) const TAKEOVER_DELAY: Duration = Duration::from_secs(4);

/// A backup that wants to write to an archive.
pub(super) struct Candidate<'a> {
    /// The IDs of the source's cluster and of the public keys.
    pub(super) cluster: u64,
    pub(super) recipients: &'a Option<String>,
    /// The ID of a cluster that may take over the archive of another one.
    pub(super) new_cluster: Option<u64>,
    /// Whether this process has written to the archive, or has waited for another backup of it.
    pub(super) has_started: bool,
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

    /// Fails if the candidate starts with another cluster than the archive's. It would replace the
    /// latest state of that cluster, and later prune all of its states.
    pub(super) fn check_cluster(&self, old: u64) -> Result<(), UsageError> {
        let new = self.cluster;
        if old != new && self.new_cluster != Some(new) && !self.has_started {
            return Err(UsageError::new(format!(
                "the archive belongs to the cluster {old:x}, but the source is the cluster {new:x}: \
                 check --endpoints and the URL, or add --new-cluster-id {new:x} if the source \
                 replaces that cluster"
            )));
        }
        Ok(())
    }

    /// Returns why the candidate cannot continue `timeline`, if its source or its keys differ.
    pub(super) fn difference(&self, timeline: &Timeline) -> Option<Cause> {
        if timeline.cluster != self.cluster {
            return Some(Cause::OtherCluster);
        }
        (timeline.recipients != *self.recipients).then_some(Cause::OtherKeys)
    }

    /// Returns whether the candidate continues the newest timeline, or starts one.
    pub(super) fn first_step(&self, catalog: &Catalog) -> Step {
        let is_first = catalog.last_segment == 0 && !self.has_started;
        match catalog.periods.last() {
            Some(period) if period.lost_end.is_none() => {
                match self.difference(&period.end.timeline) {
                    Some(cause) => Step::StartTimeline(cause),
                    None => Step::Record(period.newest_base().clone()),
                }
            }
            None if is_first => Step::StartTimeline(Cause::First),
            _ => Step::StartTimeline(Cause::DataLoss),
        }
    }

    /// Returns how long the archive must get no segment after `last` before the candidate may start
    /// a timeline. A mistyped command thus cannot take the archive from a backup that still runs.
    pub(super) fn takeover_wait(&self, cause: Cause, last: &Header, now: Time) -> Duration {
        let is_other = match cause {
            Cause::OtherCluster | Cause::OtherHistory | Cause::OtherKeys => true,
            Cause::First | Cause::Compacted | Cause::DataLoss => false,
        };
        match is_other && !last.is_final && !self.has_started {
            true => (IDLE_INTERVAL + TAKEOVER_DELAY).saturating_sub(now.since(last.time)),
            false => Duration::ZERO,
        }
    }
}
