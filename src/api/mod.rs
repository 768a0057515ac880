//! gRPC services and HTTP endpoints over an instance. Translates; the rules are in `mvcc`.
//!
//! - [`server`]: serves everything below on its listeners until told to stop.
//! - [`listener`]: client ports, TLS, the connection limit.
//! - [`transport`]: HTTP/2 and HTTP/1.1 on a connection; `http2` does its calls, the short ones itself, `unary`
//!   reads and writes their messages.
//! - `opening`: lets clients in that name the server by a URL or a path.
//! - [`tenancy`]: which instance a connection works in.
//! - [`front`]: what is checked or put right for every gRPC call alike.
//! - [`calls`]: counts gRPC calls.
//! - [`etcd`]: the etcd v3 services.
//! - [`health`]: the health protocol of gRPC.
//! - [`control`]: what an operator asks about the instances of a server.
//! - [`peer`]: what servers of one instance say to each other.
//! - [`raft`]: what members of a group say to each other.
//! - [`channel`]: connections from one server to another.
//! - [`ops`]: health, version and metrics over plain HTTP.
//! - [`metrics`]: the page for Prometheus.
//! - [`tls`]: certificates of the client ports.
//! - [`version`]: the etcd version a server reports.

pub mod control;
pub mod etcd;
pub mod forward;
pub mod gateway;
pub mod grpc;
pub mod metrics;
pub mod probes;
pub mod raft;
pub mod server;
pub mod tenant;
pub mod tls;
pub mod transport;
