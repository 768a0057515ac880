//! Tracks the open snapshots of a tree and the data that they pin.

use super::memtable::Memtable;
use super::merged::Contents;
use super::split::{Pinned, Trees};
use crate::store::apply::ChangeSet;
use fjall::SeqNo;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

/// The open views of a tree, and the memtables that a new view sees.
pub(super) struct Views(Mutex<State>);

struct State {
    /// The sequence number of the first write that is not yet visible.
    visible: SeqNo,
    /// The number of open views at each sequence number.
    count: BTreeMap<SeqNo, usize>,
    /// The active memtable followed by the sealed, unflushed ones, newest first.
    memtables: Vec<Arc<Memtable>>,
    /// The tables that new views read. The tree owns them, and `Contents::pinned` explains why a
    /// view must not.
    pinned: Weak<Pinned>,
}

impl State {
    fn contents(&self, trees: &Trees, seqno: SeqNo) -> Contents {
        Contents {
            memtables: self.memtables.clone(),
            trees: trees.clone(),
            pinned: self.pinned.clone(),
            seqno,
        }
    }
}

impl Views {
    pub(super) fn new(visible: SeqNo) -> Self {
        Self(Mutex::new(State {
            visible,
            count: BTreeMap::new(),
            memtables: vec![Arc::default()],
            pinned: Weak::new(),
        }))
    }

    /// Opens a view of all completed writes. It counts as open until the guard is dropped.
    pub(super) fn open(self: &Arc<Self>, trees: &Trees) -> (ViewGuard, Contents) {
        let mut state = self.0.lock();
        let seqno = state.visible;
        *state.count.entry(seqno).or_default() += 1;
        let views = self.clone();
        (ViewGuard { seqno, views }, state.contents(trees, seqno))
    }

    pub(super) fn newest(&self, trees: &Trees) -> Contents {
        self.0.lock().contents(trees, SeqNo::MAX)
    }

    /// Calls `notify`, writes the changes and makes them visible to new views.
    pub(super) fn write(&self, changes: ChangeSet, seqno: SeqNo, notify: impl FnOnce()) {
        let mut state = self.0.lock();
        // `notify` may wake a reader before the changes are written. The reader needs this lock to
        // open a view, so it waits for the write, and sees all of the changes.
        notify();
        let newest_view = state.count.keys().next_back().copied();
        state.memtables[0].write(changes, seqno, newest_view);
        state.visible = state.visible.max(seqno + 1);
    }

    /// Makes new views read the tables in `pinned`, and see everything below `seqno`.
    pub(super) fn publish(&self, seqno: SeqNo, pinned: &Arc<Pinned>) {
        let mut state = self.0.lock();
        state.pinned = Arc::downgrade(pinned);
        state.visible = state.visible.max(seqno);
    }

    pub(super) fn memtables(&self) -> Vec<Arc<Memtable>> {
        self.0.lock().memtables.clone()
    }

    pub(super) fn active(&self) -> Arc<Memtable> {
        self.0.lock().memtables[0].clone()
    }

    /// Seals the active memtable and starts a new one, unless it is empty.
    pub(super) fn seal(&self) -> Option<Arc<Memtable>> {
        let mut state = self.0.lock();
        let sealed = state.memtables[0].clone();
        if sealed.bytes() == 0 {
            return None;
        }
        state.memtables.insert(0, Arc::default());
        Some(sealed)
    }

    /// Drops a flushed memtable. Its tables must already be visible to new views.
    pub(super) fn remove(&self, flushed: &Arc<Memtable>) {
        let mut state = self.0.lock();
        state
            .memtables
            .retain(|memtable| !Arc::ptr_eq(memtable, flushed));
    }

    /// Returns the sequence number of the oldest open view.
    pub(super) fn oldest(&self) -> SeqNo {
        let state = self.0.lock();
        let oldest = state.count.keys().next();
        oldest.copied().unwrap_or(state.visible)
    }
}

/// Registers a view as open until dropped.
pub(super) struct ViewGuard {
    pub(super) seqno: SeqNo,
    views: Arc<Views>,
}

impl Drop for ViewGuard {
    fn drop(&mut self) {
        let mut state = self.views.0.lock();
        if let Some(count) = state.count.get_mut(&self.seqno) {
            *count -= 1;
            if *count == 0 {
                state.count.remove(&self.seqno);
            }
        }
    }
}
