//! The gRPC code and the HTTP status of each error.

use super::Error;
use crate::store::StoreError;
use tonic::{Code, Status};

impl Error {
    /// Returns the gRPC status code that etcd clients expect for this error.
    pub fn code(&self) -> Code {
        match self {
            Self::EmptyKey
            | Self::KeyNotFound
            | Self::ValueProvided
            | Self::LeaseProvided
            | Self::TooManyOps
            | Self::DuplicateKey
            | Self::InvalidSortOption
            | Self::InvalidClientApiVersion
            | Self::RequestTooLarge
            | Self::RoleTooLarge { .. }
            | Self::MemberBadUrls
            | Self::WrongDowngradeVersion
            | Self::InvalidDowngradeTarget
            | Self::UserEmpty
            | Self::RoleEmpty
            | Self::PermissionNotGiven
            | Self::AuthFailed
            | Self::InvalidAuthMgmt
            | Self::AuthOldRevision => Code::InvalidArgument,
            Self::Compacted | Self::FutureRevision | Self::LeaseTtlTooLarge => Code::OutOfRange,
            Self::LeaseNotFound | Self::MemberNotFound | Self::InstanceNotFound => Code::NotFound,
            Self::InstanceExists
            | Self::InstanceInUse
            | Self::InstanceSuspended
            | Self::TooManyChanges
            | Self::Standby
            | Self::StandbyBehind
            | Self::NotConverted(_)
            | Self::NotStandby
            | Self::Diverged
            | Self::LeaseExists
            | Self::MemberExists
            | Self::OutOfReach
            | Self::PeerUrlExists
            | Self::TooManyLearners
            | Self::MemberNotLearner
            | Self::LearnerNotReady
            | Self::NotSupportedForLearner
            | Self::NotLeader
            | Self::BadLeaderTransferee
            | Self::DowngradeInProcess
            | Self::AuthNotEnabled
            | Self::RootUserNotExist
            | Self::RootRoleNotExist
            | Self::UserExists
            | Self::UserNotFound
            | Self::RoleExists
            | Self::RoleNotFound
            | Self::RoleNotGranted
            | Self::PermissionNotGranted => Code::FailedPrecondition,
            Self::PermissionDenied
            | Self::NoInstance
            | Self::InstanceNotSelectable
            | Self::TenantDenied => Code::PermissionDenied,
            Self::InvalidAuthToken => Code::Unauthenticated,
            // The two snapshot errors are transient, but must not be Unavailable: etcd clients
            // would retry the snapshot forever.
            Self::NoSpace
            | Self::TooManyAlarms
            | Self::SnapshotUnwritten(_)
            | Self::MemoryLimit
            | Self::ReadTooLarge { .. }
            | Self::AnswerTooLarge { .. } => Code::ResourceExhausted,
            // etcd sends `TooManyRequests` and `NotEnoughStarted` as Unknown, although its client
            // library declares other codes for them. It assigns no code to the rest of this group.
            Self::TooManyRequests
            | Self::NotEnoughStarted
            | Self::UnknownMethod
            | Self::NoPasswordUser
            | Self::PasswordTooLong
            | Self::VerifyOnly
            | Self::SessionExpired
            | Self::NotElected
            | Self::NobodyElected
            | Self::NoLeaderKey => Code::Unknown,
            Self::Corrupt
            | Self::CorruptRecord { .. }
            | Self::NewerFormat { .. }
            | Self::UnreleasedFormat { .. } => Code::DataLoss,
            // A client should retry these. After Unavailable, an etcd client reopens its watch
            // stream, whereas it cancels its watchers on most other codes.
            Self::TooManyInstances
            | Self::Timeout
            | Self::LeaderLost
            | Self::NoLeader
            | Self::LeaderChanged
            | Self::UnhealthyCluster
            | Self::LeaderTransferTimeout
            | Self::NotDeleted
            | Self::InstanceDeleted
            | Self::InstanceRestored
            | Self::SourceUnreachable
            | Self::Stopped => Code::Unavailable,
            Self::Relayed { code, .. } => *code,
            Self::WatchCanceled => Code::Cancelled,
            Self::Unsupported(_) => Code::Unimplemented,
            Self::Store(error) => match error {
                StoreError::ViewExpired
                | StoreError::Unavailable(_)
                | StoreError::Fatal(_)
                | StoreError::Removed(_) => Code::Unavailable,
                StoreError::Unreadable(_) => Code::DataLoss,
            },
        }
    }

    /// Returns the HTTP status code for this error.
    pub fn http_status(&self) -> u16 {
        // etcd sends this error as Unknown, so the gRPC code does not identify it.
        if matches!(self, Self::TooManyRequests) {
            return 429;
        }

        match self.code() {
            Code::InvalidArgument | Code::FailedPrecondition | Code::OutOfRange => 400,
            Code::Unauthenticated => 401,
            Code::PermissionDenied => 403,
            Code::NotFound => 404,
            Code::Cancelled => 499,
            Code::ResourceExhausted => 429,
            Code::Unimplemented => 501,
            Code::Unavailable => 503,
            Code::DeadlineExceeded => 504,
            _ => 500,
        }
    }
}

/// The message that clients receive when the store has failed.
const STORE_FAILED: &str = "etcdserver: the store has failed, the server's log says why";

impl From<Error> for Status {
    fn from(error: Error) -> Self {
        match error {
            // The reason may contain local paths, so it is only logged.
            Error::Store(StoreError::Fatal(_) | StoreError::Unreadable(_)) => {
                Status::new(error.code(), STORE_FAILED)
            }
            error => error.explanation().to_status(error.code()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::EXIT_FAILURE;

    #[test]
    fn store_paths_are_hidden_from_clients() {
        let error = Error::Store(StoreError::Fatal("the disk of /srv/secret is full".into()));
        assert_eq!(error.exit_code(), EXIT_FAILURE);
        let status = Status::from(error);
        assert_eq!(status.code(), Code::Unavailable);
        assert!(!status.message().contains("secret"), "{status}");
    }

    #[test]
    fn member_removal_is_reported_to_clients() {
        let reason = StoreError::Removed(7);
        let status = Status::from(Error::Store(reason.clone()));
        assert_eq!(status.code(), Error::Stopped.code());
        assert_eq!(status.message(), reason.to_string());
    }
}
