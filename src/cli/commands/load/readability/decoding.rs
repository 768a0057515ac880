//! Checks that kube-apiserver can decode an object, and finds it under its key.

use super::Problem::{self, Certain, Likely, Possible};
use super::resource::{Resource, Schema};
use crate::cli::commands::load::cluster::Cluster;
use crate::cli::commands::load::objects::Objects;
use crate::cli::commands::load::writer::Existing;
use crate::cli::commands::unless_denied;
use crate::kubernetes::form::{Encoding, Form};
use crate::kubernetes::key::Parts;
use crate::kubernetes::kinds::{self, Definition};
use crate::mvcc::check::quoted;
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;

const RECREATE: &str = "dump it with --decode kubernetes, adapt it, and create it with kubectl";

/// Checks a decrypted object, which has no form if it is malformed.
pub(super) fn check(
    form: Option<&Form>,
    parts: &Parts<'_>,
    resource: &Resource,
) -> Option<Problem> {
    let Some(form) = form else {
        return Some(Likely(
            "the value is malformed: use another backup".to_owned(),
        ));
    };

    let namespace = parts.namespace.unwrap_or_default();
    let is_misnamed =
        !form.name.is_empty() && (form.name != parts.name || form.namespace != namespace);
    match &resource.schema {
        Schema::Unknown => check_version(form, resource),
        _ if is_misnamed => Some(Certain(format!(
            "its key has another name or namespace than its metadata: {RECREATE}"
        ))),
        Schema::BuiltIn(kind) if !kind.is_called(&form.kind) => Some(Certain(format!(
            "its kind {:?} does not belong under this key: load it under its original key",
            form.kind
        ))),
        Schema::BuiltIn(_) => check_version(form, resource).or_else(|| check_json(form, resource)),
        Schema::Custom(Some(definition)) => check_custom(form, definition),
        Schema::Custom(None) => Some(Possible(
            "its CustomResourceDefinition is missing or unreadable, and must list the version in \
             which the object is stored"
                .to_owned(),
        )),
    }
}

/// Checks that this release of Kubernetes knows the API version in which the object is stored.
///
/// An old dump may have an alpha or beta version that has since been removed, and a new dump may
/// have a version that an older release lacks. An object of the same resource on the server
/// confirms the version if it has the same one, or if both versions are stable.
fn check_version(form: &Form, resource: &Resource) -> Option<Problem> {
    let version = &form.api_version;
    let is_stable = |form: &Form| kinds::is_stable(&form.api_version, &form.kind);
    let confirms =
        |other: &Form| other.api_version == *version || (is_stable(other) && is_stable(form));
    match resource.forms.first() {
        Some(other) if !resource.forms.iter().any(confirms) => Some(Likely(format!(
            "it is stored as {version:?}, but the server's objects of its kind as {:?}: {RECREATE}, \
             or add --force if this release of Kubernetes knows that version",
            other.api_version
        ))),
        None if !is_stable(form) => Some(Possible(format!(
            "it is stored as {version:?}, which this release of Kubernetes may not know"
        ))),
        _ => None,
    }
}

/// Warns about a value that is not protobuf, although the server stores its resource that way.
/// Such a value may have been edited by hand, and one field of the wrong type makes it unreadable.
fn check_json(form: &Form, resource: &Resource) -> Option<Problem> {
    let is_protobuf = |form: &Form| form.encoding == Encoding::Protobuf;
    if is_protobuf(form) || !resource.forms.iter().any(is_protobuf) {
        return None;
    }
    Some(Possible(
        "it is not stored as protobuf, and the types of its fields are unchecked".into(),
    ))
}

/// Checks a custom resource against its CustomResourceDefinition.
fn check_custom(form: &Form, definition: &Definition) -> Option<Problem> {
    let version = &form.api_version;
    if !definition.has_kind_and_scope_of(form) {
        return Some(Certain(format!(
            "its CustomResourceDefinition has another kind or scope: {RECREATE}"
        )));
    }
    if !definition.versions.contains(version) {
        return Some(Certain(format!(
            "its CustomResourceDefinition lacks the version {version:?}: add that version again, or \
             {RECREATE}"
        )));
    }

    if definition.storage_version.as_ref() == Some(version) {
        return None;
    }
    if definition.has_webhook {
        return Some(Possible(format!(
            "the conversion webhook must still support {version:?}"
        )));
    }
    if !definition.stored_versions.contains(version) {
        return Some(Possible(format!(
            "its CustomResourceDefinition lacks {version:?} in status.storedVersions, so an upgrade \
             may remove that version: change the object with kubectl to store it anew"
        )));
    }
    None
}

/// Checks that a definition covers the server's objects that the load leaves in place.
///
/// Loading a definition can make other objects unreadable. For example, the dump has one that lists
/// only `v1`, but the server's objects have since been stored as `v2`.
pub(super) async fn check_definition(
    definition: &Definition,
    parts: &Parts<'_>,
    objects: &Objects,
    cluster: &Cluster<'_>,
) -> Result<Option<Problem>> {
    let overwrites = cluster.writer.existing == Existing::Overwrite;
    let mut stranded = None;
    let mut is_complete = true;
    let check = |kv: KeyValue| {
        let will_be_replaced = overwrites && objects.spool.index.contains_key(&kv.key);
        if stranded.is_some() || will_be_replaced {
            return;
        }
        let plain = cluster.decryption.plaintext(&kv, None);
        let form = plain.as_deref().and_then(Form::of);
        if form.is_none() {
            is_complete = false;
        }
        if let Some(Certain(_)) = form.and_then(|form| check_custom(&form, definition)) {
            stranded = Some(quoted(&kv.key));
        }
    };

    let key_prefix = format!("{}/{}/", parts.prefix, definition.directory);
    let scanned = unless_denied(cluster.scan(key_prefix.as_bytes(), 0, check).await)?;
    Ok(match stranded {
        Some(key) => Some(Certain(format!(
            "it lacks the version, kind or scope of {key} on the server: leave this definition \
             out, or use a newer one"
        ))),
        None if is_complete && scanned.is_some() => None,
        None => Some(Possible(
            "it must list the versions of its objects on the server, which kvtool cannot read"
                .to_owned(),
        )),
    })
}
