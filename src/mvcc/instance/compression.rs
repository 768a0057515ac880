//! Turns the compression of values on, and measures what it saves (ADR 39).

use super::Instance;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{COMPRESSED_FORMAT, changes};
use crate::mvcc::write::apply::standby::Update;
use crate::mvcc::write::format;
use crate::pb::kvtool::admin::v1::Compression;
use crate::store::{Consistency, Replica};

impl Instance {
    /// Raises the keyspace to the format with compressed values, unless `is_dry_run`. Each tenant
    /// follows with its next write. Returns whether the keyspace had that format before.
    pub(crate) async fn enable_compression(&self, is_dry_run: bool) -> Result<bool> {
        self.check_operator().await?;
        if self.inner.resources.host.is_some() {
            return Err(Error::TenantDenied);
        }

        let (view, state) = self.view(Consistency::Linearizable).await?;
        if !state.compresses() {
            format::check_servers(&self.inner.registration.job, &view, COMPRESSED_FORMAT).await?;
            if !is_dry_run {
                self.inner.sequencer.update(vec![Update::Compress]).await?;
            }
        }
        Ok(state.compresses())
    }

    /// Returns whether values may be compressed, and the sizes of those that were written last.
    pub(crate) async fn compression(&self) -> Result<Compression> {
        self.check_operator().await?;
        let (view, state) = self.view_of(Replica::Available).await?;
        let host = self.inner.resources.host.as_ref();
        let (value_bytes, stored_bytes) = if state.compresses() {
            changes::last_value_sizes(&view, self.layout(), state.revision).await?
        } else {
            (0, 0)
        };

        Ok(Compression {
            is_enabled: state.compresses() || host.is_some_and(|host| host.compresses()),
            value_bytes,
            stored_bytes,
        })
    }
}
