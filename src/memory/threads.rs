//! Makes idle threads give up the memory of a large response that they have built.

use super::{BUFFER_BYTES_MIN, Memory};
use crate::runtime::heap;
use tokio::runtime::Handle;

/// Memory is collected only after a response that is larger than the pool divided by this number.
const POOL_DIVISOR: usize = 16;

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
        heap::release_on_workers(&self.0);
    }
}
