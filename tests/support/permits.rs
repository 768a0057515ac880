//! Limits how many members of clusters run at once, so that the tests do not overload the machine
//! and then fail on its timeouts.

use std::cell::RefCell;
use std::num::NonZeroUsize;
use std::sync::{Condvar, Mutex};

/// Most members are idle most of the time.
const PERMITS_PER_CORE: NonZeroUsize = NonZeroUsize::new(6).unwrap();

static TAKEN: Mutex<usize> = Mutex::new(0);
static RETURNED: Condvar = Condvar::new();
/// Only one test waits for permits at a time, so that small clusters cannot starve a large one.
static NEXT: Mutex<()> = Mutex::new(());

/// The permits of one test, which it returns when its thread ends.
struct Permits(usize);

impl Drop for Permits {
    fn drop(&mut self) {
        *TAKEN.lock().expect("the lock is not poisoned") -= self.0;
        RETURNED.notify_all();
    }
}

thread_local! {
    static HELD: RefCell<Option<Permits>> = const { RefCell::new(None) };
}

/// Returns how many servers may run at once.
pub fn total() -> usize {
    let per_core = super::env_number("KVTOOL_TEST_SERVERS_PER_CORE", PERMITS_PER_CORE);
    per_core.get() * std::thread::available_parallelism().map_or(1, usize::from)
}

/// Waits until the machine has capacity for this many more servers. Only the first call of a test
/// counts, because two tests that each hold permits and wait for more could deadlock.
pub fn take(servers: usize) {
    if HELD.with_borrow(Option::is_some) {
        return;
    }

    let capacity = total();
    let wanted = servers.min(capacity);

    let _next = NEXT.lock().expect("the lock is not poisoned");
    let taken = TAKEN.lock().expect("the lock is not poisoned");
    let taken = RETURNED.wait_while(taken, |taken| *taken + wanted > capacity);
    *taken.expect("the lock is not poisoned") += wanted;
    HELD.set(Some(Permits(wanted)));
}
