"""Finds the globals, attributes and imports that a function's source uses."""

from __future__ import annotations

import ast
import dis
import types
from functools import lru_cache
from typing import Any, Dict, Iterator, List, NamedTuple, Set, Tuple

from .._sandbox.source import compiled
from .text import ParsedFunction

GLOBAL = {"LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS", "STORE_GLOBAL", "DELETE_GLOBAL"}


class Import(NamedTuple):
    """An import inside a function."""

    module: str
    level: int
    names: Tuple[Tuple[str, str], ...]
    alias_name: str
    certain: bool
    guarded: bool


def global_names(code: types.CodeType) -> List[str]:
    """The global names that the code uses, in order of appearance."""
    names: Dict[str, None] = {}
    for step in dis.get_instructions(code):
        if step.opname in GLOBAL and str(step.argval).isidentifier():
            names.setdefault(step.argval)
    for part in code.co_consts:
        if isinstance(part, types.CodeType):
            names.update(dict.fromkeys(global_names(part)))
    return list(names)


def string_constants(code: types.CodeType) -> Iterator[str]:
    """The string constants of the code."""
    pending = list(code.co_consts)
    while pending:
        part = pending.pop()
        if isinstance(part, str):
            yield part
        elif isinstance(part, (tuple, types.CodeType)):
            pending += part if isinstance(part, tuple) else part.co_consts


def parts_used(node: ast.AST) -> Dict[str, Set[Tuple[str, ...]]]:
    """The attribute paths after each name: `a.b.c` and `a` give `{"a": {("b", "c"), ()}}`."""
    paths: Dict[str, Set[Tuple[str, ...]]] = {}

    def visit(node: ast.AST, after: Tuple[str, ...] = ()) -> None:
        if isinstance(node, ast.Attribute):
            visit(node.value, (node.attr, *after))
            return
        if isinstance(node, ast.Name):
            paths.setdefault(node.id, set()).add(after)
        for name, child in ast.iter_fields(node):
            if name not in ("annotation", "returns"):
                for part in child if isinstance(child, list) else [child]:
                    if isinstance(part, ast.AST):
                        visit(part)

    visit(node)
    return paths


def imports(node: Any) -> Iterator[Import]:
    """All imports within a definition.

    Imports in a branch or loop are not `certain`. Those in a `try` or `with` are also `guarded`:
    the function can run without them.
    """

    def visit(node: Any, certain: bool, guarded: bool) -> Iterator[Import]:
        if isinstance(node, ast.Import):
            for alias in node.names:
                yield Import(alias.name, 0, (), alias.asname or "", certain, guarded)
        elif isinstance(node, ast.ImportFrom):
            names = tuple((alias.name, alias.asname or alias.name) for alias in node.names)
            yield Import(node.module or "", node.level, names, "", certain, guarded)
        guarded = guarded or isinstance(node, (ast.Try, ast.With))
        certain = certain and not guarded and not isinstance(node, (ast.If, ast.For, ast.While))
        for child in ast.iter_child_nodes(node):
            yield from visit(child, certain, guarded)

    return visit(node, True, False)


class Usage(NamedTuple):
    """Everything that a function refers to."""

    names: List[str]
    parts: Dict[str, Set[Tuple[str, ...]]]
    imports: List[Import]
    texts: List[str]
    attributes: Set[str]
    catches: bool


@lru_cache(maxsize=4096)
def usage(piece: ParsedFunction) -> Usage:
    """Analyses a function as the sandbox will compile it."""
    code = compiled(piece.source)
    body = piece.node.body if isinstance(piece.node.body, list) else [piece.node.body]
    tree = ast.Module(body, [])
    documentation = ast.get_docstring(tree, clean=False)
    texts = [text for text in string_constants(code) if text != documentation]
    nodes = list(ast.walk(tree))
    attributes = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    catches = any(isinstance(node, ast.Try) for node in nodes)
    return Usage(global_names(code), parts_used(tree), list(imports(tree)), texts, attributes,
                 catches)
