//! Recognizes the errors that another server sends.

use super::Error;
use tonic::Code;

/// The errors without payload that a write or a command can get. [`Error::relayed`] recognizes them
/// by code and message, so their messages are part of the peer protocol.
const RECOGNIZED: &[Error] = &[
    Error::EmptyKey,
    Error::KeyNotFound,
    Error::ValueProvided,
    Error::LeaseProvided,
    Error::TooManyOps,
    Error::DuplicateKey,
    Error::InvalidSortOption,
    Error::RequestTooLarge,
    Error::TooManyChanges,
    Error::Compacted,
    Error::FutureRevision,
    Error::LeaseTtlTooLarge,
    Error::LeaseNotFound,
    Error::LeaseExists,
    Error::NoSpace,
    Error::Corrupt,
    Error::TooManyRequests,
    Error::TooManyAlarms,
    Error::Timeout,
    Error::LeaderLost,
    Error::NoLeader,
    Error::LeaderChanged,
    Error::DowngradeInProcess,
    Error::AuthNotEnabled,
    Error::RootUserNotExist,
    Error::RootRoleNotExist,
    Error::UserEmpty,
    Error::UserExists,
    Error::UserNotFound,
    Error::RoleEmpty,
    Error::RoleExists,
    Error::RoleNotFound,
    Error::RoleNotGranted,
    Error::PermissionNotGranted,
    Error::PermissionNotGiven,
    Error::PermissionDenied,
    Error::AuthFailed,
    Error::NoPasswordUser,
    Error::PasswordTooLong,
    Error::InvalidAuthToken,
    Error::InvalidAuthMgmt,
    Error::AuthOldRevision,
    Error::VerifyOnly,
    Error::NotLeader,
    Error::NotStandby,
    Error::UnhealthyCluster,
    Error::MemberNotFound,
    Error::MemoryLimit,
    Error::InstanceExists,
];

impl Error {
    /// Returns the error that corresponds to a gRPC status received from another server.
    pub fn relayed(code: Code, text: &str) -> Self {
        let recognized = RECOGNIZED
            .iter()
            .find(|error| error.code() == code && error.to_string() == text);
        recognized.cloned().unwrap_or_else(|| Self::Relayed {
            code,
            text: text.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::StoreError;
    use tonic::Status;

    #[test]
    fn errors_survive_relaying_between_servers() {
        let relay = |error: &Error| {
            let status = Status::from(error.clone());
            Error::relayed(status.code(), status.message())
        };
        for error in RECOGNIZED {
            assert_eq!(&relay(error), error);
        }
        let unnamed = [
            Error::Store(StoreError::Unavailable("injected".into())),
            Error::Store(StoreError::Fatal("the disk of /srv/secret is full".into())),
            Error::Unsupported("not in this version"),
        ];
        for error in unnamed {
            let sent = Status::from(error.clone());
            let relayed = Status::from(relay(&error));
            assert_eq!(
                (relayed.code(), relayed.message()),
                (sent.code(), sent.message())
            );
        }
    }

    /// A server rebuilds a forwarded error from its text, also when the leader runs another release.
    #[test]
    fn forwarded_errors_keep_their_released_texts() {
        let texts: Vec<_> = RECOGNIZED.iter().map(Error::to_string).collect();
        for released in include_str!("../../tests/released/6bc1a0a/forwarded-errors.txt").lines() {
            assert!(texts.iter().any(|text| text == released), "{released}");
        }
    }
}
