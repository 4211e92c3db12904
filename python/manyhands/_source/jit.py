"""Reducers for Numba's objects, for an image. Numba's own pickles contain bytecode."""

from __future__ import annotations

import types
from typing import Any, Dict

from .._container import numba
from .._values import CannotTravel
from .scheduler import Scheduler

REFUSED = {
    "CFunc": "a cfunc",
    "StencilFunc": "a stencil",
    "_Intrinsic": "an intrinsic",
    "ClassInstanceType": "the type of a jitclass",
    "DeferredType": "a deferred type",
}


def reduce(pickler: Scheduler, value: Any) -> Any:
    """Reduces an object whose type is Numba's. Returns None if that needs nothing special."""
    kind = type(value)
    if kind.__name__ in REFUSED or kind.__module__.endswith(".jitclass.boxing"):
        what = REFUSED.get(kind.__name__, "an instance of a jitclass")
        raise CannotTravel(f"Numba cannot pickle {what}; create it inside the function")
    pickler.program.require("numba", getattr(value, "__name__", kind.__name__))
    if kind.__module__.startswith("numba.typed.") and kind.__name__ in ("Dict", "List"):
        return reduce_container(value)
    reducer = DEFINITIONS.get(kind.__name__)
    return None if reducer is None else pickler.definition(value, reducer)


def reduce_container(value: Any) -> Any:
    """A typed list or dict. An empty one may have no type yet."""
    if not value._typed:
        return type(value), ()
    kind = value._numba_type_
    if type(value).__name__ == "List":
        return numba.typed_list, (kind.item_type, list(value))
    return numba.typed_dict, (kind.key_type, kind.value_type, list(value.items()))


def described(function: Any) -> numba.Function:
    return function, function.__defaults__, function.__kwdefaults__


def options_of(target_options: Dict[str, Any]) -> Dict[str, Any]:
    """The decorator's options. `cache` is not among them, and would need the source file."""
    return {name: value for name, value in target_options.items() if value is not None}


def reduce_dispatcher(pickler: Scheduler, value: Any) -> Any:
    """Only explicit signatures are sent. Others record the calls that were made here."""
    signatures = [] if value._can_compile else [it.signature for it in value.overloads.values()]
    options = {**options_of(value.targetoptions), "locals": value.locals}
    return numba.decorated, ("jit", (), options, described(value.py_func), signatures)


def reduce_ufunc(pickler: Scheduler, value: Any) -> Any:
    inner = value._dispatcher
    signatures = [it.signature for it in inner.overloads.values()] if value._frozen else []
    identity = "reorderable" if value.identity is None and value.reorderable else value.identity
    options = {**options_of(inner.targetoptions), "identity": identity}
    return numba.decorated, ("vectorize", (), options, described(inner.py_func), signatures)


def reduce_generalized(pickler: Scheduler, value: Any) -> Any:
    builder = value.gufunc_builder
    signatures = [] if value.is_dynamic else list(builder._sigs)
    options = {**options_of(builder.targetoptions), "writable_args": builder.writable_args}
    function = described(builder.py_func)
    return numba.decorated, ("guvectorize", (builder.signature,), options, function, signatures)


def reduce_jitclass(pickler: Scheduler, kind: Any) -> Any:
    """Numba has derived the class from the scientist's."""
    members = {
        name: member
        for base in reversed(kind.__mro__[1:-1])
        for name, member in vars(base).items()
        if isinstance(member, (types.FunctionType, property, staticmethod))
        and not name.startswith("__annotate")
    }
    functions = [described(getattr(member, "__func__", member)) for member in members.values()
                 if not isinstance(member, property)]
    fields = list(kind.class_type.struct.items())
    return numba.new_jitclass, (kind.__name__, members, functions, fields)


DEFINITIONS = {
    "CPUDispatcher": reduce_dispatcher,
    "DUFunc": reduce_ufunc,
    "GUFunc": reduce_generalized,
    "JitClassType": reduce_jitclass,
}
"""These belong to the program, like functions, so that a unit compiles them once."""
