"""Draws the latency of every request of `stall-then-kill`, with a panel for each store."""

import math
from collections.abc import Iterator
from html import escape

from .run import Result

WIDTH, LEFT, RIGHT = 840, 72, 816
PANEL_HEIGHT, PANEL_STEP, FIRST_TOP = 160, 238, 62
DECADES = ("1 ms", "10 ms", "100 ms", "1 s", "10 s")
# The axis has a margin of this many decades at each end.
MARGIN = 0.3
# The plot has its own background, because a page's theme need not match the browser's.
STYLE = """
text { font: 13px sans-serif; fill: #1f2328 }
.name { font-size: 15px; font-weight: bold }
.page { fill: #fff; stroke: #d1d9e0 }
path { fill: none }
.grid { stroke: #888; stroke-opacity: .3 }
.stall { fill: #d4a72c; fill-opacity: .2 }
.kill { stroke: #888; stroke-width: 1.5; stroke-dasharray: 5 3 }
.served { stroke: #2f81f7; stroke-width: 2.5; stroke-linecap: round }
.failed { stroke: #f0483e; stroke-width: 1.2 }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  .page { fill: #0d1117; stroke: #3d444d }
}
"""
SHAPES = {"served": "h.1", "failed": "m-3-3l6 6m0-6l-6 6"}


def text(x: float, y: float, words: str, anchor: str = "middle") -> str:
    return (
        f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{escape(words)}</text>'
    )


def marks(outcome: str, points: set[tuple[int, int]]) -> str:
    path = "".join(f"M{x} {y}{SHAPES[outcome]}" for x, y in sorted(points))
    return f'<path class="{outcome}" d="{path}"/>'


def panel(run: Result, top: int) -> Iterator[str]:
    timeline, bottom = run["timeline"], top + PANEL_HEIGHT
    requests, seconds = timeline["requests"], timeline["seconds"]

    def x(second: float) -> int:
        return int(LEFT + (RIGHT - LEFT) * second / seconds)

    def y(milliseconds: float) -> int:
        decades = math.log10(max(milliseconds, 10**-MARGIN)) + MARGIN
        share = min(1, decades / (len(DECADES) - 1 + 2 * MARGIN))
        return round(bottom - PANEL_HEIGHT * share)

    name, failed = escape(run["setup"]["versions"][0]), sum(run["failed"].values())
    title = f"{name}: {failed:,} of {len(requests):,} requests failed"
    yield f'<text class="name" x="{LEFT}" y="{top - 28}">{title}</text>'
    began, ended, kill = map(x, (*timeline["stall"], timeline["kill"]))
    area = f'x="{began}" y="{top}" width="{ended - began}" height="{PANEL_HEIGHT}"'
    yield f'<rect class="stall" {area}/>'
    yield text((began + ended) / 2, top - 6, "The leader's disk stalls")
    yield f'<path class="kill" d="M{kill} {top}V{bottom}"/>'
    yield text(kill, top - 6, "The leader is killed")
    for decade, label in enumerate(DECADES):
        yield f'<path class="grid" d="M{LEFT} {y(10**decade)}H{RIGHT}"/>'
        yield text(LEFT - 8, y(10**decade) + 4, label, "end")
    for second in range(0, int(seconds) + 1, math.ceil(seconds / 5)):
        yield text(x(second), bottom + 12, f"{second} s")
    yield marks("served", {(x(due), y(ms)) for _, due, ms, ok in requests if ok})
    yield marks("failed", {(x(due), y(ms)) for _, due, ms, ok in requests if not ok})


def plot(runs: list[Result]) -> str:
    height = FIRST_TOP + PANEL_STEP * len(runs) - 16
    legend = height - 20
    box = f'width="{WIDTH}" height="{height}"'
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" {box} viewBox="0 0 {WIDTH} {height}">',
        "<title>Latency while a disk stalls and a leader is killed</title>",
        f"<style>{STYLE}</style>",
        f'<rect class="page" {box} rx="6"/>',
        text(
            LEFT,
            legend,
            "Latency of each request (logarithmic), by the time of its start",
            "start",
        ),
    ]
    for x, outcome in (RIGHT - 130, "served"), (RIGHT - 50, "failed"):
        parts.append(marks(outcome, {(x, legend - 4)}))
        parts.append(text(x + 10, legend, outcome, "start"))
    for index, run in enumerate(runs):
        parts.extend(panel(run, FIRST_TOP + PANEL_STEP * index))
    return "\n".join([*parts, "</svg>\n"])
