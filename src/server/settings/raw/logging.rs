//! The flags for the log and the audit log.

use clap::Args;
use serde::Serialize;

/// What is logged, and where.
#[derive(Debug, Default, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct LoggingFlags {
    /// Minimum log level [default: info]
    #[arg(long, value_parser = ["debug", "info", "warn", "error"], help_heading = "Logging")]
    log_level: Option<String>,
    /// Log requests slower than this [default: 300ms]
    ///
    /// At most ten such warnings are logged per second.
    #[arg(long, value_name = "DURATION", help_heading = "Logging")]
    warning_unary_request_duration: Option<String>,
    /// Log format [default: console]
    #[arg(long, value_parser = ["console", "json"], help_heading = "Logging")]
    log_format: Option<String>,
    /// Log destinations [default: stderr]
    ///
    /// A comma-separated list of stderr, stdout and file paths.
    #[arg(long, value_name = "OUTPUTS", help_heading = "Logging")]
    log_outputs: Option<String>,
    /// File for one JSON line about each write of a client
    ///
    /// Changes of users, roles and members, and snapshots, get a line too. A line says who did what
    /// at which revision, and never holds a value or a password. The file is reopened after it has
    /// been renamed or deleted. The names stdout and stderr stand for those streams.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, help_heading = "Logging")]
    audit_log: Option<String>,
}
