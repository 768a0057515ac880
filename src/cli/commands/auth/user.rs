//! `kvtool user`: manages users and their roles.

use super::application::{self, EnsureArgs};
use super::password::{CANNOT_GET_PASSWORD, NewPasswordArgs, OptionalPasswordArgs};
use super::requests::{self, Login};
use super::role;
use crate::cli::commands::member::Common;
use crate::cli::commands::refusal;
use crate::cli::commands::reply::{Reply, lines, shown};
use crate::client::{Client, Dialer};
use crate::error::UsageError;
use crate::pb::etcdserverpb::{AuthUserDeleteRequest, AuthUserRevokeRoleRequest};
use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use serde_json::json;

/// Manage users and their roles
///
/// Users have an effect once `kvtool auth enable` has run.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool user add root
  kvtool user ensure shop --prefix /shop/ <shop.password
  kvtool user list")]
pub(crate) struct UserArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Give an application a user that may use one prefix
    ///
    /// The command creates the user and a role of the same name, as far as they are missing, and sets
    /// the password. It can be run again, and then changes only what differs. It refuses if the user
    /// may use other keys too, or if another user has the role.
    #[command(after_help = "\
Examples:
  kvtool user ensure shop --prefix /shop/ --new-user-password-file shop.password
  kvtool user ensure reports --prefix /shop/orders/ --read-only
  kvtool user ensure worker --prefix /jobs/ --no-password

JSON and YAML fields:
  user, prefix (or prefix_base64), access (read or readwrite), and changes (any of add-user,
  set-password, add-role, grant-permission and grant-role)")]
    Ensure {
        #[command(flatten)]
        wanted: EnsureArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Add a user
    #[command(after_help = "\
Examples:
  kvtool user add root
  kvtool user add alice --new-user-password-file alice.password
  openssl rand -hex 16 | tee bob.password | kvtool user add bob

JSON and YAML fields:
  header")]
    Add {
        /// Name of the user, or NAME:PASSWORD
        name: String,
        #[command(flatten)]
        password: OptionalPasswordArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Delete a user
    #[command(
        after_help = "Examples:\n  kvtool user delete alice\n\nJSON and YAML fields:\n  header"
    )]
    Delete {
        /// Name of the user
        name: String,
        #[command(flatten)]
        common: Common,
    },
    /// Show the roles of a user
    #[command(after_help = "\
Examples:
  kvtool user get alice --detail

JSON and YAML fields:
  header, roles, and with --detail: details (each with role, and perm as in `kvtool role get`)")]
    Get {
        /// Name of the user
        name: String,
        /// Show the permissions of each role
        #[arg(long)]
        detail: bool,
        #[command(flatten)]
        common: Common,
    },
    /// List the users
    #[command(
        after_help = "Examples:\n  kvtool user list\n\nJSON and YAML fields:\n  header, users"
    )]
    List {
        #[command(flatten)]
        common: Common,
    },
    /// Change the password of a user
    ///
    /// The user's clients must then log in again.
    #[command(after_help = "\
Examples:
  kvtool user passwd alice
  kvtool user passwd alice <alice.password

JSON and YAML fields:
  header")]
    Passwd {
        /// Name of the user
        name: String,
        #[command(flatten)]
        password: NewPasswordArgs,
        #[command(flatten)]
        common: Common,
    },
    /// Give a role to a user
    #[command(after_help = "\
Examples:
  kvtool user grant-role alice readers

JSON and YAML fields:
  header")]
    GrantRole {
        /// Name of the user
        name: String,
        /// Name of the role
        role: String,
        #[command(flatten)]
        common: Common,
    },
    /// Take a role from a user
    #[command(after_help = "\
Examples:
  kvtool user revoke-role alice readers

JSON and YAML fields:
  header")]
    RevokeRole {
        /// Name of the user
        name: String,
        /// Name of the role
        role: String,
        #[command(flatten)]
        common: Common,
    },
}

pub(crate) async fn run(UserArgs { action }: UserArgs) -> Result<()> {
    let (Action::Ensure { common, .. }
    | Action::Add { common, .. }
    | Action::Delete { common, .. }
    | Action::Get { common, .. }
    | Action::List { common }
    | Action::Passwd { common, .. }
    | Action::GrantRole { common, .. }
    | Action::RevokeRole { common, .. }) = &action;
    let dialer = Dialer::new(&common.client)?;

    let reply = match &action {
        Action::Ensure { wanted, .. } => application::ensure(&dialer, wanted).await?,
        Action::Add { name, password, .. } => {
            let (name, password) = name_and_password(name, password)?;
            let client = dialer.connect().await?;
            let header = requests::add_user(&client, name, password.as_deref()).await?;
            Reply::done(format!("User {} created", shown(name)), header)
        }
        Action::Delete { name, .. } => {
            let mut client = dialer.connect().await?;
            let request = client.request(AuthUserDeleteRequest { name: name.clone() });
            let header = client.auth.user_delete(request).await?.into_inner().header;
            Reply::done(format!("User {} deleted", shown(name)), header)
        }
        Action::Get { name, detail, .. } => {
            let client = dialer.connect().await?;
            if *detail {
                get_in_detail(&client, name).await?
            } else {
                get(&client, name).await?
            }
        }
        Action::List { .. } => {
            let list = requests::users(&dialer.connect().await?).await?;
            let fields = json!({"users": list.users});
            Reply::with_fields(lines(&list.users), list.header, fields)
        }
        Action::Passwd { name, password, .. } => {
            let password = password.read(name)?;
            change_password(&dialer.connect().await?, name, &password).await?
        }
        Action::GrantRole { name, role, .. } => {
            let header = requests::grant_role(&dialer.connect().await?, name, role).await?;
            let text = format!("Role {} is granted to user {}", shown(role), shown(name));
            Reply::done(text, header)
        }
        Action::RevokeRole { name, role, .. } => {
            let mut client = dialer.connect().await?;
            let request = client.request(AuthUserRevokeRoleRequest {
                name: name.clone(),
                role: role.clone(),
            });
            let response = client.auth.user_revoke_role(request).await?;
            let text = format!("Role {} is revoked from user {}", shown(role), shown(name));
            Reply::done(text, response.into_inner().header)
        }
    };
    reply.print(&common.output)
}

/// Splits `NAME:PASSWORD`. If a flag settles the password, a colon is part of the name.
fn name_and_password<'a>(
    argument: &'a str,
    flags: &OptionalPasswordArgs,
) -> Result<(&'a str, Option<String>)> {
    let (name, password) = match argument.split_once(':') {
        Some((name, password)) if !flags.is_given() => (name, Some(password)),
        _ => (argument, None),
    };

    match (name, password) {
        ("", _) => bail!(UsageError::new("the name of the user is empty")),
        // This is what `NAME:$PASSWORD` becomes if the variable is not set.
        (_, Some("")) => bail!(UsageError::new(
            "the password after the colon is empty: for a user without one, give --no-password"
        )),
        (_, Some(password)) => Ok((name, Some(password.to_owned()))),
        (_, None) => Ok((name, flags.read(name)?)),
    }
}

async fn change_password(client: &Client, name: &str, password: &str) -> Result<Reply> {
    let header = requests::set_password(client, name, password).await?;
    // Only a login shows whether the server has ignored the change. If it fails for another reason,
    // the change has still been made.
    if let Ok(Login::NoPassword) = requests::log_in(client, name, password).await {
        bail!(refusal(CANNOT_GET_PASSWORD));
    }
    Ok(Reply::done("Password updated".to_owned(), header))
}

async fn get(client: &Client, name: &str) -> Result<Reply> {
    let user = requests::user(client, name).await?;
    let mut text = format!("User: {}\nRoles:", shown(name));
    for role in &user.roles {
        text += &format!(" {}", shown(role));
    }
    let fields = json!({"roles": user.roles});
    Ok(Reply::with_fields(text, user.header, fields))
}

async fn get_in_detail(client: &Client, name: &str) -> Result<Reply> {
    let user = requests::user(client, name).await?;
    let mut text = format!("User: {}\n", shown(name));
    let mut details = Vec::new();
    for name in &user.roles {
        let permissions = role::permissions(client, name).await?;
        text += &format!("\n{}", role::text(name, &permissions));
        details.push(json!({"role": name, "perm": role::json(&permissions)}));
    }
    let fields = json!({"roles": user.roles, "details": details});
    Ok(Reply::with_fields(text, user.header, fields))
}
