//! Turns a watch on the source into batches of whole revisions.
//!
//! A *change* is the key-value pair of an event, in which a deletion has the version 0. The source
//! may split a large revision into *fragments*, so changes are buffered until their revision is
//! known to be complete.
//!
//! The watch starts a little before the end of the copy. The changes in this *overlap* are not
//! applied again. The caller can compare them with the copy, to see if the source still has the
//! same history.

use super::{Result, SourceError, Upstream};
use crate::client::watch::{RangeWatch, Step};
use crate::client::{ServerKind, kine};
use crate::mvcc::keyspace::AuthState;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use anyhow::Context;
use futures_util::FutureExt;
use futures_util::stream::{self, LocalBoxStream, StreamExt};
use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

/// A batch ends once it has reached this size. It cannot simply end with the watch response,
/// because one response of etcd can have 1,000 revisions.
const BATCH_BYTES: usize = 1 << 20;

/// How many times its size a response with many small events takes once it is decoded.
const DECODED_FACTOR: usize = 8;

/// One result of the watch.
struct WatchItem {
    step: anyhow::Result<Step>,
    /// Whether more events of the step's last revision may follow.
    is_fragment: bool,
}

/// A watch on the source that continues where a copy ends. Its methods lose nothing if they are
/// cancelled.
pub struct Changes {
    steps: LocalBoxStream<'static, WatchItem>,
    /// Whether more events of the last received revision may follow.
    is_fragment: bool,
    source_kind: Option<ServerKind>,
    /// The last revision that the caller has.
    revision: i64,
    /// Changes that have not been returned yet.
    received: VecDeque<KeyValue>,
    /// The memory of the changes that are waiting for the rest of their revision, and its limit.
    partial_bytes: usize,
    partial_bytes_max: usize,
    /// An error that occurred while a batch was being filled. The batch is returned first, and the
    /// next call returns the error.
    error: Option<SourceError>,
    /// The number of responses with events. It also grows while a large revision is arriving.
    pub responses: Rc<Cell<u64>>,
}

impl Changes {
    /// Checks the source against a copy that has `revision` and `auth`, and watches from `overlap`
    /// revisions before that.
    ///
    /// Even an overlap of 0 repeats the copy's last revision. Suppose that the copy is at 100 and
    /// the source has been compacted at 101. A watch from 101 would be accepted, but might lack the
    /// deletions of that revision. A watch from 100 is refused, which reveals the loss.
    pub async fn after(
        source: &mut Upstream<'_>,
        revision: i64,
        auth: AuthState,
        overlap: i64,
    ) -> Result<Self> {
        source.check_continues(revision, auth).await?;

        let mut start = (revision - overlap).max(1);
        if start < revision
            && (source.is_known_as(ServerKind::Kine) || source.has_compacted(start).await?)
        {
            start = revision;
        }
        let range = source.range.clone();
        let watch = RangeWatch::open_unfragmented(
            &source.client,
            range,
            start,
            false,
            source.revision_bytes_max / DECODED_FACTOR,
        )
        .await?;

        // kine's watches do not report a compaction.
        if source.has_compacted(revision).await? {
            return Err(SourceError::HistoryGone(revision));
        }
        let steps = stream::unfold(watch, |mut watch| async move {
            let step = watch.next().await;
            let is_fragment = watch.is_fragment;
            Some((WatchItem { step, is_fragment }, watch))
        });
        Ok(Self {
            steps: steps.boxed_local(),
            is_fragment: false,
            source_kind: source.known_kind(),
            revision,
            received: VecDeque::new(),
            partial_bytes: 0,
            partial_bytes_max: source.revision_bytes_max,
            error: None,
            responses: Rc::default(),
        })
    }

    /// Waits for the events of the revisions that the copy already has, and returns them. They show
    /// whether the source still has the same history.
    pub async fn repeated(&mut self) -> Result<Vec<KeyValue>> {
        self.wait_for_whole_revision(self.revision).await?;
        let count = (self.received).partition_point(|kv| kv.mod_revision <= self.revision);
        Ok(self.received.drain(..count).collect())
    }

    /// Waits for the next revision, and returns its changes with those of the later revisions that
    /// have already arrived.
    pub async fn next(&mut self) -> Result<Vec<KeyValue>> {
        if let Some(error) = self.error.take() {
            return Err(error);
        }

        let mut batch = Vec::new();
        let mut bytes = 0;
        while batch.is_empty() {
            bytes += self.take_revision(&mut batch).await?;
        }

        while bytes < BATCH_BYTES
            && self.error.is_none()
            && let Some(taken) = self.take_revision(&mut batch).now_or_never()
        {
            match taken {
                Ok(revision_bytes) => bytes += revision_bytes,
                Err(error) => self.error = Some(error),
            }
        }
        Ok(batch)
    }

    /// Moves one revision to `batch` unless the caller has it, and returns its size in memory.
    async fn take_revision(&mut self, batch: &mut Vec<KeyValue>) -> Result<usize> {
        let revision = self.wait_for_whole_revision(0).await?;

        // An old etcd can skip changes during a compaction without reporting an error, which shows
        // as a gap in the revisions. With kine, gaps are normal.
        if revision > self.revision + 1 && self.source_kind != Some(ServerKind::Kine) {
            return Err(SourceError::HistoryGone(self.revision));
        }

        let count = (self.received).partition_point(|kv| kv.mod_revision == revision);
        let changes = self.received.drain(..count);
        if revision <= self.revision {
            return Ok(0);
        }

        let mut bytes = 0;
        for kv in changes {
            bytes += size_bytes(&kv);
            batch.push(kv);
        }
        self.revision = revision;
        Ok(bytes)
    }

    /// Enforces the memory limit before another response is read.
    ///
    /// A new revision must be buffered whole, so it is an error if it exceeds the limit. The
    /// changes in the overlap are only for a comparison, for which the later ones are enough, so
    /// those that have arrived are dropped instead.
    fn limit_memory(&mut self) -> Result<()> {
        if self.partial_bytes > self.partial_bytes_max
            && let Some(last) = self.received.back()
        {
            if last.mod_revision > self.revision {
                return Err(SourceError::RevisionTooLarge(last.mod_revision));
            }
            self.received.clear();
            self.partial_bytes = 0;
        }
        Ok(())
    }

    /// Waits until the first received revision from `min_revision` on is whole, and returns it. A
    /// revision is whole if a later one has begun, or if the last response was not a fragment.
    async fn wait_for_whole_revision(&mut self, min_revision: i64) -> Result<i64> {
        loop {
            let position = self
                .received
                .partition_point(|kv| kv.mod_revision < min_revision);
            if let Some((first, last)) = self.received.get(position).zip(self.received.back())
                && (first.mod_revision != last.mod_revision || !self.is_fragment)
            {
                return Ok(first.mod_revision);
            }

            self.limit_memory()?;
            let WatchItem { step, is_fragment } =
                self.steps.next().await.context("the watch has ended")?;
            match step.map_err(|error| SourceError::WatchFailed(Box::new(error.into())))? {
                Step::Events(events) => {
                    for event in events {
                        self.buffer_event(event);
                    }
                    self.is_fragment = is_fragment;
                    self.responses.set(self.responses.get() + 1);
                }
                Step::Reached(_) => {}
                // The source has been compacted, and the watch now begins at `start`. If the copy
                // has that revision, only a part of the overlap is lost.
                Step::StartsAt(start) if start <= self.revision => self.received.clear(),
                Step::StartsAt(_) => return Err(SourceError::HistoryGone(self.revision)),
            }
        }
    }

    /// Adds the change of an event to `received`, and counts its memory.
    fn buffer_event(&mut self, event: Event) {
        let Some(kv) = change(event, self.source_kind) else {
            return;
        };

        // The limit applies to each new revision by itself, and to the overlap as a whole.
        let last_revision = self.received.back().map(|last| last.mod_revision);
        let begins_revision = last_revision != Some(kv.mod_revision);
        if begins_revision && kv.mod_revision > self.revision {
            self.partial_bytes = 0;
        }

        self.partial_bytes += held_bytes(&kv);
        self.received.push_back(kv);
    }
}

/// Returns what a change counts against [`Upstream::revision_bytes_max`]. The list of changes grows by
/// doubling, and is copied on its way to the store.
pub fn held_bytes(kv: &KeyValue) -> usize {
    size_bytes(kv) + 3 * size_of_val(kv)
}

fn size_bytes(kv: &KeyValue) -> usize {
    size_of_val(kv) + kv.key.len() + kv.value.len()
}

/// Converts a watch event to a change, in which a deletion has the version 0.
fn change(event: Event, source_kind: Option<ServerKind>) -> Option<KeyValue> {
    let kind = event.r#type();
    let mut kv = event.kv?;
    if source_kind == Some(ServerKind::Kine) {
        kv.version = kine::least_version(&kv);
    }
    Some(match kind {
        EventType::Put => kv,
        EventType::Delete => KeyValue {
            key: kv.key,
            mod_revision: kv.mod_revision,
            ..KeyValue::default()
        },
    })
}
