//! The Raft transport between cluster members, on their peer ports.
//!
//! - `network`: one outgoing link per peer.
//! - `link`: keeps the link to one peer connected. Messages that cannot be sent are dropped and
//!   reported to the store.
//! - `stream`: the streams of a link.
//! - `pull`: the path to a peer that can only be reached over its own connection.
//! - `snapshot`: sends Raft snapshots to lagging members.
//! - `remote`: lets a member whose disk lags use the state of another member.
//! - `service`: receives messages from peers.
//! - `dead_leader`: notices that the leader's process has ended.
//! - `corruption_check`: fetches keyspace hashes from peers.
//! - `fork_report`: has the CORRUPT alarm raised for a member whose history has forked.
//! - `listener`: serves all of the above, and forwarded writes, on the peer ports.
//! - `report`: what a server reports to the peers that manage the membership.
//! - `waiting`: the peer ports of a server that runs no member.
//!
//! Each stream names the cluster, the sender and the recipient, and any other recipient rejects it
//! with the reason. It also carries the sender's URLs, which a member that was offline may not
//! know, and whether the recipient has started before, which a member that lost its disk cannot
//! know.

mod corruption_check;
mod dead_leader;
mod fork_report;
mod link;
mod listener;
mod member_list;
mod network;
mod pull;
mod remote;
mod report;
mod service;
mod snapshot;
mod stream;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod waiting;
mod wire;

pub use crate::peer::stats::Traffic;
pub use corruption_check::PeerHashClient;
pub(crate) use fork_report::report_fork;
pub use listener::{PEER_CONNECTIONS_MAX, PeerPort};
pub use network::{Network, describe};
pub(crate) use report::{Described, Report};
pub(crate) use waiting::serve_waiting;

use crate::peer::version::{self, VERSION};
use crate::store::raft::Members;
use std::time::Duration;
use tonic::metadata::{MetadataMap, MetadataValue};

/// Stream headers. IDs are in hexadecimal.
const CLUSTER: &str = "kvtool-cluster-id";
const FROM: &str = "kvtool-from";
const TO: &str = "kvtool-to";
/// The sender's peer URLs, separated by commas.
const PEER_URLS: &str = "kvtool-peer-urls";
/// Present if the sender knows that the recipient has started before.
const STARTED: &str = "kvtool-started";
/// Present if the stream has no messages and only reports that the sender's history has forked.
const FORKED: &str = "kvtool-forked";

/// No more messages are added to a frame once it reaches this size.
const FRAME_BYTES: usize = 1 << 20;
/// Maximum frame size. It fits one entry with the largest batch of many small operations.
const FRAME_BYTES_MAX: usize = 128 << 20;

/// How long streams to and from a removed member stay open.
const REMOVAL_GRACE: Duration = Duration::from_secs(5);

/// Returns the error message for a removed member. A member of 0.8.0 matches on this exact text.
fn removal(id: u64) -> String {
    format!("the member {id:x} was removed from the cluster")
}

/// Sets [`STARTED`] if the member `id` has ever started.
fn mark_if_started(headers: &mut MetadataMap, members: &Members, id: u64) {
    // A member publishes its client URLs when it first starts.
    let member = members.members.get(&id);
    if member.is_some_and(|member| !member.client_urls.is_empty()) {
        headers.insert(STARTED, MetadataValue::from_static("yes"));
    }
}

/// The cluster, sender and recipient of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Route {
    cluster_id: u64,
    from: u64,
    to: u64,
}

impl Route {
    /// Writes the route and the sender's version.
    fn write(&self, headers: &mut MetadataMap) {
        headers.insert(version::HEADER, VERSION.into());
        let ids = [(CLUSTER, self.cluster_id), (FROM, self.from), (TO, self.to)];
        for (name, id) in ids {
            let id = format!("{id:x}").parse();
            headers.insert(
                name,
                id.expect("hexadecimal digits are a valid header value"),
            );
        }
    }

    /// Returns `None` if a header is missing or not a number.
    fn read(headers: &MetadataMap) -> Option<Self> {
        let id = |name: &str| u64::from_str_radix(headers.get(name)?.to_str().ok()?, 16).ok();
        Some(Self {
            cluster_id: id(CLUSTER)?,
            from: id(FROM)?,
            to: id(TO)?,
        })
    }
}
