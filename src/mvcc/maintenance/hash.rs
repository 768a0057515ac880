//! Keyspace hashes, used to compare members.

use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::{Change, Layout, Revision, changes, successor};
use crate::mvcc::read::etcd_record;
use crate::store::{Direction, PageLimit, View};
use bytes::{Bytes, BytesMut};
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
/// covers the puts at 4 and 8 and the deletion. Which case applies is known only at the end, so the
/// second pass is repeated if it has found no live key and has left out a change like the put at 4.
pub struct KvHasher {
    revision: i64,
    compacted: i64,
    /// Where the first pass resumes. It finds the changes that replace others.
    first_pass: Option<Bytes>,
    /// The changes up to `compacted` that a change up to `revision` replaces.
    replaced: HashMap<Revision, Replacement>,
    second_pass: SecondPass,
}

/// The progress of the pass that hashes the changes.
struct SecondPass {
    /// The next change, or `None` at the end.
    next: Option<Revision>,
    hash: u32,
    /// The number of live keys at the revision, once the pass has ended. Each put adds one unless
    /// it is in [`KvHasher::replaced`]. That includes the replaced puts after the compacted
    /// revision, so the change that replaces one of those subtracts it again.
    live: i64,
}

impl SecondPass {
    fn new() -> Self {
        Self {
            next: Some(Revision::first_of(0)),
            hash: crc32c::crc32c(b"key"),
            live: 0,
        }
    }
}

impl KvHasher {
    /// Starts hashing at `revision`. `next` is the first change that the compaction to `compacted`
    /// has not yet examined.
    pub fn new(layout: &Layout, revision: i64, compacted: i64, next: Revision) -> Self {
        Self {
            revision,
            compacted,
            // Before the first compaction, the hash covers every change.
            first_pass: (compacted > 0).then(|| layout.history(next)),
            replaced: HashMap::new(),
            second_pass: SecondPass::new(),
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
        self.find_replaced(view, layout, memory).await?;
        loop {
            self.hash_changes(view, layout).await?;
            if self.second_pass.live != 0 || !self.include_kept_changes() {
                break;
            }
            self.second_pass = SecondPass::new();
        }

        Ok(KvHash {
            revision: self.revision,
            compacted: self.compacted,
            hash: self.second_pass.hash,
        })
    }

    /// Returns the last revision to read. A negative revision covers no changes.
    fn until(&self) -> i64 {
        self.revision.max(-1)
    }

    /// Makes the first pass.
    async fn find_replaced(
        &mut self,
        view: &View,
        layout: &Layout,
        memory: &mut Reservation,
    ) -> Result<()> {
        while let Some(start) = &self.first_pass {
            let (page, next) = changes::page(view, layout, start, self.until()).await?;
            for (at, change) in page {
                if let Some(replaced) = change.replaced
                    && replaced.revision.main <= self.compacted
                {
                    memory.add(REPLACED_BYTES)?;
                    let replacement = if at.main <= self.compacted {
                        Replacement::UpToCompacted
                    } else {
                        Replacement::AfterCompacted
                    };
                    self.replaced.insert(replaced.revision, replacement);
                }
            }
            self.first_pass = next;
            // Give priority to other tasks on this thread.
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Makes the hash cover the replaced changes that the compaction has kept. Returns whether
    /// there are any that it did not cover.
    fn include_kept_changes(&mut self) -> bool {
        let count = self.replaced.len();
        self.replaced
            .retain(|_, replacement| *replacement == Replacement::UpToCompacted);
        self.replaced.len() < count
    }

    /// Makes the second pass.
    async fn hash_changes(&mut self, view: &View, layout: &Layout) -> Result<()> {
        let mut buffer = BytesMut::new();
        while let Some(start) = self.second_pass.next {
            let start = layout.history(start);
            let (page, next) =
                changes::page_with_values(view, layout, &start, self.until()).await?;
            for (at, mut change) in page {
                // A deletion at the compacted revision is not part of etcd's hash.
                let is_old_deletion = at.main <= self.compacted && change.put.is_none();
                if !is_old_deletion && !self.replaced.contains_key(&at) {
                    etcd_record::load(view, layout, &mut change).await?;
                    self.add(at, &change, &mut buffer)?;
                }
                self.second_pass.next = Some(at.next());
            }

            if next.is_none() {
                self.second_pass.next = None;
            }
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Adds the change at `at` to the hash.
    fn add(&mut self, at: Revision, change: &Change, buffer: &mut BytesMut) -> Result<()> {
        let key = etcd_record::revision_key(at.main, at.sub, change.put.is_none());
        buffer.clear();
        buffer.extend_from_slice(&key);
        etcd_record::encode(change, buffer)?;

        let replaces_counted_put = change
            .replaced
            .is_some_and(|replaced| replaced.revision.main > self.compacted);
        let pass = &mut self.second_pass;
        pass.hash = crc32c::crc32c_append(pass.hash, buffer);
        pass.live += i64::from(change.put.is_some()) - i64::from(replaces_counted_put);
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
