//! Deletes old configurations from the master.
//!
//! Recent ones are kept for readers of change logs, and for processes that ask how their change has
//! ended. Of the older ones, only those stay that record a decision which no later one shows.

use super::{HISTORY_PAGE_KEYS, Master, Stored, encode, numbered_key};
use crate::pb::etcdserverpb::RangeRequest;
use crate::shard::Result;
use crate::shard::backend::{Keyspace, delete, raise, when, with_values};
use crate::shard::config::{Configuration, Task};
use crate::shard::layout::{number_text, parse_number};
use bytes::Bytes;

/// The key of the number below which all configurations have been deleted or found to be needed.
const PRUNED: Bytes = Bytes::from_static(b"kvtool/shard/pruned");

/// The least number of recent configurations that are kept.
const KEPT_MIN: usize = 100;
/// More are kept if they fit into this size. A service with few partitions thus keeps thousands.
const KEPT_BYTES: usize = 4 << 20;

/// Returns whether an `old` configuration must stay. `next` is the one that follows it.
fn is_needed(old: &Configuration, next: &Configuration, newest: &Configuration) -> bool {
    // Only an earlier configuration shows that a group has left, so that its nodes must not register
    // it again.
    let mut names = old.groups.keys();
    if names.any(|name| !next.groups.contains_key(name) && !newest.groups.contains_key(name)) {
        return true;
    }

    // A group may have been down since a change was canceled. Its cleanup then needs the task, to
    // delete the fence of a canceled move or to give the group its own fences back.
    let Some(Task::Keep { group, left }) = old.task() else {
        return false;
    };
    let may_have_stray_fence = left
        .as_ref()
        .is_some_and(|(_, destination)| newest.groups.contains_key(destination));
    let may_lack_fences = newest
        .owned_by(group)
        .any(|partition| partition.since < old.number);
    may_have_stray_fence || may_lack_fences
}

impl<K: Keyspace> Master<K> {
    /// Deletes the configurations that are no longer needed, as judged by `newest`, which may be a
    /// little outdated. It may be interrupted, and may run in several processes at once.
    pub(in crate::shard) async fn prune(&self, newest: &Configuration) -> Result<()> {
        let kept = KEPT_MIN.max(KEPT_BYTES / encode(newest)?.len());
        if newest.number <= kept as u64 {
            return Ok(());
        }

        let pruned = self.0.read_key(&PRUNED).await?;
        let first = pruned.and_then(|kv| parse_number(&kv.value)).unwrap_or(0);
        let mut start = numbered_key(first);
        let end = numbered_key(newest.number + 1);

        // The configurations are counted, because a rebuild skips numbers.
        let count = RangeRequest {
            count_only: true,
            ..with_values(&start, &end, 0)
        };
        let mut surplus = self.0.read(count).await?.count - kept as i64;

        while surplus > 0 {
            // The last configuration of a page serves only as a successor, and starts the next page.
            let limit = surplus.min(HISTORY_PAGE_KEYS) + 1;
            let mut page = Vec::new();
            for kv in self.0.read(with_values(&start, &end, limit)).await?.kvs {
                page.push(Stored::read(Some(kv))?.configuration);
            }
            let [_, .., last] = &page[..] else {
                return Ok(());
            };

            let mut operations = vec![raise(&PRUNED, number_text(last.number).into())];
            for pair in page.windows(2) {
                if !is_needed(&pair[0], &pair[1], newest) {
                    operations.push(delete(&numbered_key(pair[0].number), &Bytes::new()));
                }
            }
            self.0.txn(when(Vec::new(), operations)).await?;

            start = numbered_key(last.number);
            surplus -= page.len() as i64 - 1;
        }
        Ok(())
    }
}
