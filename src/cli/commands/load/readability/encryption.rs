//! Checks that kube-apiserver can decrypt a value, and encrypts it again where that helps.
//!
//! `--encryption-config` lists providers for each resource. kube-apiserver writes with the first
//! one, and reads with any of them. A provider is `Identity` (no encryption), `Local` (its secret
//! is in the file, so kvtool can use it) or `Kms` (kvtool can only recognize its values). Here, a
//! position is an index into that list, and a label names the provider that a value's header shows.
//!
//! The given file may be as old as the backup, and list a provider that kube-apiserver no longer
//! has. So a provider is confirmed only if it reads an object that is on the server now.

use super::Problem::{Certain, Likely, Possible};
use super::resource::Resource;
use super::{Candidate, Problem};
use crate::cli::commands::decryption::Decryption;
use crate::kubernetes::encryption::{Keys, Provider, is_bound_to_key, label, reader};
use crate::kubernetes::is_encrypted;
use crate::mvcc::check::quoted;
use crate::pb::mvccpb::KeyValue;
use anyhow::{Context, Result};

const GIVE_FILE: &str = "give kube-apiserver's current file as --encryption-config";
const MOVED: &str = "its encryption is valid only under its original key: load it without \
    --rewrite-prefix, or give its aesgcm key in --encryption-config";

/// Stores the candidate's plaintext in its value, if possible with a confirmed provider, and adds
/// the doubts that remain to its problems.
pub(super) fn convert_and_check(candidate: &mut Candidate, resource: &Resource) -> Result<()> {
    // The caller may have converted the plaintext to another encoding. An unencrypted value takes
    // that change here, and an encrypted one in `convert`.
    if let Some(plain) = &candidate.plain
        && !is_encrypted(&candidate.kv.value)
    {
        candidate.kv.value = plain.clone();
    }

    let problem = match &resource.providers {
        Some(providers) => with_providers(candidate, providers, resource)?,
        None => without_providers(candidate, resource),
    };
    candidate.problems.extend(problem);

    if is_misplaced(candidate) {
        // This is not certain, because the dump may hold a value that had been moved before, and
        // `--rewrite-prefix` may be moving it back to the key for which it was encrypted.
        candidate.problems.push(Likely(MOVED.to_owned()));
    }
    Ok(())
}

/// Checks a value under a prefix that no kube-apiserver has used yet.
///
/// No objects show which providers are in use, so the value keeps its provider. If it can be
/// decrypted only under `old_key`, it is encrypted again for its new key.
pub(super) fn check_without_cluster(
    candidate: &mut Candidate,
    old_key: Option<&[u8]>,
    keys: Option<&Keys>,
) -> Result<()> {
    let value = candidate.kv.value.clone();
    if is_misplaced(candidate) {
        candidate.problems.push(Possible(MOVED.to_owned()));
    } else if is_encrypted(&value)
        && let Some(providers) = keys.map(Keys::all)
        && reader(&providers, &candidate.kv.key, &value).is_none()
    {
        match old_key.and_then(|key| reader(&providers, key, &value)) {
            Some(position) => convert(candidate, &providers[position])?,
            None => candidate.problems.push(Likely(lacks_provider(&value))),
        }
    }
    Ok(())
}

/// Returns whether a stored value has the candidate's plaintext, under the same provider.
pub(super) fn is_equivalent(stored: &KeyValue, new: &Candidate, decryption: &Decryption) -> bool {
    let providers = decryption.keys().map(Keys::all).unwrap_or_default();
    let provider = |kv: &KeyValue| reader(&providers, &kv.key, &kv.value);
    provider(stored) == provider(&new.kv) && decryption.plaintext(stored, None) == new.plain
}

/// Returns whether a value has moved to another key, although its encryption is bound to the old
/// one and cannot be redone.
fn is_misplaced(candidate: &Candidate) -> bool {
    candidate.is_moved && candidate.plain.is_none() && is_bound_to_key(&candidate.kv.value)
}

/// Checks a value without `--encryption-config`, by how the server's objects of its kind are
/// stored.
fn without_providers(candidate: &Candidate, resource: &Resource) -> Option<Problem> {
    let stored_with = label(&candidate.kv.value);
    match resource.labels.first() {
        Some(other) if !resource.labels.contains(&stored_with) => Some(Likely(format!(
            "it is stored with {stored_with}, but the server's objects of its kind with {other}: \
             {GIVE_FILE}"
        ))),
        _ if candidate.plain.is_none() => Some(Possible(format!(
            "it is stored with {stored_with}, whose secret may have changed: to check that, {GIVE_FILE}"
        ))),
        _ if resource.may_be_encrypted => Some(Possible(format!(
            "it is not encrypted, and no object of its kind shows that the cluster allows that: \
             if the cluster uses encryption, {GIVE_FILE}"
        ))),
        _ => None,
    }
}

/// Chooses one of the `providers` for the value and converts it. Returns the doubt that remains if
/// the server's objects do not confirm that kube-apiserver has this provider.
fn with_providers(
    candidate: &mut Candidate,
    providers: &[Provider],
    resource: &Resource,
) -> Result<Option<Problem>> {
    if let Some(key) = &resource.unreadable {
        candidate.problems.push(Likely(format!(
            "--encryption-config does not fit {} on the server: {GIVE_FILE}, or repair that object \
             first if kubectl cannot get it",
            quoted(key)
        )));
    }

    let current = reader(providers, &candidate.kv.key, &candidate.kv.value);
    let Some(position) = choose(candidate, current, providers, resource) else {
        return Ok(Some(Certain(lacks_provider(&candidate.kv.value))));
    };
    convert(candidate, &providers[position])?;

    Ok(remaining_doubt(
        &candidate.kv.value,
        position,
        providers,
        resource,
    ))
}

/// Returns why kube-apiserver may not read a `value` that is stored with the provider at
/// `position`, or `None` if there is nothing to add.
fn remaining_doubt(
    value: &[u8],
    position: usize,
    providers: &[Provider],
    resource: &Resource,
) -> Option<Problem> {
    let stored_with = label(value);
    let has_no_objects = resource.labels.is_empty();
    let problem = match &providers[position] {
        Provider::Kms(_) if has_no_objects || resource.labels.contains(&stored_with) => Possible(
            format!("it is stored with {stored_with}, which kvtool cannot decrypt"),
        ),
        Provider::Kms(_) => Likely(format!(
            "no object of its kind on the server is stored with {stored_with}: make sure that the KMS \
             still has that key, and add --force"
        )),
        // The provider is confirmed, or the caller has already reported that the file does not fit.
        _ if resource.in_use.contains(&position) || resource.unreadable.is_some() => return None,
        // The file does not encrypt this resource, and no object contradicts it.
        Provider::Identity if has_no_objects && providers.len() == 1 => return None,
        // kube-apiserver writes with the first provider, so some object should show it.
        _ if position == 0 && !has_no_objects => Likely(format!(
            "--encryption-config writes with {stored_with}, but no object of its kind on the server is \
             stored that way: {GIVE_FILE}, or rewrite those objects with kubectl first"
        )),
        // The file writes unencrypted values, and no object needs this further provider.
        _ if matches!(providers[0], Provider::Identity) && !has_no_objects => Likely(format!(
            "it is stored with {stored_with}, which no object of its kind on the server uses: make sure \
             that kube-apiserver has that provider, and add --force"
        )),
        _ => Possible(format!(
            "no object of its kind on the server confirms that kube-apiserver has the provider \
             {stored_with} of --encryption-config"
        )),
    };
    Some(problem)
}

/// Returns the position of the provider with which the value is to be stored. `current` is the one
/// that reads the value as it is. The first of these that exists is chosen:
///
/// 1. `current`, if it is confirmed. A value that cannot be decrypted has no other choice either.
/// 2. A confirmed provider with which kvtool can encrypt.
/// 3. The first provider, if kvtool can encrypt with it and the resource has no objects.
/// 4. `current`, although it is not confirmed.
fn choose(
    candidate: &Candidate,
    current: Option<usize>,
    providers: &[Provider],
    resource: &Resource,
) -> Option<usize> {
    let is_in_use = current.is_some_and(|position| resource.in_use.contains(&position));
    if is_in_use || candidate.plain.is_none() {
        return current;
    }

    // An encrypted value is never stored unencrypted. The file and the server's objects may both be
    // from before encryption was turned on, so they do not prove that it is off.
    let can_write = |position: &usize| matches!(providers[*position], Provider::Local(_));
    let confirmed = resource.in_use.iter().copied().find(can_write);
    let is_first_best = resource.labels.is_empty() && matches!(providers, [Provider::Local(_), ..]);
    confirmed.or(is_first_best.then_some(0)).or(current)
}

/// Stores the plaintext with the provider, unless it is unknown or is stored that way already.
fn convert(candidate: &mut Candidate, provider: &Provider) -> Result<()> {
    let Candidate { kv, plain, .. } = candidate;
    if let Some(plain) = plain.as_deref()
        && provider.decrypt(&kv.key, &kv.value).as_deref() != Some(plain)
    {
        let value = provider.encrypt(&kv.key, plain);
        kv.value = value
            .with_context(|| format!("cannot encrypt {}", quoted(&kv.key)))?
            .into();
    }
    Ok(())
}

fn lacks_provider(value: &[u8]) -> String {
    format!(
        "it is stored with {}, and no provider of its resource in --encryption-config reads it: \
         append the provider from the time of the backup to kube-apiserver's file, restart every \
         kube-apiserver, and try again with that file",
        label(value)
    )
}
