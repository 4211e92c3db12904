"""The package's modules do not import each other in a cycle."""

from __future__ import annotations

import ast
import graphlib
from collections.abc import Iterator
from pathlib import Path

SOURCES = Path(__file__).parent.parent


def imported(path: Path) -> Iterator[str]:
    """The dotted names that a file imports, also in functions and under TYPE_CHECKING."""
    package = path.relative_to(SOURCES).parent.parts
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base = package[: len(package) + 1 - node.level] if node.level else ()
            prefix = [*base, node.module] if node.module else base
            yield from (".".join([*prefix, alias.name]) for alias in node.names)


def import_graph() -> dict[str, set[str]]:
    files = {
        ".".join(path.relative_to(SOURCES).with_suffix("").parts).removesuffix(".__init__"): path
        for pattern in ("*.py", "*.pyi")
        for path in (SOURCES / "manyhands").rglob(pattern)
    }
    return {
        module: {name if name in files else name.rpartition(".")[0]
                 for name in imported(path)} & files.keys()
        for module, path in files.items()
    }


def test_no_import_cycles() -> None:
    graph = import_graph()
    assert "manyhands._grid" in graph["manyhands"]
    graphlib.TopologicalSorter(graph).prepare()
