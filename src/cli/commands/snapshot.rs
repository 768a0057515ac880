//! `kvtool snapshot`: a keyspace as a file of etcd's, and back.

use super::restore_target::{Target, TargetArgs};
use crate::bolt::{BoltError, Database};
use crate::cli::exit::UsageError;
use crate::cli::output::OutputArgs;
use crate::cli::settings::{Founders, FoundersArgs, Home};
use crate::cli::{interrupted, interruptible};
use crate::client::endpoint::ClientArgs;
use crate::client::{Client, MESSAGE_LIMIT_BYTES};
use crate::error::Error;
use crate::mvcc::snapshot::{Bump, Modest, Restored, has_copy, restore};
use crate::pb::etcdserverpb::{SnapshotRequest, SnapshotResponse};
use crate::pb::mvccpb::KeyValue;
use crate::server::member;
use crate::server::takeover::{check_room_in, hold_stopped};
use crate::store::StoreError;
use crate::store::raft::found_with_state;
use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use futures_util::{Stream, TryStreamExt};
use prost::Message;
use ring::digest;
use serde::Serialize;
use std::collections::HashSet;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// What a file is larger by than whole sectors when its hash stands at its end.
const HASH_BYTES: u64 = 32;
const SECTOR_BYTES: u64 = 512;
/// How much of a file is read at a time.
const CHUNK_BYTES: usize = 1 << 20;
/// The most that a revision is raised by: a thousand years of a million writes a second, and a small part
/// of all revisions that there can be.
const BUMP_MAX: i64 = i64::MAX >> 8;
/// How long it may take to remove what an interrupted restore has written.
pub(super) const REMOVAL_GRACE: Duration = Duration::from_secs(60);

/// Save a keyspace to a file, look at one, or restore it
///
/// The file is etcd's own: what kvtool saves, etcdutl restores, and what etcdctl has saved from an
/// etcd, kvtool restores. It has the keys with their history, leases, alarms, users and roles; members
/// it has not.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot save backup.db
  kvtool snapshot status backup.db
  kvtool snapshot restore backup.db --data-dir /var/lib/kvtool")]
pub struct SnapshotArgs {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    Save(Box<SaveArgs>),
    Status(StatusArgs),
    Restore(Box<RestoreArgs>),
}

/// Save the keyspace of a server to a file
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot save backup.db
  kvtool snapshot save backup.db --endpoints http://10.0.0.5:2379")]
struct SaveArgs {
    /// The file; it is there once it is complete
    file: PathBuf,
    #[command(flatten)]
    client: ClientArgs,
}

/// Say what is in a file
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot status backup.db -o json

Fields of JSON and YAML:
  hash (of all records, as etcdutl computes it), revision, total_keys (live ones), total_size (bytes),
  version (of the storage)")]
struct StatusArgs {
    /// The file
    file: PathBuf,
    #[command(flatten)]
    output: OutputArgs,
}

/// Make a keyspace out of a file
///
/// The keyspace must have nothing in it: a new directory, or a new instance of a FoundationDB cluster.
/// A directory is that of a group of one then; start it with `kvtool serve`, and add other members.
/// Or it is that of one member of a group that begins with what is in the file: give all members with
/// --initial-cluster, and do the same, with the same file, for each of them.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot restore backup.db --data-dir /var/lib/kvtool
  kvtool snapshot restore /var/lib/etcd/member/snap/db --skip-hash-check --data-dir /var/lib/kvtool
  kvtool snapshot restore backup.db --store fdb --instance prod
  kvtool snapshot restore backup.db --data-dir a --name a \\
      --initial-advertise-peer-urls http://10.0.0.5:2380 \\
      --initial-cluster a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
  kvtool snapshot restore backup.db --data-dir d --bump-revision 1000000000 --mark-compacted

Fields of JSON and YAML:
  revision, compacted (-1: none), keys (live ones), changes, leases")]
struct RestoreArgs {
    /// The file
    file: PathBuf,
    /// Take a file without a hash at its end, such as the database of an etcd that is not running
    #[arg(long)]
    skip_hash_check: bool,
    /// Add so much to the newest revision, so that no client remembers a newer one
    #[arg(long, value_name = "REVISIONS", default_value_t = 0, value_parser = clap::value_parser!(i64).range(0..=BUMP_MAX), requires = "mark_compacted")]
    bump_revision: i64,
    /// Compact all that was, so that clients read anew
    #[arg(long, requires = "bump_revision")]
    mark_compacted: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    founders: FoundersArgs,
}

pub(crate) async fn run(args: SnapshotArgs) -> Result<()> {
    match args.verb {
        Verb::Save(args) => interruptible(save(&args)).await,
        Verb::Status(args) => {
            let reading = tokio::task::spawn_blocking(move || status(&args));
            interruptible(async { reading.await? }).await
        }
        Verb::Restore(args) => restore_file(*args, interrupted(REMOVAL_GRACE)).await,
    }
}

async fn save(args: &SaveArgs) -> Result<()> {
    let shown = args.file.display();
    // The snapshot takes the place of what is there: of a file that a link leads to, but of no device.
    let path = args.file.canonicalize().unwrap_or(args.file.clone());
    if path.exists() && !path.is_file() {
        return Err(UsageError::new(format!("{shown} is no regular file")).into());
    }
    let client = Client::connect(&args.client).await?;
    let directory = match path.parent() {
        Some(directory) if directory != Path::new("") => directory,
        _ => Path::new("."),
    };
    let made = tempfile::NamedTempFile::new_in(directory);
    let file = made.with_context(|| format!("cannot write beside {shown}"))?;
    let saved = download(&client, file.reopen()?).await;
    saved.with_context(|| format!("{shown} was not saved"))?;
    file.persist(&path)
        .with_context(|| format!("cannot write {shown}"))?;
    writeln!(io::stdout(), "saved {shown}").context("cannot write")
}

/// Writes a snapshot of a server to a file, and looks whether it is whole.
pub(super) async fn download(client: &Client, file: File) -> Result<()> {
    let mut maintenance = client
        .maintenance
        .clone()
        .max_decoding_message_size(MESSAGE_LIMIT_BYTES);
    let answer = maintenance.snapshot(SnapshotRequest {}).await;
    let blobs = answer.context("the server gives no snapshot")?.into_inner();
    let mut written = file.try_clone()?;
    // The server may be on the same disk.
    receive(blobs, Modest(file)).await?;
    // This takes long. Who is interrupted meanwhile removes the file all the same.
    let check = tokio::task::spawn_blocking(move || {
        written.sync_all()?;
        is_hash_right(&mut written)
    });
    match check.await?.context("cannot write it")? {
        Some(true) => Ok(()),
        _ => Err(damaged("what arrived is not what was sent").into()),
    }
}

/// Writes the messages of a snapshot to a file.
async fn receive(
    mut blobs: impl Stream<Item = Result<SnapshotResponse, tonic::Status>> + Unpin,
    mut file: impl Write,
) -> Result<()> {
    while let Some(message) = blobs.try_next().await.context("it was cut off")? {
        file.write_all(&message.blob).context("cannot write it")?;
        // Where the next one is always there, nobody else would hear of an interruption.
        tokio::task::yield_now().await;
    }
    Ok(())
}

#[derive(Debug, Serialize)]
struct Status {
    hash: u32,
    revision: i64,
    total_keys: usize,
    total_size: u64,
    version: String,
}

fn status(args: &StatusArgs) -> Result<()> {
    let (database, bytes, _) = open(&args.file, true)?;
    let mut status = Status {
        hash: 0,
        revision: 0,
        total_keys: 0,
        total_size: bytes,
        version: String::new(),
    };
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
                match key.ends_with(b"t") && key.len() == 18 {
                    true => live.remove(&stored.key),
                    false => live.insert(stored.key),
                };
            }
            Ok::<_, BoltError>(())
        });
        walked.map_err(Error::from)?;
    }
    status.total_keys = live.len();
    args.output.print(&status, |status| {
        format!(
            "hash {:08x}, revision {}, {} keys, {} bytes, storage version {}",
            status.hash, status.revision, status.total_keys, status.total_size, status.version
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

/// Restores a file, unless `interruption` ends that with an error. Until there is something to remove, nobody listens
/// for signals, and they end the process in the system's way.
async fn restore_file(
    args: RestoreArgs,
    interruption: impl Future<Output = Result<(Restored, Option<u64>)>>,
) -> Result<()> {
    let _stopped = match args.skip_hash_check {
        true => hold_stopped(&args.file)?,
        false => None,
    };
    let (database, bytes, file) = open(&args.file, args.skip_hash_check)?;
    let database = Arc::new(database);
    let (home, instance) = args.target.home()?;
    let group = match &home {
        Home::Raft(path) => {
            let founders = Founders::given(args.founders)?;
            founders.map(|founders| (founders, path.clone()))
        }
        _ if args.founders.are_flags() => {
            return Err(UsageError::new("--initial-cluster is for --store raft alone").into());
        }
        _ => None,
    };
    // A server on the same disk ends when that is full.
    let check_room = async |path: &Path| check_room_in(path, &database, bytes).await;
    let new = home.directory().filter(|path| !path.exists());
    if let Some(path) = new {
        let room = check_room(path).await;
        room.context("nothing was restored")?;
    }
    let target = Target::open(home, instance.clone()).await?;
    if let Some((_, path)) = &group
        && !target.is_new
    {
        return Err(UsageError::new(format!(
            "{} is not empty, and all members of a group begin with the same: take a new directory",
            path.display()
        ))
        .into());
    }
    let bump = Bump {
        by: args.bump_revision,
        mark_compacted: args.mark_compacted,
    };
    let restoring = async {
        // One that was cut off has left a part, which is of no use.
        has_copy(&target.store, &instance).await?;
        if let Some(path) = &target.directory {
            check_room(path).await?;
        }
        let restored = restore(&target.store, &instance, database.clone(), bump).await?;
        let digest = match group.is_some() {
            true => Some(digest_of(file, bump, instance).await?),
            false => None,
        };
        anyhow::Ok((restored, digest))
    };
    let restored = tokio::select! {
        biased;
        result = interruption => result,
        restored = restoring => restored.context("nothing was restored"),
    };
    let closed = target.close(restored.is_ok()).await;
    let (restored, digest) = restored?;
    closed?;
    if let Some(((founders, path), digest)) = group.zip(digest) {
        let (id, group) = member::found_with_state(&founders, digest);
        let found = move || found_with_state(&path, id, group).map_err(Error::from);
        let founded = tokio::task::spawn_blocking(found).await?;
        founded.context("the state was restored, and no group was founded with it")?;
    }
    target.note()?;
    let report = Report {
        revision: restored.revision,
        compacted: restored.compacted,
        keys: restored.keys,
        changes: restored.changes,
        leases: restored.leases,
    };
    args.output.print(&report, |report| {
        format!(
            "restored {} keys with {} changes and {} leases, up to revision {}",
            report.keys, report.changes, report.leases, report.revision
        )
    })
}

/// Tells apart what different files, or the same with different flags, are restored to. The whole file is read for
/// that, on a thread of its own: who is interrupted does not wait for it.
async fn digest_of(mut file: File, bump: Bump, instance: String) -> Result<u64> {
    let reading = tokio::task::spawn_blocking(move || -> Result<u64> {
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
        hash.update(&[u8::from(bump.mark_compacted)]);
        hash.update(instance.as_bytes());
        let hash = hash.finish();
        let first = hash.as_ref().iter().take(8);
        Ok(first.fold(0, |number, byte| number << 8 | u64::from(*byte)))
    });
    reading.await?
}

/// Opens a file whose hash is right, or, where that is `optional`, that has none. Answers with the bytes that count,
/// and with the file itself, too: another one may take its place at the path.
fn open(path: &Path, optional: bool) -> Result<(Database, u64, File)> {
    let shown = path.display();
    let mut file = File::open(path)
        .map_err(|error| UsageError::new(format!("cannot read {shown}: {error}")))?;
    match is_hash_right(&mut file).with_context(|| format!("cannot read {shown}"))? {
        Some(true) => {}
        Some(false) => bail!(damaged("the hash at its end is that of another file")),
        None if optional => {}
        None => {
            return Err(UsageError::new(format!(
                "{shown} has no hash at its end: is it a snapshot? If it is the database of an etcd \
                 that is not running, add --skip-hash-check"
            ))
            .into());
        }
    }
    let (database, bytes) = database(&file).with_context(|| format!("cannot read {shown}"))?;
    Ok((database, bytes, file))
}

/// What is in a file, and the bytes that count.
pub(crate) fn database(file: &File) -> Result<(Database, u64)> {
    let bytes = file.metadata()?.len();
    let bytes = bytes - bytes % SECTOR_BYTES;
    let database = Database::open(file.try_clone()?, bytes).map_err(Error::from)?;
    Ok((database, bytes))
}

/// Whether the hash at the end of a file is right; `None`: there is none.
fn is_hash_right(file: &mut File) -> Result<Option<bool>> {
    let length = file.seek(SeekFrom::End(0))?;
    if length % SECTOR_BYTES != HASH_BYTES {
        return Ok(None);
    }
    file.seek(SeekFrom::Start(0))?;
    let mut hash = digest::Context::new(&digest::SHA256);
    let mut left = length - HASH_BYTES;
    let mut chunk = vec![0; CHUNK_BYTES];
    while left > 0 {
        let length = chunk.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        file.read_exact(&mut chunk[..length])?;
        hash.update(&chunk[..length]);
        left -= length as u64;
    }
    let mut expected = [0; HASH_BYTES as usize];
    file.read_exact(&mut expected)?;
    Ok(Some(hash.finish().as_ref() == expected))
}

pub(crate) fn damaged(what: &str) -> Error {
    Error::Store(StoreError::Unreadable(what.to_owned().into()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bolt::Writer;
    use crate::cli::exit::Interrupted;
    use clap::FromArgMatches;
    use futures_util::{FutureExt, stream};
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

    /// Else the process ends without removing what it has written.
    #[test]
    fn a_snapshot_that_arrives_at_once_can_be_interrupted() {
        let blobs = stream::iter([Ok(SnapshotResponse::default())]);
        let received = receive(blobs, io::sink());
        assert!(received.now_or_never().is_none());
    }

    /// It may have filled the disk of a server. So may one that is interrupted.
    #[tokio::test]
    async fn a_restore_that_fails_leaves_its_directory_as_a_new_one() {
        let directory = tempfile::tempdir().unwrap();
        let [file, data] = ["db", "data"].map(|name| directory.path().join(name));
        let mut writer = Writer::new(File::create(&file).unwrap()).unwrap();
        writer.bucket("key").unwrap();
        writer.put(b"no revision".to_vec(), Vec::new()).unwrap();
        writer.bucket("meta").unwrap();
        writer.finish().unwrap();
        for (interruption, expected) in [
            (pending().boxed(), "a revision"),
            (ready(Err(Interrupted.into())).boxed(), "interrupted"),
            (pending().boxed(), "a revision"),
        ] {
            let command = RestoreArgs::augment_args(clap::Command::new("restore"));
            let [file, path] = [&file, &data].map(|path| path.to_str().unwrap());
            let args = ["restore", "--skip-hash-check", file, "--data-dir", path];
            let matches = command.try_get_matches_from(args).unwrap();
            let args = RestoreArgs::from_arg_matches(&matches).unwrap();
            let restored = restore_file(args, interruption).await;
            let said = format!("{:#}", restored.unwrap_err());
            assert!(said.contains(expected), "{said}");
            assert!(!data.join("data").exists());
        }
    }

    /// Else nobody hears of an interruption until the whole file is read.
    #[test]
    fn a_restore_can_be_interrupted_while_its_file_is_read_again() {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.max_blocking_threads(1).build().unwrap();
        let (done, waits) = mpsc::channel::<()>();
        runtime.block_on(async move {
            // The only thread that could read is taken until `done` is dropped.
            tokio::task::spawn_blocking(move || waits.recv());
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
    async fn keyspaces_of_different_names_begin_different_groups() {
        let file = tempfile::tempfile().unwrap();
        let first = digest(&file, "a").await;
        assert_eq!(digest(&file, "a").await, first);
        assert_ne!(digest(&file, "b").await, first);
    }

    #[tokio::test]
    async fn a_file_that_takes_the_place_of_the_one_that_is_restored_begins_another_group() {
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
