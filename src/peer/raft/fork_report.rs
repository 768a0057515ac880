//! Asks the other members to raise the CORRUPT alarm for a member whose history has forked. That
//! member cannot raise the alarm itself, because its writes build on the wrong state.

use super::{FORKED, Route};
use crate::net::transport::dialer::{Dialer, failure};
use crate::pb::kvtool::raft::v1::Frame;
use crate::pb::kvtool::raft::v1::raft_client::RaftClient;
use crate::store::raft::Raft;
use futures_util::stream;
use std::time::Duration;
use tonic::Request;
use tonic::metadata::MetadataValue;

/// How long a member may take to raise the alarm.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The pause after every member has been asked in vain.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Reports the fork to one member after another, until one has raised the alarm.
pub(crate) async fn report_fork(raft: &Raft, dialer: &Dialer) {
    let cluster = raft.members().borrow().clone();
    loop {
        for member in cluster.members.values() {
            if member.id == raft.id() {
                continue;
            }

            let route = Route {
                cluster_id: cluster.cluster_id,
                from: raft.id(),
                to: member.id,
            };
            for url in &member.peer_urls {
                match tokio::time::timeout(TIMEOUT, report_to(dialer, route, url)).await {
                    Ok(Ok(())) => {
                        tracing::warn!("the cluster has raised the CORRUPT alarm for this member");
                        return;
                    }
                    failed => tracing::debug!(url, ?failed, "could not report the fork; retrying"),
                }
            }
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

async fn report_to(dialer: &Dialer, route: Route, url: &str) -> Result<(), String> {
    let mut client = RaftClient::new(dialer.open(url).await?);
    let mut request = Request::new(stream::empty::<Frame>());
    route.write(request.metadata_mut());
    let yes = MetadataValue::from_static("yes");
    request.metadata_mut().insert(FORKED, yes);

    let response = client.carry(request).await;
    response.map(drop).map_err(|status| failure(&status))
}
