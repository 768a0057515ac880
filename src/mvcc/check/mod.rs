//! Read-only verification of stored keyspaces.
//!
//! - `instance`: checks the subspaces of an instance against each other.
//! - `snapshot`: checks a database in etcd's format.

pub(crate) mod instance;
pub(crate) mod snapshot;

use crate::error::{Error, Result};
use crate::pb::etcdserverpb::{AlarmMember, AlarmType};
use crate::store::StoreError;
use serde::Serialize;
use std::collections::BTreeMap;

/// The number of problems that are described. Further ones are only counted.
const PROBLEMS_MAX: usize = 1000;
/// How much of a key a description shows.
const KEY_SHOWN_BYTES: usize = 200;

/// What a problem concerns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A file fails its checksum or cannot be parsed.
    Checksum,
    /// A record cannot be decoded.
    Record,
    History,
    Index,
    Lease,
    Blob,
    /// Members have different hashes.
    Hash,
    Alarm,
    /// A member could not be checked.
    Member,
}

impl Kind {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Checksum => "checksum",
            Self::Record => "record",
            Self::History => "history",
            Self::Index => "index",
            Self::Lease => "lease",
            Self::Blob => "blob",
            Self::Hash => "hash",
            Self::Alarm => "alarm",
            Self::Member => "member",
        }
    }
}

/// Something that is wrong.
#[derive(Debug, Serialize)]
pub(crate) struct Problem {
    pub(crate) kind: &'static str,
    pub(crate) message: String,
}

/// The result of a check.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Findings {
    /// The number of items of each sort that were examined.
    pub(crate) checked: BTreeMap<&'static str, u64>,
    /// The number of problems, including those that `problems` omits.
    pub(crate) problem_count: u64,
    pub(crate) problems: Vec<Problem>,
    /// Remarks that do not indicate damage.
    pub(crate) notes: Vec<String>,
}

impl Findings {
    pub(crate) fn count(&mut self, what: &'static str, count: usize) {
        *self.checked.entry(what).or_default() += count as u64;
    }

    pub(crate) fn add(&mut self, kind: Kind, message: String) {
        self.problem_count += 1;
        if self.problems.len() < PROBLEMS_MAX {
            let kind = kind.name();
            self.problems.push(Problem { kind, message });
        }
    }

    /// Adds the findings of another instance, whose name then begins each message.
    pub(crate) fn add_those_of(&mut self, instance: &str, other: Self) {
        for (what, count) in other.checked {
            *self.checked.entry(what).or_default() += count;
        }

        let named = |message: String| format!("instance {instance}: {message}");
        self.notes.extend(other.notes.into_iter().map(named));
        self.problem_count += other.problem_count;
        let problems = other.problems.into_iter().map(|problem| Problem {
            message: named(problem.message),
            ..problem
        });
        self.problems.extend(problems);
        self.problems.truncate(PROBLEMS_MAX);
    }

    /// Records an error that shows damage to `what`, and returns any other error.
    pub(crate) fn add_damage(&mut self, what: &str, error: Error) -> Result<()> {
        let kind = match error {
            Error::Store(StoreError::Unreadable(_)) => Kind::Checksum,
            Error::CorruptRecord { .. } => Kind::Record,
            error => return Err(error),
        };
        self.add(kind, format!("cannot read {what}: {error}"));
        Ok(())
    }

    pub(crate) fn add_alarms(&mut self, alarms: &[AlarmMember]) {
        for alarm in alarms {
            let name = alarm.alarm().as_str_name();
            let member = alarm.member_id;
            let message = format!("the {name} alarm is raised for member {member:x}");
            match alarm.alarm() {
                AlarmType::Corrupt => self.add(Kind::Alarm, message),
                _ => self.notes.push(message),
            }
        }
    }
}

/// Quotes a key for the description of a problem.
pub(crate) fn quoted(key: &[u8]) -> String {
    match key.get(..KEY_SHOWN_BYTES) {
        Some(start) => format!("\"{}...\"", start.escape_ascii()),
        None => format!("\"{}\"", key.escape_ascii()),
    }
}
