//! Shared helpers for black-box tests: server processes, clients, seeded randomness and history
//! checking.

pub mod advice;
pub mod ca;
pub mod cgroup;
pub mod checker;
pub mod client;
pub mod cluster;
pub mod command;
pub mod drill;
pub mod history;
pub mod image;
pub mod json;
pub mod keyspace;
pub mod kill;
pub mod kine;
pub mod load;
pub mod model;
pub mod mount;
pub mod network;
pub mod openssl;
pub mod permits;
pub mod port;
pub mod prompt;
pub mod raft_cluster;
pub mod random;
pub mod recorder;
pub mod relay;
pub mod report;
#[cfg(feature = "backup")]
pub mod s3;
pub mod seed;
pub mod server;
pub mod sync_fault;
pub mod tenant;
pub mod three_members;
pub mod timers;
pub mod wait;
pub mod watcher;

pub use command::{KVTOOL, clean, kvtool};
pub use report::{long, needs, skip};

use std::io::Write;

/// Prints a measurement or the progress of a long test, bypassing output capture.
pub fn note(test: &str, text: &str) {
    let _ = std::io::stderr().write_all(format!("NOTE {test}: {text}\n").as_bytes());
}

/// Returns the number in an environment variable, or `default` if it is unset.
pub fn env_number<T: std::str::FromStr>(name: &str, default: T) -> T {
    needs(name);
    match std::env::var(name) {
        Ok(text) => text
            .parse()
            .unwrap_or_else(|_| panic!("{name}={text} is not a number")),
        Err(_) => default,
    }
}

/// Returns whether the machine is idle (`KVTOOL_TEST_IDLE=1`), and otherwise reports that `what` is
/// skipped.
pub fn is_idle(what: &str) -> bool {
    let is_idle = std::env::var("KVTOOL_TEST_IDLE").is_ok_and(|value| value == "1");
    if !is_idle {
        skip(what, "it needs an idle machine; set KVTOOL_TEST_IDLE=1");
    }
    is_idle
}

/// Asks CI to run the test again on each of these values of `KVTOOL_TEST_STORE`.
pub fn repeat_on(stores: &[&str]) {
    for store in stores {
        needs(&format!("store {store}"));
    }
}
