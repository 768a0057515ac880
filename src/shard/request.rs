//! The requests and results of the data plane.

use super::Error;
use super::session::RequestId;
use crate::pb::kvtool::data::v1::BadNode;
use aws_lc_rs::digest::{Context, SHA256};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;
use tonic::Code;

/// The maximum size of the keys and values of an upsert.
const UPSERT_BYTES_MAX: usize = 1 << 20;

/// A write operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Write {
    /// Atomically puts keys of one partition.
    Put(BTreeMap<Bytes, Bytes>),
    /// Appends to a key's value.
    Append(Bytes, Bytes),
    /// Deletes a key if it exists.
    Remove(Bytes),
}

/// What a [`Batch`] does to its keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Operation {
    /// Sets the values.
    Put,
    /// Appends to the value of a single key.
    Append,
    /// Deletes the keys. The values are empty.
    Remove,
}

/// The keys and values of one atomic write.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Batch {
    /// What the write does.
    pub operation: Operation,
    /// The keys, each with the value to put or append.
    pub pairs: BTreeMap<Bytes, Bytes>,
    /// Set if the write gets a timestamp when it commits.
    pub(super) stamp: Option<Stamp>,
}

/// A request for a timestamp.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Stamp {
    /// The field of JSON values that receives the timestamp.
    pub(super) field: Option<String>,
}

impl Batch {
    pub(super) fn new(operation: Operation, pairs: BTreeMap<Bytes, Bytes>) -> Self {
        Self {
            operation,
            pairs,
            stamp: None,
        }
    }

    /// Returns the first and the last key. An empty batch counts as a write to the empty key.
    pub(super) fn bounds(&self) -> (&[u8], &[u8]) {
        match (self.pairs.first_key_value(), self.pairs.last_key_value()) {
            (Some((first, _)), Some((last, _))) => (first, last),
            _ => (&[], &[]),
        }
    }

    /// Returns the size of the keys and values.
    pub(crate) fn bytes(&self) -> usize {
        let pairs = self.pairs.iter();
        pairs.map(|(key, value)| key.len() + value.len()).sum()
    }

    /// Checks the size of a batch that a client has sent as an upsert.
    pub(crate) fn check_upsert(&self) -> Result<(), String> {
        match self.bytes() {
            ..=UPSERT_BYTES_MAX => Ok(()),
            bytes => Err(format!(
                "the batch has {bytes} bytes of keys and values, but the limit is \
                 {UPSERT_BYTES_MAX} (1 MiB): divide it"
            )),
        }
    }

    /// Returns a digest that tells this write from others with the same idempotency key.
    pub(super) fn fingerprint(&self) -> u128 {
        let operation = [self.operation as u8];
        let pairs = self.pairs.iter();
        let parts = pairs.flat_map(|(key, value)| [&key[..], &value[..]]);
        digest(parts.chain([&operation[..]]))
    }
}

impl From<Write> for Batch {
    fn from(write: Write) -> Self {
        match write {
            Write::Put(pairs) => Self::new(Operation::Put, pairs),
            Write::Append(key, value) => Self::new(Operation::Append, [(key, value)].into()),
            Write::Remove(key) => Self::new(Operation::Remove, [(key, Bytes::new())].into()),
        }
    }
}

/// Returns the first 128 bits of the SHA-256 hash of `parts`, each preceded by its length.
pub(super) fn digest<'a>(parts: impl IntoIterator<Item = &'a [u8]>) -> u128 {
    let mut context = Context::new(&SHA256);
    for part in parts {
        context.update(&(part.len() as u64).to_be_bytes());
        context.update(part);
    }
    let hash = context.finish();
    u128::from_be_bytes(hash.as_ref().first_chunk().copied().unwrap_or_default())
}

/// How repeated attempts at one write are recognized.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Identity {
    /// The router recognizes its own retries. Each call is a new write.
    Automatic,
    /// No marker is stored, so the write is not retried once its outcome is unknown.
    Unrecorded,
    /// The caller numbers its writes.
    Numbered(RequestId),
    /// The caller supplies an idempotency key, which the owning group remembers for at least 50
    /// minutes.
    Key(Bytes),
}

/// The version of a value. It is a hash of the value, so it is the same in every group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Version(u128);

impl Version {
    /// Returns the version of `value`.
    pub fn of(value: &[u8]) -> Self {
        Self(digest([value]))
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl FromStr for Version {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, ParseIntError> {
        u128::from_str_radix(text, 16).map(Self)
    }
}

/// A set of versions. A missing key is in no set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Versions {
    /// Every version.
    Any,
    /// The listed versions.
    OneOf(Vec<Version>),
}

impl Versions {
    /// Returns whether the key exists and its value has one of these versions.
    pub fn contains(&self, value: Option<&[u8]>) -> bool {
        value.is_some_and(|value| match self {
            Self::Any => true,
            Self::OneOf(versions) => versions.contains(&Version::of(value)),
        })
    }
}

/// A precondition on the key of a write, as in HTTP.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Condition {
    /// The key must have one of these versions.
    pub if_match: Option<Versions>,
    /// The key must have none of these versions.
    pub if_none_match: Option<Versions>,
}

impl Condition {
    /// Returns the condition that the key has this version or, for `None`, that it is missing.
    pub fn has_version(version: Option<Version>) -> Self {
        Self {
            if_match: version.map(|version| Versions::OneOf(vec![version])),
            if_none_match: version.is_none().then_some(Versions::Any),
        }
    }

    /// Returns whether the condition holds for a key with this value.
    pub fn holds(&self, value: Option<&[u8]>) -> bool {
        let contains = |versions: &Versions| versions.contains(value);
        self.if_match.as_ref().is_none_or(contains)
            && !self.if_none_match.as_ref().is_some_and(contains)
    }
}

/// A write with its options.
#[derive(Debug, Clone)]
pub(crate) struct WriteRequest {
    /// The keys and values.
    pub batch: Batch,
    /// How retries are recognized.
    pub identity: Identity,
    /// The precondition. A write that has one must have exactly one key.
    pub condition: Option<Condition>,
    /// Whether the values must fit into a group with default limits. Only a restore is exempt,
    /// because its values were stored before.
    pub(crate) is_limited: bool,
    /// Whether a shard node sends the write on to another group, instead of returning `BadNode`.
    pub(super) reaches_all_groups: bool,
    /// Whether a delete may also remove other keys between its first and its last. A group does
    /// that much faster than it looks up each key.
    pub(super) removes_span: bool,
}

impl WriteRequest {
    /// Creates an unconditional request.
    pub fn new(write: impl Into<Batch>, identity: Identity) -> Self {
        Self {
            batch: write.into(),
            identity,
            condition: None,
            is_limited: true,
            reaches_all_groups: false,
            removes_span: false,
        }
    }
}

/// The result of a successful write.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// Whether an earlier attempt had already applied the write.
    pub is_duplicate: bool,
    /// Microseconds since the Unix epoch, or 0 without a timestamp stage.
    pub timestamp: u64,
    /// The number of keys that the pipeline dropped.
    pub filtered: usize,
    /// The stored value, if this attempt put or appended to a single key.
    pub value: Option<Bytes>,
}

/// An error from the data plane. Except after [`Error::Unknown`], the call wrote nothing.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub(crate) enum DataError {
    /// This shard node's group does not own the key.
    #[error("BadNode: {}", describe(.0))]
    BadNode(Box<BadNode>),
    /// The precondition does not hold.
    #[error("the precondition does not hold for the current value of the key")]
    ConditionFailed,
    /// The idempotency key belongs to a different write.
    #[error("the idempotency key was already used for a different write")]
    KeyReused,
    /// A pipeline stage rejected the write.
    #[error("{0}")]
    Rejected(String),
    /// A rate limit or a queue limit is reached. The write can be sent again later.
    #[error("{0}")]
    Overloaded(String),
    /// Any other error.
    #[error(transparent)]
    Shard(#[from] Error),
}

fn describe(error: &BadNode) -> String {
    let owner = error.owner.clone().unwrap_or_default();
    format!(
        "in configuration {}, partition {} belongs to group {} at {}",
        error.configuration,
        error.partition,
        owner.name,
        owner.urls.join(",")
    )
}

impl DataError {
    /// Returns the gRPC status code.
    pub fn code(&self) -> Code {
        match self {
            Self::BadNode(_) | Self::ConditionFailed => Code::FailedPrecondition,
            Self::KeyReused | Self::Rejected(_) => Code::InvalidArgument,
            Self::Overloaded(_) => Code::ResourceExhausted,
            Self::Shard(error) => crate::error::Error::from(error.clone()).code(),
        }
    }
}

impl From<DataError> for Error {
    fn from(error: DataError) -> Self {
        match error {
            DataError::Shard(error) => error,
            other => Self::rejected("the request", other.code(), other),
        }
    }
}
