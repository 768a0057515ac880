//! Cluster membership and member URLs.
//!
//! The membership record is part of the replicated state, so all members have the same record at
//! the same log index. A membership change entry carries the attributes of the added or updated
//! member.

use super::conf_change::{Refused, quorum};
use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use bytes::Bytes;
use prost::Message as _;
use raft::eraftpb::ConfState;
use std::collections::BTreeMap;

/// The key of the membership record. No instance prefix starts with byte 0.
pub(in crate::store::raft) const MEMBERS_KEY: &[u8] = b"\x00m";

/// A cluster member.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Member {
    /// The member ID. Never 0.
    #[prost(uint64, tag = "1")]
    pub id: u64,
    /// The member's name. Empty until the member first starts.
    #[prost(string, tag = "2")]
    pub name: String,
    /// The URLs for peer traffic.
    #[prost(string, repeated, tag = "3")]
    pub peer_urls: Vec<String>,
    /// Whether the member is a non-voting learner.
    #[prost(bool, tag = "4")]
    pub is_learner: bool,
    /// The URLs for client traffic. Empty until the member first starts.
    #[prost(string, repeated, tag = "5")]
    pub client_urls: Vec<String>,
}

/// The current and removed members of a cluster.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Members {
    /// The cluster ID.
    #[prost(uint64, tag = "1")]
    pub cluster_id: u64,
    /// The current members, by ID.
    #[prost(btree_map = "uint64, message", tag = "2")]
    pub members: BTreeMap<u64, Member>,
    /// The sorted IDs of removed members. They cannot be reused.
    #[prost(uint64, repeated, tag = "3")]
    pub removed: Vec<u64>,
}

impl Members {
    /// Returns the membership of a new cluster.
    pub fn initial(cluster_id: u64, initial_members: &[Member]) -> Self {
        let by_id = |member: &Member| (member.id, member.clone());
        Self {
            cluster_id,
            members: initial_members.iter().map(by_id).collect(),
            removed: Vec::new(),
        }
    }

    /// Returns whether `id` belongs to a removed member.
    pub fn was_removed(&self, id: u64) -> bool {
        self.removed.binary_search(&id).is_ok()
    }

    /// Returns the member with this ID.
    pub(in crate::store::raft) fn get(&self, id: u64) -> Result<&Member, Refused> {
        self.members.get(&id).ok_or(Refused::NoSuchMember)
    }

    /// Returns the voting members.
    pub(crate) fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| !member.is_learner)
    }

    /// Returns whether the predicate holds for a quorum of voters.
    pub(in crate::store::raft) fn have_quorum(&self, predicate: impl Fn(u64) -> bool) -> bool {
        let mut voters = 0;
        let mut agreeing = 0;
        for voter in self.voters() {
            voters += 1;
            agreeing += usize::from(predicate(voter.id));
        }
        // A member that has not received the cluster's state yet knows no voters.
        agreeing >= quorum(voters) || voters == 0
    }

    /// Applies a membership change. `roles` is the new configuration, and `changed` is the member
    /// recorded in the entry.
    pub(in crate::store::raft) fn change(&mut self, roles: &ConfState, changed: Member) {
        let id_lists = [
            &roles.voters,
            &roles.voters_outgoing,
            &roles.learners,
            &roles.learners_next,
        ];

        // Each member that the new configuration lists moves back into `self.members`. Those that
        // remain in `unlisted` have been removed.
        let mut unlisted = std::mem::take(&mut self.members);
        unlisted.insert(changed.id, changed);
        for id in id_lists.into_iter().flatten() {
            let mut member = unlisted.remove(id).unwrap_or_default();
            member.id = *id;
            member.is_learner = roles.learners.contains(id);
            self.members.entry(*id).or_insert(member);
        }

        for id in unlisted.into_keys().filter(|id| *id != 0) {
            if !self.members.contains_key(&id) && !self.was_removed(id) {
                self.removed.push(id);
            }
        }
        self.removed.sort_unstable();
    }

    /// Encodes the membership record.
    pub(in crate::store::raft) fn encode(&self) -> Bytes {
        self.encode_to_vec().into()
    }
}

/// Computes a member ID as etcd does, so that all initial members derive the same IDs without
/// communicating. For a member added later, `added` is the time in seconds, which distinguishes it
/// from an earlier member with the same URLs.
pub fn member_id(peer_urls: &[String], cluster_token: &str, added: Option<u64>) -> u64 {
    let mut urls = peer_urls.to_vec();
    urls.sort_unstable();
    let added = added.map(|seconds| seconds.to_string());
    let text = format!(
        "{}{cluster_token}{}",
        urls.concat(),
        added.unwrap_or_default()
    );
    hash(text.as_bytes())
}

/// Computes the cluster ID from the IDs of the initial members, as etcd does.
pub fn cluster_id(members: impl IntoIterator<Item = u64>) -> u64 {
    let mut ids: Vec<u64> = members.into_iter().collect();
    ids.sort_unstable();
    let bytes: Vec<u8> = ids.into_iter().flat_map(u64::to_be_bytes).collect();
    hash(&bytes)
}

/// Returns the first 8 bytes of the SHA-1 digest as a big-endian number.
fn hash(bytes: &[u8]) -> u64 {
    let digest = digest(&SHA1_FOR_LEGACY_USE_ONLY, bytes);
    let first = digest.as_ref().iter().take(8);
    first.fold(0, |number, byte| number << 8 | u64::from(*byte))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// The expected IDs are those that etcd reports with its default configuration.
    #[test]
    fn ids_match_etcd() {
        let urls = ["http://localhost:2380".to_owned()];
        let id = member_id(&urls, "etcd-cluster", None);
        assert_eq!(id, 0x8e9e_05c5_2164_694d);
        assert_eq!(cluster_id([id]), 0xcdf8_1819_4e3a_8c32);
    }

    #[test]
    fn ids_depend_on_time_but_not_order() {
        let urls = ["http://b:2380".to_owned(), "http://a:2380".to_owned()];
        let reversed = [urls[1].clone(), urls[0].clone()];
        assert_eq!(member_id(&urls, "t", None), member_id(&reversed, "t", None));
        assert_ne!(
            member_id(&urls, "t", None),
            member_id(&urls, "t", Some(1_700_000_000))
        );
        assert_eq!(cluster_id([1, 2]), cluster_id([2, 1]));
    }

    fn member(id: u64, url: &str) -> Member {
        Member {
            id,
            peer_urls: vec![url.to_owned()],
            ..Member::default()
        }
    }

    #[test]
    fn learners_do_not_count_toward_quorum() {
        let mut cluster = Members::initial(7, &[1, 2, 3].map(|id| member(id, &id.to_string())));
        assert!(cluster.have_quorum(|id| id != 2));
        cluster.members.get_mut(&3).unwrap().is_learner = true;
        assert!(!cluster.have_quorum(|id| id != 2));
        assert!(Members::default().have_quorum(|_| false));
    }

    #[test]
    fn changes_track_roles_and_removed_members() {
        let mut members = Members::initial(7, &[member(1, "a"), member(2, "b")]);
        let roles = |voters: &[u64], learners: &[u64]| ConfState {
            voters: voters.to_vec(),
            learners: learners.to_vec(),
            ..ConfState::default()
        };
        members.change(&roles(&[1, 2], &[3]), member(3, "c"));
        assert!(members.members[&3].is_learner);
        members.change(&roles(&[1, 2, 3], &[]), member(3, "c"));
        assert!(!members.members[&3].is_learner);
        members.change(&roles(&[1, 2, 3], &[]), member(2, "elsewhere"));
        assert_eq!(members.members[&2].peer_urls, ["elsewhere"]);
        members.change(&roles(&[1, 3], &[]), Member::default());
        assert_eq!(members.members.keys().copied().collect::<Vec<_>>(), [1, 3]);
        assert!(members.was_removed(2) && !members.was_removed(1));
        assert_eq!(Members::decode(members.encode()).unwrap(), members);
    }
}
