//! Applies the source's changes to a copy.
//!
//! A feed first compares the last few revisions of the copy with the source's, and then appends
//! the new ones. It also watches for *silence*: time in which the source is known to be ahead, but
//! sends no events. A long silence is an error. With kine, it may instead mean that the missing
//! revisions have no events, and the copy then skips them.

use super::changes::Changes;
use super::replica::Replica;
use super::{Result, Upstream, kine, verify};
use crate::client::ServerKind;
use crate::client::kine::COMPACTION_KEY;
use crate::error::Error;
use crate::pb::mvccpb::KeyValue;
use anyhow::anyhow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};
use tokio::time::timeout;

/// How long the source may be ahead of the copy without sending the missing events.
const SILENCE_MAX: Duration = Duration::from_secs(300);
/// The silence after which the missing revisions of a kine source probably have no events. kine
/// polls its database once per second.
const KINE_SILENCE: Duration = Duration::from_millis(1500);
/// The number of revisions before the copy's last one that are compared with the source's.
const OVERLAP: i64 = 16;
/// How long one step waits for events.
const WAIT: Duration = Duration::from_millis(500);

/// A watch on the source that continues where the copy ends.
pub struct Feed {
    changes: Changes,
    /// The copy's revision when the feed was opened. It is `None` once the changes up to that
    /// revision have been compared with the copy.
    unchecked: Option<i64>,
    /// How long the source has been ahead without sending events.
    silence: Duration,
    /// The silence after which the keys of a kine source are next compared with the copy.
    kine_silence: Duration,
}

impl Feed {
    /// Continues a copy. Fails if the source is behind the copy or has compacted its revision.
    pub async fn open(source: &mut Upstream<'_>, replica: &impl Replica) -> Result<Self> {
        let revision = replica.revision();
        Ok(Self {
            changes: Changes::after(source, revision, replica.auth(), OVERLAP).await?,
            unchecked: Some(revision),
            silence: Duration::ZERO,
            kine_silence: KINE_SILENCE,
        })
    }

    /// Compares the source's last changes with the copy, or returns `false` if they do not arrive
    /// soon.
    pub async fn check(&mut self, source: &Upstream<'_>, replica: &impl Replica) -> Result<bool> {
        let Ok(repeated) = timeout(WAIT, self.changes.repeated()).await else {
            return Ok(false);
        };
        check_overlap(source, replica, repeated?).await?;
        self.unchecked = None;
        Ok(true)
    }

    /// Copies the next changes, or returns `false` if none arrive soon. The source is known to have
    /// the revision `wanted`.
    pub async fn step(
        &mut self,
        source: &mut Upstream<'_>,
        replica: &mut impl Replica,
        wanted: i64,
    ) -> Result<bool> {
        let copy_revision = replica.revision();
        if self.unchecked == Some(copy_revision) {
            if self.check(source, replica).await? {
                return Ok(true);
            }
        } else if let Ok(changes) = timeout(WAIT, self.changes.next()).await {
            apply(source, replica, changes?).await?;
            self.end_silence();
            return Ok(true);
        }

        if copy_revision < wanted {
            self.silence += WAIT;
            self.handle_silence(source, replica, wanted).await?;
        }
        Ok(false)
    }

    fn end_silence(&mut self) {
        self.silence = Duration::ZERO;
        self.kine_silence = KINE_SILENCE;
    }

    /// Fails if the silence has lasted too long. With a kine source, moves the copy to the revision
    /// `wanted` if it already has the same keys.
    async fn handle_silence(
        &mut self,
        source: &Upstream<'_>,
        replica: &mut impl Replica,
        wanted: i64,
    ) -> Result<()> {
        if self.silence > SILENCE_MAX {
            let copy_revision = replica.revision();
            let error = anyhow!(
                "the server is at revision {wanted} but has sent no events after {copy_revision}"
            );
            return Err(error.into());
        }

        // kine's progress notifications are unreliable, so only its keys can show that no event is
        // missing.
        if source.is_known_as(ServerKind::Kine) && self.silence >= self.kine_silence {
            let started = Instant::now();
            match verify::first_difference(source, replica, wanted).await? {
                // Events are missing, so wait twice as long before comparing again.
                Some(_) => self.kine_silence = 2 * (self.silence + started.elapsed()),
                None => {
                    replica.skip(wanted).await?;
                    self.end_silence();
                }
            }
        }
        Ok(())
    }
}

/// Checks that the source's changes up to the copy's revision match the copy.
async fn check_overlap(
    source: &Upstream<'_>,
    replica: &impl Replica,
    changes: Vec<KeyValue>,
) -> Result<()> {
    let mut last_changes = BTreeMap::from_iter(changes.into_iter().map(|kv| (kv.key.clone(), kv)));
    if source.is_known_as(ServerKind::Kine) {
        last_changes.remove(COMPACTION_KEY);
    }

    let copies = replica
        .versions(&Vec::from_iter(last_changes.keys().cloned()))
        .await?;
    for (change, copy) in last_changes.into_values().zip(copies) {
        let is_same = match copy {
            Some(copy) => verify::is_same(source, change, &copy),
            // The copy lacks the key, so its last change must be a deletion.
            None => change.version == 0,
        };
        if !is_same {
            return Err(Error::Diverged.into());
        }
    }
    Ok(())
}

/// Appends changes to the copy. The TTLs of their leases are copied first, because the source may
/// be lost at any time, and the copy would then have keys without knowing when they expire.
async fn apply(
    source: &mut Upstream<'_>,
    replica: &mut impl Replica,
    mut changes: Vec<KeyValue>,
) -> Result<()> {
    // The copy may have skipped revisions whose events arrive late.
    changes.retain(|kv| kv.mod_revision > replica.revision());

    let ids = BTreeSet::from_iter(changes.iter().map(|kv| kv.lease).filter(|id| *id != 0));
    if !ids.is_empty() {
        let missing = replica.missing_leases(Vec::from_iter(ids)).await?;
        replica
            .add_leases(source.live_leases(&missing).await?)
            .await?;
    }

    if source.is_known_as(ServerKind::Kine) {
        return kine::append(replica, changes).await;
    }
    Ok(replica.append(changes).await?)
}
