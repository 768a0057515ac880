"""One side of the comparison: its directory, its servers and its clients."""

import os
import resource
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from degraded.cluster import QUOTA_BYTES

from .data import Data
from .protocols import Grpc, Http, Response, read

MEMBER_PORT = 2379
GATEWAY_PORT = 2390
PASSWORD = "survey"


def server(name: str, port: int = MEMBER_PORT, flags: str = "") -> str:
    """Returns the line that starts this side's server, which takes etcd's flags."""
    client, peer = f"http://$HOST:{port}", f"http://$HOST:{port + 1}"
    return (
        f"etcd --name {name} --data-dir {name} --quota-backend-bytes {QUOTA_BYTES} "
        f"--listen-client-urls {client} --advertise-client-urls {client} "
        f"--listen-peer-urls {peer} --initial-advertise-peer-urls {peer} {flags} &"
    )


def cpu_clock(process: subprocess.Popen[bytes]) -> float:
    # This is Linux's `clock_getcpuclockid`, which Python lacks.
    return time.clock_gettime(~process.pid << 3 | 2)


def kill(process: subprocess.Popen[bytes]) -> None:
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class Side:
    """Runs scripts, in which each line is one of these:

    - `COMMAND &` starts a server, which runs until its setup is replaced.
    - `ready PORT` waits until that port reports good health.
    - `stop` kills the servers.
    - Any other line is a command for Bash, which must succeed.

    The commands run in an empty directory, and `..` has the files that all cases share.
    """

    def __init__(
        self, root: Path, host: str, programs: dict[str, Path], log: Path, data: Data
    ) -> None:
        self.host = host
        self.log = log
        self.data = data
        self.directory = root / "work"
        self.servers: list[subprocess.Popen[bytes]] = []
        self.setup: str | None = None
        self.token = ""
        self.clients: dict[int, tuple[Grpc, Http]] = {}

        (root / "bin").mkdir(parents=True)
        for name, program in programs.items():
            (root / "bin" / name).symlink_to(program)
        self.environment = {
            "PATH": f"{root / 'bin'}:{os.environ['PATH']}",
            "TMPDIR": str(self.directory),
            "HOST": host,
            "KVTOOL_ENDPOINTS": f"{host}:{MEMBER_PORT}",
            "ETCDCTL_ENDPOINTS": f"{host}:{MEMBER_PORT}",
        }

    def connect(self, port: int = MEMBER_PORT) -> tuple[Grpc, Http]:
        if port not in self.clients:
            self.clients[port] = Grpc(self.host, port), Http(self.host, port)
        return self.clients[port]

    def call(self, method: str, /, **fields: object) -> Any:
        port = GATEWAY_PORT if method.startswith("Data.") else MEMBER_PORT
        return self.connect(port)[0].call(method, fields, self.token)

    def spawn(self, line: str, is_piped: bool = False) -> subprocess.Popen[bytes]:
        with self.log.open("ab", buffering=0) as log:
            log.write(f"$ {line}\n".encode())
            return subprocess.Popen(
                ["bash", "-o", "pipefail", "-c", line],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE if is_piped else log,
                stderr=log,
                bufsize=0,
                process_group=0,
            )

    def output(self, script: str) -> Response:
        for line in filter(None, map(str.strip, script.splitlines())):
            if line.endswith("&"):
                self.servers.append(self.spawn(f"exec {line[:-1]}"))
            elif line == "stop":
                self.stop_servers()
            elif line.startswith("ready "):
                self.wait_until_ready(int(line.split()[1]))
            else:
                yield from self.command_output(line)

    def command_output(self, line: str) -> Response:
        with self.spawn(line, is_piped=True) as process:
            try:
                while process.stdout and (part := process.stdout.read(1 << 16)):
                    yield part
                if code := process.wait():
                    raise OSError(f"exit code {code} from `{line}`")
            finally:
                if process.returncode is None:
                    kill(process)

    def run(self, script: str) -> None:
        read(self.output(script))

    def wait_until_ready(self, port: int) -> None:
        while all(process.poll() is None for process in self.servers):
            with suppress(OSError):
                read(Http(self.host, port).exchange("GET /health", b"", {}))
                return
            time.sleep(0.01)
        raise OSError("a server has exited")

    def cpu_seconds(self) -> float:
        """Returns the CPU time of the servers and of all commands that have ended."""
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        return ended.ru_utime + ended.ru_stime + sum(map(cpu_clock, self.servers))

    def stop_servers(self) -> None:
        while self.servers:
            kill(self.servers.pop())
        while self.clients:
            _, (grpc, http) = self.clients.popitem()
            grpc.channel.close()
            http.connection.close()

    def clear(self) -> None:
        self.stop_servers()
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir()
        self.setup = None

    @contextmanager
    def prepared(self, setup: str) -> Iterator[None]:
        """Runs a setup, unless it is the one that the previous case has left."""
        self.token = ""
        try:
            if setup != self.setup:
                self.clear()
                self.run(setup)
                self.setup = setup
            yield
        except BaseException:
            self.clear()
            raise
