//! Notices that the leader's process has ended, so that the election need not wait for its timeout.

use super::Network;
use crate::store::raft::{LeaderDown, Raft, RaftTransport, quorum};
use futures_util::future::join_all;
use std::sync::Weak;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// The pause before each check. It lets the other connections of a proxy close too.
const PAUSE: Duration = Duration::from_millis(25);
/// After this many checks, the rest is left to the election timeout.
const CHECKS_MAX: usize = 20;

/// The member ID of the sender of each stream that other members have open to this one. A member
/// appears once for each of its streams.
#[derive(Clone, Default)]
pub(super) struct IncomingStreams(watch::Sender<Vec<u64>>);

/// A stream counts as open until this is dropped.
pub(super) struct OpenStream(IncomingStreams, u64);

impl IncomingStreams {
    pub(super) fn open(&self, from: u64) -> OpenStream {
        self.0.send_modify(|senders| senders.push(from));
        OpenStream(self.clone(), from)
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        let Self(IncomingStreams(senders), from) = self;
        senders.send_modify(|senders| {
            if let Some(index) = senders.iter().position(|sender| sender == from) {
                senders.swap_remove(index);
            }
        });
    }
}

/// What a follower knows of its connections.
struct Connections {
    /// Whether a stream from or to the leader is open.
    has_leader: bool,
    /// The other voters whose connections have outlasted the leader's.
    steady: usize,
    voters: usize,
}

impl Connections {
    /// Returns whether the leader alone has gone. A proxy in front of the leader leaves the leader's
    /// own streams open, and one between all members also closes those of the others.
    fn only_leader_is_gone(&self) -> bool {
        // This member counts towards the quorum too.
        !self.has_leader && self.steady + 1 >= quorum(self.voters)
    }
}

/// Reports each leader whose connections have closed and that refuses new ones.
pub(super) async fn report_dead_leaders(
    raft: Raft,
    network: Weak<Network>,
    streams: IncomingStreams,
) {
    let mut senders = streams.0.subscribe();
    while senders.changed().await.is_ok() {
        // Only a follower that has no stream from its leader has anything to check.
        let leadership = *raft.leadership().borrow();
        let is_gone = |id: &u64| !leadership.is_leader && !senders.borrow().contains(id);
        let Some((leader, network)) = leadership.leader.filter(is_gone).zip(network.upgrade())
        else {
            continue;
        };

        let closed_at = Instant::now();
        let members = raft.members().borrow().members.clone();
        let voters = || members.values().filter(|member| !member.is_learner);
        let urls = members
            .get(&leader)
            .map_or(&[][..], |member| &member.peer_urls);
        let mut report = LeaderDown {
            leader,
            term: leadership.term,
            repeats: 0,
        };

        for _ in 0..CHECKS_MAX {
            tokio::time::sleep(PAUSE).await;
            let refusals = join_all(urls.iter().map(|url| network.dialer.is_refused(url))).await;
            let since_close = closed_at.elapsed();
            let connections = Connections {
                has_leader: senders.borrow().contains(&leader)
                    || !network.connected_for(leader).is_zero(),
                steady: voters()
                    .filter(|voter| network.connected_for(voter.id) > since_close)
                    .count(),
                voters: voters().count(),
            };

            // Stop if there is nothing to check, the leader may be alive, or a new term has begun.
            if urls.is_empty()
                || refusals.contains(&false)
                || raft.leadership().borrow().term != report.term
            {
                break;
            }
            if connections.only_leader_is_gone() {
                if report.repeats == 0 {
                    let leader = format!("{leader:x}");
                    tracing::info!(
                        leader,
                        "the leader refuses connections; asking for an election"
                    );
                }
                raft.report_leader_down(report);
                report.repeats += 1;
            }
        }
    }
}
