//! What the views of a tree without a journal see, and keep from being forgotten.

use super::memtable::Memtable;
use crate::store::apply::ChangeSet;
use fjall::SeqNo;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The views of a tree that are open, and what memtables the next one has.
pub(super) struct Views(Mutex<Open>);

struct Open {
    /// The number of the first write that cannot be seen yet.
    visible: SeqNo,
    /// How many see up to which.
    count: BTreeMap<SeqNo, usize>,
    /// The one that is written, and those that are sealed and not in tables yet, the newest first.
    memtables: Vec<Arc<Memtable>>,
}

impl Views {
    pub(super) fn new(visible: SeqNo) -> Self {
        Self(Mutex::new(Open {
            visible,
            count: BTreeMap::new(),
            memtables: vec![Arc::default()],
        }))
    }

    pub(super) fn open(self: &Arc<Self>) -> (Place, Vec<Arc<Memtable>>) {
        let mut open = self.0.lock();
        let seqno = open.visible;
        *open.count.entry(seqno).or_default() += 1;
        let views = self.clone();
        (Place { seqno, views }, open.memtables.clone())
    }

    /// Tells of changes, writes them, and shows them to views that are opened from now on.
    pub(super) fn write(&self, changes: ChangeSet, seqno: SeqNo, tell: impl FnOnce()) {
        let mut open = self.0.lock();
        // Held meanwhile: a view that is opened sees none of it or all.
        tell();
        let newest_view = open.count.keys().next_back().copied();
        open.memtables[0].write(changes, seqno, newest_view);
        open.visible = open.visible.max(seqno + 1);
    }

    pub(super) fn publish(&self, seqno: SeqNo) {
        let mut open = self.0.lock();
        open.visible = open.visible.max(seqno);
    }

    pub(super) fn memtables(&self) -> Vec<Arc<Memtable>> {
        self.0.lock().memtables.clone()
    }

    pub(super) fn active(&self) -> Arc<Memtable> {
        self.0.lock().memtables[0].clone()
    }

    /// Begins a new memtable, unless the one that is written is empty.
    pub(super) fn seal(&self) -> Option<Arc<Memtable>> {
        let mut open = self.0.lock();
        let sealed = open.memtables[0].clone();
        if sealed.bytes() == 0 {
            return None;
        }
        open.memtables.insert(0, Arc::default());
        Some(sealed)
    }

    /// Forgets a memtable that is in tables, which new views see.
    pub(super) fn remove(&self, flushed: &Arc<Memtable>) {
        let mut open = self.0.lock();
        open.memtables
            .retain(|memtable| !Arc::ptr_eq(memtable, flushed));
    }

    /// What the oldest view sees up to.
    pub(super) fn oldest(&self) -> SeqNo {
        let open = self.0.lock();
        let oldest = open.count.keys().next();
        oldest.copied().unwrap_or(open.visible)
    }
}

/// The place of an open view.
pub(super) struct Place {
    pub(super) seqno: SeqNo,
    views: Arc<Views>,
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut open = self.views.0.lock();
        if let Some(count) = open.count.get_mut(&self.seqno) {
            *count -= 1;
            if *count == 0 {
                open.count.remove(&self.seqno);
            }
        }
    }
}
