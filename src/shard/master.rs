//! Stores configurations in the master keyspace.

use super::backend::{Keyspace, get, get_results, mod_revision_equals, put};
use super::config::Configuration;
use super::group::Group;
use super::{Error, Result};
use crate::pb::etcdserverpb::TxnRequest;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

/// The key of the latest configuration.
const NEWEST: Bytes = Bytes::from_static(b"kvtool/shard/configuration");

/// The version of the records in the master and in the groups.
const LAYOUT: u32 = 1;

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
pub struct Stored {
    /// The configuration.
    pub configuration: Configuration,
    /// The mod revision, or 0 if no configuration is stored yet.
    pub revision: i64,
}

/// The keyspace that holds all configurations.
#[derive(Clone)]
pub struct Master<K>(pub Group<K>);

/// Returns the key of the configuration with this number.
fn numbered(number: u64) -> Bytes {
    format!("kvtool/shard/configurations/{number:016x}").into()
}

impl Stored {
    fn read(found: Option<KeyValue>) -> Result<Self> {
        let Some(found) = found else {
            return Ok(Self::default());
        };
        let versioned = serde_json::from_slice::<Versioned<IgnoredAny>>(&found.value);
        if versioned.is_ok_and(|versioned| versioned.layout > LAYOUT) {
            return Err(Error::Unreadable("the layout version of the configuration"));
        }
        let configuration = serde_json::from_slice(&found.value);
        Ok(Self {
            configuration: configuration.map_err(|_| Error::Unreadable("the configuration"))?,
            revision: found.mod_revision,
        })
    }
}

impl<K: Keyspace> Master<K> {
    /// Loads the configuration with the given number, or the latest one.
    pub async fn load(&self, number: Option<u64>) -> Result<Stored> {
        let key = number.map_or(NEWEST, numbered);
        let request = TxnRequest {
            success: vec![get(&key)],
            ..TxnRequest::default()
        };
        Stored::read(get_results(self.0.txn(request).await?).next().flatten())
    }

    /// Stores `next` as the successor of `before`. Returns `None` if another process stored a
    /// different successor first.
    pub async fn store(&self, before: &Stored, next: Configuration) -> Result<Option<Stored>> {
        let text = serde_json::to_vec(&Versioned {
            layout: LAYOUT,
            configuration: &next,
        });
        let text = Bytes::from(text.map_err(|_| Error::Unreadable("the configuration"))?);
        let request = TxnRequest {
            compare: vec![mod_revision_equals(&NEWEST, before.revision)],
            success: vec![
                put(&NEWEST, text.clone(), 0),
                put(&numbered(next.number), text, 0),
            ],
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
        let found = Stored::read(get_results(response).next().flatten())?;
        Ok((found.configuration == next).then_some(found))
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
