//! `etcdserverpb.Cluster`. The members are those of the Raft cluster, or else the servers that have
//! the instance open.

use super::authenticate::Authenticator;
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::*;
use serde_json::json;
use tonic::{Request, Response, Status, async_trait};

/// The service that lists and changes members.
pub struct Cluster {
    authenticator: Authenticator,
}

impl Cluster {
    /// Creates the service.
    pub fn new(authenticator: Authenticator) -> Self {
        Self { authenticator }
    }
}

/// Returns a response header without a revision, as in etcd's cluster responses.
fn header(instance: &Instance) -> Option<ResponseHeader> {
    Some(ResponseHeader {
        revision: 0,
        ..instance.header()
    })
}

#[async_trait]
impl cluster_server::Cluster for Cluster {
    async fn member_add(
        &self,
        request: Request<MemberAddRequest>,
    ) -> Result<Response<MemberAddResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let MemberAddRequest {
            peer_ur_ls,
            is_learner,
        } = request.into_inner();
        let audit_entry =
            json!({"action": "member_add", "peer_urls": peer_ur_ls, "learner": is_learner});
        let operation = instance.add_member(peer_ur_ls, is_learner);
        let added = instance.audited(audit_entry, operation).await?;
        Ok(Response::new(MemberAddResponse {
            header: header(&instance),
            member: Some(added),
            members: instance.members(false).await?,
        }))
    }

    async fn member_remove(
        &self,
        request: Request<MemberRemoveRequest>,
    ) -> Result<Response<MemberRemoveResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let id = request.into_inner().id;
        let audit_entry = json!({"action": "member_remove", "member": format!("{id:x}")});
        instance
            .audited(audit_entry, instance.remove_member(id))
            .await?;
        Ok(Response::new(MemberRemoveResponse {
            header: header(&instance),
            members: instance.members(false).await?,
        }))
    }

    async fn member_update(
        &self,
        request: Request<MemberUpdateRequest>,
    ) -> Result<Response<MemberUpdateResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let MemberUpdateRequest { id, peer_ur_ls } = request.into_inner();
        let member = format!("{id:x}");
        let audit_entry =
            json!({"action": "member_update", "member": member, "peer_urls": peer_ur_ls});
        let operation = instance.update_member(id, peer_ur_ls);
        instance.audited(audit_entry, operation).await?;
        Ok(Response::new(MemberUpdateResponse {
            header: header(&instance),
            members: instance.members(false).await?,
        }))
    }

    async fn member_list(
        &self,
        request: Request<MemberListRequest>,
    ) -> Result<Response<MemberListResponse>, Status> {
        let instance = self
            .authenticator
            .open_even_without_leader(&request)
            .await?;
        let linearizable = request.into_inner().linearizable;
        Ok(Response::new(MemberListResponse {
            members: instance.members(linearizable).await?,
            header: header(&instance),
        }))
    }

    async fn member_promote(
        &self,
        request: Request<MemberPromoteRequest>,
    ) -> Result<Response<MemberPromoteResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let id = request.into_inner().id;
        let audit_entry = json!({"action": "member_promote", "member": format!("{id:x}")});
        instance
            .audited(audit_entry, instance.promote_member(id))
            .await?;
        Ok(Response::new(MemberPromoteResponse {
            header: header(&instance),
            members: instance.members(false).await?,
        }))
    }
}
