//! Resolves commits with an unknown outcome. Such a commit may have been applied already, may be
//! applied later, or may never be applied.

use super::attempt::Attempt;
use crate::error::Result;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup;
use crate::store::View;

/// What the writer record shows about the unresolved attempts.
pub enum Resolution {
    /// This attempt was applied, so the others never will be.
    Applied(Box<Attempt>),
    /// No attempt has been applied so far. Attempts that can no longer be applied were dropped.
    NotYet,
    /// The writer record was garbage-collected, so the outcome cannot be determined.
    Unknowable,
}

/// Checks the writer record to see whether one of the `unresolved` attempts was applied.
pub async fn resolve(job: &Job, view: &View, unresolved: &mut Vec<Attempt>) -> Result<Resolution> {
    let Some(last) = writer_record::last(view, &job.layout, job.writer).await? else {
        return Ok(Resolution::Unknowable);
    };
    let is_last = |attempt: &Attempt| attempt.sequence == last.record.sequence;
    if let Some(applied) = unresolved.iter().position(is_last) {
        let applied = unresolved.swap_remove(applied);
        return Ok(Resolution::Applied(Box::new(applied)));
    }
    // Drop attempts whose guard can no longer match. A commit by this server would also rule them
    // out, but a server that keeps losing conflicts never makes one.
    let state = lookup::state(view, &job.layout).await?;
    unresolved.retain(|attempt| attempt.before == state);
    Ok(Resolution::NotYet)
}
