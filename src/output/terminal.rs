//! What the reader of a command's output can show, and whether it is still there.

use std::env;

/// Returns the number of columns of the terminal, or `None` if stdout is a file or a pipe.
pub(crate) fn width() -> Option<usize> {
    let (_, columns) = console::Term::stdout().size_checked()?;
    Some(columns.into())
}

/// Like [`width`], for stderr.
pub(crate) fn stderr_width() -> Option<usize> {
    let (_, columns) = console::Term::stderr().size_checked()?;
    Some(columns.into())
}

/// Returns whether the user accepts colors and other styles in a terminal. See
/// <https://no-color.org>.
pub(crate) fn allows_color() -> bool {
    let is_refused = env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    let is_dumb = env::var_os("TERM").is_some_and(|name| name == "dumb");
    !is_refused && !is_dumb
}

/// Returns whether stdout is a pipe that nobody reads any more, as after `head` has exited.
#[allow(unsafe_code)]
pub(crate) fn is_stdout_closed() -> bool {
    let mut stdout = libc::pollfd {
        fd: libc::STDOUT_FILENO,
        events: libc::POLLOUT,
        revents: 0,
    };
    // SAFETY: The pointer is to one `pollfd`, which outlives the call.
    let ready = unsafe { libc::poll(&raw mut stdout, 1, 0) };
    ready > 0 && stdout.revents & (libc::POLLERR | libc::POLLHUP) != 0
}
