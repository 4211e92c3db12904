"""The options and behaviour of `ProcessPoolExecutor`, and `grid.check`."""

import itertools
import os
import sys
import time
import warnings
from concurrent.futures import BrokenExecutor

import pytest

from manyhands import Grid, GridWarning, _private, _run
from manyhands._sizes import UNMEASURED_MAX

SCALE = None


def prepare(scale):
    global SCALE
    SCALE = 1 / scale


def scaled(number):
    return SCALE * number


def spin(rounds):
    return sum(step % 7 for step in range(rounds))


def test_initializer_runs_before_the_calls(connect):
    with connect(2, None, prepare, (4,)) as grid:
        assert list(grid.map(scaled, [1, 2])) == [0.25, 0.5]


def test_failed_initializer_breaks_the_executor(connect):
    with connect(initializer=prepare, initargs=(0,)) as grid:
        error = grid.submit(scaled, 1).exception()
        assert isinstance(error, BrokenExecutor) and isinstance(error.__cause__, ZeroDivisionError)
        with pytest.raises(BrokenExecutor):
            grid.submit(scaled, 1)


@pytest.mark.parametrize("make", [Grid, Grid.local])
def test_max_workers_must_be_positive(make):
    with pytest.raises(ValueError, match="max_workers must be greater than 0"):
        make(max_workers=0)


@pytest.mark.parametrize("count", [100, UNMEASURED_MAX * 4])
def test_one_map_has_one_job_and_one_receipt(connect, count):
    with connect() as grid:
        results = grid.map(abs, range(count))
        assert list(results) == list(range(count))
        assert [call.result() for call in grid.job(results.job)] == list(range(count))
        assert grid.receipt(results)["job"]["id"] == results.job


def test_negative_chunksize_means_automatic(private):
    assert list(private.map(abs, [-1, -2], chunksize=-1)) == [1, 2]


def test_buffersize_limits_read_ahead(connect):
    with connect() as grid:
        for size, error in [(0, ValueError), (1.5, TypeError)]:
            with pytest.raises(error, match="buffersize"):
                grid.map(abs, [1], buffersize=size)
        items = itertools.count()
        results = grid.map(abs, items, buffersize=4)
        assert [next(results) for _ in range(5)] == [0, 1, 2, 3, 4]
        assert next(items) <= 5 + 4


def test_buffered_map_can_be_read_after_its_private_grid_was_shut_down(private):
    with Grid.local(max_workers=1) as grid:
        results = grid.map(abs, range(5), buffersize=2)
    assert list(results) == [0, 1, 2, 3, 4]
    grid.shutdown()
    assert not os.path.exists(grid.profile)


@pytest.mark.filterwarnings("error::pytest.PytestUnraisableExceptionWarning")
def test_abandoned_buffered_map_raises_no_warning(private):
    results = private.map(abs, itertools.count(), buffersize=3)
    assert list(itertools.islice(results, 2)) == [0, 1]
    del results


def test_cancel_futures_lets_started_calls_finish(private):
    with Grid.local(max_workers=1) as grid:
        calls = grid.calls(spin, [3_000_000] * 30, chunksize=1)
        grid.shutdown(cancel_futures=True)
    assert calls[0].result() == spin(3_000_000) and calls[-1].cancelled()


def test_a_warning_that_is_an_error_fails_its_call(connect):
    with connect() as grid, warnings.catch_warnings():
        warnings.simplefilter("error", GridWarning)
        for _ in range(2):
            with pytest.raises(GridWarning, match="prepare changed SCALE"):
                grid.submit(prepare, 1).result()


def test_waiting_reason_is_logged_without_a_terminal(private, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(_run, "LOG_DELAY_SECONDS", 0)
    program, data, profile = os.environ["MANYHANDS"], str(tmp_path / "data"), str(tmp_path / "me")
    arguments = ["coordinator", "--data", data, "--listen", "127.0.0.1:0"]
    coordinator = _private.Child(program, arguments, str(tmp_path / "log"))
    try:
        coordinator.read_line()
        _private.join_as_scientist(program, data, profile)
        with Grid(profile=profile) as grid:
            call, stderr = grid.submit(abs, 1), ""
            for _ in range(6000):
                stderr += capsys.readouterr().err
                if stderr.endswith("\n"):
                    break
                time.sleep(0.05)
            call.cancel()
    finally:
        coordinator.stop()
    assert stderr.startswith("abs, job 1: ") and len(stderr.split()) > 6


def platform():
    return {"same": 1.0, "system": [sys.platform]}


def test_check_reports_the_first_difference(private, capsys):
    check = private.check(platform)
    assert not check
    assert (
        check.difference
        == f"result['system'][0] is {sys.platform!r} here and 'wasi' in the sandbox"
    )
    assert check.difference in capsys.readouterr().out


def test_check_reports_the_slowdown(connect):
    with connect(initializer=prepare, initargs=(2,)) as grid:
        check = grid.check(lambda rounds: scaled(spin(rounds)), 5_000_000)
    assert check and check.difference is None
    assert check.slowdown == check.sandbox_seconds / check.local_seconds
    assert "same result" in str(check) and "times the local CPU time" in str(check)


def test_check_reports_an_exception_on_one_side(private):
    check = private.check(lambda: len(open(__file__).read()))
    assert check.difference.startswith("it returns a result here, but raises FileNotFoundError")
