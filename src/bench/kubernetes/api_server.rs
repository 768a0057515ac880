//! The clients, watches and event lease of one simulated API server.

use super::KubernetesArgs;
use super::cache::WatchCache;
use super::client::ResourceClient;
use super::cluster::Cluster;
use super::mix::Resource;
use super::traffic::Version;
use crate::bench::h2_client::Connection;
use crate::bench::watch::{self, WatchStream};
use crate::client::scan::KeyRange;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{WatchCreateRequest, WatchRequest};
use anyhow::Result;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tonic::Status;

/// kube-apiserver shares a lease among at most this many events.
const LEASE_EVENTS: u64 = 1000;
/// kube-apiserver attaches new events to a lease for at most this long after granting it.
const LEASE_REUSE: Duration = Duration::from_secs(60);
/// A lease is also reused for no longer than its TTL divided by this number. With a TTL of ten
/// minutes, that is 30 seconds.
const LEASE_REUSE_PART: u32 = 20;

/// One API server of a cluster.
pub(crate) struct ApiServer {
    pub(crate) cluster: Rc<Cluster>,
    /// One client for each resource, indexed by `Resource as usize`.
    clients: Vec<ResourceClient>,
    /// One cache for each watch. The first ones belong to [`Resource::WATCHED`], in that order.
    caches: Vec<Rc<WatchCache>>,
    lease: Mutex<Option<SharedLease>>,
}

/// An open watch, whose reader must advance the cache.
pub(crate) struct Watcher {
    pub(crate) stream: WatchStream,
    pub(crate) cache: Rc<WatchCache>,
    /// The position of its member among the cluster's endpoints.
    pub(crate) member: usize,
}

/// A lease that events share.
struct SharedLease {
    id: i64,
    granted: Instant,
    events: u64,
}

impl ApiServer {
    /// Opens the connections and watches. API servers with consecutive `number`s watch a resource on
    /// consecutive members.
    pub(crate) async fn connect(
        args: &KubernetesArgs,
        cluster: Rc<Cluster>,
        number: usize,
    ) -> Result<(Self, Vec<Watcher>)> {
        let version = args.traffic.kubernetes_version;
        let endpoints = cluster.dialer.endpoints();
        // Each resource has its own connection to every member.
        let numbers = 0..(Resource::COUNT * endpoints.len()) as u64;
        let connections = Connection::open_many(&cluster.dialer, endpoints, numbers).await?;
        let clients = connections.chunks(endpoints.len()).zip(number..);
        let clients = Vec::from_iter(clients.map(|(connections, first_member)| {
            ResourceClient::new(version, connections, first_member)
        }));

        let mut watchers = Vec::new();
        for index in 0..args.watches as usize {
            let (resource, directory) = match Resource::WATCHED.get(index) {
                Some(&resource) => (resource, cluster.objects.directory(resource)),
                // The remaining watches are idle: they cover prefixes that nothing writes to. With
                // a client for each, a few hundred tenants would use up the generator's ports. So
                // they share the client for events, which has no watch of its own.
                None => (
                    Resource::Event,
                    format!("{}resource-{index}/", args.prefix()),
                ),
            };
            let range = KeyRange::prefix(directory.as_bytes());
            let request_union = Some(RequestUnion::CreateRequest(WatchCreateRequest {
                key: range.start,
                range_end: range.end,
                prev_kv: version < Version::OMITS_PREV_KV,
                progress_notify: true,
                ..WatchCreateRequest::default()
            }));

            let (member, connection) = clients[resource as usize].next_member();
            let stream =
                watch::open(&connection.watch, vec![WatchRequest { request_union }]).await?;
            let cache = Rc::new(WatchCache::new(stream.requests.clone()));
            watchers.push(Watcher {
                stream,
                cache,
                member,
            });
        }

        let server = Self {
            cluster,
            clients,
            caches: watchers
                .iter()
                .map(|watcher| watcher.cache.clone())
                .collect(),
            lease: Mutex::new(None),
        };
        Ok((server, watchers))
    }

    /// Returns the client of a resource.
    pub(crate) fn client(&self, resource: Resource) -> &ResourceClient {
        &self.clients[resource as usize]
    }

    /// Returns the watch cache of one of [`Resource::WATCHED`].
    pub(crate) fn cache(&self, resource: Resource) -> &WatchCache {
        &self.caches[resource as usize]
    }

    /// Returns the lease for the next event, and grants a new one if the current one is used up.
    pub(crate) async fn lease(&self, ttl: i64) -> Result<i64, Status> {
        let reuse_time = LEASE_REUSE.min(Duration::from_secs(ttl as u64) / LEASE_REUSE_PART);
        let mut current = self.lease.lock().await;
        if let Some(lease) = current.as_mut()
            && lease.events < LEASE_EVENTS
            && lease.granted.elapsed() < reuse_time
        {
            lease.events += 1;
            return Ok(lease.id);
        }

        let id = self.client(Resource::Event).grant(ttl).await?;
        *current = Some(SharedLease {
            id,
            granted: Instant::now(),
            events: 1,
        });
        Ok(id)
    }
}
