//! Applies the entries that are in etcd's WAL but not in its database, as etcd does when it starts.
//!
//! There are such entries after a crash or a power loss. Before 3.5 there are some after a clean
//! stop too, because etcd saved its applied index only when a key changed.

use super::wal::{CONF_CHANGE, ConfChange, Entry, Log};
use crate::advice::{Advice, Explanation, Procedure};
use crate::error::Error;
use crate::mvcc::auth::Caller;
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::{
    AlarmRequest, AlarmType, CompactionRequest, DeleteRangeRequest, LeaseGrantRequest,
    LeaseRevokeRequest, PutRequest, TxnRequest,
};
use crate::store::Store;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use prost::{Message, Oneof};
use std::time::Duration;

/// The types of membership changes that alter who is a member.
const ADD_MEMBER: i32 = 0;
const REMOVE_MEMBER: i32 = 1;
const ADD_LEARNER: i32 = 3;
/// How long one entry may take. It may delete millions of keys.
const ENTRY_TIMEOUT: Duration = Duration::from_secs(3600);

/// The field that only a request of the v2 API has. Before 3.6, etcd uses such requests to store
/// its member's attributes. They do not affect the keyspace, so they are skipped.
#[derive(Message)]
struct V2Request {
    #[prost(bytes = "bytes", optional, tag = "2")]
    method: Option<Bytes>,
}

/// The data of an entry. Requests that change nothing in the keyspace are left out.
#[derive(Message)]
struct RaftRequest {
    #[prost(message, optional, tag = "100")]
    header: Option<Header>,
    #[prost(oneof = "Write", tags = "4, 5, 6, 7, 8, 9, 10")]
    write: Option<Write>,
}

#[derive(Message)]
struct Header {
    #[prost(string, tag = "2")]
    user: String,
    #[prost(uint64, tag = "3")]
    auth_revision: u64,
}

#[derive(Oneof)]
enum Write {
    #[prost(message, tag = "4")]
    Put(PutRequest),
    #[prost(message, tag = "5")]
    Delete(DeleteRangeRequest),
    #[prost(message, tag = "6")]
    Txn(TxnRequest),
    #[prost(message, tag = "7")]
    Compaction(CompactionRequest),
    #[prost(message, tag = "8")]
    LeaseGrant(LeaseGrantRequest),
    #[prost(message, tag = "9")]
    LeaseRevoke(LeaseRevokeRequest),
    #[prost(message, tag = "10")]
    Alarm(AlarmRequest),
}

/// The protobuf field numbers of the requests that change users, roles or whether authentication is
/// enabled.
const AUTH_CHANGES: [u32; 11] = [
    1000, 1011, 1100, 1101, 1103, 1104, 1105, 1200, 1201, 1203, 1204,
];

/// A write from the WAL.
struct LoggedWrite {
    /// The index of its entry.
    index: u64,
    /// The user whose permissions apply to it.
    caller: Caller,
    write: Write,
}

/// The entries that etcd's database lacks.
pub(super) struct Unapplied {
    writes: Vec<LoggedWrite>,
    member_changes: Vec<ConfChange>,
}

impl Unapplied {
    /// Decodes the entries. Fails if some are missing, or if only etcd can apply them.
    ///
    /// The WAL's commit index is not consulted. A single member is its own majority, so it has
    /// committed every entry in its WAL, or would do so at its next start.
    pub(super) fn of(log: &Log) -> Result<Self> {
        let Some(entries) = log.unapplied() else {
            bail!(apply_with_etcd(format!(
                "its database has applied entry {}, and its WAL lacks some of the later ones",
                log.applied
            )));
        };

        let mut writes = Vec::new();
        let mut member_changes = Vec::new();
        for Entry { kind, index, data } in entries {
            let invalid = || format!("entry {index} of its WAL is invalid");
            if *kind == CONF_CHANGE {
                member_changes.push(ConfChange::decode(data.clone()).with_context(invalid)?);
                continue;
            }

            let v2 = V2Request::decode(data.clone()).with_context(invalid)?;
            if v2.method.is_some() {
                continue;
            }
            if changes_auth(data.clone()).with_context(invalid)? {
                bail!(apply_with_etcd(format!(
                    "entry {index} of its WAL changes users or roles, and is not in its database"
                )));
            }

            let request = RaftRequest::decode(data.clone()).with_context(invalid)?;
            let caller = match request.header.filter(|header| !header.user.is_empty()) {
                None => Caller::Nobody,
                Some(header) => Caller::User {
                    name: header.user.into(),
                    revision: header.auth_revision,
                },
            };
            if let Some(write) = request.write {
                writes.push(LoggedWrite {
                    index: *index,
                    caller,
                    write,
                });
            }
        }

        Ok(Self {
            writes,
            member_changes,
        })
    }

    /// Applies the membership changes to the member IDs from the database.
    pub(super) fn change_members(&self, members: &mut Vec<u64>) {
        for change in &self.member_changes {
            match change.kind {
                REMOVE_MEMBER => members.retain(|id| *id != change.member),
                ADD_MEMBER | ADD_LEARNER if !members.contains(&change.member) => {
                    members.push(change.member);
                }
                _ => {}
            }
        }
    }

    /// Applies the writes to the copy of etcd's database in `store`.
    pub(super) async fn apply(self, store: &Store, name: &str) -> Result<()> {
        if self.writes.is_empty() {
            return Ok(());
        }

        let requests = self.writes.len();
        // etcd has already checked the requests against its own limits.
        let options = Options {
            max_txn_ops: usize::MAX,
            max_request_bytes: i32::MAX as usize,
            request_timeout: ENTRY_TIMEOUT,
            ..Options::default()
        };
        let instance = Instance::open_for_replay(store.clone(), name, options).await?;

        let applying = async {
            for LoggedWrite {
                index,
                caller,
                write,
            } in self.writes
            {
                if let Err(error) = apply(&instance, caller, write).await
                    && !fails_in_etcd_too(&instance, &error).await?
                {
                    return Err(error).context(format!("cannot apply entry {index} of its WAL"));
                }
            }

            let revision = instance.header().revision;
            tracing::info!(
                requests,
                revision,
                "applied the requests that were only in etcd's WAL"
            );
            Ok(())
        };
        let applied = applying.await;
        instance.close().await;
        applied
    }
}

/// Returns whether an encoded request has one of the fields in [`AUTH_CHANGES`].
fn changes_auth(mut data: Bytes) -> Result<bool, prost::DecodeError> {
    use prost::encoding::{DecodeContext, decode_key, skip_field};
    while !data.is_empty() {
        let (field, wire_type) = decode_key(&mut data)?;
        if AUTH_CHANGES.contains(&field) {
            return Ok(true);
        }
        skip_field(wire_type, field, &mut data, DecodeContext::default())?;
    }
    Ok(false)
}

/// Applies one write.
///
/// etcd checks the permissions for keys only when it applies an entry. So the WAL may hold a put
/// that etcd denied, and that must not take effect here either. Such requests are therefore applied
/// as their `caller`. etcd checks all other requests before it logs them.
async fn apply(instance: &Instance, caller: Caller, write: Write) -> Result<(), Error> {
    let client = instance.acting_as(caller);
    match write {
        Write::Put(put) => client.put(put).await.map(drop),
        Write::Delete(delete) => client.delete_range(delete).await.map(drop),
        Write::Txn(txn) if Instance::is_read_only(&txn) => Ok(()),
        Write::Txn(txn) => client.txn(txn).await.map(drop),
        Write::LeaseRevoke(revoke) => client.lease_revoke(revoke).await.map(drop),
        Write::LeaseGrant(grant) => instance.lease_grant(grant).await.map(drop),
        Write::Alarm(alarm) => instance.alarm(alarm).await.map(drop),
        Write::Compaction(compaction) => instance.compact(compaction).await.map(drop),
    }
}

/// Returns whether etcd gets the same `error` for this entry, so that the entry can be skipped.
///
/// The WAL also holds requests that failed, such as a put with a lease that does not exist. Those
/// errors follow from the request and the keyspace alone. After any other error, skipping the entry
/// would lose a write that etcd may have acknowledged.
async fn fails_in_etcd_too(instance: &Instance, error: &Error) -> Result<bool, Error> {
    let is_raised = async |alarm: AlarmType| {
        let raised = instance.raised().await?;
        Ok(raised.iter().any(|member| member.alarm() == alarm))
    };
    match error {
        // An alarm rejects the write in etcd too. But a full disk during this replay has the same
        // error, so the alarm must really be raised.
        Error::NoSpace => is_raised(AlarmType::Nospace).await,
        Error::Corrupt => is_raised(AlarmType::Corrupt).await,
        Error::KeyNotFound
        | Error::Compacted
        | Error::FutureRevision
        | Error::LeaseTtlTooLarge
        | Error::LeaseNotFound
        | Error::LeaseExists
        | Error::UserEmpty
        | Error::UserNotFound
        | Error::PermissionDenied
        | Error::AuthOldRevision => Ok(true),
        _ => Ok(false),
    }
}

/// Says what to do about entries that only etcd can apply.
pub(super) fn apply_with_etcd(situation: String) -> Explanation {
    let procedure = Procedure::new("Let etcd apply its WAL")
        .step("start that etcd again, with the other members if it has any")
        .step("with etcd 3.4, delete a key that does not exist, which also works under NOSPACE")
        .step("stop it with SIGTERM while no client is writing");
    Advice::new(situation)
        .offer(procedure)
        .note(
            "If the other members are lost, copy its data directory and use --force-new-cluster, \
             which discards any writes that only they have",
        )
        .into()
}
