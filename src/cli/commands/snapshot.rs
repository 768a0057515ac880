//! `kvtool snapshot`: saves, inspects and restores snapshots in etcd's file format.

mod stopped;

use super::all_tenants::{self, AllTenantsArgs};
use super::restore_target::{Target, TargetArgs};
use crate::bolt::{BoltError, Database};
use crate::cli::{interrupted, interruptible};
use crate::client::endpoint::ClientArgs;
use crate::client::{Client, Dialer, ServerKind, survey, tenant};
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::{clock_warning, recovery_term};
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::{BLOB_THRESHOLD_BYTES, COMPRESSED_FORMAT};
use crate::mvcc::snapshot::{BUMP_MAX, Bump, Restored, has_copy};
use crate::output::encoding::shell_word;
use crate::output::{OutputArgs, progress};
use crate::pb::mvccpb::KeyValue;
use crate::server::member;
use crate::server::settings::{Backend, InitialMembers, InitialMembersArgs};
use crate::server::takeover::{check_space_in, hold_stopped};
use crate::source::EndpointsFlag;
use crate::store::raft::bootstrap_in_term;
use crate::upstream::snapshot::{download, open};
use crate::upstream::tenants::{MANIFEST, Manifest, list_available, path_of, warn_of_others};
use anyhow::{Context, Result, bail};
use aws_lc_rs::digest;
use clap::{Args, Subcommand};
use prost::Message;
use serde::Serialize;
use std::collections::HashSet;
use std::fs::{DirBuilder, File};
use std::io::{Read, Seek, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tempfile::NamedTempFile;

/// The read buffer size.
const CHUNK_BYTES: usize = 1 << 20;
/// How long an interrupted restore may take to remove its partial output.
pub(super) const REMOVAL_GRACE: Duration = Duration::from_secs(60);

/// Save, inspect and restore snapshots
///
/// Snapshots use etcd's file format: etcdutl can restore kvtool's snapshots, and kvtool can restore
/// etcd's. A snapshot contains keys and their history, leases, alarms, users and roles, but not
/// cluster members.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot save backup.db
  kvtool snapshot status backup.db
  kvtool snapshot restore backup.db --data-dir data --bump-revision 1000000000 --mark-compacted")]
pub struct SnapshotArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Save(Box<SaveArgs>),
    Status(StatusArgs),
    Restore(Box<RestoreArgs>),
}

/// Save a snapshot of a server or of its data directory
///
/// A member without a quorum gives its own copy of the data, with a warning.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot save backup.db
  kvtool snapshot save backup.db.gz --endpoints http://10.0.0.5:2379
  kvtool snapshot save backups/monday --all-tenants
  kvtool snapshot save last.db --data-dir /var/lib/kvtool

JSON and YAML fields:
  file, total_size (bytes), etcd_quota_bytes (the least --quota-backend-bytes to give an etcd
  that is restored from it), warning (only if the snapshot may lack the latest writes)
  With --all-tenants: tenants (each with name, error and the fields above)")]
struct SaveArgs {
    /// Output file, created only when the snapshot is complete
    ///
    /// A name that ends in .gz or .zst gets a compressed file, which etcdutl cannot read directly.
    /// With --all-tenants, this is a directory. It gets a snapshot of each instance, and their limits.
    file: PathBuf,
    /// Read the data directory of a stopped kvtool
    ///
    /// The snapshot includes the committed writes that are only in the log. The directory is not
    /// modified. Its logs are copied to TMPDIR while they are read.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, conflicts_with = "all_tenants")]
    data_dir: Option<PathBuf>,
    /// Instance to read in --data-dir [default: `default`, or the only one]
    #[arg(long, value_name = "NAME", requires = "data_dir")]
    instance: Option<String>,
    #[command(flatten)]
    endpoints_flag: EndpointsFlag,
    #[command(flatten)]
    all: AllTenantsArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// Show the hash, revision and size of a snapshot
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot status backup.db -o json

JSON and YAML fields:
  hash (of all records, as etcdutl computes it), revision, total_keys (live keys),
  total_size (bytes), version (storage version), etcd_quota_bytes (the least
  --quota-backend-bytes to give an etcd that is restored from it)")]
struct StatusArgs {
    /// Snapshot file or - for stdin, plain or in gzip, zstd or zip
    file: PathBuf,
    #[command(flatten)]
    output: OutputArgs,
}

/// Restore a snapshot to a new keyspace
///
/// The target must be empty: a new data directory, or a new instance on FoundationDB. By default,
/// the directory becomes a single-member cluster: start it with `kvtool serve` and add other
/// members. To restore a whole cluster instead, list all members in --initial-cluster and restore
/// the same file for each of them.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot restore backup.db --data-dir /var/lib/kvtool --name a \\
      --bump-revision 1000000000 --mark-compacted \\
      --initial-advertise-peer-urls http://10.0.0.5:2380 \\
      --initial-cluster a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
  kvtool snapshot restore backup.db --store fdb --instance prod \\
      --bump-revision 1000000000 --mark-compacted

Only a move that loses no write, such as that of a stopped etcd, needs no bump:
  kvtool snapshot restore /var/lib/etcd/member/snap/db --skip-hash-check --data-dir /var/lib/kvtool

JSON and YAML fields:
  revision, compacted (-1 if never), keys (live keys), changes, leases")]
struct RestoreArgs {
    /// Snapshot file or - for stdin, plain or in gzip, zstd or zip
    file: PathBuf,
    /// Accept a file that has no integrity hash
    ///
    /// Use this to restore the database file of a stopped etcd.
    #[arg(long)]
    skip_hash_check: bool,
    /// Raise the revision by at least this number
    ///
    /// Use 1000000000. The new revision comes from the clock, so it also exceeds those of earlier
    /// recoveries. The first start reads that clock, so the printed revision is a minimum. 0 keeps the
    /// revisions, which is safe only if no client has seen a later one. Requires --mark-compacted.
    #[arg(long, value_name = "REVISIONS", default_value_t = 0, value_parser = clap::value_parser!(i64).range(0..=BUMP_MAX), requires = "mark_compacted")]
    bump_revision: i64,
    /// Mark all earlier revisions as compacted
    ///
    /// This forces clients to reload their caches. Requires --bump-revision.
    #[arg(long, requires = "bump_revision")]
    mark_compacted: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    initial_members: InitialMembersArgs,
}

pub(crate) async fn run(args: SnapshotArgs) -> Result<()> {
    match args.action {
        Action::Save(args) => interruptible(save(&args)).await,
        Action::Status(args) => {
            let status_task = crate::runtime::task::spawn_blocking(move || status(&args));
            interruptible(async { status_task.await? }).await
        }
        Action::Restore(args) => restore_file(*args, interrupted(REMOVAL_GRACE)).await,
    }
}

/// Returns a temporary file next to `output`, and the path that it must get once it is complete.
pub(super) fn create_output(output: &Path) -> Result<(NamedTempFile, PathBuf)> {
    let shown = output.display();

    // The snapshot replaces the existing file, following symlinks, but must not replace a device.
    let path = output.canonicalize().unwrap_or(output.to_owned());
    if path.exists() && !path.is_file() {
        return Err(UsageError::new(format!("{shown} is not a regular file")).into());
    }

    let directory = match path.parent() {
        Some(directory) if directory != Path::new("") => directory,
        _ => Path::new("."),
    };
    let created = NamedTempFile::new_in(directory);
    let file =
        created.with_context(|| format!("cannot create a temporary file next to {shown}"))?;
    Ok((file, path))
}

#[derive(Debug, Serialize)]
struct Saved {
    file: String,
    total_size: u64,
    etcd_quota_bytes: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

/// Returns a quota under which etcd can still write after it has restored a snapshot of `bytes`.
///
/// kvtool's quota counts compressed values, so the same number may be far too small for etcd. The
/// result is 1.5 times the size, rounded up to a multiple of 64 MiB: 100 MiB gives 192 MiB.
fn etcd_quota(bytes: u64) -> u64 {
    (bytes + bytes / 2).next_multiple_of(64 << 20)
}

fn note_quota(quota: u64) {
    progress::note(format_args!(
        "to restore the snapshot to etcd, --quota-backend-bytes should be at least {quota} ({}; \
         etcd's default is 2 GiB)",
        crate::output::bytes(quota)
    ));
}

fn draw_saved(saved: &Saved) -> String {
    format!("saved {}", saved.file)
}

async fn save(args: &SaveArgs) -> Result<()> {
    if let Some(directory) = &args.data_dir {
        return save_data_dir(args, directory).await;
    }
    if args.all.is_set()? {
        return save_all_tenants(args).await;
    }

    let saved = save_from_server(&args.file, &args.client).await?;
    args.output.print(&saved, draw_saved)
}

async fn save_data_dir(args: &SaveArgs, directory: &Path) -> Result<()> {
    if args.endpoints_flag.0 || tenant::selected().is_some() {
        bail!(UsageError::new(
            "--data-dir conflicts with --endpoints and --tenant: give one source"
        ));
    }

    let write = async |file| {
        stopped::save(directory, args.instance.as_deref(), file)
            .await
            .with_context(|| format!("{} was not saved", args.file.display()))
    };
    let saved = save_with(&args.file, write).await?;

    note_quota(saved.etcd_quota_bytes);
    args.output.print(&saved, draw_saved)
}

/// Saves a manifest, and a snapshot of each instance that it lists.
///
/// The directory must be new or empty, so that the snapshots of two runs do not get mixed.
async fn save_all_tenants(args: &SaveArgs) -> Result<()> {
    let manifest = Manifest::of(&list_available(&Client::connect(&args.client).await?).await?);

    let directory = &args.file;
    let shown = directory.display();
    if directory.exists() && !is_empty_directory(directory) {
        bail!(UsageError::new(format!(
            "{shown} is not a new or empty directory: choose another one"
        )));
    }
    write_manifest(directory, &manifest).with_context(|| format!("cannot write {shown}"))?;

    let save_one = async |name: &str| {
        let file = directory.join(path_of(name) + ".db");
        let saved = save_from_server(&file, &args.client).await?;
        Ok((saved, Ok(())))
    };
    all_tenants::each(&manifest, &args.output, draw_saved, save_one).await
}

fn is_empty_directory(path: &Path) -> bool {
    path.read_dir()
        .is_ok_and(|mut entries| entries.next().is_none())
}

/// Creates the directories for the snapshots of all tenants, and writes the manifest.
fn write_manifest(directory: &Path, manifest: &Manifest) -> Result<()> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(directory.join(path_of("")))?;

    let mut file = File::create(directory.join(MANIFEST))?;
    file.write_all(manifest.encode()?.as_bytes())?;
    Ok(file.sync_all()?)
}

async fn save_from_server(output: &Path, client: &ClientArgs) -> Result<Saved> {
    let shown = output.display();

    // Ctrl-C at the password prompt kills the process, which would leave a temporary file behind.
    // So the dialer, which shows that prompt, is created before the file.
    let dialer = Dialer::new(client)?;

    let write = async |file: File| {
        let client = dialer.connect().await?;
        warn_of_others(&dialer, &client, true).await?;
        let saved = download(&client, file.try_clone()?, crate::store::disk::check_fit).await;
        let server_warning = saved.with_context(|| format!("{shown} was not saved"))?;

        // The snapshot is complete, so it is kept even if the server no longer responds.
        let Ok(server) = survey::Reached::over(client).await else {
            return Ok(server_warning);
        };

        // This command often runs as a scheduled job, which should print no routine notes. So the
        // quota is mentioned only if the snapshot of a kvtool server exceeds that server's quota,
        // because an etcd with the same setting would then refuse writes after a restore.
        let bytes = file.metadata()?.len();
        let quota = server.status.db_size_quota;
        let exceeds_quota = quota > 0 && quota < bytes as i64;
        if exceeds_quota && !server.client.lacks_kvtool_services().await {
            note_quota(etcd_quota(bytes));
        }

        Ok(warn_if_outdated(&dialer, &server, server_warning).await)
    };
    save_with(output, write).await
}

/// Returns the warning for a snapshot of `server` that may lack the latest writes.
///
/// The first of these that exists is chosen:
///
/// 1. A warning that names a member with newer data.
/// 2. The warning that the server has sent with the snapshot, which is not printed again.
/// 3. A reason from the server's status.
async fn warn_if_outdated(
    dialer: &Dialer,
    server: &survey::Reached,
    server_warning: Option<String>,
) -> Option<String> {
    if let Some(newer) = Box::pin(survey::newer_than(dialer, server)).await {
        let warning = format!(
            "the snapshot lacks the latest writes: another member has revision {}, so save one \
             with --endpoints {}",
            newer.revision(),
            shell_word(newer.client.url())
        );
        progress::warn(&warning);
        return Some(warning);
    }

    if server_warning.is_some() {
        return server_warning;
    }

    let reason = why_outdated(server).await?;
    let warning = format!("the snapshot may lack the latest writes, because {reason}");
    progress::warn(&warning);
    Some(warning)
}

/// Returns why the data of a server that has sent no warning may be old.
async fn why_outdated(server: &survey::Reached) -> Option<&'static str> {
    let needs_leader = ServerKind::from_cluster_id(server.id.cluster) != Some(ServerKind::Kine);
    if needs_leader && server.role() == survey::Role::Leaderless {
        return Some("the member has no leader");
    }
    if server.alarms().any(|alarm| alarm == "CORRUPT") {
        return Some("the CORRUPT alarm is active, as it is after a switch to a standby");
    }

    let standby = server.client.standby_status().await.ok()??;
    let is_failing = !standby.errors.is_empty() && !standby.record?.is_promoted();
    is_failing.then_some("the standby has an error, which `kvtool status` shows")
}

/// Creates `output` from what `write` puts into a temporary file. `write` may return a warning.
///
/// An existing file is replaced only in the last step, so it survives a failure to write or to
/// compress the new one.
async fn save_with(
    output: &Path,
    write: impl AsyncFnOnce(File) -> Result<Option<String>>,
) -> Result<Saved> {
    let shown = output.display();
    let (mut file, path) = create_output(output)?;
    let warning = write(file.reopen()?).await?;
    let etcd_quota_bytes = etcd_quota(file.as_file().metadata()?.len());

    if let Some(compression) = Compression::for_file(output) {
        let plain = file.reopen()?;
        file = create_output(output)?.0;
        let compressed = file.reopen()?;
        let compress_task = crate::runtime::task::spawn_blocking(move || {
            compress(&plain, &compressed, compression)
        });
        compress_task
            .await?
            .with_context(|| format!("cannot compress {shown}"))?;
    }

    file.persist(&path)
        .with_context(|| format!("cannot write {shown}"))?;
    Ok(Saved {
        file: shown.to_string(),
        total_size: path.metadata()?.len(),
        etcd_quota_bytes,
        warning,
    })
}

#[derive(Clone, Copy)]
enum Compression {
    Gzip,
    Zstd,
}

impl Compression {
    /// Returns the compression that the name of a file asks for.
    fn for_file(path: &Path) -> Option<Self> {
        match path.extension()?.to_str()? {
            "gz" => Some(Self::Gzip),
            "zst" => Some(Self::Zstd),
            _ => None,
        }
    }
}

/// Compresses a file. This blocks.
fn compress(plain: &File, compressed: &File, compression: Compression) -> std::io::Result<()> {
    let bar = progress::sized("compressing");
    let bytes = plain.metadata()?.len();
    crate::store::disk::check_fit(&rustix::fs::fstatvfs(compressed)?, bytes)?;
    bar.set_length(bytes);

    match compression {
        Compression::Gzip => {
            let mut encoder =
                flate2::write::GzEncoder::new(compressed, flate2::Compression::default());
            std::io::copy(&mut bar.wrap_read(plain), &mut encoder)?;
            encoder.finish()?;
        }
        Compression::Zstd => zstd::stream::copy_encode(bar.wrap_read(plain), compressed, 0)?,
    }
    compressed.sync_all()
}

#[derive(Debug, Serialize)]
struct Status {
    hash: u32,
    revision: i64,
    total_keys: usize,
    total_size: u64,
    version: String,
    etcd_quota_bytes: u64,
}

fn status(args: &StatusArgs) -> Result<()> {
    let (database, bytes, _) = open(&args.file, true)?;
    let mut status = Status {
        hash: 0,
        revision: 0,
        total_keys: 0,
        total_size: bytes,
        etcd_quota_bytes: etcd_quota(bytes),
        version: String::new(),
    };

    // The bucket `key` is the history, sorted by revision. So its last record has the snapshot's
    // revision, and replaying its puts and deletions leaves the live keys.
    let mut live = HashSet::new();
    for name in database.buckets().map_err(Error::from)? {
        status.hash = crc32c::crc32c_append(status.hash, name.as_bytes());
        let Some(bucket) = database.bucket(&name).map_err(Error::from)? else {
            continue;
        };

        let walked = bucket.walk(|key, value, _| {
            status.hash = crc32c::crc32c_append(status.hash, key);
            status.hash = crc32c::crc32c_append(status.hash, value);
            if name == "meta" && key == b"storageVersion" {
                status.version = String::from_utf8_lossy(value).into_owned();
            }
            if name == "key" {
                let main = key.first_chunk().ok_or(BoltError::Damaged("a revision"))?;
                status.revision = i64::from_be_bytes(*main);

                let stored = KeyValue::decode(value);
                let stored = stored.map_err(|_| BoltError::Damaged("a key and its value"))?;
                // etcd marks a deletion with a `t` after the 17 bytes of its revision.
                let is_tombstone = key.ends_with(b"t") && key.len() == 18;
                if is_tombstone {
                    live.remove(&stored.key);
                } else {
                    live.insert(stored.key);
                }
            }
            Ok::<_, BoltError>(())
        });
        walked.map_err(Error::from)?;
    }
    status.total_keys = live.len();

    args.output.print(&status, |status| {
        note_quota(status.etcd_quota_bytes);
        format!(
            "hash {:08x}, revision {}, {} keys, {} bytes, storage version {}",
            status.hash, status.revision, status.total_keys, status.total_size, status.version,
        )
    })
}

#[derive(Debug, Serialize)]
struct Report {
    revision: i64,
    compacted: i64,
    keys: usize,
    changes: usize,
    leases: usize,
}

/// The Raft cluster that `--initial-cluster` describes, and this member's data directory.
struct NewCluster {
    members: InitialMembers,
    directory: PathBuf,
}

impl NewCluster {
    /// Returns `None` without `--initial-cluster`.
    fn from_flags(backend: &Backend, args: InitialMembersArgs) -> Result<Option<Self>> {
        let Backend::Raft(directory) = backend else {
            if args.are_flags() {
                return Err(UsageError::new("--initial-cluster requires --store raft").into());
            }
            return Ok(None);
        };

        let members = InitialMembers::given(args)?;
        Ok(members.map(|members| Self {
            members,
            directory: directory.clone(),
        }))
    }

    /// Makes the restored directory a member. The cluster ID depends on `digest`, so members that
    /// were restored from different data cannot join each other.
    async fn bootstrap(self, digest: u64) -> Result<()> {
        let Self { members, directory } = self;
        let (id, cluster) = member::bootstrap_from_snapshot(&members, digest);

        // Another restore of this file has the same cluster ID, and some clients ignore a server
        // whose term is below one that they have seen. So a single member takes its term from the
        // clock. Several members cannot do that, because they must agree on the term.
        let term = if cluster.members.len() == 1 {
            recovery_term()
        } else {
            0
        };

        let bootstrap =
            move || bootstrap_in_term(&directory, id, cluster, term).map_err(Error::from);
        let bootstrapped = crate::runtime::task::spawn_blocking(bootstrap).await?;
        bootstrapped.context("the data was restored, but the cluster could not be bootstrapped")?;
        Ok(())
    }
}

/// Restores a file, unless `interruption` fails first. No signal handler is installed until there
/// is something to clean up, so earlier signals kill the process.
///
/// These rules protect the data:
///
/// - A file in etcd's data directory is refused if that etcd is running, or has newer writes.
/// - Nothing is written without enough space, because a server on the same disk would stop.
/// - A member of `--initial-cluster` needs a new directory, so that all members start out equal.
/// - If the copy fails or is interrupted, a store that this command has created is removed.
/// - The directory is marked as restored only after all other steps have succeeded.
async fn restore_file(
    args: RestoreArgs,
    interruption: impl Future<Output = Result<(Restored, Option<u64>)>>,
) -> Result<()> {
    // The lock keeps the etcd that owns the file from starting until the restore ends.
    let _etcd_lock = if args.skip_hash_check {
        hold_stopped(&args.file)?
    } else {
        None
    };
    let (database, bytes, file) = open(&args.file, args.skip_hash_check)?;
    let database = Arc::new(database);

    let (backend, instance) = args.target.backend()?;
    let cluster = NewCluster::from_flags(&backend, args.initial_members)?;
    let target = open_target(backend, instance.clone(), &database, bytes).await?;
    if let Some(cluster) = &cluster
        && !target.is_new
    {
        return Err(UsageError::new(format!(
            "{} is not empty, but all members of a cluster must start with the same data: \
             use a new data directory",
            cluster.directory.display()
        ))
        .into());
    }

    let bump = Bump {
        by: args.bump_revision,
        mark_compacted: args.mark_compacted,
    };
    let restore = async {
        // This call discards any partial copy that an interrupted restore has left. That frees
        // space, so an existing directory is checked only afterwards.
        has_copy(&target.store, &instance).await?;
        if let Some(path) = &target.directory {
            check_space_in(path, &database, bytes).await?;
        }

        let restored = target.restore(database.clone(), bump).await?;
        let digest = if cluster.is_some() {
            Some(digest_of(file, bump, instance).await?)
        } else {
            None
        };
        anyhow::Ok((restored, digest))
    };
    let restored = tokio::select! {
        biased;
        result = interruption => result,
        restored = restore => restored.context("nothing was restored"),
    };

    // The store is closed in any case, but an error of the restore is reported first.
    let closed = target.close(restored.is_ok()).await;
    let (restored, digest) = restored?;
    closed?;

    if let Some((cluster, digest)) = cluster.zip(digest) {
        cluster.bootstrap(digest).await?;
    }
    target.mark_restored()?;

    print_restored(&args.output, &restored, bump)
}

/// Opens the target. A new directory is created only if its disk has space for `database`.
async fn open_target(
    backend: Backend,
    instance: String,
    database: &Arc<Database>,
    file_bytes: u64,
) -> Result<Target> {
    if let Some(path) = backend.directory()
        && !path.exists()
    {
        let space = check_space_in(path, database, file_bytes).await;
        space.context("nothing was restored")?;
    }
    Target::open(backend, instance).await
}

fn print_restored(output: &OutputArgs, restored: &Restored, bump: Bump) -> Result<()> {
    if bump.by > 0
        && let Some(warning) = clock_warning(restored.revision, now_ms())
    {
        progress::warn(warning);
    }

    let report = Report {
        revision: restored.revision,
        compacted: restored.compacted,
        keys: restored.keys,
        changes: restored.changes,
        leases: restored.leases,
    };
    let raised = match bump.by {
        0 => "",
        _ => ", which the first start may raise further",
    };
    output.print(&report, |report| {
        format!(
            "restored {} keys with {} changes and {} leases, up to revision {}{raised}",
            report.keys, report.changes, report.leases, report.revision
        )
    })
}

/// Returns a digest of the file and the flags that affect the restored data. The file is read on a
/// blocking thread, so that an interrupt does not wait for it.
async fn digest_of(mut file: File, bump: Bump, instance: String) -> Result<u64> {
    let digest_task = crate::runtime::task::spawn_blocking(move || -> Result<u64> {
        file.rewind()?;
        let mut hash = digest::Context::new(&digest::SHA256);
        let mut chunk = vec![0; CHUNK_BYTES];
        loop {
            match file.read(&mut chunk)? {
                0 => break,
                length => hash.update(&chunk[..length]),
            }
        }

        hash.update(&bump.by.to_be_bytes());
        // kvtool 0.4.0 stores no record of a bump, so it restores other data from the same file and
        // flags. Its members must not join members that this release has restored. A bump therefore
        // adds one to this byte, which changes the digest and with it the cluster ID.
        hash.update(&[u8::from(bump.mark_compacted) + u8::from(bump.by > 0)]);
        hash.update(instance.as_bytes());
        // Releases that store values differently restore different records from the same file.
        hash.update(&(BLOB_THRESHOLD_BYTES as u64).to_be_bytes());
        hash.update(&COMPRESSED_FORMAT.to_be_bytes());

        let hash = hash.finish();
        let first = hash.as_ref().iter().take(8);
        Ok(first.fold(0, |number, byte| number << 8 | u64::from(*byte)))
    });
    digest_task.await?
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bolt::Writer;
    use crate::error::Interrupted;
    use clap::FromArgMatches;
    use futures_util::FutureExt;
    use std::fs;
    use std::future::{pending, ready};
    use std::sync::mpsc;

    #[test]
    fn a_bump_leaves_room_for_further_revisions() {
        let restore = |by: i64| {
            let bump = format!("--bump-revision={by}");
            let command = SnapshotArgs::augment_args(clap::Command::new("snapshot"));
            command.try_get_matches_from(["snapshot", "restore", "a", "--mark-compacted", &bump])
        };
        assert!(restore(1_000_000_000).is_ok());
        assert!(restore(i64::MAX).is_err());
    }

    /// A failed or interrupted restore may have filled a server's disk.
    #[tokio::test]
    async fn failed_restore_removes_its_partial_data() {
        let directory = tempfile::tempdir().unwrap();
        let [file, data] = ["db", "data"].map(|name| directory.path().join(name));
        let mut writer = Writer::new(File::create(&file).unwrap()).unwrap();
        writer.bucket("key").unwrap();
        writer.put(b"no revision".to_vec(), Vec::new()).unwrap();
        writer.bucket("meta").unwrap();
        writer.finish().unwrap();
        for (interruption, expected) in [
            (pending().boxed(), "invalid revision"),
            (ready(Err(Interrupted.into())).boxed(), "interrupted"),
            (pending().boxed(), "invalid revision"),
        ] {
            let command = RestoreArgs::augment_args(clap::Command::new("restore"));
            let [file, path] = [&file, &data].map(|path| path.to_str().unwrap());
            let args = ["restore", "--skip-hash-check", file, "--data-dir", path];
            let matches = command.try_get_matches_from(args).unwrap();
            let args = RestoreArgs::from_arg_matches(&matches).unwrap();
            let restored = restore_file(args, interruption).await;
            let message = format!("{:#}", restored.unwrap_err());
            assert!(message.contains(expected), "{message}");
            assert!(!data.join("data").exists());
        }
    }

    /// Otherwise an interrupt would go unnoticed until the whole file is read.
    #[test]
    fn restore_can_be_interrupted_while_computing_the_digest() {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.max_blocking_threads(1).build().unwrap();
        let (done, waits) = mpsc::channel::<()>();
        runtime.block_on(async move {
            // Occupy the only blocking thread until `done` is dropped.
            crate::runtime::task::spawn_blocking(move || waits.recv());
            let file = tempfile::tempfile().unwrap();
            let digest = digest_of(file, Bump::default(), "a".to_owned());
            assert!(digest.now_or_never().is_none());
            drop(done);
        });
    }

    async fn digest(file: &File, instance: &str) -> u64 {
        let file = file.try_clone().unwrap();
        let digest = digest_of(file, Bump::default(), instance.to_owned());
        digest.await.unwrap()
    }

    #[tokio::test]
    async fn digest_depends_on_the_instance_name() {
        let file = tempfile::tempfile().unwrap();
        let first = digest(&file, "a").await;
        assert_eq!(digest(&file, "a").await, first);
        assert_ne!(digest(&file, "b").await, first);
    }

    #[tokio::test]
    async fn digest_uses_the_opened_file_even_if_the_path_is_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let (path, new) = (directory.path().join("db"), directory.path().join("new"));
        let save = |bucket| {
            let mut writer = Writer::new(File::create(&new).unwrap()).unwrap();
            writer.bucket(bucket).unwrap();
            writer.finish().unwrap();
            fs::rename(&new, &path).unwrap();
            open(&path, true).unwrap().2
        };
        let restored = save("a");
        let before = digest(&restored, "a").await;
        let newer = save("b");
        assert_eq!(digest(&restored, "a").await, before);
        assert_ne!(digest(&newer, "a").await, before);
    }
}
