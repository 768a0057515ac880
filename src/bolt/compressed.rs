//! Opens a snapshot that may be compressed, in a zip archive or in a pipe.

use super::{MAGIC, PAGE_HEADER_BYTES, u32_at};
use crate::files::input::forms::{self, unsupported};
use crate::files::input::{Input, TemporaryFile, unpack_error};
use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek};
use std::path::Path;
use zip::ZipArchive;
use zip::result::ZipError;

/// How much of an input is read to recognize a snapshot. A bbolt file begins with two meta pages,
/// and a page has at most 64 KiB.
const HEAD_BYTES: usize = 128 << 10;

/// Opens a snapshot file, or standard input for `-`. Anything but a regular file without
/// compression is copied to an unnamed temporary file. The result is positioned at its start.
///
/// Fails with the kinds of error that [`crate::files::input`] describes.
pub(crate) fn open_snapshot(path: &Path) -> io::Result<File> {
    snapshot_file(Input::open(path)?, path)
}

/// Like [`open_snapshot`], for the input that was opened at `path`.
pub(crate) fn snapshot_file(mut input: Input, path: &Path) -> io::Result<File> {
    if input.head().starts_with(forms::ZIP) {
        return unzip(input.into_file(path)?, path).map_err(unpack_error);
    }

    input.read_ahead(HEAD_BYTES)?;
    let head = input.head();
    if is_database(head) {
        return input.into_file(path);
    }

    // The input is not a snapshot. The error says what it is instead, if that can be recognized.
    forms::reject_foreign(head)?;
    Err(match head {
        [] => io::Error::new(ErrorKind::InvalidData, "it is empty"),
        [0xff, 0xfe, ..] => unsupported(
            "text in UTF-16, not a snapshot: a dump can be read by `kvtool load` and `kvtool \
             diff`, but a snapshot that was redirected in Windows PowerShell must be saved again",
        ),
        _ if forms::is_text(head) => unsupported(
            "text, not a snapshot: a dump can be read by `kvtool load` and `kvtool diff`, and \
             base64 must be decoded first",
        ),
        _ => io::Error::new(
            ErrorKind::InvalidData,
            "the file is corrupt or not a snapshot: neither meta page is valid",
        ),
    })
}

/// Unpacks the only snapshot in a zip archive. Some tools store other files next to it.
fn unzip(file: File, path: &Path) -> io::Result<File> {
    let mut archive = ZipArchive::new(file).map_err(zip_error)?;
    let mut snapshots = Vec::new();
    for index in 0..archive.len() {
        let mut head = Vec::new();
        let entry = archive.by_index(index).map_err(zip_error)?;
        entry.take(HEAD_BYTES as u64).read_to_end(&mut head)?;
        if is_database(&head) {
            snapshots.push(index);
        }
    }

    let [index] = snapshots[..] else {
        return Err(unsupported(&format!(
            "a zip archive that holds {} snapshots instead of one: extract the file to use",
            snapshots.len()
        )));
    };

    let mut copy = TemporaryFile::new(path)?;
    io::copy(&mut archive.by_index(index)?, &mut copy)?;
    copy.file.rewind()?;
    Ok(copy.file)
}

fn zip_error(error: ZipError) -> io::Error {
    match error {
        ZipError::Io(_) | ZipError::InvalidArchive(_) => error.into(),
        _ => unsupported(&format!(
            "a zip archive that kvtool cannot open ({error}): extract it first"
        )),
    }
}

/// Returns whether one of the two meta pages in `head` has bbolt's magic number.
pub(crate) fn is_database(head: &[u8]) -> bool {
    let has_magic = |at: usize| u32_at(head, at + PAGE_HEADER_BYTES) == Some(MAGIC);
    // If the first meta page is corrupt, the second still identifies the file. It begins at the
    // page size, which is unknown here, so every power of two from 1 to 64 KiB is tried.
    //
    // A tar archive that contains a snapshot can have that snapshot's first page at one of those
    // offsets. They therefore count only if the input is not recognized as another format.
    let is_foreign = forms::reject_foreign(head).is_err();
    has_magic(0) || (!is_foreign && (10..=16).any(|shift| has_magic(1 << shift)))
}
