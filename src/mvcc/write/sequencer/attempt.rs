//! An evaluated batch on its way to the store.

use super::Context;
use crate::error::Result;
use crate::mvcc::cache::Intake;
use crate::mvcc::cluster::relay::Report;
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::clock;
use crate::mvcc::stats::Tally;
use crate::mvcc::write::overlay::Scratch;
use crate::mvcc::write::publish::Committed;
use crate::mvcc::write::request::Response;
use crate::mvcc::write::writer_record;
use crate::store::{Batch, BatchId, Guard, Op};

/// What a batch answers to the first requests, and what it tells watchers.
pub struct Attempt {
    /// The batch's number.
    pub sequence: u64,
    /// The state that it follows: once there is another one, the batch can be applied no more.
    pub before: State,
    /// What the requests are answered.
    pub answers: Vec<Result<Response>>,
    /// What they did.
    pub tally: Tally,
    /// What the feed is told of it.
    pub committed: Committed,
    /// What other servers are told of it.
    pub report: Option<Report>,
    /// It grants a lease, whether or not somebody still waits for the answer.
    pub has_grant: bool,
}

impl Attempt {
    /// What requests came to over the state `before`, and the batch that makes it true.
    pub fn new(
        context: &Context,
        id: BatchId,
        before: State,
        scratch: Scratch,
        answers: Vec<Result<Response>>,
    ) -> (Self, Batch) {
        let layout = &context.job.layout;
        let tally = scratch.tally;
        let mut outcome = scratch.finish();
        outcome.state.batch = id;
        outcome
            .ops
            .push(Op::Set(layout.state(), outcome.state.encode()));
        let time_ms = context.feed.clock.now_ms();
        let leads = context.job.leadership.borrow().is_leader;
        let mark = writer_record::mark(layout, id, clock::now_ms(), time_ms, leads);
        outcome.ops.push(mark);
        let is_grant = |answer: &Response| matches!(answer, Response::LeaseGrant(_));
        let committed = Committed {
            state: outcome.state,
            from: before.revision,
            changes: outcome.changes,
            intake: Intake::All,
            turns: outcome.turns,
            commits: outcome.commits,
            added_bytes: outcome.added_bytes,
        };
        let attempt = Self {
            sequence: id.sequence,
            before,
            has_grant: answers.iter().flatten().any(is_grant),
            answers,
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
