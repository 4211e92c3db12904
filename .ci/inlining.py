"""Copies re-exported items of other workspace crates into a crate's rustdoc JSON.

cargo-semver-checks reads one crate at a time, and would report a moved item as missing.
"""

from typing import Any

from signatures import Api, Json

ID_KEYS = {"id", "items", "impls", "implementations", "variants", "fields", "tuple"}
IDS_PER_CRATE = 1_000_000


def reexported_crates(api: Api, crate: str) -> set[str]:
    """The other crates of the workspace whose items this one re-exports, also indirectly."""
    uses = (entry["inner"].get("use") for entry in api.crates[crate]["index"].values())
    targets = (api.item(crate, use["id"]) for use in uses if use)
    direct = {target.crate for target in targets if target} - {crate}
    return direct.union(*(reexported_crates(api, other) for other in direct))


def inline_reexports(api: Api, crate: str) -> Json:
    """The crate's JSON, as if it defined all items of the workspace that it can reach."""
    order = [crate, *sorted(reexported_crates(api, crate))]

    def new_id(owner: str, old_id: int) -> int:
        path = api.crates[owner]["paths"].get(str(old_id))
        if path and path["crate_id"] != 0:
            definition = api.definitions.get((*path["path"], path["kind"]))
            if definition and definition[0] in order:
                owner, old_id = definition
        return order.index(owner) * IDS_PER_CRATE + int(old_id)

    def renumber(owner: str, node: Any, key: str = "") -> Any:
        if isinstance(node, dict):
            return {name: renumber(owner, part, name) for name, part in node.items()}
        if isinstance(node, list):
            return [renumber(owner, part, key) for part in node]
        return new_id(owner, node) if key in ID_KEYS and isinstance(node, int) else node

    merged: Json = {**api.crates[crate], "index": {}, "paths": {}}
    # An item's own crate comes last, so that its entries replace those of crates that use it.
    for is_own in False, True:
        for owner in order:
            for table in "index", "paths":
                for old_id, entry in api.crates[owner][table].items():
                    if (entry["crate_id"] == 0) == is_own:
                        merged[table][str(new_id(owner, int(old_id)))] = renumber(owner, entry)
    return merged
