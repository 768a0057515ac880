//! The gRPC services and HTTP endpoints of an instance. This layer translates requests for `mvcc`,
//! which implements their semantics. Only locks and elections are implemented here.
//!
//! Each module depends only on those listed after it:
//!
//! - `server`: runs all services on their ports until shutdown.
//! - `beside`: serves another API on the same ports.
//! - `gateway`: etcd's JSON gateway.
//! - `dispatch`: the middleware and router that take a gRPC call to its service.
//! - `refusal`: the responses of a server that has no keyspace to serve.
//! - `probes`: health, version and metrics endpoints over plain HTTP.
//! - `metrics`: the Prometheus metrics page.
//! - `etcd`: the etcd v3 services.
//! - `control`: the operator service for managing instances.
//! - `tenant`: selects the instance of each connection.
//! - `grpc`: the unary fast path, call metrics, health checks and etcd's gRPC conventions.
//! - `version`: the etcd version that the server reports.

pub(crate) mod beside;
pub mod control;
pub mod dispatch;
pub mod etcd;
pub mod gateway;
pub mod grpc;
pub mod metrics;
pub mod probes;
pub(crate) mod refusal;
pub mod server;
pub mod tenant;
#[cfg(test)]
mod tests;
pub mod version;
