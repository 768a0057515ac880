//! The exit codes of the command line, and the errors that only a command has.

use super::Error;
use crate::advice::Explanation;
use crate::store::StoreError;
use tonic::Code;

/// Exit code for any failure without a more specific code.
pub const EXIT_FAILURE: u8 = 1;
/// Exit code for invalid flags, arguments, settings or requests.
pub const EXIT_USAGE: u8 = 2;
/// Exit code when no server is reachable or the server is temporarily unavailable.
pub const EXIT_UNAVAILABLE: u8 = 3;
/// Exit code when the server rejects a request, for example for compacted, missing or forbidden
/// data.
pub const EXIT_REFUSED: u8 = 4;
/// Exit code when the data is corrupt or has a newer format.
pub const EXIT_DATA: u8 = 5;
/// Exit code when the user interrupts the command.
pub const EXIT_INTERRUPTED: u8 = 130;

/// Returns the exit code for a gRPC status code.
pub fn exit_code(code: Code) -> u8 {
    match code {
        Code::Ok => 0,
        Code::InvalidArgument => EXIT_USAGE,
        Code::Unavailable | Code::DeadlineExceeded => EXIT_UNAVAILABLE,
        Code::OutOfRange
        | Code::NotFound
        | Code::FailedPrecondition
        | Code::PermissionDenied
        | Code::Unauthenticated
        | Code::ResourceExhausted
        | Code::Unimplemented => EXIT_REFUSED,
        Code::DataLoss => EXIT_DATA,
        _ => EXIT_FAILURE,
    }
}

impl Error {
    /// Returns the exit code of a command that fails with this error.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Store(StoreError::Fatal(_) | StoreError::Removed(_)) => EXIT_FAILURE,
            error => exit_code(error.code()),
        }
    }
}

/// Invalid flags or arguments. No request was sent.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct UsageError(pub(crate) Explanation);

impl UsageError {
    /// Creates a usage error with this message.
    pub fn new(message: impl Into<String>) -> Self {
        Self(Explanation::from(message.into()))
    }
}

/// The command received SIGINT or SIGTERM, or lost its terminal.
#[derive(Debug, thiserror::Error)]
#[error("interrupted")]
pub struct Interrupted;
