"""Encodes and decodes whole messages: the table of all writers, and that of all tags."""

from __future__ import annotations

from . import arrays, exceptions, frames, generators, hooks, legacy, numerics, objects, precise
from . import rare, remote, scalars, sequences, sparse, symbolic, times
from .decoder import Decoder
from .encoder import Encoded, Encoder
from .hashing import read_pairs
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Union

    from .decoder import Reading
    from .encoder import Writer, Writing


def encode(
    value: object, *, name: str = "value", classes: Optional[Dict[type, None]] = None
) -> bytes:
    """The value's bytes, or `CannotTravel` with the path of a part, as in `result[3]["model"]`.

    `name` starts that path. The classes of the objects in the value are added to `classes`.
    """
    try:
        return message_of(value, {} if classes is None else classes)
    except CannotTravel as refusal:
        refusal.about(name)
        raise


def decode(
    data: Union[bytes, bytearray, memoryview],
    classes: Iterable[type] = (),
    warn: Optional[Callable[[str], None]] = None,
) -> Any:
    """The value of these untrusted bytes, or `ValueError`.

    Objects become instances of the matching one of `classes`, or else stand-ins such as `Record`.
    After decoding, `warn` is called once for each way in which the value differs from the original.
    """
    decoder = Decoder(TABLE, data, classes)
    value = decoder.whole()
    if warn is not None:
        for warning in decoder.warnings:
            warn(warning)
    return value


def message_of(value: object, classes: Dict[type, None]) -> bytes:
    """The message of one value."""
    try:
        try:
            return Encoder(writer_for, classes).whole(value)
        except hooks.HookFound:
            pass
        try:
            copy, originals = hooks.round_trip(value)
        except CannotTravel:
            Encoder(writer_for, classes, {}).whole(value)  # a refusal from here has the path of the part
            raise
        return Encoder(writer_for, classes, originals).whole(copy)
    except RecursionError:
        raise CannotTravel("it is nested too deeply; make it flatter") from None


def writer_for(kind: type) -> Writer:
    """The writer for the values of a type."""
    if kind in WRITERS:
        return WRITERS[kind]
    for module in (rare, times, arrays, frames, sparse, generators, numerics, symbolic, precise):
        writer: Optional[Writer] = module.writer_for(kind)
        if writer is not None:
            return writer
    return exceptions.write if issubclass(kind, BaseException) else objects.writer_for(kind)


def write_dict(to: Encoder, value: Dict[Any, Any]) -> Optional[Writing]:
    """Writes a dict."""
    if to.seen(value):
        return None
    to.out += b"d"
    return to.pairs(value)


def write_slice(to: Encoder, value: slice) -> Writing:
    """Writes start, stop and step, which may be anything."""
    to.out += b":"
    return to.items((value.start, value.stop, value.step))


WRITERS: Dict[type, Writer] = {
    type(None): lambda to, value: to.out.extend(b"N"),
    type(Ellipsis): lambda to, value: to.out.extend(b"."),
    bool: lambda to, value: to.out.extend(b"T" if value else b"F"),
    str: lambda to, value: to.raw(b"s", value.encode("utf-8", "surrogatepass")),
    bytes: lambda to, value: to.raw(b"b", value),
    bytearray: lambda to, value: None if to.seen(value) else to.raw(b"B", value),
    dict: write_dict,
    slice: write_slice,
    Encoded: lambda to, value: to.out.extend(memoryview(value)[1:]),
    **scalars.WRITERS,
    **sequences.WRITERS,
    **times.WRITERS,
}


def read_scope(source: Decoder) -> Reading:
    """Reads a value that has references to its own parts."""
    outer = source.memo, source.rows
    source.memo, source.rows = {}, {}
    value = yield source.start()
    source.memo, source.rows = outer
    return value


def read_reference(source: Decoder) -> Any:
    """Reads another occurrence of a mutable object."""
    at = source.at - 1
    at, row = at - source.count(), source.count()
    if source.memo is None or not source.sharing or at not in (source.rows if row else source.memo):
        raise ValueError("a reference points to no object")
    return source.rows[at][row - 1] if row else source.memo[at]


def read_remark(source: Decoder) -> Reading:
    """Reads a value with a warning."""
    source.warn(source.text())
    return (yield source.start())


def read_slice(source: Decoder) -> Reading:
    """Reads a slice."""
    return slice(*(yield from source.items(3, [])))


def unknown(source: Decoder) -> Any:
    """No value begins like this."""
    raise ValueError(f"no value begins with {source.data[source.at - 1]}")


READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"N": lambda source: None,
    b".": lambda source: ...,
    b"T": lambda source: True,
    b"F": lambda source: False,
    b"s": Decoder.text,
    b"b": lambda source: source.take(source.count()),
    b"B": lambda source: source.keep(source.at - 1, bytearray(source.view(source.count()))),
    b"d": lambda source: read_pairs(source, source.keep(source.at - 1, {})),
    b":": read_slice,
    b"@": read_scope,
    b"*": read_reference,
    b"!": read_remark,
    b"A": arrays.read,
    b"G": frames.read,
    b"H": frames.read_annotated,
    b"J": numerics.read,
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
TABLE: List[Callable[[Any], Any]] = [READERS.get(bytes((tag,)), unknown) for tag in range(256)]
