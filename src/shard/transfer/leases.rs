//! Gives the markers that a move copies the time that they have left in the source.
//!
//! A lease exists only in its group. So each lease of the source gets a counterpart in the
//! destination, which expires at most a moment later.

use crate::shard::Result;
use crate::shard::backend::Keyspace;
use crate::shard::group::Group;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;
use tokio::time::Instant;

/// How many leases are copied at once.
const CONCURRENT_COPIES: usize = 16;

/// The counterparts of the source's leases, by their IDs in the source.
#[derive(Default)]
pub(super) struct LeaseCopies(HashMap<i64, LeaseCopy>);

struct LeaseCopy {
    /// The ID in the destination, or `None` if the original had already expired.
    id: Option<i64>,
    /// A time by which the original has expired, and before which the copy does not.
    expires_at: Instant,
}

impl LeaseCopies {
    /// Copies those of the source's `leases` that have no counterpart yet.
    pub(super) async fn add<K: Keyspace>(
        &mut self,
        mut leases: BTreeSet<i64>,
        source: &Group<K>,
        destination: &Group<K>,
    ) -> Result<()> {
        leases.retain(|lease| *lease != 0 && !self.0.contains_key(lease));
        let copying = leases
            .into_iter()
            .map(|lease| copy(lease, source, destination));
        let copies = stream::iter(Vec::from_iter(copying)).buffer_unordered(CONCURRENT_COPIES);
        let copies: Vec<_> = copies.try_collect().await?;
        self.0.extend(copies);
        Ok(())
    }

    /// Returns the destination's lease for a key that has this `lease` in the source, or `None` if
    /// the key has expired. As in etcd, 0 means no lease.
    pub(super) fn counterpart(&self, lease: i64) -> Option<i64> {
        if lease == 0 {
            return Some(0);
        }
        let copy = self.0.get(&lease)?;
        copy.id.filter(|_| Instant::now() < copy.expires_at)
    }
}

/// Returns `lease` with its new counterpart.
async fn copy<K: Keyspace>(
    lease: i64,
    source: &Group<K>,
    destination: &Group<K>,
) -> Result<(i64, LeaseCopy)> {
    // The group rounds the time down, and reports -1 for a lease that has expired.
    let seconds = (source.time_to_live(lease).await? + 1).max(0);
    let expires_at = Instant::now() + Duration::from_secs(seconds.unsigned_abs());

    let mut id = None;
    if seconds > 0 {
        id = Some(destination.grant(seconds).await?);
    }
    Ok((lease, LeaseCopy { id, expires_at }))
}
