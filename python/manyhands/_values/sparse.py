"""SciPy's sparse matrices and arrays, in their own formats."""

from __future__ import annotations

import math
import sys

from .hashing import check_keys
from .libraries import required
from .untrusted import imported_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional, Tuple

    from .decoder import Decoder
    from .encoder import Encoder, Writer

FORMATS = ("csr", "csc", "bsr", "coo", "dia", "dok", "lil")
NAMES = frozenset(f"{form}_{kind}" for form in FORMATS for kind in ("matrix", "array"))


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for one of SciPy's own sparse classes."""
    name = kind.__name__
    return write if name in NAMES and imported_class("scipy.sparse", name) is kind else None


def arrays_of(value: Any) -> Tuple[Any, ...]:
    """A sparse matrix's values, then its index arrays."""
    if value.format == "dia":
        return value.data, value.offsets
    if value.format in ("coo", "dok"):
        value = value.tocoo()
        return (value.data, *(getattr(value, "coords", None) or (value.row, value.col)))
    if value.format == "lil":
        value = value.tocsr()
    return value.data, value.indices, value.indptr


def write(enc: Encoder, value: Any) -> None:
    if not enc.seen(value):
        enc.out += b"Y"
        enc.parts(value, (type(value).__name__, tuple(map(int, value.shape)), *arrays_of(value)))


def read(dec: Decoder) -> Any:
    """Reads a sparse matrix. Its size is bounded by the message, and its indexes by its shape."""
    sparse = required("scipy.sparse", "a sparse matrix")
    at = dec.at - 1
    parts = dec.parts()
    if type(parts) is not tuple or parts[0] not in NAMES or type(parts[1]) is not tuple:
        raise ValueError("a sparse matrix is malformed")
    name, shape, data, *indexes = parts
    form, array = name[:3], sys.modules["numpy"].ndarray
    if (
        not all(type(one) is array and one.ndim == 1 and one.dtype.kind == "i" for one in indexes)
        or type(data) is not array
        or data.dtype.kind not in "biufc"
        or data.ndim != {"bsr": 3, "dia": 2}.get(form, 1)
    ):
        raise ValueError("a sparse matrix has malformed data or index arrays")
    kind = getattr(sparse, name)
    if form == "dia":
        result = kind((data, *indexes), shape=shape)
    elif form in ("coo", "dok"):
        result = getattr(sparse, "coo" + name[3:])((data, tuple(indexes)), shape=shape)
        if form == "dok":
            result = by_keys(dec, kind, result, indexes)
    else:
        first, second = indexes
        if len(second) and (second[-1] < 0 or (second[1:] < second[:-1]).any()):
            raise ValueError("a sparse matrix is malformed: its `indptr` decreases")
        result = getattr(sparse, name.replace("lil", "csr"))((data, first, second), shape=shape)
        result.check_format(full_check=True)
        if form == "lil":
            result = result.tolil()
    dec.charge_implicit(math.prod(side + 1 for side in result.shape))
    return dec.memoize(at, result)


def by_keys(dec: Decoder, kind: Any, coordinates: Any, indexes: Any) -> Any:
    """A dictionary of keys, in the order of the coordinates."""
    keys = list(zip(*(index.tolist() for index in indexes)))
    check_keys(dec, keys)
    result = kind(coordinates.shape, dtype=coordinates.dtype)
    for key, item in zip(keys, coordinates.data):
        result[key] = item
    return result
