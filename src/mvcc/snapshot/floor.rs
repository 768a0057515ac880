//! Raises the revision of an instance that is not open, after a recovery that may have lost writes.

use crate::error::Error;
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, log_clock_warning, revision_after};
use crate::mvcc::keyspace::identity::{META_FORMAT, META_PENDING_BUMP};
use crate::mvcc::keyspace::standby::{self, StandbyRecord};
use crate::mvcc::keyspace::{Layout, State, check_format, clock};
use crate::store::directory::{FLOOR_KEY, Get};
use crate::store::{ApplyError, Batch, BatchId, Consistency, Op, Store, StoreError};
use bytes::{Buf, Bytes};

/// Makes the next open of an instance continue above all revisions that clients may have seen. `known`
/// is the highest one that a source other than `store` shows, or 0.
pub(crate) async fn set_floor(store: &Store, layout: &Layout, known: i64) -> Result<(), Error> {
    let (_, state) = store
        .view_and_get(&layout.state(), Consistency::Linearizable)
        .await?;
    let floor = floor_of(state.unwrap_or_default(), known);
    let key = [layout.prefix(), FLOOR_KEY].concat();
    set_number(store, key.into(), floor).await
}

/// Records that another tool has added `bump` to the revision of a restored instance, so that its
/// first open reads the clock.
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

/// Returns the floor for an instance with the state record `state`, which may be missing or
/// corrupt. The floor is the least revision at which the instance may continue.
fn floor_of(state: Bytes, known: i64) -> i64 {
    let stored = State::decode(state).map_or(0, |state| state.revision);
    let floor = revision_after(stored.max(known), BUMP_MARGIN, clock::now_ms());
    log_clock_warning(floor);
    floor
}

/// Returns the records that raise the revision of the stopped instance with this prefix.
///
/// 0.3.0 ignores the floor, so the state record is raised too, which keeps a rollback safe. Only the
/// floor is written if a server must first undo a transaction or complete a restore, and for a standby,
/// whose revisions are its source's.
pub(crate) fn raise_revision(
    prefix: Bytes,
    get: Get<'_>,
) -> Result<Vec<(Bytes, Bytes)>, StoreError> {
    let layout = Layout::new(prefix);
    let Some(record) = get(&layout.state())? else {
        return Ok(Vec::new());
    };

    let key: Bytes = [layout.prefix(), FLOOR_KEY].concat().into();
    // The lost members may have passed an earlier floor.
    let earlier = get(&key)?.and_then(|mut bytes| bytes.try_get_i64().ok());
    let floor = floor_of(record.clone(), earlier.unwrap_or(0));
    let mut records = vec![(key, Bytes::copy_from_slice(&floor.to_be_bytes()))];

    let format = get(&layout.meta(META_FORMAT))?.and_then(|mut bytes| bytes.try_get_u32().ok());
    let is_complete = format.is_some_and(|format| check_format(format).is_ok());
    let standby = get(&layout.meta(standby::META))?.map(StandbyRecord::parse);
    let is_writable = standby.is_none_or(|parsed| parsed.is_ok_and(|record| record.is_promoted()));
    let state = State::decode(record)
        .ok()
        .filter(|state| !state.is_partial());
    if is_complete
        && is_writable
        && let Some(mut state) = state
    {
        state.revision = floor;
        state.compacted = floor;
        records.push((layout.state(), state.encode()));
    }
    Ok(records)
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
            (layout.state(), State::initial(false).encode()),
            (key, earlier.to_be_bytes().to_vec().into()),
        ]);
        let mut records = raise_revision("p".into(), &|key| Ok(stored.get(key).cloned())).unwrap();
        assert!(records[0].1.get_i64() > earlier);
    }

    #[test]
    fn state_is_raised_unless_a_server_must_open_the_instance_first() {
        let state = State::initial(false);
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
