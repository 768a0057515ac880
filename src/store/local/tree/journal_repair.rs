//! Repairs a journal whose tail was torn by a crash.
//!
//! The engine ignores a truncated last batch. But pages can reach the disk in any order, and if a
//! batch's end marker is present while an earlier part is not, the engine reports corruption. Such
//! a batch was never acknowledged, so it is safe to truncate it.
//!
//! A batch consists of a header, its items and an end marker with their checksum. Only zeros follow
//! the last batch.

use bytes::Buf;
use lsm_tree::table::filter::standard_bloom::Builder as Filter;
use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

/// The tag bytes of the parts of a batch.
const HEAD: u8 = 1;
const ITEM: u8 = 2;
const END: u8 = 3;
/// The sizes of the parts. An item's size excludes its key and value.
const HEAD_BYTES: usize = 13;
const ITEM_BYTES: usize = 21;
const END_BYTES: usize = 13;

/// Truncates the last batch of the newest journal if it has an end marker but a bad checksum.
/// Returns whether it did.
pub(super) fn truncate_torn_batch(data: &Path) -> io::Result<bool> {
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
    while let Some((after, is_intact)) = skip_batch(rest) {
        if is_intact {
            rest = after;
            continue;
        }
        let is_last = after.iter().all(|byte| *byte == 0);
        if is_last {
            let file = OpenOptions::new().write(true).open(&path)?;
            file.set_len((journal.len() - rest.len()) as u64)?;
            file.sync_all()?;
        }
        return Ok(is_last);
    }
    Ok(false)
}

/// Returns the bytes after the first batch and whether its checksum matches, or `None` if there is
/// no complete batch.
fn skip_batch(journal: &[u8]) -> Option<(&[u8], bool)> {
    if journal.first() != Some(&HEAD) {
        return None;
    }
    let items = journal.get(HEAD_BYTES..)?;
    let mut at = 0;
    loop {
        let mut part = items.get(at..)?;
        match part.try_get_u8().ok()? {
            ITEM => {
                // Skip the value type, the compression type and the keyspace ID.
                part = part.get(10..)?;
                let key_bytes = part.try_get_u16_le().ok()?;
                // Skip the uncompressed length.
                part = part.get(4..)?;
                let value_bytes = part.try_get_u32_le().ok()?;
                at += ITEM_BYTES + usize::from(key_bytes) + value_bytes as usize;
            }
            END => {
                let checksum = part.try_get_u64_le().ok()?;
                // The engine uses the same hash for Bloom filters and journal checksums.
                let is_intact = Filter::get_hash(&items[..at]) == checksum;
                return Some((items.get(at + END_BYTES..)?, is_intact));
            }
            _ => return None,
        }
    }
}
