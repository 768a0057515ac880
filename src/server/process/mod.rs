//! What a server needs from its process and the operating system.
//!
//! - `resources`: the memory limit, the threads and the audit log that all instances share.
//! - `memory_balance`: divides the memory limit while the server runs.
//! - `memory_limit`: finds the memory that the machine and the cgroups allow.
//! - `allocator`: tells mimalloc when to return freed memory.
//! - `file_limit`: raises the limit on open files and derives the connection limit from it.
//! - `logging`: log filtering, formats and destinations.
//! - `log_file`: rotates a log file.
//! - `library_log`: forwards the log records of the storage libraries.
//! - `signals`: the signals that stop a server or a subcommand.
//! - `systemd`: readiness notifications for systemd.
//! - `temporary_directory`: a data directory that is deleted when its server stops.

mod allocator;
pub(super) mod file_limit;
mod library_log;
pub(crate) mod log_file;
pub(crate) mod logging;
pub(super) mod memory_balance;
pub(crate) mod memory_limit;
pub(super) mod resources;
pub(crate) mod signals;
pub(super) mod systemd;
pub(super) mod temporary_directory;
