//! `kvtool role`: manages roles and their permissions.

use super::master::MasterArgs;
use super::requests;
use crate::cli::commands::keys::RangeArgs;
use crate::cli::commands::keys::print::without_defaults;
use crate::cli::commands::member::Common;
use crate::cli::commands::reply::{Reply, lines, shown};
use crate::client::{Client, Dialer};
use crate::mvcc::auth::ROOT;
use crate::mvcc::keyspace::prefix_end;
use crate::pb::authpb::Permission;
use crate::pb::authpb::permission::Type;
use crate::pb::etcdserverpb::{AuthRoleDeleteRequest, AuthRoleRevokePermissionRequest};
use anyhow::Result;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use clap::{Args, Subcommand, ValueEnum};
use serde::Serialize;
use serde_json::{Value, json};
use tonic::Status;

/// Manage roles and their permissions
///
/// A role may read or write some keys, and a user may do what any of its roles may. The role `root`
/// may do everything.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool role add readers
  kvtool role grant-permission readers read /shop/ --prefix
  kvtool role get readers")]
pub(crate) struct RoleArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Add a role, which has no permissions yet
    #[command(
        after_help = "Examples:\n  kvtool role add readers\n\nJSON and YAML fields:\n  header"
    )]
    Add {
        /// Name of the role
        role: String,
        #[command(flatten)]
        common: Common,
    },
    /// Delete a role, and take it from its users
    #[command(
        after_help = "Examples:\n  kvtool role delete readers\n\nJSON and YAML fields:\n  header"
    )]
    Delete {
        /// Name of the role
        role: String,
        #[command(flatten)]
        common: Common,
    },
    /// Show the permissions of a role
    #[command(after_help = "\
Examples:
  kvtool role get readers

JSON and YAML fields:
  header, perm (each with key and range_end in base64, and permType, which is absent for read, 1 for
  write and 2 for readwrite)")]
    Get {
        /// Name of the role
        role: String,
        #[command(flatten)]
        common: Common,
    },
    /// List the roles
    #[command(
        after_help = "Examples:\n  kvtool role list\n\nJSON and YAML fields:\n  header, roles"
    )]
    List {
        #[command(flatten)]
        common: Common,
    },
    /// Let a role read or write a key, a prefix or a range
    #[command(after_help = "\
Examples:
  kvtool role grant-permission readers read /shop/ --prefix
  kvtool role grant-permission deployers readwrite /shop/version

JSON and YAML fields:
  header")]
    GrantPermission {
        /// Name of the role
        role: String,
        /// What the role may do
        #[arg(ignore_case = true)]
        access: Access,
        #[command(flatten)]
        keys: RangeArgs,
        #[command(flatten)]
        master: MasterArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Take a permission from a role
    ///
    /// Name the keys exactly as they were granted.
    #[command(after_help = "\
Examples:
  kvtool role revoke-permission readers /shop/ --prefix

JSON and YAML fields:
  header")]
    RevokePermission {
        /// Name of the role
        role: String,
        #[command(flatten)]
        keys: RangeArgs,
        #[command(flatten)]
        common: Common,
    },
}

/// What a permission allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Access {
    Read,
    Write,
    Readwrite,
}

impl Access {
    pub(super) fn of(permission: &Permission) -> Self {
        match permission.perm_type() {
            Type::Read => Self::Read,
            Type::Write => Self::Write,
            Type::Readwrite => Self::Readwrite,
        }
    }

    /// Returns the permission for a range in etcd's encoding.
    pub(super) fn to(self, key: Bytes, range_end: Bytes) -> Permission {
        let kind = match self {
            Self::Read => Type::Read,
            Self::Write => Type::Write,
            Self::Readwrite => Type::Readwrite,
        };
        Permission {
            perm_type: kind.into(),
            key,
            range_end,
        }
    }

    pub(super) fn in_words(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Readwrite => "read and write",
        }
    }
}

pub(crate) async fn run(RoleArgs { action }: RoleArgs) -> Result<()> {
    let (Action::Add { common, .. }
    | Action::Delete { common, .. }
    | Action::Get { common, .. }
    | Action::List { common }
    | Action::GrantPermission { common, .. }
    | Action::RevokePermission { common, .. }) = &action;
    let dialer = Dialer::new(&common.client)?;
    let mut client = dialer.connect().await?;

    let reply = match &action {
        Action::Add { role, .. } => {
            let header = requests::add_role(&client, role).await?;
            Reply::done(format!("Role {} created", shown(role)), header)
        }
        Action::Delete { role, .. } => {
            let request = client.request(AuthRoleDeleteRequest { role: role.clone() });
            let header = client.auth.role_delete(request).await?.into_inner().header;
            Reply::done(format!("Role {} deleted", shown(role)), header)
        }
        Action::Get { role, .. } => {
            let response = requests::role(&client, role).await?;
            let permissions = match role.as_str() {
                ROOT => vec![everything()],
                _ => response.perm,
            };
            let fields = json!({"perm": json(&permissions)});
            Reply::with_fields(text(role, &permissions), response.header, fields)
        }
        Action::List { .. } => {
            let list = requests::roles(&client).await?;
            let fields = json!({"roles": list.roles});
            Reply::with_fields(lines(&list.roles), list.header, fields)
        }
        Action::GrantPermission {
            role,
            access,
            keys,
            master,
            ..
        } => {
            let range = keys.request()?;
            let permission = access.to(range.key, range.range_end);
            master
                .check_permission(&dialer, &client, &permission)
                .await?;
            let header = requests::grant_permission(&client, role, permission).await?;
            Reply::done(format!("Role {} updated", shown(role)), header)
        }
        Action::RevokePermission { role, keys, .. } => revoke(&mut client, role, keys).await?,
    };
    reply.print(&common.output)
}

async fn revoke(client: &mut Client, role: &str, keys: &RangeArgs) -> Result<Reply> {
    let range = keys.request()?;
    let revoked = if range.range_end.is_empty() {
        format!("key {}", shown(&range.key))
    } else {
        format!("range {}", interval(&range.key, &range.range_end))
    };

    let request = client.request(AuthRoleRevokePermissionRequest {
        role: role.to_owned(),
        key: range.key,
        range_end: range.range_end,
    });
    let response = client.auth.role_revoke_permission(request).await?;
    let role = shown(role);
    let text = format!("Permission of {revoked} is revoked from role {role}");
    Ok(Reply::done(text, response.into_inner().header))
}

/// Returns what the users of a role may do. A user can have `root` even if no such role was added.
pub(super) async fn permissions(client: &Client, role: &str) -> Result<Vec<Permission>, Status> {
    if role == ROOT {
        return Ok(vec![everything()]);
    }
    Ok(requests::role(client, role).await?.perm)
}

fn everything() -> Permission {
    Access::Readwrite.to(Bytes::new(), Bytes::from_static(&[0]))
}

pub(super) fn is_prefix(permission: &Permission) -> bool {
    prefix_end(&permission.key).is_some_and(|end| end == permission.range_end)
}

/// Describes a role as etcdctl does.
pub(super) fn text(role: &str, permissions: &[Permission]) -> String {
    let mut text = format!("Role {}\n", shown(role));
    for (title, access) in [("KV Read:\n", Access::Read), ("KV Write:\n", Access::Write)] {
        text += title;
        for permission in permissions {
            if [access, Access::Readwrite].contains(&Access::of(permission)) {
                text += &format!("\t{}\n", keys_of(permission));
            }
        }
    }
    text
}

fn keys_of(permission: &Permission) -> String {
    let Permission { key, range_end, .. } = permission;
    if range_end.is_empty() {
        shown(key)
    } else if is_prefix(permission) {
        format!("{} (prefix {})", interval(key, range_end), shown(key))
    } else {
        interval(key, range_end)
    }
}

fn interval(start: &[u8], end: &[u8]) -> String {
    match (start, end) {
        ([0], [0]) => "[, <open ended>".to_owned(),
        (_, [0]) => format!("[{}, <open ended>", shown(start)),
        _ => format!("[{}, {})", shown(start), shown(end)),
    }
}

pub(super) fn json(permissions: &[Permission]) -> Vec<Value> {
    let fields = |permission: &Permission| {
        without_defaults(json!({
            "permType": permission.perm_type,
            "key": STANDARD.encode(&permission.key),
            "range_end": STANDARD.encode(&permission.range_end),
        }))
    };
    permissions.iter().map(fields).collect()
}
