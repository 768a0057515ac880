//! `migrate --dry-run`: checks both sides and describes what a run would copy.

use crate::cli::commands::restore_target::{Target, check_target};
use crate::client::ServerKind;
use crate::mvcc::snapshot::copied_revision;
use crate::output::{bytes, or_dash, table};
use crate::pb::etcdserverpb::{AuthUserListRequest, StatusRequest};
use crate::server::settings::Backend;
use crate::store::disk::{check_room, spare_bytes};
use crate::store::local::FORMAT;
use crate::upstream::continuity::check_not_ahead;
use crate::upstream::{SourceError, Upstream};
use anyhow::{Context, Result};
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
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Method {
    Snapshot,
    Listing,
    Changes,
}

/// Returns the plan, or the error that a run would start with.
pub async fn make(
    source: &mut Upstream<'_>,
    backend: Backend,
    instance: String,
    anew: bool,
) -> Result<Plan> {
    check_target(&backend)?;
    let directory = std::path::absolute(backend.temp_dir())?;
    let revision = existing_copy(source, backend, instance).await?;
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
    let source_bytes = status.into_inner().db_size.max(0) as u64;
    // A dry run creates no directory, so the free space is that of its nearest existing ancestor.
    let existing = directory.ancestors().find(|ancestor| ancestor.exists());
    let disk = statvfs(existing.unwrap_or(&directory))?;
    if method != Method::Changes {
        check_room(&disk, source_bytes)
            .with_context(|| format!("the snapshot would not fit in {}", directory.display()))?;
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
        free_bytes: spare_bytes(&disk),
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

/// Returns the revision of an earlier run's copy, without creating a store.
async fn existing_copy(
    source: &Upstream<'_>,
    backend: Backend,
    instance: String,
) -> Result<Option<i64>> {
    if backend
        .directory()
        .is_some_and(|path| !path.join(FORMAT).exists())
    {
        return Ok(None);
    }

    let target = Target::open(backend, instance).await?;
    let revision = copied_revision(&target.store, &target.instance, source.cluster).await;
    // The store is declared complete, so that closing it does not remove it.
    let closed = target.close(true).await;
    let revision = revision?;
    closed.map(|()| revision)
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
