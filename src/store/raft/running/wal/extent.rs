//! Finds out which entries the log's files hold, without the engine. The engine changes the files
//! when it opens them, and panics if their entries are not consecutive.
//!
//! ```text
//! footer    item count, and per item: group, type u8, and then one of
//! entries   count, first index (unless the count is 0), and an offset per entry
//! command   type u8, and for a compaction the first index that stays
//! key       type u8, key length, key, and for a put the value length and the value
//! ```
//!
//! Integers without a type are varints.

use super::{CUT_KEY, OWNER_KEY};
use crate::store::raft::GROUP;
use bytes::Buf;

const ENTRIES: u8 = 1;
const COMMAND: u8 = 2;
const KEY: u8 = 3;
const COMPACT: u8 = 2;
const PUT: u8 = 1;

/// What the batches that were read so far say about a member's log.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::store::raft) struct LogExtent {
    /// The ID of the member that owns the log.
    pub(in crate::store::raft) owner: u64,
    /// The index after which the log begins.
    pub(in crate::store::raft) cut: u64,
    /// The index of the last entry since the log was last reset.
    last_entry: Option<u64>,
    /// Whether some entries did not continue the earlier ones.
    pub(in crate::store::raft) has_gap: bool,
}

impl LogExtent {
    pub(in crate::store::raft) fn last_index(&self) -> u64 {
        self.last_entry.unwrap_or(0).max(self.cut)
    }

    /// Adds the next batch. Returns `None` if its footer is malformed, which the engine reports.
    pub(super) fn add(&mut self, mut footer: &[u8]) -> Option<()> {
        let footer = &mut footer;
        for _ in 0..take_number(footer)? {
            // Items of other groups must be parsed too, in order to get past them.
            let mut other_group = Self::default();
            let extent = if take_number(footer)? == GROUP {
                &mut *self
            } else {
                &mut other_group
            };

            match footer.try_get_u8().ok()? {
                ENTRIES => extent.add_entries(footer)?,
                COMMAND => extent.add_command(footer)?,
                KEY => extent.add_key(footer)?,
                _ => return None,
            }
        }
        Some(())
    }

    fn add_entries(&mut self, item: &mut &[u8]) -> Option<()> {
        let count = take_number(item)?;
        if count == 0 {
            return Some(());
        }
        let first = take_number(item)?;
        for _ in 0..count {
            take_number(item)?;
        }

        // New entries may replace the last ones, but none that were compacted.
        let previous_index = first.checked_sub(1)?;
        let skips_entries = self.last_entry.is_some_and(|last| previous_index > last);
        if skips_entries || previous_index < self.cut {
            self.has_gap = true;
        }
        self.last_entry = previous_index.checked_add(count);
        Some(())
    }

    fn add_command(&mut self, item: &mut &[u8]) -> Option<()> {
        let is_compaction = item.try_get_u8().ok()? == COMPACT;
        let deletes_all = !is_compaction || take_number(item)? == u64::MAX;
        if deletes_all {
            self.last_entry = None;
        }
        Some(())
    }

    fn add_key(&mut self, item: &mut &[u8]) -> Option<()> {
        let is_put = item.try_get_u8().ok()? == PUT;
        let key = take_bytes(item)?;
        if !is_put {
            return Some(());
        }

        let mut value = take_bytes(item)?;
        match key {
            CUT_KEY => self.cut = value.try_get_u64().ok()?,
            OWNER_KEY => self.owner = value.try_get_u64().ok()?,
            _ => {}
        }
        Some(())
    }
}

fn take_number(unread: &mut &[u8]) -> Option<u64> {
    prost::encoding::decode_varint(unread).ok()
}

fn take_bytes<'a>(unread: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(take_number(unread)?).ok()?;
    let (bytes, after) = unread.split_at_checked(length)?;
    *unread = after;
    Some(bytes)
}
