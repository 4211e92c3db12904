"""Calls and their results as rows of a table."""

from __future__ import annotations

import dataclasses
import inspect
from typing import Any, Callable, Dict, List, Mapping, Sequence


def argument_names(function: Callable[..., Any], count: int) -> List[str]:
    """What the function calls its first arguments; those without a name are numbered."""
    try:
        parameters = list(inspect.signature(function).parameters.values())
    except (TypeError, ValueError):  # some that are written in C do not tell
        parameters = []
    names = [it.name for it in parameters if it.kind in (it.POSITIONAL_ONLY, it.POSITIONAL_OR_KEYWORD)]
    return names[:count] + [f"argument_{at}" for at in range(len(names), count)]


def row(names: Sequence[str], arguments: Sequence[Any], result: Any) -> Dict[Any, Any]:
    """The arguments, then the result: a column for each of its fields, if it has named ones."""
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
