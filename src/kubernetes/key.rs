//! Finds the resource and the namespace in a key, which has the form
//! `PREFIX/[GROUP/]RESOURCE/[NAMESPACE/]NAME`.

/// The default `--etcd-prefix` of kube-apiserver.
pub(crate) const DEFAULT_PREFIX: &str = "/registry";

/// The resources that are stored under another name than the one that kubectl uses. Each pair has
/// the directory in the key, and kubectl's name.
pub(super) const RENAMED: [(&str, &str); 5] = [
    ("controllers/", "replicationcontrollers"),
    ("ingress/", "ingresses"),
    ("minions/", "nodes"),
    ("services/endpoints/", "endpoints"),
    ("services/specs/", "services"),
];

/// The parts of an object's key. For example, `/registry/example.com/widgets/default/a` has the
/// prefix `/registry`, the directory `example.com/widgets`, the group `example.com`, the plural
/// `widgets`, the namespace `default` and the name `a`.
pub(crate) struct Parts<'k> {
    pub(crate) prefix: &'k str,
    /// Everything between the prefix and the namespace or name.
    pub(crate) directory: &'k str,
    /// The API group, which the keys of most built-in kinds omit.
    pub(crate) group: Option<&'k str>,
    pub(crate) plural: &'k str,
    pub(crate) namespace: Option<&'k str>,
    pub(crate) name: &'k str,
}

/// Splits a key, or returns `None` if it is not that of an object. `prefix` is kube-apiserver's
/// `--etcd-prefix`.
pub(crate) fn parts<'k>(key: &'k [u8], prefix: &str) -> Option<Parts<'k>> {
    let key = std::str::from_utf8(key).ok()?;
    let prefix = prefix.trim_end_matches('/');
    let path = key.strip_prefix(prefix)?.strip_prefix('/')?;

    let mut renamed = RENAMED.iter();
    let renamed = renamed.find_map(|(stored, name)| Some((*name, path.strip_prefix(stored)?)));
    let (first_segment, rest) = renamed.or_else(|| path.split_once('/'))?;

    // Only the name of a group contains a dot.
    let (group, plural, rest) = match rest.split_once('/') {
        Some((plural, rest)) if first_segment.contains('.') => (Some(first_segment), plural, rest),
        _ => (None, first_segment, rest),
    };

    // What remains is `NAMESPACE/NAME`, or only `NAME` for an object without a namespace.
    let (namespace, name) = rest.split_once('/').unzip();
    Some(Parts {
        prefix: &key[..prefix.len()],
        directory: &path[..path.len() - rest.len() - 1],
        group,
        plural,
        namespace,
        name: name.unwrap_or(rest),
    })
}

/// Returns the resource of an object's key, and its namespace if it has one.
pub(crate) fn resource<'k>(key: &'k [u8], prefix: &str) -> Option<(String, Option<&'k str>)> {
    let parts = parts(key, prefix)?;
    let resource = match parts.group {
        Some(group) => format!("{}.{group}", parts.plural),
        None => parts.plural.to_owned(),
    };
    Some((resource, parts.namespace))
}

/// Returns whether a key is that of a namespace or of an object in it.
pub(crate) fn belongs_to(key: &[u8], prefix: &str, namespace: &str) -> bool {
    match resource(key, prefix) {
        Some((_, Some(key_namespace))) => key_namespace == namespace,
        Some((resource, None)) if resource == "namespaces" => {
            key.rsplit(|byte| *byte == b'/').next() == Some(namespace.as_bytes())
        }
        _ => false,
    }
}

/// Returns the prefix and the name if a key is that of a namespace itself, under any prefix.
pub(crate) fn namespace_object(key: &[u8]) -> Option<(&str, &str)> {
    let (directory, name) = std::str::from_utf8(key).ok()?.rsplit_once('/')?;
    Some((directory.strip_suffix("/namespaces")?, name))
}

/// Returns the key of an object, such as `/registry/pods/shop/web`. The namespace of a
/// cluster-scoped object is empty.
pub(crate) fn of_object(prefix: &str, directory: &str, namespace: &str, name: &str) -> String {
    let slash = if namespace.is_empty() { "" } else { "/" };
    format!("{prefix}/{directory}/{namespace}{slash}{name}")
}
