//! `v3lockpb.Lock`. The waiter with the oldest key holds the lock.

use super::authenticate::Authenticator;
use super::waiters;
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::net::shutdown::Stopping;
use crate::pb::etcdserverpb::TxnRequest;
use crate::pb::etcdserverpb::range_request::SortOrder;
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::v3lockpb::*;
use bytes::Bytes;
use tonic::{Request, Response, Status, async_trait};

/// The lock service. A lock is released when its lease ends.
pub struct Lock {
    authenticator: Authenticator,
    stopping: Stopping,
}

impl Lock {
    /// Creates the service. Waiting calls end when the server shuts down.
    pub fn new(authenticator: Authenticator, stopping: Stopping) -> Self {
        Self {
            authenticator,
            stopping,
        }
    }
}

/// Creates the contender's key unless it exists, and waits until that key is the oldest.
async fn lock(
    authenticator: &Authenticator,
    instance: &Instance,
    request: LockRequest,
) -> Result<LockResponse> {
    let lease = waiters::supplied_or_new_lease(instance, request.lease).await?;
    let key = waiters::key(&request.name, lease);
    let prefix = waiters::prefix(&request.name);

    let owner = || Op::RequestRange(waiters::first_by_age(&prefix, SortOrder::Ascend, 0));
    let create_or_read = TxnRequest {
        compare: vec![waiters::is_created_at(&key, 0)],
        success: waiters::ops([waiters::put(&key, Bytes::new(), lease), owner()]),
        failure: waiters::ops([Op::RequestRange(waiters::get(&key)), owner()]),
    };
    let response = instance.txn(create_or_read).await?;

    // The first operation has read the key only if an earlier call with this lease created it. The
    // second one has read the owner's key.
    let created = match waiters::first_key_read(&response, 0) {
        Some(existing) => existing.create_revision,
        None => waiters::revision(response.header.as_ref()),
    };
    let is_owner =
        waiters::first_key_read(&response, 1).is_none_or(|owner| owner.create_revision == created);
    let header = if is_owner {
        response.header
    } else {
        let waiter = waiters::WaiterGuard::new(authenticator, &key, created);
        let instance = instance.long_lived();
        let gone = Error::SessionExpired;
        let acquired = waiters::acquire(&instance, &prefix, &key, created, gone).await?;
        waiter.disarm();
        acquired.header
    };
    Ok(LockResponse { header, key })
}

#[async_trait]
impl lock_server::Lock for Lock {
    async fn lock(&self, request: Request<LockRequest>) -> Result<Response<LockResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let locked = lock(&self.authenticator, &instance, request.into_inner());
        let response = tokio::select! {
            response = locked => response.map_err(waiters::to_unknown_status)?,
            () = self.stopping.wait() => return Err(Error::Stopped.into()),
        };
        Ok(Response::new(response))
    }

    async fn unlock(
        &self,
        request: Request<UnlockRequest>,
    ) -> Result<Response<UnlockResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let request = waiters::delete(&request.into_inner().key);
        let response = instance.delete_range(request).await;
        let header = response.map_err(waiters::to_unknown_status)?.header;
        Ok(Response::new(UnlockResponse { header }))
    }
}
