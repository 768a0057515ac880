//! Batches that may have been applied, or may yet be.

use super::attempt::Attempt;
use crate::error::Result;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::read;
use crate::mvcc::write::writer_record;
use crate::store::View;

/// What a look at the writer's record shows of its attempts.
pub enum Looked {
    /// This one was applied; the others never will be.
    Applied(Box<Attempt>),
    /// None, so far; those that never will be are forgotten.
    NotYet,
    /// The record was collected: it can be found out no more.
    Unknowable,
}

/// What became of earlier attempts.
pub async fn look(job: &Job, view: &View, unsettled: &mut Vec<Attempt>) -> Result<Looked> {
    let Some(last) = writer_record::last(view, &job.layout, job.writer).await? else {
        return Ok(Looked::Unknowable);
    };
    let is_last = |attempt: &Attempt| attempt.sequence == last.sequence;
    if let Some(applied) = unsettled.iter().position(is_last) {
        let applied = unsettled.swap_remove(applied);
        return Ok(Looked::Applied(Box::new(applied)));
    }
    // A server that is always beaten would never settle them by a batch of its own.
    let state = read::state(view, &job.layout).await?;
    unsettled.retain(|attempt| attempt.before == state);
    Ok(Looked::NotYet)
}
