//! Applies committed entries to the state machine.

use super::entry::{self, Malformed};
use super::members::{MEMBERS_KEY, Member, Members};
use super::ready::{Committed, Payload};
use crate::store::ApplyError;
use crate::store::apply::{ApplyResult, Base, ChangeSet, Overlay};
use crate::store::local::LIMITS;
use crate::store::raft::{Point, Token};
use bytes::Bytes;
use prost::Message as _;

/// The result of evaluating committed entries. It is the same on every member.
pub(in crate::store::raft) struct Outcome {
    /// The changes to write to the state machine.
    pub(in crate::store::raft) changes: ChangeSet,
    /// The applied position after these entries.
    pub(in crate::store::raft) point: Point,
    /// Responses to send to local callers once the changes are applied.
    pub(in crate::store::raft) responses: Vec<(Token, ApplyResult)>,
    /// The index of each entry that has a guard, and whether the guard held.
    pub(in crate::store::raft) guards: Vec<(u64, bool)>,
}

/// An error that prevents entries from being applied. The member must stop.
#[derive(Debug)]
pub(in crate::store::raft) enum ApplyFailure<E> {
    /// Reading the state machine failed.
    State(E),
    /// An entry cannot be decoded.
    Entry(Malformed),
}

/// Evaluates committed entries against a state machine that has applied the log up to `point`.
pub(in crate::store::raft) fn evaluate<B: Base>(
    base: &B,
    point: &Point,
    committed: Vec<Committed>,
) -> Result<Outcome, ApplyFailure<B::Error>> {
    let mut overlay = Overlay::new(base, LIMITS.batch_bytes);
    let mut point = point.clone();
    let mut responses = Vec::new();
    let mut guards = Vec::new();

    for entry in committed {
        debug_assert_eq!(entry.index, point.index + 1);
        point.index = entry.index;
        point.term = entry.term;

        let response = match entry.payload {
            Payload::Nothing => Ok(()),
            Payload::Data(data) => {
                let batch = entry::decode(data, LIMITS.batch_bytes).map_err(ApplyFailure::Entry)?;
                let has_guard = batch.guard.is_some();
                let result = overlay.add(batch).map_err(ApplyFailure::State)?;
                if has_guard {
                    let has_held = result != Err(ApplyError::Conflict);
                    guards.push((entry.index, has_held));
                }
                result
            }
            Payload::Members(Some(roles), context) => {
                let key = Bytes::from_static(MEMBERS_KEY);
                let record = overlay
                    .get(&key)
                    .map_err(ApplyFailure::State)?
                    .unwrap_or_default();
                let malformed = |_| ApplyFailure::Entry(Malformed);
                let mut members = Members::decode(record).map_err(malformed)?;
                members.change(&roles, Member::decode(context).map_err(malformed)?);

                overlay.changes.insert(key, Some(members.encode()));
                point.members = roles;
                Ok(())
            }
            // The membership change was invalid, and every member ignores it.
            Payload::Members(None, _) => Err(ApplyError::Conflict),
        };

        if let Some(token) = entry.token {
            responses.push((token, response));
        }
    }

    Ok(Outcome {
        changes: overlay.changes,
        point,
        responses,
        guards,
    })
}
