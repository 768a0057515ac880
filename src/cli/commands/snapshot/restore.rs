//! `kvtool snapshot restore`.

use super::remote::RemoteArgs;
use crate::cli::commands::restore_target::{
    NewDirectory, Target, TargetArgs, inspect, warn_if_copied_database,
};
use crate::copy::upstream::snapshot::open;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::{clock_warning, recovery_term, revision_at_least};
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::{BLOB_THRESHOLD_BYTES, FORMAT};
use crate::mvcc::snapshot::{BUMP_MAX, Bump, Restored, check_restorable, has_copy_or_reserve};
use crate::output::{OutputArgs, progress};
use crate::server::membership::member;
use crate::server::settings::{Backend, InitialMembers, InitialMembersArgs};
use crate::server::takeover::{check_space_in, hold_stopped};
use crate::store::raft::bootstrap_in_term;
use anyhow::{Context, Result, ensure};
use aws_lc_rs::digest;
use clap::Args;
use serde::Serialize;
use std::fs::File;
use std::io::{Read, Seek};
use std::path::PathBuf;
use std::sync::Arc;

/// The read buffer size.
const CHUNK_BYTES: usize = 1 << 20;

/// Restore a snapshot to a new keyspace
///
/// The target must be empty: a new data directory, or a new instance on FoundationDB. By default,
/// the directory becomes a single-member cluster: start it with `kvtool serve` and add other
/// members. To restore a whole cluster instead, list all members in --initial-cluster and restore
/// the same file for each of them. The first start raises the revision, so that clients that have
/// seen later writes list again.
///
/// Only kvtool can serve the result. To restore for etcd, use `etcdutl snapshot restore`, which takes
/// the same file. If the command is interrupted once it has begun to write, servers refuse the target
/// until you run it again.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot restore backup.db --data-dir /var/lib/kvtool --name a \\
      --initial-advertise-peer-urls http://10.0.0.5:2380 \\
      --initial-cluster a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
  kvtool snapshot restore backup.db --store fdb --instance prod

A move that loses no write, such as that of a stopped etcd, can keep its revisions and history:
  kvtool snapshot restore /var/lib/etcd/member/snap/db --skip-hash-check --bump-revision 0 \\
      --data-dir /var/lib/kvtool

JSON and YAML fields:
  revision (the least that the first start gives), compacted (-1 if never), keys (live keys),
  changes, leases")]
pub(super) struct RestoreArgs {
    /// Snapshot file, URL of an object, or - for stdin, plain or in gzip, zstd or zip
    pub(super) file: PathBuf,
    /// Accept a file that has no integrity hash
    ///
    /// Use this to restore the database file of a stopped etcd. Give the file in its place, so that
    /// the command can check that etcd's WAL has no later writes.
    #[arg(long)]
    skip_hash_check: bool,
    /// Raise the revision by at least this number, or keep it with 0
    ///
    /// The first start takes the new revision from the clock, so it exceeds those of earlier
    /// recoveries too. All history is marked as compacted. 0 keeps the revisions and the history,
    /// which is safe only if no client has seen a later revision.
    #[arg(long, value_name = "REVISIONS", default_value_t = 1, value_parser = clap::value_parser!(i64).range(0..=BUMP_MAX))]
    bump_revision: i64,
    /// Mark all earlier revisions as compacted, even with --bump-revision 0
    #[arg(long)]
    mark_compacted: bool,
    #[command(flatten)]
    pub(super) remote: RemoteArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    initial_members: InitialMembersArgs,
}

#[derive(Debug, Serialize)]
struct Report {
    revision: i64,
    compacted: i64,
    keys: usize,
    changes: usize,
    leases: usize,
}

/// The Raft cluster that `--initial-cluster` describes, and the directory of this member's store.
struct NewCluster {
    members: InitialMembers,
    directory: PathBuf,
}

impl NewCluster {
    /// Returns the members that `--initial-cluster` lists, or `None` without that flag.
    fn members(backend: &Backend, args: InitialMembersArgs) -> Result<Option<InitialMembers>> {
        if matches!(backend, Backend::Raft(_)) {
            return Ok(InitialMembers::given(args)?);
        }
        if args.are_flags() {
            return Err(UsageError::new("--initial-cluster requires --store raft").into());
        }
        Ok(None)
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
        bootstrapped.context("the cluster could not be bootstrapped")?;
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
/// - Servers refuse the target until all steps have succeeded.
pub(super) async fn restore_file(
    args: RestoreArgs,
    interruption: impl Future<Output = Result<(Restored, Option<u64>)>>,
) -> Result<()> {
    ensure!(
        !args.file.is_dir(),
        UsageError::new(format!(
            "{} is a directory: `kvtool instance restore --all-tenants` restores that of tenants, \
             and `kvtool shard restore --all-groups` that of a sharded service",
            args.file.display()
        ))
    );

    // The lock keeps the etcd that owns the file from starting until the restore ends.
    let etcd_lock = if args.skip_hash_check {
        hold_stopped(&args.file)?
    } else {
        None
    };
    let (database, bytes, file) = open(&args.file, args.skip_hash_check)?;
    let database = Arc::new(database);
    if etcd_lock.is_none() {
        warn_if_copied_database(&file)?;
    }

    let (mut backend, instance) = args.target.backend()?;
    let members = NewCluster::members(&backend, args.initial_members)?;
    // A directory is created only if its disk has space for the database.
    if let Some(path) = backend.directory()
        && !path.exists()
    {
        let space = check_space_in(path, &database, bytes).await;
        space.context("nothing was restored")?;
    }

    let new_directory = NewDirectory::begin(&mut backend)?;
    if new_directory.is_none()
        && let Some(path) = backend.directory()
    {
        ensure!(
            members.is_none(),
            UsageError::new(format!(
                "{} is not empty, but all members of a cluster must start with the same data: \
                 use a new data directory",
                path.display()
            ))
        );
    }
    if let Some(store) = inspect(&backend).await? {
        let checked = check_restorable(&store, &instance).await;
        checked.context("nothing was restored")?;
    }

    let target = Target::open(backend, instance.clone()).await?;
    let cluster = members
        .zip(target.directory.clone())
        .map(|(members, directory)| NewCluster { members, directory });

    let bump = Bump {
        by: args.bump_revision,
        mark_compacted: args.mark_compacted || args.bump_revision > 0,
    };
    let restore = async {
        // This call discards any partial copy that an interrupted restore has left. That frees
        // space, so an existing directory is checked only afterwards.
        has_copy_or_reserve(&target.store, &instance).await?;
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
    match new_directory {
        Some(directory) => directory.finish()?,
        None => target.mark_restored()?,
    }

    print_restored(&args.output, &restored, bump)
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
    output.print(&report, |report| {
        let saved_revision = report.revision - bump.by;
        let mut text = format!(
            "restored {} keys with {} changes and {} leases, up to revision {saved_revision}",
            report.keys, report.changes, report.leases
        );
        if bump.by > 0 {
            text += &format!(
                "; the first start raises it to a number from the clock (now {}), and discards the \
                 history",
                revision_at_least(saved_revision, bump.by, now_ms())
            );
        }
        text + "\nonly kvtool can serve the result; to restore for etcd, use `etcdutl snapshot restore`"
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
        hash.update(&FORMAT.to_be_bytes());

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
    use crate::cli::commands::snapshot::SnapshotArgs;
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
            let unfinished = data.join("restore.unfinished");
            assert_eq!(unfinished.read_dir().unwrap().count(), 0);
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
