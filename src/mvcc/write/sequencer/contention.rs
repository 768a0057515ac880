//! Backoff for servers that write to the store concurrently, as they do while they cannot forward
//! their writes to a leader (ADR 10). Only one batch can follow a given state, so the others
//! conflict. Three rules let every server commit:
//!
//! 1. A server whose batch keeps conflicting backs off for a random time before it retries.
//! 2. A server that has had a conflict recently pauses after each of its commits.
//! 3. A *busy* server, which commits back to back, can win every time. It then sees no conflict,
//!    and the second rule never applies to it. The *starved* server, which keeps losing, therefore
//!    writes the record [`META_STARVED`]. The busy server reads that record about once a second,
//!    and pauses long enough for the other to commit.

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
/// Longest pause after a commit because of a recent conflict.
const MAX_YIELD: Duration = Duration::from_millis(64);
/// How long a server may commit back to back before it reads [`META_STARVED`].
const STARVATION_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Longest pause for a starved server.
const STARVATION_PAUSE_MAX: Duration = Duration::from_millis(250);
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
    starvation_reported_at: Option<Instant>,
    /// Whether the last read found a starved server, for which this one has yet to pause.
    is_starving_others: bool,
}

/// A run of commits without a long gap between them.
#[derive(Clone, Copy)]
struct Busy {
    first_batch: u64,
    first_at: Instant,
    last_at: Instant,
}

impl Contention {
    /// Asks the server that keeps winning to pause, by writing [`META_STARVED`] in the background.
    /// Unlike this server's batches, that write has no guard, so it cannot conflict.
    pub fn report_starvation(&mut self, context: &Context) {
        if !uses_starved_record(context) {
            return;
        }

        // The busy server reads the record only once per interval, so two writes in that time
        // suffice.
        let is_recent = |at: Instant| at.elapsed() < STARVATION_CHECK_INTERVAL / 2;
        if self.starvation_reported_at.is_some_and(is_recent) {
            return;
        }
        self.starvation_reported_at = Some(Instant::now());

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
        self.is_starving_others || self.has_recent_conflict()
    }

    fn has_recent_conflict(&self) -> bool {
        self.last_conflict
            .is_some_and(|at| at.elapsed() < CONTENTION_WINDOW)
    }

    /// Pauses after a commit, in proportion to its latency, if other servers are competing.
    ///
    /// The server that just committed knows the newest state and is ready first. Without a pause it
    /// would starve the others.
    pub async fn yield_to_others(&mut self, latency: Duration, context: &Context) {
        if self.is_starving_others {
            self.is_starving_others = false;
            sleep(starvation_pause(latency)).await;
        } else if self.has_recent_conflict() {
            let pause = latency.mul_f64(2.0 * crate::runtime::random::random::<f64>());
            sleep(pause.min(MAX_YIELD)).await;
        } else if context.is_store_shared() && uses_starved_record(context) {
            // If two commits end this far apart, the store was idle between them for as long as a
            // starved server needs.
            let gap = starvation_pause(latency) + latency;
            self.poll_starvation(gap, context).await;
        }
    }

    /// Adds a commit to the current run, or starts a new run if the last commit ended at least
    /// `gap` ago.
    ///
    /// Once a run has lasted for [`STARVATION_CHECK_INTERVAL`], this spawns a read of
    /// [`META_STARVED`]. A later call collects the result, so no write waits for that read.
    async fn poll_starvation(&mut self, gap: Duration, context: &Context) {
        let now = Instant::now();
        self.busy.take_if(|busy| now - busy.last_at >= gap);
        let busy = self.busy.get_or_insert_with(|| Busy {
            first_batch: context.publisher.state().batch.sequence,
            first_at: now,
            last_at: now,
        });
        busy.last_at = now;

        if let Some(check) = self.starvation_check.take_if(|task| task.is_finished()) {
            self.is_starving_others = matches!(check.await, Ok(Ok(true)));
        } else if now - busy.first_at >= STARVATION_CHECK_INTERVAL
            && self.starvation_check.is_none()
        {
            let check = is_starved_since(context.job.clone(), busy.first_batch);
            self.busy = None;
            self.starvation_check = Some(crate::runtime::task::spawn(check));
        }
    }
}

/// Returns whether servers write and read [`META_STARVED`] on this store. They do so on
/// FoundationDB, but not where the data is on the server's own disk.
fn uses_starved_record(context: &Context) -> bool {
    !context.job.store.is_on_disk()
}

/// Returns how long a busy server pauses for a starved one, if a commit takes `latency`.
///
/// The starved server may have just sent a batch that will conflict. It needs about one `latency`
/// to learn that, one to catch up with the newest state and one to commit. It also backs off, for
/// which the pause allows twice the longest backoff. At 10 ms, that makes 3 * 10 + 2 * 16 = 62 ms.
fn starvation_pause(latency: Duration) -> Duration {
    (3 * latency + 2 * CONFLICT_PAUSE_MAX).min(STARVATION_PAUSE_MAX)
}

/// Returns whether a server that has seen `batch`, or a later one, has asked for a pause. A record
/// with a lower number was left by earlier contention, and is ignored.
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
