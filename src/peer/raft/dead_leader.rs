//! Notices that the leader's process has ended, so that the election need not wait for its timeout.
//!
//! When a process ends, the operating system closes its connections and refuses new ones. So when
//! a follower loses its stream from the leader, it tries to connect to the leader's peer URLs. If
//! all of them refuse, and the follower's other connections are intact, it reports the leader to
//! Raft. It repeats the report after every check, because the members campaign one after another,
//! and each counts the reports to know when it is next.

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
pub(super) struct OpenStream {
    streams: IncomingStreams,
    /// The member ID of the sender.
    from: u64,
}

impl IncomingStreams {
    pub(super) fn open(&self, from: u64) -> OpenStream {
        self.0.send_modify(|senders| senders.push(from));
        OpenStream {
            streams: self.clone(),
            from,
        }
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        let from = self.from;
        self.streams.0.send_modify(|senders| {
            if let Some(index) = senders.iter().position(|sender| *sender == from) {
                senders.swap_remove(index);
            }
        });
    }
}

/// What a follower knows of its connections.
struct Connections {
    /// Whether a stream from or to the leader is open.
    is_leader_connected: bool,
    /// How many other voters have been connected without a break since before the leader's stream
    /// closed.
    steady_voters: usize,
    /// How many voters the cluster has.
    voters: usize,
}

impl Connections {
    /// Returns whether the leader alone has gone.
    ///
    /// A refused connection does not prove that, because a proxy may have stopped instead. If the
    /// proxy was in front of the leader, the streams that the leader opened itself are still open.
    /// If it was between all members, the connections to the other voters have closed too. So no
    /// stream of the leader may be left, and a quorum must have stayed connected.
    fn only_leader_is_gone(&self) -> bool {
        // This member counts towards the quorum too.
        !self.is_leader_connected && self.steady_voters + 1 >= quorum(self.voters)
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
        let Some(leader) = leadership.leader else {
            continue;
        };
        if leadership.is_leader || senders.borrow().contains(&leader) {
            continue;
        }
        let Some(network) = network.upgrade() else {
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
                is_leader_connected: senders.borrow().contains(&leader)
                    || !network.connected_for(leader).is_zero(),
                steady_voters: voters()
                    .filter(|voter| network.connected_for(voter.id) > since_close)
                    .count(),
                voters: voters().count(),
            };

            // Only a refusal on every URL counts. After any other result, even a timeout, the
            // leader may be alive.
            let is_refused_everywhere = !urls.is_empty() && !refusals.contains(&false);
            if !is_refused_everywhere {
                break;
            }
            // In a new term, the report would be out of date.
            if raft.leadership().borrow().term != report.term {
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
