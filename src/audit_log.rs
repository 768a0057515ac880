//! Appends lines to the file of `--audit-log`, on a thread of its own.
//!
//! A request never waits for the file. If the file is too slow or cannot be written, lines are
//! dropped and counted, and the next line that reaches the file says how many.

use parking_lot::{Condvar, Mutex};
use rustix::fs::{OFlags, fcntl_setfl};
use serde_json::json;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

/// The size of the lines that may wait for the file.
const WAITING_BYTES_MAX: usize = 8 << 20;
/// The pause after each write, in which further lines gather.
const WRITE_PAUSE: Duration = Duration::from_millis(10);
/// How long closing waits for the last lines to be written.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// An open audit log.
#[derive(Debug, Default)]
pub(crate) struct AuditLog {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// The lines that wait for the file, and their number.
    waiting: (Vec<u8>, u64),
    written: u64,
    dropped: u64,
    is_closing: bool,
    is_closed: bool,
}

impl AuditLog {
    /// Opens or creates the file and starts the thread that writes to it.
    pub(crate) fn open(path: &Path) -> io::Result<Arc<Self>> {
        let mut writer = Writer {
            path: path.to_owned(),
            file: open(path)?,
            reported: 0,
            has_failed: false,
        };
        let log = Arc::new(Self::default());
        let shared = log.clone();
        let thread = thread::Builder::new().name("kvtool-audit".into());
        thread.spawn(move || writer.run(&shared))?;
        Ok(log)
    }

    /// Queues one line, which must not contain a line break.
    pub(crate) fn append(&self, line: &[u8]) {
        let state = &mut *self.state.lock();
        let (lines, count) = &mut state.waiting;
        if lines.len() >= WAITING_BYTES_MAX {
            state.dropped += 1;
            return;
        }
        lines.extend_from_slice(line);
        lines.push(b'\n');
        *count += 1;
        self.changed.notify_all();
    }

    /// Returns the numbers of written and of dropped lines.
    pub(crate) fn counts(&self) -> (u64, u64) {
        let state = self.state.lock();
        (state.written, state.dropped)
    }

    /// Writes the waiting lines and ends the thread. This blocks the caller.
    pub(crate) fn close(&self) {
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        let mut state = self.state.lock();
        state.is_closing = true;
        self.changed.notify_all();
        self.changed
            .wait_while_until(&mut state, |state| !state.is_closed, deadline);
    }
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
    /// The number of dropped lines that the file already mentions.
    reported: u64,
    /// Whether the last write failed.
    has_failed: bool,
}

impl Writer {
    fn run(&mut self, log: &AuditLog) {
        loop {
            let mut state = log.state.lock();
            let is_idle = |state: &mut State| state.waiting.1 == 0 && !state.is_closing;
            log.changed.wait_while(&mut state, is_idle);
            let (lines, count) = std::mem::take(&mut state.waiting);
            let (dropped, is_last) = (state.dropped, state.is_closing);
            drop(state);
            let written = self.write(&lines, dropped);
            if let (Err(error), false) = (&written, self.has_failed) {
                let file = self.path.display();
                tracing::error!(%error, %file, "cannot write the audit log; dropping its lines");
            }
            self.has_failed = written.is_err();
            let mut state = log.state.lock();
            match written {
                Ok(()) => state.written += count,
                Err(_) => state.dropped += count,
            }
            if is_last {
                state.is_closed = true;
                log.changed.notify_all();
                return;
            }
            drop(state);
            thread::sleep(WRITE_PAUSE);
        }
    }

    /// Writes `lines`, and mentions those of the `dropped` lines that the file does not yet.
    fn write(&mut self, lines: &[u8], dropped: u64) -> io::Result<()> {
        let before = self.reopen_if_rotated()?;
        let mut notice = String::new();
        if dropped > self.reported {
            let count = dropped - self.reported;
            notice = json!({"time": now(), "action": "dropped", "lines": count}).to_string() + "\n";
        }
        let written = self.file.write_all(notice.as_bytes());
        if let Err(error) = written.and_then(|()| self.file.write_all(lines)) {
            // A full disk leaves a part of a line. Only a regular file can be truncated.
            if self.file.metadata().is_ok_and(|it| it.len() > before) {
                let _ = self.file.set_len(before);
            }
            return Err(error);
        }
        self.reported = dropped;
        Ok(())
    }

    /// Opens the path again if the file was renamed or deleted. Returns the length of the file.
    fn reopen_if_rotated(&mut self) -> io::Result<u64> {
        let own = self.file.metadata()?;
        let is_own = |it: fs::Metadata| (it.dev(), it.ino()) == (own.dev(), own.ino());
        if fs::metadata(&self.path).is_ok_and(is_own) {
            return Ok(own.len());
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
    fn append(log: &AuditLog, line: &str) {
        let before = log.counts();
        log.append(line.as_bytes());
        while log.counts() == before {
            thread::sleep(WRITE_PAUSE);
        }
    }

    #[test]
    fn rotated_file_is_reopened_and_dropped_lines_are_reported() {
        let root = tempfile::tempdir().unwrap();
        let (directory, moved) = (root.path().join("logs"), root.path().join("moved"));
        let path = directory.join("audit");
        fs::create_dir(&directory).unwrap();
        let log = AuditLog::open(&path).unwrap();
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

    #[test]
    fn lines_are_dropped_while_the_file_is_too_slow() {
        let log = AuditLog::default();
        for _ in 0..10 {
            log.append(&vec![b'x'; WAITING_BYTES_MAX / 8]);
        }
        assert_eq!(log.counts(), (0, 2));
    }
}
