//! The end of a journal that a crash has torn.
//!
//! The engine passes over a last batch that breaks off. But the pages of a file come to a disk in any
//! order, and where the end of a batch is there and something before it is not, the engine takes that for
//! damage. Nobody was told of such a batch, so it is cut off.
//!
//! A batch has a head, its items, and an end with their checksum. Nothing but zeros is behind the last one.

use bytes::Buf;
use lsm_tree::table::filter::standard_bloom::Builder as Filter;
use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

/// What the parts of a batch begin with.
const HEAD: u8 = 1;
const ITEM: u8 = 2;
const END: u8 = 3;
/// How long they are; an item without its key and value.
const HEAD_BYTES: usize = 13;
const ITEM_BYTES: usize = 21;
const END_BYTES: usize = 13;

/// Cuts off the last batch of the newest journal in a directory, if it has an end and is not whole; whether
/// it was so.
pub(super) fn cut(data: &Path) -> io::Result<bool> {
    let mut newest = None::<(u64, PathBuf)>;
    for file in fs::read_dir(data)? {
        let file = file?;
        let name = file.file_name();
        let name = name.to_str().and_then(|name| name.strip_suffix(".jnl"));
        let number = name.and_then(|name| name.parse().ok());
        newest = newest.max(number.map(|number| (number, file.path())));
    }
    let Some((_, path)) = newest else {
        return Ok(false);
    };
    let journal = fs::read(&path)?;
    let mut rest = journal.as_slice();
    while let Some((behind, is_whole)) = pass(rest) {
        if is_whole {
            rest = behind;
            continue;
        }
        let is_last = behind.iter().all(|byte| *byte == 0);
        if is_last {
            let file = OpenOptions::new().write(true).open(&path)?;
            file.set_len((journal.len() - rest.len()) as u64)?;
            file.sync_all()?;
        }
        return Ok(is_last);
    }
    Ok(false)
}

/// What is behind the first batch of a journal, and whether that is whole; `None` where none has an end.
fn pass(journal: &[u8]) -> Option<(&[u8], bool)> {
    if journal.first() != Some(&HEAD) {
        return None;
    }
    let items = journal.get(HEAD_BYTES..)?;
    let mut at = 0;
    loop {
        let mut part = items.get(at..)?;
        match part.try_get_u8().ok()? {
            ITEM => {
                // Behind its type, its compression and the number of its keyspace.
                part = part.get(10..)?;
                let key_bytes = part.try_get_u16_le().ok()?;
                // Behind the length before the compression.
                part = part.get(4..)?;
                let value_bytes = part.try_get_u32_le().ok()?;
                at += ITEM_BYTES + usize::from(key_bytes) + value_bytes as usize;
            }
            END => {
                let checksum = part.try_get_u64_le().ok()?;
                // The hash of the engine's filters is that of its journals.
                let is_whole = Filter::get_hash(&items[..at]) == checksum;
                return Some((items.get(at + END_BYTES..)?, is_whole));
            }
            _ => return None,
        }
    }
}
