"""Reads values from untrusted bytes, in bounded time and memory and without running their code.

A reader returns a value, or a generator that yields the results of `start` for its parts, is sent
their values, and returns the value. `finish` runs these generators on an explicit stack.
"""

from __future__ import annotations

from types import GeneratorType

from .catalog import Catalog
from .encoder import DEPTH_MAX, VERSION
from .untrusted import is_special, plain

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
    """A message and how far it has been read. `readers` has a reader for each of the 256 tags."""

    def __init__(
        self,
        readers: List[Callable[[Any], Any]],
        data: Union[bytes, bytearray, memoryview],
        classes: Iterable[type] = (),
    ) -> None:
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
        """Whether that constructor is one of pandas, for which ranges are validated."""
        self.budget = BUDGET_MIN + BUDGET_PER_BYTE * len(self.data)
        self.cache: Dict[Any, Any] = {}
        self.warnings: Dict[str, None] = {}

    def whole(self) -> Any:
        """The one value of the message."""
        if self.data[:1] != bytes((VERSION,)):
            found = self.data[0] if self.data else "none"
            raise ValueError(f"the message has format {found}, and this program reads format {VERSION}")
        self.at = 1
        try:
            value = self.get()
        except ValueError:
            raise
        except Exception as error:  # libraries raise many types when parts do not fit together
            raise ValueError(f"the message is malformed: {error}") from None
        if self.at != len(self.data):
            raise ValueError(f"{len(self.data) - self.at} bytes follow the value")
        return value

    def start(self) -> Any:
        """The next value, or a generator that reads it."""
        at = self.at
        if at >= len(self.data):
            raise ValueError("the message ends too soon")
        self.at = at + 1
        return self.readers[self.data[at]](self)

    def get(self) -> Any:
        """The next value."""
        return self.finish(self.start())

    def finish(self, value: Any) -> Any:
        """The value of what a reader returned."""
        stack: List[Any] = []
        base = self.depth
        while True:
            if type(value) is GeneratorType:
                stack.append(value)
                value = None
                if base + len(stack) > STACK_MAX:
                    raise ValueError(f"the message is nested deeper than {DEPTH_MAX} levels")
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

    def keep(self, at: int, value: T) -> T:
        """Makes a mutable object, whose tag is at this offset, available to references."""
        if self.memo is not None:
            self.memo[at] = value
        return value

    def charge(self, steps: int) -> None:
        """Accounts for work that is not proportional to the bytes that were read."""
        self.budget -= steps
        if self.budget < 0:
            raise ValueError("the message takes too much work for its size")

    def charge_implicit(self, items: int) -> None:
        """Accounts for items that a value has without storing them, if a constructor may get it."""
        if not self.sharing:
            self.charge(items)

    def warn(self, text: str) -> None:
        """Notes a difference between the decoded value and the original."""
        if len(self.warnings) < WARNINGS_MAX:
            self.warnings[plain(text[:400])] = None

    def take(self, size: int) -> bytes:
        """The next bytes."""
        at = self.at
        self.at = end = at + size
        if end > len(self.data):
            raise ValueError("the message ends too soon")
        return self.data[at:end]

    def view(self, size: int) -> memoryview:
        """The next bytes, not copied."""
        at = self.at
        self.at = end = at + size
        if end > len(self.data):
            raise ValueError("the message ends too soon")
        return memoryview(self.data)[at:end]

    def count(self) -> int:
        """A length."""
        number = shift = 0
        while True:
            if self.at >= len(self.data) or shift > 56:
                raise ValueError("a length is broken")
            byte = self.data[self.at]
            self.at += 1
            number |= (byte & 127) << shift
            if byte < 128:
                if shift and not byte:
                    raise ValueError("a length is longer than it must be")
                return number
            shift += 7

    def length(self, least: int = 1) -> int:
        """The number of items that follow, each of which has at least so many bytes."""
        number = self.count()
        if number * least > len(self.data) - self.at:
            raise ValueError("the message is too short for what it announces")
        return number

    def text(self) -> str:
        """Text without a tag."""
        return str(self.take(self.count()), "utf-8", "surrogatepass")

    def items(self, size: int, into: List[Any]) -> Reading:
        """Appends so many values to a list and returns it."""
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
                raise ValueError(f"an object has a field that can't be one: {name[:60]!r}")
            field = self.start()
            fields[name] = (yield field) if type(field) is GeneratorType else field
        return fields
