//! Reads a password file.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

/// The limit on the first line of a password file.
const PASSWORD_BYTES_MAX: usize = 64 << 10;

/// Returns the first line of a file.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    let mut line = String::new();
    BufReader::new(File::open(path)?.take(PASSWORD_BYTES_MAX as u64 + 1)).read_line(&mut line)?;
    if line.len() > PASSWORD_BYTES_MAX {
        let problem = format!("the first line is longer than {PASSWORD_BYTES_MAX} bytes");
        return Err(io::Error::other(problem));
    }

    let line = line.trim_start_matches('\u{feff}');
    match line.trim_end_matches(['\r', '\n']) {
        "" => Err(io::Error::other("the first line is empty")),
        password => Ok(password.to_owned()),
    }
}
