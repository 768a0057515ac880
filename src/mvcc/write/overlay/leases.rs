//! Leases and the keys that hang on them, as they will be.

use super::Scratch;
use crate::error::Result;
use crate::mvcc::keyspace::{Due, Layout, LeaseRecord, successor};
use crate::mvcc::tenant::usage::LEASE_BYTES;
use crate::mvcc::write::batch::KEYS_AT_ONCE;
use crate::store::{Direction, Op, PageLimit, View};
use bytes::Bytes;
use foldhash::HashSet;
use futures_util::future::try_join_all;

/// Attachments read at a time.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Attachments of one lease that are read with those of others: most leases have no more.
const FEW: PageLimit = PageLimit {
    items: 16,
    bytes: 16 << 10,
};

/// Bytes of attachments that a batch keeps of leases that have more: all puts on one need them.
const ATTACHED_BYTES_MAX: usize = 16 << 20;

impl Scratch {
    /// A lease, if it exists.
    pub async fn lease(&mut self, id: i64) -> Result<Option<LeaseRecord>> {
        if let Some(known) = self.leases.get(&id) {
            return Ok(*known);
        }
        let record = self.base.view().await?.get(&self.layout.lease(id)).await?;
        let found = record.map(LeaseRecord::decode).transpose()?;
        self.leases.insert(id, found);
        Ok(found)
    }

    /// Makes, changes (`Some`) or ends (`None`) a lease.
    pub fn set_lease(&mut self, id: i64, lease: Option<LeaseRecord>) {
        let key = self.layout.lease(id);
        self.push(match &lease {
            Some(lease) => Op::Set(key, lease.encode()),
            None => Op::Clear(key),
        });
        let before = self.leases.insert(id, lease).flatten();
        // One that is renewed takes no more. What is deleted counts too, as it does with rules.
        if before.is_some() != lease.is_some() {
            self.added_bytes += LEASE_BYTES;
        }
    }

    /// Says when to look at a lease.
    pub fn set_due(&mut self, due: Due) {
        self.push(Op::Set(self.layout.due(due), Bytes::new()));
    }

    /// Takes that back.
    pub fn clear_due(&mut self, due: Due) {
        self.push(Op::Clear(self.layout.due(due)));
    }

    /// The keys that hang on a lease, ascending.
    pub async fn attached_keys(&mut self, lease: i64) -> Result<Vec<Bytes>> {
        let first = (lease, Bytes::new());
        let mut keys = match self.attached.get(&first) {
            Some((keys, false)) => keys.clone(),
            _ => attached_keys(self.base.view().await?, &self.layout, lease).await?,
        };
        for ((id, key), attached) in self.attachments.range(first..) {
            if *id != lease {
                break;
            }
            match (keys.binary_search(key), attached) {
                (Err(place), true) => keys.insert(place, key.clone()),
                (Ok(place), false) => {
                    keys.remove(place);
                }
                _ => {}
            }
        }
        Ok(keys)
    }

    /// The first key from `from` on that hangs on a lease.
    pub async fn next_attached(&mut self, lease: i64, from: &Bytes) -> Result<Option<Bytes>> {
        let mut stays = self.next_hung(lease, from.clone()).await?;
        while let Some(key) = &stays
            && self.attachments.get(&(lease, key.clone())) == Some(&false)
        {
            stays = self.next_hung(lease, successor(key)).await?;
        }
        let changed = self.attachments.range((lease, from.clone())..);
        let mut changed = changed.take_while(|((id, _), _)| *id == lease);
        let came = changed.find(|(_, attached)| **attached);
        let came = came.map(|((_, key), _)| key.clone());
        Ok(stays.into_iter().chain(came).min())
    }

    /// The same as of before this batch. What is read for one request is kept for all that name the lease.
    async fn next_hung(&mut self, lease: i64, from: Bytes) -> Result<Option<Bytes>> {
        let at = (lease, from);
        if let Some(((id, _), (keys, more))) = self.attached.range(..=&at).next_back()
            && *id == lease
        {
            let next = keys.get(keys.partition_point(|key| *key < at.1));
            if next.is_some() || !more {
                return Ok(next.cloned());
            }
        }
        self.check_deadline()?;
        let view = self.base.view().await?;
        let (keys, more) = first_attached(view, &self.layout, lease, &at.1, PAGE).await?;
        let next = keys.first().cloned();
        let bytes = keys.iter().map(|key| size_of::<Bytes>() + key.len());
        let kept_bytes = self.attached_bytes + at.1.len() + bytes.sum::<usize>();
        if kept_bytes <= ATTACHED_BYTES_MAX {
            self.attached_bytes = kept_bytes;
            self.attached.insert(at, (keys, more));
        }
        Ok(next)
    }

    /// The first keys that hung on a lease before this batch; `None` if a page has all of them.
    pub async fn first_attached(
        &mut self,
        lease: i64,
        page: PageLimit,
    ) -> Result<Option<Vec<Bytes>>> {
        // Where more are known, they may be more than a page has.
        let first = (lease, Bytes::new());
        if let Some((keys, false)) = self.attached.get(&first)
            && keys.len() <= FEW.items
        {
            return Ok(None);
        }
        let view = self.base.view().await?;
        let (keys, more) = first_attached(view, &self.layout, lease, &[], page).await?;
        if more {
            return Ok(Some(keys));
        }
        self.attached.insert(first, (keys, false));
        Ok(None)
    }

    /// Reads the keys of many leases, of those it knows, in one wait and not one for each. Callers are `judged` by
    /// some; others will be deleted, for their lease is `revoked` or over, and of these it reads what they are, too.
    pub async fn prefetch_attached(
        &mut self,
        judged: &HashSet<i64>,
        revoked: &HashSet<i64>,
    ) -> Result<()> {
        let now_ms = self.clock().now_ms();
        // With each, whether it ends.
        let mut wanted = Vec::new();
        for (id, lease) in &self.leases {
            let Some(lease) = lease.filter(|_| !self.attached.contains_key(&(*id, Bytes::new())))
            else {
                continue;
            };
            // One with damaged keys may be over and due later.
            let is_over = lease.deadline_ms.max(lease.due_ms) <= now_ms;
            let ends = is_over || revoked.contains(id);
            if ends || judged.contains(id) {
                wanted.push((*id, ends));
            }
        }
        if wanted.is_empty() {
            return Ok(());
        }
        let (view, layout) = (self.base.view().await?, &self.layout);
        let pages = wanted
            .iter()
            .map(|(id, _)| first_attached(view, layout, *id, &[], FEW));
        let pages = try_join_all(pages).await?;
        let mut ending = Vec::new();
        for ((id, ends), (keys, more)) in wanted.into_iter().zip(pages) {
            if ends {
                let room = KEYS_AT_ONCE - ending.len();
                ending.extend(keys.iter().take(room).cloned());
            }
            self.attached.insert((id, Bytes::new()), (keys, more));
        }
        self.prefetch_ending(ending).await
    }

    /// Reads keys that will end with their lease, all at once. Where some are damaged, it is left to who deletes them to
    /// read them one by one, and none are read together any more: a disk may take long to fail.
    pub async fn prefetch_ending(&mut self, keys: Vec<Bytes>) -> Result<()> {
        if self.is_ending_damaged {
            return Ok(());
        }
        match self.prefetch(keys, Vec::new()).await {
            Err(error) if error.is_lasting() => {
                self.is_ending_damaged = true;
                Ok(())
            }
            read => read,
        }
    }

    pub(super) fn move_lease(&mut self, key: &Bytes, from: i64, to: i64) {
        if from == to {
            return;
        }
        if from != 0 {
            self.attachments.insert((from, key.clone()), false);
        }
        if to != 0 {
            self.attachments.insert((to, key.clone()), true);
        }
    }
}

/// The first keys from `from` on that hang on a lease in a view, and whether there are more.
async fn first_attached(
    view: &View,
    layout: &Layout,
    lease: i64,
    from: &[u8],
    page: PageLimit,
) -> Result<(Vec<Bytes>, bool)> {
    let start = layout.attachment(lease, from);
    let (_, end) = layout.attachment_range(lease);
    let page = view.scan(&start, &end, page, Direction::Forward).await?;
    let keys = page.items.iter().map(|(key, _)| layout.attached_key(key));
    Ok((keys.collect(), page.more))
}

/// The keys that hang on a lease in a view, ascending.
pub async fn attached_keys(view: &View, layout: &Layout, lease: i64) -> Result<Vec<Bytes>> {
    let (mut from, end) = layout.attachment_range(lease);
    let mut keys = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        keys.extend(page.items.iter().map(|(key, _)| layout.attached_key(key)));
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(keys),
        }
    }
}
