//! Hashes over a keyspace, to compare members with one another.

use crate::error::Result;
use crate::mvcc::keyspace::{Change, Layout, Revision, successor};
use crate::mvcc::read;
use crate::mvcc::read::changes;
use crate::pb::mvccpb::KeyValue;
use crate::store::{Direction, PageLimit, View};
use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;
use std::collections::{HashMap, VecDeque};

/// Leases hashed at a time.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Hashes that a server remembers having told.
const REMEMBERED_MAX: usize = 64;

/// What a member says of its keyspace at a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Told {
    /// The revision.
    pub revision: i64,
    /// The compaction that its history begins behind.
    pub compacted: i64,
    /// etcd's hash of it.
    pub hash: u32,
}

/// What was told last. A compaction takes away what a hash up to its revision was made of, so what is asked
/// again then is answered from here.
#[derive(Debug, Default)]
pub struct Remembered(VecDeque<Told>);

impl Remembered {
    /// Keeps what is told now, instead of what was told of that revision before.
    pub fn keep(&mut self, told: Told) {
        self.0.retain(|known| known.revision != told.revision);
        self.0.truncate(REMEMBERED_MAX - 1);
        self.0.push_front(told);
    }

    /// What was told of `revision`.
    pub fn of(&self, revision: i64) -> Option<Told> {
        self.0
            .iter()
            .find(|known| known.revision == revision)
            .copied()
    }
}

/// etcd's hash of the keyspace at a revision, on its way: over the changes up to it, in the form etcd stores
/// them in. Of the changes up to the last compaction only those count that still hold at the revision; but
/// when no key is left there, etcd counts all that the compaction has kept.
pub struct Hashing {
    revision: i64,
    compacted: i64,
    /// Where the next changes are that replace others.
    replacing: Option<Bytes>,
    /// The changes up to `compacted` that others have replaced, and whether such are among those others that
    /// are no later.
    replaced: HashMap<Revision, bool>,
    /// Keys that are there at the revision, once all is hashed: of the versions behind the compaction, where
    /// nothing is deleted, each that replaces another takes one away.
    live: i64,
    /// Where the next changes are to be hashed.
    rest: Option<Bytes>,
    /// The hash, and the one where no key is left.
    hashes: [u32; 2],
}

impl Hashing {
    /// At `revision`, where a compaction to `compacted` has yet to look at the changes from `next` on.
    pub fn new(layout: &Layout, revision: i64, compacted: i64, next: Revision) -> Self {
        Self {
            revision,
            compacted,
            replacing: Some(layout.history(next)),
            replaced: HashMap::new(),
            live: 0,
            rest: Some(layout.history(Revision::first_of(0))),
            hashes: [crc32c::crc32c(b"key"); 2],
        }
    }

    /// Goes on to the end.
    pub async fn go_on(&mut self, view: &View, layout: &Layout) -> Result<Told> {
        // Nothing is as old as a negative revision.
        let until = self.revision.max(-1);
        while let Some(start) = &self.replacing {
            let (page, next) = changes::page(view, layout, start, until).await?;
            for (at, change) in page {
                let Some(replaced) = change.replaced.map(|replaced| replaced.revision) else {
                    continue;
                };
                if replaced.main <= self.compacted {
                    self.replaced.insert(replaced, at.main <= self.compacted);
                } else {
                    self.live -= 1;
                }
            }
            self.replacing = next;
            // Other work on this thread comes first.
            tokio::task::yield_now().await;
        }
        while let Some(start) = &self.rest {
            let (page, next) = changes::page(view, layout, start, until).await?;
            for (at, change) in page {
                self.add(view, layout, at, change).await?;
                self.rest = Some(layout.history(at.next()));
            }
            self.rest = next;
            tokio::task::yield_now().await;
        }
        Ok(Told {
            revision: self.revision,
            compacted: self.compacted,
            hash: self.hashes[usize::from(self.live == 0)],
        })
    }

    async fn add(
        &mut self,
        view: &View,
        layout: &Layout,
        at: Revision,
        change: Change,
    ) -> Result<()> {
        // A deletion at the compacted revision is not part of etcd's hash.
        let is_old_deletion = at.main <= self.compacted && change.put.is_none();
        let replaced = self.replaced.get(&at);
        let counts = [replaced.is_none(), replaced != Some(&true)];
        if is_old_deletion || counts == [false; 2] {
            return Ok(());
        }
        let mut key = BytesMut::with_capacity(18);
        key.put_i64(at.main);
        key.put_u8(b'_');
        key.put_i64(i64::from(at.sub));
        let is_live = change.put.is_some() && counts[0];
        let stored = match change.put {
            Some(put) => {
                if put.value.blob().is_some() {
                    // Other work comes first here, too: a page may name gigabytes of these.
                    tokio::task::yield_now().await;
                }
                let value = read::value(view, layout, &put.value).await?;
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
        for (hash, _) in self.hashes.iter_mut().zip(counts).filter(|it| it.1) {
            *hash = crc32c::crc32c_append(crc32c::crc32c_append(*hash, &key), &stored);
        }
        self.live += i64::from(is_live);
        Ok(())
    }
}

/// The hash of a keyspace, continued over its leases.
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

    /// A view of this store is read without waiting for anything.
    #[tokio::test]
    async fn other_work_goes_on_while_a_keyspace_is_hashed() {
        let store = Store::Memory(Memory::new());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let layout = Layout::new(Bytes::from_static(b"i"));
        let mut hashing = Hashing::new(&layout, 1, 0, Revision::first_of(0));
        assert!(hashing.go_on(&view, &layout).now_or_never().is_none());
    }
}
