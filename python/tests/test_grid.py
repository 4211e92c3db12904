"""End-to-end tests on a private grid, with real processes and the real sandbox."""

import asyncio
import os
import pickle
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import CancelledError, as_completed
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, List, Tuple

import pytest

import manyhands
from manyhands import CannotTravel, Grid, RemoteError, _budget, _job_folder, _private
from manyhands._run import Run
from prerequisites import require_grid

require_grid()


@pytest.fixture(scope="module")
def grid(private: Grid) -> Grid:
    return private


@dataclass
class Point:
    x: float
    y: float = 0.0


def square(number: int) -> int:
    return number * number


def apply(function: Callable[[int], int], number: int) -> int:
    return function(number)


def mirror(point: Point) -> Point:
    return Point(-point.x, point.y)


def fail(kind: str) -> None:
    if kind == "builtin":
        print("before the end")
        raise KeyError(kind)
    if kind == "custom":
        raise type("Custom", (Exception,), {})("a text")
    if kind == "exit":
        os._exit(3)


def spin_if(condition: object) -> None:
    """Loops forever if the argument is true."""
    while condition:
        pass


def spawn_python(code: str) -> "subprocess.Popen[str]":
    """Starts another Python process that can import this package."""
    environment = dict(os.environ, PYTHONPATH=os.path.dirname(os.path.dirname(manyhands.__file__)))
    pipe = subprocess.PIPE
    return subprocess.Popen([sys.executable, "-c", code], env=environment, stdin=pipe, stdout=pipe,
                            stderr=pipe, text=True)


def test_map_gives_results_in_order(grid: Grid) -> None:
    assert list(grid.map(square, range(5), chunksize=3)) == [0, 1, 4, 9, 16]


def test_units_of_a_map_or_a_call_are_a_table(grid: Grid) -> None:
    results, call = grid.map(square, range(5), chunksize=3), grid.submit(square, 2)
    assert (len(list(results)), call.result()) == (5, 4)
    assert list(grid.units(results)["state"]) == ["done", "done"]
    assert (grid.units(call)["memory_bytes"] > 1 << 20).all()


def test_frame_returns_a_table(grid: Grid) -> None:
    assert grid.frame(square, iter([2, 3])).to_dict("list") == {"number": [2, 3], "result": [4, 9]}
    points = grid.frame(lambda x, scale: Point(x * scale), [1, 2], [10, 20])
    assert points.to_dict("list") == {"x": [1, 2], "scale": [10, 20], "result_x": [10, 40],
                                      "y": [0, 0]}
    assert list(grid.frame(square, []).columns) == ["number"]


def test_consecutive_submits_share_a_job(grid: Grid) -> None:
    calls = [grid.submit(square, number) for number in (2, 3)]
    assert sorted(call.result() for call in as_completed(calls)) == [4, 9]
    assert calls[0].job == calls[1].job


def test_functions_can_be_arguments(grid: Grid) -> None:
    assert grid.submit(apply, square, 5).result() == 25


def test_results_keep_their_class(grid: Grid) -> None:
    assert grid.submit(mirror, Point(1.5)).result() == Point(-1.5)


def test_exceptions_are_propagated(grid: Grid, capsys: pytest.CaptureFixture[str]) -> None:
    calls = grid.calls(fail, ["builtin", "custom", "exit", "none"], chunksize=4)
    builtin, custom, crashed = (call.exception() for call in calls[:3])
    assert isinstance(builtin, KeyError) and builtin.args == ("builtin",)
    assert "in fail" in str(builtin.__cause__)
    assert isinstance(custom, RemoteError) and custom.message == "a text"
    # The exit failed the whole unit, but only this call reports it.
    assert isinstance(crashed, RemoteError) and "code 3" in str(crashed)
    assert calls[3].result() is None
    assert "before the end" in capsys.readouterr().out
    assert "exited before returning" in str(grid.submit(os._exit, 0).exception())


def test_unread_results_are_limited(grid: Grid, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_budget, "BYTES_MAX", 1000)
    budget = _budget.ResultBudget()
    calls = grid._calls(bytes, [[1000] * 5], 1, budget)
    assert calls[4].take_result() == bytes(1000) and calls[4].job is not None
    while not grid.link().state(calls[4].job).is_finished:
        time.sleep(0.05)
    # Units finish in any order, and the first results exhaust the budget.
    unread = [call for call in calls[:4] if not call.done()]
    assert budget.bytes < 3000 and len(unread) >= 2
    assert [call.take_result() for call in calls[:4] if call is not unread[-1]] == [bytes(1000)] * 3
    # After a shutdown, the remaining results must still be readable.
    budget.remove_limit()
    assert unread[-1].result() == bytes(1000)


def test_timeout_fails_only_its_call(grid: Grid, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_job_folder, "START_SECONDS", 0)
    monkeypatch.setattr(grid, "options", _job_folder.JobOptions(quorum=1, timeout=0.5))
    endless, quick = grid.calls(spin_if, [1, 0])
    assert isinstance(endless.exception(), TimeoutError) and quick.result() is None


def test_submit_rejects_unserialisable_argument(grid: Grid) -> None:
    with open(__file__, encoding="utf-8") as file, pytest.raises(CannotTravel, match="file"):
        grid.submit(square, file)


class Bomb:
    """Creates a folder when it is unpickled."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def __reduce__(self) -> Tuple[Any, ...]:
        return os.mkdir, (str(self.path),)


def forge_results(content: bytes) -> None:
    """Ends the unit with arbitrary result bytes, as a malicious host could."""
    with open("/out/results", "wb") as file:
        file.write(content)
    os._exit(0)


RELEASED_RESULTS = bytes.fromhex(
    "016c6f01640273026f6b5205506f696e7402017866000000000000f83f017966"
    "000000000000004073077072696e7465647305746578740a"
)
"""The results file that release 0.2 (22599bd) wrote for one call."""


def test_forged_result_is_not_unpickled(grid: Grid, tmp_path: Path) -> None:
    bomb = pickle.dumps(Bomb(tmp_path / "marker"))
    pickle.loads(bomb)
    (tmp_path / "marker").rmdir()  # unpickling created this folder
    with pytest.raises(RemoteError, match="malformed result, which was discarded"):
        grid.submit(forge_results, bomb).result()
    assert not (tmp_path / "marker").exists()


def test_reads_release_0_2_job(grid: Grid, capsys: pytest.CaptureFixture[str]) -> None:
    first = grid.submit(forge_results, RELEASED_RESULTS)
    first.result()
    assert first.job is not None
    assert grid.job(first.job, classes=[Point])[0].result() == Point(1.5, 2.0)
    assert capsys.readouterr().out == "text\n" * 2


def test_cancelling_remaining_calls_ends_the_job(grid: Grid) -> None:
    quick, call = grid.calls(spin_if, [0, 1])
    assert quick.result() is None and call.job is not None
    assert call.cancel()
    with pytest.raises(CancelledError):
        call.result()
    while not grid.link().state(call.job).is_finished:
        time.sleep(0.05)


def test_job_can_be_reattached_by_number(grid: Grid) -> None:
    calls = grid.calls(mirror, [Point(1), Point(2), Point(3)], chunksize=2)
    assert calls[2].result() == Point(-3)
    assert calls[0].job is not None
    values = grid.job(calls[0].job, classes=[Point])
    assert [call.result() for call in values] == [Point(-1), Point(-2), Point(-3)]


def test_stream_yields_results_in_order(grid: Grid) -> None:
    async def collect() -> List[int]:
        return [result async for result in grid.stream(square, [1, 2])]

    assert asyncio.run(collect()) == [1, 4]


def test_joblib_backend_runs_on_the_grid(grid: Grid) -> None:
    joblib = pytest.importorskip("joblib")
    import manyhands.joblib  # noqa: F401  # registers the backend

    with joblib.parallel_config(backend="manyhands", grid=grid):
        assert joblib.Parallel()(joblib.delayed(square)(number) for number in range(3)) == [0, 1, 4]

        # A loop is one job, and data that its calls share is sent once.
        first = grid.submit(square, 1)
        first.result()
        calls = [joblib.delayed(len)(bytes(100_000 + number // 4)) for number in range(8)]
        assert joblib.Parallel()(calls) == [100_000] * 4 + [100_001] * 4
        last = grid.submit(square, 1)
        last.result()
        assert first.job is not None and last.job == first.job + 2
        # Loops that prefer threads run locally, so they can change local objects.
        values: List[int] = []
        joblib.Parallel(prefer="threads")(joblib.delayed(values.append)(number)
                                          for number in range(3))
        assert sorted(values) == [0, 1, 2]


def test_shutdown_removes_the_private_grid() -> None:
    grid = Grid.local()
    assert grid.profile is not None and os.path.exists(grid.profile)
    grid.shutdown()
    assert not os.path.exists(grid.profile)
    with pytest.raises(RuntimeError):
        grid.submit(square, 1)


def test_profile_comes_from_the_same_variable_as_for_commands(
    private: _private.PrivateGrid, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("MANYHANDS_PROFILE", private.profile)
    with Grid(quorum=1) as grid:
        assert grid.submit(square, 3).result() == 9


def test_client_reconnects_after_coordinator_restart(tmp_path: Path) -> None:
    program, data = os.environ["MANYHANDS"], str(tmp_path / "data")

    def coordinator(port: str) -> _private.Child:
        arguments = ["coordinator", "--data", data, "--listen", f"127.0.0.1:{port}"]
        return _private.Child(program, arguments, str(tmp_path / "log"))

    first = coordinator("0")
    port = first.read_line().split("#")[0].strip("/").rpartition(":")[2]
    profile = str(tmp_path / "profile")
    _private.join_as_scientist(program, data, profile)
    with Grid(profile=profile) as grid:
        call = grid.submit(square, 3)
        while call.job is None:
            time.sleep(0.05)
        first.stop()
        with pytest.raises(ConnectionError):
            grid.link().state(call.job)
        second = coordinator(port)
        try:
            second.read_line()
            # There is no worker. The cancellation succeeds only if the client has reconnected.
            call.cancel()
            grid.shutdown()
            assert grid.link().state(call.job).is_finished
        finally:
            second.stop()


@pytest.mark.skipif(sys.platform == "win32", reason="needs SIGKILL")
def test_private_grid_stops_when_its_client_is_killed() -> None:
    code = "from manyhands import Grid; g = Grid.local(); print(g.profile, flush=True); input()"
    with spawn_python(code) as program:
        assert program.stdout is not None
        folder = os.path.dirname(program.stdout.readline().strip())
        assert os.path.exists(folder)
        program.send_signal(signal.SIGKILL)
    while os.path.exists(folder):
        time.sleep(0.05)


FORKING_CLIENT = """
import os, sys
from manyhands import Grid

grid = Grid.local()
if os.fork() == 0:
    grid._private.close()
    os._exit(0)
os.wait()
if os.fork() == 0:
    sys.stdin.read()
    os._exit(0)
print(grid.profile, grid._private.is_closed(), sep="\\n", flush=True)
"""


@pytest.mark.skipif(sys.platform == "win32", reason="needs fork")
@pytest.mark.parametrize("end", ["grid.shutdown()", "os.kill(os.getpid(), 9)"])
def test_private_grid_stops_while_a_forked_process_lives(end):
    with spawn_python(FORKING_CLIENT + end) as program:
        folder = os.path.dirname(program.stdout.readline().strip())
        assert program.stdout.readline() == "False\n"
        program.wait()
        while os.path.exists(folder):
            time.sleep(0.05)


EXITING_CHILD = """
import os, sys
from manyhands import Grid
from manyhands._scratch import scratch_folder

grid = Grid.local()
calls = [grid.submit(abs, -1), *grid.calls(abs, [-2])]
folder = scratch_folder()
path = folder.__enter__()
if os.fork() == 0:
    print(len(grid._running()), flush=True)
    sys.exit(0)
print(os.wait()[1], path.exists(), [call.result() for call in calls])
"""


@pytest.mark.skipif(sys.platform == "win32", reason="needs fork")
def test_forked_process_exits_and_leaves_the_calls_to_its_parent():
    with spawn_python(EXITING_CHILD) as program:
        assert program.stdout.read() == "0\n0 True [1, 2]\n"


def test_exit_right_after_the_last_result_is_silent(connect, monkeypatch, capsys):
    has_exited = threading.Event()
    monkeypatch.setattr(Run, "finish", lambda _: has_exited.wait())
    with connect() as grid:
        assert grid.submit(abs, -1).result() == 1
        grid.detach()
        has_exited.set()
    assert "still running" not in capsys.readouterr().err


def test_process_map_of_tqdm_runs_on_a_grid(monkeypatch):
    process_map = pytest.importorskip("tqdm.contrib.concurrent").process_map
    monkeypatch.setattr("concurrent.futures.ProcessPoolExecutor", Grid.local)
    assert process_map(abs, [-1, -2], max_workers=1, disable=True) == [1, 2]


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
@pytest.mark.parametrize("position, name", [(0, "coordinator"), (1, "worker")])
def test_calls_fail_when_a_process_of_a_private_grid_dies(position, name, capfd):
    with Grid.local() as grid:
        supervisor = grid._private.process.pid
        with open(f"/proc/{supervisor}/task/{supervisor}/children") as children:
            os.kill(int(children.read().split()[position]), signal.SIGKILL)
        with pytest.raises(ConnectionError, match="the private grid has stopped"):
            grid.submit(abs, -1).result(timeout=300)
    assert f"{name} exited with status -9" in capfd.readouterr().err
