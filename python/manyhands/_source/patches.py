"""Warns when the main script changes a library, since such changes are not sent."""

from __future__ import annotations

import ast
import linecache
import sys
import types
from functools import lru_cache
from typing import Any, Container, Dict, Iterator, List, NamedTuple, Optional, Tuple

from .._values.records import is_library
from . import library
from .text import parsed

HANDLED = ("os", "sys", "decimal", "logging", "matplotlib", "mpmath", "pandas")
"""Libraries whose settings are sent, or cause a warning when a call reads them."""

LOCAL_REGISTRIES = ("atexit", "copyreg", "faulthandler", "joblib", "os", "selectors")
"""Libraries whose registrations concern only the main program."""


class Change(NamedTuple):
    """An assignment to an attribute, or a call of a function with `register` in its name."""

    root: str
    """The first name of `target`."""
    target: str
    is_call: bool
    value_names: Tuple[str, ...] = ()


def warnings_of(needs: Container[str]) -> Iterator[str]:
    """A warning for each change to a library that the program uses."""
    variables = vars(sys.modules["__main__"])
    for change in changes(str(variables.get("__file__"))):
        root = variables.get(change.root)
        package = library_of(root)
        if package is None or package not in needs:
            continue
        is_module = isinstance(root, types.ModuleType)
        if not change.is_call:
            is_lost = is_module and package not in HANDLED
        elif package in LOCAL_REGISTRIES or change.target.endswith("_accessor"):
            is_lost = False
        else:  # an object of the script's, such as DEAP's toolbox, is sent with its content
            is_lost = is_module or library.locate(root) is not None
        if is_lost and not any(uses_grid(name, variables) for name in change.value_names):
            yield (
                f"this script {'calls' if change.is_call else 'sets'} {change.target}, but changes "
                "to libraries do not reach the grid; make the change in an initializer"
            )


def library_of(value: Any) -> Optional[str]:
    """The top-level package of a library's module, function, class or object."""
    is_module = isinstance(value, types.ModuleType)
    module = str(value.__name__ if is_module else getattr(value, "__module__", None))
    return module.partition(".")[0].lstrip("_") if is_library(module) else None


def uses_grid(name: str, variables: Dict[str, Any]) -> bool:
    """Whether a global is, or directly uses, a part of this package, such as `Pool`."""
    code = getattr(variables.get(name), "__code__", None)
    used = (name, *getattr(code, "co_names", ()))
    return any(library_of(variables.get(it)) == "manyhands" for it in used)


@lru_cache(maxsize=4)
def changes(file: str) -> List[Change]:
    """The changes outside functions and classes, in order."""
    result: List[Change] = []
    pending: List[ast.AST] = [parsed("".join(linecache.getlines(file))) or ast.Pass()]
    while pending:
        node = pending.pop()
        if isinstance(node, (ast.Assign, ast.AugAssign, ast.AnnAssign)):
            result += reversed(list(assignments(node)))
        elif isinstance(node, ast.Call):
            result += registrations(node.func)
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            result += [change for it in node.decorator_list for change in registrations(it)]
            pending += node.decorator_list
        else:
            pending += ast.iter_child_nodes(node)
    return result[::-1]


def assignments(statement: ast.AST) -> Iterator[Change]:
    """The dotted targets of a statement."""
    value = ast.walk(getattr(statement, "value", None) or ast.Pass())
    value_names = tuple(node.id for node in value if isinstance(node, ast.Name))
    for node in ast.walk(statement):
        if isinstance(node, (ast.Attribute, ast.Subscript)) and isinstance(node.ctx, ast.Store):
            yield Change(root_of(node), ast.unparse(node), False, value_names)


def registrations(function: ast.AST) -> Iterator[Change]:
    """The function, if it has a name such as `register` or `register_dialect`."""
    name = str(getattr(function, "attr", None) or getattr(function, "id", ""))
    if name.startswith("register"):
        yield Change(root_of(function), ast.unparse(function), True)


def root_of(node: ast.AST) -> str:
    """The name with which a chain of attributes and subscripts starts; empty if it has none."""
    while isinstance(node, (ast.Attribute, ast.Subscript)):
        node = node.value
    return node.id if isinstance(node, ast.Name) else ""
