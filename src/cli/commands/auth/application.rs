//! `kvtool user ensure`: gives an application a user that may use one prefix.
//!
//! The steps are separate requests. Each is sent only if it is needed, so the next run completes one
//! that was interrupted. That also spares clients new logins: a changed password ends the user's
//! tokens, and any change ends all signed tokens.

use super::master::MasterArgs;
use super::password::{CANNOT_GET_PASSWORD, OptionalPasswordArgs};
use super::permissions::describe_keys;
use super::requests::{self, Login, unless};
use super::role::Access;
use crate::cli::commands::refusal;
use crate::cli::commands::reply::{Reply, shown};
use crate::client::scan::KeyRange;
use crate::client::{Client, Dialer};
use crate::error::{Error, UsageError};
use crate::mvcc::auth::ROOT;
use crate::output::encoding::{Name, printable_key, shell_word};
use crate::output::progress;
use crate::pb::authpb::Permission;
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use serde::Serialize;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

#[derive(Debug, Args)]
pub(super) struct EnsureArgs {
    /// Name of the user, and of its role
    name: String,
    /// The user may use the keys that begin with this
    #[arg(long, value_name = "PREFIX")]
    prefix: OsString,
    /// Do not let the user write
    #[arg(long)]
    read_only: bool,
    #[command(flatten)]
    password: OptionalPasswordArgs,
    #[command(flatten)]
    master: MasterArgs,
}

#[derive(Serialize)]
struct Report<'a> {
    user: &'a str,
    #[serde(flatten)]
    prefix: Name,
    access: Access,
    changes: Vec<&'static str>,
}

/// What the server has of an application's user and role.
struct Existing {
    /// The roles of the user, or `None` if it is missing.
    roles: Option<Vec<String>>,
    /// The permissions of the role, or `None` if it is missing.
    permissions: Option<Vec<Permission>>,
}

pub(super) async fn ensure(dialer: &Dialer, args: &EnsureArgs) -> Result<Reply> {
    let name = args.name.as_str();
    let prefix = args.prefix.as_bytes();
    check_arguments(name, prefix)?;
    let password = args.password.read(name)?;

    let access = if args.read_only {
        Access::Read
    } else {
        Access::Readwrite
    };
    let range = KeyRange::prefix(prefix);
    let wanted = access.to(range.start, range.end);

    let client = dialer.connect().await?;
    args.master
        .check_permission(dialer, &client, &wanted)
        .await?;
    let existing = Existing::read(&client, name).await?;
    existing.refuse_other_keys(name, &wanted)?;
    refuse_shared_role(&client, name).await?;
    let changes = existing
        .complete(&client, name, password.as_deref(), wanted)
        .await?;

    if prefix.last().is_some_and(u8::is_ascii_alphanumeric) {
        let prefix = printable_key(prefix);
        progress::warn(format_args!(
            "the prefix ends in no separator, so it also covers keys such as {prefix}2"
        ));
    }
    if !requests::status(&client).await?.enabled {
        progress::warn(super::DISABLED);
    }

    let mut text = format!(
        "User {} may {} the keys that begin with {}",
        shown(name),
        access.in_words(),
        shown(prefix)
    );
    if changes.is_empty() {
        text += " (unchanged)";
    }
    let json = serde_json::to_value(Report {
        user: name,
        prefix: Name::new("prefix", prefix.to_vec()),
        access,
        changes,
    })?;
    Ok(Reply { text, json })
}

fn check_arguments(name: &str, prefix: &[u8]) -> Result<()> {
    ensure!(
        !name.is_empty(),
        UsageError::new("the name of the user is empty")
    );
    ensure!(
        name != ROOT,
        UsageError::new("root may use all keys: add it with `kvtool user add root`")
    );
    ensure!(
        !name.contains(':'),
        UsageError::new("the name has a colon: give the password in --new-user-password-file")
    );
    // This is what `--prefix "$PREFIX"` becomes if the variable is not set.
    ensure!(
        !prefix.is_empty(),
        UsageError::new("--prefix is empty: to grant all keys, use `kvtool role grant-permission`")
    );
    Ok(())
}

impl Existing {
    async fn read(client: &Client, name: &str) -> Result<Self> {
        let user = unless(&Error::UserNotFound, requests::user(client, name).await)?;
        let role = unless(&Error::RoleNotFound, requests::role(client, name).await)?;
        Ok(Self {
            roles: user.map(|user| user.roles),
            permissions: role.map(|role| role.perm),
        })
    }

    /// Fails if the user would have more than the `wanted` keys. A client may depend on those, so
    /// the command does not revoke them.
    fn refuse_other_keys(&self, name: &str, wanted: &Permission) -> Result<()> {
        let quoted = shell_word(name);
        if let Some(role) = self.roles.iter().flatten().find(|role| *role != name) {
            let role = shell_word(role);
            bail!(refusal(&format!(
                "the user {quoted} also has the role {role}: choose another name, or run \
                 `kvtool user revoke-role {quoted} {role}`"
            )));
        }

        let has_other_keys =
            |held: &&Permission| held.key != wanted.key || held.range_end != wanted.range_end;
        if let Some(other) = self.permissions.iter().flatten().find(has_other_keys) {
            bail!(refusal(&format!(
                "the role {quoted} has a permission for {}: choose another name, or remove that \
                 with `kvtool role revoke-permission`",
                describe_keys(other)
            )));
        }
        Ok(())
    }

    /// Sends the requests that are still needed, and returns their names.
    async fn complete(
        &self,
        client: &Client,
        name: &str,
        password: Option<&str>,
        wanted: Permission,
    ) -> Result<Vec<&'static str>> {
        let mut changes = Vec::new();
        // The user comes first, so that nothing is left behind if the server rejects the password.
        if self.roles.is_none() {
            requests::add_user(client, name, password).await?;
            changes.push("add-user");
        } else if let Some(password) = password {
            let login = requests::log_in(client, name, password).await;
            match login.context("cannot check the user's password")? {
                Login::Accepted => {}
                Login::NoPassword => bail!(refusal(CANNOT_GET_PASSWORD)),
                Login::Rejected | Login::Disabled => {
                    requests::set_password(client, name, password).await?;
                    changes.push("set-password");
                }
            }
        } else {
            refuse_password(client, name).await?;
        }

        if self.permissions.is_none() {
            requests::add_role(client, name).await?;
            changes.push("add-role");
        }
        if !self.permissions.iter().flatten().eq([&wanted]) {
            requests::grant_permission(client, name, wanted).await?;
            changes.push("grant-permission");
        }
        if self.roles.as_ref().is_none_or(Vec::is_empty) {
            requests::grant_role(client, name, name).await?;
            changes.push("grant-role");
        }
        Ok(changes)
    }
}

/// Fails if a user has a password. Only a login shows that, so authentication must be enabled.
async fn refuse_password(client: &Client, name: &str) -> Result<()> {
    let login = requests::log_in(client, name, "").await;
    match login.context("cannot check the user's password")? {
        Login::NoPassword | Login::Disabled => Ok(()),
        Login::Accepted | Login::Rejected => bail!(refusal(
            "the user has a password, which cannot be removed: omit --no-password, or delete the \
             user first"
        )),
    }
}

/// Fails if another user has the role `name`, and would get the prefix too.
async fn refuse_shared_role(client: &Client, name: &str) -> Result<()> {
    for (user, roles) in super::permissions::roles_by_user(client).await? {
        if user != name && roles.iter().any(|role| role == name) {
            let user = shell_word(&user);
            let role = shell_word(name);
            bail!(refusal(&format!(
                "the user {user} has the role {role}, and would get this permission too: choose \
                 another name, or run `kvtool user revoke-role {user} {role}`"
            )));
        }
    }
    Ok(())
}
