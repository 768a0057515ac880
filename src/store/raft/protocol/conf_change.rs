//! Validates membership changes and turns them into log entries.
//!
//! The leader validates each change against the current membership. Only one change is in progress
//! at a time, so the checks still hold when the entry is applied. The rules match etcd's, with or
//! without strict reconfiguration checks.
//!
//! The strict checks keep a change from costing the cluster its quorum. They count two kinds of
//! voters. A *started* voter has run at least once, and has published its name. A *steady* voter is
//! active now, and has been connected to the leader for some time.

use super::members::{Member, Members};
use crate::store::StoreError;
use crate::store::raft::NotProposed;
use prost::{Message as _, Oneof};
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2};
use std::collections::BTreeSet;

/// Optional restrictions that the leader applies to membership changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Policy {
    /// Whether to reject changes that could cause quorum loss.
    pub is_strict: bool,
    /// The maximum number of learners.
    pub learners_max: usize,
}

impl Default for Policy {
    /// Returns etcd's defaults.
    fn default() -> Self {
        Self {
            is_strict: true,
            learners_max: 1,
        }
    }
}

/// A requested membership change.
#[derive(Clone, PartialEq, Eq, Oneof)]
pub enum Change {
    /// Adds a member.
    #[prost(message, tag = "1")]
    Add(Member),
    /// Removes a member permanently.
    #[prost(uint64, tag = "2")]
    Remove(u64),
    /// Promotes a learner to a voter.
    #[prost(uint64, tag = "3")]
    Promote(u64),
    /// Updates a member's peer URLs. Only the ID and the peer URLs are used.
    #[prost(message, tag = "4")]
    Update(Member),
    /// Publishes the attributes of a member that has started. Only the ID, name and client URLs are
    /// used.
    #[prost(message, tag = "5")]
    Publish(Member),
}

/// The wire format of a change that is forwarded to the leader.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct Envelope {
    #[prost(oneof = "Change", tags = "1, 2, 3, 4, 5")]
    change: Option<Change>,
}

/// The reason a membership change was rejected. The discriminants are sent between members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[repr(u64)]
pub enum Refused {
    /// Another membership change or a leadership transfer is in progress.
    #[error("another membership change is in progress")]
    Busy = 0,
    /// No current member has this ID.
    #[error("member not found")]
    NoSuchMember = 1,
    /// The ID belongs to a current or removed member.
    #[error("the member ID belongs to a current or removed member")]
    IdTaken = 2,
    /// A peer URL belongs to another member.
    #[error("another member has this peer URL")]
    UrlTaken = 3,
    /// Too few members have started to form a quorum after the change.
    #[error("not enough members have started")]
    NotEnoughStarted = 4,
    /// Too few members are active and have been connected for long enough.
    #[error("not enough members are healthy")]
    Unhealthy = 5,
    /// The cluster already has the maximum number of learners.
    #[error("there are too many learners")]
    TooManyLearners = 6,
    /// The member is already a voter.
    #[error("the member is not a learner")]
    NotLearner = 7,
    /// The learner is too far behind the leader to be promoted.
    #[error("the learner lags behind the leader")]
    NotInSync = 8,
}

/// The error returned when a membership change fails or its outcome is unknown.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotChanged {
    /// The leader rejected the change.
    #[error("{0}")]
    Refused(Refused),
    /// There is no leader. Nothing was changed.
    #[error("the cluster has no leader")]
    NoLeader,
    /// The change may have been applied, or may be applied later.
    #[error("the outcome of the membership change is unknown")]
    Unknown,
    /// The member has stopped.
    #[error("{0}")]
    Fatal(StoreError),
}

impl From<NotProposed> for NotChanged {
    fn from(error: NotProposed) -> Self {
        match error {
            NotProposed::NoLeader => Self::NoLeader,
            NotProposed::Busy => Self::Refused(Refused::Busy),
        }
    }
}

impl Refused {
    /// Returns the reason with this wire code. An unknown code comes from a newer member and maps
    /// to `Busy`.
    pub(in crate::store::raft) fn from_code(code: u64) -> Self {
        use Refused::*;
        let all = [
            NoSuchMember,
            IdTaken,
            UrlTaken,
            NotEnoughStarted,
            Unhealthy,
            TooManyLearners,
            NotLearner,
            NotInSync,
        ];
        all.into_iter()
            .find(|refused| *refused as u64 == code)
            .unwrap_or(Busy)
    }
}

/// The leader's current view of member health.
#[derive(Debug, Default)]
pub(in crate::store::raft) struct PeerHealth {
    /// Members that were recently active, including the leader.
    pub(in crate::store::raft) active: BTreeSet<u64>,
    /// Active members that have been connected for at least `timers::MEMBER_HEALTHY_AFTER`.
    pub(in crate::store::raft) steady: BTreeSet<u64>,
    /// Members whose logs have nearly caught up with the leader's.
    pub(in crate::store::raft) in_sync: BTreeSet<u64>,
}

/// The number of voters in a membership.
#[derive(Default)]
struct VoterCount {
    all: usize,
    /// Those that have ever started.
    started: usize,
}

impl Change {
    /// Encodes the change for forwarding to the leader.
    pub(in crate::store::raft) fn to_bytes(&self) -> Vec<u8> {
        let change = Some(self.clone());
        Envelope { change }.encode_to_vec()
    }

    /// Decodes a change forwarded by another member.
    pub(in crate::store::raft) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Envelope::decode(bytes).ok()?.change
    }
}

impl Members {
    /// Validates a change and returns the data of the log entry that applies it.
    ///
    /// Raft knows only IDs and roles, so the member's record travels in the entry's context. A
    /// change of only URLs or the name is proposed as adding the member in the role that it has.
    pub(in crate::store::raft) fn plan(
        &self,
        change: Change,
        health: &PeerHealth,
        policy: Policy,
    ) -> Result<Vec<u8>, Refused> {
        use ConfChangeType::{AddLearnerNode, AddNode, RemoveNode};
        let (kind, subject) = match change {
            Change::Add(member) => {
                self.check_added(&member, health, policy)?;
                (role(&member), member)
            }
            Change::Remove(id) => {
                self.check_removed(id, health, policy)?;
                let id_only = Member {
                    id,
                    ..Member::default()
                };
                (RemoveNode, id_only)
            }
            Change::Promote(id) => (AddNode, self.check_promoted(id, health, policy)?),
            Change::Update(Member { id, peer_urls, .. }) => {
                let before = self.get(id)?.clone();
                self.check_urls(id, &peer_urls)?;
                let after = Member {
                    peer_urls,
                    ..before
                };
                (role(&after), after)
            }
            Change::Publish(Member {
                id,
                name,
                client_urls,
                ..
            }) => {
                let before = self.get(id)?.clone();
                let after = Member {
                    name,
                    client_urls,
                    ..before
                };
                (role(&after), after)
            }
        };
        debug_assert!(kind != AddLearnerNode || subject.is_learner);

        let mut single = ConfChangeSingle::default();
        single.set_change_type(kind);
        single.node_id = subject.id;

        let mut entry = ConfChangeV2::default();
        entry.set_changes(vec![single].into());
        entry.context = subject.encode_to_vec().into();
        let bytes = entry.write_to_bytes();
        Ok(bytes.expect("encoding a message without required fields cannot fail"))
    }

    fn check_added(
        &self,
        added: &Member,
        health: &PeerHealth,
        policy: Policy,
    ) -> Result<(), Refused> {
        // A new voter raises the quorum before it has started. With three voters of which two have
        // started, a fourth would raise the quorum to three, and stop the cluster. A second voter
        // is always allowed, because a cluster of one could otherwise never grow, for example after
        // it has lost all other members.
        let voters = self.count_voters(None);
        let new_quorum = quorum(voters.all + 1);
        let is_second_voter = voters.started == 1 && voters.all == 1;
        let has_enough_started =
            added.is_learner || is_second_voter || voters.started >= new_quorum;
        if policy.is_strict && !has_enough_started {
            return Err(Refused::NotEnoughStarted);
        }

        // The new member may never start, so the healthy voters must form a quorum without it.
        let steady = self
            .voters()
            .filter(|voter| health.steady.contains(&voter.id));
        if policy.is_strict && voters.all > 1 && steady.count() < new_quorum {
            return Err(Refused::Unhealthy);
        }

        if self.members.contains_key(&added.id) || self.was_removed(added.id) || added.id == 0 {
            return Err(Refused::IdTaken);
        }
        self.check_urls(added.id, &added.peer_urls)?;

        let learners = self.members.len() - voters.all;
        if added.is_learner && learners >= policy.learners_max {
            return Err(Refused::TooManyLearners);
        }
        Ok(())
    }

    fn check_removed(&self, id: u64, health: &PeerHealth, policy: Policy) -> Result<(), Refused> {
        if self.get(id)?.is_learner {
            return Ok(());
        }

        let remaining = self.count_voters(Some(id));
        let new_quorum = quorum(remaining.all);
        if remaining.all == 0 || (policy.is_strict && remaining.started < new_quorum) {
            return Err(Refused::NotEnoughStarted);
        }
        if !policy.is_strict {
            return Ok(());
        }

        // If the member is active, the steady voters must form a quorum without it. An inactive
        // member does not contribute to the current quorum, so removing it is safe.
        let steady_others = self
            .voters()
            .filter(|voter| voter.id != id && health.steady.contains(&voter.id));
        if health.active.contains(&id) && steady_others.count() < new_quorum {
            return Err(Refused::Unhealthy);
        }
        Ok(())
    }

    /// Validates the promotion of a learner, and returns its record as a voter.
    fn check_promoted(
        &self,
        id: u64,
        health: &PeerHealth,
        policy: Policy,
    ) -> Result<Member, Refused> {
        let learner = self.get(id)?;
        if !learner.is_learner {
            return Err(Refused::NotLearner);
        }
        if !health.in_sync.contains(&id) {
            return Err(Refused::NotInSync);
        }

        let voters = self.count_voters(None);
        let started_afterwards = voters.started + usize::from(has_ever_started(learner));
        if policy.is_strict && started_afterwards < quorum(voters.all + 1) {
            return Err(Refused::NotEnoughStarted);
        }

        Ok(Member {
            is_learner: false,
            ..learner.clone()
        })
    }

    fn check_urls(&self, id: u64, urls: &[String]) -> Result<(), Refused> {
        let mut others = self.members.values().filter(|member| member.id != id);
        let is_taken = |member: &Member| urls.iter().any(|url| member.peer_urls.contains(url));
        if others.any(is_taken) {
            return Err(Refused::UrlTaken);
        }
        Ok(())
    }

    /// Counts the voters, except the one with the ID `without`.
    fn count_voters(&self, without: Option<u64>) -> VoterCount {
        let mut count = VoterCount::default();
        for voter in self.voters().filter(|voter| Some(voter.id) != without) {
            count.all += 1;
            count.started += usize::from(has_ever_started(voter));
        }
        count
    }
}

/// A member is added without a name, and publishes one when it starts.
fn has_ever_started(member: &Member) -> bool {
    !member.name.is_empty()
}

/// Returns the type of change that gives a member its current role, as a voter or a learner.
fn role(member: &Member) -> ConfChangeType {
    if member.is_learner {
        ConfChangeType::AddLearnerNode
    } else {
        ConfChangeType::AddNode
    }
}

pub(crate) fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
