//! Leader election, for jobs that must run on only one server.
//!
//! A record holds the leader's ID, its term and a heartbeat counter, which the leader increments
//! every [`HEARTBEAT_INTERVAL`]. A server that sees the same record for [`ELECTION_TIMEOUT`] takes
//! over in the next term, with a write guarded by that record. A leader steps down
//! [`LEASE_DURATION`] after the start of its last successful heartbeat, which is before any other
//! server can take over. Each server uses only its own clock.
//!
//! A record that has not changed since the first read may name the leader of another cluster,
//! because a copied cluster contains the original's record.

use super::{Fdb, Mode};
use crate::store::{ApplyError, Batch, BatchId, Guard, Leadership, Op, Packing, StoreError};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Weak;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// Interval between heartbeats, and between reads of the record.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(500);
/// How long leadership remains valid after a heartbeat.
const LEASE_DURATION: Duration = Duration::from_secs(3);
/// How long other servers wait for a heartbeat before taking over.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(4);
/// The election timeout if the record names this server, which has most likely been restarted.
const RESTART_ELECTION_TIMEOUT: Duration = Duration::from_millis(1500);

/// The elections that this process takes part in. Each runs while a caller holds its receiver.
#[derive(Default)]
pub(super) struct Elections(Mutex<HashMap<Bytes, watch::Receiver<Leadership>>>);

impl Elections {
    /// Joins the election for `key`, unless this process has already joined it.
    pub(super) fn join(
        &self,
        store: &Fdb,
        key: &Bytes,
        candidate: u64,
    ) -> watch::Receiver<Leadership> {
        let mut elections = self.0.lock();
        // A failed election has dropped its sender and must be restarted.
        let running = elections
            .get(key)
            .filter(|leadership| leadership.has_changed().is_ok());
        if let Some(leadership) = running {
            return leadership.clone();
        }

        let (sender, receiver) = watch::channel(Leadership {
            is_leader: false,
            leader: None,
            is_heard: false,
            term: 0,
            until: None,
        });
        let candidacy = Candidacy {
            key: key.clone(),
            candidate,
            last_seen: None,
            has_changed: false,
            last_written: None,
        };
        let election = candidacy.run(std::sync::Arc::downgrade(&store.0), sender);
        // The election reads its record regularly, which shows whether the cluster responds.
        let contact = store.0.contact.clone();
        crate::runtime::task::spawn(async move {
            tokio::select! {
                () = election => {}
                never = contact.expect_responses() => never,
            }
        });
        elections.insert(key.clone(), receiver.clone());
        receiver
    }

    /// Resigns all leaderships, so that other servers can take over immediately.
    pub(super) async fn resign(&self, store: &Fdb) {
        let elections = std::mem::take(&mut *self.0.lock());
        for (key, leadership) in elections {
            let last_known = *leadership.borrow();
            drop(leadership);
            if last_known.is_leader {
                vacate(store, &key, last_known.term).await;
            }
        }
    }

    /// Returns whether no caller holds a receiver any more, and if so leaves the election.
    fn is_over(&self, key: &Bytes, sender: &watch::Sender<Leadership>) -> bool {
        let mut elections = self.0.lock();
        // The map of elections holds one receiver itself.
        let is_over = sender.receiver_count() <= 1;
        if is_over {
            elections.remove(key);
        }
        is_over
    }
}

/// The stored record.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Record {
    term: u64,
    /// The leader's ID, or 0 if there is no leader.
    leader: u64,
    heartbeat: u64,
}

impl Record {
    fn encode(self) -> Bytes {
        let mut out = BytesMut::with_capacity(24);
        out.put_u64(self.term);
        out.put_u64(self.leader);
        out.put_u64(self.heartbeat);
        out.freeze()
    }

    fn decode(mut record: Bytes) -> Result<Self, StoreError> {
        if record.len() != 24 {
            return Err(StoreError::Unreadable(
                "the leader election record is corrupt".into(),
            ));
        }
        Ok(Self {
            term: record.get_u64(),
            leader: record.get_u64(),
            heartbeat: record.get_u64(),
        })
    }
}

struct Candidacy {
    key: Bytes,
    candidate: u64,
    /// The last record read, and the time at which it was first seen.
    last_seen: Option<(Option<Record>, Instant)>,
    /// Whether the record has changed since the first read.
    has_changed: bool,
    /// The last record that this server wrote.
    last_written: Option<Record>,
}

impl Candidacy {
    async fn run(mut self, store: Weak<super::Shared>, sender: watch::Sender<Leadership>) {
        let mut ticker = tokio::time::interval(HEARTBEAT_INTERVAL);
        ticker.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let mut last_read = Instant::now();
        loop {
            tokio::select! {
                _ = ticker.tick() => {}
                () = sender.closed() => return,
            }

            let Some(store) = store.upgrade().map(Fdb) else {
                return;
            };
            if store.0.elections.is_over(&self.key, &sender) {
                if let Some(written) = self.last_written {
                    vacate(&store, &self.key, written.term).await;
                }
                return;
            }

            match tokio::time::timeout(LEASE_DURATION, self.tick(&store)).await {
                Ok(Ok(leadership)) => {
                    last_read = Instant::now();
                    publish(&sender, leadership);
                }
                Ok(Err(StoreError::Fatal(_))) => return,
                Ok(Err(error)) => {
                    tracing::debug!(%error, "cannot read or update the leader record")
                }
                Err(_) => tracing::debug!("timed out reading or updating the leader record"),
            }

            // A leader steps down if it could not renew its lease in time.
            if sender.borrow().is_leader && !sender.borrow().leads() {
                sender.send_modify(|leadership| {
                    leadership.is_leader = false;
                    leadership.leader = None;
                });
            }
            if last_read.elapsed() > ELECTION_TIMEOUT && sender.borrow().leader.is_some() {
                // The last known leader may have been replaced.
                sender.send_modify(|leadership| leadership.leader = None);
            }
        }
    }

    /// Reads the record, and acts on it:
    ///
    /// - If this server leads, it sends a heartbeat.
    /// - If there is no leader, or the record has not changed for the election timeout, it takes
    ///   over in the next term.
    /// - Otherwise it follows the record's leader.
    async fn tick(&mut self, store: &Fdb) -> Result<Leadership, StoreError> {
        let started_at = Instant::now();
        let (_, stored) = store.fresh_view(Mode::Urgent, Some(&self.key)).await?;
        store.0.contact.note_response();
        let record = stored.clone().map(Record::decode).transpose()?;
        if self.last_seen.is_none_or(|(seen, _)| seen != record) {
            self.has_changed = self.last_seen.is_some();
            self.last_seen = Some((record, started_at));
        }
        let unchanged_since = self.last_seen.map_or(started_at, |(_, since)| since);

        // Each term has one leader, so it identifies this server's heartbeats, including any with
        // an unknown outcome.
        let leads = self
            .last_written
            .zip(record)
            .is_some_and(|(written, record)| {
                (written.term, written.leader) == (record.term, record.leader)
            });
        let is_vacant = record.is_none_or(|record| record.leader == 0);
        let timeout = match record {
            Some(record) if record.leader == self.candidate => RESTART_ELECTION_TIMEOUT,
            _ => ELECTION_TIMEOUT,
        };
        let has_timed_out = started_at.duration_since(unchanged_since) > timeout;

        let next = match record {
            Some(record) if leads => Record {
                heartbeat: record.heartbeat + 1,
                ..record
            },
            _ if is_vacant || has_timed_out => Record {
                term: record.map_or(0, |record| record.term) + 1,
                leader: self.candidate,
                heartbeat: 0,
            },
            _ => {
                self.last_written = None;
                return Ok(Leadership {
                    is_leader: false,
                    leader: record.map(|record| record.leader),
                    is_heard: self.has_changed,
                    term: record.map_or(0, |record| record.term),
                    until: None,
                });
            }
        };

        match write(store, &self.key, stored, next).await {
            Ok(()) => {
                self.last_written = Some(next);
                Ok(Leadership {
                    is_leader: true,
                    leader: Some(self.candidate),
                    is_heard: true,
                    term: next.term,
                    until: Some(started_at + LEASE_DURATION),
                })
            }
            Err(ApplyError::Fatal(message)) => Err(StoreError::Fatal(message)),
            Err(error @ (ApplyError::InstanceDeleted | ApplyError::InstanceRestored)) => {
                Err(StoreError::Fatal(error.to_string().into()))
            }
            // The next tick reads the record again. Existing leadership lasts until its lease
            // expires.
            Err(error) => Err(StoreError::Unavailable(error.to_string().into())),
        }
    }
}

/// Publishes the leadership. A lease extension is stored but does not wake receivers.
fn publish(sender: &watch::Sender<Leadership>, leadership: Leadership) {
    sender.send_if_modified(|published| {
        let identity =
            |state: &Leadership| (state.is_leader, state.leader, state.is_heard, state.term);
        let has_changed = identity(published) != identity(&leadership);
        *published = leadership;
        has_changed
    });
}

async fn write(
    store: &Fdb,
    key: &Bytes,
    expected: Option<Bytes>,
    record: Record,
) -> Result<(), ApplyError> {
    let batch = Batch {
        id: BatchId {
            writer: record.leader,
            sequence: record.heartbeat,
        },
        guard: Some(Guard {
            key: key.clone(),
            expected,
        }),
        ops: vec![Op::Set(key.clone(), record.encode())],
    };
    store.apply_as(Mode::Urgent, batch, Packing::Plain).await
}

impl Fdb {
    /// Raises the election under `key` to `term`, after a restore has taken it back. The record keeps
    /// its leader, so no server takes over before that leader's lease has ended.
    pub(crate) async fn raise_term(&self, key: &Bytes, term: u64) -> Result<(), StoreError> {
        let (_, stored) = self.fresh_view(Mode::Urgent, Some(key)).await?;
        let record = stored
            .clone()
            .map(Record::decode)
            .transpose()?
            .unwrap_or_default();
        if record.term >= term {
            return Ok(());
        }
        let written = write(self, key, stored, Record { term, ..record }).await;
        written.map_err(|error| StoreError::Unavailable(error.to_string().into()))
    }
}

/// Resigns a term, so that another server can take over immediately. If this fails, the others take
/// over after the election timeout.
async fn vacate(store: &Fdb, key: &Bytes, term: u64) {
    let vacated = async {
        let (_, stored) = store.fresh_view(Mode::Urgent, Some(key)).await?;
        let Some(stored) = stored else {
            return Ok(());
        };
        let record = Record::decode(stored.clone())?;
        if record.term != term {
            return Ok(());
        }
        let vacant = Record {
            leader: 0,
            ..record
        };
        let written = write(store, key, Some(stored), vacant).await;
        written.map_err(|error| StoreError::Unavailable(error.to_string().into()))
    };
    if let Err(error) = vacated.await {
        tracing::debug!(%error, "cannot resign leadership; another server will take over after the election \
             timeout");
    }
}
