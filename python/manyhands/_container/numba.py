"""Constructors that apply Numba's decorators again, called by pickles.

Numba reads a function's globals when it compiles, and those are assigned after the function is
created. So explicit signatures wait in `PENDING` until the whole pickle is loaded.
"""

from __future__ import annotations

import types
from typing import Any, Callable, Dict, Iterable, Iterator, List, Sequence, Set, Tuple

from .._sandbox.definitions import LIBRARY_OBJECTS, resolve

Function = Tuple[Any, Any, Any]
"""A function with its `__defaults__` and `__kwdefaults__`, which Numba reads at once."""

FUNCTIONS: Dict[int, Any] = {}
"""The Python function of each object that Numba has made, by that object's id."""

PENDING: Dict[int, Callable[[], None]] = {}


def with_defaults(function: Any, defaults: Any, keyword_defaults: Any) -> Any:
    function.__defaults__, function.__kwdefaults__ = defaults, keyword_defaults
    return function


def decorated(decorator: str, arguments: Sequence[Any], options: Dict[str, Any],
              function: Function, signatures: Sequence[Any]) -> Any:
    """The result of `jit`, `vectorize` or `guvectorize`. Signatures exclude all others."""
    result = resolve("numba", decorator)(*arguments, **options)(with_defaults(*function))

    def compile_signatures() -> None:
        for signature in signatures:
            (result.compile if decorator == "jit" else result.add)(signature)
        if decorator == "guvectorize":
            result._is_dynamic = False
            result.build_ufunc()
        result.disable_compile()

    # Compiled code is no state that calls could change.
    LIBRARY_OBJECTS[id(result)], FUNCTIONS[id(result)] = result, function[0]
    if signatures:
        PENDING[id(result)] = compile_signatures
    return result


def new_jitclass(name: str, members: Dict[str, Any], functions: Iterable[Function],
                 fields: List[Tuple[str, Any]]) -> Any:
    """A `jitclass`. `functions` are those among its members."""
    for function in functions:
        with_defaults(*function)
    return resolve("numba.experimental", "jitclass")(fields)(type(name, (), members))


def typed_list(item_type: Any, items: Iterable[Any]) -> Any:
    result = resolve("numba.typed", "List").empty_list(item_type)
    for item in items:
        result.append(item)
    return result


def typed_dict(key_type: Any, value_type: Any, items: Iterable[Tuple[Any, Any]]) -> Any:
    result = resolve("numba.typed", "Dict").empty(key_type, value_type)
    result.update(items)
    return result


def compile_pending() -> None:
    """Compiles callees first, because a caller would compile them for its own types."""
    seen: Set[int] = set()

    def visit(key: int) -> None:
        if key in FUNCTIONS and key not in seen:
            seen.add(key)
            for value in references(FUNCTIONS[key]):
                visit(id(value))
            if key in PENDING:
                PENDING.pop(key)()

    for key in list(PENDING):
        visit(key)


def references(function: Any) -> Iterator[Any]:
    """The values that a function may use: globals, their attributes if modules, and its closure."""
    names = function.__code__.co_names
    for value in map(function.__globals__.get, names):
        yield from map(vars(value).get, names) if isinstance(value, types.ModuleType) else [value]
    yield from (cell.cell_contents for cell in function.__closure__ or ())
