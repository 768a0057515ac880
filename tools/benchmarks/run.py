"""One run of a workload on one store: its servers, and `kvtool bench` against them."""

import asyncio
import json
import os
import re
import subprocess
import sys
import time
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from degraded.cluster import Cluster, client_port, run, url
from degraded.json_client import FAILURES, Client, until_success

Result = dict[str, Any]
FDB_ADDRESS = "127.0.0.1:4500"
METRICS_PORT = 2378
# A command counts as hung if it takes this much longer than its load should.
SETUP_SECONDS_MAX = 150


def version(program: Path | str) -> str:
    """Returns a name and a number, such as `etcd 3.7.5`, and the commit of a kvtool."""
    text = subprocess.check_output([program, "--version"], text=True)
    numbers = re.findall(r"\d+\.\d+\.\d+(?: \([0-9a-f]+(?:-dirty)?\))?", text)
    return " ".join([text.split()[0], *numbers[:1]])


def proc_field(file: str, name: str) -> str:
    text = Path("/proc", file).read_text()
    found = re.search(rf"^{name}\s*:\s*(.*?)( kB)?$", text, re.MULTILINE)
    return found[1] if found else "unknown"


def describe_machine() -> str:
    cores, model = len(os.sched_getaffinity(0)), proc_field("cpuinfo", "model name")
    memory = int(proc_field("meminfo", "MemTotal")) >> 20
    return f"{cores} cores ({model.replace('(R)', '')}) and {memory} GiB of memory"


def duration(seconds: float) -> str:
    return f"{seconds:.0f}s" if seconds % 1 == 0 else f"{seconds * 1000:.0f}ms"


@dataclass
class Run:
    cluster: Cluster
    store: str
    server: Path
    kvtool: Path
    scale: float
    size: float
    versions: list[str] = field(default_factory=list)
    commands: list[str] = field(default_factory=list)
    tls_flags: list[str] = field(default_factory=list)

    def time(self, seconds: float) -> str:
        return duration(seconds * self.scale)

    def count(self, number: int, least: int = 1) -> int:
        return max(least, round(number * self.size))

    async def start_single(self) -> None:
        if self.store != "fdb":
            return await self.cluster.start(self.server, size=1)
        root = self.cluster.root
        file = root / "fdb.cluster"
        file.write_text(f"bench:bench@{FDB_ADDRESS}\n")
        flags = ["-C", file, "-p", FDB_ADDRESS, "-d", root / "fdb", "-L", root]
        self.cluster.spawn("fdbserver", "fdbserver", *flags)
        run("fdbcli", "-C", file, "--timeout", 60, "--exec", "configure new single ssd")
        self.versions.append(version("fdbserver"))
        self.cluster.add_server(
            self.server,
            "serve",
            "--store=fdb",
            f"--fdb-cluster-file={file}",
            f"--listen-client-urls={url(client_port(0))}",
        )
        await self.cluster.ready()

    def raw_commit_micros(self, seconds: float) -> float:
        """Returns the median time of one client's commits to FoundationDB."""
        script = Path(__file__).with_name("raw_commits.py")
        arguments = [str(self.cluster.root / "fdb.cluster"), str(seconds * self.scale)]
        output = subprocess.check_output(
            [sys.executable, script, *arguments],
            timeout=seconds * self.scale + SETUP_SECONDS_MAX,
        )
        return float(output)

    def certificate(self, name: str, *flags: object) -> tuple[Path, Path]:
        pem, key = self.cluster.root / f"{name}.pem", self.cluster.root / f"{name}.key"
        request = f"req -x509 -newkey rsa:2048 -nodes -subj /CN={name}"
        run("openssl", *request.split(), "-keyout", key, "-out", pem, *flags)
        return pem, key

    async def start_tenants(self, count: int) -> None:
        """Starts one kvtool for all tenants, or one etcd for each."""
        if self.store == "etcd":
            await asyncio.gather(
                *(self.cluster.start(self.server, size=1) for _ in range(count))
            )
            return
        ca, ca_key = self.certificate("ca")
        pem, key = self.certificate(
            "operator",
            f"-CA={ca}",
            f"-CAkey={ca_key}",
            "-addext=basicConstraints=CA:FALSE",
            "-addext=subjectAltName=IP:127.0.0.1",
        )
        self.tls_flags = [f"--cacert={ca}", f"--cert={pem}", f"--key={key}"]
        self.cluster.add_server(
            self.server,
            "serve",
            f"--data-dir={self.cluster.disk(0)}",
            "--instance-from=client-cert",
            "--instances-operators=operator",
            f"--cert-file={pem}",
            f"--key-file={key}",
            f"--trusted-ca-file={ca}",
            f"--listen-client-urls=https://127.0.0.1:{client_port(0)}",
            f"--listen-metrics-urls={url(METRICS_PORT)}",
        )
        await until_success(Client(METRICS_PORT), "GET", "/health", None)

    def proportional_memory(self) -> int:
        """Returns the servers' resident bytes, in which a shared page counts once."""
        files = (f"{server.pid}/smaps_rollup" for server in self.cluster.servers)
        return sum(int(proc_field(file, "Pss")) << 10 for file in files)

    async def bench(
        self, arguments: str, seconds: float = 0, storage: bool = False
    ) -> Result:
        """Runs `kvtool bench`. Failed requests are part of the result, and no error."""
        endpoints = self.cluster.endpoints()
        if self.tls_flags:
            endpoints = endpoints.replace("http:", "https:")
        flags = [f"--endpoints={endpoints}", f"--name={self.store}", *self.tls_flags]
        flags += [
            "--output=json",
            "--ignore-quota",
            "--command-timeout=120s",
            "--dial-timeout=30s",
        ]
        flags += [f"--pid={self.store}={it.pid}" for it in self.cluster.servers]
        if seconds:
            arguments += f" --duration {self.time(seconds)}"
            flags.append("--max-error-rate=100")
        if storage:
            disks = map(self.cluster.disk, range(len(self.cluster.servers)))
            flags += [
                "--settle=300ms",
                *(f"--data-dir={self.store}={it}" for it in disks),
            ]
        self.commands.append(f"kvtool bench {arguments}")
        with (self.cluster.root / "bench.log").open("ab", buffering=0) as log:
            process = await asyncio.create_subprocess_exec(
                self.kvtool,
                "bench",
                *arguments.split(),
                *flags,
                stdout=subprocess.PIPE,
                stderr=log,
            )
            setup_seconds = SETUP_SECONDS_MAX * max(1, self.scale, self.size)
            try:
                async with asyncio.timeout(seconds * self.scale + setup_seconds):
                    output, _ = await process.communicate()
            finally:
                if process.returncode is None:
                    process.kill()
                    await process.wait()
            log.write(output)
        if process.returncode:
            raise RuntimeError(f"bench {arguments} failed: see bench.log in the logs")
        return dict(json.loads(output))

    async def bench_with_compactions(self, arguments: str, seconds: float) -> Result:
        """Compacts after each quarter of the run, to the revision at that quarter's start."""
        call, compactions, start = self.cluster.clients[0].call, 0, time.monotonic()
        running = asyncio.create_task(self.bench(arguments, seconds))
        for quarter in range(1, 4):
            with suppress(*FAILURES):
                header = (await call("POST", "/v3/kv/range", {"key": "AA=="}))["header"]
                due = start + seconds * self.scale * quarter / 4
                await asyncio.sleep(due - time.monotonic())
                await call(
                    "POST", "/v3/kv/compaction", {"revision": header["revision"]}
                )
                compactions += 1
        if compactions < 3:
            print(f"only {compactions} of 3 compactions were confirmed; ", end="")
        return await running | {"compactions": compactions}
