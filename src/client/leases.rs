//! Looks up and renews leases.

use super::diagnosis::requiring_leader;
use super::{Client, is_too_many};
use crate::error::retry::Backoff;
use crate::pb::etcdserverpb::{
    LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse,
};
use futures_util::{StreamExt, stream};
use tonic::{Request, Status};

impl Client {
    /// Returns the TTLs of a lease, and its keys if `keys` is set. A lease that does not exist has
    /// a granted TTL of 0.
    pub(crate) async fn look_up_lease(
        &self,
        id: i64,
        keys: bool,
    ) -> Result<LeaseTimeToLiveResponse, Status> {
        let request = self.request(LeaseTimeToLiveRequest { id, keys });
        let response = self.lease.clone().lease_time_to_live(request).await?;
        Ok(response.into_inner())
    }

    /// Like [`look_up_lease`](Self::look_up_lease), for one of many. A tenant may have more leases
    /// than its rate limit allows requests per second.
    pub(crate) async fn look_up_lease_within_rate(
        &self,
        id: i64,
        keys: bool,
    ) -> Result<LeaseTimeToLiveResponse, Status> {
        let mut backoff = Backoff::endless();
        loop {
            match self.look_up_lease(id, keys).await {
                Err(status) if is_too_many(&status) => backoff.pause().await,
                lease => return lease,
            }
        }
    }

    /// Renews a lease once, without a timeout. The response has the TTL 0 if the lease is gone.
    pub(crate) async fn renew_lease(&self, id: i64) -> Result<LeaseKeepAliveResponse, Status> {
        let requests = stream::iter([LeaseKeepAliveRequest { id }]).chain(stream::pending());
        let request = requiring_leader(Request::new(requests));
        let responses = self.lease.clone().lease_keep_alive(request).await?;
        let response = responses.into_inner().message().await?;
        response.ok_or_else(|| Status::unavailable("the server closed the stream"))
    }
}
