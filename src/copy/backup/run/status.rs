//! The status that a running backup reports to its operator.

use crate::api::metrics::text::Page;
use crate::client::errors::error_message;
use crate::copy::backup::Time;
use crate::copy::backup::error::BackupError;
use crate::copy::backup::segment::{Base, Header};
use crate::output::progress;
use parking_lot::Mutex;
use serde::Serialize;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The shortest time between two warnings.
const WARNING_INTERVAL: Duration = Duration::from_secs(5);

/// The state of a backup.
#[derive(Debug, Default)]
pub(crate) struct Status {
    state: Mutex<State>,
    /// The status of the backup of all tenants or groups, if this backup is for one of them.
    whole: Option<Arc<Status>>,
}

#[derive(Debug, Default)]
struct State {
    newest: Newest,
    base_time: Time,
    /// Whether this process is recording the source, rather than connecting or waiting.
    is_active: bool,
    errors: u64,
    /// The number of losses, once the archive has been checked.
    problems: Option<usize>,
    /// When a read last found a missing or corrupt object, which a listing may not show.
    loss_found_at: Option<Instant>,
    warned_at: Option<Instant>,
}

/// The newest restorable point.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct Newest {
    pub(crate) timeline: u64,
    pub(crate) revision: i64,
    time: Time,
}

impl Status {
    /// Creates the status of the backup of one tenant or group, within the backup of all of them.
    pub(super) fn part_of(whole: &Arc<Self>) -> Self {
        Self {
            state: Mutex::default(),
            whole: Some(whole.clone()),
        }
    }

    /// Returns whether this is the status of one tenant or group within the backup of all of them.
    pub(super) fn is_part(&self) -> bool {
        self.whole.is_some()
    }

    /// Combines the states of the tenants' backups: the oldest restorable point, the oldest base
    /// and the sum of the problems. The base of a tenant whose backup is not running is left out,
    /// because an idle tenant gets no new bases, and its base's age would grow without limit.
    pub(super) fn summarize<'a>(&self, parts: impl Iterator<Item = &'a Self>) {
        let mut time = Time::now();
        let mut base_time = Time::now();
        let mut problems = None;
        for part in parts {
            let part = part.state.lock();
            time = time.min(part.newest.time);
            if part.is_active {
                base_time = base_time.min(part.base_time);
            }
            if let Some(count) = part.problems {
                *problems.get_or_insert(0) += count;
            }
        }

        let mut state = self.state.lock();
        state.newest.time = time;
        state.base_time = base_time;
        state.problems = problems;
    }

    pub(super) fn is_active(&self) -> bool {
        self.state.lock().is_active
    }

    pub(crate) fn newest(&self) -> Newest {
        self.state.lock().newest
    }

    /// Returns whether this process has written to the archive, or has waited for another backup.
    pub(super) fn has_started(&self) -> bool {
        self.newest().timeline > 0
    }

    pub(super) fn set_active(&self, is_active: bool) {
        self.state.lock().is_active = is_active;
    }

    /// Records the number of lost objects that a listing shows.
    ///
    /// A corrupt object looks normal in a listing, so the next listing would reset the count to 0
    /// although the object is still corrupt. A loss that a read has found therefore counts as one
    /// problem for the time `keep`, which is how far back restores must reach.
    pub(super) fn set_problems(&self, listed: usize, keep: Duration) {
        let mut state = self.state.lock();
        let has_recent_loss = state.loss_found_at.is_some_and(|at| at.elapsed() < keep);
        let found_by_reads = usize::from(has_recent_loss);
        state.problems = Some(listed.max(found_by_reads));
    }

    /// Notes the archive's last segment, and its newest base if that has changed.
    pub(super) fn record(&self, last: &Header, base: Option<&Base>) {
        let mut state = self.state.lock();
        state.newest = Newest {
            timeline: last.timeline.number,
            revision: last.revision,
            time: last.time,
        };
        if let Some(base) = base {
            state.base_time = base.time;
        }
    }

    /// Notes that the source still had the archive's revision at `time`.
    pub(super) fn confirm(&self, time: Time) {
        self.state.lock().newest.time = time;
    }

    /// Counts and logs an error after which the backup tries again.
    pub(super) fn report(&self, error: impl Into<BackupError>) {
        let error = error.into();
        if error.data_loss().is_some() {
            let mut state = self.state.lock();
            state.loss_found_at = Some(Instant::now());
            state.problems = state.problems.max(Some(1));
        }

        // The backups of all tenants share one count of errors and one limit on warnings.
        let mut state = self.whole.as_deref().unwrap_or(self).state.lock();
        state.errors += 1;
        let is_old = |at: Instant| at.elapsed() >= WARNING_INTERVAL;
        if state.warned_at.is_none_or(is_old) {
            state.warned_at = Some(Instant::now());
            drop(state);
            progress::warn(error_message(&error.report) + "; trying again");
        }
    }

    /// Returns the metrics in Prometheus' text format.
    pub(crate) fn page(&self) -> String {
        let mut page = Page::default();
        let state = self.state.lock();
        let newest = state.newest;
        let age = |time: Time| time.age().as_secs_f64();
        let mut gauge =
            |name, help, value: f64| page.gauge(&format!("kvtool_backup_{name}"), help, value);

        let help = "Age of the newest restorable point.";
        gauge("age_seconds", help, age(newest.time));
        let help = "Age of the newest base.";
        gauge("base_age_seconds", help, age(state.base_time));
        let help = "Whether this process records the source.";
        gauge("active", help, state.is_active.into());
        if let Some(problems) = state.problems {
            let help = "Missing or corrupt parts of the archive.";
            gauge("problems", help, problems as f64);
        }
        if newest.timeline > 0 {
            let help = "Newest restorable revision.";
            gauge("revision", help, newest.revision as f64);
            let help = "Number of the newest timeline.";
            gauge("timeline", help, newest.timeline as f64);
        }

        let help = "Failed attempts.";
        page.counter("kvtool_backup_errors_total", help, state.errors);
        page.into_text()
    }
}
