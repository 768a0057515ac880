//! Keeps a second record of which partitions are atomic.
//!
//! Release 0.8.0 drops that field from every configuration that it stores, as when one of its nodes
//! registers. It leaves this key alone. An entry counts while its partition has the same successor,
//! because a split or a merge may have changed what must stay whole.

use crate::pb::etcdserverpb::RequestOp;
use crate::shard::backend::put;
use crate::shard::config::Configuration;
use bytes::Bytes;
use serde_json::json;
use std::collections::BTreeMap;

pub(super) const KEY: Bytes = Bytes::from_static(b"kvtool/shard/atomic");

/// By the ID of a partition, the ID of its successor and whether it is atomic.
type Declarations = BTreeMap<u64, (Option<u64>, bool)>;

/// Returns the operation that records what `known` says, unless it says nothing.
pub(super) fn record(known: &Configuration) -> Option<RequestOp> {
    let mut declarations = Declarations::new();
    for (index, partition) in known.partitions.iter().enumerate() {
        if let Some(is_atomic) = partition.is_atomic {
            declarations.insert(partition.id, (successor(known, index), is_atomic));
        }
    }
    (!declarations.is_empty()).then(|| put(&KEY, json!(declarations).to_string(), 0))
}

/// Adds to `known` what it lacks of the value of [`KEY`]. An unreadable value adds nothing.
pub(super) fn restore(known: &mut Configuration, text: &[u8]) {
    let declarations: Declarations = serde_json::from_slice(text).unwrap_or_default();
    for index in 0..known.partitions.len() {
        if let Some(&(next, is_atomic)) = declarations.get(&known.partitions[index].id)
            && next == successor(known, index)
        {
            known.partitions[index].is_atomic.get_or_insert(is_atomic);
        }
    }
}

fn successor(known: &Configuration, index: usize) -> Option<u64> {
    known.partitions.get(index + 1).map(|next| next.id)
}
