"""Numba's decorators, as plain Python. Its other names are stand-ins."""

from __future__ import annotations

import functools
import sys
import types
from typing import Any, Callable, Sequence

from . import stand_ins
from .objects import same

REASON = "it needs a part of Numba that the sandbox lacks; only jit, njit and prange work there"

TYPES = """boolean complex64 complex128 double f4 f8 float32 float64 i4 i8 int8 int16 int32 int64
intp uint8 uint16 uint32 uint64 void""".split()


class Type:
    """A type in a signature, such as `float64(int64[:])`. It cannot convert a value."""

    def __getitem__(self, layout: object) -> Type:
        return self

    def __call__(self, *parameters: object) -> Type:
        if not all(isinstance(parameter, Type) for parameter in parameters):
            stand_ins.refuse(REASON)
        return self


def jit(function: object = None, *arguments: object, **options: object) -> Any:
    """Returns the function itself, or, if given a signature or options, a decorator that does."""
    return function if isinstance(function, types.FunctionType) else same


def install() -> None:
    """Fills the module `numba`, which a job has in place of the package."""
    module = sys.modules["numba"]
    stand_ins.replace(module, REASON, lambda: False)
    vars(module).update(dict.fromkeys(TYPES, Type()), jit=jit, njit=jit, prange=range)


def vectorized(function: Callable[..., Any], loops: Sequence[str]) -> Callable[..., Any]:
    """What `numba.vectorize` returns. `loops` are its declared signatures, such as `dd->d`."""
    return functools.partial(call_vectorized, function, loops)


def call_vectorized(function: Callable[..., Any], loops: Sequence[str], *arguments: Any) -> Any:
    """Applies a function to each element, with the first loop that fits the arguments."""
    import numpy

    if not loops:
        results = numpy.vectorize(function, otypes="O")(*arguments)
        return numpy.array(numpy.asarray(results).tolist())[()]
    arrays = [numpy.asarray(argument) for argument in arguments]
    for loop in loops:
        inputs, _, output = loop.partition("->")
        pairs = list(zip(arrays, inputs))
        if all(numpy.can_cast(array.dtype, code) for array, code in pairs):
            converted = (array.astype(code) for array, code in pairs)
            return numpy.vectorize(function, otypes=output)(*converted)[()]
    raise TypeError(f"no signature of {function.__name__} fits its arguments")
