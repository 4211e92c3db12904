"""One call of a function on the grid, as a future."""

from __future__ import annotations

import threading
from concurrent import futures
from concurrent.futures import Future
from typing import Any, Callable, Dict, Iterable, NamedTuple, Optional, Sequence, Tuple

from ._progress import BARS
from ._room import Room
from ._source import Packet

SETTLED = Packet(False, (), ())


class Origin(NamedTuple):
    """What another call must know to take a call's result as an argument."""

    grid: object
    classes: Tuple[type, ...]
    needs: Iterable[str]
    """The modules that the result may need."""


class Place(NamedTuple):
    """Where the coordinator has a call's outcome."""

    job: int
    unit: int
    units: int
    """How many units the job has."""
    position: int


class Call(Future[Any]):
    """A future that can be cancelled until its result is there, because nobody here is busy with it."""

    def __init__(self, packet: Packet = SETTLED, serial: int = 0) -> None:
        super().__init__()
        self.packet = packet
        self.serial = serial
        """How many earlier calls share its seeded generators."""
        self.hurry: Optional[Callable[[], None]] = None
        """Submits it at once, while it is waiting for other calls to share a job with."""
        self.job: Optional[int] = None
        """The number of the job that computes it, once there is one."""
        self.has_job: Optional[threading.Event] = None
        """Set when its job has a number, or will get none."""
        self.room: Optional[Room] = None
        """Where its result takes room until somebody reads it; without that, it may take any."""
        self.origin: Optional[Origin] = None
        self.place: Optional[Place] = None
        self.depth: int = max((future.depth + 1 for future in packet.futures), default=0)
        """The length of the longest line of calls that it waits for."""
        self.is_argument = False
        """Whether another call reads its result, so that this program may never need it."""
        self.download: Optional[Callable[[], None]] = None
        """Fetches the outcome, if the call is done and that is still at the coordinator."""
        self.size = 0
        self.awaited = False
        self._settling = threading.RLock()

    def cancel(self) -> bool:
        """Nobody wants the result any more. A job ends when that is so of all its calls."""
        with self._settling:
            if self.cancelled():
                return True
            if not super().cancel():
                return False
            # `wait` and `as_completed` hear of it only then.
            self.set_running_or_notify_cancel()
            return True

    def result(self, timeout: Optional[float] = None) -> Any:
        """Waits for the result."""
        self.begin_waiting()
        try:
            self.await_outcome(timeout)
            result = super().result(timeout)
            # An older Python's `Future` returns None for an exception whose truth value is false.
            if self._exception is not None:
                raise self._exception
            return result
        finally:
            BARS.hide()

    def exception(self, timeout: Optional[float] = None) -> Optional[BaseException]:
        """Waits for the exception, or for None."""
        self.begin_waiting()
        try:
            self.await_outcome(timeout)
            return super().exception(timeout)
        finally:
            BARS.hide()

    def await_outcome(self, timeout: Optional[float]) -> None:
        """Waits for the call's end, and fetches its outcome if that was deferred."""
        super().exception(timeout)
        download = self.download
        if download is not None:
            download()

    def adopt(self, other: "Call") -> None:
        """Takes the outcome that was fetched for a deferred call."""
        error = futures.CancelledError() if other.cancelled() else other.exception()
        self._result, self._exception = other.result() if error is None else None, error
        self.place, self.download = other.place or self.place, None

    def wait(self, timeout: Optional[float] = None) -> bool:
        """Whether the call ends within so many seconds."""
        self.begin_waiting()
        return bool(futures.wait([self], timeout).done)

    def submitted(self) -> Optional[int]:
        """Waits for the number of its job. None if it could not be submitted."""
        if self.has_job is not None:
            self.has_job.wait()
        return self.job

    def begin_waiting(self) -> None:
        """The program blocks now, so no more calls will come for this one's job."""
        hurry = self.hurry
        if hurry is not None:
            hurry()
        if not self.done():
            BARS.show()

    def taken(self, timeout: Optional[float] = None) -> Any:
        """The result, for the only one who reads it: it is not kept."""
        self.await_now()
        result = self.result(timeout)
        self._result = None
        if self.room is not None:
            self.room.empty(self.size)
        return result

    def await_now(self) -> None:
        """Somebody waits for this result, so there is room for it."""
        self.awaited = True
        if self.room is not None and self.room.is_full() and not self.done():
            self.room.tell()

    def fill(self, size: int) -> None:
        """The result has come, and took so many bytes."""
        self.size = size
        if self.room is not None:
            self.room.fill(size)

    def settle(self, result: Any = None, error: Optional[BaseException] = None) -> None:
        """Gives the result or the exception to whoever waits, unless it was cancelled."""
        with self._settling:
            if self.done():
                return
            if error is None:
                self.set_result(result)
            else:
                self.set_exception(error)
        self.packet = SETTLED


def when_all_done(calls: Sequence[Call], callback: Callable[[], None]) -> None:
    """Runs the callback once, after the last of these calls has ended. There must be one."""
    lock, left = threading.Lock(), len(calls)

    def count(call: object) -> None:
        nonlocal left
        with lock:
            left -= 1
            if left:
                return
        callback()

    for call in calls:
        call.add_done_callback(count)


def resolved(value: Any, depth: int = 4) -> Any:
    """The value with results for the futures in its lists, tuples and dicts; else the same object."""
    if isinstance(value, Future):
        return value.result()
    if not depth or type(value) not in (list, tuple, dict):
        return value
    old = list(value.values() if type(value) is dict else value)
    new = [resolved(item, depth - 1) for item in old]
    if all(a is b for a, b in zip(old, new)):
        return value
    return dict(zip(value, new)) if type(value) is dict else type(value)(new)


def here(fn: Callable[..., Any], args: Sequence[Any], kwargs: Dict[str, Any]) -> Call:
    """Calls the function in this process."""
    call = Call()
    try:
        call.settle(fn(*resolved(tuple(args)), **resolved(kwargs)))
    except Exception as error:
        call.settle(error=error)
    return call
