//! Numbers the writes that this server forwards, so that it can safely send them again.

use super::duplicates::RequestId;
use super::forward;
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::identity::get_or_create;
use crate::mvcc::keyspace::session::SessionRecord;
use crate::store::Op;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// This server's session with an instance. It outlasts connections and leaders.
#[derive(Default)]
pub(crate) struct Session {
    numbers: Mutex<Numbers>,
    expired: Notify,
}

#[derive(Default)]
struct Numbers {
    /// The ID of the session, once its record is stored.
    session: Option<u64>,
    /// The number of the latest write.
    last: u64,
    /// The numbers of the writes whose clients still wait: at most [`forward::MAX_IN_FLIGHT`].
    pending: BTreeSet<u64>,
}

/// A write that has been given a number. The session's record remembers the write for as long as
/// this value exists.
pub(super) struct Numbered {
    pub(super) id: RequestId,
    session: Arc<Session>,
}

impl Session {
    /// Numbers the next write. Returns `None` while the session has no record.
    pub(super) fn next(self: &Arc<Self>) -> Option<Numbered> {
        let mut numbers = self.numbers.lock();
        let session = numbers.session?;
        let number = numbers.last + 1;
        let oldest = numbers.pending.first().copied().unwrap_or(number);
        numbers.last = number;
        numbers.pending.insert(number);
        Some(Numbered {
            id: RequestId {
                session,
                number,
                oldest,
                is_retry: false,
            },
            session: self.clone(),
        })
    }

    /// Creates the record once a leader can use it, and a new one whenever it has expired.
    pub(crate) async fn keep_open(self: Arc<Self>, job: Job, mut link: forward::Current) {
        while link.wait_for(Option::is_some).await.is_ok() {
            // The highest IDs are reserved; see `keyspace::partial`.
            let id = (crate::runtime::random::random::<u64>() >> 1).max(1);
            let key = job.layout.writer(id);
            let record = SessionRecord::default().encode(clock::now_ms());
            let create = || vec![Op::Set(key.clone(), record.clone())];
            let created = get_or_create(&job.store, &key, create).await.map(drop);
            if let Err(error) = created {
                tracing::debug!(%error, "could not create the session for forwarded writes");
                tokio::time::sleep(pause_after(&error, RETRY_PAUSE)).await;
                continue;
            }

            self.numbers.lock().session = Some(id);
            self.expired.notified().await;
        }
    }
}

impl Numbered {
    /// Replaces the session, because the leader has found no record for this write.
    pub(super) fn expire(self) {
        let mut numbers = self.session.numbers.lock();
        if numbers.session == Some(self.id.session) {
            numbers.session = None;
            self.session.expired.notify_one();
        }
    }
}

impl Drop for Numbered {
    fn drop(&mut self) {
        self.session.numbers.lock().pending.remove(&self.id.number);
    }
}
