//! Raises the revision of an instance that is not open, after a recovery that may have lost writes.
//!
//! Suppose that clients have seen revision 900, and a recovery continues from data that ends at
//! 700. The next write would get revision 701 again, and a client that resumes its watch at 901
//! would miss 200 revisions without noticing. The recovery therefore stores a *floor*: the lowest
//! revision at which the instance may continue, chosen far above any that clients can have seen.
//! The server that next opens the instance skips to the floor and marks the revisions below it as
//! compacted, which makes such clients list again.

use crate::error::Error;
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, log_clock_warning, revision_after};
use crate::mvcc::keyspace::identity::{META_FORMAT, META_PENDING_BUMP};
use crate::mvcc::keyspace::standby::{self, StandbyRecord};
use crate::mvcc::keyspace::{Layout, State, check_format, clock};
use crate::store::directory::{FLOOR_KEY, Get};
use crate::store::{ApplyError, Batch, BatchId, Consistency, Op, Store, StoreError};
use bytes::{Buf, Bytes};

/// Stores a floor for the next open of an instance. `known` is the highest revision for which there
/// is evidence outside `store`, such as in a backup, or 0 if there is none.
pub(crate) async fn set_floor(store: &Store, layout: &Layout, known: i64) -> Result<(), Error> {
    let (_, state) = store
        .view_and_get(&layout.state(), Consistency::Linearizable)
        .await?;
    let floor = choose_floor(state.unwrap_or_default(), known);
    let key = [layout.prefix(), FLOOR_KEY].concat();
    set_number(store, key.into(), floor).await
}

/// Records that another tool has added `bump` to the revision of a restored instance.
///
/// A fixed increase yields the same revisions each time that one backup is restored. This record
/// makes the first open derive the revision from the clock as well.
pub(crate) async fn set_pending_bump(
    store: &Store,
    layout: &Layout,
    bump: i64,
) -> Result<(), Error> {
    set_number(store, layout.meta(META_PENDING_BUMP), bump).await
}

async fn set_number(store: &Store, key: Bytes, number: i64) -> Result<(), Error> {
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Set(key, Bytes::copy_from_slice(&number.to_be_bytes()))],
    };
    store.apply(batch).await.map_err(|error| match error {
        ApplyError::Conflict | ApplyError::Unknown => Error::Timeout,
        error => error.into(),
    })
}

/// Returns a floor above both `known` and the revision in the state record `state`, which counts as
/// 0 if the record is empty or corrupt. The result depends on the clock, and a warning is logged if
/// that looks wrong.
fn choose_floor(state: Bytes, known: i64) -> i64 {
    let stored = State::decode(state).map_or(0, |state| state.revision);
    let floor = revision_after(stored.max(known), BUMP_MARGIN, clock::now_ms());
    log_clock_warning(floor);
    floor
}

/// Returns the records that raise the revision of the stopped instance with this prefix.
///
/// They always include the floor. Commands that read the stopped store, such as `snapshot save`,
/// ignore that record. So the revision in the state record is raised too, wherever
/// [`state_to_raise`] allows it.
pub(crate) fn raise_revision(
    prefix: Bytes,
    get: Get<'_>,
) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
    let layout = Layout::new(prefix);
    let Some(record) = get(&layout.state())? else {
        return Ok(Vec::new());
    };

    let key: Bytes = [layout.prefix(), FLOOR_KEY].concat().into();
    // An earlier recovery may have left a floor that this member's state has not reached. Members
    // that have since been lost may have skipped to it and served clients from there, so the new
    // floor must be above it too.
    let earlier = get(&key)?.and_then(|mut bytes| bytes.try_get_i64().ok());
    let floor = choose_floor(record.clone(), earlier.unwrap_or(0));
    let mut records = vec![(key, Bytes::copy_from_slice(&floor.to_be_bytes()))];

    if let Some(mut state) = state_to_raise(&layout, record, get)? {
        state.revision = floor;
        state.compacted = floor;
        records.push((layout.state(), state.encode()));
    }
    Ok(records)
}

/// Decodes the state record `record`, or returns `None` if its revision must be left to a server.
fn state_to_raise(
    layout: &Layout,
    record: Bytes,
    get: Get<'_>,
) -> Result<Option<State>, StoreError> {
    // A restored keyspace has no regular format until a server has opened it.
    let format = get(&layout.meta(META_FORMAT))?.and_then(|mut bytes| bytes.try_get_u32().ok());
    let is_complete = format.is_some_and(|format| check_format(format).is_ok());

    // A standby must keep the revisions of its source until it is promoted.
    let standby = get(&layout.meta(standby::META))?.map(StandbyRecord::parse);
    let is_writable = standby.is_none_or(|parsed| parsed.is_ok_and(|record| record.is_promoted()));
    if !is_complete || !is_writable {
        return Ok(None);
    }

    // A partial state belongs to an interrupted large transaction, which a server must undo first.
    let state = State::decode(record).ok();
    Ok(state.filter(|state| !state.is_partial()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::identity::RESTORED;
    use crate::mvcc::keyspace::partial::step_writer;
    use crate::mvcc::keyspace::standby::Phase;
    use prost::Message;
    use std::collections::HashMap;

    /// Returns the state record that is written for an instance, if there is one.
    fn raised(state: State, format: u32, phase: Option<Phase>) -> Option<State> {
        let layout = Layout::new("p".into());
        let mut stored = HashMap::from([
            (layout.state(), state.encode()),
            (
                layout.meta(META_FORMAT),
                format.to_be_bytes().to_vec().into(),
            ),
        ]);
        if let Some(phase) = phase {
            let mut record = StandbyRecord::new(1, 0);
            record.set_phase(phase);
            stored.insert(layout.meta(standby::META), record.encode_to_vec().into());
        }
        let records = raise_revision("p".into(), &|key| Ok(stored.get(key).cloned())).unwrap();
        assert!(records[0].0.ends_with(FLOOR_KEY));
        Some(State::decode(records.get(1)?.1.clone()).unwrap())
    }

    #[test]
    fn floor_exceeds_one_that_the_state_has_not_reached() {
        let (layout, earlier) = (Layout::new("p".into()), 1_i64 << 51);
        let key = Bytes::from([layout.prefix(), FLOOR_KEY].concat());
        let stored = HashMap::from([
            (layout.state(), State::initial().encode()),
            (key, earlier.to_be_bytes().to_vec().into()),
        ]);
        let mut records = raise_revision("p".into(), &|key| Ok(stored.get(key).cloned())).unwrap();
        assert!(records[0].1.get_i64() > earlier);
    }

    #[test]
    fn state_is_raised_unless_a_server_must_open_the_instance_first() {
        let state = State::initial();
        for phase in [None, Some(Phase::Promoted)] {
            let raised = raised(state, 2, phase).unwrap();
            assert!(raised.revision > BUMP_MARGIN && raised.compacted == raised.revision);
        }
        let mut partial = state;
        partial.batch.writer = step_writer();
        assert_eq!(raised(partial, 4, None), None);
        assert_eq!(raised(state, RESTORED, None), None);
        assert_eq!(raised(state, 5, Some(Phase::Switching)), None);
    }
}
