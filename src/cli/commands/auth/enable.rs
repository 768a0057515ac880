//! `kvtool auth enable`: turns authentication on, unless that would lock the caller out.

use super::requests::{self, unless};
use crate::cli::commands::refusal;
use crate::cli::commands::reply::Reply;
use crate::client::{Client, Dialer, header, kine};
use crate::error::Error;
use crate::mvcc::auth::{CHECK_PASSWORD_HEADER, Passwords, ROOT};
use crate::output::encoding::shell_word;
use crate::pb::etcdserverpb::{AuthEnableRequest, AuthenticateRequest};
use crate::source::snapshot::Snapshot;
use anyhow::{Context, Result, bail, ensure};

pub(super) async fn run(dialer: &Dialer, mut client: Client, is_forced: bool) -> Result<Reply> {
    if !requests::status(&client).await?.enabled {
        let root = unless(&Error::UserNotFound, requests::user(&client, ROOT).await)?;
        let Some(root) = root else {
            bail!(refusal(
                "there is no user root: add it first, with `kvtool user add root`"
            ));
        };
        if !is_forced {
            refuse_lockout(dialer, &mut client).await?;
        }

        if !root.roles.iter().any(|role| role == ROOT) {
            unless(&Error::RoleExists, requests::add_role(&client, ROOT).await)?;
            requests::grant_role(&client, ROOT, ROOT).await?;
        }
    }

    let request = client.request(AuthEnableRequest {});
    let header = client.auth.auth_enable(request).await?.into_inner().header;
    Ok(Reply::done("Authentication Enabled".to_owned(), header))
}

/// Fails unless the caller's user and password will be those of an administrator.
async fn refuse_lockout(dialer: &Dialer, client: &mut Client) -> Result<()> {
    let Some((name, password)) = &dialer.credentials else {
        // An instance's users do not apply to the operators of a server with tenants.
        if client
            .selection()
            .await?
            .is_some_and(|selection| selection.is_operator)
        {
            return Ok(());
        }

        let mut message = "you would be locked out, because this command has no user: add \
                           `--user root`, whose password is then checked"
            .to_owned();
        // Nothing shows whether a server takes the user from a certificate, until it does.
        if dialer.args.cert.is_some() {
            message += ". If the server has --client-cert-auth and the common name of your \
                        certificate is a user with the role root, add --force instead";
        }
        bail!(refusal(&message));
    };

    let quoted = shell_word(name);
    let user = unless(&Error::UserNotFound, requests::user(client, name).await)?;
    let has_root_role = user.is_some_and(|user| user.roles.iter().any(|role| role == ROOT));
    ensure!(
        name == ROOT || has_root_role,
        refusal(&format!(
            "you would be locked out, because {quoted} is no user with the role root: use \
             `--user root`"
        ))
    );

    let is_right = has_password(client, name, password).await;
    ensure!(
        is_right.context("cannot check your password, which --force skips")?,
        refusal(&format!(
            "you would be locked out, because this is not the password of {quoted}: give the \
             right one, or set it with `kvtool user passwd {quoted}`"
        ))
    );
    Ok(())
}

/// Returns whether a user has this password.
async fn has_password(client: &mut Client, user: &str, password: &str) -> Result<bool> {
    let mut request = client.request(AuthenticateRequest {
        name: user.to_owned(),
        password: password.to_owned(),
    });
    let metadata = request.metadata_mut();
    metadata.insert(CHECK_PASSWORD_HEADER, 1_u32.into());
    let Err(status) = client.auth.authenticate(request).await else {
        return Ok(true);
    };

    match Error::relayed(status.code(), status.message()) {
        Error::AuthFailed => Ok(false),
        Error::AuthNotEnabled => is_in_snapshot(client, user, password).await,
        _ => Err(status.into()),
    }
}

/// Checks a password against a snapshot, because etcd checks none while authentication is disabled.
async fn is_in_snapshot(client: &mut Client, user: &str, password: &str) -> Result<bool> {
    // After a linearizable read, the member's snapshot has the latest change of the password.
    header(client, kine::HEALTH_KEY).await?;
    let snapshot = Snapshot::download(client).await?;
    let hash = snapshot.reader.password_hash(user)?;
    let password = Passwords::truncate(password.to_owned());
    Ok(Passwords::matches(&password, &hash))
}
