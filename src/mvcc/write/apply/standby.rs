//! The only writes to a standby: copies of its source's changes, and the steps of its promotion.
//!
//! A *standby* is a read-only copy of another cluster, its *source*. *Promotion* ends the copying
//! and lets it accept writes.
//!
//! The leader does the copying, and a former leader may still have updates queued. Each update
//! therefore checks that it still applies, so that no revision is copied twice and nothing is
//! copied after the promotion. Only [`Update::Bump`] and [`Update::Format`] also apply to a
//! keyspace that is not a standby.

use crate::error::{Error, Result};
use crate::mvcc::auth::{Rules, new_secret};
use crate::mvcc::keyspace::identity::{self, META_FLOOR};
use crate::mvcc::keyspace::standby::{
    FormerSource, META, META_MEMBERS, META_NEW_COPY, Mismatch, StandbyRecord, Step,
};
use crate::mvcc::lease;
use crate::mvcc::overlay::Overlay;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use prost::Message;

/// The number of keys that are read at a time.
const READ_KEYS: usize = 256;

/// A write to a standby.
#[derive(Debug, Clone)]
pub enum Update {
    /// Copies all changes of one revision. A deletion has the version 0.
    Revision(Vec<KeyValue>),
    /// Passes over revisions without changes. The history before them counts as compacted.
    Skip { from: i64, to: i64 },
    /// Copies a compaction.
    Compact(i64),
    /// Copies a lease. Its TTL does not start.
    Lease { id: i64, ttl_seconds: i64 },
    /// Deletes a lease, unless it still has keys.
    EndLease(i64),
    /// Replaces the users and roles, unless they are newer.
    Rules(Box<Rules>),
    /// Records the time before which the keyspace has all writes, and how far the source's Raft
    /// log was at that time.
    Checkpoint {
        complete_ms: i64,
        raft_index: u64,
        revision: i64,
    },
    /// Records the client URLs of the source's members, one per line.
    Members(Bytes),
    /// Stops the copying for good.
    Mismatch(Mismatch),
    /// Makes the promotion raise the revision to at least this one.
    Floor(i64),
    /// Changes the phase.
    Step(Step),
    /// Records what has become of the source after the promotion.
    FormerSource(FormerSource),
    /// Starts the TTL of a copied lease after the promotion.
    StartLease(i64),
    /// Records that all copied leases have been started.
    LeasesStarted,
    /// Skips revisions in a keyspace that accepts writes: `by` of them, and at least those up to
    /// `floor`. Several servers may pass the same floor.
    Bump { by: i64, floor: i64 },
    /// Raises the keyspace to the current format.
    Format,
}

impl Update {
    /// Appends the first keys and leases that the update will read.
    pub(crate) fn collect_reads(&self, keys: &mut Vec<Bytes>, leases: &mut Vec<i64>) {
        match self {
            Self::Revision(changes) => {
                for kv in changes.iter().take(READ_KEYS) {
                    keys.push(kv.key.clone());
                    if kv.lease != 0 {
                        leases.push(kv.lease);
                    }
                }
            }
            Self::Lease { id, .. } | Self::EndLease(id) | Self::StartLease(id) => leases.push(*id),
            _ => {}
        }
    }

    /// Applies the update on top of the batch's earlier changes.
    pub(crate) async fn apply(&self, overlay: &mut Overlay) -> Result<()> {
        if let Self::Format = self {
            overlay.raise_format();
            return Ok(());
        }
        if let Self::Bump { by, floor } = *self {
            let revision = overlay.state.revision.saturating_add(by).max(floor);
            if revision > overlay.state.revision {
                skip_to(overlay, revision);
            }
            return Ok(());
        }

        let before = match overlay.standby {
            Some(record) => record,
            None => StandbyRecord::parse(overlay.meta(META).await?.ok_or(Error::NotStandby)?)?,
        };
        self.check_allowed(&before)?;

        let mut record = before;
        let revision = overlay.state.revision;
        match *self {
            Self::Revision(ref changes) => copy_revision(overlay, changes).await?,
            Self::Skip { from, to } if from == revision => skip_to(overlay, to),
            Self::Compact(to) => {
                overlay.state.compacted = overlay.state.compacted.max(to.min(revision));
            }
            Self::Lease { id, ttl_seconds } => {
                overlay.set_lease(id, Some(lease::undated(ttl_seconds, ttl_seconds)));
            }
            Self::EndLease(id) => {
                if overlay
                    .next_attached(id, &Bytes::new(), None)
                    .await?
                    .is_none()
                {
                    overlay.set_lease(id, None);
                }
            }
            Self::Rules(ref rules) => copy_rules(overlay, rules).await?,
            Self::Checkpoint {
                complete_ms,
                raft_index,
                revision,
            } if complete_ms > record.complete_ms => {
                record.complete_ms = complete_ms;
                record.raft_index = raft_index;
                record.raft_revision = revision;
            }
            Self::Members(ref urls) => overlay.set_meta(META_MEMBERS, urls.clone()),
            Self::Mismatch(mismatch) => record.set_mismatch(mismatch),
            Self::Floor(floor) => set_floor(overlay, floor),
            Self::Step(step) => {
                record.take(step, revision);
                if record.is_promoted() {
                    promote(overlay, &record, step).await?;
                }
            }
            Self::FormerSource(source) if record.guards_source() => {
                record.set_former_source(source);
            }
            Self::StartLease(id) => lease::start(overlay, id).await?,
            Self::LeasesStarted => record.leases_started = true,
            // These no longer apply, because another update came first. `Bump` and `Format` were
            // handled above.
            Self::Skip { .. }
            | Self::Checkpoint { .. }
            | Self::FormerSource(_)
            | Self::Bump { .. }
            | Self::Format => {}
        }

        if record != before {
            record.version += 1;
            overlay.set_meta(META, record.encode_to_vec().into());
        }
        overlay.standby = Some(record);
        Ok(())
    }

    /// Fails unless a standby with this `record` accepts the update.
    ///
    /// Three updates are accepted only after the promotion, and the others only before it. A
    /// standby that no longer matches its source copies nothing more, but can still change its
    /// phase.
    fn check_allowed(&self, record: &StandbyRecord) -> Result<()> {
        let needs_promotion = matches!(
            self,
            Self::StartLease(_) | Self::LeasesStarted | Self::FormerSource(_)
        );
        if record.is_promoted() != needs_promotion {
            return Err(Error::NotStandby);
        }

        let is_allowed_after_mismatch = needs_promotion || matches!(self, Self::Step(_));
        if record.mismatch() != Mismatch::None && !is_allowed_after_mismatch {
            return Err(Error::Diverged);
        }
        Ok(())
    }
}

/// Makes the changes that go with the promotion, which `step` has just recorded in `record`.
async fn promote(overlay: &mut Overlay, record: &StandbyRecord, step: Step) -> Result<()> {
    // This standby may have been recovered from some of its members. The others may have been
    // promoted before, and have served revisions that this keyspace has not reached. The recovery
    // has recorded a floor, to which the revision is raised so that those are not used again.
    let recovery_floor = identity::floor(overlay.meta(META_FLOOR).await?)?;

    // A new copy of the source may be under way. Clear its record, because it must not replace a
    // keyspace that has accepted writes.
    overlay.set_meta(META_NEW_COPY, Bytes::new());
    // A copy of kine lacks this key, and a kube-apiserver that has seen it panics if it is missing.
    if !record.can_fence() {
        overlay.put("compact_rev_key".into(), "0".into(), 0).await?;
        overlay.end_transaction();
    }

    match step {
        Step::Force { bump: 0, .. } => set_floor(overlay, 0),
        Step::Force { floor, .. } => skip_to(overlay, floor.max(recovery_floor)),
        _ => skip_to(overlay, recovery_floor),
    }
    Ok(())
}

fn set_floor(overlay: &mut Overlay, floor: i64) {
    overlay.set_meta(META_FLOOR, Bytes::copy_from_slice(&floor.to_be_bytes()));
}

/// Advances to `revision` without any change, and marks all history before it as compacted.
fn skip_to(overlay: &mut Overlay, revision: i64) {
    if revision > overlay.state.revision {
        overlay.state.revision = revision;
        overlay.state.compacted = revision;
    }
}

/// Applies the changes of one revision of the source, unless this keyspace has it already.
async fn copy_revision(overlay: &mut Overlay, changes: &[KeyValue]) -> Result<()> {
    let next = overlay.state.revision + 1;
    let Some(first) = changes.first().filter(|kv| kv.mod_revision >= next) else {
        return Ok(());
    };
    if first.mod_revision > next {
        // The previous revision has failed or was deferred.
        return Err(Error::Timeout);
    }

    // Check that the change follows from this keyspace's version of the key: a put with version 4
    // needs version 3, and a deletion needs a live key. Only the first change is checked, because a
    // transaction cannot fail once it has made a change.
    let version = overlay.get(&first.key).await?.map_or(0, |kv| kv.version);
    let is_next_version = first.version == version + 1;
    let deletes_live_key = first.version == 0 && version != 0;
    if !is_next_version && !deletes_live_key {
        return Err(Error::Diverged);
    }

    for (index, changes) in changes.chunks(READ_KEYS).enumerate() {
        if overlay.is_too_large() {
            break;
        }
        if overlay.is_step_over() {
            overlay.end_step().await?;
        }
        if index > 0 {
            prefetch(overlay, changes).await?;
        }
        for kv in changes {
            if overlay.is_step_full() {
                overlay.end_step().await?;
            }
            copy_change(overlay, kv).await?;
        }
    }
    overlay.end_transaction();
    Ok(())
}

async fn prefetch(overlay: &mut Overlay, changes: &[KeyValue]) -> Result<()> {
    // Reads from memory or a local disk never suspend, so a large revision would keep other tasks
    // from running on this thread.
    tokio::task::yield_now().await;
    overlay.check_deadline()?;

    let keys = Vec::from_iter(changes.iter().map(|kv| kv.key.clone()));
    if keys.is_sorted() {
        overlay.prefetch_neighbors(&keys).await?;
    }
    overlay.prefetch(keys, Vec::new()).await
}

async fn copy_change(overlay: &mut Overlay, kv: &KeyValue) -> Result<()> {
    if kv.version == 0 {
        if let Some(before) = overlay.get(&kv.key).await? {
            overlay.delete(kv.key.clone(), &before);
            overlay.tally.add_deletes(1);
        }
        return Ok(());
    }

    // Without a lease record, the key would never expire.
    if kv.lease != 0 && overlay.lease(kv.lease).await?.is_none() {
        overlay.set_lease(kv.lease, Some(lease::placeholder()));
    }
    overlay.tally.add_put();
    let put = overlay.put(kv.key.clone(), kv.value.clone(), kv.lease);
    put.await.map(drop)
}

async fn copy_rules(overlay: &mut Overlay, rules: &Rules) -> Result<()> {
    let previous = overlay.rules().await?;
    if rules.state.is_after(previous.state) {
        let mut rules = rules.clone();
        // Disabling authentication ends all simple tokens, and it takes one revision. If the
        // visible changes do not account for all new revisions, it may have been disabled and
        // enabled again, so the secret is replaced.
        let revisions = rules.state.revision - previous.state.revision;
        let stayed_enabled = previous.state.enabled && revisions <= rules.changes_since(&previous);
        rules.secret = if stayed_enabled {
            previous.secret.clone()
        } else {
            new_secret()
        };
        overlay.set_rules(&previous, rules);
    }
    Ok(())
}
