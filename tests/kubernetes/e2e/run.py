#!/usr/bin/env python3
"""Runs Kubernetes' sig-api-machinery tests on etcd and kvtool, and compares the results.

The programs that `build` creates must be on the PATH, with etcd, kvtool and, for the fdb store,
fdbserver and fdbcli. The variables ETCD and KVTOOL name other programs. The exit status is 1 if a
test fails, if a result differs from etcd's, or if no test runs.
"""

import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

HERE = Path(__file__).resolve().parent
STORES = ["etcd", "raft", "fdb"]
GROUP = "sig-api-machinery && !Slow && !Flaky && !Feature:StorageVersionAPI"
PASSED, FAILED, SKIPPED, CONTAINERS = (
    "passed",
    "failed",
    "skipped",
    "need real containers",
)
OUTCOMES = [PASSED, FAILED, SKIPPED, CONTAINERS]

# The outcome of each test, by its name.
Results = dict[str, str]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "stores",
        nargs="+",
        choices=STORES,
        help="etcd also runs if it is not named and the output has no results for it",
    )
    parser.add_argument(
        "--output",
        type=Path,
        default=Path("target/e2e"),
        help="directory for logs and results (default: %(default)s)",
    )
    parser.add_argument(
        "--focus", default="", help="run only the tests that match this expression"
    )
    parser.add_argument(
        "--parallel",
        type=int,
        default=8,
        help="tests to run at once (default: %(default)s)",
    )
    parser.add_argument(
        "--try-containers",
        action="store_true",
        help="also run the tests in needs-containers.txt, to check that they fail",
    )
    return parser.parse_args()


def find(program: str) -> str:
    return shutil.which(program) or sys.exit(f"{program} is not on the PATH")


def check_programs(stores: list[str]) -> None:
    """Exits if a program is missing, so that a long run does not end at its last store."""
    programs = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    programs += ["kubemark", "kubectl", "ginkgo", "e2e.test"]
    programs += ["unshare", "ip", "openssl", "curl"]
    if "etcd" in stores:
        programs.append(os.environ.get("ETCD", "etcd"))
    if stores != ["etcd"]:
        programs.append(os.environ.get("KVTOOL", "kvtool"))
    if "fdb" in stores:
        programs += ["fdbserver", "fdbcli"]
    for program in programs:
        find(program)


def ginkgo(report: Path, focus: str, flags: list[str]) -> list[str]:
    """Returns the command that runs the group. The skeleton provider contacts no cloud."""
    command = ["ginkgo", "--no-color", "--silence-skips", "--timeout=1h", "--seed=1"]
    command += [f"--label-filter={GROUP}", f"--focus={focus or '.'}", *flags]
    command += [f"--output-dir={report.parent}", f"--json-report={report.name}"]
    return [*command, find("e2e.test"), "--", "--provider=skeleton"]


def read_report(report: Path) -> Results:
    """Returns the outcomes in a Ginkgo report, which also lists the tests it filtered out."""
    results = {}
    for spec in json.loads(report.read_text())[0]["SpecReports"]:
        if spec["LeafNodeType"] == "It":
            name = " ".join([*spec["ContainerHierarchyTexts"], spec["LeafNodeText"]])
            state = spec["State"]
            results[name] = state if state in (PASSED, SKIPPED) else FAILED
    return results


def list_tests(output: Path, focus: str) -> list[str]:
    """Returns the names of the selected tests, which a dry run reports as passed."""
    report = output / "selection.json"
    command = ginkgo(report, focus, ["--dry-run"])
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return [name for name, state in read_report(report).items() if state == PASSED]


def container_patterns() -> list[str]:
    lines = (HERE / "needs-containers.txt").read_text().splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def run_store(store: str, skip: list[str], arguments: argparse.Namespace) -> bool:
    """Runs the tests on a new cluster, and returns whether the whole run succeeded."""
    directory = arguments.output / store
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir()
    flags = [f"--procs={arguments.parallel}", *(f"--skip={each}" for each in skip)]
    command = [str(HERE / "cluster"), store, str(directory)]
    command += ginkgo(directory / "report.json", arguments.focus, flags)
    log = directory / "e2e.log"
    print(f"{store}: running; see {log}", flush=True)
    began = time.monotonic()
    with log.open("w") as file:
        cluster = subprocess.Popen(command, stdout=file, start_new_session=True)
    try:
        status = cluster.wait()
    except KeyboardInterrupt:
        # The whole group gets the signal, because `unshare` does not forward it.
        os.killpg(cluster.pid, signal.SIGTERM)
        cluster.wait()
        sys.exit("interrupted")
    seconds = time.monotonic() - began
    print(f"{store}: exit status {status} after {seconds:.0f} s", flush=True)
    return status == 0


def outcomes(report: Path, tests: list[str], skip: list[str]) -> Results:
    """Returns the outcome of each selected test. A test without a result has failed."""
    reported = read_report(report) if report.exists() else {}
    return {
        name: CONTAINERS
        if any(re.search(pattern, name) for pattern in skip)
        else reported.get(name, FAILED)
        for name in tests
    }


def summarize(store: str, results: Results, control: Results) -> bool:
    """Prints the counts, failures and differences, and returns whether all is well."""
    counts = Counter(results.values())
    differences = [name for name in results if results[name] != control[name]]
    totals = ", ".join(f"{counts[outcome]} {outcome}" for outcome in OUTCOMES)
    print(f"{store}: {totals}; {len(differences)} differ from etcd")
    for name, outcome in results.items():
        if name in differences:
            print(f"  {outcome}, but {control[name]} on etcd: {name}")
        elif outcome == FAILED:
            print(f"  {outcome}: {name}")
    return counts[PASSED] > 0 and not counts[FAILED] and not differences


def main() -> int:
    arguments = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    output = arguments.output = arguments.output.resolve()
    output.mkdir(parents=True, exist_ok=True)
    stores = [store for store in STORES if store in arguments.stores]
    if "etcd" not in stores and not (output / "etcd/report.json").exists():
        stores.insert(0, "etcd")
    check_programs(stores)
    tests = list_tests(output, arguments.focus)
    if not tests:
        sys.exit(f"no test in the group matches --focus '{arguments.focus}'")
    skip = [] if arguments.try_containers else container_patterns()

    checks = [run_store(store, skip, arguments) for store in stores]
    control = outcomes(output / "etcd/report.json", tests, skip)
    for store in dict.fromkeys(["etcd", *stores]):
        results = outcomes(output / store / "report.json", tests, skip)
        checks.append(summarize(store, results, control))
    return 0 if all(checks) else 1


if __name__ == "__main__":
    sys.exit(main())
