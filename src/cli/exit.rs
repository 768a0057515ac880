//! Error reporting for commands: the message on stderr and the exit code.

use super::advice;
use crate::advice::Explanation;
use crate::client::errors::{advice_of, error_message};
use crate::client::{ConnectError, is_too_many};
use crate::copy::upstream::SourceError;
use crate::error::retry::{broken_connection, timed_out};
use crate::error::{self, EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_UNAVAILABLE, EXIT_USAGE};
pub(crate) use crate::error::{Interrupted, UsageError};
use crate::output::terminal;
use std::error::Error as StdError;
use std::io::{self, Write};
use std::process::ExitCode;
use tonic::{Code, Status};

/// The exit code section of the help.
pub const EXIT_CODES_HELP: &str = "\
Exit codes:
  0    success
  1    other failure
  2    invalid flags, arguments or request
  3    no server is reachable, or the server is unavailable
  4    request rejected: compacted, not found, permission denied or unsupported
  5    the data is corrupt or has a newer format
  130  interrupted";

/// Prints the error, if any, and returns the exit code.
pub(crate) fn report(result: anyhow::Result<()>) -> ExitCode {
    ExitCode::from(print_error(result, None))
}

/// Like [`report`], but returns the exit code as a number. `flags` complete the commands of any
/// advice in the error.
pub(super) fn print_error(result: anyhow::Result<()>, flags: Option<&[String]>) -> u8 {
    let Err(error) = result else {
        return 0;
    };
    let code = exit_code(&error);
    if code != 0 {
        let message = format!("kvtool: {}", error_message(&error));
        let advice = error
            .chain()
            .find_map(|cause| match cause.downcast_ref::<SourceError>() {
                Some(error) => error.advice(),
                None => advice_of(cause),
            });
        let shown = advice::show(
            &Explanation::new(message, &advice),
            flags,
            terminal::stderr_width(),
        );
        // The write fails if the terminal is gone, and there is nowhere to report that.
        let _ = writeln!(io::stderr(), "{shown}");
    }
    code
}

/// Returns whether the error means that no server was reachable or available.
pub(super) fn is_unavailable(error: &anyhow::Error) -> bool {
    exit_code(error) == EXIT_UNAVAILABLE
}

/// Returns the exit code of the first cause in the chain that has one.
pub(super) fn exit_code(error: &anyhow::Error) -> u8 {
    error.chain().find_map(code_of).unwrap_or(EXIT_FAILURE)
}

/// Returns the exit code for one cause in an error's chain, or `None` if that cause has none.
fn code_of(cause: &(dyn StdError + 'static)) -> Option<u8> {
    if let Some(error) = cause.downcast_ref::<SourceError>() {
        // The chain of causes skips the errors that these variants hold.
        return match error.root() {
            SourceError::WatchFailed(cause) => code_of(&**cause),
            SourceError::Status(status) => code_of(status),
            SourceError::Connect(error) => code_of(error),
            SourceError::Local(error) => code_of(error),
            SourceError::Usage(error) => code_of(error),
            SourceError::Other(error) => code_of(&**error),
            _ => None,
        };
    }

    if let Some(error) = cause.downcast_ref::<io::Error>() {
        // It is no failure if the reader of stdout has had enough, as `head` does. But a socket or
        // another pipe that breaks gives the same error, and there the work is not done.
        let is_broken_pipe = error.kind() == io::ErrorKind::BrokenPipe;
        return (is_broken_pipe && terminal::is_stdout_closed()).then_some(0);
    }

    if let Some(status) = cause.downcast_ref::<Status>() {
        // etcd returns some rejections with the code Unknown.
        let is_refusal = status.message().starts_with("etcdserver: ");
        return Some(match status.code() {
            _ if broken_connection(status) || timed_out(status) => EXIT_UNAVAILABLE,
            _ if is_too_many(status) => EXIT_UNAVAILABLE,
            Code::Unknown if is_refusal => error::exit_code(Code::FailedPrecondition),
            code => error::exit_code(code),
        });
    }

    if let Some(error) = cause.downcast_ref::<error::Error>() {
        return Some(error.exit_code());
    }
    #[cfg(feature = "backup")]
    if let Some(error) = cause.downcast_ref::<crate::copy::backup::ArchiveError>() {
        return Some(error.exit_code());
    }

    if cause.is::<UsageError>() {
        return Some(EXIT_USAGE);
    }
    if cause.is::<ConnectError>() {
        return Some(EXIT_UNAVAILABLE);
    }
    cause.is::<Interrupted>().then_some(EXIT_INTERRUPTED)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::errors::status_message;
    use anyhow::{Context, anyhow};

    fn code(error: impl Into<anyhow::Error>) -> u8 {
        exit_code(&error.into())
    }

    #[test]
    fn nested_causes_determine_the_exit_code() {
        let status = Err::<(), _>(Status::out_of_range("etcdserver: mvcc: compacted"));
        let error = status.context("reading").context("dump").unwrap_err();
        assert_eq!(exit_code(&error), error::EXIT_REFUSED);
        assert_eq!(
            error_message(&error),
            "dump: reading: etcdserver: mvcc: compacted"
        );
        assert_eq!(code(UsageError::new("x")), EXIT_USAGE);
        assert_eq!(code(Interrupted), EXIT_INTERRUPTED);
        assert_eq!(code(error::Error::Corrupt), error::EXIT_DATA);
        assert_eq!(code(anyhow!("x")), EXIT_FAILURE);
    }

    #[test]
    fn error_of_an_upstream_keeps_the_code_and_message_of_its_cause() {
        let causes: [fn() -> anyhow::Error; 7] = [
            || Status::out_of_range("etcdserver: mvcc: compacted").into(),
            || Status::from(h2::Error::from(h2::Reason::PROTOCOL_ERROR)).into(),
            || ConnectError::new("x").into(),
            || UsageError::new("x").into(),
            || error::Error::Corrupt.into(),
            || Interrupted.into(),
            || anyhow!("x"),
        ];
        let outcome = |error: anyhow::Error| (exit_code(&error), error_message(&error));
        for cause in causes {
            let typed = || SourceError::from(cause());
            assert_eq!(outcome(typed().into()), outcome(cause()));
            let nested = || cause().context("a").context("b");
            assert_eq!(
                outcome(SourceError::from(nested()).into()),
                outcome(nested())
            );
            let watch = SourceError::WatchFailed(Box::new(typed()));
            assert_eq!(
                outcome(watch.into()),
                outcome(cause().context("the watch failed"))
            );
        }
    }

    #[test]
    fn io_errors_fail_while_stdout_is_open() {
        for kind in [io::ErrorKind::BrokenPipe, io::ErrorKind::StorageFull] {
            assert_eq!(code(io::Error::from(kind)), EXIT_FAILURE);
        }
    }

    #[test]
    fn server_cancellation_is_reported_as_a_timeout() {
        let status = |reason: h2::Reason| Status::from(h2::Error::from(reason));
        let given_up = status(h2::Reason::CANCEL);
        assert!(status_message(&given_up).starts_with("request timed out"));
        assert_eq!(code(given_up), EXIT_UNAVAILABLE);
        let broken = status_message(&status(h2::Reason::PROTOCOL_ERROR));
        assert!(broken.starts_with("the connection broke"), "{broken}");
    }

    #[test]
    fn status_without_a_message_shows_its_code() {
        assert!(status_message(&Status::new(Code::Internal, "")).contains("nternal"));
    }
}
