"""Compares the crate's public Rust API with that of the last release.

The API is a list of facts about each public path, such as its signature or a trait that it
implements. Each released fact must still hold. Hidden and deprecated items count as public.
"""

import argparse
import gzip
import json
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from rust_syntax import Item, Printer, tagged

RELEASED = Path("tests/released/2cff8151/public-api.txt.gz")
ADDED = Path("tests/released/added-public-api.txt")
CHANGED = Path("tests/released/changed-public-api.txt")

AUTO_TRAITS = {"Send", "Sync", "Unpin"}
# Derive macros implement these traits, which stable Rust cannot name.
UNSTABLE_TRAITS = {"StructuralPartialEq", "TrivialClone"}
REQUIRES = "requires only"

# The facts about each public path.
Api = dict[str, set[str]]


class Crate:
    """The items in rustdoc's JSON output."""

    def __init__(self, path: Path, released: Api) -> None:
        document = json.loads(path.read_text())
        self.index: dict[int, Item] = {
            int(id): item for id, item in document["index"].items()
        }
        root = self.index[document["root"]]
        self.public = list(self.walk(root, root["name"], []))
        names = {
            int(id): short_name(it["path"]) for id, it in document["paths"].items()
        }
        # A type is named by its shortest released path, which it keeps when it moves.
        for name, item in sorted(
            self.public, key=lambda it: (it[0] in released, -len(it[0]), it[0])
        ):
            names[item["id"]] = name
        self.printer = Printer(names, self.of_kind("type_alias"))
        self.impl_of = {
            id: block
            for block in self.of_kind("impl").values()
            for id in block["items"]
        }

    def of_kind(self, kind: str) -> dict[int, Item]:
        return {
            id: it["inner"][kind]
            for id, it in self.index.items()
            if kind in it["inner"]
        }

    def items(self, ids: list[int]) -> list[Item]:
        """Returns those of the items that are public and belong to this crate."""
        return [self.index[id] for id in ids if id in self.index]

    def impls(self, body: Item) -> list[Item]:
        ids = body.get("impls", []) + body.get("implementations", [])
        return [item["inner"]["impl"] for item in self.items(ids)]

    def members(self, item: Item) -> list[Item]:
        """Returns the named fields, variants, trait items and inherent methods of a type."""
        kind, body = tagged(item["inner"])
        if kind == "trait":
            return self.items(body["items"])
        if kind not in ("struct", "enum"):
            return []
        ids = list(body.get("variants", []))
        if kind == "struct" and "plain" in body["kind"]:
            ids += body["kind"]["plain"]["fields"]
        for block in self.impls(body):
            if not block["trait"]:
                ids += block["items"]
        return self.items(ids)

    def walk(
        self, item: Item, path: str, parents: list[int]
    ) -> Iterator[tuple[str, Item]]:
        """Yields `item`, which `path` names, and everything below it."""
        yield path, item
        if item["id"] in parents:
            return
        parents = [*parents, item["id"]]
        kind, body = tagged(item["inner"])
        if kind == "type_alias" and "resolved_path" in body["type"]:
            for target in self.items([body["type"]["resolved_path"]["id"]]):
                yield from self.walk(target, path, parents)
        elif kind == "module":
            for child in self.items(body["items"]):
                use = child["inner"].get("use")
                if use and use["is_glob"]:
                    name = path
                else:
                    name = f"{path}::{(use or child)['name']}"
                target = self.index.get(use["id"], child) if use else child
                yield from self.walk(target, name, parents)
        else:
            yield from ((f"{path}::{it['name']}", it) for it in self.members(item))

    def facts(self, item: Item) -> Iterator[str]:
        """Yields what a program that uses the item can depend on."""
        kind, body = tagged(item["inner"])
        printer = self.printer
        if block := self.impl_of.get(item["id"]):
            printer = replace(printer, bindings={"Self": printer.type(block["for"])})
            yield f"in {printer.impl(block)}"
        match kind:
            case "function":
                yield printer.function(body)
                if body["header"]["is_const"]:
                    yield "is const"
            case "struct_field":
                yield f"field: {printer.type(body)}"
            case "constant" | "assoc_const" | "static":
                yield f"{kind}: {printer.type(body['type'])}"
            case "type_alias":
                yield f"type{printer.generics(body)[0]} = {printer.type(body['type'])}"
            case "assoc_type":
                yield f"type{''.join(printer.generics(body))}: ({printer.bounds(body['bounds'])})"
            case "use":
                yield f"use {printer.names.get(body['id'], body['source'])}"
            case "struct" | "enum" | "variant" | "trait":
                yield kind + "".join(printer.generics(body))
                yield from self.contents(item)
                yield from self.implementations(body)
            case _:
                yield kind

    def contents(self, item: Item) -> Iterator[str]:
        """Yields what a program needs to construct, match or implement the item."""
        kind, body = tagged(item["inner"])
        is_exhaustive = "non_exhaustive" not in item["attrs"]
        if kind == "trait":
            yield f"{'unsafe ' * body['is_unsafe']}extends ({self.printer.bounds(body['bounds'])})"
            yield naming(REQUIRES, list(filter(is_required, self.members(item))))
            if body["is_dyn_compatible"]:
                yield "is dyn compatible"
        elif kind == "enum":
            if is_exhaustive:
                yield naming("has only the variants", self.items(body["variants"]))
        else:
            shape, ids = tagged(body["kind"])
            if isinstance(ids, dict):
                is_exhaustive &= not ids["has_stripped_fields"]
                shape, ids = "named", ids["fields"]
            fields = self.items(ids or [])
            if is_exhaustive and len(fields) == len(ids or []):
                yield naming(f"has only the {shape} fields", fields)
            # The named fields of a struct have paths of their own.
            if (kind, shape) != ("struct", "named"):
                for it in fields:
                    yield f"field {it['name']}: {self.printer.type(it['inner']['struct_field'])}"
            if body.get("discriminant"):
                yield f"= {body['discriminant']['value']}"

    def implementations(self, body: Item) -> Iterator[str]:
        """Yields the trait implementations of a type or a trait, with their associated types."""
        for block in self.impls(body):
            if not block["trait"] or block["blanket_impl"] or block["is_negative"]:
                continue
            name = block["trait"]["path"].split("::")[-1]
            if name in UNSTABLE_TRAITS or (
                block["is_synthetic"] and name not in AUTO_TRAITS
            ):
                continue
            header = self.printer.impl(block)
            yield header
            for it in self.items(block["items"]):
                if value := it["inner"].get("assoc_type"):
                    yield f"{header}: {it['name']} = {self.printer.type(value['type'])}"

    def api(self) -> Api:
        api: Api = defaultdict(set)
        for path, item in self.public:
            api[path].update(self.facts(item))
        return api


def short_name(path: list[str]) -> str:
    """Leaves out the inner modules of a path, which are often private and may change."""
    if path[0] in ("core", "alloc", "std"):
        return "::".join(["std", *path[1:-1][:1], path[-1]])
    return f"{path[0]}::{path[-1]}"


def naming(text: str, items: list[Item]) -> str:
    return " ".join([text, *sorted(item["name"] for item in items)])


def is_required(member: Item) -> bool:
    kind, body = tagged(member["inner"])
    default = {"function": "has_body", "assoc_const": "value", "assoc_type": "type"}
    return not body[default[kind]]


def holds(fact: str, facts: set[str]) -> bool:
    """Returns whether a released fact is still true. A trait may require less than it did."""
    if fact.startswith(REQUIRES):
        words = set(fact.split())
        return any(it.startswith(REQUIRES) and set(it.split()) <= words for it in facts)
    return fact in facts


def read_list(path: Path) -> set[str]:
    lines = path.read_text().splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def compare(released: Api, public: Api) -> bool:
    """Prints the differences that no list allows, and returns whether there are none."""
    added, accepted = read_list(ADDED), read_list(CHANGED)
    new = public.keys() - released.keys()
    changes = set()
    for path in released.keys() & public.keys():
        if lost := [it for it in released[path] if not holds(it, public[path])]:
            changes |= {f"{path} - {it}" for it in lost}
            changes |= {f"{path} + {it}" for it in public[path] - released[path]}
    problems = {
        "were released and are gone: keep them in a compat.rs": (
            released.keys() - public.keys()
        ),
        f"have changed: undo that, or copy the lines to {CHANGED} if no program can break": (
            changes - accepted
        ),
        f"are new: make them pub(crate), or list them in {ADDED} if users need them": (
            new - added
        ),
        f"are no longer new: remove them from {ADDED}": added - new,
        f"no longer differ in this way: remove them from {CHANGED}": accepted - changes,
    }
    for problem, paths in problems.items():
        if paths:
            print(f"These public paths {problem}", *sorted(paths), sep="\n    ")
    print(f"NOTE {len(public)} public paths, of which {len(new)} are new")
    return not any(problems.values())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("json", type=Path, help="rustdoc's output")
    parser.add_argument("--record", action="store_true", help=f"write {RELEASED}")
    arguments = parser.parse_args()
    if arguments.record:
        api = Crate(arguments.json, {}).api()
        lines = sorted(f"{path} {fact}\n" for path in api for fact in api[path])
        RELEASED.parent.mkdir(parents=True, exist_ok=True)
        RELEASED.write_bytes(gzip.compress("".join(lines).encode(), mtime=0))
        return 0
    released: Api = defaultdict(set)
    for line in gzip.decompress(RELEASED.read_bytes()).decode().splitlines():
        path, fact = line.split(" ", 1)
        released[path].add(fact)
    return 0 if compare(released, Crate(arguments.json, released).api()) else 1


if __name__ == "__main__":
    sys.exit(main())
