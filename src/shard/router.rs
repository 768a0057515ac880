//! Finds the group that owns a key, from a cached configuration.
//!
//! Nothing notifies a router when a partition moves. It sends each request by its cached
//! configuration, together with the fence value that it expects. If the fence does not match, the
//! request records that configuration as stale and asks for a route again, and the router then
//! looks for a later one, as [`reload`] describes. A group that does not respond also causes a
//! reload, because it may have new URLs. The master is thus not involved in requests that succeed.
//!
//! A router runs in a client, in a gateway or in a *shard node*, which is a server of one group. A
//! shard node calls its own keyspace directly, and saves a copy of the configuration there, so that
//! it can start while the master is down.

mod reload;

use super::backend::{Keyspace, value_equals};
use super::config::{Configuration, Partition};
use super::group::Group;
use super::layout::{copy_key, fence_key};
use super::lock::IS_COPY;
use super::master::{MASTER_NAME, Master, Stored};
use super::request::DataError;
use super::retry::Retry;
use super::saved::without_quorum;
use super::session::{ClientId, ROUTER_TTL, Session, SharedLease, Ticket};
use super::{Error, Result};
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::Compare;
use crate::pb::kvtool::data::v1 as pb;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::join_all;
use parking_lot::{Mutex, RwLock};
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// The timeout for reloading a configuration that may well be current.
pub(super) const REFRESH_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a request waits for a shard node that is cut off from its group. That covers an election.
const CUT_OFF_TIMEOUT: Duration = Duration::from_secs(5);

/// Reads and writes keys in any group. Clones share their state and session.
pub(crate) struct Router<K>(Arc<Inner<K>>);

impl<K> Clone for Router<K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

struct Inner<K> {
    master: Master<K>,
    /// The name and keyspace of the group that this process serves, on a shard node.
    home: Option<(String, Instance)>,
    /// This node's URLs, while it cannot tell whether its keyspace is the group or a copy.
    unconfirmed_urls: Mutex<Option<Vec<String>>>,
    known: RwLock<Cache<K>>,
    /// Held during a reload, so that concurrent requests share one.
    loading: tokio::sync::Mutex<()>,
    /// Whether the master has left a load unanswered for long, and has answered none since.
    is_master_silent: AtomicBool,
    /// The mod revision of each group's copy of the configuration when it was last read.
    seen_copies: Mutex<HashMap<String, i64>>,
    /// Keyspace handles, by server URLs.
    keyspaces: Mutex<HashMap<Vec<String>, K>>,
    /// Numbers the writes whose callers supply no request ID. The first such write creates it.
    session: Mutex<Option<Arc<Session>>>,
    /// The latest timestamp that this process has issued or seen.
    clock: AtomicU64,
}

/// The cached configuration.
struct Cache<K> {
    table: Arc<Table<K>>,
    /// When it was last confirmed to be the newest, or `None` until requests may use it.
    confirmed_at: Option<Instant>,
}

/// A configuration with the routes to its partitions, which are built on first use.
struct Table<K> {
    stored: Arc<Stored>,
    /// One entry for each partition, in the configuration's order.
    routes: Vec<OnceLock<Arc<Route<K>>>>,
}

impl<K> Table<K> {
    fn new(stored: Arc<Stored>) -> Arc<Self> {
        let partitions = stored.configuration.partitions.iter();
        let routes = partitions.map(|_| OnceLock::new()).collect();
        Arc::new(Self { stored, routes })
    }

    /// Returns the index of the partition that contains `key`, or `None` if there are none.
    fn index_of(&self, key: &[u8]) -> Option<usize> {
        let partitions = &self.stored.configuration.partitions;
        let next_index = partitions.partition_point(|partition| partition.start <= key);
        next_index.checked_sub(1)
    }
}

/// The group that owns a partition, and the fence that proves it.
pub(super) struct Route<K> {
    pub(super) group: Group<K>,
    pub(super) partition: u64,
    /// The first key after the partition, unless it is the last one.
    pub(super) end: Option<Bytes>,
    /// The key of the partition's fence, and the value that it has if this route is current.
    pub(super) fence: Bytes,
    pub(super) fence_value: Bytes,
    /// The number of the configuration.
    pub(super) configuration: u64,
    /// The lease for the markers of idempotency keys.
    pub(super) lease: SharedLease,
}

impl<K> Route<K> {
    pub(super) fn fence_compare(&self) -> Compare {
        value_equals(&self.fence, self.fence_value.clone())
    }

    /// Returns whether the partition extends to `key`.
    pub(super) fn reaches(&self, key: &[u8]) -> bool {
        self.end.as_ref().is_none_or(|end| *key < end[..])
    }
}

/// Returns the name and URLs of a group.
pub(super) fn describe_group(known: &Configuration, name: &str) -> pb::Group {
    pb::Group {
        name: name.to_owned(),
        urls: known.groups.get(name).cloned().unwrap_or_default(),
    }
}

/// Returns the error that sends a caller to the owner of `partition`.
pub(super) fn bad_node(known: &Configuration, partition: u64, owner: &str) -> DataError {
    DataError::BadNode(Box::new(pb::BadNode {
        configuration: known.number,
        partition,
        owner: Some(describe_group(known, owner)),
    }))
}

/// Returns the error for a node at `own_urls` that cannot find its group at the `listed` ones.
pub(super) fn not_listed(group: &str, listed: &[String], own_urls: &[String]) -> Error {
    let reason = format!(
        "it does not respond at {}, and this server may be only a copy of it. If the group has \
         moved here for good, run `kvtool shard join {group} {} <connection flags>`",
        listed.join(","),
        own_urls.join(",")
    );
    Error::Unavailable {
        group: format!("group {group}"),
        reason: reason.into(),
    }
}

/// Fails if a keyspace has been marked as a copy. It passes if the keyspace does not respond.
async fn fail_if_copy<K: Keyspace>(keyspace: &Group<K>) -> Result<()> {
    let reading = keyspace.read(without_quorum(copy_key()));
    match timeout(REFRESH_TIMEOUT, reading).await {
        Ok(Ok(response)) if !response.kvs.is_empty() => Err(Error::Unavailable {
            group: format!("group {}", keyspace.name),
            reason: IS_COPY.to_string().into(),
        }),
        _ => Ok(()),
    }
}

impl<K: Keyspace> Router<K> {
    /// Creates a router that reads its configuration from `master`.
    pub fn new(master: K) -> Self {
        Self::with_home(master, None)
    }

    /// Creates a router that, on a shard node, uses the keyspace of the named group directly.
    pub(crate) fn with_home(master: K, home: Option<(String, Instance)>) -> Self {
        let master = Group {
            name: MASTER_NAME.to_owned(),
            keyspace: master,
            local: None,
        };
        Self(Arc::new(Inner {
            master: Master(master),
            home,
            unconfirmed_urls: Mutex::default(),
            known: RwLock::new(Cache {
                table: Table::new(Arc::default()),
                confirmed_at: None,
            }),
            loading: tokio::sync::Mutex::default(),
            is_master_silent: AtomicBool::default(),
            seen_copies: Mutex::default(),
            keyspaces: Mutex::default(),
            session: Mutex::default(),
            clock: AtomicU64::default(),
        }))
    }

    /// Returns a router of the same service that reaches every group at its listed URLs.
    pub(super) fn without_home(&self) -> Self {
        let router = Self::new(self.0.master.0.keyspace.clone());
        router.0.known.write().table = Table::new(self.cached());
        router
    }

    /// Stops this node from using its keyspace as the group, unless the configuration lists one of
    /// `own_urls`.
    pub(super) fn suspend_home(&self, own_urls: &[String]) {
        *self.0.unconfirmed_urls.lock() = Some(own_urls.to_vec());

        // The routes that have been built lead to the keyspace.
        let mut known = self.0.known.write();
        known.table = Table::new(known.table.stored.clone());
    }

    /// Undoes [`suspend_home`](Self::suspend_home).
    pub(super) fn resume_home(&self) {
        *self.0.unconfirmed_urls.lock() = None;
    }

    pub(super) fn is_home_suspended(&self) -> bool {
        self.0.unconfirmed_urls.lock().is_some()
    }

    pub(super) fn master(&self) -> &Master<K> {
        &self.0.master
    }

    pub(super) fn clock(&self) -> &AtomicU64 {
        &self.0.clock
    }

    /// Returns the name of this shard node's group, or `None` if this is not a shard node.
    pub(crate) fn home(&self) -> Option<&str> {
        self.0.home.as_ref().map(|(name, _)| name.as_str())
    }

    /// Returns the retry state for a client's request, which a shard node serves only for its own
    /// group.
    pub(super) fn retry(&self) -> Retry {
        Retry::new(self.0.home.is_some())
    }

    /// Returns a handle to a group of `configuration`.
    pub(super) fn group(&self, configuration: &Configuration, name: &str) -> Result<Group<K>> {
        let home = self.0.home.as_ref().filter(|(home, _)| home == name);
        let listed = configuration.endpoints(name)?;
        if home.is_some()
            && let Some(own_urls) = self.0.unconfirmed_urls.lock().as_ref()
            && !own_urls.iter().any(|url| listed.contains(url))
        {
            return Err(not_listed(name, listed, own_urls));
        }

        Ok(Group {
            local: home.map(|(_, instance)| instance.clone()),
            ..self.group_at(name, listed)?
        })
    }

    /// Returns a handle to this shard node's group, which needs no configuration.
    pub(super) fn home_group(&self) -> Option<Group<K>> {
        let (name, instance) = self.0.home.clone()?;
        Some(Group {
            name,
            local: Some(instance),
            // A group needs a remote handle, but does not use it when `local` is set. The master's
            // stands in, because the group's own URLs are unknown without a configuration.
            ..self.0.master.0.clone()
        })
    }

    /// Returns a handle to the group at `endpoints`.
    pub(super) fn group_at(&self, name: &str, endpoints: &[String]) -> Result<Group<K>> {
        let mut keyspaces = self.0.keyspaces.lock();
        let keyspace = match keyspaces.get(endpoints) {
            Some(keyspace) => keyspace.clone(),
            None => {
                let opened = self.0.master.0.keyspace.beside(endpoints);
                let opened = opened.map_err(|fault| fault.into_error(name))?;
                keyspaces.insert(endpoints.to_vec(), opened.clone());
                opened
            }
        };
        Ok(Group {
            name: name.to_owned(),
            keyspace,
            local: None,
        })
    }

    /// Returns a number for a write whose caller has none. Starts a new session if there is none,
    /// or if the current one is too close to its expiry.
    pub(super) fn ticket(&self) -> Ticket {
        let mut current = self.0.session.lock();
        let session = current.take().filter(|session| session.is_fresh());
        let session = session.unwrap_or_else(|| Session::new(ClientId::of_router(), ROUTER_TTL));
        current.insert(session).clone().ticket()
    }

    /// Deletes the markers of this router's finished writes.
    pub async fn close(&self) {
        let Some(session) = self.0.session.lock().take() else {
            return;
        };

        // Only groups that this router has contacted can hold its markers.
        let mut contacted = self.cached().configuration.clone();
        contacted
            .groups
            .retain(|_, urls| self.0.keyspaces.lock().contains_key(urls));
        self.prune(&contacted, session.client, session.acknowledged())
            .await;
    }

    /// Deletes the markers of a client's writes up to `acknowledged`.
    pub(crate) async fn acknowledge(&self, client: ClientId, acknowledged: u64) -> Result<()> {
        client.check()?;
        let stored = self.load().await?;
        self.prune(&stored.configuration, client, acknowledged)
            .await;
        Ok(())
    }

    /// Prunes markers in all groups of `known`. An unreachable group keeps them until they expire.
    async fn prune(&self, known: &Configuration, client: ClientId, acknowledged: u64) {
        let mut attempts = Vec::new();
        for name in known.groups.keys() {
            if let Ok(group) = self.group(known, name) {
                attempts.push(async move { group.attempt(client.prune(acknowledged)).await });
            }
        }
        join_all(attempts).await;
    }

    /// Returns the route to the partition that holds the keys from `first` to `last`.
    pub(super) async fn route(
        &self,
        retry: &Retry,
        (first, last): (&[u8], &[u8]),
    ) -> Result<Arc<Route<K>>, DataError> {
        // The fast path: no attempt has cast doubt on the cached route, and it fits the request.
        if retry.stale.is_none()
            && retry.unresponsive.is_none()
            && let Some(route) = self.cached_route(first)
            && route.reaches(last)
            && (!retry.is_local_only || route.group.local.is_some())
        {
            return Ok(route);
        }

        // Box the slow path, or its state would enlarge the future of every request.
        let routing = self.find_route(retry, first, last).boxed();
        let routed = timeout_at(retry.deadline, routing).await;
        routed.unwrap_or_else(|_| {
            let master_timed_out = || (self.0.master.0.name.clone(), "timed out".into());
            let (group, reason) = retry.unresponsive.clone().unwrap_or_else(master_timed_out);
            Err(Error::Unavailable { group, reason }.into())
        })
    }

    fn cached_route(&self, key: &[u8]) -> Option<Arc<Route<K>>> {
        let table = &self.0.known.read().table;
        table.routes[table.index_of(key)?].get().cloned()
    }

    /// Finds a route on the slow path, which may reload the configuration from the master.
    async fn find_route(
        &self,
        retry: &Retry,
        first: &[u8],
        last: &[u8],
    ) -> Result<Arc<Route<K>>, DataError> {
        if retry.unresponsive.is_some() {
            self.refresh().await;
        }

        let mut table = self.table().await?;
        let mut route = self.route_in(&table, first)?;
        if let Some(stale) = retry.stale {
            table = self.reloaded_table(stale, &route.group).await?;
            route = self.route_in(&table, first)?;
        }

        let is_foreign = |route: &Route<K>| retry.is_local_only && route.group.local.is_none();
        let has_just_changed = retry
            .stale
            .is_some_and(|stale| stale.number < route.configuration);
        let is_rejected = !route.reaches(last) || (is_foreign(&route) && !has_just_changed);
        if is_rejected {
            // The cache may be at fault: the partition may just have moved here, or have been merged
            // with the next. If nobody knows a later configuration, the cached one decides.
            let group = self.home_group().unwrap_or_else(|| route.group.clone());
            table = self.rechecked_table(route.configuration, &group).await;
            route = self.route_in(&table, first)?;
        }

        if !route.reaches(last) {
            return Err(Error::SeveralPartitions.into());
        }
        if is_foreign(&route) {
            let known = &table.stored.configuration;
            return Err(bad_node(known, route.partition, &route.group.name));
        }

        // Another member may well be able to serve the request, so its client should try one.
        let is_cut_off = route.group.local.as_ref().is_some_and(Instance::is_cut_off);
        if is_cut_off && retry.unresponsive.is_some() && retry.elapsed() > CUT_OFF_TIMEOUT {
            return Err(DataError::Shard(Error::Unavailable {
                group: route.group.name.clone(),
                reason: "this node is cut off from the rest of the group: try another".into(),
            }));
        }

        // A fence did not match, yet the reload has found no newer configuration. Usually a change
        // is under way, and the request should wait. But a copy of a group, or a group that has lost
        // its data, has no fences either, and then the request should fail at once and say so.
        if let Some(stale) = retry.stale
            && stale.number == route.configuration
            && table.stored.configuration.change.is_none()
        {
            fail_if_copy(&route.group).await?;
            self.fail_if_lost(&table.stored, &route.group.name).await?;
        }
        Ok(route)
    }

    /// Returns the route for `key` in `table`, and builds it on first use.
    fn route_in(&self, table: &Table<K>, key: &[u8]) -> Result<Arc<Route<K>>> {
        let index = table.index_of(key).ok_or(Error::NoGroups)?;
        if let Some(route) = table.routes[index].get() {
            return Ok(route.clone());
        }

        let known = &table.stored.configuration;
        let Partition {
            id, group, since, ..
        } = &known.partitions[index];
        let next = known.partitions.get(index + 1);
        let route = Route {
            group: self.group(known, group)?,
            partition: *id,
            end: next.map(|next| next.start.clone()),
            fence: fence_key(*id),
            fence_value: known.fence_value(*since).into(),
            configuration: known.number,
            lease: SharedLease::default(),
        };
        Ok(table.routes[index].get_or_init(|| Arc::new(route)).clone())
    }
}
