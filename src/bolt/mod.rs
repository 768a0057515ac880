//! The bbolt file format, which etcd uses for its database and snapshots. The reader validates
//! untrusted files, and the writer builds one from sorted records.
//!
//! ```text
//! page     id u64, flags u16, element count u16, overflow pages u32, then the elements
//! meta     pages 0 and 1; the one with the higher transaction ID is current: magic u32,
//!          version u32, page size u32, flags u32, root bucket, free list u64, page count u64,
//!          transaction ID u64, FNV-1a of the preceding fields u64
//! bucket   root page u64, sequence u64; stored under its name in the parent bucket.
//!          A root of 0 means that its only page follows inline.
//! branch   elements: key offset u32, key length u32, child page u64; then the keys
//! leaf     elements: flags u32 (1: bucket), key offset u32, key length u32, value length u32;
//!          then the keys and values
//! ```
//!
//! Integers are little-endian, and offsets are relative to their element. A page that needs more
//! space continues in the overflow pages after it.

mod compressed;
mod read;
mod verify;
mod write;

pub(crate) use compressed::{is_database, open_snapshot, snapshot_file};
pub use read::Database;
pub use write::Writer;

use std::io;

const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
const PAGE_BYTES: usize = 4096;
const PAGE_HEADER_BYTES: usize = 16;
const ELEMENT_BYTES: usize = 16;
const META_BYTES: usize = 64;
const BRANCH: u16 = 1;
const LEAF: u16 = 2;
const META: u16 = 4;
/// The leaf element flag that marks its value as a bucket.
const IS_BUCKET: u32 = 1;
/// The free list page ID that means no free list is stored.
const NO_FREE_LIST: u64 = u64::MAX;

/// An error reading a bbolt file.
#[derive(Debug, thiserror::Error)]
pub enum BoltError {
    /// An I/O error.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The file is not a bbolt file, or is corrupt.
    #[error("the file is corrupt or not a snapshot: {0}")]
    Damaged(&'static str),
}

/// Returns the FNV-1a checksum used in meta pages.
fn checksum(bytes: &[u8]) -> u64 {
    let fnv = |sum: u64, byte: &u8| (sum ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, fnv)
}

fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_le_bytes(*bytes.get(at..)?.first_chunk()?))
}

fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_le_bytes(*bytes.get(at..)?.first_chunk()?))
}

fn u64_at(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_le_bytes(*bytes.get(at..)?.first_chunk()?))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::fs::File;
    use std::io::Cursor;
    use std::os::unix::fs::FileExt;

    type Records = Vec<(Vec<u8>, Vec<u8>)>;

    fn written(buckets: &[(&str, Records)]) -> (File, u64) {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        for (name, records) in buckets {
            writer.bucket(name).unwrap();
            for (key, value) in records {
                writer.put(key.clone(), value.clone()).unwrap();
            }
        }
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        (file, bytes)
    }

    fn read(database: &Database, name: &str) -> Result<Records, BoltError> {
        let mut records = Vec::new();
        if let Some(bucket) = database.bucket(name)? {
            bucket.walk(|key, value, _| {
                records.push((key.to_vec(), value.to_vec()));
                Ok::<_, BoltError>(())
            })?;
        }
        Ok(records)
    }

    /// Returns an empty bucket, a single-page one, one with branch pages and one with multi-page
    /// values.
    fn buckets(many: u32, large: usize) -> [(&'static str, Records); 4] {
        let numbered = |count: u32, value: usize| {
            let record = |number: u32| (number.to_be_bytes().to_vec(), vec![7; value]);
            (0..count).map(record).collect()
        };
        [
            ("a", Vec::new()),
            ("b", numbered(3, 10)),
            ("c", numbered(many, 30)),
            ("d", numbered(3, large)),
        ]
    }

    /// etcd crashes when it deletes from such a branch, and again on every restart.
    #[test]
    fn no_branch_has_a_single_child() {
        for leaves in (1..400).chain([123 * 123 + 1]) {
            let record = |number: u32| (number.to_be_bytes().to_vec(), vec![7; PAGE_BYTES]);
            let (file, bytes) = written(&[("a", (0..leaves).map(record).collect())]);
            for page in 0..bytes / PAGE_BYTES as u64 {
                let mut header = [0; PAGE_HEADER_BYTES];
                let at = page * PAGE_BYTES as u64;
                file.read_exact_at(&mut header, at).unwrap();
                // Overflow pages have no header, so their first bytes do not match.
                let is_branch =
                    header[..8] == page.to_le_bytes() && header[8..10] == BRANCH.to_le_bytes();
                let elements = u16::from_le_bytes([header[10], header[11]]);
                assert!(!is_branch || elements > 1, "{leaves} leaves, page {page}");
            }
        }
    }

    #[test]
    fn written_records_are_read_back() {
        let buckets = buckets(40_000, 50_000);
        let (file, bytes) = written(&buckets);
        assert_eq!(bytes % PAGE_BYTES as u64, 0);
        // The second iteration reads the file without its first meta page.
        let damaged = tempfile::tempfile().unwrap();
        std::io::copy(&mut &file, &mut &damaged).unwrap();
        for file in [file.try_clone().unwrap(), file] {
            let database = Database::open(file.try_clone().unwrap(), bytes).unwrap();
            assert_eq!(database.buckets().unwrap(), ["a", "b", "c", "d"]);
            for (name, records) in &buckets {
                assert!(&read(&database, name).unwrap() == records, "{name}");
            }
            file.write_all_at(&[0; PAGE_BYTES], 0).unwrap();
        }
    }

    #[test]
    fn tree_height_is_finite_with_one_key_per_page() {
        let records = (0..5).map(|number| (vec![number; 3000], Vec::new()));
        let records: Records = records.collect();
        // Use a fixed buffer, so that endless levels fail here instead of filling the disk.
        let mut buffer = vec![0; 32 * PAGE_BYTES];
        let mut writer = Writer::new(Cursor::new(&mut buffer[..])).unwrap();
        writer.bucket("a").unwrap();
        for (key, value) in &records {
            writer.put(key.clone(), value.clone()).unwrap();
        }
        writer.finish().unwrap();
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&buffer, 0).unwrap();
        let database = Database::open(file, buffer.len() as u64).unwrap();
        assert!(read(&database, "a").unwrap() == records);
    }

    #[test]
    fn value_is_never_mistaken_for_a_meta_page() {
        let (file, bytes) = written(&[("a", vec![(vec![1], vec![7; 50_000])])]);
        let mut forged = [0; PAGE_HEADER_BYTES + META_BYTES];
        file.read_exact_at(&mut forged, 0).unwrap();
        let (fields, sum) = forged[PAGE_HEADER_BYTES..].split_at_mut(META_BYTES - 8);
        // Forge a different root and the highest transaction ID.
        fields[16..24].copy_from_slice(&2u64.to_le_bytes());
        fields[48..].copy_from_slice(&u64::MAX.to_le_bytes());
        sum.copy_from_slice(&checksum(fields).to_le_bytes());
        // Put it inside the value, where a file with larger pages has its second meta page.
        file.write_all_at(&forged, 4 * PAGE_BYTES as u64).unwrap();
        for _ in 0..2 {
            let database = Database::open(file.try_clone().unwrap(), bytes).unwrap();
            assert_eq!(read(&database, "a").unwrap().len(), 1);
            // Repeat without the first meta page.
            file.write_all_at(&[0; PAGE_BYTES], 0).unwrap();
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(400))]
        #[test]
        fn corrupt_files_never_panic_or_hang(
            changes in prop::collection::vec((0..40_000u64, any::<u8>()), 0..6),
            cut in 0..40_000u64,
        ) {
            let (file, bytes) = written(&buckets(600, 9_000));
            for (at, byte) in changes {
                file.write_all_at(&[byte], at % bytes).unwrap();
            }
            if cut < bytes / 4 {
                file.set_len(cut).unwrap();
            }
            // Only a panic or an endless walk fails this test.
            if let Ok(database) = Database::open(file, bytes) {
                for name in database.buckets().unwrap_or_default() {
                    let _ = read(&database, &name);
                }
            }
        }
    }
}
