//! One attempt to commit an evaluated batch.

use super::Context;
use crate::error::Result;
use crate::mvcc::cache::Admission;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::commit::{Committed, NO_REVISION};
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::lease_clock::TOLERANCE_MS;
use crate::mvcc::overlay::Overlay;
use crate::mvcc::publish::relay::Report;
use crate::mvcc::stats::Tally;
use crate::mvcc::write::request::Response;
use crate::store::{Batch, BatchId, Guard, Op};

/// The responses and notifications to deliver if a batch commits.
pub struct Attempt {
    /// The batch's sequence number.
    pub sequence: u64,
    /// The state that the batch is guarded by. Once the state changes, the batch can no longer be
    /// applied.
    pub before: State,
    /// Responses to the requests at the front of the queue, in order.
    pub responses: Vec<Result<Response>>,
    /// Operation counts of those requests.
    pub tally: Tally,
    /// The changes to publish locally.
    pub committed: Committed,
    /// The changes to relay to other servers.
    pub report: Option<Report>,
}

impl Attempt {
    /// Turns an evaluation over the state `before` into an attempt and the store batch that commits
    /// it.
    ///
    /// This also advances the caches of leases and sessions to the state after the batch, so that
    /// the next batch can be evaluated while this one is in flight.
    pub fn new(
        context: &Context,
        id: BatchId,
        before: State,
        overlay: Overlay,
        responses: Vec<Result<Response>>,
    ) -> (Self, Batch) {
        let layout = &context.job.layout;
        let tally = overlay.tally;
        let mut outcome = overlay.finish();
        outcome.state.batch = id;
        debug_assert!(
            id.sequence > before.batch.sequence && outcome.state.revision >= before.revision,
            "a batch must lead to a later state, or it would not be published"
        );

        let leases = &context.publisher.leases;
        leases.advance(&before, outcome.state, outcome.leases);
        let sessions = &context.publisher.sessions;
        sessions.advance(&before, outcome.state, outcome.sessions);
        outcome
            .ops
            .push(Op::Set(layout.state(), outcome.state.encode()));

        let is_leader = context.job.leadership.borrow().is_leader;
        let mut stamp = context.publisher.stamp(id.sequence, is_leader);
        if let Some(time_ms) = tally.set_back_ms {
            // A keep-alive in this batch sets the lease clock back to `time_ms`, which is the time
            // of its evaluation plus the tolerance. The lease's deadline counts from there. The
            // batch may have waited for another commit since, so a stamp with the current time
            // would shorten the lease. The stamp gets the time of the evaluation instead.
            stamp.lease_ms = stamp.lease_ms.min(time_ms - TOLERANCE_MS);
        }
        let mark = writer_record::mark(layout, id.writer, &stamp);
        outcome.ops.push(mark);

        let mut from = before.revision;
        if before.is_partial() {
            // This batch ends a large transaction, most of whose changes are no longer in memory.
            // The cache cannot be updated from the rest, so the batch is published as one that does
            // not follow the previous revision. The steps had a writer record of their own.
            from = NO_REVISION;
            let steps_writer_record = layout.writer(before.batch.writer);
            outcome.ops.push(Op::Clear(steps_writer_record));
        }

        let committed = Committed {
            state: outcome.state,
            from,
            changes: outcome.changes,
            admission: Admission::All,
            transitions: outcome.transitions,
            commits: outcome.commits,
            missing: outcome.missing,
            added_bytes: outcome.added_bytes,
        };
        let attempt = Self {
            sequence: id.sequence,
            before,
            responses,
            tally,
            report: context.relay.report(layout, &committed, &outcome.ops),
            committed,
        };
        let batch = Batch {
            id,
            guard: Some(Guard {
                key: layout.state(),
                expected: Some(before.encode()),
            }),
            ops: outcome.ops,
        };
        (attempt, batch)
    }
}
