//! Makes threads return the memory that they no longer use to the operating system.
//!
//! mimalloc leaves a freed block to the thread that has allocated it, and that thread looks at it
//! only when it allocates again. An idle thread would thus keep all that it has ever built for
//! others, such as responses, cached values and memtables. No thread can release another's memory.
#![allow(unsafe_code)]

use mimalloc as _;
use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tokio::runtime::Handle;

/// How long each task blocks its thread, so that the other tasks go to other threads.
const PAUSE: Duration = Duration::from_millis(1);

/// The number of calls of [`request_release`].
static REQUESTS: AtomicU64 = AtomicU64::new(0);

thread_local! {
    /// The value of [`REQUESTS`] when this thread last looked.
    static SEEN_REQUESTS: Cell<u64> = const { Cell::new(0) };
}

// SAFETY: the declaration matches `mimalloc.h`, and any thread may call the function at any time.
unsafe extern "C" {
    safe fn mi_collect(force: bool);
}

/// Releases the unused memory of this thread, and of threads that have ended. It visits all pages
/// of the thread, and what the thread allocates next causes page faults.
pub(crate) fn release() {
    mi_collect(true);
}

/// Makes the workers of `runtime` call [`release`]. It may miss some of them.
pub(crate) fn release_on_workers(runtime: &Handle) {
    // Tokio cannot run a task on a chosen thread. So this spawns one task per thread, and each
    // sleeps to keep its thread from taking a second one.
    for _ in 0..runtime.metrics().num_workers() {
        runtime.spawn(async {
            release();
            std::thread::sleep(PAUSE);
        });
    }
}

/// Makes the next [`release_if_requested`] of each thread call [`release`].
pub(crate) fn request_release() {
    REQUESTS.fetch_add(1, Relaxed);
}

/// A thread that is no runtime's worker, and that allocates much, calls this regularly.
pub(crate) fn release_if_requested() {
    let requests = REQUESTS.load(Relaxed);
    if SEEN_REQUESTS.replace(requests) != requests {
        release();
    }
}
