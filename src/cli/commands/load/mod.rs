//! `kvtool load`: writes the records of a dump to a server.
//!
//! A load first checks the dump to its end, and decides about its leases. While a blocking thread
//! reads it again, the keys that are not Kubernetes objects are written in concurrent batches, and
//! the objects are held back. At the end, the objects are checked together, and written in stages so
//! that controllers leave them alone.
//!
//! - `input`: turns the dump into batches, and `rewrite` renames their keys.
//! - `backlog`: lets the groups of a sharded service take turns.
//! - `leases`: decides which lease each key gets.
//! - `objects`: orders Kubernetes objects, and `hazards` finds what the order cannot prevent.
//! - `readability`: converts or refuses what kube-apiserver could not read.
//! - `survival`: says which objects will not stay, for which `cluster` looks up others.
//! - `undelete` and `revert`: load one earlier version. `left_out` says what a namespace lacks.
//! - `sync`: decides which keys `--sync` and `--move` delete, and `removal` deletes them.
//! - `writer`: writes one batch, which `service` sends on to a sharded service.
//! - `advice`: builds the commands that messages propose.

mod advice;
mod backlog;
mod cluster;
mod hazards;
mod input;
mod leases;
mod left_out;
mod objects;
mod readability;
mod removal;
pub(crate) mod revert;
mod rewrite;
mod service;
mod survival;
mod sync;
pub(crate) mod undelete;
mod writer;

use super::decryption::{Decryption, DecryptionArgs};
use super::scope::open_one;
use crate::client::endpoint::ClientArgs;
use crate::client::{Dialer, ServerKind};
use crate::error::UsageError;
use crate::files::input::{Input, STDIN};
use crate::kubernetes::key::DEFAULT_PREFIX;
use crate::output::encoding::{printable_key, shell_word};
use crate::output::{OutputArgs, progress, table};
use crate::runtime::task::spawn_blocking;
use crate::shard::SWAP_KEYS;
use crate::source::dump::{DumpFile, Format};
use crate::source::{HashCheck, Location};
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use clap::{Args, ValueHint};
use cluster::Cluster;
use futures_util::StreamExt;
use futures_util::stream::{self, FuturesUnordered, Stream};
use input::{Entry, Rules};
use objects::Objects;
use rewrite::Rewrite;
use std::collections::HashSet;
use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;
use sync::{DELETES_MAX, Plan, Planner, SyncArgs};
use tokio::sync::mpsc;
use writer::{Counts, Existing, TargetArgs, Writer};

/// The number of keys in a transaction, which is the most that etcd allows by default.
const BATCH_KEYS: usize = 128;
/// The number of transactions in flight.
const CONCURRENT_BATCHES: usize = 16;
/// The time that controllers get to see one stage of Kubernetes objects before the next.
const STAGE_PAUSE: Duration = Duration::from_secs(2);

/// Write the keys of a dump to a server
///
/// Reads the output of `kvtool dump` or `etcdctl get -w json`, or a JSON or YAML map from keys to
/// values, also compressed with gzip or zstd. The file is checked to its end before the first write,
/// and is refused if it is empty or incomplete, or has an unknown field. From a dump of all tenants,
/// --tenant selects the keys of one.
///
/// At a master, the keys go to the groups of its sharded service, in parallel. To keep all of them
/// busy, up to 4 GiB of a sorted dump wait in TMPDIR.
///
/// Keys and values are written exactly, under new revisions. Leases keep their IDs and start with
/// their full TTL. If the server uses such an ID for other keys, as when you copy a prefix, a key that
/// never had that lease there gets a new one with the same TTL. With --sync, it also does if the
/// server lacks the lease.
///
/// A key that already has the same value and lease is left alone, so the same command finishes an
/// interrupted load. By default, a key that differs stops the load with exit code 4. Keys written
/// before that stay: use --dry-run to find such keys first.
///
/// Only --sync and --move delete keys, and only after all writes have succeeded.
///
/// Kubernetes objects wait in TMPDIR until the whole dump is read. Owners are then written before
/// their dependents, and namespaces last, so that running controllers leave the objects alone. The
/// exit code is 4 if Kubernetes would not keep an object, or if one is gone three seconds after the
/// load.
///
/// An object that kube-apiserver could not read is converted, which may need --encryption-config,
/// or stops the load with exit code 4. In doubt, the command prints how to undo the write.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool load dump.jsonl
  etcdctl get /app/ --prefix -w json | kvtool load
  echo '/app/color: blue' | kvtool load
  kvtool dump --snapshot backup.db.gz --prefix /app/ | kvtool load --skip-existing
  kvtool dump --snapshot backup.db.gz --namespace shop | kvtool load
  kvtool load dump.jsonl.gz --rewrite-prefix /prod/=/staging/ --overwrite
  kvtool load dump.jsonl --dry-run -o json
  kvtool load settings.yaml --sync /app/ --dry-run
  kvtool dump --prefix /prod/ | kvtool load --rewrite-prefix /prod/=/staging/ --sync /staging/ --yes
  kvtool dump --prefix /old/ | kvtool load --rewrite-prefix /old/=/new/ --move

You can edit a dump. A record that you add needs a key and a value, and at the end of a YAML dump
also `version: 1`.

JSON and YAML fields:
  dry_run, created, overwritten, unchanged, skipped (with --skip-existing), conflicts (keys that
  differ, with --dry-run), expired (keys whose lease had ended when they were dumped),
  new_lease (written keys that got another lease than in the dump), deleted
  With --dry-run: writes (the first 100000, in order)
  writes: action (create, overwrite or delete), key (or key_base64)")]
pub struct LoadArgs {
    /// Dump to read [default: standard input]
    #[arg(value_hint = ValueHint::FilePath)]
    file: Option<PathBuf>,
    /// What the file contains [default: detected]
    #[arg(long, value_enum, value_name = "FORMAT")]
    input_format: Option<Format>,
    /// Replace keys that exist with another value or lease
    #[arg(long, conflicts_with = "skip_existing")]
    overwrite: bool,
    /// Keep keys that exist with another value or lease
    #[arg(long)]
    skip_existing: bool,
    /// Replace the prefix OLD of keys with NEW
    ///
    /// May be repeated, and the first match applies. Other keys are loaded unchanged. Write \= for
    /// an equals sign in OLD. If no key matches, the load fails.
    #[arg(long, value_name = "OLD=NEW", value_parser = Rewrite::parse)]
    rewrite_prefix: Vec<Rewrite>,
    #[command(flatten)]
    sync: SyncArgs,
    /// Load all keys without leases, so that none expires
    #[arg(long)]
    no_leases: bool,
    /// List the keys that would be written, and write nothing
    #[arg(long)]
    dry_run: bool,
    /// Load Kubernetes objects that controllers may delete, and delete keys in use
    ///
    /// Without this flag, the load stops with exit code 4 before the first object if one would be
    /// lost, or if the order of the writes cannot protect them. In the second case, stop
    /// kube-controller-manager before you use it.
    /// The flag also allows objects that are probably, but not certainly, unreadable.
    ///
    /// With --sync and --move, it allows deleting Kubernetes objects and keys that have a lease, and
    /// overwriting a key so that it loses its lease.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    decryption: DecryptionArgs,
    /// Maximum number of keys per transaction [default: 128, or 100 in a sharded service]
    ///
    /// The keys of a transaction share a revision. A Kubernetes object always gets its own.
    #[arg(long, value_name = "KEYS", value_parser = clap::value_parser!(u16).range(1..))]
    batch_size: Option<u16>,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: LoadArgs, connection: Vec<String>) -> Result<()> {
    args.sync.check(&args.rewrite_prefix)?;
    let dialer = Dialer::new(&args.client)?;
    let (name, contents) = open(args.file.as_deref())?;
    let decryption = args.decryption.open_for_writing()?;
    let existing = if args.overwrite || args.sync.sync_prefix.is_some() {
        Existing::Overwrite
    } else if args.skip_existing {
        Existing::Skip
    } else {
        Existing::Refuse
    };
    let mut writer = Writer::connect(dialer, args.target, existing, args.dry_run).await?;
    if writer.is_service() && (args.force || args.decryption.encryption_config.is_some()) {
        bail!(UsageError::new(
            "--force and --encryption-config apply to Kubernetes, which does not use a sharded \
             service: omit them"
        ));
    }

    let batch_keys = match args.batch_size {
        _ if writer.known_kind == Some(ServerKind::Kine) => 1,
        Some(keys) => keys.into(),
        None if writer.is_service() => SWAP_KEYS,
        None => BATCH_KEYS,
    };
    let rules = Rules {
        rewrites: args.rewrite_prefix.clone(),
        has_leases: !args.no_leases,
        service: writer.configuration().await?,
        batch_keys,
        decryption: decryption.clone(),
    };

    let path = args.file.clone().unwrap_or_else(|| STDIN.into());
    let format = args.input_format;
    let tenant = args.client.tenant.clone();
    let sync = args.sync.clone();
    let prepare = async {
        let preview = spawn_blocking(move || {
            let file = check(contents, &path, format, tenant)?;
            let leases = input::preview(&file, &rules)?;
            let index = sync.index(&file, &rules)?;
            anyhow::Ok((file, rules, leases, index))
        });
        let (file, rules, leases, index) = preview.await??;
        let is_sync = args.sync.sync_prefix.is_some();
        writer.leases = leases.plan(&writer, &rules.rewrites, is_sync).await?;
        let mut plan = plan_deletes(&args, index, &writer, &decryption).await?;
        writer.compared = plan.compared.take();
        anyhow::Ok((file, rules, plan))
    };
    let (file, rules, plan) = prepare
        .await
        .with_context(|| format!("cannot load {name}"))?;

    let (sender, batches) = mpsc::channel::<Vec<Entry>>(1);
    let read_task = spawn_blocking(move || input::read(&file, &rules, &sender));
    let load = async {
        let mut cluster = Cluster::new(&writer, decryption.clone(), DEFAULT_PREFIX);
        let checked = stream::unfold(
            (batches, &mut cluster),
            |(mut batches, cluster)| async move {
                let batch = batches.recv().await?;
                let outcome = readability::check_others(&batch, cluster).await;
                Some((outcome.map(|()| batch), (batches, cluster)))
            },
        );
        write_all(&writer, checked).await?;

        let mut objects = read_task.await??;
        load_objects(&mut objects, &mut cluster, &decryption, &args, &connection).await?;
        plan.delete(&writer, batch_keys).await
    };
    let loaded = load.await;

    let counts = writer.finish();
    loaded.with_context(|| {
        let written = counts.created + counts.overwritten;
        match counts.deleted {
            deleted if args.dry_run || written + deleted == 0 => format!("cannot load {name}"),
            0 => format!("the load of {name} stopped after writing {written} keys"),
            deleted => format!(
                "the load of {name} stopped after writing {written} keys and deleting {deleted}"
            ),
        }
    })?;

    // A real load has already failed at its first conflict. A dry run goes on to count all of them,
    // and fails after printing the counts, even if the reader of those has closed the pipe.
    let printed = args.output.print(&counts, |counts| {
        draw(counts, &args.sync)
            + &way_back(counts, &args, &writer, &connection).unwrap_or_default()
    });
    writer.first_conflict().map_or(printed, Err)
}

/// Returns the keys that `--sync` or `--move` deletes, if any.
async fn plan_deletes(
    args: &LoadArgs,
    index: sync::Index,
    writer: &Writer,
    decryption: &Decryption,
) -> Result<Plan> {
    if !args.sync.deletes() {
        return Ok(Plan::default());
    }

    let location = Location::Server(Box::new(args.client.clone()));
    let planner = Planner {
        args: &args.sync,
        server: open_one(&location, args.target.own_keyspace, HashCheck::Verify).await?,
        index,
        cluster: Cluster::new(writer, decryption.clone(), DEFAULT_PREFIX),
        format: args.output.format,
        is_forced: args.force,
    };
    planner.plan(&args.rewrite_prefix).await
}

/// Says how to undo a `--sync` that has discarded values.
fn way_back(
    counts: &Counts,
    args: &LoadArgs,
    writer: &Writer,
    connection: &[String],
) -> Option<String> {
    if counts.dry_run || counts.overwritten + counts.deleted == 0 {
        return None;
    }

    let prefix = shell_word(args.sync.sync_prefix.as_ref()?);
    let revision = writer.compared_at()?;
    let mut flags = connection.to_vec();
    if args.target.own_keyspace {
        flags.push("--own-keyspace".to_owned());
    }
    let dump = advice::command(
        "dump",
        &flags,
        &format!("--prefix={prefix} --rev={revision}"),
    );
    // The default limit is the number of keys from before. The created ones must not use it up.
    let keys_before = counts.unchanged + counts.overwritten + counts.deleted;
    let deletes_max = (keys_before + counts.created).min(DELETES_MAX.cast_unsigned());
    let sync = format!("--sync={prefix} --max-deletes={deletes_max}");
    let load = advice::command("load", &flags, &sync);
    Some(format!(
        "\nto undo this before the next compaction: {dump} | {load}"
    ))
}

/// Reads the input to its end, and fails if it has an error. This blocks.
fn check(
    contents: Contents,
    path: &Path,
    format: Option<Format>,
    tenant: Option<String>,
) -> Result<DumpFile> {
    let bar = progress::sized("checking");
    progress::without_length(&bar);
    let input = Input::new(bar.wrap_read(contents));
    let input = input.map_err(|error| UsageError::new(error.to_string()))?;

    let file = DumpFile::check(input, path, format, tenant);
    bar.finish_and_clear();
    file
}

/// Checks the Kubernetes objects of a dump and writes them. If Kubernetes has run on the server, it
/// also predicts which objects will not stay, and verifies that the others do.
async fn load_objects(
    objects: &mut Objects,
    cluster: &mut Cluster<'_>,
    decryption: &Decryption,
    args: &LoadArgs,
    connection: &[String],
) -> Result<()> {
    let writer = cluster.writer;
    let report = readability::convert_and_check(objects, cluster, args.force).await?;

    // The keys alone do not show where a prefix of several segments ends, but the server does.
    let prefix_on_server = match objects.spool.index.keys().next() {
        Some(key) => cluster.prefix_of(key).await?,
        None => None,
    };
    let prefix = prefix_on_server.or_else(|| objects.prefix());
    let mut cluster = Cluster::new(writer, decryption.clone(), prefix.unwrap_or_default());
    hazards::check(
        objects,
        &cluster.prefix,
        writer,
        decryption.clone(),
        args.force,
    )
    .await?;

    // Every kube-apiserver creates this namespace, so it shows whether Kubernetes has run here. If
    // the read fails, as it does for a user without the right, the load goes on as if it had not.
    let system = cluster.key("namespaces", "", "kube-system");
    let has_kubernetes = prefix.is_some()
        && cluster
            .has_live_object(&system, "")
            .await
            .unwrap_or_default();
    if !has_kubernetes {
        hazards::warn_about_missing_owners(objects);
        report.print(&cluster, connection);
        return write_objects(writer, objects, args.dry_run).await;
    }

    let doomed = survival::predict(objects, &mut cluster).await?;
    survival::refuse_or_warn(&doomed, &cluster, args.force).await?;
    survival::warn_about_node_ports(objects, &cluster).await?;
    report.print(&cluster, connection);

    write_objects(writer, objects, args.dry_run).await?;
    if args.dry_run || writer.written() == 0 {
        return Ok(());
    }
    survival::verify(objects, &cluster, |key| !doomed.contains_key(key)).await
}

/// Writes Kubernetes objects stage by stage. Each gets a revision of its own, because a client of
/// kube-apiserver that resumes a watch would miss the other changes of the same revision.
async fn write_objects(writer: &Writer, objects: &Objects, is_dry_run: bool) -> Result<()> {
    let bar = progress::counted("loading", "objects");
    bar.set_length(objects.spool.index.len() as u64);
    let has_owners = objects.iter().any(|(_, object)| !object.owners.is_empty());

    let mut written_before = writer.written();
    for stage in objects.stages() {
        // The pause lets controllers see the owners before their dependents arrive. It is not
        // needed if the previous stage has written nothing, as in a repeated load.
        if has_owners && !is_dry_run && writer.written() > written_before {
            tokio::time::sleep(STAGE_PAUSE).await;
        }
        written_before = writer.written();
        let batches = stage.into_iter().map(|key| {
            bar.inc(1);
            let record = objects.spool.record(&objects.spool.index[key])?;
            Ok(vec![record.into()])
        });
        write_all(writer, stream::iter(batches)).await?;
    }
    Ok(())
}

type Contents = Box<dyn Read + Send>;

/// Returns the name of the input for messages, and its contents.
fn open(path: Option<&Path>) -> Result<(String, Contents), UsageError> {
    match path {
        Some(path) if path != Path::new(STDIN) => {
            let name = path.display().to_string();
            let failed = |error| UsageError::new(format!("cannot read {name}: {error}"));
            let file = File::open(path).map_err(failed)?;
            Ok((name, Box::new(file)))
        }
        None if io::stdin().is_terminal() => Err(UsageError::new(
            "there is no input: name a dump file, or pipe `kvtool dump` into this command",
        )),
        _ => Ok(("standard input".to_owned(), Box::new(io::stdin()))),
    }
}

/// Writes batches concurrently. After a failure, waits for those in flight, so that the counts are
/// exact.
async fn write_all(writer: &Writer, batches: impl Stream<Item = Result<Vec<Entry>>>) -> Result<()> {
    let mut batches = std::pin::pin!(batches.fuse());
    let mut writes = FuturesUnordered::new();
    let mut keys_in_flight: HashSet<Bytes> = HashSet::new();
    let mut waiting: Option<Vec<Entry>> = None;
    let mut outcome = Ok(());
    loop {
        // If the dump repeats a key, the last record must win, but concurrent transactions commit
        // in any order. So a batch waits while one of its keys is in flight, and no further batch
        // is read in the meantime.
        let is_free = |batch: &mut Vec<Entry>| {
            batch
                .iter()
                .all(|entry| !keys_in_flight.contains(&entry.key))
        };
        if outcome.is_ok()
            && let Some(batch) = waiting.take_if(is_free)
        {
            let keys: Vec<Bytes> = batch.iter().map(|entry| entry.key.clone()).collect();
            keys_in_flight.extend(keys.iter().cloned());
            writes.push(async move { (writer.write(batch).await, keys) });
        }

        let has_capacity =
            outcome.is_ok() && waiting.is_none() && writes.len() < CONCURRENT_BATCHES;
        tokio::select! {
            Some(batch) = batches.next(), if has_capacity => match batch {
                Ok(batch) => waiting = Some(batch),
                Err(error) => outcome = Err(error),
            },
            Some((written, keys)) = writes.next() => {
                for key in &keys {
                    keys_in_flight.remove(key);
                }
                outcome = outcome.and(written);
            }
            // Nothing is in flight, and the input has ended or a failure has stopped the reading.
            else => break,
        }
    }

    writer.sort_listed();
    outcome
}

fn draw(counts: &Counts, sync: &SyncArgs) -> String {
    let mut columns = vec![
        "CREATED",
        "OVERWRITTEN",
        "UNCHANGED",
        "SKIPPED",
        "CONFLICTS",
        "EXPIRED",
    ];
    let mut cells = vec![
        counts.created,
        counts.overwritten,
        counts.unchanged,
        counts.skipped,
        counts.conflicts,
        counts.expired,
    ];
    if sync.deletes() {
        columns.insert(2, "DELETED");
        cells.insert(2, counts.deleted);
    }

    let mut totals = table(&columns, &columns);
    let mut text = String::new();
    // `--sync` has shown its differences already.
    if let Some(listed) = &counts.writes
        && sync.sync_prefix.is_none()
    {
        for write in listed {
            let key = printable_key(write.key.bytes());
            text += &format!("{:9}  {key}\n", write.action);
        }
        let others = counts.created + counts.overwritten + counts.deleted - listed.len() as u64;
        if others > 0 {
            text += &format!("and {others} more keys\n");
        }
    }

    text += &totals.add_row(cells.iter().map(u64::to_string)).draw();
    if counts.expired > 0 {
        text += "\nkeys whose lease had expired were left out: load them with --no-leases";
    }
    if counts.new_lease > 0 {
        let keys = counts.new_lease;
        text += &format!("\nkeys with a new lease, which no client renews: {keys}");
    }
    if counts.dry_run {
        text += "\ndry run: nothing was written";
    }
    text
}
