//! Names the tasks of a standby, restarts them after a failure, and reports their errors.

use super::context::Standby;
use super::problem::{Problem, describe};
use crate::copy::upstream::{Result, SourceError, Upstream};
use crate::error::retry::{Backoff, needs_reauthentication};
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::standby::{Mismatch, StandbyRecord};
use crate::runtime::timers;
use futures_util::future::LocalBoxFuture;
use std::fmt;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The pause between attempts grows with each failure. If an attempt has run for this long before
/// it failed, the pause is short again.
const HEALTHY_RUN: Duration = Duration::from_secs(1);
/// The usual pause between two steps of [`Task::poll`].
const POLL: Duration = Duration::from_millis(500);
/// The pause after a slow poll of the leases is this many times its duration, up to [`POLL_MAX`].
const IDLE_FACTOR: u32 = 10;
const POLL_MAX: Duration = Duration::from_secs(10);

/// A task that can fail. The status lists the errors of the tasks in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    Comparison,
    Revisions,
    Compactions,
    Coverage,
    Leases,
    Users,
    FormerSource,
    Lag,
    Members,
    Switch,
}

/// Completes a message that begins with "cannot".
impl fmt::Display for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Comparison => "compare the copy with the source",
            Self::Revisions => "copy the source's changes",
            Self::Compactions => "copy the source's compactions",
            Self::Coverage => "copy all of the source",
            Self::Leases => "copy the source's leases",
            Self::Users => "copy the source's users and roles",
            Self::FormerSource => "fence the former source, which may accept writes",
            Self::Lag => "follow the source",
            Self::Members => "list the source's members",
            Self::Switch => "make or undo the switch",
        })
    }
}

impl Task {
    /// Runs `work` on its own connection, and again on the next endpoint after each failure. The
    /// failure is reported until `work` calls [`succeeded`](super::link::Link::succeeded).
    pub(super) fn repeat<'a, F: Future<Output = Result<!>> + 'a>(
        self,
        standby: &'a Standby<'a>,
        work: impl Fn(Upstream<'a>) -> F + 'a,
    ) -> LocalBoxFuture<'a, !> {
        Box::pin(async move {
            let copying_stopped = || standby.wait_for(|record| record.mismatch() != Mismatch::None);

            let mut last_client = None;
            let mut backoff = Backoff::for_standby();
            loop {
                let connected = standby.connect_after(&mut last_client).await;
                // A slow attempt to connect is not a healthy run.
                let started_at = Instant::now();
                let Err(error) = match connected {
                    Ok(mut source) => {
                        if self == Self::Lag && standby.record().mismatch() != Mismatch::None {
                            note_revision(standby, &mut source).await;
                        }
                        let url = source.client.url().to_owned();
                        tokio::select! {
                            biased;
                            // Once a mismatch with the source is stored, no task may go on. The
                            // exception is the switch, which must still remove its fences.
                            record = copying_stopped(), if self != Self::Switch => {
                                Err(record.mismatch().into())
                            }
                            failed = work(source) => failed,
                            () = wait_until_frozen(standby, url) => continue,
                        }
                    }
                    Err(error) => Err(error),
                };

                // The link sends the clients' requests over the connection of this task.
                if self == Self::Lag {
                    standby.link.disconnect();
                }
                if started_at.elapsed() > HEALTHY_RUN {
                    backoff = Backoff::for_standby();
                }
                self.report(standby, &error).await;
                backoff.pause().await;
            }
        })
    }

    /// Like [`repeat`](Self::repeat), for a `step` that runs regularly once the source has been
    /// checked.
    pub(super) fn poll<'a>(
        self,
        standby: &'a Standby<'a>,
        step: impl AsyncFn(&mut Upstream<'a>) -> Result<()> + Copy + 'a,
    ) -> LocalBoxFuture<'a, !> {
        self.repeat(standby, move |mut source| async move {
            standby.await_check(self, &mut source).await?;
            loop {
                let started_at = Instant::now();
                step(&mut source).await?;
                standby.link.succeeded(self);

                let pause = match self {
                    // Polling the leases is expensive if the source has many, so that task slows
                    // down. A step of 0.3 s is followed by a pause of 3 s.
                    Self::Leases => (IDLE_FACTOR * started_at.elapsed()).clamp(POLL, POLL_MAX),
                    Self::Coverage => timers::SOURCE_CHECK_INTERVAL.get(),
                    _ => POLL,
                };
                sleep(pause).await;
            }
        })
    }

    /// Shows the error of this task. If the source does not continue the copy, it also stops the
    /// copying for good, because a later check could miss the difference.
    pub(super) async fn report(self, standby: &Standby<'_>, error: &SourceError) {
        // The next attempt connects again, and reports why the login fails if it still does.
        if error.status().is_some_and(needs_reauthentication) {
            return;
        }

        if let Some(mismatch) = final_mismatch(error, &standby.record()) {
            let instance = &standby.instance;
            // After a promotion, the keyspace gets writes that the source lacks. A member can apply
            // them just before it learns of the promotion, and would take them for a mismatch.
            let newest = instance.read_standby_record().await;
            if newest.is_ok_and(|record| record.is_promoted()) {
                return;
            }

            if instance.leadership().borrow().leads() {
                tracing::error!(error = &*describe(error), "the standby stops copying");
                // If this fails, the next attempt of the task finds the mismatch again.
                let _ = instance.update(vec![Update::Mismatch(mismatch)]).await;
            }
        }

        let problem = Problem::of(error);
        let message = problem.message.clone();
        let reason = problem.reason;
        let previous = standby.link.errors.lock().insert(self, problem);
        if previous.is_none_or(|previous| previous.reason != reason) {
            tracing::warn!(error = &*message, "cannot {self}; retrying");
        }
    }
}

/// Waits until the link announces that the member of the source at `url` has stopped responding.
async fn wait_until_frozen(standby: &Standby<'_>, url: String) {
    let mut frozen = standby.link.frozen.subscribe();
    while frozen.changed().await.is_ok() {
        if *frozen.borrow() == url {
            break;
        }
    }
}

/// Records how far a source that is no longer copied is ahead. Its clients have seen that revision,
/// so a forced promotion must exceed it.
async fn note_revision(standby: &Standby<'_>, source: &mut Upstream<'_>) {
    if let Ok(revision) = source.revision().await
        && revision > standby.instance.state().revision
    {
        // The revision belongs to another history, so it says nothing about how recent the copy is.
        // The sample therefore has the time 0.
        standby.link.lag.lock().add(revision, 0);
    }
}

/// Returns the mismatch that must stop the copying, unless `record` shows that it has stopped.
fn final_mismatch(error: &SourceError, record: &StandbyRecord) -> Option<Mismatch> {
    error.mismatch().filter(|mismatch| match mismatch {
        _ if record.mismatch() != Mismatch::None => false,
        // The operator may only have mistyped an endpoint.
        Mismatch::Cluster => false,
        // A source that is behind the copy has normally been restored. But kine, the only source
        // that cannot be fenced, can send an event before it reports that event's revision.
        Mismatch::Restored => record.can_fence(),
        _ => true,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::Error;

    #[test]
    fn only_a_certain_mismatch_stops_the_copying() {
        let (mut etcd, kine) = (StandbyRecord::new(1, 0), StandbyRecord::new(0, 0));
        let stops = |kind: Mismatch, record| final_mismatch(&kind.into(), &record).is_some();
        assert!(stops(Mismatch::Restored, etcd) && !stops(Mismatch::Restored, kine));
        assert!(stops(Mismatch::Users, etcd) && stops(Mismatch::History, kine));
        assert!(!stops(Mismatch::Cluster, etcd));
        let diverged = SourceError::from(Error::Diverged).context("the new copy has failed");
        assert_eq!(final_mismatch(&diverged, &etcd), Some(Mismatch::History));
        assert_eq!(final_mismatch(&SourceError::HistoryGone(1), &etcd), None);
        etcd.set_mismatch(Mismatch::Users);
        assert!(!stops(Mismatch::History, etcd));
    }
}
