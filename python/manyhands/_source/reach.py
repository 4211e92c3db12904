"""Finds what every call certainly uses. Only that can cause a refusal before the calls run.

Anything else that cannot be sent is replaced by a stand-in, which raises if it is used.
"""

from __future__ import annotations

import ast
import functools
import types
from typing import Any, Dict, Iterable, Iterator, List, NamedTuple, Optional, Set, Tuple

from .._values import CannotTravel
from .._values.records import is_library
from . import names, text

CONDITIONS = {ast.If: "test", ast.IfExp: "test", ast.While: "test", ast.For: "iter"}
"""Branches and loops, with the only field that is always evaluated."""

DEFERRED = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.Try, ast.ListComp, ast.SetComp,
            ast.DictComp, ast.GeneratorExp)
"""Code that may not run, or whose failure may be handled."""


class Reached(NamedTuple):
    """What the called functions, and those that they always call, always use."""

    globals: Set[Tuple[int, str]]
    """Each name with the id of its dict."""
    modules: Set[str]
    """The top-level modules that they import."""


def reached_from(callables: Iterable[Any]) -> Reached:
    """Follows the unconditional calls of global functions."""
    result, pending, seen = Reached(set(), set()), list(callables), set()
    while pending:
        function = function_of(pending.pop())
        if function is None or function in seen:
            continue
        seen.add(function)
        try:
            piece = text.source_of(function)
        except CannotTravel:
            continue
        variables: Dict[str, Any] = function.__globals__
        global_names = set(names.usage(piece).names) & variables.keys()
        for node in certain_nodes(piece.node):
            if isinstance(node, ast.Name) and node.id in global_names:
                result.globals.add((id(variables), node.id))
            elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in global_names:
                pending.append(variables[getattr(node.func, "id")])
            elif isinstance(node, (ast.Import, ast.ImportFrom)):
                result.modules.update(it.module.partition(".")[0] for it in names.imports(node))
    return result


def function_of(value: Any) -> Optional[types.FunctionType]:
    """The scientist's function that runs first when the value is called, if that is known."""
    while isinstance(value, (functools.partial, types.MethodType)):
        value = value.func if isinstance(value, functools.partial) else value.__func__
    if not isinstance(value, (types.FunctionType, type)):
        value = getattr(type(value), "__call__", None)
    if isinstance(value, types.FunctionType) and not is_library(str(value.__module__)):
        return value
    return None


def certain_nodes(function: Any) -> Iterator[ast.AST]:
    """The nodes of a function's body that run on every call that does not raise."""
    body: List[ast.AST] = function.body if isinstance(function.body, list) else [function.body]
    for statement in body:
        yield from unconditional(statement)
        if any(isinstance(node, ast.Return) for node in ast.walk(statement)):
            return


def unconditional(node: ast.AST) -> Iterator[ast.AST]:
    """The node, and those inside it that are evaluated whenever it is."""
    if isinstance(node, DEFERRED) or type(node).__name__ in ("Match", "TryStar"):
        return
    yield node
    children = list(ast.iter_child_nodes(node))
    if type(node) in CONDITIONS:
        children = [getattr(node, CONDITIONS[type(node)])]
    elif isinstance(node, ast.BoolOp):
        children = [node.values[0]]
    elif isinstance(node, ast.With):
        children = list(node.items)
    for child in children:
        yield from unconditional(child)
