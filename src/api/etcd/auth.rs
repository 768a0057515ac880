//! `etcdserverpb.Auth`.

use super::authenticate::Authenticator;
use crate::api::control::ControlPlanes;
use crate::api::grpc::conventions::is_from_own_client;
use crate::error::Error;
use crate::mvcc::auth::{CHECK_PASSWORD_HEADER, Change};
use crate::net::origin::Origin;
use crate::pb::etcdserverpb::*;
use std::sync::Arc;
use tonic::{Request, Response, Status, async_trait};

/// Users, roles and logins.
pub struct Auth {
    authenticator: Authenticator,
    /// Present if the callers are Kamaji, whose grants create instances.
    planes: Option<Arc<ControlPlanes>>,
}

impl Auth {
    /// Creates the service.
    pub(crate) fn new(authenticator: Authenticator, planes: Option<Arc<ControlPlanes>>) -> Self {
        Self {
            authenticator,
            planes,
        }
    }

    async fn log_in(
        &self,
        request: Request<AuthenticateRequest>,
    ) -> Result<AuthenticateResponse, Status> {
        let instance = self.authenticator.open(&request).await?;
        let (metadata, extensions, request) = request.into_parts();
        if metadata.contains_key(CHECK_PASSWORD_HEADER) {
            return Ok(instance.check_password(request).await?);
        }
        let user = Arc::from(request.name.as_str());

        // Only kvtool's own client may log in while there is no leader. Other clients take one
        // member's token to the next, which would reject a token that no leader has confirmed.
        // The check only spares them that error: anyone can claim to be kvtool's client, and gains
        // no permission by it.
        let response = if is_from_own_client(metadata.as_ref()) {
            instance.authenticate_even_without_leader(request).await?
        } else {
            instance.authenticate(request).await?
        };

        // A client that only watches has no other call that shows its user to the connection.
        if let Some(origin) = extensions.get::<Arc<Origin>>() {
            origin
                .logins
                .remember(&response.token.as_str().into(), &user);
        }
        Ok(response)
    }
}

/// Implements the service from a list of mutating calls and a list of other calls.
///
/// A line under `changes` ends with the variant of [`Change`] that holds the request. A line under
/// `others` ends with the method of the instance to call, with `(message)` if it takes the request.
macro_rules! calls {
    (
        changes { $($change:ident($change_request:ident) -> $change_response:ident as $kind:ident;)* }
        others { $($other:ident($other_request:ident) -> $other_response:ident as $call:ident($($message:ident)?);)* }
    ) => {
        #[async_trait]
        impl auth_server::Auth for Auth {
            async fn authenticate(
                &self,
                request: Request<AuthenticateRequest>,
            ) -> Result<Response<AuthenticateResponse>, Status> {
                self.log_in(request).await.map(Response::new)
            }
            $(
                async fn $change(
                    &self,
                    request: Request<$change_request>,
                ) -> Result<Response<$change_response>, Status> {
                    let instance = self.authenticator.open(&request).await?;
                    let change = Change::$kind(request.into_inner());
                    if let (Some(planes), Change::UserGrantRole(grant)) = (&self.planes, &change) {
                        planes.prepare(grant).await?;
                    }
                    // Kamaji adds a role again after its grant has failed, which must succeed.
                    let is_retry = match (&self.planes, &change) {
                        (Some(planes), Change::RoleAdd(role)) => !planes.is_granted(&role.name).await?,
                        _ => false,
                    };
                    let header = match instance.change_auth(change).await {
                        Err(Error::RoleExists) if is_retry => instance.header(),
                        changed => changed?,
                    };
                    Ok(Response::new($change_response {
                        header: Some(header),
                    }))
                }
            )*
            $(
                async fn $other(
                    &self,
                    request: Request<$other_request>,
                ) -> Result<Response<$other_response>, Status> {
                    let instance = self.authenticator.open(&request).await?;
                    $(let $message = request.into_inner();)?
                    Ok(Response::new(instance.$call($($message)?).await?))
                }
            )*
        }
    };
}

calls! {
    changes {
        auth_enable(AuthEnableRequest) -> AuthEnableResponse as Enable;
        auth_disable(AuthDisableRequest) -> AuthDisableResponse as Disable;
        user_add(AuthUserAddRequest) -> AuthUserAddResponse as UserAdd;
        user_delete(AuthUserDeleteRequest) -> AuthUserDeleteResponse as UserDelete;
        user_change_password(AuthUserChangePasswordRequest) -> AuthUserChangePasswordResponse as UserChangePassword;
        user_grant_role(AuthUserGrantRoleRequest) -> AuthUserGrantRoleResponse as UserGrantRole;
        user_revoke_role(AuthUserRevokeRoleRequest) -> AuthUserRevokeRoleResponse as UserRevokeRole;
        role_add(AuthRoleAddRequest) -> AuthRoleAddResponse as RoleAdd;
        role_delete(AuthRoleDeleteRequest) -> AuthRoleDeleteResponse as RoleDelete;
        role_grant_permission(AuthRoleGrantPermissionRequest) -> AuthRoleGrantPermissionResponse as RoleGrantPermission;
        role_revoke_permission(AuthRoleRevokePermissionRequest) -> AuthRoleRevokePermissionResponse as RoleRevokePermission;
    }
    others {
        auth_status(AuthStatusRequest) -> AuthStatusResponse as auth_status();
        user_get(AuthUserGetRequest) -> AuthUserGetResponse as user(message);
        user_list(AuthUserListRequest) -> AuthUserListResponse as users();
        role_get(AuthRoleGetRequest) -> AuthRoleGetResponse as role(message);
        role_list(AuthRoleListRequest) -> AuthRoleListResponse as roles();
    }
}
