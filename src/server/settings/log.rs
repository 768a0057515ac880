//! Logging settings.

use super::layers::Layers;
use super::parse;
use crate::error::UsageError;
use std::collections::BTreeSet;
use std::path::PathBuf;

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

/// A log destination.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Output {
    /// Standard error.
    Stderr,
    /// Standard output.
    Stdout,
    /// A file, opened for appending.
    File(PathBuf),
}

impl Log {
    /// Validates the logging settings.
    ///
    /// # Errors
    ///
    /// Fails if the level, the format or an output is invalid.
    pub fn validate(layers: &Layers) -> Result<Self, UsageError> {
        Ok(Self {
            level: parse(layers.get("log-level"), log_level)?,
            json: parse(layers.get("log-format"), |format| match format {
                "json" => Ok(true),
                "console" => Ok(false),
                _ => Err("the log format must be console or json"),
            })?,
            outputs: parse(layers.get("log-outputs"), log_outputs)?,
        })
    }
}

fn log_level(text: &str) -> Result<tracing::Level, &'static str> {
    // As in etcd, the level is case-insensitive.
    match text.to_ascii_lowercase().as_str() {
        "warning" => Ok(tracing::Level::WARN),
        "debug" | "info" | "warn" | "error" => text.parse().map_err(|_| "not a log level"),
        // etcd uses these levels for messages that terminate the process.
        "dpanic" | "panic" | "fatal" => Ok(tracing::Level::ERROR),
        _ => Err("the log level must be debug, info, warn or error"),
    }
}

fn log_outputs(text: &str) -> Result<BTreeSet<Output>, &'static str> {
    let output = |name: &str| match name {
        // systemd copies a service's standard error to the journal.
        "default" | "stderr" | "systemd/journal" => Ok(Output::Stderr),
        "stdout" => Ok(Output::Stdout),
        "" => Err("expected a comma-separated list of stderr, stdout or file paths"),
        path => Ok(Output::File(path.into())),
    };
    text.split(',').map(|name| output(name.trim())).collect()
}
