"""Lets a real API server store the objects of an invented cluster, and saves each stored value.

Usage: run.py training|held-out DIRECTORY

The PATH must have kvtool, kube-apiserver, kube-controller-manager and openssl. The controllers create
the pods, endpoint slices and events, and this script acts as the scheduler and the kubelets. Each
value becomes the file DIRECTORY/RESOURCE/NAME.REVISION. tests/README.md says what uses them.
"""

import base64
import json
import random
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import manifests
from manifests import Object
from programs import HELD_OUT, TRAINING, Cluster

NODES = 4
TIMEOUT_SECONDS = 180
RESOURCES = [
    "pods",
    "minions",
    "leases",
    "events",
    "endpointslices",
    "services",
    "deployments",
    "replicasets",
    "statefulsets",
    "daemonsets",
    "jobs",
]


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def wait_for(condition: Callable[[], object]) -> None:
    deadline, cause = time.monotonic() + TIMEOUT_SECONDS, None
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError as error:
            cause = error
        time.sleep(0.5)
    raise TimeoutError(
        "the control plane has not reached the expected state"
    ) from cause


class ControlPlane:
    """kvtool, an API server and a controller manager on loopback."""

    def __init__(self, stack: ExitStack) -> None:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        port = free_port()
        self.store, self.api = (
            f"http://127.0.0.1:{free_port()}",
            f"https://127.0.0.1:{port}",
        )
        # The API server makes up its own certificate.
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE

        def start(command: str) -> None:
            process = subprocess.Popen(
                command.split(), cwd=work, stderr=subprocess.DEVNULL
            )
            stack.callback(process.wait)
            stack.callback(process.kill)

        subprocess.run(
            ["openssl", "genrsa", "-out", "key", "2048"], cwd=work, check=True
        )
        (work / "tokens").write_text("token,admin,admin,system:masters\n")
        server = {"server": self.api, "insecure-skip-tls-verify": True}
        config = {
            "current-context": "it",
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
            "clusters": [{"name": "it", "cluster": server}],
            "users": [{"name": "it", "user": {"token": "token"}}],
        }
        (work / "config").write_text(json.dumps(config))
        start(f"kvtool serve --store memory --listen-client-urls {self.store}")
        start(
            f"kube-apiserver --etcd-servers {self.store} --secure-port {port} --cert-dir certs "
            "--bind-address 127.0.0.1 --advertise-address 192.0.2.1 --token-auth-file tokens "
            "--service-cluster-ip-range 10.96.0.0/16 --service-account-issuer corpus "
            "--service-account-key-file key --service-account-signing-key-file key"
        )
        wait_for(lambda: self.call("GET", "/api/v1/namespaces/default"))
        start(
            "kube-controller-manager --kubeconfig config --secure-port 0 --leader-elect=false "
            "--kube-api-qps 500 --kube-api-burst 500 --controllers *,-node-lifecycle-controller"
        )

    def call(
        self, method: str, path: str, body: object = None, kind: str = "json"
    ) -> Any:
        headers = {
            "Authorization": "Bearer token",
            "Content-Type": f"application/{kind}",
        }
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.api + path, data, headers, method=method)
        with urllib.request.urlopen(request, context=self.tls) as response:
            return json.load(response)

    def create(self, manager: str, it: Object) -> Any:
        root = "api" if it["apiVersion"] == "v1" else "apis"
        namespace = it["metadata"].get("namespace")
        scope = f"/namespaces/{namespace}" if namespace else ""
        path = f"/{root}/{it['apiVersion']}{scope}/{it['kind'].lower()}s?fieldManager={manager}"
        return self.call("POST", path, it)

    def pods(self) -> list[Object]:
        return list(self.call("GET", "/api/v1/pods")["items"])

    def save(self, cluster: Cluster, directory: Path) -> None:
        """Saves the values that are stored at present."""
        ends = {"key": b"/registry/", "range_end": b"/registry0"}
        body = json.dumps(
            {name: base64.b64encode(it).decode() for name, it in ends.items()}
        )
        with urllib.request.urlopen(
            f"{self.store}/v3/kv/range", body.encode()
        ) as response:
            pairs = json.load(response)["kvs"]
        for pair in pairs:
            _, _, resource, *_, name = base64.b64decode(pair["key"]).decode().split("/")
            if resource == cluster.domain or resource in RESOURCES:
                folder = directory / (
                    "releases" if resource == cluster.domain else resource
                )
                folder.mkdir(parents=True, exist_ok=True)
                file = folder / f"{name}.{pair['mod_revision']}"
                file.write_bytes(base64.b64decode(pair["value"]))


def add_node(plane: ControlPlane, rng: random.Random, cluster: Cluster) -> str:
    node = plane.create("kubelet", manifests.node(rng, cluster))["metadata"]
    name = str(node["name"])
    plane.call(
        "PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": None}}, "merge-patch+json"
    )
    owner = {"apiVersion": "v1", "kind": "Node", "name": name, "uid": node["uid"]}
    renewed = manifests.moment(rng).replace("Z", ".123456Z")
    lease = {
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {
            "name": name,
            "namespace": "kube-node-lease",
            "ownerReferences": [owner],
        },
        "spec": {
            "holderIdentity": name,
            "leaseDurationSeconds": 40,
            "renewTime": renewed,
        },
    }
    plane.create("kubelet", lease)
    return name


def pack(directory: Path) -> None:
    """Writes the values that `kvtool bench` needs, each after its resource's number and its size."""
    with (directory / "samples").open("wb") as samples:
        for number, resource in enumerate(["leases", "minions", "pods", "events"]):
            for file in sorted((directory / resource).iterdir()):
                value = file.read_bytes()
                samples.write(bytes([number]) + len(value).to_bytes(4, "big") + value)


def main(cluster: Cluster, directory: Path) -> None:
    rng = random.Random(cluster.domain)
    with ExitStack() as stack:
        plane = ControlPlane(stack)
        plane.create(cluster.manager, manifests.release_definition(cluster))
        nodes = [add_node(plane, rng, cluster) for _ in range(NODES)]
        for name in set(cluster.namespaces) - {"default"}:
            namespace = {
                "apiVersion": "v1",
                "kind": "Namespace",
                "metadata": {"name": name},
            }
            plane.create(cluster.manager, namespace)
        wait_for(lambda: plane.call("GET", f"/apis/{cluster.domain}/v1/releases"))
        for number in range(len(cluster.workloads)):
            for it in manifests.workload(rng, cluster, number):
                plane.create(cluster.manager, it)
        count = sum(
            {"Job": 1, "DaemonSet": NODES}.get(kind, 3) for kind in manifests.KINDS
        )
        wait_for(lambda: len(plane.pods()) == count)
        plane.save(cluster, directory)
        for pod in plane.pods():
            metadata = {key: pod["metadata"][key] for key in ("name", "namespace")}
            # A DaemonSet's pod names its node in its affinity.
            named = [it for it in nodes if it in json.dumps(pod["spec"])]
            target = {"kind": "Node", "name": rng.choice(named or nodes)}
            binding = {
                "apiVersion": "v1",
                "kind": "Binding",
                "metadata": metadata,
                "target": target,
            }
            plane.create("kube-scheduler", binding)
        for is_ready in (False, True):
            for pod in plane.pods():
                path = "/api/v1/namespaces/{namespace}/pods/{name}".format(
                    **pod["metadata"]
                )
                status = {"status": manifests.pod_status(rng, cluster, pod, is_ready)}
                path += "/status?fieldManager=kubelet"
                plane.call("PATCH", path, status, "strategic-merge-patch+json")
            # The controllers update the endpoint slices and the workloads' statuses meanwhile.
            time.sleep(5)
            plane.save(cluster, directory)
    pack(directory)


if __name__ == "__main__":
    clusters = {"training": TRAINING, "held-out": HELD_OUT}
    if len(sys.argv) != 3 or sys.argv[1] not in clusters:
        sys.exit(__doc__)
    main(clusters[sys.argv[1]], Path(sys.argv[2]))
