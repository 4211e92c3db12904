"""Reducers for library objects that pickle refuses, or whose pickle is not portable."""

from __future__ import annotations

import copyreg
import functools
import itertools
import pathlib
import struct
import sys
import threading
import types
import typing
import weakref
from typing import Any, Callable, Dict, Tuple

from .._sandbox import definitions, objects
from .._values import CannotTravel, frames
from .._values.records import is_library
from . import formulas
from .scheduler import Scheduler


def reduce_method(method: Any) -> Any:
    """A bound method. User methods are not looked up by name, since the name may be rebound."""
    function = method.__func__
    if isinstance(function, types.FunctionType) and not is_library(str(function.__module__)):
        return types.MethodType, (function, method.__self__)
    return NotImplemented


def reduce_type_variable(variable: Any) -> Any:
    """A `TypeVar`, without its bounds."""
    return typing.TypeVar, (variable.__name__,)


NEW_OBJECT = getattr(copyreg, "__newobj__")
EMPTY: Dict[Any, Any] = {}

REDUCERS: Dict[type, Callable[[Any], Any]] = {
    types.CellType: lambda cell: (definitions.new_cell, ()),
    types.MethodType: reduce_method,
    types.MappingProxyType: lambda proxy: (types.MappingProxyType, (dict(proxy),)),
    type(EMPTY.keys()): lambda keys: (objects.view, (dict.fromkeys(keys), "keys")),
    type(EMPTY.values()): lambda values: (objects.view, (dict(enumerate(values)), "values")),
    type(EMPTY.items()): lambda items: (objects.view, (dict(items), "items")),
    itertools.count: objects.reduce_count,
    struct.Struct: lambda layout: (struct.Struct, (layout.format,)),
    typing.TypeVar: reduce_type_variable,
    typing.ForwardRef: lambda hint: (typing.ForwardRef, (hint.__forward_arg__,)),
    functools.cached_property: lambda prop: (objects.cached_property, (prop.func, prop.attrname)),
    functools.singledispatchmethod: lambda value: (
        objects.dispatched_method,
        (dict(value.dispatcher.registry),),
    ),
    pathlib.WindowsPath: lambda path: (pathlib.Path, (path.as_posix(),)),
}

PROCESS_STATE: Dict[type, Callable[[Any], Any]] = {
    type(threading.Lock()): lambda lock: (objects.new, ("threading", "Lock")),
    type(threading.RLock()): lambda lock: (objects.new, ("threading", "RLock")),
    threading.local: lambda local: (threading.local, (), dict(vars(local))),
    weakref.WeakKeyDictionary: lambda value: (weakref.WeakKeyDictionary, (dict(value),)),
    weakref.WeakValueDictionary: lambda value: (weakref.WeakValueDictionary, (dict(value),)),
}


def reduce_process_state(value: Any) -> Any:
    """Reduces locks and other state that a forked worker inherits but pickle rejects."""
    if type(value).__module__ == "decimal" and value is sys.modules["decimal"].getcontext():
        return objects.new, ("decimal", "getcontext")
    reducer = PROCESS_STATE.get(type(value))
    return NotImplemented if reducer is None else reducer(value)


def reduce(value: Any) -> Any:
    """Reduces a library's object, or returns NotImplemented to use pickle's default."""
    kind = type(value)
    if kind in REDUCERS:
        return REDUCERS[kind](value)
    package = kind.__module__.partition(".")[0]
    if package == "numpy":
        return reduce_numpy(sys.modules["numpy"], value)
    if package == "pandas":
        return reduce_pandas(value)
    if kind.__module__.startswith("scipy.interpolate."):
        return reduce_spline(sys.modules["scipy.interpolate"], value)
    if kind.__module__ == "statsmodels.base.data":
        return formulas.reduce_model_data(value)
    if package == "matplotlib" and getattr(value, "_isinit", True) is False:
        value._init()  # else a colour map's first use would count as a change of state
    if package == "multiprocessing":
        raise CannotTravel(f"a {kind.__name__} is specific to this machine and cannot be sent")
    return reduce_descriptor(value)


def reduce_descriptor(value: Any) -> Any:
    """Properties, class methods and static methods."""
    if isinstance(value, property):
        return type(value), (value.fget, value.fset, value.fdel, value.__doc__)
    if isinstance(value, (classmethod, staticmethod)):
        return type(value), (value.__func__,)
    return NotImplemented


def reduce_numpy(numpy: Any, value: Any) -> Any:
    """The few objects of NumPy that need more than their own pickle."""
    if isinstance(value, numpy.dtype) and value.char in "gG" and value.type(1) + 2.0**-60 != 1:
        raise CannotTravel(f"{value.name} differs between machines; use float64 or complex128")
    if isinstance(value, numpy.memmap):
        return objects.read_only, (numpy.asarray(value),)
    if isinstance(value, numpy.vectorize):
        return NEW_OBJECT, (type(value),), {**vars(value), "_ufunc": {}}
    return NotImplemented


def reduce_pandas(value: Any) -> Any:
    """Tables as plain arrays, because pandas cannot read the pickles of its later versions."""
    try:
        parts = frames.to_plain(value)
    except CannotTravel:
        return NotImplemented
    return NotImplemented if parts is None else (frames.from_plain, (parts,))


def reduce_spline(interpolate: Any, value: Any) -> Any:
    """Splines by their coefficients, because their private fields change with SciPy's version."""
    if isinstance(value, (interpolate.PPoly, interpolate.BPoly)):
        return type(value).construct_fast, (value.c, value.x, value.extrapolate, value.axis)
    if isinstance(value, interpolate.BSpline):
        fields = (value.t, value.c, value.k, value.extrapolate, value.axis)
        return type(value).construct_fast, fields
    if isinstance(value, interpolate.RegularGridInterpolator):
        fields = (value.grid, value.values, value.method, value.bounds_error, value.fill_value)
        return type(value), fields
    return NotImplemented


def reduce_cached(pickler: Scheduler, function: Any) -> Any:
    """A function wrapped by `lru_cache`. Its cache is not sent."""
    options = function.cache_parameters()
    return objects.cached, (function.__wrapped__, options["maxsize"], options["typed"])


def reduce_wrapper(pickler: Scheduler, wrapper: Any) -> Tuple[Any, ...]:
    """An instance that replaced a function, as created by a class-based decorator."""
    for name, value in vars(wrapper).items():
        pickler.add(f"{wrapper.__name__}.{name}", wrapper, name, value)
    return NEW_OBJECT, (type(wrapper),)
