//! `etcdserverpb.Maintenance`.

use super::authenticate::Authenticator;
use crate::api::version::EtcdVersion;
use crate::error::Error;
use crate::mvcc::SnapshotFile;
use crate::pb::etcdserverpb::downgrade_request::DowngradeAction;
use crate::pb::etcdserverpb::*;
use aws_lc_rs::digest;
use bytes::Bytes;
use serde_json::json;
use std::io::{self, SeekFrom};
use std::time::Duration;
use tokio::fs::File;
use tokio::io::{AsyncReadExt, AsyncSeekExt, BufReader};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, async_trait};

/// etcd's default quota. kvtool reports it when no quota is set, because clients expect one.
const QUOTA_BYTES: i64 = 2 * 1024 * 1024 * 1024;

/// Payload size of one snapshot message, as in etcd.
const SNAPSHOT_BLOB_BYTES: u64 = 32 * 1024;
/// Size of the buffer for reading the snapshot file.
const SNAPSHOT_READ_BYTES: usize = 512 * 1024;
/// Maximum number of snapshot messages waiting to be sent.
const UNSENT_BLOBS_MAX: usize = 16;
/// How long a snapshot is kept for a stalled client. Each file is as large as the keyspace, and
/// only a few may exist at once.
const SNAPSHOT_SEND_TIMEOUT: Duration = Duration::from_secs(300);

/// Status, alarms, hashes, snapshots, defragmentation and downgrades.
pub struct Maintenance {
    authenticator: Authenticator,
    version: EtcdVersion,
}

impl Maintenance {
    /// Creates the service.
    pub fn new(authenticator: Authenticator, version: EtcdVersion) -> Self {
        Self {
            authenticator,
            version,
        }
    }
}

/// Validates that `version` is the minor release before `cluster`, and returns it in normalized
/// form.
fn downgrade_target(cluster: EtcdVersion, version: &str) -> Result<String, Error> {
    let target = EtcdVersion::of_cluster(version).ok_or(Error::WrongDowngradeVersion)?;
    match cluster.minor_release_before() {
        Some(before) if before == target => Ok(target.to_string()),
        _ => Err(Error::InvalidDowngradeTarget),
    }
}

/// Converts a size to the signed type of the protocol, saturating on overflow.
fn bytes(size: u64) -> i64 {
    i64::try_from(size).unwrap_or(i64::MAX)
}

/// Streams a snapshot to `blobs`.
async fn send(
    snapshot: SnapshotFile,
    version: String,
    blobs: mpsc::Sender<Result<SnapshotResponse, Status>>,
) {
    let sent = send_file(&snapshot.file, &version, &blobs).await;
    // Closing the file deletes it, which may block.
    tokio::task::spawn_blocking(|| drop(snapshot));
    if let Err(error) = sent
        && !blobs.is_closed()
    {
        tracing::warn!(%error, "failed to send the complete snapshot");
        let status = Status::unavailable("snapshot transfer was aborted; see the server log");
        // A stalled client receives the error when it resumes reading.
        let _ = blobs.send(Err(status)).await;
    }
}

/// Sends a file followed by its SHA-256 hash. Fails if the client stops reading.
async fn send_file(
    file: &std::fs::File,
    version: &str,
    blobs: &mpsc::Sender<Result<SnapshotResponse, Status>>,
) -> io::Result<()> {
    let give = async |remaining_bytes: u64, blob: Bytes| {
        let response = SnapshotResponse {
            remaining_bytes,
            blob,
            version: version.to_owned(),
            header: None,
        };
        let given = blobs
            .send_timeout(Ok(response), SNAPSHOT_SEND_TIMEOUT)
            .await;
        given.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))
    };
    let mut file = File::from_std(file.try_clone()?);
    let mut left = file.seek(SeekFrom::End(0)).await?;
    file.rewind().await?;
    let mut file = BufReader::with_capacity(SNAPSHOT_READ_BYTES, file);
    let mut hash = digest::Context::new(&digest::SHA256);
    while left > 0 {
        let length = left.min(SNAPSHOT_BLOB_BYTES);
        let mut blob = vec![0; length as usize];
        file.read_exact(&mut blob).await?;
        hash.update(&blob);
        left -= length;
        give(left, blob.into()).await?;
    }
    give(0, Bytes::copy_from_slice(hash.finish().as_ref())).await
}

fn alarm_text(alarm: &AlarmMember) -> String {
    format!(
        "memberID:{} alarm:{}",
        alarm.member_id,
        alarm.alarm().as_str_name()
    )
}

#[async_trait]
impl maintenance_server::Maintenance for Maintenance {
    async fn alarm(
        &self,
        request: Request<AlarmRequest>,
    ) -> Result<Response<AlarmResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.alarm(request.into_inner()).await?;
        Ok(Response::new(response))
    }

    async fn status(
        &self,
        request: Request<StatusRequest>,
    ) -> Result<Response<StatusResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let status = instance.status().await?;
        let member_id = status.header.member_id;
        let others = |leader: &u64| *leader != member_id;
        let leader = if status.leadership.leads() {
            member_id
        } else {
            // Do not report this server as the leader if its leadership has expired unnoticed.
            status.leadership.leader.filter(others).unwrap_or(0)
        };
        let no_leader = (leader == 0).then(|| Error::NoLeader.to_string());
        Ok(Response::new(StatusResponse {
            version: self.version.to_string(),
            storage_version: self.version.cluster_during(&status.downgrade).to_string(),
            db_size: bytes(status.usage.allocated_bytes),
            db_size_in_use: bytes(status.usage.live_bytes),
            db_size_quota: status.quota_bytes.map_or(QUOTA_BYTES, bytes),
            leader,
            raft_index: status.progress.committed,
            raft_applied_index: status.progress.applied,
            raft_term: status.header.raft_term,
            errors: no_leader
                .into_iter()
                .chain(status.alarms.iter().map(alarm_text))
                .chain(instance.store().corruption())
                .chain(instance.standby_quota_error(&status))
                .collect(),
            is_learner: status.progress.is_learner,
            downgrade_info: Some(status.downgrade),
            header: Some(status.header),
        }))
    }

    async fn defragment(
        &self,
        request: Request<DefragmentRequest>,
    ) -> Result<Response<DefragmentResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let line = json!({"action": "defragment"});
        let response = instance.audited(line, instance.defragment()).await?;
        Ok(Response::new(response))
    }

    async fn hash(&self, request: Request<HashRequest>) -> Result<Response<HashResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        Ok(Response::new(instance.hash().await?))
    }

    async fn hash_kv(
        &self,
        request: Request<HashKvRequest>,
    ) -> Result<Response<HashKvResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.hash_kv(request.into_inner()).await?;
        Ok(Response::new(response))
    }

    type SnapshotStream = BoxStream<SnapshotResponse>;

    async fn snapshot(
        &self,
        request: Request<SnapshotRequest>,
    ) -> Result<Response<Self::SnapshotStream>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let version = self.version.cluster_during(&instance.downgrade().await?);
        let saving = instance.snapshot(version.storage().to_string());
        let line = json!({"action": "snapshot"});
        let snapshot = instance.audited(line, saving).await?;
        let (blobs, unsent) = mpsc::channel(UNSENT_BLOBS_MAX);
        let sending = send(snapshot, version.to_string(), blobs);
        instance.resources().long.spawn(sending);
        Ok(Response::new(Box::pin(ReceiverStream::new(unsent))))
    }

    async fn move_leader(
        &self,
        request: Request<MoveLeaderRequest>,
    ) -> Result<Response<MoveLeaderResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let target = request.into_inner().target_id;
        let line = json!({"action": "move_leader", "member": format!("{target:x}")});
        instance.audited(line, instance.move_leader(target)).await?;
        Ok(Response::new(MoveLeaderResponse::default()))
    }

    async fn downgrade(
        &self,
        request: Request<DowngradeRequest>,
    ) -> Result<Response<DowngradeResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let DowngradeRequest { action, version } = request.into_inner();
        let action = DowngradeAction::try_from(action).map_err(|_| Error::UnknownMethod);
        let cluster = self.version.cluster_during(&instance.downgrade().await?);
        let target = match action {
            Ok(DowngradeAction::Cancel) => Ok(String::new()),
            _ => downgrade_target(cluster, &version),
        };
        // Pass validation errors along so that the permission check comes first.
        instance.change_downgrade(action, target).await?;
        Ok(Response::new(DowngradeResponse {
            header: Some(instance.header()),
            version: cluster.minor_release(),
        }))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::{Instance, Options};
    use crate::store::{Store, memory::Memory};
    use futures_util::StreamExt;
    use std::sync::Arc;
    use tokio::sync::Semaphore;

    #[tokio::test(start_paused = true)]
    async fn stalled_snapshot_releases_its_slot() {
        let options = Options {
            request_timeout: 2 * SNAPSHOT_SEND_TIMEOUT,
            snapshots: Arc::new(Semaphore::new(1)),
            ..Options::default()
        };
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", options).await.unwrap();
        let put = PutRequest {
            key: "key".into(),
            // Larger than what is buffered before the client reads.
            value: vec![0; 2 * UNSENT_BLOBS_MAX * SNAPSHOT_BLOB_BYTES as usize].into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
        let take = async || instance.snapshot("3.7.0".to_owned()).await.unwrap();
        let (blobs, unsent) = mpsc::channel(UNSENT_BLOBS_MAX);
        tokio::spawn(send(take().await, "3.7.0".to_owned(), blobs));
        take().await;
        // The stalled client gets an error instead of a truncated snapshot.
        let taken: Vec<_> = ReceiverStream::new(unsent).collect().await;
        assert!(taken.last().unwrap().is_err());
        instance.close().await;
    }
}
