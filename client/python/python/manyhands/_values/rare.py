"""Kinds whose modules take long to load: decimals, fractions, UUIDs, paths and patterns.

They are loaded when a value has them. A unit may last less than a second, and starts with loading all this.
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


def write_decimal(to: "Encoder", value: decimal.Decimal) -> None:
    """Writes all digits: the text that `str` gives depends on the context."""
    sign, digits, exponent = value.as_tuple()
    number = "".join(map(str, digits))
    special = {"F": "inf", "n": f"nan{number}", "N": f"snan{number}"}
    text = f"{number}E{exponent}" if isinstance(exponent, int) else special[exponent]
    to.out += b"D"
    to.text("-" + text if sign else text)


def read_decimal(source: "Decoder") -> decimal.Decimal:
    """Reads a decimal number."""
    import decimal
    import re

    text = source.text()
    if not re.fullmatch(r"-?(\d+E-?\d{1,19}|inf|s?nan\d*)", text, re.ASCII):
        raise ValueError("a decimal number is malformed")
    return decimal.Decimal(text)


def write_fraction(to: "Encoder", value: fractions.Fraction) -> None:
    """Writes numerator and denominator. Their length is bounded, because the reader looks for a common divisor."""
    parts = int_bytes(value.numerator), int_bytes(value.denominator)
    if max(map(len, parts)) > FRACTION_BYTES_MAX:
        raise CannotTravel(f"a fraction of more than {FRACTION_BYTES_MAX >> 10} KiB cannot travel; round it")
    to.raw(b"Q", parts[0])
    to.raw(b"", parts[1])


def read_fraction(source: "Decoder") -> fractions.Fraction:
    """Reads a fraction in its lowest terms."""
    import fractions

    start = source.at
    numerator, denominator = read_int(source), read_int(source)
    if source.at - start > 2 * FRACTION_BYTES_MAX + 8:
        raise ValueError("a fraction is too long")
    if denominator <= 0 or math.gcd(numerator, denominator) != 1:
        raise ValueError("a fraction is not in its lowest terms")
    return fractions.Fraction(numerator, denominator)


def write_path(to: Encoder, value: pathlib.PurePath) -> None:
    """Writes a path with slashes, whatever the system that made it."""
    to.out += PATHS[type(value).__name__]
    to.text(value.as_posix())


def read_path(source: Decoder, name: str) -> Any:
    """Reads a path, which says nothing of the files here."""
    import pathlib

    return getattr(pathlib, name)(source.text())


def write_pattern(to: Encoder, value: Any) -> None:
    """Writes a regular expression."""
    to.out += b"/"
    to.parts(value, (value.pattern, int(value.flags)))


def read_pattern(source: Decoder) -> Any:
    """Reads and compiles a regular expression."""
    import re

    pattern, flags = source.parts()
    if type(pattern) not in (str, bytes) or type(flags) is not int or flags & ~PATTERN_FLAGS:
        raise ValueError("a regular expression is malformed")
    key = ("pattern", pattern, flags)
    if key not in source.cache:
        if type(pattern) is str:  # compiling a range of characters visits each of them
            source.charge(len(re.findall(r"-(?:[^\0-\xff]|\\[uUN])", pattern)) << 15)
        source.cache[key] = re.compile(pattern, flags)
    return source.cache[key]


def write_array(to: Encoder, value: Any) -> None:
    """Writes an `array.array` as numbers, because item sizes differ between machines."""
    if not to.seen(value):
        to.out += b"a"
        to.parts(value, (value.typecode, value.tolist()))


def read_array(source: Decoder) -> Any:
    """Reads an `array.array`."""
    import array

    at = source.at - 1
    code, items = source.parts()
    if type(items) is not list:
        raise ValueError("an array is malformed")
    return source.keep(at, array.array(code, items))


def write_memory_file(to: Encoder, value: Any) -> None:
    """Writes a `BytesIO` or `StringIO` as its content and position."""
    if value.closed:
        raise CannotTravel("a closed file cannot travel; return its getvalue()")
    if not to.seen(value):
        to.out += b"o"
        to.parts(value, (value.getvalue(), value.tell()))


def read_memory_file(source: Decoder) -> Any:
    """Reads a `BytesIO` or `StringIO`."""
    import io

    at = source.at - 1
    content, position = source.parts()
    if type(content) not in (bytes, str) or not 0 <= position <= len(content):
        raise ValueError("a file in memory is malformed")
    file = io.BytesIO(content) if type(content) is bytes else io.StringIO(content)
    file.seek(position)
    return source.keep(at, file)


def read_uuid(source: "Decoder") -> Any:
    """Reads a UUID."""
    import uuid

    return uuid.UUID(bytes=source.take(16))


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
    "uuid.UUID": lambda to, value: to.out.extend(b"u" + value.bytes),
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"D": read_decimal,
    b"Q": read_fraction,
    b"P": lambda source: read_path(source, "PurePosixPath"),
    b"\\": lambda source: read_path(source, "PureWindowsPath"),
    b"p": lambda source: read_path(source, "Path"),
    b"/": read_pattern,
    b"a": read_array,
    b"o": read_memory_file,
    b"u": read_uuid,
}
