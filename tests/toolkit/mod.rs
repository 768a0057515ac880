//! The operator's commands, their help and the guides.

pub mod bench;
pub mod cli;
pub mod generated;
pub mod guides;
