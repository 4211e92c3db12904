"""Numbers, exactly."""

from __future__ import annotations

import struct

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict

    from .decoder import Decoder
    from .encoder import Encoder

NAN = b"\0\0\0\0\0\0\xf8\x7f"
FLOAT = struct.Struct("<d")


def float_bytes(number: float) -> bytes:
    """Eight bytes; every NaN is the same one."""
    return FLOAT.pack(number) if number == number else NAN


def int_bytes(number: int) -> bytes:
    """Two's complement, as short as can be."""
    return number.to_bytes(((number if number >= 0 else ~number).bit_length() >> 3) + 1, "little", signed=True)


def write_range(to: "Encoder", value: range) -> None:
    """Writes start, stop and step."""
    to.out += b"r"
    for part in (value.start, value.stop, value.step):
        to.raw(b"", int_bytes(part))


def read_int(source: "Decoder") -> int:
    """Reads a whole number of any size."""
    data = source.take(source.count())
    if not data:
        raise ValueError("a number has no bytes")
    return int.from_bytes(data, "little", signed=True)


def read_range(source: "Decoder") -> range:
    """Reads a range."""
    value = range(read_int(source), read_int(source), read_int(source))
    if not source.sharing and not source.in_table:
        source.charge(len(value))
    return value


def read_float(source: "Decoder") -> float:
    """Reads a float."""
    return float(FLOAT.unpack(source.take(8))[0])


WRITERS: Dict[type, Callable[[Any, Any], None]] = {
    int: lambda to, value: to.raw(b"i", int_bytes(value)),
    float: lambda to, value: to.out.extend(b"f" + float_bytes(value)),
    complex: lambda to, value: to.out.extend(b"c" + float_bytes(value.real) + float_bytes(value.imag)),
    range: write_range,
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"i": read_int,
    b"f": read_float,
    b"c": lambda source: complex(read_float(source), read_float(source)),
    b"r": read_range,
}
