//! The flags that select a Kubernetes namespace.

use super::refusal;
use crate::error::UsageError;
use crate::kubernetes::key::{self, DEFAULT_PREFIX};
use crate::kubernetes::namespace::{ends_with_resource, of_cluster, path_before};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use anyhow::{Result, bail};
use clap::Args;
use std::collections::BTreeSet;

/// The number of other namespaces that an error lists.
const LISTED_MAX: usize = 5;
/// The number of namespaces or prefixes that are remembered.
const REMEMBERED_MAX: usize = 10_000;
/// The prefixes of OpenShift's two API servers, which belong to one cluster.
const OPENSHIFT_PREFIXES: [&str; 2] = ["/kubernetes.io", "/openshift.io"];

/// Which namespace to read.
#[derive(Debug, Args)]
pub(super) struct NamespaceArgs {
    /// Read only this Kubernetes namespace and the objects in it
    #[arg(long, value_name = "NAME")]
    namespace: Option<String>,
    /// Read only the cluster whose kube-apiserver has this --etcd-prefix [default: any prefix]
    #[arg(long, value_name = "TEXT", requires = "namespace")]
    etcd_prefix: Option<String>,
}

/// Selects the keys of the namespace, and learns from the others whether the selection is a mistake.
pub(super) struct NamespaceFilter<'a> {
    args: &'a NamespaceArgs,
    has_match: bool,
    /// The prefixes under which the namespace itself is stored. Each is that of a cluster.
    clusters: BTreeSet<String>,
    /// The prefixes of keys that were left out, but would be objects of an unknown kind if the prefix
    /// were that of a cluster.
    doubtful_prefixes: BTreeSet<String>,
    other_namespaces: BTreeSet<String>,
}

impl<'a> NamespaceFilter<'a> {
    pub(super) fn new(args: &'a NamespaceArgs) -> Self {
        Self {
            args,
            has_match: false,
            clusters: BTreeSet::new(),
            doubtful_prefixes: BTreeSet::new(),
            other_namespaces: BTreeSet::new(),
        }
    }

    /// Returns whether a key is selected. Without `--namespace`, every key is.
    pub(super) fn selects(&mut self, key: &[u8]) -> bool {
        let Some(wanted) = &self.args.namespace else {
            return true;
        };

        let prefix = self.args.etcd_prefix.as_deref();
        let is_recognized = self.recognizes(key, wanted) && is_in_cluster(key, prefix);
        let is_selected =
            is_recognized || key::belongs_to(key, prefix.unwrap_or(DEFAULT_PREFIX), wanted);
        if !is_selected
            && let Some(path) = path_before(key, wanted)
            && let Some((prefix, plural)) = path.rsplit_once('/')
            && !plural.contains('.')
        {
            remember(&mut self.doubtful_prefixes, prefix);
        }
        self.has_match |= is_selected;
        is_selected
    }

    /// Returns whether a key is that of the namespace or of an object in it, under any prefix.
    fn recognizes(&mut self, key: &[u8], wanted: &str) -> bool {
        match of_cluster(key) {
            Some((prefix, name)) if name == wanted => {
                remember(&mut self.clusters, prefix);
                true
            }
            Some((_, name)) => {
                remember(&mut self.other_namespaces, name);
                false
            }
            None => path_before(key, wanted).is_some_and(ends_with_resource),
        }
    }

    /// Fails if the namespace has matched no key, or if its keys are ambiguous.
    pub(super) fn check(self) -> Result<()> {
        let Some(wanted) = &self.args.namespace else {
            return Ok(());
        };
        if !self.has_match {
            let hint = self.hint(wanted);
            let wanted = shown(wanted);
            bail!(refusal(&format!(
                "no key belongs to the namespace {wanted}: {hint}"
            )));
        }

        let is_ambiguous =
            self.clusters.len() > 1 || !self.clusters.is_disjoint(&self.doubtful_prefixes);
        if is_ambiguous && self.args.etcd_prefix.is_none() {
            bail!(UsageError::new(format!(
                "cannot tell which keys belong to the namespace {}: add {}",
                shown(wanted),
                self.prefix_flags()
            )));
        }
        Ok(())
    }

    /// Says why no key may have matched.
    fn hint(&self, wanted: &str) -> String {
        if !self.clusters.is_empty() {
            return format!("it is under {}", self.prefix_flags());
        }
        if self.other_namespaces.is_empty() {
            return "the keys that were read include no namespace at all, so check the source and \
                    the range"
                .to_owned();
        }

        let mut others = Vec::from_iter(&self.other_namespaces);
        others.sort_by_cached_key(|name| differing_pairs(name, wanted));
        let closest = Vec::from_iter(others.iter().take(LISTED_MAX).map(|name| shown(name)));
        format!(
            "check its spelling (the closest names are {}), or read a backup or a --rev from \
             before its deletion",
            closest.join(", ")
        )
    }

    fn prefix_flags(&self) -> String {
        let prefixes = self.clusters.iter().take(LISTED_MAX);
        let flags = prefixes.map(|prefix| format!("--etcd-prefix {}", shown(prefix)));
        Vec::from_iter(flags).join(" or ")
    }
}

/// Returns whether a key belongs to the cluster whose kube-apiserver has a prefix, if one is given.
fn is_in_cluster(key: &[u8], prefix: Option<&str>) -> bool {
    let Some(prefix) = prefix.map(|prefix| prefix.trim_end_matches('/')) else {
        return true;
    };

    let is_under = |prefix: &str| {
        let rest = key.strip_prefix(prefix.as_bytes());
        rest.is_some_and(|rest| rest.starts_with(b"/"))
    };
    if OPENSHIFT_PREFIXES.contains(&prefix) {
        return OPENSHIFT_PREFIXES.into_iter().any(is_under);
    }
    is_under(prefix)
}

fn remember(known: &mut BTreeSet<String>, text: &str) {
    known.insert(text.to_owned());
    if known.len() > REMEMBERED_MAX {
        known.pop_last();
    }
}

fn shown(text: &str) -> String {
    printable(text.as_bytes(), NAME_CHARS_MAX)
}

/// Measures how unlike two names are, by the pairs of adjacent bytes that only one of them has.
///
/// A space is added at both ends, so that the first and the last letter count as much as the
/// others. `shop` and `ship` differ in four pairs: `ho`, `op`, `hi` and `ip`.
fn differing_pairs(a: &str, b: &str) -> usize {
    let [a, b] = [a, b].map(|name| format!(" {} ", name.to_lowercase()));
    let [a, b] = [&a, &b].map(|name| BTreeSet::from_iter(name.as_bytes().windows(2)));
    a.symmetric_difference(&b).count()
}
