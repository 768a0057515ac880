//! Verifies a table or a blob file against the checksum in its table list.
//!
//! The engine verifies each block and each blob when it reads them, but never a whole file. So it
//! would not notice if a file were replaced by another valid one, or if one of the few fields
//! outside those checksums were damaged, and would return wrong data.
//!
//! If a file's checksum is wrong, its blocks or blobs are therefore verified one by one. If one of
//! them is corrupt, the engine notices that too, and the fault is *contained*. A blob has this
//! form:
//!
//! ```text
//! blob   "BLOB", checksum of key and value u128, sequence number u64, key length u16,
//!        value length u32, stored length u32, key, value
//! ```

use super::archive::{self, checksum};
use bytes::Buf;
use lsm_tree::coding::Decode;
use lsm_tree::file::{BLOBS_FOLDER, TABLES_FOLDER};
use lsm_tree::table::block::Header;
use std::fmt;
use std::fs::File;
use std::io::{self, BufReader, ErrorKind, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// The size of one read.
const CHUNK_BYTES: usize = 256 << 10;
const BLOB_HEADER_BYTES: usize = 38;
/// The sections of a table that do not consist of blocks.
const PLAIN_SECTIONS: [&[u8]; 2] = [b"linked_blob_files", b"table_version"];

/// A table or a blob file. Such a file never changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::store::local) struct DataFile {
    pub(super) path: PathBuf,
    pub(super) checksum: u128,
    pub(super) is_table: bool,
}

/// A file that is corrupt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::store::local) struct Fault {
    pub(super) path: PathBuf,
    problem: &'static str,
    /// Whether every read of the corrupt part fails, so that the rest of the store can be used.
    pub(super) is_contained: bool,
}

impl Fault {
    /// Returns a fault that makes the whole store unusable.
    pub(super) fn new(path: &Path, problem: &'static str) -> Self {
        Self {
            path: path.to_owned(),
            problem,
            is_contained: false,
        }
    }

    pub(super) fn missing(path: &Path) -> Self {
        Self::new(path, "is missing")
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.path.display(), self.problem)
    }
}

/// Reports the size of each read, and stops if the callback fails.
struct Reported<'a> {
    file: &'a File,
    report: &'a mut dyn FnMut(u64) -> io::Result<()>,
}

impl Read for Reported<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.file.read(buffer)?;
        (self.report)(bytes as u64)?;
        Ok(bytes)
    }
}

impl DataFile {
    pub(super) fn table(tree: &Path, id: u64, checksum: u128) -> Self {
        Self {
            path: tree.join(TABLES_FOLDER).join(id.to_string()),
            checksum,
            is_table: true,
        }
    }

    pub(super) fn blobs(tree: &Path, id: u64, checksum: u128) -> Self {
        Self {
            path: tree.join(BLOBS_FOLDER).join(id.to_string()),
            checksum,
            is_table: false,
        }
    }

    /// Returns the length of the file, or a fault if the file is missing or its table of contents
    /// is corrupt. The engine cannot open such a file.
    pub(super) fn check_end(&self) -> io::Result<Result<u64, Fault>> {
        let file = match File::open(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(Err(Fault::missing(&self.path)));
            }
            file => file?,
        };
        Ok(match archive::sections(&file)? {
            Some(_) => Ok(file.metadata()?.len()),
            None => Err(Fault::new(&self.path, "is truncated or corrupt at its end")),
        })
    }

    /// Reads the whole file, and calls `report` with the size of each read. Fails if `report` does,
    /// or for a reason that is not the file's fault.
    pub(super) fn verify(
        &self,
        report: &mut dyn FnMut(u64) -> io::Result<()>,
    ) -> io::Result<Option<Fault>> {
        let contained = |problem| Fault {
            is_contained: true,
            ..Fault::new(&self.path, problem)
        };

        let verified = File::open(&self.path).and_then(|file| {
            let reported = Reported {
                file: &file,
                report,
            };
            let reader = BufReader::with_capacity(CHUNK_BYTES, reported);
            if checksum(reader)? == self.checksum {
                return Ok(None);
            }
            if self.has_corrupt_block(&file)? {
                return Ok(Some(contained("does not match its checksum")));
            }

            // Every block is valid, so the engine would read this file without an error.
            let problem = "is not the file that the table list describes";
            Ok(Some(Fault::new(&self.path, problem)))
        });

        match verified {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Some(contained("is missing"))),
            Err(error) if error.raw_os_error() == Some(libc::EIO) => {
                Ok(Some(contained("cannot be read from the disk")))
            }
            verified => verified,
        }
    }

    /// Returns whether the file is corrupt in a part that the engine verifies.
    fn has_corrupt_block(&self, mut file: &File) -> io::Result<bool> {
        let Some(sections) = archive::sections(file)? else {
            return Ok(true);
        };

        for section in sections {
            let has_blocks = if self.is_table {
                !PLAIN_SECTIONS.contains(&section.name.as_slice())
            } else {
                section.name == b"data"
            };

            file.seek(SeekFrom::Start(section.range.start))?;
            let mut reader = BufReader::new(file).take(section.range.end - section.range.start);
            while has_blocks && reader.limit() > 0 {
                let header = if self.is_table {
                    block_header(&mut reader)
                } else {
                    blob_header(&mut reader)
                };
                let Some((bytes, expected)) = header else {
                    return Ok(true);
                };
                if checksum(reader.by_ref().take(bytes))? != expected {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}

/// Reads the header of a block, and returns the length and the checksum of what follows.
fn block_header(reader: &mut impl Read) -> Option<(u64, u128)> {
    let header = Header::decode_from(reader).ok()?;
    Some((header.data_length.into(), header.checksum.into_u128()))
}

/// Like [`block_header`], for a blob.
fn blob_header(reader: &mut impl Read) -> Option<(u64, u128)> {
    let mut header = [0; BLOB_HEADER_BYTES];
    reader.read_exact(&mut header).ok()?;

    let mut fields = header.strip_prefix(b"BLOB")?;
    let expected = fields.get_u128_le();
    let _seqno = fields.get_u64_le();
    let key_bytes = fields.get_u16_le();
    let _value_bytes = fields.get_u32_le();
    let stored_bytes = fields.get_u32_le();
    Some((u64::from(key_bytes) + u64::from(stored_bytes), expected))
}
