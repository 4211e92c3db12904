"""Captures a call's standard output and error, up to a size limit."""

from __future__ import annotations

import io

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

HALF_MAX = 2**15


class Bounded(io.RawIOBase):
    """A stream that stores only the first and last `HALF_MAX` bytes."""

    def __init__(self) -> None:
        self.first = bytearray()
        self.last = bytearray()
        self.dropped = 0

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        data = bytes(data)
        free = HALF_MAX - len(self.first)
        self.first += data[:free]
        self.last += data[free:]
        if len(self.last) > 2 * HALF_MAX:
            self.trim()
        return len(data)

    def trim(self) -> None:
        """Drops all but the last `HALF_MAX` bytes of the tail."""
        excess = max(len(self.last) - HALF_MAX, 0)
        self.dropped += excess
        del self.last[:excess]

    def take(self) -> str:
        """Returns the stored text and resets the stream."""
        self.trim()
        between = f"\n[... {self.dropped} bytes omitted ...]\n".encode() if self.dropped else b""
        text = (self.first + between + self.last).decode("utf-8", "replace")
        self.first, self.last, self.dropped = bytearray(), bytearray(), 0
        return text


class Printed:
    """Standard output or standard error of the calls."""

    def __init__(self) -> None:
        self.buffer = Bounded()
        raw: Any = self.buffer
        self.stream = io.TextIOWrapper(raw, "utf-8", "backslashreplace", "\n", write_through=True)

    def take(self) -> str:
        """Returns the text printed since the previous call."""
        return self.buffer.take() if self.buffer.first else ""
