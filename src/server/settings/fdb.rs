//! FoundationDB connection flags, shared by several subcommands.

use super::{Layers, RawSettings, parse};
use crate::error::UsageError;
use crate::store::fdb;
use clap::Args;
use serde::Serialize;
use std::path::PathBuf;

/// The FoundationDB flags before validation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct FdbArgs {
    /// Path to the FoundationDB cluster file
    ///
    /// Defaults to the FDB_CLUSTER_FILE variable, then fdb.cluster in the working directory, then
    /// /etc/foundationdb/fdb.cluster.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "FoundationDB")]
    fdb_cluster_file: Option<String>,
    /// Connection string to use instead of a cluster file
    ///
    /// The format is DESCRIPTION:ID@HOST:PORT,...
    #[arg(long, value_name = "STRING", help_heading = "FoundationDB")]
    pub(super) fdb_connection_string: Option<String>,
    /// Client library, version 7.1 or later
    ///
    /// Defaults to libfdb_c.so on the system library path.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "FoundationDB")]
    fdb_client_library: Option<String>,
    /// Directory of client libraries for other versions
    ///
    /// The multi-version client uses the library that matches the cluster.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, help_heading = "FoundationDB")]
    fdb_external_client_dir: Option<String>,
    /// TLS certificate for FoundationDB (PEM)
    ///
    /// Defaults to the FDB_TLS_CERTIFICATE_FILE variable.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "FoundationDB")]
    fdb_tls_certificate_file: Option<String>,
    /// Private key for --fdb-tls-certificate-file (PEM)
    ///
    /// Defaults to the FDB_TLS_KEY_FILE variable. The key's password is read from FDB_TLS_PASSWORD.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "FoundationDB")]
    fdb_tls_key_file: Option<String>,
    /// CA certificates for verifying FoundationDB (PEM)
    ///
    /// Defaults to the FDB_TLS_CA_FILE variable.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "FoundationDB")]
    fdb_tls_ca_file: Option<String>,
    /// Peer verification rule, in FoundationDB's syntax
    ///
    /// Defaults to the FDB_TLS_VERIFY_PEERS variable.
    #[arg(long, value_name = "RULE", help_heading = "FoundationDB")]
    fdb_tls_verify_peers: Option<String>,
    /// Write client trace logs to this directory
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, help_heading = "FoundationDB")]
    fdb_trace_dir: Option<String>,
    /// Transaction tag for throttling and quotas
    ///
    /// Applies to all transactions except leader heartbeats.
    #[arg(long, value_name = "TAG", help_heading = "FoundationDB")]
    fdb_transaction_tag: Option<String>,
    /// Transaction priority [default: default]
    ///
    /// Applies to all transactions except leader heartbeats. Batch transactions yield to other
    /// work, and may stall completely when a machine fails.
    #[arg(long, value_parser = ["default", "batch"], help_heading = "FoundationDB")]
    fdb_priority: Option<String>,
}

impl FdbArgs {
    /// Validates these flags and their environment variables, for subcommands that take no other
    /// server settings.
    ///
    /// # Errors
    ///
    /// Fails if a value is invalid or two settings conflict.
    pub fn options(&self) -> Result<fdb::Options, UsageError> {
        let flags = RawSettings::from_backend(None, None, self.clone());
        foundationdb(&Layers::of_process(&flags, None)?)
    }
}

/// Returns the FoundationDB cluster and client library options.
pub(super) fn foundationdb(layers: &Layers) -> Result<fdb::Options, UsageError> {
    let text = |key| Some(layers.get(key).text.clone()).filter(|text| !text.is_empty());
    let path = |key| text(key).map(PathBuf::from);

    let connection_string = text("fdb-connection-string");
    let cluster_file = path("fdb-cluster-file");
    if connection_string.is_some() && cluster_file.is_some() {
        return Err(layers
            .get("fdb-connection-string")
            .refuse("conflicts with --fdb-cluster-file: set only one of them"));
    }

    Ok(fdb::Options {
        library: path("fdb-client-library"),
        cluster_file,
        connection_string,
        tls: fdb::Tls {
            certificate_file: path("fdb-tls-certificate-file"),
            key_file: path("fdb-tls-key-file"),
            ca_file: path("fdb-tls-ca-file"),
            verify_peers: text("fdb-tls-verify-peers"),
        },
        trace_dir: path("fdb-trace-dir"),
        external_client_dir: path("fdb-external-client-dir"),
        tag: text("fdb-transaction-tag"),
        batch_priority: parse(layers.get("fdb-priority"), |priority| match priority {
            "default" => Ok(false),
            "batch" => Ok(true),
            _ => Err("the priority must be default or batch"),
        })?,
    })
}

/// Returns whether FoundationDB measures the load of the transaction tag.
pub(super) fn reports_load(layers: &Layers) -> Result<bool, UsageError> {
    let setting = layers.get("fdb-auto-throttle");
    let reports_load: bool = parse(setting, str::parse)?;
    if reports_load && layers.get("fdb-transaction-tag").text.is_empty() {
        return Err(setting.refuse("requires --fdb-transaction-tag"));
    }
    Ok(reports_load)
}
