"""The grid with the interface of `multiprocessing.Pool`."""

from __future__ import annotations

import multiprocessing
import os
import queue
import threading
from typing import Any, Callable, Dict, Generic, Iterable, Iterator, List, Mapping, Optional
from typing import Sequence, TypeVar

from ._calls import Call, when_all_done
from ._grid import Grid
from ._progress import BARS

T = TypeVar("T")
Callback = Optional[Callable[[Any], object]]


class AsyncResult(Generic[T]):
    """The result of `apply_async`, `map_async` or `starmap_async`."""

    def __init__(self, calls: List[Call], single: bool, callback: Callback,
                 error_callback: Callback) -> None:
        self._calls, self._single = calls, single
        self._callbacks = error_callback, callback
        self._event, self._success = threading.Event(), True
        self._value: Any = []
        if calls:
            when_all_done(calls, self._finish)
        else:
            self._event.set()

    def _finish(self) -> None:
        try:
            results = [call.result() for call in self._calls]
            self._value = results[0] if self._single else results
        except BaseException as error:  # also the CancelledError after `terminate`
            self._value, self._success = error, False
        try:
            callback = self._callbacks[self._success]
            if callback is not None and not any(call.cancelled() for call in self._calls):
                callback(self._value)
        finally:
            self._event.set()

    def ready(self) -> bool:
        """Whether all calls have ended."""
        return self._event.is_set()

    def successful(self) -> bool:
        """Whether all calls finished without an exception."""
        if not self.ready():
            raise ValueError(f"{self!r} not ready")
        return self._success

    def wait(self, timeout: Optional[float] = None) -> None:
        """Waits until all calls have finished, or `timeout` seconds have passed."""
        if not self.ready():
            self._calls[0].begin_waiting()
        self._event.wait(timeout)
        BARS.hide()

    def get(self, timeout: Optional[float] = None) -> T:
        """The result. Raises the first call's exception, or `multiprocessing.TimeoutError`."""
        self.wait(timeout)
        if not self.ready():
            raise multiprocessing.TimeoutError
        if not self._success:
            raise self._value
        return self._value  # type: ignore[no-any-return]


class IMapIterator(Iterator[T]):
    """The results of `imap` or `imap_unordered`. Iteration can continue after an exception."""

    def __init__(self, calls: List[Call], ordered: bool) -> None:
        self._remaining = len(calls)
        self._head: Optional[Call] = None
        self._queue: "queue.SimpleQueue[Any]" = queue.SimpleQueue()
        for call in calls:
            if ordered:
                self._queue.put(call)
            else:
                call.add_done_callback(self._queue.put)

    def next(self, timeout: Optional[float] = None) -> T:
        """The next result. Raises `multiprocessing.TimeoutError` after `timeout` seconds."""
        if not self._remaining:
            raise StopIteration
        try:
            call = self._head = self._head or self._queue.get(timeout=timeout)
        except queue.Empty:
            raise multiprocessing.TimeoutError from None
        if not call.wait(timeout):
            raise multiprocessing.TimeoutError
        self._head, self._remaining = None, self._remaining - 1
        return call.take_result()  # type: ignore[no-any-return]

    __next__ = next


class Pool:
    """`multiprocessing.Pool` on the grid that you joined; `Pool.local()` uses this machine alone.

    Keyword options are those of `Grid`. With `grid=`, the pool uses that grid and its options, and
    leaves it open.
    """

    def __init__(self, processes: Optional[int] = None,
                 initializer: Optional[Callable[..., object]] = None, initargs: Iterable[Any] = (),
                 maxtasksperchild: Optional[int] = None, context: object = None, *,
                 grid: Optional[Grid] = None, **options: Any) -> None:
        check_processes(processes)
        if grid is not None and (initializer is not None or options):
            raise TypeError("with grid=, give the initializer and options to Grid(), not Pool()")
        self.grid = grid or Grid(processes, None, initializer, initargs, **options)
        self._owns_grid = grid is None
        # Scripts read these two private attributes of `multiprocessing` to size their chunks.
        self._processes = processes or self.grid._max_workers or os.cpu_count() or 1
        self._pool = [None] * self._processes
        self._running = True
        self._unfinished: Dict[Call, None] = {}
        self._changed = threading.Condition()

    @classmethod
    def local(cls, processes: Optional[int] = None,
              initializer: Optional[Callable[..., object]] = None, initargs: Iterable[Any] = (),
              maxtasksperchild: Optional[int] = None, **options: Any) -> "Pool":
        """A pool on a private grid on this machine, which stops when the pool is closed."""
        check_processes(processes)
        pool = cls(
            grid=Grid.local(processes, initializer=initializer, initargs=initargs, **options)
        )
        pool._owns_grid = True
        return pool

    def apply(self, func: Callable[..., T], args: Iterable[Any] = (),
              kwds: Mapping[str, Any] = {}) -> T:
        """The result of one call."""
        return self.apply_async(func, args, kwds).get()

    def apply_async(self, func: Callable[..., T], args: Iterable[Any] = (),
                    kwds: Mapping[str, Any] = {}, callback: Callback = None,
                    error_callback: Callback = None) -> AsyncResult[T]:
        """Starts one call."""
        self._check_running()
        calls = [self.grid.submit(func, *args, **kwds)]
        return self._track(AsyncResult(calls, True, callback, error_callback), calls)

    def map(self, func: Callable[[Any], T], iterable: Iterable[Any],
            chunksize: Optional[int] = None) -> List[T]:
        """The results for all items."""
        return self.starmap(func, zip(iterable), chunksize)

    def map_async(self, func: Callable[[Any], T], iterable: Iterable[Any],
                  chunksize: Optional[int] = None, callback: Callback = None,
                  error_callback: Callback = None) -> AsyncResult[List[T]]:
        """Starts a call for each item."""
        return self.starmap_async(func, zip(iterable), chunksize, callback, error_callback)

    def starmap(self, func: Callable[..., T], iterable: Iterable[Any],
                chunksize: Optional[int] = None) -> List[T]:
        """The results for all items, each of which is unpacked into arguments."""
        return self.starmap_async(func, iterable, chunksize).get()

    def starmap_async(self, func: Callable[..., T], iterable: Iterable[Any],
                      chunksize: Optional[int] = None, callback: Callback = None,
                      error_callback: Callback = None) -> AsyncResult[List[T]]:
        """Starts a call for each item, which is unpacked into arguments."""
        calls = self._start(func, map(tuple, iterable), chunksize)
        return self._track(AsyncResult(calls, False, callback, error_callback), calls)

    def imap(self, func: Callable[[Any], T], iterable: Iterable[Any],
             chunksize: Optional[int] = None) -> IMapIterator[T]:
        """The results in order, as they arrive."""
        calls = self._start(func, zip(iterable), chunksize)
        return self._track(IMapIterator(calls, ordered=True), calls)

    def imap_unordered(self, func: Callable[[Any], T], iterable: Iterable[Any],
                       chunksize: Optional[int] = None) -> IMapIterator[T]:
        """The results in order of completion."""
        calls = self._start(func, zip(iterable), chunksize)
        return self._track(IMapIterator(calls, ordered=False), calls)

    def close(self) -> None:
        """Stops accepting calls. Submitted calls keep running."""
        self._running = False
        if self._owns_grid:
            self.grid.shutdown(wait=False)

    def terminate(self) -> None:
        """Cancels all calls that have not ended."""
        with self._changed:
            calls = list(self._unfinished)
        for call in calls:
            call.cancel()
        self.close()

    def join(self) -> None:
        """Waits for all calls and their callbacks, after `close` or `terminate`."""
        if self._running:
            raise ValueError("Pool is still running")
        with self._changed:
            self._changed.wait_for(lambda: not self._unfinished)
        if self._owns_grid:
            self.grid.shutdown()

    def __enter__(self) -> "Pool":
        self._check_running()
        return self

    def __exit__(self, *error: object) -> None:
        self.terminate()

    def _check_running(self) -> None:
        if not self._running:
            raise ValueError("Pool not running")

    def _start(self, func: Callable[..., Any], items: Iterable[Sequence[Any]],
               chunksize: Optional[int]) -> List[Call]:
        self._check_running()
        if chunksize is not None and chunksize < 1:
            raise ValueError(f"Chunksize must be 1+, not {chunksize}")
        return self.grid._start_calls(func, items, chunksize or 0, None)

    def _track(self, handle: T, calls: List[Call]) -> T:
        """Tracks the calls. The handle's callbacks were added first, so `join` waits for them."""
        with self._changed:
            self._unfinished.update(dict.fromkeys(calls))
        for call in calls:
            call.add_done_callback(self._on_done)
        return handle

    def _on_done(self, call: Any) -> None:
        with self._changed:
            del self._unfinished[call]
            self._changed.notify_all()


def check_processes(count: Optional[int]) -> None:
    if count is not None and count < 1:
        raise ValueError("Number of processes must be at least 1")
