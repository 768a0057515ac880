//! Finds the directory in which kube-apiserver stores the objects of a kind, and its versions.

use super::form::Form;
use super::key::RENAMED;
use super::{Decoded, decode, schema};
use serde_json::Value;

/// The directory of the definitions of custom resources.
pub(crate) const DEFINITIONS: &str = "apiextensions.k8s.io/customresourcedefinitions";
/// The built-in kinds that are stored like custom resources, so that the schema lacks them.
const EXTENSIONS: [(&str, &str); 2] = [
    ("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
    ("apiregistration.k8s.io/v1", "APIService"),
];
/// The page size of a scan. It is small because a single definition can take a megabyte.
pub(crate) const DEFINITIONS_PER_PAGE: usize = 32;
/// kubectl's abbreviations.
const SHORT_NAMES: &str = "cj=cronjob cm=configmap crd=customresourcedefinition ds=daemonset \
    csr=certificatesigningrequest deploy=deployment ep=endpoints ev=event ing=ingress no=node \
    hpa=horizontalpodautoscaler limits=limitrange netpol=networkpolicy ns=namespace po=pod \
    pc=priorityclass pdb=poddisruptionbudget pv=persistentvolume pvc=persistentvolumeclaim \
    quota=resourcequota rc=replicationcontroller rs=replicaset sa=serviceaccount sc=storageclass \
    sts=statefulset svc=service";

/// A built-in kind or a custom resource.
#[derive(Clone)]
pub(crate) struct Kind {
    /// Its singular, plural and short names, in lower case.
    names: Vec<String>,
    pub(crate) group: String,
    /// The part of a key between `--etcd-prefix` and the namespace or name.
    pub(crate) directory: String,
}

impl Kind {
    /// Returns the built-in kinds, once for each of their versions.
    pub(crate) fn built_in() -> impl Iterator<Item = Self> {
        schema::kinds()
            .chain(EXTENSIONS)
            .map(|(api_version, kind)| Self::of_built_in(api_version, kind))
    }

    fn of_built_in(api_version: &str, kind: &str) -> Self {
        let (group, _) = api_version.split_once('/').unwrap_or_default();
        let kind = kind.to_lowercase();
        // For example, `networkpolicies`, `ingresses`, `pods` and the unchanged `endpoints`.
        let plural = match kind.strip_suffix('y') {
            Some(stem) => format!("{stem}ies"),
            None if kind.ends_with("ss") => format!("{kind}es"),
            None => format!("{}s", kind.trim_end_matches('s')),
        };

        // The directory is usually the plural, as in `pods`. A few kinds are stored under another
        // name, and those that are stored like custom resources have their group in front of it.
        let has_group_in_key = EXTENSIONS
            .iter()
            .any(|(version, _)| *version == api_version);
        let directory = match RENAMED.iter().find(|(_, name)| *name == plural) {
            Some((stored, _)) => stored.trim_end_matches('/').to_owned(),
            None if has_group_in_key => format!("{group}/{plural}"),
            None => plural.clone(),
        };

        let short_names = SHORT_NAMES
            .split(' ')
            .filter_map(|pair| pair.split_once('='))
            .filter(|(_, long)| *long == kind)
            .map(|(short, _)| short.to_owned());
        Self {
            names: short_names.chain([kind.clone(), plural]).collect(),
            group: group.to_owned(),
            directory,
        }
    }

    /// Returns the kind that a CustomResourceDefinition defines.
    pub(crate) fn custom(definition: &Value) -> Option<Self> {
        let group = definition["spec"]["group"].as_str()?;
        let names = &definition["spec"]["names"];
        let short_names = names["shortNames"].as_array().into_iter().flatten();
        let all_names =
            short_names.chain(["kind", "singular", "plural"].map(|field| &names[field]));
        Some(Self {
            names: Vec::from_iter(all_names.filter_map(Value::as_str).map(str::to_lowercase)),
            group: group.to_owned(),
            directory: format!("{group}/{}", names["plural"].as_str()?),
        })
    }

    /// Returns whether `NAME` or `NAME.GROUP` means this kind.
    pub(crate) fn is_called(&self, text: &str) -> bool {
        let (name, group) = text.split_once('.').unwrap_or((text, &self.group));
        group == self.group
            && self
                .names
                .iter()
                .any(|known| known.eq_ignore_ascii_case(name))
    }
}

/// Returns whether this is a version of a built-in kind that is neither alpha nor beta.
pub(crate) fn is_stable(api_version: &str, kind: &str) -> bool {
    let is_known = schema::message(&format!("{api_version}.{kind}")).is_some()
        || EXTENSIONS.contains(&(api_version, kind));
    is_known && !api_version.contains("alpha") && !api_version.contains("beta")
}

/// What a CustomResourceDefinition requires of stored objects. Each version is written with its
/// group, as in `example.com/v1`.
pub(crate) struct Definition {
    pub(crate) directory: String,
    kind: String,
    is_namespaced: bool,
    pub(crate) versions: Vec<String>,
    /// The version in which objects are written now.
    pub(crate) storage_version: Option<String>,
    /// The versions that kube-apiserver does not allow to be removed.
    pub(crate) stored_versions: Vec<String>,
    pub(crate) has_webhook: bool,
}

impl Definition {
    /// Returns `None` if the value is not a definition.
    pub(crate) fn of(value: &[u8]) -> Option<Self> {
        let Decoded::Object { object, .. } = decode(value)? else {
            return None;
        };
        let Kind {
            group, directory, ..
        } = Kind::custom(&object)?;

        let spec = &object["spec"];
        let with_group = |name: &Value| Some(format!("{group}/{}", name.as_str()?));
        let name = |version: &Value| with_group(&version["name"]);
        let versions = spec["versions"].as_array()?;
        let storage = versions.iter().find(|version| version["storage"] == true);
        let stored = object["status"]["storedVersions"].as_array();

        Some(Self {
            directory,
            kind: spec["names"]["kind"].as_str()?.to_owned(),
            is_namespaced: spec["scope"] != "Cluster",
            versions: versions.iter().filter_map(name).collect(),
            storage_version: storage.and_then(name),
            stored_versions: stored
                .into_iter()
                .flatten()
                .filter_map(with_group)
                .collect(),
            has_webhook: spec["conversion"]["strategy"] == "Webhook",
        })
    }

    /// Returns whether an object has this kind, and has a namespace exactly if the kind needs one.
    pub(crate) fn has_kind_and_scope_of(&self, form: &Form) -> bool {
        form.kind == self.kind && form.namespace.is_empty() != self.is_namespaced
    }
}
