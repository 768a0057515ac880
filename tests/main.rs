//! Integration tests of the real binary. `tests/README.md` describes each module.
//!
//! They form one test binary because linking one per module took longer than most of them run.

mod api;
mod auth;
mod bench;
mod certificates;
mod cli;
mod clients;
mod compressed;
mod corrupt;
mod crash;
mod denied;
mod differential;
mod disk_cache;
mod downgrade;
mod dropin;
mod embedded;
mod etcdctl;
mod faults;
mod fdb_tls;
mod fork;
mod forward;
mod fuzz;
mod gateway;
mod generated;
mod grpc;
mod kubernetes;
mod large_delete;
mod locks;
mod members;
mod memory_group;
mod metrics;
mod migrate;
mod million;
mod quota;
mod raft;
mod raft_faults;
mod released;
mod serve;
mod shard;
mod snapshots;
mod support;
mod tenancy;
mod tenants;
mod tls;
mod upgrade;
