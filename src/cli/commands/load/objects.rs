//! Orders the Kubernetes objects of a dump, so that running controllers leave them alone (ADR 49).
//!
//! The garbage collector deletes an object whose owner is missing, so owners come first. A
//! controller replaces the missing dependents of an owner, but kube-apiserver lets it create
//! nothing in a namespace that does not exist, so namespaces come last.

use crate::cli::commands::decryption::Decryption;
use crate::kubernetes::{self, Decoded, key};
use crate::source::dump::{Record, Spool};
use anyhow::Result;
use bytes::Bytes;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap};
use std::path::Path;

/// The longest chain of owners that is ordered. Only a cycle is longer in practice.
const DEPTH_MAX: usize = 16;
/// The annotation of a token. Kubernetes deletes a token whose service account is missing.
const ACCOUNT_UID: &str = "kubernetes.io/service-account.uid";

/// What matters about an object for the order.
#[derive(Default)]
pub(super) struct Object {
    /// Whether the fields below are unknown, because the value is encrypted or cannot be decoded.
    pub(super) is_opaque: bool,
    pub(super) uid: String,
    pub(super) namespace: String,
    /// The UIDs of its owners.
    pub(super) owners: Vec<String>,
    /// Whether its deletion has begun.
    pub(super) is_terminating: bool,
}

impl Object {
    /// Returns `None` if the value is not a Kubernetes object.
    pub(super) fn of(value: &[u8]) -> Option<Self> {
        let Decoded::Object { object, .. } = kubernetes::decode(value)? else {
            return Some(Self {
                is_opaque: true,
                ..Self::default()
            });
        };
        let metadata = &object["metadata"];
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let references = metadata["ownerReferences"].as_array().into_iter().flatten();
        let account = (object["kind"] == "Secret").then(|| &metadata["annotations"][ACCOUNT_UID]);
        let owners = references.map(|it| &it["uid"]).chain(account);
        Some(Self {
            is_opaque: false,
            uid: text(&metadata["uid"]).unwrap_or_default(),
            namespace: text(&metadata["namespace"]).unwrap_or_default(),
            owners: owners.filter_map(text).collect(),
            is_terminating: metadata["deletionTimestamp"].is_string(),
        })
    }
}

/// The objects that are written together, in the order of the stages.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    /// The objects with a chain of this many owners in the dump.
    Depth(usize),
    /// The objects with unknown owners.
    Opaque,
    Namespaces,
}

/// The objects of a dump, which are held back until all of them are known.
pub(super) struct Objects {
    pub(super) spool: Spool<Object>,
}

impl Objects {
    pub(super) fn new(path: &Path) -> Self {
        let spool = Spool::new(path);
        Self { spool }
    }

    /// Keeps a record if it is an object, and otherwise returns it.
    pub(super) fn hold(
        &mut self,
        record: Record,
        decryption: &mut Decryption,
    ) -> Result<Option<Record>> {
        let mut plain = record.kv.clone();
        decryption.apply(&mut plain);
        // If the dump repeats a key, its last record must win.
        let is_held = self.spool.index.contains_key(&plain.key);
        match Object::of(&plain.value).or_else(|| is_held.then(Object::default)) {
            Some(object) => self.spool.insert(record, object).map(|()| None),
            None => Ok(Some(record)),
        }
    }

    /// Returns the objects with their keys, in key order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Bytes, &Object)> {
        self.spool.index.iter().map(|(key, kept)| (key, &kept.note))
    }

    /// Returns the keys of each stage.
    pub(super) fn stages(&self) -> Vec<Vec<&Bytes>> {
        let mut depths: HashMap<&str, usize> = self.iter().map(|it| (&it.1.uid[..], 0)).collect();
        for _ in 0..DEPTH_MAX {
            let deepened = self.iter().filter_map(|(_, object)| {
                let owners = object.owners.iter().filter_map(|uid| depths.get(&uid[..]));
                Some((&object.uid[..], owners.max()? + 1))
            });
            depths.extend(Vec::from_iter(deepened));
        }
        let mut stages: BTreeMap<Stage, Vec<&Bytes>> = BTreeMap::new();
        for (key, object) in self.iter() {
            let stage = match key::namespace_object(key) {
                Some(_) if object.namespace.is_empty() => Stage::Namespaces,
                _ if object.is_opaque => Stage::Opaque,
                _ => Stage::Depth(depths[&object.uid[..]]),
            };
            stages.entry(stage).or_default().push(key);
        }
        stages.into_values().collect()
    }
}
