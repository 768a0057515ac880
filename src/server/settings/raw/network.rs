//! The flags for the client ports.

use super::BooleanFlag;
use clap::Args;
use serde::Serialize;

/// Where the server listens for clients, and what it serves there.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct NetworkFlags {
    /// URLs to listen on for clients [default: http://127.0.0.1:2379]
    ///
    /// A comma-separated list of http://, https://, unix:// or unixs:// URLs. Each host must be an
    /// IP address or localhost.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_client_urls: Option<String>,
    /// Separate URLs to listen on for HTTP clients
    ///
    /// A comma-separated list. When it is set, --listen-client-urls serves only gRPC.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_client_http_urls: Option<String>,
    /// Extra URLs to listen on for metrics and health checks
    ///
    /// A comma-separated list. These URLs serve only /metrics, /health, /livez, /readyz and
    /// /debug/vars. The client URLs serve these paths too, except for /metrics with
    /// --instance-from.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_metrics_urls: Option<String>,
    /// URLs to listen on for `kvtool instance` commands
    ///
    /// Each must be unix://PATH, or http:// on a loopback address, because any client that can
    /// connect can delete instances.
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    listen_control_urls: Option<String>,
    /// Serve the etcd API as JSON over HTTP [default: true]
    #[arg(long, boolean(), help_heading = "Network")]
    enable_grpc_gateway: Option<String>,
    /// Origins allowed to make cross-origin HTTP requests
    ///
    /// A comma-separated list, or * for any origin. The server's own origin is always allowed if
    /// its host is an IP address or localhost.
    #[arg(long, value_name = "ORIGINS", help_heading = "Network")]
    cors: Option<String>,
    /// Host names accepted in HTTP requests without TLS [default: *]
    ///
    /// A comma-separated list, or * for any host.
    #[arg(long, value_name = "HOSTS", help_heading = "Network")]
    host_whitelist: Option<String>,
    /// Client URLs to advertise [default: --listen-client-urls]
    #[arg(long, value_name = "URLS", help_heading = "Network")]
    advertise_client_urls: Option<String>,
    /// Forward writes to the leader [default: true]
    ///
    /// Applies when several servers serve one instance.
    #[arg(long, boolean(), help_heading = "Network")]
    forward_writes: Option<String>,
    /// Ping interval on idle connections; 0 disables [default: 2h]
    #[arg(long, value_name = "DURATION", help_heading = "Network")]
    grpc_keepalive_interval: Option<String>,
    /// Time to wait for a ping response [default: 20s]
    ///
    /// The connection is closed if no response arrives in time. 0 disables pings.
    #[arg(long, value_name = "DURATION", help_heading = "Network")]
    grpc_keepalive_timeout: Option<String>,
}
