//! Finds the cases in which the order of the writes cannot protect Kubernetes objects.
//!
//! A load writes owners before their dependents, and namespaces last. That is not enough if:
//!
//! - An object cannot be decrypted or decoded, so its place in the order is unknown.
//! - A namespace is being deleted, in the dump or on the server, which deletes its objects too.
//! - A namespace already exists on the server. A controller that sees a restored owner can then
//!   create new dependents before the original ones arrive.

use super::objects::{Object, Objects};
use super::writer::Writer;
use crate::cli::commands::decryption::Decryption;
use crate::cli::commands::refusal;
use crate::kubernetes::key::namespace_object;
use crate::mvcc::check::quoted;
use crate::output::progress;
use anyhow::{Result, bail};
use bytes::Bytes;
use std::collections::{BTreeMap, HashSet};

/// The resources that own nothing unless a third-party controller makes them owners.
const RARELY_OWNERS: [&str; 3] = ["/configmaps/", "/events/", "/secrets/"];
const STOP_CONTROLLERS: &str = "stop kube-controller-manager during the load and add --force";

/// Warns about what Kubernetes may delete or replace. Fails instead if that is likely, unless
/// `is_forced` is set.
pub(super) async fn check(
    objects: &Objects,
    prefix: &str,
    writer: &Writer,
    mut decryption: Decryption,
    is_forced: bool,
) -> Result<()> {
    let mut likely_harms = Vec::from_iter(unreadable_owners(objects));
    likely_harms.extend(terminating_in_dump(objects));
    likely_harms.extend(existing_namespace(objects, prefix, writer, &mut decryption).await?);
    refuse_or_warn(likely_harms, is_forced)
}

/// Fails if there are `likely_harms`, or only warns about them if `is_forced` is set.
pub(super) fn refuse_or_warn(likely_harms: Vec<String>, is_forced: bool) -> Result<()> {
    if !is_forced && !likely_harms.is_empty() {
        let message = format!(
            "no Kubernetes object was written: {}",
            likely_harms.join("; ")
        );
        bail!(refusal(&message));
    }
    for harm in likely_harms {
        progress::warn(harm);
    }
    Ok(())
}

/// Describes a set of objects by their number and the first key, unless the set is empty.
fn describe<'a>(objects: impl Iterator<Item = (&'a Bytes, &'a Object)>) -> Option<String> {
    describe_keys(objects.map(|(key, _)| key))
}

pub(super) fn describe_keys<'a>(mut keys: impl Iterator<Item = &'a Bytes>) -> Option<String> {
    let key = quoted(keys.next()?);
    Some(match keys.count() {
        0 => key,
        others => format!("{key} and {others} more objects"),
    })
}

/// Describes the objects whose owners cannot be read, if any of them is likely to own others. If
/// all are of resources that rarely do, this only warns.
fn unreadable_owners(objects: &Objects) -> Option<String> {
    let opaque = || objects.iter().filter(|(_, object)| object.is_opaque);
    let message = format!(
        "{} cannot be decrypted or decoded, so the garbage collector may delete objects that are \
         written before their owners: add --encryption-config, or {STOP_CONTROLLERS}",
        describe(opaque())?
    );

    let may_own = |key: &[u8]| {
        let key = String::from_utf8_lossy(key);
        !RARELY_OWNERS.iter().any(|resource| key.contains(resource))
    };
    if opaque().any(|(key, _)| may_own(key)) {
        return Some(message);
    }

    progress::warn(format_args!(
        "{} cannot be decrypted or decoded, and the order of the writes is safe only if no such \
         object owns another: to be sure, add --encryption-config or stop \
         kube-controller-manager during the load",
        describe(opaque())?
    ));
    None
}

/// Describes the namespaces that were being deleted when the dump was made. If the dump also has
/// other namespaces, this only warns.
fn terminating_in_dump(objects: &Objects) -> Option<String> {
    let namespaces = || {
        objects
            .iter()
            .filter(|(key, _)| namespace_object(key).is_some())
    };
    let message = format!(
        "the deletion of {} had begun when the dump was made, and Kubernetes will finish it: use \
         an older backup or --rev",
        describe(namespaces().filter(|(_, object)| object.is_terminating))?
    );

    // A dump of a whole cluster may well contain a namespace that is meant to go.
    if namespaces().any(|(_, object)| !object.is_terminating) {
        progress::warn(message);
        return None;
    }
    Some(format!("{message}, or add --force"))
}

/// Warns about orphans, for a server on which no Kubernetes has run yet.
pub(super) fn warn_about_missing_owners(objects: &Objects) {
    let uids: HashSet<&String> = objects.iter().map(|(_, object)| &object.uid).collect();
    let lacks_owners = |object: &Object| {
        !object.owners.is_empty() && !object.owners.iter().any(|owner| uids.contains(&owner.uid))
    };
    if let Some(orphans) = describe(objects.iter().filter(|(_, object)| lacks_owners(object))) {
        progress::warn(format_args!(
            "the dump has no owner of {orphans}: the garbage collector deletes an object whose \
             owners are not on the server either, so load those first"
        ));
    }
}

/// A namespace that is in the dump, or that has objects in the dump.
struct Namespace<'a> {
    key: Bytes,
    /// The keys of its objects that have owners.
    dependents: Vec<&'a Bytes>,
}

/// Returns the namespaces that a load touches, by name.
fn namespaces_of<'a>(objects: &'a Objects, prefix: &str) -> BTreeMap<&'a str, Namespace<'a>> {
    let mut namespaces: BTreeMap<&str, Namespace<'_>> = BTreeMap::new();
    for (key, object) in objects.iter() {
        if object.namespace.is_empty()
            && let Some((_, name)) = namespace_object(key)
        {
            let namespace = Namespace {
                key: key.clone(),
                dependents: Vec::new(),
            };
            namespaces.insert(name, namespace);
        }
    }

    for (key, object) in objects.iter() {
        let name = object.namespace.as_str();
        if name.is_empty() {
            continue;
        }

        let namespace = namespaces.entry(name).or_insert_with(|| Namespace {
            key: namespace_key(key, prefix, name),
            dependents: Vec::new(),
        });
        if !object.owners.is_empty() {
            namespace.dependents.push(key);
        }
    }
    namespaces
}

/// Returns the key of an object's namespace. For an object outside kube-apiserver's `prefix`, the
/// first segment of its key is taken instead: `/other/pods/shop/web` gives `/other/namespaces/shop`.
fn namespace_key(object_key: &[u8], prefix: &str, name: &str) -> Bytes {
    if object_key.starts_with(format!("{prefix}/").as_bytes()) {
        return format!("{prefix}/namespaces/{name}").into();
    }

    let end = object_key.iter().skip(1).position(|byte| *byte == b'/');
    let prefix = &object_key[..end.map_or(0, |at| at + 1)];
    [prefix, b"/namespaces/", name.as_bytes()].concat().into()
}

/// Describes the first namespace on the server in which controllers would act during the load.
async fn existing_namespace(
    objects: &Objects,
    prefix: &str,
    writer: &Writer,
    decryption: &mut Decryption,
) -> Result<Option<String>> {
    for Namespace { key, dependents } in namespaces_of(objects, prefix).into_values() {
        let Some(mut stored) = writer.read(&key).await? else {
            continue;
        };

        decryption.apply(&mut stored);
        let dumped = objects.spool.index.get(&key);
        if Object::of(&stored.value).is_some_and(|namespace| namespace.is_terminating)
            && !dumped.is_some_and(|kept| kept.note.is_terminating)
        {
            return Ok(Some(format!(
                "{} is being deleted, and Kubernetes would delete the loaded objects too: wait \
                 until `kubectl get namespace` no longer lists it",
                quoted(&key)
            )));
        }

        // Only a dependent that the load would create is at risk. So a load that has already
        // succeeded can be repeated, although its namespaces now exist.
        for dependent in dependents {
            if writer.read(dependent).await?.is_none() {
                return Ok(Some(format!(
                    "{} exists, so controllers may delete or replace objects that have an owner, \
                     such as {}: {STOP_CONTROLLERS}",
                    quoted(&key),
                    quoted(dependent)
                )));
            }
        }
    }
    Ok(None)
}
