//! Compares all keys, users and roles with the source's, after each reconnection and regularly.

use super::context::Standby;
use super::revisions::Keyspace;
use super::task::Task;
use super::unversioned::rules_of;
use crate::client::is_compacted;
use crate::copy::upstream::continuity::Mismatch;
use crate::copy::upstream::verify::first_difference;
use crate::copy::upstream::{Result, SourceError, Upstream};
use crate::error::Error;
use crate::mvcc::Instance;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The shortest regular pause between two comparisons.
const INTERVAL: Duration = Duration::from_secs(600);
/// The regular pause is at least this many times as long as the last comparison.
const IDLE_FACTOR: u32 = 100;
/// Like [`IDLE_FACTOR`], for a comparison after a reconnection or a failure.
const RECONNECTION_IDLE_FACTOR: u32 = 10;

pub(super) async fn compare_regularly<'a>(
    standby: &Standby<'a>,
    mut source: Upstream<'a>,
) -> Result<!> {
    loop {
        standby.await_check(Task::Comparison, &mut source).await?;
        standby.link.succeeded(Task::Comparison);

        let reconnected = standby.link.next_change();
        let started_at = Instant::now();
        let compared = match compare_all(&standby.instance, &mut source).await {
            Err(error) if error.mismatch().is_some() => return Err(error),
            compared => compared,
        };

        let took = started_at.elapsed();
        sleep(RECONNECTION_IDLE_FACTOR * took).await;
        // The next comparison follows after the regular pause, or sooner after a reconnection.
        match compared {
            Ok(()) => _ = timeout(INTERVAL.max(IDLE_FACTOR * took), reconnected).await,
            Err(error) if is_overtaken(&error) => {}
            Err(error) => return Err(error),
        }

        standby.link.connected().await;
        source = standby.connect_after(&mut None).await?;
    }
}

async fn compare_all(instance: &Instance, source: &mut Upstream<'_>) -> Result<()> {
    // The auth revision of a restored source can reach the same number with other users.
    if instance.state().auth.enabled
        && let Some(source_rules) = rules_of(instance, source, None).await?
    {
        let copied_rules = instance.copied_rules().await?;
        let is_same =
            copied_rules.users == source_rules.users && copied_rules.roles == source_rules.roles;
        if copied_rules.state == source_rules.state && !is_same {
            return Err(Mismatch::Users.into());
        }
    }

    let revision = instance.state().revision;
    match first_difference(source, &Keyspace { instance, revision }, revision).await? {
        Some(difference) => Err(Mismatch::History.because(difference)),
        None => Ok(()),
    }
}

/// Returns whether either side has compacted the revision that was being compared.
pub(super) fn is_overtaken(error: &SourceError) -> bool {
    error.status().is_some_and(is_compacted)
        || matches!(error.root(), SourceError::Local(Error::Compacted))
}
