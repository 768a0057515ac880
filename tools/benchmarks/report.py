"""Replaces the text between `<!-- figures: NAME -->` and `<!-- end -->` in the pages."""

import json
import re
import sys
import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from .plot import plot
from .rows import HEADLINES, RAW_COMMIT, TABLES, Row, number, rate
from .workloads import DEGRADED, ON_FOUNDATIONDB, STORES, WORKLOADS

PAGES = ("README.md", "docs/reference/benchmarks.md")
PLOT = "docs/failures.svg"
BLOCK = re.compile(r"(<!-- figures: (\S+) -->\n).*?(<!-- end -->)", re.DOTALL)
COMPARED = ("kvtool", "etcd")
COLUMNS = ("Measurement", *COMPARED, "Advantage")
MISSING = "not measured"
LINE_WIDTH = 100


def table(columns: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    head, *body = ("| " + " | ".join(cells) + " |" for cells in (columns, *rows))
    return "\n".join([head, "|---" * len(columns) + "|", *body])


def shell_block(commands: Iterable[str]) -> str:
    lines = (
        " \\\n    ".join(textwrap.wrap(it, LINE_WIDTH, break_on_hyphens=False))
        for it in commands
    )
    return "\n".join(["```sh", *lines, "```"])


def paragraph(text: str) -> str:
    return textwrap.fill(text, LINE_WIDTH, break_on_hyphens=False)


def listed(texts: Iterable[str]) -> str:
    *others, last = dict.fromkeys(texts)
    return f"{', '.join(others)} and {last}" if others else last


def describe_setups(setups: list[Any]) -> str:
    return paragraph(
        f"The figures were measured in {listed(it['month'] for it in setups)} with "
        f"{listed(name for it in setups for name in it['versions'])}. "
        f"The machine has {listed(it['machine'] for it in setups)}."
    )


def failures(result: Any) -> int:
    """Counts the failed and unfinished operations in all reports within a result."""
    if isinstance(result, list):
        return sum(map(failures, result))
    if not isinstance(result, dict):
        return 0
    if "unfinished" in result:
        return int(result["unfinished"] + sum(it["count"] for it in result["errors"]))
    return int(result.get("error_count", 0)) + failures(list(result.values()))


def read_result(file: Path) -> Any:
    try:
        return json.loads(file.read_text())
    except ValueError as error:
        sys.exit(f"{file} is damaged, so repeat its run: {error}")


class Results:
    def __init__(self, directory: Path) -> None:
        self.runs = {
            (name, store): read_result(file)
            for name in WORKLOADS
            for store in STORES
            if (file := directory / f"{name}.{store}.json").exists()
        }
        if not self.runs:
            sys.exit(f"{directory} has no results")

    def figure(self, row: Row, store: str) -> float | None:
        value = self.runs.get((row.workload, store))
        for key in row.path.split(".")[1:]:
            if value is not None:
                value = value[int(key) if key.isdigit() else key]
        return value

    def advantage(self, row: Row) -> float | None:
        ours, theirs = self.figure(row, row.store), self.figure(row, "etcd")
        if ours is None or theirs is None or min(ours, theirs) <= 0:
            return None
        return ours / theirs if row.unit is rate else theirs / ours

    def cells(self, row: Row) -> list[str]:
        figures = (self.figure(row, store) for store in (row.store, "etcd"))
        texts = (MISSING if it is None else row.unit(it) for it in figures)
        advantage = self.advantage(row)
        return [row.title, *texts, f"{number(advantage)}x" if advantage else ""]

    def notes(self, rows: Iterable[Row]) -> Iterator[str]:
        """Yields a sentence for each run with failures."""
        runs = ((row.workload, it) for row in rows for it in (row.store, "etcd"))
        for name, store in dict.fromkeys(runs):
            if count := failures(self.runs.get((name, store))):
                yield (
                    f"On {'FoundationDB' if store == 'fdb' else store}, {count:,} of the "
                    f"operations of the workload `{name}` failed or did not finish."
                )

    def section(self, rows: list[Row]) -> str:
        """Returns the commands, the table and its notes."""
        commands = []
        for name, ours in dict.fromkeys((row.workload, row.store) for row in rows):
            if ours == "kvtool" and (run := self.runs.get((name, ours))):
                commands += run["setup"]["commands"]
        blocks = [shell_block(commands)] if commands else []
        blocks.append(table(COLUMNS, map(self.cells, rows)))
        return "\n\n".join([*blocks, *self.notes(rows)])

    def degraded(self) -> str:
        def cell(name: str, store: str, kind: str) -> str:
            if not (run := self.runs.get((name, store))):
                return MISSING
            text = f"{number(run[kind]['p50'])} / {number(run[kind]['p99'])}"
            failed = run["failed"][kind]
            return f"{text}; {failed:,} failed" if failed else text

        columns = [(store, kind) for store in COMPARED for kind in ("put", "get")]
        return table(
            ["Scenario", *(f"{store}: {kind}" for store, kind in columns)],
            (
                [title, *(cell(name, *it) for it in columns)]
                for name, title in DEGRADED.items()
            ),
        )

    def headlines(self) -> str:
        lines = (
            [setup if row is rows[0] else "", *self.cells(row)]
            for setup, rows in HEADLINES.items()
            for row in rows
        )
        notes = self.notes(row for rows in HEADLINES.values() for row in rows)
        return "\n\n".join([table(["Setup", *COLUMNS], lines), *notes])

    def raw_commit(self) -> str:
        figure = self.figure(RAW_COMMIT, RAW_COMMIT.store)
        text = MISSING if figure is None else RAW_COMMIT.unit(figure)
        return f"The {RAW_COMMIT.title} is {text}."

    def setup(self) -> str:
        return describe_setups([run["setup"] for run in self.runs.values()])

    def problems(self) -> Iterator[str]:
        """Names whatever makes the results differ from one whole run of `measure`."""
        for name in WORKLOADS:
            for store in STORES if name in ON_FOUNDATIONDB else COMPARED:
                if (name, store) not in self.runs:
                    yield f"{name} has no result on {store}"
        seen = defaultdict(set)
        for (name, store), run in self.runs.items():
            setup = run["setup"]
            if (setup["scale"], setup["size"]) != (1, 1):
                yield f"{name} ran on {store} with --scale or --size"
            seen["machine"].add(setup["machine"])
            for version in setup["versions"]:
                seen[version.split()[0]].add(version)
        for values in seen.values():
            if len(values) > 1:
                yield f"the results mix {' and '.join(sorted(values))}"


def print_tables(directory: Path) -> None:
    results = Results(directory)
    sections = (
        f"## {name}\n\n{results.section(rows)}" for name, rows in TABLES.items()
    )
    print(results.setup(), results.degraded(), *sections, sep="\n\n")
    print(f"\n{results.raw_commit()}")
    for problem in results.problems():
        print(f"warning: {problem}", file=sys.stderr)


def write_page(page: Path, blocks: dict[str, str]) -> None:
    old = page.read_text()
    new, count = BLOCK.subn(lambda it: f"{it[1]}\n{blocks[it[2]]}\n\n{it[3]}", old)
    if not count:
        sys.exit(f"{page} has no markers for figures")
    page.write_text(new)
    print(f"wrote {page}")


def write_pages(directory: Path, root: Path) -> None:
    results = Results(directory)
    if problems := list(results.problems()):
        advice = "Repeat these runs, or use --print to see the figures as they are:"
        sys.exit("\n  ".join([advice, *problems]))
    blocks = {name: results.section(rows) for name, rows in TABLES.items()} | {
        "setup": results.setup(),
        "degraded": results.degraded(),
        "raw-commit": results.raw_commit(),
        "headlines": results.headlines(),
    }
    for page in PAGES:
        write_page(root / page, blocks)
    runs = [run for key, run in results.runs.items() if key[0] == "stall-then-kill"]
    (root / PLOT).write_text(plot(runs))
    print(f"wrote {PLOT}")
