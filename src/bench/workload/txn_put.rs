//! Kubernetes-style writes: put a key if its mod revision is unchanged.
//!
//! The revisions of all keys are read before the run. Each client then owns a part of the keys and
//! tracks their revisions, so that the clients do not conflict with each other. With four clients,
//! client 1 owns the keys 1, 5, 9 and so on. New keys get indexes beyond the key space.

use super::{ClientSlot, Picker, PutIf, Session, Writer};
use crate::bench::keys::{Keys, Values};
use crate::client::Client;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{
    Compare, PutRequest, RangeRequest, RequestOp, TxnRequest, TxnResponse,
};
use anyhow::{Context, Result};
use bytes::{BufMut, Bytes, BytesMut};
use rand::RngExt;
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};
use tonic::Status;

/// The page size for loading revisions.
const LOAD_PAGE_KEYS: i64 = 10_000;

// The indexes of this workload's kinds of operation, as in `Workload::kinds`.
const UPDATE: usize = 0;
const CREATE: usize = 1;
const CONFLICT: usize = 2;

/// The mod revisions of the keys before the run.
#[derive(Debug, Default)]
pub struct Versions {
    /// Revisions by key index, with 0 for a missing key.
    revisions: Vec<i64>,
    /// The index of the next key to create.
    next_fresh: AtomicU64,
}

impl Versions {
    /// Returns the state in which none of `keys` exists.
    pub fn none(keys: &Keys) -> Self {
        Self {
            revisions: vec![0; keys.count() as usize],
            next_fresh: AtomicU64::new(keys.count()),
        }
    }

    /// Records the revision of an existing key.
    pub fn add(&mut self, keys: &Keys, key: &[u8], revision: i64) {
        let Some(index) = keys.index_of(key) else {
            return;
        };
        match self.revisions.get_mut(index as usize) {
            Some(known) => *known = revision,
            None => {
                // An earlier run has created this key, so new keys must come after it.
                self.next_fresh.fetch_max(index + 1, Ordering::Relaxed);
            }
        }
    }

    /// Reads the revision of every key in `keys`.
    pub async fn load(client: &Client, keys: &Keys) -> Result<Self> {
        let mut versions = Self::none(keys);
        let mut page_start = keys.prefix();
        loop {
            let request = RangeRequest {
                key: page_start,
                range_end: keys.prefix_end(),
                limit: LOAD_PAGE_KEYS,
                keys_only: true,
                ..RangeRequest::default()
            };
            let page = client.kv.clone().range(client.request(request)).await;
            let page = page.context("cannot read the keys to update")?.into_inner();
            for kv in &page.kvs {
                versions.add(keys, &kv.key, kv.mod_revision);
            }

            match page.kvs.last() {
                Some(last) if page.more => page_start = successor(&last.key),
                _ => return Ok(versions),
            }
        }
    }
}

/// A client that updates its own keys and creates new ones.
pub struct TxnPutSession<W> {
    writer: W,
    picker: Picker,
    values: Arc<Values>,
    /// The index of this client's first key. The others follow at intervals of `stride`.
    first: u64,
    stride: u64,
    /// The last known mod revision of each of this client's keys.
    revisions: Vec<i64>,
    versions: Arc<Versions>,
    create_percent: u8,
}

impl<W: Writer> TxnPutSession<W> {
    /// Creates a client that owns every `clients`-th key, starting at its own index.
    pub fn new(client_slot: ClientSlot<W>, versions: &Arc<Versions>, create_percent: u8) -> Self {
        let all_revisions = versions.revisions.iter().copied();
        Self {
            first: client_slot.number,
            stride: client_slot.clients,
            revisions: all_revisions
                .skip(client_slot.number as usize)
                .step_by(client_slot.clients as usize)
                .collect(),
            versions: versions.clone(),
            writer: client_slot.client,
            picker: client_slot.picker,
            values: client_slot.values,
            create_percent,
        }
    }

    async fn put_if(&mut self, key: Bytes, revision: i64) -> Result<PutIf, Status> {
        let value = self.values.pick(self.picker.rng());
        self.writer.put_if(key, value, revision).await
    }
}

impl<W: Writer> Session for TxnPutSession<W> {
    async fn send(&mut self, index: u64) -> Result<usize, Status> {
        if self.picker.rng().random_range(0..100) < self.create_percent {
            let fresh = self.versions.next_fresh.fetch_add(1, Ordering::Relaxed);
            let key = self.picker.keys().fresh(fresh);
            let response = self.put_if(key, 0).await?;
            return Ok(if response.succeeded { CREATE } else { CONFLICT });
        }

        let position = self.picker.index(index, self.revisions.len() as u64);
        let key = self.picker.keys().key(self.first + position * self.stride);
        let known = &self.revisions[position as usize];
        let response = self.put_if(key, *known).await?;
        self.revisions[position as usize] = response.revision;
        Ok(if response.succeeded { UPDATE } else { CONFLICT })
    }
}

/// Returns the smallest key after `key`.
fn successor(key: &[u8]) -> Bytes {
    let mut next = BytesMut::with_capacity(key.len() + 1);
    next.put_slice(key);
    next.put_u8(0);
    next.freeze()
}

/// Returns the key's mod revision after the transaction, whether or not it succeeded.
pub fn revision_after(response: &TxnResponse) -> i64 {
    if response.succeeded {
        return response.header.as_ref().map_or(0, |header| header.revision);
    }
    let first = response
        .responses
        .first()
        .and_then(|op| op.response.as_ref());
    match first {
        Some(Response::ResponseRange(range)) => range.kvs.first().map_or(0, |kv| kv.mod_revision),
        _ => 0,
    }
}

/// Returns a transaction that puts the key if it is at `revision`, and otherwise reads it.
pub fn put_if(key: Bytes, value: Bytes, revision: i64) -> TxnRequest {
    put_if_with_lease(key, value, revision, 0)
}

/// Like [`put_if`], but attaches the key to `lease` unless that is 0.
pub fn put_if_with_lease(key: Bytes, value: Bytes, revision: i64, lease: i64) -> TxnRequest {
    let op = |request| RequestOp {
        request: Some(request),
    };
    TxnRequest {
        compare: vec![Compare {
            result: CompareResult::Equal.into(),
            target: CompareTarget::Mod.into(),
            key: key.clone(),
            target_union: Some(TargetUnion::ModRevision(revision)),
            ..Compare::default()
        }],
        success: vec![op(Request::RequestPut(PutRequest {
            key: key.clone(),
            value,
            lease,
            ..PutRequest::default()
        }))],
        failure: vec![op(Request::RequestRange(RangeRequest {
            key,
            ..RangeRequest::default()
        }))],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb::{
        etcdserverpb::{RangeResponse, ResponseHeader, ResponseOp},
        mvccpb::KeyValue,
    };

    #[test]
    fn revision_is_taken_from_the_response() {
        let header = Some(ResponseHeader {
            revision: 9,
            ..ResponseHeader::default()
        });
        let mut response = TxnResponse {
            header,
            succeeded: true,
            responses: Vec::new(),
        };
        assert_eq!(revision_after(&response), 9);
        response.succeeded = false;
        assert_eq!(revision_after(&response), 0);
        let kv = KeyValue {
            mod_revision: 7,
            ..KeyValue::default()
        };
        response.responses = vec![ResponseOp {
            response: Some(Response::ResponseRange(RangeResponse {
                kvs: vec![kv],
                ..RangeResponse::default()
            })),
        }];
        assert_eq!(revision_after(&response), 7);
    }

    #[test]
    fn the_transaction_puts_or_reads_the_key_it_compared() {
        let txn = put_if("k".into(), "v".into(), 5);
        assert_eq!(
            txn.compare[0].target_union,
            Some(TargetUnion::ModRevision(5))
        );
        let keys: Vec<_> = [&txn.success[0], &txn.failure[0]]
            .into_iter()
            .map(|op| match op.request.as_ref() {
                Some(Request::RequestPut(put)) => put.key.clone(),
                Some(Request::RequestRange(range)) => range.key.clone(),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(keys, ["k", "k"]);
    }
}
