//! The lines of the audit log: who did what, and at which revision. No line holds a value or a
//! password.

use super::Instance;
use crate::error::Result;
use crate::logs::audit_log::now;
use crate::logs::line_queue::LineQueue;
use crate::mvcc::auth::Change;
use crate::mvcc::write::request::{Request, Response};
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, PutRequest, RequestOp, ResponseHeader, TxnRequest, TxnResponse, request_op,
    response_op,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::sync::Arc;

/// A longer key or name is cut off, because even a rejected request gets a line.
const NAME_BYTES_MAX: usize = 2048;
/// The error of a request whose client did not wait for the response.
const ABANDONED: &str = "the client canceled the request, which may still have been applied";

/// The connection that a request came from.
#[derive(Debug)]
pub(crate) struct Remote {
    /// The client's address, or `None` for a Unix socket.
    pub(crate) address: Option<SocketAddr>,
    /// The common name in the client's certificate.
    pub(crate) certificate: Option<String>,
}

/// A line whose request is in progress. Dropping the entry writes the line.
pub(super) struct Entry {
    log: Arc<LineQueue>,
    /// The fields so far, or `None` if the request needs no line.
    line: Option<Value>,
    /// The request, if it is a transaction. Only the response tells which of its branches ran.
    txn: Option<TxnRequest>,
    /// The error to log. It starts as [`ABANDONED`], which remains if no outcome is recorded.
    error: Option<String>,
}

impl Instance {
    /// Returns whether the server has an audit log.
    pub(crate) fn is_audited(&self) -> bool {
        self.inner.resources.audit_log.is_some()
    }

    /// Returns this handle with the connection that the audit log names for its requests.
    pub(crate) fn with_remote(self, remote: Remote) -> Self {
        let remote = Some(Arc::new(remote));
        Self { remote, ..self }
    }

    /// Awaits `work` and gives it a line with `fields`, which must be an object with an action.
    pub(crate) async fn audited<T>(
        &self,
        fields: Value,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let entry = self.entry(|| Some(fields));
        let result = work.await;
        if let Some(mut entry) = entry {
            entry.set("revision", self.state().revision);
            entry.error = result.as_ref().err().map(ToString::to_string);
        }
        result
    }

    /// Starts the line of a write, if it needs one.
    pub(super) fn entry_of(&self, request: &Request) -> Option<Box<Entry>> {
        let mut entry = self.entry(|| describe(request))?;
        if let Request::Txn(txn) = request {
            entry.txn = Some(txn.clone());
        }
        Some(entry)
    }

    /// Starts the line of a change of users or roles.
    pub(super) fn entry_of_change(&self, change: &Change) -> Option<Box<Entry>> {
        self.entry(|| Some(describe_change(change)))
    }

    fn entry(&self, fields: impl FnOnce() -> Option<Value>) -> Option<Box<Entry>> {
        let log = self.inner.resources.audit_log.as_ref()?;
        let mut line = fields()?;

        let remote = self.remote.as_deref();
        line["remote"] = json!(remote.and_then(|remote| remote.address));
        line["certificate"] = json!(remote.and_then(|remote| remote.certificate.as_ref()));
        line["user"] = json!(Some(self.caller.name()).filter(|name| !name.is_empty()));
        line["instance"] = json!(self.name());

        Some(Box::new(Entry {
            log: log.clone(),
            line: Some(line),
            txn: None,
            error: Some(ABANDONED.to_owned()),
        }))
    }
}

impl Entry {
    fn set(&mut self, name: &str, value: impl Into<Value>) {
        if let Some(line) = &mut self.line {
            line[name] = value.into();
        }
    }

    /// Records the outcome of a change of users or roles.
    pub(super) fn finish_change(&mut self, result: &Result<ResponseHeader>) {
        self.error = result.as_ref().err().map(ToString::to_string);
        if let Ok(header) = result {
            self.set("revision", header.revision);
        }
    }

    /// Records the outcome of a write.
    pub(super) fn finish(&mut self, result: &Result<Response>) {
        self.error = result.as_ref().err().map(ToString::to_string);

        let revision_of =
            |header: &Option<ResponseHeader>| header.as_ref().map(|header| header.revision);
        let revision = match result {
            Ok(Response::Put(put)) => revision_of(&put.header),
            Ok(Response::Delete(delete)) => {
                self.set("deleted", delete.deleted);
                revision_of(&delete.header)
            }
            Ok(Response::Txn(response)) => {
                let mut ops = Vec::new();
                if let Some(txn) = self.txn.take() {
                    append_executed_writes(&txn, response, &mut ops);
                }
                // A transaction that has written nothing gets no line.
                if ops.is_empty() {
                    self.line = None;
                }
                self.set("ops", ops);
                revision_of(&response.header)
            }
            Ok(Response::LeaseGrant(grant)) => {
                self.set("lease", lease_text(grant.id));
                revision_of(&grant.header)
            }
            Ok(
                Response::Compact(revision)
                | Response::LeaseRevoke(revision)
                | Response::Downgrade(revision),
            ) => Some(*revision),
            Ok(_) | Err(_) => None,
        };

        self.set("revision", revision);
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        // Without a response it is unknown which branch ran, so the line lists the writes of all.
        if let Some(txn) = self.txn.take() {
            let mut ops = Vec::new();
            append_possible_writes(&txn, &mut ops);
            self.set("ops", ops);
        }
        if let Some(error) = self.error.take() {
            self.set("error", error);
        }

        self.set("time", now());
        if let Some(line) = &self.line {
            self.log.append(line.to_string().as_bytes());
        }
    }
}

/// Returns the fields of a request, or `None` if it gets no line here.
fn describe(request: &Request) -> Option<Value> {
    Some(match request {
        Request::Put(put) => describe_put(put),
        Request::Delete(delete) => describe_delete(delete),
        Request::Txn(_) => json!({"action": "txn"}),
        Request::Compact(revision) => json!({"action": "compact", "compacted": revision}),
        Request::LeaseGrant(grant) => json!({"action": "lease_grant", "ttl": grant.ttl}),
        Request::LeaseRevoke(id) => json!({"action": "lease_revoke", "lease": lease_text(*id)}),
        Request::Alarm(alarm) => json!({
            "action": format!("alarm_{}", alarm.action().as_str_name().to_lowercase()),
            "alarm": alarm.alarm().as_str_name(),
            "member": format!("{:x}", alarm.member_id),
        }),
        Request::Downgrade(downgrade) => json!({
            "action": format!("downgrade_{}", downgrade.action().as_str_name().to_lowercase()),
            "version": downgrade.version,
        }),
        // A change of users or roles gets its line earlier, before a password is hashed.
        Request::LeaseKeepAlive(_)
        | Request::LeaseExpire(_)
        | Request::Auth(_)
        | Request::Local(_) => return None,
    })
}

fn describe_put(put: &PutRequest) -> Value {
    let mut fields = with_names("put", [("key", &put.key[..])]);
    if put.lease != 0 {
        fields["lease"] = lease_text(put.lease).into();
    }
    fields
}

fn describe_delete(delete: &DeleteRangeRequest) -> Value {
    let names = [("key", &delete.key[..]), ("range_end", &delete.range_end)];
    with_names("delete", names)
}

fn describe_change(change: &Change) -> Value {
    let about_user_or_role = |action, user: &str, role: &str| {
        let names = [("target_user", user.as_bytes()), ("role", role.as_bytes())];
        with_names(action, names)
    };
    let about_permission = |action, role: &str, key: &[u8], end: &[u8]| {
        let names = [("role", role.as_bytes()), ("key", key), ("range_end", end)];
        with_names(action, names)
    };

    match change {
        Change::Enable(_) => about_user_or_role("auth_enable", "", ""),
        Change::Disable(_) => about_user_or_role("auth_disable", "", ""),
        Change::UserAdd(request) => about_user_or_role("user_add", &request.name, ""),
        Change::UserDelete(request) => about_user_or_role("user_delete", &request.name, ""),
        Change::UserChangePassword(request) => {
            about_user_or_role("user_change_password", &request.name, "")
        }
        Change::UserGrantRole(request) => {
            about_user_or_role("user_grant_role", &request.user, &request.role)
        }
        Change::UserRevokeRole(request) => {
            about_user_or_role("user_revoke_role", &request.name, &request.role)
        }
        Change::RoleAdd(request) => about_user_or_role("role_add", "", &request.name),
        Change::RoleDelete(request) => about_user_or_role("role_delete", "", &request.role),
        Change::RoleGrantPermission(request) => {
            let permission = request.perm.clone().unwrap_or_default();
            let action = "role_grant_permission";
            let mut fields = about_permission(
                action,
                &request.name,
                &permission.key,
                &permission.range_end,
            );
            fields["permission"] = permission.perm_type().as_str_name().into();
            fields
        }
        Change::RoleRevokePermission(request) => about_permission(
            "role_revoke_permission",
            &request.role,
            &request.key,
            &request.range_end,
        ),
    }
}

/// Returns an object with `action` and the `names` that are not empty. As in `kvtool dump`, a name
/// that is not UTF-8 is in base64, in a field that ends in `_base64`.
fn with_names<const N: usize>(action: &str, names: [(&str, &[u8]); N]) -> Value {
    let mut fields = json!({ "action": action });
    for (field, name) in names.into_iter().filter(|(_, name)| !name.is_empty()) {
        if name.len() > NAME_BYTES_MAX {
            fields["truncated"] = true.into();
        }
        let name = &name[..name.len().min(NAME_BYTES_MAX)];
        match std::str::from_utf8(name) {
            Ok(text) => fields[field] = text.into(),
            Err(_) => fields[format!("{field}_base64")] = STANDARD.encode(name).into(),
        }
    }
    fields
}

/// Formats a lease ID as etcdctl does.
fn lease_text(id: i64) -> String {
    format!("{id:016x}")
}

/// Appends the writes of a transaction that its response shows to have run.
fn append_executed_writes(txn: &TxnRequest, response: &TxnResponse, ops: &mut Vec<Value>) {
    use request_op::Request::{RequestDeleteRange, RequestPut, RequestTxn};
    use response_op::Response::{ResponseDeleteRange, ResponseTxn};
    let branch = if response.succeeded {
        &txn.success
    } else {
        &txn.failure
    };
    for (op, result) in branch.iter().zip(&response.responses) {
        match (&op.request, &result.response) {
            (Some(RequestPut(put)), _) => ops.push(describe_put(put)),
            (Some(RequestDeleteRange(delete)), Some(ResponseDeleteRange(result))) => {
                let mut fields = describe_delete(delete);
                fields["deleted"] = result.deleted.into();
                ops.push(fields);
            }
            (Some(RequestTxn(txn)), Some(ResponseTxn(result))) => {
                append_executed_writes(txn, result, ops)
            }
            _ => {}
        }
    }
}

/// Appends the writes of all branches of a transaction.
fn append_possible_writes(txn: &TxnRequest, ops: &mut Vec<Value>) {
    /// A rejected transaction can have any number of operations.
    const OPS_MAX: usize = 1024;
    for RequestOp { request } in txn.success.iter().chain(&txn.failure) {
        match request {
            _ if ops.len() >= OPS_MAX => return,
            Some(request_op::Request::RequestPut(put)) => ops.push(describe_put(put)),
            Some(request_op::Request::RequestDeleteRange(delete)) => {
                ops.push(describe_delete(delete))
            }
            Some(request_op::Request::RequestTxn(txn)) => append_possible_writes(txn, ops),
            _ => {}
        }
    }
}
