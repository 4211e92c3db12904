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

CHANGED = "its file has changed since the program started; restart the program"
STARTED = time.time()

Located = Tuple[Any, str]
"""A function's node, and the name of the innermost class around it."""


class ParsedFunction(NamedTuple):
    """A function's source, and its syntax tree."""

    source: Source
    node: Any


@lru_cache(maxsize=64)
def parsed(text: str) -> Optional[ast.Module]:
    """A file's syntax tree, or None if it does not parse."""
    try:
        return ast.parse(text)
    except (SyntaxError, ValueError):
        return None


@lru_cache(maxsize=64)
def functions_in(text: str) -> Dict[Tuple[int, str], List[Located]]:
    """All functions of a file, by first line and name."""
    functions: Dict[Tuple[int, str], List[Located]] = {}
    pending: List[Located] = [(parsed(text) or ast.Pass(), "")]
    while pending:
        node, owner = pending.pop()
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
            functions.setdefault((first_line(node), node_name(node)), []).append((node, owner))
        inner = node.name if isinstance(node, ast.ClassDef) else owner
        pending += [(child, inner) for child in ast.iter_child_nodes(node)]
    return functions


def extract(lines: List[str], node: Any, owner: str, code: types.CodeType) -> ParsedFunction:
    """The text of a function, from its first to its last character, indented as in the file."""
    part = [text.rstrip("\r\n") for text in lines[node.lineno - 1:node.end_lineno]]
    part[-1] = part[-1].encode()[:node.end_col_offset].decode()
    before = part[0].encode()[:node.col_offset].decode()
    part[0] = (before if before.isspace() else " " * len(before)) + part[0][len(before):]
    source = Source("\n".join(part), code.co_filename, node.lineno, code.co_freevars, owner)
    return ParsedFunction(source, node)


def source_of(function: types.FunctionType) -> ParsedFunction:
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
    pieces = [extract(lines, node, owner, code) for node, owner in located]
    if len(pieces) > 1:
        matching = [piece for piece in pieces if is_body(piece.node, code)]
        pieces = matching or [x for x in pieces if shape(compiled(x.source)) == shape(code)]
    if not pieces:
        raise CannotTravel("it shares a line with another function; move it to its own line", name)
    return pieces[0]


def first_line(node: Any) -> int:
    """A definition's first line as Python counts it: that of its first decorator, if any."""
    decorators: List[Any] = getattr(node, "decorator_list", [])
    return int(decorators[0].lineno if decorators else node.lineno)


def node_name(node: Any) -> str:
    return str(getattr(node, "name", "<lambda>"))


def has_changed(file: str) -> bool:
    """Whether the file was modified after start-up, so that it may differ from the loaded code."""
    try:
        return os.path.getmtime(file) > STARTED
    except OSError:
        return False


@lru_cache(maxsize=1024)
def has_code(text: str, code: types.CodeType) -> bool:
    """Whether compiling the text yields this exact function."""
    pending = [compile(text, code.co_filename, "exec", dont_inherit=True)]
    while pending:
        part = pending.pop()
        if part.co_firstlineno == code.co_firstlineno and shape(part) == shape(code):
            return True
        pending += [inner for inner in part.co_consts if isinstance(inner, types.CodeType)]
    return False


def is_body(node: Any, code: types.CodeType) -> bool:
    """Whether the code's positions (Python 3.11 and later) match this lambda's body."""
    body = node.body
    position = (body.lineno, body.end_lineno, body.col_offset, body.end_col_offset)
    return hasattr(code, "co_positions") and position in code.co_positions()


def shape(code: types.CodeType) -> Tuple[Any, ...]:
    """The parts of a code object that are equal for two compilations of the same text."""
    constants = tuple(shape(part) if isinstance(part, types.CodeType) else (type(part), repr(part))
                      for part in code.co_consts)
    return code.co_code, code.co_names, code.co_varnames, code.co_freevars, constants


def no_source(file: str) -> str:
    """The error message for a function without source."""
    if file.startswith("<") and sys.version_info < (3, 13):
        return "its source is unavailable (defined by exec or at the prompt); move it to a file"
    return "its source cannot be found; move it to a file or a notebook"


def is_cell(file: str) -> bool:
    """Whether a file is a notebook's cell or an entry at the prompt."""
    return file.startswith("<") or "ipykernel" in file
