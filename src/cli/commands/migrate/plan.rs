//! `migrate --dry-run`: checks both sides and describes what a run would copy.

use super::catch_up::with_remedy;
use super::{MigrateArgs, connect};
use crate::cli::commands::restore_target::{Target, check_target, inspect};
use crate::client::{Dialer, ServerKind};
use crate::copy::upstream::continuity::check_not_ahead;
use crate::copy::upstream::{SourceError, Upstream};
use crate::mvcc::snapshot::copied_revision;
use crate::output::{bytes, or_dash, table};
use crate::pb::etcdserverpb::{AuthUserListRequest, StatusRequest};
use crate::server::settings::Backend;
use crate::store::disk::{check_room, spare_bytes};
use crate::store::local::{FORMAT, RESTORE_SPARE_BYTES};
use anyhow::{Context, Result, ensure};
use rustix::fs::statvfs;
use serde::Serialize;
use tonic::Code;

/// What a run would do.
#[derive(Debug, Serialize)]
pub struct Plan {
    dry_run: bool,
    endpoint: String,
    method: Method,
    revision: Option<i64>,
    source_revision: i64,
    keys: u64,
    leases: Option<usize>,
    source_bytes: u64,
    free_bytes: Option<u64>,
    /// The estimated space that the copy keeps.
    #[serde(skip)]
    pub copy_bytes: u64,
}

/// What the target has now.
#[derive(Default)]
struct Existing {
    /// The revision of an earlier run's copy.
    revision: Option<i64>,
    /// The free space of FoundationDB, if that is the target and reports it.
    remote_room_bytes: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Method {
    Snapshot,
    Listing,
    Changes,
}

/// Returns the plan, or the error that a run would start with. The copies of earlier tenants would
/// take `planned_bytes` of the target.
pub async fn make(
    args: &MigrateArgs,
    dialer: &Dialer,
    (backend, instance): (Backend, String),
    planned_bytes: u64,
) -> Result<Plan> {
    let mut source = connect(dialer).await?;
    let plan = make_for(&mut source, backend, instance, args.anew, planned_bytes);
    plan.await.map_err(with_remedy)
}

async fn make_for(
    source: &mut Upstream<'_>,
    backend: Backend,
    instance: String,
    anew: bool,
    planned_bytes: u64,
) -> Result<Plan> {
    check_target(&backend)?;
    let directory = std::path::absolute(backend.temp_dir())?;
    let is_remote = backend.directory().is_none();
    let existing = inspect_target(source, backend, instance).await?;
    let revision = existing.revision;
    let source_revision = source.revision().await?;

    let first_method = if source.known_kind() == Some(ServerKind::Kine) {
        Method::Listing
    } else {
        Method::Snapshot
    };
    let method = match revision {
        None => first_method,
        Some(copied) => {
            check_not_ahead(copied, source_revision)?;
            if !source.has_compacted(copied).await? {
                Method::Changes
            } else if anew {
                first_method
            } else {
                return Err(SourceError::HistoryGone(copied).into());
            }
        }
    };

    if method == Method::Snapshot {
        check_may_save_snapshot(source).await?;
    }

    let request = source.client.request(StatusRequest {});
    let status = source.client.maintenance.status(request).await?;
    let status = status.into_inner();
    let source_bytes = status.db_size.max(0) as u64;
    // The snapshot has the free pages of the source's database too, and the copy does not.
    let copy_bytes = match status.db_size_in_use {
        _ if method == Method::Changes => 0,
        used_bytes @ 1.. => used_bytes as u64,
        _ => source_bytes,
    };
    let stored_bytes = planned_bytes + copy_bytes;

    // A dry run creates no directory, so the free space is that of its nearest existing ancestor.
    let ancestor = directory.ancestors().find(|ancestor| ancestor.exists());
    let disk = statvfs(ancestor.unwrap_or(&directory))?;
    let (free_bytes, disk_bytes) = if is_remote {
        (existing.remote_room_bytes, source_bytes)
    } else {
        // The snapshot stays on the same disk until the copy is complete.
        let merge_bytes = copy_bytes.min(RESTORE_SPARE_BYTES);
        (
            spare_bytes(&disk),
            source_bytes + stored_bytes + merge_bytes,
        )
    };

    if method != Method::Changes {
        check_room(&disk, disk_bytes)
            .with_context(|| format!("the data would not fit in {}", directory.display()))?;
        if let Some(room_bytes) = existing.remote_room_bytes {
            ensure!(
                stored_bytes <= room_bytes,
                "the source has {} of data, but FoundationDB has space for only {}",
                bytes(stored_bytes),
                bytes(room_bytes)
            );
        }
    }

    Ok(Plan {
        dry_run: true,
        endpoint: source.client.url().to_owned(),
        method,
        revision,
        source_revision,
        keys: source.scan(source_revision).await?.count().await?,
        leases: source.lease_ids().await?.map(|ids| ids.len()),
        source_bytes,
        free_bytes,
        copy_bytes,
    })
}

/// Fails if the source would deny a snapshot. Listing the users needs the same role, and is cheap.
async fn check_may_save_snapshot(source: &mut Upstream<'_>) -> Result<()> {
    let request = source.client.request(AuthUserListRequest {});
    match source.client.auth.user_list(request).await {
        Err(status) if status.code() == Code::PermissionDenied => {
            Err(status).context("the user of a migration needs the root role")
        }
        _ => Ok(()),
    }
}

/// Reads the target, without creating a store.
async fn inspect_target(
    source: &Upstream<'_>,
    backend: Backend,
    instance: String,
) -> Result<Existing> {
    if backend
        .directory()
        .is_some_and(|path| !path.join(FORMAT).exists())
    {
        return Ok(Existing::default());
    }

    if let Some(store) = inspect(&backend).await? {
        return Ok(Existing {
            revision: copied_revision(&store, &instance, source.cluster).await?,
            remote_room_bytes: None,
        });
    }

    let target = Target::open(backend, instance).await?;
    let revision = copied_revision(&target.store, &target.instance, source.cluster).await;
    let remote_room_bytes = target.remote_room_bytes().await;
    // The store is declared complete, so that closing it does not remove it.
    let closed = target.close(true).await;
    let revision = revision?;
    closed.map(|()| Existing {
        revision,
        remote_room_bytes,
    })
}

/// Formats a plan for people.
pub fn draw(plan: &Plan) -> String {
    let what = match plan.method {
        Method::Snapshot => "a snapshot".to_owned(),
        Method::Listing => "the live keys, without their history".to_owned(),
        Method::Changes => {
            let copied = plan.revision.unwrap_or_default();
            format!(
                "the {} revisions after {copied}",
                plan.source_revision - copied
            )
        }
    };

    let columns = [
        "SOURCE",
        "REVISION",
        "KEYS",
        "LEASES",
        "DB SIZE",
        "FREE SPACE",
    ];
    let mut source = table(&columns, &columns[1..]);
    source.add_row([
        plan.endpoint.clone(),
        plan.source_revision.to_string(),
        plan.keys.to_string(),
        or_dash(plan.leases.map(|count| count.to_string())),
        bytes(plan.source_bytes),
        or_dash(plan.free_bytes.map(bytes)),
    ]);
    format!("would copy {what}; nothing was changed\n{}", source.draw())
}
