//! Measures how far a member is behind the source, and keeps its link connected.
//!
//! Revisions carry no time, so each member polls the source and notes when it asked. Suppose that
//! the source reports revision 10 at 12:00:00 and revision 20 at 12:00:01. A copy at revision 15
//! then lacks 5 revisions, and is known to have all writes that were acknowledged before 12:00:00.
//!
//! The same polls check that the source is still usable. The requests of clients go over the polled
//! connection, and only for as long as those checks pass.

use super::context::Standby;
use super::link::Link;
use super::revisions::Keyspace;
use super::task::Task;
use crate::client::Client;
use crate::copy::upstream::continuity::{check_not_ahead, check_not_fenced};
use crate::copy::upstream::feed::Feed;
use crate::copy::upstream::{Result, SourceError, Upstream};
use crate::mvcc::Instance;
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::standby::Phase;
use crate::pb::etcdserverpb::AlarmType;
use crate::runtime::timers;
use anyhow::anyhow;
use std::collections::VecDeque;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often each member asks for the source's revision.
const POLL: Duration = Duration::from_millis(100);
/// The time after which another member of the source is tried.
const SLOW_POLL: Duration = Duration::from_secs(1);
/// The number of polls between two checks of the source. A check lists the alarms, which is a Raft
/// proposal in etcd and so costs more than a poll.
const POLLS_PER_CHECK: usize = 10;
/// The number of polls that are kept until the copy reaches their revisions.
const SAMPLES_MAX: usize = 4096;

/// The revisions that a member has seen on the source.
#[derive(Default)]
pub(super) struct Lag {
    /// The polls whose revisions the copy has not reached, oldest first.
    samples: VecDeque<Sample>,
    /// The copy has all writes from before this time, in milliseconds since the Unix epoch.
    complete_ms: i64,
}

/// The result of one poll. `revision` includes all writes acknowledged before `asked_ms`.
#[derive(Clone, Copy)]
struct Sample {
    revision: i64,
    asked_ms: i64,
}

/// How far a copy has come, compared with the source.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Progress {
    /// The number of revisions that the source is known to have and the copy lacks.
    pub(super) missing_revisions: i64,
    /// The copy has all writes from before this time, in milliseconds since the Unix epoch.
    pub(super) complete_ms: i64,
}

impl Lag {
    pub(super) fn add(&mut self, revision: i64, asked_ms: i64) {
        // If the queue is full, the new sample replaces the newest one.
        self.samples.truncate(SAMPLES_MAX - 1);
        self.samples.push_back(Sample { revision, asked_ms });
    }

    /// Drops the samples that a copy at `revision` has reached, and returns its progress.
    pub(super) fn advance_to(&mut self, revision: i64) -> Progress {
        while let Some(&oldest) = self.samples.front()
            && oldest.revision <= revision
        {
            self.complete_ms = oldest.asked_ms;
            self.samples.pop_front();
        }

        let newest = self.samples.back();
        Progress {
            missing_revisions: newest.map_or(0, |newest| newest.revision - revision),
            complete_ms: self.complete_ms,
        }
    }
}

/// Checks a new connection to the source, and then polls over it until it fails. During that time,
/// the link sends the clients' requests over it too.
pub(super) async fn measure(standby: &Standby<'_>, mut source: Upstream<'_>) -> Result<!> {
    let instance = &standby.instance;
    let link = &*standby.link;
    check_history(instance, link, &mut source).await?;
    check_source(standby, &mut source).await?;
    sample(instance, link, &mut source).await?;
    link.succeeded(Task::Lag);

    let client = source.client.clone();
    let broken = link.connect(client.clone(), standby.options.dialer.anonymous(&client));
    let polling = async {
        loop {
            let revision_before = instance.state().revision;
            for _ in 0..POLLS_PER_CHECK {
                sleep(POLL).await;
                poll_unless_frozen(standby, &client, sample(instance, link, &mut source)).await?;
            }

            let check = async {
                // If the copy has not advanced during these polls and the source has compacted its
                // revision, the copy is stuck. A proxy would go on passing writes to the source
                // that its own clients could not read back, so the connection is given up.
                if source.has_compacted(revision_before).await?
                    && revision_before == instance.state().revision
                {
                    return Err(SourceError::HistoryGone(revision_before));
                }
                check_source(standby, &mut source).await
            };
            poll_unless_frozen(standby, &client, check).await?;
        }
    };
    tokio::select! {
        status = broken => Err(status.into()),
        failure = polling => failure,
    }
}

/// Fails if the source's history turns out not to continue that of the copy.
async fn check_history(instance: &Instance, link: &Link, source: &mut Upstream<'_>) -> Result<()> {
    let revision = instance.state().revision;
    let keyspace = Keyspace { instance, revision };
    let feed = Feed::open(source, &keyspace).await;
    // The lag is recorded even if the source has compacted the revisions that the copy needs.
    if let Err(SourceError::HistoryGone(_)) = feed {
        sample(instance, link, source).await?;
    }

    let mut feed = feed?;
    // A keyspace at its first revision has no history.
    if revision > 1 {
        feed.check(source, &keyspace).await?;
    }
    Ok(())
}

/// Notes the source's alarms. Fails if it has been restored, or if another standby has fenced it.
async fn check_source(standby: &Standby<'_>, source: &mut Upstream<'_>) -> Result<()> {
    source.check_log().await?;

    let alarms = source.alarms().await?;
    let record = standby.record();
    let (own_alarms, other_alarms): (Vec<_>, Vec<_>) = alarms
        .into_iter()
        .partition(|alarm| record.owns(alarm.member_id));
    check_not_fenced(&other_alarms)?;

    let is_following = record.phase() == Phase::Following;
    standby
        .link
        .note_fence(is_following && !own_alarms.is_empty());
    let is_full = other_alarms
        .iter()
        .any(|alarm| alarm.alarm() == AlarmType::Nospace);
    standby.link.is_full.store(is_full, Ordering::Relaxed);
    standby.advance_checkpoint(source.seen);
    Ok(())
}

/// Publishes whether the copy has stalled. A copy of an idle source gets no revisions, but each
/// poll confirms that it is complete up to a later time. So it has stalled only if neither its
/// revision nor that time advances.
pub(super) async fn notice_stalls(instance: &Instance, link: &Link) -> ! {
    let mut last_progress = (0, 0);
    let mut advanced_at = Instant::now();
    loop {
        sleep(SLOW_POLL).await;
        let revision = instance.state().revision;
        let complete_ms = link.lag.lock().advance_to(revision).complete_ms;
        if last_progress != (revision, complete_ms) {
            last_progress = (revision, complete_ms);
            advanced_at = Instant::now();
        }

        let is_stalled = advanced_at.elapsed() > timers::STANDBY_STALLED_AFTER.get();
        link.is_stalled.send_if_modified(|published| {
            let has_changed = *published != is_stalled;
            *published = is_stalled;
            has_changed
        });
    }
}

/// Waits for a poll of `client`, unless that member of the source seems to be frozen.
///
/// A frozen member keeps its connections open, so a request to it fails only at its timeout. By
/// then, the short leases that the proxy's clients renew through it would have expired. So if the
/// poll is slow and another member responds first, this fails and makes all tasks leave the member.
async fn poll_unless_frozen(
    standby: &Standby<'_>,
    client: &Client,
    poll: impl Future<Output = Result<()>>,
) -> Result<()> {
    let other_responds = async {
        sleep(SLOW_POLL).await;
        let other = standby.connect_after(&mut Some(client.clone())).await;
        other.is_ok_and(|other| other.client.url() != client.url())
    };
    tokio::select! {
        biased;
        polled = poll => polled,
        true = other_responds, if standby.options.dialer.all_endpoints().len() > 1 => {
            standby.link.frozen.send_replace(client.url().to_owned());
            Err(anyhow!("{} does not respond", client.url()).into())
        }
    }
}

/// Asks the source for its revision, and records it.
async fn sample(instance: &Instance, link: &Link, source: &mut Upstream<'_>) -> Result<()> {
    let copy_revision = instance.state().revision;
    let asked_ms = clock::now_ms();
    let revision = source.revision().await?;
    check_not_ahead(copy_revision, revision)?;

    let mut lag = link.lag.lock();
    lag.add(revision, asked_ms);
    lag.advance_to(copy_revision);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_is_complete_up_to_the_last_poll_that_it_has_reached() {
        let mut lag = Lag::default();
        for revision in 1..=10_000 {
            lag.add(10 * revision, revision);
        }
        assert_eq!(lag.samples.len(), SAMPLES_MAX);
        let progress = |missing_revisions, complete_ms| Progress {
            missing_revisions,
            complete_ms,
        };
        assert_eq!(lag.advance_to(25), progress(99_975, 2));
        assert_eq!(lag.advance_to(100_000), progress(0, 10_000));
    }
}
