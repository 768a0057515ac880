//! The configuration in the keyspace of the master.

use super::backend::{Group, Keyspace, found_keys, get, is_of, put};
use super::config::Configuration;
use super::{Error, Result};
use crate::pb::etcdserverpb::TxnRequest;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;

/// The newest configuration.
const NEWEST: Bytes = Bytes::from_static(b"kvtool/shard/configuration");

/// A configuration as it was read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Stored {
    /// What it says.
    pub configuration: Configuration,
    /// The revision at which it was written; 0: there is none yet.
    pub revision: i64,
}

/// Where all configurations are.
#[derive(Debug, Clone)]
pub struct Master<K>(pub Group<K>);

/// The place of the configuration of a number.
fn numbered(number: u64) -> Bytes {
    format!("kvtool/shard/configurations/{number:016x}").into()
}

impl Stored {
    fn read(found: Option<KeyValue>) -> Result<Self> {
        let Some(found) = found else {
            return Ok(Self::default());
        };
        let configuration = serde_json::from_slice(&found.value);
        Ok(Self {
            configuration: configuration.map_err(|_| Error::Unreadable("the configuration"))?,
            revision: found.mod_revision,
        })
    }
}

impl<K: Keyspace> Master<K> {
    /// The newest configuration, or that of a number.
    pub async fn load(&self, number: Option<u64>) -> Result<Stored> {
        let key = number.map_or(NEWEST, numbered);
        let request = TxnRequest {
            success: vec![get(&key)],
            ..TxnRequest::default()
        };
        Stored::read(found_keys(self.0.txn(request).await?).next().flatten())
    }

    /// Stores the configuration that follows one; `None`: another one does.
    pub async fn store(&self, before: &Stored, next: Configuration) -> Result<Option<Stored>> {
        let text = serde_json::to_vec(&next);
        let text = Bytes::from(text.map_err(|_| Error::Unreadable("the configuration"))?);
        let request = TxnRequest {
            compare: vec![is_of(&NEWEST, before.revision)],
            success: vec![
                put(&NEWEST, text.clone(), 0),
                put(&numbered(next.number), text, 0),
            ],
            failure: vec![get(&NEWEST)],
        };
        let answer = self.0.txn(request).await?;
        if answer.succeeded {
            let header = answer.header.unwrap_or_default();
            return Ok(Some(Stored {
                configuration: next,
                revision: header.revision,
            }));
        }
        // It is there if the answer to a try before was lost.
        let found = Stored::read(found_keys(answer).next().flatten())?;
        Ok((found.configuration == next).then_some(found))
    }
}
