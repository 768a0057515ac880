//! Shared helpers for black-box tests: server processes, clients, seeded randomness and history
//! checking.

pub mod ca;
pub mod checker;
pub mod client;
pub mod cluster;
pub mod drill;
pub mod history;
pub mod image;
pub mod json;
pub mod keyspace;
pub mod kine;
pub mod load;
pub mod model;
pub mod mount;
pub mod network;
pub mod port;
pub mod raft_cluster;
pub mod random;
pub mod recorder;
pub mod server;
pub mod tenant;
pub mod three_members;
pub mod watcher;

use std::io::Write;

/// Prints why a test is skipped. Bypasses the test runner's output capture, so that a skipped test
/// never looks like a passed one.
pub fn skip(test: &str, reason: &str) {
    let _ = writeln!(std::io::stderr(), "SKIP {test}: {reason}");
}

/// Prints a measurement or the progress of a long test, bypassing output capture.
pub fn note(test: &str, text: &str) {
    let _ = writeln!(std::io::stderr(), "NOTE {test}: {text}");
}

/// Returns the number in an environment variable, or `default` if it is unset.
pub fn env_number<T: std::str::FromStr>(name: &str, default: T) -> T {
    match std::env::var(name) {
        Ok(text) => text
            .parse()
            .unwrap_or_else(|_| panic!("{name}={text} is not a number")),
        Err(_) => default,
    }
}

/// Returns whether long tests are enabled (`KVTOOL_TEST_LONG=1`).
pub fn long() -> bool {
    std::env::var("KVTOOL_TEST_LONG").is_ok_and(|value| value == "1")
}
