//! Shortens the timers in `src/runtime/timers.rs` for the servers that a test starts.

use std::cell::Cell;
use std::process::Command;
use std::time::Duration;

const DIVISOR: u32 = 5;

/// Which timers of a server are shortened.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub enum Timers {
    Real,
    /// The default, with which a slow machine fails no test.
    ShortPauses,
    /// The timeouts are shortened as well.
    AllShort,
}

thread_local! {
    static CHOSEN: Cell<Timers> = const { Cell::new(Timers::ShortPauses) };
}

impl Timers {
    /// Applies to the servers that this test starts from now on.
    pub fn choose(self) {
        CHOSEN.set(self);
    }
}

/// Returns what a timer of `seconds` is shortened to.
pub fn shortened(seconds: u64) -> Duration {
    Duration::from_secs(seconds) / DIVISOR
}

pub(super) fn apply_to(command: &mut Command) {
    if CHOSEN.get() >= Timers::ShortPauses {
        command.env("KVTOOL_TEST_PAUSE_DIVISOR", DIVISOR.to_string());
    }
    if CHOSEN.get() == Timers::AllShort {
        command.env("KVTOOL_TEST_TIMEOUT_DIVISOR", DIVISOR.to_string());
    }
}

/// Lets a request take three times as long, which an unoptimized server may need on a busy machine.
pub(super) fn extend_requests(command: &mut Command) {
    if CHOSEN.get() == Timers::ShortPauses {
        command.env("KVTOOL_TEST_REQUEST_FACTOR", "3");
    }
}
