//! Collects the evidence of what kube-apiserver reads in one resource.

use crate::cli::commands::load::cluster::Cluster;
use crate::cli::commands::load::objects::Objects;
use crate::cli::commands::load::writer::Existing;
use crate::cli::commands::unless_denied;
use crate::kubernetes::encryption::{self, Provider};
use crate::kubernetes::form::{Encoding, Form};
use crate::kubernetes::is_encrypted;
use crate::kubernetes::key::Parts;
use crate::kubernetes::kinds::{DEFINITIONS, Definition, Kind};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use bytes::Bytes;
use std::collections::BTreeSet;

/// The number of objects of a resource that are read from the server.
const SAMPLE_OBJECTS: u64 = 1000;

/// What defines the objects of a resource.
#[derive(Default)]
pub(super) enum Schema {
    BuiltIn(Kind),
    /// A custom resource, with the definition that it will have after the load, if that is known.
    Custom(Option<Definition>),
    #[default]
    Unknown,
}

/// A resource, and how the server's objects of it are stored.
#[derive(Default)]
pub(super) struct Resource {
    pub(super) key_prefix: Bytes,
    pub(super) schema: Schema,
    /// The forms of the objects that can be decoded.
    pub(super) forms: Vec<Form>,
    /// The [labels](encryption::label) of the sampled objects. It is empty only if the resource has
    /// no objects, or the user may not read them.
    pub(super) labels: BTreeSet<String>,
    /// The providers that `--encryption-config` has for the resource, if that flag is set.
    pub(super) providers: Option<Vec<Provider>>,
    /// The indexes in `providers` of those that read at least one sampled object.
    pub(super) in_use: BTreeSet<usize>,
    /// The key of an object that no provider reads.
    pub(super) unreadable: Option<Bytes>,
    /// Whether the resource has no objects, and may be encrypted because Secrets may be.
    pub(super) may_be_encrypted: bool,
}

impl Resource {
    /// Reads the resource of the object that has these `parts` and this `form`.
    pub(super) async fn read(
        parts: &Parts<'_>,
        form: Option<&Form>,
        objects: &Objects,
        cluster: &Cluster<'_>,
    ) -> Result<Self> {
        let (schema, group) = match (cluster.kind_in(parts.directory), definition_key(parts)) {
            (Some(kind), _) => (Schema::BuiltIn(kind.clone()), Some(kind.group.as_str())),
            (None, Some(key)) => {
                let definition = definition(&key, objects, cluster).await?;
                (Schema::Custom(definition), parts.group)
            }
            (None, None) => {
                let names = form.and_then(|form| form.api_version.split_once('/'));
                (Schema::Unknown, names.map(|(group, _)| group))
            }
        };

        let keys = cluster.decryption.keys();
        let key_prefix = Bytes::from(format!("{}/{}/", parts.prefix, parts.directory));
        let mut resource = Self {
            key_prefix: key_prefix.clone(),
            schema,
            providers: keys.map(|keys| keys.providers(parts.plural, group.unwrap_or_default())),
            ..Self::default()
        };

        let add = |kv| resource.add(&kv, cluster);
        unless_denied(cluster.scan(&key_prefix, SAMPLE_OBJECTS, add).await)?;

        // Without objects, nothing shows whether this resource is encrypted. A cluster that
        // encrypts anything usually encrypts Secrets, so one Secret is read as a hint.
        if resource.labels.is_empty() {
            resource.may_be_encrypted = parts.directory == "secrets";
            let secrets = format!("{}/secrets/", parts.prefix);
            let add = |kv: KeyValue| {
                if is_encrypted(&kv.value) {
                    resource.may_be_encrypted = true;
                }
            };
            let scanned = unless_denied(cluster.scan(secrets.as_bytes(), 1, add).await)?;
            // Without the right to read a Secret, encryption cannot be ruled out.
            if scanned.is_none() {
                resource.may_be_encrypted = true;
            }
        }
        Ok(resource)
    }

    fn add(&mut self, kv: &KeyValue, cluster: &Cluster<'_>) {
        self.labels.insert(encryption::label(&kv.value));
        let plain = cluster.decryption.plaintext(kv, None);
        self.forms.extend(plain.as_deref().and_then(Form::of));

        let Some(providers) = &self.providers else {
            return;
        };
        let reader = encryption::reader(providers, &kv.key, &kv.value);
        self.in_use.extend(reader);
        if reader.is_none() && self.unreadable.is_none() {
            self.unreadable = Some(kv.key.clone());
        }
    }

    /// Returns whether kube-apiserver is known to support the encoding and the compression.
    pub(super) fn has_encoding_of(&self, form: &Form) -> bool {
        let is_cbor = |form: &Form| form.encoding == Encoding::Cbor;
        let knows_encoding = !is_cbor(form) || self.forms.iter().any(is_cbor);
        let knows_compression =
            !form.is_compressed || self.forms.iter().any(|other| other.is_compressed);
        knows_encoding && knows_compression
    }
}

/// Returns the key that a definition of the resource would have.
pub(super) fn definition_key(parts: &Parts<'_>) -> Option<Bytes> {
    let Parts { prefix, plural, .. } = parts;
    Some(format!("{prefix}/{DEFINITIONS}/{plural}.{}", parts.group?).into())
}

/// Returns the definition that the key will have after the load.
async fn definition(
    key: &Bytes,
    objects: &Objects,
    cluster: &Cluster<'_>,
) -> Result<Option<Definition>> {
    let stored = cluster.read_if_permitted(key).await?;
    let plain = match objects.spool.index.get(key) {
        Some(kept) if stored.is_none() || cluster.writer.existing == Existing::Overwrite => {
            let kv = objects.spool.record(kept)?.kv;
            cluster
                .decryption
                .plaintext(&kv, kept.note.old_key.as_deref())
        }
        _ => stored.and_then(|kv| cluster.decryption.plaintext(&kv, None)),
    };
    Ok(plain.as_deref().and_then(Definition::of))
}
