"""One call of a function on the grid, as a future."""

from __future__ import annotations

import threading
from concurrent import futures
from concurrent.futures import Future
from typing import Any, Callable, Dict, Iterable, NamedTuple, Optional, Sequence, Tuple

from ._budget import ResultBudget
from ._progress import BARS
from ._source import Packet

EMPTY_PACKET = Packet(False, (), ())


class Origin(NamedTuple):
    """The information needed to pass a call's result as an argument of another call."""

    grid: object
    classes: Tuple[type, ...]
    needs: Iterable[str]
    """The modules that the result may need."""


class Location(NamedTuple):
    """The location of a call's outcome on the coordinator."""

    job: int
    unit: int
    units: int
    """The number of units in the job."""
    position: int


class Call(Future[Any]):
    """A future for a remote call. Unlike a local future, it can be cancelled while it runs."""

    def __init__(self, packet: Packet = EMPTY_PACKET, serial: int = 0) -> None:
        super().__init__()
        self.packet = packet
        self.serial = serial
        """The number of earlier calls that share this call's seeded generators."""
        self.flush_batch: Optional[Callable[[], None]] = None
        """Submits the call immediately. Set while the call is waiting to be batched into a job."""
        self.job: Optional[int] = None
        """The job's number, once the job is submitted."""
        self.has_job: Optional[threading.Event] = None
        """Set when the job has been submitted, or its submission has failed."""
        self.budget: Optional[ResultBudget] = None
        """The budget that the unread result counts against. None means unlimited."""
        self.origin: Optional[Origin] = None
        self.location: Optional[Location] = None
        self.depth: int = max((future.depth + 1 for future in packet.futures), default=0)
        """The length of the longest chain of calls that this call depends on."""
        self.is_argument = False
        """Whether the result is another call's argument, so it may never be needed locally."""
        self.download: Optional[Callable[[], None]] = None
        """Fetches the outcome of a finished call whose download was deferred."""
        self.size = 0
        self.awaited = False
        self._settling = threading.RLock()

    def cancel(self) -> bool:
        """Cancels the call. A job is cancelled once all its unfinished calls are."""
        with self._settling:
            if self.cancelled():
                return True
            if not super().cancel():
                return False
            # `cancel` alone does not wake `wait` and `as_completed`.
            self.set_running_or_notify_cancel()
            return True

    def result(self, timeout: Optional[float] = None) -> Any:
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
        self.begin_waiting()
        try:
            self.await_outcome(timeout)
            return super().exception(timeout)
        finally:
            BARS.hide()

    def await_outcome(self, timeout: Optional[float]) -> None:
        """Waits for the call to finish, and downloads its outcome if the download was deferred."""
        super().exception(timeout)
        download = self.download
        if download is not None:
            download()

    def adopt(self, other: "Call") -> None:
        """Copies the outcome that `other` fetched for this deferred call."""
        error = futures.CancelledError() if other.cancelled() else other.exception()
        self._result, self._exception = other.result() if error is None else None, error
        self.location, self.download = other.location or self.location, None

    def wait(self, timeout: Optional[float] = None) -> bool:
        """Returns whether the call finishes within `timeout` seconds."""
        self.begin_waiting()
        return bool(futures.wait([self], timeout).done)

    def wait_for_job(self) -> Optional[int]:
        """Waits for the job's number. Returns None if the submission failed."""
        if self.has_job is not None:
            self.has_job.wait()
        return self.job

    def begin_waiting(self) -> None:
        """Submits the pending batch and shows the progress bars, before the caller blocks."""
        flush_batch = self.flush_batch
        if flush_batch is not None:
            flush_batch()
        if not self.done():
            BARS.show()

    def take_result(self, timeout: Optional[float] = None) -> Any:
        """Returns the result and releases its memory. Only for a call with a single reader."""
        self.mark_awaited()
        result = self.result(timeout)
        self._result = None
        if self.budget is not None:
            self.budget.release(self.size)
        return result

    def mark_awaited(self) -> None:
        """Marks the result as awaited, so that it is downloaded even if the budget is full."""
        self.awaited = True
        if self.budget is not None and self.budget.is_full() and not self.done():
            self.budget.notify()

    def charge_budget(self, size: int) -> None:
        """Charges the downloaded result's size in bytes to the budget."""
        self.size = size
        if self.budget is not None:
            self.budget.charge(size)

    # Deprecated aliases, for compatibility with earlier releases.
    submitted, taken, await_now, fill = wait_for_job, take_result, mark_awaited, charge_budget

    def settle(self, result: Any = None, error: Optional[BaseException] = None) -> None:
        """Sets the result or exception, unless the call is already done or cancelled."""
        with self._settling:
            if self.done():
                return
            if error is None:
                self.set_result(result)
            else:
                self.set_exception(error)
        self.packet = EMPTY_PACKET


def when_all_done(calls: Sequence[Call], callback: Callable[[], None]) -> None:
    """Runs the callback once, after all calls have finished. `calls` must not be empty."""
    lock, remaining = threading.Lock(), len(calls)

    def count(call: object) -> None:
        nonlocal remaining
        with lock:
            remaining -= 1
            if remaining:
                return
        callback()

    for call in calls:
        call.add_done_callback(count)


def resolve_futures(value: Any, depth: int = 4) -> Any:
    """Replaces futures in nested lists, tuples and dicts by their results, copying only if needed.
    """
    if isinstance(value, Future):
        return value.result()
    if not depth or type(value) not in (list, tuple, dict):
        return value
    old = list(value.values() if type(value) is dict else value)
    new = [resolve_futures(item, depth - 1) for item in old]
    if all(a is b for a, b in zip(old, new)):
        return value
    return dict(zip(value, new)) if type(value) is dict else type(value)(new)


def run_locally(fn: Callable[..., Any], args: Sequence[Any], kwargs: Dict[str, Any]) -> Call:
    """Calls the function in this process."""
    call = Call()
    try:
        call.settle(fn(*resolve_futures(tuple(args)), **resolve_futures(kwargs)))
    except Exception as error:
        call.settle(error=error)
    return call
