//! A wall clock for one server that a test can shift. The monotonic clock is not affected.

use crate::support;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Paths of the library in Debian's `faketime` package.
const LIBRARIES: [&str; 3] = [
    "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/faketime/libfaketimeMT.so.1",
];

/// The clock of one server.
pub struct Clock {
    library: PathBuf,
    directory: tempfile::TempDir,
}

impl Clock {
    /// Creates a clock with no offset. Prints a `SKIP` line and returns `None` if `faketime` is not
    /// installed.
    pub fn new(test: &str) -> Option<Self> {
        let library = LIBRARIES.iter().map(Path::new).find(|path| path.exists());
        let Some(library) = library else {
            support::skip(test, "no libfaketime");
            return None;
        };
        let clock = Self {
            library: library.to_path_buf(),
            directory: tempfile::tempdir().expect("a temporary directory"),
        };
        clock.set_offset(0);
        Some(clock)
    }

    /// Makes a server command use this clock.
    pub fn apply_to(&self, command: &mut Command) {
        command
            .env("LD_PRELOAD", &self.library)
            .env("FAKETIME_TIMESTAMP_FILE", self.file())
            .env("FAKETIME_NO_CACHE", "1")
            .env("FAKETIME_DISABLE_SHM", "1")
            .env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    }

    /// Sets the clock's offset from real time.
    pub fn set_offset(&self, seconds: i64) {
        // The server may read the file at any time, so replace it atomically.
        let new = self.directory.path().join("new");
        std::fs::write(&new, format!("{seconds:+}s\n")).expect("writes the file");
        std::fs::rename(new, self.file()).expect("the file can be replaced");
    }

    fn file(&self) -> PathBuf {
        self.directory.path().join("offset")
    }
}
