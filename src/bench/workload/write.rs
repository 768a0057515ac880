//! Puts.

use super::{ClientSlot, Picker, PutIf, Session, Writer, txn_put};
use crate::bench::h2_client::Connection;
use crate::bench::keys::Values;
use crate::pb::etcdserverpb::PutRequest;
use bytes::Bytes;
use std::sync::Arc;
use tonic::Status;

/// A client that puts random values.
pub struct PutSession<W> {
    writer: W,
    picker: Picker,
    values: Arc<Values>,
}

impl<W: Writer> PutSession<W> {
    /// Creates a client for the `put` workload.
    pub fn new(slot: ClientSlot<W>) -> Self {
        Self {
            writer: slot.client,
            picker: slot.picker,
            values: slot.values,
        }
    }
}

impl<W: Writer> Session for PutSession<W> {
    async fn send(&mut self, index: u64) -> Result<usize, Status> {
        let key = self.picker.key(index);
        let value = self.values.pick(self.picker.rng());
        self.writer.put(key, value).await?;
        Ok(0)
    }
}

impl Writer for Connection {
    async fn put(&mut self, key: Bytes, value: Bytes) -> Result<(), Status> {
        let request = PutRequest {
            key,
            value,
            ..PutRequest::default()
        };
        self.kv.put(request).await.map(drop)
    }

    async fn put_if(&mut self, key: Bytes, value: Bytes, revision: i64) -> Result<PutIf, Status> {
        let request = txn_put::put_if(key, value, revision);
        let response = self.kv.txn(request).await?;
        Ok(PutIf {
            succeeded: response.succeeded,
            revision: txn_put::revision_after(&response),
        })
    }
}
