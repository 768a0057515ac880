"""An mdBook preprocessor that keeps the links which leave docs/ alive in the manual.

The pages link to files such as ../SECURITY.md, which works in a clone. The repository has no fixed
address on the web, so each such file becomes a page of the book, under `repository/`.
"""

import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
DOCS = ROOT / "docs"
# Matches code, which stays as it is, or the path of a relative link.
LINK = re.compile(r"(`+).*?\1|(?<=\]\()(?P<path>[^\s:#)]+)(?=[#)])", re.DOTALL)

Chapter = dict[str, Any]


def chapters(items: list[Any]) -> Iterator[Chapter]:
    """Yields the chapters at every depth, without separators and the titles of parts."""
    for item in items:
        if isinstance(item, dict) and "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def book_path(file: Path) -> Path:
    """Returns where a file or directory of the repository is in the book."""
    if file.is_relative_to(DOCS):
        return file.relative_to(DOCS)
    name = str(file.relative_to(ROOT)).removesuffix(".md")
    return Path(f"repository/{name}.md")


def relink(text: str, page: Path, outside: set[Path]) -> str:
    """Points a page's links into the book, and adds their targets outside docs/ to `outside`."""

    def replace(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = (page.parent / match["path"]).resolve()
        if not (target.exists() and target.is_relative_to(ROOT)):
            sys.exit(f"{page}: the link to {match[0]} has no target in the repository")
        if not target.is_relative_to(DOCS):
            outside.add(target)
        return os.path.relpath(book_path(target), book_path(page).parent)

    return LINK.sub(replace, text)


def as_markdown(file: Path) -> str:
    """Returns a page with the text of a file, or with the names of the files in a directory."""
    if file.suffix == ".md":
        return file.read_text()
    title = f"# {file.relative_to(ROOT)}\n\n"
    if file.is_file():
        return f"{title}````{file.suffix[1:] or 'text'}\n{file.read_text()}\n````\n"
    names = sorted(it.relative_to(file) for it in file.rglob("*") if it.is_file())
    items = "".join(f"- `{name}`\n" for name in names)
    return f"{title}This directory of the repository has these files:\n\n{items}"


def main() -> None:
    _context, book = json.load(sys.stdin)
    pages = {DOCS / it["path"]: it for it in chapters(book["items"])}
    for page in DOCS.rglob("*.md"):
        if page not in pages and page.name != "SUMMARY.md":
            sys.exit(f"{page}: add this page to docs/SUMMARY.md")

    outside: set[Path] = set()
    for page, chapter in pages.items():
        chapter["content"] = relink(chapter["content"], page, outside)
    # The added pages can link to further files.
    added: dict[Path, str] = {}
    while pending := outside - added.keys():
        for file in pending:
            added[file] = relink(as_markdown(file), file, outside)

    parent = pages[DOCS / "REPOSITORY.md"]
    for number, (file, content) in enumerate(sorted(added.items()), start=1):
        chapter = {
            "name": str(file.relative_to(ROOT)),
            "content": content,
            "number": [*parent["number"], number],
            "sub_items": [],
            "path": str(book_path(file)),
            "source_path": str(book_path(file)),
            "parent_names": [parent["name"]],
        }
        parent["sub_items"].append({"Chapter": chapter})
    json.dump(book, sys.stdout)


# mdBook first runs `manual.py supports RENDERER`, and takes the exit code 0 for a yes.
if __name__ == "__main__" and sys.argv[1:2] != ["supports"]:
    main()
