//! Measures what the compression of values saves.

use super::Instance;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::changes;
use crate::pb::kvtool::admin::v1::Compression;
use crate::store::Replica;

impl Instance {
    /// Checks that the caller may run `kvtool enable-compression`. That command has nothing to do,
    /// because the format of an open keyspace allows compressed values.
    pub(crate) async fn enable_compression(&self) -> Result<()> {
        self.check_operator().await?;
        if self.inner.resources.host.is_some() {
            return Err(Error::TenantDenied);
        }
        Ok(())
    }

    /// Returns the sizes of the values that were written last.
    pub(crate) async fn compression(&self) -> Result<Compression> {
        self.check_operator().await?;
        let (view, state) = self.view_of(Replica::Available).await?;
        let (value_bytes, stored_bytes) =
            changes::last_value_sizes(&view, self.layout(), state.revision).await?;
        Ok(Compression {
            is_enabled: true,
            value_bytes,
            stored_bytes,
        })
    }
}
