//! The changes with which the leader brings the membership to the desired servers.
//!
//! The *desired* servers are the first `--cluster-size` of those in `--initial-cluster`. In each
//! round, the leader asks the servers for their state and takes them one step further: an empty
//! server becomes a learner, and a learner that has caught up becomes a voter. Once all desired
//! servers vote, it removes the other (*surplus*) members, one in each round.
//!
//! Raft's strict checks refuse each change that would leave no quorum of healthy members. The next
//! round then tries again.

use super::departure::may_remove;
use super::survey::{Peer, Survey, names};
use crate::server::settings::membership::Server;
use crate::store::raft::{Change, Member, Members, quorum};

/// The leader at the start of a round. It must read its membership before it asks the servers, so
/// that a late reply cannot remove a newer member.
pub(in crate::server) struct Leader<'a> {
    pub(in crate::server) id: u64,
    pub(in crate::server) cluster: &'a Members,
    pub(in crate::server) desired: &'a [Server],
    /// Whether members that are not desired stay, as in a cluster in memory.
    pub(in crate::server) keeps_all: bool,
    /// The IDs of the members to which the leader has a connection.
    pub(in crate::server) connected: &'a [u64],
    /// The index that the leader had applied a round ago. A learner is promoted once it has applied
    /// that entry. Under a steady load, it might never reach the leader's current index.
    pub(in crate::server) earlier: u64,
}

/// What the leader does about the members that are not desired.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::server) enum Removal {
    None,
    Wait(String),
    /// The leader is the last such member, so this one takes over and removes it.
    TransferTo(u64),
    Remove(u64),
}

impl Leader<'_> {
    /// Returns the next member to remove. Those that are down go first, because each of them counts
    /// against the quorum. The leader itself goes last.
    fn next_surplus(&self) -> Option<&Member> {
        let is_desired = |member: &Member| {
            self.keeps_all || self.desired.iter().any(|server| server.hosts(member))
        };
        let surplus = self
            .cluster
            .members
            .values()
            .filter(|member| !is_desired(member));
        surplus.min_by_key(|member| (member.id == self.id, self.connected.contains(&member.id)))
    }

    fn voter_at(&self, server: &Server) -> Option<&Member> {
        server
            .member_in(self.cluster)
            .filter(|member| !member.is_learner)
    }

    /// Returns whether this round depends on the reply of `server`.
    pub(in crate::server) fn must_ask(&self, server: &Server) -> bool {
        let is_settled =
            (self.voter_at(server)).is_some_and(|voter| self.connected.contains(&voter.id));
        // A removal needs the agreement of the desired servers and of the present members. Without
        // one, only a desired server that is not yet a connected voter can need a change.
        match self.next_surplus() {
            Some(_) => self.desired.contains(server) || server.member_in(self.cluster).is_some(),
            None => self.desired.contains(server) && !is_settled,
        }
    }

    /// Returns the changes that take each desired server one step closer to being a voter. If one
    /// fails, the later ones for the same server are left out.
    pub(in crate::server) fn advances<'s>(
        &self,
        survey: &Survey<'s>,
    ) -> Vec<(&'s Server, Vec<Change>)> {
        let desired = survey
            .others()
            .filter(|peer| self.desired.contains(peer.server));
        Vec::from_iter(desired.map(|peer| (peer.server, self.advance(peer))))
    }

    /// Returns the next changes for one desired server. An empty server that waits under a new ID
    /// is added as a learner, after the removal of any former member at its address. A learner that
    /// has caught up is promoted.
    fn advance(&self, peer: Peer<'_>) -> Vec<Change> {
        let report = &peer.report;
        match (peer.server.member_in(self.cluster), peer.waiting()) {
            (old, Some(new)) if !report.has_data && old.is_none_or(|old| old.id != new.id) => {
                let learner = Member {
                    id: new.id,
                    peer_urls: peer.server.urls.clone(),
                    is_learner: true,
                    ..Member::default()
                };
                let removal = old.map(|old| Change::Remove(old.id));
                Vec::from_iter(removal.into_iter().chain([Change::Add(learner)]))
            }
            // A member publishes its name once it has opened its keyspace.
            (Some(member), None)
                if member.is_learner
                    && !member.name.is_empty()
                    && member.id == peer.id()
                    && !peer.is_out()
                    && report.applied.is_none_or(|applied| applied >= self.earlier) =>
            {
                vec![Change::Promote(member.id)]
            }
            _ => Vec::new(),
        }
    }

    /// Decides about the members that are not desired. None of them is removed until every desired
    /// server is a voter.
    pub(in crate::server) fn removal(&self, survey: &Survey<'_>) -> Removal {
        let voters = self.desired.iter().map(|server| self.voter_at(server));
        let Some(surplus) = self.next_surplus() else {
            return Removal::None;
        };
        let Some(voters) = voters.collect::<Option<Vec<_>>>() else {
            return Removal::None;
        };

        if let Some(others) = self.missing_agreement(survey) {
            return Removal::Wait(format!(
                "no member is removed until the same --cluster-size, --initial-cluster and \
                 --restore-from are in effect on {others}"
            ));
        }

        if surplus.id == self.id {
            return Removal::TransferTo(voters[0].id);
        }

        let is_live_voter = !surplus.is_learner && self.connected.contains(&surplus.id);
        if is_live_voter && !may_remove(survey, surplus.id) {
            let name = &surplus.name;
            return Removal::Wait(format!(
                "{name} is not removed yet, because the quorum needs it while another server stops"
            ));
        }
        Removal::Remove(surplus.id)
    }

    /// Names the servers that must still adopt the leader's settings before it removes a member.
    /// Returns `None` if enough of them agree.
    ///
    /// A new size reaches the servers one by one, so the leader may still have the old one, or a
    /// mistyped one. If it acted alone, successive leaders would undo each other's changes, and one
    /// typo could remove a majority. All desired servers must therefore agree, and so must a quorum
    /// of the present voters.
    fn missing_agreement(&self, survey: &Survey<'_>) -> Option<String> {
        // A surplus server that is being stopped consents. It may never learn the new size, because
        // a kubelet no longer updates the files of a pod that is being deleted.
        let consents =
            |peer: &Peer<'_>| peer.report.is_stopping && !self.desired.contains(peer.server);
        let agrees = |peer: &Peer<'_>| {
            peer.waiting().is_none()
                && (peer.report.desired == survey.own.report.desired || consents(peer))
        };
        let agreeing = || survey.responding().filter(agrees);
        let votes = agreeing().filter(|peer| self.voter_at(peer.server).is_some());
        let has_quorum = votes.count() >= quorum(self.cluster.voters().count());

        let is_awaited = |server: &&Server| {
            !agreeing().any(|peer| peer.server == *server)
                && (self.desired.contains(server) || !has_quorum)
        };
        let asked = survey.others().map(|peer| peer.server);
        let asked = asked.chain(survey.silent.iter().map(|(server, _)| *server));
        let awaited = Vec::from_iter(asked.filter(is_awaited).map(|server| server.name.as_str()));
        if !awaited.is_empty() {
            return Some(awaited.join(", "));
        }
        if !has_quorum {
            return Some("a quorum of the members".to_owned());
        }
        None
    }
}

/// Why a cluster that has a leader is not as desired.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::server) struct Shortfall {
    pub(in crate::server) text: String,
    /// Whether a server is joining, which needs no operator but may take long.
    pub(in crate::server) is_joining: bool,
}

/// Returns the most urgent shortfall, given the replies of all listed servers.
pub(in crate::server) fn shortfall(survey: &Survey<'_>, desired: &[Server]) -> Option<Shortfall> {
    let own = survey.own;
    let is_rival = |peer: &Peer<'_>| !peer.is_on_side_of(own) || peer.report.is_forked;
    if let Some(rivals) = names(survey.survivors().filter(is_rival)) {
        return Some(Shortfall {
            text: format!(
                "the data on {rivals} has another history than this cluster: see `kvtool status` \
                 there"
            ),
            is_joining: false,
        });
    }

    let member = |server: &Server| server.member_in(&own.cluster);
    let missing = desired
        .iter()
        .filter(|server| member(server).is_none_or(|member| member.is_learner));
    let explain = |server: &Server| {
        let (reason, is_joining) = match survey.get(server) {
            None => {
                let cause = survey.silent.iter().find(|(silent, _)| *silent == server);
                let cause = cause.map_or("it was not asked", |(_, cause)| *cause);
                (format!("it does not respond ({cause})"), false)
            }
            Some(peer) => why_not_a_voter(peer, member(server).is_some()),
        };
        let name = &server.name;
        Shortfall {
            text: format!("{name} is not a voting member at its listed address, because {reason}"),
            is_joining,
        }
    };
    missing
        .map(explain)
        .min_by_key(|shortfall| shortfall.is_joining)
}

/// Returns why the server is not a voter, and whether it is joining.
fn why_not_a_voter(peer: Peer<'_>, is_learner: bool) -> (String, bool) {
    if let Some(cause) = &peer.report.no_space {
        return (
            format!("the data does not fit on its disk ({cause})"),
            false,
        );
    }

    let (reason, is_joining) = match peer.waiting() {
        Some(_) if peer.report.has_data => (
            "it has restored data: stop it and move its data directory aside",
            false,
        ),
        _ if is_learner => ("it is catching up", true),
        Some(_) => (
            "the leader has not added it yet: see the leader's log",
            true,
        ),
        None => (
            "no member has its peer URL: if its address has changed, run `kvtool member update`, \
             and otherwise stop it and move its data directory aside",
            false,
        ),
    };
    (reason.to_owned(), is_joining)
}
