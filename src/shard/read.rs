//! Reads single keys and ranges from the groups that own them.

use super::Result;
use super::backend::{Keyspace, PAGE_KEYS, range, range_responses, when, with_values};
use super::layout::{data_key, data_range, user_key};
use super::page::{FIRST_PAGE_KEYS, PAGE_BYTES, next_page_keys};
use super::request::DataError;
use super::retry::Retry;
use super::router::{Route, Router};
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use bytes::Bytes;
use futures_util::FutureExt;

/// Consecutive keys and their values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Page {
    /// The keys in ascending order.
    pub pairs: Vec<(Bytes, Bytes)>,
    /// The key at which the scan continues, or `None` at the end of the range.
    pub next: Option<Bytes>,
}

/// Reads a range of keys across partitions. Each page is read at one revision of one group.
pub(crate) struct Scanner<K> {
    router: Router<K>,
    /// The key at which the next page starts, or `None` at the end of the range.
    next: Option<Bytes>,
    end: Option<Bytes>,
    /// Whether the reads are serializable, and so may return stale data.
    is_stale: bool,
    omits_values: bool,
    page_keys: usize,
}

impl<K: Keyspace> Scanner<K> {
    /// Prepares to read `[start, end)`. `None` means no upper bound.
    pub(crate) fn new(router: Router<K>, start: Bytes, end: Option<Bytes>, is_stale: bool) -> Self {
        let is_empty = end.as_ref().is_some_and(|end| start >= *end);
        Self {
            router,
            next: if is_empty { None } else { Some(start) },
            end,
            is_stale,
            omits_values: false,
            page_keys: FIRST_PAGE_KEYS,
        }
    }

    /// Makes the scan return empty values, if `omits_values` is set.
    pub(crate) fn keys_only(mut self, omits_values: bool) -> Self {
        self.omits_values = omits_values;
        if omits_values {
            self.page_keys = PAGE_KEYS as usize;
        }
        self
    }

    /// Returns the key at which the scan continues, or `None` at the end of the range.
    pub(crate) fn next_key(&self) -> Option<Bytes> {
        self.next.clone()
    }

    /// Returns the number of the remaining keys, with one request for each partition.
    pub(crate) async fn count(mut self) -> Result<i64> {
        let mut count = 0;
        while let Some(start) = self.next.clone() {
            count += self.read(start, None).await?.count;
        }
        Ok(count)
    }

    /// Reads up to `limit` further keys, across partitions. The page ends early where it would
    /// exceed 4 MiB, but it has at least one key.
    pub(crate) async fn page(mut self, limit: usize) -> Result<Page> {
        let mut pairs = Vec::new();
        let mut bytes = 0;
        while bytes < PAGE_BYTES {
            let more = self.next(limit - pairs.len()).await?;
            if more.is_empty() {
                break;
            }
            for (key, value) in more {
                bytes += key.len() + value.len();
                if bytes > PAGE_BYTES && !pairs.is_empty() {
                    let next = Some(key);
                    return Ok(Page { pairs, next });
                }
                pairs.push((key, value));
            }
        }

        let next = self.next;
        Ok(Page { pairs, next })
    }

    /// Returns at least one and at most `limit` further pairs, or none at the end of the range.
    pub(crate) async fn next(&mut self, limit: usize) -> Result<Vec<(Bytes, Bytes)>> {
        while limit > 0
            && let Some(start) = self.next.clone()
        {
            let kvs = self.read(start, Some(limit.min(self.page_keys))).await?.kvs;
            if !self.omits_values {
                self.page_keys = next_page_keys(&kvs);
            }
            if !kvs.is_empty() {
                let pairs = kvs.into_iter().map(|kv| (user_key(&kv.key), kv.value));
                return Ok(pairs.collect());
            }
        }
        Ok(Vec::new())
    }

    /// Reads one page from the partition of `start`, and advances past it. Without a `limit`, this
    /// only counts the remaining keys of that partition.
    async fn read(&mut self, start: Bytes, limit: Option<usize>) -> Result<RangeResponse> {
        let mut retry = Retry::new(false);
        loop {
            let route = self.router.route(&retry, (&start[..], &start[..])).await?;

            // The page stops at the end of the partition, unless the scan ends before that.
            let boundary = route.end.clone();
            let boundary =
                boundary.filter(|boundary| self.end.as_ref().is_none_or(|end| boundary < end));
            let (first, last) = data_range(&start, boundary.as_deref().or(self.end.as_deref()));
            let request = RangeRequest {
                serializable: self.is_stale,
                keys_only: self.omits_values,
                count_only: limit.is_none(),
                ..with_values(&first, &last, limit.unwrap_or_default() as i64)
            };

            if let Some(page) = read_fenced(&route, request, &mut retry).await? {
                self.next = match page.kvs.last() {
                    Some(last) if page.more => Some(successor(&user_key(&last.key))),
                    _ => boundary,
                };
                return Ok(page);
            }
        }
    }
}

/// Reads a range if the route is still valid. Otherwise, or if the group does not respond, records
/// that in `retry`, which may sleep, and returns `None`. The caller must then route and try again.
async fn read_fenced<K: Keyspace>(
    route: &Route<K>,
    request: RangeRequest,
    retry: &mut Retry,
) -> Result<Option<RangeResponse>> {
    let Route { group, fence, .. } = route;
    let is_remote_get = group.local.is_none() && request.range_end.is_empty();
    let read = if is_remote_get {
        // One transaction compares the fence and reads the key, which saves a round trip. If the
        // compare fails, the response has no results.
        let request = when(vec![route.fence_compare()], vec![range(request)]);
        let response = group.attempt(request).boxed().await;
        response.map(|response| range_responses(response).next())
    } else {
        group
            .attempt_fenced(request, fence, &route.fence_value)
            .await
    };

    match read {
        Ok(Some(response)) => return Ok(Some(response)),
        // The fence was not in place, so the route is outdated.
        Ok(None) => retry.fenced(route.configuration).boxed().await?,
        Err(fault) => retry.failed(&group.name, fault).boxed().await?,
    }
    Ok(None)
}

impl<K: Keyspace> Router<K> {
    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Fails if there are no groups, or the master or owning group is unavailable or rejects the
    /// read.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        Ok(self.read(key, false).await?)
    }

    /// Returns the value of a key. A stale read may come from any member of the owning group.
    pub(crate) async fn read(
        &self,
        key: &[u8],
        is_stale: bool,
    ) -> Result<Option<Bytes>, DataError> {
        let mut retry = self.retry();
        let storage_key = data_key(key);
        loop {
            let route = self.route(&retry, (key, key)).await?;
            let request = RangeRequest {
                key: storage_key.clone(),
                serializable: is_stale,
                ..RangeRequest::default()
            };
            if let Some(mut response) = read_fenced(&route, request, &mut retry).await? {
                return Ok(response.kvs.pop().map(|kv| kv.value));
            }
        }
    }

    /// Reads the first [`page`](Scanner::page) of `[start, end)`. `None` means no upper bound.
    ///
    /// # Errors
    ///
    /// Fails for the same reasons as [`get`](Self::get).
    pub async fn scan(&self, start: Bytes, end: Option<Bytes>, limit: usize) -> Result<Page> {
        let scanner = Scanner::new(self.clone(), start, end, false);
        scanner.page(limit).await
    }
}
