//! Applies the source's watch events to the copy.

use super::{kine, verify};
use crate::cli::commands::restore_target::Target;
use crate::client::watch::{RangeWatch, Step};
use crate::mvcc::snapshot::Mirror;
use crate::output::progress;
use crate::pb::mvccpb::Event;
use crate::upstream::Upstream;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use futures_util::stream::{self, LocalBoxStream, StreamExt};
use std::cmp::Ordering;
use std::collections::HashMap;
use std::time::{Duration, Instant};
use tokio::time::timeout;

/// How long the source may be ahead of the copy without sending the missing events. etcd before
/// 3.5.8 reports progress too early, and may still have a lot to read.
const SILENCE_MAX: Duration = Duration::from_secs(300);
/// The silence after which the missing revisions of a kine source probably have no events. kine
/// polls its database once per second.
const KINE_SILENCE: Duration = Duration::from_millis(1500);
/// How often a wait for events is interrupted to check the length of the silence.
const WAIT: Duration = Duration::from_millis(500);

/// The source has compacted revisions that the copy lacks.
#[derive(Debug, thiserror::Error)]
#[error(
    "the server has compacted its history beyond revision {0}, which is the copy's: rerun with \
     --anew, and with --follow to stay ahead of the next compaction"
)]
pub struct HistoryGone(pub i64);

/// The watch has ended, but a new one may succeed.
#[derive(Debug, thiserror::Error)]
#[error("the watch failed")]
pub struct WatchFailed;

/// A watch on the source that continues where the copy ends.
pub struct Feed {
    steps: LocalBoxStream<'static, Result<Step>>,
    /// Events that are held back, because more may follow in their revision.
    events: Vec<Event>,
    /// The source's events for the copy's last revision, used to verify the copy.
    known: HashMap<Option<Bytes>, Event>,
}

/// Copies all changes up to the source's current revision, and shows a progress bar.
pub async fn catch_up(
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
) -> Result<()> {
    let (first, wanted) = (mirror.revision(), source.revision().await?);
    if first == wanted {
        return Ok(());
    }
    check_not_ahead(first, wanted)?;
    let bar = progress::counted("catching up", "revisions");
    let show = |at: i64| progress::advance(&bar, at.abs_diff(first), wanted.abs_diff(first));
    let mut feed = Feed::open(source, mirror).await?;
    feed.advance(source, target, mirror, wanted, show).await
}

/// Fails if the copy, at revision `has`, is ahead of a source at revision `wanted`.
pub fn check_not_ahead(has: i64, wanted: i64) -> Result<()> {
    if has > wanted {
        bail!(
            "the copy is at revision {has} but the server is at {wanted}: is it a different \
             server, or was it restored from a backup?"
        );
    }
    Ok(())
}

fn revision(event: &Event) -> i64 {
    event.kv.as_ref().map_or(0, |kv| kv.mod_revision)
}

impl Feed {
    /// Watches from the copy's last revision, not the next one: a compaction at the next one may
    /// have dropped its deletions.
    pub async fn open(source: &Upstream<'_>, mirror: &Mirror<'_>) -> Result<Self> {
        let watch = RangeWatch::open_unfragmented(
            &source.client,
            source.range.clone(),
            mirror.revision(),
            false,
        );
        // As a stream, the watch loses nothing when a wait for it times out.
        let steps = stream::unfold(watch.await?, |mut watch| async move {
            let step = watch.next().await;
            Some((step, watch))
        });
        Ok(Self {
            steps: steps.boxed_local(),
            events: Vec::new(),
            known: HashMap::new(),
        })
    }

    /// Copies changes until the copy has the revision `wanted`. It calls `show` with the copy's
    /// revision as it goes.
    pub async fn advance(
        &mut self,
        source: &Upstream<'_>,
        target: &Target,
        mirror: &mut Mirror<'_>,
        wanted: i64,
        mut show: impl FnMut(i64),
    ) -> Result<()> {
        let mut heard_at = Instant::now();
        let mut kine_silence = KINE_SILENCE;
        while mirror.revision() < wanted {
            let has = mirror.revision();
            show(has);
            let step = timeout(WAIT, self.steps.next()).await.ok().flatten();
            let whole = match step.transpose().context(WatchFailed)? {
                Some(Step::StartsAt(_)) => return Err(HistoryGone(has).into()),
                Some(Step::Events(events)) => {
                    heard_at = Instant::now();
                    self.hold(events, has);
                    // kine has one event per revision.
                    let last = self.events.last().map_or(0, revision);
                    last - i64::from(!source.is_kine())
                }
                _ if heard_at.elapsed() > SILENCE_MAX => bail!(
                    "the server is at revision {wanted} but has sent no events after {has}: run \
                     the command again"
                ),
                // kine's progress notifications are unreliable, so only its keys can show that no
                // event is missing.
                _ if source.is_kine() && heard_at.elapsed() > kine_silence => {
                    if verify::first_difference(source, mirror, wanted)
                        .await?
                        .is_none()
                    {
                        mirror.skip_to(wanted).await?;
                    }
                    kine_silence = 2 * heard_at.elapsed();
                    continue;
                }
                Some(Step::Reached(reached)) => reached,
                None => continue,
            };
            if self.apply(source, target, mirror, whole).await? {
                // Time spent on writing is not silence.
                heard_at = Instant::now();
            }
        }
        Ok(())
    }

    fn hold(&mut self, events: Vec<Event>, has: i64) {
        for event in events {
            match revision(&event).cmp(&has) {
                Ordering::Less => {}
                Ordering::Equal => {
                    let key = event.kv.as_ref().map(|kv| kv.key.clone());
                    self.known.insert(key, event);
                }
                Ordering::Greater => self.events.push(event),
            }
        }
    }

    /// Applies the events up to the revision `whole`, and returns whether there were any.
    async fn apply(
        &mut self,
        source: &Upstream<'_>,
        target: &Target,
        mirror: &mut Mirror<'_>,
        whole: i64,
    ) -> Result<bool> {
        let count = self
            .events
            .partition_point(|event| revision(event) <= whole);
        if count == 0 {
            return Ok(false);
        }
        let known = Vec::from_iter(self.known.drain().map(|(_, event)| event));
        match source.is_kine() {
            true => kine::check(mirror, known).await?,
            false => mirror.check_all(known).await?,
        }
        target.check_space()?;
        let events = self.events.drain(..count).collect();
        match source.is_kine() {
            true => kine::take(mirror, events).await?,
            false => mirror.take(events).await?,
        }
        Ok(true)
    }
}
