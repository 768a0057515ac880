//! A shard keyspace accessed over gRPC.
//!
//! Each call is sent once, and the sharded service decides whether to repeat it. For that, a
//! failure is either `Unsettled`, if the request may have taken effect or may succeed later, or
//! `Refused`, if it was rejected and had no effect.

use super::backend::{
    Fault, Keyspace, Received, WatchStream, create_watch, create_watch_with_progress,
};
use super::page::{PAGE_BYTES_MAX, receive_page};
use crate::api::version::EtcdVersion;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::{error_message, status_message};
use crate::client::space::{Space, read_usable_space};
use crate::client::{Client, ConnectError, Dialer, Token, Transport, any_stale_read};
use crate::error::Error;
use crate::error::retry::{is_transient, needs_reauthentication};
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, LeaseTimeToLiveRequest, RangeRequest, RangeResponse, TxnRequest,
    TxnResponse, WatchCreateRequest, WatchRequest,
};
use anyhow::Result;
use futures_util::future::ready;
use futures_util::stream::FuturesUnordered;
use futures_util::{Stream, StreamExt, TryStreamExt};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::Mutex;
use tokio::time::timeout;
use tonic::metadata::MetadataValue;
use tonic::{Code, Request, Response, Status};

/// The first etcd release that never reports progress ahead of a watch's events.
const RELIABLE_PROGRESS: &str = "3.5.13";

/// Returns whether a server of this version can be trusted with progress requests.
fn has_reliable_progress(version: &str) -> bool {
    let parse = |text: &str| text.parse::<EtcdVersion>().ok();
    parse(version) >= parse(RELIABLE_PROGRESS)
}

/// Reads a page with `RangeStream`.
async fn stream_page(mut client: Client, request: RangeRequest) -> Result<Received, Status> {
    let request = client.request(request);
    let messages = client.kv.range_stream(request).await?.into_inner();
    let chunks = messages.map_ok(|message| message.range_response.unwrap_or_default());
    receive_page(chunks.boxed()).await
}

/// Reads a page with `Range`, from a server that cannot stream it. That server builds the whole
/// response, but this process does not accept one that is too large.
async fn request_page(client: Client, request: RangeRequest) -> Result<Received, Status> {
    let keys_that_fit = request.limit as usize / 4;
    let request = client.request(request);
    let mut kv = client.kv.max_decoding_message_size(PAGE_BYTES_MAX);
    match kv.range(request).await {
        Ok(response) => Ok(Received::Complete(response.into_inner())),
        // A compacted revision has this code too. It is reported when the page has become small.
        Err(status) if status.code() == Code::OutOfRange => {
            Ok(Received::TooLarge { keys_that_fit })
        }
        Err(status) => Err(status),
    }
}

/// A lazily opened connection to any available server of a keyspace.
#[derive(Clone)]
pub(crate) struct Remote(Arc<Inner>);

struct Inner {
    dialer: Dialer,
    /// The current connection. It is `None` before the first request, and after a failed reconnect.
    client: Mutex<Option<Client>>,
    /// The token of an ordinary login that the last failed connection had.
    last_token: parking_lot::Mutex<Option<Token>>,
    /// Set once a server has said that it lacks the call `RangeStream`.
    lacks_range_stream: AtomicBool,
}

impl Remote {
    /// Creates a connection to the servers in `args`. Any password prompt happens now.
    pub fn new(mut args: ClientArgs) -> Result<Self> {
        if let Some((name, password)) = args.credentials()? {
            args.user = Some(name);
            args.password = Some(password);
        }
        Self::from_args(&args)
    }

    /// Creates a connection to the servers of `dialer`, without asking for its password again.
    pub(crate) fn with_login_of(dialer: &Dialer) -> Result<Self> {
        let mut args = dialer.args.clone();
        if let Some((name, password)) = dialer.credentials.clone() {
            args.user = Some(name);
            args.password = Some(password);
        }
        Self::from_args(&args)
    }

    /// Like [`Remote::with_login_of`], but uses `client` for as long as its server responds.
    pub(crate) fn connected_by(dialer: &Dialer, client: Client) -> Result<Self> {
        let remote = Self::with_login_of(dialer)?;
        *remote.0.client.try_lock()? = Some(client);
        Ok(remote)
    }

    fn from_args(args: &ClientArgs) -> Result<Self> {
        Ok(Self(Arc::new(Inner {
            dialer: Dialer::new(args)?,
            client: Mutex::default(),
            last_token: parking_lot::Mutex::default(),
            lacks_range_stream: AtomicBool::default(),
        })))
    }

    /// Returns the connection flags, which include the password if there is one.
    pub(crate) fn args(&self) -> &ClientArgs {
        &self.0.dialer.args
    }

    /// Returns the flags for other `endpoints`, with the same credentials and TLS settings.
    pub(crate) fn args_beside(&self, endpoints: &[String]) -> Result<ClientArgs> {
        let mut args = self.args().clone();
        // A password must not go to an endpoint that is less protected than the given ones.
        let has_secret = args.user.is_some();
        args.endpoints = if has_secret {
            args.protected(endpoints, has_secret)?
        } else {
            endpoints.to_vec()
        };
        Ok(args)
    }

    /// Returns the client, connecting first if necessary.
    pub async fn client(&self) -> Result<Client> {
        // Limit the wait for the lock, so callers do not queue up behind a connect to a frozen
        // server.
        let client = timeout(self.0.dialer.args.dial_timeout, self.0.client.lock()).await;
        let mut client = client.map_err(|_| ConnectError::new("its servers are not responding"))?;

        if let Some(client) = &*client {
            return Ok(client.clone());
        }
        let connected = self.with_best_token(self.0.dialer.connect().await?);
        Ok(client.insert(connected).clone())
    }

    /// Like [`Remote::client`], but classifies a failure for the sharded service.
    async fn connected(&self) -> Result<Client, Fault> {
        let client = self.client().await;
        client.map_err(|error| match error.downcast_ref::<Status>() {
            Some(status) if !is_transient(status) => {
                Fault::Refused(Error::relayed(status.code(), status.message()))
            }
            _ => Fault::Unsettled(error_message(&error).into()),
        })
    }

    async fn open_watch(
        &self,
        mut client: Client,
        requests: impl Stream<Item = WatchRequest> + Send + 'static,
    ) -> Result<WatchStream, Fault> {
        let mut request = Request::new(requests);
        // A member that is cut off from its cluster sees no more changes, and its watches just stay
        // silent. With this header, it ends the stream once it has no leader.
        let required = MetadataValue::from_static("true");
        request.metadata_mut().insert("hasleader", required);

        let response = client.watch.watch(request).await;
        let responses = self.classify_and_reconnect(client, response).await?;
        let broken = |status: Status| Fault::Unsettled(status_message(&status).into());
        Ok(responses
            .map(move |response| response.map_err(broken))
            .boxed())
    }

    /// Unwraps a response, or classifies its error:
    ///
    /// - After a transient failure or a failed renewal of the token, this reconnects, starting
    ///   with the next endpoint. The fault is `Unsettled`, so the caller may try again.
    /// - An overloaded server is `Unsettled` too, but the connection is kept.
    /// - Any other error is `Refused`.
    async fn classify_and_reconnect<T>(
        &self,
        client: Client,
        response: Result<Response<T>, Status>,
    ) -> Result<T, Fault> {
        let status = match response {
            Ok(response) => return Ok(response.into_inner()),
            Err(status) => status,
        };

        let error = Error::relayed(status.code(), status.message());
        if !is_transient(&status) && !needs_reauthentication(&status) {
            return match error {
                Error::TooManyRequests => Err(Fault::Unsettled(error.to_string().into())),
                error => Err(Fault::Refused(error)),
            };
        }

        // Many requests fail together when a server stops, and only one of them should reconnect.
        // If the lock is held, its holder is normally doing that. If the current client has another
        // URL than the failed one, a concurrent request has already switched endpoints.
        if let Ok(mut current) = self.0.client.try_lock()
            && current
                .as_ref()
                .is_some_and(|current| current.url() == client.url())
        {
            let token = client.transport.token();
            if !token.is_unconfirmed() {
                *self.0.last_token.lock() = Some(token);
            }
            let connected = self.0.dialer.connect_behind(&client).await;
            *current = connected.ok().map(|client| self.with_best_token(client));
        }
        Err(Fault::Unsettled(status_message(&status).into()))
    }

    /// Gives a new client the last token if its own comes from a login without a quorum, which
    /// allows no stale reads.
    fn with_best_token(&self, client: Client) -> Client {
        if client.transport.token().is_unconfirmed()
            && let Some(token) = self.0.last_token.lock().clone()
        {
            client.transport.set_token(token);
        }
        client
    }

    /// Returns whether the server at `endpoint` responds to a read without a login, which would
    /// need a quorum. A server that asks for a user has responded.
    async fn responds_at(&self, endpoint: &Endpoint) -> bool {
        let dialer = &self.0.dialer;
        let Ok(channel) = dialer.in_time(endpoint, endpoint.connect()).await else {
            return false;
        };
        // Only a running server completes a TLS handshake. The client's certificate may select a
        // tenant, which a server without a quorum cannot open for a read.
        if endpoint.is_encrypted() {
            return true;
        }

        let mut client = dialer.client(Transport::new(channel, Token::default()), endpoint);
        match client.kv.range(client.request(any_stale_read())).await {
            Ok(_) => true,
            Err(status) => !is_transient(&status),
        }
    }
}

impl Keyspace for Remote {
    /// Returns the keyspace at other `endpoints`, with the same credentials and TLS settings.
    fn beside(&self, endpoints: &[String]) -> Result<Self, Fault> {
        let refused = |text: String| Fault::Refused(Error::relayed(Code::InvalidArgument, &text));
        let remote = self
            .args_beside(endpoints)
            .and_then(|args| Self::from_args(&args));
        remote.map_err(|error| refused(error_message(&error)))
    }

    fn urls(&self) -> Vec<String> {
        let endpoints = self.0.dialer.endpoints().iter();
        endpoints.map(|at| at.url().to_owned()).collect()
    }

    async fn txn(&self, request: TxnRequest) -> Result<TxnResponse, Fault> {
        let mut client = self.connected().await?;
        let response = client.kv.txn(client.request(request)).await;
        self.classify_and_reconnect(client, response).await
    }

    async fn range(&self, request: RangeRequest) -> Result<RangeResponse, Fault> {
        let mut client = self.connected().await?;
        let response = client.kv.range(client.request(request)).await;
        self.classify_and_reconnect(client, response).await
    }

    async fn space(&self) -> Option<Space> {
        read_usable_space(&self.client().await.ok()?).await
    }

    async fn responds(&self) -> bool {
        let endpoints = self.0.dialer.endpoints().iter();
        let responses: FuturesUnordered<_> = endpoints.map(|at| self.responds_at(at)).collect();
        responses.any(ready).await
    }

    async fn range_page(&self, request: RangeRequest) -> Result<Received, Fault> {
        let client = self.connected().await?;
        if !self.0.lacks_range_stream.load(Ordering::Relaxed) {
            match stream_page(client.clone(), request.clone()).await {
                Err(status) if status.code() == Code::Unimplemented => {
                    self.0.lacks_range_stream.store(true, Ordering::Relaxed);
                }
                received => {
                    let response = received.map(Response::new);
                    return self.classify_and_reconnect(client, response).await;
                }
            }
        }

        let response = request_page(client.clone(), request).await;
        self.classify_and_reconnect(client, response.map(Response::new))
            .await
    }

    async fn grant(&self, ttl: i64) -> Result<i64, Fault> {
        let mut client = self.connected().await?;
        let request = client.request(LeaseGrantRequest { ttl, id: 0 });
        let response = client.lease.lease_grant(request).await;
        Ok(self.classify_and_reconnect(client, response).await?.id)
    }

    async fn time_to_live(&self, id: i64) -> Result<i64, Fault> {
        let mut client = self.connected().await?;
        let request = client.request(LeaseTimeToLiveRequest { id, keys: false });
        let response = client.lease.lease_time_to_live(request).await;
        Ok(self.classify_and_reconnect(client, response).await?.ttl)
    }

    async fn watch(&self, request: WatchCreateRequest) -> Result<WatchStream, Fault> {
        let client = self.connected().await?;
        self.open_watch(client, create_watch(request)).await
    }

    async fn watch_with_progress(
        &self,
        request: WatchCreateRequest,
    ) -> Result<Option<WatchStream>, Fault> {
        let client = self.connected().await?;
        let is_reliable = match client.status().await {
            Ok((status, _)) => has_reliable_progress(&status.version),
            Err(status) if is_transient(&status) => {
                return Err(Fault::Unsettled(status_message(&status).into()));
            }
            // etcd may tell its version only to root.
            Err(_) => false,
        };
        if !is_reliable {
            return Ok(None);
        }

        let requests = create_watch_with_progress(request);
        self.open_watch(client, requests).await.map(Some)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_of_old_and_unknown_versions_is_not_trusted() {
        for version in ["3.5.13", "3.6.0", "3.7.1"] {
            assert!(has_reliable_progress(version), "{version}");
        }
        for version in ["3.5.9", "3.4.0", "", "unknown"] {
            assert!(!has_reliable_progress(version), "{version}");
        }
    }
}
