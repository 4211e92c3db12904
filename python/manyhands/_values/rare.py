"""Types whose modules are slow to import: decimals, fractions, UUIDs, paths and patterns.

The modules are imported on first use, because a unit may last less than a second.
"""

from __future__ import annotations

import math

from .refusal import CannotTravel
from .scalars import int_bytes, read_int

TYPE_CHECKING = False
if TYPE_CHECKING:
    import decimal
    import fractions
    import pathlib
    from typing import Any, Callable, Dict, Optional

    from .decoder import Decoder
    from .encoder import Encoder, Writer

FRACTION_BYTES_MAX = 2**14
PATHS = {"PurePosixPath": b"P", "PureWindowsPath": b"\\", "PosixPath": b"p", "WindowsPath": b"p"}
PATTERN_FLAGS = 0b101111110
"""All flags of `re` except DEBUG and TEMPLATE."""


def write_decimal(enc: Encoder, value: decimal.Decimal) -> None:
    """Writes all digits: the text that `str` gives depends on the context."""
    sign, digits, exponent = value.as_tuple()
    number = "".join(map(str, digits))
    special = {"F": "inf", "n": f"nan{number}", "N": f"snan{number}"}
    text = f"{number}E{exponent}" if isinstance(exponent, int) else special[exponent]
    enc.out += b"D"
    enc.text("-" + text if sign else text)


def read_decimal(dec: Decoder) -> decimal.Decimal:
    import decimal
    import re

    text = dec.text()
    if not re.fullmatch(r"-?(\d+E-?\d{1,19}|inf|s?nan\d*)", text, re.ASCII):
        raise ValueError("a decimal number is malformed")
    return decimal.Decimal(text)


def write_fraction(enc: Encoder, value: fractions.Fraction) -> None:
    """Writes numerator and denominator. Their size is limited, because the reader computes a GCD.
    """
    parts = int_bytes(value.numerator), int_bytes(value.denominator)
    if max(map(len, parts)) > FRACTION_BYTES_MAX:
        raise CannotTravel(f"the fraction exceeds {FRACTION_BYTES_MAX >> 10} KiB; round it")
    enc.raw(b"Q", parts[0])
    enc.raw(b"", parts[1])


def read_fraction(dec: Decoder) -> fractions.Fraction:
    """Reads a fraction in its lowest terms."""
    import fractions

    start = dec.at
    numerator, denominator = read_int(dec), read_int(dec)
    if dec.at - start > 2 * FRACTION_BYTES_MAX + 8:
        raise ValueError("a Fraction has too many digits")
    if denominator <= 0 or math.gcd(numerator, denominator) != 1:
        raise ValueError("a fraction is not in its lowest terms")
    return fractions.Fraction(numerator, denominator)


def write_path(enc: Encoder, value: pathlib.PurePath) -> None:
    """Writes a path with slashes, on every operating system."""
    enc.out += PATHS[type(value).__name__]
    enc.text(value.as_posix())


def read_path(dec: Decoder, name: str) -> Any:
    """Reads a path, without touching the file system."""
    import pathlib

    return getattr(pathlib, name)(dec.text())


def write_pattern(enc: Encoder, value: Any) -> None:
    enc.out += b"/"
    enc.parts(value, (value.pattern, int(value.flags)))


def read_pattern(dec: Decoder) -> Any:
    """Reads and compiles a regular expression."""
    import re

    pattern, flags = dec.parts()
    if type(pattern) not in (str, bytes) or type(flags) is not int or flags & ~PATTERN_FLAGS:
        raise ValueError("a regular expression is malformed")
    key = ("pattern", pattern, flags)
    if key not in dec.cache:
        if type(pattern) is str:  # compiling a range of characters visits each of them
            dec.charge(len(re.findall(r"-(?:[^\0-\xff]|\\[uUN])", pattern)) << 15)
        dec.cache[key] = re.compile(pattern, flags)
    return dec.cache[key]


def write_array(enc: Encoder, value: Any) -> None:
    """Writes an `array.array` as numbers, because item sizes differ between machines."""
    if not enc.seen(value):
        enc.out += b"a"
        enc.parts(value, (value.typecode, value.tolist()))


def read_array(dec: Decoder) -> Any:
    import array

    at = dec.at - 1
    code, items = dec.parts()
    if type(items) is not list:
        raise ValueError("an array is malformed")
    return dec.memoize(at, array.array(code, items))


def write_memory_file(enc: Encoder, value: Any) -> None:
    """Writes a `BytesIO` or `StringIO` as its content and position."""
    if value.closed:
        raise CannotTravel("a closed file cannot be sent; call getvalue() before closing it")
    if not enc.seen(value):
        enc.out += b"o"
        enc.parts(value, (value.getvalue(), value.tell()))


def read_memory_file(dec: Decoder) -> Any:
    import io

    at = dec.at - 1
    content, position = dec.parts()
    if type(content) not in (bytes, str) or not 0 <= position <= len(content):
        raise ValueError("an in-memory file is malformed")
    file = io.BytesIO(content) if type(content) is bytes else io.StringIO(content)
    file.seek(position)
    return dec.memoize(at, file)


def read_uuid(dec: Decoder) -> Any:
    import uuid

    return uuid.UUID(bytes=dec.take(16))


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for one of these types."""
    if kind.__module__.partition(".")[0] == "pathlib" and kind.__name__ in PATHS:
        return write_path
    return WRITERS.get(f"{kind.__module__}.{kind.__qualname__}")


WRITERS: Dict[str, Callable[[Any, Any], None]] = {
    "decimal.Decimal": write_decimal,
    "fractions.Fraction": write_fraction,
    "re.Pattern": write_pattern,
    "array.array": write_array,
    "_io.BytesIO": write_memory_file,
    "_io.StringIO": write_memory_file,
    "uuid.UUID": lambda enc, value: enc.out.extend(b"u" + value.bytes),
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"D": read_decimal,
    b"Q": read_fraction,
    b"P": lambda dec: read_path(dec, "PurePosixPath"),
    b"\\": lambda dec: read_path(dec, "PureWindowsPath"),
    b"p": lambda dec: read_path(dec, "Path"),
    b"/": read_pattern,
    b"a": read_array,
    b"o": read_memory_file,
    b"u": read_uuid,
}
