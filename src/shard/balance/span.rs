//! A range of user keys, whatever the partitions are.

use crate::output::encoding::printable_key;
use crate::shard::config::{Partition, decode, encode};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A range of user keys that is not empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Span {
    #[serde(
        rename = "start_base64",
        serialize_with = "encode",
        deserialize_with = "decode"
    )]
    pub(super) start: Bytes,
    /// The first key after the range, or empty if there is no upper bound.
    #[serde(
        rename = "end_base64",
        serialize_with = "encode",
        deserialize_with = "decode"
    )]
    pub(super) end: Bytes,
}

impl Span {
    /// Returns the keys of a partition, given the start of the next one.
    pub(super) fn of((partition, end): (&Partition, Option<&Bytes>)) -> Self {
        Self {
            start: partition.start.clone(),
            end: end.cloned().unwrap_or_default(),
        }
    }

    /// Returns the first key after the range, if there is one.
    pub(super) fn bound(&self) -> Option<&[u8]> {
        (!self.end.is_empty()).then_some(&self.end[..])
    }

    pub(super) fn ends_after(&self, key: &[u8]) -> bool {
        self.bound().is_none_or(|end| key < end)
    }

    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.ends_after(&other.start) && other.ends_after(&self.start)
    }

    /// Returns the part before `key`.
    pub(super) fn before(&self, key: &Bytes) -> Self {
        Self {
            start: self.start.clone(),
            end: key.clone(),
        }
    }

    /// Returns the part from `key` on.
    pub(super) fn starting_at(&self, key: &Bytes) -> Self {
        Self {
            start: key.clone(),
            end: self.end.clone(),
        }
    }

    /// Returns both ranges as one, if they are adjacent.
    pub(super) fn joined(&self, other: &Self) -> Option<Self> {
        if self.bound() == Some(&other.start[..]) {
            return Some(other.starting_at(&self.start));
        }
        (other.bound() == Some(&self.start[..])).then(|| self.starting_at(&other.start))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (start, end) = (printable_key(&self.start), printable_key(&self.end));
        match (self.start.is_empty(), self.end.is_empty()) {
            (true, true) => write!(f, "all keys"),
            (true, false) => write!(f, "the keys before {end}"),
            (false, true) => write!(f, "the keys from {start} on"),
            (false, false) => write!(f, "the keys from {start} up to {end}"),
        }
    }
}
