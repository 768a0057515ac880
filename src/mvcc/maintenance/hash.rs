//! Keyspace hashes, used to compare members.

use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::{Change, Layout, Revision, changes, lookup, successor};
use crate::pb::mvccpb::KeyValue;
use crate::store::{Direction, PageLimit, View};
use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;
use std::collections::{HashMap, VecDeque};

/// The leases read per page.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// The memory for one replaced change, including the spare capacity of its table.
const REPLACED_BYTES: usize = 64;

/// Number of recently returned hashes that a server caches.
const REMEMBERED_MAX: usize = 64;

/// A member's keyspace hash at a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KvHash {
    /// The revision that was hashed.
    pub revision: i64,
    /// The compacted revision at the time.
    pub compacted: i64,
    /// The hash, computed as etcd does.
    pub hash: u32,
}

/// Recently returned hashes. A compaction deletes the inputs of hashes up to its revision, so
/// repeated requests for those are served from here.
#[derive(Debug, Default)]
pub struct HashCache(VecDeque<KvHash>);

impl HashCache {
    /// Stores a hash, replacing any earlier one for the same revision.
    pub fn insert(&mut self, hash: KvHash) {
        self.0.retain(|known| known.revision != hash.revision);
        self.0.truncate(REMEMBERED_MAX - 1);
        self.0.push_front(hash);
    }

    /// Returns the cached hash for `revision`.
    pub fn get(&self, revision: i64) -> Option<KvHash> {
        self.0
            .iter()
            .find(|known| known.revision == revision)
            .copied()
    }
}

/// When a change up to the compacted revision was replaced by a later change of its key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Replacement {
    /// At or before the compacted revision, so compaction deletes the change.
    UpToCompacted,
    /// After the compacted revision, so compaction keeps the change.
    AfterCompacted,
}

/// A resumable computation of etcd's keyspace hash at a revision.
///
/// The hash covers the changes up to that revision in etcd's storage encoding. Changes up to the
/// compacted revision count only if they are still live at the revision. If no key is live there,
/// etcd instead counts all changes that the compaction kept.
///
/// Suppose that a key is put at revisions 2, 4 and 8, and the keyspace is compacted to 5. The hash
/// at revision 9 covers only the put at 8. If the key was deleted at 9 and there is no other, it
/// covers the puts at 4 and 8 and the deletion. Which case applies is known only at the end, so
/// both hashes are computed.
pub struct KvHasher {
    revision: i64,
    compacted: i64,
    /// Where the first pass resumes. It finds the changes that replace others.
    first_pass: Option<Bytes>,
    /// The changes up to `compacted` that a change up to `revision` replaces.
    replaced: HashMap<Revision, Replacement>,
    /// The number of live keys at the revision, once hashing is complete. The second pass adds one
    /// for each put that is not in `replaced`. That includes replaced puts after `compacted`, so
    /// the first pass subtracts one for each of those.
    live: i64,
    /// Where the second pass resumes. It hashes the changes.
    second_pass: Option<Bytes>,
    /// The normal hash.
    hash: u32,
    /// The hash to use if no key is live.
    hash_if_empty: u32,
}

impl KvHasher {
    /// Starts hashing at `revision`. `next` is the first change that the compaction to `compacted`
    /// has not yet examined.
    pub fn new(layout: &Layout, revision: i64, compacted: i64, next: Revision) -> Self {
        let initial = crc32c::crc32c(b"key");
        Self {
            revision,
            compacted,
            first_pass: Some(layout.history(next)),
            replaced: HashMap::new(),
            live: 0,
            second_pass: Some(layout.history(Revision::first_of(0))),
            hash: initial,
            hash_if_empty: initial,
        }
    }

    /// Continues hashing to the end. After an error, it can be called again with a new view.
    pub async fn resume(&mut self, view: &View, layout: &Layout) -> Result<KvHash> {
        self.resume_within(view, layout, &mut Reservation::up_to(usize::MAX))
            .await
    }

    /// Like [`resume`](Self::resume), and reserves the memory for the replaced changes.
    pub(crate) async fn resume_within(
        &mut self,
        view: &View,
        layout: &Layout,
        memory: &mut Reservation,
    ) -> Result<KvHash> {
        // A negative revision covers no changes.
        let until = self.revision.max(-1);

        while let Some(start) = &self.first_pass {
            let (page, next) = changes::page(view, layout, start, until).await?;
            for (at, change) in page {
                let Some(replaced) = change.replaced.map(|replaced| replaced.revision) else {
                    continue;
                };
                if replaced.main <= self.compacted {
                    memory.add(REPLACED_BYTES)?;
                    let replacement = if at.main <= self.compacted {
                        Replacement::UpToCompacted
                    } else {
                        Replacement::AfterCompacted
                    };
                    self.replaced.insert(replaced, replacement);
                } else {
                    self.live -= 1;
                }
            }
            self.first_pass = next;
            // Give priority to other tasks on this thread.
            tokio::task::yield_now().await;
        }

        while let Some(start) = &self.second_pass {
            let (page, next) = changes::page_with_values(view, layout, start, until).await?;
            for (at, change) in page {
                self.add(view, layout, at, change).await?;
                self.second_pass = Some(layout.history(at.next()));
            }
            self.second_pass = next;
            tokio::task::yield_now().await;
        }

        let hash = if self.live == 0 {
            self.hash_if_empty
        } else {
            self.hash
        };
        Ok(KvHash {
            revision: self.revision,
            compacted: self.compacted,
            hash,
        })
    }

    /// Adds the change at `at` to the hashes that cover it.
    async fn add(
        &mut self,
        view: &View,
        layout: &Layout,
        at: Revision,
        change: Change,
    ) -> Result<()> {
        // A deletion at the compacted revision is not part of etcd's hash.
        let is_old_deletion = at.main <= self.compacted && change.put.is_none();
        let replacement = self.replaced.get(&at).copied();
        let is_in_normal_hash = replacement.is_none();
        let is_compacted_away = replacement == Some(Replacement::UpToCompacted);
        if is_old_deletion || is_compacted_away {
            return Ok(());
        }

        // etcd stores a change under the key `<main>_<sub>`, followed by `t` for a tombstone.
        let mut key = BytesMut::with_capacity(18);
        key.put_i64(at.main);
        key.put_u8(b'_');
        key.put_i64(i64::from(at.sub));
        let is_live = change.put.is_some() && is_in_normal_hash;
        let stored = match change.put {
            Some(put) => {
                if put.value.held().is_none() {
                    // Yield here too, because one page can refer to gigabytes of blobs.
                    tokio::task::yield_now().await;
                }
                let value = lookup::value(view, layout, &put.value).await?;
                put.to_key_value(change.key, value)
            }
            None => {
                key.put_u8(b't');
                KeyValue {
                    key: change.key,
                    ..Default::default()
                }
            }
        };

        let stored = stored.encode_to_vec();
        let append = |hash| crc32c::crc32c_append(crc32c::crc32c_append(hash, &key), &stored);
        if is_in_normal_hash {
            self.hash = append(self.hash);
        }
        self.hash_if_empty = append(self.hash_if_empty);
        self.live += i64::from(is_live);
        Ok(())
    }
}

/// Extends a keyspace hash with the leases.
pub async fn with_leases(mut hash: u32, view: &View, layout: &Layout) -> Result<u32> {
    let (mut from, end) = layout.subspace(b'l');
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (key, record) in &page.items {
            hash = crc32c::crc32c_append(hash, &key.slice(layout.head_bytes()..));
            hash = crc32c::crc32c_append(hash, record);
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(hash),
        }
        tokio::task::yield_now().await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::{Consistency, Store, memory::Memory};
    use futures_util::FutureExt;

    /// Reads from the memory store never suspend, so hashing must yield by itself.
    #[tokio::test]
    async fn hashing_yields_to_other_tasks() {
        let store = Store::Memory(Memory::new());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let layout = Layout::new(Bytes::from_static(b"i"));
        let mut hashing = KvHasher::new(&layout, 1, 0, Revision::first_of(0));
        assert!(hashing.resume(&view, &layout).now_or_never().is_none());
    }
}
