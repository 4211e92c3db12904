"""Compiles one function from its source text. Bytecode is not portable between Python versions."""

from __future__ import annotations

import __future__
import ast
import linecache
import types
from functools import lru_cache
from typing import Any, NamedTuple, Tuple


class Source(NamedTuple):
    """A function or lambda, without its decorators."""

    text: str
    file: str
    line: int
    free: Tuple[str, ...]
    """The variables of its closure."""
    owner: str
    """The innermost class around it, which decides how private names are mangled."""


@lru_cache(maxsize=4096)
def compiled(source: Source) -> types.CodeType:
    """The function's code. Its annotations stay strings, so they may use undefined names."""
    statement, node = parse(source)
    name = getattr(node, "name", "<lambda>")
    # The outer function supplies the closure. The class mangles names, provides `__class__`, and
    # hides the function's own name from its body. `global` keeps both out of qualified names.
    owner = source.owner or "_"
    declared = "pass" if owner in source.free else f"global {owner}"
    inner = "pass" if source.owner or name == "<lambda>" else f"global {name}"
    tree: Any = ast.parse(f"def _({', '.join(source.free)}):\n {declared}\n class {owner}: {inner}")
    tree.body[0].body[1].body.append(statement)
    code = compile(tree, source.file, "exec", __future__.annotations.compiler_flag, True)
    for step in ("_", owner, name):
        code = next(part for part in code.co_consts if getattr(part, "co_name", None) == step)
    return code  # type: ignore[no-any-return,unused-ignore]


def parse(source: Source) -> Tuple[Any, Any]:
    """The statement and its function node, without defaults and annotations."""
    text = source.text
    if text.lstrip().startswith("lambda"):
        statement: Any = ast.parse(f"(\n{text}\n)").body[0]
        node = statement.value
    else:
        indented = text[0].isspace()
        statement = ast.parse(("if 1:\n" if indented else "\n") + text).body[0]
        statement = node = statement.body[0] if indented else statement
        node.returns, node.type_params = None, []
    node.args.defaults = []
    node.args.kw_defaults = [None] * len(node.args.kw_defaults)
    for argument in ast.walk(node.args):
        if isinstance(argument, ast.arg):
            argument.annotation = None
    return ast.increment_lineno(statement, source.line - 2), node


@lru_cache(maxsize=4096)
def register_source(source: Source) -> None:
    """Makes the text available to tracebacks, warnings and `inspect`."""
    known: Any = linecache.cache.get(source.file, ())
    lines = known[2] if len(known) > 2 else []
    new = [f"{line}\n" for line in source.text.split("\n")]
    start, end = source.line - 1, source.line - 1 + len(new)
    lines += ["\n"] * (end - len(lines))
    lines[start:end] = [max(pair, key=len) for pair in zip(new, lines[start:end])]
    linecache.cache[source.file] = (0, None, lines, source.file)
