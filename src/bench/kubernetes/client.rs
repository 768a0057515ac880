//! The etcd client that an API server has for each resource, and the requests that it sends.

use super::mix::WHOLE_PAGE_KEYS;
use super::traffic::Version;
use crate::bench::h2_client::Connection;
use crate::bench::unary::Kv;
use crate::bench::workload::{put_if_with_lease, revision_after};
use crate::client::scan::KeyRange;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, LeaseGrantRequest, RangeRequest, RangeResponse, RequestOp, TxnRequest,
};
use bytes::Bytes;
use std::cell::{Cell, RefCell};
use tonic::{Code, Status};

/// The result of a conditional write.
pub(crate) enum Written {
    /// The write was applied at this revision.
    At(i64),
    /// The key has this other mod revision, which is 0 if it does not exist.
    Conflict(i64),
}

/// A client with a connection to each member, which it uses in turn.
pub(crate) struct ResourceClient {
    version: Version,
    connections: Vec<Connection>,
    /// The idle KV clients of each member. Every request in flight needs a client of its own, and
    /// cloning one for each request would cost too much, so they are reused.
    idle_clients: RefCell<Vec<Vec<Kv>>>,
    /// Counts the requests. Modulo the number of connections, it selects the next member.
    next: Cell<usize>,
}

impl ResourceClient {
    /// Creates a client that uses the `connections` in turn, beginning with number `first`.
    pub(crate) fn new(version: Version, connections: &[Connection], first: usize) -> Self {
        Self {
            version,
            connections: connections.to_vec(),
            idle_clients: RefCell::new(vec![Vec::new(); connections.len()]),
            next: Cell::new(first),
        }
    }

    /// Returns the number of the next member, and the connection to it.
    pub(crate) fn next_member(&self) -> (usize, &Connection) {
        let request_number = self.next.get();
        self.next.set(request_number + 1);

        let member = request_number % self.connections.len();
        (member, &self.connections[member])
    }

    /// Runs `send` with a client of the next member, and keeps that client for later requests.
    async fn call<T>(&self, send: impl AsyncFnOnce(&mut Kv) -> T) -> T {
        let (member, connection) = self.next_member();
        let idle = self.idle_clients.borrow_mut()[member].pop();
        let mut kv = idle.unwrap_or_else(|| connection.kv.clone());
        let response = send(&mut kv).await;
        self.idle_clients.borrow_mut()[member].push(kv);
        response
    }

    /// Reads one key.
    pub(crate) async fn get(&self, key: Bytes) -> Result<RangeResponse, Status> {
        let request = RangeRequest {
            key,
            limit: 1,
            ..RangeRequest::default()
        };
        self.call(async |kv| kv.range(&request).await).await
    }

    /// Returns the current revision. For the directory `pods/`, it reads the key `pods`, which does
    /// not exist, so the response has only a header.
    pub(crate) async fn revision(&self, directory: &str) -> Result<i64, Status> {
        let key = directory.trim_end_matches('/').to_owned();
        let response = self.get(key.into()).await?;
        Ok(response.header.unwrap_or_default().revision)
    }

    /// Puts `key` if its mod revision is `revision`.
    pub(crate) async fn put(
        &self,
        key: &Bytes,
        value: &Bytes,
        revision: i64,
        lease: i64,
    ) -> Result<Written, Status> {
        let txn = put_if_with_lease(key.clone(), value.clone(), revision, lease);
        self.write(key, revision, txn).await
    }

    /// Deletes `key`, whose last known mod revision is `revision`, and retries after a conflict.
    pub(crate) async fn delete(&self, key: &Bytes, mut revision: i64) -> Result<(), Status> {
        loop {
            let request = Some(Request::RequestDeleteRange(DeleteRangeRequest {
                key: key.clone(),
                ..DeleteRangeRequest::default()
            }));
            // This has the comparison and the failure branch of a put, but deletes on success.
            let txn = TxnRequest {
                success: vec![RequestOp { request }],
                ..put_if_with_lease(key.clone(), Bytes::new(), revision, 0)
            };
            match self.write(key, revision, txn).await? {
                Written::At(_) | Written::Conflict(0) => return Ok(()),
                Written::Conflict(current) => revision = current,
            }
        }
    }

    /// Sends `txn`, which compares `key` with the mod revision `revision`. After a conflict, the
    /// current revision comes from the failure branch or, without one, from a separate read.
    async fn write(
        &self,
        key: &Bytes,
        revision: i64,
        mut txn: TxnRequest,
    ) -> Result<Written, Status> {
        // The failure branch reads the key. Kubernetes omits it from a creation, which compares
        // with revision 0, and newer versions omit it from every write.
        let reads_on_failure = revision != 0 && self.version < Version::OMITS_FAILURE_BRANCH;
        if !reads_on_failure {
            txn.failure.clear();
        }

        let response = self.call(async move |kv| kv.txn(txn).await).await?;
        if response.succeeded {
            return Ok(Written::At(revision_after(&response)));
        }
        if reads_on_failure {
            return Ok(Written::Conflict(revision_after(&response)));
        }

        let current = self.get(key.clone()).await?.kvs;
        let current_revision = current.first().map_or(0, |kv| kv.mod_revision);
        Ok(Written::Conflict(current_revision))
    }

    /// Reads `prefix` in pages of `limit` keys, and returns the number of keys. If `revision` is 0,
    /// all pages have the revision of the first.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        revision: i64,
        limit: i64,
    ) -> Result<u64, Status> {
        let mut request = list_request(prefix, revision, limit);
        let mut key_count = 0;
        loop {
            let page = self.call(async |kv| kv.range(&request).await).await?;
            key_count += page.kvs.len() as u64;
            match page.kvs.last() {
                Some(last) if page.more => request.key = successor(&last.key),
                _ => return Ok(key_count),
            }
            if request.revision == 0 {
                request.revision = page.header.unwrap_or_default().revision;
            }
        }
    }

    /// Reads all of a resource at `revision`, and returns the number of keys.
    pub(crate) async fn list_whole(&self, directory: &str, revision: i64) -> Result<u64, Status> {
        if self.version >= Version::STREAMS_LISTS {
            match self.stream(list_request(directory, revision, 0)).await {
                // A server without `RangeStream` is read in pages instead.
                Err(status) if status.code() == Code::Unimplemented => {}
                listed => return listed,
            }
        }
        self.list(directory, revision, WHOLE_PAGE_KEYS).await
    }

    /// Sends `request` with `RangeStream`, and returns the number of keys in all chunks.
    async fn stream(&self, request: RangeRequest) -> Result<u64, Status> {
        let (_, connection) = self.next_member();
        let mut lists = connection.lists.clone();
        let mut chunks = lists.range_stream(request).await?.into_inner();

        let mut key_count = 0;
        while let Some(chunk) = chunks.message().await? {
            key_count += chunk
                .range_response
                .map_or(0, |range| range.kvs.len() as u64);
        }
        Ok(key_count)
    }

    /// Grants a lease and returns its ID.
    pub(crate) async fn grant(&self, ttl: i64) -> Result<i64, Status> {
        let (_, connection) = self.next_member();
        let mut leases = connection.lease.clone();
        let granted = leases.lease_grant(LeaseGrantRequest { ttl, id: 0 }).await?;
        Ok(granted.into_inner().id)
    }
}

/// Returns a request for the first `limit` keys under `prefix`, or for all if `limit` is 0.
pub(crate) fn list_request(prefix: &str, revision: i64, limit: i64) -> RangeRequest {
    let range = KeyRange::prefix(prefix.as_bytes());
    RangeRequest {
        key: range.start,
        range_end: range.end,
        revision,
        limit,
        ..RangeRequest::default()
    }
}
