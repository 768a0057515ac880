//! The gRPC services and HTTP endpoints of an instance. This layer translates requests for `mvcc`,
//! which implements their semantics. Only locks and elections are implemented here.
//!
//! Each module depends only on those listed after it:
//!
//! - `server`: runs all services on their listeners until shutdown.
//! - `shard`: the data plane and control plane of the sharded service.
//! - `raft`: the Raft transport between cluster members.
//! - `gateway`: etcd's JSON gateway.
//! - `dispatch`: the middleware and router that take a gRPC call to its service.
//! - `probes`: health, version and metrics endpoints over plain HTTP.
//! - `metrics`: the Prometheus metrics page.
//! - `etcd`: the etcd v3 services.
//! - `control`: the operator service for managing instances.
//! - `tenant`: selects the instance of each connection.
//! - `forward`: forwards writes to the leader.
//! - `grpc`: the unary fast path, call metrics, health checks and etcd's gRPC conventions.
//! - `transport`: listeners, outgoing connections, HTTP/2 and HTTP/1.1.
//! - `origin`: what the server knows about the client of a connection.
//! - `clients`: the table of what each client has asked of the server.
//! - `tls`: TLS configuration and certificate verification.
//! - `dns`: reverse lookups and SRV records.
//! - `limits`: the limits on connections and requests.
//! - `peer_version`: the version that servers announce to each other.
//! - `shutdown`: notifies the services that the server is shutting down.
//! - `version`: the etcd version that the server reports.

mod clients;
pub mod control;
pub mod dispatch;
pub(crate) mod dns;
pub mod etcd;
pub mod forward;
pub mod gateway;
pub mod grpc;
pub mod limits;
pub mod metrics;
pub mod origin;
mod peer_version;
pub mod probes;
pub mod raft;
pub mod server;
pub(crate) mod shard;
pub mod shutdown;
pub mod tenant;
pub mod tls;
pub mod transport;
pub mod version;
