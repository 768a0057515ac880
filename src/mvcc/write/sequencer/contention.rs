//! Backoff for servers that write to the store concurrently. Only one batch can follow a given
//! state, so the others conflict.
//!
//! A server that commits back to back can win every time, and then sees no conflict that would make
//! it yield. A server that keeps losing therefore writes the record [`META_STARVED`]. The busy
//! server reads that record now and then, and pauses long enough for the other to commit.

use super::Context;
use crate::error::Result;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::write::forward;
use crate::mvcc::write::queue::Pending;
use crate::store::{Batch, Consistency, Op};
use bytes::Buf;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

/// Number of consecutive conflicts that are retried without a pause.
const IMMEDIATE_RETRIES: u32 = 2;
/// Upper bound of the first backoff. It doubles with each further conflict.
const CONFLICT_PAUSE: Duration = Duration::from_millis(2);
/// Upper bound of any backoff after a conflict.
const CONFLICT_PAUSE_MAX: Duration = Duration::from_millis(16);
/// How long after a conflict a server keeps yielding to other writers.
const CONTENTION_WINDOW: Duration = Duration::from_secs(1);
/// Longest pause when yielding to other writers.
const MAX_YIELD: Duration = Duration::from_millis(64);
/// How long a server may commit back to back before it looks for servers that it could be starving.
const BUSY_MAX: Duration = Duration::from_secs(1);
/// Longest pause for those servers.
const TURN_MAX: Duration = Duration::from_millis(250);
/// The metadata record with the number of the last batch that a starved server has seen.
const META_STARVED: &str = "starved";

/// Tracks whether other servers are competing to write.
#[derive(Default)]
pub struct Contention {
    /// When a batch last conflicted with another server's.
    last_conflict: Option<Instant>,
    /// The current back-to-back commits.
    busy: Option<Busy>,
    /// A read of [`META_STARVED`] that is in progress.
    starvation_check: Option<JoinHandle<Result<bool>>>,
    /// When this server last wrote that record.
    asked_at: Option<Instant>,
    /// Whether the other servers get a turn after the next commit.
    owes_turn: bool,
}

/// A run of commits without a long gap between them.
#[derive(Clone, Copy)]
struct Busy {
    first_batch: u64,
    first_at: Instant,
    last_at: Instant,
}

impl Contention {
    /// Asks the server that keeps winning to pause. The write has no guard, so it cannot lose.
    pub fn ask_for_turn(&mut self, context: &Context) {
        if context.job.store.is_on_disk()
            || self.asked_at.is_some_and(|at| at.elapsed() < BUSY_MAX / 2)
        {
            return;
        }
        self.asked_at = Some(Instant::now());

        let seen = context.publisher.state().batch.sequence.to_be_bytes();
        let Job { store, layout, .. } = context.job.clone();
        let batch = Batch {
            id: context.job.batch_id(),
            guard: None,
            ops: vec![Op::Set(layout.meta(META_STARVED), seen.to_vec().into())],
        };
        // If this write fails, a later conflict repeats it.
        crate::runtime::task::spawn(async move { store.apply(batch).await });
    }

    /// Records that another server committed first.
    pub fn record_conflict(&mut self) {
        self.last_conflict = Some(Instant::now());
    }

    /// Returns whether a pause will follow the next commit.
    pub fn is_active(&self) -> bool {
        self.owes_turn
            || self
                .last_conflict
                .is_some_and(|at| at.elapsed() < CONTENTION_WINDOW)
    }

    /// Pauses after a commit, in proportion to its latency, if other servers are competing.
    ///
    /// The server that just committed knows the newest state and is ready first. Without a pause it
    /// would starve the others.
    pub async fn yield_to_others(&mut self, latency: Duration, context: &Context) {
        // This is enough to learn of a conflict, to back off, to catch up and to commit.
        let turn = (3 * latency + 2 * CONFLICT_PAUSE_MAX).min(TURN_MAX);
        if self.owes_turn {
            self.owes_turn = false;
            sleep(turn).await;
        } else if self.is_active() {
            let pause = latency.mul_f64(2.0 * crate::runtime::random::random::<f64>());
            sleep(pause.min(MAX_YIELD)).await;
        } else if context.tailer.is_some() && !context.job.store.is_on_disk() {
            self.look_for_others(turn + latency, context).await;
        }
    }

    /// Checks whether another server has asked for a turn, because a server that always wins sees
    /// no conflict. It checks only while its commits end within `gap` of each other.
    async fn look_for_others(&mut self, gap: Duration, context: &Context) {
        let now = Instant::now();
        self.busy.take_if(|busy| now - busy.last_at >= gap);
        let busy = self.busy.get_or_insert_with(|| Busy {
            first_batch: context.publisher.state().batch.sequence,
            first_at: now,
            last_at: now,
        });
        busy.last_at = now;

        if let Some(check) = self.starvation_check.take_if(|task| task.is_finished()) {
            self.owes_turn = matches!(check.await, Ok(Ok(true)));
        } else if now - busy.first_at >= BUSY_MAX && self.starvation_check.is_none() {
            let check = is_starved_since(context.job.clone(), busy.first_batch);
            self.busy = None;
            self.starvation_check = Some(crate::runtime::task::spawn(check));
        }
    }
}

/// Returns whether a server that has seen `batch`, or a later one, has asked for a pause.
async fn is_starved_since(job: Job, batch: u64) -> Result<bool> {
    let view = job.store.view(Consistency::Serializable).await?;
    let record = view.get(&job.layout.meta(META_STARVED)).await?;
    let seen = record.and_then(|mut record| record.try_get_u64().ok());
    Ok(seen.is_some_and(|seen| seen >= batch))
}

/// Returns waiting requests to their submitters if the leader is reachable again, since forwarding
/// is better than competing with the leader. The caller must be sure that none of the requests has
/// been applied.
pub fn redirect_to_leader(link: &forward::Current, waiting: &mut VecDeque<Pending>) {
    if link.borrow().is_none() {
        return;
    }

    let is_local = |pending: &Pending| !pending.call.request.is_forwardable();
    let (local, forwardable): (VecDeque<_>, VecDeque<_>) =
        std::mem::take(waiting).into_iter().partition(is_local);
    *waiting = local;
    for pending in forwardable {
        pending.redirect();
    }
}

/// Backs off after the given number of consecutive conflicts.
pub async fn back_off(conflicts: u32) {
    if conflicts > IMMEDIATE_RETRIES {
        sleep(conflict_pause(conflicts - IMMEDIATE_RETRIES)).await;
    }
}

/// Returns an exponential backoff with full jitter, so that servers do not retry in lockstep.
fn conflict_pause(doublings: u32) -> Duration {
    let doubled = CONFLICT_PAUSE.saturating_mul(2u32.saturating_pow(doublings - 1));
    doubled
        .min(CONFLICT_PAUSE_MAX)
        .mul_f64(crate::runtime::random::random())
}
