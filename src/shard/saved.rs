//! The copy of the configuration that each group keeps.
//!
//! A change stores its configuration in the groups that it touches, and shard nodes store every
//! configuration that they load. With these copies, requests follow a change and nodes start while
//! the master is down, and a lost master can be rebuilt. An outdated copy is harmless, because
//! every request checks a fence.

use super::backend::{Keyspace, get, get_results, mod_revision_equals, put, value_equals};
use super::config::Configuration;
use super::group::Group;
use super::layout::{name_key, name_text, parse_name, saved_configuration_key};
use super::master::{Stored, encode};
use super::{Error, Result};
use crate::pb::etcdserverpb::{Compare, RangeRequest, RequestOp, TxnRequest};
use bytes::Bytes;
use std::time::Duration;
use tokio::time::timeout;

/// How long [`offer`] waits for a group.
const OFFER_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns a request for one key that needs no quorum.
pub(super) fn without_quorum(key: Bytes) -> RangeRequest {
    RangeRequest {
        key,
        serializable: true,
        ..RangeRequest::default()
    }
}

/// Returns the group's copy, which is empty if there is none.
pub(super) async fn load<K: Keyspace>(group: &Group<K>) -> Result<Stored> {
    Stored::read(group.read_key(&saved_configuration_key()).await?)
}

/// Returns the group's copy unless its mod revision is `last_seen`. The reads need no quorum.
pub(super) async fn load_if_changed<K: Keyspace>(
    group: &Group<K>,
    last_seen: i64,
) -> Result<Option<Stored>> {
    // Every waiting request asks again and again, and a configuration can be large.
    let request = without_quorum(saved_configuration_key());
    let only_key = RangeRequest {
        keys_only: true,
        ..request.clone()
    };
    let key = group.read(only_key).await?.kvs.pop();
    if key.is_none_or(|key| key.mod_revision == last_seen) {
        return Ok(None);
    }

    Stored::read(group.read(request).await?.kvs.pop()).map(Some)
}

/// Returns what a group knows about its service: its copy, or else a configuration that has only
/// the service's ID. That is empty too if the keyspace has not joined. The reads need no quorum.
pub(super) async fn recall<K: Keyspace>(group: &Group<K>) -> Result<Configuration> {
    let Some(name) = group.read(without_quorum(name_key())).await?.kvs.pop() else {
        return Ok(Configuration::default());
    };
    let (plane, _) = parse_name(&name.value);

    let copy = load_if_changed(group, 0).await?.unwrap_or_default();
    if copy.configuration.plane == plane {
        return Ok(copy.configuration);
    }
    Ok(Configuration {
        plane,
        ..Configuration::default()
    })
}

/// Returns the operation that makes `known` a group's copy.
pub(super) fn put_copy(known: &Configuration) -> Result<RequestOp> {
    Ok(put(&saved_configuration_key(), encode(known)?, 0))
}

/// Stores `known` as the group's copy. Fails with [`Error::Ahead`] if the group has a later one.
pub(super) async fn store<K: Keyspace>(group: &Group<K>, known: &Configuration) -> Result<()> {
    loop {
        let saved = load(group).await?;
        if known.is_behind(&saved.configuration) {
            return Err(Error::Ahead(group.name.clone()));
        }
        if saved.configuration == *known || replace(group, &saved, known, Vec::new()).await? {
            return Ok(());
        }
    }
}

/// Like [`store`], for a caller that can do without the copy and must not wait long.
pub(super) async fn offer<K: Keyspace>(group: &Group<K>, known: &Configuration) {
    if let Ok(Err(error)) = timeout(OFFER_TIMEOUT, store(group, known)).await {
        tracing::debug!(%error, group = group.name, "cannot save the configuration");
    }
}

/// Replaces the copy `saved` with `next`. Returns `false` if the copy has changed since it was
/// read, or one of `guards` does not hold. Fails if the keyspace is not that group of the service.
pub(super) async fn replace<K: Keyspace>(
    group: &Group<K>,
    saved: &Stored,
    next: &Configuration,
    mut guards: Vec<Compare>,
) -> Result<bool> {
    let name = name_text(&next.plane, &group.name);
    guards.push(value_equals(&name_key(), name.clone()));
    guards.push(mod_revision_equals(
        &saved_configuration_key(),
        saved.revision,
    ));
    let request = TxnRequest {
        compare: guards,
        success: vec![put_copy(next)?],
        failure: vec![get(&name_key())],
    };

    let response = group.txn(request).await?;
    if response.succeeded {
        return Ok(true);
    }
    match get_results(response).next().flatten() {
        Some(stored_name) if stored_name.value == name => Ok(false),
        _ => Err(Error::Refused("the keyspace does not belong to the group")),
    }
}
