//! Logging settings.

use super::layers::Layers;
use super::table::{LOG_FORMAT, LOG_LEVEL, LOG_OUTPUTS};
use super::values::Output;
use crate::error::UsageError;
use std::collections::BTreeSet;

/// The log level, format and destinations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Log {
    /// The minimum level to log.
    pub level: tracing::Level,
    /// Whether to write one JSON object per line.
    pub json: bool,
    /// The destinations. Each receives every line.
    pub outputs: BTreeSet<Output>,
}

impl Log {
    /// Validates the logging settings.
    ///
    /// # Errors
    ///
    /// Fails if the level, the format or an output is invalid.
    pub fn validate(layers: &Layers) -> Result<Self, UsageError> {
        Ok(Self {
            level: layers.value(LOG_LEVEL)?,
            json: layers.value(LOG_FORMAT)?,
            outputs: layers.value(LOG_OUTPUTS)?,
        })
    }
}
