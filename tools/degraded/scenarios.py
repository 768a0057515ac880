"""The faults of each scenario, and the load that measures their effect."""

import asyncio
import os
import signal
import time
from base64 import b64decode, b64encode
from collections.abc import AsyncIterator, Awaitable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from .cluster import Cluster
from .json_client import FAILURES, Client

KEYS = 1000
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


@dataclass(frozen=True)
class Settings:
    seconds: float
    rate: int = 100
    stall_seconds: float = 4
    api_server: bool = False


@dataclass(frozen=True)
class Scenario:
    """Members are numbered by their roles, in which 0 is the leader."""

    slow: tuple[int, ...] = ()
    sync_seconds: float = 0.2
    stalled: tuple[int, ...] = ()
    round_trip: float = 0
    cut: tuple[tuple[int, int], ...] = ()
    leader_signal: signal.Signals | None = None
    # Whether to kill the member that leads after the stall, while it has clients.
    then_kill: bool = False


SCENARIOS = {
    "healthy": Scenario(),
    "slow-leader": Scenario(slow=(0,)),
    "slow-follower": Scenario(slow=(1,)),
    "slow-disks": Scenario(slow=(0, 1, 2), sync_seconds=0.03),
    "stalled-leader": Scenario(stalled=(0,)),
    "stalled-follower": Scenario(stalled=(1,)),
    "stalled-disks": Scenario(stalled=(0, 1, 2)),
    "far-apart": Scenario(round_trip=0.03),
    "cut-link": Scenario(cut=((0, 1),)),
    "isolated-follower": Scenario(cut=((0, 1), (1, 2))),
    "killed-leader": Scenario(leader_signal=signal.SIGKILL),
    "frozen-leader": Scenario(leader_signal=signal.SIGSTOP),
    "stall-then-kill": Scenario(stalled=(0,), then_kill=True),
}


def encoded(text: str) -> str:
    return b64encode(text.encode()).decode()


@dataclass
class Member:
    client: Client

    async def put(self, key: str, value: str) -> None:
        body = {"key": encoded(key), "value": encoded(value)}
        await self.client.call("POST", "/v3/kv/put", body)

    async def get(self, key: str) -> None:
        await self.client.call("POST", "/v3/kv/range", {"key": encoded(key)})

    async def watch(self) -> AsyncIterator[str]:
        body = {"create_request": {"key": encoded("k"), "range_end": encoded("l")}}
        async for message in self.client.stream("POST", "/v3/watch", body):
            for event in message.get("result", {}).get("events", []):
                yield b64decode(event["kv"]["value"]).decode()


@dataclass
class ApiServer:
    client: Client

    async def put(self, key: str, value: str) -> None:
        body = {"metadata": {"name": key}, "data": {"value": value}}
        await self.client.call("PUT", f"{CONFIG_MAPS}/{key}", body)

    async def get(self, key: str) -> None:
        await self.client.call("GET", f"{CONFIG_MAPS}/{key}", None)

    async def watch(self) -> AsyncIterator[str]:
        async for event in self.client.stream("GET", f"{CONFIG_MAPS}?watch=1", None):
            if event["type"] == "MODIFIED":
                yield event["object"]["data"]["value"]


class Load:
    def __init__(self, targets: list[Member | ApiServer]) -> None:
        self.targets = targets
        self.samples: dict[str, list[float]] = {"put": [], "get": [], "event": []}
        self.failed = {"put": 0, "get": 0}
        self.events = {target.client: 0 for target in targets}
        self.start = time.monotonic()
        # The kind, the second in which it was due, the latency and whether it succeeded.
        self.requests: list[tuple[str, float, float, bool]] = []

    def elapsed(self) -> float:
        return time.monotonic() - self.start

    def record(self, kind: str, due: float) -> float:
        latency = round((time.monotonic() - due) * 1000, 1)
        self.samples[kind].append(latency)
        return latency

    async def measure(self, kind: str, due: float, request: Awaitable[object]) -> None:
        succeeded = True
        try:
            await request
        except FAILURES:
            self.failed[kind] += 1
            succeeded = False
        latency = self.record(kind, due)
        self.requests.append((kind, round(due - self.start, 3), latency, succeeded))

    async def watch(self, target: Member | ApiServer) -> None:
        with suppress(*FAILURES):
            async for value in target.watch():
                self.record("event", float(value.split()[0]))
                self.events[target.client] += 1

    def target(self, number: int) -> Member | ApiServer:
        return self.targets[number % len(self.targets)]

    async def send(self, rate: int, seconds: float) -> None:
        self.start = time.monotonic()
        async with asyncio.TaskGroup() as requests:
            for number in range(round(rate * seconds)):
                key = f"k{number % KEYS}"
                due = self.start + number / rate
                await asyncio.sleep(due - time.monotonic())
                put = self.target(number).put(key, f"{due} {os.urandom(750).hex()}")
                requests.create_task(self.measure("put", due, put))
                due += 0.5 / rate
                await asyncio.sleep(due - time.monotonic())
                get = self.target(number).get(key)
                requests.create_task(self.measure("get", due, get))

    def missing_events(self) -> int:
        acknowledged = len(self.samples["put"]) - self.failed["put"]
        return sum(max(0, acknowledged - self.events[it.client]) for it in self.targets)


def percentiles(samples: list[float]) -> dict[str, float]:
    ordered = sorted(samples)
    ranks = {"p50": 0.5, "p99": 0.99, "max": 1} if samples else {}
    return {name: ordered[round(at * (len(ordered) - 1))] for name, at in ranks.items()}


async def measure(
    cluster: Cluster, program: Path, scenario: Scenario, settings: Settings
) -> dict[str, object]:
    if scenario.stalled:
        cluster.mount_disks()
    await cluster.start(program, round_trip=scenario.round_trip)
    targets: list[Member | ApiServer] = []
    if settings.api_server:
        client = await cluster.start_api_server()
        for number in range(KEYS):
            await client.call("POST", CONFIG_MAPS, {"metadata": {"name": f"k{number}"}})
        targets = [ApiServer(client)]
    roles = await cluster.roles()
    _, first_term = await cluster.status(roles[0])
    survivors = roles[1:] if scenario.leader_signal else roles
    load = Load(targets or [Member(cluster.clients[member]) for member in survivors])
    watchers = [asyncio.create_task(load.watch(target)) for target in load.targets]
    await asyncio.sleep(2)
    for role in scenario.slow:
        await cluster.delay_syncs(roles[role], scenario.sync_seconds)
    timeline: dict[str, object] = {"seconds": settings.seconds}
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(load.send(settings.rate, settings.seconds))
        await asyncio.sleep(settings.seconds / 4)
        if scenario.cut:
            cluster.cut((roles[one], roles[other]) for one, other in scenario.cut)
        if scenario.leader_signal:
            cluster.servers[roles[0]].send_signal(scenario.leader_signal)
        if scenario.stalled:
            began, seconds = load.elapsed(), settings.stall_seconds
            await asyncio.gather(
                *(cluster.stall(roles[role], seconds) for role in scenario.stalled)
            )
            timeline["stall"] = began, load.elapsed()
        if scenario.then_kill:
            await asyncio.sleep(settings.seconds * 0.7 - load.elapsed())
            roles = await cluster.roles()
            if load.elapsed() > settings.seconds * 0.9:
                raise RuntimeError("too little of the load is left to kill the leader")
            cluster.servers[roles[0]].kill()
            timeline["kill"] = load.elapsed()
            # etcd's clients also stop using an endpoint whose connection has closed.
            lost = cluster.clients[roles[0]]
            load.targets = [it for it in load.targets if it.client is not lost]
    deadline = time.monotonic() + 10
    while load.missing_events() and time.monotonic() < deadline:
        await asyncio.sleep(0.1)
    for watcher in watchers:
        watcher.cancel()
    _, term = await cluster.status(roles[-1])
    return {
        **{kind: percentiles(samples) for kind, samples in load.samples.items()},
        "failed": load.failed,
        "missing_events": load.missing_events(),
        "elections": term - first_term,
        "timeline": timeline | {"requests": load.requests},
    }
