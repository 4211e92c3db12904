"""Warns when the main script assigns to a library's attribute, since such changes are not sent."""

from __future__ import annotations

import ast
import linecache
import sys
import types
from functools import lru_cache
from typing import Container, Iterator, List, Tuple

from .._values.records import is_library
from .text import parsed

HANDLED = ("os", "sys", "decimal", "logging", "matplotlib", "mpmath", "pandas")
"""Libraries whose settings are sent, or cause a warning when a call reads them."""


def warnings_of(needs: Container[str]) -> Iterator[str]:
    """A warning for each assignment to a library that the program uses."""
    variables = vars(sys.modules["__main__"])
    for root, target in assignments(str(variables.get("__file__"))):
        module = variables.get(root)
        if isinstance(module, types.ModuleType) and is_library(module.__name__):
            top = module.__name__.partition(".")[0]
            if top in needs and top not in HANDLED:
                yield (
                    f"this script sets {target}, but changes to libraries do not reach the grid; "
                    "make the change in an initializer"
                )


@lru_cache(maxsize=4)
def assignments(file: str) -> List[Tuple[str, str]]:
    """The first name and the text of each dotted target outside functions and classes."""
    result = []
    pending: List[ast.AST] = [parsed("".join(linecache.getlines(file))) or ast.Pass()]
    while pending:
        node = root = pending.pop()
        if isinstance(getattr(node, "ctx", None), ast.Store):
            while isinstance(root, (ast.Attribute, ast.Subscript)):
                root = root.value
            if root is not node and isinstance(root, ast.Name):
                result.append((root.id, ast.unparse(node)))
        if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            pending += ast.iter_child_nodes(node)
    return result[::-1]
