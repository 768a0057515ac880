//! Predicts which restored objects Kubernetes will not keep, and checks the others afterwards.
//!
//! A write to etcd can succeed and still be useless. For example, the garbage collector deletes a
//! restored Pod within seconds if its ReplicaSet has since been replaced. `predict` finds such
//! cases from the dump and the server before the write. An operator may have rules of its own, so
//! `verify` also reads the other objects back after the write.

use super::cluster::Cluster;
use super::objects::{Allocation, CLAIM, Dependency, NODE, Object, Objects, Reference, VOLUME};
use super::writer::Existing;
use crate::cli::commands::refusal;
use crate::kubernetes::key;
use crate::mvcc::check::quoted;
use crate::output::progress;
use anyhow::{Result, bail};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

/// The time that controllers get to react to the restored objects.
const REACTION_TIME: Duration = Duration::from_secs(3);
/// The number of objects that an error names.
const REFUSALS_MAX: usize = 5;
/// The number of objects that get a warning of their own.
const WARNINGS_MAX: usize = 20;

/// Why an object will not stay or work.
pub(super) struct Loss {
    pub(super) reason: String,
    /// Whether Kubernetes would also have removed the object if it had never been deleted.
    pub(super) is_routine: bool,
}

impl Loss {
    fn new(key: &Bytes, object: &Object, reason: &str) -> Self {
        // The controller of a Pod replaces it when its node is gone.
        let needed = object
            .needs
            .as_ref()
            .map(|needed| needed.target.kind.as_str());
        let is_replaceable = needed == Some(NODE) && !object.owners.is_empty();
        Self {
            reason: format!("{} {reason}", quoted(key)),
            is_routine: object.is_terminating || object.has_finished || is_replaceable,
        }
    }
}

/// Returns the objects that will not stay or work, each with the reason.
pub(super) async fn predict(
    objects: &Objects,
    cluster: &mut Cluster<'_>,
) -> Result<BTreeMap<Bytes, Loss>> {
    let uids: HashSet<&String> = objects.iter().map(|(_, object)| &object.uid).collect();
    let prefix = cluster.prefix.clone();
    let has_allocations = objects
        .iter()
        .any(|(_, object)| !object.allocations.is_empty());
    let taken = if has_allocations {
        cluster.allocations().await?
    } else {
        HashMap::new()
    };

    // An object exists after the load if it is in the dump or on the server. Many objects have the
    // same owner or namespace, so each result is cached.
    let mut existence = HashMap::new();
    let mut exists = async |target: &Reference| {
        if !existence.contains_key(target) {
            let mut will_exist = !target.uid.is_empty() && uids.contains(&target.uid);
            for key in cluster.keys(target).await? {
                let dumped = objects.spool.index.get(&key);
                // The UID of an opaque object is unknown, so it is assumed to match.
                let is_in_dump =
                    dumped.is_some_and(|kept| target.uid.is_empty() || kept.note.is_opaque);
                will_exist =
                    will_exist || is_in_dump || cluster.has_live_object(&key, &target.uid).await?;
            }
            existence.insert(target.clone(), will_exist);
        }
        anyhow::Ok(existence[target])
    };

    let mut reasons = BTreeMap::new();
    for (key, object) in objects.iter() {
        // The namespace is taken from the key, because the value may be encrypted.
        let namespace = key::resource(key, &prefix).and_then(|(_, namespace)| namespace);
        let conflict = object.allocations.iter().find_map(|allocation| {
            let other = quoted(taken.get(allocation).filter(|other| *other != key)?);
            Some(format!(
                "will not work, because {other} now has {allocation}: create it with kubectl \
                 instead"
            ))
        });
        if let Some(reason) = reason(object, namespace, &mut exists).await?.or(conflict) {
            reasons.insert(key.clone(), Loss::new(key, object, &reason));
        }
    }

    for (key, object) in objects.iter() {
        if let Some(reason) = lost_volume(key, object, objects, cluster).await? {
            reasons.insert(key.clone(), Loss::new(key, object, &reason));
        }
    }
    Ok(reasons)
}

/// Fails if the load would write an object that is then lost, unless that is routine or `is_forced`
/// is set. Otherwise names the losses.
pub(super) async fn refuse_or_warn(
    losses: &BTreeMap<Bytes, Loss>,
    cluster: &Cluster<'_>,
    is_forced: bool,
) -> Result<()> {
    let overwrites = cluster.writer.existing == Existing::Overwrite;
    let mut refusals = Vec::new();
    for (key, loss) in losses {
        let may_stop_load = !is_forced && !loss.is_routine && refusals.len() < REFUSALS_MAX;
        if may_stop_load && (overwrites || cluster.writer.read(key).await?.is_none()) {
            refusals.push(loss.reason.clone());
        }
    }
    if !refusals.is_empty() {
        refusals.push("to load the objects anyway, add --force".to_owned());
    }
    super::hazards::refuse_or_warn(refusals, false)?;

    for loss in losses.values().take(WARNINGS_MAX) {
        progress::warn(&loss.reason);
    }
    if losses.len() > WARNINGS_MAX {
        let more = losses.len() - WARNINGS_MAX;
        progress::warn(format_args!("{more} more objects will not stay or work"));
    }
    Ok(())
}

/// Returns a reason if the object is a claim whose volume will belong to another claim.
async fn lost_volume(
    key: &Bytes,
    object: &Object,
    objects: &Objects,
    cluster: &Cluster<'_>,
) -> Result<Option<String>> {
    let needed = object.needs.as_ref().map(|dependency| &dependency.target);
    let Some(volume) = needed.filter(|needed| needed.kind == VOLUME) else {
        return Ok(None);
    };

    let volume_key = cluster.key("persistentvolumes", "", &volume.name);
    let stored = cluster.object(&volume_key).await?;
    let dumped = objects.spool.index.get(&volume_key).map(|kept| &kept.note);
    let volume_after_load = match cluster.writer.existing {
        Existing::Overwrite => dumped.or(stored.as_ref()),
        _ => stored.as_ref().or(dumped),
    };

    // A claim that was deleted and created again has the same key, but another UID.
    let other = volume_after_load
        .and_then(|volume| volume.claim.as_ref())
        .filter(|claim| {
            let claim_key = cluster.key("persistentvolumeclaims", &claim.namespace, &claim.name);
            let has_other_uid = !claim.uid.is_empty() && claim.uid != object.uid;
            claim_key != key || has_other_uid
        });
    Ok(other.map(|other| {
        format!(
            "will be lost, because {volume} now belongs to another claim, {other} in the \
             namespace {:?}: use that claim, or create a new one with kubectl",
            other.namespace
        )
    }))
}

/// Warns about the node ports that the objects add, since a write to etcd does not reserve them.
pub(super) async fn warn_about_node_ports(objects: &Objects, cluster: &Cluster<'_>) -> Result<()> {
    let is_port = |allocation: &&Allocation| matches!(allocation, Allocation::NodePort(_));
    let overwrites = cluster.writer.existing == Existing::Overwrite;
    let mut services = Vec::new();
    for (key, object) in objects.iter() {
        for port in object.allocations.iter().filter(is_port) {
            let stored = cluster.object(key).await?;
            if stored.is_none_or(|stored| overwrites && !stored.allocations.contains(port)) {
                services.push(key);
                break;
            }
        }
    }

    if let Some(services) = super::hazards::describe_keys(services.into_iter()) {
        progress::warn(format_args!(
            "kube-apiserver takes up to three minutes to reserve the node ports of {services}: \
             until then, create no Service of the type NodePort or LoadBalancer"
        ));
    }
    Ok(())
}

/// Returns why an object will not stay or work: all its owners are gone, its namespace or another
/// object that it needs is gone, its deletion had begun, or it is a finished Job that will expire.
async fn reason(
    object: &Object,
    namespace: Option<&str>,
    exists: &mut impl AsyncFnMut(&Reference) -> Result<bool>,
) -> Result<Option<String>> {
    let mut is_owned = false;
    for owner in &object.owners {
        if exists(owner).await? {
            is_owned = true;
            break;
        }
    }
    if !is_owned && let Some(owner) = object.owners.first() {
        return Ok(Some(format!(
            "will be deleted, because its owner {owner} is gone or has another UID: restore the \
             owner first"
        )));
    }

    let namespace = namespace.map(|name| Dependency {
        target: Reference::to("namespace", name),
        consequence: "will not work",
    });
    for dependency in namespace.iter().chain(&object.needs) {
        let needed = &dependency.target;
        let consequence = dependency.consequence;
        if !exists(needed).await? {
            // A claim and its volume need each other, so one must be restored first. That must be
            // the claim, which recovers when its volume returns. A volume without its claim is
            // deleted, together with its data.
            let remedy = match needed.kind.as_str() {
                VOLUME => {
                    "if its storage still exists, restore this claim with --force, and then \
                     the volume"
                }
                CLAIM => "restore that claim first, with --force, and then this volume without it",
                _ => "restore that too",
            };
            return Ok(Some(format!(
                "{consequence}, because {needed} is gone or being deleted: {remedy}"
            )));
        }
    }

    let cause = if object.is_terminating {
        "its deletion had begun: use an older version"
    } else if object.has_finished {
        "the Job has finished and has ttlSecondsAfterFinished"
    } else {
        return Ok(None);
    };
    Ok(Some(format!("will be deleted, because {cause}")))
}

/// Waits for the controllers, and fails if they have removed an object that `should_stay`.
pub(super) async fn verify(
    objects: &Objects,
    cluster: &Cluster<'_>,
    should_stay: impl Fn(&Bytes) -> bool,
) -> Result<()> {
    // With `--skip-existing`, the server may have kept its own object, which has another UID. An
    // object with a lease is not checked, because it may simply have expired.
    let may_differ = cluster.writer.existing == Existing::Skip;
    let expected: Vec<_> = objects
        .iter()
        .filter(|(key, object)| !object.has_lease && should_stay(key))
        .collect();
    if expected.is_empty() {
        return Ok(());
    }

    let _spinner = progress::status().with_message("checking that the objects stay");
    tokio::time::sleep(REACTION_TIME).await;

    let checks = expected.into_iter().map(|(key, object)| async move {
        let uid = if may_differ { "" } else { &object.uid };
        let is_lost = !cluster.has_live_object(key, uid).await?;
        anyhow::Ok(is_lost.then_some(key))
    });

    let mut checks = stream::iter(checks).buffered(super::CONCURRENT_BATCHES);
    let mut lost = Vec::new();
    while let Some(key) = checks.next().await {
        lost.extend(key?);
    }

    if let Some(first) = lost.first() {
        bail!(refusal(&format!(
            "a controller has already deleted or replaced {} of the restored objects, starting \
             with {}: its owner or an operator no longer wants it, so change or stop that first",
            lost.len(),
            quoted(first)
        )));
    }
    Ok(())
}
