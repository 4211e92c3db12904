"""Exact encodings of numbers and ranges."""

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
    """Eight bytes, with NaNs canonicalised."""
    return FLOAT.pack(number) if number == number else NAN


def int_bytes(number: int) -> bytes:
    """The shortest two's complement encoding."""
    magnitude = number if number >= 0 else ~number
    return number.to_bytes((magnitude.bit_length() >> 3) + 1, "little", signed=True)


def write_range(enc: Encoder, value: range) -> None:
    """Writes start, stop and step."""
    enc.out += b"r"
    for part in (value.start, value.stop, value.step):
        enc.raw(b"", int_bytes(part))


def read_int(dec: Decoder) -> int:
    data = dec.take(dec.count())
    if not data:
        raise ValueError("the data is damaged: a number has no digits")
    return int.from_bytes(data, "little", signed=True)


def read_range(dec: Decoder) -> range:
    value = range(read_int(dec), read_int(dec), read_int(dec))
    if not dec.sharing and not dec.in_table:
        dec.charge(len(value))
    return value


def read_float(dec: Decoder) -> float:
    return float(FLOAT.unpack(dec.take(8))[0])


WRITERS: Dict[type, Callable[[Any, Any], None]] = {
    int: lambda enc, value: enc.raw(b"i", int_bytes(value)),
    float: lambda enc, value: enc.out.extend(b"f" + float_bytes(value)),
    complex: lambda enc, z: enc.out.extend(b"c" + float_bytes(z.real) + float_bytes(z.imag)),
    range: write_range,
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"i": read_int,
    b"f": read_float,
    b"c": lambda dec: complex(read_float(dec), read_float(dec)),
    b"r": read_range,
}
