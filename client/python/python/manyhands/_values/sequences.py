"""Lists, tuples and sets. Many items of one simple kind are written at once, which is many times quicker than singly.

After the tag comes a code: `o` for any items one by one, a letter of Python's `array` for machine numbers, `s` for texts,
`n` for NumPy's numbers, and `r` for rows of equal shape, which are written by columns.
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


def write_items(to: Encoder, values: Sequence[Any]) -> Optional[Writing]:
    """Writes items in the quickest way that they allow."""
    kinds = set(map(type, values))
    if len(kinds) == 1:
        kind = kinds.pop()
        if kind in ROWS:
            keys = keys_of_rows(kind, values)
            if keys is not None and (kind is tuple or to.claim_rows(values)):
                return write_rows(to, kind, keys, values)
        elif write_packed(to, kind, values):
            return None
    to.out += b"o"
    to.count(len(values))
    return to.items(values) if values else None


def write_packed(to: Encoder, kind: type, values: Sequence[Any]) -> bool:
    """Writes items of one simple kind at once; False if the kind is not simple."""
    if kind is float:
        if math.isnan(sum(values)):
            values = [number if number == number else math.nan for number in values]
        return write_words(to, "d", values)
    if kind is int:
        code = word_for(values)
        return code is not None and write_words(to, code, values)
    if kind is str and len(values) > 1:
        to.out += b"s"
        sizes = list(map(len, values))
        write_words(to, word_for(sizes) or "q", sizes)
        to.text("".join(values))
        return True
    if kind.__module__ == "numpy":
        return write_numbers(to, kind, values)
    return False


def word_for(values: Sequence[int]) -> Optional[str]:
    """The narrowest machine word that holds all these numbers."""
    low, high = min(values), max(values)
    for code, top in WORDS:
        if ~top <= low and high <= top:
            return code
    return None


def write_words(to: "Encoder", code: str, values: Iterable[Any]) -> bool:
    """Writes machine numbers."""
    words = array(code, values)
    if sys.byteorder == "big":
        words.byteswap()
    to.out += code.encode()
    to.count(len(words))
    to.out += memoryview(words).cast("B")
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


def write_rows(to: Encoder, kind: type, keys: Sequence[Any], rows: Sequence[Any]) -> Writing:
    """Writes rows of equal length, or dicts with equal keys, by columns."""
    to.out += b"r" + ROWS[kind]
    if kind is dict:
        yield write_items(to, keys)
    else:
        to.count(len(keys))
    for key in keys:
        try:
            yield write_items(to, list(map(operator.itemgetter(key), rows)))
        except CannotTravel as refusal:
            # The column's writer has named the row, which comes first in the path.
            refusal.steps.insert(-1, step_of(key))
            raise


def write_set(to: Encoder, value: Iterable[Any]) -> Optional[Writing]:
    """Writes a set's items in a fixed order: that in memory differs from run to run."""
    items = list(value)
    kinds = set(map(type, items))
    if kinds in ({int}, {str}) and write_packed(to, kinds.pop(), sorted(items)):
        return None
    keys, complete = to.sort_keys(items)
    to.out += b"o"
    to.count(len(items))
    if complete:
        to.out += b"".join(sorted(keys))
        return None
    return to.items([items[index] for index in sorted(range(len(items)), key=keys.__getitem__)])


def read_items(source: Decoder, into: List[Any]) -> Any:
    """Fills an empty list, whichever way its items were written. Returns it or a generator."""
    code = source.take(1)
    if code == b"o":
        return source.items(source.length(), into)
    if code == b"r":
        return read_rows(source, into)
    if code == b"s":
        into += read_texts(source)
    elif code == b"n":
        into += read_numbers(source)
    else:
        into += read_words(source, code)
    return into


def read_words(source: "Decoder", code: bytes) -> List[Any]:
    """Reads machine numbers."""
    width = WIDTHS.get(code)
    if width is None:
        raise ValueError(f"no items are written as {code!r}")
    words = array(code.decode())
    words.frombytes(source.view(source.length(width) * width))
    if sys.byteorder == "big":
        words.byteswap()
    return words.tolist()


def read_texts(source: "Decoder") -> List[str]:
    """Reads texts, which lie in one piece after their lengths."""
    sizes = read_words(source, source.take(1))
    text = source.text()
    if not all(type(size) is int and size >= 0 for size in sizes) or sum(sizes) != len(text):
        raise ValueError("texts have other lengths than announced")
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


def read_rows(source: Decoder, into: List[Any]) -> Reading:
    """Reads rows from their columns."""
    at = source.at - 1
    kind = source.take(1)
    early: Dict[int, Any] = EarlyRows(dict if kind == b"d" else list)
    shared = source.memo is not None and kind != b"t"
    if shared:
        source.rows[at] = early
    keys = (yield read_items(source, [])) if kind == b"d" else []
    width = len(keys) if kind == b"d" else source.length()
    columns = []
    for _ in range(width):
        columns.append((yield read_items(source, [])))
    if kind not in ROWS.values() or len(set(map(len, columns))) != 1 or len(columns[0]) < width:
        raise ValueError("rows are malformed")
    rows: List[Any]
    if kind == b"d":
        if not all(type(key) is str for key in keys) or len(set(keys)) != width:
            raise ValueError("rows have malformed keys")
        rows = [dict(zip(keys, row)) for row in zip(*columns)]
    else:
        rows = list(zip(*columns) if kind == b"t" else map(list, zip(*columns)))
    for index, row in early.items():
        (row.update if kind == b"d" else row.extend)(rows[index])
        rows[index] = row
    if shared:
        source.rows[at] = rows
    into += rows
    return into


def read_tuple(source: Decoder) -> Any:
    """Reads a tuple."""
    items = read_items(source, [])
    return tuple(items) if type(items) is list else as_tuple(items)


def as_tuple(reading: Reading) -> Reading:
    """The items that a generator reads, as a tuple."""
    return tuple((yield from reading))


def read_set(source: Decoder, into: Any) -> Reading:
    """Fills an empty set and returns it."""
    items = yield read_items(source, [])
    check_keys(source, items)
    set.update(into, items)
    if set.__len__(into) != len(items):
        raise ValueError("a set has an item twice")
    return into


def read_frozenset(source: Decoder) -> Reading:
    """Reads a frozenset."""
    return frozenset((yield from read_set(source, set())))


def tagged(tag: bytes, write: Writer, mutable: bool) -> Writer:
    """A writer that puts a tag first, or a reference instead."""

    def tag_and_items(to: Encoder, value: Any) -> Optional[Writing]:
        if mutable and to.seen(value):
            return None
        to.out += tag
        return write(to, value)

    return tag_and_items


WRITERS: Dict[type, Writer] = {
    list: tagged(b"l", write_items, True),
    tuple: tagged(b"t", write_items, False),
    set: tagged(b"S", write_set, True),
    frozenset: tagged(b"Z", write_set, False),
}
READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"l": lambda source: read_items(source, source.keep(source.at - 1, [])),
    b"t": read_tuple,
    b"S": lambda source: read_set(source, source.keep(source.at - 1, set())),
    b"Z": read_frozenset,
}
