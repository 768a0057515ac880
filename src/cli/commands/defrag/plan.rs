//! Decides the next step of a defragmentation from what the members report.
//!
//! An etcd member pauses while it defragments. If another voter is down at that time, the cluster
//! may lose its quorum. So the plan has only one step at a time: the caller surveys the members
//! again after each, and gets the next step, or an `Obstacle` if it is not safe to go on.

use crate::output::bytes;
use crate::pb::etcdserverpb::{AlarmMember, AlarmType};

/// Less than this is not worth a pause, whatever its share of the database.
const GAIN_BYTES_MIN: u64 = 1 << 20;

#[derive(Debug, Clone, Default)]
pub(super) struct Member {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) is_learner: bool,
    /// Whether it leads an etcd cluster, and so must transfer its leadership first. This is false
    /// for a leader of kvtool, which keeps serving while it defragments.
    pub(super) is_leader: bool,
    /// Why it is not known to be reachable and up to date.
    pub(super) problem: Option<String>,
    /// Whether it is an unhealthy server on FoundationDB. It has neither a vote nor data of its own,
    /// so nothing has to wait for it.
    pub(super) is_dispensable: bool,
    /// The size of its database, in bytes.
    pub(super) size: u64,
    /// The bytes in use, which is about the size that a defragmentation leaves.
    pub(super) in_use: u64,
    pub(super) accuracy: Accuracy,
    /// Whether it has the storage layout of an earlier kvtool, which a defragmentation converts.
    pub(super) has_old_layout: bool,
    /// The quota in bytes, if it is known.
    pub(super) quota: Option<u64>,
    /// Its error while its disk or its FoundationDB is full.
    pub(super) full_store: Option<&'static str>,
}

/// Whether a member's size in use leaves out what compactions have deleted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Accuracy {
    Current,
    Outdated,
    /// etcd does not say.
    #[default]
    Unknown,
}

impl Member {
    /// Returns whether a twentieth of the quota is free. With less, NOSPACE would soon return.
    fn has_space(&self) -> bool {
        self.quota
            .is_some_and(|quota| self.size <= quota - quota / 20)
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Cluster {
    pub(super) members: Vec<Member>,
    pub(super) alarms: Vec<AlarmMember>,
}

/// The defragmentation of one member.
pub(super) struct Step {
    pub(super) member: Member,
    /// The member to which it first transfers the leadership, if any.
    pub(super) successor: Option<Member>,
}

/// Why it is not safe to go on.
#[derive(Debug, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("the cluster has a CORRUPT alarm: see `kvtool check <connection flags>`")]
    Corrupt,
    #[error(
        "member {0} is unhealthy ({1}), so pausing another could cost the quorum: repair it, name \
         it in --endpoints, or add --force"
    )]
    Unhealthy(String, String),
    #[error("member {0} has not recovered from its defragmentation ({1})")]
    NotRecovered(String, String),
    #[error("no voting member is healthy at an address of its own: name each in --endpoints")]
    NoMember,
}

impl Cluster {
    /// Returns the smallest size among the members that have raised an alarm.
    pub(super) fn size_at_alarm(&self) -> Option<u64> {
        let alarmed = self
            .members
            .iter()
            .filter(|member| self.alarms.iter().any(|alarm| alarm.member_id == member.id));
        alarmed.map(|member| member.size).min()
    }

    /// Returns the error of a member whose disk or FoundationDB is full.
    pub(super) fn full_store(&self) -> Option<&'static str> {
        self.members.iter().find_map(|member| member.full_store)
    }

    /// Returns whether a voter is known to report its current size in use. One is enough, because
    /// all voters have the same data.
    pub(super) fn has_current_size(&self) -> bool {
        let mut voters = self.members.iter().filter(|member| !member.is_learner);
        voters.any(|member| member.accuracy == Accuracy::Current)
    }

    /// Returns the step that follows the defragmentation of the members in `done`, or `None` if no
    /// other member would gain enough. `min_percent` is `--min-gain`, and `is_forced` is `--force`.
    pub(super) fn next(
        &self,
        done: &[u64],
        min_percent: u64,
        is_forced: bool,
    ) -> Result<Option<Step>, Obstacle> {
        if self
            .alarms
            .iter()
            .any(|alarm| alarm.alarm() == AlarmType::Corrupt)
        {
            return Err(Obstacle::Corrupt);
        }

        let mut healthy = Vec::new();
        for member in self.members.iter().filter(|member| !member.is_learner) {
            let name = member.name.clone();
            let is_done = done.contains(&member.id);
            match member.problem.clone() {
                Some(_) if member.is_dispensable => {}
                Some(problem) if is_done => return Err(Obstacle::NotRecovered(name, problem)),
                Some(problem) if !is_forced => return Err(Obstacle::Unhealthy(name, problem)),
                Some(_) => {}
                None => healthy.push(member),
            }
        }
        if healthy.is_empty() {
            return Err(Obstacle::NoMember);
        }

        // etcd updates the size in use only with later writes, which NOSPACE rejects. So the gain is
        // unknown during an alarm. It is also unknown until kvtool has measured a deletion.
        let is_outdated = |member: &&Member| member.accuracy == Accuracy::Outdated;
        let is_gain_unknown = !self.alarms.is_empty() || healthy.iter().all(is_outdated);
        let is_due = |member: &&Member| {
            let gain_min = GAIN_BYTES_MIN.max(member.size / 100 * min_percent);
            let gains_enough =
                min_percent == 0 || member.size.saturating_sub(member.in_use) >= gain_min;
            !done.contains(&member.id) && (gains_enough || is_gain_unknown || member.has_old_layout)
        };

        // The leader comes last, so that the leadership moves only once.
        healthy.sort_by_key(|member| member.is_leader);
        let due = healthy.into_iter().find(is_due);
        Ok(due.map(|member| Step {
            member: member.clone(),
            successor: self.successor(member.id),
        }))
    }

    /// Returns a healthy voter that can take over from the member `id`, if that is etcd's leader.
    fn successor(&self, id: u64) -> Option<Member> {
        let is_fit = |member: &&Member| !member.is_learner && member.problem.is_none();
        let mut healthy = self.members.iter().filter(is_fit);
        let current = healthy.clone().find(|member| member.id == id)?;
        if !current.is_leader {
            return None;
        }
        healthy.find(|other| !other.is_leader).cloned()
    }

    /// Returns why the NOSPACE alarms would stay even if a defragmentation freed everything. How much
    /// it really frees is unknown during an alarm.
    pub(super) fn certain_reason_to_keep_alarms(&self) -> Option<String> {
        let mut best_case = self.clone();
        for member in &mut best_case.members {
            if member.problem.is_some() {
                continue;
            }
            member.quota.get_or_insert(u64::MAX);
            if !member.is_learner {
                member.size = 0;
            }
        }
        best_case.reason_to_keep_alarms()
    }

    /// Returns why the NOSPACE alarms must stay, unless every member is known to have space.
    pub(super) fn reason_to_keep_alarms(&self) -> Option<String> {
        let manual_advice =
            "if every member has space, run `kvtool alarm disarm <connection flags>`";
        let is_member = |id| self.members.iter().any(|member| member.id == id);
        // `kvtool promote` begins to fence a cluster with an alarm that names no member. Clearing
        // that alarm would let this cluster accept writes again.
        if !self.alarms.iter().all(|alarm| is_member(alarm.member_id)) {
            return Some(format!(
                "no current member has raised it: unless a standby is being promoted, and {manual_advice}"
            ));
        }

        let may_be_full = |member: &&Member| !member.is_dispensable && !member.has_space();
        let full = self.members.iter().find(may_be_full)?;
        let name = &full.name;
        let size = bytes(full.size);
        Some(match full.quota.map(bytes) {
            None => format!("the free space of member {name} is unknown: {manual_advice}"),
            Some(_) if full.is_learner => format!("the learner {name} is full: replace it"),
            Some(quota) => format!(
                "member {name} still takes {size} of its quota of {quota}: `kvtool doctor \
                 <connection flags>` shows whether keys or their history fill it"
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    #[test]
    fn member_without_a_known_gain_is_due_only_for_its_layout_or_an_outdated_size() {
        let is_due = |accuracy, has_old_layout| {
            let members = vec![Member {
                accuracy,
                has_old_layout,
                ..Member::default()
            }];
            let alarms = Vec::new();
            let step = Cluster { members, alarms }.next(&[], 10, false);
            matches!(step, Ok(Some(_)))
        };
        assert!(!is_due(Accuracy::Current, false));
        assert!(!is_due(Accuracy::Unknown, false));
        assert!(is_due(Accuracy::Outdated, false));
        assert!(is_due(Accuracy::Current, true));
    }

    /// Between the steps, members fail, the leader changes, and an operator promotes a standby.
    #[test]
    fn simulated_runs_never_pause_a_leader_or_a_weakened_cluster() {
        let mut cleared = 0;
        for seed in 0..2000 {
            let mut random = StdRng::seed_from_u64(seed);
            let (voters, is_forced) = (random.random_range(1..=5), random.random_bool(0.2));
            let members = (0..voters + seed % 2).map(|id| Member {
                id,
                is_learner: id == voters,
                size: 100 << 20,
                in_use: random.random_range(1..=100) << 20,
                quota: Some(100 << 20),
                ..Member::default()
            });
            let alarm = |member_id, alarm| AlarmMember { member_id, alarm };
            let (members, alarms) = (members.collect(), vec![alarm(0, 1)]);
            let (mut cluster, mut done) = (Cluster { members, alarms }, Vec::new());
            loop {
                let leader = random.random_range(0..voters);
                for it in &mut cluster.members {
                    it.is_leader = it.id == leader;
                    it.problem = random.random_bool(0.03).then(String::new);
                }
                let fence = alarm(99, random.random_range(1..=2));
                (cluster.alarms).extend(random.random_bool(0.03).then_some(fence));
                let is_up = |id: u64| id < voters && cluster.members[id as usize].problem.is_none();
                let up = (0..voters).filter(|id| is_up(*id)).count() as u64;
                let Ok(Some(Step { member, successor })) = cluster.next(&done, 10, is_forced)
                else {
                    break;
                };
                let leader = successor.map_or(leader, |it| it.id);
                assert!(up == voters || is_forced, "{seed}");
                assert!(leader != member.id || up == 1, "{seed}");
                assert!(!done.contains(&member.id), "{seed}");
                done.push(member.id);
                assert!(done.iter().all(|id| is_up(*id)), "{seed}");
                cluster.members[member.id as usize].size = member.in_use;
            }
            if cluster.reason_to_keep_alarms().is_none() {
                let fits = cluster.members.iter().all(|it| it.size <= 95 << 20);
                assert!(fits && cluster.alarms.len() == 1, "{seed}");
                cleared += 1;
            }
        }
        assert!(cleared > 100, "{cleared}");
    }
}
