//! Errors, and the exit codes of the command line.

// - `status`: the gRPC code and the HTTP status of each error.
// - `relay`: recognizes the errors that another server sends.
// - `exit`: the exit codes, and the errors that only a command has.
//
// Messages copied from etcd must not change, because etcd clients match on them.

mod exit;
mod relay;
pub(crate) mod retry;
mod status;

pub use exit::{
    EXIT_DATA, EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_REFUSED, EXIT_UNAVAILABLE, EXIT_USAGE,
    UsageError,
};
pub(crate) use exit::{Interrupted, exit_code};

use crate::advice::Explanation;
use crate::store::raft::{NotChanged, Refused};
use crate::store::{ApplyError, StoreError};
use std::sync::Arc;
use tonic::Code;

/// The reason with which a watcher is canceled if the history that it needs is corrupt. The response
/// otherwise looks like that after a compaction, so that etcd's clients list the keys again.
pub(crate) const HISTORY_CORRUPT: &str =
    "the history is corrupt; the server's log says how to recover";

/// `Result` with kvtool's [`Error`].
pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// An error from a request, from startup or from a background job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Error {
    /// The request has no key.
    #[error("etcdserver: key is not provided")]
    EmptyKey,
    /// `ignore_value` or `ignore_lease` on a key that does not exist, or an empty operation.
    #[error("etcdserver: key not found")]
    KeyNotFound,
    /// `ignore_value` together with a value.
    #[error("etcdserver: value is provided")]
    ValueProvided,
    /// `ignore_lease` together with a lease.
    #[error("etcdserver: lease is provided")]
    LeaseProvided,
    /// A transaction holds more compares or operations than `--max-txn-ops`.
    #[error("etcdserver: too many operations in txn request")]
    TooManyOps,
    /// One transaction writes a key twice.
    #[error("etcdserver: duplicate key given in txn request")]
    DuplicateKey,
    /// Unknown sort order or target.
    #[error("etcdserver: invalid sort option")]
    InvalidSortOption,
    /// The `client-api-version` metadata is not valid text.
    #[error("etcdserver: invalid client api version")]
    InvalidClientApiVersion,
    /// The request is larger than `--max-request-bytes`.
    #[error("etcdserver: request is too large")]
    RequestTooLarge,
    /// The role, which is stored as one record, would exceed the store's record size limit.
    #[error("the permissions of role {role:?} exceed {max} bytes: split them across several roles")]
    RoleTooLarge {
        /// The name of the role.
        role: String,
        /// The size limit in bytes.
        max: usize,
    },
    /// The changes of one revision exceed the store's batch size limit.
    #[error(
        "this changes more than fits into one revision: delete the keys in parts, or split the transaction"
    )]
    TooManyChanges,
    /// The encoded size or memory use of a response exceeds the limit.
    #[error("trying to send message larger than max ({bytes} vs. {max})")]
    AnswerTooLarge {
        /// The response size in bytes.
        bytes: usize,
        /// The size limit in bytes.
        max: usize,
    },
    /// A write was sent to a standby that is not a proxy.
    #[error("this server is a read-only standby: write to its source, or run `kvtool promote`")]
    Standby,
    /// A standby cannot serve a linearizable read.
    #[error(
        "this standby cannot confirm that it has all writes of its source: use a serializable \
         read, or see `kvtool status`"
    )]
    StandbyBehind,
    /// A proxy did not send a request, because it has no connection to its source.
    #[error("this standby cannot reach its source: see `kvtool status`")]
    SourceUnreachable,
    /// A request for a standby was sent to another keyspace.
    #[error("this server is not a standby: start one with `kvtool serve --follow`")]
    NotStandby,
    /// The changes of the source do not continue its copy.
    #[error(
        "the copy's history differs from the source's, which may be another cluster or may have \
         been restored"
    )]
    Diverged,
    /// The server has no memory for the request at present.
    #[error("the server is at its memory limit: retry later, or raise --max-memory")]
    MemoryLimit,
    /// The result of a read needs more memory than the server has for it.
    #[error(
        "this read needs more than {} MiB of the server's memory: read the range in pages with a \
         limit, or raise --max-memory",
        max >> 20
    )]
    ReadTooLarge {
        /// The limit in bytes.
        max: usize,
    },
    /// The requested revision is older than the compacted revision.
    #[error("etcdserver: mvcc: required revision has been compacted")]
    Compacted,
    /// The requested revision has not been written yet.
    #[error("etcdserver: mvcc: required revision is a future revision")]
    FutureRevision,
    /// The lease TTL exceeds 9,000,000,000 seconds.
    #[error("etcdserver: too large lease TTL")]
    LeaseTtlTooLarge,
    /// The lease does not exist.
    #[error("etcdserver: requested lease not found")]
    LeaseNotFound,
    /// The lease ID is already in use.
    #[error("etcdserver: lease already exists")]
    LeaseExists,
    /// The NOSPACE alarm is raised.
    #[error("etcdserver: mvcc: database space exceeded")]
    NoSpace,
    /// The CORRUPT alarm is raised.
    #[error("etcdserver: corrupt cluster")]
    Corrupt,
    /// The write queue is full.
    #[error("etcdserver: too many requests")]
    TooManyRequests,
    /// The request timed out; it may still take effect.
    #[error("etcdserver: request timed out")]
    Timeout,
    /// Contact with the leader was lost after it received the request. The request may have taken
    /// effect, or may still do so.
    #[error("etcdserver: request timed out, possibly due to previous leader failure")]
    LeaderLost,
    /// There is no leader, so writes and linearizable reads are unavailable.
    #[error("etcdserver: no leader")]
    NoLeader,
    /// The leader changed while the request was in flight; it may have taken effect.
    #[error("etcdserver: leader changed")]
    LeaderChanged,
    /// The member's URLs are missing or invalid.
    #[error("etcdserver: given member URLs are invalid")]
    MemberBadUrls,
    /// No member has this ID.
    #[error("etcdserver: member not found")]
    MemberNotFound,
    /// The new member's ID is already in use.
    #[error("etcdserver: member ID already exist")]
    MemberExists,
    /// This server has no reachable peer URL, so adding a member would immediately cost the cluster
    /// its quorum.
    #[error(
        "no other member could reach this server: start it with --listen-peer-urls at an \
         address other than loopback, and set its peer URL with `kvtool member update` before \
         adding members"
    )]
    OutOfReach,
    /// Another member has one of the URLs.
    #[error("etcdserver: Peer URLs already exists")]
    PeerUrlExists,
    /// Too few members have started to form a quorum after the change.
    #[error("etcdserver: re-configuration failed due to not enough started members")]
    NotEnoughStarted,
    /// Too few members are active for the change to be safe, or another change is in progress.
    #[error("etcdserver: unhealthy cluster")]
    UnhealthyCluster,
    /// The cluster already has the maximum number of learners.
    #[error("etcdserver: too many learner members in cluster")]
    TooManyLearners,
    /// The member to promote is already a voter.
    #[error("etcdserver: can only promote a learner member")]
    MemberNotLearner,
    /// The learner lags too far behind the leader to be promoted.
    #[error("etcdserver: can only promote a learner member which is in sync with leader")]
    LearnerNotReady,
    /// A learner serves only status requests and serializable reads.
    #[error("etcdserver: rpc not supported for learner")]
    NotSupportedForLearner,
    /// Only the leader can transfer leadership.
    #[error("etcdserver: not leader")]
    NotLeader,
    /// Leadership cannot be transferred to this member.
    #[error("etcdserver: bad leader transferee")]
    BadLeaderTransferee,
    /// The leadership transfer did not complete in time.
    #[error("etcdserver: request timed out, leader transfer took too long")]
    LeaderTransferTimeout,
    /// The downgrade target is not a valid version string.
    #[error("etcdserver: wrong downgrade target version format")]
    WrongDowngradeVersion,
    /// The downgrade target is not the previous minor release.
    #[error("etcdserver: invalid downgrade target version")]
    InvalidDowngradeTarget,
    /// A downgrade is in progress.
    #[error("etcdserver: cluster has a downgrade job in progress")]
    DowngradeInProcess,
    /// The request specifies an action that this version does not know.
    #[error("etcdserver: unknown method")]
    UnknownMethod,
    /// Authentication is disabled.
    #[error("etcdserver: authentication is not enabled")]
    AuthNotEnabled,
    /// Authentication cannot be turned on without a root user.
    #[error("etcdserver: root user does not exist")]
    RootUserNotExist,
    /// Authentication cannot be turned on before the root user has the root role.
    #[error("etcdserver: root user does not have root role")]
    RootRoleNotExist,
    /// The request is unauthenticated, or its user name is empty.
    #[error("etcdserver: user name is empty")]
    UserEmpty,
    /// The user name is taken.
    #[error("etcdserver: user name already exists")]
    UserExists,
    /// The user does not exist.
    #[error("etcdserver: user name not found")]
    UserNotFound,
    /// The role name is empty.
    #[error("etcdserver: role name is empty")]
    RoleEmpty,
    /// The role name is taken.
    #[error("etcdserver: role name already exists")]
    RoleExists,
    /// The role does not exist.
    #[error("etcdserver: role name not found")]
    RoleNotFound,
    /// The user does not have the role to revoke.
    #[error("etcdserver: role is not granted to the user")]
    RoleNotGranted,
    /// The role does not have the permission to revoke.
    #[error("etcdserver: permission is not granted to the role")]
    PermissionNotGranted,
    /// The grant request contains no permission.
    #[error("etcdserver: permission not given")]
    PermissionNotGiven,
    /// The caller lacks the required permission.
    #[error("etcdserver: permission denied")]
    PermissionDenied,
    /// Wrong user name or password.
    #[error("etcdserver: authentication failed, invalid user ID or password")]
    AuthFailed,
    /// The user has no password and can authenticate only with a certificate.
    #[error("auth: authentication failed, password was given for no password user")]
    NoPasswordUser,
    /// The password exceeds bcrypt's input limit.
    #[error("bcrypt: password length exceeds 72 bytes")]
    PasswordTooLong,
    /// The token is forged, expired or stale.
    #[error("etcdserver: invalid auth token")]
    InvalidAuthToken,
    /// The change would remove root access, or the permission's key range is invalid.
    #[error("etcdserver: invalid auth management")]
    InvalidAuthMgmt,
    /// Users or roles have changed since the caller was authenticated.
    #[error("etcdserver: revision of auth store is old")]
    AuthOldRevision,
    /// The server has no key to sign tokens with.
    #[error("auth: token signing attempted with verify-only key")]
    VerifyOnly,
    /// The caller's lease expired while it was waiting for a lock.
    #[error("mutex: session is expired")]
    SessionExpired,
    /// The caller's leader key was deleted or never existed.
    #[error("election: not leader")]
    NotElected,
    /// The election has no candidates.
    #[error("election: no leader")]
    NobodyElected,
    /// The request has no leader key.
    #[error("\"leader\" field must be provided")]
    NoLeaderKey,
    /// Keyspaces are selected by client certificate, and this certificate does not name exactly
    /// one.
    #[error("the client certificate must name exactly one keyspace")]
    NoInstance,
    /// The instance does not exist.
    #[error("keyspace not found")]
    InstanceNotFound,
    /// The instance to create already exists.
    #[error("keyspace already exists")]
    InstanceExists,
    /// Another server deleted the instance while it was open. A retry opens a new, empty instance.
    #[error("the keyspace was deleted")]
    InstanceDeleted,
    /// The store holds an older state than the open instance, for example after a disk restore. A
    /// retry reopens the instance at that state.
    #[error("the keyspace was restored to an older state while it was open")]
    InstanceRestored,
    /// The instance is the server's own keyspace.
    #[error("the keyspace is in use by the server itself")]
    InstanceInUse,
    /// An operator has suspended the tenant.
    #[error("the keyspace is suspended")]
    InstanceSuspended,
    /// A request names another instance than that of its certificate or its connection.
    #[error(
        "cannot select that keyspace: only a certificate in the server's --instances-operators \
         can, with the first request of a connection"
    )]
    InstanceNotSelectable,
    /// The limit on open instances is reached, and all of them are in use.
    #[error("too many keyspaces are in use on this server: try again later")]
    TooManyInstances,
    /// The alarm limit is reached. An instance stores all alarms in one record, which every change
    /// rewrites.
    #[error("too many alarms are raised: clear some of them first")]
    TooManyAlarms,
    /// A snapshot could not be written to its file or its client. Holds the reason.
    #[error("the server cannot write the snapshot: {0}")]
    SnapshotUnwritten(Arc<str>),
    /// A defragmentation could not convert the data of an earlier release. Holds the reason.
    #[error(
        "cannot convert the data to the present layout ({0}). It is intact, and as much space as \
         possible was freed. Remove the cause, for example by growing the disk, and defragment again"
    )]
    NotConverted(Arc<str>),
    /// The leader is making no progress deleting compacted revisions.
    #[error("physical compaction is stalled on the leader; see its log")]
    NotDeleted,
    /// A tenant requested an operation that affects the whole server.
    #[error("etcdserver: permission denied")]
    TenantDenied,
    /// The server is shutting down.
    #[error("etcdserver: server stopped")]
    Stopped,
    /// The client canceled its watch stream.
    #[error("etcdserver: watch canceled")]
    WatchCanceled,
    /// The service does not support this combination of options.
    #[error("{0}")]
    Unsupported(&'static str),
    /// The keyspace was written by a newer kvtool.
    #[error(
        "the data has format {found}, but this kvtool supports formats up to {supported}: \
         use a newer kvtool; nothing was changed"
    )]
    NewerFormat {
        /// The format found in the data.
        found: u32,
        /// The newest format this build reads.
        supported: u32,
    },
    /// The keyspace was written by a build from before the first release.
    #[error(
        "the data has format {found}, which only builds from before kvtool 0.1.0 wrote: save a \
         snapshot with kvtool 0.8.0, and restore it; nothing was changed"
    )]
    UnreleasedFormat {
        /// The format found in the data.
        found: u32,
    },
    /// A stored record cannot be decoded.
    #[error("corrupted record in subspace '{subspace}': {detail}")]
    CorruptRecord {
        /// The one-letter subspace of the record.
        subspace: char,
        /// A description of the corruption.
        detail: &'static str,
    },
    /// The underlying store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// An error from another server that matches no other variant.
    #[error("{text}")]
    Relayed {
        /// The gRPC status code that the other server sent.
        code: Code,
        /// The error message.
        text: Explanation,
    },
}

impl Error {
    /// Returns the text, with any advice that it has.
    pub(crate) fn explanation(&self) -> Explanation {
        match self {
            Self::Store(error) => error.explanation(),
            Self::Relayed { text, .. } => text.clone(),
            error => error.to_string().into(),
        }
    }

    /// Returns whether the store or its leader was briefly unavailable, so that a retry in a new
    /// view may succeed. A write that failed in this way may have taken effect.
    pub(crate) fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Timeout
                | Self::NoLeader
                | Self::LeaderChanged
                | Self::LeaderLost
                | Self::Store(StoreError::ViewExpired | StoreError::Unavailable(_))
        )
    }

    /// Returns whether stored data is damaged. A store that has failed, for example because its
    /// disk is full, says nothing about its data.
    pub(crate) fn is_corruption(&self) -> bool {
        matches!(
            self,
            Self::CorruptRecord { .. } | Self::Store(StoreError::Unreadable(_))
        )
    }

    /// Returns whether a retry is unlikely to help, because the store has failed or the data is
    /// corrupt.
    pub fn is_permanent(&self) -> bool {
        self.is_corruption()
            || matches!(
                self,
                Self::Store(StoreError::Fatal(_) | StoreError::Removed(_))
            )
    }
}

impl From<ApplyError> for Error {
    fn from(error: ApplyError) -> Self {
        match error {
            ApplyError::Conflict | ApplyError::Unknown => Self::Timeout,
            ApplyError::NoLeader => Self::NoLeader,
            ApplyError::TooLarge => Self::RequestTooLarge,
            ApplyError::InstanceDeleted => Self::InstanceDeleted,
            ApplyError::InstanceRestored => Self::InstanceRestored,
            ApplyError::Removed(id) => Self::Store(StoreError::Removed(id)),
            ApplyError::Fatal(reason) => Self::Store(StoreError::Fatal(reason)),
        }
    }
}

impl From<NotChanged> for Error {
    fn from(error: NotChanged) -> Self {
        match error {
            NotChanged::Refused(refused) => match refused {
                Refused::Busy | Refused::Unhealthy => Self::UnhealthyCluster,
                Refused::NoSuchMember => Self::MemberNotFound,
                Refused::IdTaken => Self::MemberExists,
                Refused::UrlTaken => Self::PeerUrlExists,
                Refused::NotEnoughStarted => Self::NotEnoughStarted,
                Refused::TooManyLearners => Self::TooManyLearners,
                Refused::NotLearner => Self::MemberNotLearner,
                Refused::NotInSync => Self::LearnerNotReady,
            },
            NotChanged::NoLeader => Self::NoLeader,
            NotChanged::Unknown => Self::Timeout,
            NotChanged::Fatal(reason) => Self::Store(reason),
        }
    }
}
