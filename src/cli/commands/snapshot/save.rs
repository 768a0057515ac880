//! `kvtool snapshot save`.

use super::directory::PartialDirectory;
use super::remote::{RemoteArgs, is_url, temporary_file};
use super::stopped::DataDirectory;
use super::{create_output, etcd_quota, note_quota};
use crate::cli::commands::all_groups::describe;
use crate::cli::commands::scope::ScopeArgs;
use crate::cli::commands::{all_tenants, refusal, unless_denied};
use crate::client::endpoint::ClientArgs;
use crate::client::{Dialer, ServerKind, survey};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::snapshot::download;
use crate::copy::upstream::tenants::{MANIFEST, Manifest, list_available, snapshot_of};
use crate::error::{Error, UsageError};
use crate::files::input::temp_dir;
use crate::files::output::PartialFile;
use crate::output::encoding::shell_word;
use crate::output::{OutputArgs, progress};
use crate::shard::snapshot::Contents;
use crate::source::EndpointsFlag;
use crate::source::service::{Groups, MASTER_SNAPSHOT};
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use serde::Serialize;
use std::fs::File;
use std::io::Seek;
use std::path::{Path, PathBuf};

const BEHIND: &str = "the member has not caught up with its cluster within --command-timeout";
const MASTER_DENIED: &str = "the service was saved, but not the master's other keys: give a user with \
                             the role root, or add --all-groups to accept the service alone";

/// Save a snapshot of a server or of its data directory
///
/// The output is a directory if the source has tenants or is the master of a sharded service. If a
/// snapshot may lack the latest writes, as without a quorum, it is written but the command fails.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot save backup.db
  kvtool snapshot save backup.db.gz --endpoints http://10.0.0.5:2379
  kvtool snapshot save s3://backups/prod/monday.db.zst
  kvtool snapshot save backups/monday --cert operator.pem --key operator.key
  kvtool snapshot save last.db --data-dir /var/lib/kvtool --as-is

JSON and YAML fields:
  file, total_size (bytes), etcd_quota_bytes (the least --quota-backend-bytes to give an etcd
  that is restored from it), warning (only if the snapshot may lack the latest writes)
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: directory, keys, partitions (each with partition, group, revision, keys),
  master (the fields above for master.db, or null if no keys of the master itself were saved)")]
pub(super) struct SaveArgs {
    /// Output file or URL of an object, created only when the snapshot is complete
    ///
    /// A name that ends in .gz or .zst gets a compressed file, which etcdutl cannot read directly.
    /// For all tenants, this is a new directory with a snapshot of each instance, and their limits.
    /// For a sharded service, it is a new directory for `kvtool shard restore --all-groups`.
    ///
    /// A URL begins with s3://, gs:// or az://, and needs the same variables as an archive of `kvtool
    /// backup`. The snapshot passes through TMPDIR, and is not encrypted.
    file: PathBuf,
    /// Read the data directory of a stopped kvtool
    ///
    /// The snapshot includes the committed writes that are only in the log. The directory is not
    /// modified. Its logs are copied to TMPDIR while they are read.
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath, conflicts_with = "all_groups")]
    data_dir: Option<PathBuf>,
    /// Read only this instance in --data-dir
    #[arg(long, value_name = "NAME", requires = "data_dir", conflicts_with_all = ["all_tenants", "own_keyspace"])]
    instance: Option<String>,
    #[command(flatten)]
    endpoints_flag: EndpointsFlag,
    /// Save what this server has, even if it may lack the latest writes
    ///
    /// Use this before a recovery, and not for regular backups. It covers all tenants, but of a
    /// sharded service only the cluster that this server belongs to.
    #[arg(long, conflicts_with = "all_groups")]
    as_is: bool,
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Debug, Serialize)]
struct Saved {
    file: String,
    total_size: u64,
    etcd_quota_bytes: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

#[derive(Serialize)]
struct SavedService {
    #[serde(flatten)]
    contents: Contents,
    master: Option<Saved>,
    /// Whether the master has other keys, but has denied this user its snapshot.
    #[serde(skip)]
    is_master_denied: bool,
}

fn draw_service(saved: &SavedService) -> String {
    let contents = &saved.contents;
    let text = format!("saved {} with {}", contents.directory, describe(contents));
    match &saved.master {
        Some(master) => format!("{text}, and the master's own keys in {}", master.file),
        None => text,
    }
}

fn draw_saved(saved: &Saved) -> String {
    format!("saved {}", saved.file)
}

impl SaveArgs {
    /// Fails if the snapshot may be outdated, unless the user has asked for such a one.
    fn check_current(&self, saved: &Saved) -> Result<()> {
        if saved.warning.is_none() || self.as_is {
            return Ok(());
        }
        Err(refusal(&format!(
            "{} was written, but may be outdated: save a current server, or add --as-is to accept \
             this one's data",
            saved.file
        )))
    }

    /// An outdated snapshot decides the exit code even if the report could not be printed.
    fn report(&self, saved: &Saved) -> Result<()> {
        let printed = self.output.print(saved, draw_saved);
        self.check_current(saved).and(printed)
    }
}

pub(super) async fn save(args: &SaveArgs) -> Result<()> {
    // A wrong URL or missing credentials are reported before the snapshot is taken.
    if is_url(&args.file) {
        args.remote.object(&args.file)?;
    }
    if let Some(directory) = &args.data_dir {
        return Box::pin(save_data_dir(args, directory)).await;
    }

    // Ctrl-C at the password prompt kills the process, which would leave a temporary file behind.
    // So the dialer, which shows that prompt, is created before any file.
    let dialer = Dialer::new(&args.client)?;
    let scope = match args.scope.requested() {
        Some(scope) => scope,
        None if args.as_is => Scope::of_instances(&dialer, &dialer.connect().await?).await?,
        None => scope_of(&dialer).await?,
    };

    match scope.refuse_group()? {
        Scope::Service => Box::pin(save_service(args, &dialer)).await,
        Scope::Tenants => {
            let manifest = list_available(&dialer.connect().await?).await?;
            let save_one = async |name: &str, file: &Path| {
                save_from_server(args, file, &dialer.for_tenant(Some(name))).await
            };
            save_all_tenants(args, manifest, save_one).await
        }
        Scope::Keyspace | Scope::Group(_) => {
            args.report(&save_from_server(args, &args.file, &dialer).await?)
        }
    }
}

async fn save_service(args: &SaveArgs, master: &Dialer) -> Result<()> {
    let saved = if is_url(&args.file) {
        args.remote.require_empty(&args.file).await?;
        let staging =
            tempfile::tempdir_in(temp_dir()).context("cannot create a temporary directory")?;
        let directory = staging.path().join("snapshot");
        let mut saved = save_service_in(args, &directory, master).await?;
        args.remote.upload_directory(&directory, &args.file).await?;

        saved.contents.directory = args.file.display().to_string();
        if let Some(master) = &mut saved.master {
            master.file = args.file.join(MASTER_SNAPSHOT).display().to_string();
        }
        saved
    } else {
        save_service_in(args, &args.file, master).await?
    };

    let printed = args.output.print(&saved, draw_service);
    if saved.is_master_denied && args.scope.requested().is_none() {
        return Err(refusal(MASTER_DENIED));
    }
    let is_current = saved
        .master
        .map_or(Ok(()), |master| args.check_current(&master));
    is_current.and(printed)
}

async fn save_service_in(args: &SaveArgs, path: &Path, master: &Dialer) -> Result<SavedService> {
    let groups = Groups::open(&args.client).await?;
    let directory = groups.save(path).await?;

    let mut saved_master = None;
    let has_other_keys = groups.service.master_has_foreign_keys().await?;
    if has_other_keys {
        let file = path.join(MASTER_SNAPSHOT);
        saved_master = unless_denied(Box::pin(save_from_server(args, &file, master)).await)?;
    }
    Ok(SavedService {
        contents: directory.finish().map_err(Error::from)?,
        is_master_denied: has_other_keys && saved_master.is_none(),
        master: saved_master,
    })
}

/// Returns what the endpoints stand for. A member without a leader may be unable to say that. It
/// then gives what it has itself, and that snapshot is reported as outdated.
async fn scope_of(dialer: &Dialer) -> Result<Scope> {
    let client = dialer.connect().await?;
    let scope = Scope::of(dialer, &client).await;
    if scope.is_err()
        && let Ok(server) = survey::Reached::over(client.clone()).await
        && server.role() == survey::Role::Leaderless
    {
        return Scope::of_instances(dialer, &client).await;
    }
    scope
}

async fn save_data_dir(args: &SaveArgs, path: &Path) -> Result<()> {
    if args.endpoints_flag.0 || args.client.tenant.is_some() {
        bail!(UsageError::new(
            "--data-dir conflicts with --endpoints and --tenant: give one source"
        ));
    }

    let not_saved = |file: &Path| format!("{} was not saved", file.display());
    let opened = DataDirectory::open(path, args.instance.as_deref()).await;
    let directory = opened.with_context(|| not_saved(&args.file))?;
    let save_one = async |name: &str, output: &Path| {
        let write = async |file| {
            let saved = directory.save(name, file).await;
            saved.with_context(|| not_saved(output))
        };
        save_with(args.remote, output, write).await
    };

    let requested = args.scope.requested();
    if args.instance.is_none() && requested != Some(Scope::Keyspace) {
        if directory.has_tenants || requested == Some(Scope::Tenants) {
            return save_all_tenants(args, directory.manifest().await?, save_one).await;
        }
        ensure!(
            args.as_is || !directory.is_part_of_service().await?,
            UsageError::new(format!(
                "{} has only one cluster of a sharded service: give the running master in \
                 --endpoints, or add --own-keyspace for this cluster alone",
                path.display()
            ))
        );
    }

    let saved = save_one(&directory.instance, &args.file).await?;
    note_quota(saved.etcd_quota_bytes);
    args.report(&saved)
}

/// Saves a manifest, and a snapshot of each instance that it lists.
async fn save_all_tenants(
    args: &SaveArgs,
    mut manifest: Manifest,
    save_one: impl AsyncFn(&str, &Path) -> Result<Saved>,
) -> Result<()> {
    // The server has no data of an instance that waits for a restore.
    if args.as_is {
        manifest.reserved.clear();
    }
    let local_directory = if is_url(&args.file) {
        args.remote.require_empty(&args.file).await?;
        None
    } else {
        Some(PartialDirectory::begin(&args.file, &manifest)?)
    };

    let save_and_check = async |name: &str| {
        let saved = save_one(name, &snapshot_of(&args.file, name)).await?;
        let outcome = args.check_current(&saved);
        Ok((saved, outcome))
    };
    let saved = all_tenants::each(&manifest, &args.output, draw_saved, save_and_check).await;

    // A tenant that has failed must not make the snapshots of the others unusable.
    let finished = match local_directory {
        Some(directory) => directory.finish(),
        None => {
            let url = args.file.join(MANIFEST);
            args.remote.upload_text(&manifest.encode()?, &url).await
        }
    };
    saved.and(finished)
}

async fn save_from_server(args: &SaveArgs, output: &Path, dialer: &Dialer) -> Result<Saved> {
    let shown = output.display();
    let write = async |file: File| {
        let client = dialer.connect().await?;
        // kvtool catches up or warns by itself, whereas etcd sends whatever it has.
        let is_behind = client.lacks_kvtool_services().await && client.catch_up().await.is_err();
        let saved = download(&client, file.try_clone()?, crate::store::disk::check_fit).await;
        let server_warning = saved.with_context(|| format!("{shown} was not saved"))?;

        // The snapshot is complete, so it is kept even if the server no longer responds.
        let Ok(server) = survey::Reached::over(client).await else {
            return Ok(server_warning.or_else(|| is_behind.then(|| warn_because(BEHIND))));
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

        Ok(warn_if_outdated(dialer, &server, server_warning, is_behind).await)
    };
    save_with(args.remote, output, write).await
}

/// Returns the warning for a snapshot of `server` that may lack the latest writes.
///
/// The first of these that exists is chosen:
///
/// 1. A warning that names a member with newer data.
/// 2. The warning that the server has sent with the snapshot, which is not printed again.
/// 3. A reason from the server's status.
/// 4. That the server `is_behind`, which means that it has not caught up before the download.
async fn warn_if_outdated(
    dialer: &Dialer,
    server: &survey::Reached,
    server_warning: Option<String>,
    is_behind: bool,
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

    let reason = why_outdated(server).await.or(is_behind.then_some(BEHIND));
    reason.map(warn_because)
}

fn warn_because(reason: &str) -> String {
    let warning = format!("the snapshot may lack the latest writes, because {reason}");
    progress::warn(&warning);
    warning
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
    remote: RemoteArgs,
    output: &Path,
    write: impl AsyncFnOnce(File) -> Result<Option<String>>,
) -> Result<Saved> {
    let shown = output.display();
    let mut file = Unfinished::create(output)?;
    let warning = write(file.open()?).await?;
    let etcd_quota_bytes = etcd_quota(file.open()?.metadata()?.len());

    if let Some(compression) = Compression::for_file(output) {
        let plain = file.open()?;
        file = Unfinished::create(output)?;
        let compressed = file.open()?;
        let compress_task = crate::runtime::task::spawn_blocking(move || {
            compress(&plain, &compressed, compression)
        });
        compress_task
            .await?
            .with_context(|| format!("cannot compress {shown}"))?;
    }

    let total_size = match file {
        Unfinished::File(file) => file
            .replace()
            .with_context(|| format!("cannot write {shown}"))?,
        Unfinished::Object(file) => Box::pin(remote.upload(file, output)).await?,
    };
    Ok(Saved {
        file: shown.to_string(),
        total_size,
        etcd_quota_bytes,
        warning,
    })
}

/// The temporary file that becomes an output.
enum Unfinished {
    File(PartialFile),
    Object(File),
}

impl Unfinished {
    fn create(output: &Path) -> Result<Self> {
        if is_url(output) {
            return temporary_file().map(Self::Object);
        }
        create_output(output).map(Self::File)
    }

    /// Returns a handle that is at the start of the file.
    fn open(&self) -> std::io::Result<File> {
        match self {
            Self::File(file) => file.open(),
            Self::Object(file) => {
                let mut handle = file.try_clone()?;
                handle.rewind()?;
                Ok(handle)
            }
        }
    }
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
