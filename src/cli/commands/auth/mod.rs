//! `kvtool auth`, `kvtool user` and `kvtool role`, which have etcdctl's arguments and output.
//!
//! - `user`, `role`: the commands of those names.
//! - `application`: `user ensure`.
//! - `enable`: `auth enable`, and its check of the caller's password.
//! - `permissions`: `auth permissions`.
//! - `master`: the checks at the master of a sharded service.
//! - `password`: the ways to give a new password.
//! - `requests`: the requests that several commands send.

mod application;
mod enable;
mod master;
mod password;
mod permissions;
mod requests;
pub(crate) mod role;
pub(crate) mod user;

use super::member::Common;
use super::reply::Reply;
use crate::client::Dialer;
use crate::pb::etcdserverpb::AuthDisableRequest;
use anyhow::Result;
use clap::{Args, Subcommand};
use master::MasterArgs;
use serde_json::json;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

const DISABLED: &str = "authentication is disabled, so every client may read and write all keys: \
                        see `kvtool auth enable --help`";

/// Turn authentication on or off, and show who may do what
///
/// Each tenant, and each cluster of a sharded service, has its own users and roles.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool user add root && kvtool auth enable --user root
  kvtool auth status --user root
  kvtool auth permissions --user root")]
pub(crate) struct AuthArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Require a user for every request
    ///
    /// The user root must exist, and gets the role root. So that you are not locked out, the command
    /// refuses unless --user has that role and the password is right. To check the password on etcd,
    /// it downloads a snapshot to a temporary file.
    #[command(after_help = "\
Examples:
  kvtool auth enable --user root
  kvtool auth enable --user root --password-file root.password

JSON and YAML fields:
  header")]
    Enable {
        /// Do not check that you can still log in
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        master: MasterArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Let every client do everything; the users and roles are kept
    #[command(after_help = "\
Examples:
  kvtool auth disable --user root

JSON and YAML fields:
  header")]
    Disable {
        #[command(flatten)]
        master: MasterArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Show whether authentication is enabled
    #[command(after_help = "\
Examples:
  kvtool auth status --user root

JSON and YAML fields:
  header, enabled (absent if false), authRevision (absent on etcd 3.4)")]
    Status {
        #[command(flatten)]
        master: MasterArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Show who may read and write what
    ///
    /// Each row is a permission that a user has through a role. A dash marks a user without roles, or
    /// a role without users or permissions.
    #[command(after_help = "\
Examples:
  kvtool auth permissions --user root
  kvtool auth permissions /shop/secrets/database --user root

JSON and YAML fields:
  enabled, and permissions (each with user, role, and access, which is read, write or readwrite; any
  of them may be null). A row with access also has key and range_end as in etcd's API, or key_base64
  and range_end_base64.")]
    Permissions {
        /// Show only who may use this key
        #[arg(value_name = "KEY")]
        covered: Option<OsString>,
        #[command(flatten)]
        master: MasterArgs,
        #[command(flatten)]
        common: Common,
    },
}

pub(crate) async fn run(AuthArgs { action }: AuthArgs) -> Result<()> {
    let (Action::Enable { master, common, .. }
    | Action::Disable { master, common }
    | Action::Status { master, common }
    | Action::Permissions { master, common, .. }) = &action;
    let dialer = Dialer::new(&common.client)?;
    let mut client = dialer.connect().await?;
    master.check(&dialer, &client).await?;

    let reply = match &action {
        Action::Enable { force, .. } => enable::run(&dialer, client, *force).await?,
        Action::Disable { .. } => {
            let request = client.request(AuthDisableRequest {});
            let header = client.auth.auth_disable(request).await?.into_inner().header;
            Reply::done("Authentication Disabled".to_owned(), header)
        }
        Action::Status { .. } => {
            let status = requests::status(&client).await?;
            let text = format!(
                "Authentication Status: {}\nAuthRevision: {}",
                status.enabled, status.auth_revision
            );
            let fields = json!({"enabled": status.enabled, "authRevision": status.auth_revision});
            Reply::with_fields(text, status.header, fields)
        }
        Action::Permissions { covered, .. } => {
            let key = covered.as_ref().map(|key| key.as_bytes());
            permissions::list(&client, key).await?
        }
    };
    reply.print(&common.output)
}
