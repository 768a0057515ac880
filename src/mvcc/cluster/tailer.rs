//! Hears of what other servers have written.

use super::relay::{News, Relay, Relayed};
use crate::error::{Error, Result};
use crate::mvcc::cache::Intake;
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::{Change, Current, Revision, State};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::read;
use crate::mvcc::read::changes;
use crate::mvcc::tenant::usage::{CHANGE_BYTES, change_bytes};
use crate::mvcc::watch::Commit;
use crate::mvcc::write::publish::{Committed, Feed, NOWHERE};
use crate::mvcc::write::writer_record;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Consistency, View};
use bytes::Bytes;
use futures_util::FutureExt;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// How long the feed may take to be told of what the store shows, by who brings all of it along: this
/// server's own sequencer, or the server that leads.
const TOLD_GRACE: Duration = Duration::from_millis(100);
/// Pause before the store is asked again after it could not answer.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// How often this server looks for itself where the server that leads tells it of everything, which may not be
/// heard any more and not be missed yet, and where somebody watches.
const LOOK_INTERVAL: Duration = Duration::from_millis(500);
/// So long after somebody has read here it is still worth being told what changes; in tests of this crate
/// hardly, so that they meet both.
const READING: Duration = Duration::from_millis(if cfg!(test) { 10 } else { 5000 });
/// No index of a log.
const NEVER: u64 = u64::MAX;
/// No writer.
const NOBODY: u64 = u64::MAX;
/// Changes of others that are read at once; behind more the cache begins anew.
const PULL_CHANGES_MAX: usize = 16 * 1024;
/// Bytes of keys and values in them.
const PULL_BYTES_MAX: usize = 32 << 20;
/// How long they may be read for: longer than a view lasts they would be read in vain, again and again.
const PULL_TIME: Duration = Duration::from_secs(2);

/// Brings the feed up to what the store holds.
pub struct Follower {
    job: Job,
    pub(crate) feed: Arc<Feed>,
    relay: Relay,
    pulling: tokio::sync::Mutex<()>,
    /// Since when this server was alone when the feed was last brought up to the store, or [`NEVER`].
    alone_since: AtomicU64,
    /// Whose batches are relayed to this server, or [`NOBODY`]'s.
    relaying: AtomicU64,
    /// One of them came that joins nothing.
    missed: Notify,
    /// How often the cache had been asked when that was last looked at, and when it last had been.
    asked: Mutex<(u64, Instant)>,
    is_read: watch::Sender<bool>,
}

impl Follower {
    /// Of an instance's feed. Who listens to the relay is told when there is something to be read.
    pub fn new(job: Job, feed: Arc<Feed>, relay: Relay) -> Self {
        Self {
            job,
            feed,
            relay,
            pulling: tokio::sync::Mutex::default(),
            alone_since: AtomicU64::new(NEVER),
            relaying: AtomicU64::new(NOBODY),
            missed: Notify::new(),
            asked: Mutex::new((0, Instant::now())),
            is_read: watch::Sender::new(true),
        }
    }

    /// Whether anybody watches here, or has read lately: else summaries are all that need be relayed.
    pub fn is_read(&self) -> watch::Receiver<bool> {
        self.is_read.subscribe()
    }

    /// Finds out whether that has changed.
    pub fn look_for_readers(&self) {
        let asked = self.feed.cache.asked();
        let mut last = self.asked.lock();
        if last.0 != asked || self.feed.is_watched() {
            *last = (asked, Instant::now());
        }
        let is_read = last.1.elapsed() < READING;
        self.is_read
            .send_if_modified(|before| std::mem::replace(before, is_read) != is_read);
    }

    /// Follows until the instance is over, and says why it is.
    pub async fn run(self: Arc<Self>) -> Error {
        loop {
            // Before looking, so that what is written after the look ends the wait.
            let changed = match self.relaying() {
                NOBODY => self.job.store.changed_elsewhere(&self.job.layout.state()),
                _ => tokio::time::sleep(LOOK_INTERVAL).boxed(),
            };
            match self.take(Consistency::Serializable).await {
                Ok(_) => tokio::select! {
                    () = changed => {}
                    () = self.missed.notified() => {}
                    // Should the store ever fail to tell, watchers wait no longer than this.
                    () = tokio::time::sleep(LOOK_INTERVAL), if self.feed.is_watched() => {}
                },
                Err(error @ (Error::InstanceDeleted | Error::InstanceRestored)) => return error,
                Err(error) => {
                    tracing::warn!(%error, "cannot follow other servers");
                    tokio::time::sleep(pause_after(&error, RETRY_PAUSE)).await;
                }
            }
        }
    }

    /// The feed's state, where it has all that was acknowledged before: nobody but this server, which
    /// tells of what it writes first, has written since the feed was brought up to the store.
    pub fn known(&self) -> Option<State> {
        let alone_since = self.alone_since()?;
        (self.alone_since.load(Ordering::Acquire) == alone_since).then(|| self.feed.state())
    }

    /// Whether nobody else writes: reads are then answered by what the feed has told alone, once it was brought up
    /// to the store.
    pub fn is_alone(&self) -> bool {
        self.alone_since().is_some()
    }

    fn alone_since(&self) -> Option<u64> {
        self.job.store.progress()?.alone_since
    }

    /// The newest state, with the feed brought to it or beyond: whoever reads the cache then
    /// sees everything acknowledged before the call.
    pub async fn look(&self) -> Result<State> {
        if let Some(state) = self.known() {
            return Ok(state);
        }
        let alone_since = self.alone_since();
        let state = self.catch_up().await?;
        let alone_since = alone_since.unwrap_or(NEVER);
        self.alone_since.store(alone_since, Ordering::Release);
        Ok(state)
    }

    /// The same, from the store in any case: for who has seen that there is more than the feed has.
    pub async fn catch_up(&self) -> Result<State> {
        self.take(Consistency::Linearizable).await
    }

    /// The state that the store shows, with the feed brought to it or beyond.
    async fn take(&self, consistency: Consistency) -> Result<State> {
        // What the feed tells is durable, so a look that begins now sees it. Only a member of a group may lag.
        let told = self.feed.state();
        let state = self.job.layout.state();
        let (view, record) = self.job.store.look(&state, consistency).await?;
        let state = read::decode_state(record)?;
        if state.lacks(&told) && self.job.store.member().is_none() {
            return Err(Error::InstanceRestored);
        }
        if self.has(&state) {
            return Ok(state);
        }
        if self.is_told(&state) {
            let mut states = self.feed.states();
            let published =
                states.wait_for(|published| published.batch.sequence >= state.batch.sequence);
            if let Ok(Ok(_)) = tokio::time::timeout(TOLD_GRACE, published).await {
                return Ok(state);
            }
            self.end_relay();
        }
        self.advance(&view, &state).await?;
        Ok(state)
    }

    /// Whether somebody is to tell the feed of it.
    fn is_told(&self, state: &State) -> bool {
        let writer = state.batch.writer;
        writer == self.job.writer || writer == self.relaying()
    }

    fn relaying(&self) -> u64 {
        self.relaying.load(Ordering::Relaxed)
    }

    /// From now on this server looks for itself.
    pub fn end_relay(&self) {
        self.relaying.store(NOBODY, Ordering::Relaxed);
        self.missed.notify_one();
    }

    /// Takes in a batch that the server which leads has committed, if all before it is known.
    pub fn hear(&self, batch: Bytes) {
        self.look_for_readers();
        let batch = match Relayed::decode(&self.job.layout, batch) {
            Ok(batch) => batch,
            Err(error) => {
                tracing::warn!(%error, "the server that leads cannot be understood");
                return;
            }
        };
        if self.has(&batch.state) {
            return;
        }
        if batch.from != self.feed.state().revision {
            self.end_relay();
            return;
        }
        if let Some(version) = batch.version {
            self.job.store.note_version(version);
        }
        let writer = batch.state.batch.writer;
        match batch.news {
            News::Changes(changes) => {
                let batch = self.committed(batch.from, batch.state, changes);
                self.feed.publish(batch);
            }
            News::Summary { turns, added_bytes } => self.feed.publish(Committed {
                state: batch.state,
                from: batch.from,
                changes: Vec::new(),
                intake: Intake::Untold,
                turns,
                // Who watches nevertheless reads them from the store.
                commits: Vec::new(),
                added_bytes,
            }),
        }
        self.relaying.store(writer, Ordering::Relaxed);
    }

    /// Brings the feed to the state in a view or beyond.
    async fn advance(&self, view: &View, state: &State) -> Result<()> {
        if self.has(state) {
            return Ok(());
        }
        let _alone = self.pulling.lock().await;
        loop {
            // The feed goes on meanwhile, and may come to what the view lacks.
            let known = self.feed.state();
            if state.batch.sequence <= known.batch.sequence {
                return Ok(());
            }
            let joins = self.check_joins(view, state, &known);
            let pull = self.pull(view, known.revision, state);
            let pull = tokio::time::timeout(PULL_TIME, pull);
            let last = writer_record::last(view, &self.job.layout, state.batch.writer);
            let (joins, pulled, last) = tokio::join!(joins, pull, last);
            joins?;
            // A server that stood still may take itself for the leader, and what it writes next must not be behind.
            if let Some(last) = last?
                && last.leads
            {
                self.feed.clock.advance(last.time_ms);
            }
            let batch = match pulled.unwrap_or(Ok(None))? {
                Some(changes) => self.committed(known.revision, *state, changes),
                None => self.committed(NOWHERE, *state, Vec::new()),
            };
            // What this server's own sequencer told of meanwhile is not told again.
            if self.feed.publish_after(&known, batch) {
                self.relay.nudge(state);
            }
        }
    }

    /// Fails if the store was put back to an older state since a state was known here, and others have written more
    /// than that since.
    async fn check_joins(&self, view: &View, state: &State, known: &State) -> Result<()> {
        // Then the writer's record would name the state's own batch.
        if state.batch.writer == known.batch.writer {
            return Ok(());
        }
        let last = writer_record::last(view, &self.job.layout, known.batch.writer).await?;
        let is_undone = last.is_some_and(|last| last.sequence < known.batch.sequence);
        match is_undone || state.lacks(known) {
            true => Err(Error::InstanceRestored),
            false => Ok(()),
        }
    }

    /// Brings the feed to a view that is to be written over. Fails if the store was put back to an older state.
    pub async fn bring(&self, view: &View, state: &State) -> Result<()> {
        if state.lacks(&self.feed.state()) {
            // The view lags, and the guard will not hold; or the store was put back, and it would.
            self.catch_up().await?;
        }
        self.advance(view, state).await
    }

    /// What the feed is told of that which led from a revision to a state.
    fn committed(&self, from: i64, state: State, changes: Vec<(Revision, Change)>) -> Committed {
        // Of users and roles it is only known how often they have changed.
        let known = self.feed.state().auth.revision;
        let auth_changes = state.auth.revision.saturating_sub(known);
        let added = changes
            .iter()
            .map(|(_, it)| change_bytes(&it.key, it.put.as_ref()));
        let is_watched = self.feed.is_watched();
        let commits = is_watched.then(|| self.commits(from, &changes));
        Committed {
            state,
            from,
            commits: commits.flatten().unwrap_or_default(),
            turns: changes.iter().filter_map(|(at, it)| it.turn(*at)).collect(),
            // Where it is nothing of these, leases may have ended: the size that was measured is not exact any more.
            added_bytes: (auth_changes * CHANGE_BYTES + added.sum::<u64>()).max(1),
            changes: changes
                .into_iter()
                .map(|(_, it)| (it.key, it.put))
                .collect(),
            // Watchers are told what was there before.
            intake: match is_watched {
                true => Intake::All,
                false => Intake::Known,
            },
        }
    }

    fn has(&self, state: &State) -> bool {
        state.batch.sequence <= self.feed.state().batch.sequence
    }

    /// What happened after a revision; `None` when that is too much, or may be gone.
    async fn pull(
        &self,
        view: &View,
        from: i64,
        state: &State,
    ) -> Result<Option<Vec<(Revision, Change)>>> {
        let layout = &self.job.layout;
        if state.revision - from > PULL_CHANGES_MAX as i64 {
            return Ok(None);
        }
        // Compaction takes superseded versions, also of revisions that can still be watched, and of the
        // last one that it has looked at.
        if from < state.compacted && !compaction::is_whole_from(view, layout, from).await? {
            return Ok(None);
        }
        let mut next = Some(changes::after(layout, from));
        let (mut pulled, mut bytes) = (Vec::new(), 0);
        while let Some(start) = next {
            let page = changes::page(view, layout, &start, state.revision).await?;
            let sizes = page.0.iter().map(|(_, it)| it.key.len() + it.value_bytes());
            bytes += sizes.sum::<usize>();
            pulled.extend(page.0);
            next = page.1;
            if pulled.len() > PULL_CHANGES_MAX || bytes > PULL_BYTES_MAX {
                return Ok(None);
            }
        }
        Ok(Some(pulled))
    }

    /// What watchers see of the changes that followed a revision; `None` when that is not at hand:
    /// a former version, or a value in pieces.
    fn commits(&self, from: i64, changes: &[(Revision, Change)]) -> Option<Vec<Commit>> {
        let mut before = HashMap::new();
        let mut commits = Vec::new();
        for transaction in changes.chunk_by(|(one, _), (next, _)| one.main == next.main) {
            // Events wait for slow clients, and what was read may hold a whole entry of a log in memory.
            let own = transaction.iter().map(|(at, it)| (*at, it.detached()));
            let transaction: Vec<_> = own.collect();
            let mut events = Vec::with_capacity(transaction.len());
            for (revision, change) in &transaction {
                if !before.contains_key(&change.key) {
                    let known = match change.replaced {
                        None => None,
                        Some(_) => self.feed.cache.get(&change.key, from).ok()??,
                    };
                    before.insert(change.key.clone(), known);
                }
                // A put behind a deletion in the same transaction replaces nothing.
                let replaced = change.replaced.and(before[&change.key].as_ref());
                events.push(event(*revision, change, replaced)?);
            }
            // All of a transaction sees what was before it.
            let became = transaction
                .iter()
                .map(|(_, it)| (it.key.clone(), it.put.clone()));
            before.extend(became);
            let revision = transaction[0].0.main;
            commits.push(Commit { revision, events });
        }
        Some(commits)
    }
}

fn event(revision: Revision, change: &Change, before: Option<&Current>) -> Option<Event> {
    let visible = |current: &Current| {
        let value = current.value.inline()?;
        Some(current.to_key_value(change.key.clone(), value.clone()))
    };
    let (kind, kv) = match &change.put {
        Some(put) => (EventType::Put, visible(put)?),
        None => {
            let kv = KeyValue {
                key: change.key.clone(),
                mod_revision: revision.main,
                ..KeyValue::default()
            };
            (EventType::Delete, kv)
        }
    };
    let prev_kv = match before {
        Some(before) => Some(visible(before)?),
        None => None,
    };
    Some(Event {
        r#type: kind.into(),
        kv: Some(kv),
        prev_kv,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
