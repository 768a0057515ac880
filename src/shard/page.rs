//! Keeps the pages of a range small, whatever the sizes of its values.
//!
//! etcd limits a range only by its number of keys. A reader therefore chooses that number from the
//! sizes in its last page. That is a guess, because large values may follow small ones. So a page of
//! many keys is received in chunks, and is requested again with fewer keys if it grows too large.

use super::backend::{PAGE_KEYS, Received};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use crate::pb::mvccpb::KeyValue;
use futures_util::{Stream, TryStreamExt};
use std::pin::pin;

/// The size that pages with values adapt to.
pub(super) const PAGE_BYTES: usize = 4 << 20;
/// The size at which a page is abandoned. It leaves room for values that are a little larger than
/// expected, so that those are not read twice.
pub(crate) const PAGE_BYTES_MAX: usize = 2 * PAGE_BYTES;
/// The size of the first page with values. It is small because value sizes are still unknown. A page
/// of this many keys is never abandoned.
pub(super) const FIRST_PAGE_KEYS: usize = 16;

fn size(kv: &KeyValue) -> usize {
    kv.key.len() + kv.value.len()
}

/// Returns whether a request is for a page with so many values that it may be too large.
pub(super) fn may_be_too_large(request: &RangeRequest) -> bool {
    request.limit > FIRST_PAGE_KEYS as i64 && !request.keys_only
}

/// Returns the number of keys to request after `page`. It is as many as would fill [`PAGE_BYTES`]
/// at this page's mean size. Pages grow only gradually, because later values may be much larger:
/// with small values, they have 16, 64, 256 and then 1,000 keys.
pub(super) fn next_page_keys(page: &[KeyValue]) -> usize {
    if page.is_empty() {
        return FIRST_PAGE_KEYS;
    }

    let keys_that_fit = page.len() * PAGE_BYTES / page.iter().map(size).sum::<usize>().max(1);
    let growth_limit = (4 * page.len()).clamp(FIRST_PAGE_KEYS, PAGE_KEYS as usize);
    keys_that_fit.clamp(1, growth_limit)
}

/// Joins the chunks of a `RangeStream` response, unless they exceed [`PAGE_BYTES_MAX`].
pub(crate) async fn receive_page<E>(
    chunks: impl Stream<Item = Result<RangeResponse, E>>,
) -> Result<Received, E> {
    let mut chunks = pin!(chunks);
    let mut page = RangeResponse::default();
    let mut bytes = 0;
    let mut keys_that_fit = 0;
    while let Some(chunk) = chunks.try_next().await? {
        for kv in chunk.kvs {
            bytes += size(&kv);
            if bytes > PAGE_BYTES_MAX {
                return Ok(Received::TooLarge { keys_that_fit });
            }
            if bytes <= PAGE_BYTES {
                keys_that_fit += 1;
            }
            page.kvs.push(kv);
        }

        // Only one chunk has these fields.
        page.header = chunk.header.or(page.header);
        page.more |= chunk.more;
        page.count = page.count.max(chunk.count);
    }
    Ok(Received::Complete(page))
}
