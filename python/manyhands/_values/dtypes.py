"""NumPy's data types as plain data."""

from __future__ import annotations

import math
import re

from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Tuple

NUMBERS = r"\|b1|\|[iu]1|<[iu][248]|<f[248]|<c(8|16)"
TIMES = r"<[mM]8(\[\d{0,9}(Y|M|W|D|h|m|s|ms|us|ns|ps|fs|as)\])?"
SIMPLE = re.compile(rf"{NUMBERS}|{TIMES}|\|[SV]\d{{1,9}}|<U\d{{1,9}}", re.ASCII)
AXES_MAX = 32
FIELDS_MAX = 10_000
ITEM_BYTES_MAX = 2**30 - 1


def packed_type(numpy: Any, kind: Any) -> Any:
    """The dtype in little-endian order and without padding, whose bytes would be arbitrary."""
    if kind.metadata:
        raise CannotTravel("a dtype with metadata cannot be sent; convert it with astype")
    if kind.names is not None:
        fields = [(name, packed_type(numpy, kind[name])) for name in kind.names]
        return numpy.dtype(fields)
    if kind.subdtype is not None:
        base, shape = kind.subdtype
        return numpy.dtype((packed_type(numpy, base), shape))
    if kind.kind == "O":
        raise CannotTravel("array fields of dtype object cannot be sent; use another dtype")
    little = kind.newbyteorder("<")
    if not SIMPLE.fullmatch(little.str):
        raise CannotTravel(f"{kind.name} differs between machines; use float64 or complex128")
    return little


def describe(kind: Any) -> Any:
    """A type as plain data."""
    if kind.names is not None:
        return [(name, *describe_field(kind[name])) for name in kind.names]
    return kind.str


def describe_field(kind: Any) -> Tuple[Any, Tuple[int, ...]]:
    """A field's type and shape."""
    base, shape = kind.subdtype or (kind, ())
    return describe(base), tuple(map(int, shape))


def read_type(numpy: Any, text: Any, depth: int = 0) -> Any:
    """A type from its description."""
    if isinstance(text, str) and SIMPLE.fullmatch(text):
        return simple_type(numpy, text)
    if not isinstance(text, list) or not 0 < len(text) <= FIELDS_MAX or depth > AXES_MAX:
        raise ValueError("an array's dtype is malformed")
    fields = []
    for field in text:
        if not isinstance(field, tuple) or len(field) != 3 or not isinstance(field[0], str):
            raise ValueError("an array's field is malformed")
        name, kind, shape = field
        check_shape(shape)
        fields.append((name, read_type(numpy, kind, depth + 1), shape))
    check_size(sum(kind.itemsize * math.prod(shape) for _, kind, shape in fields))
    return numpy.dtype(fields)


def simple_type(numpy: Any, text: str) -> Any:
    """A type without fields, from a name that has been validated."""
    if text[1] == "U":
        check_size(4 * int(text[2:]))
    return numpy.dtype(text)


def check_shape(shape: Any) -> None:
    """Refuses a malformed shape of a field."""
    short = type(shape) is tuple and len(shape) <= AXES_MAX
    if not short or not all(type(side) is int and 0 < side < 2**31 for side in shape):
        raise ValueError("an array's field has a malformed shape")


def check_size(size: Any) -> None:
    """Refuses sizes and offsets that overflow NumPy's own checks, which use C ints."""
    if type(size) is not int or not 0 <= size <= ITEM_BYTES_MAX:
        raise ValueError("an array's dtype needs too many bytes per element")


def describe_exactly(numpy: Any, kind: Any) -> Any:
    """A type with its byte order, offsets and titles, which `describe` leaves out."""
    if kind.names is not None:
        fields = [
            (name, describe_exactly(numpy, field[0]), int(field[1]), *field[2:])
            for name, field in ((name, kind.fields[name]) for name in kind.names)
        ]
        return "fields", fields, kind.itemsize, kind.isalignedstruct, kind.type is numpy.record
    if kind.subdtype is not None:
        return "shape", describe_exactly(numpy, kind.base), tuple(map(int, kind.shape))
    if kind.kind == "T":
        missing = {"na_object": kind.na_object} if hasattr(kind, "na_object") else {}
        return "text", {"coerce": kind.coerce, **missing}
    if kind.kind != "O":
        packed_type(numpy, kind)  # refuses the types that differ between machines
    return "|O" if kind.kind == "O" else kind.str


def read_exact_type(numpy: Any, plain: Any, inner: bool = False) -> Any:
    """A type from the result of `describe_exactly`."""
    if type(plain) is str:
        if not SIMPLE.fullmatch(plain.replace(">", "<", 1)) and (inner or plain != "|O"):
            raise ValueError("an array's dtype is malformed")
        return simple_type(numpy, plain)
    tag, *parts = plain if type(plain) is tuple else (None,)
    if tag == "text" and not inner:
        if not hasattr(getattr(numpy, "dtypes", None), "StringDType"):
            raise ValueError("this value contains a StringDType: install NumPy 2 to read it")
        missing = parts[0].get("na_object")
        if type(missing).__name__ not in ("NoneType", "float", "str", "NAType"):
            raise ValueError("a StringDType's missing value must be None, NaN, NA or text")
        return numpy.dtypes.StringDType(**parts[0])
    if tag == "shape":
        base = read_exact_type(numpy, parts[0], True)
        check_shape(parts[1])
        check_size(base.itemsize * math.prod(parts[1]))
        return numpy.dtype((base, parts[1]))
    if tag != "fields" or type(parts[0]) is not list or len(parts[0]) > FIELDS_MAX:
        raise ValueError("an array's dtype is malformed")
    fields, size, aligned, record = parts
    layout = {
        "names": [field[0] for field in fields],
        "formats": [read_exact_type(numpy, field[1], True) for field in fields],
        "offsets": [field[2] for field in fields],
        "titles": [field[3] if len(field) > 3 else None for field in fields],
        "itemsize": size,
    }
    check_size(size)
    for offset, kind in zip(layout["offsets"], layout["formats"]):
        check_size(offset)
        check_size(size - offset - kind.itemsize)
    kind = numpy.dtype(layout, align=aligned is True)
    return numpy.dtype((numpy.record, kind)) if record is True else kind
