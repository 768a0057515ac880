//! What one instance of a shared store is allowed: how large it may grow, and how much may be asked
//! of it. Kept with the instance, so every server that has it open obeys.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::background::Job;
use crate::store::{Batch, BatchId, Consistency, Op, Store, View};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::time::Duration;
use tokio::sync::watch;

/// The metadata record.
pub const META: &str = "allowance";
/// Bytes of that record.
const RECORD_BYTES: usize = 24;
/// Stands there for a bound that nobody has said. An older program takes it for one that nothing reaches.
const UNSAID: u64 = u64::MAX;
/// How soon a server obeys what was changed. One small read each time: to be told of changes would
/// cost something with every batch.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// Bounds of one instance; `None` is no bound.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Allowance {
    /// Bytes that its keys, values and their history may take.
    pub size_bytes: Option<u64>,
    /// Requests that one server admits in a second.
    pub requests_per_second: Option<u64>,
    /// Bytes of writes that one server admits in a second.
    pub write_bytes_per_second: Option<u64>,
}

/// What is said of one instance alone, in place of a server's defaults. `None`: nobody has said it; 0 is no bound.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Overrides {
    /// In place of [`Allowance::size_bytes`].
    pub size_bytes: Option<u64>,
    /// In place of [`Allowance::requests_per_second`].
    pub requests_per_second: Option<u64>,
    /// In place of [`Allowance::write_bytes_per_second`].
    pub write_bytes_per_second: Option<u64>,
}

impl Overrides {
    /// What the instance is allowed, where `default` is what others are.
    pub fn over(self, default: Allowance) -> Allowance {
        let bound = |said: Option<u64>, default| match said {
            None => default,
            Some(bound) => Some(bound).filter(|bound| *bound > 0),
        };
        Allowance {
            size_bytes: bound(self.size_bytes, default.size_bytes),
            requests_per_second: bound(self.requests_per_second, default.requests_per_second),
            write_bytes_per_second: bound(
                self.write_bytes_per_second,
                default.write_bytes_per_second,
            ),
        }
    }

    /// The same, with what was said before where these say nothing.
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
                detail: "an allowance of a wrong length",
            });
        }
        let mut bound = || Some(record.get_u64()).filter(|bound| *bound != UNSAID);
        Ok(Self {
            size_bytes: bound(),
            requests_per_second: bound(),
            write_bytes_per_second: bound(),
        })
    }

    fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(RECORD_BYTES);
        for bound in [
            self.size_bytes,
            self.requests_per_second,
            self.write_bytes_per_second,
        ] {
            out.put_u64(bound.map_or(UNSAID, |bound| bound.min(UNSAID - 1)));
        }
        out.freeze()
    }

    /// Those of the instance in a view.
    pub async fn load(view: &View, layout: &Layout) -> Result<Self> {
        let record = view.get(&layout.meta(META)).await?;
        record.map_or_else(|| Ok(Self::default()), Self::decode)
    }

    /// Makes them those of the instance. Of two who do that at once, one is the last.
    pub async fn save(&self, store: &Store, layout: &Layout) -> Result<()> {
        let batch = Batch {
            id: BatchId {
                writer: rand::random(),
                sequence: 0,
            },
            guard: None,
            ops: vec![Op::Set(layout.meta(META), self.encode())],
        };
        Ok(store.apply(batch).await?)
    }
}

/// Looks now and then what is allowed, and says so; what nobody has said is as by default.
pub async fn follow_forever(job: Job, default: Allowance, allowance: watch::Sender<Allowance>) {
    let mut ticks = tokio::time::interval(LOOK_INTERVAL);
    loop {
        ticks.tick().await;
        let found = async {
            let view = job.store.view(Consistency::Serializable).await?;
            Overrides::load(&view, &job.layout).await
        };
        match found.await {
            Ok(found) => {
                let found = found.over(default);
                allowance.send_if_modified(|known| std::mem::replace(known, found) != found);
            }
            // What was allowed stays so.
            Err(error) => tracing::debug!(%error, "cannot see what the instance is allowed"),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn overrides_come_back_as_written() {
        let some = Overrides {
            size_bytes: Some(1),
            requests_per_second: Some(0),
            write_bytes_per_second: None,
        };
        for overrides in [some, Overrides::default()] {
            assert_eq!(Overrides::decode(overrides.encode()).unwrap(), overrides);
        }
        assert!(Overrides::decode(Bytes::from_static(b"short")).is_err());
        // The largest bound is one, too.
        let most = Overrides {
            size_bytes: Some(u64::MAX),
            ..some
        };
        let read = Overrides::decode(most.encode()).unwrap();
        assert_eq!(read.size_bytes, Some(u64::MAX - 1));
    }
}
