//! Sends the requests of a standby's clients to the source.

use crate::client::{Client, SingleRequest, kine};
use crate::error::Error;
use crate::mvcc::auth::Change;
use crate::mvcc::instance::standby::{Access, Position};
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::write::request::{Request, Response};
use crate::pb::etcdserverpb::{
    AuthStatusRequest, CompactionRequest, LeaseLeasesRequest, LeaseRevokeRequest, LeaseStatus,
    ResponseHeader,
};
use tonic::Status;

/// Reads the source's position linearizably.
pub(super) async fn position(client: &Client, access: Access) -> Result<Position, Status> {
    let mut client = client.clone();
    let mut auth = None;
    if access == Access::Own {
        let request = client.request(AuthStatusRequest {});
        let status = client.auth.auth_status(request).await?.into_inner();
        auth = Some(AuthState {
            enabled: status.enabled,
            revision: status.auth_revision,
        });
    }

    let revision = crate::client::header(&mut client, kine::HEALTH_KEY)
        .await?
        .revision;
    Ok(Position { revision, auth })
}

pub(super) async fn leases(client: &Client) -> Result<Vec<LeaseStatus>, Status> {
    let request = client.request(LeaseLeasesRequest {});
    let response = client.lease.clone().lease_leases(request).await?;
    Ok(response.into_inner().leases)
}

pub(super) async fn write(client: &Client, request: Request) -> Result<Response, Status> {
    let kv = || client.kv.clone();
    let lease = || client.lease.clone();
    let revision_of = |header: Option<ResponseHeader>| header.unwrap_or_default().revision;
    Ok(match request {
        Request::Put(put) => Response::Put(kv().put(put).await?.into_inner()),
        Request::Delete(delete) => Response::Delete(kv().delete_range(delete).await?.into_inner()),
        Request::Txn(txn) => Response::Txn(kv().txn(txn).await?.into_inner()),
        Request::Compact(revision) => {
            let physical = false;
            let response = kv()
                .compact(CompactionRequest { revision, physical })
                .await?;
            Response::Compact(revision_of(response.get_ref().header))
        }
        Request::LeaseGrant(grant) => {
            Response::LeaseGrant(lease().lease_grant(grant).await?.into_inner())
        }
        Request::LeaseKeepAlive(renewal) => {
            let mut requests = client.request(tokio_stream::once(renewal));
            requests.extensions_mut().insert(SingleRequest);
            let mut responses = lease().lease_keep_alive(requests).await?.into_inner();
            let response = responses.message().await?.ok_or(Error::LeaderLost)?;
            // Dropping the stream before its end would count as a failure on the source.
            let _ = responses.message().await;
            Response::LeaseKeepAlive(response)
        }
        Request::LeaseRevoke(id) => {
            let response = lease().lease_revoke(LeaseRevokeRequest { id }).await?;
            Response::LeaseRevoke(revision_of(response.get_ref().header))
        }
        Request::Auth(change) => Response::Auth(revision_of(change_auth(client, change).await?)),
        Request::LeaseExpire(_) | Request::Alarm(_) | Request::Downgrade(_) | Request::Local(_) => {
            return Err(Error::Standby.into());
        }
    })
}

async fn change_auth(client: &Client, change: Change) -> Result<Option<ResponseHeader>, Status> {
    let mut auth = client.auth.clone();
    macro_rules! send {
        ($($kind:ident => $method:ident,)*) => {
            match change {
                $(Change::$kind(request) => auth.$method(request).await?.get_ref().header,)*
            }
        };
    }
    Ok(send! {
        Enable => auth_enable,
        Disable => auth_disable,
        UserAdd => user_add,
        UserDelete => user_delete,
        UserChangePassword => user_change_password,
        UserGrantRole => user_grant_role,
        UserRevokeRole => user_revoke_role,
        RoleAdd => role_add,
        RoleDelete => role_delete,
        RoleGrantPermission => role_grant_permission,
        RoleRevokePermission => role_revoke_permission,
    })
}
