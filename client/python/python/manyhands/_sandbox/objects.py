"""Constructors for objects that pickle cannot handle by itself, called by pickles."""

from __future__ import annotations

import ast
import functools
import itertools
from typing import Any, Callable, Dict, Optional

from .definitions import resolve


def cached(function: Callable[..., Any], maxsize: Optional[int], typed: bool) -> Any:
    """A function behind `lru_cache`, with an empty cache."""
    return functools.lru_cache(maxsize, typed)(function)


def dispatched(registry: Dict[type, Any]) -> Any:
    """A function behind `singledispatch`."""
    function = functools.singledispatch(registry[object])
    for kind, implementation in registry.items():
        function.register(kind, implementation)
    return function


def dispatched_method(registry: Dict[type, Any]) -> Any:
    """A method behind `singledispatchmethod`."""
    method: Any = functools.singledispatchmethod(registry[object])
    for kind, implementation in registry.items():
        method.register(kind, implementation)
    return method


def cached_property(function: Callable[..., Any], name: Optional[str]) -> Any:
    """A `cached_property` that knows its attribute's name."""
    descriptor: Any = functools.cached_property(function)
    descriptor.attrname = name
    return descriptor


def view(mapping: Dict[Any, Any], method: str) -> Any:
    """The keys, values or items of a dict."""
    return getattr(mapping, method)()


def reduce_count(counter: Any) -> Any:
    """An `itertools.count` of plain numbers, which Python 3.14 no longer pickles."""
    try:
        return itertools.count, ast.literal_eval(repr(counter)[len("count"):-1] + ",)")
    except ValueError:
        return NotImplemented


def read_only(array: Any) -> Any:
    """A copy of a memory map. Writing raises, because it could not reach the file."""
    import numpy

    mapped = array.view(numpy.memmap)
    mapped.flags.writeable = False
    return mapped


def new(module: str, name: str) -> Any:
    """A new object from a library's factory."""
    return resolve(module, name)()


def same(value: Any) -> Any:
    """The value that stands in for another."""
    return value
