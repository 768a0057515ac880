//! Appends lines to the file of `--audit-log`, on a thread of its own.
//!
//! A request never waits for the file. If the file is too slow or cannot be written, lines are
//! dropped and counted, and the next line that reaches the file says how many.

use crate::logs::line_queue::LineQueue;
use rustix::fs::{OFlags, fcntl_setfl};
use serde_json::json;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// The pause after each write, so that further lines accumulate and are written together.
const WRITE_PAUSE: Duration = Duration::from_millis(10);

/// Opens or creates the file and starts the thread that writes to it.
pub(crate) fn start(path: &Path) -> io::Result<Arc<LineQueue>> {
    let mut writer = Writer {
        path: path.to_owned(),
        file: open(path)?,
    };
    let mut has_failed = false;
    LineQueue::start("kvtool-audit", WRITE_PAUSE, move |lines, dropped| {
        let written = writer.write(lines, dropped);
        // Only the first of consecutive failures is logged.
        if !has_failed && let Err(error) = &written {
            let file = writer.path.display();
            tracing::error!(%error, %file, "cannot write the audit log; dropping its lines");
        }
        has_failed = written.is_err();
        written
    })
}

/// Returns the current time as the lines of the log give it.
pub(crate) fn now() -> String {
    humantime::format_rfc3339_micros(SystemTime::now()).to_string()
}

fn open(path: &Path) -> io::Result<File> {
    if let Some(stream) = standard_stream(path) {
        return stream.map(File::from);
    }

    let mut options = File::options();
    options.append(true).create(true).mode(0o600);
    // A named pipe without a reader must fail instead of blocking the start.
    let file = options.custom_flags(libc::O_NONBLOCK).open(path)?;
    fcntl_setfl(&file, OFlags::APPEND)?;
    Ok(file)
}

/// Duplicates the stream that `path` names, if any. Opening its path would fail for a socket.
fn standard_stream(path: &Path) -> Option<io::Result<OwnedFd>> {
    match path.to_str()? {
        "-" | "stdout" | "/dev/stdout" => Some(io::stdout().as_fd().try_clone_to_owned()),
        "stderr" | "/dev/stderr" => Some(io::stderr().as_fd().try_clone_to_owned()),
        _ => None,
    }
}

struct Writer {
    path: PathBuf,
    file: File,
}

impl Writer {
    /// Writes `lines`, after a notice of the `dropped` ones.
    fn write(&mut self, lines: &[u8], dropped: u64) -> io::Result<()> {
        let length_before = self.reopen_if_rotated()?;
        let mut notice = String::new();
        if dropped > 0 {
            notice =
                json!({"time": now(), "action": "dropped", "lines": dropped}).to_string() + "\n";
        }

        let written = self.file.write_all(notice.as_bytes());
        if let Err(error) = written.and_then(|()| self.file.write_all(lines)) {
            // A full disk leaves a part of a line, which is removed here. That fails unless the log
            // is a regular file.
            let metadata = self.file.metadata();
            let has_grown = metadata.is_ok_and(|metadata| metadata.len() > length_before);
            if has_grown {
                let _ = self.file.set_len(length_before);
            }
            return Err(error);
        }
        Ok(())
    }

    /// Opens the path again if the file was renamed or deleted. Returns the length of the file.
    fn reopen_if_rotated(&mut self) -> io::Result<u64> {
        let open_file = self.file.metadata()?;
        let is_open_file =
            |file: fs::Metadata| (file.dev(), file.ino()) == (open_file.dev(), open_file.ino());
        if fs::metadata(&self.path).is_ok_and(is_open_file) {
            return Ok(open_file.len());
        }
        self.file = open(&self.path)?;
        Ok(self.file.metadata()?.len())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Appends a line and waits until it has been written or dropped.
    fn append(log: &LineQueue, line: &str) {
        let before = log.counts();
        log.append(line.as_bytes());
        while log.counts() == before {
            std::thread::sleep(WRITE_PAUSE);
        }
    }

    #[test]
    fn rotated_file_is_reopened_and_dropped_lines_are_reported() {
        let root = tempfile::tempdir().unwrap();
        let (directory, moved) = (root.path().join("logs"), root.path().join("moved"));
        let path = directory.join("audit");
        fs::create_dir(&directory).unwrap();
        let log = start(&path).unwrap();
        append(&log, "first");
        fs::rename(&directory, &moved).unwrap();
        append(&log, "lost");
        assert_eq!(log.counts(), (1, 1));
        fs::create_dir(&directory).unwrap();
        log.append(b"last");
        log.close();
        assert_eq!(fs::read_to_string(moved.join("audit")).unwrap(), "first\n");
        let text = fs::read_to_string(&path).unwrap();
        let (notice, rest) = text.split_once('\n').unwrap();
        let notice: serde_json::Value = serde_json::from_str(notice).unwrap();
        assert!(notice["action"] == "dropped" && notice["lines"] == 1);
        assert_eq!(rest, "last\n");
    }

    #[test]
    fn named_pipe_without_a_reader_is_an_error_and_stream_names_are_no_files() {
        let root = tempfile::tempdir().unwrap();
        let pipe = root.path().join("pipe");
        let created = std::process::Command::new("mkfifo").arg(&pipe).status();
        assert!(created.unwrap().success());
        assert_eq!(open(&pipe).unwrap_err().raw_os_error(), Some(libc::ENXIO));
        open("stderr".as_ref()).unwrap();
        assert!(!Path::new("stderr").exists());
    }
}
