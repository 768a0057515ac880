//! Leases and their attached keys, including the batch's uncommitted changes.

use super::{MAX_PREFETCH_KEYS, Overlay};
use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::auth::Caller;
use crate::mvcc::cache::LeaseRecords;
use crate::mvcc::keyspace::renewals::{self, Primary, Renewals};
use crate::mvcc::keyspace::{Current, Due, Layout, LeaseRecord, successor};
use crate::mvcc::tenant::usage::LEASE_BYTES;
use crate::store::{Direction, Op, PageLimit, View};
use bytes::Bytes;
use foldhash::HashSet;
use futures_util::future::try_join_all;
use std::collections::{BTreeMap, BTreeSet};

/// Page size for scanning a lease's attached keys.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Page size per lease when many leases are prefetched together. Most leases have no more keys than
/// this.
const PREFETCH_PAGE: PageLimit = PageLimit {
    items: 16,
    bytes: 16 << 10,
};

/// Limit on the total size of the attached keys that a batch caches for leases with many keys.
/// Every put on such a lease needs those keys for its permission check.
const ATTACHED_BYTES_MAX: usize = 16 << 20;

/// Attached keys in ascending order, and the key from which the lease may have further ones.
type Page = (Vec<Bytes>, Option<Bytes>);

/// What the cached pages say about the first attached key in a range.
enum CachedKey {
    /// This is the first key.
    Found(Bytes),
    /// The lease has no key in the range.
    Absent,
    /// The pages do not cover the range, so the store must be read.
    Unknown,
}

/// A page of attached keys to prefetch.
struct WantedPage {
    /// The exclusive end of the keys. `None` is unbounded.
    until: Option<Bytes>,
    /// Whether the lease is about to be revoked, so that its keys are about to be deleted.
    is_revoked: bool,
}

/// Returns whether `key` precedes the end of a range. `None` is unbounded.
fn is_before(key: &Bytes, until: Option<&Bytes>) -> bool {
    until.is_none_or(|until| key < until)
}

/// The leases that a batch has read or changed, and their attached keys.
#[derive(Default)]
pub struct Leases {
    /// The current record of every lease that was read or changed.
    pub records: LeaseRecords,
    /// Keys that the batch attached to (`true`) or detached from (`false`) a lease.
    pub attachments: BTreeMap<(i64, Bytes), bool>,
    /// Cached pages of the keys that were attached to leases before this batch. Maps a lease and a
    /// start key to the page.
    pages: BTreeMap<(i64, Bytes), Page>,
    /// Approximate size of the cached pages of large leases.
    pages_bytes: usize,
    /// Whether prefetching the keys of a revoked lease hit corrupt data.
    has_corrupt_keys: bool,
    /// The record of the primary, once the batch has read it. `Some(None)` means that the keyspace
    /// has no such record.
    primary: Option<Option<Primary>>,
}

impl Leases {
    /// Moves `key` from one lease to another. Zero stands for no lease.
    pub fn move_key(&mut self, key: &Bytes, from: i64, to: i64) {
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

    /// Drops the cached pages, because the base has changed.
    pub fn clear_pages(&mut self) {
        self.pages.clear();
        self.pages_bytes = 0;
    }

    /// Looks in the cached pages for the first attached key from `at`, a lease and a key, up to
    /// `until`.
    fn next_cached(&self, at: &(i64, Bytes), until: Option<&Bytes>) -> CachedKey {
        let (lease, from) = at;
        let Some(((page_lease, _), (keys, page_end))) = self.pages.range(..=at).next_back() else {
            return CachedKey::Unknown;
        };
        if page_lease != lease {
            return CachedKey::Unknown;
        }

        let next = keys.get(keys.partition_point(|key| key < from));
        // The page has no further key, but the store may have one between the page and `until`.
        if next.is_none()
            && page_end
                .as_ref()
                .is_some_and(|page_end| is_before(page_end, until))
        {
            return CachedKey::Unknown;
        }

        match next {
            Some(key) if is_before(key, until) => CachedKey::Found(key.clone()),
            _ => CachedKey::Absent,
        }
    }

    /// Keeps the page that starts at `at`, if it fits within [`ATTACHED_BYTES_MAX`].
    fn cache_page(&mut self, at: (i64, Bytes), page: Page) {
        let (_, from) = &at;
        let (keys, _) = &page;
        let page_bytes: usize = keys.iter().map(|key| size_of::<Bytes>() + key.len()).sum();
        let kept_bytes = self.pages_bytes + from.len() + page_bytes;
        if kept_bytes <= ATTACHED_BYTES_MAX {
            self.pages_bytes = kept_bytes;
            self.pages.insert(at, page);
        }
    }
}

impl Overlay {
    /// Returns a lease, if it exists.
    pub async fn lease(&mut self, id: i64) -> Result<Option<LeaseRecord>> {
        if let Some(known) = self.leases.records.get(&id) {
            return Ok(*known);
        }
        let record = self.base.view().await?.get(&self.layout.lease(id)).await?;
        let lease = record.map(LeaseRecord::decode).transpose()?;
        self.leases.records.insert(id, lease);
        Ok(lease)
    }

    /// Takes a lease from the cache, unless the batch has it. Returns `false` if it must be read.
    pub(crate) fn load_cached_lease(&mut self, id: i64) -> bool {
        if self.leases.records.contains_key(&id) {
            return true;
        }
        let Some(cached) = self.base.known_lease(id) else {
            return false;
        };
        self.leases.records.insert(id, cached);
        true
    }

    /// Creates or updates a lease (`Some`), or deletes it (`None`).
    pub fn set_lease(&mut self, id: i64, lease: Option<LeaseRecord>) {
        let key = self.layout.lease(id);
        self.ops.push(match &lease {
            Some(lease) => Op::Set(key, lease.encode()),
            None => Op::Clear(key),
        });
        let before = self.leases.records.insert(id, lease).flatten();
        // A renewal uses no more space. A deletion is counted too, for the reason given in
        // `set_rules`.
        if before.is_some() != lease.is_some() {
            self.ops.added_bytes += LEASE_BYTES;
        }
    }

    /// Returns the leases that this server renews in memory.
    pub(crate) fn renewals(&self) -> &Renewals {
        self.base.renewals()
    }

    /// Returns the record of the primary, if the keyspace has ever had one.
    pub(crate) async fn primary(&mut self) -> Result<Option<Primary>> {
        if self.leases.primary.is_none() {
            self.leases.primary = Some(self.meta(renewals::META).await?.map(Primary::decode));
        }
        Ok(self.leases.primary.flatten())
    }

    pub(crate) fn set_primary(&mut self, primary: Primary) {
        self.set_meta(renewals::META, primary.encode());
        self.leases.primary = Some(Some(primary));
    }

    /// Schedules an expiry check for a lease.
    pub fn set_due(&mut self, due: Due) {
        self.ops.push(Op::Set(self.layout.due(due), Bytes::new()));
    }

    /// Cancels a scheduled expiry check.
    pub fn clear_due(&mut self, due: Due) {
        self.ops.push(Op::Clear(self.layout.due(due)));
    }

    /// Returns a page of the keys attached to a lease, in ascending order from `from`, and the start
    /// of the next page, if any.
    pub async fn attached_page(&self, lease: i64, from: &Bytes) -> Result<Page> {
        let first = (lease, from.clone());
        let (keys, next) = match self.leases.pages.get(&first) {
            Some(page) => page.clone(),
            None => {
                let view = self.base.view().await?;
                first_attached(view, &self.layout, lease, from, None, PAGE).await?
            }
        };

        let mut keys = BTreeSet::from_iter(keys);
        for ((id, key), attached) in self.leases.attachments.range(first..) {
            if *id != lease || next.as_ref().is_some_and(|next| key >= next) {
                break;
            }
            if *attached {
                keys.insert(key.clone());
            } else {
                keys.remove(key);
            }
        }
        Ok((Vec::from_iter(keys), next))
    }

    /// Returns the first key from `from` up to `until` that is attached to a lease.
    pub async fn next_attached(
        &mut self,
        lease: i64,
        from: &Bytes,
        until: Option<&Bytes>,
    ) -> Result<Option<Bytes>> {
        // Skip the committed keys that this batch has detached.
        let mut existing = self
            .next_attached_in_base(lease, from.clone(), until)
            .await?;
        while let Some(key) = &existing
            && self.leases.attachments.get(&(lease, key.clone())) == Some(&false)
        {
            existing = self
                .next_attached_in_base(lease, successor(key), until)
                .await?;
        }

        let changed = self.leases.attachments.range((lease, from.clone())..);
        let added = changed
            .take_while(|((id, key), _)| *id == lease && is_before(key, until))
            .find(|(_, attached)| **attached)
            .map(|((_, key), _)| key.clone());
        Ok(existing.into_iter().chain(added).min())
    }

    /// Like [`next_attached`](Self::next_attached), but ignores this batch's changes. Pages are
    /// cached for later requests on the same lease.
    async fn next_attached_in_base(
        &mut self,
        lease: i64,
        from: Bytes,
        until: Option<&Bytes>,
    ) -> Result<Option<Bytes>> {
        if !is_before(&from, until) {
            return Ok(None);
        }
        let at = (lease, from);
        match self.leases.next_cached(&at, until) {
            CachedKey::Found(key) => return Ok(Some(key)),
            CachedKey::Absent => return Ok(None),
            CachedKey::Unknown => {}
        }

        self.check_deadline()?;
        let view = self.base.view().await?;
        let (_, from) = &at;
        let page = first_attached(view, &self.layout, lease, from, until, PAGE).await?;
        let (keys, _) = &page;
        let next = keys.first().cloned();
        self.leases.cache_page(at, page);
        Ok(next)
    }

    /// Prefetches the attached keys of already loaded leases concurrently, to avoid a round trip
    /// per lease.
    ///
    /// The leases in `to_authorize` are checked for their callers. Leases that are in
    /// `revoked` or have expired are about to have their keys deleted, so the live versions of
    /// those keys are prefetched too.
    pub async fn prefetch_attached(
        &mut self,
        to_authorize: &[(i64, &Caller)],
        revoked: &HashSet<i64>,
    ) -> Result<()> {
        let now_ms = self.clock().now_ms();

        // A caller may use a lease only if it may write all of its keys. So the permission check
        // looks for attached keys in the ranges that the caller may not write.
        let mut wanted = BTreeMap::new();
        for (id, caller) in to_authorize {
            let rules = self.rules().await?;
            let exists = matches!(self.leases.records.get(id), Some(Some(_)));
            if exists && rules.check_admin(caller).is_err() {
                for (from, until) in rules.write_gaps(caller) {
                    let page = WantedPage {
                        until,
                        is_revoked: false,
                    };
                    wanted.insert((*id, from), page);
                }
            }
        }

        for (id, lease) in &self.leases.records {
            let Some(lease) = lease else { continue };
            // An expired lease with corrupt keys may have been rescheduled for later.
            let is_expired = lease.is_started() && lease.deadline_ms.max(lease.due_ms) <= now_ms;
            if is_expired || revoked.contains(id) {
                let page = WantedPage {
                    until: None,
                    is_revoked: true,
                };
                wanted.insert((*id, Bytes::new()), page);
            }
        }

        wanted.retain(|page_start, _| !self.leases.pages.contains_key(page_start));
        if wanted.is_empty() {
            return Ok(());
        }

        let view = self.base.view().await?;
        let layout = &self.layout;
        let pages = wanted.iter().map(|((id, from), page)| {
            first_attached(view, layout, *id, from, page.until.as_ref(), PREFETCH_PAGE)
        });
        let pages = try_join_all(pages).await?;

        let mut revoked_keys = Vec::new();
        for ((page_start, page), (keys, page_end)) in wanted.into_iter().zip(pages) {
            if page.is_revoked {
                let remaining = MAX_PREFETCH_KEYS - revoked_keys.len();
                revoked_keys.extend(keys.iter().take(remaining).cloned());
            }
            self.leases.pages.insert(page_start, (keys, page_end));
        }
        self.prefetch_revoked_keys(revoked_keys).await
    }

    /// Prefetches keys that are about to be deleted with their lease.
    ///
    /// If any of them is corrupt, the caller reads them one by one, and this batch stops
    /// prefetching such keys because a failing disk read can be slow.
    pub async fn prefetch_revoked_keys(&mut self, keys: Vec<Bytes>) -> Result<()> {
        if self.leases.has_corrupt_keys {
            return Ok(());
        }
        match self.prefetch(keys, Vec::new()).await {
            Err(error) if error.is_corruption() => {
                self.leases.has_corrupt_keys = true;
                Ok(())
            }
            read => read,
        }
    }

    /// Loads as many of the ascending `keys` as one range read finds. The keys of a large lease are
    /// usually neighbors, and reading each by itself costs far more.
    pub async fn prefetch_neighbors(&mut self, keys: &[Bytes]) -> Result<()> {
        let [first, .., last] = keys else {
            return Ok(());
        };
        let start = self.layout.current(first);
        let end = self.layout.current(&successor(last));
        let limit = PageLimit {
            items: keys.len(),
            bytes: PAGE.bytes,
        };

        let view = self.base.view().await?;
        let page = view.scan_once(&start, &end, limit).await?;
        for (store_key, record) in page.items {
            let key = self.layout.user_key(store_key);
            if keys.binary_search(&key).is_ok() && !self.knows(&key) {
                self.learn(key, Some(Current::decode(record)?));
            }
        }
        Ok(())
    }
}

/// Returns one page of the keys attached to a lease, from `from` up to `until`.
async fn first_attached(
    view: &View,
    layout: &Layout,
    lease: i64,
    from: &[u8],
    until: Option<&Bytes>,
    limit: PageLimit,
) -> Result<Page> {
    let start = layout.attachment(lease, from);
    let end = match until {
        Some(until) => layout.attachment(lease, until),
        None => layout.attachment_range(lease).1,
    };
    let page = view.scan(&start, &end, limit, Direction::Forward).await?;

    let keys = Vec::from_iter(page.items.iter().map(|(key, _)| layout.attached_key(key)));
    let page_end = match keys.last() {
        Some(last) if page.more => Some(successor(last)),
        _ => until.cloned(),
    };
    Ok((keys, page_end))
}

/// Returns the keys attached to a lease in `view`, in ascending order.
pub(crate) async fn attached_keys(
    view: &View,
    layout: &Layout,
    lease: i64,
    memory: &mut Reservation,
) -> Result<Vec<Bytes>> {
    let (mut from, end) = layout.attachment_range(lease);
    let mut keys = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        // A key is in memory as it was read and as it is encoded.
        let sizes = page
            .items
            .iter()
            .map(|(key, _)| size_of::<(Bytes, Bytes)>() + key.len());
        memory.add(2 * sizes.sum::<usize>())?;
        keys.extend(page.items.iter().map(|(key, _)| layout.attached_key(key)));
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(keys),
        }
    }
}
