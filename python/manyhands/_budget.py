"""Backpressure for `map`: limits the size of results that are downloaded but not yet read."""

from __future__ import annotations

import threading

BYTES_MAX = 2**28
"""Above this many unread bytes, results stay on the coordinator."""


class ResultBudget:
    """Counts the unread result bytes of one `map`."""

    def __init__(self) -> None:
        self.changed = threading.Condition(threading.RLock())
        self.changes = 0
        self.bytes = 0
        self.bounded = True

    def is_full(self) -> bool:
        """Whether only awaited results may be downloaded."""
        return self.bounded and self.bytes >= BYTES_MAX

    def charge(self, size: int) -> None:
        with self.changed:
            self.bytes += size

    def release(self, size: int) -> None:
        with self.changed:
            before, self.bytes = self.bytes, self.bytes - size
            if self.bytes < BYTES_MAX // 2 <= before:
                self.notify()

    def notify(self) -> None:
        """Wakes the job's thread, because more results may now be downloaded."""
        with self.changed:
            self.changes += 1
            self.changed.notify_all()

    def remove_limit(self) -> None:
        """Removes the limit at shutdown, so that all results can still be read afterwards."""
        self.bounded = False
        self.notify()

    def wait(self, changes: int, seconds: float) -> None:
        """Waits up to `seconds` until the change counter differs from `changes`."""
        with self.changed:
            self.changed.wait_for(lambda: self.changes != changes, seconds)
