//! Gets, lists and pages.

use super::{ClientSlot, Picker, Session};
use crate::bench::h2_client::H2Channel;
use crate::bench::plan::Workload;
use crate::bench::unary::Kv;
use crate::pb::etcdserverpb::kv_client::KvClient;
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use tonic::Status;

/// A client that reads single keys.
pub struct GetSession {
    kv: Kv,
    picker: Picker,
    serializable: bool,
}

impl GetSession {
    /// Creates a client for the `get` workload.
    pub fn new(slot: ClientSlot, serializable: bool) -> Self {
        Self {
            kv: slot.client.kv,
            picker: slot.picker,
            serializable,
        }
    }
}

impl Session for GetSession {
    async fn send(&mut self, index: u64) -> Result<usize, Status> {
        let request = RangeRequest {
            key: self.picker.key(index),
            serializable: self.serializable,
            ..RangeRequest::default()
        };
        let response = self.kv.range(&request).await?;
        if response.kvs.is_empty() {
            return Err(Status::not_found(
                "key not found: is another client deleting keys?",
            ));
        }
        Ok(0)
    }
}

/// A client that lists the whole key space.
pub struct RangeSession {
    kv: Kv,
    lists: KvClient<H2Channel>,
    request: RangeRequest,
    stream: bool,
}

impl RangeSession {
    /// Creates a client with the options of a `range` workload.
    pub fn new(slot: ClientSlot, workload: &Workload) -> Self {
        let (key, range_end) = slot.picker.keys().range();
        let mut session = Self {
            request: RangeRequest {
                key,
                range_end,
                ..RangeRequest::default()
            },
            kv: slot.client.kv,
            lists: slot.client.lists,
            stream: false,
        };

        if let &Workload::Range {
            serializable,
            keys_only,
            count_only,
            stream,
        } = workload
        {
            session.request.serializable = serializable;
            session.request.keys_only = keys_only;
            session.request.count_only = count_only;
            session.stream = stream;
        }
        session
    }
}

impl Session for RangeSession {
    async fn send(&mut self, _index: u64) -> Result<usize, Status> {
        if self.stream {
            let request = self.request.clone();
            let mut chunks = self.lists.range_stream(request).await?.into_inner();
            while chunks.message().await?.is_some() {}
        } else {
            self.kv.range(&self.request).await?;
        }
        Ok(0)
    }
}

/// A client that reads pages of keys.
pub struct PageSession {
    kv: Kv,
    first: RangeRequest,
    next: RangeRequest,
    walk: bool,
}

impl PageSession {
    /// Creates a client that rereads the first page of `limit` keys. With `walk`, it reads
    /// successive pages at the revision of the first, as Kubernetes does.
    pub fn new(slot: ClientSlot, limit: u64, walk: bool) -> Self {
        let (key, range_end) = slot.picker.keys().range();
        let first = RangeRequest {
            key,
            range_end,
            limit: limit.try_into().unwrap_or(i64::MAX),
            ..RangeRequest::default()
        };
        Self {
            kv: slot.client.kv,
            next: first.clone(),
            first,
            walk,
        }
    }

    /// Sets the next request to the page after `response`, or to the first page after the last.
    fn advance(&mut self, response: &RangeResponse) {
        match response.kvs.last() {
            Some(last) if response.more => {
                let mut key = last.key.to_vec();
                key.push(0);
                self.next.key = key.into();
                if self.next.revision == 0 {
                    self.next.revision =
                        response.header.as_ref().map_or(0, |header| header.revision);
                }
            }
            _ => self.next = self.first.clone(),
        }
    }
}

impl Session for PageSession {
    async fn send(&mut self, _index: u64) -> Result<usize, Status> {
        let response = match self.kv.range(&self.next).await {
            Ok(response) => response,
            Err(status) => {
                // The revision may have been compacted, so restart from the first page.
                self.next = self.first.clone();
                return Err(status);
            }
        };
        if self.walk {
            self.advance(&response);
        }
        Ok(0)
    }
}
