//! Recognizes the keys of a namespace under any prefix.
//!
//! A cluster may have several API servers, each with an `--etcd-prefix` of its own. OpenShift has
//! its Pods under `/kubernetes.io`, and its Routes under `/openshift.io`. A key does not show where
//! its prefix ends, so it is read from its end: the name, the namespace, and then the resource.

use super::key::namespace_object;
use super::kinds::Kind;
use std::collections::HashSet;
use std::sync::LazyLock;

/// The directories of the built-in kinds, such as `pods` and `services/specs`.
static BUILT_IN: LazyLock<HashSet<String>> =
    LazyLock::new(|| Kind::built_in().map(|kind| kind.directory).collect());

/// Returns the part of a key before `/NAMESPACE/NAME`, if it ends like that.
pub(crate) fn path_before<'k>(key: &'k [u8], namespace: &str) -> Option<&'k str> {
    let (directory, _) = str::from_utf8(key).ok()?.rsplit_once('/')?;
    directory.strip_suffix(namespace)?.strip_suffix('/')
}

/// Returns whether a path ends with the directory of a built-in kind, or with `GROUP/PLURAL`.
pub(crate) fn ends_with_resource(path: &str) -> bool {
    // Only the name of a group contains a dot.
    let has_group = last_two_segments(path)
        .is_some_and(|(group, plural)| group.contains('.') && !plural.contains('.'));
    has_group || ends_with_built_in(path)
}

fn ends_with_built_in(path: &str) -> bool {
    last_two_segments(path).is_some_and(|(outer, inner)| {
        BUILT_IN.contains(inner) || BUILT_IN.contains(&format!("{outer}/{inner}"))
    })
}

fn last_two_segments(path: &str) -> Option<(&str, &str)> {
    let (start, last) = path.rsplit_once('/')?;
    Some((start.rsplit('/').next()?, last))
}

/// Returns the prefix and the name if a key is that of a namespace, and not that of an object in a
/// namespace that is called `namespaces`.
pub(crate) fn of_cluster(key: &[u8]) -> Option<(&str, &str)> {
    namespace_object(key).filter(|(prefix, _)| !ends_with_built_in(prefix))
}
