//! The flags that select a Kubernetes namespace, and the warning if they select nothing.

use crate::kubernetes::key::{self, DEFAULT_PREFIX};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use clap::Args;
use std::collections::BTreeSet;

/// The number of other namespaces that the warning lists.
const LISTED_MAX: usize = 5;
/// The number of other namespaces that are remembered.
const REMEMBERED_MAX: usize = 10_000;

/// Which namespace to read.
#[derive(Debug, Args)]
pub(super) struct NamespaceArgs {
    /// Read only this Kubernetes namespace and the objects in it
    #[arg(long, value_name = "NAME")]
    namespace: Option<String>,
    /// The --etcd-prefix of kube-apiserver
    #[arg(long, value_name = "TEXT", default_value = DEFAULT_PREFIX, requires = "namespace")]
    etcd_prefix: String,
}

/// Selects the keys of the namespace, and learns from the others why there may be none.
pub(super) struct NamespaceFilter<'a> {
    args: &'a NamespaceArgs,
    has_match: bool,
    /// The other namespaces under the prefix.
    others: BTreeSet<String>,
    /// Another prefix under which there are namespaces.
    other_prefix: Option<String>,
}

impl<'a> NamespaceFilter<'a> {
    pub(super) fn new(args: &'a NamespaceArgs) -> Self {
        Self {
            args,
            has_match: false,
            others: BTreeSet::new(),
            other_prefix: None,
        }
    }

    /// Returns whether a key is selected. Without `--namespace`, every key is.
    pub(super) fn selects(&mut self, key: &[u8]) -> bool {
        let Some(wanted) = &self.args.namespace else {
            return true;
        };
        let prefix = &self.args.etcd_prefix;
        if key::belongs_to(key, prefix, wanted) {
            self.has_match = true;
            return true;
        }

        match key::namespace_object(key) {
            Some((key_prefix, name)) if key_prefix == prefix.trim_end_matches('/') => {
                self.others.insert(name.to_owned());
                if self.others.len() > REMEMBERED_MAX {
                    self.others.pop_last();
                }
            }
            // A prefix that has the namespace is the best suggestion.
            Some((key_prefix, name)) if name == wanted || self.other_prefix.is_none() => {
                self.other_prefix = Some(key_prefix.to_owned());
            }
            _ => {}
        }
        false
    }

    /// Warns if the namespace has matched no key, and returns whether it has warned.
    pub(super) fn finish(self) -> bool {
        let Some(wanted) = &self.args.namespace else {
            return false;
        };
        if self.has_match {
            return false;
        }

        let shown = |text: &str| printable(text.as_bytes(), NAME_CHARS_MAX);
        let mut others = Vec::from_iter(self.others);
        others.sort_by_cached_key(|name| differing_pairs(name, wanted));
        let others = Vec::from_iter(others.iter().take(LISTED_MAX).map(|name| shown(name)));

        let mut causes = Vec::new();
        if !others.is_empty() {
            causes.push(format!(
                "check its spelling (the closest names are {}), or read a backup or a --rev from \
                 before its deletion",
                others.join(", ")
            ));
        }
        if let Some(prefix) = &self.other_prefix {
            causes.push(format!(
                "there are namespaces under --etcd-prefix {}",
                shown(prefix)
            ));
        }
        if causes.is_empty() {
            causes.push(
                "the keys that were read include no namespace at all, so check the source, the \
                 range and --etcd-prefix"
                    .to_owned(),
            );
        }

        progress::warn(format_args!(
            "no key under {} belongs to the namespace {}: {}",
            shown(&self.args.etcd_prefix),
            shown(wanted),
            causes.join("; ")
        ));
        true
    }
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
