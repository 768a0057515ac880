//! Logs requests that exceed `--max-request-bytes`. The client gets etcd's error, which names
//! neither the limit nor the flag.

use parking_lot::Mutex;
use std::time::{Duration, Instant};

/// Maximum number of requests logged per second, since clients may retry without a pause.
const LOGS_PER_SECOND: u32 = 10;

/// The start of the current second, and the number of requests logged in it.
static LOGGED: Mutex<Option<(Instant, u32)>> = Mutex::new(None);

/// Logs that a request of `size` bytes was rejected. `limit` is the value of the flag.
pub(crate) fn log_oversized_request(size: usize, limit: usize) {
    {
        let mut logged = LOGGED.lock();
        logged.take_if(|(since, _)| since.elapsed() >= Duration::from_secs(1));
        let (_, count) = logged.get_or_insert((Instant::now(), 0));
        if *count == LOGS_PER_SECOND {
            return;
        }
        *count += 1;
    }

    tracing::warn!(
        size,
        limit,
        "rejected a request that is larger than --max-request-bytes; raise that limit on every \
         server to accept it"
    );
}
