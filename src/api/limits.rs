//! The limits that a server applies to its connections and requests.

use std::time::Duration;

/// Request and connection limits of a server.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Maximum encoded size of a request.
    pub max_request_bytes: usize,
    /// Maximum number of concurrent calls on one connection.
    pub max_concurrent_streams: u32,
    /// Maximum number of open connections.
    pub max_connections: usize,
    /// Interval between pings on an idle connection. `None` disables pings.
    pub keepalive_interval: Option<Duration>,
    /// How long to wait for a ping acknowledgement before closing the connection.
    pub keepalive_timeout: Duration,
}
