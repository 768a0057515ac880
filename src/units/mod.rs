//! Parses durations, sizes and limits as people write them in flags and files.

pub mod duration;
pub(crate) mod limit;
pub(crate) mod size;
