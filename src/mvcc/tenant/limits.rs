//! Size and rate limits of one instance in a shared store. They are stored with the instance, so
//! every server that opens it enforces them.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::background::{Job, follow_record};
use crate::store::{Batch, Op, Store, View};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures_util::StreamExt;
use std::pin::pin;
use tokio::sync::watch;

/// The metadata record that holds the overrides.
pub const META: &str = "allowance";
/// The length of that record.
const RECORD_BYTES: usize = 24;
/// Encodes a limit that is not overridden. Older builds read it as a limit that is never reached.
const UNSET: u64 = u64::MAX;

/// The limits of one instance. `None` means unlimited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TenantLimits {
    /// Maximum size of the keys, values and history.
    pub size_bytes: Option<u64>,
    /// Maximum requests per second on each server.
    pub requests_per_second: Option<u64>,
    /// Maximum bytes written per second on each server.
    pub write_bytes_per_second: Option<u64>,
}

/// One instance's overrides of a server's default limits. `None` keeps the default, and 0 means
/// unlimited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Overrides {
    /// Overrides [`TenantLimits::size_bytes`].
    pub size_bytes: Option<u64>,
    /// Overrides [`TenantLimits::requests_per_second`].
    pub requests_per_second: Option<u64>,
    /// Overrides [`TenantLimits::write_bytes_per_second`].
    pub write_bytes_per_second: Option<u64>,
}

impl Overrides {
    /// Returns the effective limits after applying these overrides to `default`.
    pub fn over(self, default: TenantLimits) -> TenantLimits {
        // An override of 0 removes the limit.
        let limit = |value: Option<u64>, default| match value {
            None => default,
            Some(limit) => Some(limit).filter(|limit| *limit > 0),
        };
        TenantLimits {
            size_bytes: limit(self.size_bytes, default.size_bytes),
            requests_per_second: limit(self.requests_per_second, default.requests_per_second),
            write_bytes_per_second: limit(
                self.write_bytes_per_second,
                default.write_bytes_per_second,
            ),
        }
    }

    /// Returns these overrides, with unset fields taken from `before`.
    pub fn or(self, before: Self) -> Self {
        Self {
            size_bytes: self.size_bytes.or(before.size_bytes),
            requests_per_second: self.requests_per_second.or(before.requests_per_second),
            write_bytes_per_second: self
                .write_bytes_per_second
                .or(before.write_bytes_per_second),
        }
    }

    fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() != RECORD_BYTES {
            return Err(Error::CorruptRecord {
                subspace: 'm',
                detail: "tenant limits record has the wrong length",
            });
        }

        let mut limit = || Some(record.get_u64()).filter(|limit| *limit != UNSET);
        Ok(Self {
            size_bytes: limit(),
            requests_per_second: limit(),
            write_bytes_per_second: limit(),
        })
    }

    fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(RECORD_BYTES);
        for limit in [
            self.size_bytes,
            self.requests_per_second,
            self.write_bytes_per_second,
        ] {
            out.put_u64(limit.map_or(UNSET, |limit| limit.min(UNSET - 1)));
        }
        out.freeze()
    }

    /// Reads an instance's overrides from a view.
    ///
    /// # Errors
    ///
    /// Fails if the record cannot be read or is corrupt.
    pub async fn load(view: &View, layout: &Layout) -> Result<Self> {
        let record = view.get(&layout.meta(META)).await?;
        record.map_or_else(|| Ok(Self::default()), Self::decode)
    }

    /// Stores these overrides for an instance. Of concurrent updates, the last one wins.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be written.
    pub async fn save(&self, store: &Store, layout: &Layout) -> Result<()> {
        let batch = Batch::single(Op::Set(layout.meta(META), self.encode()));
        Ok(store.apply(batch).await?)
    }
}

/// Sends the effective limits to `limits` whenever the instance's overrides change.
pub async fn follow_forever(job: Job, default: TenantLimits, limits: watch::Sender<TenantLimits>) {
    let mut records = pin!(follow_record(job.store, job.layout.meta(META)));
    while let Some(record) = records.next().await {
        match record.map(Overrides::decode).transpose() {
            Ok(overrides) => {
                let effective = overrides.unwrap_or_default().over(default);
                limits.send_if_modified(|current| {
                    let is_changed = *current != effective;
                    *current = effective;
                    is_changed
                });
            }
            // Keep the previous limits.
            Err(error) => tracing::debug!(%error, "could not reload the instance's limits"),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn overrides_round_trip() {
        let some = Overrides {
            size_bytes: Some(1),
            requests_per_second: Some(0),
            write_bytes_per_second: None,
        };
        for overrides in [some, Overrides::default()] {
            assert_eq!(Overrides::decode(overrides.encode()).unwrap(), overrides);
        }
        assert!(Overrides::decode(Bytes::from_static(b"short")).is_err());
        // The largest value must not be read back as unset.
        let most = Overrides {
            size_bytes: Some(u64::MAX),
            ..some
        };
        let read = Overrides::decode(most.encode()).unwrap();
        assert_eq!(read.size_bytes, Some(u64::MAX - 1));
    }
}
