"""Writes the tables of docs/reference/timings.md."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.report import (
    MISSING,
    describe_setups,
    listed,
    paragraph,
    read_result,
    table,
    write_page,
)
from benchmarks.rows import number

from .case import Case
from .data import KEY_COUNTS, ROOT
from .protocols import methods
from .run import CASES, result_file

USUAL, LARGE = KEY_COUNTS
# Each figure takes two columns: its values, and the advantage.
FIGURES = {
    "Usual": (USUAL, "seconds"),
    "Tenfold": (LARGE, "seconds"),
    "Tenfold, CPU": (LARGE, "cpu_seconds"),
}
# The titles of the tables, by the first part of their cases' names.
SECTIONS = {
    "command": "Commands",
    "grpc": "gRPC",
    "json": "JSON gateway",
    "data": "Sharded service, gRPC",
    "rest": "Sharded service, REST",
}


@dataclass
class Row:
    case: Case
    results: dict[int, Any]

    def values(self, keys: int, figure: str) -> list[float | None]:
        """Returns kvtool's value and that of its peer, with `None` for a failure."""
        sides = self.results[keys]["sides"] if keys in self.results else {}
        return [side.get(figure) for side in sides.values()]

    def advantage(self, keys: int, figure: str) -> float | None:
        match self.values(keys, figure):
            case [float(ours), float(theirs)] if ours > 0:
                return theirs / ours
        return None

    def peer(self) -> str:
        if not self.case.peer:
            return "none"
        if self.case.peer is self.case.ours:
            return "etcd"
        return f"`{self.case.peer.label}`"

    def cells(self) -> list[str]:
        cells = [f"`{self.case.name}`", self.peer()]
        for column in FIGURES.values():
            values = self.values(*column)
            texts = ("failed" if it is None else number(1000 * it) for it in values)
            cells.append(" / ".join(texts) or MISSING)
            cells.append(factor(self.advantage(*column)))
        return cells


def factor(advantage: float | None) -> str:
    if advantage is None:
        return ""
    return f"**{number(advantage)}x**" if advantage < 1 else f"{number(advantage)}x"


def summary(sections: dict[str, list[Row]]) -> str:
    def cell(rows: list[Row], column: tuple[int, str]) -> str:
        advantages = [it for row in rows if (it := row.advantage(*column))]
        if not advantages:
            return MISSING
        losses = sum(advantage < 1 for advantage in advantages)
        return f"{factor(median(advantages))}; {losses} of {len(advantages)} lost"

    lines = (
        [SECTIONS[name], *(cell(rows, column) for column in FIGURES.values())]
        for name, rows in sections.items()
    )
    return table(["Cases", *FIGURES], lines)


def untimed() -> str:
    """Names the commands and the gRPC methods that no case has."""
    manual = (ROOT / "docs/reference/commands.md").read_text()
    commands = re.findall(r"^#+ (kvtool .+)$", manual, re.MULTILINE)
    timed = [case.ours.label for case in CASES]
    names = [
        f"`{name}`"
        for name in [*commands, *methods()]
        # The subcommands of `bench` run for as long as they are told to.
        if not name.startswith("kvtool bench ")
        if not any(re.search(rf"{name}(?![\w-])", label) for label in timed)
    ]
    return paragraph(f"There is no case for {listed(names)}.") if names else ""


def report_survey(directory: Path, only_print: bool) -> None:
    rows = []
    for case in CASES:
        files = {keys: result_file(directory, case, keys) for keys in KEY_COUNTS}
        results = {keys: read_result(it) for keys, it in files.items() if it.exists()}
        rows.append(Row(case, results))
    setups = [result["setup"] for row in rows for result in row.results.values()]
    if not setups:
        sys.exit(f"{directory} has no results of a survey")

    sections = {
        name: [row for row in rows if row.results and row.case.name.startswith(name)]
        for name in SECTIONS
    }
    columns = ["Case", "Peer", *(it for name in FIGURES for it in (name, "Advantage"))]
    blocks = {
        "setup": describe_setups(setups),
        "summary": summary(sections),
        **{
            name: table(columns, map(Row.cells, rows))
            for name, rows in sections.items()
        },
        "untimed": untimed(),
    }
    if only_print:
        print(*blocks.values(), sep="\n\n")
        return

    if missing := [row.case.name for row in rows if len(row.results) < len(KEY_COUNTS)]:
        sys.exit(
            f"Use --print, or first run the survey with --only {' '.join(missing)}"
        )
    if any(setup != setups[0] for setup in setups):
        sys.exit(
            "The results mix programs, machines or seeds. Use --print, or repeat the survey."
        )
    write_page(ROOT / "docs/reference/timings.md", blocks)
