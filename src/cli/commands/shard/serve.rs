//! `kvtool shard serve`: a gateway to the sharded service.

use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::net::tls;
use crate::server::process::logging;
use crate::server::settings::shard::ServiceFlags;
use crate::server::settings::{HostUrl, Layers, Log, Output, Settings};
use crate::server::shard::serve_gateway;
use anyhow::Result;
use clap::Args;
use std::path::PathBuf;
use tracing::Level;

/// Serve the sharded keys over gRPC and HTTP
///
/// The gateway sends each request to the group that owns its key. It also finishes interrupted
/// changes and deletes the keys that moves leave behind. It may start before the master.
///
/// The gRPC services are Data, Conditional and Ranges in kvtool.data.v1, with reflection. Over HTTP,
/// /v1/kv/KEY supports GET, PUT, POST (append) and DELETE. PUT /v1/kv writes a JSON object of keys
/// and values (Content-Type: application/json), which must all be in one partition. GET and DELETE
/// /v1/kv?prefix=PREFIX list and delete keys. GET /openapi.json describes all routes and headers.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard serve --listen-url http://127.0.0.1:2390
  kvtool shard serve --listen-url https://0.0.0.0:2390 --cert-file server.pem --key-file server.key \\
      --auth-file clients.yaml --control-url https://0.0.0.0:2391 --snapshot-dir /var/backups/shards")]
pub(super) struct ServeArgs {
    /// URL to listen on
    ///
    /// Without --auth-file or --trusted-ca-file, any client that can connect can read and write all
    /// keys.
    #[arg(
        long,
        env = "KVTOOL_SHARD_LISTEN_URL",
        hide_env_values = true,
        value_name = "URL",
        default_value = "http://127.0.0.1:2390"
    )]
    listen_url: HostUrl,
    /// URL to listen on for the control plane
    ///
    /// Serves the gRPC service kvtool.master.v1.Master to the admins in --auth-file.
    #[arg(
        long,
        env = "KVTOOL_SHARD_CONTROL_URL",
        hide_env_values = true,
        value_name = "URL"
    )]
    control_url: Option<HostUrl>,
    /// Directory for the control plane's snapshot files
    #[arg(
        long,
        env = "KVTOOL_SHARD_SNAPSHOT_DIR",
        hide_env_values = true,
        value_name = "DIR"
    )]
    snapshot_dir: Option<PathBuf>,
    /// YAML file with the tokens and certificates of clients
    ///
    /// The file has a list named `clients`. Each entry has a `role` (read, write or admin), and
    /// either a bearer `token` or the `common-name` of a client certificate. All other callers are
    /// rejected. The file does not protect the master and the groups, so the gateway logs a warning
    /// for each one that serves anonymous clients.
    #[arg(
        long,
        env = "KVTOOL_SHARD_AUTH_FILE",
        hide_env_values = true,
        value_name = "FILE"
    )]
    auth_file: Option<PathBuf>,
    /// Host names that REST requests may use, comma-separated, or *
    ///
    /// IP addresses and localhost are always allowed. Other names are rejected by default, so that a
    /// web page cannot reach the gateway through DNS rebinding.
    #[arg(
        long,
        env = "KVTOOL_SHARD_ALLOWED_HOSTS",
        hide_env_values = true,
        value_name = "HOSTS"
    )]
    allowed_hosts: Option<String>,
    /// YAML file with the stages that writes pass through
    ///
    /// The file has a list named `stages`, of timestamp, filter, enrich, sanitize and rate-limit.
    #[arg(
        long,
        env = "KVTOOL_SHARD_PIPELINE",
        hide_env_values = true,
        value_name = "FILE"
    )]
    pipeline: Option<PathBuf>,
    /// Server certificate (PEM), required for https
    #[arg(
        long,
        env = "KVTOOL_SHARD_CERT_FILE",
        hide_env_values = true,
        value_name = "FILE",
        requires = "key_file"
    )]
    cert_file: Option<PathBuf>,
    /// Private key for --cert-file (PEM)
    #[arg(
        long,
        env = "KVTOOL_SHARD_KEY_FILE",
        hide_env_values = true,
        value_name = "FILE",
        requires = "cert_file"
    )]
    key_file: Option<PathBuf>,
    /// CA certificates for verifying clients (PEM)
    ///
    /// When this is set, every client of an https URL must present a certificate signed by one of
    /// these CAs.
    #[arg(
        long,
        env = "KVTOOL_SHARD_TRUSTED_CA_FILE",
        hide_env_values = true,
        value_name = "FILE",
        requires = "cert_file"
    )]
    trusted_ca_file: Option<PathBuf>,
    #[command(flatten)]
    client: ClientArgs,
}

pub(super) async fn run(args: ServeArgs) -> Result<()> {
    logging::start(&Log {
        level: Level::INFO,
        json: false,
        outputs: [Output::Stderr].into(),
    })?;

    let tls = args.cert_file.zip(args.key_file);
    let tls = tls.map(|(certificate, key)| tls::Options {
        certificate,
        key,
        authorities: args.trusted_ca_file,
        ..tls::Options::default()
    });
    let uses_tls = args.listen_url.tls || args.control_url.as_ref().is_some_and(|url| url.tls);
    if uses_tls && tls.is_none() {
        return Err(UsageError::new("https needs --cert-file and --key-file").into());
    }
    if !uses_tls && tls.is_some() {
        let problem = "--cert-file has no effect: use https in --listen-url or --control-url";
        return Err(UsageError::new(problem).into());
    }

    let flags = ServiceFlags {
        prefix: "",
        auth_file: args.auth_file.as_deref(),
        allowed_hosts: args.allowed_hosts.as_deref(),
        pipeline: args.pipeline.as_deref(),
        control_url: args.control_url,
        snapshot_dir: args.snapshot_dir.as_deref(),
        tls,
    };
    let settings = flags.validate()?;

    // A gateway has the default stream limit and keepalive of a server.
    let limits = Settings::validate(&Layers::of(|_| None))?.limits(usize::MAX);
    serve_gateway(args.client, args.listen_url, settings, limits).await
}
