"""Measures the work that a clean shutdown of a worker loses.

    PYTHONPATH=examples/programs python3 testing/speed/shutdown.py MANYHANDS WORK PROGRAM...

Each program runs once on a worker that stays on, and once on one that is stopped after every few
seconds of computing, before a periodic checkpoint is due. The figures are:

    lost_max   the CPU time of a period after which the unit did not resume from a later step
    restart    the worker's additional CPU time per shutdown, for saving, starting and restoring
    stop_max   the time from the signal to the worker's exit
"""

import argparse
import json
import os
import re
import resource
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from grid import Grid

VOLUNTEER = "ada"
UPTIME_S = 2
POLL_S = 0.05
RUN_S_MAX = 900


@dataclass(frozen=True)
class Period:
    """One run of the worker."""

    first_step: int
    guest_s: float
    worker_s: float
    stop_s: float


def children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def guest_cpu_s(pid: int) -> float:
    """The CPU time of the threads that run units, in a process and its descendants."""
    total = 0.0
    for task in Path(f"/proc/{pid}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):
            total += sum(guest_cpu_s(int(it)) for it in (task / "children").read_bytes().split())
            if (task / "comm").read_bytes() == b"guest\n":
                ticks = (task / "stat").read_bytes().split()[13:15]
                total += sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    return total


def submit(grid: Grid, folder: Path) -> str:
    """Submits the job for one replica, with a new name so that it runs again."""
    text = (folder / "job.toml").read_text(encoding="utf-8").replace("size = 2", "size = 1")
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".toml", dir=folder) as file:
        file.write(text.replace('name = "', f'name = "{Path(file.name).stem} ', 1))
        file.flush()
        return str(json.loads(grid.run("submit", file.name, "--json", timeout_s=RUN_S_MAX))["job"])


def compute(grid: Grid, folder: Path, uptime_s: float) -> list[Period]:
    job, periods = submit(grid, folder), []
    with ThreadPoolExecutor() as pool:
        watch = pool.submit(grid.run, "watch", job, timeout_s=RUN_S_MAX)
        while not watch.done():
            grid.start_worker(VOLUNTEER)
            guest_s = 0.0
            while guest_s < uptime_s and not wait([watch], POLL_S).done:
                guest_s = max(guest_s, guest_cpu_s(grid.processes[-1].pid))
            cpu_s, started = children_cpu_s(), time.monotonic()
            grid.stop_last()
            worker_s, stop_s = children_cpu_s() - cpu_s, time.monotonic() - started
            log = (grid.folder / f"{VOLUNTEER}.log").read_text(encoding="utf-8")
            resumed = re.search(r"resumed from a checkpoint.* step=(\d+)", log)
            periods.append(Period(int(resumed[1]) if resumed else 0, guest_s, worker_s, stop_s))
    watch.result()
    return periods


def measure(grid: Grid, folder: Path) -> None:
    # The first run compiles the program.
    _, [whole], periods = (compute(grid, folder, it) for it in (RUN_S_MAX, RUN_S_MAX, UPTIME_S))
    # The last period may only have reported the result.
    pairs = list(pairwise(it for it in periods if it.guest_s > 0))
    if not pairs:
        sys.exit(f"{folder.name}: the unit takes less than {UPTIME_S} s")
    lost_s = max(0 if after.first_step > it.first_step else it.guest_s for it, after in pairs)
    restart_s = (sum(it.worker_s for it in periods) - whole.worker_s) / len(pairs)
    print(f"figure {folder.name}_shutdowns {len(pairs)} shutdowns")
    print(f"figure {folder.name}_lost_max {lost_s:.2f} s")
    print(f"figure {folder.name}_restart {restart_s:.2f} s")
    print(f"figure {folder.name}_stop_max {max(it.stop_s for it in periods):.2f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("manyhands", type=Path)
    parser.add_argument("work", type=Path)
    parser.add_argument("programs", nargs="+")
    args = parser.parse_args()
    os.environ["MANYHANDS_LOG"] = "info"
    with (tempfile.TemporaryDirectory() as scratch,
          Grid(args.manyhands, Path(scratch) / "grid", [VOLUNTEER]) as grid):
        grid.stop_last()
        for name in args.programs:
            measure(grid, args.work / name)


if __name__ == "__main__":
    main()
