//! Deals with another backup that writes to the same archive.

use super::{Backup, IDLE_INTERVAL};
use crate::backup::catalog::Catalog;
use crate::backup::segment::Header;
use crate::backup::{ArchiveError, Time};
use crate::error::UsageError;
use crate::output::progress;
use crate::upstream::{Upstream, logged_in};
use anyhow::{Result, bail};
use std::time::{Duration, Instant};
use tokio::time::sleep;

const IN_USE: &str = "a backup with another source or other keys is writing to the archive: check \
                      --endpoints, stop that backup, or use another URL";
/// How late the other backup's next segment may be before a waiting backup takes over.
const TAKEOVER_DELAY: Duration = Duration::from_secs(4);
/// How often a waiting backup reads the archive.
const WAITING_POLL: Duration = Duration::from_secs(1);

/// Another backup has written the next segment.
#[derive(Debug, thiserror::Error)]
#[error("another backup is writing to the archive")]
pub(super) struct Overtaken;

impl Backup {
    /// Fails if the backup that wrote `last` still runs, so that a mistyped command cannot take the
    /// archive from it.
    pub(super) async fn check_abandoned(&self, last: &Header) -> Result<()> {
        let (started, wait) = (
            Instant::now(),
            (IDLE_INTERVAL + TAKEOVER_DELAY).saturating_sub(last.time.age()),
        );
        if !wait.is_zero() {
            progress::note(
                "the archive has another source or other keys; waiting up to a minute to see \
                 whether its backup still runs",
            );
        }
        while started.elapsed() < wait {
            match self.archive.single_header(last.number + 1).await {
                Err(ArchiveError::Missing(_)) => sleep(WAITING_POLL).await,
                Ok(next) if next.timeline == last.timeline => bail!(UsageError::new(IN_USE)),
                Ok(_) => bail!(Overtaken),
                Err(error) => bail!(error),
            }
        }
        Ok(())
    }

    /// Returns when the other backup no longer keeps the archive up to date.
    pub(super) async fn wait_for_other(&self, source: &mut Upstream<'_>) -> Result<()> {
        let Some(period) = Catalog::read(&self.archive).await?.periods.pop() else {
            return Ok(());
        };
        let timeline = &period.end.timeline;
        if (timeline.cluster, &timeline.recipients) != (source.cluster, &self.recipients.id) {
            bail!(UsageError::new(IN_USE));
        }
        self.status.record(&period.end, Some(period.newest_base()));
        let mut last = period.end;
        let (mut written_at, mut current_at) = (Instant::now(), Instant::now());
        while current_at.elapsed() < self.interval + TAKEOVER_DELAY {
            match self.archive.single_header(last.number + 1).await {
                Err(ArchiveError::Missing(_)) => {}
                header => {
                    last = header?;
                    self.status.record(&last, last.base.as_ref());
                    (written_at, current_at) = (Instant::now(), Instant::now());
                    continue;
                }
            }
            let revision = logged_in(source, async |it| it.revision().await).await?;
            if revision == last.revision && written_at.elapsed() < IDLE_INTERVAL {
                self.status.confirm(Time::now());
                current_at = Instant::now();
            }
            sleep(WAITING_POLL).await;
        }
        source.reconnect().await
    }
}
