"""Checks that each module imports only from the layers below it.

docs/ARCHITECTURE.md gives the order of the top-level modules. The comments at the top
of their `mod.rs` files give the order inside the `ORDERED_MODULES`.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
ARCHITECTURE = "docs/ARCHITECTURE.md"
ORDERED_MODULES = ["api", "copy", "mvcc", "net", "peer", "shard"]
# Tests may use any layer.
EXEMPT = {"bin", "lib", "openssl_tests", "tests", "testing"}
# This file only re-exports the client of `shard` under its documented path.
EXEMPT_FILE = Path("src/client/sharded.rs")
TEST_MODULE = re.compile(
    r"^#\[cfg\(test\)\]\n(#\[.*\n)*(pub\S* )?mod \w+ \{(?s:.*?)^\}", re.MULTILINE
)

# The position of each module, counted from the top.
Layers = dict[str, int]


def top_layers() -> Layers:
    """Reads the table of layers, in which several modules may share a row."""
    page = (ROOT / ARCHITECTURE).read_text()
    section = page.split("## Layers")[1].split("\n## ")[0]
    cells = re.findall(r"^\| (`.*?) \|", section, re.MULTILINE)
    return {
        name: row for row, cell in enumerate(cells) for name in re.findall(r"\w+", cell)
    }


def inner_layers(source: str) -> Layers:
    """Reads the list of modules in the comment at the top of a `mod.rs`."""
    names = re.findall(r"^//!? - \[?`(\w+)`", source, re.MULTILINE)
    return {name: row for row, name in enumerate(names)}


def imports(source: str, parent: str, depth: int) -> Iterator[str]:
    """Yields the items of `parent` that a file names. It is `depth` modules below that."""
    code = re.sub(r"(^|\s)//.*", "", TEST_MODULE.sub("", source))
    start = rf"(?<![\w:])(?:{parent}::|(?:super::){{{depth}}})"
    yield from re.findall(start + r"(\w+)", code)

    for group in re.findall(start + r"\{([^;]*)\};", code):
        while "{" in group:
            group = re.sub(r"\{[^{}]*\}", "", group)
        yield from re.findall(r"(?:^|,)\s*(\w+)", group)


def reexports(source: str) -> dict[str, str]:
    """Returns the module from which a `mod.rs` takes each item that it re-exports."""
    statements = re.findall(r"^pub\S* use (\w+)::([^;]*);", source, re.MULTILINE)
    return {
        item: module
        for module, items in statements
        for item in re.findall(r"(\w+)\s*(?:[,}]|$)", items)
    }


def violations(
    folder: Path, parent: str, layers: Layers, origins: dict[str, str], listed_in: str
) -> Iterator[str]:
    """Yields the imports among the modules in `folder` that do not point down."""
    for module in layers.keys() - {path.stem for path in folder.iterdir()}:
        yield f"{listed_in}: remove `{module}`, which does not exist"

    for path in sorted(folder.rglob("*.rs")):
        name = path.relative_to(ROOT)
        relative = path.relative_to(folder).with_suffix("")
        parts = [part for part in relative.parts if part != "mod"]
        if not parts or EXEMPT.intersection(parts) or name == EXEMPT_FILE:
            continue

        own = parts[0]
        if own not in layers:
            yield f"{name}: add `{own}` to the layers in {listed_in}"
            continue

        items = imports(path.read_text(), parent, len(parts))
        for other in sorted({origins.get(item, item) for item in items} - {own}):
            if other in layers and layers[other] <= layers[own]:
                yield f"{name}: `{own}` imports `{other}`, which is not in a lower layer"


def all_violations() -> Iterator[str]:
    yield from violations(ROOT / "src", "crate", top_layers(), {}, ARCHITECTURE)

    for module in ORDERED_MODULES:
        listed_in = f"src/{module}/mod.rs"
        source = (ROOT / listed_in).read_text()
        yield from violations(
            ROOT / "src" / module,
            f"crate::{module}",
            inner_layers(source),
            reexports(source),
            listed_in,
        )


if __name__ == "__main__":
    sys.exit("\n".join(all_violations()) or None)
