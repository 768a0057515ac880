//! Connections: listeners, dialers, TLS and HTTP, for clients and peers alike.
//!
//! Each module depends only on those listed after it:
//!
//! - `pages`: plain HTTP responses that all kinds of ports share.
//! - `transport`: listeners, outgoing connections, HTTP/2 and HTTP/1.1.
//! - `origin`: what the server knows about the client of a connection.
//! - `logins`: the auth tokens of a connection, and their users.
//! - `clients`: the table of what each client has asked of the server.
//! - `tls`: TLS configuration and certificate verification.
//! - `dns`: reverse lookups and SRV records.
//! - `headers`: the headers that kvtool's client sends and its server reads.
//! - `limits`: the limits on connections and requests.
//! - `shutdown`: notifies the services that the server is shutting down.

pub(crate) mod clients;
pub(crate) mod dns;
pub(crate) mod headers;
pub mod limits;
pub(crate) mod logins;
pub mod origin;
pub(crate) mod pages;
pub mod shutdown;
pub mod tls;
pub mod transport;
