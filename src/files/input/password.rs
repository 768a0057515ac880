//! Reads a password file.

use crate::files::text;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

/// The limit on the first line of a password file.
const PASSWORD_BYTES_MAX: usize = 64 << 10;

/// Returns the first line of a file.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    first_line(File::open(path)?)
}

/// Returns the first line of a file that is open, or of a pipe.
pub(crate) fn first_line(file: impl Read + Send + 'static) -> io::Result<String> {
    let file = text::stream(file)?;
    let mut line = Vec::new();
    BufReader::new(file.take(PASSWORD_BYTES_MAX as u64 + 1)).read_until(b'\n', &mut line)?;
    if line.len() > PASSWORD_BYTES_MAX {
        let problem = format!("the first line is longer than {PASSWORD_BYTES_MAX} bytes");
        return Err(io::Error::other(problem));
    }

    let line = text::decode(&line).strict()?;
    match line.trim_end_matches(['\r', '\n']) {
        "" => Err(io::Error::other("the first line is empty")),
        password => Ok(password.to_owned()),
    }
}
