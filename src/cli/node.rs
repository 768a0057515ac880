//! Finds the endpoint and the certificates of etcd on a node of Kubernetes' control plane.

use crate::client::endpoint::DISTRIBUTIONS;
use crate::error::UsageError;
use crate::files::yaml::Document;
use serde_json::Value;
use std::marker::PhantomData;
use std::path::Path;

const MANIFEST: &str = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const FLAGS: [&str; 4] = ["endpoints", "cacert", "cert", "key"];

/// Connection flags with their values.
type Flags = Vec<(&'static str, String)>;

/// Returns the flags for the one distribution on this machine, or for the `wanted` one.
pub(super) fn flags(wanted: Option<&str>) -> Result<Flags, UsageError> {
    let mut installations = Vec::new();
    for name in DISTRIBUTIONS {
        if wanted.is_some_and(|wanted| wanted != name) {
            continue;
        }
        let flags = match name {
            "kubeadm" => kubeadm()?,
            _ => rancher(name)?,
        };
        installations.extend(flags.map(|flags| (name, flags)));
    }

    match &installations[..] {
        [(_, flags)] => Ok(flags.clone()),
        [] => Err(UsageError::new(
            "--node found no etcd in /etc/kubernetes or /var/lib/rancher: run this on a node of the \
             control plane, or give --endpoints, --cacert, --cert and --key",
        )),
        [(a, _), (b, _), ..] => Err(UsageError::new(format!(
            "this node has files of both {a} and {b}: give --node={a} or --node={b}"
        ))),
    }
}

fn exists(path: &str) -> Result<bool, UsageError> {
    let failed = |error| UsageError::new(format!("--node needs root to read {path}: {error}"));
    Path::new(path).try_exists().map_err(failed)
}

/// Returns the flags for the etcd member on this node. `ca` and `client` name certificates in
/// `directory`, without the extension.
fn local_member(directory: &str, ca: &str, client: &str) -> Flags {
    let files = [(ca, "crt"), (client, "crt"), (client, "key")];
    let files = files.map(|(name, extension)| format!("{directory}/{name}.{extension}"));
    let values = std::iter::once("https://127.0.0.1:2379".to_owned()).chain(files);
    FLAGS.into_iter().zip(values).collect()
}

/// Returns the flags for a kubeadm node, or `None` on any other node. They are taken from the
/// manifest of kube-apiserver if there is one, because that also leads to an external etcd.
fn kubeadm() -> Result<Option<Flags>, UsageError> {
    if !exists(MANIFEST)? {
        let flags = local_member("/etc/kubernetes/pki/etcd", "ca", "healthcheck-client");
        return Ok(exists("/etc/kubernetes/manifests/etcd.yaml")?.then_some(flags));
    }

    let pod =
        Document::read(Path::new(MANIFEST)).and_then(|manifest| manifest.deserialize(PhantomData));
    let pod: Value =
        pod.map_err(|error| UsageError::new(format!("--node: {MANIFEST}: {error}")))?;

    // Each connection flag takes the value of a flag of kube-apiserver, such as `--etcd-cafile` for
    // `--cacert`. Those may be in the container's `command` or `args`, and the last one counts.
    let word_lists = ["command", "args"].map(|list| pod["spec"]["containers"][0][list].as_array());
    let names = ["servers", "cafile", "certfile", "keyfile"];
    let mut flags = Flags::new();
    for (flag, name) in FLAGS.into_iter().zip(names) {
        let prefix = format!("--etcd-{name}=");
        let words = word_lists.into_iter().flatten().flatten();
        let last_value = words
            .rev()
            .find_map(|word| word.as_str()?.strip_prefix(&prefix));
        if let Some(value) = last_value {
            flags.push((flag, value.to_owned()));
        }
    }

    let has_endpoints = flags.iter().any(|(flag, _)| *flag == "endpoints");
    Ok(has_endpoints.then_some(flags))
}

/// Returns the flags for k3s or RKE2, which run either etcd or kine. Returns `None` if this node
/// has the files of neither.
fn rancher(name: &str) -> Result<Option<Flags>, UsageError> {
    let server = format!("/var/lib/rancher/{name}/server");
    if exists(&format!("{server}/db/etcd/member"))? {
        let directory = format!("{server}/tls/etcd");
        return Ok(Some(local_member(&directory, "server-ca", "client")));
    }

    let socket = format!("{server}/kine.sock");
    Ok(exists(&socket)?.then(|| vec![("endpoints", format!("unix://{socket}"))]))
}
