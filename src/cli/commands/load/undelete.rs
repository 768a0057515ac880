//! `kvtool undelete`: loads the last version of one Kubernetes object.

use super::cluster::Cluster;
use super::objects::{Object, Objects};
use super::writer::{Existing, TargetArgs, Writer};
use super::{advice, hazards, left_out, readability, survival};
use crate::cli::commands::decryption::{Decryption, DecryptionArgs};
use crate::cli::commands::last_version::{self, Version};
use crate::cli::commands::object_name::{NameArgs, either};
use crate::cli::commands::refusal;
use crate::cli::commands::scope::open_one;
use crate::cli::habits;
use crate::kubernetes::key::{self, Parts};
use crate::kubernetes::kinds::DEFINITIONS;
use crate::mvcc::check::quoted;
use crate::output::encoding::shell_word;
use crate::output::{OutputArgs, progress};
use crate::pb::mvccpb::KeyValue;
use crate::source::dump::Record;
use crate::source::{HashCheck, Location, LoginArgs, Source, SourceArgs};
use anyhow::{Result, bail};
use bytes::Bytes;
use clap::{ArgMatches, Args};
use serde_json::json;
use std::path::Path;

/// Bring back a deleted Kubernetes object or key
///
/// Finds the last version from before the deletion, in the server's history or in another source,
/// and writes it to the server at --endpoints. The object keeps its UID, and controllers create its
/// dependents again. An existing object is never replaced.
///
/// If the cluster encrypts its objects, give kube-apiserver's current file as --encryption-config.
/// The object is then encrypted again if it needs that. If the command cannot tell whether
/// kube-apiserver can read the object, it prints how to undo the write.
///
/// The exit code is 4 if the object is not found, if Kubernetes would not read or keep it, or if a
/// controller has removed it three seconds later.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool undelete /app/config
  kvtool undelete deployment/web -n shop
  kvtool undelete clusterrole/reader --source backup.db.gz --dry-run
  kvtool undelete carts.example.com/mine -n shop --backup s3://backups/prod --at '1h ago'

JSON and YAML fields:
  dry_run, key, revision (the last one that had this version)")]
pub(crate) struct UndeleteArgs {
    #[command(flatten)]
    name: NameArgs,
    /// Search backwards from this revision [default: the latest]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// Find and check the object, and write nothing
    #[arg(long)]
    dry_run: bool,
    /// Write the object even if Kubernetes may not keep it
    ///
    /// This also allows an object that is probably, but not certainly, unreadable.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    decryption: DecryptionArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    login: LoginArgs,
    #[command(flatten)]
    source: SourceArgs,
}

/// Finds the last version of the object, checks it and writes it.
///
/// - An existing key is never replaced, and a value that kube-apiserver certainly cannot read is
///   never written.
/// - A value that it probably cannot read, and each risk that [`find_risks`] returns, stop the
///   command before the write. With `--force`, they are only warnings, as lesser doubts always are.
pub(crate) async fn run(
    mut args: UndeleteArgs,
    connection: Vec<String>,
    matches: &ArgMatches,
) -> Result<()> {
    args.source.warn_if_file(args.name.object.as_ref());
    let ((location, revision), client) = args.source.state_and_target(args.rev, &args.login)?;
    let mut decryption = args.decryption.open_for_writing()?;
    let writer = Writer::for_one_key(&client, args.target, Existing::Refuse, args.dry_run).await?;
    let server = Source::open(&Location::Server(Box::new(client)), HashCheck::Verify).await?;
    let keys = args.name.keys(&server, &decryption).await?;

    let mut cluster = Cluster::new(&writer, decryption.clone(), &args.name.etcd_prefix);
    // Opening the source may take a long download, which an existing object does not need.
    refuse_existing(&keys[0], &cluster).await?;
    let source = open_one(&location, args.target.own_keyspace, HashCheck::Verify).await?;
    let Some(version) = find_version(&source, &keys, revision, &cluster, &mut decryption).await?
    else {
        bail!(refusal(&format!(
            "the history of {location} has no version of {} from before its deletion: check the \
             key, or KIND/NAME and -n; restore the definition of a custom kind first; if the \
             history was compacted, give an older --snapshot, or --backup with --at",
            either(&keys)
        )));
    };
    let key = version.kv.key.clone();
    cluster.adopt_prefix_of(&key).await?;

    let reload = Reload {
        source_flags: match source {
            // The user has to add the flags of another cluster, which may include a password.
            Source::Server(_) if args.login.is_given() => {
                habits::with_endpoints(Vec::new(), args.source.name())
            }
            Source::Server(_) => habits::with_endpoints(connection.clone(), args.source.name()),
            _ => advice::source_flags(matches),
        },
        connection: &connection,
        encryption_config: args.decryption.encryption_config.as_deref(),
        revision: version.revision,
    };

    let kv = KeyValue {
        lease: 0,
        ..version.kv.clone()
    };
    let mut objects = Objects::of_one(&kv, &mut cluster).await?;
    let readability =
        readability::convert_and_check(&mut objects, &mut cluster, args.force).await?;

    let risks = find_risks(&key, &version, &source, &objects, &reload, &mut cluster).await?;
    hazards::refuse_or_warn(risks, args.force)?;
    survival::warn_about_node_ports(&objects, &cluster).await?;
    warn_if_definition(&key, &cluster, &reload);
    readability.print(&cluster, &connection);

    let record = Record::from(objects.converted(kv)?);
    if let Err(error) = writer.write(vec![record.into()]).await {
        // The error names the line of a dump, which would mean nothing here.
        return Err(error.downcast::<tonic::Status>()?.into());
    }
    if !args.dry_run {
        survival::verify(&objects, &cluster, |_| true).await?;
    }
    print_result(&args, &key, version.revision)
}

async fn refuse_existing(key: &Bytes, cluster: &Cluster<'_>) -> Result<()> {
    // Nothing is written yet, so a cluster without a quorum is not waited for.
    if cluster.writer.read_once(key, 0).await?.is_none() {
        return Ok(());
    }

    let shown = quoted(key);
    let message = if cluster.has_live_object(key, "").await? {
        format!("{shown} exists, and is never replaced: check the name and -n")
    } else {
        format!("{shown} is still being deleted: wait until it is gone")
    };
    bail!(refusal(&message))
}

/// Returns the newest version up to `revision` whose deletion is not known to have begun, of the first
/// key that has one. Fails if it reaches a key that the cluster has.
async fn find_version(
    source: &Source,
    keys: &[Bytes],
    revision: Option<i64>,
    cluster: &Cluster<'_>,
    decryption: &mut Decryption,
) -> Result<Option<Version>> {
    let mut is_intact = |kv: &KeyValue| {
        let mut plain = kv.clone();
        decryption.apply(&mut plain);
        !Object::of(&plain.value).is_some_and(|object| object.is_terminating)
    };
    for key in keys {
        refuse_existing(key, cluster).await?;
        if let Some(version) = last_version::find(source, key, revision, &mut is_intact).await? {
            return Ok(Some(version));
        }
    }
    Ok(None)
}

/// Returns the reasons why the restored object may not be what the user wants:
///
/// - It had a lease, which is not restored.
/// - It is a namespace, which returns without its objects.
/// - It cannot be decoded, and this version may be one whose deletion had begun.
/// - Kubernetes will delete it again, or it will not work.
async fn find_risks(
    key: &Bytes,
    version: &Version,
    source: &Source,
    objects: &Objects,
    reload: &Reload<'_>,
    cluster: &mut Cluster<'_>,
) -> Result<Vec<String>> {
    let Version { kv, revision, .. } = version;
    let shown = quoted(key);
    let mut risks = Vec::new();
    if kv.lease != 0 {
        risks.push(format!("{shown} had a lease, and would now never expire"));
    }

    if let Some(parts) = key::parts(key, &cluster.prefix)
        && parts.directory == "namespaces"
    {
        let command = reload.of_namespace(&parts);
        let left_out = left_out::describe(source, &parts, *revision).await;
        risks.push(format!(
            "the namespace would be empty: to restore it with its objects, run `{command}`. \
             {left_out}"
        ));
    }

    if objects.iter().any(|(_, object)| object.is_opaque) {
        // A deletion that waits for a finalizer begins with an update that sets
        // `deletionTimestamp`. That field cannot be read here, so if the last change before the
        // deletion was an update, it may have been this one.
        let was_updated = kv.mod_revision != kv.create_revision;
        if version.precedes_deletion && was_updated {
            risks.push(format!(
                "{shown} cannot be decrypted or decoded, and its last change may have begun its \
                 deletion: add --encryption-config, or choose this version with --rev {revision} \
                 or the one before it with --rev {}",
                kv.mod_revision - 1
            ));
        } else {
            progress::warn(
                "the object cannot be decrypted or decoded, so check with kubectl that its owners \
                 exist and that it has no deletionTimestamp",
            );
        }
    }

    let losses = survival::predict(objects, cluster).await?.into_values();
    risks.extend(losses.map(|loss| loss.reason));
    Ok(risks)
}

fn warn_if_definition(key: &Bytes, cluster: &Cluster<'_>, reload: &Reload<'_>) {
    if let Some(parts) = key::parts(key, &cluster.prefix)
        && parts.directory == DEFINITIONS
    {
        let command = reload.of_definition(&parts);
        progress::warn(format_args!(
            "the definition returns without its objects: to restore them afterwards, run \
             `{command}`. That leaves out those that were deleted before the definition"
        ));
    }
}

fn print_result(args: &UndeleteArgs, key: &Bytes, revision: i64) -> Result<()> {
    let shown = quoted(key);
    let outcome = if args.dry_run {
        "would restore"
    } else {
        "restored"
    };
    let draw = |_: &_| format!("{outcome} {shown} as it was at revision {revision}");

    let key = String::from_utf8_lossy(key);
    let report = json!({"dry_run": args.dry_run, "key": key, "revision": revision});
    args.output.print(&report, draw)
}

/// Builds the commands that restore the objects of a namespace or a definition, from the same
/// source and revision.
struct Reload<'a> {
    source_flags: Vec<String>,
    connection: &'a [String],
    encryption_config: Option<&'a Path>,
    revision: i64,
}

impl Reload<'_> {
    fn of_namespace(&self, parts: &Parts<'_>) -> String {
        let name = shell_word(parts.name);
        let prefix = shell_word(parts.prefix);
        self.command(&format!("--namespace={name} --etcd-prefix={prefix}"))
    }

    fn of_definition(&self, parts: &Parts<'_>) -> String {
        let (plural, group) = parts.name.split_once('.').unwrap_or_default();
        let prefix = shell_word(&format!("{}/{group}/{plural}/", parts.prefix));
        self.command(&format!("--prefix={prefix}"))
    }

    fn command(&self, selection: &str) -> String {
        let dump_flags = format!("{selection} --rev={}", self.revision);
        let load_flags = match self.encryption_config {
            Some(file) => format!(
                "--encryption-config={}",
                shell_word(&file.to_string_lossy())
            ),
            None => String::new(),
        };

        let dump = advice::command("dump", &self.source_flags, &dump_flags);
        let load = advice::command("load", self.connection, &load_flags);
        format!("{dump} | {load}")
    }
}
