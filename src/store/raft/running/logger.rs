//! Forwards raft-rs's `slog` output to `tracing`.

use slog::{Drain, Level, Logger, Never, OwnedKVList, Record, o};

/// A drain that forwards records to `tracing`.
struct ToTracing;

impl Drain for ToTracing {
    type Ok = ();
    type Err = Never;

    fn log(&self, record: &Record<'_>, _: &OwnedKVList) -> Result<(), Never> {
        let text = record.msg();
        match record.level() {
            Level::Critical | Level::Error => tracing::error!(target: "kvtool::raft", "{text}"),
            Level::Warning => tracing::warn!(target: "kvtool::raft", "{text}"),
            // raft-rs logs every step at info level, which is too verbose.
            _ => tracing::debug!(target: "kvtool::raft", "{text}"),
        }
        Ok(())
    }
}

/// Returns a logger for raft-rs.
pub(in crate::store::raft) fn logger() -> Logger {
    Logger::root(ToTracing, o!())
}
