//! The limits that a server applies to its connections and requests.

use std::time::Duration;

/// How far a request may exceed `--max-request-bytes` before the transport rejects it.
///
/// A request within this margin is read and then rejected with etcd's own error.
pub const REQUEST_OVERHEAD_BYTES: usize = 512 * 1024;
/// How many times larger than its message JSON may be, due to base64 and field names.
pub(crate) const JSON_FACTOR: usize = 4;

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

impl Limits {
    /// Returns the size of the largest gRPC message that the server reads.
    pub(crate) fn message_bytes_max(&self) -> usize {
        self.max_request_bytes
            .saturating_add(REQUEST_OVERHEAD_BYTES)
    }
}
