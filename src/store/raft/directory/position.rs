//! The file `POSITION` in the log's directory: a copy of an applied position and of the membership
//! at that position. A member whose state does not open starts from it. `docs/reference/layout.md`
//! has the format.

use crate::store::raft::protocol::members::Members;
use crate::store::raft::running::wal::{decode_point, encode_point};
use crate::store::raft::{LOG, Point};
use bytes::{Buf, Bytes};
use crc32c::crc32c;
use lsm_tree::file::rewrite_atomic;
use prost::Message as _;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

const POSITION: &str = "POSITION";
const FORMAT: u8 = 1;
/// The most that is read of the file, which is far more than any membership needs.
const FILE_BYTES_MAX: u64 = 16 << 20;

/// Returns the path of the file in a data directory.
pub(in crate::store::raft) fn path(directory: &Path) -> PathBuf {
    directory.join(LOG).join(POSITION)
}

/// Durably replaces the file in a data directory. A failure is only logged, because an older position
/// is either still usable or recognized as outdated.
pub(in crate::store::raft) fn save(directory: &Path, point: &Point, members: &Members) {
    let point = encode_point(point);
    let length = (point.len() as u32).to_be_bytes();
    let mut record = [&[FORMAT][..], &length, &point, &members.encode()].concat();
    record.extend(crc32c(&record).to_be_bytes());

    let path = path(directory);
    if let Err(error) = rewrite_atomic(&path, &record) {
        let path = path.display();
        tracing::warn!(%error, %path, "cannot write the file that a repair of the state needs");
    }
}

/// Returns the saved position, unless the file is missing or corrupt.
pub(in crate::store::raft) fn load(directory: &Path) -> Option<(Point, Members)> {
    let file = File::open(path(directory)).ok()?;
    let mut bytes = Vec::new();
    file.take(FILE_BYTES_MAX).read_to_end(&mut bytes).ok()?;
    decode(&bytes)
}

fn decode(bytes: &[u8]) -> Option<(Point, Members)> {
    let (record, checksum) = bytes.split_last_chunk()?;
    if crc32c(record) != u32::from_be_bytes(*checksum) {
        return None;
    }

    let mut rest = record.strip_prefix(&[FORMAT])?;
    let length = rest.try_get_u32().ok()?;
    let (point, members) = rest.split_at_checked(length as usize)?;
    let members = Members::decode(Bytes::copy_from_slice(members)).ok()?;
    Some((decode_point(point)?, members))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn stored_sample_is_read_unless_it_is_corrupt() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let sample = std::fs::read(root.join("tests/released/formats/position-1")).unwrap();
        let (point, members) = decode(&sample).unwrap();
        assert_eq!(point.members.voters.len(), 3);
        assert!(members.members.keys().eq(&point.members.voters));
        for at in 0..sample.len() {
            let mut flipped = sample.clone();
            flipped[at] ^= 1;
            assert!(decode(&flipped).is_none() && decode(&sample[..at]).is_none());
        }
    }
}
