//! Tells mimalloc when to return freed memory to the operating system.
//!
//! It keeps freed pages for reuse, which saves page faults. After a few large responses, that can be
//! 60 MiB, which an idle thread never returns.
#![allow(unsafe_code)]

use crate::runtime::heap;
use mimalloc as _;
use rustix::time::{ClockId, clock_gettime};
use std::ffi::{c_int, c_long};
use std::sync::LazyLock;
use std::time::Duration;
use tokio::runtime::Handle;

/// The value of `mi_option_purge_delay`.
const PURGE_DELAY: c_int = 15;
/// How often the threads of a quiet process release their unused memory.
const RELEASE_INTERVAL: Duration = Duration::from_secs(5);
/// A process is quiet if it has used less CPU time than this in one such interval.
const QUIET_CPU_TIME_MAX: Duration = Duration::from_millis(500);

// SAFETY: the declarations match `mimalloc.h`. The functions take no pointers and check the option's
// number. An option is one machine word, and each of its values is valid at any time.
unsafe extern "C" {
    safe fn mi_option_get(option: c_int) -> c_long;
    safe fn mi_option_set(option: c_int, value: c_long);
}

/// mimalloc's default, or the value of `MIMALLOC_PURGE_DELAY`.
static USUAL_DELAY_MS: LazyLock<c_long> = LazyLock::new(|| mi_option_get(PURGE_DELAY));

/// Sets whether the whole process returns its freed pages immediately.
pub(super) fn release_immediately(is_immediate: bool) {
    let usual_ms = *USUAL_DELAY_MS;
    let delay_ms = if is_immediate { 0 } else { usual_ms };
    if delay_ms != mi_option_get(PURGE_DELAY) {
        // Without a delay, mimalloc no longer looks at the pages that are already waiting.
        heap::release();
        mi_option_set(PURGE_DELAY, delay_ms);
    }
}

/// Makes all threads release their unused memory for as long as the process is quiet. A busy one
/// reuses that memory, and releasing it would delay requests.
pub(super) async fn release_while_quiet(runtimes: Vec<Handle>) {
    loop {
        let cpu_time_before = cpu_time();
        tokio::time::sleep(RELEASE_INTERVAL).await;
        if cpu_time().saturating_sub(cpu_time_before) >= QUIET_CPU_TIME_MAX {
            continue;
        }

        heap::request_release();
        for runtime in &runtimes {
            heap::release_on_workers(runtime);
            // One blocking thread of each runtime is kept, and the others end when they are idle.
            runtime.spawn_blocking(heap::release);
        }
    }
}

fn cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default()
}
