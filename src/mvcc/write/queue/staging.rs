//! Prepares the values of a request before it is queued, so that the sequencer need not: compresses
//! them, or writes them to the store if they are large.

use super::Handle;
use crate::error::Result;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{BLOB_THRESHOLD_BYTES, blob, clock};
use crate::mvcc::overlay::{Compressed, Staged};
use crate::mvcc::write::request::{Call, Request};

impl Handle {
    /// Sets whether values are compressed.
    pub fn compressing(self, compresses: bool) -> Self {
        Self { compresses, ..self }
    }

    /// Compresses the request's values that are not staged.
    pub(super) fn compress(&self, call: &Call) -> Compressed {
        let mut values = Vec::new();
        if self.compresses && call.size_bytes > BLOB_THRESHOLD_BYTES {
            call.request.values(&mut values);
        }
        values.retain(|value| value.len() <= self.staging_threshold());
        Compressed::new(values.into_iter())
    }

    /// Returns the size above which a value is staged, that is, written to the store before its
    /// request is queued.
    pub(super) fn staging_threshold(&self) -> usize {
        self.job.store.limits().batch_bytes / 4
    }

    /// Stages the request's large values, if the request is big enough to have any.
    pub(super) async fn stage_if_large(&self, call: &Call) -> Result<Vec<Staged>> {
        let threshold = self.staging_threshold();
        if call.size_bytes <= threshold {
            return Ok(Vec::new());
        }
        self.stage(&call.request, threshold).await
    }

    /// Writes each value larger than `threshold` to the store as a chunked blob.
    async fn stage(&self, request: &Request, threshold: usize) -> Result<Vec<Staged>> {
        let Job { store, layout, .. } = &self.job;
        let mut values = Vec::new();
        request.values(&mut values);

        let mut staged = Vec::new();
        for value in values.into_iter().filter(|value| value.len() > threshold) {
            let id = self.job.batch_id();
            let blob = blob::stage(store, layout, id, value, clock::now_ms()).await?;
            let value = value.clone();
            staged.push(Staged { value, blob });
        }
        Ok(staged)
    }
}
