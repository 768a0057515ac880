//! kvtool: an etcd v3 server and operator toolkit.
//!
//! # Layout
//! Dependencies point down this list only.
//!
//! - [`cli`]: one file per verb; settings from flags, environment and YAML; output formats.
//! - [`api`]: gRPC services and HTTP endpoints; translates, holds no rules.
//! - [`shard`]: plain keys over many etcd keyspaces, by their transactions.
//! - [`mvcc`]: an etcd keyspace over any store: revisions, transactions, watches, leases, compaction.
//! - [`bolt`]: the file format of etcd's snapshots.
//! - [`error`]: the one table from a domain error to gRPC, HTTP and exit codes.
//! - [`store`]: ordered bytes with consistent views and one way to write, a guarded batch.
//! - [`pb`]: messages generated from `proto/`.
//! - [`stats`]: counters and histograms.

pub mod api;
mod bench;
pub mod bolt;
pub mod cli;
pub mod client;
pub mod error;
pub mod mvcc;
pub mod output;
pub mod pb;
pub mod server;
pub mod shard;
pub mod stats;
pub mod store;
pub mod units;
