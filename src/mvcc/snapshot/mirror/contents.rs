//! Reads the keys and leases of a copy.

use super::{KEYS_AT_ONCE, Mirror};
use crate::error::Result;
use crate::mvcc::keyspace::{lookup, successor};
use crate::pb::mvccpb::KeyValue;
use crate::store::{Consistency, Direction, PageLimit};
use bytes::Bytes;

/// The keys counted per read.
const PAGE: PageLimit = PageLimit {
    items: 10_000,
    bytes: 4 << 20,
};

impl Mirror<'_> {
    /// Returns the live version of each key.
    pub(crate) async fn live_versions(&self, keys: &[Bytes]) -> Result<Vec<Option<KeyValue>>> {
        let mut versions = Vec::with_capacity(keys.len());
        for chunk in keys.chunks(KEYS_AT_ONCE) {
            let view = self.store.view(Consistency::Linearizable).await?;
            let currents = lookup::currents(&view, self.layout, chunk).await?;
            for (key, current) in chunk.iter().zip(currents) {
                versions.push(match current {
                    Some(current) => {
                        let value = lookup::value(&view, self.layout, &current.value).await?;
                        Some(current.to_key_value(key.clone(), value))
                    }
                    None => None,
                });
            }
        }
        Ok(versions)
    }

    /// Returns the number of live keys.
    pub(crate) async fn count_keys(&self) -> Result<u64> {
        let (mut from, end) = self.layout.subspace(b'c');
        let mut count = 0;
        loop {
            let view = self.store.view(Consistency::Linearizable).await?;
            let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
            count += page.items.len() as u64;
            match page.items.last() {
                Some((key, _)) if page.more => from = successor(key),
                _ => return Ok(count),
            }
        }
    }

    pub(crate) fn has_lease(&self, id: i64) -> bool {
        self.leases.contains(&id)
    }

    /// Returns the IDs of the leases in the copy.
    pub(crate) fn lease_ids(&self) -> impl Iterator<Item = i64> {
        self.leases.iter().copied()
    }
}
