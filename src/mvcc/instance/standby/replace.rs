//! Replaces a keyspace with a new copy, which is made beside it as another instance of the store.
//!
//! A record in the old keyspace names the one copy that may replace it. The next copy overwrites that
//! record, and a promotion empties it, so a copy that finishes late has no effect.

use super::Instance;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::standby::META_NEW_COPY;
use crate::mvcc::tenant::catalog;
use crate::mvcc::tenant::limits::Overrides;
use crate::store::{Batch, BatchId, Guard, Op};

impl Instance {
    /// Deletes all new copies, and returns the name of the instance for the next one.
    pub(crate) async fn begin_new_copy(&self) -> Result<String> {
        // A copy that is listed before the record changes can never replace the keyspace afterwards.
        let earlier = self.new_copies().await?;
        let name = format!("{}{:016x}", self.new_copy_prefix(), rand::random::<u64>());
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: None,
            ops: vec![Op::Set(
                self.inner.layout.meta(META_NEW_COPY),
                name.clone().into(),
            )],
        };
        self.store().apply(batch).await?;
        // Once the keyspace has been replaced, the listed copies may be those of its successor.
        self.view(false).await?;
        for copy in earlier {
            self.store().remove_instance(&copy).await?;
        }
        Ok(name)
    }

    /// Frees the space of unfinished copies and of a replaced keyspace.
    pub(crate) async fn discard_new_copies(&self) -> Result<()> {
        if !self.new_copies().await?.is_empty() {
            self.begin_new_copy().await?;
        }
        Ok(self.store().sweep().await?)
    }

    /// Puts the instance `copy` in the place of this one, which then fails on every server. Returns
    /// `false` if the standby has been promoted, or another copy has begun.
    pub(crate) async fn replace_with(&self, copy: String) -> Result<bool> {
        let inner = self.inner.clone();
        let (view, _) = self.view(false).await?;
        let limits = Overrides::load(&view, &inner.layout).await?;
        catalog::allow(self.store(), &copy, |_| limits).await?;
        // The caller may be cancelled, and nothing watches a store that no other server shares.
        let replacing = tokio::spawn(async move {
            let guard = Guard {
                key: inner.layout.meta(META_NEW_COPY),
                expected: Some(copy.clone().into()),
            };
            let is_replaced = inner
                .store
                .replace_instance(&inner.name, &copy, &guard)
                .await?;
            if is_replaced {
                inner.failed.send_replace(Some(Error::InstanceDeleted));
            }
            Ok(is_replaced)
        });
        replacing.await.unwrap_or(Err(Error::Stopped))
    }

    /// Returns whether the instance has failed because another one has taken its name.
    pub(crate) async fn is_replaced(&self) -> bool {
        let is_deleted = *self.inner.failed.borrow() == Some(Error::InstanceDeleted);
        // If the store is unavailable, opening the keyspace again waits for it.
        is_deleted && self.store().find_instance(self.name()).await != Ok(None)
    }

    fn new_copy_prefix(&self) -> String {
        format!("{} new copy ", self.name())
    }

    async fn new_copies(&self) -> Result<Vec<String>> {
        let (instances, prefix) = (self.store().instances().await?, self.new_copy_prefix());
        let names = instances.into_iter().map(|(name, _)| name);
        Ok(names.filter(|name| name.starts_with(&prefix)).collect())
    }
}
