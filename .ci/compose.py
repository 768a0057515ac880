"""Runs the files in deploy/compose without a container engine, and writes and reads through them.

Each service is a process with its own network namespace, host names and volumes. The programs come
from the PATH instead of an image. `.ci/check-deploy` runs this script as root, in namespaces that
discard its mounts, links and processes.
"""

import base64
import ipaddress
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

DEPLOY = Path("deploy")
TIMEOUT_SECONDS = 60
# The user in the Dockerfile.
USER = 10001


def ip(arguments: str) -> None:
    subprocess.run(["ip", *arguments.split()], check=True)


def wait_until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.2)


def http(url: str, body: bytes | None = None, method: str | None = None) -> bytes:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    request = urllib.request.Request(url, body, method=method)
    with direct.open(request, timeout=TIMEOUT_SECONDS) as response:
        return bytes(response.read())


def is_open(address: str, port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex((address, port)) == 0


class Project:
    """The services of one compose file."""

    def __init__(self, name: str, directory: Path) -> None:
        file = DEPLOY / "compose" / f"{name}.yaml"
        command = ["docker-compose", "--file", str(file), "config", "--format", "json"]
        config = json.loads(subprocess.check_output(command).replace(b"$$", b"$"))
        self.directory = directory
        self.services: dict[str, Any] = config["services"]
        self.networks: dict[str, Any] = config["networks"]
        self.addresses: dict[str, dict[str, str]] = {it: {} for it in self.services}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        for service in self.services:
            ip(f"netns add {service}")
            ip(f"-n {service} link set lo up")
        for number, network in enumerate(self.networks):
            self.connect(network, f"10.238.{number}.0/24")

    def connect(self, network: str, default_subnet: str) -> None:
        """Creates a network and attaches its services."""
        pools = self.networks[network].get("ipam", {}).get("config")
        subnet = ipaddress.ip_network(pools[0]["subnet"] if pools else default_subnet)
        ip(f"link add br-{network} up type bridge")
        ip(f"address add {subnet[1]}/{subnet.prefixlen} dev br-{network}")
        for number, (name, service) in enumerate(self.services.items(), 100):
            if network not in service["networks"]:
                continue
            fixed = (service["networks"][network] or {}).get("ipv4_address")
            address = self.addresses[name][network] = fixed or str(subnet[number])
            link = f"{network}{number}"
            ip(
                f"link add {link} up master br-{network} type veth peer {link} netns {name}"
            )
            ip(f"-n {name} address add {address}/{subnet.prefixlen} dev {link}")
            ip(f"-n {name} link set {link} up")

    def remove(self) -> None:
        """Stops the services and deletes their networks."""
        self.stop()
        for number, (name, networks) in enumerate(self.addresses.items(), 100):
            for network in networks:
                ip(f"link delete {network}{number}")
            ip(f"netns delete {name}")
        for network in self.networks:
            ip(f"link delete br-{network}")

    def inside(self, name: str, command: list[str]) -> list[str]:
        """Returns a command line that runs `command` as if in the container of a service."""
        service = self.services[name]
        hosts = self.directory / f"{name}.hosts"
        hosts.write_text(
            "".join(
                f"{address} {other}\n"
                for other, addresses in self.addresses.items()
                for network, address in addresses.items()
                if network in service["networks"]
            )
        )
        steps = [
            ["mount", "--bind", str(hosts), "/etc/hosts"],
            ["mount", "-t", "tmpfs", "none", "/var"],
        ]
        for volume in service.get("volumes", []):
            source = self.directory / volume["source"]
            source.mkdir(0o700, exist_ok=True)
            os.chown(source, USER, USER)
            steps.append(["mount", "--bind", "--mkdir", str(source), volume["target"]])
        steps += [["mount", "-t", "tmpfs", "none", "/tmp"], ["cd", "/"]]
        inherited = {it: os.environ.get(it, "") for it in ("PATH", "LD_LIBRARY_PATH")}
        variables = [
            f"{k}={v}" for k, v in (inherited | service.get("environment", {})).items()
        ]
        user = USER if "build" in service else 0
        as_user = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
        steps.append(["exec", *as_user, "env", "-i", *variables, *command])
        return [
            "ip",
            "netns",
            "exec",
            name,
            "sh",
            "-c",
            " && ".join(map(shlex.join, steps)),
        ]

    def run(self, name: str, command: list[str]) -> bytes | None:
        """Runs a command beside a service, and returns its output if it succeeds."""
        done = subprocess.run(
            self.inside(name, command), capture_output=True, check=False
        )
        return done.stdout if done.returncode == 0 else None

    def start(self, name: str) -> None:
        """Starts a service once its dependencies are ready."""
        if name in self.processes:
            return
        service = self.services[name]
        for other, dependency in service.get("depends_on", {}).items():
            self.start(other)
            if dependency["condition"] == "service_completed_successfully":
                assert self.processes[other].wait(2 * TIMEOUT_SECONDS) == 0, (
                    f"{other} failed"
                )
            self.wait_healthy(other)
        command = (service.get("entrypoint") or ["kvtool"]) + service["command"]
        self.processes[name] = subprocess.Popen(self.inside(name, command))

    def wait_healthy(self, name: str) -> None:
        if check := self.services[name].get("healthcheck"):
            wait_until(name, lambda: self.run(name, check["test"][1:]) is not None)

    def up(self) -> list[str]:
        """Starts all services and returns the URLs behind their published ports."""
        for name in self.services:
            self.start(name)
        urls = []
        for name, service in self.services.items():
            self.wait_healthy(name)
            urls += [
                self.published(name, port["target"])
                for port in service.get("ports", [])
            ]
        return urls

    def published(self, name: str, port: int) -> str:
        """Waits for a published port, which must be on a network that is not internal."""
        addresses = self.addresses[name].items()
        [address] = [
            it
            for network, it in addresses
            if not self.networks[network].get("internal")
        ]
        wait_until(f"port {port} of {name}", lambda: is_open(address, port))
        assert not is_open(address, 2380), f"the peer port of {name} is exposed"
        return f"http://{address}:{port}"

    def stop(self) -> None:
        for process in self.processes.values():
            process.terminate()
        while self.processes:
            self.processes.popitem()[1].wait(TIMEOUT_SECONDS)


def check_etcd_api(project: Project) -> None:
    """Checks that every server returns the writes of all servers, also after a restart."""
    urls = project.up()
    keys = [base64.b64encode(url.encode()).decode() for url in urls]
    for url, key in zip(urls, keys):
        http(f"{url}/v3/kv/put", json.dumps({"key": key}).encode())
    project.stop()
    for url in project.up():
        found = json.loads(
            http(f"{url}/v3/kv/range", b'{"key": "AA==", "range_end": "AA=="}')
        )
        assert {pair["key"] for pair in found["kvs"]} == set(keys), found


def check_rest_api(project: Project) -> None:
    """Checks that the balancer spreads keys over both groups, and that they persist."""
    [url] = project.up()
    wait_until("both groups", lambda: len(configuration(project)["groups"]) == 2)
    values = {f"key{number}": str(number).encode() * 500_000 for number in range(6)}
    for key, value in values.items():
        http(f"{url}/v1/kv/{key}", value, "PUT")
    wait_until("the balancer", lambda: len(owners(project)) == 2)
    project.stop()
    project.up()
    for key, value in values.items():
        assert http(f"{url}/v1/kv/{key}") == value


def configuration(project: Project) -> Any:
    listed = project.run("gateway", ["kvtool", "shard", "list", "--output", "json"])
    return json.loads(listed) if listed else {"groups": {}, "partitions": []}


def owners(project: Project) -> set[str]:
    return {partition["group"] for partition in configuration(project)["partitions"]}


def check_metrics(project: Project) -> None:
    """Checks that a cluster reports every metric that the dashboard and the alerts use."""
    monitoring = DEPLOY / "monitoring"
    panels = json.loads((monitoring / "dashboard.json").read_text())["panels"]
    queries = [target["expr"] for panel in panels for target in panel["targets"]]
    queries += re.findall(r"expr: (.*)", (monitoring / "alerts.yaml").read_text())
    # Without selectors, ranges, groupings, operators and functions, only metric names remain.
    syntax = r"\{.*?\}|\[.*?\]|\w+ (by|ignoring) \(.*?\)|\w+\("
    text = re.sub(syntax, " ", "\n".join(queries))
    wanted = set(re.findall(r"\b[a-z_]\w*", text)) - {"up", "bool"}
    # This cluster has neither TLS nor tenants. The integration tests check these two.
    wanted -= {"kvtool_certificate_expiry_timestamp_seconds", "kvtool_instance_alarm"}
    # They also check the metrics of FoundationDB.
    wanted = {name for name in wanted if not name.startswith("kvtool_fdb_")}
    url = project.up()[0]

    def missing() -> set[str]:
        names = wanted - set(
            re.findall(r"^\w+", http(f"{url}/metrics").decode(), re.MULTILINE)
        )
        print(f"{len(wanted)} metrics are used; missing: {sorted(names)}", flush=True)
        return names

    wait_until("the metrics", lambda: not missing())


def main() -> None:
    checks = {
        "single": [check_etcd_api],
        "cluster": [check_etcd_api, check_metrics],
        "sharded": [check_rest_api],
        "foundationdb": [check_etcd_api],
    }
    for name in sorted(file.stem for file in (DEPLOY / "compose").iterdir()):
        with tempfile.TemporaryDirectory() as directory:
            project = Project(name, Path(directory))
            try:
                if name == "foundationdb" and not shutil.which("fdbserver"):
                    print(
                        "SKIP running foundationdb.yaml: fdbserver is not on the PATH"
                    )
                    continue
                for check in checks[name]:
                    check(project)
                print(f"NOTE {name}.yaml serves writes and reads", flush=True)
            finally:
                project.remove()


if __name__ == "__main__":
    main()
