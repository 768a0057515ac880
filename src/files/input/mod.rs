//! Reads backups in the forms in which people keep them: compressed or in a pipe.
//!
//! - `compression`: decodes gzip and zstd.
//! - `forms`: names the forms that kvtool cannot read.
//! - `password`: reads a password file.
//! - `temporary`: the directory for temporary files, and a file that leaves free space on its disk.
//!
//! An error has the kind [`ErrorKind::InvalidData`] if the input is corrupt,
//! [`ErrorKind::Unsupported`] if it may be intact but has another form, and
//! [`ErrorKind::StorageFull`] if there is no space for a temporary copy.

mod compression;
pub(crate) mod forms;
pub(crate) mod password;
mod temporary;

pub(crate) use temporary::{TemporaryFile, temp_dir};

use super::text;
use std::fs::File;
use std::io::{self, Cursor, ErrorKind, IsTerminal, Read, Seek};
use std::path::Path;

/// The path that stands for standard input.
pub(crate) const STDIN: &str = "-";
/// The number of bytes by which a form is recognized.
const HEAD_BYTES: usize = 512;

/// Returns the name of an input for messages.
pub(crate) fn name(path: &Path) -> String {
    if path == Path::new(STDIN) {
        return "standard input".to_owned();
    }
    path.display().to_string()
}

/// The decompressed contents of a file or a pipe.
pub(crate) struct Input {
    /// The first bytes, which were read ahead.
    head: Cursor<Vec<u8>>,
    /// The bytes that follow `head`.
    rest: Box<dyn Read + Send>,
    /// The regular file that has exactly these contents, if there is one.
    file: Option<File>,
}

impl Input {
    /// Opens a path, which may be [`STDIN`]. This blocks.
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        if path == Path::new(STDIN) {
            if io::stdin().is_terminal() {
                let cause = "it is a terminal: name a file, or use a pipe";
                return Err(io::Error::new(ErrorKind::Unsupported, cause));
            }
            return Self::new(io::stdin());
        }

        let file = File::open(path)?;
        let mut input = Self::raw(file.try_clone()?)?;
        if file.metadata()?.is_file() {
            input.file = Some(file);
        }
        input.decompressed()
    }

    /// Reads a stream, whose compression is recognized by its contents. This blocks.
    pub(crate) fn new(stream: impl Read + Send + 'static) -> io::Result<Self> {
        Self::raw(stream)?.decompressed()
    }

    /// Wraps a stream without decompressing it, and reads its first bytes ahead.
    fn raw(stream: impl Read + Send + 'static) -> io::Result<Self> {
        let mut input = Self {
            head: Cursor::default(),
            rest: Box::new(stream),
            file: None,
        };
        input.read_ahead(HEAD_BYTES)?;
        Ok(input)
    }

    fn decompressed(self) -> io::Result<Self> {
        match compression::Format::of(self.head()) {
            Some(format) => Self::raw(format.decoder(self)?),
            None => Ok(self),
        }
    }

    /// Returns the first bytes without consuming them.
    pub(crate) fn head(&self) -> &[u8] {
        self.head.get_ref()
    }

    /// Extends [`head`](Self::head) to `bytes` bytes. This must precede the first read.
    pub(crate) fn read_ahead(&mut self, bytes: usize) -> io::Result<()> {
        let missing = bytes.saturating_sub(self.head().len()) as u64;
        let mut next = self.rest.by_ref().take(missing);
        next.read_to_end(self.head.get_mut()).map(drop)
    }

    /// Returns the contents as UTF-8 without a byte-order mark.
    pub(crate) fn into_text(self) -> io::Result<Self> {
        Self::raw(text::stream(self)?)
    }

    /// Returns a file with the contents, positioned at its start. That is a temporary copy unless
    /// the input is a regular file without compression. `path` is the path of the input.
    pub(crate) fn into_file(mut self, path: &Path) -> io::Result<File> {
        let mut file = match self.file.take() {
            Some(file) => file,
            None => {
                let mut copy = TemporaryFile::new(path)?;
                io::copy(&mut self, &mut copy)?;
                copy.file
            }
        };
        file.rewind()?;
        Ok(file)
    }
}

impl Read for Input {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.head.read(buffer)? {
            0 => self.rest.read(buffer),
            count => Ok(count),
        }
    }
}

/// Marks an error of a decoder as corruption. The decoders report bad input with various kinds.
pub(crate) fn unpack_error(error: io::Error) -> io::Error {
    let is_os_error = error.raw_os_error().is_some();
    let is_classified = matches!(
        error.kind(),
        ErrorKind::StorageFull | ErrorKind::Unsupported
    );
    if is_os_error || is_classified {
        return error;
    }
    io::Error::new(ErrorKind::InvalidData, format!("cannot unpack it: {error}"))
}
