//! The revision with which an instance continues after a recovery that may have lost writes.

use crate::mvcc::keyspace::identity::META_FORMAT;
use crate::mvcc::keyspace::standby::{self, StandbyRecord};
use crate::mvcc::keyspace::{Layout, State, check_format, clock};
use crate::store::StoreError;
use crate::store::directory::{FLOOR_KEY, Get};
use bytes::{Buf, Bytes};

/// Covers the revisions that clients have seen but a backup has not. It is the example in etcd's
/// manual, and lasts for a week at 1,500 writes per second.
pub(crate) const BUMP_MARGIN: i64 = 1_000_000_000;

/// Returns the revision with which an instance continues after a recovery, if `highest` is the last
/// one that is known.
///
/// Revisions rise more slowly than the time in microseconds, so the lost ones are below that time plus
/// the margin, even after an earlier recovery. Adding the margin to `highest` instead would give two
/// recoveries from one state the same revisions, so that is left for a clock that is behind.
pub(crate) fn revision_after(highest: i64) -> i64 {
    match clock::revision_floor().saturating_add(BUMP_MARGIN) {
        by_clock if by_clock > highest => by_clock,
        _ => highest.saturating_add(BUMP_MARGIN),
    }
}

/// Like [`revision_after`], for an instance's state record.
pub(crate) fn revision_after_state(record: Bytes) -> i64 {
    revision_after(State::decode(record).map_or(0, |it| it.revision))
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
    let floor = revision_after_state(record.clone());
    let key = [layout.prefix(), FLOOR_KEY].concat().into();
    let mut records = vec![(key, Bytes::copy_from_slice(&floor.to_be_bytes()))];

    let format = get(&layout.meta(META_FORMAT))?.and_then(|mut it| it.try_get_u32().ok());
    let is_complete = format.is_some_and(|it| check_format(it).is_ok());
    let standby = get(&layout.meta(standby::META))?.map(StandbyRecord::parse);
    let is_writable = standby.is_none_or(|it| it.is_ok_and(|it| it.is_promoted()));
    let state = State::decode(record).ok().filter(|it| !it.is_partial());
    if let Some(mut state) = state.filter(|_| is_complete && is_writable) {
        (state.revision, state.compacted) = (floor, floor);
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
