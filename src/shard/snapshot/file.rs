//! The format of a partition's snapshot file, which `docs/reference/layout.md` describes. All I/O
//! blocks.
//!
//! A file consists of [`MAGIC`], the format number, the [`Header`], each key followed by its value,
//! and a SHA-256 hash of all that. The header, keys and values are *fields*: bytes that follow
//! their length.

use crate::files::output::PartialFile;
use crate::shard::layout::Range;
use aws_lc_rs::digest::{Context, SHA256, SHA256_OUTPUT_LEN};
use bytes::Bytes;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, ErrorKind, Read, Seek, Write};
use std::path::Path;

/// The start of every file, which is followed by the format number in one byte.
const MAGIC: &[u8; 15] = b"kvtool-shard-sn";
const FORMAT: u8 = 1;
/// The maximum size of a field, far above what a group accepts by default.
const FIELD_BYTES_MAX: u32 = 256 << 20;

/// The first record of a file.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Header {
    /// The ID of the sharded service.
    #[prost(string, tag = "1")]
    pub(crate) plane: String,
    #[prost(uint64, tag = "2")]
    pub(crate) partition: u64,
    #[prost(bytes = "bytes", tag = "3")]
    pub(crate) start: Bytes,
    /// The first key after the range, or empty if there is no upper bound.
    #[prost(bytes = "bytes", tag = "4")]
    pub(crate) end: Bytes,
    /// The revision of the group at which the keys were read.
    #[prost(int64, tag = "5")]
    pub(crate) revision: i64,
    /// The number of keys that follow.
    #[prost(uint64, tag = "6")]
    pub(crate) keys: u64,
}

impl Header {
    /// Returns the range of keys that the file covers.
    pub(super) fn range(&self) -> Range {
        (self.start.clone(), self.end.clone())
    }
}

/// Writes a file under a temporary name, which is removed unless the file is finished.
pub(super) struct Writer {
    file: BufWriter<File>,
    partial: PartialFile,
    hash: Context,
}

impl Writer {
    pub(super) fn create(path: &Path, header: &Header) -> io::Result<Self> {
        if path.symlink_metadata().is_ok() {
            return Err(ErrorKind::AlreadyExists.into());
        }

        let partial = PartialFile::create(path)?;
        let mut writer = Self {
            file: BufWriter::new(partial.open()?),
            partial,
            hash: Context::new(&SHA256),
        };
        writer.write(MAGIC)?;
        writer.write(&[FORMAT])?;
        writer.field(&prost::Message::encode_to_vec(header))?;
        Ok(writer)
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hash.update(bytes);
        self.file.write_all(bytes)
    }

    /// Writes `bytes` after their length, which takes four bytes in big-endian order.
    fn field(&mut self, bytes: &[u8]) -> io::Result<()> {
        let length = u32::try_from(bytes.len()).ok();
        let length = length.filter(|length| *length <= FIELD_BYTES_MAX);
        let length = length.ok_or_else(|| io::Error::other("a value exceeds 256 MiB"))?;
        self.write(&length.to_be_bytes())?;
        self.write(bytes)
    }

    pub(super) fn append(&mut self, pairs: &[(Bytes, Bytes)]) -> io::Result<()> {
        for (key, value) in pairs {
            self.field(key)?;
            self.field(value)?;
        }
        Ok(())
    }

    /// Makes the file durable and gives it its name. An existing file is never replaced.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.file.write_all(self.hash.finish().as_ref())?;
        self.file.flush()?;
        self.partial.finish_new().map(drop)
    }
}

/// Returns whether `path` is a regular file that begins like a snapshot. A pipe is left unread.
pub(super) fn has_magic(path: &Path) -> bool {
    let mut start = [0; MAGIC.len()];
    let mut read = || File::open(path)?.read_exact(&mut start);
    path.is_file() && read().is_ok() && start == *MAGIC
}

/// Reads a file that has been verified.
pub(super) struct Reader {
    file: BufReader<File>,
    hash: Context,
    pub(super) header: Header,
    /// The number of keys that are still unread.
    unread_keys: u64,
}

fn invalid(problem: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, problem.into())
}

impl Reader {
    /// Opens a file and checks all of it.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        // Opening a named pipe would block.
        if !path.metadata()?.is_file() {
            return Err(invalid("it is not a regular file"));
        }

        let mut reader = Self {
            file: BufReader::new(File::open(path)?),
            hash: Context::new(&SHA256),
            header: Header::default(),
            unread_keys: 0,
        };
        reader.verify().map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => invalid("the file is truncated or corrupt"),
            _ => error,
        })?;

        reader.file.rewind()?;
        reader.read_header()?;
        Ok(reader)
    }

    fn read_header(&mut self) -> io::Result<()> {
        let magic = self.read(MAGIC.len() as u32);
        if !magic.is_ok_and(|magic| magic == MAGIC[..]) {
            return Err(invalid("it was not written by `kvtool shard snapshot`"));
        }

        let format = self.read(1)?[0];
        if format != FORMAT {
            return Err(invalid(format!(
                "it has format {format}: use a newer kvtool"
            )));
        }

        let header = prost::Message::decode(self.field()?);
        self.header = header.map_err(|_| invalid("its header is corrupt"))?;
        self.unread_keys = self.header.keys;
        Ok(())
    }

    /// Reads the whole file. Fails unless the keys ascend within the header's range, and the file
    /// ends with the hash of all that precedes it.
    fn verify(&mut self) -> io::Result<()> {
        self.read_header()?;

        let Header { start, end, .. } = self.header.clone();
        let mut previous_key: Option<Bytes> = None;
        let mut is_ordered = true;
        while let Some((key, _)) = self.next()? {
            let is_in_range = key >= start && (end.is_empty() || key < end);
            let is_ascending = previous_key.is_none_or(|previous| previous < key);
            if !is_in_range || !is_ascending {
                is_ordered = false;
            }
            previous_key = Some(key);
        }

        let computed_hash = self.hash.clone().finish();
        let stored_hash = self.read(SHA256_OUTPUT_LEN as u32)?;
        let has_matching_hash = stored_hash == computed_hash.as_ref();
        if !is_ordered || !has_matching_hash || self.has_trailing_bytes()? {
            return Err(invalid(
                "the file is corrupt: its checksum or key order is wrong",
            ));
        }
        Ok(())
    }

    /// Tries to read one more byte, and returns whether there was one.
    fn has_trailing_bytes(&mut self) -> io::Result<bool> {
        Ok(self.file.read(&mut [0])? != 0)
    }

    /// Reads exactly `length` bytes, and adds them to the hash.
    fn read(&mut self, length: u32) -> io::Result<Bytes> {
        // The buffer grows only as data arrives. A corrupt length thus cannot make it larger than
        // the rest of the file.
        let mut bytes = Vec::new();
        let mut limited = self.file.by_ref().take(length.into());
        if limited.read_to_end(&mut bytes)? < length as usize {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        self.hash.update(&bytes);
        Ok(bytes.into())
    }

    /// Reads a length and that many bytes. An excessive length is reported like a truncated file.
    fn field(&mut self) -> io::Result<Bytes> {
        let length = bytes::Buf::get_u32(&mut self.read(4)?);
        if length > FIELD_BYTES_MAX {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        self.read(length)
    }

    /// Returns the next key and its value.
    pub(super) fn next(&mut self) -> io::Result<Option<(Bytes, Bytes)>> {
        if self.unread_keys == 0 {
            return Ok(None);
        }
        self.unread_keys -= 1;
        Ok(Some((self.field()?, self.field()?)))
    }
}
