//! Waits for another backup that writes to the same archive.

use super::ownership::{Source, TAKEOVER_DELAY};
use super::{Backup, IDLE_INTERVAL};
use crate::copy::backup::catalog::Catalog;
use crate::copy::backup::error::Result;
use crate::copy::backup::segment::Header;
use crate::copy::backup::{ArchiveError, Time};
use crate::error::UsageError;
use crate::output::progress;
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const OVERTAKEN: &str =
    "another backup is writing to the archive, so this one waits until that one stops";
pub(super) const IN_USE: &str = "a backup with another source or other keys is writing to the archive: check \
                      --endpoints, stop that backup, or use another URL";
/// How often a waiting backup reads the archive.
const WAITING_POLL: Duration = Duration::from_secs(1);

impl Backup {
    /// Returns whether no segment follows `last` within the time `wait`. A segment of the same
    /// timeline is an error, because the backup that wrote `last` still runs. A segment of another
    /// timeline means that a third backup has taken over.
    pub(super) async fn is_abandoned(&self, last: &Header, wait: Duration) -> Result<bool> {
        if !wait.is_zero() {
            progress::note(
                "the archive has another source or other keys; waiting up to a minute to see \
                 whether its backup still runs",
            );
        }

        let started = Instant::now();
        while started.elapsed() < wait {
            match self.archive.single_header(last.number + 1).await {
                Err(ArchiveError::Missing(_)) => sleep(WAITING_POLL).await,
                Ok(next) if next.timeline == last.timeline => Err(UsageError::new(IN_USE))?,
                Ok(_) => return Ok(false),
                Err(error) => Err(error)?,
            }
        }
        Ok(true)
    }

    /// Returns when the other backup no longer keeps the archive up to date with the source, whose
    /// current revision `revision` reads. Fails if that backup has another source or other keys.
    ///
    /// The other backup counts as alive while it writes segments. It also does while the source has
    /// nothing new, until the segment that an idle backup writes is overdue.
    pub(super) async fn wait_for_other(
        &self,
        source: &Source,
        mut revision: impl AsyncFnMut() -> Result<i64>,
    ) -> Result<()> {
        let Some(period) = Catalog::read(&self.archive).await?.periods.pop() else {
            return Ok(());
        };
        if self.candidate(source).difference(&period.end).is_some() {
            return Err(UsageError::new(IN_USE).into());
        }

        self.status.record(&period.end, Some(period.newest_base()));
        let mut last = period.end;
        // `written_at` is when the other backup last wrote a segment, and `alive_at` is when it
        // last counted as alive.
        let mut written_at = Instant::now();
        let mut alive_at = Instant::now();
        while alive_at.elapsed() < self.interval + TAKEOVER_DELAY {
            match self.archive.single_header(last.number + 1).await {
                Err(ArchiveError::Missing(_)) => {}
                header => {
                    last = header?;
                    self.status.record(&last, last.base.as_ref());
                    written_at = Instant::now();
                    alive_at = Instant::now();
                    continue;
                }
            }

            let requested_at = Time::now();
            if revision().await? == last.revision && written_at.elapsed() < IDLE_INTERVAL {
                self.status.confirm(requested_at);
                alive_at = Instant::now();
            }
            sleep(WAITING_POLL).await;
        }
        Ok(())
    }
}
