"""Reads values from untrusted bytes, in bounded time and memory and without running their code.

A reader returns a value, or a generator that yields the results of `start` for its parts, is sent
their values, and returns the value. `finish` runs these generators on an explicit stack.
"""

from __future__ import annotations

from types import GeneratorType

from .catalog import Catalog
from .encoder import DEPTH_MAX, VERSION
from .untrusted import is_special, sanitize

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Generator, Iterable, List, Optional, TypeVar, Union

    Reading = Generator[Any, Any, Any]
    T = TypeVar("T")

STACK_MAX = 2 * DEPTH_MAX + 50
"""Some readers take two levels where the writer takes one, and messages are nested in others."""
BUDGET_MIN = 2**22
BUDGET_PER_BYTE = 16
WARNINGS_MAX = 20


class Decoder:
    """A cursor over a message. `readers` has a reader for each of the 256 tags."""

    def __init__(self, readers: List[Callable[[Any], Any]],
                 data: Union[bytes, bytearray, memoryview], classes: Iterable[type] = ()) -> None:
        self.readers = readers
        self.data = data if type(data) is bytes else bytes(data)
        self.at = 0
        self.depth = 0
        self.catalog = Catalog(classes)
        self.memo: Optional[Dict[int, Any]] = None
        """Mutable objects by the offset of their tag; None where there are no references."""
        self.rows: Dict[int, Any] = {}
        """Mutable rows that were written by columns, by the offset of their block."""
        self.sharing = True
        """False within the data for a constructor."""
        self.in_table = False
        """Whether the data is for a pandas constructor, which validates ranges separately."""
        self.budget = BUDGET_MIN + BUDGET_PER_BYTE * len(self.data)
        self.cache: Dict[Any, Any] = {}
        self.warnings: Dict[str, None] = {}

    def top_level(self) -> Any:
        """Reads the message's single top-level value."""
        if self.data[:1] != bytes((VERSION,)):
            version = self.data[0] if self.data else "none"
            raise ValueError(f"the data has format version {version}; only {VERSION} is supported")
        self.at = 1
        try:
            value = self.get()
        except ValueError:
            raise
        except Exception as error:  # libraries raise many types when parts do not fit together
            raise ValueError(f"the received data is malformed: {error}") from None
        if self.at != len(self.data):
            raise ValueError(f"the received data ends with {len(self.data) - self.at} extra bytes")
        return value

    def start(self) -> Any:
        """The next value, or a generator that reads it."""
        at = self.at
        if at >= len(self.data):
            raise ValueError("the received data is truncated")
        self.at = at + 1
        return self.readers[self.data[at]](self)

    def get(self) -> Any:
        """The next value."""
        return self.finish(self.start())

    def finish(self, value: Any) -> Any:
        """Runs a reader's generator, if it returned one, and returns the value."""
        stack: List[Any] = []
        base = self.depth
        while True:
            if type(value) is GeneratorType:
                stack.append(value)
                value = None
                if base + len(stack) > STACK_MAX:
                    raise ValueError(f"the data is nested deeper than {DEPTH_MAX} levels")
            self.depth = base + len(stack)
            if not stack:
                return value
            try:
                value = stack[-1].send(value)
            except StopIteration as done:
                value = done.value
                stack.pop()

    def parts(self, table: bool = False) -> Any:
        """The next value, as data for a constructor. Only cells of object arrays can be shared."""
        outer = self.sharing, self.in_table
        self.sharing, self.in_table = False, table
        value = self.get()
        self.sharing, self.in_table = outer
        return value

    def memoize(self, at: int, value: T) -> T:
        """Registers a mutable object under its tag's offset, so that references can find it."""
        if self.memo is not None:
            self.memo[at] = value
        return value

    def charge(self, steps: int) -> None:
        """Accounts for work that is not proportional to the bytes that were read."""
        self.budget -= steps
        if self.budget < 0:
            raise ValueError("the result was rejected: decoding it would take too long")

    def charge_implicit(self, items: int) -> None:
        """Charges for a value's implicit items, if it may be passed to a constructor."""
        if not self.sharing:
            self.charge(items)

    def warn(self, text: str) -> None:
        """Notes a difference between the decoded value and the original."""
        if len(self.warnings) < WARNINGS_MAX:
            self.warnings[sanitize(text[:400])] = None

    def take(self, size: int) -> bytes:
        """The next bytes."""
        at = self.at
        self.at = end = at + size
        if end > len(self.data):
            raise ValueError("the received data is truncated")
        return self.data[at:end]

    def view(self, size: int) -> memoryview:
        """The next bytes, not copied."""
        at = self.at
        self.at = end = at + size
        if end > len(self.data):
            raise ValueError("the received data is truncated")
        return memoryview(self.data)[at:end]

    def count(self) -> int:
        """Reads a LEB128 length."""
        number = shift = 0
        while True:
            if self.at >= len(self.data) or shift > 56:
                raise ValueError("a length is malformed")
            byte = self.data[self.at]
            self.at += 1
            number |= (byte & 127) << shift
            if byte < 128:
                if shift and not byte:
                    raise ValueError("the data is damaged: a length field is malformed")
                return number
            shift += 7

    def length(self, item_bytes: int = 1) -> int:
        """Reads an item count, and checks that at least `item_bytes` remain for each item."""
        number = self.count()
        if number * item_bytes > len(self.data) - self.at:
            raise ValueError("the received data is too short for its declared length")
        return number

    def text(self) -> str:
        """Text without a tag."""
        return str(self.take(self.count()), "utf-8", "surrogatepass")

    def items(self, size: int, into: List[Any]) -> Reading:
        """Reads `size` values into a list and returns it."""
        for _ in range(size):
            item = self.start()
            into.append((yield item) if type(item) is GeneratorType else item)
        return into

    def fields(self) -> Reading:
        """An object's fields."""
        fields: Dict[str, Any] = {}
        for _ in range(self.length(2)):
            name = self.text()
            if name in fields or (name[:2] == "__" and is_special(name)):
                raise ValueError(f"an object has a duplicate or reserved field: {name[:60]!r}")
            field = self.start()
            fields[name] = (yield field) if type(field) is GeneratorType else field
        return fields
