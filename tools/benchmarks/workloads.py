"""The workloads. Their durations keep a whole run on two slow cores to about 25 minutes."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from functools import partial
from statistics import median

from degraded.json_client import Client, until_success
from degraded.scenarios import (
    CONFIG_MAPS,
    SCENARIOS,
    Load,
    Member,
    Settings,
    measure,
    percentiles,
)

from .run import Result, Run, version

DEGRADED = {
    "healthy": "All members are healthy.",
    "slow-leader": "The leader's syncs take 200 ms.",
    "stalled-follower": "A follower's disk stalls.",
    "far-apart": "A round trip between members takes 30 ms.",
    "cut-link": "The link between the leader and a follower is cut.",
    "isolated-follower": "A follower is cut off from both other members.",
    "frozen-leader": "The leader freezes.",
    "stall-then-kill": "The leader's disk stalls, and later a leader is killed.",
}


def only_step(report: Result) -> Result:
    """Returns the step of a report of `bench kubernetes`, with its kinds by name."""
    step: Result = report["servers"][0]["steps"][0]
    return step | {"kinds": {kind["name"]: kind for kind in step["kinds"]}}


async def kubernetes(run: Run) -> Result:
    await run.cluster.start(run.server)
    command = (
        f"kubernetes --nodes {run.count(500)} --api-servers 3 "
        f"--compact-interval {run.time(60)} --list-interval {run.time(270)}"
    )
    return only_step(await run.bench(command, 300, storage=True))


async def degraded(name: str, run: Run) -> Result:
    seconds = 25 if SCENARIOS[name].then_kill else 12
    settings = Settings(seconds * run.scale, stall_seconds=4 * min(1, run.scale))
    return await measure(run.cluster, run.server, SCENARIOS[name], settings)


async def repeat_read(
    client: Client, path: str, pause: float, seconds: float
) -> Result:
    load = Load([])
    while load.elapsed() < seconds:
        await asyncio.sleep(pause)
        await load.measure("get", time.monotonic(), client.call("GET", path, None))
    samples = load.samples["get"]
    return {
        **percentiles(samples),
        "samples": samples,
        "error_count": load.failed["get"],
    }


async def api_server(run: Run) -> Result:
    async def write_other_key() -> None:
        while True:
            await Member(run.cluster.clients[0]).put("unrelated", "value")
            await asyncio.sleep(0.005)

    run.versions.append(version("kube-apiserver"))
    await run.start_single()
    client = await run.cluster.start_api_server()
    await client.call("POST", CONFIG_MAPS, {"metadata": {"name": "quiet"}})
    await until_success(client, "GET", CONFIG_MAPS, None)
    # The API server still creates its own objects after it has begun to serve.
    await asyncio.sleep(3)
    result = {"idle": await repeat_read(client, CONFIG_MAPS, 0.02, 3 * run.scale)}
    async with asyncio.TaskGroup() as tasks:
        writer = tasks.create_task(write_other_key())
        for name, path, pause, seconds in (
            ("frequent", CONFIG_MAPS, 0.02, 8),
            ("rare", CONFIG_MAPS, 0.25, 8),
            ("get", f"{CONFIG_MAPS}/quiet", 0.02, 3),
        ):
            result[name] = await repeat_read(client, path, pause, seconds * run.scale)
        writer.cancel()
    return result


async def pods(run: Run) -> Result:
    await run.start_single()
    data = f"--pods --key-space {run.count(5000, least=64)}"
    return {
        "read": await run.bench(f"page {data} --prefill --walk --clients 1", 5),
        "write": await run.bench_with_compactions(f"txn-put {data}", 45),
    }


async def small(run: Run) -> Result:
    await run.start_single()
    data = f"--key-space {run.count(10_000)}"
    return {
        "read": await run.bench(f"get {data} --prefill", 10),
        "write": await run.bench_with_compactions(f"put {data}", 30),
    }


async def one_client(run: Run) -> Result:
    await run.start_single()

    # The machine's speed varies, so the puts and the raw commits take turns.
    puts, commits = [], []
    for _ in range(7):
        puts.append(await run.bench("put --clients 1", 2))
        if run.store == "fdb":
            commits.append(run.raw_commit_micros(2))

    result: Result = {
        "runs": puts,
        "put_p50_us": median(report["latency"]["p50_us"] for report in puts),
    }
    if commits:
        result["raw_commit_p50_us"] = median(commits)
    return result


async def large(run: Run) -> Result:
    await run.start_single()
    keys = run.count(100_000, least=64)
    command = (
        f"all --only large-fill,large-get,large-steady --large-keys {keys} "
        f"--steady-keys {keys} --steady-duration {run.time(30)} "
        f"--compact-interval {run.time(8)}"
    )
    report = await run.bench(command, 3, storage=True)
    return {row["row"]: row for row in report["rows"]}


async def memory(run: Run) -> Result:
    await run.start_single()
    report = await run.bench(
        f"memory --keys 0 --leases 0 --conns {run.count(4000)} "
        f"--streams {run.count(1000)} --watchers {run.count(10_000)} --steady 1s"
    )
    server: Result = report["servers"][0]
    return server | {"costs": {cost["thing"]: cost for cost in server["costs"]}}


async def tenants(run: Run) -> Result:
    count = run.count(20, least=2)
    await run.start_tenants(count)
    command = (
        f"kubernetes --tenants {count} --nodes 6 --pods-per-node {run.count(210)} "
        "--watches 60 --compact-interval 5m"
    )
    step = only_step(await run.bench(command, 20, storage=True))
    millicores = 1000 * step["process"]["cpu_seconds"] / step["seconds"] / count
    return step | {"memory_bytes": run.proportional_memory(), "millicores": millicores}


WORKLOADS: dict[str, Callable[[Run], Awaitable[Result]]] = {
    "kubernetes": kubernetes,
    **{name: partial(degraded, name) for name in DEGRADED},
    "api-server": api_server,
    "pods": pods,
    "small": small,
    "one-client": one_client,
    "large": large,
    "memory": memory,
    "tenants": tenants,
}
STORES = ("kvtool", "etcd", "fdb")
ON_FOUNDATIONDB = ("pods", "small", "one-client")
