"""The iterators that `map` returns."""

from __future__ import annotations

import collections
import itertools
import time
import weakref
from typing import Any, Callable, Deque, Generator, Iterator, List, Optional, Sequence, TypeVar

from ._calls import Call

T = TypeVar("T")

Start = Callable[[List[Sequence[Any]]], List[Call]]


class Results(Iterator[T]):
    """The results of a `map`, in order. Closing it cancels the remaining calls."""

    def __init__(self, source: Generator[T, None, None], calls: Sequence[Call]) -> None:
        self.source = source
        self._first = calls[0] if calls else None

    def __next__(self) -> T:
        return next(self.source)

    def close(self) -> None:
        """Stops the iteration."""
        self.source.close()

    @property
    def job(self) -> Optional[int]:
        """The job's number, for `grid.job` and `grid.receipt`. Waits until it is submitted.

        A map with a `buffersize` has a job for each refill of its buffer; this is the first.
        """
        return None if self._first is None else self._first.wait_for_job()


def time_left(deadline: Optional[float]) -> Optional[float]:
    """Seconds until a deadline."""
    return None if deadline is None else deadline - time.monotonic()


def ordered(calls: List[Call], deadline: Optional[float]) -> Generator[Any, None, None]:
    """Yields the results in order. Closing the generator cancels the remaining calls."""
    try:
        for call in calls:
            yield call.take_result(time_left(deadline))
    finally:
        for call in calls:
            call.cancel()


def buffered(start: Start, items: Iterator[Sequence[Any]], size: int, deadline: Optional[float],
             release: Callable[[object], None]) -> Results[Any]:
    """Results with at most `size` calls ahead of the reader. Calls `release` when finished."""
    if not isinstance(size, int):
        raise TypeError("buffersize must be an integer or None")
    if size < 1:
        raise ValueError("buffersize must be None or > 0")
    pending: Deque[Call] = collections.deque(start(list(itertools.islice(items, size))))

    def results() -> Generator[Any, None, None]:
        try:
            while pending:
                pending[0].exception(time_left(deadline))
                call = pending.popleft()
                # Refilling half of the buffer at a time keeps machines busy with few jobs.
                if len(pending) <= size // 2:
                    pending.extend(start(list(itertools.islice(items, size - len(pending)))))
                yield call.take_result()
        finally:
            for call in pending:
                call.cancel()
            release(reference())

    source = results()
    reference = weakref.ref(source)
    return Results(source, pending)
