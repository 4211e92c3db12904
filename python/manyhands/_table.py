"""Calls and their results as rows of a table."""

from __future__ import annotations

import dataclasses
import inspect
from typing import Any, Callable, Dict, List, Mapping, Sequence


def argument_names(function: Callable[..., Any], count: int) -> List[str]:
    """The names of the function's first `count` parameters. Unnamed ones are numbered."""
    try:
        parameters = list(inspect.signature(function).parameters.values())
    except (TypeError, ValueError):  # some built-in functions have no signature
        parameters = []
    names = [p.name for p in parameters if p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD)]
    return names[:count] + [f"argument_{at}" for at in range(len(names), count)]


def row(names: Sequence[str], arguments: Sequence[Any], result: Any) -> Dict[Any, Any]:
    """One table row: the arguments, then the result or each of its named fields."""
    fields: Mapping[Any, Any] = {"result": result}
    if isinstance(result, Mapping):
        fields = result
    elif dataclasses.is_dataclass(result):
        fields = {field.name: getattr(result, field.name) for field in dataclasses.fields(result)}
    elif isinstance(result, tuple) and hasattr(result, "_fields"):
        fields = dict(zip(result._fields, result))
    cells = dict(zip(names, arguments))
    for name, value in fields.items():
        while name in cells:
            name = f"result_{name}"
        cells[name] = value
    return cells
