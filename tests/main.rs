//! Integration tests of the real binary. `tests/README.md` describes each module.
//!
//! They form one test binary because linking one per module took longer than most of them run.

mod api;
mod audit;
mod auth;
#[cfg(feature = "backup")]
mod backup;
mod bench;
mod certificates;
mod chains;
mod cli;
mod clients;
mod compressed;
mod compression;
mod corrupt;
mod corrupt_files;
mod crash;
mod denied;
mod differential;
mod disk_cache;
mod downgrade;
mod dropin;
mod embedded;
mod etcdctl;
mod faults;
mod fdb_client;
mod fork;
mod forward;
mod fuzz;
mod gateway;
mod generated;
mod grpc;
mod guides;
mod kubernetes;
mod large_delete;
mod leader_priority;
mod locks;
mod managed;
mod members;
mod memory_group;
mod metrics;
mod migrate;
mod million;
mod power_loss;
mod private;
mod quota;
mod raft;
mod raft_faults;
mod released;
mod repair;
#[cfg(feature = "backup")]
mod revisions;
mod serve;
mod shard;
mod slow_disk;
mod slow_link;
mod snapshots;
mod space;
mod standby;
mod support;
mod tenancy;
mod tenants;
mod tls;
mod upgrade;
