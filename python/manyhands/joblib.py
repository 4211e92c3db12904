"""A joblib backend. Importing this module registers it as "manyhands".

    import manyhands.joblib
    from joblib import Parallel, delayed, parallel_config

    with parallel_config(backend="manyhands"):
        results = Parallel()(delayed(function)(item) for item in items)

Pass `parallel_config` a `grid=Grid.local()`, or options of `Grid` such as `memory="1 GiB"`. Loops
with `prefer="threads"` run locally: they typically return models, which are unsafe to load from an
untrusted host.
"""

from __future__ import annotations

import copy
import threading
import weakref
from concurrent.futures import Future
from contextlib import contextmanager
from typing import Any, Callable, Dict, Iterator, List, Optional, Set, Tuple

from joblib import register_parallel_backend
from joblib.parallel import FallbackToBackend, ParallelBackendBase, ThreadingBackend

from ._calls import Call, run_locally, when_all_done
from ._grid import Grid
from ._source import CannotTravel, Packer, Program

N_JOBS = 128
"""The number of workers reported to libraries, since the grid's size is unknown."""

RERUN_WARNING = (
    "some calls of a joblib loop return values that the grid cannot send back, such as some "
    "fitted models, so those calls are repeated on this machine"
)

AT_ONCE, REPEATED = N_JOBS, RERUN_WARNING  # their names in earlier releases

Item = Tuple[Callable[..., Any], Tuple[Any, ...], Dict[str, Any]]


class Loop:
    """The calls of one `Parallel(...)(...)`, which are batched into one job."""

    def __init__(self, grid: Grid) -> None:
        self.grid = grid
        self.lock = threading.RLock()
        self.programs: Dict[Any, Program] = {}
        self.pending: Dict[Any, Tuple[str, List[Call]]] = {}
        self.is_collecting = True
        self.calls: Set[Call] = set()

    def call(self, item: Item) -> Call:
        """Adds a call. Libraries wrap each function in a new object, so programs are keyed by type.
        """
        function, arguments, kwargs = item
        if self.grid.in_process:
            return run_locally(function, arguments, kwargs)
        key = getattr(function, "__code__", type(function))
        with self.lock:
            if key not in self.programs:
                self.programs[key] = self.grid.setup.new_program()
            packer = Packer(self.programs[key], function)
            call = Call(packer.pack(arguments, kwargs))
            self.pending.setdefault(key, (packer.name, []))[1].append(call)
            self.calls.add(call)
        call.add_done_callback(self.calls.discard)
        return call

    def flush(self) -> None:
        """Submits the pending calls."""
        with self.lock:
            pending, programs, self.pending, self.programs = self.pending, self.programs, {}, {}
            self.is_collecting = False
        for key, (name, calls) in pending.items():
            bundle = self.grid.bundle(programs[key], name, calls)
            for call in calls:
                self.grid.gather(bundle, call)

    release = flush  # its name in earlier releases

    def cancel(self) -> None:
        """Cancels the calls that have not ended."""
        for call in list(self.calls):
            call.cancel()


class GridBackend(ParallelBackendBase):  # type: ignore[misc]  # joblib has no types
    """Runs the calls of `joblib.Parallel` on a grid."""

    default_n_jobs = -1
    supports_retrieve_callback = True

    def __init__(self, grid: Optional[Grid] = None, nesting_level: Optional[int] = None,
                 **options: Any) -> None:
        options.pop("inner_max_num_threads", None)
        super().__init__(nesting_level=nesting_level)
        self.grid = Grid(**options) if grid is None else grid
        self.loop = Loop(self.grid)
        self.owner: Callable[[], Any] = type(None)
        """The `Parallel` that this copy of the backend belongs to."""

    def effective_n_jobs(self, n_jobs: Optional[int]) -> int:
        """Only `n_jobs=1` is taken literally, and means local execution."""
        return 1 if n_jobs == 1 else N_JOBS

    def configure(self, n_jobs: int = 1, parallel: Any = None, prefer: Optional[str] = None,
                  **extra: Any) -> int:
        if prefer == "threads":
            raise FallbackToBackend(ThreadingBackend(nesting_level=self.nesting_level))
        if parallel is not None and parallel._backend is self and parallel is not self.owner():
            # `parallel_config` gives one backend to all loops, and generators run at the same time.
            parallel._backend = backend = copy.copy(self)
            backend.owner = weakref.ref(parallel)
            return int(backend.configure(n_jobs, parallel, **extra))
        if parallel is not None and parallel.pre_dispatch == "2 * n_jobs":
            # joblib's default suits a few local workers. A grid needs all calls up front.
            parallel.pre_dispatch = "all"
        return int(super().configure(n_jobs, parallel, **extra))

    def start_call(self) -> None:
        """Starts a new loop, so that its functions are packed again."""
        self.loop = Loop(self.grid)

    @contextmanager
    def retrieval_context(self) -> Iterator[None]:
        """Submits the initial calls once the loop starts waiting for results."""
        self.loop.flush()
        yield

    def submit(self, func: Any, callback: Optional[Callable[[Any], None]] = None) -> "Batch":
        """Splits joblib's batch into individual calls."""
        batch = Batch(self.grid, func.items, [self.loop.call(item) for item in func.items])
        if not self.loop.is_collecting:
            self.loop.flush()
        if callback is not None:
            batch.add_done_callback(callback)
        when_all_done(batch.calls, batch.finish)
        return batch

    apply_async = submit
    """The name of `submit` before joblib 1.5."""

    def retrieve_result_callback(self, out: "Future[List[Any]]") -> List[Any]:
        return out.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        """Cancels the remaining calls after one has failed."""
        self.loop.cancel()


class Batch(Future[List[Any]]):
    """Several calls as one future."""

    def __init__(self, grid: Grid, items: List[Item], calls: List[Call]) -> None:
        super().__init__()
        self.grid, self.items, self.calls = grid, items, calls

    def finish(self) -> None:
        """Sets the batch's result, once all calls have finished."""
        try:
            self.set_result([self.result_of(*pair) for pair in zip(self.items, self.calls)])
        except BaseException as error:
            self.set_exception(error)

    def result_of(self, item: Item, call: Call) -> Any:
        """A call's result. Reruns the call locally if its result, such as a model, cannot be sent.
        """
        if not isinstance(call.exception(), CannotTravel):
            return call.result()
        self.grid.warner.warn(RERUN_WARNING)
        function, arguments, kwargs = item
        return function(*arguments, **kwargs)


register_parallel_backend("manyhands", GridBackend)
