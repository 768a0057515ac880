//! Creates objects on one server and keeps them until the measurement ends.

use super::{
    super::{
        area::Area,
        claim::Claim,
        keys::Keys,
        plan::Data,
        prefill,
        stop::Stop,
        watch::{self, WatchStream},
    },
    ObjectKind, Plan,
};
use crate::client::endpoint::Endpoint;
use crate::client::{Client, Dialer};
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, LeaseRevokeRequest, PutRequest, RangeRequest, WatchRequest,
};
use anyhow::{Context, Result};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use rand::{SeedableRng, rngs::SmallRng};
use std::sync::Arc;
use tonic::Code;

/// The number of concurrent requests.
const IN_FLIGHT: usize = 64;
/// Puts sent before the baseline is read, so that a server's one-time allocations are not counted.
const WARM_UP_PUTS: u64 = 2000;
/// Streams are spread over connections as a real client must spread them: many servers and proxies
/// allow only 100 per connection.
const STREAMS_PER_CONNECTION: u64 = 100;
const WATCHERS_PER_STREAM: u64 = 1000;
/// The lease TTL, after which a lease that could not be revoked expires.
const TTL_SECONDS: i64 = 3600;
const PAGE_KEYS: i64 = 1000;

/// A server and the objects created on it.
pub struct Fixture<'a> {
    plan: &'a Plan,
    dialer: &'a Dialer,
    /// The single endpoint whose process is measured.
    endpoints: Vec<Endpoint>,
    /// The connections that carry requests and watch streams.
    clients: Vec<Client>,
    /// Idle connections, whose cost is measured.
    idle: Vec<Client>,
    watches: Vec<WatchStream>,
    leases: Vec<i64>,
    claims: Vec<Claim>,
}

impl<'a> Fixture<'a> {
    pub async fn connect(dialer: &'a Dialer, plan: &'a Plan) -> Result<Self> {
        let connections = plan.streams.div_ceil(STREAMS_PER_CONNECTION).max(1);
        let first_client = dialer.connect().await?;
        // Only one process is measured, so all connections go to the endpoint that has responded.
        let mut endpoints = dialer.endpoints().to_vec();
        endpoints.retain(|endpoint| endpoint.url() == first_client.url());
        endpoints.truncate(1);

        let more = dialer.connect_many(&endpoints, connections as usize - 1);
        let mut clients = more.await?;
        clients.push(first_client);

        Ok(Self {
            plan,
            dialer,
            endpoints,
            clients,
            idle: Vec::new(),
            watches: Vec::new(),
            leases: Vec::new(),
            claims: Vec::new(),
        })
    }

    /// Fails if the run would overwrite other keys.
    pub async fn claim(&mut self) -> Result<()> {
        let plan = self.plan;
        let written = plan.keys.iter().chain(&plan.leased).map(|data| &*data.keys);
        let areas = Vec::from_iter(written.chain([&plan.warm_up]).map(Area::numbered));
        for area in areas {
            let claim = Claim::take(self.dialer, self.client(), area).await?;
            self.claims.push(claim);
        }
        Ok(())
    }

    /// Warms up the active connections and the server's write path.
    pub async fn warm_up(&self) -> Result<()> {
        let key = self.plan.warm_up.key(0);
        let value = Bytes::from(vec![0; 16]);
        let puts = self.clients.iter().cycle().take(WARM_UP_PUTS as usize);
        let puts = puts.map(|client| self.put(client, key.clone(), value.clone(), 0));
        run_all(puts).await
    }

    /// Creates the planned number of objects of one kind.
    pub async fn make(&mut self, kind: ObjectKind) -> Result<()> {
        let plan = self.plan;
        match kind {
            ObjectKind::Connection => self.open_idle_connections().await,
            ObjectKind::Stream => {
                let streams = (0..plan.streams).map(|number| vec![self.own_key(number)]);
                let streams = streams.collect();
                self.watch(streams).await
            }
            ObjectKind::OwnWatcher => {
                let creates = (0..plan.watchers).map(|number| self.own_key(number));
                let creates = creates.collect();
                self.watch(grouped(creates)).await
            }
            ObjectKind::PrefixWatcher => {
                let keys = plan.watched.as_ref().map(|data| &data.keys);
                let create = |keys: &Arc<Keys>| {
                    watch::create_request(keys.prefix(), keys.prefix_end(), false)
                };
                let creates = (0..plan.watchers)
                    .filter_map(|_| keys.map(create))
                    .collect();
                self.watch(grouped(creates)).await
            }
            ObjectKind::Lease => self.grant().await.map(drop),
            ObjectKind::KeyWithLease => self.grant_with_keys().await,
            ObjectKind::KeyWritten => match &plan.keys {
                // On a stop, the caller drops this future, which ends the writes. So they get a
                // stop flag that is never set.
                Some(keys) => {
                    prefill::write(self.client(), keys, keys.keys.count(), &Stop::default()).await
                }
                None => Ok(()),
            },
            ObjectKind::KeyRead => match &plan.keys {
                Some(keys) => self.list(keys).await,
                None => Ok(()),
            },
        }
    }

    /// Removes all created objects.
    pub async fn clear(&mut self) -> Result<()> {
        self.watches.clear();
        self.idle.clear();

        let revokes = std::mem::take(&mut self.leases);
        let revokes = revokes.into_iter().zip(self.clients.iter().cycle());
        run_all(revokes.map(|(id, client)| self.revoke(client, id))).await?;
        for claim in &self.claims {
            let deleted = claim.clean_up(self.client()).await;
            deleted.context("cannot delete the keys")?;
        }
        Ok(())
    }

    fn client(&self) -> &Client {
        &self.clients[0]
    }

    /// Returns the request for a watcher of the single key `number`, which is never written.
    fn own_key(&self, number: u64) -> WatchRequest {
        let watched = self.plan.watched.as_ref();
        let key = watched.map_or(Bytes::new(), |data| data.keys.key(number));
        watch::create_request(key, Bytes::new(), false)
    }

    /// Opens the idle connections, and sends one read on each.
    async fn open_idle_connections(&mut self) -> Result<()> {
        let connections = self.plan.connections;
        let idle = self.dialer.connect_many(&self.endpoints, connections);
        self.idle = idle.await?;

        let request = || RangeRequest {
            key: self.plan.warm_up.prefix(),
            ..RangeRequest::default()
        };
        let reads = self.idle.iter().map(|client| async {
            let response = client.kv.clone().range(client.request(request())).await;
            response.context("cannot read").map(drop)
        });
        run_all(reads).await
    }

    /// Opens one stream for each list of watches.
    async fn watch(&mut self, streams: Vec<Vec<WatchRequest>>) -> Result<()> {
        let streams = streams.into_iter().zip(self.clients.iter().cycle());
        for (creates, client) in streams {
            self.watches
                .push(watch::open(&client.watch, creates).await?);
        }
        Ok(())
    }

    /// Grants the planned number of leases, and returns their IDs.
    async fn grant(&mut self) -> Result<Vec<i64>> {
        let clients = self.clients.iter().cycle();
        let grants = clients.take(self.plan.leases as usize).map(|client| async {
            let request = client.request(LeaseGrantRequest {
                ttl: TTL_SECONDS,
                id: 0,
            });
            let response = client.lease.clone().lease_grant(request).await;
            let granted = response.context("cannot grant a lease")?;
            anyhow::Ok(granted.into_inner().id)
        });

        let mut grants = stream::iter(grants).buffer_unordered(IN_FLIGHT);
        let mut granted = Vec::new();
        while let Some(id) = grants.next().await {
            let id = id?;
            // Record the lease at once, so that a stop leaks only the grants in flight.
            self.leases.push(id);
            granted.push(id);
        }
        Ok(granted)
    }

    /// Grants the planned number of leases, and attaches one key to each.
    async fn grant_with_keys(&mut self) -> Result<()> {
        let leases = self.grant().await?;
        let Some(data) = &self.plan.leased else {
            return Ok(());
        };

        let mut rng = SmallRng::seed_from_u64(data.seed);
        let leases = (0..).zip(leases).zip(self.clients.iter().cycle());
        let puts = leases.map(|((number, lease), client)| {
            let value = data.values.pick(&mut rng);
            self.put(client, data.keys.key(number), value, lease)
        });
        run_all(puts).await
    }

    async fn put(&self, client: &Client, key: Bytes, value: Bytes, lease: i64) -> Result<()> {
        let request = client.request(PutRequest {
            key,
            value,
            lease,
            ..PutRequest::default()
        });
        let response = client.kv.clone().put(request).await;
        response.context("cannot write a key").map(drop)
    }

    /// Revokes a lease, unless it has already expired.
    async fn revoke(&self, client: &Client, id: i64) -> Result<()> {
        let request = client.request(LeaseRevokeRequest { id });
        match client.lease.clone().lease_revoke(request).await {
            Err(status) if status.code() != Code::NotFound => {
                Err(status).context("cannot revoke a lease")
            }
            _ => Ok(()),
        }
    }

    /// Reads all keys, page by page.
    async fn list(&self, data: &Data) -> Result<()> {
        let client = self.client();
        let mut page_start = data.keys.prefix();
        loop {
            let request = client.request(RangeRequest {
                key: page_start,
                range_end: data.keys.prefix_end(),
                limit: PAGE_KEYS,
                ..RangeRequest::default()
            });
            let response = client.kv.clone().range(request).await;
            let page = response.context("cannot list the keys")?.into_inner();
            match page.kvs.last() {
                Some(last) if page.more => page_start = successor(&last.key),
                _ => return Ok(()),
            }
        }
    }
}

/// Returns the smallest key after `key`.
fn successor(key: &[u8]) -> Bytes {
    [key, b"\0"].concat().into()
}

/// Splits watches into one list per stream.
fn grouped(creates: Vec<WatchRequest>) -> Vec<Vec<WatchRequest>> {
    let groups = creates.chunks(WATCHERS_PER_STREAM as usize);
    groups.map(<[_]>::to_vec).collect()
}

/// Runs requests with limited concurrency.
async fn run_all(requests: impl Iterator<Item = impl Future<Output = Result<()>>>) -> Result<()> {
    stream::iter(requests)
        .buffer_unordered(IN_FLIGHT)
        .try_collect()
        .await
}
