//! Executes range requests, at the latest or an older revision. Point reads of single records are
//! in `keyspace::lookup`.

pub(crate) mod count_loader;
mod cursor;
pub(crate) mod deferred;
pub(crate) mod encoded_range;
mod encoding;
pub(crate) mod etcd_record;
pub(crate) mod pinned;
pub(crate) mod range_stream;
pub(crate) mod read_index;

pub use cursor::{Cursor, KeyOverlay};

use super::keyspace::lookup::Item;
use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::{Current, Value};
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse, ResponseHeader};
use bytes::Bytes;
use std::cmp::Ordering;

/// Returns whether the request filters by revision.
pub fn has_filter(request: &RangeRequest) -> bool {
    request.min_mod_revision != 0
        || request.max_mod_revision != 0
        || request.min_create_revision != 0
        || request.max_create_revision != 0
}

/// Returns whether the request asks for an order other than ascending by key.
pub fn has_custom_order(request: &RangeRequest) -> bool {
    match request.sort_order() {
        SortOrder::None => false,
        SortOrder::Ascend => request.sort_target() != SortTarget::Key,
        SortOrder::Descend => true,
    }
}

fn matches_filter(request: &RangeRequest, item: &Current) -> bool {
    (request.max_mod_revision == 0 || item.mod_revision <= request.max_mod_revision)
        && (request.min_mod_revision == 0 || item.mod_revision >= request.min_mod_revision)
        && (request.max_create_revision == 0 || item.create_revision <= request.max_create_revision)
        && (request.min_create_revision == 0 || item.create_revision >= request.min_create_revision)
}

/// A request that needs more items than this is considered expensive.
const SHORT_ITEMS: usize = 100;

/// Returns whether a request may be expensive to serve.
pub fn may_take_long(request: &RangeRequest) -> bool {
    let is_bounded = !request.count_only && items_wanted(request) <= SHORT_ITEMS;
    !request.range_end.is_empty() && !is_bounded
}

/// Returns whether a request is a plain get of one key and its value at the latest revision.
pub fn is_get(request: &RangeRequest) -> bool {
    request.range_end.is_empty()
        && request.revision <= 0
        && !request.keys_only
        && !request.count_only
        && !has_filter(request)
}

/// Returns how many items, in key order, are needed to serve a request. The rest are only counted.
pub fn items_wanted(request: &RangeRequest) -> usize {
    if request.count_only {
        return 0;
    }
    // A filter or a sort must see every key before the limit applies. Otherwise, one extra key
    // shows whether there are more.
    let limit_applies_last = has_filter(request) || has_custom_order(request);
    match usize::try_from(request.limit) {
        Ok(limit @ 1..) if !limit_applies_last => limit.saturating_add(1),
        _ => usize::MAX,
    }
}

/// The items of a range response, whose blobs may not have been read yet.
pub struct Selection {
    /// The items, in the order of the response.
    pub items: Vec<Item>,
    /// The response without its items. Only `revision` is set in the header.
    pub response: RangeResponse,
}

/// Serves a range request whose revision has been checked. Only `revision` is set in the header.
pub async fn range(
    mut cursor: Cursor<'_>,
    request: &RangeRequest,
    revision: i64,
    memory: &mut Reservation,
) -> Result<RangeResponse> {
    let mut selection = select(&mut cursor, request, revision, memory).await?;
    load_values(&cursor, &mut selection.items, memory).await?;
    Ok(selection.into_response())
}

/// Finds, filters, sorts and limits the items of a range request, within `memory`.
pub async fn select(
    cursor: &mut Cursor<'_>,
    request: &RangeRequest,
    revision: i64,
    memory: &mut Reservation,
) -> Result<Selection> {
    let mut response = RangeResponse {
        header: Some(ResponseHeader {
            revision,
            ..Default::default()
        }),
        ..Default::default()
    };

    let target = request.sort_target();
    // Given a target but no order, etcd sorts ascending, but stops reading at the limit as if there
    // were no sort. With a limit of 10, it sorts only the first 11 keys (see `items_wanted`).
    let order = match (request.sort_order(), target) {
        (SortOrder::None, SortTarget::Key) => SortOrder::None,
        (SortOrder::None, _) => SortOrder::Ascend,
        (order, _) => order,
    };
    let limit = usize::try_from(request.limit).unwrap_or(0);
    let wanted = items_wanted(request);
    let by_value = target == SortTarget::Value;
    let is_long_scan = may_take_long(request) && !cursor.is_cached();

    let mut kept = Vec::new();
    loop {
        // With enough items, only the total is still missing. If the cursor cannot give it yet,
        // read more pages just to count their keys.
        if kept.len() >= wanted
            && let Some(count) = cursor.count().await?
        {
            response.count = count as i64;
            break;
        }

        let _permit = if is_long_scan {
            memory.page_permit().await
        } else {
            None
        };
        let Some(page) = cursor.next_page().await? else {
            response.count = cursor.walked() as i64;
            break;
        };

        let page_start = kept.len();
        let matching = page
            .into_iter()
            .filter(|(_, item)| matches_filter(request, item));
        kept.extend(matching.take(wanted - page_start));
        if request.keys_only && !by_value {
            strip_for_keys_only(&mut kept[page_start..], cursor.is_cached());
        }
        reserve(&kept[page_start..], cursor.is_cached(), memory)?;
    }

    if by_value {
        load_values(cursor, &mut kept, memory).await?;
    }
    if order != SortOrder::None {
        // Ties stay in ascending key order in both directions, as in etcd's short responses.
        kept.sort_by(|a, b| match order {
            SortOrder::Descend => compare(target, b, a),
            _ => compare(target, a, b),
        });
    }

    if limit > 0 && kept.len() > limit {
        kept.truncate(limit);
        response.more = true;
    }
    if request.keys_only && by_value {
        for (_, item) in &mut kept {
            item.value = Value::Inline(Bytes::new());
        }
    }
    Ok(Selection {
        items: kept,
        response,
    })
}

/// Removes the values of `items`, and also their leases: etcd serves `keys_only` from its index,
/// which has neither.
fn strip_for_keys_only(items: &mut [Item], is_cached: bool) {
    for (key, item) in items {
        item.value = Value::Inline(Bytes::new());
        item.lease = 0;

        // A key from the store is a slice of the page that was read, and would keep that page in
        // memory with all its values.
        if !is_cached {
            *key = Bytes::copy_from_slice(key);
        }
    }
}

/// Returns the length of the keys of `items`, and of what is in memory of their values.
fn held_bytes(items: &[Item]) -> usize {
    let bytes_of = |(key, item): &Item| key.len() + item.value.held().map_or(0, Bytes::len);
    items.iter().map(bytes_of).sum()
}

/// Reserves the memory of items that a read keeps.
fn reserve(items: &[Item], is_cached: bool, memory: &mut Reservation) -> Result<()> {
    let bytes = held_bytes(items);
    memory.add(size_of_val(items))?;
    if is_cached {
        memory.add_cached(bytes)
    } else {
        memory.add(bytes)
    }
}

/// Reads or expands the values of `items`, and makes all values inline.
pub async fn load_values(
    cursor: &Cursor<'_>,
    items: &mut [Item],
    memory: &mut Reservation,
) -> Result<()> {
    memory.add(deferred::unread_sizes(items).sum())?;
    load_stored(cursor, items).await?;
    for (_, item) in items {
        if item.value.inline().is_none() {
            item.value = Value::Inline(cursor.value(item).await?);
        }
    }
    Ok(())
}

/// Like [`load_values`], but leaves short blobs compressed. The caller reserves the memory.
pub(crate) async fn load_stored(cursor: &Cursor<'_>, items: &mut [Item]) -> Result<()> {
    for index in 0..items.len() {
        cursor.load_ahead(&mut items[index..]).await?;
        let (_, item) = &mut items[index];
        if item.value.held().is_none() {
            item.value = Value::Inline(cursor.value(item).await?);
        }
    }
    Ok(())
}

impl Selection {
    /// Completes the response. The items must have gone through [`load_values`].
    pub fn into_response(self) -> RangeResponse {
        let key_value = |(key, mut item): Item| match &mut item.value {
            Value::Inline(value) => {
                let value = std::mem::take(value);
                item.to_key_value(key, value)
            }
            _ => unreachable!("`load_values` makes all values inline"),
        };
        RangeResponse {
            kvs: self.items.into_iter().map(key_value).collect(),
            ..self.response
        }
    }
}

fn compare(target: SortTarget, (a_key, a): &Item, (b_key, b): &Item) -> Ordering {
    match target {
        SortTarget::Key => a_key.cmp(b_key),
        SortTarget::Version => a.version.cmp(&b.version),
        SortTarget::Create => a.create_revision.cmp(&b.create_revision),
        SortTarget::Mod => a.mod_revision.cmp(&b.mod_revision),
        SortTarget::Value => match (&a.value, &b.value) {
            (Value::Inline(a), Value::Inline(b)) => a.cmp(b),
            _ => Ordering::Equal,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unbounded_ranges_may_take_long() {
        let key = RangeRequest {
            key: Bytes::from_static(b"a"),
            ..Default::default()
        };
        assert!(!may_take_long(&key));
        let range = RangeRequest {
            range_end: Bytes::from_static(b"b"),
            ..key
        };
        assert!(may_take_long(&range));
        let page = RangeRequest { limit: 10, ..range };
        assert!(!may_take_long(&page));
        // These requests scan the whole range regardless of their limit.
        let sorted = RangeRequest {
            sort_order: SortOrder::Descend.into(),
            ..page.clone()
        };
        let counted = RangeRequest {
            count_only: true,
            ..page.clone()
        };
        let filtered = RangeRequest {
            min_mod_revision: 5,
            ..page
        };
        assert!([sorted, counted, filtered].iter().all(may_take_long));
    }
}
