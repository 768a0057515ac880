//! The rule for a directory that mixes the files of two states, as a function of checked facts.

use crate::store::raft::directory::mixed::Extent;

#[derive(Debug, Clone, Copy)]
pub(super) struct Facts {
    /// The older state, if it opens and all of its records pass a check.
    pub(super) older: Option<Extent>,
    /// The newer state, if it opens.
    pub(super) newer: Option<Extent>,
    /// Whether all files of the older state were modified after the newer state's remaining files.
    pub(super) is_older_copied_last: bool,
    pub(super) has_log_gap: bool,
    /// Whether the member has recorded that it is the only voter.
    pub(super) is_sole_voter: bool,
    /// Whether `--initial-cluster` lists other members.
    pub(super) lists_others: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    /// Continue with the older state, at a raised revision.
    UseBackup,
    /// Change nothing, and let the operator choose a state.
    Ask,
    /// Change nothing, because other members rely on this one's votes and entries.
    Replace,
    /// Leave the directory to an ordinary start, which repairs the state from the other members.
    Repair,
}

/// Decides what becomes of the directory.
///
/// - A member with peers must be replaced if it has gone back, mixes two clusters or has a gap in
///   its log. Otherwise it can be repaired from its peers.
/// - A sole voter must be replaced if its flags or either state name other members.
/// - Any other sole voter uses the backup if that belongs to the same cluster, was copied last and
///   has replaced the log too. Otherwise the operator must choose.
pub(super) fn decide(facts: Facts) -> Decision {
    let both_states = facts.older.zip(facts.newer);
    let is_same_cluster = both_states.is_some_and(|(older, newer)| older.cluster == newer.cluster);

    if !facts.is_sole_voter {
        let has_gone_back =
            both_states.is_some_and(|(older, newer)| newer.last_index > older.last_index);
        let is_other_cluster = both_states.is_some() && !is_same_cluster;
        if has_gone_back || is_other_cluster || facts.has_log_gap {
            return Decision::Replace;
        }
        return Decision::Repair;
    }

    let mut states = facts.older.iter().chain(&facts.newer);
    if facts.lists_others || states.any(|state| state.members != 1) {
        return Decision::Replace;
    }

    // A log that goes beyond the newer tables may be one that the copy has yet to reach.
    let is_log_older = facts.has_log_gap
        || both_states.is_some_and(|(older, newer)| older.last_index <= newer.flushed_index);
    if facts.is_older_copied_last && is_same_cluster && is_log_older {
        return Decision::UseBackup;
    }
    Decision::Ask
}

#[cfg(test)]
mod tests {
    use super::Decision::*;
    use super::*;

    fn state(cluster: u64, members: usize, index: u64) -> Option<Extent> {
        Some(Extent {
            cluster,
            members,
            flushed_index: index,
            last_index: index,
        })
    }

    #[test]
    fn only_a_complete_backup_that_was_copied_over_a_single_member_is_used() {
        let copied = Facts {
            older: state(1, 1, 10),
            newer: state(1, 1, 20),
            is_older_copied_last: true,
            has_log_gap: false,
            is_sole_voter: true,
            lists_others: false,
        };
        let of_three = Facts {
            older: state(1, 3, 10),
            newer: state(1, 3, 20),
            is_sole_voter: false,
            ..copied
        };

        #[rustfmt::skip]
        let habits = [
            ("a rollback with cp -r", copied, UseBackup),
            ("only the log has a gap", Facts { newer: state(1, 1, 5), has_log_gap: true, ..copied }, UseBackup),
            ("a move in two passes", Facts { is_older_copied_last: false, ..copied }, Ask),
            ("a copy without the log", Facts { older: state(1, 1, 25), ..copied }, Ask),
            ("an interrupted copy", Facts { older: None, ..copied }, Ask),
            ("overwritten tables", Facts { newer: None, ..copied }, Ask),
            ("the wrong backup", Facts { older: state(2, 1, 10), ..copied }, Ask),
            ("one member of three", of_three, Replace),
            ("a cluster that has grown", Facts { newer: of_three.newer, ..copied }, Replace),
            ("a cluster that has shrunk", Facts { newer: copied.newer, ..of_three }, Replace),
            ("flags with peers", Facts { lists_others: true, ..copied }, Replace),
            ("corruption that a peer repairs", Facts { older: None, ..of_three }, Repair),
            ("an intact log", Facts { older: of_three.newer, ..of_three }, Repair),
        ];
        for (habit, facts, expected) in habits {
            assert_eq!(decide(facts), expected, "{habit}");
        }
    }
}
