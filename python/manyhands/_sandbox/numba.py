"""Numba's decorators, types and containers, as plain Python. Its other names are stand-ins."""

from __future__ import annotations

import sys
import types
from typing import Any, Callable, Iterable, NamedTuple, Tuple

from . import stand_ins
from .objects import same
from .ufuncs import Generalized, Loop, Vectorized

REASON = "it needs a part of Numba other than jit, njit, vectorize, guvectorize, types and typed"

DTYPES = """b1 c16 c8 complex128 complex64 double f4 f8 float32 float64 i1 i2 i4 i8 int16 int32
int64 int8 intc u1 u2 u4 u8 uint16 uint32 uint64 uint8""".split()
"""The types that have the same name in NumPy."""

OTHER_TYPES = {"bool_": "?", "boolean": "?", "int_": "i8", "intp": "i8", "uintp": "u8"}
OPAQUE_TYPES = "none string unicode_type void".split()
COMPOUND_TYPES = "DictType ListType Optional Tuple UniTuple".split()


class Type(NamedTuple):
    """A type, such as `float64[:]`. `dtype` is empty unless it is a number or an array."""

    dtype: str = ""
    is_array: bool = False

    def __call__(self, *arguments: Any) -> Any:
        """A signature, or a converted value."""
        if all(isinstance(argument, (Type, stand_ins.StandIn)) for argument in arguments):
            return Signature(self, arguments)
        if self.is_array or not self.dtype:
            stand_ins.refuse(REASON)
        import numpy

        return numpy.asarray(*arguments).astype(self.dtype)[()]

    def __getitem__(self, layout: object) -> Type:  # type: ignore[override]
        return self._replace(is_array=True)


class Signature(NamedTuple):
    result: Type
    parameters: Tuple[Type, ...]


TYPES = {
    **{name: Type(name) for name in DTYPES},
    **{name: Type(dtype) for name, dtype in OTHER_TYPES.items()},
    **dict.fromkeys(OPAQUE_TYPES, Type()),
    **dict.fromkeys(COMPOUND_TYPES, lambda *arguments, **options: Type()),
    "Array": lambda dtype, *arguments, **options: dtype[:],
}


class List(list):  # type: ignore[type-arg]
    """`numba.typed.List`. It makes plain lists, which can be returned."""

    def __new__(cls, items: Iterable[Any] = (), **options: object) -> Any:
        return list(items)

    empty_list = staticmethod(lambda *arguments, **options: [])


class Dict(dict):  # type: ignore[type-arg]
    """`numba.typed.Dict`."""

    def __new__(cls, items: Any = (), **options: object) -> Any:
        return dict(items)

    empty = staticmethod(lambda *arguments, **options: {})


def jit(function: object = None, *arguments: object, **options: object) -> Any:
    """Returns the function itself, or, if given a signature or options, a decorator that does."""
    return function if isinstance(function, types.FunctionType) else same


def loops_of(signatures: Any, has_result: bool) -> Iterable[Loop]:
    """The operands of each signature, in any of Numba's spellings."""
    for signature in [signatures] if isinstance(signatures, (str, Signature)) else signatures or ():
        if isinstance(signature, str):
            signature = eval(signature, dict(TYPES))
        if isinstance(signature, Type):
            signature = (signature,)
        if isinstance(signature, Signature):
            signature = (*signature.parameters, *[signature.result] * has_result)
        yield [(dtype, is_array) for dtype, is_array in signature]


def vectorize(signatures: Any = (), **options: object) -> Any:
    if isinstance(signatures, types.FunctionType):
        return Vectorized(signatures, [])
    return lambda function: Vectorized(function, list(loops_of(signatures, True)))


def guvectorize(*arguments: Any, **options: object) -> Callable[[Any], Generalized]:
    signatures, layout = arguments[0] if len(arguments) > 1 else (), arguments[-1]
    return lambda function: Generalized(function, list(loops_of(signatures, False)), layout)


def add_module(name: str, **members: object) -> Any:
    """Fills a module of the package. Its missing members are stand-ins."""
    module = sys.modules.setdefault(name, types.ModuleType(name))
    stand_ins.replace(module, REASON, lambda: False)
    vars(module).update(members)
    return module


def install() -> None:
    """Fills the module `numba`, which a job has in place of the package."""
    submodules = {
        "core": add_module("numba.core", types=add_module("numba.core.types", **TYPES)),
        "extending": add_module("numba.extending", register_jitable=jit,
                                overload=lambda *arguments, **options: same),
        "typed": add_module("numba.typed", Dict=Dict, List=List,
                            typeddict=add_module("numba.typed.typeddict", Dict=Dict),
                            typedlist=add_module("numba.typed.typedlist", List=List)),
        "types": add_module("numba.types", **TYPES),
    }
    add_module("numba", **TYPES, **submodules, jit=jit, njit=jit, prange=range, vectorize=vectorize,
               guvectorize=guvectorize, get_num_threads=lambda: 1, get_thread_id=lambda: 0,
               set_num_threads=lambda count: None)
