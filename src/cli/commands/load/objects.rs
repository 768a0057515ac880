//! Orders the Kubernetes objects of a dump, so that running controllers leave them alone (ADR 49).
//!
//! The garbage collector deletes an object whose owner is missing, so owners come first. A
//! controller replaces the missing dependents of an owner, but kube-apiserver lets it create
//! nothing in a namespace that does not exist, so namespaces come last.

use super::cluster::Cluster;
use super::readability;
use crate::cli::commands::decryption::Decryption;
use crate::kubernetes::{self, Decoded, key};
use crate::pb::mvccpb::KeyValue;
use crate::source::dump::{Record, Spool};
use anyhow::Result;
use bytes::Bytes;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::net::IpAddr;
use std::path::Path;

/// The longest chain of owners that is ordered. Only a cycle is longer in practice.
const DEPTH_MAX: usize = 16;
/// The annotations in which a token's Secret names its service account. Kubernetes deletes a token
/// whose service account is missing, so the account is treated as an owner.
const ACCOUNT_UID: &str = "kubernetes.io/service-account.uid";
const ACCOUNT_NAME: &str = "kubernetes.io/service-account.name";
/// The kinds in the references between a PersistentVolume and its claim.
pub(super) const VOLUME: &str = "pv";
pub(super) const CLAIM: &str = "pvc";
/// The kind in the reference from a Pod to its node.
pub(super) const NODE: &str = "node";

/// Names another object. The UID is empty if any object of that name will do.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Reference {
    /// `KIND` or `KIND.GROUP`.
    pub(super) kind: String,
    pub(super) namespace: String,
    pub(super) name: String,
    pub(super) uid: String,
}

impl Reference {
    pub(super) fn to(kind: &str, name: &str) -> Self {
        Self {
            kind: kind.to_lowercase(),
            name: name.to_owned(),
            ..Self::default()
        }
    }

    fn with(mut self, namespace: &Value, uid: &Value) -> Self {
        self.namespace = text(namespace).to_owned();
        self.uid = text(uid).to_owned();
        self
    }
}

impl fmt::Display for Reference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}/{}",
            self.kind.escape_debug(),
            self.name.escape_debug()
        )
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// What only one Service can have.
#[derive(PartialEq, Eq, Hash)]
pub(super) enum Allocation {
    Address(IpAddr),
    NodePort(u64),
}

impl fmt::Display for Allocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => write!(f, "the address {address}"),
            Self::NodePort(port) => write!(f, "the node port {port}"),
        }
    }
}

fn allocations(spec: &Value) -> Vec<Allocation> {
    let list = |name: &str| spec[name].as_array().into_iter().flatten();
    let addresses = list("clusterIPs").filter_map(|address| text(address).parse().ok());
    let ports = list("ports").map(|port| &port["nodePort"]);
    let ports = ports.chain([&spec["healthCheckNodePort"]]);
    let ports = ports.filter_map(Value::as_u64).filter(|port| *port > 0);
    addresses
        .map(Allocation::Address)
        .chain(ports.map(Allocation::NodePort))
        .collect()
}

/// An object that another one needs, although it is not its owner.
pub(super) struct Dependency {
    pub(super) target: Reference,
    /// What happens to the dependent object without the target, such as "will be deleted".
    pub(super) consequence: &'static str,
}

impl Dependency {
    /// Returns what an object of this `kind` needs. `claim` is the `claimRef` of a volume.
    fn of(kind: &str, spec: &Value, claim: Option<&Reference>) -> Option<Self> {
        let dependency = match kind {
            "Pod" => Self {
                target: Reference::to(NODE, text(&spec["nodeName"])),
                consequence: "will be deleted",
            },
            "PersistentVolumeClaim" => Self {
                target: Reference::to(VOLUME, text(&spec["volumeName"])),
                consequence: "will have no data",
            },
            "PersistentVolume" if spec["persistentVolumeReclaimPolicy"] != "Retain" => Self {
                // Without a UID, the volume is only reserved for the claim, and not yet bound.
                target: claim.filter(|claim| !claim.uid.is_empty())?.clone(),
                consequence: "will be deleted with its data",
            },
            _ => return None,
        };

        // A Pod that is not scheduled yet has no node, and a pending claim has no volume.
        if dependency.target.name.is_empty() {
            return None;
        }
        Some(dependency)
    }
}

/// What matters about an object for the order, and for whether it stays.
#[derive(Default)]
pub(super) struct Object {
    /// Whether the fields below are unknown, because the value is encrypted or cannot be decoded.
    pub(super) is_opaque: bool,
    pub(super) uid: String,
    pub(super) namespace: String,
    pub(super) owners: Vec<Reference>,
    /// The node of a Pod, the volume of a claim, or the claim of a volume that is not retained.
    pub(super) needs: Option<Dependency>,
    /// The addresses and node ports of a Service, which no other Service may have.
    pub(super) allocations: Vec<Allocation>,
    /// The claim for which a PersistentVolume is reserved.
    pub(super) claim: Option<Reference>,
    /// Whether it is a finished Job with a time to live.
    pub(super) has_finished: bool,
    pub(super) has_lease: bool,
    /// The key in the dump, if `--rewrite-prefix` has changed it.
    pub(super) old_key: Option<Bytes>,
    /// Whether its deletion has begun.
    pub(super) is_terminating: bool,
}

impl Object {
    /// Returns whether this has the node, volume, claim and addresses that another version has.
    /// Kubernetes assigns those once, and then lets no edit take them away.
    pub(super) fn has_bindings_of(&self, other: &Self) -> bool {
        let host = |object: &Self| {
            let needed = object.needs.as_ref().map(|needed| needed.target.clone());
            object.claim.clone().or(needed)
        };
        let mut addresses = other
            .allocations
            .iter()
            .filter(|allocation| matches!(allocation, Allocation::Address(_)));
        host(other).is_none_or(|other| host(self) == Some(other))
            && addresses.all(|address| self.allocations.contains(address))
    }

    /// Returns `None` if the value is not a Kubernetes object.
    pub(super) fn of(value: &[u8]) -> Option<Self> {
        let Decoded::Object { object, .. } = kubernetes::decode(value)? else {
            return Some(Self {
                is_opaque: true,
                ..Self::default()
            });
        };

        let metadata = &object["metadata"];
        let spec = &object["spec"];
        let namespace = &metadata["namespace"];
        let annotations = &metadata["annotations"];

        let references = metadata["ownerReferences"].as_array().into_iter().flatten();
        let mut owners = Vec::from_iter(references.map(|owner| {
            // `apps/v1` has the group `apps`, and `v1` has none.
            let (group, _) = text(&owner["apiVersion"])
                .split_once('/')
                .unwrap_or_default();
            let kind = format!("{}.{group}", text(&owner["kind"]));
            Reference::to(kind.trim_end_matches('.'), text(&owner["name"]))
                .with(namespace, &owner["uid"])
        }));

        let reference_to = |kind, name| Reference::to(kind, text(name));
        if object["kind"] == "Secret" && annotations[ACCOUNT_UID].is_string() {
            let account = reference_to("serviceaccount", &annotations[ACCOUNT_NAME]);
            owners.push(account.with(namespace, &annotations[ACCOUNT_UID]));
        }

        let claim = spec.get("claimRef").map(|claim| {
            reference_to(CLAIM, &claim["name"]).with(&claim["namespace"], &claim["uid"])
        });
        let needs = Dependency::of(text(&object["kind"]), spec, claim.as_ref());

        let is_final =
            |condition: &Value| matches!(text(&condition["type"]), "Complete" | "Failed");
        let conditions = object["status"]["conditions"].as_array();
        Some(Self {
            is_opaque: false,
            uid: text(&metadata["uid"]).to_owned(),
            namespace: text(namespace).to_owned(),
            owners,
            claim,
            allocations: match text(&object["kind"]) {
                "Service" => allocations(spec),
                _ => Vec::new(),
            },
            needs,
            has_finished: spec["ttlSecondsAfterFinished"].is_number()
                && conditions.is_some_and(|all| all.iter().any(is_final)),
            has_lease: false,
            old_key: None,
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
    /// The records, and an index in which the `note` of each key is its `Object`.
    pub(super) spool: Spool<Object>,
}

impl Objects {
    pub(super) fn new(path: &Path) -> Self {
        let spool = Spool::new(path);
        Self { spool }
    }

    /// Treats one key as a dump, so that the checks of a load apply to it.
    pub(super) async fn of_one(kv: &KeyValue, cluster: &mut Cluster<'_>) -> Result<Self> {
        let mut objects = Self::new(Path::new(""));
        let other = objects.hold_if_object(kv.clone().into(), None, &cluster.decryption)?;
        if let Some(other) = other {
            readability::check_others(&[other.into()], cluster).await?;
        }
        Ok(objects)
    }

    /// Returns an object as the checks have converted it, and any other value as it is.
    pub(super) fn converted(&self, kv: KeyValue) -> Result<KeyValue> {
        match self.spool.index.get(&kv.key) {
            Some(kept) => Ok(self.spool.record(kept)?.kv),
            None => Ok(kv),
        }
    }

    /// Keeps a record if it is an object, and otherwise returns it.
    pub(super) fn hold_if_object(
        &mut self,
        record: Record,
        old_key: Option<Bytes>,
        decryption: &Decryption,
    ) -> Result<Option<Record>> {
        let mut plain = record.kv.clone();
        if let Some(value) = decryption.plaintext(&plain, old_key.as_deref()) {
            plain.value = value;
        }

        // If the dump repeats a key, its last record must win. A record that is no object would be
        // written at once, and then be overwritten by an earlier one that is held here. So it is
        // held too, and takes the place of that one.
        let is_held = self.spool.index.contains_key(&plain.key);
        match Object::of(&plain.value).or_else(|| is_held.then(Object::default)) {
            Some(mut object) => {
                object.has_lease = plain.lease != 0;
                object.old_key = old_key;
                self.spool.insert(record, object).map(|()| None)
            }
            None => Ok(Some(record)),
        }
    }

    /// Replaces the record of an object with one that has the same contents.
    pub(super) fn replace(&mut self, record: Record) -> Result<()> {
        let note = self
            .spool
            .index
            .remove(&record.kv.key)
            .map(|kept| kept.note);
        self.spool.insert(record, note.unwrap_or_default())
    }

    /// Returns the objects with their keys, in key order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Bytes, &Object)> {
        self.spool.index.iter().map(|(key, kept)| (key, &kept.note))
    }

    /// Returns kube-apiserver's prefix. A namespace in the dump shows it exactly, as in
    /// `/a/b/namespaces/shop`. Without one, it is guessed to be the first segment of the first key.
    pub(super) fn prefix(&self) -> Option<&str> {
        let mut cluster_scoped = self
            .iter()
            .filter(|(_, object)| object.namespace.is_empty());
        let namespace_prefix = cluster_scoped.find_map(|(key, _)| key::namespace_object(key));
        let namespace_prefix = namespace_prefix.map(|(prefix, _)| prefix);

        let (first, _) = self.iter().next()?;
        let first = str::from_utf8(first).ok()?;
        namespace_prefix.or_else(|| first.get(..=first.get(1..)?.find('/')?))
    }

    /// Returns the keys of each stage.
    pub(super) fn stages(&self) -> Vec<Vec<&Bytes>> {
        // Each round puts every object one level below its deepest owner in the dump. A Deployment
        // stays at depth 0. Its ReplicaSet and that one's Pod both reach 1 in the first round, and
        // the Pod reaches 2 in the second.
        let uids = self.iter().map(|(_, object)| object.uid.as_str());
        let mut depths: HashMap<&str, usize> = uids.map(|uid| (uid, 0)).collect();
        for _ in 0..DEPTH_MAX {
            let deepened = self.iter().filter_map(|(_, object)| {
                let owners = object
                    .owners
                    .iter()
                    .filter_map(|owner| depths.get(&owner.uid[..]));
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
