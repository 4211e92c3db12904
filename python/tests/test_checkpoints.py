"""A call with `checkpoint=True` survives its worker's restarts."""

import json
import math
import os
import subprocess
import threading

import pytest

from manyhands import Grid
from manyhands._private import Child, join_as_scientist, link_module_cache, run, settings
from manyhands._runtime import cache_folder
from prerequisites import require_grid

pytestmark = pytest.mark.long

INTERRUPTIONS = 20
DEADLINE_S = 300


def collatz(count):
    """Keeps a generator, an exception handler and a C callback on the stack while it computes."""

    def length(number):
        steps = 0
        while number != 1:
            number, steps = (3 * number + 1 if number % 2 else number // 2), steps + 1
        return steps

    try:
        raise KeyError("handled")
    except KeyError:
        numbers = range(1, count)
        return math.fsum(length(n) / n for n in numbers), max(numbers, key=length)


@pytest.fixture
def program():
    require_grid()
    return os.environ["MANYHANDS"]


@pytest.fixture
def profile(program, tmp_path):
    """Starts a coordinator without workers, and writes a `worker.toml` for it."""
    data, profile, worker = (str(tmp_path / name) for name in ("grid", "scientist", "worker"))
    arguments = ["coordinator", "--data", data, "--listen", "127.0.0.1:0"]
    coordinator = Child(program, arguments, str(tmp_path / "coordinator.log"))
    try:
        coordinator.read_line()
        join_as_scientist(program, data, profile)
        invite = run(program, "invite", "--data", data, "--role", "worker")
        link_module_cache(worker, str(cache_folder()))
        (tmp_path / "worker.toml").write_text(settings(invite, worker, 1, "1 GiB"))
        yield profile
    finally:
        coordinator.stop()


def test_call_resumes_in_twenty_new_processes(program, profile, tmp_path):
    config = ["--config", str(tmp_path / "worker.toml")]

    def start():
        return subprocess.Popen(
            [program, "worker", "--yes", *config],
            env={**os.environ, "MANYHANDS_LOG": "info"},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )

    def is_computing():
        command = [program, "worker", "status", "--json", *config]
        status = subprocess.run(command, capture_output=True)
        slots = json.loads(status.stdout)["slots"] if status.returncode == 0 else []
        return any(slot["work"] and slot["work"]["cpu_ms"] > 0 for slot in slots)

    with Grid(profile=profile, quorum=1, checkpoint=True, progress=False) as grid:
        call = grid.submit(collatz, 100_000)
        worker, steps = start(), []
        try:
            while not is_computing():
                assert worker.poll() is None and not call.done()
            for _ in range(INTERRUPTIONS):
                worker.terminate()
                worker.communicate()
                assert not call.done()
                worker = start()
                deadline = threading.Timer(DEADLINE_S, worker.kill)
                deadline.start()
                line = next(item for item in worker.stderr if "resumed from a checkpoint" in item)
                deadline.cancel()
                steps.append(int(line.rpartition("step=")[2]))
            assert call.result() == collatz(100_000)
        finally:
            worker.kill()
            call.cancel()
    assert steps == sorted(set(steps))
