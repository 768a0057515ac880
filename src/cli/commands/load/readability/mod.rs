//! Keeps values that kube-apiserver cannot read out of its keys (ADR 49). One such value fails
//! every list of its resource, and kubectl cannot delete it.
//!
//! kvtool cannot ask kube-apiserver what it reads. It takes the objects that are on the server as
//! evidence: a value that is stored like the others of its resource is readable. A value that is
//! stored differently is converted if possible. The doubts that remain are `Problem`s, whose
//! certainty decides whether the load stops or only warns.
//!
//! - `resource`: collects what the server and `--encryption-config` show about a resource.
//! - `encryption`: checks and converts the encryption of a value.
//! - `decoding`: checks the kind, the version and the name of an object.

mod decoding;
mod encryption;
mod resource;

use super::advice::{self, Change};
use super::cluster::Cluster;
use super::input::Entry;
use super::objects::Objects;
use super::writer::Existing;
use crate::cli::commands::refusal;
use crate::kubernetes::form::{self, Form};
use crate::kubernetes::key::{self, DEFAULT_PREFIX, Parts};
use crate::kubernetes::kinds::{DEFINITIONS, Definition};
use crate::mvcc::check::quoted;
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use crate::source::dump::Record;
use anyhow::{Result, bail};
use bytes::Bytes;
use resource::Resource;
use std::collections::BTreeMap;

/// The number of different problems that an error names.
const REFUSALS_MAX: usize = 5;

/// A reason why kube-apiserver may fail to read an object. The text includes the remedy.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Problem {
    /// The object is never written.
    Certain(String),
    /// The object is written only with `--force`.
    Likely(String),
    /// The object is written with a warning.
    Possible(String),
}

/// An object that is being checked.
struct Candidate {
    /// The key, and the value that is to be written.
    kv: KeyValue,
    /// The unencrypted value, or `None` if it is encrypted and kvtool cannot decrypt it.
    plain: Option<Bytes>,
    /// Whether `--rewrite-prefix` has changed the key.
    is_moved: bool,
    problems: Vec<Problem>,
}

/// What the user must know before the objects are written.
#[derive(Default)]
pub(super) struct Report {
    /// The keys that have each problem.
    problems: BTreeMap<Problem, Vec<Bytes>>,
    converted: Vec<Bytes>,
    /// The writes of the objects that have a problem, which the user may need to undo.
    doubtful: Vec<Change>,
}

/// Converts the objects that need it, and fails if kube-apiserver would not read the others.
pub(super) async fn convert_and_check(
    objects: &mut Objects,
    cluster: &mut Cluster<'_>,
    is_forced: bool,
) -> Result<Report> {
    let mut report = Report::default();
    // Reading a resource takes a scan of the server. The keys are sorted, so the objects of one
    // resource are adjacent, and it is enough to cache the latest one.
    let mut latest_resource = None;
    for key in Vec::from_iter(objects.spool.index.keys().cloned()) {
        let kept = &objects.spool.index[&key];
        let record = objects.spool.record(kept)?;
        // A key whose lease had expired is not loaded.
        if record.lease_ttl == Some(0) {
            continue;
        }

        let old_key = kept.note.old_key.as_deref();
        let mut candidate = Candidate {
            plain: cluster.decryption.plaintext(&record.kv, old_key),
            kv: record.kv.clone(),
            is_moved: old_key.is_some(),
            problems: Vec::new(),
        };
        let prefix = cluster.prefix_of(&key).await?;
        match prefix.and_then(|prefix| key::parts(&key, prefix)) {
            Some(parts) => {
                examine(
                    &mut candidate,
                    &parts,
                    &mut latest_resource,
                    objects,
                    cluster,
                )
                .await?
            }
            None => {
                let keys = cluster.decryption.keys();
                encryption::check_without_cluster(&mut candidate, old_key, keys)?
            }
        }
        apply_outcome(&key, record, candidate, objects, cluster, &mut report).await?;
    }

    report.refuse(is_forced)?;
    Ok(report)
}

/// Puts a converted value in the place of the dump's `record`, and reports the conversion and the
/// problems. Nothing is reported about an object that will not be written, because the server has
/// the same value, or has another one that may not be overwritten.
async fn apply_outcome(
    key: &Bytes,
    mut record: Record,
    mut candidate: Candidate,
    objects: &mut Objects,
    cluster: &Cluster<'_>,
    report: &mut Report,
) -> Result<()> {
    let is_converted = candidate.kv.value != record.kv.value;
    if !is_converted && candidate.problems.is_empty() {
        return Ok(());
    }

    let stored = cluster.writer.read(key).await?;
    if let Some(stored) = &stored {
        // Each encryption uses a new nonce, so converting the same object twice gives different
        // bytes. A repeated load would then report a conflict with what it wrote the first time.
        // To avoid that, it adopts a stored value with the same plaintext and provider.
        if is_converted && encryption::is_equivalent(stored, &candidate, &cluster.decryption) {
            candidate.kv.value = stored.value.clone();
        }
        if stored.value == candidate.kv.value {
            record.kv = candidate.kv;
            return objects.replace(record);
        }
        if cluster.writer.existing != Existing::Overwrite {
            return Ok(());
        }
    }

    if is_converted {
        record.kv = candidate.kv;
        objects.replace(record)?;
        report.converted.push(key.clone());
    }
    if candidate.problems.is_empty() {
        return Ok(());
    }

    // The undo must read the old value at the current revision, because the revision of its last
    // change may have been compacted long ago.
    let old_revision = match stored {
        Some(_) => Some(cluster.writer.revision(key).await?),
        None => None,
    };
    report.doubtful.push(Change {
        key: key.clone(),
        old_revision,
    });
    for problem in candidate.problems {
        let keys = report.problems.entry(problem).or_default();
        keys.push(key.clone());
    }
    Ok(())
}

/// Checks and converts an object whose key belongs to a kube-apiserver.
async fn examine(
    candidate: &mut Candidate,
    parts: &Parts<'_>,
    latest_resource: &mut Option<Resource>,
    objects: &Objects,
    cluster: &Cluster<'_>,
) -> Result<()> {
    let form = candidate.plain.as_deref().and_then(Form::of);
    let resource = match latest_resource.take() {
        Some(resource) if candidate.kv.key.starts_with(&resource.key_prefix) => resource,
        _ => Resource::read(parts, form.as_ref(), objects, cluster).await?,
    };
    let resource = latest_resource.insert(resource);

    if let Some(plain) = candidate.plain.clone() {
        let problem = decoding::check(form.as_ref(), parts, resource);
        candidate.problems.extend(problem);

        if parts.directory == DEFINITIONS
            && let Some(definition) = Definition::of(&plain)
        {
            let problem = decoding::check_definition(&definition, parts, objects, cluster).await?;
            candidate.problems.extend(problem);
        }
        // If no object on the server shows that kube-apiserver reads this encoding or compression,
        // the object is converted to a portable form.
        if form.is_some_and(|form| !resource.has_encoding_of(&form)) {
            candidate.plain = Some(form::portable(&plain).map_or(plain, Bytes::from));
        }
    }

    encryption::convert_and_check(candidate, resource)
}

/// Fails if one of these values, which are not objects, would be written among Kubernetes' objects.
/// Only known prefixes are checked, so that loading other keys takes no further requests.
pub(super) async fn check_others(entries: &[Entry], cluster: &mut Cluster<'_>) -> Result<()> {
    if cluster.writer.is_service() {
        return Ok(());
    }

    for Entry { key, value, .. } in entries {
        if !is_key_of_object(key, cluster).await? {
            continue;
        }

        let overwrites = cluster.writer.existing == Existing::Overwrite;
        let stored = cluster.writer.read(key).await?;
        let would_be_written = stored.is_none_or(|stored| overwrites && stored.value != value);
        if would_be_written {
            bail!(refusal(&format!(
                "kube-apiserver cannot read {}: the value is not a Kubernetes object, so correct \
                 its key or leave it out",
                quoted(key)
            )));
        }
    }
    Ok(())
}

/// Returns whether kube-apiserver would read a key. It must have run under the key's prefix, and
/// the key's resource must be built in or have a definition on the server.
async fn is_key_of_object(key: &Bytes, cluster: &mut Cluster<'_>) -> Result<bool> {
    let known = [cluster.prefix.as_str(), DEFAULT_PREFIX];
    let Some(parts) = known.into_iter().find_map(|prefix| key::parts(key, prefix)) else {
        return Ok(false);
    };
    if cluster.kind_in(parts.directory).is_some() {
        return Ok(cluster.has_run_at(parts.prefix).await? == Some(true));
    }

    let Some(definition) = resource::definition_key(&parts) else {
        return Ok(false);
    };
    if cluster.has_run_at(parts.prefix).await? != Some(true) {
        return Ok(false);
    }
    Ok(cluster.read_if_permitted(&definition).await?.is_some())
}

impl Problem {
    fn describe(&self, keys: &[Bytes]) -> String {
        let (verdict, reason) = match self {
            Self::Certain(reason) => ("kube-apiserver cannot read", reason),
            Self::Likely(reason) => ("kube-apiserver probably cannot read", reason),
            Self::Possible(reason) => ("cannot tell whether kube-apiserver can read", reason),
        };
        let keys = super::hazards::describe_keys(keys.iter()).unwrap_or_default();
        format!("{verdict} {keys}: {reason}")
    }
}

impl Report {
    /// Fails if a problem forbids the load.
    fn refuse(&self, is_forced: bool) -> Result<()> {
        let fatal = self.problems.iter().filter(|(problem, _)| match problem {
            Problem::Certain(_) => true,
            Problem::Likely(_) => !is_forced,
            Problem::Possible(_) => false,
        });
        let reasons = fatal.map(|(problem, keys)| problem.describe(keys));
        // `--force` has been applied above, and must not turn the remaining problems into warnings.
        super::hazards::refuse_or_warn(reasons.take(REFUSALS_MAX).collect(), false)
    }

    /// Prints the report. This precedes the writes, so that it also covers an interrupted load.
    pub(super) fn print(&self, cluster: &Cluster<'_>, connection: &[String]) {
        if let Some(keys) = super::hazards::describe_keys(self.converted.iter()) {
            progress::note(format_args!(
                "converting {keys} to an encryption and an encoding that fit the cluster"
            ));
        }
        for (problem, keys) in &self.problems {
            progress::warn(problem.describe(keys));
        }
        if !self.doubtful.is_empty() && !cluster.writer.is_dry_run {
            progress::note(format_args!(
                "check at once that kubectl can get these objects. If it cannot, the following \
                 commands undo their writes, and discard any later changes to them:\n{}",
                advice::undo(&self.doubtful, connection, cluster.writer.known_kind)
            ));
        }
    }
}
