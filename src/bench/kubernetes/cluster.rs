//! The simulated clusters of one server: a single one, or one for each tenant.

use super::KubernetesArgs;
use super::mix::{Resource, Size};
use super::objects::Objects;
use crate::bench::area::Area;
use crate::bench::claim::Claim;
use crate::bench::compactor;
use crate::bench::stop::Stop;
use crate::client::endpoint::ClientArgs;
use crate::client::{Client, Dialer, tenant};
use crate::error::{Error, UsageError};
use crate::output::progress;
use crate::pb::kvtool::control::v1::instances_client::InstancesClient;
use crate::pb::kvtool::control::v1::{CreateRequest, DeleteRequest};
use anyhow::{Context, Result, bail};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::cell::{Cell, OnceCell};
use std::rc::Rc;
use std::sync::Arc;

/// The number of clusters that are prepared at the same time.
pub const AT_ONCE: usize = 4;

/// The keyspace of one Kubernetes cluster.
pub struct Cluster {
    pub dialer: Arc<Dialer>,
    pub objects: Objects,
    /// The name of the instance, if this run has created it.
    created: Option<String>,
    claim: OnceCell<Claim>,
}

/// The clusters of one server.
#[derive(Default)]
pub struct Clusters(pub Vec<Rc<Cluster>>);

impl Clusters {
    /// Adds the clusters and creates their instances. After an error, `self` holds the clusters
    /// that exist, so that they can be deleted.
    pub async fn create(
        &mut self,
        args: &KubernetesArgs,
        client: &ClientArgs,
        stop: &Stop,
    ) -> Result<()> {
        let dialer = Dialer::new(client)?;
        let objects = Objects::new(args.prefix());
        let mut add = |dialer, created| {
            self.0.push(Rc::new(Cluster {
                dialer: Arc::new(dialer),
                objects: objects.clone(),
                created,
                claim: OnceCell::new(),
            }));
        };

        let Some(count) = args.tenants else {
            add(dialer, None);
            return Ok(());
        };

        let operator = dialer.connect().await?;
        // A server without tenants cannot hold several clusters, so each needs its own endpoint.
        if operator.selection().await?.is_none() {
            if client.endpoints.len() as u64 != count {
                bail!(UsageError::new(format!(
                    "{} has no tenants: give a kvtool server with --instance-from, or {count} \
                     separate servers as endpoints",
                    operator.url()
                )));
            }
            for endpoint in &client.endpoints {
                let single_server = ClientArgs {
                    endpoints: vec![endpoint.clone()],
                    ..client.clone()
                };
                add(Dialer::new(&single_server)?, None);
            }
            return Ok(());
        }

        let bar = progress::counted("creating", "tenants");
        let mut instances = InstancesClient::new(operator.transport.clone());
        for number in 1..=count {
            if stop.is_set() {
                break;
            }
            let name = format!("bench-{number:05}");
            let request = operator.request(CreateRequest {
                name: name.clone(),
                allowance: None,
            });
            let created = match instances.create(request).await {
                Ok(_) => Some(name.clone()),
                Err(status)
                    if Error::relayed(status.code(), status.message()) == Error::InstanceExists =>
                {
                    None
                }
                Err(status) => return Err(tenant::explain(status)),
            };
            add(dialer.for_tenant(Some(&name)), created);
            progress::advance(&bar, number, count);
        }
        Ok(())
    }

    /// Fails if the run would overwrite other keys of a cluster, or compact their history.
    pub async fn claim(&self, args: &KubernetesArgs) -> Result<()> {
        let claim_cluster = async |cluster: &Rc<Cluster>| {
            let dialer = &cluster.dialer;
            if !args.compact_interval.is_zero() {
                compactor::check_store(dialer).await?;
            }
            let area = Area::kubernetes(args.prefix());
            let claim = Claim::take(dialer, &dialer.connect().await?, area).await?;
            cluster.claim.get_or_init(|| claim);
            anyhow::Ok(())
        };
        let claiming = stream::iter(&self.0).map(&claim_cluster);
        claiming.buffer_unordered(AT_ONCE).try_collect().await
    }

    /// Returns the number of nodes that have been written to each cluster.
    pub fn nodes(&self) -> u64 {
        self.0.last().map_or(0, |cluster| cluster.objects.nodes())
    }

    /// Writes the objects that clusters of `size` still lack. With `reuse`, those of an earlier run
    /// count too.
    pub async fn grow(&self, size: Size, reuse: bool, stop: &Stop) -> Result<()> {
        let bar = progress::counted("writing", "objects");
        let nodes = size.nodes.saturating_sub(self.nodes());
        let added = Resource::WATCHED.map(|resource| Size { nodes, ..size }.objects(resource));
        let total = added.iter().sum::<u64>() * size.clusters;
        let objects_done = Cell::new(0);
        let advance = |count| {
            objects_done.set(objects_done.get() + count);
            progress::advance(&bar, objects_done.get(), total);
        };

        let grow_cluster = async |cluster: &Rc<Cluster>| {
            let client = cluster.dialer.connect().await?;
            if reuse {
                cluster.objects.reuse(&client, size, advance).await?;
            }
            cluster.objects.grow(&client, size, stop, advance).await
        };
        let clusters = self.0.iter().take_while(|_| !stop.is_set());
        let growing = stream::iter(clusters).map(&grow_cluster);
        growing.buffer_unordered(AT_ONCE).try_collect().await
    }

    /// Deletes the instances that this run has created, and its keys in the others.
    pub async fn delete(&self, operator: &Client) -> Result<()> {
        let bar = progress::counted("deleting", "clusters");
        for (done, cluster) in (0..).zip(&self.0) {
            progress::advance(&bar, done, self.0.len() as u64);
            if let Some(name) = &cluster.created {
                let request = DeleteRequest { name: name.clone() };
                let mut instances = InstancesClient::new(operator.transport.clone());
                let deleted = instances.delete(request).await;
                deleted.with_context(|| format!("cannot delete the instance {name}"))?;
            } else if let Some(claim) = cluster.claim.get() {
                claim.clean_up(&cluster.dialer.connect().await?).await?;
            }
        }
        Ok(())
    }
}
