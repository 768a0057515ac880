//! Forwards the records of the storage libraries, which use the `log` crate, to the server's log.

use log::{Level, LevelFilter, Log, Metadata, Record};

/// The libraries whose records are forwarded. Others, such as rustls, warn about what any client
/// can cause at will.
const LIBRARIES: [&str; 3] = ["raft_engine", "fjall", "lsm_tree"];

/// Parts of errors and warnings that the libraries log in normal operation.
const EXPECTED: [&str; 3] = [
    // A tree without blob files is opened.
    "but the existing tree is of type",
    // The server shuts down during a compaction.
    "the compaction was cancelled",
    // On a machine with many cores, a whole filter may not fit in a shard of the block cache. The
    // trees pin those filters, so that only partitions of 4 KiB are cached.
    "Cache shard capacity is less than 1 MB",
];

struct Forwarder;

/// Starts forwarding. The libraries' progress reports appear only at the debug level.
pub(super) fn forward(level: tracing::Level) {
    // This fails only if a program that embeds the server has a logger, which then gets the records.
    if log::set_logger(&Forwarder).is_ok() {
        let max_level = if level >= tracing::Level::DEBUG {
            LevelFilter::Info
        } else {
            LevelFilter::Warn
        };
        log::set_max_level(max_level);
    }
}

impl Log for Forwarder {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        let target = metadata.target();
        LIBRARIES.iter().any(|library| target.starts_with(library))
    }

    fn log(&self, record: &Record<'_>) {
        if !self.enabled(record.metadata()) {
            return;
        }

        let module = record.target();
        let message = record.args().to_string();
        let is_expected = EXPECTED.iter().any(|part| message.contains(part));
        match record.level() {
            Level::Error if !is_expected => tracing::error!(module, "{message}"),
            Level::Warn if !is_expected => tracing::warn!(module, "{message}"),
            _ => tracing::debug!(module, "{message}"),
        }
    }

    fn flush(&self) {}
}
