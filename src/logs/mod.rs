//! Writes logs without making a request wait for a slow file.
//!
//! - `audit_log`: the file of `--audit-log`.
//! - `line_queue`: the queue between those who log and the thread that writes.

pub(crate) mod audit_log;
pub(crate) mod line_queue;
