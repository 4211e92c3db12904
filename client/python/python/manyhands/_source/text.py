"""Finds the source text of a function."""

from __future__ import annotations

import ast
import linecache
import os
import sys
import time
import types
from functools import lru_cache
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from .._sandbox.source import Source, compiled
from .._values import CannotTravel

CHANGED = "its file has changed since the program started; start it again"
STARTED = time.time()

Located = Tuple[Any, str]
"""A function's node, and the name of the innermost class around it."""


class Piece(NamedTuple):
    """A function's source, and its syntax tree."""

    source: Source
    node: Any


@lru_cache(maxsize=64)
def parsed(text: str) -> Optional[ast.Module]:
    """A file's syntax tree, or None if it has none."""
    try:
        return ast.parse(text)
    except (SyntaxError, ValueError):
        return None


@lru_cache(maxsize=64)
def functions_in(text: str) -> Dict[Tuple[int, str], List[Located]]:
    """All functions of a file, by first line and name."""
    found: Dict[Tuple[int, str], List[Located]] = {}
    waiting: List[Located] = [(parsed(text) or ast.Pass(), "")]
    while waiting:
        node, owner = waiting.pop()
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            found.setdefault((begins(node), named(node)), []).append((node, owner))
        inner = node.name if isinstance(node, ast.ClassDef) else owner
        waiting += [(child, inner) for child in ast.iter_child_nodes(node)]
    return found


def cut(lines: List[str], node: Any, owner: str, code: types.CodeType) -> Piece:
    """The text of a function, from its first to its last character, indented as in the file."""
    part = [text.rstrip("\r\n") for text in lines[node.lineno - 1:node.end_lineno]]
    part[-1] = part[-1].encode()[:node.end_col_offset].decode()
    before = part[0].encode()[:node.col_offset].decode()
    part[0] = (before if before.isspace() else " " * len(before)) + part[0][len(before):]
    source = Source("\n".join(part), code.co_filename, node.lineno, code.co_freevars, owner)
    return Piece(source, node)


def of_function(function: types.FunctionType) -> Piece:
    """The source of a function or lambda."""
    code = function.__code__
    lines = linecache.getlines(code.co_filename, function.__globals__)
    name = function.__qualname__.rpartition("<locals>.")[2]
    if not lines:
        raise CannotTravel(no_source(code.co_filename), name)
    text = "".join(lines)
    located = functions_in(text).get((code.co_firstlineno, code.co_name), [])
    if not located or (has_changed(code.co_filename) and not has_code(text, code)):
        raise CannotTravel(CHANGED, name)
    found = [cut(lines, node, owner, code) for node, owner in located]
    if len(found) > 1:
        placed = [piece for piece in found if is_body(piece.node, code)]
        found = placed or [it for it in found if shape(compiled(it.source)) == shape(code)]
    if not found:
        raise CannotTravel("there are several functions on its line; give each its own line", name)
    return found[0]


def begins(node: Any) -> int:
    """The line that Python calls a definition's first: that of its first decorator, if there is one."""
    decorators: List[Any] = getattr(node, "decorator_list", [])
    return int(decorators[0].lineno if decorators else node.lineno)


def named(node: Any) -> str:
    """A definition's name."""
    return str(getattr(node, "name", "<lambda>"))


def has_changed(file: str) -> bool:
    """Whether somebody has edited a file while the program runs: its text may no longer be what was loaded."""
    try:
        return os.path.getmtime(file) > STARTED
    except OSError:
        return False


@lru_cache(maxsize=1024)
def has_code(text: str, code: types.CodeType) -> bool:
    """Whether a file has this very function."""
    waiting = [compile(text, code.co_filename, "exec", dont_inherit=True)]
    while waiting:
        part = waiting.pop()
        if part.co_firstlineno == code.co_firstlineno and shape(part) == shape(code):
            return True
        waiting += [inner for inner in part.co_consts if isinstance(inner, types.CodeType)]
    return False


def is_body(node: Any, code: types.CodeType) -> bool:
    """Whether code says of itself that it comes from this lambda, as it does since Python 3.11."""
    body = node.body
    place = (body.lineno, body.end_lineno, body.col_offset, body.end_col_offset)
    return hasattr(code, "co_positions") and place in code.co_positions()


def shape(code: types.CodeType) -> Tuple[Any, ...]:
    """What two compilations of one text have in common."""
    constants = tuple(shape(part) if isinstance(part, types.CodeType) else (type(part), repr(part)) for part in code.co_consts)
    return code.co_code, code.co_names, code.co_varnames, code.co_freevars, constants


def no_source(file: str) -> str:
    """Why there is no text."""
    if file.startswith("<") and sys.version_info < (3, 13):
        return "it has no source, because it was made by exec or at the prompt of a Python before 3.13; put it into a file"
    return "its source is not to be found; put it into a file or a notebook"


def is_cell(file: str) -> bool:
    """Whether a file is a notebook's cell or an entry at the prompt."""
    return file.startswith("<") or "ipykernel" in file
