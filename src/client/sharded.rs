//! A client for the sharded service.
//!
//! ```
//! use kvtool::client::sharded::ShardClient;
//! use kvtool::server::EmbeddedServer;
//!
//! # #[tokio::main]
//! # async fn main() -> anyhow::Result<()> {
//! let master = EmbeddedServer::start()?;
//! let flags = ["--shard-group", "a", "--shard-master", master.endpoint()];
//! let node = EmbeddedServer::with_flags(flags)?;
//!
//! let client = ShardClient::new([node.endpoint()])?;
//! // The node registers its group with the master in the background.
//! for _ in 0..1000 {
//!     if client.get("greeting").await.is_ok() {
//!         break;
//!     }
//!     tokio::time::sleep(std::time::Duration::from_millis(10)).await;
//! }
//! client.append("greeting", "hello").await?;
//! assert_eq!(client.get("greeting").await?, Some("hello".into()));
//! client.close().await;
//! # Ok(())
//! # }
//! ```
//!
//! The endpoints are either gateways or shard nodes. With nodes, the client caches the configuration,
//! sends each request to the owning group and follows `BadNode` errors. It numbers its writes and
//! retries them for 30 seconds, so each call is applied at most once. It stays with the service that
//! first responds to it: a server of another service rejects its calls.

pub use super::builder::default_args;
pub use crate::shard::api::wire::bad_node;
pub use crate::shard::client::{Changes, Scan, ShardClient};
