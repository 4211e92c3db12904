"""Measures per-call overhead on a two-slot private grid, a process pool and, if installed, Dask.

    MANYHANDS=target/release/manyhands PYTHONPATH=python python3 python/benches/calls.py

Prints each measurement as `figure NAME VALUE UNIT`. Build the extension with `python/check.sh`.
"""

import statistics
import time
from concurrent.futures import ProcessPoolExecutor
from typing import Any, Callable, List

from manyhands import Grid

SLOTS = 2
UNITS = 2000
CALLS = 1000
TRIPS = 100
SPINS = 70_000


def noop(number: int) -> int:
    return number


def spin(number: int) -> int:
    total = 0
    for step in range(SPINS):
        total += step * number % 7
    return total


def total(count: int) -> float:
    """A call that needs the NumPy runtime."""
    import numpy

    return float(numpy.arange(count).sum())


def timed(run: Callable[[], Any]) -> float:
    started = time.perf_counter()
    run()
    return time.perf_counter() - started


def round_trip(submit: Callable[[int], Any]) -> float:
    """The median time from submitting one call to having its result."""
    return statistics.median(timed(lambda: submit(number).result()) for number in range(TRIPS))


def report(name: str, value: float, unit: str) -> None:
    print(f"figure {name} {value:.3g} {unit}", flush=True)


def measure_baselines(calls: List[int], grid_trip: float) -> None:
    """Measures the same calls on a process pool and on Dask."""
    with ProcessPoolExecutor(SLOTS) as pool:
        list(pool.map(noop, range(SLOTS)))
        elapsed = timed(lambda: list(pool.map(noop, range(UNITS))))
        report("process_pool_call_ms", elapsed * SLOTS / UNITS * 1000, "ms")
        report("process_pool_calls_s", timed(lambda: list(pool.map(spin, calls))), "s")
    try:
        from distributed import Client, LocalCluster
    except ImportError:
        return
    cluster = LocalCluster(n_workers=SLOTS, threads_per_worker=1, dashboard_address=None)
    with cluster, Client(cluster) as client:
        client.gather(client.map(noop, range(SLOTS)))
        elapsed = timed(lambda: client.gather(client.map(noop, range(SLOTS, UNITS + SLOTS))))
        report("dask_call_ms", elapsed * SLOTS / UNITS * 1000, "ms")
        trip = round_trip(lambda number: client.submit(noop, number, pure=False))
        report("dask_round_trip_ms", trip * 1000, "ms")
        report("python_round_trip_over_dask", grid_trip / trip, "ratio")
        report("dask_calls_s", timed(lambda: client.gather(client.map(spin, calls))), "s")


def main() -> None:
    calls = list(range(CALLS))
    started = time.perf_counter()
    with Grid.local(slots=SLOTS, progress=False) as grid:
        grid.submit(noop, 1).result()
        report("python_first_result_s", time.perf_counter() - started, "s")
        trip = round_trip(lambda number: grid.submit(noop, number))
        report("python_round_trip_ms", trip * 1000, "ms")
        list(grid.map(noop, range(UNITS), chunksize=1))
        elapsed = timed(lambda: list(grid.map(noop, range(UNITS), chunksize=1)))
        report("python_warm_unit_ms", elapsed * SLOTS / UNITS * 1000, "ms")
        # One unit on one slot gives the function's own run time in the sandbox.
        call_s = timed(lambda: list(grid.map(spin, calls[:100], chunksize=100))) / 100
        report("python_call_alone_ms", call_s * 1000, "ms")
        elapsed = timed(lambda: list(grid.map(spin, calls)))
        report("python_calls_s", elapsed, "s")
        report("python_calls_over_ideal", CALLS * call_s / SLOTS / elapsed, "ratio")
        report("python_numpy_first_result_s", timed(lambda: grid.submit(total, 3).result()), "s")
        elapsed = timed(lambda: grid.submit(lambda: total(4) / 2).result())
        report("python_numpy_later_result_s", elapsed, "s")
    started = time.perf_counter()
    with Grid.local(slots=SLOTS, progress=False) as grid:
        grid.submit(total, 5).result()
        report("python_numpy_new_grid_result_s", time.perf_counter() - started, "s")
    measure_baselines(calls, trip)


if __name__ == "__main__":
    main()
