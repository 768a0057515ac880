//! Client IDs and request numbers, by which a write is applied once however often it is sent.
//!
//! A client numbers its writes from 1. A group stores a *marker* for each write that it applies, so
//! a retry finds the marker and is not applied again.
//!
//! Markers cannot be kept forever, so the client *acknowledges* the number up to which it will send
//! no write again. If it acknowledges 40, the group may delete the markers up to 40, and then sets
//! the client's *floor* to 41. A delayed copy of write 38 finds no marker any more, but it is
//! rejected because its number is below the floor.
//!
//! A late copy of a registered client's write may reach any server, which routes it anew. So floors
//! move with every partition. A router's own session needs no such copies: its late writes are
//! transactions that are already on their way to one group, and that compare the fence there.
//!
//! A client ID begins with its expiry time, so any server can validate it, and the records of
//! expired clients form a range.

use super::backend::{Keyspace, delete, put, value_less_than, when};
use super::group::Group;
use super::layout::{Range, done_key, floor_key, number_text, router_floor_key};
use super::{Error, Result};
use crate::pb::etcdserverpb::TxnRequest;
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;
use tonic::Code;

/// How long the ID of a registered client is valid.
pub(crate) const CLIENT_TTL: Duration = Duration::from_secs(24 * 3600);
/// How long the ID that a router uses for its own retries is valid.
pub(super) const ROUTER_TTL: Duration = Duration::from_secs(3600);
/// How far the clocks of servers may differ. Records are kept this long after their client expires.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(3600);
/// The maximum number of writes that a client may leave unacknowledged.
const UNACKNOWLEDGED_MAX: u64 = 100_000;
/// The number of random bits in a client ID. The bits above them hold the expiry time in seconds.
const RANDOM_BITS: u32 = 88;
/// The TTL of the leases of idempotency keys.
const LEASE_SECONDS: i64 = 3600;
/// The age at which such a lease gets no further keys. Each key thus lasts for at least the rest of
/// the TTL, which is 50 minutes.
const LEASE_AGE_MAX: Duration = Duration::from_secs(600);
/// The number of keys at which such a lease gets no further ones.
const LEASE_KEYS_MAX: usize = 1000;

/// Returns the wall-clock time since the Unix epoch.
pub(super) fn wall_clock() -> Duration {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.unwrap_or_default()
}

/// The ID under which a client numbers its writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ClientId {
    pub(super) bits: u128,
    /// Whether a router uses the ID for its own retries, so that no other process knows it.
    is_private: bool,
}

impl ClientId {
    /// Creates an ID that is valid for 24 hours.
    pub fn register() -> Self {
        Self::expiring_at(wall_clock() + CLIENT_TTL)
    }

    /// Creates an ID for a router's own retries.
    pub(super) fn of_router() -> Self {
        Self {
            is_private: true,
            ..Self::expiring_at(wall_clock() + ROUTER_TTL)
        }
    }

    pub(super) fn expiring_at(time: Duration) -> Self {
        let random = rand::random::<u128>() >> (u128::BITS - RANDOM_BITS);
        Self::registered((u128::from(time.as_secs()) << RANDOM_BITS) | random)
    }

    fn registered(bits: u128) -> Self {
        Self {
            bits,
            is_private: false,
        }
    }

    /// Returns the key of the client's floor.
    pub(super) fn floor_key(self) -> Bytes {
        if self.is_private {
            return router_floor_key(self.bits);
        }
        floor_key(self.bits)
    }

    /// Fails if the ID has expired, or cannot have been issued yet.
    pub(super) fn check(self) -> Result<()> {
        let expiry = Duration::from_secs((self.bits >> RANDOM_BITS) as u64);
        let now = wall_clock();
        // The server that issued the ID may have a clock that is ahead of this one.
        let latest_expiry = now + CLIENT_TTL + CLOCK_SKEW_MAX;
        if (now..latest_expiry).contains(&expiry) {
            return Ok(());
        }
        let problem = "the ID has expired or was never issued: call Register for a new one";
        Err(self.rejected(Code::FailedPrecondition, problem))
    }

    pub(super) fn rejected(self, code: Code, problem: impl ToString) -> Error {
        Error::rejected(format!("client {self}"), code, problem)
    }

    /// Returns the transaction that raises the floor past `acknowledged` and deletes the markers
    /// below it. The transaction does nothing in a group that has no floor for the client.
    pub(super) fn prune(self, acknowledged: u64) -> TxnRequest {
        let key = self.floor_key();
        let floor = acknowledged.saturating_add(1);
        let markers = delete(&done_key(self.bits, 0), &done_key(self.bits, floor));
        when(
            vec![value_less_than(&key, number_text(floor))],
            vec![put(&key, number_text(floor), 0), markers],
        )
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.bits)
    }
}

impl FromStr for ClientId {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        if text.len() == 32
            && let Ok(id) = u128::from_str_radix(text, 16)
        {
            return Ok(Self::registered(id));
        }
        let problem = "expected the 32 hexadecimal digits that Register returns";
        Err(Error::rejected(
            "the client ID",
            Code::InvalidArgument,
            problem,
        ))
    }
}

/// Returns the ranges of the floors and markers that no server needs any more.
///
/// These keys sort by client ID, and thus by expiry time. A server whose clock is behind still
/// accepts an ID that has expired here, so the ranges end [`CLOCK_SKEW_MAX`] in the past.
pub(super) fn expired_ranges() -> [Range; 2] {
    let cutoff_seconds = wall_clock().saturating_sub(CLOCK_SKEW_MAX).as_secs();
    let cutoff = u128::from(cutoff_seconds) << RANDOM_BITS;
    [
        (floor_key(0), floor_key(cutoff)),
        (router_floor_key(0), router_floor_key(cutoff)),
    ]
}

/// Identifies one write of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RequestId {
    /// The client.
    pub client: ClientId,
    /// The number of the write, from 1.
    pub number: u64,
    /// The client will never again send a write whose number is at most this.
    pub acknowledged: u64,
}

impl RequestId {
    /// Fails if the numbers that a client has sent are inconsistent.
    pub(super) fn check_numbers(&self) -> Result<()> {
        let Self {
            client,
            number,
            acknowledged,
        } = *self;

        if number <= acknowledged || number == u64::MAX {
            let problem = format!(
                "invalid request number {number}: numbers start at 1 and must exceed the \
                 acknowledged number, {acknowledged}"
            );
            return Err(client.rejected(Code::InvalidArgument, problem));
        }

        if number - acknowledged > UNACKNOWLEDGED_MAX {
            let problem = format!(
                "more than {UNACKNOWLEDGED_MAX} writes are unacknowledged: set `acknowledged` in \
                 the request ID"
            );
            return Err(client.rejected(Code::ResourceExhausted, problem));
        }
        Ok(())
    }

    /// Returns whether this write also prunes its client's markers, as one in 64 does.
    ///
    /// A write prunes only in the group that it goes to. If simply every 64th number did, a client
    /// that alternates between two groups would never prune in one of them. So the number is
    /// hashed.
    pub(super) fn is_due_to_prune(&self) -> bool {
        // The factor is that of Fibonacci hashing. The shift keeps the top six bits of the product.
        self.acknowledged > 0 && self.number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 58 == 0
    }
}

/// Numbers the writes of one client ID.
pub(crate) struct Session {
    pub(crate) client: ClientId,
    /// The wall-clock time from which new writes need a new session. Earlier writes then have half
    /// of the TTL to finish.
    renew_at: Duration,
    numbers: Mutex<Numbers>,
}

#[derive(Default)]
struct Numbers {
    /// The highest number that has been issued.
    last: u64,
    /// The numbers whose tickets still exist.
    unfinished: BTreeSet<u64>,
}

/// The number of a write, which counts as unfinished until this is dropped.
pub(crate) struct Ticket {
    pub(crate) session: Arc<Session>,
    pub(crate) number: u64,
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.session.numbers.lock().unfinished.remove(&self.number);
    }
}

impl Session {
    /// Creates a session for an ID that is valid for `ttl`.
    pub(crate) fn new(client: ClientId, ttl: Duration) -> Arc<Self> {
        Arc::new(Self {
            client,
            renew_at: wall_clock() + ttl / 2,
            numbers: Mutex::default(),
        })
    }

    /// Returns whether new writes may still use this session.
    pub(crate) fn is_fresh(&self) -> bool {
        wall_clock() < self.renew_at
    }

    /// Returns the number for a new write.
    pub(crate) fn ticket(self: Arc<Self>) -> Ticket {
        let mut numbers = self.numbers.lock();
        numbers.last += 1;
        let number = numbers.last;
        numbers.unfinished.insert(number);
        drop(numbers);
        Ticket {
            session: self,
            number,
        }
    }

    /// Returns the number up to which all writes have finished. If writes 1 to 9 have started and
    /// only 5 and 8 are unfinished, that is 4.
    pub(crate) fn acknowledged(&self) -> u64 {
        let numbers = self.numbers.lock();
        let first_unfinished = numbers.unfinished.first();
        first_unfinished.map_or(numbers.last, |number| number - 1)
    }
}

/// A lease that many markers in one group share.
///
/// The marker of a write with an idempotency key has no client to acknowledge it, so it expires
/// with a lease. Sharing the lease saves a request to the group for nearly every such write.
#[derive(Default)]
pub(super) struct SharedLease(tokio::sync::Mutex<Option<Lease>>);

struct Lease {
    id: i64,
    /// When the lease was requested, which is no later than the start of its TTL.
    requested_at: Instant,
    keys: usize,
}

impl SharedLease {
    /// Returns a lease for one more key. It lasts for at least 50 minutes.
    pub(super) async fn get<K: Keyspace>(&self, group: &Group<K>) -> Result<i64> {
        if let Some(lease) = &mut *self.0.lock().await
            && lease.requested_at.elapsed() < LEASE_AGE_MAX
            && lease.keys < LEASE_KEYS_MAX
        {
            lease.keys += 1;
            return Ok(lease.id);
        }

        // The lock is not held here, or callers would wait in turn for a group that is down.
        let requested_at = Instant::now();
        let id = group.grant(LEASE_SECONDS).await?;
        *self.0.lock().await = Some(Lease {
            id,
            requested_at,
            keys: 1,
        });
        Ok(id)
    }

    /// Stops using the current lease, which was revoked.
    pub(super) async fn forget(&self) {
        *self.0.lock().await = None;
    }
}
