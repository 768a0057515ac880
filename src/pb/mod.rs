//! Messages, clients and servers generated from `proto/`.

// `mvcc` uses these messages directly, so requests and responses are never converted to a second
// representation.
#![allow(missing_docs, clippy::all)]

pub(crate) mod codec;
mod unary;

/// Keys, values and events.
pub mod mvccpb {
    tonic::include_proto!("mvccpb");
}

/// Users and roles.
pub mod authpb {
    tonic::include_proto!("authpb");
}

/// The etcd v3 services.
pub mod etcdserverpb {
    tonic::include_proto!("etcdserverpb");
}

/// The lock service.
pub mod v3lockpb {
    tonic::include_proto!("v3lockpb");
}

/// The election service.
pub mod v3electionpb {
    tonic::include_proto!("v3electionpb");
}

/// The gRPC health checking protocol.
pub mod health {
    tonic::include_proto!("grpc.health.v1");
}

/// kvtool's own protobuf packages.
pub mod kvtool {
    /// Information for administrators.
    pub(crate) mod admin {
        pub(crate) mod v1 {
            tonic::include_proto!("kvtool.admin.v1");
        }
    }

    /// The administrative API for a server's keyspaces.
    pub mod control {
        /// Version 1.
        pub mod v1 {
            tonic::include_proto!("kvtool.control.v1");
        }
    }

    /// The data plane of the sharded service.
    pub mod data {
        /// Version 1.
        pub mod v1 {
            tonic::include_proto!("kvtool.data.v1");
        }
    }

    /// The control plane of the sharded service.
    pub mod master {
        /// Version 1.
        pub mod v1 {
            tonic::include_proto!("kvtool.master.v1");
        }
    }

    /// The protocol between servers that share an instance.
    pub(crate) mod peer {
        /// Version 1.
        pub mod v1 {
            tonic::include_proto!("kvtool.peer.v1");
        }
    }

    /// The protocol between members of a Raft cluster.
    pub(crate) mod raft {
        /// Version 1.
        pub mod v1 {
            tonic::include_proto!("kvtool.raft.v1");
        }

        /// Lets a member whose disk lags use the state of another member.
        pub(crate) mod remote {
            pub(crate) mod v1 {
                tonic::include_proto!("kvtool.raft.remote.v1");
            }
        }

        /// The path for messages to a member that the sender cannot connect to.
        pub(crate) mod pull {
            pub(crate) mod v1 {
                tonic::include_proto!("kvtool.raft.pull.v1");
            }
        }
    }
}

/// Implements `Debug` with a single identifying field, so that passwords and tokens are never
/// printed.
macro_rules! debug_without_secret {
    ($($message:path, $name:ident;)*) => {$(
        impl std::fmt::Debug for $message {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                let mut shown = f.debug_struct(stringify!($message));
                shown.field(stringify!($name), &self.$name).finish_non_exhaustive()
            }
        }
    )*};
}

debug_without_secret! {
    authpb::User, name;
    etcdserverpb::AuthenticateRequest, name;
    etcdserverpb::AuthenticateResponse, header;
    etcdserverpb::AuthUserAddRequest, name;
    etcdserverpb::AuthUserChangePasswordRequest, name;
}
