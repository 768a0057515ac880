//! kubeadm builds a three-node cluster with kvtool as its etcd, each node started with the command
//! from its manifest. It then renews certificates, changes a manifest and removes a node.
//!
//! Everything except the kubelets and their containers is real. kubeadm runs phase by phase, and
//! the `node` module does the kubelet's work in between.

use super::node::{Node, Nodes, Pod, printed};
use super::{apiserver, called};
use crate::support::server::Server;
use crate::support::wait::eventually;
use crate::support::{note, skip};
use serde_json::json;
use std::process::{Child, Command, Stdio};
use std::time::Instant;

/// The methods that kubeadm calls in addition to the API server's. It also calls `MemberRemove`,
/// but possibly on the removed member, whose metrics are then lost.
const MEMBERSHIP: [&str; 3] = [
    "Cluster/MemberAdd",
    "Cluster/MemberList",
    "Cluster/MemberPromote",
];
/// Secrets for joining nodes. Any values in these formats work.
const TOKEN: &str = "0a1b2c.0123456789abcdef";
const CERTIFICATE_KEY: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
/// The quota that the upgrade sets.
const QUOTA: &str = "3000000000";
/// etcd's metrics URL in the manifest.
const METRICS: &str = "http://127.0.0.1:2381";

/// Returns whether a program is on `PATH` and runs successfully with `arguments`.
fn runs(program: &str, arguments: &[&str]) -> bool {
    let asked = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .output();
    asked.is_ok_and(|output| output.status.success())
}

/// Returns a version such as `v1.37.2`.
fn kubeadm_version() -> String {
    let asked = Command::new("kubeadm")
        .args(["version", "-o=short"])
        .output();
    String::from_utf8_lossy(&asked.unwrap().stdout)
        .trim()
        .to_owned()
}

/// Returns the configuration of the first node and the cluster. The version is pinned because
/// kubeadm would otherwise look it up online.
fn cluster(node: &Node, etcd: &str) -> String {
    let (name, address) = (&node.name, node.address);
    let version = kubeadm_version();
    format!(
        "apiVersion: kubeadm.k8s.io/v1beta4\n\
         kind: InitConfiguration\n\
         nodeRegistration: {{name: {name}, criSocket: 'unix:///none'}}\n\
         localAPIEndpoint: {{advertiseAddress: {address}}}\n\
         bootstrapTokens: [{{token: {TOKEN}}}]\n\
         certificateKey: '{CERTIFICATE_KEY}'\n\
         ---\n\
         apiVersion: kubeadm.k8s.io/v1beta4\n\
         kind: ClusterConfiguration\n\
         kubernetesVersion: {version}\n\
         controlPlaneEndpoint: '{address}:6443'\n\
         etcd: {{local: {{{etcd}}}}}\n"
    )
}

/// Returns the configuration of a joining node.
fn joining(node: &Node) -> String {
    let (name, address) = (&node.name, node.address);
    format!(
        "apiVersion: kubeadm.k8s.io/v1beta4\n\
         kind: JoinConfiguration\n\
         nodeRegistration: {{name: {name}, criSocket: 'unix:///none'}}\n\
         discovery: {{file: {{kubeConfigPath: /etc/info.conf}}, tlsBootstrapToken: {TOKEN}}}\n\
         controlPlane:\n  \
           localAPIEndpoint: {{advertiseAddress: {address}}}\n  \
           certificateKey: '{CERTIFICATE_KEY}'\n"
    )
}

#[tokio::test]
async fn a_real_kubeadm_takes_kvtool_for_etcd() {
    const TEST: &str = "a_real_kubeadm_takes_kvtool_for_etcd";
    if apiserver::find().is_none() {
        return skip(TEST, "there is no kube-apiserver");
    }
    if !runs("kubeadm", &["version"]) || !runs("kubectl", &["version", "--client"]) {
        return skip(TEST, "there is no kubeadm, or no kubectl");
    }
    let version = kubeadm_version();
    // With kubeadm 1.34, the upgrade in this test writes no new manifest for etcd.
    let minor = version.split('.').nth(1).and_then(|it| it.parse().ok());
    if minor < Some(37) {
        return skip(TEST, &format!("it needs kubeadm 1.37, not {version}"));
    }
    let Some(nodes) = Nodes::make(TEST) else {
        return;
    };
    let began = Instant::now();
    let stage = |name: &str| {
        let after = began.elapsed().as_secs_f64();
        note(TEST, &format!("{name} after {after:.1} s"));
    };
    let first = nodes.first();
    let (mut first_etcd, _api) = init_cluster(first).await;
    stage("a cluster of one");
    let mut others = Vec::new();
    for node in nodes.others() {
        others.push(join(first, node).await);
        stage(&format!("{} has joined", node.name));
    }
    let last = nodes.others().last().expect("three nodes");
    let mut etcd = others.pop().expect("its etcd");
    let second = &nodes.others()[0];
    both_serve_the_same(first, second).await;
    stage("an apiserver on a node that joined");
    renew(last, &etcd).await;
    etcd = upgrade(first, last, etcd).await;
    stage("upgraded");
    assert_membership_calls(&[first, second, last]);
    remove(first, last, etcd).await;
    stage("removed");
    assert!(first_etcd.terminate().success());
}

/// Asserts that each membership method was called on at least one of the nodes.
fn assert_membership_calls(nodes: &[&Node]) {
    let page = |node: &&Node| node.get(METRICS, "/metrics").expect("metrics");
    let calls: Vec<String> = nodes.iter().flat_map(|node| called(&page(node))).collect();
    for method in MEMBERSHIP {
        let call = format!("{method}=");
        let is_called = calls.iter().any(|called| called.starts_with(&call));
        assert!(is_called, "{method} was not called: {calls:?}");
    }
}

/// Runs `kubeadm init` on the first node and returns its etcd and API server.
async fn init_cluster(node: &Node) -> (Server, Server) {
    let config = node.write("kubeadm.yaml", &cluster(node, ""));
    let init = |phase: &str| node.run(&format!("kubeadm init phase {phase} --config={config}"));
    init("certs all");
    init("kubeconfig all");
    init("etcd local");
    init("control-plane all");
    let pod = node.pod("etcd").expect("a manifest");
    let etcd = node.start(&pod);
    node.wait_up(&pod).await;
    let api = node.pod("kube-apiserver").expect("a manifest");
    let apiserver = node.start(&api);
    node.wait_up(&api).await;
    init("upload-config all");
    init("upload-certs --upload-certs");
    init("bootstrap-token");
    init("addon all");
    register(node, node);
    init("mark-control-plane");
    announce_all(node, node);
    (etcd, apiserver)
}

/// Creates the Node object, as a kubelet does at startup.
fn register(first: &Node, node: &Node) {
    let object = json!({
        "apiVersion": "v1", "kind": "Node",
        "metadata": {"name": node.name, "labels": {"kubernetes.io/hostname": node.name}},
    });
    first.kubectl("create --validate=false", &object);
}

/// Creates mirror pods for all static pods of a node. kubeadm requires them even if they are not
/// running.
fn announce_all(first: &Node, node: &Node) {
    for component in [
        "etcd",
        "kube-apiserver",
        "kube-controller-manager",
        "kube-scheduler",
    ] {
        node.announce(&node.pod(component).expect("a manifest"), first);
    }
}

/// Runs `kubeadm join --control-plane`, which adds a learner and promotes it.
async fn join(first: &Node, node: &Node) -> Server {
    let cluster_info = "kubectl --namespace=kube-public get configmap cluster-info \
                        --output=jsonpath={.data.kubeconfig}";
    node.write("info.conf", &first.run(cluster_info));
    let config = node.write("kubeadm.yaml", &joining(node));
    let join = |phase: &str| format!("kubeadm join phase {phase} --config={config}");
    node.run(&join("control-plane-prepare all"));
    let joins = begin(node, &join("etcd-join"));
    let written = async || node.pod("etcd").is_some();
    eventually("kubeadm has written a manifest", written).await;
    let pod = node.pod("etcd").expect("a manifest");
    assert_eq!(pod.flag("initial-cluster-state"), Some("existing"));
    let etcd = node.start(&pod);
    end("etcd-join", joins);
    node.wait_up(&pod).await;
    let voters = node.voters();
    assert!(voters.contains(&node.name), "{voters:?}");
    assert_eq!(voters, first.voters());
    register(first, node);
    node.run(&join("control-plane-join mark-control-plane"));
    announce_all(first, node);
    etcd
}

/// Starts a kubeadm command that waits for the kubelet.
fn begin(node: &Node, line: &str) -> Child {
    let mut words = line.split_whitespace();
    let mut command = node.command(words.next().expect("a program"));
    let piped = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    piped.args(words).spawn().expect("starts")
}

/// Waits for the command to succeed and returns its output.
#[track_caller]
fn end(what: &str, begun: Child) -> String {
    printed(what, &begun.wait_with_output().expect("an end"))
}

/// Asserts that a joined node's API server returns what was written through the first.
async fn both_serve_the_same(first: &Node, node: &Node) {
    let pod = node.pod("kube-apiserver").expect("a manifest");
    let mut apiserver = node.start(&pod);
    node.wait_up(&pod).await;
    first.run("kubectl create configmap one --from-literal=key=value");
    let server = format!("--server=https://{}:6443", node.address);
    let read = "get configmap one --output=jsonpath={.data.key}";
    assert_eq!(node.run(&format!("kubectl {server} {read}")), "value");
    assert!(apiserver.terminate().success());
}

/// Renews the certificates with kubeadm and waits until the running server reloads them.
async fn renew(node: &Node, etcd: &Server) {
    let expires = node.run("kubeadm certs check-expiration");
    for certificate in ["etcd-server", "etcd-peer"] {
        assert!(expires.contains(certificate), "{expires}");
        node.run(&format!("kubeadm certs renew {certificate}"));
    }
    let is_read = async || {
        node.voters();
        etcd.logged("reloaded changed certificates") > 0
    };
    eventually("the certificates are read again", is_read).await;
}

/// Runs `kubeadm upgrade node`, which writes a new manifest, waits for the member to restart with
/// it, and rolls back if the cluster is then unhealthy.
async fn upgrade(first: &Node, node: &Node, mut etcd: Server) -> Server {
    let quota = format!("extraArgs: [{{name: quota-backend-bytes, value: '{QUOTA}'}}]");
    let config = first.write("upgrade.yaml", &cluster(first, &quota));
    first.run(&format!(
        "kubeadm init phase upload-config kubeadm --config={config}"
    ));
    let upgrades = begin(node, "kubeadm upgrade node phase control-plane");
    let new = |pod: &Pod| pod.flag("quota-backend-bytes") == Some(QUOTA);
    let written = async || node.pod("etcd").is_some_and(|pod| new(&pod));
    eventually("kubeadm has written another manifest", written).await;
    let pod = node.pod("etcd").expect("a manifest");
    // The manifest is one for an initial member, but the existing data directory takes precedence.
    assert_eq!(pod.flag("initial-cluster-state"), None);
    assert!(etcd.terminate().success());
    let etcd = node.start(&pod);
    node.wait_up(&pod).await;
    node.announce(&pod, first);
    end("upgrade", upgrades);
    assert_eq!(node.voters(), first.voters());
    let stays = node.pod("etcd").is_some_and(|pod| new(&pod));
    assert!(stays, "kubeadm rolled back its manifest");
    etcd
}

/// Runs `kubeadm reset`, which removes the member and empties its directory. The server then exits
/// on its own.
async fn remove(first: &Node, node: &Node, mut etcd: Server) {
    let data = node.path("/var/lib/etcd");
    let entries = || std::fs::read_dir(&data).expect("a directory").count();
    assert_ne!(entries(), 0);
    node.run("kubeadm reset phase remove-etcd-member");
    assert!(etcd.wait_exit().success());
    assert_eq!(entries(), 0);
    let voters = first.voters();
    assert_eq!(voters.len(), 2);
    assert!(!voters.contains(&node.name), "{voters:?}");
    first.run("kubectl create configmap two --from-literal=key=value");
}
