//! Progress indicators on stderr, shown only on a terminal.

use super::encoding::{NAME_CHARS_MAX, printable};
use indicatif::{ProgressBar, ProgressStyle};
use std::fmt::Display;
use std::future::Future;
use std::io::{IsTerminal, Write};
use std::time::Duration;

const REDRAW_INTERVAL: Duration = Duration::from_millis(200);

/// Returns a progress bar that counts keys. It is hidden if stderr is not a terminal, or if the
/// keys themselves are printed to one.
pub fn keys() -> ProgressBar {
    if std::io::stdout().is_terminal() {
        return ProgressBar::hidden();
    }
    bar("{bar:30} {human_pos}/{human_len} keys  {eta} left")
}

/// Returns a progress bar for `what` that counts bytes, with their rate and the time left. It is
/// cleared when it is dropped.
pub(crate) fn sized(what: &'static str) -> ProgressBar {
    bar("{msg} {bar:20} {bytes}/{total_bytes}  {bytes_per_sec}  {eta} left").with_message(what)
}

/// Like [`sized`], but counts `things`, such as keys.
pub(crate) fn counted(what: &'static str, things: &'static str) -> ProgressBar {
    bar("{msg} {bar:20} {human_pos}/{human_len} {prefix}  {per_sec:0}  {eta} left")
        .with_message(what)
        .with_prefix(things)
}

/// Moves a bar to `done` of `total`. The first call starts the measurement of the rate, so that
/// time spent on preparation does not count.
pub(crate) fn advance(bar: &ProgressBar, done: u64, total: u64) {
    if bar.length().is_none() {
        bar.reset_eta();
    }
    bar.set_length(total);
    bar.set_position(done);
}

/// Returns a status line with a spinner, which shows its current message.
pub(crate) fn status() -> ProgressBar {
    bar("{spinner} {msg}")
}

/// Returns a status line with a spinner, `what` and the elapsed time.
pub(crate) fn timed(what: String) -> ProgressBar {
    bar("{spinner} {msg}  {elapsed}").with_message(what)
}

tokio::task_local! {
    static SUBJECT: String;
}

/// Runs `work`, whose notes and warnings then begin with the name of an instance.
pub(crate) async fn about<T>(name: &str, work: impl Future<Output = T>) -> T {
    let name = printable(name.as_bytes(), NAME_CHARS_MAX);
    SUBJECT.scope(format!("{name}: "), work).await
}

/// Prints a line to stderr, whether or not it is a terminal.
pub(crate) fn note(text: impl Display) {
    let subject = SUBJECT.try_with(String::clone).unwrap_or_default();
    // The write fails if the terminal is gone, and there is nowhere to report that.
    let _ = writeln!(std::io::stderr(), "kvtool: {subject}{text}");
}

/// Prints a warning to stderr.
pub(crate) fn warn(text: impl Display) {
    note(format_args!("warning: {text}"));
}

/// Makes a bar that counts bytes show only their number and rate, because the total is unknown.
pub(crate) fn without_length(bar: &ProgressBar) {
    if let Ok(style) = ProgressStyle::with_template("{spinner} {msg} {bytes}  {bytes_per_sec}") {
        bar.set_style(style);
    }
}

fn bar(template: &str) -> ProgressBar {
    let bar = ProgressBar::no_length();
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar.set_style(style);
    }
    // A hidden bar draws nothing, so it needs no timer.
    if !bar.is_hidden() {
        bar.enable_steady_tick(REDRAW_INTERVAL);
    }
    bar
}
