"""Writes values as bytes.

A message is one byte with the format's number and one value. A value is a tag and a payload;
`codec.READERS` lists the tags. Numbers are little-endian and lengths are LEB128.

A mutable object is written once. Later occurrences are references (`*`): the distance back to its
tag, and a row number for rows that were written by columns. A message with references starts with
`@`, so the decoder keeps a memo only then. Immutable values are written each time, because their
identity depends on interning and caches, and the bytes must not.

A writer returns None when it is done, or a generator that yields the results of `start` for its
parts. `finish` runs these generators on an explicit stack, so depth costs no Python recursion.
"""

from __future__ import annotations

from .refusal import CYCLE, CannotTravel, step_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Generator, Iterable, List, Optional, Sequence, Set
    from typing import Tuple

    Writing = Generator[Any, None, None]
    Writer = Callable[[Any, Any], Optional[Writing]]

VERSION = 1
DEPTH_MAX = 1000
SIZE_MAX = 2**31
ROW_BITS = 32
SORT_KEY_OBJECTS = 8
SORT_KEY_ITEMS = 16
DONE: Any = object()
TOO_DEEP = f"it is nested deeper than {DEPTH_MAX} levels; flatten it"


class Encoded(bytes):
    """A finished message, which is embedded unchanged in a larger message."""


class Encoder:
    """Builds one message. `writer_for` is called once for each type in it."""

    def __init__(self, writer_for: Callable[[type], Writer], classes: Dict[type, None],
                 originals: Optional[Dict[int, Any]] = None) -> None:
        self.out = bytearray((VERSION,))
        self.classes = classes
        self.originals = originals
        """The objects that `hooks.round_trip` copied; None if it has not run."""
        self.depth = 0
        self.sharing = True
        self.referenced = False
        self.positions: Dict[int, int] = {}
        """The offset and row number of each mutable object, by `id`."""
        self.alive: List[Any] = []
        """Keeps the ids in `positions` from being reused."""
        self.unfinished: Set[int] = set()
        """Objects that the decoder can only create after it has read their parts."""
        self.writer_for = writer_for
        self.writers: Dict[type, Writer] = {}
        self.layouts: Dict[type, Any] = {}
        """A cache for `objects.py`."""

    def top_level(self, value: object) -> bytes:
        """Encodes the message's single top-level value."""
        self.write(value)
        if self.referenced:
            self.out.insert(1, ord("@"))
        return bytes(self.out)

    def start(self, value: Any) -> Optional[Writing]:
        """Starts writing a value of any kind."""
        kind = type(value)
        writer = self.writers.get(kind)
        if writer is None:
            writer = self.writers[kind] = self.writer_for(kind)
        return writer(self, value)

    def write(self, value: Any) -> None:
        """Writes a whole value."""
        self.finish(self.start(value))

    def finish(self, writing: Optional[Writing]) -> None:
        """Runs a writer to completion. On an error, each enclosing writer adds to its path."""
        if writing is None:
            return
        stack, base = [writing], self.depth
        failure: Optional[CannotTravel] = None
        while stack:
            self.depth = base + len(stack)
            try:
                part = next(stack[-1], DONE) if failure is None else stack[-1].throw(failure)
            except CannotTravel as raised:
                failure = raised.with_traceback(None)
                stack.pop()
                continue
            if part is DONE:
                stack.pop()
            elif part is not None:
                if self.depth >= DEPTH_MAX:
                    failure = CannotTravel(TOO_DEEP)
                elif len(self.out) > SIZE_MAX:
                    failure = too_large()
                else:
                    stack.append(part)
        self.depth = base
        if failure is not None:
            raise failure

    def seen(self, value: object) -> bool:
        """Writes a reference if this mutable object was written before, else notes its offset."""
        if not self.sharing:
            return False
        entry = self.positions.get(id(value))
        if entry is None:
            self.positions[id(value)] = len(self.out) << ROW_BITS
            self.alive.append(value)
            return False
        if id(value) in self.unfinished:
            raise CannotTravel(CYCLE)
        offset, row = divmod(entry, 1 << ROW_BITS)
        distance = len(self.out) - offset
        self.out += b"*"
        self.count(distance)
        self.count(row)
        self.referenced = True
        return True

    def claim_rows(self, rows: Sequence[Any]) -> bool:
        """Registers mutable rows that are written by columns; False if any was already written."""
        if not self.sharing:
            return True
        first = (len(self.out) << ROW_BITS) + 1
        positions = dict(zip(map(id, rows), range(first, first + len(rows))))
        if len(positions) != len(rows) or not self.positions.keys().isdisjoint(positions.keys()):
            return False
        if len(positions) > len(self.positions):
            positions, self.positions = self.positions, positions
        self.positions.update(positions)
        self.alive.append(rows)
        return True

    def parts(self, value: object, parts: object) -> None:
        """Writes the data from which the decoder constructs `value`.

        It has no references, so constructors cannot be made to copy one large part many times.
        Its structure is internal and stays out of an error's path.
        """
        sharing, self.sharing = self.sharing, False
        self.unfinished.add(id(value))
        try:
            self.write(parts)
        except CannotTravel as error:
            error.steps.clear()
            raise
        self.unfinished.discard(id(value))
        self.sharing = sharing

    def warning(self, text: str) -> None:
        """Attaches a warning for the scientist to the next value."""
        self.out += b"!"
        self.text(text)

    def sort_keys(self, items: Iterable[Any]) -> Tuple[List[bytes], bool]:
        """Bytes by which to order a set's items, and whether they are also the items' encodings."""
        probe = Probe(self)
        keys = [probe.key(item, SORT_KEY_OBJECTS) for item in items]
        return keys, not probe.referenced

    def check_size(self, size: int) -> None:
        """Raises if `size` more bytes would make the message too large."""
        if len(self.out) + size > SIZE_MAX:
            raise too_large()

    def count(self, number: int) -> None:
        """Writes a length."""
        while number > 127:
            self.out.append(number & 127 | 128)
            number >>= 7
        self.out.append(number)

    def raw(self, tag: bytes, data: "bytes | bytearray | memoryview") -> None:
        """Writes a tag and bytes with their length."""
        self.out += tag
        self.count(len(data))
        self.out += data

    def text(self, text: str) -> None:
        """Writes text without a tag."""
        self.raw(b"", text.encode("utf-8", "surrogatepass"))

    def items(self, items: Iterable[Any]) -> Writing:
        """Writes a container's items, one after the other."""
        position = 0
        try:
            for position, item in enumerate(items):
                writing = self.start(item)
                if writing is not None:
                    yield writing
        except CannotTravel as error:
            error.add_step(f"[{position}]")
            raise

    def pairs(self, value: Dict[Any, Any]) -> Writing:
        """Writes a dict's length, keys and values, in its own order."""
        self.count(len(value))
        key: Any = None
        try:
            for key, item in value.items():
                writing = self.start(key)
                if writing is not None:
                    yield writing
                writing = self.start(item)
                if writing is not None:
                    yield writing
        except CannotTravel as error:
            error.add_step(step_of(key))
            raise

    def fields(self, fields: Dict[str, Any]) -> Writing:
        """Writes an object's fields."""
        self.count(len(fields))
        name = ""
        try:
            for name, field in fields.items():
                self.text(name)
                writing = self.start(field)
                if writing is not None:
                    yield writing
        except CannotTravel as error:
            error.add_step(f".{name}")
            raise


class Probe(Encoder):
    """Computes sort keys for the items of a set, whose order in memory depends on addresses.

    The key of an immutable item is its encoding. A key covers only the first few mutable objects.
    Objects that are already in the message are represented by their offset.
    """

    def __init__(self, outer: Encoder) -> None:
        vars(self).update(vars(outer))
        self.referenced = False
        self.budget = 0

    def key(self, item: Any, budget: int) -> bytes:
        """The sort key of one item."""
        self.out, self.budget = bytearray(), budget
        try:
            self.write(item)
        except CannotTravel as error:
            error.add_step(step_of(item))
            raise
        return bytes(self.out)

    def seen(self, value: object) -> bool:
        if not self.sharing:
            return False
        self.referenced = True
        entry = self.positions.get(id(value), 0)
        size = len(value) if isinstance(value, (list, dict, set)) and not entry else 0
        self.count(entry or size)
        if entry or size > SORT_KEY_ITEMS or self.budget <= 0:
            return True
        self.budget -= 1
        return False

    def claim_rows(self, rows: Sequence[Any]) -> bool:
        return not self.sharing

    def sort_keys(self, items: Iterable[Any]) -> Tuple[List[bytes], bool]:
        probe = Probe(self)
        keys = [probe.key(item, 0) for item in items]
        self.referenced |= probe.referenced
        return keys, True


def too_large() -> CannotTravel:
    """The error for a message above `SIZE_MAX`."""
    return CannotTravel(f"it is larger than {SIZE_MAX >> 30} GiB; split it into smaller values")
