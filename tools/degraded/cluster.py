"""Members of kvtool or etcd on loopback, and the faults that they can be given."""

import argparse
import asyncio
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from .json_client import TIMEOUT_SECONDS, Client, until_success

ISOLATED = "BENCHMARK_ISOLATED"
QUOTA_BYTES = 16 << 30
MEMBERS = range(3)
API_PORT = 6443
# Each server runs with a group ID of its own, by which nftables tells its packets apart.
FIRST_GROUP = 60000


def client_port(member: int) -> int:
    return 2379 + 10 * member


def url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, capture_output=True)


def program(name: str) -> Path:
    if path := shutil.which(name):
        return Path(path).resolve()
    raise argparse.ArgumentTypeError(f"{name} is not an executable program")


def isolate() -> None:
    """Restarts this script in network and mount namespaces of its own."""
    if ISOLATED not in os.environ:
        os.environ[ISOLATED] = "1"
        command = [sys.executable, *sys.orig_argv[1:]]
        os.execvp("unshare", ["unshare", "--net", "--mount", *command])
    run("ip", "link", "set", "lo", "up")


async def delay_stream(
    source: asyncio.StreamReader, target: asyncio.StreamWriter, seconds: float
) -> None:
    def deliver(data: bytes) -> None:
        if not target.is_closing():
            target.write(data)

    loop = asyncio.get_running_loop()
    with suppress(OSError):
        while data := await source.read(1 << 18):
            loop.call_later(seconds, deliver, data)
    loop.call_later(seconds, target.close)


class Cluster:
    """Everything that the cluster starts or mounts ends with `stack`."""

    def __init__(self, root: Path, stack: ExitStack) -> None:
        self.root = root
        self.stack = stack
        self.servers: list[subprocess.Popen[bytes]] = []
        self.clients: list[Client] = []

    def spawn(
        self, name: str, *command: object, group: int | None = None
    ) -> subprocess.Popen[bytes]:
        with (self.root / f"{name}.log").open("ab") as log:
            words = [str(word) for word in command]
            process = subprocess.Popen(words, stdout=log, stderr=log, group=group)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def disk(self, member: int) -> Path:
        return self.root / f"disk{member}"

    def mount_disks(self) -> None:
        """Gives each member a file system of its own, which can be frozen."""
        for disk in map(self.disk, MEMBERS):
            disk.mkdir()
            image = disk.with_suffix(".img")
            run("mkfs.ext4", "-q", image, "8G")
            run("mount", "-o", "loop,noinit_itable", image, disk)
            self.stack.callback(run, "umount", disk)

    async def add_distance(self, port: int, target: int, seconds: float) -> None:
        async def connect(
            near: asyncio.StreamReader, back: asyncio.StreamWriter
        ) -> None:
            with suppress(OSError, asyncio.CancelledError):
                far, forth = await asyncio.open_connection("127.0.0.1", target)
                await asyncio.gather(
                    delay_stream(near, forth, seconds), delay_stream(far, back, seconds)
                )
            back.close()

        proxy = await asyncio.start_server(connect, "127.0.0.1", port)
        self.stack.callback(proxy.close)

    async def start(
        self, program: Path, size: int = len(MEMBERS), round_trip: float = 0
    ) -> None:
        """Starts a Raft cluster. Each further call starts an independent one."""
        # Under this name, kvtool takes etcd's flags.
        etcd = self.root / "etcd"
        if not etcd.exists():
            etcd.symlink_to(program)
        members = range(len(self.servers), len(self.servers) + size)
        peers = {it: client_port(it) + (2 if round_trip else 1) for it in members}
        listed = ",".join(f"m{member}={url(peers[member])}" for member in members)
        for member in members:
            port = client_port(member)
            if round_trip:
                await self.add_distance(peers[member], port + 1, round_trip / 2)
            self.add_server(
                etcd,
                f"--name=m{member}",
                f"--data-dir={self.disk(member) / 'data'}",
                f"--listen-client-urls={url(port)}",
                f"--advertise-client-urls={url(port)}",
                f"--listen-peer-urls={url(port + 1)}",
                f"--initial-advertise-peer-urls={url(peers[member])}",
                f"--initial-cluster={listed}",
                f"--quota-backend-bytes={QUOTA_BYTES}",
            )
        await self.ready()

    def add_server(self, *command: object) -> None:
        """Starts a server that listens on the next member's client port."""
        member = len(self.servers)
        group = FIRST_GROUP + member
        self.servers.append(self.spawn(f"m{member}", *command, group=group))
        self.clients.append(Client(client_port(member)))

    async def ready(self) -> None:
        """Waits until writes succeed. It leaves no key, because `bench` would not compact."""
        for client in self.clients:
            await until_success(client, "POST", "/v3/kv/deleterange", {"key": "AA=="})

    def endpoints(self) -> str:
        return ",".join(url(client.port) for client in self.clients)

    async def start_api_server(self) -> Client:
        key, tokens = self.root / "key.pem", self.root / "tokens.csv"
        run("openssl", "genrsa", "-out", key)
        tokens.write_text("bench,bench,1,system:masters\n")
        self.spawn(
            "apiserver",
            "kube-apiserver",
            f"--etcd-servers={self.endpoints()}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            f"--secure-port={API_PORT}",
            f"--cert-dir={self.root}",
            f"--token-auth-file={tokens}",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            "--service-account-issuer=bench",
        )
        client = Client(API_PORT, token="bench")
        await until_success(client, "GET", "/api/v1/namespaces/default", None)
        return client

    async def status(self, member: int) -> tuple[bool, int]:
        """Returns whether a member leads, and its term."""
        status = await self.clients[member].call("POST", "/v3/maintenance/status", {})
        leads = status.get("leader") == status["header"]["member_id"]
        return leads, int(status["raftTerm"])

    async def roles(self) -> list[int]:
        """Returns the members, beginning with the leader. It waits for no slow follower."""

        async def until_leader(member: int) -> int:
            while not (await self.status(member))[0]:
                await asyncio.sleep(0.1)
            return member

        polls = [asyncio.create_task(until_leader(member)) for member in MEMBERS]
        try:
            leader = await next(asyncio.as_completed(polls, timeout=TIMEOUT_SECONDS))
        finally:
            for poll in polls:
                poll.cancel()
        return sorted(MEMBERS, key=lambda member: member != leader)

    async def delay_syncs(self, member: int, seconds: float) -> None:
        calls = "fsync,fdatasync"
        tracer = self.spawn(
            "strace",
            "strace",
            "--follow-forks",
            "--output=/dev/null",
            f"--attach={self.servers[member].pid}",
            f"--trace={calls}",
            f"--inject={calls}:delay_enter={seconds}s",
        )
        await asyncio.sleep(0.3)
        if tracer.poll() is not None:
            raise RuntimeError("strace cannot attach to the server")

    async def stall(self, member: int, seconds: float) -> None:
        await asyncio.to_thread(run, "fsfreeze", "--freeze", self.disk(member))
        try:
            await asyncio.sleep(seconds)
        finally:
            run("fsfreeze", "--unfreeze", self.disk(member))

    def cut(self, links: Iterable[tuple[int, int]]) -> None:
        """Drops the packets between each pair of members, but none of their clients."""
        rules = "".join(
            f"meta skgid {FIRST_GROUP + source} tcp dport {client_port(target) + 1} "
            "add @cut { tcp sport . tcp dport } drop; "
            for link in links
            for source, target in (link, link[::-1])
        )
        run(
            "nft",
            "table ip faults { set cut { type inet_service . inet_service; flags dynamic; }; "
            "chain output { type filter hook output priority 0; "
            f"{rules}tcp dport . tcp sport @cut drop; }}; }}",
        )
        self.stack.callback(run, "nft", "delete table ip faults")

    def save_logs(self, directory: Path) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        for log in self.root.glob("*.log"):
            shutil.copy(log, directory)


@contextmanager
def temporary_cluster(logs: Path | None) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as root, ExitStack() as stack:
        cluster = Cluster(Path(root), stack)
        if logs:
            stack.callback(cluster.save_logs, logs)
        yield cluster
