"""What a function prints, with a bound; runs in the sandbox."""

from __future__ import annotations

import io

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

HALF_MAX = 2**15


class Bounded(io.RawIOBase):
    """Keeps the first and the last bytes that are written."""

    def __init__(self) -> None:
        self.first = bytearray()
        self.last = bytearray()
        self.dropped = 0

    def writable(self) -> bool:
        """It is there to be written to."""
        return True

    def write(self, data: Any) -> int:
        """Keeps what has room."""
        data = bytes(data)
        room = HALF_MAX - len(self.first)
        self.first += data[:room]
        self.last += data[room:]
        if len(self.last) > 2 * HALF_MAX:
            self.trim()
        return len(data)

    def trim(self) -> None:
        """Forgets all but the end."""
        over = max(len(self.last) - HALF_MAX, 0)
        self.dropped += over
        del self.last[:over]

    def take(self) -> str:
        """All that was kept, as text; the next call begins with nothing."""
        self.trim()
        between = f"\n[... {self.dropped} bytes left out ...]\n".encode() if self.dropped else b""
        text = (self.first + between + self.last).decode("utf-8", "replace")
        self.first, self.last, self.dropped = bytearray(), bytearray(), 0
        return text


class Printed:
    """Standard output or standard error of the calls."""

    def __init__(self) -> None:
        self.kept = Bounded()
        raw: Any = self.kept
        self.stream = io.TextIOWrapper(raw, "utf-8", "backslashreplace", "\n", write_through=True)

    def take(self) -> str:
        """What was printed since the last time."""
        return self.kept.take() if self.kept.first else ""
