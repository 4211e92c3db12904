"""Lists, tuples and sets. Items of one simple type are packed, which is many times faster.

A code follows the tag: `o` for arbitrary items, an `array` type code for machine numbers, `s` for
strings, `n` for NumPy numbers, and `r` for rows of equal shape, written by columns.
"""

from __future__ import annotations

import itertools
import math
import operator
import sys
from array import array

from .buffers import read_numbers, write_numbers
from .hashing import check_keys
from .refusal import CannotTravel, step_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Sequence

    from .decoder import Decoder, Reading
    from .encoder import Encoder, Writer, Writing

WORDS = (("b", 2**7 - 1), ("h", 2**15 - 1), ("i", 2**31 - 1), ("q", 2**63 - 1))
WIDTHS = {b"b": 1, b"h": 2, b"i": 4, b"q": 8, b"d": 8}
ROWS: Dict[type, bytes] = {tuple: b"t", list: b"l", dict: b"d"}
ROWS_MIN = 4


def write_items(enc: Encoder, values: Sequence[Any]) -> Optional[Writing]:
    """Writes items in the fastest encoding that applies."""
    kinds = set(map(type, values))
    if len(kinds) == 1:
        kind = kinds.pop()
        if kind in ROWS:
            keys = keys_of_rows(kind, values)
            if keys is not None and (kind is tuple or enc.claim_rows(values)):
                return write_rows(enc, kind, keys, values)
        elif write_packed(enc, kind, values):
            return None
    enc.out += b"o"
    enc.count(len(values))
    return enc.items(values) if values else None


def write_packed(enc: Encoder, kind: type, values: Sequence[Any]) -> bool:
    """Writes items of one simple type as a block. Returns False for other types."""
    if kind is float:
        if math.isnan(sum(values)):
            values = [number if number == number else math.nan for number in values]
        return write_words(enc, "d", values)
    if kind is int:
        code = word_for(values)
        return code is not None and write_words(enc, code, values)
    if kind is str and len(values) > 1:
        enc.out += b"s"
        sizes = list(map(len, values))
        write_words(enc, word_for(sizes) or "q", sizes)
        enc.text("".join(values))
        return True
    if kind.__module__ == "numpy":
        return write_numbers(enc, kind, values)
    return False


def word_for(values: Sequence[int]) -> Optional[str]:
    """The narrowest machine word that holds all these numbers."""
    low, high = min(values), max(values)
    for code, top in WORDS:
        if ~top <= low and high <= top:
            return code
    return None


def write_words(enc: Encoder, code: str, values: Iterable[Any]) -> bool:
    words = array(code, values)
    if sys.byteorder == "big":
        words.byteswap()
    enc.out += code.encode()
    enc.count(len(words))
    enc.out += memoryview(words).cast("B")
    return True


def keys_of_rows(kind: type, rows: Sequence[Any]) -> Optional[Sequence[Any]]:
    """The indexes or keys that all rows have; None if the rows differ or are too few."""
    width = len(rows[0])
    if len(rows) < ROWS_MIN or not 0 < width <= len(rows) or set(map(len, rows)) != {width}:
        return None
    if kind is not dict:
        return range(width)
    keys = tuple(rows[0])
    if any(tuple(row) != keys for row in rows):
        return None
    return keys if set(map(type, itertools.chain.from_iterable(rows))) == {str} else None


def write_rows(enc: Encoder, kind: type, keys: Sequence[Any], rows: Sequence[Any]) -> Writing:
    """Writes rows of equal length, or dicts with equal keys, by columns."""
    enc.out += b"r" + ROWS[kind]
    if kind is dict:
        yield write_items(enc, keys)
    else:
        enc.count(len(keys))
    for key in keys:
        try:
            yield write_items(enc, list(map(operator.itemgetter(key), rows)))
        except CannotTravel as error:
            # The column's writer has added the row index, which precedes the key in the path.
            error.steps.insert(-1, step_of(key))
            raise


def write_set(enc: Encoder, value: Iterable[Any]) -> Optional[Writing]:
    """Writes a set's items in a fixed order, since iteration order differs between runs."""
    items = list(value)
    kinds = set(map(type, items))
    if kinds in ({int}, {str}) and write_packed(enc, kinds.pop(), sorted(items)):
        return None
    keys, complete = enc.sort_keys(items)
    enc.out += b"o"
    enc.count(len(items))
    if complete:
        enc.out += b"".join(sorted(keys))
        return None
    return enc.items([items[index] for index in sorted(range(len(items)), key=keys.__getitem__)])


def read_items(dec: Decoder, into: List[Any]) -> Any:
    """Fills an empty list, whichever way its items were written. Returns it or a generator."""
    code = dec.take(1)
    if code == b"o":
        return dec.items(dec.length(), into)
    if code == b"r":
        return read_rows(dec, into)
    if code == b"s":
        into += read_texts(dec)
    elif code == b"n":
        into += read_numbers(dec)
    else:
        into += read_words(dec, code)
    return into


def read_words(dec: Decoder, code: bytes) -> List[Any]:
    width = WIDTHS.get(code)
    if width is None:
        raise ValueError(f"a list's items have the unknown encoding {code!r}")
    words = array(code.decode())
    words.frombytes(dec.view(dec.length(width) * width))
    if sys.byteorder == "big":
        words.byteswap()
    return words.tolist()


def read_texts(dec: Decoder) -> List[str]:
    """Reads strings, which are concatenated after their lengths."""
    sizes = read_words(dec, dec.take(1))
    text = dec.text()
    if not all(type(size) is int and size >= 0 for size in sizes) or sum(sizes) != len(text):
        raise ValueError("the data is damaged: strings do not have their declared lengths")
    parts, start = [], 0
    for size in sizes:
        parts.append(text[start:start + size])
        start += size
    return parts


class EarlyRows(dict[int, object]):
    """Rows that are referred to from within their own columns, and are filled afterwards."""

    def __init__(self, kind: type) -> None:
        self.kind = kind

    def __missing__(self, index: int) -> object:
        return self.setdefault(index, self.kind())


def read_rows(dec: Decoder, into: List[Any]) -> Reading:
    """Reads rows from their columns."""
    at = dec.at - 1
    kind = dec.take(1)
    early: Dict[int, Any] = EarlyRows(dict if kind == b"d" else list)
    shared = dec.memo is not None and kind != b"t"
    if shared:
        dec.rows[at] = early
    keys = (yield read_items(dec, [])) if kind == b"d" else []
    width = len(keys) if kind == b"d" else dec.length()
    columns = []
    for _ in range(width):
        columns.append((yield read_items(dec, [])))
    if kind not in ROWS.values() or len(set(map(len, columns))) != 1 or len(columns[0]) < width:
        raise ValueError("rows are malformed")
    rows: List[Any]
    if kind == b"d":
        if not all(type(key) is str for key in keys) or len(set(keys)) != width:
            raise ValueError("a list of dicts has malformed keys")
        rows = [dict(zip(keys, row)) for row in zip(*columns)]
    else:
        rows = list(zip(*columns) if kind == b"t" else map(list, zip(*columns)))
    for index, row in early.items():
        (row.update if kind == b"d" else row.extend)(rows[index])
        rows[index] = row
    if shared:
        dec.rows[at] = rows
    into += rows
    return into


def read_tuple(dec: Decoder) -> Any:
    items = read_items(dec, [])
    return tuple(items) if type(items) is list else as_tuple(items)


def as_tuple(reading: Reading) -> Reading:
    """The items that a generator reads, as a tuple."""
    return tuple((yield from reading))


def read_set(dec: Decoder, into: Any) -> Reading:
    """Fills an empty set and returns it."""
    items = yield read_items(dec, [])
    check_keys(dec, items)
    set.update(into, items)
    if set.__len__(into) != len(items):
        raise ValueError("a set has duplicate items")
    return into


def read_frozenset(dec: Decoder) -> Reading:
    return frozenset((yield from read_set(dec, set())))


def tagged(tag: bytes, write: Writer, mutable: bool) -> Writer:
    """Wraps a writer to emit a tag first, or only a reference if the value was already written."""

    def tag_and_items(enc: Encoder, value: Any) -> Optional[Writing]:
        if mutable and enc.seen(value):
            return None
        enc.out += tag
        return write(enc, value)

    return tag_and_items


WRITERS: Dict[type, Writer] = {
    list: tagged(b"l", write_items, True),
    tuple: tagged(b"t", write_items, False),
    set: tagged(b"S", write_set, True),
    frozenset: tagged(b"Z", write_set, False),
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"l": lambda dec: read_items(dec, dec.memoize(dec.at - 1, [])),
    b"t": read_tuple,
    b"S": lambda dec: read_set(dec, dec.memoize(dec.at - 1, set())),
    b"Z": read_frozenset,
}
