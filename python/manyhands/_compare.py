"""Finds the first difference between a local result and the sandbox's."""

from __future__ import annotations

import cmath
import reprlib
import sys
from typing import Any, Iterable, Iterator, Optional, Set, Tuple

RELATIVE_TOLERANCE = 1e-9
"""Floats within this relative difference count as equal."""

ABSOLUTE_TOLERANCE = 1e-12
"""Floats within this absolute difference count as equal, such as residuals near zero."""

Pair = Tuple[str, Any, Any]


def difference(local: Any, remote: Any, name: str = "result") -> Optional[str]:
    """Where and how the values differ in type or content; None if they are the same."""
    pending = [iter([(name, local, remote)])]
    seen: Set[Tuple[int, int]] = set()
    compared = []  # keeps temporary objects alive, so that their ids stay unique
    while pending:
        pair = next(pending[-1], None)
        if pair is None:
            pending.pop()
            continue
        path, left, right = pair
        if left is right or (id(left), id(right)) in seen:
            continue
        if type(left).__qualname__ != type(right).__qualname__:
            return f"{path} is {typed_repr(left)} here and {typed_repr(right)} in the sandbox"
        inner = parts(path, left, right)
        if inner is not None:
            seen.add((id(left), id(right)))
            compared.append(pair)
            pending.append(iter(inner))
        elif not is_equal(left, right):
            return f"{path} is {short_repr(left)} here and {short_repr(right)} in the sandbox"
    return None


def parts(path: str, left: Any, right: Any) -> Optional[Iterable[Pair]]:
    """The corresponding parts of two values of one type, or None if they have no parts."""
    numpy, pandas = sys.modules.get("numpy"), sys.modules.get("pandas")
    if numpy is not None and isinstance(left, numpy.ndarray):
        return array_parts(numpy, path, left, right)
    if pandas is not None and isinstance(left, (pandas.DataFrame, pandas.Series, pandas.Index)):
        return table_parts(pandas, path, left, right)
    if isinstance(left, (list, tuple, dict)):
        return container_parts(path, left, right)
    if isinstance(left, BaseException):
        return [(f"{path}.args", left.args, right.args)]
    if hasattr(left, "toarray") and hasattr(left, "nnz"):
        return [(path, left.toarray(), right.toarray())]
    by_identity = getattr(type(left), "__eq__") is object.__eq__ and not callable(left)
    if by_identity or hasattr(left, "__dataclass_fields__"):
        return attribute_parts(path, left, right)
    return None


def container_parts(path: str, left: Any, right: Any) -> Iterator[Pair]:
    """Length, keys, items and attributes."""
    yield f"len({path})", len(left), len(right)
    if isinstance(left, dict):
        yield f"list({path})", list(left), list(right)
        for key, first, second in zip(left, left.values(), right.values()):
            yield f"{path}[{short_repr(key)}]", first, second
    else:
        yield from ((f"{path}[{index}]", *pair) for index, pair in enumerate(zip(left, right)))
    yield from attribute_parts(path, left, right)


def attribute_parts(path: str, left: Any, right: Any) -> Iterator[Pair]:
    """The public fields and slots."""
    slots = [name for kind in type(left).__mro__ for name in vars(kind).get("__slots__", ())]
    for name in dict.fromkeys([*getattr(left, "__dict__", ()), *slots]):
        if not name.startswith("_"):
            yield f"{path}.{name}", getattr(left, name, None), getattr(right, name, None)


def array_parts(numpy: Any, path: str, left: Any, right: Any) -> Iterator[Pair]:
    """Shape, the first element that differs, then the element type."""
    yield f"{path}.shape", left.shape, right.shape
    if isinstance(left, numpy.ma.MaskedArray):
        yield f"{path}.mask", numpy.ma.getmaskarray(left), numpy.ma.getmaskarray(right)
    first, second = numpy.asarray(left), numpy.asarray(right)
    unequal = numpy.ones(first.shape, bool)
    if first.dtype.kind in "biu" and second.dtype.kind in "biu":
        unequal = first != second
    elif first.dtype.kind in "fc" and second.dtype.kind in "fc":
        unequal = ~numpy.isclose(first, second, *tolerances(first), equal_nan=True)
    for index in map(tuple, numpy.argwhere(unequal).tolist()):
        yield f"{path}{list(index)}", first.item(index), second.item(index)
    yield f"{path}.dtype", str(left.dtype), str(right.dtype)


def table_parts(pandas: Any, path: str, left: Any, right: Any) -> Iterator[Pair]:
    """Labels, values and attributes."""
    if isinstance(left, pandas.DataFrame):
        yield f"{path}.columns", left.columns, right.columns
        for index, label in enumerate(left.columns):
            yield f"{path}[{short_repr(label)}]", left.iloc[:, index], right.iloc[:, index]
    else:
        yield path, left.to_numpy(), right.to_numpy()
        yield f"{path}.dtype", str(left.dtype), str(right.dtype)
    if isinstance(left, pandas.Index):
        yield f"{path}.names", list(left.names), list(right.names)
    else:
        yield f"{path}.index", left.index, right.index
        yield f"{path}.attrs", left.attrs, right.attrs


def tolerances(value: Any) -> Tuple[float, float]:
    """The relative and absolute tolerance for a float's precision."""
    dtype = getattr(value, "dtype", None)
    epsilon = 0.0 if dtype is None else float(sys.modules["numpy"].finfo(dtype).eps)
    return max(RELATIVE_TOLERANCE, 32 * epsilon), max(ABSOLUTE_TOLERANCE, epsilon)


def is_equal(left: Any, right: Any) -> bool:
    """Whether two values without parts are equal, ignoring the last digits of floats."""
    if (
        isinstance(left, (float, complex))
        or getattr(getattr(left, "dtype", None), "kind", "-") in "fc"
    ):
        relative, absolute = tolerances(left)
        both_nan = cmath.isnan(left) and cmath.isnan(right)
        return both_nan or cmath.isclose(left, right, rel_tol=relative, abs_tol=absolute)
    try:
        return bool(left == right) or (bool(left != left) and bool(right != right))
    except (TypeError, ValueError):  # the comparison has no truth value
        return repr(left) == repr(right)


def short_repr(value: Any) -> str:
    """A short form of a value."""
    return reprlib.repr(value)


def typed_repr(value: Any) -> str:
    """A short form of a value, with its type."""
    return f"{short_repr(value)} ({type(value).__qualname__})"
