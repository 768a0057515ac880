//! The replies of the listed servers, and how their histories relate.
//!
//! The decisions use these terms:
//!
//! - A server is *silent* if it was asked and has not responded.
//! - A *survivor* is a responding member that has its cluster's state.
//! - A member is *out* if it must not run, because it has forked or is outdated.
//! - A *generation* begins whenever a cluster is bootstrapped, forced or restored.
//! - A *side* consists of the members that have one generation and logs that have not forked.
//! - A *working* member is not out, and its side has a leader or the votes to elect one.

use crate::net::transport::dialer::share_address;
use crate::peer::raft::Described;
use crate::server::settings::membership::Server;
use crate::store::raft::{Generation, Relation, quorum};
use std::collections::BTreeSet;
use std::ops::Deref;

/// What a server has responded, or why it has not.
pub(in crate::server) struct Reply<'a> {
    server: &'a Server,
    outcome: Result<Described, String>,
}

impl<'a> Reply<'a> {
    /// Takes what has come from the URLs of `server`. It counts only if that server has sent it.
    pub(in crate::server) fn new(server: &'a Server, outcome: Result<Described, String>) -> Self {
        let outcome = outcome.and_then(|described| {
            // An outdated DNS record can lead to another server, whose reply would then be counted
            // twice. So a reply names the URLs of its sender. One without URLs is accepted, because
            // a member without `--cluster-size` knows its URLs only from the cluster's state.
            let waiting = described.waiting().map(|member| &member.peer_urls);
            let urls = waiting.unwrap_or(&described.report.urls);
            if urls.is_empty() || share_address(urls, &server.urls) {
                Ok(described)
            } else {
                Err(format!("its name leads to the server {}", urls.join(",")))
            }
        });
        Self { server, outcome }
    }

    pub(in crate::server) fn is_ok(&self) -> bool {
        self.outcome.is_ok()
    }
}

/// A server that has responded.
#[derive(Clone, Copy)]
pub(in crate::server) struct Peer<'a> {
    pub(in crate::server) server: &'a Server,
    described: &'a Described,
}

impl Deref for Peer<'_> {
    type Target = Described;

    fn deref(&self) -> &Described {
        self.described
    }
}

impl<'a> Peer<'a> {
    /// Returns whether the server is a member that has received its cluster's state.
    pub(in crate::server) fn has_state(self) -> bool {
        self.waiting().is_none() && !self.cluster.members.is_empty()
    }

    /// Returns whether the member must not run.
    pub(super) fn is_out(self) -> bool {
        self.report.is_forked || self.report.is_outdated
    }

    /// Returns `None` for a server without a state.
    pub(super) fn generation(self) -> Option<&'a Generation> {
        Some(&self.described.report.history.as_ref()?.generation)
    }

    /// Returns the term and the index of the last entry that the member knows to be committed.
    pub(in crate::server) fn committed(self) -> (u64, u64) {
        match &self.report.history {
            Some(history) => (history.term(), history.committed),
            None => (0, self.report.applied.unwrap_or(0)),
        }
    }

    /// Returns the term and the index of the log's last entry.
    pub(super) fn last(self) -> (u64, u64) {
        (self.report.last_term, self.report.last_index)
    }

    /// Returns the ID of the member that the server runs, or waits to become.
    pub(super) fn id(self) -> u64 {
        self.described.caller_id()
    }

    /// Returns how this member's history relates to that of `other`. Members of different clusters
    /// count as forked.
    pub(super) fn compare(self, other: Self) -> Relation {
        if self.cluster.cluster_id != other.cluster.cluster_id {
            return Relation::Forked;
        }

        match (&self.report.history, &other.report.history) {
            (Some(own), Some(theirs)) => own.compare(theirs),
            _ => Relation::Unknown,
        }
    }

    /// Returns whether both members belong to one generation. If either reports none, the same
    /// cluster ID is enough.
    pub(super) fn has_generation_of(self, other: Self) -> bool {
        let generations = self.generation().zip(other.generation());
        self.cluster.cluster_id == other.cluster.cluster_id
            && generations.is_none_or(|(own, theirs)| own.id == theirs.id)
    }

    pub(super) fn is_on_side_of(self, other: Self) -> bool {
        self.has_generation_of(other) && self.compare(other) != Relation::Forked
    }

    /// Returns whether this member's generation descends from that of `other`.
    pub(super) fn succeeds(self, other: Self) -> bool {
        let generations = self.generation().zip(other.generation());
        generations.is_some_and(|(own, theirs)| own.ancestors.contains(&theirs.id))
    }

    /// Returns whether the operator has given up the data of `other` for this member's generation.
    pub(super) fn abandons(self, other: Self) -> bool {
        let generations = self.generation().zip(other.generation());
        generations.is_some_and(|(own, theirs)| {
            (own.abandoned.iter())
                .any(|given_up| given_up.covers(theirs.id, other.id(), other.committed().1))
        })
    }

    /// Returns whether `other` may drop its data and join this member. That requires that this
    /// member has all that `other` has committed, or that the operator has given that data up.
    pub(super) fn can_replace(self, other: Self) -> bool {
        self.compare(other) == Relation::Contains || self.abandons(other)
    }
}

/// What one server knows about itself and the servers that it has asked.
pub(in crate::server) struct Survey<'a> {
    pub(in crate::server) own: Peer<'a>,
    /// Includes `own`. It is sorted by name, so that all servers break a tie alike.
    responding: Vec<Peer<'a>>,
    pub(in crate::server) silent: Vec<(&'a Server, &'a str)>,
    /// One of the [`Self::missing_urls`] that accepts connections, once they have been tried.
    pub(in crate::server) listening: Option<(&'a Server, &'a str)>,
}

impl<'a> Survey<'a> {
    pub(in crate::server) fn new(
        server: &'a Server,
        described: &'a Described,
        replies: &'a [Reply<'_>],
    ) -> Self {
        let own = Peer { server, described };
        let mut responding = vec![own];
        let mut silent = Vec::new();
        for Reply { server, outcome } in replies {
            match outcome {
                Ok(described) => responding.push(Peer { server, described }),
                Err(reason) => silent.push((*server, reason.as_str())),
            }
        }

        responding.sort_by_key(|peer| &peer.server.name);
        Self {
            own,
            responding,
            silent,
            listening: None,
        }
    }

    pub(super) fn responding(&self) -> impl Iterator<Item = Peer<'a>> + Clone {
        self.responding.iter().copied()
    }

    pub(in crate::server) fn others(&self) -> impl Iterator<Item = Peer<'a>> + Clone {
        self.responding()
            .filter(|peer| peer.server != self.own.server)
    }

    pub(in crate::server) fn get(&self, server: &Server) -> Option<Peer<'a>> {
        self.responding().find(|peer| peer.server == server)
    }

    /// Returns the members that have a state.
    pub(super) fn survivors(&self) -> impl Iterator<Item = Peer<'a>> + Clone {
        self.responding().filter(|peer| peer.has_state())
    }

    /// Returns the members on the side of `peer` that may run.
    pub(super) fn side_of(&self, peer: Peer<'a>) -> impl Iterator<Item = Peer<'a>> + Clone {
        (self.survivors()).filter(move |member| !member.is_out() && member.is_on_side_of(peer))
    }

    pub(super) fn has_leader(&self, peer: Peer<'a>) -> bool {
        self.side_of(peer).any(|member| member.report.has_leader)
    }

    /// Returns whether the side of `peer` has a leader, or the votes to elect one.
    pub(super) fn has_quorum(&self, peer: Peer<'a>) -> bool {
        self.has_leader(peer) || self.can_elect(peer)
    }

    /// Returns the members that may run and have a quorum.
    pub(super) fn working(&self) -> impl Iterator<Item = Peer<'a>> + Clone {
        (self.survivors()).filter(|member| !member.is_out() && self.has_quorum(*member))
    }

    /// Returns the peer and client URLs of the silent servers, if the survivors have no quorum.
    ///
    /// The caller tries to connect to them. A server that accepts a connection may be alive
    /// although it does not respond, so a recovery must not take it for lost.
    pub(in crate::server) fn missing_urls(&self) -> Vec<(&'a Server, &'a str)> {
        let is_lost = self.survivors().next().is_some() && self.working().next().is_none();
        if !is_lost {
            return Vec::new();
        }

        let members = self
            .survivors()
            .flat_map(|peer| peer.described.cluster.members.values());
        let mut missing = Vec::new();
        for &(server, _) in &self.silent {
            let (hosted, others): (Vec<_>, Vec<_>) =
                members.clone().partition(|member| server.hosts(member));
            // A URL of several members, such as a load balancer's, says nothing about one of them.
            let mut urls =
                BTreeSet::from_iter(hosted.into_iter().flat_map(|member| &member.client_urls));
            urls.retain(|url| !others.iter().any(|member| member.client_urls.contains(url)));
            missing.extend(server.urls.iter().chain(urls).map(|url| (server, &**url)));
        }
        missing
    }

    /// Returns whether the responding members on the side of `peer` can elect a leader.
    pub(super) fn can_elect(&self, peer: Peer<'a>) -> bool {
        let side = Vec::from_iter(self.side_of(peer));
        let can_win = |candidate: &Peer<'_>| {
            // As in Raft, a member votes only for a log that is at least as up to date as its own.
            // A member may also know that another server has committed a later entry (`least`). It
            // then refuses its vote to a candidate whose log ends before that entry.
            let would_vote = |id| {
                side.iter().any(|member| {
                    let least = (member.report.least_term, member.report.least_index);
                    member.id() == id && member.last().max(least) <= candidate.last()
                })
            };
            let voters = || candidate.cluster.voters().map(|voter| voter.id);
            voters().any(|id| id == candidate.id() && would_vote(id))
                && voters().filter(|id| would_vote(*id)).count() >= quorum(voters().count())
        };
        side.iter().any(can_win)
    }
}

/// Returns the names of these servers, or `None` if there are none.
pub(super) fn names<'a>(peers: impl Iterator<Item = Peer<'a>>) -> Option<String> {
    let names = Vec::from_iter(peers.map(|peer| peer.server.name.as_str()));
    (!names.is_empty()).then(|| names.join(", "))
}
