"""Checks that each module imports only from the layers below it in docs/ARCHITECTURE.md."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# Tests may use any layer, and `compat.rs` keeps released paths valid.
EXEMPT = {"bin", "lib", "tests", "testing", "compat"}
TEST_MODULE = re.compile(
    r"^#\[cfg\(test\)\]\n(#\[.*\n)*(pub\S* )?mod \w+ \{(?s:.*?)^\}", re.MULTILINE
)


def read_layers() -> dict[str, int]:
    """Returns the row of each module in the table of layers, counted from the top."""
    page = (ROOT / "docs/ARCHITECTURE.md").read_text()
    section = page.split("## Layers")[1].split("\n## ")[0]
    cells = re.findall(r"^\| (`.*?) \|", section, re.MULTILINE)
    return {
        name: row for row, cell in enumerate(cells) for name in re.findall(r"\w+", cell)
    }


def imports(source: str, depth: int) -> Iterator[str]:
    """Yields the top-level modules that a file names. It is `depth` modules below the root."""
    code = re.sub(r"(^|\s)//.*", "", TEST_MODULE.sub("", source))
    root = rf"\b(?:crate::|(?:super::){{{depth},}})"
    yield from re.findall(root + r"(\w+)", code)
    for group in re.findall(root + r"\{([^;]*)\};", code):
        while "{" in group:
            group = re.sub(r"\{[^{}]*\}", "", group)
        yield from re.findall(r"(?:^|,)\s*(\w+)", group)


def violations() -> Iterator[str]:
    layers = read_layers()
    for path in sorted((ROOT / "src").rglob("*.rs")):
        name = path.relative_to(ROOT)
        parts = [part for part in name.with_suffix("").parts[1:] if part != "mod"]
        if EXEMPT.intersection(parts):
            continue
        own = parts[0]
        if own not in layers:
            yield f"{name}: add `{own}` to the layers in docs/ARCHITECTURE.md"
            continue
        for other in sorted(set(imports(path.read_text(), len(parts))) - {own}):
            if other in layers and layers[other] <= layers[own]:
                yield f"{name}: `{own}` imports `{other}`, which is not in a lower layer"


if __name__ == "__main__":
    sys.exit("\n".join(violations()) or None)
