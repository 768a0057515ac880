//! Measures how far a member is behind the source, and keeps its link connected.

use super::Follower;
use crate::client::Client;
use crate::mvcc::keyspace::clock;
use crate::upstream::Upstream;
use crate::upstream::feed::check_not_ahead;
use anyhow::{Result, bail};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::sleep;

pub(super) const TASK: &str = "follow the source";
/// How often each member asks for the source's revision.
const POLL: Duration = Duration::from_millis(100);
/// The time after which another member of the source is tried.
const SLOW_POLL: Duration = Duration::from_secs(1);
/// Listing the alarms is a Raft proposal in etcd, so it is done less often.
const POLLS_PER_ALARM_CHECK: usize = 10;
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
        self.check_no_other_fence(&mut source).await?;
        self.sample(&mut source).await?;
        self.succeeded(TASK);
        let client = source.client.clone();
        let broken = self
            .link
            .connect(client.clone(), self.dialer.anonymous(&client));
        let polling = async {
            loop {
                for _ in 0..POLLS_PER_ALARM_CHECK {
                    sleep(POLL).await;
                    self.unless_frozen(&client, self.sample(&mut source))
                        .await?;
                }
                // The source's revision means nothing once another standby has been promoted.
                self.unless_frozen(&client, self.check_no_other_fence(&mut source))
                    .await?;
            }
        };
        let failure = tokio::select! {
            status = broken => Err(status.into()),
            failure = polling => failure,
        };
        self.link.disconnect();
        failure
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
            true = other_responds, if self.dialer.endpoints().len() > 1 => {
                self.frozen.send_replace(client.url().to_owned());
                bail!("{} does not respond", client.url())
            }
        }
    }

    async fn sample(&self, source: &mut Upstream<'_>) -> Result<()> {
        let (has, asked_ms) = (self.instance.state().revision, clock::now_ms());
        let revision = source.revision().await?;
        // A member can see new writes just before it learns of the promotion.
        if has > revision && !self.instance.read_standby_record().await?.is_promoted() {
            check_not_ahead(has, revision)?;
        }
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
