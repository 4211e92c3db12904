"""Constructors for objects that pickle cannot handle by itself, called by pickles."""

from __future__ import annotations

import ast
import functools
import itertools
from typing import Any, Callable, Dict, List, Optional, Tuple

from .definitions import resolve

CACHED: List[Any] = []

CALLERS = 5
"""How far up the stack statsmodels looks for the names in a formula."""


def cached(function: Callable[..., Any], maxsize: Optional[int], typed: bool) -> Any:
    """A function wrapped by `lru_cache`, with an empty cache."""
    CACHED.append(functools.lru_cache(maxsize, typed)(function))
    return CACHED[-1]


def dispatched(registry: Dict[type, Any]) -> Any:
    """A function wrapped by `singledispatch`."""
    function = functools.singledispatch(registry[object])
    for kind, implementation in registry.items():
        function.register(kind, implementation)
    return function


def dispatched_method(registry: Dict[type, Any]) -> Any:
    """A method wrapped by `singledispatchmethod`."""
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
        return itertools.count, ast.literal_eval(repr(counter).removeprefix("count")[:-1] + ",)")
    except ValueError:
        return NotImplemented


def root_of(array: Any) -> Any:
    """The NumPy array that owns this array's memory, or the array itself if no view is possible."""
    root = array
    while type(root.base) is type(array):
        root = root.base
    return root if root.flags.forc and not root.dtype.hasobject else array


def reduce_view(array: Any) -> Any:
    """An array as a view of its root, or NotImplemented if it is the root."""
    root = root_of(array)
    if root is array or not array.size:
        return NotImplemented
    offset = array.__array_interface__["data"][0] - root.__array_interface__["data"][0]
    return new_view, (root, array.shape, array.dtype, offset, array.strides, array.flags.writeable)


def new_view(root: Any, shape: Any, dtype: Any, offset: int, strides: Any, writeable: bool) -> Any:
    """An array in the memory of `root`."""
    array = type(root)(shape, dtype, root, offset, strides)
    array.flags.writeable = writeable and root.flags.writeable
    return array


def is_array(value: Any) -> bool:
    """Whether the value is a NumPy array, and not an instance of a subclass."""
    return type(value).__name__ == "ndarray" and type(value).__module__ == "numpy"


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
    """The identity function, for a reducer that substitutes another value."""
    return value


def set_state_with(value: Any, state: Tuple[Dict[str, Any], Any]) -> None:
    """Restores an object that looks for variables in the globals of its first few callers."""
    variables, own_state = state
    callers = "lambda: " * CALLERS
    eval(f"({callers}__restore(__state)){'()' * CALLERS}",
         {**variables, "__restore": value.__setstate__, "__state": own_state})


def register_accessor(register: Any, owner: type, name: str, accessor: type) -> None:
    """Registers an accessor, unless importing its library has done so."""
    if name not in vars(owner):
        register(name)(accessor)
