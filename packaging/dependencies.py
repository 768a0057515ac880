#!/usr/bin/env python3
"""Prints the license notices or a CycloneDX bill of materials of the crates in kvtool."""

import argparse
import json
import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any
from urllib.parse import quote

ROOT = Path(__file__).resolve().parent.parent
NOTICE = re.compile(r"(un)?licen[sc]e|copying|copyright|notice", re.IGNORECASE)
# Nothing in these directories of a crate is compiled into kvtool.
UNUSED = {".github", "contrib", "examples", "programs", "tests"}

Crate = dict[str, Any]


def output(command: str) -> str:
    return subprocess.check_output(command.split(), cwd=ROOT, text=True).strip()


def linked_crates() -> list[Crate]:
    """Returns the crates in a build with the default features for this machine."""
    # `cargo metadata` alone would add what only the features of tests need.
    tree = output("cargo tree --locked --edges normal,no-proc-macro --prefix none")
    linked = set(re.findall(r"^(\S+) v(\S+)", tree, re.MULTILINE))
    host = output("rustc --print host-tuple")
    metadata = output(
        f"cargo metadata --locked --format-version 1 --filter-platform {host}"
    )
    crates = json.loads(metadata)["packages"]
    return [crate for crate in crates if (crate["name"], crate["version"]) in linked]


def license_of(crate: Crate) -> str:
    """Returns an SPDX expression. Old crates write a slash for OR."""
    return re.sub(r" */ *", " OR ", crate["license"] or "LicenseRef-see-notices")


def notice_files(crate: Crate, standard_texts: Path) -> list[Path]:
    """Returns the crate's license files or, if it has none, the text that it names."""
    directory = Path(crate["manifest_path"]).parent
    files = []
    for path in sorted(directory.rglob("*")):
        parts = path.relative_to(directory).parts
        is_notice = any(map(NOTICE.match, parts)) and path.suffix != ".rs"
        if is_notice and UNUSED.isdisjoint(parts) and path.is_file():
            files.append(path)
    # 0BSD requires no notice.
    if files or license_of(crate) == "0BSD":
        return files
    for name in sorted(license_of(crate).split(" OR ")):
        if (path := standard_texts / f"{name}.txt").exists():
            return [path]
    sys.exit(
        f"neither {directory} nor {standard_texts} has the text of {license_of(crate)}"
    )


def print_notices(crates: list[Crate]) -> None:
    standard_texts = Path(output("rustc --print sysroot"), "share/doc/rust/licenses")
    users: defaultdict[str, list[str]] = defaultdict(list)
    users[(ROOT / "LICENSE").read_text().strip()].append("Rust's standard library")
    print(
        "kvtool contains Rust's standard library and the following unmodified crates."
    )
    print("`cargo info NAME@VERSION` downloads the source of a crate.\n")
    for crate in crates:
        if crate["source"] is None:
            continue
        name = f"{crate['name']}@{crate['version']}"
        print(f"{name}: {license_of(crate)}")
        for credit in filter(None, [crate["repository"], *crate["authors"]]):
            print(f"    {credit}")
        for path in notice_files(crate, standard_texts):
            users[path.read_text("utf-8", "replace").strip()].append(name)
    for text, names in users.items():
        print("", "=" * 80, *dict.fromkeys(names), "-" * 80, text, sep="\n")


def component(crate: Crate) -> dict[str, Any]:
    entry = {
        "type": "application" if crate["name"] == "kvtool" else "library",
        "name": crate["name"],
        "version": crate["version"],
        "licenses": [{"expression": license_of(crate)}],
    }
    # The crates of this repository are not the published ones with the same names.
    if crate["source"]:
        entry["purl"] = f"pkg:cargo/{crate['name']}@{quote(crate['version'])}"
    return entry


def print_sbom(crates: list[Crate]) -> None:
    kvtool = next(crate for crate in crates if crate["name"] == "kvtool")
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": component(kvtool)},
        "components": [component(crate) for crate in crates if crate is not kvtool],
    }
    print(json.dumps(document, indent=2))


def main() -> None:
    formats = {"notices": print_notices, "sbom": print_sbom}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("format", choices=formats)
    formats[parser.parse_args().format](linked_crates())


if __name__ == "__main__":
    main()
