//! `etcdserverpb.Maintenance`.

use super::authenticate::{Authenticator, credentials};
use crate::advice::Details;
use crate::api::version::EtcdVersion;
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::instance::SHARED_NAME;
use crate::mvcc::keyspace::bump::clock_warning;
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::snapshot::{MASTER_KEY, OWN_KEYSPACE_HEADER, Part, WARNING_HEADER};
use crate::net::origin::Origin;
use crate::pb::etcdserverpb::downgrade_request::DowngradeAction;
use crate::pb::etcdserverpb::*;
use crate::store::raft::Summary;
use crate::store::{DISK_IS_FULL, FDB_IS_FULL, Store, StoreError};
use aws_lc_rs::digest;
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use prost::Message as _;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tonic::codegen::BoxStream;
use tonic::metadata::MetadataValue;
use tonic::{Request, Response, Status, async_trait};

/// How long `Status` waits for FoundationDB. It is shorter than a command's default timeout, so
/// that the operator learns that FoundationDB is unavailable before the command gives up.
const FDB_STATUS_TIMEOUT: Duration = Duration::from_secs(4);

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
fn signed_size(size: u64) -> i64 {
    i64::try_from(size).unwrap_or(i64::MAX)
}

/// How far a snapshot has been sent.
struct SnapshotProgress<S> {
    /// The parts that have not been sent yet.
    parts: S,
    /// The hash of the parts sent so far.
    hash: digest::Context,
    /// Whether the last part has been sent, so that only the hash remains.
    is_complete: bool,
}

/// Returns the messages of a snapshot: its parts, followed by their SHA-256 hash. A snapshot that
/// ends early ends with an error.
fn messages(
    parts: impl Stream<Item = Result<Part, Error>> + Send + 'static,
    version: String,
) -> BoxStream<SnapshotResponse> {
    let start = SnapshotProgress {
        parts: parts.boxed(),
        hash: digest::Context::new(&digest::SHA256),
        is_complete: false,
    };
    // Each step yields a blob with the number of bytes that remain, and the next state. That state
    // is `None` once the hash has been sent.
    let blobs = stream::try_unfold(Some(start), |state| async {
        let Some(SnapshotProgress {
            mut parts,
            mut hash,
            is_complete,
        }) = state
        else {
            return Ok(None);
        };
        if is_complete {
            let hash = Bytes::copy_from_slice(hash.finish().as_ref());
            return Ok(Some(((hash, 0), None)));
        }

        let Part {
            bytes,
            remaining_bytes,
        } = parts.next().await.unwrap_or(Err(Error::Stopped))?;
        hash.update(&bytes);
        let state = SnapshotProgress {
            parts,
            hash,
            is_complete: remaining_bytes == 0,
        };
        Ok::<_, Error>(Some(((bytes, remaining_bytes), Some(state))))
    });

    Box::pin(blobs.map(move |blob| {
        let (blob, remaining_bytes) = blob?;
        Ok(SnapshotResponse {
            remaining_bytes,
            blob,
            version: version.clone(),
            header: None,
        })
    }))
}

/// Adds the summary of a Raft member to the headers of `response`. A tenant gets no warnings.
fn add_summary(instance: &Instance, response: &mut Response<StatusResponse>) {
    let Some(mut summary) = instance.store().member().and_then(|raft| raft.summary()) else {
        return;
    };

    let warning = clock_warning(instance.state().revision, now_ms());
    summary.warnings.extend(warning);
    if instance.is_tenant() {
        summary.warnings.clear();
    }

    let header = MetadataValue::from_bytes(&summary.encode_to_vec());
    response.metadata_mut().insert_bin(Summary::HEADER, header);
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
        let instance = self
            .authenticator
            .open_even_without_leader(&request)
            .await?;
        // A measurement may end while the status is read, so this comes first.
        let is_usage_outdated = instance.store().is_usage_outdated();
        let status = match instance.store() {
            Store::Fdb(_) => timeout(FDB_STATUS_TIMEOUT, instance.status())
                .await
                .map_err(|_| {
                    let reason =
                        "FoundationDB does not respond, or is locked: run `status` in fdbcli";
                    Error::Store(StoreError::Unavailable(reason.into()))
                })??,
            _ => instance.status().await?,
        };

        let member_id = status.header.member_id;
        let is_other_server = |leader: &u64| *leader != member_id || instance.shares_name();
        let leader = if status.leadership.leads() {
            member_id
        } else {
            // Do not report this server as the leader if its leadership has expired unnoticed.
            status
                .leadership
                .leader
                .filter(is_other_server)
                .unwrap_or(0)
        };

        let no_leader = (leader == 0).then(|| Error::NoLeader.to_string());
        let is_disk_hung = instance
            .store()
            .member()
            .is_some_and(|raft| raft.is_disk_hung());
        let management = instance.store().member().and_then(|raft| raft.management());
        let problem = management.and_then(|management| management.problem.lock().clone());
        let shortfall = management.and_then(|management| management.shortfall.lock().clone());

        let lacks_vote_or_leader = leader == 0 || status.progress.is_learner;
        let mut errors = Vec::from_iter(no_leader);
        let mut details = Details {
            release: Some(env!("CARGO_PKG_VERSION").to_owned()),
            has_old_layout: instance.store().has_old_layout(),
            is_usage_outdated,
            shared_room_bytes: instance.store().remote_room_bytes(),
            ..Details::default()
        };
        if lacks_vote_or_leader && let Some(problem) = problem {
            errors.push(problem.to_string());
            details.advice.extend(problem.advice().cloned());
        }
        if !instance.is_tenant() {
            errors.extend(shortfall);
        }
        errors.extend(status.alarms.iter().map(alarm_text));
        details.corruption = instance.store().corruption();
        errors.extend(details.corruption.clone());
        // A full store has no stored alarm, and its remedy differs from that of a quota.
        if instance.store().is_remote_full() {
            errors.push(FDB_IS_FULL.to_owned());
            details.full_store = Some(FDB_IS_FULL.to_owned());
        } else if instance.store().is_full() {
            errors.push(DISK_IS_FULL.to_owned());
            details.full_store = Some(DISK_IS_FULL.to_owned());
        }
        if is_disk_hung {
            errors.push("this member has a stalled disk".to_owned());
        }
        errors.extend(instance.standby_quota_error(&status));
        if instance.shares_name() {
            errors.push(SHARED_NAME.to_owned());
        }
        errors.extend(instance.obstacle());

        let mut response = Response::new(StatusResponse {
            version: self.version.to_string(),
            storage_version: self.version.cluster_during(&status.downgrade).to_string(),
            db_size: signed_size(status.usage.allocated_bytes),
            db_size_in_use: signed_size(status.usage.live_bytes),
            // Clients know 0 from etcd before 3.6, which reports no quota.
            db_size_quota: status.quota_bytes.map_or(0, signed_size),
            leader,
            raft_index: status.progress.committed,
            raft_applied_index: status.progress.applied,
            raft_term: status.header.raft_term,
            errors,
            is_learner: status.progress.is_learner,
            downgrade_info: Some(status.downgrade),
            header: Some(status.header),
        });

        if request.metadata().contains_key(Summary::HEADER) {
            add_summary(&instance, &mut response);
            details.add_to(response.metadata_mut());
        }
        Ok(response)
    }

    async fn defragment(
        &self,
        request: Request<DefragmentRequest>,
    ) -> Result<Response<DefragmentResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let audit_entry = json!({"action": "defragment"});
        let response = instance.audited(audit_entry, instance.defragment()).await?;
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
        let instance = self
            .authenticator
            .open_even_without_leader(&request)
            .await?;
        let origin = request.extensions().get::<Arc<Origin>>();
        let has_selected_none = origin.is_some_and(|origin| origin.selected().is_none());
        if !request.metadata().contains_key(OWN_KEYSPACE_HEADER) {
            if self.authenticator.is_for_operators() && has_selected_none {
                refuse_omitted_tenants(&instance).await?;
            }
            refuse_omitted_groups(&instance).await?;
        }

        let version = self.version.cluster_during(&instance.downgrade().await?);
        let credentials = credentials(request.metadata(), request.extensions());
        let operation = instance.stream_snapshot(version.storage().to_string(), &credentials);
        let audit_entry = json!({"action": "snapshot"});
        let (parts, warning) = instance.audited(audit_entry, operation).await?;

        let mut response = Response::new(messages(parts, version.to_string()));
        if let Some(warning) = warning.and_then(|text| text.parse().ok()) {
            response.metadata_mut().insert(WARNING_HEADER, warning);
        }
        Ok(response)
    }

    async fn move_leader(
        &self,
        request: Request<MoveLeaderRequest>,
    ) -> Result<Response<MoveLeaderResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let target = request.into_inner().target_id;
        let audit_entry = json!({"action": "move_leader", "member": format!("{target:x}")});
        instance
            .audited(audit_entry, instance.move_leader(target))
            .await?;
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

        // `action` and `target` may be errors. `change_downgrade` returns them only after its
        // permission check, so that a caller without permission gets that error first.
        instance.change_downgrade(action, target).await?;
        Ok(Response::new(DowngradeResponse {
            header: Some(instance.header()),
            version: cluster.minor_release(),
        }))
    }
}

/// Fails if the server has tenants. The snapshot of an operator who has named no instance would
/// hold only the server's own, but may be meant as a backup of the whole server.
async fn refuse_omitted_tenants(own: &Instance) -> Result<(), Status> {
    let instances = own.store().known_instances().await.map_err(Error::from)?;
    // The list includes the server's own instance.
    if instances.len() > 1 {
        return Err(partial_snapshot("the tenants"));
    }
    Ok(())
}

/// Fails if the instance is the master of a sharded service.
async fn refuse_omitted_groups(instance: &Instance) -> Result<(), Status> {
    let reader = KeyspaceReader {
        store: instance.store().clone(),
        layout: instance.layout().clone(),
    };
    if reader.has_key(MASTER_KEY).await? {
        return Err(partial_snapshot(
            "the keys of this master's sharded service",
        ));
    }
    Ok(())
}

fn partial_snapshot(omitted: &str) -> Status {
    Status::failed_precondition(format!(
        "kvtool: the snapshot would leave out {omitted}: use `kvtool snapshot save`, which saves \
         everything, or only this keyspace with --own-keyspace"
    ))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::Options;
    use crate::store::{Store, memory::Memory};
    use tokio::sync::Semaphore;

    #[tokio::test(start_paused = true)]
    async fn snapshot_waits_in_line_until_a_stalled_one_is_aborted() {
        let options = Options {
            snapshots: Arc::new(Semaphore::new(1)),
            ..Options::default()
        };
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", options).await.unwrap();
        let put = PutRequest {
            key: "key".into(),
            // Larger than what is buffered before the client reads.
            value: vec![0; 1 << 20].into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
        let take = async || {
            let credentials = crate::mvcc::auth::Credentials::default();
            let started = instance
                .stream_snapshot("3.7.0".to_owned(), &credentials)
                .await;
            let (parts, _) = started.unwrap();
            messages(parts, "3.7.0".to_owned())
        };
        let (stalled, next) = (take().await, take().await);
        let (next, stalled): (Vec<_>, Vec<_>) = (next.collect().await, stalled.collect().await);
        assert_eq!(next.last().unwrap().as_ref().unwrap().blob.len(), 32);
        // The stalled client gets an error instead of a truncated snapshot.
        assert!(stalled.last().unwrap().is_err());
        instance.close().await;
    }
}
