//! Decides before the first write which lease each key gets.
//!
//! A lease keeps its ID, so that its holder can go on renewing it. But the server may use that ID for
//! other keys, as it does if the dump is a copy of them. A key that joined such a lease would live
//! and die with those keys, and a holder who may not write the key could no longer use the lease. So
//! only a key that has had a *shared* lease on this server gets it again. The others get a
//! *substitute* with the same TTL, whose ID a repeated load finds again.
//!
//! `--sync` also substitutes a lease that the server lacks, so that the next sync can tell it from a
//! client's lease.

use super::input::Entry;
use super::rewrite::Rewrite;
use super::writer::Writer;
use crate::cli::commands::refusal;
use crate::client::{LEASES_AT_ONCE, ServerKind};
use crate::mvcc::lease::MAX_TTL_SECONDS;
use crate::source::dump::{Record, invalid};
use anyhow::{Result, bail};
use aws_lc_rs::digest::{SHA256, digest};
use futures_util::{StreamExt, stream};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{BuildHasher, RandomState};

/// The maximum number of keys with a lease. Each takes about 20 bytes of memory, and each lease 100.
const LEASED_KEYS_MAX: usize = 20_000_000;
/// The first two bytes of a substitute's ID, which are the letters `ld`.
const SUBSTITUTE_MARK: i64 = 0x6c64;
/// The number of bits of the ID that follow the mark.
const SUBSTITUTE_BITS: u32 = 48;

/// Returns whether a client may be renewing this lease. None renews a substitute.
pub(super) fn may_have_holder(lease: i64) -> bool {
    lease != 0 && lease >> SUBSTITUTE_BITS != SUBSTITUTE_MARK
}

/// The leases that a dump has.
#[derive(Default)]
pub(super) struct Dumped {
    leases: BTreeMap<i64, DumpedLease>,
    /// A hash of each key together with its lease.
    keys: HashSet<u64>,
    hasher: RandomState,
}

struct DumpedLease {
    /// The line of its first key.
    line: u64,
    ttl: Option<i64>,
    has_renamed_key: bool,
}

impl Dumped {
    /// Notes the lease of a record, unless it has none or it had expired.
    pub(super) fn add(&mut self, record: &Record, is_renamed: bool) -> Result<()> {
        let Record { line, kv, .. } = record;
        if kv.lease == 0 || record.lease_ttl == Some(0) {
            return Ok(());
        }
        if !(1..=MAX_TTL_SECONDS).contains(&record.lease_ttl.unwrap_or(1)) {
            return Err(invalid(*line, "lease_ttl is out of range"));
        }
        if self.keys.len() == LEASED_KEYS_MAX {
            let problem =
                format!("more than {LEASED_KEYS_MAX} keys have a lease: load them in parts");
            return Err(invalid(*line, problem));
        }

        self.keys.insert(self.hash(kv.lease, &kv.key));
        let lease = self.leases.entry(kv.lease).or_insert(DumpedLease {
            line: *line,
            ttl: None,
            has_renamed_key: false,
        });
        lease.ttl = lease.ttl.or(record.lease_ttl);
        lease.has_renamed_key |= is_renamed;
        Ok(())
    }

    fn hash(&self, lease: i64, key: &[u8]) -> u64 {
        self.hasher.hash_one((lease, key))
    }

    /// Looks the leases up on the server. Fails if one cannot be granted there.
    pub(super) async fn plan(
        &self,
        writer: &Writer,
        rewrites: &[Rewrite],
        is_sync: bool,
    ) -> Result<Leases> {
        let plans = self.leases.iter().map(|(id, dumped)| async move {
            let planned = self.plan_lease(*id, dumped, writer, is_sync).await?;
            anyhow::Ok((*id, planned))
        });
        let mut plans = stream::iter(plans).buffered(LEASES_AT_ONCE);

        let mut leases = Leases {
            planned: HashMap::new(),
            destination: String::from_iter(rewrites.iter().map(Rewrite::to_string)),
        };
        while let Some(plan) = plans.next().await {
            leases.planned.extend([plan?]);
        }
        Ok(leases)
    }

    async fn plan_lease(
        &self,
        id: i64,
        dumped: &DumpedLease,
        writer: &Writer,
        is_sync: bool,
    ) -> Result<Planned> {
        let line = dumped.line;
        if writer.is_service() {
            bail!(refusal(&format!(
                "line {line}: the key has a lease, and a sharded service has none: add --no-leases \
                 to load such keys for good"
            )));
        }

        // kine has no leases to share. It takes the lease of a put as a number of seconds.
        let existing = match writer.known_kind {
            Some(ServerKind::Kine) => None,
            _ => writer.lease(id).await?,
        };
        let Some(ttl) = dumped.ttl.or(existing.as_ref().map(|lease| lease.ttl)) else {
            bail!(refusal(&format!(
                "line {line}: lease {id:x} does not exist, and the dump lacks its TTL: make a new \
                 one with `kvtool dump`, or use --no-leases"
            )));
        };

        // An interrupted load leaves a lease that has the dump's TTL, and only keys of the dump.
        let needs_substitute = existing.map_or(is_sync, |lease| {
            let is_dumped = |key: &[u8]| self.keys.contains(&self.hash(id, key));
            let has_only_dumped_keys = lease
                .keys
                .is_some_and(|keys| keys.iter().all(|key| is_dumped(key)));
            dumped.has_renamed_key || lease.ttl != ttl || !has_only_dumped_keys
        });
        Ok(Planned {
            ttl,
            needs_substitute,
        })
    }
}

/// What a load does about each lease of its dump.
#[derive(Default)]
pub(super) struct Leases {
    planned: HashMap<i64, Planned>,
    /// The values of `--rewrite-prefix`. Copies under different prefixes get different substitutes.
    destination: String,
}

struct Planned {
    ttl: i64,
    /// Whether only the keys that have had the lease on this server may get it.
    needs_substitute: bool,
}

impl Leases {
    /// Gives an entry the lease with which it is to be written, and its TTL.
    pub(super) async fn assign(&self, entry: &mut Entry, writer: &Writer) -> Result<()> {
        let Some(planned) = self.planned.get(&entry.lease) else {
            return Ok(());
        };

        entry.lease_ttl = Some(planned.ttl);
        if writer.known_kind == Some(ServerKind::Kine) {
            entry.lease = planned.ttl;
        } else if planned.needs_substitute && !had_lease(entry, writer).await? {
            entry.lease = self.substitute(entry.lease);
            entry.has_substitute = true;
        }
        Ok(())
    }

    /// Returns whether a key with the lease `stored` has the one that a load gives to an entry. An
    /// earlier load may have substituted a lease that has expired since.
    pub(super) fn is_same(&self, stored: i64, entry: &Entry) -> bool {
        stored == entry.lease || (entry.lease != 0 && stored == self.substitute(entry.lease))
    }

    fn substitute(&self, id: i64) -> i64 {
        let hash = digest(&SHA256, format!("{id} {}", self.destination).as_bytes());
        let bits = i64::from_be_bytes(hash.as_ref().first_chunk().copied().unwrap_or_default());
        (SUBSTITUTE_MARK << SUBSTITUTE_BITS) | (bits & ((1 << SUBSTITUTE_BITS) - 1))
    }
}

/// Returns whether the key has the entry's lease on the server, or had it at the dump's revision.
async fn had_lease(entry: &Entry, writer: &Writer) -> Result<bool> {
    for revision in [0, entry.mod_revision] {
        let stored = writer.read_at(&entry.key, revision).await?;
        if stored.is_some_and(|kv| kv.lease == entry.lease) {
            return Ok(true);
        }
    }
    Ok(false)
}
