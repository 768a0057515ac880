//! Chooses the revision with which an instance continues after a restore or a recovery.
//!
//! Suppose that a backup at revision 500 is restored, and clients have seen revision 800. If the
//! instance continued at 501, it would reuse their revisions for other changes, and their caches
//! would be wrong unnoticed. So the revision is raised, which etcd calls a *bump*.
//!
//! A fixed increase would repeat revisions if one backup were restored twice. The second restore
//! may know nothing of the first, so the new revision comes from the wall clock. The *clock's
//! revision* grows by 100,000 per second, which is faster than an instance writes.

use super::clock;
use crate::advice::raise_revision;
use std::ops::Range;
use std::time::{Duration, UNIX_EPOCH};

/// The bump of every recovery. It is the example in etcd's manual, and lasts for a week at 1,500 writes
/// per second.
pub(crate) const BUMP_MARGIN: i64 = 1_000_000_000;
/// The start of 2025. The clock's revisions stay below [`LONG_REVISION`] until 2056.
pub(crate) const EPOCH_MS: i64 = 1_735_689_600_000;
const REVISIONS_PER_MS: i64 = 100;
/// Some clients round revisions from this one on, because they print only 14 digits.
const LONG_REVISION: i64 = 100_000_000_000_000;
/// A clock that shows any other time is plainly wrong.
const PLAUSIBLE_MS: Range<i64> = EPOCH_MS..EPOCH_MS + LONG_REVISION / REVISIONS_PER_MS;
/// How far the clocks of two machines may differ without a warning.
const SKEW_MS: i64 = 60_000;

/// Returns the new revision, if `known` is the highest one that any source shows, and clients may
/// have seen `bump` more. The caller marks it as compacted. A `bump` of 0 keeps the revision.
///
/// The result is normally the clock's revision, and that step replaces the first [`BUMP_MARGIN`] of
/// the bump. Suppose that the margin were added as well, to a revision that was raised a minute
/// ago. The clock needs almost three hours to count a billion revisions. A restore of older data in
/// that time would get the clock's revision, which is lower than what clients have seen.
pub(crate) fn revision_after(known: i64, bump: i64, now_ms: i64) -> i64 {
    if bump == 0 {
        return known;
    }

    // The part of the bump beyond the margin is limited, so that repeated bumps cannot use up the
    // range of revisions.
    let excess = (bump - BUMP_MARGIN).min(i64::MAX / 2 - known).max(0);
    let highest = known + excess;
    let by_clock = clock_revision(highest, now_ms);
    if by_clock > highest {
        by_clock
    } else {
        highest.saturating_add(BUMP_MARGIN)
    }
}

/// Like [`revision_after`], for a `bump` that an operator has given. The revision rises by at least
/// that number, even if it then passes the clock.
pub(crate) fn revision_at_least(known: i64, bump: i64, now_ms: i64) -> i64 {
    let revision = revision_after(known, bump, now_ms);
    if revision - known >= bump {
        return revision;
    }
    // Adding to `revision` instead of `known` keeps the result dependent on the time, so a repeated
    // restore gets other revisions.
    revision.saturating_add(bump.min(BUMP_MARGIN))
}

/// Returns a warning if the clock would not raise a later recovery from older data above
/// `revision`.
pub(crate) fn clock_warning(revision: i64, now_ms: i64) -> Option<String> {
    // A later time than the year 9999 cannot be printed.
    let since_1970 = Duration::from_millis(now_ms.clamp(0, 253_402_300_799_000).unsigned_abs());
    let time = humantime::format_rfc3339_seconds(UNIX_EPOCH + since_1970);
    if !PLAUSIBLE_MS.contains(&now_ms) {
        return Some(format!(
            "the clock shows {time}, so a recovery ignores it and may repeat revisions: set the \
             clock, and if a recovery has run, then {}",
            raise_revision!()
        ));
    }

    if revision <= clock_revision(revision, now_ms + SKEW_MS) {
        return None;
    }
    Some(format!(
        "the revision is ahead of the clock, which shows {time}: until the clock catches up, a \
         recovery from the same or older data needs --bump-revision {} minus the revision of \
         that data",
        revision.saturating_add(BUMP_MARGIN)
    ))
}

/// Logs the [`clock_warning`] for a revision that a server has chosen.
pub(crate) fn log_clock_warning(revision: i64) {
    if let Some(warning) = clock_warning(revision, clock::now_ms()) {
        tracing::warn!(revision, "{warning}");
    }
}

/// Returns the revision for a time, on the clock of an instance that is at `revision`. It is 0 for a
/// time that is plainly wrong.
pub(crate) fn clock_revision(revision: i64, time_ms: i64) -> i64 {
    if !PLAUSIBLE_MS.contains(&time_ms) {
        return 0;
    }
    if revision >= LONG_REVISION {
        // Releases 0.3.0 and 0.4.0 took the revision from the microseconds since 1970. An instance
        // that they have raised is far beyond the formula below, so it keeps using theirs.
        return time_ms.saturating_mul(1000).saturating_add(BUMP_MARGIN);
    }
    (time_ms - EPOCH_MS).saturating_mul(REVISIONS_PER_MS)
}

/// Returns the least Raft term of a cluster that keeps its ID through a recovery.
///
/// Clients such as Patroni ignore a server whose term is below one that they have seen. A recovery
/// replaces members that are gone, and cannot know which terms they reached. So the term is the
/// number of tenths of a second since [`EPOCH_MS`], which grows faster than elections can raise it.
pub(crate) fn recovery_term() -> u64 {
    (clock_revision(0, clock::now_ms()) / (100 * REVISIONS_PER_MS)).unsigned_abs()
}

#[cfg(test)]
mod tests {
    use super::*;

    const YEAR_MS: i64 = 31_557_600_000;
    const NOW_MS: i64 = EPOCH_MS + 2 * YEAR_MS;

    /// Returns the revision to which 0.4.0 raises an instance.
    fn released(now_ms: i64) -> i64 {
        now_ms * 1000 + BUMP_MARGIN
    }

    #[test]
    fn any_earlier_state_continues_above_all_histories() {
        for first in [7, released(NOW_MS)] {
            let (mut states, mut now_ms) = (vec![first], NOW_MS);
            for pause_ms in [1, 1, 60_000, 1, YEAR_MS, 1, 28 * YEAR_MS] {
                now_ms += pause_ms;
                let seen = states[states.len() - 1] + pause_ms * (REVISIONS_PER_MS - 1);
                let next = revision_after(seen, BUMP_MARGIN, now_ms);
                assert!(next > seen && (next < LONG_REVISION) == (first < LONG_REVISION));
                for &state in &states {
                    // The last bump is the one that `backup restore` prints.
                    for bump in [1, BUMP_MARGIN, seen - state + BUMP_MARGIN] {
                        assert_eq!(revision_after(state, bump, now_ms), next);
                    }
                }
                states.extend([seen, next]);
            }
        }
    }

    #[test]
    fn large_bump_selects_the_released_clock_for_older_data() {
        assert_eq!(
            revision_after(7, 10 * LONG_REVISION, NOW_MS),
            released(NOW_MS)
        );
    }

    #[test]
    fn whole_bump_is_added_if_the_clock_is_behind() {
        for known in [7, LONG_REVISION / 2, released(NOW_MS)] {
            assert_eq!(revision_after(known, BUMP_MARGIN, 0), known + BUMP_MARGIN);
            assert_eq!(revision_after(known, 1 << 55, NOW_MS), known + (1 << 55));
            assert_eq!(revision_after(known, 0, NOW_MS), known);
        }
    }

    #[test]
    fn given_bump_is_the_least_increase_and_passes_the_clock_only_if_it_must() {
        let by_clock = clock_revision(0, NOW_MS);
        for lead in [-by_clock + 7, -BUMP_MARGIN, -114_800, 0, BUMP_MARGIN] {
            for bump in [1, 1000, BUMP_MARGIN, 3 * BUMP_MARGIN] {
                let next = revision_at_least(by_clock + lead, bump, NOW_MS);
                assert!(next >= by_clock + lead + bump && next >= by_clock);
                assert_eq!(next == by_clock, lead + bump <= 0);
                assert_eq!(clock_warning(next, NOW_MS).is_none(), next == by_clock);
            }
        }
        let restore_at = |now_ms| revision_at_least(by_clock, BUMP_MARGIN, now_ms);
        assert!(restore_at(NOW_MS + 1000) < restore_at(NOW_MS + 2000));
    }

    #[test]
    fn plainly_wrong_clock_is_named_and_ignored() {
        for now_ms in [0, EPOCH_MS - 1, NOW_MS + 40 * YEAR_MS, i64::MAX] {
            for known in [7, released(NOW_MS)] {
                assert_eq!(revision_after(known, 1, now_ms), known + BUMP_MARGIN);
                assert!(clock_warning(known, now_ms).is_some_and(|it| it.contains("set the")));
            }
        }
    }

    #[test]
    fn repeated_bumps_leave_room_for_writes() {
        let last = (0..1000).fold(1, |it, _| revision_after(it, 1 << 55, NOW_MS));
        assert!(last < i64::MAX / 4 * 3);
    }
}
