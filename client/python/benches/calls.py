"""What a call costs on a private grid of two slots, beside a pool of processes and, if it is installed, Dask.

    MANYHANDS=target/release/manyhands PYTHONPATH=client/python/python python3 client/python/benches/calls.py

Prints `figure NAME VALUE UNIT`. The extension module must be there: `client/python/check.sh` builds it.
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


def nothing(number: int) -> int:
    """The smallest call."""
    return number


def spin(number: int) -> int:
    """Computes for a while."""
    total = 0
    for step in range(SPINS):
        total += step * number % 7
    return total


def total(count: int) -> float:
    """Needs the larger Python."""
    import numpy

    return float(numpy.arange(count).sum())


def seconds(run: Callable[[], Any]) -> float:
    """How long it takes."""
    begun = time.perf_counter()
    run()
    return time.perf_counter() - begun


def round_trip(submit: Callable[[int], Any]) -> float:
    """The median time from submitting one call to having its result."""
    return statistics.median(seconds(lambda: submit(number).result()) for number in range(TRIPS))


def figure(name: str, value: float, unit: str) -> None:
    print(f"figure {name} {value:.3g} {unit}", flush=True)


def rivals(calls: List[int], grid_trip: float) -> None:
    """The same calls natively."""
    with ProcessPoolExecutor(SLOTS) as pool:
        list(pool.map(nothing, range(SLOTS)))
        figure("process_pool_call_ms", seconds(lambda: list(pool.map(nothing, range(UNITS)))) * SLOTS / UNITS * 1000, "ms")
        figure("process_pool_calls_s", seconds(lambda: list(pool.map(spin, calls))), "s")
    try:
        from distributed import Client, LocalCluster
    except ImportError:
        return
    with LocalCluster(n_workers=SLOTS, threads_per_worker=1, dashboard_address=None) as cluster, Client(cluster) as client:
        client.gather(client.map(nothing, range(SLOTS)))
        many = range(SLOTS, UNITS + SLOTS)
        figure("dask_call_ms", seconds(lambda: client.gather(client.map(nothing, many))) * SLOTS / UNITS * 1000, "ms")
        trip = round_trip(lambda number: client.submit(nothing, number, pure=False))
        figure("dask_round_trip_ms", trip * 1000, "ms")
        figure("python_round_trip_over_dask", grid_trip / trip, "ratio")
        figure("dask_calls_s", seconds(lambda: client.gather(client.map(spin, calls))), "s")


def main() -> None:
    calls = list(range(CALLS))
    begun = time.perf_counter()
    with Grid.local(slots=SLOTS, progress=False) as grid:
        grid.submit(nothing, 1).result()
        figure("python_first_result_s", time.perf_counter() - begun, "s")
        trip = round_trip(lambda number: grid.submit(nothing, number))
        figure("python_round_trip_ms", trip * 1000, "ms")
        list(grid.map(nothing, range(UNITS), chunksize=1))
        taken = seconds(lambda: list(grid.map(nothing, range(UNITS), chunksize=1)))
        figure("python_warm_unit_ms", taken * SLOTS / UNITS * 1000, "ms")
        # One unit on one slot: what the function takes in the sandbox when nothing else is to be done.
        alone = seconds(lambda: list(grid.map(spin, calls[:100], chunksize=100))) / 100
        figure("python_call_alone_ms", alone * 1000, "ms")
        taken = seconds(lambda: list(grid.map(spin, calls)))
        figure("python_calls_s", taken, "s")
        figure("python_calls_over_ideal", CALLS * alone / SLOTS / taken, "ratio")
        figure("python_numpy_first_result_s", seconds(lambda: grid.submit(total, 3).result()), "s")
        figure("python_numpy_later_result_s", seconds(lambda: grid.submit(lambda: total(4) / 2).result()), "s")
    begun = time.perf_counter()
    with Grid.local(slots=SLOTS, progress=False) as grid:
        grid.submit(total, 5).result()
        figure("python_numpy_new_grid_result_s", time.perf_counter() - begun, "s")
    rivals(calls, trip)


if __name__ == "__main__":
    main()
