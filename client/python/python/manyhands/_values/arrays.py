"""NumPy's arrays and scalars, which travel as a type, a shape and their memory.

Memory is sent little-endian and without padding. An array of numbers comes back in native byte
order; a structured array comes back with its exact layout.
"""

from __future__ import annotations

import math
import sys

from . import sequences
from .buffers import is_turned, load, read_buffer, read_shape, write_buffer
from .dtypes import AXES_MAX, describe_exactly, packed_type, read_exact_type, read_type
from .hashing import charge_hashing
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional

    from .decoder import Decoder
    from .encoder import Encoder, Writer

CLASSES = {b"a": "ndarray", b"x": "matrix", b"r": "recarray", b"p": "memmap"}


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for one of NumPy's own array, scalar and dtype classes."""
    numpy = sys.modules.get("numpy")
    if numpy is None or kind.__module__.partition(".")[0] != "numpy":
        return None
    if issubclass(kind, numpy.dtype):
        return write_dtype
    if issubclass(kind, numpy.generic):
        return write_scalar
    if any(kind is getattr(numpy, name) for name in CLASSES.values()):
        return write
    if kind.__name__ == "MaskedConstant":
        return lambda to, value: to.out.extend(b"A-")
    return write_masked if kind.__name__ == "MaskedArray" else None


def write(to: Encoder, value: Any) -> None:
    """Writes an array."""
    if to.seen(value):
        return
    numpy = sys.modules["numpy"]
    what = next(what for what, name in CLASSES.items() if type(value) is getattr(numpy, name))
    to.out += b"A" + what
    if what != b"a":
        to.unfinished.add(id(value))
    write_array(numpy, to, numpy.asarray(value))
    to.unfinished.discard(id(value))


def write_dtype(to: Encoder, value: Any) -> None:
    """Writes a data type."""
    numpy = sys.modules["numpy"]
    if value.kind not in "OT":
        packed_type(numpy, value)  # refuses fields that are objects
    to.out += b"Ad"
    to.parts(value, describe_exactly(numpy, value))


def write_scalar(to: Encoder, value: Any) -> None:
    """Writes a scalar."""
    numpy = sys.modules["numpy"]
    to.out += b"As"
    write_array(numpy, to, numpy.array(value))


def write_masked(to: Encoder, value: Any) -> None:
    """Writes a masked array with the data under its mask and its fill value."""
    if to.seen(value):
        return
    numpy = sys.modules["numpy"]
    fill = None if value._fill_value is None else numpy.asarray(value._fill_value)
    to.out += b"AM"
    to.parts(value, (value.data, numpy.ma.getmaskarray(value), fill, bool(value.hardmask)))


def write_array(numpy: Any, to: Encoder, array: Any) -> None:
    """Writes type, order, shape and memory."""
    if array.ndim > AXES_MAX:
        raise CannotTravel(f"an array with more than {AXES_MAX} axes cannot travel; reshape it")
    if array.dtype.kind in "OT":
        write_objects(numpy, to, array, is_turned(array))
    else:
        write_buffer(numpy, to, array)


def write_objects(numpy: Any, to: Encoder, array: Any, turned: bool) -> None:
    """Writes an array of Python objects or variable-length strings as items with a shape."""
    if array.dtype.kind == "T":
        to.out += b"="
        to.parts(None, describe_exactly(numpy, array.dtype))
    to.out += b"o" if turned else b"O"
    to.put(tuple(map(int, array.shape)))
    to.out += b"l"
    sharing, to.sharing = to.sharing, True
    to.finish(sequences.write_items(to, array.ravel("F" if turned else "C").tolist()))
    to.sharing = sharing


def read(source: Decoder) -> Any:
    """Reads an array, a scalar or a data type."""
    at = source.at - 1
    what = source.take(1)
    numpy = load()
    if what == b"t":
        return read_type(numpy, source.parts())
    if what == b"d":
        return read_exact_type(numpy, source.parts())
    if what == b"-":
        return numpy.ma.masked
    if what == b"M":
        return source.keep(at, masked(numpy, source, *source.parts()))
    array = read_array(source, at if what == b"a" else -1)
    if what == b"a":
        return source.keep(at, array)
    if what == b"s" and array.ndim == 0 and not array.dtype.hasobject:
        return array[()]
    if what in CLASSES and (what != b"x" or array.ndim == 2):
        return source.keep(at, array.view(getattr(numpy, CLASSES[what])))
    if what == b"m":
        return masked(numpy, source, array, read_array(source), None, False)
    raise ValueError("an array is malformed")


def masked(numpy: Any, source: Decoder, data: Any, mask: Any, fill: Any, hard: Any) -> Any:
    """A masked array."""
    if not isinstance(data, numpy.ndarray) or type(mask) is not numpy.ndarray:
        raise ValueError("a masked array is malformed")
    source.charge(data.itemsize)  # an empty array's default fill value has this size, too
    if mask.shape != data.shape or mask.dtype != numpy.ma.make_mask_descr(data.dtype):
        raise ValueError("a mask does not fit its array")
    made = numpy.ma.MaskedArray(data, mask, hard_mask=hard is True)
    if fill is not None:
        if type(fill) is not numpy.ndarray or fill.ndim:
            raise ValueError("a fill value is malformed")
        made._fill_value = fill  # the setter rejects NumPy's own default for narrow integers
    return made


def read_array(source: Decoder, at: int = -1) -> Any:
    """Reads type, order, shape and memory. Cells may refer to the array by the offset `at`."""
    numpy = load()
    exact = None
    if source.data[source.at:source.at + 1] == b"=":
        source.take(1)
        exact = read_exact_type(numpy, source.parts())
    if source.data[source.at:source.at + 1] in (b"O", b"o"):
        return read_objects(numpy, source, at, exact)
    return read_buffer(numpy, source, exact)


def read_objects(numpy: Any, source: Decoder, at: int, exact: Any) -> Any:
    """Reads an array of Python objects, or of strings of the type `exact`."""
    order = "F" if source.take(1) == b"o" else "C"
    shape = read_shape(source)
    size = math.prod(shape)
    if source.take(1) != b"l" or size > len(source.data) - source.at:
        raise ValueError("an array has another size than its shape says")
    source.charge(size)  # nested arrays could each announce the rest of the message
    flat = numpy.empty(size, object)
    array = flat.reshape(shape, order=order)
    if exact is None and at >= 0:
        source.keep(at, array)
    sharing, source.sharing = source.sharing, True
    items = source.finish(sequences.read_items(source, []))
    source.sharing = sharing
    if len(items) != size:
        raise ValueError("an array has another size than its shape says")
    if not sharing:
        charge_hashing(source, items)  # the cells may become the labels of an index
    for position, item in enumerate(items):
        flat[position] = item
    if exact is None:
        return array
    missing = type(getattr(exact, "na_object", ""))
    if exact.kind != "T" or not set(map(type, items)) <= {str, missing}:
        raise ValueError("an array of strings has other items")
    return array.astype(exact)
