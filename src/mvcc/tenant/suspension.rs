//! The record that keeps a tenant's clients out of its instance.

use crate::error::Result;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::background::follow_record;
use crate::store::{Batch, Op, Store, View};
use futures_util::{Stream, StreamExt};

const META: &str = "suspended";
const BY_RESTORE: &str = "restore";

/// Why an instance is suspended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Suspension {
    ByOperator,
    /// The instance is empty, and only reserves its name for a restore.
    ByRestore,
}

impl Suspension {
    pub(crate) async fn load(view: &View, layout: &Layout) -> Result<Option<Self>> {
        let record = view.get(&layout.meta(META)).await?;
        Ok(record.map(|record| {
            if record == BY_RESTORE {
                Self::ByRestore
            } else {
                Self::ByOperator
            }
        }))
    }

    /// Yields whether the instance is suspended, now and after each change.
    pub(crate) fn follow(store: Store, layout: &Layout) -> impl Stream<Item = bool> + use<> {
        follow_record(store, layout.meta(META)).map(|record| record.is_some())
    }

    /// Suspends an instance, or lifts its suspension if `value` is `None`.
    pub(crate) async fn save(value: Option<Self>, store: &Store, layout: &Layout) -> Result<()> {
        let key = layout.meta(META);
        let op = match value {
            Some(Self::ByOperator) => Op::Set(key, "operator".into()),
            Some(Self::ByRestore) => Op::Set(key, BY_RESTORE.into()),
            None => Op::Clear(key),
        };
        Ok(store.apply(Batch::single(op)).await?)
    }
}
