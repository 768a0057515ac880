//! The container format that `lsm-tree` uses for tables, blob files and table lists.
//!
//! ```text
//! sections   one after another
//! contents   "TOC!", count u32, and for each section: offset u64, length u64, name length u16, name
//! trailer    "SFA!", version 1, checksum type 0, checksum of the contents u128, their offset u64,
//!            their length u64
//! ```
//!
//! Integers are little-endian. The engine allocates memory for `count` sections before it verifies
//! the checksum, so a corrupt count can end the process.

use bytes::Buf;
use lsm_tree::checksum::ChecksummedWriter;
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::FileExt;

const TRAILER_START: &[u8] = b"SFA!\x01\x00";
const TRAILER_BYTES: usize = 38;
/// The most that is read from the end of a file. The engine's longest table of contents has about
/// 250 bytes.
const END_BYTES_MAX: u64 = 1024;

/// A named part of a file.
pub(super) struct Section {
    pub(super) name: Vec<u8>,
    pub(super) range: Range<u64>,
}

/// Returns the engine's checksum of everything that `reader` yields.
pub(super) fn checksum(mut reader: impl Read) -> io::Result<u128> {
    let mut hasher = ChecksummedWriter::new(io::sink());
    io::copy(&mut reader, &mut hasher)?;
    Ok(hasher.checksum().into_u128())
}

/// Returns the sections of a file, or `None` if its table of contents or its trailer is corrupt.
pub(super) fn sections(file: &File) -> io::Result<Option<Vec<Section>>> {
    let length = file.metadata()?.len();
    let start = length.saturating_sub(END_BYTES_MAX);
    let mut tail = vec![0; (length - start) as usize];
    file.read_exact_at(&mut tail, start)?;
    Ok(parse(&tail, start))
}

/// Parses the `tail` of a file, which begins at the offset `start`.
fn parse(tail: &[u8], start: u64) -> Option<Vec<Section>> {
    let (before_trailer, trailer) = tail.split_last_chunk::<TRAILER_BYTES>()?;
    let mut trailer = trailer.strip_prefix(TRAILER_START)?;
    let expected_checksum = trailer.get_u128_le();
    let offset = trailer.get_u64_le();

    let contents_start = usize::try_from(offset.checked_sub(start)?).ok()?;
    let contents = before_trailer.get(contents_start..)?;
    if checksum(contents).ok()? != expected_checksum {
        return None;
    }

    let mut unparsed = contents.strip_prefix(b"TOC!")?;
    let count = unparsed.try_get_u32_le().ok()?;
    let mut sections = Vec::new();
    for _ in 0..count {
        let offset = unparsed.try_get_u64_le().ok()?;
        let length = unparsed.try_get_u64_le().ok()?;
        let name_bytes = unparsed.try_get_u16_le().ok()?;
        let (name, after_name) = unparsed.split_at_checked(name_bytes.into())?;
        unparsed = after_name;
        sections.push(Section {
            name: name.to_vec(),
            range: offset..offset.checked_add(length)?,
        });
    }
    Some(sections)
}
