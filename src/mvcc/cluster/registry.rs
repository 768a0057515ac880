//! The registry, kept in the store, of the servers that have an instance open.
//!
//! A server writes a record under its member ID when it opens the instance, and removes it on
//! close. A server that is killed leaves its record behind, so a record does not prove that its
//! server runs. Running servers therefore renew their records periodically. A record that has not
//! been renewed for a long time is *stale*: it is left out of member lists, and later removed.
//!
//! A server that opens the instance again under the same name writes to the same key. Each open has
//! its own random token in the record, so that an earlier open that is still running neither renews
//! nor removes the record of a later one.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::{Activity, Job, pause_after, with_shutdown_timeout};
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::{Layout, PeerRecord, successor};
use crate::store::{
    ApplyError, Batch, Consistency, Direction, Guard, Op, PageLimit, Store, StoreError, View,
};
use bytes::Bytes;
use std::time::Duration;

/// How often a server renews its record.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(300);
/// Pause before a failed renewal is retried. After a long store outage, the server is missing from
/// member lists until then.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Age at which a record is stale, which is three renewal intervals. Either its server was killed,
/// or the record was copied here with the data of another store.
///
/// The age is the difference between the wall clocks of two servers, so clock skew can make the
/// record of a running server look stale. If it is removed, the next renewal restores it.
const STALE_AGE_MS: i64 = 900_000;
/// Attempts to write a record.
const MAX_ATTEMPTS: u32 = 10;
/// Limit on the records read per page.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// This server's entry in the registry.
#[derive(Clone)]
pub struct Registration {
    /// The store and layout of the instance.
    pub job: Job,
    /// This server's member ID.
    pub member_id: u64,
    /// The record to register.
    pub record: PeerRecord,
}

/// Which open of the instance wrote the record that is stored under this server's member ID.
#[derive(PartialEq, Eq)]
enum Ownership {
    /// There is no record.
    Missing,
    /// This open wrote the record.
    Own,
    /// Another open wrote the record, or it cannot be decoded.
    Other,
}

impl Registration {
    fn key(&self) -> Bytes {
        self.job.layout.peer(self.member_id)
    }

    /// Writes the record, replacing any left by an earlier open.
    ///
    /// `existing` is the record that the caller has read with `stored`. If it has changed since,
    /// the first attempt fails, and the record is read again.
    pub async fn write(&self, mut existing: Option<Bytes>) -> Result<()> {
        let key = self.key();
        for _ in 0..MAX_ATTEMPTS {
            match replace(&self.job, &key, existing, Some(&self.record)).await {
                Ok(()) => return Ok(()),
                // An attempt with an unknown outcome may still reach the store later. Retrying is
                // safe, because that attempt's guard fails once the record has changed.
                Err(ApplyError::Conflict | ApplyError::Unknown) => {}
                Err(error) => return Err(error.into()),
            }

            existing = get(&self.job, &key).await?;
            let was_applied = existing.as_ref() == Some(&self.record.encode());
            if was_applied {
                return Ok(());
            }
        }
        Err(Error::Store(StoreError::Unavailable(
            "could not write this server's registry record".into(),
        )))
    }

    /// Renews the record periodically, unless a later open under the same name has replaced it.
    /// The record of an idle tenant may become stale, since only writes need it.
    pub(crate) async fn renew_forever(mut self, mut activity: Activity) {
        // The record has just been written.
        let mut pause = RENEWAL_INTERVAL;
        loop {
            tokio::time::sleep(pause).await;
            activity.wait().await;
            self.record.written_ms = clock::now_ms();
            pause = match self.renew().await {
                Ok(()) => RENEWAL_INTERVAL,
                Err(error) => {
                    tracing::debug!(%error, "could not renew this server's registry record; retrying");
                    pause_after(&error, RETRY_PAUSE)
                }
            };
        }
    }

    async fn renew(&self) -> Result<()> {
        let key = self.key();
        let existing = get(&self.job, &key).await?;
        if self.ownership(existing.as_ref()) == Ownership::Other {
            return Ok(());
        }

        // A missing record is written again, since it was removed although this server still runs.
        replace(&self.job, &key, existing, Some(&self.record)).await?;
        Ok(())
    }

    /// Removes the record, unless another open has replaced it. Transient errors are retried until
    /// the shutdown timeout. A record that cannot be removed becomes stale in time.
    pub async fn withdraw(&self) {
        const REMOVAL_PAUSE: Duration = Duration::from_millis(10);
        let key = self.key();
        let attempt = async || {
            let existing = get(&self.job, &key).await?;
            if self.ownership(existing.as_ref()) == Ownership::Own {
                replace(&self.job, &key, existing, None).await?;
            }
            Ok::<_, Error>(())
        };
        let removal = async {
            loop {
                match attempt().await {
                    Err(error) if error.is_transient() => tokio::time::sleep(REMOVAL_PAUSE).await,
                    result => return result,
                }
            }
        };

        if let Err(error) = with_shutdown_timeout(removal).await {
            tracing::debug!(%error, "could not remove this server's registry record; leaving it to garbage \
                 collection");
        }
    }

    /// Finds out from its token which open of the instance wrote the `stored` record.
    fn ownership(&self, stored: Option<&Bytes>) -> Ownership {
        let Some(stored) = stored else {
            return Ownership::Missing;
        };

        match PeerRecord::decode(stored.clone()) {
            Ok(record) if record.token == self.record.token => Ownership::Own,
            _ => Ownership::Other,
        }
    }
}

/// Returns a server's encoded record, which [`Registration::write`] can use as its guard.
pub(crate) async fn stored(
    store: &Store,
    layout: &Layout,
    member_id: u64,
) -> Result<Option<Bytes>> {
    let key = layout.peer(member_id);
    let (_, record) = store.view_and_get(&key, Consistency::Linearizable).await?;
    Ok(record)
}

/// Returns a server's record.
pub async fn find(view: &View, layout: &Layout, member_id: u64) -> Result<Option<PeerRecord>> {
    let record = view.get(&layout.peer(member_id)).await?;
    record.map(PeerRecord::decode).transpose()
}

/// Returns the keys and encoded values of all records, ordered by member ID.
async fn records(view: &View, layout: &Layout) -> Result<Vec<(Bytes, Bytes)>> {
    let (mut from, end) = layout.peers();
    let mut records = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        records.extend(page.items);
        match records.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(records),
        }
    }
}

/// Returns the member IDs and records of the servers that have the instance open or were killed
/// recently.
pub async fn all(view: &View, layout: &Layout, now_ms: i64) -> Result<Vec<(u64, PeerRecord)>> {
    let mut peers = Vec::new();
    for (key, record) in records(view, layout).await? {
        let record = PeerRecord::decode(record)?;
        if !is_stale(&record, now_ms) {
            peers.push((layout.peer_member(&key)?, record));
        }
    }
    Ok(peers)
}

fn is_stale(record: &PeerRecord, now_ms: i64) -> bool {
    now_ms - record.written_ms >= STALE_AGE_MS
}

/// Removes records older than [`STALE_AGE_MS`]. Returns how many were removed.
pub async fn collect_stale(job: &Job, now_ms: i64) -> Result<usize> {
    let view = job.store.view(Consistency::Linearizable).await?;
    let mut collected = 0;
    for (key, record) in records(&view, &job.layout).await? {
        if !is_stale(&PeerRecord::decode(record.clone())?, now_ms) || !job.leads() {
            continue;
        }
        match replace(job, &key, Some(record), None).await {
            Ok(()) => collected += 1,
            // Either the record was renewed, or the next run retries.
            Err(ApplyError::Conflict | ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(collected)
}

/// Removes the record of another server. If that server still runs, its next renewal restores it.
pub async fn remove(job: &Job, member_id: u64) -> Result<()> {
    let key = job.layout.peer(member_id);
    let existing = get(job, &key).await?.ok_or(Error::MemberNotFound)?;
    Ok(replace(job, &key, Some(existing), None).await?)
}

async fn get(job: &Job, key: &Bytes) -> Result<Option<Bytes>> {
    let view = job.store.view(Consistency::Linearizable).await?;
    Ok(view.get(key).await?)
}

/// Writes `record`, or removes the stored one if `record` is `None`. Fails with `Conflict` unless
/// the stored record still equals `expected`.
async fn replace(
    job: &Job,
    key: &Bytes,
    expected: Option<Bytes>,
    record: Option<&PeerRecord>,
) -> Result<(), ApplyError> {
    let op = match record {
        Some(record) => Op::Set(key.clone(), record.encode()),
        None => Op::Clear(key.clone()),
    };
    let batch = Batch {
        id: job.batch_id(),
        guard: Some(Guard {
            key: key.clone(),
            expected,
        }),
        ops: vec![op],
    };
    job.store.apply(batch).await
}
