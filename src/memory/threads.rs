//! Makes idle threads give up the memory of a large response that they have built.
//!
//! The connection's thread frees a response. mimalloc leaves those blocks to the thread that has
//! allocated them, and that thread looks at them only when it allocates again. Each idle thread would
//! thus keep its last response.
#![allow(unsafe_code)]

use super::{BUFFER_BYTES_MIN, Memory};
use mimalloc as _;
use std::time::Duration;
use tokio::runtime::Handle;

/// Memory is collected only after a response that is larger than the pool divided by this number.
const POOL_DIVISOR: usize = 16;
/// How long each task blocks its thread, so that the other tasks go to other threads.
const PAUSE: Duration = Duration::from_millis(1);

// SAFETY: the declaration matches `mimalloc.h`, and any thread may call the function at any time.
unsafe extern "C" {
    safe fn mi_collect(force: bool);
}

/// The threads that have built a response. They release its memory when this value is dropped.
#[derive(Debug)]
pub(crate) struct Builders(Handle);

impl Memory {
    /// Returns the threads of the current runtime, if their response of `bytes` is large.
    pub(crate) fn builders(&self, bytes: usize) -> Option<Builders> {
        let is_large = bytes > BUFFER_BYTES_MIN.max(self.pool_bytes() / POOL_DIVISOR);
        if !is_large {
            return None;
        }
        Handle::try_current().ok().map(Builders)
    }
}

impl Drop for Builders {
    fn drop(&mut self) {
        // Tokio cannot run a task on a chosen thread. So this spawns one task per thread, and each
        // sleeps to keep its thread from taking a second one.
        for _ in 0..self.0.metrics().num_workers() {
            self.0.spawn(async {
                mi_collect(true);
                std::thread::sleep(PAUSE);
            });
        }
    }
}
