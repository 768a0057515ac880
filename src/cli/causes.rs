//! Names the cause when a command meets a sick cluster.

use super::exit::is_unavailable;
use crate::client::ConnectError;
use crate::client::diagnosis::cause;
use crate::client::errors::error_message;
use crate::error::Error;
use crate::output::progress;
use anyhow::Result;
use std::time::Duration;
use tonic::Status;

/// How long a command runs before its server is probed.
const PROBE_DELAY: Duration = Duration::from_secs(1);

/// Warns if the command is waiting for a sick server. The command continues, because an election
/// may end in time, and some requests need no quorum.
pub(super) async fn warn_early() {
    tokio::time::sleep(PROBE_DELAY).await;
    if let Some(cause) = cause(false).await {
        progress::warn(cause);
    }
}

/// Adds the cause to an error that shows only a symptom.
pub(super) async fn explain(outcome: Result<()>) -> Result<()> {
    let Err(error) = outcome else { return Ok(()) };

    let is_full =
        |status: &Status| Error::relayed(status.code(), status.message()) == Error::NoSpace;
    if error.downcast_ref().is_some_and(is_full) {
        return Err(error.context("the cluster is full (NOSPACE), and `kvtool doctor` shows why"));
    }

    if is_unavailable(&error)
        && let Some(cause) = cause(true).await
    {
        progress::note(error_message(&error));
        return Err(ConnectError::new(cause).into());
    }
    Err(error)
}
