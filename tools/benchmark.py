#!/usr/bin/env python3
"""Repeats the figures of docs/reference/benchmarks.md and docs/reference/timings.md.

`measure` saves one JSON file for each workload and store, and `report` writes the tables
and the plot from those files. Measuring needs root, Python 3.15, nft, strace, OpenSSL,
kube-apiserver and 10 GB on a disk under TMPDIR. FoundationDB is measured if fdbserver is
on the PATH. All servers run in network and mount namespaces of their own.

`survey` times each command and each kind of request, and `report --survey` writes its
tables. They need root, OpenSSL, jq and the packages of examples/python/requirements.txt.
"""

import argparse
import asyncio
import json
import math
import os
import resource
import shutil
import signal
import sys
import time
import traceback
from pathlib import Path

from benchmarks.report import print_tables, write_pages
from benchmarks.run import Run, describe_machine, version
from benchmarks.workloads import ON_FOUNDATIONDB, STORES, WORKLOADS
from degraded.cluster import isolate, program, temporary_cluster
from survey.data import KEY_COUNTS, ROOT, SEED

# Only the survey needs gRPC's packages.
lazy from survey.report import report_survey
lazy from survey.run import survey


async def measure(name: str, store: str, options: argparse.Namespace) -> None:
    server = options.etcd if store == "etcd" else options.kvtool
    file = options.results / f"{name}.{store}.json"
    # An earlier result must not pass for that of a failed run.
    file.unlink(missing_ok=True)
    with temporary_cluster(options.results / "logs" / f"{name}.{store}") as cluster:
        run = Run(cluster, store, server, options.kvtool, options.scale, options.size)
        result = await WORKLOADS[name](run)
        result["setup"] = {
            "versions": [version(server), *run.versions],
            "machine": describe_machine(),
            "month": time.strftime("%B %Y"),
            "scale": options.scale,
            "size": options.size,
            "commands": run.commands,
        }
        file.write_text(json.dumps(result))


def prepare(options: argparse.Namespace) -> None:
    for name in "kvtool", "etcd":
        path = getattr(options, name)
        if not (found := version(path)).startswith(f"{name} "):
            sys.exit(f"{path} is not {name}, but {found}")
    isolate()
    # A termination must also stop the servers and thaw their disks.
    signal.signal(signal.SIGTERM, lambda *_: signal.raise_signal(signal.SIGINT))
    signal.signal(signal.SIGINT, signal.default_int_handler)
    # Each request that waits for a stalled member holds a connection.
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    options.results.mkdir(parents=True, exist_ok=True)


def measure_all(options: argparse.Namespace) -> None:
    failed = []
    for name in options.only or WORKLOADS:
        for store in options.stores:
            if store == "fdb" and name not in ON_FOUNDATIONDB:
                continue
            print(f"{name} on {store}: ", end="", flush=True)
            if store == "fdb" and not shutil.which("fdbserver"):
                print("skipped, because fdbserver is not on the PATH")
                continue
            start = time.monotonic()
            # The writes of one run must not slow down the next.
            os.sync()
            try:
                asyncio.run(measure(name, store, options))
            except Exception:  # noqa: BLE001 - the other workloads can still succeed
                traceback.print_exc()
                failed.append(f"--only {name} --stores {store}")
            print(f"{time.monotonic() - start:.0f} s", flush=True)
    if failed:
        sys.exit("\n  ".join(["Repeat the failed runs with these flags:", *failed]))


def factor(text: str) -> float:
    if not 0 < float(text) < math.inf:
        raise argparse.ArgumentTypeError("must be a number above 0")
    return float(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    measuring = commands.add_parser("measure", help="run the workloads")
    surveying = commands.add_parser("survey", help="time each command and request")
    reporting = commands.add_parser("report", help="write the tables and the plot")
    reporting.add_argument(
        "--print",
        action="store_true",
        help="only print the tables, also of partial, scaled or mixed runs",
    )
    reporting.add_argument(
        "--survey", action="store_true", help="report the results of `survey` instead"
    )
    for command in measuring, surveying:
        command.add_argument("kvtool", type=program, help="a release build")
        command.add_argument("etcd", type=program, help="the etcd to compare it with")
    add = measuring.add_argument
    add(
        "--only",
        nargs="+",
        choices=WORKLOADS,
        metavar="WORKLOAD",
        help="run only these of %(choices)s",
    )
    add("--stores", nargs="+", choices=STORES, default=STORES, help="run only on these")
    add("--scale", type=factor, default=1, help="factor for the durations (default: 1)")
    add("--size", type=factor, default=1, help="factor for the data sets (default: 1)")
    add = surveying.add_argument
    add("etcdctl", type=program, help="the etcdctl of that etcd")
    add("etcdutl", type=program, help="the etcdutl of that etcd")
    add(
        "--only",
        nargs="+",
        default=["*"],
        metavar="CASE",
        help="run only these cases, such as command/dump or 'json/list*'",
    )
    add(
        "--keys",
        nargs="+",
        type=int,
        default=KEY_COUNTS,
        help="sizes of the data (default: %(default)s)",
    )
    add("--seed", type=int, default=SEED, help="another number gives other inputs")
    for command in measuring, surveying, reporting:
        command.add_argument(
            "--results",
            type=Path,
            default=ROOT / "target/benchmarks",
            help="directory of the raw results and logs (default: target/benchmarks)",
        )
    options = parser.parse_args()
    if options.command == "measure":
        prepare(options)
        measure_all(options)
    elif options.command == "survey":
        prepare(options)
        survey(options)
    elif options.survey:
        report_survey(options.results, only_print=options.print)
    elif options.print:
        print_tables(options.results)
    else:
        write_pages(options.results, ROOT)


if __name__ == "__main__":
    main()
