//! Measures how far a member is behind the source, and keeps its link connected.

use super::Follower;
use crate::mvcc::keyspace::clock;
use crate::upstream::Upstream;
use crate::upstream::feed::check_not_ahead;
use anyhow::Result;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::sleep;

pub(super) const TASK: &str = "reach the source";
/// How often each member asks for the source's revision.
const POLL: Duration = Duration::from_millis(100);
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
        self.sample(&mut source).await?;
        self.succeeded(TASK);
        let anonymous = self.dialer.anonymous(&source.client);
        let broken = self.link.connect(source.client.clone(), anonymous);
        let polling = async {
            loop {
                sleep(POLL).await;
                self.sample(&mut source).await?;
            }
        };
        let failure = tokio::select! {
            status = broken => Err(status.into()),
            failure = polling => failure,
        };
        self.link.disconnect();
        failure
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
