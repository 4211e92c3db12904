"""`Grid`, a `concurrent.futures.Executor` that runs calls on volunteers' machines."""

from __future__ import annotations

import asyncio
import functools
import json
import os
import sys
import threading
import time
import weakref
from concurrent.futures import Executor
from dataclasses import replace
from typing import TYPE_CHECKING, Any, AsyncIterator, Callable, Dict, Iterable, List, Mapping
from typing import Optional, Sequence, Set, Tuple, TypeVar, Union

from . import _image
from ._arguments import DEPENDENT_JOBS_MAX, futures_of
from ._batcher import Batcher
from ._budget import ResultBudget
from ._calls import Call, Origin, run_locally
from ._check import Check, run_check
from ._files import Files, Patterns
from ._hooks import GRIDS
from ._job_folder import JobOptions
from ._maps import Results, buffered, ordered
from ._notices import Warner
from ._options import available_cores, check_workers, variables
from ._outcomes import Receiver
from ._private import PrivateGrid
from ._private import run as run_program
from ._program import find_program
from ._progress import BARS, Progress
from ._run import Run
from ._runtime import cache_folder
from ._sample import await_sample, sample_job
from ._sizes import UNMEASURED_MAX, Plan, planned
from ._source import Bundle, Packer, Program, Seeds, Setup, bundled
from ._table import argument_names, row
from ._workflow import Workflow

if TYPE_CHECKING:
    import pandas

    from ._native import Link

T = TypeVar("T")

DETACH_SECONDS = 10
"""How long an exiting program waits for pending submissions and cancellations."""


class Grid(Executor):
    """Runs function calls on the machines of a grid.

    `Grid()` connects to the grid that you joined with `manyhands join`. `Grid.local()` starts a
    private grid on this machine.

    `confidence` bounds the share of wrong results, as in "1e-3 against 20 % colluding". Without it,
    `quorum` machines must agree on each result (default: 2). `memory` is the limit per call, such
    as "1 GiB", and `timeout` the limit of CPU time per call in seconds. `progress` turns the
    progress bar on or off. `in_process=True` runs calls in this process, for debugging. With
    `checkpoint=True`, an interrupted call resumes from a checkpoint, on any machine, instead of
    restarting. `hosts` keeps calls on a group of hosts; `confidential` hides them from others.

    With `image`, such as "environment.yml", calls run natively on its Python and packages, on hosts
    that allow your native jobs. Each call then has `cores` processors.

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
        hosts: Optional[str] = None,
        confidential: Optional[bool] = None,
        profile: Optional[str] = None,
        progress: Optional[bool] = None,
        in_process: bool = False,
        image: Optional[_image.Source] = None,
        cores: Optional[int] = None,
    ) -> None:
        if timeout is not None and not timeout > 0:
            raise ValueError(f"timeout is {timeout}; it must be greater than zero seconds")
        check_workers(max_workers)
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        files = Files.parse(inputs, outputs)
        self.setup = Setup(initializer, tuple(initargs), variables(env), files,
                           _image.parse(image, cores, confidence, checkpoint, files))
        self.warner, self._seeds = Warner(), Seeds()
        self._max_workers = max_workers
        self._broken: Optional[BaseException] = None
        self.options = JobOptions(confidence, quorum, memory, timeout, bool(checkpoint), hosts,
                                  confidential, cores)
        self.profile = profile or os.environ.get("MANYHANDS_PROFILE") or None
        self._release_profile = self.profile
        """The profile whose grid may offer runtimes. A private grid has none to offer."""
        self.progress, self.in_process = progress, in_process
        self._private: Optional[PrivateGrid] = None
        self._seconds: Dict[int, float] = {}
        self._closed = False
        self._reset()
        if not in_process:
            self.link()
            if self.setup.image is not None:
                self.setup.image.build()
        elif initializer is not None:
            initializer(*self.setup.initargs)
        GRIDS.add(self)

    def _reset(self) -> None:
        """Starts without a connection or calls, as a forked process must too."""
        self._lock = threading.RLock()
        self._link: "Optional[Link]" = None
        self._runs: Set[Run] = set()
        self._buffered: "weakref.WeakSet[Any]" = weakref.WeakSet()
        """The maps with a `buffersize` that have calls left to submit."""
        self.dependent_jobs = threading.Semaphore(DEPENDENT_JOBS_MAX)
        self._batcher = Batcher(self._start_job)

    @classmethod
    def local(cls, slots: Optional[int] = None, **options: Any) -> "Grid":
        """Starts a private grid on this machine, which stops when the object is shut down.

        `slots` is the number of concurrent calls. Other options are those of `Grid`, except that
        `confidence`, `quorum` and `hosts` are ignored, because there is only one host. `cores` is
        reduced to what this machine has.
        """
        slots = options.pop("max_workers", slots or None)
        check_workers(slots)
        cores, total = options.get("cores"), slots
        image = _image.parse(options.get("image"), cores, options.get("confidence"), False, Files())
        if cores is not None:
            options["cores"] = min(cores, available_cores())
            total = slots and slots * options["cores"]  # a call takes a slot for each core
        is_native = image is not None and not options.get("in_process")
        private = PrivateGrid(find_program(), str(cache_folder()), total, is_native=is_native)
        try:
            options.update(confidence=None, quorum=1, hosts=None)
            grid = cls(**{**options, "max_workers": slots, "profile": private.profile})
        except BaseException:
            private.close()
            raise
        grid._private = private
        grid._release_profile = options.get("profile") or None
        weakref.finalize(grid, private.close)
        return grid

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Call:
        """Schedules one call. Calls submitted in quick succession are batched into one job.

        A future among the arguments is replaced by its result on the grid, without a download.
        """
        self._check_open()
        if self.in_process:
            return run_locally(fn, args, kwargs)
        bundle, calls = self.pack(fn, [(args, kwargs)])
        self._batcher.add(bundle, calls[0])
        return calls[0]

    def pack(
        self, fn: Callable[..., Any], arguments: Iterable[Tuple[Sequence[Any], Dict[str, Any]]]
    ) -> Tuple[Bundle, List[Call]]:
        """Snapshots the function and its arguments. Later changes do not affect the calls."""
        packer = Packer(self.setup.new_program(), fn, (self.profile,))
        calls = [Call(packer.pack(*item)) for item in arguments]
        futures = futures_of(calls)
        if futures and self.options.confidence is not None:
            raise ValueError(
                "a call with futures among its arguments cannot have a `confidence`, because the "
                "error bound would not hold; use `quorum`, or pass `future.result()`"
            )
        bundle = self.bundle(packer.program, packer.name, calls)
        origin = Origin((self.profile,), bundle.classes, bundle.choice.needs)
        for call in calls:
            call.origin = origin
        for future in futures:
            future.is_argument = True
        return bundle, calls

    def bundle(self, program: Program, name: str, calls: Sequence[Call]) -> Bundle:
        """Snapshots the program, numbers the calls, and warns of differences from a process pool.
        """
        bundle = bundled(program, name, self.setup, self._seeds,
                         release_profile=self._release_profile)
        self.warner.note_caller()
        for text in bundle.warnings:
            self.warner.warn(text)
        for serial, call in enumerate(calls, self._seeds.reserve(bundle.seeds_key, len(calls))):
            call.serial = serial
        return bundle

    def gather(self, bundle: Bundle, call: Call) -> None:
        """Adds a packed call to the pending batch."""
        self._batcher.add(bundle, call)

    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: Optional[float] = None,
            chunksize: int = 0, buffersize: Optional[int] = None) -> Results[T]:
        """Yields the result of `fn` for each item, in order.

        `chunksize` is the number of calls per unit; 0 chooses it automatically. All calls are
        submitted immediately, unless `buffersize` limits the number of unread results. The
        iterator's `job` attribute is the job's number.
        """
        end = None if timeout is None else time.monotonic() + timeout
        if buffersize is None:
            calls = self._calls(fn, iterables, chunksize, ResultBudget())
            return Results(ordered(calls, end), calls)
        self._check_open()
        start = functools.partial(self._start_calls, fn, chunksize=chunksize, budget=None)
        results: Results[T] = buffered(start, zip(*iterables), buffersize, end, self._on_map_done)
        self._buffered.add(results.source)
        return results

    def _on_map_done(self, source: object) -> None:
        """Called when a map with a `buffersize` has no more calls to submit."""
        if source is not None:  # None if it was garbage-collected, which removes it from the set
            self._buffered.discard(source)
        self._close_private()

    def frame(self, fn: Callable[..., Any], *iterables: Iterable[Any],
              chunksize: int = 0) -> "pandas.DataFrame":
        """Like `map`, but returns a table with one row per call: its arguments, then its result.

        A result that is a dictionary, a dataclass or a named tuple has a column for each field.
        """
        import pandas

        items = list(zip(*iterables))
        names = argument_names(fn, len(iterables))
        results = self.map(fn, *zip(*items), chunksize=chunksize)
        rows = [row(names, arguments, result) for result, arguments in zip(results, items)]
        return pandas.DataFrame(rows, columns=None if rows else names)

    def calls(self, fn: Callable[..., Any], *iterables: Iterable[Any],
              chunksize: int = 0) -> List[Call]:
        """Like `map`, but returns a list of futures."""
        return self._calls(fn, iterables, chunksize, None)

    def _calls(self, fn: Callable[..., Any], iterables: Sequence[Iterable[Any]], chunksize: int,
               budget: Optional[ResultBudget]) -> List[Call]:
        self._check_open()
        return self._start_calls(fn, zip(*iterables), chunksize, budget)

    def _start_calls(self, fn: Callable[..., Any], items: Iterable[Sequence[Any]], chunksize: int,
                     budget: Optional[ResultBudget]) -> List[Call]:
        """Starts one job with a call for each tuple of arguments."""
        arguments: List[Tuple[Any, Dict[str, Any]]] = [(item, {}) for item in items]
        if self.in_process:
            return [run_locally(fn, *item) for item in arguments]
        if not arguments:
            return []
        bundle, calls = self.pack(fn, arguments)
        for call in calls:
            call.budget = budget
        if futures_of(calls):
            self._batcher.flush()
        self._start_job(bundle, calls, max(chunksize, 0))
        return calls

    async def stream(self, fn: Callable[..., T], *iterables: Iterable[Any],
                     chunksize: int = 0) -> AsyncIterator[T]:
        """Like `map`, for `async for`."""
        calls = self._calls(fn, iterables, chunksize, ResultBudget())
        try:
            for call in calls:
                call.mark_awaited()
                await asyncio.wrap_future(call)
                yield call.take_result()
        finally:
            for call in calls:
                call.cancel()

    def job(self, number: int, classes: Iterable[type] = ()) -> List[Call]:
        """Returns the futures of an earlier job, which another program may have submitted.

        Pass the classes of the results in `classes`. Objects of other classes are returned as
        stand-ins with the same fields.
        """
        self._check_open()
        link = self.link()
        names = [name.rpartition("-")[2] for name in link.names(number)]
        if not all(name.isdecimal() for name in names):
            raise ValueError(f"job {number} is not a Python job; use `manyhands fetch {number}`")
        counts = [int(name) for name in names]
        calls = [Call() for _ in range(sum(counts))]
        origin = Origin((self.profile,), tuple(classes), ())
        for call in calls:
            call.job, call.origin = number, origin
        progress = Progress(calls, link.state(number).name, self.progress)
        self.warner.note_caller()
        files = replace(self.setup.files, folder=os.getcwd())
        receiver = Receiver(self, progress, origin.classes, files)
        self._start(Run(self, calls, lambda: Plan(counts), receiver).with_job(number))
        return calls

    def check(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Check:
        """Makes one call in a sandbox on this machine and one in this process, and compares them.

        Prints and returns the first difference and the slowdown. Nothing is sent to the grid.
        """
        checkpoint = self.options.checkpoint
        if self._private is not None and not self._closed and not self._running():
            return run_check(fn, args, kwargs, self.setup, self.bundle, self._timed, checkpoint)
        limits = {name: getattr(self.options, name) for name in ("memory", "timeout", "cores")}
        image = None if self.setup.image is None else self.setup.image.path
        with Grid.local(1, progress=self.progress, checkpoint=checkpoint, image=image,
                        **limits) as private:
            private.setup = self.setup
            private._release_profile = self._release_profile
            return run_check(fn, args, kwargs, self.setup, private.bundle, private._timed,
                             checkpoint)

    def _timed(self, bundle: Bundle, call: Call) -> float:
        """The grid's CPU time for a call, or the elapsed time if CPU time is unavailable."""

        def clock() -> float:
            seconds = None if self._private is None else self._private.cpu_seconds()
            return time.monotonic() if seconds is None else seconds

        started = clock()
        self.gather(bundle, call)
        call.exception()
        return clock() - started

    def receipt(self, job: Union[int, Call, Results[Any]]) -> Dict[str, Any]:
        """Returns the coordinator's signed record of how a job, future or `map` was verified.

        `receipt["assurance"]["claim"]` is a one-sentence summary. If the calls had futures among
        their arguments, `receipt["stages"]` has the receipts of all jobs that they depend on.
        """
        number = _job_number(job)
        for run in self._running():
            is_ending = run.job == number and all(call.done() for call in run.calls)
            if is_ending and run is not threading.current_thread():
                run.join()
        profile = [] if self.profile is None else ["--profile", self.profile]
        output = run_program(find_program(), *profile, "receipt", str(number), "--json")
        return dict(json.loads(output))

    def units(self, job: Union[int, Call, Results[Any]]) -> "pandas.DataFrame":
        """Returns the state, CPU time and memory of each unit of a job, future or `map`."""
        return Workflow(_job_number(job), profile=self.profile).units()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Stops accepting calls. With `wait`, blocks until the submitted calls have finished.

        `cancel_futures` cancels the calls that no machine has started.
        """
        self._closed = True
        self._batcher.flush()
        runs = self._running()
        if cancel_futures:
            self._buffered.clear()
            slots = self._max_workers or (0 if self._private is None else os.cpu_count() or 1)
            for run in runs:
                run.cancel_pending(0 if run.receiver.is_sample else slots)
        for run in runs:
            if run.budget is not None:
                run.budget.remove_limit()
            if wait:
                run.join()
        self._close_private()

    def __exit__(self, kind: Any, value: Any, trace: Any) -> None:
        """Waits for all calls, unless the block raised: that exception should surface immediately.
        """
        if kind is None:
            self.shutdown()
        else:
            if self._private is not None:
                self.cancel_all()
            self.shutdown(wait=False)
            self.detach()

    def cancel_all(self) -> None:
        """Cancels every call, including running ones."""
        self._buffered.clear()
        self._batcher.flush()
        for run in self._running():
            for call in run.calls:
                call.cancel()

    def detach(self) -> None:
        """Waits briefly for pending cancellations, and reports the jobs that keep running."""
        self._batcher.flush()
        end = time.monotonic() + DETACH_SECONDS
        for run in self._running() if self._private is not None else ():
            unfinished = sum(not call.done() for call in run.calls)
            if unfinished and not run.receiver.is_sample:
                advice = "use `with` or `shutdown()` to wait for them"
                text = f"{run.progress.name}: the program is exiting with unfinished calls"
                run.progress.print(f"{text} ({unfinished}); {advice}", sys.stderr)
        for run in self._running() if self._private is None else ():
            remaining = max(0.0, end - time.monotonic())
            if run.receiver.is_sample:
                for call in run.calls:
                    call.cancel()
            if run.is_cancelled():
                run.join(remaining)
            elif all(call.done() for call in run.calls):
                continue
            elif run.submitted.wait(remaining) and run.job is not None:
                self.log(f"job {run.job} is still running; follow it with `Grid().job({run.job})`")
            else:
                self.log(f"{run.progress.name}: the program exited before its job was submitted")

    def log(self, text: str) -> None:
        """Prints a message about a job that outlives this program. Silent for a private grid."""
        if self._private is None:
            BARS.hide()
            print(text, file=sys.stderr)

    def link(self) -> Link:
        """Returns the connection to the coordinator, and opens it if necessary."""
        with self._lock:
            if self._link is None:
                # Imported lazily: in-process calls and packing work without the extension.
                from ._native import Link

                self._link = Link(self.profile)
            return self._link

    def drop_link(self, broken: Optional[Link]) -> None:
        """Drops a broken connection. The next one looks up the coordinator's address again."""
        with self._lock:
            if self._link is broken:
                self._link = None

    def is_stopped(self) -> bool:
        """Whether this is a private grid that has stopped."""
        return self._private is not None and self._private.is_closed()

    def keeps_results(self) -> bool:
        """Whether results can still be fetched after this object is shut down."""
        return self._private is None

    def on_run_finished(self, run: Run) -> None:
        """Unregisters a finished job, and records its time per call for sizing later units."""
        with self._lock:
            self._runs.discard(run)
            if run.bundle is not None and run.seconds is not None:
                self._seconds[hash(run.bundle)] = run.seconds
        self._close_private()

    def _close_private(self) -> None:
        """Stops a private grid once it is shut down and its last call has finished."""
        if self._private is not None and self._closed:
            if not self._running() and not list(self._buffered):
                self._private.close()

    def mark_broken(self, error: BaseException) -> None:
        """Records that the initializer failed, so that no further call can succeed."""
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

    def _start_job(self, bundle: Bundle, calls: List[Call], chunksize: int = 0) -> None:
        """Starts one job for these calls, preceded by a timing sample if necessary."""
        seconds = self._seconds.get(hash(bundle))
        sample = None
        is_large = len(calls) > UNMEASURED_MAX
        if not chunksize and seconds is None and is_large and not futures_of(calls):
            sample = sample_job(self, bundle, calls, self.options, self.progress)
            self._start(sample)

        def plan() -> Plan:
            if chunksize:
                starts = range(0, len(calls), chunksize)
                return Plan([min(chunksize, len(calls) - start) for start in starts])
            return planned(len(calls), seconds if sample is None else await_sample(sample, calls))

        progress = Progress(calls, bundle.name, self.progress)
        receiver = Receiver(self, progress, bundle.classes, bundle.files)
        self._start(Run(self, calls, plan, receiver).with_bundle(bundle, self.options))

    # Deprecated aliases, for compatibility with earlier releases.
    say, leave, forget, is_gone = log, detach, drop_link, is_stopped
    ended, broke = on_run_finished, mark_broken
    wishes = property(lambda self: self.options, lambda self, new: setattr(self, "options", new))


def _job_number(job: Union[int, Call, Results[Any]]) -> int:
    number = job if isinstance(job, int) else job.job
    if number is None:
        raise ValueError("the job is not submitted yet; wait for its results, then try again")
    return number
