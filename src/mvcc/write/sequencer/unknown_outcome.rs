//! Resolves commits with an unknown outcome. Such a commit may have been applied already, may be
//! applied later, or may never be applied.

use super::attempt::Attempt;
use crate::error::Result;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup;
use crate::store::{BatchId, View};

/// What the writer record shows about the unresolved attempts.
pub enum Resolution {
    /// These attempts have been applied so far, in this order.
    Applied(Vec<Attempt>),
    /// The writer record was garbage-collected, so the outcome cannot be determined.
    Unknowable,
}

/// Checks the writer record to see which of the `unresolved` attempts were applied. Leaves only
/// those that may still be.
pub async fn resolve(job: &Job, view: &View, unresolved: &mut Vec<Attempt>) -> Result<Resolution> {
    let Some(last) = writer_record::last(view, &job.layout, job.writer).await? else {
        return Ok(Resolution::Unknowable);
    };
    let state = lookup::state(view, &job.layout).await?;

    // Walk back from the last applied attempt. Its guard has held, so the attempt that writes the
    // state in that guard was applied too.
    let mut applied = Vec::new();
    let mut batch = BatchId {
        writer: job.writer,
        sequence: last.record.sequence,
    };
    while let Some(index) = unresolved
        .iter()
        .position(|attempt| attempt.committed.state.batch == batch)
    {
        batch = unresolved[index].before.batch;
        applied.insert(0, unresolved.remove(index));
    }

    // Drop attempts whose guard can no longer match. A commit by this server would also rule them
    // out, but a server that keeps losing conflicts never makes one.
    let mut reachable_states = vec![state];
    unresolved.retain(|attempt| {
        let may_apply = reachable_states.contains(&attempt.before);
        if may_apply {
            reachable_states.push(attempt.committed.state);
        }
        may_apply
    });
    Ok(Resolution::Applied(applied))
}
