//! Opens snapshot files that a backup job has compressed with gzip, zstd or zip.

use super::{MAGIC, PAGE_HEADER_BYTES, u32_at};
use flate2::read::MultiGzDecoder;
use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek};
use std::path::Path;
use zip::ZipArchive;

/// Covers both meta pages at the largest page size.
const HEAD_BYTES: u64 = 128 << 10;
/// The disk space that unpacking leaves free, unless that is over half of the free space.
const RESERVED_BYTES: u64 = 1 << 30;
/// Allows the window of 1 GiB that `zstd --long=30` uses.
const ZSTD_WINDOW_LOG_MAX: u32 = 30;

/// Opens a snapshot file. A compressed file, which is recognized by its contents, is unpacked into
/// an unnamed file in the temporary directory. The result is positioned at its start.
///
/// Fails with [`ErrorKind::InvalidData`] if a compressed file is corrupt or does not hold exactly
/// one snapshot, and with [`ErrorKind::StorageFull`] if there is no space to unpack it.
pub(crate) fn open_snapshot(path: &Path) -> io::Result<File> {
    let mut file = File::open(path)?;
    let mut magic = Vec::new();
    (&file).take(4).read_to_end(&mut magic)?;
    file.rewind()?;
    let unpacked = match magic[..] {
        [0x1f, 0x8b, ..] => unpack(MultiGzDecoder::new(file), path),
        // The second form is a skippable frame, with which pzstd starts its files.
        [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18] => {
            let mut decoder = zstd::Decoder::new(file)?;
            decoder.window_log_max(ZSTD_WINDOW_LOG_MAX)?;
            unpack(decoder, path)
        }
        [b'P', b'K', 3, 4] => unzip(file, path),
        _ => return Ok(file),
    };
    unpacked.map_err(|error| {
        // The decoders report bad input with various kinds.
        let is_system = error.raw_os_error().is_some() || error.kind() == ErrorKind::StorageFull;
        let kind = match is_system {
            true => error.kind(),
            false => ErrorKind::InvalidData,
        };
        io::Error::new(kind, format!("cannot unpack it: {error}"))
    })
}

/// Unpacks the only snapshot in a zip archive. Some tools store other files next to it.
fn unzip(file: File, path: &Path) -> io::Result<File> {
    let mut archive = ZipArchive::new(file)?;
    let mut snapshots = Vec::new();
    for index in 0..archive.len() {
        if is_database(&head(&mut archive.by_index(index)?)?) {
            snapshots.push(index);
        }
    }
    let [index] = snapshots[..] else {
        return Err(io::Error::other(format!(
            "the zip archive holds {} snapshots instead of one; extract the file to use",
            snapshots.len()
        )));
    };
    let snapshot = archive.by_index(index)?;
    unpack(snapshot, path)
}

fn head(contents: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    contents.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(head)
}

/// Returns whether one of the two meta pages has bbolt's magic number.
fn is_database(head: &[u8]) -> bool {
    let mut pages = (10..=16).map(|shift| 1usize << shift).chain([0]);
    // In a tar archive, the first page of a file can lie where a second meta page would.
    let is_tar = head.get(257..262) == Some(&b"ustar"[..]);
    !is_tar && pages.any(|at| u32_at(head, at + PAGE_HEADER_BYTES) == Some(MAGIC))
}

/// Copies the contents of the compressed file `path` to an unnamed file.
fn unpack(mut contents: impl Read, path: &Path) -> io::Result<File> {
    let head = head(&mut contents)?;
    if !is_database(&head) {
        let cause = "it does not hold a snapshot; if it is a tar archive, extract it first";
        return Err(io::Error::other(cause));
    }
    // A container image may have no temporary directory.
    let beside = |_| tempfile::tempfile_in(path.with_file_name("."));
    let mut file = tempfile::tempfile().or_else(beside).map_err(|error| {
        let cause = format!("cannot create a temporary file ({error}); set TMPDIR");
        io::Error::new(ErrorKind::StorageFull, cause)
    })?;
    let disk = fstatvfs(&file)?;
    let free = disk.f_bavail.saturating_mul(disk.f_frsize);
    let limit = match disk.f_blocks {
        0 => u64::MAX,
        _ => free - RESERVED_BYTES.min(free / 2),
    };
    if io::copy(&mut head.as_slice().chain(contents).take(limit), &mut file)? == limit {
        let cause = format!(
            "it needs more than the {} MiB that the temporary directory can spare; set TMPDIR \
             to a directory on a larger disk",
            limit >> 20
        );
        return Err(io::Error::new(ErrorKind::StorageFull, cause));
    }
    file.rewind()?;
    Ok(file)
}
