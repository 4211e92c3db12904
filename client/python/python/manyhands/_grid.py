"""The grid as an executor: what `concurrent.futures` does with processes, on machines that others lend."""

from __future__ import annotations

import asyncio
import atexit
import functools
import json
import os
import sys
import threading
import time
import weakref
from concurrent.futures import Executor
from dataclasses import replace
from typing import (
    TYPE_CHECKING,
    Any,
    AsyncIterator,
    Callable,
    Dict,
    Iterable,
    List,
    Mapping,
    Optional,
    Sequence,
    Set,
    Tuple,
    TypeVar,
    Union,
)

from ._arguments import OPEN_MAX, futures_of
from ._calls import Call, Origin, here
from ._check import Check, compared
from ._files import Files, Patterns
from ._gather import Gatherer
from ._maps import Results, buffered, ordered
from ._notices import Warner
from ._options import check_workers, variables
from ._outcomes import Receiver
from ._parcel import Wishes
from ._private import Private
from ._private import run as run_program
from ._program import find_program
from ._progress import BARS, Progress
from ._room import Room
from ._run import Run
from ._runtime import cache_folder
from ._sample import measured, sample_of
from ._sizes import UNMEASURED_MAX, Plan, planned
from ._source import Bundle, Packer, Program, Seeds, Setup, bundled
from ._table import argument_names, row

if TYPE_CHECKING:
    import pandas

    from ._native import Link

T = TypeVar("T")

LEAVE_SECONDS = 10
"""How long the end of a program waits for the coordinator to hear of it."""


class Grid(Executor):
    """Calls functions on the machines of a grid.

    `Grid()` is the grid that you joined with `manyhands join`, `Grid.local()` one of this machine alone.

    `confidence` says how sure results are to be, such as "1e-3 against 20 % colluding"; without it, `quorum` machines must
    agree on each (2, if nothing is said). `memory` is what one call may use, such as "1 GiB", and `timeout` the processor
    time in seconds after which it fails. `progress` turns the bar on or off. With `in_process=True` functions are called
    right here, for debuggers. With `checkpoint=True`, an interrupted call continues from a
    checkpoint, on any machine, instead of restarting.

    `initializer(*initargs)` runs before the calls of each unit. `env` has the environment variables
    that calls see: a mapping, or the names of variables to copy. `inputs` and `outputs` are the
    files that calls read and write: paths, folders or patterns. `max_workers`, `mp_context` and
    `max_tasks_per_child` are accepted as by `ProcessPoolExecutor`.
    """

    def __init__(
        self,
        max_workers: Optional[int] = None,
        mp_context: object = None,
        initializer: Optional[Callable[..., object]] = None,
        initargs: Iterable[Any] = (),
        *,
        max_tasks_per_child: Optional[int] = None,
        env: Union[Mapping[str, str], Iterable[str]] = (),
        inputs: Patterns = (),
        outputs: Patterns = (),
        confidence: Optional[str] = None,
        quorum: Optional[int] = None,
        memory: Optional[str] = None,
        timeout: Optional[float] = None,
        checkpoint: bool = False,
        profile: Optional[str] = None,
        progress: Optional[bool] = None,
        in_process: bool = False,
    ) -> None:
        if timeout is not None and not timeout > 0:
            raise ValueError(f"timeout is {timeout}; it must be a number of seconds above 0")
        check_workers(max_workers)
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        self.setup = Setup(initializer, tuple(initargs), variables(env), Files.of(inputs, outputs))
        self.warner, self._seeds = Warner(), Seeds()
        self._max_workers = max_workers
        self._broken: Optional[BaseException] = None
        self._buffered: "weakref.WeakSet[Any]" = weakref.WeakSet()
        """The maps with a `buffersize` that have calls left to submit."""
        self.wishes = Wishes(confidence, quorum, memory, timeout, bool(checkpoint))
        self.profile, self.progress, self.in_process = profile, progress, in_process
        self._private: Optional[Private] = None
        self._lock = threading.RLock()
        self._link: "Optional[Link]" = None
        self._runs: Set[Run] = set()
        self._seconds: Dict[int, float] = {}
        self.dependent_jobs = threading.Semaphore(OPEN_MAX)
        self._gatherer = Gatherer(self._begin)
        self._closed = False
        if not in_process:
            self.link()
        elif initializer is not None:
            initializer(*self.setup.initargs)
        GRIDS.add(self)

    @classmethod
    def local(cls, slots: Optional[int] = None, **wishes: Any) -> "Grid":
        """A private grid of this machine, which ends with the object. `slots` is how many calls run at once.

        It takes what `Grid` takes. `confidence` and `quorum` do not count, because there is nobody else who could agree.
        """
        slots = wishes.pop("max_workers", slots or None)
        check_workers(slots)
        private = Private(find_program(), str(cache_folder()), slots)
        try:
            wishes.update(max_workers=slots, profile=private.profile, confidence=None, quorum=1)
            grid = cls(**wishes)
        except BaseException:
            private.close()
            raise
        grid._private = private
        weakref.finalize(grid, private.close)
        return grid

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Call:
        """One call. Those that are submitted within a moment become one job.

        A future among the arguments stands for its result, which the grid passes on by itself.
        """
        self._check_open()
        if self.in_process:
            return here(fn, args, kwargs)
        bundle, calls = self.pack(fn, [(args, kwargs)])
        self._gatherer.add(bundle, calls[0])
        return calls[0]

    def pack(
        self, fn: Callable[..., Any], arguments: Iterable[Tuple[Sequence[Any], Dict[str, Any]]]
    ) -> Tuple[Bundle, List[Call]]:
        """The function and its calls as they are now: what changes later does not reach them."""
        packer = Packer(Program(), fn, (self.profile,))
        calls = [Call(packer.pack(*one)) for one in arguments]
        futures = futures_of(calls)
        if futures and self.wishes.confidence is not None:
            raise ValueError(
                "a call with futures among its arguments cannot have a `confidence`, because no "
                "error bound holds for it; use `quorum`, or pass `future.result()`"
            )
        bundle = self.bundle(packer.program, packer.name, calls)
        origin = Origin((self.profile,), bundle.classes, bundle.choice.needs)
        for call in calls:
            call.origin = origin
        for future in futures:
            future.is_argument = True
        return bundle, calls

    def bundle(self, program: Program, name: str, calls: Sequence[Call]) -> Bundle:
        """The program of these calls as it is now. Numbers the calls, and warns of differences."""
        bundle = bundled(program, name, self.setup, self._seeds)
        self.warner.note_caller()
        for text in bundle.warnings:
            self.warner.warn(text)
        for serial, call in enumerate(calls, self._seeds.reserve(bundle.seeds_key, len(calls))):
            call.serial = serial
        return bundle

    def gather(self, bundle: Bundle, call: Call) -> None:
        """Takes a call up that is ready to travel."""
        self._gatherer.add(bundle, call)

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: Optional[float] = None,
        chunksize: int = 0,
        buffersize: Optional[int] = None,
    ) -> Results[T]:
        """The results of `fn` for each item, in order. The iterator's `job` is their job's number.

        `chunksize` is how many calls make a unit; 0 finds out. All calls are under way at once, unless `buffersize` says how
        many may be ahead of the results that were taken.
        """
        end = None if timeout is None else time.monotonic() + timeout
        if buffersize is None:
            calls = self._calls(fn, iterables, chunksize, Room())
            return Results(ordered(calls, end), calls)
        self._check_open()
        start = functools.partial(self._start_calls, fn, chunksize=chunksize, room=None)
        results: Results[T] = buffered(start, zip(*iterables), buffersize, end, self._released)
        self._buffered.add(results.source)
        return results

    def _released(self, source: object) -> None:
        """A map with a `buffersize` submits nothing more."""
        if source is not None:  # else it is being collected, and has left the set
            self._buffered.discard(source)
        self._close_private()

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
        return self._start_calls(fn, zip(*iterables), chunksize, room)

    def _start_calls(
        self,
        fn: Callable[..., Any],
        items: Iterable[Sequence[Any]],
        chunksize: int,
        room: Optional[Room],
    ) -> List[Call]:
        """Starts one job with a call for each tuple of arguments."""
        arguments: List[Tuple[Any, Dict[str, Any]]] = [(one, {}) for one in items]
        if self.in_process:
            return [here(fn, *one) for one in arguments]
        if not arguments:
            return []
        bundle, calls = self.pack(fn, arguments)
        for call in calls:
            call.room = room
        if futures_of(calls):
            self._gatherer.flush()
        self._begin(bundle, calls, max(chunksize, 0))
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
        origin = Origin((self.profile,), tuple(classes), ())
        for call in calls:
            call.job, call.origin = number, origin
        progress = Progress(calls, link.state(number).name, self.progress)
        self.warner.note_caller()
        files = replace(self.setup.files, folder=os.getcwd())
        receiver = Receiver(self, progress, origin.classes, files)
        self._start(Run(self, calls, lambda: Plan(counts), receiver).found(number))
        return calls

    def check(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Check:
        """Makes one call in a sandbox on this machine and one in this process, and compares them.

        Prints and returns the first difference and the slowdown. Nothing is sent to the grid.
        """
        checkpoint = self.wishes.checkpoint
        if self._private is not None and not self._closed and not self._running():
            return compared(fn, args, kwargs, self.setup, self.bundle, self._timed, checkpoint)
        options = {"memory": self.wishes.memory, "timeout": self.wishes.timeout}
        with Grid.local(1, progress=self.progress, checkpoint=checkpoint, **options) as private:
            private.setup = self.setup
            return compared(
                fn, args, kwargs, self.setup, private.bundle, private._timed, checkpoint
            )

    def _timed(self, bundle: Bundle, call: Call) -> float:
        """The grid's processor time for a call, or the elapsed time where that is unknown."""

        def clock() -> float:
            spent = None if self._private is None else self._private.cpu_seconds()
            return time.monotonic() if spent is None else spent

        begun = clock()
        self.gather(bundle, call)
        call.exception()
        return clock() - begun

    def receipt(self, job: Union[int, Call, Results[Any]]) -> Dict[str, Any]:
        """How sure the results of a job, a future or a `map` are, as the coordinator signed it.

        `receipt["assurance"]["claim"]` says it in a sentence. If the calls had futures among their
        arguments, `receipt["stages"]` has the receipts of all jobs that they rest on.
        """
        number = job if isinstance(job, int) else job.job
        if number is None:
            raise ValueError("these calls have no job yet; ask for the receipt after their results")
        for run in self._running():
            is_ending = run.job == number and all(call.done() for call in run.calls)
            if is_ending and run is not threading.current_thread():
                run.join()
        profile = [] if self.profile is None else ["--profile", self.profile]
        found: Dict[str, Any] = json.loads(run_program(find_program(), *profile, "receipt", str(number), "--json"))
        return found

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Takes no more calls. With `wait` it returns when all are done; otherwise they go on.

        `cancel_futures` cancels the calls that no machine has started.
        """
        self._closed = True
        self._gatherer.flush()
        runs = self._running()
        if cancel_futures:
            self._buffered.clear()
            slots = self._max_workers or (0 if self._private is None else os.cpu_count() or 1)
            for run in runs:
                run.cancel_pending(0 if run.receiver.is_sample else slots)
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
            if self._private is not None:
                self.cancel_all()
            self.shutdown(wait=False)
            self.leave()

    def cancel_all(self) -> None:
        """Cancels every call, also those that are being computed."""
        self._buffered.clear()
        self._gatherer.flush()
        for run in self._running():
            for call in run.calls:
                call.cancel()

    def leave(self) -> None:
        """Lets jobs be cancelled of which nobody wants anything any more, and says which ones go on without this program."""
        self._gatherer.flush()
        end = time.monotonic() + LEAVE_SECONDS
        for run in self._running() if self._private is not None else ():
            lost = sum(not call.done() for call in run.calls)
            if lost and not run.receiver.is_sample:
                text = f"{lost} calls of {run.progress.name} end with the program"
                run.progress.print(f"{text}; `with` or `shutdown()` waits for them", sys.stderr)
        for run in self._running() if self._private is None else ():
            left = max(0.0, end - time.monotonic())
            if run.receiver.is_sample:
                for call in run.calls:
                    call.cancel()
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

    def keeps_results(self) -> bool:
        """Whether results can still be fetched after this object is shut down."""
        return self._private is None

    def ended(self, run: Run) -> None:
        """Remembers how long a function takes, for its next calls."""
        with self._lock:
            self._runs.discard(run)
            if run.bundle is not None and run.seconds is not None:
                self._seconds[hash(run.bundle)] = run.seconds
        self._close_private()

    def _close_private(self) -> None:
        """Ends a private grid after the last call."""
        if self._private is not None and self._closed:
            if not self._running() and not list(self._buffered):
                self._private.close()

    def broke(self, error: BaseException) -> None:
        """The initializer has failed, so no further call can succeed."""
        self._broken = error

    def _check_open(self) -> None:
        if self._broken is not None:
            raise self._broken
        if self._closed:
            raise RuntimeError("cannot schedule new futures after shutdown")

    def _running(self) -> List[Run]:
        with self._lock:
            return list(self._runs)

    def _start(self, run: Run) -> None:
        with self._lock:
            self._runs.add(run)
        run.start()

    def _begin(self, bundle: Bundle, calls: List[Call], chunksize: int = 0) -> None:
        """Starts the one job of these calls."""
        seconds = self._seconds.get(hash(bundle))
        sample = None
        if not chunksize and seconds is None and len(calls) > UNMEASURED_MAX and not futures_of(calls):
            sample = sample_of(self, bundle, calls, self.wishes, self.progress)
            self._start(sample)

        def plan() -> Plan:
            if chunksize:
                starts = range(0, len(calls), chunksize)
                return Plan([min(chunksize, len(calls) - start) for start in starts])
            return planned(len(calls), seconds if sample is None else measured(sample, calls))

        progress = Progress(calls, bundle.name, self.progress)
        receiver = Receiver(self, progress, bundle.classes, bundle.files)
        self._start(Run(self, calls, plan, receiver).of(bundle, self.wishes))


GRIDS: "weakref.WeakSet[Grid]" = weakref.WeakSet()
"""Those that may have jobs when the program ends."""


@atexit.register
def leave_all() -> None:
    """Says at the program's end what goes on without it."""
    for grid in list(GRIDS):
        grid.leave()


LEFT: "List[Optional[Link]]" = []


def leave_links() -> None:
    """A forked process has none of the threads that its links need, and not even letting go of them works there."""
    for grid in list(GRIDS):
        LEFT.append(grid._link)
        grid._link = None


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=leave_links)
