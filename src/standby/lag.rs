//! Measures how far a member is behind the source, and keeps its link connected.

use super::context::Standby;
use super::link::Link;
use super::revisions::Keyspace;
use super::task::Task;
use crate::client::Client;
use crate::mvcc::Instance;
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::standby::Phase;
use crate::pb::etcdserverpb::AlarmType;
use crate::runtime::timers;
use crate::upstream::continuity::{check_not_ahead, check_not_fenced};
use crate::upstream::feed::Feed;
use crate::upstream::{Result, SourceError, Upstream};
use anyhow::anyhow;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often each member asks for the source's revision.
const POLL: Duration = Duration::from_millis(100);
/// The time after which another member of the source is tried.
const SLOW_POLL: Duration = Duration::from_secs(1);
/// Listing the alarms is a Raft proposal in etcd, so it is done less often.
const POLLS_PER_CHECK: usize = 10;
/// The number of polls that are kept until the copy reaches their revisions.
const SAMPLES_MAX: usize = 4096;

/// The revisions that a member has seen on the source.
#[derive(Default)]
pub(super) struct Lag {
    /// Revisions that the copy has not reached, oldest first. Each comes with the time at which the
    /// source was asked for it, and so includes all writes that were acknowledged before that time.
    samples: VecDeque<(i64, i64)>,
    /// The copy has all writes from before this time, in milliseconds since the Unix epoch.
    complete_ms: i64,
}

impl Lag {
    pub(super) fn add(&mut self, revision: i64, asked_ms: i64) {
        // If the queue is full, the new sample replaces the newest one.
        self.samples.truncate(SAMPLES_MAX - 1);
        self.samples.push_back((revision, asked_ms));
    }

    /// Returns how many revisions a copy at `revision` lacks, and the time before which it has all
    /// writes.
    pub(super) fn at(&mut self, revision: i64) -> (i64, i64) {
        while let Some(&(sampled_revision, asked_ms)) = self.samples.front()
            && sampled_revision <= revision
        {
            self.complete_ms = asked_ms;
            self.samples.pop_front();
        }
        let missing = self
            .samples
            .back()
            .map_or(0, |(newest_revision, _)| newest_revision - revision);
        (missing, self.complete_ms)
    }
}

/// Offers the connection to the clients' requests for as long as it works.
pub(super) async fn measure(standby: &Standby<'_>, mut source: Upstream<'_>) -> Result<Infallible> {
    let instance = &standby.instance;
    let link = &*standby.link;
    let revision = instance.state().revision;
    let keyspace = Keyspace { instance, revision };
    let feed = Feed::open(&mut source, &keyspace).await;
    // The lag is recorded even if the source has compacted the revisions that the copy needs.
    if let Err(SourceError::HistoryGone(_)) = feed {
        sample(instance, link, &mut source).await?;
    }
    let mut feed = feed?;
    // A keyspace at its first revision has no history.
    if revision > 1 {
        feed.check(&source, &keyspace).await?;
    }
    drop(feed);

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
                // A proxy must not accept writes that its copy will never get.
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

/// Tracks whether the copy still gets changes, or confirmations that there are none.
pub(super) async fn notice_stalls(instance: &Instance, link: &Link) -> Infallible {
    let mut last_progress = (0, 0);
    let mut advanced_at = Instant::now();
    loop {
        sleep(SLOW_POLL).await;
        let revision = instance.state().revision;
        let (_, complete_ms) = link.lag.lock().at(revision);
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

/// Waits for a poll of `client`, unless it is slow and another member responds first. Waiting for
/// its timeout would cost the proxy's clients their short leases.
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
    // This drops the samples that the copy has already reached.
    lag.at(copy_revision);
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
        assert_eq!(lag.at(25), (99_975, 2));
        assert_eq!(lag.at(100_000), (0, 10_000));
    }
}
