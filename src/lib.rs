//! kvtool: an etcd v3 server and operator toolkit.
//!
//! # Layout
//!
//! Each module imports only modules that are listed below it.
//!
//! - `fuzz`: the harnesses that the fuzz targets and their quick tests share.
//! - [`cli`]: the command line: its subcommands and the program entry points.
//! - `bench`: the load generator behind `kvtool bench`.
//! - `source`: reads the keys of a server, snapshot, data directory or instance.
//! - [`server`]: server settings, startup and shutdown.
//! - [`output`]: command output as tables, JSON or YAML.
//! - [`client`]: a gRPC client for kvtool and etcd servers.
//! - [`api`]: the gRPC services and HTTP endpoints, which only translate requests.
//! - [`shard`]: one flat key space spread over many etcd keyspaces.
//! - [`mvcc`]: etcd's revisions, transactions, watches, leases and compaction, on any store.
//! - [`error`]: domain errors and their mapping to gRPC codes, HTTP statuses and exit codes.
//! - [`store`]: an ordered byte map with snapshot reads and atomic, conditional writes.
//! - [`bolt`]: the bbolt file format of etcd's snapshots.
//! - `kubernetes`: decodes the keys and objects that Kubernetes stores.
//! - `input`: reads backups that are compressed, in another encoding or in a pipe.
//! - [`pb`]: messages, clients and servers generated from `proto/`.
//! - `pem`: reads certificate and key files.
//! - [`stats`]: counters and histograms.
//! - [`units`]: parsers for durations, sizes and limits.
//! - `yaml`: reads YAML files as people save them.

pub mod api;
mod bench;
pub mod bolt;
pub mod cli;
pub mod client;
pub mod error;
#[doc(hidden)]
pub mod fuzz;
mod input;
mod kubernetes;
pub mod mvcc;
pub mod output;
pub mod pb;
mod pem;
mod permissions;
pub mod server;
pub mod shard;
mod source;
pub mod stats;
pub mod store;
pub mod units;
mod yaml;
