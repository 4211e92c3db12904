"""The grid as users have it: real processes on this machine, and functions that go through the sandbox."""

import asyncio
import os
import pickle
import signal
import subprocess
import sys
import time
from concurrent.futures import CancelledError, as_completed
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, List, Tuple

import pytest

import manyhands
from manyhands import CannotTravel, Grid, RemoteError, _parcel, _private, _room

if not os.environ.get("MANYHANDS"):
    pytest.skip("MANYHANDS does not name a `manyhands` program to test with", allow_module_level=True)
pytest.importorskip("manyhands._native", reason="the extension is not built: client/python/check.sh does it")


@pytest.fixture(scope="module")
def grid(private: Grid) -> Grid:
    """The grid that all tests share."""
    return private


@dataclass
class Point:
    """A class of the scientist's own."""

    x: float
    y: float = 0.0


def square(number: int) -> int:
    """The simplest of functions."""
    return number * number


def apply(function: Callable[[int], int], number: int) -> int:
    """Calls what it is given."""
    return function(number)


def mirror(point: Point) -> Point:
    """Takes and gives objects."""
    return Point(-point.x, point.y)


def fail(kind: str) -> None:
    """Ends in one of several ways."""
    if kind == "builtin":
        print("before the end")
        raise KeyError(kind)
    if kind == "own":
        raise type("Own", (Exception,), {})("a text")
    if kind == "exit":
        os._exit(3)


def wait_for(something: object) -> None:
    """Does not end if there is something."""
    while something:
        pass


def started(code: str) -> "subprocess.Popen[str]":
    """Another program that uses this package."""
    environment = dict(os.environ, PYTHONPATH=os.path.dirname(os.path.dirname(manyhands.__file__)))
    pipe = subprocess.PIPE
    return subprocess.Popen([sys.executable, "-c", code], env=environment, stdin=pipe, stdout=pipe, stderr=pipe, text=True)


def test_map_gives_results_in_order(grid: Grid) -> None:
    assert list(grid.map(square, range(5), chunksize=3)) == [0, 1, 4, 9, 16]


def test_results_come_as_a_table(grid: Grid) -> None:
    assert grid.frame(square, iter([2, 3])).to_dict("list") == {"number": [2, 3], "result": [4, 9]}
    points = grid.frame(lambda x, scale: Point(x * scale), [1, 2], [10, 20])
    assert points.to_dict("list") == {"x": [1, 2], "scale": [10, 20], "result_x": [10, 40], "y": [0, 0]}
    assert list(grid.frame(square, []).columns) == ["number"]


def test_calls_of_a_moment_are_one_job(grid: Grid) -> None:
    calls = [grid.submit(square, number) for number in (2, 3)]
    assert sorted(call.result() for call in as_completed(calls)) == [4, 9]
    assert calls[0].job == calls[1].job


def test_functions_travel_as_arguments(grid: Grid) -> None:
    assert grid.submit(apply, square, 5).result() == 25


def test_objects_come_back_as_their_own_class(grid: Grid) -> None:
    assert grid.submit(mirror, Point(1.5)).result() == Point(-1.5)


def test_errors_come_back(grid: Grid, capsys: pytest.CaptureFixture[str]) -> None:
    calls = grid.calls(fail, ["builtin", "own", "exit", "not at all"], chunksize=4)
    builtin, own, lost = (call.exception() for call in calls[:3])
    assert isinstance(builtin, KeyError) and builtin.args == ("builtin",)
    assert "in fail" in str(builtin.__cause__)
    assert isinstance(own, RemoteError) and own.message == "a text"
    # It took the whole unit along, and only this call is to blame for that.
    assert isinstance(lost, RemoteError) and "code 3" in str(lost)
    assert calls[3].result() is None
    assert "before the end" in capsys.readouterr().out


def test_results_stay_on_the_grid_until_others_were_read(grid: Grid, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_room, "BYTES_MAX", 1000)
    room = _room.Room()
    calls = grid._calls(bytes, [[1000] * 5], 1, room)
    assert calls[4].taken() == bytes(1000) and calls[4].job is not None
    while not grid.link().state(calls[4].job).over:
        time.sleep(0.05)
    # Units finish in any order, and the first results fill the room.
    held = [call for call in calls[:4] if not call.done()]
    assert room.bytes < 3000 and len(held) >= 2
    assert [call.taken() for call in calls[:4] if call is not held[-1]] == [bytes(1000)] * 3
    # Whoever leaves the grid may want to read the rest later.
    room.open()
    assert held[-1].result() == bytes(1000)


def test_an_endless_call_ends_alone(grid: Grid, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_parcel, "START_SECONDS", 0)
    monkeypatch.setattr(grid, "wishes", _parcel.Wishes(quorum=1, timeout=0.5))
    endless, fine = grid.calls(wait_for, [1, 0])
    assert isinstance(endless.exception(), TimeoutError) and fine.result() is None


def test_what_cannot_travel_is_said_at_once(grid: Grid) -> None:
    with open(__file__, encoding="utf-8") as file, pytest.raises(CannotTravel, match="file"):
        grid.submit(square, file)


class Bomb:
    """Makes a folder when it is unpickled."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def __reduce__(self) -> Tuple[Any, ...]:
        return os.mkdir, (str(self.path),)


def answer_with(content: bytes) -> None:
    """Lets the unit end with any bytes, as a volunteer can who changed the program."""
    with open("/out/results", "wb") as file:
        file.write(content)
    os._exit(0)


RELEASED_RESULTS = bytes.fromhex(
    "016c6f01640273026f6b5205506f696e7402017866000000000000f83f017966"
    "000000000000004073077072696e7465647305746578740a"
)
"""What a unit of 22599bd wrote for one call."""


def test_an_answer_runs_nothing_here(grid: Grid, tmp_path: Path) -> None:
    bomb = pickle.dumps(Bomb(tmp_path / "found"))
    pickle.loads(bomb)
    (tmp_path / "found").rmdir()  # that is what it would do
    with pytest.raises(RemoteError, match="no result of this call, and was not used"):
        grid.submit(answer_with, bomb).result()
    assert not (tmp_path / "found").exists()


def test_a_job_of_the_second_release_can_be_read(grid: Grid, capsys: pytest.CaptureFixture[str]) -> None:
    first = grid.submit(answer_with, RELEASED_RESULTS)
    first.result()
    assert first.job is not None
    assert grid.job(first.job, classes=[Point])[0].result() == Point(1.5, 2.0)
    assert capsys.readouterr().out == "text\n" * 2


def test_a_job_ends_when_the_calls_are_cancelled_that_are_left(grid: Grid) -> None:
    fine, call = grid.calls(wait_for, [0, 1])
    assert fine.result() is None and call.job is not None
    assert call.cancel()
    with pytest.raises(CancelledError):
        call.result()
    while not grid.link().state(call.job).over:
        time.sleep(0.05)


def test_a_job_is_found_again(grid: Grid) -> None:
    calls = grid.calls(mirror, [Point(1), Point(2), Point(3)], chunksize=2)
    assert calls[2].result() == Point(-3)
    assert calls[0].job is not None
    found = grid.job(calls[0].job, classes=[Point])
    assert [call.result() for call in found] == [Point(-1), Point(-2), Point(-3)]


def test_results_come_one_by_one_in_async_code(grid: Grid) -> None:
    async def collect() -> List[int]:
        return [result async for result in grid.stream(square, [1, 2])]

    assert asyncio.run(collect()) == [1, 4]


def test_joblib_goes_to_the_grid(grid: Grid) -> None:
    joblib = pytest.importorskip("joblib")
    import manyhands.joblib  # noqa: F401  # registers the backend

    with joblib.parallel_config(backend="manyhands", grid=grid):
        assert joblib.Parallel()(joblib.delayed(square)(number) for number in range(3)) == [0, 1, 4]

        # A loop is one job, and what its calls have in common is sent once.
        first = grid.submit(square, 1)
        first.result()
        calls = [joblib.delayed(len)(bytes(100_000 + number // 4)) for number in range(8)]
        assert joblib.Parallel()(calls) == [100_000] * 4 + [100_001] * 4
        last = grid.submit(square, 1)
        last.result()
        assert first.job is not None and last.job == first.job + 2
        # What libraries want to run in threads changes objects that are here.
        found: List[int] = []
        joblib.Parallel(prefer="threads")(joblib.delayed(found.append)(number) for number in range(3))
        assert sorted(found) == [0, 1, 2]


def test_nothing_is_left_behind() -> None:
    grid = Grid.local()
    assert grid.profile is not None and os.path.exists(grid.profile)
    grid.shutdown()
    assert not os.path.exists(grid.profile)
    with pytest.raises(RuntimeError):
        grid.submit(square, 1)


def test_a_coordinator_that_is_away_is_waited_for(tmp_path: Path) -> None:
    program, data = os.environ["MANYHANDS"], str(tmp_path / "data")

    def coordinator(port: str) -> _private.Child:
        return _private.Child(program, ["coordinator", "--data", data, "--listen", f"127.0.0.1:{port}"], str(tmp_path / "log"))

    first = coordinator("0")
    port = first.line().split("#")[0].strip("/").rpartition(":")[2]
    profile = str(tmp_path / "profile")
    _private.run(program, "--profile", profile, "join", _private.run(program, "invite", "--data", data, "--role", "scientist"))
    with Grid(profile=profile) as grid:
        call = grid.submit(square, 3)
        while call.job is None:
            time.sleep(0.05)
        first.stop()
        with pytest.raises(ConnectionError):
            grid.link().state(call.job)
        second = coordinator(port)
        try:
            second.line()
            # Nobody computes here: that it hears of the end shows that the program has found it again.
            call.cancel()
            grid.shutdown()
            assert grid.link().state(call.job).over
        finally:
            second.stop()


@pytest.mark.skipif(sys.platform == "win32", reason="a process is killed by a signal")
def test_a_private_grid_ends_with_a_killed_program() -> None:
    code = "from manyhands import Grid; grid = Grid.local(); print(grid.profile, flush=True); input()"
    with started(code) as program:
        assert program.stdout is not None
        folder = os.path.dirname(program.stdout.readline().strip())
        assert os.path.exists(folder)
        program.send_signal(signal.SIGKILL)
    while os.path.exists(folder):
        time.sleep(0.05)


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
@pytest.mark.parametrize("position, name", [(0, "coordinator"), (1, "worker")])
def test_calls_fail_when_a_process_of_a_private_grid_dies(position, name, capfd):
    with Grid.local() as grid:
        supervisor = grid._private.process.pid
        with open(f"/proc/{supervisor}/task/{supervisor}/children") as children:
            os.kill(int(children.read().split()[position]), signal.SIGKILL)
        with pytest.raises(ConnectionError, match="the private grid has ended"):
            grid.submit(abs, -1).result(timeout=300)
    assert f"{name} ended with status -9" in capfd.readouterr().err
