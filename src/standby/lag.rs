//! Measures how far a member is behind the source, and keeps its link connected.

use super::Follower;
use super::revisions::Keyspace;
use crate::client::Client;
use crate::mvcc::keyspace::clock;
use crate::pb::etcdserverpb::AlarmType;
use crate::upstream::Upstream;
use crate::upstream::changes::HistoryGone;
use crate::upstream::continuity::{check_not_ahead, check_not_fenced};
use crate::upstream::feed::Feed;
use anyhow::{Result, bail, ensure};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const TASK: &str = "follow the source";
/// How often each member asks for the source's revision.
const POLL: Duration = Duration::from_millis(100);
/// The time after which another member of the source is tried.
const SLOW_POLL: Duration = Duration::from_secs(1);
/// Listing the alarms is a Raft proposal in etcd, so it is done less often.
const POLLS_PER_CHECK: usize = 10;
/// The time without any progress after which a proxy counts as cut off. It covers an election on
/// each side.
const STALL: Duration = Duration::from_secs(10);
/// The number of polls that are kept until the copy reaches their revisions.
const SAMPLES_MAX: usize = 4096;

/// The revisions that a member has seen on the source.
#[derive(Default)]
pub(super) struct Lag {
    /// Revisions that the copy has not reached, each with a time before which it covers all writes.
    samples: VecDeque<(i64, i64)>,
    complete_ms: i64,
}

impl Lag {
    fn add(&mut self, revision: i64, asked_ms: i64) {
        self.samples.truncate(SAMPLES_MAX - 1);
        self.samples.push_back((revision, asked_ms));
    }

    /// Returns how many revisions a copy at `revision` lacks, and the time before which it has all
    /// writes.
    pub(super) fn at(&mut self, revision: i64) -> (i64, i64) {
        while let Some(&(_, asked_ms)) = self.samples.front().filter(|it| it.0 <= revision) {
            self.complete_ms = asked_ms;
            self.samples.pop_front();
        }
        let missing = self.samples.back().map_or(0, |newest| newest.0 - revision);
        (missing, self.complete_ms)
    }
}

impl Follower<'_> {
    /// Offers the connection to the clients' requests for as long as it works.
    pub(super) async fn measure_lag(&self, mut source: Upstream<'_>) -> Result<Infallible> {
        let (instance, revision) = (&self.instance, self.instance.state().revision);
        let keyspace = Keyspace { instance, revision };
        let feed = Feed::open(&mut source, &keyspace).await;
        if feed.as_ref().is_err_and(|error| error.is::<HistoryGone>()) {
            self.sample(&mut source).await?;
        }
        let mut feed = feed?;
        // A keyspace at its first revision has no history.
        if revision > 1 {
            feed.check(&source, &keyspace).await?;
        }
        drop(feed);
        self.check_source(&mut source).await?;
        self.sample(&mut source).await?;
        self.succeeded(TASK);
        let client = source.client.clone();
        let broken = self
            .link
            .connect(client.clone(), self.dialer.anonymous(&client));
        let polling = async {
            loop {
                let had = instance.state().revision;
                for _ in 0..POLLS_PER_CHECK {
                    sleep(POLL).await;
                    self.unless_frozen(&client, self.sample(&mut source))
                        .await?;
                }
                let check = async {
                    // A proxy must not accept writes that its copy will never get.
                    let is_gone =
                        source.has_compacted(had).await? && had == instance.state().revision;
                    ensure!(!is_gone, HistoryGone(had));
                    self.check_source(&mut source).await
                };
                self.unless_frozen(&client, check).await?;
            }
        };
        tokio::select! {
            status = broken => Err(status.into()),
            failure = polling => failure,
        }
    }

    /// Fails if the source has been restored, or if another standby has fenced it.
    async fn check_source(&self, source: &mut Upstream<'_>) -> Result<()> {
        source.check_log().await?;
        let mut alarms = source.alarms().await?;
        alarms.retain(|alarm| !self.record().owns(alarm.member_id));
        check_not_fenced(&alarms)?;
        let is_full = alarms.iter().any(|it| it.alarm() == AlarmType::Nospace);
        self.link.is_full.store(is_full, Ordering::Relaxed);
        self.seen.set(self.seen.get().max(source.seen));
        Ok(())
    }

    /// Tracks whether the copy still gets changes, or confirmations that there are none.
    pub(super) async fn notice_stalls(&self) -> Infallible {
        let (mut last, mut advanced_at) = ((0, 0), Instant::now());
        loop {
            sleep(SLOW_POLL).await;
            let revision = self.instance.state().revision;
            let now = (revision, self.link.lag.lock().at(revision).1);
            if std::mem::replace(&mut last, now) != now {
                advanced_at = Instant::now();
            }
            let is_stalled = advanced_at.elapsed() > STALL;
            (self.link.is_stalled)
                .send_if_modified(|it| std::mem::replace(it, is_stalled) != is_stalled);
        }
    }

    /// Waits for a poll of `client`, unless it is slow and another member responds first. Waiting for
    /// its timeout would cost the proxy's clients their short leases.
    async fn unless_frozen(
        &self,
        client: &Client,
        poll: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let other_responds = async {
            sleep(SLOW_POLL).await;
            let other = self.connect_after(&mut Some(client.clone())).await;
            other.is_ok_and(|other| other.client.url() != client.url())
        };
        tokio::select! {
            biased;
            polled = poll => polled,
            true = other_responds, if self.dialer.all_endpoints().len() > 1 => {
                self.frozen.send_replace(client.url().to_owned());
                bail!("{} does not respond", client.url())
            }
        }
    }

    async fn sample(&self, source: &mut Upstream<'_>) -> Result<()> {
        let (has, asked_ms) = (self.instance.state().revision, clock::now_ms());
        let revision = source.revision().await?;
        check_not_ahead(has, revision)?;
        let mut lag = self.link.lag.lock();
        lag.add(revision, asked_ms);
        lag.at(has);
        Ok(())
    }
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
