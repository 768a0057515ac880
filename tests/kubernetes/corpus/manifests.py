"""Builds the manifests of a cluster, and the statuses that its kubelets would report."""

import random
import time
from typing import Any

from programs import MESH_INIT, MESH_PROXY, Cluster, Program

Object = dict[str, Any]
FIELDS = {
    "POD_NAME": "metadata.name",
    "POD_NAMESPACE": "metadata.namespace",
    "POD_IP": "status.podIP",
    "HOST_IP": "status.hostIP",
    "NODE_NAME": "spec.nodeName",
    "SERVICE_ACCOUNT": "spec.serviceAccountName",
}
KINDS = (
    ["Deployment"] * 6
    + ["StatefulSet"] * 5
    + ["DaemonSet", "Deployment"] * 2
    + ["Job"] * 3
)


def digest(rng: random.Random) -> str:
    return rng.randbytes(32).hex()


def moment(rng: random.Random) -> str:
    return time.strftime(
        "%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - rng.randrange(90))
    )


def some(rng: random.Random, choices: Object, share: float = 0.6) -> Object:
    return {key: value for key, value in choices.items() if rng.random() < share}


def variables(text: str, owner: str) -> list[Object]:
    """A variable without a value comes from a Secret, and `@` stands for the workload's name."""
    found: list[Object] = []
    for name, has_value, value in (it.partition("=") for it in text.split()):
        secret = {"secretKeyRef": {"name": f"{owner}-credentials", "key": name.lower()}}
        source = (
            {"value": value.replace("@", owner)} if has_value else {"valueFrom": secret}
        )
        found.append({"name": name, **source})
    return found


def container(
    rng: random.Random, cluster: Cluster, program: Program, owner: str
) -> Object:
    port = rng.choice([80, 3000, 5000, 7070, 8000, 8080, 8443, 9090]) + rng.randrange(3)
    fields = some(rng, FIELDS, 0.5).items()
    path = rng.choice(
        ["/healthz", "/health", "/ready", "/-/healthy", "/actuator/health", "/ping"]
    )
    check = rng.choice(
        [{"httpGet": {"path": path, "port": port}}] * 3
        + [
            {"tcpSocket": {"port": port}},
            {"exec": {"command": ["/bin/sh", "-c", f"check {path}"]}},
        ]
    )
    probe = {
        **check,
        "initialDelaySeconds": rng.randrange(30),
        "periodSeconds": rng.randrange(30),
    }
    security = {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "privileged": False,
        "readOnlyRootFilesystem": True,
        "runAsNonRoot": True,
        "runAsUser": rng.choice([1000, 1337, 65532, 65534]),
        "runAsGroup": 1000,
    }
    version = f"v{rng.randrange(9)}.{rng.randrange(40)}.{rng.randrange(20)}"
    return {
        "name": program.name,
        "image": f"{cluster.registry}/{program.name}:{version}",
        "args": program.args.split(),
        "env": [
            {"name": name, "valueFrom": {"fieldRef": {"fieldPath": at}}}
            for name, at in fields
        ]
        + variables(program.env, owner),
        "resources": {
            "requests": {"cpu": f"{rng.randrange(1, 20) * 50}m", "memory": "128Mi"},
            "limits": {"memory": f"{rng.randrange(1, 9)}Gi", **some(rng, {"cpu": "2"})},
        },
        **some(
            rng,
            {
                "ports": [{"name": f"http-{port}", "containerPort": port}],
                "livenessProbe": probe,
                "readinessProbe": probe,
                "securityContext": some(rng, security, 0.7),
            },
            0.8,
        ),
        **some(
            rng,
            {
                "startupProbe": probe,
                "envFrom": [{"configMapRef": {"name": f"{owner}-config"}}],
                "lifecycle": {"preStop": {"exec": {"command": ["sleep", "5"]}}},
            },
            0.25,
        ),
    }


def pod_template(rng: random.Random, cluster: Cluster, program: Program) -> Object:
    name, selector = (
        program.name,
        {"matchLabels": {"app.kubernetes.io/name": program.name}},
    )
    is_meshed = rng.random() < 0.6
    sidecars = [MESH_PROXY] * is_meshed + rng.sample(
        cluster.sidecars, rng.randint(1, 2)
    )
    main = container(rng, cluster, program, name)
    main["env"] += variables(cluster.shared_env, name)
    containers = [main] + [container(rng, cluster, it, name) for it in sidecars]
    init = container(rng, cluster, MESH_INIT, name)
    init = {key: init[key] for key in ("name", "image", "args", "resources")}
    labels_file = {"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}}
    token = {"audience": cluster.domain, "expirationSeconds": 43200, "path": "token"}
    volumes: Object = {
        "config": {"configMap": {"name": f"{name}-config"}},
        "certs": {"secret": {"secretName": f"{name}-tls"}},
        "tmp": {"emptyDir": {}},
        "cache": {"emptyDir": {"medium": "Memory", "sizeLimit": "64Mi"}},
        "data": {"persistentVolumeClaim": {"claimName": f"{name}-data"}},
        "logs": {"hostPath": {"path": "/var/log", "type": "Directory"}},
        "podinfo": {"downwardAPI": {"items": [labels_file]}},
        "token": {"projected": {"sources": [{"serviceAccountToken": token}]}},
    }
    volumes = some(rng, volumes)
    for it in containers:
        root = rng.choice(["/etc", "/var/lib", "/var/run", "/opt", "/mnt"])
        it["volumeMounts"] = [
            {
                "name": at,
                "mountPath": f"{root}/{it['name']}/{at}",
                **some(rng, {"readOnly": True}),
            }
            for at in some(rng, volumes)
        ]
    term = {"labelSelector": selector, "topologyKey": "kubernetes.io/hostname"}
    pool = {
        "key": f"{cluster.domain}/pool",
        "operator": "In",
        "values": ["general", name],
    }
    required = {"nodeSelectorTerms": [{"matchExpressions": [pool]}]}
    preferred = [{"weight": 100, "podAffinityTerm": term}]
    affinity = {
        "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required},
        "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": preferred
        },
    }
    spread: Object = {
        "maxSkew": 1,
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": selector,
    }
    options: Object = {
        "affinity": some(rng, affinity),
        "topologySpreadConstraints": [
            {**spread, "topologyKey": "topology.kubernetes.io/zone"}
        ],
        "tolerations": [{"key": "dedicated", "value": name, "effect": "NoSchedule"}],
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "imagePullSecrets": [{"name": "registry-credentials"}],
        "securityContext": {
            "fsGroup": 1000,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
    }
    labels = {
        "app.kubernetes.io/instance": f"{name}-{cluster.region}",
        "app.kubernetes.io/version": main["image"].split(":")[1],
        "app.kubernetes.io/component": rng.choice(
            ["server", "backend", "controller", "worker"]
        ),
        "app.kubernetes.io/part-of": cluster.domain.split(".")[0],
        "app.kubernetes.io/managed-by": cluster.manager,
        "helm.sh/chart": f"{name}-1.{rng.randrange(30)}.0",
        f"{cluster.domain}/team": rng.choice(cluster.namespaces),
        f"{cluster.domain}/cost-center": str(rng.randrange(10000)),
    }
    annotations = {
        "checksum/config": digest(rng),
        "prometheus.io/scrape": "true",
        "prometheus.io/port": "9090",
        "kubectl.kubernetes.io/default-container": name,
        "kubectl.kubernetes.io/restartedAt": moment(rng),
        "cluster-autoscaler.kubernetes.io/safe-to-evict": "true",
        f"{cluster.domain}/commit": digest(rng)[:40],
    }
    return {
        "metadata": {
            "labels": {**selector["matchLabels"], **some(rng, labels, 0.8)},
            "annotations": some(rng, annotations),
        },
        "spec": {
            "initContainers": [init] * is_meshed,
            "containers": containers,
            "volumes": [{"name": at, **source} for at, source in volumes.items()],
            **some(rng, options),
        },
    }


def workload(rng: random.Random, cluster: Cluster, number: int) -> list[Object]:
    """Returns a workload, its Service and its custom resource."""
    program, kind = cluster.workloads[number], KINDS[number]
    template, name = pod_template(rng, cluster, program), program.name
    selector = {"app.kubernetes.io/name": name}
    spec: Object = {"template": template}
    if kind == "Job":
        template["spec"]["restartPolicy"] = "Never"
    else:
        spec["selector"] = {"matchLabels": selector}
    if kind in ("Deployment", "StatefulSet"):
        spec["replicas"] = 3
    if kind == "StatefulSet":
        spec["podManagementPolicy"] = "Parallel"
    namespace = cluster.namespaces[number % len(cluster.namespaces)]
    metadata = {
        "name": name,
        "namespace": namespace,
        "labels": template["metadata"]["labels"],
    }
    release = {
        "source": {
            "repoURL": f"https://git.{cluster.domain}/{name}.git",
            "commit": digest(rng),
        },
        "values": {
            it["name"]: it.get("value", "") for it in variables(program.env, name)
        },
        "hosts": [f"{name}.{cluster.domain}", f"{name}.{namespace}.svc.cluster.local"],
    }
    service = {
        "selector": selector,
        "ports": [{"name": "http", "port": 80, "targetPort": 8080}],
    }
    group = "batch" if kind == "Job" else "apps"
    return [
        {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}
        for version, kind, spec in [
            (f"{group}/v1", kind, spec),
            ("v1", "Service", service),
            (f"{cluster.domain}/v1", "Release", release),
        ]
    ]


def release_definition(cluster: Cluster) -> Object:
    schema = {
        "openAPIV3Schema": {
            "type": "object",
            "x-kubernetes-preserve-unknown-fields": True,
        }
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"releases.{cluster.domain}"},
        "spec": {
            "group": cluster.domain,
            "scope": "Namespaced",
            "names": {"plural": "releases", "kind": "Release"},
            "versions": [
                {"name": "v1", "served": True, "storage": True, "schema": schema}
            ],
        },
    }


def node(rng: random.Random, cluster: Cluster) -> Object:
    name, zone = (
        cluster.node_name.format(*rng.randbytes(2)),
        f"{cluster.region}{rng.choice('abc')}",
    )
    labels = {
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/os": "linux",
        "beta.kubernetes.io/arch": "amd64",
        "beta.kubernetes.io/os": "linux",
        "kubernetes.io/hostname": name,
        "node.kubernetes.io/instance-type": f"standard-{rng.choice([8, 16, 32])}",
        "topology.kubernetes.io/region": cluster.region,
        "topology.kubernetes.io/zone": zone,
        f"{cluster.domain}/pool": "general",
    }
    conditions = [
        (
            "MemoryPressure",
            "False",
            "KubeletHasSufficientMemory",
            "has sufficient memory available",
        ),
        ("DiskPressure", "False", "KubeletHasNoDiskPressure", "has no disk pressure"),
        (
            "PIDPressure",
            "False",
            "KubeletHasSufficientPID",
            "has sufficient PID available",
        ),
        ("Ready", "True", "KubeletReady", "is posting ready status"),
    ]
    times = {"lastHeartbeatTime": moment(rng), "lastTransitionTime": moment(rng)}
    capacity = {
        "cpu": "16",
        "memory": "65842312Ki",
        "pods": "110",
        "ephemeral-storage": "98Gi",
    }
    images = [
        f"{cluster.registry}/{it.name}" for it in cluster.workloads + cluster.sidecars
    ]
    annotations = {"volumes.kubernetes.io/controller-managed-attach-detach": "true"}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels, "annotations": annotations},
        "spec": {"providerID": f"cloud:///{zone}/i-{digest(rng)[:17]}"},
        "status": {
            "capacity": capacity,
            "allocatable": capacity,
            "conditions": [
                {
                    "type": kind,
                    "status": status,
                    "reason": why,
                    "message": f"kubelet {text}",
                }
                | times
                for kind, status, why, text in conditions
            ],
            "addresses": [
                {
                    "type": "InternalIP",
                    "address": "10.0.{}.{}".format(*rng.randbytes(2)),
                },
                {"type": "Hostname", "address": name},
            ],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
            "nodeInfo": {
                **{
                    it: digest(rng)[:32] for it in ("machineID", "systemUUID", "bootID")
                },
                "kernelVersion": f"6.{rng.randrange(13)}.0",
                "osImage": "Linux",
                "containerRuntimeVersion": "containerd://2.1.4",
                "kubeletVersion": "v1.34.1",
                "operatingSystem": "linux",
                "architecture": "amd64",
            },
            "images": [
                {
                    "names": [f"{it}@sha256:{digest(rng)}", f"{it}:v1"],
                    "sizeBytes": 1 << 27,
                }
                for it in images
            ],
        },
    }


def pod_status(
    rng: random.Random, cluster: Cluster, pod: Object, is_ready: bool
) -> Object:
    """Returns the status of a pod whose containers are running or are being created."""

    def container_status(of: Object, is_init: bool) -> Object:
        mounts = [
            {key: it[key] for key in ("name", "mountPath", "readOnly") if key in it}
            for it in of.get("volumeMounts", [])
        ]
        status: Object = {
            "name": of["name"],
            "image": of["image"],
            "volumeMounts": mounts,
        }
        if not is_ready:
            return {**status, "state": {"waiting": {"reason": "PodInitializing"}}}
        ids, start = (
            {"containerID": f"containerd://{digest(rng)}"},
            {"startedAt": moment(rng)},
        )
        ended = {
            "exitCode": 0,
            "reason": "Completed",
            "finishedAt": moment(rng),
            **start,
            **ids,
        }
        image = digest(random.Random(of["image"]))
        return {
            **status,
            **ids,
            "state": {"terminated": ended} if is_init else {"running": start},
            "ready": True,
            "started": not is_init,
            "imageID": f"{of['image'].split(':')[0]}@sha256:{image}",
            "resources": of["resources"],
            "allocatedResources": of["resources"]["requests"],
        }

    kinds = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"]
    address = "{}.{}.{}".format(cluster.pod_network, *rng.randbytes(2))
    host, spec = (
        "10.0.{}.{}".format(*random.Random(pod["spec"]["nodeName"]).randbytes(2)),
        pod["spec"],
    )
    return {
        "phase": "Running" if is_ready else "Pending",
        "conditions": [
            {"type": it, "status": str(is_ready), "lastTransitionTime": moment(rng)}
            for it in kinds
        ],
        "hostIP": host,
        "hostIPs": [{"ip": host}],
        **({"podIP": address, "podIPs": [{"ip": address}]} if is_ready else {}),
        "startTime": pod["metadata"]["creationTimestamp"],
        "initContainerStatuses": [
            container_status(it, True) for it in spec.get("initContainers", [])
        ],
        "containerStatuses": [container_status(it, False) for it in spec["containers"]],
    }
