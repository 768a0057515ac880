//! Chooses the server for each call, and retries the call elsewhere.
//!
//! The numbered *configuration* divides the keys into partitions, and names the group of servers
//! that owns each. A client starts without one, and sends its calls to the endpoints that it was
//! given. A gateway serves every key, so nothing more is needed for it.
//!
//! A shard node that does not own the key returns `BadNode`, with the owner and the number of its
//! own configuration. The client then repeats the call at that owner. It also loads and caches the
//! configuration, so that later calls go to the right group at once.

use crate::client::MESSAGE_LIMIT_BYTES;
use crate::client::endpoint::{ClientArgs, Unprotected};
use crate::client::errors::error_message;
use crate::error::retry::{Backoff, is_transient};
use crate::pb::kvtool::data::v1::data_client::DataClient;
use crate::pb::kvtool::data::v1::ranges_client::RangesClient;
use crate::pb::kvtool::data::v1::{BadNode, LocateRequest, LocateResponse};
use crate::shard::api::wire::SERVICE_HEADER;
use crate::shard::api::wire::bad_node;
use anyhow::{Context, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::metadata::{Ascii, MetadataValue};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

/// How long a call is retried.
pub(super) const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// A connection to one server.
#[derive(Clone)]
pub(super) struct Stub(Connection);

pub(super) type Connection = InterceptedService<Channel, Headers>;

impl Stub {
    pub(super) fn data(self) -> DataClient<Connection> {
        DataClient::new(self.0).max_decoding_message_size(MESSAGE_LIMIT_BYTES)
    }

    pub(super) fn ranges(self) -> RangesClient<Connection> {
        RangesClient::new(self.0).max_decoding_message_size(MESSAGE_LIMIT_BYTES)
    }
}

/// What the client adds to every request.
#[derive(Clone)]
pub(super) struct Headers {
    bearer: Option<MetadataValue<Ascii>>,
    /// The ID of the service, once a server has named it.
    service: Arc<OnceLock<MetadataValue<Ascii>>>,
}

impl Interceptor for Headers {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        let metadata = request.metadata_mut();
        if let Some(bearer) = &self.bearer {
            metadata.insert("authorization", bearer.clone());
        }

        // An empty value asks the server to name its service.
        let service = self.service.get().cloned();
        let service = service.unwrap_or_else(|| MetadataValue::from_static(""));
        metadata.insert(SERVICE_HEADER, service);
        Ok(request)
    }
}

/// The servers that can serve a call.
pub(super) enum Target {
    /// Every server.
    Any,
    /// The owner of this key.
    Key(Bytes),
}

/// What a client knows about the servers.
pub(super) struct Routing {
    args: ClientArgs,
    headers: Headers,
    /// The last response to `Locate`, which holds the cached configuration.
    located: Mutex<Option<Arc<LocateResponse>>>,
    /// The open connections, by URL.
    stubs: Mutex<HashMap<String, Stub>>,
    /// When each URL last failed. The one that has gone longest without a failure is used.
    failures: Mutex<HashMap<String, Instant>>,
}

impl Routing {
    pub(super) fn new(args: ClientArgs, token: Option<&str>) -> Result<Self> {
        // This only validates the endpoints. They are connected on first use.
        args.endpoints()?;
        let bearer = token.map(|token| format!("Bearer {token}").parse::<MetadataValue<Ascii>>());
        Ok(Self {
            args,
            headers: Headers {
                bearer: bearer.transpose().context("the token is not valid ASCII")?,
                service: Arc::default(),
            },
            located: Mutex::default(),
            stubs: Mutex::default(),
            failures: Mutex::default(),
        })
    }

    pub(super) fn attempt_timeout(&self) -> Duration {
        self.args.command_timeout
    }

    /// Sends a call, and repeats it after transient errors and `BadNode`.
    pub(super) async fn call<T, F>(
        &self,
        target: Target,
        send: impl Fn(Stub) -> F,
    ) -> Result<T, Status>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let mut backoff = Backoff::for_request(Instant::now() + RETRY_TIMEOUT);
        // The URLs of the group that the last `BadNode` error has named as the owner.
        let mut owner_urls = None;
        let mut is_first_retry = true;
        loop {
            let urls = match owner_urls.take() {
                Some(urls) => urls,
                None => self.urls(&target),
            };
            let status = match self.attempt(&urls, &send).await {
                Ok(response) => return Ok(response),
                Err(status) => status,
            };

            let redirect = bad_node(&status);
            let may_succeed_later = redirect.is_some() || is_transient(&status);
            if !backoff.may_retry() || !may_succeed_later {
                return Err(status);
            }

            if is_first_retry {
                // Another server is likely to respond, so the first retry is immediate.
                is_first_retry = false;
            } else if redirect.is_some() {
                backoff.pause().await;
            } else {
                backoff.pause_after_failure().await;
            }

            if self.should_reload_configuration(redirect.as_ref()) {
                // If this fails, the next attempt uses what is known already.
                let _ = self.locate_once().await;
            }
            owner_urls = redirect
                .and_then(|redirect| redirect.owner)
                .map(|owner| owner.urls);
        }
    }

    /// Returns whether to load the configuration after a failed attempt. `redirect` is the
    /// attempt's `BadNode` error, or `None` if the error was a transient one.
    fn should_reload_configuration(&self, redirect: Option<&BadNode>) -> bool {
        let cached_number = self.configuration_number();
        match redirect {
            Some(redirect) => cached_number.is_none_or(|cached| redirect.configuration > cached),
            // A group that is down cannot send `BadNode`, although its partition may have moved or
            // its URLs may have changed. Only a client that routes by a configuration is affected.
            None => cached_number.is_some(),
        }
    }

    /// Returns the number of the cached configuration.
    fn configuration_number(&self) -> Option<u64> {
        let located = self.located.lock().clone()?;
        located
            .configuration
            .as_ref()
            .map(|configuration| configuration.number)
    }

    /// Loads and caches the newest configuration.
    pub(super) async fn locate(&self) -> Result<Arc<LocateResponse>, Status> {
        let located = Arc::new(self.call(Target::Any, send_locate).await?);
        *self.located.lock() = Some(located.clone());
        Ok(located)
    }

    /// Like [`Routing::locate`], but makes a single attempt.
    async fn locate_once(&self) -> Result<(), Status> {
        let urls = self.urls(&Target::Any);
        let located = self.attempt(&urls, &send_locate).await?;
        *self.located.lock() = Some(Arc::new(located));
        Ok(())
    }

    /// Returns the URLs for a call:
    ///
    /// - Without a configuration from a shard node, these are the given endpoints. The
    ///   configuration is first loaded after a `BadNode`, which a gateway never sends.
    /// - For a key whose owner is known, they are the URLs of that group.
    /// - Otherwise they are the given endpoints and the URLs of all groups.
    fn urls(&self, target: &Target) -> Vec<String> {
        let located = self.located.lock().clone();
        // A gateway belongs to no group. Its clients must not bypass it.
        let from_node = located.as_ref().filter(|located| !located.group.is_empty());
        let Some(configuration) = from_node.and_then(|located| located.configuration.as_ref())
        else {
            return self.args.endpoints.clone();
        };

        let groups = configuration.groups.iter();
        if let Target::Key(key) = target
            && let Some(partition) = configuration
                .partitions
                .iter()
                .rfind(|partition| partition.start <= key)
            && let Some(owner) = groups.clone().find(|group| group.name == partition.group)
        {
            return owner.urls.clone();
        }

        let group_urls = groups.flat_map(|group| &group.urls);
        self.args
            .endpoints
            .iter()
            .chain(group_urls)
            .cloned()
            .collect()
    }

    /// Sends a call once, to the first of `urls` that has never failed, or else to the one whose
    /// last failure is the oldest. If the server is unavailable or is no shard node, this records
    /// the failure and drops the connection, so that the next attempt prefers another URL.
    async fn attempt<T, F>(&self, urls: &[String], send: &impl Fn(Stub) -> F) -> Result<T, Status>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let refused = |url: Unprotected| Status::failed_precondition(url.to_string());
        // A token must not go to a URL that is less protected than the given endpoints.
        let urls: &[String] = match self.headers.bearer {
            Some(_) => &self.args.protected(urls, true).map_err(refused)?,
            None => urls,
        };

        let url = {
            let failures = self.failures.lock();
            urls.iter().min_by_key(|url| failures.get(*url).copied())
        };
        let url = url.ok_or_else(|| Status::unavailable("the group has no URLs"))?;

        let stub = self.get_or_connect(url).await;
        let result = match stub {
            Ok(stub) => timeout(self.args.command_timeout, send(stub)).await,
            Err(status) => Ok(Err(status)),
        };
        let status = match result {
            Ok(Ok(response)) => {
                if let Some(service) = response.metadata().get(SERVICE_HEADER)
                    && !service.is_empty()
                {
                    self.headers.service.get_or_init(|| service.clone());
                }
                return Ok(response.into_inner());
            }
            Ok(Err(status)) if status.code() == Code::Unimplemented => {
                Status::unimplemented(format!(
                    "{url} is not a shard node, or is too old for this call: start it with \
                     --shard-group, upgrade it, or connect to `kvtool shard serve`"
                ))
            }
            Ok(Err(status)) => status,
            Err(_elapsed) => Status::deadline_exceeded(format!("{url} did not respond in time")),
        };

        if is_transient(&status) || status.code() == Code::Unimplemented {
            self.failures.lock().insert(url.clone(), Instant::now());
            self.stubs.lock().remove(url);
        }
        Err(status)
    }

    /// Returns the connection to `url`, and opens it if there is none.
    async fn get_or_connect(&self, url: &str) -> Result<Stub, Status> {
        if let Some(stub) = self.stubs.lock().get(url) {
            return Ok(stub.clone());
        }

        let invalid = |error| Status::invalid_argument(error_message(&error));
        let endpoint = self.args.endpoint(url.trim()).map_err(invalid)?;
        let connected = timeout(self.args.dial_timeout, endpoint.connect()).await;
        let channel = connected.unwrap_or_else(|_| Err("timed out".to_owned()));
        let channel =
            channel.map_err(|cause| Status::unavailable(format!("cannot reach {url}: {cause}")))?;

        let stub = Stub(InterceptedService::new(channel, self.headers.clone()));
        // If a concurrent call has connected in the meantime, its connection is kept.
        let mut stubs = self.stubs.lock();
        Ok(stubs.entry(url.to_owned()).or_insert(stub).clone())
    }
}

async fn send_locate(stub: Stub) -> Result<Response<LocateResponse>, Status> {
    stub.data().locate(LocateRequest {}).await
}
