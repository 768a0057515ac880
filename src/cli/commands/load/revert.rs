//! `kvtool revert`: replaces the current version of a key with an earlier one.

use super::cluster::Cluster;
use super::input::Entry;
use super::objects::{Object, Objects};
use super::writer::{Existing, TargetArgs, Writer, put};
use super::{hazards, readability, survival};
use crate::cli::commands::decryption::{Decryption, DecryptionArgs};
use crate::cli::commands::diff::details::Details;
use crate::cli::commands::object_name::{NameArgs, either};
use crate::cli::commands::refusal;
use crate::cli::commands::scope::open_one;
use crate::client::{ServerKind, kine};
use crate::error::UsageError;
use crate::kubernetes::encryption::reader;
use crate::kubernetes::{is_encrypted, rollback};
use crate::mvcc::check::quoted;
use crate::output::OutputArgs;
use crate::output::encoding::Name;
use crate::output::objects::ObjectArgs;
use crate::pb::mvccpb::KeyValue;
use crate::source::dump::Record;
use crate::source::{HashCheck, Location, LoginArgs, Source, SourceArgs};
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use clap::Args;
use serde::Serialize;

/// Put an earlier version of a key or a Kubernetes object back
///
/// Reads the key at --rev in the server's history, or in another source, and writes it to the server
/// at --endpoints. `kvtool history` lists the versions.
///
/// By default, the command undoes one change, and fails if the key has changed again since then. To
/// discard several changes, give the revision of the newest in --if-revision.
///
/// A Kubernetes object keeps its current status and gets a new generation, as after `kubectl
/// replace`, but is neither validated nor admitted. If it is encrypted, give kube-apiserver's
/// current file as --encryption-config.
///
/// The exit code is 4 if the key has changed meanwhile, or if Kubernetes would not read or keep the
/// object.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool revert /app/config --rev 4711
  kvtool revert deployment/web -n shop --rev 4711 --if-revision 4720
  kvtool revert configmap/settings -n shop --source backup.db.gz --dry-run
  kvtool revert /app/config --source s3://backups/prod --at '1h ago' --if-revision 4720

JSON and YAML fields:
  dry_run, key (or key_base64), revision (at which the earlier version was read),
  changed (false if the key already had that version),
  a (the current version), b, fields and lines as in `kvtool diff`")]
pub(crate) struct RevertArgs {
    #[command(flatten)]
    name: NameArgs,
    /// Revision that has the earlier version [default: the latest of another source]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// Discard all changes up to this revision, and fail if there is a later one
    ///
    /// A later change that only updates the status of a Kubernetes object does not count.
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    if_revision: Option<i64>,
    /// Show what would change, and write nothing
    #[arg(long)]
    dry_run: bool,
    /// Write the version even if Kubernetes may not keep it, or if its lease is gone
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    objects: ObjectArgs,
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

#[derive(Serialize)]
struct Report {
    dry_run: bool,
    #[serde(flatten)]
    key: Name,
    revision: i64,
    changed: bool,
    #[serde(flatten)]
    details: Details,
}

/// The two versions of the key, as they are stored.
struct Reversal<'a> {
    earlier: KeyValue,
    current: KeyValue,
    /// Whether kube-apiserver reads the key.
    is_object: bool,
    decryption: &'a Decryption,
}

pub(crate) async fn run(mut args: RevertArgs, connection: Vec<String>) -> Result<()> {
    args.source.warn_if_file(args.name.object.as_ref());
    let ((location, revision), client) = args.source.state_and_target(args.rev, &args.login)?;
    if revision.is_none() && !args.source.is_named() {
        bail!(UsageError::new(
            "name the earlier version: give --rev with a revision from `kvtool history`, or --source"
        ));
    }

    let decryption = args.decryption.open_for_writing()?;
    let writer =
        Writer::for_one_key(&client, args.target, Existing::Overwrite, args.dry_run).await?;
    let server = Location::Server(Box::new(client));
    let server = Source::open(&server, HashCheck::Verify).await?;
    let keys = args.name.keys(&server, &decryption).await?;

    let source = open_one(&location, args.target.own_keyspace, HashCheck::Verify).await?;
    let (earlier, revision) = read_earlier(&source, &location, &keys, revision).await?;
    let key = earlier.key.clone();
    let shown = quoted(&key);
    let Some(current) = writer.read_once(&key, 0).await? else {
        bail!(refusal(&format!(
            "{shown} is deleted: use `kvtool undelete`"
        )));
    };

    let mut cluster = Cluster::new(&writer, decryption.clone(), &args.name.etcd_prefix);
    cluster.adopt_prefix_of(&key).await?;
    let is_object =
        Object::of(&current.value).is_some() && cluster.prefix_of(&key).await?.is_some();
    let reversal = Reversal {
        earlier,
        current,
        is_object,
        decryption: &decryption,
    };

    // A dry run first shows the changes that would be discarded, and then fails as a real one does.
    let is_needed = !reversal.is_same(&reversal.earlier, &reversal.current);
    let mut outcome = Ok(());
    let mut new = reversal.current.clone();
    if is_needed {
        outcome = reversal
            .refuse_later_changes(args.if_revision, &writer)
            .await;
        if outcome.is_err() && !args.dry_run {
            return outcome;
        }
        new = reversal
            .prepare(&mut cluster, args.force, &connection)
            .await?;
        if !args.dry_run {
            replace(&writer, &reversal.current, new.clone()).await?;
        }
    }

    let [old, new] = [&reversal.current, &new].map(|kv| decryption.decrypted(kv));
    let report = Report {
        dry_run: args.dry_run,
        key: Name::new("key", key.to_vec()),
        revision,
        changed: is_needed,
        details: Details::new(Some(&old), Some(&new), Some(args.objects)),
    };
    outcome.and(args.output.print(&report, draw))
}

/// Returns the first of the keys that the source has, and the revision at which it was read.
async fn read_earlier(
    source: &Source,
    location: &Location,
    keys: &[Bytes],
    revision: Option<i64>,
) -> Result<(KeyValue, i64)> {
    let shown = either(keys);
    let mut read_at = 0;
    for key in keys {
        let read = source.get(key, revision).await;
        match read.with_context(|| format!("cannot read {shown} in {location}"))? {
            (Some(earlier), at) => return Ok((earlier, at)),
            (None, at) => read_at = at,
        }
    }
    bail!(refusal(&format!(
        "{location} has no {shown} at revision {read_at}: check the name, -n and the revision"
    )))
}

impl Reversal<'_> {
    /// Returns whether two versions differ in nothing that a user edits.
    fn is_same(&self, a: &KeyValue, b: &KeyValue) -> bool {
        let [a, b] = [a, b].map(|kv| self.decryption.decrypted(kv));
        let has_same_value =
            a.value == b.value || (self.is_object && rollback::is_same_edit(&a.value, &b.value));
        has_same_value && a.lease == b.lease
    }

    /// Fails if the write would discard a change that the user may not have seen.
    async fn refuse_later_changes(&self, seen: Option<i64>, writer: &Writer) -> Result<()> {
        let Self {
            earlier, current, ..
        } = self;
        let shown = quoted(&current.key);
        let problem = match seen {
            Some(seen) if seen == current.mod_revision => return Ok(()),
            Some(seen) => match writer.read_at(&current.key, seen).await? {
                Some(then) if self.is_same(&then, current) => return Ok(()),
                _ => format!("{shown} is not as it was at revision {seen}"),
            },
            None if is_next(earlier, current) => return Ok(()),
            None => format!("{shown} may have changed more than once since that version"),
        };
        bail!(refusal(&format!(
            "{problem}: review the changes with `kvtool history` or --dry-run, and use \
             --if-revision {} to discard them all",
            current.mod_revision
        )))
    }

    /// Returns the key as it is to be written, after the checks of `kvtool load`.
    async fn prepare(
        &self,
        cluster: &mut Cluster<'_>,
        is_forced: bool,
        connection: &[String],
    ) -> Result<KeyValue> {
        let mut risks = Vec::new();
        let mut new = self.earlier.clone();
        if !self.can_keep_lease(cluster.writer).await? {
            new.lease = self.current.lease;
            risks.push(
                "the lease of that version is gone, so the key would not get it back".to_owned(),
            );
        }
        if self.is_object {
            new.value = self.as_update(&mut risks)?;
        }

        let mut objects = Objects::of_one(&new, cluster).await?;
        let readability = readability::convert_and_check(&mut objects, cluster, is_forced).await?;
        if self.is_object {
            let losses = survival::predict(&objects, cluster).await?.into_values();
            risks.extend(losses.map(|loss| loss.reason));
        }
        if !risks.is_empty() && !is_forced {
            let risks = risks.join("; ");
            bail!(refusal(&format!(
                "{risks}; to write it anyway, add --force"
            )));
        }
        hazards::refuse_or_warn(risks, is_forced)?;
        survival::warn_about_node_ports(&objects, cluster).await?;
        readability.print(cluster, connection);

        objects.converted(new)
    }

    async fn can_keep_lease(&self, writer: &Writer) -> Result<bool> {
        let lease = self.earlier.lease;
        // kine takes the lease of a put as a number of seconds.
        let is_kine = writer.known_kind == Some(ServerKind::Kine);
        Ok(lease == 0
            || lease == self.current.lease
            || is_kine
            || writer.lease(lease).await?.is_some())
    }

    /// Returns the earlier object as an update of the current one, and adds what may go wrong.
    fn as_update(&self, risks: &mut Vec<String>) -> Result<Bytes> {
        let [earlier, current] =
            [&self.earlier, &self.current].map(|kv| self.decryption.decrypted(kv).value);
        let [then, now] = [&earlier, &current].map(|value| Object::of(value).unwrap_or_default());
        if now.is_terminating {
            bail!(refusal(
                "the object is being deleted: wait until it is gone, and use `kvtool undelete`"
            ));
        }

        if then.is_opaque || now.is_opaque {
            risks.push(
                "a version cannot be decrypted or decoded, so the old status, generation and UID \
                 would come back too: add --encryption-config"
                    .to_owned(),
            );
            return Ok(self.earlier.value.clone());
        }
        if then.uid != now.uid {
            risks.push(
                "that version is of a deleted object with the same name, and has another UID: \
                 delete the current one with kubectl, and use `kvtool undelete`"
                    .to_owned(),
            );
        } else if !then.has_bindings_of(&now) {
            risks.push(
                "that version lacks the node, volume, claim or address that the object has now: \
                 choose a later one, or edit the object with kubectl"
                    .to_owned(),
            );
        }

        let Some(update) = rollback::as_update(&earlier, &current) else {
            risks.push(
                "the versions are stored in different forms, so the old status and generation \
                 would come back too"
                    .to_owned(),
            );
            return Ok(self.earlier.value.clone());
        };
        self.encrypted(update).context("cannot encrypt the object")
    }

    /// Encrypts an object as the current version is, or else as the earlier one is, if at all.
    fn encrypted(&self, plain: Vec<u8>) -> Option<Bytes> {
        let mut versions = [&self.current, &self.earlier].into_iter();
        let Some(model) = versions.find(|kv| is_encrypted(&kv.value)) else {
            return Some(plain.into());
        };

        let providers = self.decryption.keys()?.all();
        let provider = providers.iter().find(|provider| {
            reader(std::slice::from_ref(*provider), &model.key, &model.value).is_some()
        })?;
        provider.encrypt(&model.key, &plain).map(Bytes::from)
    }
}

/// Returns whether exactly one change leads from one version of a key to the other.
fn is_next(earlier: &KeyValue, current: &KeyValue) -> bool {
    // A record that was written by hand has no revisions, and kine has no versions.
    earlier.create_revision == current.create_revision && earlier.version + 1 == current.version
}

/// Writes `new`, unless the key has changed since `current` was read.
async fn replace(writer: &Writer, current: &KeyValue, new: KeyValue) -> Result<()> {
    let request = put(&Entry::from(Record::from(new)));
    if !kine::put_if(&mut writer.client(), request, current.mod_revision).await? {
        bail!(refusal(&format!(
            "another client has just changed {}, so nothing was written: review that change with \
             `kvtool history`",
            quoted(&current.key)
        )));
    }
    Ok(())
}

fn draw(report: &Report) -> String {
    let key = quoted(report.key.bytes());
    let revision = report.revision;
    if !report.changed {
        return format!("{key} is already as it was at revision {revision}");
    }

    let outcome = if report.dry_run {
        "would revert"
    } else {
        "reverted"
    };
    format!(
        "{outcome} {key} to revision {revision}\n{}",
        report.details.draw()
    )
}
