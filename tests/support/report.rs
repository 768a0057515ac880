//! Reports what a test has left out and what it needs, to people and to `.ci/run`.
//!
//! If `KVTOOL_TEST_REPORT` names a file, each report is appended to it as a line with the test's
//! name, the kind of report and its text, separated by tabs. A test is identified by the name of
//! its thread, so it must report from that thread.

use std::fs::OpenOptions;
use std::io::Write;

/// Prints why `what` is skipped. Bypasses the test runner's output capture, so that a skipped test
/// never looks like a passed one.
pub fn skip(what: &str, reason: &str) {
    let text = format!("{what}: {reason}");
    let _ = std::io::stderr().write_all(format!("SKIP {text}\n").as_bytes());
    record("skip", &text);
}

/// Records a need by which CI selects the test for a later stage. `tests/README.md` lists them.
pub fn needs(need: &str) {
    record("needs", need);
}

/// Returns whether long tests are enabled (`KVTOOL_TEST_LONG=1`).
pub fn long() -> bool {
    needs("KVTOOL_TEST_LONG");
    std::env::var("KVTOOL_TEST_LONG").is_ok_and(|value| value == "1")
}

fn record(kind: &str, text: &str) {
    let Some(path) = std::env::var_os("KVTOOL_TEST_REPORT") else {
        return;
    };

    let thread = std::thread::current();
    let test = thread.name().unwrap_or("an unnamed thread");
    let line = format!("{test}\t{kind}\t{}\n", text.replace(['\t', '\n'], " "));

    let file = OpenOptions::new().create(true).append(true).open(path);
    let written = file.and_then(|mut file| file.write_all(line.as_bytes()));
    written.expect("KVTOOL_TEST_REPORT names a writable file");
}
