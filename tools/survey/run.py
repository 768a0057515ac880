"""Runs the cases on both sides in turn, and saves one file of results for each."""

import argparse
import json
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from fnmatch import fnmatch
from pathlib import Path
from statistics import median
from typing import Any, NoReturn

from benchmarks.rows import millis
from benchmarks.run import describe_machine, version

from . import commands, requests
from .case import Case, Work
from .data import Data, under
from .protocols import read
from .side import PASSWORD, Side, server

CASES = commands.CASES + requests.CASES
CASE_SECONDS_MAX = 30
RESTORE = (
    "snapshot restore ../data.db --data-dir ../restored --name a "
    "--initial-cluster a=http://$HOST:2380 --initial-advertise-peer-urls http://$HOST:2380"
)


def select(patterns: list[str]) -> list[Case]:
    for pattern in patterns:
        if not any(fnmatch(case.name, pattern) for case in CASES):
            names = " ".join(case.name for case in CASES)
            sys.exit(f"no case matches {pattern}. The cases are: {names}")
    cases = [case for case in CASES if any(fnmatch(case.name, it) for it in patterns)]

    # Cases with the same setup follow each other, so that they can share its servers.
    setups = [case.ours.setup for case in CASES]
    return sorted(cases, key=lambda case: setups.index(case.ours.setup))


@contextmanager
def time_limit(seconds: int) -> Iterator[None]:
    def expire(*_: object) -> NoReturn:
        raise RuntimeError(f"no result within {seconds} s")

    signal.signal(signal.SIGALRM, expire)
    signal.alarm(seconds)
    try:
        yield
    finally:
        signal.alarm(0)


def save_data(etcd: Side) -> None:
    """Writes the data to a new etcd, and saves its snapshot."""
    data = etcd.data
    with etcd.prepared(f"{server('a', flags='--unsafe-no-fsync')}\n ready 2379"):
        for lease in data.leases:
            etcd.call("Lease.LeaseGrant", ID=lease, TTL=3600 + lease)
        for operations in data.history():
            etcd.call("KV.Txn", success=operations)

        for name in "root", "app", *(data.name() for _ in range(data.scaled(10))):
            login = {"password": PASSWORD}
            fields = (
                login if name in ("root", "app") else {"options": {"no_password": True}}
            )
            etcd.call("Auth.UserAdd", name=name, **fields)
            etcd.call("Auth.RoleAdd", name=name)
            etcd.call("Auth.UserGrantRole", user=name, role=name)
            for prefix in "app", "new", data.name():
                keys = under(f"/{prefix}/") | {"permType": "READWRITE"}
                etcd.call("Auth.RoleGrantPermission", name=name, perm=keys)
        etcd.run("etcdctl snapshot save ../data.db")
    etcd.clear()


def measure(case: Case, work: Work, side: Side, seed: int) -> dict[str, Any]:
    """Returns the median time of the repetitions, and their mean CPU time and output."""
    # Both sides get the same inputs, whichever cases have run before.
    side.data.random.seed(f"{seed} {case.name}")
    seconds, cpu_seconds, length = [], 0.0, 0
    with time_limit(CASE_SECONDS_MAX), side.prepared(work.setup):
        for _ in range(case.times):
            response = work.prepare(side)
            cpu_seconds -= side.cpu_seconds()
            start = time.perf_counter()
            length += read(response, work.until)
            seconds.append(time.perf_counter() - start)
            cpu_seconds += side.cpu_seconds()
    if case.spoils:
        side.clear()
    return {
        "seconds": median(seconds),
        "cpu_seconds": cpu_seconds / case.times,
        "bytes": length // case.times,
    }


def compare(case: Case, sides: dict[str, Side], seed: int) -> dict[str, Any]:
    result: dict[str, Any] = {}
    for (name, side), work in zip(sides.items(), (case.ours, case.peer), strict=True):
        if work:
            try:
                result[name] = measure(case, work, side, seed)
            except Exception as error:  # noqa: BLE001 - the other cases can still succeed
                result[name] = {"error": str(error)}
    return result


def describe(figures: dict[str, Any]) -> str:
    if "error" in figures:
        return f"FAILED: {figures['error']}"
    elapsed, cpu = (millis(1000 * figures[name]) for name in ("seconds", "cpu_seconds"))
    return f"{elapsed:>9}, CPU {cpu:>9}, {figures['bytes']:>11,} B"


def result_file(directory: Path, case: Case, keys: int) -> Path:
    return directory / f"survey/{case.name}.{keys}.json"


@contextmanager
def restored_sides(options: argparse.Namespace, keys: int) -> Iterator[dict[str, Side]]:
    with tempfile.TemporaryDirectory() as temporary, ExitStack() as stack:
        root, sides = Path(temporary), {}
        tools = {
            name: getattr(options, name) for name in ("kvtool", "etcdctl", "etcdutl")
        }
        for name, host in ("kvtool", "127.0.0.1"), ("etcd", "127.0.0.2"):
            programs = tools | {"etcd": getattr(options, name)}
            log = options.results / f"logs/survey.{keys}.{name}.log"
            log.write_text("")
            sides[name] = Side(
                root / name, host, programs, log, Data(keys, options.seed)
            )
            stack.callback(sides[name].clear)

        save_data(sides["etcd"])
        (root / "kvtool/data.db").hardlink_to(root / "etcd/data.db")
        for side, line in zip(
            sides.values(),
            (f"kvtool {RESTORE} --bump-revision 0", f"etcdutl {RESTORE}"),
            strict=True,
        ):
            side.clear()
            side.run(line)
        yield sides


def survey(options: argparse.Namespace) -> None:
    cases = select(options.only)
    setup = {
        "versions": [version(options.kvtool), version(options.etcd)],
        "machine": describe_machine(),
        "month": time.strftime("%B %Y"),
        "seed": options.seed,
    }
    (options.results / "logs").mkdir(parents=True, exist_ok=True)
    failed = set()
    for keys in options.keys:
        print(f"With {keys:,} keys:", flush=True)
        with restored_sides(options, keys) as sides:
            for case in cases:
                start = time.monotonic()
                result = compare(case, sides, options.seed)
                sides_text = " | ".join(
                    f"{name} {describe(it)}" for name, it in result.items()
                )
                print(
                    f"{case.name:<30} {time.monotonic() - start:4.1f} s | {sides_text}",
                    flush=True,
                )
                if any("error" in figures for figures in result.values()):
                    failed.add(case.name)

                file = result_file(options.results, case, keys)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(json.dumps({"sides": result, "setup": setup}))
    if failed:
        sys.exit(
            f"See {options.results / 'logs'}, and repeat with --only {' '.join(sorted(failed))}"
        )
