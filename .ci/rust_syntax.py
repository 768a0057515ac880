"""Prints the types and signatures in rustdoc's JSON output in Rust's syntax."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Any

Item = dict[str, Any]


def tagged(value: str | Item) -> tuple[str, Any]:
    """Returns the variant and the contents of a serialized enum."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def listed(before: str, parts: Iterable[str], after: str = "") -> str:
    """Joins the parts with commas, or returns nothing if there are none."""
    text = ", ".join(parts)
    return text and before + text + after


@dataclass(frozen=True)
class Printer:
    """Prints a type the same way wherever it is defined, and expands the crate's aliases."""

    names: dict[int, str]
    aliases: dict[int, Item]
    # The values of `Self`, and of the parameters of an alias that is being expanded.
    bindings: dict[str, str] = field(default_factory=dict)

    def type(self, value: Item) -> str:
        """Prints a type or a generic argument."""
        kind, it = tagged(value)
        match kind:
            case "type":
                return self.type(it)
            case "resolved_path":
                return self.path(it)
            case "primitive" if it == "never":
                # This is an alias of `!`, and the name that the released API was recorded with.
                return "std::convert::Infallible"
            case "generic" | "primitive" | "lifetime":
                return self.bindings.get(it, str(it))
            case "const" | "constant":
                return str(it["expr"])
            case "tuple":
                return f"({', '.join(map(self.type, it))}{',' * (len(it) == 1)})"
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref":
                lifetime = self.bindings.get(it["lifetime"], it["lifetime"])
                lifetime = "" if lifetime in (None, "'_") else f"{lifetime} "
                return f"&{lifetime}{'mut ' * it['is_mutable']}{self.type(it['type'])}"
            case "raw_pointer":
                access = "mut" if it["is_mutable"] else "const"
                return f"*{access} {self.type(it['type'])}"
            case "impl_trait":
                return f"impl {self.bounds(it)}"
            case "dyn_trait":
                traits = sorted(self.path(each["trait"]) for each in it["traits"])
                lifetime = self.bindings.get(it["lifetime"], it["lifetime"])
                return "dyn " + " + ".join(filter(None, [*traits, lifetime]))
            case "function_pointer":
                return self.function(it)
            case "qualified_path":
                arguments = self.arguments(it["args"])
                return f"{self.type(it['self_type'])}::{it['name']}{arguments}"
        raise ValueError(f"rustdoc's output has an unknown kind of type: {value}")

    def path(self, path: Item) -> str:
        alias = self.aliases.get(path["id"])
        if not alias:
            name = self.names.get(path["id"], str(path["path"]).split("::")[-1])
            return name + self.arguments(path["args"])
        given = iter(path["args"]["angle_bracketed"]["args"] if path["args"] else [])
        bindings = {}
        for parameter in alias["generics"]["params"]:
            if value := next(given, tagged(parameter["kind"])[1].get("default")):
                bindings[parameter["name"]] = self.type(value)
        return replace(self, bindings=bindings).type(alias["type"])

    def arguments(self, arguments: Item | None) -> str:
        if not arguments:
            return ""
        kind, it = tagged(arguments)
        if kind == "parenthesized":
            return self.call(map(self.type, it["inputs"]), it["output"])
        parts = [self.type(each) for each in it["args"]]
        for each in it["constraints"]:
            kind, value = tagged(each["binding"])
            if kind == "equality":
                parts.append(f"{each['name']} = {self.type(value)}")
            else:
                parts.append(f"{each['name']}: {self.bounds(value)}")
        return listed("<", parts, ">")

    def bounds(self, bounds: list[Item]) -> str:
        parts = []
        for kind, it in map(tagged, bounds):
            if kind == "trait_bound":
                parts.append("?" * (it["modifier"] == "maybe") + self.path(it["trait"]))
            elif kind == "use":
                parts.append(f"use<{', '.join(tagged(each)[1] for each in it)}>")
            else:
                parts.append(it)
        return " + ".join(sorted(parts))

    def generics(self, item: Item) -> tuple[str, str]:
        """Returns an item's parameters, and a `where` clause with all of their bounds."""
        generics = item.get("generics", {})
        parameters, clauses = [], []
        for each in generics.get("params", []):
            name, (kind, it) = each["name"], tagged(each["kind"])
            if kind == "lifetime":
                parameters.append(name)
                clauses += [f"{name}: {other}" for other in it["outlives"]]
            elif kind == "const":
                parameters.append(f"const {name}: {self.type(it['type'])}")
            elif not it["is_synthetic"]:
                default = f" = {self.type(it['default'])}" if it["default"] else ""
                parameters.append(name + default)
                clauses += [f"{name}: {self.bounds([one])}" for one in it["bounds"]]
        for kind, it in map(tagged, generics.get("where_predicates", [])):
            if kind == "lifetime_predicate":
                clauses += [f"{it['lifetime']}: {other}" for other in it["outlives"]]
            else:
                name = self.type(it["type"])
                clauses += [f"{name}: {self.bounds([one])}" for one in it["bounds"]]
        return listed("<", parameters, ">"), listed(" where ", sorted(clauses))

    def call(self, inputs: Iterable[str], output: Item | None) -> str:
        return f"({', '.join(inputs)})" + (f" -> {self.type(output)}" if output else "")

    def function(self, it: Item) -> str:
        header, signature = it["header"], it["sig"]
        prefix = "async " * header["is_async"] + "unsafe " * header["is_unsafe"]
        parameters, clause = self.generics(it)
        inputs = (
            "self: " * (name == "self") + self.type(value)
            for name, value in signature["inputs"]
        )
        return f"{prefix}fn{parameters}{self.call(inputs, signature['output'])}{clause}"

    def impl(self, it: Item) -> str:
        parameters, clause = self.generics(it)
        trait = f"{self.path(it['trait'])} for " if it["trait"] else ""
        return f"impl{parameters} {trait}{self.type(it['for'])}{clause}"
