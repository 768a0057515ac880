//! The revision with which an instance continues when its clients may have seen another history.
//!
//! Two histories may share nothing but the time, so the revision comes from a clock that counts faster
//! than an instance writes. A fixed increase would repeat revisions if one backup were restored twice.

/// The bump of every recovery. It is the example in etcd's manual, and lasts for a week at 1,500 writes
/// per second.
pub(crate) const BUMP_MARGIN: i64 = 1_000_000_000;
/// The start of 2025. The clock's revisions stay below [`LONG`] until 2056.
pub(crate) const EPOCH_MS: i64 = 1_735_689_600_000;
const REVISIONS_PER_MS: i64 = 100;
/// Some clients round revisions from this one on, because they print only 14 digits.
const LONG: i64 = 100_000_000_000_000;

/// Returns the new revision, if `known` is the highest one that any source shows, and clients may have
/// seen `bump` more. The caller marks it as compacted. A `bump` of 0 keeps the revision.
///
/// The clock stands in for the first [`BUMP_MARGIN`] of the bump. To add that to a revision which has
/// just been raised would pass the clock, and the next restore of older data would then go back.
pub(crate) fn revision_after(known: i64, bump: i64, now_ms: i64) -> i64 {
    if bump == 0 {
        return known;
    }
    // Repeated bumps must not use up the revisions.
    let excess = (bump - BUMP_MARGIN).min(i64::MAX / 2 - known).max(0);
    let highest = known + excess;
    let by_clock = clock_revision(highest, now_ms);
    match by_clock > highest {
        true => by_clock,
        false => highest.saturating_add(BUMP_MARGIN),
    }
}

/// Returns the revision for a time, on the clock of an instance that is at `revision`.
pub(crate) fn clock_revision(revision: i64, time_ms: i64) -> i64 {
    match revision < LONG {
        true => (time_ms - EPOCH_MS).saturating_mul(REVISIONS_PER_MS),
        // 0.3.0 and 0.4.0 count microseconds, so an instance that they have raised keeps that clock.
        false => time_ms.saturating_mul(1000).saturating_add(BUMP_MARGIN),
    }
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
                assert!(next > seen && (next < LONG) == (first < LONG));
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
        assert_eq!(revision_after(7, 10 * LONG, NOW_MS), released(NOW_MS));
    }

    #[test]
    fn whole_bump_is_added_if_the_clock_is_behind() {
        for known in [7, LONG / 2, released(NOW_MS)] {
            assert_eq!(revision_after(known, BUMP_MARGIN, 0), known + BUMP_MARGIN);
            assert_eq!(revision_after(known, 1 << 55, NOW_MS), known + (1 << 55));
            assert_eq!(revision_after(known, 0, NOW_MS), known);
        }
    }

    #[test]
    fn repeated_bumps_leave_room_for_writes() {
        let last = (0..1000).fold(1, |it, _| revision_after(it, 1 << 55, NOW_MS));
        assert!(last < i64::MAX / 4 * 3);
    }
}
