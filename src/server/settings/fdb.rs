//! The settings of the connection to FoundationDB.

use super::table::*;
use super::{FdbArgs, Layers};
use crate::error::UsageError;
use crate::store::fdb;

impl FdbArgs {
    /// Validates these flags and their environment variables, for subcommands that take no other
    /// server settings.
    ///
    /// # Errors
    ///
    /// Fails if a value is invalid or two settings conflict.
    pub fn options(&self) -> Result<fdb::Options, UsageError> {
        foundationdb(&Layers::of_process(&self.0, None)?)
    }
}

/// Returns the FoundationDB cluster and client library options.
pub(super) fn foundationdb(layers: &Layers) -> Result<fdb::Options, UsageError> {
    let connection_string = layers.value(FDB_CONNECTION_STRING)?;
    let cluster_file = layers.value(FDB_CLUSTER_FILE)?;
    if connection_string.is_some() && cluster_file.is_some() {
        return Err(layers
            .get(FDB_CONNECTION_STRING)
            .refuse("conflicts with --fdb-cluster-file: set only one of them"));
    }

    Ok(fdb::Options {
        library: layers.value(FDB_CLIENT_LIBRARY)?,
        cluster_file,
        connection_string,
        tls: fdb::Tls {
            certificate_file: layers.value(FDB_TLS_CERTIFICATE_FILE)?,
            key_file: layers.value(FDB_TLS_KEY_FILE)?,
            ca_file: layers.value(FDB_TLS_CA_FILE)?,
            verify_peers: layers.value(FDB_TLS_VERIFY_PEERS)?,
        },
        trace_dir: layers.value(FDB_TRACE_DIR)?,
        external_client_dir: layers.value(FDB_EXTERNAL_CLIENT_DIR)?,
        tag: layers.value(FDB_TRANSACTION_TAG)?,
        batch_priority: layers.value(FDB_PRIORITY)?,
    })
}

/// Returns whether FoundationDB measures the load of the transaction tag.
pub(super) fn reports_load(layers: &Layers) -> Result<bool, UsageError> {
    let reports_load = layers.value(FDB_AUTO_THROTTLE)?;
    if reports_load && layers.get(FDB_TRANSACTION_TAG).text.is_empty() {
        return Err(layers
            .get(FDB_AUTO_THROTTLE)
            .refuse("requires --fdb-transaction-tag"));
    }
    Ok(reports_load)
}
