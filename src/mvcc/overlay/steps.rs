//! Commits the changes of a large transaction in steps, which readers do not see (ADR 4).
//!
//! Suppose that a request at revision 10 deletes more keys than fit in one batch. Each *step* is a
//! batch that writes some of the changes of revision 11, but leaves the state at revision 10 and
//! marks it as *partial*. Readers therefore keep seeing revision 10. The last batch advances the
//! revision, which makes all changes visible at once. If the server stops before that, the next
//! writer undoes the steps.

use super::{MAX_READ_TIME, Overlay};
use crate::error::{Error, Result};
use crate::mvcc::cache::Admission;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::commit::Committed;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{State, lookup, partial};
use crate::mvcc::overlay::base::Base;
use crate::mvcc::publish::Publisher;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Packing, View};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The time after which a step ends, so that waiting servers and requests see progress.
const STEP_TIME: Duration = Duration::from_secs(1);
/// Consecutive attempts to commit a step, to open a view or to read the next keys.
const MAX_ATTEMPTS: u32 = 20;
/// The pause between those attempts.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Commits a chain of batches that keep the state [partial](State::is_partial).
///
/// The methods fail with `Timeout` if another sequencer has changed the state, or if the store stays
/// unavailable.
pub struct Steps {
    job: Job,
    publisher: Arc<Publisher>,
    writer: u64,
    /// The state that guards the next batch.
    state: State,
    /// The size at which a step ends. Its changes take about eight times as much memory.
    pub step_bytes: usize,
    /// When the current step began.
    started_at: Instant,
    /// The number of failed reads since a step last had changes.
    failures: u32,
}

impl Steps {
    /// Starts a chain at `state`, which must have been published.
    pub fn new(job: Job, publisher: Arc<Publisher>, state: State) -> Self {
        Self {
            step_bytes: (publisher.buffer_bytes() / 8).min(job.store.limits().batch_bytes / 8),
            job,
            publisher,
            writer: partial::step_writer(),
            state,
            started_at: Instant::now(),
            failures: 0,
        }
    }

    /// Returns the writer ID of the steps.
    pub fn writer(&self) -> u64 {
        self.writer
    }

    /// Returns the state after the last step.
    pub fn state(&self) -> State {
        self.state
    }

    /// Returns whether the current step has taken so long that it should not start another read.
    pub fn is_slow(&self) -> bool {
        self.started_at.elapsed() >= STEP_TIME
    }

    /// Commits one step.
    pub async fn commit(&mut self, ops: Vec<Op>) -> Result<()> {
        let writer = self.writer;
        let sequence = self.state.batch.sequence + 1;
        self.commit_as(BatchId { writer, sequence }, ops).await
    }

    /// Ends the chain with the empty batch `id`, after all changes have been undone.
    pub async fn close(mut self, id: BatchId) -> Result<()> {
        self.commit_as(id, Vec::new()).await
    }

    /// Commits `ops` as the batch `id`, which leaves the revision unchanged, and publishes it.
    async fn commit_as(&mut self, id: BatchId, mut ops: Vec<Op>) -> Result<()> {
        let layout = &self.job.layout;
        let before = self.state;
        let state = State {
            batch: id,
            ..before
        };
        let is_leader = self.job.leadership.borrow().is_leader;
        let stamp = self.publisher.stamp(id.sequence, is_leader);

        // A partial state names the writer of its steps. Once this batch takes the chain over or
        // ends it, that writer's record is no longer needed.
        if before.is_partial() && before.batch.writer != id.writer {
            ops.push(Op::Clear(layout.writer(before.batch.writer)));
        }
        ops.push(writer_record::mark(layout, id.writer, &stamp));
        ops.push(Op::Set(layout.state(), state.encode()));
        let guard = Some(Guard {
            key: layout.state(),
            expected: Some(before.encode()),
        });

        self.apply(Batch { id, guard, ops }, state).await?;
        self.state = state;
        self.started_at = Instant::now();

        self.publisher.publish(Committed {
            state,
            from: state.revision,
            changes: Vec::new(),
            admission: Admission::Known,
            transitions: Vec::new(),
            commits: Vec::new(),
            missing: Vec::new(),
            added_bytes: 0,
        });
        // The memory store never suspends, so let other tasks run.
        tokio::task::yield_now().await;
        Ok(())
    }

    /// Applies the batch that leads to the state `after`. The guard lets only one attempt commit.
    async fn apply(&self, batch: Batch, after: State) -> Result<()> {
        let store = &self.job.store;
        for _ in 0..MAX_ATTEMPTS {
            match store.apply_with(batch.clone(), Packing::Packed).await {
                Ok(()) => return Ok(()),
                Err(ApplyError::Conflict | ApplyError::Unknown | ApplyError::NoLeader) => {}
                Err(ApplyError::TooLarge) => return Err(Error::TooManyChanges),
                Err(error) => return Err(error.into()),
            }

            // The state shows whether this attempt or an earlier one has committed.
            let (_, stored) = self.open_view().await?;
            if stored == after {
                return Ok(());
            }
            if stored != self.state {
                // Another sequencer has changed the state.
                break;
            }
            sleep(RETRY_PAUSE).await;
        }
        Err(Error::Timeout)
    }

    /// Opens a view of the store after the last step.
    pub async fn view(&self) -> Result<View> {
        let (view, state) = self.open_view().await?;
        if state != self.state {
            return Err(Error::Timeout);
        }
        Ok(view)
    }

    async fn open_view(&self) -> Result<(View, State)> {
        let Job { store, layout, .. } = &self.job;
        for _ in 0..MAX_ATTEMPTS {
            match lookup::open_view(store, layout, Consistency::Linearizable).await {
                Err(error) if error.is_transient() => sleep(RETRY_PAUSE).await,
                opened => return opened,
            }
        }
        Err(Error::Timeout)
    }
}

impl Overlay {
    /// Lets the one transaction in this overlay commit its changes through `steps`. The base must
    /// be a view from `steps`.
    pub fn write_in_steps(&mut self, steps: Steps) {
        // Watchers read the events from the store.
        self.events.stop();
        self.steps = Some(Box::new(steps));
    }

    /// Returns the state after the last step, if the overlay writes in steps.
    pub fn last_step(&self) -> Option<State> {
        self.steps.as_ref().map(|steps| steps.state())
    }

    /// Returns whether the transaction should call [`end_step`](Self::end_step) before it makes
    /// another change. This is never so unless the overlay writes in steps.
    pub fn is_step_full(&self) -> bool {
        let bytes = self.ops.total_bytes();
        self.steps
            .as_ref()
            .is_some_and(|steps| bytes >= steps.step_bytes)
    }

    /// Returns whether the transaction should end the step before it starts another read.
    pub fn is_step_over(&self) -> bool {
        let is_slow = self.steps.as_ref().is_some_and(|steps| steps.is_slow());
        self.is_step_full() || (is_slow && !self.ops.is_empty())
    }

    /// Commits the changes so far and continues over a view that includes them. Cursors that were
    /// opened earlier must not be used again.
    pub async fn end_step(&mut self) -> Result<()> {
        let Some(mut steps) = self.steps.take() else {
            return Ok(());
        };

        for (key, _) in self.push_live_records() {
            self.keys.known.remove(&key);
        }
        // The last batch resets the cache and its key counts, so it needs no list of the keys that
        // were created or deleted.
        self.keys.transitions.clear();
        self.leases.clear_pages();

        let ops = self.ops.take();
        if !ops.is_empty() {
            steps.failures = 0;
        }

        // `steps` goes back into the overlay even if the commit fails, so the error is returned
        // only afterwards.
        let step = Box::pin(async {
            steps.commit(ops).await?;
            steps.view().await
        });
        let view = step.await;
        let publisher = steps.publisher.clone();
        self.steps = Some(steps);
        self.base = Base::from_view(view?, publisher, self.layout.clone(), self.state);
        self.options.deadline = Some(Instant::now() + MAX_READ_TIME);
        Ok(())
    }

    /// Continues in a new view after a read has failed with `error`, and commits the changes so far
    /// as a step. This spares a transaction that writes in steps an expensive new start. Returns
    /// the error if it is not transient, keeps recurring, or the overlay does not write in steps.
    pub async fn resume_after(&mut self, error: Error) -> Result<()> {
        // A timeout means that a step has failed, after which no other one may be written.
        let may_resume = error.is_transient() && error != Error::Timeout;
        match &mut self.steps {
            Some(steps) if may_resume && steps.failures < MAX_ATTEMPTS => {
                steps.failures += 1;
            }
            _ => return Err(error),
        }
        sleep(RETRY_PAUSE).await;
        self.end_step().await
    }
}
