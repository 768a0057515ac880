//! Verifies the engine's files, and keeps track of those that are corrupt. ADR 42 gives the reasons.
//!
//! - `archive`: the container format that all these files share.
//! - `list`: the table list of a tree.
//! - `file`: a table or a blob file.
//! - `start`: the check before the engine opens, which may delete files.
//! - `corruption`: what an open engine knows about its corrupt files.
//! - `scrub`: the thread that reads all files in the background.

mod archive;
mod corruption;
mod file;
mod list;
mod scrub;
mod start;

pub(super) use corruption::Corruption;
pub(super) use list::{
    current_number, files_in_use, has_unused_list, intact_tables, later_lists, renumber_list,
    use_newest_list,
};
pub(super) use scrub::Scrub;
pub(super) use start::Checked;

/// A file in the engine's directory that lists the files known to be corrupt, so that the next
/// start verifies them first.
const KNOWN: &str = "CORRUPT";
/// A file in the engine's directory by which an operator accepts files that may hold wrong data.
const ACCEPT: &str = "ACCEPT_CORRUPT";

/// How much is verified while a caller waits. The scrub reads the rest. Tests use a smaller size.
const WAITED_BYTES_MAX: u64 = if cfg!(test) { 2 << 20 } else { 128 << 20 };
