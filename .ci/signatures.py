"""Lists every public path of a workspace with its types, from rustdoc's JSON, and compares two."""

import json
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

Json = dict[str, Any]

INTERNAL_FILE = re.compile(r"(^|/)src/internal(\.rs$|/)")


def without_internal(document: Json) -> Json:
    """Unlinks a crate's module `internal`, and the inherent `impl` blocks in its files.

    The items stay in the index, so one that is also exported at another path is still found there.
    """
    index = document["index"]

    def is_internal_module(number: Any) -> bool:
        entry = index.get(str(number))
        return entry is not None and entry["name"] == "internal" and "module" in entry["inner"]

    def is_internal_impl(number: Any) -> bool:
        entry = index.get(str(number))
        if entry is None or entry["span"] is None or entry["inner"]["impl"]["trait"] is not None:
            return False
        return INTERNAL_FILE.search(entry["span"]["filename"]) is not None

    root = index[str(document["root"])]["inner"]["module"]
    root["items"] = [it for it in root["items"] if not is_internal_module(it)]
    for entry in index.values():
        ((kind, body),) = entry["inner"].items()
        if kind in ("struct", "enum", "union"):
            body["impls"] = [it for it in body["impls"] if not is_internal_impl(it)]
    return document


class Item(NamedTuple):
    """An entry of a crate's index."""

    crate: str
    kind: str
    name: str
    body: Any
    is_public: bool


class Named(NamedTuple):
    """A reference to a type or trait."""

    name: str
    arguments: Any


class Api:
    """The crates of one revision, without their modules `internal`."""

    def __init__(self, folder: Path) -> None:
        self.crates = {
            file.stem: without_internal(json.loads(file.read_bytes()))
            for file in folder.glob("*.json")
        }
        self.definitions = {
            (*entry["path"], entry["kind"]): (crate, number)
            for crate, document in self.crates.items()
            for number, entry in document["paths"].items()
            if entry["crate_id"] == 0
        }
        self.aliases: defaultdict[str, set[str]] = defaultdict(set)
        self.signatures = {
            crate: dict(self.walk(self.item(crate, document["root"]), crate, ()))
            for crate, document in self.crates.items()
        }

    def items(self, crate: str) -> Json:
        """The signature of each public path."""
        return self.signatures.get(crate, {})

    def changes_since(self, released: "Api", crate: str) -> list[str]:
        """The released paths of a crate that are gone or have other types."""
        now = self.items(crate)
        return [
            f"{path} {'changed its signature' if path in now else 'is gone'}"
            for path, signature in released.items(crate).items()
            if path not in now or not self.is_same(signature, now[path])
        ]

    def additions_since(self, released: "Api", crate: str) -> set[str]:
        """The public paths of a crate that the release does not have."""
        return self.items(crate).keys() - released.items(crate).keys()

    def is_same(self, old: Any, new: Any) -> bool:
        """Whether two signatures are equal, if a renamed type has its old name as an alias."""
        if isinstance(old, Named) and isinstance(new, Named):
            is_named_alike = old.name == new.name or old.name in self.aliases[new.name]
            return is_named_alike and self.is_same(old.arguments, new.arguments)
        if isinstance(old, list) and isinstance(new, list):
            return len(old) == len(new) and all(map(self.is_same, old, new))
        return bool(old == new)

    def item(self, crate: str, number: Any) -> Item | None:
        """An item by its number in a crate. It may be defined in another one of the workspace."""
        document, key = self.crates[crate], str(number)
        entry = document["index"].get(key)
        if entry is None or entry["crate_id"] != 0:
            path = document["paths"].get(key)
            matches = path and self.definitions.get((*path["path"], path["kind"]))
            return self.item(*matches) if matches and matches[0] != crate else None
        ((kind, body),) = entry["inner"].items()
        return Item(crate, kind, entry["name"], body, entry["visibility"] == "public")

    def exports(self, module: Item, globbed: tuple[Item, ...] = ()) -> dict[str, list[Item | None]]:
        """The items that a module exports under each name. None is an item of a dependency."""
        declared: defaultdict[str, list[Item | None]] = defaultdict(list)
        imported: dict[str, list[Item | None]] = {}
        for item in (self.item(module.crate, number) for number in module.body["items"]):
            if item is None or not item.is_public:
                continue
            if item.kind != "use":
                declared[item.name].append(item)
                continue
            target = self.item(module.crate, item.body["id"])
            if not item.body["is_glob"]:
                declared[item.body["name"]].append(target)
            elif target is not None and target.kind == "module" and target not in globbed:
                imported.update(self.exports(target, (*globbed, module)))
        return {**imported, **declared}

    def walk(
        self, item: Item | None, path: str, parents: tuple[Item, ...]
    ) -> Iterator[tuple[str, Any]]:
        """Yields the item's path and signature, and those of its members."""
        if item is not None and item.kind == "type_alias":
            target = item.body["type"].get("resolved_path")
            if target is not None and not target["args"]:
                item = self.item(item.crate, target["id"]) or item
        if item is None:
            yield path, "foreign"
            return
        self.aliases[item.name].add(path.rpartition("::")[2])
        yield f"{path} ({item.kind})", self.types(item)
        if item.kind == "module" and item not in parents:
            for name, members in self.exports(item).items():
                for member in members:
                    yield from self.walk(member, f"{path}::{name}", (*parents, item))
        for member in self.members(item):
            yield from self.walk(member, f"{path}::{member.name}", parents)

    def members(self, item: Item) -> Iterator[Item]:
        """The public fields, variants and associated items of a type or trait."""

        def items(numbers: list[Any]) -> list[Item]:
            matches = (self.item(item.crate, number) for number in numbers if number is not None)
            return [it for it in matches if it is not None]

        if item.kind in ("struct", "variant") and isinstance(item.body["kind"], dict):
            (shape,) = item.body["kind"].values()
            fields = items(shape["fields"] if isinstance(shape, dict) else shape)
            yield from (it for it in fields if it.is_public or item.kind == "variant")
        if item.kind in ("enum", "trait"):
            yield from items(item.body["variants" if item.kind == "enum" else "items"])
        if item.kind in ("struct", "enum"):
            for block in items(item.body["impls"]):
                if block.body["trait"] is None:
                    yield from (it for it in items(block.body["items"]) if it.is_public)

    def types(self, item: Item) -> Any:
        """The types in an item's declaration."""
        if item.kind == "function":
            signature = item.body["sig"]
            parameters = [kind for _, kind in signature["inputs"]]
            parts = [item.body["header"]["is_async"], parameters, signature["output"]]
            return self.normalised(item.crate, parts)
        if item.kind == "struct_field":
            return self.normalised(item.crate, item.body)
        if item.kind in ("constant", "static", "assoc_const", "type_alias"):
            return self.normalised(item.crate, item.body["type"])
        return None

    def normalised(self, crate: str, node: Any) -> Any:
        """A type without item numbers, import paths and the names of lifetimes."""
        if isinstance(node, list):
            return [self.normalised(crate, part) for part in node]
        if not isinstance(node, dict):
            return node
        if "id" in node and "path" in node:
            entry = self.crates[crate]["paths"].get(str(node["id"]))
            name = entry["path"][-1] if entry else node["path"].rpartition("::")[2]
            return Named(name, self.normalised(crate, node["args"]))
        parts = [[key, part] for key, part in sorted(node.items()) if key != "lifetime"]
        return self.normalised(crate, parts)
