//! Integration tests of the real binary. `tests/README.md` describes each module.
//!
//! They form one test binary because linking one per module took longer than most of them run.

mod api;
mod cluster;
mod kubernetes;
mod recovery;
mod released;
mod server;
mod shard;
mod storage;
mod support;
mod toolkit;
