"""Encodes and decodes whole messages, and holds the tables of writers and readers."""

from __future__ import annotations

from . import arrays, exceptions, frames, generators, hooks, legacy, numerics, objects, precise
from . import rare, rebuilt, remote, scalars, sequences, sparse, symbolic, times
from .decoder import Decoder
from .encoder import Encoded, Encoder
from .hashing import read_pairs
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Union

    from .decoder import Reading
    from .encoder import Writer, Writing

MODULES = (rare, times, arrays, frames, sparse, generators, numerics, symbolic, precise, rebuilt)


def encode(value: object, *, name: str = "value",
           classes: Optional[Dict[type, None]] = None) -> bytes:
    """Encodes a value, or raises `CannotTravel` with a part's path, such as `result[3]["model"]`.

    `name` starts that path. The classes of the objects in the value are added to `classes`.
    """
    try:
        return message_of(value, {} if classes is None else classes)
    except CannotTravel as error:
        error.set_root(name)
        raise


def decode(data: Union[bytes, bytearray, memoryview], classes: Iterable[type] = (),
           warn: Optional[Callable[[str], None]] = None) -> Any:
    """Decodes untrusted bytes, or raises `ValueError`.

    Objects become instances of the matching class in `classes`, or else stand-ins such as `Record`.
    After decoding, `warn` is called once for each way in which the value differs from the original.
    """
    decoder = Decoder(TABLE, data, classes)
    value = decoder.top_level()
    if warn is not None:
        for warning in decoder.warnings:
            warn(warning)
    return value


def message_of(value: object, classes: Dict[type, None]) -> bytes:
    try:
        try:
            return Encoder(writer_for, classes).top_level(value)
        except hooks.HookFound:
            pass
        try:
            copy, originals = hooks.round_trip(value)
        except CannotTravel:
            Encoder(writer_for, classes, {}).top_level(value)  # raises with the part's path
            raise
        return Encoder(writer_for, classes, originals).top_level(copy)
    except RecursionError:
        raise CannotTravel("it is nested too deeply; flatten it") from None


def writer_for(kind: type) -> Writer:
    """The writer for the values of a type."""
    if kind in WRITERS:
        return WRITERS[kind]
    for module in MODULES:
        writer: Optional[Writer] = module.writer_for(kind)
        if writer is not None:
            return writer
    return exceptions.write if issubclass(kind, BaseException) else objects.writer_for(kind)


def write_dict(enc: Encoder, value: Dict[Any, Any]) -> Optional[Writing]:
    if enc.seen(value):
        return None
    enc.out += b"d"
    return enc.pairs(value)


def write_slice(enc: Encoder, value: slice) -> Writing:
    """Writes start, stop and step, which may be anything."""
    enc.out += b":"
    return enc.items((value.start, value.stop, value.step))


WRITERS: Dict[type, Writer] = {
    type(None): lambda enc, value: enc.out.extend(b"N"),
    type(Ellipsis): lambda enc, value: enc.out.extend(b"."),
    bool: lambda enc, value: enc.out.extend(b"T" if value else b"F"),
    str: lambda enc, value: enc.raw(b"s", value.encode("utf-8", "surrogatepass")),
    bytes: lambda enc, value: enc.raw(b"b", value),
    bytearray: lambda enc, value: None if enc.seen(value) else enc.raw(b"B", value),
    dict: write_dict,
    slice: write_slice,
    Encoded: lambda enc, value: enc.out.extend(memoryview(value)[1:]),
    **scalars.WRITERS,
    **sequences.WRITERS,
    **times.WRITERS,
}


def read_scope(dec: Decoder) -> Reading:
    """Reads a value that has references to its own parts."""
    outer = dec.memo, dec.rows
    dec.memo, dec.rows = {}, {}
    value = yield dec.start()
    dec.memo, dec.rows = outer
    return value


def read_reference(dec: Decoder) -> Any:
    """Reads another occurrence of a mutable object."""
    at = dec.at - 1
    at, row = at - dec.count(), dec.count()
    if dec.memo is None or not dec.sharing or at not in (dec.rows if row else dec.memo):
        raise ValueError("the data is damaged: it refers to a missing object")
    return dec.rows[at][row - 1] if row else dec.memo[at]


def read_warning(dec: Decoder) -> Reading:
    dec.warn(dec.text())
    return (yield dec.start())


def read_slice(dec: Decoder) -> Reading:
    return slice(*(yield from dec.items(3, [])))


def read_unknown_tag(dec: Decoder) -> Any:
    raise ValueError(f"the data has a value of unknown type {dec.data[dec.at - 1]}")


READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"N": lambda dec: None,
    b".": lambda dec: ...,
    b"T": lambda dec: True,
    b"F": lambda dec: False,
    b"s": Decoder.text,
    b"b": lambda dec: dec.take(dec.count()),
    b"B": lambda dec: dec.memoize(dec.at - 1, bytearray(dec.view(dec.count()))),
    b"d": lambda dec: read_pairs(dec, dec.memoize(dec.at - 1, {})),
    b":": read_slice,
    b"@": read_scope,
    b"*": read_reference,
    b"!": read_warning,
    b"A": arrays.read,
    b"G": frames.read,
    b"H": frames.read_annotated,
    b"J": numerics.read,
    b"L": rebuilt.read,
    b"V": symbolic.read,
    b"W": generators.read,
    b"Y": sparse.read,
    b"m": precise.read,
    b"x": remote.read,
    **legacy.READERS,
    **objects.READERS,
    **rare.READERS,
    **scalars.READERS,
    **sequences.READERS,
    **times.READERS,
}
TABLE: List[Callable[[Any], Any]] = [READERS.get(bytes((tag,)), read_unknown_tag)
                                     for tag in range(256)]
