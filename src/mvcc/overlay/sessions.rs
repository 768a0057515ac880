//! Reads and changes the records of the sessions in which servers forward their writes.

use super::Overlay;
use crate::error::Result;
use crate::mvcc::cache::SessionRecords;
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::session::SessionRecord;
use crate::store::Op;

/// The sessions that a batch has read or changed.
#[derive(Default)]
pub(super) struct Sessions {
    pub(super) records: SessionRecords,
    pub(super) changed: Vec<u64>,
}

impl Overlay {
    /// Returns whether the session is available without a read.
    pub(crate) fn load_cached_session(&mut self, id: u64) -> bool {
        if self.sessions.records.contains_key(&id) {
            return true;
        }
        let Some(cached) = self.base.known_session(id) else {
            return false;
        };
        self.sessions.records.insert(id, cached);
        true
    }

    /// Returns the record of a session, unless it has been removed.
    pub(crate) async fn session(&mut self, id: u64) -> Result<Option<&SessionRecord>> {
        if !self.load_cached_session(id) {
            let view = Box::pin(self.base.view()).await?;
            let stored = Box::pin(view.get(&self.layout.writer(id))).await?;
            if let Some(stored) = stored {
                self.sessions
                    .records
                    .insert(id, SessionRecord::decode(stored)?);
            }
        }
        Ok(self.sessions.records.get(&id))
    }

    /// Changes a record that [`session`](Self::session) has found.
    pub(crate) fn session_mut(&mut self, id: u64) -> &mut SessionRecord {
        if !self.sessions.changed.contains(&id) {
            self.sessions.changed.push(id);
        }
        let record = self.sessions.records.get_mut(&id);
        record.expect("the session was loaded")
    }

    pub(super) fn push_sessions(&mut self) {
        for id in &self.sessions.changed {
            let record = self.sessions.records[id].encode(clock::now_ms());
            self.ops.push(Op::Set(self.layout.writer(*id), record));
        }
    }
}
