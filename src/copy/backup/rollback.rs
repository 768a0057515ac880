//! Finds where an archive's revision went back, unless an operator has since chosen between the
//! data before and after that point.
//!
//! A source that has lost its disks looks like one that was restored on purpose. Whichever data the
//! operator keeps, its revision must then be raised. So a timeline that starts at a raised revision
//! is the record of the choice.

use super::catalog::{Catalog, Period};
use super::{Archive, Time};
use crate::advice::raise_revision;
use crate::error::UsageError;
use crate::mvcc::keyspace::bump::BUMP_MARGIN;

/// The end of a timeline that may have the only copy of the data.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error(
    "the source's revision went back from {from} to {to} after timeline {timeline}, which ends at \
     {time}, so the source may have lost its data"
)]
pub(crate) struct Rollback {
    pub(crate) timeline: u64,
    pub(crate) time: Time,
    /// The last revision of `timeline`, and the revision at which the next period starts.
    from: i64,
    to: i64,
}

impl Rollback {
    /// Says how to choose the newer data while its cluster runs.
    pub(crate) const TO_ACCEPT: &str = concat!("if its present data is right, ", raise_revision!());
}

impl Catalog {
    /// Returns the rollbacks that wait for a choice, from the oldest on.
    pub(crate) fn rollbacks(&self, archive: &Archive) -> Vec<Rollback> {
        undecided(&self.periods, archive.parent.is_some())
    }

    /// Fails if the latest state may be the one that the source had after losing its data.
    pub(super) fn refuse_rollback(&self, archive: &Archive) -> Result<(), UsageError> {
        let rollbacks = self.rollbacks(archive);
        let Some((rollback, newest)) = rollbacks.first().zip(self.periods.last()) else {
            return Ok(());
        };
        Err(UsageError::new(format!(
            "{rollback}: add --timeline {} for the earlier data, or --timeline {} for the newest",
            rollback.timeline, newest.end.timeline.number
        )))
    }
}

/// Compares each period with the next one.
///
/// 1. If the next one starts at a lower revision, that is a rollback, unless a tenant was deleted
///    and created again.
/// 2. If the next one starts at least `BUMP_MARGIN` higher, an operator has raised the revision.
///    That settles each earlier rollback whose lost revisions are all below the new one.
fn undecided(periods: &[Period], is_tenant: bool) -> Vec<Rollback> {
    let mut rollbacks = Vec::<Rollback>::new();
    for (older, newer) in periods.iter().zip(periods.iter().skip(1)) {
        let end = &older.end;
        let to = newer.start().revision;

        // `force-new-cluster` also raises the revision, of whatever data its member has. So a raise
        // by such a recovery does not show that the operator has chosen a side.
        let origins = end.origin.as_ref().zip(newer.end.origin.as_ref());
        let is_recovery =
            origins.is_some_and(|(old, new)| new.ancestors.last() == Some(&old.generation));
        // An emptied source can pass the old revision by its own writes, but hardly by a billion.
        let is_raised = to - end.revision >= BUMP_MARGIN;
        if is_raised && !is_recovery {
            rollbacks.retain(|rollback| to <= rollback.from);
        }

        // A cluster with --cluster-size has another generation after it has lost its data. So if a
        // tenant's revision goes back within one generation, the tenant was deleted and created
        // again.
        let is_managed = end.origin.as_ref().is_some_and(|origin| origin.site != 0);
        let is_recreated = is_tenant && is_managed && end.origin == newer.end.origin;
        if to < end.revision && !is_recreated {
            rollbacks.push(Rollback {
                timeline: end.timeline.number,
                time: end.time,
                from: end.revision,
                to,
            });
        }
    }
    rollbacks
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::copy::backup::segment::{Base, Header};

    /// Returns timelines of one cluster that have these first and last revisions.
    fn periods(revisions: &[(i64, i64)]) -> Vec<Period> {
        let period = |(number, &(revision, last))| {
            let mut end = Header::default();
            (end.timeline.number, end.revision) = (number, last);
            Period {
                bases: vec![Base {
                    revision,
                    ..Base::default()
                }],
                end,
                lost_end: None,
            }
        };
        (1..).zip(revisions).map(period).collect()
    }

    #[test]
    fn only_a_raise_above_the_lost_revisions_is_a_choice() {
        const RAISED: i64 = 1000 * BUMP_MARGIN;
        for (revisions, expected) in [
            (&[(1, 9), (9, 20), (30, 40)][..], &[][..]),
            (&[(1, 9), (2, 20), (30, 40)], &[1]),
            (&[(1, 9), (2, 5), (2, 3)], &[1, 2]),
            (&[(1, 9), (2, 5), (2, 3), (RAISED, RAISED)], &[]),
            (&[(1, 9), (2, 5), (RAISED, RAISED), (2, 3)], &[3]),
            (&[(RAISED, RAISED), (2, 5), (RAISED / 2, RAISED)], &[1]),
        ] {
            let found = undecided(&periods(revisions), false);
            let timelines = Vec::from_iter(found.iter().map(|it| it.timeline));
            assert_eq!(timelines, expected, "{revisions:?}");
        }
    }

    #[test]
    fn forcing_the_emptied_cluster_is_no_choice() {
        const FORCED: i64 = 1000 * BUMP_MARGIN;
        let starts = [9, 2, FORCED, FORCED + 5, FORCED + 5 + BUMP_MARGIN];
        let mut periods = periods(&starts.map(|it| (it, it)));
        for (at, period) in periods.iter_mut().enumerate() {
            let origin = period.end.origin.get_or_insert_default();
            if at >= 2 {
                (origin.generation, origin.ancestors) = (1, vec![0]);
            }
        }
        assert_eq!(
            [3, 4, 5].map(|it| undecided(&periods[..it], false).len()),
            [1, 1, 0]
        );
    }

    #[test]
    fn tenant_may_start_again_only_within_a_managed_generation() {
        for (site, generations, expected) in [(7, [1, 1], 0), (7, [1, 2], 1), (0, [1, 1], 1)] {
            let mut periods = periods(&[(1, 9), (2, 3)]);
            for (period, generation) in periods.iter_mut().zip(generations) {
                let origin = period.end.origin.get_or_insert_default();
                (origin.site, origin.generation) = (site, generation);
            }
            assert_eq!(undecided(&periods, true).len(), expected);
            assert_eq!(undecided(&periods, false).len(), 1);
        }
    }
}
