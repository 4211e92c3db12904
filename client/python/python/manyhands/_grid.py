"""The grid as an executor: what `concurrent.futures` does with processes, on machines that others lend."""

from __future__ import annotations

import asyncio
import itertools
import json
import sys
import threading
import time
import weakref
from concurrent.futures import Executor
from typing import (
    TYPE_CHECKING,
    Any,
    AsyncIterator,
    Callable,
    Dict,
    Iterable,
    Iterator,
    List,
    Optional,
    Sequence,
    Set,
    Tuple,
    TypeVar,
)

from ._calls import Call, here, ordered
from ._gather import Gatherer
from ._leave import GRIDS
from ._parcel import Packed, Wishes
from ._private import Private
from ._private import run as run_program
from ._program import find_program
from ._progress import BARS, Progress
from ._room import Room
from ._run import Run
from ._runtime import cache_folder
from ._sizes import PROBE, SPREAD, Plan, planned
from ._table import argument_names, row

if TYPE_CHECKING:
    import pandas

    from ._native import Link

T = TypeVar("T")

PROBE_SECONDS = 60
"""How long many calls wait for the first few."""

LEAVE_SECONDS = 10
"""How long the end of a program waits for the coordinator to hear of it."""


class Grid(Executor):
    """Calls functions on the machines of a grid.

    `Grid()` is the grid that you joined with `manyhands join`, `Grid.local()` one of this machine alone.

    `confidence` says how sure results are to be, such as "1e-3 against 20 % colluding"; without it, `quorum` machines must
    agree on each (2, if nothing is said). `memory` is what one call may use, such as "1 GiB", and `timeout` the processor
    time in seconds after which it fails. `progress` turns the bar on or off. With `in_process=True` functions are called
    right here, for debuggers.
    """

    def __init__(
        self,
        *,
        confidence: Optional[str] = None,
        quorum: Optional[int] = None,
        memory: Optional[str] = None,
        timeout: Optional[float] = None,
        profile: Optional[str] = None,
        progress: Optional[bool] = None,
        in_process: bool = False,
    ) -> None:
        if timeout is not None and not timeout > 0:
            raise ValueError(f"timeout is {timeout}; it must be a number of seconds above 0")
        self.wishes = Wishes(confidence, quorum, memory, timeout)
        self.profile, self.progress, self.in_process = profile, progress, in_process
        self._private: Optional[Private] = None
        self._lock = threading.RLock()
        self._link: "Optional[Link]" = None
        self._runs: Set[Run] = set()
        self._seconds: Dict[str, float] = {}
        self._gatherer = Gatherer(self._begin)
        self._closed = False
        if not in_process:
            self.link()
        GRIDS.add(self)

    @classmethod
    def local(cls, slots: Optional[int] = None, **wishes: Any) -> "Grid":
        """A private grid of this machine, which ends with the object. `slots` is how many calls run at once.

        It takes what `Grid` takes. `confidence` and `quorum` do not count, because there is nobody else who could agree.
        """
        private = Private(find_program(), str(cache_folder()), slots, wishes.get("memory"))
        try:
            wishes.update(profile=private.profile, confidence=None, quorum=1)
            grid = cls(**wishes)
        except BaseException:
            private.close()
            raise
        grid._private = private
        weakref.finalize(grid, private.close)
        return grid

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Call:
        """One call. Those that are submitted within a moment become one job."""
        self._check_open()
        if self.in_process:
            return here(fn, args, kwargs)
        packed, calls = pack(fn, [(args, kwargs)])
        self.gather(packed, calls[0])
        return calls[0]

    def gather(self, packed: Packed, call: Call) -> None:
        """Takes a call up that is ready to travel."""
        self._gatherer.add(packed, call)

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: Optional[float] = None,
        chunksize: int = 0,
        buffersize: Optional[int] = None,
    ) -> Iterator[T]:
        """The results of `fn` for each item, in order.

        `chunksize` is how many calls make a unit; 0 finds out. All calls are under way at once, unless `buffersize` says how
        many may be ahead of the results that were taken.
        """
        end = None if timeout is None else time.monotonic() + timeout
        if buffersize is None:
            return ordered(self._calls(fn, iterables, chunksize, Room()), end)
        items = zip(*iterables)
        parts = iter(lambda: list(itertools.islice(items, buffersize)), [])
        return (result for part in parts for result in ordered(self._calls(fn, list(zip(*part)), chunksize, Room()), end))

    def frame(self, fn: Callable[..., Any], *iterables: Iterable[Any], chunksize: int = 0) -> "pandas.DataFrame":
        """What `map` gives, as a table with a row for each call: its arguments, then its result.

        A result that is a dictionary, a dataclass or a named tuple has a column for each field.
        """
        import pandas

        items = list(zip(*iterables))
        names = argument_names(fn, len(iterables))
        results = self.map(fn, *zip(*items), chunksize=chunksize)
        rows = [row(names, arguments, result) for result, arguments in zip(results, items)]
        return pandas.DataFrame(rows, columns=None if rows else names)

    def calls(self, fn: Callable[..., Any], *iterables: Iterable[Any], chunksize: int = 0) -> List[Call]:
        """The futures of `fn` for each item, in order."""
        return self._calls(fn, iterables, chunksize, None)

    def _calls(
        self, fn: Callable[..., Any], iterables: Sequence[Iterable[Any]], chunksize: int, room: Optional[Room]
    ) -> List[Call]:
        """The same, with a bound for the results that wait here."""
        self._check_open()
        arguments: List[Tuple[Any, Dict[str, Any]]] = [(items, {}) for items in zip(*iterables)]
        if self.in_process:
            return [here(fn, *one) for one in arguments]
        if not arguments:
            return []
        packed, calls = pack(fn, arguments)
        for call in calls:
            call.room = room
        self._begin(packed, calls, chunksize)
        return calls

    async def stream(self, fn: Callable[..., T], *iterables: Iterable[Any], chunksize: int = 0) -> AsyncIterator[T]:
        """What `map` gives, for `async for`."""
        calls = self._calls(fn, iterables, chunksize, Room())
        try:
            for call in calls:
                call.await_now()
                await asyncio.wrap_future(call)
                yield call.taken()
        finally:
            for call in calls:
                call.cancel()

    def job(self, number: int, classes: Iterable[type] = ()) -> List[Call]:
        """The futures of a job that was submitted before, maybe by another program, in the order of its calls.

        Give the classes of results that are dataclasses or objects; others come back with the same fields.
        """
        self._check_open()
        link = self.link()
        names = [name.rpartition("-")[2] for name in link.names(number)]
        if not all(name.isdecimal() for name in names):
            raise ValueError(f"job {number} has no calls of Python functions: `manyhands fetch {number}` gets its results")
        counts = [int(name) for name in names]
        calls = [Call() for _ in range(sum(counts))]
        for call in calls:
            call.job = number
        progress = Progress(calls, link.state(number).name, self.progress)
        self._start(Run(self, calls, lambda: Plan(counts), progress).found(number, classes))
        return calls

    def receipt(self, job: int) -> Dict[str, Any]:
        """How sure the results of a job are, as the coordinator signed it.

        `receipt["assurance"]["claim"]` says it in a sentence.
        """
        profile = [] if self.profile is None else ["--profile", self.profile]
        found: Dict[str, Any] = json.loads(run_program(find_program(), *profile, "receipt", str(job), "--json"))
        return found

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Takes no more calls. With `wait` it returns when all are done; otherwise they go on."""
        self._closed = True
        self._gatherer.flush()
        runs = self._running()
        if cancel_futures:
            for run in runs:
                for call in run.calls:
                    call.cancel()
        for run in runs:
            if run.room is not None:
                run.room.open()
            if wait:
                run.join()
        self._close_private()

    def __exit__(self, kind: Any, value: Any, trace: Any) -> None:
        """Waits for all calls. After an exception it does not, because that should be seen at once."""
        if kind is None:
            self.shutdown()
        else:
            self.shutdown(wait=False, cancel_futures=self._private is not None)
            self.leave()

    def leave(self) -> None:
        """Lets jobs be cancelled of which nobody wants anything any more, and says which ones go on without this program."""
        self._gatherer.flush()
        end = time.monotonic() + LEAVE_SECONDS
        for run in self._running() if self._private is None else ():
            left = max(0.0, end - time.monotonic())
            if run.is_unwanted():
                run.join(left)
            elif run.submitted.wait(left) and run.job is not None:
                self.say(f"job {run.job} goes on: `Grid().job({run.job})` gets its results")
            else:
                self.say(f"{len(run.calls)} calls of {run.progress.name} were not submitted, because the program ended")

    def say(self, text: str) -> None:
        """A word about jobs that outlive this program. Those of a private grid do not."""
        if self._private is None:
            BARS.hide()
            print(text, file=sys.stderr)

    def link(self) -> Link:
        """The link to the coordinator."""
        with self._lock:
            if self._link is None:
                # Whoever calls functions here or only packs them needs no link.
                from ._native import Link

                self._link = Link(self.profile)
            return self._link

    def forget(self, broken: Optional[Link]) -> None:
        """Gives a link up that broke; the next one finds the coordinator where it is now."""
        with self._lock:
            if self._link is broken:
                self._link = None

    def is_gone(self) -> bool:
        """Whether nobody will answer any more."""
        return self._private is not None and self._private.is_closed()

    def ended(self, run: Run) -> None:
        """Remembers how long a function takes, for its next calls."""
        with self._lock:
            self._runs.discard(run)
            if run.packed is not None and run.seconds is not None:
                self._seconds[run.packed.bundle.name] = run.seconds
        self._close_private()

    def _close_private(self) -> None:
        """Ends a private grid after the last call."""
        if self._private is not None and self._closed and not self._running():
            self._private.close()

    def _check_open(self) -> None:
        if self._closed:
            raise RuntimeError("cannot schedule new futures after shutdown")

    def _running(self) -> List[Run]:
        with self._lock:
            return list(self._runs)

    def _start(self, run: Run) -> None:
        with self._lock:
            self._runs.add(run)
        run.start()

    def _begin(self, packed: Packed, calls: List[Call], chunksize: int = 0) -> None:
        """Starts the job of these calls, or first a small one that shows how long they take."""
        progress = Progress(calls, packed.bundle.name, self.progress)

        def start(some: List[Call], plan: Callable[[], Plan]) -> Run:
            run = Run(self, some, plan, progress).of(packed, self.wishes)
            self._start(run)
            return run

        seconds = self._seconds.get(packed.bundle.name)
        if chunksize > 0:
            start(calls, lambda: Plan([len(calls[at:at + chunksize]) for at in range(0, len(calls), chunksize)]))
        elif seconds is not None or len(calls) <= SPREAD:
            start(calls, lambda: planned(len(calls), seconds))
        else:
            first, rest = calls[:sum(PROBE)], calls[sum(PROBE):]
            probe = start(first, lambda: Plan(PROBE))
            start(rest, lambda: planned(len(rest), measured(probe)))


def measured(probe: Run) -> float:
    """How long a call takes, after the first few have ended. Those that go on for very long are long."""
    probe.join(PROBE_SECONDS)
    return probe.seconds or PROBE_SECONDS / PROBE[0]


def pack(fn: Callable[..., Any], arguments: List[Tuple[Any, Dict[str, Any]]]) -> Tuple[Packed, List[Call]]:
    """The function and its calls as they are now: what changes later does not reach them."""
    classes: Dict[type, None] = {}
    libraries: Set[str] = set()
    calls = [Call.of(*one, classes, libraries) for one in arguments]
    return Packed(fn, classes, libraries), calls
