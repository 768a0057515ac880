//! The record of the CAs that a tenant belongs to: those above its first client's
//! certificate. A tenant without such a record has no owner yet.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::Layout;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store, View};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

pub(crate) const META: &str = "ca";
const HASH_BYTES: usize = 32;

/// The SHA-256 hash of a CA's public key in DER.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(crate) struct CaKey(pub(crate) [u8; HASH_BYTES]);

impl CaKey {
    /// Precedes the keys of an owner that was the operators' CA too. No real key has this hash.
    pub(crate) const OF_OPERATORS: Self = Self([0; HASH_BYTES]);
}

impl fmt::Display for CaKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex::encode(self.0))
    }
}

impl FromStr for CaKey {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const FORM: &str =
            "expected the SHA-256 hash of a CA's public key, as 64 hexadecimal digits";
        let mut hash = [0; HASH_BYTES];
        hex::decode_to_slice(text, &mut hash).map_err(|_| FORM)?;
        Ok(Self(hash))
    }
}

impl From<CaKey> for String {
    fn from(key: CaKey) -> Self {
        key.to_string()
    }
}

impl TryFrom<String> for CaKey {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

pub(crate) fn encode(owner: &[CaKey]) -> Bytes {
    owner.iter().flat_map(|key| key.0).collect()
}

/// Returns the keys in a record. A part of a key at its end is padded, so that a malformed record
/// admits no other client instead of leaving the tenant without an owner.
pub(crate) fn decode(record: &[u8]) -> Vec<CaKey> {
    let key_of = |bytes: &[u8]| {
        let mut key = CaKey([u8::MAX; HASH_BYTES]);
        key.0[..bytes.len()].copy_from_slice(bytes);
        key
    };
    record.chunks(HASH_BYTES).map(key_of).collect()
}

pub(crate) async fn load(view: &View, layout: &Layout) -> Result<Vec<CaKey>> {
    let record = view.get(&layout.meta(META)).await?;
    Ok(decode(&record.unwrap_or_default()))
}

/// Gives an instance to `owner`, unless it has one already. Returns the one that has it.
pub(crate) async fn claim(store: &Store, layout: &Layout, owner: &[CaKey]) -> Result<Vec<CaKey>> {
    let key = layout.meta(META);
    let batch = Batch {
        id: BatchId::NOBODY,
        ops: vec![Op::Set(key.clone(), encode(owner))],
        guard: Some(Guard {
            key,
            expected: None,
        }),
    };

    match store.apply(batch).await {
        Ok(()) => Ok(owner.to_vec()),
        Err(ApplyError::Conflict | ApplyError::Unknown) => {
            let view = store.view(Consistency::Linearizable).await?;
            let stored = load(&view, layout).await?;
            if stored.is_empty() {
                return Err(Error::Timeout);
            }
            Ok(stored)
        }
        Err(error) => Err(error.into()),
    }
}

/// Gives an instance that no server has open to `owner`. Nothing changes if that is empty.
pub(crate) async fn save(store: &Store, layout: &Layout, owner: &[CaKey]) -> Result<()> {
    if owner.is_empty() {
        return Ok(());
    }

    let batch = Batch::single(Op::Set(layout.meta(META), encode(owner)));
    Ok(store.apply(batch).await?)
}
