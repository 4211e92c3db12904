"""Library objects that are sent as plain parts, and rebuilt from them after validation.

Each library has a module here, which is imported when one of its objects first appears. It has:

- `is_supported(kind)`;
- `split(value, warn)`, which returns a name and the parts, or raises `CannotTravel`;
- `build(dec, name, *parts)`, which distrusts its arguments.
"""

from __future__ import annotations

import importlib

from ..libraries import required

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional

    from ..decoder import Decoder
    from ..encoder import Encoder, Writer

MODULES = {"astropy": ".astronomy", "lmfit": ".fits", "sklearn": ".models", "xarray": ".labelled"}

OBJECT_COST = 500
"""The decoding budget that one object costs."""


def library_of(kind: type) -> str:
    return kind.__module__.partition(".")[0]


def module_for(library: str) -> Any:
    return importlib.import_module(MODULES[library], __name__)


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for a supported class."""
    library = library_of(kind)
    return write if library in MODULES and module_for(library).is_supported(kind) else None


def write(enc: Encoder, value: Any) -> None:
    if not enc.seen(value):
        library = library_of(type(value))
        enc.out += b"L"
        enc.text(library)
        enc.parts(value, module_for(library).split(value, enc.warning))


def read(dec: Decoder) -> Any:
    at, library = dec.at - 1, dec.text()
    parts = dec.parts()
    if library not in MODULES or type(parts) is not tuple or type(parts[0]) is not str:
        raise ValueError("an object of a library is malformed")
    dec.charge(OBJECT_COST)
    required(library, f"an object of {library}")
    return dec.memoize(at, module_for(library).build(dec, *parts))


def expect(condition: object, problem: str) -> None:
    """Raises a `ValueError` unless a condition holds."""
    if not condition:
        raise ValueError(problem)
