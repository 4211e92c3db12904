"""joblib's work on the grid: importing this registers the backend "manyhands".

    import manyhands.joblib
    from joblib import Parallel, delayed, parallel_config

    with parallel_config(backend="manyhands"):
        results = Parallel()(delayed(function)(item) for item in items)

Give `parallel_config` a `grid=Grid.local()`, or what `Grid` takes, such as `memory="1 GiB"`. Functions that libraries want to
run in threads run here, because they give back models, and a stranger's model could be anything.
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

from ._calls import Call, here, when_all_done
from ._grid import Grid
from ._source import CannotTravel, Packer, Program

AT_ONCE = 128
"""In how many parts libraries cut their work for a grid, whose size nobody knows."""

REPEATED = (
    "some calls of a joblib loop return what cannot come back from the grid, such as a fitted "
    "model, so they are repeated on this machine"
)

Item = Tuple[Callable[..., Any], Tuple[Any, ...], Dict[str, Any]]


class Loop:
    """The calls of one `Parallel(...)(...)`. They wait for one another, to become one job."""

    def __init__(self, grid: Grid) -> None:
        self.grid = grid
        self.lock = threading.RLock()
        self.programs: Dict[Any, Program] = {}
        self.held: Dict[Any, Tuple[str, List[Call]]] = {}
        self.holding = True
        self.calls: Set[Call] = set()

    def call(self, item: Item) -> Call:
        """One call. Libraries wrap each one in a new object, so their programs are one per type."""
        function, arguments, named = item
        if self.grid.in_process:
            return here(function, arguments, named)
        key = getattr(function, "__code__", type(function))
        with self.lock:
            packer = Packer(self.programs.setdefault(key, Program()), function)
            call = Call(packer.pack(arguments, named))
            self.held.setdefault(key, (packer.name, []))[1].append(call)
            self.calls.add(call)
        call.add_done_callback(self.calls.discard)
        return call

    def release(self) -> None:
        """Submits the calls that are held."""
        with self.lock:
            held, programs, self.held, self.programs = self.held, self.programs, {}, {}
            self.holding = False
        for key, (name, calls) in held.items():
            bundle = self.grid.bundle(programs[key], name, calls)
            for call in calls:
                self.grid.gather(bundle, call)

    def cancel(self) -> None:
        """Cancels the calls that have not ended."""
        for call in list(self.calls):
            call.cancel()


class GridBackend(ParallelBackendBase):  # type: ignore[misc]  # joblib has no types
    """Brings the calls of `joblib.Parallel` to a grid."""

    default_n_jobs = -1
    supports_retrieve_callback = True

    def __init__(self, grid: Optional[Grid] = None, nesting_level: Optional[int] = None, **wishes: Any) -> None:
        wishes.pop("inner_max_num_threads", None)
        super().__init__(nesting_level=nesting_level)
        self.grid = Grid(**wishes) if grid is None else grid
        self.loop = Loop(self.grid)
        self.owner: Callable[[], Any] = type(None)
        """The `Parallel` that this copy of the backend belongs to."""

    def effective_n_jobs(self, n_jobs: Optional[int]) -> int:
        """How many parts make sense. Only 1 means what it says: no grid."""
        return 1 if n_jobs == 1 else AT_ONCE

    def configure(self, n_jobs: int = 1, parallel: Any = None, prefer: Optional[str] = None, **more: Any) -> int:
        """Called before each use."""
        if prefer == "threads":
            raise FallbackToBackend(ThreadingBackend(nesting_level=self.nesting_level))
        if parallel is not None and parallel._backend is self and parallel is not self.owner():
            # `parallel_config` gives one backend to all loops, and generators run at the same time.
            parallel._backend = own = copy.copy(self)
            own.owner = weakref.ref(parallel)
            return int(own.configure(n_jobs, parallel, **more))
        if parallel is not None and parallel.pre_dispatch == "2 * n_jobs":
            # That is for workers that are few and near. Here all calls are to be under way.
            parallel.pre_dispatch = "all"
        return int(super().configure(n_jobs, parallel, **more))

    def start_call(self) -> None:
        """A loop begins: its functions are packed anew."""
        self.loop = Loop(self.grid)

    @contextmanager
    def retrieval_context(self) -> Iterator[None]:
        """The loop has made its calls, and waits for results. Later ones are made when a result has come."""
        self.loop.release()
        yield

    def submit(self, func: Any, callback: Optional[Callable[[Any], None]] = None) -> "Batch":
        """Takes joblib's batch of calls apart."""
        batch = Batch(self.grid, func.items, [self.loop.call(item) for item in func.items])
        if not self.loop.holding:
            self.loop.release()
        if callback is not None:
            batch.add_done_callback(callback)
        when_all_done(batch.calls, batch.finish)
        return batch

    apply_async = submit
    """Its name before joblib 1.5."""

    def retrieve_result_callback(self, out: "Future[List[Any]]") -> List[Any]:
        """The results of a batch."""
        return out.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        """One call has failed, and nobody wants the others any more."""
        self.loop.cancel()


class Batch(Future[List[Any]]):
    """Several calls as one future."""

    def __init__(self, grid: Grid, items: List[Item], calls: List[Call]) -> None:
        super().__init__()
        self.grid, self.items, self.calls = grid, items, calls

    def finish(self) -> None:
        """Gives the results, once all calls have ended."""
        try:
            self.set_result([self.result_of(*pair) for pair in zip(self.items, self.calls)])
        except BaseException as error:
            self.set_exception(error)

    def result_of(self, item: Item, call: Call) -> Any:
        """A call's result. Libraries also fit models in loops; such calls are repeated here."""
        if not isinstance(call.exception(), CannotTravel):
            return call.result()
        self.grid.warner.warn(REPEATED)
        function, arguments, named = item
        return function(*arguments, **named)


register_parallel_backend("manyhands", GridBackend)
