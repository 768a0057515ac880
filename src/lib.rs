//! An etcd v3 server that runs inside your program or test, and clients for it.
//!
//! | To | Use |
//! |---|---|
//! | call kvtool or etcd | [`client::Client::builder`], with the messages of [`pb::etcdserverpb`] |
//! | run a server in this process | [`server::EmbeddedServer`] |
//! | call the sharded service | [`client::sharded::ShardClient`] |
//! | build a `kvtool` with your own pipeline stage | [`shard::pipeline`] and [`cli::main`] |
//!
//! # Connect to any etcd
//!
//! ```
//! use kvtool::client::Client;
//! use kvtool::pb::etcdserverpb::MemberListRequest;
//!
//! # #[tokio::main]
//! # async fn main() -> anyhow::Result<()> {
//! # let server = kvtool::server::EmbeddedServer::start()?;
//! # let url = server.endpoint();
//! let mut client = Client::builder([url]).connect().await?;
//!
//! let members = client.cluster.member_list(MemberListRequest::default()).await?;
//! assert_eq!(members.get_ref().members.len(), 1);
//! # Ok(())
//! # }
//! ```
//!
//! The [builder](client::ClientBuilder) also takes TLS files, a user, a tenant and timeouts.
//!
//! # Run a server and call it
//!
//! ```
//! use kvtool::pb::etcdserverpb::{PutRequest, RangeRequest};
//! use kvtool::server::EmbeddedServer;
//!
//! # #[tokio::main]
//! # async fn main() -> anyhow::Result<()> {
//! // The server keeps its data in memory, listens on a free port, and stops when it is dropped.
//! let server = EmbeddedServer::start()?;
//! let mut kv = server.client().await?.kv;
//!
//! let put = PutRequest { key: "greeting".into(), value: "hello".into(), ..Default::default() };
//! kv.put(put).await?;
//!
//! let get = RangeRequest { key: "greeting".into(), ..Default::default() };
//! assert_eq!(kv.range(get).await?.get_ref().kvs[0].value, "hello");
//! # Ok(())
//! # }
//! ```
//!
//! [`client::sharded`] has an example for the sharded service.
//!
//! # Compatibility
//!
//! These pages show the API that later releases keep.

// Only restores use parts of the manager and the stores. The default build still finds unused code.
#![cfg_attr(not(feature = "backup"), allow(dead_code, unused_imports))]

// docs/ARCHITECTURE.md lists the layers. `fuzz` and `testing` are public only for the tests.

mod advice;
mod api;
mod bench;
mod bolt;
pub mod cli;
pub mod client;
mod copy;
pub mod error;
mod files;
#[doc(hidden)]
pub mod fuzz;
mod kubernetes;
mod logs;
mod memory;
mod mvcc;
mod net;
mod output;
pub mod pb;
mod peer;
mod runtime;
pub mod server;
pub mod shard;
mod source;
mod stats;
mod store;
#[doc(hidden)]
pub mod testing;
mod units;

// The helpers below name the library as its users do.
#[cfg(test)]
extern crate self as kvtool;

/// The parts of the integration tests' helpers that need no binary.
#[cfg(test)]
#[allow(dead_code, clippy::unwrap_used)]
#[path = "../tests/support"]
mod support {
    pub mod ca;
    pub mod checker;
    pub mod cluster;
    pub mod history;
    pub mod model;
    pub mod openssl;
    pub mod port;
    pub mod random;
    pub mod report;
    pub mod seed;
}
