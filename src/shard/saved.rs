//! The copy of the configuration that shard nodes keep in their group, so that a node can start
//! while the master is down. An outdated copy is harmless, because every request checks a fence.

use super::Result;
use super::backend::{Keyspace, mod_revision_equals, put, value_equals, when};
use super::config::Configuration;
use super::group::Group;
use super::layout::{name_key, name_text, saved_configuration_key};
use super::master::{Stored, encode};
use crate::pb::etcdserverpb::RangeRequest;

/// Returns the group's copy, which is empty if there is none. The read needs no quorum.
pub(super) async fn load<K: Keyspace>(group: &Group<K>) -> Result<Stored> {
    let request = RangeRequest {
        key: saved_configuration_key(),
        serializable: true,
        ..RangeRequest::default()
    };
    Stored::read(group.read(request).await?.kvs.pop())
}

/// Stores `known`, unless the group has a later copy or is not a group of that configuration.
pub(super) async fn store<K: Keyspace>(group: &Group<K>, known: &Configuration) -> Result<()> {
    let saved = load(group).await?;
    if saved.configuration == *known || known.is_behind(&saved.configuration) {
        return Ok(());
    }

    let key = saved_configuration_key();
    let guards = vec![
        value_equals(&name_key(), name_text(&known.plane, &group.name)),
        mod_revision_equals(&key, saved.revision),
    ];
    let request = when(guards, vec![put(&key, encode(known)?, 0)]);
    group.txn(request).await.map(drop)
}
