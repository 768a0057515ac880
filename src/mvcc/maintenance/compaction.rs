//! Compaction: forgetting what happened before a revision.
//!
//! The compacted revision is committed first, by the sequencer; from then on older revisions
//! are refused. Deletion follows in bounded batches off the write path. It walks the history
//! between the last compaction and this one: every change there supersedes the version of its
//! key before it, and nothing older is left, for the compaction before has seen to that. So it
//! costs what has changed, not what is stored. Where a store packs what is appended, it looks ahead
//! first ([`Ahead`]). How far it came is written with each batch: a
//! compaction that is killed goes on where it was.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::{Change, Layout, Replaced, Revision};
use crate::mvcc::keyspace::{blob, identity};
use crate::mvcc::read;
use crate::mvcc::read::changes;
use crate::mvcc::write::overlay::Scratch;
use crate::mvcc::write::publish::Feed;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::{Call, Request};
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store, StoreError,
    View,
};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The metadata record that says up to where deletion has come.
const META_PROGRESS: &str = "compaction progress";
/// The metadata record that says which revision the last batch of deletions was to compact to.
const META_TARGET: &str = "compaction target";
/// What the metadata records begin with that say when somebody held deletion last, in ms since 1970.
const META_HELD: &str = "compaction held/";
/// The metadata record that says which revision was the newest when: of each sample the time, in ms since 1970 by the
/// clock of the keyspace, and the revision.
const META_SAMPLES: &str = "compaction samples";
/// Changes looked at for one batch of deletions.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};
/// How far a compaction looks ahead: so many changes, or so many bytes of them. In tests of this crate
/// not far, so that they meet the end of it.
const AHEAD: PageLimit = PageLimit {
    items: if cfg!(test) { 10 } else { 64 * 1024 },
    bytes: 16 << 20,
};
/// And for how long, so that the view lasts for what follows.
const AHEAD_TIME: Duration = Duration::from_secs(1);
/// Bytes of large values after which a batch of deletions ends: a store that has them in its tables reads them for
/// that, and writes wait meanwhile.
pub(crate) const LARGE_VALUES_BYTES: u64 = 16 << 20;
/// Pause after a batch, so that writes go in between.
const BATCH_PAUSE: Duration = Duration::from_millis(1);
/// How long deletion waits where there are several servers, for one that lags a little: it still
/// finds what its watchers have not seen, and a compaction does not end them. Tests of this crate wait less.
pub(crate) const DELETION_DELAY: Duration =
    Duration::from_millis(if cfg!(test) { 300 } else { 1000 });
/// How often a server that waits for another one looks how far that has come, beside being told.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(500);
/// How long a server that leads may delete nothing, until those who wait for it elsewhere are told.
pub(crate) const STALLED: Duration = Duration::from_secs(120);
/// How long deletion waits after it was seen to be [held](hold) anew.
const HELD: Duration = Duration::from_secs(15);
/// How often somebody tries to hold it while others write how far they have come.
const HOLD_ATTEMPTS: usize = 100;
/// Pause before a failed batch is tried again.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// How often compaction by number of revisions looks.
const REVISION_INTERVAL: Duration = Duration::from_secs(300);
/// How finely compaction by age knows when a revision was: a tenth of the age, within bounds.
const PERIODIC_SAMPLES: u32 = 10;
const MIN_SAMPLE_INTERVAL: Duration = Duration::from_millis(100);
const MAX_SAMPLE_INTERVAL: Duration = Duration::from_secs(300);
/// Samples of one age, at most, however long that is and however often the keyspace is opened.
const SAMPLES_MAX: i64 = 100;
/// What one takes in its record.
const SAMPLE_BYTES: usize = 16;

/// When old revisions are compacted without being asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AutoCompaction {
    /// Never.
    Off,
    /// Revisions older than this.
    Periodic(Duration),
    /// All but the newest this many revisions.
    Revisions(i64),
}

/// Makes `revision` the oldest that can be read; answers the newest.
pub fn begin(scratch: &mut Scratch, revision: i64) -> Result<i64> {
    if revision <= scratch.state.compacted {
        return Err(Error::Compacted);
    }
    if revision > scratch.state.revision {
        return Err(Error::FutureRevision);
    }
    scratch.state.compacted = revision;
    Ok(scratch.state.revision)
}

/// How far deletion has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Progress {
    /// The compaction up to this revision is finished.
    complete: i64,
    /// The next change to look at. What a finished compaction looked at last is looked at again
    /// by the next one: a deletion at the compacted revision itself stays until then.
    next: Revision,
}

impl Progress {
    /// Before the first compaction.
    const START: Self = Self {
        complete: -1,
        next: Revision { main: 0, sub: 0 },
    };

    async fn load(view: &View, layout: &Layout) -> Result<Option<Self>> {
        let Some(mut record) = view.get(&layout.meta(META_PROGRESS)).await? else {
            return Ok(None);
        };
        if record.len() != 20 {
            return Err(Error::CorruptRecord {
                subspace: 'm',
                detail: "compaction progress of a wrong length",
            });
        }
        Ok(Some(Self {
            complete: record.get_i64(),
            next: Revision {
                main: record.get_i64(),
                sub: record.get_u32(),
            },
        }))
    }

    fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(20);
        out.put_i64(self.complete);
        out.put_i64(self.next.main);
        out.put_u32(self.next.sub);
        out.freeze()
    }

    fn write(&self, layout: &Layout) -> Op {
        Op::Set(layout.meta(META_PROGRESS), self.encode())
    }

    /// For what is written only as long as this is how far it has come.
    fn guard(stored: Option<Self>, layout: &Layout) -> Guard {
        Guard {
            key: layout.meta(META_PROGRESS),
            expected: stored.map(|progress| progress.encode()),
        }
    }
}

/// Says that there was no compaction yet. Without a record, a deletion that goes on while its instance is
/// removed would find nothing that forbids it.
pub fn none(layout: &Layout) -> Op {
    Progress::START.write(layout)
}

/// The revision up to which superseded versions are deleted.
pub async fn complete(view: &View, layout: &Layout) -> Result<i64> {
    let progress = Progress::load(view, layout).await?;
    Ok(progress.unwrap_or(Progress::START).complete)
}

/// The first change whose predecessor may still have to be deleted.
pub async fn next(view: &View, layout: &Layout) -> Result<Revision> {
    let progress = Progress::load(view, layout).await?;
    Ok(progress.unwrap_or(Progress::START).next)
}

/// Keeps compactions from deleting anything for a while, so that the history can be read in several views;
/// `holder` is a number of the caller's own. They are not kept from being asked for.
pub async fn hold(store: &Store, layout: &Layout, holder: u64) -> Result<()> {
    for _ in 0..HOLD_ATTEMPTS {
        let now = Bytes::copy_from_slice(&now_ms().to_be_bytes());
        let view = store.view(Consistency::Linearizable).await?;
        let before = match Progress::load(&view, layout).await {
            Ok(Some(before)) => before,
            Ok(None) => return Ok(()),
            Err(Error::Store(StoreError::ViewExpired)) => continue,
            Err(error) => return Err(error),
        };
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: Some(Progress::guard(Some(before), layout)),
            ops: vec![Op::Set(held(layout, holder), now)],
        };
        match store.apply(batch).await {
            Ok(()) => return Ok(()),
            Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let sentence = "a compaction deletes history too fast to be held";
    Err(StoreError::Unavailable(sentence.into()).into())
}

/// Lets them go on.
pub async fn release(store: &Store, layout: &Layout, holder: u64) -> Result<()> {
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Clear(held(layout, holder))],
    };
    Ok(store.apply(batch).await?)
}

fn held(layout: &Layout, holder: u64) -> Bytes {
    layout.meta(&format!("{META_HELD}{holder:016x}"))
}

/// The records of those who hold deletion, and since when this server has known each as it is. What time they name
/// is not heeded: it is by the clocks of others.
pub(crate) type Holders = HashMap<(Bytes, Bytes), Instant>;

/// What those have left behind who held deletion and hold it no more; `None` if somebody does.
async fn released(view: &View, layout: &Layout, holders: &mut Holders) -> Result<Option<Vec<Op>>> {
    let (start, end) = (held(layout, 0), held(layout, u64::MAX));
    let found = view.scan(&start, &end, PAGE, Direction::Forward).await?;
    let known = std::mem::take(holders);
    holders.extend(found.items.into_iter().map(|record| {
        let since = known.get(&record).copied();
        (record, since.unwrap_or_else(Instant::now))
    }));
    let is_held = holders.values().any(|since| since.elapsed() < HELD);
    let clear = |(key, _): &(Bytes, Bytes)| Op::Clear(key.clone());
    Ok((!is_held).then(|| holders.keys().map(clear).collect()))
}

/// What the next changes replace. Where the store [packs](crate::store::Store::packs), each change that a
/// compaction passes and does not delete is written again, so it looks ahead which ones it can.
pub(crate) struct Ahead {
    /// Every change from here to `at` that is among `replaced` has been deleted when it was passed.
    from: Revision,
    at: Revision,
    until: Revision,
    replaced: HashSet<Revision>,
}

impl Ahead {
    /// Of changes from one on, up to the revision `target` or until there are enough.
    async fn look(view: &View, layout: &Layout, from: Revision, target: i64) -> Result<Self> {
        let mut ahead = Self {
            from,
            at: from,
            until: from,
            replaced: HashSet::new(),
        };
        let begin = Instant::now();
        let (mut count, mut bytes) = (0, 0);
        let mut start = layout.history(from);
        loop {
            let (page, next) = changes::page(view, layout, &start, target).await?;
            for (revision, change) in page {
                count += 1;
                bytes += change.key.len() + change.value_bytes();
                let replaced = change.replaced.map(|it| it.revision);
                ahead.replaced.extend(replaced.filter(|it| *it >= from));
                ahead.until = revision.next();
                if count >= AHEAD.items || bytes >= AHEAD.bytes {
                    return Ok(ahead);
                }
            }
            match next {
                Some(_) if begin.elapsed() >= AHEAD_TIME => return Ok(ahead),
                Some(next) => start = next,
                None => {
                    ahead.until = Revision::first_of(target + 1);
                    return Ok(ahead);
                }
            }
        }
    }
}

/// Says that a compaction is finished.
#[cfg(test)]
pub fn finished(layout: &Layout, revision: i64) -> Op {
    let progress = Progress {
        complete: revision,
        next: Revision::first_of(revision),
    };
    progress.write(layout)
}

/// Whether all is there yet that happened from a revision on.
pub async fn is_whole_from(view: &View, layout: &Layout, revision: i64) -> Result<bool> {
    Ok(next(view, layout).await? <= Revision::first_of(revision))
}

/// What has come of deleting.
#[derive(Debug)]
pub struct Deletion {
    /// The revision up to which everything is deleted.
    pub complete: i64,
    /// Why the last attempt to go on has failed, if the next one will hardly do better.
    pub failure: Option<Error>,
}

/// Waits until everything is deleted up to a revision.
pub async fn wait(mut deletion: watch::Receiver<Deletion>, revision: i64) -> Result<()> {
    let is_over = |it: &Deletion| it.complete >= revision || it.failure.is_some();
    let ended = deletion.wait_for(is_over).await;
    let ended = ended.map_err(|_| Error::Stopped)?;
    match &ended.failure {
        Some(failure) if ended.complete < revision => Err(failure.clone()),
        _ => Ok(()),
    }
}

/// Whether an error passes by itself, so that who waits need not hear of it.
fn is_passing(error: &Error) -> bool {
    matches!(
        error,
        Error::NoLeader | Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))
    )
}

/// Deletes what compactions leave behind, while this server leads, and follows how far another
/// server has come, while it does not. `compactions` brings the compacted revision; `done` tells those
/// who wait for a physical compaction.
pub async fn delete_forever(
    mut job: Job,
    mut compactions: watch::Receiver<i64>,
    done: watch::Sender<Deletion>,
) {
    let mut target = i64::MIN;
    let (mut ahead, mut last, mut holders) = (None, None, Holders::new());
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
            if job.has_company() {
                tokio::time::sleep(DELETION_DELAY).await;
            }
        }
        let complete = if job.leads() {
            delete_page(&job, target, &mut ahead, &mut holders).await
        } else {
            follow(&mut job, target, &mut last, &mut holders).await
        };
        match complete {
            Ok(complete) if complete >= target => {
                done.send_replace(Deletion {
                    complete,
                    failure: None,
                });
                tracing::info!(revision = complete, "compaction finished");
            }
            Ok(_) => {
                done.send_if_modified(|deletion| deletion.failure.take().is_some());
                // So that writes go in between.
                tokio::time::sleep(BATCH_PAUSE).await;
            }
            Err(error) => {
                tracing::warn!(%error, "compaction will be tried again");
                let pause = pause_after(&error, RETRY_PAUSE);
                if !is_passing(&error) {
                    done.send_modify(|deletion| deletion.failure = Some(error));
                }
                tokio::time::sleep(pause).await;
            }
        }
    }
}

/// Makes one batch of deletions for a compaction to `target`; answers the revision to which
/// everything is deleted.
///
/// The batch is guarded by the progress it goes on from. Of two servers that both delete one
/// goes on and the other looks again, and an old batch cannot turn the progress back.
pub(crate) async fn delete_page(
    job: &Job,
    target: i64,
    ahead: &mut Option<Ahead>,
    holders: &mut Holders,
) -> Result<i64> {
    let layout = &job.layout;
    let view = job.store.view(Consistency::Linearizable).await?;
    let stored = Progress::load(&view, layout).await?;
    let before = stored.unwrap_or(Progress::START);
    if before.complete >= target {
        return Ok(before.complete);
    }
    // A server that knew of a later one came further, and was not finished.
    if before.next >= Revision::first_of(target + 1) {
        return Ok(target);
    }
    let Some(released) = released(&view, layout, holders).await? else {
        tokio::time::sleep(FOLLOW_INTERVAL).await;
        return Ok(before.complete);
    };
    // A compaction leaves the deletions at its own revision to the next one, which begins with that revision. So one
    // that was left in the midst of it is finished first.
    let begun = view.get(&layout.meta(META_TARGET)).await?;
    let begun = begun.and_then(|mut record| record.try_get_i64().ok());
    let is_left = |begun: &i64| *begun == before.next.main && before.next.sub > 0;
    // So is one to a later revision: it has deleted versions that this one would take to be there.
    let target = begun
        .filter(|begun| is_left(begun) || *begun > target)
        .unwrap_or(target);
    // Another server may have gone on from there, and would have deleted others.
    let known = ahead
        .take()
        .filter(|it| it.at == before.next && it.at < it.until);
    *ahead = match known {
        None if job.store.packs() => Some(Ahead::look(&view, layout, before.next, target).await?),
        known => known,
    };
    let (mut ops, after) = doomed(&view, layout, before, target, ahead.as_ref()).await?;
    ops.extend(released);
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
            *ahead = ahead.take().filter(|_| after.complete < target);
            if let Some(ahead) = ahead {
                ahead.at = after.next;
            }
            Ok(after.complete)
        }
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(before.complete),
        Err(error) => Err(error.into()),
    }
}

/// Waits for the server that leads to come to `target`, or for a reason to look again; answers as
/// [`delete_page`] does. `last` is how far that server was at the last look, and since when.
async fn follow(
    job: &mut Job,
    target: i64,
    last: &mut Option<(Progress, Instant)>,
    holders: &mut Holders,
) -> Result<i64> {
    let before = last.take();
    // Before looking, so that what is written after the look ends the wait.
    let changed = job.store.changed(&job.layout.meta(META_PROGRESS));
    let view = job.store.view(Consistency::Linearizable).await?;
    let found = Progress::load(&view, &job.layout).await?;
    let found = found.unwrap_or(Progress::START);
    if found.complete < target {
        let is_held = released(&view, &job.layout, holders).await?.is_none();
        let since = match before {
            Some((before, since)) if before == found && !is_held => since,
            _ => Instant::now(),
        };
        if since.elapsed() >= STALLED {
            return Err(Error::NotDeleted);
        }
        *last = Some((found, since));
        tokio::select! {
            () = changed => {}
            Ok(()) = job.leadership.changed() => {}
            () = tokio::time::sleep(FOLLOW_INTERVAL) => {}
        }
    }
    Ok(found.complete)
}

/// The next deletions of a compaction to `target`, and how far it will have come with them.
async fn doomed(
    view: &View,
    layout: &Layout,
    progress: Progress,
    target: i64,
    ahead: Option<&Ahead>,
) -> Result<(Vec<Op>, Progress)> {
    let start = layout.history(progress.next);
    let last = Revision::first_of(target + 1);
    let mut end = ahead.map_or(last, |ahead| ahead.until);
    let page = view
        .scan(&start, &layout.history(end), PAGE, Direction::Forward)
        .await?;
    let dense_until = identity::dense_until(view, layout).await?;
    let mut changes = Vec::with_capacity(page.items.len());
    for (store_key, record) in page.items {
        let revision = layout.history_revision(&store_key)?;
        changes.push((store_key, revision, Change::decode(revision, record)?));
    }
    // What this compaction replaced and has passed is deleted.
    let is_there = |it: &Replaced| ahead.is_none_or(|ahead| it.revision < ahead.from);
    let replaced = changes.iter().filter_map(|(.., change)| change.replaced);
    let large = replaced.filter(|it| it.is_blob && is_there(it));
    let large = Vec::from_iter(large.map(|it| layout.history(it.revision)));
    let mut large = view.get_many(&large).await?.into_iter();
    let (mut ops, mut gone, mut large_bytes) = (Vec::new(), Vec::new(), 0);
    for (store_key, revision, change) in changes {
        let mut old = None;
        if let Some(replaced) = change.replaced {
            if is_there(&replaced) {
                if replaced.is_blob
                    && let Some(record) = large.next().flatten()
                {
                    old = Change::decode(replaced.revision, record)?.put;
                }
                gone.push(layout.history(replaced.revision));
            }
            if replaced.revision.main <= dense_until || change.may_replace_indexed() {
                ops.push(Op::Clear(layout.index(&change.key, replaced.revision)));
            }
        }
        let is_replaced = ahead.is_some_and(|ahead| ahead.replaced.contains(&revision));
        let is_old_deletion = change.put.is_none() && revision.main < target;
        if is_replaced || is_old_deletion {
            gone.push(store_key);
        }
        if is_old_deletion {
            ops.push(Op::Clear(layout.index(&change.key, revision)));
        }
        let own = change.put.filter(|_| is_replaced);
        for blob in old.into_iter().chain(own).filter_map(|it| it.value.blob()) {
            ops.push(blob::clear(layout, &blob));
            large_bytes += blob.len_bytes;
        }
        let is_full = large_bytes >= LARGE_VALUES_BYTES;
        if page.more || is_full {
            end = revision.next();
        }
        if is_full {
            break;
        }
    }
    ops.extend(view.prune(&start, &layout.history(end), gone).await?);
    let progress = match end == last {
        true => Progress {
            complete: target,
            next: Revision::first_of(target),
        },
        false => Progress {
            next: end,
            ..progress
        },
    };
    Ok((ops, progress))
}

/// Compacts by itself, while this server leads, as `mode` says.
pub async fn compact_automatically(
    mut job: Job,
    sequencer: Handle,
    feed: Arc<Feed>,
    mode: AutoCompaction,
    is_tenant: bool,
) {
    let interval = match mode {
        AutoCompaction::Off => return,
        AutoCompaction::Revisions(_) => REVISION_INTERVAL,
        AutoCompaction::Periodic(age) => {
            (age / PERIODIC_SAMPLES).clamp(MIN_SAMPLE_INTERVAL, MAX_SAMPLE_INTERVAL)
        }
    };
    while job.wait_to_lead().await {
        match compact_old(&job, &sequencer, &feed, mode, is_tenant).await {
            // Somebody else may have compacted further.
            Ok(()) | Err(Error::Compacted) => {}
            Err(Error::Stopped | Error::InstanceDeleted) => return,
            Err(error) => tracing::warn!(%error, "cannot compact"),
        }
        tokio::time::sleep(interval).await;
    }
}

/// Compacts what is old by `mode`, if anything is.
async fn compact_old(
    job: &Job,
    sequencer: &Handle,
    feed: &Feed,
    mode: AutoCompaction,
    is_tenant: bool,
) -> Result<()> {
    let revision = match mode {
        AutoCompaction::Off => return Ok(()),
        AutoCompaction::Revisions(keep) => feed.state().revision - keep,
        AutoCompaction::Periodic(age) => older_than(job, feed, age, is_tenant).await?,
    };
    if revision > feed.state().compacted.max(0) {
        let request = Call::of_server(Request::Compact(revision));
        sequencer.submit(request).await?;
        tracing::info!(revision, "compacted automatically");
    }
    Ok(())
}

/// The newest revision that is known to be of this age; 0: none is. Notes which one is the newest now, if that has
/// changed.
///
/// The samples are in the store, for no server may have a tenant's keyspace open for as long as that. Elsewhere those
/// from before this opening are not heeded: the clock may have been another one then.
async fn older_than(job: &Job, feed: &Feed, age: Duration, is_tenant: bool) -> Result<i64> {
    let Job { store, layout, .. } = job;
    let key = layout.meta(META_SAMPLES);
    let (view, state) = read::look(store, layout, Consistency::Linearizable).await?;
    let record = view.get(&key).await?.unwrap_or_default();
    let (now_ms, age_ms) = (feed.clock.now_ms(), age.as_millis() as i64);
    let since_ms = match is_tenant {
        true => i64::MIN,
        false => feed.clock.begun_ms(),
    };
    let samples = record.chunks_exact(SAMPLE_BYTES);
    let samples = samples.map(|mut sample| (sample.get_i64(), sample.get_i64()));
    // What is compacted needs none. Those of a time or a revision to come were noted by a wrong clock, or before the
    // store was put back.
    let mut samples = Vec::from_iter(samples.filter(|(at_ms, revision)| {
        *at_ms <= now_ms && (state.compacted + 1..=state.revision).contains(revision)
    }));
    let is_old = |at_ms: i64| at_ms <= now_ms - age_ms;
    let heeded = &samples[samples.partition_point(|(at_ms, _)| *at_ms < since_ms)..];
    let old = heeded.iter().rfind(|(at_ms, _)| is_old(*at_ms));
    let old = old.map_or(0, |(_, revision)| *revision);
    let noted = heeded.last().map_or(state.compacted, |(_, it)| *it);
    let last_ms = samples.last().map_or(i64::MIN, |(at_ms, _)| *at_ms);
    if state.revision > noted && last_ms <= now_ms - age_ms / SAMPLES_MAX {
        // Others may have had it open for longer and heed more. Of what is old the newest is enough for everybody.
        let newest_old = samples.iter().rposition(|(at_ms, _)| is_old(*at_ms));
        samples.drain(..newest_old.unwrap_or(0));
        samples.push((now_ms, state.revision));
        let mut record = BytesMut::with_capacity(samples.len() * SAMPLE_BYTES);
        for (at_ms, revision) in samples {
            record.put_i64(at_ms);
            record.put_i64(revision);
        }
        let progress = Progress::load(&view, layout).await?;
        let batch = Batch {
            id: job.batch_id(),
            // Nothing is to be left of an instance that is deleted, and that record goes with it.
            guard: Some(Progress::guard(progress, layout)),
            ops: vec![Op::Set(key, record.freeze())],
        };
        if let Err(error) = store.apply(batch).await {
            tracing::debug!(%error, "the newest revision is noted later");
        }
    }
    Ok(old)
}
