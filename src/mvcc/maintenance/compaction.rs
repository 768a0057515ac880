//! Compaction: discards the history before a revision.
//!
//! The sequencer first commits the compacted revision, after which older revisions are rejected.
//! Deletion then runs in bounded batches, off the write path. It scans the history between the
//! previous compaction and this one. Each change there supersedes the previous version of its key,
//! and the previous compaction has already removed anything older. The cost is therefore
//! proportional to the number of changes, not to the amount of stored data. On a store that packs
//! appended records, deletion uses a [`Lookahead`]. Progress is written with each batch, so an
//! interrupted compaction resumes where it stopped.
//!
//! The *target* is the revision to which a compaction compacts. A *tombstone* is a change that
//! deletes a key. Suppose that a key is put at revisions 3 and 5 and deleted at 8. A compaction to
//! 8 deletes both puts. It keeps the tombstone, because a watch may still start at revision 8. The
//! next compaction examines revision 8 again, and deletes the tombstone.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::retention::{
    self, HoldStatus, Holders, META_PROGRESS, META_TARGET, PAGE, Progress,
};
use crate::mvcc::keyspace::{Change, Layout, Replaced, Revision, blob, changes, clock};
use crate::mvcc::stats::Stats;
use crate::mvcc::watch::Hub;
use crate::store::{ApplyError, Batch, Consistency, Direction, Op, PageLimit, View};
use bytes::Bytes;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The limits of a lookahead. The item limit is small in unit tests so that they reach it.
const AHEAD: PageLimit = PageLimit {
    items: if cfg!(test) { 10 } else { 64 * 1024 },
    bytes: 16 << 20,
};
/// The time limit of a lookahead, so that the view lasts for the remaining reads.
const AHEAD_TIME: Duration = Duration::from_secs(1);
/// A deletion batch ends after this many bytes of large values. A store that keeps them in its
/// tables reads them to delete them, and blocks writes while it does. FoundationDB does not, and has
/// no such limit.
pub(crate) const LARGE_VALUES_BYTES: u64 = 16 << 20;
/// The pause after each batch, which lets client writes through.
const BATCH_PAUSE: Duration = Duration::from_millis(1);
/// The delay before deletion starts when there are several servers. A slightly lagging server can
/// then still read the events that its watchers need, so they are not canceled.
pub(crate) const DELETION_DELAY: Duration = Duration::from_secs(1);
/// How long deletion waits for watchers that are still reading the compacted history.
pub(crate) const WATCHERS_WAIT_MAX: Duration = Duration::from_secs(30);
/// How often it checks whether they have finished.
const WATCHERS_INTERVAL: Duration = Duration::from_millis(50);
/// How often a server polls the leader's deletion progress, in addition to change notifications.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(500);
/// How long the leader may make no progress before requests waiting on other servers fail.
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_secs(120);
/// Delay before a failed batch is retried.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// The result of reading ahead in the history, to find the changes that later ones replace.
///
/// On a store that [packs](crate::store::Store::packs) records, compaction clears each pack that it
/// passes, and rewrites the changes that it keeps as single records. If a key is put at revisions 3
/// and 5, it would rewrite the first put only to delete it on reaching the second. With a
/// lookahead, it already knows at revision 3 that the put is replaced, and deletes it there.
pub(crate) struct Lookahead {
    /// Where the scan started. Every change in `from..at` that is in `obsolete` was deleted when
    /// compaction passed it.
    from: Revision,
    /// The next change that compaction examines.
    at: Revision,
    /// The exclusive end of the scanned changes.
    until: Revision,
    /// The changes from `from` on that a scanned change replaces.
    obsolete: HashSet<Revision>,
}

impl Lookahead {
    /// Scans the changes from `from` through revision `target`, or until a limit is reached.
    async fn scan(view: &View, layout: &Layout, from: Revision, target: i64) -> Result<Self> {
        let mut ahead = Self {
            from,
            at: from,
            until: from,
            obsolete: HashSet::new(),
        };
        let started_at = Instant::now();
        let mut count = 0;
        let mut bytes = 0;
        let mut start = layout.history(from);

        loop {
            let (page, next) = changes::page(view, layout, &start, target).await?;
            for (revision, change) in page {
                count += 1;
                bytes += change.key.len() + change.value_bytes();
                if let Some(replaced) = change.replaced
                    && replaced.revision >= from
                {
                    ahead.obsolete.insert(replaced.revision);
                }
                ahead.until = revision.next();
                if count >= AHEAD.items || bytes >= AHEAD.bytes {
                    return Ok(ahead);
                }
            }

            match next {
                Some(_) if started_at.elapsed() >= AHEAD_TIME => return Ok(ahead),
                Some(next) => start = next,
                None => {
                    ahead.until = Revision::first_of(target + 1);
                    return Ok(ahead);
                }
            }
        }
    }
}

/// Returns the write that marks a compaction as finished.
#[cfg(test)]
pub fn finished(layout: &Layout, revision: i64) -> Op {
    let progress = Progress {
        complete: revision,
        next: Revision::first_of(revision),
    };
    progress.write(layout)
}

/// The status of physical deletion.
#[derive(Debug)]
pub struct Deletion {
    /// The revision up to which deletion is complete.
    pub complete: i64,
    /// The error of the last attempt, if a retry is unlikely to succeed.
    pub failure: Option<Error>,
}

/// Waits until deletion is complete up to `revision`.
pub async fn wait(mut deletion: watch::Receiver<Deletion>, revision: i64) -> Result<()> {
    let is_over = |deletion: &Deletion| deletion.complete >= revision || deletion.failure.is_some();
    let status = deletion.wait_for(is_over).await;
    let status = status.map_err(|_| Error::Stopped)?;
    match &status.failure {
        Some(failure) if status.complete < revision => Err(failure.clone()),
        _ => Ok(()),
    }
}

/// Deletes compacted history while this server is the leader, and otherwise tracks the leader's
/// progress. `hub` provides the compacted revision, and `done` notifies requests that wait
/// for a physical compaction.
pub async fn delete_forever(
    mut job: Job,
    hub: Arc<Hub>,
    stats: Arc<Stats>,
    done: watch::Sender<Deletion>,
) {
    let mut compactions = hub.compactions();
    let mut target = i64::MIN;
    let mut deleting_since = Instant::now();
    let mut ahead = None;
    let mut leader_progress = None;
    let mut holders = Holders::new();

    loop {
        let finished = done.borrow().complete;
        if finished >= target {
            match compactions
                .wait_for(|compacted| *compacted > finished)
                .await
            {
                Ok(compacted) => target = *compacted,
                Err(_) => return,
            }

            let earliest = Instant::now() + DELETION_DELAY;
            Box::pin(wait_for_watchers(&job, &hub, target)).await;
            if job.has_peers() {
                tokio::time::sleep_until(earliest).await;
            }
            deleting_since = Instant::now();
        }

        let complete = if job.leads() {
            delete_page(&job, target, &mut ahead, &mut holders).await
        } else {
            wait_for_leader(&mut job, target, &mut leader_progress, &mut holders).await
        };
        match complete {
            Ok(complete) if complete >= target => {
                stats.count_compaction(deleting_since.elapsed(), clock::now_ms());
                job.store.announce_deletion();
                done.send_replace(Deletion {
                    complete,
                    failure: None,
                });
                tracing::info!(revision = complete, "compaction finished");
            }
            Ok(_) => {
                done.send_if_modified(|deletion| deletion.failure.take().is_some());
                // Let client writes through.
                tokio::time::sleep(BATCH_PAUSE).await;
            }
            Err(error) => {
                tracing::warn!(%error, "compaction failed; retrying");
                let pause = pause_after(&error, RETRY_PAUSE);
                if !error.is_transient() {
                    done.send_modify(|deletion| deletion.failure = Some(error));
                }
                tokio::time::sleep(pause).await;
            }
        }
    }
}

/// Keeps the history up to `target` while this server's watchers [are owed](Hub::owes) a part of it.
async fn wait_for_watchers(job: &Job, hub: &Hub, target: i64) {
    let Job { store, layout, .. } = job;
    let deadline = Instant::now() + WATCHERS_WAIT_MAX;
    let mut held_at: Option<Instant> = None;
    while Instant::now() < deadline && hub.owes(target).await {
        // Another server may be the one that deletes.
        if job.has_peers()
            && held_at.is_none_or(|held_at| held_at.elapsed() >= retention::HOLD_RENEWAL_INTERVAL)
        {
            held_at = Some(Instant::now());
            if let Err(error) = retention::hold(store, layout, job.writer).await {
                tracing::debug!(%error, "failed to pause compaction for watchers");
            }
        }
        tokio::time::sleep(WATCHERS_INTERVAL).await;
    }

    if held_at.is_some() {
        // If this fails, the hold expires.
        let _ = retention::release(store, layout, job.writer).await;
    }
}

/// Applies one deletion batch of a compaction to `target`, and returns the revision up to which
/// deletion is complete.
///
/// The batch is guarded by the progress it starts from. If two servers delete at once, one succeeds
/// and the other reloads, and a delayed batch cannot move the progress backwards.
pub(crate) async fn delete_page(
    job: &Job,
    target: i64,
    ahead: &mut Option<Lookahead>,
    holders: &mut Holders,
) -> Result<i64> {
    let layout = &job.layout;
    let view = job.store.view(Consistency::Linearizable).await?;
    let (stored, holds, last_target) = tokio::try_join!(
        Progress::load(&view, layout),
        retention::check_holds(&view, layout, holders),
        retention::target(&view, layout),
    )?;
    let before = stored.unwrap_or(Progress::START);
    if before.complete >= target {
        return Ok(before.complete);
    }
    // A server that knew of a later compaction got past this target without finishing.
    if before.next >= Revision::first_of(target + 1) {
        return Ok(target);
    }
    let HoldStatus::Released { clear_expired } = holds else {
        // A reader still holds the history, so nothing may be deleted yet.
        tokio::time::sleep(FOLLOW_INTERVAL).await;
        return Ok(before.complete);
    };

    let target = choose_target(target, last_target, before.next);

    // Discard the lookahead if another server advanced the progress, because it deleted different
    // changes.
    let reusable = ahead
        .take()
        .filter(|ahead| ahead.at == before.next && ahead.at < ahead.until);
    *ahead = match reusable {
        None if job.store.packs() => {
            Some(Lookahead::scan(&view, layout, before.next, target).await?)
        }
        reusable => reusable,
    };

    let (mut ops, after) = plan_deletions(&view, layout, before, target, ahead.as_ref()).await?;
    ops.extend(clear_expired);
    ops.push(after.write(layout));
    let record = Bytes::copy_from_slice(&target.to_be_bytes());
    ops.push(Op::Set(layout.meta(META_TARGET), record));
    let batch = Batch {
        id: job.batch_id(),
        guard: Some(Progress::guard(stored, layout)),
        ops,
    };

    if !job.leads() {
        return Ok(before.complete);
    }
    match job.store.apply(batch).await {
        Ok(()) => {
            if after.complete >= target {
                *ahead = None;
            } else if let Some(ahead) = ahead {
                ahead.at = after.next;
            }
            Ok(after.complete)
        }
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(before.complete),
        Err(error) => Err(error.into()),
    }
}

/// Returns the target of the next deletion batch. That is `requested`, unless an interrupted
/// compaction must be finished first. `last_target` is the target of the previous batch, and `next`
/// is the first change that it did not examine.
fn choose_target(requested: i64, last_target: Option<i64>, next: Revision) -> i64 {
    let Some(last_target) = last_target else {
        return requested;
    };

    // Suppose that a compaction to 500 stopped halfway through the changes of revision 500. It has
    // kept the tombstones in the first half, and a compaction to 900 that continued from there
    // would never delete them. Finishing the first one moves `next` back to the start of 500.
    let stopped_within_target = last_target == next.main && next.sub > 0;

    // Suppose that another server began a compaction to 900, and this one knows only of 500. The
    // other's lookahead may have deleted a version that was replaced at 700, and so was still
    // current at 500. Deletion must then continue to 900, where that version is not needed.
    let had_later_target = last_target > requested;

    if stopped_within_target || had_later_target {
        last_target
    } else {
        requested
    }
}

/// The leader's deletion progress, as another server last read it.
struct LeaderProgress {
    progress: Progress,
    /// Since when the leader has made no progress, although no hold has stopped it.
    unchanged_since: Instant,
}

/// Waits for the leader to make progress towards `target`, or for the next poll. Returns the
/// revision up to which deletion was complete before the wait. The caller keeps `last` between
/// calls, so that a stalled leader is noticed.
async fn wait_for_leader(
    job: &mut Job,
    target: i64,
    last: &mut Option<LeaderProgress>,
    holders: &mut Holders,
) -> Result<i64> {
    let previous = last.take();
    // Subscribe before reading, so that any later write ends the wait.
    let changed = job.store.changed(&job.layout.meta(META_PROGRESS));
    let view = job.store.view(Consistency::Linearizable).await?;
    let progress = Progress::load(&view, &job.layout).await?;
    let progress = progress.unwrap_or(Progress::START);
    if progress.complete >= target {
        return Ok(progress.complete);
    }

    // A leader that waits for a hold has not stalled.
    let holds = retention::check_holds(&view, &job.layout, holders).await?;
    let is_held = matches!(holds, HoldStatus::Held);
    let unchanged_since = match previous {
        Some(previous) if previous.progress == progress && !is_held => previous.unchanged_since,
        _ => Instant::now(),
    };
    if unchanged_since.elapsed() >= STALL_TIMEOUT {
        return Err(Error::NotDeleted);
    }
    *last = Some(LeaderProgress {
        progress,
        unchanged_since,
    });

    tokio::select! {
        () = changed => {}
        Ok(()) = job.leadership.changed() => {}
        () = tokio::time::sleep(FOLLOW_INTERVAL) => {}
    }
    Ok(progress.complete)
}

/// Returns the next deletions of a compaction to `target`, and the progress after them.
///
/// It examines one page of changes. Each change can make two history records unnecessary: that of
/// the version it replaces, and its own. Their index entries and blobs are deleted too.
async fn plan_deletions(
    view: &View,
    layout: &Layout,
    progress: Progress,
    target: i64,
    ahead: Option<&Lookahead>,
) -> Result<(Vec<Op>, Progress)> {
    let start = layout.history(progress.next);
    let target_end = Revision::first_of(target + 1);
    let mut end = ahead.map_or(target_end, |ahead| ahead.until);
    let limit = changes::unless_distant(view, PAGE);
    let page = view
        .scan(&start, &layout.history(end), limit, Direction::Forward)
        .await?;
    let mut changes = Vec::with_capacity(page.items.len());
    for (store_key, record) in page.items {
        let revision = layout.history_revision(&store_key)?;
        changes.push((store_key, revision, Change::decode(revision, record)?));
    }

    // Only the record of a replaced version has the ID of its blob, so read those records together.
    let keys = replaced_blob_keys(layout, &changes, ahead);
    let mut blob_records = view.get_many(&keys).await?.into_iter();

    let mut ops = Vec::new();
    let mut history_keys = Vec::new();
    let mut blobs = Vec::new();
    let mut large_bytes = 0;

    for (store_key, revision, change) in changes {
        // Delete the previous version of the key. `blob_records` has one item for each such version
        // that is still stored and has a blob, in the order of this loop.
        let mut previous_put = None;
        if let Some(replaced) = change.replaced {
            if is_still_stored(&replaced, ahead) {
                if replaced.is_blob
                    && let Some(record) = blob_records.next().flatten()
                {
                    previous_put = Change::decode(replaced.revision, record)?.put;
                }
                history_keys.push(layout.history(replaced.revision));
            }
            // Only some versions have an index entry.
            if change.may_replace_indexed() {
                ops.push(Op::Clear(layout.index(&change.key, replaced.revision)));
            }
        }

        // Delete this change itself if a later one replaces it, or if it is a tombstone before the
        // target.
        let is_obsolete = ahead.is_some_and(|ahead| ahead.obsolete.contains(&revision));
        let is_old_tombstone = change.put.is_none() && revision.main < target;
        if is_obsolete || is_old_tombstone {
            history_keys.push(store_key);
        }
        if is_old_tombstone {
            ops.push(Op::Clear(layout.index(&change.key, revision)));
        }

        // Delete the blobs of the puts that the two steps above have deleted.
        let obsolete_put = if is_obsolete { change.put } else { None };
        let deleted_puts = previous_put.into_iter().chain(obsolete_put);
        for blob in deleted_puts.filter_map(|put| put.value.blob()) {
            // The chunks may be corrupt, so the store must not have to read them.
            if view.reads_cleared_ranges() {
                ops.extend(blob::clear_chunks(layout, blob));
            } else {
                blobs.push(blob);
            }
            large_bytes += blob.len_bytes;
        }

        // If the batch cannot cover all changes up to `end`, it ends after the last one examined.
        let is_full = large_bytes >= LARGE_VALUES_BYTES && !view.is_distant();
        if page.more || is_full {
            end = revision.next();
        }
        if is_full {
            break;
        }
    }

    ops.extend(blob::clear_runs(layout, blobs));
    let end_key = layout.history(end);
    ops.extend(view.prune(&start, &end_key, history_keys).await?);

    let progress = if end == target_end {
        // The next compaction starts at `target` again, to delete the tombstones kept there.
        Progress {
            complete: target,
            next: Revision::first_of(target),
        }
    } else {
        Progress {
            next: end,
            ..progress
        }
    };
    Ok((ops, progress))
}

/// Returns whether the record of a replaced version has yet to be deleted. Those within the
/// lookahead were already deleted when compaction passed them.
fn is_still_stored(replaced: &Replaced, ahead: Option<&Lookahead>) -> bool {
    ahead.is_none_or(|ahead| replaced.revision < ahead.from)
}

/// Returns the history keys of the stored versions with blobs that `changes` replace, in order.
fn replaced_blob_keys(
    layout: &Layout,
    changes: &[(Bytes, Revision, Change)],
    ahead: Option<&Lookahead>,
) -> Vec<Bytes> {
    changes
        .iter()
        .filter_map(|(.., change)| change.replaced)
        .filter(|replaced| replaced.is_blob && is_still_stored(replaced, ahead))
        .map(|replaced| layout.history(replaced.revision))
        .collect()
}
