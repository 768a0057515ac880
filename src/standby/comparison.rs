//! Compares all keys, users and roles with the source's, after each reconnection and regularly.

use super::Follower;
use super::revisions::Keyspace;
use crate::client::is_compacted;
use crate::error::Error;
use crate::upstream::Upstream;
use crate::upstream::continuity::Mismatch;
use crate::upstream::verify::first_difference;
use anyhow::{Context, Result, ensure};
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

pub(super) const TASK: &str = "compare the copy with the source";
/// The shortest regular pause between two comparisons.
const INTERVAL: Duration = Duration::from_secs(600);
/// The regular pause is at least this many times as long as the last comparison.
const IDLE_FACTOR: u32 = 100;
/// Like [`IDLE_FACTOR`], for a comparison after a reconnection or a failure.
const RECONNECTION_IDLE_FACTOR: u32 = 10;

impl<'a> Follower<'a> {
    pub(super) async fn compare_regularly(&self, mut source: Upstream<'a>) -> Result<Infallible> {
        loop {
            self.await_check(TASK, &mut source).await?;
            self.succeeded(TASK);
            let (reconnected, begun) = (self.link.next_change(), Instant::now());
            let compared = match self.compare_all(&mut source).await {
                Err(error) if Mismatch::of(&error).is_some() => return Err(error),
                compared => compared,
            };
            let took = begun.elapsed();
            sleep(RECONNECTION_IDLE_FACTOR * took).await;
            match compared {
                Ok(()) => _ = timeout(INTERVAL.max(IDLE_FACTOR * took), reconnected).await,
                Err(error) if is_overtaken(&error) => {}
                Err(error) => return Err(error),
            }
            self.link.connected().await;
            source = self.connect_after(&mut None).await?;
        }
    }

    async fn compare_all(&self, source: &mut Upstream<'_>) -> Result<()> {
        let (instance, state) = (&self.instance, self.instance.state());
        // The auth revision of a restored source can reach the same number with other users.
        if state.auth.enabled
            && let Some(theirs) = self.rules_of(source, None).await?
        {
            let ours = instance.copied_rules().await?;
            let is_same = (&ours.users, &ours.roles) == (&theirs.users, &theirs.roles);
            ensure!(ours.state != theirs.state || is_same, Mismatch::Users);
        }
        let revision = instance.state().revision;
        match first_difference(source, &Keyspace { instance, revision }, revision).await? {
            Some(difference) => Err(Mismatch::History).context(difference),
            None => Ok(()),
        }
    }
}

/// Returns whether either side has compacted the revision that was being compared.
pub(super) fn is_overtaken(error: &anyhow::Error) -> bool {
    error.downcast_ref().is_some_and(is_compacted)
        || error.downcast_ref() == Some(&Error::Compacted)
}
