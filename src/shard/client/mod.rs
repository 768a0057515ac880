//! The client of the sharded service. `client/sharded.rs` exports it, and has an example.

mod routing;
mod streams;

pub use streams::{Changes, Scan};

use crate::client::default_args;
use crate::client::endpoint::ClientArgs;
use crate::pb::kvtool::data::v1 as pb;
use crate::shard::{ClientId, Session, Ticket};
use anyhow::Result;
use bytes::Bytes;
use routing::{Routing, Target};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tonic::Status;

/// How many keys of a prefix one call deletes, so that it ends well within its timeout.
const REMOVED_PER_CALL: u64 = 5000;

/// A client for the sharded service. Clones share their connections and request numbers.
///
/// Every call fails with the server's status if the server rejects it, or with the last transient
/// error after 30 seconds. In that case a write may have been applied.
#[derive(Clone)]
pub struct ShardClient {
    routing: Arc<Routing>,
    /// The registration under which writes are numbered. It is `None` before the first write and
    /// after `close`.
    session: Arc<Mutex<Option<Arc<Session>>>>,
}

impl ShardClient {
    /// Creates a client without credentials. It connects on first use.
    ///
    /// # Errors
    ///
    /// Fails if an endpoint is invalid.
    pub fn new(endpoints: impl IntoIterator<Item = impl Into<String>>) -> Result<Self> {
        let endpoints = endpoints.into_iter().map(Into::into).collect();
        Self::with_args(default_args(endpoints), None)
    }

    /// Creates a client with the endpoints, TLS files and timeouts of `args`, and a bearer token.
    ///
    /// # Errors
    ///
    /// Fails if an endpoint, a TLS file or the token is invalid.
    pub fn with_args(args: ClientArgs, token: Option<&str>) -> Result<Self> {
        Ok(Self {
            routing: Arc::new(Routing::new(args, token)?),
            session: Arc::default(),
        })
    }

    /// Returns the value of a key, if it exists.
    pub async fn get(&self, key: impl Into<Bytes>) -> Result<Option<Bytes>, Status> {
        self.read(key.into(), false).await
    }

    /// Like [`get`](Self::get), but needs no quorum and may return an outdated value.
    pub async fn get_stale(&self, key: impl Into<Bytes>) -> Result<Option<Bytes>, Status> {
        self.read(key.into(), true).await
    }

    async fn read(&self, key: Bytes, stale: bool) -> Result<Option<Bytes>, Status> {
        let response = self.routing.call(Target::Key(key.clone()), |stub| {
            let key = key.clone();
            async move { stub.data().get(pb::GetRequest { key, stale }).await }
        });
        let response = response.await?;
        Ok(response.found.then_some(response.value))
    }

    /// Sets the value of a key.
    pub async fn put(
        &self,
        key: impl Into<Bytes>,
        value: impl Into<Bytes>,
    ) -> Result<pb::WriteResponse, Status> {
        let key = key.into();
        let value = value.into();
        let ticket = self.ticket().await?;

        let call = self.routing.call(Target::Key(key.clone()), |stub| {
            let request = pb::PutRequest {
                key: key.clone(),
                value: value.clone(),
                id: request_id(&ticket),
            };
            async move { stub.data().put(request).await }
        });
        call.await
    }

    /// Appends to the value of a key, or sets it if the key is missing.
    pub async fn append(
        &self,
        key: impl Into<Bytes>,
        value: impl Into<Bytes>,
    ) -> Result<pb::WriteResponse, Status> {
        let key = key.into();
        let value = value.into();
        let ticket = self.ticket().await?;

        let call = self.routing.call(Target::Key(key.clone()), |stub| {
            let request = pb::AppendRequest {
                key: key.clone(),
                value: value.clone(),
                id: request_id(&ticket),
            };
            async move { stub.data().append(request).await }
        });
        call.await
    }

    /// Deletes a key if it exists.
    pub async fn remove(&self, key: impl Into<Bytes>) -> Result<pb::WriteResponse, Status> {
        let key = key.into();
        let ticket = self.ticket().await?;

        let call = self.routing.call(Target::Key(key.clone()), |stub| {
            let request = pb::RemoveRequest {
                key: key.clone(),
                id: request_id(&ticket),
            };
            async move { stub.data().remove(request).await }
        });
        call.await
    }

    /// Atomically sets keys of one partition. The keys and values may total 1 MiB.
    pub async fn upsert(&self, pairs: Vec<pb::Pair>) -> Result<pb::WriteResponse, Status> {
        let first = pairs.first().map(|pair| pair.key.clone());
        let target = Target::Key(first.unwrap_or_default());
        let ticket = self.ticket().await?;

        let call = self.routing.call(target, |stub| {
            let request = pb::UpsertRequest {
                pairs: pairs.clone(),
                id: request_id(&ticket),
            };
            async move { stub.data().upsert(request).await }
        });
        call.await
    }

    /// Starts a scan, which continues after the last key if its connection breaks.
    pub fn scan(&self, request: pb::ScanRequest) -> Scan {
        Scan::new(self.routing.clone(), request)
    }

    /// Like [`scan`](Self::scan), but all values are empty.
    pub fn scan_keys(&self, request: pb::ScanRequest) -> Scan {
        self.scan(request).keys_only()
    }

    /// Deletes the keys that have `prefix`, which must not be empty, and returns their number.
    ///
    /// This is not atomic. After an error, some of the keys may be gone, and a key that is written
    /// meanwhile may be deleted or stay. The number lacks the keys of an attempt whose response was
    /// lost.
    pub async fn remove_prefix(&self, prefix: impl Into<Bytes>) -> Result<u64, Status> {
        let prefix = prefix.into();
        let mut start = prefix.clone();
        let mut removed = 0;
        loop {
            let call = self.routing.call(Target::Key(start.clone()), |stub| {
                let request = pb::RemovePrefixRequest {
                    prefix: prefix.clone(),
                    limit: REMOVED_PER_CALL,
                    start: start.clone(),
                };
                async move { stub.ranges().remove_prefix(request).await }
            });
            let response = call.await?;
            removed += response.removed;
            if response.next.is_empty() {
                return Ok(removed);
            }
            start = response.next;
        }
    }

    /// Starts reading a partition's change log, which continues at the last position if its
    /// connection breaks.
    pub fn changes(&self, after: pb::Position) -> Changes {
        Changes::new(self.routing.clone(), after)
    }

    /// Returns the newest configuration.
    pub async fn configuration(&self) -> Result<pb::Configuration, Status> {
        let located = self.routing.locate().await?;
        Ok(located.configuration.clone().unwrap_or_default())
    }

    /// Lets the groups delete the records of this client's finished writes. Otherwise, or if no
    /// server responds, the last few remain for about a day.
    pub async fn close(&self) {
        let Some(session) = self.session.lock().await.take() else {
            return;
        };

        let request = pb::AcknowledgeRequest {
            client: session.client.to_string(),
            acknowledged: session.acknowledged(),
        };
        let call = self.routing.call(Target::Any, |stub| {
            let request = request.clone();
            async move { stub.data().acknowledge(request).await }
        });
        let _ = tokio::time::timeout(self.routing.attempt_timeout(), call).await;
    }

    /// Returns the number for a new write, registering first if necessary.
    async fn ticket(&self) -> Result<Ticket, Status> {
        let mut current = self.session.lock().await;
        if let Some(session) = current.clone().filter(|session| session.is_fresh()) {
            return Ok(session.ticket());
        }

        let call = self.routing.call(Target::Any, |stub| async move {
            stub.data().register(pb::RegisterRequest {}).await
        });
        let registration = call.await?;
        let client: ClientId = registration.client.parse()?;
        let session = Session::new(client, Duration::from_secs(registration.ttl_seconds));
        Ok(current.insert(session).clone().ticket())
    }
}

/// Returns the ID by which a group recognizes a write that is sent again.
fn request_id(ticket: &Ticket) -> Option<pb::RequestId> {
    Some(pb::RequestId {
        client: ticket.session.client.to_string(),
        number: ticket.number,
        acknowledged: ticket.session.acknowledged(),
    })
}
