//! Looks up the Kubernetes objects on the server to which a load writes.
//!
//! kube-apiserver stores an object under `PREFIX/DIRECTORY/NAMESPACE/NAME`, such as
//! `/registry/pods/shop/web`. The prefix is its `--etcd-prefix`. The directory names the resource,
//! and may have several segments, as in `services/specs`. A definition is a
//! CustomResourceDefinition, which adds a kind with a directory of its own.

use super::objects::{Allocation, Object, Reference};
use super::writer::Writer;
use crate::cli::commands::decryption::Decryption;
use crate::cli::commands::unless_denied;
use crate::client::scan::{KeyRange, Scan, ScanRequest};
use crate::kubernetes::key::{self, DEFAULT_PREFIX};
use crate::kubernetes::kinds::{DEFINITIONS, DEFINITIONS_PER_PAGE, Kind};
use crate::kubernetes::{self, Decoded};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use bytes::Bytes;
use std::collections::{BTreeSet, HashMap};

/// The number of slashes in the longest `--etcd-prefix` that is recognized.
const PREFIX_DEPTH_MAX: usize = 4;

/// The Kubernetes cluster whose objects are on the server, and what has been learned about it.
pub(super) struct Cluster<'a> {
    pub(super) writer: &'a Writer,
    pub(super) decryption: Decryption,
    /// The `--etcd-prefix` of kube-apiserver.
    pub(super) prefix: String,
    built_in: Vec<Kind>,
    /// The custom resources, which are read when the first one is needed.
    custom: Option<Vec<Kind>>,
    /// The cached results of `has_run_at`.
    prefixes: HashMap<String, Option<bool>>,
    /// Whether `adopt_prefix_of` has settled on `prefix`, which is then trusted without a check.
    is_prefix_trusted: bool,
}

impl<'a> Cluster<'a> {
    pub(super) fn new(writer: &'a Writer, decryption: Decryption, prefix: &str) -> Self {
        Self {
            writer,
            decryption,
            prefix: prefix.trim_end_matches('/').to_owned(),
            built_in: Kind::built_in().collect(),
            custom: None,
            prefixes: HashMap::new(),
            is_prefix_trusted: false,
        }
    }

    /// Returns whether a kube-apiserver has used a prefix, or `None` if the user may not read the
    /// key that shows this.
    pub(super) async fn has_run_at(&mut self, prefix: &str) -> Result<Option<bool>> {
        if !self.prefixes.contains_key(prefix) {
            // Every kube-apiserver creates this namespace.
            let key = format!("{prefix}/namespaces/kube-system").into();
            let read = unless_denied(self.writer.read(&key).await)?;
            let is_object = |kv: KeyValue| kubernetes::decode(&kv.value).is_some();
            let has_run = read.map(|found| found.is_some_and(is_object));
            self.prefixes.insert(prefix.to_owned(), has_run);
        }
        Ok(self.prefixes[prefix])
    }

    /// Returns whether Kubernetes objects under a prefix are assumed to be for a kube-apiserver.
    async fn assumes_apiserver_at(&mut self, prefix: &str) -> Result<bool> {
        if self.is_prefix_trusted && prefix == self.prefix {
            return Ok(true);
        }
        let has_run = self.has_run_at(prefix).await?;
        // If the user may not check, only the default prefix is taken to be kube-apiserver's.
        Ok(has_run.unwrap_or(prefix == DEFAULT_PREFIX))
    }

    /// Returns the prefix of the kube-apiserver to which a key belongs, if there is one.
    pub(super) async fn prefix_of<'k>(&mut self, key: &'k [u8]) -> Result<Option<&'k str>> {
        let key = str::from_utf8(key).unwrap_or_default();
        // At least a directory and a name follow the prefix, so it cannot end at the last slash.
        // For `/a/pods/shop/web`, this tries `/a/pods`, then `/a`, and then the empty prefix.
        for (end, _) in key.rmatch_indices('/').skip(1) {
            let prefix = &key[..end];
            let is_plausible = prefix.matches('/').count() <= PREFIX_DEPTH_MAX;
            if key.starts_with('/') && is_plausible && self.assumes_apiserver_at(prefix).await? {
                return Ok(Some(prefix));
            }
        }
        Ok(None)
    }

    /// Switches to the prefix to which a key belongs. Without one, the given prefix is trusted.
    pub(super) async fn adopt_prefix_of(&mut self, key: &[u8]) -> Result<()> {
        if let Some(prefix) = self.prefix_of(key).await? {
            self.prefix = prefix.to_owned();
        }
        self.is_prefix_trusted = true;
        Ok(())
    }

    /// Returns the built-in kind of a directory, with the group in which it is stored today.
    pub(super) fn kind_in(&self, directory: &str) -> Option<&Kind> {
        let kinds = self
            .built_in
            .iter()
            .filter(|kind| kind.directory == directory);
        // Kinds such as Deployment have moved out of the group `extensions`, but have kept their
        // directory. `false` sorts first, so any other group is preferred.
        kinds.min_by_key(|&kind| (kind.group == "extensions", &kind.group))
    }

    pub(super) async fn read_if_permitted(&self, key: &Bytes) -> Result<Option<KeyValue>> {
        Ok(unless_denied(self.writer.read(key).await)?.flatten())
    }

    /// Returns the directory of each kind that has this name. Built-in kinds take precedence.
    async fn directories(&mut self, kind: &str) -> Result<BTreeSet<String>> {
        let is_built_in = self.built_in.iter().any(|known| known.is_called(kind));
        if !is_built_in && self.custom.is_none() {
            self.custom = Some(self.custom_kinds().await?);
        }

        let kinds = match &self.custom {
            Some(custom) if !is_built_in => custom,
            _ => &self.built_in,
        };
        let found = kinds.iter().filter(|known| known.is_called(kind));
        Ok(found.map(|known| known.directory.clone()).collect())
    }

    async fn custom_kinds(&mut self) -> Result<Vec<Kind>> {
        let mut kinds = Vec::new();
        let add = |kv: KeyValue| {
            if let Some(Decoded::Object { object, .. }) = kubernetes::decode(&kv.value) {
                kinds.extend(Kind::custom(&object));
            }
        };
        self.visit(DEFINITIONS, add).await?;
        Ok(kinds)
    }

    /// Returns the [allocations](Object::allocations) of all Services, each with its Service's key.
    pub(super) async fn allocations(&mut self) -> Result<HashMap<Allocation, Bytes>> {
        let mut taken = HashMap::new();
        let add = |kv: KeyValue| {
            for allocation in Object::of(&kv.value).unwrap_or_default().allocations {
                taken.insert(allocation, Bytes::copy_from_slice(&kv.key));
            }
        };
        self.visit("services/specs", add).await?;
        Ok(taken)
    }

    /// Visits the objects of a directory that can be decrypted.
    async fn visit(&self, directory: &str, mut visit: impl FnMut(KeyValue)) -> Result<()> {
        let decrypt = |kv: KeyValue| {
            if let Some(value) = self.decryption.plaintext(&kv, None) {
                visit(KeyValue { value, ..kv });
            }
        };
        self.scan(&self.key(directory, "", ""), 0, decrypt).await
    }

    /// Visits the first `limit` keys with a prefix as they are stored, or all if `limit` is 0.
    pub(super) async fn scan(
        &self,
        prefix: &[u8],
        limit: u64,
        mut visit: impl FnMut(KeyValue),
    ) -> Result<()> {
        let request = ScanRequest {
            range: KeyRange::prefix(prefix),
            revision: 0,
            keys_only: false,
            limit,
            page_keys: DEFINITIONS_PER_PAGE,
        };
        let mut scan = Scan::over(&self.writer.dialer, self.writer.client(), request).await?;
        while let Some(batch) = scan.next().await? {
            batch.into_iter().for_each(&mut visit);
        }
        Ok(())
    }

    /// Returns the [key of an object](key::of_object) of this cluster.
    pub(super) fn key(&self, directory: &str, namespace: &str, name: &str) -> Bytes {
        key::of_object(&self.prefix, directory, namespace, name).into()
    }

    /// Returns the keys that the target of a reference may have. An owner reference does not say
    /// whether its target is cluster-scoped, so these are the keys with and without the namespace.
    pub(super) async fn keys(&mut self, target: &Reference) -> Result<BTreeSet<Bytes>> {
        let directories = self.directories(&target.kind).await?;
        let keys = |directory: &String| {
            [&*target.namespace, ""].map(|ns| self.key(directory, ns, &target.name))
        };
        Ok(directories.iter().flat_map(keys).collect())
    }

    /// Returns the server's object under a key. A value that is no object gives one with empty
    /// fields, so `None` always means that the key is absent.
    pub(super) async fn object(&self, key: &Bytes) -> Result<Option<Object>> {
        Ok(self.writer.read(key).await?.map(|kv| {
            let plain = self.decryption.plaintext(&kv, None);
            Object::of(&plain.unwrap_or(kv.value)).unwrap_or_default()
        }))
    }

    /// Returns whether a key has an object with this UID that is not being deleted. An empty `uid`
    /// matches any object, and an object that cannot be decrypted or decoded matches any `uid`.
    pub(super) async fn has_live_object(&self, key: &Bytes, uid: &str) -> Result<bool> {
        Ok(self.object(key).await?.is_some_and(|object| {
            !object.is_terminating && (uid.is_empty() || object.is_opaque || object.uid == uid)
        }))
    }
}
