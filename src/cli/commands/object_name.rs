//! Finds the key that a user means, who may name a Kubernetes object as in kubectl.

use super::decryption::Decryption;
use super::unless_denied;
use crate::client::scan::KeyRange;
use crate::error::UsageError;
use crate::kubernetes::key::{self, DEFAULT_PREFIX};
use crate::kubernetes::kinds::{DEFINITIONS, DEFINITIONS_PER_PAGE, Kind};
use crate::kubernetes::{self, Decoded};
use crate::source::{Query, Source, Values};
use anyhow::{Result, bail};
use bytes::Bytes;
use clap::Args;
use std::collections::BTreeSet;

/// A key, or the kind, namespace and name of an object.
#[derive(Debug, Args)]
pub(super) struct NameArgs {
    /// A key, or an object as kubectl names it
    #[arg(value_name = "KEY|KIND/NAME")]
    pub(super) object: String,
    /// Namespace of the object, if its kind has namespaces
    #[arg(short, long, value_name = "NAME")]
    namespace: Option<String>,
    /// The --etcd-prefix of kube-apiserver
    #[arg(long, value_name = "TEXT", default_value = DEFAULT_PREFIX)]
    pub(super) etcd_prefix: String,
}

impl NameArgs {
    /// Returns the key, such as `/registry/deployments/shop/web` for `deployment/web -n shop`. An
    /// argument that cannot name an object is the key itself. `source` defines the custom kinds.
    pub(super) async fn key(&self, source: &Source, decryption: &Decryption) -> Result<Bytes> {
        let namespace = self.namespace.as_deref().unwrap_or_default();
        let as_key = Bytes::from(self.object.clone());
        let may_be_key = namespace.is_empty() && !as_key.is_empty();
        let (kind, name) = match self.object.split_once('/') {
            None | Some((_, "")) if may_be_key => return Ok(as_key),
            None | Some((_, "")) => bail!(UsageError::new(
                "give the object as KIND/NAME, such as deployment/web"
            )),
            Some(("", _)) => return Ok(as_key),
            Some(parts) => parts,
        };

        if may_be_key && self.is_plain_key(source).await? {
            return Ok(as_key);
        }

        let directories = self.directories(kind, source, decryption).await?;
        let problem = match &Vec::from_iter(directories)[..] {
            [directory] => return Ok(self.key_in(directory, namespace, name)),
            [] => format!(
                "the cluster has no kind {kind:?}: check its spelling, restore its definition \
                 (crd/PLURAL.GROUP) first, or give the object's key"
            ),
            several => format!("{kind:?} may mean any of {several:?}: give KIND.GROUP/NAME"),
        };
        bail!(UsageError::new(problem))
    }

    fn key_in(&self, directory: &str, namespace: &str, name: &str) -> Bytes {
        let prefix = self.etcd_prefix.trim_end_matches('/');
        key::of_object(prefix, directory, namespace, name).into()
    }

    /// Returns whether an argument such as `jobs/42` is a key, although it looks like KIND/NAME. It is
    /// if that key exists, or if the user may read it and the source has no Kubernetes.
    async fn is_plain_key(&self, source: &Source) -> Result<bool> {
        let read = source.get(self.object.as_bytes(), None).await;
        let Some((found, _)) = unless_denied(read)? else {
            return Ok(false);
        };
        Ok(found.is_some() || !self.has_kubernetes(source).await?)
    }

    async fn has_kubernetes(&self, source: &Source) -> Result<bool> {
        // Every kube-apiserver creates this namespace.
        let key = self.key_in("namespaces", "", "kube-system");
        let found = unless_denied(source.get(&key, None).await)?.and_then(|(found, _)| found);
        Ok(found.is_some_and(|kv| kubernetes::decode(&kv.value).is_some()))
    }

    /// Returns the directory of each kind that has this name. Built-in kinds take precedence.
    async fn directories(
        &self,
        kind: &str,
        source: &Source,
        decryption: &Decryption,
    ) -> Result<BTreeSet<String>> {
        let directory = |known: Kind| known.is_called(kind).then_some(known.directory);
        let mut directories = BTreeSet::from_iter(Kind::built_in().filter_map(directory));
        if !directories.is_empty() {
            return Ok(directories);
        }

        let range = KeyRange::prefix(&self.key_in(DEFINITIONS, "", ""));
        let query = Query {
            page_keys: DEFINITIONS_PER_PAGE,
            ..Query::new(range, None, Values::Whole)
        };
        let mut definitions = source.keys(query).await?;
        while let Some(batch) = definitions.next().await? {
            for kv in batch {
                let decoded = kubernetes::decode(&decryption.decrypted(&kv).value);
                if let Some(Decoded::Object { object, .. }) = decoded {
                    directories.extend(Kind::custom(&object).and_then(directory));
                }
            }
        }
        Ok(directories)
    }
}
