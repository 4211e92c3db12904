#!/usr/bin/env python3
"""Measures native jobs against the bare command and HyperQueue: native.py MANYHANDS

Needs bubblewrap, micromamba, a C compiler, and `pip install hyperqueue==0.27.0`. The image is that
of the R example. The units run a static program, so that all three run the same bytes.
"""

import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig

IMAGE = Path(__file__).resolve().parents[2] / "examples/bootstrap/environment.yml"
SLOTS = 2
PROGRAM = """
#include <stdlib.h>
int main(int count, char **words) {
    volatile unsigned long state = 1;
    for (long n = atol(words[1]); n > 0; n--) state = state * 6364136223846793005ul + 1;
}
"""


def figure(name: str, value: float, unit: str) -> None:
    print(f"figure {name} {value:.3f} {unit}", flush=True)


def seconds(action: Callable[[], object]) -> float:
    start = time.monotonic()
    action()
    return time.monotonic() - start


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError("the worker did not react")
        time.sleep(0.001)


def stat(pid: int) -> list[str]:
    """The fields of /proc/PID/stat, from the third on."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()


def descendants(pid: int) -> list[int]:
    lists = Path(f"/proc/{pid}/task").glob("*/children")
    children = [int(child) for path in lists for child in path.read_text().split()]
    return children + [it for child in children for it in descendants(child)]


class Grid:
    """A coordinator and one worker in the current folder."""

    def __init__(self, program: str, stack: ExitStack) -> None:
        self.program, self.jobs = program, 0
        listen = ["--data", "grid", "--listen", "127.0.0.1:0"]
        Path("coordinator.toml").write_text("lan = false")
        stack.enter_context(self.serve("manyhands://", "coordinator", *listen))
        self.call("join", self.call("invite", "--data", "grid", "--role", "scientist"))
        invite = self.call("invite", "--data", "grid", "--group", "lab")
        self.set_idle(600)
        Path("worker.toml").write_text(
            f"data_dir = 'worker'\nslots = {SLOTS}\nsensors_from = 'sensors'\nlan = false\n"
            f"[peers]\nmode = 'off'\n[[project]]\ninvite = '{invite}'\n"
            f"[project.native]\nsigners = ['{self.call('key')}']"
        )
        self.worker = stack.enter_context(self.serve("connected", "worker", "--yes"))

    @contextmanager
    def serve(self, ready: str, role: str, *args: str) -> Iterator[int]:
        command = [self.program, role, "--config", f"{role}.toml", *args]
        with open(f"{role}.log", "w") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log)
        try:
            wait_until(lambda: ready in Path(log.name).read_text())
            yield process.pid
        finally:
            process.terminate()
            process.wait()

    def call(self, *args: str) -> str:
        command = [self.program, "--profile", "profile", *args]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()

    def set_idle(self, idle_seconds: int) -> None:
        Path("sensors.new").write_text(f"idle = {idle_seconds} s\n")
        os.replace("sensors.new", "sensors")

    def submit(self, command: str, units: int, *flags: str) -> None:
        self.jobs += 1
        Path("job.toml").write_text(
            f"name = 'job {self.jobs}'\nimage = '{IMAGE}'\nhosts = 'lab'\ncommand = {command}\n"
            f"input = [{{ file = 'work' }}]\n"
            f"axis = [{{ name = 'n', range = {{ start = 1, end = {units} }} }}]"
        )
        self.call("submit", "job.toml", *flags)

    def compute(self, steps: int, units: int) -> float:
        """Returns the seconds from the start of `submit` to the job's end."""
        return seconds(lambda: self.submit(f"['./work', '{steps}']", units, "--watch"))

    def cpu_seconds(self) -> float:
        """The CPU time of the worker and of all that it has run."""
        return sum(map(int, stat(self.worker)[11:15])) / os.sysconf("SC_CLK_TCK")


def bare(steps: int, units: int) -> tuple[float, float]:
    """Returns the elapsed and CPU seconds of the same units under xargs."""
    def cpu() -> float:
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

    command, before = ["xargs", "-n", "1", "-P", str(SLOTS), "./work"], cpu()
    lines = f"{steps}\n" * units
    return seconds(lambda: subprocess.run(command, input=lines, text=True, check=True)), (
        cpu() - before
    )


def hyperqueue(steps: int, units: int) -> float:
    with LocalCluster(worker_config=WorkerConfig(cores=SLOTS)) as cluster:
        client, job = cluster.client(), Job()
        for _ in range(units):
            job.program([os.path.abspath("work"), str(steps)])
        return seconds(lambda: client.wait_for_jobs([client.submit(job)]))


def cpu_ratio(grid: Grid, steps: int) -> float:
    before = grid.cpu_seconds()
    grid.compute(steps, SLOTS)
    return (grid.cpu_seconds() - before) / bare(steps, SLOTS)[1]


def pause_seconds(grid: Grid) -> float:
    """The longest of 10 times from user input until 8 processes have stopped."""
    grid.submit("'for n in 1 2 3 4; do ./work 999999999999 & done; wait'", SLOTS)

    def states() -> list[str]:
        pids = descendants(grid.worker)
        return [stat(it)[0] for it in pids if Path(f"/proc/{it}/comm").read_text() == "work\n"]

    def is_resumed() -> bool:
        grid.call("worker", "resume", "--data", "worker")
        return states() == ["R"] * 4 * SLOTS

    delays = []
    for turn in range(10):
        grid.set_idle(600)
        wait_until(is_resumed)
        time.sleep(turn * 0.137 % 1)  # varies the phase of the worker's polling
        grid.set_idle(0)
        delays.append(seconds(lambda: wait_until(lambda: set(states()) == {"T"})))
    return max(delays)


def main(program: str) -> None:
    with ExitStack() as stack:
        os.chdir(stack.enter_context(tempfile.TemporaryDirectory()))
        Path("work.c").write_text(PROGRAM)
        subprocess.run(["cc", "-O2", "-static", "-o", "work", "work.c"], check=True)
        one_second = int(10**9 * SLOTS / bare(10**9, SLOTS)[1])
        grid = Grid(program, stack)
        grid.call("image", str(IMAGE))
        figure("native_first_job", grid.compute(0, 1), "s")
        figure("native_second_job", max(grid.compute(0, 1) for _ in range(5)), "s")
        overhead = (grid.compute(0, 2_000) - bare(0, 2_000)[0]) * SLOTS / 2_000
        figure("native_unit_overhead", overhead * 1_000, "ms")
        ratios = [cpu_ratio(grid, 5 * one_second) for _ in range(5)]
        figure("native_cpu_to_bare", statistics.median(ratios), "x")
        ours, theirs = grid.compute(one_second, 200), hyperqueue(one_second, 200)
        figure("native_200_units", ours, "s")
        figure("native_200_units_to_hyperqueue", ours / theirs, "x")
        figure("native_pause_max", pause_seconds(grid), "s")


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]))
