//! Reads the files that people give to kvtool, and protects those that it writes.
//!
//! - `input`: backups that are compressed or in a pipe, and temporary files.
//! - `output`: files that get their names only when they are complete.
//! - `pem`: certificates and keys.
//! - `permissions`: the modes of files that hold keys or values.
//! - `text`: turns bytes into text.
//! - `yaml`: configuration files and dumps.

pub(crate) mod input;
pub(crate) mod output;
pub(crate) mod pem;
pub(crate) mod permissions;
pub(crate) mod text;
pub(crate) mod yaml;
