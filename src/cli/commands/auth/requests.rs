//! The requests about users and roles that several commands send.

use crate::client::Client;
use crate::error::Error;
use crate::pb::authpb::{Permission, UserAddOptions};
use crate::pb::etcdserverpb as pb;
use tonic::{Code, Status};

/// The header of the response to a change.
type Changed = Result<Option<pb::ResponseHeader>, Status>;

/// Returns `None` if a request has failed with the `expected` error.
pub(super) fn unless<T>(expected: &Error, result: Result<T, Status>) -> Result<Option<T>, Status> {
    match result {
        Err(status) if is(&status, expected) => Ok(None),
        result => result.map(Some),
    }
}

fn is(status: &Status, error: &Error) -> bool {
    Error::relayed(status.code(), status.message()) == *error
}

pub(super) async fn status(client: &Client) -> Result<pb::AuthStatusResponse, Status> {
    let request = client.request(pb::AuthStatusRequest {});
    match client.auth.clone().auth_status(request).await {
        // etcd 3.4 has no such request, but the error of a login shows the state.
        Err(status) if status.code() == Code::Unimplemented => Ok(pb::AuthStatusResponse {
            enabled: log_in(client, "", "").await? != Login::Disabled,
            ..Default::default()
        }),
        response => Ok(response?.into_inner()),
    }
}

/// What a server says to a user's name and password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Login {
    Accepted,
    Rejected,
    /// The user was added without a password. A server accepts one later, but does not store it.
    NoPassword,
    /// Authentication is disabled, so the server checks no passwords.
    Disabled,
}

/// Tries a password. The client keeps its own user.
pub(super) async fn log_in(client: &Client, user: &str, password: &str) -> Result<Login, Status> {
    let request = client.request(pb::AuthenticateRequest {
        name: user.to_owned(),
        password: password.to_owned(),
    });
    match client.auth.clone().authenticate(request).await {
        Ok(_) => Ok(Login::Accepted),
        Err(status) if is(&status, &Error::AuthFailed) => Ok(Login::Rejected),
        Err(status) if is(&status, &Error::NoPasswordUser) => Ok(Login::NoPassword),
        Err(status) if is(&status, &Error::AuthNotEnabled) => Ok(Login::Disabled),
        Err(status) => Err(status),
    }
}

pub(super) async fn users(client: &Client) -> Result<pb::AuthUserListResponse, Status> {
    let request = client.request(pb::AuthUserListRequest {});
    Ok(client.auth.clone().user_list(request).await?.into_inner())
}

pub(super) async fn user(client: &Client, name: &str) -> Result<pb::AuthUserGetResponse, Status> {
    let name = name.to_owned();
    let request = client.request(pb::AuthUserGetRequest { name });
    Ok(client.auth.clone().user_get(request).await?.into_inner())
}

/// Adds a user. Without a password, only a client certificate can name it.
pub(super) async fn add_user(client: &Client, name: &str, password: Option<&str>) -> Changed {
    let request = client.request(pb::AuthUserAddRequest {
        name: name.to_owned(),
        password: password.unwrap_or_default().to_owned(),
        options: Some(UserAddOptions {
            no_password: password.is_none(),
        }),
        ..Default::default()
    });
    let response = client.auth.clone().user_add(request).await?;
    Ok(response.into_inner().header)
}

pub(super) async fn set_password(client: &Client, user: &str, password: &str) -> Changed {
    let request = client.request(pb::AuthUserChangePasswordRequest {
        name: user.to_owned(),
        password: password.to_owned(),
        ..Default::default()
    });
    let response = client.auth.clone().user_change_password(request).await?;
    Ok(response.into_inner().header)
}

pub(super) async fn grant_role(client: &Client, user: &str, role: &str) -> Changed {
    let request = client.request(pb::AuthUserGrantRoleRequest {
        user: user.to_owned(),
        role: role.to_owned(),
    });
    let response = client.auth.clone().user_grant_role(request).await?;
    Ok(response.into_inner().header)
}

pub(super) async fn roles(client: &Client) -> Result<pb::AuthRoleListResponse, Status> {
    let request = client.request(pb::AuthRoleListRequest {});
    Ok(client.auth.clone().role_list(request).await?.into_inner())
}

pub(super) async fn role(client: &Client, name: &str) -> Result<pb::AuthRoleGetResponse, Status> {
    let role = name.to_owned();
    let request = client.request(pb::AuthRoleGetRequest { role });
    Ok(client.auth.clone().role_get(request).await?.into_inner())
}

pub(super) async fn add_role(client: &Client, name: &str) -> Changed {
    let name = name.to_owned();
    let request = client.request(pb::AuthRoleAddRequest { name });
    let response = client.auth.clone().role_add(request).await?;
    Ok(response.into_inner().header)
}

pub(super) async fn grant_permission(client: &Client, role: &str, granted: Permission) -> Changed {
    let request = client.request(pb::AuthRoleGrantPermissionRequest {
        name: role.to_owned(),
        perm: Some(granted),
    });
    let response = client.auth.clone().role_grant_permission(request).await?;
    Ok(response.into_inner().header)
}
