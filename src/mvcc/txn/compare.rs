//! Evaluates the compares of a transaction.

use crate::error::Result;
use crate::mvcc::keyspace::{Current, KeyRange};
use crate::mvcc::overlay::Overlay;
use crate::pb::etcdserverpb::Compare;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use std::cmp::Ordering;

/// Returns whether a compare holds for every key in its range.
pub async fn holds(overlay: &mut Overlay, compare: &Compare) -> Result<bool> {
    overlay.tally.add_ranges(1);
    let mut is_missing = true;
    match KeyRange::new(compare.key.clone(), compare.range_end.clone()) {
        KeyRange::Point(key) => {
            if let Some(current) = overlay.get(&key).await? {
                return holds_for(overlay, compare, &current).await;
            }
        }
        range => {
            let changed = overlay.changed(&range);
            let mut items = overlay
                .items(range, &changed, targets_value(compare))
                .await?;
            while let Some(page) = items.next_page().await? {
                // Each value is dropped once it is compared, because those of a page can be large.
                let mut page = page.into_iter();
                loop {
                    if targets_value(compare) {
                        items.load_ahead(page.as_mut_slice()).await?;
                    }
                    let Some((_, current)) = page.next() else {
                        break;
                    };
                    is_missing = false;
                    if !holds_for(overlay, compare, &current).await? {
                        return Ok(false);
                    }
                }
            }
        }
    }

    // A value compare fails on a missing key. Its version, revisions and lease count as 0.
    if is_missing {
        return Ok(!targets_value(compare) && compare_one(compare, &KeyValue::default()));
    }
    Ok(true)
}

pub(super) fn targets_value(compare: &Compare) -> bool {
    compare.target == CompareTarget::Value as i32
}

/// Returns whether a compare holds for an existing key. A blob is read only if the compare targets
/// the value.
async fn holds_for(overlay: &Overlay, compare: &Compare, current: &Current) -> Result<bool> {
    let value = if targets_value(compare) {
        overlay.value(&current.value).await?
    } else {
        Bytes::new()
    };
    // No compare target uses the key itself.
    let kv = current.to_key_value(Bytes::new(), value);
    Ok(compare_one(compare, &kv))
}

fn compare_one(compare: &Compare, kv: &KeyValue) -> bool {
    use CompareTarget as Target;
    use TargetUnion as Wanted;

    // An operand that is missing, or that belongs to another target, counts as 0 or as empty.
    let ordering = match (Target::try_from(compare.target), &compare.target_union) {
        (Ok(Target::Version), Some(Wanted::Version(wanted))) => kv.version.cmp(wanted),
        (Ok(Target::Version), _) => kv.version.cmp(&0),
        (Ok(Target::Create), Some(Wanted::CreateRevision(wanted))) => {
            kv.create_revision.cmp(wanted)
        }
        (Ok(Target::Create), _) => kv.create_revision.cmp(&0),
        (Ok(Target::Mod), Some(Wanted::ModRevision(wanted))) => kv.mod_revision.cmp(wanted),
        (Ok(Target::Mod), _) => kv.mod_revision.cmp(&0),
        (Ok(Target::Lease), Some(Wanted::Lease(wanted))) => kv.lease.cmp(wanted),
        (Ok(Target::Lease), _) => kv.lease.cmp(&0),
        (Ok(Target::Value), Some(Wanted::Value(wanted))) => kv.value.cmp(wanted),
        (Ok(Target::Value), _) => kv.value.cmp(&Bytes::new()),
        (Err(_), _) => Ordering::Equal,
    };

    match CompareResult::try_from(compare.result) {
        Ok(CompareResult::Equal) => ordering == Ordering::Equal,
        Ok(CompareResult::NotEqual) => ordering != Ordering::Equal,
        Ok(CompareResult::Greater) => ordering == Ordering::Greater,
        Ok(CompareResult::Less) => ordering == Ordering::Less,
        // etcd lets a compare with an unknown operator pass.
        Err(_) => true,
    }
}
