//! Writes a key and returns its previous value, for the toolkit's `put` and `del`.

use super::Result;
use super::backend::Keyspace;
use super::request::{Condition, DataError, Identity, Version, Write, WriteRequest};
use super::retry::Retry;
use super::router::Router;
use bytes::Bytes;

impl<K: Keyspace> Router<K> {
    /// Sets a key, or deletes it if `value` is `None`. Returns the value that this has replaced.
    pub(crate) async fn replace(&self, key: Bytes, value: Option<Bytes>) -> Result<Option<Bytes>> {
        let is_deletion = value.is_none();
        let write = match value {
            Some(value) => Write::Put([(key.clone(), value)].into()),
            None => Write::Remove(key.clone()),
        };

        let retry = Retry::new(false);
        loop {
            let previous = self.get(&key).await?;
            if is_deletion && previous.is_none() {
                return Ok(None);
            }

            let mut request = WriteRequest::new(write.clone(), Identity::Automatic);
            request.condition = Some(Condition::has_version(previous.as_deref().map(Version::of)));
            match self.apply(request).await {
                Ok(_) => return Ok(previous),
                Err(DataError::ConditionFailed) => retry.check()?,
                // A full group accepts only deletes without a condition.
                Err(DataError::Shard(error)) if is_deletion && error.is_full() => {
                    return self.write(write).await.map(|()| previous);
                }
                Err(error) => return Err(error.into()),
            }
        }
    }
}
