"""Futures as the arguments of other calls."""

import concurrent.futures
import json
import operator
import queue
from dataclasses import dataclass

import pytest

from manyhands import Grid
from manyhands._private import run
from manyhands._program import find_program
from manyhands._run import Run


@dataclass
class Point:
    x: int
    y: int


def point(n):
    return Point(n, -n)


def step(x):
    return (5 * x + 1) % 1009


def block(n):
    return bytes(range(256)) * n


def inverse(n):
    return 1 / n


def graph(grid):
    """Builds a chain, a map, a reduction tree and a call that gathers them."""
    x = grid.submit(step, 1)
    for _ in range(4):
        x = grid.submit(step, x)
    layer = grid.calls(step, grid.calls(step, range(8), chunksize=3))
    gathered = grid.submit(lambda parts, *, last: (sum(parts["all"]), last), {"all": layer}, last=x)
    while len(layer) > 1:
        layer = [grid.submit(operator.add, a, b) for a, b in zip(layer[::2], layer[1::2])]
    return x.result(), layer[0].result(), gathered.result()


def test_call_graph_matches_local_results(connect):
    x, total = step(step(step(step(step(1))))), sum(step(step(n)) for n in range(8))
    with connect() as grid, Grid(in_process=True) as local:
        assert graph(grid) == graph(local) == (x, total, (total, x))


def test_objects_keep_their_class(connect):
    with connect() as grid:
        assert grid.submit(repr, grid.submit(point, 3)).result() == "Point(x=3, y=-3)"


def test_large_result_is_downloaded_on_demand(connect):
    with connect() as grid:
        large = grid.submit(block, 4096)
        size = grid.submit(len, large)
        assert sum(len(piece) for piece in size.packet.pickles) < 1000
        assert size.result() == 2**20
        stages = grid.receipt(size)["stages"]
    assert [stage["receipt"]["job"]["id"] for stage in stages] == [large.job, size.job]
    assert large.done() and large.download is not None
    assert large.result() == block(4096) and large.download is None


def test_an_exception_reaches_only_the_calls_that_depend_on_it(connect):
    with connect() as grid:
        first = grid.calls(inverse, [2, 0, 4], chunksize=3)
        last = grid.calls(abs, grid.calls(operator.neg, first))
        assert [last[0].result(), last[2].result()] == [0.5, 0.25]
        with pytest.raises(ZeroDivisionError):
            last[1].result()


def test_cancelling_a_future_cancels_the_calls_that_wait_for_it(connect):
    def forever():
        while True:
            pass

    with connect() as grid:
        first = grid.submit(forever)
        second = grid.submit(repr, first)
        concurrent.futures.wait([grid.submit(abs, 0)])
        second.wait_for_job()
        first.cancel()
        with pytest.raises(concurrent.futures.CancelledError):
            second.result()


def test_foreign_future_is_sent_as_its_result(connect):
    with connect() as grid, concurrent.futures.ThreadPoolExecutor() as pool:
        assert grid.submit(step, pool.submit(step, 1)).result() == step(step(1))


def test_confidential_calls_pass_futures_on(private, connect):
    with connect(confidential=True) as grid:
        last = grid.submit(step, grid.submit(step, 77))
        assert last.result() == step(step(77))
    listed = run(find_program(), "--profile", private.profile, "jobs", str(last.job), "--json")
    assert json.loads(listed)["confidential"]


def test_calls_wait_for_their_host_group(connect, monkeypatch):
    reasons = queue.SimpleQueue()
    monkeypatch.setattr(Run, "show_waiting", lambda _, reason: reasons.put(reason))
    with connect(hosts="Wet lab") as grid:
        grid.submit(step, 78)
        assert "the group `wet lab` has none" in reasons.get()
        grid.cancel_all()


def test_confidence_with_future_arguments_is_rejected(private, connect):
    with connect() as grid, Grid(profile=private.profile,
                                 confidence="1e-3 against 20 %") as confident:
        with pytest.raises(ValueError, match="cannot have a `confidence`"):
            confident.submit(step, grid.submit(step, 1))
