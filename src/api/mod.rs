//! The gRPC services and HTTP endpoints of an instance. This layer only translates requests; `mvcc`
//! implements their semantics.
//!
//! - `server`: runs all services on their listeners until shutdown.
//! - `transport`: listeners, outgoing connections, HTTP/2 and HTTP/1.1.
//! - `tls`: TLS configuration and certificate verification.
//! - `tenant`: selects the instance of each connection.
//! - `grpc`: routing, middleware, call metrics and gRPC health checks.
//! - `etcd`: the etcd v3 services.
//! - `gateway`: etcd's JSON gateway.
//! - `control`: the operator service for managing instances.
//! - `forward`: forwards writes to the leader.
//! - `raft`: the Raft transport between cluster members.
//! - `probes`: health, version and metrics endpoints over plain HTTP.
//! - `metrics`: the Prometheus metrics page.

mod compat;
pub mod control;
pub mod dispatch;
pub mod etcd;
pub mod forward;
pub mod gateway;
pub mod grpc;
pub mod limits;
pub mod metrics;
pub mod origin;
pub mod probes;
pub mod raft;
pub mod server;
pub mod shutdown;
pub mod tenant;
pub mod tls;
pub mod transport;
pub mod version;

#[doc(hidden)]
pub use compat::in_api::*;
