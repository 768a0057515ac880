"""Measures what clients see while three members have bad disks or links, or no leader.

Each scenario starts a new cluster and prints one line of JSON. Writes and linearizable
reads go to the members in turn at a fixed rate, and each member has a watcher. Times are
in milliseconds from when a request was due. The script needs root, Python 3.15, nft and
strace, and it runs in network and mount namespaces of its own.
"""

import argparse
import asyncio
import json
from pathlib import Path

from .cluster import isolate, program, temporary_cluster
from .scenarios import SCENARIOS, Settings, measure


async def report(name: str, options: argparse.Namespace) -> None:
    settings = Settings(
        options.seconds, options.rate, options.stall, options.api_server
    )
    with temporary_cluster(options.logs and options.logs / name) as cluster:
        result = await measure(cluster, options.program, SCENARIOS[name], settings)
    del result["timeline"]
    print(json.dumps({"scenario": name} | result), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser("python3 -m tools.degraded", description=__doc__)
    add = parser.add_argument
    add("program", type=program, help="kvtool or etcd")
    add("scenarios", nargs="*", help=f"of {', '.join(SCENARIOS)} (default: all)")
    add("--seconds", type=int, default=60, help="duration of the load (default: 60)")
    add(
        "--rate", type=int, default=100, help="writes and reads a second (default: 100)"
    )
    add("--stall", type=float, default=4, help="seconds of a stall (default: 4)")
    add("--api-server", action="store_true", help="send the load to kube-apiserver")
    add("--logs", type=Path, help="directory in which to keep the servers' logs")
    options = parser.parse_intermixed_args()
    if unknown := set(options.scenarios) - set(SCENARIOS):
        parser.error(f"unknown scenario: {', '.join(unknown)}")
    if min(options.seconds, options.rate) < 1:
        parser.error("--seconds and --rate must be at least 1")
    isolate()
    for name in options.scenarios or SCENARIOS:
        asyncio.run(report(name, options))


if __name__ == "__main__":
    main()
