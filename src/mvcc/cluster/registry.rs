//! The registry, kept in the store, of the servers that have an instance open.
//!
//! A server writes a record under its member ID when it opens the instance, and removes it on
//! close. A record may be stale, which shows only when connecting to it.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::{Activity, Job, pause_after, with_shutdown_timeout};
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::{Layout, PeerRecord, successor};
use crate::store::version::{UNANNOUNCED, VERSION};
use crate::store::{
    ApplyError, Batch, Consistency, Direction, Guard, Op, PageLimit, Store, StoreError, View,
};
use bytes::{Buf, Bytes};
use std::time::Duration;

/// How often a server renews its record.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(300);
/// Pause before a failed renewal is retried. After a long store outage, the server is missing from
/// member lists until then.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Age at which a record is stale: its server was killed, or this store is a copy of the one it
/// serves. This compares wall clocks, but a wrongly removed record is restored by the next renewal.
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

impl Registration {
    fn key(&self) -> Bytes {
        self.job.layout.peer(self.member_id)
    }

    /// Writes the record, replacing any left by an earlier open. `existing` is a result of
    /// [`stored`], which may be out of date.
    pub async fn write(&self, mut existing: Option<Bytes>) -> Result<()> {
        let key = self.key();
        for _ in 0..MAX_ATTEMPTS {
            match replace(&self.job, &key, existing, Some(&self.record)).await {
                Ok(()) => return Ok(()),
                // The guard prevents a delayed attempt from overwriting a later one.
                Err(ApplyError::Conflict | ApplyError::Unknown) => {}
                Err(error) => return Err(error.into()),
            }

            existing = get(&self.job, &key).await?;
            if existing.as_ref() == Some(&encode(&self.record)) {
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
        if self.is_own(existing.as_ref()) != Some(false) {
            replace(&self.job, &key, existing, Some(&self.record)).await?;
        }
        Ok(())
    }

    /// Removes the record.
    pub async fn withdraw(&self) {
        const RETRY_PAUSE: Duration = Duration::from_millis(10);
        let key = self.key();
        let attempt = async || {
            let existing = get(&self.job, &key).await?;
            if self.is_own(existing.as_ref()) == Some(true) {
                replace(&self.job, &key, existing, None).await?;
            }
            Ok::<_, Error>(())
        };
        let removal = async {
            loop {
                match attempt().await {
                    Err(error) if error.is_transient() => tokio::time::sleep(RETRY_PAUSE).await,
                    result => return result,
                }
            }
        };

        if let Err(error) = with_shutdown_timeout(removal).await {
            tracing::debug!(%error, "could not remove this server's registry record; leaving it to garbage \
                 collection");
        }
    }

    /// Returns whether `record` was written by this open of the instance, or `None` if there is no
    /// record.
    fn is_own(&self, record: Option<&Bytes>) -> Option<bool> {
        let record = PeerRecord::decode(record?.clone());
        Some(record.is_ok_and(|record| record.token == self.record.token))
    }
}

/// Encodes this server's record, followed by its version. Older servers ignore the version.
fn encode(record: &PeerRecord) -> Bytes {
    [&record.encode()[..], &VERSION.to_be_bytes()]
        .concat()
        .into()
}

/// Returns the name of a registered server that does not support `version`, if there is one.
pub async fn server_older_than(
    view: &View,
    layout: &Layout,
    version: u32,
) -> Result<Option<String>> {
    let now_ms = clock::now_ms();
    for (_, stored) in records(view, layout).await? {
        let record = PeerRecord::decode(stored.clone())?;
        let mut version_bytes = stored.get(record.encode().len()..).unwrap_or_default();
        let supported = version_bytes.try_get_u32().unwrap_or(UNANNOUNCED);
        if supported < version && !is_stale(&record, now_ms) {
            return Ok(Some(record.name));
        }
    }
    Ok(None)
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

/// Writes or removes a record, provided that the stored one still equals `expected`.
async fn replace(
    job: &Job,
    key: &Bytes,
    expected: Option<Bytes>,
    record: Option<&PeerRecord>,
) -> Result<(), ApplyError> {
    let op = match record {
        Some(record) => Op::Set(key.clone(), encode(record)),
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
