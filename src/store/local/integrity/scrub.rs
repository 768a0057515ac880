//! The scrub: a thread that verifies all tables and blob files, so that corruption is found before
//! the data is needed. After a failed read it searches for the file without a rate limit.

use super::corruption::Corruption;
use super::file::DataFile;
use super::start::Checked;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

/// The highest rate at which the scrub reads.
const BYTES_PER_SECOND: f64 = (16 << 20) as f64;
/// The pause between two passes over all files. Shorter in tests.
const PASS_PAUSE: Duration = Duration::from_secs(if cfg!(test) { 1 } else { 6 * 3600 });
/// How often an idle scrub checks for failed reads and deleted files.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A running scrub. Dropping it stops the thread.
pub(in crate::store::local) struct Scrub {
    is_stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Scrub {
    /// Starts the thread. It first reads the files that the check at startup has left unread.
    pub(in crate::store::local) fn start(
        corruption: Arc<Corruption>,
        checked: Checked,
    ) -> io::Result<Self> {
        corruption.log_and_save();

        let is_stopped = Arc::<AtomicBool>::default();
        let scrubber = Scrubber {
            corruption,
            is_stopped: is_stopped.clone(),
            has_searched: false,
        };

        let thread = thread::Builder::new().name("kvtool-scrub".into());
        Ok(Self {
            is_stopped,
            thread: Some(thread.spawn(move || scrubber.run(checked.unread))?),
        })
    }
}

impl Drop for Scrub {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            thread.thread().unpark();
            // The thread changes no data, so its panic needs no handling.
            let _ = thread.join();
        }
    }
}

struct Scrubber {
    corruption: Arc<Corruption>,
    is_stopped: Arc<AtomicBool>,
    /// Whether all files have been searched in vain since a read failed. Without this, a client
    /// that repeats the failing read would start one search after another, at the disk's full
    /// speed.
    has_searched: bool,
}

impl Scrubber {
    fn run(mut self, mut files: Vec<DataFile>) {
        let mut last_read = Instant::now();
        while !self.is_stopped() {
            self.corruption.forget_deleted();
            // Once a suspicion has ended, the next one gets a search of its own.
            if !self.corruption.is_unexplained() {
                self.has_searched = false;
            }

            if self.must_search() {
                self.search();
            } else if let Some(file) = files.pop() {
                self.verify(&file);
                last_read = Instant::now();
            } else if last_read.elapsed() >= PASS_PAUSE {
                files = self.corruption.files();
                last_read = Instant::now();
            } else {
                thread::park_timeout(POLL_INTERVAL);
            }
        }
    }

    fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }

    fn must_search(&self) -> bool {
        !self.has_searched && self.corruption.is_unexplained()
    }

    /// Searches for the file that has made a read fail.
    fn search(&mut self) {
        for file in self.corruption.files() {
            self.verify(&file);
            if self.is_stopped() || !self.must_search() {
                return;
            }
        }

        self.has_searched = true;
        tracing::error!(
            "a read of the data has failed, but all files match their checksums: check the disk \
             and the memory of this machine, and restart kvtool"
        );
    }

    fn verify(&self, file: &DataFile) {
        let verified = self.corruption.verify_and_record(file, &mut |bytes| {
            // Pausing after each read limits the rate, except during a search.
            if !self.must_search() {
                thread::park_timeout(Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND));
            }
            if self.is_stopped() {
                return Err(io::Error::other("the store is closing"));
            }
            Ok(())
        });
        if let Err(error) = verified
            && !self.is_stopped()
        {
            tracing::warn!(%error, path = %file.path.display(), "cannot verify a data file");
        }
    }
}
