//! Puts a new copy of the source in the place of an open keyspace.

use super::Instance;
use crate::error::{Error, Result};
use crate::mvcc::tenant::replace::Original;

impl Instance {
    pub(crate) fn original(&self) -> Original<'_> {
        Original {
            store: self.store(),
            name: self.name(),
            layout: self.layout(),
        }
    }

    /// Like [`Original::replace_with`], but keeps the limits, and makes this instance fail.
    pub(crate) async fn replace_with(&self, copy: String) -> Result<bool> {
        self.original().pass_on_limits(&copy).await?;
        let instance = self.clone();
        // A separate task outlasts a cancelled caller. It must fail the old instance itself,
        // because only a shared store notifies an instance of its replacement.
        let task = crate::runtime::task::spawn(async move {
            let is_replaced = instance.original().replace_with(&copy).await?;
            if is_replaced {
                instance.fail(Error::InstanceDeleted);
            }
            Ok(is_replaced)
        });
        task.await.unwrap_or(Err(Error::Stopped))
    }

    /// Returns whether the instance has failed because another one has taken its name.
    pub(crate) async fn is_replaced(&self) -> bool {
        let is_deleted = *self.inner.failed.borrow() == Some(Error::InstanceDeleted);
        // If the store is unavailable, opening the keyspace again waits for it.
        is_deleted && self.store().find_instance(self.name()).await != Ok(None)
    }
}
