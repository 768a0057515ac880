//! Stores configurations in the master keyspace.
//!
//! One transaction writes each configuration twice: under a fixed key, which always holds the
//! latest, and under a key with its number, which is kept for a while. The transaction compares the
//! mod revision of the fixed key, so only one process can store the successor of a configuration.

mod prune;

use super::backend::{
    Keyspace, delete, get, get_results, keys_only, mod_revision_equals, put, when, with_values,
};
use super::config::Configuration;
use super::group::Group;
use super::layout::foreign_ranges;
use super::{Error, Result};
use crate::error::Error::PermissionDenied;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::{RequestOp, TxnRequest};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What errors call the master.
pub(super) const MASTER_NAME: &str = "the master";

/// The key of the latest configuration.
pub(crate) const NEWEST: Bytes = Bytes::from_static(b"kvtool/shard/configuration");

/// The key of the configuration that a gateway or node remembered when it found the master empty.
const LOST: Bytes = Bytes::from_static(b"kvtool/shard/lost");

/// The version of the records in the master and in the groups.
const LAYOUT: u32 = 1;

/// The number of earlier configurations that one request reads.
const HISTORY_PAGE_KEYS: i64 = if cfg!(test) { 2 } else { 64 };

/// The stored form of a configuration.
#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    /// Absent in configurations from before the layout had a version, which have layout 1.
    #[serde(default)]
    layout: u32,
    #[serde(flatten)]
    configuration: T,
}

/// A configuration and the revision at which it was stored.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Stored {
    /// The configuration.
    pub configuration: Configuration,
    /// The mod revision, or 0 if no configuration is stored yet. In a router's cache, 0 also marks
    /// a configuration that came from a group.
    pub revision: i64,
}

/// The keyspace that holds the configurations.
#[derive(Clone)]
pub(crate) struct Master<K>(pub Group<K>);

/// Returns the key of the configuration with this number.
fn numbered_key(number: u64) -> Bytes {
    format!("kvtool/shard/configurations/{number:016x}").into()
}

/// Returns the key of the URLs that the nodes of a group last registered.
fn registered_key(group: &str) -> Bytes {
    format!("kvtool/shard/registered/{group}").into()
}

/// Returns the operation that records the URLs that a node registers for its group.
pub(super) fn record_registered(group: &str, urls: &[String]) -> RequestOp {
    put(&registered_key(group), urls.join(","), 0)
}

/// Returns the operation that deletes the record of [`Master::record_loss`].
pub(super) fn forget_loss() -> RequestOp {
    delete(&LOST, &Bytes::new())
}

/// Returns the error for a master that once had a service, and has none now.
pub(super) fn configuration_lost() -> Error {
    Error::Unavailable {
        group: MASTER_NAME.to_owned(),
        reason: "it has lost the configuration: run `kvtool shard rebuild <connection flags>`. To \
                 found a new service instead, stop the old gateways and nodes, and delete the \
                 master's key kvtool/shard/lost"
            .into(),
    }
}

/// Returns the error for a master that has the service `found` instead of this process's `own`.
pub(super) fn other_service(found: &str, own: &str) -> Error {
    let reason = format!(
        "it has service {}, but this server belongs to service {}: check the master's URLs. If the \
         master has lost its data and founded that service, save the keys written since with \
         `kvtool snapshot save DIR <connection flags>`, empty the master again and run \
         `kvtool shard rebuild <connection flags>`",
        found.escape_debug(),
        own.escape_debug()
    );
    Error::Unavailable {
        group: MASTER_NAME.to_owned(),
        reason: reason.into(),
    }
}

/// Returns the stored form of a configuration.
pub(super) fn encode(configuration: &Configuration) -> Result<Bytes> {
    let text = serde_json::to_vec(&Versioned {
        layout: LAYOUT,
        configuration,
    });
    let text = text.map_err(|_| Error::Unreadable("the configuration"))?;
    Ok(text.into())
}

impl Stored {
    /// Wraps a group's copy for a router's cache.
    pub(super) fn from_group(configuration: Configuration) -> Arc<Self> {
        Arc::new(Self {
            configuration,
            revision: 0,
        })
    }

    /// Returns whether a router has this configuration from the master.
    pub(super) fn is_from_master(&self) -> bool {
        self.revision > 0
    }

    /// Decodes a configuration's key. A missing key yields the empty configuration.
    pub(super) fn read(kv: Option<KeyValue>) -> Result<Self> {
        let Some(kv) = kv else {
            return Ok(Self::default());
        };

        // A newer layout may decode without an error but mean something else, so check it first.
        let versioned = serde_json::from_slice::<Versioned<IgnoredAny>>(&kv.value);
        if versioned.is_ok_and(|versioned| versioned.layout > LAYOUT) {
            return Err(Error::Unreadable("the layout version of the configuration"));
        }

        let configuration = serde_json::from_slice(&kv.value);
        Ok(Self {
            configuration: configuration.map_err(|_| Error::Unreadable("the configuration"))?,
            revision: kv.mod_revision,
        })
    }
}

impl<K: Keyspace> Master<K> {
    /// Loads the configuration with the given number, or the latest one.
    pub async fn load(&self, number: Option<u64>) -> Result<Stored> {
        let key = number.map_or(NEWEST, numbered_key);
        let request = TxnRequest {
            success: vec![get(&key)],
            ..TxnRequest::default()
        };
        Stored::read(get_results(self.0.txn(request).await?).next().flatten())
    }

    /// Returns the configuration with this `number`, or else the next one that the master has. A
    /// master lacks the old ones that it has pruned, and those from before a rebuild.
    pub(super) async fn first_from(&self, number: u64) -> Result<Option<Configuration>> {
        let request = with_values(&numbered_key(number), &numbered_key(u64::MAX), 1);
        match self.0.read(request).await?.kvs.pop() {
            Some(kv) => Ok(Some(Stored::read(Some(kv))?.configuration)),
            None => Ok(None),
        }
    }

    /// Records that this master, which now holds only `empty`, once had the configuration `known`.
    /// No service can be founded while the record exists, and a rebuild starts from it.
    pub(super) async fn record_loss(&self, empty: &Stored, known: &Configuration) -> Result<()> {
        let guards = vec![
            mod_revision_equals(&NEWEST, empty.revision),
            mod_revision_equals(&LOST, 0),
        ];
        let request = when(guards, vec![put(&LOST, encode(known)?, 0)]);
        self.0.txn(request).await.map(drop)
    }

    /// Returns the configuration in the record of [`record_loss`](Self::record_loss).
    pub(super) async fn lost_configuration(&self) -> Result<Option<Configuration>> {
        match self.0.read_key(&LOST).await? {
            Some(kv) => Ok(Some(Stored::read(Some(kv))?.configuration)),
            None => Ok(None),
        }
    }

    /// Returns whether a configuration before the one with this `number` lists `group`.
    pub(super) async fn has_listed(&self, group: &str, number: u64) -> Result<bool> {
        let mut start = numbered_key(0);
        let end = numbered_key(number);
        while start < end {
            let request = with_values(&start, &end, HISTORY_PAGE_KEYS);
            let page = self.0.read(request).await?.kvs;
            start = page.last().map_or(end.clone(), |last| successor(&last.key));
            for kv in page {
                let earlier = Stored::read(Some(kv))?.configuration;
                if earlier.groups.contains_key(group) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns whether this keyspace has keys of others that this process may read.
    pub(super) async fn has_foreign_keys(&self) -> Result<bool> {
        for (start, end) in foreign_ranges() {
            match self.0.read(keys_only(&start, &end, 1)).await {
                Ok(response) if !response.kvs.is_empty() => return Ok(true),
                Ok(_)
                | Err(Error::Keyspace {
                    error: PermissionDenied,
                    ..
                }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(false)
    }

    /// Returns the URLs that the nodes of a group last registered.
    pub(super) async fn registered(&self, group: &str) -> Result<Vec<String>> {
        self.read_urls(&registered_key(group)).await
    }

    /// Returns the URLs that `key` holds, separated by commas.
    pub(super) async fn read_urls(&self, key: &Bytes) -> Result<Vec<String>> {
        let kv = self.0.read_key(key).await?;
        let text = kv.map(|kv| kv.value).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        Ok(text.split_terminator(',').map(str::to_owned).collect())
    }

    /// Applies `operation` unless `known` is outdated.
    pub(super) async fn apply_if_newest(&self, known: &Stored, operation: RequestOp) -> Result<()> {
        let guard = mod_revision_equals(&NEWEST, known.revision);
        let request = when(vec![guard], vec![operation]);
        self.0.txn(request).await.map(drop)
    }

    /// Stores `next` as the successor of `before`. Returns `None` if another process stored a
    /// different successor first.
    pub async fn store(&self, before: &Stored, next: Configuration) -> Result<Option<Stored>> {
        self.store_with(before, next, Vec::new()).await
    }

    /// Like [`store`](Self::store), but applies `operations` in the same transaction.
    pub(super) async fn store_with(
        &self,
        before: &Stored,
        next: Configuration,
        mut operations: Vec<RequestOp>,
    ) -> Result<Option<Stored>> {
        let text = encode(&next)?;
        operations.push(put(&NEWEST, text.clone(), 0));
        operations.push(put(&numbered_key(next.number), text, 0));
        let request = TxnRequest {
            compare: vec![mod_revision_equals(&NEWEST, before.revision)],
            success: operations,
            failure: vec![get(&NEWEST)],
        };

        let response = self.0.txn(request).await?;
        if response.succeeded {
            let header = response.header.unwrap_or_default();
            return Ok(Some(Stored {
                configuration: next,
                revision: header.revision,
            }));
        }

        // An earlier attempt may have stored it and lost the response.
        let newest = Stored::read(get_results(response).next().flatten())?;
        Ok((newest.configuration == next).then_some(newest))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newer_layout_is_refused() {
        let read = |layout: &str| {
            let text =
                format!(r#"{{{layout}"plane":"p","number":1,"groups":{{}},"partitions":[]}}"#);
            Stored::read(Some(KeyValue {
                value: text.into(),
                ..KeyValue::default()
            }))
        };
        assert!(read("").is_ok());
        assert_eq!(read(r#""layout":1,"#), read(""));
        let newer = Error::Unreadable("the layout version of the configuration");
        assert_eq!(read(r#""layout":2,"#), Err(newer));
    }
}
