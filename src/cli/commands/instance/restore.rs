//! `kvtool instance restore`: uploads a snapshot, or a state of an archive, into a running cluster.
//!
//! Every source is first turned into a local snapshot file. The upload is one stream, whose first
//! message names the instance and has the options, and whose other messages carry the file. A
//! source that has all tenants has a *manifest*, which lists its tenants.

use super::connection::Common;
use super::unwrap_response;
use crate::cli::commands::all_tenants;
use crate::cli::commands::restore_target::warn_if_copied_database;
use crate::client::Transport;
use crate::client::tenant::tenants_client;
#[cfg(feature = "backup")]
use crate::copy::backup::{self, Archive, CredentialArgs, IdentityArgs, Target};
use crate::copy::upstream::tenants::{MANIFEST, Manifest, snapshot_of, some_of};
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::BUMP_MARGIN;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::output::progress;
use crate::pb::kvtool::admin::v1::RestoreTenantRequest;
use anyhow::{Context, Result, bail};
use clap::{ArgGroup, Args};
use futures_util::{StreamExt, stream};
use serde::Serialize;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use tonic::Status;

/// The size of one message of an upload.
const CHUNK_BYTES: u64 = 256 << 10;

/// Restore a tenant while the cluster is running
///
/// The server restores the data beside the instance and then replaces the instance in one step, so an
/// interrupted restore changes nothing. Other tenants keep working. The tenant's watchers are
/// cancelled, which makes Kubernetes reload its caches.
///
/// If the source has all tenants, the command takes the one with the same name, or the one that
/// --tenant names. The instance gets the CA that the source has recorded, and if it is new or empty
/// also the limits.
#[derive(Debug, Args)]
#[command(
    group = ArgGroup::new("source").required(true),
    group = ArgGroup::new("instances").required(true).args(["name", "all_tenants"]),
    after_help = "\
Examples:
  kvtool instance restore team-a --snapshot etcd.db
  kvtool instance restore team-a --backup s3://backups/fleet --at '10m ago' --replace
  kvtool instance restore team-a-old --tenant team-a --backup s3://backups/fleet --at 14:03
  kvtool instance restore --all-tenants --snapshot backups/monday

JSON and YAML fields:
  source, revision, keys, leases
  With --all-tenants: tenants (each with name, error and the fields above)"
)]
pub(super) struct RestoreArgs {
    /// The instance to create or replace
    name: Option<String>,
    /// Snapshot file, or a directory with the snapshots of all tenants
    #[arg(long, value_name = "PATH", group = "source")]
    snapshot: Option<PathBuf>,
    #[cfg(feature = "backup")]
    #[command(flatten)]
    backup: BackupArgs,
    /// Accept a snapshot file that has no integrity hash
    ///
    /// Use this to restore the database file of a stopped etcd.
    #[arg(long, requires = "snapshot")]
    skip_hash_check: bool,
    /// Discard the data of an instance that has been written to
    #[arg(long)]
    replace: bool,
    /// Raise the revision by at least this number, or keep it with 0
    ///
    /// By default, the new revision comes from the clock, so it exceeds those of earlier recoveries
    /// too. All history is marked as compacted. 0 keeps the revisions, unless an instance is replaced.
    #[arg(long, value_name = "REVISIONS", value_parser = clap::value_parser!(i64).range(0..=BUMP_MAX))]
    bump_revision: Option<i64>,
    /// Restore all tenants of the source
    ///
    /// A failure does not keep the command from the other instances.
    #[arg(long, conflicts_with = "tenant")]
    all_tenants: bool,
    #[command(flatten)]
    common: Common,
}

#[cfg(feature = "backup")]
#[derive(Debug, Args)]
struct BackupArgs {
    /// Archive of `kvtool backup run`
    #[arg(long, value_name = "URL", group = "source")]
    backup: Option<String>,
    /// Time or revision in the archive [default: latest]
    #[arg(long, value_name = "TIME", conflicts_with = "snapshot")]
    at: Option<Target>,
    /// Use only this timeline of the archive
    #[arg(long, value_name = "NUMBER", conflicts_with_all = ["snapshot", "all_tenants"])]
    timeline: Option<u64>,
    #[command(flatten)]
    identities: IdentityArgs,
    #[command(flatten)]
    credentials: CredentialArgs,
}

enum Source<'a> {
    Snapshot(&'a Path),
    #[cfg(feature = "backup")]
    Archive(Archive, &'a BackupArgs),
}

/// A snapshot that is ready for the upload.
struct Prepared {
    description: String,
    file: File,
    bytes: u64,
    /// The default of `--bump-revision` for this source.
    default_bump: i64,
    /// The time of the state, or `i64::MAX` if it is the latest of the source.
    time_ms: i64,
}

#[derive(Debug, Serialize)]
struct Report {
    source: String,
    revision: i64,
    keys: u64,
    leases: u64,
}

/// Restores one instance or all tenants. The server discards an instance's data only with
/// `--replace`.
pub(super) async fn run(args: RestoreArgs) -> Result<()> {
    let source = args.source()?;
    // The lock keeps the etcd that owns the file from starting until the restore ends.
    let etcd_lock = match &args.snapshot {
        Some(file) if args.skip_hash_check => crate::server::takeover::hold_stopped(file)?,
        _ => None,
    };

    let manifest = source.manifest().await?;
    let transport = args.common.connect().await?;
    // Restores the instance `name` from the source's tenant `from`, or from its only keyspace.
    let restore = async |name: &str, from: Option<&str>| {
        let recorded = from.and_then(|from| manifest.as_ref()?.tenants.get(from));
        let prepared = source.prepare(from, args.skip_hash_check).await?;
        if etcd_lock.is_none() {
            warn_if_copied_database(&prepared.file)?;
        }

        let first_message = RestoreTenantRequest {
            name: name.to_owned(),
            may_replace: args.replace,
            bump: args.bump_revision.unwrap_or(prepared.default_bump),
            is_default_bump: args.bump_revision.is_none(),
            settings: recorded.map(|recorded| recorded.at(prepared.time_ms).settings()),
            total_bytes: prepared.bytes,
            ..RestoreTenantRequest::default()
        };
        upload(transport.clone(), first_message, prepared).await
    };

    if let Some(name) = &args.name {
        // The data comes from the tenant that --tenant names, or else from the one with the same
        // name. A source without tenants has only one keyspace.
        let has_name = manifest.is_some() || source.has_tenant(name).await?;
        let from = args.common.tenant().or(has_name.then_some(name.as_str()));
        let report = restore(name, from).await?;
        return args.common.output.print(&report, draw);
    }

    let Some(manifest) = manifest.clone() else {
        bail!(UsageError::new(format!(
            "the source has no {MANIFEST}, so it has only one keyspace: name the instance to restore"
        )));
    };
    let manifest = restorable_tenants(manifest, source.time_ms()?)?;
    let restore_one = async |name: &str| Ok((restore(name, Some(name)).await?, Ok(())));
    all_tenants::each(&manifest, &args.common.output, draw, restore_one).await
}

/// Leaves out the server's own instance, and the tenants that did not exist at `time_ms`.
fn restorable_tenants(manifest: Manifest, time_ms: i64) -> Result<Manifest> {
    let mut manifest = manifest.at(time_ms)?;
    let own = manifest
        .tenants
        .extract_if(.., |_, recorded| recorded.is_own);
    for (name, _) in own {
        progress::note(format_args!(
            "{} is left out, because it is the server's own instance: if it had data, `kvtool \
             snapshot restore` restores it",
            some_of(&[name])
        ));
    }
    Ok(manifest)
}

impl RestoreArgs {
    fn source(&self) -> Result<Source<'_>> {
        #[cfg(feature = "backup")]
        if let Some(url) = &self.backup.backup {
            let archive = Archive::open(url, self.backup.credentials)?;
            return Ok(Source::Archive(archive, &self.backup));
        }
        Ok(Source::Snapshot(
            self.snapshot.as_deref().context("there is no source")?,
        ))
    }
}

impl Source<'_> {
    async fn manifest(&self) -> Result<Option<Manifest>> {
        match self {
            Self::Snapshot(path) if !path.is_dir() => Ok(None),
            Self::Snapshot(directory) => Manifest::read(directory).map(Some),
            #[cfg(feature = "backup")]
            Self::Archive(archive, _) => archive.manifest().await,
        }
    }

    /// Returns whether a backup with `--tenant` has written to the source.
    #[cfg_attr(not(feature = "backup"), allow(unused_variables))]
    async fn has_tenant(&self, name: &str) -> Result<bool> {
        match self {
            Self::Snapshot(_) => Ok(false),
            #[cfg(feature = "backup")]
            Self::Archive(archive, _) => archive.of_tenant(Some(name)).has_instance().await,
        }
    }

    /// Returns the time to which all tenants are restored, or `i64::MAX` for their latest state.
    fn time_ms(&self) -> Result<i64> {
        #[cfg(feature = "backup")]
        if let Self::Archive(_, args) = self {
            return Ok(args.at.unwrap_or_default().time_of_tenants()?);
        }
        Ok(i64::MAX)
    }

    /// Returns the snapshot of the source, or that of one `tenant` in it. This can take long: a
    /// state of an archive is first restored into a temporary file.
    async fn prepare(&self, tenant: Option<&str>, skip_hash_check: bool) -> Result<Prepared> {
        match self {
            Self::Snapshot(path) => {
                let in_directory = tenant.map(|name| snapshot_of(path, name));
                let path = in_directory.unwrap_or(path.to_path_buf());
                let description = path.display().to_string();
                let open_task = crate::runtime::task::spawn_blocking(move || {
                    crate::copy::upstream::snapshot::open(&path, skip_hash_check)
                });
                let (_, bytes, file) = open_task.await??;
                Ok(Prepared {
                    description,
                    file,
                    bytes,
                    default_bump: BUMP_MARGIN,
                    time_ms: i64::MAX,
                })
            }
            #[cfg(feature = "backup")]
            Self::Archive(archive, args) => {
                let archive = archive.of_tenant(tenant);
                let target = args.at.unwrap_or_default();
                let file = crate::files::input::TemporaryFile::new(Path::new(""))?.file;
                let identities = args.identities.load()?;
                let output = file.try_clone()?;

                let restored =
                    backup::restore::restore(archive, identities, args.timeline, target, output);
                let restored = restored.await?;
                let time_ms = match (target.time_of_tenants(), args.timeline) {
                    (Ok(time_ms), None) => time_ms,
                    _ => restored.time.millis(),
                };
                Ok(Prepared {
                    description: restored.to_string(),
                    bytes: crate::copy::upstream::snapshot::database(&file)?.1,
                    default_bump: restored.bump_revision,
                    time_ms,
                    file,
                })
            }
        }
    }
}

async fn upload(
    transport: Transport,
    first_message: RestoreTenantRequest,
    prepared: Prepared,
) -> Result<Report> {
    let Prepared {
        description,
        file,
        bytes,
        ..
    } = prepared;
    let name = some_of(&[&first_message.name]);
    let may_replace = first_message.may_replace;
    let bar = progress::sized("uploading");
    let chunk_bar = bar.clone();

    // The stream of requests cannot carry an error, so a failed read ends it early. The first
    // message has announced the size, so the server then refuses the snapshot as too short.
    let chunks = (0..bytes)
        .step_by(CHUNK_BYTES as usize)
        .map_while(move |offset| {
            let mut blob = vec![0; CHUNK_BYTES.min(bytes - offset) as usize];
            file.read_exact_at(&mut blob, offset)
                .inspect_err(|error| progress::warn(error))
                .ok()?;
            progress::advance(&chunk_bar, offset + blob.len() as u64, bytes);
            if chunk_bar.position() == bytes {
                chunk_bar.set_message("restoring");
            }
            Some(RestoreTenantRequest {
                blob: blob.into(),
                ..RestoreTenantRequest::default()
            })
        });

    let messages = stream::iter([first_message]).chain(stream::iter(chunks));
    let response = tenants_client(transport).restore_tenant(messages).await;
    bar.finish_and_clear();

    // Other refusals have the same code, so the advice does not claim that the instance has data.
    let may_have_data = |status: &Status| status.code() == Error::InstanceExists.code();
    let failure_context = if !may_replace && response.as_ref().is_err_and(may_have_data) {
        format!(
            "{name} was not changed (if it has data, save a snapshot of it, and add --replace to \
             discard that)"
        )
    } else {
        format!("{name} was not changed")
    };
    let restored = unwrap_response(response, &failure_context)?;
    Ok(Report {
        source: description,
        revision: restored.revision,
        keys: restored.keys,
        leases: restored.leases,
    })
}

fn draw(report: &Report) -> String {
    let Report {
        source,
        revision,
        keys,
        leases,
    } = report;
    format!(
        "restored {keys} keys and {leases} leases from {source}; the revision is now {revision}"
    )
}
