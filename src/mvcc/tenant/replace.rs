//! Replaces a keyspace with a new copy, which is made beside it as another instance of the store.
//!
//! A record in the old keyspace names the one copy that may replace it. The next copy overwrites
//! that record, and a promotion empties it, so a copy that finishes late has no effect.

use super::catalog;
use crate::error::Result;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::standby::META_NEW_COPY;
use crate::store::{Batch, BatchId, Guard, Op, Store};

/// A copy's name consists of the keyspace's name, this text and 16 hexadecimal digits.
const INFIX: &str = " new copy ";

/// Returns the keyspace that the instance `name` is to replace, if it is a new copy.
pub(crate) fn original_of(name: &str) -> Option<&str> {
    let (original, number) = name.rsplit_once(INFIX)?;
    let is_copy = number.len() == 16 && u64::from_str_radix(number, 16).is_ok();
    is_copy.then_some(original)
}

/// A keyspace that is to be replaced.
pub(crate) struct Original<'a> {
    pub(crate) store: &'a Store,
    pub(crate) name: &'a str,
    pub(crate) layout: &'a Layout,
}

impl Original<'_> {
    /// Deletes all new copies, and returns the name of the instance for the next one.
    pub(crate) async fn begin_copy(&self) -> Result<String> {
        // List the copies first, and then overwrite the record. Every listed copy has then lost its
        // right to replace the keyspace, and is safe to delete. In the other order, the list could
        // include a copy that another process has begun since, and that the record now names.
        let earlier = self.copies().await?;

        let name = format!(
            "{}{INFIX}{:016x}",
            self.name,
            crate::runtime::random::random::<u64>()
        );
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: None,
            ops: vec![Op::Set(
                self.layout.meta(META_NEW_COPY),
                name.clone().into(),
            )],
        };
        self.store.apply(batch).await?;

        // If the keyspace has already been replaced, its name belongs to a new one, whose record
        // was not overwritten above. The listed copies may be meant for that one, so keep them.
        catalog::check_not_deleted(self.store, self.name, self.layout).await?;
        for copy in earlier {
            self.store.remove_instance(&copy).await?;
        }
        Ok(name)
    }

    /// Frees the space of unfinished copies and of a replaced keyspace.
    pub(crate) async fn discard_copies(&self) -> Result<()> {
        if !self.copies().await?.is_empty() {
            // Beginning a copy deletes the earlier ones. The new name is never used.
            self.begin_copy().await?;
        }
        Ok(self.store.sweep().await?)
    }

    /// Gives the keyspace's limits to the instance `copy`.
    pub(crate) async fn pass_on_limits(&self, copy: &str) -> Result<()> {
        let old = catalog::details(self.store, self.name, self.layout.clone()).await?;
        catalog::allow(self.store, copy, |_| old.entry.overrides).await?;
        Ok(())
    }

    /// Puts the instance `copy` in the place of the keyspace, which then fails on every server.
    /// Returns `false` if a standby has been promoted, or another copy has begun.
    pub(crate) async fn replace_with(&self, copy: &str) -> Result<bool> {
        let guard = Guard {
            key: self.layout.meta(META_NEW_COPY),
            expected: Some(copy.to_owned().into()),
        };
        Ok(self.store.replace_instance(self.name, copy, &guard).await?)
    }

    async fn copies(&self) -> Result<Vec<String>> {
        let instances = self.store.instances().await?;
        let names = instances.into_iter().map(|(name, _)| name);
        Ok(names
            .filter(|name| original_of(name) == Some(self.name))
            .collect())
    }
}
