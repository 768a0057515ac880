//! Finds the key that a user means, who may name a Kubernetes object as in kubectl.

use super::decryption::Decryption;
use super::unless_denied;
use crate::client::scan::KeyRange;
use crate::error::UsageError;
use crate::kubernetes::key::{self, DEFAULT_PREFIX};
use crate::kubernetes::kinds::{DEFINITIONS, DEFINITIONS_PER_PAGE, Kind};
use crate::kubernetes::{self, Decoded};
use crate::mvcc::check::quoted;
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
    /// Returns the keys that the argument may mean. The first of them that has a version is meant.
    ///
    /// `deployment/web -n shop` is `/registry/deployments/shop/web`, and `pv/data` is
    /// `/registry/persistentvolumes/data` or else the key `pv/data`. An argument that cannot name an
    /// object is the key itself. `source` defines the custom kinds.
    pub(super) async fn keys(
        &self,
        source: &Source,
        decryption: &Decryption,
    ) -> Result<Vec<Bytes>> {
        let namespace = self.namespace.as_deref().unwrap_or_default();
        let as_key = Bytes::from(self.object.clone());
        let may_be_key = namespace.is_empty() && !as_key.is_empty();
        let (kind, name) = match self.object.split_once('/') {
            None | Some((_, "")) if may_be_key => return Ok(vec![as_key]),
            None | Some((_, "")) => bail!(UsageError::new(
                "give the object as KIND/NAME, such as deployment/web"
            )),
            Some(("", _)) => return Ok(vec![as_key]),
            Some(parts) => parts,
        };

        let mut directories = self.directories(kind, source, decryption).await;
        if may_be_key {
            // A user who may not read the definitions has no custom resources.
            directories = unless_denied(directories).map(Option::unwrap_or_default);
        }
        let object = match &Vec::from_iter(directories?)[..] {
            [directory] => self.key_in(directory, namespace, name),
            [] if may_be_key => return Ok(vec![as_key]),
            [] => bail!(UsageError::new(format!(
                "the cluster has no kind {kind:?}: check its spelling, restore its definition \
                 (crd/PLURAL.GROUP) first, or give the object's key"
            ))),
            several => bail!(UsageError::new(format!(
                "{kind:?} may mean any of {several:?}: give KIND.GROUP/NAME"
            ))),
        };

        if !may_be_key || !may_read(source, &as_key).await? {
            Ok(vec![object])
        } else if may_read(source, &object).await? {
            Ok(vec![object, as_key])
        } else {
            Ok(vec![as_key])
        }
    }

    fn key_in(&self, directory: &str, namespace: &str, name: &str) -> Bytes {
        let prefix = self.etcd_prefix.trim_end_matches('/');
        key::of_object(prefix, directory, namespace, name).into()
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

async fn may_read(source: &Source, key: &[u8]) -> Result<bool> {
    Ok(unless_denied(source.get(key, None).await)?.is_some())
}

/// Names the result of [`NameArgs::keys`] in a message.
pub(super) fn either(keys: &[Bytes]) -> String {
    Vec::from_iter(keys.iter().map(|key| quoted(key))).join(" or ")
}
