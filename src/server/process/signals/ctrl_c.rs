//! Lets Ctrl-C stop the shell's loop or script too.
//!
//! A terminal sends SIGINT to the shell as well as to its command. The shell stops only if the
//! command then dies of that signal. If the command exits with any code, even 130, the shell
//! concludes that it has dealt with the signal, and runs the next one. A program that sends SIGINT
//! with `kill` expects an exit code instead, so this module tells the two apart.
#![allow(unsafe_code)]

use libc::{SA_RESTART, SA_SIGINFO, SIG_DFL, SIGINT, c_int, c_void, sighandler_t, siginfo_t};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{mem, ptr};

static WAS_TYPED: AtomicBool = AtomicBool::new(false);

/// Starts to record where SIGINT comes from. Call this right before Tokio listens for the signal.
/// Tokio's handler does not reveal the sender, but it first calls the handler that it has replaced.
///
/// Nothing changes if the signal is ignored or has a handler, such as that of an embedding program.
pub(crate) fn record_sender() {
    let handler: extern "C" fn(c_int, *mut siginfo_t, *mut c_void) = on_interrupt;

    // SAFETY: All zeros are a valid `sigaction`, and the handler only stores to an atomic.
    unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        let is_known = libc::sigaction(SIGINT, ptr::null(), &raw mut action) == 0;
        if is_known && action.sa_sigaction == SIG_DFL {
            action.sa_sigaction = handler as sighandler_t;
            action.sa_flags = SA_SIGINFO | SA_RESTART;
            libc::sigaction(SIGINT, &raw const action, ptr::null_mut());
        }
    }
}

extern "C" fn on_interrupt(_signal: c_int, info: *mut siginfo_t, _context: *mut c_void) {
    // SAFETY: A handler with SA_SIGINFO gets either null or a valid pointer.
    let info = unsafe { info.as_ref() };
    if info.is_some_and(is_from_terminal) {
        WAS_TYPED.store(true, Ordering::SeqCst);
    }
}

/// The sender's process ID would not do here, because it is also 0 for a sender outside the
/// container.
#[cfg(target_os = "linux")]
fn is_from_terminal(info: &siginfo_t) -> bool {
    info.si_code == libc::SI_KERNEL
}

#[cfg(not(target_os = "linux"))]
fn is_from_terminal(info: &siginfo_t) -> bool {
    // SAFETY: The field is always initialized for SIGINT.
    unsafe { info.si_pid() == 0 }
}

/// Returns whether the user has typed Ctrl-C.
pub(crate) fn was_typed() -> bool {
    WAS_TYPED.load(Ordering::SeqCst)
}

/// Forgets a Ctrl-C that was a request to finish the job, so that the shell goes on.
pub(crate) fn forget() {
    WAS_TYPED.store(false, Ordering::SeqCst);
}

/// Ends the process by SIGINT if the user has typed Ctrl-C. A shell reports that as exit code 130.
/// Call this after all cleanup.
pub(crate) fn pass_on() {
    if !was_typed() {
        return;
    }

    // SAFETY: Neither call takes a pointer, and the default action runs none of our code.
    unsafe {
        libc::signal(SIGINT, SIG_DFL);
        libc::raise(SIGINT);
    }
}
