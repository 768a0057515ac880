//! Finds the revision, the bases and the segments for a time or a revision.
//!
//! `select` chooses the period that covers the user's `Target`, and `Point::find` then reads
//! that period's headers to learn where the target lies in the log.
//!
//! Changes carry no times. Instead, the backup polls the source's revision, and stores *marks* such
//! as "the source was at revision 70 from 12:00:01 to 12:00:04". A time is resolved to the revision
//! of the last mark that began by then.

use super::catalog::{Catalog, Period};
use super::error::{BackupError, Result};
use super::log::follow_chain;
use super::segment::{Base, Mark, Timeline};
use super::{Archive, ArchiveError, Time};
use crate::error::UsageError;
use crate::output::progress;
use futures_util::StreamExt;
use std::pin::pin;
use std::str::FromStr;
use std::time::Duration;

/// A restore warns if the source was last seen this long before the requested time.
const UNOBSERVED_MAX: Duration = Duration::from_millis(500);

/// The state that a user asks for.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) enum Target {
    /// The latest state, unless the source may have lost its data before it.
    #[default]
    Unspecified,
    Latest,
    Time(Time),
    Revision(i64),
}

impl FromStr for Target {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.trim().parse() {
            Ok(revision @ 1..) => Ok(Self::Revision(revision)),
            _ if text == "latest" => Ok(Self::Latest),
            _ => text.parse().map(Self::Time),
        }
    }
}

impl Target {
    /// Returns the time to which all tenants are restored, or `i64::MAX` for their latest states.
    pub(crate) fn time_of_tenants(self) -> Result<i64, UsageError> {
        match self {
            Self::Unspecified | Self::Latest => Ok(i64::MAX),
            Self::Time(time) => Ok(time.millis()),
            Self::Revision(_) => Err(UsageError::new(
                "each tenant has its own revisions: give a time, or choose one with --tenant",
            )),
        }
    }

    /// Returns whether something that was seen at a revision and a time is part of the state.
    pub(super) fn includes(self, revision: i64, time: Time) -> bool {
        match self {
            Self::Unspecified | Self::Latest => true,
            Self::Time(wanted) => time <= wanted,
            Self::Revision(wanted) => revision <= wanted,
        }
    }

    /// Returns whether a log that ends at a revision and a time is long enough for the state.
    fn is_reached_by(self, revision: i64, time: Time) -> bool {
        match self {
            Self::Unspecified | Self::Latest => true,
            Self::Time(wanted) => time >= wanted,
            Self::Revision(wanted) => revision >= wanted,
        }
    }

    fn is_at_or_after_start_of(self, period: &Period) -> bool {
        self.includes(period.start().revision, period.start().time)
    }

    fn is_at_or_before_end_of(self, period: &Period) -> bool {
        self.is_reached_by(period.end.revision, period.end.time)
    }
}

/// A state that the archive holds.
#[derive(Debug, Clone)]
pub(super) struct Point {
    pub(super) target: Target,
    pub(super) timeline: Timeline,
    pub(super) revision: i64,
    /// The state has all changes up to this time.
    pub(super) time: Time,
    /// The bases that are not newer than this state, from the oldest on.
    pub(super) bases: Vec<Base>,
    pub(super) last_segment: u64,
}

impl Point {
    /// Returns the last state of a period.
    pub(super) fn end_of(period: &Period) -> Self {
        Self {
            target: Target::Latest,
            timeline: period.end.timeline.clone(),
            revision: period.end.revision,
            time: period.end.time,
            bases: period.bases.clone(),
            last_segment: period.end.number,
        }
    }

    /// Finds `target` in a period that covers it.
    pub(super) async fn find(archive: &Archive, period: &Period, target: Target) -> Result<Self> {
        let mut point = Self::end_of(period);
        point.target = target;
        if let Target::Unspecified | Target::Latest = target {
            return match &period.lost_end {
                Some(problem) => Err(intact_until(problem.clone(), point.revision)),
                None => Ok(point),
            };
        }

        // The search starts at the newest base that is not after the target.
        let is_included = |base: &Base| target.includes(base.revision, base.time);
        point.bases.retain(is_included);
        let base = point.bases.last().unwrap_or(period.start());
        point.last_segment = base.first_segment.saturating_sub(1);

        // Read the headers until the log reaches the target. `seen` is the last mark that is not
        // after the target. The first segments may have been written while the base was being
        // downloaded, and so have revisions below the base's. Those revisions are ignored.
        let mut seen = Mark::at(base.revision, base.time);
        let mut previous_hash = base.previous.clone();
        let mut reached_revision = base.revision;
        let mut reached_time = base.time;
        let mut headers = pin!(archive.headers(base.first_segment..=period.end.number));
        while !target.is_reached_by(reached_revision, reached_time)
            && let Some(header) = headers.next().await
        {
            let broken = |error| intact_until(error, reached_revision);
            let header = header.map_err(broken)?;
            follow_chain(&mut previous_hash, &header).map_err(broken)?;

            let is_seen = |mark: &&Mark| {
                mark.revision >= base.revision && target.includes(mark.revision, mark.from)
            };
            seen = *header.marks.iter().rfind(is_seen).unwrap_or(&seen);
            reached_revision = header.revision.max(base.revision);
            reached_time = header.time;
            point.last_segment = header.number;
        }

        (point.revision, point.time) = match target {
            Target::Revision(revision) => (revision, seen.to),
            Target::Time(time) => (seen.revision, seen.to.min(time)),
            Target::Unspecified | Target::Latest => (reached_revision, reached_time),
        };

        // Suppose that the backup saw revision 70 at 12:00, was down, and saw revision 90 at 12:10.
        // A restore to 12:05 gets revision 70, although some of the next 20 revisions may have been
        // written by then. The archive does not know which, so the user is warned.
        let is_unobserved =
            matches!(target, Target::Time(time) if time.since(seen.to) > UNOBSERVED_MAX);
        if is_unobserved && reached_revision > seen.revision {
            progress::warn(format_args!(
                "the backup did not see the source at that time, so this is the state of {}; the \
                 revisions after {} can be selected by their numbers",
                seen.to, seen.revision
            ));
        }
        Ok(point)
    }
}

/// If `error` is the loss of a segment, adds to it the last `revision` that can still be restored.
pub(super) fn intact_until(error: ArchiveError, revision: i64) -> BackupError {
    let error = BackupError::from(error);
    match error.data_loss() {
        Some(_) => error.context(format!("the log breaks after revision {revision}")),
        None => error,
    }
}

/// Returns the period that covers `target`, among all or only in one timeline.
pub(super) fn select(catalog: &Catalog, timeline: Option<u64>, target: Target) -> Result<&Period> {
    let is_wanted =
        |period: &&Period| timeline.is_none_or(|number| number == period.end.timeline.number);
    let periods = Vec::from_iter(catalog.periods.iter().filter(is_wanted));

    let covers_target = |period: &&Period| {
        target.is_at_or_after_start_of(period) && target.is_at_or_before_end_of(period)
    };
    let covering = Vec::from_iter(periods.iter().copied().filter(covers_target));

    // Several timelines can have the same revision, for example after a restore. Only `Latest` then
    // has an obvious choice, which is the newest timeline.
    match (&covering[..], target) {
        ([period], _) | ([.., period], Target::Unspecified | Target::Latest) => return Ok(period),
        ([], _) => {}
        _ => {
            let numbers = covering
                .iter()
                .map(|period| period.end.timeline.number.to_string());
            let numbers = Vec::from_iter(numbers).join(" and ");
            let text =
                format!("the timelines {numbers} each have that point: choose one with --timeline");
            return Err(UsageError::new(text).into());
        }
    }

    Err(explain_uncovered(&periods, target))
}

/// Returns the error for a `target` that none of `periods` covers. It names the nearest states.
fn explain_uncovered(periods: &[&Period], target: Target) -> BackupError {
    // The period before the target may have covered it, if that period has lost its last segments.
    let has_begun = |period: &&Period| target.is_at_or_after_start_of(period);
    let reaches_target = |period: &&Period| target.is_at_or_before_end_of(period);
    let period_before = periods.iter().copied().rfind(has_begun);
    if let Some(period) = period_before
        && let Some(problem) = &period.lost_end
    {
        return intact_until(problem.clone(), period.end.revision);
    }
    let base_after = periods
        .iter()
        .copied()
        .find(reaches_target)
        .map(Period::start);

    let end = period_before
        .map(|period| format!("revision {} at {}", period.end.revision, period.end.time));
    let start = base_after.map(|base| format!("revision {} at {}", base.revision, base.time));
    let wanted = match target {
        Target::Unspecified | Target::Latest => String::new(),
        Target::Time(time) => time.to_string(),
        Target::Revision(revision) => format!("revision {revision}"),
    };
    let reason = match (end, start) {
        (Some(end), Some(start)) => format!("{wanted} is in the gap between {end} and {start}"),
        (Some(end), None) => {
            format!("{wanted} is after the latest state ({end}), which is the default")
        }
        (None, Some(start)) => format!("{wanted} is before the earliest state, which is {start}"),
        (None, None) => "the archive has no such timeline".to_owned(),
    };
    ArchiveError::NotCovered(reason).into()
}
