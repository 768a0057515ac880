//! The gRPC service `kvtool.master.v1.Master`, which is the control plane of the sharded service.

use super::jobs::Jobs;
use crate::pb::kvtool::data::v1::{Configuration, Partition};
use crate::pb::kvtool::master::v1::{self as pb, master_server};
use crate::shard::snapshot::{Restore, Save};
use crate::shard::{self, Keyspace, Operator, check_group_name};
use std::path::PathBuf;
use std::time::Duration;
use tonic::{Request, Response, Status, async_trait};

/// How long a call waits for its change. A move takes as long as copying its partition does.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(6 * 3600);

/// The gRPC service of the control plane.
pub(super) struct Control<K> {
    operator: Operator<K>,
    jobs: Jobs,
}

impl<K: Keyspace> Control<K> {
    pub(super) fn new(operator: Operator<K>, snapshot_dir: Option<PathBuf>) -> Self {
        let jobs = Jobs::new(snapshot_dir);
        Self { operator, jobs }
    }

    async fn configuration(&self, number: Option<u64>) -> Result<Response<Configuration>, Status> {
        let known = self.operator.configuration(number).await?;
        Ok(Response::new((&known).into()))
    }
}

/// Runs a change in its own task, so that a caller that disconnects does not leave it half done.
async fn detached<T: Send + 'static>(
    change: impl Future<Output = shard::Result<T>> + Send + 'static,
) -> Result<T, Status> {
    match tokio::time::timeout(CHANGE_TIMEOUT, crate::runtime::task::spawn(change)).await {
        Ok(Ok(result)) => Ok(result?),
        // The task has panicked or has been cancelled.
        Ok(Err(_)) => Err(crate::error::Error::Stopped.into()),
        Err(_) => Err(Status::deadline_exceeded(
            "the change is still running: use Query to follow it",
        )),
    }
}

#[async_trait]
impl<K: Keyspace> master_server::Master for Control<K> {
    async fn query(
        &self,
        request: Request<pb::QueryRequest>,
    ) -> Result<Response<Configuration>, Status> {
        let number = request.into_inner().number;
        // The number 0 asks for the latest configuration.
        let mut response = self.configuration((number > 0).then_some(number)).await?;
        if number == 0 {
            // Unfinished restores are listed in the same text as the configuration's own change.
            let restores = self.operator.unfinished_restores().await?;
            let change = &mut response.get_mut().change;
            let mut parts = Vec::new();
            if !change.is_empty() {
                parts.push(change.clone());
            }
            parts.extend(restores.iter().map(ToString::to_string));
            *change = parts.join("; ");
        }
        Ok(response)
    }

    async fn join(
        &self,
        request: Request<pb::JoinRequest>,
    ) -> Result<Response<Configuration>, Status> {
        let request = request.into_inner();
        let operator = self.operator.clone();
        check_group_name(&request.group).map_err(Status::invalid_argument)?;
        if request.urls.is_empty() {
            return Err(Status::invalid_argument("the group needs at least one URL"));
        }

        detached(async move {
            let urls = request.urls;
            operator.join(&request.group, urls, request.force).await?;
            if request.rebalance {
                operator.balance().await?;
            }
            Ok(())
        })
        .await?;
        self.configuration(None).await
    }

    async fn leave(
        &self,
        request: Request<pb::LeaveRequest>,
    ) -> Result<Response<Configuration>, Status> {
        let group = request.into_inner().group;
        let operator = self.operator.clone();
        detached(async move { operator.leave(&group).await }).await?;
        self.configuration(None).await
    }

    async fn r#move(
        &self,
        request: Request<pb::MoveRequest>,
    ) -> Result<Response<Configuration>, Status> {
        let pb::MoveRequest { partition, group } = request.into_inner();
        let operator = self.operator.clone();
        detached(async move { operator.place(partition, &group).await }).await?;
        self.configuration(None).await
    }

    async fn add_partition(
        &self,
        request: Request<pb::AddPartitionRequest>,
    ) -> Result<Response<Partition>, Status> {
        let pb::AddPartitionRequest { id, start, end } = request.into_inner();
        let operator = self.operator.clone();
        let id = detached(async move {
            // Protobuf's defaults, an empty `end` and the ID 0, mean that the field is not set.
            let end = (!end.is_empty()).then_some(&end[..]);
            let id = (id > 0).then_some(id);
            operator.add_partition(id, &start, end).await
        })
        .await?;

        // Another change may already have removed the new partition.
        let partitions = self.configuration(None).await?.into_inner().partitions;
        let added = partitions.into_iter().find(|partition| partition.id == id);
        Ok(Response::new(added.ok_or(shard::Error::Overtaken)?))
    }

    async fn remove_partition(
        &self,
        request: Request<pb::RemovePartitionRequest>,
    ) -> Result<Response<Configuration>, Status> {
        let id = request.into_inner().partition;
        let operator = self.operator.clone();
        detached(async move { operator.remove_partition(id).await }).await?;
        self.configuration(None).await
    }

    async fn list_partitions(
        &self,
        _: Request<pb::ListPartitionsRequest>,
    ) -> Result<Response<pb::ListPartitionsResponse>, Status> {
        let known = self.operator.configuration(None).await?;
        let usages = self.operator.usages(&known, false).await;

        let partitions = Configuration::from(&known).partitions.into_iter();
        let partitions = partitions
            .zip(usages)
            .map(|(partition, usage)| pb::PartitionStatus {
                partition: Some(partition),
                keys: usage.map(|usage| usage.keys),
                bytes: usage.map(|usage| usage.bytes),
                bytes_estimated: usage.is_some_and(|usage| usage.is_estimate),
            });
        Ok(Response::new(pb::ListPartitionsResponse {
            configuration: known.number,
            partitions: partitions.collect(),
        }))
    }

    async fn snapshot(
        &self,
        request: Request<pb::SnapshotRequest>,
    ) -> Result<Response<pb::Job>, Status> {
        let pb::SnapshotRequest { partition, path } = request.into_inner();
        let file = self.jobs.resolve(&path)?;
        let permit = self.jobs.reserve()?;
        let save = Save::prepare(&self.operator, partition, &file, format!("{path:?}")).await?;

        let (job, running) = self.jobs.start(permit, save.header.keys);
        crate::runtime::task::spawn(async move {
            let result = save.run(|keys| running.advance(keys)).await;
            running.finish(result);
        });
        Ok(Response::new(job))
    }

    async fn restore(
        &self,
        request: Request<pb::RestoreRequest>,
    ) -> Result<Response<pb::Job>, Status> {
        let pb::RestoreRequest { path, force } = request.into_inner();
        let file = self.jobs.resolve(&path)?;
        let permit = self.jobs.reserve()?;
        let restore = Restore::prepare(&self.operator, file, format!("{path:?}"), force).await?;

        let (job, running) = self.jobs.start(permit, restore.header.keys);
        crate::runtime::task::spawn(async move {
            let result = restore.run(|keys| running.advance(keys)).await;
            running.finish(result);
        });
        Ok(Response::new(job))
    }

    async fn get_job(
        &self,
        request: Request<pb::GetJobRequest>,
    ) -> Result<Response<pb::Job>, Status> {
        self.jobs.get(&request.into_inner().id).map(Response::new)
    }
}
